"""The server example of README.md works as it is written, and all clients can share the lake that it creates.

Only the ports are replaced. The clients are $DUCKDB, $DUCKDB_PYTHON and the two of DuckDB 1.5 that
scripts/install_client.sh installs.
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
from python_tools import THIRD_PARTY, client_python

ROOT = Path(__file__).resolve().parents[2]
OLDEST = THIRD_PARTY / "client-1.5.2/duckdb"
DEFAULT = THIRD_PARTY / "client-1.5.5/duckdb"
SUMMARY = "SELECT count(*) AS n, max(id) AS last FROM lake.events"
IN_PYTHON = """
import duckdb, json, sys
result = duckdb.connect().execute("SET enable_progress_bar = false").execute(sys.argv[1])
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
        self.statements = self.replace(rf"(?<=host=127\.0\.0\.1 port=){default_port}\b", str(port), statements)
        [self.attach] = re.findall(r"ATTACH '.*?' AS lake;", self.statements)
        self.elsewhere = self.enterContext(tempfile.TemporaryDirectory())

    def replace(self, pattern, replacement, text):
        text, count = re.subn(pattern, replacement, text)
        self.assertEqual(count, 1, f"the quick start must have {pattern} once")
        return text

    def summary_after(self, statements, client, arguments=("-bail", "-json", "-c")):
        """Runs the statements in a new process, which has another working directory than the server."""
        self.assertTrue(Path(client).exists(), f"{client} is missing; run make quick-start-clients")
        # INSTALL finds the extensions installed. Otherwise it fails in this empty folder, and downloads nothing.
        offline = f"SET autoinstall_known_extensions = false; SET custom_extension_repository = '{self.elsewhere}';"
        done = subprocess.run([client, *arguments, f"{offline} {statements}; {SUMMARY}"], cwd=self.elsewhere,
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=TIMEOUT_SECONDS)
        self.assertEqual(done.returncode, 0, done.stderr)
        return json.loads(done.stdout)

    def check(self, *client):
        """Runs the example with a client, and reads its table in another process."""
        expected = [{"n": 1000, "last": 999}]
        self.assertEqual(self.summary_after(self.statements, *client), expected)
        self.assertEqual(self.summary_after(self.attach, *client), expected)
        self.assertEqual(len(list(self.folder.glob("data/main/events/*.parquet"))), 1)
        varve("verify", "--files", f"--catalog={self.folder / 'lake.varve'}")
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://{self.page}") as page:
            self.assertIn("<title>Varve", page.read().decode())

    def test_the_shell(self):
        self.check(program("DUCKDB"))

    def test_the_shell_of_the_oldest_client(self):
        self.check(OLDEST)

    def test_the_python_module(self):
        self.check(client_python(), ("-c", IN_PYTHON))

    def test_the_clients_write_in_turns(self):
        """Each one adds a file and an inlined row, and deletes one of each that the client before it has added."""
        self.summary_after(self.statements + "INSERT INTO lake.events VALUES (1000)", program("DUCKDB"))
        for turn, client in enumerate([OLDEST, program("DUCKDB"), DEFAULT, program("DUCKDB"), OLDEST], start=1):
            last = 1000 * turn
            statements = (f"{self.attach} DELETE FROM lake.events WHERE id IN ({last - 1}, {last});"
                          f"INSERT INTO lake.events FROM range({last + 1}, {last + 1000});"
                          f"INSERT INTO lake.events VALUES ({last + 1000})")
            self.assertEqual(self.summary_after(statements, client), [{"n": 1001 + 998 * turn, "last": last + 1000}])
        varve("verify", "--files", f"--catalog={self.folder / 'lake.varve'}")
