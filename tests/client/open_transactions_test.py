"""Neither a shutdown nor expiry damages the transaction that DuckDB has open."""

import signal
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from harness import TIMEOUT_SECONDS, CommandError, Server, client_version

EXPIRE_ALL = "CREATE SCHEMA later; CALL ducklake_expire_snapshots('lake', older_than => now())"


class OpenTransactionsTest(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(Server())

    def test_shutdown_lets_a_flush_drop_superseded_tables(self):
        duck = self.server.attach()
        duck.sql("CREATE TABLE t AS SELECT 1 AS i; ALTER TABLE t ADD j INT; INSERT INTO t VALUES (2, 2)")
        duck.sql("BEGIN; CALL ducklake_flush_inlined_data('lake')")
        self.server.process.send_signal(signal.SIGTERM)
        while "to finish" not in self.server.log() and self.server.process.poll() is None:
            time.sleep(0.01)
        self.assertEqual(self.server.attach().sql("SELECT count(*) FROM t"), [(2,)])  # a pool may need new connections
        duck.sql("COMMIT")
        self.assertEqual(self.server.process.wait(TIMEOUT_SECONDS), 0)
        self.server.start()
        self.assertEqual(self.server.attach().sql("FROM t ORDER BY i"), [(1, None), (2, 2)])

    def test_expiry_hides_no_conflict(self):
        races = [("UPDATE t SET v = 1 WHERE id = 5", "UPDATE t SET v = 2 WHERE id = 5", 100),
                 ("UPDATE t SET v = 1 WHERE id < 50", "UPDATE t SET v = 2 WHERE id < 50", 100),
                 ("UPDATE t SET v = 1 WHERE id < 50", "DELETE FROM t", 0)]
        for number, (late, early, count) in enumerate(races):
            with self.subTest(late=late, early=early):
                duck, rival = self.server.attach(f"lake{number}"), self.server.attach(f"lake{number}")
                duck.sql(f"CREATE TABLE t AS SELECT range AS id, 0 AS v FROM range(100); BEGIN; {late}")
                rival.sql(f"{early}; {EXPIRE_ALL}")
                with self.assertRaisesRegex(CommandError, "conflict|run the transaction again"):
                    duck.sql("COMMIT")
                self.assertEqual(len(rival.sql("FROM t")), count)

    def test_expiry_refuses_no_append(self):
        duck, rival = self.server.attach(), self.server.attach()
        duck.sql("CREATE TABLE t AS FROM range(100); BEGIN; INSERT INTO t FROM range(100)")
        rival.sql(f"INSERT INTO t FROM range(100); {EXPIRE_ALL}")
        duck.sql("COMMIT")
        self.assertEqual(len(rival.sql("FROM t")), 300)

    def test_a_clean_up_commits_beside_that_of_the_server(self):
        duck = self.server.attach()
        duck.sql("CALL lake.set_option('delete_older_than', '0 seconds'); CREATE TABLE t AS FROM range(100)")
        schedule = "INSERT INTO t FROM range(100); CALL ducklake_merge_adjacent_files('lake');"
        clean_up = "CALL ducklake_cleanup_old_files('lake', cleanup_all => true)"
        duck.sql(f"{schedule} BEGIN; SELECT count(*) FROM t")
        self.server.varve("maintenance", "apply")
        self.assertEqual(duck.sql(f"{clean_up}; COMMIT"), [])

        duck.sql(schedule)
        self.assertEqual(len(duck.sql(f"BEGIN; {clean_up}")), 2)
        with ThreadPoolExecutor() as pool:
            maintenance = pool.submit(self.server.varve, "maintenance", "apply")
            time.sleep(0.5)
            duck.sql("COMMIT")
            maintenance.result()
        self.assertEqual((duck.sql("SELECT count(range % 2) FROM t"), len(self.server.files())), ([(300,)], 1))

    def test_the_server_writes_no_file_during_an_orphan_deletion(self):
        duck, cleaner = self.server.attach(), self.server.attach()
        duck.sql("""CREATE TABLE t AS FROM range(100); DELETE FROM t WHERE range < 20; INSERT INTO t VALUES (100);
            CALL lake.set_option('delete_older_than', '1 day')""")
        for operation in ("restore", "t", "--to=1"), ("maintenance", "apply"):
            files = self.server.files()
            cleaner.sql("BEGIN; CALL ducklake_delete_orphaned_files('lake', cleanup_all => true)")
            with ThreadPoolExecutor() as pool:
                done = pool.submit(self.server.varve, *operation)
                time.sleep(1.5)
                self.assertEqual(self.server.files(), files)
                cleaner.sql("COMMIT")
                done.result()
            self.assertNotEqual(self.server.files(), files)
        self.assertEqual(duck.sql("SELECT sum(range)::INT FROM t"), [(4950,)])

    def test_a_flush_beside_an_excision_of_its_rows(self):
        duck, rival = self.server.attach(), self.server.attach()
        duck.sql("CREATE TABLE t AS SELECT range AS id FROM range(40); DELETE FROM t WHERE id < 20;"
                 "DELETE FROM t WHERE id < 25; CREATE TABLE u (i INT); INSERT INTO u VALUES (1), (2);"
                 "DELETE FROM u WHERE i = 1; BEGIN; CALL ducklake_flush_inlined_data('lake')")
        self.server.varve("expire", *range(rival.sql("SELECT max(snapshot_id) FROM snapshots()")[0][0]))
        if client_version() >= (2, 0):  # It repeats the whole flush by itself.
            duck.sql("COMMIT")
        else:
            self.assertRaisesRegex(CommandError, "run the transaction again", duck.sql, "COMMIT")
            duck.sql("CALL ducklake_flush_inlined_data('lake')")
        self.assertEqual(rival.sql("SELECT count(*) FROM t; SELECT count(id), min(id) FROM t; FROM u"),
                         [(15,), (15, 25), (2,)])

    def test_orphan_deletion_inside_an_expiry_that_rolls_back(self):
        duck = self.server.attach()
        duck.sql("CREATE SCHEMA s; CREATE TABLE s.t AS FROM range(100); DELETE FROM s.t WHERE range < 50;"
                 "DROP SCHEMA s CASCADE; BEGIN; CALL ducklake_expire_snapshots('lake', older_than => now());"
                 "CALL ducklake_delete_orphaned_files('lake', cleanup_all => true); ROLLBACK")
        self.assertEqual(duck.sql("SELECT min(range) FROM s.t AT (VERSION => 3)"), [(50,)])


class LargeExpiryTest(OpenTransactionsTest):
    def setUp(self):
        self.server = self.enterContext(Server(environment={"VARVE_TEST_LARGE_CHANGE": "0"}))

    def test_the_server_takes_it_over(self):
        self.server.attach().sql(f"CREATE TABLE t AS FROM range(100); DROP TABLE t; {EXPIRE_ALL};"
                                 "CALL ducklake_cleanup_old_files('lake', cleanup_all => true)")
        self.assertIn("1 file scheduled for deletion", self.server.varve("audit"))
        self.assertEqual(self.server.files(), set())
