"""DuckDB's query for columns and keys is answered without the general engine, and as that engine answers it."""

import contextlib
import random
import re
import socket
import struct
import subprocess
import unittest

from harness import DuckDb, Server

TYPES = ("int", "bigint NOT NULL", "text", "varchar(7)", "numeric(10, 2)", "int[]", "timestamptz", "uuid", "bytea")


def listing_query():
    """As DuckDB sends it for a table `missing` of schema public."""
    with Server() as server:
        shell = server.attach()
        shell.sql("SET pg_debug_show_queries = true")
        shown = shell._exchange("FROM __ducklake_metadata_lake.public.missing;")
    return re.search(r"SELECT pg_namespace\.oid AS namespace_id[^;]*relname='missing'[^;]*;", shown)[0]


def random_definition(rng):
    """It may fail."""
    table, other, view = f"t{rng.randrange(5)}", f"t{rng.randrange(5)}", f"v{rng.randrange(2)}"
    column = f"c{rng.randrange(4)}"
    columns = ", ".join(f"c{c} {rng.choice(TYPES)}" for c in range(3))
    return rng.choice((
        f"CREATE TABLE {table} ({columns})", f"CREATE TABLE {table} (c0 int, c1 text, PRIMARY KEY (c1, c0))",
        f"DROP TABLE {table} CASCADE", f"ALTER TABLE {table} RENAME TO {other}",
        f"ALTER TABLE {table} ADD {column} {rng.choice(TYPES)}", f"ALTER TABLE {table} DROP {column}",
        f"ALTER TABLE {table} ADD UNIQUE ({column})", f"CREATE UNIQUE INDEX ON {table} ({column})",
        f"COMMENT ON TABLE {table} IS 'about it'", f"COMMENT ON COLUMN {table}.{column} IS 'of {column}'",
        f"CREATE VIEW {view} AS SELECT * FROM {table}", f"DROP VIEW {view}", "CREATE SEQUENCE s"))


class Session:
    """Speaks the protocol itself, to see the description of a result as it is sent."""

    def __init__(self, server):
        with socket.create_connection(("127.0.0.1", server.port)) as connection:
            self.stream = connection.makefile("rwb")
        self._exchange(b"", b"\0\3\0\0user\0varve\0database\0lake\0\0")

    def close(self):
        self.stream.close()

    def attempt(self, text):
        """The messages of the answer, as (kind, body)."""
        return self._exchange(b"Q", text.encode() + b"\0")

    def _exchange(self, kind, body):
        self.stream.write(kind + struct.pack("!i", len(body) + 4) + body)
        self.stream.flush()
        messages = []
        while not messages or messages[-1][0] != b"Z":
            kind, length = struct.unpack("!ci", self.stream.read(5))
            messages.append((kind, self.stream.read(length - 4)))
        return messages


def rows_of(messages):
    """NULL reads as an empty text."""
    def fields(body):
        while body:
            length = max(struct.unpack_from("!i", body)[0], 0)
            yield body[4:4 + length].decode()
            body = body[4 + length:]

    assert b"E" not in dict(messages), messages
    return [tuple(fields(body[2:])) for kind, body in messages if kind == b"D"]


def respelled(text):
    """So that the general engine answers."""
    return text.replace("attnum > 0", "attnum > random()", 1)


class TableListingTest(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.query = listing_query()

    def connect(self, server):
        return self.enterContext(contextlib.closing(Session(server)))

    def text(self, table, schema="public"):
        """None: any."""
        text = self.query.replace("AND relname='missing'", f"AND relname='{table}'" if table else "")
        return text.replace("AND pg_namespace.nspname IN ('public')",
                            f"AND pg_namespace.nspname IN ('{schema}')" if schema else "")

    def compare(self, session, table, schema="public"):
        text = self.text(table, schema)
        answer = session.attempt(text)
        self.assertEqual(answer, session.attempt(respelled(text)), f"{schema}.{table}")
        return rows_of(answer)

    def test_it_needs_no_general_engine(self):
        with Server() as server:
            server.attach()
            server.stop()
            server.environment = {"VARVE_DUCKDB_LIBRARY": str(server.folder / "missing.so")}
            server.start()
            session = self.connect(server)
            for text in (self.text("ducklake_tag"), self.text(None), self.text(None, None),
                         self.text(None).replace("attnum > 0", "1 <= attnum")):
                self.assertIn("ducklake_tag", [row[1] for row in rows_of(session.attempt(text))])
            self.assertIn(b"library", dict(session.attempt(respelled(self.text(None))))[b"E"])

    def test_after_random_definitions(self):
        rng = random.Random(30)
        with Server() as server:
            server.attach().sql("CREATE TABLE t (a INT, s TEXT, d DATE); INSERT INTO t VALUES (1, 'one', NULL)")
            session = self.connect(server)
            found = set()
            for _ in range(25):
                for _ in range(6):
                    session.attempt(random_definition(rng))
                session.attempt("BEGIN; CREATE TABLE own (a int)")
                self.compare(session, None)
                for table in ("own", *rng.sample(("t0", "t1", "t2", "T2", "t3", "v0", "v1", "s", "t0_pkey"), 3)):
                    found.update(row[1] for row in self.compare(session, table))
                session.attempt("ROLLBACK")
            self.assertGreater(len(found), 4)
            for table, schema in ((None, None), ("pg_class", None), ("ducklake_inlined_data_1_1", None),
                                  (None, "information_schema")):
                self.assertTrue(self.compare(session, table, schema))
            for table, schema in (("varve_definition", "public"), ("t0", "nowhere"), ("it''s", "public")):
                self.compare(session, table, schema)

    def test_every_kind_of_relation_is_found_by_its_name(self):
        with Server() as server:
            server.attach()
            session, long = self.connect(server), "n" * 70
            rows_of(session.attempt(f"""CREATE TABLE t (k int PRIMARY KEY, v int); CREATE INDEX ix ON t (v);
                CREATE SEQUENCE s; CREATE VIEW v AS SELECT 1 AS one; CREATE TABLE {long} (a int)"""))
            for name, kind in (("t", "r"), ("t_pkey", "i"), ("ix", "i"), ("s", "S"), ("v", "v"), (long, "r"),
                               ("ducklake_snapshot_pkey", "i")):
                for kinds in ("", f"AND relkind IN ('{kind}', 'p')", "AND relkind NOT IN ('p')"):
                    query = f"SELECT relkind FROM pg_class WHERE relname = '{name}' {kinds}"
                    self.assertEqual(rows_of(session.attempt(query)), [(kind,)], query)

    def test_a_derived_name_is_truncated_between_characters(self):
        with Server() as server:
            server.attach()
            session, table = self.connect(server), "n" + "é" * 31
            rows_of(session.attempt(f"CREATE TABLE {table} (k int PRIMARY KEY, v int UNIQUE)"))
            names = rows_of(session.attempt("""SELECT typname FROM pg_type WHERE typname LIKE '_né%'
                UNION ALL SELECT conname FROM pg_constraint WHERE conname LIKE 'né%' ORDER BY 1"""))
            self.assertEqual(names, [(f"_{table[:31]}",), (f"{table[:29]}_pkey",), (f"{table[:29]}_v_key",)])

    def test_a_reader_sees_only_what_is_granted(self):
        with Server() as server:
            server.attach().sql("CREATE TABLE a (x INT); CREATE TABLE b (x INT)")
            rows_of(self.connect(server).attempt("CREATE USER boss SUPERUSER PASSWORD 'pw'"))

            def ask(user, text):
                return subprocess.run(["psql", "-XAt", f"{server.conninfo()} user={user} password=pw", "-c", text],
                                      capture_output=True, text=True, check=True).stdout

            ask("boss", "CREATE USER ann PASSWORD 'pw'; GRANT SELECT ON main.a TO ann")
            for table, is_shown in ((None, True), ("ducklake_inlined_data_1_1", True),
                                    ("ducklake_inlined_data_2_2", False)):
                shown = ask("ann", self.text(table))
                self.assertEqual(shown, ask("ann", respelled(self.text(table))))
                self.assertEqual(bool(shown), is_shown, table)

    def test_inlined_tables_of_an_imported_lake(self):
        """Their types come from ducklake_column."""
        with Server() as server, contextlib.closing(DuckDb()) as shell:
            source = server.folder / "source.duckdb"
            shell.sql(f"ATTACH 'ducklake:{source}' AS lake (DATA_PATH '{server.data_path()}/')")
            for n in range(12):
                shell.sql(f"CREATE TABLE lake.t{n} (s TEXT, j JSON); INSERT INTO lake.t{n} VALUES ('a', '1')")
            shell.sql("DETACH lake")
            server.varve("import", f"--from=duckdb:{source}")
            session = self.connect(server)
            inlined = [row for row in self.compare(session, None) if re.match(r"ducklake_inlined_data_\d", row[1])]
            self.assertEqual([row[4] for row in inlined if row[3] == "s"], ["bytea"] * 12)
            for table in {row[1] for row in inlined}:
                self.assertEqual(self.compare(session, table), [row for row in inlined if row[1] == table])
