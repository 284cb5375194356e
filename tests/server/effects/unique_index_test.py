"""Unique indexes and constraints hold as in PostgreSQL."""

import random
import subprocess
import tempfile
import time

from tests.client.harness import TIMEOUT_SECONDS, free_port, program, varve
from tests.server.effects.fixture import ComparedTest

LIVE_NAMES = "CREATE UNIQUE INDEX names ON ducklake_table (schema_id, table_name) WHERE end_snapshot IS NULL"


def new_table(table_id, name):
    return ("INSERT INTO ducklake_table (table_id, begin_snapshot, schema_id, table_name) "
            f"VALUES ({table_id}, 0, 0, '{name}')")


class UniqueIndexTest(ComparedTest):
    def lake(self):
        """Two sessions of a new lake."""
        name = "lake" + self.database
        varve("init", f"--catalog={self.server.catalog(name)}", f"--data-path={self.server.data_path(name)}/")
        return [self.connect(self.varve, dbname=name, options="-c varve.guard=off") for _ in range(2)]

    def test_rows(self):
        self.same("""
            CREATE TABLE t (a int, b text, c int); CREATE UNIQUE INDEX ON t (a, b)
            INSERT INTO t VALUES (1, 'x'), (1, 'y'), (1, NULL), (1, NULL) | INSERT INTO t VALUES (1, 'x')
            INSERT INTO t VALUES (2, 'x'), (2, 'x') | UPDATE t SET b = 'x' WHERE b = 'y' | UPDATE t SET c = 1, a = a
            COPY t (a) FROM STDIN <<< 1 1 | INSERT INTO t SELECT i, 'z' FROM generate_series(1, 100) i
            INSERT INTO t SELECT i, 'z' FROM generate_series(150, 100, -1) i | UPDATE t SET a = a + 100 WHERE b = 'z'
            BEGIN | DELETE FROM t WHERE b = 'x' | SAVEPOINT s | INSERT INTO t VALUES (1, 'x') | ROLLBACK TO s
            INSERT INTO t VALUES (1, 'x', 2) | COMMIT | SELECT * FROM t ORDER BY 1, 2, 3
            BEGIN | TRUNCATE t | INSERT INTO t VALUES (1, 'x') | COMMIT | DROP INDEX t_a_b_idx
            INSERT INTO t VALUES (1, 'x') | CREATE UNIQUE INDEX i ON t (a) | CREATE UNIQUE INDEX i ON t (missing)
            CREATE UNIQUE INDEX i ON t (c) NULLS NOT DISTINCT | CREATE UNIQUE INDEX i ON t (c) WHERE missing > 0
            CREATE UNIQUE INDEX i ON t (c) | CREATE UNIQUE INDEX i ON t (c) | CREATE TABLE i (a int) | DROP INDEX t
            CREATE UNIQUE INDEX IF NOT EXISTS i ON t (a) | CREATE UNIQUE INDEX t ON t (c) | DROP TABLE i""")

    def test_types(self):
        for type_name, first, second in [
                ("float8", "0", "-0"), ("float4", "NaN", "NaN"), ("numeric(5,2)", "1.5", "1.50"),
                ("char(3)", "a", "a "), ("int", "1", "01"), ("time", "1:00", "01:00:00"),
                ("timestamptz", "2026-01-01 01:00+01", "2026-01-01 00:00Z"), ("bool", "t", "yes"), ("bytea", "a", "a"),
                ("date", "2026-01-01", "2026-1-1"), ("uuid", "a" * 32, "A" * 32), ("text", "a", "A"),
                ("numeric", "1.0", "1.00"), ("numeric", "10", "1.0"), ("interval", "1 mon", "720 hours"),
                ("interval", "1 day", "1 day 1 sec"), ("jsonb", "[1.0]", "[1]"), ("bpchar", "a", "a ")]:
            for table, key in (("TABLE", "UNIQUE"), ("TABLE", "PRIMARY KEY"), ("TEMP TABLE", "PRIMARY KEY")):
                self.same(f"""CREATE {table} t (a {type_name} {key}, b int) | INSERT INTO t VALUES ('{first}', 1)
                              INSERT INTO t VALUES ('{second}', 2)
                              INSERT INTO t VALUES ('{second}', 3) ON CONFLICT (a) DO UPDATE SET b = excluded.b
                              UPDATE t SET a = '{second}' WHERE b = 1 | SELECT b FROM t ORDER BY b | DROP TABLE t""")

    def test_a_primary_key_of_equal_values_holds_between_transactions(self):
        first, second = self.connect(self.varve), self.connect(self.varve)
        first("CREATE TABLE t (a numeric PRIMARY KEY)")
        second("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT FROM t")
        first("INSERT INTO t VALUES (1.0)")
        self.assertEqual(second("INSERT INTO t VALUES (1.00); COMMIT"), "23505")
        self.assertEqual(first("SELECT a::text FROM t"), [("1.0",)])

    def test_the_words_of_errors(self):
        ours, theirs = self.connect(self.varve), self.connect(self.postgres)
        for sql in ours, theirs:
            sql("CREATE TABLE t (k int PRIMARY KEY, a int, b text, UNIQUE NULLS NOT DISTINCT (a, b));"
                "INSERT INTO t VALUES (1, 1, 'x'), (2, 1, NULL)")
        for text in ("INSERT INTO t VALUES (3, 1, 'x')", "INSERT INTO t VALUES (3, 1, NULL)",
                     "INSERT INTO t VALUES (1, 1, 'x')", "CREATE UNIQUE INDEX ON t (a)", "DROP INDEX t_a_b_key"):
            self.assertEqual((ours(text), ours.error), (theirs(text), theirs.error))

    def test_definitions_follow_their_table(self):
        indexes = "SELECT indexname, indexdef FROM pg_indexes WHERE schemaname = 'public' ORDER BY 1"
        self.same(f"""
            CREATE TABLE t (a int UNIQUE, b int, "G x" int, CONSTRAINT c UNIQUE NULLS NOT DISTINCT (a, b))
            CREATE UNIQUE INDEX p ON t (b) WHERE "G x" IS NULL | {indexes} | INSERT INTO t VALUES (1, 1)
            SELECT indisunique, indnullsnotdistinct, indkey::text, pg_get_expr(indpred, indrelid), \
                   pg_get_indexdef(indexrelid) FROM pg_index WHERE indrelid = 't'::regclass ORDER BY 5
            SELECT conname, contype, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 't'::regclass \
                   ORDER BY 1
            ALTER TABLE t RENAME "G x" TO "end" | ALTER TABLE t RENAME b TO z | ALTER TABLE t RENAME TO u | {indexes}
            ALTER TABLE u ADD d int DEFAULT 7 UNIQUE | INSERT INTO u VALUES (2, 1, NULL, 8) | {indexes}
            INSERT INTO u VALUES (2, 1, 5) | INSERT INTO u VALUES (2, 1, 5, 8) | ALTER TABLE u ADD UNIQUE (z)
            CREATE TABLE l (LIKE u INCLUDING INDEXES) | INSERT INTO l VALUES (1, 1), (2, 1) | DROP TABLE l
            ALTER TABLE u ADD PRIMARY KEY (d) | INSERT INTO u VALUES (1, 9, 9, 9) | DROP INDEX u_pkey
            ALTER TABLE u DROP "end" | DROP INDEX c | ALTER TABLE u DROP CONSTRAINT c | {indexes}
            BEGIN | ALTER TABLE u DROP CONSTRAINT t_a_key | INSERT INTO u VALUES (1, 9, 9) | ROLLBACK
            INSERT INTO u VALUES (1, 9, 9) | DROP TABLE u | CREATE TABLE u (a int) | {indexes}""")

    def test_on_conflict(self):
        self.same("""
            CREATE TABLE t (k int PRIMARY KEY, a int UNIQUE, b int, gone bool); INSERT INTO t VALUES (1, 1, 1, false)
            CREATE UNIQUE INDEX p ON t (b) WHERE NOT gone | INSERT INTO t VALUES (2, 1) ON CONFLICT DO NOTHING
            INSERT INTO t VALUES (2, 1) ON CONFLICT (a) DO NOTHING
            INSERT INTO t VALUES (2, 1) ON CONFLICT (k) DO NOTHING
            INSERT INTO t VALUES (1, 2) ON CONFLICT (a) DO NOTHING
            INSERT INTO t VALUES (1, 1) ON CONFLICT (a) DO NOTHING
            INSERT INTO t VALUES (2, 1, 5) ON CONFLICT (a) DO UPDATE SET b = excluded.b RETURNING *
            INSERT INTO t VALUES (2, 1) ON CONFLICT ON CONSTRAINT t_a_key DO UPDATE SET b = t.b + 1 RETURNING *
            INSERT INTO t VALUES (2, 2, 6, false) ON CONFLICT (b) DO NOTHING
            INSERT INTO t VALUES (2, 2, 6, false) ON CONFLICT (b) WHERE NOT gone DO UPDATE SET gone = true RETURNING *
            INSERT INTO t VALUES (3, 3), (4, 3) ON CONFLICT (a) DO UPDATE SET b = 0
            INSERT INTO t VALUES (3, 3), (4, 3) ON CONFLICT (a) DO NOTHING | SELECT * FROM t ORDER BY k""")

    def test_random_statements(self):
        for seed in range(3):
            pick = random.Random(seed)
            script = ["DROP TABLE IF EXISTS t; CREATE TABLE t (a int, b int, c int)",
                      "CREATE UNIQUE INDEX ON t (a, b) WHERE c IN (0, 1)"]
            for _ in range(80):
                a, b, c, rows = pick.randrange(60), pick.choice([0, 1, "NULL"]), pick.randrange(3), pick.choice([1, 25])
                insert = f"INSERT INTO t SELECT {a} + i, {b}::int, {c} FROM generate_series(1, {rows}) i"
                script.append(pick.choice([
                    insert, f"{insert} ON CONFLICT DO NOTHING",
                    f"UPDATE t SET c = {c} WHERE a BETWEEN {a} AND {a + rows}",
                    f"{insert} ON CONFLICT (a, b) WHERE c IN (1, 0) DO UPDATE SET c = 2",
                    f"DELETE FROM t WHERE a BETWEEN {a} AND {a + 20}", "BEGIN", "COMMIT", "COMMIT"]))
            with self.subTest(seed=seed):
                self.same("\n".join([*script, "COMMIT", "SELECT * FROM t ORDER BY 1, 2, 3"]))

    def test_the_second_of_two_writers_of_a_key_fails(self):
        first, second = self.sql, self.connect(self.varve)
        first("CREATE TABLE t (a int UNIQUE, b int)")
        second("BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE t")
        self.assertEqual(first("INSERT INTO t VALUES (1)"), [])
        self.assertEqual(second("INSERT INTO t VALUES (1), (11); COMMIT"), "23505")
        self.assertEqual(second.error[2], "t_a_key")
        second("ROLLBACK")
        second("BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE t")
        first("INSERT INTO t VALUES (5), (7)")
        first("DELETE FROM t WHERE a = 5")
        self.assertEqual(second("INSERT INTO t VALUES (5), (6); COMMIT"), [])
        self.assertEqual(first("SELECT a FROM t ORDER BY a"), [(1,), (5,), (6,), (7,)])

    def test_a_writer_that_began_before_the_index_cannot_violate_it(self):
        creator, writer = self.lake()
        creator("CREATE TABLE t (a int); INSERT INTO t VALUES (1);" + new_table(1, "t"))
        for index, write, state in [("CREATE UNIQUE INDEX ON t (a)", "INSERT INTO t VALUES (1)", "40001"),
                                    (LIVE_NAMES, new_table(2, "t"), "23505")]:
            writer("BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE t")
            self.assertEqual(creator(index), [])
            self.assertEqual(writer(f"{write}; COMMIT"), state)
            writer("ROLLBACK")

    def test_an_index_fails_over_duplicates_from_after_its_snapshot(self):
        creator, writer = self.lake()
        creator("CREATE TABLE t (a int)")
        for index, write, state in [("CREATE UNIQUE INDEX ON t (a)", "INSERT INTO t VALUES (1), (1)", "40001"),
                                    (LIVE_NAMES, new_table(1, "t") + ";" + new_table(2, "t"), "23505")]:
            creator("BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE t")
            self.assertEqual(writer(write), [])
            self.assertEqual(creator(f"{index}; COMMIT"), state)
            creator("ROLLBACK")

    def test_keys_of_ducklake_tables_survive_a_restart(self):
        sql, _ = self.lake()
        self.assertEqual(sql(f"{LIVE_NAMES}; {new_table(1, 't')}; ALTER TABLE ducklake_table_stats "
                             "ADD PRIMARY KEY (record_count); INSERT INTO ducklake_table_stats VALUES (1, 1)"), [])
        self.server.stop()
        self.server.start()
        sql = self.connect(self.varve, dbname="lake" + self.database, options="-c varve.guard=off")
        self.assertEqual(sql(new_table(2, "t")), "23505")
        self.assertEqual(sql("INSERT INTO ducklake_table_stats VALUES (2, 1)"), "23505")
        self.assertEqual(sql("INSERT INTO ducklake_table_stats VALUES (2, NULL)"), "23502")
        self.assertEqual(sql(f"UPDATE ducklake_table SET end_snapshot = 0; {new_table(2, 't')}"), [])

    def test_export_and_import_keep_the_index(self):
        sql, _ = self.lake()
        self.assertEqual(sql(f"{LIVE_NAMES}; {new_table(1, 't')}"), [])
        files, copy = f"csv:{self.server.folder}/{self.database}.csv", "copy" + self.database
        self.server.varve("export", "--history", f"--to={files}", lake="lake" + self.database)
        self.server.varve("import", f"--from={files}", "--keep-anomalies", lake=copy)
        self.assertEqual(self.connect(self.varve, dbname=copy)(new_table(2, "t")), "23505")

    def test_a_promoted_follower_enforces_the_index(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())

        def serve(name, *flags):
            port = free_port()
            process = self.enterContext(subprocess.Popen(
                [program("VARVE"), "serve", f"--catalog={folder}/{name}", f"--store=file:{folder}/store",
                 f"--listen=127.0.0.1:{port}", "--log-level=error", *flags], stdout=subprocess.PIPE, text=True))
            self.addCleanup(process.kill)
            self.assertIn("ready", process.stdout.readline())
            return port, self.connect(f"host=127.0.0.1 port={port} user=varve", dbname="lake")

        _, writer = serve("writer")
        port, follower = serve("follower", "--follow")
        self.assertEqual(writer("CREATE TABLE t (a int UNIQUE); INSERT INTO t VALUES (1)"), [])
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while not follower("SELECT 1 FROM pg_indexes WHERE indexname = 't_a_key'"):
            self.assertLess(time.monotonic(), deadline)
            time.sleep(0.01)
        varve("promote", f"--server=127.0.0.1:{port}")
        promoted = self.connect(f"host=127.0.0.1 port={port} user=varve", dbname="lake")
        self.assertEqual(promoted("INSERT INTO t VALUES (1)"), "23505")
