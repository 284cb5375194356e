#!/usr/bin/env python3
"""Runs clang-format, flake8, mypy, shellcheck and clang-tidy. Any finding is an error.

Without file names, clang-format checks every source, and the other tools check every source that
scripts/lint_baseline.txt does not list. The baseline is a file, so a shallow clone checks as much as a full one.
"""
import argparse
import collections
import concurrent.futures
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import NamedTuple, Sequence

ROOT = Path(__file__).resolve().parent.parent
# Versions before 21 also match their checks against library headers, which takes most of their time.
CLANG_TIDY = shutil.which("clang-tidy-22") or "clang-tidy"
# Library headers take longer to parse than our files, so several files of a folder are one translation unit.
FILES_PER_UNIT = 64
# The static analyzer follows only calls of small functions: to follow all takes three times as long. Nearly every test
# body exhausts the budget of nodes, whatever its size.
ANALYZER_CONFIG = "mode=shallow,max-nodes=10000"
# Left out of a compile command: precompiled headers, which may be missing or stale, and flags on which the users of one
# precompiled header would disagree.
IGNORED_FLAGS = re.compile("^-Xclang$|^-include|cmake_pch|^-O|^-fPI|^-pthread$")


class Compilation(NamedTuple):
    target: str
    flags: tuple[str, ...]


def output_of(*command: str | Path) -> str:
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


def passes(*command: str | Path) -> bool:
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    if done.returncode != 0:
        print(done.stdout or f"{command[0]} exited with {done.returncode}", flush=True)
    return done.returncode == 0


def suffix_of(file: Path) -> str:
    """The file's suffix, or the one that its #! line implies."""
    if file.suffix:
        return file.suffix
    interpreter = re.match(rb"#!.*(sh|python3)\b", file.read_bytes())
    return {b"sh": ".sh", b"python3": ".py"}[interpreter[1]] if interpreter else ""


def read_compilations(build: Path) -> dict[Path, Compilation]:
    database = build / "compile_commands.json"
    if not database.exists():
        sys.exit(f"lint: {database} does not exist: run 'make lint', or name a build folder with --build")
    compilations = {}
    for entry in json.loads(database.read_text()):
        command, _, output = entry["command"].partition(" -o ")
        flags = [flag for flag in shlex.split(command)[1:] if not IGNORED_FLAGS.search(flag)]
        sources = [entry["file"]]
        if "/Unity/" in entry["file"]:
            sources = re.findall(r'#include "(.+)"', Path(entry["file"]).read_text())
        for source in sources:
            if source.endswith(".cc"):
                compilations[Path(source).resolve()] = Compilation(output.partition(".dir/")[0], tuple(flags))
    return compilations


def compilation_of(file: Path, compilations: dict[Path, Compilation]) -> Compilation:
    """Headers, and sources outside this build, borrow the flags of the source with the most similar path."""
    if file in compilations:
        return compilations[file]
    return compilations[max(compilations, key=lambda source: len(os.path.commonprefix([source, file])))]


def precompile_libraries(build: Path, output: Path) -> list[str]:
    """The flags that spare a unit the common headers of libraries. None without the compiler of this clang-tidy."""
    compiler = Path(shutil.which(CLANG_TIDY) or CLANG_TIDY).resolve().with_name("clang++")
    headers = build / "CMakeFiles/varve_headers.dir/cmake_pch.hxx"
    if not compiler.exists() or not headers.exists():
        return []
    subprocess.run([compiler, "-std=c++20", "-w", "-xc++-header", "-fpch-instantiate-templates", headers, "-o", output],
                   check=True)
    return ["-include-pch", str(output)]


def tidy_unit(files: Sequence[Path], flags: Sequence[str], build: Path) -> bool:
    checks = output_of(CLANG_TIDY, "--list-checks", files[0], "--").partition(":")[2].split()
    # The analyzer follows included .cc files only if the including file has "UnifiedSource" in its name.
    with tempfile.NamedTemporaryFile("w", dir=build, prefix="UnifiedSource", suffix=".cc") as unit:
        unit.writelines(f'#include "{file}"  // NOLINT(bugprone-suspicious-include)\n' for file in files)
        unit.flush()
        main_file = files[0] if [file.suffix for file in files] == [".cc"] else Path(unit.name)
        return passes(CLANG_TIDY, "--quiet", "--checks=-*," + ",".join(checks), "--warnings-as-errors=*",
                      "--header-filter=" + "|".join(re.escape(str(file.relative_to(ROOT))) for file in files),
                      main_file, "--", *flags, "-Xclang", "-analyzer-config", "-Xclang", ANALYZER_CONFIG)


def tidy(files: Sequence[Path], build: Path, jobs: int) -> bool:
    print(f"== clang-tidy: {len(files)} files", flush=True)
    if not files:
        return True
    compilations = read_compilations(build)
    groups = collections.defaultdict(list)
    for file in files:
        groups[file.parent, compilation_of(ROOT / file, compilations)].append(ROOT / file)
    with tempfile.TemporaryDirectory(dir=build) as work, concurrent.futures.ThreadPoolExecutor(jobs) as pool:
        precompiled = precompile_libraries(build, Path(work, "libraries.pch")) if len(groups) > 1 else []
        runs = [pool.submit(tidy_unit, group[first:first + FILES_PER_UNIT], [*compilation.flags, *precompiled], build)
                for (_, compilation), group in sorted(groups.items(), key=lambda item: -len(item[1]))
                for first in range(0, len(group), FILES_PER_UNIT)]
    return all(run.result() for run in runs)


def check(files: Sequence[Path], *command: str) -> bool:
    print(f"== {command[0]}: {len(files)} files", flush=True)
    return not files or passes(*command, *files)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("files", nargs="*", type=Path, help="check only these")
    parser.add_argument("--build", type=Path, default=ROOT / "build/release",
                        help="a build folder inside the repository, with the protobuf headers generated")
    parser.add_argument("--jobs", type=int, default=1, help="clang-tidy processes to run at once")
    options = parser.parse_args()
    for file in options.files:
        if not file.is_file() or not file.resolve().is_relative_to(ROOT):
            parser.error(f"{file} is not a file of this repository")
    build = options.build.resolve()
    sources = checked = [file.resolve().relative_to(ROOT) for file in options.files]
    os.chdir(ROOT)
    if not sources:
        names = output_of("git", "ls-files", "-z", "--cached", "--others", "--exclude-standard").split("\0")
        sources = [Path(name) for name in names if Path(name).is_file()]
        baseline = set(Path("scripts/lint_baseline.txt").read_text().splitlines())
        checked = [file for file in sources if str(file) not in baseline]
        if not checked:
            sys.exit("lint: git lists no file to check")

    python = [file for file in checked if suffix_of(file) == ".py"]
    results = [
        check([file for file in sources if file.suffix in (".h", ".cc", ".proto")],
              "clang-format", "--dry-run", "-Werror"),
        check(python, "flake8"),
        check([file for file in python if file.parts[0] != "tests"],
              "mypy", "--strict", "--follow-imports=silent", f"--cache-dir={build / 'mypy'}"),
        check([file for file in checked if suffix_of(file) == ".sh"], "shellcheck", "--external-sources"),
        tidy([file for file in checked if file.suffix in (".h", ".cc")], build, options.jobs),
    ]
    print("== no findings" if all(results) else "== lint failed")
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
