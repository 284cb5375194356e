#!/usr/bin/python3
"""Prints the notices of DuckDB's libraries, and of the parts that are compiled into them.

Usage: duckdb_notices.py LIBRARY SOURCE_FOLDER [LIBRARY SOURCE_FOLDER]...

A notice is a licence file or a comment that names a copyright: some parts have only the latter.
"""

import re
import sys
from pathlib import Path
from typing import Iterator

LICENSE_FILE = re.compile(r"LICEN[CS]E|NOTICE|COPYING")
COMMENT = re.compile(rb"^[ \t]*(?:/\*.*?\*/|(?://[^\n]*\n[ \t]*)+)", re.DOTALL | re.MULTILINE)
SOURCE_SUFFIXES = {".c", ".cc", ".cpp", ".h", ".hpp", ".inc"}


def compiled_folders(library: Path, source: Path) -> list[Path]:
    """The library's symbol table names the main file of each extension in it."""
    content = library.read_bytes()
    extensions = [folder for folder in sorted((source / "extension").iterdir())
                  if f"{folder.name}_extension.cpp".encode() in content]
    if not extensions:
        sys.exit(f"duckdb_notices: cannot tell which extensions {library} has")
    return [source / "src", source / "third_party", *extensions]


def notices_in(file: Path) -> Iterator[bytes]:
    if LICENSE_FILE.match(file.name):
        yield file.read_bytes()
    elif file.suffix in SOURCE_SUFFIXES and b"copyright" in (content := file.read_bytes()).lower():
        yield from (comment for comment in COMMENT.findall(content) if b"copyright" in comment.lower())


def main(paths: list[Path]) -> None:
    first_places: dict[bytes, Path] = {}
    for library, source in zip(paths[::2], paths[1::2]):
        files = [file for folder in compiled_folders(library, source) for file in sorted(folder.rglob("*"))]
        for file in source / "LICENSE", *files:
            for notice in notices_in(file):
                first_places.setdefault(notice.rstrip(), file.relative_to(source))
    for notice, place in first_places.items():
        sys.stdout.buffer.write(f"---- DuckDB, {place}\n\n{notice.decode(errors='replace')}\n\n".encode())


if __name__ == "__main__":
    main([Path(argument) for argument in sys.argv[1:]])
