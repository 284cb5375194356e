"""The promises of docs/retention.md and the cookbook about files and retention, with DuckDB on a running server."""

import unittest

from harness import CommandError, Server, varve

SUM = "SELECT sum(i)::BIGINT FROM t"


class PromisesTest(unittest.TestCase):
    """At snapshot 2, table t has the numbers below 200 in two files. Maintenance has no grace period."""

    def setUp(self):
        self.server = self.enterContext(Server())
        self.duck = self.server.attach()
        self.duck.sql("CREATE TABLE t AS FROM range(100) r(i); INSERT INTO t FROM range(100, 200);"
                      "CALL lake.set_option('delete_older_than', '0 seconds');"
                      "CALL lake.set_option('expire_older_than', '0 seconds')")
        self.first_files = self.server.files()

    def replace_rows(self):
        self.duck.sql("DELETE FROM t; INSERT INTO t FROM range(50)")

    def assert_first_files_go(self):
        self.duck.sql("CHECKPOINT")
        self.assertFalse(self.first_files & self.server.files())
        self.server.varve("verify", "--files")

    def test_time_travel_below_the_horizon_fails_instead_of_returning_part_of_the_table(self):
        self.replace_rows()
        self.server.varve("gc", "apply", "--keep-last=1")
        self.assertLessEqual(self.first_files, self.server.files())
        with self.assertRaisesRegex(CommandError, "No snapshot found"):
            self.duck.sql(SUM + " AT (VERSION => 2)")
        self.server.varve("excise", "apply")
        self.assert_first_files_go()

    def test_a_lease_survives_every_kind_of_expiry(self):
        self.server.varve("pin", "job", "--for=2h")
        self.replace_rows()
        with self.assertRaisesRegex(CommandError, "job"):
            self.server.varve("expire", "2")
        self.server.varve("gc", "apply", "--keep-last=1")
        self.server.varve("excise", "apply")
        self.duck.sql("CHECKPOINT")
        self.assertEqual(self.server.attach().sql(SUM + " AT (VERSION => 2)"), [(19900,)])
        self.server.varve("unpin", "job")
        self.assert_first_files_go()

    def test_an_open_transaction_keeps_its_files(self):
        reader = self.server.attach()
        reader.sql("SET enable_external_file_cache = false; BEGIN; " + SUM)
        self.replace_rows()
        self.duck.sql("CHECKPOINT")
        self.assertEqual(reader.sql(SUM + "; COMMIT"), [(19900,)])
        self.assert_first_files_go()

    def test_maintenance_that_is_rolled_back_deletes_nothing(self):
        self.replace_rows()
        self.duck.sql("BEGIN; CALL ducklake_expire_snapshots('lake');"
                      "CALL ducklake_cleanup_old_files('lake', cleanup_all => true);"
                      "CALL ducklake_delete_orphaned_files('lake', cleanup_all => true); ROLLBACK")
        self.assertEqual(self.server.attach().sql(SUM + " AT (VERSION => 2)"), [(19900,)])

    def test_a_pin_keeps_the_files_of_a_backup_but_no_orphan(self):
        self.server.varve("pin", "monday")
        self.server.varve("checkpoint", "create", self.server.folder / "backup")
        orphan = self.server.data_path() / "orphan.parquet"
        orphan.touch()
        self.duck.sql("CHECKPOINT; DROP TABLE t; CHECKPOINT")
        self.assertFalse(orphan.exists())
        self.server.stop()
        self.server.catalog().rename(self.server.folder / "damaged")
        varve("checkpoint", "restore", self.server.folder / "backup", f"--to={self.server.catalog()}")
        self.server.start()
        self.assertEqual(self.server.attach().sql(SUM), [(19900,)])

    def test_a_file_that_two_tables_registered_goes_with_the_last(self):
        external = self.server.folder / "external.parquet"
        self.duck.sql(f"COPY (FROM range(10) r(i)) TO '{external}'")
        for table in "ab":
            self.duck.sql(f"CREATE TABLE {table} (i BIGINT);"
                          f"CALL ducklake_add_data_files('lake', '{table}', '{external}')")
        self.duck.sql("DROP TABLE a; CHECKPOINT")
        self.server.varve("verify", "--files")
        self.duck.sql("DROP TABLE b; CHECKPOINT")
        self.assertFalse(external.exists())

    def test_a_table_can_be_undropped_again_after_expiry(self):
        for _ in range(2):
            self.duck.sql("DROP TABLE t")
            self.server.varve("undrop", "t")
            self.duck.sql("CALL ducklake_expire_snapshots('lake'); CALL ducklake_cleanup_old_files('lake')")
        self.assertEqual(self.server.attach().sql(SUM), [(19900,)])
        self.assert_first_files_go()

    def test_an_import_from_the_server_has_no_keeper_rows(self):
        self.server.varve("pin", "keep")
        self.duck.sql("CHECKPOINT")
        copy = f"--catalog={self.server.folder / 'copy'}"
        varve("import", f"--from=postgres:{self.server.conninfo()}", copy)
        self.assertNotIn("varve_held", varve("scan", "table", "--history", copy))
        varve("verify", "--files", copy)

    def test_verify_names_a_missing_file(self):
        lost = min(self.first_files)
        lost.unlink()
        self.server.varve("verify")
        for where in f"--catalog={self.server.catalog()}", f"--server=127.0.0.1:{self.server.port}/lake":
            with self.assertRaisesRegex(CommandError, f"file-missing.*{lost.name}") as raised:
                varve("verify", "--files", "--format=csv", where)
            self.assertEqual(raised.exception.code, 1)
