"""Fixtures that give each test its own branch. pytest finds them when varvelake is installed."""

import re
import uuid
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest  # type: ignore[import]

from ._errors import NotFound
from ._lake import Lake, PathName, connect, open


def pytest_addoption(parser: pytest.Parser) -> None:
    group = parser.getgroup("varve")
    group.addoption("--varve-lake", metavar="PATH|URL", help="the lake to branch from; default: an empty one")
    group.addoption("--varve-update-golden", action="store_true", help="write golden files instead of checking them")


@pytest.fixture(scope="session")  # type: ignore[misc]
def varve_lake(pytestconfig: pytest.Config, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Lake]:
    """The lake that tests branch from."""
    place = pytestconfig.getoption("varve_lake")
    if place is None:
        folder = tmp_path_factory.mktemp("varve")
        lake = open(folder / "lake.varve", data_path=folder / "data")
    else:
        try:
            lake = connect(place) if re.match(r"\w+://|[^/]+:\d+(/|$)", place) else open(place)
        except NotFound as error:
            raise NotFound(f"--varve-lake: {str(error).partition('; pass data_path')[0]}") from None
    with lake:
        yield lake


@pytest.fixture  # type: ignore[misc]
def varve_branch(varve_lake: Lake) -> Iterator[Lake]:
    """A branch that is dropped after the test, or after a day if the test run is killed."""
    name = f"test/{uuid.uuid4().hex}"
    varve_lake.run("branch", "create", name, for_="1d")
    with varve_lake.ref(name) as branch:  # which, unlike a Branch, no test can publish by accident
        yield branch
    varve_lake.run("branch", "drop", name)


@pytest.fixture(scope="session")  # type: ignore[misc]
def _varve_written() -> set[Path]:
    """An update writes a golden file once. Other tests that share it are checked against that."""
    return set()


@pytest.fixture  # type: ignore[misc]
def varve_golden(varve_lake: Lake, _varve_written: set[Path],
                 request: pytest.FixtureRequest) -> Callable[[PathName], None]:
    """Checks the test's branch, or else its lake, against a file, whose path is relative to the test's folder."""
    def check(name: PathName) -> None:
        lake = request.getfixturevalue("varve_branch") if "varve_branch" in request.fixturenames else varve_lake
        if lake._is_in_transaction():
            pytest.fail("the golden text has only committed changes: end the open transaction first")
        file = request.path.parent / name
        if request.config.getoption("varve_update_golden") and file.resolve() not in _varve_written:
            _varve_written.add(file.resolve())
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(lake.golden(), encoding="utf-8")
        elif not file.exists():
            pytest.fail(f"there is no golden file {file}; --varve-update-golden writes it")
        lake.check_golden(file)
    return check
