"""An import copies what stands beside the lake, or names it as left behind."""

import contextlib
import json
import re
import sqlite3
import uuid

from tests.admin.duckdb_script import run_in_duckdb
from tests.admin.fixture import LakeTest, varve
from tests.server.effects.fixture import Session, postgres


class ImportTest(LakeTest):
    def export(self, target):
        self.must("export", f"--catalog={self.sample}", "--history", f"--to={target}")

    def load(self, source, *flags, name="imported"):
        """Sets `copied`, the names, and `left`, the reasons by name."""
        self.catalog = f"--catalog={self.folder}/{name}"
        done = varve("import", f"--from={source}", self.catalog, "--keep-anomalies", *flags)
        self.assertEqual(done.returncode, 0, done)
        self.copied = re.findall(r"^copied (.*)", done.stderr, re.MULTILINE)
        self.left = dict(re.findall(r"^left behind (.*?): (.*)", done.stderr, re.MULTILINE))
        findings = [varve("verify", flag, "--format=json").stdout
                    for flag in (self.catalog, f"--catalog={self.sample}")]
        self.assertEqual(*findings)

    def rows(self, query):
        lines = self.must("sql", self.catalog, "--format=json", "-c", query).splitlines()
        return [tuple(json.loads(line).values()) for line in lines]


class Files(ImportTest):
    def sqlite(self, script):
        self.export(f"sqlite:{self.folder}/lake.sqlite")
        with contextlib.closing(sqlite3.connect(self.folder / "lake.sqlite")) as database:
            database.executescript(script)
        return f"sqlite:{self.folder}/lake.sqlite"

    def test_sqlite(self):
        self.load(self.sqlite("""
            CREATE TABLE marks (id INTEGER PRIMARY KEY AUTOINCREMENT, job TEXT DEFAULT 'none' UNIQUE,
                                n CHECK (n > 0), twice INT AS (2 * n));
            INSERT INTO marks (job, n) VALUES ('a', 7);
            CREATE TABLE mixed (n INT); INSERT INTO mixed VALUES (1), ('many');
            CREATE TABLE prices (p DECIMAL(5,2)); INSERT INTO prices VALUES (1.005);
            CREATE VIEW a_total AS SELECT sum(n) AS n FROM jobs;
            CREATE VIEW jobs AS SELECT job, n FROM marks;
            CREATE VIEW found AS SELECT job FROM marks WHERE job LIKE 'A%';
            CREATE VIEW of_mixed AS SELECT n FROM mixed;
            CREATE TRIGGER tidy AFTER INSERT ON marks BEGIN DELETE FROM mixed; DELETE FROM prices; END"""))
        self.assertCountEqual(self.copied, ["table marks", "default of marks.job", "UNIQUE on marks.job", "view jobs",
                                            "view a_total"])
        self.assertCountEqual(self.left, ["table mixed", "table prices", "view found", "view of_mixed", "trigger tidy",
                                          "CHECK (n > 0) on marks.n", "generation of marks.id",
                                          "generation of marks.twice"])
        self.assertIn("row 2, column n: 'many'", self.left["table mixed"])
        self.assertEqual(self.rows("TABLE marks"), [(1, "a", 7, 14)])
        self.assertEqual(self.rows("SELECT n::int FROM a_total"), [(7,)])

    def test_lake_only(self):
        self.load(self.sqlite("CREATE TABLE marks (id INT); CREATE VIEW v AS SELECT 1 AS one"), "--lake-only")
        self.assertEqual((self.copied, sorted(self.left)), ([], ["table marks", "view v"]))
        self.assertIn("does not exist", varve("sql", self.catalog, "-c", "TABLE marks").stderr)

    def test_a_name_stays_a_name_in_a_csv_export(self):
        self.load(self.sqlite("""CREATE TABLE "it's" (a INT); CREATE TABLE "../out" (a INT)"""))
        export = "export", self.catalog, "--history", "--for=duckdb", f"--to=csv:{self.folder}/csv"
        self.assertIn('"../out" cannot be that of a CSV file', varve(*export).stderr)
        self.must("sql", self.catalog, "-c", 'DROP TABLE "../out"')
        self.must(*export)
        self.load(f"csv:{self.folder}/csv", name="again")
        self.assertEqual(self.copied, ["table \"it's\""])

    def test_duckdb(self):
        self.export(f"duckdb:{self.folder}/lake.db")
        run_in_duckdb("libduckdb.so", f"""
            ATTACH '{self.folder}/lake.db' AS l; USE l;
            CREATE TABLE marks (id INT PRIMARY KEY, n INT DEFAULT 3); INSERT INTO marks VALUES (1, 7);
            COMMENT ON TABLE marks IS 'it''s mine';
            CREATE VIEW sums AS SELECT id + n AS total FROM marks; CREATE VIEW halves AS SELECT n / 2 AS h FROM marks;
            CREATE MACRO twice(a) AS 2 * a; CREATE SEQUENCE numbers; CREATE SCHEMA s; CREATE TABLE s.t (a INT);
            CHECKPOINT""")
        self.load(f"duckdb:{self.folder}/lake.db")
        self.assertCountEqual(self.copied, ["table marks", "default of marks.n", "view sums",
                                            'comment ON TABLE "marks"'])
        self.assertCountEqual(self.left, ["view halves", "macro twice", "sequence numbers", "schema s"])
        self.assertEqual(self.rows("TABLE sums"), [(8,)])

    def test_csv(self):
        source = self.folder / "csv"
        self.export(f"csv:{source}")
        with open(source / "schema.sql", "a") as file:
            file.write("""CREATE TABLE public.marks (id int, job text, lost int); CREATE TABLE absent (a int);
                          CREATE TABLE twice (a int PRIMARY KEY); CREATE VIEW public.jobs AS SELECT job FROM marks;
                          ALTER TABLE ONLY public.marks ADD CONSTRAINT one_job UNIQUE (job);
                          ALTER TABLE public.marks OWNER TO ana; GRANT SELECT ON marks TO bo;""")
        for name, text in {"marks": "id,job\n1,a\n", "twice": "a\n1\n1\n", "notes": "to do\n"}.items():
            (source / f"{name}.csv").write_text(text)
        self.load(f"csv:{source}")
        self.assertCountEqual(self.copied, ["table marks", "view jobs", "UNIQUE (job) on marks"])
        self.assertCountEqual(self.left, ["table absent", "table twice", "table notes", "column marks.lost", "grants"])
        self.assertEqual(self.rows("TABLE jobs"), [("a",)])

    def test_what_was_made_in_varve_survives_exports_clones_and_copies(self):
        origin = f"--catalog={self.lake()}"
        self.must("sql", origin, "-c", "CREATE TABLE marks (id serial PRIMARY KEY, job text);"
                  r"INSERT INTO marks (job) VALUES ('\N'), (NULL); CREATE VIEW jobs AS SELECT id, job FROM marks")
        expected = [(1, r"\N"), (2, None)]
        for kind in "csv", "sqlite", "duckdb":
            self.must("export", origin, "--history", f"--to={kind}:{self.folder}/as_{kind}")
            self.load(f"{kind}:{self.folder}/as_{kind}", name=kind)
            self.assertEqual((self.rows("SELECT * FROM jobs ORDER BY id"), self.left), (expected, {}), kind)
        self.must("clone", self.folder / "clone", origin)
        self.catalog = f"--catalog={self.folder}/clone"
        self.assertEqual(self.rows("SELECT * FROM jobs ORDER BY id"), expected)
        self.load(f"postgres:host=127.0.0.1 port={self.serve(origin).port} dbname=lake", name="copy")
        self.assertEqual(self.rows("SELECT * FROM jobs ORDER BY id"), expected)
        self.assertEqual(list(self.left), ["any users, grants, pins, branches and tags"])


class Postgres(ImportTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.postgres = cls.enterClassContext(postgres())

    def setUp(self):
        super().setUp()
        database = "d" + uuid.uuid4().hex
        self.assertEqual(self.connect(f"{self.postgres} dbname=postgres")(f"CREATE DATABASE {database}"), [])
        self.conninfo = f"{self.postgres} dbname={database}"
        self.export(f"postgres:{self.conninfo}?schema=lake")
        self.session = self.connect(f"{self.conninfo} options=-csearch_path=lake")

    def connect(self, conninfo):
        session = Session(conninfo)
        self.addCleanup(session.connection.close)
        return session

    def define(self, script):
        self.assertEqual(self.session(script), [], self.session.error)

    def test_a_lake_alone_has_nothing_to_report(self):
        self.load(f"postgres:{self.conninfo}")
        self.assertEqual((self.copied, self.left), ([], {}))

    def test_tables_and_views_behave_as_before(self):
        self.define(r"""
            CREATE TABLE "Load Marks" (id serial PRIMARY KEY, n int GENERATED ALWAYS AS IDENTITY (START 10),
                job varchar(20) DEFAULT 'none' UNIQUE, at timestamptz(3), cost numeric, doc jsonb, raw bytea,
                tags text[], share numeric(4,2), ratio float8, code char(3));
            INSERT INTO "Load Marks" (job, at, cost, doc, raw, tags, share, ratio, code)
                VALUES ('a', '2026-01-02 03:04:05.678+00', 1.23456789, '{"a": 1}', '\x00ff', '{x,"y z"}', 1.5, .1, 'a');
            CREATE INDEX by_time ON "Load Marks" (at); COMMENT ON COLUMN "Load Marks".job IS 'it''s a job';
            CREATE VIEW sizes AS SELECT table_id, sum(file_size_bytes) AS bytes FROM ducklake_data_file GROUP BY 1;
            CREATE VIEW big AS SELECT table_id FROM sizes WHERE bytes > 10000;
            CREATE TABLE parts (n int) PARTITION BY LIST (n); CREATE TABLE part PARTITION OF parts DEFAULT;
            INSERT INTO parts VALUES (1)""")
        self.load(f"postgres:{self.conninfo}")
        self.assertEqual(list(self.left), ["partition part"])
        server = self.serve(self.catalog)
        ours = self.connect(f"host=127.0.0.1 port={server.port} dbname=lake")
        for query in ('INSERT INTO "Load Marks" DEFAULT VALUES RETURNING id, n, job', "TABLE parts",
                      """INSERT INTO "Load Marks" (job) VALUES ('a')""",
                      'SELECT id, n, job, at, cost, doc, raw, tags::text[], share, ratio, code '
                      'FROM "Load Marks" ORDER BY id',
                      "SELECT * FROM big ORDER BY 1", """SELECT col_description('"Load Marks"'::regclass, 3)"""):
            self.assertEqual(ours(query), self.session(query), query)

    def test_everything_else_is_named(self):
        self.define("""
            CREATE ROLE importer LOGIN; CREATE TYPE mood AS ENUM ('ok');
            CREATE TABLE marks (id int PRIMARY KEY CHECK (id > 0), parent int REFERENCES marks, m mood,
                                twice int GENERATED ALWAYS AS (2 * id) STORED);
            INSERT INTO marks VALUES (1, NULL, 'ok');
            CREATE TABLE odd (n numeric(5,2)); INSERT INTO odd SELECT 'NaN' FROM generate_series(1, 100000);
            CREATE TABLE own (n int); ALTER TABLE own ENABLE ROW LEVEL SECURITY; CREATE POLICY p ON own USING (n = 1);
            CREATE TABLE empty (); CREATE SEQUENCE numbers; CREATE MATERIALIZED VIEW kept AS SELECT 1 AS one;
            CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
            CREATE TRIGGER t BEFORE INSERT ON marks FOR EACH ROW EXECUTE FUNCTION f();
            CREATE TABLE public.marks (id int); CREATE VIEW elsewhere AS SELECT id FROM public.marks;
            GRANT USAGE ON SCHEMA lake TO importer; GRANT SELECT ON ALL TABLES IN SCHEMA lake TO importer;
            CREATE TABLE secret (n int)""")
        self.load(f"postgres:{self.conninfo} user=importer")
        self.assertEqual(self.copied, ["table marks"])
        self.assertCountEqual(self.left, [
            "table odd", "table own", "table secret", "table empty", "sequence numbers", "materialized view kept",
            "constraint marks_id_check on marks", "constraint marks_parent_fkey on marks", "generation of marks.twice",
            "policy p on own", "function f", "trigger t on marks", "type mood", "view elsewhere", "schema public",
            "grants to importer"])
        self.assertIn("row-level security", self.left["table own"])
        self.assertIn("permission denied", self.left["table secret"])
        self.assertEqual(self.rows("TABLE marks"), [(1, None, "ok", 2)])
