"""A table's Iceberg history only grows, and an incremental reader gets exactly the appended rows, or an error."""

import collections
import itertools
import json
import shutil
import signal
import subprocess
import threading
import unittest
import urllib.request
from concurrent.futures import ThreadPoolExecutor

from harness import Server, iceberg
from merge_fixture import COMPACT, EXPIRE, FLUSH

REWRITE = "CALL ducklake_rewrite_data_files('lake', delete_threshold => 0.01);"
CLEAN_UP = "CALL ducklake_cleanup_old_files('lake', cleanup_all => true);"


class IcebergHistoryTest(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(Server(iceberg.SERVE_FLAG, "--maintain"))
        self.duck = self.server.attach()
        self.server.varve("maintenance", "pause")
        self.keys = itertools.count()
        self.duck.sql("CREATE TABLE t (i BIGINT)")
        self.append(20)

    def append(self, *counts):
        """One commit for each. Returns the rows."""
        rows = []
        for count in counts:
            keys = list(itertools.islice(self.keys, count))
            self.duck.sql(f"INSERT INTO t FROM range({keys[0]}, {keys[-1] + 1})")
            rows += keys
        return rows

    def load(self):
        self.engine = iceberg.pyiceberg(self.server)
        self.engine.load("main", "t")
        self.assertCountEqual([(row["i"],) for row in self.engine.rows()], self.duck.sql("FROM t"))
        return self.engine.history()

    def load_more(self, earlier):
        """Returns the operations since `earlier`, which becomes the new history."""
        history = self.load()
        self.assertEqual([one["id"] for one in history[:len(earlier)]], [one["id"] for one in earlier])
        self.assertEqual([one["parent"] for one in history[1:]], [one["id"] for one in history[:-1]])
        operations = [one["operation"] for one in history[len(earlier):]]
        earlier[:] = history
        return operations

    def appended(self, after):
        return sorted(row["i"] for row in self.engine.appended(after))

    def test_each_change_has_its_operation(self):
        history = self.load()
        for change, operation in (("INSERT INTO t VALUES (-1)", "append"), (FLUSH, "replace"), (COMPACT, "replace"),
                                  ("DELETE FROM t WHERE i = 1", "delete"), (REWRITE, "replace"),
                                  ("UPDATE t SET i = -2 WHERE i = 2", "overwrite"),
                                  ("CREATE TABLE other AS FROM range(20);" + EXPIRE, None),
                                  ("DELETE FROM t", "delete")):
            with self.subTest(change):
                self.duck.sql(change)
                self.assertEqual(self.load_more(history), [operation] if operation else [])

    def test_appends_arrive_once_across_folds_expiry_and_a_crash(self):
        history = self.load()
        for maintenance in "", "fold", FLUSH + COMPACT, FLUSH + COMPACT + EXPIRE + CLEAN_UP, "crash":
            with self.subTest(maintenance):
                last, rows = history[-1]["id"], self.append(20, 1, 30, 2)
                if maintenance == "fold":
                    self.server.varve("maintenance", "apply", "main.t")
                elif maintenance == "crash":
                    self.server.stop(signal.SIGKILL)
                    self.server.start()
                    self.duck = self.server.attach()
                else:
                    self.duck.sql(maintenance + "SELECT 1")
                rows += self.append(1, 20)
                self.assertLessEqual(set(self.load_more(history)), {"append", "replace"})
                self.assertEqual(self.appended(last), rows)
        self.assertEqual(len(self.engine.rows(snapshot=history[1]["id"])), 20)

    def test_many_appends_share_manifests_and_steps(self):
        history = self.load()
        last, rows = history[-1]["id"], self.append(*[1] * 110)
        self.load_more(history)
        self.assertEqual(self.appended(last), rows)
        self.assertFalse(history[1]["is_logged"])
        self.append(1, 1, 1)
        self.assertIn("replace", self.load_more(history))
        self.assertLess(self.engine.planned_files(), 10)

    def test_appends_that_a_fold_has_mixed_with_deletes_are_an_error(self):
        last = self.load()[-1]["id"]
        self.append(20)
        self.duck.sql("DELETE FROM t WHERE i = 1")
        self.append(20)
        self.server.varve("maintenance", "apply", "main.t")
        self.load()
        self.assertRaisesRegex(iceberg.ReaderError, "ancestor", self.appended, last)

    def test_a_delete_that_has_left_no_trace_is_no_append(self):
        last = self.load()[-1]["id"]
        self.duck.sql("DELETE FROM t")
        self.append(20)
        self.duck.sql(EXPIRE)
        self.assertEqual(self.load()[-1]["operation"], "overwrite")
        self.assertRaisesRegex(iceberg.ReaderError, "ancestor", self.appended, last)

    def test_an_expired_append_whose_rows_were_all_updated_is_an_error(self):
        last = self.load()[-1]["id"]
        self.append(2)
        self.duck.sql("UPDATE t SET i = -i")
        self.server.varve("expire", str(last + 1))
        self.load()
        self.assertRaisesRegex(iceberg.ReaderError, "ancestor", self.appended, last)

    def test_appended_rows_that_only_expired_snapshots_had_are_an_error(self):
        for rewrite, (count, deleted) in itertools.product(("", REWRITE), ((2, 2), (2, 1), (20, 20), (40, 20))):
            last = self.load()[-1]["id"]
            rows = self.append(count)
            self.duck.sql(f"DELETE FROM t WHERE i IN {rows[:deleted]};" + rewrite + EXPIRE)
            self.append(1)
            self.load()
            self.assertRaisesRegex(iceberg.ReaderError, "ancestor", self.appended, last)

    def test_appends_arrive_across_a_flush_a_compaction_and_expiry(self):
        for maintenance in FLUSH, COMPACT, FLUSH + COMPACT:
            last = self.load()[-1]["id"]
            rows = self.append(2, 20, 3)
            self.duck.sql(maintenance + EXPIRE)
            self.load()
            self.assertEqual(self.appended(last), rows)

    def test_a_lake_with_the_name_of_a_dropped_one_shares_no_id(self):
        self.append(2)
        known = set()
        for _ in range(3):
            ids = {one["id"] for one in self.load()}
            self.assertFalse(ids & known)
            known |= ids
            self.duck.close()
            subprocess.run(["psql", self.server.conninfo("postgres"), "-qc", "DROP DATABASE lake"], check=True)
            self.duck = self.server.attach()
            self.duck.sql("CREATE TABLE t (i BIGINT)")
            self.append(20, 20, 2)

    def test_travel_by_time_begins_after_a_delete_whose_snapshot_is_not_known(self):
        last = self.load()[-1]["id"]
        self.duck.sql(f"DELETE FROM t; CALL ducklake_expire_snapshots('lake', versions => [{last}]);"
                      "CREATE TABLE other (i INT)")
        self.assertEqual([one["lake"] for one in self.load() if one["is_logged"]], [last + 2])

    def test_ducklakes_id_of_an_append_has_the_files_of_the_lake(self):
        self.append(20)
        last = self.load()[-1]["id"]
        rows = self.append(20)
        self.duck.sql(COMPACT)
        history = self.load()
        self.assertEqual([one["operation"] for one in history[-2:]], ["append", "replace"])
        self.assertEqual((history[-1]["id"], self.engine.planned_files(), self.appended(last)), (last + 1, 1, rows))

    def test_a_retraction_removes_the_snapshots_that_it_has_changed(self):
        self.duck.sql("UPDATE t SET i = -1 - i")
        self.append(20)
        before = self.load()
        self.server.varve("retract", before[-2]["id"])
        after = self.load()
        self.assertEqual([one["id"] for one in after], [one["id"] for one in before[:-2]] + [before[-1]["id"] + 1])
        for start in before:
            self.assertRaisesRegex(iceberg.ReaderError, "ancestor", self.appended, start["id"])

    def test_no_id_comes_twice_after_the_derived_files_are_lost(self):
        seen = {one["id"] for one in self.load()}
        for count in 0, 0, 1, 20:
            shutil.rmtree(self.server.data_path() / "main/t/_iceberg")
            self.append(*[count] * bool(count))
            (only,) = self.load()
            self.assertNotIn(only["id"], seen)
            seen.add(only["id"])

    def test_a_branch_that_starts_again_gives_no_id_another_meaning(self):
        self.server.varve("branch", "create", "b")
        for again in ("update", "b"), ("create", "b", "--replace"):
            self.server.attach("lake@b").sql("INSERT INTO t FROM range(-20, 0)")
            self.engine = iceberg.pyiceberg(self.server, "lake@b")
            known = self.engine.load("main", "t")
            self.append(20, 20, 20)
            self.server.varve("branch", *again)
            self.assertEqual(set(self.engine.load("main", "t")) & set(known), set())
            self.assertRaisesRegex(iceberg.ReaderError, "ancestor", self.appended, known[-1])

    def test_a_tag_that_is_made_again_gives_no_id_another_meaning(self):
        self.append(20, 20)
        seen = set()
        for change in ("retract", "3"), ("restore", "t", "--to=2"), ("verify",), ("verify",):
            self.server.varve("tag", "create", "g")
            ids = set(iceberg.pyiceberg(self.server, "lake@g").load("main", "t"))
            self.assertEqual(ids & seen, set())
            seen |= ids
            self.server.varve("tag", "drop", "g")
            self.server.varve(*change)

    def test_tables_that_swap_names_share_no_id(self):
        self.duck.sql("CREATE TABLE u AS FROM t; BEGIN; INSERT INTO t VALUES (-1); INSERT INTO u VALUES (-2); COMMIT")
        iceberg.pyiceberg(self.server).load("main", "u")
        known = self.load()[-1]["id"]
        self.duck.sql("ALTER TABLE t RENAME TO old; ALTER TABLE u RENAME TO t")
        self.load()
        self.assertRaisesRegex(iceberg.ReaderError, "ancestor", self.appended, known)
        self.assertIn(known, self.engine.load("main", "old"))

    def load_beside(self, sql):
        """The metadata that three engines get while `sql` runs 30 times."""
        root, done, loaded = f"{iceberg.catalog_uri(self.server)}/v1", threading.Event(), []

        def get(path):
            with urllib.request.urlopen(f"{root}/{path}") as answer:
                return json.load(answer)

        def load():
            path = get("config")["overrides"]["prefix"] + "/namespaces/main/tables/t"
            while not done.is_set():
                loaded.append(get(path)["metadata"])

        with ThreadPoolExecutor() as pool:
            loads = [pool.submit(load) for _ in range(3)]
            try:
                for _ in range(30):
                    self.duck.sql(sql)
            finally:
                done.set()
        for each in loads:
            each.result()
        return loaded

    def test_loads_during_a_swap_give_no_id_to_both_tables(self):
        self.duck.sql("CREATE TABLE u AS FROM t")
        owners = collections.defaultdict(set)
        for metadata in self.load_beside(
                "BEGIN; INSERT INTO t VALUES (1); INSERT INTO u VALUES (2); COMMIT; BEGIN;"
                "ALTER TABLE t RENAME TO x; ALTER TABLE u RENAME TO t; ALTER TABLE x RENAME TO u; COMMIT"):
            for snapshot in metadata["snapshots"]:
                owners[snapshot["snapshot-id"]].add(metadata["table-uuid"])
        self.assertEqual({len(tables) for tables in owners.values()}, {1})

    def test_a_load_beside_a_rebuild_gets_one_of_the_tables(self):
        loaded = self.load_beside("CREATE OR REPLACE TABLE t AS FROM t")
        self.assertEqual({metadata["snapshots"][-1]["summary"]["total-records"] for metadata in loaded}, {"20"})

    def test_corrected_statistics_reach_the_manifests(self):
        for bound, found in ("5", 0), ("19", 1):
            self.server.stop()
            self.server.varve("sql", "-c", f"UPDATE ducklake_file_column_stats SET max_value = '{bound}'")
            self.server.start()
            self.duck = self.server.attach()
            history = self.load()
            self.assertEqual(len(self.engine.rows(where="i = 10")), found)
        self.assertEqual([one["operation"] for one in history], ["append", "append", "replace"])

    def test_a_first_load_writes_few_files(self):
        self.append(*[100] * 20)
        for remainder in range(9):
            self.duck.sql(f"DELETE FROM t WHERE i % 10 = {remainder}")
        self.assertEqual(len(self.load()), 10)
        self.assertLess(len(list(self.server.data_path().glob("main/t/_iceberg/*"))), 50)
