"""Each correction changes the commits of the DuckDB that docs/client-faults.md names for it, and of no other."""

import contextlib
import re
import unittest
from pathlib import Path

from harness import CommandError, Server, client_version

MANUAL = (Path(__file__).resolve().parents[2] / "docs/client-faults.md").read_text()
ROWS = "CREATE TABLE t AS SELECT range AS i FROM range(100);"
FLUSH = "CALL ducklake_flush_inlined_data('lake');"
MERGE = "CALL ducklake_merge_adjacent_files('lake');"
TOTAL = "SELECT sum(i)::INT FROM t"


def is_listed_for_this_client(correction):
    clients = re.search(rf"^\| `{correction}` \| (.*?) \|", MANUAL, re.MULTILINE)[1]
    return re.search(r"\b%d\.%d\b(?!\.)" % client_version()[:2], clients) is not None


class CorrectionsTest(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(Server("--log-level=debug"))
        self.duck = self.server.attach()

    def assert_outcome(self, correction, query, rows):
        applied = set(re.findall(r"the correction (\S+) has changed", self.server.log()))
        self.assertEqual(correction in applied, is_listed_for_this_client(correction), applied)
        self.assertEqual({name for name in applied if not is_listed_for_this_client(name)}, set())
        self.assertEqual(self.server.attach().sql(query), rows)
        self.server.varve("verify", "--read-files")

    def overtake(self, statements, by):
        self.duck.sql(f"BEGIN; {statements}")
        self.server.attach().sql(by)
        self.duck.sql("COMMIT")

    def test_whole_flush(self):
        self.duck.sql(f"{ROWS} DELETE FROM t WHERE i = 1")
        self.overtake(FLUSH, by="CREATE TABLE other (i INT)")
        self.assert_outcome("whole-flush", TOTAL, [(4949,)])

    def test_redundant_deletes(self):
        self.duck.sql(ROWS)
        # DuckDB 2.0 sees the conflict itself, and sends nothing.
        is_new = client_version() >= (2, 0)
        with self.assertRaisesRegex(CommandError, "Transaction conflict") if is_new else contextlib.nullcontext():
            self.overtake("DELETE FROM t WHERE i = 1", by="DELETE FROM t")
        self.assert_outcome("redundant-deletes", TOTAL, [(None,)])

    def test_relative_paths(self):
        self.duck = self.server.new_shell()
        self.duck.sql(f"ATTACH 'ducklake:postgres:{self.server.conninfo('url')}' AS lake"
                      f" (DATA_PATH 'file://{self.server.folder}/url/'); USE lake;"
                      f"{ROWS} INSERT INTO t FROM t; {MERGE}")
        self.assertEqual(self.server.sql("SELECT path_is_relative FROM ducklake_data_file", lake="url"), [(True,)])
        self.assert_outcome("relative-paths", "SELECT 1", [(1,)])

    def test_initial_defaults(self):
        self.duck.sql(f"{ROWS} ALTER TABLE t ADD f FLOAT DEFAULT 0.1; ALTER TABLE t ALTER f TYPE DOUBLE")
        self.assert_outcome("initial-defaults", "SELECT DISTINCT f = 0.1::FLOAT::DOUBLE FROM t", [(True,)])

    def test_inlined_structs(self):
        self.duck.sql(r"CREATE TABLE t AS SELECT {path: 'C:\it''s', raw: '\x00'::BLOB} AS s; UPDATE t SET s = s")
        self.assert_outcome("inlined-structs", "SELECT s.path, octet_length(s.raw) FROM t", [(r"C:\it's", 1)])

    def test_only_duckdb_15_loses_a_backslash_without_inlined_structs(self):
        with Server(environment={"VARVE_TEST_DISABLE_STEP": "inlined-structs"}) as server:
            rows = server.attach().sql(r"CREATE TABLE t AS SELECT {path: 'a\\b'} AS s; SELECT s.path FROM t")
        self.assertEqual(rows, [(r"a\\b" if client_version() >= (2, 0) else r"a\b",)])

    def test_backdated_deletes(self):
        self.duck.sql(f"{ROWS} DELETE FROM t WHERE i < 20; DELETE FROM t WHERE i = 50;"
                      f"CALL ducklake_rewrite_data_files('lake', delete_threshold => 0.1); {FLUSH}")
        self.assert_outcome("backdated-deletes", f"{TOTAL} AT (VERSION => 3)", [(4710,)])

    def test_the_changes_across_a_replaced_deletion_vector(self):
        self.duck.sql(f"CALL lake.set_option('write_deletion_vectors', true); {ROWS}"
                      "DELETE FROM t WHERE i < 20; DELETE FROM t WHERE i >= 85")
        counts = "SELECT snapshot_id, count(*) FROM table_changes('t', {}, {}) GROUP BY ALL ORDER BY ALL"
        self.assertEqual(self.duck.sql(counts.format(2, 2)) + self.duck.sql(counts.format(3, 3)), [(2, 20), (3, 15)])
        if client_version() >= (2, 0):
            self.assertEqual(self.duck.sql(counts.format(2, 3)), [(2, 20), (3, 15)])
        else:
            self.assertRaisesRegex(CommandError, "up to snapshot 2, and then", self.duck.sql, counts.format(2, 3))
        self.duck.sql("DELETE FROM t WHERE i = 50")
        if client_version() < (2, 0):
            self.assertRaisesRegex(CommandError, "maintenance apply", self.duck.sql, counts.format(4, 4))
            self.server.varve("maintenance", "apply")
        self.assertEqual(self.duck.sql(counts.format(4, 4)), [(4, 1)])

    def test_deletion_vectors(self):
        self.duck.sql(f"CALL lake.set_option('write_deletion_vectors', true); {ROWS}"
                      "DELETE FROM t WHERE i < 20; DELETE FROM t WHERE i < 40")
        self.assert_outcome("deletion-vectors", f"{TOTAL} AT (VERSION => 2)", [(4760,)])

    def test_dropped_tables(self):
        self.duck.sql(f"{ROWS} BEGIN; DELETE FROM t WHERE i < 20; DROP TABLE t; COMMIT")
        self.assert_outcome("dropped-tables", f"{TOTAL} AT (VERSION => 1)", [(4950,)])

    def test_inlined_schema_version(self):
        self.duck.sql(f"CALL lake.set_option('data_inlining_row_limit', 0); {ROWS} ALTER TABLE t ADD j INT;"
                      "CALL lake.set_option('data_inlining_row_limit', 10); INSERT INTO t VALUES (1, 2)")
        self.assert_outcome("inlined-schema-version", "SELECT max(j) FROM t", [(2,)])

    def test_current_inlined_table(self):
        self.duck.sql("CREATE TABLE t AS SELECT 1 AS i, 2 AS j; CALL lake.set_option('data_inlining_row_limit', 0);"
                      "ALTER TABLE t DROP i; CALL lake.set_option('data_inlining_row_limit', 10)")
        self.server.varve("verify")
        self.duck.sql("INSERT INTO t VALUES (3)")
        self.assert_outcome("current-inlined-table", "SELECT j FROM t ORDER BY j", [(2,), (3,)])

    def test_used_column_ids(self):
        self.duck.sql(f"{ROWS} BEGIN; ALTER TABLE t ADD j INT; INSERT INTO t SELECT i, 1 FROM t; ALTER TABLE t DROP j;"
                      "COMMIT; ALTER TABLE t ADD k INT")
        self.assert_outcome("used-column-ids", "SELECT count(k + 1) FROM t", [(0,)])

    def test_first_delete_dates(self):
        self.duck.sql(f"{ROWS} INSERT INTO t FROM t; {MERGE} DELETE FROM t WHERE i < 20")
        self.assert_outcome("first-delete-dates", "SELECT DISTINCT snapshot_id FROM table_changes('t', 3, 4)", [(4,)])

    def test_overtaken_delete_dates(self):
        self.duck.sql(f"{ROWS} DELETE FROM t WHERE i < 20")
        self.overtake("DELETE FROM t WHERE i < 40", by="CREATE TABLE other (i INT)")
        self.assert_outcome("overtaken-delete-dates",
                            "SELECT snapshot_id, count(*) FROM table_changes('t', 3, 4) GROUP BY ALL", [(4, 20)])

    def test_row_id_ranges(self):
        self.duck.sql(f"{ROWS} UPDATE t SET i = i WHERE i < 20; INSERT INTO t FROM range(100, 200);"
                      f"CREATE TABLE ids AS SELECT rowid AS id, i FROM t; {MERGE}")
        self.assert_outcome("row-id-ranges", "SELECT count(*) FROM (SELECT rowid, i FROM t EXCEPT FROM ids)", [(0,)])

    def test_nan_flags(self):
        self.duck.sql("CREATE TABLE t AS SELECT if(range = 0, 'nan'::DOUBLE, 1) AS x FROM range(130_000)")
        self.assert_outcome("nan-flags", "SELECT count(*) FROM t WHERE x > 1", [(1,)])


if __name__ == "__main__":
    unittest.main()
