"""Engines on the Iceberg catalog of a harness.Server. Each runs queries in which {} stands for a table of main."""

import contextlib
import json
import os
import subprocess
import time
import urllib.request

from harness import TIMEOUT_SECONDS, free_port, iceberg

CREDENTIAL = "client:pw"


def write_properties(path, properties):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text("".join(f"{key}={value}\n" for key, value in properties.items()))


class Trino:
    HOME = iceberg.THIRD_PARTY / "trino/opt/trino-server"

    def __init__(self, server, table):
        """Waits until it can read the table: it answers other queries before it has a worker."""
        folder, port = server.folder / "trino", free_port()
        self.url = f"http://127.0.0.1:{port}"
        catalog = {"connector.name": "iceberg", "iceberg.catalog.type": "rest",
                   "iceberg.rest-catalog.uri": iceberg.catalog_uri(server), "iceberg.rest-catalog.warehouse": "lake",
                   "iceberg.rest-catalog.security": "OAUTH2", "iceberg.rest-catalog.oauth2.credential": CREDENTIAL}
        if hasattr(server, "bucket"):
            catalog |= {"hive.s3.endpoint": f"http://{server.address}", "hive.s3.path-style-access": "true",
                        "hive.s3.aws-access-key": "testkey", "hive.s3.aws-secret-key": "testsecret"}
        write_properties(folder / "catalogs/lake.properties", catalog)
        write_properties(folder / "config", {
            "node.environment": "test", "node.bind-ip": "127.0.0.1", "node.internal-address": "127.0.0.1",
            "http-server.http.port": port, "discovery.uri": self.url, "catalog.config-dir": "catalogs",
            "plugin.dir": "plugins"})
        (folder / "plugins").mkdir()
        (folder / "plugins/iceberg").symlink_to(self.HOME / "plugin/iceberg")
        with open(folder / "log", "w") as log:
            self.process = subprocess.Popen(
                ["java", "-Xmx1g", "-XX:TieredStopAtLevel=1", "-Dconfig=config", "-cp", f"{self.HOME}/lib/*",
                 "io.trino.server.TrinoServer"], cwd=folder, stdout=log, stderr=log)
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while self.process.poll() is None and time.monotonic() < deadline:
            time.sleep(1)
            with contextlib.suppress(OSError, iceberg.ReaderError):
                self.query("SELECT * FROM {}", table)
                return
        self.close()
        raise RuntimeError(f"Trino did not start: {(folder / 'log').read_text()[-3000:]}")

    def sql(self, query):
        rows, request = [], urllib.request.Request(f"{self.url}/v1/statement", query.encode(), {"X-Trino-User": "test"})
        while request:
            with urllib.request.urlopen(request) as response:
                answer = json.load(response)
            if "error" in answer:
                raise iceberg.ReaderError(answer["error"]["message"])
            rows += answer.get("data", [])
            request = answer.get("nextUri")
        return rows

    def query(self, query, table):
        return self.sql(query.format(f"lake.main.{table}"))

    def close(self):
        with self.process:
            self.process.kill()


class ClickHouse(iceberg.ReaderProcess):
    def __init__(self, server):
        super().__init__("node", iceberg.HERE / "clickhouse_process.js", cwd=server.folder, env=os.environ | {
            "NODE_PATH": str(iceberg.THIRD_PARTY / "chdb/node_modules"), "TMPDIR": str(server.folder)})
        keys = storage = ""
        if hasattr(server, "bucket"):
            keys = ", 'testkey', 'testsecret'"
            storage = f", storage_endpoint = 'http://{server.address}/bucket'"
        self.sql("SET allow_database_iceberg = 1, output_format_json_quote_64bit_integers = 0")
        self.sql(f"CREATE DATABASE lake ENGINE = DataLakeCatalog('{iceberg.catalog_uri(server)}/v1'{keys}) SETTINGS "
                 f"catalog_type = 'rest', warehouse = 'lake', vended_credentials = false, "
                 f"catalog_credential = '{CREDENTIAL}'{storage}")

    def query(self, query, table):
        return self.sql(query.format(f"lake.`main.{table}`"))


class Polars:
    def __init__(self, server):
        python = iceberg.THIRD_PARTY / "polars/bin/python"
        self.reader = iceberg.pyiceberg(server, python=python, credential=CREDENTIAL)

    def query(self, query, table):
        self.reader.load("main", table)
        return self.reader.query_with_polars(query.format("t"))
