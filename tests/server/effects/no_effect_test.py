"""What has no effect is refused, unless the table in the code and in the manual lists it."""

import re
from pathlib import Path

import psycopg2

from tests.client.harness import Server
from tests.server.effects.fixture import ServerTest

ROOT = Path(__file__).parents[3]

EXAMPLES = {
    "CREATE INDEX": "CREATE INDEX i ON t (a)",
    "DROP INDEX": "DROP INDEX i",
    "CREATE FUNCTION varve_keep_*": "CREATE FUNCTION varve_keep_files() RETURNS trigger LANGUAGE plpgsql AS "
    "'BEGIN IF NOT NEW.path_is_relative THEN RETURN NULL; END IF; RETURN NEW; END'",
    "CREATE TRIGGER varve_keep_*": "CREATE TABLE ducklake_schema (schema_id bigint PRIMARY KEY, schema_uuid uuid, "
    "begin_snapshot bigint, end_snapshot bigint, schema_name varchar, path varchar, path_is_relative boolean);"
    "CREATE TRIGGER varve_keep_schemas BEFORE DELETE ON ducklake_schema FOR EACH ROW "
    "EXECUTE FUNCTION varve_keep_schemas()",
    "DROP FUNCTION varve_keep_*": "DROP FUNCTION public.varve_keep_files()",
    "DROP TRIGGER varve_keep_*": "DROP TRIGGER IF EXISTS varve_keep_schemas ON public.ducklake_schema",
    "REINDEX": "REINDEX TABLE t",
    "INCLUDE": "CREATE TABLE u (a int, b int, PRIMARY KEY (a) INCLUDE (b))",
    "CLUSTER ON": "ALTER TABLE t CLUSTER ON i",
    "TABLESPACE": "CREATE TABLE u (a int) TABLESPACE pg_default",
    "USING heap": "CREATE TABLE u (a int) USING heap",
    "COMPRESSION": "CREATE TABLE u (a text COMPRESSION lz4)",
    "SET STORAGE": "ALTER TABLE t ALTER b SET STORAGE PLAIN",
    "SET STATISTICS": "ALTER TABLE t ALTER b SET STATISTICS 5",
    "COPY FREEZE": "COPY t (a) FROM STDIN (FREEZE) <<< 1",
    "UNLOGGED": "CREATE UNLOGGED TABLE u (a int)",
    "SEQUENCE cache": "CREATE SEQUENCE u CACHE 5",
    "SET CONSTRAINTS ALL": "SET CONSTRAINTS ALL DEFERRED",
    "CONSTRAINT name": "CREATE TABLE u (a int CONSTRAINT k PRIMARY KEY)",
    "WITH security_barrier": "CREATE VIEW u WITH (security_barrier) AS SELECT 1",
    "WITH security_invoker": "CREATE VIEW u WITH (security_invoker) AS SELECT 1",
}
PATTERNS = {"SET": "SET {0} = 0; SET {0} = 1", "WITH": "CREATE TABLE u (a int) WITH ({} = 10)",
            "EXPLAIN": "EXPLAIN ({}) SELECT 1"}

REFUSED = """
SET client_encoding = LATIN1
SET DateStyle = German
SET IntervalStyle = iso_8601
SET standard_conforming_strings = off
SET password_encryption = md5
SET lc_numeric = 'de_DE'
SET default_table_access_method = columnar
SET varve.snapshots = 1
SET TRANSACTION SNAPSHOT '1'
SET CONSTRAINTS t_pkey DEFERRED
SELECT set_config('IntervalStyle', 'iso_8601', false)
SELECT set_config('my.a', 'b', false) WHERE false
SELECT 1 UNION SELECT (SELECT a FROM t ORDER BY b COLLATE "en_US")
SELECT * FROM other.public.t
SELECT a FROM t GROUP BY DISTINCT ROLLUP (a), ROLLUP (a)
SELECT a FROM t ORDER BY a USING >=
SELECT concat(VARIADIC ARRAY['a', 'b'])
SELECT * FROM t JOIN t u USING (a) AS j
SELECT * FROM generate_series(1, 2) AS g (a text)
WITH RECURSIVE r (a) AS (SELECT 1 UNION SELECT a FROM r) CYCLE a SET c USING p SELECT * FROM r
UPDATE t SET b[1] = 'x'
INSERT INTO t OVERRIDING USER VALUE VALUES (1)
EXPLAIN (FORMAT JSON) SELECT 1
EXPLAIN (ANALYZE false) SELECT 1
EXPLAIN (misspelled) SELECT 1
DECLARE c BINARY CURSOR WITH HOLD FOR SELECT 1
CREATE TABLE u (a text COLLATE "de_DE")
CREATE TABLE u (a int, PRIMARY KEY (a) DEFERRABLE)
CREATE TABLE u (a int) WITH (oids = true)
CREATE TABLE u USING columnar AS SELECT 1
CREATE VIEW u WITH (check_option = local) AS SELECT 1
CREATE VIEW u WITH (security_invoker = false) AS SELECT 1
ALTER TABLE t ADD CHECK (a > 0)
ALTER TABLE t ADD UNIQUE (a) DEFERRABLE
ALTER TABLE t ADD c int UNIQUE DEFERRABLE
CREATE UNIQUE INDEX ON t (lower(b))
CREATE UNIQUE INDEX ON t (b text_pattern_ops)
CREATE UNIQUE INDEX ON t USING hash (a)
CREATE UNIQUE INDEX ON t (a) WHERE a % 2 = 0
CREATE UNIQUE INDEX ON t (a) WHERE a > 0 OR b IS NULL
CREATE TABLE u (a timetz UNIQUE)
CREATE TABLE u (a json UNIQUE)
CREATE TEMP TABLE u (a int UNIQUE)
CREATE TEMP TABLE u (a int); CREATE UNIQUE INDEX ON u (a)
DO $$ BEGIN NULL; END $$
ALTER TABLE t ADD FOREIGN KEY (a) REFERENCES t
ALTER TABLE t ADD PRIMARY KEY USING INDEX i
CREATE VIEW v AS TABLE t; ALTER TABLE t DROP b CASCADE
CREATE SEQUENCE s; ALTER SEQUENCE s AS smallint
COMMENT ON INDEX i IS 'x'
DROP TABLE other.public.t
DROP FUNCTION f()
DROP TRIGGER varve_keep_files ON t
"""


def table_in_code():
    source = re.sub(r'"\s+"', "", (ROOT / "sql/settings/no_effect.cc").read_text())
    return re.findall(r'\{"([^"]+)",\s+"([^"]+)"\}', source)


class NoEffectTest(ServerTest):
    def setUp(self):
        super().setUp()
        self.assertEqual(self.sql("CREATE TABLE t (a int, b text)"), [])

    def test_the_manual_has_the_table_of_the_code(self):
        section = (ROOT / "docs/sql.md").read_text().split("## Accepted without effect")[1].split("\n## ")[0]
        rows = re.findall(r"^\| (`.+) \| (.+) \|$", section, re.MULTILINE)
        self.assertEqual([(features.replace("`", ""), reason) for features, reason in rows], table_in_code())

    def test_everything_listed_is_accepted(self):
        features = [feature for row, _ in table_in_code() for feature in row.split(", ")]
        self.assertLessEqual(set(EXAMPLES), set(features))
        for feature in features:
            word, _, name = feature.replace("*", "enabled").partition(" ")
            statement = EXAMPLES.get(feature) or PATTERNS.get(word, feature).format(name)
            self.sql("ROLLBACK; BEGIN")
            with self.subTest(statement):
                self.assertNotIsInstance(self.sql(statement), str)

    def test_the_rest_is_refused_with_a_hint(self):
        for statement in REFUSED.strip().splitlines():
            with self.subTest(statement):
                self.assertEqual(self.sql(statement), "0A000")
                self.assertTrue(self.sql.hint)

    def test_a_login_with_a_setting_that_would_be_ignored_fails(self):
        for setting in "transaction_read_only=on", "varve.read_only=on":
            with self.subTest(setting), self.assertRaisesRegex(psycopg2.OperationalError, "not supported"):
                self.connect(self.varve, options=f"-c {setting}")

    def test_a_login_with_another_encoding_is_switched_to_utf8(self):
        sql = self.connect(self.varve, options="-c client_encoding=WIN1252")
        self.assertEqual(sql("SELECT current_setting('client_encoding'), length('ü')"), [("UTF8", 1)])

    def test_a_reader_cannot_make_its_session_writable(self):
        with Server() as server:
            conninfo = f"host=127.0.0.1 port={server.port} password=secret"
            admin = self.connect(conninfo, user="varve")
            for statement in ("CREATE TABLE t (a int)", "CREATE USER varve PASSWORD 'secret' IN ROLE admin",
                              "CREATE USER ana PASSWORD 'secret' IN ROLE reader"):
                self.assertEqual(admin(statement), [])
            reader = self.connect(conninfo, user="ana", options="-c default_transaction_read_only=off")
            for attempt in ("BEGIN READ WRITE", "BEGIN; SET transaction_read_only = off", "BEGIN; RESET ALL",
                            "BEGIN; RESET transaction_read_only", "SET default_transaction_read_only = off",
                            "BEGIN; SELECT set_config('transaction_read_only', 'off', true)", "DISCARD ALL"):
                for write in "INSERT INTO t VALUES (1)", "ALTER TABLE t RENAME TO u":
                    reader(attempt)
                    self.assertIn(reader(write), ("25006", "25P02", "42501"), attempt)
                    reader("COMMIT")
            self.assertEqual(admin("TABLE t"), [])
