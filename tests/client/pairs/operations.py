"""The lake that every pair starts from, and the operations: each is SQL and its effect on the model."""

from dataclasses import replace
from typing import Callable, NamedTuple

from pairs.model import Column, Lake, new_row

TABLE = "lake.s.t"

# What each layout does to the empty table. The statement always makes one snapshot.
LAYOUTS = {
    "plain": f"COMMENT ON TABLE {TABLE} IS 'plain'",
    "partitioned": f"ALTER TABLE {TABLE} SET PARTITIONED BY (p)",
    "sorted": f"ALTER TABLE {TABLE} SET SORTED BY (id DESC)",
    # Without an inlined delete a flush lists no delete, so the client checks less.
    "no_inlined_delete": f"COMMENT ON TABLE {TABLE} IS 'plain'",
}

# Three inserts into files, and one that is inlined. Only the third has deletes: it is rewritten, the others merged.
FIRST, SECOND, THIRD, INLINED = range(0, 200), range(200, 400), range(400, 600), range(1000, 1004)
DELETED = range(569, 600)
FIRST_INSERT_SNAPSHOT, THIRD_INSERT_SNAPSHOT, START_SNAPSHOT = 6, 8, 11
START = Lake("t", {name: Column(name) for name in new_row(0)},
             {id: new_row(id) for id in [*FIRST, *SECOND, *THIRD, *INLINED] if id not in DELETED})


def insert_sql(ids, n=1):
    return f"INSERT INTO {TABLE} SELECT range, range, range, {n}, range % 2 FROM range({ids.start}, {ids.stop})"


def setup_statements(layout):
    """One for each snapshot up to START_SNAPSHOT."""
    deletes = [f"DELETE FROM {TABLE} WHERE id > {DELETED.start}", f"DELETE FROM {TABLE} WHERE id = {DELETED.start}"]
    if layout == "no_inlined_delete":
        deletes = [f"DELETE FROM {TABLE} WHERE id >= {DELETED.start}", "CREATE SCHEMA lake.filler"]
    return ["CREATE SCHEMA lake.s", "CREATE TABLE lake.s.u AS SELECT 7 AS k", "DROP TABLE lake.s.u",
            f"CREATE TABLE {TABLE} ({', '.join(f'{name} INTEGER' for name in START.columns)})", LAYOUTS[layout],
            *map(insert_sql, (FIRST, SECOND, THIRD)), *deletes, insert_sql(INLINED)]


class Operation(NamedTuple):
    sql: str = ""
    change: Callable = lambda lake, seen: lake
    command: tuple = ()  # of varve, instead of SQL
    keeps_history: bool = True


def row_operation(sql, write):
    """`write` gives the written rows for the lake that the statement reads."""
    return Operation(sql, lambda lake, seen: lake.with_rows(write(seen), seen))


def matching(lake, ids):
    return {key: row for key, row in lake.rows.items() if row["id"] in ids}


def where(ids):
    return f"WHERE id IN ({', '.join(map(str, ids))})"


def insert(ids):
    return row_operation(insert_sql(ids, n="NULL"), lambda seen: {id: new_row(id, n=None) for id in ids})


def delete(ids):
    return row_operation(f"DELETE FROM {TABLE} {where(ids)}", lambda seen: dict.fromkeys(matching(seen, ids)))


def raised(lake, ids, step):
    return {key: row | {"v": row["v"] + step} for key, row in matching(lake, ids).items()}


def update(ids, step):
    return row_operation(f"UPDATE {TABLE} SET v = v + {step} {where(ids)}", lambda seen: raised(seen, ids, step))


def merge_into(ids, step):
    def write(seen):
        return raised(seen, ids, step) | {(step, id): new_row(id) for id in ids if not matching(seen, [id])}
    return row_operation(f"""MERGE INTO {TABLE} USING (SELECT unnest({ids}) AS key) ON id = key
        WHEN MATCHED THEN UPDATE SET v = v + {step} WHEN NOT MATCHED THEN INSERT VALUES (key, key, key, 1, key % 2)""",
                         write)


def alter(clause, change):
    return Operation(f"ALTER TABLE {TABLE} {clause}", lambda lake, seen: change(lake))


def without_column(lake, key):
    return lake.with_column(key).changed(columns={k: column for k, column in lake.columns.items() if k != key})


EXPIRE = ("CALL ducklake_expire_snapshots('lake', older_than => TIMESTAMPTZ '2999-01-01');"
          "CALL ducklake_cleanup_old_files('lake', cleanup_all => true)")


def both_sides(side):
    """The two sides (0 and 1) write the same rows, except in operations named *_own.

    Up to ten rows of a file are deleted inline. Thirty need a delete file, also when they span two partitions.
    """
    step = 10_000 * (side + 1)
    few = [FIRST[100], THIRD[100]]
    many = [*FIRST[90:120], *THIRD[90:120]]
    own = slice(30 * side, 30 * side + 30)
    added = Column(f"added{side}", default=7)
    return {
        "insert_inlined": insert(range(step, step + 2)),
        "insert_file": insert(range(step, step + 30)),
        "delete_inlined_row": delete([INLINED[0]]),
        "delete_few": delete(few),
        "delete_few_own": delete([FIRST[own][0], THIRD[own][0]]),
        "delete_many": delete(many),
        "delete_many_own": delete([*FIRST[own], *THIRD[own]]),
        "delete_again_own": delete(THIRD[own]),
        "delete_whole_file": delete(FIRST),
        "update_inlined_row": update([INLINED[0]], step),
        "update_few": update(few, step),
        "update_many": update(many, step),
        "update_many_own": update((FIRST, SECOND)[side][140:170], step),
        "merge_into": merge_into([few[0], 5000], step),
        "add_column": alter(f"ADD COLUMN {added.name} INTEGER DEFAULT 7",
                            lambda lake: lake.changed(columns=lake.columns | {added.name: added})),
        "drop_column": alter("DROP COLUMN w", lambda lake: without_column(lake, "w")),
        "rename_column": alter(f"RENAME w TO w{side}", lambda lake: lake.with_column("w", name=f"w{side}")),
        "retype_column": alter("ALTER v TYPE BIGINT", lambda lake: lake.with_column("v", type="BIGINT")),
        "set_not_null": alter("ALTER n SET NOT NULL", lambda lake: lake.with_column("n", nullable=False)),
        "rename_table": alter(f"RENAME TO {'ux'[side]}", lambda lake: lake.changed(name="ux"[side])),
        "drop_table": Operation(f"DROP TABLE {TABLE}", lambda lake, seen: lake.changed(name=None)),
        "drop_schema": Operation("DROP SCHEMA lake.s CASCADE",
                                 lambda lake, seen: replace(lake, name=None, has_schema=False, others={})),
        "create_table": Operation(f"CREATE TABLE lake.s.u AS SELECT {side} AS k",
                                  lambda lake, seen: lake.with_other("u", side)),
        "flush": Operation("CALL ducklake_flush_inlined_data('lake')"),
        "merge_files": Operation("CALL ducklake_merge_adjacent_files('lake')"),
        "rewrite_files": Operation("CALL ducklake_rewrite_data_files('lake', delete_threshold => 0.05)"),
        "expire": Operation(EXPIRE, keeps_history=False),
    }


def restored(lake, seen):
    return lake.changed(rows={id: new_row(id) for id in [*FIRST, *SECOND, *THIRD]})


# The overtaken operation stays open while its rival commits. A rival need not be one transaction.
OVERTAKEN = both_sides(0)
RIVALS = both_sides(1)
RIVALS |= {
    "update_then_expire": Operation(f"{RIVALS['update_many'].sql}; CREATE SCHEMA lake.later; {EXPIRE}",
                                    RIVALS["update_many"].change, keeps_history=False),
    "varve_restore": Operation(change=restored, command=("restore", "s.t", f"--to={THIRD_INSERT_SNAPSHOT}")),
    "varve_undrop": Operation(change=lambda lake, seen: lake.with_other("u", 7), command=("undrop", "s.u")),
    "varve_retract": Operation(change=delete(FIRST).change, command=("retract", FIRST_INSERT_SNAPSHOT),
                               keeps_history=False),
}
ALL_PAIRS = [f"{overtaken}/{rival}" for overtaken in OVERTAKEN for rival in RIVALS]


def operations_of(pair):
    overtaken, rival = pair.split("/")
    return OVERTAKEN[overtaken], RIVALS[rival]


def later_write(lake):
    """Statements that use every way to write to the table, and the lake that they leave."""
    row = new_row(7000) | {"v": 2 ** 40 if lake.columns["v"].type == "BIGINT" else 0}
    values = ", ".join(str(row.get(key, column.default)) for key, column in lake.columns.items())
    deleted = [FIRST[180], *SECOND[:30], *THIRD[130:160], INLINED[3]]
    return (f"INSERT INTO lake.s.{lake.name} VALUES ({values}); DELETE FROM lake.s.{lake.name} {where(deleted)}",
            lake.with_rows({row["id"]: row} | dict.fromkeys(matching(lake, deleted)), lake))
