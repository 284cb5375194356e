"""Random histories lose no row and leave no file, and each of the server's file rules is needed for that."""

import os
import unittest

from history import concurrent
from history.runner import MIXES, HistoryFailed, Tally, make_plan, run

FIRST_SEED = int(os.environ.get("VARVE_TEST_SEED", 1))
HISTORIES = int(os.environ.get("VARVE_TEST_HISTORIES", 20))

MISSING_FILE = "Cannot open file|file-missing"


class RandomHistoryTest(unittest.TestCase):
    def test_lakes_read_as_the_model_says(self):
        tally = Tally()
        for seed in range(FIRST_SEED, FIRST_SEED + HISTORIES):
            with self.subTest(seed=seed):
                run(make_plan(seed), tally)
        print(f"\n{tally}")
        self.assertGreater(tally.done.total(), tally.refused.total())

    def assert_fails_without(self, rule, symptom):
        with self.assertRaises(HistoryFailed) as caught:
            for seed in range(1, 100, len(MIXES)):  # the histories of pins and clones
                plan = make_plan(seed)
                run(plan, Tally(), {"VARVE_TEST_DISABLE_FILE_RULE": rule})
        self.assertRegex(caught.exception.reason, symptom)
        run(plan, Tally())  # the same history passes with the rule

    def test_files_are_lost_unless_scheduled_rows_are_hidden(self):
        self.assert_fails_without("hide", MISSING_FILE)

    def test_files_are_lost_without_keeper_rows(self):
        self.assert_fails_without("keeper", MISSING_FILE)

    def test_expiry_fails_unless_it_skips_held_rows(self):
        self.assert_fails_without("skip", r"\b(pin|lease|clone)\d|Failed to load DuckLake")


class ConcurrentHistoryTest(unittest.TestCase):
    def test_lakes_survive_lost_answers(self):
        tally = Tally()
        for seed in range(FIRST_SEED, FIRST_SEED + HISTORIES):
            with self.subTest(seed=seed):
                concurrent.run(concurrent.make_plan(seed), tally)
        print(f"\n{tally}")

    def test_tables_become_unreadable_unless_the_server_retracts(self):
        with self.assertRaises(HistoryFailed) as caught:
            for seed in range(1, 100):
                concurrent.run(concurrent.make_plan(seed), Tally(), flags=())
        self.assertRegex(caught.exception.reason, MISSING_FILE)
