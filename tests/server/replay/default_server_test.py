"""A server answers the recordings of DuckDB 2.0.1 as PostgreSQL does, and with native plans.

$VARVE_REPLAY names the program varve_replay. Because the guard is on, the test fails if the server refuses one of the
client's commits or rewrites one of its values. The recordings have no data files, so the lakes are catalog-only.
"""

import re
import subprocess
import unittest
import urllib.request
from pathlib import Path

from tests.client.harness import Server, free_port, program

FOLDER = Path(__file__).parent


class DefaultServerTest(unittest.TestCase):
    def replay(self, name, *flags):
        server = self.enterContext(Server("--catalog-only", *flags))
        done = subprocess.run([program("VARVE_REPLAY"), f"--to=127.0.0.1:{server.port}", "--native_plans",
                               FOLDER / "postgres" / f"duckdb20-{name}.jsonl.zst"],
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace")
        self.assertEqual(done.returncode, 0, done.stdout + server.log())
        return server.log()

    def test_every_type(self):
        """The recording flushes values that Parquet changes, which the guard would refuse."""
        log = self.replay("types", "--guard=correct")
        self.assertEqual(set(re.findall(r"guard rule (\S+)", log)), {"flush-changes-values"})

    def test_every_kind_of_commit(self):
        self.replay("commits")

    def test_migration(self):
        self.replay("migration")

    def test_file_lists_are_pruned(self):
        address = f"127.0.0.1:{free_port()}"
        self.replay("filters", f"--http={address}")
        with urllib.request.urlopen(f"http://{address}/metrics") as response:
            counts = re.findall(r"^varve_unpruned_file_lists_total\S+ (\S+)", response.read().decode(), re.MULTILINE)
        self.assertEqual(set(map(float, counts)), {0})
