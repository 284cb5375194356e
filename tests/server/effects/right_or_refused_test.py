"""Expressions give PostgreSQL's text or error, and the rare forms are refused with 0A000."""

import decimal
import itertools
import random

import psycopg2.extensions

from tests.server.effects.fixture import ComparedTest

AS_TEXT = psycopg2.extensions.new_type(tuple(psycopg2.extensions.string_types), "TEXT", lambda value, _: value)
TIMES = ["2026-03-29 02:30:15.25", "2000-12-31 23:59:59.999999", "0001-01-01", "0044-03-15 (BC) 10:00:00",
         "0101-06-01 BC", "1969-12-31 23:59:59.5", "infinity", "-infinity"]
UNITS = "microseconds milliseconds second minute hour day week month quarter year decade century millennium".split()
DOCUMENT = """'{"a": {"b":[1, "two", null, {"c": 1.50}]}, "": 5, "a/b": 6, "$.a": 7, "0": "\\u00e9\\n"}'"""


class RightOrRefusedTest(ComparedTest):
    def setUp(self):
        super().setUp()
        self.peer = self.connect(self.postgres)
        for session in (self.sql, self.peer):
            psycopg2.extensions.register_type(AS_TEXT, session.connection)

    def agree(self, *statements):
        """Returns how many both servers answered."""
        answered = 0
        for statement in statements:
            ours, theirs = self.sql(statement), self.peer(statement)
            with self.subTest(statement):
                self.assertEqual(ours, theirs, self.sql.error if isinstance(ours, str) else "")
            answered += isinstance(ours, list)
        return answered

    def refuse_as_version_15(self, statement, sqlstate):
        """For what later versions of PostgreSQL answer, or refuse with another code."""
        self.assertEqual(self.sql(statement), sqlstate, statement)
        if self.peer.connection.server_version < 160000:
            self.agree(statement)

    def test_a_column_has_its_type_or_a_notice_or_is_refused(self):
        types = [name for name, in self.sql("SELECT format_type(oid, NULL) FROM pg_type"
                                            " WHERE typtype = 'b' AND typelem = 0")]
        accepted = 0
        notices = self.sql.connection.notices
        for declared in *types, "integer[]", "interval day", "interval day to second(1)", "numeric(50,2)":
            with self.subTest(declared):
                notices.clear()
                if self.sql(f"CREATE TABLE typed (c {declared})") in ("42704", "0A000"):
                    continue
                accepted += 1
                [(same,)] = self.sql(f"SELECT atttypid = '{declared}'::regtype FROM pg_attribute"
                                     " WHERE attrelid = 'typed'::regclass AND attname = 'c'")
                self.assertEqual(same, "f" if any("is a varchar" in notice for notice in notices) else "t")
                self.sql("DROP TABLE typed")
        self.assertGreater(accepted, 30)

    def select(self, expressions):
        """They are separated by line breaks or semicolons, unless they come as a list."""
        if isinstance(expressions, str):
            expressions = expressions.strip().replace("\n", ";").split(";")
        self.assertGreater(self.agree(*(f"SELECT {expression}" for expression in expressions)), 0)

    def test_a_list_of_another_type_is_compared_as_its_items_are(self):
        families = (["0.1", "0.1::real", "0.1::float8", "16777217", "16777217::bigint", "16777216::real"],
                    ["'a '::text", "'a '::varchar", "'a'::char(3)", "'a'::text", "'a '::name"],
                    ["date '2020-01-01'", "timestamp '2020-01-01 00:00:01'", "timestamptz '2020-01-01'"])
        forms = ("x IN ({0}), x IN ({0}, {0}), x NOT IN ({0}, NULL), x IN (y, y), x IN (y, {0}, {0}), "
                 "x = ANY(ARRAY[{0}]), x <> ALL(ARRAY[y, y]), x > ANY(ARRAY[y]), x IN (SELECT {0}), "
                 "x > ALL(SELECT {0}), (x, 1) IN (SELECT {0}, 1), (x, 1) IN ((y, 1)), x = y, "
                 "CASE x WHEN y THEN 1 END, nullif(x, y) IS NULL")
        for family in families:
            self.select([f"{forms.format(b)} FROM (SELECT {a} AS x, {b} AS y) t"
                         for a, b in itertools.product(family, repeat=2)])

    def test_intervals(self):
        literals = ["'3' day", "'1' year to month", "'1 2:03' minute to second", "'1 2:03:04.567' day to second(2)",
                    "'-2 +03:00'", "'-2 03:00'", "'2 -03:00'", "'1 2:03:04' day to hour", "'34 years 5 mons -3 days'"]
        self.select([f"{prefix}interval {literal}{suffix}" for literal in literals
                     for prefix, suffix in (("", ""), ("extract(epoch FROM ", ")"), ("(", ")::text || ''"))])
        self.agree("CREATE TABLE t (n serial, v interval, w interval hour)",
                   *(f"INSERT INTO t (v) VALUES (interval {literal})" for literal in literals),
                   "SELECT v FROM t ORDER BY n", "SELECT n FROM t WHERE v = interval '3' day",
                   "SELECT justify_days(interval '2147483647 months 30 days')")

    def test_expressions_keep_their_meaning_wherever_they_are_stored(self):
        operations = ["{} OR false", "NOT {}", "{} AND NULL", "{} IS NULL", "{} IS NOT TRUE", "{} IN (false)",
                      "{} IS DISTINCT FROM true", "false = {}", "{} BETWEEN false AND false"]
        expressions = [outer.format(f"({inner.format('true')})")
                       for outer, inner in itertools.product(operations, repeat=2)]
        expressions += ["(timestamptz '2026-01-01 23:00+00' AT TIME ZONE 'Asia/Tokyo')::date = '2026-01-02'",
                        "-(1 + 2) = 1", "(1 + 2)::text = '3'", "('a' || 'b') LIKE ('a' || '%') IS TRUE"]
        for n, expression in enumerate(expressions):
            self.assertEqual(self.agree(
                f"PREPARE p{n} AS SELECT {expression}; EXECUTE p{n}",
                f"CREATE TABLE t{n} (i int, b bool DEFAULT ({expression})); INSERT INTO t{n} VALUES (1); TABLE t{n}",
                f"CREATE RECURSIVE VIEW v{n} (b) AS SELECT {expression} -- as\n; TABLE v{n}"), 3)

    def test_a_rollback_closes_the_cursors_of_its_savepoint(self):
        self.same("""CREATE TABLE z (i int) | INSERT INTO z VALUES (1), (2) | BEGIN
            DECLARE kept CURSOR FOR TABLE z | DECLARE reused CURSOR FOR TABLE z | SAVEPOINT s | FETCH kept
            INSERT INTO z VALUES (7) | CLOSE reused | DECLARE reused CURSOR FOR TABLE z
            SAVEPOINT t | DECLARE held CURSOR WITH HOLD FOR TABLE z | RELEASE t | ROLLBACK TO s
            SELECT name FROM pg_cursors | FETCH ALL reused | ROLLBACK TO s | FETCH ALL kept | COMMIT | FETCH held""")

    def test_parts_of_times(self):
        for zone in ("UTC", "Europe/Berlin"):
            self.agree(f"SET TimeZone = '{zone}'")
            for kind, time in itertools.product(("timestamp", "timestamptz"), TIMES):
                value = f"{kind} '{time}'"
                self.select([", ".join(f"date_trunc('{unit}', {value})" for unit in UNITS),
                             ", ".join(f"extract({unit} FROM {value}), date_part('{unit}', {value})"
                                       for unit in (*UNITS, "isoyear", "dow", "isodow", "doy", "epoch")),
                             ", ".join(f"{value} {op} interval '{step}'" for op in "+-"
                                       for step in ("1 mon -1 sec", "-1 day 3 hours", "11 mons 1 day")),
                             f"to_json({value}), to_json(ARRAY[{value}])"])
                difference = f"SELECT {value} - {kind} '2026-01-01'"
                if "infinity" in time:
                    self.refuse_as_version_15(difference, "22008")
                else:
                    self.agree(difference)
        self.select("""date '0044-03-15 (BC)'; extract(year FROM date '2020-08-11 BC'); extract(day FROM time '1:02')
            make_date(-44, 3, 15); make_date(0, 3, 15); make_timestamp(-44, 3, 15, 1, 2, 3); date_trunc('x', now())
            extract(timezone_hour FROM timestamptz '2026-07-01'); extract(epoch FROM date '1969-01-01')
            date_part(u, date '2026-07-01') FROM (VALUES ('Years'), ('mon')) AS v(u)""")

    def test_time_formats(self):
        words = ("HH24 HH12 MI SS SSSS MS US FF2 Y,YYY YYYY YY IYYY IW IDDD ID MONTH Month mon MM Day DY DDD DD D WW W "
                 'CC J Q A.M. pm b.c. AD RM rm TZ tz OF TZH TZM "at" "\\"" \\" Mi').split()
        rng = random.Random(1)
        self.agree("SET TimeZone = 'Europe/Berlin'")
        for _ in range(200):
            pattern = " ".join(rng.choice(["", "", "FM"]) + word + rng.choice(["", "", "", "th"]) * (word in "DD YY Q")
                               for word in rng.sample(words, 4))
            self.select([f"to_char({rng.choice(['timestamp', 'timestamptz'])} '{rng.choice(TIMES)}', '{pattern}')"])
        self.select("""to_timestamp('2026-03-01T08:00:00.126', 'YYYY-MM-DD"T"HH24:MI:SS.FF2')
            to_timestamp('2026-03-01 15:00', 'YYYY-MM-DD HH:MI'); to_timestamp('2026-03-01 12:30', 'YYYY-MM-DD HH:MI')
            to_date('20260301', 'YYYYMMDD'); to_date('12026-03-01', 'YYYY-MM-DD'); to_char(now(), '')""")

    def test_number_formats(self):
        rng = random.Random(1)
        for _ in range(400):
            digits = rng.choice(["9", "999", "9,999", "099", "990", "9G999G990"])
            digits += rng.choice(["", "", ".9", "D99", ".00", ".909"])
            signed = rng.choice(["{}", "{}", "S{}", "{}S", "MI{}", "{}MI", "SG{}", "{}PR", "{}th", "L{}", '{}" B"'])
            number = rng.choice(["0", "0.5", "1", "21", "112", "12.345", "99.999", "1234.5", "1234567", "0.04"])
            pattern = rng.choice(["", "FM"]) + signed.format(digits)
            self.select([f"to_char({rng.choice(['', '-'])}{number}, '{pattern}')"])
        self.select("to_number('<12.5>', '99.9PR'); to_number('12,454.8-', '99G999D9S'); to_char(1, 'MI9')")

    def test_numbers(self):
        self.select("""div(99999999999999999999999, 10000000000000000000000); div(-7.5, 2); div(1, 0); to_hex(-1)
            @ -1.1::float4; power(0::float8, -1); power(-2::float8, 0.5); exp(1000::float8); 2 ^ 10
            var_pop(x) FROM (VALUES ('inf'::float8), (1)) AS v(x); substr('abc', 2, -1)""")

    def test_a_numeric_becomes_the_nearest_float(self):
        rng = random.Random(1)
        for text in "0.9369999999999999", *(repr(rng.uniform(-1, 1)) for _ in range(50)):
            self.agree(f"SELECT upper(x), x::float8 = {text}, x::float4 = ({text})::float4, ({text} + n)::float8"
                       f" FROM (VALUES ('{text}', 0)) AS v(x, n)")

    def test_numerics_have_all_their_digits(self):
        rng = random.Random(1)

        def number():
            if rng.random() < 0.15:
                return f"'{rng.choice('0 1 1.0 10 0.1 100 0.5 0.9 1.1 -1 -2 NaN inf -inf'.split())}'::numeric"
            whole, fraction = (str(rng.getrandbits(rng.choice(bits))) for bits in ([1, 4, 16, 80], [4, 16, 70]))
            return f"({rng.choice(['', '', '-'])}{whole}.{'0' * rng.choice([0, 0, 3, 12])}{fraction})"

        forms = ["{} / {}", "{} % {}", "{} * {}", "div({}, {})", "sqrt({})", "round({0}, {2})", "trunc({0}, {2})",
                 "floor({0}), ceil({0}), sign({0}), abs({0}), -{0}", "exp({})", "ln({})", "log({})", "log({}, {})",
                 "{0} ^ ({2} + 0.3)"]
        powers = ["100 ^ 0.5", "0.05 ^ 9", "10.0 ^ 2147483647", "10.0 ^ -2147483648", "1.000000000123 ^ -2147483648"]

        def draw(choices):
            return rng.choice(choices).format(number(), number(), rng.randint(-9, 20))

        self.select([draw(forms) for _ in range(520)])
        self.select("log(2, 8); exp(-10000.0); pg_typeof(power(2, 3)), pg_typeof(2 ^ 0.5), pg_typeof(ln(2))")
        for power in powers + [draw(["power({}, {})", "{0} ^ {2}"]) for _ in range(80)]:
            self.agree_on_power(f"SELECT {power}")

    def agree_on_power(self, statement):
        """PostgreSQL 16 changed the scale of a whole power. Against it, the digits that both servers give count."""
        answers = [self.sql(statement), self.peer(statement)]
        if self.peer.connection.server_version < 160000 or answers[0] == answers[1] or str in map(type, answers):
            self.assertEqual(*answers, statement)
            return
        ours, theirs = (decimal.Decimal(rows[0][0]) for rows in answers)
        last_digit = decimal.Decimal(1).scaleb(max(ours.as_tuple().exponent, theirs.as_tuple().exponent))
        self.assertLessEqual(abs(ours - theirs), last_digit, statement)

    def test_equal_values_that_are_written_differently(self):
        self.agree("CREATE TABLE n (i int, x numeric, v interval, t text)",
                   "INSERT INTO n VALUES (1, 1.0, '1 day', 'a'), (2, 1.00, '24 hours', 'a'), (3, 2, '2 days', 'b'), "
                   "(4, NULL, NULL, NULL)")
        self.select("""x::float8, count(*), grouping(x) FROM n GROUP BY ROLLUP (x) ORDER BY 3, 1
            x::float8, extract(epoch FROM v), t, count(*) FROM n GROUP BY CUBE (x, v, t) ORDER BY 1, 2, 3, 4
            (x + i)::float8, x::float8, count(*) FROM n GROUP BY x, x + i ORDER BY 1
            (x + 1)::float8, count(*) FROM n GROUP BY x, x + 1 ORDER BY 1
            x::text, count(*), grouping(x::text, x) FROM n GROUP BY ROLLUP (x::text, x) ORDER BY 1, 3
            count(*) FROM (SELECT (SELECT x FROM n m WHERE m.i = n.i) FROM n GROUP BY 1) AS q
            count(DISTINCT (x, t)), count(DISTINCT ROW(v)) FROM n; count(DISTINCT a) FROM (SELECT x, v FROM n) AS a
            count(*) FROM (SELECT x, v FROM n) AS a JOIN (SELECT x, v FROM n) AS b ON a = b
            count(DISTINCT r) FROM (SELECT ROW(i, t) AS r FROM n) AS s
            (x, v) IS DISTINCT FROM (1, interval '1 day') FROM n ORDER BY i
            * FROM (WITH RECURSIVE r(x) AS (SELECT 1.0 UNION SELECT x + 1 FROM r WHERE x < 3) TABLE r) AS s""")
        for statement in ("WITH RECURSIVE r(x) AS (SELECT 1.0 UNION SELECT n.x FROM r, n) TABLE r",
                          "SELECT count(DISTINCT r) FROM (SELECT ROW(x, t) AS r FROM n) AS s"):
            self.assertEqual(self.sql(statement), "0A000", statement)

    def test_rows_with_nulls(self):
        self.agree("CREATE TABLE a (i int, t text)",
                   """INSERT INTO a VALUES (1, NULL), (2, 'x"y,'), (3, ''), (NULL, NULL)""")
        self.select("""a IS NULL, a IS NOT NULL, (i, t) IS NULL, ROW(ROW(i)) IS NULL, (t, ROW(t)) FROM a ORDER BY i
            r IS NULL, r IS NOT NULL FROM (SELECT i, (i, t) AS r FROM a) AS s ORDER BY i
            b, b IS NULL, row_to_json(b) FROM a LEFT JOIN a b ON b.i = a.i + 1 ORDER BY a.i
            count(b), count(DISTINCT b), count(a) FROM a FULL JOIN (SELECT i / 2.0 AS m FROM a) AS b ON a.i = b.m
            (t, max(i)) NOT IN (SELECT 'x'::text, NULL::int), (t, max(i)) IN (SELECT '', 3) FROM a GROUP BY t ORDER BY t
            t FROM a GROUP BY t HAVING (t, max(i)) NOT IN (SELECT t, i FROM a WHERE i = 3) ORDER BY 1""")

    def test_series_follow_the_clocks_of_the_session(self):
        self.agree("SET TimeZone = 'Europe/Berlin'")
        self.select([f"generate_series(timestamptz '{first}', '{last}', '{step}')" for first, last, step in (
            ("2026-03-27 02:30", "2026-04-01", "1 day"), ("2026-10-25 00:30", "2026-10-25 04:00", "1 hour"),
            ("2026-10-31", "2026-01-01", "-1 month"), ("2026-10-31", "2026-01-01", "1 month"),
            ("2026-10-24", "2026-10-27", "1 day 1 hour"), ("2026-10-24", "2026-10-27", "0"))])
        self.select("current_timestamp(0) = now()::timestamptz(0), localtimestamp(2) = now()::timestamp(2)")

    def test_edges_of_words(self):
        rng = random.Random(1)
        parts = [r"\m", r"\M", r"\m", r"\M", "a", "b", " ", ".", r"\w+", "[ab]", "[^a]", "b?", "(a|b )", "(?:a|bb)*",
                 r"(\Mb| )+", "|", "[[:<:]]", "[[:>:]]"]
        answered = 0
        for _ in range(600):
            pattern = "".join(rng.choices(parts, k=rng.randint(1, 4)))
            statement = f"SELECT t ~ '{pattern}' FROM unnest('{{a,ab,a b,b a.,\" a \",bb ab}}'::text[]) AS t"
            if self.sql(statement) != "0A000":
                answered += self.agree(statement) * (r"\m" in pattern or r"\M" in pattern)
        self.assertGreater(answered, 30)
        self.select(r"""'a bar' ~ '\m(foo|ba[rz])s?\M'; 'a\m' ~ 'a\\m'; 'a b' ~ '(?i)\m(?:A|B)\M'; 'é.' ~ '***=é.'""")
        self.assertEqual(self.sql(r"SELECT 'foo bar' ~ 'o\m'"), "0A000")

    def test_arrays(self):
        arrays = ["NULL::int[]", "'{}'::int[]", "'{5,5}'::int[]", "'{4,NULL}'::int[]", "ARRAY[5, NULL]", "ARRAY[4, 6]"]
        self.select([", ".join(f"{left} {op} {word} ({array})" for op in ("=", "<>", "<") for word in ("ANY", "ALL"))
                     for left in ("5", "NULL::int", "5.0") for array in arrays])
        self.select([f"{a} @> {b}, {a} && {b}" for a in arrays for b in arrays])
        self.select(r"""'ab' LIKE ALL ('{a%,NULL}'); 'ab' LIKE ANY ('{}'::text[]); 1.0 = ANY ('{1.00}'::numeric[])
            array_remove(ARRAY[1.0, 2.1], 1); array_position('{10.0,9}'::numeric[], 9.0); array_remove('{a,b}', 'a')
            min(a), max(a) FROM (VALUES ('{10}'::int[]), ('{9,1}'), ('{9}'), ('{}')) AS v(a)
            a FROM (VALUES ('{10}'::numeric[]), ('{9.5}'), ('{9.25}')) AS v(a) ORDER BY a
            unnest($${it's,[a,b],"c\"d\\","NULL",NULL,"",(e}$$::text[])
            array_length(a, 2), array_upper(a, 1), cardinality(a) FROM (VALUES ('{{a,b},{c,d}}'::text[])) AS v(a)""")

    def test_json(self):
        steps = ["-> 'a'", "-> ''", "->> 'a/b'", "->> '$.a'", "->> '0'", "-> 0", "-> 'a' -> 'b' -> -1", "#> '{}'",
                 "#> '{a,b,3}'", "#>> '{a,b,2}'", "#>> '{a,b,-3}'", "#> ARRAY['a', NULL]", "#>> '{a,b,x}'"]
        values = ["1.50", "'NaN'::float8", "'-Infinity'::numeric", "true", "NULL::int", "'a\"b'::text",
                  "ARRAY[1, NULL]", "'{{a,b},{c,d}}'::text[]", "date '2026-03-01'", "interval '1 day'",
                  """'{"b":1,"a":[2,3]}'::json"""]
        for kind in ("json", "jsonb"):
            self.select([f"{DOCUMENT}::{kind} {step}" for step in steps])
            self.select([call.format(kind, value) for value in values for call in (
                "to_{}({})", "{}_build_array({}, 1)", "{}_build_object('key', {}, 'a', 2)",
                "{0}_typeof(to_{0}({1}))", "{0}_array_length(to_{0}({1}))", "{}_agg({})")])
            self.select([f"{kind}_build_object({key}, 1)" for key in values if key != "NULL::int"])
            self.refuse_as_version_15(f"SELECT {kind}_build_object(NULL::int, 1)", "22023")
            self.select(f"""{kind}_build_object('a'); {kind}_extract_path_text({DOCUMENT}, 'a', 'b')
                to_{kind}(v) FROM (VALUES (1, 'x')) AS v("long ""name", b); {kind}_agg(v) FROM (VALUES (1), (2)) v""")
        parts = ["""'{"b": 1, "aa": 2}'""", """'{"b": 3}'""", "'[1]'", "'[]'", "'{}'", "'null'"]
        self.select([f"{left}::jsonb || {right}" for left in parts for right in parts])

    def test_regular_expressions(self):
        patterns = ["a|ab|abc", "b*", r"\s*", "(a)(x)?(b)", "^.", ".$", "(.*?)([0-9]+)", r"(\d+)=(.*?)c", "[^a]+", "é?",
                    "(?:(.*?)([0-9]+)(.*)){1,1}", "[]a]"]
        calls = ["regexp_match({}, {})", "regexp_matches({}, {}, 'g')", "regexp_matches({}, {}, 'gni')",
                 "regexp_count({}, {})", "regexp_count({}, {}, 3, 'n')", "regexp_instr({}, {}, 1, 2, 1)",
                 "regexp_substr({}, {}, 2, 1, '', 1)", "substring({} FROM {})", "regexp_split_to_array({}, {})",
                 "regexp_split_to_table({}, {})", r"regexp_replace({}, {}, '<\1\&\\>', 'g')",
                 "regexp_replace({}, {}, '#', 2, 2)", "regexp_like({}, {}, 'n')"]
        for text in ("''", r"E'abc é123=abcc\nAb ]'"):
            self.select([call.format(text, f"'{pattern}'") for pattern in patterns for call in calls])
        self.select("""regexp_match('a', 'a', 'g'); regexp_count('a', 'a', 0); regexp_match('a', '(')
            regexp_sum('a', 'a')
            regexp_replace('a.b', p, '') FROM (VALUES ('a'), ('[.]')) AS v(p); regexp_like('a', 'a', 'z')""")

    def test_on_conflict_changes_a_row_once(self):
        upsert = "INSERT INTO t VALUES {} ON CONFLICT (k) DO UPDATE SET v = excluded.v".format
        for definition in ("k int PRIMARY KEY, v int", "k int UNIQUE, v int"):
            self.agree(f"CREATE TABLE t ({definition})", upsert("(1, 1), (1, 2)"), upsert("(1, 1), (2, 1)"),
                       upsert("(1, 3), (1, 4)"), f"BEGIN; {upsert('(3, 1)')}; {upsert('(3, 2), (1, 1)')}; COMMIT",
                       "INSERT INTO t VALUES (4, 1), (4, 2) ON CONFLICT DO NOTHING", "SELECT * FROM t ORDER BY k",
                       "DROP TABLE t")

    def test_types_and_sequences(self):
        self.agree("SELECT * FROM (VALUES ('abc'::varchar(3)), ('0123456789')) AS v",
                   r"""SELECT '\000'::"char"::text""",
                   "CREATE TABLE t (n int GENERATED ALWAYS AS IDENTITY, a name)", f"SELECT '{'x' * 70}'::name",
                   "INSERT INTO t VALUES (DEFAULT, 'a'), (5, 'b')", f"INSERT INTO t (a) VALUES ('{'x' * 70}')",
                   f"SELECT n FROM t WHERE a = '{'x' * 64}'", "SELECT row_to_json(r) FROM t AS r(x, y)",
                   "SELECT setval('t_n_seq', 99)", "SELECT lastval()")

    def test_generic_functions_of_duckdb_have_their_arguments_types(self):
        for call, expected in [("array_distinct(ARRAY[1, NULL])", "{1}"), ("list_reverse(ARRAY['a', 'b'])", "{b,a}"),
                               ("list_extract(ARRAY[date '2026-01-02'], 1)", "2026-01-02"),
                               ("list_aggregate(ARRAY['b', 'a'], 'min')", "a"),
                               ("list_aggregate(ARRAY[2, 1], 'min')", "1")]:
            with self.subTest(call):
                self.assertEqual(self.sql(f"SELECT {call}"), [(expected,)])

    def test_rare_forms_are_refused(self):
        self.agree("CREATE TABLE t (a int, b int)", "INSERT INTO t VALUES (1, 2)")
        for statement in (
                "INSERT INTO t VALUES (generate_series(2, 3))", "SELECT to_char(1, '9.9EEEE')",
                "SELECT to_char(1, 'RN')",
                "SELECT to_number('123,000', '999G')", "SELECT json_object('{a}', '{1}')", "SELECT to_json(ROW(1, 2))",
                "SELECT unnest('{{a},{b}}'::text[])", "SELECT ('[0:1]={a,b}'::text[])[1]",
                "SELECT regexp_match('ll', '(l*){1,1}?(.*)')", "SELECT regexp_match('a', 'a b', 'x')",
                "SELECT greatest(ROW(9), ROW(10))", "SELECT ARRAY[ROW(a)] FROM t ORDER BY 1",
                "SELECT 1 AS x, a FROM t GROUP BY GROUPING SETS (1, 2)",
                "SELECT a AS x, a AS y FROM t GROUP BY x, ROLLUP (y)",
                "SELECT DISTINCT ON (a) a, generate_series(1, 3) FROM t ORDER BY a",
                "SELECT (SELECT max((SELECT i.b FROM t i WHERE i.a = o.a))) FROM t o"):
            self.assertEqual(self.sql(statement), "0A000", statement)
            self.assertIsInstance(self.peer(statement), list, statement)
