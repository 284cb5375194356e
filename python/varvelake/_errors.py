"""The exit codes of the program, as exceptions."""

import re
from collections.abc import Mapping

FINDINGS = 1
REFUSED = 11


class Error(Exception):
    """The base of all errors of Varve. Those of SQL statements are DuckDB's own."""


class InvalidArgument(Error, ValueError):
    """An argument or option is unknown or malformed."""


class NotFound(Error):
    """There is no such lake, branch, table, snapshot or file."""


class AlreadyExists(Error):
    """The name is taken."""


class Unavailable(Error):
    """The server cannot be reached, or another server has the catalog."""


class Refused(Error):
    """The lake's state or the user's role does not allow the operation."""


class Conflict(Refused):
    """A merge changed nothing. `objects` has the reason for each conflicting object, by its name."""

    def __init__(self, message: str, objects: Mapping[str, str] | None = None) -> None:
        super().__init__(message)
        self.objects = dict(objects or {})


class GoldenMismatch(Error, AssertionError):
    """The lake differs from a golden file. The message has the differences."""


def error_of(exit_code: int, message: str) -> Error:
    # libpq gives only the text of a refused login.
    if missing := re.search(r'FATAL: +(database ".*" does not exist.*)', message):
        return NotFound(missing[1])
    if re.match(r"varve: there is no lake .* yet", message):
        return NotFound("the catalog has no lake yet; pass data_path to create one")
    if several := re.match(r"varve: (this database has lakes .*); name one", message):
        return InvalidArgument(f"{several[1]}; pass metadata_schema")
    if command := re.match(r"varve: (varve .*) has no flag --(format|metadata-schema|server);", message):
        return InvalidArgument(f"run cannot call this command; use '{command[1]}' in a shell")
    if flag := re.match(r"varve: unexpected argument '-+([a-z-]+)", message):
        return InvalidArgument(f"run takes flags as keywords: {flag[1].replace('-', '_')}=…")
    if re.match(r"varve: (permission denied|cannot log in to .*password)", message):
        exit_code = REFUSED
    kinds = {2: InvalidArgument, 3: NotFound, 4: NotFound, 6: Unavailable, 9: AlreadyExists, REFUSED: Refused}
    return kinds.get(exit_code, Error)(message.strip().removeprefix("varve: ") or f"exit code {exit_code}")
