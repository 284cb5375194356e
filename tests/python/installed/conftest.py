import duckdb
import pytest
import varvelake


@pytest.fixture(autouse=True)
def skip_signature_checks(monkeypatch):
    """They take a second for each connection, and scripts/install_client.sh has made them."""
    connect = duckdb.connect
    monkeypatch.setattr(duckdb, "connect", lambda *arguments, config={}, **options: connect(
        *arguments, config=config | {"allow_unsigned_extensions": True}, **options))


@pytest.fixture
def lake(tmp_path, monkeypatch):
    """In lake.varve of the working directory, with the table t of 100 rows."""
    monkeypatch.chdir(tmp_path)
    with varvelake.open("lake.varve", data_path="data") as opened:
        opened.duckdb().sql("CREATE TABLE t AS SELECT range AS id FROM range(100)")
        yield opened
