"""A served folder of lakes, DuckDB shells attached to it, and varve commands, for tests with the real client.

$VARVE names the varve program and $DUCKDB a DuckDB shell with the ducklake and postgres extensions.
A test whose outcome depends on the client asks `client_version()`, as in `if client_version() >= (2, 0)`.

    with Server() as server:
        duck = server.attach("sales")
        duck.sql("CREATE TABLE t AS FROM range(100)")
        server.varve("pin", "audit", lake="sales")
        assert duck.sql("SELECT count(*) FROM t") == [(100,)]
"""

import atexit
import contextlib
import functools
import json
import os
import re
import select
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
import urllib.request
from pathlib import Path
from unittest import mock

import psycopg2

sys.path.append(str(Path(__file__).resolve().parents[2]))
from tests.iceberg import reader as iceberg  # noqa: E402, F401
from tests.replication import s3_stand_in  # noqa: E402
from tests.switches import merging_rows, program_for  # noqa: E402

# Only ends a test that hangs; no result depends on it.
TIMEOUT_SECONDS = 300
OWNER_RECORD = "_varve_owner"


class CommandError(Exception):
    """A statement or a varve command failed. A command also has its exit `code` and its standard `output`."""

    def __init__(self, command, message, code=None, output=""):
        super().__init__(f"{command}\n{message}")
        self.message, self.code, self.output = message, code, output


def program(variable):
    """The absolute path of the program that an environment variable names."""
    path = shutil.which(os.environ.get(variable, ""))
    if path is None:
        raise RuntimeError(f"${variable} must name a program, found {os.environ.get(variable)!r}; "
                           "`make test` and `make test-client` set it")
    return os.path.abspath(path)


def client_version(variable="DUCKDB"):
    """The release of the DuckDB shell that an environment variable names, such as (2, 0, 1)."""
    return version_of_shell(program(variable))


@functools.cache
def version_of_shell(path):
    printed = subprocess.run([path, "-version"], capture_output=True, text=True, check=True, timeout=TIMEOUT_SECONDS)
    return tuple(map(int, re.match(r"v(\d+)\.(\d+)\.(\d+)", printed.stdout).groups()))


def format_1_0(variable="DUCKDB"):
    """The options of ATTACH that create a lake in DuckLake's format 1.0. Without them, DuckDB 2.0 creates 1.1."""
    return ["DUCKLAKE_VERSION '1.0'"] if client_version(variable) >= (2, 0) else []


def inlined_column(name):
    """What "row_id", "begin_snapshot" or "end_snapshot" is called in the inlined tables of the client's own format."""
    return f"_ducklake_{name}" if client_version() >= (2, 0) else name


def run_varve(*arguments, stdin=""):
    """Runs a varve command that must succeed, and returns the finished process."""
    words = [str(argument) for argument in arguments]
    done = subprocess.run([program_for(program("VARVE")), *words], input=stdin, capture_output=True, text=True,
                          timeout=TIMEOUT_SECONDS)
    if done.returncode != 0:
        raise CommandError("varve " + " ".join(words), (done.stderr + done.stdout).strip(), done.returncode,
                           done.stdout)
    return done


def varve(*arguments, stdin=""):
    """Runs a varve command and returns its standard output."""
    return run_varve(*arguments, stdin=stdin).stdout


def free_port():
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]


def start_minio(folder, stack):
    """Serves the buckets in `folder` on loopback until `stack` closes, and points the environment at them."""
    address = f"127.0.0.1:{free_port()}"
    os.environ.update(
        MINIO_UPDATE="off", MINIO_BROWSER="off", MINIO_ROOT_USER="testkey", MINIO_ROOT_PASSWORD="testsecret",
        AWS_ACCESS_KEY_ID="testkey", AWS_SECRET_ACCESS_KEY="testsecret", AWS_REGION="us-east-1",
        AWS_ENDPOINT_URL=f"http://{address}", AWS_EC2_METADATA_DISABLED="true")
    minio = stack.enter_context(subprocess.Popen(
        [program("MINIO"), "server", "--quiet", f"--address={address}", folder],
        stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
    stack.callback(minio.kill)
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while minio.poll() is None and time.monotonic() < deadline:
        with contextlib.suppress(OSError), urllib.request.urlopen(f"http://{address}/minio/health/cluster"):
            return address
        time.sleep(0.1)
    raise RuntimeError("MinIO did not start")


def start_stand_in(stack):
    """As start_minio, but empty and in this process."""
    s3_stand_in.objects.clear()
    service = stack.enter_context(s3_stand_in.Service(("127.0.0.1", 0), s3_stand_in.Handler))
    threading.Thread(target=service.serve_forever, args=(0.05,), daemon=True).start()
    stack.callback(service.shutdown)
    address = f"127.0.0.1:{service.server_port}"
    stack.enter_context(mock.patch.dict(
        os.environ, AWS_ACCESS_KEY_ID="testkey", AWS_SECRET_ACCESS_KEY="testsecret", AWS_REGION="us-east-1",
        AWS_ENDPOINT_URL=f"http://{address}", AWS_EC2_METADATA_DISABLED="true"))
    return address


class DuckDb:
    """A DuckDB shell that keeps its attachments, caches and open transaction between calls. Not thread-safe.

    Checking the extensions' signatures takes a second at each start. So the process of a closed shell serves the next
    one, if it is as new once its databases are detached.

    `variable` is the environment variable that names the program. A warning is no error: `warnings` collects the texts.
    """

    END = b"-- end of output --\n"
    WARNING = re.compile(r"\x1b\[90mWARNING:\n\x1b\[00m\x1b\[90m(.*?)\n\n\x1b\[00m", re.DOTALL)
    STATE = """SELECT name, value FROM duckdb_settings() WHERE name NOT IN ('search_path', 'schema')
        UNION ALL SELECT 'secret', name FROM duckdb_secrets() UNION ALL SELECT 'variable', name FROM duckdb_variables()
        UNION ALL SELECT 'statement', name FROM duckdb_prepared_statements()
        UNION ALL SELECT 'table', table_name FROM information_schema.tables ORDER BY ALL"""
    MOST_IDLE = 8
    idle = []  # each: the program with its environment, the process and its state when it was new
    idle_lock = threading.Lock()

    def __init__(self, variable="DUCKDB"):
        self.environment, self.is_busy = (program(variable), dict(os.environ), os.getcwd()), False
        self.version, self.warnings = client_version(variable), []
        with self.idle_lock:
            for entry in self.idle:
                if entry[0] == self.environment:
                    self.idle.remove(entry)
                    _, self.process, self.first_state = entry
                    return
        # scripts/install_client.sh has checked the extensions' signatures, which takes most of a start.
        self.process = subprocess.Popen([program(variable), "-batch", "-jsonlines", "-unsigned", "-init", os.devnull],
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self._exchange(".bail off")
        self.sql("SET autoinstall_known_extensions = false; SET threads = 1; LOAD ducklake; LOAD postgres")
        self.first_state = self.sql(self.STATE)

    def sql(self, statements):
        """Runs complete statements and returns the rows of all of them as tuples of JSON values."""
        output = self._exchange(statements + "\n;")
        self.warnings += self.WARNING.findall(output)
        lines = [line for line in self.WARNING.sub("", output).split("\n") if line]
        errors = [line for line in lines if not line.startswith("{")]
        if errors:
            raise CommandError(statements, "\n".join(errors))
        return [json.loads(line, object_pairs_hook=lambda pairs: tuple(value for _, value in pairs)) for line in lines]

    def close(self):
        """Ends the shell's connections. One that is in a statement or a transaction is killed."""
        if self.process is None:
            return
        if not self.is_busy and self._reset():
            with self.idle_lock:
                self.idle.append((self.environment, self.process, self.first_state))
                if len(self.idle) > self.MOST_IDLE:
                    kill(self.idle.pop(0)[1])
        else:
            kill(self.process)
        self.process = None

    def _reset(self):
        try:
            if len(set(self.sql("USE memory; SELECT txid_current(); SELECT txid_current()"))) == 1:
                return False
            names = self.sql("SELECT database_name FROM duckdb_databases() WHERE NOT internal"
                             " AND database_name NOT LIKE '__ducklake_metadata_%'")
            self.sql("ATTACH ':memory:' AS resetting; USE resetting;"
                     + "".join('DETACH DATABASE IF EXISTS "%s";' % name.replace('"', '""') for name, in names)
                     + "ATTACH ':memory:' AS memory; USE memory; DETACH resetting")
            return self.sql(self.STATE) == self.first_state
        except (CommandError, RuntimeError, BrokenPipeError):
            return False

    def _exchange(self, text):
        self.is_busy = True
        self.process.stdin.write(text.encode() + b"\n.print " + self.END)
        self.process.stdin.flush()
        output = bytearray()
        while not output.endswith(self.END):
            if not select.select([self.process.stdout], [], [], TIMEOUT_SECONDS)[0]:
                raise TimeoutError(f"DuckDB does not answer: {text}")
            chunk = os.read(self.process.stdout.fileno(), 1 << 16)
            if not chunk:
                raise RuntimeError(f"DuckDB exited with {self.process.wait()}: {text}\n{output.decode()}")
            output += chunk
        self.is_busy = False
        return output[:-len(self.END)].decode()


def kill(process):
    with contextlib.suppress(BrokenPipeError), process:
        process.kill()


atexit.register(lambda: [kill(process) for _, process, _ in DuckDb.idle])


def is_record(path):
    """The owner record, or an owner's progress record."""
    return path.name.startswith(OWNER_RECORD)


class Server:
    """`varve serve --lakes` on a free loopback port. Owns a temporary folder and the shells it attached.

    In a flag, {folder} stands for that folder.
    """

    CREATION = ["--create-on-login"]  # so that a test need not create its lakes
    complete = staticmethod(merging_rows)

    def __init__(self, *flags, environment=None):
        self.flags, self.environment = flags, environment or {}
        self.folder = self.port = self.process = None
        self.shells = []
        self.login = ""

    def __enter__(self):
        self.folder = Path(tempfile.mkdtemp(prefix="varve-client-"))
        self.port = free_port()
        (self.folder / "lakes").mkdir()
        try:
            self.start()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self.stop(signal.SIGKILL)
        for shell in self.shells:
            shell.close()
        shutil.rmtree(self.folder)

    def start(self):
        """Starts the server, always on the same port, and waits until it is ready."""
        with open(self.folder / "server.log", "w") as log:
            environment = os.environ | self.environment
            self.process = subprocess.Popen(
                [program_for(program("VARVE"), environment), "serve", f"--lakes={self.folder / 'lakes'}",
                 f"--listen=127.0.0.1:{self.port}", *self.CREATION,
                 *(flag.replace("{folder}", str(self.folder)) for flag in self.flags)],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=environment)
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while not re.search("^ready", self.log(), re.MULTILINE):
            if self.process.poll() is not None or time.monotonic() > deadline:
                raise RuntimeError(f"the server did not start:\n{self.log()}")
            time.sleep(0.01)

    def stop(self, how=signal.SIGTERM):
        """Signals the server and returns its exit code."""
        if self.process is None:
            return None
        self.process.send_signal(how)
        return self.process.wait(TIMEOUT_SECONDS)

    def log(self):
        """The server's output since its last start."""
        return (self.folder / "server.log").read_text(errors="replace")

    def catalog(self, lake="lake"):
        return self.folder / "lakes" / lake

    def data_path(self, lake="lake"):
        return self.folder / f"{lake.partition('@')[0]}.files"

    def files(self, lake="lake"):
        """The files under a lake's data path."""
        return {path for path in self.data_path(lake).rglob("*") if path.is_file() and not is_record(path)}

    def conninfo(self, lake="lake"):
        return f"host=127.0.0.1 port={self.port} dbname={lake}{self.login}"

    def sql(self, statements, lake="lake", **options):
        """Runs plain SQL on a connection of its own, and returns the rows of the last statement."""
        with contextlib.closing(psycopg2.connect(self.conninfo(lake), **options)) as connection:
            connection.autocommit = True
            cursor = connection.cursor()
            cursor.execute(statements)
            return cursor.fetchall() if cursor.description else None

    def set_role(self, role):
        """Gives shells this role on all lakes. Those attached before the first call stay admins."""
        action = "grant" if self.login else "add"
        varve("user", action, "client", f"--role={role}", f"--lakes={self.folder / 'lakes'}", stdin="pw\n")
        self.login = " user=client password=pw"

    def new_shell(self, variable="DUCKDB"):
        self.shells.append(DuckDb(variable))
        return self.shells[-1]

    def attach(self, lake="lake", *options, variable="DUCKDB"):
        """A new shell that has the lake, created if missing, attached as `lake` and in use. Options are ATTACH's."""
        shell = self.new_shell(variable)
        listed = ", ".join([f"DATA_PATH '{self.data_path(lake)}/'", *options])
        shell.sql(f"ATTACH 'ducklake:postgres:{self.conninfo(lake)}' AS lake ({listed}); USE lake")
        return shell

    def varve(self, *arguments, lake="lake"):
        """Runs a varve command with --catalog of a served lake and returns its standard output."""
        return self.run(*arguments, lake=lake).stdout

    def run(self, *arguments, lake="lake"):
        """The same, but returns the finished process."""
        return run_varve(*self.complete(arguments), f"--catalog={self.catalog(lake)}")


class BucketServer(Server):
    """Its lakes have their files in a MinIO or, without $MINIO, a stand-in. The shell needs the httpfs extension."""

    def __enter__(self):
        with contextlib.ExitStack() as stack:
            if "MINIO" in os.environ:
                self.bucket = Path(stack.enter_context(tempfile.TemporaryDirectory())) / "bucket"
                self.bucket.mkdir()
                self.address = start_minio(self.bucket.parent, stack)
            else:
                self.bucket, self.address = None, start_stand_in(stack)
            super().__enter__()
            self.minio = stack.pop_all()
        return self

    def __exit__(self, *_):
        with getattr(self, "minio", contextlib.nullcontext()):
            super().__exit__()

    def data_path(self, lake="lake"):
        return f"s3://bucket/{super().data_path(lake).name}"

    def files(self, lake="lake"):
        name = super().data_path(lake).name
        if self.bucket is None:
            found = {Path(key) for key in list(s3_stand_in.objects) if key.startswith(f"/bucket/{name}/")}
        else:
            found = {path.parent for path in (self.bucket / name).rglob("xl.meta")}
        return {path for path in found if not is_record(path)}

    def new_shell(self, variable="DUCKDB"):
        shell = super().new_shell(variable)
        shell.sql(f"CREATE SECRET (TYPE s3, KEY_ID 'testkey', SECRET 'testsecret', ENDPOINT '{self.address}',"
                  " URL_STYLE 'path', USE_SSL false)")
        return shell


class DefaultServer(Server):
    """A server with no flag but its addresses and those given. It starts with one empty database, `lake`."""

    CREATION = []
    complete = staticmethod(list)

    def __enter__(self):
        super().__enter__()
        self.sql("CREATE DATABASE lake", lake="postgres")
        return self


class ServerBeside(Server):
    """For copies of another server's catalogs: its lakes have the same data paths."""

    def __init__(self, original, *flags):
        super().__init__(*flags)
        self.original = original

    def data_path(self, lake="lake"):
        return self.original.data_path()

    def new_shell(self, variable="DUCKDB"):
        return self.original.new_shell(variable)


def eventually(condition):
    """Waits until a background job has made the function return something true, and returns that."""
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while not (result := condition()):
        if time.monotonic() > deadline:
            raise TimeoutError("a condition has not come true")
        time.sleep(0.1)
    return result


def writing_server(*flags):
    """A server whose data path is a bucket if $MINIO names that program."""
    return (BucketServer if "MINIO" in os.environ else Server)(*flags)
