"""Lakes whose folders are moved, copied or removed."""

import contextlib
import shutil
import socket

import duckdb
import pytest
import varvelake


def total(lake):
    return lake.duckdb().execute("SELECT sum(id) FROM t").fetchone()[0]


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


def delete_orphans(lake):
    query = "SELECT count(*) FROM ducklake_delete_orphaned_files('lake', cleanup_all => true)"
    return lake.duckdb().sql(query).fetchall()[0][0]


@pytest.mark.parametrize("skip_check", [False, True])
def test_a_relocation_over_the_record_of_another_lake_spares_its_files(tmp_path, skip_check):
    for name in "ab":
        new_lake(tmp_path / f"{name}.varve", tmp_path / name)
    shutil.copytree(tmp_path / "b", tmp_path / "a", dirs_exist_ok=True)
    with varvelake.open(tmp_path / "b.varve") as lake:
        lake.run("relocate", tmp_path / "a", skip_check=skip_check)
        with pytest.raises(duckdb.Error, match="may be another lake's"):
            delete_orphans(lake)
    with varvelake.open(tmp_path / "a.varve") as lake:
        assert total(lake) == 4950


@pytest.mark.parametrize("name", ["part-0.parquet", "ducklake-0.parquet"])
def test_a_relocation_spares_files_whose_names_tell_no_time(lake, tmp_path, name):
    own = tmp_path / "data/part-0.parquet"
    lake.duckdb().sql(f"COPY t TO '{own}'; CALL ducklake_add_data_files('lake', 't', '{own}')")
    shutil.copytree(tmp_path / "data", tmp_path / "new")
    lake.run("relocate", tmp_path / "new")
    assert delete_orphans(lake) == 0
    (tmp_path / "new/in").mkdir()
    shutil.copy(own, tmp_path / "new/in" / name)
    with pytest.raises(duckdb.Error, match=f"in/{name} may be another lake's"):
        delete_orphans(lake)
    lake.run("adopt")
    assert (delete_orphans(lake), total(lake)) == (1, 9900)


@pytest.mark.filterwarnings("ignore:files that were not looked for")
@pytest.mark.parametrize("on_branch", [False, True])
def test_a_file_that_was_added_through_a_link_which_is_gone_is_no_orphan(lake, tmp_path, on_branch):
    (tmp_path / "link").symlink_to("data")
    added = tmp_path / "link/added.parquet"
    lake.duckdb().sql(f"COPY t TO '{added}'; CALL ducklake_add_data_files('lake', 't', '{added}')")
    shutil.move(tmp_path / "data", tmp_path / "new")
    keeps_link = duckdb.__version__.startswith("1.")  # DuckDB 2.0 stores the path that the link leads to
    with pytest.warns(UserWarning, match="added.parquet is not relocated") if keeps_link else contextlib.nullcontext():
        lake.run("relocate", tmp_path / "new")
    lake.run("adopt")
    assert delete_orphans(lake.branch("b") if on_branch else lake) == 0
    (tmp_path / "data").symlink_to("new")
    assert total(lake) == 9900


@pytest.mark.parametrize("is_copied", [True, False])
def test_own_orphans_go_if_the_former_path_has_them_and_else_after_an_adoption(lake, tmp_path, is_copied):
    shutil.copy(next((tmp_path / "data").rglob("*.parquet")),
                tmp_path / "data/main/t/ducklake-01900000-0000-7000-8000-000000000000.parquet")
    (shutil.copytree if is_copied else shutil.move)(tmp_path / "data", tmp_path / "new")
    lake.run("relocate", tmp_path / "new")
    if not is_copied:
        with pytest.raises(duckdb.Error, match="varve adopt"):
            delete_orphans(lake)
        lake.run("adopt")
    assert (delete_orphans(lake), total(lake)) == (1, 4950)


def test_a_truncated_copy_is_refused(lake, tmp_path):
    shutil.copytree(tmp_path / "data", tmp_path / "new")
    file = next((tmp_path / "new").rglob("*.parquet"))
    file.write_bytes(file.read_bytes()[:-1])
    with pytest.raises(varvelake.Refused, match="truncated"):
        lake.run("relocate", tmp_path / "new")


def test_a_lake_that_is_relocated_into_a_folder_of_another_is_spared_at_once(tmp_path):
    for name in "ab":
        new_lake(tmp_path / f"{name}.varve", tmp_path / name)
    shutil.copytree(tmp_path / "b/main", tmp_path / "a/b/main")
    with varvelake.open(tmp_path / "b.varve") as lake:
        lake.run("relocate", tmp_path / "a/b")
    with varvelake.open(tmp_path / "a.varve") as lake, pytest.raises(duckdb.Error, match="another lake has files"):
        delete_orphans(lake)


def test_further_relocations_do_not_make_the_files_of_another_lake_its_own(tmp_path):
    for name in "ab":
        new_lake(tmp_path / f"{name}.varve", tmp_path / name)
    with varvelake.open(tmp_path / "b.varve") as lake:
        for source, target in "ba", "ac", "ca", "ab", "ba":
            shutil.copytree(tmp_path / source, tmp_path / target, dirs_exist_ok=True)
            lake.run("relocate", tmp_path / target)
            with pytest.raises(duckdb.Error, match="may be another lake's"):
                delete_orphans(lake)


@pytest.mark.filterwarnings("ignore:this catalog is a copy")
@pytest.mark.parametrize("ignored", ["nothing", "_varve*"])
def test_a_copy_below_the_data_path_of_its_original_is_spared(tmp_path, ignored):
    new_lake(tmp_path / "a.varve", tmp_path / "a")
    shutil.copytree(tmp_path / "a.varve", tmp_path / "b.varve")
    shutil.copytree(tmp_path / "a", tmp_path / "b", ignore=shutil.ignore_patterns(ignored))
    shutil.move(tmp_path / "b", tmp_path / "a/b")
    with varvelake.open(tmp_path / "b.varve") as copy:
        copy.run("relocate", tmp_path / "a/b")
    with varvelake.open(tmp_path / "a.varve") as lake:
        lake.run("adopt")  # until then it deletes no orphan at all, because the copy was opened in its data path
        with pytest.raises(duckdb.Error, match="another lake has files"):
            delete_orphans(lake)
        with pytest.warns(UserWarning, match="what a copy needs"):
            lake.run("relocate", tmp_path / "a/b")
