"""Folds, erasures and Iceberg copies read other programs' files as DuckLake's reader does."""

import re
import unittest

from harness import DefaultServer
from older_lists import LAYOUTS, write_parquet


class AddedFilesTest(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(DefaultServer())
        self.duck = self.server.attach()
        self.folder = self.server.data_path() / "main" / "t"
        self.folder.mkdir(parents=True)

    def add(self, pattern, options=""):
        self.duck.sql(f"CALL ducklake_add_data_files('lake', 't', '{self.folder}/{pattern}' {options})")

    def test_a_fold_keeps_a_map_whose_fields_have_each_others_names(self):
        other_name = {b"\x03key": b"\x05value", b"\x05value": b"\x03key"}
        self.duck.sql("CREATE TABLE t (m MAP(INT, INT))")
        for name in "a", "b":
            path = self.folder / f"{name}.parquet"
            self.duck.sql(f"COPY (SELECT MAP {{7: 500}} AS m FROM range(40)) TO '{path}'")
            path.write_bytes(re.sub(b"|".join(other_name), lambda found: other_name[found[0]], path.read_bytes()))
        self.add("*.parquet")
        query = "SELECT m::TEXT, count(*) FROM t GROUP BY ALL"
        before = self.duck.sql(query)
        self.server.varve("maintenance", "apply")
        self.assertEqual(self.duck.sql(query), before)
        self.assertEqual(self.duck.sql("SELECT count(DISTINCT filename) FROM t"), [(1,)])

    def test_lists_of_older_layouts_are_folded_and_erased(self):
        for name, layout in LAYOUTS.items():
            with self.subTest(name):
                self.duck.sql(f"CREATE OR REPLACE TABLE t (c {layout.type})")
                for copy in "a", "b":
                    write_parquet(self.folder / f"{name}-{copy}.parquet", layout)
                self.add(f"{name}-*.parquet")
                query = "SELECT c::TEXT FROM t ORDER BY rowid"
                rows = [(row,) for row in layout.rows * 2]
                self.assertEqual(self.duck.sql(query), rows)
                self.duck.sql("DELETE FROM t WHERE rowid = 0")
                self.server.varve("erase", "t", "--expire")
                self.server.varve("maintenance", "apply")
                self.assertEqual(self.duck.sql(query), rows[1:])
                ((file,),) = self.duck.sql("SELECT DISTINCT filename FROM t")
                self.assertRegex(file, "/ducklake-[^/]*$")

    def test_a_fold_joins_no_files_of_different_months(self):
        self.duck.sql(f"""CREATE TABLE t (ts TIMESTAMP);
            ALTER TABLE t SET PARTITIONED BY (year(ts), month(ts), day(ts));
            COPY (SELECT make_timestamp(2026, 1 + range % 2, 2, 9, 0, 0) AS ts, 2026 AS year, 1 + range % 2 AS month,
              2 AS day FROM range(80)) TO '{self.folder}' (FORMAT parquet, PARTITION_BY (year, month, day))""")
        self.add("**/*.parquet", ", hive_partitioning => true")
        self.server.varve("maintenance", "apply")
        self.assertEqual(self.duck.sql("SELECT count(DISTINCT ts), count(*) FROM t GROUP BY filename"), [(1, 40)] * 2)

    def test_iceberg_serves_the_files_of_a_data_path_with_a_doubled_slash(self):
        self.server.sql("CREATE DATABASE slashes", lake="postgres")
        self.server.new_shell().sql(f"ATTACH 'ducklake:postgres:{self.server.conninfo('slashes')}' AS lake"
                                    f" (DATA_PATH '{self.server.folder}/a//b/');"
                                    "CREATE TABLE lake.t AS SELECT range::UBIGINT AS i FROM range(100)")
        self.assertNotIn("not a file below", self.server.varve("iceberg", "check", lake="slashes"))

    def test_an_erasure_accounts_for_columns_that_the_table_lacks(self):
        self.duck.sql(f"CREATE TABLE t (i BIGINT); COPY (SELECT range AS i, 'mail' AS m FROM range(100))"
                      f" TO '{self.folder}/added.parquet'")
        self.add("added.parquet", ", ignore_extra_columns => true")
        self.assertRegex(self.server.varve("erase", "t", "--expire"), "(?m)^kept")
        ((current,),) = self.duck.sql("SELECT DISTINCT filename FROM t")
        self.assertNotIn(("m",), self.duck.sql(f"SELECT name FROM parquet_schema('{current}')"))

    def test_an_erasure_lists_an_orphan_of_any_name(self):
        self.duck.sql(f"CREATE TABLE t AS FROM range(100); COPY t TO '{self.folder}/00000-0.parquet'")
        self.assertRegex(self.server.varve("erase", "t", "--expire"), "(?m)^kept.*orphan")


if __name__ == "__main__":
    unittest.main()
