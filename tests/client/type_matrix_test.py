"""Every type keeps its edge values, nested up to two deep, through everything that reads or moves them.

The same statements run on the lake and on plain tables in DuckDB's memory, and the two are compared after each step.
$VARVE_TEST_TYPES names the families of type_matrix.py to use, with commas between them. The default is all.
"""

import os
import re
import unittest

from by_name.runner import new_database
from harness import CommandError, Server
from tests.server.effects.fixture import postgres
from type_matrix import families

FLUSH = "CALL ducklake_flush_inlined_data('lake', table_name => '{t}')"


class MatrixCase:
    """The tests, for a subclass that says whether the rows are inlined."""

    IS_INLINED = None

    def setUp(self):
        self.server = self.enterContext(Server())
        self.duck = self.server.new_shell()
        self.families = self.chosen_families()

    def chosen_families(self):
        names = os.environ.get("VARVE_TEST_TYPES")
        return [family for family in families() if (names is None or family.name in names.split(","))
                and (family.is_inlinable() if self.IS_INLINED else family.fits_parquet)]

    def attach(self, alias, catalog):
        self.duck.sql(f"ATTACH 'ducklake:{catalog}' AS {alias} (DATA_PATH '{self.server.data_path()}/',"
                      f" DATA_INLINING_ROW_LIMIT {1000 if self.IS_INLINED else 0})")

    def attach_served(self, alias, lake):
        self.attach(alias, f"postgres:{self.server.conninfo(lake)}")

    def run_on(self, catalog, statement):
        """Runs the statement for each family in one transaction. {t} stands for the table."""
        statements = "".join(statement.format(t=f'{catalog}."{family.name}"') + ";" for family in self.families)
        self.duck.sql(f"BEGIN; {statements} COMMIT")

    def change(self, statement, catalog="lake"):
        for changed in catalog, "memory":
            self.run_on(changed, statement)

    def fill(self, catalog="lake"):
        for filled in catalog, "memory":
            self.duck.sql("BEGIN;" + "".join(f'CREATE TABLE {filled}."{family.name}" AS {family.rows(self.IS_INLINED)};'
                                             for family in self.families) + "COMMIT")
        self.assertEqual(len(self.server.files()), 0 if self.IS_INLINED else len(self.families))
        self.check("insert", catalog)

    def start(self):
        self.attach_served("lake", "lake")
        self.fill()

    def check(self, step, catalog="lake"):
        for family in self.families:
            with self.subTest(step=step, family=family.name):
                texts = ", ".join(family.texts(self.IS_INLINED))
                query = f'SELECT id, n, {texts} FROM {{}}."{family.name}" ORDER BY 1, 2'
                self.assertEqual(self.duck.sql(query.format(catalog)), self.duck.sql(query.format("memory")))

    def check_import(self, source, name):
        """The imported lake has the values, and takes them again from the client."""
        self.server.varve("import", f"--from={source}", lake=name)
        self.attach_served(name, name)
        self.check(f"import from {source}", name)
        self.run_on(name, "UPDATE {t} SET n = n")
        self.check(f"update after import from {source}", name)
        self.server.varve("verify", lake=name)
        self.duck.sql(f"DETACH {name}")

    def check_attached(self, catalog):
        self.attach("exported", catalog)
        self.check(f"export to {catalog}", "exported")
        self.duck.sql("DETACH exported")

    def head(self):
        return self.duck.sql("SELECT max(snapshot_id) FROM lake.snapshots()")[0][0]

    def test_update_and_flush(self):
        self.start()
        for _ in range(2):
            self.change("UPDATE {t} SET n = n + 1")
            self.check("update")
        # DuckDB 2.0 sends more than 100 rows by COPY, and spells their values by other code.
        self.change("INSERT INTO {t} SELECT t.* REPLACE (10 + range AS n) FROM {t} t, range(34)")
        self.check("large insert")
        self.server.varve("verify")
        self.families = [family for family in self.families if family.fits_parquet]
        self.duck.sql("".join(FLUSH.format(t=family.name) + ";" for family in self.families))
        self.check("flush")

    def test_fold(self):
        self.start()
        self.change("INSERT INTO {t} SELECT * REPLACE (1 AS n) FROM {t}")
        self.change("DELETE FROM {t} WHERE id = 0 AND n = 0")
        files = self.server.files()
        try:
            self.server.varve("maintenance", "apply")
        except CommandError as error:
            # A fold leaves the rows inlined that a file would change.
            failed = set(re.findall(r"^failed +fold +main\.(\w+)", error.output, re.MULTILINE))
            self.assertTrue(failed, error.message)
            self.assertLessEqual(failed, {family.name for family in self.families if not family.fits_parquet})
        self.assertTrue(self.server.files() - files)
        self.check("fold")
        self.server.varve("verify", "--read-files")

    def test_merge_and_undo(self):
        self.start()
        self.server.varve("branch", "create", "b")
        self.attach_served("b", "lake@b")
        self.change("UPDATE {t} SET n = 1 WHERE id % 2 = 0", "b")
        self.change("UPDATE {t} SET n = 2 WHERE id % 2 <> 0")
        self.duck.sql("DETACH b")
        self.server.varve("merge", "b")
        self.check("merge")
        self.server.varve("unmerge", "b")
        self.run_on("memory", "UPDATE {t} SET n = 0 WHERE n = 1")
        self.check("unmerge")
        before = self.head()
        self.run_on("lake", "DELETE FROM {t} WHERE id <> 1")
        for family in self.families:
            restored = self.server.run("restore", family.name, f"--to={before}")
            if family.fits_parquet:
                self.assertNotIn("warning", restored.stderr + restored.stdout)
        self.check("restore")
        self.server.varve("verify", "--read-files")

    def test_export_and_import(self):
        self.start()
        folder = self.server.folder
        database = self.enterContext(new_database(self.enterContext(postgres())))
        targets = [f"csv:{folder}/csv", f"sqlite:{folder}/sqlite", f"duckdb:{folder}/file", f"postgres:{database}"]
        for number, target in enumerate(targets):
            self.server.varve("export", "--history", f"--to={target}")
            self.check_import(target, f"imported{number}")
        self.check_attached(f"{folder}/file")
        self.check_attached(f"postgres:{database}")

    def test_export_for_import_database(self):
        # The export refuses inlined variants (inlined_encodings_test.py).
        self.families = [family for family in self.families if family.type != "VARIANT" or not self.IS_INLINED]
        self.start()
        folder = self.server.folder
        self.server.varve("export", "--history", "--for=duckdb", f"--to=csv:{folder}/script")
        self.check_import(f"csv:{folder}/script", "from_script")
        self.duck.sql(f"ATTACH '{folder}/loaded' AS loaded (STORAGE_VERSION 'latest'); USE loaded;"
                      f"IMPORT DATABASE '{folder}/script'; USE memory; DETACH loaded")
        self.check_attached(f"{folder}/loaded")

    def test_import_of_the_clients_own_file(self):
        self.attach("source", self.server.folder / "source")
        self.fill("source")
        self.duck.sql("DETACH source")
        self.check_import(f"duckdb:{self.server.folder / 'source'}", "imported")


class InlinedTest(MatrixCase, unittest.TestCase):
    IS_INLINED = True


class FilesTest(MatrixCase, unittest.TestCase):
    IS_INLINED = False
