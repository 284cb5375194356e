"""--catalog reaches the server of that directory, and no other."""

import re
import shutil
import subprocess
import unittest

from fixture import ROOT, VARVE, LakeTest, varve

PINS = "SELECT name FROM varve.pins ORDER BY name"


class ServedDirectoryTest(LakeTest):
    def test_any_spelling_of_a_long_path(self):
        catalog = self.lake("x" * 200 + "/it's here")
        (self.folder / "link").symlink_to(catalog)
        server = self.serve(f"--catalog={catalog}")
        self.must("pin", "a", f"--catalog={catalog}/")
        self.must("pin", "b", "--catalog=.", cwd=catalog)
        self.must("pin", "c", environment={"VARVE_CATALOG": "link"}, cwd=self.folder)
        self.assertEqual(server.sql(PINS), [("a",), ("b",), ("c",)])

    def test_users_tls_and_libpq_variables_do_not_matter(self):
        subprocess.run("openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=localhost -keyout key -out cert".split(),
                       cwd=self.folder, capture_output=True, check=True)
        flag = f"--catalog={self.lake()}"
        server = self.serve(flag, f"--tls-certificate={self.folder}/cert", f"--tls-key={self.folder}/key")
        self.must("user", "add", "admin", flag)
        variables = {"PGHOSTADDR": "127.0.0.1", "PGUSER": "nobody", "PGSSLMODE": "verify-full",
                     "PGCHANNELBINDING": "require", "PGOPTIONS": "-c default_transaction_read_only=on"}
        self.must("sql", "-c", "CALL varve.pin('a')", flag, environment=variables)
        with subprocess.Popen([VARVE, "pin", "b", flag]) as command:
            self.assertEqual(command.wait(), 0)
        self.assertEqual(server.sql(PINS), [("a",), ("b",)])
        self.assertRegex(server.sql("SELECT actor FROM varve.audit")[-1][0], f", process {command.pid}$")

    def test_copies_do_not_reach_the_original(self):
        catalog = self.lake()
        server = self.serve(f"--catalog={catalog}")
        shutil.copytree(catalog, self.folder / "copy")
        self.must("checkpoint", "create", self.folder / "backup", "--hold=none", f"--catalog={catalog}")
        self.must("checkpoint", "restore", self.folder / "backup", f"--to={catalog}/inside")
        for copy in (self.folder / "copy", catalog / "inside"):
            self.must("pin", "p", f"--catalog={copy}")
            self.assertEqual(self.listed("pins", "name", copy), ["p"])
        self.assertEqual(server.sql(PINS), [])

    def test_a_killed_server_leaves_nothing_in_the_way(self):
        flag = f"--catalog={self.lake()}"
        self.serve(flag).kill()
        self.must("pin", "a", flag)
        server = self.serve(flag)
        self.must("pin", "b", flag)
        self.assertEqual(server.sql(PINS), [("a",), ("b",)])

    def test_a_folder_of_lakes(self):
        lakes = self.lake("lakes/a").parent
        (lakes / "b").symlink_to(self.lake("elsewhere"))
        server = self.serve(f"--lakes={lakes}")
        for name in "ab":
            self.assertEqual(server.sql(PINS, lake=name), [])
            self.must("pin", name, f"--catalog={lakes / name}")
            self.assertEqual(server.sql(PINS, lake=name), [(name,)])
        self.assertEqual(varve("pin", "p", f"--catalog={lakes}/typo").returncode, 4)
        self.assertIn("does not exist", varve("pin", "p", f"{server.flag}/typo").stderr)
        self.assertFalse((lakes / "typo").exists())
        self.assertIn("users are not in this catalog", varve("user", "add", "ana", f"--catalog={lakes}/a").stderr)
        self.must("user", "add", "ana", "--role=reader", f"--lakes={lakes}")
        self.assertEqual(server.sql("CALL varve.unpin('a')", user="ana", lake="a"), "42501")

    def run_page(self, page, replacements):
        """Runs the varve commands in a page's code blocks, with the examples' names replaced by the sample's."""
        server = self.serve(f"--catalog={self.lake('lake.varve')}")
        self.serve(f"--lakes={self.folder}/DIR")
        blocks = "".join((ROOT / page).read_text().split("```")[1::2])
        commands = re.findall(r"^(?:\$ )?varve (?!serve)(.*)", blocks, re.MULTILINE)
        self.assertGreater(len(commands), 10)
        replacements |= {'postgres:"host=db dbname=lake"': f'postgres:"host=127.0.0.1 port={server.port} dbname=lake"',
                         'postgres:"host=db dbname=mended"': "sqlite:mended.sqlite", "/backup/": "backup-",
                         "--server=db:5477": server.flag}
        for command in commands:
            for example, sample in replacements.items():
                command = command.replace(example, sample)
            if command.startswith("import"):  # it makes a new catalog
                command = command.replace("lake.varve", "imported.varve")
            if re.match("restore|undrop", command):  # the sample has no data files
                command = command.replace(" ", " --metadata-only ", 1)
            self.assertNotRegex(command, "host=db|=db:")
            done = varve("-c", f'"$0" {command}', VARVE, program="bash", cwd=self.folder,
                         environment={"VARVE_CATALOG": "lake.varve"})
            reports_findings = re.match("doctor|heal --dry-run|verify --files|iceberg check", command)
            self.assertIn(done.returncode, (0, 1) if reports_findings else (0,), done)
        self.assertIsNone(server.process.poll())

    def test_the_commands_of_the_cookbook(self):
        self.run_page("docs/cookbook.md", {})

    def test_the_commands_of_the_readme(self):
        self.run_page("README.md", {"undrop sales.orders": "undrop gone.t", "sales.orders": "sales.customers",
                                    "118": "90", "120": "90", "125": "94", "130": "91", "140": "92", "2026-": "2126-"})


if __name__ == "__main__":
    unittest.main()
