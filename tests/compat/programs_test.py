"""Programs and scripts written against a release keep working."""

import os
import re
import shlex
import unittest

from tests.compat.samples import HERE, SampleTest


def lines_of(file):
    return [line for line in file.read_text().splitlines() if not line.startswith("#")]


class ProgramsTest(SampleTest):
    release = "d0b0062"

    def test_the_unchanged_example_writes_the_rows_it_wrote_then(self):
        printed = self.execute(os.environ["WRITE_CATALOG"], "written").stdout
        self.assertIn("snapshots 1 and 2 made; rows were deleted from file 0", printed)
        self.varve("export", "--catalog=written", "--history", "--to=csv:written.export")
        # The other relations hold times and random UUIDs.
        for relation in "column", "data_file", "delete_file", "file_column_stats", "snapshot_changes", "table_stats":
            self.assertEqual((self.folder / f"written.export/ducklake_{relation}.csv").read_text(),
                             (self.folder / f"example.export/ducklake_{relation}.csv").read_text())

    def test_commands_run(self):
        self.environment["VARVE_CATALOG"] = "example"
        for line in lines_of(HERE / self.release / "commands.txt"):
            command, expected = line.split(" => ")
            # This is an upgrade step of release 0.6, for a lake whose data files cannot be read.
            upgrade = ["--metadata-only"] * command.startswith("restore")
            with self.subTest(command):
                done = self.varve(*shlex.split(command.replace("=/lake/", "=/nowhere/lake/")), *upgrade)
                self.assertRegex(done.stdout + done.stderr, expected)

    def test_commands_keep_their_flags(self):
        for release in "d0b0062", "fe3cd40", "9244bd1", "a90f1a0":
            for command, *flags in map(str.split, lines_of(HERE / release / "flags.txt")):
                with self.subTest(release=release, command=command):
                    listed = re.findall(r"^  (--[a-z-]+)", self.varve("help", command).stdout, re.MULTILINE)
                    self.assertEqual(set(flags) - set(listed), set())


if __name__ == "__main__":
    unittest.main()
