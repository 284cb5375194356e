"""Retention keeps what it promises, in the server and against clients, and removes the rest."""

import unittest

from operated import wait
from past_test import QUEUE, PastTest


class RetentionTest(PastTest):
    def snapshots(self):
        return [s for s, in self.client.query("SELECT snapshot_id FROM ducklake_snapshot ORDER BY 1")]

    def restart_with(self, flag):
        self.server.kill()
        self.client.server = self.server = self.serve(f"--lakes={self.folder}/lakes", flag)

    def test_an_old_state_that_was_current_until_today_stays(self):
        old = self.do("insert", 10)
        self.client.query("UPDATE ducklake_snapshot SET snapshot_time = snapshot_time - interval '40 days'")
        self.do("delete", [0])
        self.restart_with("--older-than=30d")
        wait(lambda: self.snapshots()[0] > 0)
        self.assertEqual(self.snapshots(), [old, old + 1])

    def test_a_client_does_not_expire_the_snapshots_after_a_lease(self):
        for _ in range(4):
            self.do("insert", 1)
        expire = "".join(f"DELETE FROM ducklake_{name} WHERE snapshot_id < 5;"
                         for name in ("snapshot", "snapshot_changes"))
        for cursor in 2, 4:
            self.client.query(f"CALL varve.pin('consumer', snapshot => {cursor}, lease => '1h')")
            self.client.query(expire)
            self.assertEqual(self.snapshots(), list(range(cursor, 6)))

    def test_a_lease_does_not_keep_a_later_snapshot_from_being_tagged(self):
        for _ in range(3):
            self.do("insert", 1)
        self.client.query("CALL varve.pin('consumer', snapshot => 2, lease => '1h')")
        self.must("tag", "create", "third", "--at=3", self.flag)
        self.assertEqual(self.client.on("third").read(), self.client.read(3))

    def test_the_server_removes_what_a_pin_held_although_the_horizon_stays(self):
        self.do("insert", 10)
        self.must("pin", "audit", self.flag)
        self.must("restore", "main.t", "--to=1", "--metadata-only", self.flag)
        self.must("gc", "apply", "--keep-last=1", self.flag)
        self.must("excise", "apply", self.flag)
        self.must("unpin", "audit", self.flag)
        self.assertEqual(self.client.query(QUEUE), [])
        self.restart_with("--keep-last=1")
        wait(lambda: self.client.query(QUEUE), "a scheduled file")


if __name__ == "__main__":
    unittest.main()
