"""The recordings in varve/: what a real DuckDB and `varve serve` exchanged, and what happened in between.

A recording is a zstd-compressed file with one JSON array per line: a method of Replay (replay_test.py) and its
arguments. Bytes are stored as Latin-1 text. ${ROOT} stands for the server's folder, and ${TIME n} for the time at
which step n began. ${NOW} is a clock reading in binary COPY data.
"""

import json
import re
import struct
import subprocess
import time
from datetime import datetime, timezone
from pathlib import Path

RECORDINGS = Path(__file__).resolve().parent / "varve"
ROOT = "${ROOT}"
NOW = "${NOW}"
TIMESTAMP = re.compile(r"\d{4}-\d\d-\d\d[ T]\d\d:\d\d:\d\d(\.\d+)?(\+00(:00)?)?")
UUID = re.compile(rb"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")
# ReadyForQuery and CopyInResponse: the server now waits for the client.
ENDS_ANSWER = "ZG"
BINARY_COPY_HEADER = b"PGCOPY\n\xff\r\n\0" + bytes(8)
POSTGRES_EPOCH = 946_684_800


def load(name):
    text = subprocess.check_output(["zstd", "-dc", RECORDINGS / f"{name}.jsonl.zst"])
    return [json.loads(line) for line in text.splitlines()]


def save(name, steps):
    text = "".join(json.dumps(step) + "\n" for step in steps)
    (RECORDINGS / f"{name}.jsonl.zst").write_bytes(subprocess.check_output(["zstd", "-19"], input=text.encode()))


def frame(kind, body):
    """A protocol message. The startup message has the kind ""."""
    return kind.encode() + struct.pack("!i", len(body) + 4) + body


def messages(stream, from_client=False):
    """Yields each message's kind and body until the connection closes."""
    size = 4 if from_client else 5
    while len(head := stream.read(size)) == size:
        yield head[:-4].decode(), stream.read(int.from_bytes(head[-4:]) - 4)
        size = 5


def seconds_of(timestamp):
    return datetime.fromisoformat(timestamp).replace(tzinfo=timezone.utc).timestamp()


def is_recent(seconds):
    """Whether a time was read from the clock during this run."""
    return abs(seconds - time.time()) < 3600


def is_recent_binary(value):
    return len(value) == 8 and is_recent(int.from_bytes(value) / 1e6 + POSTGRES_EPOCH)


def without_binary_times(text):
    """Replaces the clock readings in binary COPY data, each a field of eight bytes, by ${NOW}."""
    return re.sub("(?s)(?<=\0\0\0\x08).{8}",
                  lambda field: NOW if is_recent_binary(field[0].encode("latin-1")) else field[0], text)


def with_binary_times(text):
    return text.replace(NOW, struct.pack("!q", int((time.time() - POSTGRES_EPOCH) * 1e6)).decode("latin-1"))


def with_root(body, root):
    """Fills in ${ROOT}. Where it begins a field of binary COPY data, the field's length follows the folder's."""
    def field(match):
        path = bytes(root) + match[1]
        return struct.pack("!i", len(path)) + path

    body = re.sub(rb"(?s)\0\0\0." + re.escape(ROOT.encode()) + rb"([ -~]*)", field, body)
    return body.replace(ROOT.encode(), bytes(root))


def portable(value, root):
    """A value without what differs between runs: the folder, a catalog's UUID, and clock readings."""
    if UUID.fullmatch(value):
        return "${UUID}"
    if is_recent_binary(value):
        return "${TIME}"
    text = value.replace(bytes(root), ROOT.encode()).decode("latin-1")
    return "${TIME}" if TIMESTAMP.fullmatch(text) and is_recent(seconds_of(text)) else text


def rows_of(data, root):
    """Decodes DataRow bodies or binary COPY data, which lay out a row in the same way."""
    position = len(BINARY_COPY_HEADER) if data.startswith(BINARY_COPY_HEADER) else 0
    while position < len(data) and (count := struct.unpack_from("!h", data, position)[0]) >= 0:
        position += 2
        row = []
        for _ in range(count):
            (size,) = struct.unpack_from("!i", data, position)
            position += 4 + max(size, 0)
            row.append(None if size < 0 else portable(data[position - size:position], root))
        yield row


def summarize(answer, root):
    """What a client acts on: the rows in any order, the SQLSTATE of each error, and the transaction's state."""
    data = b"".join(body for kind, body in answer if kind in "Dd")
    return {"errors": [re.search(rb"\0C(\w{5})\0", body)[1].decode() for kind, body in answer if kind == "E"],
            "state": answer[-1][1].decode() if answer[-1][0] == "Z" else "copy",
            "rows": sorted(rows_of(data, root), key=repr)}
