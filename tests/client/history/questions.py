"""The queries that users send about one table, each with the answer of the model.

DuckDB answers from statistics where it can, and the queries are shaped so that it does:

- It folds a condition anywhere in a query by the table's bounds. So one scan tests the conditions of all columns.
- It skips files only by the conditions of a WHERE clause. So each of these needs a query.
- It takes min and max from the bounds only if it can do so for every aggregate of the SELECT. So each column gets a
  query.
"""

import operator
from collections import Counter, defaultdict
from collections.abc import Callable
from dataclasses import dataclass

from history import client_faults, values
from history.model import KEY, VALUE
from history.values import NAN, STRUCT, rank

COMPARISONS = {"=": operator.eq, "<": operator.lt, "<=": operator.le, ">": operator.gt, ">=": operator.ge}


@dataclass(frozen=True)
class Question:
    kind: str
    query: str  # returns one row
    expected: dict  # the parts of the answer by name
    read: Callable = tuple  # makes the parts, in their order, of the row


@dataclass(frozen=True)
class Condition:
    text: str
    keys: frozenset  # of the rows that meet it
    suits_where: bool = True


def split_rows(text):
    """Undoes `joined_rows`."""
    return [[cell[1:] if cell else None for cell in row.split("|")] for row in text.split(";")] if text else []


def joined_rows(expressions):
    """An aggregate of all rows as one text. A NULL is empty, and any other value follows an equals sign."""
    cells = ", '|', ".join(f"'=' || {expression}::VARCHAR" for expression in expressions)
    return f"string_agg(concat({cells}), ';') AS rows"


class Questions:
    """About `table`, which a FROM clause names as `source`. `confused` has client_faults.confused_ranks by column."""

    def __init__(self, table, source, confused):
        self.table, self.source, self.confused = table, source, confused
        self.leaves = {i: column for i, column in table.columns.items() if column.type != STRUCT}
        self.row_ids = {}  # by key, once the answer of `scan` was read

    def keys_by_value(self, column_id):
        groups = {}
        for key, record in self.table.records.items():
            groups.setdefault(record[column_id], set()).add(key)
        return groups

    def stored(self, column_id, value):
        """As much of a value as DuckDB keeps."""
        confused = self.confused[column_id]
        return confused.get(rank(value), value) if confused else value

    def parse(self, column_id, text):
        return None if text is None else self.stored(column_id, values.parse(self.leaves[column_id].type, text))

    def conditions(self, rng, column_id):
        """Bounds that are too narrow lose the extreme values, so those are the constants, with one other value."""
        column = self.table.columns[column_id]
        name, type_name = self.table.column_path(column_id), column.type
        groups = self.keys_by_value(column_id)
        nulls = frozenset(groups.pop(None, ()))
        conditions = [Condition(f"{name} IS NULL", nulls),
                      Condition(f"{name} IS NOT NULL", frozenset(self.table.records.keys() - nulls))]
        if type_name == STRUCT or not groups:
            return conditions
        present = values.in_order(groups)
        low, high, other = present[0], present[-1], rng.choice(present)
        tests = [("<=", low), (">=", high), ("=", other), (rng.choice(list(COMPARISONS)), rng.choice([low, high]))]
        if other is values.NEGATIVE_ZERO:
            tests.append(("<=", 0.0))
        if high == NAN and low != NAN:
            tests.append((">=", present[-2]))
        if type_name == "DOUBLE" and isinstance(other, float) and round(other, 1) != other:
            # The value was a FLOAT, and its bound may still be the shorter text.
            tests.append((">" if other > round(other, 1) else "<", round(other, 1)))
        for symbol, constant in dict.fromkeys(tests):
            keys = frozenset().union(*(groups[value] for value in present
                                       if COMPARISONS[symbol](rank(value), rank(constant))))
            written = f"{values.literal(type_name, constant)}::{type_name}"
            is_range = symbol == "=" and client_faults.spoils_equality(constant, self.confused[column_id])
            text = f"{name} BETWEEN {written} AND {written}" if is_range else f"{name} {symbol} {written}"
            conditions.append(Condition(text, keys, not client_faults.spoils_constant(column, constant)))
        return conditions

    def scan(self, conditions):
        """All rows with their row ids, and how many rows meet each condition."""
        def read(answer):
            rows = split_rows(answer[0])
            self.row_ids = {int(key): row_id for row_id, key, *_ in rows}
            return (Counter(tuple(map(self.parse, self.leaves, cells)) for _, *cells in rows),
                    len({row_id for row_id, *_ in rows} - {None}), *(int(count or 0) for count in answer[1:]))

        counts = {condition.text: len(condition.keys) for condition in conditions}
        selected = [joined_rows(["rowid", *map(self.table.column_path, self.leaves)]),
                    *(f"count_if({text}) AS n" for text in counts)]
        rows = Counter(tuple(self.stored(i, record[i]) for i in self.leaves) for record in self.table.records.values())
        return Question("scan", f"SELECT {', '.join(selected)} FROM {self.source}",
                        {"rows": rows, "distinct row ids": rows.total(), **counts}, read)

    def count(self):
        return Question("count", f"SELECT count(*) FROM {self.source}", {"count": len(self.table.records)})

    def extremes(self, column_id):
        """Of values that compare as equal, any is right that the column has."""
        def read(answer):
            found = (self.parse(column_id, text) for text in answer)
            return [right if value in present and rank(value) == rank(right) else value
                    for value, right in zip(found, expected.values())]

        name = self.table.column_path(column_id)
        present = values.in_order({self.stored(column_id, value) for value in self.keys_by_value(column_id)} - {None})
        expected = {"min": present[0] if present else None, "max": present[-1] if present else None}
        return Question("extremes", f"SELECT min({name})::VARCHAR, max({name})::VARCHAR FROM {self.source}",
                        expected, read)

    def filter(self, conditions):
        keys = frozenset.intersection(*(condition.keys for condition in conditions))
        where = " AND ".join(condition.text for condition in conditions)
        return Question("filter", f"SELECT count(*) FROM {self.source} WHERE {where}", {"count": len(keys)})

    def filter_around(self, rng, conditions):
        """Joins conditions that one row meets. That row is lost if any of them makes DuckDB skip its file."""
        conditions = [condition for condition in conditions if condition.suits_where]
        first = rng.choice(conditions)
        if not first.keys:
            return self.filter([first])
        key = rng.choice(sorted(first.keys))
        others = [condition for condition in conditions if key in condition.keys and condition is not first]
        return self.filter([first, *rng.sample(others, min(len(others), rng.choice([0, 2, len(others)])))])


def net_changes(listed):
    """Of the (value, change type) of one row in one snapshot, those that no opposite change cancels.

    A restore or a rewrite removes rows and adds them again as they were.
    """
    if client_faults.spoils_changes_of_row(listed):
        listed = set(listed)
    added = Counter(value for value, change_type in listed if change_type in ("insert", "update_postimage"))
    removed = Counter(value for value, change_type in listed if change_type in ("delete", "update_preimage"))
    added, removed = added - removed, removed - added
    if added and removed and all(change_type.startswith("update") for _, change_type in listed):
        return [*((value, "update_postimage") for value in added.elements()),
                *((value, "update_preimage") for value in removed.elements())]
    return [*((value, "insert") for value in added.elements()), *((value, "delete") for value in removed.elements())]


def table_changes(model, table_id, first, last):
    """What snapshots `first` to `last` have changed."""
    def read(answer):
        listed = defaultdict(list)
        for snapshot, change_type, key, value in split_rows(answer[0]):
            listed[int(snapshot), int(key)].append((int(value), change_type))
        return [Counter((*row, *change) for row, changes in listed.items() for change in net_changes(changes))]

    def pairs(snapshot):
        table = model.states[snapshot].tables.get(table_id)
        return {key: record[VALUE] for key, record in table.records.items()} if table else {}

    expected = Counter()
    for snapshot in range(first, last + 1):
        old, new = pairs(snapshot - 1), pairs(snapshot)
        expected.update((snapshot, key, value, "update_postimage" if key in old else "insert")
                        for key, value in new.items() - old.items())
        expected.update((snapshot, key, value, "update_preimage" if key in new else "delete")
                        for key, value in old.items() - new.items())
    table = model.states[last].tables[table_id]
    selected = joined_rows(["snapshot_id", "change_type", *map(table.column_path, (KEY, VALUE))])
    return Question("changes", f"SELECT {selected} FROM ducklake_table_changes('lake', '{table.schema}', "
                               f"'{table.name}', {first}, {last})", {"rows": expected}, read)
