"""ducklakepy writes DuckLake 1.1 without DuckDB, through SQLAlchemy and psycopg 3."""

import unittest

import psycopg2
from harness import Server, format_1_0
from python_tools import run_python


class DucklakepyTest(unittest.TestCase):
    def run_in(self, database, source, **options):
        return run_python("ducklakepy", f"""
            import datetime, pyarrow
            from ducklakepy import DuckLakeCatalog
            from ducklakepy.expressions import LessThan
            from ducklakepy.schema import Column, Schema
            from ducklakepy.types import DateType, Int64Type
            lake = DuckLakeCatalog("lake", url="postgresql://me@127.0.0.1:{self.server.port}/{database}",
                                   data_path="{self.server.data_path()}/", **{options})
            def append(first, end):
                days = [datetime.date(2026, 1, 2) if i % 2 else None for i in range(first, end)]
                lake.load_table("main.t").append(pyarrow.table({{"id": range(first, end), "day": days}}))
            def rows():
                return sorted((row["id"], str(row["day"])) for row in lake.load_table("main.t").to_arrow().to_pylist())
            """, source)

    def test_a_round_trip_through_a_branch_and_a_fold(self):
        def rows(first, end):
            return [[i, "2026-01-02" if i % 2 else "None"] for i in range(first, end)]

        self.server = self.enterContext(Server("--maintain"))
        self.assertEqual(self.run_in("lake", """
            lake.initialize()
            lake.create_table("main.t", schema=Schema(Column("id", Int64Type()), Column("day", DateType())))
            for first in range(0, 240, 20):
                append(first, first + 20)
            append(240, 243)
            lake.create_namespace("scratch")
            lake.drop_namespace("scratch")
            result = rows()"""), rows(0, 243))
        self.assertRegex(self.server.sql("SELECT value FROM ducklake_metadata WHERE key = 'version'")[0][0], "^1.1")
        self.server.varve("branch", "create", "load")
        self.run_in("lake%40load", "append(243, 300); lake.load_table('main.t').delete(LessThan('id', 35))")
        self.server.varve("maintenance", "apply")
        files = self.server.files()
        (self.server.data_path() / "orphan.parquet").touch()
        self.run_in("lake", "lake.delete_orphaned_files(older_than=datetime.timedelta(0), exclusive=True)")
        self.assertEqual(self.server.files(), files)
        self.server.varve("merge", "load", "--strict")
        self.run_in("lake", "lake.cleanup_old_files(older_than=datetime.timedelta(0), exclusive=True)")
        self.assertTrue(files - self.server.files())
        self.assertEqual(self.run_in("lake", "result = rows()"), rows(35, 300))
        self.server.varve("verify", "--read-files")

    def test_its_migration_converts_inlined_columns_of_ducklake_0_3(self):
        self.server = self.enterContext(Server())
        self.server.attach("lake", *format_1_0()).sql(r"""CREATE TABLE t (id BIGINT, day DATE, note TEXT);
            INSERT INTO t VALUES (1, '2026-01-02', '\x62 é'), (2, NULL, NULL), (3, NULL, '');
            DELETE FROM t WHERE id = 3""")
        inlined = "ducklake_inlined_data_1_1"
        stored = f"SELECT id, day, encode(note, 'hex') FROM {inlined} ORDER BY id"
        before = self.server.sql(stored)
        for refused in ("row_id TYPE int", "day TYPE int USING id", "note TYPE date USING note::text::date",
                        "id TYPE int USING generate_series(2, id)", "id TYPE int USING max(id)", "lost TYPE int"):
            self.assertRaises(psycopg2.Error, self.server.sql, f"ALTER TABLE {inlined} ALTER {refused}")
        self.server.sql(f"""ALTER TABLE {inlined} ALTER day TYPE date USING day::date,
            ALTER note TYPE varchar USING convert_from(note, 'UTF8')""")
        self.assertEqual(self.server.sql(f"SELECT note FROM {inlined} WHERE id = 1"), [(r"\x62 é",)])
        self.assertEqual(self.run_in("lake", "result = rows()", automatic_migration=True),
                         [[1, "2026-01-02"], [2, "None"]])
        self.assertEqual(self.server.sql(stored), before)
        self.server.varve("verify")

    def test_a_write_with_a_key_is_not_repeated_after_a_squash(self):
        def write(database, key):
            self.run_in(database, f"""
                write = lake.transaction(operation_key="{key}", operation_floor=0)
                write.append(lake.load_table("main.t"), pyarrow.table({{"id": range(20)}}))
                write.commit()""")

        self.server = self.enterContext(Server())
        self.server.attach().sql("CREATE TABLE t (id BIGINT)")
        self.server.varve("branch", "create", "b")
        for key in "first", "last":
            write("lake%40b", key)
        self.server.varve("merge", "b", "--squash")
        self.assertRaisesRegex(AssertionError, "OperationAlreadyCommitted", write, "lake", "first")
