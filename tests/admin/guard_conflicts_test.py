"""The commit guard's conflict rules and modes, with the statements that DuckDB sends."""

import subprocess
import tempfile
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import psycopg2
from fixture import LakeTest

BASE = 3
BEGIN_OF_DUCKDB = "BEGIN TRANSACTION ISOLATION LEVEL REPEATABLE READ"


class Change:
    """The statements of one snapshot, in which {s} is its id."""

    def __init__(self, listed, sql, schema_versions=0):
        self.listed, self.sql, self.schema_versions = listed, sql, schema_versions

    def __add__(self, other):
        return Change(f"{self.listed},{other.listed}", f"{self.sql}; {other.sql}",
                      max(self.schema_versions, other.schema_versions))

    def listed_as(self, words):
        return Change(words, self.sql, self.schema_versions)

    def at(self, snapshot):
        """Ids of new files and objects are the snapshot's with one more digit."""
        return f"""
            INSERT INTO ducklake_snapshot SELECT {snapshot}, now(), schema_version + {self.schema_versions},
                greatest(next_catalog_id, {snapshot + 1}0), greatest(next_file_id, {snapshot + 1}0)
            FROM ducklake_snapshot WHERE snapshot_id = {snapshot - 1};
            {self.rows_at(snapshot)}"""

    def as_duckdb(self, cursor, version):
        """The next snapshot, in the words by which the server recognizes that DuckDB."""
        cursor.execute("SELECT snapshot_id + 1, schema_version, next_catalog_id, next_file_id FROM ducklake_snapshot"
                       " ORDER BY 1 DESC LIMIT 1")
        snapshot, schema_version, *next_ids = cursor.fetchone()
        objects, files = (max(next_id, (snapshot + 1) * 10) for next_id in next_ids)
        prefix = {"1.5": "", "2.0": "SET LOCAL extra_float_digits = 3;"}[version]
        return (f"{prefix}INSERT INTO public.ducklake_snapshot VALUES ({snapshot}, NOW(),"
                f" {schema_version + self.schema_versions}, {objects}, {files}); {self.rows_at(snapshot)}")

    def rows_at(self, snapshot):
        return f"""{self.sql.format(s=snapshot)};
            INSERT INTO ducklake_snapshot_changes (snapshot_id, changes_made) VALUES ({snapshot}, '{self.listed}')"""


def end(relation, where="true"):
    return f"UPDATE ducklake_{relation} SET end_snapshot = {{s}} WHERE end_snapshot IS NULL AND {where}"


def table_row(name):
    return (f"INSERT INTO ducklake_table VALUES (1, '{'1' * 32}', {{s}}, NULL, 0, '{name}', 't/', true);"
            "INSERT INTO ducklake_schema_versions SELECT {s}, max(schema_version), 1 FROM ducklake_snapshot")


def column_row(column, nullable=True):
    return ("INSERT INTO ducklake_column (column_id, begin_snapshot, table_id, column_order, column_name, column_type,"
            f" nulls_allowed) VALUES ({column}, {{s}}, 1, {column}, 'c{column}', 'int32', {nullable})")


def insert(digit=0, has_null=False, rows=100):
    return Change("inserted_into_table:1", f"""
        INSERT INTO ducklake_data_file (data_file_id, table_id, begin_snapshot, path, path_is_relative, file_format,
            record_count, file_size_bytes, row_id_start)
        VALUES ({{s}}{digit}, 1, {{s}}, '{{s}}{digit}.parquet', true, 'parquet', {rows}, 1, {{s}}{digit}00);
        INSERT INTO ducklake_file_column_stats (data_file_id, table_id, column_id, null_count)
        VALUES ({{s}}{digit}, 1, 1, {int(has_null)});
        UPDATE ducklake_table_stats SET record_count = record_count + 100, file_size_bytes = file_size_bytes + 1,
            next_row_id = {{s}}{digit + 1}00;
        UPDATE ducklake_table_column_stats SET contains_null = {has_null}""")


def insert_inline(prefix):
    """From DuckLake 1.1 on, the names of the first three columns have a prefix."""
    return Change("inlined_insert:1", f"""CREATE TABLE ducklake_inlined_data_1_1
            ({prefix}row_id BIGINT, {prefix}begin_snapshot BIGINT, {prefix}end_snapshot BIGINT, c1 INTEGER);
        INSERT INTO ducklake_inlined_data_tables VALUES (1, 'ducklake_inlined_data_1_1', 1);
        INSERT INTO ducklake_inlined_data_1_1 VALUES ({{s}}000, {{s}}, NULL, NULL);
        UPDATE ducklake_table_stats SET record_count = record_count + 1, next_row_id = {{s}}001""")


def delete_inline(file, row=5):
    return Change("inlined_delete:1", f"INSERT INTO ducklake_inlined_delete_1 VALUES ({file}, {row}, {{s}})")


def delete_by_file(file, count=20, begin="{s}", partial_max="NULL"):
    return Change("deleted_from_table:1", f"""INSERT INTO ducklake_delete_file VALUES
        ({{s}}9, 1, {begin}, NULL, {file}, '{{s}}9.parquet', true, 'parquet', {count}, 1, 1, NULL, {partial_max})""")


def rewrite(file, rows=100):
    return Change("rewrite_delete:1", f"{end('data_file', f'data_file_id = {file}')}; {insert(rows=rows).sql}")


def delete_whole(file):
    return Change("deleted_from_table:1", end("data_file", f"data_file_id = {file}"))


def merge(where, rows=100):
    """Replaces one data file by another with the same rows."""
    return Change("merge_adjacent:1", f"""DELETE FROM ducklake_data_file WHERE {where};
        INSERT INTO ducklake_data_file (data_file_id, table_id, begin_snapshot, path, path_is_relative, file_format,
            record_count, file_size_bytes, row_id_start)
        VALUES ({{s}}5, 1, 2, '{{s}}5.parquet', true, 'parquet', {rows}, 1, 2100)""")


CREATE = Change('created_table:"main"."unique_visitors"', f"""{table_row('unique_visitors')}; {column_row(1)};
    INSERT INTO ducklake_table_stats VALUES (1, 0, 0, 0);
    INSERT INTO ducklake_table_column_stats (table_id, column_id, contains_null) VALUES (1, 1, false);
    CREATE TABLE ducklake_inlined_delete_1 (file_id BIGINT, row_id BIGINT, begin_snapshot BIGINT)""", 1)
RENAME = Change('created_table:"main"."conflicts"', f"{end('table')}; {table_row('conflicts')}", 1)
DROP = Change("dropped_table:1", "; ".join(map(end, ("table", "column", "data_file", "delete_file"))), 1)
SCHEMA_VERSION = "INSERT INTO ducklake_schema_versions SELECT {s}, max(schema_version), 1 FROM ducklake_snapshot"
ADD_COLUMN = Change("altered_table:1", f"{column_row(2)}; {SCHEMA_VERSION}", 1)
SET_NOT_NULL = Change("altered_table:1", f"{end('column')}; {column_row(1, nullable=False)}; {SCHEMA_VERSION}", 1)
MERGE = merge("data_file_id IN (21)")
REWRITE_BY_ID = Change("rewrite_delete:1",
                       "UPDATE ducklake_data_file SET end_snapshot = {s} WHERE data_file_id = 21") + insert()
FLUSH_OF_ROWS = merge("false", rows=0).listed_as("inline_flush:1")
RETRIED_FLUSH = delete_by_file(20, count=1, begin=BASE, partial_max=BASE)
FLUSH = Change(RETRIED_FLUSH.listed, f"DELETE FROM ducklake_inlined_delete_1; {RETRIED_FLUSH.sql}")


class GuardTest(LakeTest):
    """Table 1 has the data files 20 and 21. Snapshot BASE deletes row 0 of the first one inline."""

    @classmethod
    def setUpClass(cls):
        cls.sample = Path(cls.enterClassContext(tempfile.TemporaryDirectory())) / "sample"
        cls.must("init", "--ducklake-version=1.0", f"--catalog={cls.sample}")
        changes = enumerate((CREATE, insert(0) + insert(1), delete_inline(20, row=0)), 1)
        cls.must("sql", f"--catalog={cls.sample}", "-c",
                 "".join(f"BEGIN; {change.at(snapshot)}; COMMIT;" for snapshot, change in changes))

    def start(self, *rivals, flags=()):
        self.catalog = f"--catalog={self.lake(Path(tempfile.mkdtemp(dir=self.folder)) / 'lake')}"
        self.server = self.serve(self.catalog, *flags)
        for snapshot, rival in enumerate(rivals, BASE + 1):
            with self.server.cursor() as cursor:
                cursor.execute(rival.at(snapshot))

    def retry(self, change, base=BASE, first="", **login):
        """Commits work that was done at `base`, as a client does after a lost race. Returns the error, or None."""
        with self.server.cursor(**login) as cursor:
            cursor.execute(f"""{BEGIN_OF_DUCKDB}; {first};
                SELECT snapshot_id, changes_made FROM ducklake_snapshot_changes WHERE snapshot_id > {base}""")
            statements = change.as_duckdb(cursor, "1.5")
            try:
                cursor.execute(statements)
                cursor.execute("COMMIT")
            except psycopg2.Error as error:
                return error
        return None

    def retry_without_base(self, change, rival, gives_up=False, loses_at_commit=False):
        """Loses the race to `rival`, then reads all changes, as DuckLake 1.1 does. Returns the error, or None."""
        begin = "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT snapshot_id, changes_made FROM ducklake_snapshot_changes"
        with self.server.cursor() as cursor:
            cursor.execute(begin)
            losing = change.at(BASE + 1)
            if loses_at_commit:  # The rival waits until this client's turn has expired.
                cursor.execute(losing)
                losing = "COMMIT"
            self.assertEqual(self.server.sql(rival.at(BASE + 1)), [])
            self.assertRaises(psycopg2.errors.UniqueViolation, cursor.execute, losing)
            for text in "ROLLBACK", "SELECT 1", "DISCARD ALL", *([begin, "ROLLBACK"] if gives_up else []), begin:
                cursor.execute(text)
            try:
                cursor.execute(f"{change.at(BASE + 2)}; COMMIT")
            except psycopg2.Error as error:
                return error
        return None

    def counts(self):
        return self.server.sql("SELECT rule, refused, allowed FROM varve.guard")

    def inlined_deletes(self):
        return self.server.sql("SELECT file_id, row_id FROM ducklake_inlined_delete_1 ORDER BY 1, 2")

    def assert_refused(self, change, rule):
        snapshots = self.server.sql("SELECT snapshot_id FROM ducklake_snapshot")
        error = self.retry(change)
        self.assertRegex(str(error), "^nothing was committed: .*; run the transaction again")
        self.assertNotRegex(str(error), "conflict|concurrent|unique|primary key")
        self.assertEqual(error.pgcode, "40001")
        self.assertEqual(self.counts(), [(rule, 1, 0)])
        self.assertEqual(self.server.sql("SELECT snapshot_id FROM ducklake_snapshot"), snapshots)

    def test_harmful_pairs_are_refused_whatever_they_list(self):
        pairs = [(rewrite(21), delete_inline(21), "same-file"),
                 (delete_inline(21), rewrite(21), "same-file"),
                 (delete_inline(21), delete_by_file(21), "same-file"),
                 (delete_by_file(21), delete_inline(21), "same-file"),
                 (delete_inline(21) + insert(), delete_whole(21), "same-file"),
                 (delete_inline(21), delete_whole(21) + insert(), "same-file"),
                 (delete_whole(21) + insert(), delete_inline(21), "same-file"),
                 (delete_whole(21), delete_inline(21) + insert(), "same-file"),
                 (delete_whole(21), MERGE, "same-file"),
                 (delete_whole(21), rewrite(21), "same-file"),
                 (rewrite(21), delete_whole(21), "same-file"),
                 (MERGE, MERGE, "same-file"),
                 (MERGE, delete_whole(21), "live-file"),
                 (REWRITE_BY_ID, delete_whole(21), "live-file"),
                 (RETRIED_FLUSH, FLUSH, "same-file"),
                 (FLUSH_OF_ROWS, FLUSH_OF_ROWS, "same-file"),
                 (RENAME, ADD_COLUMN, "rename"),
                 (RENAME, DROP, "rename"),
                 (SET_NOT_NULL, insert(has_null=True), "not-null"),
                 (SET_NOT_NULL, insert_inline(""), "not-null"),
                 (SET_NOT_NULL, insert_inline("_ducklake_"), "not-null"),
                 (delete_by_file(20, begin=BASE, partial_max=BASE + 1), RENAME, "whole-flush")]
        for mine, rival, rule in pairs:
            for words in (None, 'created_table_macro:"main"."other"'):
                with self.subTest(mine=mine.listed, rival=rival.listed, words=words):
                    self.start(rival.listed_as(words or rival.listed))
                    self.assert_refused(mine.listed_as(words or mine.listed), rule)

    def test_a_statement_that_misses_its_file_is_refused_in_any_form(self):
        self.start(MERGE)
        for where in ("data_file_id IN (20, 21)", "21 = data_file_id", "table_id = 1 AND data_file_id = '21'",
                      "data_file_id = ANY (ARRAY[21])", "data_file_id = ANY ('{{20,21}}')",
                      "(data_file_id = 20 OR data_file_id = 21::bigint)"):
            for base in (BASE, BASE + 1):
                with self.subTest(where=where, base=base):
                    error = self.retry(Change("deleted_from_table:1", end("data_file", where)), base=base)
                    self.assertRegex(str(error), "data file 21 .*rule same-file")
        undone = f"SAVEPOINT s; {end('data_file', 'data_file_id = 21')}; ROLLBACK TO s; {insert().sql}"
        self.assertIsNone(self.retry(Change("inserted_into_table:1", undone)))

    def test_a_merged_branch_is_a_rival_like_any_other(self):
        self.start()
        self.server.sql("CALL varve.create_branch('b')")
        self.server.leave_range_of_ids("b")
        for snapshot, change in enumerate((delete_inline(21), insert()), BASE + 1):
            self.assertEqual(self.server.sql(change.at(snapshot), lake="lake@b"), [])
        self.must("merge", "b", self.catalog)
        self.assert_refused(rewrite(21), "same-file")
        self.assertIsNone(self.retry(rewrite(20, rows=99)))

    def test_inlined_rows_of_both_ducklake_versions_merge_beside_an_insert(self):
        for prefix in "", "_ducklake_":
            self.start()
            self.server.sql("CALL varve.create_branch('b')")
            self.assertEqual(self.server.sql(insert_inline(prefix).at(BASE + 1), lake="lake@b"), [])
            self.assertEqual(self.server.sql(insert().at(BASE + 1)), [])
            self.must("merge", "b", self.catalog)
            self.assertEqual(self.server.sql(f"SELECT {prefix}begin_snapshot FROM ducklake_inlined_data_1_1"),
                             [(BASE + 2,)])

    def test_a_retry_that_names_no_base_has_that_of_its_first_try(self):
        self.start()
        self.assertRegex(str(self.retry_without_base(delete_inline(21), delete_by_file(21))), "rule same-file")
        self.start()
        self.assertRegex(str(self.retry_without_base(delete_inline(21), delete_by_file(21), loses_at_commit=True)),
                         "rule same-file")
        self.start()
        self.assertIsNone(self.retry_without_base(delete_inline(21), delete_by_file(21), gives_up=True))

    def test_a_client_whose_turn_is_over_loses_before_its_commit(self):
        """After an error at COMMIT, DuckDB retries on a new connection, of which nothing is known."""
        self.start()
        begin = "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT max(snapshot_id) FROM ducklake_snapshot"
        with self.server.cursor() as slow, self.server.cursor() as rival:
            slow.execute(begin)
            self.server.sql(insert().at(BASE + 1))
            self.assertRaises(psycopg2.errors.UniqueViolation, slow.execute, insert().at(BASE + 1))
            slow.execute(f"ROLLBACK; {begin}")  # takes the turn, and loses it to the rival
            rival.execute(f"{begin}; {insert().at(BASE + 2)}")
            commit = threading.Timer(0.3, rival.execute, ["COMMIT"])
            commit.start()
            self.assertRaises(psycopg2.errors.UniqueViolation, slow.execute, insert(1).at(BASE + 2))
            commit.join()

    def test_harmless_pairs_commit(self):
        for mine, rival in [(rewrite(21), delete_inline(20)), (delete_inline(20), delete_by_file(21)),
                            (delete_inline(20), FLUSH), (DROP, delete_by_file(21)), (RENAME, insert()),
                            (insert(), RENAME), (SET_NOT_NULL, insert()), (delete_whole(21), delete_inline(21)),
                            (delete_whole(21), delete_whole(21)), (delete_whole(20), MERGE),
                            (FLUSH_OF_ROWS, MERGE), (FLUSH_OF_ROWS, insert()),
                            (insert_inline(""), insert()), (insert_inline("_ducklake_"), insert())]:
            with self.subTest(mine=mine.listed, rival=rival.listed):
                self.start(rival)
                self.assertIsNone(self.retry(mine))
                self.assertEqual(self.counts(), [])

    def test_a_delete_from_a_file_that_a_rival_deleted_whole_is_dropped(self):
        self.start(delete_whole(21))
        self.assertIsNone(self.retry(delete_inline(20) + delete_inline(21) + delete_inline(21, row=6)))
        self.assertEqual(self.inlined_deletes(), [(20, 0), (20, 5)])

    def test_only_snapshots_after_the_base_are_rivals(self):
        self.start(insert(), delete_inline(21), insert())
        self.assert_refused(rewrite(21), "same-file")
        self.assertIsNone(self.retry(rewrite(21, rows=99), base=BASE + 2))

    def test_commits_of_a_lake_that_was_replaced_are_no_rivals(self):
        for flags in [], ["--single-transaction"]:
            with self.subTest(flags):
                self.start()
                login = ["-h", "127.0.0.1", "-p", str(self.server.port), "-U", "admin", "lake"]
                dump = subprocess.run(["pg_dump", "--clean", "--no-owner", *login], check=True, capture_output=True)
                for snapshot in range(BASE + 1, BASE + 60):
                    self.assertEqual(self.server.sql(delete_inline(20, row=snapshot).at(snapshot)), [])
                subprocess.run(["psql", "-Xq", "-vON_ERROR_STOP=1", "-f-", *flags, *login], input=dump.stdout,
                               check=True, capture_output=True)
                for snapshot, rival in enumerate([insert(), insert(), delete_inline(21)], BASE + 1):
                    self.assertEqual(self.server.sql(rival.at(snapshot)), [])
                self.assertRegex(str(self.retry(rewrite(21), base=BASE + 1)), f"snapshot {BASE + 3} changed")
                self.assertIsNone(self.retry(rewrite(20, rows=99), base=BASE + 1))

    def test_a_retried_flush_erases_the_deletes_it_has_seen(self):
        self.start(delete_inline(20, row=7))
        self.assertIsNone(self.retry(RETRIED_FLUSH))
        self.assertEqual(self.inlined_deletes(), [(20, 7)])

    def test_a_flush_is_retried_although_no_snapshot_has_overtaken_it(self):
        self.start()
        self.assertIsNone(self.retry(RETRIED_FLUSH))
        self.assertEqual(self.inlined_deletes(), [])

    def lose_a_flush_at_commit(self, version):
        self.start()
        with self.server.cursor() as cursor:
            cursor.execute(BEGIN_OF_DUCKDB)
            cursor.execute(FLUSH.as_duckdb(cursor, version))
            self.assertEqual(self.server.sql(RENAME.at(BASE + 1)), [])
            with self.assertRaises(psycopg2.Error) as caught:
                cursor.execute("COMMIT")
        return caught.exception

    def test_a_flush_of_duckdb_15_that_loses_at_commit_is_not_retried(self):
        error = self.lose_a_flush_at_commit("1.5")
        self.assertIsInstance(error, psycopg2.errors.SerializationFailure)
        self.assertIn("whole-flush", str(error))
        self.assertNotRegex(str(error), "primary key|unique|conflict|concurrent")

    def test_a_flush_of_duckdb_20_that_loses_at_commit_is_retried(self):
        self.assertIn("unique constraint", str(self.lose_a_flush_at_commit("2.0")))

    def test_a_retried_delete_is_not_taken_for_a_flush(self):
        self.start(delete_by_file(20), RENAME)
        again = delete_by_file(20, count=40, begin=BASE + 1, partial_max=BASE + 2)
        self.assertIsNone(self.retry(again, base=BASE + 1, first="DELETE FROM ducklake_delete_file"))
        self.assertEqual(self.inlined_deletes(), [(20, 0)])

    def test_the_clean_up_after_a_flush_commits(self):
        def inlined_table(version, columns):
            name = f"ducklake_inlined_data_1_{version}"
            return (f"CREATE TABLE {name} (row_id BIGINT, begin_snapshot BIGINT, end_snapshot BIGINT, {columns});"
                    f"INSERT INTO ducklake_inlined_data_tables VALUES (1, '{name}', {version});")

        self.start(ADD_COLUMN)
        self.assertEqual(self.server.sql("SET varve.guard = off;" + inlined_table(1, "c1 INT")
                                         + inlined_table(2, "c1 INT, c2 INT")), [])
        self.assertEqual(self.server.sql("DELETE FROM ducklake_inlined_data_tables WHERE schema_version = 1"), [])
        self.assertEqual(self.server.sql("DROP TABLE ducklake_inlined_data_1_1"), [])

    def test_a_native_commit_is_a_rival(self):
        self.start()
        self.must("restore", "main.unique_visitors", "--to=1", "--metadata-only", self.catalog)
        self.assert_refused(delete_inline(21) + insert(), "same-file")

    def test_rivals_are_known_after_a_crash(self):
        self.start(delete_inline(21))
        self.server.kill()
        self.server = self.serve(self.catalog)
        self.assert_refused(rewrite(21), "same-file")
        self.assertIsNone(self.retry(rewrite(20, rows=99)))

    def test_rivals_are_known_after_a_failover(self):
        store = f"--store=file:{self.folder}/store"
        self.start(delete_inline(21), flags=[store])
        follower = self.serve(f"--catalog={self.folder}/follower", store, "--follow")
        self.server.kill()
        self.server = follower
        self.must("promote", follower.flag)
        self.assert_refused(rewrite(21), "same-file")
        self.assertIsNone(self.retry(rewrite(20, rows=99)))

    def test_an_expired_rival_refuses(self):
        self.start(delete_inline(21), insert())
        self.assertEqual(self.server.sql(f"DELETE FROM ducklake_snapshot WHERE snapshot_id = {BASE + 1};"
                                         f"DELETE FROM ducklake_snapshot_changes WHERE snapshot_id = {BASE + 1}"), [])
        self.assert_refused(rewrite(21), "history")

    def test_a_truncated_change_feed_refuses_only_what_may_conflict(self):
        self.start(delete_inline(21), insert())
        self.must("gc", "apply", "--retain-from=0", "--changes-retention=1", self.catalog)
        self.assert_refused(rewrite(20, rows=99), "history")
        self.assertIsNone(self.retry(rewrite(20, rows=99), base=BASE + 1))
        self.assertIsNone(self.retry(insert()))

    def test_one_of_many_simultaneous_deletes_commits(self):
        def delete(_):
            while (error := self.retry(delete_inline(21))) and error.pgcode == "23505":
                pass
            return error.pgcode if error else "committed"

        for flags in ([], [f"--store=file:{self.folder}/store"]):
            with self.subTest(flags), ThreadPoolExecutor(6) as clients:
                self.start(flags=flags)
                self.assertCountEqual(clients.map(delete, range(6)), ["committed"] + ["40001"] * 5)
                self.assertEqual(self.inlined_deletes(), [(20, 0), (21, 5)])

    def test_log_and_off_commit_the_rows_as_sent(self):
        for mode, counts in [("log", [("whole-flush", 0, 1)]), ("off", [])]:
            with self.subTest(mode):
                self.start(RENAME, flags=[f"--guard={mode}"])
                self.assertIsNone(self.retry(RETRIED_FLUSH))
                self.assertEqual(self.inlined_deletes(), [(20, 0)])
                self.assertEqual(self.counts(), counts)

    def test_only_an_admin_lowers_the_mode(self):
        self.start(delete_inline(21))
        for role in ("admin", "writer"):
            self.must("user", "add", role, f"--role={role}", self.catalog)
        self.assertEqual(self.server.sql("SET varve.guard = maybe"), "22023")
        self.assertEqual(self.server.sql("SET varve.guard = off; RESET ALL; SHOW varve.guard"), [("refuse",)])
        lower = "SET LOCAL varve.guard = off"
        self.assertEqual(self.retry(rewrite(21), first=lower, user="writer").pgcode, "42501")
        self.assertIsNone(self.retry(rewrite(21), first=lower))

    def test_refusals_show_in_metrics_and_on_the_page(self):
        self.start(delete_inline(21))
        self.assert_refused(rewrite(21), "same-file")
        self.assertEqual(self.server.sql("SELECT labels, value FROM varve.metrics "
                                         "WHERE name = 'varve_guard_refused_total'"), [('rule="same-file"', 1)])
        _, (shown,) = self.server.api("lake/guard")
        self.assertEqual(shown["last_message"], "snapshot 4 changed the deletes of data file 21 of table 1")


if __name__ == "__main__":
    unittest.main()
