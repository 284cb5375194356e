"""Runs Python with the packages of a folder of build/third_party, and with the extensions of the default DuckDB."""

import json
import os
import subprocess
import textwrap
from pathlib import Path

THIRD_PARTY = Path(__file__).resolve().parents[2] / "build" / "third_party"
ENVIRONMENT = {"HOME": str(THIRD_PARTY / "client-1.5.5" / "home"), "DO_NOT_TRACK": "1",
               "AWS_EC2_METADATA_DISABLED": "true"}


def client_python():
    """Returns the Python that has the module duckdb with its extensions: $DUCKDB_PYTHON, or the default client's."""
    return os.environ.get("DUCKDB_PYTHON") or THIRD_PARTY / "client-1.5.5" / "python"


def python_of(folder):
    return THIRD_PARTY / folder / "bin" / "python"


def run_python(folder, *pieces):
    """Returns what the pieces of source leave in `result`, through JSON."""
    source = "\n".join(["import json; result = None", *map(textwrap.dedent, pieces),
                        "print(json.dumps(result, default=repr))"])
    done = subprocess.run([python_of(folder), "-c", source], env=os.environ | ENVIRONMENT, capture_output=True,
                          text=True)
    if done.returncode != 0:
        raise AssertionError(done.stderr)
    return json.loads(done.stdout.splitlines()[-1])
