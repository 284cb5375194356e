"""What ends a wait for a lock, what it costs, who may lock, and what is refused."""

import io
import os
import signal
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor

import psycopg2

from tests.client.harness import Server
from tests.server.effects.fixture import ServerTest
from tests.server.locks.clients import WAITS, Client, Group

TABLE = "CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 0), (2, 0)"
HOLD = "BEGIN; UPDATE t SET v = 1 WHERE id = 1; SELECT pg_advisory_lock(1)"
WAITERS = ["UPDATE t SET v = 2 WHERE id = 1", "SELECT * FROM t FOR SHARE", "INSERT INTO t VALUES (1, 0)",
           "LOCK t; SELECT 1", "SELECT pg_advisory_lock(1)", "DROP TABLE t"]


class WaitsTest(ServerTest):
    def setUp(self):
        super().setUp()
        self.sql(TABLE)
        self.group = Group(self.varve, dbname=self.database)
        self.addCleanup(self.group.close)
        self.a, self.b, self.c = self.group.clients.values()

    def await_waiters(self, count):
        while self.sql("SELECT count(*) FROM pg_locks WHERE NOT granted") != [(count,)]:
            self.a.pause()

    def test_timeouts_and_cancel_end_a_wait(self):
        self.a(HOLD)
        for text in WAITERS:
            with self.subTest(text):
                self.assertEqual(self.b(f"SET LOCAL lock_timeout = 1; {text}"),
                                 "55P03 canceling statement due to lock timeout")
                self.assertEqual(self.b(f"SET LOCAL statement_timeout = 50; {text}"),
                                 "57014 canceling statement due to statement timeout")
                self.assertEqual(self.group.step("b", text), {"b": WAITS})
                self.assertEqual(self.group.cancel("b"), {"b": "57014 canceling statement due to user request"})
        self.assertEqual(self.sql(f"SELECT mode FROM pg_locks WHERE pid = {self.b.pid}"), [])

    def test_a_waiter_that_ends_releases_its_locks(self):
        self.a(HOLD)
        for name, end in [("b", self.b.connection.close),
                          ("c", lambda: self.sql(f"SELECT pg_terminate_backend({self.c.pid})"))]:
            self.assertEqual(self.group.step(name, "BEGIN; SELECT pg_advisory_lock(2); DELETE FROM t"), {name: WAITS})
            end()
            del self.group.clients[name]
            self.assertEqual(self.sql("SELECT pg_advisory_xact_lock(2); UPDATE t SET v = 5 WHERE id = 2"), [])

    def test_waiters_hold_no_threads(self):
        self.a(HOLD)
        waiters = []
        for count in range(1, 101):
            waiters.append(Client(self.varve, dbname=self.database))
            self.addCleanup(waiters[-1].connection.close)
            waiters[-1].send("UPDATE t SET v = v + 1 WHERE id = 1")
            self.await_waiters(count)
        threads = len(os.listdir(f"/proc/{self.server.process.pid}/task"))
        self.a("COMMIT")
        self.assertEqual([waiter.answer() for waiter in waiters], ["UPDATE 1"] * 100)
        self.assertEqual(self.sql("SELECT v FROM t WHERE id = 1"), [(101,)])
        self.assertLess(threads, 100)

    def test_copy_waits_for_a_key(self):
        # Without its line break, the last row is read only when the data end.
        for end, rows, outcome in [("ROLLBACK", "3\n4\n5\n", 3), ("ROLLBACK", "3\n5\n4", 3),
                                   ("COMMIT", "3\n4\n", "23505")]:
            self.a("DELETE FROM t; COMMIT; BEGIN; INSERT INTO t VALUES (4)")
            cursor = self.connect(self.varve).connection.cursor()
            with ThreadPoolExecutor(1) as pool:
                copied = pool.submit(cursor.copy_expert, "COPY t (id) FROM STDIN", io.StringIO(rows))
                self.await_waiters(1)
                self.a(end)
                self.assertEqual(copied.exception().pgcode if copied.exception() else cursor.rowcount, outcome)
            self.assertEqual(self.sql("SELECT count(*) FROM t"), [(3 if outcome == 3 else 1,)])

    def test_busy_writers_lose_no_update_and_get_no_error(self):
        def work(_):
            sql = self.connect(self.varve)
            barrier.wait()
            return [sql(f"UPDATE t SET v = v + 1 WHERE id = 1; INSERT INTO t VALUES ({10 + i}, 1) "
                        "ON CONFLICT (id) DO UPDATE SET v = t.v + 1") or
                    sql(f"INSERT INTO t VALUES ({100 + i}, 1) ON CONFLICT (id) DO UPDATE SET v = t.v + 1")
                    for i in range(40)]

        barrier = threading.Barrier(6)
        with ThreadPoolExecutor(6) as pool:
            self.assertEqual(list(pool.map(work, range(6))), [[[]] * 40] * 6)
        self.assertEqual(self.sql("SELECT v, count(*) FROM t GROUP BY v ORDER BY v"), [(0, 1), (6, 80), (240, 1)])

    def test_a_large_change_locks_its_rows_and_no_others(self):
        self.a("INSERT INTO t SELECT g, 0 FROM generate_series(3, 20000) g; COMMIT; BEGIN; DELETE FROM t WHERE id > 1")
        self.assertEqual(self.b("INSERT INTO t VALUES (0, 0); UPDATE t SET v = 1 WHERE id = 1"), "UPDATE 1")
        self.assertEqual(self.b("SELECT id FROM t ORDER BY id FOR KEY SHARE SKIP LOCKED"), [(0,), (1,)])

    def test_ddl_and_readers_do_not_wait_for_each_other(self):
        self.a("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT * FROM t")
        self.assertEqual(self.b("BEGIN; DROP TABLE t"), "DROP TABLE")
        self.assertEqual(self.c("SELECT count(*) FROM t"), [(2,)])
        self.b("COMMIT")
        self.assertEqual(self.a("SELECT count(*) FROM t"), [(2,)])

    def test_an_idle_writer_of_a_lake_is_passed_only_under_snapshot_isolation(self):
        self.sql("CREATE TABLE ducklake_inlined_delete_1 (file_id bigint, row_id bigint, begin_snapshot bigint);"
                 "CREATE TABLE ducklake_inlined_delete_2 (LIKE ducklake_inlined_delete_1);"
                 "CREATE TABLE ducklake_inlined_delete_3 (LIKE ducklake_inlined_delete_1)")
        for table in 1, 2, 3:
            self.sql(f"INSERT INTO ducklake_inlined_delete_{table} VALUES (1, 1, 0)")
        begin, delete = "BEGIN ISOLATION LEVEL REPEATABLE READ;", "DELETE FROM ducklake_inlined_delete_{}".format
        locker = Client(self.varve, dbname=self.database)
        self.addCleanup(locker.connection.close)
        locker(f"{begin} SELECT * FROM ducklake_inlined_delete_3 FOR UPDATE; {delete(3)}")
        self.c(f"BEGIN; {delete(2)}")
        self.a(f"{begin} {delete(1)}; DELETE FROM t; DROP TABLE ducklake_inlined_delete_1")

        self.assertEqual(self.b(f"{begin} {delete(1)}"), "DELETE 1")  # by now all three have stalled
        for text in delete(2), delete(3), "DELETE FROM t":
            self.assertEqual(self.b(f"SAVEPOINT s; SET LOCAL lock_timeout = 1; {text}"),
                             "55P03 canceling statement due to lock timeout")
            self.b("ROLLBACK TO s")
        self.assertEqual(self.b("COMMIT"), "COMMIT")
        self.assertRegex(self.a("COMMIT"), "^40001 could not serialize access")

    def test_locks_stay_in_their_lake(self):
        self.sql(f"CREATE SCHEMA s; SET search_path = s; {TABLE}")
        self.a("BEGIN; LOCK t; SELECT pg_advisory_lock(1)")
        self.assertEqual(self.b("UPDATE s.t SET v = 1"), "UPDATE 2")
        other = self.connect(self.varve, dbname=self.database + "x")
        self.assertEqual(other(f"{TABLE}; SELECT count(*) FROM pg_locks WHERE pid <> pg_backend_pid()"), [(0,)])
        self.assertEqual(other("SELECT pg_try_advisory_lock(1)"), [(True,)])

    def test_what_cannot_be_locked_is_refused(self):
        self.sql("CREATE VIEW w AS SELECT * FROM t; CREATE VIEW l AS SELECT pg_advisory_lock(1)::text")
        self.a(HOLD)
        for text in ["SELECT * FROM w FOR UPDATE", "SELECT * FROM (SELECT * FROM t) s FOR UPDATE",
                     "SELECT * FROM pg_class FOR SHARE", "CREATE VIEW x AS SELECT * FROM t FOR UPDATE",
                     "SELECT (SELECT v FROM t WHERE id = o.id FOR UPDATE) FROM t o", "LOCK pg_class; SELECT 1"]:
            with self.subTest(text):
                self.assertEqual(self.sql(text), "0A000")


class OwnServerTest(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(Server())
        self.conninfo = f"host=127.0.0.1 port={self.server.port} dbname=lake"

    def test_the_server_stops_though_clients_wait(self):
        group = Group(self.conninfo, user="varve")
        self.addCleanup(group.close)
        group.step("a", f"{TABLE}; SELECT pg_advisory_lock(1)")
        self.assertEqual(group.step("b", "SELECT pg_advisory_lock(1)"), {"b": WAITS})
        self.assertEqual(self.server.stop(signal.SIGTERM), 0)

    def test_locks_need_rights(self):
        admin = Client(self.conninfo, user="admin", password="secret-1")
        self.addCleanup(admin.connection.close)
        admin(f"{TABLE}; COMMIT; CREATE USER admin SUPERUSER PASSWORD 'secret-1'; CREATE USER ana PASSWORD 'secret-2'")
        statements = ["LOCK t IN ACCESS SHARE MODE", "LOCK t IN ROW EXCLUSIVE MODE", "LOCK t IN SHARE MODE",
                      "SELECT 1 FROM t FOR KEY SHARE"]
        for allowed, grant in [(1, "GRANT reader TO ana"), (4, "GRANT writer TO ana")]:
            admin = Client(self.conninfo, user="admin", password="secret-1")
            self.addCleanup(admin.connection.close)
            self.assertEqual(admin(grant), "GRANT ROLE")
            ana = psycopg2.connect(self.conninfo, user="ana", password="secret-2")
            self.addCleanup(ana.close)
            for text in statements[:allowed]:
                ana.cursor().execute(text)
            for text in statements[allowed:]:
                ana.rollback()
                self.assertRaisesRegex(psycopg2.Error, "permission denied for table t|read-only transaction",
                                       ana.cursor().execute, text)
