"""The frequent statements of the released client run natively and give PostgreSQL's rows.

They are rendered from the sources of DuckDB 2.0.1's extensions, for the sample lake of DuckLake 1.1.
"""

import tempfile
import unittest
from collections import Counter
from pathlib import Path

from bench.client import file_lists
from tests.admin.fixture import ROOT, Server, varve
from tests.server.effects.fixture import Session, postgres

SAMPLE = ROOT / "golden/data/ducklake-small-1.1"
SNAPSHOT = 97
LIVE, LIVE_FILE, LIVE_DELETE = (file_lists.visible(prefix, SNAPSHOT) for prefix in ("", "data.", "del."))
NEWEST = "FROM ducklake_snapshot WHERE snapshot_id = (SELECT max(snapshot_id) FROM ducklake_snapshot)"
STATISTICS = ("table_id, column_id, record_count, next_row_id, contains_null, min_value, max_value, extra_stats "
              "FROM ducklake_table_stats LEFT JOIN ducklake_table_column_stats USING (table_id)")
INLINED = "FROM ducklake_inlined_data_tables WHERE table_id = 6"
SIZES = ("SELECT count(*) AS files, sum(file_size_bytes) AS bytes FROM ducklake_{}_file AS f "
         f"WHERE f.table_id = tbl.table_id AND {LIVE}")
PREVIOUS = """LEFT JOIN LATERAL (SELECT DISTINCT ON (data_file_id) data_file_id, path FROM ducklake_delete_file
    WHERE table_id = {} AND begin_snapshot {} ORDER BY data_file_id ASC NULLS LAST, begin_snapshot DESC NULLS LAST)
    AS prev USING (data_file_id)"""
STATEMENTS = {
    "lake exists": 'SELECT NULL AS "NULL" FROM ducklake_metadata LIMIT 1',
    "newest snapshot": "SELECT snapshot_id, schema_version, next_catalog_id, next_file_id, "
                       f"(SELECT MAX(value) FROM ducklake_metadata WHERE key = 'version') {NEWEST}",
    "inlined deletes exist": "SELECT 1 FROM pg_catalog.pg_tables WHERE schemaname = 'public' "
                             "AND tablename = 'ducklake_inlined_delete_4' LIMIT 1",
    "listing": "SELECT relname, attname, typname, atttypmod, attnum, attnotnull, "
               "CASE WHEN attgenerated <> '' THEN 'g' WHEN atthasdef THEN 'd' END FROM pg_class "
               "JOIN pg_namespace n ON relnamespace = n.oid JOIN pg_attribute ON pg_class.oid = attrelid "
               "JOIN pg_type ON atttypid = pg_type.oid "
               "LEFT JOIN pg_description d ON d.objoid = pg_class.oid AND d.objsubid = attnum "
               "WHERE attnum > 0 AND relkind IN ('r', 'v') AND nspname IN ('public') AND relname='ducklake_snapshot'",
    "schemas": f"SELECT schema_id, CAST(schema_uuid AS TEXT), schema_name, path FROM ducklake_schema WHERE {LIVE}",
    "partitions": "SELECT partition_id, part.table_id, partition_key_index, transform FROM ducklake_partition_info "
                  f"AS part INNER JOIN ducklake_partition_column AS c USING (partition_id) "
                  f"WHERE {file_lists.visible('part.', 57)} "
                  "ORDER BY part.table_id ASC NULLS LAST, partition_id, partition_key_index",
    "statistics": f"SELECT {STATISTICS} ORDER BY table_id ASC NULLS LAST",
    "files": file_lists.by_integer(17, 500, SNAPSHOT).replace("column_id = 1", "column_id = 3"),
    "schema versions": "SELECT min(schema_version), max(schema_version) FROM ducklake_schema_versions "
                       f"WHERE table_id = 4 AND begin_snapshot <= {SNAPSHOT}",
    "newest inlined table": f"SELECT table_name {INLINED} AND schema_version = (SELECT max(schema_version) {INLINED})",
    "row count": f"""SELECT CAST(
        (SELECT CASE WHEN max(partial_max) > {SNAPSHOT} THEN NULL ELSE COALESCE(sum(record_count), 0) END
         FROM ducklake_data_file WHERE table_id = 4 AND {LIVE})
        - (SELECT COALESCE(sum(del.delete_count), 0) FROM ducklake_delete_file AS del
           INNER JOIN ducklake_data_file AS data ON del.data_file_id = data.data_file_id
           WHERE del.table_id = 4 AND {LIVE_DELETE} AND {LIVE_FILE})
        - COALESCE((SELECT count(*) FROM ducklake_inlined_delete_4 AS del INNER JOIN ducklake_data_file AS data
            ON del.file_id = data.data_file_id WHERE data.table_id = 4 AND {LIVE_FILE}), 0) AS NUMERIC(38,0))""",
    "inlined counts": f"SELECT count(*), count(CASE WHEN {SNAPSHOT} < _ducklake_end_snapshot OR _ducklake_end_snapshot "
                      "IS NULL THEN 1 END) FROM ducklake_inlined_data_6_6 "
                      f"WHERE {SNAPSHOT} >= _ducklake_begin_snapshot",
    "inlined rows": "SELECT CAST(ti AS SMALLINT), f, d, CAST(dt AS DATE) < '2000-01-01', u "
                    "FROM ducklake_inlined_data_7_7 AS inlined_data "
                    f"WHERE {file_lists.visible('_ducklake_', SNAPSHOT)} ORDER BY _ducklake_row_id ASC NULLS LAST",
    "retry: state": "(SELECT snapshot_id, COALESCE((SELECT string_agg(changes_made, ',') FROM "
                    "ducklake_snapshot_changes AS c WHERE c.snapshot_id > 95), ''), NULL AS table_id"
                    f"{', NULL' * 7} {NEWEST}) UNION ALL (SELECT NULL, NULL, {STATISTICS}) "
                    "ORDER BY table_id NULLS FIRST",
    "retry: files": "(SELECT data_file_id FROM ducklake_delete_file WHERE begin_snapshot > 60) UNION ALL "
                    "(SELECT data_file_id FROM ducklake_data_file "
                    "WHERE end_snapshot IS NOT NULL AND end_snapshot > 60)",
    "retry: inlined deletes": "SELECT DISTINCT file_id FROM ducklake_inlined_delete_4 WHERE begin_snapshot > 5",
    "table sizes": f"""SELECT table_id, d.files, CAST(d.bytes AS NUMERIC(38,0)), x.files FROM ducklake_table AS tbl
        CROSS JOIN LATERAL ({SIZES.format("data")}) AS d CROSS JOIN LATERAL ({SIZES.format("delete")}) AS x
        WHERE {LIVE}""",
    "deletions": f"""WITH main_results AS (
        (SELECT data.data_file_id, cur.path AS cur_path, prev.path AS prev_path, cur.begin_snapshot, FALSE AS is_whole
         FROM (SELECT data_file_id, begin_snapshot, path FROM ducklake_delete_file WHERE table_id = 25) AS cur
         {PREVIOUS.format(25, "< 72")}
         INNER JOIN (SELECT * FROM ducklake_data_file AS data WHERE table_id = 25) AS data USING (data_file_id))
        UNION ALL (SELECT data.data_file_id, cur.path, prev.path, data.end_snapshot, TRUE
         FROM (SELECT * FROM ducklake_data_file WHERE table_id = 5 AND end_snapshot >= 72) AS data
         {PREVIOUS.format(5, "<= data.end_snapshot")} CROSS JOIN (SELECT CAST(NULL AS TEXT) AS path) AS cur))
        SELECT main_results.*, NULL AS deletions FROM main_results""",
}


class ReleasedStatementsTest(unittest.TestCase):
    def test_they_run_natively(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.assertEqual(varve("import", f"--from=csv:{SAMPLE}", f"--catalog={folder}/lake").returncode, 0)
        server = Server(f"--catalog={folder}/lake")
        self.addCleanup(server.kill)
        ours = Session(f"host=127.0.0.1 port={server.port} dbname=lake")
        theirs = Session(self.enterContext(postgres()), dbname="postgres")
        for session in (ours, theirs):
            self.addCleanup(session.connection.close)
        self.assertEqual(theirs(f"{(SAMPLE / 'schema.sql').read_text()}; SET search_path = public"), [])
        for path in SAMPLE.glob("ducklake_*.csv"):
            with open(path, encoding="utf-8") as file:
                theirs.connection.cursor().copy_expert(
                    rf"COPY {path.stem} FROM STDIN (FORMAT csv, HEADER, NULL '\N')", file)
        for name, query in STATEMENTS.items():
            with self.subTest(name):
                expected = theirs(query)
                self.assertTrue(expected and isinstance(expected, list), theirs.error)
                self.assertEqual(Counter(map(repr, ours(query))), Counter(map(repr, expected)))
                self.assertNotIn("DuckDB", str(ours(f"EXPLAIN {query}")))
