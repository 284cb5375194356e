"""After a restore, the client's deletes, flushes and merges leave every snapshot as it was."""

import unittest

from harness import Server, client_version

FLUSH = "CALL ducklake_flush_inlined_data('lake')"
MERGE = "CALL ducklake_merge_adjacent_files('lake')"
CLEAN_UP = "CALL ducklake_cleanup_old_files('lake', cleanup_all => true)"
REWRITE = "CALL ducklake_rewrite_data_files('lake', delete_threshold => 0.1)"


class RestoredHistoryTest(unittest.TestCase):
    """Snapshot 1 has table t with a file of 100 rows. DuckDB inlines inserts and deletes of up to 10 rows."""

    def setUp(self):
        self.start()

    def start(self, *flags, environment=None):
        self.server = self.enterContext(Server(*flags, environment=environment))
        self.server.set_role("writer")
        self.duck = self.server.attach()
        self.history = {}
        self.sql("CREATE TABLE t AS FROM range(100) r(i)")

    def read(self, snapshot):
        return self.duck.sql(f"SELECT count(i), sum(i) FROM t AT (VERSION => {snapshot})")

    def check_history(self):
        self.assertEqual({snapshot: self.read(snapshot) for snapshot in self.history}, self.history)
        self.server.varve("verify", "--files")

    def record(self):
        [(head,)] = self.duck.sql("SELECT max(snapshot_id) FROM lake.snapshots()")
        return self.history.setdefault(head, self.read(head))

    def sql(self, *statements):
        for statement in statements:
            self.duck.sql(statement)
            self.record()

    def insert(self, *ranges):
        self.sql(*(f"INSERT INTO t FROM range{bounds}" for bounds in ranges))

    def delete(self, *predicates):
        self.sql(*(f"DELETE FROM t WHERE {predicate}" for predicate in predicates))

    def restore(self, snapshot, flags=("--metadata-only",)):
        self.server.varve("restore", "t", f"--to={snapshot}", *flags)
        self.assertEqual(self.record(), self.history[snapshot])

    def drop_and_undrop(self):
        before = self.record()
        self.duck.sql("DROP TABLE t")
        self.server.varve("undrop", "t")
        self.assertEqual(self.record(), before)

    def test_a_merged_file_that_begins_where_files_of_floats_end(self):
        self.sql("ALTER TABLE t ADD COLUMN f FLOAT", "INSERT INTO t SELECT range, 0.3 FROM range(100, 200)",
                 "ALTER TABLE t ALTER f TYPE DOUBLE", "INSERT INTO t SELECT range, -0.1 FROM range(200, 300)",
                 "UPDATE t SET f = 48.8 WHERE i BETWEEN 100 AND 199",
                 "INSERT INTO t SELECT range, 48.8 FROM range(300, 400)", "DELETE FROM t WHERE i BETWEEN 200 AND 299",
                 MERGE)
        self.check_history()

    def test_delete_after_undrop_of_repeated_deletes(self):
        self.delete("i < 20", "i < 40")
        self.drop_and_undrop()
        self.delete("i < 60")
        self.check_history()

    def test_delete_after_a_delete_file_came_back(self):
        self.delete("i < 20", "i < 40")
        self.restore(1)
        self.restore(3)
        self.delete("i < 60")
        self.check_history()

    def test_second_restore_after_all_rows_were_deleted(self):
        self.delete("i < 20")
        for _ in range(2):
            self.delete("i >= 20")
            self.restore(2)
        self.check_history()

    def test_flush_of_a_delete_from_before_the_undone_one(self):
        self.delete("i = 1", "i < 40")
        self.restore(2)
        self.sql(FLUSH)
        self.check_history()

    def test_state_between_flushed_deletes(self):
        self.insert((100, 105))
        self.delete("i = 100", "i = 101")
        self.sql(FLUSH)
        self.restore(3)
        self.restore(4)
        self.check_history()

    def test_clone_has_only_retained_snapshots(self):
        self.insert((100, 200), (200, 300))
        self.server.varve("gc", "apply", "--retain-from=2")
        self.server.varve("clone", self.server.catalog("copy"), f"--data-path={self.server.data_path('copy')}/")
        self.assertEqual(self.server.attach("copy").sql("SELECT snapshot_id FROM lake.snapshots()"), [(2,), (3,)])

    def test_flush_of_deletes_from_before_the_drop(self):
        self.delete("i < 20", "i = 50")
        self.drop_and_undrop()
        for _ in range(2):
            self.sql(FLUSH)
            self.check_history()
        self.assertEqual(self.duck.sql("FROM __ducklake_metadata_lake.ducklake_inlined_delete_1"), [])

    def test_without_the_guard_that_flush_needs_the_correction_of_backdated_deletes(self):
        self.start("--guard=off")
        self.test_flush_of_deletes_from_before_the_drop()
        self.start("--guard=off", environment={"VARVE_TEST_DISABLE_STEP": "backdated-deletes"})
        if client_version() >= (2, 0):  # Its flush is right without the correction.
            self.test_flush_of_deletes_from_before_the_drop()
        else:
            with self.assertRaisesRegex(AssertionError, r"^\{1: "):  # the history differs
                self.test_flush_of_deletes_from_before_the_drop()

    def test_flush_of_deletes_from_before_a_rewrite(self):
        self.delete("i < 20", "i = 50")
        self.sql(REWRITE, FLUSH)
        self.check_history()

    def test_flush_of_rows_from_before_the_drop(self):
        self.insert((100, 103))
        self.drop_and_undrop()
        self.sql(FLUSH, MERGE)
        self.check_history()

    def test_merge_of_a_restored_merged_file_with_older_rows(self):
        self.insert((100, 200))
        self.sql(MERGE)
        self.insert((200, 300), (300, 301))
        for _ in range(2):
            before = max(self.history)
            self.delete("i = 5")
            self.restore(before)
        self.sql(FLUSH, MERGE)
        self.check_history()

    def test_flush_and_merge_after_a_restore_between_flushed_deletes(self):
        self.insert((100, 105))
        self.delete("i = 101", "i = 102")
        self.insert((200, 300))
        self.sql(FLUSH)
        self.restore(3)
        self.sql(FLUSH, MERGE)
        self.restore(4)
        self.check_history()

    def test_restore_into_a_merged_file_with_and_without_the_files_that_it_replaced(self):
        self.insert((100, 200), (200, 300))
        self.sql(MERGE)
        self.restore(2)
        self.sql(CLEAN_UP)
        self.restore(1)
        self.restore(3)
        self.check_history()
        self.insert((300, 400), (400, 500))
        inside = max(self.history) - 1
        self.sql(MERGE, CLEAN_UP)
        self.restore(inside)
        self.restore(inside, flags=())
