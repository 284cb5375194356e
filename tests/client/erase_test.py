"""After `varve erase`, a deleted value is in no file and no catalog row, except where its report says."""

import json
import signal
import subprocess
import time
import unittest
import urllib.request
from concurrent.futures import ThreadPoolExecutor

from harness import BucketServer, CommandError, Server, eventually, iceberg, program

MARKER = "zz-erase-me"
PEOPLE = f"SELECT range AS id, if(range = 5, '{MARKER}', 'user' || range) AS mail FROM range(50)"
ERASE_ROW = f"DELETE FROM t WHERE mail = '{MARKER}'"
OTHER_ROWS = "INSERT INTO t (id) FROM range(100, 120)"
# How the value comes into the table, and how it goes.
HISTORIES = {
    "an inlined delete": f"CREATE TABLE t AS {PEOPLE}; {ERASE_ROW}",
    "a delete file": f"CREATE TABLE t AS {PEOPLE}; INSERT INTO t FROM t; DELETE FROM t WHERE id < 20",
    "an update": f"CREATE TABLE t AS {PEOPLE}; UPDATE t SET mail = 'x' WHERE id = 5",
    "an inlined row": f"CREATE TABLE t AS {PEOPLE} WHERE range < 8; {ERASE_ROW}",
    "a flushed row": f"CREATE TABLE t AS {PEOPLE} WHERE range < 8;"
                     f"CALL ducklake_flush_inlined_data('lake'); {ERASE_ROW}",
    "a merged file": f"CREATE TABLE t AS {PEOPLE}; {OTHER_ROWS};"
                     f"CALL ducklake_merge_adjacent_files('lake'); {ERASE_ROW}",
    "a dropped column": f"CREATE TABLE t AS {PEOPLE}; INSERT INTO t VALUES (50, '{MARKER}'); ALTER TABLE t DROP mail",
    "the only column": f"CREATE TABLE t AS SELECT mail FROM ({PEOPLE}); ALTER TABLE t ADD id INT DEFAULT 7;"
                       "ALTER TABLE t DROP mail",
    "the only column, for one without a default": f"CREATE TABLE t AS SELECT mail FROM ({PEOPLE});"
                                                  "ALTER TABLE t ADD id INT; ALTER TABLE t DROP mail",
    "the only column, for nested ones": f"CREATE TABLE t AS SELECT mail FROM ({PEOPLE}); ALTER TABLE t ADD l INT[];"
                                        "ALTER TABLE t ADD s STRUCT(n INT); ALTER TABLE t DROP mail",
    "a dropped field": f"CREATE TABLE t AS SELECT id, {{mail: mail, n: 1}} AS s FROM ({PEOPLE});"
                       "ALTER TABLE t DROP s.mail",
    "a partition": "CREATE TABLE t (id INT, mail VARCHAR); ALTER TABLE t SET PARTITIONED BY (mail);"
                   f"INSERT INTO t SELECT id, mail FROM ({PEOPLE} WHERE range IN (4, 5)), range(20); {ERASE_ROW}",
    "a dropped partition column": "CREATE TABLE t (id INT, mail VARCHAR); ALTER TABLE t SET PARTITIONED BY (mail);"
                                  f"INSERT INTO t SELECT range, '{MARKER}' FROM range(20);"
                                  "ALTER TABLE t RESET PARTITIONED BY; ALTER TABLE t DROP mail",
    "a renamed predecessor": f"CREATE TABLE u AS {PEOPLE}; ALTER TABLE u RENAME TO t; ALTER TABLE t RENAME TO old;"
                             "CREATE TABLE t AS FROM old WHERE id > 5; DROP TABLE old",
    "a replaced inlined row": f"CREATE TABLE t AS {PEOPLE} WHERE range < 8; CREATE OR REPLACE TABLE t (id INT)",
    "a replaced table": f"CREATE TABLE t AS {PEOPLE}; CREATE OR REPLACE TABLE t AS FROM t WHERE id > 5",
    "a variant": f"CREATE TABLE t AS SELECT id, mail::VARIANT AS mail FROM ({PEOPLE}); DELETE FROM t WHERE id = 5",
    "an exempt table": f"CREATE TABLE t AS {PEOPLE}; CALL lake.set_option('auto_compact', false); {ERASE_ROW}",
}


class EraseCase(unittest.TestCase):
    lake = "lake"

    def serve(self, *flags, server=Server):
        self.server = self.enterContext(server(*flags))

    def write(self, statements):
        self.duck = self.server.attach(self.lake)
        self.duck.sql(statements)

    def varve(self, *arguments):
        return self.server.varve(*arguments, lake=self.lake)

    def report(self, *flags):
        return [json.loads(line) for line in self.varve("erase", "t", "--format=json", *flags).splitlines()]

    def erase(self, *flags):
        """The places that the report says are kept."""
        return [row["place"] for row in self.report(*flags) if row["outcome"] == "kept"]

    def copies(self):
        """Paths, decoded files, catalog rows and changes that have the marker."""
        found = []
        for path in self.server.data_path(self.lake).rglob("*"):
            content = path.read_bytes() if path.is_file() else b""
            if content.startswith(b"PAR1"):
                content += str(self.duck.sql(f"SELECT COLUMNS(*)::VARCHAR FROM read_parquet('{path}')")).encode()
            if MARKER in path.name or MARKER.encode() in content:
                found.append(path.name)
        tables = self.varve("sql", "--format=json", "-c",
                            "SELECT table_name FROM information_schema.tables WHERE table_schema = 'public'")
        selects = "".join(f"SELECT * FROM {json.loads(line)['table_name']};" for line in tables.splitlines())
        found += [line for line in self.varve("sql", "--format=json", "-c", selects).splitlines() if MARKER in line]
        return found + [str(path) for path in self.server.catalog(self.lake).rglob("*")
                        if path.is_file() and MARKER.encode() in path.read_bytes()]

    def rows(self, at=""):
        return self.duck.sql(f"SELECT rowid, COLUMNS(*)::VARCHAR FROM t {at} ORDER BY ALL")


class EraseTest(EraseCase):
    def setUp(self):
        self.serve()

    def test_a_second_erasure_finds_the_files_of_tables_that_the_first_has_excised(self):
        for self.lake, end in {"dropped": "DROP TABLE t",
                               "replaced": "CREATE TABLE n (i INT); DROP TABLE t; ALTER TABLE n RENAME TO t"}.items():
            with self.subTest(self.lake):
                self.write(f"CREATE TABLE t AS {PEOPLE}")
                self.varve("tag", "create", "old")
                self.duck.sql(end)
                planned = {row["place"]: row["count"] for row in self.report("--expire", "--dry-run")}
                self.assertEqual(planned["scheduled files"], 1)
                self.assertIn("tag 'old'", self.erase("--expire"))
                self.varve("tag", "drop", "old")
                self.assertEqual((self.erase(), self.copies()), ([], []))
        self.assertRaisesRegex(CommandError, "no table", self.server.varve, "erase", "t", lake="dropped")

    def test_the_files_of_a_predecessor_that_has_expired_are_named(self):
        self.write(f"CREATE TABLE t AS {PEOPLE}; CREATE TABLE next AS FROM t WHERE id > 5; DROP TABLE t;"
                   "ALTER TABLE next RENAME TO t; CALL ducklake_expire_snapshots('lake', older_than => now())")
        self.assertIn("scheduled files whose table is not known", self.erase())
        self.duck.sql("CALL ducklake_cleanup_old_files('lake', cleanup_all => true)")
        self.assertFalse(self.erase())

    def test_an_added_file_that_was_folded_before_is_named(self):
        self.write(f"CREATE TABLE t AS {PEOPLE} LIMIT 0; {OTHER_ROWS}")
        added = self.server.data_path() / "added.parquet"
        self.duck.sql(f"COPY ({PEOPLE}) TO '{added}'; CALL ducklake_add_data_files('lake', 't', '{added}')")
        self.varve("maintenance", "apply")
        self.duck.sql(ERASE_ROW)
        self.assertEqual(self.erase("--expire"), ["scheduled files whose table is not known"])
        self.assertEqual(self.copies(), [added.name])

    def test_the_scratch_folder_of_a_killed_job_is_removed(self):
        self.write(f"CREATE TABLE t AS {PEOPLE}; DROP TABLE t")
        abandoned = self.server.catalog(self.lake) / "fold.tmp-of-a-crash"
        abandoned.mkdir()
        (abandoned / "input-0.parquet").write_text(MARKER)
        self.assertEqual((self.erase("--expire"), self.copies()), ([], []))

    def test_a_server_removes_the_scratch_folders_of_killed_jobs_when_it_starts(self):
        self.write(f"CREATE TABLE t AS {PEOPLE}")
        scratch = self.server.folder / "scratch"
        for root, flags in (self.server.catalog(self.lake), ()), (scratch, (f"--worker-scratch={scratch}",)):
            self.server.stop()
            (root / "fold.tmp-of-a-crash").mkdir(parents=True)
            self.server.flags = flags
            self.server.start()
            self.assertEqual(list(root.glob("fold.tmp*")), [])

    def test_the_value_is_gone_however_it_was_stored(self):
        for number, (name, history) in enumerate(HISTORIES.items()):
            with self.subTest(name):
                self.lake = f"lake{number}"
                self.write(history)
                rows = self.rows()
                self.assertTrue(self.copies())
                self.assertEqual(self.erase("--expire"), [])
                self.assertEqual((self.copies(), self.rows()), ([], rows))
                insert = "INSERT INTO t FROM t LIMIT 20" if "nested" in name else OTHER_ROWS
                self.duck.sql(insert)  # with the statistics that it has cached
                self.assertEqual(self.copies(), [])
                self.varve("verify", "--read-files")
                self.duck.close()

    def test_a_sort_order_that_cannot_be_computed_is_no_obstacle(self):
        self.write(f"CREATE MACRO m(x) AS -x; CREATE TABLE t AS {PEOPLE}; {ERASE_ROW};"
                   "ALTER TABLE t SET SORTED BY (m(id)); DROP MACRO m")
        rows = self.rows()
        self.assertEqual((self.erase("--expire"), self.copies(), self.rows()), ([], [], rows))

    def test_a_name_that_a_dropped_table_has_in_another_schema_is_refused(self):
        self.write(f"CREATE TABLE t AS {PEOPLE}; CREATE SCHEMA x; CREATE TABLE x.t AS FROM range(50); DROP TABLE t")
        self.assertRaisesRegex(CommandError, "ambiguous", self.erase, "--expire")
        self.varve("erase", "main.t", "--expire")
        self.assertEqual(self.copies(), [])

    def test_nothing_expires_unless_it_is_told_and_then_no_more_than_needed(self):
        self.write(f"CREATE TABLE t AS {PEOPLE}; {ERASE_ROW}; {OTHER_ROWS}; {OTHER_ROWS}")
        first = self.rows("AT (VERSION => 1)")
        self.assertEqual(self.erase(), ["earlier snapshots"])
        self.assertEqual(self.rows("AT (VERSION => 1)"), first)
        self.assertEqual((self.erase("--expire"), self.copies()), ([], []))
        self.assertEqual(len(self.rows("AT (VERSION => 2)")), 49)

    def test_a_dry_run_changes_nothing(self):
        self.write(HISTORIES["an inlined delete"])
        before = self.copies(), self.duck.sql("SELECT snapshot_id FROM lake.snapshots()")
        planned = {row["place"]: row["count"] for row in self.report("--expire", "--dry-run")}
        self.assertEqual((self.copies(), self.duck.sql("SELECT snapshot_id FROM lake.snapshots()")), before)
        done = {row["place"]: row["count"] for row in self.report("--expire")}
        for place, count in ("snapshots of the lake", 2), ("data files", 1):
            self.assertEqual((planned[place], done[place]), (count, count))

    def test_pins_and_refs_keep_their_rows_and_are_named(self):
        self.write(f"CREATE TABLE t AS {PEOPLE}; {OTHER_ROWS}")
        first = self.rows()
        self.varve("pin", "audit")
        self.varve("tag", "create", "v1")
        self.duck.sql(ERASE_ROW)
        kept = "; ".join(self.erase("--expire"))
        self.assertTrue("pin 'audit'" in kept and "tag 'v1'" in kept, kept)
        self.assertEqual(self.rows("AT (VERSION => 2)"), first)
        self.varve("unpin", "audit")
        self.assertIn("tag 'v1'", self.erase())
        self.assertEqual(self.server.attach("lake@v1").sql("SELECT max(mail) FROM t WHERE id % 2 = 1"), [(MARKER,)])
        self.varve("tag", "drop", "v1")
        self.assertEqual((self.erase(), self.copies()), ([], []))

    def test_a_value_that_lived_between_two_retained_snapshots_is_gone(self):
        self.write(f"CREATE TABLE t AS {PEOPLE} WHERE range > 5")
        first = self.rows()
        self.varve("pin", "audit")
        self.duck.sql(f"INSERT INTO t {PEOPLE}; ALTER TABLE t ADD note VARCHAR;"
                      f"INSERT INTO t SELECT range, 'a', '{MARKER}' FROM range(20); ALTER TABLE t DROP note")
        self.varve("maintenance", "apply")
        self.duck.sql("DELETE FROM t WHERE id IN (5, 6)")
        rows = self.rows()
        self.erase("--expire")
        self.assertEqual((self.copies(), self.rows(), self.rows("AT (VERSION => 1)")), ([], rows, first))
        self.varve("verify", "--read-files")

    def test_a_dropped_table_is_erased_and_others_keep_their_grace_period(self):
        self.write(f"CREATE TABLE t AS {PEOPLE}; CREATE TABLE t2 AS FROM range(20); DROP TABLE t2; DROP TABLE t")
        self.assertEqual((self.erase("--expire"), self.copies()), ([], []))
        self.assertEqual([path.parent.name for path in self.server.files()], ["t2"])
        self.assertRaisesRegex(CommandError, "table", self.erase)

    def test_a_table_is_erased_after_its_schema_and_keeps_what_a_pin_shows(self):
        self.write("CREATE SCHEMA x; CREATE TABLE x.t AS SELECT 'kept' AS mail")
        self.varve("pin", "audit")
        self.duck.sql(f"INSERT INTO x.t VALUES ('{MARKER}'); INSERT INTO x.t SELECT mail FROM ({PEOPLE});"
                      "DROP SCHEMA x CASCADE")
        self.assertIn("pin 'audit'", self.varve("erase", "x.t", "--expire"))
        self.assertEqual((self.copies(), self.duck.sql("FROM x.t AT (VERSION => 2)")), ([], [("kept",)]))
        self.varve("verify", "--read-files")

    def test_the_folder_of_an_added_file_goes_after_the_clean_up(self):
        self.write(f"CREATE TABLE t AS {PEOPLE} WHERE range > 5")
        folder = self.server.data_path() / "added"
        self.duck.sql(f"COPY ({PEOPLE} WHERE range = 5) TO '{folder}' (FORMAT parquet, PARTITION_BY mail);"
                      f"CALL ducklake_add_data_files('lake', 't', '{folder}/*/*.parquet'); {ERASE_ROW}")
        self.assertEqual(self.erase("--expire"), ["added files, which the server does not delete"])
        self.duck.sql("CALL ducklake_cleanup_old_files('lake', cleanup_all => true)")
        self.assertEqual((self.erase(), self.copies()), ([], []))

    def test_a_transaction_that_spans_an_erasure_commits(self):
        self.write(f"{HISTORIES['an inlined delete']}; CREATE TABLE other AS FROM range(30) r(i)")
        writer = self.server.attach()
        writer.sql("BEGIN; DELETE FROM other WHERE i < 15")
        self.assertIn("the change feed of the lake", self.erase("--expire"))
        self.duck.sql(OTHER_ROWS)
        self.assertEqual(writer.sql("COMMIT; SELECT min(i) FROM other"), [(15,)])
        self.assertEqual((self.erase(), self.copies()), ([], []))

    def test_a_pin_that_ends_during_an_erasure_leaves_no_unreported_copy(self):
        self.write(f"CREATE TABLE t AS {PEOPLE}")
        self.varve("pin", "audit")
        self.duck.sql(f"{ERASE_ROW}; {OTHER_ROWS}")
        reader = self.server.attach()
        reader.sql("BEGIN; FROM t")  # the erasure waits for it, after it has rewritten the files
        with ThreadPoolExecutor() as pool:
            kept = pool.submit(self.erase, "--expire")
            time.sleep(2)
            self.varve("unpin", "audit")
            reader.sql("ROLLBACK")
        self.assertTrue(kept.result() or not self.copies())
        self.assertEqual((self.erase("--expire"), self.copies()), ([], []))

    def test_a_columnar_file_that_a_reader_keeps_is_named(self):
        self.write(HISTORIES["an inlined row"])
        self.varve("flush")
        columnar = set(self.server.catalog().rglob("*.vcol"))
        reader = self.server.attach()
        reader.sql("BEGIN; FROM t")
        self.assertIn("catalog rows that open transactions read", self.erase("--expire"))
        self.assertTrue(any(path.exists() for path in columnar))
        reader.sql("ROLLBACK")
        self.assertEqual((self.erase(), self.copies(), [path for path in columnar if path.exists()]), ([], [], []))

    def test_a_maintainer_can_erase_from_duckdb_and_a_writer_cannot(self):
        self.write(HISTORIES["an inlined delete"])

        def erase_as(role):
            self.server.set_role(role)
            shell = self.server.new_shell()
            shell.sql(f"ATTACH '{self.server.conninfo()}' AS pg (TYPE postgres);"
                      "CALL postgres_execute('pg', $$CALL varve.erase('t', expire => true)$$,"
                      " use_transaction => false)")

        self.assertRaisesRegex(CommandError, "permission denied", erase_as, "writer")
        self.assertTrue(self.copies())
        erase_as("maintainer")
        self.assertEqual(self.copies(), [])

    def test_a_file_that_cannot_be_read_is_a_failure(self):
        self.write(HISTORIES["an inlined delete"])
        (path,) = self.server.files()
        path.write_bytes(path.read_bytes()[:-9])
        with self.assertRaises(CommandError) as failure:
            self.erase("--expire")
        self.assertEqual((failure.exception.code, path.name in failure.exception.output, path.exists()),
                         (1, True, True))

    def test_an_erasure_that_is_killed_loses_nothing_and_can_be_repeated(self):
        self.write(f"CREATE TABLE t AS {PEOPLE}; DELETE FROM t WHERE id = 0")
        for delay in 0.05, 0.15, 0.3:
            self.duck.sql(f"INSERT INTO t {PEOPLE}; {ERASE_ROW}")
            rows = self.rows()
            with subprocess.Popen([program("VARVE"), "erase", "t", "--expire", f"--catalog={self.server.catalog()}"],
                                  stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL):
                time.sleep(delay)
                self.server.stop(signal.SIGKILL)
            self.server.start()
            self.duck = self.server.attach()
            self.assertEqual(self.rows(), rows)
            self.erase("--expire")
            self.assertEqual((self.copies(), self.rows()), ([], rows))


class OtherCopiesTest(EraseCase):
    def load_as_iceberg(self):
        root = f"{iceberg.catalog_uri(self.server)}/v1"
        with urllib.request.urlopen(f"{root}/config?warehouse=lake") as config:
            prefix = json.load(config)["overrides"]["prefix"]
        urllib.request.urlopen(f"{root}/{prefix}/namespaces/main/tables/t").close()

    def test_derived_files_of_an_excised_predecessor_are_deleted(self):
        self.serve(iceberg.SERVE_FLAG)
        self.write(f"CREATE TABLE next AS {PEOPLE} WHERE range < 8; ALTER TABLE next RENAME TO t")
        self.load_as_iceberg()
        self.duck.sql("CREATE OR REPLACE TABLE t (id INT); CALL ducklake_expire_snapshots('lake', older_than => now())")
        self.assertTrue(any(name.endswith(".rows") for name in self.copies()))
        self.assertEqual((self.erase("--expire"), self.copies()), ([], []))

    def test_derived_files_are_deleted(self):
        self.serve(iceberg.SERVE_FLAG)
        self.write(HISTORIES["an inlined row"])
        self.load_as_iceberg()
        self.assertTrue(any(name.endswith(".rows") for name in self.copies()))
        self.assertEqual((self.erase("--expire"), self.copies()), ([], []))
        self.load_as_iceberg()
        self.assertEqual(self.copies(), [])

    def test_the_shared_log_and_the_files_of_its_period_are_named(self):
        self.serve("--store=file://{folder}/log")
        self.write(HISTORIES["an inlined delete"])
        self.assertEqual(self.erase("--expire"), ["files held by point-in-time recovery",
                                                  "the shared log, and the directories of followers"])

    def test_files_in_a_bucket_are_deleted(self):
        self.serve(server=BucketServer)
        self.write(HISTORIES["a delete file"])
        before = self.server.files()
        self.assertEqual((self.erase("--expire"), self.server.files() & before), ([], set()))
        self.assertEqual(len(self.rows()), 60)

    def test_the_schedule_makes_bounds_forget_beside_a_writer(self):
        self.serve("--maintain", "--keep-last=1")
        self.write(f"CALL lake.set_option('delete_older_than', '1 second'); {HISTORIES['a delete file']}")

        def has_forgotten():
            self.duck.sql("INSERT INTO t VALUES (1000, 'v')")
            return MARKER not in self.varve("sql", "-c", "SELECT max_value FROM ducklake_table_column_stats")

        eventually(has_forgotten)
        self.assertEqual(self.duck.sql("SELECT min(id), max(id), max(mail) FROM t"), [(20, 1000, "v")])
        self.varve("verify")
