"""Servers that are stopped, frozen and starved, and an object store for them."""

import contextlib
import os
import re
import select
import signal
import socket
import subprocess
import sys
import threading
import time
import urllib.error
import urllib.request
from unittest import mock

import psycopg2
from fixture import ROOT, VARVE, LakeTest, Server


def wait(condition, what="the condition"):
    """Returns how many seconds it took."""
    start = time.monotonic()
    while True:
        with contextlib.suppress(psycopg2.Error, OSError):  # a server that reopens its catalog takes nobody in
            if condition():
                return time.monotonic() - start
        assert time.monotonic() < start + 120, f"{what} never held"
        time.sleep(0.1)


def free_port():
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]


def issue_certificate(folder, name):
    """Returns a copy of the new certificate."""
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                    "-subj", f"/CN={name}", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", "key", "-out",
                    "certificate"], cwd=folder, check=True, capture_output=True)
    (folder / name).write_bytes((folder / "certificate").read_bytes())
    return folder / name


@contextlib.contextmanager
def frozen(process):
    process.send_signal(signal.SIGSTOP)
    os.waitid(os.P_PID, process.pid, os.WSTOPPED | os.WNOWAIT)  # its threads run on until each has got the signal
    try:
        yield
    finally:
        process.send_signal(signal.SIGCONT)


class OperatedServer(Server):
    """Logs to a pipe, which no limit on files affects. `prefix` is a command that starts the program."""

    def __init__(self, *flags, prefix=()):
        creation = ["--create-on-login" for flag in flags if flag.startswith("--lakes=")]
        self.process = subprocess.Popen(
            [*prefix, VARVE, "serve", "--listen=127.0.0.1:0", "--http=127.0.0.1:0", *creation, *flags],
            stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self._logged, self._reading = bytearray(), threading.Lock()
        os.set_blocking(self.process.stderr.fileno(), False)
        self._reader = threading.Thread(target=self._follow_log)
        self._reader.start()
        ready = self.process.stdout.readline()
        if not ready:
            self.kill()
            raise ChildProcessError(self.log())
        self.port = int(ready.rsplit(":", 1)[1])
        self.flag = f"--server=127.0.0.1:{self.port}"
        wait(lambda: "http://" in self.log())
        self.http = re.search(r'http://([^\s"]+)', self.log())[1]

    def _drain_log(self):
        """Returns whether more can come."""
        with self._reading:
            try:
                while not self.process.stderr.closed and (part := os.read(self.process.stderr.fileno(), 1 << 16)):
                    self._logged += part
            except BlockingIOError:
                return True
            return False

    def _follow_log(self):
        pipe = select.poll()
        pipe.register(self.process.stderr, select.POLLIN)
        while self._drain_log():
            pipe.poll()

    def log(self):
        """Every line that the server has written by now."""
        self._drain_log()
        return self._logged[:self._logged.rfind(b"\n") + 1].decode(errors="replace")

    def kill(self):
        self.process.kill()
        self._reader.join()
        with self.process:
            pass

    def stop(self):
        self.process.terminate()
        assert self.process.wait() == 0, self.log()

    def get(self, path):
        """The status and the body."""
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        try:
            with opener.open(f"http://{self.http}{path}", timeout=30) as got:
                return got.status, got.read().decode()
        except urllib.error.HTTPError as error:
            with error:
                return error.code, error.read().decode()

    def is_writer(self):
        return self.get("/writerz")[0] == 200

    def numbers(self):
        return self.sql("SELECT n FROM t ORDER BY n")


class OperationTest(LakeTest):
    @classmethod
    def setUpClass(cls):
        pass  # no sample lake

    def setUp(self):
        super().setUp()
        self.enterContext(mock.patch.dict(os.environ, XDG_CACHE_HOME=str(self.folder / "cache")))

    def serve(self, *flags, prefix=()):
        server = OperatedServer(*flags, prefix=prefix)
        self.addCleanup(server.kill)
        return server

    def start_s3(self):
        """Returns the process of a service with the bucket s3://bucket."""
        port = free_port()
        service = self.enterContext(subprocess.Popen(
            [sys.executable, ROOT / "tests/replication/s3_stand_in.py", "127.0.0.1", str(port)],
            stdout=subprocess.PIPE))
        self.addCleanup(service.kill)
        service.stdout.readline()
        self.enterContext(mock.patch.dict(
            os.environ, AWS_ENDPOINT_URL=f"http://127.0.0.1:{port}", AWS_ACCESS_KEY_ID="key", AWS_REGION="us-east-1",
            AWS_SECRET_ACCESS_KEY="secret", AWS_EC2_METADATA_DISABLED="true"))
        return service
