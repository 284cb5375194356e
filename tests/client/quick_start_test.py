"""The quick start of README.md works as it is written, with the default client and with the oldest one.

Only the ports and the data path are replaced. The clients are those of scripts/install_client.sh, whatever $DUCKDB is.
"""

import json
import re
import shlex
import subprocess
import tempfile
import unittest
import urllib.request
from pathlib import Path

from harness import TIMEOUT_SECONDS, free_port, program, varve

ROOT = Path(__file__).resolve().parents[2]
SUMMARY = "SELECT version() AS client, count(*) AS n, max(id) AS last FROM lake.events"
IN_PYTHON = """
import duckdb, json, sys
result = duckdb.connect().execute(sys.argv[1])
print(json.dumps([dict(zip((column[0] for column in result.description), row)) for row in result.fetchall()]))
"""


class QuickStartTest(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        section = (ROOT / "README.md").read_text().partition("\n## Run a server\n")[2].partition("\n## ")[0]
        commands, statements = section.split("```")[1::2]
        [serve] = re.findall(r"^varve (serve .*)", commands, re.MULTILINE)
        [page] = re.findall(r"Open http://(\S+)", section)
        [default_port] = re.findall(r"listens on port (\d+)", section)
        self.assertRegex(varve("help", "serve"), rf"--listen=.*default: 127\.0\.0\.1:{default_port}\b")

        self.page = f"127.0.0.1:{free_port()}"
        serve = self.replace(re.escape(f"--http={page}"), f"--http={self.page}", serve)
        server = self.enterContext(subprocess.Popen([program("VARVE"), *shlex.split(serve), "--listen=127.0.0.1:0"],
                                                    cwd=self.folder, stdout=subprocess.PIPE, text=True))
        self.addCleanup(server.kill)
        ready = server.stdout.readline()
        self.assertRegex(ready, "^ready")
        port = int(ready.rpartition(":")[2])
        statements = self.replace(rf"(?<=host=127\.0\.0\.1 port=){default_port}\b", str(port), statements)
        self.statements = self.replace(r"DATA_PATH '/[^']*'", f"DATA_PATH '{self.folder}/data/'", statements)

    def replace(self, pattern, replacement, text):
        text, count = re.subn(pattern, replacement, text)
        self.assertEqual(count, 1, f"the quick start must have {pattern} once")
        return text

    def check(self, version, name, *arguments):
        """Runs the quick start with a client's program, and reads its table in another process."""
        client = ROOT / f"build/third_party/client-{version}/{name}"
        self.assertTrue(client.exists(), f"{client} is missing; run scripts/install_client.sh {version}")

        def run(statements):
            # INSTALL finds the extensions installed. Otherwise it fails in this empty folder, and downloads nothing.
            offline = f"SET autoinstall_known_extensions = false; SET custom_extension_repository = '{self.folder}';"
            done = subprocess.run([client, *arguments, f"{offline} {statements}; {SUMMARY}"], cwd=self.folder,
                                  stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=TIMEOUT_SECONDS)
            self.assertEqual(done.returncode, 0, done.stderr)
            return json.loads(done.stdout)

        expected = [{"client": f"v{version}", "n": 1000, "last": 999}]
        self.assertEqual(run(self.statements), expected)
        self.assertEqual(run(re.search(r"ATTACH '.*?' AS lake", self.statements)[0]), expected)
        self.assertEqual(len(list(self.folder.glob("data/main/events/*.parquet"))), 1)
        varve("verify", "--files", f"--catalog={self.folder / 'lake.varve'}")
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://{self.page}") as page:
            self.assertIn("<title>Varve", page.read().decode())

    def test_the_shell(self):
        self.check("1.5.5", "duckdb", "-bail", "-json", "-c")

    def test_the_shell_of_the_oldest_client(self):
        self.check("1.5.2", "duckdb", "-bail", "-json", "-c")

    def test_the_python_module(self):
        self.check("1.5.5", "python", "-c", IN_PYTHON)
