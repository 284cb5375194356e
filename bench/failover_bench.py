#!/usr/bin/python3
"""Restarts, kills and recovers a pair of servers on MinIO while DuckDB writes. Fails if a commit is lost.

$VARVE, $DUCKDB and $MINIO name the programs; faketime must be installed. Prints the figures of docs/costs.md.
"""
import argparse
import concurrent.futures
import contextlib
import datetime
import importlib
import itertools
import os
import re
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import threading
import time
import urllib.request
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import psycopg2

ROOT = Path(__file__).resolve().parent.parent
sys.dont_write_bytecode = True
sys.path.insert(0, str(ROOT / "tests" / "client"))
harness: Any = importlib.import_module("harness")  # it has no type annotations

DOCUMENTED_SETTINGS = re.findall(r"dbname=lake [^']+", (ROOT / "docs/replication.md").read_text())[0]
HOURS_BACK = 1


def wait(condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + 300
    while True:
        with contextlib.suppress(OSError):
            if condition():
                return
        assert time.monotonic() < deadline, "timed out"
        time.sleep(0.05)


class Server:
    def __init__(self, directory: Path, store: str) -> None:
        self.directory, self.store = directory, store
        self.port: int = harness.free_port()
        self.http: int = harness.free_port()
        self.process: subprocess.Popen[bytes] | None = None

    def start(self, **environment: str) -> None:
        with open(f"{self.directory}.log", "a") as log:
            self.process = subprocess.Popen(
                [harness.program("VARVE"), "serve", f"--catalog={self.directory}", f"--store={self.store}",
                 f"--listen=127.0.0.1:{self.port}", f"--http=127.0.0.1:{self.http}", "--take-over-after=2s"],
                stdout=subprocess.PIPE, stderr=log, env=os.environ | environment)
        assert self.process.stdout and self.process.stdout.readline(), Path(log.name).read_text()

    def stop(self, how: signal.Signals = signal.SIGKILL) -> None:
        if self.process is not None:
            self.process.send_signal(how)
            self.process.communicate()
            self.process = None

    def is_writer(self) -> bool:
        with contextlib.suppress(OSError), urllib.request.urlopen(f"http://127.0.0.1:{self.http}/writerz"):
            return True
        return False


def attach(servers: list[Server], data: Path) -> Any:
    duck = harness.DuckDb()
    hosts = f"host={','.join('127.0.0.1' for _ in servers)} port={','.join(str(server.port) for server in servers)}"
    duck.sql(f"ATTACH 'ducklake:postgres:{hosts} {DOCUMENTED_SETTINGS}' AS lake (DATA_PATH '{data}/'); USE lake")
    return duck


def read_numbers(servers: list[Server], data: Path) -> list[int]:
    with contextlib.closing(attach(servers, data)) as duck:
        return sorted(n for n, in duck.sql("SELECT n FROM t GROUP BY n HAVING count(*) = 1 + 19 * (n % 2)"))


class Writers:
    """Each commit inserts a new number: once, which DuckDB inlines, or 20 times, which makes a file."""

    def __init__(self) -> None:
        self.numbers = itertools.count()
        self.acknowledged: dict[int, float] = {}
        self.is_stopped = threading.Event()

    def write(self, duck: Any) -> None:
        while not self.is_stopped.wait(0.05):
            number = next(self.numbers)
            with contextlib.suppress(harness.CommandError):
                duck.sql(f"INSERT INTO t SELECT {number} FROM range({20 if number % 2 else 1})")
                self.acknowledged[number] = time.monotonic()

    @contextlib.contextmanager
    def running(self, servers: list[Server], data: Path) -> Iterator[None]:
        self.is_stopped.clear()
        with contextlib.ExitStack() as stack, concurrent.futures.ThreadPoolExecutor() as pool:
            jobs = [pool.submit(self.write, stack.enter_context(contextlib.closing(attach(servers, data))))
                    for _ in range(2)]
            try:
                yield
            finally:
                self.is_stopped.set()
            for job in jobs:
                job.result()

    def await_commits(self) -> None:
        count = len(self.acknowledged)
        wait(lambda: len(self.acknowledged) > count + 5)

    def longest_pause(self, since: float) -> float:
        times = sorted([since, *(at for at in list(self.acknowledged.values()) if at > since)])
        return max(later - earlier for earlier, later in itertools.pairwise(times))


def replace_writer(pair: list[Server], data: Path, writers: Writers, how: signal.Signals, rounds: int) -> None:
    pauses = []
    with writers.running(pair, data):
        for _ in range(rounds):
            writers.await_commits()
            old, new = sorted(pair, key=Server.is_writer, reverse=True)
            begin = time.monotonic()
            old.stop(how)
            wait(new.is_writer)
            writers.await_commits()
            old.start()
            pauses.append(writers.longest_pause(begin))
    lost = set(writers.acknowledged) - set(read_numbers(pair, data))
    assert not lost, f"lost or doubled: {sorted(lost)}"
    print(f"{rounds} x {how.name}: writes pause for {statistics.median(pauses):.1f} s (median), at most "
          f"{max(pauses):.1f} s; none of {len(writers.acknowledged)} commits is lost or doubled", flush=True)


def commit_many(server: Server, commits: int, clients: int = 10) -> None:
    """Through SQL, since DuckDB would take ten times as long."""
    def run(*statements: str) -> None:
        with contextlib.closing(psycopg2.connect(host="127.0.0.1", port=server.port, dbname="lake")) as connection:
            connection.autocommit = True
            for statement in statements:
                connection.cursor().execute(statement)

    run("CREATE TABLE filler (n int)")
    with concurrent.futures.ThreadPoolExecutor(clients) as pool:
        list(pool.map(lambda _: run(*["INSERT INTO filler VALUES (1)"] * (commits // clients)), range(clients)))


def write_in_the_past(server: Server, data: Path, writers: Writers) -> tuple[str, list[int]]:
    """Returns a whole second by the server's clock, and the numbers that the lake had then."""
    library = subprocess.check_output(["faketime", "-f", "+0", "printenv", "LD_PRELOAD"], text=True).strip()
    server.start(LD_PRELOAD=library, FAKETIME=f"-{HOURS_BACK}h", FAKETIME_DONT_FAKE_MONOTONIC="1")
    with contextlib.closing(attach([server], data)) as duck:
        duck.sql("CREATE TABLE t (n int)")
    with writers.running([server], data):
        writers.await_commits()
    numbers = read_numbers([server], data)
    time.sleep(1)
    moment = datetime.datetime.now(datetime.UTC) - datetime.timedelta(hours=HOURS_BACK)
    with writers.running([server], data):
        writers.await_commits()
    server.stop(signal.SIGTERM)
    return moment.isoformat(" ", "seconds"), numbers


def run_all(folder: Path, rounds: int, commits: int, stack: contextlib.ExitStack) -> None:
    def make_server(name: str, store: str) -> Server:
        server = Server(folder / name, store)
        stack.callback(server.stop)
        return server

    data, writers, store = folder / "data", Writers(), "s3://original/catalog"
    (folder / "minio/original").mkdir(parents=True)
    os.environ["XDG_CACHE_HOME"] = str(folder / "cache")
    with contextlib.ExitStack() as first_minio:
        harness.start_minio(folder / "minio", first_minio)
        pair = [make_server(name, store) for name in "ab"]
        moment, numbers_then = write_in_the_past(pair[0], data, writers)
        for server in pair:
            server.start()
        replace_writer(pair, data, writers, signal.SIGTERM, rounds)
        replace_writer(pair, data, writers, signal.SIGKILL, rounds)
        commit_many(next(filter(Server.is_writer, pair)), commits)
        numbers_now = read_numbers(pair, data)
        for server in pair:
            server.stop()

        begin = time.monotonic()
        harness.varve("checkpoint", "create", folder / "past", f"--log-time={moment}", f"--catalog={store}")
        harness.varve("checkpoint", "restore", folder / "past", "--to=s3://original/recovered")
        recovered = make_server("recovered", "s3://original/recovered")
        recovered.start()
        assert read_numbers([recovered], data) == numbers_then
        print(f"recovery to {moment}, over {commits} commits back: read after {time.monotonic() - begin:.1f} s")
        recovered.stop()

    (folder / "minio/original").rename(folder / "original")
    shutil.copytree(folder / "original", folder / "minio/replica")
    harness.start_minio(folder / "minio", stack)
    copy = make_server("copy", "s3://replica/catalog")
    begin = time.monotonic()
    copy.start()
    assert read_numbers([copy], data) == numbers_now
    with writers.running([copy], data):
        writers.await_commits()
    print(f"service from a copy of the bucket: read and written after {time.monotonic() - begin:.1f} s")
    harness.varve("verify", "--files", f"--server=127.0.0.1:{copy.port}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=20, help="restarts, and kills")
    parser.add_argument("--commits", type=int, default=50_000, help="made after the moment to recover")
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as stack:
        try:
            run_all(Path(folder), arguments.rounds, arguments.commits, stack)
        except BaseException:
            for log in Path(folder).glob("*.log"):
                print(f"--- {log.name}\n{log.read_text()[-4000:]}", file=sys.stderr)
            raise


if __name__ == "__main__":
    main()
