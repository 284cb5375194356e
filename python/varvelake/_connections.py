"""DuckDB's connections. It is imported late, so that the command varve and pytest do not wait for it."""

from __future__ import annotations

import contextlib
import os
import tempfile
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from duckdb import DuckDBPyConnection as DuckDBPyConnection  # type: ignore[import]

__tracebackhide__ = True  # pytest would print arguments, which have passwords


def new_connection(attach_as_lake: str) -> DuckDBPyConnection:
    """Cursors start in the database that has the name of the first one. In memory, their tables would be lost."""
    import duckdb

    with tempfile.TemporaryDirectory() as folder:
        connection = duckdb.connect(os.path.join(folder, "lake.db"),
                                    config={"temp_directory": f".{os.path.basename(folder)}"})
        connection.execute("ATTACH ':memory:' AS memory; USE memory; DETACH lake")
    return connection.execute(f"{attach_as_lake}; USE lake")


def is_open(connection: DuckDBPyConnection | None) -> bool:
    import duckdb

    with contextlib.suppress(duckdb.ConnectionException):
        if connection is not None:
            connection.extract_statements("")  # leaves a pending result and a transaction alone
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
    except duckdb.TransactionException:  # it is aborted
        return True
    connection.execute("")  # so that a fetch of the ended result fails, and does not just return no rows
    return bool(first == second)


def close_connection(connection: DuckDBPyConnection) -> None:
    import duckdb

    with contextlib.suppress(duckdb.Error):
        connection.interrupt()  # after Ctrl-C, its threads go on with the query
        connection.rollback()  # one that fails within close, as after a crash of the server, aborts the process
    connection.close()
