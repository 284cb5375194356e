"""Builds the wheel from the tree of $VARVE, installs it, and runs the tests of installed/ outside the checkout."""

import os
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from tests.client.harness import free_port, program
from tests.client.python_tools import THIRD_PARTY, run_python

ROOT = Path(__file__).resolve().parents[2]


def python_block(page):
    [block] = re.findall(r"```python\n(.*?)```", (ROOT / page).read_text(), re.DOTALL)
    return block


class WheelTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        build = Path(program("VARVE")).parents[1]
        subprocess.run([sys.executable, ROOT / "python/backend/varve_wheel.py", build, folder], check=True)
        [cls.wheel] = folder.glob("*.whl")
        cls.site = folder / "site packages"
        subprocess.run([sys.executable, "-m", "pip", "install", "--quiet", "--no-index", "--no-deps",
                        f"--target={cls.site}", cls.wheel], check=True)

    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def python(self, *arguments, client="1.5.5", code=0):
        client = THIRD_PARTY / f"client-{client}"
        paths = [self.site, client / "packages", THIRD_PARTY / "wheel-tools/packages"]
        environment = {"HOME": str(client / "home"), "PYTHONPATH": ":".join(map(str, paths)),
                       "PATH": f"{self.site}/bin:{os.defpath}", "AWS_EC2_METADATA_DISABLED": "true"}
        done = subprocess.run([sys.executable, "-B", *arguments], cwd=self.folder, env=environment, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout

    def test_auditwheel_confirms_the_tag(self):
        self.assertLess(self.wheel.stat().st_size, 100_000_000)
        report = " ".join(self.python("-m", "auditwheel", "show", self.wheel).split())
        confirmed = re.search(r'following platform tag: "manylinux_2_(\d+)', report)
        self.assertTrue(confirmed, report)
        claimed = int(re.search(r"manylinux_2_(\d+)", self.wheel.name)[1])
        self.assertLessEqual(int(confirmed[1]), claimed, report)
        if "bookworm" in Path("/etc/os-release").read_text():
            self.assertEqual(claimed, 34)

    def test_the_quick_start(self):
        self.assertRegex(self.python("-c", python_block("README.md")), r"\(1500,\)\n$")
        self.python(self.site / "bin/varve", "verify", "--read-files", "--catalog=lake.varve")

    def test_the_quick_start_with_the_oldest_client(self):
        self.assertRegex(self.python("-c", python_block("README.md"), client="1.5.2"), r"\(1500,\)\n$")

    def test_pyiceberg_reads_the_table_of_the_quick_start(self):
        self.python("-c", python_block("README.md"))
        readme = (ROOT / "README.md").read_text().replace("127.0.0.1:8181", f"127.0.0.1:{free_port()}")
        serve = re.search(r"(?m)^varve (serve .*--iceberg=\S+)", readme)[1].split()
        server = self.enterContext(subprocess.Popen([self.site / "varvelake/bin/varve", *serve, "--listen=none"],
                                                    cwd=self.folder, stdout=subprocess.PIPE, text=True))
        self.addCleanup(server.kill)
        self.assertRegex(server.stdout.readline(), "^ready")
        table = re.search(r"`(RestCatalog.*?)`", readme)[1]
        ids = run_python("pyiceberg", "from pyiceberg.catalog.rest import RestCatalog",
                         f"result = {table}.scan().to_arrow()['id'].to_pylist()")
        self.assertCountEqual(ids, range(1500))

    def test_the_fixtures_of_the_manual(self):
        test = python_block("docs/python.md")
        file = self.folder / "test_load.py"
        file.write_text(test + test.replace("test_load", "test_the_same_table_again"))
        self.assertIn("--varve-update-golden writes it", self.python("-m", "pytest", code=1))
        self.python("-m", "pytest", "--varve-update-golden")
        self.assertIn("2 passed", self.python("-m", "pytest"))
        file.write_text(test.replace("42", "42::BIGINT"))
        self.assertIn("+ main.totals: column total int64", self.python("-m", "pytest", code=1))

    def test_the_installed_package(self):
        self.python("-m", "pytest", "--tb=short", "-p", "no:cacheprovider", f"--basetemp={self.folder}/tests",
                    ROOT / "tests/python/installed")

    def test_pip_names_the_missing_system_packages(self):
        knows_none = self.site / "bin/dpkg-query"
        knows_none.symlink_to("/bin/false")
        self.addCleanup(knows_none.unlink)
        output = self.python("-m", "pip", "wheel", "--no-index", "--no-deps", ROOT, code=1)
        self.assertRegex(output, "first run: sudo apt-get install .* librocksdb-dev .* patchelf")
