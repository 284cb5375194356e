"""A short run of the soak test with DuckDB among its clients."""

import shlex
import subprocess
import sys
import unittest
from pathlib import Path

from harness import program


class SoakTest(unittest.TestCase):
    def test_duckdb_loses_no_row_through_crashes_and_failovers(self):
        soak = Path(__file__).parent.parent / "soak" / "soak.py"
        shell = shlex.join([program("DUCKDB"), "-csv"])
        done = subprocess.run(
            [sys.executable, soak, f"--varve={program('VARVE')}", f"--duckdb={shell}", "--minutes=0.5"],
            capture_output=True, text=True)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
