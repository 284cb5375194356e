"""The waits on which DuckLake's clients rely: when they create a lake, probe for a commit, or lock the snapshots."""

import contextlib
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor, wait
from unittest import mock

import psycopg2

from tests.client.harness import Server, eventually, start_stand_in
from tests.replication import s3_stand_in
from tests.server.effects.fixture import ServerTest
from tests.server.locks.clients import WAITS, Group

BEGIN = "BEGIN TRANSACTION ISOLATION LEVEL REPEATABLE READ"
METADATA = """CREATE TABLE {}.ducklake_metadata (key varchar NOT NULL, value varchar NOT NULL, scope varchar,
    scope_id int8)"""
SCHEMAS = "SELECT nspname FROM pg_namespace WHERE nspname IN ('public', 'team') ORDER BY 1"
LOCK = f"{BEGIN}; SET LOCAL lock_timeout = '100s'; LOCK TABLE ducklake_snapshot IN SHARE ROW EXCLUSIVE MODE"
NEWEST = "SELECT max(snapshot_id) FROM ducklake_snapshot"


def add_snapshot(snapshot):
    return f"""{BEGIN}; INSERT INTO ducklake_snapshot SELECT {snapshot}, now(), schema_version, next_catalog_id,
        next_file_id FROM ducklake_snapshot WHERE snapshot_id = {snapshot - 1};
        INSERT INTO ducklake_snapshot_changes (snapshot_id, changes_made) VALUES ({snapshot}, '')"""


def probe(snapshot):
    """Does what DuckLake does after a failed COMMIT. If it finds neither snapshot nor file, it deletes its files."""
    return f"""{BEGIN}; SET TRANSACTION ISOLATION LEVEL READ COMMITTED; SET LOCAL synchronous_commit = off; SAVEPOINT p;
        INSERT INTO ducklake_snapshot_changes (snapshot_id) VALUES ({snapshot}) ON CONFLICT (snapshot_id) DO NOTHING;
        ROLLBACK TO p;
        SELECT EXISTS (SELECT 1 FROM ducklake_snapshot_changes WHERE snapshot_id >= {snapshot}),
            (SELECT bool_or(mapping_id IS NULL) FROM ducklake_data_file
             WHERE regexp_replace(path, '^.*[/\\\\]', '') IN (VALUES ('a.parquet'), ('b.parquet')))"""


FOUND, NOT_FOUND = [(True, None)], [(False, None)]


class GroupTest(ServerTest):
    def setUp(self):
        super().setUp()
        self.group = Group(self.varve, dbname=self.database)
        self.addCleanup(self.group.close)
        self.a, self.b, self.c = self.group.clients.values()


class CreatorsTest(GroupTest):
    def test_a_second_creator_of_a_schema_waits(self):
        for end, outcome in [("ROLLBACK", "CREATE SCHEMA"), ("SELECT 1 / 0", "CREATE SCHEMA"),
                             ("COMMIT", '42P06 schema "team" already exists')]:
            with self.subTest(end):
                self.a("BEGIN; CREATE SCHEMA team")
                self.b(f"{BEGIN}; {SCHEMAS}")
                self.assertEqual(self.group.step("b", "CREATE SCHEMA team"), {"b": WAITS})
                self.a(end)
                self.assertEqual(self.b.answer(), outcome)
                self.a("ROLLBACK")
                self.b("CREATE TABLE team.t (i int)")
                self.assertEqual(self.b("COMMIT"), "COMMIT" if outcome == "CREATE SCHEMA" else "ROLLBACK")
                self.assertEqual(self.sql("DROP SCHEMA team CASCADE"), [])

    def test_a_schema_that_exists_makes_nobody_wait(self):
        self.sql("CREATE SCHEMA team")
        for name in "ab":
            self.assertEqual(self.group.step(name, "BEGIN; CREATE SCHEMA IF NOT EXISTS team"), {name: "CREATE SCHEMA"})

    def test_a_second_creator_of_a_lake_waits_and_fails_before_its_commit(self):
        exists = '42P07 relation "ducklake_metadata" already exists'
        duplicate = '23505 duplicate key value violates unique constraint "pg_type_typname_nsp_index"'
        for schema, begin, end, outcome in [("public", BEGIN, "ROLLBACK", "CREATE TABLE"),
                                            ("public", BEGIN, "COMMIT", duplicate),
                                            ("team", "BEGIN", "COMMIT", exists)]:
            with self.subTest(schema=schema, end=end):
                self.a(f"{begin}; CREATE SCHEMA IF NOT EXISTS {schema}; {METADATA.format(schema)}")
                self.assertEqual(self.group.step("b", f"{begin}; {METADATA.format(schema)}"), {"b": WAITS})
                self.a(end)
                self.assertEqual(self.b.answer(), outcome)
                self.b("ROLLBACK")

    def test_public_is_gone_from_its_drop_until_it_is_created_again(self):
        self.sql("CREATE TABLE t (i int)")
        self.a("BEGIN; DROP SCHEMA public CASCADE")
        self.assertEqual(self.b(SCHEMAS), [("public",)])
        self.a("COMMIT")
        self.assertEqual(self.b(SCHEMAS), [])
        self.assertEqual(self.sql("CREATE TABLE public.t (i int)"), "3F000")
        self.assertEqual(self.sql("DROP SCHEMA public"), "3F000")
        self.assertEqual(self.a(f"BEGIN; SAVEPOINT p; CREATE SCHEMA public; {SCHEMAS}"), [("public",)])
        self.assertEqual(self.a(f"ROLLBACK TO p; {SCHEMAS}"), [])
        self.assertEqual(self.b("CREATE SCHEMA public"), "CREATE SCHEMA")
        self.a("COMMIT")
        self.assertEqual(self.sql(SCHEMAS), [("public",)])
        self.assertEqual(self.sql("CREATE TABLE t (j int); SELECT count(j) FROM t"), [(0,)])


class ProbeTest(GroupTest):
    def setUp(self):
        super().setUp()
        self.server.attach(self.database).close()

    def test_it_waits_until_the_commit_with_its_key_has_ended(self):
        for end, found in ("ROLLBACK", NOT_FOUND), ("SELECT 1 / 0", NOT_FOUND), ("COMMIT", FOUND):
            with self.subTest(end):
                self.a(add_snapshot(1))
                self.assertEqual(self.group.step("c", f"{probe(2)}; COMMIT"), {"c": "COMMIT"})
                self.assertEqual(self.group.step("b", probe(1)), {"b": WAITS})
                self.a(end)
                self.assertEqual(self.b.answer(), found)
                self.a("ROLLBACK")
                self.assertEqual(self.b("COMMIT"), "COMMIT")

    def test_a_lock_timeout_ends_it_with_an_error(self):
        self.a(add_snapshot(1))
        self.assertEqual(self.b(f"SET lock_timeout = 1; {probe(1)}"), "55P03 canceling statement due to lock timeout")

    def test_commits_wait_neither_for_it_nor_for_a_stalled_rival(self):
        self.a(add_snapshot(1))
        self.assertEqual(self.group.step("b", probe(1)), {"b": WAITS})
        self.assertEqual(self.c(f"{add_snapshot(1)}; COMMIT"), "COMMIT")
        self.assertRegex(self.a("COMMIT"), "^23505")
        self.assertEqual(self.b.answer(), FOUND)


class SlowStoreTest(unittest.TestCase):
    """A commit is written and has released its locks, but the object store has not yet answered."""

    def setUp(self):
        start_stand_in(self.enterContext(contextlib.ExitStack()))
        self.server = self.enterContext(Server("--store=s3://bucket/log"))
        self.server.attach().close()
        self.group = Group(self.server.conninfo())
        self.addCleanup(self.group.close)
        self.a, self.b, _ = self.group.clients.values()

    def answer_during_commit(self, statements):
        """Sends them while the store holds the commit of snapshot 1 back, and returns their answer."""
        has_arrived, may_go_on, put = threading.Event(), threading.Event(), s3_stand_in.Handler.do_PUT

        def held_put(handler):
            has_arrived.set()
            may_go_on.wait()
            put(handler)

        self.a(add_snapshot(1))
        with mock.patch.object(s3_stand_in.Handler, "do_PUT", held_put):
            self.addCleanup(may_go_on.set)
            self.a.send("COMMIT")
            eventually(lambda: has_arrived.is_set() and not self.group.watcher(
                f"SELECT 1 FROM pg_locks WHERE pid = {self.a.pid}"))
            self.b.send(statements)
            eventually(lambda: self.group.watcher(f"SELECT state FROM pg_stat_activity WHERE pid = {self.b.pid}")
                       != [("idle",)])
            self.assertEqual(self.group.watcher(NEWEST), [(0,)])
            may_go_on.set()
        self.assertEqual(self.a.answer(), "COMMIT")
        return self.b.answer()

    def test_a_probe_waits_for_it(self):
        self.assertEqual(self.answer_during_commit(probe(1)), FOUND)

    def test_a_probe_does_not_deny_a_commit_that_the_store_has_taken_without_saying_so(self):
        def ask():
            """Returns None if the probe fails, after which the client keeps its files."""
            with contextlib.suppress(psycopg2.Error):
                return self.server.sql(probe(1))

        answer = s3_stand_in.Handler.answer
        self.a(add_snapshot(1))
        with mock.patch.object(s3_stand_in.Handler, "answer", lambda handler, *_: answer(handler, 403)):
            self.assertNotEqual(self.a("COMMIT"), "COMMIT")
            self.assertIsNone(ask())
        self.assertEqual(eventually(ask), FOUND)

    def test_a_lock_of_the_snapshots_waits_for_it(self):
        self.assertEqual(self.answer_during_commit(f"{LOCK}; {NEWEST}"), [(1,)])


class SnapshotLockTest(GroupTest):
    def setUp(self):
        super().setUp()
        with contextlib.closing(self.server.attach(self.database)) as duck:
            duck.sql("CREATE TABLE t AS FROM range(100); INSERT INTO t FROM range(100)")

    def test_it_waits_for_a_commit_and_sees_it(self):
        self.a(add_snapshot(3))
        self.assertEqual(self.group.step("b", LOCK), {"b": WAITS})
        self.a("COMMIT")
        self.assertEqual(self.b.answer(), "LOCK TABLE")
        self.assertEqual(self.b(NEWEST), [(3,)])

    def test_a_commit_waits_for_it_and_does_not_keep_the_holder_from_committing(self):
        self.a(LOCK)
        self.assertEqual(self.group.step("b", add_snapshot(3)), {"b": WAITS})
        self.assertEqual(self.a(f"{add_snapshot(3)}; COMMIT"), "COMMIT")
        self.assertRegex(self.b.answer(), "^23505")

    def test_a_fold_waits_for_it(self):
        self.a(LOCK)
        with ThreadPoolExecutor(1) as pool:
            fold = pool.submit(self.server.varve, "maintenance", "apply", lake=self.database)
            eventually(lambda: len(self.server.files(self.database)) == 3)  # It has written its output.
            wait([fold], timeout=0.5)
            newest = self.b(NEWEST)
            self.a("COMMIT")
            fold.result()
        self.assertEqual(newest, [(2,)])
        self.assertEqual(self.b("SELECT count(*) FROM ducklake_data_file WHERE end_snapshot IS NULL"), [(1,)])
