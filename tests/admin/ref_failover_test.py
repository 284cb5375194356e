"""Branches and tags on followers, after a failover or a crash, and in checkpoints."""

import csv
import io
import os
import shutil
import signal
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

import psycopg2
from fixture import LakeTest, varve
from guard_conflicts_test import CREATE, delete_whole, insert

LIVE_FILES = "SELECT path FROM ducklake_data_file WHERE end_snapshot IS NULL AND table_id = 1 ORDER BY 1"
# After make_refs. Main has ended the row of 20.parquet, which the refs still show.
FILES = {"main": ["40.parquet"], "load": ["20.parquet", "31.parquet"], "q3": ["20.parquet"]}


def commit(server, change, ref="main"):
    with server.cursor(lake=f"lake@{ref}") as cursor:
        cursor.execute("SELECT max(snapshot_id) + 1 FROM ducklake_snapshot")
        cursor.execute(f"BEGIN; {change.at(cursor.fetchone()[0])}; COMMIT")


def live_files(cursor):
    cursor.execute(LIVE_FILES)
    return [path for path, in cursor.fetchall()]


def files_by_ref(server):
    files = {}
    for name, in [("main",), *server.sql("SELECT name FROM varve.refs")]:
        with server.cursor(lake=f"lake@{name}") as cursor:
            files[name] = live_files(cursor)
    return files


class RefTest(LakeTest):
    @classmethod
    def setUpClass(cls):
        pass

    def setUp(self):
        super().setUp()
        self.enterContext(mock.patch.dict(os.environ, XDG_CACHE_HOME=str(self.folder / "cache")))
        self.url = f"file:{self.folder}/store"
        # The tests write no data files, so the data path lies where no command sees it.
        self.must("init", f"--data-path={self.folder}/elsewhere/data/", self.catalog("writer"))

    def catalog(self, name):
        return f"--catalog={self.folder / name}"

    def replica(self, name, *flags):
        return self.serve(self.catalog(name), f"--store={self.url}", *flags)

    def compact(self, server):
        for call in 'flush()', 'compact("full" => true)':
            self.assertIsInstance(server.sql(f"CALL varve.{call}"), list)

    def make_refs(self, server, main_deletes=True):
        """Leaves a columnar file that only the refs read: the second, all of whose relations main changes."""
        commit(server, CREATE)
        self.compact(server)
        commit(server, insert())
        self.compact(server)
        self.must("branch", "create", "load", server.flag)
        self.must("tag", "create", "q3", server.flag)
        commit(server, insert(1), "load")
        commit(server, delete_whole(20) if main_deletes else insert())
        commit(server, insert())
        self.compact(server)

    def assert_read_from_columns(self, catalog):
        for ref, files in FILES.items():
            done = varve("scan", "data_file", "--path=columnar", "--format=csv", f"--ref={ref}", catalog)
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertNotIn("row store", done.stderr)
            self.assertEqual([row["path"] for row in csv.DictReader(io.StringIO(done.stdout))], files)
        self.must("verify", "--ref=load", catalog)

    def assert_is_writable(self, server):
        commit(server, insert(2), "load")
        self.assertEqual(files_by_ref(server), FILES | {"load": [*FILES["load"], "42.parquet"]})
        with self.assertRaisesRegex(psycopg2.Error, "a tag is read-only"):
            commit(server, insert(), "q3")


class FollowerTest(RefTest):
    def test_an_open_connection_follows_a_branch_and_writes_after_a_promotion(self):
        writer = self.replica("writer")
        follower = self.replica("follower", "--follow")
        self.make_refs(writer)
        follower.sql("CALL varve.wait_for()")
        self.assertEqual(files_by_ref(follower), FILES)
        with follower.cursor(lake="lake@load") as cursor, writer.cursor(lake="lake@load") as old:
            self.assertEqual(live_files(cursor), FILES["load"])
            with self.assertRaises(psycopg2.errors.ReadOnlySqlTransaction):
                cursor.execute(insert(2).at(4))
            commit(writer, insert(2), "load")
            cursor.execute("CALL varve.wait_for(4)")  # main has had a snapshot 4 for long
            self.assertEqual(live_files(cursor)[-1], "42.parquet")
            commit(writer, insert(3), "load")
            self.must("promote", follower.flag)
            cursor.execute(insert(4).at(6))
            with self.assertRaises(psycopg2.Error):
                old.execute(insert(5).at(6))
        self.must("branch", "create", "later", follower.flag)
        expected = FILES | {"load": [*FILES["load"], "42.parquet", "53.parquet", "64.parquet"], "later": FILES["main"]}
        writer.sql("CALL varve.wait_for()")
        self.assertEqual((files_by_ref(follower), files_by_ref(writer)), (expected, expected))

    def test_a_follower_sees_a_branch_replaced_and_dropped(self):
        writer = self.replica("writer", "--commit=local")
        self.make_refs(writer)
        follower = self.replica("follower", "--follow")
        (csn,), = writer.sql("SHOW varve.csn")
        follower.sql(f"CALL varve.wait_for(csn => {csn})")  # the writer uploads with a lag
        with ThreadPoolExecutor(1) as pool, follower.cursor(lake="lake@q3") as tag:
            self.must("branch", "create", "load", "--replace", writer.flag)
            self.must("tag", "drop", "q3", writer.flag)
            (csn,), = writer.sql("SHOW varve.csn")
            follower.sql(f"CALL varve.wait_for(csn => {csn})")
            with self.assertRaisesRegex(psycopg2.Error, "merged or dropped"):
                live_files(tag)
            waited = pool.submit(follower.sql, "CALL varve.wait_for(5)", lake="lake@load")
            commit(writer, insert(1), "load")
            self.assertIsInstance(waited.result(), list)
        self.assertEqual(files_by_ref(follower), {"main": FILES["main"], "load": ["40.parquet", "51.parquet"]})

    def test_the_store_alone_has_the_refs_and_their_columnar_files(self):
        for name, has_them_in_base in ("entries", False), ("base", True):
            with self.subTest(name):
                self.url = f"file:{self.folder}/{name}.store"
                directory = shutil.copytree(self.folder / "writer", self.folder / name)
                writer = self.serve(self.catalog(name)) if has_them_in_base else self.replica(name)
                self.make_refs(writer)
                writer.kill()
                if has_them_in_base:
                    self.replica(name).kill()
                shutil.rmtree(directory)
                self.assert_read_from_columns(f"--catalog={self.url}")
                follower = self.replica(name, "--follow")
                self.assertEqual(files_by_ref(follower), FILES)
                self.assertEqual((directory / "VARVE").read_text(), "varve catalog, format 2\n")
                self.must("promote", follower.flag)
                self.compact(follower)
                self.assert_read_from_columns(f"--catalog={self.url}")
                self.assert_is_writable(follower)

    def test_a_branch_is_writable_after_an_automatic_takeover(self):
        writer = self.replica("writer")
        self.make_refs(writer)
        follower = self.replica("follower", "--follow", "--take-over-after=1s")
        with follower.cursor(lake="lake@load") as cursor:
            self.assertEqual(live_files(cursor), FILES["load"])
            writer.kill()
            deadline = time.monotonic() + 120
            while follower.sql("SELECT pg_is_in_recovery()") != [(False,)]:
                self.assertLess(time.monotonic(), deadline)
                time.sleep(0.2)
            self.assert_is_writable(follower)

    def test_only_the_entries_that_create_refs_have_format_2(self):
        self.make_refs(self.replica("writer"))
        entries = [path.read_bytes() for path in (self.folder / "store/log").iterdir()]
        self.assertEqual(sum(b"in format 2 (it has branches or tags" in entry for entry in entries), 2)
        self.assertEqual(len(self.must("log", "--slots", "--limit=1000", "--format=json",
                                       f"--catalog={self.url}").splitlines()), len(entries))


class CrashTest(RefTest):
    def crash(self, name, words, failpoint, *flags):
        """Runs a command on a copy of the catalog, whose server dies at the failpoint, or else after its answer."""
        shutil.copytree(self.folder / "writer", self.folder / name)
        self.must("adopt", self.catalog(name))  # or the server's first commit would record that it is a copy
        with mock.patch.dict(os.environ, {"VARVE_FAILPOINT": failpoint} if failpoint else {}):
            writer = self.serve(self.catalog(name), *flags)
        self.assertEqual(varve(*words, writer.flag).returncode == 0, failpoint is None)
        if failpoint is None:
            writer.process.kill()
        self.assertEqual(writer.process.wait(), -signal.SIGKILL)

    def assert_atomic(self, words, after, before=FILES):
        writer = self.serve(self.catalog("writer"))
        self.make_refs(writer, main_deletes=before is FILES)
        writer.kill()
        # A commit that is written to the local disk counts once the store has it.
        for number, (failpoint, expected) in enumerate(
                [("commit/before_write", before), ("commit/after_write", before), (None, after)]):
            with self.subTest(failpoint):
                self.url = f"file:{self.folder}/store{number}"
                self.crash(f"old{number}", words, failpoint, f"--store={self.url}")
                new = self.replica(f"new{number}", "--follow")
                self.must("promote", new.flag)
                self.assertEqual(files_by_ref(new), expected)
                if expected is before:
                    self.must(*words, new.flag)
                old = self.replica(f"old{number}", "--follow")
                self.assertEqual((files_by_ref(new), files_by_ref(old)), (after, after))
        self.crash("alone", words, "commit/after_write")
        self.assertIn(files_by_ref(self.serve(self.catalog("alone"))), [before, after])

    def test_create(self):
        self.assert_atomic(["branch", "create", "load", "--replace"], FILES | {"load": FILES["main"]})

    def test_merge(self):
        main = ["20.parquet", "30.parquet", "40.parquet"]
        self.assert_atomic(["merge", "load"], {"main": sorted([*main, "31.parquet"]), "q3": FILES["q3"]},
                           before=FILES | {"main": main})

    def test_drop(self):
        self.assert_atomic(["branch", "drop", "load"], {"main": FILES["main"], "q3": FILES["q3"]})


class CheckpointTest(RefTest):
    def test_a_checkpoint_and_its_restore_keep_refs(self):
        self.make_refs(self.replica("writer"))
        for name, source in ("local", self.catalog("writer")), ("shared", f"--catalog={self.url}"):
            with self.subTest(name):
                checkpoint = self.folder / f"{name}.checkpoint"
                self.must("checkpoint", "create", checkpoint, source)
                self.must("checkpoint", "verify", checkpoint)
                self.assertEqual((checkpoint / "VARVE").read_text(), "varve catalog, format 2\n")
                self.must("checkpoint", "restore", checkpoint, f"--to={self.folder / name}")
                self.assert_read_from_columns(self.catalog(name))
                server = self.serve(self.catalog(name))
                with self.assertRaises(psycopg2.errors.UniqueViolation):  # the ids of lost commits are skipped
                    commit(server, insert(2), "load")
                commit(server, insert(2), "load")
                self.assertEqual({ref: len(files) for ref, files in files_by_ref(server).items()},
                                 {"main": 1, "load": 3, "q3": 1})
                with self.assertRaisesRegex(psycopg2.Error, "a tag is read-only"):
                    commit(server, insert(), "q3")
        _, held, *_ = sorted((checkpoint / "columnar").iterdir())
        held.unlink()
        self.assertEqual([varve("scan", "data_file", "--path=columnar", f"--ref={ref}", f"--catalog={checkpoint}")
                          .returncode == 0 for ref in FILES], [True, False, False])


if __name__ == "__main__":
    unittest.main()
