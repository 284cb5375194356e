"""Seeded stacks of branches that write, restore and merge the same few rows, against a model of each row's changes."""

import os
import random
from dataclasses import dataclass, field

from harness import CommandError
from merge_fixture import COMPACT, FLUSH, MergeCase

FIRST = int(os.environ.get("VARVE_TEST_SEED", "1"))
COUNT = int(os.environ.get("VARVE_TEST_HISTORIES", "10"))
LENGTH = 30
JOINED = "an update has kept only its net change"


@dataclass
class Ref:
    name: str
    rows: dict  # by key; keys are never used again
    past: dict = field(default_factory=dict)  # the rows by snapshot
    last_commits: dict = field(default_factory=dict)  # by snapshot, a number that no commit up to it exceeds
    commits: list = field(default_factory=list)  # those that main lacks, as (number, {key: (before, after)})

    def net_changes(self):
        changes = {}
        for _, commit in self.commits:
            for key, (before, after) in commit.items():
                changes[key] = changes.get(key, (before,))[0], after
        return {key: change for key, change in changes.items() if change[0] != change[1]}


class History:
    def __init__(self, case, seed):
        self.case, self.rng, self.transcript = case, random.Random(seed), []
        self.numbers, self.main, self.branches = iter(range(1, 10**6)), Ref("m", {}), []
        self.row_ids = {}  # on main, by key
        self.merges = 0
        case.start("CREATE TABLE t (k INT, v INT)")
        self.insert(self.main)

    def varve(self, *arguments):
        self.transcript.append("$ varve " + " ".join(arguments))
        self.case.varve(*arguments)

    def attempt(self, *arguments):
        """False if the command is refused, because it would have to split a file."""
        try:
            self.varve(*arguments)
        except CommandError as error:
            self.transcript.append(f"-- {error.message}")
            self.case.assertIn("split", error.message)
            return False
        return True

    def sql(self, ref, statements):
        self.transcript.append(f"{ref.name}> {statements}")
        self.case.on(ref.name, statements)

    def attach(self, ref):
        self.case.attach(ref.name, f"{self.case.lake}@{ref.name}")

    def check(self, ref):
        found = self.case.on(ref.name, "SELECT k, v, rowid FROM t ORDER BY k")
        self.case.assertEqual([row[:2] for row in found], sorted(ref.rows.items()), ref.name)
        self.case.assertEqual(len({row[2] for row in found}), len(found), "row ids repeat")
        if ref is self.main:
            for key, _, row_id in found:
                self.case.assertEqual(self.row_ids.setdefault(key, row_id), row_id, f"the id of row {key}")
        head = self.case.head(ref.name)
        ref.past[head], ref.last_commits[head] = ref.rows, next(self.numbers)

    def commit(self, ref, rows):
        changes = {key: (ref.rows.get(key), rows.get(key)) for key in ref.rows.keys() | rows.keys()}
        if self.case.head(ref.name) not in ref.past:
            ref.commits.append((next(self.numbers), {key: pair for key, pair in changes.items() if len(set(pair)) > 1}))
        ref.rows = rows
        self.check(ref)

    def some_keys(self, ref):
        keys = sorted(ref.rows)[-self.rng.choice([3, 14, 100]):]
        return self.rng.sample(keys, min(len(keys), self.rng.choice([1, 1, 2, 12]))) or [0]

    def insert(self, ref):
        keys = [next(self.numbers) for _ in range(self.rng.choice([2, 14]))]
        self.sql(ref, f"INSERT INTO t SELECT unnest({keys}), 0")
        self.commit(ref, ref.rows | dict.fromkeys(keys, 0))

    def delete(self, ref):
        keys = self.some_keys(ref)
        self.sql(ref, f"DELETE FROM t WHERE k IN {keys}")
        self.commit(ref, {key: value for key, value in ref.rows.items() if key not in keys})

    def change(self, ref):
        keys, new = self.some_keys(ref), next(self.numbers)
        self.sql(ref, f"UPDATE t SET v = {new} WHERE k IN {keys}")
        self.commit(ref, {key: new if key in keys else value for key, value in ref.rows.items()})

    def restore(self, ref):
        snapshot = self.rng.choice(sorted(ref.past)[-4:])
        flags = [] if ref is self.main else [f"--ref={ref.name}"]
        if self.rng.random() > 0.3 or not self.attempt("restore", "t", f"--to={snapshot}", "--metadata-only", *flags):
            self.varve("restore", "t", f"--to={snapshot}", *flags)
        self.commit(ref, ref.past[snapshot])

    def maintain(self, ref):
        self.sql(ref, self.rng.choice([FLUSH, COMPACT]))
        self.commit(ref, ref.rows)

    def branch(self, source):
        if len(self.branches) == 4:
            return
        at = self.rng.choice(sorted(source.past)[-self.rng.choice([1, 1, 3]):])
        past = {snapshot: rows for snapshot, rows in source.past.items() if snapshot <= at}
        ref = Ref(f"b{next(self.numbers)}", past[at], past,
                  dict.fromkeys(source.past, 0) if source is self.main else dict(source.last_commits))
        flags = [] if at == max(source.past) else [f"--at={at}"]
        if source is not self.main:
            ref.commits = [commit for commit in source.commits if commit[0] < source.last_commits[at]]
            flags.append(f"--from={source.name}")
        if not self.attempt("branch", "create", ref.name, *flags):
            return
        self.branches.append(ref)
        self.attach(ref)
        self.check(ref)

    def combine(self, ref, *command):
        """Main's rows with the branch's changes, or None after a conflict."""
        changes = ref.net_changes()
        has_conflict = any(self.main.rows.get(key) != before for key, (before, _) in changes.items())
        try:
            self.varve(*command)
        except CommandError as error:
            self.transcript.append(f"-- {error.message}")
            if JOINED not in error.message:
                self.case.assertTrue(has_conflict and "both sides have changed" in error.message, error.message)
            return None
        self.case.assertFalse(has_conflict, "a conflict was not found")
        rows = self.main.rows | {key: after for key, (_, after) in changes.items()}
        return {key: value for key, value in rows.items() if value is not None}

    def merge(self, ref):
        if ref is self.main:
            return
        rows = self.combine(ref, "merge", ref.name, *self.rng.choice([[], [], ["--squash"]]))
        self.branches.remove(ref)
        self.case.duck.sql(f"DETACH {ref.name}")
        if rows is None:
            self.varve("branch", "drop", ref.name)
            return
        for other in self.branches:
            other.commits = [commit for commit in other.commits if commit[0] not in dict(ref.commits)]
        self.main.rows = rows
        self.merges += 1
        self.check(self.main)

    def update(self, ref):
        if ref is not self.main and (rows := self.combine(ref, "branch", "update", ref.name)) is not None:
            ref.rows, ref.past, ref.last_commits = rows, dict(self.main.past), dict.fromkeys(self.main.past, 0)
            self.attach(ref)
            self.check(ref)

    def run(self):
        steps = {self.insert: 3, self.delete: 3, self.change: 2, self.restore: 3, self.maintain: 1, self.branch: 5,
                 self.merge: 2, self.update: 2}
        self.branch(self.main)
        for _ in range(LENGTH):
            step, = self.rng.choices(list(steps), list(steps.values()))
            step(self.rng.choice([self.main, *self.branches, *self.branches]))
        while self.branches:
            self.merge(self.rng.choice(self.branches))
        self.case.varve("verify", "--files")


class StackHistoryTest(MergeCase):
    FLAGS = ()

    def test_each_row_is_merged_once_and_keeps_its_id(self):
        merges = 0
        for seed in range(FIRST, FIRST + COUNT):
            history = History(self, seed)
            with self.subTest(seed=seed):
                try:
                    history.run()
                except (AssertionError, CommandError) as error:
                    raise AssertionError("\n".join([*history.transcript, str(error)[:1500]])) from None
            for ref in history.branches:
                self.duck.sql(f"DETACH DATABASE IF EXISTS {ref.name}")
            merges += history.merges
        self.assertGreater(merges, 0)
