"""A file list is pruned however it is spelled and whichever engine runs it; otherwise the server says why."""

import random
import re
import urllib.request
from collections import Counter

from bench.client import file_lists
from tests.admin.fixture import PASSWORD
from tests.server.effects.fixture import Session
from tests.server.effects.joins_test import (COLUMNS, FILES, LAST_SNAPSHOT, TABLE, FileLists, LargeTableTest,
                                             checked_cast, visible)

REWRITES = 300
MOST_SURVIVORS = 1000  # the first 400 files have unusual statistics, and a condition selects up to 400 more


class Rewrites:
    """Spellings of one question: the files whose minimum may be below a value, with their delete files."""

    def __init__(self, seed):
        self.rng = random.Random(seed)

    def any(self, *choices):
        return self.rng.choice(choices)

    def conjunction(self, *terms):
        return " AND ".join(self.rng.sample(terms, len(terms)))

    def equal(self, left, right):
        return self.any(f"{left} = {right}", f"{right} = {left}", f"({left}) = ({right})")

    def comparison(self, column, low, number):
        _, (kind, *_), text, _ = COLUMNS[column]
        if kind == "timestamp":
            low, limit = f"COALESCE({checked_cast(low, kind, True)}, '-infinity')", f"'{text(number)}'::timestamp"
        elif kind == "text":
            low, limit = self.any(low, f'({low} COLLATE "C")'), f"'{text(number)}'"
        else:
            low, limit = self.any(f"{low}::{kind}", f"CAST({low} AS {kind})"), text(number)
        return self.any(f"{low} < {limit}", f"{limit} > {low}", f"NOT ({low} >= {limit})", f"({low} < {limit}) IS TRUE",
                        f"CASE WHEN {low} < {limit} THEN true ELSE false END")

    def statistics(self, column):
        """The query, and its name for min_value."""
        low = self.any("min_value", "low")
        targets = ["data_file_id", f"min_value AS {low}",
                   self.any("value_count", "CASE WHEN value_count = 0 AND null_count = 0 THEN NULL "
                                           "ELSE value_count END AS value_count")]
        targets += self.rng.sample(["max_value", "length(max_value) AS size", "null_count + 1 AS more",
                                    "upper(extra_stats) AS extra", "1 AS one"], self.rng.randrange(3))
        self.rng.shuffle(targets)
        table = self.any("ducklake_file_column_stats", "public.ducklake_file_column_stats",
                         '"public"."ducklake_file_column_stats" AS stored')
        return (f"SELECT {', '.join(targets)} FROM {table} "
                f"WHERE {self.conjunction(self.equal('column_id', column), self.equal('table_id', TABLE))}"), low

    def files(self):
        column, number, snapshot = self.any(1, 7, 10), self.rng.randrange(400), self.any(LAST_SNAPSHOT, 50)
        body, low = self.statistics(column)
        named = f"WITH s AS {self.any('', 'MATERIALIZED', 'NOT MATERIALIZED')} ({body})"
        cte, item = self.any((named, "s"), ("", f"({body}) AS s"),
                             (f"WITH raw AS ({body}), s AS (SELECT * FROM raw)", "s"))
        test = (f"(s.value_count IS NULL OR s.value_count > 0) "
                f"AND (s.{low} IS NULL OR {self.comparison(column, f's.{low}', number)})")
        key = self.equal("s.data_file_id", "f.data_file_id")
        files = self.any("ducklake_data_file f", "(SELECT * FROM ducklake_data_file) f",
                         f"(SELECT *, length(path) AS size FROM ducklake_data_file WHERE table_id = {TABLE}) f")
        joined, condition = self.any(
            (f"{files} LEFT JOIN {item} ON {key}", f"(s.data_file_id IS NULL OR ({test}))"),
            (f"{files} LEFT JOIN {item} USING (data_file_id)", f"(({test}) OR s.data_file_id IS NULL)"),
            (f"{item} RIGHT JOIN {files} ON {key}", f"(s.data_file_id IS NULL OR ({test}))"),
            (f"{files} LEFT JOIN {item} ON {key}", f"CASE WHEN s.data_file_id IS NULL THEN true ELSE {test} END"),
            (files, f"(NOT EXISTS (SELECT 1 FROM {item} WHERE {key}) "
                    f"OR EXISTS (SELECT 1 FROM {item} WHERE {key} AND {test}))"))
        targets = ["f.data_file_id AS id", "d.path AS deletes", *self.rng.sample([
            "CASE WHEN f.file_format = 'parquet' THEN NULL ELSE f.file_format END AS format", "upper(f.path) AS name",
            "f.record_count * 2 AS twice", "(SELECT max(value) FROM ducklake_metadata WHERE key = 'version') AS v",
            "f.path || '?' AS url", "(SELECT count(*) FROM ducklake_column c WHERE c.table_id = f.table_id) AS n"],
            self.rng.randrange(3))]
        others = self.rng.sample(["true", "f.path LIKE '%.parquet'", "f.record_count % 5 = 0"], self.any(0, 0, 1))
        return (f"{cte} SELECT {', '.join(targets)} FROM {joined} LEFT JOIN (SELECT * FROM ducklake_delete_file "
                f"WHERE table_id = {TABLE} AND {visible('', snapshot)}) d ON d.data_file_id = f.data_file_id WHERE "
                + self.conjunction(self.equal("f.table_id", TABLE), visible("f.", snapshot), condition, *others))

    def query(self):
        files = self.files()
        return self.any(files, files, f"{files} ORDER BY 1, 2", f"SELECT id, deletes FROM ({files}) AS listed",
                        f"WITH listed AS MATERIALIZED ({files}) SELECT * FROM listed",
                        f"SELECT count(*), sum(id), max(deletes) FROM ({files}) AS listed",
                        f"SELECT id % 3, count(deletes) FROM ({files}) AS listed GROUP BY 1",
                        f"SELECT (SELECT count(*) FROM ({files}) AS listed)",
                        f"SELECT id, rank() OVER (ORDER BY id) FROM ({files}) AS listed",
                        f"SELECT id FROM ({files}) AS listed UNION ALL SELECT -1")


class PruningTest(LargeTableTest):
    FLAGS = ("--slow-ms=1",)

    def assert_pruned(self, query, session=None):
        """Returns the plan."""
        session = session or self.ours
        rows = session(query)
        self.assertIsInstance(rows, list, f"{session.error}: {query}")
        self.assertTrue(Counter(rows) == Counter(self.theirs(query)), f"differs from PostgreSQL: {query}")
        plan = "\n".join(line for line, in session(f"EXPLAIN {query}"))
        survivors = re.search(r"files: (\d+) of", plan)
        self.assertLess(int(survivors[1]) if survivors else FILES, MOST_SURVIVORS, f"{query}\n{plan}")
        return plan

    def connect(self, login):
        session = Session(f"host=127.0.0.1 port={self.server.port} password={PASSWORD} {login}")
        self.addCleanup(session.connection.close)
        return session

    def unpruned(self, reason):
        with urllib.request.urlopen(f"http://{self.server.http}/metrics") as response:
            metrics = response.read().decode()
        return sum(map(float, re.findall(rf'varve_unpruned_file_lists_total{{reason="{reason}"}} (\S+)', metrics)))

    def test_rewritten_file_lists(self):
        rewrites, engines = Rewrites(seed=1), Counter()
        for _ in range(REWRITES):
            with self.subTest():
                engines["DuckDB runs" in self.assert_pruned(rewrites.query())] += 1
        self.assertGreater(min(engines[True], engines[False]), REWRITES // 20, engines)

    def test_a_list_that_is_not_pruned_is_counted_and_logged(self):
        listed = file_lists.by_integer(TABLE, 900)
        for reason, explanation, query in (
                ("condition", "is not understood", listed.replace("min_value::BIGINT", "min_value::BIGINT % 1000")),
                ("join", "not joined with", listed.replace("column_id = 1 AND", "column_id + 0 = 1 AND")),
                ("transaction", "SERIALIZABLE", f"BEGIN ISOLATION LEVEL SERIALIZABLE; {listed}; COMMIT")):
            before = self.unpruned(reason)
            self.assert_pruned(listed)
            self.assertEqual(self.unpruned(reason), before)
            self.assertIsInstance(self.ours(query), list)
            self.assertEqual(self.unpruned(reason), before + 1, reason)
            self.assertRegex(self.server.log(), f"files not pruned: .*{explanation}")

    def test_on_a_branch_and_for_a_limited_user(self):
        self.assertIsInstance(self.ours("SELECT * FROM varve.create_branch('b')"), list, self.ours.error)
        self.assertEqual(self.ours(f"CREATE USER admin SUPERUSER PASSWORD '{PASSWORD}'; CREATE USER ana PASSWORD "
                                   f"'{PASSWORD}'; GRANT SELECT ON sales.wide TO ana"), [], self.ours.error)
        branch, ana = self.connect("user=admin dbname=lake@b"), self.connect("user=ana dbname=lake")
        rewrites, before = Rewrites(seed=2), self.unpruned(".*")
        for query in (file_lists.by_integer(TABLE, 900), *(rewrites.files() for _ in range(20))):
            self.assert_pruned(query, branch)
            self.assertTrue(Counter(ana(query)) == Counter(branch(query)), query)
        self.assertEqual(self.unpruned(".*"), before)  # EXPLAIN is not for limited users
        self.assertEqual(ana(file_lists.by_integer(4, 900)), "42501")


class ExpiredSnapshotTest(LargeTableTest):
    """Conditions on snapshot ids keep their meaning when the snapshots are gone."""

    FILES_AT_50 = f"ducklake_data_file f WHERE f.table_id = {TABLE} AND {visible('f.', 50)}"

    def setUp(self):
        self.both(f"DELETE FROM ducklake_snapshot WHERE snapshot_id < {LAST_SNAPSHOT} AND snapshot_id % 7 <> 0")
        for files in "ducklake_data_file", "ducklake_delete_file":
            self.both(f"DELETE FROM {files} WHERE NOT EXISTS "
                      f"(SELECT 1 FROM ducklake_snapshot WHERE {visible('', 'snapshot_id')})")

    def test_random_file_lists(self):
        for queries in FileLists(seed=3), Rewrites(seed=3):
            for _ in range(40):
                with self.subTest():
                    self.same(queries.query())

    def test_a_list_of_no_file(self):
        statistics = f"ducklake_file_column_stats WHERE table_id = {TABLE} AND column_id = 1"
        for target in "f.path", "upper(f.path)":
            self.assertEqual(self.same(
                f"SELECT {target} FROM ducklake_data_file f LEFT JOIN (SELECT * FROM {statistics}) s "
                f"USING (data_file_id) WHERE f.table_id = {TABLE} AND {visible('f.', 50)} "
                "AND f.data_file_id >= 2000 AND (s.data_file_id IS NULL OR s.min_value::BIGINT < 0)"), [])

    def test_limit(self):
        self.both(f"CREATE VIEW listed AS SELECT path FROM {self.FILES_AT_50}")
        for rows in self.FILES_AT_50, "listed":
            for limit in 0, 1, 5:
                some = f"SELECT path FROM {rows} LIMIT {limit}"
                for query in some, f"{some} OFFSET 2", f"SELECT * FROM ({some}) s", f"({some}) UNION ALL ({some})":
                    with self.subTest(query):
                        self.assertEqual(len(self.ours(query)), len(self.theirs(query)))
