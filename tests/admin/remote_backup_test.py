"""varve checkpoint create --server: what arrives, who may ask for it, and what a failure leaves."""

import concurrent.futures
import contextlib
import io
import os
import socket
import struct
import threading
import unittest

import psycopg2
from fixture import PASSWORD, LakeTest, varve
from guard_conflicts_test import CREATE, insert
from ref_failover_test import FILES, RefTest, commit, files_by_ref

SEND = "COPY (SELECT varve.command('checkpoint', 'create', '-')) TO STDOUT"


def back_up(directory, flag, *flags, user="admin", **environment):
    return varve("checkpoint", "create", directory, flag, *flags,
                 environment={"PGUSER": user, "PGPASSWORD": PASSWORD} | environment)


def names_in(folder):
    return sorted(str(path.relative_to(folder)) for path in folder.rglob("*"))


class ContentsTest(RefTest):
    def assert_restores(self, backup, expected):
        self.must("checkpoint", "verify", backup)
        self.must("checkpoint", "restore", backup, f"--to={backup}.restored")
        restored = self.serve(f"--catalog={backup}.restored")
        self.assertEqual(files_by_ref(restored), expected)
        return restored

    def test_it_has_the_files_refs_and_leases_of_a_local_backup(self):
        server = self.serve(self.catalog("writer"))
        self.make_refs(server)
        self.must("pin", "monday", "--for=7d", server.flag)
        remote, local = self.folder / "new/remote", self.folder / "local"
        done = back_up(remote, server.flag, "--hold=none")
        self.assertRegex(done.stderr, r"^made a checkpoint of 127.0.0.1:\d+ at .*snapshot 4; 0 B linked, .* copied\n$")
        self.must("checkpoint", "create", local, "--hold=none", self.catalog("writer"))
        self.assertEqual(os.listdir(remote.parent), ["remote"])
        self.assertEqual(names_in(remote), names_in(local))
        self.assertEqual({path.stat().st_nlink for path in remote.rglob("*") if path.is_file()}, {1})
        self.assert_read_from_columns(f"--catalog={remote}")
        restored = self.assert_restores(remote, FILES)
        self.assertEqual(restored.sql("SELECT name, kind FROM varve.pins"), [("monday", "lease")])
        self.assertIn("admin@127.0.0.1 requested a backup", server.log())

    def test_it_has_every_commit_acknowledged_before_it_while_the_server_writes(self):
        server = self.serve(self.catalog("writer"))
        commit(server, CREATE)

        def write():
            for _ in range(2):  # fewer changes of the files than a backup has attempts
                commit(server, insert())
                server.sql("CALL varve.flush()")

        with concurrent.futures.ThreadPoolExecutor() as pool:
            for number in range(3):
                (acknowledged,), = server.sql("SELECT max(id) FROM varve.snapshots")
                backup = self.folder / f"backup{number}"
                writing = pool.submit(write)
                done = back_up(backup, server.flag, "--hold=none")
                writing.result()
                self.assertEqual((done.returncode, done.stderr.count("\n")), (0, 1), done.stderr)
                self.assertGreaterEqual(self.listed("log", "id", backup)[0], acknowledged)
                self.assertNotIn("columnar", self.must("checkpoint", "verify", backup))

    def test_a_writer_and_a_follower_of_a_store_give_the_same_lake(self):
        writer = self.replica("writer")
        self.make_refs(writer)
        follower = self.replica("follower", "--follow")
        follower.sql("CALL varve.wait_for()")
        for name, server in ("of_writer", writer), ("of_follower", follower):
            done = back_up(self.folder / name, server.flag, "--hold=none")
            self.assertEqual((done.returncode, done.stderr.count("\n")), (0, 1), done.stderr)
            self.assert_restores(self.folder / name, FILES)

    def test_damage_of_the_catalog_is_reported(self):
        server = self.serve(self.catalog("writer"))
        commit(server, CREATE)
        self.compact(server)
        damaged = max((self.folder / "writer/columnar").glob("*.vcol"))
        with damaged.open("r+b") as file:
            file.seek(damaged.stat().st_size // 2)
            file.write(b"\xff" * 64)
        self.assertIn(f"columnar/{damaged.name} is damaged", back_up(self.folder / "damaged", server.flag).stderr)
        damaged.unlink()
        self.assertEqual(back_up(self.folder / "missing", server.flag).stderr.count(damaged.name), 1)


class RightsTest(LakeTest):
    def add_users(self, server):
        statements = [f"CREATE USER admin SUPERUSER PASSWORD '{PASSWORD}'"]
        for user, role, database in [("owner", "admin", "lake"), ("keeper", "maintainer", "lake"),
                                     ("ci", "admin", "lake@*")]:
            statements += [f"CREATE USER {user} PASSWORD '{PASSWORD}'",
                           f'GRANT {role} ON DATABASE "{database}" TO {user}']
        self.assertEqual(server.sql(";".join(statements)), [])
        self.assertIsInstance(server.sql("CALL varve.create_branch('b')"), list)

    def assert_refused(self, message, flag, *flags, **login):
        done = back_up(self.folder / "out/refused", flag, *flags, **login)
        self.assertNotEqual(done.returncode, 0)
        self.assertIn(message, done.stderr)
        self.assertFalse((self.folder / "out").exists())

    def test_only_an_admin_gets_a_lake_and_only_an_admin_of_all_lakes_the_users(self):
        server = self.serve(f"--lakes={self.lake('lakes/lake').parent}")
        self.add_users(server)
        self.assert_refused("needs the role admin", server.flag, user="keeper")
        self.assert_refused("permission denied", server.flag, user="ci")
        self.assert_refused("applies to the whole lake", f"{server.flag}/lake@b", user="ci")
        self.assert_refused("permission denied", f"{server.flag}/.users", user="owner")
        self.assert_refused("does not exist", f"{server.flag}/misspelt")
        with server.cursor(user="keeper") as cursor, self.assertRaises(psycopg2.errors.InsufficientPrivilege):
            cursor.copy_expert(SEND, io.BytesIO())
        self.assertEqual(back_up(self.folder / "lake", server.flag, user="owner").returncode, 0)
        self.assertEqual(back_up(self.folder / "users", f"{server.flag}/.users").returncode, 0)
        self.assertIn("keeper", self.must("user", "list", f"--catalog={self.folder / 'users'}"))

    def test_a_catalog_that_stores_the_users_needs_an_admin_of_all_lakes(self):
        server = self.serve(f"--catalog={self.lake()}")
        self.add_users(server)
        self.assert_refused("needs the role admin of all lakes", server.flag, user="owner")
        self.assertEqual(back_up(self.folder / "backup", server.flag).returncode, 0)

    def test_the_server_takes_no_path_and_writes_no_file(self):
        server = self.serve(f"--catalog={self.lake()}")
        self.must("checkpoint", "create", self.folder / "local", f"--catalog={self.folder / 'catalog'}")
        for words in (["create", self.folder / "out"], ["verify", self.folder / "local"], ["verify", "-"],
                      ["restore", self.folder / "local", f"--to={self.folder / 'out'}"], ["create", "-", "--slot=1"]):
            with server.cursor() as cursor, self.assertRaisesRegex(psycopg2.Error, "keeps no checkpoints"):
                call = cursor.mogrify("COPY (SELECT varve.command%s) TO STDOUT", [("checkpoint", *map(str, words))])
                cursor.copy_expert(call, io.BytesIO())
        self.assertEqual(sorted(os.listdir(self.folder)), ["catalog", "local"])

    def test_wrong_use_is_refused(self):
        server = self.serve(f"--catalog={self.lake()}")
        self.assert_refused("give the store as --catalog", server.flag, "--slot=1")
        self.assert_refused("names no schema", server.flag, PGOPTIONS="-c search_path=misspelt")
        self.assertEqual(back_up(self.folder / "catalog", server.flag).returncode, 9)
        for action in ("verify", "restore"):
            self.assertIn("takes no --server", varve("checkpoint", action, self.folder, server.flag).stderr)

    def test_a_script_of_an_earlier_release_restores_each_metadata_schema_on_its_own(self):
        server = self.serve(f"--catalog={self.lake()}")
        server.sql("CREATE SCHEMA other; CREATE TABLE other.t (a int); INSERT INTO other.t VALUES (7)")
        self.assertIn('schema "other" of', back_up(self.folder / "public", server.flag).stderr)
        server.sql("UPDATE other.t SET a = 8")
        self.assertIn('schema "other" of',
                      back_up(self.folder / "other", server.flag, PGOPTIONS="-c search_path=other").stderr)
        self.must("checkpoint", "restore", self.folder / "public", f"--to={self.folder}/new")
        self.must("checkpoint", "restore", self.folder / "other", f"--to={self.folder}/new/schemas/1.other")
        self.assertEqual(self.serve(f"--catalog={self.folder}/new").sql("TABLE other.t"), [(8,)])


class TransferTest(LakeTest):
    """A proxy between the command and its server changes the data of the COPY."""

    @contextlib.contextmanager
    def proxy(self, server, change):
        def relay():
            with listener.accept()[0] as client, socket.create_connection(("127.0.0.1", server.port)) as upstream:
                requests = threading.Thread(target=forward, args=(client, upstream))
                requests.start()
                with contextlib.suppress(OSError), upstream.makefile("rb") as answers:
                    while header := answers.read(5):
                        body = answers.read(struct.unpack("!I", header[1:])[0] - 4)
                        body = change(body) if header.startswith(b"d") else body
                        if body is None:
                            client.shutdown(socket.SHUT_RDWR)
                            break
                        client.sendall(header[:1] + struct.pack("!I", len(body) + 4) + body)
                requests.join()

        def forward(client, upstream):
            with contextlib.suppress(OSError):
                while data := client.recv(1 << 16):
                    upstream.sendall(data)
            with contextlib.suppress(OSError):
                upstream.shutdown(socket.SHUT_RDWR)

        with socket.create_server(("127.0.0.1", 0)) as listener:
            thread = threading.Thread(target=relay)
            thread.start()
            yield f"--server=host=127.0.0.1 port={listener.getsockname()[1]} sslmode=disable gssencmode=disable"
            thread.join()

    def test_a_broken_transfer_leaves_nothing(self):
        server = self.serve(f"--catalog={self.lake()}")
        cases = {"does not match its checksum": lambda data: data.replace(b"varve catalog, ", b"Varve catalog, "),
                 "unexpected file": lambda data: data.replace(b"file columnar/", b"file rows/../../../"),
                 "ended early": lambda data: data.removesuffix(b"end\n"),
                 "unknown format": lambda data: data.replace(b"files, format 1", b"files, format 2"),
                 "was lost": lambda data: None}
        for message, change in cases.items():
            with self.subTest(message), self.proxy(server, change) as flag:
                done = back_up(self.folder / "backup", flag, "--hold=none")  # a hold has a connection of its own
                self.assertIn(message, done.stderr)
                self.assertNotIn(done.returncode, (0, 7))
                self.assertEqual(os.listdir(self.folder), ["catalog"])


if __name__ == "__main__":
    unittest.main()
