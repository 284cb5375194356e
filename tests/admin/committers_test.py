"""Who made each snapshot, in varve log, in SQL and over HTTP."""

import getpass
import json
import unittest

from fixture import PASSWORD
from guard_conflicts_test import CREATE, DROP, RENAME, Change, insert
from ref_failover_test import RefTest

ADMIN = {"PGUSER": "admin", "PGPASSWORD": PASSWORD}
ANA, BEN = "ana@127.0.0.1", "ben@127.0.0.1"


def commit(server, user, change, ref="main"):
    with server.cursor(user=user, lake=f"lake@{ref}") as cursor:
        cursor.execute("SELECT max(snapshot_id) + 1 FROM ducklake_snapshot")
        cursor.execute(f"BEGIN; {change.at(cursor.fetchone()[0])}; COMMIT")


class CommitterTest(RefTest):
    def start(self, *flags):
        server = self.serve(self.catalog("writer"), *flags)
        self.call(server, f"CREATE USER admin SUPERUSER PASSWORD '{PASSWORD}';"
                          f"CREATE USER ana PASSWORD '{PASSWORD}'; CREATE USER ben PASSWORD '{PASSWORD}'")
        commit(server, "ana", CREATE)
        commit(server, "ben", insert())
        return server

    def call(self, server, text, **login):
        self.assertIsInstance(server.sql(text, **login), list, text)

    def committers(self, server, ref="main"):
        """By snapshot. All three routes must agree."""
        rows = dict(server.sql("SELECT id, committer FROM varve.snapshots", lake=f"lake@{ref}"))
        lines = self.must("log", "--format=json", f"--ref={ref}", server.flag, environment=ADMIN).splitlines()
        for listed in (map(json.loads, lines), server.api(f"lake@{ref}/snapshots")[1]):
            self.assertEqual([(list(row)[-1], row["id"], row["committer"]) for row in listed],
                             [("committer", *row) for row in sorted(rows.items(), reverse=True)])
        return rows

    def test_the_user_is_recorded_whatever_the_author_says(self):
        server = self.start()
        commit(server, "ana", DROP)
        self.call(server, "UPDATE ducklake_snapshot_changes SET author = 'ben' WHERE snapshot_id = 3")
        self.call(server, "UPDATE ducklake_snapshot SET snapshot_time = snapshot_time WHERE snapshot_id = 3")
        undrop = {"name": "unique_visitors", "metadata_only": True}
        self.assertEqual(server.api("lake/undrop", undrop, user="ben")[0], 200)
        self.assertEqual(self.committers(server), {0: None, 1: ANA, 2: BEN, 3: ANA, 4: BEN})

    def test_a_command_on_the_directory_is_recorded_with_its_unix_user(self):
        self.must("sql", "-c", f"BEGIN; {CREATE.at(1)}; COMMIT; BEGIN; {DROP.at(2)}; COMMIT", self.catalog("writer"))
        self.must("undrop", "unique_visitors", self.catalog("writer"))
        self.serve(self.catalog("writer"))
        self.must("sql", "-c", f"BEGIN; {insert().at(4)}; COMMIT", self.catalog("writer"))
        committers = self.listed("log", "committer", self.folder / "writer")
        self.assertEqual(len(committers), 5)
        for committer in committers[:-1]:
            self.assertRegex(committer, rf"^{getpass.getuser()}@.*, process \d+$")

    def test_it_survives_a_crash_a_failover_and_a_backup(self):
        writer = self.start(f"--store={self.url}")
        follower = self.replica("follower", "--follow")
        follower.sql("CALL varve.wait_for()")
        writer.kill()
        self.must("promote", follower.flag, environment=ADMIN)
        commit(follower, "ana", DROP)
        expected = {0: None, 1: ANA, 2: BEN, 3: ANA}
        self.assertEqual(self.committers(follower), expected)
        follower.kill()
        self.assertEqual(self.committers(self.replica("follower", "--follow")), expected)
        self.must("checkpoint", "create", self.folder / "backup", f"--catalog={self.url}")
        self.must("checkpoint", "restore", self.folder / "backup", f"--to={self.folder / 'restored'}")
        self.assertEqual(self.committers(self.serve(self.catalog("restored"))), expected)

    def test_a_merge_keeps_the_committers_of_the_branch_under_their_new_ids(self):
        server = self.start()
        self.call(server, "CALL varve.create_branch('b')")
        server.leave_range_of_ids("b")
        commit(server, "ana", insert(1))
        before = {0: None, 1: ANA, 2: BEN}
        self.assertEqual(self.committers(server, "b"), before)
        commit(server, "ben", insert(2), "b")
        commit(server, "ana", insert(3), "b")
        self.assertEqual(self.committers(server, "b"), before | {3: BEN, 4: ANA})
        self.assertEqual(self.committers(server), before | {3: ANA})
        self.call(server, "CALL varve.merge('b', strict => false)")
        self.assertEqual(self.committers(server), before | {3: ANA, 4: BEN, 5: ANA})
        self.assertEqual(server.sql("SELECT actor FROM varve.audit WHERE action = 'merge branch'"),
                         [("admin@127.0.0.1",)])

    def test_refs_keep_the_committers_of_snapshots_that_main_expires(self):
        server = self.start()
        self.call(server, "CALL varve.create_tag('t', snapshot => 1)")
        self.call(server, "CALL varve.create_branch('b')")
        commit(server, "ana", insert())
        self.call(server, "CALL varve.expire(1)")
        self.call(server, "DELETE FROM ducklake_snapshot WHERE snapshot_id = 2")
        self.assertEqual(self.committers(server), {0: None, 3: ANA})
        self.assertEqual(self.committers(server, "t"), {0: None, 1: ANA})
        self.assertEqual(self.committers(server, "b"), {0: None, 1: ANA, 2: BEN})

    def test_a_history_that_is_loaded_in_place_of_another_has_no_committers(self):
        server = self.start()
        (definition,), = server.sql("""
            SELECT string_agg(column_name || ' ' || data_type, ', ' ORDER BY ordinal_position)
            FROM information_schema.columns WHERE table_name = 'ducklake_snapshot'""")
        self.call(server, "DROP TABLE ducklake_snapshot")
        self.call(server, f"CREATE TABLE ducklake_snapshot ({definition}, PRIMARY KEY (snapshot_id))")
        self.call(server, "INSERT INTO ducklake_snapshot SELECT n, now(), 1, 30, 30 FROM generate_series(0, 2) n")
        commit(server, "ben", insert())
        self.assertEqual(self.committers(server), {0: None, 1: None, 2: None, 3: BEN})

    def test_a_limited_user_learns_only_who_changed_its_tables(self):
        server = self.start()
        commit(server, "ana", RENAME)
        self.call(server, "GRANT SELECT ON main.conflicts TO ben")
        commit(server, "admin", Change('created_schema:"hidden"', f"""
            INSERT INTO ducklake_schema VALUES (40, '{'2' * 32}', {{s}}, NULL, 'hidden', 'hidden/', true)""", 1))
        expected = {0: None, 1: ANA, 2: BEN, 3: ANA, 4: None}
        self.assertEqual(dict(server.sql("SELECT id, committer FROM varve.snapshots", user="ben")), expected)
        self.assertEqual({row["id"]: row["committer"] for row in server.api("lake/snapshots", user="ben")[1]}, expected)
        self.assertEqual(server.sql("SELECT id FROM varve.snapshots WHERE committer LIKE 'admin%'", user="ben"), [])
        self.assertEqual(server.api("lake/dropped", user="ben")[0], 403)


class DroppedTest(RefTest):
    def test_the_list_follows_drops_undrops_and_expiry(self):
        server = self.serve(self.catalog("writer"))

        def dropped(ref="main"):
            return [(row["path"], row["last_snapshot"], row["dropped_in"], row["committer"])
                    for row in server.api(f"lake@{ref}/dropped")[1]]

        commit(server, "ana", CREATE)
        commit(server, "ana", RENAME)
        self.assertEqual(dropped(), [])
        server.sql("CALL varve.create_branch('b')")
        commit(server, "ben", DROP)
        self.assertEqual((dropped(), dropped("b")), ([("main.conflicts", 2, 3, BEN)], []))
        self.assertEqual(server.api("lake/undrop", {"name": "main.conflicts"})[0], 200)
        self.assertEqual(dropped(), [])
        commit(server, "ana", DROP)
        self.assertEqual(dropped(), [("main.conflicts", 4, 5, ANA)])
        server.sql("CALL varve.pin('p', snapshot => 1)")
        server.sql("CALL varve.gc_apply(keep_last => 1)")
        self.assertEqual(dropped(), [("main.unique_visitors", 1, 5, ANA)])
        self.assertEqual(server.api("lake/undrop", {"name": "main.unique_visitors", "dry_run": True})[0], 200)
        server.sql("CALL varve.unpin('p')")
        self.assertEqual(dropped(), [])


if __name__ == "__main__":
    unittest.main()
