"""Two branches and main change one table, beside a streaming writer and the schedule of `--maintain`.

$VARVE_TEST_ROUNDS (default 10) is the number of pairs of branches. $VARVE_TEST_SEED (default 1) chooses their steps;
the moments of the writer and the schedule are not repeatable.
"""

import concurrent.futures
import itertools
import os
import random
import re
import threading
import time
import unittest
from collections import Counter

from harness import CommandError, Server

ROUNDS = int(os.environ.get("VARVE_TEST_ROUNDS", 10))
SEED = int(os.environ.get("VARVE_TEST_SEED", 1))
STREAMED = 10**9  # the writer's first id
MAINTENANCE = ["CALL ducklake_flush_inlined_data('lake')", "CALL ducklake_merge_adjacent_files('lake')",
               "CALL ducklake_rewrite_data_files('lake', delete_threshold => 0.01)", "CHECKPOINT"]
OVERTAKEN = "another transaction has|guard rule|could not serialize"
FOLDS = """FROM postgres_query('__ducklake_metadata_lake',
    $$SELECT count(*) FROM varve.maintenance_log WHERE action = 'fold'$$)"""


class Side:
    """A client and the rows that it must see. Every insert and update gives a value that no row has had."""

    def __init__(self, shell, numbers, rows=()):
        self.shell, self.numbers = shell, numbers
        self.base, self.rows = dict(rows), dict(rows)

    def commit(self, statement):
        for _ in range(20):
            try:
                return self.shell.sql(statement)
            except CommandError as error:
                if not re.search(OVERTAKEN, error.message):
                    raise
        raise AssertionError(f"{statement} was overtaken every time")

    def write(self, rng):
        kind, count = rng.choice(["insert", "delete", "update"]), rng.choice([1, 3, 15])
        if kind == "insert" or len(self.rows) < 300:
            ids = list(itertools.islice(self.numbers, count if len(self.rows) >= 300 else 150))
            self.commit(f"INSERT INTO t SELECT id, id FROM unnest({ids}) ids(id)")
            self.rows.update(zip(ids, ids))
            return
        ids, value = sorted(self.rows)[rng.randrange(len(self.rows)):][:count], next(self.numbers)
        change = "DELETE FROM t" if kind == "delete" else f"UPDATE t SET v = {value}"
        self.commit(f"{change} WHERE id IN {ids}")
        for row in ids:
            self.rows[row] = value
            if kind == "delete":
                del self.rows[row]

    def changes_in(self, rows):
        """Since this side's fork; None stands for a delete."""
        return {row: rows.get(row) for row in rows.keys() | self.base.keys() if rows.get(row) != self.base.get(row)}


class LiveMergeTest(unittest.TestCase):
    def setUp(self):
        self.rng, self.numbers = random.Random(SEED), itertools.count()
        self.server = self.enterContext(Server("--maintain"))
        self.main = Side(self.server.attach(), self.numbers)
        self.main.shell.sql("CREATE TABLE t (id BIGINT, v BIGINT); CALL set_option('expire_older_than', '20 seconds');"
                            "CALL set_option('delete_older_than', '20 seconds')")
        self.branches, self.outcomes = {}, Counter()

    def assert_rows(self, side, condition=f"id < {STREAMED}"):
        self.assertEqual(side.shell.sql(f"FROM t WHERE {condition} ORDER BY id"), sorted(side.rows.items()))
        if side.rows:
            value = self.rng.choice(sorted(side.rows.values()))
            self.assertEqual(side.shell.sql(f"SELECT min(id), count(*) FROM t WHERE v = {value}"),
                             [(min(row for row, v in side.rows.items() if v == value),
                               sum(v == value for v in side.rows.values()))])
        self.assertEqual(side.shell.sql("SELECT count(*) - count(DISTINCT rowid) FROM t"), [(0,)])

    def attach(self, name):
        self.branches[name] = Side(self.server.attach(f"lake@{name}"), self.numbers, self.main.rows)
        return self.branches[name]

    def publish(self, name, *command):
        """Returns the merged rows, or None after a conflict that the model has too."""
        branch = self.branches[name]
        changes = branch.changes_in(branch.rows)
        conflicts = changes.keys() & branch.changes_in(self.main.rows).keys()
        self.outcomes["conflict" if conflicts else command[0]] += 1
        if conflicts:
            with self.assertRaisesRegex(CommandError, "both sides have changed the (same [0-9]+ )?row"):
                self.server.varve(*command, name)
            return None
        self.server.varve(*command, name, *["--squash"] * (self.rng.random() < 0.25))
        return {row: value for row, value in (self.main.rows | changes).items() if value is not None}

    def update(self, name):
        if (rows := self.publish(name, "branch", "update")) is not None:
            self.branches[name].shell.close()
            self.attach(name).rows = rows
        self.assert_rows(self.branches[name])

    def merge(self, name):
        if (rows := self.publish(name, "merge")) is None:
            self.server.varve("branch", "drop", name)
        else:
            self.main.rows = rows
        self.branches.pop(name).shell.close()
        self.assert_rows(self.main)

    def run_round(self):
        for name in "a", "b":
            self.server.varve("branch", "create", name)
            self.attach(name)
        for _ in range(10):
            side, roll = self.rng.choice([self.main, *self.branches.values()]), self.rng.random()
            if roll < 0.05:
                self.update(self.rng.choice("ab"))
            elif roll < (0.08 if side is self.main else 0.25):  # mostly, the schedule is to find the work
                side.commit(self.rng.choice(MAINTENANCE))
            else:
                side.write(self.rng)
        for name in "a", "b":
            self.merge(name)

    def test_merges_equal_the_model(self):
        writer, stop = Side(self.server.attach(), itertools.count(STREAMED)), threading.Event()

        def stream():
            rng = random.Random(SEED)
            while not stop.wait(0.1):
                writer.write(rng)

        self.main.write(self.rng)
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            streaming = pool.submit(stream)
            try:
                for done in itertools.count():
                    if done >= ROUNDS and self.main.shell.sql(FOLDS) != [(0,)]:
                        break
                    self.assertLess(done, ROUNDS + 100, "the schedule never folds")
                    self.run_round()
            finally:
                stop.set()
            streaming.result()
        self.assert_rows(writer, f"id >= {STREAMED}")
        self.assertEqual(self.main.shell.sql("SELECT count(*) FROM t"), [(len(self.main.rows) + len(writer.rows),)])
        self.server.varve("verify", "--files")
        print(dict(self.outcomes), "folds:", self.main.shell.sql(FOLDS)[0][0])


class RestoreBesideFoldsTest(unittest.TestCase):
    def test_the_schedule_leaves_the_table_alone(self):
        """The delete makes a fold due in each partition. Every one would make the restore read its files again."""
        partitions = 60
        server = self.enterContext(Server("--maintain"))
        shell = server.attach()
        self.addCleanup(shell.close)
        shell.sql(f"""CREATE TABLE t(i INT, p INT); ALTER TABLE t SET PARTITIONED BY (p);
            INSERT INTO t SELECT range, range % {partitions} FROM range({4 * partitions});
            DELETE FROM t WHERE i < {2 * partitions}""")
        deadline = time.monotonic() + 120
        while shell.sql(FOLDS) == [(0,)]:
            self.assertLess(time.monotonic(), deadline, "the schedule never folds")
            time.sleep(0.05)
        restored = int(re.search(r"as snapshot (\d+)", server.run("restore", "t", "--to=3").stderr)[1])
        self.assertLess(restored, partitions // 2)  # each fold has a snapshot
        self.assertEqual(shell.sql("SELECT i FROM t ORDER BY i"), [(i,) for i in range(4 * partitions)])


if __name__ == "__main__":
    unittest.main()
