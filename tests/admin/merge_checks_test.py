"""A merge, its dry run and the diff of the branch agree on lost files and on the guard's refusals."""

import unittest

from fixture import varve
from guard_invariants_test import DATA, INSERT, GuardedLakeTest, change, data_file, delete_file, erase

NEW_FILES = INSERT + "".join(data_file(number, 302) for number in (7, 8)) + delete_file(9, 1)
OF_MAIN = ("0.parquet", "1.parquet", "2.parquet")


class MergeChecksTest(GuardedLakeTest):
    def start_with_storage(self, on_main="", on_branch=NEW_FILES):
        self.start()
        self.data = self.folder / f"data{self.server.port}"
        self.commit(change("metadata", f"value = '{self.data}/'", "key = 'data_path'") + on_main, guard="off")
        self.must("branch", "create", "b", self.catalog)
        self.assertEqual(self.server.sql(f"BEGIN; SET LOCAL varve.guard = off; {on_branch} COMMIT", lake="lake@b"), [])

    def store(self, *names):
        (self.data / "s/p2").mkdir(parents=True, exist_ok=True)
        for name in names:
            (self.data / "s/p2" / name).touch()

    def assert_refused(self, reason):
        for words in (["branch", "diff", "b"], ["merge", "b", "--dry-run"], ["merge", "b"]):
            done = varve(*words, "--format=json", self.catalog)
            self.assertRegex(done.stdout + done.stderr, reason, words)
            self.assertTrue(done.returncode != 0 or words[0] == "branch", done)
        self.assertEqual(self.server.sql("SELECT max(snapshot_id) FROM ducklake_snapshot"), [(4,)])

    def assert_merged(self):
        self.must("merge", "b", "--dry-run", self.catalog)
        self.must("merge", "b", self.catalog)
        self.assertEqual(self.server.sql("SELECT max(snapshot_id) FROM ducklake_snapshot"), [(5,)])

    def test_each_lost_file_refuses_until_it_is_back(self):
        self.start_with_storage()
        self.store(*OF_MAIN)
        for name in ("7.parquet", "8.parquet", "d9"):
            self.assert_refused(f"s/p2/{name} is not in storage")
            self.store(name)
        self.assert_merged()

    def test_one_lost_file_among_many(self):
        numbers = range(10, 110)
        self.start_with_storage(on_branch=INSERT + change("snapshot", "next_file_id = 200", "snapshot_id = 5")
                                + "".join(data_file(number, 302) for number in numbers))
        self.store(*(f"{number}.parquet" for number in numbers if number != 77))
        self.assert_refused("77.parquet is not in storage")

    def test_a_server_that_does_not_see_the_storage_merges(self):
        for has_directory in (False, True):
            with self.subTest(has_directory=has_directory):
                self.start_with_storage()
                if has_directory:
                    self.store()
                self.assert_merged()

    def test_the_directory_is_evidence_in_a_lake_without_files(self):
        self.start_with_storage(on_main=erase("data_file") + erase("delete_file"), on_branch=INSERT + data_file(7, 302))
        self.store()
        self.assert_refused("7.parquet is not in storage")

    def test_a_refusal_of_the_guard_is_predicted(self):
        self.start_with_storage(on_branch=DATA + delete_file(9, 2))
        self.assert_refused("guard rule one-delete-file")


if __name__ == "__main__":
    unittest.main()
