"""Seeded stacks of branches that drop and undrop one table. A merge may be refused, but never loses a change."""

import itertools
import os
import random
from dataclasses import dataclass

from harness import CommandError
from merge_fixture import MergeCase

FIRST = int(os.environ.get("VARVE_TEST_SEED", "1"))
COUNT = int(os.environ.get("VARVE_TEST_HISTORIES", "10"))
LENGTH = 16
CONFLICT = "both sides|an update has kept only|which was merged"


@dataclass
class Ref:
    rows: frozenset = frozenset()  # when it last had the table
    deleted: frozenset = frozenset()
    doubtful: frozenset = frozenset()  # deleted by a branch whose drop was merged
    has_table: bool = True


class StackedDropsTest(MergeCase):
    """A step is a ref's name, a verb and its arguments. Main is `m`."""

    FLAGS = ()

    def begin(self):
        self.start("CREATE TABLE t AS FROM range(40) r(i)")
        self.refs, self.keys, self.steps = {"m": Ref(frozenset(range(40)))}, itertools.count(40), []

    def sql(self, name, statements):
        if name == "m":
            return self.on("m", statements)
        self.attach("b", f"{self.lake}@{name}")
        rows = self.on("b", statements)
        self.duck.sql("DETACH b")
        return rows

    def observe(self, name, *others):
        """Checks that the ref has its own changes, and those of the others."""
        ref = self.refs[name]
        sides = [ref, *others]
        deleted, rows = (frozenset().union(*(getattr(side, part) for side in sides)) for part in ("deleted", "rows"))
        ref.doubtful = deleted.union(*(side.doubtful for side in sides))
        if not self.sql(name, "SHOW TABLES"):
            ref.has_table = False
            if name != "m":  # an update starts from main's table
                ref.rows, ref.deleted = self.refs["m"].rows, self.refs["m"].deleted
            return
        found = [i for i, in self.sql(name, "FROM t")]
        if others and not (ref if name != "m" else others[0]).has_table:
            rows, deleted = self.refs["m"].rows, self.refs["m"].deleted
        faults = {"lost": rows - ref.doubtful - set(found), "back": deleted & set(found),
                  "doubled": len(found) - len(set(found))}
        self.assertFalse(any(faults.values()), f"{faults} after {', '.join(self.steps)}")
        ref.rows, ref.deleted, ref.has_table = frozenset(found), deleted, True

    def take(self, step):
        """False if it is refused."""
        self.steps.append(step)
        name, verb, *arguments = step.split()
        ref = self.refs[name]
        if verb == "insert":
            keys = list(itertools.islice(self.keys, int(arguments[0])))
            self.sql(name, f"INSERT INTO t SELECT unnest({keys})")
            ref.rows |= set(keys)
        elif verb == "delete":
            key = sorted(ref.rows)[-int(arguments[0])]
            self.sql(name, f"DELETE FROM t WHERE i = {key}")
            ref.rows, ref.deleted = ref.rows - {key}, ref.deleted | {key}
        elif verb == "drop":
            self.sql(name, "DROP TABLE t")
            ref.has_table = False
        elif verb == "undrop":
            self.varve("undrop", "t", *[f"--ref={name}"] * (name != "m"))
            self.observe(name)
        elif verb == "branch":
            self.varve("branch", "create", arguments[0], *[f"--from={name}"] * (name != "m"))
            self.refs[arguments[0]] = Ref(**vars(ref))
        else:
            return self.combine(name, verb, arguments)
        return True

    def combine(self, name, verb, flags):
        try:
            self.varve(*["branch"] * (verb == "update"), verb, name, *flags)
        except CommandError as error:
            self.assertRegex(error.message, CONFLICT, ", ".join(self.steps))
            self.steps.pop()
            return False
        if verb == "update":
            self.observe(name, self.refs["m"])
        else:
            self.observe("m", self.refs.pop(name))
        return True

    def draw(self, rng):
        name = rng.choice(list(self.refs))
        steps = [f"branch b{len(self.steps)}"] * (len(self.refs) < 4) * (1 if name == "m" else 2)
        if self.refs[name].has_table:
            steps += [f"insert {rng.choice([2, 14])}", f"delete {rng.randint(1, 20)}", "drop", "drop"]
        else:
            steps += ["undrop", "undrop"]
        if name != "m" and len(self.refs) > 2:
            steps += ["merge", rng.choice(["merge --squash", "update"])]
        return f"{name} {rng.choice(steps)}"

    def test_changes_before_the_same_drop_on_both_sides_come_with_a_relative(self):
        for end in "c merge", "c update, c merge":
            self.begin()
            for step in f"m branch a, a insert 14, a delete 20, a branch c, a drop, m drop, a merge, m undrop, {end}" \
                    .split(", "):
                self.assertTrue(self.take(step), step)
            self.assertEqual(len(self.refs["m"].rows), 53)

    def test_an_update_keeps_the_shared_steps_before_a_drop_that_was_taken_back(self):
        for rows, order in itertools.product((2, 14), ("c merge, a merge", "a merge, c merge")):
            self.begin()
            for step in (f"m branch a, a insert {rows}, a delete 20, a branch c, a delete 1, a drop, a undrop, "
                         f"a insert 2, m delete 40, m insert 14, a update, {order}").split(", "):
                self.assertTrue(self.take(step), step)
            self.assertEqual(len(self.refs["m"].rows), 53 + rows)
            self.varve("verify", "--files")

    def test_random_stacks(self):
        merges = 0
        for seed in range(FIRST, FIRST + COUNT):
            with self.subTest(seed=seed):
                rng = random.Random(seed)
                self.begin()
                self.take("m branch a")
                self.take(rng.choice(["a insert 2", "a insert 14", "a delete 20"]))
                for _ in range(LENGTH):
                    self.take(self.draw(rng))
                for name in list(self.refs)[1:]:
                    if not self.refs["m"].has_table and rng.random() < 0.7:
                        self.take("m undrop")
                    merges += self.take(f"{name} merge")
                self.varve("verify", "--files")
        self.assertGreater(merges, 0)
