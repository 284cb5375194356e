"""Generates each lake once, and serves fresh copies of it."""

import argparse
import contextlib
import os
import shutil
import subprocess
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path

from . import lakes
from .clients import Connection, DuckDb, execute
from .comparison import Catalog
from .servers import Postgres, Varve

# Gets a connection to a lake that has its first tables, and returns the statements that add the rest.
Filling = Callable[[Connection], Iterable[str]]


class Workbench:
    def __init__(self, options: argparse.Namespace, folder: Path, postgres: Postgres) -> None:
        self._options, self._folder, self._postgres = options, folder, postgres

    def _import(self, name: str, catalog: Path) -> None:
        shutil.rmtree(catalog, ignore_errors=True)
        subprocess.run([self._options.varve, "import", f"--from=postgres:{self._postgres.conninfo(name)}",
                        "--keep-anomalies", f"--catalog={catalog}"], check=True, capture_output=True)

    def generate(self, name: str, small_tables: int, fill: Filling, *,
                 create: Callable[[DuckDb, int], None] = lakes.create_tables,
                 indexes: Iterable[str] = lakes.INDEXES) -> None:
        """Leaves the lake in PostgreSQL, and in Varve before and after it was filled. Keeps one that is complete."""
        saved = self._folder / name
        if (saved / "filled").exists():
            return
        shutil.rmtree(saved, ignore_errors=True)
        saved.mkdir()
        conninfo = self._postgres.create_database(name)
        with contextlib.closing(DuckDb(self._options.duckdb, conninfo, saved / "data")) as duck:
            create(duck, small_tables)
        self._import(name, saved / "unfilled")
        with contextlib.closing(Connection(conninfo)) as connection:
            for statement in fill(connection):
                connection.run(statement)
        execute(conninfo, "VACUUM FULL ducklake_data_file", "VACUUM (FREEZE, ANALYZE)")
        execute(self._postgres.create_database(f"{name}_indexed", name),
                *(f"CREATE INDEX ON ducklake_{index}" for index in indexes), "ANALYZE")
        shutil.copytree(saved / "data", saved / "first-data")
        self._import(name, saved / "filled")

    @contextlib.contextmanager
    def serve(self, name: str, growth: Iterable[str] | None = None, *, alone: bool = False,
              flags: Iterable[str] = ()) -> Iterator[list[Catalog]]:
        """With `growth`, Varve starts with the unfilled lake and gets these commits. `alone`: without peers."""
        saved = self._folder / name
        for copy, original in (("served", "filled" if growth is None else "unfilled"), ("data", "first-data")):
            shutil.rmtree(saved / copy, ignore_errors=True)
            shutil.copytree(saved / original, saved / copy)
        templates = [("indexed", f"{name}_indexed"), ("stock", name)][:0 if alone else self._options.peers]
        peers = [self._postgres.create_database(peer, template) for peer, template in templates]
        with contextlib.ExitStack() as cleanup:
            varve = Varve(self._options.varve, saved / "served", [*self._options.serve_flag, *flags])
            cleanup.callback(varve.close)
            if growth is not None:
                execute(varve.conninfo, *growth)
                varve.await_idle()  # as the peers have been vacuumed
            os.sync()
            served: list[tuple[Varve | Postgres, str]] = [(varve, varve.conninfo)]
            served += [(self._postgres, conninfo) for conninfo in peers]
            yield [Catalog(server, conninfo, self._options.duckdb, saved / "data", cleanup)
                   for server, conninfo in served]
            print(f"\nVarve's peak memory: {varve.peak_megabytes():,} MB", flush=True)
