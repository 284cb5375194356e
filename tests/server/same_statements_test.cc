// Statements that define and change tables, to PostgreSQL 15 and to Varve: both must answer the
// same. A case leaves nothing behind.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/server/both_servers.h"
#include "tests/server/same_statements.h"

namespace varve {
namespace {

TEST(SameStatementsTest, SubqueriesReadTheStateBeforeTheStatement) {
  ExpectSame({
      "CREATE TEMP TABLE early(a bigint); CREATE TEMP TABLE joined AS SELECT generate_series(0, 4) "
      "AS a",
      "INSERT INTO early VALUES (1), ((SELECT count(*) FROM early)), ((SELECT max(a) FROM early)) "
      "RETURNING a",
      "DELETE FROM early USING joined WHERE early.a = joined.a RETURNING (SELECT count(*) FROM "
      "joined)",
  });
}

TEST(SameStatementsTest, ASequenceGivesEachRowItsOwnNumber) {
  ExpectSame({
      "CREATE SEQUENCE q; CREATE TABLE counted(id int PRIMARY KEY, n serial, m int)",
      "INSERT INTO counted(id) VALUES (1), (2), (3)",
      "UPDATE counted SET n = nextval('q') WHERE id = 9",
      "UPDATE counted SET n = -nextval('q')::int RETURNING n",
      "UPDATE counted SET n = DEFAULT RETURNING n, nextval('q')",
      "UPDATE counted SET n = DEFAULT FROM (VALUES (1)) v(i) WHERE id > i",
      "SELECT n FROM counted ORDER BY n",
      "UPDATE counted SET n = i, m = i FROM (VALUES (nextval('q')), (NULL)) v(i) WHERE id = 1 AND "
      "i > 0",
      "UPDATE counted SET id = 1 FROM (VALUES (1, 9)) v(i, s) WHERE id = i RETURNING *",
      "DROP TABLE counted; DROP SEQUENCE q",
  });
}

TEST(SameStatementsTest, AColumnKeepsItsSequenceThroughRenames) {
  ExpectSame({
      "CREATE TABLE y(a serial, i int GENERATED ALWAYS AS IDENTITY, c int); CREATE SEQUENCE "
      "z_c_seq",
      "ALTER TABLE y RENAME TO z; ALTER TABLE z RENAME a TO b; CREATE TABLE y(a serial)",
      "SELECT pg_get_serial_sequence(t, c) FROM (VALUES ('y', 'a'), ('z', 'b'), ('z', 'i'), ('z', "
      "'c')) v(t, c)",
      "SELECT pg_get_serial_sequence('z', 'a')",
      "DROP TABLE y, z; DROP SEQUENCE z_c_seq",
  });
}

TEST(SameStatementsTest, ThePrimaryKeyOfATemporaryTable) {
  ExpectSame({
      "CREATE TEMP TABLE keyed(a int, b int, PRIMARY KEY (b, a))",
      "CREATE TEMP TABLE unkeyed(a int, PRIMARY KEY (b))",
      "INSERT INTO keyed VALUES (NULL, 1)",
      "SELECT conname, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = "
      "'keyed'::regclass AND contype = 'p'",
  });
}

TEST(SameStatementsTest, SeveralColumnsFromOneRow) {
  ExpectSame({
      "CREATE TABLE t(id int PRIMARY KEY, a int, b text, c numeric(10,2))",
      "CREATE TABLE u(id int, x int, y text)",
      "INSERT INTO t VALUES (1,0,'0',0),(2,0,'0',0),(3,0,'0',0)",
      "INSERT INTO u VALUES (1,10,'ten'),(2,20,'twenty'),(2,30,'thirty')",
      "UPDATE t SET (a,b) = (SELECT x,y FROM u WHERE u.id = t.id ORDER BY x DESC LIMIT 1)",
      "SELECT * FROM t ORDER BY id",
      "UPDATE t SET (a,b) = (SELECT x,y FROM u WHERE u.id = t.id)",
      "UPDATE t SET (a,b) = (SELECT sum(x), max(y) FROM u), (c) = (SELECT 7.125) WHERE id = 3",
      "UPDATE t SET (a,b) = (u.x, u.y) FROM u WHERE u.id = t.id AND u.id = 1",
      "UPDATE t SET (a,b) = ROW(DEFAULT, 'd') WHERE id = 2",
      "SELECT * FROM t ORDER BY id",
      "UPDATE t SET (a,b) = (1,'x','y')",
      "UPDATE t SET (a,b) = (SELECT 1)",
      "UPDATE t SET (a,b) = (5)",
      "INSERT INTO t VALUES (1,5,'n',1) ON CONFLICT (id) DO UPDATE SET (a,b) = (excluded.a, "
      "excluded.b || t.b) RETURNING *",
      "INSERT INTO t VALUES (2,5,'n',1) ON CONFLICT (id) DO UPDATE SET (a,b) = (SELECT excluded.a "
      "+ count(*), t.b FROM u) RETURNING *",
      "DROP TABLE t",
      "DROP TABLE u",
  });
}

TEST(SameStatementsTest, WhatWasJoinedIsReturned) {
  ExpectSame({
      "CREATE TABLE t(id int, a int)",
      "CREATE TABLE u(id int, x int)",
      "INSERT INTO t VALUES (1,1),(2,2)",
      "INSERT INTO u VALUES (1,10),(2,20)",
      "UPDATE t SET a = x FROM u WHERE t.id = u.id RETURNING *",
      "UPDATE t SET a = x FROM u AS v WHERE t.id = v.id RETURNING t.a, v.*, v.x + 1 AS y",
      "UPDATE t SET a = s FROM (SELECT 1 AS i, sum(x) AS s FROM u) AS v WHERE t.id = i AND t.id = "
      "1 RETURNING *",
      "UPDATE t SET a = 0 FROM u WHERE t.id = u.id AND x > 100 RETURNING u.x",
      "DELETE FROM t USING u WHERE t.id = u.id AND t.id = 2 RETURNING *, u.x",
      "DROP TABLE t",
      "DROP TABLE u",
  });
}

TEST(SameStatementsTest, ChangesInWith) {
  ExpectSame({
      "CREATE TABLE inbox(id int PRIMARY KEY, a int, b text)",
      "CREATE TABLE archive(id int, note text DEFAULT 'none')",
      "INSERT INTO inbox VALUES (1,10,'x'),(2,20,'y'),(3,30,'z')",
      "WITH moved AS (DELETE FROM inbox WHERE id = 1 RETURNING *) INSERT INTO archive SELECT id, b "
      "FROM moved",
      "WITH up AS (UPDATE inbox SET a = a + 1 WHERE id = 2 RETURNING id, a) SELECT * FROM up",
      "WITH two AS (SELECT 2 AS n), ins(x, y) AS (INSERT INTO inbox SELECT n + 7, 90, 'n' FROM two "
      "RETURNING id, b) SELECT x, y, n FROM ins, two",
      "WITH gone AS (DELETE FROM inbox WHERE id = 9) INSERT INTO archive(id) VALUES (9)",
      "SELECT * FROM inbox ORDER BY id",
      "SELECT * FROM archive ORDER BY id",
      "CREATE TABLE like_inbox (LIKE inbox INCLUDING ALL, extra int)",
      "INSERT INTO like_inbox VALUES (1,1,'a',1)",
      "INSERT INTO like_inbox VALUES (1,1,'a',1)",
      "PREPARE q(int) AS SELECT id FROM archive WHERE id = $1",
      "EXECUTE q(3 * 3)",
      "DROP TABLE inbox",
      "DROP TABLE archive",
      "DROP TABLE like_inbox",
  });
}

TEST(SameStatementsTest, Defaults) {
  ExpectSame({
      "CREATE TABLE d(id int PRIMARY KEY, a int DEFAULT 7, b text DEFAULT 'x' NOT NULL, c "
      "timestamptz DEFAULT now(), u uuid DEFAULT gen_random_uuid(), n numeric(6,2) DEFAULT 1.005)",
      "INSERT INTO d(id) VALUES (1),(2),(3)",
      "SELECT count(DISTINCT u), min(a), max(b), max(n), count(DISTINCT c) FROM d",
      "INSERT INTO d VALUES (4, DEFAULT, DEFAULT, DEFAULT, DEFAULT, 5)",
      "INSERT INTO d VALUES (5, 50)",
      "INSERT INTO d(id,a) SELECT 10 + g, NULL FROM generate_series(1,3) g",
      "INSERT INTO d(id,b) VALUES (20, NULL)",
      "UPDATE d SET a = DEFAULT, b = DEFAULT WHERE id = 11",
      "SELECT id, a, b, n FROM d ORDER BY id",
      "ALTER TABLE d ALTER a SET DEFAULT 9",
      "INSERT INTO d(id) VALUES (200) RETURNING a",
      "ALTER TABLE d ALTER COLUMN a DROP DEFAULT",
      "INSERT INTO d(id) VALUES (201) RETURNING a",
      "ALTER TABLE d ADD COLUMN z int NOT NULL DEFAULT 5",
      "SELECT z FROM d WHERE id = 1",
      "ALTER TABLE d RENAME COLUMN z TO zed",
      "ALTER TABLE d RENAME TO dd",
      "INSERT INTO dd(id) VALUES (301) RETURNING b, zed",
      "ALTER TABLE dd ADD COLUMN zz int NOT NULL",
      "SELECT column_name, column_default, is_nullable FROM information_schema.columns WHERE "
      "table_name = 'dd' ORDER BY ordinal_position",
      "DROP TABLE dd",
      "CREATE TABLE dd(a int DEFAULT (SELECT 1))",
      "CREATE TABLE dd(a int, b int DEFAULT 'x')",
      "CREATE TABLE dd(id int)",
      "INSERT INTO dd DEFAULT VALUES RETURNING id",
      "DROP TABLE dd",
  });
}

TEST(SameStatementsTest, Views) {
  ExpectSame({
      "CREATE TABLE vt(id int, name text, n numeric(8,2))",
      "INSERT INTO vt VALUES (1,'one',1.5),(2,'two',2.5),(3,'three',3)",
      "CREATE VIEW big AS SELECT id, name, n * 2 AS twice FROM vt WHERE id > 1",
      "SELECT * FROM big ORDER BY id",
      "SELECT twice, big.name FROM public.big WHERE id = 3",
      "CREATE VIEW biggest(x, \"Y z\") AS WITH m AS (SELECT max(id) AS i FROM big) SELECT b.id, "
      "b.name FROM big b, m WHERE b.id = m.i",
      "SELECT * FROM biggest",
      "WITH vt AS (SELECT 99 AS id, 'cte' AS name, 1 AS n) SELECT * FROM big ORDER BY id",
      "SELECT table_name, table_type FROM information_schema.tables WHERE table_name LIKE 'big%' "
      "ORDER BY 1",
      "SELECT column_name, data_type FROM information_schema.columns WHERE table_name = 'biggest' "
      "ORDER BY ordinal_position",
      "DROP TABLE vt",
      "DROP TABLE big",
      "DROP VIEW vt",
      "CREATE VIEW big AS SELECT 1 AS a",
      "CREATE TABLE big(a int)",
      "CREATE OR REPLACE VIEW big AS SELECT 1 AS a",
      "CREATE VIEW two AS SELECT 1 AS a, 2 AS a",
      "BEGIN",
      "CREATE VIEW tx AS SELECT 5 AS five",
      "SELECT * FROM tx",
      "ROLLBACK",
      "SELECT * FROM tx",
      "DROP TABLE vt CASCADE",
      "SELECT * FROM biggest",
  });
}

TEST(SameStatementsTest, ElementsOfArrayTexts) {
  ExpectSame({
      R"(SELECT unnest('{"-1 days +02:00:00",NULL,"1 mon -00:00:01"}'::interval[]))",
      R"(SELECT interval '-22 hours' = ANY ('{"-1 days +02:00:00"}'))",
      R"(SELECT unnest('{"0044-03-15 BC",-infinity}'::date[]))",
      R"(SELECT unnest('{"0044-03-15 10:00 BC",infinity}'::timestamp[]))",
      "SELECT unnest('{AB,NULL}'::bytea[])",
      "SELECT 1.01 = ANY ('{1.005}'::numeric(9,2)[]), ARRAY[1.005]::numeric(9,2)[]",
      "SELECT '{abcd}'::varchar(2)[], '{a}'::char(3)[], '{10:00:00.6}'::time(0)[]",
      "SELECT x::varchar(2)[], x::varchar(2)[] || x FROM (VALUES ('{abcd}'::varchar[])) v(x)",
      "SELECT x || '{xyz}', array_append(x, 'xyz'), x = '{abc}', x @> '{abc}', (x || "
      "'{xyz}')::varchar(2)[] FROM (SELECT '{ab}'::varchar(2)[]) v(x)",
      "SELECT '{12345}'::numeric(3,1)[]",
  });
}

TEST(SameStatementsTest, ArraysInScans) {
  ExpectSame({
      "CREATE TABLE t (s varchar)",
      "INSERT INTO t VALUES ('ab'), (' b'), ('b'), ('NULL')",
      "SELECT s FROM t WHERE s = ANY ('{abc}'::varchar(2)[])",
      "SELECT s FROM t WHERE s = ANY ('{a, b}')",
      "SELECT s FROM t WHERE s <> ALL ('{a, NULL}')",
      "PREPARE p AS SELECT s FROM t WHERE s = ANY (CAST($1::text[] AS text[]))",
      "EXECUTE p(ARRAY['ab'])",
      "PREPARE q AS SELECT $1::numeric::int",
      "EXECUTE q(1.6)",
      "DROP TABLE t",
  });
}

TEST(SameStatementsTest, SequencesWithCapitalsAndNewOptions) {
  ExpectSame({
      R"(CREATE SCHEMA "Ap"; SET search_path = "Ap"; CREATE TABLE "T" (id serial))",
      R"(INSERT INTO "T" DEFAULT VALUES RETURNING id)",
      R"(ALTER SEQUENCE "T_id_seq" INCREMENT 10 MAXVALUE 20)",
      R"(INSERT INTO "T" DEFAULT VALUES RETURNING id)",
      R"(INSERT INTO "T" DEFAULT VALUES RETURNING id)",
      R"(CREATE VIEW v ("Id", "order") AS SELECT id, id FROM "T")",
      R"(SELECT "Id", "order" FROM v ORDER BY 1)",
      R"(DROP VIEW v; DROP TABLE "T"; DROP SCHEMA "Ap")",
  });
}

TEST(SameStatementsTest, JsonbSubscripts) {
  ExpectSame({
      "CREATE TABLE t (j jsonb)",
      R"(INSERT INTO t VALUES ('{"a": [1, null], "0": 2}'), ('[3, 4]'), ('5'), (NULL))",
      "SELECT j['a'], j['a'][1], j[0], j[-1], j['1'], j[NULL] FROM t ORDER BY j::text",
      "DROP TABLE t",
  });
}

TEST(SameStatementsTest, Sequences) {
  ExpectSame({
      "CREATE SEQUENCE s",
      "SELECT nextval('s'), nextval('s')",
      "SELECT currval('s'), lastval()",
      "SELECT last_value, is_called FROM s",
      "CREATE SEQUENCE short MAXVALUE 9",
      "SELECT nextval('short')",
      "SELECT last_value FROM short",
      "DROP SEQUENCE short",
      "SELECT setval('s', 10)",
      "SELECT nextval('s')",
      "SELECT setval('s', 20, false)",
      "BEGIN",
      "SELECT nextval('s')",
      "ROLLBACK",
      "SELECT nextval('s') FROM generate_series(1, 3)",
      "CREATE SEQUENCE s",
      "CREATE SEQUENCE c INCREMENT BY -2 MAXVALUE 5 MINVALUE 1 CYCLE",
      "SELECT nextval('c'), nextval('c'), nextval('c'), nextval('c')",
      "CREATE SEQUENCE d MAXVALUE 2",
      "SELECT nextval('d'), nextval('d')",
      "SELECT nextval('d')",
      "ALTER SEQUENCE s RESTART",
      "SELECT nextval('s')",
      "CREATE TABLE ser(id serial PRIMARY KEY, g int GENERATED ALWAYS AS IDENTITY, h bigint "
      "GENERATED BY DEFAULT AS IDENTITY (START 100), x text)",
      "INSERT INTO ser(x) VALUES ('a'), ('b') RETURNING *",
      "SELECT nextval(pg_get_serial_sequence('ser', 'g'))",
      "DROP SEQUENCE ser_id_seq",
      "DISCARD SEQUENCES",
      "SELECT currval('s')",
      "SELECT nextval('missing')",
      "DROP TABLE ser",
      "DROP SEQUENCE s, c, d",
      "DROP SEQUENCE s",
  });
}

TEST(SameStatementsTest, Intervals) {
  ExpectSame({
      "SELECT x > interval '23 hours', x = '22 hours', x IN ('22 hours', '1 day'), greatest(x, '23 "
      "hours') FROM (SELECT interval '1 day' - interval '2 hours') v(x)",
      "SELECT count(DISTINCT x), max(x), count(*) FILTER (WHERE x = ANY (ARRAY[interval '22 "
      "hours'] || x * 0)) FROM (VALUES (interval '1 day -2 hours'), ('22 hours'), ('23 hours')) "
      "v(x)",
      "SELECT count(*) FROM (VALUES (interval '1 day -2 hours'), ('22 hours'), ('170000000 "
      "years')) v(x) GROUP BY x ORDER BY x",
      "SELECT count(*) OVER (ORDER BY x RANGE interval '1 hour' PRECEDING) FROM (VALUES (interval "
      "'22 hours'), ('23 hours')) v(x)",
      "SELECT d + interval '1 month', d + interval '30 days', d + interval '1 day' * 30, d + (30 "
      "|| ' days')::interval FROM (VALUES (date '2024-01-31')) v(d)",
      "SELECT d FROM (VALUES (date '2024-01-31')) v(d) WHERE d+interval '1 month'>'2024-02-29' OR "
      "d+interval '30 days'>'2024-02-29'",
      "SELECT max(d+interval '1 month'), max(d+interval '30 days') FROM (VALUES (date "
      "'2024-01-31')) v(d)",
      "SELECT d+interval '1 month', d+interval '30 days', count(*) FROM (VALUES (date "
      "'2024-01-31'),('2024-01-30')) v(d) GROUP BY 1, 2 ORDER BY 2",
      "PREPARE p(interval, interval) AS SELECT d+$1, d+$2 FROM (VALUES (date '2024-01-31')) v(d)",
      "EXECUTE p('1 month','30 days')",
      "SELECT count(*) OVER (ORDER BY d RANGE BETWEEN interval '1 day' PRECEDING AND CURRENT ROW) "
      "FROM (VALUES (date '2024-01-31'),('2024-01-30')) v(d)",
      "SELECT sum(x), avg(x) FROM (VALUES (interval '23 hour'),('1 mon 29 days 3 hours'),('2 "
      "days'),(NULL)) v(x)",
  });
}

TEST(SameStatementsTest, OrderedSetAggregates) {
  ExpectSame({
      "SELECT percentile_disc(0.07) WITHIN GROUP (ORDER BY x), percentile_disc(0) WITHIN GROUP "
      "(ORDER BY x), percentile_disc(NULL) WITHIN GROUP (ORDER BY x) FROM generate_series(1, 100) "
      "x",
      "SELECT percentile_disc(0.5) WITHIN GROUP (ORDER BY x), mode() WITHIN GROUP (ORDER BY x), "
      "percentile_cont(0.5) WITHIN GROUP (ORDER BY x), percentile_cont(0.25) WITHIN GROUP (ORDER "
      "BY x DESC), percentile_disc(0.1) WITHIN GROUP (ORDER BY x DESC) FROM (VALUES "
      "(1.5),(1.5),(12.5),(NULL),(3)) v(x)",
      "SELECT mode() WITHIN GROUP (ORDER BY x), mode() WITHIN GROUP (ORDER BY x DESC), "
      "percentile_disc(0.5) WITHIN GROUP (ORDER BY x) FILTER (WHERE x > 1), percentile_cont(0.5) "
      "WITHIN GROUP (ORDER BY x) FROM (VALUES (3),(3),(1),(1),(2),(5),(5),(NULL)) v(x)",
      "SELECT g, mode() WITHIN GROUP (ORDER BY x), percentile_disc(0.5) WITHIN GROUP (ORDER BY x) "
      "FROM (VALUES (1,'b'),(1,'a'),(2,NULL)) v(g,x) GROUP BY g ORDER BY g",
      "SELECT mode() WITHIN GROUP (ORDER BY x), percentile_disc(0.5) WITHIN GROUP (ORDER BY x), "
      "percentile_cont(0.5) WITHIN GROUP (ORDER BY x) FROM (VALUES (1)) v(x) WHERE false",
      "SELECT mode() WITHIN GROUP (ORDER BY x), percentile_disc(0.5) WITHIN GROUP (ORDER BY x) "
      "FROM (VALUES (ARRAY[1,2]),(ARRAY[10])) v(x)",
  });
}

TEST(SameStatementsTest, NamesOfTimeZones) {
  ExpectSame({
      "SELECT t AT TIME ZONE 'UTC+3', t AT TIME ZONE 'PST', t AT TIME ZONE 'cet', t AT TIME ZONE "
      "'+05:30', t AT TIME ZONE '-3', t AT TIME ZONE 'Europe/Berlin', t AT TIME ZONE "
      "'america/new_york', t AT TIME ZONE 'UTC', t AT TIME ZONE 'Etc/GMT+3', t AT TIME ZONE "
      "'Etc/GMT0' FROM (VALUES (timestamptz '2026-07-01 12:00+00'), ('infinity'), (NULL), "
      "('1800-01-01')) v(t)",
      "SELECT t AT TIME ZONE 'UTC+3', t AT TIME ZONE 'Europe/Berlin' FROM (VALUES (timestamp "
      "'2026-03-29 02:30'), ('2026-10-25 02:30'), ('-infinity')) v(t)",
      "SELECT now() AT TIME ZONE 'nowhere'",
      "SELECT timestamptz '2026-07-01 12:00 CET', timestamptz '2026-07-01 12:00 PST', timestamptz "
      "'2026-07-01 12:00 Europe/Berlin', timestamptz '2026-07-01 12:00 UTC+3', timetz '12:00 CET'",
      "SELECT make_timestamptz(2026,7,1,12,0,0,'CET')",
      "SELECT make_timestamptz(2026,7,1,12,0,0,'+3')",
      "SET TimeZone = 'Europe/Berlin'",
      "SELECT make_timestamptz(2026,7,1,12,0,0), date_trunc('day', timestamptz '2026-07-01 "
      "23:00+00'), * FROM generate_series(timestamptz '2026-03-28', '2026-03-30', '1 day')",
      "SELECT * FROM generate_series(timestamptz '2026-03-29', '2026-03-29 04:00', '1 hour')",
      "SELECT generate_series(date '2026-01-31', date '2026-05-01', '1 month'), "
      "generate_series(1,7,2)",
  });
}

TEST(SameStatementsTest, ValuesThatTheirTextDoesNotOrder) {
  ExpectSame({
      "SELECT x, y FROM (VALUES (10, 1), (9, 2), (9, NULL), (9.5, 0)) v(x, y) ORDER BY (x, y)",
      "SELECT x, y FROM (VALUES (10, 1), (9, 2), (9, NULL)) v(x, y) ORDER BY (x, y) DESC",
      "SELECT array_agg(x ORDER BY v) FROM (VALUES (10, 1), (9, 2)) v(x, y)",
      "SELECT k, count(*) FROM (VALUES (0,1.0,0,0,0,0,0,0,0,0,1), (0,1.00,0,0,0,0,0,0,0,0,1)) "
      "v(a,n,c,d,e,f,g,h,i,j,k) GROUP BY n, k",
      "SELECT '10'::jsonb>'9'::jsonb, '{\"a\":1.0}'::jsonb='{\"a\":1}', '1.0'::jsonb IN ('1','2'), "
      "'1'::jsonb IS DISTINCT FROM '1.00', greatest('10'::jsonb,'9'), nullif('1.0'::jsonb,'1')",
      "SELECT x FROM (VALUES "
      "('10'::jsonb),('9'),('\"b\"'),('\"ab\"'),('null'),('[]'),('[[]]'),('[null]'),('[1,2]'),('[3]"
      "'),('{}'),('{\"b\":1,\"aa\":1}'),('{\"c\":1,\"d\":1}'),('{\"a\":[2]}'),('{\"a\":10}'),('"
      "true'),('false'),('-1.5'),(NULL)) v(x) ORDER BY x",
      "SELECT x FROM (VALUES "
      "(-0.05::numeric),(-0.5),(-0.51),(0),(0.001),(0.01),(100),(99.9),(-10),('NaN'),('Infinity'),("
      "'-Infinity')) v(x) ORDER BY x",
      "CREATE TABLE j(id int, x jsonb, n numeric, v interval, c char(4), z timetz, u uuid)",
      "INSERT INTO j VALUES (1,'10',10,'1 mon','ab','12:00+00'),(2,'9',9,'40 "
      "days','b','13:00+03'),(3,'9.0',9.0,'30 days','ab ','11:00+00')",
      "SELECT id FROM j ORDER BY x, id",
      "SELECT id FROM j ORDER BY v, id",
      "SELECT id FROM j ORDER BY z, id",
      "SELECT max(n), max(v), max(z) FROM j",
      "SELECT count(DISTINCT x), count(DISTINCT n), count(DISTINCT v), count(DISTINCT c) FROM j",
      "SELECT count(*) FROM (SELECT DISTINCT n FROM j) s",
      "SELECT count(*) FROM j GROUP BY x ORDER BY 1",
      "SELECT n + 0 = 9, count(*), sum(n), max(id) FROM j GROUP BY n ORDER BY n",
      "SELECT n > 9, count(*) FROM j GROUP BY n HAVING count(*) > 1 AND n < 10",
      "SELECT * FROM (SELECT n FROM j WHERE id <> 3) s GROUP BY n ORDER BY 1",
      "SELECT round(n), (SELECT count(*) FROM j k WHERE k.n = j.n) FROM j GROUP BY n ORDER BY 1",
      "SELECT round(n + id) FROM j GROUP BY n, n + id ORDER BY 1",
      "SELECT extract(year FROM d), count(*), rank() OVER (ORDER BY extract(year FROM d)) FROM "
      "(VALUES (date '2020-01-01'),('2020-02-01'),('2021-01-01'),(NULL)) v(d) GROUP BY 1 ORDER BY "
      "1",
      "SELECT count(*) FROM (SELECT n FROM j UNION SELECT 9.00) s",
      "SELECT round(n) FROM (SELECT n FROM j INTERSECT SELECT 9.000) s",
      "SELECT round(n) FROM (SELECT n FROM j EXCEPT SELECT 9.000) s",
      "SELECT round(n) FROM (SELECT n FROM j EXCEPT ALL SELECT 9.000) s ORDER BY 1",
      "SELECT round(n), z FROM (SELECT n, NULL::int z FROM j INTERSECT ALL SELECT n + 0.00, NULL "
      "FROM j) s ORDER BY 1",
      "SELECT sum(DISTINCT n) FROM j WHERE id < 3",
      "DROP TABLE j",
  });
}

TEST(SameStatementsTest, PaddingEscapesScalarsAndReals) {
  ExpectSame({
      "SELECT row(NULL, 1), row(NULL, NULL), concat('a'::char(3), '|'), format('%s|', "
      "'a'::char(3)), chr(8364)",
      "CREATE TABLE reals(r real)",
      "INSERT INTO reals VALUES (0.1), (3.3)",
      "SELECT r FROM reals WHERE r IN (0.1, 3.3)",
      "SELECT r FROM reals WHERE r NOT IN (0.1, 3.3)",
      "SELECT r FROM reals WHERE r IN (0.1)",
      "SELECT r FROM reals WHERE r = ANY (ARRAY[0.1, 3.3])",
      "DROP TABLE reals",
      "SELECT c LIKE 'ab', c ~ 'b$', octet_length(c), length(c) FROM (SELECT 'ab'::char(4)) v(c)",
      "SELECT 'a b' ~ 'a\\b', 'a\\' ~ 'a\\B', regexp_replace('a b', '\\b', 'X')",
      "SELECT '5'::jsonb->0, '5'::jsonb->>-1, '5'::jsonb->1, '5'::json->0, '[4]'::jsonb->0, "
      "'{\"a\":1}'::jsonb->0, '\"x\"'::jsonb->>0, '5'::jsonb#>'{0}'",
      "SELECT concat_ws(',', 1, NULL, 'a', ''), concat_ws(NULL, 'a', 'b'), concat_ws(',', NULL, "
      "NULL) = '', concat_ws(s, 'a', ARRAY[1], true, 1.50) FROM (VALUES ('-'),(NULL)) v(s)",
  });
}

TEST(SameStatementsTest, PrimaryKeyOfLongTableHasOneName) {
  const std::string kept(57, 'k');
  const std::string table = kept + "ééé";
  ExpectSame({
      "CREATE TABLE " + table + "(id int PRIMARY KEY)",
      "SELECT conname::text FROM pg_constraint WHERE conname LIKE 'kkk%'",
      "INSERT INTO " + table + " VALUES (1), (1)",
      "INSERT INTO " + table + " VALUES (1), (1) ON CONFLICT ON CONSTRAINT " + kept +
          "_pkey DO NOTHING",
      "DROP TABLE " + table,
  });
}

TEST(SameStatementsTest, SettingsHaveUnits) {
  ExpectSame({
      "SET statement_timeout='90s'",
      "SELECT name::text, setting || '', unit || '' FROM pg_settings WHERE name IN "
      "('statement_timeout', 'work_mem', 'temp_buffers') ORDER BY 1",
  });
}

TEST(SameStatementsTest, VarveSaysWhereItWouldAnswerOtherwise) {
  const Statements statements = {
      "SELECT sum(DISTINCT n) FROM (VALUES (9), (9.0)) v(n)",
      "SELECT r FROM (SELECT row(x) AS r FROM (VALUES (10), (9)) v(x)) s ORDER BY r",
      "SELECT a < b FROM (SELECT row(10, 1) AS a, row(9, 1) AS b) v",
      "SELECT '[1]'::jsonb ? 'a'",
      "SELECT '[1]'::jsonb @> '1'",
      "SELECT '[1]'::jsonb - 0",
      "WITH RECURSIVE x AS (TABLE ducklake_tag), ducklake_tag AS (SELECT 1) TABLE x",
      "WITH RECURSIVE r(n) AS (WITH u AS (SELECT 1) TABLE u UNION SELECT n FROM r) TABLE r",
      "DELETE FROM ducklake_tag USING current.ducklake_tag WHERE false RETURNING 1",
      "DELETE FROM ducklake_tag USING (SELECT 1) a NATURAL JOIN (SELECT 1) b RETURNING *",
      "UPDATE ducklake_tag SET value = '' FROM generate_series(1, 0) RETURNING *",
      "BEGIN; CREATE TABLE listed(a int[]); ROLLBACK",
  };
  EXPECT_THAT(Answers(BothServers::Get().varve_port, statements),
              testing::Each(testing::HasSubstr("0A000")));
}

}  // namespace
}  // namespace varve
