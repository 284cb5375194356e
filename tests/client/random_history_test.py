"""Random histories get right answers and leave no file, and each file rule and correction is needed for that."""

import os
import random
import re
import unittest

from harness import client_version, iceberg
from history import concurrent
from history.checks import Effort
from history.runner import MIXES, SERVER_FLAGS, HistoryFailed, Tally, make_plan, run

FIRST_SEED = int(os.environ.get("VARVE_TEST_SEED", 1))
HISTORIES = int(os.environ.get("VARVE_TEST_HISTORIES", 20))

MISSING_FILE = "Cannot open file|file-missing"
WRONG_ANSWER = "wrong (scan|filter|extremes)"

# The other corrections exist for faults of DuckDB 1.5.
NEEDED_BY_DUCKDB_2_0 = {"next-row-id", "initial-defaults", "replaced-files"}


class RandomHistoryTest(unittest.TestCase):
    def test_lakes_read_as_the_model_says(self):
        tally = Tally()
        for seed in range(FIRST_SEED, FIRST_SEED + HISTORIES):
            with self.subTest(seed=seed):
                run(make_plan(seed), tally)
        print(f"\n{tally}")
        self.assertGreater(tally.done.total(), tally.refused.total())

    def test_pyiceberg_reads_as_the_model_says(self):
        tally = Tally()
        for seed in range(FIRST_SEED, FIRST_SEED + len(MIXES)):
            with self.subTest(seed=seed):
                run(make_plan(seed), tally, effort=Effort(sample=0, iceberg=iceberg.pyiceberg))
        self.assertGreater(tally.done["iceberg"], 0)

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


class CorrectionTest(unittest.TestCase):
    """Each test names the steps that need one correction of commits. Seeds vary their columns and rows.

    If the client does not need the correction, the test checks that the first histories pass without it.
    """

    def assert_fails_without(self, correction, symptom, steps, switch="VARVE_TEST_DISABLE_STEP", flags=SERVER_FLAGS):
        effort = Effort(sample=6)
        plans = [[(name, rng.getrandbits(32)) for name in steps.split()] for rng in map(random.Random, range(1, 30))]
        if client_version() >= (2, 0) and correction not in NEEDED_BY_DUCKDB_2_0:
            for plan in plans[:3]:
                run(plan, Tally(), {switch: correction}, effort, flags)
            return
        for plan in plans:
            try:
                run(plan, Tally(), {switch: correction}, effort, flags)
            except HistoryFailed as failure:
                if re.search(symptom, failure.reason):
                    run(plan, Tally(), effort=effort, flags=flags)  # the same history passes with the correction
                    return
        self.fail(f"without {correction}, no history fails with: {symptom}")

    def test_answers_are_wrong_with_the_statistics_of_clients(self):
        self.assert_fails_without("statistics", WRONG_ANSWER, "create_table insert_file delete delete rewrite")

    def test_the_past_loses_rows_unless_bounds_cover_it(self):
        self.assert_fails_without("cover-bounds", WRONG_ANSWER, "create_table insert_file delete delete rewrite")

    def test_extremes_are_deleted_values_unless_the_count_is_raised(self):
        self.assert_fails_without("inexact-count", "wrong extremes", "create_table insert_file delete delete rewrite")

    def test_widened_columns_need_their_bounds_converted(self):
        self.assert_fails_without("widened-types", WRONG_ANSWER, "stop_inlining create_table insert_file widen_column")

    def test_row_ids_repeat_unless_the_next_one_is_raised(self):
        self.assert_fails_without("next-row-id", "row.id",
                                  "create_table insert_file drop_table purge_statistics undrop_table insert_file")

    def test_a_merge_renumbers_updated_rows_unless_their_file_stands_apart(self):
        self.assert_fails_without("row-id-ranges", "changed row id",
                                  "stop_inlining create_table insert_file update insert_file merge")

    def test_filters_miss_older_files_unless_every_bucket_lists_them(self):
        self.assert_fails_without("bucket", "wrong filter", "create_table insert_file partition delete delete",
                                  switch="VARVE_TEST_DISABLE_FILE_RULE")

    def test_deletion_vectors_erase_the_past_unless_their_rows_are_ended(self):
        self.assert_fails_without("deletion-vectors", "wrong scan|changing the history",
                                  "start_deletion_vectors stop_inlining create_table delete delete")

    def test_inlined_rows_need_a_table_for_the_current_columns(self):
        self.assert_fails_without("current-inlined-table", "INSERT has more|inlined-columns-differ",
                                  "create_table stop_inlining add_column start_inlining insert_inlined")

    def test_inlined_rows_need_the_version_of_their_columns(self):
        self.assert_fails_without("inlined-schema-version", "inlined-schema-lost",
                                  "stop_inlining create_table add_column start_inlining insert_inlined")

    def test_a_new_column_shows_dropped_values_unless_their_id_is_reserved(self):
        self.assert_fails_without("used-column-ids", f"failed to cast column|{WRONG_ANSWER}",
                                  "create_table add_column+insert_file+drop_column add_column")

    def test_older_rows_lose_their_default_unless_it_is_kept(self):
        self.assert_fails_without("initial-defaults", WRONG_ANSWER,
                                  "create_table add_column add_column widen_column widen_column widen_column")

    def test_clients_keep_stale_statistics_unless_the_counter_rises(self):
        self.assert_fails_without("statistics-cache", f"inequal types|{WRONG_ANSWER}",
                                  "create_table insert_file widen_column drop_column restore_table")

    def test_tags_need_the_replaced_files(self):
        self.assert_fails_without("replaced-files", "cannot be tagged|later snapshots|wrong count",
                                  "stop_inlining create_table insert_file insert_file merge create_tag create_tag",
                                  flags=["--forbid-new-files"])  # otherwise the server cuts the merged file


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
                concurrent.run(concurrent.make_plan(seed), Tally(), flags=["--noretract-abandoned"])
        self.assertRegex(caught.exception.reason, MISSING_FILE)
