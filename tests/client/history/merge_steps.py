"""Steps that merge a branch, update it from main, and undo a merge."""

import json
import random
import re
from collections import Counter

from harness import CommandError
from history import admin_steps, merging
from history.lake import Lake, Mismatch, Ref, Refused, must_refuse
from history.model import State
from history.ref_steps import pick_branch
from history.steps import NotApplicable, pick, step

# The server cannot read or copy these files (docs/branches.md, "What is refused").
UNREADABLE = "the added file .* cannot be copied|Parquet would change a value"
SAME_ROWS = "both sides have changed the (same [0-9]+ )?row"
SAME_DEFINITION = ("would be lost|main has dropped it$|both have (changed its definition|renamed it)"
                   "|main has restored an earlier type")
OF_SCHEMAS = "main has dropped its schema|main has put an object into this schema|main has taken the name"
EXPIRED = "main has expired the snapshots that it was restored from"


def preview(lake: Lake, *arguments: str) -> list[dict]:
    """The rows of a dry run, whose exit code is 1 if there are conflicts."""
    try:
        output = lake.varve(*arguments, "--dry-run", "--format=json")
    except CommandError as error:
        if error.code != 1:
            raise
        output = error.output
    return [row for row in map(json.loads, output.splitlines()) if row["object"]]


def last_paths(states: list[State]) -> dict[int, str]:
    return {i: table.path for state in states for i, table in state.tables.items()}


class Merge:
    """Of a branch with main as it is now."""

    def __init__(self, branch: Ref, rng: random.Random) -> None:
        if branch.base is None:
            raise NotApplicable
        self.branch, self.main, self.base = branch, branch.main, branch.base
        self.own = branch.model.states[branch.start + 1:]
        self.paths = last_paths([self.base, *self.own])
        self.touched = merging.touched([self.base, *self.own])
        # Where both sides have made the same change, the server is free to simplify the branch's history.
        sides = self.base, self.main.model.now, branch.model.now
        self.is_squashed = rng.random() < 0.25 or any(
            merging.are_changed_alike(*(side.tables.get(i) for side in sides)) for i in self.touched)
        self.flags = ["--squash"] * self.is_squashed
        self.left_out: set[int] = set()
        if self.touched and rng.random() < 0.25:
            self.exclude(self.paths[pick(rng, merging.conflicts(self.base, self.main.model.now, branch.model.now)
                                         or self.touched)])

    def exclude(self, path: str) -> None:
        if any(state.schemas != self.base.schemas for state in self.own):
            return  # The model does not know which schemas a table takes along.
        self.flags.append(f"--exclude={path}")
        self.left_out = {i for i, last in self.paths.items()
                         if path == last or (i in self.base.tables and self.base.tables[i].path == path)}

    def is_real(self, row: dict) -> bool:
        """Whether the model has the conflict of a row of the report."""
        reason, main = row["conflict"], self.main.model
        tables = {i for i, path in self.paths.items() if path == row["object"]}
        if re.search(UNREADABLE, reason) or re.search(EXPIRED, reason):
            return True
        if re.search(SAME_ROWS, reason):
            return bool(tables & merging.conflicts(self.base, main.now, self.branch.model.now))
        if re.search(SAME_DEFINITION, reason) or row["kind"] == "schema":
            # Main's changes count here even if it has taken them back.
            on_main = main.states[self.branch.fork:]
            return (bool(tables & merging.touched(on_main)) or self.branch.has_hidden_changes_on_main
                    or any(state.schemas != self.base.schemas for state in on_main) or row["kind"] == "schema")
        return bool(re.search(OF_SCHEMAS, reason))

    def check(self, *command: str) -> None:
        """Raises Refused if there is a conflict. Finds the tables that are left out because they are as they were."""
        report = preview(self.main, "merge", self.branch.ref_name, *self.flags)
        refused = [row for row in report if row["conflict"]]
        for row in refused:
            if not self.is_real(row):
                raise Mismatch(f"a conflict that the model does not have: {row}")
        if refused:
            with must_refuse("Nothing was changed"):
                self.main.varve(*command, *self.flags)
        if found := merging.conflicts(self.base, self.main.model.now, self.branch.model.now) - self.left_out:
            raise Mismatch(f"no conflict is reported for {sorted(self.paths[i] for i in found)}")
        unlisted = Counter(self.paths[i] for i in self.touched) - Counter(row["object"] for row in report)
        self.left_out |= {i for i in self.touched if self.paths[i] in unlisted
                          and self.base.tables.get(i) == self.branch.model.now.tables.get(i)}

    def publish(self, target: Lake) -> None:
        """Tells the model of `target` what its new snapshots must show."""
        model, source, main = target.model, self.branch.model, target.model.now
        steps = self.own[-1:] if self.is_squashed else self.own
        listed, first = target.snapshots(), model.head + 1
        model.advance(max(listed) - len(steps), main)
        model.restores.update(s - source.head + max(listed) for s in source.restores if s > self.branch.start)
        if self.is_squashed and any(s > self.branch.start for s in source.restores):
            model.restores.add(max(listed))
        for state in steps:
            model.advance(model.head + 1, merging.merge_states(self.base, main, state, self.left_out))
        model.expired |= set(range(first, model.head)) - listed  # numbers that were passed over
        model.merged_while_sorted |= source.merged_while_sorted


@step(3)
def merge_branch(lake: Lake, rng: random.Random) -> None:
    merge = Merge(pick_branch(lake, rng), rng)
    name, first = merge.branch.ref_name, lake.model.head + 1
    merge.check("merge", name)
    lake.varve("merge", name, *merge.flags)
    merge.publish(lake)
    if lake.model.head >= first:
        lake.merges[name] = (first, lake.model.head)
    else:
        lake.merges.pop(name, None)
    lake.refs.pop(name).close_shells()
    for ref in lake.refs.values():
        ref.has_hidden_changes_on_main = True
        if ref.family is merge.branch.family:
            ref.note_merge_of(merge.branch, is_whole=not merge.flags and not merge.left_out)


@step(2)
def update_branch(lake: Lake, rng: random.Random) -> None:
    merge = Merge(pick_branch(lake, rng), rng)
    branch = merge.branch
    merge.check("branch", "update", branch.ref_name)
    before = lake.varve("branch", "list", "--format=json")
    lake.varve("branch", "update", branch.ref_name, *merge.flags)
    if lake.varve("branch", "list", "--format=json") == before:
        return  # It was up to date.
    updated = Ref(lake, "branch", branch.ref_name)
    updated.family, updated.fork, updated.model = branch.family, lake.model.head, lake.model.fork(lake.model.head)
    updated.base, updated.was_updated = lake.model.now, True
    merge.publish(updated)
    updated.start = updated.model.head - len(merge.own[-1:] if merge.is_squashed else merge.own)
    lake.refs[branch.ref_name] = updated
    branch.close_shells()


@step(2)
def unmerge(lake: Lake, rng: random.Random) -> None:
    model, name = lake.model, pick(rng, lake.merges)
    first, last = lake.merges[name]
    if not {first - 1, last} <= set(model.retained()):
        raise NotApplicable
    merged, before, now, head = model.states[last], model.states[first - 1], model.now, model.head
    try:
        with admin_steps.cutting(lake):
            report = list(map(json.loads, lake.varve("unmerge", name, "--format=json").splitlines()))
    except CommandError as error:
        is_real = merging.touched([merged, now]) & merging.touched([merged, before]) or merged.schemas != before.schemas
        is_limit = re.search(f"{UNREADABLE}|{admin_steps.INLINED_TOO_WIDE}", error.message)
        if (error.code in (9, 11) and is_real) or is_limit:
            raise Refused(error.message) from error
        raise
    del lake.merges[name]
    dropped = merged.tables.keys() - now.tables.keys()  # They stay dropped.
    if found := merging.conflicts_of_undo(merged, now, before) - dropped:
        raise Mismatch(f"the merge was undone despite later changes to tables {sorted(found)}")
    if max(lake.snapshots()) == model.head + 2:  # The first has the tables that were merged by rows.
        by_rows = {row["object"] for row in report if row["action"] == "revert rows"}
        others = {i for i in last_paths([merged, before]) if i not in now.tables or now.tables[i].path not in by_rows}
        part = merging.merge_states(merged, now, before, others)
        model.advance(model.head + 1, State(now.schemas, part.tables))
    lake.committed(merging.merge_states(merged, now, before, dropped))
    if admin_steps.returns_undated_rows(lake, head):
        model.restores.update(range(head + 1, model.head + 1))
    for ref in lake.refs.values():
        ref.has_hidden_changes_on_main = True
