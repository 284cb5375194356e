"""What a load of a large table through the Iceberg catalog costs. Varve alone."""

import json
import statistics
import time
import urllib.request
from collections.abc import Callable
from pathlib import Path

from .comparison import Catalog, figure
from .servers import Varve

SERVE_FLAGS = ("--iceberg=127.0.0.1:0", "--guard=off")  # the guard would keep the rows of the delete files
ROUNDS = 5


def load_seconds(server: Varve) -> float:
    uri = server.logged(r"the Iceberg catalog is at (\S+)")
    with urllib.request.urlopen(f"{uri}/v1/config") as response:
        prefix = json.load(response)["overrides"]["prefix"]
    start = time.perf_counter()
    with urllib.request.urlopen(f"{uri}/v1/{prefix}/namespaces/main/tables/big") as response:
        response.read()
    return time.perf_counter() - start


def print_loads(label: str, server: Varve, folder: Path, before: Callable[[], object]) -> None:
    """The median time, and the most that one load wrote."""
    seconds, written = [], []
    for _ in range(ROUNDS):
        before()
        known = set(folder.glob("*"))
        seconds.append(load_seconds(server))
        written.append([path.stat().st_size for path in set(folder.glob("*")) - known])
    most = max(written, key=len)
    print(f"| {label} | {figure(1000 * statistics.median(seconds))} | {len(most)} | {sum(most) / 1000:,.0f} |")


def measure(catalog: Catalog, files: int) -> None:
    server, folder = catalog.server, catalog.data_path / "main/big/_iceberg"
    assert isinstance(server, Varve)
    catalog.connection.run("DELETE FROM ducklake_delete_file")  # a load reads these, and they are not there

    def remove_derived_files() -> None:
        for path in folder.glob("*"):
            path.unlink()

    def insert(table: str, rows: int) -> Callable[[], object]:
        return lambda: catalog.duck.run(f"INSERT INTO lake.{table} (c0) FROM range({rows})")

    print(f"\n| Iceberg load, {files:,} files | ms | files written | kB |\n|---|--:|--:|--:|")
    print_loads("first", server, folder, remove_derived_files)
    print_loads("unchanged, after a commit to another table", server, folder, insert("small", 100))
    print_loads("after one append", server, folder, insert("big", 100))
    print_loads("after one inlined row", server, folder, insert("big", 1))
    print(f"| peak memory, MB | {server.peak_megabytes()} | | |")
    print_loads("after a restart", server, folder, server.restart)
