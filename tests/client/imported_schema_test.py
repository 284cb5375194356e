"""A lake that is imported from a metadata schema, and clients that still name that schema."""

import os
import unittest
from unittest import mock

from harness import OWNER_RECORD, CommandError, Server, eventually, run_varve, varve


class ImportedSchemaTest(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(Server("--maintain"))
        self.source = self.server.folder / "source.duckdb"
        self.server.new_shell().sql(f"""
            ATTACH 'ducklake:{self.source}' AS l (METADATA_SCHEMA 'My lake', DATA_PATH '{self.server.data_path()}/');
            CREATE TABLE l.t AS FROM range(50); DETACH l; ATTACH '{self.source}' AS s; USE s."My lake";
            CREATE VIEW names AS SELECT table_name FROM ducklake_table; USE memory; DETACH s""")

    def import_lake(self, *flags):
        return run_varve("import", f"--from=duckdb:{self.source}", f"--catalog={self.server.catalog()}", *flags)

    def test_the_lake_keeps_its_schema(self):
        self.assertNotIn("warning", self.import_lake("--to-schema=My lake").stderr)
        duck = self.server.attach("lake", "METADATA_SCHEMA 'My lake'")
        self.assertEqual(duck.sql("INSERT INTO t FROM range(5); SELECT count(*) FROM t"), [(55,)])
        self.assertEqual(self.server.sql('SELECT * FROM "My lake".names'), [("t",)])
        self.assertRaisesRegex(CommandError, 'into schema "My lake"', self.server.attach)
        self.server.varve("adopt")
        self.server.varve("verify", "--files")

    def test_it_keeps_its_schema_in_a_store(self):
        catalog = f"--catalog=file:{self.server.folder}/store"
        with mock.patch.dict(os.environ, XDG_CACHE_HOME=str(self.server.folder / "cache")):
            varve("import", f"--from=duckdb:{self.source}", catalog, "--to-schema=x")
            self.assertIn("main.t: 50 rows", varve("golden", catalog, "--metadata-schema=x"))

    def clone(self):
        self.server.varve("clone", self.server.catalog("trial"), f"--data-path={self.server.data_path('trial')}/")

    def test_a_clone_keeps_the_schema_and_an_export_to_a_file_warns(self):
        self.import_lake("--to-schema=x")
        self.server.attach("lake", "METADATA_SCHEMA 'x'")
        self.clone()
        self.assertEqual(self.server.attach("trial", "METADATA_SCHEMA 'x'").sql("SELECT count(*) FROM t"), [(50,)])
        exported = run_varve("export", f"--to=csv:{self.server.folder}/csv", f"--catalog={self.server.catalog()}")
        self.assertIn("does not keep the lake's schema", exported.stderr)

    def test_no_empty_lake_takes_the_place_of_a_clone(self):
        self.import_lake()
        self.clone()
        link = self.server.folder / "link"
        link.symlink_to(self.server.data_path())
        for folder in self.server.data_path(), self.server.data_path("trial"), link, f"{self.server.data_path()}/.":
            with self.assertRaisesRegex(CommandError, 'into schema "public"'):
                self.server.new_shell().sql(f"""ATTACH 'ducklake:postgres:{self.server.conninfo("trial")}' AS l
                    (METADATA_SCHEMA 'My lake', DATA_PATH '{folder}/')""")

    def test_a_refused_name_leaves_nothing(self):
        for name in "pg_catalog", "information_schema":
            with self.assertRaisesRegex(CommandError, "schema cannot be created"):
                varve("import", f"--from=duckdb:{self.source}", f"--catalog={self.server.catalog()}",
                      f"--to-schema={name}")
        self.assertEqual(list(self.server.catalog().parent.glob("lake*")), [])

    def test_no_empty_lake_takes_its_place(self):
        self.assertIn('from schema "My lake" to public', self.import_lake().stderr)
        for _ in "before", "after":
            self.assertRaisesRegex(CommandError, 'into schema "public"',
                                   self.server.attach, "lake", "METADATA_SCHEMA 'My lake'")
            self.server.varve("adopt")
        self.assertEqual(self.server.attach().sql("SELECT count(*) FROM t"), [(50,)])

    def test_a_lake_of_another_database_spares_its_files_before_the_adoption(self):
        self.import_lake()
        self.server.attach()
        eventually((self.server.data_path() / f"{OWNER_RECORD}.copies").exists)
        with self.assertRaisesRegex(CommandError, "another lake has files"):
            self.server.new_shell().sql(f"""
                ATTACH 'ducklake:postgres:{self.server.conninfo("typo")}' AS l (DATA_PATH '{self.server.data_path()}/');
                CALL ducklake_delete_orphaned_files('l', cleanup_all => true)""")


if __name__ == "__main__":
    unittest.main()
