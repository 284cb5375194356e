"""The server's folds and cuts lose no row and leak no file, also if it or its worker is killed.

$VARVE_TEST_KILLS (default 10) is the number of kills, and $VARVE_TEST_SEED (default 1) chooses the moments.
"""

import concurrent.futures
import contextlib
import os
import random
import signal
import time
import unittest
from pathlib import Path

from harness import TIMEOUT_SECONDS, CommandError, DuckDb, writing_server

KILLS = int(os.environ.get("VARVE_TEST_KILLS", 10))
SEED = int(os.environ.get("VARVE_TEST_SEED", 1))
HEAD = "SELECT max(snapshot_id) FROM lake.snapshots()"
SUMMARY = "SELECT count(*), min(id), max(id), sum(id * v)::BIGINT, count(DISTINCT rowid) FROM t"
REFERENCED = """FROM postgres_query('__ducklake_metadata_lake',
    'SELECT path FROM ducklake_data_file UNION SELECT path FROM ducklake_delete_file')"""


class KilledMaintenanceTest(unittest.TestCase):
    def setUp(self):
        self.rng = random.Random(SEED)
        self.server = self.enterContext(writing_server())
        self.pool = self.enterContext(concurrent.futures.ThreadPoolExecutor(1))
        self.duck = self.server.attach()
        self.duck.sql("CREATE TABLE t (id BIGINT, v BIGINT); CALL lake.set_option('expire_older_than', '10 seconds');"
                      "CALL lake.set_option('delete_older_than', '1 second')")
        self.rows = {}
        self.next_id = 0

    def write(self):
        """Two files and inlined rows, with a delete file and inlined deletes."""
        for count in 50, 50, 3:
            ids = range(self.next_id, self.next_id + count)
            self.duck.sql(f"INSERT INTO t SELECT range, 1 FROM range({ids.start}, {ids.stop})")
            self.rows.update(dict.fromkeys(ids, 1))
            self.next_id += count
        deleted = self.rng.sample(sorted(self.rows), 30)
        self.duck.sql(f"DELETE FROM t WHERE id IN {deleted}")
        for row in deleted:
            del self.rows[row]
        updated = self.rng.choice(sorted(self.rows))
        self.duck.sql(f"UPDATE t SET v = v + 1 WHERE id = {updated}")
        self.rows[updated] += 1

    def summary(self):
        rows = self.rows
        return [(len(rows), min(rows), max(rows), sum(row * value for row, value in rows.items()), len(rows))]

    def apply(self):
        self.server.varve("maintenance", "apply")

    def kill_worker(self):
        for children in Path(f"/proc/{self.server.process.pid}/task").glob("*/children"):
            with contextlib.suppress(OSError):  # the thread or the worker has ended
                for pid in children.read_text().split():
                    os.kill(int(pid), signal.SIGKILL)
                    return True
        return False

    def kill_during_maintenance(self, delay, kills_server):
        """Returns whether the kill came in time."""
        job = self.pool.submit(self.apply)
        time.sleep(delay)
        if job.done():
            job.result()
            return False
        if kills_server:
            self.server.stop(signal.SIGKILL)
        has_killed = kills_server or self.kill_worker()
        with contextlib.suppress(CommandError) if has_killed else contextlib.nullcontext():
            job.result()
        if kills_server:
            self.server.start()
            self.duck.close()
            self.duck = self.server.attach()
        return has_killed

    def unreferenced_files(self):
        return {path.name for path in self.server.files()} - {name for name, in self.duck.sql(REFERENCED)}

    def test_no_row_is_lost_and_no_file_leaks(self):
        self.write()
        start = time.monotonic()
        self.apply()
        longest_delay = time.monotonic() - start
        kills = 0
        while kills < KILLS:
            self.write()
            (snapshot,), = self.duck.sql(HEAD)
            self.server.varve("pin", "before", f"--at={snapshot}")
            is_hit = self.kill_during_maintenance(self.rng.uniform(0, longest_delay), kills_server=kills % 2 == 0)
            kills += is_hit
            longest_delay *= 1.05 if is_hit else 0.8  # so that kills also reach the last steps
            self.assertEqual(self.duck.sql(SUMMARY), self.summary())
            self.assertEqual(self.duck.sql(f"{SUMMARY} AT (VERSION => {snapshot})"), self.summary())
            self.server.varve("verify", "--files")
            self.server.varve("unpin", "before")
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while self.unreferenced_files() and time.monotonic() < deadline:
            self.apply()
            time.sleep(1)
        self.assertEqual(self.unreferenced_files(), set())
        self.assertEqual(dict(self.duck.sql("FROM t")), self.rows)
        self.server.varve("verify", "--files")


class BranchUndoTest(unittest.TestCase):
    def test_a_branch_is_restored_into_a_file_that_duckdb_has_merged(self):
        server = self.enterContext(writing_server())
        duck = server.attach()
        duck.sql("CREATE TABLE t AS SELECT range AS id, 1 AS v FROM range(100)")
        (snapshot,), = duck.sql(HEAD)
        then = duck.sql(SUMMARY)
        duck.sql("INSERT INTO t SELECT range, 2 FROM range(100, 200); CALL ducklake_merge_adjacent_files('lake');"
                 "DELETE FROM t WHERE id % 3 = 0; CALL ducklake_cleanup_old_files('lake', cleanup_all => true)")
        (fork,), = duck.sql(HEAD)
        now = duck.sql(SUMMARY)
        server.varve("branch", "create", "past")
        server.varve("restore", "--all", f"--to={snapshot}", "--ref=past", "--metadata-only")
        self.assertEqual(duck.sql("FROM postgres_query('__ducklake_metadata_lake',"
                                  " 'SELECT action, outcome FROM varve.maintenance_log')"), [("cut", "done")])
        branch = server.attach("lake@past")
        for shell in duck, branch:
            shell.sql("CALL ducklake_cleanup_old_files('lake', cleanup_all => true);"
                      "CALL ducklake_delete_orphaned_files('lake', cleanup_all => true)")
        self.assertEqual((duck.sql(SUMMARY), branch.sql(SUMMARY)), (now, then))
        self.assertEqual(branch.sql(f"{SUMMARY} AT (VERSION => {fork})"), now)
        server.varve("merge", "past")
        duck.sql("CHECKPOINT; CALL ducklake_cleanup_old_files('lake', cleanup_all => true)")
        self.assertEqual(duck.sql(SUMMARY), then)
        self.assertEqual(duck.sql(f"{SUMMARY} AT (VERSION => {fork})"), now)
        server.varve("verify", "--files")


class PartitionedFoldTest(unittest.TestCase):
    """Two tables get the same inlined rows. The server folds those of one, and DuckDB flushes the other's."""

    ROWS = """(1, 'a/b c', '2026-03-01 23:59:59'), (2, 'NULL', '1969-12-31 23:00:00'), (3, NULL, NULL),
              (4, 'a/b c', '2026-03-01 23:10:00'), (5, 'it''s ü', '2027-12-31 00:00:00')"""
    PARTITIONS = """SELECT DISTINCT regexp_replace(path, '[^/]*$', ''), string_agg(coalesce(partition_value, '?'), ','
        ORDER BY partition_key_index) FROM __ducklake_metadata_lake.ducklake_data_file
        JOIN __ducklake_metadata_lake.ducklake_file_partition_value USING (data_file_id, table_id)
        WHERE table_id = (SELECT max(table_id) FROM __ducklake_metadata_lake.ducklake_table WHERE table_name = '{}')
        GROUP BY data_file_id, path ORDER BY ALL"""

    def fold(self, keys, has_folders=True):
        server = self.enterContext(writing_server())
        duck = server.attach()
        duck.sql(f"CALL lake.set_option('hive_file_pattern', {has_folders})")
        for table in "folded", "flushed":
            duck.sql(f"CREATE TABLE {table} (id INT, note VARCHAR, time TIMESTAMP);"
                     f"ALTER TABLE {table} SET PARTITIONED BY ({keys}); INSERT INTO {table} VALUES {self.ROWS};"
                     f"DELETE FROM {table} WHERE id = 4")
        duck.sql("CALL ducklake_flush_inlined_data('lake', table_name => 'flushed')")
        server.varve("maintenance", "apply", "main.folded")
        return server, duck

    def compare(self, keys):
        server, duck = self.fold(keys)
        self.assertEqual(duck.sql(self.PARTITIONS.format("folded")), duck.sql(self.PARTITIONS.format("flushed")))
        self.assertGreaterEqual(len(duck.sql(self.PARTITIONS.format("folded"))), 4)
        for table in "folded", "flushed":
            duck.sql(f"INSERT INTO {table} SELECT id + 10 * range, note, time FROM {table}, range(1, 20)")
        duck.sql("CALL ducklake_merge_adjacent_files('lake')")
        for condition in "true", "note = 'NULL'", "note IS NULL", "time < '1970-01-01'", "year(time) = 2026":
            answers = [duck.sql(f"SELECT id FROM {table} WHERE {condition} ORDER BY id")
                       for table in ("folded", "flushed")]
            self.assertEqual(*answers)
            self.assertTrue(answers[0], condition)
        server.varve("verify", "--files")

    def test_values(self):
        self.compare("note, time")

    def test_calendar_parts(self):
        self.compare("year(time), month(time), day(time), hour(time)")

    def test_buckets_are_those_of_duckdb(self):
        server = self.enterContext(writing_server())
        duck = server.attach()
        keys = {"VARCHAR": "'é' || k", "JSON": "to_json('é' || k)", "BLOB": "encode('é' || k)", "BOOLEAN": "k = 1",
                "INT": "k - 3", "UBIGINT": "k", "FLOAT": "k / 10", "DOUBLE": "k / 10", "DECIMAL(9, 2)": "k / 4",
                "DECIMAL(30, 2)": "k / 4", "DATE": "DATE '1969-12-30' + k::INT", "UUID": "md5(k::VARCHAR)",
                "TIME": "make_time(k, 0, 0.5)", "TIMESTAMP_NS": "make_timestamp_ns(k)",
                "TIMESTAMP_MS": "make_timestamp(k * 1000)", "TIMESTAMPTZ": "to_timestamp(k + 0.5)"}
        for kind, value in keys.items():
            with self.subTest(kind):
                for table, limit in ("folded", 10), ("flushed", 0):
                    duck.sql(f"CREATE OR REPLACE TABLE {table} (k INT, c {kind});"
                             f" ALTER TABLE {table} SET PARTITIONED BY (bucket(1000, c), k);"
                             f" CALL lake.set_option('data_inlining_row_limit', {limit});"
                             f" INSERT INTO {table} SELECT k, CASE WHEN k > 0 THEN {value} END FROM range(5) r(k)")
                server.varve("maintenance", "apply", "main.folded")
                folded = duck.sql(self.PARTITIONS.format("folded"))
                self.assertEqual(len(folded), 5)
                self.assertEqual(folded, duck.sql(self.PARTITIONS.format("flushed")))

    def test_without_hive_folders(self):
        _, duck = self.fold("note", has_folders=False)
        self.assertEqual(duck.sql(self.PARTITIONS.format("folded")),
                         [("", value) for value in ("?", "NULL", "a/b c", "it's ü")])

    def test_units_since_1970(self):
        keys = "epoch_year(time), epoch_month(time), epoch_day(time), epoch_hour(time)"
        with contextlib.closing(DuckDb()) as duck:
            (version,), = duck.sql("SELECT version()")
        if version.startswith("v1."):
            self.assertRaisesRegex(CommandError, "epoch_year", self.fold, keys)
        else:
            self.compare(keys)
