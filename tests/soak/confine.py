"""Runs a program under the seccomp filters that systemd would load for a unit.

Usage: confine.py UNIT PROGRAM [ARGUMENT]...

It applies SystemCallFilter, SystemCallErrorNumber, MemoryDenyWriteExecute and RestrictAddressFamilies.
"""

import errno
import mmap
import os
import socket
import subprocess
import sys
from pathlib import Path

import seccomp


def known_groups():
    """Each group of system calls, such as @chown, with its members as the installed systemd lists them."""
    groups, members = {}, []
    listing = subprocess.run(["systemd-analyze", "syscall-filter"], capture_output=True, text=True, check=True).stdout
    for line in listing.splitlines():
        if line.startswith("@"):
            members = groups[line] = []
        elif line.startswith("#"):
            members = []
        elif line.strip() and "#" not in line:
            members.append(line.strip())
    return groups


def calls_in(names, groups):
    return {call for name in names for call in (calls_in(groups[name], groups) if name[0] == "@" else [name])}


def load_allowed_calls(filters, refusal):
    assert not filters[0].startswith("~"), "the first filter must list what is allowed"
    groups = known_groups()
    allowed = calls_in(["@default"], groups)
    for one in filters:
        calls = calls_in(one.removeprefix("~").split(), groups)
        allowed = allowed - calls if one.startswith("~") else allowed | calls
    rules = seccomp.SyscallFilter(refusal)
    for call in allowed:
        if seccomp.resolve_syscall(seccomp.Arch(), call) >= 0:  # else it is of another architecture
            rules.add_rule(seccomp.ALLOW, call)
    rules.load()


def load_restrictions(settings):
    rules = seccomp.SyscallFilter(seccomp.ALLOW)
    if settings.get("MemoryDenyWriteExecute") == "yes":
        for call, flags in ("mmap", mmap.PROT_EXEC | mmap.PROT_WRITE), ("mprotect", mmap.PROT_EXEC):
            rules.add_rule(seccomp.ERRNO(errno.EPERM), call, seccomp.Arg(2, seccomp.MASKED_EQ, flags, flags))
    for family in socket.AddressFamily:
        if family.name not in settings["RestrictAddressFamilies"].split():
            rules.add_rule(seccomp.ERRNO(errno.EAFNOSUPPORT), "socket", seccomp.Arg(0, seccomp.EQ, family))
    rules.load()


def main(unit, *command):
    lines = [line.split("=", 1) for line in Path(unit).read_text().splitlines() if line[:1].isalpha()]
    settings = dict(lines)
    error = settings.get("SystemCallErrorNumber")
    load_restrictions(settings)
    load_allowed_calls([value for key, value in lines if key == "SystemCallFilter"],
                       seccomp.ERRNO(getattr(errno, error)) if error else seccomp.KILL_PROCESS)
    os.execv(command[0], command)


if __name__ == "__main__":
    main(*sys.argv[1:])
