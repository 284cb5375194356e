"""Renews the recordings in varve/ by running scenarios.py with a real DuckDB, through a proxy.

    VARVE=build/release/bin/varve DUCKDB=/path/to/duckdb python3 -m tests.server.replay.record [SCENARIO...]

A recording is saved only if its scenario passes and its replay passes.
"""

import bisect
import contextlib
import itertools
import re
import socket
import socketserver
import sys
import threading
import time

from tests.client.harness import Server
from tests.server.replay import transcript
from tests.server.replay.replay_test import Replay, replay
from tests.server.replay.scenarios import SCENARIOS

# These rows describe the server and change with its features. The recordings in postgres/ cover them.
ABOUT_THE_SERVER = re.compile(rb"\bpg_[a-z]+|\bversion\(\)|information_schema")


class Relay(socketserver.StreamRequestHandler):
    """One client connection. Each message is noted before it is forwarded, so the steps are in causal order."""

    disable_nagle_algorithm = True

    def handle(self):
        self.recorder, self.statement = self.server.recorder, b""
        self.number = next(self.recorder.connection_numbers)
        with socket.create_connection(("127.0.0.1", self.recorder.port)) as upstream:
            upstream.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self.recorder.note("connect", self.number)
            answers = threading.Thread(target=self.relay_answers, args=[upstream])
            answers.start()
            with contextlib.suppress(ConnectionError):
                self.relay_requests(upstream)
            self.recorder.note("close", self.number)
            with contextlib.suppress(OSError):
                upstream.shutdown(socket.SHUT_RDWR)
            answers.join()

    def relay_requests(self, upstream):
        for kind, body in transcript.messages(self.rfile, from_client=True):
            if kind in ("Q", "P"):
                self.statement = body
            self.recorder.note("send", self.number, kind, self.recorder.with_placeholders(body))
            upstream.sendall(transcript.frame(kind, body))

    def relay_answers(self, upstream):
        answer = []
        with contextlib.suppress(ConnectionError), upstream.makefile("rb") as stream:
            for kind, body in transcript.messages(stream):
                answer.append((kind, body))
                if kind in transcript.ENDS_ANSWER:
                    summary = transcript.summarize(answer, self.recorder.folder)
                    if ABOUT_THE_SERVER.search(self.statement):
                        del summary["rows"]
                    self.recorder.note("expect", self.number, summary)
                    self.wfile.write(b"".join(transcript.frame(*message) for message in answer))
                    answer = []
        with contextlib.suppress(OSError):
            self.connection.shutdown(socket.SHUT_RDWR)


class Recorder(Server):
    """A Server whose DuckDB shells connect through the proxy."""

    def __init__(self):
        super().__init__()
        self.steps, self.times, self.known_files = [], [], {}
        self.lock, self.connection_numbers = threading.Lock(), itertools.count(1)
        self.proxy = socketserver.ThreadingTCPServer(("127.0.0.1", 0), Relay)
        self.proxy.recorder = self
        threading.Thread(target=self.proxy.serve_forever, daemon=True).start()

    def __exit__(self, *error):
        super().__exit__(*error)
        self.proxy.shutdown()
        self.proxy.server_close()

    def conninfo(self, lake="lake"):
        return (f"host=127.0.0.1 port={self.proxy.server_address[1]} dbname={lake} user=duckdb "
                "sslmode=disable gssencmode=disable")

    def perform(self, method, *arguments):
        """Notes and performs an administrative step: a method of Replay."""
        self.note(method, *arguments)
        getattr(Replay(self), method)(*arguments)

    def note(self, *step):
        with self.lock:
            for each in [*(self.file_changes() if step[0] in ("send", "command") else []), step]:
                self.steps.append(each)
                self.times.append(time.time())

    def file_changes(self):
        before = self.known_files
        self.known_files = now = {str(file.relative_to(self.folder)): file.stat().st_size
                                  for file in self.folder.glob("*.files/**/*") if file.is_file()}
        if now != before:
            yield "files", dict(sorted(now.items() - before.items())), sorted(before.keys() - now.keys())

    def with_placeholders(self, body):
        def step_of(match):
            seconds = transcript.seconds_of(match[0])
            return f"${{TIME {bisect.bisect(self.times, seconds)}}}" if transcript.is_recent(seconds) else match[0]

        text = body.replace(bytes(self.folder), transcript.ROOT.encode()).decode("latin-1")
        return transcript.TIMESTAMP.sub(step_of, transcript.without_binary_times(text))


def main(names):
    if unknown := set(names) - set(SCENARIOS):
        sys.exit(f"unknown scenario {', '.join(unknown)}; choose from {', '.join(SCENARIOS)}")
    for name in names or SCENARIOS:
        with Recorder() as recorder:
            SCENARIOS[name](recorder)
            steps = list(recorder.steps)
        replay(steps)
        transcript.save(name, steps)
        print(f"{name}: {len(steps)} steps")


if __name__ == "__main__":
    main(sys.argv[1:])
