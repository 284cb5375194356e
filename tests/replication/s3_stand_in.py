#!/usr/bin/env python3
"""An S3 service for tests, in memory: what a shared log and DuckDB's small files ask of one, and no more.

PUT with If-None-Match, GET with a range, HEAD, DELETE, DeleteObjects, ListObjectsV2. Signatures are not looked at.
Usage: s3_stand_in.py ADDRESS PORT [MILLISECONDS that each answer takes]
"""
import http.server
import re
import sys
import threading
import time
import urllib.parse
import xml.sax.saxutils
import zlib

objects = {}
lock = threading.Lock()
KEYS_OF_PAGE = 1000


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    half_delay = 0.0  # seconds on the way here, and on the way back

    def parse_request(self):
        time.sleep(self.half_delay)
        return super().parse_request()

    def answer(self, status, body=b""):
        time.sleep(self.half_delay)
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.send_header("ETag", f'"{zlib.crc32(objects.get(self.name(), bytes())):08x}"')
        self.send_header("Last-Modified", "Wed, 01 Jan 2020 00:00:00 GMT")
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    def name(self):
        return urllib.parse.unquote(self.path.partition("?")[0])

    def do_PUT(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        with lock:
            is_taken = self.name() in objects and self.headers["If-None-Match"] == "*"
            if not is_taken:
                objects[self.name()] = body
        self.answer(412 if is_taken else 200)

    def list_page(self, query):
        bucket = self.name().rstrip("/") + "/"
        prefix = bucket + query.get("prefix", "")
        after = bucket + query.get("continuation-token", query.get("start-after", ""))
        with lock:
            names = sorted(name for name in objects if name > after and name.startswith(prefix))
            page = [(name.removeprefix(bucket), len(objects[name])) for name in names[:KEYS_OF_PAGE]]
        spell = urllib.parse.quote if "encoding-type" in query else xml.sax.saxutils.escape
        text = "".join(f"<Contents><Key>{spell(key)}</Key><LastModified>2020-01-01T00:00:00.000Z</LastModified>"
                       f"<Size>{size}</Size></Contents>" for key, size in page)
        if len(names) > len(page):
            text += ("<IsTruncated>true</IsTruncated>"
                     f"<NextContinuationToken>{xml.sax.saxutils.escape(page[-1][0])}</NextContinuationToken>")
        self.answer(200, f"<ListBucketResult>{text}</ListBucketResult>".encode())

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"])).decode()
        if "?delete" not in self.path:
            return self.answer(501, b"<Error><Code>NotImplemented</Code></Error>")
        with lock:
            for key in re.findall("<Key>(.*?)</Key>", body):
                objects.pop(f"{self.name().rstrip('/')}/{xml.sax.saxutils.unescape(key)}", None)
        return self.answer(200, b"<DeleteResult></DeleteResult>")

    def do_HEAD(self):
        self.do_GET()

    def do_GET(self):
        if query := self.path.partition("?")[2]:
            return self.list_page(dict(urllib.parse.parse_qsl(query)))
        with lock:
            body = objects.get(self.name())
        if body is None:
            return self.answer(404, b"<Error><Code>NoSuchKey</Code></Error>")
        if "Range" in self.headers:
            first, last = map(int, self.headers["Range"].removeprefix("bytes=").split("-"))
            return self.answer(206, body[first:last + 1])
        return self.answer(200, body)

    def do_DELETE(self):
        with lock:
            objects.pop(self.name(), None)
        self.answer(204)

    def log_message(self, *_):
        pass


class Service(http.server.ThreadingHTTPServer):
    request_queue_size = 128

    def handle_error(self, request, client_address):
        if not isinstance(sys.exception(), ConnectionError):  # clients are killed
            super().handle_error(request, client_address)


if __name__ == "__main__":
    Handler.half_delay = float(sys.argv[3]) / 2000 if len(sys.argv) > 3 else 0
    server = Service((sys.argv[1], int(sys.argv[2])), Handler)
    print("ready", flush=True)
    server.serve_forever()
