"""Steps that create, write and drop branches and tags."""

from history import admin_steps, alter_steps, checks, maintenance_steps, write_steps
from history.lake import Ref, may_refuse
from history.steps import NotApplicable, pick, step

MAX_REFS = 3

WRITES = [*[write_steps.insert_file, write_steps.insert_inlined, write_steps.delete, write_steps.update] * 3,
          write_steps.create_table, write_steps.drop_table, write_steps.add_file, write_steps.create_schema,
          write_steps.drop_schema, alter_steps.rename_table, alter_steps.add_column, alter_steps.drop_column,
          alter_steps.widen_column, alter_steps.transaction]
MAINTENANCE = [maintenance_steps.flush, maintenance_steps.merge, maintenance_steps.rewrite, maintenance_steps.clean_up,
               maintenance_steps.delete_orphans]
RECOVERY = [admin_steps.restore_table, admin_steps.undrop_table, admin_steps.retract]


def pick_branch(lake, rng):
    return lake.refs[pick(rng, (name for name, ref in lake.refs.items() if ref.kind == "branch"))]


def create(lake, kind, source, snapshot):
    if len(lake.refs) >= MAX_REFS:
        raise NotApplicable
    name = f"{kind}{lake.serial()}"
    flags = [f"--from={source.ref_name}"] if source is not lake else []
    is_of_tag = source is not lake and source.kind == "tag"  # Its files cannot be cut.
    with admin_steps.cutting(source), may_refuse(*["cannot be tagged"] * is_of_tag):
        lake.varve(kind, "create", name, f"--at={snapshot}", *flags)
    ref = lake.refs[name] = Ref(lake, kind, name)
    ref.start_at(source, snapshot)
    if kind == "tag":
        checks.check_nothing_later(ref)


def drop(lake, name):
    lake.varve(lake.refs[name].kind, "drop", name)
    lake.refs.pop(name).close_shells()


@step(4)
def create_branch(lake, rng):
    create(lake, "branch", lake, lake.model.head)


@step(3)
def create_tag(lake, rng):
    create(lake, "tag", lake, pick(rng, lake.model.retained()[-rng.choice([3, 8, 100]):]))


@step(2)
def derive_ref(lake, rng):
    """From another ref, or from the past."""
    source = rng.choice([lake, *lake.refs.values(), *lake.refs.values()])
    snapshot = pick(rng, source.model.retained()[-rng.choice([1, 1, 4]):])
    create(lake, rng.choice(["branch", "branch", "tag"]), source, snapshot)


@step(1.5)
def replace_ref(lake, rng):
    ref = lake.refs[pick(rng, lake.refs)]
    lake.varve(ref.kind, "create", ref.ref_name, "--replace")
    ref.close_shells()
    ref.start_shells()
    ref.start_at(lake, lake.model.head)


@step(1)
def drop_ref(lake, rng):
    drop(lake, pick(rng, lake.refs))


@step(14)
def write_on_branch(lake, rng):
    rng.choice(WRITES)(pick_branch(lake, rng), rng)


@step(3)
def maintain_branch(lake, rng):
    rng.choice(MAINTENANCE)(pick_branch(lake, rng), rng)


@step(2)
def checkpoint_branch(lake, rng):
    """A branch expires no snapshot."""
    branch = pick_branch(lake, rng)
    maintenance_steps.require_compaction(branch)
    branch.maintain("CHECKPOINT")
    branch.committed(branch.model.now)
    branch.model.merge_files()


@step(2)
def recover_on_branch(lake, rng):
    rng.choice(RECOVERY)(pick_branch(lake, rng), rng)


@step(1.5)
def compact_columns(lake, rng):
    """Replaces the columnar files that refs read."""
    lake.varve("flush")
    lake.varve("compact", "--full")
