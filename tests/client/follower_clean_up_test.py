"""No file is deleted through a server that lacks commits of the shared log, or has some that the log lacks."""

import signal
import tempfile
from pathlib import Path

from harness import CommandError, DuckDb, eventually, varve
from shared_log_fixture import SharedLogTest

TWO_FILES = ("CALL lake.set_option('delete_older_than', '0 seconds');"
             "CREATE TABLE lake.t AS FROM range(100) r(i); INSERT INTO lake.t FROM range(100)")
COMPACT = "CALL ducklake_merge_adjacent_files('lake')"
CLEAN_UP = "CALL ducklake_cleanup_old_files('lake', cleanup_all => true)"
ORPHANS = "CALL ducklake_delete_orphaned_files('lake', cleanup_all => true)"


class FollowerCleanUpTest(SharedLogTest):
    def setUp(self):
        self.folder = self.enterContext(tempfile.TemporaryDirectory())
        self.duck = DuckDb()
        self.addCleanup(self.duck.close)

    def files(self):
        return set(Path(self.folder, "data").rglob("*.parquet"))

    def assert_deletes_nothing(self, server):
        files = self.files()
        self.assertRaisesRegex(CommandError, "only the writer can tell", self.on, server, "main", ORPHANS)
        self.assertEqual(self.on(server, "main", CLEAN_UP), [])
        self.assertEqual(self.files(), files)

    def test_a_follower_and_a_replaced_writer(self):
        first = self.serve("first", "--keep-log=0s")
        self.on(first, "main", f"{TWO_FILES}; {COMPACT}")
        second = self.serve("second", "--keep-log=0s", "--follow")
        self.assert_deletes_nothing(second)
        first.send_signal(signal.SIGSTOP)
        varve("promote", second.flag)
        self.on(second, "main", "INSERT INTO lake.t FROM range(100)")
        first.send_signal(signal.SIGCONT)
        files = self.files()
        self.assertRaises(CommandError, self.on, first, "main", ORPHANS)
        self.assertEqual(self.files(), files)
        eventually(lambda: self.on(second, "main", f"{CLEAN_UP}; {ORPHANS}") is not None and len(self.files()) == 2)

    def test_a_writer_whose_commits_wait_for_the_log(self):
        writer = self.serve("writer", "--keep-log=0s", "--commit=local")
        self.on(writer, "main", f"{TWO_FILES}; {ORPHANS}")
        log = Path(self.folder, "store/log")
        log.rename(log.with_name("away"))
        log.touch()
        self.on(writer, "main", COMPACT)
        self.assert_deletes_nothing(writer)
        self.assertRaisesRegex(CommandError, "shared log|writer", varve, "maintenance", "apply", writer.flag)
        self.assertEqual(len(self.files()), 3)
