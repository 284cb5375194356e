"""Servers on copies of the small sample lake, and the routes to them. $VARVE names the program."""

import base64
import contextlib
import http.client
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import psycopg2

ROOT = Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT))
from tests.switches import merging_rows, program_for  # noqa: E402

VARVE = os.path.abspath(os.environ["VARVE"])
PASSWORD = "secret"


def varve(*words, environment=None, program=VARVE, **options):
    """Runs a command, with the password on standard input."""
    environment = os.environ | (environment or {})
    return subprocess.run([program_for(program, environment), *merging_rows(words)], input=PASSWORD + "\n",
                          capture_output=True, text=True, env=environment, **options)


class Server:
    def __init__(self, *flags):
        self._log = tempfile.NamedTemporaryFile("w")
        creation = ["--create-on-login" for flag in flags if flag.startswith("--lakes=")]
        self.process = subprocess.Popen(
            [program_for(VARVE), "serve", "--listen=127.0.0.1:0", "--http=127.0.0.1:0", *creation, *flags],
            stdout=subprocess.PIPE, stderr=self._log, text=True)
        ready = self.process.stdout.readline()
        self.startup_log = self.log()
        assert ready.startswith("ready"), self.startup_log
        self.port = int(ready.rsplit(":", 1)[1])
        self.http = re.search(r"http://(\S+)", self.startup_log)[1]
        self.flag = f"--server=127.0.0.1:{self.port}"

    def log(self):
        return Path(self._log.name).read_text()

    def kill(self):
        with self.process:
            self.process.kill()
        self._log.close()

    @contextlib.contextmanager
    def cursor(self, user="admin", lake="lake"):
        connection = psycopg2.connect(host="127.0.0.1", port=self.port, dbname=lake, user=user, password=PASSWORD)
        with contextlib.closing(connection):
            connection.autocommit = True
            yield connection.cursor()

    def sql(self, text, **login):
        """The rows of the last statement, or the SQLSTATE."""
        with self.cursor(**login) as cursor:
            try:
                cursor.execute(text)
            except psycopg2.Error as error:
                return error.pgcode
            return cursor.fetchall() if cursor.description else []

    def leave_range_of_ids(self, branch):
        """Gives a new branch the counters of main, as release 0.5 did, for statements whose ids are constants."""
        lowered = ", ".join(f"{counter} = {counter} % 1000000000"
                            for counter in ("schema_version", "next_catalog_id", "next_file_id"))
        outcome = self.sql(f"BEGIN; SET LOCAL varve.guard = off; UPDATE ducklake_snapshot SET {lowered}; COMMIT",
                           lake=f"lake@{branch}")
        assert outcome == [], outcome

    def metrics(self):
        with contextlib.closing(http.client.HTTPConnection(self.http)) as connection:
            connection.request("GET", "/metrics")
            return connection.getresponse().read().decode()

    def api(self, path, body=None, user="admin"):
        """The status and the JSON of a GET, or of a POST if there is a body."""
        headers = {"Content-Type": "application/json",
                   "Authorization": "Basic " + base64.b64encode(f"{user}:{PASSWORD}".encode()).decode()}
        with contextlib.closing(http.client.HTTPConnection(self.http, timeout=60)) as connection:
            connection.request("GET" if body is None else "POST", f"/api/{path}",
                               json.dumps(body) if isinstance(body, dict) else body, headers)
            response = connection.getresponse()
            return response.status, json.load(response)


class LakeTest(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.sample = Path(cls.enterClassContext(tempfile.TemporaryDirectory())) / "sample"
        cls.must("import", f"--from=csv:{ROOT}/golden/data/ducklake-small", f"--catalog={cls.sample}",
                 "--keep-anomalies")

    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    @staticmethod
    def must(*words, **options):
        done = varve(*words, **options)
        assert done.returncode == 0, done
        return done.stdout

    def lake(self, path="catalog"):
        return shutil.copytree(self.sample, self.folder / path)

    def owned_lake(self, path="catalog"):
        """A copy whose files may be deleted. The sample has none, so its server should be catalog-only."""
        lake = self.lake(path)
        self.must("adopt", "--allow-missing-files", f"--catalog={lake}")
        return lake

    def serve(self, *flags):
        server = Server(*flags)
        self.addCleanup(server.kill)
        return server

    def listed(self, command, column, catalog):
        lines = self.must(command, "--format=json", f"--catalog={catalog}").splitlines()
        return [json.loads(line)[column] for line in lines]
