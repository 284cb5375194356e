"""A catalog gains no right to delete by moving its data path, and spares the lakes that lie below it."""

import contextlib
import shutil
import unittest
from pathlib import Path

import copies
from harness import OWNER_RECORD, CommandError, Server, ServerBeside, eventually
from ownership_test import CLEAN_UP, COMPACT, ORPHANS, TWO_FILES, rows_of, why

DROP = f"DROP TABLE t; CALL ducklake_expire_snapshots('lake', older_than => now()); {CLEAN_UP}"


def relocate(server, folder):
    """Copies the files, but not the owner record."""
    shutil.copytree(server.data_path() / "main", folder / "main")
    server.varve("relocate", f"{folder}/")
    server.data_path = lambda lake="lake": folder


class RelocationTest(unittest.TestCase):
    def setUp(self):
        self.original = self.enterContext(Server("--drain=0s"))
        self.root = self.original.folder / "root"
        self.inner = self.root / "inner"
        self.inner.mkdir(parents=True)
        self.original.data_path = lambda lake="lake": self.inner
        self.added = self.original.folder / "added.parquet"
        self.original.attach().sql(f"{TWO_FILES}; COPY (FROM range(200, 300) r(i)) TO '{self.added}';"
                                   f"CALL ducklake_add_data_files('lake', 't', '{self.added}')")
        self.original.varve("adopt")
        self.moved = self.original.folder / "moved"

    def beside(self):
        server = self.enterContext(ServerBeside(self.original, "--drain=0s"))
        server.data_path = lambda lake="lake": self.inner
        return server

    def copy(self, way=copies.by_backup):
        copy = self.beside()
        copies.make(way, self.original, copy)
        return copy

    def test_a_fenced_catalog_stays_fenced(self):
        copy = self.copy()
        copy.varve("adopt")
        relocate(self.original, self.root)
        self.original.attach().sql(DROP)
        self.assertEqual(rows_of(copy), 300)
        self.assertIn("the catalog that owns the data path", why(self.original))

    def test_a_copy_stays_a_copy(self):
        for way in copies.OF_DIRECTORY:
            with self.subTest(way.__name__):
                copy = self.copy(way)
                relocate(copy, self.moved / way.__name__)
                copy.attach().sql(DROP)
                self.assertEqual(rows_of(self.original), 300)

    def test_adoption_fences_the_owner_of_the_former_path_if_they_share_files(self):
        copy = self.copy()
        relocate(copy, self.moved)
        copy.varve("adopt")
        self.original.attach().sql(DROP)
        self.assertEqual(rows_of(copy), 300)
        copy.attach().sql(DROP)
        self.assertFalse(self.added.exists())

    def test_adoption_leaves_the_owner_of_the_former_path_alone_if_they_share_none(self):
        self.original.attach().sql(f"{DROP}; {TWO_FILES}")
        record = (self.inner / OWNER_RECORD).read_text()
        copy = self.copy()
        relocate(copy, self.moved)
        copy.varve("adopt")
        self.assertEqual((self.inner / OWNER_RECORD).read_text(), record)

    def test_a_relocated_owner_spares_shared_files_once_its_former_path_is_adopted(self):
        copy = self.copy()
        relocate(self.original, self.moved)
        copy.varve("adopt")
        self.original.attach().sql(DROP)
        self.assertEqual(rows_of(copy), 300)
        self.assertIn("the catalog that owns the former data path", why(self.original, self.added.name))
        self.assertEqual(list(self.moved.rglob("*.parquet")), [])

    def test_two_catalogs_that_have_left_a_path_still_have_one_owner(self):
        copy = self.copy()
        relocate(self.original, self.moved)
        relocate(copy, self.original.folder / "elsewhere")
        shutil.rmtree(self.inner)
        copy.varve("adopt")
        self.original.attach().sql(DROP)
        self.assertEqual(rows_of(copy), 300)

    def test_a_client_that_stays_attached_neither_deletes_nor_writes_in_the_former_path(self):
        duck = self.original.attach()
        duck.sql(COMPACT)
        relocate(self.original, self.inner / "below")
        files = set(self.inner.rglob("*.parquet"))
        duck.sql("CALL ducklake_cleanup_old_files('lake', cleanup_all => true)")
        for statement in ORPHANS, "INSERT INTO t FROM range(100)", "DELETE FROM t WHERE i < 50":
            self.assertRaisesRegex(CommandError, "attach it again", duck.sql, statement)
        self.assertEqual(set(self.inner.rglob("*.parquet")), files)
        self.original.attach().sql(f"INSERT INTO t FROM range(100); {CLEAN_UP}")
        self.assertEqual(rows_of(self.original), 400)

    def reconnect(self, server, duck):
        """A restart, which the shell survives without attaching again."""
        server.stop()
        server.start()
        with contextlib.suppress(CommandError):  # on a connection that was cut
            duck.sql("FROM t LIMIT 0")

    def test_a_client_that_has_only_reconnected_cannot_write_in_the_former_path(self):
        duck = self.original.attach()
        relocate(self.original, self.moved)
        self.reconnect(self.original, duck)
        late = self.inner / "main" / "t" / "late.parquet"
        shutil.copy(self.added, late)
        for statement in ("INSERT INTO t FROM range(100)", "DELETE FROM t WHERE i < 50", COMPACT,
                          f"CALL ducklake_add_data_files('lake', 't', '{late}')",
                          "BEGIN; CREATE SCHEMA s; CREATE TABLE s.u AS FROM range(100); COMMIT"):
            self.assertRaisesRegex(CommandError, "attach it again", duck.sql, statement)
        self.original.attach().sql("INSERT INTO t FROM range(100)")
        self.assertEqual(rows_of(self.original), 400)

    def test_a_client_that_has_only_reconnected_spares_a_data_path_below_its_own(self):
        duck = self.original.attach()
        relocate(self.original, self.inner / "below")
        self.reconnect(self.original, duck)
        files = self.original.files()
        duck.sql(CLEAN_UP)
        self.assertEqual(self.original.files(), files)

    def test_a_client_that_has_only_reconnected_spares_the_owner_of_the_former_path(self):
        self.original.attach().sql(f"{DROP}; {TWO_FILES}")
        copy = self.copy()
        self.original.attach().sql("INSERT INTO t FROM range(100)")
        duck = copy.attach()
        relocate(copy, self.moved)
        copy.varve("adopt")
        replaced = {Path(path) for path, in copy.attach().sql("SELECT data_file FROM ducklake_list_files('lake', 't')")}
        copy.attach().sql(COMPACT)
        self.reconnect(copy, duck)
        duck.sql(CLEAN_UP)
        self.assertEqual((rows_of(self.original), rows_of(copy)), (300, 200))
        self.assertEqual((len(replaced), replaced & copy.files()), (2, set()))

    def test_an_open_transaction_is_fenced_too(self):
        duck = self.original.attach()
        duck.sql(f"BEGIN; {CLEAN_UP}")
        copy = self.copy()
        copy.varve("adopt")
        copy.attach().sql("INSERT INTO t FROM range(100)")
        self.assertRaisesRegex(CommandError, "no longer delete", duck.sql, ORPHANS)
        self.assertEqual(rows_of(copy), 400)

    def test_an_open_transaction_of_a_copy_spares_the_later_files_of_the_original(self):
        duck = self.copy().attach()
        duck.sql(f"BEGIN; {ORPHANS}")
        self.original.attach().sql("INSERT INTO t FROM range(100)")
        duck.sql(ORPHANS)
        self.assertEqual(rows_of(self.original), 400)

    def test_an_owner_that_moves_needs_no_adoption(self):
        relocate(self.original, self.moved)
        shutil.rmtree(self.inner)
        self.original.attach().sql(DROP)
        self.assertFalse(self.added.exists())

    def test_the_files_in_its_own_former_place_are_orphans(self):
        relocate(self.original, self.root)
        self.original.attach().sql(ORPHANS)
        self.assertEqual((list(self.inner.rglob("*.parquet")), rows_of(self.original)), ([], 300))

    def test_the_files_of_a_nested_lake_are_no_orphans(self):
        outer = self.enterContext(ServerBeside(self.original, "--maintain=orphans"))
        outer.data_path = lambda lake="lake": self.root
        duck = outer.attach()
        duck.sql("CREATE TABLE u AS FROM range(100)")
        self.assertRaisesRegex(CommandError, f"another lake has files in {self.inner}/", duck.sql, ORPHANS)
        eventually(lambda: "0 of 1 files" in outer.varve("maintenance", "apply", "--orphans"))
        self.assertEqual(rows_of(self.original), 300)

    def test_the_files_of_an_enclosing_lake_are_no_orphans(self):
        nested = self.enterContext(ServerBeside(self.original))
        nested.data_path = lambda lake="lake": self.inner / "main"
        duck = nested.attach()
        duck.sql("CREATE TABLE u AS FROM range(100)")
        self.assertRaisesRegex(CommandError, f"another lake has files in {self.inner}/,", duck.sql, ORPHANS)
        self.assertEqual(rows_of(self.original), 300)

    def test_a_lake_has_its_record_with_its_first_file(self):
        server = self.enterContext(Server())
        server.attach().sql("CREATE TABLE u AS FROM range(100)")
        self.assertTrue((server.data_path() / OWNER_RECORD).exists())

    def test_the_files_of_a_lake_in_the_same_data_path_are_no_orphans(self):
        duck = self.beside().attach()
        duck.sql("CREATE TABLE u AS FROM range(100)")
        self.assertRaisesRegex(CommandError, "another lake has files", duck.sql, ORPHANS)
        self.assertEqual(rows_of(self.original), 300)
