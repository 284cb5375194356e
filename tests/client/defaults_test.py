"""With default flags, nothing is lost, created or chosen by accident (docs/life-of-a-file.md)."""

import contextlib
import http.client
import json
import os
import shutil
import socket
import subprocess
import unittest

import psycopg2
from harness import (OWNER_RECORD, CommandError, DefaultServer, client_version, eventually, format_1_0, free_port,
                     program, varve)
from history.faults import Fault, Relay

TWO_FILES = "CREATE TABLE t AS FROM range(100) r(i); INSERT INTO t FROM range(100, 200)"
COMPACT = "CALL ducklake_merge_adjacent_files('lake')"
ORPHANS = "CALL ducklake_delete_orphaned_files('lake', cleanup_all => true)"
CLEAN_UP = ("CALL ducklake_expire_snapshots('lake', older_than => now());"
            f"CALL ducklake_cleanup_old_files('lake', cleanup_all => true); {ORPHANS}")
# Unlike count(*), this reads the files.
ROWS = "SELECT count(i % 2) FROM t"


class DefaultsTest(unittest.TestCase):
    FLAGS = ()

    def setUp(self):
        self.server = self.enterContext(DefaultServer("--drain=0s", *self.FLAGS))
        self.folder = self.server.folder

    def attach_without_path(self, lake):
        duck = self.server.new_shell()
        duck.sql(f"ATTACH 'ducklake:postgres:{self.server.conninfo(lake)}' AS lake; USE lake")
        return duck


class StorageTest(DefaultsTest):
    def test_a_new_lake_writes_its_owner_record(self):
        self.server.attach().sql(TWO_FILES)
        self.assertTrue((self.server.data_path() / OWNER_RECORD).exists())

    def test_a_new_lake_out_of_reach_is_refused_with_both_remedies(self):
        (self.folder / "file").touch()
        for path in "relative/", f"{self.folder}/file/below/":
            with self.subTest(path), self.assertRaisesRegex(CommandError, "give the server access.*--catalog-only"):
                self.server.new_shell().sql(f"ATTACH 'ducklake:postgres:{self.server.conninfo()}' (DATA_PATH '{path}')")
        self.assertEqual(self.server.attach().sql(f"{TWO_FILES}; {ROWS}"), [(200,)])

    def test_a_lake_that_loses_its_storage_serves_and_offers_nothing_for_deletion(self):
        duck = self.server.attach()
        duck.sql(f"{TWO_FILES}; {COMPACT}")
        self.server.stop()
        self.server.data_path().rename(self.folder / "away")
        self.server.start()
        duck = self.attach_without_path("lake")
        self.assertEqual(duck.sql("CREATE TABLE u AS SELECT 1; FROM u"), [(1,)])
        self.assertEqual(duck.sql("CALL ducklake_cleanup_old_files('lake', cleanup_all => true, dry_run => true)"), [])
        eventually(lambda: "degraded" in self.server.log())
        eventually(lambda: "the lake is degraded" in self.server.varve("doctor"))
        shutil.rmtree(self.server.data_path())  # DuckDB has made the folder of u
        (self.folder / "away").rename(self.server.data_path())
        eventually(lambda: duck.sql("CALL ducklake_cleanup_old_files('lake', cleanup_all => true)"))
        self.assertEqual(duck.sql(ROWS), [(200,)])

    def test_no_fold_writes_into_the_mount_point_of_a_volume_that_is_away(self):
        duck = self.server.attach()
        duck.sql("CREATE TABLE other AS FROM range(100); CREATE TABLE t AS SELECT 1 AS i")
        self.server.stop()
        self.server.start()  # so that its job looks at the record now, and notes its progress
        duck = self.server.attach()
        eventually(lambda: list(self.server.data_path().glob(f"{OWNER_RECORD}.*")))
        self.server.data_path().rename(self.folder / "away")
        duck.sql("CREATE TABLE meanwhile AS FROM range(100)")
        self.assertRaisesRegex(CommandError, "owner record", self.server.varve, "maintenance", "apply")
        shutil.rmtree(self.server.data_path())
        (self.folder / "away").rename(self.server.data_path())
        self.assertEqual(self.server.attach().sql(ROWS), [(1,)])

    def test_a_commit_whose_file_an_orphan_deletion_has_taken_is_refused(self):
        duck = self.server.attach()
        duck.sql(f"{TWO_FILES}; BEGIN; INSERT INTO t FROM range(100)")
        self.server.attach().sql(ORPHANS)
        self.assertRaises(CommandError, duck.sql, "COMMIT")
        self.assertEqual(self.server.attach().sql(ROWS), [(200,)])

    def test_a_client_of_a_dropped_lake_commits_no_file_from_its_former_path(self):
        stale = self.server.attach()
        stale.sql(TWO_FILES)
        self.server.sql("DROP DATABASE lake WITH (FORCE)", lake="postgres")
        self.server.sql("CREATE DATABASE lake", lake="postgres")
        fresh = self.server.new_shell()
        fresh.sql(f"ATTACH 'ducklake:postgres:{self.server.conninfo()}' AS lake (DATA_PATH '{self.folder}/new/');"
                  "USE lake; CREATE TABLE t (i BIGINT)")
        with contextlib.suppress(CommandError):
            stale.sql(ROWS)  # it notices that its connection is gone
        self.assertRaisesRegex(CommandError, "Attach the lake again", stale.sql, "INSERT INTO t FROM range(100)")
        self.assertEqual(fresh.sql(f"INSERT INTO t FROM range(50); {ROWS}"), [(50,)])


class RevokingRelay(Relay):
    """Calls `revoke` between a commit and its answer."""

    def _break(self, fault, commit, client, server):
        server.sendall(commit)
        answer = server.recv(1 << 16)
        self.revoke()
        client.sendall(answer)
        return False


class RevocationTest(DefaultsTest):
    def test_a_flush_whose_user_loses_its_rights_loses_no_row(self):
        admin = self.server.attach()
        admin.sql("CREATE TABLE t AS SELECT 1 AS i; INSERT INTO t VALUES (2)")
        lakes = f"--lakes={self.folder / 'lakes'}"
        varve("user", "add", "boss", "--role=admin", lakes, stdin="pw\n")
        self.server.set_role("writer")
        relay = RevokingRelay(self.server.port, kill_server=None)
        self.addCleanup(relay.close)
        relay.revoke = lambda: self.server.set_role("none")
        duck = self.server.new_shell()
        duck.sql(f"ATTACH 'ducklake:postgres:{self.server.conninfo()} port={relay.port}' AS lake")
        relay.fault = Fault("revoke", delay=0, messages=0)
        is_old = client_version() < (2, 0)  # it asks the catalog again, and deletes its file if that fails
        with self.assertRaises(CommandError) if is_old else contextlib.nullcontext():
            duck.sql("CALL ducklake_flush_inlined_data('lake')")
        self.assertIsNone(relay.fault)
        self.server.login = " user=boss password=pw"
        eventually(lambda: self.server.sql("SELECT count(*) FROM ducklake_data_file") == [(0 if is_old else 1,)])
        self.assertEqual(self.server.attach().sql(ROWS), [(2,)])


class CatalogOnlyTest(DefaultsTest):
    FLAGS = ("--catalog-only=lake",)

    def test_what_needs_files_is_refused_for_the_named_lake_alone(self):
        self.server.sql("CREATE DATABASE other", lake="postgres")
        for lake in "lake", "other":
            self.server.attach(lake).sql(f"{TWO_FILES}; DELETE FROM t WHERE i < 50; DELETE FROM t")
        self.assertFalse((self.server.data_path() / OWNER_RECORD).exists())
        for command in ["maintenance", "apply"], ["erase", "t"]:
            self.assertRaisesRegex(CommandError, "catalog-only", self.server.varve, *command)
        self.assertRaisesRegex(CommandError, "metadata.only", self.server.varve, "restore", "t", "--to=3")
        self.server.varve("restore", "t", "--to=3", lake="other")
        self.assertEqual(self.server.attach("other").sql(ROWS), [(150,)])

    def test_its_clients_clean_up_as_on_postgresql(self):
        self.server.attach().sql(f"{TWO_FILES}; {COMPACT}; {CLEAN_UP}")
        self.assertEqual(len(self.server.files()), 1)


class HoldsTest(DefaultsTest):
    def setUp(self):
        super().setUp()
        self.duck = self.server.attach("lake", *format_1_0())
        self.duck.sql(TWO_FILES)

    def rebuild(self):
        self.duck.sql(f"CREATE OR REPLACE TABLE t AS FROM range(50) r(i); {CLEAN_UP}")

    def test_a_backup_is_read_after_a_clean_up(self):
        self.server.varve("checkpoint", "create", self.folder / "backup")
        self.rebuild()
        varve("checkpoint", "restore", self.folder / "backup", f"--to={self.server.catalog('restored')}")
        self.assertEqual(self.attach_without_path("restored").sql(ROWS), [(200,)])

    def test_a_backup_without_a_hold_keeps_nothing(self):
        self.server.varve("checkpoint", "create", self.folder / "backup", "--hold=none")
        self.rebuild()
        self.assertEqual(len(self.server.files()), 1)

    def test_a_clone_is_read_after_a_clean_up(self):
        self.server.varve("clone", self.server.catalog("clone"), f"--data-path={self.server.data_path('clone')}/")
        self.rebuild()
        self.assertEqual(self.server.attach("clone").sql(f"{ROWS}; {ROWS} AT (VERSION => 1)"), [(200,), (100,)])

    def test_a_backup_from_before_a_clone_does_not_adopt_its_files(self):
        self.server.varve("checkpoint", "create", self.folder / "backup")
        self.server.varve("clone", self.server.catalog("clone"), f"--data-path={self.server.data_path('clone')}/")
        varve("checkpoint", "restore", self.folder / "backup", f"--to={self.server.catalog('restored')}")
        self.assertRaisesRegex(CommandError, "would delete the files of a clone.*_varve_owner.clones",
                               self.server.varve, "adopt", lake="restored")
        self.attach_without_path("restored").sql(f"DROP TABLE t; {CLEAN_UP}")
        self.assertEqual(self.server.attach("clone").sql(ROWS), [(200,)])
        tag, = json.loads((self.server.data_path() / f"{OWNER_RECORD}.clones").read_text())
        self.server.varve("tag", "drop", tag["id"])
        self.server.varve("adopt", lake="restored")

    def test_a_clone_is_protected_although_the_records_are_damaged(self):
        self.server.varve("checkpoint", "create", self.folder / "backup")
        self.server.varve("clone", self.server.catalog("clone"), f"--data-path={self.server.data_path('clone')}/")
        varve("checkpoint", "restore", self.folder / "backup", f"--to={self.server.catalog('restored')}")
        record = self.server.data_path() / OWNER_RECORD

        def assert_refused(message):
            self.assertRaisesRegex(CommandError, message, self.server.varve, "adopt", lake="restored")

        record.write_text("[{")
        assert_refused("would delete the files of a clone")
        record.unlink()
        assert_refused("would delete the files of a clone")
        record.with_suffix(".clones").write_text("[{")
        assert_refused("the list of clones .* is malformed")

    def test_a_backup_from_after_a_clone_adopts_and_keeps_its_files(self):
        self.server.varve("clone", self.server.catalog("clone"), f"--data-path={self.server.data_path('clone')}/")
        self.server.varve("checkpoint", "create", self.folder / "backup", "--hold=none")
        varve("checkpoint", "restore", self.folder / "backup", f"--to={self.server.catalog('restored')}")
        self.server.varve("adopt", lake="restored")
        self.attach_without_path("restored").sql(f"DROP TABLE t; {CLEAN_UP}")
        self.assertEqual(self.server.attach("clone").sql(ROWS), [(200,)])

    def test_an_export_is_read_after_a_clean_up(self):
        self.server.varve("export", f"--to=duckdb:{self.folder}/export.db")
        self.rebuild()
        self.assertEqual(self.server.new_shell().sql(f"ATTACH 'ducklake:{self.folder}/export.db' AS e; USE e; {ROWS}"),
                         [(200,)])

    def test_an_export_does_not_leave_refs_behind_unasked(self):
        self.server.varve("tag", "create", "audit")
        export = ["export", f"--to=duckdb:{self.folder}/export.db"]
        self.assertRaisesRegex(CommandError, "--without-refs", self.server.varve, *export)
        self.server.varve(*export, "--without-refs")

    def test_an_import_deletes_no_file_of_its_source_until_it_adopts_them(self):
        source = self.server.new_shell()
        attach = f"ATTACH 'ducklake:{self.folder}/old.db' AS old (DATA_PATH '{self.folder}/old/'); USE old;"
        source.sql(f"{attach} {TWO_FILES}; USE memory; DETACH old")
        self.server.varve("import", f"--from=duckdb:{self.folder}/old.db", lake="moved")
        source.sql(f"{attach} INSERT INTO t FROM range(100)")
        moved = self.attach_without_path("moved")
        moved.sql(f"{COMPACT}; {CLEAN_UP}")
        self.assertEqual(source.sql(ROWS), [(300,)])
        self.server.varve("adopt", lake="moved")
        moved.sql(CLEAN_UP)
        self.assertEqual((moved.sql(ROWS), len(list(self.folder.glob("old/**/*.parquet")))), ([(200,)], 1))

    def test_a_clone_of_a_partitioned_table_takes_a_checkpoint(self):
        self.duck.sql("CREATE TABLE p (k INT, i INT); ALTER TABLE p SET PARTITIONED BY (k);"
                      "INSERT INTO p SELECT 1, i FROM t")
        self.server.varve("clone", self.server.catalog("clone"), f"--data-path={self.server.data_path('clone')}/")
        clone = self.server.attach("clone")
        self.assertEqual(clone.sql("INSERT INTO p FROM p; CHECKPOINT; SELECT count(i % 2) FROM p"), [(400,)])


class AccidentsTest(DefaultsTest):
    def test_a_login_creates_no_lake(self):
        self.assertRaisesRegex(CommandError, '(?s)"lak" does not exist.*CREATE DATABASE', self.server.attach, "lak")
        self.assertFalse(self.server.catalog("lak").exists())

    def test_one_catalog_has_only_its_declared_names(self):
        command = [program("VARVE"), "serve", f"--catalog={self.folder}/one", "--listen=127.0.0.1:0",
                   "--database-aliases=sales"]
        process = self.enterContext(subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL))
        self.addCleanup(process.kill)
        port = int(process.stdout.readline().rsplit(b":", 1)[1])
        for name in "lake", "sales":
            psycopg2.connect(host="127.0.0.1", port=port, dbname=name).close()
        for name in "sale", "lake-load", "lake@load":
            self.assertRaises(psycopg2.OperationalError, psycopg2.connect, host="127.0.0.1", port=port, dbname=name)

    def test_a_merge_is_strict_in_every_interface(self):
        self.server.attach().sql(TWO_FILES)
        self.server.varve("branch", "create", "load")
        for lake in "lake", "lake@load":
            self.server.attach(lake).sql("INSERT INTO t FROM range(200, 300)")
        self.assertRaisesRegex(CommandError, "--strict=false", self.server.varve, "merge", "load")
        self.assertRaisesRegex(psycopg2.Error, "both have changed", self.server.sql, "CALL varve.merge('load')")
        self.server.varve("merge", "load", "--strict=false")
        self.assertEqual(self.server.attach().sql(ROWS), [(400,)])

    def test_merges_and_restores_obey_unique_indexes(self):
        duck = self.server.attach()
        duck.sql("CREATE TABLE t (i INT); CREATE TABLE gone (k INT); DROP TABLE gone")
        self.server.sql("CREATE UNIQUE INDEX names ON ducklake_column (column_name) WHERE end_snapshot IS NULL")
        self.server.varve("branch", "create", "b")
        self.server.attach("lake@b").sql("CREATE TABLE of_branch (k INT)")
        duck.sql("CREATE TABLE of_main (k INT)")
        for command in ["merge", "b"], ["undrop", "gone"]:
            self.assertRaisesRegex(CommandError, 'unique constraint "names"', self.server.varve, *command)
        duck.sql("DROP TABLE of_main")
        self.server.varve("merge", "b")

    def test_no_format_version_is_chosen_unasked(self):
        self.server.varve("init", f"--data-path={self.folder}/new/", lake="new")
        self.assertRaisesRegex(CommandError, "--to", self.server.varve, "migrate", lake="new")
        self.assertEqual(self.server.sql("SELECT value FROM ducklake_metadata WHERE key = 'version'", lake="new"),
                         [("1.0",)])

    def test_encryption_is_not_switched_on_over_plain_files(self):
        self.server.attach().sql(TWO_FILES)
        with self.assertRaisesRegex(psycopg2.Error, "encrypt"):
            self.server.sql("UPDATE ducklake_metadata SET value = 'true' WHERE key = 'encrypted'")

    def test_relocate_needs_the_files_at_the_new_path(self):
        self.server.attach().sql(TWO_FILES)
        self.server.data_path().rename(self.folder / "moved")
        self.assertRaises(CommandError, self.server.varve, "relocate", f"{self.folder}/movd/")
        self.server.varve("relocate", f"{self.folder}/moved/")
        self.assertEqual(self.attach_without_path("lake").sql(ROWS), [(200,)])

    def test_a_listing_of_the_past_gives_bounds_where_it_cannot_count(self):
        self.server.attach().sql(f"{TWO_FILES}; {COMPACT}")
        table = json.loads(self.server.varve("ls", "tables", "--at=1", "--format=json"))
        self.assertIsNone(table["rows"])
        self.assertTrue(table["rows_at_least"] <= 100 <= table["rows_at_most"], table)

    def dump(self, *options):
        return subprocess.run(["pg_dump", *options, self.server.conninfo()], capture_output=True, text=True)

    def test_a_dump_that_duckdb_15_would_misread_is_refused(self):
        self.server.attach("lake", *format_1_0()).sql(f"{TWO_FILES}; ALTER TABLE t SET PARTITIONED BY (bucket(2, i))")
        self.assertIn("varve export", self.dump().stderr)

    def test_a_dump_leaves_out_no_lake_silently(self):
        self.server.attach().sql(TWO_FILES)
        self.server.new_shell().sql(f"ATTACH 'ducklake:postgres:{self.server.conninfo()}'"
                                    f" (DATA_PATH '{self.folder}/hr/', METADATA_SCHEMA 'hr')")
        self.server.set_role("admin")
        self.server.sql("CREATE USER backup PASSWORD 'pw'; GRANT SELECT ON ALL TABLES IN SCHEMA public TO backup")
        self.server.login = " user=backup password=pw"
        self.assertNotEqual(self.dump().returncode, 0)
        self.assertIn("COPY public.ducklake_snapshot ", self.dump("--schema=public").stdout)

    def test_an_overflow_of_a_float_is_an_error(self):
        for expression in "1e308::float8 * 10", "1e308::float8 + 1e308::float8", "-3e38::float4 - 3e38::float4":
            with self.subTest(expression):
                self.assertRaisesRegex(psycopg2.Error, "overflow", self.server.sql, f"SELECT {expression}")
        self.assertEqual(self.server.sql("SELECT 'Infinity'::float8 * 10"), [(float("inf"),)])

    def test_no_schema_outlives_the_rollback_to_a_savepoint_before_it(self):
        self.assertRaisesRegex(psycopg2.Error, "cannot undo the creation of schema", self.server.sql,
                               "BEGIN; SAVEPOINT p; CREATE SCHEMA s; ROLLBACK TO p; COMMIT")
        eventually(lambda: self.server.sql("SELECT nspname FROM pg_namespace WHERE nspname = 's'") == [])

    def test_idle_browsers_leave_a_thread_for_the_health_check(self):
        port = free_port()
        self.enterContext(DefaultServer(f"--http=127.0.0.1:{port}"))
        kept = 0
        for _ in range(100):
            browser = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
            self.addCleanup(browser.close)
            browser.request("GET", "/healthz")
            answer = browser.getresponse()
            answer.read()
            self.assertEqual(answer.status, 200)
            kept += not answer.will_close
        self.assertTrue(0 < kept < 64, kept)  # the server has that many threads

    def test_a_client_with_direct_tls_gets_an_alert(self):
        with socket.create_connection(("127.0.0.1", self.server.port)) as client:
            client.sendall(b"\x16\x03\x01\x00\x05hello")
            self.assertEqual(client.recv(1), b"\x15")


class ReplicatedTest(DefaultsTest):
    FLAGS = ("--store=file:{folder}/store",)

    def test_the_local_copy_takes_no_commits_without_its_store(self):
        self.server.attach().sql(TWO_FILES)
        self.server.stop()
        self.assertRaisesRegex(CommandError, "--detach", self.server.varve, "pin", "audit")
        self.server.flags = ("--drain=0s", "--detach")
        self.server.start()
        self.server.sql("SELECT 1")
        self.server.stop()  # the lake is detached, although no client has committed
        self.server.varve("pin", "audit")
        self.server.flags = ("--drain=0s",)
        self.server.start()
        self.assertEqual(self.server.attach().sql(f"INSERT INTO t VALUES (1); {ROWS}"), [(201,)])

    def test_a_dropped_database_can_be_recovered_until_its_log_expires(self):
        duck = self.server.attach()
        duck.sql(TWO_FILES)
        duck.close()
        self.server.sql("DROP DATABASE lake WITH (FORCE)", lake="postgres")
        self.server.sql("CREATE DATABASE lake", lake="postgres")
        (kept,) = (self.folder / "store/.dropped").glob("lake.*")
        varve("checkpoint", "create", self.folder / "backup", f"--catalog=file:{kept}")
        varve("checkpoint", "restore", self.folder / "backup", f"--to=file:{self.folder}/store/back")
        self.assertRaisesRegex(psycopg2.Error, "already exists", self.server.sql, "CREATE DATABASE back", "postgres")
        self.assertEqual(self.attach_without_path("back").sql(ROWS), [(200,)])
        self.server.stop()
        self.server.flags += ("--keep-log=1s",)
        self.server.start()
        eventually(lambda: not any(files for _, _, files in os.walk(self.folder / "store/.dropped")))


if __name__ == "__main__":
    unittest.main()
