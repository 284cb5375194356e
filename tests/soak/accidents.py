"""Clients of the soak test that lose answers, mistype names, clean up, and read backups and clones long afterwards."""

import contextlib
import json
import re
import select
import shutil
import socket
import socketserver
import subprocess
import threading
import time

from tests.soak.clients import DuckClient, Writer

from harness import CommandError, program, varve


class Relay(socketserver.ThreadingTCPServer):
    """Passes connections on to a port. If `losses` takes an answer of the server, it closes that connection instead."""

    daemon_threads = True

    def __init__(self, target, losses):
        super().__init__(("127.0.0.1", 0), None)
        self.target, self.losses = target, losses
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def finish_request(self, request, client_address):
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.target)) as server:
            while True:
                source = select.select([request, server], [], [])[0][0]
                data = source.recv(1 << 16)
                if not data or (source is server and self.losses.takes_answer()):
                    return
                (server if source is request else request).sendall(data)


class UnluckyWriter(Writer):
    """Now and then it loses one of the answers of a COMMIT. DuckDB then deletes the files of that transaction."""

    def __init__(self, soak, table):
        super().__init__(soak, table)
        self.relays = [Relay(node.port, self) for node in soak.pair.nodes]
        self.answers_left, self.has_lost = None, False

    def takes_answer(self):
        if self.answers_left is None:
            return False
        self.answers_left -= 1
        if self.answers_left != 0:
            return False
        self.counts["lost answers"] += 1
        self.has_lost = True
        return True

    def is_calm(self):
        """Its table may be unreadable until the server has retracted the commit."""
        return super().is_calm() and not self.has_lost

    def commit(self):
        self.has_lost = False
        self.answers_left = self.chance.randint(1, 5) if self.chance.random() < 0.1 else None
        try:
            super().commit()
        finally:
            self.answers_left = None

    def step(self):
        self.stay_attached(ports=[relay.server_address[1] for relay in self.relays])
        self.acknowledge(self.commit_change())


class Mistyper(DuckClient):
    """Attaches a name that is no lake, with the data path of a real one."""

    PAUSE = 5

    def step(self):
        for name in self.table.lake[:-1], f"{self.table.lake}@mian":
            try:
                self.duck.sql(f"ATTACH 'ducklake:postgres:{self.pair.conninfo(name, 'boss')}' AS lake"
                              f" (DATA_PATH '{self.pair.folder}/data/{self.table.lake}/')")
            except CommandError as error:
                if "does not exist" not in error.message:
                    raise
            else:
                raise AssertionError(f"the name {name} has been attached")


class Cleaner(DuckClient):
    """Maintains a lake as users do without --maintain."""

    PAUSE = 10
    # It may also meet the table of a writer whose commit is about to be retracted.
    HARMLESS = re.compile(f"{DuckClient.HARMLESS.pattern}|/unlucky/")

    def step(self):
        self.stay_attached(user="boss")
        try:
            self.duck.sql("CHECKPOINT lake")
        except CommandError as error:
            if not re.search("Transaction conflict|could not serialize|run the transaction again", error.message):
                raise
            # Beside busy writers, its flush and its compaction can lose every race.
            self.counts["conflicts"] += 1
            self.duck.sql("CALL ducklake_expire_snapshots('lake'); CALL ducklake_cleanup_old_files('lake')")


class Keeper(DuckClient):
    """Makes a backup and a clone, reads them once the lake would have deleted their files, and releases them."""

    PAUSE = 2

    def __init__(self, soak, table, keeps_seconds):
        super().__init__(soak, table)
        self.keeps_seconds, self.folder = keeps_seconds, soak.pair.folder / "kept"
        self.made = self.version = None

    def on_lake(self, *words):
        return varve(*words, f"--catalog={self.pair.writer().lakes / self.table.lake}")

    def step(self):
        if self.made is None:
            self.release()
            self.version = self.table.acknowledged
            self.on_lake("checkpoint", "create", self.folder / "backup")
            self.on_lake("clone", self.folder / "clone", f"--data-path={self.folder}/files/")
            self.made = time.monotonic()
        elif time.monotonic() > self.made + self.keeps_seconds:
            self.check()

    def release(self):
        for pin in map(json.loads, self.on_lake("pins", "--format=json").splitlines()):
            if pin["name"].startswith("backup/"):
                self.on_lake("unpin", pin["name"])
        for tag in map(json.loads, self.on_lake("tag", "list", "--format=json").splitlines()):
            self.on_lake("tag", "drop", tag["name"])
        shutil.rmtree(self.folder, ignore_errors=True)
        self.folder.mkdir()

    def check(self):
        """No disturbance excuses a failure here, because no disturbed server takes part."""
        try:
            varve("checkpoint", "restore", self.folder / "backup", f"--to={self.folder}/restored")
            for name in "restored", "clone":
                self.table.check(self.read(self.folder / name), self.version)
        except CommandError as error:
            raise AssertionError(f"a copy of {self.table} cannot be read: {error}") from error
        self.counts["copies read"] += 2
        self.made = None

    def read(self, catalog):
        command = [program("VARVE"), "serve", f"--catalog={catalog}", "--listen=127.0.0.1:0", "--catalog-only"]
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as server:
            try:
                port = int(server.stdout.readline().rsplit(b":", 1)[1])
                self.duck.sql(f"ATTACH 'ducklake:postgres:host=127.0.0.1 port={port} dbname=lake' AS lake (READ_ONLY)")
                return self.table.read(self.duck)
            finally:
                self.duck.sql("DETACH DATABASE IF EXISTS lake")
                server.kill()

    def close(self):
        try:
            if self.made is not None and self.failure is None:
                self.check()
        except AssertionError as failure:
            self.failure = failure
        super().close()
