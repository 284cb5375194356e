"""Derived files are written once, last as long as a query may need them, and are then deleted."""

import os
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

from iceberg_fixture import TABLE, IcebergTest, reader
from operated import wait


class CacheTest(IcebergTest):
    def test_only_missing_files_are_written(self):
        self.insert_files(3)
        self.do("delete", {1})
        first, files = self.load(), self.derived_files()
        times = {path: path.stat().st_mtime_ns for path in self.client.folder.glob("_iceberg/*")}
        self.restart()
        self.assertEqual((self.load(), self.derived_files()), (first, files))
        self.insert_files(1)
        self.load()
        self.assertCountEqual([name.partition(".")[2] for name in self.derived_files() - files],
                              ["avro", "entries", "list.avro", "metadata.json", "history"])
        self.assertEqual({path: path.stat().st_mtime_ns for path in times}, times)

    def test_a_cached_answer_equals_that_of_a_new_server(self):
        for change in (lambda: self.insert_files(2), lambda: self.do("insert", 2, inlined=True),
                       lambda: self.do("delete", {10}), lambda: self.do("merge"),
                       lambda: self.do("delete", {1}, "inlined"), lambda: self.do("delete", {2}),
                       lambda: self.do("flush"), lambda: self.do("alter"), lambda: self.insert_files(1),
                       lambda: self.must("retract", self.client.head(), self.flag),
                       lambda: self.must("restore", "t", "--to=3", self.flag),
                       lambda: self.must("gc", "apply", "--keep-last=1", self.flag)):
            self.load()
            change()
            cached = self.load()
            self.restart()
            self.assertEqual(self.load(), cached)
            self.assertIn(cached["metadata-location"].rpartition("/")[2], self.derived_files())

    def test_a_missing_delete_file_is_named(self):
        self.insert_files(1)
        self.do("delete", {1})
        (name,), = self.client.query("SELECT path FROM ducklake_delete_file")
        (self.client.folder / name).unlink()
        self.assert_error(self.ask(TABLE), 400, "BadRequest", name)


class SweepTest(IcebergTest):
    flags = (*IcebergTest.flags, "--iceberg-lease=1s")

    def test_constant_loads_keep_only_what_they_name(self):
        self.insert_files(2)
        self.load()
        replaced = set(self.client.folder.glob("*.parquet")) | set(self.client.folder.glob("_iceberg/*.json"))
        self.do("merge")

        def are_released():
            self.load()
            self.client.clean_up()
            return not any(path.exists() for path in replaced)

        wait(are_released)
        self.assert_whole()

    def drop_table(self):
        self.must("restore", "--all", "--to=0", self.server.flag + "/lake")

    def test_files_of_others_stay(self):
        self.load()
        (self.client.folder / "_iceberg/notes.txt").touch()
        self.drop_table()
        wait(lambda: self.derived_files() == {"notes.txt"})

    def test_a_restarted_server_sweeps_all_but_the_history(self):
        first = self.load()["metadata-location"].rpartition("/")[2]
        self.do("insert", 1, inlined=True)
        answer, files = self.load(), self.derived_files()
        self.restart()
        self.client.head()
        wait(lambda: first not in self.derived_files())
        self.assertCountEqual([name.partition(".")[2] for name in files - self.derived_files() - {first}], ["history"])
        self.assertEqual(self.load(), answer)

    def test_an_expired_snapshot_is_offered_until_its_lease_ends(self):
        changes = [self.do("insert", 2) for _ in range(4)]
        self.load()
        self.must("expire", changes[1], self.flag)
        wait(lambda: [one["snapshot-id"] for one in self.load()["metadata"]["snapshots"]] == changes[2:])

    def test_loads_commits_and_sweeps_at_once(self):
        end = time.monotonic() + 3

        def load():
            counts = []
            while not counts or time.monotonic() < end:
                counts.append(int(self.load()["metadata"]["snapshots"][-1]["summary"]["total-records"]))
            self.assertEqual(counts, sorted(counts))

        with ThreadPoolExecutor() as pool:
            loads = [pool.submit(load) for _ in range(3)]
            while time.monotonic() < end:
                self.client.insert(1)
            for each in loads:
                each.result()
        self.assertEqual(self.load()["metadata"]["current-snapshot-id"], self.client.head())

    def test_the_next_writer_goes_on_with_the_history_and_the_sweep(self):
        self.enterContext(mock.patch.dict(os.environ, XDG_CACHE_HOME=str(self.folder / "cache")))
        self.do("insert", 3, inlined=True)
        self.server.kill()
        store = f"--store=file:{self.folder}/store"
        self.server = writer = self.serve(self.flag, store, reader.SERVE_FLAG)
        answer = self.load()
        self.server = self.serve(f"--catalog={self.folder}/follower", store, "--follow", *self.flags)
        self.assertEqual(self.ask("/main/tables").status, 200)
        self.assert_error(self.ask(TABLE), 503, "ServiceUnavailable", "only the writer")
        writer.kill()
        self.assertTrue(self.derived_files())
        self.must("promote", self.server.flag)
        self.assertEqual(self.load(), answer)
        self.drop_table()
        wait(lambda: not self.derived_files())


class BucketTest(IcebergTest):
    def setUp(self):
        self.start_cloud()
        super().setUp()
        self.must("relocate", "s3://bucket/lake/", self.flag)

    def test_commits_do_not_wait_for_a_load(self):
        is_writing, goes_on = threading.Event(), threading.Event()
        self.addCleanup(goes_on.set)

        def hold(request):
            if request.method == "PUT":
                is_writing.set()
                goes_on.wait()

        self.cloud.intercept = hold
        with ThreadPoolExecutor() as pool:
            loading = pool.submit(self.load)
            wait(is_writing.is_set)
            self.do("insert", 2, inlined=True)
            goes_on.set()
            self.assertEqual(loading.result()["metadata"]["current-snapshot-id"], 1)
        self.assertIn(self.load()["metadata-location"].removeprefix("s3://bucket/"), self.cloud.objects)
        self.restart_with(*SweepTest.flags)
        self.must("restore", "--all", "--to=0", self.flag)
        wait(lambda: all(name.startswith("lake/_varve_owner") for name in list(self.cloud.objects)))


if __name__ == "__main__":
    unittest.main()
