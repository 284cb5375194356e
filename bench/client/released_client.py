"""What DuckDB 2.0.1 sends to the catalog for one read and for one insert, rendered from its sources."""

import contextlib
import ctypes
import ctypes.util
import io
import weakref
from collections import Counter
from collections.abc import Callable, Iterator

import psycopg2

from . import file_lists
from .lakes import SMALL, TIME_COLUMN

BEGIN = "BEGIN TRANSACTION ISOLATION LEVEL REPEATABLE READ"
NEWEST_SNAPSHOT = """SELECT snapshot_id, schema_version, next_catalog_id, next_file_id,
      (SELECT MAX(value) FROM "public".ducklake_metadata WHERE key = 'version') AS version
    FROM "public".ducklake_snapshot WHERE snapshot_id = (SELECT MAX(snapshot_id) FROM "public".ducklake_snapshot)"""
STATISTICS = """SELECT table_id, column_id, record_count, next_row_id, file_size_bytes, contains_null, contains_nan,
      min_value, max_value, extra_stats
    FROM "public".ducklake_table_stats LEFT JOIN "public".ducklake_table_column_stats USING (table_id)
    ORDER BY table_id ASC NULLS LAST"""
COPY_HEADER_BYTES = 19
INLINED_TABLE = f'"public".ducklake_inlined_data_{SMALL}_{SMALL}'

Row = tuple[bytes | None, ...]


class Describer:
    """Prepares and describes statements on a connection of psycopg2, which has no function for that."""

    COMMAND_OK = 1

    def __init__(self, connection: int | None) -> None:
        # The copy that psycopg2 has loaded.
        self._libpq = ctypes.CDLL(ctypes.util.find_library("pq"))
        self._libpq.PQprepare.restype = self._libpq.PQdescribePrepared.restype = ctypes.c_void_p
        self._libpq.PQfname.restype = self._libpq.PQerrorMessage.restype = ctypes.c_char_p
        self._connection = ctypes.c_void_p(connection)

    @contextlib.contextmanager
    def _checked(self, address: int) -> Iterator[ctypes.c_void_p]:
        result = ctypes.c_void_p(address)
        try:
            if self._libpq.PQresultStatus(result) != self.COMMAND_OK:
                raise RuntimeError(self._libpq.PQerrorMessage(self._connection).decode())
            yield result
        finally:
            self._libpq.PQclear(result)

    def columns(self, sql: str) -> list[str]:
        with (self._checked(self._libpq.PQprepare(self._connection, b"", sql.encode(), 0, None)),
              self._checked(self._libpq.PQdescribePrepared(self._connection, b"")) as described):
            return [self._libpq.PQfname(described, i).decode() for i in range(self._libpq.PQnfields(described))]


def rows_of(copied: bytes) -> list[Row]:
    """Of COPY's binary format."""
    stream, rows = io.BytesIO(copied[COPY_HEADER_BYTES:]), []

    def number(size: int) -> int:
        return int.from_bytes(stream.read(size), "big", signed=True)

    while (count := number(2)) >= 0:
        rows.append(tuple(None if (size := number(4)) < 0 else stream.read(size) for _ in range(count)))
    return rows


class Copied:
    """The result of a query. Its rows are decoded only to compare them, in any order, after the timing."""

    def __init__(self, buffer: io.BytesIO, compared: Callable[[Row], object]) -> None:
        """The result ends at the buffer's position. `compared` gives what must agree of a row; None leaves it out."""
        self._buffer, self._compared = buffer, compared

    @property
    def data(self) -> bytes:
        return bytes(self._buffer.getbuffer()[:self._buffer.tell()])

    def _parts(self) -> Counter[object]:
        return Counter(part for part in map(self._compared, rows_of(self.data)) if part is not None)

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Copied) and (self.data == other.data or self._parts() == other._parts())


class ReleasedClient:
    """Describes each query and then copies its rows in binary, as the postgres extension does. Not thread-safe."""

    def __init__(self, conninfo: str) -> None:
        self._connection = psycopg2.connect(conninfo)
        self._connection.autocommit = True
        self._cursor = self._connection.cursor()
        self._describer = Describer(self._connection.pgconn_ptr)
        # Of results that are gone. Page faults in a new buffer would take as long as receiving a large result.
        self._spare_buffers: list[io.BytesIO] = []

    def close(self) -> None:
        self._connection.close()

    def execute(self, sql: str) -> None:
        self._cursor.execute(sql)

    def query(self, sql: str, compared: Callable[[Row], object] = tuple) -> Copied:
        columns = ", ".join(f'"{name}"' for name in self._describer.columns(sql))
        buffer = self._spare_buffers.pop() if self._spare_buffers else io.BytesIO()
        buffer.seek(0)
        self._cursor.copy_expert(
            f'COPY (SELECT {columns} FROM ({sql}) AS __unnamed_subquery) TO STDOUT (FORMAT "binary")', buffer)
        result = Copied(buffer, compared)
        weakref.finalize(result, self._spare_buffers.append, buffer)
        return result

    def _begin(self) -> tuple[int, ...]:
        """The newest snapshot: its id, schema version, and next catalog and file ids."""
        self.execute(BEGIN)
        newest, = rows_of(self.query(NEWEST_SNAPSHOT).data)
        return tuple(int.from_bytes(field or b"", "big") for field in newest[:4])

    def read(self, below: int) -> object:
        """A range query of the small table, with the catalog and its statistics loaded already."""
        snapshot, *_ = self._begin()
        self.query("SELECT 1 AS found FROM pg_catalog.pg_tables WHERE schemaname = 'public' "
                   f"AND tablename = 'ducklake_inlined_delete_{SMALL}' LIMIT 1")
        files = self.query(file_lists.by_integer(SMALL, below, snapshot))
        rows = self.query(f"SELECT row_id, c0, c1 FROM {INLINED_TABLE} AS inlined_data "
                          f"WHERE {file_lists.visible('', snapshot)} ORDER BY row_id ASC NULLS LAST")
        self.execute("COMMIT")
        return files, rows

    def insert(self, row_id: int) -> None:
        """One inlined row of the small table, after a commit, so that the statistics are loaded again."""
        snapshot, version, catalog_id, file_id = self._begin()
        self.query(STATISTICS)
        self.query('SELECT min(schema_version) AS first, max(schema_version) AS last '
                   f'FROM "public".ducklake_schema_versions WHERE table_id = {SMALL} AND begin_snapshot <= {snapshot}')
        inlined = f'FROM "public".ducklake_inlined_data_tables WHERE table_id = {SMALL}'
        self.query(f"SELECT table_name, schema_version {inlined} "
                   f"AND schema_version = (SELECT max(schema_version) {inlined})")
        self.execute(f"""SET LOCAL extra_float_digits = 3;
            INSERT INTO "public".ducklake_snapshot
              VALUES ({snapshot + 1}, NOW(), {version}, {catalog_id}, {file_id + 1});
            UPDATE "public".ducklake_table_stats SET record_count={row_id + 1}, next_row_id={row_id + 1}
              WHERE table_id={SMALL};
            {"".join(_update_of_bounds(column) for column in range(1, TIME_COLUMN + 1))}
            INSERT INTO {INLINED_TABLE} VALUES ({row_id}, {snapshot + 1}, NULL{", 50" * TIME_COLUMN});
            INSERT INTO "public".ducklake_snapshot_changes
              VALUES ({snapshot + 1}, 'inlined_insert:{SMALL}', NULL, NULL, NULL)""")
        self.execute("COMMIT")


def _update_of_bounds(column: int) -> str:
    return f"""UPDATE "public".ducklake_table_column_stats SET contains_null=CAST(false AS BOOLEAN),
        contains_nan=CAST(NULL AS BOOLEAN), min_value='{column - 1}', max_value='{column + 98}', extra_stats=NULL
        WHERE table_id={SMALL} AND column_id={column};"""
