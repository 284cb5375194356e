"""A DuckDB that stays attached while its server loses commits must not take later commits for the lost ones."""

import os
import shutil
import signal
import tempfile
import time
import unittest
from pathlib import Path

from harness import CommandError, Server, client_version, eventually, varve

LOST = "CREATE TABLE lost (id BIGINT); INSERT INTO t FROM range(1000, 1100)"
CLEAR_CACHE = "CALL postgres_clear_cache()" if client_version() >= (2, 0) else "CALL pg_clear_cache()"


class LostCommitsTest(unittest.TestCase):
    def start(self, *flags):
        self.server = self.enterContext(Server(*flags))
        self.duck = self.server.attach()
        self.duck.sql("CREATE TABLE t AS SELECT range AS id FROM range(100)")

    def reconnect(self, shell):
        for _ in range(3):  # a statement may meet a closed connection
            try:
                return shell.sql("FROM current_snapshot()")
            except CommandError as error:
                failure = error
        raise failure

    def see_commits_that_get_lost(self, shell):
        shell.sql(f"{LOST}; FROM lost; SELECT max(id) FROM t WHERE id > 500; FROM t LIMIT 1")

    def assert_sees_new_commits(self, shell, lake="lake", name="kept", first=5000):
        """Another client repeats the lost commits' steps with other contents."""
        self.server.attach(lake).sql(f"CREATE TABLE {name} (note VARCHAR); INSERT INTO t FROM range({first},"
                                     f" {first} + 100); DELETE FROM t WHERE id = 7")
        self.reconnect(shell)
        shell.sql(CLEAR_CACHE)  # as on PostgreSQL, when another client has created an inlined table
        self.assertEqual(shell.sql("SHOW TABLES"), [(name,), ("t",)])
        self.assertEqual(shell.sql(f"SELECT count(*), max(id) FROM t WHERE id >= {first}"), [(100, first + 99)])
        self.assertEqual(shell.sql("FROM t WHERE id = 7"), [])
        shell.sql(f"INSERT INTO {name} VALUES ('mine')")
        self.assertEqual(self.server.attach(lake).sql(f"FROM {name}"), [("mine",)])
        self.server.varve("verify", "--files")

    def restore(self):
        self.server.stop(signal.SIGKILL)
        shutil.rmtree(self.server.catalog())
        varve("checkpoint", "restore", self.server.folder / "backup", f"--to={self.server.catalog()}")
        self.server.start()

    def test_one_backup_is_restored_twice(self):
        self.start()
        self.server.varve("checkpoint", "create", self.server.folder / "backup")
        self.see_commits_that_get_lost(self.duck)
        self.restore()
        self.assert_sees_new_commits(self.duck)
        self.restore()
        self.assert_sees_new_commits(self.duck, name="again", first=7000)

    def test_a_restore_takes_the_first_inlined_delete(self):
        self.start()
        self.server.varve("checkpoint", "create", self.server.folder / "backup")
        self.duck.sql("DELETE FROM t WHERE id = 5; FROM t")
        self.restore()
        self.reconnect(self.duck)
        self.assertEqual(self.duck.sql("SELECT sum(id)::INT FROM t"), [(4950,)])
        self.duck.sql("DELETE FROM t WHERE id = 50")
        self.assertEqual(self.server.attach().sql("SELECT sum(id)::INT FROM t"), [(4900,)])

    def test_a_restore_takes_the_first_inlined_delete_of_a_dropped_table(self):
        self.start()
        self.duck.sql("DROP TABLE t")
        self.server.varve("checkpoint", "create", self.server.folder / "backup")
        self.server.varve("restore", "t", "--to=1")
        self.duck.sql("DELETE FROM t WHERE id = 5; FROM t")
        self.restore()
        self.reconnect(self.duck)
        self.assertEqual(self.duck.sql("SELECT sum(id)::INT FROM t AT (VERSION => 1)"), [(4950,)])
        self.server.varve("verify", "--files")

    def test_time_travel_after_the_retraction_of_a_definition(self):
        self.start()
        self.duck.sql("CREATE TABLE other (a INT)")
        for rows, change in enumerate(["ALTER TABLE t ADD COLUMN c INT DEFAULT 4", "ALTER TABLE t RENAME TO u",
                                       "DROP TABLE t", "CREATE OR REPLACE TABLE t AS SELECT 'x' AS note"]):
            with self.subTest(change):
                (changed,), = self.duck.sql(f"{change}; SELECT id::INT FROM current_snapshot()")
                self.duck.sql(f"INSERT INTO other VALUES (1); CREATE TABLE n{rows} AS SELECT 1 AS a; FROM n{rows}")
                self.duck.sql(f"FROM other AT (VERSION => {changed})")
                self.server.varve("retract", changed)
                (last,), = self.duck.sql("SELECT id::INT FROM current_snapshot()")
                for snapshot in range(changed, last + 1):
                    self.assertEqual(self.duck.sql(f"FROM t AT (VERSION => {snapshot}) WHERE id = 7"), [(7,)])
                self.assertEqual(self.duck.sql("FROM other"), [(1,)] * (rows + 1))
                self.server.varve("verify", "--files")

    def test_branches_after_a_retraction_that_other_definitions_follow(self):
        self.start()
        self.duck.sql("CREATE TABLE o (a INT); DROP TABLE t; ALTER TABLE o ADD d INT; ALTER TABLE o ADD e INT")
        self.server.varve("retract", 3)
        self.server.varve("branch", "create", "early", "--at=4")
        self.assertEqual(self.server.attach("lake@early").sql("INSERT INTO o VALUES (3, 7); FROM o"), [(3, 7)])
        self.server.varve("verify", "--ref=early")
        for name, later in ("quiet", "INSERT INTO o (a) VALUES (1)"), ("busy", "CREATE TABLE n (x INT)"):
            self.server.varve("branch", "create", name)
            branch = self.server.attach(f"lake@{name}")
            (dropped,), = branch.sql("DROP TABLE t; SELECT id::INT FROM current_snapshot()")
            branch.sql(later)
            self.server.varve("retract", dropped, f"--ref={name}")
            self.server.varve("merge", name)
            self.assertEqual(self.duck.sql("SELECT count(*) FROM t"), [(100,)])
        self.server.varve("verify", "--files")

    def test_time_travel_after_the_retraction_of_a_retraction(self):
        self.start()
        self.duck.sql("CREATE VIEW v AS SELECT 1; CREATE OR REPLACE VIEW v AS SELECT 2; FROM v")
        for retracted, shown in (3, 1), (4, 2):
            self.server.varve("retract", retracted)
            self.assertEqual(self.duck.sql("FROM v AT (VERSION => 3)"), [(shown,)])
        self.server.varve("verify", "--files")

    def test_definitions_are_retracted_one_after_the_other(self):
        self.start()
        self.duck.sql("CREATE TABLE u AS SELECT 1 AS a, 2 AS b; ALTER TABLE u DROP b; FROM u; DROP TABLE u; FROM t")
        self.server.varve("retract", 4)
        self.assertEqual(self.duck.sql("FROM u AT (VERSION => 4)"), [(1,)])
        self.server.varve("retract", 3)
        for snapshot in range(2, 7):
            self.assertEqual(self.duck.sql(f"FROM u AT (VERSION => {snapshot})"), [(1, 2)])
        self.server.varve("verify", "--files")

    def test_the_statistics_of_a_retracted_commit_keep_no_definition(self):
        self.start()
        self.duck.sql("CALL lake.set_option('data_inlining_row_limit', 0)")
        self.duck.sql("CREATE TABLE u AS SELECT range::INT AS a FROM range(20); ALTER TABLE u ALTER a TYPE BIGINT;"
                      "ALTER TABLE u ADD b INT; INSERT INTO u VALUES (1::BIGINT << 40, 1); DELETE FROM u WHERE a = 1")
        for snapshot in 6, 5, 4, 3:
            self.server.varve("retract", snapshot)
            self.server.varve("verify", "--read-files")
        self.assertEqual(self.duck.sql("SELECT count(*), max(a), typeof(min(a)) FROM u WHERE a >= 0"),
                         [(20, 19, "INTEGER")])
        self.server.varve("retract", 2)
        self.assertEqual(self.duck.sql("SHOW TABLES"), [("t",)])
        self.assertNotIn("_stats", self.server.varve("verify"))
        self.server.varve("retract", 11)
        self.duck.sql("INSERT INTO u VALUES (50)")
        self.assertEqual(self.duck.sql("SELECT min(a), max(a) FROM u; SELECT count(DISTINCT rowid) FROM u"),
                         [(0, 50), (21,)])
        self.server.varve("verify", "--read-files")

    def test_an_empty_past_of_a_widened_column_can_be_filtered(self):
        self.start()
        self.duck.sql("CREATE TABLE u (j INT); INSERT INTO u FROM range(25)")
        self.server.varve("retract", 3)
        self.duck.sql("ALTER TABLE u ALTER j TYPE BIGINT; CREATE TABLE w (j INT); ALTER TABLE w ALTER j TYPE BIGINT;"
                      "INSERT INTO w FROM range(25)")
        self.assertEqual(self.duck.sql("FROM u AT (VERSION => 4) WHERE j > 16"), [])
        self.assertEqual(self.duck.sql("FROM w AT (VERSION => 6) WHERE j > 16"), [])
        self.server.varve("verify")

    def test_a_follower_lacks_the_first_inlined_delete(self):
        store = Path(self.enterContext(tempfile.TemporaryDirectory())) / "store"
        self.start(f"--store=file:{store}", "--drain=0s")
        self.server.stop()
        shutil.copytree(store, store.with_name("uploaded"))
        self.server.start()
        reader = self.server.attach("lake", "READ_ONLY")
        self.server.attach().sql("DELETE FROM t WHERE id = 1")
        reader.sql(CLEAR_CACHE)
        self.assertEqual(reader.sql("SELECT count(id % 2) FROM t"), [(99,)])
        self.server.stop(signal.SIGKILL)
        shutil.rmtree(store)
        shutil.rmtree(self.server.folder / "lakes")
        store.with_name("uploaded").rename(store)
        self.server.flags += ("--follow",)
        self.server.start()
        self.reconnect(reader)
        self.assertEqual(reader.sql("SELECT count(id % 2) FROM t"), [(100,)])
        self.assertRaisesRegex(CommandError, "does not exist", self.server.varve, "sql", "-c",
                               "SELECT * FROM ducklake_inlined_delete_1")

    def test_time_travel_after_the_retraction_of_the_first_inlined_rows(self):
        self.start()
        self.duck.sql("CALL lake.set_option('data_inlining_row_limit', 0); CREATE TABLE u AS SELECT 1 AS a;"
                      " CALL lake.set_option('data_inlining_row_limit', 10); INSERT INTO u VALUES (2)")
        reader = self.server.attach()
        self.assertEqual(reader.sql("FROM u AT (VERSION => 2)"), [(1,)])
        self.assertEqual(reader.sql("SELECT sum(a)::INT FROM u"), [(3,)])
        self.server.varve("retract", 3)
        reader.sql(CLEAR_CACHE)
        for snapshot in 2, 3, 4:
            self.assertEqual(reader.sql(f"FROM u AT (VERSION => {snapshot})"), [(1,)])
        self.assertEqual(reader.sql("INSERT INTO u VALUES (5); FROM u ORDER BY a"), [(1,), (5,)])
        self.server.varve("verify", "--files")

    def test_time_travel_after_the_retraction_of_a_flush_that_dropped_its_table(self):
        self.start()
        self.duck.sql("CREATE TABLE u AS SELECT 1 AS a; ALTER TABLE u ADD b INT;"
                      " CALL ducklake_flush_inlined_data('lake')")
        reader = self.server.attach()
        past = "SELECT a FROM u AT (VERSION => 2) UNION ALL SELECT a FROM u AT (VERSION => 3)"
        self.assertEqual(reader.sql(past), [(1,), (1,)])
        self.server.varve("retract", 4)
        self.assertEqual(reader.sql(past), [(1,), (1,)])
        self.server.varve("verify", "--files")

    def test_a_branch_refuses_to_retract_a_flush_that_dropped_an_older_table(self):
        self.start()
        self.duck.sql("CREATE TABLE u AS SELECT 1 AS a; ALTER TABLE u ADD b INT")
        self.server.varve("branch", "create", "b")
        (flush,), = self.server.attach("lake@b").sql(
            "CALL ducklake_flush_inlined_data('lake'); SELECT id::INT FROM current_snapshot()")[-1:]
        with self.assertRaisesRegex(CommandError, "inlined table that is older than branch"):
            self.server.varve("retract", flush, "--ref=b")

    def test_a_merge_after_a_retraction_on_main_renumbered_the_fork(self):
        self.start()
        self.duck.sql("CREATE TABLE u AS SELECT 1 AS a; ALTER TABLE u ADD b INT")
        self.server.varve("branch", "create", "b")
        self.server.attach("lake@b").sql("CREATE TABLE n AS SELECT 7 AS x; INSERT INTO u VALUES (2, 2)")
        self.duck.sql("CALL ducklake_flush_inlined_data('lake')")
        self.server.varve("retract", 4)
        self.server.varve("merge", "b")
        self.assertEqual(self.duck.sql("FROM u, n ORDER BY a"), [(1, None, 7), (2, 2, 7)])
        self.server.varve("verify", "--files")

    def test_an_export_leaves_out_inlined_tables_that_are_later_than_a_renumbered_snapshot(self):
        self.start()
        self.duck.sql("CREATE TABLE o (a INT); DROP TABLE t; ALTER TABLE o ADD d INT; ALTER TABLE o ADD e INT")
        self.server.varve("retract", 3)
        folder = self.server.folder / "export"
        varve("export", f"--catalog={self.server.catalog()}", "--at=4", f"--to=csv:{folder}")
        self.assertEqual(sorted(file.stem for file in folder.glob("ducklake_inlined_data_2_*")),
                         ["ducklake_inlined_data_2_2", "ducklake_inlined_data_2_4"])

    def test_ids_are_skipped_once(self):
        self.start()
        self.server.varve("checkpoint", "create", self.server.folder / "backup")
        self.restore()
        for _ in range(2):
            self.server.attach().sql("INSERT INTO t VALUES (1)")
            self.server.stop()
            self.server.start()
        self.assertEqual(self.server.varve("log").count("skipped the ids"), 1)

    def test_later_branches_do_not_skip_again(self):
        self.start()
        self.server.varve("checkpoint", "create", self.server.folder / "backup")
        self.restore()
        latest = "SELECT id::BIGINT FROM current_snapshot()"
        ((first,),) = self.server.attach().sql(f"INSERT INTO t VALUES (1); {latest}")
        for _ in range(3):
            self.server.varve("branch", "create", "load")
            self.server.attach("lake@load").sql("INSERT INTO t VALUES (2)")
            self.server.varve("merge", "load")
        self.assertLess(self.server.attach().sql(latest)[0][0], first + 20)

    def test_a_branch_is_restored_and_merged(self):
        self.start()
        self.server.varve("branch", "create", "load")
        branch = self.server.attach("lake@load")
        branch.sql("INSERT INTO t VALUES (100)")
        self.server.varve("checkpoint", "create", self.server.folder / "backup")
        self.see_commits_that_get_lost(branch)
        self.restore()
        self.assert_sees_new_commits(branch, "lake@load")
        self.server.varve("merge", "load")
        self.assertEqual(self.server.attach().sql("SELECT count(*) FROM t; FROM kept"), [(200,), ("mine",)])
        self.server.varve("unmerge", "load")
        self.assertEqual(self.server.attach().sql("SELECT count(*) FROM t; SHOW TABLES"), [(100,), ("t",)])
        self.server.varve("verify", "--files")

    def test_a_power_failure_takes_unsynced_commits(self):
        self.start("--sync=off")
        disk = self.server.folder / "disk"
        self.server.stop(signal.SIGKILL)
        shutil.copytree(self.server.catalog(), disk)
        self.server.start()
        self.reconnect(self.duck)
        self.see_commits_that_get_lost(self.duck)
        self.server.stop(signal.SIGKILL)
        shutil.rmtree(self.server.catalog())
        disk.rename(self.server.catalog())
        os.utime(self.server.catalog() / "rows/UNFLUSHED", (0, 0))  # from before the machine has started
        self.server.start()
        self.assert_sees_new_commits(self.duck)

    def test_a_takeover_loses_commits_that_were_not_uploaded(self):
        store = Path(self.enterContext(tempfile.TemporaryDirectory())) / "store"
        self.start(f"--store=file:{store}", "--commit=local", "--take-over-after=1s")
        self.server.stop()
        shutil.copytree(store, store.with_name("uploaded"))
        self.server.start()
        self.reconnect(self.duck)
        self.see_commits_that_get_lost(self.duck)
        self.server.stop(signal.SIGKILL)
        shutil.rmtree(store)
        shutil.rmtree(self.server.folder / "lakes")
        store.with_name("uploaded").rename(store)
        self.server.start()
        while self.server.varve("sql", "-c", "SHOW in_hot_standby", "--format=csv").split()[-1] != "off":
            time.sleep(0.1)
        self.assert_sees_new_commits(self.duck)

    def test_a_takeover_loses_a_whole_lake(self):
        store = Path(self.enterContext(tempfile.TemporaryDirectory())) / "store"
        self.start(f"--store=file:{store}", "--commit=local", "--take-over-after=1s")
        self.server.attach("again")
        self.server.varve("sql", "-c", f"INSERT INTO ducklake_snapshot VALUES (1, now(), {2**33}, {2**33}, {2**43});"
                          "INSERT INTO ducklake_snapshot_changes VALUES (1, '')", lake="again")
        self.server.varve("sql", "-c", "DROP DATABASE again WITH (FORCE)")
        self.server.stop()
        shutil.copytree(store, store.with_name("uploaded"))
        self.server.start()

        def create(tables):
            for lake, schema in ("lake", "s"), ("other", "public"), ("again", "public"):
                shell = self.server.new_shell()
                shell.sql(f"ATTACH 'ducklake:postgres:{self.server.conninfo(lake)}' AS l (METADATA_SCHEMA '{schema}',"
                          f" DATA_PATH '{self.server.folder}/{lake}-{schema}/'); USE l")
                for table in tables:
                    shell.sql(f"CREATE TABLE {table} AS SELECT '{table}' AS v FROM range(50); FROM {table}")
                yield shell

        stale = list(create("ab"))
        self.server.stop(signal.SIGKILL)
        shutil.rmtree(store)
        shutil.rmtree(self.server.folder / "lakes")
        store.with_name("uploaded").rename(store)
        self.server.start()
        eventually(lambda: self.server.varve("sql", "-c", "SHOW in_hot_standby", "--format=csv").split()[-1] == "off")
        for old, new in zip(stale, create("ba")):
            self.reconnect(old)
            old.sql("INSERT INTO b FROM b")
            self.assertEqual(new.sql("SELECT v, count(*) FROM b GROUP BY v"), [("b", 100)])
        self.server.varve("verify", "--files", lake="other")


if __name__ == "__main__":
    unittest.main()
