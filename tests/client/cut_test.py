"""Every snapshot of a table can be tagged and restored after a clean-up, whatever kind of files the table has."""

import itertools
import unittest

from harness import writing_server

HEAD = "SELECT max(snapshot_id) FROM lake.snapshots()"
CLEAN_UP = "CALL ducklake_cleanup_old_files('lake', cleanup_all => true)"
CUTS = """FROM postgres_query('__ducklake_metadata_lake',
    $$SELECT DISTINCT outcome FROM varve.maintenance_log WHERE action = 'cut'$$)"""


class CutTest(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(writing_server())
        self.duck = self.server.attach()
        self.answers = {}

    def ask(self, duck, table="t"):
        return (duck.sql(f"SELECT COLUMNS(*)::VARCHAR FROM {table} ORDER BY ALL"),
                duck.sql(f"SELECT count(*), min(id), max(id) FROM {table}"),
                duck.sql(f"SELECT count(*) FROM {table} WHERE id BETWEEN 15 AND 150"))

    def commit(self, *statements):
        for statement in statements:
            self.duck.sql(statement)
            self.answers[self.duck.sql(HEAD)[0][0]] = self.ask(self.duck)

    def delete_three_times(self):
        self.commit(*(f"DELETE FROM t WHERE id % 7 = {rest}" for rest in range(3)))

    def assert_all_come_back(self):
        for snapshot, answer in self.answers.items():
            self.duck.sql(CLEAN_UP)
            self.server.varve("tag", "create", "then", f"--at={snapshot}")
            self.duck.sql(CLEAN_UP)
            tag = self.server.attach("lake@then")
            self.assertEqual(self.ask(tag), answer, snapshot)
            tag.close()
            self.server.varve("verify", "--files", "--ref=then")
            self.server.varve("tag", "drop", "then")
        self.assertEqual(self.duck.sql(CUTS), [("done",)])
        counts = [0] + [len(rows) for rows, *_ in self.answers.values()]
        self.assertEqual(self.duck.sql(f"SELECT count(*) FROM table_changes('t', 1, {max(self.answers)})"),
                         [(sum(abs(after - before) for before, after in itertools.pairwise(counts)),)])
        for snapshot, answer in reversed(self.answers.items()):
            self.duck.sql(CLEAN_UP)
            self.server.varve("restore", "--all", f"--to={snapshot}", "--metadata-only")
            self.duck.sql(CLEAN_UP)
            self.assertEqual(self.ask(self.duck), answer, snapshot)
        self.duck.sql("CHECKPOINT")
        for snapshot, answer in self.answers.items():
            self.assertEqual(self.ask(self.duck, f"t AT (VERSION => {snapshot})"), answer, snapshot)
        self.server.varve("verify", "--files")

    def merge_two_files(self, columns):
        self.commit(f"CREATE TABLE t AS SELECT range AS id, {columns} FROM range(100)",
                    f"INSERT INTO t SELECT range, {columns} FROM range(100, 200)",
                    "CALL ducklake_merge_adjacent_files('lake')")

    def test_deletion_vectors(self):
        self.duck.sql("CALL lake.set_option('write_deletion_vectors', true)")
        self.merge_two_files("1 AS v")
        self.delete_three_times()
        self.assert_all_come_back()

    def test_variants_and_geometries(self):
        self.merge_two_files("if(range % 3 = 0, {'a': range, 'b': [1.5]}::VARIANT, range::VARIANT) AS v,"
                             " printf('POINT (%d 2)', range)::GEOMETRY('OGC:CRS84') AS g")
        self.delete_three_times()
        self.assert_all_come_back()

    def test_an_added_file_outside_the_data_path(self):
        path = self.server.folder / "added.parquet"
        self.duck.sql(f"COPY (SELECT 'x' AS v, range AS id FROM range(200)) TO '{path}'")
        self.commit("CREATE TABLE t (id BIGINT, v VARCHAR)", f"CALL ducklake_add_data_files('lake', 't', '{path}')")
        self.delete_three_times()
        self.assert_all_come_back()

    def test_flushed_deletes(self):
        self.commit("CREATE TABLE t AS SELECT range AS id FROM range(8)",
                    *(f"DELETE FROM t WHERE id = {row}" for row in range(3)))
        self.commit("CALL ducklake_flush_inlined_data('lake')", "INSERT INTO t FROM range(100, 200)")
        self.delete_three_times()
        self.assert_all_come_back()
