"""The DuckDB programs that a history uses.

Each is known by the environment variable that names it. If $SECOND_DUCKDB is set, two clients share each lake.
"""

import os

from harness import client_version

FIRST, SECOND = "DUCKDB", "SECOND_DUCKDB"


def variables():
    return [FIRST, SECOND] if os.environ.get(SECOND) else [FIRST]


def oldest():
    """The client that must create the lake, because the other one can write its format too."""
    return min(variables(), key=client_version)


def name_of(variable):
    return "DuckDB " + ".".join(map(str, client_version(variable)))
