"""Filters are right after a column has been widened, also at earlier snapshots."""

import unittest

from harness import Server, format_1_0

# Each type with values at which DuckDB 1.5 would misread the bounds of a float, so that the server widens those.
VALUES = {"TINYINT": ["0"], "INTEGER": ["-1001", "16777217"], "BIGINT": ["9223372036854774784", "-123456789012345678"],
          "UBIGINT": ["18446744073709549568"], "DECIMAL(9, 2)": ["9999999.99", "0.01"],
          "DECIMAL(18, 16)": ["0.9369999999999999", "0.0000500000000000"]}


class WidenedPastTest(unittest.TestCase):
    def test_exact_numbers_that_have_become_floats(self):
        server = self.enterContext(Server())
        duck = server.attach("lake", *format_1_0())
        for wider in "FLOAT", "DOUBLE":
            for type_name, values in VALUES.items():
                with self.subTest(type_name, wider=wider):
                    duck.sql(f"CREATE OR REPLACE TABLE t (x {type_name})")
                    for value in values:
                        duck.sql(f"INSERT INTO t SELECT '{value}' FROM range(20)")
                    (past,), = duck.sql("SELECT max(snapshot_id) FROM lake.snapshots()")
                    duck.sql(f"ALTER TABLE t ALTER x TYPE {wider}; INSERT INTO t SELECT 0.5 FROM range(20)")
                    for value in values:
                        count = f"SELECT count(*) FROM t AT (VERSION => {past}) WHERE x = '{value}'::{type_name}"
                        self.assertEqual(duck.sql(count), [(20,)])
        server.varve("verify", "--read-files")

    def test_floats_that_are_rewritten_after_they_have_become_doubles(self):
        duck = self.enterContext(Server()).attach()
        duck.sql("CREATE TABLE t AS SELECT range AS i, 0.47714254::FLOAT AS x FROM range(50);"
                 "ALTER TABLE t ALTER x TYPE DOUBLE; DELETE FROM t WHERE i < 20;"
                 "CALL ducklake_rewrite_data_files('lake', delete_threshold => 0.1)")
        self.assertEqual(duck.sql("SELECT count(*) FROM t WHERE x >= '0.4771425426006317'::DOUBLE"), [(30,)])
