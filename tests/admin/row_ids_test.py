"""Rows keep their ids when DuckDB merges their files."""

import os
import unittest
from unittest import mock

from model_fixture import ModelLakeTest, rows_of


def live_files(client):
    return sorted(client.files(client.snapshots()[-1]))


def ids_by_value(client):
    return {row[1]: row["row_id"] for row in client.rows(client.snapshots()[-1])}


def starts(client):
    return [start for start, in client.select("SELECT row_id_start FROM ducklake_data_file ORDER BY data_file_id")]


def update_after_neighbor(client):
    """Like the others, returns the files to merge."""
    client.append(rows_of(1, 2))
    client.append(rows_of(3, 4))
    client.replace_row(0, 0, 5, keeps_id=True)
    return live_files(client)[1:]


def update_before_neighbor(client):
    client.append(rows_of(1, 2))
    client.replace_row(0, 0, 5, keeps_id=True)
    client.append(rows_of(3, 4))
    return live_files(client)[1:]


def flush_around_a_file(client):
    client.append(rows_of(1, 2))
    client.inline(3)
    client.append(rows_of(4, 5))
    client.inline(6)
    client.flush()
    return live_files(client)[::2]


HISTORIES = [update_after_neighbor, update_before_neighbor, flush_around_a_file]


class RowIdsTest(ModelLakeTest):
    def keeps_ids(self, client, history):
        files = history(client)
        before = ids_by_value(client)
        client.merge(*files)
        return ids_by_value(client) == before

    def test_a_merge_keeps_the_ids(self):
        for history in HISTORIES:
            with self.subTest(history.__name__):
                self.assertTrue(self.keeps_ids(self.start(), history))
                self.assertEqual(self.errors(), set())

    def test_it_does_not_without_the_correction(self):
        for history in HISTORIES:
            with self.subTest(history.__name__), mock.patch.dict(os.environ, VARVE_TEST_DISABLE_STEP="row-id-ranges"):
                self.assertFalse(self.keeps_ids(self.start(), history))

    def test_rows_inserted_beside_a_delete_get_unused_ids(self):
        client = self.start()
        client.append(rows_of(1, 2))
        client.replace_row(0, 0, 3, keeps_id=False, inlined=4)
        client.append(rows_of(5))
        self.assertEqual(ids_by_value(client), {2: 1, 4: 3, 3: 5, 5: 7})
        self.assert_true_answers(client)

    def test_appends_deletes_and_a_flush_of_consecutive_rows_stay_as_sent(self):
        client = self.start()
        client.append(rows_of(1, 2))
        client.delete(0, 0)
        client.inline(3)
        client.inline(4)
        client.flush()
        client.append(rows_of(5))
        self.assertEqual((starts(client), client.counts()[1]), ([0, 2, 4], 5))

    def test_lower_modes_leave_the_ids_as_sent(self):
        client = self.start("--guard=log")
        update_before_neighbor(client)
        self.assertEqual(starts(client), [0, 2, 3])

    def test_the_gaps_of_a_branch_are_merged(self):
        main = self.start()
        main.append(rows_of(1, 2))
        self.run_command("branch", "create", "work")
        branch = self.attach("lake@work")
        branch.replace_row(0, 0, 5, keeps_id=True)
        branch.append(rows_of(3, 4))
        self.run_command("merge", "work")
        self.assertTrue(self.keeps_ids(main, lambda client: live_files(client)[1:]))


if __name__ == "__main__":
    unittest.main()
