"""DuckDB 1.5 cannot attach a lake of version 1.1, so a table's statistics there need only hold for its live rows."""

import json
import random
import unittest

import statistics_test
from model_fixture import ModelLakeTest, rows_of
from model_lake import as_float32
from statistics_test import SEED, add_file_without_column, fill_added_column, narrow_by_rewrite, widen_float

FILE_BOUNDS = "SELECT min_value, max_value FROM ducklake_file_column_stats WHERE column_id = 2 ORDER BY data_file_id"


def add_file(client, low, high, mapping=None, **statistics):
    """Adds a file of two rows with these bounds in column 2, within a commit. It leaves the table's bounds alone."""
    first = client._count(rows_of(0, 0))[0]["row_id"]
    client._add_file(rows_of(0, 0), first, mapping_id=mapping)
    client.insert("file_column_stats", data_file_id=client.file, table_id=1, column_id=2, value_count=2, null_count=0,
                  min_value=low, max_value=high, **statistics)


def state_bounds(client, low, high, **more):
    client.cursor.execute("DELETE FROM ducklake_table_column_stats WHERE column_id = 2")
    client.insert("table_column_stats", table_id=1, column_id=2, contains_null=False, min_value=low, max_value=high,
                  **more)


def append(client, low, high, mapping=None, **statistics):
    """Commits the table's first file, with the same statistics for the file and for the table."""
    with client.commit("inserted_into_table:1", files=1, objects=1):
        if mapping is not None:
            client.insert("column_mapping", mapping_id=mapping, table_id=1, type="map_by_name")
            client.insert("name_mapping", mapping_id=mapping, column_id=0, source_name="c2", target_field_id=2,
                          is_partition=False)
        add_file(client, low, high, mapping, **statistics)
        state_bounds(client, low, high, **statistics)


class PresentTest(ModelLakeTest):
    ducklake_version = "1.1"
    EXACT = {"contains_nan": False, "min_is_exact": True, "max_is_exact": True}

    def assert_true_answers(self, client):
        self.assertEqual(list(client.wrong_answers(in_past=False)), [])
        self.assertEqual(self.errors(), set())

    def test_a_rewrite_leaves_narrow_and_exact_bounds(self):
        client = self.start()
        narrow_by_rewrite(client)
        self.assertEqual((client.counts(), client.bounds()), ((2, 3), {1: (False, "5", "9")}))
        self.assertEqual(self.run_command("heal", "--format=json"), "")

    def test_statistics_that_leave_out_live_rows_are_still_corrected(self):
        for mistake in fill_added_column, add_file_without_column, widen_float:
            with self.subTest(mistake.__name__):
                client = self.start()
                mistake(client)
                self.assert_true_answers(client)

    def test_an_undo_widens_the_bounds_for_the_rows_that_it_brings_back(self):
        for undo in "restore", "retract":
            with self.subTest(undo):
                client = self.start()
                narrow_by_rewrite(client)
                *_, append_id, delete_id, rewrite_id = client.snapshots()
                if undo == "restore":
                    self.run_command("restore", "main.t", f"--to={append_id}")
                else:
                    self.run_command("retract", rewrite_id)
                    self.run_command("retract", delete_id)
                self.assertEqual(client.bounds(), {1: (False, "1", "9")})
                self.assert_true_answers(client)

    def test_the_extent_of_geometries_narrows_and_is_forgotten_when_rows_come_back(self):
        def extent(x):
            return json.dumps({"bbox": {"xmin": x, "xmax": x}, "types": ["point"]})

        client, stored = self.start(), "SELECT extra_stats FROM ducklake_table_column_stats WHERE column_id = 2"
        client.add_column("geometry")
        append(client, None, None, extra_stats=extent(1))
        before = client.snapshots()[-1]
        with client.commit("deleted_from_table:1,inserted_into_table:1", files=1):
            client.end("data_file")
            add_file(client, None, None, extra_stats=extent(3))
            state_bounds(client, None, None, extra_stats=extent(3))
        self.assertEqual(client.select(stored), [(extent(3),)])
        self.run_command("restore", "main.t", f"--to={before}")
        self.assertEqual(client.select(stored), [(None,)])

    def test_a_tag_of_the_past_does_not_get_the_narrow_bounds(self):
        client = self.start()
        narrow_by_rewrite(client)
        self.run_command("tag", "create", "before", f"--at={client.snapshots()[-3]}")
        self.assertEqual(list(self.attach("lake@before").wrong_answers()), [])

    def test_a_widened_column_keeps_its_statistics(self):
        client = self.start()
        client.append(rows_of(1, 2))
        client.widen(1, "int64")
        client.append(rows_of(3))
        self.assertEqual((client.counts(), client.bounds()), ((3, 3), {1: (False, "1", "3")}))

    def test_a_widened_column_regains_its_statistics_once_its_lake_is_migrated(self):
        client = self.start()
        client.cursor.execute("UPDATE ducklake_metadata SET value = '1.0' WHERE key = 'version'")
        client.append(rows_of(1, 2))
        client.widen(1, "int64")
        self.assertEqual(client.bounds(), {})
        client.cursor.execute("UPDATE ducklake_metadata SET value = '1.1' WHERE key = 'version'")
        client.append(rows_of(3))
        self.assertEqual(client.bounds(), {1: (False, "1", "3")})

    def test_values_of_ended_files_do_not_keep_bounds_unknown(self):
        client = self.start()
        client.append(rows_of(100))
        with client.commit("deleted_from_table:1"):
            client.end("data_file")
            client.cursor.execute("UPDATE ducklake_table_stats SET record_count = 0;"
                                  " UPDATE ducklake_table_column_stats SET min_value = NULL, max_value = NULL")
        client.append(rows_of(7))
        self.assertEqual((client.counts(), client.bounds()), ((1, 2), {1: (False, "7", "7")}))

    def test_a_single_unknown_bound_stays(self):
        client = self.start()
        client.append(rows_of(1, 2))
        client.cursor.execute("UPDATE ducklake_table_column_stats SET min_value = NULL")
        self.assertEqual(client.bounds(), {1: (False, None, "2")})
        self.assertEqual(self.errors(), set())

    def test_bounds_that_only_duckdb_1_5_misreads_stay(self):
        client = self.start()
        client.add_column("float32")
        client.append(rows_of(as_float32(5e-05), column=2))
        self.assertEqual(client.select(FILE_BOUNDS), [("5e-05", "5e-05")])

    def test_exact_doubles_of_an_added_file_stay(self):
        client = self.start()
        client.add_column("float64")
        append(client, "0.05", "0.1", mapping=0, **self.EXACT)
        self.assertEqual((client.select(FILE_BOUNDS), client.counts()), ([("0.05", "0.1")], (2, 2)))

    def test_exact_doubles_from_the_commit_that_widens_their_column_stay(self):
        client = self.start()
        client.add_column("float32")
        with client.commit("altered_table:1,inserted_into_table:1", files=1, is_ddl=True):
            client.end("column", "column_id = 2")
            client._define(2, "float64")
            add_file(client, "0.05", "0.1", **self.EXACT)
        self.assertEqual(client.select(FILE_BOUNDS), [("0.05", "0.1")])


class BothVersionsTest(ModelLakeTest):
    def lakes(self):
        for self.ducklake_version in "1.0", "1.1":
            yield self.start()

    def test_the_doubles_of_a_file_that_an_unknown_client_adds_stay(self):
        for client in self.lakes():
            client.add_column("float64")
            append(client, "0.05", "1.1", mapping=0, contains_nan=False)  # the float 1.1 is above that double
            self.assertEqual(client.select(FILE_BOUNDS), [("0.05", "1.1")])
            self.assertEqual(self.errors(), set())

    def test_nans_that_are_only_possible_do_not_answer_max(self):
        for client in self.lakes():
            client.add_column("float64")
            with client.commit("inserted_into_table:1", files=1):
                add_file(client, "1.0", "2.0", contains_nan=None)
                state_bounds(client, "1.0", "2.0", contains_nan=False)
            self.assertEqual(client.select("SELECT contains_nan FROM ducklake_table_column_stats WHERE column_id = 2"),
                             [(True,)])
            self.assertEqual(client.counts(), (3, 2))  # DuckDB 2.0 would answer NaN if the count were 2

    def test_wide_bounds_of_a_hugeint_do_not_answer_max(self):
        for client in self.lakes():
            client.add_column("int128")
            with client.commit("inserted_into_table:1", files=1):
                add_file(client, "1", "2")
                state_bounds(client, "1", "3")
            self.assertEqual(client.counts(), (3, 2))

    def test_only_bounds_without_an_offset_are_forgotten_when_a_column_gets_a_time_zone(self):
        for client in self.lakes():
            client.add_column("timestamp")
            append(client, "2020-01-01 00:00:00", "infinity")
            with client.commit("altered_table:1,inserted_into_table:1", files=1, is_ddl=True):
                client.end("column", "column_id = 2")
                client._define(2, "timestamptz")
                client.insert("data_file", data_file_id=client.file, table_id=1, begin_snapshot=client.at,
                              path=self.storage.write([]), path_is_relative=True, file_format="parquet",
                              record_count=1, file_size_bytes=1, row_id_start=2)
                client.insert("file_column_stats", data_file_id=client.file, table_id=1, column_id=2, value_count=1,
                              null_count=0, min_value="2021-01-01 00:00:00+00", max_value="2021-01-01 00:00:00+00")
            self.assertEqual(client.select(FILE_BOUNDS), [(None, "infinity"), ("2021-01-01 00:00:00+00",) * 2])

    def test_bounds_that_are_finer_than_their_column_are_forgotten(self):
        self.ducklake_version = "1.1"
        for kind, seconds, stays in [("timestamp_s", "00.777777", False), ("timestamp_ms", "00.777777", False),
                                     ("timestamp_ms", "00.777", True), ("timestamp", "00.777777", True)]:
            with self.subTest(kind=kind, seconds=seconds):
                client, bound = self.start(), f"2020-01-01 00:00:{seconds}"
                client.add_column(kind)
                append(client, bound, bound)
                kept = (bound, bound) if stays else (None, None)
                self.assertEqual((client.select(FILE_BOUNDS), client.bounds()[2][1:]), ([kept], kept))

    def test_bounds_are_forgotten_when_a_column_becomes_json(self):
        for client in self.lakes():
            for kind in "blob", "timetz", "varchar":
                client.add_column(kind)
            with client.commit("inserted_into_table:1", files=1):
                add_file(client, "FF", "FF")
                for column, bound in (3, "01:02:03+00"), (4, "10"):
                    client.insert("file_column_stats", data_file_id=client.file, table_id=1, column_id=column,
                                  value_count=2, null_count=0, min_value=bound, max_value=bound)
            for column in 2, 3, 4:
                client.widen(column, "json")
            self.assertEqual(client.select("SELECT min_value FROM ducklake_file_column_stats WHERE column_id > 1"
                                           " ORDER BY column_id"), [(None,), (None,), ("10",)])

    def test_a_column_takes_the_bounds_of_a_wider_type_that_has_no_order_here(self):
        self.ducklake_version = "1.1"
        for narrow, wide, bound in [("date", "timestamptz_ns", "2024-05-06 07:08:09.123456789+00"),
                                    ("time", "time_ns", "07:08:09.123456789")]:
            with self.subTest(wide):
                client = self.start()
                client.add_column(narrow)
                client.widen(2, wide)
                append(client, bound, bound)
                self.assertEqual((client.select(FILE_BOUNDS), client.bounds()[2]),
                                 ([(bound, bound)], (False, bound, bound)))
                self.assertEqual(self.errors(), set())


class RandomTest(ModelLakeTest):
    ducklake_version = "1.1"
    take_random_step = statistics_test.OriginsTest.take_random_step

    def test_statistics_hold_for_the_live_rows_after_commits_of_every_origin(self):
        for seed in range(SEED, SEED + 6):
            with self.subTest(seed=seed):
                client, rng, done = self.start(), random.Random(seed), []
                client.renews_inlined_table = True
                for _ in range(25):
                    done.append(self.take_random_step(client, rng))
                    self.assertEqual(list(client.wrong_answers(in_past=False)), [], done)
                self.assertEqual(self.errors(), set(), done)
                self.server.kill()


if __name__ == "__main__":
    unittest.main()
