"""Bare Debian systems, made once by debootstrap in $VARVE_ROOTS (default: build/roots). Needs root."""

import os
import shutil
import subprocess
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
NOBODY = 65534


def debian_mirror(label="Debian"):
    """The mirror that this machine's apt uses."""
    query = ["apt-get", "indextargets", "--format", "$(REPO_URI)", "Origin: Debian", f"Label: {label}"]
    listed = subprocess.run(query, check=True, stdout=subprocess.PIPE, text=True).stdout.split()
    assert listed, "apt knows no Debian mirror: run these tests on Debian, after 'apt-get update'"
    return listed[0]


class BareSystem:
    def __init__(self, release, *packages):
        assert os.geteuid() == 0, "debootstrap and chroot need root"
        self.path = Path(os.environ.get("VARVE_ROOTS", ROOT / "build/roots")).resolve() / "+".join([release, *packages])
        if not self.path.exists():
            assert shutil.which("debootstrap"), "debootstrap is not installed: run make test-ecosystem"
            unfinished = self.path.with_suffix(".new")
            unfinished.mkdir(parents=True, exist_ok=True)
            assert not any(unfinished.iterdir()), f"an earlier run was interrupted: remove {unfinished}"
            options = ["--variant=minbase", *([f"--include={','.join(packages)}"] if packages else [])]
            done = subprocess.run(["unshare", "--mount", "debootstrap", *options, release, unfinished, debian_mirror()],
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
            assert done.returncode == 0, done.stdout
            with open(unfinished / "etc/apt/sources.list", "a") as sources:  # as in any installed system
                print(f"deb {debian_mirror('Debian-Security')} {release}-security main", file=sources)
            unfinished.rename(self.path)

    def outside(self, path):
        """Where this machine sees a path of the system."""
        return self.path / Path(path).relative_to("/")

    def inside(self, path):
        return Path("/") / Path(path).relative_to(self.path)

    def command(self, *words, user=NOBODY, folder="/", environment=None):
        """The command line that runs a program there, with /proc and nothing of this machine's environment."""
        variables = {"PATH": "/usr/sbin:/usr/bin", "AWS_EC2_METADATA_DISABLED": "true"} | (environment or {})
        return ["unshare", f"--mount-proc={self.path}/proc", "chroot", f"--userspec={user}:{user}", str(self.path),
                "env", "-i", f"--chdir={folder}", *(f"{name}={value}" for name, value in variables.items()),
                *map(str, words)]
