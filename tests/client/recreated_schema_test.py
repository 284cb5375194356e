"""A schema that a branch has dropped and made again is no conflict with what main has put into it."""

import itertools

from harness import CommandError
from merge_fixture import NO_GRACE, MergeCase


class RecreatedSchemaTest(MergeCase):
    FLAGS = ()

    def drop_on_branch(self, schema):
        self.diverge(f"CREATE TABLE {schema}.of_main AS FROM range(30)", f"DROP SCHEMA {schema} CASCADE",
                     f"CREATE SCHEMA {schema}; CREATE TABLE {schema}.old AS FROM range(20)")

    def sums(self, schema):
        names = self.on("m", "SELECT table_name FROM duckdb_tables() WHERE database_name = 'm'")
        return {name: self.on("m", f"SELECT sum(range)::INT FROM {schema}.{name}")[0][0] for name, in names}

    def test_merge_and_unmerge(self):
        for schema, restores, way in itertools.product(("s", '"s 1"'), (False, True), ("merge", "squash", "update")):
            with self.subTest(schema=schema, restores=restores, way=way):
                self.drop_on_branch(schema)
                if restores:
                    self.varve("restore", f"{schema}.old", "--to=2", "--ref=b")
                else:
                    self.on("b", f"CREATE SCHEMA {schema}; DROP SCHEMA {schema}; CREATE SCHEMA {schema}")
                self.on("b", f"CREATE TABLE {schema}.new AS FROM range(40)")
                if way == "update":
                    self.varve("branch", "update", "b")
                self.duck.sql("DETACH b")
                self.varve("merge", "b", *["--squash"] * (way == "squash"))
                self.assertEqual(self.sums(schema), {"of_main": 435, "new": 780} | ({"old": 190} if restores else {}))
                self.varve("verify", "--files")
                self.varve("unmerge", "b")
                self.on("m", NO_GRACE + "CHECKPOINT")
                self.assertEqual(self.sums(schema), {"of_main": 435, "old": 190})

    def test_an_unmerge_brings_back_the_old_one_unless_the_new_one_is_in_use(self):
        for later in "", "CREATE TABLE s.later AS FROM range(3)":
            self.diverge("", "DROP SCHEMA s CASCADE; CREATE SCHEMA s; CREATE TABLE s.new AS FROM range(40)",
                         "CREATE SCHEMA s; CREATE TABLE s.old AS FROM range(20);"
                         "CALL set_option('parquet_compression', 'gzip', schema => 's')")
            self.duck.sql("DETACH b")
            self.varve("merge", "b")
            self.on("m", later)
            messages = self.server.run("unmerge", "b", lake=self.lake).stderr
            self.attach("m", self.lake)
            options = self.on("m", "SELECT value FROM options() WHERE scope_entry = 's'")
            self.assertEqual((self.sums("s"), options, "schema s stays" in messages),
                             ({"old": 190, "later": 3}, [], True) if later else ({"old": 190}, [("gzip",)], False))

    def test_two_rebuilds_with_an_equal_view_are_undone(self):
        build = "CREATE SCHEMA s; CREATE VIEW s.v AS SELECT 7; CREATE TABLE s.t AS FROM range({});"
        self.start(build.format(20) + "CALL set_option('parquet_compression', 'gzip', schema => 's')")
        for name, rows in ("b", 30), ("c", 40):
            self.branch(name)
            self.on("b", "DROP SCHEMA s CASCADE;" + build.format(rows))
            self.duck.sql("DETACH b")
            self.varve("merge", name)
        for name in "cbb":
            self.varve("unmerge", name)
        self.attach("m", self.lake)
        self.assertEqual(self.sums("s"), {"t": 190})
        self.assertEqual(self.on("m", "FROM s.v; SELECT value FROM options() WHERE scope_entry = 's'"),
                         [(7,), ("gzip",)])

    def test_a_drop_that_was_taken_back_beside_an_insert_of_main(self):
        for undo, flags in itertools.product((("undrop", "s.t"), ("restore", "--all", "--to=2")), ([], ["--squash"])):
            self.diverge("INSERT INTO s.t VALUES (1000)", "DROP SCHEMA s CASCADE; CREATE SCHEMA s",
                         "CREATE SCHEMA s; CREATE TABLE s.t AS FROM range(20)")
            self.duck.sql("DETACH b")
            self.varve(*undo, "--ref=b")
            self.varve("merge", "b", *flags)
            self.assertEqual(self.sums("s"), {"t": 1190})
            self.varve("verify", "--files")

    def test_the_report_names_an_undrop(self):
        self.drop_on_branch("s")
        self.varve("undrop", "s.old", "--ref=b")
        self.assertCountEqual(self.report("merge", "b")["s.old"]["branch"].split(", "), ["drop", "restore"])

    def test_a_part_of_a_rebuild_is_merged(self):
        build = "CREATE SCHEMA s; CREATE TABLE s.x AS FROM range({0}); CREATE TABLE s.y AS FROM range({0});"
        for flag in "--only=s.x", "--exclude=s.y":
            self.diverge("", "DROP SCHEMA s CASCADE;" + build.format(30), build.format(20))
            self.duck.sql("DETACH b")
            self.varve("merge", "b", flag)
            self.assertEqual(self.sums("s"), {"x": 435, "y": 190})
            self.varve("unmerge", "b")
            self.assertEqual(self.sums("s"), {"x": 190, "y": 190})
            self.varve("verify", "--files")

    def test_a_relative_brings_the_rest_of_a_rebuild(self):
        build = "CREATE SCHEMA s; CREATE TABLE s.x AS FROM range({0}); CREATE TABLE s.y AS FROM range({0});"
        self.diverge("", "DROP SCHEMA s CASCADE;" + build.format(30), build.format(20))
        self.duck.sql("DETACH b")
        self.varve("branch", "create", "c", "--from=b")
        self.varve("merge", "b", "--only=s.x")
        self.varve("merge", "c")
        self.assertEqual(self.sums("s"), {"x": 435, "y": 435})
        self.varve("verify", "--files")

    def test_a_rebuild_beside_a_drop_is_a_conflict(self):
        for on_main, on_branch in itertools.permutations(("DROP SCHEMA s", "DROP SCHEMA s; CREATE SCHEMA s")):
            self.diverge(on_main, on_branch, "CREATE SCHEMA s")
            self.assertRaisesRegex(CommandError, "schema s: .* has rebuilt it", self.varve, "merge", "b")

    def test_one_that_is_dropped_again_is_a_conflict(self):
        self.drop_on_branch("s")
        self.on("b", "CREATE SCHEMA s; DROP SCHEMA s")
        self.assertRaisesRegex(CommandError, "main has put an object", self.varve, "merge", "b")
