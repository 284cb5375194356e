"""Shortcuts that decide whole packs of a large table give the rows that a full scan gives."""

import random
import re
import unittest
from pathlib import Path

from fixture import LakeTest
from operated import wait

FILES = 40_000  # five packs
TABLE = 77
FIRST = 0x10000000
IDS = f"generate_series({FIRST}, {FIRST + FILES - 1}) i"


class PackSkippingTest(LakeTest):
    def setUp(self):
        super().setUp()
        self.catalog = Path(self.lake())
        self.server = self.serve(f"--catalog={self.catalog}", "--guard=off")
        self.change(f"""INSERT INTO ducklake_data_file (data_file_id, table_id, begin_snapshot, path)
                        SELECT i, {TABLE}, 1, 'p=' || i % 9 || '/ducklake-' || to_hex(i) || '-00ff-7abc' FROM {IDS}""")

    def change(self, statements):
        self.assertEqual(self.server.sql(statements), [])
        self.compact()

    def columnar_files(self):
        return set((self.catalog / "columnar").iterdir())

    def compact(self):
        self.must("flush", self.server.flag)
        self.must("compact", "--full", self.server.flag)

    def test_a_path_is_looked_for_in_the_packs_of_its_time(self):
        odd_names = {FIRST + 9000: "p=5/added.parquet", FIRST + 9001: "p=5/ducklake-1000000g-00ff-7abc"}
        for file, name in odd_names.items():
            self.change(f"UPDATE ducklake_data_file SET path = '{name}' WHERE data_file_id = {file}")
        paths = dict(self.server.sql(f"SELECT data_file_id, path FROM ducklake_data_file WHERE table_id = {TABLE}"))
        find = f"SELECT data_file_id FROM ducklake_data_file WHERE table_id = {TABLE} AND path = '{{}}'".format

        def packs_read(path):
            plan = str(self.server.sql(f"EXPLAIN {find(path)}"))
            return sum(map(int, re.search(r"packs: (\d+) clean, (\d+) normal", plan).groups()))

        for file in (*odd_names, FIRST, *range(FIRST + 8100, FIRST + 8200), FIRST + FILES - 1):
            self.assertEqual(self.server.sql(find(paths[file])), [(file,)])
        self.assertEqual(packs_read(paths[FIRST + 20000]), 1)
        self.assertEqual(packs_read("p=5/ducklake-20000000-00ff-7abc"), 0)
        listed = f"path IN ('{paths[FIRST + 5]}', '{paths[FIRST + 9000]}', '{paths[FIRST + 30000]}')"
        self.assertCountEqual(self.server.sql(f"SELECT data_file_id - {FIRST} FROM ducklake_data_file WHERE {listed}"),
                              [(5,), (9000,), (30000,)])

    def test_packs_of_texts_are_judged_around_newer_rows(self):
        prefix = "é" * 4  # a key ends within the number
        self.change(f"""
            INSERT INTO ducklake_column (column_id, begin_snapshot, table_id, column_type)
              VALUES (1, 1, {TABLE}, 'varchar');
            INSERT INTO ducklake_file_column_stats (data_file_id, table_id, column_id, min_value, max_value)
              SELECT i, {TABLE}, 1, '{prefix}' || i, '{prefix}' || i FROM {IDS}""")
        pruned = f"""SELECT f.data_file_id FROM ducklake_data_file f LEFT JOIN ducklake_file_column_stats s
                       ON s.data_file_id = f.data_file_id AND s.table_id = {TABLE} AND s.column_id = 1
                     WHERE f.table_id = {TABLE} AND (s.min_value IS NULL OR s.min_value <= '{prefix}{{}}')""".format
        self.assertRegex(str(self.server.sql(f"EXPLAIN {pruned(FIRST)}")), f"files: 1 of {FILES}.*1 read, 4 skipped")
        files = range(FIRST, FIRST + FILES)
        lowest, chance = dict(zip(files, files)), random.Random(1)
        for step in range(12):
            updated, erased, bound = chance.sample(files, 3)
            lowest[updated], lowest[erased] = chance.choice(files), 0
            self.assertEqual(self.server.sql(f"""
                UPDATE ducklake_file_column_stats SET min_value = '{prefix}{lowest[updated]}'
                  WHERE data_file_id = {updated};
                DELETE FROM ducklake_file_column_stats WHERE data_file_id = {erased}"""), [])
            if step == 6:
                self.must("flush", self.server.flag)
            self.assertCountEqual(self.server.sql(pruned(bound)), [(f,) for f in files if lowest[f] <= bound])

    def test_a_small_share_of_new_rows_is_compacted_after_their_load(self):
        load = f"""INSERT INTO ducklake_file_column_stats (data_file_id, table_id, column_id)
                   SELECT i, {TABLE}, c FROM generate_series({{}}, {{}}) c, {IDS} ORDER BY c, i""".format
        self.change(load(1, 9))
        compacted = self.columnar_files()
        self.assertEqual(self.server.sql(load(10, 10)), [])
        wait(lambda: compacted - self.columnar_files(), "a compaction")

    def test_a_file_without_statistics_is_never_pruned(self):
        self.change(f"""
            INSERT INTO ducklake_column (column_id, begin_snapshot, table_id, column_type)
              VALUES (1, 1, {TABLE}, 'int64');
            INSERT INTO ducklake_file_column_stats (data_file_id, table_id, column_id, min_value, max_value)
              SELECT i, {TABLE}, 1, i::text, i::text FROM {IDS}""")
        pruned = f"""SELECT f.data_file_id - {FIRST} FROM ducklake_data_file f LEFT JOIN ducklake_file_column_stats s
                       ON s.data_file_id = f.data_file_id AND s.table_id = {TABLE} AND s.column_id = 1
                     WHERE f.table_id = {TABLE} AND (s.min_value IS NULL OR s.min_value::bigint <= {FIRST})"""
        self.assertRegex(str(self.server.sql(f"EXPLAIN {pruned}")), f"files: 1 of {FILES}.*1 read, 4 skipped")
        expected = [(0,)]
        for file in 20_000, 9_000, FILES - 1:
            self.server.sql(f"DELETE FROM ducklake_file_column_stats WHERE data_file_id = {FIRST + file}")
            expected.append((file,))
            self.assertCountEqual(self.server.sql(pruned), expected)
            self.compact()
            for _ in range(2):
                self.assertCountEqual(self.server.sql(pruned), expected)


if __name__ == "__main__":
    unittest.main()
