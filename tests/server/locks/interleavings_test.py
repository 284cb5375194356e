"""Locking statements in scripted and seeded orders wait, fail and answer as they do in a live PostgreSQL."""

import collections
import os
import random

from tests.server.effects.fixture import ServerTest, postgres
from tests.server.locks.clients import WAITS, Group

TABLES = """DROP TABLE IF EXISTS t, u, bag, pin; CREATE TABLE pin (i int);
    CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 0), (2, 0), (3, 0);
    CREATE TABLE u (id int PRIMARY KEY, t int); INSERT INTO u VALUES (10, 1), (20, 2);
    CREATE TABLE bag (v int); INSERT INTO bag VALUES (1), (2)"""
SNAPSHOT = "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT * FROM pin"
TABLE_MODES = ["ACCESS SHARE", "ROW SHARE", "ROW EXCLUSIVE", "SHARE UPDATE EXCLUSIVE", "SHARE", "SHARE ROW EXCLUSIVE",
               "EXCLUSIVE", "ACCESS EXCLUSIVE"]
ROW_MODES = ["KEY SHARE", "SHARE", "NO KEY UPDATE", "UPDATE"]
HISTORIES = int(os.environ.get("VARVE_TEST_HISTORIES", 60))


def random_statement(rng, begin):
    """`begin`: what began the client's transaction, if it has one. It avoids the differences of docs/locks.md:
    only row 3 is deleted, and it is neither updated nor inserted again."""
    if begin is None and rng.random() < 0.8:
        return rng.choice(["BEGIN", "BEGIN", SNAPSHOT])
    row, key, shared = rng.randint(1, 2), rng.choice([1, 4, 5]), rng.choice(["", "_shared"])
    mode = rng.choice(ROW_MODES[1:] if begin == SNAPSHOT else ROW_MODES)
    policy = rng.choice(["", "", "NOWAIT", "SKIP LOCKED"])
    choices = {
        f"SELECT * FROM t WHERE id = {row} FOR {mode} {policy}": 5,
        f"SELECT * FROM t WHERE id = 3 FOR {rng.choice(ROW_MODES)} {policy}": 2,
        f"SELECT * FROM t WHERE id < 4 ORDER BY id LIMIT 1 FOR {mode} SKIP LOCKED": 1,
        f"UPDATE t SET v = v + {rng.randint(0, 1)} WHERE id = {row} RETURNING v": 5,
        "DELETE FROM t WHERE id = 3": 0.5,
        f"INSERT INTO t VALUES ({key}, 0)": 1,
        f"INSERT INTO t VALUES ({key}, 0) ON CONFLICT DO NOTHING": 1,
        f"INSERT INTO t VALUES ({key}, 0) ON CONFLICT (id) DO UPDATE SET v = t.v + 1 RETURNING v": 1,
        "SELECT * FROM t ORDER BY id": 1,
        f"LOCK TABLE {rng.choice('tu')} IN {rng.choice(TABLE_MODES[1:])} MODE {rng.choice(['', 'NOWAIT'])}": 2,
        f"SELECT pg_{rng.choice(['', 'try_'])}advisory_xact_lock{shared}({row})": 2,
        f"SELECT pg_{rng.choice(['', 'try_'])}advisory_lock{shared}({row})": 0.5,
        f"SELECT pg_advisory_unlock{shared}({row})": 1,
        "SAVEPOINT s": 1.5, "ROLLBACK TO s": 1, "COMMIT": 4, "ROLLBACK": 1}
    return rng.choices(list(choices), choices.values())[0]


class InterleavingsTest(ServerTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.postgres = cls.enterClassContext(postgres())

    def begin(self):
        for group in getattr(self, "groups", ()):
            group.close()
        self.groups = Group(self.varve, dbname=self.database), Group(self.postgres, dbname="postgres")
        self.history = []
        for group in self.groups:
            self.addCleanup(group.close)
            # It ends when the sessions of the last history have.
            self.assertEqual(group.watcher(f"{TABLES}; SELECT pg_advisory_xact_lock(1), pg_advisory_xact_lock(2)"),
                             [("", "")])

    def step(self, name, text):
        """Returns the outcomes on both servers."""
        ours, theirs = self.groups
        before = dict.fromkeys(ours.busy() + [name], WAITS)
        outcomes = ours.step(name, text)
        # PostgreSQL looks for a deadlock once in each wait, and its victim is whoever looks. So none may look later.
        theirs.clients[name](f"SET deadlock_timeout = '{'1h' if outcomes == before else '1ms'}'")
        self.history.append(f"{name}: {text} -> {outcomes}")
        return outcomes, theirs.step(name, text)

    def assert_alike(self, ours, theirs):
        self.assertEqual(ours, theirs, "\n" + "\n".join(self.history))

    def same(self, script):
        """Steps end at a line break or " | ", and begin with their client's name. Returns all outcomes."""
        self.begin()
        seen = []
        for line in script.strip().replace(" | ", "\n").splitlines():
            ours, theirs = self.step(*line.strip().split(": ", 1))
            self.assert_alike(ours, theirs)
            seen += ours.values()
        return seen

    def run_history(self, rng, seen):
        self.begin()
        ours, theirs = self.groups
        begins = dict.fromkeys(ours.clients)
        failed = set()
        for _ in range(30):
            name = rng.choice([name for name in ours.clients if name not in ours.busy()])
            text = rng.choice(["ROLLBACK", "ROLLBACK TO s"]) if name in failed else random_statement(rng, begins[name])
            waits_for_several = any(len(names) > 1 for names in ours.blockers().values())
            outcomes, expected = self.step(name, text)
            if waits_for_several and str(outcomes[name]).startswith("40P01") and expected[name] == WAITS:
                return  # PostgreSQL waits for a row's holders one by one, and finds this deadlock later
            self.assert_alike(outcomes, expected)
            if len(ours.busy()) > 1:  # PostgreSQL serves several waiters of a row in no fixed order
                self.history.append(f"{name} is cancelled")
                outcomes = ours.cancel(name)
                self.assert_alike(outcomes, theirs.cancel(name))
            if text.startswith("BEGIN") or text in ("COMMIT", "ROLLBACK"):
                begins[name] = text if text.startswith("BEGIN") else None
            failed.discard(name)
            for client, outcome in outcomes.items():
                seen[str(outcome)[:5]] += 1
                if str(outcome)[0].isdigit() and begins[client]:
                    failed.add(client)

    def test_seeded_histories(self):
        first = int(os.environ.get("VARVE_TEST_SEED", 0))
        seen = collections.Counter()
        for seed in range(first, first + HISTORIES):
            with self.subTest(seed=seed):
                self.run_history(random.Random(seed), seen)
        self.assertLessEqual({WAITS, "40P01", "40001", "55P03", "23505", "57014"}, set(seen))

    def test_every_pair_of_table_modes(self):
        statements = [f"LOCK t IN {mode} MODE" for mode in TABLE_MODES] + [
            "SELECT 1 FROM t", "SELECT 1 FROM t WHERE false FOR UPDATE", "DELETE FROM t WHERE false"]
        self.same("\n".join(f"a: BEGIN; {first} | b: BEGIN; {second} | a: COMMIT | b: COMMIT"
                            for first in statements for second in statements))

    def test_every_pair_of_row_locks_and_writes(self):
        statements = [f"SELECT * FROM t WHERE id = 1 FOR {mode}" for mode in ROW_MODES] + [
            "UPDATE t SET v = v WHERE id = 1", "UPDATE t SET id = 9 WHERE id = 1", "DELETE FROM t WHERE id = 1",
            "INSERT INTO t VALUES (1, 5) ON CONFLICT (id) DO UPDATE SET v = 7 WHERE false"]
        self.same("\n".join(
            f"a: BEGIN; {first} | b: {begin}; {second} | a: {end} | b: ROLLBACK | c: DELETE FROM t; INSERT INTO t "
            "VALUES (1, 0)" for first in statements for second in statements[:-1] for begin in ("BEGIN", SNAPSHOT)
            for end in ("COMMIT", "ROLLBACK") if (begin, end, first[:17]) != (SNAPSHOT, "COMMIT", "UPDATE t SET id =")))

    def test_the_rows_that_a_query_locks(self):
        probe = ("b: SELECT id FROM t ORDER BY 1 FOR UPDATE SKIP LOCKED | "
                 "b: SELECT id FROM u ORDER BY 1 FOR NO KEY UPDATE SKIP LOCKED | a: ROLLBACK")
        self.same("\n".join(f"a: BEGIN; {query} | {probe}" for query in [
            "SELECT v, id, id + 1 AS v FROM t ORDER BY id DESC LIMIT 2 FOR UPDATE",
            "SELECT id FROM t ORDER BY id LIMIT 2 - 1 OFFSET 1 FOR SHARE",
            "SELECT id FROM t LIMIT 0 FOR UPDATE SKIP LOCKED",
            "SELECT * FROM t JOIN u ON u.t = t.id WHERE u.id = 20 FOR UPDATE",
            "SELECT * FROM t x, u WHERE u.t = x.id ORDER BY 1 FOR UPDATE OF x FOR KEY SHARE OF u",
            "SELECT * FROM t LEFT JOIN u ON u.t = t.id WHERE u.id IS NULL FOR UPDATE OF t",
            "SELECT count(*) FROM (SELECT id FROM t WHERE id > 1 FOR UPDATE) s",
            "SELECT * FROM u WHERE t = (SELECT id FROM t WHERE id = 2 FOR SHARE)",
            "SELECT id FROM t WHERE id IN (SELECT t FROM u) ORDER BY 1 FOR UPDATE",
            "WITH w AS (SELECT 2 AS n), l AS (SELECT id FROM t, w WHERE id = n FOR UPDATE) SELECT * FROM l",
            "WITH j AS (SELECT id FROM t ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED) "
            "UPDATE u SET t = 7 FROM j WHERE u.t = j.id RETURNING u.id",
            "DELETE FROM u WHERE t IN (SELECT id FROM t WHERE id = 2 FOR UPDATE) RETURNING *",
            "INSERT INTO bag SELECT id FROM t WHERE id = 3 FOR KEY SHARE",
            "DECLARE c CURSOR FOR SELECT id FROM t WHERE id = 2 FOR UPDATE; FETCH ALL FROM c",
            "PREPARE p AS SELECT id FROM t WHERE id = $1 FOR UPDATE; EXECUTE p(3)",
            "SELECT DISTINCT v FROM t FOR UPDATE", "SELECT count(*) FROM t FOR SHARE",
            "SELECT v FROM t GROUP BY v FOR UPDATE", "SELECT rank() OVER () FROM t FOR UPDATE",
            "SELECT id FROM t UNION SELECT 1 FOR UPDATE", "SELECT * FROM t FOR UPDATE OF u",
            "SELECT * FROM t LEFT JOIN u ON u.t = t.id FOR UPDATE",
            "SET TRANSACTION READ ONLY; SELECT * FROM t FOR KEY SHARE"]))

    def test_skip_locked_looks_past_many_locked_rows(self):
        self.assertIn([(301,), (302,)], self.same("""
            a: INSERT INTO t SELECT g, 0 FROM generate_series(4, 400) g
            a: BEGIN; UPDATE t SET v = 1 WHERE id <= 300
            b: SELECT id FROM t ORDER BY id LIMIT 2 FOR UPDATE SKIP LOCKED"""))

    def test_a_statement_that_waits_takes_effect_once(self):
        self.same("""
            a: BEGIN; UPDATE t SET v = 10 WHERE id = 2 | b: UPDATE t SET v = v + 1 | a: COMMIT
            a: BEGIN; INSERT INTO t VALUES (5, 0) | b: INSERT INTO t VALUES (4, 1), (5, 1) | a: ROLLBACK
            a: BEGIN; DELETE FROM t WHERE id = 1 | b: INSERT INTO t VALUES (1, 8) | a: COMMIT
            a: BEGIN; UPDATE t SET v = 9 WHERE id = 3 | b: DELETE FROM t WHERE id = 3 AND v < 9 | a: COMMIT
            b: CREATE TEMP TABLE m (i int) | a: BEGIN; LOCK u
            b: INSERT INTO m VALUES (1), ((SELECT max(id) FROM u)) | a: COMMIT | b: SELECT * FROM m ORDER BY 1
            a: BEGIN; LOCK u | b: PREPARE q AS SELECT * FROM u ORDER BY 1 | a: COMMIT | b: EXECUTE q
            a: BEGIN; DELETE FROM bag WHERE v = 1 | b: UPDATE bag SET v = v + 10 | a: COMMIT
            c: SELECT * FROM t ORDER BY id | c: SELECT * FROM bag
            a: SELECT pg_advisory_lock(2) | b: SELECT pg_advisory_lock(1), pg_advisory_lock(2)
            a: SELECT pg_advisory_unlock(2) | b: SELECT pg_advisory_unlock(1) | b: SELECT pg_advisory_unlock(1)""")

    def test_the_keys_of_a_unique_index(self):
        for begin in "BEGIN", SNAPSHOT:
            self.same("c: CREATE UNIQUE INDEX once ON u (t) WHERE t > 0\n" + "\n".join(
                f"a: BEGIN; INSERT INTO u VALUES (30, 3) | b: {begin}; INSERT INTO u VALUES (40, 3) {clause} | "
                f"a: {end} | b: COMMIT | c: DELETE FROM u WHERE t > 2 RETURNING *" for end in ("COMMIT", "ROLLBACK")
                for clause in ("", "ON CONFLICT DO NOTHING", "ON CONFLICT (t) WHERE t > 0 DO UPDATE SET id = 50")))
        self.same("""
            c: CREATE UNIQUE INDEX once ON u (t) | a: BEGIN; DELETE FROM u WHERE t = 1
            b: INSERT INTO u VALUES (30, 1) | a: COMMIT | a: BEGIN; UPDATE u SET t = 5 WHERE t = 2
            b: INSERT INTO u VALUES (40, 2) | c: INSERT INTO u VALUES (50, 5) | a: COMMIT""")

    def test_advisory_locks(self):
        self.same("""
            a: SELECT pg_advisory_lock(1), pg_advisory_lock(1), pg_advisory_lock_shared(-1, -2)
            b: SELECT pg_try_advisory_lock(0, 1), pg_try_advisory_lock(1), pg_try_advisory_lock_shared(-1, -2)
            c: SELECT classid, objid, objsubid, mode FROM pg_locks WHERE locktype = 'advisory' ORDER BY 1, 2, 3
            b: SELECT pg_advisory_lock(id) FROM t WHERE id < 3 | a: SELECT pg_advisory_unlock(1)
            a: BEGIN; SELECT pg_advisory_unlock(1); ROLLBACK | a: SELECT pg_advisory_xact_lock(2) | b: DISCARD ALL
            b: SELECT pg_advisory_lock(-1, -2) | a: SELECT pg_advisory_unlock_all() | a: SELECT pg_advisory_lock(NULL)
            a: BEGIN; SAVEPOINT s; SELECT pg_advisory_lock(7), pg_advisory_xact_lock(8); ROLLBACK TO s
            c: SELECT pg_try_advisory_lock(7), pg_try_advisory_lock(8)""")

    def test_lock_table_comes_before_the_snapshot(self):
        self.assertIn([(4,)], self.same("""
            a: BEGIN; INSERT INTO t VALUES (4, 0) | b: BEGIN ISOLATION LEVEL REPEATABLE READ | b: LOCK t IN SHARE MODE
            a: COMMIT | b: SELECT count(*) FROM t | b: COMMIT | b: LOCK t | b: BEGIN; LOCK missing | b: ROLLBACK
            a: CREATE TABLE IF NOT EXISTS base (i int); CREATE OR REPLACE VIEW w AS SELECT * FROM base
            a: BEGIN; LOCK w | b: SELECT * FROM base | a: COMMIT"""))

    def test_ddl_and_writers_wait_for_each_other(self):
        for ddl in "ALTER TABLE t ADD c int", "TRUNCATE t", "DROP TABLE t", "ALTER TABLE t RENAME v TO w":
            self.same(f"a: BEGIN; {ddl} | b: INSERT INTO t (id) VALUES (7) | a: COMMIT | c: SELECT * FROM t ORDER BY 1")
            self.same(f"a: BEGIN; INSERT INTO t VALUES (7) | b: {ddl} | a: COMMIT | c: SELECT * FROM t ORDER BY 1")

    def test_table_locks_are_granted_in_order(self):
        self.same("""
            a: BEGIN; SELECT 1 FROM t | b: BEGIN; LOCK t | c: SELECT count(*) FROM t
            a: INSERT INTO t VALUES (4, 0) | a: COMMIT | b: DELETE FROM t WHERE id < 3; COMMIT""")
