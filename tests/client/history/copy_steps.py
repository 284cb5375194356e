"""Steps that serve copies of the first lake beside it, and the check of the moments that recovery offers."""

import contextlib

import copies
from harness import CommandError, ServerBeside, varve
from history import checks
from history.lake import World, allow_encryption
from history.steps import NotApplicable, pick, step

MAX_COPIES = 3
READ_MOMENTS = 3


def has_shared_log(world):
    return copies.SHARED_LOG in world.server.flags


@step(3)
def serve_copy(lake, rng):
    world = lake.world
    if len(world.copies) >= MAX_COPIES:
        raise NotApplicable
    way = rng.choice(copies.OF_SHARED_LOG if has_shared_log(world) else copies.OF_DIRECTORY)
    lake.note(f"serve a copy, made {way.__name__}")
    target = world.copy_servers.enter_context(ServerBeside(world.server, *copies.ALL_FLAGS))
    copies.make(way, world.server, target)
    if way is copies.by_log:  # it has the users too
        target.login = world.server.login
        target.set_role("admin")
    world.copies.append((way, target))


@step(6)
def empty_copy(lake, rng):
    """A copy folds or drops tables, and deletes what it can. It may fail, because the original does not spare it."""
    way, target = lake.world.copies[pick(rng, range(len(lake.world.copies)))]
    statements = [rng.choice(["DROP TABLE {}", "DELETE FROM {}", "INSERT INTO {0} FROM {0}"]).format(table.path)
                  for table in lake.model.now.tables.values() if rng.random() < 0.7]
    if way is not copies.by_import:  # there, clients clean up as they did in the former catalog
        statements += ["CHECKPOINT", "CALL ducklake_cleanup_old_files('lake', cleanup_all => true)",
                       "CALL ducklake_delete_orphaned_files('lake', cleanup_all => true)"]
    lake.note(f"the copy made {way.__name__} runs {statements} and its maintenance")
    shell = target.attach()
    allow_encryption(shell)
    for statement in statements:
        with contextlib.suppress(CommandError, RuntimeError):
            shell.sql(statement)
    with contextlib.suppress(CommandError):
        target.varve("maintenance", "apply", "--orphans")
    for each in lake.world.lakes_and_refs():
        each.varve("verify", "--files", "--format=csv")


def note_moment(world):
    model = world.lakes[0].model
    if has_shared_log(world) and model.head not in world.moments:
        world.moments[model.head] = copies.this_moment(), model.fork(model.head)


def check_moments(world, rng):
    """Each has all its files, and some are read."""
    read = rng.sample(sorted(world.moments), min(READ_MOMENTS, len(world.moments)))
    with ServerBeside(world.server) as reader:
        recovered = World(reader, world.effort)
        recovered.drawn, recovered.sort_columns = world.drawn, world.sort_columns
        for head, (moment, model) in world.moments.items():
            world.lakes[0].note(f"recover snapshot {head}")
            backup = reader.folder / f"backup{head}"
            varve("checkpoint", "create", backup, f"--log-time={moment}", f"--catalog={copies.log_of(world.server)}")
            varve("checkpoint", "verify", backup, "--format=csv")
            if head in read:
                copies.restore(backup, reader, f"lake{head}")
                checks.check_rows(recovered.add_lake(f"lake{head}", model), [head])
