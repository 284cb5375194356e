"""Every operation on every route gives what the command gives without a server, to those who have its role."""

import json
import re
import shutil
import unittest

import psycopg2

from fixture import PASSWORD, ROOT, LakeTest, varve

ROLES = ["reader", "writer", "maintainer", "admin"]
# Users besides those who have a role on all lakes.
GRANTS = {f"{place}_{role}": f"{role} ON DATABASE {lake}"
          for place, lake in [("own", "lake"), ("other", "rival")] for role in ROLES}
GRANTS["one_schema"] = "ALL ON ALL TABLES IN SCHEMA sales"

# Role, command, operation, arguments. Each step succeeds after those before it.
LAKE_STEPS = [
    ("writer", "undrop gone.t --dry-run", "undrop", {"name": "gone.t", "dry_run": True}),
    ("writer", "undrop gone.t", "undrop", {"name": "gone.t"}),
    ("writer", "retract 94", "retract", {"commit": 94}),
    ("writer", "heal", "heal", {}),
    ("writer", "restore sales.customers --to=90 --metadata-only", "restore",
     {"name": "sales.customers", "to_snapshot": 90, "metadata_only": True}),
    ("writer", "restore --schema=sales --to=93 --metadata-only", "restore_schema",
     {"name": "sales", "to_snapshot": 93, "metadata_only": True}),
    ("writer", "restore --all --to=96 --metadata-only", "restore_all",
     {"to_snapshot": 96, "metadata_only": True}),
    ("writer", "relocate /moved/ --skip-check", "relocate", {"data_path": "/moved/", "skip_check": True}),
    ("writer", "branch create load --for=1h", "branch_create", {"name": "load", "lifetime": "1h"}),
    ("writer", "restore sales.customers --to=92 --ref=load --metadata-only", "restore",
     {"name": "sales.customers", "to_snapshot": 92, "ref": "load", "metadata_only": True}),
    ("reader", "branch diff load", "branch_diff", {"name": "load"}),
    ("writer", "merge load --ff-only", "merge", {"name": "load", "ff_only": True}),
    ("writer", "branch create ci/1", "branch_create", {"name": "ci/1"}),
    ("writer", "unmerge load", "unmerge", {"name": "load"}),
    ("writer", "branch update ci/1", "branch_update", {"name": "ci/1"}),
    ("writer", "branch extend ci/1 --forever", "branch_extend", {"name": "ci/1", "forever": True}),
    ("writer", "branch drop ci/1", "branch_drop", {"name": "ci/1"}),
    ("reader", "branch list", "branch_list", {}),
    ("maintainer", "tag create q3 --at=60", "tag_create", {"name": "q3", "snapshot": 60}),
    ("maintainer", "tag extend q3 --forever", "tag_extend", {"name": "q3", "forever": True}),
    ("maintainer", "tag drop q3", "tag_drop", {"name": "q3"}),
    ("reader", "tag list", "tag_list", {}),
    ("maintainer", "pin it's --at=60 --note=why", "pin", {"name": "it's", "snapshot": 60, "note": "why"}),
    ("maintainer", "pin job --at=70 --for=1h", "pin", {"name": "job", "snapshot": 70, "lease": "1h"}),
    ("maintainer", "pin job --for=2h", "pin", {"name": "job", "lease": "2h"}),
    ("maintainer", "unpin job", "unpin", {"name": "job"}),
    ("reader", "expire 40 41 --dry-run", "expire", {"snapshots": [40, 41], "dry_run": True}),
    ("maintainer", "expire 40 41", "expire", {"snapshots": [40, 41]}),
    ("reader", "gc plan --keep-last=10", "gc_plan", {"keep_last": 10}),
    ("maintainer", "gc apply --keep-last=10", "gc_apply", {"keep_last": 10}),
    ("reader", "excise plan", "excise_plan", {}),
    ("maintainer", "excise apply --now --compact", "excise_apply", {"now": True, "compact": True}),
    ("reader", "maintenance plan", "maintenance_plan", {}),
    ("maintainer", "maintenance pause", "maintenance_pause", {}),
    ("maintainer", "maintenance apply main.last", "maintenance_apply", {"name": "main.last"}),
    ("maintainer", "maintenance resume", "maintenance_resume", {}),
    ("maintainer", "why 60", "why", {"subject": 60}),
    ("admin", "adopt", "adopt", {}),
    ("reader", "migrate --to=1.1 --dry-run", "migrate", {"to_version": "1.1", "dry_run": True}),
    ("maintainer", "migrate --to=1.1", "migrate", {"to_version": "1.1"}),
    ("maintainer", "flush --format=csv", "flush", {}),
    ("maintainer", "compact --full --format=csv", "compact", {"full": True}),
    ("maintainer", "repair data_file --format=csv", "repair", {"relations": ["data_file"]}),
]
USER_STEPS = [
    ("admin", "user add ana --role=reader", "user_add", {"name": "ana", "role": "reader", "password": PASSWORD}),
    ("admin", "user passwd ana", "user_passwd", {"name": "ana", "password": PASSWORD}),
    ("admin", "user grant ana --role=writer --lake=a", "user_grant", {"name": "ana", "role": "writer", "lake": "a"}),
    ("admin", "user list --format=csv", "user_list", {}),
    ("admin", "user drop ana", "user_drop", {"name": "ana"}),
]
MISTAKES = {"pin it's": 9, "unpin nothing": 4, "pin p --at=999": 4, "pin p --for=0s": 2, "expire 60": 11, "gc apply": 2,
            "undrop nothing": 4, "repair nothing": 4, "migrate --to=7": 2, "excise apply --step-rows=0": 2}


def comparable(command, done):
    """Without times, commit numbers and the lake's name, and without what background maintenance changes."""
    if command.split()[0] in ("flush", "compact", "repair") and done.returncode == 0:
        return 0, re.sub(r"\d+", "N", done.stdout)
    varying = r"(?m)\d{4}-\d\d-\d\d [\d:.+]+|dbname=\w+|/(?:moved|srv)/\S+parquet|\d+\.\d+(?= +NULL$)"
    return done.returncode, *(re.sub(varying, "VARIES", text) for text in (done.stdout, done.stderr))


def sql_call(operation, arguments):
    def literal(name, value):
        if name == "password":
            return "$1"
        if isinstance(value, list):
            return f"ARRAY[{', '.join(literal(name, element) for element in value)}]"
        return "'" + value.replace("'", "''") + "'" if isinstance(value, str) else json.dumps(value)

    listed = ", ".join(f"{name} => {literal(name, value)}" for name, value in arguments.items())
    query = f"SELECT * FROM varve.{operation}({listed})"
    return f"PREPARE p AS {query}; EXECUTE p('{PASSWORD}')" if "password" in arguments else query


class RoutesTest(LakeTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        for role in ROLES:
            cls.must("user", "add", role, f"--role={role}", f"--catalog={cls.sample}")
        cls.reference = shutil.copytree(cls.sample, cls.sample.with_name("reference"))
        cls.expected = {}
        for command in [step[1] for step in LAKE_STEPS + USER_STEPS] + list(MISTAKES):
            done = varve(*command.split(), f"--catalog={cls.reference}")
            assert done.returncode == MISTAKES.get(command, 0), done
            cls.expected[command] = comparable(command, done)

    def check_commands(self, flag, steps, **options):
        for command in [step[1] for step in steps] + list(MISTAKES):
            done = varve(*command.split(), flag, **options)
            self.assertEqual(comparable(command, done), self.expected[command], command)

    def check_roles(self, call):
        """`call` returns whether the step was allowed, and fails on other errors."""
        catalog = self.lake("lakes/lake")
        users = shutil.copytree(self.sample, catalog.with_name(".users"))
        server = self.serve(f"--lakes={catalog.parent}")
        for user, grant in GRANTS.items():
            self.assertEqual(server.sql(f"CREATE USER {user} PASSWORD '{PASSWORD}'; GRANT {grant} TO {user}"), [])
        for number, (role, *step) in enumerate(LAKE_STEPS + USER_STEPS):
            sufficient = ROLES[ROLES.index(role):]
            allowed = sufficient + [f"own_{name}" for name in sufficient if number < len(LAKE_STEPS)]
            entries = len(server.sql("SELECT actor FROM varve.audit"))
            for user in [*ROLES, *GRANTS]:
                if user not in allowed:
                    self.assertFalse(call(server, user, *step), (user, step))
            least = f"own_{role}" if f"own_{role}" in allowed else role  # a step can succeed only once
            self.assertTrue(call(server, least, *step), step)
            self.assertLessEqual(set(server.sql("SELECT actor FROM varve.audit")[entries:]), {(f"{least}@127.0.0.1",)})
        for user in [*ROLES[:-1], *GRANTS]:
            self.assertFalse(call(server, user, "promote", "promote", {}), user)
        changes = len(USER_STEPS) - 1  # all but the listing
        self.assertEqual(self.listed("audit", "actor", users)[:changes], ["admin@127.0.0.1"] * changes)
        for column in ("action", "object"):
            self.assertEqual(self.listed("audit", column, users)[:changes] + self.listed("audit", column, catalog),
                             self.listed("audit", column, self.reference))
        for listing in [("pins", "snapshot"), ("pins", "note")]:
            self.assertEqual(self.listed(*listing, catalog), self.listed(*listing, self.reference))

    def test_every_operation_is_tested_and_documented(self):
        _, answer = self.serve(f"--catalog={self.lake()}").api("lake/nothing", {})
        operations = set(answer["error"].split("operations: ")[1].split(", "))
        with_own_tests = {"promote", "wait_for", "iceberg_check", "erase"}
        self.assertEqual(operations, {step[2] for step in LAKE_STEPS + USER_STEPS} | with_own_tests)
        page = (ROOT / "docs/administration.md").read_text()
        self.assertEqual(operations, set(re.findall(r"^\| `(\w+)` \|", page, re.MULTILINE)))

    def test_catalog_flag(self):
        flag = f"--catalog={self.lake()}"
        self.serve(flag)
        self.check_commands(flag, LAKE_STEPS + USER_STEPS)

    def test_catalog_flag_of_a_metadata_schema_within_lakes(self):
        main, other = self.lake("lakes/a"), self.lake("lakes/a/schemas/1.other")
        self.serve(f"--lakes={main.parent}").sql("SELECT 1", lake="a")
        self.check_commands(f"--catalog={other}", LAKE_STEPS)
        self.assertEqual(self.listed("audit", "action", main), ["add user"] * len(ROLES))

    def test_server_flag_with_a_store_and_a_follower(self):
        store, admin = f"--store=file:{self.folder}/store", {"PGUSER": "admin", "PGPASSWORD": PASSWORD}
        writer = self.serve(f"--catalog={self.lake()}", store)
        copy = f"--catalog={self.folder}/copy"
        follower = self.serve(copy, store, "--follow")
        for role, command, operation, arguments in LAKE_STEPS + USER_STEPS:
            if role != "reader" and operation not in ("user_list", "why"):
                done = varve(*command.split(), copy)
                self.assertEqual(done.returncode, 11, done)
                self.assertIn("this server is a follower", done.stderr)
                self.assertEqual(follower.sql(sql_call(operation, arguments)), "25006")
                self.assertEqual(follower.api(f"lake/{operation}", arguments)[0], 409)
        self.check_commands(writer.flag, LAKE_STEPS + USER_STEPS, environment=admin)
        self.assertEqual(follower.api("lake/wait_for", {}, user="reader")[0], 200)
        self.assertEqual(follower.sql("CALL varve.wait_for(); SELECT name FROM varve.pins"), [("it's",)])
        self.assertEqual(follower.sql("CALL varve.promote()", user="maintainer"), "42501")
        self.assertEqual(follower.api("lake/promote", {}, user="maintainer")[0], 403)
        self.must("promote", follower.flag, environment=admin)
        self.must("unpin", "it's", copy)

    def test_roles_with_the_server_flag(self):
        def call(server, user, command, *_):
            done = varve(*command.split(), f"{server.flag}/lake",
                         environment={"PGUSER": user, "PGPASSWORD": PASSWORD})
            self.assertTrue(done.returncode == 0 or "permission denied" in done.stderr, done)
            return done.returncode == 0
        self.check_roles(call)

    def test_roles_in_sql(self):
        def call(server, user, _, operation, arguments):
            try:
                answer = server.sql(sql_call(operation, arguments), user=user)
            except psycopg2.OperationalError as error:
                self.assertIn("permission denied for database", str(error))
                return False
            self.assertTrue(isinstance(answer, list) or answer == "42501", (operation, answer))
            return answer != "42501"
        self.check_roles(call)

    def test_roles_over_http(self):
        def call(server, user, _, operation, arguments):
            status, answer = server.api(f"lake/{operation}", arguments, user=user)
            self.assertIn(status, (200, 403), answer)
            return status == 200
        self.check_roles(call)

    def test_user_statements_have_the_same_roles(self):
        server = self.serve(f"--catalog={self.lake()}")
        self.assertEqual(server.sql("GRANT admin ON DATABASE lake TO writer"), [])
        self.assertEqual(server.sql("DROP USER reader", user="writer"), "42501")
        self.assertEqual(server.sql("ALTER USER admin PASSWORD 'x'", user="reader"), "42501")
        self.assertEqual(server.sql("ALTER USER reader PASSWORD 'x'", user="reader"), [])
        self.assertEqual(server.sql("SELECT actor FROM varve.audit")[-1], ("reader@127.0.0.1",))
        with server.cursor(user="maintainer") as cursor:
            server.sql("GRANT writer TO maintainer")
            self.assertRaisesRegex(Exception, "needs the role maintainer", cursor.execute, "CALL varve.pin('p')")


if __name__ == "__main__":
    unittest.main()
