"""Lakes that DuckDB 2.0.1 wrote through release 0.5, with an owner record and an Iceberg history.

The references are what that DuckDB read and what that release exported (make_served_sample.sh). $DUCKDB names a DuckDB
shell.
"""

import json
import os
import socket
import unittest
import urllib.request

from tests.compat.samples import SampleTest, csv_rows

NEXT_EVENT = """
    INSERT INTO ducklake_snapshot SELECT snapshot_id + 1, snapshot_time + interval '1 second', schema_version,
        next_catalog_id, next_file_id FROM ducklake_snapshot ORDER BY snapshot_id DESC LIMIT 1;
    INSERT INTO ducklake_inlined_data_1_2 SELECT 42, max(snapshot_id), NULL, 1002, NULL, NULL FROM ducklake_snapshot;
    UPDATE ducklake_table_stats SET record_count = record_count + 1, next_row_id = 43 WHERE table_id = 1;
    INSERT INTO ducklake_snapshot_changes SELECT max(snapshot_id), 'inlined_insert:1' FROM ducklake_snapshot"""


class EveryVersion:
    """Tests for a SampleTest of each DuckLake version."""

    release = "fd83096"
    # For each inlined table that release 0.5 damaged, this has the column and the text that DuckDB had sent.
    sent_structs = {"ducklake_inlined_data_6_7": ("file", r"{'raw': '\\x00\\xFF'}")}

    def test_every_row_of_the_catalog_is_served(self):
        references = sorted((self.folder / "catalog.export").glob("ducklake_*.csv"))
        self.assertGreater(len(references), 30)
        with self.serve() as conninfo:
            for reference in references:
                served = self.psql(conninfo, rf"COPY {reference.stem} TO STDOUT (FORMAT csv, HEADER, NULL '\N')")
                self.assertCountEqual(served.stdout.splitlines(), reference.read_text().splitlines(), reference.stem)

    def test_heal_restores_the_structs_that_were_made_unreadable(self):
        found = csv_rows(self.varve("verify", "--format=csv", check=False).stdout)
        errors = [(row["rule"], row["relation"]) for row in found if row["severity"] == "error"]
        self.assertCountEqual(errors, [("nested-value-unreadable", relation) for relation in self.sent_structs])
        self.varve("heal")
        self.varve("verify")
        with self.serve() as conninfo:
            for relation, (column, text) in self.sent_structs.items():
                self.assertEqual(self.psql(conninfo, f"SELECT {column} FROM {relation}").stdout, text + "\n")
            # This one was changed too, but it is readable, and a user may have meant two backslashes.
            self.assertEqual(self.psql(conninfo, "SELECT file FROM ducklake_inlined_data_5_6").stdout,
                             r"{'path': 'C:\\\\dir'}" + "\n")

    def test_the_iceberg_history_goes_on(self):
        stored = json.loads((self.folder / "iceberg.json").read_text())["metadata"]
        with socket.create_server(("127.0.0.1", 0)) as probe:
            address = f"127.0.0.1:{probe.getsockname()[1]}"

        def get(path):
            with urllib.request.urlopen(f"http://{address}/v1/{path}") as answer:
                return json.load(answer)

        with self.serve(f"--iceberg={address}") as conninfo:
            table = get("config?warehouse=lake")["overrides"]["prefix"] + "/namespaces/main/tables/events"
            self.assertEqual(get(table)["metadata"]["snapshots"], stored["snapshots"])
            self.psql(conninfo, NEXT_EVENT)
            *earlier, added = get(table)["metadata"]["snapshots"]
        self.assertEqual(earlier, stored["snapshots"])
        self.assertEqual(added["parent-snapshot-id"], stored["current-snapshot-id"])

    def test_the_owner_record_binds_a_copy_until_it_adopts_the_lake(self):
        record = self.folder / "data/_varve_owner"
        (owner,) = json.loads(record.read_text())
        # The unpacked catalog is a copy of the one that wrote the record.
        diagnosis = self.varve("doctor", check=False).stdout
        self.assertIn(f"has not adopted the lake's files from {owner['home']}", diagnosis)
        self.varve("adopt")
        self.assertNotIn("has not adopted", self.varve("doctor", check=False).stdout)
        (heir,) = json.loads(record.read_text())
        self.assertEqual((heir["lake"], heir["home"]), (owner["lake"], str(self.folder / "catalog")))


class Version10Test(EveryVersion, SampleTest):
    archive = "served-1.0.tar.zst"

    def test_duckdb_reads_the_same_values(self):
        with self.serve() as conninfo:
            for table in "events", "scalars", "nested", "variants", "changed":
                read = self.execute(os.environ["DUCKDB"], "-bail", "-csv", "-c", f"""
                    SET autoinstall_known_extensions = false; SET TimeZone = 'UTC';
                    ATTACH 'ducklake:postgres:{conninfo}' AS lake;
                    SELECT COLUMNS(*)::VARCHAR FROM lake.{table} ORDER BY id""")
                self.assertEqual(read.stdout, (self.folder / f"{table}.csv").read_text(), table)


class Version11Test(EveryVersion, SampleTest):
    archive = "served-1.1.tar.zst"
    sent_structs = EveryVersion.sent_structs | {
        "ducklake_inlined_data_7_8": ("wrapped", r"{'v': '\\x01\\x00\\x00\\x14*\\x00\\x00\\x00'}")}


if __name__ == "__main__":
    unittest.main()
