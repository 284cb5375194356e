"""A lookup of a bucket finds every file that may hold its rows."""

import os
import unittest
from unittest import mock

from model_fixture import ModelLakeTest, rows_of
from model_lake import VISIBLE

LOOKUP = ("FROM ducklake_file_partition_value"
          " WHERE table_id = 1 AND partition_key_index = 0 AND partition_value IN %(values)s")
STORED = "SELECT data_file_id, partition_value FROM ducklake_file_partition_value ORDER BY 1"


class BucketsTest(ModelLakeTest):
    def files_in(self, client, *values, at=None):
        """Asks as DuckDB 1.5 does, which joins the tables itself, and as 2.0 does. Returns their first values."""
        at = at or client.snapshots()[-1]
        listed = client.select(f"SELECT data_file_id, partition_value {LOOKUP}", values=values)
        self.assertLessEqual({value for _, value in listed}, set(values))
        found = sorted({file for file, _ in listed} & client.files(at).keys())
        joined = client.select(f"SELECT data.data_file_id FROM ducklake_data_file data WHERE table_id = 1 AND {VISIBLE}"
                               f" AND data.data_file_id IN (SELECT data_file_id {LOOKUP}) ORDER BY 1",
                               values=values, at=at)
        self.assertEqual([file for file, in joined], found)
        return [client.files(at)[file][0][1] for file in found]

    def fill(self, client, transform, first):
        """Adds a file to partitions 0 and 1. Each has one row, with `first` and the next number."""
        partitioning = client.partition(transform)
        for partition in 0, 1:
            client.append(rows_of(first + partition), partitioning, str(partition))

    def test_files_from_before_the_partitioning_are_in_every_bucket(self):
        client = self.start()
        client.append(rows_of(5))
        self.fill(client, "bucket(2)", 10)
        self.assertEqual([self.files_in(client, "0"), self.files_in(client, "1")], [[5, 10], [5, 11]])
        self.assertEqual(self.files_in(client, "1", "0"), [5, 10, 11])
        self.assertEqual(len(client.select(STORED)), 2)

    def test_they_are_missed_without_the_rule(self):
        with mock.patch.dict(os.environ, VARVE_TEST_DISABLE_FILE_RULE="bucket"):
            client = self.start()
        client.append(rows_of(5))
        self.fill(client, "bucket(2)", 10)
        self.assertEqual(self.files_in(client, "0"), [10])

    def test_files_of_other_partitionings_are_in_every_bucket(self):
        client = self.start()
        self.fill(client, "identity", 0)
        self.assertEqual(self.files_in(client, "0"), [0])
        self.fill(client, "bucket(2)", 10)
        before = client.snapshots()[-1]
        self.fill(client, "bucket(3)", 20)
        self.assertEqual(self.files_in(client, "0"), [0, 1, 10, 11, 20])
        self.assertEqual(self.files_in(client, "2"), [0, 1, 10, 11])
        self.assertLessEqual({0, 1, 11}, set(self.files_in(client, "1", at=before)))

    def test_the_same_buckets_under_a_new_id_still_prune(self):
        client = self.start()
        self.fill(client, "bucket(2)", 10)
        self.fill(client, "bucket(2)", 20)
        self.assertEqual(self.files_in(client, "1"), [11, 21])

    def test_a_wider_type_ends_pruning_only_if_its_hash_differs(self):
        for kind, found in [("int64", [10]), ("decimal(18,0)", [10]), ("decimal(18,2)", [10, 11]),
                            ("decimal(38,0)", [10, 11]), ("int128", [10, 11]), ("float64", [10, 11])]:
            with self.subTest(kind):
                client = self.start()
                self.fill(client, "bucket(2)", 10)
                client.widen(1, kind)
                self.assertEqual(self.files_in(client, "0"), found)

    def test_a_tag_and_a_branch_find_them_too(self):
        client = self.start()
        client.append(rows_of(5))
        self.fill(client, "bucket(2)", 10)
        for kind in "tag", "branch":
            self.run_command(kind, "create", f"a_{kind}")
            self.assertEqual(self.files_in(self.attach(f"lake@a_{kind}"), "1"), [5, 11])

    def test_a_delete_meets_only_stored_rows(self):
        client = self.start("--guard=off")
        client.append(rows_of(5))
        self.fill(client, "bucket(2)", 10)
        client.cursor.execute(f"DELETE {LOOKUP}", {"values": ("0",)})
        self.assertEqual(client.cursor.rowcount, 1)


if __name__ == "__main__":
    unittest.main()
