"""Times a working day's statements on a lake in use. Another DuckDB commits a file before each sample."""

import statistics
import time
from collections.abc import Callable
from functools import partial

from . import live_statements
from .comparison import Catalog, Comparison, Operation, figure
from .live_lake import EPOCH, WRITTEN_ROWS, LiveLake, rows
from .operations import duck
from .replay import ALL_REQUESTS, SCANS, replaying
from .servers import Varve

SERVE_FLAGS = ("--maintain",)
FIRST_COMMITS = 2  # after which Varve indexes the paths of the table, once after each start
ROUNDS = 21
ROUNDS_OF_RECENT_ROWS = 7
ROUNDS_OF_SHORT_STATEMENTS = 101
LARGE_RESULTS = ("files by a text that prunes nothing", "files in top-N order", "all files", "statistics of all tables",
                 "query recent rows", "count all rows", "query a small table at a time", "delete recent rows",
                 "replace recent rows")
# {n} is the number of the round.
IN_DUCKDB = {
    "query recent rows": f"SELECT sum(c4) FROM lake.events WHERE {WRITTEN_ROWS}",
    "count all rows": "SELECT count(*) FROM lake.events",
    "query a small table": "SELECT sum(c4) FROM lake.t1 WHERE c6 < 15",
    "query a small table at a time":
        f"SELECT sum(c4) FROM lake.t1 AT (TIMESTAMP => TIMESTAMPTZ '{EPOCH} UTC' + to_hours(1 + {{n}}))",
    "insert one row": "INSERT INTO lake.t2 (c4) VALUES ({n})",
    "insert one file": f"INSERT INTO lake.events BY NAME {rows(100, 200)}",
    "delete recent rows":
        f"DELETE FROM lake.events WHERE {WRITTEN_ROWS} AND c4 BETWEEN 104 + 12 * {{n}} AND 115 + 12 * {{n}}",
    "replace recent rows": f"""BEGIN; DELETE FROM lake.events WHERE {WRITTEN_ROWS} AND c4 > 500;
        INSERT INTO lake.events BY NAME {rows(500, 600)}; COMMIT""",
    "add a column": "ALTER TABLE lake.events ADD COLUMN added{n} INTEGER DEFAULT 1",
    "widen a column": "ALTER TABLE lake.events ALTER added{n} TYPE BIGINT",
}


def _rounds_of(label: str) -> int:
    if label.endswith("recent rows"):
        return ROUNDS_OF_RECENT_ROWS
    return ROUNDS_OF_SHORT_STATEMENTS if label.startswith(("insert", "statistics")) else ROUNDS


def _print_floor(label: str, lake: LiveLake, catalogs: list[Catalog], before: Operation) -> None:
    def connect(catalog: Catalog, login: str = "") -> tuple[Catalog, Callable[[], object]]:
        if label not in IN_DUCKDB:
            return catalog, partial(catalog.new_client(login).query, live_statements.of_lake(lake)[label].sql)
        sql = IN_DUCKDB[label].format(n=ROUNDS_OF_RECENT_ROWS).removeprefix("BEGIN;").removesuffix("; COMMIT")
        return catalog, partial(catalog.new_duck(login).run, f"BEGIN; {sql}; ROLLBACK")

    varve = catalogs[0]
    assert isinstance(varve.server, Varve)
    with replaying(varve.server.conninfo, SCANS if label in IN_DUCKDB else ALL_REQUESTS) as login:
        clients = [connect(varve), connect(varve, login), *map(connect, catalogs[1:2])]
        samples: list[list[float]] = [[] for _ in clients]
        for number in range(_rounds_of(label)):
            for (catalog, ask), seconds in zip(clients, samples):
                before(catalog, number)
                start = time.perf_counter()
                ask()
                seconds.append(time.perf_counter() - start)
    waited, floor, *indexed = (1000 * statistics.median(seconds) for seconds in samples)
    ceiling = figure(indexed[0] / floor) if indexed else ""
    print(f"| {label} | {figure(waited)} | {figure(floor)} | {figure(waited / floor)} | {ceiling} |", flush=True)


def compare(lake: LiveLake, catalogs: list[Catalog], only: str) -> None:
    writers = {catalog: catalog.new_duck() for catalog in catalogs}
    clients = {catalog: catalog.new_client() for catalog in catalogs}

    def commit(catalog: Catalog, _: int) -> None:
        writers[catalog].run(f"INSERT INTO lake.events BY NAME {rows(0, 20)}")

    def add_column_and_commit(catalog: Catalog, number: int) -> None:
        catalog.duck.run(f"ALTER TABLE lake.events ADD COLUMN IF NOT EXISTS added{number} INTEGER DEFAULT 1")
        commit(catalog, number)

    for catalog in catalogs:
        for number in range(FIRST_COMMITS):
            commit(catalog, number)
        if isinstance(catalog.server, Varve):
            catalog.server.await_idle()

    run = Comparison(f"{lake.files:,} files in use, DuckDB 2.0's statements", catalogs, only)
    for label, statement in live_statements.of_lake(lake).items():
        run.time(label, _rounds_of(label), lambda catalog, _: clients[catalog].query(*statement), before=commit)
    run.print_mean()

    run = Comparison(f"{lake.files:,} files in use, in DuckDB", catalogs, only)
    for label, sql in IN_DUCKDB.items():
        lacks_column = label == "widen a column" and not run.wants("add a column")
        run.time(label, _rounds_of(label), duck(sql), before=add_column_and_commit if lacks_column else commit)
    run.print_mean()

    # Last, since Varve gets twice as many commits.
    print("\n| Large results | Varve | floor | ratio | ceiling |\n|---|--:|--:|--:|--:|")
    for label in filter(run.wants, LARGE_RESULTS):
        _print_floor(label, lake, catalogs, commit)
