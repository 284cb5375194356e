"""Every way in finds a database's lake by one rule: the named one, else the only one, else an error."""

import base64
import contextlib
import datetime
import json
import os
import shutil
import subprocess
import time
import unittest
import urllib.error
import urllib.request
from unittest import mock

import psycopg2
from harness import CommandError, Server, eventually, free_port, run_varve, varve

ODD = "Odd, lake"


class SharedDataPathTest(unittest.TestCase):
    def test_no_lake_takes_the_files_of_another_for_orphans(self):
        for folder in "", "inner/":
            server = self.enterContext(Server())
            duck = server.new_shell()
            for name, path in ("a", ""), ("b", folder):
                duck.sql(f"""ATTACH 'ducklake:postgres:{server.conninfo()}' AS {name} (METADATA_SCHEMA 'of_{name}',
                    DATA_PATH '{server.data_path()}/{path}'); CREATE TABLE {name}.t AS FROM range(50)""")
            for name in "ab":
                server.varve("branch", "create", f"only_{name}", f"--metadata-schema=of_{name}")
                duck.sql(f"""ATTACH 'ducklake:postgres:{server.conninfo(f"lake@only_{name}")}' AS branch_{name}
                    (METADATA_SCHEMA 'of_{name}')""")
            for name in "a", "b", "branch_a", "branch_b":
                self.assertRaisesRegex(CommandError, "another lake (of this database|has files)", duck.sql,
                                       f"CALL ducklake_delete_orphaned_files('{name}', cleanup_all => true)")
            self.assertEqual(len(server.files()), 2)

    def test_no_lake_adds_a_file_of_its_neighbor(self):
        for folder in "", "inner/":
            with self.subTest(folder), Server() as server:
                duck = server.attach()
                duck.sql(f"""ATTACH 'ducklake:postgres:{server.conninfo()}' AS b (METADATA_SCHEMA 'b',
                    DATA_PATH '{server.data_path()}/{folder}'); CREATE TABLE b.t AS FROM range(50);
                    CREATE TABLE copy (range BIGINT)""")
                file, = server.files()
                add = "CALL ducklake_add_data_files('lake', 'copy', '{}')".format
                self.assertRaisesRegex(CommandError, "may be a file of another lake", duck.sql, add(file))
                duck.sql(add(shutil.copy(file, server.data_path() / "copy.parquet")))
                self.assertEqual(duck.sql("SELECT count(*) FROM copy"), [(50,)])


class BorrowedFileTest(unittest.TestCase):
    """Lake b adds a file of lake a, and gives it up again."""

    def setUp(self):
        self.server = self.enterContext(Server())

    def check(self, case, of_a, of_b, spelling="{a}/main/t", relocation=None):
        root = self.server.folder / case
        a, b = root / of_a, root / of_b
        duck = self.server.new_shell()
        for name, folder in ("a", a), ("b", b):
            duck.sql(f"""ATTACH 'ducklake:postgres:{self.server.conninfo(f"{case}_{name}")}' AS {name}
                (DATA_PATH '{folder}/'); CREATE TABLE {name}.{"t" if name == "a" else "own"} AS FROM range(50)""")
        borrowed, = (a / "main/t").glob("*.parquet")
        for folder in root, b:
            (folder / "link").symlink_to(a / "main")
        path = f"{spelling.format(a=a, b=b, root=root)}/{borrowed.name}"
        duck.sql(f"CREATE TABLE b.copy (range BIGINT); CALL ducklake_add_data_files('b', 'copy', '{path}')")
        if relocation is not None:
            shutil.copytree(b / "main", root / relocation / "main", dirs_exist_ok=True)
            b = root / relocation
            self.server.varve("relocate", f"{b}/", lake=f"{case}_b")
            duck.sql(f"DETACH b; ATTACH 'ducklake:postgres:{self.server.conninfo(f'{case}_b')}' AS b")
        duck.sql("""DROP TABLE b.copy; DROP TABLE b.own; CALL b.set_option('delete_older_than', '0 seconds');
            CALL ducklake_expire_snapshots('b', older_than => now())""")
        self.server.varve("maintenance", "apply", lake=f"{case}_b")
        duck.sql("CALL ducklake_cleanup_old_files('b', cleanup_all => true)")
        self.assertEqual(duck.sql("SELECT sum(range)::INT FROM a.t"), [(1225,)], case)
        self.assertEqual(list((b / "main/own").glob("*.parquet")), [], case)

    def test_wherever_the_data_paths_lie(self):
        self.check("same", "x", "x")
        self.check("around", "x/inner", "x")
        self.check("inside", "x", "x/main")
        self.check("beside", "x", "y")

    def test_however_it_is_spelled(self):
        self.check("dots", "x", "y", "{b}/../x/main/t")
        self.check("inner_link", "x", "y", "{b}/link/t")
        self.check("outer_link", "x", "y", "{root}/link/t")

    def test_after_a_relocation(self):
        self.check("onto", "x", "y", relocation="x")
        self.check("over", "x/inner", "y", relocation="x")


class MetadataSchemaTest(unittest.TestCase):
    def start(self, *schemas, flags=()):
        self.http, self.iceberg = free_port(), free_port()
        self.server = self.enterContext(
            Server(f"--http=127.0.0.1:{self.http}", f"--iceberg=127.0.0.1:{self.iceberg}", *flags))
        self.enterContext(mock.patch.dict(os.environ, XDG_CACHE_HOME=str(self.server.folder / "cache")))
        self.ways = [f"--catalog={self.server.catalog()}", f"--server=127.0.0.1:{self.server.port}"]
        self.server.sql("CREATE SCHEMA state")
        self.server.sql("CREATE TABLE state.runs AS SELECT 7 AS n")
        self.ducks = {schema: self.attach(schema) for schema in schemas}
        for schema, duck in self.ducks.items():
            duck.sql(f'CREATE SCHEMA "of {schema}"; CREATE TABLE t AS FROM range({100 + len(schema)})')

    def attach(self, schema, database="lake"):
        duck = self.server.new_shell()
        duck.sql(f"ATTACH 'ducklake:postgres:{self.server.conninfo(database)}' AS lake (METADATA_SCHEMA '{schema}',"
                 f" DATA_PATH '{self.server.folder}/data/{schema}/'); USE lake")
        return duck

    def answers(self, schema=None):
        """Of each way in: the names of the lake's schemas, or its error."""
        def get(port, path):
            return urllib.request.urlopen(f"http://127.0.0.1:{port}{path}").read().decode()

        flags = [f"--metadata-schema={schema}"] if schema else []
        path = f'SET search_path = "{schema}";' if schema else ""
        query = f"?metadata_schema={urllib.parse.quote(schema)}" if schema else ""
        prefix = base64.urlsafe_b64encode(f"lake/{schema}".encode() if schema else b"lake").decode().rstrip("=")
        for ask in (*(lambda way=way: varve("ls", "schemas", way, *flags) for way in self.ways),
                    lambda: self.server.sql(path + "TABLE varve.snapshots"),
                    lambda: self.server.sql(path + "SELECT schema_name FROM current.ducklake_schema"),
                    lambda: get(self.http, f"/api/lake/snapshots{query}"),
                    lambda: get(self.iceberg, f"/v1/{prefix}/namespaces")):
            try:
                yield str(ask())
            except urllib.error.HTTPError as error:
                yield str(json.load(error))
            except (CommandError, psycopg2.Error) as error:
                yield str(error)

    def assert_all_say(self, text, schema=None):
        for number, answer in enumerate(self.answers(schema)):
            self.assertIn(text, answer, number)

    def test_the_only_lake_needs_no_name(self):
        self.start("ducklake")
        self.assert_all_say("of ducklake")
        for number, way in enumerate(self.ways):
            varve("branch", "create", f"b{number}", way)
            self.attach("ducklake", f"lake@b{number}").sql("INSERT INTO t VALUES (1)")
            varve("merge", f"b{number}", way)
            self.assertRaisesRegex(CommandError, "no lake", varve, "ls", "tables", way, "--metadata-schema=public")
            self.assertRaisesRegex(CommandError, 'schema "typo"', varve, "pin", "p", way, "--metadata-schema=typo")
        self.assertEqual(self.ducks["ducklake"].sql("SELECT count(*) FROM t"), [(110,)])
        with contextlib.closing(psycopg2.connect(self.server.conninfo())) as listener:
            listener.autocommit = True
            listener.cursor().execute("LISTEN varve_snapshots")
            (last,), = self.ducks["ducklake"].sql("DROP TABLE t; SELECT max(snapshot_id) FROM lake.snapshots()")
            eventually(lambda: listener.poll() or str(last) in [notice.payload for notice in listener.notifies])

    def test_several_lakes_are_listed_unless_one_is_named_or_in_public(self):
        self.start("ducklake", ODD)
        self.assert_all_say(f'"{ODD}", "ducklake"')
        for way in self.ways:
            self.assertRaisesRegex(CommandError, ODD, varve, "compact", way)
            varve("user", "list", way)
        for schema in self.ducks:
            self.assert_all_say(f"of {schema}", schema)
        self.attach("public").sql('CREATE SCHEMA "of public"')
        self.assert_all_say("of public")
        query = "SELECT schema_name FROM current.ducklake_schema WHERE schema_id > 0"
        for path, lake in {"current, ducklake": "ducklake", "current, state": "public", "current": "public",
                           "varve, pg_catalog": "public", "nowhere, ducklake": "ducklake"}.items():
            self.assertEqual(self.server.sql(f"SET search_path = {path}; {query}"), [(f"of {lake}",)], path)
        for path, lake in {"DuckLake,public": "ducklake", '"DuckLake",public': "public"}.items():
            self.assertEqual(self.server.sql(f"SELECT set_config('search_path', '{path}', false); {query}"),
                             [(f"of {lake}",)])
            with contextlib.closing(psycopg2.connect(self.server.conninfo(), options=f"-csearch_path={path}")) as login:
                cursor = login.cursor()
                cursor.execute(f"RESET search_path; {query}")
                self.assertEqual(cursor.fetchall(), [(f"of {lake}",)])
        self.attach("Upper").sql('CREATE SCHEMA "of Upper"')
        self.assertEqual(self.server.sql(f"SELECT set_config('search_path', 'Upper,public', false); {query}"),
                         [("of Upper",)])
        for path in '"Ducklake"', 'current, "Ducklake"':
            self.assertRaisesRegex(psycopg2.Error, '"Ducklake" does not exist', self.server.sql,
                                   f"SET search_path = {path}; SELECT * FROM varve.restore('t', to_snapshot => 1)")

    def test_no_lake_gets_the_name_of_a_schema_of_views(self):
        self.start("ducklake")
        export = self.server.folder / "export"
        varve("export", self.ways[0], f"--to=csv:{export}")
        for name in "varve", "current":
            self.assertRaisesRegex(CommandError, "is reserved", self.attach, name)
            self.assertRaisesRegex(CommandError, "is reserved", varve, "import", f"--from=csv:{export}",
                                   f"--catalog={self.server.catalog(name)}", f"--to-schema={name}")
            self.assertFalse(self.server.catalog(name).exists())
        self.assert_all_say("of ducklake")

    def test_the_last_at_sign_of_a_warehouse_begins_its_ref(self):
        self.start("a", "a@b")
        self.server.varve("branch", "create", "b", "--metadata-schema=a")
        for warehouse, schema in (b"lake/a@b", "a"), (b"lake/a@b@main", "a@b"):
            prefix = base64.urlsafe_b64encode(warehouse).decode().rstrip("=")
            listed = json.load(urllib.request.urlopen(f"http://127.0.0.1:{self.iceberg}/v1/{prefix}/namespaces"))
            self.assertCountEqual(listed["namespaces"], [["main"], [f"of {schema}"]])

    def assert_whole(self, database):
        for schema in self.ducks:
            self.assertEqual(self.attach(schema, database).sql("SELECT count(range + 1) FROM t"),
                             [(100 + len(schema),)])
        self.assertEqual(self.server.sql("TABLE state.runs", database), [(7,)])

    def test_a_backup_has_all_schemas_and_holds_their_files(self):
        self.start("ducklake", ODD)
        backups = [self.server.folder / name for name in ("local", "remote")]
        for backup, way in zip(backups, self.ways):
            varve("checkpoint", "create", backup, way, "--hold=1h")
        for duck in self.ducks.values():
            duck.sql("DROP TABLE t; CALL ducklake_expire_snapshots('lake', older_than => now());"
                     "CALL ducklake_cleanup_old_files('lake', cleanup_all => true)")
        for backup in backups:
            varve("checkpoint", "verify", backup)
            restored = run_varve("checkpoint", "restore", backup, f"--to={self.server.catalog(backup.name)}")
            self.assertRegex(restored.stderr, f'schema "{ODD}": commit [0-9]+, snapshot 2')
            self.assert_whole(backup.name)
        parquet = next((self.server.folder / "data" / ODD).rglob("*.parquet"))
        damages = ((shutil.rmtree, next(backups[0].glob("schemas/*.ducklake")), "ducklake is missing"),
                   (lambda file: file.unlink(), parquet, "missing"))
        for backup, (remove, path, cause) in zip(backups, damages):
            remove(path)
            self.assertRaisesRegex(CommandError, cause, varve, "checkpoint", "verify", backup)
            with self.assertRaisesRegex(CommandError, cause):
                varve("checkpoint", "restore", backup, f"--to={self.server.catalog('x')}")
            self.assertFalse(self.server.catalog("x").exists())

    def test_a_store_is_recovered_with_all_schemas(self):
        self.start("ducklake", flags=["--store=file:{folder}/store"])
        store, backup = f"file:{self.server.folder}/store", self.server.folder / "backup"
        self.assertIn("of ducklake", varve("ls", "schemas", f"--catalog={store}/lake"))
        moment = datetime.datetime.now(datetime.UTC)
        time.sleep(0.1)
        self.ducks["ducklake"].sql("DELETE FROM t")
        varve("checkpoint", "create", backup, f"--catalog={store}/lake", f"--log-time={moment}")
        varve("checkpoint", "restore", backup, f"--to={store}/again")
        self.assert_whole("again")

    def test_a_grant_is_listed_while_its_table_exists(self):
        self.start("ducklake")
        self.server.set_role("admin")
        self.server.sql("CREATE USER ana PASSWORD 'a'; GRANT SELECT ON main.t TO ana")

        def is_listed():
            return "main.t" in str(self.server.sql("SELECT * FROM varve.user_list()"))

        self.assertTrue(is_listed())
        duck = self.attach("ducklake")
        duck.sql("CREATE OR REPLACE TABLE t (x INT)")
        self.assertFalse(is_listed())
        duck.sql("ALTER TABLE t RENAME TO other")
        self.server.varve("restore", "main.t", "--to=2")
        self.assertTrue(is_listed())

    def start_with_ana(self, *schemas):
        self.start(*schemas)
        self.server.set_role("admin")
        self.server.sql("CREATE USER ana PASSWORD 'a'; GRANT CONNECT ON DATABASE lake TO ana")

    def change(self, statement, path="DEFAULT", **login):
        """Returns the warnings."""
        with contextlib.closing(psycopg2.connect(self.server.conninfo(), **login)) as connection:
            connection.autocommit = True
            connection.cursor().execute(
                f"SET search_path = {path}; {statement.format('SELECT ON ALL TABLES IN SCHEMA')}")
            return "".join(connection.notices)

    def lakes_of_ana(self):
        """Those in which she sees a table."""
        with contextlib.closing(psycopg2.connect(self.server.conninfo(), user="ana", password="a")) as ana:
            ana.autocommit = True
            seen = []
            for schema in "public", "dw", "sales":
                with contextlib.suppress(psycopg2.errors.UndefinedTable), ana.cursor() as cursor:
                    cursor.execute(f"SELECT table_name FROM {schema}.ducklake_table")
                    seen += [schema] if cursor.rowcount else []
            return seen

    def test_a_name_of_a_metadata_schema_and_of_a_lakes_schema(self):
        self.start_with_ana("dw", "sales")
        self.ducks["dw"].sql("CREATE SCHEMA sales; CREATE TABLE sales.t AS FROM range(3)")
        grant, revoke = "GRANT {} sales TO ana", "REVOKE {} sales FROM ana"
        default = "ALTER DEFAULT PRIVILEGES IN SCHEMA sales GRANT SELECT ON TABLES TO ana"
        for statement in grant, revoke, default:
            for path in "DEFAULT", "state":
                self.assertRaisesRegex(psycopg2.Error, "names both", self.change, statement, path)
        self.assertRaisesRegex(psycopg2.Error, "not supported", self.change, default, "dw")
        for path, other in ("dw", "sales"), ("sales", "dw"):
            self.assertIn("names both", self.change(grant, path))
            self.assertIn("nothing was revoked", self.change(revoke, other))
            self.assertEqual(self.lakes_of_ana(), [path])
            listed = self.server.sql("SELECT metadata_schema FROM varve.user_list() WHERE role LIKE 'select%'")
            self.assertEqual(listed, [(path,)])
            self.assertNotIn("nothing was revoked", self.change(revoke, path))
            self.assertEqual(self.lakes_of_ana(), [])

    def test_a_transaction_reads_all_schemas_at_one_moment(self):
        self.start("a", "b")
        for number, first in enumerate(("TABLE a.ducklake_table", "TABLE state.runs", "LOCK a.ducklake_tag IN ACCESS"
                                        " SHARE MODE; SELECT 1")):
            with contextlib.closing(psycopg2.connect(self.server.conninfo())) as connection:
                connection.isolation_level = "REPEATABLE READ"
                cursor = connection.cursor()
                cursor.execute(first)
                for duck in self.ducks.values():
                    duck.sql(f"CREATE TABLE t{number} (i int)")
                cursor.execute("SELECT (SELECT count(*) FROM a.ducklake_table), count(*) FROM b.ducklake_table")
                self.assertEqual(cursor.fetchall(), [(1 + number, 1 + number)], first)

    def listener(self, path="DEFAULT", database="lake"):
        connection = self.enterContext(contextlib.closing(psycopg2.connect(self.server.conninfo(database))))
        connection.autocommit = True
        connection.cursor().execute(f"SET search_path = {path}; LISTEN varve_snapshots; RESET search_path")
        return connection

    def assert_hears(self, listener, snapshots):
        eventually(lambda: listener.poll() or len(listener.notifies) >= len(snapshots))
        self.assertEqual([int(notice.payload) for notice in listener.notifies], snapshots)

    def test_a_listener_hears_the_lake_that_it_chose_whatever_lakes_come_later(self):
        self.start()
        before_all = self.listener()
        dw = self.attach("dw")
        dw.sql("CREATE TABLE first (a int)")
        self.assert_hears(before_all, [1])
        of_only = self.listener()
        sales = self.attach("sales")
        sales.sql("; ".join(f"CREATE TABLE t{number} (a int)" for number in range(5)))
        self.assertRaisesRegex(psycopg2.Error, "dw.*sales", self.listener)
        self.server.varve("branch", "create", "b", "--metadata-schema=sales")
        public = self.attach("public")
        of_sales, of_branch, of_public = self.listener("sales"), self.listener("sales", "lake@b"), self.listener()
        of_sales.cursor().execute("BEGIN; SET search_path = dw; LISTEN varve_snapshots; ROLLBACK")
        public.sql("CREATE TABLE a (a int); CREATE TABLE b (a int); CREATE TABLE c (a int)")
        self.attach("sales", "lake@b").sql("CREATE TABLE a (a int); CREATE TABLE b (a int)")
        sales.sql("CREATE TABLE a (a int)")
        dw.sql("CREATE TABLE a (a int)")
        for listener, snapshots in ((before_all, [1, 2]), (of_only, [2]), (of_sales, [6]), (of_branch, [6, 7]),
                                    (of_public, [1, 2, 3])):
            self.assert_hears(listener, snapshots)

    def test_a_view_reads_the_same_lake_after_pg_dump(self):
        self.start("public", "dw")
        names = "SELECT schema_name FROM {}ducklake_schema WHERE schema_id > 0"
        views = {"dw.own": ("dw", names.format("current.")), "public.other": ("dw", names.format("CURRENT . ")),
                 "state.found": ("current, dw", names.format("")),
                 "dw.of_public": ("DEFAULT", names.format("current.")),
                 "dw.made": ("dw", "SELECT * FROM varve.snapshots")}
        for view, (path, query) in views.items():
            self.change(f"CREATE VIEW {view} AS {query}", path)
        self.change("CREATE VIEW plain AS SELECT 1 AS current", "dw")
        dump = subprocess.check_output(["pg_dump", "--no-owner", self.server.conninfo()], text=True)
        self.assertIn("CREATE VIEW dw.plain AS", dump)
        with Server() as copy:
            subprocess.run(["psql", "-Xq", "-vON_ERROR_STOP=1", copy.conninfo()], input=dump, text=True, check=True,
                           stdout=subprocess.DEVNULL)
            self.assertEqual([copy.sql(f"TABLE {view}") for view in views][:4],
                             [[("of dw",)]] * 3 + [[("of public",)]])
            self.assertIn("of dw", str(copy.sql("TABLE dw.made")))

    def test_a_grant_on_an_object_needs_the_choice_of_a_lake(self):
        self.start_with_ana("public", "dw")
        self.assertRaisesRegex(psycopg2.Error, '"wd" does not exist', self.change, "GRANT SELECT ON t TO ana", "wd")
        self.change("GRANT SELECT ON t TO ana", "dw")
        self.assertIn("nothing was revoked", self.change("REVOKE SELECT ON t FROM ana"))
        self.assertEqual(self.lakes_of_ana(), ["dw"])

    def test_a_new_lake_does_not_inherit_the_grants_on_a_dropped_schema(self):
        self.start_with_ana("dw", "sales")
        self.change("GRANT {} dw, sales TO ana; CREATE USER bo PASSWORD 'b'; GRANT admin ON DATABASE lake TO bo")
        self.change("BEGIN; DROP SCHEMA sales CASCADE; ROLLBACK")
        self.assertEqual(self.lakes_of_ana(), ["dw", "sales"])
        self.change("DROP SCHEMA sales CASCADE", user="bo", password="b")
        self.attach("sales").sql("CREATE TABLE payroll AS FROM range(3)")
        self.assertEqual(self.lakes_of_ana(), ["dw"])

    def test_who_drops_a_schema_can_create_and_use_it_again(self):
        self.start_with_ana("dw")
        self.change("GRANT CREATE ON DATABASE lake TO ana; GRANT CREATE ON SCHEMA state TO ana;"
                    "GRANT ALL ON ALL TABLES IN SCHEMA state TO ana")
        for statement in "DROP SCHEMA state CASCADE", "CREATE SCHEMA state", "CREATE TABLE state.runs (n INT)":
            self.change(statement, user="ana", password="a")
        self.assertEqual(self.server.sql("SELECT count(*) FROM state.runs"), [(0,)])

    def test_a_backups_hold_prevents_the_drop_of_its_schema(self):
        self.start("ducklake")
        create = ("checkpoint", "create", self.server.folder / "backup", "--hold=1h")
        self.assertRaisesRegex(CommandError, "holds all", self.server.varve, *create, "--metadata-schema=ducklake")
        self.server.varve(*create)
        with self.assertRaisesRegex(psycopg2.Error, "a backup has the hold"):
            self.server.sql("DROP SCHEMA ducklake CASCADE")
        self.server.varve("verify", "--read-files")
