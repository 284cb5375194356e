"""Builds the wheel from the tree of $VARVE, installs it, and runs the tests of installed/ outside the checkout.

They run with the module and the extensions of $DUCKDB_PYTHON, by default DuckDB 1.5.5. Those that need no extension
also run with DuckDB 2.0.1.
"""

import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from tests.client.harness import free_port, program
from tests.client.python_tools import THIRD_PARTY, client_python, run_python
from tests.python.notices import check_notices

ROOT = Path(__file__).resolve().parents[2]
OLDEST = THIRD_PARTY / "client-1.5.2/python"
WITHOUT_EXTENSIONS = THIRD_PARTY / "duckdb-2.0.1/bin/python"
DESCRIBE = """import json, os, sys
print(json.dumps([sys.executable, os.path.expanduser("~"), sys.path[1:]]))"""
# It runs an example with a plain DuckDB connection in place of each lake.
WITH_MOCK_LAKE = """
import duckdb, sys, varvelake
from unittest import mock
lake = mock.MagicMock(varvelake.Lake)
lake.__enter__.return_value = lake.branch.return_value = lake
lake.__exit__.return_value = None
lake.duckdb.return_value = duckdb.connect().execute("SET enable_progress_bar = false")
varvelake.open = lambda *arguments, **options: lake
exec(sys.argv[1])
"""


def python_blocks(page):
    return re.findall(r"```python\n(.*?)```", (ROOT / page).read_text(), re.DOTALL)


def python_block(page):
    [block] = python_blocks(page)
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

    def python(self, *arguments, client=None, code=0):
        """`client` may be a script that sets PYTHONPATH, so this runs the interpreter behind it."""
        executable, home, own_paths = json.loads(subprocess.check_output(
            [client or client_python(), "-c", DESCRIBE], cwd=self.folder))
        paths = [self.site, *own_paths, THIRD_PARTY / "wheel-tools/packages", THIRD_PARTY / "pyiceberg/packages"]
        environment = {"HOME": home, "PYTHONPATH": ":".join(map(str, paths)),
                       "PATH": f"{self.site}/bin:{os.defpath}", "AWS_EC2_METADATA_DISABLED": "true"}
        done = subprocess.run([executable, "-B", *arguments], cwd=self.folder, env=environment, text=True,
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

    def test_it_has_the_notices_of_all_its_parts(self):
        check_notices(self, self.site / "varvelake", Path(program("VARVE")).parents[1])

    def test_its_metadata_states_the_licences(self):
        [info] = self.site.glob("*.dist-info")
        # packaging knows PEP 639 and SPDX's names.
        expression, *files = self.python("-c", """import sys, packaging.metadata
metadata = packaging.metadata.Metadata.from_email(open(sys.argv[1]).read())
print(metadata.license_expression, *metadata.license_files, sep="\\n")""", info / "METADATA").splitlines()
        notices = self.site / "varvelake/share/doc/varve/licenses"
        self.assertEqual({name: (info / "licenses" / name).read_bytes() for name in files},
                         {str(file.relative_to(notices)): file.read_bytes()
                          for file in notices.rglob("*") if file.is_file()})
        self.assertLessEqual({"varve", "duckdb", "common-licenses/LGPL-3", "common-licenses/GPL-3",
                              *re.findall(r"LicenseRef-(\S+)", expression)}, set(files))
        terms = set(expression.split(" AND "))
        self.assertLessEqual({"Apache-2.0", "MIT", "BSL-1.0", "ICU", "LGPL-2.1-or-later", "LGPL-3.0-or-later"}, terms)
        self.assertEqual([term for term in terms if term.startswith(("GPL", "AGPL"))], [])
        if "bookworm" in Path("/etc/os-release").read_text():
            reviewed = re.findall(r"(?m)^\w\S*", (ROOT / "scripts/licenses.txt").read_text())
            self.assertCountEqual(reviewed, {name for name in files if "/" not in name} - {"README", "varve"})

    def test_it_has_only_libraries_that_the_program_loads(self):
        loaded = re.findall(r"/lib/varve/(\S+)", subprocess.check_output(
            ["ldd", self.site / "varvelake/bin/varve"], text=True))
        self.assertCountEqual(os.listdir(self.site / "varvelake/lib/varve"),
                              [*loaded, "libduckdb.so", "libduckdb-2.so"])

    def test_a_library_under_the_lgpl_can_be_replaced(self):
        copy = shutil.copytree(self.site / "varvelake", self.folder / "copy", copy_function=os.link)
        [system] = Path("/usr/lib").glob("*/libmpfr.so.6")
        (copy / "lib/varve" / system.name).unlink()
        shutil.copy(system, copy / "lib/varve")
        done = subprocess.run([copy / "bin/varve", "--version"], env={"LD_DEBUG": "libs"}, capture_output=True,
                              text=True, check=True)
        self.assertIn(f"calling init: {copy}/bin/../lib/varve/{system.name}", done.stderr)

    def test_the_quick_start(self):
        self.assertRegex(self.python("-c", python_block("README.md")), r"\(1500,\)\n$")
        self.python(self.site / "bin/varve", "verify", "--read-files", "--catalog=lake.varve")

    def test_the_quick_start_with_the_oldest_client(self):
        self.assertRegex(self.python("-c", python_block("README.md"), client=OLDEST), r"\(1500,\)\n$")

    def test_the_oldest_client_writes_to_the_lake_of_the_quick_start(self):
        self.python("-c", python_block("README.md"))
        insert = ("import varvelake; lake = varvelake.open('lake.varve');"
                  "lake.duckdb().cursor().execute('INSERT INTO orders VALUES (0)'); print(lake.golden()); lake.close()")
        self.assertIn("main.orders: 1501 rows", self.python("-c", insert, client=OLDEST))

    def test_the_example_of_threads(self):
        threads, _ = python_blocks("docs/python.md")
        self.assertRegex(self.python("-c", threads), r"\(4000,\)\n$")

    def test_the_examples_call_only_what_duckdb_2_has(self):
        threads, _ = python_blocks("docs/python.md")
        # The mock does not restore the deleted rows of the quick start.
        for example, printed in (python_block("README.md"), "(0,)\n"), (threads, "(4000,)\n"):
            self.assertEqual(self.python("-c", WITH_MOCK_LAKE, example, client=WITHOUT_EXTENSIONS), printed)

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
        _, test = python_blocks("docs/python.md")
        file = self.folder / "test_load.py"
        file.write_text(test + test.replace("test_load", "test_the_same_table_again"))
        self.assertIn("--varve-update-golden writes it", self.python("-m", "pytest", code=1))
        self.python("-m", "pytest", "--varve-update-golden")
        self.assertIn("2 passed", self.python("-m", "pytest"))
        file.write_text(test.replace("42", "42::BIGINT"))
        self.assertIn("+ main.totals: column total int64", self.python("-m", "pytest", code=1))

    def pytest(self, path, *options, client=None):
        self.python("-m", "pytest", "--tb=short", "-p", "no:cacheprovider", f"--basetemp={self.folder}/tests",
                    ROOT / "tests/python/installed" / path, *options, client=client)

    def test_the_installed_package(self):
        self.pytest(".")

    def test_connections_with_duckdb_2(self):
        self.pytest("connections_test.py", "--without-extensions", client=WITHOUT_EXTENSIONS)

    def test_pip_names_the_missing_system_packages(self):
        knows_none = self.site / "bin/dpkg-query"
        knows_none.symlink_to("/bin/false")
        self.addCleanup(knows_none.unlink)
        output = self.python("-m", "pip", "wheel", "--no-index", "--no-deps", ROOT, code=1)
        self.assertRegex(output, "first run: sudo apt-get install .* librocksdb-dev .* patchelf")
