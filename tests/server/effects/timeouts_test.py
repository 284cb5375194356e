"""SHOW gives the timeout in force, an admin can change one user's limit, and the log names a session that one ends."""

import time
import unittest

from tests.client.harness import Server
from tests.server.effects.fixture import Session

IDLE = "idle_in_transaction_session_timeout"


class TimeoutsTest(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(Server("--idle-transaction-timeout=200ms", "--statement-timeout=2m"))
        self.assertEqual(self.connect("boss")("CREATE USER boss SUPERUSER PASSWORD 'pw'; CREATE USER ann PASSWORD 'pw' "
                                              "IN ROLE writer; CREATE USER bob PASSWORD 'pw' IN ROLE writer"), [])
        self.boss = self.connect("boss")

    def connect(self, user, **login):
        session = Session(f"host=127.0.0.1 port={self.server.port} dbname=lake password=pw", user=user, **login)
        self.addCleanup(session.connection.close)
        return session

    def test_show_gives_the_limit_in_force(self):
        ann = self.connect("ann", options=f"-c {IDLE}=60s")
        self.assertEqual(ann(f"SHOW {IDLE}") + ann("SHOW idle_session_timeout"), [("200ms",), ("0",)])
        for value, shown, warnings in (("'30 s'", "30s", 0), ("0", "2min", 1), ("60000", "1min", 0),
                                       ("'1h'", "2min", 1), ("DEFAULT", "2min", 0)):
            ann.connection.notices.clear()
            self.assertEqual(ann(f"SET statement_timeout = {value}; SHOW statement_timeout"), [(shown,)])
            self.assertEqual(sum("limited to 2min" in notice for notice in ann.connection.notices), warnings, value)

    def test_one_user_outlasts_the_limit_of_the_server(self):
        self.assertEqual(self.boss(f"ALTER ROLE ann SET {IDLE} = '1h'"), [])
        ann, bob = self.connect("ann"), self.connect("bob")
        self.assertEqual(ann(f"BEGIN; SHOW {IDLE}") + bob(f"BEGIN; SHOW {IDLE}"), [("1h",), ("200ms",)])
        for _ in range(6000):
            if "session ended by" in self.server.log():
                break
            time.sleep(0.01)
        self.assertRegex(self.server.log(), rf"user bob, database lake\): session ended by {IDLE} of 200ms")
        self.assertEqual(ann("COMMIT"), [])
        self.assertNotIn("user ann", self.server.log())

    def test_limits_are_stored_listed_and_reset(self):
        self.assertEqual(self.boss(f"ALTER USER ann SET statement_timeout TO 0; ALTER ROLE ann SET {IDLE} = 5000"), [])
        self.server.stop()
        self.server.start()
        boss = self.connect("boss")
        self.assertEqual(boss("SELECT rolconfig FROM pg_roles WHERE rolname = 'ann'"),
                         [([f"{IDLE}=5s", "statement_timeout=0"],)])
        for statement, expected in (("SELECT 1", "0 5s"), ("ALTER ROLE ann RESET statement_timeout", "2min 5s"),
                                    ("ALTER ROLE ann RESET ALL", "2min 200ms")):
            self.assertIsInstance(boss(statement), list)
            self.assertEqual(self.connect("ann")(f"SELECT current_setting('statement_timeout') || ' ' || "
                                                 f"current_setting('{IDLE}')"), [(expected,)])

    def test_refusals(self):
        self.assertEqual(self.connect("ann")("ALTER ROLE ann SET statement_timeout = 0"), "42501")
        for statement, state in (("ann SET statement_timeout = 'soon'", "22023"), ("ann SET work_mem = 1", "0A000"),
                                 ("ann SET statement_timeout = -1", "42601"), ("ann RESET search_path", "0A000"),
                                 ("ann IN DATABASE lake SET statement_timeout = 1", "0A000")):
            self.assertEqual(self.boss(f"ALTER ROLE {statement}"), state, statement)
        self.assertIsInstance(self.boss("ALTER ROLE nobody SET statement_timeout = 1"), str)
