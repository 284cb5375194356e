"""A table returns to a snapshot inside a merged or flushed file, from the files and rows that this replaced."""

import os
import random
import threading
import unittest
import urllib.request
import uuid

from fixture import varve
from operated import OperationTest
from past_test import QUEUE, PastTest

RESTORE = "restore", "main.t", "--metadata-only"  # the model's files are no Parquet


class RestoreTest(PastTest):
    def restore(self, snapshot, ref=None):
        client = self.client.on(ref)
        self.must(*RESTORE, f"--to={snapshot}", self.flag, *[f"--ref={ref}"] * bool(ref))
        self.assertEqual(self.rows.setdefault(client.head(), client.read()), self.rows[snapshot])

    def assert_sound(self):
        self.client.clean_up()
        self.assert_past()
        self.must("verify", "--files", self.flag)

    def merge_files(self, client=None):
        """Snapshots 2 to 4 have one file each."""
        for _ in range(3):
            self.do("insert", 10, client=client)
        self.do("merge", client=client)

    def test_replaced_files_leave_the_deletion_queue(self):
        self.merge_files()
        self.restore(3)
        self.assertEqual(len(self.client.query(QUEUE)), 1)
        self.assertEqual(self.client.query("SELECT min_value FROM ducklake_file_column_stats JOIN ducklake_data_file"
                                           " USING (data_file_id) WHERE end_snapshot IS NULL ORDER BY 1"),
                         [("0",), ("10",)])
        self.assert_sound()

    def test_a_restored_file_serves_an_earlier_snapshot_too(self):
        self.merge_files()
        self.restore(3)
        self.client.clean_up()
        self.must("excise", "apply", self.flag)
        self.restore(2)
        self.assert_sound()

    def test_the_rows_of_other_files_stay_in_the_queue(self):
        self.merge_files()
        first = min(self.client.query(QUEUE))
        self.client.query(f"INSERT INTO ducklake_files_scheduled_for_deletion VALUES ({first[0]}, 'x', true, now())")
        self.restore(2)
        self.assertEqual(self.client.query("SELECT path FROM ducklake_files_scheduled_for_deletion"
                                           f" WHERE data_file_id = {first[0]}"), [("x",)])

    def test_repeated_deletes(self):
        self.do("insert", 10)
        snapshots = [self.do("delete", [value], how) for value, how in enumerate(["parquet", "inlined"] * 2)]
        self.do("flush")
        for snapshot in snapshots:
            self.restore(snapshot)
        self.assert_sound()

    def test_flushed_rows_return_to_their_dropped_table(self):
        self.do("insert", 3, inlined=True)
        self.do("alter")
        between = self.do("delete", [0])
        self.do("delete", [1])
        self.do("insert", 3, inlined=True)
        self.do("flush")
        version = "SELECT max(schema_version) FROM ducklake_snapshot"
        before = self.client.query(version)
        self.restore(between)
        self.assertGreater(self.client.query(version), before)
        self.do("flush")
        self.assert_sound()

    def test_a_snapshot_whose_files_are_gone_is_refused(self):
        self.merge_files()
        self.client.clean_up()
        done = varve(*RESTORE, "--to=3", self.flag)
        self.assertEqual(done.returncode, 11, done)
        self.assertRegex(done.stderr, "can be restored to 4 or a later one")

    def test_a_file_that_an_interrupted_clean_up_has_deleted_from_a_bucket_is_gone(self):
        OperationTest.start_s3(self)
        self.restart()
        self.merge_files()
        queued = "scan", "files_scheduled_for_deletion", "--columns=data_file_id,path", "--format=csv", self.flag
        self.must("relocate", "s3://bucket/data/", "--skip-check", self.flag)
        queue = self.must(*queued)
        first = min(queue.splitlines()[1:]).partition(",")[2]
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        opener.open(urllib.request.Request(f"{os.environ['AWS_ENDPOINT_URL']}/bucket/data/{first}", b"x",
                                           method="PUT")).close()
        done = varve(*RESTORE, "--to=3", self.flag)
        self.assertEqual(done.returncode, 11, done)
        self.assertIn("can be restored to 4", done.stderr)
        self.assertEqual(self.must(*queued), queue)
        self.restore(2)

    def test_a_clean_up_under_way_keeps_its_files(self):
        self.merge_files()
        outcome = []
        restore = threading.Thread(target=lambda: outcome.append(varve(*RESTORE, "--to=3", self.flag)))
        with self.client.cleaning_up():
            restore.start()
            restore.join(1)
        restore.join()
        self.assertEqual(outcome[0].returncode, 11, outcome)
        # The restore misses the files when it plans, or else when it commits.
        self.assertRegex(outcome[0].stderr, "can be restored to 4|is no longer in storage")
        self.assert_sound()

    def test_a_branch_restores_from_the_files_that_it_replaced(self):
        self.must("branch", "create", "b", self.flag)
        self.merge_files(self.client.on("b"))
        self.restore(3, "b")
        self.must("merge", "b", self.flag)
        self.assert_sound()

    def test_random_histories(self):
        seed = int(os.environ.get("VARVE_TEST_SEED") or random.randrange(10**6))
        print("seed", seed)
        rng = random.Random(seed)
        self.do("insert", 10)
        steps = {"insert": 8, "delete": 6, "merge": 3, "flush": 2, "restore": 3}
        for step in rng.choices(list(steps), list(steps.values()), k=30):
            if step == "insert":
                self.do(step, rng.randint(3, 6), inlined=rng.random() < 0.5)
            elif step == "delete":
                self.do(step, rng.sample(self.client.read() + [-1, -2], 2), rng.choice(["parquet", "inlined"]))
            elif step == "restore":
                self.restore(rng.choice(sorted(self.rows)))
            else:
                self.do(step)
        self.assert_sound()


class SchemaRestoreTest(PastTest):
    def create_schema(self):
        client = self.client
        with client.commit('created_schema:"s"', alters=True, objects=1):
            client.add("schema", client.object, str(uuid.uuid4()), client.snapshot, None, "s", "s/", True)

    def drop_schema(self):
        (schema,), = self.schemas()
        with self.client.commit(f"dropped_schema:{schema}", alters=True):
            self.client.batch.append(f"UPDATE ducklake_schema SET end_snapshot = {self.client.snapshot}"
                                     f" WHERE schema_id = {schema}")

    def schemas(self):
        return self.client.query("SELECT schema_id FROM ducklake_schema WHERE schema_name = 's'"
                                 " AND end_snapshot IS NULL")

    def test_an_undropped_schema_is_the_same_one(self):
        self.create_schema()
        self.drop_schema()
        self.must("undrop", "s", self.flag)
        undropped = self.schemas()
        for scope in "--schema=s", "--all":
            self.must("restore", scope, "--to=2", self.flag)
            self.assertEqual(self.schemas(), undropped)

    def test_a_new_schema_of_that_name_is_replaced(self):
        self.create_schema()
        self.drop_schema()
        self.create_schema()
        rebuilt, = self.schemas()
        self.assertIn('this drops schema "s"', varve("restore", "--schema=s", "--to=2", self.flag).stderr)
        restored, = self.schemas()
        self.assertNotEqual(restored, rebuilt)


if __name__ == "__main__":
    unittest.main()
