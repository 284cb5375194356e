"""Branches and tags by command, SQL and HTTP: names, lifetimes, and what they refuse."""

import time
import unittest

import psycopg2

from fixture import LakeTest, varve

HEAD = 93  # of the sample lake
BAD_NAMES = ["main", "MAIN", "a b", "a@b", "/a", ".a", "<b>", "é", "x" * 201, "a/", "a//b", "a/../b", "a."]


class RefsTest(LakeTest):
    def setUp(self):
        super().setUp()
        self.catalog = self.lake("lakes/lake")
        self.flag = f"--catalog={self.catalog}"

    def start(self):
        self.server = self.serve(f"--lakes={self.catalog.parent}")

    def refs(self):
        return self.server.sql("SELECT name, kind, snapshot FROM varve.refs ORDER BY name")

    def head(self, lake="lake"):
        return self.server.sql("SELECT max(snapshot_id) FROM ducklake_snapshot", lake=lake)[0][0]

    def refused(self, code, message, *words):
        done = varve(*words)
        self.assertEqual(done.returncode, code, done)
        self.assertRegex(done.stderr, message)

    def test_each_route_creates_changes_merges_and_drops(self):
        self.start()

        def command(operation, name, _):
            self.must(*operation.split("_"), name, self.server.flag)

        def sql(_, name, alias):
            self.assertIsInstance(self.server.sql(f"SELECT * FROM varve.{alias}('{name}')"), list)

        def wrapped(_, name, alias):  # as DuckDB's postgres_query sends it
            with self.server.cursor() as cursor, open(self.folder / "rows", "wb") as rows:
                cursor.execute("BEGIN TRANSACTION ISOLATION LEVEL REPEATABLE READ")
                cursor.copy_expert(f"COPY (SELECT * FROM (SELECT * FROM varve.{alias}('{name}')) AS __unnamed_subquery)"
                                   " TO STDOUT (FORMAT binary)", rows)
                cursor.execute("COMMIT")

        def http(_, name, alias):
            self.assertEqual(self.server.api(f"lake/{alias}", {"name": name})[0], 200)

        for head, route in enumerate([command, sql, wrapped, http], HEAD):
            with self.subTest(route.__name__):
                route("branch_create", "ci/1", "create_branch")
                route("branch_create", "load", "create_branch")
                route("tag_create", "q3", "create_tag")
                self.assertEqual(self.refs(), [("ci/1", "branch", head), ("load", "branch", head), ("q3", "tag", head)])
                other_state = HEAD if (head - HEAD) % 2 else 90
                self.must("restore", "sales.customers", f"--to={other_state}", "--ref=load", "--metadata-only",
                          self.flag)
                self.assertEqual((self.head(), self.head("lake@load")), (head, head + 1))
                route("branch_diff", "load", "branch_diff")
                route("merge", "load", "merge")
                self.assertEqual((self.head(), self.head("lake@ci/1"), self.head("lake@q3")), (head + 1, head, head))
                route("branch_drop", "ci/1", "drop_branch")
                route("tag_drop", "q3", "drop_tag")
                self.assertEqual(self.refs(), [])
        merges = self.server.api("lake/merges")[1]
        self.assertEqual([(merge["object"], merge["last_snapshot"]) for merge in merges],
                         [("load", HEAD + n) for n in (4, 3, 2, 1)])

    def test_bad_names_are_refused(self):
        self.start()
        for name in BAD_NAMES:
            self.refused(2, "name", "branch", "create", name, self.flag)
            self.assertEqual(self.server.sql(f"CALL varve.create_tag('{name}')"), "22023", name)
            self.assertEqual(self.server.api("lake/branch_create", {"name": name})[0], 400, name)
        self.assertEqual(self.refs(), [])

    def test_branches_and_tags_share_their_names(self):
        self.must("branch", "create", "b", self.flag)
        self.must("tag", "create", "t", "--at=60", self.flag)
        self.refused(9, "--replace", "branch", "create", "b", self.flag)
        self.refused(9, "tag 't' exists", "branch", "create", "t", "--replace", self.flag)
        self.refused(11, "is a tag", "branch", "drop", "t", self.flag)
        self.refused(4, "no branch or tag 'c'", "branch", "drop", "c", self.flag)
        self.refused(4, "999", "tag", "create", "t", "--at=999", "--replace", self.flag)
        self.refused(4, "999", "branch", "create", "old", "--at=999", self.flag)
        self.start()
        self.assertEqual(self.refs(), [("b", "branch", HEAD), ("t", "tag", 60)])
        self.assertEqual(self.server.api("lake/create_branch", {"name": "b"})[0], 409)

    def test_a_clone_of_a_ref_is_whole(self):
        self.must("branch", "create", "b", self.flag)
        self.must("undrop", "gone.t", "--ref=b", self.flag)
        self.must("clone", self.folder / "clone", "--ref=b", self.flag)
        self.assertEqual(self.listed("log", "id", self.folder / "clone")[0], HEAD + 1)
        self.must("tag", "create", "t", "--at=60", self.flag)
        self.must("clone", self.folder / "old", "--ref=t", self.flag)
        self.assertEqual(self.listed("log", "id", self.folder / "old")[0], 60)
        self.must("verify", f"--catalog={self.folder / 'old'}")

    def test_http_finds_a_ref_with_slashes(self):
        self.start()
        for name, snapshot in [("ci", 20), ("ci/pr-1", 30), ("ci/tables", 40)]:
            self.server.sql(f"CALL varve.create_tag('{name}', snapshot => {snapshot})")
        for path, snapshot in [("@ci", 20), ("@ci/pr-1", 30), ("%40ci%2Fpr-1/", 30), ("@ci/tables/", 40),
                               ("@main", HEAD)]:
            self.assertEqual(self.server.api(f"lake{path}")[1]["last_snapshot"], snapshot, path)
        for path, snapshot in [("@ci/tables", 20), ("@ci/pr-1/tables", 30), ("@ci/tables/tables", 40)]:
            self.assertEqual(self.server.api(f"lake{path}")[1]["snapshot"], snapshot, path)
        self.assertEqual(self.server.api("lake@ci/timeline")[1]["moments"][-1]["id"], 20)
        self.assertEqual(self.server.api("lake@ci/snapshots")[1][0]["id"], 20)
        for path in ("lake@ci/pr-2/tables", "lake@/tables", "other@ci/tables", "lake@ci/tables?at=21"):
            self.assertEqual(self.server.api(path)[0], 404, path)

    def test_a_ref_ends_with_its_lifetime(self):
        self.start()
        for lifetime in ("0s", "soon", "999w"):
            self.refused(2, "lifetime|--for", "branch", "create", "b", f"--for={lifetime}", self.flag)
        self.server.sql("CALL varve.create_branch('short', lifetime => '1s');"
                        "CALL varve.create_tag('brief', lifetime => '1s');"
                        "CALL varve.create_branch('long', lifetime => '1d')")
        while len(self.refs()) > 1:
            time.sleep(0.1)
        self.assertEqual(self.refs(), [("long", "branch", HEAD)])
        self.assertRaisesRegex(psycopg2.OperationalError, "no branch or tag 'short'", self.head, "lake@short")

    def test_main_keeps_what_its_refs_stand_on(self):
        self.start()
        self.must("undrop", "gone.t", self.flag)
        self.must("branch", "create", "b", self.flag)
        commands = [("retract", HEAD + 1), ["relocate", "/moved/", "--skip-check"], ("migrate", "--to=1.1")]
        for command in commands:
            self.refused(11, "branch 'b'", *command, self.flag)
        self.assertEqual(self.server.api("lake/relocate", {"data_path": "/moved/"})[0], 409)
        for statement in ("DROP SCHEMA public CASCADE", "DROP TABLE ducklake_snapshot",
                          "UPDATE ducklake_metadata SET value = '1.1' WHERE key = 'version'"):
            with self.server.cursor() as cursor:
                self.assertRaisesRegex(psycopg2.Error, "branch 'b'", cursor.execute, statement)
        self.assertEqual((self.head(), self.head("lake@b")), (HEAD + 1, HEAD + 1))
        self.must("branch", "drop", "b", self.flag)
        for command in commands:
            self.must(*command, self.flag)

    def test_operations_of_the_lake_are_refused_on_a_ref(self):
        self.start()
        self.server.sql("CALL varve.restore('sales.customers', to_snapshot => 90, metadata_only => true);"
                        "CALL varve.create_branch('ci/1'); CALL varve.create_tag('t')")
        for command in ("pin p", "gc apply --keep-last=1", "excise apply", "expire 40", "heal", "flush", "compact",
                        "migrate --to=1.1", "relocate /moved/"):
            self.refused(11, "on branch 'ci/1'", *command.split(), f"{self.server.flag}/lake@ci/1")
        self.refused(8, "applies to the whole lake", "stats", f"{self.server.flag}/lake@ci/1")
        self.assertEqual(self.server.sql("CALL varve.pin('p')", lake="lake@ci/1"), "55000")
        self.assertEqual(self.server.api("lake@ci/1/pin", {"name": "p"})[0], 409)
        self.refused(11, "older than branch 'ci/1'", "retract", HEAD + 1, "--ref=ci/1", self.flag)
        self.refused(11, "read-only", "undrop", "gone.t", "--ref=t", self.flag)
        self.assertEqual(self.server.api("lake@t/undrop", {"name": "gone.t"})[0], 409)
        self.assertEqual(self.server.sql("DELETE FROM ducklake_tag", lake="lake@t"), "25006")
        self.assertEqual(self.server.api("lake@ci/1/undrop", {"name": "gone.t"})[0], 200)
        self.assertEqual([self.head(lake) for lake in ("lake", "lake@t", "lake@ci/1")], [HEAD + 1, HEAD + 1, HEAD + 2])
        self.assertEqual(self.server.sql("SELECT name FROM varve.pins"), [])

    def test_another_metadata_schema_is_out_of_reach(self):
        other = self.lake("lakes/lake/schemas/1.other")
        self.start()
        self.server.sql("CALL varve.create_branch('b')")
        for statement in ("SELECT * FROM other.ducklake_table", "DELETE FROM other.ducklake_tag",
                          "DROP SCHEMA other CASCADE", "CREATE SCHEMA third",
                          "CALL varve.undrop('gone.t', metadata_schema => 'other')"):
            self.assertIn(self.server.sql(statement, lake="lake@b"), ("42P01", "3F000", "55000"), statement)
        self.assertEqual(self.server.api("lake@b/undrop", {"name": "gone.t", "metadata_schema": "other"})[0], 404)
        self.assertEqual(self.listed("audit", "action", other), [])
        self.server.sql("CALL varve.create_branch('c', metadata_schema => 'other')")
        self.assertEqual(self.server.sql("SELECT max(snapshot_id) FROM other.ducklake_snapshot", lake="lake@c"),
                         [(HEAD,)])
        self.assertEqual(self.server.sql("SELECT * FROM public.ducklake_table", lake="lake@c"), "42P01")

    def test_the_page_lists_the_refs_that_a_user_may_open(self):
        self.start()
        self.server.sql("CALL varve.create_branch('ci/1'); CALL varve.create_branch('secret');"
                        "CREATE USER admin SUPERUSER PASSWORD 'secret'")
        self.server.sql("""CREATE USER ci PASSWORD 'secret'; GRANT writer ON DATABASE "lake@ci/*" TO ci""")
        self.assertEqual(self.server.api("lake@ci/1", user="ci")[1]["refs"], [{"name": "ci/1", "kind": "branch"}])
        self.assertEqual([ref["name"] for ref in self.server.api("lake@ci/1/refs", user="ci")[1]], ["ci/1"])
        for path in ("lake/merges", "lake@secret/tables", "lake@unknown/tables"):
            self.assertEqual(self.server.api(path, user="ci")[0], 403, path)
        self.assertEqual(self.server.api("lake@ci/1/branch_diff", {"name": "secret"}, user="ci")[0], 403)


if __name__ == "__main__":
    unittest.main()
