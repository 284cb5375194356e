"""Small inserts are read back as they were written, after columns have changed without a new inlined table."""

import unittest

from harness import Server

VALUES = {
    "boolean": "true", "tinyint": "-128", "smallint": "2", "integer": "3", "bigint": "-9223372036854775807",
    "hugeint": "170141183460469231731687303715884105727", "utinyint": "255", "usmallint": "65535",
    "uinteger": "4294967295", "ubigint": "18446744073709551615", "uhugeint": "1", "float": "0.3", "double": "1e300",
    "decimal(10,2)": "1.50", "decimal(38,0)": "7", "date": "'0044-03-15 (BC)'", "time": "'01:02:03'",
    "timetz": "'01:02:03+04'", "timestamp": "'infinity'", "timestamptz": "'2026-01-01 00:00:00+00'",
    "timestamp_ns": "'2026-01-01 00:00:00.123456789'", "timestamp_s": "'2026-01-01'", "interval": "'1 month'",
    "varchar": r"'é\x41'", "json": "'[1]'", "blob": r"'\x00\xff'", "uuid": "'00000000-0000-0000-0000-000000000001'",
    "int[]": "[1, NULL]", "struct(a int)": "{a: 1}", "map(int, int)": "map {1: 2}"}
ROW = "SELECT " + ", ".join(f"({value})::{kind} AS c{i}" for i, (kind, value) in enumerate(VALUES.items()))


class InlinedShapeTest(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(Server())
        self.duck = self.server.attach()

    def inline(self, rows):
        self.duck.sql(f"CALL lake.set_option('data_inlining_row_limit', {rows})")

    def layouts(self):
        listed = self.server.varve("sql", "--format=csv", "-c", """
            SELECT string_agg(attname || ' ' || format_type(atttypid, atttypmod), ', ' ORDER BY attnum)
            FROM pg_attribute JOIN pg_class c ON c.oid = attrelid
            WHERE relname ~ '^ducklake_inlined_data_[0-9]' AND attnum > 0 GROUP BY relname ORDER BY relname""")
        return listed.splitlines()[1:]

    def test_a_restore_gives_every_type_the_column_that_duckdb_would(self):
        self.duck.sql(f"CREATE TABLE t AS {ROW}")
        self.duck.sql("ALTER TABLE t DROP COLUMN c0")
        self.server.varve("restore", "t", "--to=1")
        original, altered, restored = self.layouts()
        self.assertEqual(restored, original)
        self.assertNotEqual(altered, original)
        self.duck.sql(f"INSERT INTO t {ROW}")
        first, second = self.duck.sql("SELECT t::varchar FROM t")
        self.assertEqual(first, second)
        self.server.varve("verify", "--files")

    def test_columns_that_change_while_inlining_is_off(self):
        self.duck.sql("CREATE TABLE t AS SELECT 1 AS a, 1 AS b")
        self.inline(0)
        self.duck.sql("ALTER TABLE t DROP COLUMN b")
        self.duck.sql("ALTER TABLE t ADD COLUMN c int")
        self.inline(10)
        self.duck.sql("INSERT INTO t VALUES (2, 5)")
        self.assertEqual(self.duck.sql("SELECT a, c FROM t ORDER BY a"), [(1, None), (2, 5)])
        self.server.varve("verify", "--files")
