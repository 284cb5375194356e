"""Starts or joins the private server of a catalog directory (_supervisor.py)."""

import contextlib
import errno
import fcntl
import json
import os
import pwd
import socket
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any, BinaryIO

from . import _supervisor
from ._errors import Refused, Unavailable, error_of
from ._program import PROGRAM

ATTEMPTS = 100
joined: set["LocalServer"] = set()


class LocalServer:
    """Keeps the server running until close, or until this process ends."""

    def __init__(self, catalog: Path, flags: list[str]) -> None:
        status = catalog.stat()
        identity = f"{status.st_dev}-{status.st_ino}"
        # For libpq: the socket of admin/served_directory.h.
        self.parameters = {"host": f"@varve/catalog/{identity}", "hostaddr": "", "port": "1", "dbname": "lake",
                           "user": "owner"}
        with contextlib.suppress(KeyError):
            self.parameters["requirepeer"] = pwd.getpwuid(os.geteuid()).pw_name
        self._process = os.getpid()
        # A bare descriptor, which no garbage collection closes: connections may outlive this object.
        self._descriptor, greeting = join(f"\0varvelake/{os.geteuid()}/{identity}", catalog, flags)
        self.catalog = catalog
        self._directory = os.open(catalog, os.O_PATH)  # so that no other catalog gets its identity
        joined.add(self)
        if "error" in greeting:
            self.close()
            error = error_of(greeting["exit_code"], greeting["error"])
            if isinstance(error, Unavailable):
                raise Unavailable(f"{error}\nTo use a running 'varve serve', call varvelake.connect('HOST:PORT').")
            raise error
        if not all(is_in_effect(flag, greeting["flags"]) for flag in flags):
            self.close()
            raise Refused(f"the server of {catalog} is running with the options {greeting['flags']}, not {flags}; "
                          "close the lake everywhere, or restart the notebook's kernel, to change them")

    def is_in_place(self) -> bool:
        return _supervisor.is_in_place(self._directory, self.catalog)

    def close(self) -> None:
        """Requires: this is the first call."""
        self.leave()
        os.close(self._directory)

    def leave(self) -> None:
        """Waits for the server to stop if nobody else uses it."""
        try:
            joined.remove(self)
        except KeyError:
            return
        with socket.socket(fileno=self._descriptor) as connection, contextlib.suppress(ConnectionError):
            if os.getpid() == self._process:  # a forked child must not end its parent's use
                connection.settimeout(None)
                connection.shutdown(socket.SHUT_WR)
                connection.recv(1)


def stop_displaced_servers() -> None:
    """Those whose directories are gone may still hold the ports that a new one needs."""
    for server in list(joined):
        if not server.is_in_place():
            server.leave()


def is_in_effect(flag: str, running: list[str]) -> bool:
    is_given = any(one.partition("=")[0] == flag.partition("=")[0] for one in running)
    if not is_given and flag in ("--maintain=false", "--write-delete-files", "--retract-abandoned"):
        return True  # the default
    return flag in running


def is_missing(catalog: Path) -> bool:
    return not catalog.exists() or (catalog.is_dir() and not any(catalog.iterdir()))


def create(catalog: Path, flags: list[str], data_path: str | None) -> None:
    """A catalog that other users cannot read, with a lake if there is a data path.

    The names of the sockets need its final inode.
    """
    if data_path is not None:  # maintenance would write into the data path, which this umask is not meant for
        flags = [*flags, f"--data-path={data_path}", "--maintain=false"]
    with subprocess.Popen([PROGRAM, "serve", f"--catalog={catalog}", "--listen=none", *flags], umask=0o077,
                          stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                          preexec_fn=_supervisor.stop_with_parent) as server:
        assert server.stdout is not None
        if server.stdout.readline():
            server.terminate()
        _, log = server.communicate()
    if server.returncode != 0:
        raise error_of(server.returncode, log.decode(errors="replace"))


def open_log(catalog: Path) -> BinaryIO:
    return open(f"{catalog}.log", "a+b", opener=lambda path, mode: os.open(path, mode, 0o600))


@contextlib.contextmanager
def turn_to_open(catalog: Path) -> Iterator[None]:
    """Two clients cannot create one lake at the same time."""
    with open_log(catalog) as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        try:
            yield
        finally:
            fcntl.flock(file, fcntl.LOCK_UN)  # a child that another thread has forked keeps the file open


def join(address: str, catalog: Path, flags: list[str]) -> tuple[int, dict[str, Any]]:
    for _ in range(ATTEMPTS):
        # A supervisor that is starting or stopping refuses or resets the connection.
        with socket.socket(socket.AF_UNIX) as connection, contextlib.suppress(ConnectionError):
            connection.settimeout(None)
            connect_or_start(connection, address, catalog, flags)
            if not _supervisor.is_same_user(connection):
                raise Unavailable(f"another user has taken the socket of {catalog}")
            with connection.makefile("rb") as reader:
                greeting = reader.readline()
            if greeting:
                return connection.detach(), json.loads(greeting)
        time.sleep(0.02)
    raise Unavailable(f"the server does not start; see {catalog}.log")


def connect_or_start(connection: socket.socket, address: str, catalog: Path, flags: list[str]) -> None:
    """Whoever binds the address starts the supervisor."""
    with socket.socket(socket.AF_UNIX) as listener:
        try:
            listener.bind(address)
        except OSError as error:
            if error.errno != errno.EADDRINUSE:
                raise
            connection.connect(address)
            return
        listener.listen(socket.SOMAXCONN)
        connection.connect(address)
        supervisor = [sys.executable, "-I", _supervisor.__file__, str(listener.fileno())]
        with open_log(catalog) as log:
            subprocess.run([*supervisor, str(PROGRAM), str(catalog), *flags],
                           stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=log, check=True,
                           pass_fds=[listener.fileno()], start_new_session=True)
