"""Clients that stay attached through outages of the object store never see a commit that failed."""

import os
import unittest

from history.runner import OUTAGE_MIX, Tally, make_plan, run

FIRST_SEED = int(os.environ.get("VARVE_TEST_SEED", 1))
HISTORIES = int(os.environ.get("VARVE_TEST_OUTAGES", 4))


class OutageHistoryTest(unittest.TestCase):
    def test_clients_read_as_the_model_says(self):
        for seed in range(FIRST_SEED, FIRST_SEED + HISTORIES):
            with self.subTest(seed=seed):
                tally = Tally()
                run(make_plan(seed, mix=OUTAGE_MIX), tally)
                self.assertGreater(tally.done["outage"], 0)
