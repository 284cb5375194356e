"""Large UPDATEs, DELETEs and IN lists take paths of their own. They must agree with small ones."""

import io
import random
import re
import time
from concurrent.futures import ThreadPoolExecutor

import psycopg2

from tests.admin.fixture import LakeTest

ROWS = 3000  # well above the 1,000 from which a commit counts as large
PIECE = 10  # rows of a statement that takes the plain paths
FIRST_FILE = 1_000_000
INLINED = "ducklake_inlined_data_77_1"


def listed(values):
    return ", ".join(map(repr, values))


class BulkChangesTest(LakeTest):
    def setUp(self):
        super().setUp()
        self.random = random.Random(30)

    def start(self, name="catalog"):
        flags = (f"--catalog={self.lake(name)}", "--sync=off", "--guard=off")
        return self.serve(*flags), flags

    def ask(self, server, text):
        rows = server.sql(text)
        self.assertIsInstance(rows, list, text[:200])
        return rows

    def fill(self, server, key=", PRIMARY KEY (id)"):
        self.ask(server, f"""CREATE TABLE t (id bigint, v bigint, note text{key});
                             INSERT INTO t SELECT i, i, 'n' || i FROM generate_series(1, {ROWS}) i""")

    def restart(self, server, flags):
        """A clean stop moves all rows from the memtables to files, where runs of them are deleted as ranges."""
        server.process.terminate()
        self.assertEqual(server.process.wait(), 0)
        return self.serve(*flags)

    def compare_runs(self, prepare, table, key, transactions):
        """Runs each list of (change, first, last) in one transaction, and in another server piece by piece."""
        (bulk, flags), (plain, _) = self.start("bulk"), self.start("plain")
        prepare(bulk)
        prepare(plain)
        everything = f"SELECT * FROM {table} ORDER BY {key}"
        for changes in transactions:
            bulk = self.restart(bulk, flags)
            before = self.ask(plain, everything)
            self.ask(bulk, ";".join(f"{change} {key} BETWEEN {first} AND {last}" for change, first, last in changes))
            for change, first, last in changes:
                for low in range(first, last + 1, 500):
                    self.ask(plain, f"{change} {key} BETWEEN {low} AND {min(low + 499, last)}")
            expected = self.ask(plain, everything)
            self.assertTrue(expected != before, changes)
            self.assertTrue(self.ask(bulk, everything) == expected, changes)
        bulk.kill()
        plain.kill()
        for path in ("row", "auto"):
            bulk_rows, plain_rows = (
                sorted(self.must("scan", table, "--history", f"--path={path}", "--format=csv",
                                 f"--catalog={self.folder / name}").splitlines()) for name in ("bulk", "plain"))
            self.assertGreater(len(plain_rows), len(expected))
            self.assertTrue(bulk_rows == plain_rows, path)

    def test_runs_of_rows_with_others_kept_changed_or_added_among_them(self):
        def prepare(server):  # long enough for change records that are not kept beside the batch
            self.ask(server, """CREATE TABLE t (id bigint PRIMARY KEY, v bigint, note text);
                                INSERT INTO t SELECT 2 * i, i, repeat('n', 400) FROM generate_series(1, 20000) i""")
        delete = "DELETE FROM t WHERE"
        self.compare_runs(prepare, "t", "id", (
            [(f"{delete} id NOT IN (2500, 2504, 7000) AND", 10, 9000)],
            [("UPDATE t SET id = id + 1 WHERE id % 2 = 0 AND", 10000, 16000)],
            [("UPDATE t SET v = 0 WHERE", 23000, 23000), (f"{delete} v > 0 AND", 20000, 26000)],
            [("UPDATE t SET id = 33001 WHERE", 2, 2), (f"{delete} id % 2 = 0 AND", 30000, 40000)]))

    def test_runs_of_live_and_ended_files(self):
        def prepare(server):
            self.ask(server, f"""
                INSERT INTO ducklake_data_file (data_file_id, table_id, begin_snapshot, end_snapshot, path)
                SELECT {FIRST_FILE} + i, 1, 1, CASE WHEN i % 2 = 0 THEN 2 END, 'f' || i
                FROM generate_series(1, 16000) i""")
        end = "UPDATE ducklake_data_file SET end_snapshot = 4 WHERE end_snapshot IS NULL AND"
        delete = "DELETE FROM ducklake_data_file WHERE"
        transactions = (
            [(end, 1, 3000), ("UPDATE ducklake_data_file SET path = 'x' WHERE", 2501, 2501)],
            [(delete, 4000, 7000)],
            [(f"{delete} end_snapshot = 2 AND", 8000, 14000), (end, 11001, 11001)])
        self.compare_runs(prepare, "ducklake_data_file", "data_file_id", [
            [(change, FIRST_FILE + first, FIRST_FILE + last) for change, first, last in changes]
            for changes in transactions])

    def test_a_change_that_flushes_the_memtables_survives_a_kill(self):
        server, flags = self.start()
        self.ask(server, """CREATE TABLE t (id bigint PRIMARY KEY);
                            INSERT INTO t SELECT i FROM generate_series(1, 60000) i""")
        self.ask(server, "DELETE FROM t WHERE id % 20000 <> 7; INSERT INTO t VALUES (500)")
        server.kill()
        self.assertEqual(self.ask(self.serve(*flags), "SELECT id FROM t ORDER BY id"),
                         [(7,), (500,), (20007,), (40007,)])

    def test_statistics_of_a_long_list_of_files(self):
        def prepare(server):
            self.ask(server, f"""
                INSERT INTO ducklake_data_file (data_file_id, table_id, begin_snapshot, path)
                SELECT {FIRST_FILE} + i, 1 + i % 2, 1, 'f' || i FROM generate_series(1, {ROWS}) i;
                INSERT INTO ducklake_file_column_stats (data_file_id, table_id, column_id, null_count)
                SELECT {FIRST_FILE} + i, 1 + i % 2, 1, 0 FROM generate_series(1, {ROWS}) i""")
        table = "ducklake_file_column_stats"
        self.compare(prepare, table, "data_file_id", range(FIRST_FILE + 1, FIRST_FILE + ROWS + 1), (
            f"UPDATE {table} SET null_count = 1 WHERE", f"DELETE FROM {table} WHERE"))

    def test_a_long_change_without_a_snapshot_does_not_keep_the_commit_turn(self):
        server, _ = self.start()
        self.fill(server)
        snapshot = """INSERT INTO ducklake_snapshot SELECT snapshot_id + 1, now(), schema_version, next_catalog_id,
                      next_file_id FROM ducklake_snapshot ORDER BY snapshot_id DESC LIMIT 1"""
        with ThreadPoolExecutor() as pool, server.cursor() as cursor:
            cursor.execute("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM ducklake_snapshot")
            self.ask(server, snapshot)
            with self.assertRaises(psycopg2.errors.UniqueViolation):  # so its next transaction begins with the turn
                cursor.execute(snapshot)
            cursor.execute("ROLLBACK")
            cursor.execute("BEGIN ISOLATION LEVEL REPEATABLE READ; SAVEPOINT s; DELETE FROM t")
            rival = pool.submit(self.ask, server, snapshot)
            deadline = time.monotonic() + 60
            while not rival.done():
                self.assertLess(time.monotonic(), deadline, "the rival is still waiting")
                cursor.execute("ROLLBACK TO s; DELETE FROM t")
            rival.result()

    def test_many_files_cannot_end_in_the_future(self):
        server, _ = self.start()
        self.ask(server, f"""INSERT INTO ducklake_data_file (data_file_id, table_id, begin_snapshot, path)
                             SELECT {FIRST_FILE} + i, 1, 1, 'f' || i FROM generate_series(1, {ROWS}) i""")
        end = f"UPDATE ducklake_data_file SET end_snapshot = 1000 WHERE data_file_id > {FIRST_FILE}"
        refusal = server.sql(f"{end} + {ROWS - 1}")
        self.assertIsInstance(refusal, str)
        self.assertEqual(server.sql(end), refusal)

    def test_savepoints_within_a_series_of_deletes(self):
        server, _ = self.start()
        self.fill(server)
        self.ask(server, """BEGIN; DELETE FROM t WHERE id <= 1200; SAVEPOINT a; DELETE FROM t WHERE id <= 1300;
                            SAVEPOINT b; DELETE FROM t WHERE id <= 1400; ROLLBACK TO b; DELETE FROM t WHERE id = 2000;
                            ROLLBACK TO a; DELETE FROM t WHERE id = 1250; COMMIT""")
        self.assertEqual(self.ask(server, "SELECT id FROM t ORDER BY id"),
                         [(i,) for i in range(1201, ROWS + 1) if i != 1250])

    def test_a_transaction_has_a_memory_limit(self):
        server = self.serve(f"--catalog={self.lake()}", "--sync=off", "--transaction-memory-mb=1")
        insert = "INSERT INTO t SELECT i, 0 FROM generate_series({}, {}) i".format
        self.ask(server, "CREATE TABLE t (id bigint PRIMARY KEY, v bigint)")
        for first in range(0, 20000, 2000):
            self.ask(server, insert(first, first + 1999))
        with server.cursor() as cursor:
            cursor.execute("BEGIN; DELETE FROM t WHERE id = 0; SAVEPOINT s")
            for change in ("DELETE FROM t", "UPDATE t SET v = 1", insert(20000, 40000)):
                with self.assertRaisesRegex(psycopg2.errors.OutOfMemory, "1 MB .*--transaction-memory-mb"):
                    cursor.execute(change)
                cursor.execute("ROLLBACK TO s")
            with self.assertRaises(psycopg2.errors.OutOfMemory):
                cursor.copy_expert("COPY t (id) FROM STDIN", io.StringIO("\n".join(map(str, range(20000, 40000)))))
            cursor.execute("ROLLBACK TO s; DELETE FROM t WHERE id < 5000; COMMIT")
        self.assertEqual(self.ask(server, "SELECT count(*), min(id), max(v) FROM t"), [(15000, 5000, 0)])

    def test_a_spilled_transaction_commits_or_leaves_nothing(self):
        flags = (f"--catalog={self.lake()}", "--spill-after-mb=1")
        server = self.serve(*flags)
        self.fill(server)
        summary = "SELECT count(*), sum(v) FROM t"

        def spilled():
            return float(re.search(r"(?m)^varve_spilled_bytes (.*)", server.metrics())[1])

        before = self.ask(server, summary)
        for end, expected in ("ROLLBACK", before), ("kill", before), ("COMMIT", [(30000, 30000 * 30001)]):
            with server.cursor() as cursor:
                files = set((self.folder / "catalog").iterdir())
                cursor.execute(f"""BEGIN; INSERT INTO t SELECT i, i FROM generate_series({ROWS + 1}, 60000) i;
                                   SAVEPOINT s; UPDATE t SET v = 0; ROLLBACK TO s; DELETE FROM t WHERE id % 2 = 1""")
                self.assertGreater(spilled(), 5e6)
                self.assertEqual(set((self.folder / "catalog").iterdir()), files)
                if end == "kill":
                    server.kill()
                    server = self.serve(*flags)
                else:
                    cursor.execute(end)
            self.assertEqual(self.ask(server, summary), expected)
            if end == "COMMIT":  # its MemRowSet has spilled too
                self.must("flush", server.flag)
            self.assertEqual(spilled(), 0)

    def test_many_new_rows_among_stored_and_repeated_ones(self):
        def prepare(server):
            self.fill(server)
            self.ask(server, f"""CREATE TABLE {INLINED} (row_id bigint, begin_snapshot bigint, end_snapshot bigint);
                                 INSERT INTO {INLINED} SELECT 7 * id, 1, 2 FROM t WHERE id < 400""")
        insert = f"INSERT INTO {INLINED} SELECT row_id, {{}} FROM (SELECT id AS row_id FROM t) ids WHERE".format
        self.compare_runs(prepare, INLINED, "row_id", (
            [(insert("2, nullif(3 * (row_id % 2), 0)"), 1, 2000), (insert("4, NULL"), 1990, 2010)],
            [(f"DELETE FROM {INLINED} WHERE", 1, 2500), (insert("3, 4"), 1500, 3000)]))

    def test_a_rival_takes_one_of_many_new_keys(self):
        server, _ = self.start()
        self.fill(server)
        with server.cursor() as cursor:
            cursor.execute("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM t")
            self.ask(server, "INSERT INTO t VALUES (-2000)")
            with self.assertRaises(psycopg2.errors.UniqueViolation):
                cursor.execute("INSERT INTO t SELECT -id FROM t; COMMIT")
        self.assertEqual(self.ask(server, "SELECT count(*) FROM t"), [(ROWS + 1,)])

    def test_an_inlined_table_loses_most_of_its_rows(self):
        server, flags = self.start()
        insert = f"INSERT INTO {INLINED} SELECT i, 1 FROM generate_series({{}}, {{}}) i".format
        self.ask(server, f"""CREATE TABLE {INLINED} (row_id bigint, begin_snapshot bigint, end_snapshot bigint);
                             {insert(1, 40000)}""")
        self.must("flush", server.flag)
        self.must("compact", "--full", server.flag)
        self.ask(server, insert(40001, 40010))
        server.kill()

        def run(statement):  # without a server, nothing is flushed in between
            return self.must("sql", "-c", statement, flags[0])

        def row_ids(ref):
            printed = self.must("scan", INLINED, "--columns=row_id", "--path=columnar", "--format=csv", f"--ref={ref}",
                                flags[0])
            return list(map(int, printed.split()[1:]))

        self.must("branch", "create", "before", flags[0])
        run(f"SET varve.guard = off; DELETE FROM {INLINED} WHERE row_id NOT IN (5, 40005)")
        self.must("branch", "create", "after", flags[0])
        run(f"SET varve.guard = off; {insert(40001, 40002)}")
        for step, path in (("stats", "row"), ("flush", "columnar"), ("compact", "columnar")):
            self.must(step, flags[0])
            self.assertTrue(row_ids("before") == list(range(1, 40011)), step)
            self.assertEqual((row_ids("after"), row_ids("main")), ([5, 40005], [5, 40001, 40002, 40005]), step)
            self.assertRegex(self.must("scan", INLINED, "--path=columnar", "--explain", flags[0]), f"path +{path}")

    def test_a_row_keeps_its_ctid_in_any_order_of_scans(self):
        server, _ = self.start()
        self.fill(server)
        shown = set()
        with server.cursor() as cursor:
            cursor.execute("BEGIN")
            for condition in (f"id IN ({listed(range(500, 900, 3))})", "id > 2000", "id < 600", "true", "true"):
                cursor.execute(f"SELECT id, ctid FROM t WHERE {condition}")
                shown.update(cursor.fetchall())
        self.assertEqual((len(shown), len(set(dict(shown).values()))), (ROWS, ROWS))

    def compare(self, prepare, table, key, ids, changes):
        """Makes each change to random rows: in one server at once, in the other piece by piece."""
        (bulk, flags), (plain, _) = self.start("bulk"), self.start("plain")
        prepare(bulk)
        prepare(plain)
        everything = f"SELECT * FROM {table} ORDER BY {key}"
        for change in changes:
            before = self.ask(plain, everything)
            chosen = sorted(self.random.sample(ids, len(ids) * 2 // 3))
            self.ask(bulk, f"{change} {key} IN ({listed(chosen)})")
            with plain.cursor() as cursor:
                for first in range(0, len(chosen), PIECE):
                    cursor.execute(f"{change} {key} IN ({listed(chosen[first:first + PIECE])})")
            expected = self.ask(plain, everything)
            self.assertTrue(expected != before, change)
            self.assertTrue(self.ask(bulk, everything) == expected, change)
        bulk.kill()
        self.assertTrue(self.ask(self.serve(*flags), everything) == expected, "after a restart")

    def compare_user_table(self, key):
        self.compare(lambda server: self.fill(server, key), "t", "id", range(1, ROWS + 1), (
            "UPDATE t SET v = v * 2, note = note || 'x' WHERE", "UPDATE t SET note = 'same' WHERE",
            "DELETE FROM t WHERE v % 3 > 0 AND", f"UPDATE t SET id = id + {ROWS} WHERE"))

    def test_table_with_a_key(self):
        self.compare_user_table(", PRIMARY KEY (id)")

    def test_table_without_a_key(self):
        self.compare_user_table("")

    def test_live_and_ended_files(self):
        def prepare(server):
            self.ask(server, f"""INSERT INTO ducklake_data_file (data_file_id, table_id, begin_snapshot, path)
                                 SELECT {FIRST_FILE} + i, 1 + i % 2, 1, 'f' || i FROM generate_series(1, {ROWS}) i""")
        update = "UPDATE ducklake_data_file SET"
        self.compare(prepare, "ducklake_data_file", "data_file_id", range(FIRST_FILE + 1, FIRST_FILE + ROWS + 1), (
            f"{update} end_snapshot = 4 WHERE", f"{update} path = path || 'x' WHERE",
            f"{update} end_snapshot = NULL WHERE", f"{update} begin_snapshot = 2, end_snapshot = 5 WHERE",
            "DELETE FROM ducklake_data_file WHERE", f"{update} end_snapshot = 3 WHERE"))

    def test_keys_among_deleted_ones_are_told_free_or_taken(self):
        server, _ = self.start()
        self.fill(server)
        kept = self.random.sample(range(1, ROWS + 1), 20)
        self.ask(server, f"DELETE FROM t WHERE id NOT IN ({listed(kept)})")
        with server.cursor() as cursor:
            for _ in range(40):  # one key with many tombstones
                cursor.execute(f"UPDATE t SET id = -id WHERE abs(id) = {kept[0]}")
                cursor.execute("INSERT INTO t (id) VALUES (0)")
                cursor.execute("DELETE FROM t WHERE id = 0")
            free = sorted(set(range(ROWS + 1)) - set(kept))
            for keys in (free, free[::-1], self.random.sample(free, len(free))):
                cursor.execute(f"BEGIN; INSERT INTO t (id) VALUES {', '.join(f'({key})' for key in keys)}")
                for key in kept:
                    with self.assertRaises(psycopg2.errors.UniqueViolation):
                        cursor.execute(f"SAVEPOINT s; INSERT INTO t (id) VALUES ({key})")
                    cursor.execute("ROLLBACK TO s")
                cursor.execute("COMMIT")
                cursor.execute("DELETE FROM t WHERE v IS NULL")
                self.assertEqual(cursor.rowcount, len(free))

    def test_a_rival_fails_the_whole_change(self):
        server, _ = self.start()
        self.fill(server)
        for last, (change, rival) in enumerate(((change, rival) for change in ("UPDATE t SET v = 0", "DELETE FROM t")
                                                for rival in ("UPDATE t SET note = ''", "DELETE FROM t"))):
            with self.subTest(change=change, rival=rival), server.cursor() as cursor:
                cursor.execute("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM t")
                self.ask(server, f"{rival} WHERE id = {ROWS - last}")
                with self.assertRaises(psycopg2.errors.SerializationFailure):
                    cursor.execute(f"{change}; COMMIT")
        self.assertEqual(self.ask(server, "SELECT count(*) FROM t WHERE v = id"), [(ROWS - 2,)])

    def test_ctids_name_each_row_once_and_only_while_it_is_there(self):
        server, _ = self.start()
        self.fill(server)
        for level in ("REPEATABLE READ", "READ COMMITTED"):
            with self.subTest(level), server.cursor() as cursor:
                cursor.execute(f"BEGIN ISOLATION LEVEL {level}; SELECT ctid FROM t ORDER BY id")
                ctids = [ctid for ctid, in cursor.fetchall()]
                if level == "READ COMMITTED":
                    self.ask(server, "DELETE FROM t WHERE id = 1")
                left = ROWS - (level == "READ COMMITTED")
                named = listed(self.random.sample(ctids * 2, 2 * ROWS) + ["(999,1)"])
                cursor.execute(f"SAVEPOINT s; DELETE FROM t WHERE ctid IN ({listed(ctids[100:300])})")
                for columns in ("ctid", "id, note"):
                    cursor.execute(f"SELECT {columns} FROM t WHERE ctid IN ({named})")
                    self.assertEqual(cursor.rowcount, left - 200)
                cursor.execute(f"ROLLBACK TO s; DELETE FROM t WHERE ctid IN ({named}) AND id <> 2")
                self.assertEqual(cursor.rowcount, left - 1)
                cursor.execute(f"ROLLBACK TO s; DELETE FROM t WHERE ctid IN ({named})")
                self.assertEqual(cursor.rowcount, left)

    def test_long_lists_mean_what_the_parser_makes_of_them(self):
        server, _ = self.start()
        self.fill(server)

        def outcome(text):
            with server.cursor() as cursor:
                try:
                    cursor.execute(text)
                except psycopg2.Error as error:
                    return error.pgcode, error.diag.statement_position
                return cursor.fetchall()

        numbers = [str(n) for n in self.random.sample(range(ROWS), 200)]
        notes = [f"'n{n}'" for n in numbers]
        select = "SELECT id FROM t WHERE {} ORDER BY id".format
        for items, column, odd_ones in ((numbers, "id", ("0", "007", "-1", "1.0", "4294967297", "NULL", "'x'", "v")),
                                        (notes, "note", ("''", "'a,b)'", "'it''s'", "'é'", "'n'\n'7'", "E'n8'", "1"))):
            for odd in odd_ones:
                values = ",".join(items[:150] + [odd] + items[150:])
                for shape in (select(f"{column} IN @"), select(f"{column} NOT in @ AND {column} IN @ OR id = 5"),
                              select(f"{column} IN @ AND missing"), select(f"{column} IN @ AND AND"),
                              "SELECT position('1' IN @::text)"):
                    with self.subTest(odd=odd, shape=shape):
                        # A comment before the list leaves it to the parser.
                        self.assertEqual(outcome(shape.replace("@", f"    ({values})")),
                                         outcome(shape.replace("@", f"/**/({values})")))
        text = f"id IN ({', '.join(numbers)})"
        self.assertEqual(outcome(select(text)), [(n,) for n in sorted(map(int, numbers)) if n > 0])
        self.assertEqual(outcome(f"SELECT $${text}$$, '{text}' /* /* */ {text} */"), [(text, text)])
