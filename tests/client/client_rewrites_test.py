"""A client's flush, update or compaction keeps values and row ids, or is refused with a way that works."""

import contextlib
import unittest

from harness import CommandError, DefaultServer, client_version, format_1_0, inlined_column

FLUSH = "CALL ducklake_flush_inlined_data('lake')"
ROWS = "CREATE TABLE t AS SELECT range AS i, 0 AS j FROM range(100);"
BY_DAY = """CREATE TABLE t (i INT, ts TIMESTAMPTZ); ALTER TABLE t SET PARTITIONED BY (day(ts));
    INSERT INTO t SELECT i, '2026-01-01 00:00:00+00'::TIMESTAMPTZ + to_hours(hours)
      FROM (VALUES (1, 20), (2, 10), (3, 44), (4, 34), (5, 740), (6, 58)) v(i, hours);
    DELETE FROM t WHERE i = 2"""
IS_OLD = client_version() < (2, 0)


class ClientRewritesTest(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(DefaultServer())
        self.duck = self.server.attach()

    def refused_if_old(self, rule):
        return self.assertRaisesRegex(CommandError, rule) if IS_OLD else contextlib.nullcontext()

    def assert_reads(self, query, rows):
        self.assertEqual(self.server.attach().sql(query), rows)
        self.server.varve("verify", "--read-files")

    def test_a_flush_that_would_change_values_is_refused(self):
        values = ["9007199254740993::HUGEINT", "INTERVAL 1 MICROSECOND", "'01:00:00+02'::TIMETZ"]
        for value in values + ["INTERVAL 1200 HOUR"] * IS_OLD:
            with self.subTest(value):
                self.duck.sql(f"CREATE OR REPLACE TABLE t AS SELECT {value} AS v")
                self.assertRaisesRegex(CommandError, "flush-changes-values.*auto_compact", self.duck.sql,
                                       "CALL ducklake_flush_inlined_data('lake', table_name => 't')")
                self.duck.sql("CALL lake.set_option('auto_compact', false, table_name => 't'); CHECKPOINT")
                self.assert_reads(f"SELECT v::TEXT = ({value})::TEXT FROM t", [(True,)])

    def test_a_flush_of_exact_values_of_those_types_works(self):
        self.duck.sql(f"CREATE TABLE t AS SELECT 5::HUGEINT AS h, INTERVAL 90 MINUTE AS i; {FLUSH}")
        self.assertEqual(len(self.server.files()), 1)

    def test_a_catalog_only_lake_refuses_just_the_flush_that_depends_on_the_time_zone(self):
        self.server = self.enterContext(DefaultServer("--catalog-only"))
        self.duck = self.server.attach()
        self.duck.sql(f"{BY_DAY.replace('TIMESTAMPTZ', 'TIMESTAMP')}; {FLUSH}; DROP TABLE t; {BY_DAY}")
        with self.refused_if_old("cannot read the new files.*flush-positions.*auto_compact"):
            self.duck.sql(f"SET SESSION TimeZone = 'Asia/Tokyo'; {FLUSH}")
        self.assert_reads("SELECT list(i ORDER BY i) FROM t", [([1, 3, 4, 5, 6],)])

    def test_a_flush_in_another_time_zone_deletes_no_wrong_row(self):
        self.duck.sql(BY_DAY)
        with self.refused_if_old("flush-positions"):
            self.duck.sql(f"SET SESSION TimeZone = 'Asia/Tokyo'; {FLUSH}")
        self.server.attach().sql(FLUSH)
        self.assert_reads("SELECT list(i ORDER BY i) FROM t", [([1, 3, 4, 5, 6],)])

    def test_updated_new_rows_get_unique_row_ids(self):
        self.duck.sql("CREATE TABLE t (i BIGINT, j INT)")
        for first in 0, 100:
            self.duck.sql(f"BEGIN; INSERT INTO t SELECT range, 0 FROM range({first}, {first + 100});"
                          f"UPDATE t SET j = 1 WHERE i >= {first + 50}; COMMIT")
        self.duck.sql("INSERT INTO t SELECT range, 0 FROM range(200, 300)")
        self.assert_reads("SELECT count(DISTINCT rowid), count(DISTINCT i), sum(j)::INT, max(rowid) < 1000 FROM t",
                          [(300, 300, 100, True)])

    def test_rows_that_one_transaction_upserts_twice_get_unique_row_ids(self):
        upsert = ("MERGE INTO t USING range({0}, {0} + 20) r(i) ON t.i = r.i"
                  " WHEN MATCHED THEN UPDATE SET j = j + 1 WHEN NOT MATCHED THEN INSERT VALUES (r.i, 0);").format
        self.duck.sql("CREATE TABLE t (i BIGINT, j INT)")
        for first in 0, 100:
            self.duck.sql(f"BEGIN; {upsert(first)} {upsert(first)} COMMIT")
        self.duck.sql("DELETE FROM t WHERE rowid IN (SELECT rowid FROM t WHERE i < 5); INSERT INTO t FROM t")
        self.assert_reads("SELECT count(DISTINCT rowid), count(*), sum(j)::INT FROM t", [(70, 70, 70)])

    def test_a_map_whose_key_ends_in_a_backslash_stays_readable(self):
        entries = r"MAP {'logs\': '10:00', 'a\b\\': '', 'x': 'y\=''z'}"
        for value in entries, f"[{entries}]", f"{{m: {entries}, s: 'it''s'}}", f"MAP {{'outer\\': {entries}}}":
            with self.subTest(value):
                self.duck.sql(f"CREATE OR REPLACE TABLE t AS SELECT {value} AS v")
                self.assert_reads(f"SELECT v = {value} FROM t", [(True,)])
                self.duck.sql("CHECKPOINT")
                self.assert_reads(f"SELECT v = {value} FROM t", [(True,)])

    def test_a_merge_of_a_table_that_was_sorted_later_keeps_row_ids(self):
        self.duck.sql(f"{ROWS} INSERT INTO t SELECT i + 100, j FROM t; ALTER TABLE t SET SORTED BY (i DESC)")
        with self.refused_if_old("sorted-merge-row-ids.*maintenance apply"):
            self.duck.sql("CHECKPOINT")
        self.server.varve("maintenance", "apply")
        self.duck.sql("CHECKPOINT")
        self.assert_reads("SELECT bool_and(rowid = i) FROM t", [(True,)])

    def test_a_sorted_table_takes_checkpoints(self):
        self.duck.sql("CREATE TABLE t (i BIGINT); ALTER TABLE t SET SORTED BY (i DESC); INSERT INTO t FROM range(100);"
                      "INSERT INTO t FROM range(100, 200)")
        ids = "SELECT rowid, i FROM t ORDER BY i"
        before = self.duck.sql(ids)
        self.duck.sql("CHECKPOINT")
        self.assert_reads(ids, before)

    def test_an_update_beside_a_widening_loses_no_default(self):
        self.duck.sql(f"{ROWS} ALTER TABLE t ADD x INT DEFAULT 5")
        with self.refused_if_old("default-lost-after-widening"):
            self.duck.sql("BEGIN; ALTER TABLE t ALTER x TYPE BIGINT; UPDATE t SET j = 1; COMMIT")
        self.duck.sql("ALTER TABLE t ALTER x TYPE BIGINT; UPDATE t SET j = 1")
        self.assert_reads("SELECT sum(x)::INT FROM t", [(500,)])

    def test_a_widening_changes_no_float(self):
        self.duck.sql("CREATE TABLE t (f FLOAT); CREATE TABLE d AS SELECT 0.3::DECIMAL(5, 1) AS f FROM range(100);"
                      "ALTER TABLE d ALTER f TYPE FLOAT")
        for statements in ("BEGIN; INSERT INTO t VALUES (0.3); ALTER TABLE t ALTER f TYPE DOUBLE; COMMIT",
                           "ALTER TABLE d ALTER f TYPE DOUBLE"):
            self.assertRaisesRegex(CommandError, "float-changed-by-widening", self.duck.sql, statements)
        self.duck.sql("INSERT INTO t VALUES (0.3); ALTER TABLE t ALTER f TYPE DOUBLE")
        self.duck.sql("CREATE TABLE u (f FLOAT); BEGIN; ALTER TABLE u ALTER f TYPE DOUBLE;"
                      "INSERT INTO u VALUES (0.5), (0.1234567890123); COMMIT")
        self.assert_reads("SELECT f = 0.3::FLOAT::DOUBLE FROM t", [(True,)])

    def test_an_added_file_brings_no_nulls_into_a_not_null_column(self):
        path = self.server.data_path() / "added.parquet"
        self.duck.sql(f"CREATE TABLE t (i BIGINT NOT NULL);"
                      f"COPY (SELECT nullif(range, 3) AS i FROM range(9)) TO '{path}'")
        self.assertRaisesRegex(CommandError, "(?i)null", self.duck.sql,
                               f"CALL ducklake_add_data_files('lake', 't', '{path}')")
        self.assert_reads("SELECT count(*) FROM t", [(0,)])

    def test_an_import_finds_nans_that_the_statistics_deny(self):
        source = self.server.folder / "old.db"
        self.duck.sql(f"ATTACH 'ducklake:{source}' AS old (DATA_PATH '{self.server.data_path('moved')}/');"
                      "CREATE TABLE old.t AS SELECT if(range < 10, 'nan'::DOUBLE, 1) AS x FROM range(130_000);"
                      "DETACH old")
        self.server.varve("import", f"--from=duckdb:{source}", lake="moved")
        self.assertEqual(self.server.attach("moved").sql("DELETE FROM t WHERE x < 2; SELECT count(*) FROM t"), [(10,)])

    def test_no_client_inlines_brackets_that_duckdb_15_would_misread(self):
        self.server.sql("CREATE DATABASE old", lake="postgres")
        duck = self.server.attach("old", *format_1_0())
        self.assertRaisesRegex(CommandError, "nested-value-unreadable", duck.sql, "CREATE TABLE t AS SELECT [['a]']] v")
        self.assertEqual(duck.sql("CREATE TABLE t AS SELECT [['[a]', 'b']] v; FROM t"), [([["[a]", "b"]],)])


class SharedRowIdTest(unittest.TestCase):
    def test_heal_keeps_different_rows_that_have_one_id(self):
        server = self.enterContext(DefaultServer("--guard=off"))
        server.attach().sql("CREATE TABLE t AS SELECT 1 AS i; INSERT INTO t VALUES (2); INSERT INTO t VALUES (3)")
        ((table, inlined),) = server.sql("SELECT table_id, table_name FROM ducklake_inlined_data_tables")
        server.sql(f"UPDATE {inlined} SET {inlined_column('row_id')} = 0 WHERE i = 2")
        self.assertRaises(CommandError, server.varve, "verify")
        server.varve("heal", f"--choose=rows:{table}=both")
        server.varve("verify")
        self.assertEqual(server.attach().sql("INSERT INTO t VALUES (4); SELECT list(i ORDER BY i), "
                                             "count(DISTINCT rowid) FROM t"), [([1, 2, 3, 4], 4)])


class ImportedStructsTest(unittest.TestCase):
    """A server without its corrections stores structs as DuckDB 1.5 does in PostgreSQL."""

    def test_neither_a_flush_nor_a_fold_comes_before_heal(self):
        server = self.enterContext(DefaultServer())
        duck = server.attach("lake", *format_1_0())
        duck.sql("CREATE TABLE t AS SELECT {p: 'x'} AS s")
        ((inlined,),) = server.sql("SELECT table_name FROM ducklake_inlined_data_tables")
        server.varve("export", "--history", f"--to=csv:{server.folder}/csv")
        stored = server.folder / "csv" / f"{inlined}.csv"
        stored.write_text(stored.read_text().replace("x", r"'C:\new'").replace("''C", "'C").replace("new''", "new'"))
        with contextlib.suppress(CommandError):  # verify may count the value as an error
            server.varve("import", f"--from=csv:{server.folder}/csv", lake="moved")
        moved = server.new_shell()
        moved.sql(f"ATTACH 'ducklake:postgres:{server.conninfo('moved')}' AS lake; USE lake")
        self.assertRaisesRegex(CommandError, "varve heal", moved.sql, FLUSH)
        self.assertRaisesRegex(CommandError, "varve heal", server.varve, "maintenance", "apply", lake="moved")
        server.varve("heal", lake="moved")
        self.assertEqual(moved.sql(f"{FLUSH}; SELECT s.p FROM t")[-1], (r"C:\new",))


if __name__ == "__main__":
    unittest.main()
