"""Large UPDATEs, DELETEs and IN lists take paths of their own. They must agree with small ones."""

import random

import psycopg2

from tests.admin.fixture import LakeTest

ROWS = 3000  # well above the 1,000 from which a commit counts as large
PIECE = 10  # rows of a statement that takes the plain paths
FIRST_FILE = 1_000_000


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
