"""Commits whose answers are lost, and readers beside a flush, with the statements that DuckDB sends."""

import os
import resource
import shlex
import shutil
import socket
import subprocess
import tempfile
import time
import unittest
from functools import partial
from pathlib import Path
from unittest import mock

import psycopg2
from fixture import LakeTest, varve
from guard_conflicts_test import CREATE, Change, delete_inline, end

BEGIN = "BEGIN TRANSACTION ISOLATION LEVEL REPEATABLE READ"
RETRY_WORDS = "(?i)conflict|concurrent|unique|primary key"
DOUBTFUL = 3  # the snapshot, which adds data file 30

INSERT_SQL = """
    INSERT INTO ducklake_data_file (data_file_id, table_id, begin_snapshot, path, path_is_relative, file_format,
        record_count, file_size_bytes, row_id_start)
    VALUES ({s}0, 1, {s}, 'ducklake-{s}.parquet', true, 'parquet', 100, 1, {s}00);
    UPDATE ducklake_table_stats SET record_count = record_count + 100, file_size_bytes = file_size_bytes + 1,
        next_row_id = {s}00 + 100"""
INSERT = Change("inserted_into_table:1", INSERT_SQL)
FLUSH = INSERT.listed_as("inserted_into_table:1,inline_flush:1")
OVERWRITE = Change("deleted_from_table:1", end("data_file")) + INSERT
DEPENDENT = delete_inline(30)
RESTORE = "restore", "unique_visitors", f"--to={DOUBTFUL - 1}", "--metadata-only"
FOLLOW_UP = "SELECT table_name FROM ducklake_inlined_data_tables"


class DoubtTest(LakeTest):
    """Table 1 has data file 20, of snapshot 2."""

    database = "lake"

    @classmethod
    def setUpClass(cls):
        pass

    def setUp(self):
        super().setUp()
        self.path = self.folder / "unique lake"
        self.catalog = f"--catalog={self.path}"
        self.files = self.folder / "data/main/t"
        self.files.mkdir(parents=True)
        self.must("init", "--ducklake-version=1.0", f"--data-path={self.folder}/data/", self.catalog)

    def serve(self, *flags, retracts=False):
        """Most tests look at a commit between its loss and its retraction, so they retract by hand."""
        return super().serve(*flags, *[] if retracts else ["--noretract-abandoned"])

    def start(self, *flags, **options):
        self.server = self.serve(self.catalog, *flags, **options)
        for change in (CREATE, INSERT):
            self.commit(change).close()

    def file(self, snapshot):
        return self.files / f"ducklake-{snapshot}.parquet"

    def connect(self):
        connection = psycopg2.connect(host="127.0.0.1", port=self.server.port, dbname=self.database, user="admin")
        self.addCleanup(connection.close)
        connection.autocommit = True
        return connection

    def commit(self, change, begin=BEGIN):
        """Returns the connection, which has sent nothing since COMMIT."""
        connection = self.connect()
        cursor = connection.cursor()
        cursor.execute(f"{begin}; SELECT max(snapshot_id) + 1 FROM ducklake_snapshot")
        snapshot, = cursor.fetchone()
        self.file(snapshot).write_text("x")
        cursor.execute(change.at(snapshot))
        cursor.execute("COMMIT")
        return connection

    @staticmethod
    def cut(connection):
        with socket.socket(fileno=os.dup(connection.fileno())) as same:
            same.shutdown(socket.SHUT_RDWR)

    def abandon(self, change=INSERT, **how):
        connection = self.commit(change, **how)
        (last,), = self.server.sql("SELECT max(snapshot_id) FROM ducklake_snapshot", lake=self.database)
        self.file(last).unlink()
        self.cut(connection)

    def await_true(self, condition):
        deadline = time.monotonic() + 120
        while not (result := condition()):
            self.assertLess(time.monotonic(), deadline)
            time.sleep(0.05)
        return result

    def advice(self):
        return [check["advice"] for check in self.server.api("lake/health")[1] if check["about"] == "abandoned commit"]

    def live_files(self):
        return [file for file, in self.server.sql(
            "SELECT data_file_id FROM ducklake_data_file WHERE end_snapshot IS NULL ORDER BY 1", lake=self.database)]

    def assert_commands_are_refused(self, reason):
        """Each of them would prevent the repair of the commit in doubt."""
        for command in ("gc apply --keep-last=1", "gc apply --changes-retention=0", "excise apply", "expire 2",
                        "erase unique_visitors --expire", "flush --keep-changes=0", "tag create new",
                        "branch create new"):
            with self.subTest(command):
                self.assertRegex(varve(*command.split(), self.catalog).stderr, reason)

    def assert_dependent_is_refused(self):
        with self.assertRaisesRegex(psycopg2.Error, f"^nothing was committed.*'varve retract {DOUBTFUL}'") as caught:
            self.commit(DEPENDENT)
        self.assertEqual(caught.exception.pgcode, "55000")
        self.assertNotRegex(str(caught.exception), RETRY_WORDS)


class LostAnswerTest(DoubtTest):
    def test_a_running_server_retracts(self):
        self.start(retracts=True)
        self.abandon(OVERWRITE)
        self.await_true(lambda: self.live_files() == [20])
        self.must("verify", "--files", self.catalog)

    def test_an_adopted_lake_retracts_its_own_commit_whose_snapshot_has_expired(self):
        self.must("checkpoint", "create", str(self.folder / "backup"), self.catalog)
        self.catalog = f"--catalog={self.folder / 'adopted'}"
        self.must("checkpoint", "restore", str(self.folder / "backup"), f"--to={self.folder / 'adopted'}")
        self.must("adopt", self.catalog)
        self.start(retracts=True)
        earlier = self.live_files()
        now = f"{time.time_ns() // 1_000_000:012x}"
        path = self.files / f"ducklake-{now[:8]}-{now[8:]}-7000-8000-000000000000.parquet"
        path.write_text("x")
        self.cut(self.commit(Change(INSERT.listed, INSERT.sql.replace("ducklake-{s}.parquet", path.name))))
        (doubtful,), = self.server.sql("SELECT max(snapshot_id) FROM ducklake_snapshot")
        self.commit(INSERT).close()
        self.server.sql(f"DELETE FROM ducklake_snapshot WHERE snapshot_id = {doubtful}")
        path.unlink()
        self.await_true(lambda: "are gone" in self.server.log())
        self.assertEqual(self.live_files(), [*earlier, (doubtful + 1) * 10], self.server.log())

    def test_nobody_reads_deletes_that_are_retracted(self):
        self.start(retracts=True)
        files = "SELECT data_file_id FROM ducklake_data_file WHERE end_snapshot IS NULL AND table_id = "
        writer, reader = self.commit(OVERWRITE), self.connect().cursor()
        reader.execute(f"{BEGIN}; {files} 7")
        self.file(DOUBTFUL).unlink()
        self.cut(writer)
        with self.assertRaisesRegex(psycopg2.Error, f"snapshot {DOUBTFUL}, which has been retracted") as caught:
            reader.execute(f"{files} 1")
        self.assertEqual(caught.exception.pgcode, "40001")
        reader.execute(f"ROLLBACK; {files} 1")
        self.assertEqual(reader.fetchall(), [(20,)])

    def test_the_only_file_of_a_lake_is_missed(self):
        self.server = self.serve(self.catalog, retracts=True)
        self.commit(CREATE).close()
        self.abandon()
        self.await_true(lambda: self.live_files() == [])

    def test_by_default_the_command_is_named_and_it_works(self):
        self.start()
        self.abandon()
        command, = self.await_true(self.advice)
        self.assertEqual(shlex.split(command), ["varve", "retract", str(DOUBTFUL), self.catalog])
        doctor = varve("doctor", self.catalog)
        self.assertEqual(doctor.returncode, 1)
        self.assertIn(command, doctor.stdout)
        self.await_true(
            lambda: self.server.sql("SELECT value FROM varve.metrics WHERE name = 'varve_abandoned_commits'") == [(1,)])
        self.assertEqual(self.live_files(), [20, 30])
        self.must(*shlex.split(command)[1:])
        self.assertEqual((self.live_files(), self.advice()), ([20], []))
        self.assertNotIn("abandoned", varve("doctor", self.catalog).stdout)

    def test_other_clients_are_checked_too(self):
        self.start()
        self.abandon(begin="BEGIN")
        self.await_true(self.advice)

    def test_answered_commits_are_not_checked(self):
        self.start()
        self.commit(INSERT).close()
        connection = self.commit(INSERT)
        connection.cursor().execute("DISCARD ALL")
        self.cut(connection)
        for snapshot in (3, 4):
            self.file(snapshot).unlink()
        self.commit(DEPENDENT + delete_inline(40)).close()
        self.abandon()
        command, = self.await_true(self.advice)
        self.assertIn("retract 6 ", command)

    def test_a_dependent_commit_waits_for_a_silent_client(self):
        self.start()
        self.commit(INSERT)
        self.file(DOUBTFUL).unlink()
        self.assert_dependent_is_refused()

    def test_a_dependent_commit_goes_on_if_the_files_stay(self):
        self.start()
        self.cut(self.commit(INSERT))
        self.commit(DEPENDENT)
        self.assertEqual(self.advice(), [])

    def test_only_dependent_commits_are_refused(self):
        self.start()
        self.abandon()
        self.commit(INSERT).close()
        self.commit(delete_inline(20)).close()
        self.assert_dependent_is_refused()
        without_snapshot = "UPDATE ducklake_data_file SET footer_size = 1 WHERE data_file_id = 30"
        self.assertEqual(self.server.sql(without_snapshot), "55000")
        self.must("retract", DOUBTFUL, self.catalog)

    def test_no_ref_prevents_the_retraction(self):
        self.start()
        self.abandon()
        for kind in "branch", "tag":
            self.assertIn(f"run 'varve retract {DOUBTFUL}' first", varve(kind, "create", "new", self.catalog).stderr)
        self.must("tag", "create", "earlier", f"--at={DOUBTFUL - 1}", self.catalog)
        self.must("retract", DOUBTFUL, self.catalog)
        self.must("branch", "create", "new", self.catalog)

    def test_a_retraction_comes_before_a_restore_or_a_merge(self):
        self.start()
        self.must("branch", "create", "load", self.catalog)
        self.abandon()
        for command in RESTORE, (*RESTORE, "--dry-run"), ("merge", "load"), ("heal",), ("migrate", "--to=1.1"):
            self.assertIn(f"run 'varve retract {DOUBTFUL}' first", varve(*command, self.catalog).stderr)

    def test_a_restore_is_the_repair_if_no_retraction_is_possible(self):
        self.start("--guard=log")
        self.abandon()
        self.commit(DEPENDENT).close()
        self.await_true(self.advice)
        self.assertIn(f"'varve restore TABLE --to={DOUBTFUL - 1}'", varve("retract", DOUBTFUL, self.catalog).stderr)
        self.must(*RESTORE, self.catalog)
        self.assertEqual(self.live_files(), [20])
        self.must("abandoned", self.catalog)
        self.must("branch", "create", "new", self.catalog)
        self.await_true(lambda: not self.advice())

    def test_a_retraction_after_a_restore_says_that_nothing_is_left_to_do(self):
        self.start()
        self.commit(INSERT).close()
        self.must(*RESTORE, self.catalog)
        self.assertIn("nothing is left to do", varve("retract", DOUBTFUL, self.catalog).stderr)

    def test_a_guard_that_only_logs_refuses_nothing(self):
        self.start("--guard=log")
        self.abandon()
        self.await_true(self.advice)
        self.commit(DEPENDENT).close()
        self.await_true(lambda: "snapshot 4 depends on it" in self.advice()[0])

    def test_retention_keeps_what_it_replaced(self):
        self.start()
        self.abandon(OVERWRITE)
        self.await_true(self.advice)
        self.assert_commands_are_refused(f"run 'varve retract {DOUBTFUL}' first")
        self.must("retract", DOUBTFUL, self.catalog)
        self.assertEqual(self.live_files(), [20])
        self.must("gc", "apply", "--keep-last=1", self.catalog)

    def test_a_flush_is_in_doubt_if_its_follow_up_breaks(self):
        self.start()
        connection = self.commit(FLUSH)
        connection.cursor().execute("DISCARD ALL")
        self.file(DOUBTFUL).unlink()
        self.cut(connection)
        self.await_true(self.advice)

    def test_a_flush_is_in_doubt_if_its_follow_up_fails_on_another_connection(self):
        self.start()
        self.commit(FLUSH).cursor().execute("DISCARD ALL")
        self.file(DOUBTFUL).unlink()
        self.assertEqual(self.server.sql(f"{BEGIN}; {FOLLOW_UP}; SELECT 1 / 0"), "22012")
        self.await_true(self.advice)

    def test_a_failed_write_has_no_word_that_makes_duckdb_retry(self):
        with mock.patch("subprocess.Popen", partial(subprocess.Popen, restore_signals=False)):  # ignores SIGXFSZ
            self.start()
        resource.prlimit(self.server.process.pid, resource.RLIMIT_FSIZE, (0, 0))
        with self.assertRaisesRegex(psycopg2.Error, "^it is not known whether the commit was made") as caught:
            self.commit(INSERT)
        self.assertNotRegex(str(caught.exception), RETRY_WORDS)


class HistoryTest(DoubtTest):
    """An expiry would erase file 20, which the commit in doubt has replaced."""

    EXPIRY = ("DELETE FROM ducklake_snapshot WHERE snapshot_id < 3;"
              "DELETE FROM ducklake_data_file WHERE data_file_id = 20")

    def crash_while_storage_is_away(self, *flags):
        self.start(*flags, retracts=True)
        self.commit(OVERWRITE)
        self.server.kill()
        self.file(DOUBTFUL).unlink()
        (self.folder / "data").rename(self.folder / "away")
        self.server = self.serve(self.catalog, *flags, retracts=True)

    def test_an_outage_and_a_restart_leave_the_commit_repairable(self):
        self.crash_while_storage_is_away()
        self.assertEqual(self.server.sql(self.EXPIRY), "55000")
        self.server.process.terminate()
        self.server.process.wait()
        self.server = self.serve(self.catalog, retracts=True)
        self.assertEqual(self.server.sql(self.EXPIRY), "55000")
        (self.folder / "away").rename(self.folder / "data")
        self.await_true(lambda: self.live_files() == [20])

    def test_nothing_builds_on_the_commit_during_the_outage(self):
        self.crash_while_storage_is_away()
        with mock.patch.object(self, "files", self.folder / "away/main/t"):
            self.assertRaisesRegex(psycopg2.Error, f"prevent the repair of snapshot {DOUBTFUL}", self.commit, DEPENDENT)
            self.commit(INSERT).close()
        self.assertIn("storage is out of reach", varve(*RESTORE, self.catalog).stderr)
        (self.folder / "away").rename(self.folder / "data")
        self.await_true(lambda: self.live_files() == [20, 40])

    def test_after_a_dependent_commit_a_restore_remains(self):
        self.crash_while_storage_is_away("--guard=log")
        with mock.patch.object(self, "files", self.folder / "away/main/t"):
            self.commit(DEPENDENT).close()
        self.server.kill()
        (self.folder / "away").rename(self.folder / "data")
        self.server = self.serve(self.catalog, retracts=True)
        self.assertIn("snapshot 4 depends on it", self.await_true(self.advice)[0])
        self.assertEqual(self.server.sql(self.EXPIRY), "55000")
        self.must(*RESTORE, self.catalog)
        self.assertEqual(self.server.sql("SELECT path FROM ducklake_data_file WHERE end_snapshot IS NULL"),
                         [(self.file(2).name,)])
        self.await_true(lambda: not self.advice())

    def test_no_command_passes_a_commit_whose_files_have_not_been_seen(self):
        self.crash_while_storage_is_away()
        self.assert_commands_are_refused("storage is out of reach|does not see the lake's files")
        self.must("tag", "create", "earlier", "--at=1", self.catalog)

    def test_nor_in_a_copy_or_after_an_adoption(self):
        self.start(retracts=True)
        self.commit(OVERWRITE)
        self.server.kill()
        self.file(DOUBTFUL).unlink()
        (self.folder / "data").rename(self.folder / "away")
        shutil.copytree(self.path, self.folder / "copy")
        self.must("adopt", "--allow-missing-files", self.catalog)
        for catalog in self.catalog, f"--catalog={self.folder}/copy":
            self.assertIn("storage is out of reach", varve("gc", "apply", "--keep-last=1", catalog).stderr)

    def test_no_expiry_takes_the_snapshot_that_a_restore_needs(self):
        self.crash_while_storage_is_away()
        expiry = f"DELETE FROM ducklake_snapshot WHERE snapshot_id = {DOUBTFUL - 1}"
        for statements in expiry, f"{INSERT.at(DOUBTFUL + 1)}; {expiry}":
            self.assertEqual(self.server.sql(statements), "55000")

    def test_no_command_passes_an_abandoned_commit_while_no_server_runs(self):
        self.start(retracts=True)
        self.commit(OVERWRITE)
        self.server.kill()
        self.file(DOUBTFUL).unlink()
        self.assert_commands_are_refused(f"run 'varve retract {DOUBTFUL}' first")
        self.server = self.serve(self.catalog, retracts=True)
        self.await_true(lambda: self.live_files() == [20])

    def test_a_successor_inherits_the_doubt_beyond_the_last_256(self):
        store = f"--store=file:{self.folder}/store"
        self.start(store, retracts=True)
        connection = self.commit(OVERWRITE)
        (self.folder / "data").rename(self.folder / "away")
        self.files = self.folder / "away/main/t"
        self.file(DOUBTFUL).unlink()
        self.cut(connection)
        for _ in range(260):
            self.commit(INSERT).close()
        self.await_true(lambda: any(f"doubt {DOUBTFUL}\n".encode() in entry.read_bytes()
                                    for entry in self.folder.glob("store/log/0*")))
        self.server.kill()
        self.server = self.serve(f"--catalog={self.folder}/follower", "--follow", store, retracts=True)
        self.must("promote", self.server.flag)
        self.assertEqual(self.server.sql(self.EXPIRY), "55000")
        (self.folder / "away").rename(self.folder / "data")
        self.await_true(lambda: self.live_files()[:2] == [20, 40])

    def test_a_catalog_only_lake_expires_as_postgresql_does(self):
        self.crash_while_storage_is_away("--catalog-only")
        self.assertEqual(self.server.sql(self.EXPIRY), [])

    def test_so_does_one_that_is_declared_so_later(self):
        self.crash_while_storage_is_away()
        self.server.kill()
        self.server = self.serve(self.catalog, "--catalog-only")
        self.await_true(lambda: self.server.sql(self.EXPIRY) == [])


class NewWriterTest(DoubtTest):
    def test_after_a_kill_nothing_builds_on_the_last_commits(self):
        self.start()
        self.commit(OVERWRITE)
        self.server.kill()
        self.file(DOUBTFUL).unlink()
        self.server = self.serve(self.catalog, "--keep-last=1")
        self.assert_dependent_is_refused()
        self.must("retract", DOUBTFUL, self.catalog)
        self.assertEqual(self.live_files(), [20])

    def test_after_a_failover(self):
        store = f"--store=file:{self.enterContext(tempfile.TemporaryDirectory())}"
        self.start(store)
        follower = self.serve(f"--catalog={self.folder}/follower", store, "--follow")
        self.commit(INSERT)
        self.server.kill()
        self.file(DOUBTFUL).unlink()
        self.server = follower
        self.must("promote", follower.flag)
        self.assert_dependent_is_refused()

    def test_a_commit_whose_folder_is_missing_is_not_retracted(self):
        self.start(retracts=True)
        connection = self.commit(Change("inserted_into_table:1", INSERT_SQL.replace("'ducklake-", "'away/ducklake-")))
        self.cut(connection)
        self.assertIn("put the files back", self.await_true(self.advice)[0])
        self.assertEqual(self.live_files(), [20, 30])

    def test_a_commit_stays_in_doubt_after_a_second_failover(self):
        store = f"--store=file:{self.folder}/store"
        self.start(store, retracts=True)
        self.commit(INSERT)
        for name in "second", "third":
            self.server.kill()
            self.server = self.serve(f"--catalog={self.folder}/{name}", "--follow", store, retracts=True)
            self.must("promote", self.server.flag)
            self.await_true(lambda: any(b"settled" in entry.read_bytes() for entry in self.folder.glob("store/log/0*")))
        self.file(DOUBTFUL).unlink()
        self.await_true(lambda: self.live_files() == [20])

    def test_a_shutdown_settles_only_what_was_answered(self):
        self.start()
        self.cut(self.commit(INSERT))
        self.commit(INSERT).close()
        self.server.process.terminate()
        self.server.process.wait()
        for snapshot in (3, 4):
            self.file(snapshot).unlink()
        self.server = self.serve(self.catalog)
        self.commit(delete_inline(40)).close()
        self.assert_dependent_is_refused()

    def test_an_abandoned_commit_is_remembered_beyond_the_last_256(self):
        self.start()
        self.abandon()
        self.await_true(Path(self.path, "commits-in-doubt").exists)
        for _ in range(260):
            self.commit(INSERT).close()
        self.server.kill()
        self.assertIn(f"varve retract {DOUBTFUL} ", varve("doctor", self.catalog).stdout)
        self.server = self.serve(self.catalog, retracts=True)
        self.await_true(lambda: 30 not in self.live_files())


class BranchTest(DoubtTest):
    def start_branch(self, *flags, **options):
        self.start(*flags, **options)
        self.must("branch", "create", "load", self.server.flag)
        self.database = "lake@load"

    def test_a_running_server_retracts(self):
        self.start_branch(retracts=True)
        self.abandon(OVERWRITE)
        self.await_true(lambda: self.live_files() == [20])
        self.must("verify", "--files", "--ref=load", self.catalog)
        self.assertEqual(self.server.sql("SELECT max(snapshot_id) FROM ducklake_snapshot"), [(2,)])

    def test_by_default_the_command_is_named_and_it_works(self):
        self.start_branch()
        self.abandon()
        command, = self.await_true(self.advice)
        self.assertEqual(shlex.split(command), ["varve", "retract", str(DOUBTFUL), self.catalog, "--ref=load"])
        self.assertIn(command, varve("doctor", self.catalog).stdout)
        self.await_true(
            lambda: self.server.sql("SELECT value FROM varve.metrics WHERE name = 'varve_abandoned_commits'") == [(1,)])
        with self.assertRaisesRegex(psycopg2.Error, f"'varve retract {DOUBTFUL} --ref=load'"):
            self.commit(DEPENDENT)
        self.must(*shlex.split(command)[1:])
        self.assertEqual((self.live_files(), self.advice()), ([20], []))

    def test_a_dependent_commit_goes_on_if_the_files_stay(self):
        self.start_branch()
        self.cut(self.commit(INSERT))
        self.commit(DEPENDENT + delete_inline(20))
        self.assertEqual(self.advice(), [])

    def test_a_merge_does_not_publish_an_abandoned_commit(self):
        self.start_branch()
        self.abandon()
        refusal = f"are gone.*'varve retract {DOUBTFUL} --ref=load'"
        self.assertRegex(varve("merge", "load", self.catalog).stderr, refusal)
        self.server.kill()
        self.assertRegex(varve("merge", "load", self.catalog).stderr, refusal)
        self.must("retract", DOUBTFUL, "--ref=load", self.catalog)
        self.must("merge", "load", self.catalog)
        self.must("verify", "--files", self.catalog)

    def test_nor_one_whose_files_have_not_been_seen(self):
        self.start_branch(retracts=True)
        self.database = "lake"
        self.commit(Change("", "SELECT 1")).close()  # so that an update has work to do
        self.database = "lake@load"
        connection = self.commit(OVERWRITE)
        (self.folder / "data").rename(self.folder / "away")
        (self.folder / f"away/main/t/{self.file(DOUBTFUL).name}").unlink()
        self.cut(connection)
        for command in ["merge"], ["branch", "update"]:
            self.assertIn("storage is out of reach", varve(*command, "load", self.catalog).stderr)
        self.server.kill()
        self.assertIn("storage is out of reach", varve("merge", "load", self.catalog).stderr)
        (self.folder / "away").rename(self.folder / "data")
        self.server = self.serve(self.catalog, retracts=True)
        self.await_true(lambda: self.live_files() == [20])

    def test_a_merge_is_never_abandoned(self):
        self.start_branch()
        self.server.leave_range_of_ids("load")
        self.commit(INSERT).close()
        self.must("merge", "load", self.catalog)
        self.database = "lake"
        self.commit(INSERT).close()
        self.server.kill()
        for snapshot in (3, 4):
            self.file(snapshot).unlink()
        listed = varve("abandoned", "--format=csv", self.catalog).stdout.splitlines()[1:]
        self.assertEqual([line.partition(",")[0] for line in listed], ["4"])

    def test_a_new_writer_retracts_no_commit_that_was_answered(self):
        store = f"--store=file:{self.folder}/store"
        self.start_branch(store, retracts=True)
        for self.database in "lake@load", "lake":
            self.commit(INSERT).cursor().execute("SELECT 1")
        self.await_true(lambda: 2 <= sum(entry.read_bytes().count(f"settled {DOUBTFUL}".encode())
                                         for entry in self.folder.glob("store/log/0*")))
        self.server.kill()
        self.file(DOUBTFUL).unlink()
        self.server = self.serve(f"--catalog={self.folder}/follower", "--follow", store, retracts=True)
        self.must("promote", self.server.flag)
        self.await_true(lambda: self.server.log().count("nothing shows that its client gave it up") >= 2)
        for self.database in "lake@load", "lake":
            self.assertEqual(self.live_files(), [20, 30])

    def test_a_new_writer_checks_branches_that_nobody_opens(self):
        store = f"--store=file:{self.folder}/store"
        self.start_branch(store)
        self.commit(OVERWRITE)
        self.server.kill()
        self.file(DOUBTFUL).unlink()
        self.server = self.serve(f"--catalog={self.folder}/follower", store, "--follow", retracts=True)
        self.must("promote", self.server.flag)
        self.await_true(lambda: self.server.sql("SELECT head FROM varve.refs") == [(DOUBTFUL + 1,)])
        self.assertEqual(self.live_files(), [20])


class FlushedTableTest(DoubtTest):
    OLD, NEW = "ducklake_inlined_data_1_1", "ducklake_inlined_data_1_2"

    def setUp(self):
        super().setUp()
        self.start("--guard=off")
        for name in (self.OLD, self.NEW):
            self.server.sql(f"CREATE TABLE {name} (row_id BIGINT, begin_snapshot BIGINT, end_snapshot BIGINT, c1 INT)")
        self.assertEqual(self.server.sql(f"DROP TABLE {self.OLD}"), [])

    def test_it_reads_as_empty_and_takes_no_rows(self):
        self.assertEqual(self.server.sql(f"SELECT row_id, c1 FROM public.{self.OLD} WHERE begin_snapshot <= 2"), [])
        self.assertEqual(self.server.sql(f"DELETE FROM {self.OLD} WHERE begin_snapshot <= 2"), [])
        self.assertEqual(self.server.sql(f"INSERT INTO {self.OLD} VALUES (1, 2, NULL, 1)"), "42P01")

    def test_only_duckdb_finds_its_columns(self):
        columns = ("SELECT attname FROM pg_class JOIN pg_attribute ON pg_class.oid = attrelid "
                   "WHERE attnum > 3 AND {}").format
        keys = "UNION ALL SELECT conname FROM pg_constraint WHERE false"
        for name in (f"relname='{self.OLD}'", f"translate(relname, 'A', 'a') = '{self.OLD}'"):
            self.assertEqual(self.server.sql(f"{columns(name)} {keys}"), [("c1",)])
            self.assertEqual(self.server.sql(columns(name)), [])

    def test_other_missing_tables_are_errors(self):
        self.assertEqual(self.server.sql("SELECT * FROM ducklake_inlined_data_1_0"), "42P01")
        self.assertEqual(self.server.sql("SELECT * FROM ducklake_inlined_data_9_1"), "42P01")
        self.server.sql(f"INSERT INTO ducklake_inlined_data_tables VALUES (1, '{self.NEW}', 2); DROP TABLE {self.NEW}")
        self.assertEqual(self.server.sql(f"SELECT * FROM {self.NEW}"), "42P01")


if __name__ == "__main__":
    unittest.main()
