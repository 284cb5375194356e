"""An Iceberg engine reads a table and its history as the model says. Only an encrypted lake is refused."""

import re
from collections import Counter

from harness import iceberg
from history import times, values
from history.checks import compare
from history.model import KEY
from history.questions import COMPARISONS
from history.values import NAN, STRUCT

# The check for files that are left over waits for the lease to end.
SERVER_FLAGS = (iceberg.SERVE_FLAG, "--iceberg-lease=5s")
FILTERS = 4


def allow_added_files(server):
    """They are outside the data path."""
    server.varve("sql", "-c", "INSERT INTO ducklake_metadata "
                 f"VALUES ('varve_readable_paths', '{server.folder}/added/', NULL, NULL)")


def value_in(row, table, column_id):
    column = table.columns[column_id]
    parent = row if column.parent is None else value_in(row, table, column.parent)
    value = parent and parent[column.name]
    return value if value is None or column.type == STRUCT else values.parse(column.type, str(value))


def leaves(table):
    return [i for i, column in table.columns.items() if column.type != STRUCT]


def check_rows(what, table, rows):
    compare(f"wrong Iceberg rows of {what}", (tuple(row[i] for i in leaves(table)) for row in table.records.values()),
            (tuple(value_in(row, table, i) for i in leaves(table)) for row in rows))


def constant(type_name, value):
    if type_name in ("DATE", "TIMESTAMP"):
        return times.show_date(value) if type_name == "DATE" else times.show_moment(value).replace(" ", "T")
    return f"{value:.{type_name[-2]}f}" if type_name.startswith("DECIMAL") else value


def draw_filter(rng, table):
    """With the keys of its rows. In Iceberg, NaN meets no comparison."""
    i = rng.choice(leaves(table))
    cells = {key: record[i] for key, record in table.records.items()}
    present = sorted(set(cells.values()) - {None, NAN})
    symbol = rng.choice(["IS NULL", "IS NOT NULL", *(COMPARISONS if present else ())])
    if symbol not in COMPARISONS:
        return [table.column_path(i), symbol], [key for key in cells if (cells[key] is None) == (symbol == "IS NULL")]
    bound = rng.choice([present[0], present[-1], rng.choice(present)])
    return ([table.column_path(i), symbol, constant(table.columns[i].type, bound)],
            [key for key, cell in cells.items() if cell not in (None, NAN) and COMPARISONS[symbol](cell, bound)])


def read_table(lake, rng, table_id):
    model, table = lake.model, lake.model.now.tables[table_id]
    engine = lake.world.effort.iceberg(lake.server, lake.name, credential="client:pw")
    compare(f"Iceberg tables of {lake.name}", (each.path for each in model.now.tables.values()),
            map(".".join, engine.tables()))
    engine.load(table.schema, table.name)
    check_rows(table.path, table, engine.rows())
    for _ in range(FILTERS):
        where, keys = draw_filter(rng, table)
        lake.note(f"the engine filters by {where}")
        compare("wrong Iceberg filter", keys, (value_in(row, table, KEY) for row in engine.rows(where=where)))
        lake.world.transcript.pop()
    history = engine.history()
    try:
        check_time_travel(model, rng, table_id, engine, history)
        check_step(model, table_id, engine, history)
    except iceberg.ReaderError as error:  # after the lease, clean-up deletes the files of replaced snapshots
        if not re.search("FileNotFound|NotFoundException|does not exist", str(error)) or ".parquet" not in str(error):
            raise
        return False
    return True


def check_time_travel(model, rng, table_id, engine, history):
    """Travel by time finds the last logged change before it, which must stand for the snapshots up to the next."""
    logged = [one for one in history if one["is_logged"]]
    at = rng.choice([snapshot for snapshot in model.retained() if snapshot >= logged[0]["lake"]])
    change = [one["id"] for one in logged if one["lake"] <= at][-1]
    table = model.states[at].tables.get(table_id)
    if table is not None:
        check_rows(f"{table.path} at {at}, as {change}", table, engine.rows(snapshot=change))


def check_step(model, table_id, engine, history):
    """An append has exactly its new rows, and a replace changes none."""
    table = model.now.tables[table_id]

    def keys_of(rows):
        return Counter(value_in(row, table, KEY) for row in rows)

    for before, after in zip(history[-4:], history[-4:][1:]):
        if after["parent"] != before["id"] or after["operation"] not in ("append", "replace"):
            continue
        old, new = (keys_of(engine.rows(snapshot=one["id"])) for one in (before, after))
        added = keys_of(engine.appended(before["id"], after["id"]))
        compare(f"wrong Iceberg {after['operation']} {after['id']} of {table.path}", new.elements(),
                (old + added).elements())


def check_table(lake, rng, tally):
    if not lake.model.now.tables:
        return
    table_id, table = rng.choice(sorted(lake.model.now.tables.items()))
    lake.note(f"an Iceberg engine reads {table.path}")
    try:
        tally.done["iceberg" if read_table(lake, rng, table_id) else "iceberg without its past"] += 1
    except iceberg.ReaderError as error:
        if not (lake.world.is_encrypted and "the lake is encrypted" in str(error)):
            raise
        tally.refused["iceberg"] += 1
