import duckdb
import pytest
import varvelake
from varvelake._address import Address, identifier, literal


def pytest_addoption(parser):
    parser.addoption("--without-extensions", action="store_true", help="attach DuckDB files in place of lakes")


@pytest.fixture(autouse=True)
def files_in_place_of_lakes(request, tmp_path, monkeypatch):
    """Without DuckDB's extensions, each lake and each branch is attached as a DuckDB file, which starts empty.

    The server and its commands are still the real ones.
    """
    def attach_statements(address, name, data_path, replace=False, version=None):
        file = tmp_path / f"{address.ref() or 'main'}.duckdb"
        return f"ATTACH {'OR REPLACE' * replace} {literal(str(file))} AS {identifier(name)}"

    if request.config.getoption("without_extensions"):
        monkeypatch.setattr(Address, "attach_statements", attach_statements)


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
