"""Transactions that change a table and then drop it."""

import os
import unittest
from unittest import mock

from merge_fixture import BASE, FLUSH, NO_GRACE, MergeCase, insert

INSERTS = insert("t", 500, 3), insert("t", 500, 50)
QUESTIONS = "FROM t {0} ORDER BY i; SELECT count(*), min(i), max(i) FROM t {0}"


class ChangeAndDropTest(MergeCase):
    def test_the_past_stays_and_can_be_restored(self):
        for option in "", "CALL set_option('write_deletion_vectors', true);":
            for change in "DELETE FROM t WHERE i < 120;", "UPDATE t SET s = 'x' WHERE i > 99;", FLUSH, *INSERTS:
                with self.subTest(option=option, change=change):
                    self.start(option + BASE + "DELETE FROM t WHERE i IN (30, 201);")
                    head, answers = self.head("m"), self.on("m", QUESTIONS.format(""))
                    self.on("m", f"BEGIN; {change} DROP TABLE t; COMMIT")
                    self.assertEqual(self.on("m", QUESTIONS.format(f"AT (VERSION => {head})")), answers)
                    self.varve("verify", "--files")
                    self.varve("undrop", "t")
                    for more in "", NO_GRACE + "CHECKPOINT;":
                        self.assertEqual(self.on("m", more + QUESTIONS.format("")), answers)
                        self.varve("verify", "--files")


class ChangeAndLargeDropTest(ChangeAndDropTest):
    @classmethod
    def setUpClass(cls):
        with mock.patch.dict(os.environ, VARVE_TEST_LARGE_CHANGE="0"):
            super().setUpClass()


if __name__ == "__main__":
    unittest.main()
