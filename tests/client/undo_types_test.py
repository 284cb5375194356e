"""Row merges and undos of the types that folds skip."""

from merge_fixture import EXPIRE, MergeCase

POINT = "printf('POINT (%d 2)', i)::GEOMETRY"
VALUES = (POINT, f"{POINT}('OGC:CRS84')", f"if(i % 2, {POINT}, NULL)", f"[{POINT}]", f"{{'g': {POINT}, 'n': i}}",
          f"MAP {{i: {POINT}}}", "i::VARIANT")
ROWS = "SELECT i, v::TEXT FROM {} ORDER BY i"


def table_with(value):
    return f"CREATE TABLE t AS SELECT i, {value} AS v FROM range(100) r(i);"


class UndoTypesTest(MergeCase):
    FLAGS = ()

    def rows(self, table="t"):
        return self.on("m", ROWS.format(table))

    def last_changes(self):
        head = self.head("m")
        return self.on("m", f"SELECT change_type, count(*) FROM table_changes('t', {head}, {head}) GROUP BY 1")

    def test_restore_and_undrop(self):
        for value in VALUES:
            with self.subTest(value):
                self.start(table_with(value) + "DELETE FROM t WHERE i < 20")
                rows = self.rows("t AT (VERSION => 1)")
                self.varve("tag", "create", "whole", "--at=1")
                self.varve("restore", "t", "--to=1")
                self.assertEqual((self.rows(), self.last_changes()), (rows, [("insert", 20)]))
                self.on("m", "DELETE FROM t WHERE i >= 70; DROP TABLE t")
                self.varve("undrop", "t")
                self.assertEqual((self.rows(), self.last_changes()), (rows[:70], [("insert", 70)]))
                self.on("m", "CHECKPOINT;" + EXPIRE)
                self.varve("restore", "t", "--to-tag=whole")
                self.assertEqual((self.rows(), self.last_changes()), (rows, [("insert", 30)]))
                self.varve("verify", "--read-files")

    def test_merge_and_unmerge(self):
        for value in VALUES:
            with self.subTest(value):
                self.diverge("DELETE FROM t WHERE i < 20",
                             f"UPDATE t SET i = i + 1000 WHERE i >= 80; UPDATE t SET v = {value} WHERE i >= 80",
                             table_with(value))
                before, merged = self.rows(), self.on("b", ROWS.format("t"))[20:]
                self.varve("merge", "b", "--squash")
                self.assertEqual(self.rows(), merged)
                if value == POINT:
                    self.assertEqual(self.on("m", "SELECT i FROM t WHERE v && 'POINT (1090 2)'::GEOMETRY"), [(1090,)])
                self.on("m", "DELETE FROM t WHERE i < 40")
                self.varve("unmerge", "b")
                self.assertEqual(self.rows(), before[20:])
                self.varve("verify", "--read-files")

    def test_few_rows_and_a_column_that_older_files_lack(self):
        self.start(f"CREATE TABLE t AS FROM range(30) r(i); ALTER TABLE t ADD v GEOMETRY;"
                   f"INSERT INTO t SELECT i, {POINT} FROM range(30, 60) r(i);"
                   f"INSERT INTO t SELECT i, {POINT} FROM range(60, 64) r(i)")
        rows = self.rows()
        self.varve("tag", "create", "whole")
        self.on("m", "DELETE FROM t WHERE i % 2 = 0; CHECKPOINT;" + EXPIRE)
        self.varve("restore", "t", "--to-tag=whole")
        self.assertEqual((self.rows(), self.last_changes()), (rows, [("insert", 32)]))

    def test_inlined_rows_are_merged_into_a_table_that_no_longer_inlines(self):
        for column in "v VARIANT", "v GEOMETRY", f"{'v' * 70} INT":
            with self.subTest(column):
                self.diverge(f"ALTER TABLE t ADD {column}", "INSERT INTO t VALUES (50)",
                             "CREATE TABLE t AS FROM range(50) r(i)")
                self.varve("merge", "b")
                self.assertEqual(self.on("m", "FROM t WHERE i = 50; CHECKPOINT; FROM t WHERE i = 50"), [(50, None)] * 2)
                self.varve("verify", "--read-files")

    def test_a_table_that_only_a_tag_has_keeps_its_extent(self):
        self.start(table_with(POINT) + "DELETE FROM t WHERE i < 20")
        self.varve("tag", "create", "whole")
        self.on("m", "DROP TABLE t;" + EXPIRE)
        self.varve("restore", "t", "--to-tag=whole")
        self.assertEqual(self.on("m", "SELECT i FROM t WHERE v && 'POINT (90 2)'::GEOMETRY"), [(90,)])
