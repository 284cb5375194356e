"""Steps that create, write, merge and drop branches and tags."""


from harness import CommandError
from history import admin_steps, alter_steps, checks, maintenance_steps, write_steps
from history.lake import Mismatch, Ref, may_refuse
from history.model import merge_states
from history.steps import NotApplicable, pick, step

MAX_REFS = 3

WRITES = [*[write_steps.insert_file, write_steps.insert_inlined, write_steps.delete] * 3, write_steps.update,
          write_steps.create_table, write_steps.drop_table, write_steps.add_file, write_steps.create_schema,
          write_steps.drop_schema, alter_steps.rename_table, alter_steps.add_column, alter_steps.drop_column,
          alter_steps.widen_column, alter_steps.transaction]
MAINTENANCE = [maintenance_steps.flush, maintenance_steps.merge, maintenance_steps.rewrite, maintenance_steps.clean_up,
               maintenance_steps.delete_orphans]
RECOVERY = [admin_steps.restore_table, admin_steps.undrop_table, admin_steps.retract]


def pick_branch(lake, rng):
    return lake.refs[pick(rng, (name for name, ref in lake.refs.items() if ref.kind == "branch"))]


def create(lake, kind, snapshot, *flags):
    if len(lake.refs) >= MAX_REFS:
        raise NotApplicable
    name = f"{kind}{lake.serial()}"
    lake.varve(kind, "create", name, *flags)
    lake.refs[name] = Ref(lake, kind, name, snapshot)
    return lake.refs[name]


def drop(lake, name):
    lake.varve(lake.refs[name].kind, "drop", name)
    lake.refs.pop(name).duck.close()


@step(4)
def create_branch(lake, rng):
    create(lake, "branch", lake.model.head)


@step(3)
def create_tag(lake, rng):
    snapshot = pick(rng, lake.model.retained()[-rng.choice([3, 8, 100]):])
    with admin_steps.cutting(lake, snapshot):
        tag = create(lake, "tag", snapshot, f"--at={snapshot}")
    checks.check_nothing_later(tag)


@step(1.5)
def replace_ref(lake, rng):
    """A shell that stays attached, with its caches, reads the new ref or gets an error."""
    ref = lake.refs[pick(rng, lake.refs)]
    lake.varve(ref.kind, "create", ref.ref_name, "--replace")
    ref.start_at(lake.model.head)
    try:
        checks.check_rows(ref, [ref.model.head])
    except CommandError:
        ref.duck.close()  # The error may have invalidated its database.
        ref.start_shell()
    else:
        ref.reattach()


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
    branch.maintain("CHECKPOINT")
    branch.committed(branch.model.now)


@step(2)
def recover_on_branch(lake, rng):
    rng.choice(RECOVERY)(pick_branch(lake, rng), rng)


@step(3)
def merge_branch(lake, rng):
    branch = pick_branch(lake, rng)
    base, main = branch.model.states[branch.fork], lake.model.now
    # Which changes conflict depends on files and ids, which the model does not know. What is merged must be right.
    with may_refuse("Nothing was changed") if lake.model.head > branch.fork else may_refuse():
        lake.varve("merge", branch.ref_name)
    lake.model.restores.update(s - branch.fork + lake.model.head for s in branch.model.restores if s > branch.fork)
    for state in branch.model.states[branch.fork + 1:]:
        merged = merge_states(base, main, state)
        if merged is None:
            raise Mismatch(f"{branch.name} was merged despite a conflict")
        lake.model.advance(lake.model.head + 1, merged)
    lake.refs.pop(branch.ref_name).duck.close()


@step(1.5)
def compact_columns(lake, rng):
    """Replaces the columnar files that refs read."""
    lake.varve("flush")
    lake.varve("compact", "--full")
