"""Runs the bundled program."""

import os
import re
import signal
import subprocess
import sys
import warnings
from collections.abc import Iterable, Mapping, Sequence
from datetime import date, datetime, time
from pathlib import Path

from ._errors import FINDINGS, InvalidArgument, error_of

__tracebackhide__ = True  # pytest would print arguments, which have passwords

PROGRAM = Path(__file__).resolve().parent / "bin" / "varve"
LONGEST_WORD = 128 * 1024  # of a command line on Linux


def text_of(value: object) -> str:
    """A time without a zone is local, as in Python and DuckDB. The program would take it for UTC."""
    if isinstance(value, date):
        moment = datetime.combine(value, value.timetz() if isinstance(value, datetime) else time())
        try:
            return str(moment.astimezone())
        except (OverflowError, ValueError):
            raise InvalidArgument(f"the time {value} is out of range") from None
    if value is None or isinstance(value, Iterable) and not isinstance(value, str):
        raise InvalidArgument(f"expected a text, a number, a path or a time, not {value!r}")
    return str(value)


def flag_text_of(value: object) -> str:
    """A list is for a flag such as --only=NAME,NAME."""
    if not isinstance(value, list | tuple):
        return text_of(value)
    items = [text_of(item) for item in value]
    if not items or not all(re.fullmatch('(?:[^,"]|"[^"]*")+', item) for item in items):
        raise InvalidArgument(f"expected a list of names, with any commas in double quotes, not {value!r}")
    return ",".join(items)


def flags_of(options: Mapping[str, object]) -> list[str]:
    """dry_run=True is --dry-run, and from_="b" is --from=b. None leaves a flag out."""
    return ["--" + name.rstrip("_").replace("_", "-")
            + ("" if value is True else "=false" if value is False else f"={flag_text_of(value)}")
            for name, value in sorted(options.items()) if value is not None]


def run(command: str, arguments: Sequence[object], options: Mapping[str, object],
        password: str | None = None) -> subprocess.CompletedProcess[str]:
    """Raises the command's error, unless it has only reported findings. `password` is that of the caller."""
    options = dict(options)
    # Other users can read a command line.
    answer = text_of(options.pop("password")) if command == "user" and "password" in options else None
    if answer is not None and ("\n" in answer or tuple(arguments[:1]) not in (("add",), ("passwd",))):
        raise InvalidArgument("password= is for user add and user passwd, and takes one line")
    environment = dict(os.environ) | ({} if password is None else {"PGPASSWORD": password})
    words = [command, *flags_of(options), "--", *map(text_of, arguments)]
    if any("\0" in word or len(os.fsencode(word)) >= LONGEST_WORD for word in words):
        raise InvalidArgument(f"an argument has a NUL character, or {LONGEST_WORD // 1024} kB or more")
    done = subprocess.run([str(PROGRAM), *words], env=environment, input=answer or "", capture_output=True,
                          encoding="utf-8", errors="surrogateescape")
    if done.returncode not in (0, FINDINGS):
        raise error_of(done.returncode, done.stderr)
    for warning in re.findall("(?m)^warning: (.*)", done.stderr):
        warnings.warn(warning, stacklevel=4)
    return done


def main() -> None:
    """The command varve."""
    for ignored_by_python in signal.SIGPIPE, signal.SIGXFSZ:
        signal.signal(ignored_by_python, signal.SIG_DFL)
    os.execv(PROGRAM, [str(PROGRAM), *sys.argv[1:]])
