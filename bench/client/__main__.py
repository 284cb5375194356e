"""Times what a client waits for on Varve and on PostgreSQL, with and without indexes, and prints Markdown tables."""

import argparse
import contextlib
import tempfile
from collections.abc import Iterator
from pathlib import Path

from . import branches, iceberg, lakes, live, live_lake, operations
from .clients import Connection
from .comparison import Comparison
from .servers import Postgres
from .workbench import Workbench

SCENARIOS = ("live", "imported", "grown", "rights", "busy", "branches", "tables", "inlined", "wide", "bulk",
             "iceberg")
MANY_TABLES = 10_000
INLINED_ROWS = 1_000_000
SNAPSHOTS_PER_COMMIT = 10


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python3 -m bench.client", description=__doc__)
    parser.add_argument("--varve", required=True, help="the program")
    parser.add_argument("--duckdb", required=True, help="a DuckDB shell with the ducklake and postgres extensions")
    parser.add_argument("--postgres", required=True, type=Path, help="the folder of PostgreSQL's programs")
    parser.add_argument("--files", type=int, nargs="+", default=[50_000], help="in each large table")
    parser.add_argument("--scenarios", nargs="+", choices=SCENARIOS, default=SCENARIOS)
    parser.add_argument("--only", default="", help="a regular expression for the operations")
    parser.add_argument("--peers", type=int, choices=(0, 1, 2), default=2,
                        help="0: Varve alone; 1: and the indexed PostgreSQL; 2: and the stock one")
    parser.add_argument("--serve-flag", action="append", default=[], help="for varve serve; can be repeated")
    parser.add_argument("--keep", type=Path, help="a folder that keeps the generated lakes for later runs")
    return parser.parse_args()


def generate_large_lake(bench: Workbench, files: int) -> str:
    """Returns its name."""
    name = f"files_{files}"
    bench.generate(name, 200, lambda _: lakes.History(files).commits(lakes.SNAPSHOTS))
    return name


def compare_large_lakes(bench: Workbench, options: argparse.Namespace, files: int) -> None:
    history = lakes.History(files)
    for scenario, title, run in (("imported", "imported", operations.everything),
                                 ("grown", "grown through the server", operations.read_and_write),
                                 ("rights", "with a branch and users", operations.read_files_otherwise),
                                 ("busy", "with a concurrent writer", operations.write_during_bulk_changes)):
        if scenario in options.scenarios:
            name = generate_large_lake(bench, files)
            with bench.serve(name, history.commits(SNAPSHOTS_PER_COMMIT) if scenario == "grown" else None) as catalogs:
                run(Comparison(f"{files:,} files, {title}", catalogs, options.only))
    if "iceberg" in options.scenarios:
        with bench.serve(generate_large_lake(bench, files), alone=True, flags=iceberg.SERVE_FLAGS) as (catalog,):
            iceberg.measure(catalog, files)


def compare_live_lakes(bench: Workbench, only: str, files: int) -> None:
    name, lake = f"live_{files}", live_lake.LiveLake(files)
    bench.generate(name, live_lake.SMALL_TABLES, lambda _: lake.statements(), create=live_lake.create_tables,
                   indexes=live_lake.INDEXES)
    with bench.serve(name, flags=live.SERVE_FLAGS) as catalogs:
        live.compare(lake, catalogs, only)


def measure_branches(bench: Workbench, sizes: list[int]) -> None:
    merge_times: dict[int, float] = {}
    for files in sizes:
        with bench.serve(generate_large_lake(bench, files), alone=True) as (catalog,):
            branches.measure(catalog, files, merge_times)


def add_many_tables(connection: Connection) -> Iterator[str]:
    (next_id, version), = connection.run("SELECT max(next_catalog_id), max(schema_version) FROM ducklake_snapshot")
    return lakes.many_tables(next_id, version + 1, MANY_TABLES)


def main() -> None:
    options = parse_options()
    with contextlib.ExitStack() as cleanup:
        folder = (options.keep or Path(cleanup.enter_context(tempfile.TemporaryDirectory()))).absolute()
        folder.mkdir(exist_ok=True)
        folder.chmod(0o755)  # PostgreSQL may run as another user
        postgres = cleanup.enter_context(contextlib.closing(Postgres(options.postgres.absolute(), folder / "postgres")))
        bench = Workbench(options, folder, postgres)
        for files in options.files:
            if "live" in options.scenarios:
                compare_live_lakes(bench, options.only, files)
            compare_large_lakes(bench, options, files)
        if "branches" in options.scenarios:
            measure_branches(bench, options.files)
        if "tables" in options.scenarios:
            bench.generate("many_tables", 50, add_many_tables)
            with bench.serve("many_tables") as catalogs:
                operations.with_many_tables(Comparison(f"{MANY_TABLES:,} tables", catalogs, options.only))
        if "inlined" in options.scenarios:
            bench.generate("inlined_rows", 10, lambda _: [lakes.inlined_rows(INLINED_ROWS)])
            for run in (operations.with_inlined_rows, operations.write_during_flush):
                with bench.serve("inlined_rows") as catalogs:
                    run(Comparison(f"{INLINED_ROWS:,} inlined rows", catalogs, options.only))
        if "wide" in options.scenarios:
            bench.generate("few_tables", 10, lambda _: [])
            with bench.serve("few_tables") as catalogs:
                operations.with_wide_table(Comparison(f"{operations.WIDE_COLUMNS} columns", catalogs, options.only))
        if "bulk" in options.scenarios:
            bench.generate("few_tables", 10, lambda _: [])
            for run in (operations.insert_listed_files, operations.write_during_listed_files,
                        operations.insert_in_bulk):
                with bench.serve("few_tables") as catalogs:
                    run(Comparison("A bulk insert", catalogs, options.only))


if __name__ == "__main__":
    main()
