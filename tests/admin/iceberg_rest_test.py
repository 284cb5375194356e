"""The Iceberg REST protocol: routes, errors, limits, authentication and rights."""

import http.client
import json
import ssl
import unittest
from pathlib import Path
from urllib.parse import quote, quote_plus, urlencode, urlsplit

from fixture import PASSWORD, varve
from https_test import issue_certificate
from iceberg_fixture import TABLE, IcebergTest, basic, reader


class ProtocolTest(IcebergTest):
    def test_every_announced_endpoint_answers(self):
        config = self.request("config").body
        self.assertEqual(len(config["endpoints"]), 6)
        for method, path in map(str.split, config["endpoints"]):
            path = path.format(**config["overrides"], namespace="main", table="t").removeprefix("/v1/")
            self.assertEqual(self.request(path, method).status, 204 if method == "HEAD" else 200, path)
        self.assertEqual(self.ask("").body, {"namespaces": [["main"]]})
        self.assertEqual(self.ask("?parent=main").body, {"namespaces": []})
        self.assertEqual(self.ask("/main/tables").body, {"identifiers": [{"namespace": ["main"], "name": "t"}]})
        self.assertEqual(self.ask(f"{TABLE}/metrics", "POST", body="{}").status, 204)

    def test_unknown_objects(self):
        for warehouse in "other", "lake@other", "lake/other":
            self.assert_error(self.request(f"config?warehouse={warehouse}"), 404, "NoSuchWarehouse", warehouse)
        self.assertFalse((self.folder / "lakes/other").exists())
        for path in "/other", "/other/tables", "?parent=other", "/main%1Fother", "/%FF%00":
            self.assert_error(self.ask(path), 404, "NoSuchNamespace")
        self.assert_error(self.ask("/main/tables/other"), 404, "NoSuchTable")
        self.assertEqual(self.ask("/main/tables/other", "HEAD")[:2], (404, None))
        self.assert_error(self.request("other"), 404, "NotFound")

    def test_bad_requests(self):
        self.assert_error(self.request("lake/namespaces"), 400, "BadRequest", "prefix")
        self.assert_error(self.ask(f"{TABLE}?snapshots=some"), 400, "BadRequest", "all or refs")
        too_long = self.request("oauth/tokens", "POST", headers={"Content-Length": str(1 << 30)})
        self.assert_error(too_long, 413, "BadRequest", "too long")

    def test_writes_are_refused(self):
        for method, path in ("POST", ""), ("DELETE", "/main"), ("POST", "/main/tables"), ("POST", TABLE):
            self.assert_error(self.ask(path, method, body="{}"), 403, "Forbidden", "read-only")

    def test_names_stay_text(self):
        java = basic("admin") | {"X-Client-Version": "Apache Iceberg 1.10.0 (commit 0000000)"}
        for name in "a b", "a+b", "a/b", "100%", "%41", "é?#&", "a.b":
            self.client.create_table(name)
            self.assertEqual(self.ask(f"/main/tables/{quote(name, safe='')}").status, 200, name)
            self.assertEqual(self.ask(f"/main/tables/{quote_plus(name)}", headers=java).status, 200, name)

    def test_a_plus_is_no_space_for_other_clients(self):
        self.client.create_table("a b")
        self.assertEqual(self.ask("/main/tables/a+b").status, 404)
        self.client.create_table("a+b")
        self.assertEqual(self.ask("/main/tables/a+b").status, 200)

    def test_the_last_ten_changes_are_offered(self):
        changes = [self.do("insert", 2) for _ in range(12)]
        self.client.create_table("other")
        answer = self.load()
        self.assertEqual([snapshot["snapshot-id"] for snapshot in answer["metadata"]["snapshots"]], changes[2:])
        self.assertEqual(json.loads(Path(urlsplit(answer["metadata-location"]).path).read_text()), answer["metadata"])
        self.assertEqual(self.ask(f"{TABLE}?snapshots=refs").body["metadata"]["snapshots"],
                         answer["metadata"]["snapshots"][-1:])

    def test_a_first_load_offers_no_expired_snapshot(self):
        changes = [self.do("insert", 2) for _ in range(4)]
        self.must("expire", changes[1], self.flag)
        metadata = self.load()["metadata"]
        self.assertNotIn(changes[1], [snapshot["snapshot-id"] for snapshot in metadata["snapshots"]])
        self.assertEqual([entry["snapshot-id"] for entry in metadata["snapshot-log"]], changes[2:])

    def test_the_entity_tag_changes_with_the_table(self):
        known = {"If-None-Match": self.ask(TABLE).headers["ETag"]}
        self.client.create_table("other")
        self.assertEqual(self.ask(TABLE, headers=known)[:2], (304, None))
        self.do("insert", 1, inlined=True)
        self.assertEqual(self.ask(TABLE, headers=known).status, 200)

    def test_a_refused_table_is_listed_with_its_cause(self):
        self.client.create_table("other")
        self.add_column(2, "interval")
        self.assertEqual(len(self.ask("/main/tables").body["identifiers"]), 2)
        checked = varve("iceberg", "check", self.flag)
        self.assertEqual(checked.returncode, 1)
        self.assertRegex(checked.stdout, r"main.other +served")
        self.assertRegex(checked.stdout, r"main.t +refused +column c2 has the type interval")
        self.assertEqual(list(self.folder.glob("data/**/_iceberg")), [])
        self.assert_error(self.ask(TABLE), 400, "BadRequest", "column c2 has the type interval.*casting")

    def test_bad_flags(self):
        for flags, message in ((["--iceberg-lease=1h"], "needs --iceberg"), (["--iceberg=nowhere"], "nowhere"),
                               ([reader.SERVE_FLAG, "--iceberg-lease=31d"], "1s to 2d"),
                               (["--iceberg-https=127.0.0.1:0"], "--tls-certificate")):
            refused = varve("serve", f"--catalog={self.folder}/other", "--listen=127.0.0.1:0", *flags)
            self.assertEqual(refused.returncode, 2, refused)
            self.assertIn(message, refused.stderr)


class AccessTest(IcebergTest):
    def setUp(self):
        super().setUp()
        self.client.create_table("other")
        for user, role in ("admin", "admin"), ("ana", "none"):
            self.must("user", "add", user, f"--role={role}", f"--lakes={self.folder}/lakes")
        self.client.query("GRANT SELECT ON main.other TO ana")

    def token(self, headers=None, grant_type="client_credentials", **form):
        return self.request("oauth/tokens", "POST", urlencode({"grant_type": grant_type, **form}), headers or {})

    def bearer(self, answer):
        self.assertEqual(answer.status, 200, answer.body)
        return {"Authorization": f"Bearer {answer.body['access_token']}"}

    def test_a_table_needs_select(self):
        self.must("branch", "create", "b", self.flag)
        for warehouse in "lake", "lake@b":
            self.load(warehouse=warehouse)
            ana = {"warehouse": warehouse, "headers": basic("ana")}
            self.assertEqual([each["name"] for each in self.ask("/main/tables", **ana).body["identifiers"]], ["other"])
            self.assert_error(self.ask(TABLE, **ana), 404, "NoSuchTable")
            self.assertEqual(self.ask(TABLE, "HEAD", **ana).status, 404)
            self.client.query("GRANT SELECT ON main.t TO ana")
            self.load(**ana)
            self.client.query("REVOKE SELECT ON main.t FROM ana")
        self.client.query("REVOKE SELECT ON main.other FROM ana")
        self.assert_error(self.ask("", headers=basic("ana")), 403, "Forbidden")

    def test_only_admins_check_tables(self):
        query = "SELECT table_name, status FROM varve.iceberg_check('t')"
        self.assertEqual(self.server.sql(query), [("main.t", "served")])
        self.assertEqual(self.server.sql(query, user="ana"), "42501")
        self.assertEqual(self.server.api("lake/iceberg_check", {})[0], 200)
        self.assertEqual(self.server.api("lake/iceberg_check", {}, "ana")[0], 403)

    def test_wrong_credentials(self):
        for headers in {}, basic("ana", "wrong"), {"Authorization": "Bearer local"}:
            self.assert_error(self.ask("", headers=headers), 401, "NotAuthorized")
        self.assertEqual(self.token(client_id="ana", client_secret="wrong").body["error"], "invalid_client")
        self.assertEqual(self.token(grant_type="password").body["error"], "unsupported_grant_type")

    def test_a_token_stands_for_its_user_until_the_password_changes(self):
        first = self.bearer(self.token(client_id="ana", client_secret=PASSWORD))
        self.restart()
        second = self.bearer(self.token(first, "urn:ietf:params:oauth:grant-type:token-exchange",
                                        subject_token_type="urn:ietf:params:oauth:token-type:access_token"))
        self.assertEqual([self.ask(f"/main/tables/{name}", headers=second).status for name in ("other", "t")],
                         [200, 404])
        extended = {"Authorization": first["Authorization"].replace("~", "~9", 1)}
        self.assert_error(self.ask("", headers=extended), 401, "NotAuthorized")
        self.client.query("ALTER ROLE ana PASSWORD 'another'")
        self.assert_error(self.ask("", headers=second), 401, "NotAuthorized")

    def test_tls(self):
        trust = ssl.create_default_context(cafile=issue_certificate(self.folder, "trusted"))
        self.restart_with("--iceberg-https=127.0.0.1:0", f"--tls-certificate={self.folder}/certificate",
                          f"--tls-key={self.folder}/key")
        address = urlsplit(reader.catalog_uri(self.server, "https")).netloc
        self.connect = lambda: http.client.HTTPSConnection(address, context=trust)
        self.assertEqual(self.load()["metadata"]["format-version"], 2)
        self.assert_error(self.ask(TABLE, headers={}), 401, "NotAuthorized")


if __name__ == "__main__":
    unittest.main()
