"""The quick start after pip has installed the wheel on a bare system, or has built it from a git URL.

The wheel is made of the build that has $VARVE; the git URL gives the last commit. DuckDB's extensions are those of the
default client, so nothing but pip needs the network.
"""

import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from tests.client.harness import program
from tests.client.python_tools import ENVIRONMENT
from tests.ecosystem.bare_system import NOBODY, ROOT, BareSystem
from tests.python.wheel_test import python_block

CLIENT = "duckdb==1.5.5"
QUICK_START = "env/bin/python quick_start.py && env/bin/varve verify --read-files --catalog=lake.varve"


class PipTest(unittest.TestCase):
    def output_of(self, *command, folder=None):
        done = subprocess.run(command, cwd=folder, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.assertEqual(done.returncode, 0, done.stdout)
        return done.stdout

    def new_home(self, parent=None):
        home = Path(self.enterContext(tempfile.TemporaryDirectory(dir=parent)))
        shutil.copytree(ENVIRONMENT["HOME"], home, dirs_exist_ok=True)
        (home / "quick_start.py").write_text(python_block("README.md"))
        return home

    def test_the_wheel_needs_neither_root_nor_a_compiler(self):
        system = BareSystem("bookworm", "python3-venv")
        self.assertFalse(system.outside("/usr/bin/gcc").exists())
        home = self.new_home(system.outside("/tmp"))
        self.output_of(sys.executable, ROOT / "python/backend/varve_wheel.py", Path(program("VARVE")).parents[1], home)
        self.output_of(sys.executable, "-m", "pip", "download", CLIENT, folder=home)
        self.output_of("chown", "-R", f"{NOBODY}:{NOBODY}", home)
        steps = f"python3 -m venv env; env/bin/pip install --no-index --find-links=. ./varvelake-*.whl; {QUICK_START}"
        command = system.command("sh", "-ec", steps, folder=system.inside(home),
                                 environment={"HOME": system.inside(home)})
        self.assertIn("(1500,)", self.output_of("unshare", "--net", *command))

    def test_a_git_url(self):
        home = self.new_home()
        self.output_of(sys.executable, "-m", "venv", home / "env")
        self.output_of("env/bin/pip", "install", "--no-cache-dir", CLIENT, f"git+{ROOT.as_uri()}", folder=home)
        self.assertIn("(1500,)", self.output_of(ROOT / "scripts/with_loopback_only.sh", "env", f"HOME={home}",
                                                "sh", "-c", QUICK_START, folder=home))
