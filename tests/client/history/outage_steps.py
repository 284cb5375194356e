"""A step in which the object store fails under clients that stay attached."""

import random
import re
import time
from concurrent.futures import ThreadPoolExecutor, wait

from harness import TIMEOUT_SECONDS, CommandError
from history import checks, write_steps
from history.lake import Mismatch
from history.steps import CHANGES, pick, pick_table, step

DISCONNECTED = "server closed the connection|terminating connection"
NOT_COMMITTED = f"nothing was committed|not known whether the commit was made|in a read-only transaction|{DISCONNECTED}"
MOST_CONNECTIONS = 4

# A server may let a reader wait for the commit that is under way. So the commit fails after this time at the latest.
READING_SECONDS = 1


def draw_write(lake, rng, name):
    """A statement, and a function that applies it to a State that may have other new rows and tables."""
    if name == "create_table":
        i = lake.serial()
        definition, table = write_steps.new_table(lake, rng, pick(rng, lake.model.now.schemas), f"t{i}")
        return f"CREATE {definition}", lambda state: state.with_table(i, table)
    i, table = pick_table(rng, lake.model.now)
    statement, changed = CHANGES[name](lake, rng, table)
    return statement, lambda state: state.altered(i, rows=state.tables[i].rows | changed.rows)


def send(lake, shell, statements):
    lake.note(f"client {lake.clients.index(shell)}: {statements}")
    shell.sql(statements)


def commit(lake, shell, statements, apply):
    send(lake, shell, statements)
    lake.committed(apply(lake.model.now))


def lose_race(lake, rng, loser, winner):
    """The server treats a connection differently once it has had to repeat a commit."""
    statement, apply = draw_write(lake, rng, "insert_file")
    send(lake, loser, f"BEGIN; {statement}")
    commit(lake, winner, *draw_write(lake, rng, "insert_file"))
    commit(lake, loser, "COMMIT", apply)


def fail_to_commit(lake, shell, statement):
    try:
        send(lake, shell, statement)
    except CommandError as error:
        if re.search(NOT_COMMITTED, error.message):
            return
        raise
    raise Mismatch("a commit was acknowledged without the store")


def read(lake, seed, shell):
    """A writer that has lost its store closes its connections, and a client finds that out by using each."""
    for _ in range(MOST_CONNECTIONS):
        try:
            return read_once(lake, seed, shell)
        except CommandError as error:
            if not re.search(DISCONNECTED, error.message):
                raise
    return read_once(lake, seed, shell)


def read_once(lake, seed, shell):
    """The present is the model's, which has no commit that failed."""
    rng = random.Random(seed)
    for i in lake.model.now.tables:
        checks.check_answers(lake, rng, lake.model.head, i, shell)
    checks.check_names(lake, shell)
    checks.compare("the latest snapshot", [(lake.model.head,)], shell.sql("SELECT id::INT FROM current_snapshot()"))


def commit_when_possible(lake, shell, statement, apply):
    """The server takes a moment to find that the store is back."""
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while True:
        try:
            return commit(lake, shell, statement, apply)
        except CommandError as error:
            if not re.search(NOT_COMMITTED, error.message) or time.monotonic() > deadline:
                raise
        lake.world.transcript.pop()
        time.sleep(0.25)


@step(3)
def outage(lake, rng):
    """Other commits of the same kinds follow those that failed, so that they would get the same ids."""
    store, kinds = lake.world.store, ["insert_file", "insert_inlined", "create_table"]
    first, second = rng.choices(kinds, [3, 1, 2], k=2)
    failing = [draw_write(lake, rng, name)[0] for name in (first, second)]
    loader, *readers = rng.sample(lake.clients, len(lake.clients))
    for reader in readers:
        lose_race(lake, rng, reader, loader)

    lake.note("the store falls silent")
    store.fall_silent()
    with ThreadPoolExecutor(len(lake.clients)) as pool:
        try:
            loading = pool.submit(fail_to_commit, lake, loader, failing[0])
            while not store.holds_commit.wait(0.01) and not loading.done():
                pass
            reading = [pool.submit(read, lake, rng.random(), reader) for reader in readers]
            wait(reading, READING_SECONDS)
        finally:
            lake.note("the store refuses")
            store.refuse()
    for work in (loading, *reading):
        work.result()
    fail_to_commit(lake, rng.choice(lake.clients), failing[1])
    read(lake, rng.random(), rng.choice(lake.clients))

    lake.note("the store is back")
    store.resume()
    commit_when_possible(lake, rng.choice(lake.clients), *draw_write(lake, rng, first))
    for shell in lake.clients:
        read(lake, rng.random(), shell)
    for shell in readers:
        commit(lake, shell, *draw_write(lake, rng, "insert_file"))
    read(lake, rng.random(), loader)
