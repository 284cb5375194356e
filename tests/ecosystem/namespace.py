"""For tests of tools that report their use to their makers."""

import os
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


def in_namespace(test):
    """Runs the test in a process of its own, which has no network but loopback."""
    def run(self):
        if os.environ.get("VARVE_TEST_IN_NAMESPACE"):
            return test(self)
        name = f"tests.ecosystem.{test.__module__.rpartition('.')[2]}.{test.__qualname__}"
        subprocess.run([ROOT / "scripts" / "with_loopback_only.sh", sys.executable, "-B", "-m", "unittest", name],
                       cwd=ROOT, env=os.environ | {"VARVE_TEST_IN_NAMESPACE": "1"}, check=True)
    return run
