"""A server whose directory is taken away leaves alone the catalog that comes in its place."""

import shutil
import unittest

from harness import CommandError, Server, eventually, varve


class ReplacedDirectoryTest(unittest.TestCase):
    def test_the_old_server_acknowledges_and_changes_nothing(self):
        for is_removed in True, False:
            server = self.enterContext(Server("--maintain"))
            duck, catalog, moved = server.attach(), server.catalog(), server.folder / "moved"
            duck.sql("CREATE TABLE t AS FROM range(100)")
            server.varve("compact")
            server.varve("checkpoint", "create", server.folder / "saved")
            duck.sql("INSERT INTO t FROM range(50)")
            catalog.rename(moved)
            if is_removed:
                shutil.rmtree(moved)
            varve("checkpoint", "restore", server.folder / "saved", f"--to={catalog}")

            def contents():
                return {path: path.read_bytes() for path in catalog.rglob("*") if path.is_file()}

            before = contents()
            self.assertRaisesRegex(CommandError, "or replaced", duck.sql, "INSERT INTO t VALUES (1)")
            for command in ["flush"], ["ls", "tables"], ["branch", "create", "b"]:
                self.assertRaisesRegex(CommandError, "or replaced", varve, *command,
                                       f"--server=127.0.0.1:{server.port}")
            eventually(lambda: "remedy" in server.log())
            server.stop()
            self.assertEqual({path for path, _ in contents().items() ^ before.items()}, set())
            self.assertIn("main.t: 100 rows", varve("golden", f"--catalog={catalog}"))
            if not is_removed:
                self.assertIn("main.t: 150 rows", varve("golden", f"--catalog={moved}"))

    def test_its_clients_delete_no_file_of_the_new_catalog(self):
        server = self.enterContext(Server())
        duck, catalog, copy = server.attach(), server.catalog(), server.folder / "copy"
        duck.sql("CREATE TABLE t AS FROM range(100)")
        shutil.copytree(catalog, copy)
        duck.sql("DROP TABLE t; CALL ducklake_expire_snapshots(current_catalog(), older_than => now())")
        catalog.rename(server.folder / "moved")
        copy.rename(catalog)
        [old] = server.data_path().rglob("*.parquet")
        new = shutil.copy(old, old.with_name("ducklake-new.parquet"))
        duck.sql("CALL ducklake_cleanup_old_files(current_catalog(), cleanup_all => true)")
        self.assertRaisesRegex(CommandError, "or replaced", duck.sql,
                               "CALL ducklake_delete_orphaned_files(current_catalog(), cleanup_all => true)")
        self.assertCountEqual(server.data_path().rglob("*.parquet"), [old, new])


if __name__ == "__main__":
    unittest.main()
