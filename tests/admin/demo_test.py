"""The tour of `make demo` runs, and shows what it promises."""

import subprocess
import unittest

from fixture import ROOT


class DemoTest(unittest.TestCase):
    def test_it_recovers_a_table_with_its_rows(self):
        done = subprocess.run([ROOT / "scripts/demo.sh"], capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done)
        past, dropped, recovered = done.stdout.split("$ varve ls tables hr")[1:]
        with_two_rows = r"\nhr +copy +3 +0 +2 "
        self.assertRegex(past, with_two_rows)
        self.assertNotRegex(dropped.split("#")[0], "copy")
        self.assertRegex(recovered, with_two_rows)


if __name__ == "__main__":
    unittest.main()
