"""Folds finish, within their limits and beside other clients, and can be undone."""

import json
import unittest

from harness import CommandError, Server, eventually

EXPIRE = "CALL ducklake_expire_snapshots('lake', older_than => now())"


class FoldCase(unittest.TestCase):
    def serve(self, *flags):
        self.server = self.enterContext(Server(*flags))
        self.duck = self.server.attach()

    def apply(self):
        """The outcomes and details of the folds."""
        try:
            output = self.server.varve("maintenance", "apply", "--format=json")
        except CommandError as error:
            output = error.output
        return [(row["outcome"], row["detail"]) for row in map(json.loads, output.splitlines())
                if row["action"] == "fold"]

    def files(self):
        return [path for (path,) in self.duck.sql("SELECT data_file FROM ducklake_list_files('lake', 't')")]

    def query(self, text):
        output = self.server.varve("sql", "-c", text, "--format=json")
        return [tuple(json.loads(line).values()) for line in output.splitlines()]

    def rows(self):
        return self.duck.sql("SELECT rowid, * FROM t ORDER BY rowid")


class SurveyTest(unittest.TestCase):
    def plan(self, environment):
        with Server(environment=environment) as server:
            server.attach().sql("""
                CREATE TABLE t(i BIGINT, p BIGINT, s TEXT); ALTER TABLE t SET PARTITIONED BY (p);
                INSERT INTO t SELECT range, range // 3000, md5(range::TEXT) FROM range(18000);
                INSERT INTO t FROM t WHERE i < 20; INSERT INTO t FROM t WHERE i < 20;
                DELETE FROM t WHERE p = 1 AND i % 100 > 0; DELETE FROM t WHERE p IN (2, 3) AND i % 100 = 0;
                DELETE FROM t WHERE i = 12000; CALL lake.set_option('target_file_size', '100kB')""")
            return (server.varve("maintenance", "plan", "--format=json"),
                    server.varve("sql", "-c", "SELECT * FROM varve.table_health", "--format=json"))

    def test_passing_over_large_files_changes_no_plan(self):
        plan, health = self.plan({})
        self.assertEqual((plan, health), self.plan({"VARVE_TEST_DISABLE_STEP": "file-survey"}))
        self.assertEqual(json.loads(health)["small_files"], 2)


class EncryptedPartitionTest(FoldCase):
    def test_a_path_does_not_show_the_partition_value(self):
        self.server = self.enterContext(Server())
        self.duck = self.server.attach("lake", "ENCRYPTED")
        self.duck.sql("CREATE TABLE t (p VARCHAR); ALTER TABLE t SET PARTITIONED BY (p);"
                      "INSERT INTO t VALUES ('secret')")
        self.apply()
        self.assertEqual(["secret" in path for path in self.files()], [False])
        self.duck.sql("INSERT INTO t SELECT 'secret' FROM range(50); CHECKPOINT lake")
        self.assertEqual(self.duck.sql("SELECT count(*) FROM t WHERE p = 'secret'"), [(51,)])


class ColumnsTest(FoldCase):
    def setUp(self):
        self.serve()

    def test_files_from_before_added_columns_are_joined_once_those_snapshots_expire(self):
        self.duck.sql("""
            CREATE TABLE t AS FROM range(20) r(i); INSERT INTO t FROM t;
            ALTER TABLE t ADD a INT DEFAULT 4; ALTER TABLE t ADD b STRUCT(x INT[]); ALTER TABLE t RENAME i TO j;
            INSERT INTO t SELECT range, 5, {x: [range]} FROM range(20); INSERT INTO t VALUES (1, NULL, NULL)""")
        rows = self.rows()
        self.apply()
        self.assertEqual((len(self.files()), self.rows()), (2, rows))
        self.duck.sql(EXPIRE)
        self.apply()
        self.assertEqual((len(self.files()), self.rows()), (1, rows))
        self.duck.sql("INSERT INTO t FROM t; CALL ducklake_merge_adjacent_files('lake')")
        self.assertEqual((len(self.files()), self.rows()[:len(rows)]), (1, rows))
        self.server.varve("verify", "--read-files")

    def test_defaults_and_fields_that_cannot_be_filled_keep_their_values(self):
        for change in ["ADD c VARCHAR", "ADD d VARCHAR DEFAULT 'NULL'", r"ADD e BLOB DEFAULT '\x00'",
                       "ADD f HUGEINT DEFAULT 9007199254740993", "ADD s.b INT; ALTER TABLE t DROP s.a"]:
            with self.subTest(change):
                self.duck.sql("CREATE OR REPLACE TABLE t AS SELECT range AS i, if(i > 5, {a: i}, NULL) AS s "
                              f"FROM range(20); INSERT INTO t FROM t; ALTER TABLE t {change};"
                              f"INSERT INTO t (i) FROM range(20); {EXPIRE}")
                rows = self.rows()
                self.assertEqual([outcome for outcome, _ in self.apply()], ["done"])
                self.assertEqual((self.rows(), len(self.files())), (rows, 1 if change == "ADD c VARCHAR" else 2))

    def test_a_dropped_column_goes_with_its_last_snapshot(self):
        self.duck.sql("CREATE TABLE t AS SELECT range AS i, 'x' AS gone, {a: 1, b: 2} AS s FROM range(20);"
                      "INSERT INTO t FROM t; ALTER TABLE t DROP gone; ALTER TABLE t DROP s.a")
        self.apply()
        self.assertEqual(self.duck.sql("SELECT DISTINCT gone, s.a FROM t AT (VERSION => 2)"), [("x", 1)])
        self.duck.sql(f"INSERT INTO t FROM t; {EXPIRE}")
        self.apply()
        (path,) = self.files()
        self.assertEqual(self.duck.sql(f"SELECT list(name)[2:-3] FROM parquet_schema('{path}')"), [(["i", "s", "b"],)])

    def test_a_table_is_sorted_by_macros(self):
        self.duck.sql("""
            CREATE MACRO tenth(x, step := 10) AS x // step; CREATE MACRO cell(x INT, y) AS tenth(x) * 100 + tenth(y);
            CREATE TABLE t (x INT, y INT); ALTER TABLE t SET SORTED BY (cell(x, y) DESC);
            INSERT INTO t SELECT range, 50 - range FROM range(50); INSERT INTO t FROM t""")
        self.apply()
        (path,) = self.files()
        cells = self.duck.sql(f"SELECT cell(x, y) FROM '{path}'")
        self.assertEqual((len(cells), cells), (100, sorted(cells, reverse=True)))

    def test_sort_columns_keep_values_that_compare_as_equal(self):
        self.duck.sql("CREATE TABLE t (d DOUBLE, f FLOAT, i INTERVAL, s STRUCT(z DOUBLE))")
        for zero, interval in ("-0.0", "30 days"), ("0.0", "1 month"), ("-nan", "720 hours"):
            self.duck.sql(f"INSERT INTO t SELECT '{zero}', '{zero}', '{interval}', {{z: '{zero}'}} FROM range(20)")
        self.duck.sql("ALTER TABLE t SET SORTED BY (d DESC, f, i, s)")
        as_text = "SELECT rowid, COLUMNS(*)::VARCHAR FROM t ORDER BY rowid"
        rows = self.duck.sql(as_text)
        self.apply()
        (path,) = self.files()
        self.assertEqual(self.duck.sql(as_text), rows)
        self.assertEqual(self.duck.sql(f"SELECT d::VARCHAR FROM '{path}' LIMIT 1"), [("-nan",)])

    def test_both_zeros_in_a_small_dictionary(self):
        self.duck.sql("CALL lake.set_option('data_inlining_row_limit', 0); CREATE TABLE t (d DOUBLE)")
        for zero in ["-0.0", "0.0"] * 6:
            self.duck.sql(f"INSERT INTO t SELECT '{zero}' FROM range(2)")
        self.check_is_folded()
        self.assertEqual(len(self.files()), 1)
        self.assertEqual(self.duck.sql("SELECT count(*) FILTER (signbit(d)), count(*) FROM t"), [(12, 24)])

    def check_is_folded(self):
        rows = self.duck.sql("FROM t ORDER BY ALL")
        self.assertEqual({outcome for outcome, _ in self.apply()}, {"done"})
        self.assertEqual(self.duck.sql("FROM t ORDER BY ALL"), rows)
        self.server.varve("verify", "--read-files")

    def test_columns_may_have_the_names_of_pseudo_columns(self):
        self.duck.sql("CREATE TABLE t AS SELECT -range AS RowID, 'f' AS filename, 1 AS snapshot_id, 2 AS pos, 3 AS v"
                      " FROM range(20); INSERT INTO t FROM t; INSERT INTO t FROM t LIMIT 2;"
                      "DELETE FROM t WHERE rowid = -5")
        self.check_is_folded()
        self.assertEqual(len(self.files()), 1)

    def test_an_added_file_may_have_further_fields(self):
        added = self.server.data_path() / "added.parquet"
        self.duck.sql("CREATE TABLE t AS SELECT {a: range} AS s, [{a: range}] AS l FROM range(20);"
                      f"COPY (SELECT {{b: 'x', a: range}} AS s, [{{a: range, b: 'y'}}] AS l FROM range(20))"
                      f" TO '{added}';"
                      f"CALL ducklake_add_data_files('lake', 't', '{added}', ignore_extra_columns => true)")
        self.check_is_folded()
        self.assertEqual(len(self.files()), 1)

    def test_an_inlined_row_may_have_a_partition_that_is_too_long_for_a_folder(self):
        self.duck.sql("CREATE TABLE t (p VARCHAR); ALTER TABLE t SET PARTITIONED BY (p);"
                      "INSERT INTO t VALUES (repeat('é', 43)), ('a')")
        self.check_is_folded()
        self.assertEqual(self.duck.sql("SELECT count(*) FROM t WHERE p = repeat('é', 43)"), [(1,)])
        self.assertEqual(len(self.files()), 2)

    def test_rows_whose_sort_key_fails_stay_unsorted(self):
        self.duck.sql("CREATE TABLE t AS SELECT 'a' || range AS k FROM range(20); INSERT INTO t FROM t;"
                      "ALTER TABLE t SET SORTED BY (k::INT)")
        self.check_is_folded()
        self.assertEqual(len(self.files()), 1)

    def test_skipped_statistics_have_no_bounds(self):
        self.duck.sql("CREATE TABLE t AS SELECT range AS i, {a: 'secret'} AS s FROM range(20); INSERT INTO t FROM t")
        self.query("INSERT INTO ducklake_metadata VALUES ('skip_stats_columns', '2', 'table', 1)")
        self.apply()
        self.assertEqual(self.query("SELECT column_id, value_count, max_value FROM ducklake_file_column_stats "
                                    "ORDER BY 1"), [(1, 40, "19"), (3, 40, None)])

    def test_each_leaf_of_a_wide_table_gets_its_own_bounds(self):
        kinds = [("{0} + i", [("{0}", "{1}")]),
                 ("if(i = 7, 'nan'::DOUBLE, {0} + i)", [("{0}.0", "{1}.0")]),
                 ("'nan'::DOUBLE", [(None, None)]),
                 ("[{0} + i]", [("{0}", "{1}")]),
                 ("NULL::INT", [(None, None)]),
                 ("if(i = 7, NULL, {{a: 'x' || {0} + i, b: {{c: -{0} - i}}}})", [("x{0}", "x{1}"), ("-{1}", "-{0}")])]
        columns, expected = [], []
        for least, (value, leaves) in zip(range(1000, 9999, 100), kinds * 14):
            columns.append(f"{value.format(least)} AS c{least}")
            expected += [tuple(bound and bound.format(least, least + 39) for bound in leaf) for leaf in leaves]
        rows = f"SELECT {', '.join(columns)} FROM range"
        self.duck.sql(f"CREATE TABLE t AS {rows}(20) r(i); INSERT INTO t {rows}(20, 40) r(i)")
        self.apply()
        self.assertEqual(self.query("SELECT min_value, max_value FROM ducklake_file_column_stats ORDER BY column_id"),
                         expected)

    def test_an_inlined_nan_keeps_its_sign(self):
        self.duck.sql("CREATE TABLE t (d DOUBLE, f FLOAT); INSERT INTO t VALUES ('-nan', 'nan'), ('nan', '-nan')")
        signs = "SELECT signbit(d), signbit(f) FROM t ORDER BY rowid"
        self.assertEqual(self.duck.sql(signs), [(True, False), (False, True)])
        self.apply()
        self.assertEqual((len(self.files()), self.duck.sql(signs)), (1, [(True, False), (False, True)]))

    def test_a_nan_in_the_first_row_group_is_recorded(self):
        self.duck.sql("CALL lake.set_option('parquet_row_group_size', 2048);"
                      "CREATE TABLE t AS SELECT if(range < 7, 'nan'::DOUBLE, 1) AS x FROM range(3000);"
                      "INSERT INTO t FROM range(3000)")
        self.apply()
        self.assertEqual(self.query("SELECT contains_nan FROM ducklake_file_column_stats"), [(True,)])
        self.assertEqual(self.duck.sql("SELECT count(*) FROM t WHERE x = 'nan'"), [(7,)])

    def test_added_files_with_other_types_or_fewer_columns_are_folded_with_their_like(self):
        self.duck.sql("CREATE TABLE t AS SELECT range AS i, 'a' AS s FROM range(20)")
        for number, columns in enumerate(["range AS i", "range::INT AS I, 'b' AS s", "'c' AS s, range::INT AS i"]):
            path = self.server.data_path() / f"{number}.parquet"
            self.duck.sql(f"COPY (SELECT {columns}, 0 AS extra FROM range(20)) TO '{path}';"
                          f"CALL ducklake_add_data_files('lake', 't', '{path}', allow_missing => true,"
                          " ignore_extra_columns => true)")
        rows = self.rows()
        self.apply()
        self.assertEqual((len(self.files()), self.rows(), self.apply()), (2, rows, []))
        self.server.varve("verify", "--read-files")

    def test_added_files_get_the_columns_of_their_paths(self):
        self.duck.sql("CREATE TABLE t AS SELECT range AS i, 'a' AS place, DATE '2026-01-01' AS day FROM range(20)")
        folder = self.server.data_path() / "added"
        self.duck.sql("COPY (SELECT range AS i, ['a/b=%', 'é +', 'NULL', NULL][i % 4 + 1] AS place, "
                      f"DATE '2026-02-01' + i::INT % 8 AS day FROM range(80)) TO '{folder}' "
                      "(FORMAT parquet, PARTITION_BY (place, day));"
                      f"CALL ducklake_add_data_files('lake', 't', '{folder}/*/*/*.parquet', hive_partitioning => true)")
        rows = self.rows()
        self.apply()
        self.assertEqual((len(self.files()), self.rows()), (3, rows))
        self.assertEqual(self.query("SELECT skipped FROM varve.table_health"),
                         [("added files whose paths give no certain value of place",)])
        self.server.varve("verify", "--read-files")

    def test_heal_finds_the_nans_that_a_merge_has_denied(self):
        self.duck.sql("CALL lake.set_option('parquet_row_group_size', 2048);"
                      "CREATE TABLE t AS SELECT if(range < 7, 'nan'::DOUBLE, 1) AS x FROM range(20);"
                      "INSERT INTO t FROM range(5000); CALL ducklake_merge_adjacent_files('lake')")
        nans = "SELECT count(*) FROM t WHERE x = 'nan'"
        self.assertEqual(self.duck.sql(nans), [(7,)])
        self.query("UPDATE ducklake_file_column_stats SET contains_nan = false")  # as another catalog stores it
        self.duck = self.server.attach()
        self.assertEqual(self.duck.sql(nans), [(0,)])
        self.assertIn("contains_nan", self.server.varve("heal"))
        self.assertEqual(self.duck.sql(nans), [(7,)])
        self.assertNotIn("contains_nan", self.server.varve("heal", "--read-files"))
        self.server.varve("verify", "--read-files")


class FailureTest(FoldCase):
    def damage(self, path, old, new):
        with open(path, "r+b") as file:
            file.seek(file.read().index(old))
            file.write(new)

    def test_the_files_at_fault_are_named_and_the_rest_is_folded(self):
        self.serve()
        self.duck.sql("CALL lake.set_option('parquet_compression', 'uncompressed'); CREATE TABLE t (s VARCHAR);"
                      + "INSERT INTO t SELECT 'text ' || range FROM range(20);" * 9)
        corrupt, not_unicode = sorted(self.files())[2::4]
        self.damage(corrupt, b"PAR1", b"PAR1" + b"\xff" * 32)
        self.damage(not_unicode, b"text 7", b"\xff")  # which only DuckDB minds
        self.assertIn("the job is split", self.apply()[0][1])
        self.assertEqual(len(set(self.files()) - {corrupt, not_unicode}), 1)
        ((skipped,),) = self.query("SELECT skipped FROM varve.table_health")
        self.assertTrue(corrupt in skipped and not_unicode in skipped, skipped)

    def test_long_rows_are_folded_in_little_memory(self):
        self.serve("--worker-memory-mb=384")
        self.duck.sql("CREATE TABLE t (body VARCHAR);"
                      + "INSERT INTO t SELECT repeat(md5(uuid()::TEXT), 320) FROM range(2000);" * 16)
        self.assertEqual(([outcome for outcome, _ in self.apply()], len(self.files())), (["done"], 1))

    def test_sorted_jobs_are_sized_by_uncompressed_bytes(self):
        self.serve("--worker-scratch-mb=16", "--worker-scratch={folder}", "--workers=2")
        self.duck.sql("CREATE TABLE t (body VARCHAR); ALTER TABLE t SET SORTED BY (body);"
                      + "INSERT INTO t SELECT repeat(range::TEXT, 250) FROM range(1000, 2000);" * 15)
        self.assertEqual(([outcome for outcome, _ in self.apply()], len(self.files())), (["done"] * 3, 3))
        self.assertEqual((self.apply(), list(self.server.folder.glob("fold.tmp*"))), ([], []))

    def test_limits_that_allow_no_job_are_refused(self):
        for flag in "--workers=0", "--worker-memory-mb=10", "--worker-scratch-mb=1", "--worker-scratch={folder}/none":
            with self.subTest(flag):
                self.assertRaisesRegex(RuntimeError, "worker", self.serve, flag)


class OthersTest(FoldCase):
    def backlog(self, partitions, *flags):
        self.serve("--maintain", *flags)
        self.server.varve("maintenance", "pause")
        self.duck.sql("CREATE TABLE t (id INT, p INT); ALTER TABLE t SET PARTITIONED BY (p);" + "".join(
            f"INSERT INTO t SELECT {i} * 1000 + range, range % {partitions} FROM range({partitions} * 12);"
            for i in range(12)))

    def test_an_output_waits_for_the_update_of_a_new_connection(self):
        self.backlog(1)
        batch = self.server.attach()
        batch.sql("BEGIN; INSERT INTO t VALUES (-1, 0); FROM t")
        self.server.varve("maintenance", "resume")
        log = "SELECT outcome, files_written FROM varve.maintenance_log WHERE action = 'fold'"
        self.assertEqual(eventually(lambda: self.query(log)), [("postponed", 1)])
        batch.sql("UPDATE t SET id = -2 WHERE id = -1; COMMIT")
        eventually(lambda: len(self.query(log)) > 1)
        self.assertEqual(self.query(log), [("postponed", 1), ("done", 0)])
        self.assertEqual(self.duck.sql("SELECT count(id % 2), min(id) FROM t"), [(145, -2)])

    def test_a_fold_gives_way_to_a_rewrite_of_its_input(self):
        self.backlog(2)
        self.duck.sql("DELETE FROM t WHERE id % 1000 < 8")
        self.duck.sql("BEGIN; CALL ducklake_rewrite_data_files('lake', delete_threshold => 0.1)")
        self.server.varve("maintenance", "resume")
        eventually(lambda: any(self.server.catalog().glob("fold.tmp-*")))
        self.duck.sql("COMMIT")
        eventually(lambda: self.query("SELECT 1 FROM varve.maintenance_log WHERE action = 'fold'"))
        self.server.varve("verify", "--read-files")
        self.assertEqual(self.duck.sql("SELECT count(id % 2) FROM t"), [(192,)])

    def test_updates_from_new_connections_commit_during_a_backlog(self):
        self.backlog(20, "--workers=2")
        self.server.varve("maintenance", "resume")
        updates = 0
        while len(self.files()) > 40 or updates < 10:
            self.assertLess(updates, 240, "the folds do not commit")
            batch = self.server.attach()
            batch.sql(f"UPDATE t SET id = -1 WHERE id = {updates}")
            batch.close()
            updates += 1
        self.assertEqual(self.duck.sql("SELECT count(id % 2), count(*) FILTER (id = -1) FROM t"),
                         [(2880, updates)])


class RetractionTest(FoldCase):
    def setUp(self):
        self.serve()
        self.duck.sql("CREATE TABLE t AS FROM range(100) r(i); INSERT INTO t VALUES (100)")
        self.before = self.rows()

    def test_commits_are_retracted_through_folds(self):
        mistakes = ["UPDATE t SET i = -1 WHERE i < 30", "DELETE FROM t WHERE i IN (50, 100)",
                    "INSERT INTO t FROM range(20)", "INSERT INTO t VALUES (7)"]
        for mistake in mistakes:
            with self.subTest(mistake):
                before = self.rows()
                ((snapshot,),) = self.duck.sql(f"{mistake}; FROM current_snapshot()")
                self.apply()
                self.duck.sql("INSERT INTO t FROM range(1000, 1020)")
                later = self.rows()[-20:]
                self.apply()
                self.server.varve("retract", snapshot)
                self.assertEqual(self.rows(), before + later)
                self.assertEqual(self.duck.sql(f"SELECT rowid, * FROM t AT (VERSION => {snapshot}) ORDER BY 1"), before)
                self.server.varve("verify", "--read-files")
        self.duck.sql("CALL ducklake_cleanup_old_files('lake', cleanup_all => true)")
        self.assertEqual(self.duck.sql("FROM ducklake_delete_orphaned_files('lake', cleanup_all => true)"), [])
        self.assertEqual(self.rows()[:101], self.before)

    def test_a_retraction_that_needs_deleted_files_or_would_lose_a_delete_changes_nothing(self):
        self.duck.sql("INSERT INTO t FROM range(200, 220)")
        self.apply()
        self.duck.sql("DELETE FROM t WHERE i = 5")
        self.assertRaisesRegex(CommandError, "snapshot 5 depends on it", self.server.varve, "retract", 3)
        self.server.varve("retract", 5)
        self.duck.sql("CALL ducklake_cleanup_old_files('lake', cleanup_all => true)")
        self.assertRaisesRegex(CommandError, "clean-up", self.server.varve, "retract", 3)
        self.assertEqual(len(self.rows()), 121)
