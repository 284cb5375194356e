"""SQL that libraries generate, compared with PostgreSQL."""

import unittest

import psycopg

from tests.server.effects.fixture import ComparedTest


class LibrarySqlTest(ComparedTest):
    def test_items_of_in_need_no_common_type(self):
        self.same("CREATE TABLE t (id int PRIMARY KEY)")
        for test in ("= ANY (ARRAY['r'::varchar, 'p'::varchar])", "<> ALL (ARRAY['r'::varchar, NULL])",
                     "IN ('rr'::text, 'i')", "NOT IN ('r'::varchar, 'v'::text)", "IN (SELECT 'r'::varchar)",
                     "= ANY ('{r,p}'::varchar[])", "IN (1, 2)"):
            self.same(f"SELECT relname, relkind {test} FROM pg_class WHERE relname IN ('t', 't_pkey') ORDER BY 1")
        self.same("SELECT count(*) FROM pg_class WHERE oid IN (1259::oid, 1247::oid, 'pg_proc'::regclass)")

    def test_padded_texts_and_addresses_compare_by_value(self):
        for kind, values in (("char(3)", "a|b |ab|a\t|"), ("bpchar", "a  |b|ab|a\t|"),
                             ("inet", "9.0.0.1|10.0.0.1|10.0.0.2/8|10.0.0.0/9|10.200.0.0/7|200.0.0.1|::1|f000::/4")):
            texts = [f"'{value}'" for value in values.split("|")]
            a, b = texts[0].replace(" ", ""), texts[1]
            self.same(f"CREATE TABLE t (v {kind}) | INSERT INTO t VALUES ({'), ('.join(texts)})")
            for test in (f"v IN ({a}, {b})", f"v NOT IN ({a}, {b})", f"v < {b}", f"v BETWEEN {a} AND {b}",
                         f"v IN (SELECT {a}::{kind})", f"v = ANY (ARRAY[{a}]::{kind}[])", f"greatest(v, {b}) = v",
                         f"v = {a}::text"):
                self.same(f"SELECT v FROM t WHERE {test} ORDER BY v")
            self.same(f"""SELECT min(v), max(v), count(DISTINCT v) FROM t
                SELECT v, count(*) FROM t GROUP BY v ORDER BY v | SELECT DISTINCT v FROM t ORDER BY v DESC
                DELETE FROM t WHERE v NOT IN ({a}, {b}) | SELECT v FROM t ORDER BY v | DROP TABLE t""")

    def test_half_a_second_is_rounded_away_from_the_year_2000(self):
        for year in 1960, 1999, 2026:
            self.same(f"SELECT '{year}-01-01 01:01:01.5'::timestamp(0), '-1.5 s'::interval(0), '1:1:1.5'::time(0)")

    def test_defaults_and_index_directions_are_reflected(self):
        self.same("""CREATE TABLE t (a serial, b int, c int) | CREATE INDEX i ON t (a DESC, b NULLS FIRST, c)
            CREATE UNIQUE INDEX u ON t (b DESC NULLS LAST) | INSERT INTO t (b) VALUES (NULL), (NULL)
            SELECT pg_get_indexdef(indexrelid), indoption::text FROM pg_index WHERE indrelid = 't'::regclass ORDER BY 1
            SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef | SET search_path = ''
            SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef""")

    def test_derived_names_fit_an_identifier(self):
        """Only PostgreSQL sends a notice for a truncated name."""
        for table, column in (("t" * 57, "id"), ("t" * 70, "c" * 70), ("n" + "é" * 31, "€" * 21), ("t", "é" * 40)):
            self.same(f"""SET client_min_messages = warning
                CREATE TABLE {table} ({column} serial UNIQUE, k int PRIMARY KEY)
                CREATE INDEX ON {table} ({column}) | CREATE INDEX ON {table} ({column}, k)
                INSERT INTO {table} (k) VALUES (1), (2) | SELECT * FROM {table} ORDER BY k
                SELECT relname FROM pg_class WHERE relname ~ '^(ttt|né|t_é)' ORDER BY 1
                SELECT to_regclass('{table}')::text, 'public.{table}'::regclass::text
                SELECT nextval(pg_get_serial_sequence('{table}', '{column}'::name)) | DROP TABLE {table}""")

    def test_a_sequence_does_not_take_the_name_of_a_table(self):
        self.same("""CREATE TABLE t_a_seq (x int) | CREATE TABLE t (a serial) | SELECT pg_get_serial_sequence('t', 'a')
            CREATE TABLE u (a int GENERATED ALWAYS AS IDENTITY (SEQUENCE NAME t_a_seq1))""")

    def test_primary_keys_get_distinct_names(self):
        long = "u" * 58
        self.same(f"""CREATE TABLE u_pkey (x int) | CREATE TABLE u (k int PRIMARY KEY)
            CREATE TABLE {long}1 (k int PRIMARY KEY) | CREATE TABLE {long}2 (k int PRIMARY KEY)
            SELECT conrelid::regclass::text, conname FROM pg_constraint WHERE conname ~ '^u.*pkey' ORDER BY 1
            SELECT relkind FROM pg_class WHERE relname = 'u_pkey1' | ALTER TABLE u DROP CONSTRAINT u_pkey2
            ALTER TABLE u DROP CONSTRAINT u_pkey1 | INSERT INTO u VALUES (1), (1)""")

    def test_string_agg_drops_the_padding(self):
        self.same("""CREATE TABLE t (c char(3)) | INSERT INTO t VALUES ('a'), ('b') | SELECT string_agg(c, ',') FROM t
            SELECT string_agg(DISTINCT c, '-'::char(2)), string_agg(c, NULL ORDER BY c DESC) FROM t""")

    def test_a_null_separator_is_empty(self):
        for rest in ("NULL)", "NULL::text ORDER BY x DESC)", "nullif(',', ','))", "NULL) OVER (ORDER BY x)"):
            self.same(f"SELECT string_agg(x, {rest} FROM (VALUES ('a'), (NULL), ('b')) v (x) ORDER BY 1")

    def test_a_correlated_subquery_takes_parameters_as_limit_and_offset(self):
        self.same("CREATE TABLE t AS SELECT i % 3 AS k, i FROM generate_series(1, 10) i")
        for inner in ("i FROM t WHERE k = o.k ORDER BY 1 DESC", "sum(i) FROM t WHERE k >= o.k GROUP BY k ORDER BY k",
                      "rank() OVER (ORDER BY i) FROM t WHERE k = o.k ORDER BY i"):
            self.same(f"PREPARE p AS SELECT * FROM t o, LATERAL (SELECT {inner} LIMIT $1::int OFFSET $2) s"
                      " ORDER BY 1, 2, 3 | EXECUTE p(1, 0) | EXECUTE p(2, 1) | EXECUTE p(0, 0) | EXECUTE p(NULL, NULL)")

    def test_a_cast_gives_a_parameter_its_type(self):
        self.same("CREATE TABLE t (a int)")
        with psycopg.connect(self.varve, dbname=self.database) as connection:
            connection.pgconn.prepare(b"p", b"SELECT a FROM t WHERE a IN ($3::int8, $4) LIMIT $1::integer OFFSET $2")
            described = connection.pgconn.describe_prepared(b"p")
        self.assertEqual([psycopg.postgres.types[described.param_type(i)].name for i in range(3)],
                         ["int4", "int8", "int8"])

    def test_an_early_lake_is_migrated_in_steps(self):
        self.same("""CREATE TABLE ducklake_schema_versions (begin_snapshot bigint, schema_version bigint)
            INSERT INTO ducklake_schema_versions VALUES (0, 0), (1, 1) | TABLE ducklake_schema_versions ORDER BY 1
            ALTER TABLE ducklake_schema_versions ADD COLUMN table_id bigint
            UPDATE ducklake_schema_versions SET table_id = 1 WHERE schema_version = 1
            TABLE ducklake_schema_versions ORDER BY 1
            CREATE TABLE ducklake_metadata (key varchar NOT NULL, value varchar NOT NULL)
            INSERT INTO ducklake_metadata VALUES ('version', '0.1') | UPDATE ducklake_metadata SET value = '0.2'
            TABLE ducklake_metadata
            CREATE TABLE ducklake_data_file (data_file_id int8, table_id int8, begin_snapshot int8, end_snapshot int8)
            INSERT INTO ducklake_data_file VALUES (3, 1, 1, NULL)
            CREATE TABLE old (data_file_id bigint, table_id bigint, column_id bigint, min_value varchar)
            INSERT INTO old VALUES (3, 1, 2, 'a') | ALTER TABLE old RENAME TO ducklake_file_column_stats
            ALTER TABLE ducklake_file_column_stats ADD COLUMN extra_stats varchar | TABLE ducklake_file_column_stats
            TABLE old""")


if __name__ == "__main__":
    unittest.main()
