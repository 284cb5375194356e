"""A lake as its users see it, and the merge of three such states.

The model has no ids, files or snapshots. A token stands for "the same table", or column, after a rename.
"""

from dataclasses import dataclass, field, replace


@dataclass(frozen=True)
class Table:
    """Besides these columns, each has `id`, which is unique in the history, and `p`."""

    name: str
    columns: tuple = ()  # (token, name)
    is_partitioned: bool = False
    comment: str = None
    rows: dict = field(default_factory=dict)  # by id: the values that are not NULL, by token
    added: int = field(default=0, compare=False)  # columns, ever

    @property
    def layout(self):
        return self.columns, self.is_partitioned

    @property
    def definition(self):
        return self.name, self.layout, self.comment

    def with_rows(self, rows):
        tokens = dict(self.columns)
        return replace(self, rows={key: {token: value for token, value in row.items() if token in tokens}
                                   for key, row in rows.items()})

    def changes_since(self, base):
        """The rows that differ, by id; None if deleted."""
        before = self.with_rows(base.rows).rows
        return {key: self.rows.get(key) for key in before | self.rows if before.get(key) != self.rows.get(key)}

    def written_since(self, base):
        """The ids of the rows that differ in more than a column that a restore has brought back."""
        known = dict(base.columns)
        own = replace(self, columns=tuple(one for one in self.columns if one[0] in known or one[0][0] > base.added))
        return own.with_rows(self.rows).changes_since(base).keys()

    def has_replaced_column_of(self, known):
        tokens = {name: token for token, name in self.columns}
        return any(tokens.get(name, token) != token for token, name in known.columns)


@dataclass
class State:
    schemas: set = field(default_factory=lambda: {"main"})
    tables: dict = field(default_factory=dict)  # by token
    views: dict = field(default_factory=dict)  # texts by name
    dropped: dict = field(default_factory=dict, compare=False)  # tables by token, the latest last

    def copy(self):
        return State(set(self.schemas), dict(self.tables), dict(self.views), dict(self.dropped))

    def token_of(self, name):
        return next((token for token, table in self.tables.items() if table.name == name), None)

    def has_other(self, name, token):
        return self.token_of(name) not in (None, token)

    def put(self, token, table):
        if table is None and token in self.tables:
            self.dropped.pop(token, None)
            self.dropped[token] = self.tables.pop(token)
        elif table is not None:
            known = self.tables.get(token) or self.dropped.pop(token, table)
            self.tables[token] = replace(table, added=max(table.added, known.added))

    def take(self, other, keys):
        """Gives the tables and views with these tokens and names the state that they have in `other`."""
        for key in keys:
            if isinstance(key, int):
                self.put(key, other.tables.get(key))
                if key in other.tables:  # also without the columns that were added since
                    self.tables[key] = other.tables[key]
            elif key in other.views:
                self.views[key] = other.views[key]
            else:
                self.views.pop(key, None)

    def keys(self):
        return self.tables.keys() | self.views.keys()

    def used_schemas(self):
        return {schema_of(name) for name in [*(table.name for table in self.tables.values()), *self.views]}


def schema_of(name):
    return name.partition(".")[0]


@dataclass
class Outcome:
    """Where there are conflicts, the state has the source's side."""

    state: State
    conflicts: list = field(default_factory=list)
    doubts: list = field(default_factory=list)  # the manual allows a refusal, and a right result is welcome

    def choose(self, base, source, target, what):
        if source != base and target not in (base, source):
            self.conflicts.append(what)
        return target if source == base else source

    def check_names(self):
        names = [table.name for table in self.state.tables.values()]
        if len(names) != len(set(names)):
            self.conflicts.append("a name is taken")
        if not self.state.used_schemas() <= self.state.schemas:
            self.conflicts.append("a schema is dropped")


def merge_rowless(base, source, target):
    outcome = Outcome(target.copy())
    outcome.state.schemas = (target.schemas - (base.schemas - source.schemas)) | (source.schemas - base.schemas)
    texts = {name: outcome.choose(*(state.views.get(name) for state in (base, source, target)), name)
             for name in base.views | source.views | target.views}
    outcome.state.views = {name: text for name, text in texts.items() if text is not None}
    return outcome


def merge_table(outcome, token, base, source, target, strict):
    """All three states have it."""
    old, ours, theirs = (state.tables[token] for state in (base, source, target))
    columns, is_partitioned = outcome.choose(old.layout, ours.layout, theirs.layout, f"layout of {old.name}")
    if ours.added > old.added and theirs.added > old.added:
        is_shed = ours.layout in (old.layout, theirs.layout)
        (outcome.doubts if is_shed else outcome.conflicts).append(f"both have added columns to {old.name}")
    for writer, other, others in (ours, theirs, target), (theirs, ours, source):
        changes = writer.changes_since(old)
        if writer != old and writer.name == old.name and others.has_other(old.name, token):
            outcome.conflicts.append(f"{old.name} is replaced")
        if any(row is not None for row in changes.values()) and other.layout != writer.layout:
            if other.has_replaced_column_of(old):
                outcome.conflicts.append(f"a column of {old.name} is replaced")
    our_rows, their_rows = ours.changes_since(old), theirs.changes_since(old)
    if ours.written_since(old) & theirs.written_since(old) or (strict and our_rows and their_rows):
        outcome.conflicts.append(f"rows of {old.name}")
    elif our_rows.keys() & their_rows.keys():
        outcome.doubts.append(f"rows of {old.name} have a restored column")
    table = Table(outcome.choose(old.name, ours.name, theirs.name, f"name of {old.name}"), columns, is_partitioned,
                  outcome.choose(old.comment, ours.comment, theirs.comment, f"comment of {old.name}"),
                  added=max(ours.added, theirs.added))
    # A column that one side has restored has values in the rows that the other has left alone.
    rows = {key: ours.rows.get(key, {}) | row for key, row in theirs.rows.items()} | our_rows
    rows |= {key: row for key, row in their_rows.items() if key not in our_rows}
    return table.with_rows({key: row for key, row in rows.items() if row is not None})


def merge(base, source, target, strict=False):
    outcome = merge_rowless(base, source, target)
    for token in base.tables | source.tables:
        old, ours, theirs = (state.tables.get(token) for state in (base, source, target))
        if None not in (old, ours, theirs):
            outcome.state.put(token, merge_table(outcome, token, base, source, target, strict))
        elif ours != old:
            is_replaced = old is not None and (source.has_other(old.name, token) or target.has_other(old.name, token))
            if theirs != old and (ours is not None or theirs is not None or is_replaced):
                outcome.conflicts.append(f"both have changed {(old or ours).name}")
            outcome.state.put(token, ours)
    outcome.check_names()
    return outcome


def revert_rows(outcome, token, before, merged, now):
    """What is as it was before the merge has been undone."""
    was, became, table = (state.tables.get(token) for state in (before, merged, now))
    if was is None and before.has_other(became.name, token):
        outcome.conflicts.append(f"the merge has replaced {became.name}")
    old_rows = was.rows if was else {}
    changes = became.changes_since(replace(became, rows=old_rows))
    is_replaced = now.has_other(became.name, token) and not (was and table and was.definition == table.definition)
    if table is None:
        if changes and is_replaced:
            outcome.conflicts.append(f"{became.name} is replaced")
        return
    wanted, left = table.with_rows(old_rows).rows, table.with_rows(became.rows).rows
    open_keys = [key for key in changes if table.rows.get(key) != wanted.get(key)]
    if any(table.rows.get(key) != left.get(key) for key in open_keys):
        outcome.conflicts.append(f"rows of {table.name}")
    removed = {key for key in changes if key in old_rows}
    if removed & set(open_keys) and removed - set(open_keys):
        outcome.doubts.append(f"some rows of {table.name} are back")
    is_replaced_column = was is not None and table.has_replaced_column_of(was)
    if open_keys and (is_replaced or (is_replaced_column and any(key in wanted for key in open_keys))):
        outcome.conflicts.append(f"{became.name}, or a column, is replaced")
    elif changes and (is_replaced or is_replaced_column):  # changes of columns that are gone
        outcome.doubts.append(f"{became.name}, or a column, is replaced")
    rows = table.rows | {key: wanted.get(key) for key in open_keys}
    outcome.state.put(token, table.with_rows({key: row for key, row in rows.items() if row is not None}))


def removed_again(before, merged, later, now):
    """The tables and rows that the merge has removed, that an undo has brought back by `later`, and that are gone."""
    def contents(state):
        return {(token, key) for token, table in state.tables.items() for key in [None, *table.rows]}

    return [f"{one} has been back" for one in (contents(before) & contents(later)) - contents(merged) - contents(now)]


def unmerge(before, merged, now, rows_only):
    outcome = Outcome(now.copy()) if rows_only else merge_rowless(merged, before, now)
    for token in before.tables | merged.tables:
        was, became, table = (state.tables.get(token) for state in (before, merged, now))
        old, new, current = (one and one.definition for one in (was, became, table))
        if rows_only or old == new or (current == old and None not in (was, became)):
            if became is not None:
                revert_rows(outcome, token, before, merged, now)
        elif current != old:
            is_undone = None not in (was, table) and current == new and not table.changes_since(was)
            is_of_comment = (None not in (was, became, table) and old[:2] == new[:2]
                             and table.comment in (was.comment, became.comment)
                             and not now.has_other(became.name, token))
            if table != became and not is_undone and is_of_comment:
                revert_rows(outcome, token, before, merged, now)
                outcome.state.put(token, replace(outcome.state.tables[token], comment=was.comment))
                continue
            if table != became and not is_undone:
                outcome.conflicts.append(f"{(was or became).name} has changed since")
            elif table != became and not dict(was.columns).keys() <= dict(table.columns).keys():
                outcome.doubts.append(f"rows of {table.name} are back without a column")
            if was and now.token_of(was.name) is None and merged.token_of(was.name) not in (None, token, *now.tables):
                outcome.conflicts.append(f"{was.name} is dropped")
            outcome.state.put(token, was)
        elif was is None and now.token_of(became.name) not in (None, before.token_of(became.name)):
            outcome.conflicts.append(f"{became.name} is replaced")
    if not rows_only:  # a table comes back with its schema
        outcome.state.schemas |= {schema_of(table.name) for token, table in outcome.state.tables.items()
                                  if token not in now.tables}
        outcome.state.schemas |= {schema_of(name) for name, text in outcome.state.views.items()
                                  if now.views.get(name) != text}
    outcome.check_names()
    return outcome
