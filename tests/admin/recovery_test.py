"""Point-in-time recovery within the log's retention, and service from a copy of the store."""

import datetime
import shutil
import unittest

from fixture import varve
from operated import OperationTest, wait

ENTRIES_PER_BASE = 1000


def now():
    return datetime.datetime.now(datetime.UTC).isoformat(" ")


class RecoveryTest(OperationTest):
    def setUp(self):
        super().setUp()
        self.store = self.folder / "store"
        self.catalog = f"--catalog=file:{self.store}"
        self.must("init", self.catalog, f"--data-path={self.folder}/data/")
        self.count = 0

    def start(self, *flags):
        self.server = self.serve(f"--catalog={self.folder}/a", f"--store=file:{self.store}", "--sync=off", *flags)
        self.assertEqual(self.server.sql("CREATE TABLE IF NOT EXISTS t (n int)"), [])

    def bases(self):
        return sorted(base.name for base in self.store.glob("base/[0-9]*"))

    def commit(self, count):
        with self.server.cursor() as cursor:
            for self.count in range(self.count + 1, self.count + count + 1):
                cursor.execute(f"INSERT INTO t VALUES ({self.count})")

    def make_base(self):
        newest = self.bases()[-1]
        self.commit(ENTRIES_PER_BASE)
        wait(lambda: self.bases()[-1] > newest, "a new base")

    def count_in(self, catalog):
        return int(self.must("sql", "--format=csv", "-c", "SELECT count(*) FROM t", f"--catalog={catalog}").split()[1])

    def test_every_moment_of_the_period_can_be_recovered(self):
        before = now()
        self.start()
        moments = {}
        for _ in range(4):
            self.commit(7)
            moments[now()] = self.count
            self.make_base()
        wait(lambda: len(self.bases()) <= 4, "fewer bases than were made")
        for number, (moment, count) in enumerate(moments.items()):
            checkpoint, restored = self.folder / f"checkpoint{number}", self.folder / f"restored{number}"
            self.must("checkpoint", "create", checkpoint, f"--log-time={moment}", self.catalog)
            self.must("checkpoint", "restore", checkpoint, f"--to={restored}")
            self.assertEqual(self.count_in(restored), count)
            self.must("verify", f"--catalog={restored}")
        self.must("clone", self.folder / "clone", f"--log-time={before}", self.catalog)
        moment = next(iter(moments))
        slots = self.must("log", "--slots", "--limit=1", "--format=csv", f"--log-time={moment}", self.catalog)
        self.must("clone", self.folder / "by_slot", f"--slot={slots.splitlines()[1].split(',')[0]}", self.catalog)
        self.assertEqual(self.count_in(self.folder / "by_slot"), moments[moment])
        for time, error in ("2001-01-01", "reaches back to 20"), ("2999-01-01", "is in the future"):
            self.assertIn(error, varve("clone", self.folder / "none", f"--log-time={time}", self.catalog).stderr)

    def test_a_shorter_period_trims_the_log(self):
        self.start("--keep-log=1s")
        self.commit(1)
        early = now()

        def is_trimmed():
            self.make_base()
            return not (self.store / f"log/{5:020}").exists()

        wait(is_trimmed)
        refused = varve("clone", self.folder / "none", f"--log-time={early}", self.catalog)
        self.assertIn("reaches back to", refused.stderr)

    def copy_store(self):
        self.start()
        self.commit(5)
        self.assertEqual(self.server.sql("CREATE SCHEMA other"), [])
        self.assertEqual(self.server.sql("CREATE TABLE other.t AS SELECT 1 AS n"), [])
        self.commit(2)
        self.slot_of_seventh = max(int(entry.name) for entry in self.store.glob("log/[0-9]*"))
        self.commit(3)
        self.server.stop()
        return self.store.rename(self.folder / "copy")

    def test_a_copied_store_is_read_and_served(self):
        copy = self.copy_store()
        self.assertEqual(self.count_in(f"file:{copy}"), 10)
        for _ in range(2):
            self.server = self.serve(f"--catalog={self.folder}/b", f"--store=file:{copy}")
            self.commit(1)
            self.assertEqual(self.server.sql("SELECT n FROM other.t"), [(1,)])
            self.server.stop()
        shutil.rmtree(self.folder / "cache")
        self.assertEqual(self.count_in(f"file:{copy}"), 12)

    def test_an_incomplete_copy_is_not_written(self):
        copy = self.copy_store()
        (copy / f"log/{self.slot_of_seventh + 1:020}").unlink()
        for _ in range(2):
            self.assertRaisesRegex(ChildProcessError, "incomplete copy", self.serve, f"--catalog={self.folder}/b",
                                   f"--store=file:{copy}")
        self.must("checkpoint", "create", self.folder / "checkpoint", f"--catalog=file:{copy}")
        self.assertEqual(self.count_in(self.folder / "checkpoint"), 7)

    def test_a_changed_entry_is_named(self):
        copy = self.copy_store()
        entry = copy / f"log/{self.slot_of_seventh + 1:020}"
        content = bytearray(entry.read_bytes())
        content[50] ^= 1  # in the writer's name, which only the next entry's hash covers
        entry.write_bytes(content)
        error = f"entry {int(entry.name) + 1} does not follow"
        self.assertIn(error, varve("verify", f"--catalog=file:{copy}").stderr)
        self.assertRaisesRegex(ChildProcessError, error, self.serve, f"--catalog={self.folder}/b",
                               f"--store=file:{copy}")
        self.must("checkpoint", "create", self.folder / "checkpoint", f"--slot={self.slot_of_seventh}",
                  f"--catalog=file:{copy}")
        self.assertEqual(self.count_in(self.folder / "checkpoint"), 7)


if __name__ == "__main__":
    unittest.main()
