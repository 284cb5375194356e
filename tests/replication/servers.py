"""Servers that share a log in an S3 service, and a client that writes wherever one does; for the tests beside this file."""
import os
import random
import socket
import subprocess
import threading
import time

PASSWORD = "of a test"


def free_ports(count):
    taken = [socket.socket() for _ in range(count)]
    for one in taken:
        one.bind(("127.0.0.1", 0))
    ports = [one.getsockname()[1] for one in taken]
    for one in taken:
        one.close()
    return ports


def environment(endpoint):
    return dict(os.environ, AWS_ENDPOINT_URL=endpoint, AWS_ACCESS_KEY_ID="key", AWS_SECRET_ACCESS_KEY="secret", AWS_REGION="us-east-1",
                AWS_EC2_METADATA_DISABLED="true")


class ThisMachine:
    """Where programs run; others wrap the command."""

    listens_at = "127.0.0.1"

    def command(self, words):
        return words


class Server:
    def __init__(self, varve, folder, host, name, port, endpoint, *options):
        self.varve, self.host, self.name, self.port, self.log = varve, host, name, port, folder / f"{name}.log"
        with open(self.log, "a") as log:
            self.process = subprocess.Popen(
                host.command([varve, "serve", f"--catalog={folder / name}", "--store=s3://bucket/lake",
                              f"--listen={host.listens_at}:{port}", "--trust-this-machine", "--take-over-after=2s", "--drain=1s", *options]),
                stdout=subprocess.PIPE, stderr=log, env=environment(endpoint), text=True)
        if not self.process.stdout.readline().startswith("ready:"):
            raise AssertionError(f"server {name} did not start: {self.log.read_text()}")

    def sql(self, text):
        """As somebody on its own machine."""
        return subprocess.run(
            self.host.command(["psql", "-XqAt", "-v", "ON_ERROR_STOP=1", "-h", "127.0.0.1", "-p", str(self.port), "-U", "root", "-d",
                               "lake", "-c", text]), check=True, capture_output=True, text=True, timeout=30).stdout.split()

    def is_writer(self):
        return self.sql("SHOW in_hot_standby") == ["off"]

    def kill(self):
        self.process.kill()
        self.process.wait()


class Client(threading.Thread):
    """Commits numbers, one after the other, wherever somebody writes."""

    def __init__(self, host, servers):
        super().__init__()
        self.host, self.servers = host, servers  # pairs of address and port
        self.acknowledged, self.tried, self.is_done = [], 0, False

    def run(self):
        while not self.is_done:
            self.tried += 1
            servers = random.sample(self.servers, len(self.servers))
            where = (f"host={','.join(address for address, _ in servers)} port={','.join(str(port) for _, port in servers)} "
                     "dbname=lake user=tester target_session_attrs=read-write connect_timeout=2")
            insert = ["timeout", "3", "psql", "-XqAt", "-v", "ON_ERROR_STOP=1", where, "-c",
                      f"INSERT INTO numbers VALUES ({self.tried})"]
            if subprocess.run(self.host.command(insert), env=dict(os.environ, PGPASSWORD=PASSWORD),
                              capture_output=True).returncode == 0:
                self.acknowledged.append(self.tried)

    def wait_for_commit(self):
        count = len(self.acknowledged)
        wait("the client writes nowhere", lambda: len(self.acknowledged) > count)

    def end(self):
        self.is_done = True
        if self.is_alive():
            self.join()


def wait(what, condition, longest=30):
    def holds():
        try:
            return condition()
        except subprocess.CalledProcessError:  # a server that opens its catalog again takes nobody in
            return False

    until = time.monotonic() + longest
    while not holds():
        if time.monotonic() > until:
            raise AssertionError(f"after {longest} s: {what}")
        time.sleep(0.1)


def prepare(varve, catalog):
    """Makes a catalog with a user, whom a server that listens to other machines asks for."""
    subprocess.run([varve, "init", f"--catalog={catalog}"], check=True, capture_output=True)
    subprocess.run([varve, "user", "add", "tester", f"--catalog={catalog}"], input=f"{PASSWORD}\n", text=True, check=True,
                   capture_output=True)


def check(client, everybody, lost=()):
    """Every acknowledged commit, but for those that are known to be lost, is there once at all servers, of which one writes."""

    def rows(server):
        return server.sql("SELECT n FROM numbers ORDER BY n")

    wait("the servers differ", lambda: all(rows(server) == rows(everybody[0]) for server in everybody))
    wait("not one server writes", lambda: [server.is_writer() for server in everybody].count(True) == 1)
    there = rows(everybody[0])
    assert len(there) == len(set(there)), "a commit is there twice"
    acknowledged = {str(n) for n in client.acknowledged}
    missing = acknowledged - set(there)
    assert missing == acknowledged & set(lost), f"acknowledged and not there: {sorted(missing)}; reported: {sorted(lost)}"
    print(f"{len(client.acknowledged)} of {client.tried} commits were acknowledged, and {len(missing)} of them lost")
