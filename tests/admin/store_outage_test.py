"""The documented connection string, when servers lose the object store."""

import contextlib
import os
import re
import socket
import socketserver
import threading
import unittest
from unittest import mock

import psycopg2
from fixture import ROOT
from operated import OperationTest, free_port, frozen, wait

DOCUMENTED = re.search(r"dbname=lake [^']+", (ROOT / "docs/replication.md").read_text())[0]


class Relay(socketserver.ThreadingTCPServer):
    """One server's way to the store."""

    daemon_threads = True

    def __init__(self, port):
        super().__init__(("127.0.0.1", 0), None)
        self.port, self.is_cut = port, False

    def copy(self, source, target):
        with contextlib.suppress(OSError):
            while (data := source.recv(1 << 16)) and not self.is_cut:
                target.sendall(data)
        with contextlib.suppress(OSError):
            target.shutdown(socket.SHUT_RDWR)

    def finish_request(self, request, _):
        with socket.create_connection(("127.0.0.1", self.port)) as store:
            threading.Thread(target=self.copy, args=(store, request), daemon=True).start()
            self.copy(request, store)


class StoreOutageTest(OperationTest):
    def start(self, name):
        relay = self.enterContext(Relay(int(os.environ["AWS_ENDPOINT_URL"].rsplit(":", 1)[1])))
        threading.Thread(target=relay.serve_forever, daemon=True).start()
        self.addCleanup(relay.shutdown)
        with mock.patch.dict(os.environ, AWS_ENDPOINT_URL=f"http://127.0.0.1:{relay.server_address[1]}"):
            server = self.serve(f"--catalog={self.folder / name}", "--store=s3://bucket/lake", "--take-over-after=5s",
                                f"--listen=127.0.0.1:{free_port()}")
        server.relay = relay
        return server

    def setUp(self):
        super().setUp()
        self.s3 = self.start_s3()
        self.a = self.start("a")
        self.assertEqual(self.a.sql("CREATE TABLE t AS SELECT 1 AS n"), [])
        self.b = self.start("b")
        wait(lambda: f"127.0.0.1:{self.b.port}" in str(self.a.sql("TABLE varve.health")), "a known standby")

    def run_on_primary(self, statement):
        """Returns the port that libpq chose, and the rows."""
        with contextlib.closing(psycopg2.connect(
                f"host=127.0.0.1,127.0.0.1 port={self.a.port},{self.b.port} {DOCUMENTED}")) as connection:
            connection.autocommit = True
            cursor = connection.cursor()
            cursor.execute(statement)
            return connection.info.port, cursor.fetchall()

    def test_reads_go_on_until_another_server_takes_over(self):
        self.a.relay.is_cut = self.b.relay.is_cut = True
        self.assertEqual(self.a.sql("INSERT INTO t VALUES (2)"), "58030")
        wait(lambda: "no longer writing" in self.a.log())
        wait(lambda: self.run_on_primary("TABLE t") == (self.a.port, [(1,)]), "a read")
        with self.assertRaisesRegex(psycopg2.OperationalError, "nothing was committed"):
            self.run_on_primary("INSERT INTO t VALUES (3)")
        self.assertFalse(self.a.is_writer())

        self.b.relay.is_cut = False
        wait(lambda: self.run_on_primary("TABLE t")[0] == self.b.port, "a failover")
        self.assertEqual(self.run_on_primary("INSERT INTO t VALUES (4) RETURNING n"), (self.b.port, [(4,)]))
        self.a.relay.is_cut = False
        wait(lambda: self.a.numbers() == [(1,), (4,)])

    def test_an_idle_writer_without_the_store_sends_clients_to_its_successor(self):
        self.a.relay.is_cut = True
        wait(lambda: self.b.sql("INSERT INTO t VALUES (2)") == [], "a failover")
        wait(lambda: self.run_on_primary("TABLE t ORDER BY n") == (self.b.port, [(1,), (2,)]))

    def test_health_has_no_gap_while_the_writer_steps_down(self):
        self.a.relay.is_cut = self.b.relay.is_cut = True
        answers = []

        def has_stepped_down():
            for _ in range(50):
                answers.append(self.a.sql("SELECT about FROM varve.health"))
            return "follower" in str(self.a.sql("TABLE varve.health"))

        insert = threading.Thread(target=self.a.sql, args=["INSERT INTO t VALUES (2)"])
        insert.start()
        wait(has_stepped_down)
        insert.join()
        self.assertNotIn([], answers)

    def test_a_standby_that_has_stopped_is_no_obstacle(self):
        self.b.stop()
        wait(lambda: f"127.0.0.1:{self.b.port}" not in str(self.a.sql("TABLE varve.health")))
        self.a.relay.is_cut = True
        self.assertEqual(self.a.sql("INSERT INTO t VALUES (2)"), "58030")
        wait(lambda: "no longer writing" in self.a.log())
        wait(lambda: self.run_on_primary("TABLE t") == (self.a.port, [(1,)]), "a read")

    def test_a_frozen_writer_is_passed_over(self):
        with frozen(self.a.process):
            wait(lambda: self.run_on_primary("INSERT INTO t VALUES (2) RETURNING n") == (self.b.port, [(2,)]))
        wait(lambda: self.a.numbers() == [(1,), (2,)] and not self.a.is_writer())

    def test_shutdown_does_not_wait_for_the_store(self):
        with frozen(self.s3):
            self.a.process.terminate()
            self.assertEqual(self.a.process.wait(), 0)
            wait(lambda: "giving up on the object store" in self.a.log())
        wait(self.b.is_writer)
        self.assertEqual(self.b.numbers(), [(1,)])


if __name__ == "__main__":
    unittest.main()
