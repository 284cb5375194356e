"""No call of a function or aggregate ends the server, whatever it gets and in whichever format its result is sent.

The names come from the server's sources. Each function gets each value alone, and seeded pairs and triples. A run
tries one in VARVE_CALL_STEP of these calls (default 12), a different part for each VARVE_TEST_SEED; 1 tries all.
"""

import os
import random
import re
import unittest

import psycopg
from psycopg.pq import ConnStatus, ExecStatus, Format

from tests.admin.fixture import ROOT
from tests.client.harness import Server

STEP = int(os.environ.get("VARVE_CALL_STEP", "12"))
SEED = int(os.environ.get("VARVE_TEST_SEED", random.randrange(10**9)))
TUPLES = 30  # of each length, for each function and grammar

POSTGRES_VALUES = [
    "NULL", "NULL::int", "NULL::text[]", "true", "2::smallint", "-2147483648", "9223372036854775807", "1.50",
    "'NaN'::numeric", "1e300::float8", "'-inf'::float4", "'day'", "''::text", "'é(a'::varchar(5)", "'a'::char(3)",
    "'a'::name", "'a'::\"char\"", r"'\x00ff'::bytea", "date '0044-03-15 BC'", "date '5874897-12-31'", "time '24:00'",
    "timetz '1:02+03'", "timestamp 'infinity'", "timestamptz '294000-01-01'", "interval '-178000000 years 1 us'",
    "gen_random_uuid()", "'{\"a\": [1]}'::json", "'[[1]]'::jsonb", "'10.0.0.1/8'::inet", "1::oid",
    "'pg_class'::regclass", "'1 2'::int2vector", "ARRAY[1, NULL]", "ARRAY['a']", "'{}'::numeric[]",
    "'{{1},{2}}'::int[]", "ARRAY[ARRAY[1]]", "ARRAY[now()]", "ROW(1, NULL)", "ROW(ROW('a'), ARRAY[1])", "ARRAY[ROW(1)]"]
DUCKDB_VALUES = [
    "NULL", "true", "2::utinyint", "-3", "18446744073709551615::ubigint", "170141183460469231731687303715884105727",
    "1::uhugeint", "1::bignum", "1.50", "'nan'::float", "1e300", "'day'", "''", r"'\x00\xff'::blob", "'101'::bit",
    "date '0044-03-15 (BC)'", "time '24:00'", "'1:02:03'::time_ns", "timetz '1:02+03'", "timestamp 'infinity'",
    "'2026-01-01'::timestamp_ns", "'2026-01-01'::timestamp_s", "now()", "interval 1 month", "uuid()", "'[[1]]'::json",
    "'a'::enum('a', 'b')", "'POINT(1 2)'::geometry", "[]", "[NULL]", "[1, NULL]", "['a']", "[[1], NULL, []]",
    "[[['a']]]", "[1.5, 2]::float[2]", "[[1], [2]]::int[1][2]", "{'a': 1, 'b': NULL}", "{'a': {'b': [1]}}",
    "[{'a': 1}, NULL]", "row(1, 'a')", "map {'a': [1]}", "union_value(a := 1)", "NULL::int[][]", "NULL::struct(a int)"]
# These would wait or run for as long as their argument says.
WAITING = re.compile("sleep|pg_(terminate|cancel)_backend|advisory")


def listed_functions():
    """DuckDB's that are allowed; and those of the translator and of pg_catalog."""
    general = ROOT / "sql/general"
    lists = re.findall(r'R"\((.*?)\)"', (general / "allowed_functions.cc").read_text(), re.DOTALL)
    allowed = {name for words in lists for name in words.split()}
    own = {name for path in (*general.glob("*.cc"), *(ROOT / "sql/tables/system").glob("*functions.cc"))
           for name in re.findall(r'(?:\{|name == )"([a-z_][a-z_0-9]*)"', path.read_text())}
    return [{name for name in names if not WAITING.search(name)} for names in (allowed, allowed | own)]


def calls(names, values, rng):
    for name in sorted(names):
        arguments = ["", *values, *(", ".join(rng.choices(values, k=count)) for count in (2, 3) for _ in range(TUPLES))]
        yield from (f'"{name}"({each})' for each in arguments)
    yield from (value for value in values for _ in range(STEP))


class EveryFunctionTest(unittest.TestCase):
    def run_calls(self, form, names, values):
        print(f"VARVE_TEST_SEED={SEED}")
        self.assertGreater(len(names), 600)
        server = self.enterContext(Server("--statement-timeout=2s", "--query-memory-mb=256"))
        libpq = self.enterContext(psycopg.connect(server.conninfo(), autocommit=True)).pgconn
        answered, internal_errors = 0, []
        for call in list(calls(names, values, random.Random(SEED)))[SEED % STEP::STEP]:
            query = form.format(call).encode()
            result = libpq.exec_(query)
            if b"came back as type" in result.error_message:
                internal_errors.append(query)
            if result.status == ExecStatus.TUPLES_OK:
                answered += 1
                libpq.exec_params(query, [], result_format=Format.BINARY)
            if libpq.status != ConnStatus.OK:
                self.fail(f"{query.decode()}\n{server.log()[-4000:]}")
        self.assertEqual(internal_errors, [])
        self.assertGreater(answered, 3000 // STEP)
        self.assertEqual(server.stop(), 0, server.log()[-4000:])
        self.assertNotRegex(server.log(), "Sanitizer|runtime error")

    def test_in_the_grammar_of_postgres(self):
        self.run_calls("SELECT {}", listed_functions()[1], POSTGRES_VALUES)

    def test_in_the_grammar_of_duckdb(self):
        self.run_calls("FROM range(2) SELECT {}", listed_functions()[0], DUCKDB_VALUES)
