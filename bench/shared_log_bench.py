#!/usr/bin/python3
"""Figures of servers that share a log, with a stand-in for S3 whose answers take as long as a real one's.

A lake of a million files is served, and clients commit to it as DuckLake's do: each reads the newest snapshot, writes the
next one, and looks for conflicts and begins again if another had its number first.
"""
import argparse
import concurrent.futures
import contextlib
import pathlib
import select
import statistics
import subprocess
import sys
import tempfile
import time
import urllib.request

import psycopg2

SUPPORT = pathlib.Path(__file__).resolve().parent.parent / "tests" / "replication"
sys.dont_write_bytecode = True
sys.path.insert(0, str(SUPPORT))
import servers  # noqa: E402

FILES = 1_000_000
LONG_TAIL = 950  # entries behind the newest base; the next one is made at 1,000
ADD_FILES = "INSERT INTO ducklake_data_file (data_file_id, table_id, begin_snapshot, path, record_count)"


class Server(servers.Server):
    def __init__(self, varve, folder, name, endpoint, *options):
        port, self.http = servers.free_ports(2)
        super().__init__(varve, folder, servers.ThisMachine(), name, port, endpoint, f"--http=127.0.0.1:{self.http}",
                         "--guard=off", *options)  # the rows are not those of a sound lake

    @contextlib.contextmanager
    def cursor(self):
        with contextlib.closing(psycopg2.connect(host="127.0.0.1", port=self.port, dbname="lake")) as connection:
            connection.autocommit = True
            yield connection.cursor()

    def metric(self, name):
        with urllib.request.urlopen(f"http://127.0.0.1:{self.http}/metrics") as answer:
            return next(float(line.split()[-1]) for line in answer.read().decode().splitlines() if line.startswith(f"varve_{name} "))

    def slot(self):
        return self.metric("shared_log_slot")


def commit(cursor):
    """Adds a file; returns the snapshot."""
    conflicts = ""
    while True:
        cursor.execute(f"BEGIN ISOLATION LEVEL REPEATABLE READ; {conflicts} SELECT max(snapshot_id) FROM ducklake_snapshot")
        snapshot = cursor.fetchone()[0] + 1
        try:
            cursor.execute(f"INSERT INTO ducklake_snapshot VALUES ({snapshot}, now(), 0, 1, {FILES + snapshot + 1}); "
                           f"{ADD_FILES} VALUES ({FILES + snapshot}, 1, {snapshot}, 'new-{snapshot}', 1)")
            cursor.execute("COMMIT")
            return snapshot
        except psycopg2.IntegrityError:
            cursor.execute("ROLLBACK")
            conflicts = f"SELECT * FROM ducklake_snapshot_changes WHERE snapshot_id >= {snapshot};"


def commit_for(server, clients, seconds):
    """When each snapshot was acknowledged."""
    acknowledged, until = {}, time.monotonic() + seconds

    def client(_):
        with server.cursor() as cursor:
            while time.monotonic() < until:
                snapshot = commit(cursor)
                acknowledged[snapshot] = time.monotonic()

    with concurrent.futures.ThreadPoolExecutor(clients) as pool:
        list(pool.map(client, range(clients)))
    return acknowledged


def measure_commits(writer):
    rates = {}
    for clients in (1, 16, 64):
        slot, begin = writer.slot(), time.monotonic()
        commits = len(commit_for(writer, clients, 8))
        rates[clients] = commits / (time.monotonic() - begin)
        print(f"{clients} clients: {rates[clients]:.0f} commits a second, {rates[clients] / rates[1]:.1f} times one; "
              f"{commits / (writer.slot() - slot):.1f} in an entry")


def measure_requests(writer, seconds=60):
    puts = 'shared_log_requests_total{kind="write"}'
    before, begin = writer.metric(puts), time.monotonic()
    with writer.cursor() as cursor:
        for second in range(seconds):
            commit(cursor)
            time.sleep(max(0, begin + second + 1 - time.monotonic()))
    print(f"one commit a second: {(writer.metric(puts) - before) / seconds:.2f} PUTs a second")


def measure_opening(writer, start_follower):
    with writer.cursor() as cursor:
        while writer.slot() % 1000 < LONG_TAIL:
            commit(cursor)
    begin = time.monotonic()
    follower = start_follower()
    ready = time.monotonic()
    files = follower.sql("SELECT sum(record_count) FROM ducklake_data_file")[0]
    print(f"a follower from nothing, at slot {follower.slot():.0f}: ready after {ready - begin:.1f} s, a sum over {files} files after "
          f"{time.monotonic() - begin:.1f} s, with {follower.metric('columnar_cache_fetched_bytes_total') / 1e6:.1f} MB of columnar files")
    return follower


def measure_lag(writer, follower):
    """While the writer makes entries as fast as it can, and a base."""
    announced = {}
    with follower.cursor() as cursor, concurrent.futures.ThreadPoolExecutor(1) as pool:
        cursor.execute("LISTEN varve_snapshots")
        load = pool.submit(commit_for, writer, 1, 20)
        while not load.done() or max(load.result()) not in announced:
            select.select([cursor.connection], [], [], 0.1)
            cursor.connection.poll()
            while cursor.connection.notifies:
                announced[int(cursor.connection.notifies.pop().payload)] = time.monotonic()
    lags = [announced[snapshot] - when for snapshot, when in load.result().items()]
    print(f"from the writer's answer to the follower's NOTIFY: median {statistics.median(lags):.2f} s, at most {max(lags):.2f} s")


def measure_takeover(writer, follower):
    with writer.cursor() as cursor:
        commit(cursor)
    writer.kill()
    begin = time.monotonic()
    servers.wait("nobody takes over", follower.is_writer)
    print(f"takeover, with a heartbeat of 5 s that may be 2 s late: {time.monotonic() - begin:.1f} s after the writer was killed")


def make_lake(varve, catalog):
    fill = f"{ADD_FILES} SELECT n, 1 + n % 100, 0, md5(n::text) || '.parquet', 1 FROM generate_series(1, {FILES}) AS numbers(n)"
    for words in (["init"], ["sql", "-c", fill], ["flush"], ["compact"]):
        subprocess.run([varve, *words, f"--catalog={catalog}"], check=True, stdout=subprocess.DEVNULL)
    print(f"a lake of {FILES} files, with {sum(file.stat().st_size for file in catalog.glob('columnar/*')) / 1e6:.1f} MB of columnar files")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("varve", help="the program")
    parser.add_argument("--delay-ms", default="50", help="what each request to the store takes")
    flags = parser.parse_args()
    with contextlib.ExitStack() as at_end:
        folder = pathlib.Path(at_end.enter_context(tempfile.TemporaryDirectory()))
        port, = servers.free_ports(1)
        store = subprocess.Popen([sys.executable, SUPPORT / "s3_stand_in.py", "127.0.0.1", str(port), flags.delay_ms], stdout=subprocess.PIPE)
        at_end.callback(store.kill)
        store.stdout.readline()

        def start(name, *options):
            server = Server(flags.varve, folder, name, f"http://127.0.0.1:{port}", *options)
            at_end.callback(server.kill)
            return server

        make_lake(flags.varve, folder / "writer")
        writer = start("writer")
        measure_commits(writer)
        measure_requests(writer)
        follower = measure_opening(writer, lambda: start("follower", "--follow"))
        measure_lag(writer, follower)
        measure_takeover(writer, follower)


if __name__ == "__main__":
    main()
