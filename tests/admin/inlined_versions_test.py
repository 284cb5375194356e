"""Tables that get their first inlined row late, with the statements that DuckDB sends."""

import unittest

from guard_invariants_test import GuardedLakeTest, add, change, column, end, erase, snapshot, table, view

# Snapshot 5 creates the tables 8 and 9 while inlining is off. Snapshot 6 widens their column, in schema version 4.
TABLES = (8, 9)
CREATE = snapshot('created_table:"s"."t8"', 1, objects=2) + "".join(
    table(number, f"t{number}") + column(1, "i", table=number) + add("table_stats", f"{number}, 0, 0, 0")
    for number in TABLES)
ALTER = snapshot("altered_table:8,altered_table:9", 1) + "".join(
    end("column", f"table_id = {number}", 6) + column(1, "i", "int64", number, 6)
    + add("schema_versions", f"6, 4, {number}") for number in TABLES)


def inline(number, version, at=7):
    name = f"inlined_data_{number}_{version}"
    return (f"CREATE TABLE ducklake_{name} (row_id BIGINT, begin_snapshot BIGINT, end_snapshot BIGINT, i BIGINT);"
            + add("inlined_data_tables", f"{number}, 'ducklake_{name}', {version}") + add(name, f"0, {at}, NULL, 7")
            + change("table_stats", "record_count = 1, next_row_id = 1", f"table_id = {number}"))


# DuckDB 1.5 raises the schema version for each new inlined table. DuckDB 2.0 uses the table's last one.
INLINE_1_5 = snapshot("inlined_insert:8,inlined_insert:9", 2) + inline(8, 5) + inline(9, 6)
INLINE_2_0 = snapshot("inlined_insert:8") + inline(8, 4)


def other_ddl(at):
    return snapshot(f'created_view:"s"."v{at}"', 1, objects=1) + view(10, f"v{at}", at)


class InlinedVersionsTest(GuardedLakeTest):
    def setUp(self):
        super().setUp()
        self.start()
        for sql in (CREATE, ALTER):
            self.assertIsNone(self.commit(sql))

    def columns_of_inlined_tables(self):
        """The type that a client takes for the column of each: that at the begin of its schema version."""
        return self.server.sql("""
            SELECT i.table_id, c.column_type FROM ducklake_inlined_data_tables i
            JOIN ducklake_schema_versions v ON v.table_id = i.table_id AND v.schema_version = i.schema_version
            JOIN ducklake_column c ON c.table_id = i.table_id AND c.begin_snapshot <= v.begin_snapshot
                AND (c.end_snapshot IS NULL OR c.end_snapshot > v.begin_snapshot)
            WHERE i.table_id >= 8 ORDER BY 1""")

    def assert_readable(self, *tables):
        self.assertEqual(self.columns_of_inlined_tables(), [(number, "int64") for number in tables])
        self.assertEqual(self.errors(), set())

    def test_the_missing_rows_are_added(self):
        self.assertIsNone(self.commit(INLINE_1_5))
        self.assert_readable(8, 9)

    def merge(self, sql, guard="refuse"):
        self.must("branch", "create", "b", self.catalog)
        self.server.leave_range_of_ids("b")
        self.assertEqual(self.server.sql(f"BEGIN; SET LOCAL varve.guard = {guard}; {sql} COMMIT", lake="lake@b"), [])
        self.assertIsNone(self.commit(other_ddl(7)))
        self.must("merge", "b", self.catalog)

    def test_a_merge_moves_a_new_version_with_its_row(self):
        self.merge(INLINE_1_5)
        self.assert_readable(8, 9)

    def test_a_merge_adds_the_rows_that_the_branch_lacks(self):
        self.merge(INLINE_1_5, guard="off")
        self.assert_readable(8, 9)

    def test_a_merge_keeps_a_version_of_the_fork(self):
        self.merge(INLINE_2_0)
        self.assert_readable(8)
        self.assertEqual(self.server.sql("SELECT begin_snapshot, i FROM ducklake_inlined_data_8_4"), [(8, 7)])

    def assert_healed(self, *later):
        for sql in (INLINE_1_5, *later):
            self.commit(sql, guard="off")
        self.assertEqual(self.columns_of_inlined_tables(), [])
        self.assertEqual(self.errors(), {"inlined-schema-lost"})
        self.must("heal", self.catalog)
        self.assert_readable(8, 9)

    def test_heal_adds_the_rows_that_verify_finds_missing(self):
        self.assert_healed(other_ddl(8))

    def test_heal_needs_no_snapshot_of_that_version(self):
        again = (snapshot("altered_table:8", 1) + column(2, "j", table=8, begin=8) + add("schema_versions", "8, 7, 8"))
        self.assert_healed(again, erase("snapshot", "snapshot_id < 8") + erase("snapshot_changes", "snapshot_id < 8"))


if __name__ == "__main__":
    unittest.main()
