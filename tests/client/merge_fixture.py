"""Compares a merged lake with one that ran main's statements first and then the branch's."""

import csv
import itertools
import shutil
import unittest

from harness import CommandError, DuckDb, Server

FLUSH = "CALL ducklake_flush_inlined_data(current_catalog());"
COMPACT = "CALL ducklake_merge_adjacent_files(current_catalog());"
EXPIRE = "CALL ducklake_expire_snapshots(current_catalog(), older_than => '9999-01-01 00:00:00+00');"
NO_GRACE = "CALL set_option('expire_older_than', '0 seconds'); CALL set_option('delete_older_than', '0 seconds');"


def insert(table, first, count):
    """Up to ten rows are inlined."""
    return f"INSERT INTO {table}(i, s) SELECT range, 'v' || range FROM range({first}, {first + count});"


BASE = ("CREATE TABLE t(i INT, s TEXT); CREATE TABLE u(i INT, s TEXT);" + insert("t", 0, 200) + insert("t", 200, 3)
        + "DELETE FROM t WHERE i < 20;" + insert("u", 0, 100))


class MergeCase(unittest.TestCase):
    """One server and one shell serve all tests. The shell has the catalogs `m` (main), `b` and `serial`."""

    FLAGS = ()

    @classmethod
    def setUpClass(cls):
        cls.server = cls.enterClassContext(Server(*cls.FLAGS))
        cls.duck = DuckDb()
        cls.addClassCleanup(cls.duck.close)
        cls.numbers = itertools.count()

    def attach(self, alias, lake, *options):
        listed = ", ".join([f"DATA_PATH '{self.server.data_path(lake)}/'", *options])
        self.duck.sql(f"DETACH DATABASE IF EXISTS {alias};"
                      f"ATTACH 'ducklake:postgres:{self.server.conninfo(lake)}' AS {alias} ({listed})")

    def on(self, alias, statements):
        """Leaves the catalog again: DuckDB cannot leave a branch that is gone."""
        return self.duck.sql(f"USE {alias}; {statements};\nUSE memory")

    def varve(self, *arguments):
        return self.server.varve(*arguments, lake=self.lake)

    def report(self, *arguments):
        """The rows of a command, by object."""
        rows = csv.DictReader(self.varve(*arguments, "--format=csv").replace("\\N", "").splitlines())
        return {row["object"]: row for row in rows}

    def start(self, base=BASE, *options):
        """A new lake as `m`."""
        self.duck.sql("DETACH DATABASE IF EXISTS b")
        self.lake = f"lake{next(self.numbers)}"
        self.attach("m", self.lake, *options)
        self.on("m", base)

    def branch(self, name="b", *flags):
        self.varve("branch", "create", name, *flags)
        self.attach("b", f"{self.lake}@{name}")

    def diverge(self, on_main, on_branch, base=BASE):
        self.start(base)
        self.fork = self.head("m")
        self.branch()
        self.on("b", on_branch)
        self.on("m", on_main)

    def added_file(self, query):
        """The path of a new Parquet file. The serial lake gets a copy, because each lake's clean-up deletes it."""
        stem = self.server.folder / f"added{next(self.numbers)}"
        self.duck.sql(f"COPY ({query}) TO '{stem}.m.parquet'")
        shutil.copy(f"{stem}.m.parquet", f"{stem}.serial.parquet")
        return f"{stem}.m.parquet"

    def head(self, alias):
        return self.on(alias, "SELECT max(snapshot_id) FROM snapshots()")[0][0]

    def tables(self, alias, version):
        return self.duck.sql(f"""FROM postgres_query('__ducklake_metadata_{alias}', '
            SELECT DISTINCT schema_name, table_name, t.begin_snapshot, t.end_snapshot
            FROM ducklake_table t JOIN ducklake_schema USING (schema_id)
            WHERE t.end_snapshot IS NULL OR t.end_snapshot > {version}') ORDER BY ALL""")

    def questions(self, alias, first):
        """Queries on the present, and on the history from snapshot `first` on."""
        last = self.head(alias)
        present = ["SELECT schema_name, table_name, comment FROM duckdb_tables() "
                   "WHERE database_name = current_catalog() ORDER BY ALL",
                   "SELECT view_name, comment FROM duckdb_views() WHERE database_name = current_catalog() ORDER BY ALL"]
        past = []
        for schema, name, begin, end in self.tables(alias, first):
            table = f"{schema}.{name}"
            if end is None:
                present += [f"SELECT rowid, snapshot_id, * FROM {table} ORDER BY 1, 2",
                            f"SELECT count(*) FROM {table} WHERE i >= 1000"]
            versions = range(max(first, begin), end or last + 1)
            past += [f"SELECT rowid, * FROM {table} AT (VERSION => {v}) ORDER BY 1" for v in versions]
            changed = [v for v in versions if v > first]
            if changed:
                past.append(f"FROM ducklake_table_changes(current_catalog(), '{schema}', '{name}', {changed[0]}, "
                            f"{changed[-1]}) ORDER BY 1, 2, 3")
        return present, past

    def assert_same_answers(self, queries):
        for query in queries:
            self.assertEqual(self.on("m", query), self.on("serial", query), query)

    def assert_serial(self, statements, first):
        """`m` reads as a lake that ran the statements, also after more writes and maintenance."""
        self.duck.sql("DETACH b")
        self.attach("serial", self.lake + "serial")
        self.on("serial", statements.replace(".m.parquet", ".serial.parquet"))
        self.assertEqual(self.head("m"), self.head("serial"))
        self.assertEqual(self.tables("m", first), self.tables("serial", first))
        present, past = self.questions("serial", first)
        self.assert_same_answers(present + past)
        self.varve("verify", "--files")
        live = [f"{schema}.{name}" for schema, name, _, end in self.tables("serial", first) if end is None]
        more = "".join(f"INSERT INTO {table}(i) FROM range(9000, 9020); DELETE FROM {table} WHERE i % 4 = 1;"
                       for table in live)
        for alias in "m", "serial":
            self.on(alias, more + NO_GRACE + "CHECKPOINT")
        self.assert_same_answers(query.replace("snapshot_id, *", "*") for query in present)
        self.varve("verify", "--files")
        shutil.rmtree(self.server.data_path(self.lake + "serial"), ignore_errors=True)

    def assert_merges(self, on_main, on_branch, base=BASE):
        self.diverge(on_main, on_branch, base)
        first = self.head("m") if EXPIRE in on_main else self.fork
        self.varve("merge", "b")
        self.assert_serial(base + on_main + on_branch, first)

    def state(self):
        """What a refused merge must leave as it is."""
        present = {alias: self.questions(alias, self.head(alias))[0] for alias in ("m", "b")}
        return ([(self.head(alias), [self.on(alias, query) for query in present[alias]]) for alias in present],
                self.server.files(self.lake))

    def assert_refused(self, pattern, *flags):
        before = self.state()
        with self.assertRaisesRegex(CommandError, pattern):
            self.varve("merge", "b", *flags)
        self.assertEqual(self.state(), before)

    def assert_conflict(self, on_main, on_branch, pattern, base=BASE):
        """Also after main has expired the fork."""
        self.diverge(on_main, on_branch, base)
        self.assert_refused(pattern)
        self.on("m", "CREATE TABLE later(i INT);" + EXPIRE)
        self.assertEqual(self.on("m", "SELECT count(*) FROM snapshots()"), [(1,)])
        with self.assertRaisesRegex(CommandError, pattern):
            self.varve("merge", "b")
