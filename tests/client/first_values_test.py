"""A column without bounds gets those of new rows only if it held nothing but NULLs."""

import itertools
import unittest

from harness import Server, client_version

# Where each column has its one old value.
OLD_VALUES = {"first": "INSERT INTO t (k, first) VALUES (1, 1)",
              "field": "INSERT INTO t (k, s) VALUES (2, {'field': 1, 'other': NULL})",
              "filed": "INSERT INTO t (k, filed) SELECT 3, if(i = 0, 1, NULL) FROM range(20) r(i)",
              "last": "INSERT INTO t (k, last) VALUES (4, 1)"}
BOUNDS = """SELECT column_name, min_value, max_value FROM ducklake_table_column_stats
    JOIN ducklake_column USING (table_id, column_id) WHERE column_name <> 'k'"""


class FirstValuesTest(unittest.TestCase):
    def test_columns_with_old_values_beside_columns_without(self):
        leaves = ["empty", "first", "field", "other", "filed", "last"]
        # DuckDB 2.0 itself gives no bounds to a field whose struct had values.
        unknown = {*OLD_VALUES, "other"} if client_version() >= (2, 0) else OLD_VALUES
        columns = ["empty INT", "first INT", "s STRUCT(field INT, other INT)", "filed INT", "last INT"]
        for order, rows in itertools.product((columns, columns[::-1]), (1, 20)):
            with self.subTest(order=order, rows=rows), Server() as server:
                server.attach().sql(f"CREATE TABLE t (k INT, {', '.join(order)}); {';'.join(OLD_VALUES.values())}")
                server.sql("UPDATE ducklake_table_column_stats SET min_value = NULL, max_value = NULL")
                server.attach().sql(f"""INSERT INTO t (k, empty, first, s, filed, last)
                    SELECT 9, 9, 9, {{'field': 9, 'other': 9}}, 9, 9 FROM range({rows})""")
                self.assertCountEqual(server.sql(BOUNDS), [(leaf, None, None) if leaf in unknown
                                                           else (leaf, "9", "9") for leaf in leaves])
                reader = server.attach()
                for key, column in enumerate(("first", "s.field", "filed", "last"), start=1):
                    self.assertEqual(reader.sql(f"SELECT k FROM t WHERE {column} = 1"), [(key,)])


if __name__ == "__main__":
    unittest.main()
