"""The lakes. DuckDB creates their first tables, and SQL adds the rest without data files, which no query opens."""

import uuid
from collections.abc import Iterator
from dataclasses import dataclass

from .clients import DuckDb

COLUMNS = ", ".join(f"i + {c} AS c{c}" for c in range(10))
BIG, OTHER, SMALL = 1, 2, 3  # table ids
FIRST_SNAPSHOT = 5  # of those that SQL adds
SNAPSHOTS = 10_000
LAST_SNAPSHOT = FIRST_SNAPSHOT + SNAPSHOTS - 1
FIRST_FILE = 100_000
FIRST_DELETE_FILE = 50_000_000
ROWS_PER_FILE = 1000
FILE_BYTES = 600_000_000  # too large for DuckDB to merge
TEXT_COLUMN, TIME_COLUMN = 9, 10  # the last two of `big` and `other`

INDEXES = ("file_column_stats (table_id, column_id)", "file_column_stats (data_file_id)",
           "data_file (table_id, begin_snapshot)", "delete_file (table_id)", "delete_file (data_file_id)",
           "column (table_id)", "table_column_stats (table_id)", "table_stats (table_id)")


def create_tables(duck: DuckDb, small_tables: int) -> None:
    """Makes the snapshots before FIRST_SNAPSHOT."""
    for name in ("big", "other"):
        duck.run(f"CREATE TABLE lake.{name} AS SELECT * REPLACE ('a' AS c8, TIMESTAMP '2020-01-01' AS c9) "
                 f"FROM (SELECT {COLUMNS} FROM range(100) r(i))")
    duck.run(f"CREATE TABLE lake.small AS SELECT {COLUMNS} FROM range(100) r(i)")
    duck.run("BEGIN;" + "".join(f"CREATE TABLE lake.t{t} AS SELECT {COLUMNS} FROM range(20) r(i);"
                                for t in range(small_tables)) + "COMMIT")


def add_snapshots(first: int, last: int, changes: str, *, catalog_ids: int = 0) -> str:
    return f"""
        INSERT INTO ducklake_snapshot SELECT s, snapshot_time + (s - snapshot_id) * interval '1 us',
            schema_version + {min(catalog_ids, 1)}, next_catalog_id + {catalog_ids}, {2 * FIRST_DELETE_FILE}
          FROM ducklake_snapshot, generate_series({first}, {last}) s WHERE snapshot_id = {first - 1};
        INSERT INTO ducklake_snapshot_changes (snapshot_id, changes_made)
          SELECT s, {changes} FROM generate_series({first}, {last}) s;"""


@dataclass(frozen=True)
class History:
    """Appends `files` files to each of `big` and `other`. The next snapshot ends a tenth and deletes from a tenth."""

    files: int

    def _files_before(self, snapshot: int) -> int:
        return -(-max(snapshot - FIRST_SNAPSHOT, 0) * 2 * self.files // SNAPSHOTS)

    def commit(self, first: int, last: int) -> str:
        """The transaction that adds these snapshots."""
        begin, end = self._files_before(first), self._files_before(last + 1)
        snapshot_of = f"({FIRST_SNAPSHOT} + i * {SNAPSHOTS} / {2 * self.files})"
        added = f"generate_series({begin}::bigint, {end - 1}) i"
        earlier = f"generate_series({self._files_before(first - 1)}::bigint, {self._files_before(last) - 1}) i"
        table, row_id = f"{BIG} + i % 2", f"{ROWS_PER_FILE} * (i + 1)"
        time = "(TIMESTAMP '2020-01-02' + (i + {}) * interval '1 minute')::text".format
        text = "'key-' || lpad((i + {})::text, 8, '0')".format
        changes = ",".join(f"inserted_into_table:{t},deleted_from_table:{t}" for t in (BIG, OTHER))
        return f"""BEGIN; {add_snapshots(first, last, f"'{changes}'")}
            INSERT INTO ducklake_data_file (data_file_id, table_id, begin_snapshot, path, path_is_relative,
                file_format, record_count, file_size_bytes, footer_size, row_id_start)
              SELECT {FIRST_FILE} + i, {table}, {snapshot_of}, 'ducklake-' || md5(i::text) || '.parquet', true,
                'parquet', {ROWS_PER_FILE}, {FILE_BYTES} + i, 900, {row_id} FROM {added};
            INSERT INTO ducklake_file_column_stats (data_file_id, table_id, column_id, column_size_bytes, value_count,
                null_count, min_value, max_value)
              SELECT {FIRST_FILE} + i, {table}, c, 4000, {ROWS_PER_FILE}, 0,
                CASE c WHEN {TIME_COLUMN} THEN {time(0)} WHEN {TEXT_COLUMN} THEN {text(0)}
                  ELSE ({row_id} + c)::text END,
                CASE c WHEN {TIME_COLUMN} THEN {time(1)} WHEN {TEXT_COLUMN} THEN {text(1)}
                  ELSE ({row_id} + c + {ROWS_PER_FILE - 1})::text END
              FROM {added}, generate_series(1, {TIME_COLUMN}) c ORDER BY 1, 3;
            UPDATE ducklake_data_file SET end_snapshot = begin_snapshot + 1
              WHERE table_id IN ({BIG}, {OTHER}) AND data_file_id % 20 < 2
                AND data_file_id >= {FIRST_FILE + self._files_before(first - 1)}
                AND data_file_id < {FIRST_FILE + self._files_before(last)};
            INSERT INTO ducklake_delete_file (delete_file_id, table_id, begin_snapshot, data_file_id, path,
                path_is_relative, format, delete_count, file_size_bytes, footer_size)
              SELECT {FIRST_DELETE_FILE} + i, {table}, {snapshot_of} + 1, {FIRST_FILE} + i,
                'ducklake-' || md5(i::text) || '-delete.parquet', true, 'parquet', 5, 900, 300
              FROM {earlier} WHERE i % 20 IN (4, 5);
            UPDATE ducklake_table_column_stats
              SET max_value = CASE column_id WHEN {TIME_COLUMN} THEN '2100-01-01 00:00:00' WHEN {TEXT_COLUMN} THEN 'z'
                ELSE '99000000000' END
              WHERE table_id IN ({BIG}, {OTHER});
            UPDATE ducklake_table_stats SET record_count = {100 + (end + 1) // 2 * ROWS_PER_FILE},
                next_row_id = {ROWS_PER_FILE * (end + 1)}, file_size_bytes = {(end + 1) * FILE_BYTES}
              WHERE table_id IN ({BIG}, {OTHER});
            COMMIT"""

    def commits(self, snapshots_each: int) -> Iterator[str]:
        for first in range(FIRST_SNAPSHOT, LAST_SNAPSHOT + 1, snapshots_each):
            yield self.commit(first, min(first + snapshots_each - 1, LAST_SNAPSHOT))


def listed_files(count: int) -> str:
    """A transaction that appends files to `small` in lists of VALUES, as DuckDB does."""
    files = [(FIRST_FILE + i, ROWS_PER_FILE * (i + 1)) for i in range(count)]
    rows = ",".join(f"({file}, {SMALL}, {FIRST_SNAPSHOT}, NULL, NULL, 'ducklake-{uuid.UUID(int=file)}.parquet', true, "
                    f"'parquet', {ROWS_PER_FILE}, {FILE_BYTES}, 900, {first}, NULL, NULL, NULL, NULL)"
                    for file, first in files)
    bounds = ",".join(f"({file}, {SMALL}, {c}, 4000, {ROWS_PER_FILE}, 0, '{first}', '{first + c}', NULL, NULL)"
                      for file, first in files for c in range(1, TIME_COLUMN + 1))
    end = ROWS_PER_FILE * (count + 1)
    return f"""BEGIN; {add_snapshots(FIRST_SNAPSHOT, FIRST_SNAPSHOT, f"'inserted_into_table:{SMALL}'")}
        UPDATE ducklake_table_stats SET record_count = {end}, next_row_id = {end} WHERE table_id = {SMALL};
        UPDATE ducklake_table_column_stats SET max_value = '{end}' WHERE table_id = {SMALL};
        INSERT INTO ducklake_data_file VALUES {rows};
        INSERT INTO ducklake_file_column_stats VALUES {bounds};
        COMMIT"""


def many_tables(first_id: int, schema_version: int, count: int) -> Iterator[str]:
    """Adds empty tables like `small`, each with its table of inlined rows as DuckDB creates it."""
    ids = f"generate_series({first_id}, {first_id + count - 1}) t"
    changes = f"""(SELECT string_agg('created_table:"main"."m' || t || '"', ',') FROM {ids})"""
    yield add_snapshots(FIRST_SNAPSHOT, FIRST_SNAPSHOT, changes, catalog_ids=count) + f"""
        INSERT INTO ducklake_table SELECT t, gen_random_uuid(), {FIRST_SNAPSHOT}, NULL, 0, 'm' || t, 'm' || t || '/',
          true FROM {ids};
        INSERT INTO ducklake_column (column_id, begin_snapshot, table_id, column_order, column_name, column_type,
            nulls_allowed, default_value, default_value_type, default_value_dialect)
          SELECT column_id, {FIRST_SNAPSHOT}, t, column_order, column_name, column_type, nulls_allowed, default_value,
            default_value_type, default_value_dialect FROM ducklake_column, {ids} WHERE table_id = {SMALL};
        INSERT INTO ducklake_schema_versions SELECT {FIRST_SNAPSHOT}, {schema_version}, t FROM {ids};
        INSERT INTO ducklake_inlined_data_tables
          SELECT t, 'ducklake_inlined_data_' || t || '_{schema_version}', {schema_version} FROM {ids}"""
    for table in range(first_id, first_id + count):
        yield (f"CREATE TABLE ducklake_inlined_data_{table}_{schema_version} "
               f"(LIKE ducklake_inlined_data_{SMALL}_{SMALL})")


def inlined_rows(count: int) -> str:
    """Appends inlined rows to `small`, over SNAPSHOTS snapshots."""
    return add_snapshots(FIRST_SNAPSHOT, LAST_SNAPSHOT, f"'inlined_insert:{SMALL}'") + f"""
        INSERT INTO ducklake_inlined_data_{SMALL}_{SMALL}
          SELECT i, {FIRST_SNAPSHOT} + (i - 100) * {SNAPSHOTS} / {count}, NULL, {COLUMNS}
          FROM generate_series(100::bigint, {count + 99}) i;
        UPDATE ducklake_table_column_stats SET max_value = '{count + 200}' WHERE table_id = {SMALL};
        UPDATE ducklake_table_stats SET record_count = {count + 100}, next_row_id = {count + 100}
          WHERE table_id = {SMALL}"""
