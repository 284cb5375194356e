"""Runs an operation on each catalog in turn, checks that the results agree, and prints a row of Markdown."""

import contextlib
import re
import statistics
import time
from collections.abc import Callable, Sequence
from pathlib import Path

from .clients import Connection, DuckDb
from .released_client import ReleasedClient
from .servers import Postgres, Varve, cpu_seconds_of


class Catalog:
    """A lake on one server, and its clients."""

    def __init__(self, server: Varve | Postgres, conninfo: str, duckdb: str, data_path: Path,
                 cleanup: contextlib.ExitStack) -> None:
        self.server, self._conninfo = server, conninfo
        self._duckdb, self.data_path, self._cleanup = duckdb, data_path, cleanup
        self.duck = self.new_duck()
        self.connection = self.new_connection()

    def new_connection(self) -> Connection:
        return self._cleanup.enter_context(contextlib.closing(Connection(self._conninfo)))

    def new_client(self, login: str = "") -> ReleasedClient:
        """`login` overrides parts of the connection string."""
        return self._cleanup.enter_context(contextlib.closing(ReleasedClient(f"{self._conninfo} {login}")))

    def client_cpu_seconds(self) -> float:
        """Of this thread and of the first DuckDB."""
        return time.thread_time() + cpu_seconds_of(self.duck.pid())

    def new_duck(self, login: str = "") -> DuckDb:
        duck = DuckDb(self._duckdb, f"{self._conninfo} {login}", self.data_path)
        return self._cleanup.enter_context(contextlib.closing(duck))


# Gets the catalog and the number of the round, and returns what must be the same on all catalogs.
Operation = Callable[[Catalog, int], object]


def figure(value: float) -> str:
    return f"{value:,.0f}" if value >= 100 else f"{value:.1f}" if value >= 10 else f"{value:.2f}"


class Comparison:
    """`catalogs`: Varve, then the indexed and the stock PostgreSQL as far as they take part."""

    def __init__(self, title: str, catalogs: list[Catalog], only: str) -> None:
        self.catalogs, self._only = catalogs, only
        self._speedups: list[float] = []
        print(f"\n| {title} | Varve | indexed | stock | speedup | Varve CPU | indexed CPU | client CPU |")
        print(f"|---{'|--:' * 7}|")

    def wants(self, label: str) -> bool:
        return re.search(self._only, label) is not None

    def time(self, label: str, rounds: int, operation: Operation, *, before: Operation | None = None) -> None:
        """Prints the medians of the client's time and of the server's processor time, in milliseconds."""
        if not self.wants(label):
            return
        waited: list[list[float]] = [[] for _ in self.catalogs]
        used: list[list[float]] = [[] for _ in self.catalogs]
        of_client: list[float] = []
        for number in range(rounds):
            results = []
            for turn in range(len(self.catalogs)):
                place = (number + turn) % len(self.catalogs)
                catalog = self.catalogs[place]
                if before:
                    before(catalog, number)
                cpu, own, start = catalog.server.cpu_seconds(), catalog.client_cpu_seconds(), time.perf_counter()
                results.append(operation(catalog, number))
                waited[place].append(time.perf_counter() - start)
                if place == 0:
                    of_client.append(catalog.client_cpu_seconds() - own)
                used[place].append(catalog.server.cpu_seconds() - cpu)
            if any(result != results[0] for result in results):
                raise RuntimeError(f"{label}: the results differ: {[str(result)[:300] for result in results]}")
        medians = [statistics.median(s) for s in waited]
        self._speedups += [indexed / medians[0] for indexed in medians[1:2]]
        self.print_row(label, medians, [statistics.median(s) for s in used], [statistics.median(of_client)])

    def print_mean(self) -> None:
        if self._speedups:
            mean = figure(statistics.geometric_mean(self._speedups))
            print(f"| geometric mean of {len(self._speedups)} | | | | {mean} | | | |", flush=True)

    @staticmethod
    def print_row(label: str, waited: list[float], used: list[float], of_client: Sequence[float] = ()) -> None:
        def cells(seconds: Sequence[float], count: int) -> list[str]:
            return ([figure(1000 * value) for value in seconds] + [""] * count)[:count]

        speedup = figure(waited[1] / waited[0]) if len(waited) > 1 else ""
        row = [label, *cells(waited, 3), speedup, *cells(used, 2), *cells(of_client, 1)]
        print("|", " | ".join(row), "|", flush=True)
