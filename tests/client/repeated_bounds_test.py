"""An append's updates of statistics to the same values are not stored, and keep their effects."""

import contextlib
import random
import unittest

import psycopg2
from harness import Server

APPEND = """INSERT INTO ducklake_snapshot SELECT snapshot_id + 1, now(), schema_version, next_catalog_id,
      next_file_id + 1 FROM ducklake_snapshot ORDER BY snapshot_id DESC LIMIT 1;
    INSERT INTO ducklake_snapshot_changes (snapshot_id, changes_made) VALUES (3, 'inlined_insert:1');
    INSERT INTO ducklake_inlined_data_1_1 VALUES (1, 3, NULL, 9);
    UPDATE ducklake_table_stats SET record_count = record_count + 1, next_row_id = next_row_id + 1;
    UPDATE ducklake_table_column_stats SET max_value = v FROM (VALUES ('9'), ('9')) twice (v)"""
NARROW = "UPDATE ducklake_table_column_stats SET max_value = '1'"


class RepeatedBoundsTest(unittest.TestCase):
    def begin_two(self, *flags):
        self.server = self.enterContext(Server(*flags))
        self.server.attach().sql("CREATE TABLE t (a INT); INSERT INTO t VALUES (1)")
        self.server.sql("UPDATE ducklake_table_column_stats SET max_value = '9'")
        cursors = [self.enterContext(contextlib.closing(psycopg2.connect(self.server.conninfo()))).cursor()
                   for _ in range(2)]
        for cursor in cursors:
            cursor.execute("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; SELECT * FROM ducklake_snapshot")
        return cursors

    def test_an_append_and_a_narrowing_conflict_in_either_order(self):
        for guard in "refuse", "off":
            for winner, loser in (APPEND, NARROW), (NARROW, APPEND):
                first, second = self.begin_two(f"--guard={guard}")
                first.execute(f"{winner}; COMMIT")
                self.assertRaises(psycopg2.errors.SerializationFailure, second.execute, f"{loser}; COMMIT")
                self.assertEqual(self.server.attach().sql("FROM t WHERE a = 9"), [(9,)] * (winner == APPEND))

    def test_the_row_is_counted_once_and_locked(self):
        first, second = self.begin_two()
        first.execute(APPEND)
        self.assertEqual(first.rowcount, 1)
        self.assertRaises(psycopg2.errors.LockNotAvailable, second.execute,
                          "SELECT * FROM ducklake_table_column_stats FOR UPDATE NOWAIT")

    def test_the_change_feed_has_only_the_bounds_that_change(self):
        server = self.enterContext(Server())
        server.attach().sql("CREATE TABLE t (a INT, b INT); INSERT INTO t VALUES (1, 1); INSERT INTO t VALUES (1, 2)")
        self.assertEqual(server.varve("changes", "table_column_stats", "--format=json").count('"updated"'), 1)

    def test_statistics_are_those_of_the_plain_path(self):
        def history(environment):
            server = self.enterContext(Server(environment=environment))
            duck, rng = server.attach(), random.Random(1)
            duck.sql("CREATE TABLE t (a INT, b TEXT, c DOUBLE)")
            for _ in range(30):
                values = ", ".join(rng.choice(["1", "1", "NULL", str(rng.randrange(99))]) for _ in "abc")
                duck.sql(f"INSERT INTO t SELECT {values} FROM range({rng.choice([1, 20])})")
                yield server.sql("SELECT * FROM ducklake_table_column_stats ORDER BY 2")

        self.assertEqual(list(history({})), list(history({"VARVE_TEST_DISABLE_STEP": "repeated-bounds"})))


if __name__ == "__main__":
    unittest.main()
