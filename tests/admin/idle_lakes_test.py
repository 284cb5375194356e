"""Idle lakes are closed and cost nothing, but are still maintained, monitored and failed over."""

import os
import re
import shutil
import signal
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

import psycopg2
from fixture import varve
from operated import OperationTest, frozen, wait


def sample(server, name):
    return sum(float(value) for value in re.findall(rf"^varve_{name}\S* (\S+)$", server.metrics(), re.MULTILINE))


def open_lakes(server):
    return {lake["name"] for lake in server.api("lakes?details=true")[1] if lake["is_open"]}


class FleetTest(OperationTest):
    def setUp(self):
        super().setUp()
        self.store = self.folder / "store"
        self.url = f"file:{self.store}"

    def local(self, *flags):
        return self.serve(f"--lakes={self.folder}/a", "--close-after=1s", *flags)

    def replica(self, name, *flags):
        return self.serve(f"--lakes={self.folder / name}", f"--store={self.url}", "--close-after=1s", *flags)

    def fill(self, server, *lakes):
        for lake in lakes:
            self.assertEqual(server.sql("CREATE TABLE t (n int); INSERT INTO t VALUES (1)", lake=lake), [])

    def numbers(self, server, lake, table="t"):
        with server.cursor(lake=lake) as cursor:
            cursor.execute(f"SELECT n FROM {table} ORDER BY n")
            return [n for n, in cursor.fetchall()]

    def await_closed(self, *servers):
        wait(lambda: not any(map(open_lakes, servers)), "all lakes closed")

    def names(self, server):
        return server.api("lakes")[1]


class ClosingTest(FleetTest):
    def test_a_closed_lake_has_metrics_but_no_descriptors(self):
        server = self.local()
        self.fill(server, "first")
        self.await_closed(server)
        descriptors = f"/proc/{server.process.pid}/fd"
        before = len(os.listdir(descriptors))
        self.fill(server, *(f"lake{i}" for i in range(10)))
        self.await_closed(server)
        wait(lambda: len(os.listdir(descriptors)) <= before + 2)
        self.assertEqual(len(re.findall(r"^varve_csn{", server.metrics(), re.MULTILINE)), 11)
        self.assertEqual(self.numbers(server, "lake3"), [1])

    def test_a_lake_and_a_schema_of_one_label_have_metrics_of_their_own(self):
        server = self.local()
        self.fill(server, "z", "z.s")
        server.sql("CREATE SCHEMA s; CREATE SCHEMA u", lake="z")
        self.assertCountEqual(re.findall(r'varve_csn{lake="(.*)"}', server.metrics()), ["z", "z.s", "z/s", "z.u"])

    def test_a_session_keeps_its_lake_open_also_on_a_branch(self):
        self.lake_with_snapshots("sales")
        server = self.local()
        server.sql("CALL varve.create_branch('b')", lake="sales")
        with server.cursor(lake="sales@b") as client:
            self.fill(server, "other")
            wait(lambda: open_lakes(server) == {"sales"})
            client.execute("CREATE TABLE t (n int)")

    def lake_with_snapshots(self, name):
        self.must("init", f"--catalog={self.folder}/a/{name}")

    def test_a_branch_of_a_closed_lake_expires(self):
        self.lake_with_snapshots("sales")
        server = self.local()
        for seconds in 20, 90:  # on a busy machine, the first can expire before its lake is closed
            self.must("branch", "create", "b", f"--for={seconds}s", f"{server.flag}/sales")
            self.await_closed(server)
            if sample(server, "refs") == 1:
                break
        else:
            self.fail("the lake was not closed with its branch")
        wait(lambda: sample(server, "refs") == 0)

    def test_clients_that_come_and_go_lose_no_commit(self):
        server = self.replica("a", "--commit=local")
        lakes = [f"lake{i}" for i in range(4)]
        self.fill(server, *lakes)

        def write(lake):
            for n in range(2, 8):
                time.sleep(0.9 + 0.1 * n)  # about when it closes
                self.assertEqual(server.sql(f"INSERT INTO t VALUES ({n})", lake=lake), [])

        with ThreadPoolExecutor() as pool:
            list(pool.map(write, lakes))
        server.stop()
        server = self.replica("b")
        self.assertEqual([self.numbers(server, lake) for lake in lakes], [list(range(1, 8))] * 4)

    def test_creation_by_a_login_can_be_switched_off(self):
        for server in self.local("--nocreate-on-login"), self.replica("b", "--nocreate-on-login"):
            self.assertRaisesRegex(psycopg2.OperationalError, "does not exist", server.sql, "SELECT 1", lake="slaes")
            self.assertEqual(server.sql("CREATE DATABASE sales", lake="postgres"), [])
            self.fill(server, "sales")


class ReplicationTest(FleetTest):
    def test_idle_lakes_leave_the_store_alone(self):
        writer = self.replica("a")
        self.fill(writer, "x", "y")
        follower = self.replica("b", "--follow")
        self.await_closed(writer, follower)
        stored = {file: file.stat().st_mtime_ns for file in self.store.glob("[xy]/**/*")}
        self.assertEqual(self.numbers(writer, "x"), [1])
        beat = (self.store / ".users/writer").read_bytes()
        wait(lambda: (self.store / ".users/writer").read_bytes() != beat)
        self.assertEqual({file: file.stat().st_mtime_ns for file in self.store.glob("[xy]/**/*")}, stored)

    def test_a_follower_hears_of_closed_and_open_lakes_and_of_what_it_has_missed(self):
        writer = self.replica("a")
        self.fill(writer, "x", "y")
        self.assertEqual(writer.sql("CREATE SCHEMA s", lake="y"), [])
        follower = self.replica("b", "--follow")
        with follower.cursor(lake="y") as client:
            wait(lambda: open_lakes(follower) == {"y"})
            with frozen(follower.process):
                writer.sql("INSERT INTO t VALUES (2)", lake="x")
                writer.sql("CREATE TABLE s.t AS SELECT 3 AS n", lake="y")
            wait(lambda: sample(follower, 'csn{lake="x"}') == sample(writer, 'csn{lake="x"}'))
            wait(lambda: client.execute("SELECT n FROM s.t") or client.fetchall() == [(3,)])

    def test_a_client_of_both_servers_gets_what_it_has_just_created(self):
        for flag in "--commit=shared", "--commit=local":
            self.url = f"file:{self.store}/{flag}"
            self.must("init", f"--catalog={self.folder}/a{flag}/x")
            writer = self.replica(f"a{flag}", flag, "--nocreate-on-login")
            follower = self.replica(f"b{flag}", flag, "--nocreate-on-login", "--follow")
            both = f"host=127.0.0.1,127.0.0.1 port={follower.port},{writer.port} target_session_attrs=read-write"
            for n in range(3):
                for statement, name in ((f"CALL varve.create_branch('b{n}')", f"x@b{n}"),
                                        (f"CREATE DATABASE y{n}", f"y{n}")):
                    writer.sql(statement, lake="x")
                    psycopg2.connect(both, dbname=name).close()
                    if flag == "--commit=shared":
                        self.assertEqual(follower.sql("SELECT 1", lake=name), [(1,)])
            self.assertRaisesRegex(psycopg2.OperationalError, "does not exist", psycopg2.connect, both, dbname="x@z")

    def test_closed_lakes_fail_over_and_fence_their_old_writer(self):
        first = self.replica("a")
        self.fill(first, "x", "y")
        second = self.replica("b", "--follow")
        self.await_closed(first, second)
        with frozen(first.process):
            self.must("promote", f"{second.flag}/x")
            for lake in "x", "y":
                self.assertEqual(second.sql("INSERT INTO t VALUES (2)", lake=lake), [])
        self.assertNotEqual(first.sql("INSERT INTO t VALUES (3)", lake="y"), [])
        wait(lambda: self.numbers(first, "y") == [1, 2])
        self.await_closed(first, second)
        self.must("promote", f"{first.flag}/x")
        self.assertEqual(first.sql("INSERT INTO t VALUES (4)", lake="y"), [])
        self.assertEqual(self.numbers(first, "y"), [1, 2, 4])

    def test_closed_lakes_are_read_while_the_store_hangs(self):
        service, self.url = self.start_s3(), "s3://bucket/lakes"
        writer = self.replica("a")
        self.fill(writer, "x")
        follower = self.replica("b", "--follow")
        self.await_closed(writer, follower)
        with frozen(service):
            for server in writer, follower:
                wait(lambda: "store_unreachable" in server.get("/readyz")[1])
                self.assertEqual((self.numbers(server, "x"), server.get("/readerz")[0]), ([1], 200))
        wait(lambda: writer.sql("INSERT INTO t VALUES (2)", lake="x") == [])
        wait(lambda: self.numbers(follower, "x") == [1, 2])

    def test_only_a_server_that_has_caught_up_moves_to_another_store(self):
        first = self.replica("a")
        self.fill(first, "x", "y")
        self.replica("b", "--follow").stop()
        first.sql("INSERT INTO t VALUES (2)", lake="x")
        first.stop()
        old, self.url = self.url, f"{self.url}2"
        self.assertRaisesRegex(ChildProcessError, "may lack commits", self.replica, "b", "--new-log")
        new, self.url = self.url, old
        second = self.replica("b")
        wait(lambda: "has taken over all lakes" in second.log())
        second.stop()
        self.url = new
        self.assertEqual(self.numbers(self.replica("b", "--new-log"), "x"), [1, 2])

    def test_a_command_does_not_write_beside_the_server_of_a_closed_lake(self):
        server = self.replica("a")
        self.fill(server, "x")
        self.await_closed(server)
        insert = "sql", "-c", "INSERT INTO t VALUES (2)", f"--catalog={self.url}/x"
        self.assertIn(f"writes to file://{self.store}/x", varve(*insert).stderr)
        server.stop()
        self.must(*insert)
        self.assertEqual(self.numbers(self.replica("a"), "x"), [1, 2])

    def test_a_process_is_alive_before_it_is_ready(self):
        first = self.replica("a")
        wait((self.store / ".users/writer").exists, "a heartbeat, for which the next server waits")
        first.kill()
        with ThreadPoolExecutor() as pool:
            starting = pool.submit(self.replica, "b", f"--http={first.http}")
            wait(lambda: first.get("/healthz")[0] == 200)
            self.assertEqual((first.get("/readyz")[0], starting.done()), (503, False))


class FaultTest(FleetTest):
    def test_a_damaged_copy_is_set_aside_and_rebuilt(self):
        server = self.replica("a")
        lakes = "zeroed", "VARVE", "CURRENT", "rows"
        self.fill(server, *lakes)
        self.await_closed(server)
        for file in self.folder.glob("a/zeroed/rows/*.sst"):
            file.write_bytes(bytes(file.stat().st_size))
        os.remove(self.folder / "a/VARVE/VARVE")
        os.remove(self.folder / "a/CURRENT/rows/CURRENT")
        shutil.rmtree(self.folder / "a/rows/rows")
        for lake in lakes:
            self.assertEqual(self.numbers(server, lake), [1])
            self.assertEqual(server.sql("INSERT INTO t VALUES (2)", lake=lake), [])
            self.assertEqual(len(list(self.folder.glob(f"a/{lake}.aside-*"))), 1)

    def test_a_lake_may_be_called_lakes(self):
        server = self.replica("a")
        self.fill(server, "lakes")
        self.assertIn("lakes", server.api("lakes")[1])
        self.assertIsInstance(server.api("lakes/")[1], dict)

    def test_a_damaged_copy_of_the_users_is_rebuilt_once_it_is_moved_away(self):
        server = self.replica("a")
        self.fill(server, "x")
        server.stop()
        os.remove(self.folder / "a/.users/rows/CURRENT")
        self.assertRaisesRegex(ChildProcessError, "is damaged.*move the directory away", self.replica, "a")
        (self.folder / "a/.users").rename(self.folder / "damaged")
        self.assertEqual(self.numbers(self.replica("a"), "x"), [1])

    def test_the_incomplete_logs_of_a_copied_store_are_refused(self):
        server = self.replica("a")
        self.fill(server, "gap", "baseless", "whole")
        for n in 2, 3:
            server.sql(f"INSERT INTO t VALUES ({n})", lake="gap")
        server.stop()
        copy = shutil.copytree(self.store, self.folder / "copy")
        sorted(copy.glob("gap/log/*"))[-2].unlink()
        shutil.rmtree(copy / "baseless/base")
        self.url = f"file:{copy}"
        for _ in range(2):
            server = self.replica("b")
            for lake, cause in [("gap", "incomplete copy"), ("baseless", "no base")] * 2:
                self.assertRaisesRegex(psycopg2.OperationalError, cause, server.sql, "SELECT 1", lake=lake)
            self.assertEqual(self.numbers(server, "whole"), [1])
            server.stop()

    def test_a_stale_copy_does_not_stand_in_for_a_deleted_log(self):
        first, second = self.replica("a"), self.replica("b")
        self.fill(first, "x")
        wait(lambda: "x" in self.names(second))
        second.sql("CALL varve.wait_for()", lake="x")
        second.stop()
        first.sql("INSERT INTO t VALUES (2)", lake="x")
        first.stop()
        shutil.rmtree(self.store / "x")
        second = self.replica("b")
        self.assertRaisesRegex(psycopg2.OperationalError, "--new-log", second.sql, "SELECT 1", lake="x")
        wait(lambda: "lake x: open_failed" in second.get("/readyz")[1])
        second.stop()
        self.replica("a", "--new-log").stop()
        self.assertEqual(self.numbers(self.replica("c"), "x"), [1, 2])

    def test_nor_does_it_for_that_of_a_metadata_schema(self):
        first, second = self.replica("a"), self.replica("b")
        self.assertEqual(first.sql("CREATE SCHEMA s; CREATE TABLE s.t AS SELECT 1 AS n", lake="x"), [])
        wait(lambda: "x" in self.names(second) and second.sql("SELECT n FROM s.t", lake="x") == [(1,)])
        second.stop()
        first.sql("INSERT INTO s.t VALUES (2)", lake="x")
        first.stop()
        shutil.rmtree(self.store / "x/schemas")
        second = self.replica("b")
        wait(lambda: "lake x: open_failed" in second.get("/readyz")[1])
        self.assertRaisesRegex(psycopg2.OperationalError, "--new-log", second.sql, "FROM s.t", lake="x")
        self.assertEqual(list(self.store.glob("x/schemas/*/base")), [])
        second.stop()
        self.replica("a", "--new-log").stop()
        self.assertEqual(self.numbers(self.replica("c"), "x", "s.t"), [1, 2])

    def test_a_move_does_not_leave_a_damaged_lake_behind(self):
        server = self.replica("a")
        self.fill(server, "x", "y")
        wait(lambda: "has taken over all lakes" in server.log())
        server.stop()
        current = self.folder / "a/y/rows/CURRENT"
        kept = current.rename(self.folder / "CURRENT")
        self.url += "2"
        self.assertRaisesRegex(ChildProcessError, "the move is incomplete: lake y", self.replica, "a", "--new-log")
        for flags in [], ["--follow"], ["--new-log"]:
            self.assertRaisesRegex(ChildProcessError, "start that server with --new-log", self.replica, "b", *flags)
        kept.rename(current)
        self.replica("a", "--new-log")
        self.assertEqual(self.numbers(self.replica("b", "--follow"), "y"), [1])

    def test_a_move_leaves_no_schema_lake_or_users_behind(self):
        server = self.replica("a")
        self.fill(server, "w", "x", "y")
        for lake in "wx":
            server.sql("CREATE SCHEMA s", lake=lake)
            server.sql("CREATE TABLE s.t (n int); INSERT INTO s.t VALUES (7)", lake=lake)
        wait(lambda: "has taken over all lakes" in server.log())
        server.stop()
        self.url += "2"
        parts = {"users would stay behind": ".users", "incomplete: lake w": "w/schemas",
                 "incomplete: lake x": "x/schemas/1.s/rows/CURRENT", "incomplete: lake y": "y"}
        for error, part in parts.items():
            (self.folder / "a" / part).rename(self.folder / error)
        for error, part in parts.items():
            self.assertRaisesRegex(ChildProcessError, error, self.replica, "a", "--new-log")
            (self.folder / error).rename(self.folder / "a" / part)
        self.replica("a", "--new-log").stop()
        server = self.replica("b")
        self.assertEqual([self.numbers(server, lake, "s.t") for lake in "wx"], [[7], [7]])
        self.assertEqual(self.numbers(server, "y"), [1])

    def test_a_former_writer_does_not_move_without_the_commits_of_its_successor(self):
        first = self.replica("a")
        self.fill(first, "x")
        wait(lambda: "has taken over all lakes" in first.log())
        first.stop()
        second = self.replica("b")
        self.assertEqual(second.sql("INSERT INTO t VALUES (2)", lake="x"), [])
        wait(lambda: "has taken over all lakes" in second.log())
        second.stop()
        self.url += "2"
        self.assertRaisesRegex(ChildProcessError, "move with the last writer", self.replica, "a", "--new-log")
        self.assertEqual(self.numbers(self.replica("b", "--new-log"), "x"), [1, 2])

    def test_a_drop_leaves_other_files_beside_the_log(self):
        server = self.replica("a")
        self.fill(server, "x", "y")
        files = [self.store / "x" / folder / "1/a.parquet" for folder in ("log", "base", "file")]
        for file in files:
            file.parent.mkdir()
            file.write_text("rows")
        self.assertEqual(server.sql("DROP DATABASE x WITH (FORCE)", lake="y"), [])
        self.assertEqual([file.read_text() for file in files], ["rows"] * 3)

    def commit_detached(self, catalog):
        server = self.serve(f"--catalog={catalog}", "--detach")
        self.assertEqual(server.sql("INSERT INTO t VALUES (2)"), [])
        server.stop()

    def test_a_detached_copy_does_not_bring_a_dropped_lake_back(self):
        first, second = self.replica("a"), self.replica("b")
        self.fill(first, "x", "y")
        wait(lambda: "x" in self.names(second) and second.sql("SELECT n FROM t", lake="x") == [(1,)])
        second.stop()
        self.commit_detached(self.folder / "b/x")
        second = self.replica("b")
        self.assertEqual(varve("doctor", f"--catalog={self.folder}/b/x").returncode, 1)
        second.stop()
        self.assertEqual(first.sql("DROP DATABASE x WITH (FORCE)", lake="y"), [])
        first.stop()
        self.assertNotIn("x", self.names(self.replica("b")))
        self.assertEqual(len(list(self.folder.glob("b/x.aside-*"))), 1)

    def test_a_detached_copy_makes_way_for_the_next_lake_of_its_name(self):
        writer = self.replica("a")
        self.fill(writer, "x", "y")
        self.replica("b").stop()
        self.commit_detached(self.folder / "b/x")
        self.assertEqual(writer.sql("DROP DATABASE x WITH (FORCE)", lake="y"), [])
        self.fill(writer, "x")
        self.assertEqual(self.numbers(self.replica("b"), "x"), [1])
        self.assertEqual(len(list(self.folder.glob("b/x.aside-*"))), 1)

    def test_a_follower_that_cannot_open_a_lake_sends_its_clients_on(self):
        writer = self.replica("a")
        self.fill(writer, "x")
        self.replica("b", "--follow").stop()
        (self.folder / "b/x/VARVE").write_text("varve catalog, format 999\n")
        follower = self.replica("b", "--follow")
        client = psycopg2.connect(f"host=127.0.0.1,127.0.0.1 port={follower.port},{writer.port} dbname=x")
        self.addCleanup(client.close)
        self.assertEqual(client.info.port, writer.port)

    def test_the_blank_catalog_of_an_interrupted_creation_is_replaced(self):
        crashed = self.local()
        crashed.sql("SELECT 1", lake="x")
        crashed.kill()
        shutil.rmtree(self.folder / "a/.users")
        self.fill(self.replica("b"), "x")
        self.assertEqual(self.numbers(self.replica("a", "--follow"), "x"), [1])

    def test_the_interrupted_creation_of_a_dropped_name_is_completed(self):
        server = self.replica("a")
        self.fill(server, "other", "x")
        server.sql("DROP DATABASE x", lake="other")
        server.stop()
        before = {path: shutil.copytree(path, self.folder / f"saved{path.name}")
                  for path in (self.store, self.folder / "a/.users")}
        server = self.replica("a")
        server.sql("CREATE DATABASE x", lake="other")
        server.stop()
        shutil.rmtree(self.folder / "a/other")
        for path, saved in before.items():  # only the new directory is left, as after a crash
            shutil.rmtree(path)
            saved.rename(path)
        self.fill(self.replica("a"), "x")
        self.assertEqual(self.numbers(self.replica("b", "--follow"), "x"), [1])

    def test_a_switchover_right_after_a_drop(self):
        writer, follower = self.replica("a"), self.replica("b")
        self.fill(writer, "other")
        for _ in range(3):
            self.fill(writer, "x")
            wait(lambda: self.numbers(follower, "x") == [1])
            self.assertEqual(writer.sql("DROP DATABASE x", lake="other"), [])
            self.assertIsInstance(follower.sql("CALL varve.promote()", lake="other"), list)
            self.assertEqual(self.names(follower), ["other"])
            writer, follower = follower, writer

    def test_a_replaced_asynchronous_writer_does_not_acknowledge_a_drop(self):
        old, new = self.replica("a", "--commit=local"), self.replica("b", "--commit=local")
        self.fill(old, "other", "x")
        wait(lambda: self.numbers(new, "x") == self.numbers(new, "other") == [1])
        with old.cursor(lake="other") as client:
            new.sql("CALL varve.promote()", lake="other")
            self.assertRaises(psycopg2.Error, client.execute, "DROP DATABASE x")
        self.assertEqual(self.numbers(new, "x"), [1])

    def test_the_log_of_a_reused_name_does_not_reach_back_before_the_drop(self):
        server = self.replica("a")
        self.fill(server, "other", "x")
        (before,), = server.sql("SELECT now()::text", lake="other")
        server.sql("DROP DATABASE x", lake="other")
        self.fill(server, "x")
        (after,), = server.sql("SELECT now()::text", lake="other")
        recover = "checkpoint", "create", self.folder / "saved", f"--catalog={self.url}/x"
        self.assertIn("reaches back to", varve(*recover, f"--log-time={before}").stderr)
        self.must(*recover, f"--log-time={after}")

    def test_a_log_with_a_deleted_entry_is_repaired_before_its_lake_closes(self):
        server = self.replica("a")
        self.fill(server, "x")
        self.await_closed(server)
        bases = set(self.store.glob("x/base/0*"))
        with server.cursor(lake="x") as client:
            for n in 2, 4:  # the first repair puts the next check five minutes off
                client.execute(f"INSERT INTO t VALUES ({n})")
                max(self.store.glob("x/log/*")).unlink()
                client.execute(f"INSERT INTO t VALUES ({n + 1})")
                wait(lambda: set(self.store.glob("x/base/0*")) - bases)
        self.await_closed(server)
        server.stop()
        self.assertEqual(self.numbers(self.replica("b"), "x"), [1, 2, 3, 4, 5])

    def test_one_lake_has_no_standby_of_its_own(self):
        self.fill(self.replica("a"), "x")
        self.assertRaisesRegex(ChildProcessError, "fails over with the others", self.serve, "--follow",
                               f"--catalog={self.folder}/solo", f"--store={self.url}/x", "--take-over-after=2s")

    def test_no_other_server_serves_an_incomplete_first_upload(self):
        server = self.local()
        self.fill(server, "x", "y")
        server.stop()
        self.store.mkdir(exist_ok=True)
        (self.store / "y").touch()  # so that its upload fails
        self.assertRaises(ChildProcessError, self.replica, "a")
        (self.store / "y").unlink()
        self.assertRaisesRegex(ChildProcessError, "is incomplete", self.replica, "b")
        self.replica("a").stop()
        self.assertEqual(self.numbers(self.replica("b"), "y"), [1])

    def test_the_only_copy_of_a_damaged_schema_stays_at_the_first_upload(self):
        server = self.serve(f"--lakes={self.folder}/a")
        self.fill(server, "x")
        server.sql("CREATE SCHEMA s", lake="x")
        server.sql("CREATE TABLE s.t (n int); INSERT INTO s.t VALUES (7)", lake="x")
        server.stop()
        current = self.folder / "a/x/schemas/1.s/rows/CURRENT"
        kept = current.rename(self.folder / "CURRENT")
        server = self.replica("a")
        wait(lambda: "lake x: corruption" in server.get("/readyz")[1])
        server.stop()
        kept.rename(current)
        self.replica("a").stop()
        self.assertEqual(self.numbers(self.replica("b"), "x", "s.t"), [7])

    def test_a_damaged_lake_that_has_moved_does_not_stop_a_start_with_new_log(self):
        server = self.replica("a", "--new-log")
        self.fill(server, "x", "y")
        server.stop()
        (self.folder / "a/y/rows/CURRENT").rename(self.folder / "a/y/data.parquet")  # so it is not rebuilt
        server = self.replica("a", "--new-log")
        wait(lambda: "lake y: open_failed" in server.get("/readyz")[1])
        self.assertEqual(self.numbers(server, "x"), [1])

    def test_no_commit_goes_into_the_mount_point_of_a_lost_store(self):
        server = self.replica("a")
        self.fill(server, "x")
        self.await_closed(server)
        mounted = self.store.rename(self.folder / "mounted")
        self.store.mkdir()
        with ThreadPoolExecutor() as pool:
            inserting = pool.submit(server.sql, "INSERT INTO t VALUES (2)", lake="x")
            wait(lambda: "store_unreachable" in server.get("/readyz")[1])
            self.assertEqual((list(self.store.iterdir()), inserting.done()), ([], False))
            mounted.rename(self.store)
            self.assertEqual(inserting.result(), [])
        server.stop()
        self.assertEqual(self.numbers(self.replica("b"), "x"), [1, 2])

    def test_a_follower_reports_a_file_in_place_of_the_store(self):
        self.fill(self.replica("a"), "x")
        follower = self.replica("b")
        self.store.rename(self.folder / "mounted")
        self.store.touch()
        wait(lambda: "store_unreachable" in follower.get("/readyz")[1])
        self.store.unlink()
        (self.folder / "mounted").rename(self.store)
        self.assertEqual(self.numbers(follower, "x"), [1])

    def test_a_dropped_lake_is_restored_with_its_schema(self):
        server = self.replica("a")
        self.fill(server, "x")
        server.sql("CREATE SCHEMA s", lake="x")
        server.sql("CREATE TABLE s.t (n int); INSERT INTO s.t VALUES (7)", lake="x")
        for name, path in ("public", "a/x"), ("s", "a/x/schemas/1.s"):
            self.must("checkpoint", "create", self.folder / name, "--hold=none", f"--catalog={self.folder / path}")
        self.assertEqual(server.sql("DROP DATABASE x WITH (FORCE)", lake="other"), [])
        printed = varve("checkpoint", "restore", self.folder / "public", f"--to={self.url}/x").stderr
        refused = varve("checkpoint", "restore", self.folder / "s", f"--to={self.url}/x/schemas/1.s")
        self.assertIn("NAME-UUID", refused.stderr)
        self.must("checkpoint", "restore", self.folder / "s", "--to=" + re.search(r"--catalog=(\S+)", printed)[1])
        self.assertEqual(self.numbers(server, "x", "s.t"), [7])

    def test_a_lake_whose_log_stays_unreadable_is_a_fault(self):
        server = self.replica("a")
        self.fill(server, "x")
        server.stop()
        shutil.rmtree(self.store / "x/base")
        (self.store / "x/base").symlink_to("base")  # permissions would not stop root
        server = self.replica("a")
        wait(lambda: "lake x: open_failed" in server.get("/readyz")[1])

    def test_a_lake_without_its_directory_and_its_log_leaves_the_list(self):
        server = self.replica("a")
        self.fill(server, "x", "y")
        self.await_closed(server)
        for folder in self.store, self.folder / "a":
            shutil.rmtree(folder / "x")
        server.stop()
        server = self.replica("a")
        wait(lambda: self.names(server) == ["y"])

    def test_create_database_does_not_pass_off_an_imported_lake_as_new(self):
        server = self.replica("a", "--nocreate-on-login")
        self.must("init", f"--catalog={self.url}/x", f"--data-path={self.folder}/data/")
        self.assertEqual(server.sql("CREATE DATABASE x", lake="postgres"), "42P04")
        self.assertEqual(server.sql("SELECT count(*) FROM ducklake_snapshot", lake="x"), [(1,)])

    def test_a_server_without_the_store_starts_only_if_it_is_to_detach(self):
        server = self.replica("a")
        self.fill(server, "x")
        server.stop()
        self.assertRaisesRegex(ChildProcessError, "--detach", self.local)
        self.assertEqual(self.numbers(self.local("--detach"), "x"), [1])

    def test_a_lake_that_cannot_be_opened_is_a_fault_of_its_own_until_it_is_repaired(self):
        server = self.local()
        self.fill(server, "x", "y", "z")
        server.stop()
        table = max(self.folder.glob("a/x/rows/*.sst"))
        shutil.move(table, self.folder)
        (self.folder / "a/y/VARVE").write_text("varve catalog, format 999\n")
        server = self.local()
        wait(lambda: re.findall(r"lake (\w): (\w+)", server.get("/readyz")[1]) == [
            ("x", "corruption"), ("y", "open_failed")])
        self.assertEqual((server.get("/writerz")[0], server.get("/readerz")[0]), (200, 200))
        self.assertEqual([lake["faults"] for lake in server.api("lakes?details=true")[1]],
                         [["corruption"], ["open_failed"], []])
        shutil.move(self.folder / table.name, table)
        shutil.rmtree(self.folder / "a/y")
        wait(lambda: server.get("/readyz")[0] == 200)
        self.assertEqual((self.names(server), self.numbers(server, "x")), (["x", "z"], [1]))


class DropTest(FleetTest):
    def test_a_name_is_dropped_and_used_again(self):
        writer = self.replica("a")
        self.fill(writer, "keep")
        follower = self.replica("b", "--follow")
        for number in range(3):
            self.assertEqual(writer.sql("CREATE SCHEMA s", lake="x"), [])
            self.assertEqual(writer.sql(f"CREATE TABLE t AS SELECT {number} AS n", lake="x"), [])
            wait(lambda: follower.sql("SELECT n FROM t", lake="x") == [(number,)])
            self.assertEqual(self.must("sql", "--format=csv", "-c", "SELECT n FROM t", f"--catalog={self.url}/x"),
                             f"n\n{number}\n")
            self.assertNotEqual(follower.sql("DROP DATABASE x", lake="keep"), [])
            self.assertEqual(writer.sql("DROP DATABASE x", lake="keep"), [])
        wait(lambda: self.names(follower) == ["keep"] and not list(self.folder.glob("[ab]/x*")))
        self.assertLess(sum(file.stat().st_size for file in self.store.glob("x/**/*") if file.is_file()), 2000)

    def test_the_name_of_a_schema_is_used_again(self):
        writer = self.replica("a")
        self.fill(writer, "x")
        follower = self.replica("b", "--follow")
        for n in range(20):
            writer.sql("DROP SCHEMA IF EXISTS s CASCADE", lake="x")
            self.assertEqual(writer.sql(f"CREATE SCHEMA s; CREATE TABLE s.t AS SELECT {n} AS n", lake="x"), [])
            follower.sql("CALL varve.wait_for()" if n % 2 else "CALL varve.wait_for(schema => 's')", lake="x")
            self.assertEqual(self.numbers(follower, "x", "s.t"), [n])
            writer.sql("INSERT INTO s.t VALUES (99)", lake="x")
            follower.sql("CALL varve.wait_for()", lake="x")
            self.assertEqual(self.numbers(follower, "x", "s.t"), [n, 99])
        self.assertNotRegex(writer.log() + follower.log(), "LOCK|MANIFEST")

    def test_a_recreated_schema_fails_over_beside_a_reader_of_the_dropped_one(self):
        writer = self.replica("a")
        self.fill(writer, "x", "y")
        self.assertEqual(writer.sql("CREATE SCHEMA s; CREATE TABLE s.t (n int)", lake="x"), [])
        follower = self.replica("b", "--follow")
        with follower.cursor(lake="x") as reader:
            reader.execute("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT * FROM s.t")
            self.assertEqual(writer.sql("DROP SCHEMA s CASCADE", lake="x"), [])
            follower.sql("CALL varve.wait_for()", lake="x")
            self.assertEqual(writer.sql("CREATE SCHEMA s; CREATE TABLE s.t AS SELECT 7 AS n", lake="x"), [])
            follower.sql("CALL varve.promote()", lake="y")
            self.assertEqual(follower.sql("INSERT INTO s.t VALUES (8)", lake="x"), [])
            self.assertEqual(self.numbers(follower, "x", "s.t"), [7, 8])
            self.assertEqual(sample(follower, "fault"), 0)

    def test_a_restored_or_detached_copy_of_a_dropped_schema_is_kept(self):
        server = self.replica("a")
        self.fill(server, "x")
        self.assertEqual(server.sql("CREATE SCHEMA s; CREATE TABLE s.t (n int)", lake="x"), [])
        schemas = self.folder / "a/x/schemas"
        self.must("checkpoint", "create", self.folder / "backup", "--hold=none", f"--catalog={schemas}/1.s")
        self.assertEqual(server.sql("DROP SCHEMA s CASCADE", lake="x"), [])
        server.stop()
        self.assertEqual(list(schemas.glob("1.s*")), [])
        for name in "1.s", "2.old":
            self.must("checkpoint", "restore", self.folder / "backup", f"--to={schemas / name}")
        self.must("sql", "-c", "INSERT INTO t VALUES (42)", f"--catalog={schemas}/1.s")
        self.assertEqual(self.numbers(self.replica("a"), "x"), [1])
        detached, _ = sorted(schemas.glob("*.aside-*"))
        self.assertIn("42", varve("sql", "-c", "SELECT n FROM t", f"--catalog={detached}").stdout)

    def test_the_folder_of_a_worker_or_a_download_does_not_prevent_a_drop(self):
        server = self.local()
        self.fill(server, "keep", "x")
        (self.folder / "a/x/fold.tmp-1").mkdir()
        (self.folder / "a/x/schemas/1.s.loading").mkdir(parents=True)
        self.assertEqual(server.sql("DROP DATABASE x", lake="keep"), [])
        self.assertEqual(list(self.folder.glob("a/x*")), [])

    def test_a_server_that_has_missed_a_drop_does_not_bring_the_lake_back(self):
        first = self.replica("a")
        self.fill(first, "keep", "gone", "again")
        self.replica("b", "--follow").stop()
        for lake in ["gone", "again"] * 2:
            first.sql("SELECT 1", lake=lake)
            self.assertEqual(first.sql(f"DROP DATABASE {lake}", lake="keep"), [])
        self.assertEqual(first.sql("CREATE TABLE t AS SELECT 2 AS n", lake="again"), [])
        first.stop()
        second = self.replica("b")
        self.assertEqual((self.names(second), self.numbers(second, "again")), (["again", "keep"], [2]))
        self.assertEqual(len(list(self.folder.glob("b/*.aside-*"))), 2)

    def test_a_frozen_writer_commits_to_neither_the_dropped_lake_nor_the_new_one(self):
        first = self.replica("a")
        self.fill(first, "keep", "x")
        second = self.replica("b", "--follow")
        with first.cursor(lake="x") as stale:
            first.process.send_signal(signal.SIGSTOP)
            self.must("promote", f"{second.flag}/keep")
            self.assertEqual(second.sql("DROP DATABASE x", lake="keep"), [])
            self.assertEqual(second.sql("CREATE TABLE t AS SELECT 2 AS n", lake="x"), [])
            first.process.send_signal(signal.SIGCONT)
            self.assertRaises(psycopg2.Error, stale.execute, "INSERT INTO t VALUES (3)")
        wait(lambda: first.sql("SELECT n FROM t", lake="x") == [(2,)])

    def test_a_backup_is_restored_under_the_name_of_its_dropped_lake(self):
        server = self.replica("a")
        self.fill(server, "keep", "x")
        self.must("checkpoint", "create", self.folder / "backup", f"--catalog={self.url}/x")
        self.assertEqual(server.sql("DROP DATABASE x", lake="keep"), [])
        self.must("checkpoint", "restore", self.folder / "backup", f"--to={self.url}/x")
        self.assertEqual(server.sql("INSERT INTO t VALUES (2)", lake="x"), [])
        server.kill()
        self.assertEqual(self.numbers(self.replica("a"), "x"), [1, 2])


if __name__ == "__main__":
    unittest.main()
