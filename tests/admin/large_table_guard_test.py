"""The guard gives the same answers before, while and after it reads the files of a large table."""

import unittest

import psycopg2
from model_client import TABLE
from past_test import PastTest

FILES = 5_000


class LargeTableTest(PastTest):
    def add_files(self, *names):
        client = self.client
        (first,), = client.query("SELECT next_row_id FROM ducklake_table_stats")
        with client.commit(f"inserted_into_table:{TABLE}"):
            for row_id, name in enumerate(names, first):
                client.add("data_file", next(client.file_ids), TABLE, client.snapshot, None, None, name, True,
                           "parquet", 1, 9, 1, row_id, None, None, None, None)
            client.batch.append(f"UPDATE ducklake_table_stats SET record_count = {first + len(names)},"
                                f" next_row_id = {first + len(names)}")

    def test_a_path_is_never_live_twice(self):
        self.do("insert", 1)
        self.add_files(*(f"old-{n}.parquet" for n in range(FILES)))
        for others in 0, 40:  # with many files, a commit waits for the index
            self.restart()
            for n in range(8):
                new = [f"new-{others}-{n}-{i}.parquet" for i in range(1 + others)]
                with self.assertRaisesRegex(psycopg2.Error, "path-repeated"):
                    self.add_files(*new[1:], f"old-{FILES - 1 - n}.parquet")
                self.add_files(*new)
                with self.assertRaisesRegex(psycopg2.Error, "path-repeated"):
                    self.add_files(f"new-{others}-0-0.parquet")
            self.must("compact", self.flag)


if __name__ == "__main__":
    unittest.main()
