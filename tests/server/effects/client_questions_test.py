"""What the server tells a DuckLake client does not depend on the form in which the client asks."""

import contextlib
import unittest

import psycopg
import psycopg2

from tests.admin.fixture import ROOT
from tests.client.harness import CommandError, Server, varve
from tests.server.effects.fixture import ComparedTest, ServerTest

LISTING = "SELECT data_file_id, path, row_id_start, record_count FROM ducklake_data_file WHERE table_id = 1 AND "
LISTED_BY_PG_TABLES = ("SELECT 1 FROM pg_catalog.pg_tables "
                       "WHERE schemaname = 'public' AND tablename = 'ducklake_inlined_delete_1' LIMIT 1")


class ExpiredDeletesTest(ServerTest):
    def setUp(self):
        super().setUp()
        with contextlib.closing(self.server.attach(self.database)) as duck:
            duck.sql("CREATE TABLE t AS FROM range(100); DELETE FROM t; INSERT INTO t FROM range(50); DELETE FROM t;"
                     "CALL ducklake_expire_snapshots('lake', versions => [0, 1])")

    def test_a_listing_of_deletes_that_begins_with_them_is_refused(self):
        for ends in ["end_snapshot = 2", "2 = end_snapshot", "end_snapshot IN (2, 4)", "end_snapshot BETWEEN 2 AND 4",
                     "end_snapshot > 1 AND end_snapshot < 3", "(end_snapshot = 2 OR end_snapshot = 3)",
                     "end_snapshot >= 0 AND end_snapshot >= 2 AND end_snapshot <= 4 AND end_snapshot NOT IN (3)"]:
            for query in LISTING + ends, f"SELECT max(path || row_id_start) FROM ({LISTING} {ends}) AS files":
                with self.subTest(query):
                    self.assertEqual(self.sql(query), "55000")
                    self.assertIn("snapshot 2 has deleted have expired", self.sql.error[0])

    def test_duckdb_2_is_told_the_reason_by_a_file_that_it_refuses(self):
        query = LISTING.replace("record_count", "file_format, end_snapshot") + "end_snapshot = 2"
        self.assertEqual(self.sql(query), "55000")
        ((*_, file_format, end),) = self.sql(f"BEGIN TRANSACTION ISOLATION LEVEL REPEATABLE READ; {query}")
        self.assertIn("snapshot 2 has deleted have expired", file_format)
        self.assertEqual(end, 2)

    def test_the_client_is_refused_however_it_asks(self):
        duck = self.server.attach(self.database)
        for snapshot in 2, 3:
            duck.sql(f"SET VARIABLE at{snapshot} = "
                     f"(SELECT snapshot_time FROM snapshots() WHERE snapshot_id = {snapshot})")
        for function in "table_changes", "table_deletions":
            for bounds in ["2, 2", "2, 4", "getvariable('at2'), getvariable('at2')",
                           "getvariable('at2'), getvariable('at3')"]:
                with self.subTest(function=function, bounds=bounds):
                    self.assertRaisesRegex(CommandError, "snapshot 2 has deleted have expired",
                                           duck.sql, f"SELECT count(*) FROM {function}('t', {bounds})")
        for source in "table_deletions('t', 4, 4)", "table_insertions('t', 2, 4)", "t AT (VERSION => 3)":
            self.assertEqual(duck.sql(f"SELECT count(range) FROM {source}"), [(50,)])

    def test_other_reads_of_those_files_are_answered(self):
        ended = "FROM ducklake_data_file WHERE table_id = 1 AND end_snapshot IN (2, 4)"
        for query in [LISTING + "end_snapshot = 4", LISTING + "end_snapshot BETWEEN 3 AND 4",
                      LISTING + "end_snapshot > 1",
                      LISTING + "begin_snapshot <= 3 AND (end_snapshot IS NULL OR end_snapshot > 3)",
                      f"SELECT count(*) {ended}", f"SELECT path {ended}", f"SELECT * {ended}"]:
            with self.subTest(query):
                rows = self.sql(query)
                self.assertIsInstance(rows, list, self.sql.error)
                self.assertEqual(len(rows), 1)


class PlansTest(ComparedTest):
    def test_a_lateral_subquery_may_or_may_not_refer_to_earlier_items(self):
        """DuckDB 2.0 lists the files of table_insertions with one that does not, and that has a native plan."""
        self.same("CREATE TABLE ducklake_inlined_delete_1 (file_id int8, row_id int8, begin_snapshot int8);"
                  "INSERT INTO ducklake_inlined_delete_1 VALUES (1, 2, 0), (2, 3, 0), (2, 7, 0);"
                  "CREATE TABLE ducklake_inlined_delete_2 (LIKE ducklake_inlined_delete_1);"
                  "INSERT INTO ducklake_inlined_delete_2 VALUES (1, 1, 0), (2, 5, 0), (3, 0, 0)")
        for inner, is_native in [("* FROM {} WHERE row_id > 2", True), ("* FROM {} WHERE file_id > 1", True),
                                 ("* FROM {} WHERE row_id > x", False), ("* FROM {} WHERE row_id > a.x", False),
                                 ("file_id, x AS row_id FROM {}", False),
                                 ("* FROM {0} WHERE row_id > (SELECT min(row_id) FROM {0} WHERE row_id > x)", False)]:
            query = ("SELECT a.file_id, b.row_id FROM ducklake_inlined_delete_2 AS a (file_id, x) LEFT JOIN LATERAL "
                     f"(SELECT {inner.format('ducklake_inlined_delete_1')}) AS b "
                     "ON b.file_id = a.file_id ORDER BY 1, 2")
            self.same(query)
            self.assertEqual("DuckDB" not in str(self.sql(f"EXPLAIN {query}")), is_native, query)


class LargeFlushTest(ServerTest):
    def test_rows_that_a_later_commit_has_deleted_stay_if_the_statement_spares_them(self):
        with contextlib.closing(self.server.attach(self.database, "DATA_INLINING_ROW_LIMIT 5000")) as duck:
            duck.sql("CREATE TABLE t (i INT); INSERT INTO t FROM range(2000); DELETE FROM t WHERE i = 7")
        ((table,),) = self.sql("SELECT table_name FROM ducklake_inlined_data_tables")
        _, begin, end, _ = (name for name, in self.sql(
            f"SELECT attname FROM pg_attribute WHERE attrelid = '{table}'::regclass AND attnum > 0 ORDER BY attnum"))
        for flushed, left in (2, [(7,)]), (3, []):
            self.assertEqual(self.sql(f"""BEGIN; INSERT INTO ducklake_snapshot VALUES (4, now(), 1, 2, 9);
                DELETE FROM {table} WHERE {begin} <= {flushed} AND ({end} IS NULL OR {end} <= {flushed});
                SELECT i FROM {table}"""), left)
            self.sql("ROLLBACK")


class InlinedTablesTest(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(Server())

    def assert_described_as_listed(self, lake):
        """DuckDB's postgres extension fails if Describe and pg_attribute disagree about a column."""
        types = set()
        with psycopg.connect(self.server.conninfo(lake), autocommit=True) as connection:
            tables = connection.execute("SELECT tablename FROM pg_tables WHERE tablename LIKE 'ducklake_inlined_d%'")
            for table, in tables.fetchall():
                listed = connection.execute(
                    "SELECT attname::text, atttypid::int8, atttypmod FROM pg_attribute "
                    f"WHERE attrelid = '{table}'::regclass AND attnum > 0 ORDER BY attnum").fetchall()
                columns = ", ".join('"' + name.replace('"', '""') + '"' for name, *_ in listed)
                connection.pgconn.prepare(b"", f"SELECT {columns} FROM {table}".encode())
                result = connection.pgconn.describe_prepared(b"")
                self.assertEqual([(result.fname(i).decode(), result.ftype(i), result.fmod(i))
                                  for i in range(result.nfields)], listed, table)
                types |= {oid for _, oid, _ in listed}
        self.assertGreater(len(types), 10)

    def test_describe_agrees_with_pg_attribute_for_every_type(self):
        types = """BOOLEAN TINYINT SMALLINT INT BIGINT HUGEINT UTINYINT USMALLINT UINTEGER UBIGINT UHUGEINT FLOAT DOUBLE
            DECIMAL(4,1) DECIMAL(38,10) DATE TIME TIMETZ TIMESTAMP TIMESTAMP_S TIMESTAMP_MS TIMESTAMP_NS TIMESTAMPTZ
            INTERVAL VARCHAR BLOB JSON UUID INT[] MAP(INT,VARCHAR)""".split() + ["STRUCT(a INT)"]
        columns = ", ".join(f"c{i} {name}" for i, name in enumerate(types))
        self.server.attach().sql(f"CREATE TABLE t ({columns}); INSERT INTO t (c0) VALUES (true)")
        self.assert_described_as_listed("lake")
        # An import declares no types of PostgreSQL, so the server derives them.
        self.server.varve("export", f"--to=csv:{self.server.folder}/csv", "--history")
        for lake, source in ("copy", self.server.folder / "csv"), ("newer", ROOT / "golden/data/ducklake-small-1.1"):
            varve("import", "--keep-anomalies", f"--from=csv:{source}", f"--catalog={self.server.catalog(lake)}")
            self.assert_described_as_listed(lake)

    def test_a_user_who_may_not_read_inlined_deletes_learns_that_they_exist(self):
        """DuckDB remembers that there are none, and would read the deleted rows after a GRANT."""
        self.server.attach().sql("CREATE TABLE t AS FROM range(100); DELETE FROM t WHERE range = 7")
        self.server.sql("CREATE USER boss SUPERUSER PASSWORD 'secret-1'; CREATE USER ana PASSWORD 'secret-2';"
                        "GRANT INSERT ON main.t TO ana")
        login = {"user": "ana", "password": "secret-2"}
        self.assertEqual(self.server.sql(LISTED_BY_PG_TABLES, **login), [(1,)])
        self.assertEqual(self.server.sql(LISTED_BY_PG_TABLES.replace("delete_1", "delete_2"), **login), [])
        self.assertRaises(psycopg2.Error, self.server.sql, "SELECT * FROM ducklake_inlined_delete_1", **login)
