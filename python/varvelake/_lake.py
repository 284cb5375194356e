"""Lakes and branches. Each operation is a command of the program; each query is DuckDB's."""

from __future__ import annotations

import contextlib
import dataclasses
import os
import subprocess
import threading
import time
import warnings
from collections.abc import Callable, Sequence
from datetime import date, timedelta
from pathlib import Path
from typing import TYPE_CHECKING, TypeVar

from . import _program
from ._address import Address
from ._connections import (chooses_lake_version, close_connection, is_in_transaction, is_io_error, is_open,
                           new_connection)
from ._errors import FINDINGS, Conflict, Error, GoldenMismatch, InvalidArgument, NotFound, Refused, Unavailable
from ._local_server import LocalServer, create, is_missing, stop_displaced_servers, turn_to_open
from ._rows import Rows, report_of, rows_of

if TYPE_CHECKING:
    from ._connections import DuckDBPyConnection

__tracebackhide__ = True  # pytest would print arguments, which have passwords

PathName = str | os.PathLike[str]
AnyLake = TypeVar("AnyLake", bound="Lake")

COMMANDS_OF_ALL_SCHEMAS = ("checkpoint", "promote", "user")
COMMON_VERSION = "1.0"  # of DuckLake: every supported DuckDB writes it
LONGEST_NAME = 63  # in bytes; SQL cuts a longer one
LONGEST_RESTART = 10  # of a private server, in seconds
SERVER_START = "SELECT pg_postmaster_start_time()"


class Lake:
    """Main, a branch or a tag. Get one from open or connect, and use it in one thread at a time.

    The exception is duckdb(), which any thread may call to get a cursor of its own.
    """

    def __init__(self, address: Address, server: LocalServer | None = None, parent: Lake | None = None) -> None:
        self._address = address
        self._server: LocalServer | None = server if parent is None else parent._server  # if it is private
        self._connection: DuckDBPyConnection | None = None
        self._connection_lock = threading.Lock()  # held while _connection is opened or closed
        self._is_closed = False
        self._parent = parent
        self._children: set[Lake] = set()
        if parent is not None:
            parent._children.add(self)

    def __repr__(self) -> str:
        place = self._server.catalog if self._server and not self._parent else self._address.parameters["dbname"]
        return f"<{type(self).__name__} {place}{' (closed)' * self._is_closed}>"

    def __enter__(self: AnyLake) -> AnyLake:
        return self

    def __exit__(self, kind: type[BaseException] | None, error: object, traceback: object) -> None:
        self.close()

    def close(self) -> None:
        """Closes its DuckDB connection and those of its refs, which rolls their open transactions back."""
        if self._is_closed:
            return
        self._is_closed = True
        if self._parent is not None:
            self._parent._children.remove(self)
        for child in list(self._children):
            child.close()
        self._disconnect()
        if self._server is not None and self._parent is None:
            self._server.close()

    @property
    def conninfo(self) -> str:
        """The libpq connection string for other clients, without a password."""
        return self._address.conninfo()

    def duckdb(self) -> DuckDBPyConnection:
        """A connection whose default database is this lake, named `lake`. It is the same one until it is closed."""
        with self._connection_lock:
            self._check_open()
            return self._connection if is_open(self._connection) else self._connect()

    def attach(self, connection: DuckDBPyConnection, name: str = "lake") -> DuckDBPyConnection:
        """Attaches this lake to a connection of yours, and returns that."""
        self._attach(lambda: connection.execute(self._address.attach_statements(name, None)))
        return connection

    def branch(self, name: str, *, strict: bool = True, replace: bool = False,
               lifetime: timedelta | str | None = None) -> Branch:
        """Creates a branch. As a `with` block, it is merged into main on success and kept on an error."""
        if self._address.ref() is not None:
            raise Refused("branch from main: the merge of a nested branch would publish its parent's changes too")
        try:
            [created] = self.run("branch", "create", name, replace=replace, for_=lifetime)
        except Error as error:
            message = str(error).replace(" --replace", " replace=True").replace("--for=", "lifetime=")
            raise type(error)(message) from None
        return Branch(self._address.of_ref(name, created["id"]), self, name, strict)

    def ref(self, name: str) -> Lake:
        """An existing branch or tag. Leaving its `with` block merges nothing."""
        if name == "main":
            raise InvalidArgument("main is not a ref; use the lake that open or connect has returned")
        try:
            ids = {ref["name"]: ref["id"] for ref in self._query("SELECT name, id FROM varve.refs")}
        except Refused as refusal:
            raise Refused(f"{refusal}; without that, connect to HOST:PORT/LAKE@{name}") from None
        if name in ids:
            return Lake(self._address.of_ref(name, ids[name]), parent=self)
        raise NotFound(f"there is no branch or tag {name!r}")

    def merge(self, name: str, *, strict: bool = True) -> Rows:
        """Publishes a branch on main, and drops it. With `strict`, a table that both have loaded is a Conflict."""
        for handle in self._root()._handles():
            with contextlib.suppress(NotFound):  # it is of an earlier branch with this name
                if handle._address.ref() == name and handle._is_in_transaction():
                    raise Refused(f"branch {name!r} was not merged: a connection has an uncommitted transaction "
                                  "or an unread result; commit it, or close its cursor")
        try:
            return self.run("merge", name, strict=strict)
        except Refused as refusal:
            report = rows_of(self._call("merge", [name], strict=strict, dry_run=True, format="json").stdout)
            if objects := {row["object"]: row["conflict"] for row in report if row["conflict"]}:
                advice = f"\nIn Python, merge({name!r}, strict=False) keeps the rows of both."
                raise Conflict(str(refusal) + advice * ("--strict" in str(refusal)), objects) from None
            raise

    def restore(self, name: str, to: int | date) -> None:
        """Gives a table, view or macro its state of an earlier snapshot or time, as a new snapshot."""
        self._call("restore", [name], **snapshot_flag("to", to))

    def run(self, command: str, /, *arguments: object, **flags: object) -> Rows:
        """Runs a command that takes --server and --format, and returns its rows. Findings are an Error."""
        if own := flags.keys() & {"format", "help", "server"}:
            raise InvalidArgument(f"run does not take {min(own)}=")
        if command == "golden":
            raise InvalidArgument("use the methods golden and check_golden")
        if command == "relocate":
            arguments = tuple(absolute(str(path)) for path in arguments)
        if command == "verify" and flags.get("read_files") and self._server is not None:  # which a server refuses
            self._query("SELECT 1")  # fails if the ref has been replaced
            flags = {"server": None, "catalog": self._server.catalog, "ref": self._address.ref()} | flags
        done = self._call(command, arguments, format="json", **flags)
        if command == "relocate" and not flags.get("dry_run"):
            self._disconnect()  # it would keep the former path
        if done.returncode == FINDINGS and command != "abandoned":  # which is a list, not a check
            findings = (": ".join(str(value) for value in row.values() if value is not None)
                        for row in rows_of(done.stdout) if row.get("health") != "good")
            raise Error(done.stderr + "\n".join(findings))
        return report_of(command, done.stdout)

    def golden(self, *, at: int | date | None = None) -> str:
        """The definitions and row counts, as stable text."""
        return self._call("golden", [], **snapshot_flag("at", at)).stdout

    def check_golden(self, file: PathName, *, at: int | date | None = None) -> None:
        done = self._call("golden", [], check=os.fspath(file), **snapshot_flag("at", at))
        if done.returncode == FINDINGS:
            raise GoldenMismatch(done.stdout)

    def _root(self) -> Lake:
        return self if self._parent is None else self._parent._root()

    def _handles(self) -> list[Lake]:
        """This one, and all that were opened from it."""
        return [self, *(handle for child in self._children for handle in child._handles())]

    def _check_open(self) -> None:
        if self._is_closed:
            raise Error("this lake or branch is closed")
        if self._server is not None and not self._server.is_in_place():
            raise Unavailable(f"{self._server.catalog} was moved, removed or replaced; open the lake again")

    def _find_schema(self, may_create: bool) -> bool:
        """The server takes the only lake in any schema, while DuckDB would look in public, or create one there.

        Returns whether the lake exists.
        """
        if len((self._address.metadata_schema or "").encode()) > LONGEST_NAME:
            raise InvalidArgument(f"metadata_schema has more than {LONGEST_NAME} bytes")
        query = "SELECT schemaname FROM pg_tables WHERE tablename = 'ducklake_snapshot'"
        schemas = [row["schemaname"] for row in self._query(query)]
        if self._address.metadata_schema is None and len(schemas) == 1:
            self._address = dataclasses.replace(self._address, metadata_schema=schemas[0])
        named = self._address.metadata_schema
        if (named or "public") not in schemas and not (may_create and (named or not schemas)):
            self._call("log", [], limit=1)  # for the server's error
        return (named or "public") in schemas

    def _warn_of_files(self) -> None:
        query = ("SELECT value FROM current.ducklake_metadata WHERE key = 'data_path' AND value LIKE '/%'"
                 " AND EXISTS (SELECT 1 FROM current.ducklake_data_file WHERE path_is_relative)")
        for row in self._query(query):
            if not os.path.exists(row["value"]):
                warnings.warn(f"the data path {row['value']} is missing; if it has moved, run('relocate', PATH) "
                              "before you write; a lake with branches or tags needs a link there instead", stacklevel=3)
        for check in rows_of(self._call("doctor", [], format="json").stdout):
            if check["about"] == "abandoned commit":
                warnings.warn(f"{check['found']}; {check['what to do']}", stacklevel=3)
            if check["about"] == "ownership" and "has not adopted" in check["found"]:
                warnings.warn("this catalog is a copy until you run('adopt'); do that once no other catalog needs the "
                              "files in its data path. If it still has the original's, and you have copied the files "
                              "too, first run('relocate', PATH)", stacklevel=3)

    def _call(self, command: str, arguments: Sequence[object], /, **flags: object) -> subprocess.CompletedProcess[str]:
        self._check_open()
        options: dict[str, object] = {"server": self.conninfo}
        if command == "sql":
            options["server"] = self._address.with_search_path().conninfo()
        elif command not in COMMANDS_OF_ALL_SCHEMAS or flags.get("slot") is not None:
            options["metadata_schema"] = self._address.metadata_schema
        deadline = time.monotonic() + LONGEST_RESTART
        while True:
            try:
                return _program.run(command, arguments, options | flags, self._address.password)
            except Unavailable as error:  # after this one, nothing has been sent
                if self._server is None or not str(error).startswith("cannot reach "):
                    raise
                if time.monotonic() > deadline:
                    raise Unavailable(f"the server has ended (see {self._server.catalog}.log); "
                                      "open the lake again") from error
            time.sleep(0.1)
            self._check_open()

    def _connect(self, data_path: str | None = None, version: str | None = None) -> DuckDBPyConnection:
        self._connection = self._attach(
            lambda: new_connection(self._address.attach_statements("lake", data_path, replace=True, version=version)))
        return self._connection

    def _disconnect(self) -> None:
        with self._connection_lock:
            if self._connection is not None:
                close_connection(self._connection)

    def _attach(self, attach: Callable[[], DuckDBPyConnection]) -> DuckDBPyConnection:
        self._check_open()
        try:
            return attach()
        except Exception as error:
            if self._server is None or not is_io_error(error):
                raise
        self._query("SELECT 1")  # waits for a private server that is restarting
        return attach()

    def _is_in_transaction(self) -> bool:
        """Through any connection that this object has attached, or a cursor of one."""
        self._query("SELECT 1")  # fails if its ref is gone
        if is_open(self._connection) and is_in_transaction(self._connection):
            return True
        query = ("SELECT pid FROM pg_stat_activity WHERE application_name = current_setting('application_name')"
                 " AND pid <> pg_backend_pid() AND state <> 'idle'")
        return bool(self._query(query))

    def _query(self, query: str) -> Rows:
        return self.run("sql", c=query)


class Branch(Lake):
    """A new branch, from Lake.branch."""

    def __init__(self, address: Address, source: Lake, name: str, strict: bool) -> None:
        super().__init__(address, parent=source)
        self.name = name
        self._strict = strict
        self._server_start = None if self._server is None else source._query(SERVER_START)
        self._is_gone = False

    def __exit__(self, kind: type[BaseException] | None, error: object, traceback: object) -> None:
        try:
            if kind is None and not self._is_gone:
                self.publish()
        finally:
            self.close()

    def publish(self) -> Rows:
        """Merges it into main now, and closes it."""
        if self._is_closed and not self._is_gone:
            raise Error(f"branch {self.name!r} is closed, and was kept; publish it with lake.merge({self.name!r})")
        try:
            server_start = self._query(SERVER_START)
        except NotFound:
            raise NotFound(f"branch {self.name!r} has expired, or was merged, dropped, replaced or updated through "
                           f"another call; after an update, use lake.merge({self.name!r})") from None
        if self._server is not None and server_start != self._server_start:
            raise Refused(f"branch {self.name!r} was not merged: the server has restarted, which rolls open "
                          f"transactions back; check the branch, then use lake.merge({self.name!r})")
        report = self.merge(self.name, strict=self._strict)
        self._is_gone = True
        self.close()
        return report

    def discard(self) -> None:
        """Drops it with its changes, and closes it."""
        self._call("branch", ["drop", self.name])
        self._is_gone = True
        self.close()


def snapshot_flag(name: str, moment: int | date | None) -> dict[str, object]:
    if isinstance(moment, bool) or isinstance(moment, str) and not moment.isdigit():
        raise InvalidArgument(f"{name}= takes a snapshot id or a datetime, not {moment!r}")
    return {f"{name}_time" if isinstance(moment, date) else name: moment}


def absolute(data_path: PathName | None) -> str | None:
    """Other processes have other working directories."""
    if data_path is None:
        return None
    path = os.fspath(data_path)
    if not path or "\\" in path:
        raise InvalidArgument("data_path must not be empty, or have a backslash, which DuckDB takes for a separator")
    return os.path.join(path if "://" in path else Path(path).expanduser().resolve(), "")


def warn_of_data_path(data_path: str, stacklevel: int) -> None:
    """Of a new lake, which would learn of it only at its first CHECKPOINT."""
    if any(character in data_path for character in "*?["):
        cause = "has *, ? or [, which DuckDB takes for wildcards"
    elif os.path.exists(data_path + "_varve_owner"):
        cause = "is that of another lake"
    else:
        return
    warnings.warn(f"the data path {data_path} {cause}; CHECKPOINT and orphan deletion may be refused",
                  stacklevel=stacklevel)


def attached(lake: Lake, data_path: str | None) -> Lake:
    """DuckDB creates a lake that is still missing, and refuses another data path than that of an existing one."""
    try:
        exists = lake._find_schema(may_create=data_path is not None)
        if data_path is not None:
            if not exists:
                warn_of_data_path(data_path, stacklevel=4)
            lake._connect(data_path, COMMON_VERSION if not exists and chooses_lake_version() else None)
    except BaseException as error:
        lake.close()
        if "OVERRIDE_DATA_PATH" in str(error):
            error.args = (f"{error}\nIf the files have moved, omit data_path and run('relocate', {data_path!r}).",)
        raise
    return lake


def open(path: PathName, data_path: PathName | None = None, *, metadata_schema: str | None = None,
         **server_flags: object) -> Lake:
    """Starts or joins the private server of a catalog directory. `server_flags` are those of varve serve."""
    catalog = Path(path).expanduser().resolve()
    data_path = absolute(data_path)
    if data_path is None and is_missing(catalog):
        raise NotFound(f"there is no lake at {catalog}; pass data_path to create one")
    catalog.parent.mkdir(parents=True, exist_ok=True)
    flags = _program.flags_of(server_flags)
    stop_displaced_servers()
    with turn_to_open(catalog):
        is_new = is_missing(catalog)
        # The server creates lakes only in the schema public.
        path_for_server = data_path if is_new and metadata_schema in (None, "public") else None
        if path_for_server is not None:
            warn_of_data_path(path_for_server, stacklevel=3)
        if is_new:
            create(catalog, flags, path_for_server)
        server = LocalServer(catalog, flags)
        lake = attached(Lake(Address(server.parameters, metadata_schema), server),
                        data_path if path_for_server is None else None)
        if is_new and data_path is not None and os.path.isabs(data_path):
            with contextlib.suppress(OSError):  # DuckDB reports it when it writes
                os.makedirs(data_path, exist_ok=True)  # or the server would doubt that it sees the lake's files
    if not is_new:
        with contextlib.suppress(Error):  # a damaged lake must open, to be repaired
            lake._warn_of_files()
    return lake


def connect(url: str, data_path: PathName | None = None, *, metadata_schema: str | None = None) -> Lake:
    """Connects to a running server: postgresql://USER:PASSWORD@HOST:PORT/LAKE, or just HOST:PORT."""
    return attached(Lake(Address.parse(url, metadata_schema)), absolute(data_path))
