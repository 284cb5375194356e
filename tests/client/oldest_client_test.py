"""The oldest supported client reads what the server writes by itself, whatever $DUCKDB is."""

import os
import unittest
from pathlib import Path
from unittest import mock

from harness import CommandError, Server

OLDEST = Path(__file__).resolve().parents[2] / "build/third_party/client-1.5.2/duckdb"
COUNT = "SELECT count(*) FROM {}.t WHERE i > 3"


class OldestClientTest(unittest.TestCase):
    def setUp(self):
        self.assertTrue(OLDEST.exists(), f"{OLDEST} is missing; run scripts/install_client.sh 1.5.2")
        self.enterContext(mock.patch.dict(os.environ, DUCKDB=str(OLDEST)))
        self.server = self.enterContext(Server())
        self.duck = self.server.attach()
        self.assertEqual(self.duck.sql("SELECT version()"), [("v1.5.2",)])

    def attach(self, ref):
        self.duck.sql(f"ATTACH 'ducklake:postgres:{self.server.conninfo(f'lake@{ref}')}' AS {ref}")

    def test_a_changed_table_on_refs_of_the_past(self):
        self.duck.sql("CREATE TABLE t AS FROM range(30) r(i); INSERT INTO t FROM range(50)")
        self.server.varve("tag", "create", "q", "--at=1")
        self.server.varve("branch", "create", "b", "--from=q")
        self.attach("q")
        self.attach("b")
        self.duck.sql("INSERT INTO b.t FROM range(100, 120)")
        self.assertEqual(self.duck.sql(";".join(map(COUNT.format, "qb"))), [(26,), (46,)])
        self.server.varve("merge", "b")
        self.assertEqual(self.duck.sql(COUNT.format("lake")), [(92,)])
        self.assertIn("0 errors, 0 notes", self.server.varve("verify"))

    def test_deletes_from_partitions_after_a_merge_and_a_fold(self):
        self.duck.sql("CREATE TABLE t (i INT, p INT); ALTER TABLE t SET PARTITIONED BY (p)")
        self.server.varve("branch", "create", "b")
        self.attach("b")
        self.duck.sql("INSERT INTO b.t SELECT range, range % 2 FROM range(1000);"
                      "DELETE FROM b.t WHERE i < 100; DELETE FROM b.t WHERE i < 200")
        self.server.varve("merge", "b")
        self.duck.sql("DELETE FROM t WHERE i < 500; DELETE FROM t WHERE i < 600")
        versions = self.duck.sql("SELECT snapshot_id FROM lake.snapshots() WHERE snapshot_id > 0")
        history = ";".join(f"SELECT count(i) FROM t AT (VERSION => {version}) WHERE i >= 0" for (version,) in versions)
        counts = self.duck.sql(history)
        self.assertEqual(counts[-3:], [(800,), (500,), (400,)])
        files = self.server.files()
        self.server.varve("maintenance", "apply")
        self.assertTrue(any("delete" in path.name for path in self.server.files() - files))
        self.assertEqual(self.duck.sql(history), counts)

    def test_an_interval_without_nulls_can_become_not_null(self):
        self.duck.sql("CREATE TABLE t AS SELECT to_days(1) AS a, to_days(nullif(i, 7)) AS b FROM range(30) r(i);"
                      "ALTER TABLE t ALTER a SET NOT NULL")
        with self.assertRaisesRegex(CommandError, "null-in-not-null-column"):
            self.duck.sql("ALTER TABLE t ALTER b SET NOT NULL")

    def test_each_snapshot_keeps_its_own_comments(self):
        self.duck.sql("CREATE TABLE t (i INT); CREATE VIEW v AS FROM t")
        for text in "abcd":
            self.duck.sql(";".join(f"COMMENT ON {name} IS '{text}'" for name in ("TABLE t", "COLUMN t.i", "VIEW v")))
        self.assertEqual(self.duck.sql("SELECT comment FROM duckdb_tables() WHERE table_name = 't'"), [("d",)])
        spans = self.server.sql("SELECT end_snapshot - begin_snapshot FROM ducklake_tag"
                                " UNION ALL SELECT end_snapshot - begin_snapshot FROM ducklake_column_tag ORDER BY 1")
        self.assertEqual(spans, [(3,)] * 9 + [(None,)] * 3)
        self.duck.sql("ALTER VIEW v RENAME TO w")
        self.assertEqual(self.duck.sql("SELECT comment FROM duckdb_views() WHERE view_name = 'w'"), [("d",)])
        self.duck.sql("CREATE OR REPLACE VIEW w AS FROM t; COMMENT ON VIEW w IS 'e'; DROP VIEW w; DROP TABLE t")
        self.assertEqual(self.server.sql("SELECT * FROM ducklake_tag WHERE end_snapshot IS NULL"), [])
        self.assertIn("0 errors, 0 notes", self.server.varve("verify"))


if __name__ == "__main__":
    unittest.main()
