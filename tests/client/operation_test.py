"""Lakes beside each other, the guide's rehearsal of a move, the page's charts, and maintenance beside rebuilds."""

import json
import re
import shlex
import subprocess
import unittest
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from by_name.runner import new_database
from harness import Server, eventually, free_port, varve
from tests.server.effects.fixture import postgres

GUIDE = Path(__file__).resolve().parents[2] / "docs/moving-from-postgresql.md"
SUMS = "SELECT count(i + 1), sum(i)::BIGINT FROM {}.t"


class MoveTest(unittest.TestCase):
    def test_a_rehearsal_leaves_the_live_lake_alone(self):
        server = self.enterContext(Server("--maintain"))
        source = self.enterContext(new_database(self.enterContext(postgres())))
        live = server.new_shell()
        live.sql(f"ATTACH 'ducklake:postgres:{source}' AS live (DATA_PATH '{server.data_path()}/');"
                 "CREATE TABLE live.t AS FROM range(100) r(i); INSERT INTO live.t FROM range(100, 200)")
        rehearsal = GUIDE.read_text().partition("## Rehearse")[2].partition("\n## ")[0]
        *preparations, serve = re.findall("^varve (.*)", rehearsal, re.MULTILINE)
        self.assertIn("serve --catalog=trial.varve", serve)
        for command in preparations:
            for example, here in (("host=db dbname=lake", source), ("rehearsal.varve", server.folder / "rehearsal"),
                                  ("trial.varve", server.catalog("trial")),
                                  ("s3://bucket/trial", server.data_path("trial"))):
                command = command.replace(example, str(here))
            varve(*shlex.split(command))
            live.sql("INSERT INTO live.t FROM range(20)")
        files, rows = server.files(), live.sql(SUMS.format("live"))

        trial = server.attach("trial")
        self.assertEqual(trial.sql(SUMS.format("lake")), [(200, 19900)])
        trial.sql("DELETE FROM t WHERE i < 150; INSERT INTO t FROM range(50);"
                  "CALL set_option('expire_older_than', '0s'); CALL set_option('delete_older_than', '0s');"
                  "CHECKPOINT; DROP TABLE t; CHECKPOINT")
        server.varve("maintenance", "apply", lake="trial")
        self.assertEqual((server.files(), live.sql(SUMS.format("live"))), (files, rows))


class SharedCacheTest(unittest.TestCase):
    def test_lakes_with_equally_numbered_columnar_files_keep_their_own_rows(self):
        server = self.enterContext(Server())

        def create(name, first):
            server.attach(name).sql(f"CREATE TABLE t AS FROM range({first}, {first + 50}) r(i)")
            for command in "flush", "compact":
                server.varve(command, lake=name)

        def check(name, first):
            for _ in range(3):  # a pack is kept once it has been wanted twice
                self.assertEqual(server.attach(name).sql(SUMS.format("lake")), [(50, 50 * first + 1225)])
                server.shells[-1].close()

        create("a", 0)
        create("b", 1000)
        check("a", 0)
        check("b", 1000)
        subprocess.run(["psql", server.conninfo("b"), "-qc", "DROP DATABASE a WITH (FORCE)"], check=True)
        create("a", 2000)
        check("a", 2000)


class GrowthTest(unittest.TestCase):
    def test_the_rows_of_every_snapshot_are_within_the_bounds_that_are_shown(self):
        address = f"127.0.0.1:{free_port()}"
        server = self.enterContext(Server(f"--http={address}"))
        duck = server.attach()

        def ask(question):
            with urllib.request.urlopen(f"http://{address}/api/lake/{question}") as answer:
                return json.load(answer)

        def bounds(counts):
            return counts.get("rows_at_least", counts["rows"]), counts.get("rows_at_most", counts["rows"])

        duck.sql("CREATE TABLE t AS FROM range(100) r(i)")
        for statements in ("INSERT INTO t FROM range(900, 909); DELETE FROM t WHERE i = 901;"
                           "DELETE FROM t WHERE i > 902; CALL ducklake_flush_inlined_data('lake')",
                           "INSERT INTO t FROM range(100, 200); INSERT INTO t VALUES (500); DELETE FROM t WHERE i < 20",
                           "DELETE FROM t WHERE i = 150; INSERT INTO t FROM range(30, 99); DELETE FROM t WHERE i < 40"):
            duck.sql(statements)
            for _ in "before", "after":
                history = ask("table?name=t")["history"]
                for snapshot, in duck.sql("SELECT snapshot_id FROM lake.snapshots() WHERE snapshot_id > 0"):
                    (rows,), = duck.sql(f"SELECT count(i + 1) FROM t AT (VERSION => {snapshot})")
                    moment = [one for one in history if one["snapshot"] <= snapshot][-1]
                    for least, most in bounds(moment), bounds(ask(f"tables?at={snapshot}")["tables"][0]):
                        self.assertTrue(least <= rows <= most, (snapshot, least, rows, most))
                self.assertEqual(bounds(history[-1]), (rows, rows))
                server.varve("maintenance", "apply")


class RebuildTest(unittest.TestCase):
    def test_a_fold_does_not_fail_because_its_table_is_replaced(self):
        server = self.enterContext(Server())
        duck = server.attach()
        for _ in range(4):
            duck.sql("CREATE OR REPLACE TABLE t AS FROM range(100) r(i); INSERT INTO t FROM t")
            with ThreadPoolExecutor() as pool:
                applied = pool.submit(server.varve, "maintenance", "apply")
                eventually(lambda: applied.done() or any(server.catalog().glob("fold.tmp*")))
                duck.sql("CREATE OR REPLACE TABLE t AS FROM range(30) r(i)")
                applied.result()
            self.assertEqual(duck.sql(SUMS.format("lake")), [(30, 435)])
