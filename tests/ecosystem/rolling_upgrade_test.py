"""Release 0.3 and this build share a log, in both roles, through large changes."""

import os
import subprocess
import sys
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tests/client"))

from harness import TIMEOUT_SECONDS, varve  # noqa: E402
from shared_log_fixture import LargeChangeTest  # noqa: E402

RELEASE = "9244bd1"


def released_program():
    if "VARVE_RELEASED" in os.environ:
        return os.environ["VARVE_RELEASED"]
    source = ROOT / "build" / RELEASE
    if not source.exists():
        subprocess.run(["git", "clone", "--quiet", "--no-checkout", ROOT, source], check=True)
    for command in (f"git checkout --quiet {RELEASE}", "scripts/install_duckdb.sh", "cmake --preset release",
                    f"cmake --build --preset release --target varve -j {os.cpu_count()}"):
        subprocess.run(command.split(), cwd=source, check=True, stdout=subprocess.DEVNULL)
    return source / "build/release/bin/varve"


class RollingUpgradeTest(LargeChangeTest):
    def await_count(self, server, rows, count):
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while self.count(server, rows) != count:
            self.assertLess(time.monotonic(), deadline, rows)

    def test_one_server_after_the_other(self):
        released = released_program()
        first = self.serve("first", binary=released)
        self.fill(first)
        second = self.serve("second", "--follow", binary=released)
        third = self.serve("third", "--follow", binary=released)
        second.terminate()
        second.wait(TIMEOUT_SECONDS)
        second = self.serve("second", "--follow")
        self.assert_rows(second, "files", self.FILES)
        first.terminate()
        first.wait(TIMEOUT_SECONDS)
        varve("promote", second.flag)
        servers = (self.serve("first", "--follow"), second, third)

        self.compact(second)
        self.on(second, "main", f"{self.FLUSH}; {self.DROP}")
        for server in servers:
            self.await_count(server, "data_file WHERE end_snapshot IS NULL", 1)
            self.assert_rows(server, f"files {self.FULL}", self.FILES)
            self.assert_rows(server, "inlined", self.INLINED_ROWS)

        self.on(second, "main", f"{self.EXPIRE}; {self.CLEAN_UP}")
        self.compact(second)
        self.on(second, "main", f"INSERT INTO lake.inlined VALUES ({self.INLINED_ROWS})")
        for server in servers:
            self.await_count(server, "snapshot", 2)
            self.assertEqual(self.count(server, "file_column_stats"), 1)
            self.assert_rows(server, "inlined", self.INLINED_ROWS + 1)
        varve("verify", "--files", second.flag)
        subprocess.run([released, "verify", third.flag], check=True, stdout=subprocess.DEVNULL)
