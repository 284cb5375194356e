"""Runs pairs. The server and three shells are reused, and each pair gets a copy of one prepared lake."""

import collections
import contextlib
import csv
import os
import shutil
import signal
from dataclasses import dataclass, field

from harness import CommandError, DuckDb, Server
from pairs.model import legal_outcomes, row_order
from pairs.operations import START, START_SNAPSHOT, TABLE, later_write, operations_of, setup_statements

# The server keeps every lake open, so it is restarted after this many.
LAKES_PER_SERVER = 30


class Damage(Exception):
    """The lake differs from the model."""


@dataclass
class Outcome:
    pair: str
    refusal: str = ""  # the error of the overtaken commit
    damage: str = ""  # what a reader found wrong
    rules: list = field(default_factory=list)  # those that verify reports as errors

    @property
    def is_harmful(self):
        return bool(self.damage or self.rules)

    @property
    def is_refused_by_guard(self):
        return "nothing was committed" in self.refusal

    @property
    def verdict(self):
        if self.is_harmful:
            return "damaged"
        return "refused by the guard" if self.is_refused_by_guard else "refused" if self.refusal else "committed"

    def __str__(self):
        reason = self.refusal[self.refusal.find("nothing was committed"):] if self.is_refused_by_guard else ""
        details = [" ".join(text.split())[:200] for text in (self.damage, *self.rules, reason) if text]
        return " | ".join([f"{self.pair}: {self.verdict}", *details])


def difference(found, expected):
    if found.keys() != expected.keys():
        return f"tables {sorted(found)} instead of {sorted(expected)}"
    name = next(name for name in found if found[name] != expected[name])
    if found[name][0] != expected[name][0]:
        return f"columns {found[name][0]}"
    rows, wanted = collections.Counter(found[name][1]), collections.Counter(expected[name][1])
    surplus, missing = list((rows - wanted).elements()), list((wanted - rows).elements())
    return f"{len(surplus)} surplus rows {surplus[:2]}, {len(missing)} missing {missing[:2]}"


class Arena:
    """A context manager. After `race` the lake stays served as `self.lake`, until the next one. Not thread-safe."""

    def __init__(self, layout="plain", guard="refuse", environment=None):
        self.layout = layout
        self.server = Server("--sync=off", f"--guard={guard}", environment=environment)
        self.shells = {}
        self.lake, self.races = "prepared", 0
        self.legal = []  # what the model allows after the last race

    def __enter__(self):
        with contextlib.ExitStack() as stack:
            stack.enter_context(self.server)
            stack.callback(lambda: [shell.close() for shell in self.shells.values()])
            self._prepare()
            self._cleanup = stack.pop_all()
        return self

    def __exit__(self, *_):
        self._cleanup.close()

    def attach(self, role):
        """The shell of a role, newly attached to the current lake."""
        self._detach(role)
        if role not in self.shells:
            self.shells[role] = DuckDb()
            self.shells[role].sql("SET ducklake_retry_wait_ms = 1")
        self.shells[role].sql(f"ATTACH 'ducklake:postgres:{self.server.conninfo(self.lake)}' AS lake "
                              f"(DATA_PATH '{self.server.data_path()}/')")
        return self.shells[role]

    def race(self, pair):
        """The first operation begins, the second commits, the first commits. Then the lake is read and verified."""
        overtaken, rival = operations_of(pair)
        self._next_lake()
        outcome = Outcome(pair)
        shell = self.attach("overtaken")
        shell.sql(f"BEGIN; {overtaken.sql}")
        if rival.command:
            self.server.varve(*rival.command, lake=self.lake)
        else:
            self.attach("rival").sql(rival.sql)
        try:
            shell.sql("COMMIT")
        except CommandError as error:
            outcome.refusal = error.message
        committed = [rival] if outcome.refusal else [rival, overtaken]
        self.legal = legal_outcomes(START, [operation.change for operation in committed])
        outcome.damage = self.damage(reads_past=all(operation.keeps_history for operation in committed))
        outcome.rules = self.broken_rules()
        return outcome

    def run(self, pair):
        """A race; then a write and a CHECKPOINT, which may bring out damage that no read has shown."""
        outcome = self.race(pair)
        if outcome.is_harmful or (outcome.refusal and not outcome.is_refused_by_guard):
            return outcome  # if the client gave up, the catalog has the rival's commit alone
        outcome.damage = self.damage_after_writing()
        outcome.rules = self.broken_rules()
        return outcome

    def damage(self, reads_past=False):
        """What a new reader finds wrong, or "". Keeps only the legal outcomes that it has seen."""
        try:
            self._check(self.attach("reader"), reads_past)
        except (Damage, CommandError) as error:
            return getattr(error, "message", str(error))
        return ""

    def damage_after_writing(self):
        """Requires that `damage` has found none."""
        lake, writer = self.legal[0], self.shells["reader"]
        try:
            if lake.name is not None:
                statements, lake = later_write(lake)
                writer.sql(statements)
            self.legal = [lake]
            self._check(writer)
            writer.sql("CHECKPOINT lake")
            self._check(writer)
        except (Damage, CommandError) as error:
            return f"after writing: {getattr(error, 'message', error)}"
        return ""

    def report(self, *command):
        """The rows of a command that exits with 1 when it has findings."""
        try:
            text = self.server.varve(*command, "--format=csv", lake=self.lake)
        except CommandError as error:
            text = error.output
            if not text:
                raise
        return list(csv.DictReader(text.splitlines()))

    def broken_rules(self):
        return sorted({row["rule"] for row in self.report("verify") if row["severity"] == "error"})

    def _check(self, reader, reads_past=False):
        columns = collections.defaultdict(list)
        for table, *column in reader.sql("""SELECT table_name, column_name, data_type, is_nullable FROM duckdb_columns()
                                            WHERE database_name = 'lake' ORDER BY column_index"""):
            columns[table].append(tuple(column))
        found = {table: (listed, sorted(reader.sql(f"FROM lake.s.{table}"), key=row_order))
                 for table, listed in columns.items()}
        seen = [lake for lake in self.legal if lake.contents() == found]
        if not seen:
            raise Damage(difference(found, self.legal[0].contents()) if self.legal else "both must not commit")
        self.legal = seen
        if seen[0].name is not None:
            self._check_statistics(reader, seen[0])
        if reads_past:
            past = sorted(reader.sql(f"FROM {TABLE} AT (VERSION => {START_SNAPSHOT})"), key=row_order)
            if past != START.contents()["t"][1]:
                raise Damage("the snapshot before the pair has changed")

    @staticmethod
    def _check_statistics(reader, lake):
        """DuckDB answers the count from the catalog, and prunes by the bounds."""
        found = reader.sql(f"SELECT count(*), (SELECT count(*) FROM lake.s.{lake.name} WHERE v > 2000) "
                           f"FROM lake.s.{lake.name}")
        expected = [(len(lake.rows), sum(row["v"] > 2000 for row in lake.rows.values()))]
        if found != expected:
            raise Damage(f"counts {found} instead of {expected}")

    def _detach(self, role):
        if role in self.shells:
            try:
                self.shells[role].sql("DETACH DATABASE IF EXISTS lake")
            except CommandError:  # an internal error has invalidated the database
                self.shells.pop(role).close()

    def _prepare(self):
        shell = self.attach("rival")
        for statement in setup_statements(self.layout):
            shell.sql(statement)
        assert shell.sql("SELECT max(snapshot_id) FROM lake.snapshots()") == [(START_SNAPSHOT,)]
        self._detach("rival")
        self.server.stop()
        self.server.catalog(self.lake).rename(self.server.folder / "prepared")
        self.server.data_path().rename(self.server.folder / "prepared.files")
        self.server.start()

    def _next_lake(self):
        for role in list(self.shells):
            self._detach(role)
        self.races += 1
        if self.races % LAKES_PER_SERVER == 0:
            self.server.stop(signal.SIGKILL)
            shutil.rmtree(self.server.folder / "lakes")
            (self.server.folder / "lakes").mkdir()
            self.server.start()
        self.lake = f"lake{self.races}"
        shutil.copytree(self.server.folder / "prepared", self.server.catalog(self.lake))
        shutil.rmtree(self.server.data_path(), ignore_errors=True)
        shutil.copytree(self.server.folder / "prepared.files", self.server.data_path(), copy_function=os.link)
