"""SET NOT NULL on the types whose NULLs DuckDB leaves out of a file's statistics.

DuckDB 1.5 does not look for those NULLs, so the server must. DuckDB 2.0 reads the column and refuses by itself.
"""

import unittest

from harness import BucketServer, CommandError, Server, client_version

VALUES = {"INTERVAL": "to_days(i::INTEGER)", "TIMETZ": "'12:00:00+00'::TIMETZ", "VARIANT": "i::VARIANT"}
SET_NOT_NULL = "ALTER TABLE t ALTER x SET NOT NULL"


class LakeTest(unittest.TestCase):
    def start(self, *options, server=None):
        self.server = self.enterContext(server or Server())
        self.duck = self.server.attach("lake", *options)

    def create(self, value=VALUES["INTERVAL"], is_null="i = 150"):
        """Two files of 100 rows."""
        rows = f"SELECT i, CASE WHEN NOT ({is_null}) THEN {value} END AS x FROM range"
        self.duck.sql(f"CREATE OR REPLACE TABLE t AS {rows}(100) r(i); INSERT INTO t {rows}(100, 200) r(i)")

    def allows_nulls(self):
        (allowed,), = self.server.sql(
            "SELECT nulls_allowed FROM ducklake_column WHERE column_name = 'x' AND end_snapshot IS NULL")
        return allowed

    def assert_refused(self, statements=SET_NOT_NULL):
        is_clients_refusal = client_version() >= (2, 0)
        reason = "the column has NULL values" if is_clients_refusal else "has a NULL in data file"
        self.assertRaisesRegex(CommandError, reason, self.duck.sql, statements)
        if is_clients_refusal and statements.startswith("BEGIN"):
            self.duck.sql("ROLLBACK")
        self.assertTrue(self.allows_nulls())

    def assert_accepted(self, statements=SET_NOT_NULL):
        self.duck.sql(statements)
        self.assertFalse(self.allows_nulls())
        self.assertNotIn("was not checked", self.server.log())
        self.server.varve("verify", "--read-files")


class ReadableFilesTest(LakeTest):
    def test_each_type_is_refused_only_with_a_null(self):
        for options in (), ("ENCRYPTED",):
            self.start(*options)
            for name, value in VALUES.items():
                with self.subTest(type=name, options=options):
                    self.create(value)
                    self.assert_refused()
                    self.create(value, is_null="false")
                    self.assert_accepted()

    def test_only_live_rows_count(self):
        inlined, in_a_file, whole_file = "BETWEEN 149 AND 151", "BETWEEN 140 AND 160", ">= 100"
        self.start()
        for deleted in inlined, in_a_file, whole_file:
            for script in "{}; {}", "BEGIN; {}; {}; COMMIT":
                with self.subTest(deleted=deleted, script=script):
                    self.create()
                    self.assert_refused(script.format("DELETE FROM t WHERE i BETWEEN 100 AND 120", SET_NOT_NULL))
                    self.assert_accepted(script.format(f"DELETE FROM t WHERE i {deleted}", SET_NOT_NULL))

    def test_a_renamed_column_is_found_by_its_id(self):
        self.start()
        self.duck.sql("CREATE TABLE t AS SELECT to_days(1) AS x, NULL::INTERVAL AS y FROM range(100);"
                      " ALTER TABLE t RENAME x TO z; ALTER TABLE t RENAME y TO x")
        self.assert_refused()

    def test_a_bucket_that_the_server_may_read(self):
        self.start(server=BucketServer())
        self.create()
        self.assert_refused()


class UncheckedTest(LakeTest):
    def test_a_catalog_only_lake_needs_a_client_that_counts_the_nulls(self):
        self.start(server=BucketServer("--catalog-only"))
        self.create(is_null="false")
        if client_version() >= (2, 0):
            self.duck.sql(SET_NOT_NULL)
        else:
            self.assertRaisesRegex(CommandError, "catalog-only", self.duck.sql, SET_NOT_NULL)
        self.assertEqual(self.allows_nulls(), client_version() < (2, 0))

    def test_a_guard_that_only_logs(self):
        self.start(server=Server("--guard=log"))
        self.create()
        if client_version() >= (2, 0):
            self.assert_refused()
        else:
            self.duck.sql(SET_NOT_NULL)
            self.assertFalse(self.allows_nulls())
            self.assertIn("null-in-not-null-column would refuse", self.server.log())


if __name__ == "__main__":
    unittest.main()
