"""Merges that follow rows by their ids, and the other ways to and from main, with real Parquet files."""

import os
import signal
import unittest
from unittest import mock

import psycopg2
from fixture import PASSWORD, varve
from maintenance_test import MaintenanceTest
from operated import wait
from past_test import QUEUE


class BranchTest(MaintenanceTest):
    """Main has the rows 0 to 39 in two files, and 40 to 42 inlined. The branch `b` starts there."""

    def setUp(self):
        super().setUp()
        self.insert_files(2, 20)
        self.do("insert", 3, inlined=True)
        self.run_varve("branch", "create", "b")

    @property
    def branch(self):
        return self.client.on("b")

    def run_varve(self, *arguments):
        return self.must(*arguments, self.flag)

    def refusal(self, *arguments):
        done = varve(*arguments, self.flag)
        self.assertNotEqual(done.returncode, 0, done)
        return done.stderr

    def missing(self, client=None, snapshot=None):
        return sorted(set(range(43)) - set((client or self.client).read(snapshot)))

    def assert_merges(self, steps, *flags):
        """`steps` has the rows that are missing at each new snapshot."""
        first = self.client.head() + 1
        self.run_varve("merge", "b", *flags)
        self.assertEqual([self.missing(snapshot=s) for s in range(first, self.client.head() + 1)], steps)
        self.assert_sound()

    def assert_sound(self):
        """The past is as it was, and a clean-up leaves the files that are needed, and no others."""
        self.rows[self.client.head()] = self.client.read()
        # After a crash, the server holds files until it has checked its last commits.
        wait(lambda: self.client.clean_up() or not self.unreferenced_files(), "the deletion of unneeded files")
        self.assert_whole()

    def crash_at(self, failpoint, *arguments):
        self.server.kill()
        with mock.patch.dict(os.environ, VARVE_FAILPOINT=failpoint):
            self.start(self.client.contents)
        wait(lambda: varve(*arguments, self.server.flag + "/lake").returncode != 0, "the crash")
        self.assertEqual(self.server.process.wait(), -signal.SIGKILL)
        self.start(self.client.contents)


class MergeByRowsTest(BranchTest):
    def test_deletes_follow_their_rows_through_a_fold(self):
        self.branch.delete([1, 41])
        self.branch.delete(range(20, 35))
        self.do("delete", [2])
        self.assertEqual(self.apply(), ["fold"])
        self.assert_merges([[1, 2, 41], [1, 2, *range(20, 35), 41]])

    def test_deletes_of_other_rows_of_a_file_combine(self):
        self.branch.delete([1], "puffin")
        self.do("delete", [2], "puffin")
        self.assert_merges([[1, 2]])

    def test_the_same_row_conflicts_also_after_a_fold(self):
        self.branch.delete([1, 5, 41])
        self.do("delete", [5, 41], "inlined")
        for _ in range(2):
            self.assertIn("the same 2 rows, the first with rowid 5", self.refusal("merge", "b"))
            self.apply()
        self.assertEqual(self.missing(self.branch), [1, 5, 41])

    def test_maintenance_on_the_branch_is_no_conflict(self):
        for step, *arguments in ("delete", [1], "inlined"), ("delete", [41]), ("flush",):
            getattr(self.branch, step)(*arguments)
        self.do("delete", [2, 42])
        self.assert_merges([[1, 2, 42], [1, 2, 41, 42], [1, 2, 41, 42]])

    def test_a_change_that_was_taken_back_does_not_count(self):
        fork = self.client.head()
        self.branch.delete([1, 40])
        self.run_varve("restore", "t", f"--to={fork}", "--ref=b")
        self.do("delete", [1, 40])
        self.assert_merges([[1, 40]] * 2)

    def test_an_option_conflicts_only_with_another_value(self):
        option = "INSERT INTO ducklake_metadata VALUES ('auto_compact', '{}', NULL, NULL)".format
        self.run_varve("branch", "create", "other")
        for client, value in (self.branch, "false"), (self.client.on("other"), "true"), (self.client, "false"):
            client.query(option(value))
        self.assertIn("set on both sides", self.refusal("merge", "other"))
        self.run_varve("merge", "b")
        self.assertEqual(self.client.query("SELECT value FROM ducklake_metadata WHERE key = 'auto_compact'"),
                         [("false",)])

    def test_a_server_that_may_not_write_inlines_the_deletes(self):
        self.restart_with()
        self.branch.delete(range(15))
        self.do("delete", [19])
        self.assert_merges([[*range(15), 19]])

    def test_a_server_that_may_neither_write_nor_inline_names_the_flag(self):
        self.restart_with("--forbid-new-files")
        self.set_option("data_inlining_row_limit", "0")
        self.run_varve("branch", "update", "b")
        self.branch.delete([1])
        self.do("delete", [19])
        self.assertIn("--forbid-new-files", self.refusal("merge", "b"))


class SquashTest(BranchTest):
    def test_no_file_of_main_has_a_row_that_the_branch_has_removed(self):
        self.branch.insert(20)
        self.branch.insert(2, inlined=True)
        self.branch.delete([1, 43, 64])
        self.assert_merges([[1]], "--squash")
        stored = [value for name, in self.client.query("SELECT path FROM ducklake_data_file WHERE begin_snapshot > 0")
                  for value, _ in self.client.open(name)]
        stored += [value for value, in self.client.query(f"SELECT i FROM {self.client.inlined_tables()[-1]}")]
        self.assertEqual(sorted(stored), sorted(set(range(65)) - {43, 64}))


class SelectionTest(BranchTest):
    def setUp(self):
        super().setUp()
        self.branch.insert(20)
        self.branch.delete([1])
        self.branch.create_table("kept")
        self.do("delete", [1])

    def tables(self, client):
        return sorted(name for name, in client.query("SELECT table_name FROM current.ducklake_table"))

    def test_the_rest_is_merged_without_the_conflict(self):
        self.assertIn("--exclude=NAME", self.refusal("merge", "b"))
        self.assertIn("nothing that is called 'typo'", self.refusal("merge", "b", "--exclude=t,typo"))
        self.assert_merges([[1]] * 3, "--only=main.kept")
        self.assertEqual((self.tables(self.client), len(self.client.read())), (["kept", "t"], 42))
        # A client that the merge has overtaken parses this list.
        (joined,), = self.client.query("SELECT string_agg(changes_made, ',') FROM ducklake_snapshot_changes")
        self.assertNotIn("", joined.split(","))

    def test_an_update_keeps_the_other_work(self):
        self.assertIn("cannot update branch 'b'", self.refusal("branch", "update", "b"))
        self.assertEqual(self.client.query("SELECT name FROM varve.refs"), [("b",)])
        self.run_varve("branch", "update", "b", "--exclude=t")
        self.assertEqual((self.tables(self.branch), self.branch.read()), (["kept", "t"], self.client.read()))
        self.assert_merges([[1]] * 3, "--ff-only")


class UpdateTest(BranchTest):
    def setUp(self):
        super().setUp()
        self.branch.delete([1, 41])
        self.do("delete", [2])
        self.apply()

    def test_the_branch_has_both_changes_and_other_numbers(self):
        audited = self.branch.head()
        self.run_varve("branch", "update", "b")
        self.assertEqual((self.missing(self.branch), self.missing()), ([1, 2, 41], [2]))
        self.assertIn("not the expected", self.refusal("merge", "b", f"--expect={audited}"))
        self.assertIn("up to date", varve("branch", "update", "b", self.flag).stderr)
        self.assert_merges([[1, 2, 41]], "--ff-only")

    def test_a_crash_leaves_the_branch_as_it_was(self):
        self.crash_at("update/merged", "branch", "update", "b")
        self.assertEqual(self.missing(self.branch), [1, 41])
        self.run_varve("branch", "update", "b")
        self.assertEqual(self.client.query("SELECT name FROM varve.refs"), [("b",)])
        self.assert_merges([[1, 2, 41]])


class UnmergeTest(BranchTest):
    def setUp(self):
        super().setUp()
        self.branch.insert(12)
        self.branch.delete([1, 41])
        self.branch.create_table("made")
        self.run_varve("merge", "b")

    def assert_undone(self, rows):
        self.assertEqual(self.client.read(), rows)
        self.assertEqual(self.client.query("SELECT table_name FROM current.ducklake_table"), [("t",)])
        self.assertIn("nothing to undo", self.run_varve("unmerge", "b"))
        self.assertIn("the merge was undone", self.refusal("merge", "b"))
        self.assert_sound()

    def test_the_last_commit(self):
        self.run_varve("unmerge", "b")
        self.assert_undone(list(range(43)))

    def test_later_commits_and_maintenance_stay(self):
        self.do("insert", 2)
        self.do("delete", [2])
        self.apply()
        self.run_varve("unmerge", "b")
        self.assert_undone([0, 1, *range(3, 43), 55, 56])

    def test_a_merged_row_that_was_deleted_since_stays_deleted(self):
        self.do("delete", [50])
        self.run_varve("unmerge", "b")
        self.assert_undone(list(range(43)))

    def test_a_crash_leaves_only_orphans(self):
        head, scheduled = self.do("delete", [2]), set(self.unreferenced_files())
        self.crash_at("unmerge/reverted", "unmerge", "b")
        self.assertEqual(self.client.head(), head)
        for orphan in set(self.unreferenced_files()) - scheduled:
            (self.client.folder / orphan).unlink()
        self.run_varve("unmerge", "b")
        self.assert_undone([0, 1, *range(3, 43)])

    def test_rows_only(self):
        self.run_varve("unmerge", "b", "--rows-only")
        self.assertEqual(self.client.read(), list(range(43)))
        self.assertEqual(len(self.client.query("SELECT 1 FROM current.ducklake_table")), 2)


class DerivedRefTest(BranchTest):
    def format(self):
        return (self.folder / "lakes/lake/VARVE").read_text().split()[-1]

    def test_a_tag_of_a_branch_outlives_it(self):
        self.branch.insert(12)
        rows, first = self.branch.read(), self.branch.head()
        self.branch.delete([1])
        self.do("delete", [2])
        self.branch.query(f"CALL varve.create_tag('audited', snapshot => {first})")
        self.run_varve("branch", "drop", "b")
        self.apply()
        self.client.clean_up()
        self.restart()
        self.assertEqual((self.client.on("audited").read(), self.format()), (rows, "3"))
        self.run_varve("verify", "--files", "--ref=audited")
        self.run_varve("tag", "drop", "audited")
        wait(lambda: self.format() == "1", "the return to format 1")
        self.assert_sound()

    def test_a_parent_goes_on_after_its_child_has_merged(self):
        self.branch.delete([1])
        self.run_varve("branch", "create", "child", "--from=b")
        self.client.on("child").delete([30])
        self.branch.delete([2])
        self.do("delete", [40])
        self.run_varve("merge", "child")
        self.assertEqual(self.missing(), [1, 30, 40])
        self.run_varve("merge", "b")
        self.assertEqual(self.missing(), [1, 2, 30, 40])

    def test_a_branch_of_the_past_is_writable_and_merged(self):
        self.run_varve("branch", "create", "past", "--at=2")
        past = self.client.on("past")
        past.delete([1])
        self.assertEqual(past.read(), [0, *range(2, 20)])
        self.run_varve("merge", "past")
        self.assertEqual(self.missing(), [1])
        self.run_varve("branch", "drop", "b")
        self.assert_sound()

    def test_a_clone_of_a_branch_makes_its_tag(self):
        self.branch.insert(12)
        self.run_varve("clone", str(self.folder / "copy"), "--ref=b")
        self.run_varve("branch", "drop", "b")
        self.client.clean_up()
        self.must("verify", "--files", f"--catalog={self.folder / 'copy'}")


class IdentityTest(BranchTest):
    def test_expect_never_matches_a_replaced_branch(self):
        self.branch.delete([1])
        audited = self.branch.head()
        self.run_varve("branch", "create", "b", "--replace")
        self.branch.delete([2])
        self.assertIn("not the expected", self.refusal("merge", "b", f"--expect={audited}"))
        self.assert_merges([[2]], f"--expect={self.branch.head()}")

    def test_expect_covers_options(self):
        self.branch.delete([1])
        (state,), = self.client.query("SELECT state FROM varve.branch_diff('b', strict => false)")
        self.branch.query("INSERT INTO ducklake_metadata VALUES ('auto_compact', 'false', NULL, NULL)")
        self.assertIn("auto_compact was set after", self.refusal("merge", "b", f"--expect={self.branch.head()}"))
        self.assertIn("not the expected", self.refusal("merge", "b", f"--expect-state={state}"))
        (state,), = self.client.query("SELECT DISTINCT state FROM varve.branch_diff('b', strict => false)")
        self.run_varve("merge", "b", f"--expect-state={state}")
        self.assertEqual(self.client.query("SELECT value FROM ducklake_metadata WHERE key = 'auto_compact'"),
                         [("false",)])

    def test_a_connection_with_an_id_never_reaches_another_branch(self):
        (number,), = self.client.query("SELECT id FROM varve.refs")
        with self.server.cursor(lake=f"lake@b~{number}") as old:
            old.execute(QUEUE)
            self.run_varve("branch", "create", "b", "--replace")
            self.branch.delete([1])
            self.assertRaisesRegex(psycopg2.Error, "attach again", old.execute, QUEUE)
        self.assertRaisesRegex(psycopg2.Error, "has been replaced", self.client.on(f"b~{number}").head)

    def test_neither_do_its_operations(self):
        (number,), = self.client.query("SELECT id FROM varve.refs")
        with self.server.cursor(lake=f"lake@b~{number}") as old:
            self.run_varve("branch", "create", "b", "--replace")
            self.branch.delete([1])
            for call in ("merge('b')", "branch_diff('b')", "branch_update('b')", "branch_drop('b')",
                         "branch_extend('b', forever => true)", "tag_create('of-b')"):
                self.assertRaisesRegex(psycopg2.Error, "has been replaced", old.execute, f"CALL varve.{call}")
            self.run_varve("merge", "b")
            self.assertRaisesRegex(psycopg2.Error, "no branch", old.execute, "CALL varve.merge('b')")

    def test_the_id_and_the_state_that_release_0_4_showed_are_accepted(self):
        self.branch.delete([1])
        (fork,), = self.client.query("SELECT id - (extract(epoch FROM created) * 1000000)::bigint FROM varve.refs")
        self.assertLess(fork, 100)
        self.assertEqual(self.client.on(f"b~{fork}").head(), self.branch.head())
        (state,), = self.client.query("SELECT state FROM varve.branch_diff('b', strict => false)")
        self.run_varve("merge", "b", f"--expect-state={fork}.{state.split('.')[1]}")

    def test_a_lifetime_is_extended_and_removed(self):
        hours = "SELECT ceil(extract(epoch FROM expires - now()) / 3600)::int FROM varve.refs"
        for flag, left in ("--for=1h", 1), ("--for=2d", 48), ("--forever", None):
            self.run_varve("branch", "extend", "b", flag)
            self.assertEqual(self.client.query(hours), [(left,)])
        self.assertIn("either --for", self.refusal("branch", "extend", "b"))

    def test_the_diff_names_the_changed_columns(self):
        self.branch.alter()
        self.assertEqual(self.client.query("SELECT columns FROM varve.branch_diff('b', strict => false)"),
                         [("added c2",)])


class ProtectedMainTest(BranchTest):
    def test_a_loader_reaches_main_only_through_its_branches(self):
        self.client.query(f"CREATE USER admin SUPERUSER PASSWORD '{PASSWORD}'")
        self.client.query(f"CREATE USER etl PASSWORD '{PASSWORD}'; GRANT reader ON DATABASE lake TO etl;"
                          "GRANT ALL ON DATABASE lake TO etl; REVOKE CREATE ON DATABASE lake FROM etl;"
                          'GRANT writer ON DATABASE "lake@*" TO etl')
        etl = self.client.on(user="etl")
        etl.query("CALL varve.create_branch('load/1')")
        for name in "load/1", "b":
            self.client.on(name, user="etl").delete([1])
        merge = "CALL varve.merge('{}', strict => false)".format
        self.assertRaisesRegex(psycopg2.Error, "permission denied", etl.query, merge("load/1"))
        self.client.query('GRANT MERGE ON DATABASE "lake@load/*" TO etl')
        self.assertRaisesRegex(psycopg2.Error, "permission denied", etl.query, merge("b"))
        self.assertRaisesRegex(psycopg2.Error, "permission denied", etl.delete, [2])
        etl.query(merge("load/1"))
        self.assertEqual(self.missing(), [1])
        etl.query("CALL varve.unmerge('load/1')")
        self.assertEqual(self.missing(), [])


if __name__ == "__main__":
    unittest.main()
