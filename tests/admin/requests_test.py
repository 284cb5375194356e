"""An operation runs exactly once, and not at all for a request that is malformed or only describes it."""

import io
import signal
import subprocess
import unittest
from concurrent.futures import ThreadPoolExecutor

import psycopg2

from fixture import VARVE, LakeTest, varve

# Fewer than start a background compaction (kManyChangedRows), whose commits would move varve.csn.
MANY_ROWS = "INSERT INTO ducklake_tag SELECT 4, 60, 61, 'k' || n, '' FROM generate_series(1, 30000) n"


class RequestsTest(LakeTest):
    def setUp(self):
        super().setUp()
        self.catalog = self.lake()
        self.server = self.serve(f"--catalog={self.catalog}")

    def audit(self):
        return self.server.sql("SELECT action, object FROM varve.audit")

    def test_the_statements_of_postgres_query_run_it_once(self):
        output = io.StringIO()
        with self.server.cursor() as cursor:
            cursor.execute("BEGIN ISOLATION LEVEL REPEATABLE READ; PREPARE p AS SELECT * FROM varve.pin('p')")
            self.assertEqual(self.audit(), [])
            cursor.copy_expert("COPY (SELECT snapshot, name FROM (SELECT * FROM varve.pin('p')) q) TO STDOUT", output)
        self.assertEqual(output.getvalue(), "93\tp\n")
        self.assertEqual(self.server.sql("SELECT count(*), max(u.snapshot) FROM varve.unpin('p') u"), [(1, 93)])
        self.assertEqual(self.audit(), [("pin", "p"), ("unpin", "p")])

    def test_statements_that_change_nothing(self):
        wrapped = "SELECT * FROM (SELECT * FROM varve.pin('p')) q"
        for statement, answer in {
            f"{wrapped} LIMIT 0": [],
            f"{wrapped} WHERE 1 = 0": "0A000",
            f"{wrapped}, ducklake_table": "0A000",
            f"EXPLAIN {wrapped}": "0A000",
            f"CREATE VIEW v AS {wrapped}": "0A000",
            f"BEGIN READ ONLY; {wrapped}": "25006",
            f"BEGIN; DELETE FROM ducklake_tag; {wrapped}": "25001",
            "BEGIN; CALL varve.pin('p')": "25001",
            "SELECT nothing FROM varve.pin('p')": "42703",
            "SELECT * FROM varve.pin('p', dry_run => NULL)": "42883",
            "SELECT * FROM varve.pin('p', 'q')": "42883",
            "SELECT * FROM varve.pin('p', lease => 2)": "22023",
            "SELECT * FROM varve.pin('p', metadata_schema => 'nothing')": "3F000",
            "SELECT * FROM varve.user_add('ana', password => 'literal')": "22023",
            "COPY (SELECT varve.command('expire', '40')) TO STDOUT": "22023",
        }.items():
            with self.subTest(statement):
                self.assertEqual(self.server.sql(statement), answer)
        self.assertEqual(self.audit(), [])

    def test_http_refuses_what_it_does_not_know(self):
        for path, body, cause in [
            ("lake/undrop", {"name": "gone.t", "dry-run": True}, "did you mean 'dry_run'"),
            ("lake/undrop", {"name": "gone.t", "dry_run": 1}, "expected true or false"),
            ("lake/undrop", {"name": "gone.t", "dry_run": "yes"}, "expected true or false"),
            ("lake/undrop", '{"name": "gone.t", "dry_run": true, "dry_run": false}', "repeated"),
            ("lake/undrop?dry_run=true", {"name": "gone.t"}, "unknown query parameter 'dry_run'"),
            ("lake/pin", {"name": "p", "dry_run": True}, "no argument dry_run"),
            ("lake/pin", {"name": ["p"]}, "expected a string"),
            ("lake/pin", {"name": "p", "snapshot": 1.5}, "expected a snapshot id"),
            ("lake/pin", {"name": "p", "snapshot": 1, "at": 2}, "each argument once"),
            ("lake/pin", {"": "p"}, "no name"),
            ("lake/pin", {}, "needs the name"),
            ("lake/pin", '{"name":' + "[" * 30000 + "]" * 30000 + "}", "nested too deeply"),
            ("lake/tables?snapshot=3", None, "unknown query parameter 'snapshot'"),
            ("lakes?at=3", None, "unknown query parameter 'at'"),
        ]:
            status, answer = self.server.api(path, body)
            self.assertEqual(status, 400, answer)
            self.assertIn(cause, answer["error"])
        self.assertEqual(self.audit(), [])

    def test_http_keeps_its_released_spellings(self):
        _, answer = self.server.api("lake/restore", {"name": "sales.customers", "to": "90", "dry_run": "true",
                                                     "metadata_only": "true"})
        self.assertEqual(answer["rows"][0], {"relation": "ducklake_data_file", "added": "1", "ended": "1"})
        self.assertEqual(self.server.api("lake/pin", {"name": "p", "snapshot": 60})[1],
                         {"message": "'p' holds snapshot 60",
                          "rows": [{"name": "p", "kind": "pin", "snapshot": 60, "expires": None}]})
        self.assertEqual(self.audit(), [("pin", "p")])

    def test_an_unknown_ref_reaches_no_lake(self):
        self.lake("lakes/lake")
        stored = self.lake("lakes/lake@old")
        folder = self.serve(f"--lakes={stored.parent}")
        for server in (self.server, folder):
            for name in ("lake@old", "lake@ci/pr-12", "lake@", "@"):
                self.assertRaisesRegex(psycopg2.OperationalError, "does not exist", server.sql, "SELECT 1", lake=name)
                self.assertIn("does not exist", varve("pin", "p", f"{server.flag}/{name}").stderr)
                self.assertEqual(server.api(f"{name}/pin", {"name": "p"})[0], 404)
        self.assertIn("lake@old is not served", folder.startup_log)
        self.must("pin", "p", f"--catalog={stored}")
        self.assertEqual(folder.sql("SELECT name FROM varve.pins"), [])

    def test_concurrent_callers_keep_their_names(self):
        def pin(user):
            return self.server.sql(";".join(f"CALL varve.pin('{user}-{n}')" for n in range(40)), user=user)
        with ThreadPoolExecutor(6) as pool:
            self.assertEqual(list(pool.map(pin, "abcdef")), [[]] * 6)
        self.assertEqual({(name[0], actor) for name, actor in self.server.sql("SELECT object, actor FROM varve.audit")},
                         {(user, f"{user}@127.0.0.1") for user in "abcdef"})

    def test_a_statement_timeout_cancels_long_operations(self):
        self.server.sql(MANY_ROWS)
        before = self.server.sql("SHOW varve.csn")
        for call in ("flush()", "repair('tag')", "heal()"):
            self.assertEqual(self.server.sql(f"SET statement_timeout = 1; CALL varve.{call}"), "57014", call)
        self.assertEqual(self.server.sql("SHOW varve.csn"), before)

    def test_ctrl_c_cancels_an_excision_that_can_then_be_resumed(self):
        self.assertEqual(self.server.sql(MANY_ROWS), [])
        flag = f"--catalog={self.catalog}"
        self.must("gc", "apply", "--keep-last=1", flag)
        before = self.server.sql("SHOW varve.csn")
        with subprocess.Popen([VARVE, "excise", "apply", "--step-rows=1", flag]) as command:
            while self.server.sql("SHOW varve.csn") == before:
                self.assertIsNone(command.poll())
            command.send_signal(signal.SIGINT)
        self.assertEqual(command.returncode, 8)
        self.assertIn("this includes an interrupted earlier run", self.must("excise", "apply", flag))


if __name__ == "__main__":
    unittest.main()
