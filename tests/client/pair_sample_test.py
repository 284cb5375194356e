"""A short form of pair_matrix_test.py: a pair for each known kind of damage, and a few others on each layout."""

import os
import random
import unittest

from pairs.arena import Arena
from pairs.known import DAMAGING, DAMAGING_AFTER_EXPIRY
from pairs.operations import ALL_PAIRS, LAYOUTS

SEED = int(os.environ.get("VARVE_TEST_SEED", 1))
PAIRS_PER_LAYOUT = 3


class PairSampleTest(unittest.TestCase):
    def test_no_pair_damages_the_lake(self):
        rng = random.Random(SEED)
        dangerous = [rng.choice(group) for group in (*DAMAGING.values(), DAMAGING_AFTER_EXPIRY)]
        for layout in LAYOUTS:
            with Arena(layout) as arena:
                for pair in rng.sample(ALL_PAIRS, PAIRS_PER_LAYOUT) + (dangerous if layout == "plain" else []):
                    with self.subTest(layout=layout, pair=pair, seed=SEED):
                        outcome = arena.run(pair)
                        self.assertFalse(outcome.is_harmful, str(outcome))
