"""Each fault of an engine that the manual lists happens through Varve, and on a table that Varve had no part in.

The engine writes that table itself if it can do so correctly.
"""

import contextlib
import http.server
import json
import os
import threading
import unittest

from engines import CREDENTIAL, ClickHouse, Trino, write_properties
from harness import Server, iceberg

# Runs in Polars' Python. PyIceberg's own local catalog would need SQLAlchemy.
PYTHON = """
import datetime, pathlib, polars, pyarrow, pyarrow.parquet
from pyiceberg.catalog.noop import NoopCatalog
from pyiceberg.catalog.rest import RestCatalog
from pyiceberg.io import load_file_io
from pyiceberg.partitioning import PartitionSpec
from pyiceberg.table import CommitTableResponse, Table, metadata, sorting, update
from calls import answer_calls

class Engines(NoopCatalog):
    def commit_table(self, table, requirements, updates):
        new = update.update_table_metadata(table.metadata, updates)
        pathlib.Path(table.metadata_location).write_text(new.model_dump_json())
        return CommitTableResponse(metadata=new, metadata_location=table.metadata_location)

    def write(self, folder, value, codec="snappy", added=None):
        rows = pyarrow.table({"x": [eval(value)]})
        empty = metadata.new_table_metadata(
            self._convert_schema_if_needed(rows.schema), PartitionSpec(), sorting.SortOrder(order_id=0),
            f"file://{folder}", {"write.parquet.compression-codec": codec})
        table = Table(("main", "t"), empty, f"{folder}/metadata/v1.metadata.json", load_file_io(), self)
        if added is None:
            return table.append(rows)
        pathlib.Path(folder).mkdir(parents=True)
        pyarrow.parquet.write_table(rows, f"{folder}/added.parquet", use_dictionary=False, **added)
        table.add_files([f"file://{folder}/added.parquet"])

    def read(self, engine, name, **catalog):
        table = RestCatalog("rest", **catalog).load_table(("main", name))
        if engine == "Polars":
            return polars.scan_iceberg(table).collect().rows()
        return [list(row.values()) for row in table.scan().to_arrow().to_pylist()]

answer_calls(lambda: Engines("local"))
"""
UNREADABLE, NOT_FOUND, OUT_OF_RANGE = "Failed to read Parquet file", "Failed to open local file '.*/a'", "Date32 range"
NO_URI = {"PyIceberg": NOT_FOUND, "Polars": NOT_FOUND, "Spark": [[1]]}
SPLIT = {"use_byte_stream_split": True}  # the encoding that DuckDB gives these numbers in version 2
NULLS = "SELECT CAST(NULL AS {}) AS l, CAST(NULL AS {}) AS m, CAST(NULL AS {}) AS s"


def numbers(option, value, kind="DOUBLE"):
    return f"""CREATE TABLE {{0}} (x {kind}); CALL lake.set_option('{option}', '{value}', table_name => '{{0}}');
        INSERT INTO {{0}} VALUES (1.5)"""


# A table's name: DuckDB's statements; the other writer and its arguments; what engines answer, as rows or as the
# pattern of an error. Right answers are controls.
TABLES = {
    "times": ("CREATE TABLE {0} AS SELECT TIME '12:00:00.5' AS x", ("PyIceberg", "datetime.time(12, 0, 0, 500000)"),
              {"Spark": "does not support time", "ClickHouse": [[43200]], "PyIceberg": [["12:00:00.500000"]]}),
    # PyIceberg would also write these as empty.
    "nulls": ("CREATE TABLE {0} AS " + NULLS.format("STRUCT(a INT)[]", "MAP(INT, STRUCT(a INT))", "STRUCT(a INT)"),
              ("Spark", NULLS.format("ARRAY<STRUCT<a: INT>>", "MAP<INT, STRUCT<a: INT>>", "STRUCT<a: INT>")),
              {"PyIceberg": [[[], [], None]], "ClickHouse": [[[], {}, {"a": None}]], "Polars": [[None, None, None]]}),
    "early": ("CREATE TABLE {0} AS SELECT DATE '1899-12-31' AS x", ("PyIceberg", "datetime.date(1899, 12, 31)"),
              {"ClickHouse": OUT_OF_RANGE}),
    "late": ("CREATE TABLE {0} AS SELECT DATE '2300-01-02' AS x", ("PyIceberg", "datetime.date(2300, 1, 2)"),
             {"ClickHouse": OUT_OF_RANGE}),
    "brotli": (numbers("parquet_compression", "brotli"), ("PyIceberg", "1.5", "brotli"), {"Trino": UNREADABLE}),
    "lz4": (numbers("parquet_compression", "lz4"), ("PyIceberg", "1.5", "lz4"), {"Trino": UNREADABLE}),
    "version1": (numbers("parquet_version", 1), ("PyIceberg", "1.5", "snappy", {}), {"Trino": [[1.5]]}),
    "version2": (numbers("parquet_version", 2), ("PyIceberg", "1.5", "snappy", SPLIT), {"Trino": UNREADABLE}),
    "floats": (numbers("parquet_version", 2, "FLOAT"), ("PyIceberg", "pyarrow.scalar(1.5, 'float32')", "snappy", SPLIT),
               {"Trino": UNREADABLE}),
    # Under a URI with # or ?, PyIceberg would write all files to one path. Spark would drop the second slash.
    "hash": ("CREATE TABLE {0} AS SELECT 1 AS x", ("Spark", "SELECT 1 AS x"), NO_URI),
    "question": ("CREATE TABLE {0} AS SELECT 1 AS x", ("Spark", "SELECT 1 AS x"), NO_URI),
    # DuckDB 2.0 drops the second slash from the paths of its own files. The file for an inlined row keeps it.
    "slashes": (numbers("data_inlining_row_limit", 10), ("PyIceberg", "1.5"),
                {"Polars": "empty path segment", "PyIceberg": [[1.5]]}),
}
# These tables have a lake and a warehouse of their own, in this folder.
FOLDERS = {"hash": "a#b", "question": "a?b", "slashes": "a//b"}


class OtherCatalog(http.server.BaseHTTPRequestHandler):
    """Enough of a REST catalog to load the tables of the other writers."""

    def do_GET(self):
        answer, name = {"defaults": {}, "overrides": {}}, self.path.partition("?")[0].partition("/tables/")[2]
        if name:
            newest = max(self.server.folder.glob(f"**/main/{name}/metadata/*.metadata.json"))
            answer = {"metadata-location": f"file://{newest}", "metadata": json.loads(newest.read_text())}
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps(answer).encode())

    def log_message(self, *_):
        pass


class FaultsTest(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(Server(iceberg.SERVE_FLAG))
        self.server.attach().sql("CREATE TABLE events AS FROM range(20)")
        self.server.set_role("admin")
        other = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), OtherCatalog))
        self.folder = other.folder = self.server.folder / "other"
        self.uri = f"http://127.0.0.1:{other.server_port}"
        threading.Thread(target=other.serve_forever, daemon=True).start()
        self.addCleanup(other.shutdown)
        write_properties(self.server.folder / "trino/catalogs/other.properties", {
            "connector.name": "iceberg", "iceberg.catalog.type": "rest", "iceberg.rest-catalog.uri": self.uri})
        self.trino = self.enterContext(contextlib.closing(Trino(self.server, "events")))
        self.clickhouse = self.enterContext(contextlib.closing(ClickHouse(self.server)))
        self.python = self.enterContext(contextlib.closing(iceberg.ReaderProcess(
            iceberg.THIRD_PARTY / "polars/bin/python", "-B", "-W", "ignore", "-c", PYTHON,
            cwd=self.server.folder, env=os.environ | {"PYTHONPATH": str(iceberg.HERE)})))
        self.spark = iceberg.start_spark()

    def write_lake(self, name, statements):
        lake = name if name in FOLDERS else "lake"
        path = f"{self.server.folder}/{FOLDERS[name]}/{name}" if name in FOLDERS else self.server.data_path()
        with contextlib.closing(self.server.new_shell()) as duck:
            duck.sql(f"""ATTACH 'ducklake:postgres:{self.server.conninfo(lake)}' AS lake
                (DATA_PATH '{path}/', DATA_INLINING_ROW_LIMIT 0); USE lake; {statements.format(name)}""")
        return {"uri": iceberg.catalog_uri(self.server), "warehouse": lake, "credential": CREDENTIAL}

    def write_other(self, name, writer, first, *rest):
        warehouse = f"{self.folder}/{FOLDERS.get(name, 'plain')}"
        if writer == "PyIceberg":
            self.python.write(f"{warehouse}/main/{name}", first, *rest)
        elif writer == "Spark":
            self.spark.connect(type="hadoop", warehouse=f"file://{warehouse}")
            self.spark.sql(f"CREATE TABLE main.{name} AS {first}")
        else:
            self.clickhouse.sql("SET allow_experimental_insert_into_iceberg = 1")
            self.clickhouse.sql(f"CREATE TABLE {name} {first} ENGINE = IcebergLocal('{warehouse}/main/{name}/')")
            for statement in rest:
                self.clickhouse.sql(statement.format(name))
        return {"uri": self.uri}

    def read(self, reader, name, catalog):
        engine, _, where = reader.partition(" ")
        is_varve = catalog["uri"] != self.uri
        if engine == "Spark":
            self.spark.connect(**catalog)
            return self.spark.sql(f"SELECT * FROM main.{name}")
        if engine == "Trino":
            return self.trino.sql(f"SELECT * FROM {'lake' if is_varve else 'other'}.main.{name}")
        if engine == "ClickHouse":
            table = f"lake.`main.{name}`" if is_varve else f"icebergLocal('{self.folder}/plain/main/{name}')"
            return self.clickhouse.sql(f"SELECT * FROM {table} {where}")
        return self.python.read(engine, name, **catalog)

    def test_faults_do_not_depend_on_varve(self):
        for name, (statements, other, answers) in TABLES.items():
            catalogs = {"Varve": self.write_lake(name, statements), other[0]: self.write_other(name, *other)}
            for source, catalog in catalogs.items():
                for reader, answer in answers.items():
                    with self.subTest(name, source=source, reader=reader):
                        if isinstance(answer, str):
                            self.assertRaisesRegex(iceberg.ReaderError, answer, self.read, reader, name, catalog)
                        else:
                            self.assertEqual(self.read(reader, name, catalog), answer)
