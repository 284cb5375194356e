"""Wrong clocks, foreign 404s, URL schemes, and the headers that buckets demand. Every endpoint is the mock."""
import base64
import calendar
import email.utils
import hashlib
import subprocess
import time

from tests.objects.mock_cloud import URL, VARVE, CloudTest, error, secret_of
from tests.objects.s3_service_test import TABLE_WITH_FILE

AZURE_URL = "az://bucket/lake"
ENCRYPTION = "x-amz-server-side-encryption"


class StoreTest(CloudTest):
    def setUp(self):
        super().setUp()
        self.env.update(AWS_ACCESS_KEY_ID="KEY", AWS_SECRET_ACCESS_KEY=secret_of("KEY"),
                        AWS_EC2_METADATA_DISABLED="true", AZURE_STORAGE_ACCOUNT="account", AZURE_STORAGE_KEY="a2V5",
                        AZURE_STORAGE_SERVICE_ENDPOINT=self.cloud.endpoint)

    def init(self, url=URL, succeeds=True):
        return self.varve("init", f"--catalog={url}", "--data-path=/nowhere/data/", succeeds=succeeds)

    def make_lake_with_a_file(self, data_path):
        """The file is main/t/0.parquet, and is in the catalog only."""
        self.varve("init", "--catalog=lake", f"--data-path={data_path}")
        self.varve("sql", "--catalog=lake", "-c", f"BEGIN; {TABLE_WITH_FILE}; COMMIT")

    def azure(self, request):
        """Enough of Blob Storage for a lake of small files. It does not check signatures."""
        objects = self.cloud.objects
        if request.query.get("comp") == "list":
            blobs = "".join(f"<Blob><Name>{name}</Name></Blob>" for name in objects
                            if name.startswith(request.query["prefix"]))
            return 200, f"<EnumerationResults><Blobs>{blobs}</Blobs></EnumerationResults>", {}
        if request.method != "PUT":
            return self.cloud.bucket(request) if request.name in objects else error(404, "BlobNotFound")
        md5 = base64.b64encode(hashlib.md5(request.body).digest()).decode()
        if request.headers["Content-MD5"] not in (None, md5):
            return error(400, "Md5Mismatch")
        if request.headers["If-None-Match"] and request.name in objects:
            return error(409, "BlobAlreadyExists")
        objects[request.name] = request.body
        return 201, "", {}


class ClockTest(StoreTest):
    def is_skewed(self, request):
        if "x-ms-date" in request.headers:
            signed = email.utils.parsedate_to_datetime(request.headers["x-ms-date"]).timestamp()
        else:
            signed = calendar.timegm(time.strptime(request.headers["x-amz-date"], "%Y%m%dT%H%M%SZ"))
        return abs(time.time() + self.cloud.clock_offset - signed) > 900

    def test_a_server_follows_the_clock_of_s3_in_both_directions(self):
        self.cloud.intercept = lambda r: self.is_skewed(r) and error(403, "RequestTimeTooSkewed")
        sql = self.serve()
        sql("CREATE TABLE t (x int)")
        for offset in 1200, -86400, 0:
            self.cloud.clock_offset = offset
            sql(f"INSERT INTO t VALUES ({offset})")
            *_, entry = (r for r in list(self.cloud.requests) if r.method == "PUT" and "/log/" in r.path)
            self.assertFalse(self.is_skewed(entry))
        self.assertEqual(self.serve("--follow", name="follower")("SELECT count(*) FROM t"), [(3,)])
        self.assertIn("clock differs from this machine's", self.log())

    def test_a_role_is_assumed_with_the_clock_of_sts(self):
        del self.env["AWS_ACCESS_KEY_ID"]
        self.write(".aws/config", "[default]\nrole_arn = arn:a\nsource_profile = default\n"
                                  f"aws_access_key_id = KEY\naws_secret_access_key = {secret_of('KEY')}\n")
        self.cloud.clock_offset = 1200
        self.cloud.intercept = lambda r: self.is_skewed(r) and error(403, "SignatureDoesNotMatch")
        self.init()
        self.assertRegex(self.cloud.keys_used()[0], "^TEMP-sts")

    def test_azure(self):
        self.cloud.clock_offset = -1200
        self.cloud.intercept = lambda r: error(403, "AuthenticationFailed") if self.is_skewed(r) else self.azure(r)
        self.init(AZURE_URL)
        self.assertIn("main", self.varve("ls", "schemas", f"--catalog={AZURE_URL}"))

    def test_another_refusal_is_still_reported(self):
        self.cloud.clock_offset = 1200
        self.cloud.intercept = lambda r: error(403, "AccessDenied")
        self.assertIn("AccessDenied", self.init(succeeds=False))


class DataPathTest(StoreTest):
    def verify(self, succeeds=True):
        return self.varve("verify", "--files", "--catalog=lake", succeeds=succeeds)

    def test_only_no_such_key_means_that_a_file_is_missing(self):
        self.make_lake_with_a_file("s3://bucket/data/")
        self.assertIn("1 error", self.verify(succeeds=False))
        for answer, cause in ((404, "<html>No route</html>", {}), "any proxy"), (error(404, "NoSuchBucket"), "Bucket"):
            self.cloud.intercept = lambda r: answer
            said = self.verify(succeeds=False)
            self.assertIn(cause, said)
            self.assertNotIn("1 error", said)

    def test_a_missing_bucket_has_the_exit_code_for_not_found(self):
        self.cloud.intercept = lambda r: error(404, "NoSuchBucket")
        for words in (["log", f"--catalog={URL}"], ["init", f"--catalog={URL}", "--data-path=/nowhere/data/"],
                      ["serve", "--catalog=lake", f"--store={URL}", "--listen=127.0.0.1:0"]):
            done = subprocess.run([VARVE, *words], env=self.env, cwd=self.home, capture_output=True, text=True)
            self.assertEqual(done.returncode, 4, done)

    def test_a_listing_decides_about_a_404_without_a_code(self):
        self.make_lake_with_a_file("s3://bucket/data/")
        self.cloud.intercept = lambda r: "list-type" not in r.query and (404, "", {})
        self.assertIn("1 error", self.verify(succeeds=False))
        self.cloud.objects["data/main/t/0.parquet"] = b"PAR1"
        self.assertIn("any proxy", self.verify(succeeds=False))

    def test_every_scheme_of_duckdb(self):
        self.make_lake_with_a_file("/nowhere/data/")
        for scheme in "s3a", "s3n", "r2":
            self.varve("relocate", f"{scheme}://bucket/{scheme}/", "--skip-check", "--catalog=lake")
            self.assertIn("1 error", self.verify(succeeds=False))
            self.cloud.objects[f"{scheme}/main/t/0.parquet"] = b"PAR1"
            self.verify()

    def test_r2_needs_an_endpoint_and_may_have_its_own_key(self):
        self.make_lake_with_a_file("r2://bucket/data/")
        self.cloud.objects["data/main/t/0.parquet"] = b"PAR1"
        self.env.update(R2_ENDPOINT_URL=self.cloud.endpoint, R2_ACCESS_KEY_ID="R2",
                        R2_SECRET_ACCESS_KEY=secret_of("R2"))
        self.serve()
        self.varve("verify", "--files", f"--server=127.0.0.1:{self.port}")
        self.assertEqual({(r.key, r.scope[1]) for r in self.cloud.asked("/bucket/data/")}, {("R2", "auto")})
        # Without credentials, no request can be sent even if the endpoint should not be missed.
        del self.env["R2_ENDPOINT_URL"], self.env["AWS_ENDPOINT_URL"], self.env["AWS_ACCESS_KEY_ID"]
        self.assertIn("no endpoint for Cloudflare R2", self.init("r2://bucket/other", succeeds=False))


class HeaderTest(StoreTest):
    def test_a_bucket_that_demands_a_kms_key(self):
        def demand(request):
            given = request.headers[ENCRYPTION], request.headers[ENCRYPTION + "-aws-kms-key-id"]
            if request.method != "PUT":
                return any(given) and error(400, "InvalidArgument")
            return (given != ("aws:kms", "alias/a") or ENCRYPTION not in request.signed[4]) and denied
        denied = error(403, "AccessDenied")
        self.cloud.intercept = demand
        self.assertIn("AWS_SERVER_SIDE_ENCRYPTION", self.init(succeeds=False))
        self.env["AWS_SSE_KMS_KEY_ID"] = "alias/a"
        self.init()
        self.assertIn("main", self.varve("ls", "schemas", f"--catalog={URL}"))

    def test_a_bucket_whose_requester_pays(self):
        self.cloud.intercept = lambda r: r.headers["x-amz-request-payer"] != "requester" and error(403, "AccessDenied")
        self.assertIn("AWS_REQUEST_PAYER", self.init(succeeds=False))
        self.env["AWS_REQUEST_PAYER"] = "requester"
        self.init()

    def test_wrong_settings_are_refused_before_any_request(self):
        usual = self.env
        for wrong in ({"AWS_SERVER_SIDE_ENCRYPTION": "sse-c"}, {"AWS_REQUEST_PAYER": "me"},
                      {"AWS_SSE_KMS_KEY_ID": "k", "AWS_SERVER_SIDE_ENCRYPTION": "AES256"},
                      {"AWS_SSE_KMS_KEY_ID": "k\r\nHost: b"}):
            self.env = usual | wrong
            self.assertIn(next(iter(wrong)), self.init(succeeds=False))
        self.env = usual
        self.write(".aws/config", "[default]\ns3 =\n  use_dualstack_endpoint = maybe\n")
        self.assertIn("s3.use_dualstack_endpoint is 'maybe'", self.init(succeeds=False))
        self.assertEqual(self.cloud.requests, [])

    def test_an_upload_to_azure_that_arrives_damaged_is_repeated(self):
        damaged = set()

        def damage_once(request):
            if request.method == "PUT" and request.name not in damaged:
                damaged.add(request.name)
                request.body = b"?" + request.body[1:]
            return self.azure(request)
        self.cloud.intercept = damage_once
        self.init(AZURE_URL)
        self.assertIn("main", self.varve("ls", "schemas", f"--catalog={AZURE_URL}"))
        self.assertEqual([name for name, body in self.cloud.objects.items() if body.startswith(b"?")], [])
