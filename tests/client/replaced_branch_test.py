"""A DuckDB that stays attached while its branch is replaced reads what a new one reads (refs/ref_start.h)."""

import unittest

from harness import DefaultServer

# Both make two schema versions, inlined rows, a file and deletes, so without ranges they would take the same ids.
WORK_OF_BRANCH = """
    CREATE TABLE a(i INT, j INT); INSERT INTO a VALUES (1, 2); FROM a; ALTER TABLE a ADD COLUMN k INT DEFAULT 3;
    INSERT INTO a SELECT range, 1, 1 FROM range(100); DELETE FROM a WHERE i < 50; FROM a; FROM t"""
WORK_OF_SOURCE = """
    CREATE TABLE b(s VARCHAR); INSERT INTO b VALUES ('7'); ALTER TABLE b ADD COLUMN u INT;
    INSERT INTO b SELECT 'x', range FROM range(20); DELETE FROM b WHERE u = 3; DELETE FROM t WHERE i = 5"""
LARGEST_ID = """
    SELECT max(greatest(schema_version, next_catalog_id, next_file_id))
    FROM __ducklake_metadata_lake.public.ducklake_snapshot"""


class ReplacedBranchTest(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(DefaultServer("--drain=0s"))
        self.main = self.server.attach()
        self.main.sql("CREATE TABLE t AS FROM range(100) r(i)")

    def branch(self, name, *flags):
        self.server.varve("branch", "create", name, *flags)
        return self.server.attach(f"lake@{name}")

    def assert_reads_the_work_of(self, source, stale):
        (last,), = source.sql("SELECT max(snapshot_id) FROM snapshots()")
        past = [f"{table} AT (VERSION => {snapshot})" for snapshot in range(last - 5, last + 1) for table in "bt"]
        self.assertEqual(stale.sql("SELECT count(*), min(s), sum(u)::INT FROM b"), [(20, "7", 187)])
        for table in "b", "t", *past:
            self.assertEqual(stale.sql(f"FROM {table} ORDER BY ALL"), source.sql(f"FROM {table} ORDER BY ALL"), table)

    def test_a_branch_of_main(self):
        stale = self.branch("ci")
        stale.sql(WORK_OF_BRANCH)
        self.main.sql(WORK_OF_SOURCE)
        self.server.varve("branch", "create", "ci", "--replace")
        self.assert_reads_the_work_of(self.main, stale)

    def test_an_updated_branch(self):
        stale = self.branch("ci")
        stale.sql(WORK_OF_BRANCH)
        self.main.sql(WORK_OF_SOURCE)
        self.server.varve("branch", "update", "ci")
        self.assert_reads_the_work_of(self.main, stale)
        self.assertEqual(stale.sql("SELECT count(*), sum(i)::INT FROM a"), [(50, 3725)])

    def test_a_branch_of_a_branch(self):
        source = self.branch("base")
        source.sql("INSERT INTO t VALUES (100)")
        stale = self.branch("ci", "--from=base")
        stale.sql(WORK_OF_BRANCH)
        source.sql(WORK_OF_SOURCE)
        self.server.varve("branch", "create", "ci", "--from=base", "--replace")
        self.assert_reads_the_work_of(source, stale)

    def test_a_merge_takes_every_jump_of_a_stack_out(self):
        self.branch("base").sql(WORK_OF_SOURCE)
        self.branch("middle", "--from=base").sql(WORK_OF_BRANCH)
        self.branch("top", "--from=middle").sql("CREATE TABLE c AS FROM a")
        self.server.varve("merge", "top", "--squash")
        self.assertEqual(self.main.sql("SELECT (SELECT count(s) FROM b), count(*), sum(i)::INT FROM c"),
                         [(20, 50, 3725)])
        self.assertLess(self.main.sql(LARGEST_ID)[0][0], 100)
        self.server.varve("verify")


if __name__ == "__main__":
    unittest.main()
