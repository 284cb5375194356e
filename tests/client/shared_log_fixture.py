"""Servers on one shared log, and a lake with changes that count as large."""

import os
import subprocess
import tempfile
import unittest

from harness import DuckDb, free_port, program, program_for, varve


class SharedLogTest(unittest.TestCase):
    """A test sets `folder` and `duck`."""

    def serve(self, name, *flags, failpoint=None, binary=None):
        port = free_port()
        environment = os.environ | ({"VARVE_FAILPOINT": failpoint} if failpoint else {})
        process = self.enterContext(subprocess.Popen(
            [binary or program_for(program("VARVE"), environment), "serve", f"--catalog={self.folder}/{name}",
             f"--listen=127.0.0.1:{port}", f"--store=file:{self.folder}/store", "--log-level=error", *flags],
            stdout=subprocess.PIPE, text=True, env=environment))
        self.addCleanup(process.kill)
        self.assertIn("ready", process.stdout.readline())
        process.port, process.flag = port, f"--server=127.0.0.1:{port}"
        return process

    def on(self, server, ref, statements):
        try:
            return self.duck.sql(f"ATTACH 'ducklake:postgres:host=127.0.0.1 port={server.port} dbname=lake@{ref}' "
                                 f"AS lake (DATA_PATH '{self.folder}/data/');\n{statements}")
        finally:
            self.duck.sql("DETACH DATABASE IF EXISTS lake")


class LargeChangeTest(SharedLogTest):
    DROP = "DROP TABLE lake.files"
    FLUSH = "CALL ducklake_flush_inlined_data('lake')"
    EXPIRE = "CALL ducklake_expire_snapshots('lake', older_than => now())"
    CLEAN_UP = "CALL ducklake_cleanup_old_files('lake', cleanup_all => true)"
    FILES, INLINED_ROWS = 1_100, 32_000
    FULL = "AT (VERSION => 5)"

    def setUp(self):
        self.folder = self.enterContext(tempfile.TemporaryDirectory())
        self.duck = DuckDb()
        self.addCleanup(self.duck.close)

    def fill(self, server):
        self.on(server, "main", f"""
            CREATE TABLE lake.files (i BIGINT, v BIGINT); ALTER TABLE lake.files SET PARTITIONED BY (i);
            INSERT INTO lake.files SELECT range, range FROM range({self.FILES});
            CREATE TABLE lake.inlined (i BIGINT);
            CALL lake.set_option('data_inlining_row_limit', {self.INLINED_ROWS}, table_name => 'inlined');
            INSERT INTO lake.inlined FROM range({self.INLINED_ROWS})""")

    def compact(self, server):
        varve("flush", server.flag)
        varve("compact", "--full", server.flag)

    def assert_rows(self, server, source, count):
        questions = f"SELECT count(*), min(i), max(i) FROM lake.{source}; SELECT i FROM lake.{source} WHERE i = 77"
        self.assertEqual(self.on(server, "main", questions), [(count, 0, count - 1), (77,)])

    def count(self, server, rows):
        query = f"FROM postgres_query('__ducklake_metadata_lake', 'SELECT count(*) FROM ducklake_{rows}')"
        return self.on(server, "main", query)[0][0]
