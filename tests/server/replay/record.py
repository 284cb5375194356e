"""Records what a DuckDB sends to PostgreSQL while it runs the SQL scripts in scripts/, for varve_replay.

    DUCKDB=/path/to/duckdb python3 -m tests.server.replay.record [SCRIPT...]

$DUCKDB is a shell with the ducklake and postgres extensions. The recording of scripts/NAME.sql is written to
postgres/duckdb20-NAME.jsonl.zst if that shell is DuckDB 2.0; recording.h describes the format. A script attaches
{conninfo} and keeps its files under /tmp/lake, which must not exist. Every statement must succeed.
"""

import contextlib
import json
import selectors
import shutil
import socket
import struct
import subprocess
import sys
import threading
import time
from pathlib import Path
from typing import Any

from tests.client.harness import program
from tests.server.effects.fixture import Session, postgres

FOLDER = Path(__file__).parent
DATA_PATH = Path("/tmp/lake")
Event = dict[str, Any]


def strings(body: bytes) -> list[str]:
    return [text.decode() for text in body.split(b"\0")]


def fields_of(kind: str, body: bytes) -> Event:
    """Returns what the replay needs in order to send a client's message again."""
    if kind == "Q":
        return {"sql": strings(body)[0]}
    if kind == "P" and body.endswith(bytes(3)):  # It declares no types of parameters.
        return dict(zip(("name", "sql"), strings(body)))
    if kind == "D":
        return {"what": chr(body[0]), "name": strings(body[1:])[0]}
    return {"hex": [body.hex()]} if body else {}


class Side:
    """Splits the bytes that one side of a connection sends into events."""

    def __init__(self, connection: int, is_client: bool, peer: socket.socket) -> None:
        self.connection, self.is_client, self.peer = connection, is_client, peer
        self.awaits_startup = is_client
        self.unread = bytearray()

    def take(self, data: bytes) -> list[Event]:
        self.unread += data
        events = []
        while len(self.unread) >= 5:
            start = 0 if self.awaits_startup else 1  # Only the startup message has no type.
            end = start + struct.unpack_from("!I", self.unread, start)[0]
            if end > len(self.unread):
                break
            kind, body = chr(self.unread[0]), bytes(self.unread[start + 4:end])
            del self.unread[:end]
            event = {"c": self.connection, "d": "F" if self.is_client else "B", "m": kind}
            if self.awaits_startup:
                words = strings(body[4:-2])
                events.append(event | {"m": "Startup", "params": dict(zip(words[::2], words[1::2]))})
                self.awaits_startup = False
            elif self.is_client:
                event |= fields_of(kind, body)
                reads_clock = any(call in event.get("sql", "") for call in ("NOW()", "clock_timestamp()"))
                events.append(event | {"t": round(time.time(), 6)} if reads_clock else event)
            elif kind in "ZG":  # The replay asks a live PostgreSQL, so it only needs to know when an answer ended.
                events.append(event)
        return events


def relay(listener: socket.socket, server: str, events: list[Event], is_over: threading.Event) -> None:
    """Passes connections on to the Unix socket `server`. It uses one thread, so that the events have one order."""
    with selectors.DefaultSelector() as selector:
        selector.register(listener, selectors.EVENT_READ)
        connections = 0
        while not is_over.is_set() or len(selector.get_map()) > 1:
            for key, _ in selector.select(0.1):
                if key.fileobj is listener:
                    connections += 1
                    client, upstream = listener.accept()[0], socket.socket(socket.AF_UNIX)
                    client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                    upstream.connect(server)
                    selector.register(client, selectors.EVENT_READ, Side(connections, True, upstream))
                    selector.register(upstream, selectors.EVENT_READ, Side(connections, False, client))
                elif key.fileobj.fileno() >= 0:
                    data = key.fileobj.recv(1 << 20)
                    events += key.data.take(data)
                    key.data.peer.sendall(data)
                    if not data:
                        for end in key.fileobj, key.data.peer:
                            selector.unregister(end)
                            end.close()


def record(script: Path, server: str) -> list[Event]:
    """Runs the script on a new database of the PostgreSQL that the connection string `server` names."""
    session = Session(server, dbname="postgres")
    with contextlib.closing(session.connection):
        if session(f"CREATE DATABASE {script.stem}") != []:
            raise RuntimeError(f"cannot create the database {script.stem}: {session.error}")
        upstream = f"{session.connection.info.host}/.s.PGSQL.{session.connection.info.port}"
    events: list[Event] = []
    is_over = threading.Event()
    with socket.create_server(("127.0.0.1", 0)) as listener:
        conninfo = (f"host=127.0.0.1 port={listener.getsockname()[1]} dbname={script.stem} user=varve "
                    "sslmode=disable gssencmode=disable")
        # With one thread, the client sends the same statements in the same order each time.
        text = "SET autoinstall_known_extensions = false; SET threads = 1;\n" + script.read_text()
        DATA_PATH.mkdir()
        proxy = threading.Thread(target=relay, args=(listener, upstream, events, is_over))
        proxy.start()
        try:
            subprocess.run([program("DUCKDB"), "-batch", "-bail", "-init", "/dev/null"], check=True, text=True,
                           input=text.replace("{conninfo}", conninfo), stdout=subprocess.DEVNULL)
        finally:
            is_over.set()
            proxy.join()
            shutil.rmtree(DATA_PATH)
    return events


def main(scripts: list[Path]) -> None:
    version = subprocess.check_output([program("DUCKDB"), "-version"], text=True)
    line = "".join(version.removeprefix("v").split(".")[:2])
    with postgres() as server:
        for script in scripts:
            lines = "".join(json.dumps(event) + "\n" for event in record(script, server))
            path = FOLDER / "postgres" / f"duckdb{line}-{script.stem}.jsonl.zst"
            path.write_bytes(subprocess.check_output(["zstd", "-19", "--quiet"], input=lines.encode()))


if __name__ == "__main__":
    main([Path(name) for name in sys.argv[1:]] or sorted((FOLDER / "scripts").glob("*.sql")))
