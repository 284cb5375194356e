"""Varve against a bucket that fails, redirects and throttles as S3, R2 and Cloud Storage are documented to."""
import pathlib
import time

import psycopg2

from tests.objects.mock_cloud import URL, CloudTest, error, secret_of

TABLE_WITH_FILE = """
INSERT INTO ducklake_snapshot VALUES (1, now(), 1, 2, 1);
INSERT INTO ducklake_snapshot_changes VALUES (1, 'created_table:"main"."t",inserted_into_table:1', NULL, NULL, NULL);
INSERT INTO ducklake_table VALUES (1, '00000000-0000-0000-0000-000000000001', 1, NULL, 0, 't', 't/', true);
INSERT INTO ducklake_column (column_id, begin_snapshot, table_id, column_order, column_name, column_type, nulls_allowed)
    VALUES (1, 1, 1, 1, 'i', 'int32', true);
INSERT INTO ducklake_schema_versions VALUES (1, 1, 1);
INSERT INTO ducklake_data_file (data_file_id, table_id, begin_snapshot, path, path_is_relative, file_format,
    record_count, file_size_bytes, row_id_start) VALUES (0, 1, 1, '0.parquet', true, 'parquet', 1, 4, 0);
INSERT INTO ducklake_table_stats VALUES (1, 1, 1, 4)"""


class ServiceTest(CloudTest):
    def setUp(self):
        super().setUp()
        self.env.update(AWS_ACCESS_KEY_ID="KEY", AWS_SECRET_ACCESS_KEY=secret_of("KEY"),
                        AWS_EC2_METADATA_DISABLED="true")

    def init(self, url=URL, succeeds=True):
        return self.varve("init", f"--catalog={url}", "--data-path=/nowhere/data/", succeeds=succeeds)

    def test_transient_answers_to_any_write_are_repeated(self):
        kinds = [error(400, "RequestTimeout"), error(429, "TooManyRequests"), error(200, "InternalError")]
        faults = {folder: list(kinds) for folder in ("probe", "base", "file", "log")}
        self.cloud.intercept = lambda r: r.method == "PUT" and (left := faults.get(r.name.split("/")[1])) and left.pop()
        sql = self.serve()
        sql("CREATE TABLE t (x int)")
        self.assertEqual(sum(faults.values(), []), [])
        faults["log"] = [error(409, "ConditionalRequestConflict"), error(503, "SlowDown"), *kinds]
        sql("INSERT INTO t VALUES (1)")
        self.assertEqual(faults["log"], [])
        self.assertEqual(self.serve("--follow", name="follower")("SELECT x FROM t"), [(1,)])

    def test_a_repeated_create_tells_its_own_entry_from_a_rivals(self):
        sql = self.serve()
        sql("CREATE TABLE t (x int)")

        def store_and_fail(change):
            def intercept(request):
                if request.method == "PUT" and "/log/" in request.name:
                    self.cloud.objects.setdefault(request.name, change(request.body))
                    return error(500, "InternalError")
            self.cloud.intercept = intercept
        store_and_fail(lambda entry: entry)
        sql("INSERT INTO t VALUES (1)")
        store_and_fail(lambda entry: entry[:-1] + bytes([entry[-1] ^ 1]))
        with self.assertRaises(psycopg2.errors.SerializationFailure):
            sql("INSERT INTO t VALUES (2)")

    def test_one_write_a_second_to_a_key_is_enough(self):
        written = {}

        def throttle(request):
            if request.method in ("PUT", "DELETE"):
                if time.monotonic() < written.get(request.name, 0) + 1:
                    return error(429, "TooManyRequests")
                written[request.name] = time.monotonic()
        self.cloud.intercept = throttle
        self.init()
        self.assertEqual([name for name in self.cloud.objects if "/probe/" in name], [])

    def test_a_throttled_probe_still_finds_an_ignored_condition(self):
        faults = [error(503, "SlowDown")]
        self.cloud.intercept = lambda r: r.method == "PUT" and r.name in self.cloud.objects and (
            faults.pop() if faults else (200, "", {}))
        self.assertIn("ignores If-None-Match", self.init(succeeds=False))

    def test_a_broken_listing_is_not_an_empty_one(self):
        self.init()
        bodies = ["<ListBucketResult><Name>buck", "", "<html>Sign in</html>",
                  "<Error><Code>InternalError</Code></Error>"]
        self.cloud.intercept = lambda r: "list-type" in r.query and bodies and (200, bodies.pop(), {})
        self.assertIn("main", self.varve("ls", "schemas", f"--catalog={URL}"))
        self.assertEqual(bodies, [])
        for page in ("<IsTruncated>true</IsTruncated>", "<NextContinuationToken>same</NextContinuationToken>"):
            self.cloud.intercept = lambda r: "list-type" in r.query and (
                200, f"<ListBucketResult>{page}</ListBucketResult>", {})
            self.assertIn("without a new continuation token",
                          self.varve("ls", "schemas", f"--catalog={URL}", succeeds=False))

    def test_the_region_is_taken_from_a_refusal(self):
        refusals = [error(301, "PermanentRedirect", {"x-amz-bucket-region": "eu-west-1"}),
                    (400, "<Error><Code>AuthorizationHeaderMalformed</Code><Region>eu-west-1</Region></Error>", {})]
        for refusal in refusals:
            self.cloud.intercept = lambda r: r.scope[1] != "eu-west-1" and refusal
            self.init(f"{URL}{refusal[0]}")
        self.cloud.intercept = lambda r: refusals[0]
        self.assertIn("the bucket is in eu-west-1", self.init(succeeds=False))

    def test_an_endpoint_may_have_a_path(self):
        self.env["AWS_ENDPOINT_URL"] += "/storage/s3/"
        self.init(URL + "/a&b +ü<")
        self.assertEqual(self.cloud.asked("/storage/s3/bucket"), self.cloud.requests)
        self.assertEqual({r.headers["Host"] for r in self.cloud.requests}, {f"127.0.0.1:{self.cloud.server_port}"})

    def test_the_bucket_may_be_in_the_host(self):
        port = self.cloud.server_port
        # Through the mock as a proxy, so that no name is looked up.
        self.env.update(AWS_ENDPOINT_URL=f"http://localhost:{port}", http_proxy=self.cloud.endpoint)
        self.init("s3://bucket--use1-az4--x-s3/express")
        self.write(".aws/config", "[default]\ns3 =\n  addressing_style = virtual\nregion = eu-north-1\n")
        self.init()
        self.assertEqual({(r.headers["Host"], *r.scope[1:3]) for r in self.cloud.requests},
                         {(f"bucket--use1-az4--x-s3.localhost:{port}", "us-east-1", "s3express"),
                          (f"bucket.localhost:{port}", "eu-north-1", "s3")})
        self.assertEqual({name.split("/")[0] for name in self.cloud.objects}, {"express", "lake"})

    def test_a_server_starts_again_on_a_directory_bucket(self):
        url = "s3://bucket--use1-az4--x-s3/express"
        self.env.update(AWS_S3_ADDRESSING_STYLE="path")
        self.serve(url=url)("CREATE TABLE t (x int); INSERT INTO t VALUES (1)")
        self.assertEqual(self.serve("--follow", url=url, name="second")("SELECT x FROM t"), [(1,)])

    def test_cloud_storage_gets_its_own_signature_and_precondition(self):
        self.assertIn("GS_ACCESS_KEY_ID", self.init("gs://bucket/lake", succeeds=False))
        self.env.update(GS_ACCESS_KEY_ID="GOOG1", GS_SECRET_ACCESS_KEY=secret_of("GOOG1"))
        sql = self.serve(url="gs://bucket/lake")
        sql("CREATE TABLE t (x int); INSERT INTO t VALUES (1)")
        self.assertEqual(self.serve("--follow", url="gs://bucket/lake", name="follower")("SELECT x FROM t"), [(1,)])
        self.assertEqual({(r.signed[1], r.key, *r.scope[1:]) for r in self.cloud.requests},
                         {("GOOG4", "GOOG1", "auto", "storage", "goog4_request")})
        self.assertEqual([h for r in self.cloud.requests for h in r.headers if h.lower().startswith("x-amz-")], [])

    def test_a_merge_looks_for_the_files_of_its_branch_in_the_bucket(self):
        self.varve("init", "--catalog=lake", "--data-path=s3://bucket/data/")
        self.varve("branch", "create", "load", "--catalog=lake")
        self.serve()
        connection = psycopg2.connect(host="127.0.0.1", port=self.port, user="postgres", dbname="lake@load")
        self.addCleanup(connection.close)
        with connection:
            # The statements have constant ids, so the branch must leave its own range.
            connection.cursor().execute("SET LOCAL varve.guard = off; UPDATE ducklake_snapshot SET schema_version = 0,"
                                        "next_catalog_id = 1, next_file_id = 0")
        with connection:
            connection.cursor().execute(TABLE_WITH_FILE)
        for words in ["merge", "load", "--dry-run"], ["merge", "load"]:
            self.assertIn("s3://bucket/data/main/t/0.parquet is not in storage",
                          self.varve(*words, "--catalog=lake", succeeds=False))
        self.cloud.objects["data/main/t/0.parquet"] = b"PAR1"
        self.varve("merge", "load", "--catalog=lake")

    def test_a_served_command_looks_for_data_files_in_cloud_storage(self):
        self.env.update(GS_ACCESS_KEY_ID="GOOG1", GS_SECRET_ACCESS_KEY=secret_of("GOOG1"))
        sample = pathlib.Path(__file__).parents[2] / "golden/data/ducklake-small"
        self.varve("import", "--heal", f"--from=csv:{sample}", "--catalog=lake")
        self.varve("relocate", "gcs://bucket/data/", "--skip-check", "--catalog=lake")
        self.serve()
        verify = ["verify", "--files", f"--server=127.0.0.1:{self.port}"]
        self.assertIn("gcs://bucket/data/", self.varve(*verify, succeeds=False))
        self.cloud.objects.update({r.name: b"PAR1" for r in self.cloud.asked("/bucket/data/")})
        self.varve(*verify)
