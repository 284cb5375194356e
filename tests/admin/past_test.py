"""A retained snapshot never changes, and a tag of it is the lake as it was then."""

import os
import random
import subprocess
import unittest

import psycopg2

from fixture import PASSWORD, LakeTest, varve
from model_client import ModelClient

QUEUE = "SELECT data_file_id FROM ducklake_files_scheduled_for_deletion"
DELETE_FILES = "SELECT begin_snapshot, end_snapshot FROM ducklake_delete_file ORDER BY 1"
SNAPSHOT_COLUMNS = """SELECT table_name, column_name FROM information_schema.columns WHERE table_schema = 'public'
    AND column_name IN ('snapshot_id', 'begin_snapshot', 'end_snapshot', 'partial_max')"""


class PastTest(LakeTest):
    ducklake_version = "1.1"

    @classmethod
    def setUpClass(cls):
        """These lakes begin empty, without the sample."""

    def setUp(self):
        super().setUp()
        self.flag = f"--catalog={self.folder}/lakes/lake"
        (self.folder / "lakes").mkdir()
        self.must("init", self.flag, f"--data-path={self.folder}/data/", f"--ducklake-version={self.ducklake_version}")
        self.start()
        self.rows = {}  # by snapshot, as first read
        self.do("create_table")

    def start(self, contents=None):
        self.server = self.serve(f"--lakes={self.folder}/lakes")
        self.client = ModelClient(self.server, self.folder / "data", contents)

    def restart(self):
        self.server.kill()
        self.start(self.client.contents)

    def do(self, step, *arguments, client=None, **options):
        client = client or self.client
        getattr(client, step)(*arguments, **options)
        self.rows.setdefault(client.head(), client.read())
        return client.head()

    def assert_past(self, client=None):
        client = client or self.client
        snapshots = [s for s, in client.query("SELECT snapshot_id FROM ducklake_snapshot") if s in self.rows]
        self.assertIn(client.head(), snapshots)
        self.assertEqual({s: client.read(s) for s in snapshots}, {s: self.rows[s] for s in snapshots})
        self.assertEqual(client.count(), len(self.rows[client.head()]))

    def tag(self, snapshot):
        self.client.query(f"CALL varve.create_tag('at{snapshot}', snapshot => {snapshot}, replace => true)")
        return self.client.on(f"at{snapshot}")

    def assert_is_lake_at(self, snapshot, client):
        self.assertEqual(client.head(), snapshot)
        self.assert_past(client)
        columns = client.query(SNAPSHOT_COLUMNS)
        later = " UNION ALL ".join(f"SELECT '{t}.{c}' FROM {t} WHERE {c} > {snapshot}" for t, c in columns)
        self.assertEqual(client.query(later) + client.query(QUEUE), [])
        (version,), = client.query("SELECT max(schema_version) FROM ducklake_snapshot")
        self.assertEqual([t for t, _ in columns if "inlined_data" in t and int(t.rpartition("_")[2]) > version], [])
        if bounds := client.bounds():
            ever = [value for s, rows in self.rows.items() if s <= snapshot for value in rows]
            self.assertEqual(bounds[:2], (min(ever), max(ever)))
            if bounds[2]:
                self.assertEqual(bounds[:2], (self.rows[snapshot][0], self.rows[snapshot][-1]))

    def assert_tags(self, *snapshots):
        for snapshot in snapshots:
            with self.subTest(snapshot=snapshot):
                self.assert_is_lake_at(snapshot, self.tag(snapshot))
                self.must("verify", "--files", f"--ref=at{snapshot}", self.flag)

    def assert_refused(self, snapshot, taggable):
        done = varve("tag", "create", "refused", f"--at={snapshot}", self.flag)
        self.assertEqual(done.returncode, 11, done)
        self.assertRegex(done.stderr, f"snapshot {snapshot} cannot be tagged: .* Snapshot {taggable} can be tagged")
        self.assert_tags(taggable)


class DeleteFileTest(PastTest):
    def setUp(self):
        super().setUp()
        self.do("insert", 20)

    def test_a_vector_ends_the_file_that_it_replaces(self):
        for value, how in enumerate(["parquet", "puffin", "puffin", "parquet"]):
            self.do("delete", [value], how)
        self.assertEqual(self.client.query(DELETE_FILES), [(3, 4), (4, 5), (5, None)])
        self.assertEqual(len(self.client.query(QUEUE)), 1)
        self.client.clean_up()
        self.assert_past()
        self.must("verify", "--files", self.flag)

    def test_a_writer_deletes_with_vectors_beside_a_pin(self):
        self.client.query(f"CREATE USER admin SUPERUSER PASSWORD '{PASSWORD}'")
        self.client.query(f"CREATE USER etl PASSWORD '{PASSWORD}'; GRANT writer ON DATABASE lake TO etl")
        writer = self.client.on(user="etl")
        for value, how in enumerate(["puffin", "inlined", "puffin", "puffin"]):
            self.must("pin", f"p{self.do('delete', [value], how, client=writer)}", self.flag)
        self.do("flush", client=writer)
        self.assert_past()

    def test_a_flush_waits_for_the_expiry_of_an_earlier_vector(self):
        for value, how in enumerate(["puffin", "inlined", "puffin"]):
            self.do("delete", [value], how)
        self.do("flush")
        self.client.clean_up()
        self.assert_past()
        self.assertEqual(len(list(self.client.folder.iterdir())), 3)
        self.must("gc", "apply", "--keep-last=1", self.flag)
        self.must("excise", "apply", self.flag)
        self.do("flush")
        self.assertEqual(self.client.inlined_deletes(99), {})
        self.assert_past()

    def test_a_delete_that_lost_its_snapshot_number_begins_with_its_commit(self):
        self.do("delete", [0])
        self.do("insert", 5)
        self.do("delete", [1], late_by=1)
        self.do("delete", [2])
        self.assertEqual(self.client.query(DELETE_FILES), [(3, 5), (5, None)])
        self.assert_past()
        self.assert_tags(3, 4, 5)

    def test_restore_and_retract_return_to_an_earlier_vector(self):
        first, second, third = (self.do("delete", [value], "puffin") for value in range(3))
        self.must("retract", third, self.flag)
        self.assertEqual(self.client.read(), self.rows[second])
        self.must("restore", "main.t", f"--to={first}", "--metadata-only", self.flag)
        self.assertEqual(self.client.read(), self.rows[first])
        self.assertEqual(self.client.read(second), self.rows[second])

    def test_vectors_of_a_branch_are_merged_with_their_past(self):
        self.do("delete", [0], "puffin")
        self.must("branch", "create", "b", self.flag)
        for value in (1, 2):
            self.do("delete", [value], "puffin", client=self.client.on("b"))
        self.must("merge", "b", self.flag)
        self.client.clean_up()
        self.assert_past()

    def test_a_delete_file_with_a_successor_cannot_be_erased(self):
        for value in (0, 1):
            self.do("delete", [value], "puffin")
        for begin in (3, 4):
            self.assertRaisesRegex(psycopg2.Error, "visible-row-erased", self.client.query,
                                   f"DELETE FROM ducklake_delete_file WHERE begin_snapshot = {begin}")


class TagTest(PastTest):
    def merge_files(self, count=3, client=None):
        for _ in range(count):
            self.do("insert", 10, client=client)
        return self.do("merge", client=client)

    def test_random_histories(self):
        seed = int(os.environ.get("VARVE_TEST_SEED") or random.randrange(10**6))
        print("seed", seed)
        rng = random.Random(seed)
        self.do("insert", 10)
        steps = {"insert": 8, "delete": 6, "merge": 3, "flush": 2, "alter": 1, "create_table": 1}
        for step in rng.choices(list(steps), list(steps.values()), k=24):
            if step == "insert":
                self.do(step, rng.randint(3, 6), inlined=rng.random() < 0.5)
            elif step == "delete":
                values = rng.sample(self.client.read() + [-1, -2], 2)
                self.do(step, values, rng.choice(["parquet", "puffin", "inlined"]))
            else:
                self.do(step, *[f"t{self.client.head()}"] * (step == "create_table"))
        self.restart()
        self.assert_past()
        self.assert_tags(*rng.sample(sorted(self.rows), 5))

    def test_replaced_files_are_held_until_the_tag_goes(self):
        self.merge_files()
        self.merge_files(1)
        tag = self.tag(3)
        self.client.clean_up()
        self.assert_is_lake_at(3, tag)
        self.assertEqual(len(list(self.client.folder.iterdir())), 3)
        self.must("tag", "drop", "at3", self.flag)
        self.client.clean_up()
        self.assertEqual(len(list(self.client.folder.iterdir())), 1)

    def test_a_tag_from_before_the_table_does_not_release_the_files_of_another(self):
        self.do("insert", 10)
        last = self.do("insert", 10)
        self.tag(0)
        tag = self.tag(last)
        self.do("merge")
        self.client.clean_up()
        self.assert_is_lake_at(last, tag)

    def test_a_snapshot_whose_files_are_gone_is_refused(self):
        self.merge_files()
        self.do("delete", [0])
        self.do("delete", [1])
        self.client.clean_up()
        self.assert_refused(2, taggable=4)
        self.assert_refused(6, taggable=7)

    def test_a_file_that_an_interrupted_clean_up_has_deleted_is_gone(self):
        self.merge_files()
        for path, in self.client.query("SELECT path FROM ducklake_files_scheduled_for_deletion"):
            (self.folder / "data" / path).unlink()
        self.assert_refused(3, taggable=4)

    def test_a_clean_up_under_way_keeps_its_files(self):
        self.merge_files()
        with self.client.cleaning_up():
            self.assertRaisesRegex(psycopg2.Error, "cannot be tagged now", self.tag, 3)
            self.assert_tags(4)

    def test_a_clean_up_that_is_older_than_the_tag_finds_no_file(self):
        self.merge_files()
        with self.server.cursor() as cursor:
            cursor.execute("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT * FROM ducklake_snapshot")
            self.tag(3)
            cursor.execute("SELECT data_file_id, path FROM ducklake_files_scheduled_for_deletion")
            self.assertEqual(cursor.fetchall(), [])

    def test_flushed_rows_return_to_their_dropped_table(self):
        self.do("insert", 3, inlined=True)
        altered = self.do("alter")
        self.do("delete", [0])
        self.do("delete", [1])
        self.do("alter")
        self.do("flush")
        self.assert_tags(*self.rows)
        self.assertEqual(self.client.on(f"at{altered + 1}").inlined_tables(),
                         ["ducklake_inlined_data_1_1", "ducklake_inlined_data_1_2"])

    def test_a_merged_branch_brings_its_replaced_files(self):
        self.do("insert", 10)
        self.must("branch", "create", "b", self.flag)
        self.client.on("b").insert(1)
        self.must("branch", "create", "b", "--replace", self.flag)  # its ids now differ from main's
        branch = self.client.on("b")
        self.do("insert", 2, inlined=True, client=branch)
        self.do("insert", 2, inlined=True, client=branch)
        self.do("flush", client=branch)
        self.merge_files(2, client=branch)
        self.must("merge", "b", self.flag)
        self.assert_tags(*self.rows)

    def test_a_branch_that_compacted_is_merged_after_main_has_moved(self):
        self.do("insert", 10)
        self.do("insert", 10)
        self.must("branch", "create", "b", self.flag)
        self.client.on("b").merge()
        self.do("create_table", "other")
        self.must("merge", "b", self.flag)
        self.assert_tags(2, 3)

    def test_statistics_stay_unless_the_table_has_changed(self):
        self.do("insert", 10)
        self.do("create_table", "other")
        self.assertEqual(self.tag(2).bounds(), (0, 9, True))
        self.do("insert", 10)
        self.assertIsNone(self.tag(2).bounds())
        self.assertEqual(self.tag(2).query("SELECT record_count, next_row_id FROM ducklake_table_stats"), [(10, 20)])

    def test_the_change_feed_ends_at_the_snapshot(self):
        self.do("insert", 1, inlined=True)
        self.do("insert", 1, inlined=True)
        self.tag(2)
        self.assertIn("end with snapshot 2", varve("changes", "--ref=at2", self.flag).stderr)
        self.must("changes", "--ref=at2", "--from-snapshot=1", "--to-snapshot=2", self.flag)
        self.assertIn("inlined_data", self.must("diff", "--from=1", "--to=2", "--ref=at2", self.flag))

    def test_a_tag_outlives_the_pin_on_its_snapshot(self):
        self.do("insert", 10)
        self.do("delete", [0], "puffin")
        self.must("pin", "p", self.flag)
        self.must("pin", "later", f"--at={self.do('delete', [1], 'puffin')}", self.flag)
        self.do("insert", 10)
        self.must("gc", "apply", "--keep-last=1", self.flag)
        self.tag(3)
        self.must("unpin", "p", self.flag)
        for command in (["excise", "apply"], ["flush"], ["compact", "--full"]):
            self.must(*command, self.flag)
        self.client.clean_up()
        self.restart()
        self.assert_is_lake_at(3, self.client.on("at3"))
        self.assertEqual(self.client.on("at3").query("SELECT name FROM varve.pins"), [("p",)])

    def test_a_dump_and_a_clone_of_a_tag_take_commits(self):
        self.do("insert", 2, inlined=True)
        self.merge_files()
        self.do("alter")
        self.tag(4)
        login = ["-h", "127.0.0.1", "-p", str(self.server.port), "-U", "admin"]
        dump = subprocess.run(["pg_dump", *login, "--no-owner", "lake@at4"], check=True, capture_output=True).stdout
        subprocess.run(["psql", "-Xq", "-vON_ERROR_STOP=1", *login, "copy"], input=dump, check=True,
                       capture_output=True)
        copy = self.client.on(lake="copy")
        self.assert_is_lake_at(4, copy)
        copy.alter()
        copy.insert(5)
        self.assertEqual(copy.read()[:-5], self.rows[4])
        self.must("verify", "--files", f"--catalog={self.folder}/lakes/copy")
        self.must("clone", self.folder / "clone", "--ref=at4", self.flag)
        self.must("verify", "--files", f"--catalog={self.folder}/clone")
        self.assertEqual(self.listed("log", "id", self.folder / "clone")[0], 4)


if __name__ == "__main__":
    unittest.main()
