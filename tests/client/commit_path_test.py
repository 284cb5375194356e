"""What the commit pipeline corrects and refuses, as DuckDB sees it."""

import contextlib
import csv
import io
import random
import struct
import unittest

import psycopg2
from harness import CommandError, Server, client_version, format_1_0

IS_DUCKDB_15 = client_version() < (2, 0)


class LakeTest(unittest.TestCase):
    flags = ()
    options = ()  # of the ATTACH that creates the lake

    def setUp(self):
        self.server = self.enterContext(Server(*self.flags))
        self.duck = self.server.attach("lake", *self.options)

    def value(self, query, shell=None):
        ((value,),) = (shell or self.duck).sql(query)
        return value

    def rows_of(self, table):
        return self.value(f"SELECT count(*) FROM (FROM {table} OFFSET 0)")

    def catalog(self, statements):
        """The rows of the last statement, as texts."""
        return list(csv.reader(io.StringIO(self.server.varve("sql", "--format=csv", "-c", statements))))[1:]

    def commit(self, rows, changes, objects=0, files=0):
        """Commits as another client would. In `rows`, {s} is the snapshot, {id} a new object and {file} a new file."""
        (last,) = self.catalog("SELECT snapshot_id, schema_version, next_catalog_id, next_file_id"
                               " FROM ducklake_snapshot ORDER BY 1 DESC LIMIT 1")
        snapshot, version, next_id, next_file = map(int, last)
        snapshot += 1
        listed = "" if changes is None else f"INSERT INTO ducklake_snapshot_changes VALUES ({snapshot}, '{changes}');"
        self.catalog(f"BEGIN; INSERT INTO ducklake_snapshot VALUES ({snapshot}, now(), {version + 1},"
                     f" {next_id + objects}, {next_file + files});"
                     f" {rows.format(s=snapshot, id=next_id, file=next_file)}; {listed} COMMIT")

    def assert_only_duckdb_15_is_refused(self, statements, rule):
        """The caller then checks the rows, which are right in either case."""
        if IS_DUCKDB_15:
            self.assertRaisesRegex(CommandError, rule, self.duck.sql, statements)
        else:
            self.duck.sql(statements)

    def merge_twice(self):
        """Replaces THREE_FILES by two files with all their rows, as two merges in one transaction of DuckDB 1.5 do."""
        files = ", ".join(f"({{file}} + {copy}, 1, 1, '{copy}.parquet', true, 'parquet', 60, 100, 0, 3)"
                          for copy in (0, 1))
        self.commit("DELETE FROM ducklake_file_column_stats; DELETE FROM ducklake_data_file;"
                    "INSERT INTO ducklake_data_file (data_file_id, table_id, begin_snapshot, path, path_is_relative,"
                    f" file_format, record_count, file_size_bytes, row_id_start, partial_max) VALUES {files}",
                    "merge_adjacent:1", files=2)

    def last_changes(self):
        return self.catalog("SELECT coalesce(changes_made, '-') FROM ducklake_snapshot_changes"
                            " ORDER BY snapshot_id DESC LIMIT 1")[0][0]

    def findings(self):
        try:
            report = self.server.varve("verify", "--format=csv")
        except CommandError as error:
            report = error.output
        return {row["rule"] for row in csv.DictReader(io.StringIO(report))}


def float32(value):
    return struct.unpack("f", struct.pack("f", value))[0]


class FloatTest(LakeTest):
    def test_both_zeros_are_one_bound(self):
        for kind in "FLOAT", "DOUBLE":
            for first, second in ("0", "-0"), ("-0", "0"):
                for inlined in False, True:
                    with self.subTest(kind=kind, first=first, inlined=inlined):
                        count = 1 if inlined else 20
                        self.duck.sql(f"CREATE OR REPLACE TABLE t AS SELECT '{first}'::{kind} AS x FROM range(20);"
                                      f"INSERT INTO t SELECT '{second}'::{kind} FROM range({count})")
                        self.assertEqual(self.rows_of("t WHERE x = 0"), 20 + count)
        self.assertEqual(self.findings(), set())

    def fill(self, kind, values):
        """One file for each value."""
        self.duck.sql(f"CREATE OR REPLACE TABLE t (x {kind}); CALL set_option('data_inlining_row_limit', 0); BEGIN;"
                      + "".join(f"INSERT INTO t VALUES ('{value!r}');" for value in values) + "COMMIT")

    def assert_filters(self, kind, values):
        for value in values:
            constant = f"'{value!r}'::{kind}"
            expected = {"=": 1, "<>": len(values) - 1, "<=": sum(other <= value for other in values),
                        ">": sum(other > value for other in values)}
            found = {operator: self.rows_of(f"t WHERE x {operator} {constant}") for operator in expected}
            self.assertEqual(found, expected, constant)
        self.assertEqual(self.duck.sql("SELECT min(x)::DOUBLE, max(x)::DOUBLE FROM t"), [(min(values), max(values))])

    def test_a_filter_finds_each_bound(self):
        draw = random.Random(1).random
        floats = [5e-05, 0.47714254, 0.47714251, 1e-45, 3.4028235e38, 4e18, -5e-05] + [draw() for _ in range(10)]
        doubles = [0.9369999999999999, 0.937, 0.9430000000000001, -0.9980824434663937] + [draw() for _ in range(10)]
        for kind, values in ("FLOAT", [float32(value) for value in floats]), ("DOUBLE", doubles):
            with self.subTest(kind):
                self.fill(kind, values)
                self.assert_filters(kind, values)
                self.assertEqual(self.findings(), set())

    def test_nans_differ_from_the_only_number_of_their_file(self):
        for kind in "FLOAT", "DOUBLE":
            for number in "0.5", "0", "inf", "-inf":
                for count in 10, 1:  # in a file, or inlined until the fold
                    with self.subTest(kind=kind, number=number, count=count):
                        self.duck.sql(f"CREATE OR REPLACE TABLE t AS SELECT x::{kind} AS x "
                                      f"FROM (VALUES ('{number}'), ('nan')) v(x), range({count})")
                        self.server.varve("maintenance", "apply")
                        self.assertEqual([self.rows_of(f"t WHERE x {operator} '{number}'::{kind}")
                                          for operator in ("<>", "=")], [count, count])
        self.assertEqual(self.findings(), set())

    def test_a_widened_bound_answers_no_aggregate(self):
        self.duck.sql("CREATE TABLE t AS SELECT 0.5::FLOAT AS x FROM range(20)")
        extremes = "SELECT min(x)::VARCHAR, max(x)::VARCHAR FROM t"
        for step in ("INSERT INTO t SELECT 0.00005 FROM range(20)", "INSERT INTO t SELECT 0.25 FROM range(20)",
                     "DELETE FROM t WHERE x = 0.25", "CALL merge_adjacent_files()",
                     "INSERT INTO t SELECT 0.25 FROM range(20); DELETE FROM t WHERE x = 0.25 AND rowid % 2 = 0",
                     "CALL ducklake_rewrite_data_files('lake', delete_threshold => 0.1)"):
            self.duck.sql(step)
            self.assertEqual(self.duck.sql(extremes), [("5e-05", "0.5")], step)
            self.assertEqual(self.rows_of("t WHERE x = 0.00005"), 20, step)

    def test_the_past_of_a_widened_float_is_found_in_a_file_of_doubles(self):
        floats = [float32(value) for value in (7e-6, 5e-05, 0.47714254, 1e-45, 1e20, 3e20, -7e-6, 3.4028235e38, 0.5)]
        steps = {"fold": lambda: self.server.varve("maintenance", "apply"), "flush": lambda: self.duck.sql(FLUSH),
                 "merge": lambda: self.duck.sql(f"{FLUSH}; {MERGE}")}
        for name, step in steps.items():
            # One partition, and so one file, for each value.
            self.duck.sql(f"CREATE TABLE {name} (p INT, x FLOAT); ALTER TABLE {name} SET PARTITIONED BY (p);"
                          + "".join(f"INSERT INTO {name} VALUES ({p}, '{x!r}');" for p, x in enumerate(floats)))
            past = self.value("SELECT max(snapshot_id) FROM lake.snapshots()")
            self.duck.sql(f"ALTER TABLE {name} ALTER x TYPE DOUBLE; INSERT INTO {name} FROM {name} LIMIT 4")
            step()
            for x in floats:
                with self.subTest(name, x=x):
                    found = [self.rows_of(f"{name} AT (VERSION => {past}) WHERE x {operator} '{x!r}'::FLOAT")
                             for operator in ("=", "<=", ">=")]
                    self.assertEqual(found, [1, sum(y <= x for y in floats), sum(y >= x for y in floats)])
        self.assertEqual(self.findings(), set())

    def test_the_past_of_a_widened_float_is_found_after_its_drop(self):
        for table, drop in ("t", "DROP TABLE t"), ("u", "ALTER TABLE u DROP x"):
            with self.subTest(drop):
                self.duck.sql(f"CREATE TABLE {table} AS SELECT range AS i, 5.9::FLOAT AS x FROM range(20)")
                past = self.value("SELECT max(snapshot_id) FROM lake.snapshots()")
                self.duck.sql(f"ALTER TABLE {table} ALTER x TYPE DOUBLE; FROM {table} WHERE x > 1; {drop}")
                self.assertEqual(self.rows_of(f"{table} AT (VERSION => {past}) WHERE x >= 5.9::FLOAT"), 20)
                self.assertEqual(self.findings(), set())


class OwnRowsTest(LakeTest):
    def test_rows_of_the_next_snapshot_are_read_before_it_is_written(self):
        self.duck.sql(THREE_FILES)
        visible = "FROM ducklake_data_file WHERE {0} >= begin_snapshot AND ({0} < end_snapshot OR end_snapshot IS NULL)"
        changes = """UPDATE ducklake_data_file SET end_snapshot = 4 WHERE data_file_id = 0;
            INSERT INTO ducklake_data_file (data_file_id, table_id, begin_snapshot, path) VALUES (7, 1, 4, 'new')"""
        for snapshot, ids in (3, [0, 1, 2]), (4, [1, 2, 7]), (10**9, [1, 2, 7]):
            files = visible.format(snapshot)
            for query, expected in ((f"SELECT data_file_id {files} ORDER BY 1", ids),
                                    (f"SELECT sum(data_file_id) {files}", [sum(ids)]),
                                    (f"DELETE {files} RETURNING data_file_id", ids)):
                with self.subTest(query), contextlib.closing(psycopg2.connect(self.server.conninfo())) as connection:
                    cursor = connection.cursor()
                    cursor.execute(f"{changes}; {query}")
                    self.assertEqual(sorted(value for (value,) in cursor), expected)


class AddedTypesTest(LakeTest):
    def test_bounds_hold_for_a_file_with_another_type_than_its_column(self):
        numbers = ["0.1", "0.3", "1e-7", "-2.7"]
        times = ["1960-01-01 00:00:05.9999996", "2020-01-01 00:00:00.7777777"]
        for column, stored, texts in (("DOUBLE", "FLOAT", numbers), ("DOUBLE", "DOUBLE", numbers),
                                      ("TIMESTAMP", "TIMESTAMP_NS", times), ("TIMESTAMP_S", "TIMESTAMP", times)):
            with self.subTest(f"{stored} as {column}"):
                self.duck.sql(f"CREATE OR REPLACE TABLE t (b {column})")
                self.server.data_path().mkdir(exist_ok=True)
                for number, text in enumerate(texts):
                    path = self.server.data_path() / f"{column}-{stored}-{number}.parquet"
                    self.duck.sql(f"COPY (SELECT '{text}'::{stored} AS b) TO '{path}';"
                                  f"CALL ducklake_add_data_files('lake', 't', '{path}')")
                self.duck.sql("CREATE OR REPLACE TEMP TABLE plain AS FROM t")
                queries = ["SELECT min(b)::VARCHAR, max(b)::VARCHAR FROM {}"] + [
                    f"SELECT count(*) FROM {{}} WHERE b {operator} '{value}'::{column}"
                    for (value,) in self.duck.sql("SELECT b::VARCHAR FROM plain") for operator in ("=", "<=", ">=")]
                for _ in "added", "folded":
                    for query in queries:
                        self.assertEqual(self.duck.sql(query.format("t")), self.duck.sql(query.format("plain")), query)
                    self.assertEqual(self.findings(), set())
                    self.server.varve("maintenance", "apply")


class FloatFilterTest(LakeTest):
    def test_a_filter_finds_a_file_by_its_exact_bound(self):
        rng = random.Random(1)
        for type_name in "DOUBLE", "FLOAT":
            self.duck.sql(f"CREATE OR REPLACE TABLE t (x {type_name}, at_ns TIMESTAMP_NS)")
            for text in "0.9369999999999999", *(repr(rng.uniform(-1, 1)) for _ in range(15)):
                value = f"'{text}'::{type_name}"
                self.duck.sql(f"INSERT INTO t SELECT {value}, '2020-01-01' FROM range(20)")
                # With the second column, the server's general engine answers DuckDB 2.0's query for the files.
                self.assertEqual(self.rows_of(f"t WHERE x = {value} AND at_ns = '2020-01-01'::TIMESTAMP_NS"), 20, text)


class UnguardedTest(LakeTest):
    """A lake as PostgreSQL would have it, in the version that DuckDB 1.5 may read."""

    flags = ("--guard=off",)
    options = format_1_0()

    def test_heal_widens_misread_bounds(self):
        self.duck.sql("CREATE TABLE t AS SELECT 0.00005::FLOAT AS x FROM range(20);"
                      "INSERT INTO t SELECT 0.5 FROM range(20)")
        self.assertEqual(self.rows_of("t WHERE x = 0.00005"), 0 if IS_DUCKDB_15 else 20)
        self.assertIn("bound-misread", self.findings())
        self.server.varve("verify")  # it is no error
        self.server.varve("heal")
        self.assertEqual(self.rows_of("t WHERE x = 0.00005"), 20)
        self.assertEqual(self.value("SELECT min(x)::VARCHAR FROM t"), "5e-05")
        self.assertEqual(self.findings(), set())

    def test_verify_finds_misread_bounds_in_a_tag(self):
        self.duck.sql("CREATE TABLE t AS SELECT 0.00005::FLOAT AS x FROM range(20); INSERT INTO t VALUES (1)")
        self.server.varve("tag", "create", "old", "--at=1")
        self.assertIn("bound-misread", self.server.varve("verify", "--ref=old"))
        self.server.varve("heal")
        self.server.varve("tag", "create", "old", "--replace", "--at=1")
        self.assertNotIn("bound-misread", self.server.varve("verify", "--ref=old"))

    def test_heal_does_not_hide_doubled_rows(self):
        self.duck.sql(THREE_FILES)
        self.merge_twice()
        for step in "SELECT 1", "CALL ducklake_cleanup_old_files('lake', cleanup_all => true)":
            self.duck.sql(step)
            with self.assertRaisesRegex(CommandError, "rows-repeated"):
                self.server.varve("heal")
            self.assertIn("rows-repeated", self.findings())

    def test_verify_finds_a_stray_schema_id(self):
        self.duck.sql("CREATE SCHEMA marts")
        self.commit(VIEW.replace("SCHEMA", "0"), 'created_view:"marts"."v"', objects=1)
        self.assertEqual(self.findings(), {"stray-schema-id"})


THREE_FILES = "CREATE TABLE t AS FROM range(20); INSERT INTO t FROM range(20, 40); INSERT INTO t FROM range(40, 60)"
MERGE = "CALL ducklake_merge_adjacent_files('lake')"
REWRITE = "CALL ducklake_rewrite_data_files('lake', delete_threshold => 0.1)"
FLUSH = "CALL ducklake_flush_inlined_data('lake')"
VIEW = ("INSERT INTO ducklake_view VALUES ({id}, gen_random_uuid(), {s}, NULL, SCHEMA, 'v', 'duckdb',"
        " 'SELECT 42 AS answer', '')")


class UnreadDeletesTest(LakeTest):
    flags = ("--drain=0s",)

    def setUp(self):
        super().setUp()
        self.duck.sql("CREATE TABLE t AS SELECT range AS i, 0 AS v FROM range(100); DELETE FROM t WHERE i IN (1, 2)")

    def test_a_client_that_has_lost_its_probe_brings_no_rows_back(self):
        duck = self.server.attach()
        duck.sql("BEGIN; FROM t WHERE i > 1000")  # answered from the statistics
        self.server.stop()
        self.server.start()
        for statement in ("SELECT count(*) FROM t", "ROLLBACK"):
            self.assertRaises(CommandError, duck.sql, statement)
        for statement in ("UPDATE t SET v = 1 WHERE i < 30", "UPDATE t SET v = 1", "DELETE FROM t WHERE i < 30"):
            if IS_DUCKDB_15:
                self.assertRaisesRegex(CommandError, "unread-deletes", duck.sql, statement)
            else:  # It does not remember a failed probe.
                duck.sql(statement)
        self.assertEqual(self.server.attach().sql("SELECT count(i % 2), max(v) FROM t"),
                         [(98, 0) if IS_DUCKDB_15 else (70, 1)])

    def test_prepared_statements_and_drops_pass(self):
        self.duck.sql("PREPARE p AS UPDATE t SET v = v + 1 WHERE i // 20 = $1; EXECUTE p(0); EXECUTE p(1);"
                      "PREPARE q AS DELETE FROM t WHERE i BETWEEN 40 AND 59 + 20 * (SELECT count(*) FROM t) // 90;"
                      "EXECUTE q; EXECUTE q; CREATE TABLE o AS FROM t")
        self.assertEqual(self.value("SELECT sum(v)::INT FROM o"), 38)
        self.server.attach().sql("CREATE OR REPLACE TABLE t AS FROM o")


class LawTest(LakeTest):
    def test_a_compaction_that_doubles_rows_is_refused(self):
        self.duck.sql(THREE_FILES)
        for change, call, rows in ("SELECT 1", MERGE, 60), ("DELETE FROM t WHERE range % 3 = 0", REWRITE, 40):
            self.duck.sql(change)
            self.assert_only_duckdb_15_is_refused(f"BEGIN; {call}; {call}; COMMIT",
                                                  f"{rows} rows are replaced by {2 * rows}.*guard rule row-count")
            self.assertEqual(self.rows_of("t"), rows)
            self.duck.sql(call)
            self.assertEqual((self.rows_of("t"), self.rows_of("t AT (VERSION => 3)")), (rows, 60))
        self.assertEqual(self.findings(), set())

    def test_calls_that_keep_the_rows_share_a_transaction(self):
        self.duck.sql(f"{THREE_FILES}; CREATE TABLE u AS FROM t; INSERT INTO u FROM t; INSERT INTO u VALUES (1)")
        self.duck.sql(f"BEGIN; {FLUSH}; {FLUSH}; COMMIT")
        self.duck.sql("BEGIN; CALL ducklake_merge_adjacent_files('lake', 't');"
                      "CALL ducklake_merge_adjacent_files('lake', 'u'); COMMIT")
        self.assertEqual((self.rows_of("t"), self.rows_of("u")), (60, 121))

    def test_backslashes_in_an_inlined_struct_stay(self):
        texts = [r"C:\dir", r"a\\b", "end\\", r"it's\n"]
        self.duck.sql("CREATE TABLE t (id INT, s STRUCT(note VARCHAR, n INT))")
        for number, text in enumerate(texts):
            self.duck.sql(f"INSERT INTO t VALUES ({number}, {{note: $${text}$$, n: 1}})")
        for call in "SELECT 1", "CALL ducklake_flush_inlined_data('lake')":
            self.duck.sql(call)
            self.assertEqual(self.duck.sql("SELECT s.note FROM t ORDER BY id"), [(text,) for text in texts])

    def test_a_nul_in_an_inlined_struct_is_refused(self):
        self.duck.sql("CREATE TABLE t (s STRUCT(note VARCHAR)); INSERT INTO t VALUES ({note: 'CONCAT(a)'})")
        insert = "INSERT INTO t VALUES ({note: 'a' || chr(0) || 'b'})"
        self.assert_only_duckdb_15_is_refused(insert, "NUL character.*guard rule nested-value-unreadable")
        if IS_DUCKDB_15:  # DuckDB 2.0 writes such a row to a file by itself.
            self.duck.sql(f"CALL lake.set_option('data_inlining_row_limit', 0); {insert}")
        self.assertEqual(self.duck.sql("SELECT length(s.note) FROM t ORDER BY 1"), [(3,), (9,)])

    def test_an_inlined_nested_value_is_refused_exactly_if_duckdb_would_misread_it(self):
        texts = [":-}", "a]b", "a[b", "{x}", "}{", ")", "(]", "]]['", "it's [1]"]
        for number, shape in enumerate(["[{{a: {0}}}]", "[[{0}, {0}]]", "{{s: {{a: {0}}}}}", "MAP {{'k': [{0}]}}",
                                        "[[{{a: {0}}}]]", "[{0}]"]):
            self.duck.sql(f"CREATE TABLE t{number} AS SELECT 0 AS id, {shape.format('$$x$$')} AS v")
            for row, text in enumerate(texts, 1):
                value = shape.format(f"$${text}$$")
                with self.subTest(value):
                    (survives,), = self.duck.sql(
                        f"SELECT TRY(cast_to_type({value}::VARCHAR, {value})) IS NOT DISTINCT FROM {value}")
                    insert = f"INSERT INTO t{number} VALUES ({row}, {value})"
                    if survives:
                        self.assertEqual(self.duck.sql(f"{insert}; SELECT v = {value} FROM t{number} WHERE id = {row}"),
                                         [(True,)])
                    else:
                        self.assertRaisesRegex(CommandError, "nested-value-unreadable", self.duck.sql, insert)

    def test_an_inlined_list_of_json_is_refused_exactly_if_duckdb_cannot_read_it(self):
        unreadable = ["[to_json('x')]", "[to_json(1), NULL]", "['{\"a\":1}'::JSON]", "['null'::JSON]",
                      "{a: [to_json('x')]}", "[[to_json('x')]]", "MAP {'k': [to_json([1])]}"]
        readable = ["[]::JSON[]", "[to_json(1.5), to_json(true)]", "{a: to_json('x'), b: []::JSON[], c: ['y,']}",
                    "[{a: to_json('x')}]", "MAP {'k': to_json('x')}"]
        for number, value in enumerate(unreadable + readable):
            with self.subTest(value):
                create = f"CREATE TABLE t{number} AS SELECT {value} AS v"
                if value in unreadable:
                    self.assertRaisesRegex(CommandError, "JSON.*nested-value-unreadable", self.duck.sql, create)
                else:
                    self.assertTrue(self.value(f"{create}; SELECT v::VARCHAR = ({value})::VARCHAR FROM t{number}"))

    def test_a_nested_time_ns_is_not_folded(self):
        self.duck.sql("CREATE TABLE t AS SELECT ['01:02:03.123456789'::TIME_NS] AS times")
        self.server.varve("maintenance", "apply", "t")
        self.assertEqual(self.duck.sql("SELECT times[1]::VARCHAR FROM t"), [("01:02:03.123456789",)])

    def test_a_merge_refuses_values_for_a_restored_narrower_type(self):
        self.duck.sql("CREATE TABLE t AS SELECT range::INT AS id FROM range(20); ALTER TABLE t ALTER id TYPE BIGINT")
        self.server.varve("branch", "create", "load")
        self.server.attach("lake@load").sql("INSERT INTO t FROM range(5000000000, 5000000020)")
        self.server.varve("restore", "t", "--to=1")
        with self.assertRaisesRegex(CommandError, "main has restored an earlier type"):
            self.server.varve("merge", "load")
        self.assertEqual(self.rows_of("t"), 20)

    def test_no_retraction_brings_nulls_into_a_not_null_column(self):
        for table, rows in ("inlined", 1), ("in_file", 20):
            self.duck.sql(f"CREATE TABLE {table} AS FROM range(20) r(i);"
                          f"INSERT INTO {table} SELECT NULL FROM range({rows})")
            insert = int(self.value("FROM current_snapshot()"))
            self.server.varve("retract", insert)
            self.duck.sql(f"ALTER TABLE {table} ALTER i SET NOT NULL")
            self.assertRaisesRegex(CommandError, "depends on it", self.server.varve, "retract", insert + 1)

    def test_a_transaction_flushes_rows_and_deletes_one(self):
        self.duck.sql("CREATE TABLE t (id INT); INSERT INTO t VALUES (1), (2), (3);"
                      "BEGIN; CALL ducklake_flush_inlined_data('lake'); DELETE FROM t WHERE id = 2; COMMIT")
        self.assertEqual(self.duck.sql("SELECT sum(id)::INT FROM t; SELECT sum(id)::INT FROM t AT (VERSION => 2)"),
                         [(4,), (6,)])

    def test_a_compaction_that_loses_rows_is_refused(self):
        self.duck.sql(THREE_FILES)
        with self.assertRaisesRegex(CommandError, "60 rows are replaced by 59.*row-count"):
            self.commit("DELETE FROM ducklake_data_file; INSERT INTO ducklake_data_file (data_file_id, table_id,"
                        " begin_snapshot, path, path_is_relative, record_count, file_size_bytes, partial_max)"
                        " VALUES ({file}, 1, 1, 'merged.parquet', true, 59, 100, 3)", "merge_adjacent:1", files=1)

    def test_a_row_is_not_deleted_twice(self):
        self.duck.sql("CREATE TABLE t (i INT); INSERT INTO t VALUES (1), (2); DELETE FROM t WHERE i = 1")
        end = "end_snapshot" if IS_DUCKDB_15 else "_ducklake_end_snapshot"
        with self.assertRaisesRegex(CommandError, "snapshot 3 has ended it.*deleted-twice"):
            self.commit(f"UPDATE ducklake_inlined_data_1_1 SET {end} = {{s}} WHERE i = 1", "inlined_delete:1")

    def test_a_rename_conflicts_in_either_order(self):
        other = self.server.attach()
        for kind, definition, change in (("TABLE", "AS FROM range(20)", "DROP TABLE {}"),
                                         ("TABLE", "AS FROM range(20)", "ALTER TABLE {} ADD x INT"),
                                         ("TABLE", "AS FROM range(20)", "CREATE OR REPLACE TABLE {} (x INT)"),
                                         ("VIEW", "AS SELECT 1", "DROP VIEW {}"),
                                         ("VIEW", "AS SELECT 1", "COMMENT ON VIEW {} IS 'c'")):
            for order in 1, -1:
                name = f"o{self.value('FROM current_snapshot()')}"
                self.duck.sql(f"CREATE {kind} {name} {definition}")
                first, second = (f"ALTER {kind} {name} RENAME TO new_{name}", change.format(name))[::order]
                with self.subTest(first=first, second=second):
                    self.duck.sql(f"BEGIN; {second}")
                    other.sql(first)
                    with self.assertRaisesRegex(CommandError, "guard rule rename|Transaction conflict"):
                        self.duck.sql("COMMIT")


class ClientScopeTest(LakeTest):
    """The same rows, sent with the statements of different clients (docs/client-faults.md)."""

    BEGIN = "BEGIN TRANSACTION ISOLATION LEVEL REPEATABLE READ"
    OPENINGS = {"DuckDB 1.5": BEGIN, "DuckDB 2.0": f"{BEGIN}; SET LOCAL extra_float_digits = 3", "unknown": "BEGIN"}

    def test_backslashes_are_doubled_only_for_duckdb_15(self):
        self.server = self.enterContext(Server())
        self.duck = self.server.attach("lake", *format_1_0())
        self.duck.sql("CREATE TABLE t AS SELECT 'first' AS client, {path: 'a'} AS file")
        with contextlib.closing(psycopg2.connect(self.server.conninfo())) as connection:
            connection.autocommit = True
            cursor = connection.cursor()
            for row, (client, opening) in enumerate(self.OPENINGS.items(), 1):
                cursor.execute("SELECT snapshot_id + 1, schema_version, next_catalog_id, next_file_id + 1"
                               " FROM ducklake_snapshot ORDER BY 1 DESC LIMIT 1")
                snapshot, *counters = cursor.fetchone()
                cursor.execute(rf"""{opening};
                    INSERT INTO public.ducklake_snapshot VALUES ({snapshot}, NOW(), {', '.join(map(str, counters))});
                    INSERT INTO ducklake_inlined_data_1_1
                        VALUES ({row}, {snapshot}, NULL, '{client}', $${{'path': 'a\\b'}}$$);
                    UPDATE ducklake_table_stats SET record_count = {row + 1}, next_row_id = {row + 1};
                    INSERT INTO ducklake_snapshot_changes VALUES ({snapshot}, 'inlined_insert:1'); COMMIT""")
        self.assertEqual(dict(self.duck.sql("SELECT client, file.path FROM t")),
                         {"first": "a", "DuckDB 1.5": r"a\\b", "DuckDB 2.0": r"a\b", "unknown": r"a\b"})

    def test_duckdb_15_does_not_commit_after_a_migration(self):
        self.duck.sql("CREATE TABLE t AS SELECT 1 AS i")
        self.server.varve("migrate", "--to=1.1")
        for statements in "ALTER TABLE t ADD j INT", "CREATE TABLE u AS SELECT 1 AS i":
            self.assert_only_duckdb_15_is_refused(statements, "migrated.*guard rule outdated-client")
        self.assertEqual(self.catalog("SELECT table_name FROM information_schema.columns WHERE column_name = 'row_id'"
                                      " AND table_name LIKE 'ducklake_inlined_data%'"), [])


class ChangesListTest(LakeTest):
    def test_words_are_derived_from_the_rows(self):
        self.duck.sql(THREE_FILES)
        tag = "INSERT INTO ducklake_tag VALUES (1, {s}, NULL, 'comment', 'daily')"
        end = "UPDATE ducklake_data_file SET end_snapshot = {s} WHERE data_file_id = "
        for rows, sent, stored in ((tag, 'set_table_tag:"main"."t,u"', "altered_table:1"),
                                   ("SELECT 1", None, "-"),
                                   (end + "0", None, "deleted_from_table:1"),
                                   (end + "1", "altered_table:1,,", "altered_table:1,deleted_from_table:1"),
                                   (end + "2", "inlined_delete:1", "inlined_delete:1"),
                                   (VIEW.replace("SCHEMA", "0"), "", 'created_view:"main"."v"')):
            self.commit(rows, sent, objects=1)
            self.assertEqual(self.last_changes(), stored)
        self.assertEqual(self.value("SELECT count(changes) FROM snapshots()"), 10)
        self.server.varve("verify")

    def test_a_stray_schema_id_is_corrected(self):
        self.duck.sql("CREATE SCHEMA marts")
        for stray in "0", "987654":
            self.commit(VIEW.replace("SCHEMA", stray), 'created_view:"marts"."v"', objects=1)
            self.assertEqual(self.value("FROM marts.v"), 42)
            self.duck.sql("DROP VIEW marts.v")
        self.assertEqual(self.findings(), set())

    def test_an_uncertain_intent_is_refused(self):
        self.duck.sql("CREATE SCHEMA marts; CREATE SCHEMA staging; CREATE TABLE t AS FROM range(20);"
                      "CREATE TABLE u AS FROM t")
        rename = ("UPDATE ducklake_table SET end_snapshot = {s} WHERE table_name = 't'; INSERT INTO ducklake_table"
                  " SELECT table_id, table_uuid, {s}, NULL, 0, 'w', path, true FROM ducklake_table"
                  " WHERE table_name = 't'")
        for rows, changes in ((VIEW.replace("SCHEMA", "0"), 'created_view:"marts"."v",created_view:"staging"."v"'),
                              (VIEW.replace("SCHEMA", "0"), 'created_view:"missing"."v"'),
                              (rename, 'created_table:"marts"."w"'),  # its files would be looked for elsewhere
                              ("UPDATE ducklake_data_file SET end_snapshot = {s} WHERE table_id = 3",
                               "deleted_from_table:4")):
            with self.subTest(changes), self.assertRaisesRegex(CommandError, "changes-contradict-rows"):
                self.commit(rows, changes, objects=1)


class CorrectingModeTest(LakeTest):
    flags = ("--guard=correct",)

    def test_it_corrects_and_only_reports(self):
        self.duck.sql("CREATE TABLE f AS SELECT 0.00005::FLOAT AS x FROM range(20)")
        self.assertEqual(self.rows_of("f WHERE x = 0.00005"), 20)
        self.duck.sql(THREE_FILES)
        self.duck.sql(f"BEGIN; {MERGE}; {MERGE}; COMMIT")
        self.assertEqual(self.rows_of("t"), 120 if IS_DUCKDB_15 else 60)
        self.assertEqual("guard rule row-count would refuse" in self.server.log(), IS_DUCKDB_15)


class UnknownTest(LakeTest):
    def test_an_unknown_version_is_refused(self):
        for guard in "refuse", "off":
            with self.assertRaisesRegex(CommandError, "unknown DuckLake version '2.0-dev1'.*use a newer varve"):
                self.catalog(f"SET varve.guard = {guard};"
                             "UPDATE ducklake_metadata SET value = '2.0-dev1' WHERE key = 'version'")

    def test_locking_the_version_is_no_migration(self):
        self.server.varve("tag", "create", "monday")
        self.catalog("BEGIN; UPDATE ducklake_metadata SET value = value WHERE key = 'version';"
                     "INSERT INTO ducklake_metadata VALUES ('parquet_compression', 'zstd', NULL, NULL); COMMIT")
        self.assertEqual(self.value("SELECT value FROM options() WHERE option_name = 'parquet_compression'"), "zstd")

    def test_an_unknown_option_stops_maintenance(self):
        self.duck.sql(THREE_FILES)
        files = "SELECT count(*) FROM ducklake_list_files('lake', 't')"
        self.catalog("INSERT INTO ducklake_metadata VALUES ('keep_apart', 'true', 'table', 1)")
        self.assertIn("keep_apart", self.server.varve("maintenance", "plan"))
        self.assertRaisesRegex(CommandError, "keep_apart", self.server.varve, "maintenance", "apply")
        self.catalog("UPDATE ducklake_metadata SET scope = NULL, scope_id = NULL WHERE key = 'keep_apart'")
        with self.assertRaisesRegex(CommandError, "keep_apart"):
            self.server.varve("maintenance", "apply")
        self.assertEqual(self.value(files), 3)
        self.catalog("DELETE FROM ducklake_metadata WHERE key = 'keep_apart'")
        self.server.varve("maintenance", "apply")
        self.assertEqual(self.value(files), 1)


class FlushPositionsTest(LakeTest):
    KEYS = {
        "VARCHAR": [("'z'", "'é'", "'a'"), ("'a\\bb'", "'a\\b'", "'z'"),
                    ("'it''s'", "'b'", "'a'"), ("'z'", "'b'", "'a'")],
        "JSON": [("'\"z\"'", "'\"é\"'", "'1'")],
        "UBIGINT": [(100, 9, 20), (30, 10, 20)],
        "HUGEINT": [(-1, -2, 3)],
        "BIGINT": [(100, 9, 20)],
        "DATE": [("'2020-01-01'", "'12020-01-01'", "'2021-01-01'"), ("'infinity'", "'-infinity'", "'2021-01-01'")],
        "TIMESTAMPTZ": [("'2020-01-01 10:00:00.5'", "'2020-01-01 10:00:00'", "'2019-01-01'")],
        "INT[]": [("[100]", "[9]", "[20]")],
        "INTERVAL": [("'1 day'", "'36 hours'", "'9 days'"), ("'1 hour'", "'36 hours'", "'9 days'")],
    }

    def test_a_flush_is_refused_if_it_would_delete_the_wrong_row(self):
        unguarded = self.enterContext(Server("--guard=correct")).attach()
        cases = [(kind, values, layout) for kind, triples in self.KEYS.items() for values in triples
                 for layout in ("PARTITIONED BY (c)", "PARTITIONED BY (bucket(2, c))", "SORTED BY (c DESC)")
                 if kind not in ("INT[]", "INTERVAL") or "SORTED" in layout]
        refused, harmless = [], []
        for number, (kind, values, layout) in enumerate(cases):
            rows = ", ".join(f"({k}, {value})" for k, value in enumerate(values))
            fill = (f"CREATE TABLE t{number} (k INT, c {kind}); ALTER TABLE t{number} SET {layout};"
                    f" INSERT INTO t{number} VALUES {rows}; DELETE FROM t{number} WHERE k = 1")
            flush = f"CALL ducklake_flush_inlined_data('lake', table_name => 't{number}')"
            query = f"SELECT list(k ORDER BY k)::VARCHAR FROM t{number}"
            with self.subTest(kind=kind, values=values, layout=layout):
                try:
                    self.duck.sql(f"{fill}; {flush}")
                except CommandError as error:
                    self.assertIn("guard rule flush-positions", error.message)
                    refused.append(number)
                    unguarded.sql(f"{fill}; {flush}")
                    if self.value(query, unguarded) == "[0, 2]":
                        harmless.append((kind, values, layout))
                    self.server.varve("maintenance", "apply", f"t{number}")
                    self.duck.sql(flush)
                self.assertEqual(self.value(query), "[0, 2]")
        self.assertTrue(len(refused) > 5 if IS_DUCKDB_15 else not refused, refused)
        self.assertEqual(harmless, [])

    def test_a_flush_by_offsets_or_by_chance_is_refused(self):
        for order in "k", "random()":
            self.duck.sql(f"CREATE OR REPLACE TABLE t (i INT, k TIMETZ); ALTER TABLE t SET SORTED BY ({order});"
                          "INSERT INTO t VALUES (1, '10:00:00+05'), (2, '08:00:00+00'); DELETE FROM t WHERE i = 2")
            rule = "flush-positions" if IS_DUCKDB_15 else "flush-changes-values"  # Parquet keeps no offset
            self.assertRaisesRegex(CommandError, f"guard rule {rule}", self.duck.sql, FLUSH)
            self.assertEqual(self.duck.sql("SELECT i FROM t"), [(1,)])

    def test_a_new_file_does_not_excuse_a_flush_that_loses_past_rows(self):
        more = "INSERT INTO t FROM range(12)"
        for steps in (f"{FLUSH}; UPDATE t SET i = -1", f"UPDATE t SET i = -1; {FLUSH}",
                      f"DELETE FROM t WHERE i = 1; {FLUSH}; {more}", f"{FLUSH}; DELETE FROM t; {more}"):
            with self.subTest(steps):
                self.duck.sql("CREATE OR REPLACE TABLE t (i INT); INSERT INTO t VALUES (1), (2)")
                snapshot = self.value("FROM current_snapshot()")
                self.assert_only_duckdb_15_is_refused(f"BEGIN; {steps}; COMMIT", "guard rule")
                self.assertEqual(self.value(f"SELECT count(i % 2) FROM t AT (VERSION => {snapshot})"), 2)

    def test_a_dropped_table_expires_beside_a_flush(self):
        self.duck.sql("CREATE TABLE k AS SELECT 1; CREATE TABLE t AS SELECT 1 AS i; INSERT INTO t FROM range(30);"
                      "DROP TABLE t; BEGIN; CALL ducklake_expire_snapshots('lake', older_than => now());"
                      f"{FLUSH}; INSERT INTO k VALUES (2); COMMIT")
        self.assertEqual(self.value("SELECT count(*) FROM k"), 2)

    def test_an_order_that_the_flushing_transaction_sets_counts(self):
        self.duck.sql("CREATE TABLE t (i INT, k UBIGINT); INSERT INTO t VALUES (0, 10), (1, 9), (2, 100), (3, 2);"
                      "DELETE FROM t WHERE i = 1")
        self.assert_only_duckdb_15_is_refused(f"BEGIN; ALTER TABLE t SET SORTED BY (k); {FLUSH}; COMMIT",
                                              "guard rule flush-positions")
        self.assertEqual(self.value("SELECT list(i ORDER BY i)::VARCHAR FROM t"), "[0, 2, 3]")

    def test_orders_in_which_the_deleted_row_keeps_its_place_are_flushed(self):
        for number, (order, first) in enumerate([("i, k", 50), ("k::HUGEINT", 50), ("k::INT", 50), ("k", 1)]):
            self.duck.sql(f"CREATE TABLE t{number} (i INT, k UBIGINT); ALTER TABLE t{number} SET SORTED BY ({order});"
                          f"INSERT INTO t{number} VALUES (0, {first}), (1, 10), (2, 9), (3, 300);"
                          f"DELETE FROM t{number} WHERE i = 0; {FLUSH}")
            self.assertEqual(self.value(f"SELECT list(i ORDER BY i)::VARCHAR FROM t{number}"), "[1, 2, 3]")

    def test_a_flush_in_two_time_zones_is_refused(self):
        self.duck.sql("SET GLOBAL TimeZone = 'UTC'; SET TimeZone = 'Europe/Berlin';"
                      "CREATE TABLE t (i INT, k TIMESTAMPTZ); ALTER TABLE t SET PARTITIONED BY (month(k));"
                      "INSERT INTO t VALUES (0, '2020-03-31 23:30:00+00'), (1, '2020-03-15 12:00:00+00');"
                      "DELETE FROM t WHERE i = 0")
        self.assert_only_duckdb_15_is_refused(FLUSH, "flush-positions.*time zone")
        flushed = self.duck.sql(f"SET GLOBAL TimeZone = 'Europe/Berlin'; {FLUSH}")
        self.assertEqual(len(flushed), 1 if IS_DUCKDB_15 else 0)
        self.assertEqual(self.duck.sql("SELECT i FROM t"), [(1,)])


class UncorrectedValuesTest(LakeTest):
    flags = ("--guard=log",)

    def test_heal_respells_the_structs_that_verify_finds(self):
        value = "{note: 'it''s', day: DATE '2020-01-01'}"
        self.duck.sql(f"CREATE TABLE t AS SELECT {value} AS v; INSERT INTO t VALUES ({value})")
        self.assertEqual("nested-value-unreadable" in self.findings(), IS_DUCKDB_15)
        self.server.varve("heal")
        self.assertEqual(self.findings(), set())
        self.assertEqual(self.duck.sql(f"SELECT v = {value} FROM t AT (VERSION => 2)"), [(True,), (True,)])

    def test_heal_leaves_a_value_that_has_no_readable_text_to_verify(self):
        self.duck.sql("CREATE TABLE t AS SELECT [to_json('x')] AS v")
        self.assertRaisesRegex(CommandError, "nested-value-unreadable", self.server.varve, "heal")
        self.assertIn("nested-value-unreadable", self.findings())


class WideningTest(unittest.TestCase):
    def statistics(self, environment):
        with Server(environment=environment) as server:
            server.attach().sql("""
                CREATE TABLE t(a TINYINT, b UINTEGER, c INT, d FLOAT, e INT, s STRUCT(x INT));
                INSERT INTO t SELECT i, i, NULL, i / 7, i, {x: i} FROM range(50) r(i); INSERT INTO t(a) VALUES (-1);
                ALTER TABLE t ALTER a TYPE INT; ALTER TABLE t ALTER a TYPE BIGINT; ALTER TABLE t ALTER b TYPE BIGINT;
                ALTER TABLE t ALTER c TYPE BIGINT; ALTER TABLE t ALTER d TYPE DOUBLE;
                ALTER TABLE t ALTER s TYPE STRUCT(x BIGINT)""")
            return [server.varve("sql", "-c", f"SELECT * FROM ducklake_{table} ORDER BY 1, 2, 3")
                    for table in ("table_stats", "table_column_stats", "file_column_stats")]

    def test_reading_no_files_gives_the_same_statistics(self):
        self.assertEqual(self.statistics({}), self.statistics({"VARVE_TEST_DISABLE_STEP": "widened-columns"}))


if __name__ == "__main__":
    unittest.main()
