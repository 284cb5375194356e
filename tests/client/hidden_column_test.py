"""DuckDB compacts a file with the columns of the snapshot at which it begins. A restored column must survive that."""

import contextlib
import itertools
import unittest

import psycopg2

from by_name.runner import new_database
from harness import CommandError, DuckDb, Server, client_version, format_1_0
from merge_fixture import COMPACT, EXPIRE, FLUSH, MergeCase, insert
from tests.server.effects.fixture import postgres

LOADED = "CREATE TABLE t(i INT, s TEXT);" + insert("t", 0, 20) + insert("t", 20, 20)  # snapshot 3
DROP = "ALTER TABLE t DROP s;"
REWRITE = ("DELETE FROM t WHERE i % 2 = 0;"
           "CALL ducklake_rewrite_data_files(current_catalog(), delete_threshold => 0.01);")
VALUES = "SELECT count(*) FROM t WHERE s = 'v' || i"


class RestoredColumnTest(MergeCase):
    FLAGS = ()

    def assert_survives(self, rows):
        self.assertEqual(self.on("m", VALUES), [(rows,)])
        self.on("m", FLUSH + COMPACT)
        self.assertEqual(self.on("m", VALUES), [(rows,)])
        self.on("m", REWRITE)
        self.assertEqual(self.on("m", VALUES), [(rows // 2,)])
        self.varve("verify", "--read-files")

    def test_after_rows_have_returned_without_it(self):
        removals = "DROP TABLE t", "DELETE FROM t", "DELETE FROM t WHERE i < 30"
        for removal, flag in itertools.product(removals, ("--to=3", "--to-tag=q", "--metadata-only")):
            with self.subTest(removal, flag=flag):
                self.start(LOADED)
                self.varve("tag", "create", "q")
                self.on("m", DROP + removal)
                self.varve("restore", "t", "--to=4")
                if flag == "--to-tag=q":
                    self.on("m", EXPIRE)
                self.varve("restore", "t", flag, *["--to=3"] * (flag == "--metadata-only"))
                self.assert_survives(40)

    def test_in_inlined_rows(self):
        for maintain in (lambda: self.on("m", EXPIRE)), (lambda: self.varve("maintenance", "apply")):
            self.start("CREATE TABLE t(i INT, s TEXT);" + insert("t", 0, 6) + DROP + "DROP TABLE t")
            self.varve("undrop", "t")
            self.varve("restore", "t", "--to=2")
            maintain()
            self.assert_survives(6)

    def test_from_a_tag_of_an_expired_snapshot(self):
        self.start(LOADED)
        self.varve("tag", "create", "q")
        self.on("m", DROP + EXPIRE)
        self.varve("restore", "t", "--to-tag=q")
        self.assert_survives(40)

    def test_after_two_unmerges(self):
        self.diverge("", DROP, LOADED)
        self.varve("merge", "b")
        self.branch("c")
        self.on("b", "DELETE FROM t")
        self.varve("merge", "c")
        self.varve("unmerge", "c")
        self.varve("unmerge", "b")
        self.assert_survives(40)

    def test_a_merge_does_not_bring_it_back_beside_such_files(self):
        for rows in 3, 20:
            self.diverge(DROP, insert("t", 40, rows), LOADED)
            self.varve("branch", "create", "c")
            self.varve("restore", "t", "--to=3", "--ref=c")
            self.varve("merge", "b")
            self.assertIn("hidden-column", self.varve("branch", "diff", "c"))
            self.assertRaisesRegex(CommandError, "hidden-column", self.varve, "merge", "c")


class AddedColumnTest(unittest.TestCase):
    """DuckDB 2.0 merges files from before and after an ADD COLUMN; DuckDB 1.5 keeps them apart."""

    def test_merges_across_the_alter_are_no_damage(self):
        server = self.enterContext(Server())
        shell = server.attach()
        shell.sql(LOADED + "ALTER TABLE t ADD n INT DEFAULT 7;")
        for change, total in (("", 280), ("INSERT INTO t SELECT range, 'v' || range, 1 FROM range(40, 60);", 300),
                              ("ALTER TABLE t RENAME i TO id; DELETE FROM t WHERE id < 39;", 27)):
            shell.sql(change + "CHECKPOINT")
            self.assertEqual(shell.sql("SELECT sum(n)::INT FROM t"), [(total,)])
            server.varve("verify", "--read-files")

    def test_only_an_export_for_duckdb_15_switches_compaction_off(self):
        server = self.enterContext(Server())
        server.attach().sql(LOADED + "ALTER TABLE t ADD n INT; INSERT INTO t SELECT range, 'v', 1 FROM range(20);"
                            + COMPACT)
        for flags, is_hidden in ([], False), (["--ducklake-version=1.0"], client_version() >= (2, 0)):
            exported = server.run("export", "--history", f"--to=csv:{server.folder}/export{len(flags)}", *flags)
            self.assertEqual("hidden-column" in exported.stderr, is_hidden, flags)


class EarlierReleaseTest(unittest.TestCase):
    def test_a_hidden_column_is_reported_and_its_compaction_refused(self):
        server = self.enterContext(Server("--guard=off"))
        # In a lake of DuckLake 1.1, DuckDB 2.0 would merge these files with the table's latest columns.
        with contextlib.closing(server.attach("lake", *format_1_0())) as shell:
            shell.sql(LOADED + DROP)
        server.varve("restore", "t", "--to=3")
        with contextlib.closing(psycopg2.connect(server.conninfo())) as connection, connection:
            connection.cursor().execute("UPDATE ducklake_data_file SET begin_snapshot = 4")
        server.stop()
        server.flags = ()
        server.start()
        shell = self.enterContext(contextlib.closing(server.attach()))
        self.assertRaisesRegex(CommandError, "would lose the values.*hidden-column", shell.sql, COMPACT)
        self.assertRaisesRegex(CommandError, "hidden-column", server.varve, "verify")
        database = self.enterContext(postgres())

        def assert_export_keeps_them(what):
            with new_database(database) as conninfo, contextlib.closing(DuckDb()) as client:
                self.assertIn("hidden-column", server.run("export", what, f"--to=postgres:{conninfo}").stderr)
                client.sql(f"ATTACH 'ducklake:postgres:{conninfo}' AS lake; USE lake; {COMPACT}; CHECKPOINT")
                self.assertEqual(client.sql(VALUES), [(40,)])

        assert_export_keeps_them("--history")
        [(hiding,)] = shell.sql("SELECT max(snapshot_id) FROM snapshots()")
        shell.sql("UPDATE t SET s = s;" + insert("t", 40, 20))
        assert_export_keeps_them(f"--at={hiding}")
        shell.sql("CHECKPOINT")
        server.varve("verify")
        self.assertEqual(shell.sql(VALUES), [(60,)])


if __name__ == "__main__":
    unittest.main()
