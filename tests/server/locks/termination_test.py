"""pg_terminate_backend ends a session and frees its locks, whatever the client has sent or does not read."""

import contextlib
import os
import socket
import struct
import time
import unittest

from tests.server.effects.fixture import ServerTest
from tests.server.locks.clients import Client

ENDLESS = "SELECT sum(a * b) FROM generate_series(1::int8, 2000000) a, generate_series(1::int8, 2000000) b"
INSERT = "INSERT INTO t VALUES (1)"


def message(kind, body):
    return kind + struct.pack("!I", len(body) + 4) + body


def simple(sql):
    return message(b"Q", sql.encode() + b"\0")


def extended(sql):
    return (message(b"P", b"\0" + sql.encode() + b"\0\0\0") + message(b"B", bytes(8)) + message(b"E", bytes(5))
            + message(b"S", b""))


class TerminationTest(ServerTest):
    def setUp(self):
        super().setUp()
        self.sql("CREATE TABLE t (n int)")

    @contextlib.contextmanager
    def terminated(self, requests, once_active=True):
        """Gives the socket of a session that had a lock and has sent the requests, once the lock is free."""
        client = Client(self.varve, dbname=self.database)
        with contextlib.closing(client.connection), socket.socket(fileno=os.dup(client.connection.fileno())) as raw:
            client("SELECT pg_advisory_lock(1)")
            raw.setblocking(True)
            raw.sendall(requests)
            state = f"SELECT state FROM pg_stat_activity WHERE pid = {client.pid}"
            while once_active and self.sql(state) != [("active",)]:
                time.sleep(0.01)
            if once_active:
                time.sleep(0.3)  # lets a large result fill the socket's buffers
            self.assertEqual(self.sql(f"SELECT pg_terminate_backend({client.pid})"), [(True,)])
            self.sql("SELECT pg_advisory_xact_lock(1)")
            yield raw

    def test_statements_sent_ahead_do_not_run(self):
        for requests in (simple(ENDLESS) + simple(INSERT), extended(ENDLESS) + extended(INSERT),
                         simple(ENDLESS) * 3, simple(f"{INSERT}; {ENDLESS}; {INSERT}")):
            with self.subTest(requests), self.terminated(requests) as raw:
                answers = raw.makefile("rb").read()
                self.assertIn(b"FATAL\0C57P01", answers)
                self.assertNotIn(b"57014", answers)
                self.assertEqual(self.sql("SELECT count(*) FROM t"), [(0,)])

    def test_a_statement_that_is_just_starting_ends(self):
        for _ in range(100):
            with self.terminated(simple(ENDLESS), once_active=False):
                self.assertEqual(self.sql("SELECT count(*) FROM pg_locks WHERE locktype = 'advisory'"), [(0,)])

    def test_with_a_timeout_it_returns_when_the_session_is_gone(self):
        for _ in range(20):
            client = Client(self.varve, dbname=self.database)
            with contextlib.closing(client.connection):
                client("SELECT pg_advisory_lock(1)")
                client.send(ENDLESS)
                self.assertEqual(self.sql(f"SELECT pg_terminate_backend({client.pid}, 100000)"), [(True,)])
                self.assertEqual(self.sql(f"SELECT pid FROM pg_stat_activity WHERE pid = {client.pid} "
                                          "UNION ALL SELECT pid FROM pg_locks WHERE locktype = 'advisory'"), [])
        self.assertEqual(self.sql(f"SELECT pg_terminate_backend({client.pid}, 100000)"), [(False,)])
        self.assertEqual(self.sql(f"SELECT pg_terminate_backend({client.pid}, -1)"), "22003")

    def test_a_client_that_does_not_read_ends(self):
        self.sql("CREATE TABLE large AS SELECT repeat('x', 1000) AS s FROM generate_series(1, 30000)")
        for query in ("SELECT * FROM large", "COPY large TO STDOUT"):
            with self.subTest(query), self.terminated(simple(f"BEGIN; {INSERT}; {query}; COMMIT")):
                self.assertEqual(self.sql("SELECT count(*) FROM t"), [(0,)])


if __name__ == "__main__":
    unittest.main()
