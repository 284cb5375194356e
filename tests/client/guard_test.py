"""The commit guard takes what DuckDB does in normal work, and refuses what would make the lake unreadable."""

import unittest

from tests.client.harness import CommandError, Server, client_version

# DuckDB 2.0 lets the catalog cast inlined dates for a flush, so they end where those of PostgreSQL do.
LAST_DATE = "5877641-06-25" if client_version() < (2, 0) else "5874897-12-31"
EXTREMES = {
    "BOOLEAN": ["true", "false"],
    "HUGEINT": ["1", "-1234567890123456789012345678901"],
    "UBIGINT": ["1", "18446744073709551615"],
    "FLOAT": ["0.1", "nan", "-inf", "3.4e38", "1e-45"],
    "DOUBLE": ["0.1", "inf", "nan", "-1.7e308", "5e-324"],
    "DECIMAL(38, 38)": ["0.5", "-0.99999999999999999999999999999999999999"],
    "DATE": ["2020-01-01", "0044-03-15 (BC)", LAST_DATE, "infinity", "-infinity"],
    "TIME": ["12:00:00.5", "24:00:00"],
    "TIMESTAMP": ["2020-01-01", "0044-03-15 (BC) 12:00:00", "294246-01-01", "infinity", "-infinity"],
    "TIMESTAMP_S": ["2020-01-01", "9999-01-01"],
    "TIMESTAMP_MS": ["2020-01-01 00:00:00.001", "-infinity"],
    "TIMESTAMP_NS": ["2020-01-01 00:00:00.000000001", "infinity"],
    "TIMESTAMPTZ": ["2020-01-01 00:00:00+05:30", "0044-03-15 (BC) 12:00:00+00", "infinity"],
    "UUID": ["80000000-0000-0000-0000-000000000000", "00000000-0000-0000-0000-000000000001"],
    "VARCHAR": ["m", "", "é" * 300, "z" * 300, "\U0010ffff" * 100],
    "INTEGER[]": ["[1, 2]", "[NULL]", "[]"],
    "STRUCT(a INT)": ["{a: 1}", "{a: NULL}"],
}

FILE = "INSERT INTO t (i, j) SELECT range, range FROM range(100)"
TRANSACTIONS = [
    f"ALTER TABLE t SET PARTITIONED BY (bucket(2, i)); {FILE}; ALTER TABLE t SET PARTITIONED BY (bucket(2, j)); {FILE}",
    f"ALTER TABLE t SET PARTITIONED BY (bucket(2, i)); {FILE}; ALTER TABLE t RESET PARTITIONED BY",
    "ALTER TABLE t SET SORTED BY (i); ALTER TABLE t SET SORTED BY (j)",
    "ALTER TABLE t ADD k INT DEFAULT 5; ALTER TABLE t RENAME k TO l; ALTER TABLE t ALTER l TYPE BIGINT",
    "INSERT INTO t VALUES (1, 1); ALTER TABLE t ADD k INT DEFAULT 5; INSERT INTO t VALUES (1, 1, 9)",
    "ALTER TABLE t ALTER i TYPE BIGINT; INSERT INTO t VALUES (5000000000, 1)",
    "ALTER TABLE t ALTER i SET NOT NULL; ALTER TABLE t ALTER j SET DEFAULT 3",
    "ALTER TABLE t DROP j; ALTER TABLE t ADD j VARCHAR",
    "COMMENT ON TABLE t IS 'a'; COMMENT ON TABLE t IS 'b'; COMMENT ON COLUMN t.i IS 'c'",
    f"COMMENT ON TABLE t IS 'a'; ALTER TABLE t ADD k INT; {FILE}; DROP TABLE t",
    "ALTER TABLE t RENAME TO u; CREATE TABLE t AS FROM u",
    "CREATE OR REPLACE TABLE t AS FROM range(100)",
    f"{FILE}; DELETE FROM t WHERE i < 50; DELETE FROM t WHERE i = 60; UPDATE t SET j = -1 WHERE i = 70",
    "DELETE FROM t WHERE i < 50; DELETE FROM t",
    "DELETE FROM t WHERE i = 1; DELETE FROM t",
    "CREATE VIEW v AS FROM t; COMMIT; BEGIN; COMMENT ON VIEW v IS 'a'; ALTER VIEW v RENAME TO w",
]


class GuardTest(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(Server())
        self.duck = self.server.attach()

    def test_extreme_values_are_inserted_inline_and_in_files(self):
        for number, (kind, values) in enumerate(EXTREMES.items()):
            with self.subTest(kind):
                self.duck.sql(f"CREATE TABLE t{number} (v {kind})")
                for value in values:
                    self.duck.sql(f"INSERT INTO t{number} SELECT '{value}' FROM range(20)")
                    self.duck.sql(f"INSERT INTO t{number} VALUES ('{value}')")
                self.assertEqual(self.duck.sql(f"SELECT count(v) FROM t{number}"), [(21 * len(values),)])
                try:
                    self.duck.sql(f"CALL ducklake_flush_inlined_data('lake', table_name => 't{number}')")
                except CommandError as error:
                    self.assertIn("flush-changes-values", error.message)
                    self.assertRegex(kind, "(?i)HUGEINT|INTERVAL|TIMETZ")
                    self.duck.sql(f"CALL lake.set_option('auto_compact', false, table_name => 't{number}')")
        self.duck.sql("CHECKPOINT")

    def test_transactions_with_several_steps_commit(self):
        for number, steps in enumerate(TRANSACTIONS):
            with self.subTest(steps):
                self.duck.sql(f"CREATE SCHEMA s{number}; USE s{number}; CREATE TABLE t (i INT, j INT); {FILE}")
                self.duck.sql(f"BEGIN; {steps}; COMMIT")
        self.duck.sql("CHECKPOINT")
        self.duck.sql("CALL ducklake_expire_snapshots(current_database(), older_than => now())")

    def test_a_rename_after_an_alteration_leaves_the_lake_readable(self):
        self.duck.sql(f"CREATE TABLE t (i INT, j INT); {FILE}")
        try:
            self.duck.sql("BEGIN; ALTER TABLE t ADD k INT; ALTER TABLE t RENAME TO u; COMMIT")
            name = "u"  # clients of DuckLake 1.1 write it correctly
        except CommandError as error:
            self.assertIn("guard rule overlapping-intervals", error.message)
            name = "t"
        self.assertEqual(self.server.attach().sql(f"SELECT count(*) FROM {name}"), [(100,)])


if __name__ == "__main__":
    unittest.main()
