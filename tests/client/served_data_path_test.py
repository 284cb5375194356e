"""varve serve --data-path creates a missing lake, and is checked against one that exists."""

import contextlib
import subprocess
import tempfile
import unittest
from pathlib import Path

import psycopg2
from harness import TIMEOUT_SECONDS, DuckDb, program, varve

CATALOG = "--catalog=lake.varve"
COLUMNS = """SELECT table_name, column_name, data_type, is_nullable FROM information_schema.columns
    WHERE table_schema = 'public' ORDER BY table_name, ordinal_position"""
# The first tables of a lake of DuckLake 2.0-dev1. Its rows have a branch, and other tables say when they end.
LATER_LAKE = """
    CREATE TABLE ducklake_metadata(key VARCHAR NOT NULL, value VARCHAR NOT NULL, scope VARCHAR, scope_id BIGINT);
    CREATE TABLE ducklake_snapshot(snapshot_id BIGINT, snapshot_time TIMESTAMPTZ, schema_version BIGINT,
        next_catalog_id BIGINT, next_file_id BIGINT, branch_id BIGINT DEFAULT 0, PRIMARY KEY(branch_id, snapshot_id));
    CREATE TABLE ducklake_snapshot_changes(snapshot_id BIGINT, changes_made VARCHAR, author VARCHAR,
        commit_message VARCHAR, commit_extra_info VARCHAR, branch_id BIGINT DEFAULT 0,
        PRIMARY KEY(branch_id, snapshot_id));
    CREATE TABLE ducklake_schema(schema_id BIGINT PRIMARY KEY, schema_uuid UUID, begin_snapshot BIGINT,
        schema_name VARCHAR, path VARCHAR, path_is_relative BOOLEAN, parent_schema_id BIGINT,
        branch_id BIGINT DEFAULT 0)"""


def query(conninfo, statement):
    with contextlib.closing(psycopg2.connect(conninfo)) as connection, connection, connection.cursor() as cursor:
        cursor.execute(statement)
        return cursor.fetchall() if cursor.description else None


def settings(conninfo):
    return dict(query(conninfo, "SELECT key, value FROM ducklake_metadata WHERE key IN ('version', 'data_path')"))


def in_duckdb(conninfo, statements, options=""):
    with contextlib.closing(DuckDb()) as duck:
        return duck.sql(f"ATTACH 'ducklake:postgres:{conninfo}' AS lake {options}; {statements}")


class ServedDataPathTest(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.log = self.folder / "log"

    def command(self, *flags):
        return [program("VARVE"), "serve", "--listen=127.0.0.1:0", "--drain=1s", *flags]

    @contextlib.contextmanager
    def serving(self, *flags):
        """Yields the connection string of a server that runs in the test's folder."""
        with self.log.open("a") as log, subprocess.Popen(self.command(*flags), cwd=self.folder, text=True,
                                                         stdout=subprocess.PIPE, stderr=log) as server:
            try:
                ready = server.stdout.readline()
                self.assertRegex(ready, "^ready", self.log.read_text())
                yield f"host=127.0.0.1 port={int(ready.rpartition(':')[2])} dbname=lake user=ana"
            finally:
                server.terminate()

    def assert_refused(self, flags, message):
        done = subprocess.run(self.command(*flags), cwd=self.folder, capture_output=True, errors="replace",
                              timeout=TIMEOUT_SECONDS)
        self.assertEqual((done.returncode, done.stdout), (2, ""))
        self.assertRegex(done.stderr, message)

    def test_the_path_that_is_stored(self):
        (self.folder / "link").symlink_to("real")
        (self.folder / "real").mkdir()
        for number, (typed, stored) in enumerate([("./a/../data", f"{self.folder}/data/"),
                                                  (f"{self.folder}/link", f"{self.folder}/link/"),
                                                  ("s3://bucket/lake", "s3://bucket/lake/")]):
            flags = [f"--catalog={number}.varve", f"--data-path={typed}"] + ["--catalog-only"] * ("s3:" in typed)
            with self.subTest(typed), self.serving(*flags) as lake:
                self.assertEqual(settings(lake), {"version": "1.0", "data_path": stored})

    def test_the_lake_has_the_tables_of_an_initialised_one(self):
        varve("init", f"--catalog={self.folder}/other.varve", "--ducklake-version=1.0")
        with self.serving(CATALOG, "--data-path=data") as lake, self.serving("--catalog=other.varve") as other:
            self.assertEqual(query(lake, COLUMNS), query(other, COLUMNS))

    def test_a_restart_keeps_the_lake_under_any_spelling_of_its_path(self):
        with self.serving(CATALOG, "--data-path=data") as lake:
            in_duckdb(lake, "CREATE TABLE lake.t AS FROM range(100)")
        (self.folder / "link").symlink_to("data")
        for flags in ["--data-path=data"], ["--data-path=link/"], [f"--data-path=file://{self.folder}/data"], []:
            with self.subTest(flags), self.serving(CATALOG, *flags) as lake:
                self.assertEqual(query(lake, "SELECT record_count FROM ducklake_data_file"), [(100,)])
                self.assertEqual(settings(lake)["data_path"], f"{self.folder}/data/")

    def test_another_path_is_refused_until_the_lake_is_relocated(self):
        with self.serving(CATALOG, "--data-path=data"):
            pass
        self.assert_refused([CATALOG, "--data-path=moved"], "/moved/'.* has the data path '.*/data/'.*varve relocate")
        varve("relocate", f"{self.folder}/moved/", f"--catalog={self.folder}/lake.varve")
        with self.serving(CATALOG, "--data-path=moved") as lake:
            self.assertEqual(settings(lake)["data_path"], f"{self.folder}/moved/")

    def test_a_catalog_without_a_lake_gets_one_and_keeps_its_users_and_tables(self):
        with self.serving(CATALOG) as lake:
            query(lake, "CREATE TABLE notes (i int); INSERT INTO notes VALUES (7)")
            varve("user", "add", "ana", "--role=admin", f"--catalog={self.folder}/lake.varve", stdin="secret\n")
        with self.serving(CATALOG, "--data-path=data") as lake:
            self.assertRaisesRegex(psycopg2.OperationalError, "password", settings, lake)
            self.assertEqual(query(f"{lake} password=secret", "SELECT i, snapshot_id FROM notes, ducklake_snapshot"),
                             [(7, 0)])

    def test_a_lake_in_another_schema_gets_no_second_one_beside_it(self):
        with self.serving(CATALOG) as lake:
            in_duckdb(lake, "", f"(DATA_PATH '{self.folder}/data/', METADATA_SCHEMA 'other')")
        self.assert_refused([CATALOG, "--data-path=more"], "has the data path '.*/data/'")
        with self.serving(CATALOG, "--data-path=data") as lake:
            self.assertEqual(query(lake, COLUMNS), [])

    def test_a_path_in_the_configuration_file_starts_at_its_folder(self):
        (self.folder / "etc").mkdir()
        (self.folder / "etc/varve.toml").write_text('catalog = "lake.varve"\ndata_path = "data"\n')
        with self.serving("--config=etc/varve.toml") as lake:
            self.assertEqual(settings(lake)["data_path"], f"{self.folder}/etc/data/")

    def test_a_follower_gets_the_lake_from_the_store_and_checks_its_path(self):
        store = f"--store=file:{self.folder}/log-store"
        follower = ["--catalog=follower.varve", store, "--follow"]
        with self.serving(CATALOG, store), self.serving(*follower, "--data-path=data") as lake:
            self.assertIn("--data-path creates no lake, because this server is a follower", self.log.read_text())
            self.assertEqual(query(lake, COLUMNS), [])
        with self.serving(CATALOG, store, "--data-path=data"):
            with self.serving(*follower, "--data-path=data") as lake:
                self.assertEqual(settings(lake), {"version": "1.0", "data_path": f"{self.folder}/data/"})
            self.assert_refused([*follower, "--data-path=moved"], "has the data path")
            varve("relocate", f"{self.folder}/moved/", f"--catalog={self.folder}/lake.varve")
            with self.serving(*follower, "--data-path=moved") as lake:  # its own copy still has the former path
                self.assertEqual(settings(lake)["data_path"], f"{self.folder}/moved/")

    def test_a_writer_that_has_lost_its_disk_creates_no_second_lake(self):
        flags = [f"--store=file:{self.folder}/log-store", "--data-path=data"]
        with self.serving(CATALOG, *flags) as lake:
            in_duckdb(lake, "CREATE TABLE lake.t AS FROM range(100)")
        with self.serving("--catalog=new.varve", *flags) as lake:
            self.assertEqual(in_duckdb(lake, "SELECT sum(range) = 4950 FROM lake.t"), [(True,)])

    def test_a_bad_path_is_refused_before_anything_is_created(self):
        (self.folder / "file").touch()
        for path, message in [("file", "this is a file"), ("s3:/bucket", "s3://BUCKET"), ("s3://", "s3://BUCKET"),
                              ("a\\b", "backslash"), ("", "empty value"), ("\udcff", "UTF-8")]:
            with self.subTest(message):
                self.assert_refused([CATALOG, f"--data-path={path}"], message)
        self.assert_refused(["--lakes=lakes", "--data-path=data"], "needs --catalog")
        self.assertEqual([file.name for file in self.folder.iterdir()], ["file"])

    def test_the_refusal_of_a_later_version_names_both_ways_to_get_a_lake(self):
        with self.serving(CATALOG) as lake:
            with self.assertRaisesRegex(psycopg2.Error, "DUCKLAKE_VERSION '1.0'.*varve serve --data-path=PATH"):
                query(lake, LATER_LAKE)
        with self.serving(CATALOG, "--data-path=data") as lake:
            self.assertEqual(settings(lake)["version"], "1.0")


if __name__ == "__main__":
    unittest.main()
