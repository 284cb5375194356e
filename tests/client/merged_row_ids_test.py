"""Rows keep distinct ids, however a branch has stored them and whenever main has taken the same ids."""

import itertools

from merge_fixture import COMPACT, FLUSH, NO_GRACE, MergeCase, insert

START = "CREATE TABLE t (i INT, s TEXT);" + insert("t", 0, 50)
UPDATED = insert("t", 100, 20) + "UPDATE t SET s = 'new' WHERE i >= 100;"
ON_BRANCH = {
    "flushed": insert("t", 100, 2) + FLUSH,
    "compacted": insert("t", 100, 20) + insert("t", 120, 20) + COMPACT,
    "rewritten": (insert("t", 100, 40) + "DELETE FROM t WHERE i > 120;"
                  "CALL ducklake_rewrite_data_files('b', delete_threshold => 0.1);"),
    "updated": UPDATED,
    "updated to equal values": insert("t", 100, 20) + "UPDATE t SET s = s;",
    "updated and checkpointed": UPDATED + NO_GRACE + "CHECKPOINT;",
    "updated beside a column that goes": f"ALTER TABLE t ADD x INT; {UPDATED} ALTER TABLE t DROP x;",
}
BEFORE_UPDATE = insert("t", 200, 2), "CREATE TABLE u (i INT);", "ALTER TABLE t ADD y INT;"


class MergedRowIdsTest(MergeCase):
    FLAGS = ()

    def assert_merges_with_distinct_ids(self, *flags):
        rows = self.on("b", "SELECT i FROM t ORDER BY i") + [(i,) for i in range(300, 400)]
        self.on("m", insert("t", 300, 100))
        self.varve("merge", "b", *flags)
        self.assertEqual(self.on("m", "SELECT min(i) FROM t GROUP BY rowid ORDER BY 1"), rows)

    def test_after_an_update_of_the_branch(self):
        flags = itertools.cycle([(), ("--squash",)])
        for (name, on_branch), on_main in itertools.product(ON_BRANCH.items(), BEFORE_UPDATE):
            with self.subTest(name, on_main=on_main):
                self.diverge(on_main, on_branch, START)
                self.varve("branch", "update", "b")
                self.attach("b", f"{self.lake}@b")
                self.assert_merges_with_distinct_ids(*next(flags))

    def test_a_squash_leaves_no_file_that_passes_for_an_insert(self):
        self.diverge("CREATE TABLE u (i INT)", UPDATED, START)
        self.varve("merge", "b", "--squash")
        starts = self.duck.sql("FROM postgres_query('__ducklake_metadata_m', "
                               "'SELECT row_id_start FROM ducklake_data_file ORDER BY data_file_id')")
        self.assertEqual(starts, [(0,), (None,)])
