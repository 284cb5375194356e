"""Merges and undos against the model of by_name/."""

import os
import unittest

from by_name.runner import run
from tests.server.effects.fixture import postgres

FIRST = int(os.environ.get("VARVE_TEST_SEED", "1"))
COUNT = int(os.environ.get("VARVE_TEST_HISTORIES", "10"))


class ByNameTest(unittest.TestCase):
    def test_with_default_flags(self):
        with postgres() as conninfo:
            for seed in range(FIRST, FIRST + COUNT):
                self.assertGreater(run(seed, postgres=conninfo)["snapshots of tables in exports"], 0)

    def test_with_maintenance(self):
        with postgres() as conninfo:
            for seed in range(FIRST + COUNT, FIRST + 2 * COUNT):
                self.assertGreater(run(seed, maintains=True, postgres=conninfo)["snapshots of tables in exports"], 0)

    def test_shortcuts_decide_nothing(self):
        for seed in range(FIRST, FIRST + COUNT):
            expected = run(seed)
            for shortcut in "merge-notes", "differing-files":
                self.assertEqual(run(seed, environment={"VARVE_TEST_DISABLE_STEP": shortcut}), expected)
