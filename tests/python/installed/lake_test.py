"""Branch blocks, errors, and texts that must stay texts."""

import contextlib
import datetime
import decimal
import pickle
import re
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import quote

import duckdb
import pytest
import varvelake

ODD = "-it's \"é\"; a=b %41 $x"


def count(lake):
    return len(lake.duckdb().sql("FROM t").fetchall())


def insert(lake):
    lake.duckdb().sql("INSERT INTO t VALUES (-1)")


def test_an_exception_keeps_the_branch(lake):
    with pytest.raises(KeyError), lake.branch("load") as load:
        insert(load)
        raise KeyError
    with lake.ref("load") as kept:
        assert count(kept) == 101
    assert count(lake) == 100
    with pytest.raises(varvelake.AlreadyExists):
        lake.branch("load")
    with lake.branch("load", replace=True) as load:
        insert(load)
        load.discard()
    assert (count(lake), lake.run("branch", "list")) == (100, [])


def test_a_block_merges_strictly_unless_told_otherwise(lake):
    with pytest.raises(varvelake.Conflict) as conflict, lake.branch("a") as a, lake.branch("b", strict=False) as b:
        for one in a, b, lake:
            insert(one)
    assert list(pickle.loads(pickle.dumps(conflict.value)).objects) == ["main.t"]
    assert count(lake) == 102
    lake.merge("a", strict=False)
    assert count(lake) == 103


def test_an_unmerge_with_nothing_to_undo_warns(lake):
    for _ in range(2):
        with lake.branch("load") as load:
            insert(load)
    lake.run("unmerge", "load")
    with pytest.warns(UserWarning, match="nothing was changed.*use 'varve restore'"):
        lake.run("unmerge", "load")
    assert count(lake) == 101


def test_an_open_transaction_prevents_the_merge(lake):
    with pytest.raises(varvelake.Refused, match="uncommitted"), lake.branch("load") as load:
        insert(load)
        load.duckdb().begin()
        insert(load)
    assert (count(lake), count(lake.ref("load"))) == (100, 101)


def test_it_can_be_committed_after_the_refusal(lake):
    with lake.branch("load") as load:
        load.duckdb().begin()
        insert(load)
        with pytest.raises(varvelake.Refused):
            load.publish()
        load.duckdb().commit()
    assert count(lake) == 101


def test_an_aborted_one_prevents_it_too(lake):
    with pytest.raises(varvelake.Refused, match="uncommitted"), lake.branch("load") as load:
        with pytest.raises(duckdb.Error):
            load.duckdb().execute("BEGIN; INSERT INTO t VALUES (error('no'))")


@pytest.mark.parametrize("connect", [lambda lake, load: load.duckdb().cursor(),
                                     lambda lake, load: load.attach(duckdb.connect()),
                                     lambda lake, load: lake.ref("load").duckdb(),
                                     lambda lake, load: load.ref("load").duckdb()])
def test_so_does_that_of_another_connection(lake, connect):
    with pytest.raises(varvelake.Refused, match="uncommitted"), lake.branch("load") as load:
        insert(load)
        other = connect(lake, load)
        other.execute("BEGIN; INSERT INTO lake.t VALUES (4)")
    assert count(lake) == 100


def test_and_it_prevents_a_merge_by_name_unless_its_branch_was_replaced(lake):
    lake.branch("load").duckdb().execute("BEGIN; INSERT INTO t VALUES (4)")
    with pytest.raises(varvelake.Refused, match="uncommitted"):
        lake.merge("load")
    insert(lake.branch("load", replace=True))
    lake.merge("load")
    assert count(lake) == 101


@pytest.mark.parametrize("arguments, flags, cause", [(("verify", "--read-files"), {}, "read_files="),
                                                     (("undrop", "a\0b"), {}, "NUL"),
                                                     (("sql",), {"c": "SELECT 1" + " " * 200_000}, "128 kB")],
                         ids=["flag", "nul", "long"])
def test_a_call_that_makes_no_command_line(lake, arguments, flags, cause):
    with pytest.raises(varvelake.InvalidArgument, match=cause):
        lake.run(*arguments, **flags)


def test_a_cursor_writes_to_the_lake_and_a_half_read_result_prevents_no_merge(lake):
    with lake.branch("load") as load:
        load.duckdb().cursor().execute("CREATE OR REPLACE TABLE t AS FROM range(300000)")
        assert load.duckdb().execute("FROM t").fetchone() == (0,)
    assert count(lake) == 300000


@pytest.mark.parametrize("connect", [lambda load: load.duckdb().cursor().cursor(),
                                     lambda load: load.attach(duckdb.connect()).execute("USE lake")])
def test_a_connection_that_outlives_its_block_writes_nowhere(lake, connect):
    with lake.branch("load") as load:
        survivor = connect(load)
        survivor.execute("INSERT INTO t VALUES (-1)")
    with lake.branch("load"):
        for statement in "INSERT INTO t VALUES (-2)", "CREATE TABLE late AS FROM range(30)":
            with pytest.raises(duckdb.Error):
                survivor.execute(statement)
    assert (count(lake), lake.duckdb().execute("SHOW TABLES").fetchall()) == (101, [("t",)])


def test_each_write_of_a_thread_that_outlasts_the_block_is_kept_or_fails(lake):
    has_written = threading.Event()

    def write(cursor):
        for written in range(200):
            try:
                cursor.execute("INSERT INTO t VALUES (-1)")
            except duckdb.Error:
                return written
            finally:
                has_written.set()
            time.sleep(0.02)
        return 200

    with ThreadPoolExecutor(1) as pool:
        with contextlib.suppress(varvelake.Refused), lake.branch("load") as load:
            writer = pool.submit(write, load.duckdb().cursor())
            has_written.wait()
        acknowledged = writer.result()
    if lake.run("branch", "list"):
        lake.merge("load")
    assert acknowledged > 0 and count(lake) == 100 + acknowledged


def test_a_lake_that_duckdb_creates_has_the_version_of_all_clients_too(lake):
    with varvelake.open("lake.varve", "more", metadata_schema="other") as other:
        assert other.run("sql", c="SELECT value FROM ducklake_metadata WHERE key = 'version'") == [{"value": "1.0"}]


def test_branches_do_not_nest(lake):
    with pytest.raises(varvelake.Refused, match="nested"):
        lake.branch("outer").branch("inner")


def test_a_replaced_branch_is_not_taken_for_its_successor(lake):
    old = lake.branch("load")
    insert(old)
    new = lake.branch("load", replace=True)
    new.duckdb().sql("DELETE FROM t")
    with pytest.raises(duckdb.Error):
        count(old)
    for action in old.publish, old.discard, old.golden:
        with pytest.raises(varvelake.NotFound):
            action()
    assert (count(lake), count(new)) == (100, 0)


def test_simultaneous_replacements_get_branches_of_their_own(lake):
    def replace(_):
        with varvelake.open("lake.varve") as own:
            return re.search(r"load~(\d+)", own.branch("load", replace=True).conninfo)[1]

    with ThreadPoolExecutor(8) as pool:
        assert len(set(pool.map(replace, range(24)))) == 24


def test_a_block_beside_a_replacement_publishes_its_own_rows_or_fails(lake):
    published = 0
    with varvelake.open("lake.varve") as rival:
        for delay in range(0, 60, 4):
            replacement = threading.Timer(delay / 1000, lambda: rival.branch("load", replace=True))
            with contextlib.suppress(varvelake.Error):
                with lake.branch("load", replace=True) as load:
                    insert(load)
                    replacement.start()
                published += 1
            replacement.join()
            assert count(lake) == 100 + published


def test_run_pins(lake):
    lake.run("pin", "p")
    assert [pin["name"] for pin in lake.run("pins")] == ["p"]


def test_a_branch_is_restored_by_itself(lake):
    insert(lake)
    load = lake.branch("load")
    load.restore("t", to=1)
    assert (count(lake), count(load)) == (101, 100)


def test_a_closed_connection_is_replaced_while_the_lake_is_open(lake):
    lake.duckdb().close()
    assert count(lake) == 100
    lake.close()
    with pytest.raises(varvelake.Error, match="closed"):
        lake.duckdb()


def test_a_naive_time_is_local(lake, monkeypatch):
    with monkeypatch.context() as patch:
        patch.setenv("TZ", "JST-9")
        time.tzset()
        before = datetime.datetime.now()
        lake.duckdb().sql("DELETE FROM t")
        lake.restore("t", to=before)
    time.tzset()
    assert count(lake) == 100


def test_a_mistaken_time_is_reported(lake):
    with pytest.warns(UserWarning, match="in the future"):
        lake.restore("t", to=datetime.date.today() + datetime.timedelta(days=2))
    for moment in True, "2027-01-01", datetime.datetime.min:
        with pytest.raises(varvelake.InvalidArgument):
            lake.restore("t", to=moment)


def test_errors_are_typed(lake, tmp_path):
    with pytest.raises(varvelake.NotFound):
        varvelake.open("typo.varve")
    assert list(tmp_path.glob("typo*")) == []
    with pytest.raises(varvelake.InvalidArgument):
        varvelake.open("failed.varve", data_path="failed", no_such_flag=True)
    assert not (tmp_path / "failed.varve").exists()
    with pytest.raises(duckdb.Error):
        varvelake.open("failed.varve", data_path="failed", metadata_schema="pg_catalog")
    with pytest.raises(varvelake.InvalidArgument):
        varvelake.connect(lake.conninfo)
    with pytest.raises(varvelake.InvalidArgument, match="lifetime=60"):
        lake.branch("b", lifetime=60)
    with pytest.raises(varvelake.NotFound, match="data_path"):
        varvelake.open("failed.varve")
    with pytest.raises(varvelake.NotFound):
        lake.restore("--all", to=0)
    with pytest.raises(varvelake.InvalidArgument):
        lake.branch(ODD)
    with pytest.raises(varvelake.InvalidArgument):
        varvelake.connect("http://127.0.0.1")
    with pytest.raises(duckdb.Error, match="relocate"):
        varvelake.open("lake.varve", data_path="other")


def test_names_and_paths_stay_text(tmp_path):
    name = '"' + ODD.replace('"', '""') + '"'
    with varvelake.open(tmp_path / ODD, tmp_path / f"{ODD} data") as lake:
        lake.duckdb().sql(f"CREATE TABLE {name} AS FROM range(50); DROP TABLE {name}")
        lake.restore(ODD, to=1)
        assert len(lake.attach(duckdb.connect(), ODD).execute(f"FROM {name}.main.{name}").fetchall()) == 50
    assert len(list((tmp_path / f"{ODD} data").rglob("*.parquet"))) == 1


def test_a_server_with_passwords(lake, tmp_path):
    lake.run("sql", c="CREATE USER bo PASSWORD 'pw'")
    lake.run("sql", c="GRANT SELECT ON t TO bo")
    password = ODD.replace("é", "\\")
    lake.run("user", "add", "ana", role="writer", password=password)
    for action, refused in ("passwd", "two\nlines"), ("drop", "unused"):
        with pytest.raises(varvelake.InvalidArgument, match="password="):
            lake.run("user", action, "ana", password=refused)
    lake.close()
    with subprocess.Popen(["varve", "serve", "--catalog=lake.varve", "--listen=127.0.0.1:0"], stdout=subprocess.PIPE,
                          text=True) as server:
        try:
            address = server.stdout.readline().split()[-1]
            with varvelake.connect(f"postgresql://ana:{quote(password)}@{address}/lake") as remote:
                with remote.branch("load") as load:
                    insert(load)
                assert count(remote) == 101
                with pytest.raises(varvelake.Refused, match="permission"):
                    remote.run("user", "list")
                assert "%41" not in remote.conninfo
            with pytest.raises(varvelake.Refused, match="password"):
                varvelake.connect(f"postgresql://ana:wrong@{address}")
            test = tmp_path / "own_test.py"
            test.write_text("def test(varve_lake): pass")
            report = subprocess.run([sys.executable, "-m", "pytest", test, f"--varve-lake=ana:sekret@{address}"],
                                    capture_output=True, text=True).stdout
            assert "Refused" in report and "sekret" not in report
            with varvelake.connect(f"postgresql://bo:pw@{address}") as limited:
                assert count(limited) == 101
                with pytest.raises(varvelake.Refused, match="LAKE@load"):
                    limited.ref("load")
            with pytest.raises(varvelake.Unavailable, match="varvelake.connect"):
                varvelake.open("lake.varve")
        finally:
            server.kill()


def test_rows_keep_their_columns_and_digits(lake):
    long = "12345678901234567890.123"
    assert lake.run("sql", c=f"SELECT 0.1::float8 AS a, {long} AS a, '7' AS a_") == [
        {"a": 0.1, "a__": decimal.Decimal(long), "a_": "7"}]
    lake.duckdb().sql("DROP TABLE t")
    assert {"relation": "ducklake_table", "added": 1, "ended": 0} in lake.run("undrop", "t")


def test_a_wildcard_in_the_data_path_is_reported_at_once(tmp_path):
    with pytest.warns(UserWarning, match="wildcards"):
        varvelake.open(tmp_path / "lake.varve", tmp_path / "data[1]").close()


def test_so_is_the_data_path_of_another_lake(tmp_path):
    with varvelake.open(tmp_path / "a.varve", tmp_path / "data") as first:
        first.duckdb().sql("CREATE TABLE t AS FROM range(100)")
    with pytest.warns(UserWarning, match="is that of another lake"):
        varvelake.open(tmp_path / "b.varve", tmp_path / "data").close()


def test_a_flag_takes_a_list(lake):
    lake.branch("b").duckdb().sql('CREATE TABLE a (i int); CREATE TABLE b (i int); CREATE TABLE "a,b" (i int);'
                                  'CREATE TABLE c (i int)')
    for names in [], [""], ["a,b"], ['"a', 'b"']:
        with pytest.raises(varvelake.InvalidArgument, match="list of names"):
            lake.run("merge", "b", only=names)
    lake.run("merge", "b", only=['"a,b"', "c"])
    assert {"a", "b", "a,b", "c"} & {name for name, in lake.duckdb().sql("SHOW TABLES").fetchall()} == {"a,b", "c"}


def test_what_is_no_argument_is_refused(lake):
    for call in lambda: lake.branch(None), lambda: lake.run("undrop", ["t"]):
        with pytest.raises(varvelake.InvalidArgument, match="expected a text"):
            call()
    with pytest.raises(varvelake.InvalidArgument, match="'varve export' in a shell"):
        lake.run("export", to="csv:out")


def test_a_relocation_to_a_mistyped_path_is_refused(lake):
    with pytest.raises(varvelake.Refused, match="files are not there"):
        lake.run("relocate", "typo")


def test_the_only_lake_is_found_in_any_schema(tmp_path):
    catalog, data = tmp_path / "lake", tmp_path / "data"
    with varvelake.open(catalog, data, metadata_schema="My lake") as lake:
        lake.duckdb().sql("CREATE TABLE t AS FROM range(50)")
    for data_path in None, data:
        with varvelake.open(catalog, data_path) as lake:
            assert count(lake) == 50
    with varvelake.open(catalog, tmp_path / "more", metadata_schema="other") as other:
        other.run("checkpoint", "create", tmp_path / "backup")
        assert other.run("sql", c="SELECT count(*) FROM ducklake_table") == [{"count": 0}]
        with pytest.raises(varvelake.InvalidArgument, match="My lake"):
            varvelake.open(catalog, data)


def test_a_wrong_method_names_the_right_one(lake):
    with pytest.raises(varvelake.InvalidArgument, match="check_golden"):
        lake.run("golden")
    with pytest.raises(varvelake.InvalidArgument, match="open or connect"):
        lake.ref("main")


def test_what_would_lock_the_user_out_is_refused(lake):
    with pytest.raises(varvelake.InvalidArgument, match="DuckDB 1.5"):
        lake.run("migrate")
    with pytest.raises(varvelake.InvalidArgument, match="63 bytes"):
        varvelake.open("lake.varve", "more", metadata_schema="s" * 64)


def test_a_block_says_what_became_of_its_branch(lake):
    with pytest.raises(varvelake.NotFound, match="through another call"), lake.branch("load") as load:
        insert(load)
        lake.merge("load")
    assert count(lake) == 101


def test_a_branch_that_is_closed_in_its_block_is_kept(lake):
    with pytest.raises(varvelake.Error, match="was kept"), lake.branch("load") as load:
        load.duckdb().sql("DELETE FROM t")
        load.close()
    assert (count(lake), count(lake.ref("load"))) == (100, 0)
