"""The servers under test, on loopback, and the processor time and memory they use."""

import ctypes
import os
import pwd
import re
import resource
import shutil
import signal
import socket
import subprocess
import time
from pathlib import Path
from typing import Any

import psycopg2

from .clients import execute

POSTGRES_SETTINGS = ("shared_buffers=3GB", "work_mem=256MB", "maintenance_work_mem=1GB", "max_wal_size=8GB", "jit=off",
                     "random_page_cost=1.1", "max_locks_per_transaction=1024", "unix_socket_directories=")
LIBC = ctypes.CDLL(None)


def cpu_seconds_of(pid: int) -> float:
    """Of all threads that a process has had; 0 if it is gone."""
    clock = ctypes.c_int()
    try:
        return 0 if LIBC.clock_getcpuclockid(pid, ctypes.byref(clock)) else time.clock_gettime(clock.value)
    except OSError:
        return 0


class Varve:
    def __init__(self, program: str, catalog: Path, flags: list[str]) -> None:
        self._command = [program, "serve", f"--catalog={catalog}", "--listen=127.0.0.1:0", *flags]
        self._log = catalog.with_suffix(".log")
        self._start()

    def _start(self) -> None:
        with open(self._log, "w") as log:
            self._process = subprocess.Popen(self._command, stdout=subprocess.PIPE, stderr=log, text=True)
        assert self._process.stdout
        ready = self._process.stdout.readline()
        if not ready.startswith("ready"):
            raise RuntimeError(f"Varve did not start: {self._log.read_text()}")
        self.conninfo = f"host=127.0.0.1 port={ready.rsplit(':', 1)[1].strip()} dbname=lake"

    def restart(self) -> None:
        """On another port."""
        self.close()
        self._start()

    def limit_memory(self, size: int) -> None:
        """Until a restart. It counts all private memory, resident or not."""
        resource.prlimit(self._process.pid, resource.RLIMIT_DATA, (size, size))

    def await_idle(self) -> None:
        before = -1.0
        while self.cpu_seconds() - before > 0.1:
            before = self.cpu_seconds()
            time.sleep(2)

    def logged(self, pattern: str) -> str:
        """The pattern's first group."""
        found = re.search(pattern, self._log.read_text())
        assert found
        return found[1]

    def pid(self) -> int:
        return self._process.pid

    def threads(self) -> int:
        return len(os.listdir(f"/proc/{self._process.pid}/task"))

    def cpu_seconds(self) -> float:
        return cpu_seconds_of(self._process.pid)

    def worker_cpu_seconds(self) -> float:
        """Of the child processes that have exited."""
        ticks = Path(f"/proc/{self._process.pid}/stat").read_text().rsplit(")", 1)[1].split()[13:15]
        return sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK")

    def peak_megabytes(self) -> int:
        peak = re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{self._process.pid}/status").read_text())
        assert peak
        return int(peak[1]) * 1024 // 10**6

    def close(self) -> None:
        self._process.terminate()
        self._process.communicate()


class Postgres:
    """A cluster in `folder`, created if missing. It refuses to run as root, so root runs it as nobody."""

    def __init__(self, programs: Path, folder: Path) -> None:
        as_owner: dict[str, Any] = {"cwd": "/", "user": pwd.getpwnam("nobody").pw_uid if os.geteuid() == 0 else None}
        if not folder.exists():
            folder.mkdir()
            if as_owner["user"] is not None:
                shutil.chown(folder, as_owner["user"])
            subprocess.run([programs / "initdb", "--no-sync", "--auth=trust", "--username=bench", "--encoding=UTF8",
                            "--locale=C", folder], check=True, stdout=subprocess.DEVNULL, **as_owner)
        with socket.socket() as probe:
            probe.bind(("127.0.0.1", 0))
            self._port = probe.getsockname()[1]
        log_path = folder.with_suffix(".log")
        with open(log_path, "w") as log:
            self._process = subprocess.Popen(
                [programs / "postgres", "-D", folder, "-h", "127.0.0.1", "-p", str(self._port),
                 *(f"--{setting}" for setting in POSTGRES_SETTINGS)], stderr=log, **as_owner)
        while not self._answers():
            if self._process.poll() is not None:
                raise RuntimeError(f"PostgreSQL did not start: {log_path.read_text()}")
            time.sleep(0.1)

    def _answers(self) -> bool:
        try:
            self.administer()
        except psycopg2.OperationalError:
            return False
        return True

    def conninfo(self, database: str) -> str:
        return f"host=127.0.0.1 port={self._port} user=bench dbname={database}"

    def administer(self, *statements: str) -> None:
        execute(self.conninfo("postgres"), *statements)

    def create_database(self, name: str, template: str = "template0") -> str:
        """Replaces one of that name, and returns its conninfo."""
        self.administer(f"DROP DATABASE IF EXISTS {name} (FORCE)",
                        f"CREATE DATABASE {name} TEMPLATE {template} STRATEGY file_copy")
        return self.conninfo(name)

    def cpu_seconds(self) -> float:
        """Of all its processes. Those that have exited count in clock ticks."""
        pid = self._process.pid
        live = [pid, *map(int, Path(f"/proc/{pid}/task/{pid}/children").read_text().split())]
        exited = Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()[13:15]
        return sum(map(cpu_seconds_of, live)) + sum(map(int, exited)) / os.sysconf("SC_CLK_TCK")

    def close(self) -> None:
        self._process.send_signal(signal.SIGINT)
        self._process.wait()
