"""A lake that release 0.4 had folded, branched and served as Iceberg, and was dropping a table of when it was killed.

The reference is what DuckDB read from that release (make_maintained_sample.sh). $DUCKDB names a DuckDB shell.
"""

import json
import os
import socket
import unittest
import urllib.request

from tests.compat.samples import SampleTest, csv_rows


class MaintainedTest(SampleTest):
    release = "a90f1a0"
    archive = "maintained.tar.zst"

    def duckdb(self, conninfo, statements, ref="main"):
        attach = ("SET autoinstall_known_extensions = false;"
                  f"ATTACH 'ducklake:postgres:{conninfo} dbname=lake@{ref}' AS lake; USE lake")
        return self.execute(os.environ["DUCKDB"], "-bail", "-csv", "-c", f"{attach}; {statements}").stdout

    def assert_rows(self, conninfo):
        for name, ref, at in ("main", "main", ""), ("load", "load", ""), ("early", "early", ""), (
                "past", "main", "AT (VERSION => 7)"):
            self.assertEqual(self.duckdb(conninfo, f"SELECT rowid, * FROM events {at} ORDER BY id", ref),
                             (self.folder / f"{name}.csv").read_text(), name)
        self.varve("verify", "--files")

    def test_every_ref_has_its_rows(self):
        with self.serve() as conninfo:
            self.assert_rows(conninfo)

    def test_the_drop_is_finished_and_can_be_undone(self):
        with self.serve() as conninfo:
            self.assertEqual(self.duckdb(conninfo, "SHOW TABLES"), "name\nevents\n")
            self.varve("undrop", "dropped")
            self.assertEqual(self.duckdb(conninfo, "SELECT sum(range) AS s FROM dropped"), "s\n780\n")
            self.assert_rows(conninfo)

    def test_it_is_folded_again_and_merged(self):
        with self.serve("--maintain") as conninfo:
            jobs = csv_rows(self.varve("maintenance", "apply", "--format=csv").stdout)
            self.assertIn(("fold", "done"), [(job["action"], job["outcome"]) for job in jobs])
            self.assert_rows(conninfo)
            self.varve("merge", "load")
            self.assertEqual(self.duckdb(conninfo, "SELECT rowid, * FROM events ORDER BY id"),
                             (self.folder / "load.csv").read_text())

    def test_iceberg_keeps_its_files_and_snapshot_ids(self):
        stored = json.loads((self.folder / "iceberg.json").read_text())["metadata"]
        derived = {file: file.read_bytes() for file in self.folder.glob("data/main/events/_iceberg/*")}
        self.assertEqual({file.suffix for file in derived}, {".avro", ".json", ".rows", ".deletes"})
        with socket.create_server(("127.0.0.1", 0)) as probe:
            address = f"127.0.0.1:{probe.getsockname()[1]}"

        def get(path):
            with urllib.request.urlopen(f"http://{address}/v1/{path}") as answer:
                return json.load(answer)

        with self.serve(f"--iceberg={address}"):
            prefix = get("config?warehouse=lake")["overrides"]["prefix"]
            loaded = get(f"{prefix}/namespaces/main/tables/events")["metadata"]
        for key in "table-uuid", "current-snapshot-id", "last-sequence-number":
            self.assertEqual(loaded[key], stored[key], key)

        def describe(metadata):
            schemas = {schema["schema-id"]: schema for schema in metadata["schemas"]}
            return {one["snapshot-id"]: (one["sequence-number"], one["timestamp-ms"], schemas[one["schema-id"]],
                                         int(one["summary"]["total-records"])
                                         - int(one["summary"]["total-position-deletes"]))
                    for one in metadata["snapshots"]}

        self.assertEqual({id: describe(loaded).get(id) for id in describe(stored)}, describe(stored))
        for file, contents in derived.items():
            if file.exists():  # the lease of the sample ends, and a sweep may then take what no load names
                self.assertEqual(file.read_bytes(), contents, file.name)


if __name__ == "__main__":
    unittest.main()
