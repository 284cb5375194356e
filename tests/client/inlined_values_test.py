"""Inlined values come back as written: every type's extremes, unusual column names, another client's declarations."""

import shutil
import unittest

from harness import CommandError, Server, client_version

ALL_TYPES = """bool tinyint smallint int bigint hugeint uhugeint utinyint usmallint uint ubigint date time timestamp
    timestamp_s timestamp_ms timestamp_ns time_tz timestamp_tz float double dec_4_1 dec_9_4 dec_18_6 dec38_10 uuid
    interval varchar blob int_array double_array date_array nested_int_array struct""".split()
EDGE_VALUES = {
    "DOUBLE": ["-nan", "nan", "-0.0", "5e-324", "-inf", "0.1", "1e23"],
    "FLOAT": ["-nan", "-0.0", "1e-45", "inf", "16777216", "7.038531e-26"],
    "INTERVAL": ["9223372036854775807 us", "-9223372036854775807 us", "-2147483647 months 2147483647 days -1 us"],
    "VARCHAR": ["", r"\x41", r"C:\temp", r"\N", "NULL", " a\tb\nc ", '"', r"\."],
    "BLOB": ["", r"\x00\xFF\x5C"],
    "JSON": [r'{"a":  "\\", "a": 1e400}', "null"],
    "DATE": ["infinity", "-infinity", "0001-01-01 (BC)"],
    "TIMESTAMP": ["infinity", "1969-12-31 23:59:59.999999"],
    "DECIMAL(38,38)": ["-0." + "9" * 38, "0"],
}
# DuckDB's Parquet writer changes or refuses these, with any catalog.
NOT_IN_PARQUET = {"hugeint", "uhugeint", "interval", "time_tz", "timestamp_s"}


def sources():
    """Queries with one column v, by the name of a table."""
    queries = {f"extreme_{name}": f'SELECT "{name}" AS v FROM test_all_types()' for name in ALL_TYPES}
    for name, texts in EDGE_VALUES.items():
        rows = ", ".join(f"('{text}'::{name})" for text in texts)
        queries["edge_" + name.split("(")[0].lower()] = f"FROM (VALUES {rows}) t(v)"
    if client_version() >= (2, 0):
        # It refuses to inline an interval with a negative part, which it could not flush.
        queries["edge_interval"] = "SELECT '9223372036854775807 us'::INTERVAL AS v"
        # It lets the catalog cast inlined dates and times, so they end where those of PostgreSQL do.
        for name, kind, last in (("date", "DATE", "5874897-12-31"), ("timestamp", "TIMESTAMP", "294246-12-31"),
                                 ("timestamp_tz", "TIMESTAMPTZ", "294246-12-31")):
            queries[f"extreme_{name}"] = f"SELECT unnest(['4713-01-01 (BC)', '{last}', NULL])::{kind} AS v"
    return queries


class InlinedValuesTest(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(Server("--drain=0s"))
        self.duck = self.server.attach()

    def check(self, stage, tables):
        for table, query in tables.items():
            with self.subTest(stage=stage, table=table):
                self.assertEqual(self.duck.sql(f"SELECT v::VARCHAR FROM {table} ORDER BY 1"),
                                 self.duck.sql(f"SELECT v::VARCHAR FROM ({query}) ORDER BY 1"))

    def check_through_maintenance(self, tables):
        self.assertEqual(self.server.files(), set())
        self.check("written", tables)
        for form in None, "csv", "sqlite", "duckdb":
            self.server.stop()
            if form:
                place = f"{form}:{self.server.folder / ('export.' + form)}"
                self.server.varve("export", "--history", f"--to={place}")
                shutil.rmtree(self.server.catalog())
                self.server.varve("import", f"--from={place}")
            else:
                self.server.varve("flush")
                self.server.varve("compact", "--full")
            self.server.start()
            self.duck = self.server.attach()
            self.check(form or "compacted", tables)
        flushed = {table: query for table, query in tables.items() if table.split("_", 1)[-1] not in NOT_IN_PARQUET}
        for table in flushed:
            self.duck.sql(f"CALL ducklake_flush_inlined_data('lake', table_name => '{table}')")
        self.check("flushed", flushed)

    def test_edge_values_of_every_type(self):
        tables = sources()
        creations = "".join(f"CREATE TABLE {table} AS {query};" for table, query in tables.items())
        self.duck.sql(f"BEGIN; {creations} COMMIT")
        self.check_through_maintenance(tables)

    def test_columns_declared_by_another_client(self):
        cases = [("VARCHAR", "varchar", r"C:\temp\101"), ("VARCHAR", "text", r"\x41"), ("JSON", "jsonb", r'"\\"'),
                 ("DATE", "date", "2020-02-29"), ("TIMESTAMP", "timestamp", "1969-12-31 23:59:59.5"),
                 ("TIMESTAMPTZ", "timestamptz", "2020-01-01 00:00:00+05:45"), ("HUGEINT", "numeric", "12345")]
        if client_version() >= (2, 0):  # It cannot flush a text that is not stored as bytea, on PostgreSQL either.
            cases = [case for case in cases if case[0] not in ("VARCHAR", "JSON")]
        tables = {}
        for number, (lake_type, declared, text) in enumerate(cases, 1):
            table, inlined = f"as_{declared}", f"ducklake_inlined_data_{number}_{number}"
            self.duck.sql(f"CREATE TABLE {table} (v {lake_type}); INSERT INTO {table} VALUES (NULL)")
            self.server.sql(f"ALTER TABLE {inlined} DROP v, ADD v {declared}; UPDATE {inlined} SET v = '{text}'")
            self.server.attach().sql(f"INSERT INTO {table} VALUES ('{text}')")
            tables[table] = f"SELECT '{text}'::{lake_type} AS v FROM range(2)"
        self.duck = self.server.attach()
        self.check_through_maintenance(tables)

    def test_a_name_of_texts_and_of_blobs(self):
        self.duck.sql("CREATE TABLE t (id INT, v VARCHAR, w BLOB)")
        expected = []
        for number, change in enumerate(["", "ALTER TABLE t ADD other INT", "ALTER TABLE t RENAME v TO was_v",
                                         "ALTER TABLE t RENAME w TO V", "ALTER TABLE t RENAME was_v TO w"]):
            self.duck.sql(f"{change}; INSERT INTO t VALUES ({number}, '\\x41ä', '\\x41\\xFF'{', 1' * (number > 0)})")
            expected.append((number, r"\x41ä", r"A\xFF"))
            self.assertEqual(self.duck.sql("SELECT #1, #2, #3::VARCHAR FROM t ORDER BY 1"), expected)
        self.duck.sql("CALL ducklake_flush_inlined_data('lake')")
        self.assertEqual(self.duck.sql("SELECT id, w, v::VARCHAR FROM t ORDER BY 1"), expected)

    def test_a_column_works_or_is_refused_by_name(self):
        reserved = ["ctid", "CTID", "row_id", "begin_snapshot", "end_snapshot", "_ducklake_row_id"]
        others = ["xmin", "cmax", "tableoid", "oid", "Mixed Case", "select", "c0", "n" * 63, "n" * 64, "ä" * 40]
        for number, name in enumerate(reserved + others):
            with self.subTest(name=name):
                table = f"t{number}"
                try:
                    self.duck.sql(f'CREATE TABLE {table} (id INT, "{name}" BIGINT)')
                except CommandError as error:
                    self.assertIn(name, reserved)
                    self.assertIn(name.lower(), error.message)
                    continue
                self.duck.sql(f"""INSERT INTO {table} VALUES (1, 10), (2, 20), (3, 30);
                                  UPDATE {table} SET "{name}" = 21 WHERE id = 2; DELETE FROM {table} WHERE id = 3""")
                self.assertEqual(self.duck.sql(f"FROM {table} ORDER BY id"), [(1, 10), (2, 21)])
                self.duck.sql(f"CALL ducklake_flush_inlined_data('lake', table_name => '{table}')")
                self.assertEqual(self.duck.sql(f"FROM {table} ORDER BY id"), [(1, 10), (2, 21)])
