"""Disturbs two servers in the production configuration while DuckDB and PyIceberg work on them.

With --defaults, it disturbs one server that has default flags, and DuckDB maintains the lakes.

$VARVE and $DUCKDB name the programs. Every disturbance happens at least once. In the middle half of a run no server is
ended, so that leaks add up; a run of 20 minutes or more fails if memory, descriptors or stored files grow in it.
After a failure, the logs and files stay in the folder that is printed.
"""

import argparse
import collections
import contextlib
import itertools
import json
import os
import random
import re
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import threading
import time
import urllib.parse
import urllib.request
from pathlib import Path

from tests.soak.pair import ROOT, Pair, Single

from harness import DuckDb, eventually, free_port, varve
from tests.soak.accidents import Cleaner, Keeper, Mistyper, UnluckyWriter
from tests.soak.clients import Brancher, IcebergReader, StandbyReader, Table, Visitor, Writer

DISK_MB = 400
LEAST_MINUTES_FOR_GROWTH = 20
# Short, so that a steady state is reached, in which expiry and deletion run all the time.
FLAGS = "--keep-log=2m", "--iceberg-lease=1m", "--close-after=2s", "--lake-memory-mb=64", "--drain=10s"
OPTIONS = ("CALL lake.set_option('expire_older_than', '2 minutes');"
           "CALL lake.set_option('delete_older_than', '2 minutes');")
# After this time, a file that a lake has replaced is deleted unless something holds it.
SECONDS_UNTIL_DELETED = 330


class Store(contextlib.AbstractContextManager):
    """A stand-in for S3, in a process that can be frozen."""

    def __init__(self):
        port = free_port()
        self.endpoint = f"http://127.0.0.1:{port}"
        self.process = subprocess.Popen(
            [sys.executable, ROOT / "tests/replication/s3_stand_in.py", "127.0.0.1", str(port), "5"],
            stdout=subprocess.PIPE)
        self.process.stdout.readline()
        os.environ.update(AWS_ENDPOINT_URL=self.endpoint, AWS_ACCESS_KEY_ID="key", AWS_SECRET_ACCESS_KEY="secret",
                          AWS_REGION="us-east-1", AWS_EC2_METADATA_DISABLED="true")

    def __exit__(self, *_):
        self.process.kill()
        self.process.communicate()

    def count_objects(self, after=""):
        with urllib.request.urlopen(f"{self.endpoint}/bucket?start-after={urllib.parse.quote(after)}") as answer:
            keys = re.findall("<Key>(.*?)</Key>", answer.read().decode())
        return len(keys) + self.count_objects(keys[-1]) if keys else 0


@contextlib.contextmanager
def frozen(process):
    process.send_signal(signal.SIGSTOP)
    try:
        yield
    finally:
        process.send_signal(signal.SIGCONT)


@contextlib.contextmanager
def small_disk(folder):
    """Mounts one if this process may."""
    is_mounted = subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={DISK_MB}m", "tmpfs", folder],
                                capture_output=True).returncode == 0
    try:
        yield
    except BaseException:
        subprocess.run(["cp", "-a", folder, f"{folder}.left"])
        raise
    finally:
        if is_mounted:
            subprocess.run(["umount", "--lazy", folder], check=True)


def count_files(folder):
    return sum(len(files) for _, _, files in os.walk(folder))


class Soak:
    def __init__(self, pair, store, seed):
        self.pair, self.store, self.chance = pair, store, random.Random(seed)
        self.is_over, self.calm_since = threading.Event(), None
        self.did, self.samples = collections.Counter(), []
        self.tables = orders, items, staged, unlucky, events, rare = [
            Table("sales", "orders"), Table("sales", "items"), Table("sales", "staged"), Table("sales", "unlucky"),
            Table("logs", "events"), Table("rare", "events")]
        for lake, tables in itertools.groupby(self.tables, lambda table: table.lake):
            pair.create(lake, OPTIONS * (lake != rare.lake) + "".join(table.definition() for table in tables))
        pair.await_ready()
        self.clients = [Writer(self, orders), Writer(self, items), Writer(self, events), Brancher(self, staged),
                        Visitor(self, rare), IcebergReader(self, events), UnluckyWriter(self, unlucky),
                        Mistyper(self, orders), Keeper(self, events, SECONDS_UNTIL_DELETED)]
        self.is_replicated = len(pair.nodes) > 1
        self.clients += [StandbyReader(self, orders)] if self.is_replicated else [
            Cleaner(self, orders), Cleaner(self, events)]

    def note(self, text):
        with open(self.pair.folder / "soak.log", "a") as log:
            print(time.strftime("%T"), text, file=log)

    # --- Disturbances ---

    def kill(self):
        node = self.pair.writer()
        node.stop()
        if self.is_replicated and self.chance.random() < 0.5:
            self.pair.writer()
        node.start()

    def restart(self):
        node = self.pair.writer()
        node.stop(signal.SIGTERM)
        node.start()

    def freeze(self):
        node = self.pair.writer()
        with frozen(node.process):
            if self.is_replicated:
                eventually(self.pair.other(node).is_writer)
            time.sleep(self.chance.uniform(0, 3))

    def stop_store(self):
        with frozen(self.store.process):
            time.sleep(self.chance.choice([4, 10, 45] if self.did["stop_store"] else [10]))

    def fill_disk(self):
        node = self.pair.writer()
        if not os.path.ismount(node.lakes):
            print("SKIPPED fill_disk: no file system could be mounted")
            return
        with open(node.lakes / ".filler", "wb", buffering=0) as filler:
            def is_handed_over():  # the server frees space as it runs
                with contextlib.suppress(OSError):
                    while filler.write(bytes(1 << 20)):
                        pass
                return self.pair.other(node).is_writer()

            eventually(is_handed_over)
        os.remove(filler.name)

    # --- Checks ---

    def check_processes(self):
        for client in self.clients:
            if client.failure is not None:
                raise client.failure
        self.pair.check_processes()

    def await_recovery(self):
        """Until every client has got through a step that began when the servers were ready."""
        self.pair.await_ready()
        ready = time.monotonic()
        eventually(lambda: self.check_processes() or all(client.last_success > ready for client in self.clients))
        self.calm_since = time.monotonic()

    def sample(self):
        used = collections.Counter()
        for node in self.pair.nodes:
            used.update(node.usage() | {"files of the servers": count_files(node.lakes)})
        self.samples.append(dict(used) | {"data files": count_files(self.pair.folder / "data"),
                                          "objects in the store": self.store.count_objects()})
        self.note(json.dumps(self.samples[-1]))

    def check_growth(self):
        """Compares the second quarter of the samples with the last."""
        quarter = len(self.samples) // 4
        for name in self.samples[0]:
            early, late = (statistics.median(sample[name] for sample in part)
                           for part in (self.samples[quarter:2 * quarter], self.samples[-quarter:]))
            print(f"{name}: {early:.0f}, then {late:.0f}")
            assert late <= 1.25 * early, f"{name} has grown"

    def check_lakes(self):
        with contextlib.closing(DuckDb()) as duck:
            for table, server in itertools.product(self.tables, ["primary", "standby"][:len(self.pair.nodes)]):
                self.pair.attach(duck, table.lake, user="analyst", server=server)
                if self.is_replicated:
                    duck.sql("CALL postgres_execute('__ducklake_metadata_lake', 'CALL varve.wait_for()')")
                table.check(table.read(duck), table.acknowledged)
        for lake in {table.lake for table in self.tables}:
            varve("verify", "--files", f"--server={self.pair.conninfo(lake, 'boss')}")

    def run(self, minutes):
        begin = time.monotonic()
        lasting = [self.freeze, self.stop_store, self.fill_disk] if self.is_replicated else [self.freeze]
        every = [self.kill, self.restart, *lasting]
        first_round = self.chance.sample(every, len(every))
        for client in self.clients:
            client.start()
        self.await_recovery()
        while (progress := (time.monotonic() - begin) / (60 * minutes)) < 1 or first_round:
            is_middle = 0.25 < progress < 0.75 and not first_round
            time.sleep(self.chance.uniform(0.2, 1) * min(minutes, 40))
            self.check_processes()
            if is_middle:
                self.sample()
            disturb = first_round.pop() if first_round else self.chance.choice(lasting if is_middle else every)
            self.calm_since = None
            self.note(f"== {disturb.__name__}; the writer is {self.pair.writer().name}")
            disturb()
            self.did[disturb.__name__] += 1
            self.await_recovery()
        self.is_over.set()
        for client in self.clients:
            client.join()
            print(f"{client.name}: {dict(client.counts)}")
        print(dict(self.did))
        self.check_processes()
        self.check_lakes()
        if minutes >= LEAST_MINUTES_FOR_GROWTH:
            self.check_growth()
        for node in self.pair.nodes:
            node.stop(signal.SIGTERM)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--minutes", type=float, default=2)
    parser.add_argument("--defaults", action="store_true")
    parser.add_argument("--seed", type=int, default=os.environ.get("VARVE_TEST_SEED", random.randrange(2**32)))
    options = parser.parse_args()
    folder = Path(tempfile.mkdtemp(prefix="varve-soak-"))
    print(f"seed {options.seed}, in {folder}", flush=True)
    servers = Single(folder) if options.defaults else Pair(folder, "s3://bucket/lakes", *FLAGS)
    with Store() as store, servers as pair, contextlib.ExitStack() as disks:
        for node in pair.nodes:
            disks.enter_context(small_disk(node.lakes))
        pair.start()
        Soak(pair, store, options.seed).run(options.minutes)
    shutil.rmtree(folder)


if __name__ == "__main__":
    main()
