"""What a lake with one table under test should contain. It knows nothing of files or snapshots."""

import itertools
from dataclasses import dataclass, field, replace
from typing import NamedTuple


class Illegal(Exception):
    """The change cannot be applied to this state."""


class Column(NamedTuple):
    name: str
    type: str = "INTEGER"
    nullable: bool = True
    default: int | None = None


def new_row(id, n=1):
    return {"id": id, "v": id, "w": id, "n": n, "p": id % 2}


@dataclass(frozen=True)
class Lake:
    """Columns are keyed by their first name, and rows by an identity that survives updates."""

    name: str | None  # None: the table is dropped
    columns: dict
    rows: dict
    has_schema: bool = True
    others: dict = field(default_factory=dict)  # tables of one value, by name

    def changed(self, **fields):
        """The lake after a change to the table under test."""
        if self.name is None:
            raise Illegal("the table is dropped")
        return replace(self, **fields).checked()

    def with_column(self, key, **fields):
        if key not in self.columns:
            raise Illegal(f"column {key} is dropped")
        return self.changed(columns=self.columns | {key: self.columns[key]._replace(**fields)})

    def with_rows(self, written, seen):
        """Applies rows (None: deleted) that were computed from the lake `seen`. Updates must not be lost."""
        if any(self.rows.get(key) != seen.rows.get(key) and (row or self.rows.get(key))
               for key, row in written.items()):
            raise Illegal("both wrote one row")
        return self.changed(rows={key: row for key, row in (self.rows | written).items() if row})

    def with_other(self, name, value):
        if not self.has_schema or name in self.others:
            raise Illegal(f"table {name} cannot be created")
        return replace(self, others=self.others | {name: value}).checked()

    def checked(self):
        if self.name in self.others:
            raise Illegal("two tables have one name")
        if any(row[key] is None for key, column in self.columns.items() if not column.nullable
               for row in self.rows.values()):
            raise Illegal("a NOT NULL column has a NULL")
        return self

    def contents(self):
        """By table name: (name, type, nullable) of each column, and the rows in `row_order`."""
        tables = {name: ([("k", "INTEGER", True)], [(value,)]) for name, value in self.others.items()}
        if self.name is not None:
            rows = [tuple(row.get(key, column.default) for key, column in self.columns.items())
                    for row in self.rows.values()]
            tables[self.name] = ([column[:3] for column in self.columns.values()], sorted(rows, key=row_order))
        return tables


def row_order(row):
    return [-1 if value is None else value for value in row]


def legal_outcomes(start, changes):
    """The lakes that the committed changes may leave: in any order, serially or all reading `start`.

    A change is a function of the lake that it is applied to and the lake that it has read.
    """
    outcomes = []
    for order, is_serial in itertools.product(itertools.permutations(changes), (True, False)):
        lake = start
        try:
            for change in order:
                lake = change(lake, lake if is_serial else start)
        except Illegal:
            continue
        outcomes.append(lake)
    return outcomes
