"""CREATE DATABASE and DROP DATABASE, also as createdb and dropdb send them."""

import glob
import os
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

import psycopg2

from tests.admin.fixture import PASSWORD, Server

PROGRAMS = max(glob.glob("/usr/lib/postgresql/*/bin"))
LISTED = "SELECT datname FROM pg_database ORDER BY 1"


class DatabasesTest(unittest.TestCase):
    def setUp(self):
        self.lakes = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.server = self.serve(f"--lakes={self.lakes}")
        self.sql = self.server.sql

    def serve(self, *flags):
        server = Server(*flags)
        self.addCleanup(server.kill)
        return server

    def tool(self, program, *words):
        done = subprocess.run([f"{PROGRAMS}/{program}", "-h", "127.0.0.1", "-p", str(self.server.port), "-U", "admin",
                               *words], capture_output=True, text=True)
        return done.returncode, done.stderr

    def await_folders(self, *names):
        """The server removes a maintenance database after its client has gone."""
        deadline = time.monotonic() + 120
        while set(os.listdir(self.lakes)) != {".users", *names} and time.monotonic() < deadline:
            time.sleep(0.01)
        self.assertEqual(set(os.listdir(self.lakes)), {".users", *names})

    def test_createdb_and_dropdb_leave_nothing_else_behind(self):
        self.assertEqual(self.tool("createdb", "--encoding=UTF8", "--locale=C", "--template=template0", "a"), (0, ""))
        self.await_folders("a")
        self.assertIn('database "a" already exists', self.tool("createdb", "--maintenance-db=template1", "a")[1])
        self.assertEqual(self.sql("CREATE TABLE t (x int)", lake="a") + self.sql("CREATE SCHEMA s", lake="a"), [])
        self.assertEqual(self.tool("dropdb", "a"), (0, ""))
        self.assertIn('database "a" does not exist', self.tool("dropdb", "a")[1])
        self.assertEqual(self.tool("dropdb", "--if-exists", "a"),
                         (0, 'NOTICE:  database "a" does not exist, skipping\n'))
        self.await_folders()
        self.assertEqual(self.sql("CREATE DATABASE a"), [])
        self.assertEqual(self.sql("SELECT * FROM t", lake="a"), "42P01")

    def test_a_database_is_dropped_while_it_is_flushed(self):
        for number in range(3):
            self.assertEqual(self.sql(f"CREATE DATABASE d{number}"), [])
        for number in range(6):
            self.assertEqual(self.sql(f"CREATE DATABASE d{number + 3}"), [])
            self.assertEqual(self.sql("CREATE TABLE t AS SELECT n, md5(n::text) FROM generate_series(1, 200000) n",
                                      lake=f"d{number}"), [])
            self.assertEqual(self.sql(f"DROP DATABASE d{number}"), [])

    def test_a_maintenance_database_stays_once_it_is_written_to(self):
        self.assertEqual(self.sql("CREATE TABLE t AS SELECT 1 AS x", lake="postgres"), [])
        self.assertEqual(self.tool("createdb", "a"), (0, ""))
        self.assertEqual(self.sql("SELECT x FROM t", lake="postgres"), [(1,)])
        self.assertEqual(self.sql(LISTED), [("a",), ("lake",), ("postgres",)])

    def test_what_cannot_be_done_is_refused(self):
        refused = {"0A000": ["CREATE DATABASE a TEMPLATE lake", "CREATE DATABASE a ENCODING 'LATIN1'",
                             "CREATE DATABASE a LOCALE 'de_DE'", "CREATE DATABASE a CONNECTION LIMIT 3",
                             "CREATE DATABASE a OWNER other", "CREATE DATABASE a OID 20000", 'DROP DATABASE "a@b"'],
                   "25001": ["BEGIN; CREATE DATABASE a", "SELECT 1; CREATE DATABASE a", "DROP DATABASE a; SELECT 1"],
                   "42602": ['CREATE DATABASE "../a"', 'CREATE DATABASE "a@b"', 'CREATE DATABASE ".users"'],
                   "42601": ["CREATE DATABASE IF NOT EXISTS a"],
                   "3D000": ['DROP DATABASE ".users"', 'DROP DATABASE ".."'],
                   "55006": ["DROP DATABASE lake"]}
        for state, statements in refused.items():
            self.assertEqual({text: self.sql(text) for text in statements}, dict.fromkeys(statements, state))
        for before, error in (("BEGIN", "inside a transaction"),
                              ("SET default_transaction_read_only = on", "read-only")):
            with self.server.cursor() as cursor:
                cursor.execute(before)
                self.assertRaisesRegex(psycopg2.Error, error, cursor.execute, "CREATE DATABASE a")
        self.await_folders("lake")
        single = self.serve(f"--catalog={self.lakes}/single")
        self.assertEqual([single.sql("CREATE DATABASE a"), single.sql("DROP DATABASE IF EXISTS a")], ["0A000"] * 2)

    def test_sessions_keep_a_database_unless_they_are_forced_out(self):
        with self.server.cursor(lake="a") as other:
            other.execute("BEGIN; CREATE TABLE t (x int)")
            self.assertEqual(self.sql("DROP DATABASE a"), "55006")
            other.execute("INSERT INTO t VALUES (1)")
            self.assertEqual(self.tool("dropdb", "--force", "a"), (0, ""))
            self.assertRaises(psycopg2.OperationalError, other.execute, "COMMIT")
        self.await_folders("lake")

    def test_refs_pins_and_data_files_keep_a_database(self):
        subprocess.run([os.environ["VARVE"], "init", f"--catalog={self.lakes}/a", f"--data-path={self.lakes}/a.files"],
                       check=True, capture_output=True)
        data = self.lakes / "a.files" / "rows.parquet"
        data.parent.mkdir(exist_ok=True)
        data.touch()
        with self.server.cursor(lake="a") as other:
            for place, remove in (("pin", "unpin"), ("create_tag", "drop_tag"), ("create_branch", "drop_branch")):
                other.execute(f"SELECT * FROM varve.{place}('kept')")
                self.assertEqual(self.sql("DROP DATABASE a (FORCE)"), "55006")
                other.execute(f"SELECT * FROM varve.{remove}('kept')")
        for inside in ("a/data", "a/schemas/data"):
            (self.lakes / inside).mkdir(parents=True)
            self.assertEqual(self.sql("DROP DATABASE a"), "55000")
            (self.lakes / inside).rmdir()
        self.assertEqual(self.sql(LISTED), [("a",), ("lake",)])
        self.assertEqual([self.sql('DROP DATABASE "a.files"'), self.sql("DROP DATABASE a")], ["3D000", []])
        self.await_folders("lake", "a.files")
        self.assertTrue(data.exists())

    def test_rights_are_those_on_the_named_database(self):
        self.assertEqual(self.sql("CREATE DATABASE hidden"), [])
        self.assertEqual(self.sql(f"""CREATE USER admin SUPERUSER PASSWORD '{PASSWORD}';
            CREATE USER ana PASSWORD '{PASSWORD}'; GRANT reader ON DATABASE lake TO ana;
            GRANT writer ON DATABASE written TO ana; GRANT admin ON DATABASE own TO ana"""), [])
        expected = {"CREATE DATABASE other": "42501", "CREATE DATABASE hidden": "42501", "CREATE DATABASE written": [],
                    "CREATE DATABASE own": [], LISTED: [("lake",), ("own",), ("written",)],
                    "DROP DATABASE hidden": "42501", "DROP DATABASE IF EXISTS other": "42501",
                    "DROP DATABASE written": "42501"}
        self.assertEqual({text: self.sql(text, user="ana") for text in expected}, expected)
        with self.server.cursor(lake="own"):  # an admin of all lakes
            self.assertEqual(self.sql("DROP DATABASE own (FORCE)", user="ana"), "42501")
        self.assertEqual(self.sql("DROP DATABASE own", user="ana"), [])
        self.assertEqual(self.sql(LISTED), [("hidden",), ("lake",), ("written",)])
