"""A lake with real Parquet files behind the Iceberg catalog, and plain requests to that."""

import base64
import contextlib
import http.client
import json
import sys
from typing import NamedTuple
from urllib.parse import quote, urlsplit

from fixture import PASSWORD, ROOT
from maintenance_test import MaintenanceTest

sys.path.append(str(ROOT))
from tests.iceberg import reader  # noqa: E402

TABLE = "/main/tables/t"


class Answer(NamedTuple):
    status: int
    body: dict | None
    headers: http.client.HTTPMessage


def basic(user, password=PASSWORD):
    return {"Authorization": "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()}


class IcebergTest(MaintenanceTest):
    flags = (reader.SERVE_FLAG,)

    def connect(self):
        return http.client.HTTPConnection(urlsplit(reader.catalog_uri(self.server)).netloc)

    def request(self, path, method="GET", body=None, headers=None):
        with contextlib.closing(self.connect()) as connection:
            connection.request(method, f"/v1/{path}", body, basic("admin") if headers is None else headers)
            response = connection.getresponse()
            return Answer(response.status, json.loads(response.read() or "null"), response.headers)

    def ask(self, path, method="GET", warehouse="lake", **options):
        """`path` follows "namespaces"."""
        prefix = self.request(f"config?warehouse={quote(warehouse)}").body["overrides"]["prefix"]
        return self.request(f"{prefix}/namespaces{path}", method, **options)

    def load(self, **options):
        answer = self.ask(TABLE, **options)
        self.assertEqual(answer.status, 200, answer.body)
        return answer.body

    def assert_error(self, answer, status, kind, message="."):
        self.assertEqual(answer.status, status, answer.body)
        self.assertEqual((answer.body["error"]["code"], answer.body["error"]["type"]), (status, f"{kind}Exception"))
        self.assertRegex(answer.body["error"]["message"], message)

    def derived_files(self):
        return {path.name for path in self.client.folder.glob("_iceberg/*")}

    def add_column(self, number, type_name, default=None):
        client = self.client
        with client.commit("altered_table:1", alters=True):
            client.add("column", number, client.snapshot, None, 1, number, f"c{number}", type_name, default, None, True,
                       None, None, None)
            client.add("schema_versions", client.snapshot, client.version, 1)
