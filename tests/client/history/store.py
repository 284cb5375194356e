"""An object store on loopback that a history can take away."""

import contextlib
import os
import threading
from unittest import mock

import harness  # noqa: F401, which makes `tests` importable
from tests.replication import s3_stand_in

FLAG = "--store=s3://bucket/lakes"


class Handler(s3_stand_in.Handler):
    def parse_request(self):
        if not super().parse_request():
            return False
        store = self.server
        if not store.answers.is_set() and self.command == "PUT" and "/log/" in self.path:
            store.holds_commit.set()
        store.answers.wait()
        if not store.refuses:
            return True
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.answer(403, b"<Error><Code>AccessDenied</Code></Error>")
        return False


class Store(s3_stand_in.Service):
    """An outage begins with silence and ends with refusals, at which the server does not wait its 30 seconds."""

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.answers, self.holds_commit = threading.Event(), threading.Event()
        self.resume()

    def fall_silent(self):
        self.holds_commit.clear()
        self.answers.clear()

    def refuse(self):
        """Also the requests that wait."""
        self.refuses = True
        self.answers.set()

    def resume(self):
        self.refuses = False
        self.answers.set()


@contextlib.contextmanager
def serving():
    """An empty Store, which the environment names meanwhile."""
    s3_stand_in.objects.clear()
    with Store() as store, mock.patch.dict(
            os.environ, AWS_ENDPOINT_URL=f"http://127.0.0.1:{store.server_port}", AWS_REGION="us-east-1",
            AWS_ACCESS_KEY_ID="key", AWS_SECRET_ACCESS_KEY="secret", AWS_EC2_METADATA_DISABLED="true"):
        threading.Thread(target=store.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield store
        finally:
            store.refuse()
            store.shutdown()
