"""Each fault shows in every signal of a single server, a writer and a follower, clears, and loses no commit."""

import contextlib
import glob
import itertools
import json
import os
import re
import resource
import subprocess
import time
import unittest
from pathlib import Path

import psycopg2
from fixture import ROOT, VARVE, varve
from operated import OperationTest, frozen, wait

FAULTS = {"disk_full", "write_failed", "corruption", "store_unreachable", "no_writer", "background_work"}
ON_SMALL_DISK = ["unshare", "-rm", "sh", "-c", 'mount -t tmpfs -o size=24m tmpfs "$0" && exec "$@"']


def replace(file, content):
    file.with_suffix(".copy").write_bytes(content)
    file.with_suffix(".copy").replace(file)


class Faults:
    """The faults that any server can have. `server` has them, and `writer` takes the commits."""

    def start(self, prefix=()):
        raise NotImplementedError

    def fill(self):
        self.acknowledged, self.next_number = [], itertools.count()
        self.assertEqual(self.writer.sql("CREATE TABLE t (n int)"), [])
        self.assertTrue(self.commit())
        self.assert_recovers()

    def commit(self):
        number = next(self.next_number)
        with contextlib.suppress(psycopg2.OperationalError):
            if self.writer.sql(f"INSERT INTO t VALUES ({number})") == []:
                self.acknowledged.append((number,))
                return True
        return False

    def shown(self):
        """The faults that each signal names."""
        def bad(findings):
            return {each["about"] for each in findings if each["health"] == "bad"} & FAULTS

        doctor = varve("doctor", "--format=json", self.server.flag)
        findings = [json.loads(line) for line in doctor.stdout.splitlines()]
        status, ready = self.server.get("/readyz")
        self.assertEqual(status == 200, ready == "ready\n")
        _, page = self.server.get("/api/lake/health")
        return {"readyz": set(re.findall(r"lake lake: (\w+): .+; remedy: ", ready)),
                "writerz": set(re.findall(r"lake lake: (\w+): ", self.server.get("/writerz")[1])),
                "metrics": set(re.findall(r'varve_fault{fault="(\w+)",lake="lake"} 1', self.server.get("/metrics")[1])),
                "doctor": bad(findings) if doctor.returncode == 1 else set(),
                "page": {"reopening"} if "opening or closing" in page else bad(json.loads(page))}

    def assert_shows(self, fault):
        seconds = wait(lambda: fault in self.server.get("/readyz")[1], fault)
        print(f"{self.id()}: shown after {seconds:.1f} s")
        wait(lambda: all(fault in faults for faults in self.shown().values()), f"{fault} in all signals")
        wait(lambda: re.search(f"warning: lake lake: {fault}: .+; remedy: ", self.server.log()), f"{fault} in the log")
        self.assertEqual(self.server.is_writer(), fault == "background_work" and self.server is self.writer)
        self.assertIn(f'varve_fault{{fault="{fault}"}}', (ROOT / "deploy/prometheus-alerts.yml").read_text())
        self.assertIn(f"`{fault}`", (ROOT / "docs/monitoring.md").read_text())

    def assert_recovers(self):
        try:
            wait(self.commit, "a commit")
        except AssertionError as error:
            error.add_note(f"the writer's exit code: {self.writer.process.poll()}; its log:\n{self.writer.log()}")
            raise
        wait(lambda: set(self.acknowledged) <= set(self.server.numbers() or []), "all acknowledged commits")
        wait(lambda: not any(self.shown().values()), "no fault")
        wait(self.writer.is_writer)

    def test_failed_write(self):
        self.start()
        resource.prlimit(self.server.process.pid, resource.RLIMIT_FSIZE, (0, resource.RLIM_INFINITY))
        self.commit()
        self.assert_shows("write_failed")
        resource.prlimit(self.server.process.pid, resource.RLIMIT_FSIZE, (resource.RLIM_INFINITY,) * 2)
        self.assert_recovers()

    def test_full_disk(self):
        disk = self.folder / "disk"
        if subprocess.run([*ON_SMALL_DISK, self.folder, "true"], capture_output=True).returncode != 0:
            self.skipTest("needs a small file system of its own")
        self.start(prefix=[*ON_SMALL_DISK, disk])
        filler = Path(f"/proc/{self.server.process.pid}/root{disk}/filler")
        with self.assertRaises(OSError):
            filler.write_bytes(bytes(25 << 20))
        self.assert_shows("disk_full")
        self.writer.sql("CREATE TABLE large AS SELECT md5(i::text) FROM generate_series(1, 1000) i")
        self.assert_shows("disk_full")
        filler.unlink()
        self.assert_recovers()

    def test_corruption(self):
        self.start()
        self.assertEqual(self.writer.sql("""CREATE TABLE large (i int PRIMARY KEY, v text);
            INSERT INTO large SELECT i, md5(i::text) FROM generate_series(1, 20000) i"""), [])
        wait(lambda: self.server.sql("SELECT count(*) FROM large") == [(20000,)])
        self.server.stop()
        self.start_again()
        wait(self.files_stay_the_same)
        self.server.stop()
        intact = {file: file.read_bytes() for file in self.catalog.glob("rows/*.sst") if file.stat().st_size > 100_000}
        for file, content in intact.items():
            replace(file, content[:50_000] + bytes(20_000) + content[70_000:])
        self.start_again()
        self.assertIn("XX001", (self.server.sql(f"SELECT v FROM large WHERE i = {i}") for i in range(1, 20000, 100)))
        self.assert_shows("corruption")
        for file, content in intact.items():
            replace(file, content)
        self.assert_recovers()
        self.assertEqual(self.server.sql("SELECT count(*) FROM large"), [(20000,)])

    def files_stay_the_same(self):
        """Whether RocksDB has finished the compaction with which it may start."""
        before = {file: file.stat().st_size for file in self.catalog.glob("rows/*.sst")}
        time.sleep(2)
        return before == {file: file.stat().st_size for file in self.catalog.glob("rows/*.sst")}

    def start_again(self):
        is_writer = self.server is self.writer
        self.server = self.serve(*self.flags)
        if is_writer:
            self.writer = self.server

    def serve_own(self, prefix, *flags):
        (self.folder / "disk").mkdir()
        self.catalog = self.folder / "disk/catalog"
        self.flags = (f"--catalog={self.catalog}", *flags)
        self.server = self.serve(*self.flags, prefix=prefix)


class CommittingFaults(Faults):
    def test_failing_flush(self):
        self.start()
        columnar, aside = self.catalog / "columnar", self.catalog / "aside"
        with frozen(self.server.process):
            columnar.mkdir(exist_ok=True)
            columnar.rename(aside)
            columnar.touch()
        self.assertEqual(self.writer.sql("CREATE TABLE large AS SELECT generate_series(1, 50000)"), [])
        self.assert_shows("background_work")
        self.assertTrue(self.commit())
        with frozen(self.server.process):
            columnar.unlink()
            aside.rename(columnar)
        self.assert_recovers()


class SingleServerTest(CommittingFaults, OperationTest):
    def start(self, prefix=()):
        self.serve_own(prefix)
        self.writer = self.server
        self.fill()

    def test_a_deleted_write_ahead_log_is_replaced(self):
        self.start()
        for log in self.catalog.glob("rows/*.log"):
            log.unlink()
        wait(lambda: "its commits were saved" in self.server.log())
        self.assertTrue(self.commit())
        self.server.kill()
        self.assertEqual(self.serve(*self.flags).numbers(), self.acknowledged)

    def test_a_missing_write_ahead_log_matters_only_after_a_crash(self):
        self.start()
        for is_clean in True, False:
            self.server.stop() if is_clean else self.server.kill()
            for log in self.catalog.glob("rows/*.log"):
                log.unlink()
            if is_clean:
                self.server = self.serve(*self.flags)
                self.assertEqual(self.server.sql("INSERT INTO t VALUES (-1)"), [])
        self.assertRaisesRegex(ChildProcessError, "write-ahead log .* is missing", self.serve, *self.flags)
        self.assertIn("is missing", varve("verify", self.flags[0]).stderr)
        (self.catalog / "rows/UNFLUSHED").unlink()
        self.assertEqual(self.serve(*self.flags).numbers(), self.acknowledged)

    def test_a_lost_write_ahead_log_is_noticed_beside_that_of_an_earlier_run(self):
        self.start()
        for lose, problem in (Path.unlink, "missing"), (lambda log: log.write_bytes(b""), "empty"):
            self.server.stop()
            self.writer = self.server = self.serve(*self.flags)
            self.assertTrue(self.commit())
            self.server.kill()
            newest = max(self.catalog.glob("rows/*.log"))
            records = newest.read_bytes()
            lose(newest)
            self.assertRaisesRegex(ChildProcessError, f"{newest.name}. is {problem}", self.serve, *self.flags)
            newest.write_bytes(records)
            self.server = self.serve(*self.flags)
            self.assertEqual(self.server.numbers(), self.acknowledged)

    def test_a_shutdown_ends_although_the_clock_is_set_back(self):
        library, = glob.glob("/usr/lib/*/faketime/libfaketime.so.1")
        clock = self.folder / "clock"
        clock.write_text("+0")
        # AddressSanitizer's allocator would read the clock, for which libfaketime allocates.
        asan = os.environ.get("ASAN_OPTIONS", "") + ":allocator_release_to_os_interval_ms=-1"
        self.serve_own(["env", f"ASAN_OPTIONS={asan}", f"LD_PRELOAD={library}", f"FAKETIME_TIMESTAMP_FILE={clock}",
                        "FAKETIME_CACHE_DURATION=1", "FAKETIME_DONT_FAKE_MONOTONIC=1"], "--drain=5s")
        with self.server.cursor() as client:
            client.execute("BEGIN; CREATE TABLE t (n int)")
            self.server.process.terminate()
            wait(lambda: "to finish" in self.server.log())
            (self.folder / "earlier").write_text("-1d")
            (self.folder / "earlier").replace(clock)
            self.assertEqual(self.server.process.wait(120), 0)

    def test_connections_leave_descriptors_to_storage(self):
        self.start(prefix=["prlimit", "--nofile=128"])
        with self.server.cursor() as first, contextlib.ExitStack() as idle:
            with self.assertRaisesRegex(psycopg2.OperationalError, "too many clients"):
                for _ in range(128):
                    idle.enter_context(self.server.cursor())
            first.execute("CALL varve.excise_apply(compact => true)")
            first.execute("INSERT INTO t VALUES (-1)")
            self.assertEqual(self.server.get("/readyz"), (200, "ready\n"))
        self.assert_recovers()


class ReplicatedFaults(Faults):
    STORE = "--store=s3://bucket/lake"

    def test_unreachable_store(self):
        self.start()
        with frozen(self.s3):
            self.assert_shows("store_unreachable")
            self.assertEqual(self.server.numbers(), self.acknowledged)
        self.assert_recovers()


class WriterTest(ReplicatedFaults, CommittingFaults, OperationTest):
    def start(self, prefix=()):
        self.s3 = self.start_s3()
        self.serve_own(prefix, self.STORE)
        self.writer = self.server
        self.fill()


class FollowerTest(ReplicatedFaults, OperationTest):
    def start(self, prefix=()):
        self.s3 = self.start_s3()
        self.writer = self.serve(f"--catalog={self.folder}/writer", self.STORE)
        self.serve_own(prefix, self.STORE, "--follow")
        self.fill()

    def test_no_writer(self):
        self.start()
        with frozen(self.writer.process):
            self.assert_shows("no_writer")
        self.assert_recovers()


class SeveralLakesTest(OperationTest):
    def test_closed_lakes_on_a_full_disk_do_not_count_as_readable(self):
        if subprocess.run([*ON_SMALL_DISK, self.folder, "true"], capture_output=True).returncode != 0:
            self.skipTest("needs a small file system of its own")
        disk = self.folder / "disk"
        disk.mkdir()
        server = self.serve(f"--lakes={disk}/lakes", "--close-after=1s", prefix=[*ON_SMALL_DISK, disk])
        self.assertEqual(server.sql("CREATE TABLE t (n int)", lake="x"), [])
        wait(lambda: not any(lake["is_open"] for lake in server.api("lakes?details=true")[1]))
        filler = Path(f"/proc/{server.process.pid}/root{disk}/filler")
        with self.assertRaises(OSError):
            filler.write_bytes(bytes(25 << 20))
        wait(lambda: server.get("/readerz")[0] == 503)
        filler.unlink()
        wait(lambda: server.get("/readyz")[0] == 200)
        self.assertEqual(server.sql("SELECT count(*) FROM t", lake="x"), [(0,)])

    def test_closed_lakes_show_the_faults_of_the_store_and_the_writer(self):
        s3, flags = self.start_s3(), ("--store=s3://bucket/lakes", "--close-after=1s")
        writer = self.serve(f"--lakes={self.folder}/writer", *flags)
        self.assertEqual(writer.sql("CREATE TABLE t (n int)", lake="x"), [])
        follower = self.serve(f"--lakes={self.folder}/follower", *flags, "--follow")
        for process, fault in ((writer.process, "no_writer"), (s3, "store_unreachable")):
            wait(lambda: [lake["is_open"] for lake in follower.api("lakes?details=true")[1]] == [False])
            with frozen(process):
                wait(lambda fault=fault: f"lake x: {fault}" in follower.get("/readyz")[1], fault)
            wait(lambda: follower.get("/readyz")[0] == 200)

    def test_a_fault_stays_with_its_lake(self):
        store = self.folder / "store"
        server = self.serve(f"--lakes={self.folder}/lakes", f"--store=file:{store}")
        self.assertEqual(server.sql("CREATE TABLE t (n int)"), [])
        self.assertEqual(server.sql("CREATE DATABASE secret"), [])
        (store / "secret").rename(store / "aside")
        (store / "secret").touch()
        client = self.enterContext(subprocess.Popen(  # an idle lake sends no write to the store
            [VARVE, "sql", f"{server.flag}/secret", "-c", "CREATE TABLE t (n int)"]))
        self.addCleanup(client.kill)
        wait(lambda: "lake secret: store_unreachable" in server.get("/readyz")[1])
        self.assertEqual(server.sql("SELECT about FROM varve.health WHERE health <> 'good'"), [])
        self.assertTrue(server.is_writer())
        self.assertEqual(server.sql("INSERT INTO t VALUES (1)"), [])

    def test_the_first_connection_to_a_lake_learns_its_health(self):
        server = self.serve(f"--lakes={self.folder}/lakes")
        self.assertEqual(server.sql("SELECT about, health FROM varve.health"), [("server", "good")])


if __name__ == "__main__":
    unittest.main()
