"""Roles and table rights, as an unmodified DuckDB meets them."""

import contextlib
import os
import random
import subprocess
import unittest

from harness import CommandError, DuckDb, Server

FLUSH = "CALL ducklake_flush_inlined_data('lake')"
MERGE = "CALL ducklake_merge_adjacent_files('lake')"
REWRITE = "CALL ducklake_rewrite_data_files('lake', delete_threshold => 0.0)"
EXPIRE = "CALL ducklake_expire_snapshots('lake', older_than => now())"
CLEAN_UP = "CALL ducklake_cleanup_old_files('lake', cleanup_all => true)"
ORPHANS = "CALL ducklake_delete_orphaned_files('lake', cleanup_all => true)"
TABLES = "SELECT table_name FROM duckdb_tables() WHERE database_name = 'lake' ORDER BY 1"


class AccessTest(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(Server())
        self.as_admin("CREATE USER boss SUPERUSER PASSWORD 'pw'")

    def login(self, user, database="lake"):
        return f"{self.server.conninfo(database)} user={user} password=pw"

    def as_admin(self, text):
        done = subprocess.run(["psql", "-X", self.login("boss"), "-c", text], capture_output=True, text=True)
        self.assertEqual(done.returncode, 0, done.stderr)

    def attach(self, user, database="lake"):
        shell = DuckDb()
        self.addCleanup(shell.close)
        shell.sql(f"ATTACH 'ducklake:postgres:{self.login(user, database)}' AS lake "
                  f"(DATA_PATH '{self.server.data_path()}/'); USE lake")
        return shell

    def user(self, name, *grants):
        self.as_admin(f"CREATE USER {name} PASSWORD 'pw';" + "".join(f"GRANT {grant} TO {name};" for grant in grants))
        return self.attach(name)

    def fill(self):
        """Three tables, each with 100 rows in a file and one inlined row."""
        boss = self.attach("boss")
        boss.sql("CREATE SCHEMA sales; CREATE SCHEMA hr")
        for table in ("sales.orders", "sales.events", "hr.pay"):
            boss.sql(f"CREATE TABLE {table} AS SELECT range AS id FROM range(100); INSERT INTO {table} VALUES (100)")
        return boss

    def assert_denied(self, shell, *statements):
        for statement in statements:
            with self.assertRaisesRegex(CommandError, "permission denied", msg=statement) as caught:
                shell.sql(statement)
            self.assertNotIn("retry count", caught.exception.message)

    def assert_rows(self, shell, table, rows):
        self.assertEqual(shell.sql(f"SELECT count(DISTINCT id) FROM {table}"), [(rows,)])

    def test_a_writer_widens_columns_whose_bounds_the_client_erases(self):
        writer, added = self.user("loader", "writer"), self.server.folder / "added.parquet"
        writer.sql(f"""CREATE TABLE t (id BIGINT, moment TIMESTAMP_MS); ALTER TABLE t ADD x FLOAT DEFAULT 0.3;
            COPY (SELECT range AS id, TIMESTAMP_MS '2020-01-01' AS moment, 0.3::FLOAT AS x FROM range(100))
              TO '{added}';
            CALL ducklake_add_data_files('lake', 't', '{added}'); INSERT INTO t FROM t""")
        writer.sql("ALTER TABLE t ALTER x TYPE DOUBLE")
        writer.sql("ALTER TABLE t ALTER moment TYPE TIMESTAMP")
        self.assertEqual(writer.sql("SELECT count(*) FROM t WHERE x > 0.25 AND moment = '2020-01-01'"), [(200,)])

    def test_a_table_that_is_revoked_from_an_attached_client_is_refused(self):
        self.fill().sql("CREATE TABLE sales.files AS SELECT range AS id FROM range(100)")
        shell = self.user("u", "ALL ON sales.orders, sales.files, sales.events")
        for table in "orders", "files":
            shell.sql(f"FROM sales.{table}")
            self.as_admin(f"REVOKE ALL ON sales.{table} FROM u")
            self.assert_denied(shell, f"FROM sales.{table}", f"SELECT count(*), sum(id) FROM sales.{table}",
                               f"DELETE FROM sales.{table} WHERE id < 50")
        self.assert_rows(shell, "sales.events", 101)

    def test_update_allows_a_flush_and_a_rewrite_that_add_no_data_file(self):
        self.attach("boss").sql("CREATE TABLE t AS SELECT range AS id FROM range(30); DELETE FROM t WHERE id = 4")
        shell = self.user("u", "SELECT, UPDATE ON t")
        shell.sql(f"{FLUSH}; UPDATE t SET id = 100 WHERE id = 5; UPDATE t SET id = -id; {FLUSH}; {REWRITE}")
        self.assert_denied(shell, "DELETE FROM t WHERE id = 0", "DELETE FROM t WHERE id < 0", "DELETE FROM t")
        self.assert_rows(shell, "t", 29)

    def test_one_reads_a_schema_and_another_appends_to_a_table(self):
        boss = self.fill()
        reader = self.user("rita", "SELECT ON ALL TABLES IN SCHEMA sales")
        appender = self.user("abe", "SELECT, INSERT ON sales.events")
        self.assertEqual(reader.sql(TABLES), [("events",), ("orders",)])
        self.assertEqual(appender.sql(TABLES), [("events",)])
        self.assertNotRegex(str(reader.sql("FROM lake.snapshots()")), "hr|pay")
        self.assertRaisesRegex(CommandError, "does not exist", reader.sql, "FROM hr.pay AT (VERSION => 7)")
        appender.sql("INSERT INTO sales.events VALUES (101); BEGIN; INSERT INTO sales.events FROM range(200, 300)")
        boss.sql("INSERT INTO hr.pay VALUES (101); INSERT INTO hr.pay VALUES (102)")
        appender.sql("COMMIT")  # retries past snapshots whose changes are hidden
        files = self.server.files()
        self.assert_denied(reader, "INSERT INTO sales.orders VALUES (1)")
        for shell in (reader, appender):
            self.assert_denied(shell, "DELETE FROM sales.events WHERE id < 50", "UPDATE sales.events SET id = 0",
                               "DROP TABLE sales.events", "ALTER TABLE sales.events ADD c int", "CREATE SCHEMA s",
                               "CREATE TABLE sales.t (i int)", FLUSH, MERGE, EXPIRE, CLEAN_UP, ORPHANS, "CHECKPOINT")
        self.assertLessEqual(files, self.server.files())
        self.assert_rows(reader, "sales.events", 202)
        self.assert_rows(boss, "hr.pay", 103)

    def test_a_denied_scan_of_paths_names_the_columns_that_allow_it(self):
        self.fill().sql("DELETE FROM sales.orders WHERE id < 50; DELETE FROM hr.pay WHERE id < 50")
        self.user("rita", "SELECT ON sales.orders")

        def select(columns):
            return subprocess.run(["psql", "-XAt", self.login("rita"), "-c",
                                   f"SELECT {columns} FROM ducklake_delete_file"], capture_output=True, text=True)

        self.assertRegex(select("path").stderr, "permission denied for .* without their begin_snapshot")
        self.assertEqual(len(select("path, begin_snapshot").stdout.splitlines()), 1)

    def test_insert_without_select(self):
        boss = self.fill()
        appender = self.user("abe", "INSERT ON sales.events")
        appender.sql("INSERT INTO sales.events VALUES (101); INSERT INTO sales.events FROM range(200, 300)")
        self.assert_denied(appender, "FROM sales.events", ORPHANS)
        self.assert_rows(boss, "sales.events", 202)

    def test_a_refusal_does_not_make_the_client_forget_inlined_deletes(self):
        boss = self.attach("boss")
        boss.sql("CALL lake.set_option('data_inlining_row_limit', 0)")
        for table in "abcd":
            boss.sql(f"CREATE TABLE {table} AS SELECT range AS id, 0 AS v FROM range(100)")
        boss.sql("CALL lake.set_option('data_inlining_row_limit', 10)")
        boss.sql("".join(f"DELETE FROM {table} WHERE id IN (1, 2);" for table in "abc"))
        user = self.user("uma", "ALL ON a, c, d", "INSERT ON b")
        user.sql("DESCRIBE c; DESCRIBE d")
        boss.sql("DELETE FROM d WHERE id IN (1, 2)")  # the client has to look this relation up
        self.assert_denied(user, "CHECKPOINT", "FROM b")
        self.as_admin("REVOKE ALL ON c, d FROM uma")
        for table in "cd":
            with contextlib.suppress(CommandError):
                self.assertEqual(user.sql(f"FROM {table}"), [])
        self.as_admin("GRANT ALL ON b, c, d TO uma")
        for table in "abcd":
            self.assert_rows(user, table, 98)
        for table in "abcd":
            user.sql(f"UPDATE {table} SET v = 1 WHERE id < 30; INSERT INTO {table} VALUES (100, 0)")
            self.assertEqual(boss.sql(f"SELECT count(DISTINCT rowid), sum(id)::INT FROM {table}"), [(99, 5047)])

    def test_a_commit_that_touches_another_table_is_refused_whole(self):
        boss = self.fill()
        self.assert_denied(self.user("abe", "reader", "INSERT ON sales.events"),
                           "BEGIN; INSERT INTO sales.events VALUES (-1); INSERT INTO hr.pay VALUES (-1); COMMIT")
        self.assert_rows(boss, "sales.events", 101)

    def test_ddl_is_granted_separately(self):
        self.fill()
        designer = self.user("dee", "CREATE ON SCHEMA sales, hr", "SELECT, ALTER, DROP ON ALL TABLES IN SCHEMA sales")
        designer.sql("CREATE TABLE sales.t AS FROM range(50); ALTER TABLE sales.t ADD c int; "
                     "ALTER TABLE sales.t SET PARTITIONED BY (c); COMMENT ON TABLE sales.t IS 'x'; "
                     "ALTER TABLE sales.t RENAME TO u; CREATE VIEW sales.v AS SELECT 1; DROP TABLE sales.events")
        self.assertEqual(designer.sql(TABLES), [("orders",), ("u",)])
        self.assert_denied(designer, "INSERT INTO sales.orders VALUES (1)", "CREATE TABLE hr.pay (i int)")

    def test_cleanup_after_a_flush_may_drop_empty_inlined_tables_of_others(self):
        boss = self.fill()
        boss.sql("CREATE TABLE sales.t (i int); ALTER TABLE sales.t ADD j int; ALTER TABLE hr.pay ADD j int")
        self.as_admin("CREATE VIEW hidden AS SELECT 1")
        user = self.user("flo", "SELECT ON sales.t", "ALL ON sales.events", "INSERT ON hr.pay")
        user.sql("CALL ducklake_flush_inlined_data('lake', schema_name => 'sales', table_name => 'events')")
        self.assert_rows(boss, "sales.events", 101)
        self.assert_rows(boss, "hr.pay", 101)

    def check_ordinary_work(self, grant):
        boss, rng = self.fill(), random.Random(int(os.environ.get("VARVE_TEST_SEED", 1)))
        writer, pinned = self.user("wim", grant), {}
        insert = "INSERT INTO sales.orders (id) FROM range({0}00, {0}00 + {1})"
        delete = "DELETE FROM sales.orders WHERE id IN (SELECT id FROM sales.orders ORDER BY hash(id + {0}) LIMIT {1})"
        steps = 3 * [insert, insert, insert, delete, delete, FLUSH, MERGE, "ALTER TABLE sales.orders ADD c{0} int",
                     "UPDATE sales.orders SET id = -id WHERE id % {1} = 1", f"BEGIN; {insert}; {delete}; COMMIT"]
        rng.shuffle(steps)
        for number, step in enumerate([*steps, REWRITE, insert, insert, FLUSH, MERGE], 2):
            writer.sql(step.format(number, rng.choice([3, 30])))
            if number % 4 == 0:
                self.server.varve("pin", f"p{number}")
                (snapshot,), = boss.sql("FROM lake.current_snapshot()")
                query = f"SELECT id FROM sales.orders AT (VERSION => {snapshot})"
                pinned[query] = writer.sql(query)
        self.assert_denied(writer, EXPIRE)
        boss = self.attach("boss")  # the old shell has cached inlined tables that a flush has dropped
        for query, rows in pinned.items():
            self.assertCountEqual(boss.sql(query), rows)
        return writer

    def test_a_writer_works_beside_pins(self):
        self.check_ordinary_work("writer").sql("CHECKPOINT; DROP TABLE hr.pay; DROP SCHEMA hr")

    def test_the_writer_of_one_table_works_beside_pins(self):
        self.check_ordinary_work("SELECT, INSERT, UPDATE, DELETE, ALTER ON sales.orders")

    def test_a_writer_of_branches_cleans_up_only_if_it_reads_main(self):
        boss = self.attach("boss")
        boss.sql("CREATE TABLE t AS FROM range(100)")
        self.as_admin("CALL varve.create_branch('ci/1')")
        boss.sql("INSERT INTO t FROM range(100)")
        self.as_admin("CREATE USER ci PASSWORD 'pw'; GRANT writer ON DATABASE \"lake@ci/*\" TO ci")
        branch = self.attach("ci", "lake@ci/1")
        branch.sql("DELETE FROM t WHERE range < 20; UPDATE t SET range = 0 WHERE range < 60; CREATE TABLE u AS FROM t")
        self.assert_denied(branch, ORPHANS)
        self.as_admin("GRANT reader ON DATABASE lake TO ci")
        branch.sql(f"{ORPHANS}; CHECKPOINT")
        for shell, total in (boss, 9900), (branch, 3180):
            self.assertEqual(shell.sql("SELECT sum(range)::INT FROM t"), [(total,)])

    def test_default_privileges_of_public_open_only_a_later_lake(self):
        default = "ALTER DEFAULT PRIVILEGES {} SELECT ON TABLES {} PUBLIC"
        self.as_admin("CREATE ROLE nobody; CREATE USER ana PASSWORD 'pw' IN ROLE nobody")
        self.as_admin(default.format("GRANT", "TO"))
        self.fill()
        self.assert_rows(self.attach("ana"), "hr.pay", 101)
        self.as_admin(default.format("REVOKE", "FROM") + ";" + default.format("GRANT", "TO"))
        self.assertRaisesRegex(CommandError, "permission denied", self.attach, "ana")
        self.as_admin("GRANT SELECT ON sales.orders TO PUBLIC")
        ana = self.attach("ana")
        self.assertEqual(ana.sql(TABLES), [("orders",)])
        self.assert_rows(ana, "sales.orders", 101)

    def test_grants_on_the_metadata_schema_before_the_lake_exists(self):
        self.as_admin("CREATE USER olga PASSWORD 'pw'; GRANT CREATE ON DATABASE lake TO olga; "
                      "GRANT CREATE, USAGE ON SCHEMA public TO olga")
        for group, privileges in ("editors", "SELECT, INSERT, UPDATE, DELETE"), ("viewers", "SELECT"):
            self.as_admin(f"CREATE ROLE {group}; GRANT USAGE ON SCHEMA public TO {group}; "
                          f"GRANT {privileges} ON ALL TABLES IN SCHEMA public TO {group}; ALTER DEFAULT PRIVILEGES "
                          f"FOR ROLE olga IN SCHEMA public GRANT {privileges} ON TABLES TO {group}")
        owner = self.attach("olga")
        owner.sql("CALL lake.set_option('data_inlining_row_limit', 0); CREATE TABLE t AS SELECT 1 AS id")
        writer, reader = self.user("wim", "editors"), self.user("rita", "viewers")
        writer.sql("CREATE SCHEMA s; CREATE TABLE s.u (i int); INSERT INTO t VALUES (2)")
        self.assert_rows(reader, "t", 2)
        self.assertRaisesRegex(CommandError, "permission denied for table ducklake_snapshot", reader.sql,
                               "CREATE TABLE v (i int)")
        self.assert_denied(writer, EXPIRE)
        owner.sql(EXPIRE)
