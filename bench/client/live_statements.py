"""What DuckDB 2.0.1 asks the catalog of a lake in use, rendered from its sources."""

from collections.abc import Callable
from typing import NamedTuple

from . import file_lists
from .file_lists import visible
from .lakes import FILE_BYTES, FIRST_FILE
from .live_lake import EVENTS, FIRST_WRITTEN_FILE, NUMBER, PARTITIONING, TENANT, TEXT, TIME, LiveLake
from .released_client import STATISTICS, Row

NOW = 10**9  # a snapshot after all others
HOUR, DAY, WEEK = 60, 24 * 60, 7 * 24 * 60  # in minutes, and so in files and snapshots


def _number(field: bytes | None) -> int:
    return int.from_bytes(field or b"", "big")


def _if_generated(row: Row) -> Row | None:
    return row if FIRST_FILE <= _number(row[0]) < FIRST_WRITTEN_FILE else None


class Statement(NamedTuple):
    sql: str
    # What must agree of a row, if anything. Files that clients write have random names, and Varve folds them.
    compared: Callable[[Row], object] = _if_generated


def _files(tests: dict[int, str], rest: str = "") -> Statement:
    """Those of the events whose bounds may pass the tests, by column. The statistics of column N are named sN."""
    statistics = ", ".join(f"s{column} AS ({file_lists.statistics_of(EVENTS, column)})" for column in tests)
    joins = "".join(f" LEFT JOIN s{column} ON s{column}.data_file_id = data.data_file_id" for column in tests)
    conditions = "".join(
        f" AND (s{c}.data_file_id IS NULL OR ((s{c}.value_count IS NULL OR s{c}.value_count > 0) "
        f"AND (s{c}.max_value IS NULL OR s{c}.min_value IS NULL OR ({test}))))" for c, test in tests.items() if test)
    return Statement(f"{'WITH' * bool(tests)} {statistics} {file_lists.files(EVENTS, joins, NOW)} {conditions} {rest}")


def _file_lists(lake: LiveLake) -> dict[str, Statement]:
    def since(minutes: int) -> dict[int, str]:
        bound = file_lists.checked_timestamp(f"s{TIME}.max_value")
        return {TIME: f"COALESCE({bound}, 'infinity'::TIMESTAMP) >= '{lake.minutes_ago(minutes)}'::TIMESTAMP"}

    tenant = {TENANT: f"7 BETWEEN s{TENANT}.min_value::INTEGER AND s{TENANT}.max_value::INTEGER"}
    text = f"""('8a' COLLATE "C") BETWEEN (s{TEXT}.min_value COLLATE "C") AND (s{TEXT}.max_value COLLATE "C")"""
    partition = f"""AND (data.partition_id IS DISTINCT FROM {PARTITIONING} OR data.data_file_id IN (
        SELECT data_file_id FROM ducklake_file_partition_value
        WHERE table_id = {EVENTS} AND partition_key_index = 0 AND partition_value IN ('7')))"""
    return {
        "files of the last hour": _files(since(HOUR)),
        "files of the last tenth": _files(since(lake.files // 10)),
        "files of one tenant": _files(tenant),
        "files of one tenant, last week": _files(since(WEEK) | tenant),
        "files by a partition value": _files({}, partition),
        "files by a text that prunes nothing": _files({TEXT: text}),
        "files in top-N order": _files({NUMBER: ""}, f"ORDER BY s{NUMBER}.max_value::INTEGER DESC NULLS LAST"),
        "all files": _files({}),
    }


def _totals() -> dict[str, Statement]:
    count = f"""SELECT CAST(
        (SELECT CASE WHEN max(partial_max) > {NOW} THEN NULL ELSE COALESCE(sum(record_count), 0) END
          FROM ducklake_data_file WHERE table_id = {EVENTS} AND {visible("", NOW)}) -
        (SELECT CASE WHEN max(del.partial_max) > {NOW} THEN NULL ELSE COALESCE(sum(del.delete_count), 0) END
          FROM ducklake_delete_file del INNER JOIN ducklake_data_file data ON del.data_file_id = data.data_file_id
          WHERE del.table_id = {EVENTS} AND {visible("del.", NOW)} AND {visible("data.", NOW)})
        AS NUMERIC(38,0)) AS n"""
    sizes = f"""SELECT table_id, CAST(d.bytes AS BIGINT) AS bytes, d.files FROM ducklake_table tbl
        CROSS JOIN LATERAL (SELECT count(*) AS files, sum(file_size_bytes) AS bytes FROM ducklake_data_file f
          WHERE f.table_id = tbl.table_id AND {visible("", NOW)}) d WHERE {visible("", NOW)}"""
    return {
        "count(*)": Statement(count, tuple),
        "table sizes": Statement(sizes, lambda row: (row[0], _number(row[1]) // FILE_BYTES)),
        "statistics of all tables": Statement(STATISTICS, lambda row: row[:3]),
    }


def _history(lake: LiveLake) -> dict[str, Statement]:
    base = lake.last_snapshot - HOUR
    deletes = f"FROM ducklake_delete_file WHERE table_id = {EVENTS}"
    insertions = f"""SELECT data.data_file_id, data.path, data.begin_snapshot, del.path AS delete_path
        FROM ducklake_data_file data
        LEFT JOIN (SELECT * {deletes} AND begin_snapshot >= {base} AND begin_snapshot <= {NOW}) del
          ON del.data_file_id = data.data_file_id AND del.begin_snapshot = data.begin_snapshot
            AND data.partial_max IS NULL
        WHERE data.table_id = {EVENTS} AND data.begin_snapshot <= {NOW}
          AND (data.begin_snapshot >= {base} OR (data.partial_max IS NOT NULL AND data.partial_max >= {base}))"""
    deletions = f"""SELECT data.data_file_id, data.path, cur.path AS current_path, prev.path AS previous_path
        FROM (SELECT data_file_id, begin_snapshot, path {deletes} AND begin_snapshot <= {NOW}) cur
        LEFT JOIN LATERAL (SELECT DISTINCT ON (data_file_id) data_file_id, path {deletes} AND begin_snapshot < {base}
          ORDER BY data_file_id ASC NULLS LAST, begin_snapshot DESC NULLS LAST) prev USING (data_file_id)
        INNER JOIN (SELECT * FROM ducklake_data_file WHERE table_id = {EVENTS}) data USING (data_file_id)"""
    at_time = f"""SELECT snapshot_id, schema_version, next_catalog_id, next_file_id FROM ducklake_snapshot
        WHERE snapshot_id = (SELECT snapshot_id FROM ducklake_snapshot
          WHERE snapshot_time <= '{lake.minutes_ago(DAY)}+00' AND snapshot_id <= {NOW}
          ORDER BY snapshot_time DESC NULLS LAST LIMIT 1)"""
    changed = f"""(SELECT data_file_id FROM ducklake_delete_file WHERE begin_snapshot > {base}) UNION ALL
        (SELECT data_file_id FROM ducklake_delete_file WHERE delete_file_id >= {FIRST_WRITTEN_FILE}) UNION ALL
        (SELECT data_file_id FROM ducklake_data_file WHERE end_snapshot IS NOT NULL AND end_snapshot > {base})"""
    return {
        "table_changes: insertions": Statement(insertions),
        "table_changes: deletions": Statement(deletions),
        "the snapshot at a time": Statement(at_time, tuple),
        "a retry's changed files": Statement(changed),
    }


def of_lake(lake: LiveLake) -> dict[str, Statement]:
    """By label."""
    return _file_lists(lake) | _totals() | _history(lake)
