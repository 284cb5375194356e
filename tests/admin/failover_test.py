"""Servers with one command line: they start together, hand over at a stop, and fail over any number of times."""

import unittest
from concurrent.futures import ThreadPoolExecutor

from operated import OperationTest, wait


class CatalogFailoverTest(OperationTest):
    SERVED = "--catalog"

    def start(self, name, timeout):
        return self.serve(f"{self.SERVED}={self.folder / name}", f"--store=file:{self.folder}/store",
                          f"--take-over-after={timeout}")

    def start_pair(self, timeout):
        with ThreadPoolExecutor() as pool:
            servers = dict(zip("ab", pool.map(self.start, "ab", [timeout] * 2)))
        # The one that started a moment later may take over once.
        wait(lambda: sorted(str(server.sql("TABLE varve.health")).count("follower of")
                            for server in sorted(servers.values(), key=lambda one: not one.is_writer())) == [0, 1])
        wait(lambda: sum(server.is_writer() for server in servers.values()) == 1)
        return servers

    def replace_writers(self, timeout, end):
        servers = self.start_pair(timeout)
        for number in range(3):
            old, new = sorted(servers, key=lambda name: not servers[name].is_writer())
            self.assertEqual(servers[old].sql(f"""CREATE SCHEMA IF NOT EXISTS other;
                CREATE TABLE IF NOT EXISTS t (n int); INSERT INTO t VALUES ({number})"""), [])
            end(servers[old])
            wait(servers[new].is_writer)
            self.assertEqual(servers[new].numbers(), [(n,) for n in range(number + 1)])
            self.assertEqual(servers[new].sql(f"CREATE TABLE other.t{number} (n int)"), [])
            servers[old] = self.start(old, timeout)
            self.assertFalse(servers[old].is_writer())

    def test_a_stopped_writer_hands_over(self):
        self.replace_writers("1h", lambda server: server.stop())

    def test_killed_writers_are_replaced_in_turn(self):
        self.replace_writers("1s", lambda server: server.kill())

    def test_one_of_several_standbys_takes_over(self):
        writer = self.start("a", "1h")
        self.assertEqual(writer.sql("CREATE TABLE t (n int)"), [])
        standbys = [self.start(name, "1h") for name in "bc"]
        writer.stop()
        wait(lambda: any(server.is_writer() for server in standbys))
        new, other = sorted(standbys, key=lambda server: not server.is_writer())
        self.assertEqual(new.sql("INSERT INTO t VALUES (1)"), [])
        wait(lambda: other.numbers() == [(1,)])
        self.assertEqual([new.is_writer(), other.is_writer()], [True, False])
        self.assertNotIn("took over", other.log())


class LakesFailoverTest(CatalogFailoverTest):
    SERVED = "--lakes"


if __name__ == "__main__":
    unittest.main()
