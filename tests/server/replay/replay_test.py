"""Replays the recordings in varve/ against $VARVE, and requires the recorded answers.

DuckDB decides from these answers which files to delete and which rows to show. The scenario checked DuckDB's results
when it was recorded (record.py), so equal answers mean equal results, without a DuckDB.
"""

import contextlib
import re
import socket
import time
import unittest
from datetime import datetime, timezone

from tests.client.harness import TIMEOUT_SECONDS, Server
from tests.server.replay import transcript
from tests.server.replay.scenarios import SCENARIOS


class Mismatch(AssertionError):
    pass


class Replay:
    """Performs the steps of a recording, each of which names one of the methods after run()."""

    def __init__(self, server):
        self.server = server
        self.connections, self.statements, self.times = {}, {}, []
        self.is_stopping = False

    def run(self, steps):
        try:
            for method, *arguments in steps:
                self.times.append(datetime.now(timezone.utc).isoformat(" "))
                getattr(self, method)(*arguments)
        finally:
            for connection in list(self.connections):
                self.close(connection)

    def connect(self, connection):
        peer = socket.create_connection(("127.0.0.1", self.server.port), TIMEOUT_SECONDS)
        peer.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.connections[connection] = peer, peer.makefile("rb")

    def close(self, connection):
        for part in self.connections.pop(connection):
            part.close()

    def send(self, connection, kind, text):
        if self.is_stopping:
            time.sleep(0.05)  # without a pause, the server would never find the connection idle
        if kind in ("Q", "P"):
            self.statements[connection] = text
        text = re.sub(r"\$\{TIME (\d+)}", lambda match: self.times[int(match[1])], transcript.with_binary_times(text))
        body = transcript.with_root(text.encode("latin-1"), self.server.folder)
        # A server that is stopping may close the connection. If an answer is due, expect() reports that.
        with contextlib.suppress(ConnectionError):
            self.connections[connection][0].sendall(transcript.frame(kind, body))

    def expect(self, connection, expected):
        where = f"line {len(self.times)}: {self.statements.get(connection, 'login')}"
        answer = []
        for message in transcript.messages(self.connections[connection][1]):
            answer.append(message)
            if message[0] in transcript.ENDS_ANSWER:
                break
        else:
            raise Mismatch(f"{where}\nthe server closed the connection: {answer}")
        found = transcript.summarize(answer, self.server.folder)
        for aspect, value in expected.items():
            if found[aspect] != value:
                errors = "".join(f"\n{body}" for kind, body in answer if kind == "E")
                raise Mismatch(f"{where}\nrecorded {aspect}: {value}\nreplayed {aspect}: {found[aspect]}{errors}")

    def files(self, created, deleted):
        """Mirrors the client's files, by name and size, because some operations check that a file exists."""
        for name, size in created.items():
            file = self.server.folder / name
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_bytes(bytes(size))
        for name in deleted:
            (self.server.folder / name).unlink()

    def command(self, lake, *words):
        self.server.varve(*(word.replace(transcript.ROOT, str(self.server.folder)) for word in words), lake=lake)

    def begin_shutdown(self):
        """Sends SIGTERM and waits until the server logs that it has received it."""
        self.is_stopping = True
        before = self.server.log()
        self.server.process.terminate()
        while self.server.log() == before and self.server.process.poll() is None:
            time.sleep(0.01)

    def restart(self):
        """Completes begin_shutdown()."""
        self.server.process.wait(TIMEOUT_SECONDS)
        self.server.start()
        self.is_stopping = False


def replay(steps, environment=None):
    with Server(environment=environment) as server:
        Replay(server).run(steps)


class ReplayTest(unittest.TestCase):
    def test_answers_are_as_recorded(self):
        for name in SCENARIOS:
            with self.subTest(name):
                replay(transcript.load(name))

    def test_a_disabled_file_rule_is_noticed(self):
        for rule, name in [("hide", "undrop_then_checkpoint"), ("keeper", "origin_replaces_delete_file"),
                           ("skip", "pin_then_expiring_checkpoint")]:
            with self.subTest(rule), self.assertRaises(Mismatch):
                replay(transcript.load(name), {"VARVE_TEST_DISABLE_FILE_RULE": rule})


if __name__ == "__main__":
    unittest.main()
