"""Plans, runs and shrinks histories.

A plan is a list of (step name, seed). Each step draws from its own seed, so a plan with steps left out is a plan too.
Names of table steps that are joined by "+" are one transaction.
"""

import atexit
import contextlib
import functools
import random
import re
import shutil
import tempfile
import time
from collections import Counter

import copies
from harness import CommandError, Server, format_1_0
from history import access_steps, admin_steps, checks, clients, maintenance_steps, ref_steps, write_steps  # noqa: F401
from history import copy_steps, iceberg_checks, merge_steps, outage_steps, store  # noqa: F401, isort: skip
from history.alter_steps import transaction_of
from history.checks import Effort
from history.lake import Mismatch, Refused, World
from history.model import State
from history.steps import STEPS, WEIGHTS, NotApplicable

PLAN_LENGTH = 30
CHANGES_SHARE = 0.2  # of the tables asked, those that are also asked for their changes
NEW_SHELL_SHARE = 0.1  # of the sampled tables, those that a newly attached shell asks

# Steps that may begin a plan, with the share of plans that they begin.
SETTINGS = {"encrypt": 0.15, "stop_inlining": 0.2, "start_deletion_vectors": 0.25, "draw_edges": 0.65}

# These names in a plan are no steps. They say how the server and the lake are set up.
SET_UPS = ("shared_log", "format_1_0")
FORMAT_1_0_SHARE = 0.5  # of the plans, those whose lake has DuckLake's format 1.0 even if the client knows a newer one

SERVER_FLAGS = ()

# A plan with an outage runs on a replicated server.
ALL_STEPS = sorted(STEPS.keys() - {"outage", "serve_copy", "empty_copy"})
OUTAGE_MIX = ["insert_inlined", "insert_file", "delete", "add_column", "drop_table", "merge", "outage"]

# Seeds take turns among these sets of steps. The narrow ones reach chains of steps that are rare in the full set.
MIXES = [
    ALL_STEPS,
    # Files are replaced and deleted under pins and clones.
    ["insert_inlined", "insert_file", "delete", "restore_table", "pin", "unpin", "restart", "merge", "clean_up",
     "delete_orphans", "checkpoint", *["clone"] * 3],
    # Columns change while files and inlined rows have their older forms.
    ["insert_inlined", "insert_file", "add_file", "delete", "update", "set_default",
     "rename_column", "drop_column", "partition", "sort", "start_inlining", "stop_inlining", "flush", "merge",
     "rewrite", "checkpoint", "restore_table", "retract", "heal", "create_tag",
     *["transaction", "widen_column", "add_column", "add_field"] * 2],
    # One table is restored and compacted repeatedly, and all snapshots stay for the final check.
    ["insert_inlined", "insert_file", "delete", "update", "drop_table", "undrop_table", "retract", "rewrite",
     "clean_up", *["restore_table", "flush", "merge"] * 2],
    ALL_STEPS,
    # Main replaces and deletes the files of refs, and branches are merged.
    ["insert_inlined", "insert_file", "delete", "create_table", "checkpoint", "restart", "compact_columns",
     "create_tag", "replace_ref", "drop_ref", "maintain_branch", "checkpoint_branch", "recover_on_branch",
     *["write_on_branch", "merge_branch"] * 2, *["create_branch"] * 4],
    # The past is tagged and pinned while deletes and compactions rewrite it.
    ["insert_inlined", "insert_file", "delete", "update", "transaction", "flush", "merge", "rewrite", "clean_up", "gc",
     "excise", "pin", "heal", "start_deletion_vectors", "stop_deletion_vectors", *["create_tag", "drop_ref"] * 3],
    # Tables are granted, and then renamed, replaced, dropped and brought back.
    ["insert_inlined", "insert_file", "delete", "create_table", "rename_table", "undrop_table", "undrop_schema",
     "drop_schema", "restore_table", "restore_all", "create_tag", "create_branch", "checkpoint", "read_as_guest",
     *["replace_table", "drop_table", "purge_statistics"] * 3, *["grant", "revoke"] * 8],
    # Rows are inlined after columns have changed without inlining, or by a restore.
    ["add_column", "drop_column", "rename_column", "widen_column", "add_field", "update", "flush", "retract",
     *["restore_table"] * 2, *["insert_inlined"] * 2, *["start_inlining", "stop_inlining"] * 10],
    # The server folds what clients write, alter and compact, and cuts it again for restores and tags.
    ["insert_inlined", "insert_file", "delete", "update", "transaction", "widen_column", "add_column", "drop_column",
     "partition", "sort", "merge", "flush", "gc", "excise", "drop_table", "undrop_table", "create_tag", "drop_ref",
     *["restore_table", "clean_up"] * 2, *["fold"] * 3],
    # One transaction maintains several tables, or one table twice.
    ["insert_inlined", "delete", "update", "create_table", "partition", "sort", "pin", "clean_up", "restore_table",
     *["insert_file"] * 2, *["maintain_together"] * 4],
    OUTAGE_MIX,
]

# Two or three branches write and maintain the tables that main writes and maintains.
BRANCH_MIX = ["insert_inlined", "insert_file", "delete", "update", "add_column", "rename_column", "widen_column",
              "partition", "checkpoint", "flush", "merge", "rewrite", "fold", "restore_table", "checkpoint_branch",
              "recover_on_branch", "derive_ref", "drop_ref", "replace_ref",
              *["maintain_branch", "update_branch", "unmerge", "write_on_branch"] * 2,
              *["merge_branch", "create_branch"] * 3]

# Copies destroy what they can beside the original, which replaces and deletes its own files.
COPY_MIX = ["insert_inlined", "insert_file", "delete", "update", "create_table", "drop_table", "undrop_table",
            "restore_table", "retract", "flush", "merge", "fold", "gc", "excise", "checkpoint", "clean_up",
            "delete_orphans", "create_tag", "create_branch", "write_on_branch", "drop_ref",
            *["serve_copy", "empty_copy"] * 2]


class HistoryFailed(AssertionError):
    def __init__(self, cause, transcript):
        super().__init__("\n".join([*transcript, f"FAILED: {cause}"]))
        self.reason = cause.message if isinstance(cause, CommandError) else str(cause)

    def symptom(self):
        """The first words of the reason, without the names and numbers that change while a plan shrinks."""
        return re.findall("[A-Za-z]+", self.reason)[:3]


class Tally:
    """How many steps of each kind were done and refused."""

    def __init__(self):
        self.done, self.refused = Counter(), Counter()

    def __str__(self):
        names = sorted(self.done | self.refused)
        rows = [("step", "done", "refused"), *((name, self.done[name], self.refused[name]) for name in names),
                ("total", self.done.total(), self.refused.total())]
        return "\n".join(f"{name:20}{done:>6}{refused:>9}" for name, done, refused in rows)


def make_plan(seed, length=PLAN_LENGTH, mix=None):
    rng = random.Random(seed)
    names = mix or (BRANCH_MIX if seed % (2 * len(MIXES)) == len(MIXES) + 4 else MIXES[seed % len(MIXES)])
    if names is OUTAGE_MIX:
        length //= 5  # An outage has many commits and questions.
    # Each history favours some steps, which makes long chains of them likelier than one fixed mix does.
    weights = [WEIGHTS[name] * rng.choice([0.3, 1, 3]) for name in names]
    settings = [name for name, share in SETTINGS.items() if rng.random() < share]
    chosen = [*settings, "create_schema", "create_table", *rng.choices(names, weights, k=length)]
    if names is OUTAGE_MIX:
        chosen += ["create_table", "outage"]
    if names is COPY_MIX:
        chosen[:0] = ["shared_log"] * (seed % 2)
        chosen[-length // 2:-length // 2] = ["insert_file", "serve_copy"]
        chosen += ["empty_copy"]
    if names is BRANCH_MIX:
        first = len(chosen) - length
        chosen[first:first] = ["insert_file", "insert_inlined", "create_branch", "create_branch"]
        chosen += ["merge_branch"] * 2
    plan = [(name, rng.getrandbits(32)) for name in chosen]
    return [("format_1_0", 0)] * (rng.random() < FORMAT_1_0_SHARE) + plan


def draw_client(world, rng):
    """Leaves `rng` as it is, so that it makes the same choices whether there is one client or two."""
    world.client = random.Random(hash(rng.getstate()[1])).choice(clients.variables())


def check_changed(lake, rng, before):
    """Asks the tables that differ from the state `before`, or one table after a commit that must change none."""
    model = lake.model
    checks.check_snapshots(lake)
    if model.now.definitions() != before.definitions():
        checks.check_names(lake)
    tables = sorted(model.now.tables)
    changed = [i for i in tables if model.now.tables[i] != before.tables.get(i)]
    for i in changed or rng.sample(tables, min(1, len(tables))):
        checks.check_answers(lake, rng, model.head, i)
        if rng.random() < CHANGES_SHARE:
            checks.check_changes(lake, rng, model.head, i)


def check_sample(world, rng):
    """Asks some tables of any lake or ref. The present, the pins and the other snapshots are equally likely."""
    weights = {}
    for lake in world.lakes_and_refs():
        model = lake.model
        for snapshots in ([model.head], sorted(model.pinned()), model.retained()[:-1]):
            tables = [(lake, snapshot, i) for snapshot in snapshots for i in model.states[snapshot].tables]
            weights |= {table: weights.get(table, 0) + 1 / len(tables) for table in tables}
    drawn = sorted(weights, key=lambda table: rng.expovariate(weights[table]))
    for lake, snapshot, i in drawn[:world.effort.sample]:
        draw_client(world, rng)
        if rng.random() < NEW_SHELL_SHARE:
            with lake.visit() as shell:
                checks.check_answers(lake, rng, snapshot, i, shell)
        else:
            checks.check_answers(lake, rng, snapshot, i)
        if rng.random() < CHANGES_SHARE:
            checks.check_changes(lake, rng, snapshot, i)


def take_step(world, name, rng, tally):
    draw_client(world, rng)
    lake = world.lakes[int(rng.random() * len(world.lakes))]
    before = {each: (each.model.head, each.model.now) for each in world.lakes_and_refs()}
    try:
        (transaction_of(name.split("+")) if "+" in name else STEPS[name])(lake, rng)
        tally.done[name] += 1
    except NotApplicable:
        return
    except Refused as refusal:
        lake.note(f"refused: {refusal}")
        tally.refused[name] += 1
    for each in world.lakes_and_refs():
        head, state = before.get(each, (None, State()))
        if each.model.head != head:
            for _ in world.each_client():
                check_changed(each, rng, state)
        elif each in (lake, *lake.refs.values()):
            checks.check_snapshots(each)
    check_sample(world, rng)
    copy_steps.note_moment(world)
    if world.effort.iceberg and rng.random() < world.effort.iceberg_share:
        iceberg_checks.check_table(rng.choice(world.lakes_and_refs()), rng, tally)


def end_recovery_period(world):
    """Recovery holds files. So its moments are checked after a last clean-up, and then given up."""
    for last_step in maintenance_steps.client_expire_all, maintenance_steps.clean_up, maintenance_steps.delete_orphans:
        last_step(world.lakes[0], None)
    copy_steps.check_moments(world, random.Random(len(world.transcript)))
    world.server.stop()
    world.server.flags += ("--keep-log=0s",)
    world.server.start()


def await_no_file_left_over(lake):
    """A server that was killed holds files until it has checked its last commits."""
    deadline = time.monotonic() + 30
    while True:
        try:
            return checks.check_no_file_left_over(lake)
        except Mismatch:
            if time.monotonic() > deadline:
                raise
        time.sleep(0.5)
        maintenance_steps.clean_up(lake, None)
        maintenance_steps.delete_orphans(lake, None)


def wind_up(lake):
    """Releases all refs and pins and expires all history; then only the live tables' files may be left."""
    for name, ref in list(lake.refs.items()):
        ref.reattach()
        if ref.kind == "tag":
            checks.check_nothing_later(ref)
        for _ in lake.world.each_client():
            checks.check_rows(ref, ref.model.retained())
        ref.varve("verify", "--files", "--format=csv")
        ref_steps.drop(lake, name)
    lake.reattach()
    for _ in lake.world.each_client():
        checks.check_rows(lake, lake.model.retained())
    lake.varve("verify", "--files", "--format=csv")
    while lake.model.pins:
        name, pin = lake.model.pins.popitem()
        lake.varve("unpin", name)
        if pin.kind == "clone":
            lake.varve("tag", "drop", name)
    # The client looks for unneeded files only when it has a snapshot to expire.
    for last_step in (write_steps.create_schema, maintenance_steps.client_expire_all, maintenance_steps.clean_up,
                      maintenance_steps.delete_orphans, admin_steps.reattach):
        last_step(lake, None)
    checks.check_snapshots(lake)
    checks.check_names(lake)
    checks.check_rows(lake, [lake.model.head])
    await_no_file_left_over(lake)
    lake.varve("verify", "--files", "--format=csv")


@functools.cache
def empty_lake(has_format_1_0):
    """A folder with the catalog of a new lake without grace periods. DuckDB takes long to create one."""
    folder = tempfile.TemporaryDirectory(prefix="varve-empty-")
    atexit.register(folder.cleanup)
    with Server("--drain=0s") as server:
        creator = clients.oldest()
        options = format_1_0(creator) if has_format_1_0 else []
        server.attach("lake", *options, variable=creator).sql(
            "CALL lake.set_option('expire_older_than', '0 seconds'); "
            "CALL lake.set_option('delete_older_than', '0 seconds')")
        server.stop()
        shutil.copytree(server.catalog(), folder.name, dirs_exist_ok=True)
    return folder.name


def create_lake(server, has_format_1_0=False):
    """A copy, because a restored checkpoint skips snapshot ids."""
    shutil.copytree(empty_lake(has_format_1_0), server.catalog())
    server.varve("relocate", f"{server.data_path()}/")
    server.varve("adopt")


def run(plan, tally, environment=None, effort=Effort(), flags=SERVER_FLAGS):
    """Runs a plan on a new server, which gets `environment` and `flags`. Raises HistoryFailed."""
    if effort.iceberg:
        flags += iceberg_checks.SERVER_FLAGS
    if any(name == "shared_log" for name, _ in plan):
        flags += (copies.SHARED_LOG, "--drain=0s")
    with contextlib.ExitStack() as stack:
        bucket = stack.enter_context(store.serving()) if any(name == "outage" for name, _ in plan) else None
        server = stack.enter_context(Server(*flags, *[store.FLAG, "--keep-log=0s"] * bool(bucket),
                                            environment=environment))
        create_lake(server, any(name == "format_1_0" for name, _ in plan))
        if effort.iceberg:
            iceberg_checks.allow_added_files(server)
        server.set_role("writer")
        world = World(server, effort, bucket)
        stack.enter_context(world.copy_servers)
        first = world.add_lake("lake")
        [(version,)] = first.query_catalog("SELECT value FROM ducklake_metadata WHERE key = 'version'")
        first.note(f"the lake has format {version}")
        try:
            for name, seed in plan:
                if name not in SET_UPS:
                    take_step(world, name, random.Random(seed), tally)
            world.copy_servers.close()
            if world.copies:  # until then, their files are spared
                world.lakes[0].varve("adopt")
            if world.moments:
                end_recovery_period(world)
            for lake in reversed(world.lakes):
                wind_up(lake)
        except (CommandError, Mismatch, RuntimeError) as error:
            if server.process.poll() is not None:
                world.transcript.append(f"the server is gone:\n{server.log()}")
            raise HistoryFailed(error, world.transcript) from None


def shrink(plan, failure, effort):
    """Leaves out steps as long as the symptom stays, and returns the failure of the shortest plan found."""
    size = len(plan) // 2
    while size > 0:
        for start in reversed(range(0, len(plan), size)):
            shorter = plan[:start] + plan[start + size:]
            try:
                run(shorter, Tally(), effort=effort)
            except HistoryFailed as other:
                if other.symptom() == failure.symptom():
                    plan, failure = shorter, other
        size //= 2
    return failure
