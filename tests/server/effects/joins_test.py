"""Native joins and file pruning give the rows and errors of the general engine and of PostgreSQL."""

import datetime
import io
import itertools
import random
import re
import shutil
import tempfile
import time
import unittest
from collections import Counter
from pathlib import Path

from bench.client import file_lists
from tests.admin.fixture import PASSWORD, ROOT, Server, varve
from tests.server.effects.fixture import Session, postgres

TABLE, FIRST_FILE, FILES, LAST_SNAPSHOT = 100, 1000, 17_000, 93  # a column's statistics fill at least one pack
NULL = r"\N"
DAY = datetime.datetime(2020, 1, 1)
DATE_FORM = "^[0-9]{4}-(0[1-9]|1[0-2])-([0][1-9]|[12][0-9]|3[01])"
TIME_FORM = r" ([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,6})?"
FORMS = {"date": DATE_FORM + "$", "timestamp": f"{DATE_FORM}({TIME_FORM})?$",
         "timestamptz": DATE_FORM + TIME_FORM + "(Z|[+-](0[0-9]|1[0-5])(:[0-5][0-9])?)$"}
ODD_TIMES = ["infinity", "-infinity", "2021-02-30", "2020-02-29", "0000-01-01", "0044-03-15 (BC)", "12000-01-01",
             "2020-01-01 24:00:00", "2020-01-01 10:00:00.1234567", "2020-01-01 10:00:00+05:30", "never"]

# By column id: DuckLake's type, the types that queries cast to, the text of a number, and unusual texts.
COLUMNS = {
    1: ("int64", ["bigint", "integer", "numeric", "double precision"], lambda n: str(n * 10 - 500), []),
    2: ("int16", ["smallint", "bigint", "real"], lambda n: str(n * 7919 % FILES), ["+5", " 7", "007", "-0"]),
    3: ("float64", ["double precision"], lambda n: str(n / 4 - 20), ["nan", "inf", "-inf", "-0.0", "0.1", "1e+20"]),
    4: ("decimal(12,2)", ["decimal(12,2)", "decimal(12,1)"], lambda n: f"{n / 4 - 20:.2f}", ["1.5", "-0.001"]),
    5: ("date", ["date"], lambda n: str((DAY + datetime.timedelta(days=n)).date()), ODD_TIMES),
    6: ("timestamptz", ["timestamptz"], lambda n: f"{DAY + datetime.timedelta(hours=n)}+00", ODD_TIMES),
    7: ("varchar", ["text"], lambda n: f"name-of-row-{n:06}", ["", "é", "name-of-row-"]),
    8: ("int64", ["bigint"], str, []),  # one bound is no number
    9: ("float32", ["real"], lambda n: f"{n / 10:.1f}", ["nan", "inf"]),
    10: ("timestamp", ["timestamp"], lambda n: str(DAY + datetime.timedelta(minutes=n)), ODD_TIMES),
}


def statistics_of(number, rng):
    """Unusual rows are among the first files only, so that later packs can be skipped."""
    for column, (kind, _, text, odd) in COLUMNS.items():
        low, high, count, nan = text(number), text(number + 3), 10, "f" if "float" in kind else NULL
        copies = 1
        if number < 400 and rng.random() < 0.2:
            low, high = (rng.choice([bound, NULL, *odd]) for bound in (low, high))
            count, nan, copies = rng.choice([10, 0, NULL]), rng.choice(["t", "f", NULL]), rng.choice([0, 1, 1, 2])
        if (column, number) == (8, 9001):
            low = "oops"
        for copy in range(copies):
            yield [FIRST_FILE + number, TABLE, column, 9, count, 0, text(5000) if copy else low, high, nan, NULL]


def write_lake(folder):
    """The sample lake with one more table."""
    rng = random.Random(1)
    rows = {"table": [[TABLE, "01a22b99-c198-7bf4-b3b0-000000000000", 4, NULL, 1, "wide", "wide/", "t"]],
            "column": [[column, 4, NULL, TABLE, column, f"c{column}", kind, NULL, NULL, "t", *[NULL] * 3]
                       for column, (kind, *_) in COLUMNS.items()],
            "data_file": [], "delete_file": [], "file_column_stats": [], "file_partition_value": []}
    for number in range(FILES):
        file, begin = FIRST_FILE + number, 10 + number * 70 // FILES
        end = begin + 5 if number % 10 == 0 else NULL
        rows["data_file"].append([file, TABLE, begin, end, NULL, f"{file}.parquet", "t", "parquet", 10, 99, 9,
                                  number * 10, *[NULL] * 4])
        if number % 10 == 4:
            rows["delete_file"].append([file + 100_000, TABLE, begin + 1, NULL, file, f"{file}-delete.parquet", "t",
                                        "parquet", 1, 99, 9, NULL, NULL])
        rows["file_partition_value"].append([file, TABLE, 0, number % 4])
        rows["file_column_stats"] += statistics_of(number, rng)
    shutil.copytree(ROOT / "golden/data/ducklake-small", folder)
    for name, added in rows.items():
        with open(folder / f"ducklake_{name}.csv", "a", encoding="utf-8") as file:
            file.writelines(",".join(value if value == NULL else f'"{value}"' for value in row) + "\n" for row in added)


def visible(prefix, snapshot):
    return (f"{snapshot} >= {prefix}begin_snapshot "
            f"AND ({snapshot} < {prefix}end_snapshot OR {prefix}end_snapshot IS NULL)")


def checked_cast(text, kind, takes_infinity):
    year, month, day = (f"substring({text} FROM {at} FOR {size})::INTEGER" for at, size in ((1, 4), (6, 2), (9, 2)))
    days = (f"CASE WHEN {month} = 2 THEN CASE WHEN mod({year}, 4) = 0 AND (mod({year}, 100) <> 0 OR mod({year}, 400) "
            f"= 0) THEN 29 ELSE 28 END WHEN {month} IN (4, 6, 9, 11) THEN 30 ELSE 31 END")
    infinity = f"WHEN {text} IN ('infinity', '-infinity') THEN {text}::{kind}" if takes_infinity else ""
    return (f"CASE WHEN {text} ~ '{FORMS[kind]}' THEN CASE WHEN {year} > 0 AND {day} <= {days} THEN {text}::{kind} END "
            f"{infinity} END")


class FileLists:
    """Random file lists in many spellings. No cast in them fails."""

    def __init__(self, seed):
        self.rng = random.Random(seed)

    def comparison(self, column, prefix):
        rng, (_, casts, text, _) = self.rng, COLUMNS[column]
        kind = rng.choice(casts)
        number = rng.choice([rng.randrange(400), rng.randrange(400), rng.randrange(FILES)])

        def bound(name):
            if kind in FORMS:
                cast = checked_cast(prefix + name, kind, rng.random() < 0.5)
                return rng.choice([cast, f"COALESCE({cast}, '{'-' * (name == 'min_value')}infinity'::{kind})"])
            return f'({prefix}{name} COLLATE "C")' if kind == "text" else f"{prefix}{name}::{kind}"

        constant = f"'{text(number)}'::{kind}" if kind in (*FORMS, "text") else text(number)
        low, high = bound("min_value"), bound("max_value")
        return rng.choice([f"{low} < {constant}", f"{constant} >= {low}", f"{constant} BETWEEN {low} AND {high}",
                           f"{high} = {constant}", f"NOT ({high} > {constant})",
                           f"({low} IS DISTINCT FROM {constant}) IS FALSE",
                           f"({high} >= {constant} OR {prefix}contains_nan) AND {low} <= {constant}"])

    def test(self, column, prefix):
        test = self.comparison(column, prefix)
        if self.rng.random() < 0.3:
            test = f"({test}) {self.rng.choice(['AND', 'OR'])} ({self.comparison(column, prefix)})"
        return self.rng.choice([f"({test})", f"({prefix}value_count IS NULL OR {prefix}value_count > 0) AND "
                                             f"({prefix}min_value IS NULL OR {prefix}max_value IS NULL OR ({test}))"])

    def use(self, column):
        """A CTE or None, a join, and a condition."""
        rng, name = self.rng, f"s{column}"
        body = f"SELECT * FROM ducklake_file_column_stats WHERE column_id = {column} AND {TABLE} = table_id"
        cte = f"{name} AS {rng.choice(['', 'MATERIALIZED', 'NOT MATERIALIZED'])} ({body})"
        cte, item = rng.choice([(cte, name), (None, f"({body}) {name}")])
        key = rng.choice([f"{name}.data_file_id = f.data_file_id", f"f.data_file_id = {name}.data_file_id"])
        test, ids = self.test(column, f"{name}."), f"SELECT data_file_id FROM {item}"
        return rng.choice([
            (cte, f"LEFT JOIN {item} ON {key}", f"({name}.data_file_id IS NULL OR {test})"),
            (cte, f"JOIN {item} ON {key}", test),
            (cte, "", f"(f.data_file_id NOT IN ({ids}) OR f.data_file_id IN ({ids} WHERE {test}))"),
            (cte, "", f"EXISTS (SELECT 1 FROM {item} WHERE {key} AND {test})"),
            (cte, "", f"NOT EXISTS (SELECT FROM {item} WHERE {key} AND NOT ({test}))"),
            (cte, "", f"f.data_file_id IN ({ids} WHERE {test}) AND f.data_file_id IN ({ids} WHERE value_count > 0)"),
            (None, f"LEFT JOIN ducklake_file_column_stats {name} ON {key} AND {name}.table_id = f.table_id "
                   f"AND {name}.column_id = {column}", test)])

    def query(self):
        rng = self.rng
        snapshot = rng.choice([LAST_SNAPSHOT, LAST_SNAPSHOT, rng.randrange(10, 90)])
        ctes, joins, conditions = zip(*map(self.use, rng.sample(sorted(COLUMNS.keys() - {8}), rng.choice([1, 1, 2]))))
        conditions += (f"f.table_id = {TABLE}", rng.choice([visible("f.", snapshot)] * 4 + ["f.end_snapshot IS NULL"]))
        if rng.random() < 0.2:
            conditions += (f"f.data_file_id IN (SELECT data_file_id FROM ducklake_file_partition_value WHERE table_id "
                           f"= {TABLE} AND partition_key_index = 0 AND partition_value IN ('0', '3'))",)
        named = ", ".join(filter(None, ctes))
        return (f"{'WITH ' * bool(named)}{named} SELECT f.data_file_id, d.path FROM ducklake_data_file f "
                f"{' '.join(joins)} LEFT JOIN (SELECT * FROM ducklake_delete_file WHERE table_id = {TABLE} AND "
                f"{visible('', snapshot)}) d ON d.data_file_id = f.data_file_id "
                f"WHERE {' AND '.join(rng.sample(conditions, len(conditions)))}")


class LargeTableTest(unittest.TestCase):
    """The lake of write_lake on both servers."""

    FLAGS = ()

    @classmethod
    def setUpClass(cls):
        folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        write_lake(folder / "csv")
        imported = varve("import", f"--from=csv:{folder}/csv", f"--catalog={folder}/lake", "--keep-anomalies")
        assert imported.returncode == 0, imported
        assert varve("adopt", "--allow-missing-files", f"--catalog={folder}/lake").returncode == 0
        cls.server = Server(f"--catalog={folder}/lake", "--guard=off", "--catalog-only", *cls.FLAGS)
        cls.addClassCleanup(cls.server.kill)
        cls.ours = Session(f"host=127.0.0.1 port={cls.server.port} dbname=lake user=admin password={PASSWORD}")
        cls.theirs = Session(cls.enterClassContext(postgres()), dbname="postgres")
        for session in (cls.ours, cls.theirs):
            cls.addClassCleanup(session.connection.close)
        tables = re.findall(r"CREATE TABLE .*?;", (folder / "csv/schema.sql").read_text(), re.DOTALL)
        assert cls.theirs("".join(tables)) == [], cls.theirs.error
        for name in ("table", "column", "data_file", "delete_file", "file_column_stats", "file_partition_value",
                     "metadata", "snapshot"):
            with open(folder / f"csv/ducklake_{name}.csv", encoding="utf-8") as file:
                cls.theirs.connection.cursor().copy_expert(
                    f"COPY ducklake_{name} ({file.readline()}) FROM STDIN (FORMAT csv, NULL '{NULL}')", file)
        assert cls.theirs("CREATE INDEX ON ducklake_file_column_stats (column_id, data_file_id); ANALYZE") == []
        # It misjudges the rows of materialized queries, and then loops over them for minutes.
        assert cls.theirs("SET enable_nestloop = off; SET jit = off") == []

    def both(self, statements):
        self.assertEqual((self.ours(statements), self.theirs(statements)), ([], []), self.ours.error)

    def plan(self, query):
        return "\n".join(line for line, in self.ours(f"EXPLAIN {query}"))

    def same(self, query):
        """Returns the rows, or the SQLSTATE."""
        not_native = f"SELECT * FROM ({query}) general WHERE random() < 2"
        answers = [self.ours(query), self.ours(not_native), self.theirs(query)]
        native, general, expected = (a if isinstance(a, str) or "ORDER BY" in query else Counter(a) for a in answers)
        self.assertTrue(native == expected, f"differs from PostgreSQL: {query}\n{str(answers[0])[:200]}")
        self.assertTrue(native == general, f"differs from the general engine: {query}\n{str(answers[1])[:200]}")
        return answers[0]


class JoinsTest(LargeTableTest):
    def check_random(self, seed, count):
        """Returns how many of the queries were pruned."""
        lists, pruned = FileLists(seed), 0
        for _ in range(count):
            query = lists.query()
            with self.subTest():
                self.assertIsInstance(self.same(query), list, query)
                plan = self.plan(query)
                self.assertIn("Native join", plan, query)
                pruned += "Pruning" in plan
        return pruned

    def test_random_file_lists(self):
        self.assertGreater(self.check_random(seed=1, count=80), 70)

    def test_conditions_as_values(self):
        rng = random.Random(4)
        leaves = ["s.contains_nan", "s.value_count > 0", "s.min_value IS NULL", "s.data_file_id IS NULL", "true",
                  "false", "NULL::boolean", "s.min_value::float8 < 50"]
        forms = ["COALESCE({}, {})", "COALESCE({}, {}, {})", "{} = {}", "{} < {}", "{} IS NULL", "NOT {}", "{} OR {}",
                 "{} IS DISTINCT FROM {}", "CASE WHEN {} THEN {} END", "{} IN ({}, {})", "{} IS NOT FALSE"]

        def condition(depth):
            if depth == 0:
                return f"({rng.choice(leaves)})"
            return f"({rng.choice(forms).format(*(condition(rng.randrange(depth)) for _ in range(3)))})"

        for test in [f"COALESCE({leaf}, s.contains_nan)" for leaf in leaves] + [condition(3) for _ in range(150)]:
            self.assertIsInstance(self.same(
                "SELECT count(*), sum(f.data_file_id) FROM ducklake_data_file f LEFT JOIN ducklake_file_column_stats s "
                f"ON s.data_file_id = f.data_file_id AND s.table_id = {TABLE} AND s.column_id = 3 "
                f"WHERE f.table_id = {TABLE} AND {test}"), list)

    def test_a_list_of_intervals(self):
        listed = ", ".join(["'1 month'", "'1 day -1 hour'", *(f"'{hours} hours'" for hours in range(0, 700, 2))])
        self.assertEqual(self.same("SELECT count(*), interval '30 days'::text a, interval '1 month'::text b FROM "
                                   f"generate_series(0, 35000) n WHERE n * interval '1 hour' IN ({listed})"),
                         [(352, "30 days", "1 mon")])

    def test_client_forms_skip_packs(self):
        for query in (file_lists.by_integer(TABLE, 900, 50), file_lists.by_membership(TABLE, 900),
                      file_lists.by_timestamp(TABLE, "2020-01-01 03:20:00")):
            rows = self.same(query)
            plan = self.plan(f"SELECT path FROM ({query}) AS q")
            self.assertRegex(plan, r"packs: \d read, [1-9] skipped")
            self.assertLess(int(re.search(r"files: (\d+) of", plan)[1]), len(rows) + 50)
            copied = io.StringIO()
            self.ours.connection.cursor().copy_expert(f"COPY (SELECT path FROM ({query}) AS q) TO STDOUT", copied)
            self.assertCountEqual(copied.getvalue().split(), [row[1] for row in rows])

    def test_long_lists_are_native_and_prune(self):
        rng = random.Random(3)
        for column, kind, count in (1, "bigint", 1000), (3, "float8", 17), (4, "numeric", 40), (7, "text", 100):
            listed = [f"'{COLUMNS[column][2](rng.randrange(1200))}'::{kind}" for _ in range(count)]
            low, high = (f"{bound}::{kind}" + ' COLLATE "C"' * (kind == "text") for bound in ("min_value", "max_value"))
            query = ("SELECT data_file_id FROM ducklake_data_file f JOIN ducklake_file_column_stats s USING "
                     f"(data_file_id) WHERE f.table_id = {TABLE} AND s.table_id = {TABLE} AND column_id = {column} "
                     "AND data_file_id < 2500 AND ")
            for extra in [], [f"NULL::{kind}"]:
                tests = " OR ".join(f"{value} BETWEEN ({low}) AND ({high})" for value in listed + extra)
                for condition in f"({tests})", f"NOT ({tests})", f"({tests}) IS NULL":
                    self.assertCountEqual(self.ours(query + condition), self.theirs(query + condition))
                plan = self.plan(f"{query}({tests})")
                self.assertIn("Native join", plan)
                self.assertTrue(extra or int(re.search(r"files: (\d+) of 1500", plan)[1]) < 1300, plan)
        ids = ", ".join(map(str, rng.sample(range(FILES), 3000)))
        query = f"SELECT data_file_id FROM ducklake_data_file WHERE data_file_id::int NOT IN ({ids})"
        self.assertGreater(len(self.same(query)), FILES - 3000)
        self.assertIn("Native join", self.plan(query))

    def test_results_that_span_batches(self):
        files = ("FROM ducklake_data_file f LEFT JOIN (SELECT *, coalesce(value_count, 1) + 1 AS more FROM "
                 f"ducklake_file_column_stats WHERE table_id = {TABLE} AND column_id IN (1, 2)) s ON s.data_file_id = "
                 f"f.data_file_id AND s.max_value::int > f.begin_snapshot * 200 WHERE f.table_id = {TABLE}")
        for query in (
                f"SELECT path, more, CASE WHEN column_id = 1 THEN min_value WHEN more > 1 THEN path END {files}",
                f"SELECT count(*), count(more), sum(row_id_start), min(path), max(max_value::int) {files}",
                f"SELECT DISTINCT end_snapshot, column_id {files}",
                f"SELECT path, column_id {files} ORDER BY end_snapshot DESC, 2 NULLS FIRST, f.data_file_id DESC "
                "LIMIT 9000 OFFSET 9000",
                "SELECT sum(value_count) FROM ducklake_file_column_stats"):
            self.assertIsInstance(self.same(query), list)
            self.assertIn("Native join", self.plan(query), query)
        self.assertEqual(self.ours(f"SELECT path {files} LIMIT 9000 OFFSET 8000"),
                         self.ours(f"SELECT path {files}")[8000:17000])

    def assert_native(self, query):
        self.assertIsInstance(self.same(query), list, query)
        plan = self.plan(query)
        self.assertNotIn("DuckDB", plan, query)
        return plan

    def test_files_that_pruning_has_decided_are_not_tested_again(self):
        for query in file_lists.by_integer(TABLE, 100_000), file_lists.by_membership(TABLE, 10**9):
            self.assertIn(int(re.search(r"undecided: (\d+)", self.assert_native(query))[1]), range(1, 400))

    def test_random_alternatives(self):
        rng, split = random.Random(4), 0

        def condition(depth):
            if depth > 0:
                form = rng.choice(["{} OR {}", "{} OR {}", "{} AND {}", "NOT ({} AND {})", "({}) IS NOT TRUE OR {}"])
                return "(" + form.format(condition(rng.randrange(depth)), condition(depth - 1)) + ")"
            column = rng.choice(["begin_snapshot", "end_snapshot", "partial_max", "record_count"])
            value = rng.choice([10, "NULL", rng.randrange(90), rng.randrange(90)])
            test = rng.choice(["=", "<>", "<", "<=", ">", ">=", "IS DISTINCT FROM", "IS NOT DISTINCT FROM"])
            return rng.choice([f"({column} {test} {value})", f"({value} {test} {column})", f"({column} IS NULL)",
                               "data_file_id IN (SELECT data_file_id FROM ducklake_file_partition_value "
                               f"WHERE table_id = {TABLE} AND partition_value = '{rng.randrange(5)}')"])

        for _ in range(80):
            split += "alternatives" in self.assert_native(
                f"SELECT count(*), sum(data_file_id) FROM ducklake_data_file WHERE table_id = {TABLE} "
                f"AND {condition(rng.choice([1, 2]))}")
        self.assertGreater(split, 15)

    def test_lateral_aggregates(self):
        query = "SELECT t.table_id, g.* FROM ducklake_table t {} LATERAL (SELECT {} FROM ducklake_data_file f {}".format
        totals = "count(*) AS n, sum(row_id_start) + 1 AS s, max(f.path), count(end_snapshot), 7 AS seven"
        for join, rest in (("CROSS JOIN", f"WHERE f.table_id = t.table_id AND {visible('', 50)}) g"),
                           (",", "WHERE t.begin_snapshot = end_snapshot) g WHERE n > 0"),
                           ("JOIN", "WHERE f.table_id = t.table_id AND 1 = 0) g ON s IS NULL")):
            self.assert_native(query(join, totals, rest))
        for targets, more in ((totals, "AND f.begin_snapshot > t.begin_snapshot"), ("count(*) + t.table_id AS n", ""),
                              (totals, "HAVING count(*) > 1"), ("f.path", "AND data_file_id < 1010")):
            self.same(query("CROSS JOIN", targets, f"WHERE f.table_id = t.table_id {more}) g"))

    def test_lateral_aggregates_of_scattered_groups(self):
        """The keys recur, are NULL, or form runs that span packs."""
        totals = ("count(*) AS n, count(end_snapshot) AS ended, sum(row_id_start) AS s, sum(end_snapshot) AS e, "
                  "min(path) AS first, max(end_snapshot) AS last, max(partial_max) AS nothing")
        for key, condition in itertools.product(("begin_snapshot", "end_snapshot", "record_count", "data_file_id"),
                                                ("", "AND row_id_start <> 50", f"AND {visible('', 50)}")):
            self.assert_native(f"SELECT s.snapshot_id, g.* FROM ducklake_snapshot s CROSS JOIN LATERAL ("
                               f"SELECT {totals} FROM ducklake_data_file WHERE {key} = s.snapshot_id {condition}) g")

    def test_the_first_partner_in_an_order(self):
        query = ("SELECT data_file_id, column_id FROM ducklake_data_file f LEFT JOIN {} (SELECT DISTINCT ON ({}) "
                 "data_file_id, column_id FROM ducklake_file_column_stats WHERE data_file_id < 1100 {} ORDER BY {}) s "
                 "{} WHERE f.data_file_id < 1120 ORDER BY 1, 2").format
        key, using = "data_file_id", "USING (data_file_id)"
        for (lateral, where), order in itertools.product(
                (("", ""), ("LATERAL", "AND column_id < f.end_snapshot - 9"), ("LATERAL", "AND table_id = f.table_id")),
                ("column_id DESC", "value_count, column_id", "value_count DESC, column_id DESC")):
            self.assert_native(query(lateral, key, where, f"{key}, {order}", using))
        self.same(query("", "column_id", "", f"column_id, {key}", using))
        self.same(query("", key, "", f"{key}, 2 DESC", using))

    def test_a_union_with_more_columns(self):
        arm = f"SELECT data_file_id, {{}} FROM ducklake_data_file {{}} WHERE table_id = {TABLE}".format
        both = f"{arm('path', '')} UNION ALL {arm('c.n', 'CROSS JOIN (SELECT NULL::text AS n) c')}"
        self.assert_native(f"WITH u AS ({both}) SELECT u.*, NULL AS more FROM u")
        self.same(f"WITH u AS ({both}) SELECT u.*, NULL AS more FROM u WHERE data_file_id = 1001")

    def test_an_order_that_the_first_table_has_already(self):
        for column, order, rest in itertools.product(
                ("data_file_id", "row_id_start", "end_snapshot", "path"), ("", "DESC", "NULLS FIRST"),
                ("", "LIMIT 700 OFFSET 650")):
            self.assert_native(
                f"SELECT f.{column} FROM ducklake_data_file f LEFT JOIN ducklake_file_column_stats s "
                f"ON s.data_file_id = f.data_file_id AND s.column_id < 3 WHERE f.table_id = {TABLE} "
                f"AND f.data_file_id < 2000 ORDER BY f.{column} {order} {rest}")

    def test_a_merge_join(self):
        """Some tables lack the one row, some the others, and those of table 90 fill several batches."""
        self.addCleanup(self.both, "ROLLBACK")
        self.both("""BEGIN; DELETE FROM ducklake_table_stats; DELETE FROM ducklake_table_column_stats;
            INSERT INTO ducklake_table_stats SELECT t, t, 0, 0 FROM generate_series(20, 600) t WHERE t % 7 > 0;
            INSERT INTO ducklake_table_column_stats (table_id, column_id, min_value) SELECT t, c, t || '.' || c
              FROM generate_series(10, 500) t, generate_series(1, 40) c WHERE t % 5 > 0;
            INSERT INTO ducklake_table_column_stats (table_id, column_id) SELECT 90, generate_series(1, 20000)""")
        columns = "ducklake_table_column_stats"
        for join, second, rest in itertools.product(
                ("JOIN", "LEFT JOIN"),
                (columns, f"(SELECT * FROM {columns} WHERE column_id > 39)",
                 f"(SELECT * FROM ducklake_file_column_stats WHERE column_id < 2 AND table_id >= {TABLE})"),
                ("", "WHERE table_id > 89", "WHERE min_value IS NULL OR column_id = record_count")):
            tables = f"FROM ducklake_table_stats {join} {second} s USING (table_id) {rest}"
            self.assertIn("Merged with", self.plan(f"SELECT table_id, min_value {tables} ORDER BY table_id"))
            self.same(f"SELECT table_id, record_count, column_id, min_value {tables}")
            self.same(f"SELECT table_id, min_value IS NULL AND false {tables} ORDER BY table_id LIMIT 9000 OFFSET 700")
        every_table = f"FROM ducklake_table_stats LEFT JOIN {columns} USING (table_id)"
        self.same(f"SELECT table_id {every_table} ORDER BY table_id DESC")
        self.assertNotIn("Merged with", self.plan(f"SELECT table_id * 2 {every_table}"))  # it may overflow

    def test_a_repeated_key_is_not_merged(self):
        query = (f"SELECT column_name, partition_value FROM ducklake_column c JOIN ducklake_file_partition_value v "
                 f"USING (table_id) WHERE c.table_id = {TABLE} AND data_file_id < 2000")
        self.assertNotIn("Merged with", self.plan(query))
        self.same(query)

    def test_a_streamed_result(self):
        table = TABLE + 4
        self.add_files(table, 4_000_000, 30_000)
        self.both(f"DELETE FROM ducklake_file_column_stats WHERE table_id = {table} AND data_file_id % 1000 = 7")
        files = (f"FROM ducklake_data_file f LEFT JOIN ({file_lists.statistics_of(table, 1)}) s USING (data_file_id) "
                 f"WHERE table_id = {table}")
        for query in (f"SELECT path, min_value {files}", file_lists.by_membership(table, 4_029_000),
                      f"SELECT path {files} AND min_value > '4000100'",
                      f"SELECT path, min_value {files} ORDER BY 4015000 - max_value::int NULLS FIRST, data_file_id"):
            self.assert_native(query)
        self.assertEqual(self.ours(f"SELECT path {files} LIMIT 5000 OFFSET 24000"),
                         self.ours(f"SELECT path {files}")[24_000:29_000])
        self.assertEqual(self.same(f"SELECT max_value::int * 533 {files}"), "22003")  # only for the last files

    def test_the_rows_next_to_a_time(self):
        self.both("CREATE TABLE times (id int, at timestamptz); INSERT INTO times SELECT i, '2020-01-01 00:00+00'"
                  "::timestamptz + (i * 37 % 41) * (i * 37 % 41) * (i % 5) * interval '50 minutes' FROM "
                  "generate_series(1, 60) i; INSERT INTO times VALUES (61, NULL), (62, 'infinity'), (63, '1900-01-01')")
        for time_, (test, order), limit in itertools.product(
                ("2020-01-01 00:00+00", "2020-01-01 00:10+00", "2020-02-01 00:00+00", "2030-01-01", "infinity"),
                (("<=", "DESC"), ("<", "DESC NULLS LAST"), (">", "ASC"), (">=", "DESC")), ("1", "3 OFFSET 12", "99")):
            self.same(f"SELECT id FROM times WHERE at {test} '{time_}' ORDER BY at {order}, id LIMIT {limit}")
        self.assertIn("at >=", self.plan("SELECT id FROM times WHERE at < '2020-02-01 00:00+00' "
                                         "ORDER BY at DESC LIMIT 1"))

    def test_the_snapshot_at_a_time_is_read_once(self):
        (middle,), = self.ours("SELECT snapshot_time::text FROM ducklake_snapshot ORDER BY 1 OFFSET 5 LIMIT 1")
        query = ("SELECT {} FROM ducklake_snapshot WHERE snapshot_id = (SELECT {} FROM ducklake_snapshot "
                 "WHERE snapshot_time <= '{}' ORDER BY {} LIMIT {})").format
        for parts in itertools.product(
                ("*", "next_file_id, snapshot_id", "schema_version AS snapshot_time", "count(*)"),
                ("snapshot_id", "schema_version"), (middle, "1999-01-01"),
                ("snapshot_time DESC", "1 DESC"), ("1", "1 OFFSET 2", "2")):
            self.same(query(*parts))
        self.assertIn("snapshot_time >=", self.plan(query("*", "snapshot_id", middle, "snapshot_time DESC", 1)))

    def test_columns_with_one_text_and_extreme_sums(self):
        table = TABLE + 6
        joined = ("FROM ducklake_file_column_stats a LEFT JOIN ducklake_file_column_stats b ON b.data_file_id = "
                  f"a.data_file_id AND b.table_id = {table} AND b.data_file_id > 0 WHERE a.table_id = {table}")
        for texts in (("'ab'",) * 3, ("'ab'", "'a'", "'bab'"), ("''", "NULL", "''"), ("'ab'", "'ab'", "'ac'")):
            rows = ", ".join(f"({table}, 1, {n}, {text}, {2**63 - 1}, {1 - 2**63})" for n, text in enumerate(texts))
            self.both("BEGIN; INSERT INTO ducklake_file_column_stats (table_id, column_id, data_file_id, min_value, "
                      f"value_count, null_count) VALUES {rows}")
            self.assert_native("SELECT a.data_file_id, CASE WHEN a.min_value <> 'ab' THEN 1 END, "
                               f"CASE WHEN b.min_value = a.min_value THEN 1 END {joined}")
            self.assert_native(f"SELECT sum(a.value_count), sum(a.null_count), sum(b.value_count) {joined}")
            self.both("ROLLBACK")

    def test_failing_casts_are_neither_lost_nor_invented(self):
        for listed in (file_lists.by_integer(TABLE, 5), file_lists.by_membership(TABLE, 5)):
            self.assertEqual(self.same(listed.replace("column_id = 1", "column_id = 8")), "22P02")
            self.assertEqual(self.same(listed.replace("BIGINT", "SMALLINT")), "22003")
        before_the_bad_file = file_lists.by_integer(TABLE, 5, 20).replace("column_id = 1", "column_id = 8")
        self.assertEqual(Counter(self.ours(before_the_bad_file)), Counter(self.theirs(before_the_bad_file)))

    def test_own_changes_and_rows_in_memory(self):
        self.both(f"""BEGIN;
            UPDATE ducklake_file_column_stats SET min_value = '-7' WHERE column_id = 1 AND data_file_id = 16001;
            UPDATE ducklake_file_column_stats SET min_value = NULL WHERE data_file_id IN (1501, 12001);
            DELETE FROM ducklake_file_column_stats WHERE data_file_id = 15001;
            INSERT INTO ducklake_data_file (data_file_id, table_id, begin_snapshot, path)
              VALUES (50000, {TABLE}, {LAST_SNAPSHOT}, 'new.parquet')""")
        for ending, is_pruned in (("COMMIT", False), ("SET search_path = public", True)):
            found = {row[0] for row in self.same(file_lists.by_integer(TABLE, 0))}
            self.assertLessEqual({16001, 12001, 15001, 50000}, found)
            self.assertEqual(self.check_random(seed=2, count=10) > 0, is_pruned)
            self.both(ending)

    def test_removed_statistics_are_hidden_in_their_packs(self):
        query = file_lists.by_integer(TABLE, 500).replace("column_id = 1", "column_id = 8")
        self.both("DELETE FROM ducklake_file_column_stats WHERE column_id = 8 AND data_file_id % 100 = 1")
        self.addCleanup(self.both, "INSERT INTO ducklake_file_column_stats (data_file_id, table_id, column_id, "
                                   f"min_value) VALUES ({FIRST_FILE + 9001}, {TABLE}, 8, 'oops')")
        self.assertIn(FIRST_FILE + 9001, [row[0] for row in self.same(query)])
        self.assertLess(self.bounds_read_as_text(query), 400)

    def bounds_read_as_text(self, query):
        found = re.search(r"bounds read as text: (\d+)", self.plan(query))
        return int(found[1]) if found else None

    def add_files(self, table, first, count):
        ids = f"generate_series({first}, {first + count - 1}) i"
        self.both(f"""
            INSERT INTO ducklake_data_file (data_file_id, table_id, begin_snapshot, path)
              SELECT i, {table}, {LAST_SNAPSHOT}, i || '.parquet' FROM {ids};
            INSERT INTO ducklake_file_column_stats (data_file_id, table_id, column_id, min_value, max_value)
              SELECT i, {table}, 1, i::text, i::text FROM {ids}""")
        self.assertEqual(self.theirs("ANALYZE"), [])

    def test_statistics_of_a_growing_table_are_compacted(self):
        table, deadline = TABLE + 1, time.monotonic() + 300
        query = file_lists.by_integer(table, 1_000_050)
        self.both("INSERT INTO ducklake_column (column_id, begin_snapshot, table_id, column_name, column_type) "
                  f"VALUES (1, {LAST_SNAPSHOT}, {table}, 'c1', 'int64')")
        self.add_files(table, 1_000_000, 40_000)
        for attempt in range(10):  # too few reads to be the cause
            if self.bounds_read_as_text(query) == 0:
                break
            time.sleep(2 ** attempt / 4)
        self.assertEqual((self.bounds_read_as_text(query), len(self.same(query))), (0, 50))

        self.add_files(table, 1_040_000, 5_000)  # too few rows to be the cause
        self.assertEqual((self.bounds_read_as_text(query), len(self.same(query))), (5_000, 50))
        while self.bounds_read_as_text(query) != 0:
            self.assertLess(time.monotonic(), deadline)
        self.assertEqual(len(self.same(query)), 50)

    def test_outliers_among_many_files_get_scans_of_their_own(self):
        table = TABLE + 5
        self.add_files(table, 6_000_000, 5_000)
        for n in range(20):
            self.add_files(table, 5_000_000 + n * n * 17_000, 1 + n % 2)
        query = file_lists.by_integer(table, 11_000_000)  # all but the last two
        self.assertEqual(len(self.same(query)), 5_028)
        self.assertEqual(self.plan(query).count("ducklake_data_file"), 16, self.plan(query))

    def test_unusual_integer_texts_in_memory(self):
        table = TABLE + 3
        self.add_files(table, 3_000_000, 3)
        for text in ("-5", "+5", " 7", "007", "-0", "-9223372036854775808", "9223372036854775808", "5x", "-", "", "9"):
            self.both(f"UPDATE ducklake_file_column_stats SET min_value = '{text}' WHERE data_file_id = 3000001")
            self.same(file_lists.by_integer(table, 6))

    def test_tables_with_few_files_are_not_pruned(self):
        table, query = TABLE + 2, file_lists.by_integer(TABLE + 2, 2_000_050)
        for first, count in ((2_000_000, 255), (2_000_255, 1), (2_000_256, 1)):
            self.add_files(table, first, count)
            self.assertEqual(len(self.same(query)), 50)
            self.assertEqual(len(self.same(file_lists.by_integer(table, 3_000_000))), first + count - 2_000_000)
            if count == 255:
                self.assertNotIn("Pruning", self.plan(query))

    def test_a_prepared_join_reads_the_tables_of_each_run(self):
        query = ("SELECT column_name FROM ducklake_column JOIN ducklake_table USING (table_id) "
                 "WHERE table_name = {} ORDER BY column_order, 1").format
        self.both(f"PREPARE named AS {query('$1')}")
        answers = []
        for change in (
                "SET search_path = public",
                f"BEGIN; UPDATE ducklake_column SET column_name = 'other' WHERE table_id = {TABLE} AND column_id = 1",
                "ROLLBACK",
                "CREATE TEMP TABLE ducklake_table (table_id bigint, table_name varchar); "
                "INSERT INTO pg_temp.ducklake_table VALUES (4, 'wide')",
                "DROP TABLE ducklake_table"):
            self.both(change)
            answers.append(self.same(query("'wide'")))
            for _ in range(2):
                self.assertEqual(self.ours("EXECUTE named('wide')"), answers[-1], change)
        self.assertEqual(len(set(map(tuple, answers))), 3)

    def test_time_travel_clause(self):
        query = ("SELECT f.path FROM ducklake_data_file {0} f JOIN ducklake_file_column_stats {0} s USING "
                 f"(table_id, data_file_id) WHERE table_id = {TABLE} AND column_id = 1 AND min_value::int < 99").format
        self.assertCountEqual(self.ours(query("AT (VERSION => 12)")),
                              self.theirs(f"{query('')} AND {visible('f.', 12)}"))
        self.assertIn("Pruning", self.plan(query("AT (VERSION => 12)")))

    def test_parameters(self):
        query = file_lists.by_integer(TABLE, 777, 88).replace("777", "$1").replace("88", "$2")
        self.both(f"PREPARE listed AS {query.replace(f'= {TABLE}', '= $3')}")
        for values in (f"900, 50, {TABLE}", f"NULL, 93, {TABLE}", f"5, NULL, {TABLE}", "9000, 20, 5"):
            self.assertCountEqual(self.ours(f"EXECUTE listed({values})"), self.theirs(f"EXECUTE listed({values})"))

    def test_small_joins(self):
        tables = "ducklake_column c JOIN ducklake_table t"
        for query in (
                f"SELECT column_name FROM {tables} USING (table_id) WHERE t.table_name = 'orders' "
                "AND c.end_snapshot IS NULL ORDER BY c.column_order, 1",
                "SELECT c.*, table_name FROM ducklake_table t, ducklake_column c WHERE c.table_id = t.table_id",
                "SELECT c.column_id, p.column_id FROM ducklake_column c LEFT JOIN ducklake_column p ON p.table_id = "
                "c.table_id AND p.column_id = c.parent_column AND p.begin_snapshot <= c.begin_snapshot",
                "SELECT table_id FROM ducklake_table WHERE table_id NOT IN (SELECT parent_column FROM ducklake_column)",
                "SELECT table_id FROM ducklake_column WHERE parent_column NOT IN (SELECT table_id FROM ducklake_table)",
                "SELECT table_id FROM ducklake_column WHERE parent_column NOT IN "
                "(SELECT table_id FROM ducklake_table WHERE table_name = 'none')",
                "SELECT f.data_file_id FROM ducklake_data_file f LEFT JOIN ducklake_file_column_stats s ON "
                "s.data_file_id = f.data_file_id AND s.column_id = 3 AND s.table_id = f.table_id WHERE f.table_id = "
                f"{TABLE} AND f.data_file_id < 1400 ORDER BY s.max_value::float8 DESC NULLS LAST, 1"):
            self.same(query)
            self.assertIn("Native join", self.plan(query), query)
        for query, error in ((f"SELECT table_id FROM {tables} ON c.table_id = t.table_id", "42702"),
                             (f"SELECT t.nothing FROM {tables} USING (table_id)", "42703"),
                             (f"SELECT column_id FROM {tables} USING (table_id) WHERE column_id = 'x'", "22P02"),
                             ("SELECT path FROM ducklake_table JOIN ducklake_nothing USING (table_id)", "42P01")):
            self.assertEqual(self.same(query), error)

    def test_scans_that_may_show_keeper_rows_are_not_planned_natively(self):
        query = "SELECT d.path FROM ducklake_table t JOIN ducklake_delete_file d USING (table_id)"
        self.assertIn("DuckDB", self.plan(query))
        self.assertIn("Native join", self.plan(f"{query} WHERE {visible('d.', 50)}"))
        self.assertIn("Native join", self.plan(f"{query} WHERE d.table_id = {TABLE}"))

    def test_a_column_can_be_selected_twice(self):
        for targets in ("min(key), max(key), count(key)", "key, key", "key, value, key::text, key"):
            self.same(f"SELECT {targets} FROM ducklake_metadata")
        self.same("SELECT value, value FROM ducklake_metadata ORDER BY key, value")

    def test_table_rights(self):
        self.assertEqual(self.ours(f"CREATE USER admin SUPERUSER PASSWORD '{PASSWORD}'; CREATE USER ana PASSWORD "
                                   f"'{PASSWORD}'; GRANT SELECT ON sales.customers TO ana"), [])
        self.assertEqual(self.server.sql(file_lists.by_integer(TABLE, 900), user="ana"), "42501")
        granted = file_lists.by_integer(4, 900)
        self.assertCountEqual(self.server.sql(granted, user="ana"), self.theirs(granted))
