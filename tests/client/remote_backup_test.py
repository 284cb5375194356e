"""DuckDB's tables come back from a backup taken through --server, which also says who dropped one."""

import json
import shutil
import unittest

from harness import Server, varve


class RemoteBackupTest(unittest.TestCase):
    def test_a_leased_backup_outlives_cleanup_and_names_the_committers(self):
        server = self.enterContext(Server())
        server.set_role("admin")
        flag = f"--server={server.conninfo()}"
        duck = server.attach()
        duck.sql("CREATE TABLE t AS FROM range(1000) r(i); CREATE TABLE gone AS FROM range(500); DROP TABLE gone")
        varve("pin", "monday", "--for=7d", flag)
        varve("checkpoint", "create", server.folder / "backup", flag)
        varve("checkpoint", "verify", server.folder / "backup")
        duck.sql("DROP TABLE t; CALL ducklake_expire_snapshots('lake', older_than => now());"
                 "CALL ducklake_cleanup_old_files('lake', cleanup_all => true)")

        server.stop()
        shutil.rmtree(server.catalog())
        varve("checkpoint", "restore", server.folder / "backup", f"--to={server.catalog()}")
        server.start()
        log = [json.loads(line) for line in varve("log", "--format=json", flag).splitlines()]
        self.assertEqual([row["committer"] for row in log], ["client@127.0.0.1"] * 4)
        self.assertRegex(log[0]["changes"], "^dropped_table")
        varve("undrop", "gone", flag)
        self.assertEqual(server.attach().sql("SELECT (SELECT count(*) FROM t WHERE i % 2 = 0), "
                                             "(SELECT count(*) FROM gone WHERE range % 2 = 0)"), [(500, 250)])


if __name__ == "__main__":
    unittest.main()
