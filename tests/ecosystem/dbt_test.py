"""A dbt project is built on a branch beside a writer on main, merged, and unmerged.

dbt reports its use to its makers. That is switched off, and the test runs in a network namespace with loopback only.
"""

import json
import subprocess
import threading
import unittest
from pathlib import Path

from tests.client.harness import CommandError, Server, format_1_0
from tests.ecosystem.namespace import in_namespace

ROOT = Path(__file__).resolve().parents[2]
DBT = ROOT / "build" / "third_party" / "dbt" / "dbt"
PROJECT = {
    "dbt_project.yml": "name: shop\nversion: '1.0.0'\nprofile: shop\nflags:\n  send_anonymous_usage_stats: false\n",
    "models/sources.yml": "sources:\n  - name: raw\n    schema: raw\n    tables: [{name: orders}, {name: customers}]\n",
    "models/staged.sql": "{{ config(materialized='view') }} SELECT id, amount FROM {{ source('raw', 'orders') }}",
    "models/totals.sql": "{{ config(materialized='table') }} SELECT count(*) AS n FROM {{ ref('staged') }}",
    "models/facts.sql": "{{ config(materialized='incremental', unique_key='id') }} FROM {{ ref('staged') }}"
                        "{% if is_incremental() %} WHERE id >= (SELECT max(id) - 19 FROM {{ this }}) {% endif %}",
    "snapshots/history.sql": "{% snapshot history %}"
                             "{{ config(unique_key='id', strategy='check', check_cols=['tier']) }}"
                             " FROM {{ source('raw', 'customers') }} {% endsnapshot %}",
}
REPORT = "{{ config(materialized='table', schema='marts') }} SELECT sum(amount)::INT AS sum FROM {{ ref('facts') }}"
STATE = """SELECT (FROM totals), (SELECT count(*) FROM facts), (SELECT count(DISTINCT id) FROM facts),
                  (SELECT count(*) FROM history), (SELECT count(*) FROM history WHERE dbt_valid_to IS NULL),
                  (SELECT count(*) FROM duckdb_tables() WHERE table_name = 'report')"""


class DbtTest(unittest.TestCase):
    def start(self):
        self.server = self.enterContext(Server())
        self.project = self.server.folder / "project"
        for name, text in PROJECT.items():
            (self.project / name).parent.mkdir(parents=True, exist_ok=True)
            (self.project / name).write_text(text)
        self.main = self.server.attach("lake", *format_1_0())  # dbt has DuckDB 1.5
        self.main.sql("""CREATE SCHEMA raw; CREATE TABLE raw.events (id INT);
                         CREATE TABLE raw.orders AS SELECT range AS id, 10 AS amount FROM range(100);
                         CREATE TABLE raw.customers AS SELECT range AS id, 'new' AS tier FROM range(50)""")
        self.dbt("lake", "build")
        self.server.varve("branch", "create", "pr")

    def dbt(self, database, *arguments, may_fail=False):
        target = {"type": "duckdb", "path": ":memory:", "database": "lake", "threads": 1,
                  "settings": {"autoinstall_known_extensions": False},
                  "attach": [{"path": f"ducklake:postgres:{self.server.conninfo(database)}", "alias": "lake"}]}
        (self.project / "profiles.yml").write_text(json.dumps({"shop": {"target": "t", "outputs": {"t": target}}}))
        done = subprocess.run([DBT, *arguments], cwd=self.project, capture_output=True, text=True)
        self.assertTrue(may_fail or done.returncode == 0, done.stdout + done.stderr)
        # With several threads, DuckDB 1.5 sometimes sends a garbage id as the schema of a model. That is the only
        # statement of dbt that the server may refuse. How often a build fails depends on the machine's load.
        self.assertNotRegex(done.stdout, r"ERROR:  (?!.*guard rule outside-parent)")
        return done.returncode == 0

    def write_events(self, is_done, written):
        writer = self.server.attach()
        while not is_done.wait(0.1):
            writer.sql("INSERT INTO raw.events VALUES (1)")
            written.append(1)

    @in_namespace
    def test_a_project_is_built_on_a_branch_merged_and_unmerged(self):
        self.start()
        before, is_done, written = self.main.sql(STATE), threading.Event(), []
        self.assertEqual(before, [(100, 100, 100, 50, 50, 0)])
        writer = threading.Thread(target=self.write_events, args=(is_done, written))
        writer.start()
        try:
            self.server.attach("lake@pr").sql("""INSERT INTO raw.orders SELECT range, 20 FROM range(100, 150);
                                                 UPDATE raw.customers SET tier = 'gold' WHERE id < 20""")
            self.dbt("lake", "run", "--select=staged")
            (self.project / "models" / "report.sql").write_text(REPORT)
            self.dbt("lake@pr", "build")
            self.server.varve("merge", "pr", "--strict")
            self.assertEqual(self.main.sql(STATE), [(150, 150, 150, 70, 50, 1)])
            self.assertEqual(self.main.sql("FROM main_marts.report"), [(2000,)])
            self.server.varve("unmerge", "pr")
        finally:
            is_done.set()
            writer.join()
        self.assertEqual(self.main.sql(STATE), before)
        self.assertEqual(self.main.sql("SELECT (SELECT count(*) FROM staged), count(*) FROM raw.events"),
                         [(100, len(written))])
        self.dbt("lake", "build")
        self.server.varve("verify", "--read-files")

    @in_namespace
    def test_a_strict_merge_refuses_an_incremental_model_that_both_sides_have_loaded(self):
        self.start()
        self.main.sql("INSERT INTO raw.orders SELECT range, 20 FROM range(100, 150)")
        self.server.varve("branch", "update", "pr")
        (self.project / "models" / "facts.sql").write_text(PROJECT["models/facts.sql"].replace("- 19", "+ 1"))
        for database in "lake", "lake@pr":
            self.dbt(database, "run", "--select=staged facts")
        with self.assertRaisesRegex(CommandError, "table main.facts: .*--strict=false.* Nothing"):
            self.server.varve("merge", "pr", "--strict")

    @in_namespace
    def test_builds_with_four_threads_put_no_model_into_another_schema(self):
        self.start()
        models = [(f"main_s{i % 3}", f"m{i}") for i in range(8)]
        for i in range(len(models)):
            config = f"materialized='{'view' if i % 4 == 0 else 'table'}', schema='s{i % 3}'"
            (self.project / "models" / f"m{i}.sql").write_text(f"{{{{ config({config}) }}}} FROM range({i * 5})")
        succeeded = 0
        for _ in range(20):
            succeeded += self.dbt("lake", "build", "--threads=4", may_fail=True)  # see examples/README.md
            found = self.main.sql("""SELECT DISTINCT table_schema, table_name[:2] FROM information_schema.tables
                                     WHERE table_catalog = 'lake' AND table_name LIKE 'm%'""")
            self.assertLessEqual(set(found), set(models))
        print(f"{succeeded} of 20 builds succeeded")
        self.assertGreaterEqual(succeeded, 10)
        self.assertCountEqual(found, models)
        self.server.varve("verify")
