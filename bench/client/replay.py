"""A server that does no work: it repeats what Varve first answered to the same request. It shows a client's floor."""

import contextlib
import multiprocessing
import socket
from collections.abc import Iterator

from psycopg2.extensions import parse_dsn

READY_FOR_QUERY = b"Z\0\0\0\5I"
MOST_BYTES = 1 << 20


def _answer_of(server: socket.socket, request: bytes) -> bytes:
    server.sendall(request)
    answer = bytearray()
    while not answer.endswith(READY_FOR_QUERY) and (part := server.recv(MOST_BYTES)):
        answer += part
    return bytes(answer)


def _serve(listener: socket.socket, port: int) -> None:
    answers: dict[bytes, bytes] = {}
    with listener.accept()[0] as client, socket.create_connection(("127.0.0.1", port)) as server:
        client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        while request := client.recv(1 << 16):  # libpq sends a short request in one piece
            if request not in answers:
                answers[request] = _answer_of(server, request)
            client.sendall(answers[request])


@contextlib.contextmanager
def replaying(conninfo: str) -> Iterator[str]:
    """Gives a connection string, for one connection that repeats one query."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        port = int(parse_dsn(conninfo)["port"])
        process = multiprocessing.get_context("spawn").Process(target=_serve, args=(listener, port))
        process.start()
        try:
            yield f"{conninfo} port={listener.getsockname()[1]} sslmode=disable gssencmode=disable"
        finally:
            process.terminate()
            process.join()
