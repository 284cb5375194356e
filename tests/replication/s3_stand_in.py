#!/usr/bin/env python3
"""An S3 service for tests, in memory: what a shared log asks of one, and no more.

PUT with If-None-Match, GET with a range, DELETE, ListObjectsV2 in one page. Signatures are not looked at.
Usage: s3_stand_in.py ADDRESS PORT [MILLISECONDS that each answer takes]
"""
import http.server
import sys
import threading
import time
import urllib.parse
import xml.sax.saxutils

objects = {}
lock = threading.Lock()


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    half_delay = 0  # seconds on the way here, and on the way back

    def parse_request(self):
        time.sleep(self.half_delay)
        return super().parse_request()

    def answer(self, status, body=b""):
        time.sleep(self.half_delay)
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_PUT(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        with lock:
            is_taken = self.path in objects and self.headers["If-None-Match"] == "*"
            if not is_taken:
                objects[self.path] = body
        self.answer(412 if is_taken else 200)

    def do_GET(self):
        path, _, query = self.path.partition("?")
        if query:
            prefix = f"{path}/" + urllib.parse.parse_qs(query).get("prefix", [""])[0]
            with lock:
                names = sorted(name for name in objects if name.startswith(prefix))
            keys = "".join(f"<Contents><Key>{xml.sax.saxutils.escape(name[len(path) + 1:])}</Key></Contents>" for name in names)
            return self.answer(200, f"<ListBucketResult>{keys}</ListBucketResult>".encode())
        with lock:
            body = objects.get(path)
        if body is None:
            return self.answer(404, b"<Error><Code>NoSuchKey</Code></Error>")
        if "Range" in self.headers:
            first, last = map(int, self.headers["Range"].removeprefix("bytes=").split("-"))
            return self.answer(206, body[first:last + 1])
        return self.answer(200, body)

    def do_DELETE(self):
        with lock:
            objects.pop(self.path, None)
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
