"""`varve verify --read-files` accepts what DuckDB and folds write, and finds each way in which a file can differ."""

import json
import unittest

from harness import CommandError, Server, client_version


class FileContentsTest(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(Server("--guard=off"))
        self.duck = self.server.attach()

    def findings(self):
        try:
            output = self.server.varve("verify", "--read-files", "--format=json")
        except CommandError as error:
            self.assertEqual(error.code, 1, error.message)
            output = error.output
        rules = {json.loads(line)["rule"] for line in output.splitlines()}
        return {rule for rule in rules if rule.startswith(("file-", "null-", "inlined-"))}

    def test_sound_files_have_no_finding(self):
        self.duck.sql("""
            CREATE TABLE t AS SELECT range::INT AS i, range / 7 AS d, (range / 3)::FLOAT AS f, repeat('é', range) AS s,
                DATE '2020-01-01' + range::INT AS day, to_timestamp(range) AS moment, (range / 8)::DECIMAL(9, 3) AS m,
                uuid() AS u, range % 2 = 0 AS b, {a: nullif(range % 3, 0), l: [range, NULL]} AS nested,
                MAP {range: 'x'} AS pairs, range::VARCHAR::BLOB AS bytes, to_days(range::INT) AS span FROM range(400);
            INSERT INTO t (i, d) SELECT range, 'nan' FROM range(20);
            ALTER TABLE t ALTER i TYPE BIGINT; ALTER TABLE t ADD later INT DEFAULT 4; ALTER TABLE t DROP b;
            DELETE FROM t WHERE i % 3 = 0; DELETE FROM t WHERE i % 5 = 0; INSERT INTO t FROM t""")
        self.assertEqual(self.findings(), set())
        self.server.varve("maintenance", "apply")
        self.assertEqual(self.findings(), set())

    def test_each_difference_is_found(self):
        self.duck.sql("CREATE TABLE t AS SELECT range AS i, nullif(range, 0) AS n FROM range(100);"
                      "DELETE FROM t WHERE i >= 50")
        for rule, relation, column, wrong, right in [
                ("file-differs", "data_file", "record_count", 101, 100),
                ("file-differs", "delete_file", "delete_count", 49, 50),
                ("file-outside-statistics", "file_column_stats", "max_value", "'98'", "'99'"),
                ("null-in-not-null-column", "column", "nulls_allowed", "false", "true")]:
            with self.subTest(column):
                self.server.varve("sql", "-c", f"UPDATE ducklake_{relation} SET {column} = {wrong}")
                self.assertIn(rule, self.findings())
                self.server.varve("sql", "-c", f"UPDATE ducklake_{relation} SET {column} = {right}")
                self.assertEqual(self.findings(), set())

    def test_a_row_that_two_racing_deletes_have_deleted_is_found(self):
        self.duck.sql("CREATE TABLE t AS FROM range(20) r(i); BEGIN; DELETE FROM t WHERE i = 3")
        self.server.attach().sql("DELETE FROM t WHERE i < 15")
        if client_version() >= (2, 0):  # It sees the conflict even without the guard.
            self.assertRaisesRegex(CommandError, "Transaction conflict", self.duck.sql, "COMMIT")
            self.assertEqual(self.findings(), set())
        else:
            self.duck.sql("COMMIT")
            self.assertEqual(self.findings(), {"inlined-delete-repeated"})
        self.duck.sql("CALL ducklake_flush_inlined_data('lake')")
        self.assertEqual((self.findings(), self.duck.sql("SELECT min(i % 100) FROM t")), (set(), [(15,)]))

    def test_a_damaged_file_is_unreadable(self):
        self.duck.sql("CREATE TABLE t AS FROM range(100)")
        (path,) = self.server.files()
        path.write_bytes(bytes(path.stat().st_size))
        self.assertEqual(self.findings(), {"file-unreadable"})

    def test_a_directory_is_no_file(self):
        self.duck.sql("CREATE TABLE t AS FROM range(100); INSERT INTO t FROM t")
        path = min(self.server.files())
        path.unlink()
        path.mkdir()
        self.assertIn("file-missing", self.findings())

    def test_a_file_outside_the_data_path_is_not_read(self):
        path = self.server.folder / "outside.parquet"
        self.duck.sql(f"CREATE TABLE t (i BIGINT); COPY (FROM range(100) r(i)) TO '{path}';"
                      f"CALL ducklake_add_data_files('lake', 't', '{path}')")
        self.assertEqual(self.findings(), {"file-not-read"})
