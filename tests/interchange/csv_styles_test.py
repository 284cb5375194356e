"""CSV files with spaces after their commas, or with quotes around every field."""

import csv
import shutil

from tests.admin.fixture import ROOT, LakeTest, varve

SAMPLE = ROOT / "golden/data/ducklake-small"


def quoted(field):
    return '"' + field.replace('"', '""') + '"'


def plain(field):
    return quoted(field) if field != field.strip() or set(field) & set('",\r\n') else field


def unless_number(field):
    return field if field.isdigit() else quoted(field)


class CsvStyles(LakeTest):
    def setUp(self):
        super().setUp()
        self.csv = shutil.copytree(SAMPLE, self.folder / "csv")

    def attempt(self):
        shutil.rmtree(self.folder / "imported", ignore_errors=True)
        return varve("import", f"--from=csv:{self.csv}", f"--catalog={self.folder}/imported", "--keep-anomalies")

    def contents(self, catalog):
        target = self.folder / "exported"
        shutil.rmtree(target, ignore_errors=True)
        self.must("export", f"--catalog={catalog}", "--history", f"--to=csv:{target}")
        return {file.name: file.read_bytes() for file in target.iterdir()}

    def assert_refused(self, cause):
        done = self.attempt()
        self.assertEqual(done.returncode, 5, done)
        self.assertIn(cause, done.stderr)

    def exported(self, table):
        done = self.attempt()
        self.assertEqual(done.returncode, 0, done)
        return self.contents(self.folder / "imported")[f"{table}.csv"].decode().splitlines()[1:]

    def save_tags(self, *rows, header="object_id, begin_snapshot, end_snapshot, key, value"):
        (self.csv / "ducklake_tag.csv").write_text("\n".join([header, *rows]) + "\n")

    def test_every_style_gives_the_same_catalog(self):
        expected = self.contents(self.sample)
        # The delimiter and the form of a field: in the header, then in the rows.
        styles = [(", ", plain, ", ", plain), (",", plain, ", ", plain), (", ", plain, ",", plain),
                  (",", quoted, ",", quoted), (",", plain, ",", quoted), ("; ", quoted, "; ", quoted),
                  (",", quoted, ",", unless_number)]
        for style in styles:
            with self.subTest(style):
                for source in SAMPLE.glob("*.csv"):
                    with open(source, newline="") as file:
                        header, *rows = csv.reader(file)
                    lines = [style[0].join(map(style[1], header)), *(style[2].join(map(style[3], r)) for r in rows)]
                    (self.csv / source.name).write_bytes("\n".join(lines).encode() + b"\n")
                done = self.attempt()
                self.assertEqual(done.returncode, 0, done)
                self.assertEqual("is read as NULL" in done.stderr, style[3] is not plain)
                self.assertEqual(self.contents(self.folder / "imported"), expected)

    def test_spaces_that_belong_to_a_value_stay(self):
        self.save_tags(r'1, 1, \N, a, " b "', r"1, 1, \N, c,")
        self.assertEqual(self.exported("ducklake_tag"), [r"1,1,\N,a, b ", r"1,1,\N,c,"])
        self.save_tags(r"1,1,\N, a, \N", header="object_id,begin_snapshot,end_snapshot,key,value")
        self.assertEqual(self.exported("ducklake_tag"), [r"1,1,\N, a, \N"])

    def test_a_quoted_field_needs_no_space(self):
        self.save_tags(r'1, 1, \N,"a,b", c', r'1, 1, \N, d," e"')
        self.assertEqual(self.exported("ducklake_tag"), [r'1,1,\N,"a,b",c', r"1,1,\N,d, e"])

    def test_spaces_that_may_belong_to_a_value_are_refused(self):
        self.save_tags(r"1, 1, \N, a, b", r"1,1,\N,c, d")
        self.assert_refused("line 2 has a space after a delimiter and line 3 lacks one")
        for value in " b", "b ":
            self.save_tags(rf"1, 1, \N, a, {value}")
            self.assert_refused("line 2: a field has more spaces around it")

    def test_a_quoted_null_is_text_beside_an_unquoted_one(self):
        self.save_tags(r'"1","1",\N,"a","\N"', header='"object_id","begin_snapshot","end_snapshot","key","value"')
        self.assertEqual(self.exported("ducklake_tag"), [r'1,1,\N,a,"\N"'])

    def test_a_quoted_null_among_inlined_strings_is_refused(self):
        with open(self.csv / "ducklake_column.csv", "a") as file:
            file.write(r"1,1,\N,900,1,note,varchar,\N,\N,t,\N,literal,duckdb" "\n")
        (self.csv / "ducklake_inlined_data_900_1.csv").write_text(
            '"row_id","begin_snapshot","end_snapshot","note"\n' r'"0","1","\N","\N"')
        self.assert_refused(r'line 2, column note: "\N" may be NULL or text')

    def test_a_quoted_empty_string_is_refused_where_it_could_be_null(self):
        copies = [f"COPY {file.stem} FROM '{file.name}' (NULLSTR '\\N');" for file in SAMPLE.glob("*.csv")
                  if file.stem != "ducklake_tag"]
        (self.csv / "load.sql").write_text("".join(copies) + "COPY ducklake_tag FROM 'ducklake_tag.csv';")
        self.save_tags('"1","1","","a",""', header='"object_id","begin_snapshot","end_snapshot","key","value"')
        self.assert_refused('line 2, column value: "" may be NULL or text')
