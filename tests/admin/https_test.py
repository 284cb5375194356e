"""The page and the API over TLS, and the renewal of the certificate of both listeners."""

import base64
import contextlib
import http.client
import re
import signal
import ssl
import subprocess
import time
import unittest

import psycopg2
from fixture import PASSWORD, varve
from operated import OperationTest, issue_certificate, wait


class HttpsTest(OperationTest):
    def setUp(self):
        super().setUp()
        self.first = issue_certificate(self.folder, "first")
        catalog = f"--catalog={self.folder}/catalog"
        self.must("init", catalog)
        self.must("user", "add", "admin", "--role=admin", catalog)
        self.server = self.serve(catalog, "--https=127.0.0.1:0", f"--tls-certificate={self.folder}/certificate",
                                 f"--tls-key={self.folder}/key")
        wait(lambda: "https://" in self.server.log())

    def connect(self, trusted):
        address = re.search(r"https://(\S+)", self.server.log())[1]
        connection = http.client.HTTPSConnection(address, context=ssl.create_default_context(cafile=trusted))
        return self.enterContext(contextlib.closing(connection))

    def ask(self, connection, path, body=None, password=PASSWORD):
        connection.request("POST" if body else "GET", path, body, {
            "Content-Type": "application/json", "Origin": f"https://{connection.host}:{connection.port}",
            "Authorization": "Basic " + base64.b64encode(f"admin:{password}".encode()).decode()})
        response = connection.getresponse()
        return response.status, response.read().decode()

    def assert_presents(self, certificate):
        self.assertEqual(self.ask(self.connect(certificate), "/readyz"), (200, "ready\n"))
        psycopg2.connect(host="127.0.0.1", port=self.server.port, dbname="lake", user="admin", password=PASSWORD,
                         sslmode="verify-ca", sslrootcert=certificate).close()

    def test_page_and_api(self):
        connection = self.connect(self.first)
        self.assertEqual(self.ask(connection, "/page.js"), self.server.get("/page.js"))
        self.assertEqual(self.ask(connection, "/api/lake", password="wrong")[0], 401)
        wait(lambda: 'failed login from 127.0.0.1: user "admin"' in self.server.log())
        self.assertEqual(self.ask(connection, "/api/lake/pin", '{"name": "p"}')[0], 200)
        self.assertEqual(self.server.sql("SELECT name FROM varve.pins"), [("p",)])
        self.server.stop()

    def test_sighup_loads_a_renewed_certificate_and_no_broken_one(self):
        second = issue_certificate(self.folder, "second")
        self.assert_presents(self.first)
        with self.server.cursor() as earlier:
            self.server.process.send_signal(signal.SIGHUP)
            wait(lambda: "reloaded the TLS certificate" in self.server.log())
            earlier.execute("SELECT 1")
        self.assert_presents(second)
        (self.folder / "certificate").write_bytes(self.first.read_bytes())
        self.server.process.send_signal(signal.SIGHUP)
        wait(lambda: "keeping the previous TLS certificate" in self.server.log())
        self.assert_presents(second)

    def reload_with_ed25519(self, *flags, year=None):
        clock = ["faketime", f"{year}-01-01"] if year else []
        subprocess.run([*clock, "openssl", "req", "-x509", "-newkey", "ed25519", "-subj", "/CN=ed", "-keyout", "key",
                        "-out", "certificate", *flags], cwd=self.folder, check=True, capture_output=True)
        self.server.process.send_signal(signal.SIGHUP)

    def test_a_reload_does_not_wait_for_a_passphrase(self):
        self.reload_with_ed25519("-passout", "pass:secret")
        wait(lambda: "needs a passphrase" in self.server.log())
        self.assert_presents(self.first)

    def test_a_reload_refuses_a_certificate_outside_its_validity(self):
        for year, cause in (2001, "has expired"), (2201, "is not yet valid"):
            self.reload_with_ed25519("-nodes", year=year)
            wait(lambda: cause in self.server.log())
            self.assert_presents(self.first)

    def test_a_certificate_without_channel_binding_allows_logins(self):
        self.reload_with_ed25519("-nodes")
        wait(lambda: "reloaded the TLS certificate" in self.server.log())
        with self.server.cursor() as cursor:
            self.assertTrue(cursor.connection.info.ssl_in_use and cursor.connection.info.used_password)

    def test_the_expiry_is_the_earliest_of_the_chain(self):
        subprocess.run("openssl req -x509 -key key -subj /CN=issuer -days 2 >> certificate",
                       shell=True, cwd=self.folder, check=True)
        self.server.process.send_signal(signal.SIGHUP)
        wait(lambda: "reloaded the TLS certificate" in self.server.log())
        expiry = self.server.metrics().split("\nvarve_certificate_expiry_seconds ")[1].split()[0]
        self.assertEqual(round((float(expiry) - time.time()) / 86400), 2)

    def test_it_needs_a_certificate(self):
        refused = varve("serve", f"--catalog={self.folder}/other", "--https=127.0.0.1:0")
        self.assertEqual(refused.returncode, 2)
        self.assertIn("--https needs --tls-certificate", refused.stderr)


if __name__ == "__main__":
    unittest.main()
