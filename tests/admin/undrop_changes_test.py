"""An undrop shows readers of changes its inlined rows, like those of its files."""

import unittest

from fixture import PASSWORD
from model_fixture import ModelLakeTest


def versions(client):
    return client.select("SELECT c1, begin_snapshot, end_snapshot FROM ducklake_inlined_data_1_1 ORDER BY 1, 2")


class UndropChangesTest(ModelLakeTest):
    def start_with_dropped_table(self):
        """Snapshots 2 and 3 inline the values 7 and 8, and snapshot 4 drops the table."""
        client = self.start()
        client.inline(7)
        client.inline(8)
        client.drop()
        self.assertEqual(client.snapshots()[-1], 4)
        return client

    def test_rows_end_with_the_drop_and_begin_with_the_undrop(self):
        client = self.start_with_dropped_table()
        self.run_command("undrop", "main.t")
        self.assertEqual(versions(client), [(7, 2, 4), (7, 5, None), (8, 3, 4), (8, 5, None)])
        self.assertEqual(client.rows(5), client.rows(3))
        self.assert_true_answers(client)

    def test_a_restore_to_an_earlier_snapshot_brings_back_only_its_rows(self):
        client = self.start_with_dropped_table()
        self.run_command("restore", "main.t", "--to=2")
        self.assertEqual(versions(client), [(7, 2, 4), (7, 5, None), (8, 3, 4)])
        self.assert_true_answers(client)

    def test_a_retracted_undrop_can_be_repeated(self):
        client = self.start_with_dropped_table()
        self.run_command("undrop", "main.t")
        self.run_command("retract", "5")
        self.run_command("undrop", "main.t")
        self.assertEqual(versions(client), [(7, 2, 4), (7, client.snapshots()[-1], None),
                                            (8, 3, 4), (8, client.snapshots()[-1], None)])
        self.assert_true_answers(client)

    def test_a_writer_merges_an_undrop_from_a_branch(self):
        client = self.start_with_dropped_table()
        with client.commit(""):
            pass
        self.run_command("pin", "before", "--at=5")
        self.run_command("branch", "create", "b")
        self.run_command("undrop", "main.t", "--ref=b")
        client.cursor.execute(f"CREATE USER admin SUPERUSER PASSWORD '{PASSWORD}';"
                              f"CREATE USER ci PASSWORD '{PASSWORD}'; GRANT writer ON DATABASE lake TO ci")
        self.assertIsInstance(self.server.sql("CALL varve.merge('b')", user="ci", lake="lake"), list)
        self.assertEqual(versions(client), [(7, 2, 4), (7, 6, None), (8, 3, 4), (8, 6, None)])
        self.assert_true_answers(client)

    def test_a_writer_cannot_end_rows_before_the_drop(self):
        client = self.start_with_dropped_table()
        client.cursor.execute(f"CREATE USER admin SUPERUSER PASSWORD '{PASSWORD}';"
                              f"CREATE USER ci PASSWORD '{PASSWORD}'; GRANT writer ON DATABASE lake TO ci")
        self.assertEqual(self.server.sql("UPDATE ducklake_inlined_data_1_1 SET end_snapshot = 3 WHERE c1 = 7",
                                         user="ci", lake="lake"), "42501")


if __name__ == "__main__":
    unittest.main()
