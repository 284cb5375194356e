"""What `relocate` makes of its target. Every endpoint is the mock."""
from tests.objects.mock_cloud import error
from tests.objects.store_settings_test import StoreTest

FILE = "main/t/0.parquet"


class RelocateTest(StoreTest):
    def relocate(self, *words, succeeds=True):
        return self.varve("relocate", *words, "--catalog=lake", succeeds=succeeds)

    def data_path(self):
        return self.varve("sql", "--catalog=lake", "--format=csv", "-c",
                          "SELECT value FROM ducklake_metadata WHERE key = 'data_path'").split()[1]

    def test_a_bucket_that_does_not_exist_is_refused_even_without_files(self):
        self.varve("init", "--catalog=lake", "--data-path=/nowhere/old/")
        for target, code in ("s3://bucket/new/", "NoSuchBucket"), ("az://bucket/new/", "ContainerNotFound"):
            self.cloud.intercept = lambda r: error(404, code)
            for flags in [], ["--dry-run"]:
                self.assertIn(code, self.relocate(target, *flags, succeeds=False))
        self.assertEqual(self.data_path(), "/nowhere/old/")
        self.cloud.requests.clear()
        self.relocate("s3://bucket/new/", "--skip-check")
        self.assertEqual((self.data_path(), self.cloud.requests), ("s3://bucket/new/", []))

    def test_files_must_be_copied_first(self):
        self.make_lake_with_a_file("s3://bucket/old/")
        self.cloud.objects[f"old/{FILE}"] = b"PAR1"
        for target in "s3://bucket/new/", f"{self.home}/new/":
            self.assertIn(f"{FILE}; copy the files first", self.relocate(target, succeeds=False))
        self.cloud.objects[f"new/{FILE}"] = b"PA"
        self.assertIn("truncated", self.relocate("s3://bucket/new/", succeeds=False))
        self.cloud.objects[f"new/{FILE}"] = b"PAR1"
        self.assertNotIn("sampled", self.relocate("s3://bucket/new/"))
        self.assertEqual(self.data_path(), "s3://bucket/new/")

    def test_the_newest_of_many_files_is_looked_for(self):
        self.make_lake_with_a_file("s3://bucket/old/")
        self.varve("sql", "--catalog=lake", "-c", """
            BEGIN; INSERT INTO ducklake_snapshot VALUES (2, now(), 1, 2, 1000);
            INSERT INTO ducklake_snapshot_changes VALUES (2, 'inserted_into_table:1', NULL, NULL, NULL);
            INSERT INTO ducklake_data_file (data_file_id, table_id, begin_snapshot, path, path_is_relative,
                file_format, record_count, file_size_bytes, row_id_start)
              SELECT i, 1, 2, i || '.parquet', true, 'parquet', 1, 4, i FROM generate_series(1, 999) AS i;
            UPDATE ducklake_table_stats SET record_count = 1000, next_row_id = 1000, file_size_bytes = 4000; COMMIT""")
        self.cloud.objects = {f"new/main/t/{i}.parquet": b"PAR1" for i in range(999)}
        self.cloud.objects["old/main/t/999.parquet"] = b"PAR1"
        self.assertIn("999.parquet; copy the files first", self.relocate("s3://bucket/new/", succeeds=False))
        self.assertIn(len(self.cloud.asked("/bucket/new/")), range(32, 65))

    def test_a_target_that_this_machine_cannot_see_needs_skip_check(self):
        self.make_lake_with_a_file(f"{self.home}/old/")
        self.cloud.intercept = lambda r: error(403, "AccessDenied")
        for target in f"{self.home}/new/", "s3://bucket/new/", "gs://bucket/new/", "hf://new/", "new/":
            self.assertIn("pass --skip-check", self.relocate(target, succeeds=False))
            self.relocate(target, "--skip-check")
            self.assertEqual(self.data_path(), target)
