"""What PUBLIC is granted, and how psql lists users and grants."""

import os
import subprocess
import unittest

import psycopg2

from fixture import PASSWORD, LakeTest

DEFAULT = "ALTER DEFAULT PRIVILEGES IN SCHEMA public {} SELECT ON TABLES {} PUBLIC"
GRANT_DEFAULT, REVOKE_DEFAULT = DEFAULT.format("GRANT", "TO"), DEFAULT.format("REVOKE", "FROM")
TABLES = "SELECT table_name FROM current.ducklake_table"
LOCKED_OUT = "locked out"


class GrantsTest(LakeTest):
    def setUp(self):
        super().setUp()
        self.flags = f"--lakes={self.lake('lakes/lake').parent}", "--default-role=none"
        self.server = self.serve(*self.flags)

    def admin(self, text, **login):
        """Returns the warnings."""
        with self.server.cursor(**login) as cursor:
            cursor.execute(text)
            return "".join(cursor.connection.notices)

    def add_users(self):
        self.admin(f"CREATE USER admin SUPERUSER PASSWORD '{PASSWORD}'; CREATE USER ana PASSWORD '{PASSWORD}'")

    def ana(self, text, user="ana", **login):
        try:
            return self.server.sql(text, user=user, **login)
        except psycopg2.OperationalError as error:
            self.assertIn("permission denied for database", str(error))
            return LOCKED_OUT

    def held_by_public(self):
        return [row[1] for row in self.server.sql("SELECT * FROM varve.user_list()") if row[0] == "PUBLIC"]


class RevocationTest(GrantsTest):
    def test_a_misspelled_lake_gets_a_warning(self):
        self.add_users()
        for what in "reader", "CONNECT":
            self.admin(f"GRANT {what} ON DATABASE lake TO ana")
            self.assertIn("nothing was revoked", self.admin(f"REVOKE {what} ON DATABASE laek FROM ana"))
            self.assertEqual(self.admin(f"REVOKE {what} ON DATABASE lake FROM ana"), "")


class PublicTest(GrantsTest):
    def test_it_is_every_user_until_it_is_revoked(self):
        self.add_users()
        self.assertEqual(self.admin("GRANT SELECT ON sales.customers TO PUBLIC"), "")
        self.admin(f"CREATE USER later PASSWORD '{PASSWORD}'")
        self.server.kill()
        self.server = self.serve(*self.flags)
        for user in "ana", "later":
            self.assertEqual(self.ana(TABLES, user), [("customers",)])
        self.assertEqual(self.ana("SELECT 1", lake="other"), LOCKED_OUT)
        self.assertEqual(self.held_by_public(), ["select on table sales.customers"])
        self.assertEqual(self.server.sql("SELECT has_table_privilege('public', 'sales.customers', p) "
                                         "FROM unnest(ARRAY['select', 'insert']) p"), [(True,), (False,)])
        with self.server.cursor(user="ana") as ana:
            self.admin("REVOKE SELECT ON sales.customers FROM PUBLIC")
            self.assertRaisesRegex(psycopg2.Error, "permission denied", ana.execute, TABLES)
        self.assertEqual(self.held_by_public(), [])

    def test_it_needs_connect_and_usage(self):
        self.add_users()
        self.admin("REVOKE ALL ON DATABASE lake FROM PUBLIC; GRANT SELECT ON sales.customers TO PUBLIC")
        self.assertEqual(self.ana(TABLES), LOCKED_OUT)
        self.admin("GRANT CONNECT ON DATABASE lake TO ana")
        self.assertEqual(self.ana(TABLES), [("customers",)])
        self.admin("REVOKE USAGE ON SCHEMA public FROM PUBLIC")
        self.assertEqual(self.ana(TABLES), "42P01")
        self.assertCountEqual(self.held_by_public(), ["select on table sales.customers", "no connect on database lake",
                                                      "no usage on schema public"])
        self.admin("REVOKE CONNECT ON DATABASE lake FROM ana; GRANT USAGE ON SCHEMA public TO PUBLIC;"
                   "GRANT CONNECT ON DATABASE lake TO PUBLIC")
        self.assertEqual(self.ana(TABLES), [("customers",)])
        self.admin("""CALL varve.branch_create('b'); REVOKE CONNECT ON DATABASE "lake@b" FROM PUBLIC""")
        self.assertEqual(self.ana(TABLES, lake="lake@b"), LOCKED_OUT)
        self.admin("CREATE SCHEMA other; CREATE TABLE other.t (a int)")
        self.admin("GRANT SELECT ON ALL TABLES IN SCHEMA other TO PUBLIC")
        self.assertEqual(self.ana("TABLE other.t"), "42P01")
        self.admin("GRANT USAGE ON SCHEMA other TO PUBLIC")
        self.assertEqual(self.ana("TABLE other.t"), [])

    def test_a_default_opens_only_later_tables(self):
        self.assertEqual(self.admin(f"BEGIN; CREATE TABLE earlier (a int); {GRANT_DEFAULT}; COMMIT"), "")
        self.add_users()
        self.admin("CREATE TABLE later AS SELECT 7 AS a; ALTER TABLE earlier ADD b int")
        self.assertIn("whichever user", self.admin(GRANT_DEFAULT))
        self.assertEqual(self.ana("TABLE later"), [(7,)])
        self.assertEqual(self.ana("SELECT has_table_privilege('later', 'select')"), [(True,)])
        (inlined,), *_ = self.server.sql("SELECT table_name FROM ducklake_inlined_data_tables")
        for text, state in (("TABLE earlier", "42P01"), (f"TABLE {inlined}", "42P01"), (TABLES, "42501"),
                            ("TABLE ducklake_snapshot", "42501"), ("TABLE varve.files", "42501"),
                            ("DELETE FROM later", "42501"), ("DROP TABLE later", "42501")):
            self.assertEqual(self.ana(text), state, text)
        self.assertEqual(self.server.sql("ALTER TABLE earlier RENAME TO new"), "0A000")
        self.assertEqual(self.held_by_public(), ["select on later tables of schema public"])
        self.assertIn("existing tables", self.admin(REVOKE_DEFAULT))
        self.assertEqual(self.ana("TABLE later"), LOCKED_OUT)
        self.admin("ALTER TABLE earlier RENAME TO new")

    def test_a_default_in_an_empty_schema_opens_all_of_it(self):
        self.assertEqual(self.admin(GRANT_DEFAULT, lake="new"), "")
        self.add_users()
        self.admin("CREATE TABLE ducklake_metadata (key varchar NOT NULL, value varchar NOT NULL)", lake="new")
        self.assertEqual(self.ana("TABLE ducklake_metadata", lake="new"), [])
        self.assertEqual(self.ana("SELECT 1"), LOCKED_OUT)

    def test_it_is_stored_without_a_server(self):
        catalog = f"--catalog={self.lake()}"
        self.must("sql", catalog, "-c", "GRANT SELECT ON sales.customers TO PUBLIC")
        self.assertRegex(self.must("user", "list", catalog), "PUBLIC +select on table sales.customers")
        self.assertRegex(self.must("audit", catalog), "grant +PUBLIC ")

    def test_what_would_give_more_is_refused_or_warned_of(self):
        self.add_users()
        self.admin("CREATE TABLE t (a int)", lake="no_lake")
        self.assertEqual(self.server.sql(GRANT_DEFAULT, lake="no_lake"), "0A000")
        for text in ("GRANT ALL ON DATABASE lake TO PUBLIC", "GRANT CREATE ON SCHEMA public TO PUBLIC",
                     GRANT_DEFAULT.replace("SELECT", "ALL")):
            self.assertEqual(self.server.sql(text), "0A000", text)
        self.must("user", "add", "public", self.flags[0])
        self.assertEqual(self.server.sql("GRANT SELECT ON sales.customers TO public"), "0A000")
        self.admin("CALL varve.user_drop('public')")
        self.assertEqual(self.held_by_public(), [])
        self.assertIn("statistics", self.admin("GRANT INSERT ON sales.customers TO PUBLIC"))
        self.assertEqual(self.ana("GRANT SELECT ON sales.customers TO PUBLIC"), "42501")
        for text in "CALL varve.user_drop('')", "CALL varve.user_grant('', role => 'admin')":
            self.assertEqual(self.server.sql(text), "42704", text)
        self.assertEqual(self.held_by_public(), ["insert on table sales.customers"])


class ListingTest(GrantsTest):
    def setUp(self):
        super().setUp()
        self.add_users()
        self.admin(f"""CREATE ROLE team; GRANT team TO ana; GRANT SELECT, INSERT ON sales.customers TO team;
                       CREATE USER "b, en" PASSWORD '{PASSWORD}'; GRANT reader ON DATABASE lake TO "b, en";
                       CREATE USER unchosen PASSWORD '{PASSWORD}'; GRANT CONNECT ON DATABASE lake TO team""")

    def run_client(self, program, *words, user="admin"):
        conninfo = f"host=127.0.0.1 port={self.server.port} dbname=lake user={user}"
        return subprocess.run([program, *words, conninfo], env=os.environ | {"PGPASSWORD": PASSWORD}, check=True,
                              stdout=subprocess.PIPE, text=True).stdout

    def test_roles_and_members(self):
        roles = "SELECT rolname, rolsuper, rolcanlogin FROM pg_roles WHERE rolname !~ '^pg_' ORDER BY 1"
        members = """SELECT pg_get_userbyid(member), rolname, pg_has_role(member, roleid, 'member')
                     FROM pg_auth_members JOIN pg_roles ON oid = roleid ORDER BY 1"""
        self.assertEqual(self.server.sql(roles), [
            ("admin", True, True), ("admin of all lakes", False, False), ("ana", False, True), ("b, en", False, True),
            ("reader of lake", False, False), ("team", False, False), ("unchosen", False, True)])
        self.assertEqual(self.server.sql(members), [("admin", "admin of all lakes", True), ("ana", "team", True),
                                                    ("b, en", "reader of lake", True)])
        self.assertEqual(self.ana(roles), [("ana", False, True), ("team", False, False)])
        self.admin("REVOKE team FROM ana; DROP USER unchosen")
        self.assertEqual((len(self.server.sql(roles)), len(self.server.sql(members))), (6, 2))

    def test_privileges(self):
        def listed(command, **login):
            return self.run_client("psql", "-XAtc", command, **login)

        self.assertEqual(listed(r"\dp ducklake_table"),
                         'public|ducklake_table|table|admin=arwdD/admin\n"b, en"=r/admin||'
                         "select, insert on table sales.customers:\n  to: team\n")
        self.assertNotIn("b, en", listed(r"\dp", user="ana"))
        self.assertIn("team=c/admin", listed(r"\l lake"))
        self.admin(f"{GRANT_DEFAULT}; CREATE TABLE later (a int); GRANT CREATE ON SCHEMA public TO team")
        self.assertIn("|=r/admin", listed(r"\dp later"))
        self.assertNotIn("|=r/admin", listed(r"\dp ducklake_table"))
        self.assertIn("|=r/admin", listed(r"\ddp"))
        self.assertIn("=U/admin\nteam=C/admin", listed(r"\dn+"))

    def test_a_dump_has_none_of_them(self):
        self.assertNotRegex(self.run_client("pg_dump", "--schema-only"), "GRANT|REVOKE|POLICY|SECURITY")


if __name__ == "__main__":
    unittest.main()
