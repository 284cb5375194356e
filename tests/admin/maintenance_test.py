"""The server's own maintenance changes no retained snapshot, fails no writer, and leaks no file."""

import contextlib
import os
import random
import signal
import sys
import threading
import unittest
from collections.abc import MutableMapping
from pathlib import Path
from unittest import mock

import psycopg2
from fixture import PASSWORD, ROOT, varve
from operated import OperatedServer, wait
from parquet_client import DUCKDB, ParquetClient
from past_test import QUEUE, PastTest

sys.path.append(str(ROOT))
from tests.objects.mock_cloud import Cloud, secret_of  # noqa: E402

SEED = int(os.environ.get("VARVE_TEST_SEED", random.randrange(1 << 30)))
LIVE_FILES = "SELECT count(*) FROM ducklake_data_file WHERE end_snapshot IS NULL"
APPLY = "SELECT outcome, action FROM varve.maintenance_apply()"


class MaintenanceTest(PastTest):
    flags = ()
    client_class = ParquetClient

    def start(self, contents=None):
        self.server = self.serve(f"--lakes={self.folder}/lakes", *self.flags)
        self.client = self.client_class(self.server, self.folder / "data", contents)

    def start_cloud(self):
        """Servers that start from now on have the bucket s3://bucket."""
        self.cloud = self.enterContext(Cloud())
        threading.Thread(target=self.cloud.serve_forever, args=[0.01], daemon=True).start()
        self.addCleanup(self.cloud.shutdown)
        self.enterContext(mock.patch.dict(
            os.environ, AWS_ENDPOINT_URL=self.cloud.endpoint, AWS_ACCESS_KEY_ID="KEY", AWS_REGION="us-east-1",
            AWS_SECRET_ACCESS_KEY=secret_of("KEY"), AWS_EC2_METADATA_DISABLED="true"))

    def restart_with(self, *flags):
        self.flags = flags
        self.restart()

    def set_option(self, key, value):
        self.client.query(f"DELETE FROM ducklake_metadata WHERE key = '{key}';"
                          f"INSERT INTO ducklake_metadata VALUES ('{key}', '{value}', NULL, NULL)")

    def apply(self):
        events = self.client.query("SELECT outcome, action, detail FROM varve.maintenance_apply()")
        self.assertEqual([event for event in events if event[0] != "done"], [])
        self.rows.setdefault(self.client.head(), self.rows[max(self.rows)])
        return [action for _, action, _ in events]

    def live_files(self):
        return self.client.query(LIVE_FILES)[0][0]

    def skipped(self):
        return self.client.query("SELECT skipped FROM varve.table_health")[0][0]

    def insert_files(self, files, rows=5):
        for _ in range(files):
            self.do("insert", rows)

    def partition_by(self, transform):
        client = self.client
        with client.commit("altered_table:1", alters=True, objects=1):
            client.add("partition_info", client.object, 1, client.snapshot, None)
            client.add("partition_column", client.object, 1, 0, 1, transform)
            client.add("schema_versions", client.snapshot, client.version, 1)

    def assert_whole(self):
        self.rows.setdefault(self.client.head(), self.rows[max(self.rows)])
        self.assert_past()
        self.must("verify", "--files", self.flag)

    def unreferenced_files(self):
        named = self.client.query("SELECT path FROM ducklake_data_file WHERE begin_snapshot >= 0 UNION ALL"
                                  " SELECT path FROM ducklake_delete_file WHERE begin_snapshot >= 0")
        return {path.name for path in self.client.folder.iterdir()} - {name for name, in named}


class FirstDeletesTest(MaintenanceTest):
    ducklake_version = "1.0"  # Only DuckDB 1.5 misdates them.

    def live_deletes(self):
        (name,), = self.client.query("SELECT path FROM ducklake_delete_file WHERE end_snapshot IS NULL")
        return self.client.open(name)

    def test_the_first_deletes_from_a_folded_file_get_their_snapshot_also_under_a_branch(self):
        self.insert_files(2, 20)
        self.apply()
        self.must("branch", "create", "load", self.flag)
        snapshot = self.do("delete", [7])
        self.assertEqual(self.live_deletes(), {7: snapshot})
        self.assertEqual(self.apply(), [])

    def test_first_deletes_that_were_committed_as_sent_get_their_snapshot_in_the_next_round(self):
        self.restart_with("--guard=log")
        self.insert_files(2, 20)
        self.apply()
        self.must("branch", "create", "load", self.flag)
        snapshot = self.do("delete", [7])
        self.assertEqual(self.apply(), ["move deletes"])
        self.assertEqual(self.live_deletes(), {7: snapshot})


class FoldTest(MaintenanceTest):
    def sort_by(self, expression):
        client = self.client
        with client.commit("altered_table:1", alters=True, objects=1):
            client.add("sort_info", client.object, 1, client.snapshot, None)
            client.batch.append(f"INSERT INTO ducklake_sort_expression VALUES ({client.object}, 1, 0, $${expression}$$,"
                                " 'duckdb', 'DESC', 'NULLS_LAST')")
            client.add("schema_versions", client.snapshot, client.version, 1)

    def test_files_from_before_the_sort_column_are_folded_unsorted(self):
        self.insert_files(2)
        self.do("alter")
        self.sort_by("c2")
        self.assertEqual(self.apply(), ["fold"])

    def test_a_writer_that_stays_in_a_transaction_does_not_stop_a_requested_fold(self):
        with self.server.cursor() as writer:
            with mock.patch.object(self.server, "cursor", lambda **_: contextlib.nullcontext(writer)):
                self.insert_files(2)
            writer.execute("BEGIN")
            self.assertEqual(self.apply(), ["fold"])

    def test_an_empty_name_does_not_stand_for_the_lake(self):
        self.assertIn("name is empty", varve("maintenance", "apply", "", self.flag).stderr)

    def test_files_deletes_and_inlined_rows_become_one_live_file(self):
        self.insert_files(3, 10)
        self.do("insert", 4, inlined=True)
        for values, how in ([1, 11], "parquet"), ([2, 30], "inlined"), ([3, 31], "parquet"):
            self.do("delete", values, how)
        self.assertEqual(self.apply(), ["fold"])
        self.assertEqual(self.client.query("SELECT files, deleted_rows, inlined_rows, inlined_deletes, jobs_due"
                                           " FROM varve.table_health"), [(1, 0, 0, 0, 0)])
        self.assertEqual(self.client.query("SELECT min_value, max_value, value_count FROM ducklake_file_column_stats"
                                           " ORDER BY data_file_id"), [("0", "33", 28), ("1", "31", 6)])
        self.assert_whole()
        self.assertEqual(self.apply(), [])

    def test_a_file_whose_rows_no_retained_snapshot_shows_is_folded_into_nothing(self):
        self.do("insert", 4)
        self.do("delete", [0, 1], "parquet")
        self.must("gc", "apply", f"--retain-from={self.client.head()}", self.flag)
        emptied = self.do("delete", [2, 3], "inlined")
        with self.assertRaisesRegex(psycopg2.Error, "visible-row-erased"):
            self.client.query("DELETE FROM ducklake_delete_file; DELETE FROM ducklake_inlined_delete_1;"
                              "DELETE FROM ducklake_file_column_stats; DELETE FROM ducklake_data_file")
        self.must("gc", "apply", f"--retain-from={emptied}", self.flag)
        self.assertIn("fold", self.apply())
        self.assertEqual(self.client.query("SELECT count(*) FROM ducklake_data_file"), [(0,)])
        self.must("verify", "--files", self.flag)

    def test_the_tables_counts_cover_what_a_client_subtracts_for_the_files_that_it_empties(self):
        covered = ("SELECT record_count >= rows, file_size_bytes = bytes FROM ducklake_table_stats, (SELECT"
                   " sum(record_count) AS rows, sum(file_size_bytes) AS bytes FROM ducklake_data_file"
                   " WHERE end_snapshot IS NULL) AS files")
        self.insert_files(2, 20)
        self.apply()
        self.assertEqual(self.client.query(covered), [(True, True)])
        before = self.do("delete", [0, 1, 2])
        self.do("delete", [3], "puffin")
        self.client.query("UPDATE ducklake_table_stats SET record_count = 37")
        self.must("restore", "--all", f"--to={before}", self.flag)
        self.assertEqual(self.client.query(covered), [(True, True)])

    def test_a_few_deletes_move_into_a_delete_file_and_leave_the_data_file(self):
        self.do("insert", 100)
        self.do("delete", [1], "parquet")
        self.do("delete", [2], "inlined")
        self.assertEqual(self.apply(), ["move deletes"])
        self.assertEqual(self.client.query("SELECT data_file_id, delete_count FROM ducklake_delete_file"),
                         self.client.query("SELECT data_file_id, 2 FROM ducklake_data_file"))
        self.assert_whole()

    def test_deletion_vectors_are_folded(self):
        self.insert_files(2, 10)
        for values in [0, 11], [1]:
            self.do("delete", values, "puffin")
        self.assertEqual(self.apply(), ["fold"])
        self.assertEqual(self.live_files(), 1)
        self.assert_whole()

    def test_inlined_rows_go_to_the_folders_of_their_partitions(self):
        self.partition_by("identity")
        self.do("insert", 3, inlined=True)
        self.do("delete", [1])
        self.assertEqual(self.apply(), ["fold"])
        self.assertEqual(self.client.query(
            "SELECT split_part(path, '/', 1), partition_value, end_snapshot IS NULL FROM ducklake_data_file"
            " JOIN ducklake_file_partition_value USING (data_file_id) ORDER BY 1"),
            [("i=0", "0", True), ("i=1", "1", False), ("i=2", "2", True)])
        self.assert_whole()

    def test_a_delete_that_was_overtaken_keeps_its_snapshot(self):
        self.insert_files(2)
        self.do("delete", [0])
        self.do("insert", 5)
        self.do("delete", [1], late_by=1)
        self.assertEqual(self.apply(), ["fold"])
        self.assert_whole()

    def test_the_sort_order_and_the_parquet_options_apply(self):
        self.insert_files(2, 2)
        self.sort_by("i")
        self.set_option("parquet_compression", "zstd")
        self.set_option("parquet_row_group_size_bytes", "1000000")
        self.apply()
        (name,), = self.client.query("SELECT path FROM ducklake_data_file WHERE end_snapshot IS NULL")
        self.assertEqual([value for value, _ in self.client.open(name)], [3, 2, 1, 0])
        codecs = DUCKDB.sql(f"SELECT DISTINCT compression FROM parquet_metadata('{self.client.folder / name}')")
        self.assertEqual(codecs, [("ZSTD",)])

    def test_outputs_with_other_rows_than_the_inputs_are_not_committed(self):
        self.insert_files(2)
        self.sort_by("unnest([1, 2])")  # doubles every row
        events = self.client.query("SELECT outcome, detail FROM varve.maintenance_apply()")
        self.assertEqual([outcome for outcome, _ in events], ["postponed", "failed", "failed"])
        self.assertRegex(events[-1][1], r"the data file .*parquet: a rewrite would make 10 rows of 5")
        self.assertEqual((self.live_files(), self.unreferenced_files()), (2, set()))
        self.assert_whole()

    def test_a_sort_expression_cannot_read_the_servers_files(self):
        self.insert_files(2)
        (secret := self.folder / "secret").write_text("1")
        self.sort_by(f"(SELECT content FROM read_text('{secret}'))")
        done = varve("maintenance", "apply", self.flag)
        self.assertEqual(done.returncode, 1, done)
        self.assertIn("Permission Error", self.skipped())
        self.assertEqual(self.live_files(), 2)

    def test_random_histories_read_and_restore_the_same(self):
        rng = random.Random(SEED)
        self.set_option("delete_older_than", "0 seconds")
        self.do("insert", 8)
        for _ in range(30):
            step = rng.choice(["insert", "inline", "delete", "delete", "apply"])
            if step == "apply":
                self.apply()
            elif step == "delete" and (values := self.client.read()):
                self.do("delete", rng.sample(values, min(len(values), 2)), rng.choice(["parquet", "inlined"]))
            else:
                self.do("insert", rng.randint(1, 8), inlined=step == "inline")
        self.apply()
        self.assert_whole()
        for snapshot in rng.sample(sorted(self.rows)[1:], 4):
            with self.subTest(seed=SEED, snapshot=snapshot):
                self.assertEqual(self.tag(snapshot).read(), self.rows[snapshot])
                self.must("restore", "main.t", f"--to={snapshot}", self.flag)
                self.assertEqual(self.client.read(), self.rows[snapshot])
                self.assertEqual(self.client.count(), len(self.rows[snapshot]))
                self.rows[self.client.head()] = self.rows[snapshot]
                self.apply()
        self.assert_whole()


class SkipTest(MaintenanceTest):
    def assert_skips(self, reason, files):
        self.client.query(APPLY)
        self.assertIn(reason, self.skipped())
        self.assertEqual(self.live_files(), files)

    def test_an_exempt_table(self):
        self.insert_files(2)
        self.set_option("auto_compact", "false")
        self.assert_skips("auto_compact is off", 2)

    def test_a_bad_option(self):
        self.insert_files(2)
        self.set_option("target_file_size", "large")
        self.assert_skips("target_file_size is 'large'", 2)

    def test_a_damaged_deletion_vector(self):
        self.insert_files(3)
        self.do("delete", [0], "puffin")
        path, = self.client.folder.glob("*.puffin")
        path.write_bytes(path.read_bytes()[:-6] + b"\1\0" + path.read_bytes()[-4:])
        self.assert_skips("malformed checksum", 2)

    def test_a_damaged_file(self):
        self.insert_files(3)
        next(self.client.folder.iterdir()).write_bytes(b"no Parquet")
        self.assert_skips("too small to be a Parquet file", 2)

    def test_a_missing_file(self):
        self.insert_files(3)
        missing = next(self.client.folder.iterdir())
        missing.unlink()
        self.assert_skips(f"the data file {missing}: it is not in storage", 2)

    def test_a_file_that_has_other_rows_than_the_catalog_says(self):
        self.insert_files(2)
        self.client.query("SET varve.guard = off; UPDATE ducklake_data_file SET record_count = 7")
        self.assert_skips("it has 5 rows, but the catalog says 7", 2)

    def test_a_data_path_that_the_server_does_not_see(self):
        self.insert_files(1)
        self.do("insert", 1, inlined=True)
        (self.folder / "data").rename(self.folder / "elsewhere")
        (self.folder / "data").mkdir()
        self.assert_skips("does not see the lake's files", 1)
        self.assertEqual(list((self.folder / "data").iterdir()), [])


class UndoTest(MaintenanceTest):
    def fold_and_delete_the_inputs(self):
        self.set_option("delete_older_than", "0 seconds")
        self.do("insert", 5)
        snapshot = self.do("delete", [0])
        self.do("insert", 5)
        self.do("delete", [1, 6])
        self.apply()
        wait(lambda: self.apply() is not None and not self.unreferenced_files(), "the deletion of the inputs")
        return snapshot

    def test_restore_cuts_the_file_that_spans_its_snapshot(self):
        snapshot = self.fold_and_delete_the_inputs()
        self.must("restore", "main.t", f"--to={snapshot}", "--metadata-only", self.flag)
        self.assertEqual((self.client.read(), self.client.count()), ([1, 2, 3, 4], 4))
        self.assertIn(("cut",), self.client.query("SELECT action FROM varve.maintenance_log"))
        self.rows[self.client.head()] = [1, 2, 3, 4]
        self.assert_whole()

    def assert_deletes_are_cut(self, snapshots):
        """Each snapshot is tagged and restored without a change to the data file."""
        data_files = "SELECT DISTINCT path FROM ducklake_data_file"
        before = self.client.query(data_files)
        for snapshot in snapshots:
            self.client.clean_up()
            self.assert_is_lake_at(snapshot, self.tag(snapshot))
        for snapshot in snapshots:
            self.must("tag", "drop", f"at{snapshot}", self.flag)
            self.client.clean_up()
            self.must("restore", "main.t", f"--to={snapshot}", "--metadata-only", self.flag)
            self.rows[self.client.head()] = self.rows[snapshot]
            self.client.clean_up()
            self.assert_whole()
        self.assertEqual(self.client.query(data_files), before)

    def test_a_delete_file_is_cut_without_its_data_file(self):
        self.do("insert", 20)
        self.client.query("SET varve.guard = off; UPDATE ducklake_data_file SET mapping_id = 99;"
                          "INSERT INTO ducklake_column_mapping VALUES (99, 1, 'map_by_name');"
                          "INSERT INTO ducklake_name_mapping VALUES (99, 0, 'i', 1, NULL, false);"
                          "UPDATE ducklake_snapshot SET next_file_id = 100 WHERE snapshot_id = 2")
        snapshots = [self.do("delete", [value], how) for value, how in enumerate(["parquet", "inlined"] * 2)]
        self.do("delete", [9])
        self.assert_deletes_are_cut([snapshots[i] for i in (0, 3, 1)])

    def test_a_puffin_file_of_several_snapshots_is_cut(self):
        self.do("insert", 20)
        first = self.do("delete", [0], "puffin")
        client = self.client
        (file, old), = client.delete_files(first).items()
        with client.commit("deleted_from_table:1"):
            client.add_delete_file(file, client.take_over(old) | {1: first + 1}, first, first + 1, "puffin")
        self.rows[first + 1] = list(range(2, 20))
        self.assert_deletes_are_cut([first])

    def restore_on_a_branch(self):
        snapshot = self.fold_and_delete_the_inputs()
        self.must("branch", "create", "past", self.flag)
        self.must("restore", "--all", f"--to={snapshot}", "--ref=past", "--metadata-only", self.flag)
        branch = self.client.on("past")
        self.assertEqual((branch.read(), branch.count()), ([1, 2, 3, 4], 4))
        self.assertEqual(branch.read(snapshot), [1, 2, 3, 4])
        self.must("verify", "--files", "--ref=past", self.flag)
        self.assert_whole()

    def test_a_branch_cuts_an_inherited_file_and_is_merged(self):
        self.restore_on_a_branch()
        self.must("merge", "past", self.flag)
        self.rows[self.client.head()] = [1, 2, 3, 4]
        wait(lambda: self.apply() is not None and not self.unreferenced_files(), "the deletion of the cut file")
        self.assert_whole()

    def test_the_files_that_a_branch_has_cut_go_with_it(self):
        self.restore_on_a_branch()
        self.must("branch", "drop", "past", self.flag)
        wait(lambda: self.apply() is not None and not self.unreferenced_files(), "the deletion of the branch's files")
        self.assert_whole()

    def test_a_tag_is_the_lake_at_its_snapshot(self):
        snapshot = self.fold_and_delete_the_inputs()
        self.assert_is_lake_at(snapshot, self.tag(snapshot))

    def test_without_the_right_to_write_the_error_names_the_flag(self):
        snapshot = self.fold_and_delete_the_inputs()
        self.restart_with("--forbid-new-files")
        done = varve("restore", "main.t", f"--to={snapshot}", "--metadata-only", self.flag)
        self.assertIn("--forbid-new-files", done.stderr)


class ScheduleTest(MaintenanceTest):
    flags = ("--maintain",)

    def test_the_lake_ends_with_one_file_and_one_snapshot(self):
        self.must("maintenance", "pause", self.flag)
        self.insert_files(12)
        self.do("delete", [0])
        for option in "expire_older_than", "delete_older_than":
            self.set_option(option, "1 second")
        self.restart()
        self.assertEqual(self.skipped(), "maintenance is paused")
        self.must("maintenance", "resume", self.flag)
        wait(lambda: len(list(self.client.folder.iterdir())) == 1, "the deletion of all other files")
        self.assertEqual(self.client.read(), list(range(1, 60)))
        self.assertEqual(self.client.query("SELECT author, committer FROM varve.snapshots"), [("varve", "maintenance")])
        self.assertIn('varve_maintenance_jobs_total{action="fold",lake="lake",outcome="done"} 1', self.server.metrics())

    def test_a_writer_cannot_make_the_server_expire_snapshots(self):
        self.insert_files(12)
        wait(lambda: self.live_files() == 1, "the first fold")
        self.must("branch", "create", "b", self.flag)
        self.must("user", "add", "ann", "--role=writer", f"--lakes={self.folder}/lakes")
        set_option = "INSERT INTO ducklake_metadata VALUES ('expire_older_than', '1 second', NULL, NULL)"
        self.client.on("b", user="ann").query(set_option)
        for statement in set_option, "SELECT * FROM varve.merge('b')":
            with self.assertRaisesRegex(psycopg2.Error, "expire_older_than needs the role maintainer"):
                self.client.on(user="ann").query(statement)

    def test_pause_and_resume_say_whether_they_changed_anything(self):
        for operation, outcome in ("pause", "paused"), ("resume", "resumed"):
            answers = [self.client.query(f"SELECT outcome FROM varve.maintenance_{operation}()") for _ in range(2)]
            self.assertEqual(answers, [[(outcome,)], [("unchanged",)]])

    def test_eleven_files_wait(self):
        self.insert_files(11)
        self.assertEqual(self.client.query("SELECT jobs_due FROM varve.table_health"), [(0,)])
        self.assertEqual(self.client.query("SELECT jobs FROM varve.maintenance_plan()"), [(1,)])


class DeletionTest(MaintenanceTest):
    def test_files_stay_for_two_days_and_while_a_lease_holds_them(self):
        self.insert_files(2)
        self.must("pin", "backup", "--for=1d", self.flag)
        self.apply()
        self.must("unpin", "backup", self.flag)
        self.assertEqual(self.apply(), [])
        self.must("pin", "backup", "--for=1d", self.flag)
        self.insert_files(1)
        self.apply()
        self.set_option("delete_older_than", "0 seconds")
        wait(lambda: self.apply() is not None and len(self.unreferenced_files()) == 2, "the first two deletions")
        self.assertEqual(len(self.client.query("SELECT * FROM varve.held_files")), 2)

    def test_orphans_are_counted_and_kept(self):
        self.insert_files(1)
        orphan = self.client.write([(0, None)])
        (self.client.folder / "notes.txt").touch()
        self.assertEqual(self.client.query("SELECT detail FROM varve.maintenance_apply(orphans => true)"),
                         [("1 of 3 files are not in the catalog",)])
        self.assertEqual(self.unreferenced_files(), {orphan, "notes.txt"})

    def test_a_maintainer_may_fold_without_a_flag(self):
        self.client.query(f"CREATE USER admin SUPERUSER PASSWORD '{PASSWORD}'")
        self.client.query(f"CREATE USER ops PASSWORD '{PASSWORD}'; GRANT maintainer ON DATABASE lake TO ops")
        self.insert_files(2)
        self.assertEqual(self.server.sql(APPLY, user="ops"), [("done", "fold")])


class CrashTest(MaintenanceTest):
    def test_a_crash_at_any_step_loses_and_leaks_nothing(self):
        self.set_option("delete_older_than", "0 seconds")
        for failpoint in "fold/scheduled", "fold/uploaded", "fold/committed", "delete/before_rows":
            with self.subTest(failpoint):
                self.insert_files(2)
                self.do("insert", 2, inlined=True)
                self.do("delete", self.client.read()[-3:-1])
                self.server.kill()
                with mock.patch.dict(os.environ, VARVE_FAILPOINT=failpoint):
                    self.start()
                wait(lambda: varve("maintenance", "apply", self.server.flag + "/lake").returncode != 0, "the crash")
                self.assertEqual(self.server.process.wait(), -signal.SIGKILL)
                self.start()
                self.assert_whole()
                wait(lambda: self.apply() is not None and not self.unreferenced_files(), "the deletion of the rest")
                self.assertEqual(self.client.query(QUEUE), [])
                self.assert_whole()


class FolderObjects(MutableMapping):
    """The objects of a mock of S3, as the files that the client sees."""

    def __init__(self, folder, prefix):
        self.folder, self.prefix = folder, prefix

    def _path(self, name):
        if "/_varve_owner" in name:
            return self.folder.parent / name.rpartition("/")[2]
        assert name.startswith(self.prefix), name
        return self.folder / name.removeprefix(self.prefix)

    def __getitem__(self, name):
        if not self._path(name).is_file():
            raise KeyError(name)
        return self._path(name).read_bytes()

    def __setitem__(self, name, content):
        self._path(name).write_bytes(content)

    def __delitem__(self, name):
        self._path(name).unlink()

    def __iter__(self):
        return (self.prefix + path.name for path in self.folder.iterdir())

    def __len__(self):
        return len(list(self.folder.iterdir()))


class BucketTest(MaintenanceTest):
    def setUp(self):
        self.start_cloud()
        super().setUp()
        self.must("relocate", "s3://bucket/my lake=1/", self.flag)
        records, self.cloud.objects = self.cloud.objects, FolderObjects(self.client.folder, "my lake=1/main/t/")
        self.client.folder.mkdir(parents=True, exist_ok=True)
        self.cloud.objects.update(records)
        self.insert_files(2, 10)
        self.do("insert", 3, inlined=True)

    @contextlib.contextmanager
    def fold_held_in_its_upload(self):
        events, is_uploading, goes_on = [], threading.Event(), threading.Event()

        def hold(request):
            if request.method == "PUT" and request.name.endswith(".parquet"):
                is_uploading.set()
                goes_on.wait()

        self.cloud.intercept = hold
        fold = threading.Thread(target=lambda: events.extend(self.client.query(APPLY)))
        fold.start()
        try:
            wait(is_uploading.is_set, "the upload")
            yield events
        finally:
            goes_on.set()
            fold.join()

    def test_files_are_folded_deleted_and_counted(self):
        self.do("delete", [0, 15])
        self.set_option("delete_older_than", "0 seconds")
        wait(lambda: self.apply() is not None and not self.unreferenced_files(), "the deletion of the inputs")
        self.assertEqual(self.live_files(), 1)
        self.assert_whole()
        self.client.write([(0, None)])
        self.assertEqual(self.client.query("SELECT detail FROM varve.maintenance_apply(orphans => true)"),
                         [("1 of 3 files are not in the catalog",)])

    def test_deletes_since_the_job_began_are_carried_over(self):
        with self.fold_held_in_its_upload() as events:
            self.do("delete", [0, 20], "inlined")
            self.do("delete", [10], "parquet")
        self.assertEqual(events[0], ("done", "fold"))
        self.assertEqual(self.live_files(), 1)
        self.assert_whole()

    def test_a_job_whose_inputs_are_replaced_is_discarded(self):
        with self.fold_held_in_its_upload() as events:
            self.do("merge")
        self.assertEqual(events[0], ("postponed", "fold"))
        wait(lambda: self.client.clean_up() or not self.unreferenced_files(), "the clean-up")
        self.assert_whole()

    def test_a_fold_follows_the_end_of_an_outage(self):
        self.insert_files(12)
        self.cloud.intercept = lambda request: (503, "", {}) if ".parquet" in request.name else None
        self.restart_with("--maintain")
        wait(lambda: "background jobs skip s3://bucket" in self.server.log() and "cannot fold" in self.server.log())
        self.cloud.intercept = lambda request: None
        wait(lambda: self.live_files() == 1, "the second attempt")
        self.assert_whole()

    def test_a_shutdown_fails_the_probes_and_leaves_a_silent_upload(self):
        self.insert_files(12)
        uploads, goes_on = [], threading.Event()
        self.addCleanup(goes_on.set)

        def hold(request):
            if request.method == "PUT" and request.name.endswith(".parquet"):
                uploads.append(request.name)
                goes_on.wait()

        self.cloud.intercept = hold
        self.server.kill()
        self.server = OperatedServer(f"--lakes={self.folder}/lakes", "--maintain")
        self.addCleanup(self.server.kill)
        wait(lambda: uploads, "the upload")
        self.server.process.terminate()
        wait(lambda: self.server.get("/writerz") == (503, "the server is shutting down\n"))
        self.assertEqual((self.server.process.wait(), len(uploads)), (0, 1))

    def test_a_killed_worker_changes_nothing(self):
        with self.fold_held_in_its_upload() as events:
            tasks = Path(f"/proc/{self.server.process.pid}/task")
            (worker,) = [pid for children in tasks.glob("*/children") for pid in children.read_text().split()]
            os.kill(int(worker), signal.SIGKILL)
            self.do("delete", [0])
        self.assertEqual(events[0], ("postponed", "fold"))
        self.assert_whole()


class FailoverTest(MaintenanceTest):
    def test_only_the_writer_maintains_and_its_successor_goes_on(self):
        self.server.kill()
        flags = ("--maintain", f"--store=file:{self.folder}/store", "--keep-log=0s")
        self.client.server = self.server = self.serve(self.flag, *flags)
        follower = self.serve(f"--catalog={self.folder}/copy", "--follow", *flags)
        self.set_option("delete_older_than", "1 second")
        self.insert_files(12)
        wait(lambda: self.live_files() == 1, "the first fold")
        self.assertEqual(follower.sql(APPLY), "25006")
        self.assertEqual(follower.sql("SELECT * FROM varve.maintenance_log"), [])
        self.server.kill()
        self.must("promote", follower.flag)
        self.client.server = self.server = follower
        self.flag = f"--catalog={self.folder}/copy"
        self.insert_files(11)
        wait(lambda: len(list(self.client.folder.iterdir())) == 1, "the second fold and the deletions")
        self.assert_whole()


if __name__ == "__main__":
    unittest.main()
