"""A lake's other catalogs keep their files from their owner, and from a new lake with its name and data path."""

import shutil
import tempfile
import unittest

from harness import OWNER_RECORD, CommandError, Server, eventually, varve

DELETE_ORPHANS = "SELECT count(*) FROM ducklake_delete_orphaned_files('lake', cleanup_all => true)"


class DroppedOriginalTest(unittest.TestCase):
    def start(self, *copies):
        self.server = server = self.enterContext(Server("--maintain"))
        self.attach("lake").sql("CREATE TABLE t AS FROM range(100)")
        server.varve("checkpoint", "create", server.folder / "saved")
        for copy in copies:
            self.add_copy(copy)

    def add_copy(self, name):
        varve("checkpoint", "restore", self.server.folder / "saved", f"--to={self.server.catalog(name)}")
        self.attach(name).sql("INSERT INTO t FROM range(100)")
        notes = self.server.data_path() / f"{OWNER_RECORD}.copies"
        eventually(lambda: notes.exists() and f"lakes/{name}" in notes.read_text())

    def attach(self, name):
        duck = self.server.new_shell()
        duck.sql(f"ATTACH 'ducklake:postgres:{self.server.conninfo(name)}' AS lake "
                 f"(DATA_PATH '{self.server.data_path()}/'); USE lake")
        return duck

    def assert_successor_spares(self, dropped, other):
        self.server.varve("sql", "-c", f"DROP DATABASE {dropped} WITH (FORCE)", lake=other)
        new = self.attach(dropped)
        new.sql("CREATE TABLE t AS FROM range(50)")
        self.assertRaisesRegex(CommandError, "another lake has files", new.sql, DELETE_ORPHANS)
        self.assertEqual(self.attach(other).sql("SELECT sum(DISTINCT range)::INT FROM t"), [(4950,)])

    def test_copies_until_a_person_says_that_they_are_gone(self):
        self.start("one", "two")
        self.assert_successor_spares("lake", "one")
        try:
            findings = self.server.varve("doctor")
        except CommandError as error:
            findings = error.output
        self.assertRegex(findings, r"lakes/one\s+and\s+\S+lakes/two")
        self.server.varve("adopt")
        self.assertRaisesRegex(CommandError, "another lake has files", self.attach("lake").sql, DELETE_ORPHANS)
        (self.server.data_path() / OWNER_RECORD).unlink()
        for copy in "one", "two":
            self.server.varve("sql", "-c", f"DROP DATABASE {copy} WITH (FORCE)")
        self.server.varve("adopt")
        self.assertEqual(self.attach("lake").sql(DELETE_ORPHANS), [(3,)])

    def test_the_owner_spares_the_files_of_a_copy_until_it_adopts(self):
        self.start("copy")
        owner = self.attach("lake")
        self.assertEqual(owner.sql(f"CHECKPOINT; {DELETE_ORPHANS}"), [(0,)])
        self.assertEqual(self.attach("copy").sql("SELECT sum(range)::INT FROM t"), [(9900,)])
        self.server.varve("sql", "-c", "DROP DATABASE copy WITH (FORCE)")
        self.server.varve("adopt")
        self.assertEqual(owner.sql(DELETE_ORPHANS), [(1,)])
        self.add_copy("later")
        self.assertEqual(owner.sql(DELETE_ORPHANS), [(0,)])

    def test_an_adoption_without_a_record_keeps_the_notes_of_its_own_copies(self):
        self.start("copy")
        self.server.stop()
        (self.server.data_path() / OWNER_RECORD).unlink()
        varve("adopt", f"--catalog={self.server.catalog('lake')}")
        self.assertIn("lakes/copy", (self.server.data_path() / f"{OWNER_RECORD}.copies").read_text())

    def test_an_owner_that_was_moved_away_until_the_successor_adopts(self):
        self.start()
        self.server.stop()
        away = self.server.catalog("lake").rename(self.server.folder / "away")
        self.server.start()
        new = self.attach("lake")
        self.assertEqual(new.sql(f"CREATE TABLE t AS FROM range(50); CHECKPOINT; {DELETE_ORPHANS}"), [(0,)])
        varve("verify", "--files", f"--catalog={away}")
        self.server.varve("adopt")
        self.assertEqual(new.sql(DELETE_ORPHANS), [(1,)])

    def test_two_clones_in_one_data_path(self):
        self.start()
        shells = []
        for name in "one", "two":
            self.server.varve("clone", self.server.catalog(name), f"--data-path={self.server.data_path('trial')}/")
            shells.append(self.server.new_shell())
            shells[-1].sql(f"ATTACH 'ducklake:postgres:{self.server.conninfo(name)}' AS lake;"
                           "INSERT INTO lake.t FROM range(100)")
        self.server.varve("adopt", lake="two")
        for shell in shells:
            self.assertRaisesRegex(CommandError, "another lake has files", shell.sql, DELETE_ORPHANS)
        self.server.varve("checkpoint", "create", self.server.folder / "of_one", lake="one")
        varve("checkpoint", "restore", self.server.folder / "of_one", f"--to={self.server.catalog('restored')}")
        shells[0].sql(f"DETACH lake; ATTACH 'ducklake:postgres:{self.server.conninfo('restored')}' AS lake")
        self.assertIn("lakes/one", self.server.run("adopt", lake="restored").stderr)
        self.assertRaisesRegex(CommandError, "another lake has files", shells[0].sql, DELETE_ORPHANS)

    def test_a_neighbor_whose_first_schema_has_expired(self):
        self.start()
        other = self.attach("other")
        other.sql("USE memory; CREATE SCHEMA lake.s; DROP SCHEMA lake.main; CREATE TABLE lake.s.t AS FROM range(50);"
                  "CALL ducklake_expire_snapshots('lake', older_than => now())")
        self.assertRaisesRegex(CommandError, "another lake has files", other.sql, DELETE_ORPHANS)

    def test_a_fenced_original(self):
        self.start("moved")
        self.server.varve("adopt", lake="moved")
        self.assert_successor_spares("moved", "lake")

    def test_catalogs_that_were_relocated_without_their_records(self):
        self.start("copy")
        for lake in "lake", "copy":
            moved = self.server.data_path(f"beside_{lake}")
            shutil.copytree(self.server.data_path() / "main", moved / "main")
            self.server.varve("relocate", moved, lake=lake)
            eventually(lambda: any(moved.glob(f"{OWNER_RECORD}*")))
            other = self.server.attach(f"beside_{lake}")
            other.sql("CREATE TABLE u AS FROM range(50)")
            self.assertRaisesRegex(CommandError, "another lake has files", other.sql, DELETE_ORPHANS)

    def test_a_copy_that_was_relocated_into_another_lake(self):
        self.start("copy")
        moved = self.server.data_path("outer") / "inner"
        shutil.copytree(self.server.data_path() / "main", moved / "main")
        self.server.varve("relocate", moved, lake="copy")
        eventually(lambda: any(moved.glob(f"{OWNER_RECORD}*")))
        outer = self.server.attach("outer")
        outer.sql("CREATE TABLE u AS FROM range(50)")
        self.assertRaisesRegex(CommandError, "another lake has files", outer.sql, DELETE_ORPHANS)

    def test_a_metadata_schema_does_not_share_its_path_with_its_predecessor(self):
        store = self.enterContext(tempfile.TemporaryDirectory())
        server = self.enterContext(Server("--maintain", f"--store=file:{store}"))
        for orphans in 0, 1:
            duck = server.attach("lake", "METADATA_SCHEMA 's'")
            self.assertEqual(duck.sql(f"CREATE TABLE t AS FROM range(50); {DELETE_ORPHANS}"), [(0,)])
            server.varve("sql", "-c", "CALL varve.adopt(metadata_schema => 's')")
            self.assertEqual(duck.sql(DELETE_ORPHANS), [(orphans,)])
            duck.close()
            server.varve("sql", "-c", "CALL varve.pin('p', metadata_schema => 's')")
            self.assertRaisesRegex(CommandError, "has the pin 'p'", server.varve, "sql", "-c", "DROP SCHEMA s CASCADE")
            server.varve("sql", "-c", "CALL varve.unpin('p', metadata_schema => 's')")
            server.varve("sql", "-c", "DROP SCHEMA s CASCADE")
