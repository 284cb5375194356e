"""Folds, cuts and merges work on encrypted files, and on those that a clone has inherited."""

import unittest

import maintenance_test
import psycopg2
import row_merge_test
from fixture import varve
from parquet_client import EncryptingClient, ParquetClient


class Encrypted:
    client_class = EncryptingClient

    def start(self, contents=None):
        super().start(contents)
        self.client.query("UPDATE ducklake_metadata SET value = 'true' WHERE key = 'encrypted' AND value <> 'true'")


class EncryptedUndoTest(Encrypted, maintenance_test.UndoTest):
    pass


class EncryptedBucketTest(Encrypted, maintenance_test.BucketTest):
    pass


class EncryptedMergeTest(Encrypted, row_merge_test.MergeByRowsTest):
    pass


class EncryptedFoldTest(Encrypted, maintenance_test.MaintenanceTest):
    def test_a_file_with_a_changed_bit_is_left_alone(self):
        self.insert_files(3)
        file = min(self.client.folder.iterdir())
        contents = bytearray(file.read_bytes())
        contents[25] ^= 1
        file.write_bytes(contents)
        self.apply()
        self.assertEqual(self.live_files(), 2)
        self.assertIn("its encryption key is wrong, or it is corrupt", self.skipped())

    def test_each_output_has_its_own_key(self):
        self.insert_files(2)
        self.do("delete", [1])
        self.do("delete", [2])
        self.apply()
        self.assertEqual(self.client.query("SELECT count(*), count(DISTINCT encryption_key) FROM ("
                                           "SELECT encryption_key FROM ducklake_data_file UNION ALL "
                                           "SELECT encryption_key FROM ducklake_delete_file) keys"), [(3, 3)])
        self.assert_whole()


class InheritedFilesTest(maintenance_test.MaintenanceTest):
    """The clone has one inherited file, of two snapshots."""

    def setUp(self):
        super().setUp()
        self.first = self.do("insert", 20)
        self.do("insert", 20)
        self.apply()
        self.inherited = set(self.client.folder.iterdir())
        self.clone = ParquetClient(self.server, self.folder / "own", lake="clone")
        self.clone.data_path.mkdir()
        self.must("clone", f"{self.folder}/lakes/clone", f"--data-path={self.clone.data_path}/", self.flag)
        self.on_clone = self.server.flag + "/clone"

    def assert_origin_is_untouched(self):
        self.clone.clean_up()
        self.assertEqual(set(self.client.folder.iterdir()), self.inherited)
        self.must("verify", "--files", self.on_clone)

    def test_a_restore_cuts_an_inherited_file(self):
        self.must("restore", "t", f"--to={self.first}", self.on_clone)
        self.assertEqual(self.clone.read(), list(range(20)))
        self.assertEqual(self.clone.read(self.first + 1), list(range(40)))
        self.assert_origin_is_untouched()

    def test_deletes_from_an_inherited_file_combine(self):
        self.must("branch", "create", "b", self.on_clone)
        self.clone.on(lake="clone@b").delete(range(15))
        self.clone.delete([39])
        self.must("merge", "b", self.on_clone)
        self.assertEqual(self.clone.read(), list(range(15, 39)))
        self.assert_origin_is_untouched()

    def test_a_folder_that_is_not_listed_is_not_read(self):
        self.clone.query(f"UPDATE ducklake_metadata SET value = '{self.folder}/dat' WHERE key = 'varve_readable_paths'")
        self.assertIn("varve_readable_paths", varve("restore", "t", f"--to={self.first}", self.on_clone).stderr)
        self.assertEqual(self.clone.read(), list(range(40)))

    def test_a_writer_cannot_list_a_folder(self):
        self.must("user", "add", "ann", "--role=writer", f"--lakes={self.folder}/lakes")
        for statement in ("UPDATE ducklake_metadata SET value = '/' WHERE key = 'varve_readable_paths'",
                          "INSERT INTO ducklake_metadata VALUES ('varve_readable_paths', '/', NULL, NULL)"):
            with self.assertRaises(psycopg2.errors.InsufficientPrivilege):
                self.clone.on(user="ann").query(statement)

    def test_a_branch_reads_the_folders_that_main_lists(self):
        list_folders = "UPDATE ducklake_metadata SET value = '{}' WHERE key = 'varve_readable_paths'".format
        (folders,), = self.clone.query("SELECT value FROM ducklake_metadata WHERE key = 'varve_readable_paths'")
        self.clone.query(list_folders(f"{self.folder}/other/"))
        self.must("branch", "create", "b", self.on_clone)
        self.clone.query(list_folders(folders))
        self.must("restore", "t", f"--to={self.first}", "--ref=b", self.on_clone)
        self.must("merge", "b", self.on_clone)
        self.assertEqual(self.clone.read(), list(range(20)))


if __name__ == "__main__":
    unittest.main()
