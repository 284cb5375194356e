"""Runs one seeded history."""

import contextlib
import random
import uuid

import psycopg2

from by_name import operations, writes
from by_name.consumers import Mirror, check_export
from by_name.lake import Lake
from harness import Server

LENGTH = 36


class HistoryFailed(AssertionError):
    pass


def draw(rng, weights):
    return rng.choices(list(weights), list(weights.values()))[0]


def take_step(lake, mirror):
    """Returns False if it has done nothing."""
    step = None
    if lake.rng.random() < 0.4:
        ref = (step := draw(lake.rng, operations.OPERATIONS))(lake)
    else:
        ref = (operations.choose_branch(lake) if lake.rng.random() < 0.7 else None) or lake.main
        if draw(lake.rng, writes.WRITES)(lake, ref) is False:
            return False
    if ref:
        lake.note_commit(ref)
    if ref and step:
        lake.check(ref)
    if ref is lake.main:
        if step in (operations.merge, operations.load_as_limited_user, *operations.UNDOS):
            mirror.poll(is_undo=step in (operations.unmerge, operations.restore))
        else:
            mirror.skip()
    return ref is not False


@contextlib.contextmanager
def new_database(postgres):
    name = f"d{uuid.uuid4().hex}"
    with contextlib.closing(psycopg2.connect(postgres, dbname="postgres")) as connection:
        connection.autocommit = True
        connection.cursor().execute(f"CREATE DATABASE {name}")
        yield f"{postgres} dbname={name}"
        connection.cursor().execute(f"DROP DATABASE {name} WITH (FORCE)")


def run(seed, maintains=False, postgres=None, environment=None):
    """Returns its tally. With the connection string of a PostgreSQL, the lake is exported at the end."""
    rng = random.Random(seed)
    with Server(*["--maintain"] * maintains, environment=environment) as server:
        if rng.random() < 0.25:
            server.set_role("admin")
        lake = Lake(server, rng)
        try:
            if server.login:
                lake.varve("sql", "-c", """CREATE USER loader PASSWORD 'pw'; GRANT reader ON DATABASE lake TO loader;
                                           GRANT writer ON DATABASE "lake@ld/*" TO loader""")
            for _ in range(3):
                writes.create(lake, lake.main)
            lake.note_commit(lake.main)
            mirror = Mirror(lake)
            mirror.skip()
            for _ in range(LENGTH):
                while not take_step(lake, mirror):
                    pass
            for ref in lake.main, *lake.refs.values():
                lake.check(ref)
            lake.varve("maintenance", "pause")
            lake.varve("verify", "--files")
            if postgres:
                with new_database(postgres) as conninfo:
                    check_export(lake, conninfo)
        except Exception as error:
            raise HistoryFailed("\n".join([*lake.transcript, f"seed {seed}: {error!r:.80}", str(error)])) from error
        return lake.tally
