"""A test case that works in a scratch copy of what a release stored. $VARVE names the program under test."""

import contextlib
import csv
import io
import os
import subprocess
import tempfile
import unittest
from pathlib import Path

HERE = Path(__file__).resolve().parent


def csv_rows(text):
    return list(csv.DictReader(io.StringIO(text)))


class SampleTest(unittest.TestCase):
    release = None
    archive = "stored.tar.zst"

    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.environment = os.environ | {"XDG_CACHE_HOME": str(self.folder / "cache"), "VARVE_CATALOG": "catalog"}
        self.execute("tar", "--no-same-owner", "-xf", HERE / self.release / self.archive)

    def execute(self, *command, check=True):
        done = subprocess.run(command, cwd=self.folder, env=self.environment, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True)
        if check:
            self.assertEqual(done.returncode, 0, f"{command}\n{done.stdout}{done.stderr}")
        return done

    def varve(self, *arguments, check=True):
        return self.execute(os.environ["VARVE"], *arguments, check=check)

    @contextlib.contextmanager
    def serve(self, *flags):
        """Yields the connection string of a server, for the samples' administrator."""
        with subprocess.Popen([os.environ["VARVE"], "serve", "--listen=127.0.0.1:0", *flags], cwd=self.folder,
                              env=self.environment, stdout=subprocess.PIPE, text=True) as server:
            try:
                ready = server.stdout.readline()
                self.assertRegex(ready, "^ready")
                yield f"host=127.0.0.1 port={int(ready.rpartition(':')[2])} dbname=lake user=ana password=ana-password"
            finally:
                server.terminate()
        self.assertEqual(server.returncode, 0)

    def psql(self, conninfo, *statements, check=True):
        return self.execute("psql", "-XAtq", "-vON_ERROR_STOP=1", conninfo, *(f"-c{sql}" for sql in statements),
                            check=check)
