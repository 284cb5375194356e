"""The tour of `make demo` shows the rows that it promises, and fails otherwise. $DUCKDB names a DuckDB shell."""

import os
import re
import shlex
import subprocess
import tempfile
import unittest
from pathlib import Path

from fixture import ROOT


def demo(**programs):
    return subprocess.run([ROOT / "scripts/demo.sh"], env=os.environ | programs, capture_output=True, encoding="utf-8")


class DemoTest(unittest.TestCase):
    def test_it_shows_the_rows_after_each_step(self):
        done = demo()
        self.assertEqual(done.returncode, 0, done)
        shown = [(database, {item: int(amount) for item, amount in re.findall(r"│ +\d+ +│ (\w+) +│ +(\d+)", table)})
                 for database, table in re.findall(r"duckdb (\S+)> FROM orders(.*?)┘", done.stdout, re.DOTALL)]
        written = {"kayak": 900, "paddle": 80, "rope": 15}
        self.assertEqual(shown, [("lake", written),
                                 ("lake", dict.fromkeys(written, 0)),
                                 ("lake", written),
                                 ("lake@load", written | {"tent": 300}),
                                 ("lake", written | {"paddle": 70}),
                                 ("lake", written | {"paddle": 70, "tent": 300})])

    def demo_with_restore_that_only_exits(self, code):
        folder = self.enterContext(tempfile.TemporaryDirectory(dir=ROOT / "build"))  # /dev/shm may be noexec
        varve, real = Path(folder) / "varve", shlex.quote(os.environ["VARVE"])
        varve.write_text(f'#!/bin/sh\n[ "$1" != restore ] || exit {code}\nexec {real} "$@"\n')
        varve.chmod(0o755)
        return demo(VARVE=str(varve))

    def test_it_fails_at_wrong_rows(self):
        done = self.demo_with_restore_that_only_exits(0)
        self.assertEqual(done.returncode, 1, done)
        self.assertIn("and has '1,kayak,0 2,paddle,0 3,rope,0'", done.stderr)

    def test_it_fails_with_a_step(self):
        self.assertEqual(self.demo_with_restore_that_only_exits(7).returncode, 7)


if __name__ == "__main__":
    unittest.main()
