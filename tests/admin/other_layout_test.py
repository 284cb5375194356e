"""Catalogs of writers that declare DuckLake's tables with fewer columns, in another order."""

import contextlib
import io
import sqlite3
import unittest

from fixture import LakeTest, varve

LIFE = "begin_snapshot bigint, end_snapshot bigint"
TABLES = f"""
    CREATE TABLE ducklake_metadata (value text, key text, scope text);
    CREATE TABLE ducklake_snapshot (schema_version bigint, snapshot_id bigint PRIMARY KEY, snapshot_time timestamp);
    CREATE TABLE ducklake_schema (schema_id bigint PRIMARY KEY, schema_name text, {LIFE});
    CREATE TABLE ducklake_table (table_name text, owner text, schema_id bigint, table_id bigint, {LIFE});
    CREATE TABLE ducklake_column (table_id bigint, column_id bigint, column_type text, column_name text,
                                  column_order bigint, {LIFE});
    CREATE TABLE ducklake_data_file (path text, record_count bigint, file_size_bytes bigint, table_id bigint,
                                     data_file_id bigint PRIMARY KEY, {LIFE});"""
ROWS = """
    INSERT INTO ducklake_metadata VALUES ('/data/', 'data_path', NULL);
    INSERT INTO ducklake_snapshot VALUES (0, 1, '2026-01-01 00:00:00');
    INSERT INTO ducklake_schema VALUES (1, 'main', 1, NULL);
    INSERT INTO ducklake_table VALUES ('t', 'ann', 1, 2, 1, NULL);
    INSERT INTO ducklake_column VALUES (2, 1, 'int32', 'a', 1, 1, NULL);
    INSERT INTO ducklake_data_file VALUES ('f.parquet', 10, 500, 2, 7, 1, NULL);"""


class OtherLayout(LakeTest):
    @classmethod
    def setUpClass(cls):
        """These tests make their own lake."""

    def start(self):
        self.catalog = f"--catalog={self.folder}/lake"
        self.server = self.serve(self.catalog)
        return self.server.sql

    def test_statements_without_column_names_follow_the_declaration(self):
        sql = self.start()
        self.assertEqual(sql(TABLES), [])
        self.assertEqual(sql(ROWS), [])
        self.must("init", f"--catalog={self.folder}/new", "--ducklake-version=1.0")
        self.must("export", f"--catalog={self.folder}/new", f"--to=csv:{self.folder}/csv")
        others = (self.folder / "csv/schema.sql").read_text().replace("CREATE TABLE", "CREATE TABLE IF NOT EXISTS")
        self.assertEqual(sql(others), [])  # `varve scan` needs all tables
        self.server.kill()
        sql = self.start()
        self.assertEqual(sql("SELECT * FROM ducklake_table"), [("t", "ann", 1, 2, 1, None)])
        self.assertEqual(self.must("scan", "data_file", "--columns=data_file_id,record_count,file_size_bytes",
                                   "--format=csv", self.catalog).split()[1], "7,10,500")
        self.assertEqual(sql("UPDATE ducklake_table SET owner = 'bob' RETURNING *"), [("t", "bob", 1, 2, 1, None)])
        self.assertEqual(sql("SELECT f.*, t.table_name FROM ducklake_data_file f JOIN ducklake_table t "
                             "ON f.table_id = t.table_id WHERE f.record_count = 10"),
                         [("f.parquet", 10, 500, 2, 7, 1, None, "t")])
        self.assertEqual(sql("SELECT column_name FROM information_schema.columns "
                             "WHERE table_name = 'ducklake_metadata' ORDER BY ordinal_position"),
                         [("value",), ("key",), ("scope",)])
        self.assertEqual(sql("INSERT INTO ducklake_snapshot VALUES (5, 1, now())"), "23505")
        with self.server.cursor() as cursor:
            cursor.copy_expert("COPY ducklake_metadata FROM STDIN", io.StringIO("v\tk\t\\N\n"))
            cursor.copy_expert("COPY ducklake_metadata TO STDOUT", out := io.StringIO())
        self.assertIn("v\tk\t\\N", out.getvalue().splitlines())
        self.assertEqual(sql("SELECT value FROM ducklake_metadata WHERE key = 'k'"), [("v",)])

    def test_the_order_follows_alter_and_drop(self):
        sql = self.start()
        self.assertEqual(sql(TABLES + ROWS), [])
        self.assertEqual(sql("ALTER TABLE ducklake_schema DROP schema_name, ADD path text DEFAULT 'p', "
                             "ADD schema_uuid uuid; SELECT * FROM ducklake_schema"), [(1, 1, None, "p", None)])
        # With every column present, only the order tells a shown row from a stored one.
        self.assertEqual(sql("ALTER TABLE ducklake_metadata ADD scope_id bigint;"
                             "UPDATE ducklake_metadata SET value = value || 'x/' RETURNING *"),
                         [("/data/x/", "data_path", None, None)])
        self.assertEqual(sql("DROP TABLE ducklake_metadata; CREATE TABLE ducklake_metadata (key text, value text);"
                             "INSERT INTO ducklake_metadata VALUES ('k', 'v'); SELECT key FROM ducklake_metadata"),
                         [("k",)])

    def import_sqlite(self, script):
        with contextlib.closing(sqlite3.connect(self.folder / "source")) as database:
            database.executescript(script)
        return varve("import", f"--from=sqlite:{self.folder}/source", f"--catalog={self.folder}/lake")

    def test_import_completes_the_layout(self):
        done = self.import_sqlite(TABLES + ROWS)
        self.assertEqual(done.returncode, 0, done)
        self.assertIn("another layout", done.stderr)
        self.must("verify", f"--catalog={self.folder}/lake")
        self.assertEqual(self.start()("SELECT table_name, owner, table_uuid IS NOT NULL, record_count, next_file_id "
                                      "FROM ducklake_table JOIN ducklake_data_file USING (table_id), "
                                      "ducklake_snapshot"), [("t", "ann", True, 10, 9)])  # one more for new statistics

    def test_import_still_refuses_wrong_rows(self):
        done = self.import_sqlite(TABLES + ROWS + "INSERT INTO ducklake_table VALUES ('u', 'ann', 1, 2, 1, NULL)")
        self.assertEqual(done.returncode, 5, done)
        self.assertIn("--heal", done.stderr)

    def test_import_does_not_invent_names(self):
        done = self.import_sqlite(TABLES + ROWS + "ALTER TABLE ducklake_table DROP table_name")
        self.assertEqual(done.returncode, 5, done)


if __name__ == "__main__":
    unittest.main()
