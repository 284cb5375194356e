"""pg_dump and pg_restore copy lakes between Varve and PostgreSQL. tests/ecosystem has version 18 and DuckDB."""

import difflib
from pathlib import Path

from tests.client.harness import varve
from tests.server.effects.dumps import OWN_OBJECTS, Tools
from tests.server.effects.fixture import PROGRAMS, ComparedTest

SAMPLE = Path(__file__).parents[3] / "golden/data/ducklake-small"
QUEUE = "ducklake_files_scheduled_for_deletion"
RESTORE_ALL = "SELECT * FROM varve.restore_all(to_snapshot => 20, metadata_only => true)"


class CopyingTest(ComparedTest):
    tools = Tools(PROGRAMS)

    def assert_same_dump(self, database, expected):
        self.assertEqual("".join(difflib.unified_diff(expected.splitlines(True),
                                                      self.tools.text(database).splitlines(True))), "", database)

    def new_database(self, server, name):
        name = f"{self.database}_{name}"
        if server == self.postgres:
            self.assertEqual(self.connect(server, dbname="postgres")(f"CREATE DATABASE {name}"), [])
        return f"{server} dbname={name}"

    def session(self, database):
        return self.connect(database, dbname=database.rpartition("=")[2])

    def sample_lake(self):
        varve("import", "--keep-anomalies", f"--from=csv:{SAMPLE}",
              f"--catalog={self.server.catalog(self.database + '_sample')}")
        # These snapshots have a bucket partitioning over older rows, which pg_dump is refused.
        self.server.varve("expire", 58, 59, lake=self.database + "_sample")
        return self.new_database(self.varve, "sample")


class DumpTest(CopyingTest):
    def test_a_lake_with_restored_files_travels_with_its_guard(self):
        lake = self.sample_lake()
        sql = self.session(lake)
        self.assertNotIn("varve_", self.tools.text(lake, "--schema-only"))
        self.assertNotIsInstance(sql(RESTORE_ALL), str)
        theirs, back, ours = (self.new_database(self.postgres, "a"), self.new_database(self.varve, "b"),
                              self.new_database(self.varve, "c"))
        self.tools.copy(lake, theirs, "plain")
        self.tools.copy(theirs, back, "custom")
        self.tools.copy(lake, ours, "custom")
        expected = self.tools.text(lake)
        for copy in theirs, back, ours:
            self.assert_same_dump(copy, expected)

        # What a client's expiry does: a file is scheduled only with the last row that names it.
        (first, last, path), *_ = sql("""
            SELECT min(data_file_id), max(data_file_id), min(s.path || t.path || f.path) FROM ducklake_data_file f
            JOIN current.ducklake_table t USING (table_id) JOIN current.ducklake_schema s USING (schema_id)
            GROUP BY f.path HAVING count(DISTINCT data_file_id) = 2""")
        copy = self.session(theirs)
        for file, scheduled in (first, []), (last, [(last,)]):
            self.assertEqual(copy(f"DELETE FROM ducklake_data_file WHERE data_file_id = {file};"
                                  f"INSERT INTO {QUEUE} VALUES ({file}, '{path}', true, now())"), [])
            self.assertEqual(copy(f"SELECT data_file_id FROM {QUEUE} WHERE path = '{path}'"), scheduled)

    def test_a_dump_of_an_export_restores_and_exports_again(self):
        lake = self.sample_lake()
        self.assertNotIsInstance(self.session(lake)(RESTORE_ALL), str)
        first, second = self.new_database(self.postgres, "a"), self.new_database(self.postgres, "b")
        self.server.varve("export", "--history", f"--to=postgres:{first}", lake=self.database + "_sample")
        self.tools.copy(first, self.new_database(self.varve, "back"))
        self.server.varve("export", "--history", f"--to=postgres:{second}", lake=self.database + "_back")
        shared = "SELECT * FROM varve_shared_files ORDER BY 1, 2"
        self.assertEqual(self.session(second)(shared), self.session(first)(shared))
        self.assertIsInstance(self.session(second)(shared), list)

    def test_own_objects_restore_as_from_postgresql(self):
        ours, theirs = f"{self.varve} dbname={self.database}", f"{self.postgres} dbname={self.database}"
        for database in ours, theirs:
            self.tools.psql(database, OWN_OBJECTS + "CREATE SCHEMA other; CREATE TABLE other.t (a int);"
                            "CREATE VIEW other.a AS SELECT id FROM notes")
        back, copy = self.new_database(self.varve, "back"), self.new_database(self.postgres, "copy")
        self.tools.copy(ours, back, "custom")
        self.tools.copy(back, copy, "plain", "--inserts")
        self.assert_same_dump(copy, self.tools.text(theirs))
        self.tools.copy(theirs, self.new_database(self.varve, "theirs"))
        sql = self.session(self.new_database(self.varve, "theirs"))
        self.assertEqual(sql("INSERT INTO runs DEFAULT VALUES RETURNING *"), [(8, 2)])
        self.assertEqual(sql("INSERT INTO runs VALUES (1, 1)"), "428C9")
        self.assertEqual(sql("SELECT DISTINCT number FROM a_outer ORDER BY 1"), [(10,), (15,)])

    def test_other_functions_and_triggers_are_refused(self):
        self.assertEqual(self.sql("CREATE TABLE t (a int)"), [])
        for statement in ("CREATE FUNCTION varve_keep_files() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN END'",
                          f"CREATE TRIGGER varve_keep_files AFTER INSERT ON {QUEUE} FOR EACH ROW "
                          "EXECUTE FUNCTION varve_keep_files()",
                          "CREATE TRIGGER varve_keep_files BEFORE INSERT ON t FOR EACH ROW "
                          "EXECUTE FUNCTION varve_keep_files()",
                          "SET transaction_timeout = 1", "SELECT set_config(name, '1', false) FROM pg_settings"):
            self.assertEqual(self.sql(statement), "0A000", statement)

    def test_catalog_functions(self):
        # PostgreSQL 17 added the right MAINTAIN, m. Varve says that it is 15.
        added = "CASE WHEN current_setting('server_version_num')::int >= 170000 THEN 'm' ELSE '' END"
        self.same(f"""SELECT replace(acldefault(k::"char", 10)::text, {added}, '') """
                  "FROM regexp_split_to_table('crsdflLnptFST', '') k ORDER BY ascii(k)")
        self.same("""
            SELECT * FROM pg_options_to_table('{a=1,b,c=x=y,d=}') | SELECT * FROM pg_options_to_table(NULL)
            SELECT typname[0], typname[3], typname[4], typname[-1] FROM pg_type WHERE oid = 23
            CREATE TABLE t (a int, b text) | SELECT pg_partition_ancestors('t')
            ALTER TABLE t ALTER a ADD GENERATED ALWAYS AS IDENTITY
            ALTER TABLE t ALTER b ADD GENERATED ALWAYS AS IDENTITY
            CREATE SEQUENCE s | SELECT last_value, is_called FROM s | SELECT last_value FROM pg_sequences
            SELECT setval('s', 5) | SELECT last_value, is_called FROM s | SELECT last_value FROM pg_sequences""")

    def test_indexes_are_listed(self):
        listed = "SELECT indexname, indexdef FROM pg_indexes WHERE schemaname = 'public' ORDER BY 1"
        self.same(f"""
            CREATE TABLE t (a int, b text) | CREATE INDEX ON t (a) | CREATE INDEX i ON t (b, a) WHERE a > 0 | {listed}
            INSERT INTO t VALUES (1, 'x'), (1, 'x') | INSERT INTO t VALUES (1) ON CONFLICT (a) DO NOTHING
            CREATE INDEX i ON t (a) | CREATE INDEX IF NOT EXISTS i ON t (a) | CREATE INDEX ON t (missing)
            ALTER TABLE t DROP CONSTRAINT i | ALTER TABLE t RENAME a TO c | {listed} | DROP INDEX t_a_idx | {listed}
            ALTER TABLE t DROP c | {listed} | CREATE INDEX ON t (b) | DROP TABLE t | {listed}""")

    def test_live_rows_are_counted(self):
        count = "SELECT n_live_tup FROM pg_stat_user_tables WHERE relname = 't'"
        for statement, rows in (("CREATE TABLE t (a int)", 0), ("INSERT INTO t SELECT generate_series(1, 3000)", 3000),
                                ("DELETE FROM t WHERE a > 2", 2)):
            self.assertEqual(self.sql(statement), [])
            self.assertEqual(self.sql(count), [(rows,)])
