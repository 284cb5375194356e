"""No statement takes the server down, or reaches the state of its embedded DuckDB."""

import itertools
import os
import random
import re
import resource
import tempfile
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from psycopg2.errors import QueryCanceled

from fixture import Server
from limit_statements import ENDLESS, FRAMES, HUGE_VALUES, RECURSIVE, WRAPPERS

REFUSALS = ("54001", "53200")
HANG_SECONDS = 300


class LimitsTest(unittest.TestCase):
    def serve(self, *flags):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        self.server = Server(f"--catalog={folder}/lake", *flags)
        self.addCleanup(self.server.kill)
        self.assertEqual(self.sql("CREATE TABLE t(a int, s text); INSERT INTO t VALUES (1, 'x')"), [])

    def sql(self, text):
        guard = threading.Timer(HANG_SECONDS, self.server.process.kill)
        guard.start()
        try:
            return self.server.sql(text)
        finally:
            guard.cancel()

    def assert_peak_memory_below(self, megabytes):
        status = Path(f"/proc/{self.server.process.pid}/status").read_text()
        peak, mapped = (int(re.search(rf"{name}:\s*(\d+)", status)[1]) >> 10 for name in ("VmHWM", "VmSize"))
        has_sanitizer = mapped > 1 << 20  # its shadow memory and quarantine count, too
        self.assertLess(peak, megabytes * (4 if has_sanitizer else 1))

    def test_every_recursive_construct_is_answered_or_refused_while_another_client_is_served(self):
        self.serve("--query-memory-mb=64", "--statement-timeout=240s")
        with ThreadPoolExecutor(1) as pool, self.server.cursor() as other:
            for (name, statement), depth in itertools.product(RECURSIVE.items(), (10, 100, 1000, 10_000, 100_000)):
                running = pool.submit(self.sql, statement(depth))
                other.execute("SELECT a + 1 FROM t")
                self.assertEqual(other.fetchall(), [(2,)])
                with self.subTest(name, depth=depth):
                    self.assertIn(running.result(), ([(1,)], *(REFUSALS if depth > 10 else ())))
        self.assert_peak_memory_below(800)

    def test_random_nestings_are_answered_or_refused_under_a_cap_on_memory(self):
        self.serve("--query-memory-mb=64", "--statement-timeout=60s")
        resource.prlimit(self.server.process.pid, resource.RLIMIT_DATA, (3 << 30, 3 << 30))
        seed = int(os.environ.get("VARVE_TEST_SEED", random.randrange(2**32)))
        rng = random.Random(seed)
        for _ in range(int(os.environ.get("VARVE_TEST_NESTINGS", 100))):
            wrappers, text = rng.sample(WRAPPERS, rng.randint(1, 4)), "a"
            for _ in range(rng.choice([3, 12, 25, 40, 80, 400])):
                text = rng.choice(wrappers).replace("@", text)
            text = rng.choice(FRAMES).replace("@", text)
            self.assertIn(self.sql(text), ([(1,)], "0A000", *REFUSALS), f"seed {seed}: {text}")
        self.assert_peak_memory_below(800)

    def test_deep_statements_within_the_limits_are_answered(self):
        self.serve()
        depths = {"constant additions": 900, "additions": 900, "scalar subqueries": 40, "UNION ALL": 3000, "joins": 40}
        depths |= dict.fromkeys(("nullif", "replace", "round", "substring", "BETWEEN", "ANY", "CASE subjects"), 40)
        for name, depth in depths.items():
            with self.subTest(name):
                self.assertEqual(self.sql(RECURSIVE[name](depth)), [(1,)])

    def test_long_statements_of_clients_are_answered(self):
        self.serve()
        self.assertEqual(self.sql(f"SELECT a FROM t WHERE a IN ({','.join(map(str, range(1_000_000)))})"), [(1,)])
        self.assertEqual(self.sql("SELECT a FROM t WHERE " + " OR ".join(f"a = {i}" for i in range(20_000))), [(1,)])
        terms = " OR ".join(f"(a + 1 = {i} AND s = 'x')" for i in range(4000))
        self.assertEqual(self.sql(f"SELECT a FROM t WHERE {terms}"), [(1,)])
        rows = ",".join(f"({i}, '{'x' * 400}'::text)" for i in range(50_000))
        self.assertEqual(self.sql(f"INSERT INTO t VALUES {rows}; SELECT count(*) FROM t"), [(50_001,)])

    def test_views_on_views_end_in_a_refusal(self):
        self.serve()
        for name, body in ("v", "SELECT a FROM {0}"), ("w", "SELECT a FROM {0} UNION ALL SELECT a FROM {0}"):
            self.sql(f"CREATE VIEW {name}0 AS SELECT a FROM t")
            results = (self.sql(f"CREATE VIEW {name}{i + 1} AS " + body.format(f"{name}{i}")) for i in range(100))
            self.assertIn(next(filter(None, results)), ("54001", "42P17"))

    def test_short_statements_with_unbounded_work_are_refused(self):
        self.serve()
        for statement, state in [
            ("SELECT rank() OVER w FROM t WINDOW w AS (ORDER BY rank() OVER w)", "54001"),
            ("SELECT json_extract('[]'::json, '$' || repeat('[*]', 100000))", "54001"),
            ("FROM t SELECT '[]'::json::variant", "42501"),
            ("FROM t SELECT {'j': '1', 'v': '[]'::json}::struct(j json, v variant)", "42501"),
            (f"SELECT {'ROW(' * 100_000}1{')' * 100_000}", "54001"),
            ("SELECT $2000000000 + 1", "42P02"),
            ("SELECT 'x'::char(2000000000)", "22023"),
            ("SELECT n * n FROM (SELECT repeat('9', 100000)::numeric n) q", "54001"),
            ("SELECT levenshtein(repeat('x', 1000000), repeat('y', 1000000))", "54001"),
            ("SELECT (repeat('{', 100000) || repeat('}', 100000))::int[]", "54000"),
            ("FROM t SELECT repeat(s, 100) GLOB repeat('*?', 50) || 'y'", "54001"),
        ]:
            with self.subTest(statement[:80]):
                self.assertEqual(self.sql(statement), state)

    def test_huge_values_are_refused(self):
        self.serve("--query-memory-mb=64")
        for statement in HUGE_VALUES:
            with self.subTest(statement):
                self.assertEqual(self.sql(statement), "53200")
        self.assertEqual(self.sql("SELECT length(repeat(s, 10000000)) FROM t"), [(10_000_000,)])
        self.assert_peak_memory_below(600)

    def test_the_timeout_ends_endless_statements(self):
        self.serve()
        with self.server.cursor() as cursor:
            cursor.execute("SET statement_timeout = 200")
            for statement in ENDLESS:
                with self.subTest(statement), self.assertRaises(QueryCanceled):
                    cursor.execute(statement)

    def test_like_agrees_with_regular_expressions(self):
        self.serve()
        regex = {"%": ".*", "_": ".", "a": "a", "é": "é", "\\%": "%"}
        patterns = {"".join(parts): "".join(map(regex.get, parts))
                    for length in range(5) for parts in itertools.product(regex, repeat=length)}
        texts = ["".join(parts) for length in range(5) for parts in itertools.product("aé%", repeat=length)]
        with self.server.cursor() as cursor:
            cursor.execute("SELECT s, p FROM unnest(%s) s, unnest(%s) p WHERE s LIKE p", (texts, list(patterns)))
            self.assertEqual(set(cursor), {(s, p) for p in patterns for s in texts if re.fullmatch(patterns[p], s)})

    def test_long_operands_give_the_results_of_short_ones(self):
        self.serve()
        self.sql("INSERT INTO t VALUES (2, 'xy'), (3, ''), (4, NULL)")
        expressions = ["nullif(@, 'x')", "nullif(@, (SELECT 'x'))", "replace(@, 'x', s)", "@ BETWEEN 'a' AND s",
                       "regexp_match(@, '(x)(y)')", "CASE @ WHEN 'x' THEN 1 WHEN '' THEN 2 END",
                       "@ = ANY ('{x,NULL}')", "round(length(@) + 0.5::float8)", "ascii(@)", "substring(@ FROM 'y')"]
        frames = ["SELECT # FROM t ORDER BY a", "SELECT #, count(*) FROM t GROUP BY 1 ORDER BY 1",
                  "SELECT # FROM t GROUP BY s ORDER BY s", "SELECT (SELECT #) FROM t ORDER BY a"]
        for expression, frame in itertools.product(expressions, frames):
            with self.subTest(expression, frame=frame):
                short, long = (self.sql(frame.replace("#", expression).replace("@", f"rtrim(s, '{'z' * length}')"))
                               for length in (1, 3000))
                self.assertEqual(long, short)

    def test_the_state_of_duckdb_is_out_of_reach(self):
        self.serve()
        for statement in [
            "FROM enable_logging()", "FROM duckdb_logs()", "FROM duckdb_logs", 'FROM system.main."DuckDB_Logs"',
            "FROM 'duckdb_logs'", "FROM duckdb_logs_parsed('QueryLog')", "FROM duckdb_settings()", "FROM pg_settings",
            "FROM information_schema.schemata", "FROM duckdb_memory()", "FROM pragma_database_size()",
            "FROM query('FROM duckdb_logs')", "FROM query('FROM duckdb' || '_logs')", "FROM query_table(duckdb_logs)",
            "FROM query_table(['duckdb_logs'])", "FROM histogram(duckdb_logs, message)", "SUMMARIZE duckdb_logs",
            "FROM (SHOW ALL TABLES)", "DESCRIBE FROM enable_logging()", "FROM t SELECT current_setting('threads')",
            "FROM t SELECT ('threads').current_setting()", "FROM range(current_setting('threads'))",
            "FROM t SELECT json_serialize_plan('FROM enable_logging()')", "FROM varve_scan(1, 0)",
            "WITH w AS (FROM duckdb_logs()) FROM w", "FROM t SELECT system.json_structure('1')",
        ]:
            with self.subTest(statement):
                self.assertEqual(self.sql(statement), "42501")
        for statement in "PRAGMA enable_profiling", "FROM t; CALL enable_logging()", "CREATE MACRO m() AS 1":
            self.assertEqual(self.sql(statement), "42601", statement)
        for call in "write_log('x')", "current_query_id()", "* FROM duckdb_settings()", '"pi"""()':
            self.assertEqual(self.sql(f"SELECT {call}"), "42883", call)

    def test_harmless_functions_of_duckdb_work(self):
        self.serve()
        for statement in [
            "SELECT levenshtein(s, 'y') FROM t", "FROM t SELECT list_sum([x FOR x IN [a]])", "FROM range(1, 2)",
            "FROM query('SELECT a FROM t')", "FROM query_table('t') SELECT a", "SELECT * EXCLUDE (s) FROM t",
            "FROM (SUMMARIZE t) SELECT max(count)", "FROM (DESCRIBE t) SELECT count(*) - 1", "FROM t SELECT median(a)",
            "FROM t SELECT s GLOB '*x*'", "FROM t SELECT json_merge_patch('{}', '{\"k\":1}')->>'k' = '1'",
            "FROM t SELECT unnest([a])", "FROM t SELECT s LIKE 'x%' ESCAPE '!'",
        ]:
            with self.subTest(statement):
                self.assertEqual(self.sql(statement), [(1,)])


if __name__ == "__main__":
    unittest.main()
