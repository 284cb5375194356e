"""Azure Blob Storage, on Azurite: the store's contract, a replicated lake, and data files.

Needs scripts/install_azurite.sh, $DUCKDB, and the program objects_test beside $VARVE.
"""

import base64
import contextlib
import hmac
import http.client
import http.server
import itertools
import os
import re
import subprocess
import sys
import threading
import unittest
import urllib.parse
import urllib.request
from pathlib import Path
from unittest import mock

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "admin"))
from fixture import ROOT, VARVE, LakeTest, varve  # noqa: E402
from guard_conflicts_test import CREATE, insert  # noqa: E402

AZURITE = ROOT / "build/third_party/azurite/node_modules/.bin/azurite-blob"
OBJECTS_TEST = Path(VARVE).with_name("objects_test")
ACCOUNT = "varve" + os.urandom(4).hex()
KEY = base64.b64encode(os.urandom(64)).decode()


def sas_token(permissions="rwdlac"):
    """An account SAS, as in "Create an account SAS"."""
    fields = {"sp": permissions, "ss": "b", "srt": "sco", "st": "", "se": "2999-01-01T00:00:00Z",
              "sip": "", "spr": "", "sv": "2019-12-12"}
    signature = hmac.digest(base64.b64decode(KEY), "\n".join([ACCOUNT, *fields.values(), ""]).encode(), "sha256")
    given = {name: value for name, value in fields.items() if value}
    return urllib.parse.urlencode(given | {"sig": base64.b64encode(signature)})


class BusyProxy(http.server.BaseHTTPRequestHandler):
    """Answers every third request with ServerBusy, and passes the others on."""

    def handle_request(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if next(self.server.count) % 3 == 0:
            status, answer = 503, b"<Error><Code>ServerBusy</Code></Error>"
        else:
            with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.server.target)) as connection:
                connection.request(self.command, self.path, body or None, dict(self.headers))
                response = connection.getresponse()
                status, answer = response.status, response.read()
        self.send_response(status)
        self.send_header("Content-Length", str(len(answer)))
        self.end_headers()
        self.wfile.write(answer)

    do_GET = do_PUT = do_DELETE = handle_request

    def log_message(self, *_):
        pass


class AzureTest(LakeTest):
    @classmethod
    def setUpClass(cls):
        assert AZURITE.exists(), "Azurite is missing: run scripts/install_azurite.sh"
        azurite = cls.enterClassContext(subprocess.Popen(
            [AZURITE, "--blobHost", "127.0.0.1", "--blobPort", "0", "--inMemoryPersistence",
             "--disableTelemetry", "--silent"],
            env=os.environ | {"AZURITE_ACCOUNTS": f"{ACCOUNT}:{KEY}"}, stdout=subprocess.PIPE, text=True))
        cls.addClassCleanup(azurite.kill)
        listening = (re.search(r"listens on http://127.0.0.1:(\d+)", line) for line in azurite.stdout)
        cls.port = int(next(filter(None, listening))[1])
        cls.endpoint = f"http://127.0.0.1:{cls.port}/{ACCOUNT}"
        cls.request("PUT", "box", b"", "restype=container&")

    @classmethod
    def request(cls, method, path, body=None, query=""):
        request = urllib.request.Request(f"{cls.endpoint}/{urllib.parse.quote(path)}?{query}{sas_token()}", body,
                                         {"x-ms-blob-type": "BlockBlob"}, method=method)
        with urllib.request.urlopen(request) as response:
            return response.read()

    def setUp(self):
        super().setUp()
        others = {name: value for name, value in os.environ.items() if not name.startswith("AZURE_")}
        self.enterContext(mock.patch.dict(
            os.environ, others, clear=True, XDG_CACHE_HOME=str(self.folder / "cache"), AZURE_STORAGE_ACCOUNT=ACCOUNT,
            AZURE_STORAGE_KEY=KEY, AZURE_STORAGE_SERVICE_ENDPOINT=self.endpoint))

    def check_contract(self, url, tests="*Service*", **variables):
        self.assertTrue(OBJECTS_TEST.exists(), f"{OBJECTS_TEST} is missing: build it")
        done = subprocess.run([OBJECTS_TEST, f"--gtest_filter={tests}"], capture_output=True, text=True,
                              env=os.environ | variables | {"VARVE_TEST_STORE": url})
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertRegex(done.stdout, r"PASSED  \] [1-9]")

    def test_contract_with_a_key(self):
        self.check_contract("az://box/<o&b> 'j\"=%+ü")

    def test_contract_with_a_sas_token(self):
        self.check_contract(f"abfss://box@{ACCOUNT}.dfs.core.windows.net/sas",
                            AZURE_STORAGE_KEY="", AZURE_STORAGE_SAS_TOKEN=sas_token())

    def test_contract_with_a_busy_service(self):
        proxy = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), BusyProxy))
        proxy.target, proxy.count = self.port, itertools.count()
        threading.Thread(target=proxy.serve_forever).start()
        self.addCleanup(proxy.shutdown)
        # In a race, one request could be the third one every time.
        self.check_contract("az://box/busy", "*Service*-*OfManyAtOnce*", AZURE_STORAGE_CONNECTION_STRING=(
            f"AccountName={ACCOUNT};AccountKey={KEY};BlobEndpoint=http://127.0.0.1:{proxy.server_port}/{ACCOUNT};"))

    def test_errors_name_the_cause_and_no_secret(self):
        wrong_key, read_only = base64.b64encode(b"another key").decode(), sas_token("rl")
        for url, variables, cause in [
                ("az://box/a", {"AZURE_STORAGE_KEY": wrong_key}, "403"),
                ("az://box/a", {"AZURE_STORAGE_KEY": "", "AZURE_STORAGE_SAS_TOKEN": read_only},
                 "403 AuthorizationPermissionMismatch"),
                ("az://box/a", {"AZURE_STORAGE_KEY": ""}, "no credentials for Azure"),
                (f"az://box/a?{read_only}", {}, "AZURE_STORAGE_SAS_TOKEN"),
                ("az://absent/a", {}, "ContainerNotFound"),
                ("az://other.blob.invalid/box/a", {}, f"are for the account {ACCOUNT}")]:
            with self.subTest(cause):
                done = varve("init", f"--catalog={url}", "--data-path=az://box/data/", environment=variables)
                self.assertNotEqual(done.returncode, 0)
                self.assertIn(cause, done.stderr)
                for secret in KEY, wrong_key, read_only.split("sig=")[1]:
                    self.assertNotIn(secret, done.stdout + done.stderr)

    def test_follower_and_promotion(self):
        url = "az://box/served"
        self.must("import", "--heal", f"--from=csv:{ROOT}/golden/data/ducklake-small", f"--catalog={url}")
        self.must("flush", f"--catalog={url}")
        writer = self.serve(f"--catalog={self.folder}/a", f"--store={url}")
        self.assertEqual(writer.sql("CREATE TABLE t (n int); INSERT INTO t VALUES (1)"), [])
        follower = self.serve(f"--catalog={self.folder}/b", f"--store={url}", "--follow")
        self.assertEqual(follower.sql("INSERT INTO t VALUES (0)"), "25006")

        # A served command reads the columnar files in the store, with the server's variables.
        self.assertTrue(list(self.folder.glob("b/columnar/*.object")))
        verified = varve("verify", follower.flag)
        self.assertEqual((verified.returncode, ".vcol" in verified.stdout + verified.stderr), (0, False), verified)

        self.assertEqual(writer.sql("INSERT INTO t VALUES (2)"), [])
        self.must("promote", follower.flag)
        self.assertEqual(follower.sql("INSERT INTO t VALUES (3)"), [])
        self.assertNotEqual(writer.sql("INSERT INTO t VALUES (0)"), [])
        stored = self.must("sql", "--format=csv", "-c", "SELECT n FROM t ORDER BY n", f"--catalog={url}")
        self.assertEqual(stored, "n\n1\n2\n3\n")

    def test_data_files_are_found_by_every_form_of_path(self):
        for number, root in enumerate(["az://box", "azure://box", f"az://{ACCOUNT}.blob.core.windows.net/box",
                                       "abfss://box", f"abfss://box@{ACCOUNT}.dfs.core.windows.net"]):
            with self.subTest(root):
                catalog = f"--catalog={self.folder}/{number}"
                self.must("init", "--ducklake-version=1.0", f"--data-path={root}/data {number}/", catalog)
                self.must("sql", "-c", f"BEGIN; {CREATE.at(1)}; COMMIT; BEGIN; {insert().at(2)}; COMMIT", catalog)
                self.assertIn("20.parquet", varve("verify", "--files", catalog).stdout)
                self.request("PUT", f"box/data {number}/main/t/20.parquet", b"x")
                self.assertNotIn("20.parquet", self.must("verify", "--files", catalog))

    def test_a_merge_writes_its_delete_file(self):
        """DuckDB works on a local copy of the data path, since the shell may lack the azure extension."""
        catalog, local = f"--catalog={self.folder}/catalog", self.folder / "data"
        self.must("init", "--ducklake-version=1.0", "--data-path=az://box/merged/", catalog)
        server = self.serve(catalog)

        def duckdb(database, statements):
            return subprocess.run([os.environ["DUCKDB"], "-csv", "-noheader", "-c", f"""
                SET autoinstall_known_extensions = false;
                ATTACH 'ducklake:postgres:host=127.0.0.1 port={server.port} dbname={database}' AS lake
                    (DATA_PATH '{local}/', OVERRIDE_DATA_PATH true); USE lake; {statements}"""],
                                  check=True, stdout=subprocess.PIPE, text=True).stdout

        duckdb("lake", "CREATE TABLE t AS FROM range(200) r(i); DELETE FROM t WHERE i < 20")
        self.must("branch", "create", "b", server.flag)
        duckdb("lake@b", "DELETE FROM t WHERE i < 50")
        duckdb("lake", "CREATE TABLE u (i INT)")
        for file in local.rglob("*.parquet"):
            self.request("PUT", f"box/merged/{file.relative_to(local)}", file.read_bytes())
        self.must("merge", "b", server.flag)

        (name,), = server.sql("SELECT path FROM ducklake_delete_file WHERE end_snapshot IS NULL")
        self.assertFalse((local / "main/t" / name).exists())
        (local / "main/t" / name).write_bytes(self.request("GET", f"box/merged/main/t/{name}"))
        self.assertEqual(duckdb("lake", "SELECT count(*), min(i) FROM t"), "150,50\n")


if __name__ == "__main__":
    unittest.main()
