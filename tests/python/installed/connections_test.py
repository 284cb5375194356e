"""Each way to write through Lake.duckdb() reaches the lake or branch, or raises an error.

These tests also run with --without-extensions (conftest.py), where a merge moves no rows. So they read each table back
where it was written, through another DuckDB instance.
"""

import threading
import time
from concurrent.futures import ThreadPoolExecutor

import duckdb
import pandas
import pyarrow
import pytest
import varvelake
from varvelake import _connections

ROWS = pyarrow.table({"id": range(30)})
FRAME = pandas.DataFrame({"id": range(30)})
SAVE = "CREATE TABLE saved AS SELECT range AS id FROM range(30)"


def sum_on_branch(lake, table):
    with lake.ref("load") as kept:
        return kept.duckdb().execute(f"SELECT sum(id) FROM lake.main.{table}").fetchone()[0]


def in_thread(function):
    with ThreadPoolExecutor(1) as pool:
        return pool.submit(function).result()


def test_every_kind_of_connection_writes_to_its_branch(lake):
    load = lake.branch("load")
    own = load.duckdb()
    connections = {"own": own, "a_cursor": own.cursor(), "a_duplicate": own.duplicate(),
                   "a_cursor_of_a_cursor": own.cursor().cursor(), "of_a_thread": in_thread(own.cursor),
                   "after_a_reset": own.cursor().execute("USE memory; RESET search_path"),
                   "beside_a_use": own.cursor().execute("USE memory").cursor()}
    writes = {"execute": lambda connection, name: connection.execute(SAVE.replace("saved", name)),
              "sql": lambda connection, name: connection.sql(SAVE.replace("saved", name)),
              "relation": lambda connection, name: connection.sql("FROM range(30) r(id)").create(name),
              "arrow": lambda connection, name: connection.from_arrow(ROWS).create(name),
              "pandas": lambda connection, name: connection.from_df(FRAME).create(name),
              "appended": lambda connection, name: connection.execute(f"CREATE TABLE {name} (id INT)").append(
                  name, FRAME),
              "registered": lambda connection, name: connection.register("given", ROWS).execute(
                  f"CREATE TABLE {name} AS FROM given"),
              "variable": lambda connection, name: connection.execute(f"CREATE TABLE {name} AS FROM FRAME")}
    for kind, connection in connections.items():
        for way, write in writes.items():
            write(connection, f"{kind}_{way}")
    expected = len(connections) * len(writes) * 30
    del connections, connection  # a cursor of a cursor would keep the instance open
    load.close()
    with lake.ref("load") as kept:
        tables = " UNION ALL ".join(f"FROM lake.main.{name}" for name, in kept.duckdb().execute(
            "SELECT table_name FROM duckdb_tables() WHERE database_name = 'lake' AND table_name <> 't'").fetchall())
        assert kept.duckdb().execute(f"SELECT count(*) FROM ({tables})").fetchall() == [(expected,)]
    assert lake.duckdb().execute("SHOW TABLES").fetchall() == [("t",)]


def test_threads_that_ask_at_once_get_one_connection(lake):
    load = lake.branch("load")
    together = threading.Barrier(4)

    def write(number):
        together.wait()
        connection = load.duckdb()
        connection.cursor().execute(SAVE.replace("saved", f"saved_{number}"))
        return connection

    with ThreadPoolExecutor(4) as pool:
        assert all(connection is load.duckdb() for connection in pool.map(write, range(4)))
    load.close()
    assert [sum_on_branch(lake, f"saved_{number}") for number in range(4)] == [435] * 4


def start_query(pool, connection, is_released):
    """Returns when a query runs on the connection. It stays in a function until `is_released` returns."""
    has_started = threading.Event()

    def pause() -> int:
        has_started.set()
        is_released()
        return 1

    connection.create_function("pause", pause, side_effects=True)
    query = pool.submit(lambda: connection.execute("SELECT pause()").fetchall())
    assert has_started.wait(60), query.exception(0)
    return query


def test_a_thread_gets_a_cursor_while_the_connection_is_at_work(lake):
    release = threading.Event()
    with ThreadPoolExecutor(1) as pool:
        query = start_query(pool, lake.duckdb(), release.wait)
        try:
            assert lake.duckdb().cursor().execute("SELECT count(*) FROM t").fetchall() == [(100,)]
        finally:
            release.set()
        assert query.result() == [(1,)]


def test_closing_ends_a_query_of_another_thread(lake):
    connection = lake.duckdb()
    with ThreadPoolExecutor(1) as pool:
        start_query(pool, connection, lambda: time.sleep(0.3))
        lake.close()
    with pytest.raises(duckdb.ConnectionException):
        connection.execute("SELECT 1")


def test_closing_waits_for_the_cursor_of_another_thread(lake):
    cursor = lake.duckdb().cursor()
    with ThreadPoolExecutor(1) as pool:
        start_query(pool, cursor, lambda: time.sleep(0.3))
        lake.close()
    with pytest.raises(duckdb.ConnectionException):
        cursor.execute("SELECT 1")


def test_nothing_of_a_block_writes_after_its_end(lake):
    with lake.branch("load") as load:
        connection = load.duckdb()
        cursor = connection.cursor()
        relation = connection.sql("FROM range(30)")
    for write in (lambda: connection.execute(SAVE), lambda: cursor.execute(SAVE), lambda: relation.create("saved"),
                  connection.cursor):
        with pytest.raises(duckdb.ConnectionException):
            write()
    with pytest.raises(varvelake.Error, match="closed"):
        load.duckdb()


@pytest.mark.parametrize("statements", [f"BEGIN; {SAVE}", "BEGIN"])
def test_a_block_with_an_open_transaction_is_not_published(lake, statements):
    with pytest.raises(varvelake.Refused, match="uncommitted"), lake.branch("load") as load:
        load.duckdb().execute(statements)
    assert [branch["name"] for branch in lake.run("branch", "list")] == ["load"]


def test_a_block_with_a_half_read_arrow_stream_ends_without_an_error_of_duckdb(lake):
    try:
        with lake.branch("load") as load:
            reader = load.duckdb().sql("FROM range(10000000)").to_arrow_reader(10)
            reader.read_next_batch()
    except varvelake.Refused as refusal:  # DuckDB 2.0 runs nothing else on the connection meanwhile
        assert "unread result" in str(refusal)
        lake.merge("load")
    assert lake.run("branch", "list") == []


def test_asking_for_the_connection_keeps_its_result_and_its_transaction(lake):
    lake.duckdb().execute("BEGIN; DELETE FROM t WHERE id < 10; FROM t ORDER BY id")
    assert [lake.duckdb().fetchone() for _ in range(2)] == [(10,), (11,)]
    assert lake.duckdb().execute("ROLLBACK; SELECT count(*) FROM t").fetchall() == [(100,)]


def test_a_duckdb_whose_cursors_start_elsewhere_is_refused(monkeypatch):
    """An instance that is opened in memory plays such a version of DuckDB."""
    connect = duckdb.connect
    monkeypatch.setattr(duckdb, "connect", lambda *arguments, **options: connect().execute(
        "ATTACH ':memory:' AS first; USE first; DETACH memory"))
    with pytest.raises(varvelake.Error, match="cursors would write to"):
        _connections.new_connection("ATTACH OR REPLACE ':memory:' AS lake")


def test_attach_does_not_replace_a_database_of_the_caller(lake):
    connection = duckdb.connect().execute("ATTACH ':memory:' AS lake; CREATE TABLE lake.own AS SELECT 1")
    with pytest.raises(duckdb.Error, match="already exists"):
        lake.branch("load").attach(connection)
    assert connection.execute("FROM lake.own").fetchall() == [(1,)]


def test_the_server_creates_the_lake_in_the_version_of_all_clients(lake, tmp_path):
    settings = {row["key"]: row["value"] for row in lake.run("sql", c="SELECT * FROM ducklake_metadata")}
    assert (settings["version"], settings["data_path"]) == ("1.0", f"{tmp_path}/data/")
    assert settings["created_by"].startswith("Varve")
