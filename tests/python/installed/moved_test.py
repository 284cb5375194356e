"""Lakes whose folders are moved, copied or removed."""

import shutil
import socket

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
