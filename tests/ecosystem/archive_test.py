"""The archive of `make dist` on bare Debian 12 and 13: as an unprivileged user, from a path with a space.

It is made of the build that has $VARVE, unless $VARVE_ARCHIVE names one.
"""

import contextlib
import http.server
import os
import re
import shutil
import ssl
import subprocess
import tempfile
import threading
import unittest
from pathlib import Path

import psycopg2
from bare_system import NOBODY, ROOT, BareSystem

from tests.python.notices import check_notices

PASSWORD = "secret"
# As a newer system might have it: a module that the archive's OpenSSL cannot load.
FOREIGN_OPENSSL_CONFIGURATION = """openssl_conf = init
config_diagnostics = 1
[init]
providers = providers
[providers]
other = other
[other]
activate = 1
"""


def output_of(*command):
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


def setUpModule():
    global ARCHIVE, KEYS
    KEYS = Path(unittest.enterModuleContext(tempfile.TemporaryDirectory()))
    ARCHIVE = os.environ.get("VARVE_ARCHIVE") or output_of(
        ROOT / "scripts/make_dist.sh", Path(os.environ["VARVE"]).resolve().parents[1], KEYS).splitlines()[-1]
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                    "-subj", "/CN=test", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", KEYS / "server.key",
                    "-out", KEYS / "server.crt"], check=True, capture_output=True)


class RefusingBucket(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.server.paths.append(self.path)
        self.send_error(403)

    do_PUT = do_GET

    def log_message(self, *words):
        pass


class OnBareSystem:
    @classmethod
    def setUpClass(cls):
        cls.system = BareSystem(cls.release)
        cls.home = Path(cls.enterClassContext(tempfile.TemporaryDirectory(dir=cls.system.outside("/tmp"))))
        shutil.copy(ARCHIVE, cls.home / "varve.tar.gz")
        shutil.copytree(ROOT / "golden/data/ducklake-small", cls.home / "sample")
        for name in ("server.crt", "server.key"):
            shutil.copy(KEYS / name, cls.home)
        output_of("chown", "-R", f"{NOBODY}:{NOBODY}", cls.home)
        output_of(*cls.system.command(
            "sh", "-ec", "tar -xzf varve.tar.gz; mv varve-* 'my programs'; ln -s 'my programs/bin/varve' varve",
            folder=cls.system.inside(cls.home)))

    def command(self, *words, **environment):
        home = self.system.inside(self.home)
        return self.system.command("./varve", *words, folder=home,
                                   environment={"HOME": home, "PGPASSWORD": PASSWORD} | environment)

    def attempt(self, *words, **environment):
        return subprocess.run(self.command(*words, **environment), input=PASSWORD + "\n", capture_output=True,
                              text=True, timeout=300)

    def varve(self, *words, **environment):
        done = self.attempt(*words, **environment)
        self.assertEqual(done.returncode, 0, done)
        return done.stdout

    def serve_with_tls(self, catalog):
        self.varve("user", "add", "boss", "--role=admin", f"--catalog={catalog}")
        log = self.enterContext(tempfile.TemporaryFile("w+"))
        server = self.enterContext(subprocess.Popen(
            self.command("serve", f"--catalog={catalog}", "--listen=127.0.0.1:0", "--tls-certificate=server.crt",
                         "--tls-key=server.key"), stdout=subprocess.PIPE, stderr=log, text=True))
        self.addCleanup(server.kill)
        ready = server.stdout.readline()
        log.seek(0)
        self.assertRegex(ready, "^ready", log.read())
        return server, int(ready.rsplit(":", 1)[1])

    def query(self, port, text):
        with contextlib.closing(psycopg2.connect(
                host="127.0.0.1", port=port, dbname="lake", user="boss", password=PASSWORD, sslmode="verify-full",
                sslrootcert=KEYS / "server.crt")) as connection:
            cursor = connection.cursor()
            cursor.execute(text)
            return cursor.fetchall()

    def put_system_file(self, path, text):
        file = self.system.outside(path)
        self.assertFalse(file.exists(), "the system is not bare")
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
        self.addCleanup(os.removedirs, file.parent)
        self.addCleanup(file.unlink)

    def test_it_serves_a_new_lake_with_tls(self):
        self.varve("init", "--catalog=new", "--data-path=/tmp/data/")
        server, port = self.serve_with_tls("new")
        self.assertEqual(self.query(port, "SELECT schema_name FROM ducklake_schema"), [("main",)])
        in_tokyo = "SET TimeZone = 'Asia/Tokyo'; SELECT '2030-01-01 00:00+00'::timestamptz::text"
        self.assertEqual(self.query(port, in_tokyo), [("2030-01-01 09:00:00+09",)])
        self.assertEqual(self.query(port, "SELECT rank() OVER (ORDER BY schema_id) FROM ducklake_schema"), [(1,)])
        loaded = set(re.findall(r"/.*\.so[.\d]*$", Path(f"/proc/{server.pid}/maps").read_text(), re.MULTILINE))
        self.assertTrue(any(file.endswith("/my programs/lib/varve/libduckdb.so") for file in loaded), loaded)
        for file in loaded:
            self.assertRegex(file, r"/my programs/lib/varve/"
                                   r"|/(ld-linux.*|lib(c|m|dl|pthread|resolv|rt|gcc_s|stdc\+\+))\.so")

    def test_commands_reach_a_served_lake(self):
        self.varve("import", "--heal", "--from=csv:sample", "--catalog=served")
        _, port = self.serve_with_tls("served")
        tls = {"PGUSER": "boss", "PGSSLMODE": "verify-full", "PGSSLROOTCERT": "server.crt"}
        self.assertIn("customers", self.varve("ls", "tables", f"--server=127.0.0.1:{port}", **tls))
        self.varve("undrop", "gone.t", "--catalog=served")
        self.varve("import", f"--from=postgres:host=127.0.0.1 port={port} dbname=lake", "--catalog=copy", **tls)
        self.assertRegex(self.varve("ls", "tables", "--catalog=copy"), r"gone +t ")

    def test_the_configuration_of_the_systems_openssl_is_not_read(self):
        self.put_system_file("/usr/lib/ssl/openssl.cnf", FOREIGN_OPENSSL_CONFIGURATION)
        self.varve("init", "--catalog=tls", "--data-path=/tmp/data/")
        _, port = self.serve_with_tls("tls")
        self.assertEqual(self.query(port, "SELECT 1"), [(1,)])
        client = "ls", "schemas", f"--server=127.0.0.1:{port}"
        self.assertIn("main", self.varve(*client, PGUSER="boss", PGSSLMODE="require"))
        named = self.attempt(*client, PGUSER="boss", PGSSLMODE="require", OPENSSL_CONF="/usr/lib/ssl/openssl.cnf")
        self.assertNotEqual(named.returncode, 0, named)

    def test_certificates_are_found_where_fedora_has_them(self):
        bucket = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), RefusingBucket))
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(KEYS / "server.crt", KEYS / "server.key")
        bucket.socket, bucket.paths = tls.wrap_socket(bucket.socket, server_side=True), []
        threading.Thread(target=bucket.serve_forever).start()
        self.addCleanup(bucket.shutdown)

        def ask():
            return self.attempt("ls", "tables", "--catalog=s3://bucket/lake", AWS_ACCESS_KEY_ID="test",
                                AWS_SECRET_ACCESS_KEY="test",
                                AWS_ENDPOINT_URL=f"https://127.0.0.1:{bucket.server_port}")

        self.assertIn("not trusted", ask().stderr)
        self.assertEqual(bucket.paths, [])
        self.put_system_file("/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", (KEYS / "server.crt").read_text())
        self.assertIn("403", ask().stderr)
        self.assertRegex(bucket.paths[0], "^/bucket")

    def test_it_has_its_licences_and_needs_the_documented_glibc(self):
        unpacked = self.home / "my programs"
        check_notices(self, unpacked, Path(os.environ["VARVE"]).resolve().parents[1])
        self.assertLessEqual({file.name for file in ROOT.glob("build/third_party/duckdb/libduckdb*.so")},
                             set(os.listdir(unpacked / "lib/varve")))
        self.assertIn(re.search(r"glibc [\d.]+ or later", (unpacked / "README").read_text())[0],
                      (ROOT / "docs/installation.md").read_text())


class Debian12Test(OnBareSystem, unittest.TestCase):
    release = "bookworm"


class Debian13Test(OnBareSystem, unittest.TestCase):
    release = "trixie"
