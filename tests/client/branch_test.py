"""Branches and tags as DuckDB sees them: isolation, file safety and names that are used again."""

import random
import signal
import unittest

from harness import CommandError, Server, varve

NO_GRACE = "CALL set_option('expire_older_than', '0 seconds'); CALL set_option('delete_older_than', '0 seconds')"


class BranchTest(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(Server())
        self.main = self.server.attach()
        self.main.sql(f"CREATE TABLE t AS SELECT range AS i FROM range(100); {NO_GRACE}")

    def ref(self, kind, name, *flags):
        self.server.varve(kind, "create", name, *flags)
        return self.server.attach(f"lake@{name}")

    def rows(self, shell, table="t"):
        return [i for i, in shell.sql(f"SELECT i FROM {table} ORDER BY i")]

    def named_files(self):
        paths = self.main.sql("SELECT data_file, delete_file FROM ducklake_list_files('lake', 't')")
        return {path for pair in paths for path in pair if path}

    def test_neither_side_sees_the_other(self):
        branch = self.ref("branch", "load")
        branch.sql("DELETE FROM t WHERE i >= 50; ALTER TABLE t ADD COLUMN b INT; CREATE TABLE own AS SELECT 1 AS i")
        self.main.sql("INSERT INTO t FROM range(100, 200); CREATE TABLE later AS SELECT 2 AS i")
        self.assertEqual(self.rows(branch), list(range(50)))
        self.assertEqual(self.rows(self.main), list(range(200)))
        self.assertEqual(branch.sql("SHOW TABLES"), [("own",), ("t",)])
        self.assertEqual(self.server.attach("lake@main").sql("SHOW TABLES"), [("later",), ("t",)])

    def test_an_unknown_ref_is_refused_by_name(self):
        self.server.varve("branch", "create", "load")
        with self.assertRaisesRegex(CommandError, "no branch or tag 'laod'.*load"):
            self.server.attach("lake@laod")

    def test_a_tag_shows_its_snapshot_and_is_read_only(self):
        self.main.sql("INSERT INTO t VALUES (100); CREATE TABLE later(i INT)")
        tag = self.ref("tag", "q3", "--at=1")
        self.main.sql("DROP TABLE t; CHECKPOINT; CHECKPOINT")
        self.assertEqual(self.rows(tag), list(range(100)))
        self.assertEqual(tag.sql("SHOW TABLES"), [("t",)])
        self.assertEqual(tag.sql("SELECT max(snapshot_id) FROM snapshots()"), [(1,)])
        with self.assertRaisesRegex(CommandError, "a tag is read-only"):
            tag.sql("INSERT INTO t VALUES (1)")

    def test_a_client_of_a_dropped_branch_gets_an_error(self):
        branch = self.ref("branch", "load")
        branch.sql("BEGIN; INSERT INTO t VALUES (100)")
        self.server.varve("branch", "drop", "load")
        for statement in "COMMIT", "FROM t":
            with self.assertRaisesRegex(CommandError, "merged or dropped|no branch or tag"):
                branch.sql(statement)
        self.assertEqual(self.rows(self.main), list(range(100)))

    def test_a_client_attached_across_replace_sees_the_new_branch(self):
        stale = self.ref("branch", "ci")
        stale.sql("CREATE TABLE a(i INT); INSERT INTO a FROM range(1000); FROM a WHERE i > 5000")
        self.ref("branch", "ci", "--replace").sql("CREATE TABLE b(i INT); INSERT INTO b FROM range(5000, 6000)")
        with self.assertRaisesRegex(CommandError, "Table with name a does not exist"):
            stale.sql("INSERT INTO a VALUES (7)")
        self.assertEqual(stale.sql("SELECT count(*) FROM b WHERE i > 5000"), [(999,)])

    def test_restore_on_a_branch_leaves_main_and_its_files_alone(self):
        self.main.sql("DELETE FROM t")
        branch = self.ref("branch", "past")
        self.server.varve("restore", "--all", "--to=1", "--ref=past")
        self.assertEqual((self.rows(branch), self.rows(self.main)), (list(range(100)), []))
        self.server.varve("branch", "drop", "past")
        self.main.sql("CALL ducklake_cleanup_old_files('lake', cleanup_all => true)")
        self.assertEqual(self.rows(self.main, "t AT (VERSION => 1)"), list(range(100)))

    def test_the_lease_of_a_backup_keeps_the_files_of_its_refs(self):
        self.ref("tag", "q3")
        self.ref("branch", "load").sql("INSERT INTO t FROM range(100, 200)")
        self.main.sql("DROP TABLE t; CREATE TABLE t(i BIGINT); CHECKPOINT")
        self.server.varve("pin", "monday", "--for=7d")
        backup = self.server.folder / "backup"
        self.server.varve("checkpoint", "create", backup, "--hold=none")
        self.server.varve("tag", "drop", "q3")
        self.server.varve("branch", "drop", "load")
        self.main.sql("CHECKPOINT; CHECKPOINT")
        varve("checkpoint", "restore", backup, f"--to={self.server.catalog('restored')}")
        for ref, rows in ("q3", 100), ("load", 200):
            self.assertEqual(self.main.sql(
                f"ATTACH 'ducklake:postgres:{self.server.conninfo('restored@' + ref)}' AS {ref}_then; "
                f"SELECT count(DISTINCT i) FROM {ref}_then.t; DETACH {ref}_then"), [(rows,)])
        self.server.varve("unpin", "monday")
        self.main.sql("CHECKPOINT")
        self.assertEqual(self.server.files(), set())

    def write_randomly(self, shell, rows, rng):
        """One change of table t, also made to `rows`."""
        kind = rng.choice(["few", "many", "delete", "delete", "checkpoint", "flush"])
        if kind in ("few", "many"):
            first = rng.randrange(10**6)
            added = range(first, first + (3 if kind == "few" else 40))
            shell.sql(f"INSERT INTO t FROM range({added.start}, {added.stop})")
            rows.extend(added)
        elif kind == "delete":
            modulus, rest = rng.choice([3, 30]), rng.randrange(3)
            shell.sql(f"DELETE FROM t WHERE i % {modulus} = {rest}")
            rows[:] = [i for i in rows if i % modulus != rest]
        else:
            shell.sql("CHECKPOINT" if kind == "checkpoint" else "CALL ducklake_flush_inlined_data('lake')")

    def test_each_ref_reads_as_an_independent_copy(self):
        rng = random.Random(1)
        shells, rows = {"main": self.main}, {"main": list(range(100))}
        for step in range(100):
            if step % 10 == 5 and len(shells) < 5:
                name = ["a", "b", "tag", "c"][len(shells) - 1]
                shells[name], rows[name] = self.ref("tag" if name == "tag" else "branch", name), list(rows["main"])
            if step % 12 == 0:
                self.server.varve(rng.choice(["flush", "compact"]))
            if step % 40 == 39:
                self.server.varve("excise", "apply")
                self.server.stop(signal.SIGKILL)
                self.server.start()
                shells = {name: self.server.attach(f"lake@{name}") for name in shells}
                self.main = shells["main"]
            name = rng.choice(["main"] + [name for name in shells if name != "tag"])
            self.write_randomly(shells[name], rows[name], rng)
            for name, shell in shells.items():
                self.assertEqual(self.rows(shell), sorted(rows[name]), f"{name} after step {step}")
        for name in shells.keys() - {"main"}:
            self.server.varve("verify", "--files", f"--ref={name}")
            self.server.varve("tag" if name == "tag" else "branch", "drop", name)
        self.main.sql("CHECKPOINT; CHECKPOINT")
        self.assertEqual(self.rows(self.main), sorted(rows["main"]))
        self.assertEqual({str(path) for path in self.server.files()}, self.named_files())
        self.server.varve("verify", "--files")


if __name__ == "__main__":
    unittest.main()
