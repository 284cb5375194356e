"""The inlined values of DuckDB 2.0 are stored, moved and exported as they are. The test sends them itself, so that it
runs without that release's extensions. If $DUCKDB is 2.0, it also checks that the client sends exactly these."""

import unittest

from harness import CommandError, Server, client_version

COLUMNS = "id INT, v VARIANT, s STRUCT(path VARCHAR, bytes BLOB, v VARIANT), m MAP(INT, VARIANT[]), deep VARCHAR[][]"
# These are the values as a user writes them, and what DuckDB 2.0.1 stores for them.
WRITTEN = [
    r"(0, 42::VARIANT, {path: 'C:\dir', bytes: '\x00\xFF'::BLOB, v: true::VARIANT},"
    " MAP {1: [false::VARIANT]}, [[']']])",
    r"(1, '42'::VARIANT, {path: 'it''s', bytes: NULL, v: NULL}, NULL, [['a\b', NULL]])",
]
STORED = [
    (0, "010000142a000000", r"{'path': 'C:\\dir', 'bytes': '\\x00\\xFF', 'v': '\\x01\\x00\\x00\\x04'}",
     r"{1=['\\x01\\x00\\x00\\x08']}", "[[']']]"),
    (1, "010000093432", r"{'path': 'it\'s', 'bytes': NULL, 'v': NULL}", None, r"[['a\\b', NULL]]"),
]
INLINED = "ducklake_inlined_data_1_1"
NEXT = "(SELECT max(snapshot_id) + 1 FROM ducklake_snapshot)"


def literal(text):
    return "NULL" if text is None else "'" + text.replace("'", "''") + "'"


class MigrationTest(unittest.TestCase):
    def test_a_string_that_was_declared_as_varchar_becomes_a_bytea(self):
        server = self.enterContext(Server())
        duck = server.attach("lake", *["DUCKLAKE_VERSION '1.0'"] * (client_version() >= (2, 0)))
        duck.sql("CREATE TABLE t (s VARCHAR); INSERT INTO t VALUES (NULL)")
        duck.close()
        server.sql(rf"ALTER TABLE {INLINED} DROP s, ADD s varchar; UPDATE {INLINED} SET s = 'C:\dir'")
        server.stop()
        server.varve("migrate", "--to=1.1")
        server.start()
        [(stored,)] = server.sql(f"SELECT s FROM {INLINED}")
        self.assertEqual(bytes(stored), rb"C:\dir")
        if client_version() >= (2, 0):
            self.assertEqual(server.attach().sql("FROM t"), [(r"C:\dir",)])


class InlinedEncodingsTest(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(Server())
        self.duck = self.server.attach()
        self.duck.sql(f"CREATE TABLE t ({COLUMNS})")
        if client_version() >= (2, 0):
            self.duck.sql(f"INSERT INTO t VALUES {', '.join(WRITTEN)}")
            return
        self.duck.close()
        self.server.stop()
        self.server.varve("migrate", "--to=1.1")
        self.server.start()
        rows = ", ".join(f"({number}, {NEXT}, NULL, {number}, '\\x{variant}', {', '.join(map(literal, nested))})"
                         for number, variant, *nested in STORED)
        self.commit(f"""
            CREATE TABLE {INLINED} (_ducklake_row_id BIGINT, _ducklake_begin_snapshot BIGINT,
              _ducklake_end_snapshot BIGINT, id INTEGER, v BYTEA, s VARCHAR, m VARCHAR, deep VARCHAR);
            INSERT INTO ducklake_inlined_data_tables VALUES (1, '{INLINED}', 1);
            INSERT INTO {INLINED} VALUES {rows};
            INSERT INTO ducklake_table_stats (table_id, record_count, next_row_id, file_size_bytes)
              VALUES (1, 2, 2, 0)""", "inlined_insert:1")

    def commit(self, statements, changes, lake="lake"):
        self.server.sql(f"""BEGIN; {statements};
            INSERT INTO ducklake_snapshot_changes (snapshot_id, changes_made) VALUES ({NEXT}, '{changes}');
            INSERT INTO ducklake_snapshot SELECT snapshot_id + 1, now(), schema_version, next_catalog_id,
              next_file_id + 1 FROM ducklake_snapshot ORDER BY snapshot_id DESC LIMIT 1;
            COMMIT""", lake)

    def stored(self, lake="lake"):
        rows = self.server.sql(f"SELECT id, v, s, m, deep FROM {INLINED} WHERE _ducklake_end_snapshot IS NULL"
                               " ORDER BY id", lake)
        return [(number, bytes(variant).hex(), *nested) for number, variant, *nested in rows]

    def test_they_are_stored_as_sent(self):
        self.assertEqual(self.stored(), STORED)
        self.server.varve("verify")

    def test_they_survive_export_and_import(self):
        for number, form in enumerate(["csv", "sqlite", "duckdb"]):
            with self.subTest(form):
                place = f"{form}:{self.server.folder / f'export{number}'}"
                self.server.varve("export", "--history", f"--to={place}")
                self.server.varve("import", f"--from={place}", lake=f"imported{number}")
                self.assertEqual(self.stored(f"imported{number}"), STORED)
        with self.assertRaisesRegex(CommandError, "inlined variant.*export to duckdb:FILE"):
            self.server.varve("export", "--for=duckdb", f"--to=csv:{self.server.folder / 'script'}")

    def test_only_a_duckdb_file_holds_them_in_ducklake_1_0(self):
        older = "export", "--history", "--ducklake-version=1.0"
        with self.assertRaisesRegex(CommandError, "variants only in a DuckDB file.*ducklake_flush_inlined_data"):
            self.server.varve(*older, f"--to=sqlite:{self.server.folder / 'sqlite'}")
        file = self.server.folder / "file"
        self.server.varve(*older, f"--to=duckdb:{file}")
        reader = self.server.new_shell()
        reader.sql(f"ATTACH 'ducklake:{file}' AS older (READ_ONLY)")
        texts = "SELECT variant_typeof(v), COLUMNS(*)::VARCHAR FROM {} ORDER BY id"
        expected = [reader.sql(texts.format(f"(VALUES {row}) t(id, v, s, m, deep)"))[0] for row in WRITTEN]
        self.assertEqual(reader.sql(texts.format("older.t")), expected)
        reader.close()
        with self.assertRaisesRegex(CommandError, "variants only in a DuckDB file.*ducklake_flush_inlined_data"):
            self.server.varve("import", f"--from=duckdb:{file}", lake="imported")

    def test_variants_that_were_imported_as_json_are_reported_and_can_be_recovered(self):
        # These edits leave the column as release 0.5 imported it, with a row that DuckDB 2.0 has inserted since.
        folder = self.server.folder / "csv"
        self.server.varve("export", "--history", f"--to=csv:{folder}")
        for name, old, new in [("schema.sql", '"v" bytea', '"v" VARIANT'),
                               (f"{INLINED}.csv", r"\x010000093432", '"""42"""')]:
            (folder / name).write_text((folder / name).read_text().replace(old, new))
        with self.assertRaisesRegex(CommandError, "variant as text.*ducklake_flush_inlined_data"):
            self.server.varve("import", f"--from=csv:{folder}", lake="old")
        self.server.varve("import", f"--from=csv:{folder}", "--keep-anomalies", lake="old")
        with self.assertRaisesRegex(CommandError, "(?s)PostgreSQL's notation.*not its binary encoding"):
            self.server.varve("verify", lake="old")
        self.assertRaisesRegex(CommandError, "inlined-value-unreadable", self.server.varve, "heal", lake="old")
        self.server.varve("export", "--history", f"--to=duckdb:{folder / 'file'}", lake="old")
        self.server.varve("import", f"--from=duckdb:{folder / 'file'}", lake="recovered")
        self.assertEqual(self.stored("recovered"), STORED)

    def test_a_restore_brings_them_back(self):
        self.commit(f"UPDATE {INLINED} SET _ducklake_end_snapshot = {NEXT}", "inlined_delete:1")
        self.assertNotIn("warning", self.server.run("restore", "t", "--to=2").stderr)
        self.assertEqual(self.stored(), STORED)
