// Names, constants and volatile operands must mean the same to Varve as to PostgreSQL 15. A case
// leaves nothing behind.

#include <gtest/gtest.h>

#include <string_view>

#include "tests/server/same_statements.h"

namespace varve {
namespace {

constexpr std::string_view kThreeRows =
    "CREATE TEMP TABLE m (id int PRIMARY KEY, s varchar, c char(4));"
    "INSERT INTO m VALUES (1, 'a', 'a'), (2, 'b ', 'b'), (3, NULL, NULL)";

TEST(SameMeaningTest, AScalarSubqueryAloneInAListIsOneValue) {
  ExpectSame({
      kThreeRows,
      "DELETE FROM m WHERE id NOT IN ((SELECT id FROM m WHERE id = 99)::int)",
      "DELETE FROM m WHERE id NOT IN (+(SELECT id FROM m WHERE id = 99))",
      "DELETE FROM m WHERE id <> ALL (ARRAY[(SELECT id FROM m WHERE id = 99)])",
      "DELETE FROM m WHERE id IN ((SELECT id FROM m)::int)",
      "UPDATE m SET s = 'x' WHERE id = ANY (ARRAY[(SELECT id FROM m)])",
      "SELECT 1 = ANY (ARRAY[(SELECT 1 WHERE false)]) AS a, 1 IN ((SELECT 1)::int) AS b",
      R"(SELECT a.id FROM m a JOIN m b USING (id)
         WHERE b.s NOT IN ((SELECT s FROM m LIMIT 0)::varchar))",
      "SELECT * FROM m ORDER BY id",
  });
}

TEST(SameMeaningTest, ConstantsKeepTheirTypesInConditions) {
  ExpectSame({
      kThreeRows,
      "SELECT id FROM m WHERE c = ANY (ARRAY['a '])",
      "SELECT id FROM m WHERE c <> ALL (ARRAY['a ', 'b']) ORDER BY id",
      "SELECT id FROM m WHERE c IN ('a ', 'x')",
      "SELECT id FROM m WHERE s = ANY (ARRAY['abc', 'x'::\"char\"])",
      "SELECT id FROM m WHERE s LIKE 'ab'::\"char\"",
      "SELECT id FROM m WHERE s LIKE 'a '::bpchar",
  });
}

TEST(SameMeaningTest, AQueryOfWithDoesNotHideTheChangedTable) {
  ExpectSame({
      kThreeRows,
      "WITH m AS (SELECT 1 AS id) UPDATE m SET s = 'x' WHERE id IN (SELECT id FROM m)",
      "WITH m AS (SELECT ctid, 2 AS id FROM m) DELETE FROM m WHERE id = 2 RETURNING s",
      "SELECT * FROM m ORDER BY id",
  });
}

TEST(SameMeaningTest, TheSchemaOfAColumnChoosesAmongTablesOfOneName) {
  ExpectSame({
      kThreeRows,
      "CREATE TABLE public.m (id int); INSERT INTO public.m VALUES (1), (2), (3)",
      "SELECT id FROM public.m WHERE id = (SELECT max(id) FROM m WHERE public.m.id < 3)",
      "SELECT id FROM m WHERE id = (SELECT max(id) FROM public.m WHERE public.m.id < 3)",
      "SELECT m.id FROM public.m, pg_temp.m",
      "SELECT m.* FROM public.m, pg_temp.m",
      "DELETE FROM public.m USING pg_temp.m WHERE m.id = 1",
      "UPDATE m SET s = 'x' FROM public.m WHERE pg_temp.m.id = public.m.id + 1; TABLE m ORDER BY 1",
      "SELECT public.m.id FROM pg_temp.m, public.m WHERE pg_temp.m.id = public.m.id + 2 FOR UPDATE",
      "DELETE FROM public.m WHERE id = (SELECT min(id) FROM pg_temp.m WHERE public.m.id > 1)",
      "DROP TABLE pg_temp.m",
      "SELECT public.m.*, public.m.id + 1 AS next FROM m WHERE public.m.id > 1 ORDER BY 1",
      "DELETE FROM m WHERE public.m.id = 1 RETURNING public.m.id",
      "CREATE VIEW priced AS SELECT $$a$$::text AS t, '$1'::text AS u; TABLE priced",
      "DROP VIEW priced; DROP TABLE m",
  });
}

TEST(SameMeaningTest, AChangeInWithHasTheScopeOfAnyQueryOfWith) {
  const std::string_view fill =
      "TRUNCATE a, b; INSERT INTO a VALUES (1), (2); INSERT INTO b VALUES (1)";
  ExpectSame({
      "CREATE TABLE a (id int); CREATE TABLE b (id int)",
      fill,
      R"(WITH a AS (DELETE FROM b RETURNING id) DELETE FROM public.a
         WHERE EXISTS (SELECT FROM a WHERE a.id = public.a.id) RETURNING id)",
      fill,
      R"(WITH x AS (SELECT id FROM a), a AS (DELETE FROM b RETURNING id), y AS (SELECT id FROM a)
         SELECT (SELECT count(*) FROM x) AS x, (SELECT count(*) FROM y) AS y)",
      fill,
      "WITH a AS (DELETE FROM b RETURNING id) DELETE FROM a RETURNING id",
      fill,
      "WITH a AS (DELETE FROM b RETURNING id), c AS (UPDATE a SET id = 5 RETURNING id) TABLE c",
      "WITH a AS (DELETE FROM b) SELECT * FROM a",
      "DROP TABLE a, b",
  });
}

TEST(SameMeaningTest, AnOuterColumnGoesBeforeARowOfThatName) {
  ExpectSame({
      kThreeRows,
      R"(DELETE FROM m
         WHERE EXISTS (SELECT FROM (VALUES (2), (3)) s(n) WHERE n = id AND s IS NOT NULL))",
      R"(SELECT (SELECT id FROM (SELECT 1 AS z) id) AS id, (SELECT r FROM (SELECT 1) r) AS r
         FROM m ORDER BY 1)",
  });
}

TEST(SameMeaningTest, ATableMayBeCalledExcluded) {
  ExpectSame({
      R"(CREATE TEMP TABLE excluded (id int PRIMARY KEY, v int);
         INSERT INTO excluded VALUES (1, 100))",
      R"(INSERT INTO excluded AS e VALUES (1, 5)
         ON CONFLICT (id) DO UPDATE SET v = excluded.v + e.v RETURNING *)",
  });
}

TEST(SameMeaningTest, TheSearchPathPlacesTemporaryTables) {
  ExpectSame({
      "CREATE TABLE a AS SELECT 1 AS id; CREATE TEMP TABLE a AS SELECT 2 AS id; TABLE a",
      "SET search_path = public, pg_temp; TABLE a",
      "SELECT relpersistence FROM pg_class WHERE oid = 'a'::regclass",
      "UPDATE a SET id = 3 RETURNING public.a.id; TABLE pg_temp.a",
      "DROP TABLE a; TABLE a",
      "SET search_path = pg_temp, public; CREATE TABLE made (id int)",
      "SELECT relpersistence FROM pg_class WHERE relname = 'made'",
  });
}

TEST(SameMeaningTest, TheSearchPathPlacesSystemSchemas) {
  ExpectSame({
      "CREATE TABLE public.pg_tables (n int); CREATE TABLE public.tables (n int)",
      "SET search_path = public, pg_catalog; TABLE pg_tables",
      "SET search_path = information_schema, public; SELECT count(table_name) > 0 FROM tables",
      "SET search_path = public, information_schema; TABLE tables",
      "DROP TABLE public.pg_tables, public.tables",
  });
}

TEST(SameMeaningTest, TwoNamesForOneTableDropOnlyThat) {
  ExpectSame({
      "CREATE TABLE hidden AS SELECT 1 AS a; CREATE TEMP TABLE hidden (a int)",
      "DROP TABLE pg_temp.hidden, hidden; TABLE hidden",
      "DROP TABLE hidden, public.hidden",
  });
}

TEST(SameMeaningTest, AQueryInWithRecursiveNeedNotBeRecursive) {
  ExpectSame({
      "WITH RECURSIVE r AS (SELECT 1 AS n EXCEPT SELECT 1) TABLE r",
      "WITH RECURSIVE r AS (SELECT 1 AS n INTERSECT SELECT 2) TABLE r",
      "WITH RECURSIVE r AS (SELECT 1 AS n UNION ALL SELECT 2.5 ORDER BY 1 DESC LIMIT 1) TABLE r",
  });
}

TEST(SameMeaningTest, AWindowHasTheClausesOfAllThatItIsBasedOn) {
  ExpectSame({
      R"(SELECT a, count(*) OVER v AS n, row_number() OVER (v ORDER BY a DESC) AS r,
         sum(a) OVER x AS s FROM generate_series(1, 5) a
         WINDOW w AS (PARTITION BY a % 2), v AS (w), x AS (v ORDER BY a) ORDER BY a)",
  });
}

TEST(SameMeaningTest, AVolatileOperandIsEvaluatedOnce) {
  ExpectSame({
      "CREATE SEQUENCE once",
      R"(SELECT CASE nextval('once') WHEN 2 THEN 'b' WHEN 1 THEN 'a' || n END AS c
         FROM (SELECT 1 n) v)",
      "SELECT nullif(nextval('once'), 3) AS n",
      "SELECT nextval('once') NOT IN (4, 3) AS n",
      "SELECT nextval('once') = ANY ('{1,2}') AS n",
      "WITH a AS NOT MATERIALIZED (SELECT nextval('once') AS n) SELECT * FROM a, a b",
      "SELECT count(*) FROM generate_series(1, 200) WHERE nullif(floor(random() * 2), 1) = 1",
      "SELECT count(*) FROM generate_series(1, 200) WHERE floor(random() * 2)::int NOT IN (0, 1)",
      "DROP SEQUENCE once",
  });
}

TEST(SameMeaningTest, ADefaultDoesNotDependOnTheWritersSettings) {
  ExpectSame({
      "CREATE SCHEMA other",
      "CREATE SEQUENCE other.q START 50",
      "CREATE SEQUENCE q START 5",
      R"(CREATE TABLE z (a bigint DEFAULT nextval('Q') + 0 * nextval('q'::regclass),
         t timestamptz DEFAULT '2020-01-01 00:00', d date DEFAULT DATE '01/02/2020'))",
      "SET search_path = other; SET TimeZone = 'Asia/Tokyo'; SET DateStyle = 'ISO, DMY'",
      "INSERT INTO public.z DEFAULT VALUES RETURNING a < 50 AS is_own, t, d",
      "DROP TABLE public.z; DROP SEQUENCE public.q",
      "DROP SEQUENCE q",
      "RESET search_path; DROP SCHEMA other",
  });
}

TEST(SameMeaningTest, AParameterKeepsItsEra) {
  ExpectSame({
      R"(PREPARE era(date, timestamp, timestamptz) AS
         SELECT $1 + 1 AS d, greatest($2) AS t, greatest($3) AS z)",
      "EXECUTE era('0044-03-15 BC', '0044-03-15 12:00 BC', '0001-01-01 00:00+00 BC')",
      "EXECUTE era('12345-01-01', 'infinity', '-infinity')",
  });
}

}  // namespace
}  // namespace varve
