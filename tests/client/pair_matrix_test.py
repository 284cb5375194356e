"""No pair of operations of two real clients damages a served lake (README.md)."""

import os
import random
import unittest

from pairs.arena import Arena
from pairs.known import DAMAGING, DAMAGING_AFTER_EXPIRY, HARMLESS_BUT_REFUSED, both_ways, listed, pairs
from pairs.operations import ALL_PAIRS, LAYOUTS

SEED = int(os.environ.get("VARVE_TEST_SEED", 1))
SAMPLE = os.environ.get("VARVE_TEST_PAIRS", "15")
DANGEROUS = listed(DAMAGING) + DAMAGING_AFTER_EXPIRY


def chosen_pairs(layout):
    if SAMPLE == "all":
        return ALL_PAIRS
    return list(dict.fromkeys(DANGEROUS + random.Random(f"{SEED} {layout}").sample(ALL_PAIRS, int(SAMPLE))))


class PairMatrixTest(unittest.TestCase):
    def test_no_pair_damages_the_lake(self):
        for layout in LAYOUTS:
            with Arena(layout) as arena:
                for pair in chosen_pairs(layout):
                    with self.subTest(layout=layout, pair=pair, seed=SEED):
                        outcome = arena.run(pair)
                        self.assertFalse(outcome.is_harmful, str(outcome))
                        if outcome.is_refused_by_guard and layout == "plain":
                            self.assertIn(pair, DANGEROUS + listed(HARMLESS_BUT_REFUSED), str(outcome))

    def test_the_guard_lets_pairs_commit_that_it_can_complete(self):
        with Arena() as arena:
            for pair in (*both_ways("delete_few", "delete_whole_file"), *pairs("flush", "create_table rename_table")):
                with self.subTest(pair):
                    outcome = arena.run(pair)
                    self.assertEqual(outcome.verdict, "committed", str(outcome))

    def test_those_pairs_are_refused_without_their_correction(self):
        for step, group in (("redundant-deletes", both_ways("delete_few", "delete_whole_file")),
                            ("whole-flush", pairs("flush", "create_table rename_table"))):
            with self.subTest(step), Arena(environment={"VARVE_TEST_DISABLE_STEP": step}) as arena:
                self.assertTrue(any(arena.run(pair).is_refused_by_guard for pair in group))

    def test_the_pairs_listed_as_harmless_are_so(self):
        with Arena(guard="off") as arena:
            for pair in listed(HARMLESS_BUT_REFUSED):
                with self.subTest(pair):
                    outcome = arena.run(pair)
                    self.assertFalse(outcome.is_harmful, str(outcome))

    def test_without_the_guard_the_model_and_verify_find_the_damage(self):
        with Arena(guard="off") as arena:
            for rule, group in DAMAGING.items():
                outcomes = [arena.run(pair) for pair in (group if SAMPLE == "all" else group[:2])]
                # A newer client may refuse some pairs by itself.
                for outcome in (outcome for outcome in outcomes if not outcome.refusal):
                    with self.subTest(outcome.pair):
                        self.assertTrue(outcome.is_harmful)
                        self.assertIn(rule, outcome.rules or [None])
            self.assertRegex(arena.run("update_few/merge_files").damage, "^1 surplus rows")


if __name__ == "__main__":
    unittest.main()
