"""Earlier releases and this build share a log, in both roles."""

import os
import shutil
import subprocess
import sys
import time
import unittest
from pathlib import Path
from unittest import mock

ROOT = Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tests/client"))

from harness import TIMEOUT_SECONDS, CommandError, Server, eventually, varve  # noqa: E402
from shared_log_fixture import LargeChangeTest  # noqa: E402

RELEASE_0_3, RELEASE_0_4 = "9244bd1", "a90f1a0"


def released_program(release):
    if given := os.environ.get("VARVE_RELEASED" if release == RELEASE_0_3 else "VARVE_RELEASED_0_4"):
        return given
    source = ROOT / "build" / release
    if not source.exists():
        subprocess.run(["git", "clone", "--quiet", "--no-checkout", ROOT, source], check=True)
    for command in (f"git checkout --quiet {release}", "scripts/install_duckdb.sh", "cmake --preset release",
                    f"cmake --build --preset release --target varve -j {os.cpu_count()}"):
        subprocess.run(command.split(), cwd=source, check=True, stdout=subprocess.DEVNULL)
    return source / "build/release/bin/varve"


class RollingUpgradeTest(LargeChangeTest):
    def await_count(self, server, rows, count):
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while self.count(server, rows) != count:
            self.assertLess(time.monotonic(), deadline, rows)

    def test_one_server_after_the_other(self):
        released = released_program(RELEASE_0_3)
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


class SeveralLakesTest(unittest.TestCase):
    """Of release 0.4, with --lakes. Each lake has one row for each step, and one in another metadata schema."""

    def run_as(self, server, is_released):
        server.stop()
        server.flags = self.flags if is_released else (*self.flags, "--close-after=1s")
        server.CREATION = [] if is_released else Server.CREATION  # release 0.4 needs no flag for that
        with mock.patch.dict(os.environ, {"VARVE": str(released_program(RELEASE_0_4))} if is_released else {}):
            server.start()

    def on(self, server, lake, schema, statements):
        try:
            return self.duck.sql(f"ATTACH 'ducklake:postgres:{server.conninfo(lake)}' AS lake (METADATA_SCHEMA "
                                 f"'{schema}', DATA_PATH '{self.data}/{lake}/{schema}/');\n{statements}")
        except CommandError:  # until the failover, or until the follower has the lake
            return None
        finally:
            self.duck.sql("DETACH DATABASE IF EXISTS lake")

    def step(self, writer, follower):
        """Also adds a lake."""
        self.steps[f"lake{len(self.steps)}"] = 0
        time.sleep(15)  # for the lakes to close
        for lake, done in self.steps.items():
            for schema in "public", "other":
                eventually(lambda: self.on(writer, lake, schema, "CREATE TABLE IF NOT EXISTS lake.t (i INT)") == [])
                rows = self.on(writer, lake, schema, f"INSERT INTO lake.t VALUES ({done}); FROM lake.t ORDER BY i")
                self.assertEqual(rows, [(i,) for i in range(done + 1)])
                eventually(lambda: self.on(follower, lake, schema, "SELECT max(i + 1) FROM lake.t") == [(done + 1,)])
            self.steps[lake] += 1

    def test_one_server_after_the_other(self):
        first, second = self.enterContext(Server()), self.enterContext(Server())
        self.flags = f"--store=file:{first.folder}/store", "--take-over-after=5s"
        self.data, self.duck, self.steps = first.folder / "data", first.new_shell(), {}
        for server in first, second:
            server.stop()
            shutil.rmtree(server.folder / "lakes")
            self.run_as(server, is_released=True)
        self.step(first, second)
        self.run_as(second, is_released=False)
        self.step(first, second)
        for writer, old_writer, is_released in (second, first, True), (first, second, False), (second, first, False):
            old_writer.stop()
            view = f"CREATE VIEW lake.v{len(self.steps)} AS SELECT 1"
            eventually(lambda: self.on(writer, "lake0", "public", view) == [])
            self.run_as(old_writer, is_released)
            self.step(writer, old_writer)
        for lake in self.steps:
            second.varve("verify", "--files", lake=lake)
