"""Rights on branches and tags, and notifications of their snapshots."""

import select
import unittest
import uuid

import psycopg2

from access_test import DENIED, SNAPSHOT, WRITE
from fixture import PASSWORD, LakeTest, varve

AS_CI = {"PGUSER": "ci", "PGPASSWORD": PASSWORD}
KEEPER_ROWS = "SELECT path FROM ducklake_delete_file"


def create_table(name):
    return f"""INSERT INTO ducklake_table SELECT next_catalog_id, '{uuid.uuid4()}', snapshot_id + 1, NULL, 0, '{name}',
                 '{name}/', true FROM ducklake_snapshot ORDER BY snapshot_id DESC LIMIT 1;
               INSERT INTO ducklake_column (column_id, begin_snapshot, table_id, column_order, column_name,
                 column_type, nulls_allowed) SELECT 1, begin_snapshot, table_id, 1, 'i', 'int32', true
                 FROM ducklake_table WHERE table_name = '{name}';
               {SNAPSHOT.replace("schema_version, next_catalog_id", "schema_version + 1, next_catalog_id + 1")}
               UPDATE ducklake_snapshot_changes SET changes_made = 'created_table:"main"."{name}"'
                 WHERE snapshot_id = (SELECT max(snapshot_id) FROM ducklake_snapshot);
               INSERT INTO ducklake_schema_versions SELECT snapshot_id, schema_version, next_catalog_id - 1
                 FROM ducklake_snapshot ORDER BY snapshot_id DESC LIMIT 1"""


class RefTest(LakeTest):
    def served(self):
        return f"--lakes={self.lake('lakes/lake').parent}"

    def setUp(self):
        super().setUp()
        self.server = self.serve(self.served(), "--default-role=none", "--catalog-only")
        self.admin(f"CREATE USER admin SUPERUSER PASSWORD '{PASSWORD}'; CREATE USER ci PASSWORD '{PASSWORD}'")
        for name in ("ci/1", "cj/2"):
            self.admin(f"CALL varve.create_branch('{name}')")

    def admin(self, text, ref="main"):
        rows = self.server.sql(text, lake=f"lake@{ref}")
        self.assertIsInstance(rows, list, text)
        return rows

    def ci(self, text, ref="main"):
        return self.server.sql(text, user="ci", lake=f"lake@{ref}")

    def assert_locked_out(self, *refs):
        for ref in refs:
            self.assertRaisesRegex(psycopg2.OperationalError, "permission denied", self.ci, "SELECT 1", ref)

    def tables(self, ref):
        return {name for name, in self.ci("SELECT table_name FROM current.ducklake_table", ref)}


class GrantTest(RefTest):
    def test_a_ci_user_reads_the_lake_and_writes_its_branches(self):
        self.admin("GRANT reader ON DATABASE lake TO ci")
        self.must("user", "grant", "ci", "--role=writer", "--lake=lake@ci/*", f"{self.server.flag}/lake",
                  environment={"PGUSER": "admin", "PGPASSWORD": PASSWORD})
        for words in (["create"], ["create", "--replace"], ["drop"]):
            self.must("branch", *words, "ci/a/b", f"{self.server.flag}/lake", environment=AS_CI)
        self.assertEqual(self.server.api("lake/create_branch", {"name": "ci/3"}, user="ci")[0], 200)
        self.assertEqual(self.server.api("lake/create_branch", {"name": "cj/3"}, user="ci")[0], 403)
        self.assertEqual(self.ci(WRITE, "ci/3"), [])
        for ref in ("main", "cj/2"):
            self.assertIn("customers", self.tables(ref))
            for text in (WRITE, SNAPSHOT, "CREATE SCHEMA other", "DROP SCHEMA public CASCADE",
                         "CREATE VIEW v AS SELECT 1"):
                self.assertEqual(self.ci(text, ref), DENIED, text)
        for call in ("create_branch('cj/2', replace => true)", "drop_branch('cj/2')", "create_tag('ci/tag')",
                     "undrop('sales.orders', ref => 'main')", "undrop('sales.orders', ref => 'cj/2')"):
            for ref in ("main", "ci/1"):
                self.assertEqual(self.ci(f"CALL varve.{call}", ref), DENIED, call)

    def test_a_pattern_never_matches_main(self):
        self.admin('GRANT admin ON DATABASE "lake@*" TO ci')
        self.assert_locked_out("main")
        self.assertRaises(psycopg2.OperationalError, self.server.sql, "SELECT 1", user="ci")
        self.assertEqual(self.ci(WRITE, "cj/2"), [])
        for call in ("create_branch('copy')", "create_tag('copy')", "branch_list()", "user_list()",
                     "undrop('sales.orders', ref => 'main', dry_run => true)"):
            self.assertEqual(self.ci(f"CALL varve.{call}", "ci/1"), DENIED, call)
        self.assertEqual(self.ci("CALL varve.pin('p')", "ci/1"), "55000")
        self.assertIsInstance(self.ci("CALL varve.drop_branch('cj/2')", "ci/1"), list)

    def test_a_grant_through_a_branch_applies_to_that_branch(self):
        self.admin("GRANT SELECT ON ALL TABLES IN SCHEMA public TO ci", "ci/1")
        self.assertIn("customers", self.tables("ci/1"))
        self.assert_locked_out("main", "cj/2")
        self.admin('GRANT CONNECT ON DATABASE "lake@cj/*" TO ci')
        self.assertEqual(self.ci("SELECT 1", "cj/2"), [(1,)])
        self.assert_locked_out("main")

    def test_revoking_on_the_lake_reaches_its_refs(self):
        self.admin('GRANT writer ON DATABASE "lake@ci/*" TO ci; GRANT reader ON DATABASE "lake@cj/*" TO ci')
        self.assertEqual(self.server.sql('REVOKE writer ON DATABASE "lake@ci/1" FROM ci'), "0A000")
        self.admin('REVOKE CONNECT ON DATABASE "lake@cj/*" FROM ci')
        self.assert_locked_out("cj/2")
        self.assertEqual(self.ci(WRITE, "ci/1"), [])
        self.admin("GRANT SELECT ON sales.customers TO ci", "cj/2")
        self.admin("REVOKE CONNECT ON DATABASE lake FROM ci")
        self.assert_locked_out("ci/1", "cj/2")


class SingleCatalogGrantTest(GrantTest):
    def served(self):
        return f"--catalog={self.lake()}"


class ConfinementTest(RefTest):
    def test_patterns_that_cannot_match_are_refused(self):
        for database in ("lake@", "lake@main", "*@ci", "@ci", "lake@ci/?", "lake@a@b"):
            for right in ("writer", "CONNECT"):
                self.assertEqual(self.server.sql(f'GRANT {right} ON DATABASE "{database}" TO ci'), "22023", database)
            body = {"name": "new", "password": "x", "role": "reader", "lake": database}
            self.assertEqual(self.server.api("lake/user_add", body)[0], 400, database)

    def test_a_grant_on_a_table_does_not_follow_its_id(self):
        self.server.leave_range_of_ids("ci/1")
        self.admin(create_table("of_main"))
        self.admin(create_table("of_branch"), "ci/1")
        last_id = "SELECT max(table_id) FROM current.ducklake_table"
        self.assertEqual(self.admin(last_id), self.admin(last_id, "ci/1"))
        self.admin("GRANT SELECT ON of_main, sales.customers TO ci")
        self.assertEqual(self.tables("ci/1"), {"customers"})
        self.admin("GRANT SELECT ON of_branch TO ci", "ci/1")
        self.admin("REVOKE SELECT ON of_main FROM ci")
        self.assertEqual((self.tables("main"), self.tables("ci/1")), ({"customers"}, {"customers", "of_branch"}))

    def test_merging_needs_the_right_to_write_main(self):
        self.admin('GRANT writer ON DATABASE "lake@ci/*" TO ci')
        self.assertEqual(self.ci(create_table("new"), "ci/1"), [])
        for call in ("branch_diff('ci/1')", "merge('ci/1', dry_run => true)", "merge('ci/1')"):
            self.assertEqual(self.ci(f"CALL varve.{call}", "ci/1"), DENIED, call)
        self.admin("GRANT reader ON DATABASE lake TO ci")
        self.assertIn("main.new", str(self.ci("SELECT * FROM varve.branch_diff('ci/1')")))
        for ref in ("main", "ci/1"):
            self.assertEqual(self.ci("CALL varve.merge('ci/1')", ref), DENIED)
        self.assertNotIn("new", self.tables("main"))
        self.admin("GRANT writer ON DATABASE lake TO ci")
        self.ci("CALL varve.merge('ci/1')")
        self.assertIn("new", self.tables("main"))

    def test_a_reader_of_main_merges_no_empty_snapshot(self):
        self.admin('GRANT reader ON DATABASE lake TO ci; GRANT writer ON DATABASE "lake@ci/*" TO ci')
        self.assertEqual(self.ci(SNAPSHOT, "ci/1"), [])
        self.assertEqual(self.ci("CALL varve.merge('ci/1')"), DENIED)

    def test_nobody_strands_a_branch_that_they_may_not_write(self):
        self.admin('GRANT reader ON DATABASE lake TO ci; GRANT writer ON DATABASE "lake@ci/*" TO ci;'
                   'GRANT MERGE ON DATABASE "lake@ci/*" TO ci')
        self.admin(create_table("a"), "cj/2")
        for child in "ci/child", "ci/other":
            self.admin(f"CALL varve.create_branch('{child}', source => 'cj/2')")
        self.admin(create_table("b"), "cj/2")
        self.admin("CALL varve.update_branch('cj/2', squash => true)")
        as_ci = f"{self.server.flag}/lake"
        for command in ["branch", "diff"], ["merge"]:
            done = varve(*command, "ci/child", as_ci, environment=AS_CI)
            self.assertIn("which you may not write", done.stdout + done.stderr)
        preview = varve("merge", "ci/other", "--dry-run", as_ci, environment=AS_CI | {"PGUSER": "admin"})
        self.assertIn("neither merged nor updated", preview.stderr)
        self.admin("CALL varve.merge('cj/2')")
        self.must("merge", "ci/child", as_ci, environment=AS_CI)
        self.assertLessEqual({"a", "b"}, self.tables("main"))

    def test_a_branch_is_no_way_around_table_rights(self):
        self.admin('GRANT SELECT ON sales.customers TO ci; GRANT writer ON DATABASE "lake@new" TO ci')
        self.assertEqual(self.ci("CALL varve.create_branch('new')"), DENIED)
        for text in ("TABLE varve.refs", KEEPER_ROWS, "COPY (SELECT varve.command('ls', 'tables')) TO STDOUT"):
            self.assertEqual(self.ci(text, "ci/1"), DENIED, text)

    def test_nothing_is_learned_of_other_refs(self):
        self.admin('GRANT maintainer ON DATABASE "lake@ci/*" TO ci')
        self.admin("CALL varve.drop_branch('ci/1')")
        self.admin("CALL varve.create_branch('ci/late')")
        self.assertEqual(self.ci("SELECT name FROM varve.refs", "ci/late"), [("ci/late",)])
        self.assertEqual(self.ci("TABLE varve.audit", "ci/late"), [])
        for user, is_told in (("admin", True), ("ci", False)):
            with self.assertRaisesRegex(psycopg2.OperationalError, "no branch or tag") as refused:
                self.server.sql("SELECT 1", user=user, lake="lake@ci/2")
            errors = [refused.exception]
            with self.server.cursor(user=user, lake="lake@ci/late") as cursor:
                for call in ("drop_branch('ci/2')", "undrop('sales.orders', ref => 'ci/2')"):
                    with self.assertRaisesRegex(psycopg2.Error, "no branch or tag") as refused:
                        cursor.execute(f"CALL varve.{call}")
                    errors.append(refused.exception)
            self.assertEqual(["cj/2" in str(error) for error in errors], [is_told] * 3)

    def test_keeper_rows_need_the_right_to_read_main(self):
        self.admin("CALL varve.adopt(allow_missing_files => true)")
        self.admin('GRANT writer ON DATABASE "lake@ci/*" TO ci')
        self.assertEqual(self.ci(KEEPER_ROWS, "ci/1"), DENIED)
        self.assertIsInstance(self.ci("TABLE ducklake_delete_file", "ci/1"), list)
        self.admin("GRANT SELECT ON ALL TABLES IN SCHEMA public TO ci")
        self.assertEqual(self.ci(KEEPER_ROWS, "ci/1"), self.admin(KEEPER_ROWS, "ci/1"))

    def test_commands_stay_on_the_ref_of_the_connection(self):
        self.admin('GRANT writer ON DATABASE "lake@ci/*" TO ci')
        self.admin(create_table("secret"))
        server = f"{self.server.flag}/lake@ci/1"
        self.assertRegex(self.must("ls", "tables", server, environment=AS_CI), "(?s)^(?!.*secret).*customers")
        for words in ("ls tables --ref=main", "ls tables --ref=", "audit", "stats", "doctor", "metrics", "pins",
                      "branch list", "gc plan --keep-last=1"):
            constants = ", ".join(f"'{word}'" for word in words.split())
            with self.server.cursor(user="ci", lake="lake@ci/1") as cursor, open(self.folder / "out", "w+") as out:
                try:
                    cursor.copy_expert(f"COPY (SELECT varve.command({constants})) TO STDOUT", out)
                    said = "".join(cursor.connection.notices)
                except psycopg2.Error as error:
                    said = str(error)
                self.assertEqual(out.tell(), 0, words)
                self.assertIn("--ref" if "--ref" in words else "applies to the whole lake", said, words)

    def test_sessions_count_by_the_rights_on_their_ref(self):
        self.admin(f'GRANT admin ON DATABASE "lake@ci/*" TO ci; CREATE USER ben PASSWORD \'{PASSWORD}\';'
                   "GRANT reader TO ben")
        with self.server.cursor(user="ben") as on_main, self.server.cursor(user="ben", lake="lake@ci/1") as on_branch:
            for cursor in (on_main, on_branch):
                cursor.execute("SELECT 7")
            seen = "SELECT datname, query FROM pg_stat_activity WHERE usename = 'ben' ORDER BY 1"
            ending = f"SELECT pg_terminate_backend({on_main.connection.get_backend_pid()})"
            self.assertEqual(self.ci(seen, "ci/1"), [("lake@ci/1", "SELECT 7")])
            self.assertEqual(self.ci(ending, "ci/1"), [(False,)])
            self.admin("GRANT reader ON DATABASE lake TO ci")
            self.assertEqual(self.ci(seen, "ci/1"), [("lake", "<insufficient privilege>"), ("lake@ci/1", "SELECT 7")])
            self.assertEqual(self.ci(ending, "ci/1"), DENIED)


class NewsTest(RefTest):
    def listen(self, ref, server=None):
        cursor = self.enterContext((server or self.server).cursor(lake=f"lake@{ref}"))
        cursor.execute("LISTEN varve_snapshots")
        return cursor.connection

    def commit(self, ref):
        return self.admin(f"{SNAPSHOT} SELECT max(snapshot_id) FROM ducklake_snapshot", ref)[0][0]

    def assert_hears(self, connection, snapshots):
        while len(connection.notifies) < len(snapshots):
            self.assertTrue(select.select([connection], [], [], 60)[0], connection.notifies)
            connection.poll()
        self.assertEqual([int(note.payload) for note in connection.notifies], snapshots)
        connection.notifies.clear()

    def test_each_listener_hears_its_own_ref(self):
        self.commit("ci/1")  # before anybody listens
        listeners = {ref: self.listen(ref) for ref in ("main", "ci/1", "cj/2")}
        made = {ref: [] for ref in listeners}
        for ref in ("ci/1", "main", "ci/1", "main", "main", "cj/2", "ci/1", "main"):
            made[ref].append(self.commit(ref))
        for ref, listener in listeners.items():
            self.assert_hears(listener, made[ref])
        self.admin("CALL varve.create_branch('ci/1', replace => true)")
        self.assert_hears(listeners["ci/1"], [self.commit("ci/1")])

    def test_main_hears_of_a_merge(self):
        listener = self.listen("main")
        self.admin(create_table("a"), "ci/1")
        self.admin(create_table("b"), "ci/1")
        last = self.commit("main")
        self.admin("CALL varve.merge('ci/1')")
        self.assert_hears(listener, [last, last + 1, last + 2])

    def test_a_follower_tells_of_a_branch(self):
        self.server.kill()
        store = f"--store=file:{self.folder}/store"
        self.server = self.serve(f"--catalog={self.lake()}", store)
        self.admin("CALL varve.create_branch('load')")
        listener = self.listen("load", self.serve(f"--catalog={self.folder}/follower", store, "--follow"))
        self.assert_hears(listener, [self.commit("load"), self.commit("load")])


class ReportTest(LakeTest):
    def test_export_stats_and_metrics_tell_of_refs(self):
        catalog = f"--catalog={self.lake()}"
        self.assertNotIn("branches", varve("export", catalog, f"--to=csv:{self.folder}/a").stderr)
        self.must("tag", "create", "q3", catalog)
        self.assertIn("would delete their files", varve("export", catalog, f"--to=csv:{self.folder}/b").stderr)
        self.assertIn("branches and tags: 1", self.must("stats", catalog))
        self.assertIn("\nvarve_refs 1\n", self.must("metrics", catalog))


if __name__ == "__main__":
    unittest.main()
