import pytest
import varvelake


@pytest.fixture
def lake(tmp_path, monkeypatch):
    """In lake.varve of the working directory, with the table t of 100 rows."""
    monkeypatch.chdir(tmp_path)
    with varvelake.open("lake.varve", data_path="data") as opened:
        opened.duckdb().sql("CREATE TABLE t AS SELECT range AS id FROM range(100)")
        yield opened
