"""A folder of lakes with a store: followers, promotion, and failover after a crash."""

import os
import shutil
import time
import unittest
from functools import partial
from unittest import mock

import psycopg2
from fixture import PASSWORD, LakeTest, varve

READ_ONLY = "25006"


def wait(condition):
    until = time.monotonic() + 120
    while True:
        try:
            if condition():
                return
        except psycopg2.Error:  # a demoted server closes its connections
            pass
        assert time.monotonic() < until, "the condition never held"
        time.sleep(0.1)


class SharedLakesTest(LakeTest):
    @classmethod
    def setUpClass(cls):
        pass

    def setUp(self):
        super().setUp()
        self.enterContext(mock.patch.dict(os.environ, XDG_CACHE_HOME=str(self.folder / "cache")))
        self.url = f"file:{self.folder}/store"

    def replica(self, name, *flags):
        return self.serve(f"--lakes={self.folder / name}", f"--store={self.url}", *flags)

    def standby(self, server, *lakes):
        return {server.sql("SHOW in_hot_standby", lake=lake)[0][0] for lake in lakes}

    def numbers(self, server, lake, table="t"):
        self.assertIsInstance(server.sql("CALL varve.wait_for()", lake=lake), list)
        return [n for n, in server.sql(f"SELECT n FROM {table} ORDER BY n", lake=lake)]

    def test_all_lakes_follow_and_fail_over_together(self):
        self.must("user", "add", "admin", "--role=admin", f"--lakes={self.folder}/a")
        self.must("init", f"--catalog={self.folder}/a/old")
        first = self.replica("a")
        second = self.replica("b", "--follow")
        self.assertEqual(second.api("lakes"), (200, ["old"]))
        self.assertEqual(first.sql("CREATE TABLE t (n int); INSERT INTO t VALUES (1)", lake="old"), [])

        # libpq passes over the follower, and the writer creates the lake.
        with psycopg2.connect(host="127.0.0.1,127.0.0.1", port=f"{second.port},{first.port}", dbname="new",
                              user="admin", password=PASSWORD, target_session_attrs="read-write") as connection:
            connection.cursor().execute("CREATE TABLE t (n int); INSERT INTO t VALUES (10)")
        connection.close()
        self.assertEqual(first.sql("CREATE SCHEMA s", lake="new"), [])
        self.assertEqual(first.sql("CREATE TABLE s.t (n int)", lake="new"), [])
        wait(lambda: second.api("lakes") == (200, ["new", "old"]))
        self.assertEqual(self.numbers(second, "new"), [10])
        self.assertEqual(second.sql("INSERT INTO t VALUES (0)", lake="new"), READ_ONLY)
        with self.assertRaisesRegex(psycopg2.OperationalError, "this server is a follower"):
            second.sql("SELECT 1", lake="absent")

        # A promotion through one lake covers all, and the users.
        self.assertEqual(second.sql("CALL varve.promote()", lake="old"), [])
        self.assertEqual(self.standby(second, "old", "new"), {"off"})
        self.assertEqual(second.sql("INSERT INTO t VALUES (11)", lake="new"), [])
        self.assertEqual(second.sql("INSERT INTO s.t VALUES (20)", lake="new"), [])
        self.assertEqual(second.sql(f"CREATE USER ana PASSWORD '{PASSWORD}'", lake="new"), [])
        self.assertIn(first.sql("INSERT INTO t VALUES (0)", lake="old"), ("40001", READ_ONLY, "57P01", None))
        wait(lambda: self.standby(first, "old", "new") == {"on"})
        wait(lambda: self.numbers(first, "new") == [10, 11])
        wait(lambda: first.sql("SELECT 1", user="ana", lake="new") == [(1,)])
        first.kill()

        # A server with an empty directory finds everything, and takes over from a writer that crashed.
        third = self.replica("c", "--follow", "--take-over-after=1s")
        self.assertEqual(third.api("lakes"), (200, ["new", "old"]))
        second.kill()
        wait(lambda: self.standby(third, "old") == {"off"})
        self.assertEqual(self.standby(third, "new"), {"off"})
        self.assertEqual(third.sql("INSERT INTO t VALUES (2)", lake="old"), [])
        self.assertEqual(third.sql("INSERT INTO s.t VALUES (21)", lake="new"), [])
        self.assertEqual(third.sql("CREATE TABLE t (n int); INSERT INTO t VALUES (30)", lake="late"), [])

        second = self.replica("b", "--follow")
        self.assertEqual([self.numbers(second, lake) for lake in ("old", "new", "late")], [[1, 2], [10, 11], [30]])
        self.assertEqual(self.numbers(second, "new", "s.t"), [20, 21])
        stored = self.must("sql", "--format=csv", "-c", "SELECT sum(n) AS n FROM t", f"--catalog={self.url}/new")
        self.assertEqual(stored, "n\n21\n")
        self.assertIn("ana", self.must("user", "list", f"--catalog={self.url}/.users").split())

    def test_restart_move_and_removal(self):
        server = self.replica("a")
        for lake in "kept", "gone":
            self.assertEqual(server.sql("CREATE TABLE t (n int); INSERT INTO t VALUES (1)", lake=lake), [])
        with self.assertRaisesRegex(psycopg2.OperationalError, "reserved for working directories"):
            server.sql("SELECT 1", lake="kept.loading")
        server.kill()
        shutil.rmtree(self.folder / "store/gone")
        shutil.move(self.folder / "a/gone", self.folder / "a/gone.aside-20260101T000000")
        server = self.replica("a")
        self.assertEqual(server.api("lakes"), (200, ["kept"]))
        self.assertEqual(server.sql("INSERT INTO t VALUES (2)", lake="kept"), [])
        server.kill()

        serve = partial(varve, "serve", "--listen=127.0.0.1:0", timeout=120)
        self.url = f"file:{self.folder}/other"
        refused = serve(f"--lakes={self.folder}/a", f"--store={self.url}")
        self.assertIn("--new-log", refused.stderr)
        self.replica("a", "--new-log")
        self.assertEqual(self.numbers(self.replica("b", "--follow"), "kept"), [1, 2])

        refused = serve(f"--lakes={self.folder}/c", f"--store={self.url}/kept")
        self.assertIn("holds a single lake", refused.stderr)


if __name__ == "__main__":
    unittest.main()
