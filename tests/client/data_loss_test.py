"""Short sessions in which a served lake could lose data: maintenance beside pins, clones, restores and shutdowns."""

import time
import unittest

from harness import TIMEOUT_SECONDS, CommandError, Server, client_version, format_1_0

CHECKPOINT = "CALL lake.set_option('delete_older_than', '0 seconds'); CHECKPOINT"
EXPIRING_CHECKPOINT = f"CALL lake.set_option('expire_older_than', '0 seconds'); {CHECKPOINT}"
EXPIRE = "CALL ducklake_expire_snapshots('lake', older_than => now())"
CLEAN_UP = "CALL ducklake_cleanup_old_files('lake', cleanup_all => true)"
DELETE_ORPHANS = "CALL ducklake_delete_orphaned_files('lake', cleanup_all => true)"


class DataLossTest(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(Server())

    def administer(self, command):
        self.server.varve(*command.split())

    def two_files(self):
        """Table t holds range(200) after snapshots 1 and 2."""
        duck = self.server.attach()
        duck.sql("CREATE TABLE t AS FROM range(100) r(i); INSERT INTO t FROM range(100, 200)")
        return duck

    def pinned_clone(self):
        self.administer("pin keep")
        self.server.varve("clone", self.server.catalog("clone"), f"--data-path={self.server.data_path('clone')}/")
        return self.server.attach("clone")

    def plain_session(self):
        """A function that runs PostgreSQL statements through DuckDB, and the shell, which has the catalog as `pg`."""
        duck = self.server.attach()
        duck.sql(f"ATTACH '{self.server.conninfo()}' AS pg (TYPE postgres)")
        return lambda sql: duck.sql(f"CALL postgres_execute('pg', $${sql}$$)"), duck

    def expect_values(self, values, table="t", lake="lake"):
        """Reads with a new shell, which has no file cached."""
        self.assertCountEqual(self.server.attach(lake).sql(f"SELECT i FROM {table}"), [(value,) for value in values])

    def test_undrop_then_checkpoint(self):
        duck = self.two_files()
        duck.sql("DROP TABLE t")
        self.administer("undrop main.t")
        duck.sql("CALL lake.set_option('target_file_size', '100B')")  # too small to merge into
        duck.sql(EXPIRING_CHECKPOINT)
        self.expect_values(range(200))

    def test_undrop_schema_then_expire(self):
        self.server.attach().sql("CREATE SCHEMA s; CREATE TABLE s.u (i INT); INSERT INTO s.u VALUES (7);"
                                 "DROP SCHEMA s CASCADE")
        self.administer("undrop s")
        self.server.attach().sql(EXPIRE)
        self.expect_values([7], "s.u")

    def test_restore_between_deletes_that_were_flushed_together(self):
        duck = self.server.attach()
        duck.sql("CREATE TABLE t (i INT); INSERT INTO t VALUES (1), (2); DELETE FROM t WHERE i = 1;"
                 "INSERT INTO t VALUES (5)")
        self.administer("retract 4")
        duck.sql("DELETE FROM t WHERE i = 2; CALL ducklake_flush_inlined_data('lake')")
        self.administer("restore t --to=5")
        self.expect_values([2])

    def test_restore_then_expire(self):
        duck = self.two_files()
        duck.sql("DELETE FROM t")
        self.administer("restore main.t --to=2")
        duck.sql(f"{EXPIRE}; {CLEAN_UP}")
        self.expect_values(range(200))

    def test_clone_checkpoints(self):
        self.two_files()
        self.pinned_clone().sql(CHECKPOINT)
        self.expect_values(range(200))

    def test_clone_drops_and_expires(self):
        self.two_files()
        self.pinned_clone().sql(f"DROP TABLE t; {EXPIRE}; {CLEAN_UP}")
        self.expect_values(range(200))

    def test_origin_and_clone_delete_orphans(self):
        for duck in self.two_files(), self.pinned_clone():
            duck.sql(f"INSERT INTO t FROM range(200, 300); {DELETE_ORPHANS}")
        for lake in "lake", "clone":
            self.expect_values(range(300), lake=lake)

    def test_origin_checkpoints(self):
        origin = self.two_files()
        self.pinned_clone()
        origin.sql(CHECKPOINT)
        self.expect_values(range(200), lake="clone")

    def test_origin_replaces_delete_file(self):
        origin = self.two_files()
        origin.sql("DELETE FROM t WHERE i < 20")
        self.pinned_clone()
        origin.sql(f"DELETE FROM t WHERE i < 40; {CLEAN_UP}; {DELETE_ORPHANS}")
        self.expect_values(range(20, 200), lake="clone")

    def test_pin_then_compaction(self):
        duck = self.two_files()
        self.administer("pin keep")
        duck.sql(f"INSERT INTO t FROM range(50); {CHECKPOINT}; DELETE FROM t WHERE i < 195; CHECKPOINT")
        self.expect_values(range(200), "t AT (VERSION => 2)")

    def test_pin_then_expiring_checkpoint(self):
        duck = self.two_files()
        self.administer("pin keep")
        duck.sql(f"DELETE FROM t; INSERT INTO t FROM range(50); {EXPIRING_CHECKPOINT}")
        self.assertEqual(duck.sql("SELECT count(*) FROM lake.snapshots()"), [(2,)])
        self.expect_values(range(200), "t AT (VERSION => 2)")
        self.administer("unpin keep")
        duck.sql(f"{EXPIRE}; {CLEAN_UP}")
        self.assertEqual(len(self.server.files()), 1)

    def test_retention_while_served(self):
        duck = self.two_files()
        for command in "pin job --for=2h", "unpin job", "expire 1", "gc apply --keep-last=1", "excise apply":
            self.administer(command)
        self.assertEqual(duck.sql("SELECT snapshot_id FROM lake.snapshots()"), [(2,)])
        self.expect_values(range(200))

    def test_retention_during_conflict(self):
        loser = self.two_files()
        loser.sql("BEGIN; UPDATE t SET i = -1 WHERE i = 0")
        self.server.attach().sql("UPDATE t SET i = 200 WHERE i = 0; CREATE SCHEMA later")
        self.administer("gc apply --keep-last=1")
        self.administer("excise apply")
        with self.assertRaisesRegex(CommandError, "(?i)conflict"):
            loser.sql("COMMIT")
        self.expect_values(range(1, 201))

    def test_flush_during_shutdown(self):
        duck = self.two_files()
        duck.sql("INSERT INTO t VALUES (200), (201); BEGIN; CALL ducklake_flush_inlined_data('lake')")
        self.server.process.terminate()
        while "to finish" not in self.server.log() and self.server.process.poll() is None:
            time.sleep(0.01)
        duck.sql("COMMIT")
        duck.close()
        self.assertEqual(self.server.process.wait(TIMEOUT_SECONDS), 0)
        self.server.start()
        self.expect_values(range(202))

    def test_inlined_edge_values(self):
        duck = self.server.attach()
        for value in "to_microseconds(9223372036854775807)", "'-nan'::DOUBLE":
            duck.sql(f"CREATE OR REPLACE TABLE t AS SELECT {value} AS v")
            self.assertEqual(duck.sql("SELECT v::VARCHAR FROM t"), duck.sql(f"SELECT ({value})::VARCHAR"))

    def test_inlined_varchar_of_another_client(self):
        duck = self.server.attach("lake", *format_1_0())
        duck.sql("CALL lake.set_option('data_inlining_row_limit', 0); CREATE TABLE t (i VARCHAR)")
        texts = ["plain", r"\\host\\dir", r"room\101", r"C:\temp"]
        rows = ", ".join(f"({row_id}, 1, NULL, '{text}')" for row_id, text in enumerate(texts))
        self.server.sql(f"""
            CREATE TABLE ducklake_inlined_data_1_1 (
                row_id BIGINT, begin_snapshot BIGINT, end_snapshot BIGINT, i VARCHAR);
            INSERT INTO ducklake_inlined_data_tables VALUES (1, 'ducklake_inlined_data_1_1', 1);
            INSERT INTO ducklake_inlined_data_1_1 VALUES {rows}""")
        if client_version() >= (2, 0):  # It takes the column for a BYTEA, as on PostgreSQL, until it has converted it.
            self.assertRaisesRegex(CommandError, r"decode\(VARCHAR\)", self.expect_values, texts)
            self.server.attach("lake", "AUTOMATIC_MIGRATION")
        self.expect_values(texts)

    def test_column_named_ctid(self):
        duck, create = self.server.attach(), "SET ducklake_max_retry_count = 0; CREATE TABLE t (i INT, ctid INT)"
        if client_version() >= (2, 0):  # It does not inline the rows of such a table.
            self.assertEqual(duck.sql(f"{create}; INSERT INTO t VALUES (1, 2); FROM t"), [(1, 2)])
            self.assertEqual(len(self.server.files()), 1)
        else:
            self.assertRaisesRegex(CommandError, "system column", duck.sql, create)

    def test_ddl_during_insert(self):
        (execute, duck), (write, _) = self.plain_session(), self.plain_session()
        execute("CREATE TABLE notes (i int PRIMARY KEY)")
        changes = "ALTER TABLE notes ADD COLUMN remark text", "TRUNCATE notes", "DROP TABLE notes"
        for value, ddl in enumerate(changes):
            duck.sql("BEGIN; FROM pg.ducklake_metadata")  # its snapshot is older than the insert
            write(f"INSERT INTO notes VALUES ({value})")
            execute(ddl)
            with self.assertRaisesRegex(CommandError, "could not serialize|conflict"):
                duck.sql("COMMIT")
        self.assertEqual(duck.sql("FROM postgres_query('pg', 'SELECT count(*) FROM notes')"), [(3,)])

    def test_migration_during_insert(self):
        writer = self.server.attach("lake", *format_1_0())
        execute, duck = self.plain_session()
        writer.sql("CREATE TABLE t (i INT); INSERT INTO t VALUES (1)")
        duck.sql("BEGIN; FROM pg.ducklake_metadata")
        writer.sql("INSERT INTO t VALUES (2)")
        for column in "row_id", "begin_snapshot", "end_snapshot":
            execute(f"ALTER TABLE ducklake_inlined_data_1_1 RENAME COLUMN {column} TO _ducklake_{column}")
        duck.sql("COMMIT")
        self.assertCountEqual(duck.sql("SELECT i FROM pg.ducklake_inlined_data_1_1"), [(1,), (2,)])

    def test_these_sessions_need_the_file_rules(self):
        for rule, session, symptom in [("hide", self.test_undrop_then_checkpoint, "does not see the lake's files"),
                                       ("keeper", self.test_origin_replaces_delete_file, "Cannot open file"),
                                       ("skip", self.test_pin_then_expiring_checkpoint, "held by pin")]:
            with self.subTest(rule), Server(environment={"VARVE_TEST_DISABLE_FILE_RULE": rule}) as self.server:
                self.assertRaisesRegex(CommandError, symptom, session)
