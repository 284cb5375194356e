"""A table's newest inlined table has its current columns, whoever has changed them."""

import unittest

import psycopg2
from model_client import TABLE
from past_test import PastTest


class InlinedShapeTest(PastTest):
    ducklake_version = "1.0"  # DuckDB 2.0, the client of later versions, creates such a table itself

    def setUp(self):
        super().setUp()
        self.do("insert", 2, inlined=True)

    def columns_of_newest(self):
        return self.client.query(f"""SELECT column_name, data_type FROM information_schema.columns
            WHERE table_name = '{self.client.inlined_tables()[-1]}' AND ordinal_position > 3
            ORDER BY ordinal_position""")

    def alter_without_inlining(self, number, kind, guard="refuse"):
        """Adds the column, or gives it another type."""
        client = self.client
        with client.commit(f"altered_table:{TABLE}", alters=True):
            client.batch += [f"SET LOCAL varve.guard = {guard}",
                             f"UPDATE ducklake_column SET end_snapshot = {client.snapshot}"
                             f" WHERE column_id = {number} AND end_snapshot IS NULL"]
            client.add("column", number, client.snapshot, None, TABLE, number, "i" if number == 1 else f"c{number}",
                       kind, None, None, True, None, None, None)
            client.add("schema_versions", client.snapshot, client.version, TABLE)

    def test_an_alter_without_inlining(self):
        self.alter_without_inlining(2, "varchar")
        self.alter_without_inlining(3, "uint32")
        self.assertEqual(self.columns_of_newest(), [("i", "integer"), ("c2", "bytea"), ("c3", "bigint")])
        self.do("insert", 1, inlined=True)
        self.assert_past()
        self.must("verify", self.flag)

    def test_a_column_that_is_never_inlined_needs_none(self):
        before = self.client.inlined_tables()
        self.alter_without_inlining(2, "variant")
        self.assertEqual(self.client.inlined_tables(), before)

    def test_a_restore(self):
        self.do("alter")
        self.must("restore", "t", "--to=2", self.flag)
        self.assertEqual(self.columns_of_newest(), [("i", "integer")])
        self.must("verify", self.flag)

    def test_an_older_lake_refuses_rows_that_would_be_misread_until_the_next_alter(self):
        self.alter_without_inlining(2, "int32", guard="off")
        with self.assertRaisesRegex(psycopg2.Error, "would be misread.*inlined-columns-differ"):
            self.client.insert(1, inlined=True)
        self.alter_without_inlining(2, "int32")
        self.do("insert", 1, inlined=True)
        self.assert_past()

    def test_an_older_lake_takes_rows_that_are_read_rightly(self):
        self.alter_without_inlining(1, "int64", guard="off")
        self.do("insert", 1, inlined=True)
        self.assertEqual(self.client.read(), [0, 1, 2])


if __name__ == "__main__":
    unittest.main()
