"""Steps that varve commands take on the running server."""

import contextlib
import json
import re
import signal
import time

from harness import CommandError
from history import checks
from history.lake import Mismatch, may_refuse, must_refuse
from history.model import Pin
from history.steps import NotApplicable, pick, pick_table, step

MAX_PINS = 2
MAX_LAKES = 3

# These depend on which rows share a file, which the model does not know.
NOT_FOLDED = "Parquet would change a value|has brought deleted rows back"
INLINED_TOO_WIDE = "flush them first in DuckDB"
BUILT_UPON = "depends on it"
CLEANED_UP_SINCE = "such as a clean-up or a relocation, has changed|was dropped since"


def returns_undated_rows(lake, before):
    """Whether deletes, or a file that names the snapshots of its rows, were registered again after `before`.

    The server also marks a restore by metadata alone if it ends a file that has inlined deletes.
    """
    inlined = lake.query_catalog("SELECT table_name::text FROM information_schema.tables "
                                 "WHERE table_name LIKE 'ducklake_inlined_delete_%'")
    sources = ["(SELECT * FROM ducklake_data_file WHERE partial_max IS NOT NULL) AS f", "ducklake_delete_file",
               "(SELECT snapshot_id AS begin_snapshot FROM ducklake_snapshot_changes"
               " WHERE commit_extra_info LIKE '%varve:restored-by-metadata%') AS marked",
               *(name for name, in inlined)]
    return bool(lake.query_catalog(" UNION ALL ".join(
        f"SELECT begin_snapshot FROM {source} WHERE begin_snapshot > {before}" for source in sources)))


@contextlib.contextmanager
def cutting(lake):
    """For a command that needs the files of a snapshot. If a clean-up has deleted them, the server cuts others."""
    try:
        yield
    finally:
        folds = lake.query_catalog("SELECT snapshot_id FROM ducklake_snapshot_changes WHERE commit_message = 'Fold'")
        lake.model.advance(max([lake.model.head, *(fold for fold, in folds)]), lake.model.now)


def restore(lake, snapshot, state, *arguments):
    with cutting(lake), may_refuse(INLINED_TOO_WIDE):
        lake.varve(*arguments)
    before = lake.model.head
    lake.committed(state)
    for ref in lake.refs.values():
        ref.has_hidden_changes_on_main = True
    if returns_undated_rows(lake, before):
        lake.model.restores.update(range(before + 1, lake.model.head + 1))


def pick_past(lake, rng):
    snapshot = pick(rng, (s for s in lake.model.retained()[:-1] if lake.model.states[s].tables))
    return snapshot, lake.model.states[snapshot]


def pick_dropped(lake, rng, objects):
    """One of `objects(state)` that is gone now, and the last snapshot that had it, which is retained."""
    model = lake.model
    last = {item: snapshot for snapshot, state in enumerate(model.states) for item in objects(state)}
    item = pick(rng, (item for item, snapshot in last.items() if snapshot in model.retained()[:-1]))
    return item, last[item], model.states[last[item]]


def holders_of(model, path):
    """The tables that have had the name, by snapshot."""
    return [i for state in model.states for i, table in state.tables.items() if table.path == path]


@step(8)
def undrop_table(lake, rng):
    i, snapshot, past = pick_dropped(lake, rng, lambda state: state.tables)
    if holders_of(lake.model, past.tables[i].path)[-1] != i:
        raise NotApplicable
    restore(lake, snapshot, lake.model.now.with_table(i, past.tables[i]), "undrop", past.tables[i].path)


@step(8)
def undrop_schema(lake, rng):
    schema, snapshot, past = pick_dropped(lake, rng, lambda state: state.schemas)
    restore(lake, snapshot, lake.model.now.with_schema_of(past, schema), "undrop", schema)


@step(4)
def restore_table(lake, rng):
    snapshot, past = pick_past(lake, rng)
    i, table = pick_table(rng, past)
    for successor, other in lake.model.now.tables.items():
        if successor != i and other.path == table.path:
            lake.commit(f"DROP TABLE {other.path}", lake.model.now.without_table(successor))
    restore(lake, snapshot, lake.model.now.with_table(i, table), "restore", table.path, f"--to={snapshot}")


@step(1)
def restore_schema(lake, rng):
    snapshot, past = pick_past(lake, rng)
    schema = pick(rng, past.schemas)
    restore(lake, snapshot, lake.model.now.with_schema_of(past, schema),
            "restore", f"--schema={schema}", f"--to={snapshot}")


@step(1)
def restore_all(lake, rng):
    snapshot, past = pick_past(lake, rng)
    restore(lake, snapshot, past, "restore", "--all", f"--to={snapshot}")


@step(4)
def retract(lake, rng):
    model = lake.model
    snapshot = pick(rng, (s for s in model.retractable[-3:]
                          if s in model.retained() and (s == model.head or not model.changes_definitions(s))))
    reasons = [CLEANED_UP_SINCE, BUILT_UPON] if snapshot < model.head else [CLEANED_UP_SINCE]
    if model.states[snapshot] == model.states[snapshot - 1]:  # as when a transaction deletes what it has inserted
        reasons.append("it changed no rows")
    is_held = any(held >= snapshot for held in [*model.pinned(), *(ref.fork for ref in lake.refs.values())])
    with must_refuse("which is pinned", "contains it", *reasons) if is_held else may_refuse(*reasons):
        lake.varve("retract", snapshot)
    model.retract(snapshot)
    for ref in lake.refs.values():
        ref.has_hidden_changes_on_main = True
    lake.committed(model.now)


def hold(lake, kind, snapshot, *flags):
    if len(lake.model.pins) >= MAX_PINS:
        raise NotApplicable
    name = f"{kind}{lake.serial()}"
    lake.varve("pin", name, f"--at={snapshot}", *flags)
    lake.model.pins[name] = Pin(snapshot, kind)
    return name


@step(3)
def pin(lake, rng):
    hold(lake, "pin", pick(rng, lake.model.retained()[-4:]))


@step(1.5)
def lease(lake, rng):
    hold(lake, "lease", pick(rng, lake.model.retained()[-4:]), "--for=1d")


@step(1)
def move_lease(lake, rng):
    name = pick(rng, (name for name, held in lake.model.pins.items() if held.kind == "lease"))
    snapshot = pick(rng, (s for s in lake.model.retained() if s > lake.model.pins[name].snapshot))
    lake.varve("pin", name, f"--at={snapshot}", "--for=1d")
    lake.model.pins[name] = Pin(snapshot, "lease")


@step(1)
def let_lease_expire(lake, rng):
    name = pick(rng, (name for name, held in lake.model.pins.items() if held.kind == "lease"))
    lake.varve("pin", name, f"--at={lake.model.pins.pop(name).snapshot}", "--for=1s")
    time.sleep(1)
    for listed in map(json.loads, lake.varve("pins", "--format=json").splitlines()):
        if listed["name"] == name and listed["kind"] != "expired":
            raise Mismatch(f"the lease did not expire: {listed}")


@step(4)
def unpin(lake, rng):
    name = pick(rng, (name for name, held in lake.model.pins.items() if held.kind != "clone"))
    lake.varve("unpin", name)
    del lake.model.pins[name]


@step(1.5)
def clone(lake, rng):
    if len(lake.world.lakes) >= MAX_LAKES:
        raise NotApplicable
    held = hold(lake, "clone", lake.model.head)
    lake.varve("tag", "create", held)  # the pin holds no file of the clone's earlier snapshots
    name = f"lake{lake.serial()}"
    lake.varve("clone", lake.server.catalog(name), f"--data-path={lake.server.data_path(name)}/", "--read-only")
    lake.server.data_path(name).mkdir(exist_ok=True)  # for maintenance, which may write first
    lake.world.add_lake(name, lake.model.clone())


@step(2)
def gc(lake, rng):
    floor = pick(rng, (snapshot for snapshot in lake.model.retained() if snapshot > lake.model.floor))
    lake.varve("gc", "apply", f"--retain-from={floor}")
    lake.model.floor = max(lake.model.floor, min([floor, *lake.model.leased()]))


@step(2)
def excise(lake, rng):
    lake.varve("excise", "apply", f"--step-rows={rng.choice([5, 10000])}")
    lake.model.excise()


@step(2)
def expire(lake, rng):
    snapshot = pick(rng, lake.model.retained()[:-1])
    with must_refuse("pin|lease") if snapshot in lake.model.held() else may_refuse():
        lake.varve("expire", snapshot)
    lake.model.expire([snapshot])
    lake.model.excise()


@step(5)
def fold(lake, rng):
    """The server's own maintenance."""
    if not lake.model.now.tables:
        raise NotApplicable
    try:
        lake.varve("maintenance", "apply", pick_table(rng, lake.model.now)[1].path)
    except CommandError as error:
        if error.code != 1 or not re.search(NOT_FOLDED, error.message):
            raise
    lake.committed(lake.model.now)


@step(2)
def heal(lake, rng):
    """Changes no answer. The exit code is 1 while notes remain, so verify decides."""
    try:
        lake.varve("heal")
    except CommandError as error:
        if error.code != 1:
            raise
    lake.varve("verify", "--format=csv")
    for table_id in lake.model.now.tables:
        checks.check_answers(lake, rng, lake.model.head, table_id)


@step(2)
def restart(lake, rng):
    how = rng.choice([signal.SIGTERM, signal.SIGKILL])
    lake.note(f"restart the server by {how.name}")
    code = lake.server.stop(how)
    if code != (0 if how == signal.SIGTERM else -how):
        raise Mismatch(f"the server exited with {code}")
    lake.server.start()


@step(3)
def reattach(lake, rng):
    lake.reattach()
