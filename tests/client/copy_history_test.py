"""Copies that are served with all flags take no row from the original, and recovery can read every moment."""

import os
import unittest

from history.runner import COPY_MIX, Tally, make_plan, run

FIRST_SEED = int(os.environ.get("VARVE_TEST_SEED", 1))
HISTORIES = int(os.environ.get("VARVE_TEST_HISTORIES", 20))


class CopyHistoryTest(unittest.TestCase):
    def test_the_original_reads_as_the_model_says(self):
        for seed in range(FIRST_SEED, FIRST_SEED + HISTORIES):
            with self.subTest(seed=seed):
                tally = Tally()
                run(make_plan(seed, mix=COPY_MIX), tally)
                self.assertGreater(tally.done["empty_copy"], 0)
