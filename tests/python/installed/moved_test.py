"""Lakes whose folders are moved, copied or removed."""

import shutil
import socket

import duckdb
import pytest
import varvelake


def total(lake):
    return lake.duckdb().sql("SELECT sum(id) FROM t").fetchone()[0]


def test_a_cell_that_starts_afresh_can_be_repeated(tmp_path):
    with socket.create_server(("127.0.0.1", 0)) as probe:
        port = probe.getsockname()[1]
    lakes = []
    for rows in 100, 50:
        shutil.rmtree(tmp_path / "lake", ignore_errors=True)
        lakes.append(varvelake.open(tmp_path / "lake", data_path=tmp_path / "data", iceberg=f"127.0.0.1:{port}"))
        lakes[-1].duckdb().sql(f"CREATE TABLE t AS SELECT range AS id FROM range({rows})")
    old, new = lakes
    for use in old.duckdb, old.golden:
        with pytest.raises(varvelake.Unavailable, match="replaced"):
            use()
    new.close()
    old.close()
    with varvelake.open(tmp_path / "lake") as lake:
        assert total(lake) == 1225


def test_an_open_lake_is_found_under_its_new_name(lake):
    shutil.move("lake.varve", "moved.varve")
    with varvelake.open("moved.varve") as moved:
        assert total(moved) == 4950


def test_a_copy_warns_and_is_relocated_by_a_relative_path(lake, tmp_path, monkeypatch):
    lake.close()
    shutil.copytree("lake.varve", "copy.varve")
    shutil.copytree("data", "copied")
    with pytest.warns(UserWarning, match="is a copy"), varvelake.open("copy.varve") as copy:
        assert total(copy) == 4950
        copy.run("relocate", "copied")
        monkeypatch.chdir("data")
        copy.duckdb().sql("INSERT INTO t FROM t")
    assert len(list((tmp_path / "copied").rglob("*.parquet"))) == 2


@pytest.mark.parametrize(("schema", "named"), [(None, None), ("My lake", "My lake"), ("My lake", None)])
def test_a_missing_data_path_warns(tmp_path, schema, named):
    with varvelake.open(tmp_path / "lake", data_path=tmp_path / "data", metadata_schema=schema) as lake:
        lake.duckdb().sql("CREATE TABLE t AS FROM range(100)")
    shutil.move(tmp_path / "data", tmp_path / "moved")
    with pytest.warns(UserWarning, match="is missing"):
        varvelake.open(tmp_path / "lake", metadata_schema=named).close()


def new_lake(catalog, data_path):
    with varvelake.open(catalog, data_path=data_path) as lake:
        lake.duckdb().sql("CREATE TABLE t AS SELECT range AS id FROM range(100)")


def assert_deletes_no_orphans(catalog):
    with varvelake.open(catalog) as lake, pytest.raises(duckdb.Error, match="another lake has files"):
        lake.duckdb().execute("CALL ducklake_delete_orphaned_files('lake', cleanup_all => true)")


def test_a_lake_that_is_relocated_beside_another_keeps_its_files(tmp_path):
    for name in "ab":
        new_lake(tmp_path / f"{name}.varve", tmp_path / name)
    shutil.copytree(tmp_path / "b/main", tmp_path / "a/main", dirs_exist_ok=True)
    with varvelake.open(tmp_path / "b.varve") as lake:
        lake.run("relocate", tmp_path / "a")
    for name in "ab":
        assert_deletes_no_orphans(tmp_path / f"{name}.varve")


@pytest.mark.filterwarnings("ignore")
def test_so_does_a_moved_one_that_writes_into_its_successor(tmp_path):
    new_lake(tmp_path / "project/lake.varve", tmp_path / "project/data")
    (tmp_path / "project").rename(tmp_path / "old")
    new_lake(tmp_path / "project/lake.varve", tmp_path / "project/data")
    with varvelake.open(tmp_path / "old/lake.varve") as moved:
        moved.duckdb().sql("CREATE TABLE u AS FROM range(100)")
    assert_deletes_no_orphans(tmp_path / "project/lake.varve")
