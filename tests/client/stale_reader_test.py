"""An attached client goes on after another one has flushed, and so dropped, an inlined table that it knows, or
dropped the whole lake."""

import contextlib
import unittest

import psycopg2

from harness import CommandError, Server, client_version, eventually

ROWS = [(1, "one", None), (2, "two", 2)]


def drop_lake(server):
    with contextlib.closing(psycopg2.connect(server.conninfo("postgres"))) as connection:
        connection.autocommit = True
        connection.cursor().execute("DROP DATABASE lake WITH (FORCE)")


class StaleReaderTest(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(Server())
        self.writer = self.server.attach()
        self.reader = self.server.attach()
        self.writer.sql("CREATE TABLE other (a INT); CREATE TABLE t (a INT, s TEXT); INSERT INTO t VALUES (1, 'one'); "
                        "ALTER TABLE t ADD b INT; INSERT INTO t VALUES (2, 'two', 2)")

    def flush_after(self, query):
        self.reader.sql(query)
        self.writer.sql("CALL ducklake_flush_inlined_data('lake')")

    def test_it_has_read_the_table(self):
        self.flush_after("FROM t")
        self.assertEqual(self.reader.sql("FROM t ORDER BY a"), ROWS)
        self.assertEqual(self.reader.sql("SELECT count(*) FROM t"), [(2,)])

    def test_it_has_only_loaded_the_schema(self):
        self.flush_after("FROM other")
        self.assertEqual(self.reader.sql("FROM t ORDER BY a"), ROWS)

    def test_its_transaction_is_open(self):
        self.flush_after("BEGIN; FROM other")
        self.assertEqual(self.reader.sql("FROM t ORDER BY a"), ROWS)

    def test_it_does_not_write_back_the_statistics_of_an_emptied_table(self):
        self.writer.sql("CREATE TABLE u AS SELECT range AS x FROM range(1000)")
        self.reader.sql("SELECT min(x) FROM u")
        self.writer.sql("DELETE FROM u")
        self.reader.sql("INSERT INTO u FROM range(5000, 5100)")
        size = self.server.attach().sql("SELECT estimated_size FROM duckdb_tables() WHERE table_name = 'u'")
        self.assertEqual(size, [(100 if client_version() >= (2, 0) else 1100,)])  # DuckDB 1.5 never subtracts.

    def test_after_a_restart(self):
        self.flush_after("FROM t")
        self.server.stop()
        self.server.start()
        self.assertEqual(self.reader.sql("FROM t ORDER BY a"), ROWS)

    def test_it_writes_and_flushes(self):
        self.flush_after("FROM t")
        self.reader.sql("UPDATE t SET b = 1 WHERE a = 1; CALL ducklake_flush_inlined_data('lake'); CHECKPOINT")
        self.assertEqual(self.writer.sql("SELECT a, b FROM t ORDER BY a"), [(1, 1), (2, 2)])


class DroppedLakeTest(unittest.TestCase):
    def test_a_client_that_was_forced_out_does_not_take_new_tables_for_its_own(self):
        self.check_stale_client(restarts=False)

    def test_neither_does_one_that_had_no_connection(self):
        self.check_stale_client(restarts=True)

    def test_nor_those_of_a_lake_that_is_imported_under_the_name(self):
        server = self.enterContext(Server())
        stale = server.attach()
        stale.sql("CREATE TABLE old AS FROM range(50) r(a); FROM old")
        other = server.new_shell()
        other.sql(f"ATTACH 'ducklake:{server.folder}/other.db' AS other (DATA_PATH '{server.data_path()}/');"
                  "CREATE TABLE other.new AS FROM range(50) r(a); DETACH other")
        drop_lake(server)
        server.varve("import", f"--from=duckdb:{server.folder}/other.db")

        def finds_no_table():
            with self.assertRaises(CommandError) as refusal:
                stale.sql("DELETE FROM old")
            return "old does not exist" in refusal.exception.message

        eventually(finds_no_table)
        self.assertEqual(stale.sql("SELECT sum(a)::INT FROM new"), [(1225,)])
        server.varve("verify", "--files")

    def test_nor_does_the_client_of_a_branch(self):
        server = self.enterContext(Server())

        def create(tables):
            server.attach()
            server.varve("branch", "create", "b")
            duck = server.new_shell()
            duck.sql(f"ATTACH 'ducklake:postgres:{server.conninfo('lake@b')}' AS b")
            for table in tables:
                duck.sql(f"CREATE TABLE b.{table} AS SELECT '{table}' AS v FROM range(50); FROM b.{table}")
            return duck

        stale = create("wxyz")
        server.varve("branch", "drop", "b")
        drop_lake(server)
        create("yxw")

        def read():
            with contextlib.suppress(CommandError):
                return stale.sql("SELECT DISTINCT v FROM b.x; SELECT DISTINCT v FROM b.y")

        self.assertEqual(eventually(read), [("x",), ("y",)])

    def test_neither_the_id_nor_the_state_of_a_branch_comes_again(self):
        server = self.enterContext(Server())

        def create():
            server.attach().sql("CREATE TABLE t (i INT)")
            server.varve("branch", "create", "b")
            duck = server.new_shell()
            duck.sql(f"ATTACH 'ducklake:postgres:{server.conninfo('lake@b')}' AS b; INSERT INTO b.t VALUES (1)")
            with contextlib.closing(psycopg2.connect(server.conninfo())) as connection, connection.cursor() as cursor:
                cursor.execute("SELECT id FROM varve.refs")
                number, = cursor.fetchone()
                cursor.execute("SELECT state FROM varve.branch_diff('b')")
                return number, cursor.fetchone()[0]

        old_id, old_state = create()
        server.varve("branch", "drop", "b")
        drop_lake(server)
        new_id, new_state = create()
        with self.assertRaisesRegex(psycopg2.Error, "never had this id"):
            psycopg2.connect(server.conninfo(f"lake@b~{old_id}"))
        psycopg2.connect(server.conninfo(f"lake@b~{new_id}")).close()
        with self.assertRaisesRegex(CommandError, "not the expected"):
            server.varve("merge", "b", f"--expect-state={old_state}")
        server.varve("merge", "b", f"--expect-state={new_state}")

    def check_stale_client(self, restarts):
        server = self.enterContext(Server())
        stale = server.attach()
        stale.sql("CREATE TABLE t0 AS FROM range(50) r(a); FROM t0")
        for old, new in ("t0", "t1"), ("t1", "t2"):
            if restarts:
                server.stop()
                server.start()
            with contextlib.closing(psycopg2.connect(server.conninfo("postgres"))) as connection:
                connection.autocommit = True
                connection.cursor().execute("DROP DATABASE lake" + ("" if restarts else " WITH (FORCE)"))
                connection.cursor().execute("CREATE DATABASE lake")
            fresh = server.attach()
            fresh.sql(f"CREATE TABLE {new} AS FROM range(50) r(a)")
            self.assertEqual(fresh.sql("SELECT list(snapshot_id)::TEXT FROM snapshots()"), [("[0, 1]",)])

            def finds_no_table(table=old):
                with self.assertRaises(CommandError) as refusal:
                    stale.sql(f"DELETE FROM {table}")
                return f"{table} does not exist" in refusal.exception.message

            eventually(finds_no_table)  # the first statements may meet the ended connections
            self.assertEqual(stale.sql(f"SELECT sum(a)::INT FROM {new}"), [(1225,)])
            server.varve("verify", "--files")
