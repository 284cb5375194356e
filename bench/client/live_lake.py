"""A lake in use: a table of events that has got one file a minute, partitioned by tenant, beside many small tables.

Its generated files do not exist. Their bounds keep the queries of real clients away from them.
"""

from collections.abc import Iterator
from dataclasses import dataclass
from datetime import datetime, timedelta

from . import lakes
from .clients import DuckDb
from .lakes import FILE_BYTES, FIRST_DELETE_FILE, FIRST_FILE, ROWS_PER_FILE

EVENTS, PARTITIONING = 1, 2  # catalog ids
TIME, TENANT, TEXT, NUMBER, LAST_COLUMN = 1, 2, 3, 4, 20  # column ids; texts and numbers alternate
TENANTS = 100
SMALL_TABLES = 500
FIRST_SNAPSHOT = 4  # of those that SQL adds
FIRST_WRITTEN_FILE = 2 * FIRST_DELETE_FILE  # of those that clients add later
FILES_PER_DELETE_FILE = 23
EPOCH = datetime(2020, 1, 1)
INDEXES = (*lakes.INDEXES, "snapshot (snapshot_time DESC NULLS LAST)", "data_file (end_snapshot)",
           "delete_file (begin_snapshot)", "file_partition_value (table_id, partition_key_index, partition_value)")

WRITTEN_ROWS = "ts >= '2040-01-01' AND tenant = 999"


def rows(begin: int, end: int) -> str:
    """A query for rows that satisfy WRITTEN_ROWS."""
    others = (f"md5((i + {c})::TEXT) AS c{c}" if c % 2 else f"(i + {c})::INTEGER AS c{c}"
              for c in range(TEXT, LAST_COLUMN + 1))
    return (f"SELECT TIMESTAMP '2040-01-01' + to_seconds(i) AS ts, 999 AS tenant, {', '.join(others)} "
            f"FROM range({begin}, {end}) r(i)")


def create_tables(duck: DuckDb, small_tables: int) -> None:
    """Makes the snapshots before FIRST_SNAPSHOT."""
    duck.run(f"CREATE TABLE lake.events AS {rows(0, 100)}; ALTER TABLE lake.events SET PARTITIONED BY (tenant)")
    duck.run("BEGIN;" + "".join(f"CREATE TABLE lake.t{t} AS {rows(0, 20)};" for t in range(small_tables)) + "COMMIT")


def _minute(number: str) -> str:
    return f"(TIMESTAMP '{EPOCH}' + ({number}) * interval '1 minute')"


def _bound(time: str, prefix: str, number: str) -> str:
    return f"""CASE WHEN c = {TIME} THEN {_minute(time)}::text WHEN c = {TENANT} THEN (i % {TENANTS})::text
        WHEN c % 2 = 1 THEN '{prefix}' || left(md5(random()::text), 30) ELSE ({number})::int::text END"""


@dataclass(frozen=True)
class LiveLake:
    files: int

    @property
    def last_snapshot(self) -> int:
        return FIRST_SNAPSHOT + self.files

    def minutes_ago(self, minutes: int) -> datetime:
        """Before the last generated file."""
        return EPOCH + timedelta(minutes=max(self.files - minutes, FIRST_SNAPSHOT))

    def statements(self) -> Iterator[str]:
        """Those that generate it in PostgreSQL, in one session."""
        snapshots = f"generate_series({FIRST_SNAPSHOT}, {self.last_snapshot}) s"
        files = f"generate_series(0::bigint, {self.files - 1}) i"
        yield "SET TimeZone = 'UTC'; SELECT setseed(0)"
        yield f"""
            UPDATE ducklake_snapshot SET snapshot_time = {_minute('snapshot_id')};
            INSERT INTO ducklake_snapshot
              SELECT s, {_minute('s')}, schema_version, next_catalog_id, {FIRST_WRITTEN_FILE}
              FROM ducklake_snapshot, {snapshots} WHERE snapshot_id = {FIRST_SNAPSHOT - 1};
            INSERT INTO ducklake_snapshot_changes SELECT s, 'inserted_into_table:{EVENTS}' FROM {snapshots}"""
        yield f"""
            INSERT INTO ducklake_data_file (data_file_id, table_id, begin_snapshot, path, path_is_relative,
                file_format, record_count, file_size_bytes, footer_size, row_id_start, partition_id)
              SELECT {FIRST_FILE} + i, {EVENTS}, {FIRST_SNAPSHOT} + i,
                format('tenant=%s/ducklake-%s.parquet', i % {TENANTS}, md5(i::text)::uuid), true, 'parquet',
                {ROWS_PER_FILE}, {FILE_BYTES} + i, 900, (i + 1) * {ROWS_PER_FILE}, {PARTITIONING} FROM {files};
            INSERT INTO ducklake_file_partition_value SELECT {FIRST_FILE} + i, {EVENTS}, 0, i % {TENANTS} FROM {files};
            INSERT INTO ducklake_delete_file (delete_file_id, table_id, begin_snapshot, data_file_id, path,
                path_is_relative, format, delete_count, file_size_bytes, footer_size)
              SELECT {FIRST_DELETE_FILE} + i, {EVENTS}, {FIRST_SNAPSHOT + 1} + i, {FIRST_FILE} + i,
                format('ducklake-%s-delete.parquet', md5(i::text)::uuid), true, 'parquet', 5, 900, 300
              FROM {files} WHERE i % {FILES_PER_DELETE_FILE} = 0"""
        yield f"""
            INSERT INTO ducklake_file_column_stats
              SELECT {FIRST_FILE} + i, {EVENTS}, c, 4000 * (1 + random()), {ROWS_PER_FILE}, 0,
                {_bound('i - 5 * random()', '00', '1e3 * random()')},
                {_bound('i + random()', 'ff', '1e6 - 1e3 * random()')}
              FROM {files}, generate_series(1, {LAST_COLUMN}) c ORDER BY i, c"""
        yield f"""
            UPDATE ducklake_table_column_stats
              SET min_value = CASE column_id WHEN {TIME} THEN {_minute('-5')}::text ELSE '0' END,
                max_value = CASE WHEN column_id < {TEXT} THEN max_value WHEN column_id % 2 = 1 THEN 'g'
                  ELSE '1000000' END
              WHERE table_id = {EVENTS};
            UPDATE ducklake_table_stats SET next_row_id = {(self.files + 1) * ROWS_PER_FILE},
                (record_count, file_size_bytes) =
                  (SELECT sum(record_count), sum(file_size_bytes) FROM ducklake_data_file WHERE table_id = {EVENTS})
              WHERE table_id = {EVENTS}"""
