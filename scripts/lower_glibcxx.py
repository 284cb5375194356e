#!/usr/bin/python3
"""Lets 64-bit ELF files that were built with GCC 12 load with the libstdc++ of GCC 11. Usage: lower_glibcxx.py FILE...

GCC 12 gave std::condition_variable::wait a second symbol version, which differs only in letting pthread_cancel unwind
through it. A file that needs nothing else of that version is bound to the first one. Any other file stays as it is.
"""

import re
import subprocess
import sys
from pathlib import Path

WAIT = "_ZNSt18condition_variable4waitERSt11unique_lockISt5mutexE"
NEW, OLD = b"GLIBCXX_3.4.30", b"GLIBCXX_3.4.11"


def elf_hash(name: bytes) -> bytes:
    value = 0
    for byte in name:
        value = (value << 4) + byte
        value = (value ^ (value & 0xF0000000) >> 24) & 0x0FFFFFFF
    return value.to_bytes(4, sys.byteorder)


def lower(file: Path) -> None:
    listing = subprocess.check_output(["readelf", "--wide", "--section-headers", "--dyn-syms", file], text=True)
    if re.findall(rf" (\S+)@{re.escape(NEW.decode())}\b", listing) != [WAIT]:
        return
    content = bytearray(file.read_bytes())
    for section, new, old in (".dynstr", NEW, OLD), (".gnu.version_r", elf_hash(NEW), elf_hash(OLD)):
        [(offset, size)] = re.findall(rf"\] {re.escape(section)} +\S+ +\S+ (\S+) (\S+)", listing)
        span = slice(int(offset, 16), int(offset, 16) + int(size, 16))
        if content[span].count(new) != 1:
            sys.exit(f"{file}: {section} does not have the version exactly once")
        content[span] = content[span].replace(new, old)
    file.write_bytes(content)


if __name__ == "__main__":
    for argument in sys.argv[1:]:
        lower(Path(argument))
