"""The server of open lives as long as its users, and no longer."""

import contextlib
import os
import shutil
import signal
import subprocess
import sys
import time
from pathlib import Path

import duckdb
import pytest
import varvelake

USER = "import varvelake; varvelake.open('lake.varve', 'data'); print('open', flush=True); input()"


def servers():
    """The process ids of those that serve lake.varve."""
    found = []
    for file in Path("/proc").glob("[0-9]*/cmdline"):
        with contextlib.suppress(OSError):
            if f"\0serve\0--catalog={Path.cwd()}/lake.varve\0".encode() in file.read_bytes():
                found.append(int(file.parent.name))
    return found


def wait_until(condition):
    deadline = time.monotonic() + 120
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.05)


def test_processes_share_one_server_until_the_last_is_killed(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    users = [subprocess.Popen([sys.executable, "-c", USER], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
             for _ in range(3)]
    assert [user.stdout.readline() for user in users] == [b"open\n"] * 3
    [server] = servers()
    for user in users:
        varvelake.open("lake.varve").close()
        assert servers() == [server]
        user.kill()
        user.communicate()
    wait_until(lambda: not servers())


def test_the_last_close_waits_for_the_server(lake):
    assert servers()
    lake.close()
    assert not servers()


def kill_server():
    [server] = servers()
    os.kill(server, signal.SIGKILL)
    wait_until(lambda: server not in servers())


def test_a_restart_keeps_the_branch_of_a_block(lake):
    with pytest.raises(varvelake.Refused, match="restarted"), lake.branch("load") as load:
        load.duckdb().sql("INSERT INTO t VALUES (1)")
        other = load.attach(duckdb.connect()).execute("BEGIN; INSERT INTO lake.t FROM range(50)")
        kill_server()
    pytest.raises(duckdb.Error, other.commit)
    assert "main.t: 100 rows" in lake.golden()
    assert "main.t: 101 rows" in lake.ref("load").golden()


def test_a_transaction_that_has_lost_its_server_is_closed(lake):
    lake.duckdb().execute("BEGIN; INSERT INTO t FROM range(50)")
    kill_server()
    lake.close()
    with varvelake.open("lake.varve") as reopened:
        assert "main.t: 100 rows" in reopened.golden()


def test_lakes_with_one_data_path_keep_each_others_files(lake):
    with varvelake.open("other.varve", data_path="data") as other:
        other.duckdb().sql("CREATE TABLE t AS SELECT range AS id FROM range(100)")
        for one in lake, other:
            with pytest.raises(duckdb.Error, match="another lake has files"):
                one.duckdb().execute("CALL ducklake_delete_orphaned_files('lake', cleanup_all => true)")
        assert [one.duckdb().execute("SELECT sum(id) FROM t").fetchone() for one in (lake, other)] == [(4950,)] * 2


@pytest.mark.parametrize("change, rows", [("INSERT INTO t FROM range(50)", 150), ("DELETE FROM t WHERE id < 50", 50)])
def test_an_original_keeps_the_files_of_its_copy(lake, change, rows):
    lake.close()
    shutil.copytree("lake.varve", "copy.varve")
    with pytest.warns(UserWarning, match="is a copy"), varvelake.open("copy.varve") as copy:
        copy.duckdb().sql(change)
        with varvelake.open("lake.varve") as original, contextlib.suppress(duckdb.Error):
            original.duckdb().execute("CALL ducklake_delete_orphaned_files('lake', cleanup_all => true)").fetchall()
        assert copy.duckdb().execute("SELECT count(id + 1) FROM t").fetchone() == (rows,)
        assert copy.run("verify", files=True) == []


def test_a_killed_server_is_restarted(lake):
    kill_server()
    assert "main.t: 100 rows" in lake.golden()
    assert "status -9" in Path("lake.varve.log").read_text()


@pytest.mark.parametrize("attach", [varvelake.Lake.duckdb, lambda lake: lake.attach(duckdb.connect())])
def test_attaching_waits_for_a_restart(lake, attach):
    branch = lake.branch("load").ref("load")
    kill_server()
    assert attach(branch).execute("SELECT count(*) FROM lake.t").fetchone() == (100,)


def test_verify_reads_the_files_of_a_private_lake(lake):
    assert lake.run("verify", read_files=True) == []
    [file] = Path().rglob("*.parquet")
    duckdb.connect().sql("SELECT 1 AS id").to_parquet(str(file))
    with pytest.raises(varvelake.Error, match=file.name):
        lake.run("verify", read_files=True)


def test_verify_reads_the_files_of_a_branch(lake):
    before = set(Path().rglob("*.parquet"))
    branch = lake.branch("load")
    branch.duckdb().sql("INSERT INTO t FROM range(50)")
    [file] = set(Path().rglob("*.parquet")) - before
    duckdb.connect().sql("SELECT 1 AS id").to_parquet(str(file))
    assert lake.run("verify", read_files=True) == []
    with pytest.raises(varvelake.Error, match=file.name):
        branch.run("verify", read_files=True)
    with pytest.raises(varvelake.Error, match=file.name):
        lake.run("verify", ref="load", read_files=True)


def test_heal_reads_files_through_the_private_server(lake):
    assert lake.run("heal", read_files=True) == []


def test_a_new_lake_gets_its_data_folder(tmp_path):
    with varvelake.open(tmp_path / "new.varve", data_path=tmp_path / "some/data"):
        assert (tmp_path / "some/data").is_dir()


def test_a_commit_that_has_lost_its_file_warns(lake):
    before = set(Path().rglob("*.parquet"))
    lake.duckdb().sql("INSERT INTO t FROM range(50)")
    lake.close()
    [written] = set(Path().rglob("*.parquet")) - before
    written.unlink()
    with pytest.warns(UserWarning, match="varve retract 2"), varvelake.open("lake.varve") as damaged:
        assert [Path(row["path"]).name for row in damaged.run("abandoned")] == [written.name]


def test_it_is_private(lake):
    [server] = servers()
    assert f"pid={server}," in subprocess.check_output(["ss", "--unix", "-lp"], text=True)
    assert f"pid={server}," not in subprocess.check_output(["ss", "--tcp", "-lp"], text=True)
    assert Path("lake.varve").stat().st_mode & 0o077 == 0


def test_flags_are_never_ignored(lake):
    with pytest.raises(varvelake.Refused, match="--maintain"):
        varvelake.open("lake.varve", maintain=True)
    varvelake.open("lake.varve", maintain=False).close()
    lake.close()
    with pytest.raises(varvelake.InvalidArgument, match="--maintian"):
        varvelake.open("lake.varve", maintian=True)
    with varvelake.open("lake.varve", maintain=True), varvelake.open("lake.varve"):
        assert "--maintain" in Path(f"/proc/{servers()[0]}/cmdline").read_text()
