"""Engines agree with DuckDB, before and after its maintenance. With $MINIO, those that need no more read a bucket."""

import contextlib
import os
import subprocess
import unittest

from engines import ClickHouse, DuckDbIceberg, Polars, Spark, Trino, recipes
from harness import iceberg, writing_server

QUERIES = ["SELECT * FROM {}", "SELECT count(*) FROM {}", "SELECT min(k) AS low, max(k) AS high FROM {}",
           "SELECT k FROM {} WHERE k >= 59", "SELECT k FROM {} WHERE n = 0", "SELECT k FROM {} WHERE n = 2",
           "SELECT k FROM {} WHERE n IS NULL"]
ROWS = "SELECT range AS k, nullif(range % 4, 3) AS n FROM range"


class EnginesTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.server = cls.enterClassContext(writing_server(iceberg.SERVE_FLAG))
        cls.server.attach().close()
        cls.server.set_role("admin")
        cls.duck = cls.server.attach()
        cls.duck.sql("CREATE TABLE events AS FROM range(20)")
        cls.trino = cls.enterClassContext(contextlib.closing(Trino(cls.server, "events")))
        cls.engines = [cls.trino, cls.enterClassContext(contextlib.closing(ClickHouse(cls.server))), Polars(cls.server)]
        if not hasattr(cls.server, "bucket"):
            cls.engines += [Spark(cls.server), cls.enterClassContext(contextlib.closing(DuckDbIceberg(cls.server)))]

    def assert_agree(self, table):
        for step in "SELECT 1", "CHECKPOINT":
            self.duck.sql(step)
            for engine in self.engines:
                with self.subTest(type(engine).__name__, after=step):
                    for query in QUERIES:
                        self.assertCountEqual(map(tuple, engine.query(query, table)),
                                              self.duck.sql(query.format(table)), query)

    def run_python(self, installed, script):
        keys = {"AWS_ACCESS_KEY_ID": "testkey", "AWS_SECRET_ACCESS_KEY": "testsecret", "SPARK_LOCAL_IP": "127.0.0.1"}
        return subprocess.run([iceberg.THIRD_PARTY / installed / "bin/python", "-c", script], cwd=self.server.folder,
                              env=os.environ | keys, stdout=subprocess.PIPE, text=True, check=True).stdout.split()

    def test_the_examples_of_the_manual(self):
        is_local = not hasattr(self.server, "bucket")
        self.assertEqual(self.run_python("polars", recipes("PyIceberg", self.server)[not is_local]), ["20", "20"])
        if is_local:
            self.assertEqual(self.run_python("spark", recipes("Spark", self.server)[0]), ["20"])
        for engine in self.engines:
            if isinstance(engine, (ClickHouse, DuckDbIceberg)):
                self.assertEqual([list(row) for row in engine.sql(engine.example)], [[20]])

    def test_deletes(self):
        for table in "deletes", "vectors":
            self.duck.sql(f"""CREATE TABLE {table} AS {ROWS}(60); INSERT INTO {table} {ROWS}(60, 200);
                CALL lake.set_option('write_deletion_vectors', {table == 'vectors'}, table_name => '{table}');
                DELETE FROM {table} WHERE k < 20 OR k > 180; UPDATE {table} SET n = 2 WHERE k % 3 = 0;
                DELETE FROM {table} WHERE k = 61""")
            self.assert_agree(table)

    def test_inlined_rows(self):
        self.duck.sql(f"""CREATE TABLE inlined AS {ROWS}(8); ALTER TABLE inlined ADD s VARCHAR;
            INSERT INTO inlined VALUES (70, 0, 'é'); DELETE FROM inlined WHERE k = 0;
            UPDATE inlined SET s = '' WHERE k = 2""")
        self.assert_agree("inlined")

    def test_defaults(self):
        self.duck.sql(f"""CREATE TABLE defaults AS SELECT range AS k FROM range(50); INSERT INTO defaults VALUES (50);
            ALTER TABLE defaults ADD n BIGINT DEFAULT 2; INSERT INTO defaults {ROWS}(60, 90);
            ALTER TABLE defaults ADD s VARCHAR DEFAULT 'none'; DELETE FROM defaults WHERE k < 20""")
        self.assert_agree("defaults")

    def test_a_reused_name(self):
        self.duck.sql(f"""CREATE TABLE reused AS SELECT range AS k, 1 AS n FROM range(50);
            ALTER TABLE reused DROP n; ALTER TABLE reused ADD n BIGINT; INSERT INTO reused {ROWS}(60, 90)""")
        self.assert_agree("reused")

    def test_added_files_with_hive_partitions(self):
        self.duck.sql(f"CREATE TABLE added AS {ROWS}(30)")
        for value in 0, 2:
            folder = f"{self.server.data_path()}/n={value}"
            self.duck.sql(f"""COPY (FROM range(50, 70) r(k)) TO '{folder}' (FORMAT parquet, PER_THREAD_OUTPUT);
                CALL ducklake_add_data_files('lake', 'added', '{folder}/*')""")
        self.assert_agree("added")

    def test_renamed_and_widened_columns(self):
        path = f"{self.server.data_path()}/renamed.parquet"
        self.duck.sql(f"""CREATE TABLE renamed AS SELECT range::INT AS a, 1::SMALLINT AS b FROM range(40);
            COPY (SELECT range::INT AS a, 2::SMALLINT AS b FROM range(50, 70)) TO '{path}';
            CALL ducklake_add_data_files('lake', 'renamed', '{path}'); ALTER TABLE renamed RENAME a TO k;
            ALTER TABLE renamed RENAME b TO n; ALTER TABLE renamed ALTER k TYPE BIGINT""")
        self.assert_agree("renamed")

    def test_buckets(self):
        self.duck.sql(f"""CREATE TABLE buckets AS {ROWS}(30); ALTER TABLE buckets SET PARTITIONED BY (bucket(4, n));
            INSERT INTO buckets {ROWS}(30, 200); DELETE FROM buckets WHERE k % 5 = 0""")
        self.assert_agree("buckets")

    def test_negative_bounds(self):
        self.duck.sql("""CREATE TABLE debts AS SELECT range::DECIMAL(9, 2) AS d FROM range(-20, -1);
            INSERT INTO debts FROM range(1, 20); INSERT INTO debts FROM range(-9, 9);
            INSERT INTO debts VALUES (-5), (5), (NULL)""")
        for condition in "< 0", "> 0", "= -5", "= 5", "<> 0", "<= -5", "BETWEEN -6 AND -4", "IS NULL":
            query = f"SELECT count(*) FROM {{}} WHERE d {condition}"
            for engine in self.engines:
                with self.subTest(type(engine).__name__, condition=condition):
                    self.assertCountEqual(map(tuple, engine.query(query, "debts")),
                                          self.duck.sql(query.format("debts")))

    def test_trino_lists_travels_and_cannot_write(self):
        self.duck.sql(f"CREATE TABLE past AS {ROWS}(30)")
        (snapshot,), = self.duck.sql("SELECT max(snapshot_id) FROM lake.snapshots()")
        self.duck.sql("DELETE FROM past WHERE k > 4")
        self.assertIn(["past"], self.trino.sql("SHOW TABLES FROM lake.main"))
        self.assertEqual(self.trino.query("SELECT count(*) FROM {}", f"past FOR VERSION AS OF BIGINT '{snapshot}'"),
                         [[30]])
        for write in "INSERT INTO {} VALUES (1, 1)", "DELETE FROM {}", "DROP TABLE {}":
            self.assertRaisesRegex(iceberg.ReaderError, "read-only", self.trino.query, write, "past")
        self.assert_agree("past")
