"""A consumer of table_changes gets the same changes with and without maintenance, whenever it polls."""

import itertools
import os
import random
import unittest

from harness import CommandError, Server, client_version

SEEDS = int(os.environ.get("VARVE_TEST_HISTORIES", "3"))


class Consumer:
    """A lake with a writer, and a reader that polls after each of its statements."""

    def __init__(self, server, lake, *options):
        self.writer, self.reader = server.attach(lake, *options), server.attach(lake)
        self.steps = {}  # by snapshot
        self.position = 0

    def changes(self, first, last):
        rows = self.reader.sql(f"SELECT snapshot_id, change_type, id, v FROM table_changes('t', {first}, {last})")
        return sorted((self.steps.get(snapshot, -1), *change) for snapshot, *change in rows)

    def run(self, step, statement):
        ((snapshot,),) = self.writer.sql(f"{statement}; SELECT id::BIGINT FROM last_committed_snapshot()")
        self.steps.setdefault(snapshot, step)
        first, self.position = self.position + 1, max(snapshot, self.position)
        return self.changes(first, self.position) if first <= self.position else []


def draw_statement(rng, step):
    size = rng.choice([3, 40])  # inlined, or in a file
    some = f"id IN (SELECT id FROM t ORDER BY hash(id, {step}) LIMIT {size})"
    return rng.choice([f"INSERT INTO t SELECT {step} * 1000 + range, 0 FROM range({2 * size})",
                       f"DELETE FROM t WHERE {some}", f"UPDATE t SET v = {step} WHERE {some}"])


class ChangeFeedTest(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(Server())

    def folded_table(self, *options):
        lake = Consumer(self.server, "lake", *options)
        lake.run(0, "CREATE TABLE t AS SELECT range AS id, 0 AS v FROM range(150); CREATE TABLE other (i INT);"
                    "INSERT INTO t SELECT range, 0 FROM range(150, 300)")
        self.server.varve("maintenance", "apply")
        return lake

    def test_random_writers(self):
        for seed in range(SEEDS):
            rng = random.Random(seed)
            plain, maintained = Consumer(self.server, f"plain{seed}"), Consumer(self.server, f"maintained{seed}")
            statement = "CREATE TABLE t AS SELECT range AS id, 0 AS v FROM range(400)"
            for step in range(1, 20):
                self.assertEqual(maintained.run(step, statement), plain.run(step, statement), (seed, statement))
                if rng.random() < 0.4:
                    self.server.varve("maintenance", "apply", lake=f"maintained{seed}")
                statement = draw_statement(rng, step)
            self.assertEqual(maintained.changes(1, maintained.position), plain.changes(1, plain.position), seed)
            self.server.varve("verify", "--read-files", lake=f"maintained{seed}")
            for shell in plain.writer, plain.reader, maintained.writer, maintained.reader:
                shell.close()

    def test_deletes_that_have_expired_with_the_snapshot_before_them_are_refused(self):
        expiries = {"client": lambda lake, name: lake.writer.sql(
                        "CALL ducklake_expire_snapshots('lake', versions => [0, 1])"),
                    "server": lambda lake, name: self.server.varve("gc", "apply", "--keep-last=2", lake=name)}
        sizes = (5, 2), (100, 2), (100, 30), (100, 100)
        for (who, expire), (rows, changed) in itertools.product(expiries.items(), sizes):
            with self.subTest(who=who, rows=rows, changed=changed):
                name = f"{who}_{rows}_{changed}"
                lake = Consumer(self.server, name)
                lake.run(1, f"CREATE TABLE t AS SELECT range AS id, 0 AS v FROM range({rows})")
                self.assertEqual(len(lake.run(2, f"UPDATE t SET v = 1 WHERE id < {changed}")), 2 * changed)
                later = lake.run(3, "DELETE FROM t WHERE id = 0")
                expire(lake, name)
                self.server.varve("maintenance", "apply", lake=name)
                for last in 2, 3:
                    self.assertRaisesRegex(CommandError, "snapshot 2 has deleted have expired", lake.changes, 2, last)
                self.assertEqual(lake.changes(3, 3), later)
                self.server.varve("pin", "cursor", "--at=2", "--for=1h", lake=name)
                self.assertEqual([change for change in lake.changes(2, 3) if change[0] == 3], later)
                lake.writer.close()
                lake.reader.close()

    def test_a_range_may_begin_with_the_oldest_snapshot_if_that_has_only_inserted(self):
        lake = Consumer(self.server, "lake")
        lake.run(1, "CREATE TABLE t (id INT, v INT); CREATE TABLE other AS FROM range(100)")
        changes = lake.run(2, "BEGIN; INSERT INTO t SELECT range, 0 FROM range(100); DELETE FROM other; COMMIT")
        self.server.varve("gc", "apply", "--keep-last=1")
        self.assertEqual(lake.changes(3, 3), changes)

    def test_changes_of_a_folded_file_can_be_filtered_as_the_manual_says(self):
        lake = self.folded_table()
        lake.run(1, "UPDATE t SET v = 1 WHERE id >= 280")
        changes = f"table_changes('t', {lake.position}, {lake.position})"
        lake.reader.sql(f"CREATE TEMP TABLE copied AS FROM {changes}")
        unpushed = "SET disabled_optimizers = 'filter_pushdown,join_filter_pushdown';"
        for before, source in ("", "copied"), (unpushed, changes):
            for condition, rows in ("id = 290", 1), (f"snapshot_id = {lake.position}", 20):
                found = lake.reader.sql(f"{before} SELECT change_type, count(*) FROM {source} WHERE {condition} "
                                        "GROUP BY ALL ORDER BY ALL")
                self.assertEqual(found, [("update_postimage", rows), ("update_preimage", rows)])

    def test_a_transaction_that_changes_rows_twice_is_listed_once_or_refused(self):
        def listed(kind, ids, v):
            return [(-1, kind, i, v) for i in ids]

        cases = {
            "UPDATE t SET v = 1 WHERE id < 60; DELETE FROM t WHERE id < 30":
                listed("delete", range(30), 0) + listed("update_postimage", range(30, 60), 1)
                + listed("update_preimage", range(30, 60), 0),
            "INSERT INTO t SELECT range, 1 FROM range(100, 200); DELETE FROM t WHERE id >= 150":
                listed("insert", range(100, 150), 1),
            "DELETE FROM t WHERE id < 50; DELETE FROM t": listed("delete", range(80), 0)}
        for number, (steps, changes) in enumerate(cases.items()):
            with self.subTest(steps):
                lake = Consumer(self.server, f"lake{number}")
                lake.writer.sql("CREATE TABLE t AS SELECT range AS id, 0 AS v FROM range(100);"
                                f"DELETE FROM t WHERE id >= 80; BEGIN; {steps}; COMMIT; INSERT INTO t VALUES (500, 0)")
                if client_version() < (2, 0):
                    self.assertRaisesRegex(CommandError, "snapshot 3 has .* changes from 4", lake.changes, 2, 4)
                else:
                    self.assertEqual(lake.changes(3, 3), changes)
                self.assertEqual(lake.changes(2, 2), listed("delete", range(80, 100), 0))
                self.assertEqual(lake.changes(4, 4), listed("insert", [500], 0))

    def test_a_drop_that_duckdb_would_list_wrongly_is_refused(self):
        lake = self.folded_table()
        deleted = lake.run(1, "DELETE FROM t WHERE id = 7")
        drop = lake.position + 1
        lake.writer.sql("DROP TABLE t")
        self.server.varve("undrop", "t")
        rows = [(-1, kind, i, 0) for kind in ("delete", "insert") for i in range(300) if i != 7]
        inserted = [(step, "insert", i, 0) for step, ids in ((-1, range(150)), (0, range(150, 300))) for i in ids]
        for first, earlier in (0, inserted + deleted), (drop - 1, deleted), (drop, []):
            if client_version() >= (2, 0):
                self.assertEqual(lake.changes(first, drop + 1), sorted(earlier + rows))
            else:
                self.assertRaisesRegex(CommandError, f"changes from {drop + 1}", lake.changes, first, drop + 1)
        self.assertEqual(lake.changes(drop - 1, drop - 1), deleted)
        self.assertEqual(lake.changes(drop + 1, drop + 1), [(-1, "insert", i, 0) for i in range(300) if i != 7])

        lake.writer.sql("DROP TABLE t")  # now without inlined deletes
        self.server.varve("undrop", "t")
        kinds = [kind for _, kind, *_ in lake.changes(drop + 2, drop + 3)]
        self.assertEqual(kinds, ["delete"] * 299 + ["insert"] * 299)

    def test_a_delete_that_another_commit_overtakes_has_its_own_snapshot(self):
        lake = self.folded_table("ENCRYPTED")
        self.assertEqual(lake.run(1, "DELETE FROM t WHERE id < 15"), [(1, "delete", i, 0) for i in range(15)])
        lake.writer.sql("BEGIN; DELETE FROM t WHERE id < 30")
        ((lake.position,),) = lake.reader.sql("INSERT INTO other VALUES (1); SELECT id::BIGINT FROM current_snapshot()")
        self.assertEqual(lake.run(2, "COMMIT"), [(2, "delete", i, 0) for i in range(15, 30)])
        self.assertEqual(lake.reader.sql(f"SELECT min(id) FROM t AT (VERSION => {lake.position - 1})"), [(15,)])
        self.server.varve("verify", "--read-files")

    def test_the_files_of_the_client_are_scheduled_and_the_commit_can_be_retracted(self):
        lake = self.folded_table()
        lake.run(1, "UPDATE t SET v = 1 WHERE id < 15")
        self.server.varve("retract", lake.position)
        lake.run(2, "DELETE FROM t WHERE id < 20")
        lake.writer.sql("CALL ducklake_cleanup_old_files('lake', cleanup_all => true)")
        self.assertEqual(lake.reader.sql("SELECT count(id % 2), max(v) FROM t"), [(280, 0)])
        self.assertEqual(len(self.server.files()), 2)

    def test_deletes_from_a_branch_have_the_snapshots_of_main(self):
        lake = self.folded_table()
        self.server.varve("branch", "create", "b")
        self.server.attach("lake@b").sql("DELETE FROM t WHERE id < 15")
        lake.writer.sql("INSERT INTO other VALUES (1)")
        self.server.varve("merge", "b")
        ((last,),) = lake.reader.sql("SELECT id::BIGINT FROM current_snapshot()")
        lake.steps[last] = 1
        self.assertEqual(lake.changes(lake.position + 1, last), [(1, "delete", i, 0) for i in range(15)])
        self.server.varve("verify", "--read-files")
