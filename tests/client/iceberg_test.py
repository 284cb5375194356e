"""PyIceberg reads what DuckDB reads, or is refused. With $MINIO, the files are in a bucket."""

import itertools
import unittest
from concurrent.futures import ThreadPoolExecutor

from harness import CommandError, iceberg, writing_server

# Each type with two values, which are also PyIceberg's constants where it has any.
SCALARS = {"BOOLEAN": ("false", "true"), "TINYINT": ("-128", "127"), "UTINYINT": ("0", "255"),
           "SMALLINT": ("-32768", "1"), "USMALLINT": ("1", "65535"), "INTEGER": ("-2147483648", "2147483647"),
           "BIGINT": ("-4294967297", "9007199254740992"), "FLOAT": ("-0.1", "0.1"), "DOUBLE": ("-0.0", "1e300"),
           "DECIMAL(3,2)": ("-1.29", "1.28"), "DECIMAL(18,1)": ("-0.1", "3276.8"),
           "DECIMAL(38,1)": ("-12.8", "9" * 25 + ".9"), "DATE": ("1969-12-31", "9999-12-31"),
           "TIME": ("00:00:00", "23:59:59.999999"), "TIMESTAMP": ("1969-12-31T23:59:59.5", "2024-02-29T00:00:00"),
           "TIMESTAMP_S": ("1969-12-31T23:59:59", "2024-02-29T00:00:01"),
           "TIMESTAMP_MS": ("1969-12-31T23:59:59.5", "2024-02-29T00:00:00.001"),
           "TIMESTAMPTZ": ("1970-01-01T00:00:00+09:00", "2024-02-29T00:00:00-03:30"), "VARCHAR": ("", "😀" * 100),
           "UINTEGER": ("0", "4294967295"), "UBIGINT": ("1", "18446744073709551615"),
           "TIMESTAMP_NS": ("1969-12-31T23:59:59.999999", "2024-02-29T00:00:00.000001"),
           "HUGEINT": (str(-2 ** 100), "7"), "UHUGEINT": ("0", str(2 ** 126))}
UNORDERED = {"UUID": ("00000000-0000-0000-0000-000000000001", "ffffffff-0000-0000-0000-000000000000"),
             "BLOB": ("", r"\x00\xFF"), "JSON": ("1", '{"a": null}'), "INTEGER[][]": ("[]", "[[1, NULL], NULL]"),
             "STRUCT(a DATE, b VARCHAR[])": ("{a: NULL, b: []}", "{a: 2024-01-01, b: [x]}"),
             "MAP(VARCHAR, DOUBLE)": ("{}", "{a=0.1, b=NULL}"),
             "MAP(UBIGINT, TIMESTAMP_MS)": ("{1=NULL}", "{18446744073709551615=2024-01-01}"),
             "STRUCT(u UINTEGER[], r STRUCT(h HUGEINT))": ("{u: NULL, r: NULL}", "{u: [4294967295], r: {h: -1}}")}


class IcebergTest(unittest.TestCase):
    numbers = itertools.count()

    @classmethod
    def setUpClass(cls):
        cls.server = cls.enterClassContext(writing_server(iceberg.SERVE_FLAG))

    def setUp(self):
        self.lake = f"lake{next(self.numbers)}"
        self.duck = self.server.attach(self.lake)
        self.addCleanup(self.duck.close)
        self.engine = iceberg.pyiceberg(self.server, self.lake)

    def assert_reads(self, source, **scan):
        path = self.server.folder / f"{next(self.numbers)}.parquet"
        self.engine.save(str(path), **scan)
        self.duck.sql(f"CREATE OR REPLACE TEMP TABLE seen AS FROM {source} LIMIT 0;"
                      f"INSERT INTO seen BY NAME FROM '{path}'")
        texts = "SELECT COLUMNS(*)::VARCHAR FROM "
        self.assertCountEqual(self.duck.sql(texts + "seen"), self.duck.sql(texts + source), source)

    def assert_agrees(self, *conditions):
        self.engine.load("main", "t")
        for snapshot in self.engine.history():
            self.assert_reads(f"t AT (VERSION => {snapshot['lake']})", snapshot=snapshot["id"])
        for condition in "true", *conditions:
            self.assert_reads(f"t WHERE {condition}", where=condition)

    def assert_refused(self, cause):
        self.assertRaisesRegex(iceberg.ReaderError, f"BadRequest.*{cause}", self.engine.load, "main", "t")
        self.assertRaisesRegex(CommandError, cause, self.server.varve, "iceberg", "check", lake=self.lake)

    def add_file(self, folder, query, options=""):
        path = f"{self.server.data_path(self.lake)}/{folder}"
        if not hasattr(self.server, "bucket"):
            (self.server.data_path(self.lake) / folder).mkdir(parents=True)
        self.duck.sql(f"COPY ({query}) TO '{path}/f.parquet' {options}; CALL ducklake_add_data_files('lake', 't', "
                      f"'{path}/f.parquet', allow_missing => true, ignore_extra_columns => true)")

    def test_every_type_in_files_and_inlined(self):
        for name, pair in (SCALARS | UNORDERED).items():
            with self.subTest(name):
                self.duck.sql(f"CREATE OR REPLACE TABLE t (x {name})")
                for rows, value in itertools.product((20, 1), pair):
                    self.duck.sql(f"INSERT INTO t SELECT if(range = 1, NULL, '{value}') FROM range({rows})")
                self.assert_agrees(*([f"x = '{value}'" for value in pair] + ["x IS NULL"] if name in SCALARS else []))

    def test_types_that_iceberg_lacks(self):
        self.duck.sql("CREATE TABLE t AS FROM range(20)")
        for name in "TIMETZ", "INTERVAL", "VARIANT", "GEOMETRY", "INTERVAL[]":
            with self.subTest(name):
                self.duck.sql(f"CREATE OR REPLACE TABLE t (x {name})")
                self.assert_refused("column x.* has the type")

    def test_values_that_iceberg_lacks(self):
        values = ("DATE 'infinity'", "[TIMESTAMP '-infinity']", "TIME '24:00'", "TIMESTAMP_MS 'infinity'",
                  "1.5e38::HUGEINT")
        for value, rows in itertools.product(values, (1, 20)):
            with self.subTest(value, rows=rows):
                self.duck.sql(f"CREATE OR REPLACE TABLE t AS SELECT {value} AS x FROM range({rows})")
                self.assert_refused("out of Iceberg's range|Could not convert")

    def test_nanoseconds_are_never_rounded(self):
        for rows in 1, 20:
            self.duck.sql("CREATE OR REPLACE TABLE t AS SELECT [TIMESTAMP_NS '1969-01-01 00:00:00.000000001'] AS x "
                          f"FROM range({rows})")
            self.assert_refused("has a value with nanoseconds")
        self.duck.sql("CREATE OR REPLACE TABLE t AS SELECT x::TIMESTAMP[] AS x FROM t")
        self.assert_agrees()

    def test_timestamps_of_added_files_are_never_rounded(self):
        for number, (kind, stored, fraction) in enumerate((("TIMESTAMP", "TIMESTAMP_NS", "9999999"),
                                                           ("TIMESTAMP_MS", "TIMESTAMP", "9996"))):
            self.duck.sql(f"CREATE OR REPLACE TABLE t (x {kind})")
            self.add_file(f"exact{number}", f"SELECT {stored} '1960-12-31 23:59:59.5' AS x")
            self.assert_agrees()
            self.add_file(f"finer{number}", f"SELECT {stored} '2024-12-31 23:59:59.{fraction}' AS x")
            self.assert_refused("column x has a value with more digits")

    def test_rewritten_rows_of_narrower_added_files_are_served_in_the_types_of_the_table(self):
        def varve(*arguments):
            self.server.varve(*arguments, lake=self.lake)

        def check():
            self.assert_agrees("u = 4294967295", "d = 1.2500")
            for path in self.engine.planned_paths():
                types = self.duck.sql(f"SELECT DISTINCT typeof(COLUMNS('^(d|u|ts)$')) FROM read_parquet('{path}')")
                self.assertEqual(types, [("DECIMAL(18,4)", "BIGINT", "TIMESTAMP")])

        self.duck.sql("CREATE TABLE t (k BIGINT, d DECIMAL(18,4), u BIGINT, ts TIMESTAMP)")
        for folder in "ab":
            self.add_file(folder, "SELECT range AS k, 1.25::DECIMAL(12,2) AS d, 4294967295::UINTEGER AS u,"
                                  " TIMESTAMP_NS '2024-01-01' AS ts FROM range(20)")
        self.duck.sql("DELETE FROM t WHERE k < 1")
        varve("restore", "t", "--to=3")
        check()
        varve("maintenance", "apply")
        check()
        self.duck.sql("DELETE FROM t WHERE k < 2")
        varve("erase", "t", "--expire")
        check()

    def test_older_rows_get_new_types_and_defaults(self):
        self.duck.sql("""CREATE TABLE t AS SELECT DATE '2024-01-01' AS x, range::INT AS i, {a: 0.1::FLOAT} AS r,
            x::TIMESTAMP_MS AS ms FROM range(20); INSERT INTO t FROM t LIMIT 1; DELETE FROM t WHERE i = 3""")
        for change in ("ALTER i TYPE BIGINT", "ALTER r TYPE STRUCT(a DOUBLE)", "ADD r.b INTEGER DEFAULT 7",
                       "ADD d DOUBLE DEFAULT 0.1", "ALTER x TYPE TIMESTAMP", "ALTER ms TYPE TIMESTAMP", "DROP d"):
            with self.subTest(change):
                self.duck.sql(f"ALTER TABLE t {change}")
                self.assert_agrees("i > 17", "ms >= '2024-01-01T00:00:00'")

    def test_rows_get_the_default_of_a_column_that_their_transaction_adds(self):
        self.duck.sql("CREATE TABLE t (i INT); BEGIN; INSERT INTO t FROM range(20);"
                      "ALTER TABLE t ADD d INT DEFAULT 7; COMMIT")
        self.assert_agrees("d = 7")

    def test_a_copy_is_made_again_when_a_dropped_column_comes_back(self):
        for undo in ("restore", "t", "--to={}"), ("retract", "{1}"):
            self.duck.sql("CREATE OR REPLACE TABLE t AS SELECT range::UINTEGER AS u, range AS i FROM range(20);"
                          "ALTER TABLE t DROP i")
            (drop,), = self.duck.sql("SELECT max(snapshot_id) FROM snapshots()")
            self.duck.sql("ALTER TABLE t ADD n INT DEFAULT 1" if undo[0] == "restore" else "SELECT 1")
            self.assert_agrees()
            self.server.varve(*(word.format(drop - 1, drop) for word in undo), lake=self.lake)
            self.assert_agrees("i = 3")

    def test_copies_have_a_budget(self):
        self.duck.sql("CREATE TABLE t AS SELECT range::UINTEGER AS x FROM range(100)")
        (size,), = self.duck.sql("SELECT file_size_bytes FROM ducklake_table_info('lake')")
        self.assertRegex(self.server.varve("iceberg", "check", lake=self.lake), f"served .* {size} +100000000000")
        self.server.varve("sql", "-c", "INSERT INTO ducklake_metadata (key, value) "
                          f"VALUES ('varve_iceberg_copy_bytes', '{size}')", lake=self.lake)
        self.assert_agrees()
        self.duck.sql("INSERT INTO t FROM range(100)")
        self.assert_refused("raise the setting varve_iceberg_copy_bytes")

    def test_partitions_prune(self):
        for kind, value, key in (("BIGINT", "range - 200", "bucket(8, x)"), ("VARCHAR", "'é' || range", "bucket(8, x)"),
                                 ("DATE", "DATE '1969-07-01' + range::INT", "bucket(8, x)"),
                                 ("TIMESTAMP", "make_timestamp(range)", "bucket(8, x)"),
                                 ("UUID", "md5((range % 8)::VARCHAR)", "x")):
            with self.subTest(kind):
                self.duck.sql(f"""CREATE OR REPLACE TABLE t (x {kind}, i INT); ALTER TABLE t SET PARTITIONED BY ({key});
                    INSERT INTO t SELECT if(range > 0, {value}, NULL), range FROM range(400);
                    DELETE FROM t WHERE i % 3 = 1""")
                conditions = [f"x = '{text.replace(' ', 'T')}'"
                              for text, in self.duck.sql("SELECT x::VARCHAR FROM t WHERE i IN (200, 201, 203)")]
                self.assert_agrees("x IS NULL", *conditions)
                self.assertEqual([self.engine.planned_files(where=where) for where in conditions], [1] * 3)
        self.duck.sql("CREATE OR REPLACE TABLE t (x INT, i INT); ALTER TABLE t SET PARTITIONED BY (bucket(2, x));"
                      "INSERT INTO t SELECT range, range FROM range(40)")
        self.assert_agrees()
        self.duck.sql("ALTER TABLE t RESET PARTITIONED BY; ALTER TABLE t DROP x")
        self.assert_agrees("i = 1")

    def test_hive_partitions_of_added_files(self):
        self.duck.sql("CREATE TABLE t (i INTEGER, hour INTEGER, city VARCHAR)")
        for folder in "hour=0/city=a%20b", "hour=1/city=__HIVE_DEFAULT_PARTITION__":
            self.add_file(folder, "SELECT range::INT AS i, 'x' AS extra FROM range(30)")
        self.duck.sql("INSERT INTO t (i) FROM range(20); DELETE FROM t WHERE i % 2 = 0")
        self.assert_agrees("hour = 0", "hour < 1", "hour IS NULL", "city = 'a b'", "city IS NULL")
        self.add_file("hour=NULL/city=c", "SELECT 1 AS i")
        self.add_file("hour=/city=", "SELECT 1 AS i")
        self.assert_agrees("hour IS NULL", "city = ''")
        self.duck.sql("CREATE OR REPLACE TABLE t (i INTEGER, seen TIMESTAMPTZ)")
        self.add_file("seen=2020-01-01 10%3A00%3A00-03", "SELECT 1 AS i")
        self.assert_agrees()
        self.add_file("seen=2020-01-01 10%3A00%3A00", "SELECT 1 AS i")
        self.assert_refused("depends on the reader's time zone")
        self.duck.sql("CREATE OR REPLACE TABLE t (i INTEGER, city VARCHAR)")
        self.add_file("city=NULL", "SELECT 1 AS i")
        self.assert_refused("is NULL in DuckDB 1.5, and a text")

    def test_nested_columns_of_added_files(self):
        self.duck.sql("CREATE TABLE t (r STRUCT(a INTEGER, b VARCHAR), l BIGINT[], m MAP(INTEGER, INTEGER), n DATE)")
        self.add_file("first", "SELECT MAP {1: 2} AS m, [3] AS L, {b: 'x', a: 4} AS r")
        self.duck.sql("ALTER TABLE t RENAME l TO k")
        self.assert_agrees("n IS NULL")

    def test_added_files_with_other_ids(self):
        self.duck.sql("CREATE TABLE t (x INTEGER, y INTEGER)")
        self.add_file("same", "SELECT 3 AS y", "(FIELD_IDS {y: 2})")
        self.add_file("none", "SELECT 3 AS y")
        self.assert_agrees()
        self.duck.sql("ALTER TABLE t RENAME y TO z; ALTER TABLE t RENAME x TO y")
        self.add_file("reused", "SELECT 3 AS y")
        self.assert_agrees("y = 3")
        self.duck.sql("CREATE OR REPLACE TABLE t (x INTEGER, y INTEGER)")
        self.add_file("other", "SELECT 3 AS y", "(FIELD_IDS {y: 1})")
        self.assert_agrees("y = 3")

    def test_no_file_has_another_column_under_a_reused_name(self):
        for change in "DROP x; ALTER TABLE t ADD x INT", "RENAME x TO z; ALTER TABLE t RENAME y TO x":
            self.duck.sql("""CREATE OR REPLACE TABLE t AS SELECT 1 AS x, 2 AS y FROM range(20);
                INSERT INTO t VALUES (3, 4)""")
            self.assert_agrees()
            self.duck.sql(f"ALTER TABLE t {change}")
            self.assert_agrees("x IS NULL", "x = 2")
            paths = self.engine.planned_paths()
            self.assertEqual(self.duck.sql(f"""SELECT DISTINCT field_id FROM parquet_schema({paths})
                WHERE name = 'x'"""), [(2 if "RENAME" in change else 3,)])

    def test_a_listing_finds_no_file_that_is_gone_after_the_load(self):
        """DuckDB's search for orphans fails on such a file."""
        self.duck.sql("CREATE TABLE t AS FROM range(100); DELETE FROM t WHERE range < 20; INSERT INTO t VALUES (1)")
        listing = f"FROM glob('{self.server.data_path(self.lake)}/**')"
        seen = set()
        with ThreadPoolExecutor() as pool:
            load = pool.submit(self.engine.load, "main", "t")
            while not load.done():
                seen.update(self.duck.sql(listing))
            load.result()
        self.assertEqual(seen - set(self.duck.sql(listing)), set())

    def test_a_query_outlives_a_drop_and_a_checkpoint(self):
        self.duck.sql("""CALL lake.set_option('expire_older_than', '0 seconds');
            CALL lake.set_option('delete_older_than', '0 seconds');
            CREATE TABLE t AS FROM range(100); CREATE TEMP TABLE earlier AS FROM t; DELETE FROM t;
            INSERT INTO t FROM range(50); INSERT INTO t VALUES (-1); DELETE FROM t WHERE range > 20;
            CREATE TEMP TABLE latest AS FROM t""")
        first = self.engine.load("main", "t")[0]
        self.duck.sql("CHECKPOINT; DROP TABLE t; CREATE SCHEMA s; CHECKPOINT")
        self.server.varve("maintenance", "apply", "--orphans", lake=self.lake)
        self.assert_reads("latest")
        self.assert_reads("earlier", snapshot=first)

    def test_a_query_outlives_a_retraction_and_orphan_deletion(self):
        self.duck.sql("CREATE TABLE t AS FROM range(100)")
        for ref in "main", "b":
            self.server.varve("branch", "create", "b", "--replace", lake=self.lake)
            writer = self.server.attach(f"{self.lake}@{ref}")
            writer.sql("INSERT INTO t FROM range(100, 200)")
            snapshot = iceberg.pyiceberg(self.server, f"{self.lake}@{ref}").load("main", "t")[-1]
            self.server.varve("retract", snapshot, f"--ref={ref}", lake=self.lake)
            for shell, call in itertools.product((self.duck, writer), ("cleanup_old", "delete_orphaned")):
                shell.sql(f"CALL ducklake_{call}_files('lake', cleanup_all => true)")
            self.assert_reads("range(200)")

    def test_a_metadata_schema(self):
        self.server.attach(self.lake, "METADATA_SCHEMA 'm'").sql("CREATE TABLE t AS FROM range(20)")
        self.assertEqual(self.engine.tables(), [])
        iceberg.pyiceberg(self.server, f"{self.lake}/m").load("main", "t")
        self.assert_reads("range(20)")

    def test_names(self):
        names = [["a b", "c/d+é%41"], ["main", "x.y"]]
        self.duck.sql('CREATE SCHEMA "a b"; CREATE VIEW v AS SELECT 1')
        for name in names:
            table = ".".join(f'"{part}"' for part in ["lake", *name])
            self.duck.sql(f"""CREATE TABLE {table} AS SELECT 1 AS "it's"; ALTER TABLE {table} ADD "ü" INT DEFAULT 2""")
            self.engine.load(*name)
            self.assert_reads(table)
        self.assertEqual(self.engine.tables(), sorted(names))
        self.duck.sql('CREATE TABLE t AS SELECT {b: 1} AS a, 2 AS "a.b"')
        self.assert_refused("would call two columns a.b")
