"""Statements that grow with a number, for limits_test.py. The table t has one row: a = 1, s = 'x'."""


def nest(pattern, seed, frame="SELECT @ FROM t"):
    """Puts the pattern into its own @, n times."""
    before, after = pattern.split("@")
    return lambda n: frame.replace("@", before * n + seed + after * n)


def chain(head, link, tail=""):
    """Repeats the link n times. {i} counts from 1, and {h} is one less."""
    return lambda n: head + "".join(link.format(i=h + 1, h=h) for h in range(n)) + tail.format(n=n)


def query(pattern):
    return nest(pattern, "SELECT a FROM t", "@")


def duckdb(pattern, seed, frame="@"):
    return nest(pattern, seed, f"FROM t SELECT {frame}")


def json(frame):
    return lambda n: frame.replace("@", f"(repeat('[', {n}) || repeat(']', {n}))::json")


# Each turns an expression @ whose value is the integer 1 into another, so they can be nested in any order.
WRAPPERS = [
    "(@) + 0", "- - (@)", "abs(@)", "(@)::text::int", "coalesce(@, 0)", "nullif(@, 0)", "greatest(@, a)",
    "(ARRAY[@])[1]", "(SELECT @)", "(SELECT max(a) FROM t WHERE a IN (@, 2))", "length(substring('xy', 1, @))",
    "CASE @ WHEN 0 THEN 0 WHEN 1 THEN a END", "CASE WHEN (@) = 1 OR a = 0 THEN 1 END",
    "((@) IS DISTINCT FROM 0)::int", "((@) IS NOT DISTINCT FROM a)::int", "((@) BETWEEN SYMMETRIC 2 AND 0)::int",
    "((@) IN (0, a, 2))::int", "((@) = ANY ('{1}'::int[]))::int", "((@, 1) < (2, 0))::int",
    "((@, a) IN ((1, 1), (1, 2)))::int", "(NOT (@) <> 1 AND a::text LIKE '1%')::int",
    "(EXISTS (SELECT FROM t WHERE a = (@)))::int", "round((@)::float8)::int", "((@) / 1.0)::int"]
FRAMES = ["SELECT @ FROM t", "SELECT a FROM t WHERE a = (@)", "SELECT a FROM t ORDER BY (@)",
          "SELECT a FROM t GROUP BY a HAVING (@) = 1", "UPDATE t SET a = @ RETURNING a"]

# Each returns 1 (or true), at every size.
RECURSIVE = {
    "parentheses": nest("(@)", "a"),
    "additions": nest("@+0", "a"),
    "constant additions": nest("@+0", "1", "SELECT @"),
    "right operands": nest("1*(@)", "a"),
    "numeric divisions": nest("@/1.0", "a"),
    "signs": nest("- - @", "a"),
    "casts": nest("@::int::text", "a", "SELECT @::int FROM t"),
    "constant casts": nest("@::int", "1", "SELECT @"),
    "concatenations": nest("@||''", "s", "SELECT length(@) FROM t"),
    "collations": nest('@ COLLATE "C"', "s", "SELECT length(@) FROM t"),
    "time zones": nest("@ AT TIME ZONE 'UTC'", "now()", "SELECT @ IS NOT NULL"),
    "NOT": nest("NOT NOT @", "a = 1", "SELECT a FROM t WHERE @"),
    "IS": nest("@ IS NOT NULL", "a"),
    "AND in OR": nest("a = 2 OR (a = 1 AND (@))", "a = 1", "SELECT a FROM t WHERE @"),
    "BETWEEN": nest("(@) BETWEEN SYMMETRIC true AND true", "a = 1"),
    "BETWEEN and IS": nest("@ BETWEEN true AND true IS TRUE", "true"),
    "DISTINCT in a filter": nest("(@) IS DISTINCT FROM false", "a = 1", "SELECT a FROM t WHERE @"),
    "alternatives in a filter": nest("(@) = true" + " OR a = 0" * 16, "a = 1", "SELECT a FROM t WHERE @"),
    "IN": nest("@ IN (true)", "true"),
    "ANY": nest("(@) = ANY ('{t}'::bool[])", "a = 1"),
    "CASE": nest("CASE WHEN a = 1 THEN @ END", "a"),
    "CASE subjects": nest("CASE @ WHEN 0 THEN 0 WHEN 1 THEN 1 END", "a"),
    "CASE subjects with columns": nest("CASE @ WHEN 0 THEN a WHEN 1 THEN a END", "a"),
    "calls": nest("abs(@)", "a"),
    "coalesce": nest("coalesce(@, 0)", "a"),
    "nullif": nest("nullif(@, 0)", "a"),
    "replace": nest("replace(@, 'y', 'z')", "s", "SELECT length(@) FROM t"),
    "round": nest("round(@)", "a::float8"),
    "substring": nest("substring(@ FROM 'x')", "s", "SELECT length(@) FROM t"),
    "quote_literal": nest("quote_literal(@)", "'x'", "SELECT length(@) > 0"),
    "row comparisons": nest("(@, 1) < (true, 2)", "true"),
    "rows in lists": nest("(@, 1) IN ((true, 1), (true, 2))", "true"),
    "subscripts": nest("(ARRAY[@])[1]", "a"),
    "slices": nest("@[1:1]", "(ARRAY[a])", "SELECT cardinality(@) FROM t"),
    "scalar subqueries": query("SELECT (@)"),
    "correlated subqueries": nest("(SELECT @)", "a"),
    "EXISTS": query("SELECT a FROM t WHERE EXISTS (@)"),
    "IN subqueries": query("SELECT a FROM t WHERE a IN (@)"),
    "FROM subqueries": query("SELECT * FROM (@) q"),
    "grouped subqueries": query("SELECT max(a) a FROM (@) q GROUP BY a"),
    "nested WITH": query("WITH w AS (@) SELECT a FROM w"),
    "retyped arms": query("SELECT a::int FROM (@) q UNION SELECT 1::bigint"),
    "UNION": query("@ UNION SELECT 1"),
    "UNION ALL": nest("@ UNION ALL SELECT 1", "SELECT 1 a", "SELECT max(a) FROM (@) q"),
    "mixed set operations": query("@ EXCEPT SELECT 2 UNION SELECT 1"),
    "right arms": query("SELECT 1 INTERSECT (@)"),
    "grouping sets": nest("GROUPING SETS (@)", "a", "SELECT a FROM t GROUP BY @"),
    "CUBE": lambda n: f"SELECT DISTINCT 1 FROM t GROUP BY CUBE (a{', a' * (n // 5)})",
    "joins": chain("SELECT a FROM t", " JOIN t t{i} USING (a)"),
    "full joins": chain("SELECT a FROM t", " FULL JOIN t t{i} USING (a)"),
    "comma joins": chain("SELECT 1 FROM t", ", t t{i}"),
    "WITH chain": chain("WITH w0 AS (TABLE t)", ", w{i} AS (TABLE w{h})", " SELECT a FROM w{n}"),
    "doubling WITH": chain("WITH w0 AS (TABLE t)", ", w{i} AS NOT MATERIALIZED (TABLE w{h} UNION ALL TABLE w{h})",
                           " SELECT max(a) FROM w{n}"),
    "doubling columns": nest("SELECT *, * FROM (@) q", "SELECT 1", "SELECT 1 FROM (@) q"),
    "UPDATE": nest("@+0", "a", "UPDATE t SET a = @ RETURNING a"),
    "comments": nest("/*@*/", " ' ", "SELECT 1 @"),
    "after quotes": nest("@+0", "1", "SELECT /*/**/'*/ length(E''\n'\\'') * length($q$'$q$) * --'\r@"),
    "keywords as names": nest("@*q.and", "1", 'SELECT @ FROM (SELECT 1 "and") q'),
    "JSON": nest("[@]", "1", "SELECT '@'::jsonb IS NOT NULL"),
    "JSON paths": nest("@->0", "'[]'::json", "SELECT @ IS NULL"),
    "regular expressions": nest("(@)*", "x", "SELECT s ~ '@' FROM t"),
    "LIKE": lambda n: f"SELECT repeat(s, {2 * n}) NOT LIKE '{'%_' * n}y' FROM t",
    "DuckDB additions": duckdb("@+0", "a"),
    "DuckDB methods": duckdb("@.abs()", "a"),
    "DuckDB macros": duckdb("nullif(@, 0)", "a"),
    "DuckDB lists": duckdb("[@]", "a", "len(@)"),
    "DuckDB structs": duckdb("{'k': @}", "a", "@ IS NOT NULL"),
    "DuckDB subqueries": duckdb("(FROM t SELECT @)", "a"),
    "DuckDB LIKE": lambda n: f"FROM t SELECT repeat(s, {2 * n}) NOT ILIKE repeat('%_', {n}) || 'y'",
    "json_structure": json("FROM t SELECT json_structure(@) IS NOT NULL"),
    "json_transform": lambda n: f"FROM t SELECT json_transform('[]', '{'[' * n}\"int\"{']' * n}') IS NOT NULL",
    "json_contains": json("FROM t SELECT json_contains(@, @)"),
}

# Each needs far more than 64 MB.
HUGE_VALUES = [
    "SELECT length(repeat('x', 900000000))",
    "SELECT length(repeat(s || s || s, 2000000000)) FROM t",
    "SELECT length(lpad(s, 2000000000)) FROM t",
    "SELECT length(format('%900000000s', s)) FROM t",
    "SELECT length(replace(repeat(s, 30000), s, repeat(s, 30000))) FROM t",
    "SELECT length(regexp_replace(repeat(s, 30000), 'x', repeat(s, 30000), 'g')) FROM t",
    "SELECT length(array_to_string(array_agg(i), repeat('x', 30000))) FROM generate_series(1, 30000) i",
    "SELECT length(string_agg(repeat('x', 10000), '')) FROM generate_series(1, 100000)",
    "SELECT max(length(repeat('x', 1000000 + i))) FROM generate_series(1, 2000) i",
    "SELECT repeat('x', 1000000) FROM generate_series(1, 2000)",
    "SELECT count(*) FROM (SELECT generate_series(1, 2000000000, 1)) q",
    "WITH RECURSIVE r(s) AS (SELECT 'x' UNION ALL SELECT s || s FROM r) SELECT max(length(s)) FROM r",
    "FROM t SELECT len(range(100000000))",
    "FROM t SELECT len(list_resize([a], 100000000))",
    "FROM t SELECT length(printf('%900000000d', a))",
    "FROM t SELECT bit_count(bitstring('1', 2000000000))",
]

# Each takes far longer than a second.
ENDLESS = [
    "FROM t SELECT " + ", ".join(["1" + "+1" * 900] * 10),
    "SELECT i FROM generate_series(1, 9000000000000000) i WHERE i < 300000 OR i % 7 = 8",
    "WITH RECURSIVE r(i) AS (SELECT 1 UNION ALL SELECT i FROM r) SELECT count(*) FROM r",
    "SELECT repeat('x', 4000000) LIKE '%' || repeat('_', 2000000) || 'y'",
    "FROM range(9000000000000000) SELECT sum(range)",
]
