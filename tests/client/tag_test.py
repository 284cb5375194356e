"""DuckDB reads the same at a retained snapshot whatever comes later, and a tag answers as time travel does."""

import unittest

from harness import Server

QUESTIONS = ["count(*) FROM t {}", "min(i), max(i) FROM t {}", "i, rowid FROM t {} ORDER BY i",
             "count(*) FROM t {} WHERE i >= 100"]
VECTORS = "CALL set_option('write_deletion_vectors', {})"


class PastTest(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(Server())
        self.main = self.server.attach()
        self.main.sql("SET disabled_optimizers = 'statistics_propagation'")  # its answers come from the rows
        self.answers = {}
        self.run_steps("CREATE TABLE t AS FROM range(100) r(i)")

    @staticmethod
    def ask(shell, clause=""):
        return [shell.sql(f"SELECT {question.format(clause)}") for question in QUESTIONS]

    def run_steps(self, *steps):
        for step in steps:
            self.main.sql(step)
            (head,), = self.main.sql("SELECT max(snapshot_id) FROM snapshots()")
            self.answers.setdefault(head, self.ask(self.main))

    def assert_past_and_tags(self):
        for snapshot in self.answers:
            self.server.varve("tag", "create", f"at{snapshot}", f"--at={snapshot}")
        self.main.sql("CALL ducklake_cleanup_old_files('lake', cleanup_all => true);"
                      "CALL ducklake_delete_orphaned_files('lake', cleanup_all => true)")
        self.server.varve("verify", "--files")
        for snapshot, answers in self.answers.items():
            with self.subTest(snapshot=snapshot):
                self.assertEqual(self.ask(self.main, f"AT (VERSION => {snapshot})"), answers)
                tag = self.server.attach(f"lake@at{snapshot}")
                self.assertEqual(self.ask(tag), answers)
                earlier = max(snapshot - 1, 1)
                self.assertEqual(self.ask(tag, f"AT (VERSION => {earlier})"),
                                 self.ask(self.main, f"AT (VERSION => {earlier})"))
                self.server.varve("verify", "--files", f"--ref=at{snapshot}")
                tag.close()

    def test_merges_flushes_and_repeated_deletes(self):
        self.run_steps("INSERT INTO t FROM range(100, 150)", "INSERT INTO t VALUES (150), (151), (152)",
                       "DELETE FROM t WHERE i = 152", "INSERT INTO t VALUES (153)", "UPDATE t SET i = -1 WHERE i = 151",
                       "ALTER TABLE t ADD COLUMN j INT DEFAULT 7", "INSERT INTO t VALUES (154, 1)", "CHECKPOINT",
                       "DELETE FROM t WHERE i < 20", "DELETE FROM t WHERE i = 25", "DELETE FROM t WHERE i < 50",
                       "CALL ducklake_flush_inlined_data('lake')",
                       "CALL ducklake_rewrite_data_files('lake', delete_threshold => 0.1)", "CHECKPOINT")
        self.assert_past_and_tags()

    def test_vectors_beside_inlined_deletes_and_delete_files(self):
        self.run_steps(VECTORS.format("true"), "DELETE FROM t WHERE i < 15", "DELETE FROM t WHERE i = 99",
                       "UPDATE t SET i = i + 1000 WHERE i < 30", "CHECKPOINT", VECTORS.format("false"),
                       "DELETE FROM t WHERE i < 45", VECTORS.format("true"),
                       "BEGIN; DELETE FROM t WHERE i < 60; DELETE FROM t WHERE i < 75; COMMIT",
                       "CALL ducklake_rewrite_data_files('lake', delete_threshold => 0.1)", "CHECKPOINT", "CHECKPOINT")
        self.assert_past_and_tags()

    def test_a_flush_after_the_layout_has_changed(self):
        self.run_steps("INSERT INTO t VALUES (100), (101)", "ALTER TABLE t SET PARTITIONED BY (i)",
                       "ALTER TABLE t ADD COLUMN j INT DEFAULT 7", "ALTER TABLE t SET SORTED BY (i DESC)",
                       "CALL ducklake_flush_inlined_data('lake')")
        self.assert_past_and_tags()

    def test_a_second_delete_that_another_commit_overtakes(self):
        self.run_steps("DELETE FROM t WHERE i < 20")
        slow = self.server.attach()
        slow.sql("BEGIN; DELETE FROM t WHERE i < 40")
        self.run_steps("CREATE TABLE other (i INT)")
        slow.sql("COMMIT")
        self.run_steps("SELECT 1", "DELETE FROM t WHERE i < 60")
        self.assert_past_and_tags()

    def test_a_tag_is_cut_from_a_merged_file_after_the_clean_up(self):
        self.run_steps("INSERT INTO t FROM range(100, 150)", "CHECKPOINT",
                       "CALL ducklake_cleanup_old_files('lake', cleanup_all => true)")
        self.server.varve("tag", "create", "q3", "--at=1")
        self.assertEqual(self.ask(self.server.attach("lake@q3")), self.answers[1])


if __name__ == "__main__":
    unittest.main()
