"""Through a served directory, a Unix user gets the rights that owning it gives. Needs root, to act as other users."""

import os
import shutil
import sys
import unittest

from fixture import VARVE, LakeTest, varve

OWNER, OTHER = 60001, 60002


class UnixUsersTest(LakeTest):
    def test_only_the_owner_of_a_lake_changes_it(self):
        os.umask(0o022)
        self.folder.chmod(0o755)
        program = shutil.copy(VARVE, self.folder)
        own, foreign = self.lake("lakes/own"), self.lake("lakes/foreign")
        os.chown(own, OWNER, OWNER)
        self.serve(f"--lakes={own.parent}")

        def run(user, catalog, *words):
            return varve(*words, f"--catalog={catalog}", program=program, user=user, group=user, extra_groups=[])

        self.assertEqual(run(OWNER, own, "pin", "p").stderr, "placed pin 'p' on snapshot 93\n")
        self.assertIn("you do not own", run(OTHER, own, "unpin", "p").stderr)
        self.assertIn("you do not own", run(OWNER, foreign, "pin", "p").stderr)
        self.assertIn("you do not own", run(OWNER, own.parent / ".users", "user", "add", "ana").stderr)
        self.assertIn("admin of all lakes", run(OWNER, own, "sql", "-c", "CREATE USER ana PASSWORD 'x'").stderr)
        self.assertNotEqual(run(OTHER, own, "sql", "-c", "CALL varve.unpin('p')").returncode, 0)
        self.assertEqual(run(OTHER, own, "sql", "-c", "SELECT name FROM varve.pins", "--format=csv").stdout,
                         "name\np\n")


if __name__ == "__main__":
    if os.geteuid() != 0:
        print("skipped: needs root")
        sys.exit(77)
    unittest.main()
