"""The ways to copy the catalog `lake` of one server to another, which is not running."""

import datetime
import shutil

from harness import varve

SHARED_LOG = "--store=file:{folder}/store"
# A server with these deletes all that it may, at once.
ALL_FLAGS = ("--maintain=orphans", "--keep-last=1", "--drain=0s")


def log_of(server, lake="lake"):
    return f"file:{server.folder}/store/{lake}"


def this_moment():
    return datetime.datetime.now(datetime.UTC).isoformat()


def restore(backup, target, lake="lake"):
    varve("checkpoint", "restore", backup, f"--to={target.catalog(lake)}")


def by_import(original, target):
    original.varve("export", "--history", "--without-refs", "--hold=none", f"--to=sqlite:{target.folder}/lake.sqlite")
    varve("import", f"--from=sqlite:{target.folder}/lake.sqlite", f"--catalog={target.catalog()}")


def by_backup(original, target):
    original.varve("checkpoint", "create", target.folder / "backup", "--hold=none")
    restore(target.folder / "backup", target)


def by_directory(original, target):
    original.stop()
    shutil.copytree(original.catalog(), target.catalog())
    original.start()


def by_recovery(original, target):
    varve("checkpoint", "create", target.folder / "backup", f"--log-time={this_moment()}",
          f"--catalog={log_of(original)}")
    restore(target.folder / "backup", target)


def by_log(original, target):
    original.stop()
    shutil.copytree(original.folder / "store", target.folder / "store")
    original.start()
    target.flags += (SHARED_LOG, "--keep-log=0s", "--take-over-after=10s")


OF_DIRECTORY = [by_import, by_backup, by_directory]
OF_SHARED_LOG = [by_import, by_backup, by_recovery, by_log]


def make(way, original, target):
    """Leaves the target running."""
    target.stop()
    shutil.rmtree(target.folder / "lakes")
    (target.folder / "lakes").mkdir()
    way(original, target)
    target.start()
