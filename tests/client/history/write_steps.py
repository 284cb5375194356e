"""Steps in which DuckDB writes rows, creates and drops tables and schemas, and sets options."""

from dataclasses import replace

from history import values
from history.lake import allow_encryption
from history.model import INLINING_LIMIT, KEY, VALUE, Column, Table
from history.steps import NotApplicable, pick, pick_table, step, table_step
from history.values import STRUCT

MAX_TABLES = 3
NOT_IN_PARQUET = ("HUGEINT", "UHUGEINT", "TIMETZ")


def new_column(lake, rng, parent=None):
    """A column by its id, followed by its fields if it is a struct."""
    i = lake.serial()
    if parent is None and rng.random() < 0.25:
        return {i: Column(f"c{i}", STRUCT)} | new_column(lake, rng, i) | new_column(lake, rng, i)
    return {i: Column(f"c{i}", lake.world.palette.draw_type(rng), parent)}


def new_values(lake, rng, table, column_id):
    """An expression of `range`, and for the column and its fields the values that it takes in turn.

    There are few, so that most values are a bound of their file.
    """
    column = table.columns[column_id]
    if column.type == STRUCT:
        cycles, fields = {column_id: rng.choice([[True], [True], [None, True]])}, []
        for i, field in table.children(column_id).items():
            expression, cycle = new_values(lake, rng, table, i)
            fields.append(f"{field.name}: {expression}")
            cycles |= cycle
        struct = "{" + ", ".join(fields) + "}"
        return f"if(range % 2 = 0, NULL, {struct})" if None in cycles[column_id] else struct, cycles
    cycle = [None if rng.random() < 0.12 else lake.draw(rng, column_id, column.type) for _ in range(rng.randint(1, 3))]
    listed = ", ".join(values.literal(column.type, value) for value in cycle)
    return f"[{listed}][range % {len(cycle)} + 1]::{column.type}", {column_id: cycle}


def new_rows(lake, rng, table, count, omitted=None):
    """A query for rows with new keys, and the rows. `omitted` has the values of the columns that the query lacks."""
    omitted = omitted or {}
    first = 100 * lake.serial()
    selected = ["range AS k", f"range + 1 AS {table.columns[VALUE].name}"]
    cycles = {i: [value] for i, value in omitted.items()}
    for i, column in table.children().items():
        if i not in (KEY, VALUE, *omitted):
            expression, cycle = new_values(lake, rng, table, i)
            selected.append(f"{expression} AS {column.name}")
            cycles |= cycle
    rows = {((KEY, key), (VALUE, key + 1), *((i, cycle[key % len(cycle)]) for i, cycle in cycles.items()))
            for key in range(first, first + count)}
    return f"SELECT {', '.join(selected)} FROM range({first}, {first + count})", frozenset(rows)


def some_columns(rng, table, share):
    """Top-level columns other than the two that every table has."""
    return {i: column for i, column in table.children().items() if i not in (KEY, VALUE) and rng.random() < share}


def some_rows(rng, table):
    """A predicate and the rows it selects: few enough to be inlined, part of each file, or whole files."""
    key = pick(rng, table.records)
    modulus = rng.choice([2, 3, 17])
    predicate, selects = rng.choices([
        (f"k % {modulus} = {key % modulus}", lambda k: k % modulus == key % modulus),
        (f"k = {key}", lambda k: k == key),
        (f"k <= {key}", lambda k: k <= key),
        (f"k >= {key - key % 100}", lambda k: k >= key - key % 100),
    ], weights=[4, 1, 1, 1])[0]
    return predicate, {row for row in table.rows if selects(dict(row)[KEY])}


def insert(lake, rng, table, count):
    defaults = {i: column.default for i, column in some_columns(rng, table, 0.15).items()}
    query, rows = new_rows(lake, rng, table, count, defaults)
    return f"INSERT INTO {table.path} BY NAME {query}", replace(table, rows=table.rows | rows)


@table_step(6)
def insert_inlined(lake, rng, table):
    return insert(lake, rng, table, rng.randint(1, INLINING_LIMIT))


@table_step(8)
def insert_file(lake, rng, table):
    return insert(lake, rng, table, rng.randint(INLINING_LIMIT + 1, 99))


@table_step(3)
def add_file(lake, rng, table):
    """The file has neither a key nor partition values, and Parquet lacks some types."""
    if lake.world.is_encrypted or table.partitioned_by is not None:
        raise NotApplicable
    lacking = {column.parent or i for i, column in table.columns.items() if column.type in NOT_IN_PARQUET}
    missing = {i: table.columns[i].initial for i in sorted(lacking | some_columns(rng, table, 0.3).keys())}
    query, rows = new_rows(lake, rng, table, rng.randint(1, 40), missing)
    path = lake.server.folder / f"added/{lake.serial()}.parquet"
    path.parent.mkdir(exist_ok=True)
    lake.sql(f"COPY ({query}) TO '{path}'")
    return (f"CALL ducklake_add_data_files('lake', '{table.name}', '{path}', schema => '{table.schema}', "
            f"allow_missing => {bool(missing)})", replace(table, rows=table.rows | rows))


@table_step(9)
def delete(lake, rng, table):
    predicate, rows = some_rows(rng, table)
    return f"DELETE FROM {table.path} WHERE {predicate}", replace(table, rows=table.rows - rows)


@table_step(4)
def update(lake, rng, table):
    predicate, rows = some_rows(rng, table)
    assigned = {VALUE: -lake.serial()} | {i: rng.choice([None, lake.draw(rng, i, column.type)])
                                          for i, column in some_columns(rng, table, 0.3).items()
                                          if column.type != STRUCT}
    listed = ", ".join(f"{table.columns[i].name} = {values.literal(table.columns[i].type, value)}"
                       for i, value in assigned.items())
    updated = {tuple((dict(row) | assigned).items()) for row in rows}
    return f"UPDATE {table.path} SET {listed} WHERE {predicate}", replace(table, rows=table.rows - rows | updated)


def new_table(lake, rng, schema, name):
    """What follows CREATE in the statement, and the table."""
    columns = {KEY: Column("k", "BIGINT"), VALUE: Column("v", "BIGINT")}
    for _ in range(rng.choice(lake.world.palette.columns)):
        columns |= new_column(lake, rng)
    table = Table(schema, name, columns)
    query, rows = new_rows(lake, rng, table, rng.choice([0, 3, 3, 80, 80, 80]))
    return f"TABLE {table.path} AS {query}", replace(table, rows=rows)


@step(3)
def create_table(lake, rng):
    now = lake.model.now
    if len(now.tables) >= MAX_TABLES:
        raise NotApplicable
    i = lake.serial()
    definition, table = new_table(lake, rng, pick(rng, now.schemas), f"t{i}")
    lake.commit(f"CREATE {definition}", now.with_table(i, table))


@step(1)
def replace_table(lake, rng):
    i, old = pick_table(rng, lake.model.now)
    definition, table = new_table(lake, rng, old.schema, old.name)
    lake.commit(f"CREATE OR REPLACE {definition}", lake.model.now.without_table(i).with_table(lake.serial(), table))


@step(2)
def drop_table(lake, rng):
    i, table = pick_table(rng, lake.model.now)
    lake.commit(f"DROP TABLE {table.path}", lake.model.now.without_table(i))


@step(1)
def create_schema(lake, rng):
    now, schema = lake.model.now, f"s{lake.serial()}"
    lake.commit(f"CREATE SCHEMA {schema}", replace(now, schemas=now.schemas | {schema}))


@step(2)
def drop_schema(lake, rng):
    schema = pick(rng, lake.model.now.schemas - {"main"})
    lake.commit(f"DROP SCHEMA {schema} CASCADE", lake.model.now.without_schema(schema))


@step(0.7)
def start_inlining(lake, rng):
    lake.sql(f"CALL lake.set_option('data_inlining_row_limit', {INLINING_LIMIT})")


@step(0.5)
def stop_inlining(lake, rng):
    lake.sql("CALL lake.set_option('data_inlining_row_limit', 0)")


@step(0.5)
def start_deletion_vectors(lake, rng):
    lake.sql("CALL lake.set_option('write_deletion_vectors', true)")


@step(0.5)
def stop_deletion_vectors(lake, rng):
    lake.sql("CALL lake.set_option('write_deletion_vectors', false)")


@step(0)
def draw_edges(lake, rng):
    """From here on, columns have any type and most values are edges. Iceberg can represent few of those."""
    if lake.world.effort.iceberg:
        raise NotApplicable
    lake.world.palette = values.EDGES


@step(0)
def encrypt(lake, rng):
    """Makes an empty lake what ATTACH with ENCRYPTED would have created, so it can only begin a plan."""
    lake.varve("sql", "-c", "UPDATE ducklake_metadata SET value = 'true' WHERE key = 'encrypted'")
    lake.world.is_encrypted = True
    for shell in lake.shells.values():
        allow_encryption(shell)
    lake.reattach()
