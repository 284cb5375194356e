"""Failed logins of the PostgreSQL protocol in the server's log, at the default level."""

import re
import unittest

import psycopg2
from fixture import PASSWORD, LakeTest, varve

WRONG = "not-the-password"
NO_USER = "password authentication failed: the user does not exist or may not log in"


class FailedLoginTest(LakeTest):
    def setUp(self):
        super().setUp()
        self.server = self.serve(f"--lakes={self.lake('lakes/lake').parent}")
        self.server.sql(f"CREATE USER admin SUPERUSER PASSWORD '{PASSWORD}'; CREATE USER ana PASSWORD '{PASSWORD}';"
                        f"GRANT reader ON DATABASE lake TO ana; CREATE USER locked NOLOGIN PASSWORD '{PASSWORD}'")

    def refuse(self, **login):
        """What the client is told, and the one line that the log gains, without its time."""
        before = len(self.server.log())
        with self.assertRaises(psycopg2.OperationalError) as refusal:
            psycopg2.connect(**{"host": "127.0.0.1", "port": self.server.port, "dbname": "lake", "user": "ana",
                                "password": PASSWORD} | login)
        line, = [line for line in self.server.log()[before:].split("\n") if "failed login" in line]
        return str(refusal.exception), re.fullmatch(r"\S+ \S+ warning: failed login from 127.0.0.1: (.*)", line)[1]

    def test_the_log_names_user_database_address_and_cause(self):
        for login, line in [
                ({"password": WRONG}, '"ana", database "lake": password authentication failed: wrong password'),
                ({"user": "nobody"}, f'"nobody", database "lake": {NO_USER}'),
                ({"user": "locked"}, f'"locked", database "lake": {NO_USER}'),
                ({"dbname": "other"}, '"ana", database "other": permission denied for database "other"'),
                ({"dbname": "lake@x"}, '"ana", database "lake@x": database "lake@x" does not exist'),
                ({"options": "-c nothing=1"}, '"ana", database "lake": unrecognized configuration parameter')]:
            with self.subTest(login):
                self.assertRegex(self.refuse(**login)[1], "^user " + re.escape(line))
        self.assertNotRegex(self.server.log(), f"{WRONG}|{PASSWORD}")

    def test_the_client_does_not_learn_whether_the_user_exists(self):
        self.assertEqual(self.refuse(password=WRONG)[0], self.refuse(user="bob")[0].replace("bob", "ana"))

    def test_commands_tell_a_refused_login_from_an_unreachable_server(self):
        for command in ["sql", "-c", "SELECT 1"], ["doctor"]:
            for lake, password, cause in [("lake", WRONG, "password authentication failed"),
                                          ("lake", "", "no password supplied"),
                                          ("other", PASSWORD, "permission denied")]:
                done = varve(*command, f"--server=127.0.0.1:{self.server.port}/{lake}",
                             environment={"PGUSER": "ana", "PGPASSWORD": password})
                self.assertRegex(done.stderr, f"cannot log in to .*{cause}")

    def test_a_successful_login_is_not_logged(self):
        self.assertEqual(self.server.sql("SELECT 1", user="ana"), [(1,)])
        self.assertNotIn("failed login", self.server.log())

    def test_names_stay_within_their_line_and_their_quotes(self):
        name = 'a"\r\n2030-01-01 00:00:00.000 info: \x1b[2J\x85'
        for login in ({"user": name}, {"dbname": name}):
            line = self.refuse(**login)[1]
            self.assertRegex(line, r' "a\\".*2030-01-01')
            self.assertNotRegex(line, "[\x00-\x1f\x7f-\x9f]")
        self.assertLess(len(self.refuse(dbname="x" * 9000)[1]), 1000)


if __name__ == "__main__":
    unittest.main()
