"""Spark reads what DuckDB reads. $VARVE_TEST_HISTORIES is the number of random histories."""

import itertools
import os
import signal
import unittest

import engines  # noqa: F401
from harness import Server, iceberg, varve
from history.checks import Effort
from history.runner import Tally, make_plan, run
from iceberg_test import SCALARS, UNORDERED
from merge_fixture import COMPACT, EXPIRE, FLUSH


class TypesTest(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(Server(iceberg.SERVE_FLAG))
        self.duck = self.server.attach()
        self.spark = iceberg.spark(self.server)
        self.numbers = itertools.count()

    def assert_reads(self, where="true", in_spark="true"):
        path = self.server.folder / f"read{next(self.numbers)}"
        self.spark.load("main", "t")
        self.spark.save(str(path), where=in_spark)
        self.duck.sql(f"CREATE OR REPLACE TEMP TABLE seen AS FROM t LIMIT 0; INSERT INTO seen FROM '{path}/*.parquet';"
                      "CREATE OR REPLACE TEMP TABLE whole AS FROM t")
        texts = "SELECT COLUMNS(*)::VARCHAR FROM "
        self.assertCountEqual(self.duck.sql(texts + "seen"), self.duck.sql(f"{texts} whole WHERE {where}"), where)

    def assert_filters(self, values):
        self.assert_reads()
        self.assert_reads("x IS NULL", ["x", "IS NULL"])
        for symbol, value in itertools.product(("=", "<", ">="), values):
            self.assert_reads(f"x {symbol} '{value}'", ["x", symbol, value])

    def test_every_type_in_files_and_inlined(self):
        for name, pair in (SCALARS | UNORDERED).items():
            with self.subTest(name):
                self.duck.sql(f"CREATE OR REPLACE TABLE t (x {name})")
                for rows, value in itertools.product((20, 1), pair):
                    self.duck.sql(f"INSERT INTO t SELECT if(range = 1, NULL, '{value}') FROM range({rows})")
                if name == "TIME":  # Spark has no such type
                    self.assertRaisesRegex(iceberg.ReaderError, "(?i)time", self.assert_reads)
                else:
                    self.assert_filters(pair if name in SCALARS else ())

    def test_widened_columns(self):
        for narrow, wide, value in (("INTEGER", "BIGINT", "7"), ("TINYINT", "INTEGER", "7"), ("FLOAT", "DOUBLE", "0.5"),
                                    ("DECIMAL(4,1)", "DECIMAL(20,1)", "7.5"), ("UINTEGER", "UBIGINT", "7"),
                                    ("TIMESTAMP_MS", "TIMESTAMP", "2024-01-05"), ("INTEGER", "DOUBLE", "7")):
            with self.subTest(narrow, wide=wide):
                self.duck.sql(f"CREATE OR REPLACE TABLE t AS SELECT '{value}'::{narrow} AS x FROM range(20)")
                self.assert_reads()
                self.duck.sql(f"ALTER TABLE t ALTER x TYPE {wide}; INSERT INTO t FROM t")
                self.assert_filters([value])

    def test_an_added_file_in_milliseconds(self):
        path = self.server.data_path() / "added.parquet"
        self.duck.sql(f"""CREATE TABLE t AS SELECT TIMESTAMP '2023-01-01' AS x FROM range(20);
            COPY (SELECT (TIMESTAMP '2024-01-01' + to_hours(range))::TIMESTAMP_MS AS x FROM range(200)) TO '{path}';
            CALL ducklake_add_data_files('lake', 't', '{path}')""")
        self.assert_filters(["2024-01-05"])


class HistoryTest(unittest.TestCase):
    def test_random_histories(self):
        tally = Tally()
        first = int(os.environ.get("VARVE_TEST_SEED", 1))
        for seed in range(first, first + int(os.environ.get("VARVE_TEST_HISTORIES", 30))):
            with self.subTest(seed=seed):
                run(make_plan(seed), tally, effort=Effort(sample=0, iceberg=iceberg.spark, iceberg_share=0.2))
        print(f"\n{tally}")
        self.assertGreater(tally.done["iceberg"], 0)


class StreamTest(unittest.TestCase):
    def setUp(self):
        self.writer = self.enterContext(Server(iceberg.SERVE_FLAG, "--maintain", "--store=file:{folder}/store"))
        self.use(self.writer)
        self.duck.sql("CREATE TABLE t (i BIGINT)")
        self.keys = itertools.count()

    def use(self, server):
        self.server, self.duck = server, server.attach()

    def append(self, *counts):
        rows = []
        for count in counts:
            keys = list(itertools.islice(self.keys, count))
            self.duck.sql(f"INSERT INTO t FROM range({keys[0]}, {keys[-1] + 1})")
            rows += keys
        return rows

    def stream(self, **options):
        spark = iceberg.spark(self.server)
        spark.load("main", "t")
        return sorted(row["i"] for row in spark.stream(str(self.writer.folder / "checkpoint"), **options))

    def fail_over(self):
        follower = Server(iceberg.SERVE_FLAG, f"--store=file:{self.writer.folder}/store", "--follow")
        follower.data_path = self.writer.data_path
        self.enterContext(follower)
        self.writer.stop(signal.SIGKILL)
        varve("promote", f"--server=127.0.0.1:{follower.port}")
        self.use(follower)

    def test_each_appended_row_arrives_once(self):
        for between in (lambda: None, lambda: self.server.varve("maintenance", "apply", "main.t"),
                        lambda: self.duck.sql(FLUSH + COMPACT + EXPIRE), self.fail_over,
                        lambda: self.duck.sql("CHECKPOINT")):
            for later in (), (1, 20), (20,) * 20:
                rows = self.append(20, 1, 30)
                between()
                rows += self.append(*later)
                self.assertEqual(self.stream(), rows)
                between = between if between != self.fail_over else lambda: None
        self.assertEqual(self.stream(), [])

    def test_a_delete_stops_a_stream_unless_it_is_skipped(self):
        rows = self.append(50)
        self.assertEqual(self.stream(), rows)
        self.duck.sql("DELETE FROM t WHERE i < 20")
        rows = self.append(20, 1)
        self.assertRaisesRegex(iceberg.ReaderError, "Cannot process delete snapshot", self.stream)
        self.assertEqual(self.stream(**{"streaming-skip-delete-snapshots": "true"}), rows)

    def test_the_changelog(self):
        rows = self.append(20, 1)
        self.duck.sql("DELETE FROM t WHERE i < 20")
        changes = iceberg.spark(self.server).sql("SELECT i, _change_type FROM main.t.changes")
        self.assertCountEqual(changes, [[i, "INSERT"] for i in rows] + [[i, "DELETE"] for i in range(20)])
