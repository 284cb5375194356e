"""A server that does no work: it repeats what Varve first answered to the same request. It shows a client's floor."""

import contextlib
import multiprocessing
import re
import socket
import threading
from collections.abc import Iterator

from psycopg2.extensions import parse_dsn

READY_FOR_QUERY = b"Z\0\0\0\5"  # and the transaction's status
MOST_BYTES = 1 << 20
ALL_REQUESTS = rb""  # for one connection that repeats one query
SCANS = rb"(?s)Q....\s*COPY \("  # for a DuckDB that commits nothing


def _answer_of(server: socket.socket, request: bytes) -> bytes:
    server.sendall(request)
    answer = bytearray()
    while answer[-6:-1] != READY_FOR_QUERY and (part := server.recv(MOST_BYTES)):
        answer += part
    return bytes(answer)


def _converse(client: socket.socket, port: int, replayed: bytes, answers: dict[bytes, bytes]) -> None:
    with client, socket.create_connection(("127.0.0.1", port)) as server, contextlib.suppress(ConnectionError):
        client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        while request := client.recv(1 << 16):  # libpq sends a short request in one piece
            answer = answers.get(request) or _answer_of(server, request)
            client.sendall(answer)
            if re.match(replayed, request) and not answer.startswith(b"E"):
                answers[request] = answer


def _serve(listener: socket.socket, port: int, replayed: bytes) -> None:
    answers: dict[bytes, bytes] = {}
    while True:
        threading.Thread(target=_converse, args=(listener.accept()[0], port, replayed, answers)).start()


@contextlib.contextmanager
def replaying(conninfo: str, replayed: bytes) -> Iterator[str]:
    """Gives what to append to the connection string. Requests that do not match `replayed` are passed on."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        port = int(parse_dsn(conninfo)["port"])
        process = multiprocessing.get_context("spawn").Process(target=_serve, args=(listener, port, replayed))
        process.start()
        try:
            yield f"port={listener.getsockname()[1]} sslmode=disable gssencmode=disable"
        finally:
            process.terminate()
            process.join()
