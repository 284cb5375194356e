#!/usr/bin/python3
"""Writes share/doc/varve/licenses for every kind of package: the notices, and a README that says what they cover.

Usage: write_notices.py PREFIX DUCKDB_FOLDER [LIBRARY]...     LIBRARY: a file of this system that the package ships

The rule: a package has the notices of DuckDB, of each Debian package that it takes a library from, and of each that
the program is compiled against. The last are the -dev packages of the group [build] in packages.txt, which covers
static and header-only libraries.
"""

import os
import platform
import re
import shutil
import subprocess
import sys
import urllib.parse
from pathlib import Path

SCRIPTS = Path(__file__).resolve().parent
ONLY_IN_TESTS = {"libgtest-dev", "libgmock-dev", "libbenchmark-dev"}
INTRODUCTION = """\
Varve itself is under the Apache License 2.0, which is in the file varve. Each other part of this package is
listed below, under the name of the file that has its notices. "LicenseRef-NAME" stands for the terms in the
file NAME that are not named otherwise. Debian's notices cover whole source packages, so they also name licences
of tools that are not included. Where they refer to /usr/share/common-licenses, see common-licenses here.
"""
REPLACING = """\
Replacing a library

Every library under the GNU LGPL is linked dynamically, and you may replace it with a compatible version of your own.
Varve's licence lets you modify the program, and reverse engineer it to debug such a change.
A library with "Files" below is in the folder lib/varve, beside the bin that has the program: overwrite that file,
and restart Varve. Any other shared library is loaded from the system: replace it there, or set LD_LIBRARY_PATH.

To get the corresponding source with its build scripts, download the files at its "Source" address and run
"dpkg-source -x" on the .dsc file; "dpkg-buildpackage -b" builds it. The copies in lib/varve differ from that build
only in their search path and in one symbol version of libstdc++: see scripts/make_bundle.sh in Varve's source.
"""


def output_of(*command: str) -> list[str]:
    return subprocess.check_output(command, text=True).splitlines()


def table(name: str, group: str = "") -> list[str]:
    """The lines of a file beside this one, or of its [group], without comments."""
    text = (SCRIPTS / name).read_text()
    return re.findall(r"(?m)^\w.*", text.split(f"\n[{group}]\n")[1].split("\n[")[0] if group else text)


def debian_packages(libraries: list[Path]) -> dict[str, list[str]]:
    """The names of the shipped files, by package. It fails if no package owns one."""
    compiled = {line.split("=")[0] for line in table("packages.txt", "build")} - ONLY_IN_TESTS
    architecture = output_of("dpkg", "--print-architecture")[0]
    packages: dict[str, list[str]] = {name: [] for name in compiled if name.endswith("-dev")}
    # dpkg knows a file under /lib or under /usr/lib, which are one folder.
    names = {str(file.resolve()).removeprefix("/usr"): file.name for file in libraries}
    for line in output_of("dpkg-query", "-S", *(f"*{path}" for path in names)) if names else []:
        if not line.startswith("diversion "):
            package, path = line.split(": ")
            packages.setdefault(package.removesuffix(f":{architecture}"), []).append(names[path.removeprefix("/usr")])
    return packages


def where_is(source: str, version: str) -> str:
    system = platform.freedesktop_os_release()
    command = f"apt-get source {source}={version} on {system['PRETTY_NAME']}"
    address = {"debian": "https://snapshot.debian.org/package", "ubuntu": "https://launchpad.net/ubuntu/+source"}
    if system["ID"] not in address:
        return command
    return f"{address[system['ID']]}/{source}/{urllib.parse.quote(version)}/\n    or {command}"


def debian_parts(libraries: list[Path], folder: Path) -> dict[str, str]:
    """Copies the notices into `folder`, and returns a description of each source package."""
    packages = debian_packages(libraries)
    members: dict[tuple[str, str], set[str]] = {}
    for line in output_of("dpkg-query", "-W", "-f=${Package} ${source:Package} ${source:Version}\n", *packages):
        package, source, version = line.split()
        members.setdefault((source, version), set()).add(package)
    parts: dict[str, str] = {}
    for (source, version), names in sorted(members.items()):
        with open(folder / source, "ab") as notices:
            notices.writelines(sorted({Path("/usr/share/doc", name, "copyright").read_bytes() for name in names}))
        fields = {"Compiled against": [name for name in names if not packages[name]],
                  "Files": [file for name in names for file in packages[name]], "Source": [where_is(source, version)]}
        parts[source] = parts.get(source, "") + "".join(
            f"  {field}: {' '.join(sorted(values))}\n" for field, values in fields.items() if values)
    shutil.copytree("/usr/share/common-licenses", folder / "common-licenses")
    return parts


def main(prefix: Path, duckdb: Path, *libraries: Path) -> None:
    if not (duckdb / "NOTICES").is_file():
        sys.exit(f"write_notices: {duckdb}/NOTICES is missing: run scripts/install_duckdb.sh")
    os.umask(0o022)
    folder = prefix / "share/doc/varve/licenses"
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    shutil.copyfile(SCRIPTS.parent / "LICENSE", folder / "varve")
    shutil.copyfile(duckdb / "NOTICES", folder / "duckdb")
    parts = {"duckdb": f"  Files: {' '.join(sorted(file.name for file in prefix.glob('lib/varve/libduckdb*')))}\n"}
    if libraries or shutil.which("apt-get"):
        parts |= debian_parts(list(libraries), folder)
    else:
        print(f"write_notices: this system has no apt, so {folder} lacks the notices of its libraries", file=sys.stderr)

    known = dict(line.split(maxsplit=1) for line in table("licenses.txt"))
    licenses = {name: known.get(name, "LicenseRef-" + name.replace("+", "p")) for name in parts}
    terms = {term for expression in licenses.values() for term in expression.split(" AND ")} - {"Apache-2.0"}
    (folder / "README").write_text("\n".join([
        f"License-Expression: {' AND '.join(['Apache-2.0', *sorted(terms)])}\n", INTRODUCTION, REPLACING,
        *(f"{name}\n  License: {licenses[name]}\n{description}" for name, description in parts.items())]))


if __name__ == "__main__":
    main(*map(Path, sys.argv[1:]))
