"""A drop whose files end as a range looks like one that ends them row by row, also before they are written."""

import os
import re
import shutil
import signal
import unittest
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

import psycopg2
from fixture import LakeTest
from large_expiry_test import expire
from operated import wait

FILES = 9_000  # two steps
TABLE = 900
FIRST_FILE = 100_000
OF_FILES = ("data_file", "delete_file")
LIVE = f"SELECT count(*) FROM ducklake_data_file WHERE table_id = {TABLE} AND end_snapshot IS NULL"


def snapshot(number, change):
    return f"""
        INSERT INTO ducklake_snapshot SELECT {number}, snapshot_time + interval '1 s', schema_version + 1, {TABLE + 1},
            {FIRST_FILE + 3 * FILES} FROM ducklake_snapshot WHERE snapshot_id = {number - 1};
        INSERT INTO ducklake_snapshot_changes (snapshot_id, changes_made) VALUES ({number}, '{change}');"""


def create(number):
    ids = f"generate_series({FIRST_FILE}, {FIRST_FILE + FILES - 1}) i"
    return snapshot(number, f'created_table:"main"."big",inserted_into_table:{TABLE},deleted_from_table:{TABLE}') + f"""
        INSERT INTO ducklake_table VALUES ({TABLE}, '{'9' * 32}', {number}, NULL, 0, 'big', 'big/', true);
        INSERT INTO ducklake_column (column_id, begin_snapshot, table_id, column_order, column_name, column_type,
            nulls_allowed) VALUES (1, {number}, {TABLE}, 1, 'i', 'int64', true);
        INSERT INTO ducklake_schema_versions VALUES ({number}, {number}, {TABLE});
        INSERT INTO ducklake_table_stats VALUES ({TABLE}, {2 * FILES}, {4 * FIRST_FILE}, {FILES});
        INSERT INTO ducklake_data_file (data_file_id, table_id, begin_snapshot, path, path_is_relative, file_format,
            record_count, file_size_bytes, row_id_start)
          SELECT i, {TABLE}, {number}, i::text, true, 'parquet', 2, 1, 2 * i FROM {ids};
        INSERT INTO ducklake_file_column_stats (data_file_id, table_id, column_id, null_count, min_value, max_value)
          SELECT i, {TABLE}, 1, 0, i::text, i::text FROM {ids};
        INSERT INTO ducklake_delete_file (delete_file_id, table_id, begin_snapshot, data_file_id, path,
            path_is_relative, format, delete_count, file_size_bytes)
          SELECT i + {FILES}, {TABLE}, {number}, i, 'd' || i, true, 'parquet', 1, 1 FROM {ids} WHERE i % 8 = 0"""


def end(relation, number):
    return (f"UPDATE ducklake_{relation} SET end_snapshot = {number}"
            f" WHERE end_snapshot IS NULL AND table_id IN ({TABLE});")


def drop(number):
    return snapshot(number, f"dropped_table:{TABLE}") + "".join(end(r, number) for r in ("table", "column", *OF_FILES))


class LargeDropTest(LakeTest):
    """The lakes `ranges` and `rows` get the same statements."""

    full, dropped = 1, 2  # snapshots

    @classmethod
    def setUpClass(cls):
        """These lakes begin empty, without the sample."""

    def setUp(self):
        super().setUp()
        self.flags = {name: f"--catalog={self.folder / name}" for name in ("ranges", "rows")}
        self.must("init", self.flags["rows"], f"--data-path={self.folder}/elsewhere/data/")
        shutil.copytree(self.folder / "rows", self.folder / "ranges")
        self.run_on_both("adopt")
        self.servers = {}
        self.start("ranges")
        self.start("rows", VARVE_TEST_LARGE_CHANGE=str(10 * FILES))
        self.both(create(self.full))

    def start(self, name, **environment):
        with mock.patch.dict(os.environ, environment):
            self.servers[name] = self.serve(self.flags[name], "--catalog-only")

    def sql(self, name, statements):
        with self.servers[name].cursor() as cursor:
            cursor.execute(statements)
            return cursor.fetchall() if cursor.description else None

    def same(self, ask):
        answer = ask("ranges")
        self.assertTrue(answer == ask("rows"), str(answer)[:500])  # a diff of these would take minutes
        return answer

    def both(self, statements):
        return self.same(lambda name: self.sql(name, statements))

    def run_on_both(self, *command):
        for flag in self.flags.values():
            self.must(*command, flag)

    def same_lines(self, *command):
        return self.same(lambda name: sorted(self.must(*command, "--format=csv", self.flags[name]).splitlines()))

    def same_changes(self, relation, *flags):
        def changes(name):
            text = self.must("changes", relation, f"--from-snapshot={self.full}", *flags, "--format=csv",
                             self.flags[name])
            return sorted(re.sub(r"(?m)^\d+,", "", text).splitlines()[1:])  # without the csn
        return self.same(changes)

    def assert_same_lakes(self, *flags):
        for relation in *OF_FILES, "file_column_stats":
            self.same_lines("scan", relation, *flags)
            if not flags:
                self.same_lines("sql", "-c", f"SELECT * FROM ducklake_{relation}")
        self.same_lines("verify", *flags)

    def assert_dropped(self):
        self.assert_same_lakes()
        self.same_lines("scan", "data_file", f"--at={self.full}")
        self.same_lines("diff", f"--from={self.full}")
        self.assertEqual(len(self.same_changes("data_file", f"--to-snapshot={self.dropped}")), FILES)
        self.assertEqual(len(self.same_changes("delete_file")), FILES // 8)

    def kill_after(self, commits):
        """Leaves the lake `ranges` without a server, the given number of commits into the drop."""
        self.sql("rows", drop(self.dropped))
        self.servers["ranges"].kill()
        self.start("ranges", VARVE_FAILPOINT=f"commit/after_write:{commits}")
        self.assertRaises(psycopg2.OperationalError, self.sql, "ranges", drop(self.dropped))
        self.assertEqual(self.servers["ranges"].process.wait(), -signal.SIGKILL)
        self.assertFalse(self.is_written())

    def is_written(self):
        return "path: row store" not in self.must("sql", "-c", "EXPLAIN SELECT path FROM ducklake_delete_file",
                                                  self.flags["ranges"])

    def test_the_drop_and_the_expiry(self):
        self.run_on_both("compact")
        self.both(drop(self.dropped))
        self.assert_dropped()
        sums = ("SELECT sum(record_count) FROM ducklake_data_file UNION ALL"
                " SELECT count(min_value) FROM ducklake_file_column_stats")
        for server in self.servers.values():
            with server.cursor() as cursor, server.cursor() as earlier:
                earlier.execute(f"BEGIN ISOLATION LEVEL REPEATABLE READ; {LIVE}")
                expire(cursor, [self.full])
                earlier.execute(sums)
                self.assertCountEqual(earlier.fetchall(), [(2 * FILES,), (FILES,)])
        self.assertEqual(len(self.same_changes("file_column_stats")), FILES)
        self.assert_same_lakes()
        self.run_on_both("compact")
        self.assert_same_lakes()

    def test_a_kill_before_the_first_step(self):
        self.kill_after(1)
        self.assert_dropped()
        self.start("ranges")
        wait(self.is_written, "the steps")
        self.assert_dropped()

    def test_a_retraction_between_steps(self):
        self.kill_after(2)
        self.assert_dropped()
        self.run_on_both("retract", self.dropped)
        self.assert_same_lakes()

    def test_an_undrop_between_steps(self):
        self.kill_after(2)
        self.run_on_both("undrop", "big", "--metadata-only")
        self.assert_same_lakes()

    def test_refs_from_before_and_between_steps(self):
        self.run_on_both("branch", "create", "before")
        self.kill_after(2)
        self.run_on_both("branch", "create", "between")
        self.run_on_both("tag", "create", "past", f"--at={self.full}")
        self.run_on_both("gc", "apply", "--keep-last=1")
        self.run_on_both("excise", "apply")
        self.assert_same_lakes()
        for ref in "before", "between", "past":
            self.assert_same_lakes(f"--ref={ref}")

    def test_the_transaction_sees_its_own_change(self):
        def steps(name):
            with self.servers[name].cursor() as cursor:
                answers = []
                for statements in (f"BEGIN; SAVEPOINT a; {drop(self.dropped)}", f"ROLLBACK TO a; {LIVE}",
                                   f"{drop(self.dropped)} SAVEPOINT b; {LIVE}", end("delete_file", self.dropped),
                                   "ROLLBACK TO b; COMMIT"):
                    cursor.execute(statements)
                    answers.append(cursor.fetchone()[0] if cursor.description else cursor.statusmessage)
                return answers
        self.assertEqual(self.same(steps), [f"UPDATE {FILES // 8}", FILES, 0, "UPDATE 0", "COMMIT"])
        self.assert_dropped()

    def test_a_table_that_stays_after_all(self):
        self.both("SET varve.guard = off;" + drop(self.dropped) + "".join(
            f"UPDATE ducklake_{r} SET end_snapshot = NULL WHERE table_id = {TABLE};" for r in ("table", "column")))
        self.assertEqual(self.both(LIVE), [(0,)])

    def test_readers_see_all_files_or_none(self):
        server, counts = self.servers["ranges"], {FILES}
        with ThreadPoolExecutor(1) as pool, server.cursor() as cursor:
            dropping = pool.submit(self.sql, "ranges", drop(self.dropped))
            while not dropping.done():
                cursor.execute(LIVE)
                counts.update(cursor.fetchone())
            dropping.result()
        self.assertEqual(counts.union(*server.sql(LIVE)), {FILES, 0})


if __name__ == "__main__":
    unittest.main()
