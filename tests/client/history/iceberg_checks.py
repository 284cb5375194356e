"""PyIceberg reads a table as the model says, or is refused for a reason that the model has too."""

import re

from harness import iceberg
from history import times, values
from history.checks import compare
from history.lake import Mismatch
from history.model import KEY
from history.questions import COMPARISONS
from history.values import NAN, STRUCT

# The check for files that are left over waits for the lease to end.
SERVER_FLAGS = (iceberg.SERVE_FLAG, "--iceberg-lease=5s")
FILTERS = 4
UNPROMOTABLE = {("SMALLINT", "DOUBLE"), ("INTEGER", "DOUBLE"), ("DECIMAL(9,2)", "DECIMAL(18,4)"), ("DATE", "TIMESTAMP")}


def allow_added_files(server):
    """They are outside the data path, as are those of a clone's origin."""
    server.varve("sql", "-c",
                 f"INSERT INTO ducklake_metadata VALUES ('varve_readable_paths', '{server.folder}/', NULL, NULL)")


def allowed_refusals(lake, table):
    """Patterns for those of docs/iceberg.md."""
    if lake.world.is_encrypted:
        yield "the lake is encrypted"
    for i, column in table.columns.items():
        name = re.escape(table.column_path(i))
        if column.type == "HUGEINT":
            yield f"column {name} has the type int128"
        if any((former, column.type) in UNPROMOTABLE for former in column.former_types):
            yield f"column {name} has a type in .* that Iceberg cannot promote"
        if column.initial is None:
            continue
        is_rounded = column.type == "DOUBLE" and values.single_precision(column.initial) != column.initial
        if is_rounded or column.initial == NAN or column.parent is not None:
            yield f"column {name} is not in .* cannot give its default"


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
    engine = iceberg.pyiceberg(lake.server, lake.name, credential="client:pw")
    compare(f"Iceberg tables of {lake.name}", (each.path for each in model.now.tables.values()),
            map(".".join, engine.tables()))
    snapshots = engine.load(table.schema, table.name)
    check_rows(table.path, table, engine.rows())
    for _ in range(FILTERS):
        where, keys = draw_filter(rng, table)
        lake.note(f"PyIceberg filters by {where}")
        compare("wrong Iceberg filter", keys, (value_in(row, table, KEY) for row in engine.rows(where=where)))
        lake.world.transcript.pop()
    if not set(snapshots) <= set(model.retained()):
        raise Mismatch(f"expired Iceberg snapshots among {snapshots}")
    # Travel by time finds the last change before it, so that one must stand for the snapshots up to the next.
    at = rng.choice([snapshot for snapshot in model.retained() if snapshot >= snapshots[0]])
    change = max(snapshot for snapshot in snapshots if snapshot <= at)
    check_rows(f"{table.path} at {at}, as {change}", model.states[at].tables[table_id], engine.rows(snapshot=change))


def check_table(lake, rng, tally):
    if not lake.model.now.tables:
        return
    table_id, table = rng.choice(sorted(lake.model.now.tables.items()))
    lake.note(f"PyIceberg reads {table.path}")
    try:
        read_table(lake, rng, table_id)
        tally.done["pyiceberg"] += 1
    except iceberg.ReaderError as error:
        if not any(re.search(reason, str(error)) for reason in allowed_refusals(lake, table)):
            raise
        tally.refused["pyiceberg"] += 1
