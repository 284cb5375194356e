"""Merges are decided by three states and by names: replacements, equal changes, stacks, and branches of the past."""

import contextlib
import itertools
import os
from unittest import mock

import psycopg2

from harness import CommandError, Server, client_version, varve
from merge_fixture import BASE, COMPACT, EXPIRE, FLUSH, MergeCase, insert

VIEW = "BEGIN; DROP VIEW IF EXISTS v; CREATE VIEW v AS SELECT {} AS n; COMMIT;"
SWAP = "CREATE TABLE new AS FROM t; ALTER TABLE t RENAME TO backup; ALTER TABLE new RENAME TO t;"
RETYPE = "ALTER TABLE t ADD copy BIGINT; UPDATE t SET copy = i; ALTER TABLE t DROP i; ALTER TABLE t RENAME copy TO i;"


class StatesCase(MergeCase):
    FLAGS = ()

    def count(self, table="t", alias="m"):
        return self.on(alias, f"SELECT count(i % 2) FROM {table}")[0][0]

    def merge(self, *arguments):
        self.varve("merge", *arguments)
        self.varve("verify", "--files")


class ReplacementTest(StatesCase):
    def test_a_name_that_means_another_table(self):
        for write in insert("t", 500, 50), "DELETE FROM t WHERE i = 50;", "COMMENT ON TABLE t IS 'x';":
            self.assert_conflict(SWAP, write, "main has replaced it")
            self.assert_conflict(write, SWAP, "the branch has replaced it")

    def test_a_name_that_means_another_column(self):
        self.assert_conflict(RETYPE, insert("t", 500, 3), "main has replaced the column i")
        self.assert_conflict(insert("t", 500, 50), RETYPE, "the branch has replaced the column i")

    def test_a_delete_beside_a_flush_is_a_change(self):
        self.assert_conflict(f"BEGIN; DELETE FROM t WHERE i < 70; {FLUSH} COMMIT;",
                             "CREATE OR REPLACE TABLE t AS FROM t;",
                             "main's changes would be lost")

    def test_a_restored_column_conflicts_with_its_erasure(self):
        for rows in 5, 50:
            with self.subTest(rows=rows):
                self.start(f"CREATE TABLE t AS SELECT range AS i, 'x' AS v FROM range({rows}); ALTER TABLE t DROP v")
                self.varve("branch", "create", "b")
                self.varve("restore", "t", "--to=1", "--ref=b")
                self.varve("erase", "t", "--expire")
                for command in ("merge", "b"), ("branch", "update", "b"):
                    with self.assertRaisesRegex(CommandError, "the branch has restored a dropped column"):
                        self.varve(*command)

    def test_unmerge_sees_later_changes_of_the_column_that_it_brings_back(self):
        for rows, is_undone in itertools.product((2, 30), (False, True)):
            with self.subTest(rows=rows, is_undone=is_undone):
                self.diverge("", "UPDATE t SET s = 'new'", "CREATE TABLE t(i INT, s TEXT);" + insert("t", 0, rows))
                if is_undone:
                    self.merge("b")
                self.branch("drop")
                self.on("b", "ALTER TABLE t DROP s")
                self.merge("drop")
                self.varve("unmerge" if is_undone else "merge", "b")
                self.assertRaisesRegex(CommandError, "its rows have changed since", self.varve, "unmerge", "drop")

    def test_a_merge_after_a_dropped_column_is_undone_before_it(self):
        for rows in 2, 30:
            self.diverge("", "ALTER TABLE t DROP s", "CREATE TABLE t(i INT, s TEXT);" + insert("t", 0, rows))
            before = self.on("m", "FROM t ORDER BY i")
            self.merge("b")
            self.branch("later")
            self.on("b", "UPDATE t SET i = -1 WHERE i = 1")
            self.merge("later")
            for name in "later", "b":
                self.varve("unmerge", name)
            self.assertEqual(self.on("m", "FROM t ORDER BY i"), before)

    def test_an_update_of_a_column_that_main_has_dropped_conflicts_with_its_restore(self):
        self.diverge("ALTER TABLE t DROP s", "UPDATE t SET s = 'new' WHERE i = 200")
        self.varve("branch", "update", "b")
        self.varve("restore", "t", f"--to={self.fork}")
        self.assertRaisesRegex(CommandError, "main has restored a dropped column", self.varve, "merge", "b")

    def test_an_update_in_a_rounding_type_does_not_replace_a_restored_value(self):
        for rows, by_main in itertools.product((1, 30), (False, True)):
            with self.subTest(rows=rows, by_main=by_main):
                self.start(f"CREATE TABLE t AS SELECT range AS i, {2**53 + 1} AS k FROM range({rows});"
                           "ALTER TABLE t ALTER k TYPE DOUBLE")
                self.branch()
                self.varve("restore", "t", "--to=1", *([] if by_main else ["--ref=b"]))
                self.on("b" if by_main else "m", "UPDATE t SET i = i")
                if by_main:
                    self.merge("b")
                    self.assertEqual(self.on("m", "SELECT DISTINCT k FROM t"), [(2**53 + 1,)])
                else:
                    self.assertRaisesRegex(CommandError, "restored an earlier type", self.varve, "merge", "b")

    def test_rows_of_a_sorted_table_that_both_sides_restore_are_not_doubled(self):
        base = ("CREATE TABLE t(i INT, s TEXT); ALTER TABLE t SET SORTED BY (i DESC);" + insert("t", 0, 20)
                + insert("t", 20, 20) + "DELETE FROM t WHERE i >= 20")
        for on_main, on_branch in ((COMPACT, ""), ("UPDATE t SET s = 'new'", ""), ("", insert("t", 50, 20) + COMPACT),
                                   (COMPACT + "DELETE FROM t WHERE rowid >= 20", "")):
            with self.subTest(on_main=on_main, on_branch=on_branch):
                self.start(base)
                self.branch()
                for flags in [], ["--ref=b"]:
                    self.varve("restore", "t", "--to=4", *flags)
                self.on("m", on_main)
                self.on("b", on_branch)
                self.assertRaisesRegex(CommandError, "both sides have changed", self.varve, "merge", "b")

    def test_a_squash_does_not_hide_that_a_row_with_a_new_id_was_restored(self):
        create, load = "CREATE TABLE t(i INT, s TEXT);", insert("t", 0, 30)
        exchange = insert("t", 30, 30) + COMPACT + "DELETE FROM t WHERE i >= 30"
        cases = ((create + "ALTER TABLE t SET SORTED BY (i DESC);" + load + "DELETE FROM t", exchange),
                 (create + f"BEGIN; {load} UPDATE t SET s = 'u'; COMMIT; DELETE FROM t WHERE i = 3",
                  "UPDATE t SET s = 'b' WHERE i = 3"))
        for (base, renumber), by_main in itertools.product(cases, (True, False)):
            with self.subTest(renumber, by_main=by_main):
                self.diverge("FROM t", "FROM t", base)
                self.varve("branch", "create", "other")
                for flags in ["--ref=b"], [] if by_main else ["--ref=other"]:
                    self.varve("restore", "t", f"--to={self.fork - 1}", *flags)
                self.on("b", renumber)
                if not by_main:
                    self.merge("b", "--squash")
                with self.assertRaisesRegex(CommandError, "both sides have changed"):
                    self.varve("merge", "b" if by_main else "other", "--squash")
                self.assertEqual(self.count(), 30)

    def test_a_squash_takes_a_column_that_was_restored_and_changed(self):
        for drop, change in itertools.product(("DROP TABLE u", "ALTER TABLE u DROP i"),
                                              ("RENAME i TO k", "ALTER i TYPE BIGINT; ALTER TABLE u RENAME i TO k")):
            with self.subTest(drop, change=change):
                self.diverge(insert("t", 500, 1), "FROM t", BASE + drop)
                self.varve("restore", "u", f"--to={self.fork - 1}", "--ref=b")
                self.on("b", f"ALTER TABLE u {change}")
                self.merge("b", "--squash")
                self.assertEqual(self.on("m", "SELECT k, s FROM u WHERE k = 7"), [(7, "v7")])
                self.assertEqual(self.on("m", f"FROM u AT (VERSION => {self.fork - 1}) WHERE i = 7"), [(7, "v7")])

    def test_a_name_is_not_both_chosen_and_excluded(self):
        self.diverge("", insert("t", 500, 1) + insert("u", 500, 1))
        for excluded in "t", "main":
            self.assert_refused("--only names 't', which --exclude leaves out", "--only=t,u", f"--exclude={excluded}")
        self.merge("b", "--only=main", "--exclude=t")
        self.assertEqual((self.count("t"), self.count("u")), (183, 101))

    def test_a_fold_corrects_the_bounds_of_an_update_after_a_type_change(self):
        self.start("CREATE TABLE t AS SELECT range AS i, TIMESTAMP '2024-01-01' AS x FROM range(30);"
                   "INSERT INTO t SELECT i + 30, x FROM t; ALTER TABLE t ALTER x TYPE TIMESTAMPTZ;"
                   "UPDATE t SET i = -i WHERE i < 15")
        self.varve("maintenance", "apply")
        self.varve("verify", "--read-files")
        self.assertEqual(self.on("m", "SELECT count(*) FROM t WHERE x = TIMESTAMP '2024-01-01'"), [(60,)])

    def test_local_times_that_get_a_zone(self):
        self.duck.sql("SET TimeZone = 'Asia/Tokyo'")
        self.addCleanup(self.duck.sql, "RESET TimeZone")
        noon = "SELECT count(*) FROM t WHERE x = '2024-01-01 12:00:00+09'"
        zone = "ALTER TABLE t ALTER x TYPE TIMESTAMPTZ;"
        base = "CREATE TABLE t AS SELECT range AS i, TIMESTAMP '2024-01-01 12:00' AS x FROM range(30);"
        shift = "UPDATE t SET x = x + INTERVAL 9 HOUR WHERE i < 20"
        self.assert_conflict(shift, "UPDATE t SET i = -1 WHERE i = 1", "the row with rowid 1", base + zone)
        self.diverge("DELETE FROM t WHERE i = 25", shift, base + zone)
        self.merge("b")
        self.assertEqual(self.on("m", noon), [(9,)])
        self.varve("restore", "t", "--to=2")
        self.assertEqual(self.on("m", noon), [(30,)])
        self.diverge(zone, "INSERT INTO t FROM t", base)
        self.merge("b")
        self.assertEqual(self.on("m", noon), [(60,)])

    def test_rows_do_not_come_back_into_a_narrower_type(self):
        for narrow, wide, value in ("INT", "BIGINT", 2**40), ("DECIMAL(8,1)", "DECIMAL(12,3)", 1.234):
            self.diverge("", "DELETE FROM t", f"CREATE TABLE t(x {narrow}); ALTER TABLE t ALTER x TYPE {wide};"
                                              f"INSERT INTO t SELECT {value} FROM range(20)")
            self.merge("b")
            self.varve("restore", "t", "--to=1")
            self.assertRaisesRegex(CommandError, "x has a narrower type now", self.varve, "unmerge", "b")

    def test_a_value_that_was_taken_back_does_not_stay_under_a_narrower_type(self):
        change = f"INSERT INTO t VALUES ({2**40}); DELETE FROM t WHERE i > 100"
        base = "CREATE TABLE t AS SELECT range::INT AS i FROM range(20); ALTER TABLE t ALTER i TYPE BIGINT"
        self.diverge(change, "FROM t", base)
        self.varve("restore", "t", "--to=1", "--ref=b")
        self.assertRaisesRegex(CommandError, "restored an earlier type", self.varve, "merge", "b")
        self.diverge("", change, base)
        self.varve("restore", "t", "--to=1")
        self.merge("b")
        self.on("m", FLUSH)
        for snapshot in range(1, self.head("m") + 1):
            self.assertEqual(self.on("m", f"SELECT max(i + 1) FROM t AT (VERSION => {snapshot})"), [(20,)])

    def test_filters_find_rows_of_a_type_that_main_has_never_had(self):
        buckets = "CREATE TABLE t(x DECIMAL(8,1)); ALTER TABLE t SET PARTITIONED BY (bucket(4, x));"
        floats = "CREATE TABLE t(x FLOAT);"
        for create, value, wider in (buckets, "12", "DECIMAL(12,3)"), (floats, "0.3::FLOAT", "DOUBLE"):
            load, widen = f"INSERT INTO t SELECT {value} FROM range(20);", f"ALTER TABLE t ALTER x TYPE {wider};"
            found = f"SELECT count(*) FROM t WHERE x = {value}::{wider}"
            with self.subTest(wider):
                self.diverge("", create + load + widen, "CREATE TABLE u(i INT)")
                self.merge("b", "--squash")
                self.assertEqual(self.on("m", found), [(20,)])
                self.varve("tag", "create", "kept")
                self.on("m", "DROP TABLE t; DROP TABLE u;" + EXPIRE)
                self.varve("restore", "t", "--to-tag=kept")
                self.assertEqual(self.on("m", found), [(20,)])
                self.varve("verify", "--files")

                self.diverge("", create, "CREATE TABLE u(i INT)")
                self.varve("branch", "create", "child", "--from=b")
                self.on("b", widen)
                self.attach("b", f"{self.lake}@child")
                self.on("b", load)
                self.merge("b", "--squash")
                self.merge("child")
                self.assertEqual(self.on("m", found), [(20,)])

    def test_rows_with_temporary_ids_are_not_taken_for_each_other(self):
        empty, delete = "CREATE TABLE t(i INT, s TEXT);", "DELETE FROM t;"
        load = f"BEGIN; {insert('t', 0, 20)} UPDATE t SET s = 'u' WHERE s LIKE 'v%'; COMMIT;"
        for on_main, on_branch in (delete + load, delete), (delete, delete + load):
            self.assert_conflict(on_main, on_branch, "both sides have changed", empty + load)
        for side, change in itertools.product("mb", ("FROM t", insert("t", 100, 20) + COMPACT,
                                                     "UPDATE t SET s = 'x' WHERE i = 1")):
            self.diverge("FROM t", "FROM t", empty + load + delete)
            for flags in [], ["--ref=b"]:
                self.varve("restore", "t", "--to=2", *flags)
            self.on(side, change)
            self.assertRaisesRegex(CommandError, "both sides have changed", self.varve, "merge", "b")
        update = "UPDATE t SET s = 'x' WHERE i = 1;"  # inlined, and with a new id
        for base, on_branch, later in ((empty, load, delete + load), (empty, load, update),
                                       (empty + load, update, "DELETE FROM t WHERE i = 1")):
            self.diverge("", on_branch, base)
            self.merge("b")
            self.on("m", later)
            if later == delete + load:  # The second load has row ids of its own.
                self.varve("unmerge", "b")
                self.assertEqual(self.count(), 20)
            else:
                self.assertRaisesRegex(CommandError, "both sides have changed", self.varve, "unmerge", "b")
        self.diverge("", delete, empty + load)
        self.merge("b")
        self.on("m", load)
        self.varve("unmerge", "b")
        self.assertEqual(self.count(), 40)
        self.diverge(insert("t", 100, 20) + "DELETE FROM t WHERE i = 1", "DELETE FROM t WHERE i > 5", empty + load)
        self.merge("b")
        self.assertEqual(self.count(), 25)

    def test_the_reported_snapshots_of_a_stack_from_the_past_exist(self):
        self.diverge("", insert("t", 500, 1) + insert("t", 501, 1) + insert("t", 502, 1))
        self.branch("child", "--from=b", f"--at={self.fork + 1}")
        self.on("b", insert("t", 600, 1))
        self.merge("b")
        table = self.report("merge", "child")["main.t"]
        changes = f"SELECT i FROM table_changes('t', {table['first_snapshot']}, {table['last_snapshot']})"
        self.assertEqual(self.on("m", changes), [(600,)])

    def test_the_diff_of_a_stack_shows_what_main_has_done_to_the_rows(self):
        self.diverge("", insert("t", 500, 20))
        self.branch("child", "--from=b")
        self.on("b", "DELETE FROM t WHERE i = 501")
        self.merge("b")
        for on_main, acts in ("FROM t", ""), (insert("t", 600, 20), "insert"), ("DELETE FROM t WHERE i = 30",
                                                                                "insert, delete"):
            self.on("m", on_main)
            self.assertEqual(self.report("branch", "diff", "child")["main.t"]["main"], acts)

    def test_a_table_that_was_renamed_and_rebuilt_is_not_only_dropped(self):
        self.diverge("", "ALTER TABLE t RENAME TO q; CREATE OR REPLACE TABLE q AS FROM q")
        self.assert_refused("only its drop would be merged", "--only=t")

    def test_a_dropped_view_that_main_has_written_again_and_renamed(self):
        write = "CREATE OR REPLACE VIEW v AS SELECT 7;"
        self.diverge(write + "ALTER VIEW v RENAME TO w", "DROP VIEW v", write)
        self.assert_refused("branch: drop; main: rename")
        self.diverge("ALTER VIEW v RENAME TO w", write, write)
        self.branch("child", "--from=b")
        self.varve("merge", "b")
        self.on("b", "DROP VIEW v")
        self.assertRaisesRegex(CommandError, "branch: drop; main: rename", self.varve, "merge", "child")

    def test_lists_of_names_add_up(self):
        self.diverge("", insert("t", 500, 1) + insert("u", 500, 1))
        self.assertEqual(set(self.report("merge", "b", "--only=t", "--only=u")), {"main.t", "main.u"})

    def test_rows_that_both_sides_restore_are_not_doubled(self):
        for rows, deleted in (40, 15), (40, 40), (5, 2):
            with self.subTest(rows=rows, deleted=deleted):
                self.start(f"CREATE TABLE t AS FROM range({rows}) r(i); DELETE FROM t WHERE i < {deleted}")
                self.varve("branch", "create", "b")
                self.varve("restore", "t", "--to=1", "--ref=b")
                self.varve("restore", "t", "--to=1")
                with self.assertRaisesRegex(CommandError, f"both sides have changed the same {deleted} rows"):
                    self.varve("merge", "b")
                self.assertEqual(self.count(), rows)

    def test_an_equal_row_is_not_taken_for_one_that_main_has_deleted(self):
        base = "CREATE TABLE t(i INT, s TEXT); ALTER TABLE t SET SORTED BY (i);" + insert("t", 100, 20)
        delete = "DELETE FROM t WHERE i < 100;"
        self.assert_conflict(delete + insert("t", 0, 20) + COMPACT, delete, "cannot be told apart",
                             base + insert("t", 0, 20))
        deduplicate = "DELETE FROM t WHERE rowid NOT IN (SELECT min(rowid) FROM t GROUP BY i);"
        self.assert_conflict(COMPACT + deduplicate, deduplicate, "cannot be told apart", base + insert("t", 100, 20))

    def test_a_stack_does_not_delete_a_row_that_has_got_the_values_of_another(self):
        self.diverge("", "INSERT INTO t VALUES (1001, 's'), (1002, 's'), (1003, 's')")
        self.branch("child", "--from=b")
        self.on("b", "DELETE FROM t WHERE i = 1002")
        self.merge("b")
        self.on("m", "UPDATE t SET i = i + 1 WHERE i > 1000")
        self.assertRaisesRegex(CommandError, "both sides have changed the row", self.varve, "merge", "child")

    def test_the_report_of_an_undrop_counts_the_rows_that_return(self):
        for rows in 2, 50:
            self.start("CREATE TABLE t(i INT, s TEXT);" + insert("t", 0, rows + 1)
                       + "DELETE FROM t WHERE i = 0; DROP TABLE t")
            self.branch()
            self.varve("undrop", "t", "--ref=b")
            for command in ("branch", "diff", "b"), ("merge", "b"):
                table = self.report(*command)["main.t"]
                self.assertEqual((int(table["rows_added"]), int(table["rows_deleted"])), (rows, 0))
            self.assertEqual(self.count(), rows)

    def test_inlined_rows_that_a_branch_removes_after_an_undrop_stay_removed(self):
        for change, flags in (("DELETE FROM t WHERE i = 200", ["--squash"]),
                              ("UPDATE t SET s = 'x' WHERE i = 200", ["--squash"]),
                              ("DELETE FROM t WHERE i = 200;" + FLUSH + COMPACT, [])):
            for last in "", insert("t", 300, 1):
                with self.subTest(change, last=last):
                    self.start(f"{BASE} BEGIN; {last} DROP TABLE t; COMMIT")
                    self.branch()
                    self.on("m", "CREATE TABLE other (i INT)")
                    self.varve("undrop", "t", "--ref=b")
                    self.on("b", change)
                    rows = self.on("b", "FROM t")
                    self.merge("b", *flags)
                    self.assertCountEqual(self.on("m", "FROM t"), rows)

    def test_a_table_that_a_branch_has_flushed_and_dropped_is_undropped_as_it_left_it(self):
        for table in "t", "new":
            self.start(BASE + "DROP TABLE t")
            self.branch()
            self.on("m", "CREATE TABLE other (i INT)")
            self.varve("undrop", "t", "--ref=b")
            self.on("b", f"CREATE TABLE new AS FROM t WHERE i >= 200; {insert(table, 300, 2)}"
                         f"DELETE FROM {table} WHERE i = 200; {FLUSH}")
            rows = self.on("b", f"FROM {table}")
            self.on("b", f"DROP TABLE {table}")
            self.merge("b")
            self.varve("undrop", table)
            self.assertCountEqual(self.on("m", f"FROM {table}"), rows)

    def test_a_child_undrops_what_its_squashed_parent_has_written_and_dropped(self):
        self.diverge("", insert("t", 300, 1) + "DROP TABLE t")
        self.branch("child", "--from=b")
        self.varve("undrop", "t", "--ref=child")
        self.merge("b", "--squash")
        self.merge("child")
        self.assertEqual(self.on("m", "SELECT i FROM t ORDER BY i"), [(i,) for i in (*range(20, 203), 300)])

    def test_an_undrop_conflicts_with_mains_later_drop(self):
        self.undrop_on_both_sides("DROP TABLE t", "FROM t")
        self.assert_refused("changed on both sides")

    def undrop_on_both_sides(self, on_main, on_branch):
        self.start(BASE + "DROP TABLE t")
        self.branch()
        self.varve("undrop", "t")
        self.varve("undrop", "t", "--ref=b")
        self.on("m", on_main)
        self.on("b", on_branch)

    def test_changes_after_the_same_undrop_on_both_sides_combine(self):
        load, delete = insert("t", 1000, 20) + insert("t", 2000, 1), "DELETE FROM t WHERE i IN ({}, {});"
        for on_main, on_branch in (("FROM t", "FROM t"), (load, load), (delete.format(30, 200), delete.format(31, 201)),
                                   (load + "ALTER TABLE t ADD a INT;", "FROM t"),
                                   (load + EXPIRE, "UPDATE t SET s = 'x' WHERE i < 1000")):
            self.undrop_on_both_sides(on_main, on_branch)
            self.merge("b")
            self.attach("serial", self.lake + "serial")
            self.on("serial", f"{BASE} {on_main}; {on_branch}")
            self.assert_same_answers(["FROM t ORDER BY ALL", "SELECT count(DISTINCT rowid) FROM t"])

    def test_conflicts_and_drops_after_the_same_undrop_on_both_sides(self):
        self.undrop_on_both_sides("DELETE FROM t WHERE i = 30", "UPDATE t SET s = 'x' WHERE i = 30")
        self.assert_refused("the row with rowid")
        self.undrop_on_both_sides(insert("t", 1000, 1), insert("t", 1000, 1))
        self.assert_refused("both have changed its rows", "--strict")
        self.start(BASE + "DROP TABLE t")
        self.branch()
        self.varve("restore", "t", "--to=3")
        self.varve("undrop", "t", "--ref=b")
        self.assert_refused("changed on both sides")
        self.undrop_on_both_sides("FROM t", "DROP TABLE t")
        self.merge("b")
        self.assertRaisesRegex(CommandError, "name t does not exist", self.duck.sql, "DETACH b; FROM m.t")

    def test_new_rows_are_not_taken_for_equal_ones_that_an_undrop_brings_back(self):
        for rows in 2, 50:
            load = insert("t", 1000, rows)
            self.start("CREATE TABLE t(i INT, s TEXT);" + insert("t", 0, 50) + load + "DROP TABLE t")
            self.branch()
            self.varve("undrop", "t", "--ref=b")
            self.varve("restore", "t", "--to=2")
            self.on("m", load + EXPIRE)
            self.assert_refused("changed on both sides")

    def test_scalar_and_table_macros_have_names_of_their_own(self):
        scalar, table = "CREATE MACRO z(a) AS a + 1;", "CREATE MACRO z() AS TABLE SELECT 5 AS y;"
        both = "SELECT z(y) FROM z()"
        for on_main, on_branch in (scalar, table), (scalar, table + scalar), (table, scalar + table):
            self.diverge(on_main, on_branch)
            self.merge("b")
            self.assertEqual(self.on("m", both), [(6,)])
            merged = self.head("m")
            self.varve("unmerge", "b")
            self.duck.sql("DETACH b")
            kinds = "SELECT function_type FROM duckdb_functions() WHERE function_name = 'z'"
            self.assertEqual(self.on("m", kinds), [("macro" if on_main == scalar else "table_macro",)])
            self.on("m", "DROP MACRO z" if on_main == scalar else "DROP MACRO TABLE z")
            self.varve("restore", "z", f"--to={merged}")
            self.assertEqual(self.on("m", both), [(6,)])
        self.on("m", "DROP MACRO TABLE z")
        self.varve("undrop", "z")
        self.assertEqual(self.on("m", both), [(6,)])
        self.assertRaisesRegex(CommandError, "exists", self.varve, "undrop", "z")
        self.assert_conflict(table, scalar + table.replace("5", "6"), "main has taken the name")

    def test_inlined_values_that_parquet_would_change_are_merged_as_they_are(self):
        base = "CREATE TABLE t(i INT, n INTERVAL); INSERT INTO t VALUES (1, '1 us'), (2, '2 us'), (3, '3 us');"
        changes = "DELETE FROM t WHERE i = 1; UPDATE t SET n = '4 us' WHERE i = 2; INSERT INTO t VALUES (5, '5 us');"
        self.assert_conflict("UPDATE t SET n = '9 us' WHERE i = 2;", changes, "the row with rowid 1", base)
        self.diverge(FLUSH, changes, base.replace(" us", " ms"))
        self.merge("b")
        self.assertEqual(self.on("m", "SELECT i, epoch_us(n) FROM t ORDER BY i"), [(2, 4), (3, 3000), (5, 5)])

        self.start(base + "UPDATE t SET n = '7 us' WHERE i = 2")
        self.varve("tag", "create", "before", "--at=2")
        self.on("m", "CREATE TABLE later(i INT);" + EXPIRE)
        self.assertRaisesRegex(CommandError, "Parquet would change", self.varve, "restore", "t", "--to-tag=before")
        self.assertEqual(self.on("m", "SELECT epoch_us(n) FROM t ORDER BY i"), [(1,), (7,), (3,)])

    def test_other_deletes_are_no_conflict_in_a_sorted_table(self):
        base = "CREATE TABLE t(i INT, s TEXT); ALTER TABLE t SET SORTED BY (i);"
        base += insert("t", 100, 50) + insert("t", 0, 50)
        rewrite = "CALL ducklake_rewrite_data_files(current_catalog(), delete_threshold => 0.01);"
        for on_main in "i = 110;", "i BETWEEN 110 AND 129;", "i BETWEEN 110 AND 129;" + rewrite:
            self.diverge(COMPACT + "DELETE FROM t WHERE " + on_main, "DELETE FROM t WHERE i < 20", base)
            expected = self.on("m", "SELECT i FROM t WHERE i >= 20 ORDER BY i")
            self.merge("b")
            self.assertEqual(self.on("m", "SELECT i FROM t ORDER BY i"), expected)

    def test_other_deletes_are_no_conflict_in_a_stack(self):
        for rows in 6, 60:
            reload = "DELETE FROM u;" + insert("u", 0, rows)  # the old rows equal the new ones
            self.diverge(insert("u", 500, rows), reload)
            self.branch("child", "--from=b")
            self.on("b", "UPDATE u SET s = 'child' WHERE i = 1; DELETE FROM u WHERE i = 2")
            self.merge("b")
            self.on("m", "DELETE FROM u WHERE i = 3 OR i > 500")
            self.merge("child")
            self.assertEqual(self.on("m", "FROM u WHERE i < 5 OR i >= 500 ORDER BY i"),
                             [(0, "v0"), (1, "child"), (4, "v4"), (500, "v500")])

    def test_a_stack_leaves_equal_rows_of_main_alone(self):
        for rows, flags in itertools.product((3, 30), ((), ("--squash",))):
            with self.subTest(rows=rows, flags=flags):
                self.diverge(insert("t", 0, rows), insert("t", 0, rows), "CREATE TABLE t (i INT, s TEXT);")
                own = self.on("m", "SELECT rowid, * FROM t ORDER BY ALL")
                for name in "cd":
                    self.varve("branch", "create", name, "--from=b")
                self.on("b", "DELETE FROM t WHERE i = 1")
                for name, key in ("c", 1), ("d", 2):
                    self.server.attach(f"{self.lake}@{name}").sql(f"DELETE FROM t WHERE i = {key}")
                self.varve("merge", "b", *flags)
                self.assertRaises(CommandError, self.varve, "merge", "c")
                self.varve("merge", "d")
                self.assertEqual(self.on("m", f"SELECT rowid, * FROM t WHERE rowid < {rows} ORDER BY ALL"), own)
                self.assertEqual(self.on("m", "SELECT count(i + 1) FROM t"), [(2 * rows - 2,)])

    def test_a_stack_deletes_its_own_row_among_equal_ones(self):
        self.diverge(insert("t", 1, 1), "INSERT INTO t VALUES (1, 'a'), (1, 'b')", "CREATE TABLE t (i INT, s TEXT);")
        self.branch("child", "--from=b")
        self.on("b", "DELETE FROM t WHERE s = 'b'")
        self.merge("b")
        before = self.head("m")
        self.on("m", "ALTER TABLE t DROP s")
        self.merge("child")
        self.assertEqual(self.on("m", f"SELECT s FROM t AT (VERSION => {before}) SEMI JOIN (SELECT rowid AS id FROM t) "
                                      "ON t.rowid = id ORDER BY s"), [("a",), ("v1",)])

    def test_a_stack_does_not_take_mains_copy_for_the_row_that_it_deletes(self):
        load = "INSERT INTO t SELECT range, 's' || range FROM range(12)"
        self.diverge(load, load, "CREATE TABLE t (i INT, s TEXT); ALTER TABLE t SET SORTED BY (i DESC)")
        self.branch("child", "--from=b")
        self.on("b", "DELETE FROM t WHERE s = 's1'")
        self.merge("b")
        self.on("m", "DELETE FROM t WHERE rowid >= 12; INSERT INTO t FROM t;" + COMPACT)
        self.assertRaisesRegex(CommandError, "both sides have changed the row", self.varve, "merge", "child")

    def test_a_row_of_a_stack_that_both_sides_restore_is_not_doubled(self):
        for rows, by_main in itertools.product((3, 30), (False, True)):
            with self.subTest(rows=rows, by_main=by_main):
                self.diverge(insert("u", 500, 1), insert("u", 1000, rows) + "DELETE FROM u WHERE i = 1001")
                self.varve("branch", "create", "child", "--from=b")
                for name in ["child"] if by_main else ["child", "b"]:
                    self.varve("restore", "u", f"--to={self.fork + 1}", f"--ref={name}")
                self.merge("b")
                if by_main:
                    self.varve("restore", "u", f"--to={self.fork + 2}")
                self.assertRaisesRegex(CommandError, "both sides have changed the row", self.varve, "merge", "child")
                self.assertEqual(self.count("u"), 101 + rows)

    def test_a_restore_that_was_taken_back_is_no_conflict(self):
        for rows, deleted in (5, "i = 1"), (40, "i = 1"), (40, "i > 9"):
            self.start(f"CREATE TABLE t AS FROM range({rows}) r(i); DELETE FROM t WHERE {deleted}")
            self.branch()
            self.varve("restore", "t", "--to=1", "--ref=b")
            self.on("b", f"DELETE FROM t WHERE {deleted} OR i = 2")
            self.varve("restore", "t", "--to=1")
            self.merge("b")
            self.assertEqual(self.on("m", "FROM t ORDER BY i"), [(i,) for i in range(rows) if i != 2])
            for snapshot in range(1, self.head("m")):
                self.assertEqual(self.on("m", f"FROM t AT (VERSION => {snapshot}) GROUP BY i HAVING count(*) > 1"), [])

    def test_a_restore_by_metadata_conflicts_with_one_by_rows(self):
        for on_main, on_branch in (["--metadata-only"], []), ([], ["--metadata-only"]):
            self.start("CREATE TABLE t AS FROM range(40) r(i); DELETE FROM t WHERE i < 15")
            self.branch()
            self.varve("restore", "t", "--to=1", "--ref=b", *on_branch)
            self.varve("restore", "t", "--to=1", *on_main)
            self.assertRaisesRegex(CommandError, "both sides have changed the same 15 rows", self.varve, "merge", "b")

    def test_a_stack_shares_what_was_written_after_a_discard(self):
        self.diverge(insert("u", 500, 1), insert("u", 1000, 20))
        self.varve("branch", "update", "b", "--exclude=u")
        self.attach("b", f"{self.lake}@b")
        self.on("b", insert("u", 2000, 20))
        self.branch("child", "--from=b")
        self.on("b", "DELETE FROM u WHERE i = 2001")
        self.merge("b")
        self.merge("child")
        self.assertEqual(self.on("m", "SELECT i FROM u WHERE i > 99 ORDER BY i"),
                         [(500,), (2000,), *((i,) for i in range(2002, 2020))])

    def test_an_update_keeps_what_a_child_has_taken_back(self):
        self.diverge(insert("u", 500, 1) + VIEW.format(1), insert("u", 1000, 20) + VIEW.format(2),
                     BASE + VIEW.format(1))
        self.branch("child", "--from=b")
        self.varve("restore", "u", f"--to={self.fork}", "--ref=child")
        self.on("b", VIEW.format(1))
        self.varve("branch", "update", "child")
        self.merge("b")
        self.merge("child")
        self.assertEqual(self.on("m", "SELECT count(i % 2), (FROM v) FROM u"), [(101, 1)])

    def test_a_stack_is_refused_if_an_update_has_joined_its_changes_with_the_parents(self):
        self.diverge("ALTER TABLE u ADD a INT", "ALTER TABLE u ADD a INT;" + insert("u", 1000, 20))
        self.branch("child", "--from=b")
        self.on("b", "DELETE FROM u WHERE i = 1001")
        self.varve("branch", "update", "child")
        self.merge("b")
        self.assertRaisesRegex(CommandError, "only its net change to main.u", self.varve, "merge", "child")

    def test_a_stack_is_refused_if_deletes_of_equal_rows_may_have_expired(self):
        self.diverge(insert("u", 500, 20), insert("u", 1000, 20))
        self.branch("child", "--from=b")
        self.on("b", "DELETE FROM u WHERE i = 1002")
        self.merge("b")
        self.on("m", "DELETE FROM u WHERE i = 1002;" + insert("u", 1002, 1) + FLUSH + EXPIRE)
        self.assertRaisesRegex(CommandError, "both sides have changed the row", self.varve, "merge", "child")

    def test_unmerge_refuses_a_row_that_was_updated_since(self):
        self.diverge("", insert("t", 500, 50))
        self.merge("b")
        self.on("m", "UPDATE t SET s = 'new' WHERE i = 500")
        with self.assertRaisesRegex(CommandError, "the row with rowid 203"):
            self.varve("unmerge", "b")

    def test_unmerge_keeps_equal_rows_that_were_loaded_again(self):
        base = "CREATE TABLE t(i INT, s TEXT);" + insert("t", 0, 100) + "ALTER TABLE t SET SORTED BY (i DESC);"
        reload = "DELETE FROM t WHERE i >= 100;" + insert("t", 100, 30)
        for later, rows in (reload, 130), (COMPACT, 100), (reload + COMPACT, None):
            with self.subTest(later):
                self.diverge("", insert("t", 100, 30), base)
                self.merge("b")
                self.on("m", later)
                if rows is None:
                    self.assertRaisesRegex(CommandError, "exchange their ids", self.varve, "unmerge", "b")
                else:
                    self.varve("unmerge", "b")
                self.assertEqual(self.on("m", "SELECT count(i % 2), max(i) + 1 FROM t"), [(rows or 130,) * 2])

    def test_a_second_unmerge_leaves_later_commits_alone(self):
        mistake = "DELETE FROM t WHERE i < 50; DROP TABLE u;"
        self.diverge("", mistake)
        self.merge("b")
        self.varve("unmerge", "b")
        self.on("m", mistake)
        head = self.head("m")
        self.assertIn("nothing to undo", self.varve("unmerge", "b"))
        self.assertEqual(self.head("m"), head)

    def test_unmerge_refuses_rows_that_came_back_and_were_deleted(self):
        for undo in ("unmerge", "b", "--rows-only"), ("restore", "t", "--to={}"):
            with self.subTest(undo):
                self.diverge("", "DELETE FROM t WHERE i < 50")
                self.merge("b")
                self.varve(*(word.format(self.fork) for word in undo))
                self.on("m", "DELETE FROM t WHERE i < 35")
                self.assertRaisesRegex(CommandError, "may have been deleted since", self.varve, "unmerge", "b")
                self.assertEqual(self.count(), 168)

    def test_unmerge_sees_the_rows_of_an_undropped_table(self):
        self.diverge("", "DELETE FROM t WHERE i < 50; DROP TABLE t")
        self.merge("b")
        self.varve("undrop", "t")
        for flags in (), ("--rows-only",):
            with self.assertRaisesRegex(CommandError, "has changed its rows and dropped it"):
                self.varve("unmerge", "b", *flags)

    def test_unmerge_leaves_a_dropped_table_that_was_restored_to_before_the_merge(self):
        self.diverge("", insert("t", 1000, 20) + "DROP TABLE t")
        self.varve("merge", "b")
        self.varve("restore", "t", "--to=3")
        self.varve("unmerge", "b")
        self.assertEqual(self.on("m", "SELECT count(*), max(i) FROM t"), [(200, 199)])

    def test_a_variant_of_another_type_is_a_change(self):
        self.diverge("DELETE FROM w WHERE i >= 170", "UPDATE w SET doc = {'n': 42}::VARIANT WHERE i < 30",
                     "CREATE TABLE w AS SELECT range AS i, {'n': '42'}::VARIANT AS doc FROM range(200)")
        self.merge("b")
        self.assertEqual(self.on("m", "SELECT count(*) FILTER (variant_typeof(doc.n) <> 'VARCHAR') FROM w"), [(30,)])

    def test_a_name_of_a_schema_and_a_table_must_be_qualified(self):
        base = "CREATE SCHEMA s; CREATE TABLE s.s(i INT); CREATE TABLE s.u(i INT); CREATE TABLE t(i INT);"
        for name, counts in ("s.s", [1, 0, 0]), ("s.*", [1, 1, 0]):
            self.diverge("", "".join(f"INSERT INTO {table} VALUES (1);" for table in ("s.s", "s.u", "t")), base)
            for flag in "--only=s", "--exclude=s":
                self.assertRaisesRegex(CommandError, r"write s\.s or s\.\*", self.varve, "merge", "b", flag)
            self.merge("b", f"--only={name}")
            self.assertEqual([self.count(table) for table in ("s.s", "s.u", "t")], counts)

    def test_a_name_in_two_schemas_must_be_qualified(self):
        self.diverge("", insert("t", 500, 5) + "CREATE SCHEMA s; CREATE TABLE s.t AS FROM t;")
        self.assert_refused("is in more than one schema", "--only=t")
        self.merge("b", "--only=main.t")
        self.assertIn("already merged", self.varve("merge", "b", "--only=main.t"))
        with self.assertRaisesRegex(CommandError, "--only=main.t left out s, s.t"):
            self.varve("merge", "b", "--only=s.t")


class NoConflictTest(StatesCase):
    def test_views_that_are_written_again(self):
        for on_main, on_branch, expected in (1, 1, 1), (1, 2, 2), (2, 1, 2), (2, 2, 2):
            self.diverge(VIEW.format(on_main), VIEW.format(on_branch), VIEW.format(1))
            self.merge("b")
            self.assertEqual(self.on("m", "FROM v"), [(expected,)])
        self.assert_conflict(VIEW.format(2), VIEW.format(3), "view main.v", BASE + VIEW.format(1))

    def test_a_renamed_view_beside_the_same_rename_or_an_equal_rewrite(self):
        rename, write = "ALTER VIEW v RENAME TO w", "CREATE OR REPLACE VIEW v AS SELECT 7"
        for on_main, on_branch in (rename, rename), (rename, write), (write, rename):
            self.diverge(on_main, on_branch, write)
            self.duck.sql("DETACH b")
            self.varve("merge", "b")
            self.assertEqual(self.on("m", "SHOW TABLES; FROM w"), [("w",), (7,)])
            self.varve("verify")

    def test_a_renamed_view_beside_a_comment(self):
        view, rename, comment = "CREATE VIEW v AS SELECT 7;", "ALTER VIEW v RENAME TO w;", "COMMENT ON VIEW v IS 'c';"
        for on_main, on_branch in itertools.permutations((rename, comment, comment + rename), 2):
            self.diverge(on_main, on_branch, view)
            self.duck.sql("DETACH b")
            self.varve("merge", "b")
            views = self.on("m", "SELECT view_name, comment FROM duckdb_views WHERE database_name = 'm'")
            self.assertEqual(views, [("w", "c")])
            self.varve("verify")
        for other in rename + "CREATE VIEW v AS SELECT 8", "COMMENT ON VIEW v IS 'd';" + rename:
            for on_main, on_branch in (other, comment), (comment, other):
                self.assert_conflict(on_main, on_branch, "view main", BASE + view)

    def test_the_same_restore_over_a_rebuild(self):
        self.diverge("", "", "CREATE TABLE t AS FROM range(50); CREATE OR REPLACE TABLE t AS FROM range(7)")
        for ref in [], ["--ref=b"]:
            self.varve("restore", "t", "--to=1", *ref)
        self.merge("b")
        self.assertEqual(self.on("m", "SELECT count(range + 1) FROM t"), [(50,)])

    def test_an_updated_stack_goes_on_after_a_shared_undrop(self):
        for first, second in ("b", "child"), ("child", "b"):
            self.diverge(insert("u", 500, 20), insert("u", 1000, 20) + "DROP TABLE u")
            self.varve("undrop", "u", "--ref=b")
            self.branch("child", "--from=b")
            self.on("b", "DELETE FROM u WHERE i >= 1005;" + insert("u", 2000, 1))
            self.varve("branch", "update", "child")
            self.merge(first)
            self.merge(second)
            rows = self.on("m", "SELECT i FROM u WHERE i >= 500 ORDER BY i")
            self.assertEqual([i for i, in rows], [*range(500, 520), *range(1000, 1005), 2000])

    def test_a_stack_that_forks_between_a_drop_and_its_undrops(self):
        for first, second in ("b", "child"), ("child", "b"):
            self.diverge(insert("u", 500, 20), insert("u", 1000, 20) + "DROP TABLE u")
            self.branch("child", "--from=b")
            for name in first, second:
                self.varve("undrop", "u", f"--ref={name}")
            self.on("b", "DELETE FROM u WHERE i >= 1005;" + insert("u", 2000, 1))
            self.merge(first)
            self.merge(second)
            rows = self.on("m", "SELECT i FROM u WHERE i >= 500 ORDER BY i")
            self.assertEqual([i for i, in rows], [*range(500, 520), *range(1000, 1005), 2000])

    def test_values_that_a_branch_has_changed_by_a_compaction_stay_on_main(self):
        load = "INSERT INTO t SELECT '{}' FROM range({});".format
        counts = "SELECT v::TEXT, count(*) FROM t GROUP BY 1 ORDER BY 1"
        base = "CREATE TABLE t (v INTERVAL);" + load("1 month", 30) + load("30 days", 30)
        for on_main in "", "CREATE TABLE u (i INT)":
            self.diverge(on_main, load("9 days", 20) + COMPACT, base)
            before = self.on("m", counts)
            is_changed = client_version() < (2, 0)  # 2.0 does not confuse equal values.
            self.assertEqual(self.on("b", counts)[:-1] != before, is_changed)
            self.merge("b")
            self.assertEqual(self.on("m", counts), [*before, ("9 days", 20)])
            self.varve("unmerge", "b")
            self.assertEqual(self.on("m", counts), before)

    def test_a_flush_of_rows_that_were_deleted_before_and_after_the_fork(self):
        base = "CREATE TABLE t (i INT, s TEXT);" + insert("t", 0, 3) + "DELETE FROM t WHERE i = 2"
        for on_main, left in itertools.product(("", "CREATE TABLE u (i INT)"), (0, 1)):
            self.diverge(on_main, f"DELETE FROM t WHERE i >= {left};" + FLUSH, base)
            self.merge("b")
            self.assertEqual((self.count(f"t AT (VERSION => {self.fork})"), self.count()), (2, left))

    def test_a_flush_of_the_deletes_of_a_file_that_main_has_expired(self):
        base = ("CREATE TABLE t (i INT, s TEXT);" + insert("t", 0, 40) + "DELETE FROM t WHERE i < 3;"
                "CALL ducklake_rewrite_data_files(current_catalog(), delete_threshold => 0.01)")
        for first, on_main in itertools.product(((), ("branch", "update", "b")), ("", "CREATE TABLE u (i INT);")):
            self.diverge(on_main + EXPIRE, FLUSH + insert("t", 100, 20), base)
            if first:
                self.varve(*first)
            self.merge("b")
            self.assertEqual(self.count(), 57)

    def test_merge_and_unmerge_read_no_file_that_nobody_has_changed(self):
        self.diverge("DELETE FROM t WHERE i BETWEEN 500 AND 519", "DELETE FROM t WHERE i >= 570",
                     BASE + insert("t", 500, 100))
        (path,), = self.on("m", "SELECT min(data_file) FROM ducklake_list_files('m', 't')")
        os.rename(path, path + ".aside")
        self.varve("merge", "b")
        self.on("m", insert("t", 900, 20))
        self.varve("unmerge", "b")
        os.rename(path + ".aside", path)
        self.assertEqual(self.count(), 283)

    def test_rows_that_a_restore_by_metadata_has_moved_back_into_their_file(self):
        for deleted, later in itertools.product((3, 12), (0, 15)):
            base = "CREATE TABLE t (i INT, s TEXT);" + insert("t", 0, 50) + f"DELETE FROM t WHERE i < {deleted}"
            for is_merged_first in True, False:
                self.start(base)
                if is_merged_first:
                    self.branch()
                    self.varve("restore", "t", "--to=2", "--ref=b")
                    self.merge("b")
                else:
                    self.varve("restore", "t", "--to=2")
                    self.branch()
                    self.on("b", f"DELETE FROM t WHERE i < {deleted}")
                self.varve("restore", "t", "--to=2", "--metadata-only")
                self.on("m", f"DELETE FROM t WHERE i >= {50 - later}")
                self.varve("unmerge" if is_merged_first else "merge", "b")
                self.assertEqual([i for i, in self.on("m", "SELECT i FROM t ORDER BY i")],
                                 list(range(deleted, 50 - later)))

    def test_unmerge_of_comments_keeps_later_rows(self):
        comments = ("SELECT t.comment, c.comment FROM duckdb_tables() t JOIN duckdb_columns() c USING (table_oid) "
                    "WHERE t.database_name = 'm' AND t.table_name = 't' AND column_name = 'i'")
        changes = (2, ""), (40, "ALTER TABLE t ADD z INT"), (0, "COMMENT ON COLUMN t.s IS 'later'")
        loads = "", insert("t", 500, 50) + "DELETE FROM t WHERE i < 60"
        for load, (later, alter) in itertools.product(loads, changes):
            self.diverge("", "COMMENT ON TABLE t IS 'new'; COMMENT ON COLUMN t.i IS 'new';" + load,
                         BASE + "COMMENT ON TABLE t IS 'old';" + "COMMENT ON COLUMN t.i IS NULL" * bool(alter))
            self.merge("b")
            self.on("m", "DETACH b;" + insert("t", 900, later) + alter)
            self.assertEqual(self.on("m", comments), [("new", "new")])
            for _ in range(2):
                self.varve("unmerge", "b")
                self.assertEqual((self.on("m", comments), self.count()), ([("old", None)], 183 + later))
            self.varve("verify", "--files")
        self.assertEqual(self.on("m", comments.replace("'i'", "'s'")), [("old", "later")])
        self.diverge("", "COMMENT ON TABLE t IS 'new'")
        self.merge("b")
        self.on("m", "COMMENT ON TABLE t IS 'newer'")
        self.assertRaisesRegex(CommandError, "its definition has changed since", self.varve, "unmerge", "b")

    def test_a_schema_that_was_rebuilt_and_restored(self):
        create = "CREATE SCHEMA s; CREATE TABLE s.x AS FROM range({}) r(i);"
        self.diverge("INSERT INTO s.x VALUES (7)", "DROP SCHEMA s CASCADE;" + create.format(50), create.format(2))
        self.varve("restore", "--schema=s", "--to=2", "--ref=b")
        self.merge("b")
        self.assertEqual(self.on("m", "FROM s.x ORDER BY i"), [(0,), (1,), (7,)])

    def test_the_same_undrop_of_what_a_merged_parent_has_dropped(self):
        create = "CREATE TABLE t AS FROM range(100) r(i);"
        for base, on_parent in (create, ""), ("", create):
            self.diverge("CREATE TABLE u(i INT)", on_parent + "INSERT INTO t VALUES (100); DROP TABLE t", base)
            self.branch("child", "--from=b")
            self.varve("merge", "b")
            self.varve("undrop", "t")
            self.varve("undrop", "t", "--ref=child")
            self.on("m", "DELETE FROM t WHERE i < 20; INSERT INTO t VALUES (101)")
            self.on("b", "DELETE FROM t WHERE i BETWEEN 20 AND 39; INSERT INTO t FROM range(102, 120)")
            self.varve("merge", "child")
            self.assertEqual(self.on("m", "FROM t ORDER BY i"), [(i,) for i in range(40, 120)])
            self.varve("verify", "--files")

    def test_the_same_new_schema(self):
        for schema in "marts", '"not plain"':
            create = f"CREATE SCHEMA {schema}; CREATE TABLE {schema}.{{}} AS FROM t;"
            self.diverge(create.format("one"), create.format("two"))
            self.merge("b")
            self.assertEqual([self.count(f"{schema}.{name}") for name in ("one", "two")], [183, 183])

    def test_the_same_new_column_and_a_comment(self):
        add = "ALTER TABLE t ADD n INT; INSERT INTO t SELECT range, 'x', 1 FROM range({}, {});"
        self.diverge(add.format(500, 503), add.format(600, 603) + "COMMENT ON TABLE t IS 'checked';")
        self.merge("b")
        self.duck.sql("DETACH b")
        self.assertEqual(self.on("m", "SELECT sum(n)::INT, (SELECT max(comment) FROM duckdb_tables() "
                                      "WHERE database_name = 'm') FROM t"), [(6, "checked")])

    def test_a_drop_after_changes_that_main_has_taken_back(self):
        self.diverge("UPDATE t SET s = s || '!'; UPDATE t SET s = rtrim(s, '!');", "DROP TABLE t")
        self.assertEqual(self.report("merge", "b")["main.t"]["rows_deleted"], "183")

    def test_a_fold_leaves_a_fast_forward(self):
        self.diverge("", insert("t", 500, 50) + "DELETE FROM t WHERE i < 70;", BASE + insert("t", 300, 50))
        self.varve("maintenance", "apply")
        self.assertGreater(self.head("m"), self.fork)
        self.merge("b", "--ff-only", "--strict")
        self.assertEqual(self.count(), 233)

    def test_a_strict_merge_refuses_only_shared_tables(self):
        self.diverge(insert("t", 500, 3), insert("t", 500, 3) + insert("u", 500, 3))
        self.assert_refused("table main.t: .*--strict=false.* Nothing", "--strict")
        self.merge("b", "--strict", "--only=u")

    def test_empty_snapshots_do_not_count_for_retention(self):
        self.diverge("", "DELETE FROM u WHERE i < 20; DELETE FROM u WHERE i < 40;")
        for day in range(4):
            self.on("m", insert("t", 500 + day, 1))
            self.varve("branch", "update", "b")
        self.merge("b")
        self.assertGreater(self.head("m"), self.fork + 8)
        self.varve("gc", "apply", "--keep-last=7")
        self.assertEqual(self.count(f"u AT (VERSION => {self.fork})"), 100)


class MergeBaseTest(StatesCase):
    def stack(self, on_parent, on_child):
        self.diverge(insert("t", 400, 30) + "CREATE TABLE other (i INT);", on_parent)
        self.branch("child", "--from=b")
        self.on("b", on_child)

    def test_either_branch_of_a_stack_can_be_merged_first(self):
        for order in ("b", "child"), ("child", "b"):
            self.stack(insert("t", 500, 50) + "CREATE TABLE n AS FROM u;",
                       "UPDATE t SET s = 'new' WHERE i >= 530; DELETE FROM n WHERE i < 30; ALTER TABLE n ADD j INT;")
            self.attach("b", f"{self.lake}@b")
            self.on("b", insert("n", 700, 3))
            for name in order:
                self.merge(name)
            self.assertEqual(self.on("m", "SELECT count(DISTINCT rowid), count(*) FILTER (s = 'new') FROM t"),
                             [(263, 20)])
            self.assertEqual(self.on("m", "SELECT count(DISTINCT rowid), count(j) FROM n"), [(73, 0)])

    def test_a_child_conflicts_with_later_changes_to_its_parents_rows(self):
        self.stack(insert("t", 500, 50), "DELETE FROM t WHERE i = 510")
        self.merge("b")
        self.on("m", "UPDATE t SET s = 'main' WHERE i = 510")
        with self.assertRaisesRegex(CommandError, "both sides have changed the row"):
            self.varve("merge", "child")

    def test_what_a_child_leaves_out_stays_with_its_parent(self):
        self.stack(insert("t", 500, 50), insert("u", 500, 3))
        self.merge("child", "--only=u")
        self.merge("b")
        self.assertEqual((self.count("t"), self.count("u")), (263, 103))

    def test_a_branch_of_the_past(self):
        for start in "--at=6", "--from=then":
            self.start()
            self.on("m", "DELETE FROM u WHERE i < 50;" + insert("u", 200, 20) + "CREATE TABLE later (i INT)")
            self.varve("tag", "create", "then", "--at=6")
            self.branch("b", start)
            self.on("m", EXPIRE)
            self.on("b", "UPDATE u SET s = 'x' WHERE i = 5")
            self.assert_refused("both sides have changed the row")
            self.varve("branch", "update", "b", "--exclude=u")
            self.branch("past", "--from=then")
            self.on("b", "DELETE FROM u WHERE i >= 80; CREATE TABLE own AS FROM u")
            self.merge("past")
            self.assertEqual((self.count("u"), self.count("own"), self.count("later")), (50, 80, 0))

    def test_a_grant_survives_an_update(self):
        server = self.enterContext(Server())
        server.set_role("admin")
        main = server.attach()
        main.sql("CREATE TABLE t (i INT)")
        server.varve("branch", "create", "b")
        alike = "CREATE SCHEMA z; CREATE VIEW v AS FROM t;"
        server.attach("lake@b").sql(alike + "CREATE TABLE report AS FROM range(77); CREATE TABLE z.n (i INT)")

        def on_branch(statement):
            with contextlib.closing(psycopg2.connect(server.conninfo("lake@b"))) as connection:
                connection.autocommit = True
                connection.cursor().execute(statement)

        def shown_tables():
            with mock.patch.dict(os.environ, PGUSER="bi", PGPASSWORD="pw"):
                return varve("sql", "-c", "SELECT table_name FROM ducklake_table UNION "
                             "SELECT view_name FROM ducklake_view ORDER BY 1", "--format=csv",
                             f"--server=127.0.0.1:{server.port}/lake@b").split()[1:]

        on_branch("CREATE USER bi PASSWORD 'pw'")
        on_branch('GRANT CONNECT ON DATABASE "lake@b" TO bi')
        on_branch("GRANT SELECT ON report, v TO bi; GRANT SELECT ON ALL TABLES IN SCHEMA z TO bi")
        for change in "CREATE TABLE other (i INT);" + alike, "DROP TABLE other":
            main.sql(change)
            server.varve("branch", "update", "b")
            self.assertEqual(shown_tables(), ["n", "report", "v"])
        on_branch("REVOKE SELECT ON report, v FROM bi; REVOKE ALL ON ALL TABLES IN SCHEMA z FROM bi")
        self.assertRaisesRegex(CommandError, "does not exist", shown_tables)
