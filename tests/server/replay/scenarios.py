"""Sessions in which a served lake could lose data. Each takes a Recorder (record.py) and checks what DuckDB reads."""

import unittest

from tests.client.harness import CommandError
from tests.server.replay.transcript import ROOT

SCENARIOS = {}
CHECKPOINT = "CALL lake.set_option('delete_older_than', '0 seconds'); CHECKPOINT"
EXPIRING_CHECKPOINT = f"CALL lake.set_option('expire_older_than', '0 seconds'); {CHECKPOINT}"
EXPIRE = "CALL ducklake_expire_snapshots('lake', older_than => now())"
CLEAN_UP = "CALL ducklake_cleanup_old_files('lake', cleanup_all => true)"
DELETE_ORPHANS = "CALL ducklake_delete_orphaned_files('lake', cleanup_all => true)"

check = unittest.TestCase()


def scenario(function):
    SCENARIOS[function.__name__] = function
    return function


def administer(server, command):
    server.perform("command", "lake", *command.split())


def two_files(server):
    """Table t holds range(200) after snapshots 1 and 2."""
    duck = server.attach()
    duck.sql("CREATE TABLE t AS FROM range(100) r(i); INSERT INTO t FROM range(100, 200)")
    return duck


def pinned_clone(server):
    administer(server, "pin keep")
    administer(server, f"clone {ROOT}/lakes/clone --data-path={ROOT}/clone.files/")
    return server.attach("clone")


def plain_session(server):
    """A function that runs PostgreSQL statements through DuckDB, and the shell, which has the catalog as `pg`."""
    duck = server.attach()
    duck.sql(f"ATTACH '{server.conninfo()}' AS pg (TYPE postgres)")
    return lambda sql: duck.sql(f"CALL postgres_execute('pg', $${sql}$$)"), duck


def expect_values(server, values, table="t", lake="lake"):
    """Reads with a new shell, which has no file cached."""
    # No ORDER BY: after a rewrite, DuckDB 1.5 narrows the table's bounds and then garbles older values when it sorts.
    check.assertCountEqual(server.attach(lake).sql(f"SELECT i FROM {table}"), [(value,) for value in values])


@scenario
def undrop_then_checkpoint(server):
    duck = two_files(server)
    duck.sql("DROP TABLE t")
    administer(server, "undrop main.t")
    duck.sql(f"CALL lake.set_option('target_file_size', '100B'); {EXPIRING_CHECKPOINT}")  # too small to merge into
    expect_values(server, range(200))


@scenario
def undrop_schema_then_expire(server):
    server.attach().sql("CREATE SCHEMA s; CREATE TABLE s.u (i INT); INSERT INTO s.u VALUES (7); DROP SCHEMA s CASCADE")
    administer(server, "undrop s")
    server.attach().sql(EXPIRE)
    expect_values(server, [7], "s.u")


@scenario
def restore_then_expire(server):
    duck = two_files(server)
    duck.sql("DELETE FROM t")
    administer(server, "restore main.t --to=2")
    duck.sql(f"{EXPIRE}; {CLEAN_UP}")
    expect_values(server, range(200))


@scenario
def clone_checkpoints(server):
    two_files(server)
    pinned_clone(server).sql(CHECKPOINT)
    expect_values(server, range(200))


@scenario
def clone_drops_and_expires(server):
    two_files(server)
    pinned_clone(server).sql(f"DROP TABLE t; {EXPIRE}; {CLEAN_UP}")
    expect_values(server, range(200))


@scenario
def origin_and_clone_delete_orphans(server):
    for duck in two_files(server), pinned_clone(server):
        duck.sql(f"INSERT INTO t FROM range(200, 300); {DELETE_ORPHANS}")
    for lake in "lake", "clone":
        expect_values(server, range(300), lake=lake)


@scenario
def origin_checkpoints(server):
    origin = two_files(server)
    pinned_clone(server)
    origin.sql(CHECKPOINT)
    expect_values(server, range(200), lake="clone")


@scenario
def origin_replaces_delete_file(server):
    origin = two_files(server)
    origin.sql("DELETE FROM t WHERE i < 20")
    pinned_clone(server)
    origin.sql(f"DELETE FROM t WHERE i < 40; {CLEAN_UP}; {DELETE_ORPHANS}")
    expect_values(server, range(20, 200), lake="clone")


@scenario
def pin_then_compaction(server):
    duck = two_files(server)
    administer(server, "pin keep")
    duck.sql(f"INSERT INTO t FROM range(50); {CHECKPOINT}; DELETE FROM t WHERE i < 195; CHECKPOINT")
    expect_values(server, range(200), "t AT (VERSION => 2)")


@scenario
def pin_then_expiring_checkpoint(server):
    duck = two_files(server)
    administer(server, "pin keep")
    duck.sql(f"DELETE FROM t; INSERT INTO t FROM range(50); {EXPIRING_CHECKPOINT}")
    check.assertEqual(duck.sql("SELECT count(*) FROM lake.snapshots()"), [(2,)])
    expect_values(server, range(200), "t AT (VERSION => 2)")
    administer(server, "unpin keep")
    duck.sql(f"{EXPIRE}; {CLEAN_UP}")
    check.assertEqual(len(server.files()), 1)


@scenario
def retention_while_served(server):
    duck = two_files(server)
    for command in "pin job --for=2h", "unpin job", "expire 1", "gc apply --keep-last=1", "excise apply":
        administer(server, command)
    check.assertEqual(duck.sql("SELECT snapshot_id FROM lake.snapshots()"), [(2,)])
    expect_values(server, range(200))


@scenario
def retention_during_conflict(server):
    loser = two_files(server)
    loser.sql("BEGIN; UPDATE t SET i = -1 WHERE i = 0")
    server.attach().sql("UPDATE t SET i = 200 WHERE i = 0; CREATE SCHEMA later")
    administer(server, "gc apply --keep-last=1")
    administer(server, "excise apply")
    with check.assertRaisesRegex(CommandError, "(?i)conflict"):
        loser.sql("COMMIT")
    expect_values(server, range(1, 201))


@scenario
def flush_during_shutdown(server):
    duck = two_files(server)
    duck.sql("INSERT INTO t VALUES (200), (201); BEGIN; CALL ducklake_flush_inlined_data('lake')")
    server.perform("begin_shutdown")
    duck.sql("COMMIT")
    duck.close()
    server.perform("restart")
    expect_values(server, range(202))


@scenario
def inlined_edge_values(server):
    duck = server.attach()
    for value in "to_microseconds(9223372036854775807)", "'-nan'::DOUBLE":
        duck.sql(f"CREATE OR REPLACE TABLE t AS SELECT {value} AS v")
        check.assertEqual(duck.sql("SELECT v::VARCHAR FROM t"), duck.sql(f"SELECT ({value})::VARCHAR"))


@scenario
def inlined_varchar_of_another_client(server):
    execute, duck = plain_session(server)
    duck.sql("CALL lake.set_option('data_inlining_row_limit', 0); CREATE TABLE t (i VARCHAR)")
    texts = ["plain", r"\\host\\dir", r"room\101", r"C:\temp"]
    rows = ", ".join(f"({row_id}, 1, NULL, '{text}')" for row_id, text in enumerate(texts))
    execute(f"""
        CREATE TABLE ducklake_inlined_data_1_1 (row_id BIGINT, begin_snapshot BIGINT, end_snapshot BIGINT, i VARCHAR);
        INSERT INTO ducklake_inlined_data_tables VALUES (1, 'ducklake_inlined_data_1_1', 1);
        INSERT INTO ducklake_inlined_data_1_1 VALUES {rows}""")
    expect_values(server, texts)


@scenario
def column_named_ctid(server):
    with check.assertRaisesRegex(CommandError, "system column"):
        server.attach().sql("SET ducklake_max_retry_count = 0; CREATE TABLE t (i INT, ctid INT)")


@scenario
def ddl_during_insert(server):
    (execute, duck), (write, _) = plain_session(server), plain_session(server)
    execute("CREATE TABLE notes (i int PRIMARY KEY)")
    for value, ddl in enumerate(["ALTER TABLE notes ADD COLUMN remark text", "TRUNCATE notes", "DROP TABLE notes"]):
        duck.sql("BEGIN; FROM pg.ducklake_metadata")  # its snapshot is older than the insert
        write(f"INSERT INTO notes VALUES ({value})")
        execute(ddl)
        with check.assertRaisesRegex(CommandError, "could not serialize|conflict"):
            duck.sql("COMMIT")
    check.assertEqual(duck.sql("FROM postgres_query('pg', 'SELECT count(*) FROM notes')"), [(3,)])


@scenario
def migration_during_insert(server):
    (execute, duck), writer = plain_session(server), server.attach()
    writer.sql("CREATE TABLE t (i INT); INSERT INTO t VALUES (1)")
    duck.sql("BEGIN; FROM pg.ducklake_metadata")
    writer.sql("INSERT INTO t VALUES (2)")
    for column in "row_id", "begin_snapshot", "end_snapshot":
        execute(f"ALTER TABLE ducklake_inlined_data_1_1 RENAME COLUMN {column} TO _ducklake_{column}")
    duck.sql("COMMIT")
    check.assertCountEqual(duck.sql("SELECT i FROM pg.ducklake_inlined_data_1_1"), [(1,), (2,)])
