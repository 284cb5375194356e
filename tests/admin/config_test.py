"""The server's configuration file, its check, its reloading, and the structured log."""

import datetime
import json
import os
import random
import re
import signal
import tomllib
import unittest

import psycopg2
from fixture import ROOT, varve
from operated import OperationTest, issue_certificate, wait


class ConfigTest(OperationTest):
    def setUp(self):
        super().setUp()
        self.file = self.folder / "varve.toml"

    def check(self, text):
        self.file.write_text(text)
        return varve("config", self.file)

    def test_the_output_has_every_flag_and_is_a_configuration_itself(self):
        shown = self.check('lakes = "my \\"lakes\\""\nmaintain = "orphans"\nkeep-last = 5\nfollow = false').stdout
        settings = tomllib.loads(shown)
        self.assertEqual([settings[key] for key in ("lakes", "maintain", "keep_last", "slow_ms")],
                         [f'{self.folder}/my "lakes"', "orphans", 5, 1000])
        flags = set(re.findall(r"^  --([a-z-]+)", self.must("help", "serve"), re.MULTILINE)) - {"config"}
        self.assertEqual({key.replace("_", "-") for key in re.findall(r"^(?:# )?(\w+)", shown, re.MULTILINE)}, flags)
        self.assertEqual(self.check(shown).stdout, shown)
        self.assertEqual(list(self.folder.iterdir()), [self.file])

    def test_bad_files_are_refused_with_their_cause(self):
        for text, message in (("lisen = 'x'", "varve.toml:2: unknown key 'lisen'; did you mean 'listen'"),
                              ("[server]\nlisten = 'x'", "the file has no sections"),
                              ("listen = 5477", 'listen: expected "HOST:PORT", in quotes'),
                              ("listen = 'nowhere'", "HOST:PORT"),
                              ("advertise = 'host'", "HOST:PORT"),
                              ("advertise = '0.0.0.0:5477'", "of one host"),
                              ("follow = 'yes'", "expected true or false"),
                              ("workers = -1", "not negative"),
                              ("workers = 9999999999", "out of range"),
                              ("workers = 0", "from 1 to"),
                              ("drain = ''", "in quotes"),
                              ("guard = 'refuze'", "expected refuse"),
                              ("store = 'http://x'", "no object store"),
                              ("slow_ms = 1\nslow-ms = 2", "given twice"),
                              ("catalog = 'x'", "exclude each other"),
                              ("take_over_after = '1s'", "need --store"),
                              ("new_log = true", "needs --store"),
                              ("store = 'file:'", "in quotes"),
                              ("listen = '127.0.0.1:1'\nhttp = '127.0.0.1:1'", "cannot both listen"),
                              ("max_connections = 0", "would admit no client"),
                              ("max_message_mb = 0", "would admit no statement"),
                              (f"max_message_mb = {2**44}", "is too large"),
                              ("tls_certificate = 'missing'", "no certificate"),
                              ("drain = ", "varve.toml:2: "),
                              ("[", "varve.toml:2: "),
                              ("[.users]", "varve.toml:2: "),
                              ("x = [}", "varve.toml:2: "),
                              ("follow = é", "varve.toml:2: "),
                              ("a." * 16_000 + "a = 1", "the file has no sections"),
                              ("a." * 100_000 + "a = 1", "may have 32 KiB")):
            with self.subTest(text[:80]):
                for done in self.check(f"lakes = 'lakes'\n{text}"), varve("serve", f"--config={self.file}", timeout=60):
                    self.assertNotEqual(done.returncode, 0)
                    self.assertIn(message, done.stderr)

    def test_no_typo_ends_the_program(self):
        rng = random.Random(1)
        valid = 'lakes = "lakes"\nworkers = 2\nfollow = false\n'
        pieces = [*"[]{}.,=#'\"\\\n +-:_\0é", "[[", "]]", '"""', "0x", "1e", "inf", "1979-05-27", "T07:32", "\\u"]
        for _ in range(int(os.environ.get("VARVE_TEST_TYPOS", 200))):
            text = valid
            for _ in range(rng.randint(1, 4)):
                at = rng.choice([rng.randrange(len(text)), len(text), text.rfind("=") + 1])
                text = text[:at] + "".join(rng.choices(pieces, k=rng.randint(1, 3))) + text[at + rng.randrange(3):]
            done = self.check(text)
            self.assertIn(done.returncode, (0, 2), f"{text!r}: {done.stderr}")

    def test_the_shipped_file_passes_also_with_all_that_it_suggests(self):
        issue_certificate(self.folder, "server.crt")
        (self.folder / "key").rename(self.folder / "server.key")
        shipped = (ROOT / "deploy/varve.toml").read_text()
        for text in shipped, re.sub(r"^# (\w+ = )", r"\1", shipped, flags=re.MULTILINE):
            self.assertEqual(self.check(text).stderr, "")

    def test_sighup_applies_what_can_change_and_names_the_rest(self):
        self.file.write_text("lakes = 'lakes'\nlisten = '127.0.0.1:1'\ncreate_on_login = true")
        server = self.serve(f"--config={self.file}")

        def reload(text, message):
            self.file.write_text(f"lakes = 'lakes'\n{text}")
            server.process.send_signal(signal.SIGHUP)
            wait(lambda: message in server.log(), message)

        reload("create_on_login = false\nlog_level = 'loud'", "keeping the previous configuration")
        reload("create_on_login = false\nworkers = 0", "keeping the previous configuration: the number of workers")
        self.assertEqual(server.sql("SELECT 1", lake="first"), [(1,)])
        reload("create_on_login = false\nworkers = 2", "need a restart: workers\n")
        self.assertRaisesRegex(psycopg2.OperationalError, "does not exist", server.sql, "SELECT 1", lake="second")
        reload("create_on_login = true\nslow_ms = 1", "applied: create_on_login, slow_ms\n")
        server.sql("SELECT sum(i) FROM generate_series(1, 3000000) i", lake="second")
        wait(lambda: " ms: SELECT sum" in server.log())

    def test_a_json_log_has_zone_lake_and_user(self):
        issue_certificate(self.folder, "first")
        server = self.serve(f"--lakes={self.folder}/lakes", "--log-format=json", "--slow-ms=1",
                            f"--tls-certificate={self.folder}/certificate", f"--tls-key={self.folder}/key")
        server.sql("SELECT sum(i) FROM generate_series(1, 3000000) i", lake="sales", user='a"\nb')
        wait(lambda: "SELECT sum" in server.log())
        slow, = (line for line in map(json.loads, server.log().splitlines()) if "SELECT sum" in line["message"])
        self.assertEqual((slow["level"], slow["lake"], slow["user"]), ("warning", "sales", 'a"\nb'))
        logged = datetime.datetime.fromisoformat(slow["time"])
        self.assertIsNotNone(logged.tzinfo)
        expiry = float(re.search(r"^varve_certificate_expiry_seconds (\S+)", server.metrics(), re.MULTILINE)[1])
        self.assertEqual(round((expiry - logged.timestamp()) / 86400), 30)

    def test_followers_name_the_advertised_address(self):
        store = f"--store=file:{self.folder}/store"
        self.serve(f"--catalog={self.folder}/a", store, "--advertise=localhost:1")
        follower = self.serve(f"--catalog={self.folder}/b", store, "--follow")
        wait(lambda: ("follower of localhost:1",) in (follower.sql("SELECT found FROM varve.health") or []))


if __name__ == "__main__":
    unittest.main()
