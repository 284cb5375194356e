"""A ModelClient whose files are real Parquet, written and read by the DuckDB library of the build."""

import base64
import ctypes
import json
import struct
import threading
import uuid
import zlib

from duckdb_script import LIBRARIES
from model_client import ModelClient

ROW_ID, SNAPSHOT = "_ducklake_internal_row_id", "_ducklake_internal_snapshot_id"


class DuckDb:
    def __init__(self):
        self._library, self._lock = ctypes.CDLL(str(LIBRARIES / "libduckdb.so")), threading.Lock()
        self._library.duckdb_value_varchar.restype = self._library.duckdb_result_error.restype = ctypes.c_char_p
        database, self._connection = ctypes.c_void_p(), ctypes.c_void_p()
        assert self._library.duckdb_open(None, ctypes.byref(database)) == 0
        assert self._library.duckdb_connect(database, ctypes.byref(self._connection)) == 0
        self.sql("SET TimeZone = 'UTC'; SET threads = 1; SET force_mbedtls_unsafe = true")

    def sql(self, text):
        """Rows of texts. Nested values must be cast to VARCHAR."""
        library, result = self._library, (ctypes.c_uint64 * 6)()
        with self._lock:
            failed = library.duckdb_query(self._connection, text.encode(), result)
            assert not failed, library.duckdb_result_error(result)
            rows = [[library.duckdb_value_varchar(result, ctypes.c_uint64(column), ctypes.c_uint64(row))
                     for column in range(library.duckdb_column_count(result))]
                    for row in range(library.duckdb_row_count(result))]
            library.duckdb_destroy_result(result)
        return [tuple(None if value is None else value.decode() for value in row) for row in rows]


DUCKDB = DuckDb()


def deletion_vector(positions):
    """One bitmap with one array container."""
    body = b"\xd1\xd3\x39\x64" + struct.pack(f"<QIIIHHI{len(positions)}H", 1, 0, 12346, 1, 0, len(positions) - 1, 16,
                                             *sorted(positions))
    return struct.pack(">I", len(body)) + body + struct.pack(">I", zlib.crc32(body))


def deletion_vectors(deletes):
    """A bare vector, or a Puffin file with one for each snapshot."""
    if None in deletes.values():
        return deletion_vector(deletes)
    file, blobs = b"PFA1", []
    for snapshot in sorted(set(deletes.values())):
        vector = deletion_vector([position for position, since in deletes.items() if since <= snapshot])
        blobs.append({"type": "deletion-vector-v1", "offset": len(file), "length": len(vector),
                      "properties": {"ducklake-snapshot-id": str(snapshot)}})
        file += vector
    footer = json.dumps({"blobs": blobs}).encode()
    return file + b"PFA1" + footer + struct.pack("<II", len(footer), 0) + b"PFA1"


class ParquetClient(ModelClient):
    def on(self, ref=None, **login):
        client = super().on(ref, **login)
        return type(self)(self.server, self.data_path, self.contents, **client.login)

    def encryption(self, name, separator):
        key = self.key_of(name)
        return f", encryption_config {separator} {{footer_key_value: from_base64('{key}')}}" if key else ""

    def write(self, contents, kind="parquet"):
        name = f"ducklake-{uuid.uuid4()}.{kind}"
        self.folder.mkdir(parents=True, exist_ok=True)
        if kind == "puffin":
            (self.folder / name).write_bytes(deletion_vectors(contents))
            self.contents[name] = contents
            return name
        if isinstance(contents, dict):
            columns, ids = "'' AS file_path, a::BIGINT AS pos", "file_path: 2147483646, pos: 2147483645"
            rows = sorted(contents.items())
        else:
            columns, ids, rows = "a::INTEGER AS i", "i: 1", contents
            if rows[0][1] is not None:
                columns, ids = f"{columns}, a::BIGINT AS {ROW_ID}", f"{ids}, {ROW_ID}: 2147483540"
        if rows[0][1] is not None:
            columns, ids = f"{columns}, b::BIGINT AS {SNAPSHOT}", f"{ids}, {SNAPSHOT}: 2147483539"
        values = ", ".join(f"({a}, {b or 0})" for a, b in rows)
        DUCKDB.sql(f"COPY (SELECT {columns} FROM (VALUES {values}) AS v(a, b)) TO '{self.folder / name}'"
                   f" (FIELD_IDS {{{ids}}}{self.encryption(name, '')})")
        return name

    def open(self, name):
        assert (self.folder / name).exists(), f"{name} was deleted"
        if name not in self.contents:
            file = f"read_parquet('{self.folder / name}'{self.encryption(name, '=')})"
            names = [row[0] for row in DUCKDB.sql(f"DESCRIBE FROM {file}")]
            rows = DUCKDB.sql(f"SELECT {'pos' if 'pos' in names else 'i'}, {SNAPSHOT if SNAPSHOT in names else 'NULL'},"
                              f" {f'{ROW_ID} = i' if ROW_ID in names else 'true'} FROM {file}")
            assert all(keeps_id == "true" for *_, keeps_id in rows), f"{name} has changed a row id"
            pairs = [(int(value), snapshot and int(snapshot)) for value, snapshot, _ in rows]
            self.contents[name] = dict(pairs) if "pos" in names else pairs
        return self.contents[name]


class EncryptingClient(ParquetClient):
    """Reads no Parquet file that is not encrypted."""

    def key_of(self, name):
        # Without a snapshot column, the server would take this for a search for orphans.
        stored = self.query(" UNION ".join(f"SELECT encryption_key FROM ducklake_{kind}_file WHERE path = '{name}'"
                                           " AND begin_snapshot >= 0" for kind in ("data", "delete")))
        assert stored != [(None,)], f"{name} has no key"
        return stored[0][0] if stored else base64.b64encode(name[:16].encode()).decode()
