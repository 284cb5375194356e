"""Every DuckLake type survives a fold unchanged, from files and from inlined rows, or is skipped."""

import unittest
import uuid

from maintenance_test import APPLY, MaintenanceTest
from parquet_client import DUCKDB, ROW_ID

# DuckLake's type: DuckDB's, that of an inlined column in PostgreSQL, and values.
TYPES = {
    "boolean": ("BOOLEAN", "boolean", ["true", "false"]),
    "int8": ("TINYINT", "smallint", ["-128", "127"]),
    "int16": ("SMALLINT", "smallint", ["-32768", "32767"]),
    "int32": ("INTEGER", "integer", ["-2147483648", "2147483647"]),
    "int64": ("BIGINT", "bigint", ["-9223372036854775808", "9223372036854775807"]),
    "int128": ("HUGEINT", "varchar", ["-5", "1180591620717411303424"]),
    "uint8": ("UTINYINT", "integer", ["0", "255"]),
    "uint16": ("USMALLINT", "integer", ["0", "65535"]),
    "uint32": ("UINTEGER", "bigint", ["0", "4294967295"]),
    "uint64": ("UBIGINT", "varchar", ["0", "18446744073709551615"]),
    "uint128": ("UHUGEINT", "varchar", ["0", "1180591620717411303424"]),
    "float32": ("FLOAT", "real", ["-0.0", "0.1", "nan", "-inf", "1e-45"]),
    "float64": ("DOUBLE", "double precision", ["-0.0", "0.1", "nan", "inf", "5e-324"]),
    "decimal(4,1)": ("DECIMAL(4,1)", "numeric(4,1)", ["-999.9", "0.0"]),
    "decimal(38,10)": ("DECIMAL(38,10)", "numeric(38,10)", ["-1234567890123456789012345678.0123456789"]),
    "date": ("DATE", "varchar", ["0001-01-01", "2026-02-28", "infinity"]),
    "time": ("TIME", "time", ["00:00:00", "23:59:59.999999"]),
    "time_ns": ("TIME_NS", "varchar", ["23:59:59.999999999"]),
    "timetz": ("TIMETZ", "timetz", ["12:00:00+00"]),
    "timestamp": ("TIMESTAMP", "varchar", ["1969-12-31 23:59:59.999999", "-infinity"]),
    "timestamp_s": ("TIMESTAMP_S", "varchar", ["2026-01-02 03:04:05"]),
    "timestamp_ms": ("TIMESTAMP_MS", "varchar", ["1960-01-02 03:04:05.678"]),
    "timestamp_ns": ("TIMESTAMP_NS", "varchar", ["2026-01-02 03:04:05.123456789"]),
    "timestamptz": ("TIMESTAMPTZ", "varchar", ["2026-01-02 03:04:05.5+02"]),
    "interval": ("INTERVAL", "interval", ["1 year 2 months 3 days 04:05:06.789", "30 days"]),
    "varchar": ("VARCHAR", "bytea", ["", "NULL", "it's \"ü\"\n", "x" * 300]),
    "json": ("JSON", "bytea", ['{"a":  [1, 2.50]}', "null"]),
    "blob": ("BLOB", "bytea", ["", "ab"]),
    "uuid": ("UUID", "uuid", ["00000000-0000-0000-0000-000000000000", "ffffffff-ffff-ffff-ffff-ffffffffffff"]),
    "list": ("INTEGER[]", "varchar", ["[]", "[1, NULL]"]),
    "struct": ("STRUCT(\"a.b\" VARCHAR, c DATE)", "varchar", ["{'a.b': 'x, y', 'c': NULL}"]),
    "map": ("MAP(VARCHAR, DOUBLE)", "varchar", ["{}", "{a=1.5, b=NULL}"]),
}
FIELDS = {"list": {"element": "int32"}, "struct": {"a.b": "varchar", "c": "date"},
          "map": {"key": "varchar", "value": "float64"}}
# Parquet has no room for these, so they stay inlined.
INEXACT = [("int128", "170141183460469231731687303715884105727"), ("timetz", "12:00:00+02"),
           ("interval", "00:00:00.000001")]


def quoted(text):
    return "NULL" if text is None else "'" + text.replace("'", "''") + "'"


class TablesOfOneType(MaintenanceTest):
    def create(self, name, kind, declared):
        """A table with the column v. Returns its id and its inlined table."""
        client = self.client
        with client.commit(f'created_table:"main"."{name}"', alters=True, objects=1):
            table, inlined = client.object, f"ducklake_inlined_data_{client.object}_{client.version}"
            client.add("table", table, str(uuid.uuid4()), client.snapshot, None, 0, name, f"{name}/", True)
            for number, (column, of_column) in enumerate([("v", kind), *FIELDS.get(kind, {}).items()], 1):
                client.add("column", number, client.snapshot, None, table, number, column, of_column, None, None, True,
                           1 if number > 1 else None, None, None)
            client.add("schema_versions", client.snapshot, client.version, table)
            client.add("inlined_data_tables", table, inlined, client.version)
            client.add("table_stats", table, 0, 100, 0)
            client.batch.append(f"CREATE TABLE {inlined} (row_id BIGINT, begin_snapshot BIGINT, end_snapshot BIGINT,"
                                f" v {declared})")
        return table, inlined

    def inline(self, table, inlined, values):
        with self.client.commit(f"inlined_insert:{table}"):
            rows = (f"({50 + i}, {self.client.snapshot}, NULL, {quoted(value)})" for i, value in enumerate(values))
            self.client.batch.append(f"INSERT INTO {inlined} VALUES {', '.join(rows)}")

    def add_file(self, table, name, kind, rows, count):
        (folder := self.folder / "data/main" / name).mkdir(parents=True)
        fields = "".join(f", {quoted(field)}: {number}" for number, field in enumerate(FIELDS.get(kind, {}), 2))
        ids = f"{{__duckdb_field_id: 1{fields}}}" if fields else "1"
        DUCKDB.sql(f"COPY ({rows}) TO '{folder}/first.parquet' (FIELD_IDS {{v: {ids}}})")
        with self.client.commit(f"inserted_into_table:{table}"):
            self.client.add("data_file", next(self.client.file_ids), table, self.client.snapshot, None, None,
                            "first.parquet", True, "parquet", count, 9, 1, 0, None, None, None, None)


class DuckLake10Test(TablesOfOneType):
    ducklake_version = "1.0"

    def test_a_time_ns_gets_no_first_file_that_duckdb_15_could_not_read(self):
        self.inline(*self.create("nanoseconds", "time_ns", "varchar"), ["01:02:03.123456789"])
        self.apply()
        self.assertEqual(self.client.query("SELECT files, inlined_rows, skipped FROM varve.table_health"
                                           " WHERE table_name LIKE '%nanoseconds'"),
                         [(0, 1, "DuckDB 1.5 cannot read the time_ns v from a file")])


class TypesTest(TablesOfOneType):
    def test_values_stay_as_they_are(self):
        expected = {}
        for number, (kind, (duckdb, declared, values)) in enumerate(TYPES.items()):
            name, values = f"t{number}", [*values, None]
            table, inlined = self.create(name, kind, declared)
            rows = f"SELECT v::VARCHAR::{duckdb} AS v FROM (VALUES {', '.join(f'({quoted(v)})' for v in values)}) t(v)"
            self.add_file(table, name, kind, rows, len(values))
            self.inline(table, inlined, values)
            expected[kind] = table, name, DUCKDB.sql(f"SELECT v::VARCHAR FROM ({rows})") * 2
        self.apply()
        self.assertEqual(self.client.query("SELECT table_name, skipped FROM varve.table_health"
                                           " WHERE files > 1 OR inlined_rows > 0"), [])
        for kind, (table, name, rows) in expected.items():
            with self.subTest(kind):
                (path, file), = self.client.query("SELECT path, data_file_id FROM ducklake_data_file"
                                                  f" WHERE table_id = {table} AND end_snapshot IS NULL")
                self.assertEqual(DUCKDB.sql(f"SELECT v::{TYPES[kind][0]}::VARCHAR FROM"
                                            f" '{self.folder}/data/main/{name}/{path}' ORDER BY {ROW_ID}"), rows)
                self.assertEqual(self.client.query("SELECT column_id FROM ducklake_file_column_stats"
                                                   f" WHERE data_file_id = {file} ORDER BY 1"),
                                 [(n,) for n in range(2, 2 + len(FIELDS[kind]))] if kind in FIELDS else [(1,)])
        self.must("verify", "--files", self.flag)

    def test_inlined_values_that_parquet_would_change_stay_inlined(self):
        self.do("insert", 1)
        for number, (kind, value) in enumerate(INEXACT):
            self.inline(*self.create(f"u{number}", kind, TYPES[kind][1]), [value])
        self.client.query(APPLY)
        self.assertEqual(self.client.query("SELECT inlined_rows, skipped FROM varve.table_health WHERE files = 0"),
                         [(1, "inlined rows: Parquet would change a value of column v")] * len(INEXACT))

    def test_variants_and_geometries_are_skipped(self):
        for kind in "geometry", "variant":
            self.create(kind, kind, "varchar")
        self.assertEqual(self.client.query("SELECT skipped FROM varve.table_health WHERE table_name <> 't'"),
                         [("column v has the type geometry",), ("column v has the type variant",)])


if __name__ == "__main__":
    unittest.main()
