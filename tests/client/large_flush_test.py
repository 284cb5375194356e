"""A flush whose rows are read ahead and erased as one change leaves what a flush row by row leaves."""

import contextlib
import unittest

import psycopg2

from harness import Server, inlined_column

FLUSH = "CALL ducklake_flush_inlined_data('lake', table_name => 't')"
ROW_BY_ROW = {"VARVE_TEST_LARGE_CHANGE": "1000000"}
HISTORY = """CALL set_option('data_inlining_row_limit', 5000);
    CREATE TABLE t (i BIGINT, s TEXT); CREATE TABLE u (i INT);
    INSERT INTO t SELECT range, repeat('x', range % 900) FROM range(2500); DELETE FROM t WHERE i % 7 = 0;
    INSERT INTO t SELECT range, NULL FROM range(2500, 4000); UPDATE t SET s = 'new' WHERE i BETWEEN 2400 AND 2600"""
LAST = 6
INLINED = "ducklake_inlined_data_1_1"
ROW_ID, BEGIN_SNAPSHOT = inlined_column("row_id"), inlined_column("begin_snapshot")
DELETE = f"DELETE FROM {INLINED} WHERE {BEGIN_SNAPSHOT} <= 5"


def next_snapshot(last):
    return ("INSERT INTO ducklake_snapshot SELECT snapshot_id + 1, now(), schema_version, next_catalog_id,"
            f" next_file_id FROM ducklake_snapshot WHERE snapshot_id = {last};")


def answers(duck, clause=""):
    return duck.sql(f"SELECT rowid, i, md5(s) FROM t {clause} ORDER BY ALL; SELECT count(*), max(i) FROM t {clause}")


class LargeFlushTest(unittest.TestCase):
    def on_both_paths(self, scenario, *flags):
        results = []
        for environment in {}, ROW_BY_ROW:
            with Server(*flags, environment=environment) as server:
                duck = server.attach()
                duck.sql(HISTORY)
                results.append(scenario(server, duck))
        self.assertEqual(*results)
        return results[0]

    def flush_beside(self, other_write, lake="lake"):
        def scenario(server, duck):
            if lake != "lake":
                server.varve("branch", "create", "b")
                duck = server.attach(lake)
            past = {snapshot: answers(duck, f"AT (VERSION => {snapshot})") for snapshot in range(3, LAST + 1)}
            duck.sql(f"BEGIN; {FLUSH}")
            if other_write:
                server.attach(lake).sql(other_write)
            duck.sql("COMMIT")
            if lake != "lake":
                server.varve("merge", "b")
            server.stop(9)
            server.start()
            duck = server.attach()
            for snapshot, expected in past.items():
                self.assertEqual(answers(duck, f"AT (VERSION => {snapshot})"), expected)
                server.varve("tag", "create", f"at{snapshot}", f"--at={snapshot}")
                self.assertEqual(answers(server.attach(f"lake@at{snapshot}")), expected)
            server.varve("verify", "--files")
            return answers(duck), server.sql(f"SELECT {ROW_ID} FROM {INLINED}")

        return self.on_both_paths(scenario)[1]

    def test_a_first_try(self):
        self.assertEqual(self.flush_beside(None), [])

    def test_a_retry(self):
        self.assertEqual(self.flush_beside("INSERT INTO u VALUES (1)"), [])

    def test_a_retry_on_a_branch(self):
        self.assertEqual(self.flush_beside("INSERT INTO u VALUES (1)", "lake@b"), [])

    def test_a_retraction_brings_the_rows_back(self):
        def scenario(server, duck):
            before = server.sql(f"TABLE {INLINED} ORDER BY 1, 2")
            duck.sql(f"BEGIN; {FLUSH}")
            server.attach().sql("INSERT INTO u VALUES (1)")
            duck.sql("COMMIT")
            server.varve("retract", LAST + 2)
            self.assertEqual(server.sql(f"TABLE {INLINED} ORDER BY 1, 2"), before)
            return answers(server.attach())

        self.on_both_paths(scenario)

    def retry_in_sql(self, between):
        """Loses a race with the message that DuckDB sends, and repeats it after `between`."""
        def scenario(server, _):
            with contextlib.closing(psycopg2.connect(server.conninfo())) as connection:
                connection.autocommit = True
                cursor = connection.cursor()
                begin = "BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE ducklake_snapshot"
                cursor.execute(begin)
                server.sql(next_snapshot(LAST))
                self.assertRaises(psycopg2.errors.UniqueViolation, cursor.execute, next_snapshot(LAST) + DELETE)
                cursor.execute("ROLLBACK")
                between(server)
                cursor.execute(begin)
                cursor.execute(next_snapshot(LAST + 1) + "SAVEPOINT s;" + DELETE)
                counts = [cursor.rowcount]
                for statement in DELETE, f"ROLLBACK TO s; TABLE {INLINED}", DELETE, f"TABLE {INLINED}":
                    cursor.execute(statement)
                    counts.append(cursor.rowcount)
                cursor.execute("COMMIT")
            return counts, [row[:4] for row in server.sql(f"TABLE {INLINED} ORDER BY 1, 2")]

        return self.on_both_paths(scenario, "--guard=off")[0]

    def test_rows_that_were_read_ahead_do_not_outlive_a_change(self):
        self.assertEqual(self.retry_in_sql(lambda _: None), [4000, 0, 4186, 4000, 186])
        moved = f"UPDATE {INLINED} SET {ROW_ID} = 9000 WHERE {ROW_ID} = 1"
        later = f"INSERT INTO {INLINED} ({ROW_ID}, {BEGIN_SNAPSHOT}) VALUES (7, {LAST}), (14, {LAST})"
        for change in moved, later:
            with self.subTest(change):
                self.assertEqual(self.retry_in_sql(lambda server: server.sql(change))[0], 4000)

    def test_expired_rows_are_not_counted(self):
        self.assertLess(self.retry_in_sql(lambda server: server.varve("gc", "apply", "--keep-last=2"))[0], 4000)


if __name__ == "__main__":
    unittest.main()
