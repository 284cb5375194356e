"""A relay between one DuckDB and its server that breaks a chosen commit."""

import contextlib
import select
import socket
import threading
import time
from dataclasses import dataclass

KINDS = ["cut commit", "cut answer", "drop answer", "cut follow-up", "kill at commit", "kill at answer"]


@dataclass(frozen=True)
class Fault:
    kind: str
    delay: float  # until the client notices; others work on meanwhile
    messages: int  # that pass between the answer and the cut of a follow-up


class Relay:
    """Set `fault` to break the next commit of a snapshot; it is None again once that has happened."""

    def __init__(self, server_port, kill_server):
        self.server_port, self.kill_server = server_port, kill_server
        self.fault = None
        self.steps = 0  # that the client has finished; a follow-up is not cut in a later one
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port = self.listener.getsockname()[1]
        threading.Thread(target=self._accept, daemon=True).start()

    def close(self):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def _accept(self):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self._serve, args=(self.listener.accept()[0],), daemon=True).start()

    def _serve(self, client):
        with contextlib.suppress(OSError), client, socket.create_connection(("127.0.0.1", self.server_port)) as server:
            for end in (client, server):
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            has_snapshot = False
            for query in queries(client, server):
                is_commit = query.endswith(b"COMMIT\0")
                if has_snapshot and is_commit and self.fault:
                    fault, self.fault = self.fault, None
                    if self._break(fault, query, client, server):
                        return
                    has_snapshot = False
                    continue
                has_snapshot = b"ducklake_snapshot VALUES" in query or (has_snapshot and b"BEGIN" not in query)
                server.sendall(query)

    def _break(self, fault, commit, client, server):
        """Returns whether the connection is to be closed."""
        step = self.steps
        if fault.kind != "cut commit":
            server.sendall(commit)
        if fault.kind.endswith("answer"):
            server.recv(1 << 16)
        if fault.kind == "cut follow-up":
            for passed, query in enumerate(queries(client, server)):
                if self.steps == step and passed == fault.messages:
                    break
                server.sendall(query)
                if self.steps != step:
                    return False
        if fault.kind.startswith("kill"):
            self.kill_server()
        if fault.kind != "drop answer":
            server.close()
        time.sleep(fault.delay)
        return True


def queries(client, server):
    """Yields what the client sends, and passes the answers on, until either closes."""
    while True:
        source = select.select([client, server], [], [])[0][0]
        if not (data := source.recv(1 << 16)):
            return
        if source is client:
            yield data
        else:
            client.sendall(data)
