"""Imports of DuckDB files: of DuckDB 2.0, and with the lake in another schema than main."""

import unittest

from duckdb_script import LIBRARIES, run_in_duckdb
from fixture import LakeTest, varve


class DuckDbFile(LakeTest):
    def contents(self, catalog):
        self.must("export", f"--catalog={catalog}", "--history", f"--to=csv:{catalog}.csv")
        return {file.name: file.read_text() for file in catalog.with_suffix(".csv").glob("*.csv")}

    def test_a_file_of_duckdb_2_with_lakes_in_other_schemas(self):
        old, new = self.folder / "old.db", self.folder / "new.db"
        self.must("export", f"--catalog={self.sample}", "--history", f"--to=duckdb:{old}")
        self.must("import", "--keep-anomalies", f"--from=duckdb:{old}", f"--catalog={self.folder}/expected")
        expected = self.contents(self.folder / "expected")

        def in_duckdb_2(script):
            attach = f"ATTACH '{old}' AS o (READ_ONLY); ATTACH '{new}' AS n (STORAGE_VERSION 'latest');"
            run_in_duckdb("libduckdb-2.so", f"{attach} {script}; DETACH n")

        def refusal(suffix, **environment):
            done = varve("import", f"--from=duckdb:{new}{suffix}", f"--catalog={self.folder}/no",
                         environment=environment)
            self.assertNotEqual(done.returncode, 0)
            return done.stderr

        tables = [name.removesuffix(".csv") for name in expected] + ["varve_declared_types"]
        in_duckdb_2("""CREATE SCHEMA n."it's";"""
                    + ";".join(f"""CREATE TABLE n."it's".{table} AS FROM o.{table}""" for table in tables))
        self.must("import", "--keep-anomalies", f"--from=duckdb:{new}", f"--catalog={self.folder}/found")
        self.assertEqual(self.contents(self.folder / "found"), expected)
        self.assertIn("set VARVE_DUCKDB_LIBRARY", refusal("", VARVE_DUCKDB_LIBRARY=str(LIBRARIES / "libduckdb.so")))

        in_duckdb_2("CREATE SCHEMA n.b; CREATE TABLE n.b.ducklake_metadata (key VARCHAR, value VARCHAR)")
        self.assertIn("has several lakes; name one with duckdb:FILE?schema=NAME, of: b, it's", refusal(""))
        self.assertIn("has no lake in schema c", refusal("?schema=c"))
        self.must("import", "--keep-anomalies", f"--from=duckdb:{new}?schema=it's", f"--catalog={self.folder}/named")


if __name__ == "__main__":
    unittest.main()
