"""A served lake with its refs, each beside the model of it."""

import itertools
from collections import Counter
from dataclasses import dataclass, field

from by_name.model import State
from harness import CommandError


class WrongAnswer(AssertionError):
    pass


def expect(found, expected, what):
    if found != expected:
        raise WrongAnswer(f"{what}:\n  found    {str(found)[:1500]}\n  expected {str(expected)[:1500]}")


@dataclass
class Ref:
    name: str
    state: State
    is_tag: bool = False
    base: State = None  # for each object, the last state that it has in common with main
    commits: list = field(default_factory=list)  # its own, as (number, state); a stack shares some
    published: dict = field(default_factory=dict)  # how many of them main has, by object
    discarded: dict = field(default_factory=dict)  # of how many its updates have left out an object
    past: dict = field(default_factory=dict)  # states by snapshot
    statements: list = field(default_factory=list)  # of its commits
    is_of_main: bool = True  # it shows a snapshot of main
    alias: str = None


class Lake:
    def __init__(self, server, rng):
        self.server, self.rng = server, rng
        self.duck = server.new_shell()
        self.numbers = itertools.count(1)
        self.transcript, self.tally = [], Counter()
        self.main = Ref("main", State())
        self.refs = {}
        self.merges = {}  # by branch: the states before and after, and their snapshots
        self.undone = None  # the branch whose merge the last undo on main has undone in full
        self.floor = 0  # earlier snapshots of main have expired
        self.attach(self.main)

    def attach(self, ref):
        self.detach(ref)
        ref.alias = f"r{next(self.numbers)}"
        self.duck.sql(f"ATTACH 'ducklake:postgres:{self.server.conninfo('lake@' + ref.name)}' AS {ref.alias} "
                      f"(DATA_PATH '{self.server.data_path()}/')")

    def detach(self, ref):
        if ref.alias:
            self.duck.sql(f"USE memory; DETACH {ref.alias}")

    def query(self, ref, statements):
        return self.duck.sql(f"USE {ref.alias}; {statements};\nUSE memory")

    def write(self, ref, statement):
        self.transcript.append(f"{ref.name}> {statement}")
        ref.statements.append(statement)
        try:
            self.query(ref, statement)
        except CommandError as error:  # a fold may overtake it
            if "--maintain" not in self.server.flags or "conflict" not in error.message.lower():
                raise
            self.query(ref, statement)

    def varve(self, *arguments):
        self.transcript.append("$ varve " + " ".join(map(str, arguments)))
        return self.server.varve(*arguments)

    def head(self, ref):
        return self.query(ref, "SELECT id::BIGINT FROM current_snapshot()")[0][0]

    def metadata(self, ref, query):
        return self.duck.sql(f"FROM postgres_query('__ducklake_metadata_{ref.alias}', $${query}$$)")

    def note_commit(self, ref):
        snapshot = self.head(ref)
        self.transcript.append(f"-- {ref.name} is at {snapshot}")
        if snapshot not in ref.past and ref is not self.main:
            ref.commits.append((next(self.numbers), ref.state.copy()))
        ref.past[snapshot] = ref.state.copy()

    def check(self, ref):
        """The ref has the names, columns, comments and rows of its model."""
        own = "database_name = current_catalog()"
        found = self.query(ref, f"""
            SELECT 'schema', schema_name, NULL FROM duckdb_schemas() WHERE {own};
            SELECT 'table', schema_name || '.' || table_name, comment FROM duckdb_tables() WHERE {own};
            SELECT 'view', schema_name || '.' || view_name, regexp_extract(sql, 'SELECT (\\d+)', 1)::INT
            FROM duckdb_views() WHERE {own}""")
        state = ref.state
        expect(sorted(found, key=str), sorted(
            [("schema", name, None) for name in state.schemas] + [("view", *view) for view in state.views.items()]
            + [("table", table.name, table.comment) for table in state.tables.values()], key=str), ref.name)
        for table in state.tables.values():
            self.check_table(ref, table)

    def check_table(self, ref, table):
        names = "".join(f", {name}" for _, name in table.columns)
        rows = [(key, *(row.get(token) for token, _ in table.columns)) for key, row in sorted(table.rows.items())]
        keys = list(table.rows)
        summary = (len(keys), min(keys, default=None), max(keys, default=None), sum(key % 2 for key in keys))
        *found, repeated, counts = self.query(ref, f"""
            SELECT id{names} FROM {table.name} ORDER BY id;
            SELECT count(own) - count(DISTINCT own) FROM (SELECT if(rowid < 1e18, rowid, NULL) own FROM {table.name});
            SELECT count(*), min(id), max(id), (SELECT count(*) FROM {table.name} WHERE p = 1) FROM {table.name}""")
        expect(sorted(set(found) - set(rows), key=str), [], f"unexpected rows of {table.name} on {ref.name}")
        expect(sorted(set(rows) - set(found), key=str), [], f"lost rows of {table.name} on {ref.name}")
        expect(repeated, (0,), f"repeated row ids of {table.name} on {ref.name}")  # but for update-of-new-rows
        expect((len(found), counts), (len(rows), summary), f"counts of {table.name} on {ref.name}")
