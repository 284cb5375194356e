"""What clients other than DuckDB read and write in plain SQL. tests/ecosystem runs the real ones."""

import concurrent.futures
import contextlib
import unittest

import psycopg2
from harness import CommandError, Server, inlined_column

CLEAN_UP = """CALL ducklake_expire_snapshots('lake', older_than => now());
    CALL ducklake_cleanup_old_files('lake', cleanup_all => true);
    CALL ducklake_delete_orphaned_files('lake', cleanup_all => true)"""
NEXT = "(SELECT max(snapshot_id) + 1 FROM ducklake_snapshot)"
MOVE = "".join([*(f"DELETE FROM ducklake_{name} WHERE table_id = 1;"
                  for name in ("file_column_stats", "data_file", "delete_file")),
                *(f"UPDATE ducklake_{name} SET end_snapshot = {NEXT} WHERE table_id = 1;"
                  for name in ("table", "column"))])


class OtherWritersTest(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(Server())
        self.duck = self.server.attach()

    def commit(self, statements, changes, lake="lake"):
        self.server.sql(f"""BEGIN; {statements};
            INSERT INTO ducklake_snapshot_changes (snapshot_id, changes_made) VALUES ({NEXT}, '{changes}');
            INSERT INTO ducklake_snapshot SELECT snapshot_id + 1, now(), schema_version + {int('_table' in changes)},
              next_catalog_id + 1, next_file_id + 1 FROM ducklake_snapshot ORDER BY snapshot_id DESC LIMIT 1;
            COMMIT""", lake)

    def inline(self, column, value, guard="refuse"):
        row_id, begin_snapshot = inlined_column("row_id"), inlined_column("begin_snapshot")
        self.commit(f"""SET LOCAL varve.guard = {guard};
            INSERT INTO ducklake_inlined_data_1_1 ({row_id}, {begin_snapshot}, {column})
              SELECT next_row_id, {NEXT}, '{value}' FROM ducklake_table_stats;
            UPDATE ducklake_table_stats SET record_count = record_count + 1, next_row_id = next_row_id + 1""",
                    "inlined_insert:1")

    def test_an_inlined_text_commits_if_duckdb_reads_it(self):
        texts = {"DATE": ["2024-02-29", "2023-02-29", "2024/1/2", "infinity", "epoch", "None", "", "19000", "1x"],
                 "TIMESTAMP": ["2024-01-02T03:04:05Z", "2024-01-02", "2024-13-01 00:00:00", "NaT"],
                 "TIMESTAMPTZ": ["2024-01-02 03:04:05 UTC", "2024-01-02 03:04:05", "2024-01-02", "null"],
                 "TIMESTAMP_NS": ["2024-01-02 03:04:05.123456789", "9999-01-01 00:00:00"],
                 "UBIGINT": ["1e3", "18446744073709551615", "18446744073709551616", "-1", "nan"],
                 "INT[]": ["[1, NULL]", "None"]}
        self.duck.sql(f"CREATE TABLE t (s VARCHAR, {', '.join(f'c{i} {name}' for i, name in enumerate(texts))});"
                      "INSERT INTO t (s) VALUES ('NULL')")
        for i, (name, values) in enumerate(texts.items()):
            self.inline(f"c{i}", "NULL")
            self.assertEqual(self.duck.sql(f"SELECT count(c{i}), max(s) FROM t"), [(0, "NULL")])
            for value in values:
                with self.subTest(name, value=value):
                    if self.duck.sql(f"SELECT try_cast('{value}' AS {name}) IS NULL") == [(False,)]:
                        self.inline(f"c{i}", value)
                    else:
                        self.assertRaisesRegex(psycopg2.Error, "inlined-value-unreadable", self.inline, f"c{i}", value)
        self.assertRaisesRegex(psycopg2.Error, "guard rule", self.inline, "s", r"\xff")
        self.duck.sql("FROM t")
        self.server.varve("verify")

    def test_verify_finds_the_word_null_and_heal_corrects_it(self):
        self.duck.sql("CREATE TABLE t (day DATE); INSERT INTO t VALUES ('2020-01-01')")
        self.inline("day", "NULL", guard="off")
        self.assertRaisesRegex(CommandError, "inlined-value-unreadable", self.server.varve, "verify")
        self.server.varve("heal")
        self.assertEqual(self.server.attach().sql("SELECT count(*) FROM t WHERE day IS NULL"), [(1,)])

    def test_the_files_of_a_moved_table_are_never_deleted_here(self):
        self.duck.sql("CREATE TABLE t AS FROM range(100); DELETE FROM t WHERE range < 50")
        files = self.server.files()
        self.server.varve("branch", "create", "b")
        self.assertRaisesRegex(psycopg2.Error, "is erased", self.commit, MOVE, "dropped_table:1", "lake@b")
        for flags in [], ["--for=1h", "--at=0"]:
            self.server.varve("pin", "audit", *flags)
            self.assertRaisesRegex(psycopg2.Error, "pinned snapshot", self.commit, MOVE, "dropped_table:1")
            self.server.varve("unpin", "audit")
        self.commit(MOVE, "dropped_table:1")
        self.server.varve("retract", "3")
        self.assertEqual(self.server.attach().sql("SELECT count(range + 1) FROM t"), [(50,)])
        self.commit(MOVE, "dropped_table:1")
        self.server.varve("branch", "drop", "b")
        self.duck.sql(f"CALL lake.set_option('delete_older_than', '0 seconds'); {CLEAN_UP}")
        self.server.varve("maintenance", "apply")
        self.assertEqual(self.server.files(), files)
        self.assertIn("has moved", self.server.varve("why"))
        self.server.varve("verify")

    def test_a_retracted_move_leaves_the_other_lake_its_files(self):
        self.duck.sql("CREATE TABLE t AS FROM range(50); INSERT INTO t FROM range(50)")
        files = self.server.files()
        self.commit(MOVE, "dropped_table:1")
        self.server.varve("retract", "3")
        self.server.varve("verify", "--read-files")
        self.server.attach().sql(f"CALL ducklake_merge_adjacent_files('lake'); {CLEAN_UP}")
        self.assertLess(files, self.server.files())
        self.server.varve("verify", "--read-files")

    def test_a_moved_table_that_is_restored_from_a_tag_does_not_get_its_files_back(self):
        self.duck.sql("CREATE TABLE t AS FROM range(100)")
        files = self.server.files()
        self.server.varve("tag", "create", "v1")
        self.commit(MOVE, "dropped_table:1")
        self.server.varve("restore", "t", "--to-tag=v1")
        self.server.varve("tag", "drop", "v1")
        self.server.varve("verify")
        self.assertEqual(self.duck.sql("SELECT count(range + 1) FROM t"), [(100,)])
        self.duck.sql(f"DROP TABLE t; {CLEAN_UP}")
        self.assertEqual(self.server.files(), files)

    def test_a_clean_up_spares_the_files_of_another_lake(self):
        self.duck.sql("CREATE TABLE t AS FROM range(100)")
        self.server.varve("adopt")
        files = self.server.files()
        self.server.attach("other").sql(f"""CREATE TABLE t AS FROM range(100);
            CALL ducklake_add_data_files('lake', 't', '{self.server.data_path()}/main/t/*');
            DROP TABLE t; {CLEAN_UP}""")
        self.assertEqual((self.server.files(), self.server.files("other")), (files, set()))

    def test_no_file_returns_while_a_client_may_be_deleting_it(self):
        self.duck.sql("""CREATE TABLE t AS FROM range(50); INSERT INTO t FROM range(50);
            CALL ducklake_merge_adjacent_files('lake')""")
        with contextlib.closing(psycopg2.connect(self.server.conninfo())) as fenced:
            fenced.cursor().execute("SELECT table_id, path, path_is_relative FROM ducklake_data_file"
                                    " WHERE path LIKE '%' || 'a.parquet' ESCAPE '/'")
            self.assertRaisesRegex(CommandError, "may be deleting", self.server.varve, "retract", "3")
            fenced.rollback()
        listing = "SELECT data_file_id, path, path_is_relative FROM ducklake_files_scheduled_for_deletion"
        self.assertEqual(self.server.sql(f"{listing} WHERE schedule_start < '2020-01-01'"), [])
        self.server.varve("retract", "3")
        self.assertEqual(len(self.server.sql(listing)), 1)
        self.assertRaisesRegex(CommandError, "may be deleting", self.server.varve, "retract", "4")

    def test_a_new_table_gets_its_row_of_schema_versions(self):
        self.commit("""INSERT INTO ducklake_table VALUES (1, gen_random_uuid(), 1, NULL, 0, 't', 't/', true);
            INSERT INTO ducklake_column (column_id, begin_snapshot, table_id, column_order, column_name, column_type,
              nulls_allowed) VALUES (1, 1, 1, 1, 'x', 'int32', true)""", 'created_table:"main"."t"')
        self.assertEqual(self.duck.sql("INSERT INTO t VALUES (7); FROM t"), [(7,)])
        self.server.varve("verify")

    def known_paths(self, lake):
        """Resolves them as the specification says. Each reference must be to a row that SELECT * shows."""
        with contextlib.closing(psycopg2.connect(self.server.conninfo(lake))) as connection:
            connection.set_session("REPEATABLE READ")
            cursor = connection.cursor()

            def read(columns, table):
                cursor.execute(f"SELECT {columns} FROM ducklake_{table}")
                return cursor.fetchall()

            def resolve(columns, table, folders):
                return [(keys[-1], (folders[keys[0]] * is_relative + path))
                        for *keys, path, is_relative in read(f"{columns}, path, path_is_relative", table)]

            root = {0: f"{self.server.data_path()}/"}
            schemas = dict(resolve("0, schema_id", "schema", root))
            tables = dict(resolve("schema_id, table_id", "table", schemas))
            self.assertEqual(set(schemas), {row[0] for row in read("*", "schema")})
            self.assertEqual(set(tables), {row[0] for row in read("*", "table")})
            data = dict(resolve("table_id, data_file_id", "data_file", tables))
            self.assertLessEqual(set(dict(resolve("table_id, data_file_id", "delete_file", tables))), {None, *data})
            self.assertLessEqual(set(read("table_id", "data_file WHERE end_snapshot IS NULL")),
                                 set(read("table_id", "table WHERE end_snapshot IS NULL")))
            others = resolve("table_id", "delete_file", tables) + resolve("0", "files_scheduled_for_deletion", root)
            return {*data.values(), *(path for _, path in others)}

    def test_computed_rows_obey_the_specification_and_name_every_needed_file(self):
        self.duck.sql("""CREATE TABLE t AS FROM range(100); CREATE TABLE gone AS FROM range(100);
            CREATE TABLE large (k INT, v INT); ALTER TABLE large SET PARTITIONED BY (k);
            INSERT INTO large SELECT range, 1 FROM range(1100)""")
        self.server.varve("pin", "backup", "--files-only", "--for=1h")
        self.duck.sql(f"DROP TABLE gone; {CLEAN_UP}")
        self.server.varve("tag", "create", "v1")
        self.server.varve("branch", "create", "b")
        self.server.attach("lake@b").sql("DELETE FROM t WHERE range < 50; CREATE TABLE new AS FROM range(100)")
        stored = {str(path) for path in self.server.data_path().rglob("*") if path.is_file()}
        with concurrent.futures.ThreadPoolExecutor() as pool:
            drop = pool.submit(self.duck.sql, f"DROP TABLE large; {CLEAN_UP}")
            while not drop.done():
                self.assertEqual(self.known_paths("lake"), stored)
            drop.result()
        for lake in "lake", "lake@b", "lake@v1":
            self.assertEqual(self.known_paths(lake), stored)

    def attach_url(self, database):
        duck = self.server.new_shell()
        duck.sql(f"ATTACH 'ducklake:postgres:{self.server.conninfo(database)}' AS lake"
                 f" (DATA_PATH 'file://{self.server.data_path('url')}/'); USE lake; SET threads = 4")
        return duck

    def test_a_file_that_is_compacted_below_a_file_url_is_in_the_data_path(self):
        main = self.attach_url("url")
        main.sql("CREATE TABLE t AS FROM range(100); INSERT INTO t FROM range(100, 200)")
        self.server.varve("branch", "create", "b", lake="url")
        self.attach_url("url@b").sql("DELETE FROM t WHERE range < 20")
        main.sql("CALL ducklake_merge_adjacent_files('lake')")
        self.server.varve("merge", "b", lake="url")
        self.assertCountEqual(main.sql("FROM t"), [(i,) for i in range(20, 200)])

    def test_a_row_with_another_scheme_holds_a_scheduled_file(self):
        main = self.attach_url("url")
        main.sql("CREATE TABLE t AS FROM range(100); CREATE TABLE u AS FROM range(0)")
        [file] = self.server.data_path("url").rglob("*.parquet")
        main.sql(f"""CALL ducklake_add_data_files('lake', 'u', '{file}'); DROP TABLE t;
            CALL ducklake_expire_snapshots('lake', older_than => now())""")
        for scheme in "", "file:", "file://localhost":
            self.server.sql(f"SET varve.guard = off; UPDATE ducklake_data_file SET path = '{scheme}{file}'", "url")
            main.sql("CALL ducklake_cleanup_old_files('lake', cleanup_all => true)")
            self.assertTrue(file.exists(), scheme)

    def test_duckdb_finds_the_orphans_below_a_file_url(self):
        folder = self.server.data_path("url")
        main = self.attach_url("url")
        main.sql(f"""CREATE TABLE t AS FROM range(100); DELETE FROM t WHERE range < 50;
            COPY (FROM range(5)) TO '{folder}/added.parquet';
            CALL ducklake_add_data_files('lake', 't', '{folder}/main/../added.parquet')""")
        self.server.varve("branch", "create", "b", lake="url")
        branch = self.attach_url("url@b")
        branch.sql("CREATE TABLE new AS FROM range(100)")
        main.sql("INSERT INTO t FROM range(100)")
        files = self.server.files("url")
        for duck in main, branch:
            (folder / "orphan.parquet").touch()
            duck.sql("CALL ducklake_delete_orphaned_files('lake', cleanup_all => true)")
            self.assertEqual(self.server.files("url"), files)

    def test_verify_finds_the_files_of_every_file_url(self):
        for lake, scheme in ("short", "file:"), ("local", "file://localhost"):
            self.server.new_shell().sql(
                f"ATTACH 'ducklake:postgres:{self.server.conninfo(lake)}' AS l"
                f" (DATA_PATH '{scheme}{self.server.data_path(lake)}/'); CREATE TABLE l.t AS FROM range(100)")
            self.server.varve("verify", "--files", lake=lake)
