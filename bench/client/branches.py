"""What branches cost, each against the same work without them. Varve alone."""

import contextlib
import statistics
import time
from collections.abc import Callable
from pathlib import Path

from . import file_lists
from .clients import Connection
from .comparison import Catalog, figure
from .lakes import BIG, FILE_BYTES, ROWS_PER_FILE, SMALL, TEXT_COLUMN, TIME_COLUMN
from .servers import Varve

IDLE_BRANCHES = 200
MERGED_FILES = 100
APPENDS_PER_ROUND = 5

# Gets the number of the round.
Work = Callable[[int], object]


def seconds(work: Work, number: int) -> float:
    start = time.perf_counter()
    work(number)
    return time.perf_counter() - start


def medians(rounds: int, *works: Work, before: Work = lambda _: None) -> list[float]:
    """The works take turns, so that they meet the same noise."""
    times: list[list[float]] = [[] for _ in works]
    for number in range(rounds):
        before(number)
        for turn in range(len(works)):
            place = (number + turn) % len(works)
            times[place].append(seconds(works[place], number))
    return [statistics.median(each) for each in times]


def column_medians(samples: list[list[float]]) -> list[float]:
    return [statistics.median(sample[i] for sample in samples) for i in range(len(samples[0]))]


def print_row(label: str, measured: float, against: float | None, target: str) -> None:
    cells = ["", ""] if against is None else [figure(1000 * against), f"{measured / against:.2f}"]
    print("|", " | ".join([label, figure(1000 * measured), *cells, target]), "|", flush=True)


class Writer:
    """The only one that commits to a lake or branch while it is in use. Sends a commit as one message."""

    def __init__(self, connection: Connection) -> None:
        self.connection = connection
        (self.snapshot, self._version, self._catalog_id, self._file_id), = connection.run(
            "SELECT snapshot_id, schema_version, next_catalog_id, next_file_id FROM ducklake_snapshot "
            "ORDER BY snapshot_id DESC LIMIT 1")
        statistics_rows = connection.run("SELECT table_id, next_row_id FROM ducklake_table_stats")
        self._row_ids = {row[0]: row[1] for row in statistics_rows}

    def _commit(self, change: str, table: int, rows: int, size: int, statements: str) -> None:
        self.snapshot += 1
        self._row_ids[table] += rows
        self.connection.run(f"""BEGIN;
            INSERT INTO ducklake_snapshot
              VALUES ({self.snapshot}, now(), {self._version}, {self._catalog_id}, {self._file_id});
            {statements};
            UPDATE ducklake_table_stats SET record_count = record_count + {rows}, next_row_id = {self._row_ids[table]},
              file_size_bytes = file_size_bytes + {size} WHERE table_id = {table};
            INSERT INTO ducklake_snapshot_changes (snapshot_id, changes_made)
              VALUES ({self.snapshot}, '{change}:{table}');
            COMMIT""")

    def insert_row(self, _: int = 0) -> None:
        self._commit("inlined_insert", SMALL, 1, 0, f"INSERT INTO ducklake_inlined_data_{SMALL}_{SMALL} VALUES "
                     f"({self._row_ids[SMALL]}, {self.snapshot + 1}, NULL{', 50' * 10})")

    def append_files(self, prefix: str) -> list[str]:
        """Adds MERGED_FILES files to `big`, none of which the pruned file lists select. Returns their names."""
        first, self._file_id = self._file_id, self._file_id + MERGED_FILES
        ids = f"generate_series({first}::bigint, {self._file_id - 1}) i"
        bound = (f"CASE c WHEN {TIME_COLUMN} THEN '2099-01-01 00:00:00' WHEN {TEXT_COLUMN} THEN 'y' "
                 "ELSE '98000000000' END")
        self._commit("inserted_into_table", BIG, MERGED_FILES * ROWS_PER_FILE, MERGED_FILES * FILE_BYTES, f"""
            INSERT INTO ducklake_data_file (data_file_id, table_id, begin_snapshot, path, path_is_relative,
                file_format, record_count, file_size_bytes, footer_size, row_id_start)
              SELECT i, {BIG}, {self.snapshot + 1}, '{prefix}-' || i || '.parquet', true, 'parquet', {ROWS_PER_FILE},
                {FILE_BYTES}, 900, {self._row_ids[BIG]} + (i - {first}) * {ROWS_PER_FILE} FROM {ids};
            INSERT INTO ducklake_file_column_stats (data_file_id, table_id, column_id, column_size_bytes, value_count,
                null_count, min_value, max_value)
              SELECT i, {BIG}, c, 4000, {ROWS_PER_FILE}, 0, {bound}, {bound}
              FROM {ids}, generate_series(1, {TIME_COLUMN}) c ORDER BY 1, 3""")
        return [f"{prefix}-{number}.parquet" for number in range(first, self._file_id)]


class BranchBench:
    def __init__(self, catalog: Catalog) -> None:
        assert isinstance(catalog.server, Varve)
        self._server, self._duck = catalog.server, catalog.duck
        self._main = Writer(catalog.connection)

    def _connect(self, ref: str) -> contextlib.closing[Connection]:
        return contextlib.closing(Connection(f"{self._server.conninfo}@{ref}"))

    def _call(self, function: str, name: str, options: str = "") -> None:
        self._main.connection.run(f"SELECT * FROM varve.{function}('{name}'{options})")

    def create(self) -> None:
        rounds = 21
        created, committed = medians(rounds, lambda n: self._call("create_branch", f"new{n}"), self._main.insert_row)
        print_row("create a branch, against a one-row commit in SQL", created, committed, "2")
        for number in range(rounds):
            self._call("drop_branch", f"new{number}")

    def _sample(self) -> list[float]:
        """The time of a commit in SQL and through DuckDB, and the server's threads."""
        in_sql = medians(41, self._main.insert_row)
        through_duckdb = medians(41, lambda n: self._duck.run(f"INSERT INTO lake.t0 (c0) VALUES ({n})"))
        self._main = Writer(self._main.connection)
        return [*in_sql, *through_duckdb, self._server.threads()]

    def idle(self) -> None:
        """The branches come and go several times, so that both sides meet the same noise."""
        without = [self._sample()]
        beside: list[list[float]] = []
        for _ in range(5):
            for function, samples in ("create_branch", beside), ("drop_branch", without):
                for number in range(IDLE_BRANCHES):
                    self._call(function, f"idle{number}")
                samples.append(self._sample())
        sql, duckdb, threads = zip(column_medians(beside), column_medians(without))
        for label, (measured, against) in ("in SQL", sql), ("through DuckDB", duckdb):
            print_row(f"one-row commit {label}, {IDLE_BRANCHES} idle branches against none", measured, against, "1.1")
        print(f"| … the server's threads | {threads[0]:.0f} | {threads[1]:.0f} | {threads[0] / threads[1]:.2f} | 1 |")

    def merge(self) -> float:
        """Main has appended to the same table since the fork."""
        (root,), = self._main.connection.run("SELECT value FROM ducklake_metadata WHERE key = 'data_path'")
        folder = Path(str(root), "main/big")
        folder.mkdir(parents=True, exist_ok=True)

        def load(_: int) -> None:
            self._call("create_branch", "load")
            with self._connect("load") as connection:
                for name in Writer(connection).append_files("load"):
                    (folder / name).touch()  # a merge looks for the branch's files
            Writer(self._main.connection).append_files("main")

        merged, = medians(15, lambda _: self._call("merge", "load", ", strict => false"), before=load)
        self._main = Writer(self._main.connection)
        return merged

    def _compare_file_lists(self, label: str, fork: int, before: Work = lambda _: None) -> None:
        with self._connect("read") as branch, self._connect("main") as main:
            def on_branch(number: int) -> list[tuple[object, ...]]:
                return branch.run(file_lists.by_integer(BIG, 200_000 + number, fork))

            def on_main(number: int) -> list[tuple[object, ...]]:
                return main.run(file_lists.by_integer(BIG, 200_000 + number, self._main.snapshot))

            on_both = medians(21, on_branch, on_main, before=before)
            if not on_main(0) or sorted(on_branch(0)) != sorted(on_main(0)):
                raise RuntimeError(f"{label}: the results differ or are empty")
        print_row(f"pruned file list, branch against main{label}", on_both[0], on_both[1], "2")

    def read(self) -> None:
        """Restarts the server, which ends the catalog's clients."""
        def append(_: int) -> None:
            for _ in range(APPENDS_PER_ROUND):
                self._main.append_files("main")

        fork = self._main.snapshot
        self._call("create_branch", "read")
        self._compare_file_lists("", fork)
        self._compare_file_lists(", while main appends", fork, append)
        self._main.connection.run("SELECT * FROM varve.flush()")
        self._main.connection.close()
        self._duck.close()
        self._server.restart()
        self._compare_file_lists(", after a flush and a restart", fork)


def measure(catalog: Catalog, files: int, merge_times: dict[int, float]) -> None:
    """`merge_times`: by the number of files, of the lakes measured so far; this one is added."""
    print(f"\n| {files:,} files, branches | ms | against | ratio | target |\n|---{'|--:' * 4}|")
    bench = BranchBench(catalog)
    bench.create()
    first = next(iter(merge_times), None)
    merge_times[files] = bench.merge()
    label = f"merge a branch of {MERGED_FILES} files"
    if first is None:
        print_row(label, merge_times[files], None, "")
    else:
        print_row(f"{label}, against {first:,} files", merge_times[files], merge_times[first], "1.2")
    bench.idle()
    bench.read()
