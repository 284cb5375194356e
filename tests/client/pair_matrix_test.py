"""No pair of operations of two real clients damages a served lake (README.md)."""

import os
import random
import unittest

from harness import client_version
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
                    is_given_up = "delete_few" in pair and client_version() >= (2, 0)  # It sees a conflict itself.
                    self.assertEqual(outcome.verdict, "refused" if is_given_up else "committed", str(outcome))

    def test_those_pairs_are_refused_without_their_correction(self):
        for step, group in (("redundant-deletes", both_ways("delete_few", "delete_whole_file")),
                            ("whole-flush", pairs("flush", "create_table rename_table"))):
            with self.subTest(step), Arena(environment={"VARVE_TEST_DISABLE_STEP": step}) as arena:
                is_refused = any(arena.run(pair).is_refused_by_guard for pair in group)
                self.assertEqual(is_refused, client_version() < (2, 0))  # DuckDB 2.0 needs neither correction.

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
                for outcome in outcomes:
                    with self.subTest(outcome.pair):
                        if client_version() >= (2, 0):  # It gives up, or commits the right rows.
                            self.assertEqual(outcome.damage, "")
                            self.assertNotIn(rule, outcome.rules)
                        elif not outcome.refusal:
                            self.assertTrue(outcome.is_harmful)
                            self.assertIn(rule, outcome.rules or [None])
            damage = arena.run("update_few/merge_files").damage
            self.assertRegex(damage, "^$" if client_version() >= (2, 0) else "^1 surplus rows")


if __name__ == "__main__":
    unittest.main()
