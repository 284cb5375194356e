"""Times the same operations on Varve alone, in two lakes of which one is ten times the other."""

import argparse
import contextlib
import os
import shutil
import statistics
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path

from . import file_lists, lakes, operations
from .clients import DuckDb, execute
from .comparison import Catalog, figure
from .servers import Varve

FILES_PER_SNAPSHOT = 5
SNAPSHOTS_PER_COMMIT = 10
MEMORY_LIMIT = 4 * 10**9

Figures = Iterator[tuple[str, float]]


def administer(options: argparse.Namespace, catalog: Path, *commands: str) -> None:
    for command in commands:
        subprocess.run([options.varve, *command.split(), f"--catalog={catalog}"], check=True, capture_output=True)


def grow(options: argparse.Namespace, folder: Path, files: int) -> None:
    """Leaves the catalog `grown` in the folder, with half of the files in each large table."""
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    with contextlib.closing(Varve(options.varve, folder / "growing", [])) as server:
        with contextlib.closing(DuckDb(options.duckdb, server.conninfo, folder / "data")) as duck:
            lakes.create_tables(duck, 10)
        execute(server.conninfo, *lakes.History(files // 2).commits(SNAPSHOTS_PER_COMMIT))
        for first in range(lakes.LAST_SNAPSHOT + 1, files // FILES_PER_SNAPSHOT, lakes.SNAPSHOTS):
            execute(server.conninfo, lakes.add_snapshots(first, first + lakes.SNAPSHOTS - 1,
                                                         f"'inlined_insert:{lakes.SMALL}'"))
        administer(options, folder / "growing", "flush", "compact --full")
        server.await_idle()
        print(f"{files:,} files: {server.peak_megabytes():,} MB of memory while growing", flush=True)
    (folder / "growing").rename(folder / "grown")


def milliseconds(work: Callable[[], object], rounds: int = 1) -> float:
    times = []
    for _ in range(rounds):
        start = time.perf_counter()
        work()
        times.append(1000 * (time.perf_counter() - start))
    return statistics.median(times)


@contextlib.contextmanager
def serve_copy(options: argparse.Namespace, folder: Path) -> Iterator[tuple[Varve, Catalog, float]]:
    """Also gives the milliseconds of a restart."""
    shutil.rmtree(folder / "served", ignore_errors=True)
    shutil.copytree(folder / "grown", folder / "served")
    os.sync()
    with contextlib.ExitStack() as cleanup:
        server = cleanup.enter_context(contextlib.closing(Varve(options.varve, folder / "served", [])))
        restart = milliseconds(server.restart, 3)
        server.limit_memory(MEMORY_LIMIT)
        yield server, Catalog(server, server.conninfo, options.duckdb, folder / "data", cleanup), restart


def measure(options: argparse.Namespace, folder: Path) -> Figures:
    yield "disk, MB", sum(file.stat().st_size for file in (folder / "grown").rglob("*")) / 10**6
    expire = partial(administer, options, folder / "served", "gc apply --keep-last=1", "excise apply")
    with serve_copy(options, folder) as (server, catalog, restart):
        yield "restart", restart
        for label, rounds, statement in (
                ("attach and first query", 5, f"DETACH lake; {catalog.duck.attach}; SELECT sum(c1) FROM lake.small"),
                ("first file into a large table", 1, "INSERT INTO lake.big (c0) FROM range(20)"),
                ("insert one row", 61, "INSERT INTO lake.small (c0) VALUES (1)"),
                ("range query, large table", 3, operations.LARGE_RANGE.format(""))):
            yield label, milliseconds(partial(catalog.duck.run, statement), rounds)
        pruned = partial(catalog.new_client().query, file_lists.by_integer(lakes.BIG, 200_000))
        yield "SQL: pruned file list", milliseconds(pruned, 21)
        yield "drop a large table", milliseconds(partial(catalog.duck.run, operations.DROP))
        yield "expire and excise all old snapshots", milliseconds(expire)
        yield "peak memory, MB", server.peak_megabytes()
    with serve_copy(options, folder) as (_, catalog, _):
        drop = partial(catalog.duck.run, operations.DROP)
        yield "longest one-row insert during the drop", 1000 * operations.longest_wait(catalog, drop)
        yield "longest one-row insert during the expiry", 1000 * operations.longest_wait(catalog, expire)


def main() -> None:
    parser = argparse.ArgumentParser(prog="python3 -m bench.client.scale", description=__doc__)
    parser.add_argument("--varve", required=True, help="the program")
    parser.add_argument("--duckdb", required=True, help="a DuckDB shell with the ducklake and postgres extensions")
    parser.add_argument("--files", type=int, default=5_000_000, help="in the larger lake")
    parser.add_argument("--keep", type=Path, help="a folder that keeps the grown lakes for later runs")
    options = parser.parse_args()
    sizes, columns = (options.files // 10, options.files), []
    with tempfile.TemporaryDirectory() as scratch:
        for files in sizes:
            folder = (options.keep or Path(scratch)).absolute() / f"scale_{files}"
            if not (folder / "grown").exists():
                grow(options, folder, files)
            columns.append(list(measure(options, folder)))
    print(f"\n| | {sizes[0]:,} files | {sizes[1]:,} files | ratio |\n|---|--:|--:|--:|")
    for (label, small), (_, large) in zip(*columns, strict=True):
        print(f"| {label} | {figure(small)} | {figure(large)} | {large / small:.1f} |")


if __name__ == "__main__":
    main()
