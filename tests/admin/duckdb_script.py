"""Runs a script in one of the DuckDB libraries of the build."""

import subprocess
import sys
from pathlib import Path

LIBRARIES = Path(__file__).resolve().parents[2] / "build/third_party/duckdb"
# For a process of its own, as two versions of DuckDB cannot share one.
RUN_IN_DUCKDB = """
import ctypes, sys
duckdb, database, connection = ctypes.CDLL(sys.argv[1]), ctypes.c_void_p(), ctypes.c_void_p()
assert duckdb.duckdb_open(None, ctypes.byref(database)) == 0
assert duckdb.duckdb_connect(database, ctypes.byref(connection)) == 0
assert duckdb.duckdb_query(connection, sys.argv[2].encode(), None) == 0
"""


def run_in_duckdb(library, script):
    subprocess.run([sys.executable, "-c", RUN_IN_DUCKDB, LIBRARIES / library, script], check=True)
