"""Steps in which DuckDB changes rows and definitions."""

from dataclasses import replace

from history.model import KEY, VALUE, Table
from history.steps import NotApplicable, pick, pick_table, step

INLINING_LIMIT = 10  # DuckLake's default, for inserts and deletes
MAX_TABLES = 3


def new_rows(lake, table, count):
    """A query for rows with new keys, and the rows."""
    first = 100 * lake.serial()
    values = ", ".join(f"range + {column - KEY} AS {name}" for column, name in table.columns.items())
    rows = {tuple((column, key + column - KEY) for column in table.columns) for key in range(first, first + count)}
    return f"SELECT {values} FROM range({first}, {first + count})", frozenset(rows)


def some_rows(rng, table):
    """A predicate and the rows it selects: few enough to be inlined, part of each file, or whole files."""
    key = dict(pick(rng, table.rows))[KEY]
    modulus = rng.choice([2, 3, 17])
    predicate, selects = rng.choices([
        (f"k % {modulus} = {key % modulus}", lambda k: k % modulus == key % modulus),
        (f"k = {key}", lambda k: k == key),
        (f"k >= {key - key % 100}", lambda k: k >= key - key % 100),
    ], weights=[4, 1, 1])[0]
    return predicate, {row for row in table.rows if selects(dict(row)[KEY])}


def insert(lake, rng, count):
    i, table = pick_table(rng, lake.model.now)
    query, rows = new_rows(lake, table, count)
    lake.commit(f"INSERT INTO {table.path} {query}", lake.model.now.altered(i, rows=table.rows | rows))


@step(6)
def insert_inlined(lake, rng):
    insert(lake, rng, rng.randint(1, INLINING_LIMIT))


@step(8)
def insert_file(lake, rng):
    insert(lake, rng, rng.randint(INLINING_LIMIT + 1, 99))


@step(9)
def delete(lake, rng):
    i, table = pick_table(rng, lake.model.now, lambda table: table.rows)
    predicate, rows = some_rows(rng, table)
    lake.commit(f"DELETE FROM {table.path} WHERE {predicate}", lake.model.now.altered(i, rows=table.rows - rows))


@step(4)
def update(lake, rng):
    i, table = pick_table(rng, lake.model.now, lambda table: table.rows)
    predicate, rows = some_rows(rng, table)
    value = -lake.serial()
    updated = {tuple((dict(row) | {VALUE: value}).items()) for row in rows}
    lake.commit(f"UPDATE {table.path} SET {table.columns[VALUE]} = {value} WHERE {predicate}",
                lake.model.now.altered(i, rows=table.rows - rows | updated))


@step(3)
def create_table(lake, rng):
    now = lake.model.now
    if len(now.tables) >= MAX_TABLES:
        raise NotApplicable
    i = lake.serial()
    table = Table(pick(rng, now.schemas), f"t{i}", {KEY: "k", VALUE: "v"})
    query, rows = new_rows(lake, table, rng.choice([3, 80, 80]))
    lake.commit(f"CREATE TABLE {table.path} AS {query}", now.with_table(i, replace(table, rows=rows)))


@step(2)
def drop_table(lake, rng):
    i, table = pick_table(rng, lake.model.now)
    lake.commit(f"DROP TABLE {table.path}", lake.model.now.without_table(i))


@step(1)
def rename_table(lake, rng):
    i, table = pick_table(rng, lake.model.now)
    name = f"t{lake.serial()}"
    lake.commit(f"ALTER TABLE {table.path} RENAME TO {name}", lake.model.now.altered(i, name=name))


@step(2)
def add_column(lake, rng):
    i, table = pick_table(rng, lake.model.now)
    column = lake.serial()
    lake.commit(f"ALTER TABLE {table.path} ADD COLUMN c{column} BIGINT",
                lake.model.now.altered(i, columns=table.columns | {column: f"c{column}"}))


@step(1)
def rename_column(lake, rng):
    i, table = pick_table(rng, lake.model.now)
    column, name = pick(rng, table.columns.keys() - {KEY}), f"c{lake.serial()}"
    lake.commit(f"ALTER TABLE {table.path} RENAME COLUMN {table.columns[column]} TO {name}",
                lake.model.now.altered(i, columns=table.columns | {column: name}))


@step(2)
def drop_column(lake, rng):
    i, table = pick_table(rng, lake.model.now, lambda table: table.columns.keys() - {KEY, VALUE})
    columns = dict(table.columns)
    name = columns.pop(pick(rng, columns.keys() - {KEY, VALUE}))
    lake.commit(f"ALTER TABLE {table.path} DROP COLUMN {name}", lake.model.now.altered(i, columns=columns))


@step(1)
def create_schema(lake, rng):
    now, schema = lake.model.now, f"s{lake.serial()}"
    lake.commit(f"CREATE SCHEMA {schema}", replace(now, schemas=now.schemas | {schema}))


@step(2)
def drop_schema(lake, rng):
    schema = pick(rng, lake.model.now.schemas - {"main"})
    lake.commit(f"DROP SCHEMA {schema} CASCADE", lake.model.now.without_schema(schema))
