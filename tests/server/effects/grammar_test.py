"""Every build reads PostgreSQL 15's grammar, whichever libpg_query it has."""

import psycopg2.errors

from tests.server.effects.fixture import ServerTest

# Of PostgreSQL 16 and 17.
REFUSED = """
SELECT 0x1F
SELECT 0o17
SELECT -(0B101)
SELECT 0xFFFFFFFFFF
INSERT INTO t VALUES (0x10)
INSERT INTO t VALUES (1_000)
INSERT INTO t SELECT 1_000
INSERT INTO t SELECT 10_000_000_000 / 1000
CREATE VIEW v AS SELECT 1_0.5
CREATE TABLE u (a int DEFAULT 1_000)
CREATE SEQUENCE u START 10_000_000_000
CREATE VIEW v AS SELECT * FROM (SELECT 1)
DELETE FROM t USING (SELECT 1)
SELECT now() AT LOCAL
SELECT b IS JSON FROM t
SELECT json_object('a': 1)
SELECT json_array(1 RETURNING text)
SELECT json_value('1', '$' DEFAULT 2 ON ERROR)
SELECT * FROM json_table('[]', '$[*]' COLUMNS (a int PATH '$'))
SELECT xmlserialize(CONTENT '<a/>' AS text INDENT)
CREATE TABLE u (a text STORAGE PLAIN)
ALTER TABLE t ADD c text STORAGE PLAIN
ALTER TABLE t ALTER a SET EXPRESSION AS (1)
ALTER TABLE t SET ACCESS METHOD DEFAULT
MERGE INTO t USING t s ON true WHEN MATCHED THEN DELETE RETURNING merge_action()
MERGE INTO t USING t s ON false WHEN NOT MATCHED BY SOURCE THEN DELETE
WITH m AS (MERGE INTO t USING t s ON true WHEN MATCHED THEN DELETE RETURNING t.a) SELECT * FROM m
WITH m AS (MERGE INTO t USING t s ON true WHEN MATCHED THEN DELETE) SELECT 1
COPY (MERGE INTO t USING t s ON true WHEN MATCHED THEN DELETE RETURNING t.a) TO STDOUT <<< none
COPY t (a) FROM STDIN (DEFAULT 'x') <<< 2
COPY t (a) FROM STDIN (ON_ERROR ignore) <<< 2
COPY t (a) FROM STDIN (LOG_VERBOSITY verbose) <<< 2
COPY t (a) FROM STDIN CSV FORCE NULL * <<< 2
COPY t (a) FROM STDIN CSV FORCE NOT NULL * <<< 2
EXPLAIN (GENERIC_PLAN) SELECT 1
EXPLAIN (FORMAT JSON) SELECT 1
GRANT reader TO varve WITH INHERIT FALSE
GRANT reader TO varve WITH SET FALSE
REVOKE INHERIT OPTION FOR reader FROM varve
"""


class GrammarTest(ServerTest):
    def setUp(self):
        super().setUp()
        self.assertEqual(self.sql("CREATE TABLE t (a int, b text); INSERT INTO t VALUES (1, '{\"k\": 2}')"), [])

    def test_newer_syntax_is_refused(self):
        for text in REFUSED.strip().splitlines():
            with self.subTest(text):
                self.assertIn(self.sql(text), ("0A000", "42601", "22023"))
        self.assertEqual(self.sql("SELECT * FROM t"), [(1, '{"k": 2}')])

    def test_queries_that_duckdb_parses_are_answered(self):
        self.assertEqual(self.sql("SELECT * FROM (SELECT 7)"), [(7,)])
        for digit in range(3):  # the tree of the first must not become a template for the others
            self.assertEqual(self.sql(f"SELECT {digit}_0"), [(digit * 10,)])

    def test_newer_keywords_are_names(self):
        self.assertEqual(self.sql("""
            CREATE TABLE json_table (System_User int, JSON json, path text DEFAULT 'JSON system_user');
            INSERT INTO json_table (system_user, json) VALUES (3, '[1]');
            CREATE VIEW v AS SELECT system_user, json_array(a, 2)::text, JSON_VALUE(b, '$.k')::text,
                                    json_exists(b, '$.x'), json(b)::text, /* json */ path FROM t, json_table;
            SELECT * FROM v"""), [(3, "[1,2]", "2", False, '{"k": 2}', "JSON system_user")])
        self.assertEqual(self.sql('SELECT "system_user", "json" FROM "json_table"'), [(3, [1])])

    def test_an_error_quotes_the_keyword_as_written(self):
        for word in ("json", "JSON"):
            self.assertEqual(self.sql(f"SELECT b IS {word} FROM t"), "42601")
            self.assertEqual(self.sql.error[0], f'syntax error at or near "{word}"')

    def test_a_syntax_error_has_its_position_in_characters(self):
        rows = ", ".join(["(1, 'é')"] * 80)
        for start in ("SELECT 'e'", "SELECT 'ééé😀'", "SELECT 'é' AS json, 'é'", f"INSERT INTO t VALUES {rows}"):
            with self.subTest(start), self.assertRaises(psycopg2.errors.SyntaxError) as caught:
                self.sql.connection.cursor().execute(f"{start} )")
            self.assertEqual(int(caught.exception.diag.statement_position), len(start) + 2)
