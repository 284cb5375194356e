"""Merging branches, judged by DuckDB. $VARVE_RANDOM_MERGES is the number of random merges, from seed $VARVE_SEED."""

import itertools
import os
import random
import threading
import unittest

from harness import CommandError, client_version
from history.lake import allow_encryption
from merge_fixture import BASE, COMPACT, EXPIRE, FLUSH, NO_GRACE, MergeCase, insert

ELSEWHERE = (insert("u", 100, 50) + "CREATE TABLE m AS SELECT 1 AS i; ALTER TABLE u ADD COLUMN z INT;"
             + insert("u", 150, 2))
DELETE = "DELETE FROM t WHERE i < 50;"
DML = (insert("t", 300, 50) + DELETE + "UPDATE t SET s = 'x' WHERE i BETWEEN 60 AND 90;"
       "DELETE FROM t WHERE i IN (100, 201);" + insert("t", 400, 2))
DDL = ("ALTER TABLE t ADD COLUMN table_id BIGINT DEFAULT 7;" + insert("t", 500, 2)
       + "CREATE SCHEMA x; CREATE TABLE x.n(i INT, s TEXT); ALTER TABLE x.n SET PARTITIONED BY (s);"
       "INSERT INTO x.n SELECT range, range % 2 FROM range(40);" + insert("x.n", 50, 2)
       + "ALTER TABLE x.n SET SORTED BY (i); CREATE VIEW v AS SELECT 5 AS i; CREATE MACRO f(a) AS a + 1;"
       "COMMENT ON TABLE x.n IS 'c'; COMMENT ON VIEW v IS 'w';")
APPEND = insert("t", 1000, 30) + insert("t", 1100, 2)
OTHER_APPEND = insert("t", 2000, 40) + insert("t", 2100, 3)
ALTER = "ALTER TABLE t ADD COLUMN a INT;"
RENAME = "ALTER TABLE t RENAME TO r;"
DROP = "DROP TABLE t;"
FLUSH_T = "CALL ducklake_flush_inlined_data(current_catalog(), table_name => 't');"
REWRITE = "CALL ducklake_rewrite_data_files(current_catalog(), 't', delete_threshold => 0.01);"


class TakenTest(MergeCase):
    def test_a_fast_forward_takes_flushed_and_compacted_files(self):
        self.assert_merges("", DML + DDL + FLUSH + COMPACT)

    def test_changed_rows(self):
        self.assert_merges(ELSEWHERE, DML)

    def test_changed_definitions(self):
        self.assert_merges(ELSEWHERE, DDL)

    def test_views_and_macros(self):
        self.diverge("CREATE MACRO g(a) AS a + 2; CREATE VIEW w AS SELECT 6 AS i;", DDL)
        self.varve("merge", "b")
        self.assertEqual(self.on("m", "SELECT f(v.i), g(w.i) FROM v, w"), [(6, 8)])

    def test_a_swap_of_tables(self):
        self.assert_merges(ELSEWHERE, "CREATE TABLE t2 AS FROM t WHERE i > 99; ALTER TABLE t RENAME TO t0;"
                                      "ALTER TABLE t2 RENAME TO t; DROP TABLE t0;")

    def test_a_rewrite_after_a_delete_file_is_left_out(self):
        self.diverge(ELSEWHERE, DELETE + REWRITE)
        rows, first = "SELECT rowid, * FROM t ORDER BY 1", self.head("m")
        on_branch = self.on("b", rows)
        self.varve("merge", "b")
        changes = f"SELECT snapshot_id, change_type, count(*) FROM table_changes('t', {first + 1}, {first + 2})"
        self.assertEqual(self.on("m", f"{changes} GROUP BY ALL"), [(first + 1, "delete", 30)])
        for more in "", NO_GRACE + "CHECKPOINT;":
            self.assertEqual(self.on("m", more + rows), on_branch)
            self.varve("verify", "--read-files")

    def test_flushed_deletes(self):
        self.assert_merges(ELSEWHERE, "DELETE FROM t WHERE i = 55; DELETE FROM t WHERE i = 201;"
                                      "DELETE FROM t WHERE i = 56; DELETE FROM t WHERE i = 202;" + FLUSH_T)

    def test_deletion_vectors(self):
        self.assert_merges(ELSEWHERE, "DELETE FROM t WHERE i < 50;",
                           "CALL set_option('write_deletion_vectors', true);" + BASE.replace("i < 20", "false"))

    def test_appends_combine(self):
        self.assert_merges(APPEND, OTHER_APPEND)

    def test_first_appends_combine(self):
        self.assert_merges(APPEND, OTHER_APPEND, "CREATE TABLE t(i INT, s TEXT);")

    def test_appends_combine_with_flush_and_compaction(self):
        self.assert_merges(APPEND + FLUSH + COMPACT, OTHER_APPEND, BASE + "DELETE FROM t WHERE i IN (77, 201);")

    def test_main_has_expired_the_fork(self):
        self.assert_merges(APPEND + ELSEWHERE + FLUSH + COMPACT + EXPIRE, OTHER_APPEND + "CREATE TABLE n AS FROM t "
                           "WHERE i < 100 ORDER BY i; DELETE FROM n WHERE i < 40; DELETE FROM n WHERE i < 60;")

    def test_a_name_that_main_has_freed_again(self):
        self.assert_merges("CREATE TABLE n(j INT); DROP TABLE n;", "CREATE TABLE n AS SELECT 1 AS i;")

    def test_a_branch_name_that_was_used_before(self):
        self.start()
        self.branch()
        self.on("b", DDL + DML)
        self.branch("b", "--replace")
        fork = self.head("m")
        self.on("b", DML + DDL)
        self.on("m", insert("u", 100, 50))
        self.varve("merge", "b")
        self.assert_serial(BASE + insert("u", 100, 50) + DML + DDL, fork)

    def test_an_undrop_on_the_branch(self):
        self.diverge(ELSEWHERE, "", BASE + DROP)
        self.varve("undrop", "t", "--ref=b")
        self.assertEqual(self.report("merge", "b")["main.t"]["branch"].split(", ")[0], "restore")
        self.on("m", NO_GRACE + "CHECKPOINT; CHECKPOINT")
        self.assertEqual(self.on("m", "SELECT count(*) FROM t"), [(183,)])
        self.varve("verify", "--files")

    def test_options_are_merged(self):
        self.diverge(ELSEWHERE, "CREATE TABLE n(i INT);"
                                "CALL set_option('parquet_compression', 'zstd', table_name => 'n');")
        self.varve("merge", "b")
        self.attach("m", self.lake)
        self.assertEqual(self.on("m", "SELECT option_name, value, scope_entry FROM options() "
                                      "WHERE option_name IN ('auto_compact', 'parquet_compression')"),
                         [("parquet_compression", "zstd", "main.n")])

    def test_the_extents_of_geometries_are_united(self):
        points = "INSERT INTO g SELECT ('POINT (' || range || ' 1)')::GEOMETRY FROM range({}, {});"
        self.diverge(points.format(-30, 0), points.format(100, 130),
                     "CREATE TABLE g(p GEOMETRY);" + points.format(0, 30))
        self.varve("merge", "b")
        (extent,), = self.duck.sql("FROM postgres_query('__ducklake_metadata_m', "
                                   "'SELECT extra_stats FROM ducklake_table_column_stats')")
        self.assertRegex(extent, r'"xmin":-30\.0,"xmax":129\.0')
        self.assertEqual(self.on("m", "SELECT count(p) FROM g"), [(90,)])

    def test_replaced_delete_files_are_cleaned_up(self):
        self.diverge(ELSEWHERE, DELETE + "DELETE FROM t WHERE i < 80;")
        (audited,), = self.duck.sql("SELECT now()::TEXT")
        (shown,), = self.on("m", "SELECT delete_file FROM ducklake_list_files('m', 't')")
        self.varve("merge", "b")
        self.on("m", f"CALL ducklake_cleanup_old_files('m', older_than => '{audited}')")
        self.assertTrue(os.path.exists(shown), "its grace period begins at the merge")
        self.on("m", "CALL ducklake_cleanup_old_files('m', cleanup_all => true)")
        named = self.on("m", "SELECT delete_file FROM ducklake_list_files('m', 't') WHERE delete_file IS NOT NULL")
        self.assertEqual([(str(path),) for path in self.server.files(self.lake) if "delete" in path.name], named)


class ByEffectTest(MergeCase):
    """Both sides change the same table. Snapshots of maintenance differ from those of a serial run."""

    def assert_combines(self, on_main, on_branch, base=BASE, flags=()):
        self.diverge(on_main, on_branch, base)
        self.varve("merge", "b", *flags)
        self.duck.sql("DETACH b")
        self.attach("serial", self.lake + "serial")
        self.on("serial", base + on_branch + on_main)
        (name,), = self.on("serial", "SELECT table_name FROM duckdb_tables() WHERE database_name = 'serial' "
                                     "AND table_name IN ('t', 'r')")
        for more in "", NO_GRACE + "CHECKPOINT;":
            self.on("m", more + "SELECT 1")
            self.assert_same_answers([f"SELECT r::VARCHAR FROM {name} r ORDER BY 1", f"SELECT count(*) FROM {name}",
                                      f"SELECT min(i), max(i), count(DISTINCT rowid) FROM {name}"])
            self.varve("verify", "--files")

    def test_changes_to_other_rows_and_maintenance(self):
        for on_main in (APPEND, ALTER, RENAME, FLUSH + COMPACT + EXPIRE, "DELETE FROM t WHERE i BETWEEN 150 AND 190;",
                        "UPDATE t SET s = 'y' WHERE i IN (95, 202);" + FLUSH + REWRITE + EXPIRE):
            for flags in (), ("--squash",):
                with self.subTest(on_main=on_main, flags=flags):
                    self.assert_combines(on_main, DML + FLUSH + COMPACT + REWRITE, flags=flags)

    def test_rows_whose_ids_a_sorted_merge_has_exchanged(self):
        base = ("CREATE TABLE t(i INT, s TEXT); CREATE TABLE u(i INT);" + insert("t", 0, 100) + insert("t", 100, 100)
                + insert("t", 95, 20) + "ALTER TABLE t SET SORTED BY (i DESC);")
        changes = DELETE + "UPDATE t SET s = 'x' WHERE i BETWEEN 60 AND 99; UPDATE t SET s = 'y' WHERE i = 110;"
        for on_main, before in (APPEND + COMPACT, ""), (APPEND, OTHER_APPEND + COMPACT), (COMPACT, APPEND + COMPACT):
            with self.subTest(on_main=on_main, before=before):
                self.assert_combines(on_main, before + changes, base)
                self.on("m", insert("t", 5000, 50))
                self.assertEqual(self.on("m", "SELECT count(*) - count(DISTINCT rowid) FROM t"), [(0,)])
        self.assert_conflict(COMPACT + "UPDATE t SET s = 'z' WHERE i = 3;", DELETE, "the row with rowid 3", base)

    def test_an_unmerge_lists_only_the_rows_that_come_back(self):
        self.diverge("", DELETE)
        self.varve("merge", "b")
        self.varve("unmerge", "b")
        head = self.head("m")
        self.assertEqual(self.on("m", f"SELECT snapshot_id, change_type, count(*) FROM table_changes('t', {head - 1}, "
                                      f"{head}) WHERE snapshot_id = {head} GROUP BY ALL"), [(head, "insert", 30)])

    def test_rows_only_refuses_a_replaced_table(self):
        self.diverge("", "CREATE OR REPLACE TABLE t AS SELECT 1 AS i;")
        self.varve("merge", "b")
        with self.assertRaisesRegex(CommandError, "the merge has replaced it"):
            self.varve("unmerge", "b", "--rows-only")
        self.assertEqual(self.on("m", "FROM t"), [(1,)])

    def test_rows_only_refuses_a_created_table_that_has_been_rebuilt(self):
        self.diverge("", "CREATE TABLE n AS FROM t;")
        self.varve("merge", "b")
        self.on("m", "CREATE TABLE rebuilt AS FROM n; DROP TABLE n; ALTER TABLE rebuilt RENAME TO n")
        self.assertRaisesRegex(CommandError, "replaced since", self.varve, "unmerge", "b", "--rows-only")

    def test_an_unmerge_follows_that_of_the_rows(self):
        for later, is_refused in ("", False), ("UPDATE t SET c = 1 WHERE i = 50", True):
            self.diverge("", "ALTER TABLE t ADD c INT DEFAULT 7;" + insert("t", 500, 30) + DELETE)
            rows = self.on("m", "FROM t ORDER BY i")
            self.varve("merge", "b")
            self.varve("unmerge", "b", "--rows-only")
            self.on("m", later)
            if is_refused:
                self.assertRaisesRegex(CommandError, "its rows have changed since", self.varve, "unmerge", "b")
            else:
                self.varve("unmerge", "b")
                self.assertEqual(self.on("m", "FROM t ORDER BY i"), rows)

    def test_an_unmerge_keeps_rows_that_were_loaded_again(self):
        create = "CREATE TABLE n(i INT, s TEXT);"

        def load_twice(table, definition, rows):
            self.diverge("", definition + insert(table, 500, rows))
            self.varve("merge", "b")
            self.on("m", f"DELETE FROM {table} WHERE i >= 500;" + insert(table, 500, rows))

        for rows in 3, 30:
            for table, definition in ("t", "ALTER TABLE t ALTER i SET DEFAULT 1;"), ("n", create):
                load_twice(table, definition, rows)
                self.assertRaisesRegex(CommandError, "its rows have changed since", self.varve, "unmerge", "b")
            load_twice("t", "COMMENT ON TABLE t IS 'c';", rows)  # a comment is undone on its own
            loaded = self.on("m", "FROM t ORDER BY i")
            self.varve("unmerge", "b")
            self.assertEqual(self.on("m", "FROM t ORDER BY i"), loaded)

    def test_an_unmerge_keeps_a_change_that_was_made_again_after_an_undo(self):
        def unmerge_rows():
            self.on("m", "DELETE FROM t WHERE i BETWEEN 100 AND 150")
            self.varve("unmerge", "b", "--rows-only")

        def unmerge_beside_a_drop():
            self.on("m", "DROP TABLE u")
            self.varve("unmerge", "b")
            self.varve("undrop", "u")

        def merge_a_restore(*flags):
            self.varve("branch", "create", "c")
            self.varve("restore", "t", f"--to={self.fork}", "--ref=c")
            self.varve("merge", "c", *flags)

        undos = unmerge_rows, unmerge_beside_a_drop, merge_a_restore, lambda: merge_a_restore("--squash")
        for undo, change in itertools.product(undos, ("DELETE FROM t WHERE i = 21;", "DELETE FROM t WHERE i < 40;",
                                                      "UPDATE t SET s = 'x' WHERE i < 40;")):
            with self.subTest(undo=undo.__name__, change=change):
                self.diverge("", change + "DELETE FROM u WHERE i = 1;")
                self.varve("merge", "b")
                undo()
                self.on("m", change)
                self.assertRaisesRegex(CommandError, "restored, and deleted again", self.varve, "unmerge", "b")

    def test_the_counts_of_changes_to_rows_that_the_branch_has_moved(self):
        base = "CREATE TABLE t(i INT, s TEXT);" + insert("t", 0, 30) + insert("t", 30, 30) + insert("t", 60, 5)
        for statements, added, deleted in ((COMPACT + "UPDATE t SET s = NULL WHERE i < 13", "13", "13"),
                                           (COMPACT + "DELETE FROM t WHERE i < 20;" + insert("t", 100, 25), "25", "20"),
                                           (FLUSH + "UPDATE t SET s = NULL WHERE i > 61", "3", "3")):
            self.diverge("", statements, base)
            for command in ("branch", "diff", "b"), ("merge", "b"):
                row = self.report(*command)["main.t"]
                self.assertEqual((row["rows_added"], row["rows_deleted"]), (added, deleted))

    def test_an_unmerge_swaps_names_back(self):
        swap = "ALTER {0} {1} RENAME TO x; ALTER {0} {2} RENAME TO {1}; ALTER {0} x RENAME TO {2};".format
        self.diverge("", swap("TABLE", "t", "u") + swap("VIEW", "v", "w"),
                     BASE + "CREATE VIEW v AS SELECT 1; CREATE VIEW w AS SELECT 2;")
        self.varve("merge", "b")
        self.varve("unmerge", "b")
        self.assertEqual(self.on("m", "SELECT (SELECT count(*) FROM t), (FROM v), (FROM w)"), [(183, 1, 2)])
        self.varve("verify", "--files")

    def test_an_unmerge_keeps_a_later_not_null(self):
        for deleted, is_refused in ("j IS NULL", True), ("i < 15", False):
            self.diverge("", f"DELETE FROM t WHERE {deleted};",
                         f"CREATE TABLE t AS SELECT range AS i, nullif(range, {50 if is_refused else -1}) AS j "
                         "FROM range(100);")
            self.varve("merge", "b")
            self.varve("maintenance", "apply")
            self.on("m", "ALTER TABLE t ALTER j SET NOT NULL")
            if is_refused:
                self.assertRaisesRegex(CommandError, "NOT NULL has been set since", self.varve, "unmerge", "b")
            else:
                self.varve("unmerge", "b")
            self.assertEqual(self.on("m", "SELECT count(*), count(j) FROM t"), [(100 - is_refused,) * 2])

    def test_an_unmerge_names_a_schema_that_is_in_use(self):
        self.diverge("", "CREATE SCHEMA s;")
        self.varve("merge", "b")
        self.on("m", "CREATE TABLE s.later(i INT)")
        self.assertRaisesRegex(CommandError, "is not empty.*Nothing was changed", self.varve, "unmerge", "b")

    def test_definitions_that_were_taken_back(self):
        filled = "INSERT INTO t BY NAME SELECT range AS i, 7 AS q FROM range({}, {});".format
        for on_branch in ("ALTER TABLE t ADD COLUMN q INT;" + filled(500, 530) + filled(600, 602)
                          + "ALTER TABLE t DROP COLUMN q;" + OTHER_APPEND,
                          "ALTER TABLE t SET PARTITIONED BY (i);" + insert("t", 500, 12)
                          + "ALTER TABLE t RESET PARTITIONED BY;" + DELETE,
                          "ALTER TABLE t SET PARTITIONED BY (i); ALTER TABLE t RESET PARTITIONED BY;",
                          "ALTER TABLE t RENAME TO x; ALTER TABLE x RENAME TO t;" + DELETE):
            for flags in (), ("--squash",):
                with self.subTest(on_branch=on_branch, flags=flags):
                    self.assert_combines(ALTER + RENAME, on_branch, flags=flags)

    def test_a_nested_field_that_was_taken_back(self):
        base = BASE + "ALTER TABLE t ADD COLUMN n STRUCT(a INT, l STRUCT(b DATE)[], m MAP(TEXT, INT));"
        filled = ("INSERT INTO t SELECT range, 'x', if(range % 5 = 0, NULL, {{a: range, q: 7, m: MAP {{'k': 1}},"
                  " l: [{{b: DATE '2026-01-01', q: 8}}, NULL]}}) FROM range({}, {});").format
        self.assert_combines(ALTER, "ALTER TABLE t ADD COLUMN n.q INT; ALTER TABLE t ADD COLUMN n.l.element.q INT;"
                             + filled(500, 530) + filled(600, 602)
                             + "ALTER TABLE t DROP COLUMN n.q; ALTER TABLE t DROP COLUMN n.l.element.q;", base)

    def test_a_type_that_was_taken_back(self):
        self.diverge(ALTER, DELETE + insert("t", 700, 2))
        narrow = self.head("b")
        self.on("b", "ALTER TABLE t ALTER i TYPE BIGINT;" + insert("t", 1 << 40, 30))
        self.varve("restore", "t", f"--to={narrow}", "--ref=b")
        self.on("b", OTHER_APPEND + insert("t", 800, 2))
        questions = "SELECT i, s FROM t ORDER BY i; SELECT count(*), min(i), max(i) FROM t"
        answers = self.on("b", questions)
        self.varve("merge", "b")
        for more in "", "CHECKPOINT;":
            self.assertEqual(self.on("m", more + questions), answers)
            self.varve("verify", "--files")

    def test_a_drop_that_was_taken_back(self):
        questions = "SELECT i, s FROM t ORDER BY i; SELECT count(*), min(i), max(i) FROM t"
        for on_main, flags in (APPEND, ()), (APPEND + ALTER, ("--squash",)), (APPEND + "CHECKPOINT;", ()):
            with self.subTest(on_main=on_main):
                self.diverge(on_main, insert("t", 700, 2) + DROP)
                self.varve("undrop", "t", "--ref=b")
                self.on("b", DELETE + OTHER_APPEND + insert("t", 800, 2))
                answers = self.on("b", f"BEGIN; {APPEND} {questions}; ROLLBACK")
                self.varve("merge", "b", *flags)
                for more in "", "CHECKPOINT;":
                    self.assertEqual(self.on("m", more + questions), answers)
                    self.varve("verify", "--files")

    def test_a_drop_that_was_retracted(self):
        self.diverge(APPEND, DELETE + DROP)
        self.varve("retract", str(self.head("b")), "--ref=b")
        self.varve("merge", "b")
        self.assertEqual(self.on("m", "SELECT count(*), min(i), max(i) FROM t"), [(185, 50, 1101)])
        self.varve("verify", "--files")

    def test_a_commit_that_a_stack_shares_is_not_retracted(self):
        self.diverge("", DELETE)
        shared = str(self.head("b"))
        self.varve("branch", "create", "c", "--from=b")
        for ref, other in "bc", "cb":
            with self.assertRaisesRegex(CommandError, f"'{other}' contains it"):
                self.varve("retract", shared, f"--ref={ref}")
        self.on("b", APPEND)
        self.varve("retract", str(self.head("b")), "--ref=b")
        self.varve("merge", "b")
        self.assertRaisesRegex(CommandError, "has merged it", self.varve, "retract", shared, "--ref=c")

    def test_a_merge_that_a_relative_contains_is_not_retracted(self):
        for merged, other, flags in ("b", "c", []), ("c", "b", []), ("b", "c", ["--squash"]):
            self.diverge("", "ALTER TABLE t ADD x INT;")
            self.varve("branch", "create", "c", "--from=b")
            self.varve("merge", merged, *flags)
            head = str(self.head("m"))
            self.assertRaisesRegex(CommandError, f"'{other}' may contain it", self.varve, "retract", head)
            self.on("m", insert("u", 500, 1))
            self.varve("retract", str(self.head("m")))
            self.varve("branch", "drop", other)
            self.varve("retract", head)
            self.assertRaisesRegex(CommandError, "the merge was retracted", self.varve, "merge", merged)

    def test_the_first_snapshot_of_a_merge_is_not_retracted(self):
        self.diverge("", DELETE + APPEND)
        self.varve("merge", "b")
        self.assertRaisesRegex(CommandError, "varve unmerge", self.varve, "retract", str(self.fork + 1))

    def test_the_drop_of_a_schema_that_was_taken_back(self):
        base = "CREATE SCHEMA x; CREATE TABLE x.t(i INT, s TEXT);" + insert("x.t", 0, 50)
        for between in "", "CREATE SCHEMA x; CREATE TABLE other(i INT);":
            with self.subTest(between=between):
                self.diverge(insert("x.t", 100, 20) + insert("x.t", 200, 2), "DROP SCHEMA x CASCADE;" + between, base)
                self.varve("undrop", "x.t", "--ref=b")
                self.on("b", "DELETE FROM x.t WHERE i < 20")
                self.varve("merge", "b")
                for more in "", NO_GRACE + "CHECKPOINT;":
                    self.assertEqual(self.on("m", more + "SELECT count(*), min(i), max(i) FROM x.t"), [(52, 20, 201)])
                    self.varve("verify", "--files")

    def test_other_changes_beside_a_drop_that_was_taken_back(self):
        partition = "ALTER TABLE t SET PARTITIONED BY (s); COMMENT ON TABLE t IS 'c';"
        stand_in = "CREATE TABLE t AS SELECT 1 AS i;" + DROP
        for (on_main, before, between, after), flags in itertools.product(
                [(APPEND, "", "", ALTER), (APPEND, ALTER, stand_in, ""), (APPEND + ALTER, "", stand_in, RENAME),
                 (APPEND + "CHECKPOINT;", partition, "", "ALTER TABLE t ALTER i TYPE BIGINT;" + RENAME),
                 (RENAME, "", "", ALTER)], [(), ("--squash",)]):
            with self.subTest(on_main=on_main, before=before, between=between, after=after, flags=flags):
                rows = DELETE + insert("t", 800, 2)
                self.diverge(on_main, before + insert("t", 700, 2) + DROP + between)
                self.varve("restore", "t", f"--to={self.head('b') - 1 - between.count(';')}", "--ref=b")
                self.on("b", rows + after)
                self.varve("merge", "b", *flags)
                name = "r" if RENAME in on_main + after else "t"
                self.attach("serial", self.lake + "serial")
                self.on("serial", (BASE + on_main + before + insert("t", 700, 2) + rows + after).replace(RENAME, "")
                        + (RENAME if name == "r" else ""))
                for more in "", insert(name, 900, 2), NO_GRACE + "CHECKPOINT;":
                    self.on("m", more)
                    self.on("serial", more)
                    self.assert_same_answers([f"FROM {name} ORDER BY i", f"DESCRIBE {name}",
                                              f"SELECT count(*), min(i), max(i) FROM {name}"])
                    self.varve("verify", "--files")

    def test_copied_files_keep_a_new_partitioning(self):
        self.assert_combines(ELSEWHERE + APPEND, "ALTER TABLE t SET PARTITIONED BY (s);" + OTHER_APPEND
                             + "UPDATE t SET i = -i WHERE i >= 2000;")
        self.diverge(ELSEWHERE + APPEND, "ALTER TABLE t SET PARTITIONED BY (s);" + OTHER_APPEND + FLUSH + COMPACT)
        self.varve("merge", "b")
        self.assertEqual(self.duck.sql("""FROM postgres_query('__ducklake_metadata_m', 'SELECT partition_id
            FROM ducklake_data_file WHERE partition_id NOT IN (SELECT partition_id FROM ducklake_partition_info)')"""),
                         [])

    def test_half_of_a_swap_is_a_conflict(self):
        self.diverge("", "ALTER TABLE t RENAME TO old; CREATE TABLE n AS SELECT 1 AS i; ALTER TABLE n RENAME TO t;")
        with self.assertRaisesRegex(CommandError, "stays on main keeps the name main.t"):
            self.varve("merge", "b", "--exclude=old")

    def test_an_insert_beside_an_alter(self):
        for alter in (ALTER, "ALTER TABLE t ALTER i TYPE BIGINT;", "ALTER TABLE t DROP COLUMN s;"):
            with self.subTest(alter):
                self.assert_combines(alter, APPEND)

    def test_nested_values_are_compared_by_field_id(self):
        base = ("CREATE TABLE t AS SELECT range::INT AS i, {a: range::INT, b: ['x', NULL]} AS n, "
                "MAP {'k': [{c: range::FLOAT / 10}]} AS m FROM range(100);")
        evolve = ("ALTER TABLE t RENAME COLUMN n.a TO z; ALTER TABLE t ADD COLUMN n.d INT DEFAULT 4;"
                  "ALTER TABLE t ADD COLUMN e TEXT DEFAULT 'e'; DELETE FROM t WHERE i > 80;")
        self.assert_combines(evolve + REWRITE, "DELETE FROM t WHERE i < 15;", base)
        for change in "m = MAP {'k': [{c: 0.5}]}", "n = {z: 3, b: ['x', 'NULL'], d: 4}", "e = NULL":
            with self.subTest(change):
                self.assert_conflict(evolve + f"UPDATE t SET {change} WHERE i = 3;" + FLUSH + REWRITE,
                                     "DELETE FROM t WHERE i < 15;", "the row with rowid 3", base)

    def test_values_are_compared_by_their_bits(self):
        def nan(payload):
            return f"'{0x7ff8000000000000 + payload:064b}'::BIT::DOUBLE"

        # DuckDB 2.0 writes all NaNs alike, and 1.5 confuses the zeros.
        old, new = ("0::DOUBLE", "'-0.0'::DOUBLE") if client_version() >= (2, 0) else (nan(1), nan(2))
        base = (f"CREATE TABLE t AS SELECT range::INT AS i, {old} AS x FROM range(100);"
                "ALTER TABLE t ADD s TEXT DEFAULT 'NULL';")
        for change in f"x = {new}", "s = NULL":
            with self.subTest(change):
                self.assert_conflict(f"UPDATE t SET {change} WHERE i < 12;", "DELETE FROM t WHERE i < 15;",
                                     "the same 12 rows", base)

    def test_a_flush_on_a_diverged_branch(self):
        self.assert_combines(insert("u", 100, 50), APPEND + FLUSH_T)

    def test_a_name_that_the_branch_had_for_a_while(self):
        self.diverge("CREATE VIEW N AS SELECT 1;", "CREATE TABLE n AS SELECT 2; DROP TABLE n;")
        self.varve("merge", "b")
        self.assertEqual(self.on("m", f'FROM n, "n@b" AT (VERSION => {self.head("m") - 1})'), [(1, 2)])

    def test_inlined_rows_of_an_updated_branch_after_main_has_flushed_their_table(self):
        self.diverge(ALTER, insert("t", 1100, 2))
        self.varve("branch", "update", "b")
        self.on("m", FLUSH + "CREATE TABLE later(i INT); SELECT count(i) FROM t")
        self.varve("merge", "b")
        self.assertEqual(self.on("m", "SELECT i FROM t WHERE i > 1000 ORDER BY i"), [(1100,), (1101,)])

    def test_copied_files_stay_in_the_folder_of_their_partition(self):
        base = "CREATE TABLE t(i INT, s TEXT); ALTER TABLE t SET PARTITIONED BY (s);"
        rows = "INSERT INTO t SELECT range, 'p' FROM range({0}, {0} + 50);".format
        self.assert_combines(rows(200), rows(100) + "UPDATE t SET i = -i WHERE i BETWEEN 110 AND 130;", base + rows(0))

    def test_a_replaced_table_is_unmerged(self):
        self.diverge("", "CREATE OR REPLACE TABLE u AS SELECT 1 AS i;")
        self.varve("merge", "b")
        self.assertIn("would be undone", self.varve("unmerge", "b", "--dry-run"))
        self.varve("unmerge", "b")
        self.assertEqual(self.on("m", "SELECT count(i) FROM u"), [(100,)])

    def test_a_squash_of_a_delete_and_a_drop(self):
        self.diverge("", DELETE + DROP)
        self.varve("merge", "b", "--squash")
        self.assertEqual([end for _, _, _, end in self.tables("m", 0)], [self.fork + 1, None])
        self.varve("verify", "--files")

    def test_a_squash_shows_nothing_that_the_audit_has_removed(self):
        self.diverge(APPEND, OTHER_APPEND + ALTER + insert("t", 3000, 2) + "ALTER TABLE t DROP COLUMN a;"
                     "CREATE TABLE scratch AS FROM t; DROP TABLE scratch; DELETE FROM t WHERE i > 2000 AND i <> 3001;")
        before = self.head("m")
        self.varve("merge", "b", "--squash")
        self.assertEqual(self.head("m"), before + 1)
        self.assertEqual(self.on("m", f"SELECT change_type, i FROM table_changes('t', {before + 1}, {before + 1}) "
                                      "ORDER BY i"), [("insert", 2000), ("insert", 3001)])
        self.assertEqual([name for _, name, _, _ in self.tables("m", 0)], ["t", "u"])
        self.varve("verify", "--files")


class EncryptedByEffectTest(ByEffectTest):
    def start(self, base=BASE, *options):
        allow_encryption(self.duck)
        super().start(base, "ENCRYPTED", *options)


class ConflictTest(MergeCase):
    def test_changes_to_the_same_table(self):
        not_null = "ALTER TABLE t ALTER s SET NOT NULL;"
        for ours, theirs, reason in [
            (DELETE, "UPDATE t SET s = 'x' WHERE i = 30;", "both sides have changed the row with rowid 30"),
            ("DELETE FROM t WHERE i = 201;", "DELETE FROM t WHERE i > 200;" + FLUSH, "the row with rowid 201"),
            (APPEND, DROP, "main has dropped it"), (DROP, APPEND, "main's changes would be lost"),
            ("CREATE OR REPLACE TABLE t(i INT);", ALTER, "main's changes would be lost"),
            (ALTER, "ALTER TABLE t ADD COLUMN other INT;", "both have changed its definition"),
            (RENAME, "ALTER TABLE t RENAME TO other;", "both have renamed it"),
            (not_null, APPEND, "the branch has set NOT NULL"), (APPEND, not_null, "main has set NOT NULL"),
        ]:
            with self.subTest(branch=ours, main=theirs):
                self.assert_conflict(theirs, ours, rf"table main\.[tr]: .*{reason}")

    def test_what_main_has_done_between_a_tag_and_its_branch(self):
        duck = self.server.attach("tagged")
        duck.sql("CREATE TABLE t AS FROM range(20)")
        self.server.varve("tag", "create", "v1", lake="tagged")
        duck.sql("INSERT INTO t FROM range(20)")
        self.server.varve("branch", "create", "b", "--from=v1", lake="tagged")
        self.server.attach("tagged@b").sql("DROP TABLE t")
        self.assertRaisesRegex(CommandError, "table main.t", self.server.varve, "merge", "b", lake="tagged")

    def test_a_name_in_a_schema_that_both_have_created(self):
        create = "CREATE SCHEMA x; CREATE TABLE x.n(i INT);"
        self.assert_conflict(create, create, "table x.n: main has taken the name x.n")

    def test_a_schema_that_main_has_dropped(self):
        self.assert_conflict("DROP SCHEMA x;", "CREATE TABLE x.n(i INT);", "table x.n: main has dropped its schema",
                             BASE + "CREATE SCHEMA x;")

    def test_a_schema_that_main_has_filled(self):
        self.assert_conflict("CREATE TABLE x.n(i INT);", "DROP SCHEMA x;", "schema x: main has put an object",
                             BASE + "CREATE SCHEMA x;")

    def test_an_option(self):
        option = "CALL set_option('parquet_compression', '{}');"
        self.assert_conflict(option.format("zstd"), option.format("gzip"), "option parquet_compression: set on both")

    def test_a_restore_on_main(self):
        self.diverge("", DELETE)
        self.varve("restore", "t", "--to=1")
        self.assert_refused("table main.t: both sides have changed the same 30 rows")

    def test_every_object_is_named_also_through_duckdb(self):
        self.diverge(DELETE + "DROP TABLE u;", DELETE + insert("u", 500, 1) + "CREATE TABLE n(i INT);")
        with self.assertRaisesRegex(CommandError, "table main.t: both .* table main.u: changed .*--exclude"):
            self.duck.sql("CALL postgres_execute('__ducklake_metadata_m',"
                          " 'SELECT * FROM varve.merge(''b'', strict => false)', "
                          "use_transaction=false)")
        diff = self.report("branch", "diff", "b")
        self.assertEqual({name: (row["branch"], row["main"], bool(row["conflict"])) for name, row in diff.items()},
                         {"main.n": ("create", "", False), "main.t": ("delete", "delete", True),
                          "main.u": ("insert", "drop", True)})
        with self.assertRaises(CommandError) as dry_run:
            self.varve("merge", "b", "--dry-run")
        self.assertEqual(dry_run.exception.code, 1)

    def test_a_table_that_is_not_ducklakes(self):
        self.diverge("", "CALL postgres_execute('__ducklake_metadata_b', 'CREATE TABLE notes(i int)');")
        self.assert_refused("table notes: only changes to the rows of DuckLake's tables")

    def test_a_failed_merge_removes_its_copies(self):
        self.diverge("CREATE TABLE m(i INT);", DELETE + "DELETE FROM u WHERE i < 20; DELETE FROM u WHERE i < 40;")
        (last,), = self.on("b", "SELECT delete_file FROM ducklake_list_files('b', 'u')")
        os.remove(last)
        files = self.server.files(self.lake)
        with self.assertRaisesRegex(CommandError, os.path.basename(last)):
            self.varve("merge", "b")
        self.assertEqual(self.server.files(self.lake), files)


class PublishTest(MergeCase):
    FLAGS = ()

    def test_large_deletes_need_no_flag(self):
        self.assert_merges(ELSEWHERE, "DELETE FROM t WHERE i > 1000; DELETE FROM t WHERE i > 600;",
                           BASE + insert("t", 500, 2000))

    def test_small_deletes_need_no_flag(self):
        self.assert_merges(ELSEWHERE, DELETE)

    def test_a_first_delete_needs_no_flag(self):
        self.assert_merges(APPEND, "DELETE FROM u WHERE i < 50;")

    def test_the_report_counts_rows_and_files(self):
        self.diverge("", APPEND + DELETE + "DELETE FROM t WHERE i IN (60, 201); DELETE FROM u;")
        counts = {name: tuple(int(row[column]) for column in ("rows_added", "rows_deleted", "files_added", "head"))
                  for name, row in self.report("branch", "diff", "b").items()}
        self.assertEqual(counts, {"main.t": (32, 32, 1, self.head("b")), "main.u": (0, 100, 0, self.head("b"))})

    def test_a_commit_after_the_audit_fails_expect(self):
        self.diverge("", APPEND)
        audited = self.head("b")
        self.on("b", insert("t", 5000, 1))
        self.assert_refused(f"head is snapshot {audited + 1}, not the expected {audited}", f"--expect={audited}")
        self.varve("merge", "b", f"--expect={audited + 1}", "--ff-only")

    def test_ff_only_and_dry_run_change_nothing(self):
        self.diverge(ELSEWHERE, APPEND)
        self.assert_refused("no fast-forward", "--ff-only")
        before, head = self.state(), self.head("m")
        self.assertIn(f"would be merged as {head + 1} to {head + 2}", self.varve("merge", "b", "--dry-run"))
        self.assertEqual(self.state(), before)

    def test_a_repeated_merge_tells_its_snapshots(self):
        self.diverge(ELSEWHERE, "BEGIN; CALL set_commit_message('ana', 'load');" + APPEND + "COMMIT;" + OTHER_APPEND)
        head = self.head("m")
        self.varve("merge", "b")
        self.assertIn(f"merged as {head + 1} to {head + 3}", self.varve("merge", "b"))
        self.assertEqual(self.on("m", "SELECT snapshot_id, author FROM snapshots() WHERE commit_message = 'load'"),
                         [(head + 1, "ana")])
        times = self.on("m", "SELECT epoch_us(snapshot_time) FROM snapshots() ORDER BY snapshot_id")
        self.assertEqual(times, sorted(set(times)))
        self.branch()
        self.varve("branch", "drop", "b")
        with self.assertRaisesRegex(CommandError, "no branch or tag 'b'"):
            self.varve("merge", "b")

    def test_open_transactions_meet_a_merge_as_its_commits(self):
        self.diverge(insert("u", 100, 50), insert("u", 700, 30) + ALTER + insert("u", 800, 30))
        appending, deleting = self.server.attach(self.lake), self.server.attach(self.lake)
        appending.sql("BEGIN;" + insert("u", 900, 20))
        deleting.sql("BEGIN; DELETE FROM t WHERE i BETWEEN 120 AND 140")
        self.varve("merge", "b")
        appending.sql("COMMIT")
        with self.assertRaisesRegex(CommandError, "conflict"):
            deleting.sql("COMMIT")
        self.assertEqual(self.on("m", "SELECT count(*), count(DISTINCT rowid) FROM u"), [(230, 230)])

    def beside(self, statement, work):
        """Repeats the statement in another shell during `work`, and returns its answers."""
        shell, answers, done = self.server.attach(self.lake), [], threading.Event()

        def repeat():
            while not done.is_set() or not answers:
                try:
                    answers.append(shell.sql(statement))
                except CommandError as error:
                    answers.append(error)

        thread = threading.Thread(target=repeat)
        thread.start()
        try:
            work()
        finally:
            done.set()
            thread.join()
        return answers

    def prepare_loads(self, statements):
        names = [f"load{n}" for n in range(10)]
        for name in names:
            self.branch(name)
            self.on("b", statements)
        random.Random(1).shuffle(names)
        return lambda: [self.varve("merge", name) for name in names]

    def test_a_reader_sees_both_tables_change_at_once(self):
        self.start("CREATE TABLE t(i INT, s TEXT); CREATE TABLE u(i INT, s TEXT);")
        merge_all = self.prepare_loads(insert("t", 0, 20) + insert("u", 0, 20))
        answers = self.beside("SELECT (SELECT count(i) FROM t) - (SELECT count(i) FROM u)", merge_all)
        self.assertEqual(answers, [[(0,)]] * len(answers))
        self.assertEqual(self.on("m", "SELECT count(*) FROM u"), [(200,)])

    def test_ten_branches_merge_beside_a_busy_writer(self):
        self.start()
        answers = self.beside(insert("t", 0, 15), self.prepare_loads(APPEND))
        self.assertEqual(answers, [[]] * len(answers))
        rows = 183 + 10 * 32 + 15 * len(answers)
        self.assertEqual(self.on("m", "SELECT count(*), count(DISTINCT rowid) FROM t"), [(rows, rows)])
        self.varve("verify", "--files")

    def test_deletes_get_the_snapshots_of_their_merge_beside_a_busy_writer(self):
        for options in (), ("ENCRYPTED",):
            self.start("CREATE TABLE t AS FROM range(5000) r(i); CREATE TABLE u(i INT)", *options)
            self.branch()
            self.on("b", "DELETE FROM t WHERE i % 4 = 0; DELETE FROM t WHERE i % 4 = 1")
            self.on("m", "DELETE FROM t WHERE i % 4 = 2")
            own, reports = self.head("m"), []
            self.beside("INSERT INTO u VALUES (1)", lambda: reports.append(self.report("merge", "b")))
            first = int(reports[0]["main.t"]["first_snapshot"])
            self.assertEqual(
                self.on("m", f"SELECT snapshot_id, min(i), count(*) FROM table_changes('t', {own}, {first + 1}) "
                             "GROUP BY ALL ORDER BY ALL"), [(own, 2, 1250), (first, 0, 1250), (first + 1, 1, 1250)])
            counts = [self.on("m", f"SELECT count(i % 2) FROM t AT (VERSION => {first + step})") for step in (-1, 0, 1)]
            self.assertEqual(counts, [[(3750,)], [(2500,)], [(1250,)]])
            self.varve("verify", "--read-files")

    def test_a_compacted_file_is_copied_once_beside_a_busy_writer(self):
        self.diverge(ELSEWHERE, "".join(insert("t", first, 20) for first in (1000, 2000, 3000)) + COMPACT
                     + "DELETE FROM t WHERE i = 1000; DELETE FROM t WHERE i = 1001")
        before, reports = self.server.files(self.lake), []
        self.beside("INSERT INTO u VALUES (1)", lambda: reports.append(self.report("merge", "b")))
        first = int(reports[0]["main.t"]["first_snapshot"])
        changes = f"SELECT snapshot_id - {first}, min(i), count(*) FROM table_changes('t', {first}, {first + 5})"
        self.assertEqual(self.on("m", changes + " GROUP BY ALL ORDER BY ALL"),
                         [(0, 1000, 20), (1, 2000, 20), (2, 3000, 20), (4, 1000, 1), (5, 1001, 1)])
        copies = [str(path) for path in self.server.files(self.lake) - before if "delete" not in path.name]
        self.assertEqual(self.duck.sql(f"FROM parquet_schema({copies}) WHERE name LIKE '%snapshot_id'"), [])
        self.varve("verify", "--read-files")


class WriterTest(MergeCase):
    """A writer may not change history, but merges what clients do to it in passing."""

    def merge_as_writer(self, on_main, on_branch):
        self.diverge(on_main, on_branch)
        self.server.set_role("writer")
        self.duck.sql(f"ATTACH '{self.server.conninfo(self.lake)}' AS writer (TYPE postgres);"
                      "CALL postgres_execute('writer', 'SELECT * FROM varve.merge(''b'', strict => false)',"
                      " use_transaction=false);"
                      "DETACH writer")
        self.server.set_role("maintainer")
        self.assert_serial(BASE + on_main + on_branch, self.fork)

    def test_repeated_deletes(self):
        self.merge_as_writer(ELSEWHERE, DML + DDL)

    def test_a_flush_and_a_compaction(self):
        self.merge_as_writer("", APPEND + insert("u", 100, 20) + ALTER + FLUSH_T + COMPACT)


class RandomMergeTest(MergeCase):
    COLUMNS = "(i INT, s TEXT, n STRUCT(a INT, b TEXT[]), k MAP(TEXT, DOUBLE))"

    def rows(self, rng):
        first, count = rng.randrange(-50, 1500), rng.choice((2, 25))
        return (f"SELECT range::INT AS i, 'v' || range % 3 AS s, {{a: range::INT, b: ['x' || range]}} AS n, "
                f"MAP {{'k': range / 4}} AS k FROM range({first}, {first + count})")

    def append(self, rng, table):
        return f"INSERT INTO {table}(i, s, n, k) {self.rows(rng)};"

    def add_file(self, rng, table):
        # With all nested columns: DuckDB leaves the NULLs of a missing one out of the table's statistics.
        path = self.added_file(f"SELECT k, n, s, i FROM ({self.rows(rng)})")
        return f"CALL ducklake_add_data_files(current_catalog(), '{table}', '{path}', allow_missing => true);"

    def side(self, rng, first_table, may_move_rows):
        """Any changes to the side's own tables, and appends to `w`."""
        tables, partitioned, statements = [first_table], set(), []
        for step in range(rng.randrange(3, 8)):
            table, new = rng.choice(tables), f"{first_table}{step}"
            some = f"i % {rng.choice((2, 3, 40))} = {rng.randrange(2)}"
            kind = rng.choice(["append", "shared", "shared", "file", "delete", "delete", "update", "alter", "create",
                               "partition", "rename", "drop"] + ["move"] * may_move_rows)
            if kind in ("append", "shared"):
                statements.append(self.append(rng, "w" if kind == "shared" else table))
            elif kind == "file":
                statements.append(self.add_file(rng, "w" if table in partitioned or rng.randrange(2) else table))
            elif kind == "delete":
                statements.append(f"DELETE FROM {table} WHERE {some};")
            elif kind == "update":
                statements.append(f"UPDATE {table} SET s = 'u{step}' WHERE {some};")
            elif kind == "alter":
                statements.append(f"ALTER TABLE {table} ADD COLUMN c{step} INT DEFAULT {step};")
            elif kind == "create":
                statements.append(f"CREATE TABLE {new}{self.COLUMNS};" + self.append(rng, new))
                tables.append(new)
            elif kind == "partition":
                statements.append(f"ALTER TABLE {table} SET PARTITIONED BY (s);" + self.append(rng, table))
                partitioned.add(table)
            elif kind == "rename":
                statements.append(f"ALTER TABLE {table} RENAME TO {new};")
                tables[tables.index(table)] = new
                partitioned |= {new} if table in partitioned else set()
            elif kind == "drop" and len(tables) > 1:
                statements.append(f"DROP TABLE {table};")
                tables.remove(table)
            elif kind == "move":
                statements.append("CALL ducklake_flush_inlined_data(current_catalog(), table_name => 'w');"
                                  "CALL ducklake_merge_adjacent_files(current_catalog(), 'w');")
        return "".join(statements)

    def test_a_merge_equals_the_serial_run(self):
        first = int(os.environ.get("VARVE_SEED", 1))
        for seed in range(first, first + int(os.environ.get("VARVE_RANDOM_MERGES", 10))):
            rng = random.Random(seed)
            base = "".join(f"CREATE TABLE {table}{self.COLUMNS};" + self.append(rng, table) + self.append(rng, table)
                           for table in "tuw")
            is_fast_forward = seed % 8 == 0
            on_main = "" if is_fast_forward else self.side(rng, "u", may_move_rows=True)
            on_branch = self.side(rng, "t", may_move_rows=False)
            with self.subTest(seed=seed):
                self.assert_merges(on_main, on_branch, base)


if __name__ == "__main__":
    unittest.main()
