"""What teams and dbt do to a ref. Each step returns False if the state does not allow it."""

from dataclasses import replace

from by_name.model import Table, schema_of

NAMES = ["main.a", "main.b", "main.c", "marts.a", "marts.d"]
VIEWS = ["main.v", "marts.w"]
COLUMNS = ["x", "y", "z"]


def choose_table(lake, ref):
    return lake.rng.choice(sorted(ref.state.tables.items())) if ref.state.tables else (None, None)


def free_name(lake, ref, names=NAMES):
    free = [name for name in names if ref.state.token_of(name) is None]
    return lake.rng.choice(free) if free else None


def own_name(name):
    return name.partition(".")[2]


def need_schema(lake, ref, name):
    if schema_of(name) not in ref.state.schemas:
        lake.write(ref, f"CREATE SCHEMA {schema_of(name)}")
        ref.state.schemas.add(schema_of(name))


def load(lake, ref, token):
    """Up to ten rows are inlined."""
    table, first, count = ref.state.tables[token], next(lake.numbers) * 100, lake.rng.choice([3, 40])
    lake.write(ref, f"INSERT INTO {table.name} SELECT range, range % 2{', range' * len(table.columns)} "
                    f"FROM range({first}, {first + count})")
    rows = {key: {column: key for column, _ in table.columns} for key in range(first, first + count)}
    ref.state.put(token, table.with_rows(table.rows | rows))


def some_rows(lake, table):
    """A few, a run, or all of one load."""
    keys = sorted(table.rows)
    first = lake.rng.choice(keys)
    hundred = first // 100 * 100
    low, high = lake.rng.choice([(first, first + 2), (first, first + 15), (hundred, hundred + 99)])
    return [key for key in keys if low <= key <= high], f"id BETWEEN {low} AND {high}"


def create(lake, ref):
    if not (name := free_name(lake, ref)):
        return False
    need_schema(lake, ref, name)
    lake.write(ref, f"CREATE TABLE {name} (id INT, p INT, x INT)")
    ref.state.put(token := next(lake.numbers), Table(name, (((0, "x"), "x"),)))
    load(lake, ref, token)


def insert(lake, ref, token, table):
    load(lake, ref, token)


def delete(lake, ref, token, table):
    if not table.rows:
        return False
    keys, condition = some_rows(lake, table)
    lake.write(ref, f"DELETE FROM {table.name} WHERE {condition}")
    ref.state.put(token, table.with_rows({key: row for key, row in table.rows.items() if key not in keys}))


def update(lake, ref, token, table):
    if not table.rows or not table.columns:
        return False
    keys, condition = some_rows(lake, table)
    (column, name), value = lake.rng.choice(table.columns), next(lake.numbers)
    lake.write(ref, f"UPDATE {table.name} SET {name} = -{value} WHERE {condition}")
    ref.state.put(token, table.with_rows(table.rows | {key: table.rows[key] | {column: -value} for key in keys}))


def drop(lake, ref, token, table):
    lake.write(ref, f"DROP TABLE {table.name}")
    ref.state.put(token, None)


def rename(lake, ref, token, table):
    if not (name := free_name(lake, ref, [name for name in NAMES if schema_of(name) == schema_of(table.name)])):
        return False
    lake.write(ref, f"ALTER TABLE {table.name} RENAME TO {own_name(name)}")
    ref.state.put(token, replace(table, name=name))


def rebuild(lake, ref, token, table):
    """As dbt does: build, two renames and a drop. Sometimes the old table stays."""
    backup = f"{table.name}_backup"
    if table.name not in NAMES or ref.state.token_of(backup) is not None:
        return False
    lake.write(ref, f"CREATE TABLE {table.name}_new AS FROM {table.name}; ALTER TABLE {table.name} RENAME TO "
                    f"{own_name(backup)}; ALTER TABLE {table.name}_new RENAME TO {own_name(table.name)}")
    ref.state.put(token, replace(table, name=backup))
    ref.state.put(next(lake.numbers), replace(table, is_partitioned=False, comment=None))
    if lake.rng.random() < 0.5:
        drop(lake, ref, token, ref.state.tables[token])


def swap(lake, ref, token, table):
    others = [(key, one) for key, one in sorted(ref.state.tables.items())
              if key != token and schema_of(one.name) == schema_of(table.name)]
    if not others:
        return False
    other_token, other = lake.rng.choice(others)
    lake.write(ref, f"ALTER TABLE {table.name} RENAME TO aside; ALTER TABLE {other.name} RENAME TO "
                    f"{own_name(table.name)}; ALTER TABLE {schema_of(table.name)}.aside "
                    f"RENAME TO {own_name(other.name)}")
    ref.state.put(token, replace(table, name=other.name))
    ref.state.put(other_token, replace(other, name=table.name))


def free_column(lake, table):
    free = [name for name in COLUMNS if name not in dict(table.columns).values()]
    return lake.rng.choice(free) if free else None


def add_column(lake, ref, token, table):
    if not (name := free_column(lake, table)):
        return False
    lake.write(ref, f"ALTER TABLE {table.name} ADD COLUMN {name} INT")
    columns = (*table.columns, ((table.added + 1, name), name))
    ref.state.put(token, replace(table, columns=columns, added=table.added + 1))


def drop_column(lake, ref, token, table):
    if len(table.columns) < 2:
        return False
    column = lake.rng.choice(table.columns)
    lake.write(ref, f"ALTER TABLE {table.name} DROP COLUMN {column[1]}")
    columns = tuple(one for one in table.columns if one != column)
    ref.state.put(token, replace(table, columns=columns).with_rows(table.rows))


def rename_column(lake, ref, token, table):
    if not (name := free_column(lake, table)):
        return False
    column = lake.rng.choice(table.columns)
    lake.write(ref, f"ALTER TABLE {table.name} RENAME {column[1]} TO {name}")
    columns = tuple((one[0], name) if one == column else one for one in table.columns)
    ref.state.put(token, replace(table, columns=columns))


def replace_column(lake, ref, token, table):
    """A new type by add, copy, drop and rename."""
    old, name = column = lake.rng.choice(table.columns)
    new = table.added + 1, name
    lake.write(ref, f"ALTER TABLE {table.name} ADD COLUMN copy BIGINT; UPDATE {table.name} SET copy = {name} WHERE "
                    f"{name} IS NOT NULL; ALTER TABLE {table.name} DROP {name}; "
                    f"ALTER TABLE {table.name} RENAME copy TO {name}")
    columns = (*(one for one in table.columns if one != column), (new, name))
    rows = {key: row | ({new: row[old]} if old in row else {}) for key, row in table.rows.items()}
    ref.state.put(token, replace(table, columns=columns, added=table.added + 1).with_rows(rows))


def partition(lake, ref, token, table):
    if table.is_partitioned:
        return False
    lake.write(ref, f"ALTER TABLE {table.name} SET PARTITIONED BY (p)")
    ref.state.put(token, replace(table, is_partitioned=True))


def comment(lake, ref, token, table):
    text = lake.rng.choice(["checked", "draft"])
    lake.write(ref, f"COMMENT ON TABLE {table.name} IS '{text}'")
    ref.state.put(token, replace(table, comment=text))


def build_view(lake, ref):
    name = lake.rng.choice(VIEWS)
    text = ref.state.views[name] if name in ref.state.views and lake.rng.random() < 0.6 else lake.rng.randrange(3)
    need_schema(lake, ref, name)
    lake.write(ref, f"BEGIN; DROP VIEW IF EXISTS {name}; CREATE VIEW {name} AS SELECT {text} AS n; COMMIT")
    ref.state.views[name] = text


def drop_view(lake, ref):
    if not ref.state.views:
        return False
    lake.write(ref, f"DROP VIEW {(name := lake.rng.choice(sorted(ref.state.views)))}")
    del ref.state.views[name]


def drop_schema(lake, ref):
    if "marts" not in ref.state.schemas:
        return False
    lake.write(ref, "DROP SCHEMA marts CASCADE")
    ref.state.take(type(ref.state)(), [key for key in ref.state.keys()
                                       if schema_of(key if isinstance(key, str) else ref.state.tables[key].name)
                                       == "marts"])
    ref.state.schemas.remove("marts")


def compact(lake, ref):
    calls = ["ducklake_flush_inlined_data(current_catalog())", "ducklake_merge_adjacent_files(current_catalog())",
             "ducklake_rewrite_data_files(current_catalog(), delete_threshold => 0.01)"]
    # DuckDB's rewrite fails beside inlined rows of earlier columns.
    lake.write(ref, "; ".join(f"CALL {call}" for call in calls[:lake.rng.randint(1, 3)]))


def on_table(step):
    def run(lake, ref):
        token, table = choose_table(lake, ref)
        return False if table is None else step(lake, ref, token, table)
    return run


WRITES = {create: 3, build_view: 4, drop_view: 0.5, drop_schema: 0.4, compact: 2.5} | {
    on_table(step): weight for step, weight in {
        insert: 9, delete: 7, update: 7, drop: 1, rename: 1, rebuild: 1.5, swap: 0.7, add_column: 1.5,
        drop_column: 0.7, rename_column: 0.7, replace_column: 1, partition: 0.7, comment: 1.5}.items()}
