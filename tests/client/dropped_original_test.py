"""A restored copy keeps its files when a new lake takes the name and the data path of its dropped original."""

import unittest

from harness import OWNER_RECORD, CommandError, Server, eventually, varve

DELETE_ORPHANS = "SELECT count(*) FROM ducklake_delete_orphaned_files('lake', cleanup_all => true)"


class DroppedOriginalTest(unittest.TestCase):
    def test_the_new_lake_deletes_no_orphans_until_it_is_told_that_the_copy_is_gone(self):
        server = self.enterContext(Server("--maintain"))
        server.attach().sql("CREATE TABLE t AS FROM range(100)")
        server.varve("checkpoint", "create", server.folder / "saved")
        varve("checkpoint", "restore", server.folder / "saved", f"--to={server.catalog('old')}")
        old = server.new_shell()
        old.sql(f"ATTACH 'ducklake:postgres:{server.conninfo('old')}' AS old; INSERT INTO old.t FROM range(100)")
        eventually((server.data_path() / f"{OWNER_RECORD}.copies").exists)
        server.varve("sql", "-c", "DROP DATABASE lake WITH (FORCE)", lake="old")
        new = server.attach()
        new.sql("CREATE TABLE t AS FROM range(50)")
        self.assertRaisesRegex(CommandError, "another lake has files", new.sql, DELETE_ORPHANS)
        self.assertEqual(old.sql("SELECT sum(range)::INT FROM old.t"), [(9900,)])

        server.varve("sql", "-c", "DROP DATABASE old WITH (FORCE)")
        (server.data_path() / OWNER_RECORD).unlink()
        server.varve("adopt")
        self.assertEqual(new.sql(DELETE_ORPHANS), [(2,)])
