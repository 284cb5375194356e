"""NaNs outside a file's last row group, which DuckDB 1.5 leaves out of its statistics."""

import unittest

from harness import BucketServer, Server, client_version

IS_DUCKDB_15 = client_version() < (2, 0)
ROWS = 130_000  # two row groups
NAN = "'nan'::DOUBLE"


def rows(count=ROWS, nan_at=0):
    """The column x has one NaN, y has none, and z has a row group of NULLs."""
    return (f"SELECT CASE range WHEN {nan_at} THEN {NAN} ELSE range % 100 END AS x, (range % 7)::FLOAT AS y,"
            f" CASE WHEN range >= {count - 1} THEN 1e0 END AS z FROM range({count})")


class LakeTest(unittest.TestCase):
    def start(self, *options, server=None):
        self.server = self.enterContext(server or Server())
        self.duck = self.server.attach("lake", *options)

    def flagged(self):
        """The names of the columns that a live file flags."""
        return {name for (name,) in self.server.sql(
            "SELECT column_name FROM ducklake_file_column_stats JOIN ducklake_column USING (table_id, column_id)"
            " JOIN ducklake_data_file f USING (data_file_id) WHERE contains_nan AND f.end_snapshot IS NULL")}

    def assert_finds_the_nan(self, table="t", column="x"):
        for condition in f"= {NAN}", "> 1000":
            self.assertEqual(self.duck.sql(f"SELECT count(*) FROM {table} WHERE {column} {condition}"), [(1,)])
        self.assertEqual(self.duck.sql(f"SELECT isnan(max({column})) FROM {table}"), [(True,)])
        self.duck.sql(f"DELETE FROM {table} WHERE {column} < 1000")
        self.assertEqual(self.duck.sql(f"SELECT isnan({column}) FROM {table}"), [(True,)])


class FooterTest(LakeTest):
    def test_only_duckdb_15_deletes_the_nan_without_the_correction(self):
        self.start(server=Server(environment={"VARVE_TEST_DISABLE_STEP": "nan-flags"}))
        self.duck.sql(f"CREATE TABLE t AS {rows()}; DELETE FROM t WHERE x < 1000")
        self.assertEqual(self.duck.sql("SELECT count(*) FROM t"), [(0 if IS_DUCKDB_15 else 1,)])

    def test_only_the_column_with_a_nan_is_flagged(self):
        for options in (), ("ENCRYPTED",):
            with self.subTest(options):
                self.start(*options)
                self.duck.sql(f"BEGIN; CREATE SCHEMA s; CREATE TABLE s.t AS {rows()}; COMMIT")
                self.assertEqual(self.flagged(), {"x"})
                self.assert_finds_the_nan("s.t")

    def test_a_field_of_a_struct(self):
        self.start()
        self.duck.sql(f"CREATE TABLE t AS SELECT [y] AS list, {{'y': y, 'x': x}} AS s FROM ({rows()})")
        self.assertEqual(self.flagged(), {"x"})
        self.assert_finds_the_nan(column="s.x")

    def test_a_merge_by_duckdb(self):
        self.start()
        self.duck.sql(f"CREATE TABLE t AS {rows(50_000)}")
        for _ in range(3):
            self.duck.sql(f"INSERT INTO t {rows(50_000, nan_at=-1)}")
        self.duck.sql("CALL ducklake_merge_adjacent_files('lake')")
        self.assertEqual(self.server.sql("SELECT count(*) FROM ducklake_data_file"), [(1,)])
        self.assertEqual(self.flagged(), {"x"})
        self.assert_finds_the_nan()

    def test_small_row_groups(self):
        for option, value in ("parquet_row_group_size", 2048), ("parquet_row_group_size_bytes", "1KB"):
            with self.subTest(option):
                self.start()
                self.duck.sql(f"SET preserve_insertion_order = false; CALL lake.set_option('{option}', '{value}');"
                              f"CREATE TABLE t AS {rows(5000)}")
                self.assertEqual(self.flagged(), {"x"})
                self.assert_finds_the_nan()

    def test_an_option_that_the_catalog_never_got(self):
        self.start()
        self.duck.sql("BEGIN; CALL lake.set_option('parquet_row_group_size', 2048); ROLLBACK;"
                      f"CREATE TABLE t AS {rows(5000)}")
        self.assertEqual(self.flagged(), {"x"})
        self.assert_finds_the_nan()

    def test_a_bucket(self):
        self.start(server=BucketServer())
        self.duck.sql(f"CREATE TABLE t AS {rows()}")
        self.assertEqual(self.flagged(), {"x"})
        self.assert_finds_the_nan()


class VariantTest(LakeTest):
    CASES = {"x": "v::DOUBLE", "{'a': x, 'b': 'text'}": "v.a::DOUBLE", "{'a': {'b': x::FLOAT}}": "v.a.b::FLOAT"}

    def test_fields_allow_nans(self):
        self.start()
        for value, field in self.CASES.items():
            with self.subTest(value):
                self.duck.sql(f"CREATE OR REPLACE TABLE t AS SELECT {value}::VARIANT AS v FROM ({rows(100, -1)});"
                              f"INSERT INTO t SELECT {value}::VARIANT FROM ({rows()})")
                self.assert_finds_the_nan(column=field)
        self.assertIn("0 errors, 0 notes", self.server.varve("verify"))

    def test_heal_repairs_what_another_catalog_has_stored(self):
        self.start(server=Server("--guard=off"))
        self.duck.sql(f"CREATE TABLE t AS SELECT x::VARIANT AS v FROM ({rows()})")
        self.assertEqual(self.duck.sql("SELECT count(*) FROM t WHERE v::DOUBLE > 1000"), [(0 if IS_DUCKDB_15 else 1,)])
        self.assertEqual("rule out NaNs" in self.server.varve("verify"), IS_DUCKDB_15)
        self.server.varve("heal")
        self.assert_finds_the_nan(column="v::DOUBLE")


class UnreadableFooterTest(LakeTest):
    def assert_allows_nans_in_large_files(self, cause):
        self.duck.sql(f"CREATE TABLE t AS {rows(60_000, nan_at=-1)}")
        self.assertEqual(self.flagged(), set())
        self.duck.sql(f"INSERT INTO t {rows()}")
        if IS_DUCKDB_15:
            self.assertEqual(self.flagged(), {"x", "y", "z"})
            self.assertRegex(self.server.log(), f"contains_nan = true.*{cause}")
        else:  # Its flags are right, so the server needs no footer.
            self.assertEqual(self.flagged(), {"x"})
        self.assert_finds_the_nan()

    def test_a_server_without_the_bucket(self):
        self.start(server=BucketServer())
        self.assert_allows_nans_in_large_files("needs --maintain")

    def test_a_client_with_another_disk(self):
        self.start()
        self.duck = self.server.new_shell()
        self.duck.sql(f"ATTACH 'ducklake:postgres:{self.server.conninfo()}' AS lake"
                      f" (DATA_PATH '{self.server.folder}/other/', OVERRIDE_DATA_PATH true); USE lake")
        self.assert_allows_nans_in_large_files(r"\.parquet")


if __name__ == "__main__":
    unittest.main()
