"""The real PyIceberg, in a process of its own. $PYICEBERG names a Python that has it."""

import atexit
import functools
import json
import os
import re
import subprocess
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
THIRD_PARTY = HERE.parents[1] / "build/third_party"
PYTHON = Path(os.environ.get("PYICEBERG", THIRD_PARTY / "pyiceberg/bin/python"))
MISSING = "PyIceberg is missing; make test-packages installs it"
SERVE_FLAG = "--iceberg=127.0.0.1:0"


class ReaderError(RuntimeError):
    pass


def catalog_uri(server, scheme="http"):
    found = re.search(rf"the Iceberg catalog is at ({scheme}://\S+)", server.log())
    return found and found[1]


class ReaderProcess:
    """Calls the methods of reader_process.Reader, or of another program that answers in that way."""

    def __init__(self, *command, **options):
        self._process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, **options)

    def __getattr__(self, method):
        def call(*arguments, **options):
            print(json.dumps([method, arguments, options]), file=self._process.stdin, flush=True)
            answer = json.loads(self._process.stdout.readline())
            if "error" in answer:
                raise ReaderError(answer["error"])
            return answer["result"]
        return call

    def close(self):
        with self._process:
            self._process.kill()


@functools.cache
def start_pyiceberg(python):
    assert python.exists(), MISSING
    reader = ReaderProcess(python, "-B", "-W", "ignore", HERE / "reader_process.py")
    atexit.register(reader.close)
    return reader


def pyiceberg(server, warehouse="lake", python=PYTHON, **properties):
    """The one reader, now connected to this warehouse."""
    if hasattr(server, "bucket"):
        properties |= {"s3.endpoint": f"http://{server.address}", "s3.region": "us-east-1",
                       "s3.access-key-id": "testkey", "s3.secret-access-key": "testsecret"}
    reader = start_pyiceberg(python)
    reader.connect(uri=catalog_uri(server), warehouse=warehouse, **properties)
    return reader


@functools.cache
def start_spark():
    folder = tempfile.TemporaryDirectory()
    atexit.register(folder.cleanup)
    reader = ReaderProcess(THIRD_PARTY / "spark/bin/python", "-B", HERE / "spark_process.py", cwd=folder.name,
                           env=os.environ | {"TZ": "UTC"}, stderr=subprocess.DEVNULL)
    atexit.register(reader.close)
    return reader


def spark(server, warehouse="lake", **properties):
    """As pyiceberg, for local files."""
    reader = start_spark()
    reader.connect(uri=catalog_uri(server), warehouse=warehouse, **properties)
    return reader
