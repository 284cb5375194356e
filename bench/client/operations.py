"""The operations that are timed. Those labelled SQL go to the catalog directly; the others through DuckDB."""

import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import partial

from psycopg2.errors import UniqueViolation

from . import file_lists
from .comparison import Catalog, Comparison, Operation
from .lakes import BIG, COLUMNS, FIRST_SNAPSHOT, SMALL, SNAPSHOTS, History, add_snapshots, listed_files
from .released_client import NEWEST_SNAPSHOT

WRITERS = 8
WIDE_COLUMNS = 400
EXPIRE = "SELECT count(*) > 0 FROM ducklake_expire_snapshots('lake', older_than => now())"
FLUSH = "SELECT count(*) FROM ducklake_flush_inlined_data('lake')"
DROP = "DROP TABLE lake.other"
LARGE_RANGE = "SELECT sum(c1) FROM lake.big {} WHERE c0 < 50"


def duck(sql: str) -> Operation:
    """{n} is the number of the round."""
    return lambda catalog, number: catalog.duck.run(sql.format(n=number))


def query(sql_of_round: Callable[[int], str]) -> Operation:
    return lambda catalog, number: sorted(catalog.connection.run(sql_of_round(number)))


def attach_and_query(catalog: Catalog, _: int) -> object:
    return catalog.duck.run(f"DETACH lake; {catalog.duck.attach}; SELECT sum(c1) FROM lake.small")


def create_and_drop(catalog: Catalog, _: int) -> None:
    catalog.connection.run("CREATE TABLE scratch (a bigint, b text)")
    catalog.connection.run("DROP TABLE scratch")


def read_tables(run: Comparison) -> None:
    run.time("attach and first query", 7, attach_and_query)
    run.time("range query, small table", 21, duck("SELECT sum(c1) FROM lake.small WHERE c0 < 50"))
    run.time("SQL: columns of a table by name", 41, query(lambda n: (
        "SELECT c.column_name FROM ducklake_column c JOIN ducklake_table t USING (table_id) "
        f"WHERE t.table_name = 't{n}' AND c.end_snapshot IS NULL ORDER BY c.column_order")))
    run.time("list all tables", 3, duck("SELECT count(*) FROM (SHOW ALL TABLES) WHERE database = 'lake'"))


def read_files(run: Comparison) -> None:
    run.time("range query, large table", 7, duck(LARGE_RANGE.format("")))
    run.time("range query, large table, in the past", 7, duck(LARGE_RANGE.format("AT (VERSION => 5000)")))
    clients = {catalog: catalog.new_client() for catalog in run.catalogs}

    def listed(label: str, rounds: int, sql_of_round: Callable[[int], str]) -> None:
        run.time(f"SQL: {label}", rounds, lambda catalog, n: clients[catalog].query(sql_of_round(n)))

    listed("newest snapshot", 201, lambda _: NEWEST_SNAPSHOT)
    listed("file list, small table", 101, lambda n: file_lists.by_integer(SMALL, 200_000 + n))
    run.time("SQL: all statements of one read", 101, lambda catalog, n: clients[catalog].read(200_000 + n))
    listed("pruned file list", 41, lambda n: file_lists.by_integer(BIG, 200_000 + n))
    listed("pruned file list, in the past", 15, lambda n: file_lists.by_integer(BIG, 200_000 + n, 5000))
    listed("pruned file list, by IN", 5, lambda n: file_lists.by_membership(BIG, 200_000 + n))
    listed("pruned file list, by a timestamp", 5, lambda n: file_lists.by_timestamp(BIG, f"2020-01-02 03:2{n}:00"))
    listed("pruned file list, by a text", 41, lambda n: file_lists.by_text(BIG, f"key-{200 + n:08}"))


def read_files_otherwise(run: Comparison) -> None:
    """Varve's lake gets a branch and users. PostgreSQL has no equal of either, and answers as before."""
    varve = run.catalogs[0]
    varve.connection.run("SELECT * FROM varve.create_branch('listed')")
    logins = {"on a branch": "dbname=lake@listed", "for a limited user": "user=ann password=secret"}
    for label, login in logins.items():
        if "user=" in login:
            varve.connection.run("CREATE USER boss SUPERUSER PASSWORD 'secret'; CREATE USER ann PASSWORD 'secret'; "
                                 "GRANT SELECT ON main.big TO ann")
        clients = {catalog: catalog.new_client(login if catalog is varve else "") for catalog in run.catalogs}
        run.time(f"SQL: pruned file list, {label}", 41,
                 lambda catalog, n: clients[catalog].query(file_lists.by_integer(BIG, 200_000 + n)))


def insert_as_released(run: Comparison) -> None:
    clients = {catalog: catalog.new_client() for catalog in run.catalogs}
    (row_id,), = run.catalogs[0].connection.run(
        f"SELECT next_row_id FROM ducklake_table_stats WHERE table_id = {SMALL}")
    run.time("SQL: all statements of one insert", 101, lambda catalog, n: clients[catalog].insert(row_id + n))


def write_a_little(run: Comparison) -> None:
    run.time("insert one row", 61, duck("INSERT INTO lake.small (c0) VALUES (-1 - {n})"))
    run.time("insert one file", 41, duck(f"INSERT INTO lake.t9 SELECT {COLUMNS} FROM range(100) r(i)"))
    run.time("update one row", 21, duck("UPDATE lake.small SET c1 = 1 WHERE c0 = -1 - {n}"))
    run.time("create a table", 9, duck("CREATE TABLE lake.new{n} (a INT, b TEXT)"))
    run.time("SQL: create and drop a relation", 21, create_and_drop)


def write_concurrently(run: Comparison) -> None:
    label = f"{WRITERS} writers, 20 one-row inserts each"
    if not run.wants(label):
        return
    writers = {catalog: [catalog.new_duck() for _ in range(WRITERS)] for catalog in run.catalogs}
    failures = dict.fromkeys(run.catalogs, 0)

    def write(catalog: Catalog, writer: int) -> int:
        insert = f"INSERT INTO lake.t{writer} (c0) VALUES (1)"
        return sum("Error" in writers[catalog][writer].attempt(insert) for _ in range(20))

    def write_all(catalog: Catalog, _: int) -> None:
        with ThreadPoolExecutor(WRITERS) as pool:
            failures[catalog] += sum(pool.map(write, [catalog] * WRITERS, range(WRITERS)))

    run.time(label, 5, write_all)
    print("| … failed commits |", " | ".join(map(str, failures.values())), "|")


def read_and_write(run: Comparison) -> None:
    read_files(run)
    insert_as_released(run)
    write_a_little(run)


def everything(run: Comparison) -> None:
    read_tables(run)
    read_and_write(run)
    run.time("insert 1,000 files", 3, duck(
        "CREATE TABLE lake.p{n} AS FROM lake.small LIMIT 0; ALTER TABLE lake.p{n} SET PARTITIONED BY (c0); "
        f"INSERT INTO lake.p{{n}} SELECT {COLUMNS} FROM range(1000) r(i)"))
    write_concurrently(run)
    run.time("flush inlined data", 1, duck(FLUSH))
    run.time("expire all old snapshots", 1, duck(EXPIRE))
    run.time("range query, large table, after expiry", 5, duck(LARGE_RANGE.format("")))
    run.time("drop a large table", 1, duck(DROP))
    run.time("expire the dropped table", 1, duck(EXPIRE))


def with_many_tables(run: Comparison) -> None:
    read_tables(run)
    write_a_little(run)


def with_inlined_rows(run: Comparison) -> None:
    run.time("sum of a column", 5, duck("SELECT sum(c1) FROM lake.small"))
    write_a_little(run)
    run.time("flush inlined data", 1, duck(FLUSH))


def with_wide_table(run: Comparison) -> None:
    """Each insert raises the upper bounds of all columns."""
    select = f"SELECT {', '.join(f'i + {c} AS w{c}' for c in range(WIDE_COLUMNS))} FROM"
    for catalog in run.catalogs:
        catalog.duck.run(f"CREATE TABLE lake.wide AS {select} range(0) r(i)")
    run.time("insert one row", 41, duck(f"INSERT INTO lake.wide {select} (SELECT {{n}} AS i)"))
    run.time("insert one file", 41, duck(f"INSERT INTO lake.wide {select} range({{n}}, {{n}} + 100) r(i)"))


def longest_wait(catalog: Catalog, work: Callable[[], object]) -> float:
    """Of one-row inserts, 10 ms apart, while the work runs."""
    writer = catalog.new_duck()
    done = threading.Event()

    def insert() -> float:
        start = time.perf_counter()
        writer.run("INSERT INTO lake.t0 (c0) VALUES (1)")
        return time.perf_counter() - start

    def keep_inserting() -> float:
        longest = insert()
        while not done.wait(0.01):
            longest = max(longest, insert())
        return longest

    insert()  # loads the catalog
    with ThreadPoolExecutor(1) as pool:
        waited = pool.submit(keep_inserting)
        try:
            work()
        finally:
            done.set()
        return waited.result()


def write_during(run: Comparison, what: str, statement: str) -> None:
    label = f"longest one-row insert during {what}"
    if run.wants(label):
        for postgres in run.catalogs[1:]:  # it has no queue, so a long commit often loses all of its default tries
            postgres.duck.run("SET ducklake_max_retry_count = 10000; SET ducklake_retry_backoff = 1")
        waits = [longest_wait(catalog, partial(catalog.duck.run, statement)) for catalog in run.catalogs]
        run.print_row(label, waits, [])


def write_during_bulk_changes(run: Comparison) -> None:
    write_during(run, "the drop", DROP)
    write_during(run, "the expiry", EXPIRE)


def insert_in_bulk(run: Comparison) -> None:
    commit, = History(50_000).commits(SNAPSHOTS)
    run.time("SQL: 100,000 files in one commit, by INSERT … SELECT", 1, query(lambda _: commit))


def insert_listed_files(run: Comparison) -> None:
    commit = listed_files(100_000)
    run.time("SQL: 100,000 files in one commit, by VALUES", 1, query(lambda _: commit))


def wait_behind(catalog: Catalog, commit: str) -> float:
    """Of a writer that arrives just after the commit has taken its snapshot id.

    A writer that committed would take that id while the long statements are parsed. This one rolls back.
    """
    writer = catalog.new_connection()
    attempt = f"BEGIN; {add_snapshots(FIRST_SNAPSHOT, FIRST_SNAPSHOT, 'NULL')} ROLLBACK"
    waited = 0.0
    with ThreadPoolExecutor(1) as pool:
        committed = pool.submit(catalog.connection.run, commit)
        while not committed.done():
            time.sleep(0.01)
            start = time.perf_counter()
            try:
                writer.run(attempt)
            except UniqueViolation:
                writer.run("ROLLBACK")
            waited = max(waited, time.perf_counter() - start)
        committed.result()
    return waited


def write_during_listed_files(run: Comparison) -> None:
    label = "longest wait behind a commit of 100,000 files"
    if run.wants(label):
        commit = listed_files(100_000)
        run.print_row(label, [wait_behind(catalog, commit) for catalog in run.catalogs], [])


def write_during_flush(run: Comparison) -> None:
    # The shell does not report a flush that fails to commit.
    write_during(run, "the flush", f"""FROM ducklake_flush_inlined_data('lake', table_name => 'small');
        SELECT error('the flush was not committed')
          FROM __ducklake_metadata_lake.ducklake_inlined_data_{SMALL}_{SMALL} LIMIT 1""")
