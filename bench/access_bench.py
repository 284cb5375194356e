#!/usr/bin/python3
"""What access control costs a writer: access_bench.py BASELINE_VARVE VARVE [ROUNDS].

Two servers run the same statements in alternating rounds. Prints the quartiles of the ratio of their times.
With the same program twice, the baseline is a server without users.
"""

import contextlib
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

import psycopg2
from psycopg2.extensions import cursor as Cursor

SAMPLE = Path(__file__).resolve().parents[1] / "golden/data/ducklake-small"
STATEMENTS_PER_ROUND = 20
# The rows are not those of a sound lake, so the server runs without the commit guard.
WORKLOADS = {
    "read": "SELECT * FROM ducklake_snapshot WHERE snapshot_id = 50",
    "commit": """BEGIN; INSERT INTO ducklake_snapshot VALUES ({0}, now(), 1000, 1000, {0}000 + 1);
        INSERT INTO ducklake_data_file (data_file_id, table_id, begin_snapshot, path, record_count)
        VALUES ({0}000, {1}, {0}, '{0}.parquet', 1);
        UPDATE ducklake_table_stats SET record_count = {0} WHERE table_id = {1}; COMMIT""",
}


@contextlib.contextmanager
def connect(varve: str, has_users: bool) -> Iterator[Cursor]:
    with tempfile.TemporaryDirectory() as folder:
        catalog = f"--catalog={folder}/lake"
        subprocess.run([varve, "import", "--heal", f"--from=csv:{SAMPLE}", catalog], check=True, capture_output=True)
        if has_users:
            subprocess.run([varve, "user", "add", "bench", "--role=writer", catalog], input=b"pw\n", check=True)
        with subprocess.Popen([varve, "serve", catalog, "--listen=127.0.0.1:0", "--sync=off", "--guard=off"],
                              stdout=subprocess.PIPE, text=True) as server:
            try:
                assert server.stdout is not None
                port = int(server.stdout.readline().rsplit(":", 1)[1])
                connection = psycopg2.connect(host="127.0.0.1", port=port, dbname="lake", user="bench", password="pw")
                connection.autocommit = True
                yield connection.cursor()
            finally:
                server.kill()


def time_round(cursor: Cursor, workload: str) -> float:
    cursor.execute("SELECT max(snapshot_id), (SELECT min(table_id) FROM ducklake_table_stats) FROM ducklake_snapshot")
    (last, table), = cursor.fetchall()
    start = time.perf_counter()
    for snapshot in range(last + 1, last + 1 + STATEMENTS_PER_ROUND):
        cursor.execute(workload.format(snapshot, table))
    return time.perf_counter() - start


def main(baseline: str, varve: str, rounds: str = "300") -> None:
    with connect(baseline, has_users=baseline != varve) as before, connect(varve, has_users=True) as after:
        for name, workload in WORKLOADS.items():
            ratios = []
            for number in range(int(rounds)):
                order = (before, after) if number % 2 else (after, before)
                seconds = {cursor: time_round(cursor, workload) for cursor in order}
                ratios.append(seconds[after] / seconds[before])
            print(name, *(f"{ratio:.3f}" for ratio in statistics.quantiles(ratios)))


if __name__ == "__main__":
    if len(sys.argv) not in (3, 4):
        sys.exit(__doc__)
    main(*sys.argv[1:])
