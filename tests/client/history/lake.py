"""A served lake with its DuckDB shell and its model: what steps act on."""

import contextlib
import functools
import itertools
import re
from collections import defaultdict

from harness import CommandError
from history import client_faults, clients, values
from history.model import Model


class Mismatch(AssertionError):
    """The lake differs from the model."""


class Refused(Exception):
    """Varve refused a step for a documented reason. The lake must be unchanged."""


@contextlib.contextmanager
def may_refuse(*reasons):
    """Turns a refusal (exit code 9 or 11) whose message matches one of the patterns into Refused."""
    try:
        yield
    except CommandError as error:
        if error.code in (9, 11) and any(re.search(reason, error.message) for reason in reasons):
            raise Refused(error.message) from error
        raise


@contextlib.contextmanager
def must_refuse(*reasons):
    with may_refuse(*reasons):
        yield
    raise Mismatch(f"expected a refusal: {' or '.join(reasons)}")


def allow_encryption(shell):
    """Without the httpfs extension, DuckDB writes encrypted files only with this setting."""
    shell.sql("SET force_mbedtls_unsafe = 'true'")


class World:
    """The lakes of one history, each after its origin, and the transcript of what was done to them."""

    def __init__(self, server, effort, store=None):
        self.server, self.effort, self.store = server, effort, store
        self.client = clients.FIRST  # the one that acts and asks at the moment
        self.spare_shells = {}  # by client
        self.palette = values.ORDINARY
        self.focus = {}  # column id -> what the palette has drawn for it
        self.drawn = defaultdict(set)  # column id -> all values that it was ever to get
        self.sort_columns = set()  # the ids of all that ever were one
        self.is_encrypted = False
        self.lakes = []
        self.copies = []  # of the first lake: how each was made, and its server
        self.copy_servers = contextlib.ExitStack()
        self.moments = {}  # snapshot -> when it was the first lake's latest, and the model then
        self.transcript = []
        self.serials = itertools.count(1)

    def add_lake(self, name, model=None):
        lake = Lake(self, name, model or Model())
        self.lakes.append(lake)
        return lake

    def lakes_and_refs(self):
        return [each for lake in self.lakes for each in (lake, *lake.refs.values())]

    def each_client(self):
        """Makes each client the current one in turn."""
        for self.client in clients.variables():
            yield self.client

    @property
    def spare_shell(self):
        if self.client not in self.spare_shells:
            self.spare_shells[self.client] = self.server.new_shell(self.client)
        return self.spare_shells[self.client]


class Lake:
    def __init__(self, world, name, model):
        self.world, self.server, self.name, self.model = world, world.server, name, model
        self.refs = {}  # name -> Ref
        self.merges = {}  # the name of a branch -> the first and last snapshot of its merge
        self.start_shells()

    def new_shell(self, client):
        shell = self.server.attach(self.name, variable=client)
        if self.world.is_encrypted:
            allow_encryption(shell)
        return shell

    def start_shells(self):
        self.shells = {client: self.new_shell(client) for client in clients.variables()}

    def close_shells(self):
        for shell in self.shells.values():
            shell.close()

    @property
    def duck(self):
        """The shell of the current client."""
        return self.shells[self.world.client]

    @functools.cached_property
    def clients(self):
        """Three shells that stay attached, among them the lake's own."""
        return [*self.shells.values(), *(self.new_shell(clients.FIRST) for _ in range(3 - len(self.shells)))]

    def serial(self):
        """A number that no name or value of this history has yet."""
        return next(self.world.serials)

    def draw(self, rng, column_id, type_name):
        world = self.world
        if column_id not in world.focus:
            world.focus[column_id] = world.palette.draw_focus(rng)
        value = client_faults.inlinable(type_name, world.palette.draw(rng, type_name, world.focus[column_id]))
        world.drawn[column_id].add(value)
        return value

    def note(self, text):
        client = f", {clients.name_of(self.world.client)}" if len(self.shells) > 1 else ""
        self.world.transcript.append(f"{self.name} at {self.model.head}{client}: {text}")

    def sql(self, statements):
        self.note(statements)
        try:
            return self.duck.sql(statements)
        except CommandError as error:
            if client_faults.explains_refusal(self.duck, error.message):
                raise Refused(" ".join(error.message.splitlines()[:2])) from error
            raise

    @contextlib.contextmanager
    def as_maintainer(self):
        """For statements that need more than the role writer, which the shell has otherwise."""
        self.server.set_role("maintainer")
        try:
            yield
        finally:
            self.server.set_role("writer")

    def maintain(self, statements):
        with self.as_maintainer():
            self.sql(statements)

    def varve(self, *arguments):
        self.note(" ".join(map(str, ("varve", *arguments))))
        return self.server.varve(*arguments, lake=self.name)

    def reattach(self):
        """Drops the clients' connections and cached definitions."""
        self.note("attach again")
        for shell in self.shells.values():
            shell.sql(f"USE memory; DETACH lake; "
                      f"ATTACH 'ducklake:postgres:{self.server.conninfo(self.name)}' AS lake; USE lake")

    @contextlib.contextmanager
    def visit(self, user="client"):
        """A shell that has just attached the lake, and so has cached nothing."""
        shell = self.world.spare_shell
        shell.sql(f"ATTACH 'ducklake:postgres:{self.server.conninfo(self.name)} user={user}' AS lake; USE lake")
        try:
            yield shell
        finally:
            shell.sql("USE memory; DETACH lake")

    def query_catalog(self, query):
        """Runs a query on the server."""
        return self.duck.sql(f"FROM system.main.postgres_query('__ducklake_metadata_lake', $${query}$$)")

    def snapshots(self):
        return {snapshot for snapshot, in self.query_catalog("SELECT snapshot_id FROM ducklake_snapshot")}

    def committed(self, state):
        """Tells the model what the snapshots of the last action, if it made any, must show."""
        head = max(self.snapshots())
        if head == self.model.head and state != self.model.now:
            raise Mismatch("a change made no snapshot")
        self.model.advance(head, state)

    def commit(self, statements, state):
        """Runs one transaction of the client, after which the lake must be in `state`."""
        before = self.model.head
        self.sql(statements)
        self.committed(state)
        self.model.retractable += range(before + 1, self.model.head + 1)


class Ref(Lake):
    """A branch or tag. Steps act on it as on a lake."""

    def __init__(self, main, kind, name):
        super().__init__(main.world, f"{main.name}@{name}", None)
        self.main, self.kind, self.ref_name = main, kind, name
        self.fork = self.start = 0  # the last snapshot that it shares with main, and the one that its own follow
        self.family = object()  # the same for refs that share own snapshots
        self.base = None  # the State that a merge compares both sides with, or None if the model does not know it
        self.was_updated = False
        self.has_hidden_changes_on_main = False  # ones that no state of the model shows

    def start_at(self, source, snapshot):
        """`source` is main or a ref."""
        self.model = source.model.fork(snapshot)
        self.model.advance(max(self.snapshots()), self.model.now)  # A branch may pass over some numbers.
        self.model.expired |= set(range(snapshot + 1, self.model.head))
        self.fork = snapshot if source is self.main else min(source.fork, snapshot)
        self.start, self.family = self.model.head, object()
        self.base, self.was_updated = self.model.states[self.fork], False
        if source is not self.main:
            self.has_hidden_changes_on_main = source.has_hidden_changes_on_main
            if source.start < snapshot:
                self.start, self.family = source.start, source.family
                self.base, self.was_updated = source.base, source.was_updated
            elif source.fork < snapshot and source.base is not self.base:
                self.base = None  # Main may have merged the snapshots since the fork.
        if self.fork < self.main.model.head and (source is self.main or snapshot < source.fork):
            self.has_hidden_changes_on_main = True  # The model does not remember whether there were any since.

    def note_merge_of(self, relative, is_whole):
        """Main now has the snapshots that the two have in common, so the last of them becomes the merge base.

        After a partial merge or an update, each table has a base of its own. ../by_name/model.py covers those cases.
        """
        if not is_whole or self.base is None or self.was_updated or relative.was_updated:
            self.base = None
            return
        for own, theirs in zip(self.model.states[self.start + 1:], relative.model.states[self.start + 1:]):
            if own is not theirs:
                break
            self.start, self.base = self.start + 1, own

    def varve(self, *arguments):
        return self.main.varve(*arguments, f"--ref={self.ref_name}")
