"""The recipes of examples/, with the real tools and the users of their README."""

import os
import re
import shutil
import subprocess
import unittest

from tests.client.harness import Server, format_1_0, program
from tests.client.python_tools import ENVIRONMENT, THIRD_PARTY, python_of
from tests.ecosystem.namespace import ROOT, in_namespace

LOADED = "SELECT count(*), count(DISTINCT id), count(amount) FROM analytics.orders"


class RecipesTest(unittest.TestCase):
    def start(self, tool, user, *options):
        self.server = self.enterContext(Server("--maintain"))
        self.server.set_role("admin")
        self.main = self.server.attach("lake", *options, *format_1_0())  # the tools have DuckDB 1.5
        self.project = shutil.copytree(ROOT / "examples", self.server.folder / "examples") / tool
        self.environment = os.environ | ENVIRONMENT | {
            "PGHOST": "127.0.0.1", "PGPORT": str(self.server.port), "PGUSER": user, "PGPASSWORD": "p@ss: 1",
            "PATH": f"{os.path.dirname(program('VARVE'))}:{os.environ['PATH']}"}
        for statement in re.findall(r"(?m)^(?:CREATE|GRANT) [^;]*", (ROOT / "examples" / "README.md").read_text()):
            self.server.sql(statement.replace("…", self.environment["PGPASSWORD"]))

    def run_tool(self, *command, failure=None):
        done = subprocess.run(command, cwd=self.project, env=self.environment, stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.assertEqual(done.returncode == 0, failure is None, done.stdout)
        self.assertRegex(done.stdout, failure or ".")

    def set_orders(self, count, incomplete=-1):
        """Twenty a day."""
        self.main.sql(f"""CREATE SCHEMA IF NOT EXISTS raw; CREATE OR REPLACE TABLE raw.orders AS
            SELECT range AS id, DATE '2026-01-01' + range::INT // 20 AS day, nullif(range, {incomplete}) AS amount
            FROM range({count}); COPY raw.orders TO '{self.project}/orders.csv'""")

    def assert_loaded(self, count):
        self.assertEqual(self.main.sql(LOADED), [(count,) * 3])
        self.server.varve("maintenance", "apply")
        self.server.varve("verify", "--read-files")
        self.assertEqual(self.main.sql(LOADED), [(count,) * 3])

    def check_loads(self, *command, audit):
        for count, incomplete, loaded in (20, -1, 20), (40, 30, 20), (60, -1, 60):
            self.set_orders(count, incomplete)
            self.run_tool("../publish.sh", *command, failure=None if count == loaded else audit)
            self.assert_loaded(loaded)
        self.assertNotIn("load/", self.server.varve("branch", "list"))
        self.set_orders(80)
        self.run_tool("env", "LAKE_DATABASE=lake", *command, failure="permission denied|read-only")
        # Another load is published while this one is on its branch.
        self.run_tool("../publish.sh", "sh", "-c", '"$@" && ../publish.sh "$@"', "sh", *command, failure="--strict")
        self.assert_loaded(80)

    @in_namespace
    def test_dbt_loses_no_row_after_a_failed_audit(self):
        self.start("dbt", "loader")
        self.check_loads(THIRD_PARTY / "dbt" / "dbt", "build", audit="FAIL 1 not_null")

    @in_namespace
    def test_dlt_loses_no_row_after_a_failed_audit(self):
        self.start("dlt", "loader", "METADATA_SCHEMA 'ducklake'")
        self.run_tool("env", "METADATA_SCHEMA=typo", "../publish.sh", "true", failure="typo")
        self.environment["METADATA_SCHEMA"] = "ducklake"
        self.check_loads(python_of("loaders"), "load.py", "orders.csv", self.server.data_path(), audit="audit failed")

    @in_namespace
    def test_dlt_publishes_no_gap_after_a_restore(self):
        self.start("dlt", "loader", "METADATA_SCHEMA 'ducklake'")
        load = "../publish.sh", python_of("loaders"), "load.py", "orders.csv", self.server.data_path()
        for orders in 0, 20, 40:
            self.set_orders(orders)
            self.server.varve("tag", "create", f"before{orders}")
            self.run_tool(*load)
        self.set_orders(60)
        self.server.varve("restore", "analytics.orders", "--to-tag=before40")
        self.run_tool(*load, failure="skipped 20 orders")
        self.server.varve("restore", "--schema=analytics", "--to-tag=before40")
        self.run_tool(*load)
        self.assert_loaded(60)

    @in_namespace
    def test_sqlmesh_loses_no_row_after_a_failed_audit_and_a_discarded_environment(self):
        self.start("sqlmesh", "mesh")
        sqlmesh = python_of("loaders"), THIRD_PARTY / "loaders" / "packages" / "bin" / "sqlmesh"
        self.set_orders(20)
        self.run_tool(*sqlmesh, "plan", "--auto-apply", "--execution-time=2026-01-02")
        self.assert_loaded(20)
        self.set_orders(40, incomplete=30)
        self.run_tool(*sqlmesh, "run", "--end=2026-01-02", failure="not_null")
        self.set_orders(60)
        self.run_tool(*sqlmesh, "plan", "dev", "--auto-apply", "--include-unmodified")
        self.run_tool(*sqlmesh, "invalidate", "dev", "--sync")
        self.run_tool(*sqlmesh, "run")
        self.assert_loaded(60)
