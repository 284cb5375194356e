"""With --store, a follower serves branches, and a writer that is killed leaves each operation whole or undone."""

import signal
import tempfile

from harness import TIMEOUT_SECONDS, CommandError, DuckDb, varve
from shared_log_fixture import SharedLogTest

MAIN = list(range(100)) + list(range(300, 400))
BRANCH = list(range(200))


class BranchFailoverTest(SharedLogTest):
    def rows_by_ref(self, server):
        names = varve("sql", "-c", "SELECT name FROM varve.refs", "--format=csv", server.flag).split()[1:]
        return {ref: [i for i, in self.on(server, ref, "FROM lake.t ORDER BY i")] for ref in {"main", *names}}

    def start(self):
        """Returns a follower of a lake whose main and branch `load` have diverged. Its writer has stopped."""
        self.folder = self.enterContext(tempfile.TemporaryDirectory())
        writer = self.serve("writer", "--catalog-only")
        self.on(writer, "main", "CREATE TABLE lake.t AS SELECT range AS i FROM range(100)")
        varve("branch", "create", "load", writer.flag)
        self.on(writer, "load", "INSERT INTO lake.t FROM range(100, 200)")
        self.on(writer, "main", "INSERT INTO lake.t FROM range(300, 400)")
        follower = self.serve("follower", "--follow")
        self.assertEqual(self.rows_by_ref(follower), {"main": MAIN, "load": BRANCH})
        writer.terminate()
        self.assertEqual(writer.wait(TIMEOUT_SECONDS), 0)
        return follower

    def assert_atomic(self, command, after):
        self.duck = DuckDb()
        self.addCleanup(self.duck.close)
        for failpoint in "commit/after_write", None:  # before the store has the commit, and after the answer
            with self.subTest(failpoint):
                follower = self.start()
                # A server that uses the storage, or has used it, would make the first commit by itself.
                writer = self.serve("writer", "--catalog-only", failpoint=failpoint)
                if failpoint:
                    self.assertRaises(CommandError, varve, *command, writer.flag)
                else:
                    varve(*command, writer.flag)
                    writer.kill()
                self.assertEqual(writer.wait(TIMEOUT_SECONDS), -signal.SIGKILL)
                varve("promote", follower.flag)
                if failpoint:
                    self.assertEqual(self.rows_by_ref(follower), {"main": MAIN, "load": BRANCH})
                    varve(*command, follower.flag)
                self.assertEqual(self.rows_by_ref(follower), after)
                self.on(follower, "main", "CALL lake.set_option('expire_older_than', '0 seconds'); "
                        "CALL lake.set_option('delete_older_than', '0 seconds'); CHECKPOINT lake")
                self.assertEqual(self.rows_by_ref(follower), after)

    def test_create(self):
        self.assert_atomic(["branch", "create", "load", "--replace"], {"main": MAIN, "load": MAIN})

    def test_merge(self):
        self.assert_atomic(["merge", "load", "--strict=false"], {"main": sorted({*MAIN, *BRANCH})})

    def test_drop(self):
        self.assert_atomic(["branch", "drop", "load"], {"main": MAIN})
