"""Keeps one server running for as long as a client is connected. Usage: _supervisor.py SOCKET PROGRAM CATALOG FLAG...

SOCKET is the descriptor of a listening socket, with the first client waiting. Each client gets one line of JSON. It
leaves by closing its end, which the kernel also does for a killed process. The last one sees our end close only when
the server has stopped. It also stops if its directory is moved or removed.

This file is run as a script, and imports nothing of its package.
"""

import contextlib
import ctypes
import json
import os
import selectors
import signal
import socket
import struct
import subprocess
import sys

PR_SET_PDEATHSIG = 1
prctl = ctypes.CDLL(None).prctl  # looked up before a fork


def is_same_user(connection: socket.socket) -> bool:
    """Anyone can bind or connect to an abstract socket."""
    credentials = struct.Struct("iII")
    _, user, _ = credentials.unpack(connection.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, credentials.size))
    return bool(user == os.geteuid())


def is_in_place(directory: int, path: str | os.PathLike[str]) -> bool:
    """Whether the open directory still has this path."""
    try:
        return os.path.samestat(os.fstat(directory), os.stat(path))
    except OSError as error:  # any other may pass, and the server refuses writes meanwhile
        return not isinstance(error, (FileNotFoundError, NotADirectoryError))


def stop_with_parent() -> None:
    prctl(PR_SET_PDEATHSIG, int(signal.SIGTERM))


class Server:
    """Started and ready, or else ended. `greeting` says which."""

    def __init__(self, program: str, catalog: str, *flags: str) -> None:
        logged = os.fstat(sys.stderr.fileno()).st_size
        self.process = subprocess.Popen(
            [program, "serve", f"--catalog={catalog}", "--listen=none", "--log-level=warn", *flags],
            stdout=subprocess.PIPE, preexec_fn=stop_with_parent)
        assert self.process.stdout is not None
        self.output = self.process.stdout
        self.is_ready = self.output.readline().startswith(b"ready")
        self.greeting: dict[str, object] = {"flags": flags}
        if not self.is_ready:
            self.greeting["exit_code"] = self.process.wait()
            self.greeting["error"] = os.pread(sys.stderr.fileno(), 1 << 16, logged).decode(errors="replace")

    def stop(self) -> None:
        self.process.terminate()
        self.process.communicate()


def admit(listener: socket.socket, server: Server) -> socket.socket | None:
    client, _ = listener.accept()
    if not is_same_user(client):
        client.close()
        return None
    with contextlib.suppress(ConnectionError):  # its end of file follows
        client.sendall(json.dumps(server.greeting).encode() + b"\n")
    return client


def supervise(listener: socket.socket, command: list[str]) -> None:
    catalog = command[1]
    directory = os.open(catalog, os.O_PATH)
    server = Server(*command)
    if not server.is_ready:
        admit(listener, server)
        return
    clients: dict[int, socket.socket] = {}
    selector = selectors.DefaultSelector()
    selector.register(listener, selectors.EVENT_READ)
    selector.register(server.output, selectors.EVENT_READ)
    while server.is_ready:
        events = selector.select(timeout=1)
        if not is_in_place(directory, catalog):
            server.stop()
            listener.close()
            return
        if not events:
            continue
        event, _ = events[0]
        if event.fileobj is listener:
            if client := admit(listener, server):
                clients[selector.register(client, selectors.EVENT_READ).fd] = client
        elif event.fd in clients:
            selector.unregister(event.fd)
            with clients.pop(event.fd):
                if not clients:
                    server.stop()
                    listener.close()
                    return
        elif not os.read(event.fd, 4096):  # the server has ended under its clients
            selector.unregister(event.fd)
            server.stop()
            print(f"the server ended with status {server.process.returncode}; restarting it", file=sys.stderr)
            server = Server(*command)
            selector.register(server.output, selectors.EVENT_READ)


if __name__ == "__main__" and os.fork() == 0:  # so that no client has to reap it
    supervise(socket.socket(fileno=int(sys.argv[1])), sys.argv[2:])
