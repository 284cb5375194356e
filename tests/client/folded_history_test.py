"""After a fold and a clean-up, a history reads as before, and each of its snapshots can be restored."""

import unittest

from harness import writing_server
from history.lake import allow_encryption

HEAD = "SELECT max(snapshot_id) FROM lake.snapshots()"
CLEAN_UP = "CALL ducklake_cleanup_old_files('lake', cleanup_all => true)"
CASTS = ("BOOLEAN TINYINT SMALLINT INT BIGINT UTINYINT USMALLINT UINTEGER UBIGINT FLOAT DOUBLE DECIMAL(9,2)"
         " DECIMAL(30,5) VARCHAR VARCHAR::BLOB").split()
TIMES = "DATE TIME TIMESTAMP TIMESTAMP_S TIMESTAMP_MS TIMESTAMP_NS TIMESTAMPTZ".split()
TYPED = [*(f"range::{cast}" for cast in CASTS), *(f"make_timestamp(range * 98765432101)::{cast}" for cast in TIMES),
         "md5(range::TEXT)::UUID", "[range, NULL]", "{a: range, m: MAP {'k': range}}"]


class FoldedHistoryTest(unittest.TestCase):
    OPTIONS = ()

    def ask(self, table):
        return self.duck.sql(f"SELECT rowid, COLUMNS(*)::VARCHAR FROM {table} ORDER BY id;"
                             f"SELECT count(*), min(id), max(id) FROM {table};"
                             f"SELECT count(*) FROM {table} WHERE id BETWEEN 15 AND 61")

    def check(self, early=(), late=(), values=("range % 2",), compacts=None):
        """The statements `early` and `late` surround two files and a few more rows."""
        server = self.enterContext(writing_server())
        self.duck = duck = server.attach("lake", *self.OPTIONS)
        allow_encryption(duck)
        rows = "SELECT range AS id, " + ", ".join(f"{value} AS c{i}" for i, value in enumerate(values))
        inserts = [f"INSERT INTO t {rows} FROM range{bounds}" for bounds in ((0, 30), (30, 60), (60, 63))]
        answers = {}
        for statement in f"CREATE TABLE t AS {rows} FROM range(0)", *early, *inserts, *late:
            duck.sql(statement)
            answers[duck.sql(HEAD)[0][0]] = self.ask("t")
        changes = f"SELECT COLUMNS(*)::VARCHAR FROM table_changes('t', 1, {max(answers)}) ORDER BY ALL"
        changed, files = duck.sql(changes), server.files()
        server.varve("maintenance", "apply")
        duck.sql(f"{compacts or ''}; {CLEAN_UP}")
        self.assertTrue(files - server.files())
        self.assertEqual(duck.sql(changes), changed)
        for snapshot, answer in answers.items():
            self.assertEqual(self.ask(f"t AT (VERSION => {snapshot})"), answer, snapshot)
        for snapshot, answer in answers.items():
            server.varve("restore", "t", f"--to={snapshot}")
            duck.sql(CLEAN_UP)
            self.assertEqual(self.ask("t"), answer, snapshot)
        server.varve("verify", "--files")

    def test_deletes(self):
        self.check(late=["DELETE FROM t WHERE id < 12", "DELETE FROM t WHERE id < 25",
                         "DELETE FROM t WHERE id IN (40, 61)"])

    def test_updates(self):
        self.check(late=[f"UPDATE t SET c0 = c0 + 1 WHERE {rows}" for rows in ("id < 20", "id IN (3, 61)", "id = 3")])

    def test_sorting(self):
        self.check(["ALTER TABLE t SET SORTED BY (c0, id DESC)"], ["DELETE FROM t WHERE id % 3 = 0"])

    def test_schema_changes(self):
        self.check(late=["ALTER TABLE t ADD COLUMN n INT DEFAULT 7", "ALTER TABLE t RENAME c0 TO r",
                         "INSERT INTO t (id) FROM range(70, 90)", "INSERT INTO t (id) VALUES (90)",
                         "ALTER TABLE t DROP COLUMN r"])

    def test_partitions(self):
        self.check(["ALTER TABLE t SET PARTITIONED BY (c0)"], ["DELETE FROM t WHERE id % 3 = 0"])

    def test_types(self):
        self.check(late=["DELETE FROM t WHERE id < 12"], values=TYPED)

    def test_variants_and_geometries_which_duckdb_must_compact(self):
        self.check(values=["range::VARIANT", "printf('POINT (%d 2)', range)::GEOMETRY"],
                   compacts="CALL ducklake_merge_adjacent_files('lake')")


class EncryptedHistoryTest(FoldedHistoryTest):
    OPTIONS = ("ENCRYPTED",)
