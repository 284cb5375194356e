"""An export stays right under DuckDB's own CHECKPOINT."""

import contextlib
import itertools
import re
import unittest

from by_name.runner import new_database
from harness import CommandError, DuckDb, Server, client_version, varve
from tests.server.effects.fixture import postgres

TABLE = "CREATE TABLE t AS FROM range(100) r(i); DELETE FROM t WHERE i < 5; DELETE FROM t WHERE i < 30;"
INLINED = "DELETE FROM t WHERE i = 50;"


class ExportTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.postgres = cls.enterClassContext(postgres())

    def setUp(self):
        self.server = self.enterContext(Server())
        self.duck = self.server.attach()

    def export(self, what="--history"):
        """Attaches it as `exported`, and returns the command's messages."""
        self.conninfo = self.enterContext(new_database(self.postgres))
        messages = self.server.run("export", what, f"--to=postgres:{self.conninfo}").stderr
        self.duck.sql(f"ATTACH 'ducklake:postgres:{self.conninfo}' AS exported")
        return messages

    def assert_checkpoint_keeps(self, snapshots):
        query = ";".join(f"SELECT count(i % 2), sum(i) FROM {{0}}.t AT (VERSION => {one})" for one in snapshots)
        self.duck.sql("USE exported; CHECKPOINT")
        self.assertEqual(self.duck.sql(query.format("exported")), self.duck.sql(query.format("lake")))

    def test_a_file_that_a_drop_has_ended(self):
        self.duck.sql(TABLE + INLINED + "DROP TABLE t")
        self.server.varve("undrop", "t")
        self.assertNotIn("warning", self.export())
        self.assert_checkpoint_keeps([1, 2, 3, 4, 6])

    def test_bounds_of_the_live_rows_do_not_reach_an_export_for_duckdb_15(self):
        """The rows are those that DuckDB 2.0 leaves in a lake of DuckLake 1.1, where they are right."""
        self.duck.sql("CREATE TABLE t AS SELECT range::INT AS i, 0.00005::FLOAT AS f FROM range(120); TRUNCATE t;"
                      "INSERT INTO t SELECT range, 1 FROM range(20); CREATE TABLE untouched AS FROM range(20)")
        self.server.varve("migrate", "--to=1.1")
        self.server.sql("UPDATE ducklake_table_column_stats SET max_value = '19' WHERE table_id = 1 AND column_id = 1;"
                        "UPDATE ducklake_file_column_stats SET min_value = '5e-05', max_value = '5e-05'"
                        " WHERE data_file_id = 0 AND column_id = 2")
        with new_database(self.postgres) as conninfo:
            self.server.varve("export", "--history", "--ducklake-version=1.0", f"--to=postgres:{conninfo}")
            with contextlib.closing(DuckDb()) as reader:
                reader.sql(f"ATTACH 'ducklake:postgres:{conninfo}' AS exported")
                for condition, rows in ("i > 110", 9), ("f = 0.00005", 120):
                    self.assertEqual(reader.sql(f"SELECT count(*) FROM exported.t AT (VERSION => 1) WHERE {condition}"),
                                     [(rows,)])
                self.assertEqual(reader.sql("SELECT max_value FROM __ducklake_metadata_exported.public."
                                            "ducklake_table_column_stats WHERE table_id = 2"), [("19",)])

    def test_a_file_that_a_rewrite_has_ended(self):
        self.duck.sql(TABLE + INLINED + "CALL ducklake_rewrite_data_files('lake', delete_threshold => 0.01)")
        self.assertNotIn("warning", self.export())
        self.assert_checkpoint_keeps(range(1, 6))

    def test_filters_after_a_rewrite_of_all_files_with_deletes(self):
        histories = {
            "mostly_deleted": "DELETE FROM {0} WHERE i < 96",
            "deleted_inline": "DELETE FROM {0} WHERE i < 90; DELETE FROM {0} WHERE i < 95",
            "low_threshold": "CALL lake.set_option('rewrite_delete_threshold', 0.2, table_name => '{0}');"
                             "DELETE FROM {0} WHERE i < 20",
            "inlined": "INSERT INTO {0} VALUES (-1); DELETE FROM {0} WHERE i < 0",
            "inlined_partition": "ALTER TABLE {0} SET PARTITIONED BY (i); INSERT INTO {0} VALUES (-1), (5);"
                                 "DELETE FROM {0} WHERE i < 0",
            "not_rewritten": "DELETE FROM {0} WHERE i < 90",
        }
        head, queries = "SELECT max(snapshot_id) FROM lake.snapshots()", []
        for table, history in histories.items():
            (first,), (last,) = self.duck.sql(
                f"CREATE TABLE {table} AS FROM range(100) r(i); {head}; {history.format(table)}; {head}")
            queries += [f"SELECT count(*) FROM {table} AT (VERSION => {snapshot}) WHERE i < {limit}"
                        for snapshot in range(first, last + 1) for limit in (0, 10)]
        expected = {query: self.duck.sql(query) for query in queries}
        self.export()
        self.duck.sql("USE exported; CHECKPOINT")
        self.assertEqual({query: self.duck.sql(query) for query in queries}, expected)
        self.duck.sql("ALTER TABLE not_rewritten ALTER i SET NOT NULL")  # which needs its statistics

    def test_row_ids_after_a_flush_and_a_merge(self):
        mixed = ("INSERT INTO {0} FROM range(15); INSERT INTO {0} VALUES (100); INSERT INTO {0} FROM range(40, 55);"
                 "INSERT INTO {0} VALUES (200);")
        histories = {
            "harmless": mixed,
            "gap_with_deletes": mixed + "DELETE FROM {0} WHERE i = 41",
            "ended_row": "INSERT INTO {0} FROM range(15); INSERT INTO {0} FROM range(20, 23);"
                         "DELETE FROM {0} WHERE i = 21",
            "partitions": "ALTER TABLE {0} SET PARTITIONED BY (i); INSERT INTO {0} SELECT 1 FROM range(15);"
                          "INSERT INTO {0} VALUES (1), (2), (1)",
        }
        for table, history in histories.items():
            self.duck.sql(f"CREATE TABLE {table} (i INT); {history.format(table)}")
        query = ";".join(f"SELECT rowid, i FROM {table} ORDER BY ALL" for table in histories)
        expected = self.duck.sql(query)
        for what, more in ("--history", []), ("--history=false", ["ended_row"]):
            self.assertCountEqual(re.findall(r"off for table \W?(?:main\.)?(\w+)", self.export(what)),
                                  ["gap_with_deletes", "partitions", *more])
            self.assertEqual(self.duck.sql(f"USE exported; CHECKPOINT; {query}; USE lake; DETACH exported"), expected)

    def test_restored_geometries_and_variants_after_a_rewrite(self):
        self.duck.sql("CREATE TABLE t AS SELECT i, printf('POINT (%d 2)', i)::GEOMETRY AS g, {'a': i}::VARIANT AS v,"
                      "{'p': g} AS s FROM range(50) r(i); DELETE FROM t WHERE i < 20")
        self.server.varve("restore", "t", "--to=1")
        self.export("--at=3")
        self.duck.sql("USE exported; DELETE FROM t WHERE i > 20; CHECKPOINT")
        for condition in "g && 'POINT (5 2)'::GEOMETRY", "s.p && 'POINT (5 2)'::GEOMETRY", "v.a::BIGINT = 5":
            self.assertEqual(self.duck.sql(f"SELECT i FROM t WHERE {condition}"), [(5,)], condition)

    def test_a_snapshot_that_has_expired_is_left_out(self):
        self.duck.sql(TABLE)
        self.server.varve("pin", "p", "--at=2")
        self.server.varve("gc", "apply", "--keep-last=1")
        self.export()
        self.assertEqual(self.duck.sql("SELECT snapshot_id FROM exported.snapshots()"), [(2,), (3,)])
        self.assert_checkpoint_keeps([2, 3])

    def assert_bounds_survive_an_insert(self, value):
        self.duck.sql(f"INSERT INTO exported.t SELECT {value} FROM range(20); USE exported; CHECKPOINT")
        self.assertEqual(self.duck.sql(f"SELECT count(*) FROM t WHERE i < {value}; SELECT min(i) < {value} FROM t"),
                         [(33,), (True,)])

    def test_the_bounds_of_a_past_snapshot(self):
        self.duck.sql("CREATE TABLE t AS FROM range(30) r(i); INSERT INTO t FROM range(100, 103); DELETE FROM t")
        self.export("--at=2")
        self.assert_bounds_survive_an_insert(500)

    def test_a_past_snapshot_is_imported_and_written(self):
        self.duck.sql("CREATE TABLE t AS FROM range(33) r(i); DELETE FROM t")
        place = f"csv:{self.server.data_path().parent}/past"
        self.server.varve("export", "--at=1", f"--to={place}")
        self.server.varve("import", f"--from={place}", lake="past")
        self.assertIn("0 errors, 0 notes", self.server.varve("verify", lake="past"))
        self.duck.sql(f"ATTACH 'ducklake:postgres:{self.server.conninfo('past')}' AS exported")
        self.duck.sql("INSERT INTO exported.t FROM range(500, 520)")
        self.assertEqual(self.duck.sql("SELECT count(*) FROM exported.t WHERE i < 500"), [(33,)])

    def test_bounds_that_are_unknown(self):
        self.duck.sql("CREATE TABLE t AS SELECT TIMESTAMP '2020-01-01' AS i FROM range(20);"
                      "ALTER TABLE t ALTER i TYPE TIMESTAMPTZ;"
                      "CALL ducklake_expire_snapshots('lake', older_than => '9999-01-01');"
                      "INSERT INTO t SELECT '2026-01-01' FROM range(13)")
        self.export()
        self.assert_bounds_survive_an_insert("TIMESTAMPTZ '2030-01-01'")

    def test_rows_that_are_older_than_their_buckets(self):
        rows, few = "INSERT INTO {0} FROM range(40);", "INSERT INTO {0} FROM range(8);"
        buckets, reset = "ALTER TABLE {0} SET PARTITIONED BY (bucket(4, i));", "ALTER TABLE {0} RESET PARTITIONED BY;"
        tables = {"early": buckets + rows + few, "late": rows + rows + buckets + rows, "inlined": few + buckets + few,
                  "widened": buckets + rows + "ALTER TABLE {0} ALTER i TYPE DOUBLE;", "ended": rows + buckets + reset}
        for table, steps in tables.items():
            self.duck.sql(f"CREATE TABLE {table} (i INT);" + steps.format(table))
        [(last,)] = self.duck.sql("SELECT max(snapshot_id) FROM lake.snapshots()")
        self.assertEqual(re.findall(r'table "(\w+)".*bucket-over-rows', self.export()), list(tables)[1:])
        query = ";".join(f"SELECT count(*) FROM {{0}}.{table} WHERE i = 7"
                         for table in [*tables, f"ended AT (VERSION => {last - 1})"])
        for step in "SELECT 1", "USE exported; CHECKPOINT":
            self.duck.sql(step)
            self.assertEqual(self.duck.sql(query.format("exported")), [(2,), (3,), (2,), (1,), (1,), (1,)])

    def test_suspended_buckets_come_back(self):
        self.duck.sql("CREATE TABLE t AS FROM range(40) r(i); ALTER TABLE t SET PARTITIONED BY (bucket(4, i))")
        self.assertIn("bucket-over-rows", self.export("--at=2"))
        self.duck.sql("INSERT INTO exported.t FROM range(40); USE exported; CHECKPOINT")
        self.server.varve("import", f"--from=postgres:{self.conninfo}", lake="back")
        self.assertIn("0 errors, 0 notes", self.server.varve("verify", lake="back"))
        self.duck.sql(f"ATTACH 'ducklake:postgres:{self.server.conninfo('back')}' AS back;"
                      "INSERT INTO back.t FROM range(400)")
        files = "SELECT count(*) FROM ducklake_list_files('back', 't') WHERE data_file LIKE '%/bucket=%'"
        self.assertEqual(self.duck.sql(f"SELECT count(*) FROM back.t WHERE i = 7; {files}"), [(3,), (4,)])

    def test_suspended_buckets_that_have_ended_or_lost_their_column(self):
        for table in "ended", "dropped":
            self.duck.sql(f"CREATE TABLE {table} AS SELECT i, i AS k FROM range(40) r(i);"
                          f"ALTER TABLE {table} SET PARTITIONED BY (bucket(4, k))")
        self.duck.sql("ALTER TABLE ended RESET PARTITIONED BY")
        self.export()
        self.duck.sql("ALTER TABLE exported.dropped DROP k")
        imported = self.server.run("import", f"--from=postgres:{self.conninfo}", lake="back")
        self.assertIn("stays unpartitioned", imported.stderr)
        self.duck.sql(f"ATTACH 'ducklake:postgres:{self.server.conninfo('back')}' AS back;"
                      "INSERT INTO back.dropped FROM range(40)")
        self.server.varve("verify", lake="back")
        again = self.enterContext(new_database(self.postgres))
        self.server.varve("export", "--history", f"--to=postgres:{again}", lake="back")
        self.duck.sql(f"ATTACH 'ducklake:postgres:{again}' AS again")
        self.assertEqual(self.duck.sql("SELECT i FROM again.ended AT (VERSION => 2) WHERE k = 7"), [(7,)])

    def test_ended_buckets_of_a_restored_backup(self):
        self.duck.sql("CREATE TABLE t AS FROM range(40) r(i); ALTER TABLE t SET PARTITIONED BY (bucket(4, i));"
                      "ALTER TABLE t RESET PARTITIONED BY")
        backup = self.server.folder / "backup"
        self.server.varve("checkpoint", "create", backup)
        varve("checkpoint", "restore", backup, f"--to={self.server.catalog('back')}")
        target = self.enterContext(new_database(self.postgres))
        self.server.varve("export", "--history", f"--to=postgres:{target}", lake="back")
        self.duck.sql(f"ATTACH 'ducklake:postgres:{target}' AS exported")
        self.assertEqual(self.duck.sql("FROM exported.t AT (VERSION => 2) WHERE i = 7"), [(7,)])

    def test_a_past_snapshot_whose_flushed_file_has_later_deletes(self):
        self.duck.sql("CREATE TABLE t (i INT); INSERT INTO t FROM range(8); DELETE FROM t WHERE i = 1;"
                      "DELETE FROM t WHERE i = 2; CALL ducklake_flush_inlined_data('lake')")
        self.assertRaisesRegex(CommandError, "snapshots up to 4, .* export the latest snapshot", self.export, "--at=3")
        self.export("--at=4")
        self.duck.sql("INSERT INTO exported.t VALUES (8); INSERT INTO exported.t VALUES (9)")
        self.assertEqual(self.duck.sql("SELECT count(i % 2) FROM exported.t"), [(8,)])

    def test_inlined_rows_whose_flush_would_delete_others(self):
        for number, (kind, layout, values) in enumerate((("UBIGINT", "SORTED", "9, 10, 11"),
                                                         ("TEXT", "PARTITIONED", "'é', 'é', 'x'"))):
            self.duck.sql(f"CREATE TABLE t{number} (i INT, k {kind}); ALTER TABLE t{number} SET {layout} BY (k);"
                          f"INSERT INTO t{number} SELECT unnest([1, 2, 3]), unnest([{values}]);"
                          f"DELETE FROM t{number} WHERE i = 1")
        self.duck.sql("CREATE TABLE t (i INT, k DOUBLE); ALTER TABLE t SET SORTED BY (k);"
                      "INSERT INTO t VALUES (1, 9), (2, 10), (3, 11); DELETE FROM t WHERE i = 1")
        suspended = re.compile(r'auto_compact off for table "(\w+)".*flush-positions')
        for form, table in ("sqlite", "t"), ("csv", "t0"):
            done = self.server.run("export", "--history", f"--to={form}:{self.server.folder}/{form}")
            self.assertIn(table, suspended.findall(done.stderr))
        for tables in ["t0", "t1"], []:
            self.assertEqual(suspended.findall(self.export()), tables)
            self.duck.sql("USE exported; CHECKPOINT")
            self.assertEqual(self.duck.sql("SELECT sum(i)::INT FROM (SELECT i FROM t0 UNION ALL"
                                           " SELECT i FROM t1 UNION ALL SELECT i FROM t)"), [(15,)])
            self.duck.sql("USE lake; DETACH exported")
            self.server.varve("maintenance", "apply")

    def test_a_file_that_two_tables_share(self):
        folder = self.server.data_path()
        folder.mkdir(parents=True, exist_ok=True)
        for number, (what, step) in enumerate(itertools.product(("--history", "--nohistory"), ("/", "//", "/./"))):
            self.duck.sql(f"COPY (FROM range(30) r(i)) TO '{folder}/{number}.parquet';"
                          "CREATE OR REPLACE TABLE t (i BIGINT); CREATE OR REPLACE TABLE u (i BIGINT);"
                          f"CALL ducklake_add_data_files('lake', 't', '{folder}{step}{number}.parquet');"
                          f"CALL ducklake_add_data_files('lake', 'u', '{folder}/{number}.parquet')")
            self.export(what)
            self.duck.sql("DROP TABLE exported.u; CALL ducklake_expire_snapshots('exported', older_than => now());"
                          "CALL ducklake_cleanup_old_files('exported', cleanup_all => true);"
                          "CALL ducklake_delete_orphaned_files('exported', cleanup_all => true)")
            self.assertEqual(self.duck.sql("SELECT sum(i)::INT FROM exported.t; DETACH exported"), [(435,)])
            self.assertTrue((folder / f"{number}.parquet").exists())

    def overtake_a_delete(self):
        """The server leaves the delete file as it is sent, like the catalog from which a lake was imported."""
        self.server = self.enterContext(Server("--nowrite-delete-files"))
        self.duck = self.server.attach()
        self.duck.sql(TABLE + "BEGIN; DELETE FROM t WHERE i < 45")
        self.server.attach().sql("CREATE TABLE other (i INT)")
        self.duck.sql("COMMIT;" + INLINED)

    def test_a_delete_file_that_another_commit_has_overtaken(self):
        self.overtake_a_delete()
        self.assertNotIn("warning", self.export())
        changes = "SELECT snapshot_id, count(*) FROM exported.table_changes('t', 2, 6) GROUP BY ALL ORDER BY ALL"
        self.assertEqual(self.duck.sql(changes), [(2, 5), (3, 25), (5, 15), (6, 1)])
        self.assert_checkpoint_keeps(range(1, 7))

    def test_replaced_deletion_vectors_of_two_tables(self):
        self.duck.sql("CALL set_option('write_deletion_vectors', true)")
        history = TABLE + "DELETE FROM t WHERE i < 45;" + INLINED + "DELETE FROM t WHERE i < 70;"
        self.duck.sql(history + "ALTER TABLE t RENAME TO old;" + history + "DROP TABLE t")
        self.server.varve("undrop", "t")
        self.assertNotIn("warning", self.export())
        self.assert_checkpoint_keeps([*range(1, 7), *range(8, 14), 15])

    def test_delete_files_that_cannot_be_read_suspend_the_flush(self):
        self.overtake_a_delete()
        folder = self.server.data_path()
        away = folder.rename(folder.with_name("away"))
        messages = self.export()
        away.rename(folder)
        self.assert_checkpoint_keeps(range(1, 7))
        if client_version() >= (2, 0):  # Its overtaken delete file has the right numbers, so none need be read.
            self.assertNotIn("rows twice", messages)
            return
        first = int(re.search(r"rows twice before snapshot (\d+), because", messages)[1])
        self.assertEqual(first, 5)
        self.duck.sql(f"CALL ducklake_expire_snapshots('exported', versions => {list(range(first))});"
                      "CALL exported.set_option('auto_compact', true, table_name => 't')")
        self.assert_checkpoint_keeps([5, 6])

    def test_a_column_with_the_name_of_a_system_column(self):
        self.duck.sql("CREATE TABLE t(i INT, xmin INT);"
                      "CALL set_option('data_inlining_row_limit', 5, table_name => 't');"
                      "INSERT INTO t VALUES (1, 1), (2, 2); DELETE FROM t WHERE i = 1")
        if client_version() < (2, 0):  # DuckDB 2.0 does not inline the rows of such a table.
            self.assertRaisesRegex(CommandError, 'table "t" has inlined rows with the column "xmin"', self.export)
            self.duck.sql("CALL ducklake_flush_inlined_data('lake')")
        self.export()
        self.duck.sql("INSERT INTO exported.t VALUES (3, 3); UPDATE exported.t SET xmin = 4 WHERE i = 2")
        self.assertEqual(self.duck.sql("FROM exported.t ORDER BY i"), [(2, 4), (3, 3)])
        self.assert_checkpoint_keeps([2, 3, 4] if client_version() < (2, 0) else [2, 3])
