"""The owner of statistics: its four statements hold after commits of every origin, and true statistics stay."""

import itertools
import os
import random
import unittest
from unittest import mock

import psycopg2
from fixture import varve
from model_fixture import ModelLakeTest, rows_of
from model_lake import as_float32

SEED = int(os.environ.get("VARVE_TEST_SEED", random.randrange(1 << 30)))


def narrow_by_rewrite(client):
    client.append(rows_of(1, 5, 9))
    client.delete(0, 0)
    client.rewrite()


def fill_added_column(client):
    client.append(rows_of(1))
    client.add_column("int32", "7")
    client.append(rows_of(20, 30, column=2))


def add_file_without_column(client):
    client.add_column("int32")
    client.append(rows_of(20, column=2))
    client.append(rows_of(1))


def widen_float(client):
    client.add_column("float32")
    client.append(rows_of(as_float32(0.1), as_float32(0.3), column=2))
    client.widen(2, "float64")


def widen_integer(client):
    client.append(rows_of(-1, 2))
    client.widen(1, "int64")


def append_after_lost_statistics(client):
    client.append(rows_of(1, 2))
    client.cursor.execute("BEGIN; SET LOCAL varve.guard = off")
    client.purge_statistics()
    client.cursor.execute("COMMIT")
    client.add_column("int32")


# What DuckDB does, and the errors that it leaves where nothing corrects it.
MISTAKES = {
    narrow_by_rewrite: {"past-outside-bounds"},
    fill_added_column: {"bounds-not-of-all-files"},
    add_file_without_column: {"bounds-not-of-all-files"},
    widen_float: {"bounds-of-former-type", "table-bounds-too-narrow"},
    widen_integer: {"bounds-of-former-type"},
}


class ClientTest(ModelLakeTest):
    def test_mistakes_are_corrected(self):
        for mistake in MISTAKES:
            with self.subTest(mistake.__name__):
                client = self.start()
                mistake(client)
                self.assert_true_answers(client)

    def test_lower_modes_keep_mistakes_which_verify_finds_and_heal_repairs(self):
        for (mistake, rules), mode in zip(MISTAKES.items(), itertools.cycle(["log", "off"])):
            with self.subTest(mistake.__name__):
                client = self.start(f"--guard={mode}")
                mistake(client)
                self.assertNotEqual(list(client.wrong_answers()), [])
                self.assertEqual(self.errors(), rules)
                before = client.bounds()
                self.assertIn("to heal", varve("heal", "--dry-run", self.catalog).stdout)
                self.assertEqual(client.bounds(), before)
                self.run_command("heal")
                self.assert_true_answers(client)

    def test_a_commit_that_writes_the_statistics_of_many_columns_is_corrected_too(self):
        client, columns = self.start(), range(1, 521)  # 1,040 changed rows, so the owner scans them
        client.add_column("int32", count=len(columns) - 1)
        client.append([dict.fromkeys(columns, value) for value in (1, 5, 9)])
        client.delete(0, 0)
        client.rewrite()
        self.assertEqual(client.bounds(), dict.fromkeys(columns, (False, "1", "9")))

    def test_each_correction_is_needed(self):
        for step, mistake in [("cover-bounds", narrow_by_rewrite), ("inexact-count", narrow_by_rewrite),
                              ("widened-types", widen_float), ("next-row-id", append_after_lost_statistics)]:
            with self.subTest(step):
                with mock.patch.dict(os.environ, VARVE_TEST_DISABLE_STEP=step):
                    client = self.start()
                mistake(client)
                self.assertIn(step, {answer.partition(":")[0] for answer in client.wrong_answers()})

    def test_true_statistics_stay_exact(self):
        client = self.start()
        client.append(rows_of(None))
        client.append(rows_of(5, 7))
        client.inline(3)
        client.append(rows_of(9))
        self.assertEqual((client.counts(), client.bounds()), ((5, 5), {1: (True, "3", "9")}))
        self.assertEqual(self.run_command("heal", "--format=json"), "")

    def test_flush_of_deleted_rows_claims_no_exact_bounds(self):
        client = self.start()
        for value in 1, 5, 9:
            client.inline(value)
        with client.commit("inlined_delete:1"):
            client.cursor.execute(f"""UPDATE ducklake_inlined_data_1_1 SET end_snapshot = {client.at} WHERE c1 = 5;
                                      UPDATE ducklake_table_stats SET record_count = 2""")
        self.assertEqual(client.counts(), (2, 3))
        client.flush()
        self.assertEqual(client.counts(), (3, 3))
        self.assertEqual(self.errors(), set())

    def test_bounds_narrow_once_the_past_has_expired(self):
        client = self.start()
        narrow_by_rewrite(client)
        self.assertEqual((client.counts(), client.bounds()), ((3, 3), {1: (False, "1", "9")}))
        client.expire_all_but_last()
        client.rewrite()
        self.assertEqual((client.counts(), client.bounds()), ((2, 3), {1: (False, "5", "9")}))

    def test_widened_column_has_no_statistics_while_its_past_is_retained(self):
        client = self.start()
        client.append(rows_of(1, 2))
        client.widen(1, "int64")
        self.assertEqual(client.bounds(), {})
        client.append(rows_of(3))
        self.assertEqual(client.bounds(), {})
        client.expire_all_but_last()
        client.delete(0, 1)
        client.rewrite(writes_bounds=False)
        self.assertEqual(client.bounds(), {1: (False, "1", "3")})
        self.assert_true_answers(client)

    def test_column_that_was_widened_before_its_first_row_has_no_statistics(self):
        client = self.start()
        client.widen(1, "int64")
        client.append(rows_of(1, 2))
        self.assertEqual((client.counts(), client.bounds()), ((2, 2), {}))

    def test_retracted_widening_returns_the_statistics(self):
        client = self.start()
        client.append(rows_of(1, 2))
        client.widen(1, "int64")
        self.run_command("retract", client.snapshots()[-1])
        self.assertEqual(client.bounds(), {1: (False, "1", "2")})
        self.assert_true_answers(client)

    def test_restore_of_a_narrower_type_removes_the_statistics(self):
        client = self.start()
        client.inline(1)
        client.add_column("int32", "7")
        before = client.snapshots()[-1]
        client.widen(2, "int64")
        self.run_command("restore", "main.t", f"--to={before}")
        client.append(rows_of(3, column=2))
        self.assertEqual(client.bounds().keys(), {1})
        self.assert_true_answers(client)

    def test_a_flush_after_the_restore_of_a_float_has_bounds_for_the_doubles_of_the_past(self):
        client = self.start("--guard=correct")  # the flush replaces no rows
        client.add_column("float32")
        client.append(rows_of(0.5, column=2))
        before = client.snapshots()[-1]
        client.widen(2, "float64")
        self.run_command("restore", "main.t", f"--to={before}")
        with client.commit("inline_flush:1", files=1):
            client._add_file(rows_of(as_float32(0.8), column=2), None, begin=before, partial_max=before)
        client.append(rows_of(as_float32(0.8), column=2))
        self.assertEqual(client.select("SELECT min_value, max_value FROM ducklake_file_column_stats"
                                       " WHERE column_id = 2 ORDER BY data_file_id"),
                         [("0.5", "0.5"), ("0.8", "0.800000011920929"), ("0.8", "0.8")])

    def test_a_rewrite_writes_the_floats_of_a_widened_column_as_floats(self):
        client = self.start()
        client.add_column("float32")
        client.append(rows_of(as_float32(0.8), as_float32(0.1), column=2))
        client.widen(2, "float64")
        with client.commit("rewrite_delete:1", files=1):
            client.end("data_file")
            client._add_file(rows_of(0.8, 0.8, column=2), None)
        client.append(rows_of(0.8, column=2))
        self.assertEqual(client.select("SELECT min_value, max_value FROM ducklake_file_column_stats"
                                       " WHERE column_id = 2 AND data_file_id > 0 ORDER BY data_file_id"),
                         [("0.8", "0.800000011920929"), ("0.8", "0.8")])

    def test_a_column_that_one_transaction_adds_fills_and_drops_keeps_its_id(self):
        client = self.start()
        with client.commit("altered_table:1,inserted_into_table:1", files=1, is_ddl=True):
            client._add_file(rows_of(1), client._count(rows_of(1))[0]["row_id"])
            client.insert("file_column_stats", data_file_id=client.file, table_id=1, column_id=2, value_count=1,
                          null_count=0, min_value="7", max_value="7")
        client.append(rows_of(2))
        client.expire_all_but_last()
        self.run_command("excise", "apply")
        client.add_column("int32")
        self.assertEqual(client.columns(client.at).keys(), {1, 3})
        self.assert_true_answers(client)

    def test_the_undrop_of_a_table_without_files_makes_clients_reload_its_statistics(self):
        client = self.start()
        client.inline(1)
        client.drop()
        counter = "SELECT next_file_id FROM ducklake_snapshot ORDER BY snapshot_id DESC LIMIT 1"
        before = client.select(counter)
        self.run_command("undrop", "main.t")
        self.assertGreater(client.select(counter), before)

    def test_widened_float_with_one_value_keeps_exact_bounds(self):
        client = self.start()
        client.add_column("float32")
        client.append(rows_of(as_float32(0.3), column=2))
        client.widen(2, "float64")
        self.assertEqual(client.bounds()[2], (False, "0.30000001192092896", "0.30000001192092896"))
        client.append(rows_of(0.5, column=2))
        self.assertEqual(client.bounds()[2], (False, None, None))

    def test_widened_column_keeps_its_initial_default(self):
        for narrow, wide, kept in ("int32", "int64", "3"), ("float32", "float64", "0.30000001192092896"):
            for is_lost in False, True:
                client = self.start()
                client.add_column(narrow, kept[:3])
                client.widen(2, wide, loses_default=is_lost)
                self.assertEqual(client.select("SELECT initial_default FROM ducklake_column WHERE column_id = 2"
                                               " ORDER BY begin_snapshot"), [(kept[:3],), (kept,)])

    def test_inlined_structs_are_respelled(self):
        client = self.start()
        with client.commit("altered_table:1", is_ddl=True):
            client._define(2, "struct")
            client._define(3, "varchar")
            client._define(4, "varchar", parent_column=2)
            client.cursor.execute("CREATE TABLE ducklake_inlined_data_1_2 (row_id BIGINT, begin_snapshot BIGINT,"
                                  " end_snapshot BIGINT, c1 INTEGER, c2 VARCHAR, c3 VARCHAR)")
            client.insert("inlined_data_tables", table_id=1, table_name="ducklake_inlined_data_1_2", schema_version=2)
        for row_id, (sent, stored) in enumerate([
            ("{'d': CAST('2020-01-01' AS VARCHAR), 'n': NULL}", "{'d': '2020-01-01', 'n': NULL}"),
            (r"{'s': {'a': 'it''s \', 'b': ''}}", r"{'s': {'a': 'it\'s \\', 'b': ''}}"),
            (r"{'l': ['a\'', CAST(], 'm': {'k:'='v\''}, 'q': ''''}",
             r"{'l': ['a\'', CAST(], 'm': {'k:'='v\''}, 'q': '\''}"),
            (r"{'right': 'it\'s', 'b': 'a\''}", None),
            ("{'a': 'CAST(1 AS INT)'}", None),
        ]):
            with client.commit("inlined_insert:1"):
                client.insert("inlined_data_1_2", row_id=row_id, begin_snapshot=client.at, c2=sent, c3=sent)
            self.assertEqual(client.select(f"SELECT c2, c3 FROM ducklake_inlined_data_1_2 WHERE row_id = {row_id}"),
                             [(stored or sent, sent)])

    def test_verify_finds_an_unannounced_alteration_by_its_rows(self):
        client = self.start("--guard=off")
        with client.commit(None):
            client.insert("column", column_id=2, begin_snapshot=client.at, table_id=1, column_order=2,
                          column_name="c2", column_type="int32", nulls_allowed=True)
        self.assertIn("schema-version-cause", self.errors())

    def test_corrected_edit_by_hand_is_reported(self):
        client = self.start()
        narrow_by_rewrite(client)
        client.cursor.execute("UPDATE ducklake_table_column_stats SET min_value = '5'")
        self.assertIn("corrected ducklake_table_column_stats", client.cursor.connection.notices[-1])
        self.assert_true_answers(client)

    def test_clients_are_told_to_reload_corrected_statistics(self):
        client = self.start()
        widen_float(client)
        self.assertEqual(client.select("SELECT next_file_id FROM ducklake_snapshot ORDER BY snapshot_id DESC LIMIT 2"),
                         [(2,), (1,)])

    def test_a_writer_that_counts_on_from_its_own_number_is_raised_along(self):
        client = self.start()
        widen_float(client)  # sends 1

        def commit(next_file_id):
            last = client.snapshots()[-1]
            client.cursor.execute(f"""BEGIN;
                INSERT INTO ducklake_snapshot SELECT {last + 1}, now(), schema_version, next_catalog_id, {next_file_id}
                  FROM ducklake_snapshot WHERE snapshot_id = {last};
                INSERT INTO ducklake_snapshot_changes (snapshot_id) VALUES ({last + 1}); COMMIT""")
            return client.select(f"SELECT next_file_id FROM ducklake_snapshot WHERE snapshot_id = {last + 1}")

        self.assertEqual(commit(1) + commit(1), [(2,), (2,)])
        with self.assertRaisesRegex(psycopg2.Error, "next-id-order"):
            commit(0)

    def test_commit_from_counters_that_heal_has_raised_is_retried(self):
        client = self.start()
        client.cursor.execute("SET varve.guard = off")
        narrow_by_rewrite(client)
        client.cursor.execute("RESET varve.guard; SET default_transaction_isolation = 'repeatable read'")
        with self.assertRaisesRegex(psycopg2.errors.SerializationFailure, "concurrent"):
            with client.commit(""):
                self.run_command("heal")


class OriginsTest(ModelLakeTest):
    def test_undrop_without_statistics(self):
        client = self.start()
        narrow_by_rewrite(client)
        client.drop()
        client.purge_statistics()
        self.assertEqual(self.errors(), set())
        self.run_command("undrop", "main.t")
        client.append(rows_of(100))
        self.assert_true_answers(client)

    def test_tag_from_before_the_statistics_were_purged(self):
        client = self.start()
        client.append(rows_of(1, 2))
        client.drop()
        client.purge_statistics()
        self.run_command("tag", "create", "before", f"--at={client.snapshots()[-2]}")
        self.assertEqual([row[1] for row in self.attach("lake@before").rows(client.snapshots()[-2])], [1, 2])
        self.assertIn("table-stats-missing", self.run_command("verify", "--ref=before"))

    def test_merge_after_main_has_narrowed(self):
        client = self.start()
        client.append(rows_of(1, 5, 9))
        self.run_command("branch", "create", "b")
        self.attach("lake@b").append(rows_of(2))
        client.append(rows_of(50))
        self.run_command("merge", "b")
        self.assertEqual((client.counts(), client.bounds()), ((5, 5), {1: (False, "1", "50")}))

    def test_heal_of_statistics_does_not_block_a_merge(self):
        client = self.start()
        client.cursor.execute("SET varve.guard = off")
        narrow_by_rewrite(client)
        self.run_command("branch", "create", "b")
        self.run_command("heal")
        self.attach("lake@b").append(rows_of(20))
        self.run_command("merge", "b")
        self.assertEqual(len(client.rows(client.snapshots()[-1])), 3)
        self.assert_true_answers(client)

    def test_random_histories(self):
        for seed in range(SEED, SEED + 12):
            with self.subTest(seed=seed):
                client, rng, done = self.start(), random.Random(seed), []
                for _ in range(25):
                    done.append(self.take_random_step(client, rng))
                    self.assertEqual(list(client.wrong_answers()), [], done)
                self.assertEqual(self.errors(), set(), done)
                self.server.kill()

    def take_random_step(self, client, rng):
        snapshots = client.snapshots()
        columns = client.columns(snapshots[-1])

        def random_rows():
            present = [column for column in columns if column == 1 or rng.random() < 0.9]
            return [{column: None if rng.random() < 0.1 else value_for(columns[column][0]) for column in present}
                    for _ in range(rng.randint(1, 3))]

        def value_for(kind):
            number = rng.randrange(-50, 50)
            return as_float32(number / 10) if kind == "float32" else number / 10 if kind == "float64" else number

        def delete():
            if files := [(file, rows) for file, rows in client.files(snapshots[-1]).items() if len(rows) > 1]:
                file, rows = rng.choice(files)
                client.delete(file, rng.choice(list(rows)))

        def widen():
            column = rng.choice(list(columns))
            if columns[column][0].endswith("32"):
                client.widen(column, columns[column][0].replace("32", "64"))

        def undo(*words):  # these refuse some snapshots
            done = varve(*words, self.catalog)
            self.assertIn(done.returncode, (0, 4, 11), done)

        def undrop():
            client.drop()
            if rng.random() < 0.5:
                client.purge_statistics()
            self.run_command("undrop", "main.t")

        def merge():
            self.run_command("branch", "create", "b")
            self.attach("lake@b").append(random_rows())
            client.append(random_rows())
            self.run_command("merge", "b")

        steps = {
            "append": lambda: client.append(random_rows()), "inline": lambda: client.inline(value_for("int32")),
            "delete": delete, "rewrite": client.rewrite, "widen": widen, "undrop": undrop, "merge": merge,
            "add column": lambda: client.add_column(rng.choice(["int32", "float32"]), rng.choice([None, "77"])),
            "expire": client.expire_all_but_last,
            "restore": lambda: undo("restore", "main.t", f"--to={rng.choice(snapshots)}"),
            "retract": lambda: client.columns(snapshots[-1] - 1) and undo("retract", snapshots[-1]),
        }
        name = rng.choice([*steps, "append", "append", "delete", "rewrite"])
        steps[name]()
        return name


if __name__ == "__main__":
    unittest.main()
