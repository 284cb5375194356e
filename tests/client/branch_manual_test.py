"""Runs the sh and sql examples of docs/branches.md in order. tests/tools/pages_test.cc runs the console ones."""

import re
import shlex
import unittest
from pathlib import Path

from harness import DuckDb, Server, varve

PAGE = Path(__file__).resolve().parents[2] / "docs/branches.md"


class BranchManualTest(unittest.TestCase):
    def test_examples_do_what_the_page_says(self):
        server = self.enterContext(Server())
        main, duck = server.attach(), DuckDb()
        self.addCleanup(duck.close)
        main.sql("CREATE TABLE orders AS SELECT range AS id, 10 AS amount FROM range(1000);"
                 "CREATE TABLE totals(orders BIGINT, amount BIGINT)")
        answers, on_main = [], []
        for language, text in re.findall(r"^```(sh|sql)\n(.*?)^```", PAGE.read_text(), re.MULTILINE | re.DOTALL):
            text = text.replace("5477", str(server.port))
            if language == "sql":
                answers.append(duck.sql(text))
            else:
                for line in text.splitlines():
                    varve(*shlex.split(line)[1:])
            on_main += main.sql("SELECT count(*), (SELECT sum(amount)::BIGINT FROM totals) FROM orders")
        self.assertEqual(answers, [[(0,), (4,)],
                                   [("EUR", 1500)],
                                   [("main.orders", "delete, alter"), ("ci/pr-12/run-1",)],
                                   [(1000,)]])
        self.assertEqual(on_main, [(1000, None)] * 2 + [(2000, 20000)] * 6)
        server.varve("verify", "--files")


if __name__ == "__main__":
    unittest.main()
