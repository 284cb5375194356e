"""Engines on the Iceberg catalog of a harness.Server. Each runs queries in which {} stands for a table of main."""

import contextlib
import json
import os
import re
import socket
import subprocess
import sys
import time
import urllib.request
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "client"))
from harness import TIMEOUT_SECONDS, DuckDb, free_port, iceberg  # noqa: E402

# Engines ignore endpoints, and send telemetry.
assert [name for _, name in socket.if_nameindex()] == ["lo"], "run this with scripts/with_loopback_only.sh"
os.environ["AWS_EC2_METADATA_DISABLED"] = "true"

CREDENTIAL = "client:pw"
MANUAL = Path(__file__).resolve().parents[3] / "docs/iceberg.md"


def recipes(engine, server):
    """The manual's blocks of code for an engine, with the addresses and the user of the server."""
    text = re.search(rf"^\*\*{engine}.*?(?=^\*\*|^##)", MANUAL.read_text(), re.MULTILINE | re.DOTALL)[0]
    for placeholder, value in (("http://127.0.0.1:8181", iceberg.catalog_uri(server)), ("USER", "client"),
                               ("PASSWORD", "pw"), ("127.0.0.1:9000", getattr(server, "address", ""))):
        text = text.replace(placeholder, value)
    return re.findall(r"^```\w*\n(.*?)^```", text, re.MULTILINE | re.DOTALL)


def write_properties(path, properties):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text("".join(f"{key}={value}\n" for key, value in properties.items()))


class Trino:
    HOME = iceberg.THIRD_PARTY / "trino/opt/trino-server"

    def __init__(self, server, table):
        """Waits until it can read the table: it answers other queries before it has a worker."""
        folder, port = server.folder / "trino", free_port()
        self.url = f"http://127.0.0.1:{port}"
        catalog = dict(line.split("=", 1) for line in recipes("Trino", server)[0].splitlines())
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
        setting, create, self.example, _ = recipes("ClickHouse", server)[0].split(";")
        if hasattr(server, "bucket"):
            create = create.replace("/v1'", "/v1', 'testkey', 'testsecret'")
            create += f", storage_endpoint = 'http://{server.address}/bucket'"
        for statement in setting, create, "SET output_format_json_quote_64bit_integers = 0":
            self.sql(statement)

    def query(self, query, table):
        return self.sql(query.format(f"lake.`main.{table}`"))


class Polars:
    def __init__(self, server):
        python = iceberg.THIRD_PARTY / "polars/bin/python"
        self.reader = iceberg.pyiceberg(server, python=python, credential=CREDENTIAL)
        self.options = None
        if hasattr(server, "bucket"):
            self.options = {"aws_endpoint_url": f"http://{server.address}", "aws_region": "us-east-1",
                            "aws_access_key_id": "testkey", "aws_secret_access_key": "testsecret"}

    def query(self, query, table):
        self.reader.load("main", table)
        return self.reader.query_with_polars(query.format("t"), self.options)


class Spark:
    def __init__(self, server):
        self.reader = iceberg.spark(server, credential=CREDENTIAL)

    def query(self, query, table):
        return self.reader.sql(query.format(f"main.{table}"))


class DuckDbIceberg(DuckDb):
    def __init__(self, server):
        super().__init__()
        *statements, self.example, _ = recipes("DuckDB", server)[0].split(";")
        self.sql(";".join(statements))

    def query(self, query, table):
        return self.sql(query.format(f"served.MAIN.{table}"))
