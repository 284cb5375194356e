"""A table of inlined rows that was made in a DuckDB or SQLite catalog takes a client's inserts after its import."""

import contextlib
import sqlite3
import unittest

from harness import Server, client_version

COLUMNS = "b BOOLEAN, i INTERVAL, s STRUCT(path TEXT, day DATE, bytes BLOB)"
# DuckDB 2.0 inlines no negative interval, because it could not flush it.
INTERVAL = "INTERVAL 1 HOUR + INTERVAL 1 DAY" if client_version() >= (2, 0) else "INTERVAL 1 HOUR - INTERVAL 1 DAY"
ROW = rf"(true, {INTERVAL}, {{path: 'C:\data', day: DATE '2020-01-01', bytes: 'ab'::BLOB}})"


class ImportedInlinedTest(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(Server())
        self.duck = self.server.new_shell()
        self.file = self.server.folder / "source"

    def assert_takes_the_row_again(self, source):
        self.server.varve("import", f"--from={source}", lake="imported")
        self.duck.sql(f"ATTACH 'ducklake:postgres:{self.server.conninfo('imported')}' AS imported;"
                      f"INSERT INTO imported.t VALUES {ROW}")
        self.assertEqual(self.duck.sql("SELECT t::TEXT FROM imported.t t"),
                         self.duck.sql(f"SELECT t::TEXT FROM (VALUES {ROW}, {ROW}) t(b, i, s)"))
        self.server.varve("verify", lake="imported")

    def test_from_a_duckdb_file(self):
        self.duck.sql(f"ATTACH 'ducklake:{self.file}' AS source (DATA_PATH '{self.server.data_path()}/');"
                      f"CREATE TABLE source.t ({COLUMNS}); INSERT INTO source.t VALUES {ROW}; DETACH source")
        self.assert_takes_the_row_again(f"duckdb:{self.file}")

    def test_from_sqlite(self):
        self.server.attach().sql(f"CREATE TABLE t ({COLUMNS}); INSERT INTO t VALUES {ROW}")
        self.server.varve("export", "--history", f"--to=sqlite:{self.file}")
        with contextlib.closing(sqlite3.connect(self.file)) as source, source:
            source.execute("DROP TABLE varve_declared_types")  # which DuckDB does not write
        self.assert_takes_the_row_again(f"sqlite:{self.file}")


if __name__ == "__main__":
    unittest.main()
