"""The text of varve golden changes with definitions and row counts, and with nothing else."""

import random
import subprocess
import sys
from datetime import datetime
from pathlib import Path

import duckdb
import pytest
import varvelake

CHANGES = r"""INSERT INTO t VALUES (1); DELETE FROM t WHERE id < 30; DELETE FROM t WHERE id = 50;
    ALTER TABLE t ALTER id SET NOT NULL; ALTER TABLE t ADD s STRUCT(a INT); ALTER TABLE t ADD s.b TEXT;
    ALTER TABLE t RENAME s.a TO c; ALTER TABLE t ALTER id SET DEFAULT 5; ALTER TABLE t SET PARTITIONED BY (id);
    ALTER TABLE t SET PARTITIONED BY (bucket(4, id)); ALTER TABLE t SET SORTED BY (id);
    ALTER TABLE t SET SORTED BY (id DESC); COMMENT ON TABLE t IS E'a\n# b'; COMMENT ON TABLE t IS E'a\n# c';
    COMMENT ON COLUMN t.id IS ''; COMMENT ON COLUMN t.id IS NULL;
    COMMENT ON COLUMN t.id IS 'a'; CREATE SCHEMA "# s"; CREATE VIEW v AS SELECT 1;
    CREATE OR REPLACE VIEW v (a) AS SELECT 1; CREATE MACRO m(a) AS a; CREATE OR REPLACE MACRO m(a := 1) AS a;
    CREATE OR REPLACE MACRO m(a := '1') AS a;
    CREATE TABLE d (d TEXT DEFAULT 'now()'); ALTER TABLE d ALTER d SET DEFAULT now();
    ALTER TABLE t RESET SORTED BY; CREATE TABLE u (a INT, b INT); CREATE OR REPLACE TABLE u (b INT, a INT)"""


def test_the_text_and_a_difference(lake):
    text = lake.golden()
    assert text == "main: schema\n\nmain.t: table (id)\nmain.t: 100 rows\nmain.t: column id int64\n"
    Path("g").write_text(f"# a remark\n{text}", encoding="utf-8-sig", newline="\r\n")
    load = lake.branch("load")
    load.duckdb().sql("INSERT INTO t VALUES (1)")
    lake.check_golden("g")
    load.check_golden("g", at=1)
    with pytest.raises(varvelake.GoldenMismatch) as mismatch:
        load.check_golden("g")
    assert str(mismatch.value) == "--- g\n+++ the lake\n- main.t: 100 rows\n+ main.t: 101 rows\n"


def test_an_added_field_has_the_text_of_a_declared_one(lake):
    lake.duckdb().sql("CREATE TABLE u (s STRUCT(a INT, b INT))")
    declared = lake.golden()
    lake.duckdb().sql("CREATE OR REPLACE TABLE u (s STRUCT(a INT)); ALTER TABLE u ADD s.b INT")
    assert lake.golden() == declared


def test_a_removed_comment_leaves_no_trace(lake):
    before = lake.golden()
    for comment in "'a'", "NULL":
        lake.duckdb().sql(f"COMMENT ON TABLE t IS {comment}; COMMENT ON COLUMN t.id IS {comment}")
    assert lake.golden() == before


def test_every_change_shows(lake):
    for change in CHANGES.split(";"):
        Path("g").write_text(lake.golden())
        lake.duckdb().sql(change)
        with pytest.raises(varvelake.GoldenMismatch):
            lake.check_golden("g")


def test_the_row_count_is_that_of_a_scan(lake):
    kinds = ["DELETE FROM t WHERE id % 3 = {}", "DELETE FROM t", "INSERT INTO t FROM range({}, 90)",
             "INSERT INTO t VALUES ({})", "DELETE FROM t WHERE id = {}", "UPDATE t SET id = id + 1",
             "CALL ducklake_flush_inlined_data('lake')", "CHECKPOINT"]
    rng = random.Random(1)
    for change in kinds + rng.choices(kinds + kinds[2:5], k=30):
        lake.duckdb().sql(change.format(rng.randrange(3)))
        assert f"main.t: {len(lake.duckdb().sql('FROM t').fetchall())} rows" in lake.golden(), change


def test_maintenance_changes_no_text(lake):
    lake.run("tag", "create", "first")
    first = lake.golden()
    lake.duckdb().sql("INSERT INTO t FROM range(50); INSERT INTO t VALUES (1); DELETE FROM t WHERE id = 7")
    last = lake.golden()
    assert "149 rows" in last
    lake.run("maintenance", "apply")
    assert (lake.ref("first").golden(), lake.golden()) == (first, last)
    with pytest.raises(varvelake.Refused, match="row count"):
        lake.golden(at=1)


def test_the_fixture_writes_the_lake_of_a_test_without_a_branch(tmp_path):
    (tmp_path / "own_test.py").write_text("""def test(varve_lake, varve_golden):
        varve_lake.duckdb().sql("CREATE TABLE t AS FROM range(3)")
        varve_golden("g")""")
    subprocess.run([sys.executable, "-m", "pytest", "--varve-update-golden"], cwd=tmp_path, check=True)
    assert "main.t: 3 rows" in (tmp_path / "g").read_text()


def test_an_update_fails_where_tests_disagree_on_a_file(tmp_path):
    (tmp_path / "own_test.py").write_text("""import pytest
@pytest.mark.parametrize("rows", [1, 1, 2])
def test(rows, varve_branch, varve_golden):
    varve_branch.duckdb().sql(f"CREATE TABLE t AS FROM range({rows})")
    varve_golden("g")""")
    done = subprocess.run([sys.executable, "-m", "pytest", "--varve-update-golden"], cwd=tmp_path, capture_output=True)
    assert b"1 failed, 2 passed" in done.stdout


def test_a_time_names_the_snapshot(lake):
    before, moment = lake.golden(), datetime.now()
    lake.duckdb().sql("DELETE FROM t")
    assert lake.golden(at=moment) == before != lake.golden()


def test_the_fixture_finds_a_branch_that_another_fixture_uses(tmp_path):
    (tmp_path / "own_test.py").write_text("""import pytest
@pytest.fixture
def loaded(varve_branch):
    varve_branch.duckdb().sql("CREATE TABLE t AS FROM range(3)")
def test(varve_lake, loaded, varve_golden):
    varve_golden("g")""")
    subprocess.run([sys.executable, "-m", "pytest", "--varve-update-golden"], cwd=tmp_path, check=True)
    assert "main.t: 3 rows" in (tmp_path / "g").read_text()


def test_a_result_that_a_check_has_closed_is_not_taken_for_empty(varve_branch, varve_golden, tmp_path):
    varve_branch.duckdb().sql("CREATE TABLE t AS FROM range(3)")
    (tmp_path / "g").write_text(varve_branch.golden())
    result = varve_branch.duckdb().execute("FROM t")
    varve_golden(tmp_path / "g")
    with pytest.raises(duckdb.InvalidInputException, match="No open result"):
        result.fetchall()
