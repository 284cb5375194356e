"""Copies of a catalog spare the original's files until they adopt them, and `varve why` names what keeps a file."""

import json
import os
import shutil
import signal
import subprocess
import time
import unittest
import uuid
from pathlib import Path

import copies
from harness import (OWNER_RECORD, BucketServer, CommandError, Server, ServerBeside, client_version, eventually,
                     free_port, program, varve)

NO_GRACE = "CALL lake.set_option('delete_older_than', '0 seconds')"
TWO_FILES = f"{NO_GRACE}; CREATE TABLE t AS FROM range(100) r(i); INSERT INTO t FROM range(100, 200)"
COMPACT = "CALL ducklake_merge_adjacent_files('lake')"
ORPHANS = "CALL ducklake_delete_orphaned_files('lake', cleanup_all => true)"
CLEAN_UP = f"CALL ducklake_cleanup_old_files('lake', cleanup_all => true); {ORPHANS}"


def rows_of(server, table="t"):
    return server.attach().sql(f"SELECT count(i % 2) FROM {table}")[0][0]


def why(server, *subject):
    """The rows, by holder."""
    return {row["holder"]: row for row in map(json.loads, server.varve("why", *subject, "--format=json").splitlines())}


def maintain_until(server, condition, lake="lake"):
    """A server that has just started holds files until it has checked its last commits."""
    eventually(lambda: server.varve("maintenance", "apply", lake=lake) is not None and condition())


def doctor(server):
    try:
        return server.varve("doctor")
    except CommandError as error:
        return error.output


class OwnershipTest(unittest.TestCase):
    def serve(self, *flags):
        self.original = self.enterContext(Server("--drain=0s", *flags))
        self.original.attach().sql(TWO_FILES)
        return self.original.files()

    def copy(self, way, *flags):
        target = self.enterContext(ServerBeside(self.original, *flags or copies.ALL_FLAGS))
        copies.make(way, self.original, target)
        rows_of(target)  # opens the lake
        eventually(lambda: "varve adopt" in target.log())
        return target

    def test_a_copy_deletes_inherited_files_only_after_adoption(self):
        for way in *copies.OF_DIRECTORY, copies.by_recovery:
            with self.subTest(way.__name__):
                inherited = self.serve(*[copies.SHARED_LOG] * (way is copies.by_recovery))
                copy = self.copy(way)
                maintain_until(copy, lambda copy=copy: "a reader of this process" not in why(copy))
                copy.varve("maintenance", "apply")
                self.assertEqual((rows_of(copy), rows_of(self.original)), (200, 200))
                self.assertLess(inherited, self.original.files())
                waiting = f"2 files, {sum(path.stat().st_size for path in inherited):,} bytes"
                self.assertRegex(doctor(copy), f"(?s){waiting}.*varve adopt")
                copy.varve("adopt")
                maintain_until(copy, lambda inherited=inherited: not inherited & self.original.files())
                self.assertEqual(rows_of(copy), 200)

    def test_an_older_log_that_is_put_back_is_fenced_until_it_adopts(self):
        self.serve(copies.SHARED_LOG, "--maintain", "--keep-log=0s")
        server, folder = self.original, self.original.folder
        log = folder / "store" / "lake"
        server.varve("maintenance", "pause")

        def put_back(name, aside):
            server.stop()
            log.rename(folder / aside)
            (folder / name).rename(log)
            shutil.rmtree(server.catalog())
            server.start()

        server.stop()
        shutil.copytree(log, folder / "older")
        server.start()
        server.attach().sql("INSERT INTO t FROM range(200, 300)")
        self.assertNotIn("varve adopt", doctor(server))
        files = server.files()
        put_back("older", aside="newer")
        server.attach().sql(f"INSERT INTO t VALUES (1); INSERT INTO t VALUES (2); {CLEAN_UP}")
        server.stop()
        server.start()
        server.attach().sql(CLEAN_UP)
        self.assertEqual(server.files(), files)
        eventually(lambda: "a later state of this catalog" in doctor(server))  # a background job of the writer finds it
        server.varve("adopt")
        eventually(lambda: "varve adopt" not in doctor(server))
        server.attach().sql("INSERT INTO t FROM range(100)")
        put_back("newer", aside="older")
        server.attach().sql(CLEAN_UP)
        self.assertEqual((rows_of(server), len(server.files() - files)), (300, 1))

    def test_a_directory_that_is_rolled_back_is_fenced_whatever_came_later(self):
        def relocate(server):
            below = server.data_path() / "below"
            shutil.copytree(server.data_path() / "main", below / "main")
            server.varve("relocate", f"{below}/")

        def write_on_branch(server):
            server.attach("lake@b").sql("INSERT INTO t FROM range(100)")

        for step in relocate, write_on_branch:
            with self.subTest(step.__name__):
                self.serve("--maintain")
                server = self.original
                server.varve("maintenance", "pause")
                if step is write_on_branch:
                    server.varve("branch", "create", "b")
                server.stop()
                shutil.copytree(server.catalog(), server.folder / "older")
                server.start()
                step(server)
                server.stop()
                for path in [path for path in server.catalog().rglob("*") if path.is_file()]:
                    path.unlink()
                shutil.copytree(server.folder / "older", server.catalog(), dirs_exist_ok=True)
                self.assertIn("a later state of this catalog", doctor(server))
                files = server.files()
                server.flags = ("--drain=0s",)
                server.start()
                server.attach().sql(CLEAN_UP)
                self.assertEqual(server.files(), files)
                eventually(lambda server=server: "a later state of this catalog" in server.log())

    def test_an_answered_commit_of_a_branch_is_not_retracted_for_a_missing_file(self):
        earlier = self.serve("--retract-abandoned")
        server = self.original
        server.varve("branch", "create", "b")
        server.attach("lake@b").sql("INSERT INTO t FROM range(100); FROM t LIMIT 0")
        server.stop()
        (path,) = server.files() - earlier
        path.rename(server.folder / "aside")
        server.start()
        branch = server.attach("lake@b")
        time.sleep(2)  # ten rounds of the search
        (server.folder / "aside").rename(path)
        self.assertEqual(branch.sql("SELECT count(i % 2) FROM t"), [(300,)])

    def test_the_clients_of_a_copy_spare_the_original(self):
        self.serve()
        copy = self.copy(copies.by_backup)
        self.original.attach().sql("INSERT INTO t FROM range(200, 300)")
        copy.attach().sql(f"{COMPACT}; {CLEAN_UP}")
        self.assertEqual(rows_of(self.original), 300)

    def test_a_file_that_a_copy_registers_is_inherited(self):
        earlier = self.serve()
        copy = self.copy(copies.by_backup)
        self.original.attach().sql("INSERT INTO t FROM range(200, 300)")
        (later,) = self.original.files() - earlier
        copy.attach().sql(f"CALL ducklake_add_data_files('lake', 't', '{later}'); DROP TABLE t")
        maintain_until(copy, lambda: "the catalog that owns the data path" in why(copy, later.name))
        copy.varve("maintenance", "apply")
        self.assertEqual(rows_of(self.original), 300)

    def test_a_file_that_a_copy_registers_on_a_branch_is_inherited(self):
        earlier = self.serve()
        copy = self.copy(copies.by_backup)
        self.original.attach().sql("INSERT INTO t FROM range(200, 300)")
        (later,) = self.original.files() - earlier
        copy.varve("branch", "create", "salvage")
        copy.attach("lake@salvage").sql(f"CALL ducklake_add_data_files('lake', 't', '{later}')")
        copy.varve("merge", "salvage")
        copy.attach().sql(f"DROP TABLE t; CALL ducklake_expire_snapshots('lake', older_than => now()); {CLEAN_UP}")
        self.assertEqual(rows_of(self.original), 300)

    def test_a_clone_gets_no_alias_of_the_data_path(self):
        self.serve()
        (self.original.folder / "alias").symlink_to(self.original.data_path())
        for scheme in "", "file:", "file://", "file://localhost":
            self.assertRaisesRegex(CommandError, "choose another data path", self.original.varve, "clone",
                                   self.original.catalog("clone"), f"--data-path={scheme}{self.original.folder}/alias/")

    def test_a_clone_does_not_move_into_the_data_path(self):
        self.serve()
        self.original.varve("clone", self.original.catalog("clone"), f"--data-path={self.original.data_path('clone')}/")
        self.assertRaisesRegex(CommandError, "those of its origin", self.original.varve, "relocate",
                               self.original.data_path(), lake="clone")

    def test_adoption_fences_the_former_owner(self):
        self.serve("--maintain")
        eventually((self.original.data_path() / OWNER_RECORD).exists)
        copy = self.copy(copies.by_backup, "--drain=0s")
        copy.varve("adopt")
        copy.attach().sql("INSERT INTO t FROM range(200, 300)")
        self.original.attach().sql(f"{COMPACT}; {CLEAN_UP}")
        self.original.varve("maintenance", "apply", "--orphans")
        self.assertEqual(rows_of(copy), 300)
        self.assertIn("the catalog that owns the data path", why(self.original))
        held = subprocess.run([program("VARVE"), "checkpoint", "create", self.original.folder / "late", "--hold=1d",
                               f"--catalog={self.original.catalog()}"], check=True, capture_output=True, text=True)
        self.assertIn("another catalog may delete", held.stderr)

    def test_a_stale_catalog_does_not_adopt(self):
        self.serve()
        copy = self.copy(copies.by_backup, "--drain=0s")
        self.original.attach().sql(f"{COMPACT}; {CLEAN_UP}")
        self.assertRaisesRegex(CommandError, "out of date.*allow-missing-files", copy.varve, "adopt")

    def test_a_renamed_catalog_stays_the_owner(self):
        replaced = self.serve("--maintain")
        eventually((self.original.data_path() / OWNER_RECORD).exists)
        self.original.stop(signal.SIGKILL)
        self.original.catalog().rename(self.original.catalog("moved"))
        self.original.start()
        maintain_until(self.original, lambda: not replaced & self.original.files(), lake="moved")
        self.assertNotIn("adopt", self.original.log())

    def test_a_former_owner_does_not_return_when_the_record_is_lost(self):
        files = self.serve("--maintain")
        self.original.varve("adopt")
        self.copy(copies.by_backup, "--drain=0s").varve("adopt")
        (self.original.data_path() / OWNER_RECORD).unlink()
        self.original.attach().sql(f"{COMPACT}; {CLEAN_UP}")
        self.original.varve("maintenance", "apply")
        self.assertLess(files, self.original.files())
        self.assertIn("owner record", doctor(self.original))

    def test_two_lakes_in_one_data_path_adopt_it_side_by_side(self):
        files = self.serve()
        other = self.enterContext(ServerBeside(self.original))
        other.attach().sql("CREATE TABLE u AS FROM range(100)")
        for server in self.original, other:
            server.varve("adopt")
        maintain_until(self.original, lambda: not files & self.original.files())
        self.assertEqual((rows_of(self.original), len(self.original.files())), (200, 2))

    def test_a_malformed_record_stops_deletion(self):
        files = self.serve()
        (self.original.data_path() / OWNER_RECORD).write_text("{")
        self.assertRaisesRegex(CommandError, "malformed", self.original.varve, "maintenance", "apply")
        self.assertEqual(files, self.original.files())


class StaleCopyTest(unittest.TestCase):
    def test_it_deletes_no_orphans_where_it_finds_none_of_its_files(self):
        original, copy = self.enterContext(Server()), self.enterContext(Server())
        original.attach().sql(TWO_FILES)
        copies.make(copies.by_backup, original, copy)
        original.attach().sql("CREATE TABLE u AS FROM t; DROP TABLE t")
        shutil.rmtree(original.data_path() / "main/t")
        duck = copy.new_shell()
        duck.sql(f"ATTACH 'ducklake:postgres:{copy.conninfo()}' AS lake")
        self.assertRaisesRegex(CommandError, "no orphan may be deleted", duck.sql, ORPHANS)
        self.assertEqual(rows_of(original, "u"), 200)


class UnreachableBucketTest(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(BucketServer("--drain=0s"))
        self.server.attach().sql(f"{TWO_FILES}; DELETE FROM t; INSERT INTO t FROM range(50)")
        self.server.varve("adopt")
        self.server.stop()
        self.server.environment = {"AWS_ENDPOINT_URL": f"http://127.0.0.1:{free_port()}"}
        self.server.start()

    def test_no_file_returns(self):
        self.assertRaisesRegex(CommandError, "cannot be looked for", self.server.varve, "restore", "t", "--to=2")
        self.assertEqual(rows_of(self.server), 50)

    def test_a_client_deletes_nothing_while_the_record_cannot_be_read(self):
        files = self.server.files()
        self.assertRaisesRegex(CommandError, "no orphan may be deleted", self.server.attach().sql,
                               f"CALL ducklake_expire_snapshots('lake', older_than => now()); {CLEAN_UP}")
        self.assertEqual(self.server.files(), files)


class BucketSchemeTest(unittest.TestCase):
    def test_a_file_that_was_added_by_another_scheme_is_no_orphan(self):
        server = self.enterContext(BucketServer())
        duck, path = server.attach(), f"{server.data_path()}/added.parquet".replace("s3://", "s3a://")
        duck.sql(f"{TWO_FILES}; COPY t TO '{path}'; CALL ducklake_add_data_files('lake', 't', '{path}'); {ORPHANS}")
        self.assertEqual(rows_of(server), 400)


class HolderTest(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(Server())
        self.duck = self.server.attach()
        self.duck.sql(TWO_FILES)
        self.first = self.server.files()

    def test_a_pin_holds_only_the_files_of_its_snapshot(self):
        self.server.varve("pin", "audit")
        self.duck.sql(f"CREATE TABLE u AS FROM t; INSERT INTO u FROM t; {COMPACT}; {CLEAN_UP}")
        self.assertEqual(len(self.server.files() - self.first), 2)
        held = why(self.server)["pin 'audit' on snapshot 2"]
        self.assertGreaterEqual(held["bytes"], sum(path.stat().st_size for path in self.first))
        self.assertEqual(list(why(self.server, min(self.first).name)), ["pin 'audit' on snapshot 2"])
        self.assertIn("pin 'audit' on snapshot 2", why(self.server, 2))

    def test_an_old_transaction_takes_no_later_file_for_an_orphan(self):
        orphan = shutil.copy(min(self.first), min(self.first).with_name("ducklake-orphan.parquet"))
        self.duck.sql("BEGIN; SELECT count(*) FROM t")
        self.server.attach().sql("CREATE SCHEMA s; CREATE TABLE s.n AS FROM t; DELETE FROM t WHERE i < 50")
        self.server.varve("branch", "create", "b")
        self.server.attach("lake@b").sql("INSERT INTO t FROM range(100)")
        files = self.server.files()
        self.duck.sql(f"{ORPHANS}; COMMIT")
        self.assertEqual(self.server.files(), files - {orphan})

    def test_a_backup_holds_its_files_until_it_is_released(self):
        self.server.varve("checkpoint", "create", self.server.folder / "backup", "--hold=1d")
        self.duck.sql(f"{COMPACT}; {CLEAN_UP}")
        self.server.varve("maintenance", "apply")
        (hold,) = map(json.loads, self.server.varve("pins", "--format=json").splitlines())
        self.assertEqual(list(why(self.server, min(self.first).name)), [f"the hold '{hold['name']}' of a backup"])
        self.server.varve("unpin", hold["name"])
        self.duck.sql(CLEAN_UP)
        self.assertFalse(self.first & self.server.files())

    def test_a_backup_holds_the_files_of_a_lake_that_a_dump_replaces(self):
        dump, connection = self.server.folder / "dump", f"--dbname={self.server.conninfo()}"
        subprocess.run(["pg_dump", connection, "--format=custom", "--no-owner", f"--file={dump}"], check=True)
        self.duck.sql("INSERT INTO t FROM t")
        (later,) = self.server.files() - self.first
        self.server.varve("checkpoint", "create", self.server.folder / "backup", "--hold=1d")
        subprocess.run(["pg_restore", connection, "--clean", "--no-owner", "--exit-on-error", dump], check=True)
        self.server.attach().sql(CLEAN_UP)
        self.assertRegex(" ".join(why(self.server, later.name)), "^the hold .* of a backup$")

    def test_a_backup_holds_an_added_file_that_the_lake_forgets(self):
        ways = [("lake", "lake", ["retract"]), ("lake@a", "lake", ["retract"]),
                ("lake@b", "lake@c", ["branch", "drop", "b"])]
        for branch in "abc":
            self.server.varve("branch", "create", branch)
        for writer, cleaner, command in ways:
            with self.subTest(writer):
                added = self.server.data_path() / "added.parquet"
                ((snapshot,),) = self.server.attach(writer).sql(
                    f"COPY (FROM t) TO '{added}'; CALL ducklake_add_data_files('lake', 't', '{added}');"
                    "FROM current_snapshot()")[-1:]
                self.server.varve("checkpoint", "create", self.server.folder / f"of {writer}", "--hold=1d")
                on_branch = [f"--ref={writer[5:]}"] * ("@" in writer)
                self.server.varve(*command, *[snapshot, *on_branch] * (command == ["retract"]))
                self.server.attach(cleaner).sql(ORPHANS)
                self.assertRegex(" ".join(why(self.server, added.name)), "the hold .* of a backup")
                self.server.varve("unpin", json.loads(self.server.varve("pins", "--format=json"))["name"])
                self.duck.sql(ORPHANS)
                self.assertFalse(added.exists())

    def add_file(self, duck, path, first, *tables):
        duck.sql(f"COPY (FROM range({first}, {first} + 40) r(i)) TO '{path}';" + "".join(
            f"CALL ducklake_add_data_files('lake', '{table}', '{path}');" for table in tables))

    def test_no_clone_gets_a_data_path_with_inherited_files(self):
        root = self.server.folder
        (root / "outside/in").mkdir(parents=True)
        self.add_file(self.duck, root / "outside/in/ducklake-a.parquet", 500, "t")
        self.server.varve("clone", root / "first", f"--data-path={root}/first.files/")
        for folder in root / "outside", self.server.data_path() / "main":
            for command in (["clone", root / "second", f"--data-path={folder}/", f"--catalog={self.server.catalog()}"],
                            ["clone", root / "second", f"--data-path={folder}/", f"--catalog={root}/first"],
                            ["relocate", f"{folder}/", "--skip-check", f"--catalog={root}/first"]):
                self.assertRaisesRegex(CommandError, "a clone cannot keep its files in", varve, *command)

    def test_a_clone_spares_a_file_whose_path_only_begins_with_its_own(self):
        own = self.server.data_path("clone")
        own.mkdir()
        self.server.varve("clone", self.server.catalog("clone"), f"--data-path={own}/")
        first, second = sorted(self.first)[0], sorted(self.first)[-1]
        (own / "link").symlink_to(second.parent)
        duck = self.server.attach("clone")
        for detour in own / ".." / first.relative_to(self.server.folder), own / "link" / second.name:
            duck.sql(f"CREATE TABLE u (i BIGINT); CALL ducklake_add_data_files('lake', 'u', '{detour}'); DROP TABLE u")
        duck.sql("DROP TABLE t; CALL ducklake_expire_snapshots('lake', older_than => now());"
                 "CALL ducklake_cleanup_old_files('lake', cleanup_all => true)")
        self.assertEqual(self.server.files(), self.first)

    def test_a_branch_whose_added_file_is_gone_is_not_merged(self):
        self.server.varve("branch", "create", "b")
        self.add_file(self.server.attach("lake@b"), self.server.folder / "outside.parquet", 500, "t")
        (self.server.folder / "outside.parquet").unlink()
        self.assertRaisesRegex(CommandError, "outside.parquet is not in storage", self.server.varve, "merge", "b")

    def test_a_restore_does_not_revive_a_name_that_was_used_again(self):
        added = self.server.data_path() / "ducklake-a.parquet"
        self.add_file(self.duck, added, 500, "t")
        ((snapshot, total),) = self.duck.sql("SELECT (FROM current_snapshot()), sum(i)::BIGINT FROM t")
        self.duck.sql("INSERT INTO t FROM range(20)")
        maintain_until(self.server, lambda: not added.exists())
        self.add_file(self.duck, added, 1000, "t")
        self.server.stop()
        self.server.varve("restore", "t", f"--to={snapshot}")
        self.server.start()
        self.assertEqual(self.server.attach().sql("SELECT sum(i)::BIGINT FROM t"), [(total,)])

    def test_a_file_with_two_spellings_counts_once(self):
        own, link = min(self.first), self.server.folder / "link"
        link.symlink_to(own.parent)
        self.server.varve("branch", "create", "b")
        self.server.attach("lake@b").sql(
            f"CREATE TABLE u (i BIGINT); CALL ducklake_add_data_files('lake', 'u', '{link / own.name}')")
        self.duck.sql(f"DROP TABLE t; CALL ducklake_expire_snapshots('lake', older_than => now()); {CLEAN_UP}")
        held = why(self.server, own.name)["branch 'b'"]
        self.assertEqual((held["files"], held["bytes"]), (1, own.stat().st_size))

    def test_relocation_moves_every_spelling_of_a_path_below_the_data_path(self):
        root, link, moved = self.server.data_path(), self.server.folder / "link", self.server.folder / "moved"
        link.symlink_to(root)
        (self.server.folder / "mounted").mkdir()
        (root / "out").symlink_to(self.server.folder / "mounted")
        for number, alias in enumerate([f"{root.parent}/./{root.name}", link, f"{root}/./out"]):
            self.add_file(self.duck, f"{alias}/{number}.parquet", 0, "t")
        shutil.copytree(root, moved)
        self.server.varve("relocate", f"{moved}/")
        paths = self.server.varve("sql", "--format=json", "-c",
                                  "SELECT path FROM ducklake_data_file WHERE NOT path_is_relative")
        # DuckDB 2.0 resolves links before it registers a file.
        linked = self.server.folder / "mounted" if client_version() >= (2, 0) else moved / "out"
        self.assertEqual({Path(json.loads(line)["path"]).parent for line in paths.splitlines()}, {moved, linked})
        self.assertIn(f"{moved}/1.parquet", paths)

    def test_the_compaction_of_added_files_is_retracted_only_if_its_outputs_are_gone(self):
        for table in "ab":
            self.duck.sql(f"CREATE TABLE {table} (i BIGINT)")
            for name in "xy":
                self.add_file(self.duck, self.server.data_path() / f"{table}{name}.parquet", 0, table)
        before = self.server.files()
        ((snapshot,),) = self.duck.sql("BEGIN; CALL ducklake_merge_adjacent_files('lake', 'a');"
                                       "CALL ducklake_merge_adjacent_files('lake', 'b'); COMMIT;"
                                       "FROM current_snapshot()")[-1:]
        for output in self.server.files() - before:
            self.assertRaisesRegex(CommandError, "may have been used again", self.server.varve, "retract", snapshot)
            output.unlink()
        self.server.varve("retract", snapshot)
        self.assertEqual((rows_of(self.server, "a"), rows_of(self.server, "b")), (80, 80))

    def test_a_file_that_was_added_by_a_relative_path_is_no_orphan(self):
        self.duck.sql(f".cd {self.server.data_path()}")
        self.add_file(self.duck, "added.parquet", 0, "t")
        self.duck.sql(ORPHANS)
        self.assertEqual(self.duck.sql("SELECT count(i % 2) FROM t"), [(240,)])

    def test_no_orphans_are_searched_in_a_path_that_duckdb_lists_otherwise(self):
        folder, data = self.server.folder, self.server.data_path()
        (folder / "a*").symlink_to(data)
        duck = self.server.new_shell()
        for path, cause in (f"{folder}//{data.name}/", "doubled slash"), \
                (f"{folder}/a*/", "wildcard"):
            self.server.varve("relocate", path)
            duck.sql(f"DETACH DATABASE IF EXISTS lake; ATTACH 'ducklake:postgres:{self.server.conninfo()}' AS lake")
            self.assertRaisesRegex(CommandError, cause, duck.sql, ORPHANS)
        self.server.varve("relocate", f"{self.server.data_path()}/")
        self.server.attach().sql(ORPHANS)
        self.assertEqual(self.server.files(), self.first)

    def test_an_added_file_that_was_an_orphan_does_not_return(self):
        path = self.server.data_path() / "added.parquet"
        self.add_file(self.duck, path, 0, "t")
        self.server.varve("retract", 3)
        self.duck.sql("CREATE TABLE u (i BIGINT)")
        self.add_file(self.duck, path, 500, "u")
        self.assertRaisesRegex(CommandError, "was an orphan", self.server.varve, "retract", 4)

    def test_no_file_returns_if_only_the_owner_record_is_left(self):
        self.server.varve("adopt")
        self.duck.sql("DROP TABLE t")
        shutil.rmtree(self.server.data_path() / "main")
        self.assertRaisesRegex(CommandError, "storage", self.server.varve, "undrop", "t")

    def test_the_pause_of_a_table_says_what_goes_on(self):
        pause = [program("VARVE"), "maintenance", "pause", f"--catalog={self.server.catalog()}"]
        self.assertIn(b"pause the lake", subprocess.run([*pause, "t"], capture_output=True, check=True).stderr)
        self.assertNotIn(b"pause the lake", subprocess.run(pause, capture_output=True, check=True).stderr)

    def test_held_files_are_no_orphans_in_a_lake_that_has_had_many(self):
        self.server.varve("sql", "-c", "UPDATE ducklake_snapshot SET next_file_id = 5000 WHERE snapshot_id = 2")
        self.server.varve("pin", "audit")
        self.server.attach().sql(f"INSERT INTO t FROM t; {COMPACT}; {CLEAN_UP}")
        self.assertLess(self.first, self.server.files())
        self.assertEqual(rows_of(self.server), 400)

    def compact_added_files(self):
        self.duck.sql("CREATE TABLE a (i BIGINT)")
        for _ in range(2):
            self.add_file(self.duck, self.server.data_path() / f"part-0-{uuid.uuid4()}.parquet", 0, "a")
        return self.duck.sql("CALL ducklake_merge_adjacent_files('lake', 'a'); FROM current_snapshot()")[-1][0]

    def test_a_retraction_brings_back_no_path_from_before_a_relocation(self):
        snapshot = self.compact_added_files()
        moved = shutil.copytree(self.server.data_path(), self.server.folder / "moved")
        self.server.varve("relocate", f"{moved}/")
        self.assertRaisesRegex(CommandError, "relocation", self.server.varve, "retract", snapshot)
        self.server.varve("relocate", f"{self.server.data_path()}/")
        self.server.varve("retract", snapshot)
        self.assertEqual(rows_of(self.server, "a"), 80)

    def test_a_backup_holds_the_files_that_a_relocation_leaves_below_the_data_path(self):
        self.server.varve("checkpoint", "create", self.server.folder / "backup", "--hold=1d")
        inner = self.server.data_path() / "main/t/inner"
        shutil.move(shutil.copytree(self.server.data_path(), self.server.folder / "copy"), inner)
        self.server.varve("relocate", f"{inner}/")
        self.server.varve("relocate", f"{self.server.data_path()}/")
        files = self.server.files()
        self.server.attach().sql(CLEAN_UP)
        self.assertEqual(self.server.files(), files)

    def test_why_names_a_tag_beside_earlier_snapshots(self):
        self.server.varve("tag", "create", "v1")
        self.duck.sql("INSERT INTO t FROM range(20); DROP TABLE t")
        holders = why(self.server)
        self.assertEqual((holders["tag 'v1'"]["files"], holders["earlier snapshots"]["files"]),
                         (len(self.first), len(self.first) + 1))

    def test_a_file_that_another_table_has_scheduled_can_be_restored(self):
        self.duck.sql("CREATE TABLE a (i BIGINT); CREATE TABLE b (i BIGINT)")
        self.add_file(self.duck, self.server.data_path() / "shared.parquet", 0, "a", "b")
        self.duck.sql("DELETE FROM b WHERE i < 20")
        self.server.varve("maintenance", "apply", "b")
        self.duck.sql("DROP TABLE a")
        self.server.varve("undrop", "a")
        self.duck.sql(CLEAN_UP)
        self.assertEqual(rows_of(self.server, "a"), 40)

    def test_the_delete_file_of_an_added_file_becomes_an_orphan_with_it(self):
        added = self.server.data_path() / "added.parquet"
        self.duck.sql(f"COPY (FROM range(200, 300) r(i)) TO '{added}'; CALL ducklake_add_data_files('lake', 't',"
                      f" '{added}'); DELETE FROM t WHERE i > 250; DELETE FROM t WHERE i >= 200")
        self.server.varve("sql", "-c", "BEGIN; DELETE FROM ducklake_snapshot WHERE snapshot_id < 5;" + "".join(
            f"DELETE FROM ducklake_{relation} WHERE data_file_id > 1;"
            for relation in ("file_column_stats", "data_file", "delete_file")) + "COMMIT")
        self.duck.sql(ORPHANS)
        self.assertEqual(self.server.files(), self.first)

    def test_a_file_is_named_under_any_spelling(self):
        root, own = self.server.data_path(), min(self.first)
        (self.server.folder / "link").symlink_to(root)
        for number, alias in enumerate([f"{root}/", f"{root}/main/..", f"{self.server.folder}/link"]):
            with self.subTest(alias):
                self.duck.sql(f"""
                    COPY (FROM range(7) r(i)) TO '{root}/{number}.parquet'; CREATE TABLE kept{number} (i BIGINT);
                    CALL ducklake_add_data_files('lake', 'kept{number}', '{alias}/{number}.parquet');
                    CREATE TABLE u (i BIGINT);
                    CALL ducklake_add_data_files('lake', 'u', '{alias}/{own.relative_to(root)}'); DROP TABLE u;
                    CALL ducklake_expire_snapshots('lake', older_than => now()); {CLEAN_UP}""")
                self.assertEqual((rows_of(self.server), rows_of(self.server, f"kept{number}")), (200, 7))

    def test_a_file_is_held_by_a_path_that_only_the_client_can_resolve(self):
        own = min(self.first)
        self.duck.sql(f"CREATE TABLE u (i BIGINT); CALL ducklake_add_data_files('lake', 'u', '{os.path.relpath(own)}')")
        self.server.varve("maintenance", "apply")
        self.duck.sql(CLEAN_UP)
        self.assertEqual((self.first & self.server.files(), rows_of(self.server, "u")), ({own}, 100))
        self.assertNotIn("nothing", why(self.server, own.name))

    def test_the_server_neither_deletes_nor_revives_a_file_whose_name_a_user_has_chosen(self):
        added = self.server.data_path() / "load.parquet"
        self.duck.sql(f"COPY (FROM range(200, 300) r(i)) TO '{added}';"
                      f"CALL ducklake_add_data_files('lake', 't', '{added}'); INSERT INTO t VALUES (0)")
        self.server.varve("maintenance", "apply")
        self.duck.sql(f"COPY (FROM range(500, 600) r(i)) TO '{added}'")
        self.server.varve("maintenance", "apply")
        self.assertRegex(" ".join(why(self.server, added.name)), "^its name")
        self.assertRaisesRegex(CommandError, "depends on it", self.server.varve, "retract", 4)
        self.server.varve("restore", "t", "--to=3", "--metadata-only")  # by a cut of the folded file
        self.assertTrue(added.exists())
        self.duck.sql(CLEAN_UP)
        self.assertEqual((added.exists(), self.duck.sql("SELECT max(i % 1000) FROM t")), (False, [(299,)]))

    def test_a_retracted_file_gets_its_grace_period(self):
        self.duck.sql("CALL lake.set_option('delete_older_than', '1 day')")
        self.server.varve("retract", 2)
        self.duck.sql("CALL ducklake_delete_orphaned_files('lake', cleanup_all => true)")
        self.server.varve("maintenance", "apply")
        self.assertEqual(self.server.files(), self.first)
        self.assertEqual(why(self.server)["the grace period"]["files"], 1)

    def test_nothing_is_destroyed_beside_an_unknown_option(self):
        self.duck.sql(f"{COMPACT}; CALL lake.set_option('expire_older_than', '0 seconds')")
        self.server.varve("sql", "-c", "INSERT INTO ducklake_metadata VALUES ('keep_for_ever', 'true', 'table', 1)")
        self.assertRaisesRegex(CommandError, "keep_for_ever", self.server.varve, "maintenance", "apply")
        self.assertLess(self.first, self.server.files())
        self.assertEqual(rows_of(self.server, "t AT (VERSION => 1)"), 100)


class RecoveryTest(unittest.TestCase):
    def test_commands_know_the_period_of_the_writer(self):
        server = self.enterContext(Server(copies.SHARED_LOG, "--keep-log=30d"))
        server.attach().sql(f"{TWO_FILES}; {COMPACT}; {CLEAN_UP}")
        eventually(lambda: "after 720h" in varve("why", f"--catalog={copies.log_of(server)}"))

    def test_a_recovery_to_before_the_first_attach_is_intact(self):
        server = self.enterContext(Server(copies.SHARED_LOG))
        server.attach().sql(TWO_FILES)
        varve("checkpoint", "create", server.folder / "empty", "--slot=0", f"--catalog={copies.log_of(server)}")
        varve("checkpoint", "verify", server.folder / "empty")
        other = self.enterContext(Server())
        copies.restore(server.folder / "empty", other)
        self.assertEqual(other.attach().sql("SHOW TABLES"), [])

    def test_a_history_file_that_no_snapshot_shows_is_freed(self):
        server = self.enterContext(Server())
        duck, expire = server.attach(), "CALL ducklake_expire_snapshots('lake', older_than => now())"
        duck.sql(TWO_FILES)
        server.varve("pin", "audit")
        duck.sql(f"DELETE FROM t WHERE i < 30; DELETE FROM t WHERE i > 150; {expire}")
        server.varve("maintenance", "apply")
        eventually(lambda: "expired snapshots" not in why(server))
        self.assertEqual((rows_of(server), rows_of(server, "t AT (VERSION => 2)")), (121, 200))


class JobTest(unittest.TestCase):
    def test_a_pause_holds_back_retention(self):
        server = self.enterContext(Server("--drain=0s"))
        server.attach().sql(TWO_FILES)
        server.attach("other").sql(TWO_FILES)
        server.varve("maintenance", "pause")
        server.stop()
        server.flags += ("--keep-last=1",)
        server.start()
        snapshots = {lake: lambda shell=server.attach(lake): len(shell.sql("FROM lake.snapshots()"))
                     for lake in ("lake", "other")}
        eventually(lambda: snapshots["other"]() == 1)
        self.assertEqual((snapshots["lake"](), list(why(server, 1))), (3, ["the pause"]))
        server.varve("maintenance", "resume")
        eventually(lambda: snapshots["lake"]() == 1)

    def test_doctor_shows_a_job_that_fails(self):
        server = self.enterContext(Server("--maintain"))
        server.attach().sql(f"{TWO_FILES}; INSERT INTO t VALUES (1)")
        server.varve("sql", "-c", "INSERT INTO ducklake_metadata VALUES ('keep_for_ever', 'true', NULL, NULL)")
        self.assertRegex(eventually(lambda: "keep_for_ever" in (text := doctor(server)) and text),
                         "retention|deletion|folding")  # whichever job has run first
