"""Serves the lakes of model_lake.py."""

import json
import tempfile
from pathlib import Path

from fixture import LakeTest, varve
from model_lake import Client, Storage


def rows_of(*values, column=1):
    return [{1: 0, column: value} for value in values]


def without_reading(words):
    """The model's files are no Parquet, so an undo must go by metadata."""
    return [*words, *["--metadata-only"] * (words[0] in ("restore", "undrop"))]


class ModelLakeTest(LakeTest):
    ducklake_version = "1.0"  # which DuckDB 1.5 can attach

    @classmethod
    def setUpClass(cls):
        pass  # no sample lake

    def start(self, *flags):
        """Serves a new lake with the empty table t, and returns a client of main."""
        folder = Path(tempfile.mkdtemp(dir=self.folder))
        self.catalog = f"--catalog={folder}/catalog"
        self.storage = Storage(folder / "main/t")
        self.storage.directory.mkdir(parents=True)
        self.must("init", self.catalog, f"--data-path={folder}/", f"--ducklake-version={self.ducklake_version}")
        self.server = self.serve(self.catalog, *flags)
        client = self.attach("lake")
        client.create()
        return client

    def attach(self, database):
        return Client(self.enterContext(self.server.cursor(lake=database)), self.storage)

    def run_command(self, *words):
        return self.must(*without_reading(words), self.catalog)

    def errors(self):
        findings = map(json.loads, varve("verify", "--format=json", self.catalog).stdout.splitlines())
        return {finding["rule"] for finding in findings if finding["severity"] == "error"}

    def assert_true_answers(self, client):
        self.assertEqual(list(client.wrong_answers()), [])
        self.assertEqual(self.errors(), set())
