"""Clauses and settings have the effect that they have in PostgreSQL."""

import subprocess
from pathlib import Path

from tests.server.effects.fixture import ComparedTest


class TakesEffectTest(ComparedTest):
    def test_login_settings_are_the_defaults(self):
        show = "SHOW search_path | SHOW statement_timeout | SHOW my.tenant | CREATE TABLE public.t (a int)"
        change = "SET search_path = x; SET my.tenant = b; SET default_transaction_read_only = off"
        one_by_one = "RESET search_path; SET my.tenant TO DEFAULT; RESET default_transaction_read_only"
        for reset in "RESET ALL", "DISCARD ALL", one_by_one:
            self.same(f"{change} | {reset} | {show}", options="-c search_path=sales --statement-timeout=5min "
                      "-c my.tenant=a -cdefault_transaction_read_only=on")

    def test_settings(self):
        self.same("""
            SET DateStyle = 'iso, dmy' | SET DateStyle = ISO | SHOW DateStyle | SELECT '01/02/03'::date
            SELECT d::date FROM (VALUES ('01/02/2003'), ('2003-01-02')) v(d)
            SET DateStyle = YMD | SELECT '01/02/03'::date | SET DateStyle = bad
            SET client_encoding = 'utf-8' | SHOW client_encoding | SET NAMES 'sql_ascii' | SHOW client_encoding
            SET bytea_output = 'ESCAPE' | SELECT 'a'::bytea::text | SET bytea_output = bad
            SET extra_float_digits = 9 | SET statement_timeout = -1 | SET default_transaction_isolation = bad
            DROP TABLE IF EXISTS t | SET client_min_messages = warning | DROP TABLE IF EXISTS t | COMMIT
            SET client_min_messages = error | COMMIT | RESET ALL | SET LOCAL search_path = x
            SET TIME ZONE INTERVAL '+02:00' HOUR TO MINUTE | SELECT '2026-01-01 00:00Z'::timestamptz::text
            SET search_path = x | SET search_path FROM CURRENT | SHOW search_path | CREATE TABLE t (a int)
            BEGIN | SET LOCAL search_path TO DEFAULT | SHOW search_path | COMMIT | SHOW search_path
            BEGIN | SET LOCAL extra_float_digits = -10 | SELECT pi() | COMMIT | SELECT pi()
            SET application_name = renamed
            SELECT application_name FROM pg_stat_activity WHERE pid = pg_backend_pid()""")

    def test_set_config(self):
        self.same("""
            SELECT pg_catalog.set_config('extra_float_digits', '-10', false) | SELECT pi()
            SELECT set_config('extra_float_digits', NULL, false) | SELECT set_config('missing', '', false)
            PREPARE p AS SELECT set_config('my.a', $1, $2), 1 | EXECUTE p('x', false)
            BEGIN | EXECUTE p('y', true) | SHOW my.a | COMMIT | SHOW my.a""")

    def test_transaction_modes(self):
        show = "SELECT current_setting('transaction_isolation'), current_setting('transaction_read_only')"
        self.same(f"""
            BEGIN | SET TRANSACTION ISOLATION LEVEL REPEATABLE READ, READ ONLY | {show}
            COMMIT AND CHAIN | {show} | SET transaction_read_only = off | ROLLBACK | {show}
            BEGIN | SET transaction_isolation = 'repeatable read' | BEGIN READ ONLY | {show} | COMMIT
            SET default_transaction_isolation = 'REPEATABLE READ' | {show} | COMMIT AND CHAIN | ROLLBACK AND CHAIN""")

    def test_hashtext(self):
        self.same("""
            SELECT hashtext('public'), hashtext(''), hashtext(NULL), hashtext('main'::varchar)::int4
            SELECT i, hashtext(left(repeat('aü€z', 20), i)), hashtext(repeat('x', i)) FROM generate_series(0, 60) i""")

    def test_read_only_covers_ddl(self):
        self.same("""
            CREATE TABLE t (a int, b int); CREATE SEQUENCE s | SET default_transaction_read_only = on
            ALTER TABLE t ADD c int | ALTER TABLE t DROP b | ALTER TABLE t RENAME TO u | ALTER TABLE t RENAME a TO z
            ALTER TABLE t ADD PRIMARY KEY (a) | ALTER SEQUENCE s RESTART | DROP SEQUENCE s | TRUNCATE t
            COMMENT ON TABLE t IS 'x' | CREATE VIEW v AS SELECT 1""")

    def test_savepoints_cover_the_session(self):
        self.same("""
            CREATE TEMP TABLE t (a int) | ROLLBACK | LISTEN c
            BEGIN | SET my.a = 1 | INSERT INTO t VALUES (1) | NOTIFY c, 'kept' | SAVEPOINT s
            SET my.a = 2 | SAVEPOINT r | INSERT INTO t VALUES (2) | NOTIFY c, 'undone' | RELEASE r | ROLLBACK TO s
            SHOW my.a | TABLE t""")
        listener = self.connect(self.varve)
        listener("LISTEN c")
        self.sql("BEGIN; NOTIFY c, 'kept'; SAVEPOINT s; NOTIFY c, 'undone'; ROLLBACK TO s; NOTIFY c, 'last'; COMMIT")
        heard = listener.connection.notifies
        while not heard or heard[-1].payload != "last":
            listener("SELECT 1")
        self.assertEqual([notification.payload for notification in heard], ["kept", "last"])

    def test_cursors(self):
        self.same("""
            DECLARE h CURSOR WITH HOLD FOR SELECT generate_series(1, 5000) | FETCH 2 h | BEGIN | ROLLBACK
            MOVE 4995 h | FETCH ALL h | FETCH h
            BEGIN | DECLARE s SCROLL CURSOR WITH HOLD FOR SELECT * FROM generate_series(1, 5)
            FETCH LAST s | FETCH BACKWARD 2 s | FETCH 0 s | FETCH ABSOLUTE -4 s | FETCH RELATIVE 2 s | FETCH ALL s
            FETCH BACKWARD ALL s | FETCH PRIOR s | FETCH s | ROLLBACK | FETCH s
            BEGIN | DECLARE c CURSOR FOR SELECT 1 | FETCH 2 c | FETCH c | COMMIT | FETCH c""")
        self.assertEqual(self.sql("DECLARE c CURSOR WITH HOLD FOR SELECT repeat('x', 9000) || i "
                                  "FROM generate_series(1, 9000) i"), "53200")

    def test_row_clauses(self):
        self.same("""
            CREATE TABLE t (a int PRIMARY KEY, b text DEFAULT 'x', n numeric(5,2) DEFAULT 1.5)
            COPY t (a) FROM STDIN WHERE a % 2 = 1 AND b = 'x' <<< 1 2 3
            COPY t (a) FROM STDIN WHERE a > 4 <<< 4 5 | COPY t (a) FROM STDIN WHERE missing <<< 4
            INSERT INTO t VALUES (7), (9), (8) ORDER BY 1 DESC LIMIT 1
            INSERT INTO t VALUES (1) ON CONFLICT (b) DO NOTHING | INSERT INTO t VALUES (1) ON CONFLICT (a) DO NOTHING
            SELECT * FROM t ORDER BY a
            SELECT current_timestamp(0) = date_trunc('second', current_timestamp(0)), localtimestamp = now()""")

    def test_keys(self):
        self.same("""
            CREATE TABLE t (a int, b text); INSERT INTO t VALUES (1, 'x'), (1, 'y')
            ALTER TABLE t ADD PRIMARY KEY (a) | ALTER TABLE t ADD PRIMARY KEY (z) | ALTER TABLE t ADD PRIMARY KEY (b)
            INSERT INTO t VALUES (2, 'x') | ALTER TABLE t ADD PRIMARY KEY (a, b) | ALTER TABLE t DROP CONSTRAINT z
            ALTER TABLE t DROP CONSTRAINT t_pkey | INSERT INTO t VALUES (2, 'x') | SELECT * FROM t ORDER BY 1, 2
            ALTER TABLE t ADD id serial PRIMARY KEY | INSERT INTO t VALUES (3, 'z', 1)
            CREATE TABLE u (a int PRIMARY KEY, b int PRIMARY KEY) | CREATE TABLE u (a int) ON COMMIT DROP
            CREATE TABLE u (a, b) AS SELECT 1 | VACUUM missing""")

    def test_sequences(self):
        add = "INSERT INTO t (b) VALUES (0) RETURNING a"
        self.same(f"""
            CREATE TABLE t (a int GENERATED ALWAYS AS IDENTITY (START 5), b int) | {add} | {add}
            INSERT INTO t VALUES (1, 1) | INSERT INTO t SELECT 1, 1 | UPDATE t SET a = 1
            INSERT INTO t OVERRIDING SYSTEM VALUE VALUES (1, 1) | TRUNCATE t | {add}
            BEGIN | TRUNCATE t RESTART IDENTITY | {add} | ROLLBACK | {add} > 7 | TRUNCATE t RESTART IDENTITY | {add}
            CREATE TABLE u (LIKE t INCLUDING ALL) | INSERT INTO u (b) VALUES (0) RETURNING a
            ALTER TABLE t RENAME a TO z | UPDATE t SET z = 1
            CREATE SEQUENCE s MAXVALUE 2 | ALTER SEQUENCE s NO MAXVALUE OWNED BY t.b
            SELECT pg_catalog.setval('s', 9) | SELECT nextval('s')
            SELECT pg_catalog.setval('s', 9) | SELECT nextval('s')
            ALTER TABLE t DROP b | SELECT nextval('s')""")

    def test_comments(self):
        show = "SELECT obj_description('{0}'::regclass, 'pg_class'), col_description('{0}'::regclass, 1)".format
        self.same(f"""
            CREATE TABLE t (a int); COMMENT ON TABLE t IS 'it''s'; COMMENT ON COLUMN public.t.a IS 'c' | {show('t')}
            ALTER TABLE t RENAME a TO b; ALTER TABLE t RENAME TO u | {show('u')}
            SELECT count(*) FROM pg_class WHERE relname = 'u'
            CREATE TABLE l (LIKE u INCLUDING COMMENTS) | {show('l')}
            COMMENT ON TABLE u IS NULL | {show('u')} | DROP TABLE u; CREATE TABLE u (b int) | {show('u')}
            CREATE VIEW v AS SELECT 1 a; COMMENT ON VIEW v IS 'v'; ALTER VIEW v RENAME TO w | {show('w')}
            COMMENT ON TABLE missing IS 'x' | COMMENT ON COLUMN u.missing IS 'x'
            CREATE SCHEMA s | COMMENT ON SCHEMA s IS 's'
            SELECT obj_description(oid, 'pg_namespace') FROM pg_namespace WHERE nspname = 's' | DROP SCHEMA s""")

    def test_a_dump_restores_without_an_error(self):
        def psql(conninfo, script):
            done = subprocess.run(["psql", "-X", "-vON_ERROR_STOP=1", f"{conninfo} dbname={self.database}"],
                                  input=script, text=True, capture_output=True)
            self.assertEqual(done.returncode, 0, done.stderr)

        psql(self.postgres, (Path(__file__).parents[3] / "golden/data/ducklake-small/schema.sql").read_text())
        psql(self.postgres, "CREATE TABLE t (a serial PRIMARY KEY, b text) WITH (fillfactor = 70);"
             "CREATE INDEX ON t (b); COMMENT ON TABLE t IS 'c'; INSERT INTO t (b) VALUES ('x')")
        psql(self.varve, subprocess.check_output(["pg_dump", "--no-owner", f"{self.postgres} dbname={self.database}"],
                                                 text=True))
        self.same("""
            INSERT INTO t VALUES (1) | INSERT INTO t (b) VALUES ('y') | SELECT * FROM t ORDER BY a
            SELECT obj_description('t'::regclass, 'pg_class')""")
