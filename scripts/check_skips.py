#!/usr/bin/env python3
"""Lists the skipped tests of a CTest run, from its JUnit report.

A test is skipped if CTest did not run it or it exited with its SKIP_RETURN_CODE. A case within a test is skipped if
the test prints "SKIPPED name: reason", as tests/test_main.cc does, or if Python's unittest counts a skip.
"""
import argparse
import fnmatch
import re
import sys
from pathlib import Path
from typing import Iterator
from xml.etree import ElementTree


def skips_of(test: ElementTree.Element) -> Iterator[tuple[str, str]]:
    """Yields each skip's name, "test" or "test:case", and its reason."""
    name = test.attrib["name"]
    output = test.findtext("system-out", "")
    if test.attrib["status"] not in ("run", "fail"):
        yield name, output.strip().rpartition("\n")[2]
        return
    for case, reason in re.findall(r"^SKIPPED (\S+): (.*)", output, re.MULTILINE):
        yield f"{name}:{case}", reason
    for count in re.findall(r"^(?:OK|FAILED) \(.*skipped=(\d+)", output, re.MULTILINE):
        yield f"{name}:unittest", f"{count} skipped"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("report", type=Path)
    parser.add_argument("expected", type=Path, help="names of the expected skips, one per line, with * as wildcard")
    parser.add_argument("--strict", action="store_true", help="fail if a skip is unexpected")
    options = parser.parse_args()

    tests = ElementTree.parse(options.report).findall("testcase")
    if not tests:
        sys.exit(f"check_skips: {options.report} contains no test")
    patterns = re.findall(r"^[^#\s]+", options.expected.read_text(), re.MULTILINE)
    skips = sorted({skip for test in tests for skip in skips_of(test)})
    unexpected = {name for name, _ in skips if not any(fnmatch.fnmatchcase(name, pattern) for pattern in patterns)}
    print(f"== {len(skips)} skipped, {len(unexpected)} of them not listed in {options.expected}")
    for name, reason in skips:
        print(f"{'UNEXPECTED' if name in unexpected else 'expected':10}  {name}: {reason}")
    return 1 if unexpected and options.strict else 0


if __name__ == "__main__":
    sys.exit(main())
