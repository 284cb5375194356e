#!/usr/bin/python3
"""What maintenance costs: a fold against DuckDB's own merge, a query on a streamed table, and large backlogs."""
import argparse
import collections
import concurrent.futures
import contextlib
import re
import statistics
import tempfile
import time
import uuid
from collections.abc import Iterator
from pathlib import Path

from client.clients import Connection, DuckDb
from client.servers import Varve, cpu_seconds_of

ROWS = ("SELECT range AS id, hash(range) % 1000 AS customer, (hash(range) % 100000) / 100 AS amount,"
        " TIMESTAMP '2026-01-01' + to_seconds(range) AS created, md5(range::VARCHAR) AS note FROM range({}, {})")
FILES_PER_INSERT = 1000
# Half of an upsert's rows are new. Of the others, half are anywhere and half in the newest hundredth.
UPSERT_BASE, UPSERT_ROWS, UPSERT_SECONDS = 1_000_000, 1000, 5
LIVE_FILES = "SELECT count(*) FROM ducklake_data_file WHERE end_snapshot IS NULL"
# Columns, the rows of an insert, the number of inserts, and a further statement.
HARD_TABLES = {
    "2 GB of sorted rows": ("hash(range) AS k, repeat(md5(range::VARCHAR), 31) AS body", 170_000, 12,
                            "ALTER TABLE hard SET SORTED BY (k)"),
    "rows of 1 MB": ("range AS id, repeat(md5(range::VARCHAR), 32768) AS body", 100, 12, ""),
    "embeddings": ("range AS id, [(hash(range, i) % 1000)::FLOAT FOR i IN range(1536)] AS v", 4_000, 12, ""),
    "1,000 partitions": ("range AS id, range % 1000 AS p", 20_000, 3, "ALTER TABLE hard SET PARTITIONED BY (p)"),
}


@contextlib.contextmanager
def lake(options: argparse.Namespace, *flags: str, data: str = "") -> Iterator[tuple[Varve, DuckDb, Connection]]:
    elsewhere = Path(data) if data else options.bucket and f"{options.bucket}/{uuid.uuid4()}"
    with (tempfile.TemporaryDirectory() as folder,
          contextlib.closing(Varve(options.varve, Path(folder) / "catalog", list(flags))) as server,
          contextlib.closing(DuckDb(options.duckdb, server.conninfo, elsewhere or Path(folder) / "data")) as shell,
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


def write_small_files(shell: DuckDb, catalog: Connection, files: int) -> None:
    """DuckDB begins a new file after each row group that exceeds the target size, and after the last."""
    shell.run("CREATE TABLE small (n INT); SET threads = 1; CALL lake.set_option('parquet_row_group_size', 2048);"
              "CALL lake.set_option('target_file_size', '1B')")
    for first in range(0, files, FILES_PER_INSERT):
        shell.run(f"INSERT INTO small FROM range({min(FILES_PER_INSERT, files - first) * 2048 - 1})")
        assert catalog.run(LIVE_FILES) == [(min(first + FILES_PER_INSERT, files),)]
    shell.run("CALL lake.set_option('parquet_row_group_size', 122880);"
              "CALL lake.set_option('target_file_size', '512MB')")


def report_compaction(options: argparse.Namespace) -> None:
    pairs = [(compaction_seconds(options, True), compaction_seconds(options, False)) for _ in range(3)]
    fold, merge = (statistics.median(column) for column in zip(*pairs))
    print(f"processor seconds: fold {fold:.2f}, DuckDB's merge {merge:.2f}, ratio {fold / merge:.2f}")


def report_streaming(options: argparse.Namespace) -> None:
    plain, maintained = streamed_query(options), streamed_query(options, "--maintain")
    assert plain[2] == maintained[2]
    for name, (files, seconds, _) in ("without --maintain", plain), ("with --maintain", maintained):
        print(f"streamed table {name}: {files} live files, query {seconds * 1000:.0f} ms")


def report_backlog(options: argparse.Namespace) -> None:
    with lake(options) as (server, shell, catalog):
        write_small_files(shell, catalog, options.backlog)
        server.restart()
        with contextlib.closing(Connection(server.conninfo)) as catalog:
            before, start = server.peak_megabytes(), time.perf_counter()
            catalog.run("CALL varve.maintenance_apply()")
            assert catalog.run(LIVE_FILES) == [(1,)]
        print(f"folding {options.backlog} small files: {time.perf_counter() - start:.1f} s; "
              f"the server's peak memory grows from {before} to {server.peak_megabytes()} MB")


def report_expiry(options: argparse.Namespace) -> None:
    with lake(options) as (server, shell, catalog), contextlib.closing(Connection(server.conninfo)) as prober:
        shell.run("CREATE TABLE small (n INT); ALTER TABLE small SET PARTITIONED BY (n); SET threads = 1")
        for first in range(0, options.expired, FILES_PER_INSERT):
            shell.run(f"INSERT INTO small FROM range({min(FILES_PER_INSERT, options.expired - first)})")
        assert catalog.run(LIVE_FILES) == [(options.expired,)]
        shell.run(f"DROP TABLE small; INSERT INTO t {ROWS.format(0, 50)}; CALL lake.set_option('expire_older_than',"
                  " '0 seconds'); CALL lake.set_option('delete_older_than', '0 seconds')")
        prober.run("CREATE TABLE probes (n int)")
        waits = []
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            start = time.perf_counter()
            job = pool.submit(catalog.run, "CALL varve.maintenance_apply()")
            while not job.done():
                begin = time.perf_counter()
                prober.run("INSERT INTO probes VALUES (1)")
                waits.append(time.perf_counter() - begin)
                time.sleep(0.01)
            job.result()
        assert catalog.run("SELECT count(*) FROM ducklake_data_file WHERE begin_snapshot >= 0") == [(1,)]
        (queued,), = catalog.run("SELECT count(*) FROM ducklake_files_scheduled_for_deletion")
        print(f"expiring {options.expired} files and deleting {options.expired - queued}: "
              f"{time.perf_counter() - start:.1f} s; the longest of {len(waits)} commits took {max(waits):.3f} s")


def largest_worker_mb(server: Varve) -> int:
    """The peak resident memory of the server's children that run now."""
    peak = 0
    for task in Path(f"/proc/{server.pid()}/task").iterdir():
        with contextlib.suppress(OSError):
            for child in (task / "children").read_text().split():
                found = re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{child}/status").read_text())
                peak = max(peak, int(found[1]) >> 10 if found else 0)
    return peak


def bytes_in(folder: str) -> int:
    size = 0
    with contextlib.suppress(OSError):
        for path in Path(folder).rglob("*"):
            size += path.stat().st_size
    return size


def report_limits(options: argparse.Namespace) -> None:
    for name in options.table or HARD_TABLES:
        columns, rows, inserts, alteration = HARD_TABLES[name]
        with (tempfile.TemporaryDirectory() as scratch,
              lake(options, f"--worker-scratch={scratch}") as (server, shell, catalog),
              concurrent.futures.ThreadPoolExecutor(1) as pool):
            shell.run(f"CREATE TABLE hard AS SELECT {columns} FROM range(0); {alteration}")
            for first in range(0, rows * inserts, rows):
                shell.run(f"INSERT INTO hard SELECT {columns} FROM range({first}, {first + rows})")
            (before,), = catalog.run(LIVE_FILES)
            memory, space, start = 0, 0, time.perf_counter()
            job = pool.submit(catalog.run, "SELECT outcome FROM varve.maintenance_apply()")
            while not job.done():
                memory, space = max(memory, largest_worker_mb(server)), max(space, bytes_in(scratch) >> 20)
                time.sleep(0.05)
            outcomes = collections.Counter(outcome for outcome, in job.result())
            (after,), = catalog.run(LIVE_FILES)
            print(f"{name}: {before} files become {after} in {time.perf_counter() - start:.0f} s, {dict(outcomes)}; "
                  f"the worker's peak is {memory} MB, and {space} MB of scratch space", flush=True)


def report_upserts(options: argparse.Namespace) -> None:
    """No file is deleted within the default grace period, so the data path shows all that was written."""
    with tempfile.TemporaryDirectory() as folder, lake(options, "--maintain", data=folder) as (_, shell, catalog):
        shell.run("CALL lake.set_option('expire_older_than', '10 minutes');"
                  f"INSERT INTO t {ROWS.format(0, UPSERT_BASE)}")
        before, ingested, commits, refusals = bytes_in(folder), 0, 0, 0
        start = time.monotonic()
        while time.monotonic() - start < 60 * options.minutes:
            end = UPSERT_BASE + commits * UPSERT_ROWS // 2
            changed = (f"SELECT DISTINCT {end} - 1 - (hash(range, {commits}) % {end})::BIGINT // (1 + range % 2 * 99) "
                       f"FROM range({UPSERT_ROWS // 2})")
            rows = (f"{ROWS.format(end, end + UPSERT_ROWS // 2)} UNION ALL "
                    f"SELECT #1, 0, 0, TIMESTAMP '2026-06-01', md5((#1 + {commits})::VARCHAR) FROM ({changed})")
            try:
                shell.run(f"MERGE INTO t USING ({rows}) AS s ON t.id = s.id "
                          "WHEN MATCHED THEN UPDATE WHEN NOT MATCHED THEN INSERT")
            except RuntimeError:
                refusals += 1
                continue
            commits += 1
            shell.run(f"COPY ({rows}) TO '{folder}.batch' (FORMAT parquet)")
            ingested += Path(f"{folder}.batch").stat().st_size
            Path(f"{folder}.batch").unlink()
            time.sleep(max(0, start + commits * UPSERT_SECONDS - time.monotonic()))
        written = bytes_in(folder) - before
        (jobs, of_server), = catalog.run("SELECT count(*), coalesce(sum(bytes_written), 0) FROM varve.maintenance_log")
        (files,), = catalog.run(LIVE_FILES)
        assert jobs < 1000, "the log has dropped some"
        assert shell.run("SELECT count(id % 2) - count(DISTINCT id) FROM t").strip() == "0"
        print(f"{commits} upserts, {refusals} refused: {ingested >> 20} MB ingested, {written >> 20} MB written, "
              f"{written / ingested:.1f} for each byte, {int(of_server) / ingested:.1f} of them by {jobs} jobs; "
              f"{files} live files")


def report_updates(options: argparse.Namespace) -> None:
    """Batch jobs, each on a new connection, while a backlog of 100 partitions is folded."""
    with tempfile.TemporaryDirectory() as folder, lake(options, "--maintain", data=folder) as (server, shell, catalog):
        catalog.run("CALL varve.maintenance_pause()")
        shell.run("CREATE TABLE parts (id INT, p INT); ALTER TABLE parts SET PARTITIONED BY (p)")
        for load in range(12):
            shell.run(f"INSERT INTO parts SELECT {load} * 1200 + range, range % 100 FROM range(1200)")
        catalog.run("CALL varve.maintenance_resume()")
        folds = "SELECT count(*) FROM varve.maintenance_log WHERE action = 'fold' AND outcome = 'done'"
        while catalog.run(folds) == [(0,)]:
            time.sleep(0.05)
        for update in range(100):
            with contextlib.closing(DuckDb(options.duckdb, server.conninfo, Path(folder))) as batch:
                batch.run(f"UPDATE lake.parts SET id = -1 WHERE id = {update}")
        assert shell.run("SELECT count(*) FROM parts WHERE id = -1").strip() == "100"
        print(f"100 updates from new connections have committed beside {catalog.run(folds)[0][0]} folds")


def first_delete_seconds(options: argparse.Namespace, *flags: str) -> float:
    """The median time of the first DELETE from a folded file."""
    with lake(options, *flags) as (_, shell, catalog):
        shell.run("CREATE TABLE parts (id INT, p INT); ALTER TABLE parts SET PARTITIONED BY (p)")
        for load in range(2):
            shell.run(f"INSERT INTO parts SELECT {load} * 90000 + range, range % 9 FROM range(90000)")
        catalog.run("CALL varve.maintenance_apply()")
        assert catalog.run(LIVE_FILES) == [(9,)]
        times = []
        for partition in range(9):
            start = time.perf_counter()
            shell.run(f"DELETE FROM parts WHERE p = {partition} AND id < 9000")
            times.append(time.perf_counter() - start)
        return statistics.median(times)


def report_deletes(options: argparse.Namespace) -> None:
    as_sent, rewritten = first_delete_seconds(options, "--nowrite-delete-files"), first_delete_seconds(options)
    print(f"the first delete from a folded file: {as_sent * 1000:.0f} ms as sent, "
          f"{rewritten * 1000:.0f} ms if the server rewrites the delete file")


def merge_seconds(options: argparse.Namespace, on_main: str) -> tuple[float, float, float]:
    """Of an update on a branch, of its merge, and of the longest commit to another table during that."""
    with lake(options) as (server, shell, catalog), concurrent.futures.ThreadPoolExecutor(1) as pool:
        shell.run(f"INSERT INTO t {ROWS.format(0, 2 * options.updated)}; CREATE TABLE other (i INT)")
        catalog.run("CALL varve.create_branch('b')")
        shell.run(f"ATTACH 'ducklake:postgres:{server.conninfo} dbname=lake@b' AS b")
        start = time.perf_counter()
        shell.run("UPDATE b.t SET amount = amount + 1 WHERE id % 2 = 0")
        update = time.perf_counter() - start
        shell.run(f"DETACH b; {on_main}; INSERT INTO other VALUES (0)")

        def merge() -> float:
            start = time.perf_counter()
            catalog.run("CALL varve.merge('b', strict => false)")
            return time.perf_counter() - start

        merging, longest = pool.submit(merge), 0.0
        while not merging.done():
            start = time.perf_counter()
            shell.run("INSERT INTO other VALUES (1)")
            longest = max(longest, time.perf_counter() - start)
            time.sleep(0.05)
        return update, merging.result(), longest


def report_merges(options: argparse.Namespace) -> None:
    for name, on_main in {"has inserted": f"INSERT INTO t {ROWS.format(-1000, 0)}",
                          "has deleted from the same file": "DELETE FROM t WHERE id % 1000 = 1"}.items():
        runs = [merge_seconds(options, on_main) for _ in range(3)]
        update, merge, longest = (statistics.median(run[part] for run in runs) for part in range(3))
        print(f"main {name}: update {update:.2f} s, merge {merge:.2f} s ({merge / update:.1f} times), "
              f"longest other commit {longest:.3f} s")


def main() -> None:
    parts = {"compaction": report_compaction, "streaming": report_streaming, "backlog": report_backlog,
             "expiry": report_expiry, "limits": report_limits, "updates": report_updates, "upserts": report_upserts,
             "deletes": report_deletes, "merges": report_merges}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("varve", help="the program")
    parser.add_argument("duckdb", help="a shell with the ducklake and postgres extensions")
    parser.add_argument("--only", choices=parts, help="default: all parts")
    parser.add_argument("--bucket", help="s3://NAME, for which server and shell have credentials; default: a folder")
    parser.add_argument("--files", type=int, default=20, help="to compact")
    parser.add_argument("--rows", type=int, default=100_000, help="in each of them")
    parser.add_argument("--commits", type=int, default=500, help="to the streamed table")
    parser.add_argument("--backlog", type=int, default=10_000, help="small files to fold")
    parser.add_argument("--expired", type=int, default=50_000, help="files of a dropped table")
    parser.add_argument("--table", action="append", choices=HARD_TABLES, help="of the part limits; default: all")
    parser.add_argument("--updated", type=int, default=2_000_000, help="rows that a branch updates")
    parser.add_argument("--minutes", type=float, default=60, help="of upserts")
    options = parser.parse_args()
    for name in [options.only] if options.only else parts:
        parts[name](options)


if __name__ == "__main__":
    main()
