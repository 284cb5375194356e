#!/usr/bin/env python3
"""Commits a second of real DuckDB writers, on a local and on a replicated lake, for several programs in one run.

Each writer is a process that inserts 100 rows into one shared table, again and again. The store is the stand-in for S3.
"""
import argparse
import concurrent.futures
import contextlib
import os
import socket
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

STAND_IN = Path(__file__).resolve().parents[1] / "tests/replication/s3_stand_in.py"
LOCAL = "local"


def start(stack: contextlib.ExitStack, command: list[str], environment: dict[str, str]) -> str:
    """Returns the first line of its output."""
    process = stack.enter_context(subprocess.Popen(command, stdout=subprocess.PIPE, text=True, env=environment))
    stack.callback(process.kill)
    assert process.stdout is not None
    return process.stdout.readline()


def start_server(stack: contextlib.ExitStack, varve: str, folder: str, latency: str) -> int:
    environment = dict(os.environ, AWS_EC2_METADATA_DISABLED="true")
    command = [varve, "serve", f"--catalog={folder}/catalog", "--listen=127.0.0.1:0", "--log-level=error"]
    if latency != LOCAL:
        with socket.create_server(("127.0.0.1", 0)) as probe:
            port = probe.getsockname()[1]
        start(stack, [sys.executable, str(STAND_IN), "127.0.0.1", str(port), latency], environment)
        environment.update(AWS_ENDPOINT_URL=f"http://127.0.0.1:{port}", AWS_ACCESS_KEY_ID="key",
                           AWS_SECRET_ACCESS_KEY="secret", AWS_REGION="us-east-1")
        command.append("--store=s3://bucket/lake")
    return int(start(stack, command, environment).rpartition(":")[2])


def measure(varve: str, latency: str, flags: argparse.Namespace) -> float:
    with contextlib.ExitStack() as stack:
        folder = stack.enter_context(tempfile.TemporaryDirectory())
        port = start_server(stack, varve, folder, latency)
        attach = (f"SET threads = 1; ATTACH 'ducklake:postgres:host=127.0.0.1 port={port} dbname=lake' AS lake"
                  f" (DATA_PATH '{folder}/data/'); USE lake; SET ducklake_retry_wait_ms = {flags.retry_wait_ms};\n")

        def run(script: str) -> str:
            return subprocess.run([flags.duckdb, "-bail", "-csv", "-noheader"], input=attach + script, text=True,
                                  stdout=subprocess.PIPE, check=True).stdout

        run("CREATE TABLE t AS FROM range(100);")
        begin = time.monotonic()
        with concurrent.futures.ThreadPoolExecutor(flags.writers) as pool:
            list(pool.map(run, flags.writers * [flags.commits * "INSERT INTO t FROM range(100);\n"]))
        seconds = time.monotonic() - begin
        rows = int(run("SELECT len(list(range)) FROM t;"))
    commits: int = flags.writers * flags.commits
    if rows != 100 * (commits + 1):
        sys.exit(f"{varve}: {commits} commits left {rows} rows")
    return commits / seconds


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", nargs="+", metavar="VARVE", help="the first is the reference")
    parser.add_argument("--duckdb", required=True)
    parser.add_argument("--latencies", default=f"{LOCAL},5,50", help="of the store in milliseconds, or local")
    parser.add_argument("--writers", type=int, default=16)
    parser.add_argument("--commits", type=int, default=60, help="of each writer")
    parser.add_argument("--retry-wait-ms", type=int, default=100, help="DuckDB's pause after a lost race")
    parser.add_argument("--runs", type=int, default=3)
    flags = parser.parse_args()
    for latency in flags.latencies.split(","):
        runs = [[measure(varve, latency, flags) for varve in flags.programs] for _ in range(flags.runs)]
        reference = statistics.median(run[0] for run in runs)
        for varve, rates in zip(flags.programs, zip(*runs)):
            median = statistics.median(rates)
            print(f"{latency:>5}  {median:4.0f} commits a second ({min(rates):.0f} to {max(rates):.0f})"
                  f"  {median / reference:4.0%}  {varve}", flush=True)


if __name__ == "__main__":
    main()
