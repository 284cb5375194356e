"""ducklake-sdk, which writes DuckLake 1.0 from Rust, beside DuckDB."""

import unittest

from tests.client.harness import OWNER_RECORD, Server, format_1_0, varve
from tests.client.python_tools import run_python


class SdkTest(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(Server())
        self.sdk("create('lake').create_table('t', {'id': ducklake.Int64(), 'day': ducklake.Date()})")

    def sdk(self, source):
        return run_python("libraries", f"""
            import ducklake, polars
            def url(name):
                return f"postgresql://me@127.0.0.1:{self.server.port}/{{name}}"
            def create(name):
                return ducklake.create(url(name), data_path=f"{self.server.folder}/{{name}}.files/")
            def connect(name="lake"):
                return ducklake.connect(url(name))
            def rows(ids):
                return polars.DataFrame({{"id": ids}}).with_columns(day=polars.lit(None, polars.Date))""", source)

    def duck(self, sql, lake="lake"):
        return self.server.new_shell().sql(f"ATTACH 'ducklake:postgres:{self.server.conninfo(lake)}' AS l; USE l;{sql}")

    def test_duckdb_reads_an_inlined_row_without_a_date(self):
        self.sdk("connect().table('t').write_polars(rows([1]))")
        self.assertEqual(self.duck("FROM t WHERE day IS NULL"), [(1, None)])

    def test_a_column_with_nulls_does_not_become_not_null(self):
        for rows in 3, 50:  # inlined, and in a file
            self.duck(f"""CREATE OR REPLACE TABLE n AS SELECT nullif(range, 0)::INT AS widened, range AS id
                FROM range({rows}); DELETE FROM n WHERE id = 1;
                ALTER TABLE n ALTER widened TYPE BIGINT; ALTER TABLE n ADD added INT""")
            for column in "widened", "added":
                change = f"connect().table('n').update_column_nullability('{column}', False)"
                self.assertRaisesRegex(Exception, "null-in-not-null-column|InvalidNullability", self.sdk, change)
            self.duck("UPDATE n SET id = id + 1")
        self.server.varve("verify", "--read-files")

    def test_it_expires_a_data_file_that_its_delete_file_outlives(self):
        self.duck("""INSERT INTO t (id) FROM range(40); DELETE FROM t WHERE id < 20; DELETE FROM t;
            INSERT INTO t (id) FROM range(30)""")
        self.sdk("connect().expire_snapshots(versions=list(range(5)))")
        self.assertIn("main.t: 30 rows", self.server.varve("golden"))
        self.assertEqual(self.duck("DELETE FROM t WHERE id > 4; CHECKPOINT; SELECT count(*), max(id) FROM t"), [(5, 4)])
        self.server.varve("verify", "--read-files")

    def test_polars_ducklake_reads_its_files(self):
        self.assertEqual(self.sdk("""
            from polars_ducklake import scan_ducklake
            connect().table("t").write_polars(rows(range(50)))
            result = scan_ducklake(url("lake"), "t").collect()["id"].to_list()"""), list(range(50)))

    def test_orphan_deletion_spares_branches_moved_tables_and_the_owner_record(self):
        self.sdk("""
            lake = connect()
            lake.table("t").write_polars(rows(range(50)))
            lake.create_table("stays", {"id": ducklake.Int64()})
            lake.move_tables([lake.table("t")], create("archive"))""")
        self.server.varve("branch", "create", "b")
        self.duck("INSERT INTO stays FROM range(50); CREATE TABLE new AS FROM range(50)", "lake@b")
        files = self.server.files()
        (self.server.data_path() / "orphan.parquet").touch()
        self.sdk("connect().cleanup_old_files(cleanup_all=True); connect().delete_orphaned_files(cleanup_all=True)")
        self.assertEqual(self.server.files(), files)
        self.assertTrue((self.server.data_path() / OWNER_RECORD).exists())
        self.assertEqual(self.sdk("result = len(connect('archive').table('t').read_polars())"), 50)

    def test_orphan_deletion_spares_files_whose_paths_are_no_urls(self):
        self.server.attach("plain", *format_1_0())
        for lake in "lake", "plain":
            self.duck("""CREATE TABLE p (k TEXT, v INT); ALTER TABLE p SET PARTITIONED BY (k);
                INSERT INTO p SELECT ['New York', 'é', 'ok'][range % 3 + 1], range FROM range(90)""", lake)
            self.server.varve("branch", "create", "b", lake=lake)
            self.duck("INSERT INTO p FROM p", f"{lake}@b")
            files = self.server.files(lake)
            (self.server.data_path(lake) / "orphan.parquet").touch()
            self.sdk(f"connect('{lake}').delete_orphaned_files(cleanup_all=True)")
            self.assertEqual(self.server.files(lake), files)

    def test_a_file_above_a_plain_data_path_is_refused(self):
        self.server.attach("plain", *format_1_0()).sql(
            "CREATE TABLE t AS SELECT range AS id, NULL::DATE AS day FROM range(50)")
        write = "connect('plain').table('t').write_polars(rows(range(50)))"
        with self.assertRaisesRegex(Exception, "varve relocate"):
            self.sdk(write)
        self.server.varve("relocate", f"file://{self.server.data_path('plain')}/", lake="plain")
        self.sdk(write)
        self.assertEqual(self.duck("SELECT sum(id)::INT FROM t", "plain"), [(2450,)])

    def test_a_table_moves_only_from_a_data_path_that_is_a_url(self):
        self.server.attach("plain", *format_1_0()).sql("CREATE TABLE m AS SELECT range AS id FROM range(50)")
        move = "lake = connect('plain'); lake.move_tables([lake.table('m')], connect())"
        with self.assertRaisesRegex(Exception, "left a folder out"):
            self.sdk(move)
        self.server.varve("relocate", f"file://{self.server.data_path('plain')}/", lake="plain")
        self.sdk(move)
        self.assertEqual(self.duck("SELECT sum(id)::INT FROM m"), [(1225,)])
        self.duck("DROP TABLE m; CALL ducklake_expire_snapshots('l', older_than => now())")
        self.assertEqual(self.server.sql("SELECT held_by FROM varve.held_files"),
                         [("the lake in whose data path it lies",)])

    def test_a_lake_with_an_overlapping_data_path_spares_the_files_of_a_moved_table(self):
        data = self.server.data_path()
        for target, folder in ("beside", data), ("around", data.parent), ("inside", data / "main"):
            self.duck("CREATE TABLE m AS SELECT range AS id FROM range(50); DELETE FROM m WHERE id < 20")
            self.server.varve("tag", "create", target)
            self.sdk(f"""
                lake = connect()
                lake.move_tables([lake.table("m")], ducklake.create(url("{target}"), data_path="{folder}/"))""")
            self.duck("""DROP TABLE m; CALL ducklake_expire_snapshots('l', older_than => now());
                CALL ducklake_cleanup_old_files('l', cleanup_all => true)""", target)
            self.assertEqual(self.duck("SELECT min(id), count(id % 2) FROM m", f"lake@{target}"), [(20, 30)])

    def test_a_table_moves_only_without_dated_deletes(self):
        self.duck("INSERT INTO t (id) FROM range(100); DELETE FROM t WHERE id < 20; DELETE FROM t WHERE id < 40")
        self.sdk("create('archive')")
        move = "lake = connect(); lake.move_tables([lake.table('t')], connect('archive'))"
        with self.assertRaisesRegex(Exception, "snapshot ids of another lake"):
            self.sdk(move)
        self.duck("CALL ducklake_rewrite_data_files('l', delete_threshold => 0)")
        self.sdk(move)
        self.assertCountEqual(self.duck("SELECT id FROM t", "archive"), [(i,) for i in range(40, 100)])

    def test_a_table_with_its_own_url_is_readable_and_held(self):
        self.sdk(f"""connect().create_table('own', {{'id': ducklake.Int64(), 'day': ducklake.Date()}},
                                            data_path='{self.server.data_path()}/own/')""")
        self.server.varve("branch", "create", "b")
        self.sdk("connect('lake%40b').table('own').write_polars(rows(range(50)))")
        self.sdk("connect().delete_orphaned_files(cleanup_all=True)")
        self.assertEqual(self.duck("SELECT sum(id)::INT FROM own", "lake@b"), [(1225,)])

    def test_verify_finds_a_url_that_is_stored_as_relative(self):
        self.server = self.enterContext(Server("--guard=off"))  # stores what PostgreSQL would
        self.sdk(f"""create('lake').create_table('own', {{'id': ducklake.Int64(), 'day': ducklake.Date()}},
                         data_path='{self.server.data_path()}/own/').write_polars(rows(range(50)))""")
        self.assertRaisesRegex(Exception, "marked as relative", self.server.varve, "verify")
        self.server.sql("UPDATE ducklake_table SET path_is_relative = false")
        self.server.varve("verify", "--files")
        self.assertEqual(self.duck("SELECT sum(id)::INT FROM own"), [(1225,)])

    def test_another_client_may_send_the_query_that_precedes_a_deletion(self):
        self.server.varve("branch", "create", "b")
        self.assertIn(["ducklake_table"], self.sdk("""
            import psycopg
            query = "SELECT tablename FROM pg_tables WHERE schemaname = current_schema()"
            result = psycopg.connect(url("lake")).execute(query, prepare=True).fetchall()"""))

    def test_files_are_deleted_only_with_a_lake_that_can_be_dropped(self):
        self.sdk("connect().table('t').write_polars(rows(range(50)))")
        self.server.varve("branch", "create", "b")
        for database in "lake%40b", "lake":
            self.assertRaisesRegex(Exception, "branch 'b'", self.sdk, f"connect('{database}').delete()")
        self.server.varve("branch", "drop", "b")
        self.server.varve("pin", "p")
        self.assertRaisesRegex(Exception, "has pins", self.sdk, "connect().delete()")
        self.assertEqual(len(self.server.files()), 1)
        self.server.varve("unpin", "p")
        self.sdk("connect().delete()")
        self.assertFalse(self.server.files())

    def assert_not_deleted(self, lake, reason):
        files = self.server.files()
        self.assertTrue(files)
        self.assertRaisesRegex(Exception, reason, self.sdk, f"connect('{lake}').delete()")
        self.assertEqual(self.server.files(), files)

    def test_a_deletion_spares_a_backup_and_the_original_of_a_copy(self):
        self.sdk("connect().table('t').write_polars(rows(range(50)))")
        self.server.varve("checkpoint", "create", self.server.folder / "saved", "--hold=none")
        self.server.varve("checkpoint", "create", self.server.folder / "held")
        self.assert_not_deleted("lake", "of a backup")
        varve("checkpoint", "restore", self.server.folder / "saved", f"--to={self.server.catalog('copy')}")
        self.assert_not_deleted("copy", "has not adopted")

    def test_a_deletion_spares_a_former_owner(self):
        self.sdk("connect().table('t').write_polars(rows(range(50)))")
        self.server.varve("checkpoint", "create", self.server.folder / "saved", "--hold=none")
        varve("checkpoint", "restore", self.server.folder / "saved", f"--to={self.server.catalog('copy')}")
        self.server.varve("adopt", lake="copy")
        self.assert_not_deleted("copy", "uses the same files")

    def test_a_deletion_spares_a_former_data_path(self):
        self.assertRaisesRegex(Exception, "was relocated", self.sdk, f"""
            import psycopg
            lake = connect()
            psycopg.connect(url("lake"), autocommit=True).execute("CALL varve.relocate('{self.server.folder}/new/')")
            lake.delete()""")

    def test_a_deletion_spares_a_moved_table(self):
        self.sdk("""
            lake = connect()
            lake.table("t").write_polars(rows(range(50)))
            lake.move_tables([lake.table("t")], create("archive"))""")
        self.assert_not_deleted("lake", "has moved")

    def test_a_deletion_spares_other_lakes_in_the_data_path(self):
        for name, folder in ("inner", "in/"), ("beside", ""):
            self.sdk(f"""
                lake = ducklake.create(url("{name}"), data_path="{self.server.data_path()}/{folder}")
                lake.create_table("u", dict(id=ducklake.Int64())).write_polars(rows(range(50)).select("id"))""")
            self.assert_not_deleted("lake", "another lake")

    def test_a_file_that_a_clean_up_has_listed_does_not_return(self):
        self.duck("""INSERT INTO t (id) FROM range(50); INSERT INTO t (id) FROM range(50);
            CALL ducklake_merge_adjacent_files('l'); CALL l.set_option('delete_older_than', '0 seconds')""")
        self.assertEqual(self.sdk("result = len(connect().cleanup_old_files(dry_run=True))"), 2)
        self.assertRaisesRegex(Exception, "may be deleting it", self.server.varve, "retract", "4")

    def test_concurrent_appends_are_there_if_they_were_acknowledged(self):
        self.check_concurrent_appends(size=20)

    def test_so_are_inlined_ones(self):
        self.check_concurrent_appends(size=1)

    def check_concurrent_appends(self, size):
        committed = self.sdk(f"""
            import concurrent.futures, contextlib
            result = []
            def write(writer):
                table = connect().table("t")
                for number in range(writer, 200, 4):
                    with contextlib.suppress(BaseException):  # it may panic beside the first write
                        table.write_polars(rows([number] * {size}))
                        result.append(number)
            list(concurrent.futures.ThreadPoolExecutor(4).map(write, range(4)))""")
        self.assertGreater(len(committed), 150)
        self.assertCountEqual(self.duck("SELECT id, count(*) FROM t GROUP BY id"), [(i, size) for i in committed])
        self.server.varve("verify", "--read-files")
