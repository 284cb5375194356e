"""A follower takes over from a writer that is killed within a large change."""

import signal
import time
from pathlib import Path

from harness import TIMEOUT_SECONDS, CommandError, varve
from shared_log_fixture import LargeChangeTest


class LargeFailoverTest(LargeChangeTest):
    def fail_over(self, statement, commits, before=""):
        """Returns the new writer. The log has so many of the statement's commits."""
        writer = self.serve("writer")
        self.fill(writer)
        self.on(writer, "main", before)
        self.compact(writer)
        follower = self.serve("follower", "--follow", "--keep-log=1s")  # recovery would hold expired files
        writer.terminate()
        self.assertEqual(writer.wait(TIMEOUT_SECONDS), 0)
        writer = self.serve("writer", "--spill-after-mb=1", failpoint=f"commit/before_write:{commits + 1}")
        self.assertRaises(CommandError, self.on, writer, "main", statement)
        self.assertEqual(writer.wait(TIMEOUT_SECONDS), -signal.SIGKILL)
        varve("promote", follower.flag)
        return follower

    def test_a_drop(self):
        server = self.fail_over(self.DROP, 1)
        self.assertEqual(self.count(server, "data_file WHERE end_snapshot IS NULL"), 0)
        self.assert_rows(server, f"files {self.FULL}", self.FILES)
        varve("undrop", "files", server.flag)
        self.assert_rows(server, "files", self.FILES)
        varve("verify", "--files", server.flag)

    def test_an_expiry(self):
        server = self.fail_over(self.EXPIRE, 2, before=self.DROP)
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while self.count(server, "files_scheduled_for_deletion") < self.FILES:
            self.assertLess(time.monotonic(), deadline, "the new writer does not resume")
        self.on(server, "main", self.CLEAN_UP)
        self.assertEqual(list(Path(self.folder).rglob("*.parquet")), [])
        varve("verify", "--files", server.flag)

    def test_a_flush(self):
        server = self.fail_over(self.FLUSH, 0)
        self.assert_rows(server, "inlined", self.INLINED_ROWS)
        self.assertEqual(self.on(server, "main", self.FLUSH)[0][-1], str(self.INLINED_ROWS))
        for reader in server, self.serve("writer", "--follow"):
            self.assert_rows(reader, "inlined", self.INLINED_ROWS)
            self.assert_rows(reader, f"inlined {self.FULL}", self.INLINED_ROWS)
        varve("verify", "--files", server.flag)
