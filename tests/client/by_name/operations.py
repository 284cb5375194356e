"""Varve's commands, each with what the model expects of it. A step returns False if the state does not allow it."""

import csv
import os
from unittest import mock

from by_name import model, writes
from by_name.lake import Ref, WrongAnswer, expect
from harness import CommandError, varve


def choose_branch(lake):
    branches = [ref for ref in lake.refs.values() if not ref.is_tag]
    return lake.rng.choice(branches) if branches else None


def retained(lake, ref):
    return sorted(snapshot for snapshot in ref.past if snapshot >= lake.floor)


def start_ref(lake, name, source, is_tag=False, at=None):
    state = (source.state if at is None else source.past[at]).copy()
    ref = Ref(name, state, is_tag, state.copy(),
              past={key: one for key, one in source.past.items() if key <= (at or key)})
    if source.commits:
        ref.base, ref.commits, ref.is_of_main = source.base.copy(), list(source.commits), False
        ref.published, ref.discarded = dict(source.published), dict(source.discarded)
        ref.statements = list(source.statements)
    ref.is_of_main &= source is lake.main or (source.is_tag and source.is_of_main)
    lake.refs[name] = ref
    lake.attach(ref)
    lake.check(ref)
    return ref


def create_ref(lake, is_tag=False):
    if sum(ref.is_tag == is_tag for ref in lake.refs.values()) >= 3:
        return False
    name = f"{'tag' if is_tag else 'branch'}{next(lake.numbers)}"
    source = lake.rng.choice([lake.main, *lake.refs.values(), *(ref for ref in lake.refs.values() if ref.commits)])
    at = lake.rng.choice(retained(lake, source)) if source is lake.main and lake.rng.random() < 0.2 else None
    flags = [f"--from={source.name}"] if source is not lake.main else [] if at is None else [f"--at={at}"]
    try:
        lake.varve("tag" if is_tag else "branch", "create", name, *flags)
    except CommandError as error:  # only a server that maintains splits files
        if at is None or "would cut the file" not in error.message:
            raise
        return False
    start_ref(lake, name, source, is_tag, at)


def create_tag(lake):
    return create_ref(lake, is_tag=True)


def names_of(branch, key):
    if isinstance(key, str):
        return {key}
    last = branch.state.tables.get(key) or branch.state.dropped.get(key)
    return {table.name for table in (branch.base.tables.get(key), last) if table}


def select(branch, flag, name, state=None):
    """The source that a selection leaves, and the objects that it discards."""
    state = state or branch.state
    keys = branch.base.keys() | branch.state.keys() | branch.state.dropped.keys() | set(writes.VIEWS)
    if flag is None:
        return state, set()
    discarded = {key for key in keys if (name in names_of(branch, key)) != (flag == "only")}
    source = state.copy()
    source.take(branch.base, discarded)
    source.schemas = (branch.base.schemas if flag == "only" else state.schemas) | source.used_schemas()
    discards_marts = flag == "only" and "marts" not in source.schemas - branch.base.schemas
    return source, discarded | ({"marts"} if discards_marts else set())


def check_rebuilds_are_whole(branch, discarded, outcome):
    for token, table in branch.state.dropped.items():
        base = branch.base.tables.get(token)
        if (base and token not in discarded | branch.state.tables.keys() and branch.state.token_of(base.name) is None
                and branch.state.token_of(table.name) in discarded):
            outcome.conflicts.append(f"the successor of {table.name} is left out")


def draw_selection(lake, branch):
    changed = sorted({name for key in branch.base.keys() | branch.state.keys() for name in names_of(branch, key)
                      if branch.base.tables.get(key) != branch.state.tables.get(key)
                      or branch.base.views.get(key) != branch.state.views.get(key)})
    if not changed or lake.rng.random() < 0.75:
        return None, None
    return lake.rng.choice(["only", "exclude"]), lake.rng.choice(changed)


def judge(lake, kind, outcome, command):
    """Runs it, and returns its output, or None if it was rightly refused."""
    try:
        output = command()
    except CommandError as error:
        lake.transcript.append(f"-- refused: {error.message}")
        if not (outcome.conflicts or outcome.doubts) or "result would be wrong" in error.message or error.code != 11:
            raise WrongAnswer(f"a refusal without a conflict: {error}") from None
        lake.tally[f"{kind} refused"] += 1
        return None
    expect(outcome.conflicts, [], f"conflicts that the {kind} has not found")
    lake.tally[kind] += 1
    return output


def doubt_undrops(lake, branch, outcome):
    """Main may have expired a table that the branch has brought back."""
    if lake.floor and any(token not in branch.base.tables and token in branch.base.dropped
                          for token in branch.state.tables):
        outcome.doubts.append("an undrop of an expired table")


def move_bases(lake, merged, discarded):
    for ref in lake.refs.values():
        common = [state for number, state in ref.commits if number in dict(merged.commits)]
        if not common:
            continue
        last = common[-1]
        keys = [key for key in (ref.base.keys() | last.keys() | {"marts"}) - discarded
                if max(ref.published.get(key, 0), merged.discarded.get(key, 0)) < len(common)]
        ref.published |= dict.fromkeys(keys, len(common))
        if "marts" in keys:
            ref.base.schemas = set(last.schemas)
        ref.base.take(last, keys)


def check_report(output, before, after):
    """The rows that it counts are those that the lake has gained."""
    rows = list(csv.DictReader(output.splitlines()))
    size = [sum(len(table.rows) for table in state.tables.values()) for state in (before, after)]
    expect(sum(int(row["rows_added"]) - int(row["rows_deleted"]) for row in rows), size[1] - size[0], "reported rows")


def publish(lake, branch, flags, selection, command):
    source, discarded = select(branch, *selection)
    outcome = model.merge(branch.base, source, lake.main.state, strict="--strict" in flags)
    if "--ff-only" in flags and lake.main.state != branch.base:
        outcome.conflicts.append("no fast-forward")
    doubt_undrops(lake, branch, outcome)
    check_rebuilds_are_whole(branch, discarded, outcome)
    flags = [*flags, *([f"--{selection[0]}={selection[1]}"] if selection[0] else [])]
    before, snapshot = lake.main.state, lake.head(lake.main)
    output = judge(lake, "merge", outcome, lambda: command("merge", branch.name, *flags, "--format=csv"))
    if output is not None:
        check_report(output, before, outcome.state)
        lake.main.state = outcome.state
        lake.detach(lake.refs.pop(branch.name))
        move_bases(lake, branch, discarded)
        if outcome.state != before:
            lake.merges[branch.name] = before.copy(), outcome.state.copy(), snapshot, lake.head(lake.main)
            lake.undone = None if lake.undone == branch.name else lake.undone
    elif lake.rng.random() < 0.6:
        lake.detach(lake.refs.pop(branch.name))
        lake.varve("branch", "drop", branch.name)
    return lake.main


def merge(lake):
    if not (branch := choose_branch(lake)) or not branch.commits:
        return False
    flags = [flag for flag, share in {"--squash": 0.2, "--strict": 0.15, "--ff-only": 0.08}.items()
             if lake.rng.random() < share]
    return publish(lake, branch, flags, draw_selection(lake, branch), lake.varve)


def load_as_limited_user(lake):
    """It starts from a branch that it may not write, and publishes one table that this has not changed."""
    parent = choose_branch(lake)
    if not parent or not lake.server.login:
        return False
    tables = [(token, table) for token, table in sorted(parent.state.tables.items())
              if parent.base.tables.get(token) == table
              and not any(table.name in statement or "CALL" in statement for statement in parent.statements)]
    if not tables:
        return False
    (token, table), name = lake.rng.choice(tables), f"ld/{next(lake.numbers)}"
    if lake.main.state.token_of(table.name) is None:  # a grant names a table of main
        return False

    def as_loader(*arguments):
        lake.transcript.append("$ PGUSER=loader varve " + " ".join(arguments))
        with mock.patch.dict(os.environ, PGUSER="loader", PGPASSWORD="pw"):
            return varve(*lake.server.complete(arguments), f"--server=127.0.0.1:{lake.server.port}/lake")

    lake.varve("sql", "-c", f"GRANT INSERT ON {table.name} TO loader")
    as_loader("branch", "create", name, f"--from={parent.name}")
    branch = start_ref(lake, name, parent)
    writes.load(lake, branch, token)
    lake.note_commit(branch)
    return publish(lake, branch, [], ("only", table.name), as_loader)


def update(lake):
    if not (branch := choose_branch(lake)):
        return False
    selection = draw_selection(lake, branch)
    source, discarded = select(branch, *selection)
    outcome = model.merge(branch.base, source, lake.main.state)
    doubt_undrops(lake, branch, outcome)
    check_rebuilds_are_whole(branch, discarded, outcome)
    flags = [f"--{selection[0]}={selection[1]}"] if selection[0] else []
    is_stacked = any(ref is not branch and dict(ref.commits).keys() & dict(branch.commits).keys()
                     for ref in lake.refs.values())
    if not is_stacked and lake.rng.random() < 0.2:
        flags.append("--squash")
    if judge(lake, "update", outcome, lambda: lake.varve("branch", "update", branch.name, *flags)) is None:
        return branch
    commits = []
    for count, (number, state) in enumerate(branch.commits, 1):
        state = state.copy()
        state.take(branch.base, [key for key, published in branch.published.items() if published >= count])
        if branch.published.get("marts", 0) >= count:
            state.schemas = set(branch.base.schemas)
        commits.append((number, model.merge(branch.base, select(branch, *selection, state)[0], lake.main.state).state))
    outcome.state.dropped = {token: table for token, table in (lake.main.state.dropped | branch.state.dropped).items()
                             if token not in outcome.state.tables and token not in discarded}
    branch.base, branch.state, branch.commits, branch.published = lake.main.state.copy(), outcome.state, commits, {}
    branch.discarded |= dict.fromkeys(discarded, len(commits))
    lake.attach(branch)
    branch.past = lake.main.past | {lake.head(branch): branch.state.copy()}
    return branch


def unmerge(lake):
    if not lake.merges:
        return False
    name = lake.rng.choice(list(lake.merges)[-2:])
    before, merged, snapshot, merged_at = lake.merges[name]
    if snapshot < lake.floor:
        return False
    rows_only = lake.rng.random() < 0.3
    outcome = model.unmerge(before, merged, lake.main.state, rows_only)
    for later in (state for at, state in lake.main.past.items() if at > merged_at):
        outcome.doubts += model.removed_again(before, merged, later, lake.main.state)
    if name == lake.undone:
        outcome = model.Outcome(lake.main.state)
    head = lake.head(lake.main)
    if judge(lake, "unmerge", outcome, lambda: lake.varve("unmerge", name, *["--rows-only"] * rows_only)) is not None:
        lake.main.state = outcome.state
        note_undo(lake, head, None if rows_only else name)
    return lake.main


def note_undo(lake, head, undone=None):
    """`head` is main's from before the command. The server's own snapshots do not count."""
    if lake.query(lake.main, f"FROM snapshots() WHERE snapshot_id > {head} AND author IS DISTINCT FROM 'varve'"):
        lake.undone = undone


def bring_back(ref, token, table):
    ref.statements.append(f"CALL restore({table.name})")
    ref.state.put(ref.state.token_of(table.name), None)
    ref.state.put(token, table)
    ref.state.schemas.add(model.schema_of(table.name))


def restore(lake):
    ref = lake.rng.choice([lake.main, choose_branch(lake) or lake.main])
    tags = [tag for tag in lake.refs.values() if tag.is_tag and tag.is_of_main and ref is lake.main]
    if tags and lake.rng.random() < 0.5:
        tag = lake.rng.choice(tags)
        flag, past = f"--to-tag={tag.name}", tag.state
    elif snapshots := retained(lake, ref):
        flag, past = f"--to={(snapshot := lake.rng.choice(snapshots))}", ref.past[snapshot]
    else:
        return False
    if not past.keys():
        return False
    key = lake.rng.choice(sorted(past.keys(), key=str))
    name = key if isinstance(key, str) else past.tables[key].name
    head = lake.head(lake.main)
    lake.varve("restore", name, flag, *([] if ref is lake.main else [f"--ref={ref.name}"]))
    note_undo(lake, head)
    lake.tally["restore"] += 1
    if isinstance(key, str):
        ref.state.take(past, [key])
        ref.state.schemas.add(model.schema_of(name))
    else:
        bring_back(ref, key, past.tables[key])
    return ref


def drop_and_undrop(lake):
    ref = lake.rng.choice([lake.main, choose_branch(lake) or lake.main])
    token, table = writes.choose_table(lake, ref)
    if table is None:
        return False
    writes.drop(lake, ref, token, table)
    lake.note_commit(ref)
    lake.varve("undrop", table.name, *([] if ref is lake.main else [f"--ref={ref.name}"]))
    lake.tally["undrop"] += 1
    lake.undone = None if ref is lake.main else lake.undone
    bring_back(ref, token, table)
    return ref


def fold(lake):
    if "--maintain" not in lake.server.flags:
        return False
    lake.varve("maintenance", "apply")
    return lake.main


def expire(lake):
    lake.floor = lake.rng.choice(retained(lake, lake.main)[-3:])
    ((time,),) = lake.query(lake.main, f"SELECT snapshot_time::TEXT FROM snapshots() WHERE snapshot_id = {lake.floor}")
    lake.write(lake.main, f"CALL ducklake_expire_snapshots(current_catalog(), older_than => '{time}')")
    lake.write(lake.main, "CALL ducklake_cleanup_old_files(current_catalog(), cleanup_all => true)")
    return lake.main


OPERATIONS = {create_ref: 8, create_tag: 1.5, merge: 10, update: 2.5, load_as_limited_user: 4, unmerge: 5, restore: 3,
              drop_and_undrop: 1, fold: 6, expire: 0.8}
UNDOS = unmerge, restore, drop_and_undrop
