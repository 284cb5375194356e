"""What a merge must make of three states, and when it may be refused. Knows nothing of files, SQL or the server."""

from dataclasses import replace

from history.model import KEY, VALUE, State, Table


def version_of(row: tuple) -> tuple:
    """Every update gives a row a new value."""
    stored = dict(row)
    return stored[KEY], stored[VALUE]


def changed_keys(old: Table, new: Table) -> set:
    return {key for key, _ in set(map(version_of, old.rows)) ^ set(map(version_of, new.rows))}


def shape_of(table: Table) -> Table:
    """The definition without the name."""
    return replace(table, schema="", name="", rows=frozenset())


def merge_tables(old: Table, ours: Table, theirs: Table) -> Table:
    """Where both have changed something, ours stays."""
    taken = changed_keys(old, theirs) - changed_keys(old, ours)
    rows = frozenset([*(row for row in ours.rows if dict(row)[KEY] not in taken),
                      *(row for row in theirs.rows if dict(row)[KEY] in taken)])
    named = theirs if ours.path == old.path else ours
    return replace(theirs if shape_of(ours) == shape_of(old) else ours, schema=named.schema, name=named.name, rows=rows)


def are_changed_alike(old: Table | None, ours: Table | None, theirs: Table | None) -> bool:
    """Whether both sides have dropped the table, or given it the same new definition."""
    if old is None or ours is None or theirs is None:
        return old is not None and ours is theirs is None
    return shape_of(old) != shape_of(ours) == shape_of(theirs)


def tables_conflict(old: Table | None, ours: Table | None, theirs: Table | None) -> bool:
    if old in (ours, theirs):
        return False
    is_alike = are_changed_alike(old, ours, theirs)
    if old is None or ours is None or theirs is None:
        return not is_alike
    return (old.path not in (ours.path, theirs.path) or bool(changed_keys(old, ours) & changed_keys(old, theirs))
            or not (is_alike or shape_of(old) in (shape_of(ours), shape_of(theirs))))


def conflicts(base: State, main: State, branch: State) -> set:
    """The ids of the tables that have one."""
    return {i for i in base.tables.keys() | branch.tables.keys()
            if tables_conflict(*(state.tables.get(i) for state in (base, main, branch)))}


def conflicts_of_undo(merged: State, now: State, before: State) -> set:
    """An undo passes over the rows that the merge has inserted and a later commit has deleted."""
    for i in merged.tables.keys() & now.tables.keys() & before.tables.keys():
        kept = now.tables[i].records.keys() | before.tables[i].records.keys()
        merged = merged.altered(i, rows=frozenset(row for row in merged.tables[i].rows if dict(row)[KEY] in kept))
    return conflicts(merged, now, before)


def merge_states(base: State, main: State, branch: State, left_out: set) -> State:
    """What main shows once it has the branch's changes since `base`."""
    tables = dict(main.tables)
    for i in (base.tables.keys() | branch.tables.keys()) - left_out:
        old, ours, theirs = (state.tables.get(i) for state in (base, main, branch))
        if theirs != old:
            tables[i] = merge_tables(old, ours, theirs) if old and ours and theirs else theirs
    tables = {i: table for i, table in tables.items() if table}
    schemas = main.schemas - (base.schemas - branch.schemas) | (branch.schemas - base.schemas)
    return State(schemas | {table.schema for table in tables.values()}, tables)


def touched(states: list) -> set:
    """The ids of the tables that differ between any two of the states."""
    return {i for state in states for i in state.tables
            if any(other.tables.get(i) != state.tables[i] for other in states)}
