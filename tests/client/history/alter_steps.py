"""Steps in which DuckDB alters a table, alone or in one transaction with other changes."""

import contextlib
from dataclasses import replace

from history import client_faults, values, write_steps
from history.model import KEY, VALUE
from history.steps import Change, NotApplicable, draw_change, pick, pick_table, step, table_step
from history.values import STRUCT, TYPES

MAX_COLUMNS = 9

# The changes that transactions are made of, with their relative frequencies.
IN_TRANSACTION = {"insert_file": 5, "insert_inlined": 3, "add_file": 1, "delete": 2, "update": 1, "add_column": 4,
                  "add_field": 2, "widen_column": 3, "drop_column": 1, "rename_column": 1, "set_default": 1,
                  "partition": 1, "sort": 0.5}


def type_text(table, column_id):
    if table.columns[column_id].type != STRUCT:
        return table.columns[column_id].type
    fields = (f"{field.name} {type_text(table, i)}" for i, field in table.children(column_id).items())
    return f"STRUCT({', '.join(fields)})"


def scalar_columns(table):
    return {i: column for i, column in table.children().items() if i != KEY and column.type != STRUCT}


def add(lake, rng, table, parent):
    if len(table.columns) >= MAX_COLUMNS:
        raise NotApplicable
    added = write_steps.new_column(lake, rng, parent)
    i, column = next(iter(added.items()))
    table = replace(table, columns=table.columns | added)
    statement = f"ALTER TABLE {table.path} ADD COLUMN {table.column_path(i)} {type_text(table, i)}"
    if column.type == STRUCT or rng.random() < 0.5:
        return statement, table
    default = lake.draw(rng, i, column.type)
    return (f"{statement} DEFAULT {values.literal(column.type, default)}",
            table.with_column(i, initial=default, default=default))


@table_step(3)
def add_column(lake, rng, table):
    return add(lake, rng, table, None)


@table_step(3)
def add_field(lake, rng, table):
    return add(lake, rng, table, pick(rng, (i for i, column in table.columns.items() if column.type == STRUCT)))


@table_step(4)
def widen_column(lake, rng, table):
    i = pick(rng, (i for i, column in table.columns.items()
                   if i not in (KEY, VALUE) and column.type != STRUCT and TYPES[column.type].wider))
    column = table.columns[i]
    wider, default = rng.choice(TYPES[column.type].wider), column.default
    if column.type == "FLOAT" and default is not None:
        default = values.parse_double(values.show_float(default))  # Later inserts get the text that the user wrote.
    table = table.with_column(i, type=wider, default=default, former_types=(*column.former_types, column.type))
    top = column.parent or i
    return f"ALTER TABLE {table.path} ALTER {table.columns[top].name} TYPE {type_text(table, top)}", table


@table_step(1)
def set_default(lake, rng, table):
    i = pick(rng, scalar_columns(table).keys() - {VALUE})
    column = table.columns[i]
    default = lake.draw(rng, i, column.type)
    return (f"ALTER TABLE {table.path} ALTER {column.name} SET DEFAULT {values.literal(column.type, default)}",
            table.with_column(i, default=default))


@table_step(1)
def rename_column(lake, rng, table):
    i, name = pick(rng, table.columns.keys() - {KEY}), f"c{lake.serial()}"
    return f"ALTER TABLE {table.path} RENAME COLUMN {table.column_path(i)} TO {name}", table.with_column(i, name=name)


@table_step(2)
def drop_column(lake, rng, table):
    needed = (KEY, VALUE, table.partitioned_by, table.sorted_by)
    dropped = pick(rng, (i for i, column in table.columns.items()
                         if i not in needed and len(table.children(column.parent)) > 1))
    columns = {i: column for i, column in table.columns.items() if dropped not in (i, column.parent)}
    return f"ALTER TABLE {table.path} DROP COLUMN {table.column_path(dropped)}", replace(table, columns=columns)


@table_step(1)
def rename_table(lake, rng, table):
    name = f"t{lake.serial()}"
    return f"ALTER TABLE {table.path} RENAME TO {name}", replace(table, name=name)


@table_step(1.5)
def partition(lake, rng, table):
    if table.partitioned_by is not None and rng.random() < 0.5:
        return f"ALTER TABLE {table.path} RESET PARTITIONED BY", replace(table, partitioned_by=None)
    i = pick(rng, (scalar_columns(table).keys() | {KEY}) - {VALUE, table.partitioned_by})
    name, is_date = table.columns[i].name, table.columns[i].type.startswith(("DATE", "TIMESTAMP"))
    by_value = f"year({name})" if is_date else name
    # By its key, each row would get a file. A TEXT is too long for the name of a folder.
    needs_bucket = i == KEY or table.columns[i].type == "TEXT" or client_faults.spoils_partitions(table.columns[i])
    by_bucket = needs_bucket or rng.random() < 0.4
    key = f"bucket({rng.choice([2, 3])}, {name})" if by_bucket else by_value
    return f"ALTER TABLE {table.path} SET PARTITIONED BY ({key})", replace(table, partitioned_by=i)


@table_step(1)
def sort(lake, rng, table):
    if table.sorted_by is not None:
        return f"ALTER TABLE {table.path} RESET SORTED BY", replace(table, sorted_by=None)
    i = pick(rng, scalar_columns(table))
    lake.world.sort_columns.add(i)
    return (f"ALTER TABLE {table.path} SET SORTED BY ({table.columns[i].name} {rng.choice(['ASC', 'DESC'])})",
            replace(table, sorted_by=i))


@step(7)
def transaction(lake, rng):
    """Several changes of one table, which the transaction may also create."""
    now, changes = lake.model.now, []
    if len(now.tables) < write_steps.MAX_TABLES and rng.random() < 0.2:
        i = lake.serial()
        definition, table = write_steps.new_table(lake, rng, pick(rng, now.schemas), f"t{i}")
        changes.append(Change("create_table", f"CREATE {definition}", replace(table, rows=frozenset()), table))
    else:
        i, table = pick_table(rng, now)
    commit_together(lake, rng, i, table, changes,
                    rng.choices(list(IN_TRANSACTION), list(IN_TRANSACTION.values()), k=rng.randint(3, 6)))


def commit_together(lake, rng, table_id, table, changes, names):
    """Commits the given changes and those of the named steps in one transaction."""
    for name in names:
        with contextlib.suppress(NotApplicable):
            changes.append(draw_change(lake, rng, name, table, changes))
            table = changes[-1].after
    lake.commit("; ".join(["BEGIN", *(change.statement for change in changes), "COMMIT"]),
                lake.model.now.with_table(table_id, table))


def transaction_of(names):
    """A step that takes the named table steps in one transaction."""
    return lambda lake, rng: commit_together(lake, rng, *pick_table(rng, lake.model.now), [], names)
