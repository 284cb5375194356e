#!/usr/bin/python3
"""Many lakes, of which a few are busy, on two servers in the production configuration and MinIO.

$VARVE, $DUCKDB and $MINIO name the programs. Prints the figures of docs/costs.md, and fails if a commit is lost.
"""
import argparse
import concurrent.futures
import contextlib
import importlib
import itertools
import os
import random
import signal
import statistics
import sys
import tempfile
import threading
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
# These have no type annotations.
Pair: Any = importlib.import_module("tests.soak.pair").Pair
harness: Any = importlib.import_module("harness")

SETTLING_SECONDS = 75  # for the jobs that follow a commit within a minute
IDLE_SECONDS = 60
FILE_ROWS = 20


class Writer:
    """A DuckDB that stays attached, and inserts a file with a new number twice a second."""

    def __init__(self, pair: Any, lake: str) -> None:
        self.duck = pair.attach(harness.DuckDb(), lake)
        self.acknowledged: list[tuple[int, float, float]] = []  # the number, and when its insert began and ended

    def write(self, is_stopped: threading.Event) -> None:
        with contextlib.closing(self.duck):
            for number in itertools.count(1):
                if is_stopped.wait(0.5):
                    break
                with contextlib.suppress(harness.CommandError):
                    begin = time.monotonic()
                    self.duck.sql(f"INSERT INTO lake.t SELECT {number} FROM range({FILE_ROWS})")
                    self.acknowledged.append((number, begin, time.monotonic()))
            stored = dict(self.duck.sql("SELECT n, count(*) FROM lake.t GROUP BY n"))
        assert all(stored.get(number) == FILE_ROWS for number, _, _ in self.acknowledged), "a commit is lost or doubled"

    def first_commit_after(self, moment: float) -> float:
        return float(harness.eventually(
            lambda: next((end for _, begin, end in self.acknowledged if begin > moment), None)))


@contextlib.contextmanager
def writing(pair: Any, lakes: list[str]) -> Iterator[list[Writer]]:
    writers, is_stopped = [Writer(pair, lake) for lake in lakes], threading.Event()
    with concurrent.futures.ThreadPoolExecutor(len(writers)) as pool:
        jobs = [pool.submit(writer.write, is_stopped) for writer in writers]
        try:
            yield writers
        finally:
            is_stopped.set()
        for job in jobs:
            job.result()


@contextlib.contextmanager
def reporting_peaks(pair: Any) -> Iterator[None]:
    peaks: dict[str, int] = {}
    is_stopped = threading.Event()

    def watch() -> None:
        for node in itertools.cycle(pair.nodes):
            if is_stopped.wait(0.05):
                return
            with contextlib.suppress(AttributeError, KeyError, OSError):  # it is being restarted
                peaks.update({name: max(value, peaks.get(name, 0)) for name, value in node.usage().items()})

    threading.Thread(target=watch, daemon=True).start()
    yield
    is_stopped.set()
    print(f"  peaks of either server: {peaks}", flush=True)


def await_settled(pair: Any, open_lakes: int) -> None:
    """Until both servers have visited every lake."""
    pair.await_ready()
    for _ in range(3):
        time.sleep(1)
        harness.eventually(lambda: all(node.metric('lakes{state="open"}') <= open_lakes for node in pair.nodes))


def report_idle_requests(pair: Any, lakes: int) -> None:
    def count() -> list[float]:
        return [node.metric("shared_log_requests_total") for node in pair.nodes]

    time.sleep(SETTLING_SECONDS if lakes > 1 else 0)
    await_settled(pair, 0)
    before = count()
    time.sleep(IDLE_SECONDS)
    writer, follower = ((after - first) / IDLE_SECONDS for first, after in zip(before, count()))
    print(f"  idle requests a second: writer {writer:.2f}, follower {follower:.2f}", flush=True)


def report_closed_lakes(pair: Any, lakes: list[str], when: str) -> None:
    seconds = []
    with contextlib.closing(harness.DuckDb()) as duck:
        for lake in random.sample(lakes, min(20, len(lakes))):
            begin = time.monotonic()
            assert pair.attach(duck, lake).sql("SELECT count(n + 1) FROM lake.t") == [(FILE_ROWS,)]
            seconds.append(time.monotonic() - begin)
    if seconds:
        print(f"  attach and query a closed lake, {when}: median {statistics.median(seconds):.2f} s, "
              f"at most {max(seconds):.2f} s", flush=True)


def report_failovers(pair: Any, writers: list[Writer], idle: list[str], how: signal.Signals, rounds: int) -> None:
    seconds = []
    for _ in range(rounds):
        await_settled(pair, len(writers))
        old = pair.writer()
        harness.eventually(lambda: pair.other(old).metric("shared_log_writer_silent_seconds") < 0.5)  # the worst moment
        begin = time.monotonic()
        old.stop(how)
        stopped = time.monotonic()
        seconds.append(max(writer.first_commit_after(stopped) for writer in writers) - begin)
        report_closed_lakes(pair, idle, "right after the failover")
        old.start()
    print(f"  {how.name} until all busy lakes commit: {', '.join(f'{one:.1f}' for one in seconds)} s", flush=True)


def run(folder: Path, lakes: int, busy: int, rounds: int) -> None:
    print(f"{lakes} lakes, {busy} busy", flush=True)
    names = [f"lake{i}" for i in range(lakes)]
    folder.mkdir()
    with Pair(folder, f"s3://bucket/{folder.name}", "--take-over-after=2s", "--close-after=10s") as pair:
        pair.start()
        with reporting_peaks(pair):
            with concurrent.futures.ThreadPoolExecutor(3) as pool:
                first_rows = f"CREATE TABLE lake.t AS SELECT 0 AS n FROM range({FILE_ROWS})"
                list(pool.map(pair.create, names, itertools.repeat(first_rows)))
            report_idle_requests(pair, lakes)
            with writing(pair, names[:busy]) as writers:
                report_closed_lakes(pair, names[busy:], "beside the busy ones")
                for how in signal.SIGTERM, signal.SIGKILL:
                    report_failovers(pair, writers, names[busy:], how, rounds)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--lakes", type=int, default=1000)
    parser.add_argument("--busy", type=int, default=10)
    parser.add_argument("--rounds", type=int, default=2, help="restarts, and kills")
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory() as name, contextlib.ExitStack() as stack:
        folder = Path(name)
        os.makedirs(folder / "minio/bucket")
        harness.start_minio(folder / "minio", stack)
        run(folder / "one", 1, 1, arguments.rounds)
        run(folder / "many", arguments.lakes, arguments.busy, arguments.rounds)


if __name__ == "__main__":
    main()
