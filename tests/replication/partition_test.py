#!/usr/bin/env python3
"""Cuts the connections of servers that share a log, while a client writes, and lets them heal in either order.

Two servers, the store and the client are hosts of their own: network namespaces, joined by pairs of interfaces that reach
nothing else. First the writer loses the store and the client, and the other one takes over; then the roles are reversed, and
the connections come back in the other order. Afterwards every acknowledged commit is there once at both servers, one
writes, and the other follows. The same where commits do not wait for the store: what was lost then is what the server says.

Usage: partition_test.py <varve>
Exits with 77, and says why, where namespaces may not be made.
"""
import os
import pathlib
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True
import servers  # noqa: E402

SKIPPED = 77
HOSTS = ["store", "a", "b", "client"]
# Each line between two hosts has a network of its own.
LINES = [("store", "a"), ("store", "b"), ("client", "a"), ("client", "b")]


def address(line, host):
    return f"10.77.{LINES.index(line)}.{1 + line.index(host)}"


class Host:
    """A network namespace, which a sleeping process keeps."""

    listens_at = "0.0.0.0"

    def __init__(self):
        self.keeper = subprocess.Popen(["unshare", "--net", "sh", "-c", "echo ready; exec sleep 600"], stdout=subprocess.PIPE)
        if not self.keeper.stdout.readline():
            raise OSError("unshare --net failed")

    def command(self, words):
        return ["nsenter", "-t", str(self.keeper.pid), "-n"] + words

    def run(self, *words):
        subprocess.run(self.command(list(words)), check=True)


class Network:
    def __init__(self):
        self.hosts = {}
        try:
            self.make()
        except BaseException:
            self.end()
            raise

    def make(self):
        for name in HOSTS:
            self.hosts[name] = Host()
            self.hosts[name].run("ip", "link", "set", "lo", "up")
        for i, (left, right) in enumerate(LINES):
            self.hosts[left].run("ip", "link", "add", f"v{i}", "type", "veth", "peer", "name", f"v{i}", "netns",
                                 str(self.hosts[right].keeper.pid))
            for host in (left, right):
                self.hosts[host].run("ip", "address", "add", f"{address((left, right), host)}/30", "dev", f"v{i}")
                self.hosts[host].run("ip", "link", "set", f"v{i}", "up")

    def set_line(self, line, state):
        # The far end alone: what a server sends is lost without a word.
        self.hosts[line[0]].run("ip", "link", "set", f"v{LINES.index(line)}", state)

    def cut(self, *line):
        self.set_line(line, "down")

    def heal(self, *line):
        self.set_line(line, "up")

    def end(self):
        for host in self.hosts.values():
            host.keeper.kill()


def change_writer(network, client, old, new, heals):
    """The writer is cut off until the other one has taken over and has answered the client."""
    network.cut("store", old.name)
    network.cut("client", old.name)
    servers.wait(f"{new.name} has not taken over", new.is_writer)
    client.wait_for_commit()
    for host in heals:
        network.heal(host, old.name)
        client.wait_for_commit()


def cut_off_while_clients_wait(network, client, a, b):
    """Commits wait for the store: none is lost."""
    change_writer(network, client, a, b, ["store", "client"])
    change_writer(network, client, b, a, ["client", "store"])
    client.end()
    servers.check(client, [a, b])


def cut_off_while_clients_go_on(network, client, a, b):
    """Commits do not wait for the store. So two servers take them for a while, and those of one are set aside, and said."""
    a.sql("CALL varve.promote()")  # b may have taken over where the machine is slow
    network.cut("store", "a")
    servers.wait("b has not taken over", b.is_writer)
    client.wait_for_commit()
    a.sql("INSERT INTO numbers VALUES (-1)")
    client.end()
    client.acknowledged.append(-1)
    client.tried += 1
    network.heal("store", "a")
    servers.wait("a does not say what was lost", lambda: "They are kept in" in a.log.read_text() and a.sql("SELECT 1"))
    lost = []
    for aside in a.log.parent.glob("*.aside-*"):
        kept = subprocess.run([a.varve, "sql", f"--catalog={aside}", "--format=csv", "-c", "SELECT n FROM numbers"], check=True,
                              stdout=subprocess.PIPE, text=True).stdout.split()[1:]
        lost += set(kept) - set(a.sql("SELECT n FROM numbers"))
    servers.check(client, [a, b], lost)


def run(varve, folder, network, scenario, *options):
    stand_in = pathlib.Path(__file__).with_name("s3_stand_in.py")
    store = subprocess.Popen(network.hosts["store"].command([sys.executable, str(stand_in), "0.0.0.0", "80"]), stdout=subprocess.PIPE)
    store.stdout.readline()
    started = []

    def start(name, *more):
        started.append(servers.Server(varve, folder, network.hosts[name], name, 5477, f"http://{address(('store', name), 'store')}",
                                      *options, *more))
        return started[-1]

    client = servers.Client(network.hosts["client"], [(address(("client", name), name), 5477) for name in ("a", "b")])
    try:
        servers.prepare(varve, folder / "a")
        a = start("a")
        a.sql("CREATE TABLE numbers (n int)")
        b = start("b", "--follow")
        client.start()
        client.wait_for_commit()
        scenario(network, client, a, b)
    except BaseException:
        for server in started:
            print(f"--- {server.name}\n{server.log.read_text()}")
        raise
    finally:
        client.end()
        for server in started:
            server.kill()
        store.kill()
        store.wait()


def main():
    if os.geteuid() != 0 and subprocess.run(["unshare", "--user", "--map-root-user", "true"], capture_output=True).returncode == 0:
        os.execvp("unshare", ["unshare", "--user", "--map-root-user", sys.executable] + sys.argv)
    try:
        network = Network()
    except (OSError, subprocess.CalledProcessError) as error:
        print(f"skipped: no network namespaces can be made and joined here: {error}")
        sys.exit(SKIPPED)
    try:
        for scenario, options in ((cut_off_while_clients_wait, []), (cut_off_while_clients_go_on, ["--commit=local"])):
            with tempfile.TemporaryDirectory() as folder:
                run(sys.argv[1], pathlib.Path(folder), network, scenario, *options)
    finally:
        network.end()


if __name__ == "__main__":
    main()
