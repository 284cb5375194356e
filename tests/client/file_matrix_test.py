"""Every way to bring files back, after every way to lose them, gives the right rows or changes nothing.

Table t gets FIRST in snapshot 1 and the rest of BOTH in snapshot 2, each in a file.
"""

import itertools
import unittest

import copies
from harness import BucketServer, CommandError, Server, varve

FIRST, BOTH = range(100), range(200)
COMPACT = "CALL ducklake_merge_adjacent_files('lake')"
EXPIRE = "CALL ducklake_expire_snapshots('lake', older_than => now())"
CLEAN_UP = "CALL ducklake_cleanup_old_files('lake', cleanup_all => true)"
DELETE_ORPHANS = "CALL ducklake_delete_orphaned_files('lake', cleanup_all => true)"
REFUSALS = 4, 11  # exit codes: not found, and not allowed in this state


class Cell:
    """One lake of the matrix."""

    def __init__(self, server, duck, name):
        self.server, self.duck, self.name = server, duck, name
        self.backup, self.copy = server.folder / f"{name}.backup", f"{name}_copy"
        self.sql("CALL lake.set_option('delete_older_than', '0 seconds');"
                 "CREATE TABLE t AS FROM range(100) r(i); INSERT INTO t FROM range(100, 200)")

    def sql(self, statements, lake=None):
        options = "" if lake else f"(DATA_PATH '{self.server.data_path(self.name)}/')"
        conninfo = self.server.conninfo(lake or self.name)
        self.duck.sql(f"ATTACH 'ducklake:postgres:{conninfo}' AS lake {options}; USE lake")
        try:
            return self.duck.sql(statements)
        finally:
            self.duck.sql("USE memory; DETACH lake")

    def varve(self, *arguments):
        return self.server.varve(*arguments, lake=self.name)

    def rows(self, lake=None):
        return [value for value, in self.sql("SELECT i FROM t ORDER BY i", lake)]

    def state(self):
        """A cut may precede a refusal, so snapshots and files are not part of it."""
        has_table = self.sql("FROM duckdb_tables() WHERE database_name = 'lake'")
        return (self.rows() if has_table else None, self.varve("branch", "list", "--format=csv").count("\n"),
                self.varve("tag", "list", "--format=csv").count("\n"), self.server.catalog(self.copy).exists())


# Each is a generator: it makes files leave, yields, brings them back, and yields a lake and its rows.

def restore(cell):
    cell.sql(COMPACT)
    yield
    cell.varve("restore", "t", "--to=1")
    yield cell.name, FIRST


def undrop(cell):
    cell.sql(f"{COMPACT}; DROP TABLE t")
    yield
    cell.varve("undrop", "t")
    yield cell.name, BOTH


def retract(cell):
    cell.sql(COMPACT)
    yield
    cell.varve("retract", 3)
    yield cell.name, BOTH


def unmerge(cell):
    cell.varve("branch", "create", "load")
    cell.sql("DELETE FROM t WHERE i < 100; INSERT INTO t FROM range(300, 400)", f"{cell.name}@load")
    cell.varve("merge", "load")
    yield
    cell.varve("unmerge", "load")
    yield cell.name, BOTH


def tag(cell, kind="tag"):
    cell.sql(COMPACT)
    yield
    cell.varve(kind, "create", "past", "--at=1")
    yield f"{cell.name}@past", FIRST


def branch(cell):
    yield from tag(cell, "branch")


def clone(cell):
    cell.varve("checkpoint", "create", cell.backup, "--hold=none")
    cell.sql(COMPACT)
    yield
    varve("clone", cell.server.catalog(cell.copy), f"--catalog={cell.backup}",
          f"--data-path={cell.server.data_path(cell.copy)}/")
    yield cell.copy, BOTH


def backup(cell, flags=("--hold=none",)):
    cell.varve("checkpoint", "create", cell.backup, *flags)
    cell.sql(COMPACT)
    yield
    copies.restore(cell.backup, cell.server, cell.copy)
    yield cell.copy, BOTH


def held_backup(cell):
    yield from backup(cell, flags=())


def recovery(cell):
    moment = copies.this_moment()
    cell.sql(COMPACT)
    yield
    varve("checkpoint", "create", cell.backup, f"--log-time={moment}",
          f"--catalog={copies.log_of(cell.server, cell.name)}")
    varve("checkpoint", "restore", cell.backup, f"--to={copies.log_of(cell.server, cell.copy)}")
    yield cell.copy, BOTH


def collect_garbage(cell):
    cell.varve("gc", "apply", "--keep-last=1")
    cell.sql(DELETE_ORPHANS)
    cell.varve("excise", "apply")
    cell.sql(CLEAN_UP)


LOSSES = {
    "nothing": lambda cell: None,
    "clean-up": lambda cell: cell.sql(CLEAN_UP),
    "interrupted clean-up": lambda cell: cell.sql(f"BEGIN; {CLEAN_UP}; ROLLBACK"),
    "orphan deletion": lambda cell: cell.sql(f"{EXPIRE}; {DELETE_ORPHANS}"),
    "gc": collect_garbage,
    "fold": lambda cell: cell.varve("maintenance", "apply"),
}
RETURNS = [restore, undrop, retract, unmerge, tag, branch, clone, backup]


class LocalMatrixTest(unittest.TestCase):
    server_class = Server

    def run_matrix(self, returns, *flags, losses=LOSSES):
        """Returns the cells that were refused."""
        server = self.enterContext(self.server_class(*flags))
        duck = server.new_shell()
        duck.sql("SET enable_external_file_cache = false")
        refused = set()
        for number, (way, loss) in enumerate(itertools.product(returns, losses)):
            with self.subTest(way=way.__name__, loss=loss):
                if not self.comes_back(Cell(server, duck, f"lake{number}"), way, LOSSES[loss]):
                    refused.add((way, loss))
        self.assertNotIn("nothing", {loss for _, loss in refused})
        return refused

    def comes_back(self, cell, way, lose):
        steps = way(cell)
        next(steps)
        lose(cell)
        before = cell.state()
        try:
            lake, rows = next(steps)
        except CommandError as error:
            self.assertIn(error.code, REFUSALS, error.message)
            self.assertEqual(cell.state(), before)
            cell.sql(f"{CLEAN_UP}; {DELETE_ORPHANS}")
            self.assertEqual(cell.state(), before)
            return False
        self.assertEqual(cell.rows(lake), list(rows))
        cell.sql(f"{EXPIRE}; {CLEAN_UP}; {DELETE_ORPHANS}", cell.copy if lake == cell.copy else None)
        self.assertEqual(cell.rows(lake), list(rows))
        cell.varve("verify", "--files")
        return True

    def test_every_return_after_every_loss(self):
        refused = self.run_matrix([*RETURNS, held_backup])
        self.assertEqual({way for way, _ in refused}, set(RETURNS))

    def test_a_server_that_writes_files_cuts_what_is_gone(self):
        losses = ["clean-up", "interrupted clean-up", "fold"]
        self.assertEqual(self.run_matrix([restore, tag, branch], losses=losses), set())

    def test_recovery_holds_its_files(self):
        self.assertEqual(self.run_matrix([recovery], copies.SHARED_LOG), set())


class BucketMatrixTest(LocalMatrixTest):
    server_class = BucketServer
