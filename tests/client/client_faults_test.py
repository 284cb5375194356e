"""DuckDB has each of its named faults with a catalog in PostgreSQL too, so none of them is Varve's.

A failure here means that history/client_faults.py and docs/wrong-answers.md list the wrong versions for a fault.
"""

import contextlib
import itertools
import tempfile
import unittest

from by_name.runner import new_database
from harness import CommandError, DuckDb, client_version, format_1_0
from history import client_faults
from tests.server.effects.fixture import postgres

CATALOG = "<catalog>"  # stands for the address of the lake's catalog
FILE = "CREATE TABLE t AS SELECT range::INT AS i, 0 AS j FROM range(100);"
MORE = "INSERT INTO t SELECT range, 0 FROM range(100, 200);"
INLINED = "INSERT INTO t VALUES (100, 0);"
FLUSH = "CALL ducklake_flush_inlined_data('lake');"
MERGE = "CALL ducklake_merge_adjacent_files('lake');"
REWRITE = "CALL ducklake_rewrite_data_files('lake', delete_threshold => 0.01);"

# For each fault: the statements that follow FILE, which end in a query of one value, and the right value.
CASES = {
    "alter-after-inlined-insert": (
        f"BEGIN; {INLINED} ALTER TABLE t SET PARTITIONED BY (j); COMMIT; SELECT count(*) FROM t", 101),
    "struct-between-inlined-inserts": (
        f"BEGIN; {INLINED} ALTER TABLE t ADD COLUMN s STRUCT(a INT); INSERT INTO t VALUES (101, 0, {{a: 1}}); COMMIT;"
        "SELECT count(*) FROM t", 102),
    "new-field-altered": (
        "BEGIN; ALTER TABLE t ADD COLUMN s STRUCT(a INT); ALTER TABLE t ALTER s TYPE STRUCT(a BIGINT); COMMIT;"
        "SELECT count(*) FROM t", 100),
    "write-after-reset-partitioning": (
        f"ALTER TABLE t SET PARTITIONED BY (j); BEGIN; ALTER TABLE t RESET PARTITIONED BY; {MORE} COMMIT;"
        "SELECT count(*) FROM t", 200),
    "default-lost-after-widening": (
        "ALTER TABLE t ADD COLUMN x INT DEFAULT 5; BEGIN; ALTER TABLE t ALTER x TYPE BIGINT; UPDATE t SET j = 1;"
        "COMMIT; SELECT count(x) FROM t", 100),
    "inlined-floats-widened": (
        "ALTER TABLE t ADD COLUMN x FLOAT; BEGIN; INSERT INTO t VALUES (100, 0, 0.3);"
        "ALTER TABLE t ALTER x TYPE DOUBLE; COMMIT; SELECT sum(x) FROM t", 0.30000001192092896),
    "new-float-default-widened": (
        "BEGIN; ALTER TABLE t ADD COLUMN x FLOAT DEFAULT 0.3; ALTER TABLE t ALTER x TYPE DOUBLE; COMMIT;"
        "SELECT x FROM t WHERE i = 0", 0.30000001192092896),
    "update-of-new-rows": (
        f"BEGIN; {MORE} UPDATE t SET j = 1 WHERE i >= 150; COMMIT; SELECT max(rowid) < 1000 FROM t", True),
    "rewrite-beside-inlined-rows": (
        f"{INLINED} ALTER TABLE t ADD COLUMN x INT; DELETE FROM t WHERE i < 20; {REWRITE} SELECT count(*) FROM t", 81),
    "sort-column-changed": (
        f"{INLINED} ALTER TABLE t ADD COLUMN x INT; ALTER TABLE t SET SORTED BY (x); {FLUSH}"
        "SELECT count(*) FROM t", 101),
    "sort-column-renamed": (
        "ALTER TABLE t SET SORTED BY (j); BEGIN; ALTER TABLE t RENAME j TO x; ALTER TABLE t ALTER x SET DEFAULT 1;"
        f"COMMIT; {MORE} SELECT count(*) FROM t", 200),
    "bucket-in-transaction": (
        "BEGIN; ALTER TABLE t SET PARTITIONED BY (bucket(2, i)); SELECT count(*) FROM t WHERE i = 57", 1),
    "bucket-over-rows": ("ALTER TABLE t SET PARTITIONED BY (bucket(2, i)); SELECT count(*) FROM t WHERE i = 57", 1),
    "constant-rounded": ("ALTER TABLE t ALTER i TYPE DOUBLE; SELECT count(*) FROM t WHERE i = 10.4", 0),
    "past-of-widened-column": (
        "ALTER TABLE t ALTER i TYPE BIGINT; SELECT count(*) FROM t AT (VERSION => 1) WHERE i >= 50", 50),
    "merge-into-new-rows": (
        "BEGIN; INSERT INTO t SELECT i + 100, j FROM t; MERGE INTO t USING range(100, 200) r(i) ON t.i = r.i"
        " WHEN MATCHED THEN UPDATE SET j = 1; COMMIT; SELECT max(rowid) < 1000 FROM t", True),
    "sorted-merge-row-ids": (
        f"{MORE} ALTER TABLE t SET SORTED BY (i DESC); {MERGE} SELECT rowid FROM t WHERE i = 0", 0),
    "first-delete-misdated": (
        f"{MORE} {MERGE} DELETE FROM t WHERE i < 50; SELECT min(snapshot_id) FROM table_changes('t', 4, 4)", 4),
    "filtered-changes": (
        "DELETE FROM t WHERE i < 20; DELETE FROM t WHERE i < 50;"
        "SELECT count(*) FROM table_changes('t', 2, 3) WHERE snapshot_id = 3", 30),
    "flushed-row-changed-twice": (
        f"{INLINED} UPDATE t SET j = 1 WHERE i = 100; UPDATE t SET j = 2 WHERE i = 100; {FLUSH}"
        "SELECT count(DISTINCT snapshot_id) FROM ducklake_table_deletions('lake', 'main', 't', 2, 4)", 2),
    "inlined-deletes-of-ended-file": (
        f"DELETE FROM t WHERE i < 5; {REWRITE}"
        "SELECT count(*) FROM table_changes('t', 3, 3) WHERE change_type = 'delete'", 0),
    "changes-of-replaced-vector": (
        "CALL lake.set_option('write_deletion_vectors', true); DELETE FROM t WHERE i < 20; DELETE FROM t WHERE i < 50;"
        "SELECT count(*) FILTER (snapshot_id = 3) FROM table_changes('t', 2, 3)", 30),
    "orphaned-vectors-stay": (
        "SET VARIABLE orphan = (SELECT data_path || 'orphan.puffin' FROM ducklake_settings('lake'));"
        "COPY (SELECT 1) TO (getvariable('orphan')) (FORMAT csv);"
        "SELECT count(*) FROM ducklake_delete_orphaned_files('lake', cleanup_all => true)", 1),
    "changes-repeated": (
        "BEGIN; UPDATE t SET j = 1; UPDATE t SET j = 2 WHERE i < 50; COMMIT;"
        "SELECT count(*) FROM table_changes('t', 2, 2) WHERE i = 0 AND j = 2", 1),
    "parquet-changes-values": (
        "CREATE TABLE u AS SELECT 9007199254740993::HUGEINT AS h, INTERVAL '1 us' AS n, '12:00:00+05'::TIMETZ AS z"
        " FROM t; SELECT concat_ws(' ', h, n, z) FROM u", "9007199254740993 00:00:00.000001 12:00:00+05"),
    "equal-values-confused": (
        "CREATE TABLE u AS SELECT ['0.0', '-0.0'][i % 2 + 1]::DOUBLE AS x,"
        " ['1 month', '30 days'][i % 2 + 1]::INTERVAL AS n FROM t;"
        "SELECT count(DISTINCT x::VARCHAR) = 2 OR count(DISTINCT n::VARCHAR) = 2 FROM u", True),
    "bloom-filter-misses": (
        r"CREATE TABLE u AS SELECT ['a', '\xFF'][i % 2 + 1]::BLOB AS b, (i % 2)::DOUBLE AS x FROM t;"
        r"SELECT (SELECT count(*) FROM u WHERE b = '\xFF') + (SELECT count(*) FROM u WHERE x = '-0.0') > 0", True),
    "blob-partition": (
        "CREATE TABLE u (i INT, b BLOB); ALTER TABLE u SET PARTITIONED BY (b);"
        r"INSERT INTO u SELECT i, '\xFF' FROM t; SELECT count(*) FROM u", 100),
    "decimal-widened-twice": (
        "CREATE TABLE u AS SELECT 0.3::DECIMAL(9, 2) AS x FROM t; ALTER TABLE u ALTER x TYPE FLOAT;"
        "ALTER TABLE u ALTER x TYPE DOUBLE; SELECT x FROM u", 0.30000001192092896),
    "flush-in-two-time-zones": (
        "SET GLOBAL TimeZone = 'UTC'; SET TimeZone = 'Europe/Berlin';"
        "CREATE TABLE u (i INT, k TIMESTAMPTZ); ALTER TABLE u SET PARTITIONED BY (month(k));"
        "INSERT INTO u VALUES (0, '2020-03-31 23:30:00+00'), (1, '2020-03-15 12:00:00+00');"
        f"DELETE FROM u WHERE i = 0; {FLUSH} SELECT i FROM u", 1),
    "nan-in-earlier-row-group": (
        "CALL lake.set_option('parquet_row_group_size', 2048);"
        "CREATE TABLE u AS SELECT if(range = 5, 'nan'::DOUBLE, range) AS x FROM range(10000);"
        "SELECT count(*) FROM u WHERE x > 1e9", 1),
    "added-file-deleted": (
        "SET VARIABLE added = (SELECT data_path || 'added.parquet' FROM ducklake_settings('lake'));"
        "COPY (FROM t) TO (getvariable('added')) (FORMAT parquet);"
        "BEGIN; CALL ducklake_add_data_files('lake', 't', getvariable('added')); DELETE FROM t; ROLLBACK;"
        "SELECT count(*) FROM glob(getvariable('added'))", 1),
    "own-rows-in-past": (f"BEGIN; {MORE} SELECT count(*) FROM t AT (VERSION => 1) WHERE i % 2 = 0", 50),
    "default-text-null": (
        "CREATE TABLE u (i INT, s VARCHAR DEFAULT 'NULL'); INSERT INTO u (i) VALUES (1); SELECT s FROM u", "NULL"),
    "later-names-in-past": (
        "CREATE TABLE u (i INT); ALTER TABLE t RENAME j TO x;"
        "INSERT INTO u FROM range(20); INSERT INTO u FROM range(20);"
        f"USE memory; DETACH lake; ATTACH 'ducklake:{CATALOG}' AS lake; USE lake; {MERGE}"
        "SELECT column_name FROM (DESCRIBE FROM t AT (VERSION => 2))", "j"),
    "change-after-flush": (
        f"DELETE FROM t WHERE i = 1; BEGIN; {FLUSH} DELETE FROM t WHERE i > 50; COMMIT; SELECT count(*) FROM t", 50),
    "not-null-on-added-column": (
        "ALTER TABLE t ADD COLUMN x INT DEFAULT 5; ALTER TABLE t ALTER x SET NOT NULL; SELECT count(x) FROM t", 100),
    "inlined-date-unreadable": (
        "CREATE TABLE u AS SELECT DATE '5000-01-01 (BC)' AS d; SELECT d::VARCHAR FROM u", "5000-01-01 (BC)"),
    "flush-sorted-by-function": (
        "CREATE TABLE u (i INT, s VARCHAR); ALTER TABLE u SET SORTED BY (lower(s));"
        f"INSERT INTO u VALUES (1, 'b'), (2, 'A'); DELETE FROM u WHERE i = 1; {FLUSH} SELECT i FROM u", 2),
}

# A fault that also concerns the fields of structs is shown for those too.
FIELD_CASES = {
    "inlined-floats-widened": (
        "CREATE TABLE u (s STRUCT(x FLOAT)); BEGIN; INSERT INTO u VALUES ({x: 0.3});"
        "ALTER TABLE u ALTER s TYPE STRUCT(x DOUBLE); COMMIT; SELECT s.x FROM u", 0.30000001192092896),
}


def answer(statements, options, catalog):
    """The last value that the statements return in a new lake, or their error. The options are those of ATTACH."""
    with tempfile.TemporaryDirectory() as folder, contextlib.closing(DuckDb()) as duck:
        listed = ", ".join([f"DATA_PATH '{folder}/files/'", *options])
        duck.sql(f"ATTACH 'ducklake:{catalog}' AS lake ({listed}); USE lake; {FILE}")
        try:
            return duck.sql(statements.replace(CATALOG, catalog))[-1][0]
        except CommandError as error:
            return error.message


class ClientFaultsTest(unittest.TestCase):
    def test_the_client_has_exactly_the_listed_faults(self):
        self.assertEqual(CASES.keys(), client_faults.LINES.keys())
        server = self.enterContext(postgres())
        formats = [[], format_1_0()] if format_1_0() else [[]]
        cases = [*CASES.items(), *FIELD_CASES.items()]
        for (fault, (statements, right)), options in itertools.product(cases, formats):
            with self.subTest(fault, options=options), new_database(server) as conninfo:
                found = answer(statements, options, f"postgres:{conninfo}")
                self.assertEqual(found != right, client_faults.release_has(client_version(), fault),
                                 f"expected {right}, found {found}")
