"""A bucket, STS, a container's credential endpoint and an instance's metadata service, all on one loopback port.

Signatures and checksums are verified as the services document them, independently of Varve's code.
"""
import base64
import collections
import datetime
import hashlib
import hmac
import http.server
import json
import os
import pathlib
import re
import subprocess
import tempfile
import threading
import time
import unittest
import urllib.parse
from xml.sax.saxutils import escape

import psycopg2

from tests.replication import servers

VARVE = os.path.abspath(os.environ["VARVE"])
URL = "s3://bucket/lake"
AUTHORIZATION = re.compile(r"(\w+)-HMAC-SHA256 Credential=([^/]+)/([^,]+), ?SignedHeaders=([^,]+), ?Signature=(\w+)")
ROLES = "/imds/latest/meta-data/iam/security-credentials/"


def error(status, code, headers=None):
    return status, f"<Error><Code>{code}</Code></Error>", headers or {}


def secret_of(key):
    return f"secret/{key}"


def token_of(key):
    """As long as real ones, which exceed the line limit of some INI parsers."""
    return f"token-{key}-" + "x" * 1200 + "=="


class Request:
    def __init__(self, handler):
        self.method, self.headers = handler.command, handler.headers
        self.url = urllib.parse.urlsplit(handler.path)
        self.path = urllib.parse.unquote(self.url.path)
        self.query = dict(urllib.parse.parse_qsl(self.url.query, keep_blank_values=True))
        self.body = handler.rfile.read(int(self.headers["Content-Length"] or 0))
        is_virtual = self.headers["Host"].startswith("bucket")
        self.name = self.path[1:] if is_virtual else self.path.partition("/bucket")[2].partition("/")[2]
        self.signed = AUTHORIZATION.fullmatch(self.headers["Authorization"] or "")
        self.key, self.scope = (self.signed[2], self.signed[3].split("/")) if self.signed else (None, None)

    def is_signed(self):
        if not self.signed:
            return False
        version, key, scope, names, signature = self.signed.groups()
        own = "x-goog-" if version == "GOOG4" else "x-amz-"
        payload = self.headers[own + "content-sha256"]
        canonical = "\n".join([self.method, self.url.path, "&".join(sorted(self.url.query.split("&"))),
                               "".join(f"{name}:{self.headers[name]}\n" for name in names.split(";")), names, payload])
        text = "\n".join([f"{version}-HMAC-SHA256", self.headers[own + "date"], scope,
                          hashlib.sha256(canonical.encode()).hexdigest()])
        digest = (version + secret_of(key)).encode()
        for part in [*scope.split("/"), text]:
            digest = hmac.digest(digest, part.encode(), "sha256")
        return (digest.hex() == signature and payload in ("UNSIGNED-PAYLOAD", hashlib.sha256(self.body).hexdigest())
                and self.headers[own + "security-token"] == (token_of(key) if key.startswith("TEMP") else None))


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_GET(self):
        request = Request(self)
        with self.server.lock:
            self.server.requests.append(request)
            status, body, headers = self.server.intercept(request) or self.server.answer(request)
        body = body.encode() if isinstance(body, str) else body
        self.send_response(status)
        for name, value in {"Content-Length": len(body), **headers}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    do_PUT = do_POST = do_DELETE = do_GET

    def date_time_string(self, timestamp=None):
        return super().date_time_string(time.time() + self.server.clock_offset)

    def log_message(self, *_):
        pass


class Cloud(http.server.ThreadingHTTPServer):
    request_queue_size = 128

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.endpoint = f"http://127.0.0.1:{self.server_port}"
        self.lock = threading.Lock()
        self.objects, self.requests = {}, []
        self.issued = collections.Counter()  # credentials, by source
        self.clock_offset = 0  # seconds by which the services' clock is ahead
        self.lifetime = 3600  # their seconds
        self.intercept = lambda request: None  # may answer instead

    def handle_error(self, *_):
        """Servers are killed."""

    def asked(self, path):
        return [request for request in self.requests if request.path.startswith(path)]

    def keys_used(self):
        """In the bucket, in the order of their first use."""
        return list(dict.fromkeys(r.key for r in self.requests if r.scope and r.scope[2] != "sts"))

    def issue(self, source):
        self.issued[source] += 1
        key = f"TEMP-{source}-{self.issued[source]}"
        expires = datetime.datetime.fromtimestamp(time.time() + self.lifetime, datetime.timezone.utc)
        return {"AccessKeyId": key, "SecretAccessKey": secret_of(key), "Token": token_of(key),
                "Expiration": expires.isoformat()}

    def answer(self, request):
        if request.path == "/sts/":
            return self.sts(request)
        if request.path == "/container":
            return 200, json.dumps(self.issue("container")), {}
        if request.path.startswith("/imds/"):
            return self.imds(request)
        return self.bucket(request) if request.is_signed() else error(403, "SignatureDoesNotMatch")

    def sts(self, request):
        action = dict(urllib.parse.parse_qsl(request.body.decode()))["Action"]
        if action == "AssumeRole" and not (request.is_signed() and request.scope[2] == "sts"):
            return error(403, "SignatureDoesNotMatch")
        fields = "".join(f"<{name}>{value}</{name}>" for name, value in self.issue("sts").items())
        found = f"<Credentials>{fields.replace('Token>', 'SessionToken>')}</Credentials>"
        return 200, f"<{action}Response><{action}Result>{found}</{action}Result></{action}Response>", {}

    def imds(self, request):
        if (request.method, request.path) == ("PUT", "/imds/latest/api/token"):
            return 200, "session", {}
        if request.headers["X-aws-ec2-metadata-token"] != "session":
            return 401, "", {}
        return 200, "role" if request.path == ROLES else json.dumps(self.issue("imds")), {}

    def bucket(self, request):
        if "list-type" in request.query:
            if request.scope[2] == "s3express" and request.query["prefix"].rpartition("/")[2]:
                return error(400, "InvalidRequest")  # A directory bucket lists only whole folders.
            return self.page(request.query)
        if request.method == "PUT":
            return self.put(request)
        if request.method == "DELETE":
            self.objects.pop(request.name, None)
            return 204, "", {}
        if request.name not in self.objects:
            return error(404, "NoSuchKey")
        if not request.headers["Range"]:
            return 200, self.objects[request.name], {}
        first, last = map(int, request.headers["Range"].removeprefix("bytes=").split("-"))
        return 206, self.objects[request.name][first:last + 1], {}

    def put(self, request):
        service = request.scope[2]
        md5 = base64.b64encode(hashlib.md5(request.body).digest()).decode()
        if request.headers["Content-MD5"] != (None if service == "s3express" else md5):  # as under Object Lock
            return error(400, "InvalidRequest")
        condition, value = ("x-goog-if-generation-match", "0") if service == "storage" else ("If-None-Match", "*")
        if request.headers[condition] == value and request.name in self.objects:
            return error(412, "PreconditionFailed")
        self.objects[request.name] = request.body
        return 200, "", {}

    def page(self, query):
        """Two keys, in descending order: directory buckets promise none."""
        names = sorted((name for name in self.objects if name.startswith(query["prefix"])), reverse=True)
        names = [name for name in names if name < query.get("continuation-token", "\U0010ffff")]
        more = f"<NextContinuationToken>{escape(names[1])}</NextContinuationToken>" if names[2:] else ""
        keys = "".join(f"<Contents><Key>{escape(name)}</Key></Contents>" for name in names[:2])
        truncated = f"<IsTruncated>{str(bool(more)).lower()}</IsTruncated>"
        return 200, f"<ListBucketResult>{truncated}{more}{keys}</ListBucketResult>", {}


class CloudTest(unittest.TestCase):
    """Programs get an environment of their own, in which every endpoint is the mock."""

    def setUp(self):
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.cloud = self.enterContext(Cloud())
        threading.Thread(target=self.cloud.serve_forever, args=[0.01], daemon=True).start()
        self.addCleanup(self.cloud.shutdown)
        endpoint = self.cloud.endpoint
        self.env = {"HOME": str(self.home), "PATH": os.environ["PATH"], "AWS_ENDPOINT_URL": endpoint,
                    "GS_ENDPOINT_URL": endpoint, "AWS_ENDPOINT_URL_STS": endpoint + "/sts",
                    "AWS_EC2_METADATA_SERVICE_ENDPOINT": endpoint + "/imds"}

    def write(self, name, text):
        path = self.home / name
        path.parent.mkdir(exist_ok=True)
        path.write_text(text)
        return str(path)

    def varve(self, *words, succeeds=True):
        done = subprocess.run([VARVE, *words], env=self.env, cwd=self.home, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True)
        self.assertEqual(done.returncode == 0, succeeds, done.stdout)
        return done.stdout

    def serve(self, *flags, url=URL, name="lake"):
        """Returns a function that runs a statement and returns its rows."""
        self.port, = servers.free_ports(1)
        words = [VARVE, "serve", f"--catalog={name}", f"--store={url}", f"--listen=127.0.0.1:{self.port}", *flags]
        with open(self.home / "log", "a") as log:
            server = subprocess.Popen(words, env=self.env, cwd=self.home, stdout=subprocess.PIPE, stderr=log)
        self.enterContext(server)
        self.addCleanup(server.kill)
        self.assertTrue(server.stdout.readline().startswith(b"ready"), self.log())
        connection = psycopg2.connect(host="127.0.0.1", port=self.port, user="postgres", dbname="lake")
        self.addCleanup(connection.close)
        connection.autocommit = True

        def sql(text):
            with connection.cursor() as cursor:
                cursor.execute(text)
                return cursor.fetchall() if cursor.description else None
        return sql

    def log(self):
        return (self.home / "log").read_text()
