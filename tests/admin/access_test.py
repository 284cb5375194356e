"""Grants, table rights and the separation of lakes, in SQL and over HTTP."""

import base64
import concurrent.futures
import unittest
import urllib.error
import urllib.request

import psycopg2

from fixture import PASSWORD, LakeTest, varve

DENIED = "42501"
WRITE = "CREATE TABLE IF NOT EXISTS x (a int); INSERT INTO x VALUES (1)"
SNAPSHOT = """INSERT INTO ducklake_snapshot SELECT snapshot_id + 1, now(), schema_version, next_catalog_id,
              next_file_id FROM ducklake_snapshot ORDER BY snapshot_id DESC LIMIT 1;
              INSERT INTO ducklake_snapshot_changes (snapshot_id) SELECT max(snapshot_id) FROM ducklake_snapshot;"""


class AccessTest(LakeTest):
    def setUp(self):
        super().setUp()
        self.lakes = f"--lakes={self.lake('lakes/lake').parent}"
        self.server = self.serve(self.lakes, "--metrics-auth")
        self.admin(f"CREATE USER admin SUPERUSER PASSWORD '{PASSWORD}'; CREATE USER ana PASSWORD '{PASSWORD}'",
                   lake="rival")

    def admin(self, text, **login):
        rows = self.server.sql(text, **login)
        self.assertIsInstance(rows, list, text)
        return rows

    def ana(self, text, **login):
        return self.server.sql(text, user="ana", **login)

    def assert_locked_out(self, **login):
        self.assertRaisesRegex(psycopg2.OperationalError, "permission denied", self.ana, "SELECT 1", **login)

    def test_default_role_lasts_until_the_first_grant(self):
        self.assertEqual(self.ana(WRITE, lake="rival"), [])
        for flag in (self.lakes, f"--catalog={self.folder}/lakes/lake"):
            self.assertIn("ana (writer by default)", varve("doctor", flag, "--format=csv").stdout)
        self.assertIn("writer of all lakes", varve("user", "add", "ben", self.lakes).stderr)
        self.admin("GRANT SELECT ON ALL TABLES IN SCHEMA public TO ana")
        self.assertEqual(self.ana(WRITE), DENIED)
        self.assert_locked_out(lake="rival")
        served = varve("doctor", f"{self.server.flag}/lake", environment={"PGUSER": "ana", "PGPASSWORD": PASSWORD})
        self.assertIn("open files", served.stdout)
        self.assertNotIn("can write", served.stdout)
        self.assertEqual(self.ana(f"COPY (SELECT varve.command('doctor', '{self.lakes}')) TO STDOUT"), "22023")

    def test_default_role_none_and_grants_after_a_restart(self):
        self.admin(f"CREATE ROLE team; CREATE USER ben PASSWORD '{PASSWORD}' IN ROLE team;"
                   "GRANT SELECT ON sales.customers TO team")
        self.server.kill()
        self.server = self.serve(self.lakes, "--default-role=none")
        self.assert_locked_out()
        self.assertEqual(self.server.sql("SELECT table_name FROM current.ducklake_table", user="ben"), [("customers",)])

    def test_user_statements_are_transactional(self):
        self.admin("BEGIN; DROP USER ana; ROLLBACK; BEGIN; SAVEPOINT s; DROP USER ana; ROLLBACK TO s; COMMIT")
        self.assertEqual(self.server.sql("GRANT reader TO ana; GRANT reader TO nobody"), "42704")
        self.assertEqual(self.ana(WRITE), [])

    def test_revoking_reaches_an_open_transaction(self):
        for revocation in ("GRANT reader TO ana", "REVOKE writer FROM ana",
                           f"DROP USER ana; CREATE USER ana PASSWORD '{PASSWORD}'"):
            self.admin("GRANT writer TO ana")
            with self.server.cursor(user="ana") as cursor:
                cursor.execute(f"BEGIN; {WRITE}")
                self.admin(revocation)
                self.assertRaisesRegex(psycopg2.Error, "permission denied", cursor.execute, "COMMIT")
        self.assertEqual(self.server.sql("TABLE x"), "42P01")

    def test_the_last_admin_stays(self):
        for text in ("DROP USER admin", "REVOKE admin FROM admin", "GRANT reader TO admin", "ALTER USER admin NOLOGIN",
                     "ALTER USER admin NOSUPERUSER", "CALL varve.user_drop('admin')"):
            self.assertEqual(self.server.sql(text), "55000", text)
        self.admin("CREATE ROLE admins SUPERUSER; GRANT admins TO ana; DROP USER admin")
        self.assertEqual(self.ana("DROP ROLE admins"), "55000")

    def test_what_cannot_take_effect_is_refused(self):
        self.admin(f"{WRITE}; GRANT SELECT ON ALL TABLES IN SCHEMA sales TO ana")
        of_dumps = ["ALTER TABLE x OWNER TO ana", "ALTER SCHEMA public OWNER TO ana", "GRANT SELECT ON x TO ana",
                    "GRANT ALL ON SCHEMA public TO PUBLIC", "SET SESSION AUTHORIZATION ana"]
        for text in [*of_dumps, "SET ROLE ana", "REVOKE SELECT ON sales.customers FROM ana", "DROP OWNED BY ana",
                     "GRANT SELECT (id) ON sales.customers TO ana", "GRANT writer TO ana WITH ADMIN OPTION",
                     "GRANT SELECT ON sales.customers TO ana WITH GRANT OPTION", "ALTER USER ana SET work_mem = 1",
                     "ALTER USER ana VALID UNTIL '2030-01-01'", "ALTER USER ana RENAME TO eve",
                     "SELECT set_config('session_authorization', 'ana', false)"]:
            self.assertEqual(self.server.sql(f"SELECT 1; {text}"), "0A000", text)
        without_users = self.serve(f"--catalog={self.folder}/new")
        self.assertEqual(without_users.sql(";".join([WRITE, *of_dumps])), [])
        self.assertEqual(without_users.sql("CREATE USER first PASSWORD 'x'"), "55000")

    def test_a_writer_keeps_history(self):
        self.admin("CALL varve.pin('p', snapshot => 90)")
        (inlined,), *_ = self.admin("SELECT table_name FROM ducklake_inlined_data_tables")
        for text in ("DELETE FROM ducklake_snapshot WHERE snapshot_id = 5", "DELETE FROM ducklake_data_file",
                     "DELETE FROM ducklake_delete_file", "DELETE FROM ducklake_file_column_stats",
                     "DELETE FROM ducklake_table_stats",
                     "DELETE FROM ducklake_metadata", "DELETE FROM ducklake_inlined_data_tables",
                     "UPDATE ducklake_data_file SET path = 'x'", "UPDATE ducklake_column SET column_name = 'x'",
                     "UPDATE ducklake_table SET end_snapshot = 90 WHERE end_snapshot IS NULL AND begin_snapshot < 90",
                     "INSERT INTO ducklake_tag VALUES (1, 2, NULL, 'k', 'v')", "TRUNCATE ducklake_column",
                     "DROP TABLE ducklake_tag", f"DROP TABLE {inlined}", f"ALTER TABLE {inlined} RENAME TO y",
                     "ALTER TABLE ducklake_data_file DROP encryption_key", "DROP SCHEMA public CASCADE"):
            self.assertEqual((self.ana(text), self.ana(SNAPSHOT + text)), (DENIED, DENIED), text)
        self.admin("GRANT maintainer TO ana")
        self.assertEqual(self.ana("DROP SCHEMA public CASCADE"), DENIED)
        self.assertEqual(self.ana("DELETE FROM ducklake_snapshot WHERE snapshot_id = 5"), [])
        self.assertEqual(self.admin("SELECT action, actor FROM varve.audit")[-1], ("expire", "ana@127.0.0.1"))

    def test_other_tables_are_absent_in_sql(self):
        self.admin(f"{WRITE}; CREATE VIEW v AS TABLE ducklake_table; GRANT SELECT ON sales.customers TO ana")
        (own,), = self.admin("SELECT table_id FROM current.ducklake_table WHERE table_name = 'customers'")
        relations = self.admin("SELECT table_name FROM information_schema.columns WHERE column_name = 'table_id' "
                               "AND table_name LIKE 'ducklake%'")
        self.assertGreater(len(relations), 10)
        with self.server.cursor(user="ana") as ana, self.server.cursor() as admin:
            for relation, in relations:
                for source in (relation, f"current.{relation}", f"{relation} AT (VERSION => 60)"):
                    ana.execute(f"SELECT * FROM {source}")
                    admin.execute(f"SELECT * FROM {source} WHERE table_id = {own}")
                    self.assertCountEqual(ana.fetchall(), admin.fetchall(), source)
        listing = "SELECT relname FROM pg_class WHERE relname ~ '^ducklake_inlined_(data|delete)_[0-9]'"
        hidden = {name for name, in self.admin(listing) if name.split("_")[3] != str(own)}
        self.assertEqual({name for name, in set(self.admin(listing)) - set(self.ana(listing))}, hidden)
        for name in (min(hidden), "x", "v"):
            self.assertEqual(self.ana(f"TABLE {name}"), "42P01")
        for source in ("ducklake_snapshot_changes", "varve.snapshots", "varve.files"):
            self.assertIn("orders", str(self.admin(f"TABLE {source}")))
            self.assertRegex(str(self.ana(f"TABLE {source}")), "^(?!.*orders).*customers")
        for source in ("varve.audit", "varve.relations", "varve.metrics", "varve.held_files", "varve.changes(1, 2)",
                       "ducklake_files_scheduled_for_deletion"):
            self.assertEqual(self.ana(f"SELECT * FROM {source}"), DENIED, source)

    def test_other_tables_are_absent_on_the_page_and_in_commands(self):
        self.admin("GRANT SELECT ON sales.customers TO ana")
        self.assertEqual([table["path"] for table in self.server.api("lake/tables", user="ana")[1]["tables"]],
                         ["sales.customers"])
        for path, status in {"table?name=sales.customers": 200, "snapshots": 200, "table?name=sales.orders": 404,
                             "files?table=sales": 404, "changes?from=1": 403, "storage": 403, "health": 403}.items():
            self.assertEqual(self.server.api(f"lake/{path}", user="ana")[0], status, path)
        done = varve("ls", "tables", f"{self.server.flag}/lake", environment={"PGUSER": "ana", "PGPASSWORD": PASSWORD})
        self.assertIn("permission denied", done.stderr)

    def test_privilege_inquiries_follow_grants(self):
        inquiry = ("SELECT has_table_privilege('ana', 'sales.customers', 'INSERT'), "
                   "has_table_privilege('ana', 'ducklake_table', 'DELETE'), "
                   "has_schema_privilege('ana', 'sales', 'CREATE'), has_database_privilege('ana', 'rival', 'CONNECT')")
        self.assertEqual(self.ana(inquiry), [(True, True, True, True)])
        self.admin("GRANT ALL ON sales.customers TO ana")
        self.assertEqual(self.ana(inquiry), [(True, False, False, False)])
        self.admin("REVOKE INSERT ON ALL TABLES IN SCHEMA sales FROM ana")
        self.assertEqual(self.admin(inquiry), [(False, False, False, False)])

    def test_nothing_is_learned_of_another_lake(self):
        self.admin("GRANT admin ON DATABASE rival TO ana")
        with self.server.cursor() as other, self.server.cursor(user="ana", lake="rival") as ana:
            ana.execute("LISTEN news; LISTEN varve_snapshots")
            other.execute("LISTEN varve_snapshots; NOTIFY news, 'foreign'")
            other.execute(SNAPSHOT)
            while not other.connection.notifies:
                other.execute("SELECT 1")
            self.admin("NOTIFY news, 'own'", lake="rival")
            for query in ("datname FROM pg_stat_activity", "database FROM varve.sessions", "datname FROM pg_database"):
                ana.execute(f"SELECT {query}")
                self.assertEqual(set(ana.fetchall()), {("rival",)})
            self.assertEqual([note.payload for note in ana.connection.notifies], ["own"])
            ana.execute(f"SELECT pg_terminate_backend({other.connection.get_backend_pid()})")
            self.assertEqual(ana.fetchall(), [(False,)])
        self.assertEqual(self.server.api("lakes", user="ana"), (200, ["rival"]))
        self.assertEqual([self.server.api(name, user="ana")[0] for name in ("lake", "missing")], [403, 403])
        request = urllib.request.Request(f"http://{self.server.http}/metrics")
        fetch = urllib.request.build_opener(urllib.request.ProxyHandler({})).open
        self.assertRaisesRegex(urllib.error.HTTPError, "401", fetch, request)
        request.add_header("Authorization", "Basic " + base64.b64encode(f"ana:{PASSWORD}".encode()).decode())
        with fetch(request) as response:
            self.assertRegex(response.read().decode(), '(?s)^(?!.*"lake").*"rival"')

    def test_signals_and_statements_of_other_sessions(self):
        with self.server.cursor() as admin, self.server.cursor(user="ana") as ana:
            admin_pid, pid = (cursor.connection.get_backend_pid() for cursor in (admin, ana))
            admin.execute("CREATE USER ben PASSWORD 'hush'")
            query = f"SELECT query FROM pg_stat_activity WHERE pid = {admin_pid}"
            self.assertEqual(self.admin(query), [("CREATE USER ben PASSWORD",)])
            self.assertEqual(self.ana(query), [("<insufficient privilege>",)])
            self.assertEqual(self.ana(f"SELECT pg_cancel_backend({admin_pid})"), DENIED)
            with concurrent.futures.ThreadPoolExecutor() as pool:
                running = pool.submit(ana.execute, "SELECT sum(a * b) FROM generate_series(1::int8, 200000) a, "
                                                   "generate_series(1::int8, 200000) b")
                while not running.done():
                    self.assertEqual(self.ana(f"SELECT pg_cancel_backend({pid})"), [(True,)])
            self.assertEqual(running.exception().pgcode, "57014")
            self.assertEqual(self.admin(f"SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE pid = {pid}"),
                             [(True,)])
            self.assertRaises(psycopg2.OperationalError, ana.execute, "SELECT 1")

    def test_a_terminated_session_runs_no_further_statement(self):
        with self.server.cursor() as admin:
            admin.execute("CREATE TABLE after_termination (n int)")
            for _ in range(30):
                with self.server.cursor() as busy:
                    busy.execute("BEGIN; INSERT INTO after_termination VALUES (1)")
                    admin.execute(f"SELECT pg_terminate_backend({busy.connection.get_backend_pid()})")
                    self.assertRaises(psycopg2.OperationalError, busy.execute, "COMMIT")
            admin.execute("SELECT count(*) FROM after_termination")
            self.assertEqual(admin.fetchall(), [(0,)])


if __name__ == "__main__":
    unittest.main()
