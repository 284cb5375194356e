"""Comparisons of a lake with its model. Each raises Mismatch."""

from collections import Counter
from pathlib import Path

from history.lake import Mismatch


def compare(what, expected, found):
    missing, extra = Counter(expected) - Counter(found), Counter(found) - Counter(expected)
    if missing or extra:
        raise Mismatch(f"{what}: {missing.total()} missing {sorted(missing)[:3]}, "
                       f"{extra.total()} unexpected {sorted(extra)[:3]}")


def row_text(table, row):
    """The row as DuckDB prints a struct, with the names of its columns."""
    values = dict(row)
    return "{" + ", ".join(f"'{name}': {values.get(column, 'NULL')}" for column, name in table.columns.items()) + "}"


def check_rows(lake, snapshots):
    """Reads the list of tables, and every table now and at the given snapshots, in one statement."""
    model = lake.model
    queries = ["SELECT 'schema', schema_name FROM duckdb_schemas() WHERE database_name = 'lake'",
               "SELECT 'table', schema_name || '.' || table_name FROM duckdb_tables() WHERE database_name = 'lake'"]
    expected = [("schema", schema) for schema in model.now.schemas]
    expected += [("table", table.path) for table in model.now.tables.values()]
    for snapshot in sorted({model.head, *snapshots}):
        at = "" if snapshot == model.head else f" AT (VERSION => {snapshot})"
        for table in model.states[snapshot].tables.values():
            label = f"{table.path} at {snapshot}"
            queries.append(f"SELECT '{label}', t::VARCHAR FROM {table.path} t{at}")
            expected += [(label, row_text(table, row)) for row in table.rows]
    compare(f"rows of {lake.name}", expected, lake.duck.sql(" UNION ALL ".join(queries)))


def check_snapshots(lake):
    """Retained snapshots are listed and expired ones are not. Those that wait for excision may be either."""
    model = lake.model
    waiting = set(range(model.floor)) - model.expired - model.pinned()
    compare(f"snapshots of {lake.name}", model.retained(), lake.snapshots() - waiting)


def check_no_file_left_over(lake):
    """The data path holds exactly the files that the live tables read."""
    needed = set()
    for table in lake.model.now.tables.values():
        for paths in lake.duck.sql("SELECT data_file, delete_file "
                                   f"FROM ducklake_list_files('lake', '{table.name}', schema => '{table.schema}')"):
            needed |= {Path(path) for path in paths if path is not None}
    own = {path for path in needed if path.is_relative_to(lake.server.data_path(lake.name))}
    compare(f"files of {lake.name}", own, lake.server.files(lake.name))
