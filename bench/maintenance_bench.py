#!/usr/bin/python3
"""A fold against DuckDB's own merge, and a query on a streamed table with and without --maintain."""
import argparse
import contextlib
import statistics
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

from client.clients import Connection, DuckDb
from client.servers import Varve, cpu_seconds_of

ROWS = ("SELECT range AS id, hash(range) % 1000 AS customer, (hash(range) % 100000) / 100 AS amount,"
        " TIMESTAMP '2026-01-01' + to_seconds(range) AS created, md5(range::VARCHAR) AS note FROM range({}, {})")
LIVE_FILES = "SELECT count(*) FROM ducklake_data_file WHERE end_snapshot IS NULL"


@contextlib.contextmanager
def lake(options: argparse.Namespace, *flags: str) -> Iterator[tuple[Varve, DuckDb, Connection]]:
    with (tempfile.TemporaryDirectory() as folder,
          contextlib.closing(Varve(options.varve, Path(folder) / "catalog", list(flags))) as server,
          contextlib.closing(DuckDb(options.duckdb, server.conninfo, Path(folder) / "data")) as shell,
          contextlib.closing(Connection(server.conninfo)) as catalog):
        shell.run(f"USE lake; CREATE TABLE t AS {ROWS.format(0, 0)}")
        yield server, shell, catalog


def compaction_seconds(options: argparse.Namespace, folds: bool) -> float:
    """The processor time of client, server and worker."""
    with lake(options) as (server, shell, catalog):
        for first in range(0, options.files * options.rows, options.rows):
            shell.run(f"INSERT INTO t {ROWS.format(first, first + options.rows)}")
        shell.run("SET threads = 1")

        def spent() -> float:
            return server.cpu_seconds() + server.worker_cpu_seconds() + cpu_seconds_of(shell.pid())

        start = spent()
        if folds:
            catalog.run("CALL varve.maintenance_apply()")
        else:
            shell.run("CALL ducklake_merge_adjacent_files('lake')")
        seconds = spent() - start
        assert catalog.run(LIVE_FILES) == [(1,)]
        return seconds


def streamed_query(options: argparse.Namespace, *flags: str) -> tuple[int, float, str]:
    """Live files, median seconds and the answer, right after the last of many small commits."""
    with lake(options, *flags) as (_, shell, catalog):
        for commit in range(options.commits):
            shell.run(f"DELETE FROM t WHERE id = {commit * 25}" if commit % 5 == 4
                      else f"INSERT INTO t {ROWS.format(commit * 50, commit * 50 + 50)}")
        (files,), = catalog.run(LIVE_FILES)
        times = []
        for _round in range(9):
            start = time.perf_counter()
            answer = shell.run("SELECT count(DISTINCT customer), sum(id) FROM t")
            times.append(time.perf_counter() - start)
        return files, statistics.median(times), answer


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("varve", help="the program")
    parser.add_argument("duckdb", help="a shell with the ducklake and postgres extensions")
    parser.add_argument("--files", type=int, default=20, help="to compact")
    parser.add_argument("--rows", type=int, default=100_000, help="in each of them")
    parser.add_argument("--commits", type=int, default=500, help="to the streamed table")
    options = parser.parse_args()
    pairs = [(compaction_seconds(options, True), compaction_seconds(options, False)) for _ in range(3)]
    fold, merge = (statistics.median(column) for column in zip(*pairs))
    print(f"processor seconds: fold {fold:.2f}, DuckDB's merge {merge:.2f}, ratio {fold / merge:.2f}", flush=True)
    plain, maintained = streamed_query(options), streamed_query(options, "--maintain")
    assert plain[2] == maintained[2]
    for name, (files, seconds, _) in ("without --maintain", plain), ("with --maintain", maintained):
        print(f"streamed table {name}: {files} live files, query {seconds * 1000:.0f} ms")


if __name__ == "__main__":
    main()
