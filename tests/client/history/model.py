"""What a lake must contain at each snapshot. Knows nothing of files, SQL or the server.

Tables and columns are identified by numbers that survive renames. Table and State are never changed in place.
"""

import functools
from dataclasses import dataclass, field, replace

KEY, VALUE = -1, 0  # the columns that every table has
INLINING_LIMIT = 10  # DuckLake's default, for inserts and deletes


@dataclass(frozen=True)
class Column:
    name: str
    type: str
    parent: int | None = None  # the struct of which it is a field
    initial: object = None  # the value of rows that were written without the column
    default: object = None  # the value that an INSERT gives it
    former_types: tuple = ()  # which files may still have


@dataclass(frozen=True)
class Table:
    schema: str
    name: str
    columns: dict  # column id -> Column
    rows: frozenset = frozenset()  # each a tuple of (column id, value)
    partitioned_by: int | None = None  # a column id
    sorted_by: int | None = None

    @property
    def path(self):
        return f"{self.schema}.{self.name}"

    def children(self, parent=None):
        """The fields of a struct, or the top-level columns."""
        return {i: column for i, column in self.columns.items() if column.parent == parent}

    def column_path(self, column_id):
        column = self.columns[column_id]
        return column.name if column.parent is None else f"{self.column_path(column.parent)}.{column.name}"

    def with_column(self, column_id, **changes):
        return replace(self, columns=self.columns | {column_id: replace(self.columns[column_id], **changes)})

    @functools.cached_property
    def records(self):
        """What a reader sees: for each key, the value of every column."""
        records = {}
        for stored in map(dict, self.rows):
            record = records[stored[KEY]] = {}
            for i, column in self.columns.items():
                is_in_null = column.parent is not None and record[column.parent] is None
                record[i] = None if is_in_null else stored.get(i, column.initial)
        return records


@dataclass(frozen=True)
class State:
    schemas: frozenset = frozenset({"main"})
    tables: dict = field(default_factory=dict)  # table id -> Table

    def with_table(self, table_id, table):
        return State(self.schemas | {table.schema}, self.tables | {table_id: table})

    def altered(self, table_id, **changes):
        return self.with_table(table_id, replace(self.tables[table_id], **changes))

    def without_table(self, table_id):
        return State(self.schemas, {i: table for i, table in self.tables.items() if i != table_id})

    def without_schema(self, schema):
        return State(self.schemas - {schema}, {i: table for i, table in self.tables.items() if table.schema != schema})

    def with_schema_of(self, past, schema):
        tables = {i: table for i, table in past.tables.items() if table.schema == schema}
        return State(self.schemas | {schema}, self.without_schema(schema).tables | tables)

    def definitions(self):
        return self.schemas, {i: replace(table, rows=frozenset()) for i, table in self.tables.items()}


@dataclass(frozen=True)
class Pin:
    snapshot: int
    kind: str  # "pin", "lease", or "clone": a pin that stays as long as its clone, with a tag of its name


@dataclass
class Model:
    states: list = field(default_factory=lambda: [State()])  # by snapshot, expired ones included
    expired: set = field(default_factory=set)
    floor: int = 0
    pins: dict = field(default_factory=dict)  # name -> Pin
    retractable: list = field(default_factory=list)  # snapshots
    row_ids: dict = field(default_factory=dict)  # (table id, key) -> the row id that was first seen
    merged_while_sorted: set = field(default_factory=set)  # table ids
    restores: set = field(default_factory=set)  # the snapshots of restores that table_changes cannot show
    granted: set | None = None  # the ids of the tables that the guest may read; None before the first grant

    @property
    def head(self):
        return len(self.states) - 1

    @property
    def now(self):
        return self.states[-1]

    def pinned(self):
        return {pin.snapshot for pin in self.pins.values()}

    def leased(self):
        return {pin.snapshot for pin in self.pins.values() if pin.kind == "lease"}

    def held(self):
        """A lease also holds the snapshots after its own."""
        return self.pinned() | set(range(max(self.floor, min(self.leased(), default=self.head)), self.head))

    def retained(self):
        return sorted(set(range(self.floor, self.head + 1)) - self.expired | self.pinned())

    def advance(self, head, state):
        """Records that all new snapshots up to `head` show `state`."""
        self.states += [state] * (head - self.head)

    def expire(self, snapshots):
        self.expired |= set(snapshots) - self.held() - {self.head}

    def excise(self):
        self.expire(range(self.floor))

    def merge_files(self):
        self.merged_while_sorted |= {i for i, table in self.now.tables.items() if table.sorted_by is not None}

    def changes_definitions(self, snapshot):
        return self.states[snapshot].definitions() != self.states[snapshot - 1].definitions()

    def retract(self, snapshot):
        """Removes a commit from the history. Unless it is the last one, it must have changed rows only."""
        self.retractable.remove(snapshot)
        before, after = self.states[snapshot - 1:snapshot + 1]
        self.states[snapshot] = before
        for later in range(snapshot + 1, self.head + 1):
            for i in after.tables.keys() & self.states[later].tables.keys():
                old, new = before.tables[i].rows, after.tables[i].rows
                rows = self.states[later].tables[i].rows - (new - old) | (old - new)
                self.states[later] = self.states[later].altered(i, rows=rows)

    def clone(self):
        """A clone has the retained history, and neither pins nor a change feed."""
        return Model(list(self.states), set(range(self.head)) - set(self.retained()),
                     row_ids=dict(self.row_ids), merged_while_sorted=set(self.merged_while_sorted),
                     restores=set(self.restores))

    def fork(self, snapshot):
        """A ref has the history up to its snapshot, whatever main expires later, but not the replaced files."""
        return Model(self.states[:snapshot + 1], set(self.expired), self.floor,
                     {name: pin for name, pin in self.pins.items() if pin.snapshot <= snapshot},
                     row_ids=dict(self.row_ids), merged_while_sorted=set(self.merged_while_sorted),
                     restores=set(self.restores))
