"""The servers of the soak test, under the system call filter of deploy/varve.service."""

import contextlib
import os
import re
import signal
import subprocess
import sys
import time
import urllib.request
from pathlib import Path

import psycopg2

ROOT = Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tests/client"))

from harness import TIMEOUT_SECONDS, DuckDb, eventually, free_port, program, varve  # noqa: E402

PASSWORD = "secret"
CLIENT_SETTINGS = " ".join(re.search(r"target_session_attrs=read-write([^']+)",
                                     (ROOT / "docs/replication.md").read_text())[1].split())


class Node:
    def __init__(self, folder, name, flags):
        self.name, self.lakes, self.log = name, folder / name, folder / f"{name}.log"
        self.port, self.http, self.iceberg = free_port(), free_port(), free_port()
        self.flags = [f"--lakes={self.lakes}", f"--listen=127.0.0.1:{self.port}", f"--http=127.0.0.1:{self.http}",
                      f"--iceberg=127.0.0.1:{self.iceberg}",
                      *(flag.replace("{port}", str(self.port)) for flag in flags)]
        self.process = None
        self.lakes.mkdir()

    def start(self):
        with open(self.log, "a") as log:
            self.process = subprocess.Popen(
                [sys.executable, "-B", ROOT / "tests/soak/confine.py", ROOT / "deploy/varve.service", program("VARVE"),
                 "serve", *self.flags], stdout=subprocess.PIPE, stderr=log)
        assert self.process.stdout.readline(), f"{self.name} did not start:\n{self.log.read_text()[-2000:]}"

    def stop(self, how=signal.SIGKILL):
        process, self.process = self.process, None
        if process is not None:
            process.send_signal(how)
            process.communicate(timeout=TIMEOUT_SECONDS)
            assert how == signal.SIGKILL or process.returncode == 0, f"{self.name} exited with {process.returncode}"

    def get(self, path):
        """None unless the answer is 200."""
        url = f"http://127.0.0.1:{self.http}{path}"
        with contextlib.suppress(OSError), urllib.request.urlopen(url, timeout=5) as answer:
            return answer.read().decode()

    def is_writer(self):
        return self.get("/writerz") is not None

    def metric(self, name):
        """The sum over its labels."""
        return sum(map(float, re.findall(rf"^varve_{re.escape(name)}(?:{{.*}})? (\S+)$",
                                         eventually(lambda: self.get("/metrics")), re.MULTILINE)))

    def usage(self):
        status = dict(line.split(":", 1) for line in Path(f"/proc/{self.process.pid}/status").read_text().splitlines())
        return {"threads": int(status["Threads"]), "descriptors": len(os.listdir(f"/proc/{self.process.pid}/fd")),
                "memory, MB": int(status["VmRSS"].split()[0]) // 1024}


class Pair(contextlib.AbstractContextManager):
    """Two servers with deploy/varve.toml and all that it suggests. Data files are in a local folder.

    The users are `boss`, an admin, `loader`, a writer, and `analyst`, a reader.
    """

    SSL_MODE = "require"

    def __init__(self, folder, store, *flags):
        self.folder = folder
        flags = [f"--config={folder}/varve.toml", "--advertise=127.0.0.1:{port}", f"--store={store}", *flags]
        self.nodes = [Node(folder, name, flags) for name in "ab"]
        shipped = (ROOT / "deploy/varve.toml").read_text()
        (folder / "varve.toml").write_text(re.sub(r"^# (\w+ = )", r"\1", shipped, flags=re.MULTILINE))
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                        "-subj", "/CN=varve", "-keyout", "server.key", "-out", "server.crt"],
                       cwd=folder, check=True, capture_output=True)

    def start(self):
        for user, role in ("boss", "admin"), ("loader", "writer"), ("analyst", "reader"):
            varve("user", "add", user, f"--role={role}", f"--lakes={self.nodes[0].lakes}", stdin=f"{PASSWORD}\n")
        for node in self.nodes:
            node.start()

    def __exit__(self, *_):
        for node in self.nodes:
            node.stop()

    def writer(self):
        return eventually(lambda: next(filter(Node.is_writer, self.nodes), None))

    def other(self, node):
        return self.nodes[1 - self.nodes.index(node)]

    def conninfo(self, lake, user="loader", server="read-write", ports=None):
        ports = ports or [node.port for node in self.nodes]
        hosts = ",".join("127.0.0.1" for _ in ports)
        return (f"host={hosts} port={','.join(map(str, ports))} dbname={lake} user={user} "
                f"password={PASSWORD} sslmode={self.SSL_MODE} target_session_attrs={server} {CLIENT_SETTINGS}")

    def sql(self, statement, lake="postgres"):
        with contextlib.closing(psycopg2.connect(self.conninfo(lake, "boss"))) as connection:
            connection.autocommit = True
            connection.cursor().execute(statement)

    def attach(self, duck, lake, *options, **login):
        """Attaches it as `lake`, in place of the last one."""
        listed = ", ".join([f"DATA_PATH '{self.folder}/data/{lake.partition('@')[0]}/'", *options])
        duck.sql("DETACH DATABASE IF EXISTS lake;\n"
                 f"ATTACH 'ducklake:postgres:{self.conninfo(lake, **login)}' AS lake ({listed})")
        return duck

    def create(self, lake, statements):
        self.sql(f"CREATE DATABASE {lake}")
        with contextlib.closing(DuckDb()) as duck:
            self.attach(duck, lake, user="boss").sql(statements)

    def check_processes(self):
        for node in self.nodes:
            assert node.process.poll() is None, f"{node.name} has exited with {node.process.returncode}"

    def await_ready(self):
        """Until there is one writer, and neither server has had a fault for a second."""
        def is_ready():
            self.check_processes()
            return all(node.get("/readyz") for node in self.nodes) and sum(map(Node.is_writer, self.nodes)) == 1

        eventually(lambda: is_ready() and not time.sleep(1) and is_ready())


class Single(Pair):
    """One server with no flag but its folder and its addresses."""

    SSL_MODE = "prefer"

    def __init__(self, folder):
        self.folder, self.nodes = folder, [Node(folder, "a", [])]
