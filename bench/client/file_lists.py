"""File-list queries in the forms of the released client, DuckDB 2.0.1, rendered from its sources.

That client writes one CTE for the statistics of each filtered column, and joins it to the files.
"""

from .lakes import LAST_SNAPSHOT, TEXT_COLUMN, TIME_COLUMN

FILE_COLUMNS = ("data.data_file_id, data.path, data.path_is_relative, data.file_size_bytes, data.footer_size, "
                "CASE WHEN data.file_format = 'parquet' THEN NULL ELSE data.file_format END AS unsupported_format, "
                "data.row_id_start, data.begin_snapshot, data.partial_max, data.mapping_id, "
                "del.path AS delete_path, del.path_is_relative AS delete_path_is_relative, "
                "del.file_size_bytes AS delete_size, del.footer_size AS delete_footer_size, "
                "del.format AS delete_format")


def visible(prefix: str, snapshot: int) -> str:
    return (f"{snapshot} >= {prefix}begin_snapshot "
            f"AND ({snapshot} < {prefix}end_snapshot OR {prefix}end_snapshot IS NULL)")


def statistics_of(table: int, column: int) -> str:
    return f"""SELECT data_file_id, min_value, max_value,
          CASE WHEN value_count = 0 AND null_count = 0 THEN NULL ELSE value_count END AS value_count
        FROM "public".ducklake_file_column_stats WHERE column_id = {column} AND table_id = {table}"""


def files(table: int, join: str, snapshot: int) -> str:
    """It ends in its WHERE clause."""
    return f"""SELECT {FILE_COLUMNS} FROM "public".ducklake_data_file data {join}
        LEFT JOIN (SELECT * FROM "public".ducklake_delete_file
          WHERE table_id = {table} AND {visible("", snapshot)}) del ON del.data_file_id = data.data_file_id
        WHERE data.table_id = {table} AND {visible("data.", snapshot)}"""


def _file_list(table: int, column: int, join: str, condition: str, snapshot: int) -> str:
    return f"WITH stats AS ({statistics_of(table, column)}) {files(table, join, snapshot)} AND {condition}"


def _may_match(prefix: str, bound: str, test: str) -> str:
    return (f"({prefix}value_count IS NULL OR {prefix}value_count > 0) "
            f"AND ({prefix}{bound} IS NULL OR ({test}))")


def _joined(table: int, column: int, bound: str, test: str, snapshot: int) -> str:
    return _file_list(table, column, "LEFT JOIN stats ON stats.data_file_id = data.data_file_id",
                      f"(stats.data_file_id IS NULL OR ({_may_match('stats.', bound, test)}))", snapshot)


def by_integer(table: int, below: int, snapshot: int = LAST_SNAPSHOT) -> str:
    return _joined(table, 1, "min_value", f"stats.min_value::BIGINT < {below}", snapshot)


def by_membership(table: int, below: int) -> str:
    matching = _may_match("", "min_value", f"min_value::BIGINT < {below}")
    return _file_list(table, 1, "", "(data.data_file_id NOT IN (SELECT data_file_id FROM stats) OR data.data_file_id "
                      f"IN (SELECT data_file_id FROM stats WHERE {matching}))", LAST_SNAPSHOT)


def checked_timestamp(text: str) -> str:
    """The client casts a bound only after it has checked its form and its day of the month."""
    year, month, day = (f"substring({text} FROM {at} FOR {width})::INTEGER" for at, width in ((1, 4), (6, 2), (9, 2)))
    form = (r"^[0-9]{4}-(0[1-9]|1[0-2])-([0][1-9]|[12][0-9]|3[01])"
            r"( ([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,6})?)?$")
    is_leap = f"mod({year}, 4) = 0 AND (mod({year}, 100) <> 0 OR mod({year}, 400) = 0)"
    days = (f"(CASE WHEN {month} = 2 THEN CASE WHEN {is_leap} THEN 29 ELSE 28 END "
            f"WHEN {month} IN (4, 6, 9, 11) THEN 30 ELSE 31 END)")
    return (f"(CASE WHEN {text} ~ '{form}' THEN CASE WHEN {year} > 0 AND {day} <= {days} THEN {text}::TIMESTAMP END "
            f"WHEN {text} IN ('infinity', '-infinity') THEN {text}::TIMESTAMP END)")


def by_timestamp(table: int, before: str) -> str:
    cast = checked_timestamp("stats.min_value")
    return _joined(table, TIME_COLUMN, "min_value",
                   f"COALESCE({cast}, '-infinity'::TIMESTAMP) < '{before}'::TIMESTAMP", LAST_SNAPSHOT)


def by_text(table: int, before: str) -> str:
    return _joined(table, TEXT_COLUMN, "min_value", f"""(stats.min_value COLLATE "C") < ('{before}' COLLATE "C")""",
                   LAST_SNAPSHOT)
