"""A promotion lets DuckDB finish the flush that it has committed on the old writer."""

import subprocess
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor

from harness import TIMEOUT_SECONDS, DuckDb, free_port, program, varve


class PromotionTest(unittest.TestCase):
    def serve(self, name, *flags):
        """Starts a server on the shared store and returns its port."""
        port = free_port()
        process = self.enterContext(subprocess.Popen(
            [program("VARVE"), "serve", f"--catalog={self.folder}/{name}", f"--store=file:{self.folder}/store",
             f"--listen=127.0.0.1:{port}", "--log-level=error", *flags], stdout=subprocess.PIPE, text=True))
        self.addCleanup(process.kill)
        self.assertIn("ready", process.stdout.readline())
        return port

    def attach(self, port):
        duck = DuckDb()
        self.addCleanup(duck.close)
        duck.sql(f"ATTACH 'ducklake:postgres:host=127.0.0.1 port={port} dbname=lake' AS lake "
                 f"(DATA_PATH '{self.folder}/data/'); USE lake")
        return duck

    def test_a_promotion_right_after_the_commit_of_a_flush(self):
        self.folder = self.enterContext(tempfile.TemporaryDirectory())
        writer, follower = self.serve("writer"), self.serve("follower", "--follow")
        duck, watcher = self.attach(writer), self.attach(writer)
        duck.sql("CREATE TABLE t (i INT)")
        versions = 20  # each leaves a superseded table, which DuckDB drops after the commit
        for i in range(versions):
            duck.sql(f"INSERT INTO t (i) VALUES ({i}); ALTER TABLE t ADD c{i} INT")
        last_snapshot = "SELECT max(snapshot_id) FROM lake.snapshots()"
        before = watcher.sql(last_snapshot)
        with ThreadPoolExecutor() as pool:
            flush = pool.submit(duck.sql, "CALL ducklake_flush_inlined_data('lake')")
            while watcher.sql(last_snapshot) == before and not flush.done():
                pass
            varve("promote", f"--server=127.0.0.1:{follower}")
            flush.result(TIMEOUT_SECONDS)
        self.assertEqual(self.attach(follower).sql("SELECT i FROM t ORDER BY i"), [(i,) for i in range(versions)])
