"""A fold keeps the Parquet type and the bits of every value, whoever wrote it, and filters find the same rows."""

import json
import os
import random
import subprocess
import sys
import unittest
from pathlib import Path

from harness import Server, iceberg

sys.path.append(str(Path(__file__).resolve().parents[1] / "admin"))
from duckdb_script import run_in_duckdb  # noqa: E402

SEED = int(os.environ.get("VARVE_TEST_SEED", "1"))
ROWS = 1500  # of a file
FLOATS = "0.0 -0.0 nan -nan inf -inf 0.1 1e-45 3.4028235e38".split()
TIMES = ["1970-01-01", "1969-12-31 23:59:59.999999", "2026-03-29 01:30:00.123456", "0001-01-01 (BC)", "infinity"]
VALUES = {
    "BOOLEAN": ["true", "false"],
    **{name: [-2 ** (bits - 1), -1, 0, 2 ** (bits - 1) - 1]
       for name, bits in [("TINYINT", 8), ("SMALLINT", 16), ("INTEGER", 32), ("BIGINT", 64)]},
    **{name: [0, 2 ** (bits - 1), 2 ** bits - 1]
       for name, bits in [("UTINYINT", 8), ("USMALLINT", 16), ("UINTEGER", 32), ("UBIGINT", 64)]},
    "FLOAT": FLOATS,
    "DOUBLE": [*FLOATS, "5e-324", "1.7976931348623157e308"],
    "DECIMAL(4,1)": ["-999.9", "0", "12.8", "-12.9"],
    "DECIMAL(18,3)": ["-999999999999999.999", "0.001", "0"],
    "DECIMAL(38,10)": ["-" + "9" * 28, "0.0000000001", "9" * 28],
    "VARCHAR": ["", " ", "a", "é" * 300, "\U0010ffff" * 100, "z" * 300, "NULL"],
    "BLOB": ["", r"\x00", r"\xFF" * 300, "abc", r"\x80\x01"],
    "UUID": ["00000000-0000-0000-0000-000000000000", "80000000-0000-0000-0000-000000000001", "f" * 32],
    "DATE": ["1970-01-01", "0001-01-01 (BC)", "9999-12-31", "infinity", "-infinity"],
    "TIME": ["00:00:00", "12:00:00.000001", "24:00:00"],
    "TIMESTAMP": TIMES,
    "TIMESTAMPTZ": TIMES,
    "TIMESTAMP_MS": ["1969-12-31 23:59:59.999", "2026-01-01 00:00:00.001"],
    "TIMESTAMP_NS": ["1969-12-31 23:59:59.999999999", "2026-01-01 00:00:00.000000001"],
    "JSON": ["{}", '{"a": 1.0}', "[1,  2]"],
    "INTERVAL": ["1 month", "30 days", "720 hours", "0.001 seconds"],
    "TIMETZ": ["00:00:00+00", "23:59:59.999999+00"],
    "TIMESTAMP_S": ["1969-12-31 23:59:59", "2026-01-01"],
    "HUGEINT": [-2 ** 100, 0, 2 ** 53],
}
NOT_ADDED = {"HUGEINT", "TIMESTAMP_S", "TIMETZ"}  # ducklake_add_data_files does not take them
NOT_OF_ARROW = NOT_ADDED | {"INTERVAL", "TIME", "JSON", "UUID"}


def literal(kind, value):
    return f"'{value}'::{kind}"


def arrow(*arguments):
    return subprocess.run([iceberg.PYTHON, "-B", Path(__file__).with_name("arrow_files.py"), *arguments],
                          check=True, stdout=subprocess.PIPE).stdout


@unittest.skipUnless(iceberg.PYTHON.exists(), iceberg.MISSING)
class FoldBitsTest(unittest.TestCase):
    def begin(self, without=()):
        self.random = random.Random(SEED)
        self.columns = {f"c{i}": kind for i, kind in enumerate(VALUES) if kind not in without}
        self.server = self.enterContext(Server())
        self.duck = self.server.attach()
        self.duck.sql(f"SET TimeZone = 'UTC'; CREATE TABLE t AS {self.rows(0)} LIMIT 0;"
                      "CALL lake.set_option('parquet_row_group_size', 2048)")
        self.folder = self.server.data_path() / "main/t"
        self.folder.mkdir(parents=True, exist_ok=True)

    def rows(self, number):
        """Each file has only some of the values, so that two which DuckDB takes for equal meet in the fold."""
        def draw(kind):
            some = self.random.sample(VALUES[kind], self.random.randint(1, len(VALUES[kind])))
            listed = ", ".join(literal(kind, value) for value in some)
            return f"[{listed}, NULL][(hash(id + {self.random.randrange(10 ** 6)}) % {len(some) + 1})::INT + 1]"
        flat = [f"{draw(kind)} AS {name}" for name, kind in self.columns.items()]
        nested = [f"if(id % 7 = 0, NULL, {{a: {draw(kind)}, b: [{draw(kind)}, {draw(kind)}][:id % 3], "
                  f"c: MAP {{id: {draw(kind)}}}}}) AS nested_{name}" for name, kind in self.columns.items()]
        return f"SELECT id, {', '.join(flat + nested)} FROM range({number * ROWS}, {(number + 1) * ROWS}) r(id)"

    def live_files(self):
        return [path for (path,) in self.duck.sql("SELECT data_file FROM ducklake_list_files('lake', 't')")]

    def missed_rows(self, source):
        """A query for the conditions under which a scan finds other rows than a filter above it."""
        conditions = [condition for name, kind in self.columns.items() if kind != "JSON" for condition in [
            f"{name} > {literal(kind, self.random.choice(VALUES[kind]))}",
            f"nested_{name}.a = {literal(kind, self.random.choice(VALUES[kind]))}",
            *(f"{name} = {literal(kind, value)}" for value in self.random.sample(VALUES[kind], 2))]]
        counts = ", ".join(f"count(*) FILTER ({condition})" for condition in conditions)
        return [f"CREATE TEMP TABLE plain AS FROM {source}",
                f"CREATE TEMP TABLE counts AS SELECT [{counts}] AS n FROM plain",
                *(f"SELECT error($${condition[:80]}$$) FROM counts "
                  f"WHERE n[{i}] <> (SELECT count(id % 2) FROM {source} WHERE {condition})"
                  for i, condition in enumerate(conditions, 1))]

    def assert_folds_exactly(self):
        before = json.loads(arrow("describe", *self.live_files()))
        report = self.server.varve("maintenance", "apply")
        self.assertEqual(len(self.live_files()), 1, report)
        self.assertEqual(json.loads(arrow("describe", *self.live_files())), before)
        (path,) = self.live_files()
        self.assertGreater(self.duck.sql(f"SELECT num_row_groups FROM parquet_file_metadata('{path}')")[0][0], 1)
        for statement in self.missed_rows("t"):
            self.duck.sql(statement)
        run_in_duckdb("libduckdb-2.so", ";".join(["SET TimeZone = 'UTC'", *self.missed_rows(f"'{path}'")]))
        self.server.varve("verify", "--read-files")

    def write_with_newer_duckdb(self, path, number, options):
        run_in_duckdb("libduckdb-2.so",
                      f"SET TimeZone = 'UTC'; COPY ({self.rows(number)}) TO '{path}' (ROW_GROUP_SIZE 2048, {options})")

    def test_files_of_ducklake(self):
        self.begin()
        for number, (version, codec) in enumerate([(1, "snappy"), (2, "gzip"), (2, "zstd"), (1, "brotli")]):
            self.duck.sql(f"CALL lake.set_option('parquet_version', {version});"
                          f"CALL lake.set_option('parquet_compression', '{codec}'); INSERT INTO t {self.rows(number)}")
        self.assert_folds_exactly()

    def test_files_of_duckdb_2(self):
        self.begin(NOT_ADDED)
        for number, options in enumerate(["COMPRESSION lz4", "PARQUET_VERSION V2",
                                          "COMPRESSION uncompressed"]):
            self.write_with_newer_duckdb(self.folder / f"{number}.parquet", number, options)
        self.duck.sql(f"CALL ducklake_add_data_files('lake', 't', '{self.folder}/*.parquet');"
                      "CALL lake.set_option('parquet_version', 2)")
        self.assert_folds_exactly()

    def test_files_of_pyarrow(self):
        self.begin(NOT_OF_ARROW)
        encodings = {"INTEGER": "DELTA_BINARY_PACKED", "UBIGINT": "DELTA_BINARY_PACKED", "BOOLEAN": "RLE",
                     "VARCHAR": "DELTA_BYTE_ARRAY", "BLOB": "DELTA_LENGTH_BYTE_ARRAY", "DOUBLE": "BYTE_STREAM_SPLIT"}
        by_column = {name: encodings[kind] for name, kind in self.columns.items() if kind in encodings}
        for number, options in enumerate([
                {"data_page_size": 500, "write_page_index": True},
                {"data_page_version": "2.0", "compression": "zstd", "store_decimal_as_integer": True},
                {"data_page_version": "2.0", "use_dictionary": False, "column_encoding": by_column}]):
            self.write_with_newer_duckdb(self.server.folder / "source.parquet", number, "DICTIONARY_SIZE_LIMIT 0")
            arrow("copy", self.server.folder / "source.parquet", self.folder / f"{number}.parquet",
                  json.dumps(options | {"store_schema": False}))
        self.duck.sql(f"CALL ducklake_add_data_files('lake', 't', '{self.folder}/*.parquet')")
        self.assert_folds_exactly()

    def test_a_type_that_would_change_is_named_and_left_alone(self):
        self.server = self.enterContext(Server())
        self.duck = self.server.attach()
        source = self.server.folder / "source.parquet"
        self.duck.sql(f"CREATE TABLE t AS SELECT 1 AS id, TIMESTAMP '2026-01-01' + to_days(range) AS moment "
                      f"FROM range(20); INSERT INTO t FROM t; COPY t TO '{source}'")
        legacy = self.server.data_path() / "legacy.parquet"
        arrow("copy", source, legacy, json.dumps({"use_deprecated_int96_timestamps": True}))
        self.duck.sql(f"CALL ducklake_add_data_files('lake', 't', '{legacy}')")
        self.server.varve("maintenance", "apply")
        self.assertIn(f"{legacy}: its column moment has a Parquet type",
                      self.server.varve("sql", "-c", "SELECT skipped FROM varve.table_health"))
        self.assertEqual(len(self.live_files()), 2)
