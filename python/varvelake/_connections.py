"""DuckDB's connections. It is imported late, so that the command varve and pytest do not wait for it."""

from __future__ import annotations

import contextlib
import os
import tempfile
import time
import warnings
from typing import TYPE_CHECKING

from ._errors import Error

if TYPE_CHECKING:
    from duckdb import DuckDBPyConnection as DuckDBPyConnection  # type: ignore[import]

__tracebackhide__ = True  # pytest would print arguments, which have passwords

LONGEST_CLOSE = 5  # in seconds, while other threads use the connection


def new_connection(replace_lake: str) -> DuckDBPyConnection:
    """Returns a connection to a new DuckDB instance whose default database is the lake.

    `replace_lake` must end in ATTACH OR REPLACE … AS lake. A USE would not do, because it holds for one connection:
    cursors, and connections after a RESET, go to the instance's default database, where their tables would be lost.
    SQL cannot set that default. It is the name of the database that the instance was opened with, so this function
    opens an empty file called lake, and puts the real lake in its place. The file is never detached, since DuckDB 2.0
    would then choose another default.
    """
    import duckdb

    with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as on_failure:
        connection = duckdb.connect(os.path.join(folder, "lake.db"),
                                    config={"temp_directory": f".{os.path.basename(folder)}"})
        on_failure.callback(connection.close)
        # DuckDB 1.5 cannot put a lake in the place of the database that the statement's connection uses.
        connection.execute(f"ATTACH ':memory:' AS memory; USE memory; {replace_lake}; USE lake")
        with connection.cursor() as cursor:
            [(default,)] = cursor.execute("SELECT system.main.current_database()").fetchall()
        if default != "lake":
            raise Error(f"with DuckDB {duckdb.__version__}, cursors would write to {default!r} instead of the lake; "
                        "upgrade varvelake, or use attach() and write table names as lake.NAME")
        on_failure.pop_all()
    return connection


def chooses_lake_version() -> bool:
    """Whether ATTACH has the option DUCKLAKE_VERSION. DuckDB 1.5 lacks it, and always creates DuckLake 1.0."""
    import duckdb

    return int(duckdb.__version__.partition(".")[0]) >= 2


def is_busy_error(error: Exception) -> bool:
    """DuckDB 2.0 refuses a call while another thread or an Arrow reader uses the connection. DuckDB 1.5 waits."""
    import duckdb

    return isinstance(error, getattr(duckdb, "ResourceInUseException", ()))


def is_open(connection: DuckDBPyConnection | None) -> bool:
    import duckdb

    with contextlib.suppress(duckdb.ConnectionException):
        if connection is not None:
            connection.query_progress()  # leaves a pending result, a transaction and other threads' queries alone
            return True
    return False


def is_io_error(error: Exception) -> bool:
    import duckdb

    return isinstance(error, duckdb.IOException)


def is_in_transaction(connection: DuckDBPyConnection) -> bool:
    """This ends a pending result. A BEGIN would tell it too, but its error aborts the transaction."""
    import duckdb

    try:
        query = "SELECT system.main.current_transaction_id()"  # a bare name would be looked for in the lake
        first, second = (connection.execute(query).fetchall() for _ in range(2))
        connection.execute("")  # so that a fetch of the ended result fails, and does not just return no rows
    except duckdb.Error as error:
        if isinstance(error, duckdb.TransactionException) or is_busy_error(error):  # it is aborted, or still at work
            return True
        raise
    return bool(first == second)


def close_connection(connection: DuckDBPyConnection) -> None:
    """Closes it with its cursors. A query of a cursor cannot be interrupted from here, so this waits for it."""
    import duckdb

    deadline = time.monotonic() + LONGEST_CLOSE
    while time.monotonic() < deadline:
        with contextlib.suppress(duckdb.Error):
            connection.interrupt()  # after Ctrl-C, its threads go on with the query
            connection.rollback()  # one that fails within close, as after a crash of the server, aborts the process
        try:
            connection.close()
            return
        except duckdb.Error as error:
            if not is_busy_error(error):
                raise
        time.sleep(0.01)
    warnings.warn("the DuckDB connection stays open, because another thread is still using one of its cursors; "
                  "wait for your threads before you close a lake or branch", stacklevel=3)
