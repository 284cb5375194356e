"""While the object store has not confirmed a commit, only the retry of another commit may see it."""

import concurrent.futures
import contextlib
import unittest

import psycopg2
from fixture import varve
from operated import OperationTest, frozen, wait

BEGIN = "BEGIN ISOLATION LEVEL REPEATABLE READ;"
LATEST = "SELECT max(snapshot_id) FROM ducklake_snapshot"
CONFLICTS = "SELECT max(snapshot_id) FROM ducklake_snapshot_changes WHERE snapshot_id > 0"


def snapshot(number):
    return (f"INSERT INTO ducklake_snapshot VALUES ({number}, now(), 0, 1, 0);"
            f"INSERT INTO ducklake_snapshot_changes VALUES ({number}, NULL);")


def value(cursor, query):
    cursor.execute(query)
    return cursor.fetchone()[0]


class EarlyReadsTest(OperationTest):
    def setUp(self):
        super().setUp()
        self.s3 = self.start_s3()
        self.assertEqual(varve("init", f"--catalog={self.folder / 'writer'}").returncode, 0)
        self.server = self.serve(f"--catalog={self.folder / 'writer'}", "--store=s3://bucket/lake")
        self.pool = self.enterContext(concurrent.futures.ThreadPoolExecutor())
        self.cursor = self.enterContext(self.server.cursor())
        self.cursor.execute(f"{BEGIN} {LATEST}")
        self.assertEqual(self.server.sql(snapshot(1)), [])
        with self.assertRaises(psycopg2.IntegrityError):
            self.cursor.execute(snapshot(1))
        self.cursor.execute("ROLLBACK")

    @contextlib.contextmanager
    def unconfirmed_snapshot(self, number):
        with frozen(self.s3):
            commit = self.pool.submit(self.server.sql, snapshot(number))
            self.wait_until_written(number)
            yield
        self.assertEqual(commit.result(), [])

    def wait_until_written(self, number):
        def is_taken():
            with self.server.cursor(user="prober") as cursor:
                try:
                    cursor.execute(f"{BEGIN} {snapshot(number)}")
                except psycopg2.IntegrityError:
                    return True
            return False
        wait(is_taken, "the commit")

    def test_a_contending_writer_reads_what_is_durable(self):
        self.cursor.execute(f"{BEGIN} {CONFLICTS}; {snapshot(2)} COMMIT")
        with self.unconfirmed_snapshot(3):
            for query in LATEST, CONFLICTS:
                self.assertEqual(value(self.cursor, f"{BEGIN} {query}"), 2)
                self.cursor.execute("COMMIT")

    def test_a_retry_reads_early_only_what_numbers_its_commit(self):
        with self.unconfirmed_snapshot(2):
            self.assertEqual([value(self.cursor, query) for query in (f"{BEGIN} {CONFLICTS}", LATEST)], [2, 2])
            files = self.pool.submit(value, self.cursor, "SELECT count(*) FROM ducklake_data_file")
            self.assertEqual(concurrent.futures.wait([files], timeout=0.5).done, set())
        self.assertEqual(files.result(), 0)

    def test_a_query_in_place_of_the_retry_waits(self):
        with self.unconfirmed_snapshot(2):
            latest = self.pool.submit(value, self.cursor, f"{BEGIN} {LATEST}")
            self.assertEqual(concurrent.futures.wait([latest], timeout=0.5).done, set())
        self.assertEqual(latest.result(), 2)


if __name__ == "__main__":
    unittest.main()
