"""An export stays right under DuckDB's own CHECKPOINT, or says what must expire first."""

import re
import unittest

from by_name.runner import new_database
from harness import Server
from tests.server.effects.fixture import postgres

TABLE = "CREATE TABLE t AS FROM range(100) r(i); DELETE FROM t WHERE i < 5; DELETE FROM t WHERE i < 30;"
INLINED = "DELETE FROM t WHERE i = 50;"


class ExportTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.postgres = cls.enterClassContext(postgres())

    def setUp(self):
        self.server = self.enterContext(Server())
        self.duck = self.server.attach()

    def export(self):
        """Attaches it as `exported`, and returns the command's messages."""
        conninfo = self.enterContext(new_database(self.postgres))
        messages = self.server.run("export", "--history", f"--to=postgres:{conninfo}").stderr
        self.duck.sql(f"ATTACH 'ducklake:postgres:{conninfo}' AS exported")
        return messages

    def assert_checkpoint_keeps(self, snapshots):
        query = ";".join(f"SELECT count(i % 2), sum(i) FROM {{0}}.t AT (VERSION => {one})" for one in snapshots)
        self.duck.sql("USE exported; CHECKPOINT")
        self.assertEqual(self.duck.sql(query.format("exported")), self.duck.sql(query.format("lake")))

    def test_a_file_that_a_drop_has_ended(self):
        self.duck.sql(TABLE + INLINED + "DROP TABLE t")
        self.server.varve("undrop", "t")
        self.assertNotIn("warning", self.export())
        self.assert_checkpoint_keeps([1, 2, 3, 4, 6])

    def test_a_file_that_a_rewrite_has_ended(self):
        self.duck.sql(TABLE + INLINED + "CALL ducklake_rewrite_data_files('lake', delete_threshold => 0.01)")
        self.assertNotIn("warning", self.export())
        self.assert_checkpoint_keeps(range(1, 6))

    def test_a_replaced_delete_file_is_named(self):
        self.duck.sql(TABLE + "BEGIN; DELETE FROM t WHERE i < 45")
        self.server.attach().sql("CREATE TABLE other (i INT)")
        self.duck.sql("COMMIT;" + INLINED)
        first = int(re.search(r"rows twice before snapshot (\d+)", self.export())[1])
        self.assertEqual(first, 5)
        self.duck.sql(f"CALL ducklake_expire_snapshots('exported', versions => {list(range(first))})")
        self.assert_checkpoint_keeps([5, 6])
