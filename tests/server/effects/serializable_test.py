"""Transactions that commit at SERIALIZABLE have the results of some serial order."""

import itertools
import random

from tests.server.effects.fixture import ComparedTest

BEGIN = "BEGIN ISOLATION LEVEL SERIALIZABLE"
TABLES = "public.t", "other.t"
ROWS = [(0, 0), (1, 1), (2, 0)]


def random_step(pick, table, new_key):
    """A statement, and a function that applies it to a dict of tables and returns its rows."""
    key, value = pick.randrange(3), pick.randrange(2)

    def update(tables):
        if key in tables[table]:
            tables[table][key] = 1 - tables[table][key]
        return []

    def delete(tables):
        tables[table] = {k: v for k, v in tables[table].items() if not (k == key and v == value)}
        return []

    return pick.choice([
        (f"SELECT v FROM {table} WHERE k = {key}", lambda tables: [(v,) for k, v in tables[table].items() if k == key]),
        (f"SELECT count(*) FROM {table} WHERE v = {value}",
         lambda tables: [(list(tables[table].values()).count(value),)]),
        (f"UPDATE {table} SET v = 1 - v WHERE k = {key}", update),
        (f"DELETE FROM {table} WHERE k = {key} AND v = {value}", delete),
        (f"INSERT INTO {table} VALUES ({new_key}, {value})",
         lambda tables: tables[table].update({new_key: value}) or [])])


def has_serial_order(committed, final):
    """`committed`: of each transaction, its steps' functions with the rows that they gave."""
    for order in itertools.permutations(committed):
        tables = {table: dict(ROWS) for table in TABLES}
        if all(apply(tables) == rows for steps in order for apply, rows in steps) and tables == final:
            return True
    return False


class SerializableTest(ComparedTest):
    def interleave(self, sessions, seed, level, lakes):
        """Runs random transactions. Returns how many committed, and whether they have a serial order."""
        pick, keys = random.Random(seed), itertools.count(10)
        for table in TABLES:
            self.assertEqual(self.sql(f"DELETE FROM {table}; INSERT INTO {table} VALUES {str(ROWS)[1:-1]}"), [])
        pending, seen, committed = {}, {}, []
        for sql in sessions:
            home = pick.choice(lakes)
            read = random_step(pick, pick.choice(lakes), 0)
            while not read[0].startswith("SELECT"):
                read = random_step(pick, pick.choice(lakes), 0)
            pending[sql] = [read, *(random_step(pick, home, next(keys)) for _ in range(2)), ("COMMIT", lambda _: [])]
            seen[sql] = []
            sql(f"BEGIN ISOLATION LEVEL {level}")
        while pending:
            sql = pick.choice(list(pending))
            text, apply = pending[sql].pop(0)
            rows = sql(text)
            if isinstance(rows, str):
                self.assertIn(rows, ("40001", "55P03"), f"seed {seed}: {text}")
                sql("ROLLBACK")
                del pending[sql]
                continue
            seen[sql].append((apply, rows))
            if text == "COMMIT":
                committed.append(seen[sql])
                del pending[sql]
        final = {table: dict(self.sql(f"TABLE {table}")) for table in TABLES}
        return len(committed), has_serial_order(committed, final)

    def test_seeded_interleavings(self):
        self.sql("CREATE SCHEMA other")
        for table in TABLES:
            self.sql(f"CREATE TABLE {table} (k int PRIMARY KEY, v int)")
        # One thread drives all sessions, so a writer gives up where it would wait.
        sessions = [self.connect(self.varve, options="-c lock_timeout=1") for _ in range(3)]
        for lakes in TABLES[:1], TABLES:
            commits = 0
            for seed in range(100):
                count, is_serial = self.interleave(sessions, seed, "SERIALIZABLE", lakes)
                self.assertTrue(is_serial, f"seed {seed}, {lakes}")
                commits += count
            self.assertGreater(commits, 120, "more than the first of each round commit")
            self.assertFalse(all(self.interleave(sessions, seed, "REPEATABLE READ", lakes)[1] for seed in range(100)),
                             "the same rounds have anomalies at a weaker level")

    def race(self, conninfo, first, second):
        """The second transaction reads before the first commits. Returns its outcome and message."""
        a, b = self.connect(conninfo), self.connect(conninfo)
        a("DROP TABLE IF EXISTS t; CREATE TABLE t (k int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 1), (2, 1)")
        read, write = second
        b(f"{BEGIN}; {read}")
        self.assertEqual(a(f"{BEGIN}; {first}; COMMIT"), [])
        return b(f"{write}; COMMIT"), b.error and b.error[0]

    def test_anomalies_fail_as_in_postgresql(self):
        absent = "SELECT * FROM t WHERE v = 7"
        for name, first, second in [
                ("write skew", "TABLE t; DELETE FROM t WHERE k = 1", ("TABLE t", "DELETE FROM t WHERE k = 2")),
                ("phantom", f"{absent}; INSERT INTO t VALUES (3, 7)", (absent, "INSERT INTO t VALUES (4, 7)")),
                ("same key", f"{absent}; INSERT INTO t VALUES (3, 7)", (absent, "INSERT INTO t VALUES (3, 7)"))]:
            with self.subTest(name):
                outcome = self.race(self.varve, first, second)
                self.assertEqual(outcome, self.race(self.postgres, first, second))
                self.assertEqual(outcome[0], "40001")

    def test_a_key_that_was_found_taken_counts_as_read(self):
        second = "INSERT INTO t VALUES (1, 0) ON CONFLICT DO NOTHING", "UPDATE t SET v = 0 WHERE k = 2"
        a, b = self.sql, self.connect(self.varve)
        a("CREATE TABLE t (k int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 1), (2, 1)")
        b(f"{BEGIN}; {second[0]}")
        self.assertEqual(a(f"{BEGIN}; TABLE t; DELETE FROM t WHERE k = 1; COMMIT"), [])
        self.assertEqual(b(f"{second[1]}; COMMIT"), "40001")

    def test_readers_and_writers_of_other_rows_commit(self):
        first = "UPDATE t SET v = 2 WHERE k = 1"
        for second in ("TABLE t", "SELECT 1"), ("SELECT v FROM t WHERE k = 2", "UPDATE t SET v = 2 WHERE k = 2"):
            self.assertEqual(self.race(self.varve, first, second), ([], None))

    def test_numbers_of_a_sequence_are_no_conflict(self):
        a, b = self.sql, self.connect(self.varve)
        a("CREATE TABLE t (k serial PRIMARY KEY)")
        for sql in a, b:
            sql(f"{BEGIN}; INSERT INTO t DEFAULT VALUES")
        self.assertEqual([a("COMMIT"), b("COMMIT")], [[], []])

    def test_the_level_is_shown(self):
        show = "SHOW transaction_isolation"
        self.same(f"""
            {BEGIN} | {show} | COMMIT AND CHAIN | {show} | COMMIT | {show}
            BEGIN | SET transaction_isolation = serializable | {show} | COMMIT
            SET default_transaction_isolation = 'SERIALIZABLE' | {show} | SHOW default_transaction_isolation
            SET SESSION CHARACTERISTICS AS TRANSACTION ISOLATION LEVEL REPEATABLE READ | {show}
            BEGIN | SELECT 1 | SET TRANSACTION ISOLATION LEVEL SERIALIZABLE | ROLLBACK
            SET SESSION CHARACTERISTICS AS TRANSACTION ISOLATION LEVEL SERIALIZABLE | {show}""")
        self.same(show, options="-c default_transaction_isolation=serializable")
