"""pg_dump and pg_restore with --jobs, --clean and --single-transaction."""

import os
import random
import tempfile
from pathlib import Path

from tests.server.effects.dump_test import RESTORE_ALL, CopyingTest
from tests.server.effects.dumps import OWN_OBJECTS

AS_A_DUMP = "SELECT set_config('search_path', '', false); SET row_security = off;"
NEXT_SNAPSHOT = """
    INSERT INTO ducklake_snapshot SELECT snapshot_id + 1, now(), schema_version, next_catalog_id, next_file_id
    FROM ducklake_snapshot ORDER BY snapshot_id DESC LIMIT 1;
    INSERT INTO ducklake_snapshot_changes (snapshot_id) SELECT max(snapshot_id) FROM ducklake_snapshot;"""
OTHER_SCHEMA = """CREATE SCHEMA other; CREATE TABLE other.t AS SELECT 1 AS a; CREATE SEQUENCE other.s;
                  CREATE VIEW other.v AS SELECT a FROM other.t; CREATE UNIQUE INDEX ON other.t (a)"""
DONE = 0, ""


class DumpOptionsTest(CopyingTest):
    def setUp(self):
        super().setUp()
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def dumped_lake(self, more=""):
        self.lake = self.sample_lake()
        self.assertNotIsInstance(self.session(self.lake)(RESTORE_ALL), str)
        self.tools.psql(self.lake, OWN_OBJECTS + more)
        self.expected = self.tools.text(self.lake)
        self.dump = self.tools.dump(self.lake, self.folder, "--jobs=3")

    def assert_restored(self, database):
        self.assert_same_dump(database, self.expected)
        self.server.varve("verify", lake=database.rpartition("=")[2])

    def test_jobs(self):
        self.dumped_lake(OTHER_SCHEMA)
        copy = self.new_database(self.varve, "copy")
        self.assertEqual(self.tools.restore(self.dump, copy, "--jobs=4"), DONE)
        self.assert_restored(copy)

    def test_tables_are_filled_in_any_order(self):
        self.dumped_lake()
        seed = int(os.environ.get("VARVE_TEST_SEED", random.randrange(10**6)))
        entries = self.tools.run("pg_restore", "--list", self.dump).decode().splitlines(True)
        data = [entry for entry in entries if "TABLE DATA" in entry]
        snapshots_first = sorted(data[::-1], key=lambda entry: " ducklake_snapshot " not in entry)
        for number, order in enumerate((snapshots_first, random.Random(seed).sample(data, len(data)))):
            with self.subTest(number, seed=seed):
                listed = (order.pop(0) if entry in data else entry for entry in entries)
                (self.folder / "list").write_text("".join(listed))
                copy = self.new_database(self.varve, number)
                self.assertEqual(self.tools.restore(self.dump, copy, f"--use-list={self.folder}/list"), DONE)
                self.assert_restored(copy)

    def test_the_guard_is_back_with_the_first_new_snapshot(self):
        self.dumped_lake()
        copy = self.new_database(self.varve, "copy")
        self.assertEqual(self.tools.restore(self.dump, copy), DONE)
        sql = self.session(copy)
        self.assertEqual(sql("DELETE FROM ducklake_tag"), [])
        orphan = "INSERT INTO public.ducklake_tag VALUES (9999, 1, NULL, 'k', 'v')"
        self.assertIsInstance(sql(orphan), str)
        self.assertEqual(sql(NEXT_SNAPSHOT), [])
        self.assertIsInstance(sql(AS_A_DUMP + orphan), str)
        self.assertIn("guard rule", sql.error[0])

    def test_clean_takes_a_lake_back(self):
        self.dumped_lake()
        for flags in ("--clean",), ("--clean", "--if-exists", "--jobs=3"), ("--clean", "--single-transaction"):
            with self.subTest(flags):
                self.tools.psql(self.lake, f"""BEGIN; {NEXT_SNAPSHOT} DELETE FROM notes; COMMIT; CREATE TABLE
                    ducklake_inlined_data_900_900 (row_id bigint, begin_snapshot bigint, end_snapshot bigint, a int)""")
                code, messages = self.tools.restore(self.dump, self.lake, "--verbose", *flags)
                self.assertEqual(code, 0, messages)
                self.assertIn("earlier lake: ducklake_inlined_data_900_900\n", messages)
                self.assert_restored(self.lake)

    def test_clean_if_exists_into_an_empty_database(self):
        self.dumped_lake(OTHER_SCHEMA)
        copy = self.new_database(self.varve, "copy")
        for _ in range(2):
            self.tools.copy(self.lake, copy, "plain", "--clean", "--if-exists")
            self.assert_restored(copy)

    def test_clean_leaves_a_lake_with_a_pin_or_a_tag(self):
        self.dumped_lake()
        sql = self.session(self.lake)
        self.assertEqual(sql("ALTER TABLE ducklake_snapshot DROP CONSTRAINT ducklake_snapshot_pkey"), "0A000")
        self.assertEqual(sql("CALL varve.pin('p')"), [])
        self.assertIn("pin 'p'", self.tools.restore(self.dump, self.lake, "--clean", "--single-transaction")[1])
        drop = AS_A_DUMP + "DROP TABLE public.ducklake_inlined_delete_4"
        self.assertEqual(sql(drop), "55000")
        self.assertEqual((sql("CALL varve.unpin('p')"), sql("CALL varve.tag_create('t')")), ([], []))
        self.assertEqual(sql(drop), "55000")
        self.assertEqual(sql("CALL varve.tag_drop('t')"), [])
        self.assert_restored(self.lake)

    def test_single_transaction_with_several_schemas(self):
        self.dumped_lake(OTHER_SCHEMA)
        copy = self.new_database(self.varve, "copy")
        self.assertEqual(self.tools.restore(self.dump, copy, "--single-transaction"), DONE)
        self.assert_restored(copy)
        self.assertIn("cannot change both", self.tools.restore(self.dump, copy, "--single-transaction", "--clean")[1])
        self.assert_restored(copy)
        # The commit of public fails, after that of the new schema.
        sql = self.session(copy)
        self.assertIsInstance(sql(AS_A_DUMP + "CREATE SCHEMA a_new; CREATE TABLE a_new.t AS SELECT 1;"
                                  "DELETE FROM public.ducklake_column"), str)
        self.assertIn("guard rule", sql.error[0])
        self.assert_restored(copy)

    def test_a_sequence_that_is_made_again_is_another_one(self):
        self.same("""
            CREATE SEQUENCE s | SELECT setval('s', 5) | DROP SEQUENCE IF EXISTS none.s | DROP VIEW IF EXISTS none.v
            BEGIN | DROP SEQUENCE s | CREATE SEQUENCE s | SELECT setval('s', 100) | ROLLBACK | SELECT nextval('s')""")

    def test_an_exported_snapshot_is_as_in_postgresql(self):
        def outcomes(server):
            exporter, writer, importer = (self.connect(server) for _ in range(3))
            writer("CREATE TABLE t AS SELECT 1 AS a")
            writer("CREATE SCHEMA other; CREATE TABLE other.t AS SELECT 1 AS a")
            (name,), = exporter("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT pg_export_snapshot()")
            writer("UPDATE t SET a = 2")
            writer("UPDATE other.t SET a = 2")
            begin, take = "ROLLBACK; BEGIN ISOLATION LEVEL REPEATABLE READ;", f"SET TRANSACTION SNAPSHOT '{name}';"
            yield importer(f"BEGIN; {take}")
            yield importer(f"{begin} SELECT 1; {take}")
            yield self.connect(server, dbname="postgres")(begin + take)
            yield importer(f"{begin} {take} SELECT * FROM t, other.t u")
            yield exporter("SELECT pg_export_snapshot()") == [(name,)]
            exporter("COMMIT")
            yield importer("TABLE t")
            yield importer("UPDATE t SET a = 3")
            gone = importer(begin + take)
            # PostgreSQL 17 gives another code than 15 for a snapshot that is gone.
            yield "22023" if gone == "42704" and importer.connection.server_version >= 170000 else gone

        self.assertEqual(list(outcomes(self.varve)), list(outcomes(self.postgres)))
