#!/usr/bin/python3
"""Disk and memory by the size of a lake: one table of five columns, loaded through the server (docs/sizing.md)."""
import argparse
import contextlib
import subprocess
import tempfile
from pathlib import Path

from client.clients import Connection
from client.servers import Varve
from guard_bench import lake_statements

# DuckDB 1.5 reads both of these to plan a filtered query.
PLANNING_QUERIES = ("SELECT * FROM ducklake_data_file WHERE table_id = 1 AND end_snapshot IS NULL",
                    "SELECT * FROM ducklake_file_column_stats WHERE table_id = 1 AND column_id = 1")


def mebibytes_in(folder: Path) -> float:
    return sum(file.stat().st_size for file in folder.rglob("*") if file.is_file()) / 2**20


def peak_megabytes(varve: str, catalog: Path, statements: list[str]) -> int:
    """Runs the statements on a new server, and returns the most memory that it had resident."""
    with contextlib.closing(Varve(varve, catalog, ["--guard=off"])) as server:
        with contextlib.closing(Connection(server.conninfo)) as connection:
            for statement in statements:
                connection.run(statement)
        return server.peak_megabytes()


def measure(varve: str, catalog: Path, files: int) -> None:
    def run(*words: str) -> None:
        subprocess.run([varve, *words, f"--catalog={catalog}"], check=True, capture_output=True)

    run("init", "--ducklake-version=1.0", "--data-path=data/")
    peak_megabytes(varve, catalog, list(lake_statements(files)))
    run("flush", "--keep-changes=0")
    run("compact", "--full")
    started = peak_megabytes(varve, catalog, [])
    reading = peak_megabytes(varve, catalog, list(PLANNING_QUERIES))
    print(f"| {files:,} | {mebibytes_in(catalog):.1f} | {mebibytes_in(catalog / 'columnar'):.1f} | {started} "
          f"| {reading} |", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("varve", help="the program")
    parser.add_argument("--files", type=int, nargs="+", default=[5_000, 50_000, 500_000], help="sizes of the lake")
    options = parser.parse_args()
    print("| files | disk, MiB | of that columnar, MiB | memory after start, MB | memory after reading, MB |")
    print("|--:|--:|--:|--:|--:|")
    for files in options.files:
        with tempfile.TemporaryDirectory() as folder:
            measure(options.varve, Path(folder) / "lake.varve", files)


if __name__ == "__main__":
    main()
