"""Restore, undrop and unmerge are ordinary changes: table_changes lists their difference, and nothing else."""

import itertools

from harness import CommandError, Server, client_version
from merge_fixture import COMPACT, EXPIRE, FLUSH, MergeCase, insert

START = ("CREATE TABLE t (i INT, s TEXT);" + insert("t", 0, 100) + insert("t", 100, 100) + insert("t", 200, 3)
         + "DELETE FROM t WHERE i < 20; DELETE FROM t WHERE i = 150;")
MISTAKES = {
    "insert": insert("t", 500, 50) + insert("t", 600, 3),
    "delete": "DELETE FROM t WHERE i BETWEEN 30 AND 60 OR i IN (160, 201);",
    "update": "UPDATE t SET s = 'wrong' WHERE i % 3 = 0;",
    "update that changes few": "UPDATE t SET s = if(i = 50, 'wrong', s);",
    "reload": "DELETE FROM t;" + insert("t", 0, 100),
    "insert and delete": insert("t", 500, 50) + "DELETE FROM t WHERE i IN (21, 501);",
    "flush and merge": insert("t", 500, 50) + insert("t", 600, 50) + insert("t", 700, 2) + FLUSH + COMPACT,
}
CLEAN_UP = "CALL ducklake_cleanup_old_files(current_catalog(), cleanup_all => true);"


class UndoTest(MergeCase):
    FLAGS = ()

    def start_with_file(self):
        """Returns the statement that adds it, and the one that makes room for it."""
        self.start("CREATE TABLE t AS FROM range(20) r(i)")
        path = self.added_file("FROM range(100, 130) r(i)")
        return (f"CALL ducklake_add_data_files(current_catalog(), 't', '{path}');",
                FLUSH + "CALL ducklake_rewrite_data_files('m', delete_threshold => 0.001);")

    def assert_can_delete_from_the_file(self):
        self.varve("verify")
        self.assertEqual(self.on("m", "DELETE FROM t WHERE i >= 110; SELECT count(i + 1) FROM t"), [(30,)])

    def test_a_file_is_added_again_after_its_undo(self):
        add, rewrite = self.start_with_file()
        self.on("m", f"{add} DELETE FROM t WHERE i = 101")
        self.varve("restore", "t", "--to=1")
        self.assertRaisesRegex(CommandError, "ducklake_rewrite_data_files.*path-repeated", self.on, "m", add)
        self.on("m", rewrite + add)
        self.assert_can_delete_from_the_file()

    def test_a_file_does_not_return_beside_one_of_its_path(self):
        add, _ = self.start_with_file()
        self.on("m", f"{add} DELETE FROM t WHERE i >= 100; {add} DELETE FROM t WHERE i = 101")
        self.assertRaisesRegex(CommandError, "snapshot 4 depends on it", self.varve, "retract", "3")
        self.varve("restore", "t", "--to=2", "--metadata-only")
        self.assert_can_delete_from_the_file()

    def test_a_file_that_both_sides_have_added_is_not_merged(self):
        add, _ = self.start_with_file()
        self.branch()
        self.on("b", add)
        self.on("m", add)
        self.assertIn("path-repeated", self.varve("branch", "diff", "b"))
        self.assertRaisesRegex(CommandError, "path-repeated", self.varve, "merge", "b")
        self.assert_can_delete_from_the_file()

    def test_rows_of_added_files_with_a_column_in_their_paths(self):
        self.start("CREATE TABLE t (i INT, s TEXT)")
        folder = self.server.data_path(self.lake) / "added"
        folder.mkdir(parents=True)
        self.on("m", f"COPY (SELECT range::INT AS i, 'p' || range % 2 AS s FROM range(60)) TO '{folder}' "
                     "(FORMAT parquet, PARTITION_BY s);"
                     f"CALL ducklake_add_data_files('m', 't', '{folder}/*/*.parquet', hive_partitioning => true)")
        rows = self.rows()
        for mistake in "DELETE FROM t WHERE i = 1", "UPDATE t SET s = 'p0' WHERE i < 40":
            good = self.head("m")
            self.on("m", mistake)
            self.assert_undoes(rows, "restore", "t", f"--to={good}")

    def test_the_drop_of_a_branch_leaves_added_files_that_it_has_compacted(self):
        self.start("CREATE TABLE t AS FROM range(20) r(i)")
        self.branch()
        paths = [self.server.data_path(self.lake) / f"{name}.parquet" for name in "fg"]
        for path in paths:
            self.on("b", f"COPY (FROM range(30) r(i)) TO '{path}'; CALL ducklake_add_data_files('b', 't', '{path}')")
        self.on("b", COMPACT)
        self.varve("branch", "drop", "b")
        self.on("m", CLEAN_UP)
        self.assertEqual(len(list(self.server.data_path(self.lake).rglob("ducklake-*"))), 1)
        self.assertTrue(all(path.exists() for path in paths))

    def test_nulls_and_further_types_in_paths(self):
        for kind, values, alter in (
                ("TEXT", ["", "__HIVE_DEFAULT_PARTITION__"], ""), ("DATE", ["NULL", "2026-01-01"], ""),
                ("DOUBLE", ["0.1", "1e300"], ""), ("TIME", ["10%3A00%3A00.5", "NULL"], ""),
                ("TIMESTAMPTZ", ["2026-01-01%2010%3A00%3A00%2B05", "NULL"], ""),
                ("INT DEFAULT 7", ["-1", "__HIVE_DEFAULT_PARTITION__"], "ALTER TABLE t ALTER s TYPE BIGINT")):
            with self.subTest(kind):
                self.start(f"CREATE TABLE t (i INT); ALTER TABLE t ADD s {kind}")
                for first, value in zip((0, 30), values):
                    folder = self.server.data_path(self.lake) / f"added/s={value}"
                    folder.mkdir(parents=True)
                    self.on("m", f"COPY (SELECT {first} + range::INT AS i FROM range(30)) TO '{folder}/a.parquet';"
                                 f"CALL ducklake_add_data_files('m', 't', '{folder}/a.parquet',"
                                 "hive_partitioning => true)")
                self.on("m", alter)
                rows, good = self.rows(), self.head("m")
                self.on("m", "DELETE FROM t WHERE i % 2 = 1")
                self.assert_undoes(rows, "restore", "t", f"--to={good}")
                self.varve("maintenance", "apply")
                self.assertEqual(self.rows(), rows)
                self.varve("verify", "--read-files")

    def test_heal_keeps_the_rows_of_a_file_that_was_added_again(self):
        server = self.enterContext(Server("--guard=off"))
        duck = server.attach()
        add = f"CALL ducklake_add_data_files('lake', 't', '{self.added_file('FROM range(100, 130) r(i)')}');"
        duck.sql(f"CREATE TABLE t (i BIGINT); {add} DELETE FROM t WHERE i = 101; DELETE FROM t WHERE i >= 100; {add}")
        self.assertRaisesRegex(CommandError, "DELETE and UPDATE miss its rows", server.varve, "verify")
        server.varve("heal", "--choose=path:1.1=remove")
        self.assertEqual(duck.sql("DELETE FROM t WHERE i >= 110; SELECT count(i + 1) FROM t"), [(10,)])

    def rows(self, table="t"):
        return set(self.on("m", f"SELECT rowid, * FROM {table}"))

    def changes(self, first, last):
        return sorted(self.on("m", f"""SELECT snapshot_id, change_type IN ('insert', 'update_postimage'), rowid, i, s
                                       FROM table_changes('t', {first}, {last})"""))

    def assert_undoes(self, expected, *command):
        """The table gets these rows by one snapshot, which lists the difference."""
        before, head = self.rows(), self.head("m")
        earlier = self.changes(1, head)
        self.varve(*command)
        self.assertEqual((self.rows(), self.head("m")), (expected, head + 1))
        self.assertEqual(self.changes(head + 1, head + 1),
                         sorted([(head + 1, False, *row) for row in before - expected]
                                + [(head + 1, True, *row) for row in expected - before]))
        self.assertEqual(self.changes(1, head), earlier)
        self.varve("verify", "--read-files")

    def test_a_restore_lists_its_difference_with_and_without_folds(self):
        for name, mistake in MISTAKES.items():
            for folds in (), ("before",), ("after",):
                with self.subTest(name, folds=folds):
                    self.start(START)
                    if "before" in folds:
                        self.varve("maintenance", "apply")
                    good, expected = self.head("m"), self.rows()
                    self.on("m", mistake)
                    if "after" in folds:
                        self.varve("maintenance", "apply")
                        self.on("m", CLEAN_UP)
                    self.assert_undoes(expected, "restore", "t", f"--to={good}")
                    head = self.head("m")
                    self.varve("restore", "t", f"--to={good}")
                    self.assertEqual(self.head("m"), head)

    def test_an_undrop_inserts_the_rows_that_were_there(self):
        self.start(START)
        expected = self.rows()
        self.on("m", "DROP TABLE t")
        self.varve("undrop", "t")
        head = self.head("m")
        self.assertEqual(self.changes(head, head), sorted((head, True, *row) for row in expected))

    def test_the_changes_across_a_drop_and_an_undrop_are_right_or_refused(self):
        self.start(START + "DELETE FROM t WHERE i = 50;")  # One file has a delete file and an inlined delete.
        expected = self.rows()
        self.on("m", "DROP TABLE t")
        self.varve("undrop", "t")
        head = self.head("m")
        if client_version() < (2, 0):
            self.assertRaisesRegex(CommandError, "has ended a file with inlined deletes", self.changes, head - 1, head)
            return
        listed = [(head - 1, False, *row) for row in expected] + [(head, True, *row) for row in expected]
        self.assertEqual(self.changes(head - 1, head), sorted(listed))

    def test_an_older_snapshot_does_not_stand_in_for_an_expired_one(self):
        self.start(START)
        pinned, rows = self.head("m"), self.rows()
        self.varve("pin", "audit")
        (time,), = self.on("m", MISTAKES["delete"] + "SELECT now()::TEXT")
        self.on("m", MISTAKES["insert"] + "DROP TABLE t;" + EXPIRE)
        for command in ("undrop", "t"), ("restore", "t", f"--to-time={time}"):
            self.assertRaisesRegex(CommandError, f"expired.* {pinned}", self.varve, *command)
        self.varve("restore", "t", f"--to={pinned}")
        self.assertEqual(self.rows(), rows)

    def test_whole_files_return_without_a_copy(self):
        self.start("CREATE TABLE t (i INT, s TEXT);" + insert("t", 0, 100))
        expected = self.rows()
        self.on("m", "UPDATE t SET s = 'wrong'")
        files = self.server.files(self.lake)
        self.assert_undoes(expected, "restore", "t", "--to=2")
        self.assertEqual(self.server.files(self.lake), files)

    def test_a_restore_by_metadata_alone(self):
        self.start(START)
        good, expected = self.head("m"), self.rows()
        self.on("m", "DELETE FROM t WHERE i = 30")
        files = self.server.files(self.lake)
        self.varve("restore", "t", f"--to={good}", "--metadata-only")
        self.assertEqual((self.rows(), self.server.files(self.lake)), (expected, files))

    def test_a_server_that_may_add_no_files_restores_only_by_metadata(self):
        server = self.enterContext(Server("--forbid-new-files"))
        duck = server.attach()
        duck.sql("CREATE TABLE t AS FROM range(100); DELETE FROM t WHERE range < 20")
        files = server.files()
        self.assertRaisesRegex(CommandError, "--forbid-new-files", server.varve, "restore", "t", "--to=1")
        server.varve("restore", "t", "--to=1", "--metadata-only")
        self.assertEqual((duck.sql("SELECT count(range % 2) FROM t"), server.files()), ([(100,)], files))

    def test_changes_across_a_restore_by_metadata_are_right_or_refused(self):
        changes = "SELECT change_type, i FROM table_changes('{}', {}, {})".format
        for before, after, is_refused in (
                ("", "DELETE FROM t WHERE i < 20", False),
                ("DELETE FROM t WHERE i < 20", "DELETE FROM t WHERE i < 40", True),
                ("DELETE FROM t WHERE i = 1", "DELETE FROM t", True),
                ("", "DELETE FROM t WHERE i = 1", True),
                ("INSERT INTO t FROM range(100, 200); CALL ducklake_merge_adjacent_files('m')", "DELETE FROM t", True)):
            with self.subTest(before=before, after=after):
                self.start(f"CREATE TABLE t AS FROM range(100) r(i); CREATE TABLE other AS FROM t; {before}")
                good = self.head("m")
                self.on("m", after)
                self.varve("restore", "t", f"--to={good}", "--metadata-only")
                restore = self.head("m")
                self.on("m", "INSERT INTO t VALUES (-1)")
                self.assertEqual(self.on("m", changes("t", restore + 1, restore + 1)), [("insert", -1)])
                self.assertEqual(self.on("m", changes("other", restore, restore)), [])
                if is_refused:
                    with self.assertRaisesRegex(CommandError, f"read the table at snapshot {restore}"):
                        self.on("m", changes("t", restore, restore + 1))
                else:
                    self.assertCountEqual([i for kind, i in self.on("m", changes("t", restore, restore))
                                           if kind == "insert"], range(20))

    def test_a_narrower_type_is_announced(self):
        self.start("CREATE TABLE t AS SELECT range::INT AS i FROM range(40); ALTER TABLE t ALTER i TYPE BIGINT;"
                   "INSERT INTO t SELECT range + (1::BIGINT << 40) FROM range(20)")
        done = self.server.run("restore", "t", "--to=1", lake=self.lake)
        self.assertIn("table_changes fails on int64 values that do not fit", done.stderr)
        self.assertEqual(self.on("m", "SELECT count(*), max(i % 100) FROM t"), [(40, 39)])

    def test_a_wider_type_is_not(self):
        for narrow, wide in ("DECIMAL(4, 1)", "DECIMAL(20, 5)"), ("INT", "DOUBLE"):
            self.start(f"CREATE TABLE t(x {narrow}); INSERT INTO t VALUES (9); ALTER TABLE t ALTER x TYPE {wide}")
            self.assertIn("do not fit", self.server.run("restore", "t", "--to=2", lake=self.lake).stderr)
            self.assertNotIn("do not fit", self.server.run("restore", "t", "--to=3", lake=self.lake).stderr)

    def test_a_tag_is_restored_after_its_snapshot_has_expired(self):
        self.start(START + "ALTER TABLE t SET PARTITIONED BY (i); CREATE MACRO twice(n) AS 2 * n;"
                   "CREATE VIEW v AS FROM t WHERE i < 50")
        expected = self.rows()
        self.varve("tag", "create", "good")
        self.on("m", f"DROP VIEW v; DROP MACRO twice; CREATE OR REPLACE TABLE t AS FROM range(5); {EXPIRE} {CLEAN_UP}")
        self.varve("restore", "--all", "--to-tag=good")
        self.varve("tag", "drop", "good")
        self.on("m", CLEAN_UP)
        self.assertEqual(self.rows(), expected)
        self.on("m", insert("t", 500, 12))
        self.assertEqual(self.on("m", "SELECT count(DISTINCT rowid), (SELECT twice(count(*)) FROM v) FROM t"),
                         [(194, 60)])
        self.varve("verify", "--read-files")

    def test_a_tag_gives_back_the_values_that_a_compaction_has_confused(self):
        counts = "SELECT v::TEXT, count(*) FROM t GROUP BY 1 ORDER BY 1"
        for later, target in itertools.product(("", "DELETE FROM t", "DROP TABLE t"), ("t", "--all")):
            self.start("CREATE TABLE t (v INTERVAL); INSERT INTO t SELECT '1 month' FROM range(30);"
                       "INSERT INTO t SELECT '30 days' FROM range(30)")
            self.varve("tag", "create", "good")
            self.on("m", COMPACT)
            self.assertEqual(len(self.on("m", counts)), 2 if client_version() >= (2, 0) else 1)  # 2.0 keeps both.
            self.on("m", later or counts)
            if client_version() < (2, 0):
                self.assertRaisesRegex(CommandError, "cannot be compared", self.varve, "restore", target,
                                       "--to-tag=good", "--metadata-only")
            self.varve("restore", target, "--to-tag=good")
            self.assertEqual(self.on("m", counts), [("1 month", 30), ("30 days", 30)])
            self.varve("verify", "--read-files")

    def test_a_new_column_does_not_get_the_values_of_one_that_a_tag_had_dropped(self):
        self.start("CREATE TABLE t AS SELECT range AS i, 'old' AS s FROM range(100); ALTER TABLE t DROP s")
        self.varve("tag", "create", "good")
        self.on("m", f"DROP TABLE t; CREATE TABLE other (i INT); {EXPIRE} {CLEAN_UP}")
        self.varve("restore", "t", "--to-tag=good")
        self.on("m", f"{EXPIRE} ALTER TABLE t ADD note TEXT")
        self.assertEqual(self.on("m", "SELECT count(i), min(note) FROM t"), [(100, None)])
        self.varve("verify", "--read-files")

    def test_a_restore_replaces_what_has_the_name(self):
        self.start("CREATE TABLE t AS FROM range(100); CREATE VIEW v AS SELECT 1 AS n;"
                   "CREATE OR REPLACE VIEW v AS SELECT 2;"
                   "CREATE OR REPLACE TABLE t AS FROM range(5)")
        done = self.server.run("restore", "t", "--to=2", lake=self.lake)
        self.assertIn('this drops table "main"."t"', done.stderr)
        self.varve("restore", "v", "--to=2")
        self.assertEqual(self.on("m", "SELECT count(*), (FROM v) FROM t"), [(100, 1)])

    def test_an_unmerge_goes_by_the_rows_that_are_there(self):
        self.diverge("", MISTAKES["insert"] + MISTAKES["update"], START)
        expected = self.rows()
        self.varve("merge", "b")
        merged, rows = self.head("m"), self.rows()
        self.on("m", "DELETE FROM t WHERE i = 501")
        self.assert_undoes(expected, "unmerge", "b")
        self.assertIn("nothing to undo", self.varve("unmerge", "b"))
        self.assert_undoes(rows, "restore", "t", f"--to={merged}")
        self.assert_undoes(expected, "unmerge", "b")

    def test_a_commit_that_looks_like_an_undo_is_none(self):
        delete = "DELETE FROM t WHERE i BETWEEN 21 AND 60 OR i = 201;"
        self.diverge("", delete, START)
        self.varve("merge", "b")
        self.varve("restore", "t", f"--to={self.fork}")
        self.on("m", f"BEGIN; {delete} CALL set_commit_message('me', 'restored table t'); COMMIT")
        self.assertRaisesRegex(CommandError, "restored, and deleted again", self.varve, "unmerge", "b")

    def test_an_unmerge_does_not_bring_back_what_was_removed_again_after_an_undo(self):
        for key, later in itertools.product((21, 201), ("", "INSERT INTO t VALUES (-1, '')", "fold", "expire")):
            self.diverge("", f"DELETE FROM t WHERE i = {key}", START)
            before = self.head("m")
            self.varve("merge", "b")
            self.varve("restore", "t", f"--to={before}")
            self.on("m", f"DELETE FROM t WHERE i = {key}")
            if later == "fold":
                self.varve("maintenance", "apply")
            elif later == "expire":
                self.varve("expire", str(before + 2))
            elif later:
                self.on("m", later)
            self.assertRaisesRegex(CommandError, "restored, and deleted again", self.varve, "unmerge", "b")
        self.diverge("", "DROP TABLE t", START)
        self.varve("merge", "b")
        self.varve("undrop", "t")
        self.on("m", MISTAKES["insert"] + "DROP TABLE t")
        self.assertRaisesRegex(CommandError, "dropped again", self.varve, "unmerge", "b")

    def test_an_unmerge_takes_a_snapshot_for_expired_although_an_open_transaction_keeps_its_changes(self):
        self.diverge("", "DELETE FROM t WHERE i = 21", START)
        reader = self.server.attach(self.lake)
        reader.sql("BEGIN; FROM t LIMIT 1")
        self.varve("merge", "b")
        self.varve("restore", "t", f"--to={self.fork}")
        restored = self.head("m")
        self.on("m", "DELETE FROM t WHERE i = 21")
        self.varve("expire", restored)
        kept = f"SELECT snapshot_id FROM ducklake_snapshot_changes WHERE snapshot_id = {restored}"
        self.assertEqual(self.server.sql(kept, self.lake), [(restored,)])
        self.assertRaisesRegex(CommandError, "may have been restored, and deleted again", self.varve, "unmerge", "b")
        reader.close()

    def test_an_unmerge_names_a_dropped_table_that_it_leaves(self):
        self.diverge("", MISTAKES["delete"], START)
        expected = self.rows()
        self.varve("merge", "b")
        self.on("m", "DROP TABLE t")
        self.assertIn("main.t has been dropped since", self.server.run("unmerge", "b", lake=self.lake).stderr)
        self.varve("undrop", "t")
        self.varve("unmerge", "b")
        self.assertEqual(self.rows(), expected)

    def test_a_delete_that_an_undo_has_taken_back_is_not_retracted(self):
        for key, how in itertools.product((21, 201), ("restore", "unmerge", "merged restore", "on a branch")):
            with self.subTest(how, key=key):
                self.diverge("", f"DELETE FROM t WHERE i = {key}", START)
                before, rows = self.head("m"), self.rows()
                on_branch = ["--ref=b"] * (how == "on a branch")
                if not on_branch:
                    self.varve("merge", "b")
                if how == "unmerge":
                    self.varve("unmerge", "b")
                elif how == "merged restore":
                    self.varve("branch", "create", "c")
                    self.varve("restore", "t", f"--to={before}", "--ref=c")
                    self.varve("merge", "c")
                else:
                    self.varve("restore", "t", f"--to={before}", *on_branch)
                with self.assertRaisesRegex(CommandError, "depends on it"):
                    self.varve("retract", str(before + 1), *on_branch)
                self.assertEqual(self.rows(), rows)

    def test_a_delete_that_an_undo_relies_on_is_not_retracted(self):
        for rows, how in itertools.product((3, 30), ("restore", "narrowing", "merged narrowing", "unmerge")):
            with self.subTest(how, rows=rows):
                self.start("CREATE TABLE t (i INT, s TEXT);" + insert("t", 0, 30))
                if how == "unmerge":
                    self.branch("b")
                    self.on("b", insert("t", 100, rows))
                    self.varve("merge", "b")
                else:
                    self.on("m", "ALTER TABLE t ALTER i TYPE BIGINT;" * ("narrowing" in how) + insert("t", 100, rows))
                self.on("m", f"DELETE FROM t WHERE i >= {101 if how == 'unmerge' else 100}")
                delete = self.head("m")
                if how == "restore":
                    self.on("m", insert("t", 200, 2))
                if how == "unmerge":
                    self.varve("unmerge", "b")
                elif how == "merged narrowing":
                    self.varve("branch", "create", "c")
                    self.varve("restore", "t", "--to=2", "--ref=c")
                    self.varve("merge", "c")
                else:
                    self.varve("restore", "t", "--to=2")
                self.assertRaisesRegex(CommandError, "depends on it", self.varve, "retract", str(delete))
                self.assertEqual(self.on("m", "SELECT count(i + 1) FROM t"), [(30,)])

    def test_nor_after_the_rows_of_the_undo_have_moved(self):
        rewrite = (f"DELETE FROM t WHERE i IN (0, 100); {FLUSH}"
                   "CALL ducklake_rewrite_data_files('m', delete_threshold => 0.001)")
        for undo, move in itertools.product(("restore", "unmerge"), ("compaction", "fold", "rewrite")):
            with self.subTest(undo=undo, move=move):
                self.start("CREATE TABLE t (i INT, s TEXT);" + insert("t", 0, 30) + insert("t", 100, 30))
                if undo == "unmerge":
                    self.branch("b")
                    self.on("b", "DELETE FROM t")
                    self.varve("merge", "b")
                    self.varve("unmerge", "b")
                else:
                    self.on("m", "DELETE FROM t")
                    self.varve("restore", "t", "--to=3")
                if move == "fold":
                    self.varve("maintenance", "apply")
                elif move == "compaction":
                    self.on("m", COMPACT)
                else:
                    self.on("m", rewrite)
                    self.on("m", f"CALL ducklake_expire_snapshots('m', versions => range(5, {self.head('m')}))")
                self.assertRaisesRegex(CommandError, "depends on it", self.varve, "retract", "4")
                self.assertEqual(self.on("m", "SELECT count(i + 1) - count(DISTINCT i) FROM t"), [(0,)])

    def test_a_delete_is_retracted_after_a_restore_and_its_compaction(self):
        self.start("CREATE TABLE t (i INT, s TEXT);" + insert("t", 0, 30) + insert("t", 100, 30) + "DELETE FROM t")
        self.varve("restore", "t", "--to=3")
        self.on("m", COMPACT)
        for snapshot in "654":
            self.varve("retract", snapshot)
        self.assertEqual(self.on("m", "SELECT count(i + 1) FROM t"), [(60,)])

    def test_a_delete_is_retracted_after_the_restore_that_relies_on_it(self):
        self.start("CREATE TABLE t (i INT, s TEXT);" + insert("t", 0, 30) + insert("t", 100, 30)
                   + "DELETE FROM t WHERE i >= 100;" + insert("t", 200, 2))
        self.varve("restore", "t", "--to=2")
        for snapshot in "6", "4":
            self.varve("retract", snapshot)
        self.assertEqual(self.on("m", "SELECT count(i + 1) FROM t"), [(62,)])

    def test_an_unmerge_brings_back_a_schema_whose_name_was_written_otherwise(self):
        self.diverge("", 'DROP SCHEMA s CASCADE; CREATE SCHEMA "S"; CREATE TABLE s.other(i INT)',
                     "CREATE SCHEMA s; CREATE TABLE s.t AS FROM range(100)")
        self.varve("merge", "b")
        self.varve("unmerge", "b")
        self.assertEqual([table[:2] for table in self.tables("m", self.head("m"))], [("s", "t")])
        self.assertEqual(len(self.rows("s.t")), 100)

    def test_a_restore_replaces_a_rebuilt_schema(self):
        self.start("CREATE SCHEMA s; CREATE TABLE s.t AS FROM range(30); DROP SCHEMA s CASCADE;"
                   'CREATE SCHEMA "S"; CREATE TABLE s.t AS FROM range(50); CREATE TABLE s.new AS SELECT 1')
        rebuilt = self.head("m")
        for snapshot, tables, rows in [(2, [("s", "t")], 30), (rebuilt, [("S", "new"), ("S", "t")], 50)] * 2:
            self.varve("restore", "--schema=s", f"--to={snapshot}")
            self.assertEqual(sorted(table[:2] for table in self.tables("m", self.head("m"))), tables)
            self.assertEqual(len(self.rows("s.t")), rows)
        self.varve("verify")

    def test_an_unmerge_leaves_rows_alone_that_a_restore_has_brought_back(self):
        self.diverge("", "ALTER TABLE t ADD copy TEXT; UPDATE t SET copy = s; ALTER TABLE t DROP s;"
                     "ALTER TABLE t RENAME copy TO s", START)
        self.varve("merge", "b")
        self.varve("restore", "t", f"--to={self.fork}")
        self.varve("maintenance", "apply")
        self.assertIn("nothing to undo", self.varve("unmerge", "b"))

    def test_a_partial_retraction_is_not_reported_as_a_whole_one(self):
        self.start("CREATE TABLE t(i INT); CREATE TABLE u(i INT);"
                   "BEGIN; INSERT INTO t VALUES (1); INSERT INTO u VALUES (1); COMMIT")
        self.varve("retract", "3", "--table=u")
        self.assertRaisesRegex(CommandError, "retracted a part of it", self.varve, "retract", "3")
        self.varve("retract", "3", "--table=t")
        self.assertEqual(self.on("m", "FROM t UNION ALL FROM u"), [])

    def test_a_retraction_says_if_the_name_meant_another_table_at_its_snapshot(self):
        self.start("CREATE TABLE t(i INT); CREATE TABLE u(i INT); CREATE TABLE v(i INT);"
                   "BEGIN; INSERT INTO t VALUES (1); INSERT INTO u VALUES (2); INSERT INTO v VALUES (3); COMMIT;"
                   "ALTER TABLE t RENAME TO old; ALTER TABLE u RENAME TO t; DROP TABLE v; CREATE TABLE v(i INT)")
        for name, message in (("u", 'table "main"."u" of snapshot 4 is now "main"."t"'),
                              ("v", 'changed no rows.*table "main"."v" of snapshot 4 is now dropped')):
            self.assertRaisesRegex(CommandError, message, self.varve, "retract", "4", f"--table={name}")

        def warnings(*flags):
            return self.server.run("retract", "4", *flags, lake=self.lake).stderr

        self.assertEqual(warnings("--table=old", "--dry-run"), "")
        for flags in ["--dry-run"], []:
            self.assertIn('table "main"."t" of snapshot 4 is now "main"."old"', warnings("--table=t", *flags))
        self.assertEqual(self.on("m", "FROM old UNION ALL FROM t"), [(1,)])

    def test_a_diff_does_not_list_what_main_has_retracted(self):
        self.diverge("DELETE FROM t WHERE i = 21", MISTAKES["insert"], START)
        self.varve("retract", str(self.head("m")))
        self.assertNotRegex(self.report("branch", "diff", "b")["main.t"]["main"], "insert|delete")

    def test_an_unmerge_does_not_undo_the_drop_of_what_it_has_replaced(self):
        rebuilt = "CREATE TABLE n AS SELECT 2; ALTER TABLE x RENAME TO old; ALTER TABLE n RENAME TO x;"
        for made, on_branch in (("VIEW x AS SELECT", ""), ("MACRO x() AS", ""), ("TABLE x AS SELECT", ""),
                                ("TABLE x AS SELECT", rebuilt), ("TABLE x AS SELECT", rebuilt + "DROP TABLE old")):
            with self.subTest(made, on_branch=on_branch):
                self.diverge("", on_branch or f"CREATE OR REPLACE {made} 2", f"CREATE {made} 1")
                self.varve("merge", "b")
                self.on("m", f"DROP {made.split()[0]} x")
                self.assertRaisesRegex(CommandError, "main.x, which has been dropped since", self.varve, "unmerge", "b")
                self.varve("undrop", "x")
                self.varve("unmerge", "b")
                self.assertEqual(self.on("m", "SELECT x()" if "MACRO" in made else "FROM x"), [(1,)])

    def test_an_unmerge_reports_a_schema_that_comes_back_with_its_table(self):
        self.diverge("", "DROP TABLE s.t", "CREATE SCHEMA s; CREATE TABLE s.t AS SELECT 1")
        self.varve("merge", "b")
        self.on("m", "DROP SCHEMA s")
        for flags in ["--dry-run"], []:
            actions = {name: row["action"] for name, row in self.report("unmerge", "b", *flags).items()}
            self.assertEqual(actions, {"s": "restore", "s.t": "restore"})

    def test_a_stacked_undrop_does_not_pass_over_what_main_did_before_it_dropped_the_table_again(self):
        create = "CREATE TABLE t AS FROM range(100) r(i);"
        for (base, on_branch), changes in itertools.product([(create, ""), ("", create)], (True, False)):
            self.diverge("", on_branch + "DROP TABLE t", base)
            self.varve("branch", "create", "c", "--from=b")
            self.varve("merge", "b")
            self.varve("undrop", "t", "--ref=c")
            if changes:
                self.varve("undrop", "t")
                self.on("m", "DELETE FROM t WHERE i < 30; DROP TABLE t")
                self.assertRaisesRegex(CommandError, "main's changes would be lost", self.varve, "merge", "c")
            else:
                self.varve("merge", "c")
                self.assertEqual(len(self.rows()), 100)

    def test_changes_before_a_squashed_drop_come_with_a_relative_after_an_undrop(self):
        self.diverge("", "INSERT INTO t FROM range(100, 115); DELETE FROM t WHERE i < 15",
                     "CREATE TABLE t AS FROM range(100) r(i)")
        for name in "early", "c", "d":
            self.varve("branch", "create", name, "--from=b")
        self.on("b", "DROP TABLE t")
        self.varve("branch", "create", "with_drop", "--from=b")
        self.varve("merge", "b", "--squash")
        self.varve("merge", "early")
        self.varve("undrop", "t")
        self.varve("merge", "with_drop")
        self.on("m", "INSERT INTO t FROM range(115, 130)")
        for name in "cd":
            self.varve("merge", name)
            self.assertEqual(self.on("m", "SELECT count(DISTINCT rowid), count(i % 2), min(i) FROM t"),
                             [(115, 115, 15)])

    def test_an_unmerge_keeps_later_tables(self):
        self.diverge("", "DROP SCHEMA s CASCADE", "CREATE SCHEMA s; CREATE TABLE s.t AS FROM range(100)")
        self.varve("merge", "b")
        self.on("m", "CREATE SCHEMA s; CREATE TABLE s.fresh AS FROM range(50)")
        self.varve("unmerge", "b")
        self.assertEqual((len(self.rows("s.t")), len(self.rows("s.fresh"))), (100, 50))

    def test_rows_do_not_return_to_a_replaced_table_or_column(self):
        for replacement in ("CREATE TABLE new AS FROM t; ALTER TABLE t RENAME TO old;"
                            "ALTER TABLE new RENAME TO t; DROP TABLE old",
                            "ALTER TABLE t ADD copy TEXT; UPDATE t SET copy = s; ALTER TABLE t DROP s;"
                            "ALTER TABLE t RENAME copy TO s"):
            self.diverge("", replacement, START)
            self.varve("merge", "b")
            with self.assertRaisesRegex(CommandError, "replaced"):
                self.varve("unmerge", "b", "--rows-only")
