"""Files, times, durations, paths and names in the forms that people and spreadsheets give them."""

import csv
import io
import json
import re
import shutil
import unittest

from fixture import LakeTest, varve


class SmallLakeTest(LakeTest):
    @classmethod
    def setUpClass(cls):
        """These tests make their own lake."""

    def setUp(self):
        super().setUp()
        self.must("init", f"--catalog={self.folder}/new", "--ducklake-version=1.0")
        self.csv = self.folder / "csv"
        self.must("export", f"--catalog={self.folder}/new", "--history", f"--to=csv:{self.csv}")
        self.catalog = f"--catalog={self.folder}/imported"

    def add(self, table, *rows):
        with open(self.csv / f"ducklake_{table}.csv", "a") as file:
            file.writelines(row + "\n" for row in rows)

    def add_snapshot(self, number, time="2060-01-01 00:00:00+00"):
        self.add("snapshot", f"{number},{time},{number},20,0")
        self.add("snapshot_changes", rf"{number},altered_table:1,\N,\N,\N")

    def add_table(self, number, name, begin=1, column="a"):
        self.add("table", rf"{number},00000000-0000-0000-0000-0000000{begin}{number:04},{begin},\N,0,{name},t/,t")
        self.add("column", rf"1,{begin},\N,{number},1,{column},int32,\N,\N,t,\N,literal,duckdb")

    def load(self, *flags):
        return self.must("import", f"--from=csv:{self.csv}", self.catalog, *flags)


class CsvForms(SmallLakeTest):
    def test_every_form_gives_the_same_catalog(self):
        self.add("metadata", r'note,"a;b, c",\N,\N')

        def saved(text, delimiter=",", end="\n", name=str, padding=()):
            header, *rows = csv.reader(io.StringIO(text))
            out = io.StringIO()
            csv.writer(out, delimiter=delimiter, lineterminator=end).writerows(
                [*row, *padding] for row in [map(name, header), *rows])
            return out.getvalue()

        forms = [lambda text: text,
                 lambda text: "\n" + text.replace("\n", "\n\n") + " \n,,,\n",
                 lambda text: "\ufeffsep=;\r\n" + saved(text, ";", "\r\n", str.upper, [""]),
                 lambda text: 'Export of the 5" lake, May\t\t\n\n' + saved(text, "\t", name=lambda n: f" {n.title()}")]
        exports = []
        for number, form in enumerate(forms):
            source = shutil.copytree(self.csv, self.folder / f"form{number}")
            for file in source.glob("*.csv"):
                file.write_bytes(form(file.read_text()).encode())
            self.must("import", f"--from=csv:{source}", f"--catalog={source}.varve")
            self.must("export", f"--catalog={source}.varve", "--history", f"--to=csv:{source}.out")
            exports.append({file.name: file.read_text() for file in self.folder.glob(f"form{number}.out/*")})
            self.assertEqual(exports[-1], exports[0], number)
        self.assertIn('"a;b, c"', exports[0]["ducklake_metadata.csv"])

    def test_what_is_ambiguous_is_named(self):
        file = self.csv / "ducklake_snapshot.csv"
        header, row = file.read_text().splitlines(keepends=True)
        for content, cause in (((row + header).encode(), "line 1 may be a title or a row"),
                               (row.encode(), "has no header line"),
                               ((header + row).encode("utf-16"), "is in UTF-16"),
                               (f"Title\n\n{header}x{row}".encode(), "line 4, column snapshot_id")):
            file.write_bytes(content)
            done = varve("import", f"--from=csv:{self.csv}", self.catalog)
            self.assertEqual(done.returncode, 5, done)
            self.assertIn(cause, done.stderr)


class InlinedCsvFiles(SmallLakeTest):
    INLINED = "ducklake_inlined_data_1_1"

    def setUp(self):
        super().setUp()
        (self.csv / "load.sql").unlink()
        self.add_snapshot(1)
        self.add_table(1, "p", column="qty")
        self.add("column", r"2,1,\N,1,2,price,int32,\N,\N,t,\N,literal,duckdb")
        self.add("schema_versions", "1,1,1")
        self.add("inlined_data_tables", f"1,{self.INLINED},1")
        self.declare(f"{self.INLINED} (row_id bigint, begin_snapshot bigint, end_snapshot bigint, qty int, price int)")
        self.save(self.INLINED, "row_id,begin_snapshot,end_snapshot,price,qty", r"0,1,\N,100,1")

    def declare(self, table):
        with open(self.csv / "schema.sql", "a") as file:
            file.write(f"CREATE TABLE {table};\n")

    def save(self, name, *lines):
        (self.csv / f"{name}.csv").write_text("\n".join(lines) + "\n")

    def attempt(self):
        return varve("import", f"--from=csv:{self.csv}", self.catalog)

    def assert_refused(self, cause):
        done = self.attempt()
        self.assertEqual(done.returncode, 5, done)
        self.assertIn(cause, done.stderr)

    def test_columns_get_their_declared_order(self):
        self.assertNotIn("out of order", self.attempt().stderr)
        self.assertEqual(self.must("sql", "-c", f"SELECT * FROM {self.INLINED}", "--format=csv", self.catalog).split(),
                         ["row_id,begin_snapshot,end_snapshot,qty,price", r"0,1,\N,1,100"])

    def test_another_order_without_a_schema_is_reported(self):
        (self.csv / "schema.sql").unlink()
        self.assertIn("warning: the catalog has", self.attempt().stderr)
        self.assertRegex(varve("verify", self.catalog).stdout, "has column .qty. out of order")

    def test_a_missing_column(self):
        self.save(self.INLINED, "row_id,begin_snapshot,end_snapshot,qty", r"0,1,\N,1")
        self.assert_refused("column price is missing")

    def test_a_missing_file(self):
        self.declare("ducklake_inlined_delete_1 (file_id bigint, row_id bigint, begin_snapshot bigint)")
        self.assert_refused("ducklake_inlined_delete_1.csv is missing")

    def test_a_file_that_was_saved_under_the_name_of_a_copy(self):
        (self.csv / "ducklake_delete_file.csv").rename(self.csv / "ducklake_delete_file (1).csv")
        self.assert_refused("looks like a copy of ducklake_delete_file.csv")


class Flags(SmallLakeTest):
    def test_a_second_script_is_refused_instead_of_replacing_the_first(self):
        for flag in "-c", "-f":
            done = varve("sql", flag, "SELECT 1", flag, "SELECT 2", f"--catalog={self.folder}/new")
            self.assertEqual((done.returncode, done.stdout), (2, ""))
            self.assertIn(f"{flag} is given twice", done.stderr)

    def test_times_and_durations_are_those_of_sql(self):
        for number in 1, 2:
            self.add_snapshot(number, f"2060-01-01 0{7 + number}:00:00+00")
            self.add_table(number, f"t{number}", begin=number)
        self.load("--keep-anomalies")
        for time, tables in {"2060-01-01 09:00:00 +0100": 1, "2060-01-01 9:00:00": 2, "tomorrow": 0,
                             "2060-01-01 09:59 Europe/Berlin": 1, "Jan 1 2060 4:00 am EST5": 2}.items():
            listed = self.must("ls", "tables", self.catalog, f"--at-time={time}", "--format=json")
            self.assertEqual(len(listed.splitlines()), tables, time)
        for duration in "6M", "30", "1d 30", "3 days ago", "101 years":
            self.assertEqual(varve("gc", "plan", self.catalog, f"--older-than={duration}").returncode, 2, duration)

        server = self.serve(self.catalog)
        hours = {"30 days": 720, "1y": 8766, "1d12h": 36, "1h1h": 2, "1.5 Weeks": 252, "P1MT1H": 721, "2:00:00": 2}
        for number, (duration, expected) in enumerate(hours.items()):
            self.must("pin", f"p{number}", f"--for={duration}", server.flag)
            self.assertEqual(server.sql("SELECT round(extract(epoch FROM expires - now()) / 3600)::int "
                                        f"FROM varve.pins WHERE name = 'p{number}'"), [(expected,)], duration)
        self.assertEqual(server.sql("SELECT interval '1d12h'::text"), [("1 day 12:00:00",)])

    def test_a_tilde_is_the_home_directory(self):
        home = self.folder / "home"
        home.mkdir()
        for words in (["init", "--catalog=~/a", "--data-path=~/data"], ["export", "--history", "--to=sqlite:~/b"],
                      ["import", "--from=sqlite:~/b", "--catalog", "~/c"], ["checkpoint", "create", "~/d"]):
            self.must(*words, environment={"HOME": str(home), "VARVE_CATALOG": "~/a"}, cwd=self.folder)
        self.assertLessEqual(set("abcd"), {path.name for path in home.iterdir()})
        self.assertFalse((self.folder / "~").exists())
        self.assertEqual(json.loads(self.must("ls", "schemas", f"--catalog={home}/c", "--format=json"))["path"],
                         f"{home}/data/main/")

    def test_init_says_which_duckdb_the_lake_needs(self):
        self.assertIn("needs DuckDB 2.0", varve("init", f"--catalog={self.folder}/a", "--ducklake-version=1.1").stderr)
        self.assertIn("needs DuckDB 1.5", varve("init", f"--catalog={self.folder}/b").stderr)


class Names(SmallLakeTest):
    def test_reports_escape_them_and_data_is_exact(self):
        self.add_snapshot(1)
        for number, name in enumerate(["=1+1", "@a", "-b", "<b>[x](y)|*_z", "a_b"], 1):
            self.add_table(number, name)
        self.load("--keep-anomalies")

        def names(column, *words):
            return {row[column] for row in csv.DictReader(io.StringIO(self.must(*words, self.catalog, "--format=csv")))}

        self.assertEqual(names("table", "ls", "tables"), {"'=1+1", "'@a", "'-b", "<b>[x](y)|*_z", "a_b"})
        for words in ["scan", "table"], ["get", "table", "1"], ["sql", "-c", "TABLE ducklake_table"]:
            self.assertIn("=1+1", names("table_name", *words))
        markdown = self.must("ls", "tables", self.catalog, "--format=markdown")
        self.assertIn(r"| &lt;b>\[x\](y)\|\*\_z |", markdown)
        self.assertIn("| a_b |", markdown)


class Healing(SmallLakeTest):
    def test_two_tables_of_one_id_are_left_alone_until_one_is_chosen(self):
        self.add_snapshot(1)
        self.add_snapshot(2)
        self.add_table(1, "older", column="a")
        self.add_table(1, "newer", begin=2, column="b")
        self.add_table(2, "other", column="c")
        self.add("column", r"1,2,\N,2,1,d,int64,\N,\N,t,\N,literal,duckdb")

        def ends():
            return self.history("column", "column_name", "end_snapshot")

        asked = self.load("--heal")
        self.assertIn("table:1=newer", asked)
        self.assertNotIn("column:1.1", asked)
        self.assertCountEqual(ends(), [("a", None), ("b", None), ("c", 2), ("d", None)])
        self.must("heal", "--choose=table:1=newer", self.catalog)
        self.assertCountEqual(ends(), [("a", 2), ("b", None), ("c", 2), ("d", None)])
        self.catalog += "2"
        self.load("--heal", "--choose=table:1=older")
        self.assertCountEqual(ends(), [("a", None), ("c", 2), ("d", None)])

    def history(self, relation, *columns):
        lines = self.must("scan", relation, "--history", "--format=json", self.catalog).splitlines()
        return [tuple(row[column] for column in columns) for row in map(json.loads, lines)]

    def test_two_schemas_of_one_id_are_not_imported_until_one_is_chosen(self):
        self.add_snapshot(1)
        self.add_snapshot(2)
        self.add("schema", r"5,00000000-0000-0000-0000-000000000052,2,\N,a_newer,z/,t",
                 r"5,00000000-0000-0000-0000-000000000051,1,\N,b_older,y/,t")
        for flags in (), ("--choose=schema:5=both",), ("--choose=schema:5=older,schema:6=older",):
            refused = varve("import", f"--from=csv:{self.csv}", self.catalog, "--heal", *flags)
            self.assertRegex(refused.stderr, "--choose=schema:5=newer|there is no question schema:6")
            self.assertFalse((self.folder / "imported").exists())
        for answer, kept in ("older", ("b_older", "y/", 1)), ("newer", ("a_newer", "z/", 1)):
            self.catalog = f"--catalog={self.folder}/{answer}"
            self.load("--heal", f"--choose=schema:5={answer}")
            self.assertEqual(self.history("schema", "schema_name", "path", "begin_snapshot")[1:], [kept])

    def test_two_rows_of_one_schema_are_merged(self):
        self.add_snapshot(1)
        self.add_snapshot(2)
        self.add("schema", *(rf"5,00000000-0000-0000-0000-000000000051,{begin},\N,s,s/,t" for begin in (2, 1)))
        self.load("--heal")
        self.assertEqual(self.history("schema", "schema_name", "begin_snapshot")[1:], [("s", 1)])

    def test_other_objects_of_one_id_are_left_alone_until_one_is_chosen(self):
        self.add_snapshot(1)
        self.add_snapshot(2)
        for table in range(1, 8):
            self.add_table(table, f"t{table}")
        self.add("column", r"1,2,\N,1,1,b,varchar,\N,\N,t,\N,literal,duckdb")
        for first, (begin, name) in enumerate(((1, "older"), (2, "newer"))):
            self.add("view", rf"10,00000000-0000-0000-0000-00000000010{begin},{begin},\N,0,{name},duckdb,SELECT 1,\N")
            self.add("macro", rf"0,11,{name},{begin},\N")
            self.add("macro_impl", f"11,0,duckdb,{begin},scalar")
            self.add("partition_info", rf"12,{2 + first},{begin},\N")
            self.add("partition_column", f"12,{2 + first},0,1,identity")
            self.add("sort_info", rf"13,{4 + first},{begin},\N")
            self.add("sort_expression", f"13,{4 + first},0,a,duckdb,ASC,NULLS_LAST")
            self.add("column_mapping", f"14,{6 + first},map_by_name")
            self.add("name_mapping", rf"14,0,{name},1,\N,f")
        questions = "column:1.1", "view:10", "macro:11", "partition_info:12", "sort_info:13", "column_mapping:14"
        self.assertCountEqual(re.findall(r"(\S+)=newer", self.load("--heal")), questions)
        self.assertEqual(self.history("column", "end_snapshot"), [(None,)] * 8)
        for relation in "view", "macro", "partition_info", "sort_info":
            self.assertEqual(self.history(relation, "end_snapshot"), [(None,)] * 2, relation)
        for relation in "macro_impl", "partition_column", "sort_expression", "column_mapping", "name_mapping":
            self.assertEqual(len(self.history(relation)), 2, relation)
        healed = self.must("heal", "--choose=" + ",".join(f"{name}=newer" for name in questions), self.catalog)
        self.assertIn("to decide: 0", healed)
        self.assertEqual(self.history("macro", "macro_name", "end_snapshot"), [("older", 2), ("newer", None)])
        self.assertEqual(self.history("column", "column_name", "end_snapshot")[:2], [("a", 2), ("b", None)])


if __name__ == "__main__":
    unittest.main()
