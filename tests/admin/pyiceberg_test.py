"""The real PyIceberg reads what a DuckLake client reads. tests/client compares it with DuckDB itself."""

import random
import sys
import unittest
import uuid

from fixture import PASSWORD
from iceberg_fixture import IcebergTest, reader
from maintenance_test import SEED

# DuckLake's type and text, and the value that PyIceberg gives.
VALUES = [("boolean", "true", True), ("int8", "-128", -128), ("uint16", "65535", 65535), ("int32", "0", 0),
          ("int64", "-9007199254740993", -9007199254740993), ("float32", "0.5", 0.5), ("float64", "0.1", 0.1),
          ("decimal(4,2)", "-1.29", "-1.29"), ("decimal(38,1)", "9" * 37 + ".9", "9" * 37 + ".9"),
          ("date", "1969-12-31", "1969-12-31"), ("time", "23:59:59.000001", "23:59:59.000001"),
          ("timestamp", "1969-12-31 23:59:59.5", "1969-12-31 23:59:59.500000"),
          ("timestamp_ms", "2024-02-29 01:02:03.004", "2024-02-29 01:02:03.004000"),
          ("timestamptz", "2024-01-01 05:00:00+09", "2023-12-31 20:00:00+00:00"),
          ("varchar", "NULL", "NULL"), ("varchar", "", ""), ("varchar", 'é"', 'é"'), ("blob", "ab", "b'ab'")]


class PyIcebergTest(IcebergTest):
    def open(self, warehouse="lake", **properties):
        self.engine = reader.pyiceberg(self.server, warehouse, **properties)
        return self.engine.load("main", "t")

    def read(self, **scan):
        return sorted(row["i"] for row in self.engine.rows(**scan))

    def assert_agrees(self, client):
        self.open(client.login.get("lake", "lake"))
        for one in self.engine.history():
            self.assertEqual(self.read(snapshot=one["id"]), client.read(one["lake"]), f"at {one}, seed {SEED}")
        rows = client.read()
        self.assertEqual((self.read(), self.engine.count()), (rows, len(rows)))
        for value in rows[:1] + rows[-1:]:
            self.assertEqual(self.read(where=["i", "=", value]), [value])

    def test_deletes_and_inlined_rows_through_maintenance(self):
        rng = random.Random(SEED)
        self.insert_files(2, 10)
        for how in "parquet", "inlined", "parquet", "puffin":
            self.do("insert", 4, inlined=True)
            self.do("delete", set(rng.sample(self.client.read(), 3)), how)
            self.assert_agrees(self.client)
        self.assertEqual(len({one["lake"] for one in self.engine.history()}), 11)
        self.apply()
        self.assert_agrees(self.client)

    def test_deletes_come_after_a_data_file_of_the_same_snapshot(self):
        """PyIceberg before 0.11 ignores them otherwise."""
        self.insert_files(1, 10)
        self.do("delete", {1, 2}, "parquet")
        self.must("gc", "apply", "--keep-last=1", self.flag)
        self.assert_agrees(self.client)
        self.assertEqual(len(self.engine.history()), 1)
        numbers = self.engine.sequence_numbers()
        self.assertLess(max(numbers["DATA"]), min(numbers["POSITION_DELETES"]))

    def test_refs(self):
        self.insert_files(2)
        self.must("branch", "create", "ci/1", self.flag)
        branch, tag = self.client.on("ci/1"), self.tag(2)
        branch.delete({1})
        self.client.delete({2})
        for client in self.client, branch, tag:
            self.assert_agrees(client)
        self.must("branch", "create", "ci/1", "--replace", self.flag)
        self.assert_agrees(branch)

    def test_a_query_keeps_its_files(self):
        self.insert_files(3)
        self.do("insert", 2, inlined=True)
        self.open()
        self.do("merge")
        self.do("flush")
        self.restart()
        self.must("gc", "apply", "--keep-last=1", self.flag)
        self.must("excise", "apply", "--now", self.flag)
        self.client.clean_up()
        self.assertEqual(self.read(), list(range(17)))
        self.assertEqual(self.read(snapshot=2), list(range(5)))

    def test_a_query_keeps_the_files_of_a_branch(self):
        self.must("branch", "create", "b", self.flag)
        branch = self.client.on("b")
        branch.insert(5)
        branch.insert(5)
        self.open("lake@b")
        branch.merge()
        branch.clean_up()
        self.assertEqual(self.read(), list(range(10)))
        self.must("branch", "drop", "b", self.flag)
        self.client.clean_up()
        self.assertEqual(self.read(), list(range(10)))

    def test_a_query_does_not_hinder_a_retraction(self):
        self.insert_files(2)
        self.open()
        self.must("retract", self.client.head(), self.flag)
        self.client.clean_up()
        self.assertEqual(self.client.query("SELECT count(*) FROM varve.held_files"), [(1,)])
        self.assertEqual(self.read(), list(range(10)))
        self.assert_agrees(self.client)

    def test_a_query_keeps_the_files_that_only_a_tag_named(self):
        self.insert_files(2)
        self.tag(3)
        self.do("merge")
        self.open("lake@at3")
        self.must("tag", "drop", "at3", self.flag)
        self.client.clean_up()
        self.assertEqual(self.read(), list(range(10)))

    def test_nested_schemas(self):
        client = self.client
        self.must("migrate", "--to=1.1", self.flag)
        with client.commit('created_schema:"main"."in.ner",created_table:"main"."in.ner"."t"', alters=True, objects=2):
            schema, table = client.object, client.object + 1
            client.add("schema", schema, str(uuid.uuid4()), client.snapshot, None, "in.ner", "inner/", True, 0)
            client.add("table", table, str(uuid.uuid4()), client.snapshot, None, schema, "t", "t/", True)
            client.add("column", 1, client.snapshot, None, table, 1, "i", "int32", None, None, True)
            client.add("schema_versions", client.snapshot, client.version, table)
        self.assertEqual(self.open(), [1])
        self.assertEqual(self.engine.tables(), [["main", "in.ner", "t"], ["main", "t"]])
        self.assertEqual((self.engine.load("main", "in.ner", "t"), self.read()), ([client.head()], []))

    def test_bounds_skip_files(self):
        self.insert_files(4)
        self.open()
        self.assertEqual([self.engine.planned_files(where=where) for where in ("i = 9", "i >= 9", "i IS NULL")],
                         [1, 3, 0])

    def test_older_rows_get_the_default_of_each_type(self):
        self.do("insert", 1)
        self.do("insert", 1, inlined=True)
        for number, (type_name, text, _) in enumerate(VALUES, 2):
            self.add_column(number, type_name, text)
        self.open()
        self.assertEqual([list(row.values())[1:] for row in self.engine.rows()], [[value for *_, value in VALUES]] * 2)

    def test_credentials_and_a_write(self):
        self.must("user", "add", "admin", "--role=admin", f"--lakes={self.folder}/lakes")
        self.assertRaisesRegex(reader.ReaderError, "Unauthorized", self.open)
        self.open(credential=f"admin:{PASSWORD}")
        self.assertRaisesRegex(reader.ReaderError, "read-only|does not support", self.engine.drop)
        self.assertEqual(self.engine.tables(), [["main", "t"]])


if __name__ == "__main__":
    if not reader.PYTHON.exists():
        print(reader.MISSING)
        sys.exit(77)
    unittest.main()
