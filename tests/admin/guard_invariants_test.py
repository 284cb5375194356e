"""The commit guard's invariants: mistakes in plain SQL, harmless commits, damaged lakes, and agreement with verify."""

import json
import os
import random
import re
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import psycopg2
from fixture import LakeTest, varve

UUID = "gen_random_uuid()"


def snapshot(listed, schema=0, objects=0, files=0):
    """Adds the next snapshot, and raises its counters by so much."""
    return (f"INSERT INTO ducklake_snapshot SELECT snapshot_id + 1, now(), schema_version + {schema}, next_catalog_id"
            f" + {objects}, next_file_id + {files} FROM ducklake_snapshot ORDER BY snapshot_id DESC LIMIT 1;"
            "INSERT INTO ducklake_snapshot_changes (snapshot_id, changes_made)"
            f" SELECT max(snapshot_id), '{listed}' FROM ducklake_snapshot;")


def add(relation, *rows):
    return f"INSERT INTO ducklake_{relation} VALUES ({'), ('.join(rows)});"


def change(relation, assignments, where="true"):
    return f"UPDATE ducklake_{relation} SET {assignments} WHERE {where};"


def erase(relation, where="true"):
    return f"DELETE FROM ducklake_{relation} WHERE {where};"


def end(relation, where="true", at=5):
    return change(relation, f"end_snapshot = {at}", f"end_snapshot IS NULL AND {where}")


def column(number, name, kind="int32", table=2, begin=5, order=None, parent="NULL"):
    return add("column", f"{number}, {begin}, NULL, {table}, {order or number}, '{name}', '{kind}', NULL, NULL, true,"
                         f" {parent}, NULL, NULL")


def not_null(added_column):
    return added_column.replace("true", "false")


def table(number, name, begin=5, schema=1, version=3):
    return (add("table", f"{number}, {UUID}, {begin}, NULL, {schema}, '{name}', 'p{number}/', true")
            + add("schema_versions", f"{begin}, {version}, {number}"))


def view(number, name, begin=5):
    return add("view", f"{number}, {UUID}, {begin}, NULL, 1, '{name}', 'duckdb', 'SELECT 1', ''")


def data_file(number, first_row=0, begin=5, table=2, path=None, mapping="NULL", partitioning="NULL"):
    return add("data_file", f"{number}, {table}, {begin}, NULL, NULL, '{path or number}.parquet', true, 'parquet', 100,"
                            f" 9, 1, {first_row}, {partitioning}, NULL, {mapping}, NULL")


def file_stats(file, low, high, nulls=0):
    return add("file_column_stats", f"{file}, 2, 1, 9, {100 - nulls}, {nulls}, '{low}', '{high}', NULL, NULL")


def delete_file(number, file, begin=5, partial_max="NULL"):
    return add("delete_file", f"{number}, 2, {begin}, NULL, {file}, 'd{number}', true, 'parquet', 20, 9, 1, NULL,"
                              f" {partial_max}")


def schedule(file):
    return add("files_scheduled_for_deletion", f"{file}, 's/p2/{file}.parquet', true, now()")


def drop_table(but=None):
    owned = [("table", "table_id"), ("column", "table_id"), ("column_tag", "table_id"), ("data_file", "table_id"),
             ("delete_file", "table_id"), ("partition_info", "table_id"), ("sort_info", "table_id"),
             ("tag", "object_id")]
    return snapshot("dropped_table:2", 1) + "".join(end(name, f"{key} = 2") for name, key in owned if name != but)


# Schema 1 has table 2, view 4 and macro 5; table 3 was dropped. Of the data files 0 has ended, 1 has an inlined
# delete, and 2 has delete file 4. The last snapshot is 4.
HISTORY = [
    snapshot('created_schema:"s"', 1, objects=7) + add("schema", f"1, {UUID}, 1, NULL, 's', 's/', true")
    + table(2, "unique_conflicts", 1, version=1) + column(1, "id", begin=1) + column(2, "v", "varchar", begin=1)
    + table(3, "u", 1, version=1) + column(1, "k", "struct", 3, 1) + column(2, "f", table=3, begin=1, parent=1)
    + view(4, "w", 1) + add("macro", "1, 5, 'm', 1, NULL") + add("macro_impl", "5, 0, 'duckdb', '1', 'scalar'")
    + add("partition_info", "6, 2, 1, NULL") + add("partition_column", "6, 2, 0, 1, 'identity'")
    + add("sort_info", "7, 2, 1, NULL") + add("sort_expression", "7, 2, 0, 'id', 'duckdb', 'ASC', 'NULLS_LAST'")
    + add("tag", "2, 1, NULL, 'comment', 'x'", "4, 1, NULL, 'comment', 'x'")
    + add("column_tag", "2, 1, 1, NULL, 'comment', 'x'"),
    snapshot("inserted_into_table:2", files=4) + add("column_mapping", "3, 2, 'map_by_name'")
    + add("name_mapping", "3, 0, 'id', 1, NULL, false") + data_file(0, 0, 2) + data_file(1, 100, 2, mapping=3)
    + data_file(2, 200, 2, partitioning=6) + file_stats(0, 0, 99) + file_stats(1, 100, 199) + file_stats(2, 200, 299)
    + add("table_stats", "2, 302, 302, 27") + add("table_column_stats", "2, 1, false, NULL, '0', '301', NULL")
    + "CREATE TABLE ducklake_inlined_data_2_1 (row_id BIGINT, begin_snapshot BIGINT, end_snapshot BIGINT, id INTEGER,"
      " v BYTEA);" + add("inlined_data_tables", "2, 'ducklake_inlined_data_2_1', 1")
    + add("inlined_data_2_1", "300, 2, NULL, 300, 'a'", "301, 2, NULL, 301, 'b'"),
    snapshot("deleted_from_table:2,inlined_delete:2", files=1) + delete_file(4, 2, begin=3)
    + "CREATE TABLE ducklake_inlined_delete_2 (file_id BIGINT, row_id BIGINT, begin_snapshot BIGINT);"
    + add("inlined_delete_2", "1, 5, 3"),
    snapshot("dropped_table:3,deleted_from_table:2", 1) + end("data_file", "data_file_id = 0", 4)
    + end("table", "table_id = 3", 4) + end("column", "table_id = 3", 4),
]

DDL = snapshot("altered_table:2", 1, objects=9)
ALTER = DDL + add("schema_versions", "5, 3, 2")
REQUIRE_V = ALTER + end("column", "table_id = 2 AND column_id = 2") + not_null(column(2, "v", "varchar"))
DATA = snapshot("inserted_into_table:2", files=9)
INSERT = DATA + change("table_stats", "record_count = record_count + 100, next_row_id = next_row_id + 100")
MERGE = (snapshot("merge_adjacent:2", files=9) + data_file(9, 100, begin=2) + file_stats(9, 100, 199)
         + erase("data_file", "data_file_id = 1") + erase("file_column_stats", "data_file_id = 1") + schedule(1)
         + change("inlined_delete_2", "file_id = 9"))
EXPIRE = erase("snapshot", "snapshot_id < 4") + erase("snapshot_changes", "snapshot_id < 4")

# With a snapshot, these are corrected rather than refused.
WRONG_STATISTICS = {
    "row-id-beyond-next": [DATA + data_file(9, 302), DATA + add("inlined_data_2_1", "302, 5, NULL, 1, 'c'")],
    "table-bounds-too-narrow": [INSERT + data_file(9, 302) + file_stats(9, 1, 302),
                                INSERT + data_file(9, 302) + file_stats(9, 1, 2, nulls=1),
                                INSERT + add("inlined_data_2_1", "302, 5, NULL, 302, 'c'")],
}

MISTAKES = {
    "snapshot-without-changes": [erase("snapshot_changes", "snapshot_id = 4"), "TRUNCATE ducklake_snapshot_changes"],
    "changes-malformed": [change("snapshot_changes", "changes_made = 'inlined_insert'")],
    "next-id-order": [snapshot("", files=-1), snapshot("", objects=-1),
                      change("snapshot", "next_file_id = 99", "snapshot_id = 2")],
    "schema-version-order": [snapshot("", -1)],
    "schema-version-cause": [snapshot("altered_table:2") + add("schema_versions", "5, 2, 2") + column(3, "z")],
    "row-count": [snapshot("compacted_table:2", files=9) + data_file(9, 302),
                  MERGE.replace("file_id = 9 WHERE", "file_id = 1 WHERE")],
    "schema-versions-mismatch": [DDL + add("schema_versions", "5, 9, 2")],
    "schema-version-missing": [DDL + column(3, "z"), erase("schema_versions")],
    "metadata-missing": [erase("metadata", "key = 'version'"), "TRUNCATE ducklake_metadata",
                         change("metadata", "key = 'path'", "key = 'data_path'")],
    "metadata-scope": [add("metadata", "'k', 'v', 'view', 4"), add("metadata", "'k', 'v', 'table', NULL")],
    "path-not-a-directory": [change("table", "path = 't'"), change("schema", "path = 's'"),
                             change("metadata", "value = 'data'", "key = 'data_path'")],
    "missing-value": [change("data_file", "path = NULL"), change("view", "sql = NULL"),
                      change("table_stats", "next_row_id = NULL"), change("snapshot", "snapshot_time = NULL")],
    "negative-count": [change("data_file", "record_count = -1"), change("file_column_stats", "null_count = -1")],
    "overlapping-intervals": [ALTER + column(2, "v", "int64"), ALTER + table(2, "renamed"), DDL + view(4, "w"),
                              DDL + add("tag", "2, 5, NULL, 'comment', 'y'"),
                              DATA + add("inlined_data_2_1", "300, 5, NULL, 1, 'c'"),
                              INSERT + add("inlined_data_2_1", "302, 5, NULL, 1, 'c'", "302, 5, NULL, 1, 'c'")],
    "repeated-key": [add("table_stats", "2, 302, 302, 27"), file_stats(1, 100, 199),
                     INSERT + data_file(9, 302) + file_stats(9, 1, 2) + file_stats(9, 1, 2),
                     add("partition_column", "6, 2, 0, 2, 'identity'")],
    "name-repeated": [ALTER + column(3, "V"), DDL + view(9, "Unique_Conflicts"), DDL + view(9, "x") + view(10, "x"),
                      DDL + add("schema", f"9, {UUID}, 5, NULL, 'S', 'z/', true"), change("table", "table_name = 'w'"),
                      DDL + add("macro", "1, 9, 'm', 5, NULL") + add("macro_impl", "9, 0, 'duckdb', '1', 'scalar'")],
    "null-in-not-null-column": [ALTER + not_null(column(3, "z")),
                                REQUIRE_V + add("file_column_stats", "2, 2, 2, 9, 79, 21, 'a', 'b', NULL, NULL"),
                                REQUIRE_V + change("inlined_data_2_1", "v = NULL", "row_id = 301")],
    "column-order-repeated": [ALTER + column(3, "z", order=2)],
    "unknown-type": [ALTER + column(3, "z", "number")],
    "unknown-transform": [change("partition_column", "transform = 'week'")],
    "unknown-format": [change("data_file", "file_format = 'orc'"), change("delete_file", "format = 'csv'")],
    "table-without-columns": [DDL + table(9, "z"), ALTER + end("column"), "TRUNCATE ducklake_column"],
    "column-without-fields": [ALTER + column(3, "z", "struct"), ALTER + column(3, "z", "list")],
    "id-reused": [DATA + snapshot("altered_table:3", 1) + table(3, "z", 6) + column(3, "k", table=3, begin=6)],
    "catalog-id-shared": [DDL + add("schema", f"2, {UUID}, 5, NULL, 'z', 'z/', true"),
                          DDL + add("sort_info", "6, 2, 5, NULL")],
    "catalog-id-beyond-next": [DDL + view(99, "z")],
    "file-id-beyond-next": [INSERT + data_file(99, 302), DATA + delete_file(99, 1), schedule(99)],
    "file-id-shared": [INSERT + data_file(4, 302), DATA + delete_file(1, 1),
                       INSERT + data_file(9, 302) + delete_file(9, 1)],
    "row-id-beyond-next": [change("table_stats", "next_row_id = 301")],
    "outside-parent": [DDL + end("schema", "schema_id = 1"), DATA + data_file(9, table=77),
                       DATA + data_file(9, table=3), erase("schema", "schema_id = 1"), "TRUNCATE ducklake_table",
                       ALTER + column(3, "f", parent=9), DDL + add("partition_info", "9, 3, 5, NULL"),
                       delete_file(3, 77, begin=4), change("delete_file", "begin_snapshot = 1"),
                       *(drop_table(but) for but in ("column", "column_tag", "data_file", "delete_file", "tag",
                                                     "partition_info", "sort_info"))],
    "dangling-reference": [change("data_file", "mapping_id = 77"), change("data_file", "partition_id = 77"),
                           erase("column_mapping"), erase("partition_info")],
    "path-repeated": [INSERT + data_file(9, 302, path="1"), change("data_file", "path = 'same'"),
                      DATA + data_file(9, 100, path="1", mapping=3), INSERT + data_file(9, 302, path="1", mapping=3)],
    "partial-max-out-of-range": [change("data_file", "partial_max = 1"), change("delete_file", "partial_max = 1")],
    "scheduled-file-in-use": [schedule(1), schedule(4), schedule(0)],
    "delete-count-above-records": [change("delete_file", "delete_count = 101")],
    "one-delete-file": [DATA + delete_file(9, 2), DATA + delete_file(9, 1) + delete_file(10, 1)],
    "live-file": [DATA + delete_file(9, 0), DATA + delete_file(9, 77), DATA + add("inlined_delete_2", "0, 1, 5"),
                  DATA + add("inlined_delete_2", "77, 1, 5")],
    "table-stats-missing": [erase("table_stats"), "TRUNCATE ducklake_table_stats"],
    "stats-count-above-records": [change("file_column_stats", "value_count = 101"),
                                  change("data_file", "record_count = 50")],
    "bound-not-of-type": [change("table_column_stats", "max_value = 'high'"),
                          change("file_column_stats", "min_value = 'low'"),
                          change("column", "column_type = 'uuid'", "column_name = 'id'")],
    "bounds-reversed": [change("file_column_stats", "min_value = '299'")],
    "table-bounds-too-narrow": [change("table_column_stats", "max_value = '300'"),
                                change("table_column_stats", "min_value = '101'")],
    "inlined-table-missing": ["DROP TABLE ducklake_inlined_data_2_1",
                              add("inlined_data_tables", "2, 'ducklake_inlined_data_2_2', 2")],
    "visible-row-erased": [erase("data_file", "data_file_id = 1"), erase("data_file", "data_file_id = 0"),
                           "TRUNCATE ducklake_data_file", DATA + erase("data_file", "data_file_id = 1"),
                           snapshot("merge_adjacent:2") + erase("data_file", "data_file_id = 1"),
                           snapshot("inline_flush:2") + erase("inlined_data_2_1"),
                           erase("delete_file"), erase("column", "column_name = 'v'"), erase("macro_impl"),
                           erase("name_mapping"), erase("partition_column"), erase("inlined_data_tables"),
                           erase("inlined_data_2_1", "row_id = 300"), "TRUNCATE ducklake_inlined_data_2_1",
                           erase("inlined_delete_2"), "DROP TABLE ducklake_inlined_delete_2",
                           end("data_file", "data_file_id = 1", 2), end("delete_file", at=3),
                           end("inlined_data_2_1", at=2), DATA + end("inlined_data_2_1", "row_id = 300", 2),
                           change("data_file", "begin_snapshot = 4", "data_file_id = 0")],
}

HARMLESS = {
    "insert": INSERT + data_file(9, 302) + file_stats(9, 1, 500) + change("table_column_stats", "max_value = '500'"),
    "a NULL in an ended file": REQUIRE_V + add("file_column_stats", "0, 2, 2, 9, 80, 20, 'a', 'b', NULL, NULL"),
    "a required column with a default": ALTER + not_null(column(3, "z")).replace("NULL, NULL, false", "7, 7, false"),
    "finer bounds than the column": ALTER + column(9, "at", "timestamp_s")
    + add("table_column_stats", "2, 9, true, NULL, '2020-01-01 00:00:00.123', '2020-01-01 00:00:01.5', NULL"),
    "changes ahead of their snapshot": add("snapshot_changes", "5, 'later', NULL, NULL, NULL"),
    "register an ended file again": DATA + data_file(9, 0, path="0"),
    "update an inlined row": DATA + end("inlined_data_2_1", "row_id = 300")
    + add("inlined_data_2_1", "300, 5, NULL, 1, ''"),
    "replace a delete file": DATA + erase("delete_file") + schedule(4) + delete_file(9, 2, begin=3, partial_max=5),
    "end a delete file": DATA + end("delete_file") + delete_file(9, 2),
    "delete a file's last rows": DATA + end("data_file", "data_file_id = 2"),
    "flush deletes of an ended file": DATA + delete_file(9, 0, begin=3, partial_max=3),
    "flush inlined deletes": DATA + erase("inlined_delete_2") + delete_file(9, 1, begin=3, partial_max=3),
    "merge": MERGE,
    "expire": EXPIRE + erase("data_file", "data_file_id = 0") + schedule(0)
    + "".join(erase(name, "table_id = 3") for name in ("table", "column", "schema_versions")),
    "drop a table": drop_table(),
    "swap names": DDL + end("view") + view(4, "unique_conflicts") + end("table") + table(2, "w"),
    "comment on a view and rename it": DDL + view(4, "renamed"),
    "a table macro beside a scalar one": DDL + add("macro", "1, 9, 'm', 5, NULL")
    + add("macro_impl", "9, 0, 'duckdb', 'SELECT 1', 'table'"),
    "narrow the bounds to the live rows": change("table_column_stats", "min_value = '100'"),
    "relocate": change("metadata", "value = 's3://b/'", "key = 'data_path'")
    + change("data_file", "path = 'x/' || path"),
    "raise schema_version without need": snapshot("", 2),
    "raise a counter": change("snapshot", "next_file_id = 99", "snapshot_id = 4"),
}


class GuardedLakeTest(LakeTest):
    @classmethod
    def setUpClass(cls):
        cls.sample = Path(cls.enterClassContext(tempfile.TemporaryDirectory())) / "sample"
        cls.must("init", "--ducklake-version=1.0", "--data-path=data/", f"--catalog={cls.sample}")
        cls.must("sql", f"--catalog={cls.sample}", "-c", "".join(f"BEGIN; {step} COMMIT;" for step in HISTORY),
                 environment={"VARVE_TEST_DISABLE_STEP": "row-id-ranges"})  # so that the row ids have no gaps

    server = None

    def start(self):
        if self.server:
            self.server.kill()
        self.catalog = f"--catalog={self.lake(Path(tempfile.mkdtemp(dir=self.folder)) / 'lake')}"
        self.server = self.serve(self.catalog, "--catalog-only")

    def commit(self, sql, guard="refuse"):
        """The rule that refuses the statements, or None."""
        with self.server.cursor() as cursor:
            try:
                cursor.execute(f"BEGIN; SET LOCAL varve.guard = {guard}; {sql}; COMMIT")
            except psycopg2.Error as error:
                rule = re.match(r"nothing was committed: .* \(guard rule ([a-z-]+)\); ", str(error))
                if not rule:
                    raise
                self.assertNotRegex(str(error), "(?i)conflict|concurrent|unique|primary key")
                self.assertEqual(error.pgcode, "40001" if rule[1] == "live-file" else "23000")
                return rule[1]
        return None

    def findings(self):
        """The rules of which verify reports errors, and those of which it reports notes."""
        done = varve("verify", "--format=json", self.catalog)
        findings = [json.loads(line) for line in done.stdout.splitlines()]
        errors, notes = ({finding["rule"] for finding in findings if finding.get("severity") == severity}
                         for severity in ("error", "note"))
        self.assertEqual(done.returncode != 0, bool(errors), done)
        return errors, notes

    def errors(self):
        return self.findings()[0]


class InvariantsTest(GuardedLakeTest):
    def test_mistakes_are_refused(self):
        for rule, mistakes in MISTAKES.items():
            self.start()
            for sql in mistakes:
                with self.subTest(rule=rule, sql=sql[-150:]):
                    self.assertEqual(self.commit(sql), rule)
        self.assertEqual(self.errors(), set())

    def test_wrong_statistics_are_corrected_or_logged(self):
        for rule, mistakes in WRONG_STATISTICS.items():
            for sql in mistakes:
                with self.subTest(rule=rule, sql=sql[-150:]):
                    self.start()
                    self.assertIsNone(self.commit(sql))
                    self.assertEqual(self.errors(), set())
                    # This correction of a sorted table runs in every mode of the guard.
                    with mock.patch.dict(os.environ, VARVE_TEST_DISABLE_STEP="row-id-ranges"):
                        self.start()
                    self.commit(sql, guard="log")
                    self.assertEqual(self.server.sql("SELECT rule FROM varve.guard"), [(rule,)])

    def test_harmless_commits_are_taken(self):
        for name, sql in HARMLESS.items():
            with self.subTest(name):
                self.start()
                self.assertIsNone(self.commit(sql))

    def test_deleted_nulls_prevent_not_null_only_without_table_statistics(self):
        self.start()
        self.commit(add("file_column_stats", "2, 2, 2, 9, 80, 20, 'a', 'b', NULL, NULL"))
        self.assertEqual(self.commit(REQUIRE_V), "null-in-not-null-column")
        self.commit(add("table_column_stats", "2, 2, true, NULL, 'a', 'b', NULL"))
        self.assertIsNone(self.commit(REQUIRE_V))

    def test_an_expiry_takes_along_a_delete_file_that_has_outlived_its_data_file(self):
        self.start()
        self.must("adopt", "--allow-missing-files", self.catalog)
        self.assertIsNone(self.commit(snapshot("deleted_from_table:2") + end("data_file", "data_file_id = 2")))
        expiry = erase("snapshot", "snapshot_id < 5") + erase("snapshot_changes", "snapshot_id < 5")
        self.assertIsNone(self.commit(expiry + erase("data_file", "data_file_id = 2")))
        self.assertEqual(self.errors(), set())
        self.assertIn((4,), self.server.sql("SELECT data_file_id FROM ducklake_files_scheduled_for_deletion"))

    def test_what_the_rows_imply_is_added(self):
        comment = end("tag", "object_id = 2") + add("tag", "2, 5, NULL, 'comment', 'y'")
        for sql, expected in [
                (snapshot("set_table_tag:2") + comment, ("altered_table:2", 3)),
                (snapshot("altered_table:2") + comment, ("altered_table:2", 3)),
                (snapshot("") + end("view") + end("tag", "object_id = 4"), ("dropped_view:4", 3)),
                (HARMLESS["insert"] + erase("snapshot_changes", "snapshot_id = 5"), ("inserted_into_table:2", 2))]:
            with self.subTest(sql):
                self.start()
                self.assertIsNone(self.commit(sql))
                self.assertEqual(self.server.sql("SELECT changes_made, schema_version FROM ducklake_snapshot JOIN"
                                                 " ducklake_snapshot_changes USING (snapshot_id)"
                                                 " WHERE snapshot_id = 5"), [expected])
                self.assertEqual(self.errors(), set())

    def test_a_column_that_was_renamed_as_it_was_added_keeps_its_id(self):
        self.start()
        for sql in (ALTER + column(3, "x") + end("column", "column_id = 3") + column(3, "y"),
                    DDL + add("schema_versions", "6, 4, 2") + end("column", "column_id = 3", 6)
                    + column(3, "z", begin=6)):
            self.assertIsNone(self.commit(sql))
        self.assertEqual(self.errors(), set())

    def test_a_damaged_lake_stays_writable(self):
        for damage, write in [
                (change("table_column_stats", "max_value = '7'"), MERGE),
                (change("table_stats", "next_row_id = 1"), MERGE),
                (change("table_stats", "next_row_id = 1"), MERGE.replace("merge_adjacent", "inserted_into_table")),
                (change("table_stats", "next_row_id = 1"), DATA + end("data_file", "data_file_id = 1")
                 + data_file(9, 100)),
                (erase("table_stats"), DATA + add("table_stats", "2, 100, 100, 9") + data_file(9)),
                (change("table", "path = 't'"), ALTER + end("table")
                 + add("table", f"2, {UUID}, 5, NULL, 1, 'renamed', 't', true")),
                (change("column", "column_name = 'id'", "table_id = 2"), ALTER + column(3, "z")),
                (change("data_file", "file_format = 'orc'"), drop_table()),
                (delete_file(3, 2, begin=4), DATA + erase("delete_file", "delete_file_id = 4") + delete_file(9, 2)),
                (erase("snapshot_changes"), HARMLESS["insert"])]:
            with self.subTest(damage):
                self.start()
                self.commit(damage, guard="off")
                self.assertNotEqual(self.errors(), set())
                self.assertIsNone(self.commit(write))

    def test_old_damage_does_not_excuse_new_damage(self):
        self.start()
        self.commit(change("data_file", "file_format = 'orc'", "data_file_id = 1"), guard="off")
        self.assertEqual(self.commit(change("data_file", "file_format = 'orc'")), "unknown-format")
        self.assertEqual(self.commit(change("data_file", "path = NULL", "data_file_id = 1")), "missing-value")

    def test_damage_can_be_repaired_by_hand(self):
        for damage, repair in [
                (DATA + data_file(4, 100), erase("data_file", "data_file_id = 4")),
                (DATA + data_file(9, table=77), erase("data_file", "table_id = 77")),
                (DATA + delete_file(9, 2), erase("delete_file", "delete_file_id = 9")),
                (ALTER + column(3, "v"), erase("column", "column_id = 3")),
                (ALTER + column(2, "v", "int64"), erase("column", "begin_snapshot = 5")),
                (add("table_stats", "2, 1, 1, 1"), erase("table_stats", "next_row_id = 1")),
                ("DROP TABLE ducklake_inlined_data_2_1", erase("inlined_data_tables")
                 + change("table_stats", "record_count = 300"))]:
            with self.subTest(repair):
                self.start()
                self.commit(damage, guard="off")
                self.assertNotEqual(self.errors(), set())
                self.assertIsNone(self.commit(repair))
                self.assertEqual(self.errors(), set())

    def test_look_ups_follow_commits_that_were_not_checked(self):
        self.start()
        self.assertEqual(self.commit(DATA + delete_file(9, 2)), "one-delete-file")
        self.assertEqual(self.commit(change("data_file", "path = 'same'")), "path-repeated")
        self.commit(DATA + change("data_file", "path = 'moved.parquet'", "data_file_id = 2")
                    + change("delete_file", "data_file_id = 1"), guard="off")
        self.assertEqual(self.commit(DATA + delete_file(9, 1, begin=6)), "one-delete-file")
        self.assertEqual(self.commit(DATA + data_file(9, begin=6, path="moved")), "path-repeated")
        self.assertIsNone(self.commit(DATA + delete_file(9, 2, begin=6) + data_file(10, begin=6, path="2")))

    def test_a_path_is_known_right_after_its_commit(self):
        self.start()
        self.assertIsNone(self.commit(DATA + data_file(9)))
        self.assertEqual(self.commit(DATA + data_file(10, begin=6, path="9")), "path-repeated")
        # Passes the guard, and then fails for its begin. Another commit takes its place.
        self.assertRaises(psycopg2.Error, self.commit, DATA + data_file(10, begin=40))
        self.commit(DATA + data_file(10, begin=6, path="other"), guard="off")
        self.assertEqual(self.commit(DATA + data_file(11, begin=7, path="other")), "path-repeated")

    def test_rows_may_come_before_their_snapshot(self):
        self.start()
        for piece in (data_file(9, 302), file_stats(9, 1, 2), INSERT):
            self.assertIsNone(self.commit(piece))
        self.assertEqual(self.errors(), set())

    def test_a_damaged_dump_is_restored_table_by_table(self):
        self.start()
        self.commit(change("table_column_stats", "max_value = '7'"), guard="off")
        names = sorted(name for name, in self.server.sql(
            "SELECT table_name FROM information_schema.tables WHERE table_name LIKE 'ducklake%'"))
        with self.server.cursor() as cursor:
            ddl, inserts = "", {}
            for name in names:
                cursor.execute("SELECT column_name || ' ' || data_type FROM information_schema.columns"
                               " WHERE table_name = %s ORDER BY ordinal_position", [name])
                ddl += f"CREATE TABLE {name} ({', '.join(text for text, in cursor.fetchall())});"
                cursor.execute(f"SELECT * FROM {name}")
                inserts[name] = [cursor.mogrify(f"INSERT INTO {name} VALUES %s", [row]).decode()
                                 for row in cursor.fetchall()]
        for order in (names, names[::-1]):
            for name in reversed(names):
                self.assertIsNone(self.commit(f"DROP TABLE {name}"), name)
            self.assertIsNone(self.commit(ddl))
            for name in order:
                for insert in inserts[name]:
                    self.assertIsNone(self.commit(insert), insert)
            self.assertEqual(self.errors(), {"table-bounds-too-narrow", "past-outside-bounds"})


class AgreementTest(GuardedLakeTest):
    """Random changes of single rows. VARVE_TEST_SEED and VARVE_TEST_ROUNDS choose others."""

    OWN_RULES = {"live-file", "visible-row-erased"}
    REFUSED_THOUGH_HARMLESS = {"dangling-reference", "scheduled-file-in-use"}
    VERIFY_NAMES = {"one-delete-file": "delete-files-overlap"}
    # See "Limits" in docs/commit-guard.md.
    NOT_GUARDED = {"inlined-schema-lost", "inlined-columns-differ", "live-rows-missing", "null-in-not-null-column",
                   "inlined-delete-repeated", "schema-version-cause"}
    CORRECTED = {"past-outside-bounds", "bounds-not-of-all-files", "bounds-of-former-type", "record-count-too-low"}

    def random_change(self, cursor, rng):
        cursor.execute("SELECT table_name FROM information_schema.tables WHERE table_name LIKE 'ducklake%' ORDER BY 1")
        names, rows = [name for name, in cursor.fetchall()], []
        while not rows:
            name = rng.choice(names + ["ducklake_data_file", "ducklake_column", "ducklake_delete_file"] * 2)
            cursor.execute(f"SELECT * FROM {name}")
            rows = cursor.fetchall()
        row = rng.choice(rows)
        columns = {column.name: (i, column.type_code) for i, column in enumerate(cursor.description)
                   if column.type_code in psycopg2.NUMBER.values + psycopg2.STRING.values}
        where = " AND ".join(cursor.mogrify(f'"{column}" = %s', [row[i]]).decode()
                             for column, (i, _) in columns.items() if row[i] is not None)
        target = rng.choice(sorted(columns))
        position, kind = columns[target]
        pool = [-1, 0, 1, 2, 3, 4, 6, 9, 150, 999] if kind in psycopg2.NUMBER.values else ["w", "7", "id", "x/"]
        value = rng.choice([None, rng.choice(rows)[position], *pool])
        copy = (*row[:position], value, *row[position + 1:])
        return rng.choice([f"DELETE FROM {name} WHERE {where}",
                           cursor.mogrify(f"INSERT INTO {name} VALUES %s", [copy]).decode(),
                           *[cursor.mogrify(f'UPDATE {name} SET "{target}" = %s WHERE {where}', [value]).decode()] * 3])

    def test_the_guard_refuses_what_verify_reports(self):
        seed = int(os.environ.get("VARVE_TEST_SEED", 1))
        rng, verdicts = random.Random(seed), set()
        for _ in range(int(os.environ.get("VARVE_TEST_ROUNDS", 80))):
            self.start()
            with self.server.cursor() as cursor:
                sql = self.random_change(cursor, rng)
            try:
                self.commit(sql, guard="log")
            except psycopg2.Error:
                continue  # the catalog cannot store it
            rules = {self.VERIFY_NAMES.get(rule, rule) for rule, in self.server.sql("SELECT rule FROM varve.guard")}
            errors, notes = self.findings()
            verdicts.add(bool(rules))
            with self.subTest(seed=seed, sql=sql):
                self.assertLessEqual(rules - self.OWN_RULES, errors | (notes & self.REFUSED_THOUGH_HARMLESS))
                self.assertTrue(rules or errors <= self.NOT_GUARDED | self.CORRECTED, errors)
        self.assertEqual(verdicts, {False, True})


if __name__ == "__main__":
    unittest.main()
