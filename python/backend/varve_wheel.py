"""Builds the wheel: the package varvelake with the program and its libraries inside.

It is the build backend for pip (PEP 517), and a script: varve_wheel.py BUILD_FOLDER OUTPUT_FOLDER.
"""

import base64
import hashlib
import platform
import re
import shutil
import subprocess
import sys
import tempfile
import zipfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
VERSION = re.findall(r"project\(Varve VERSION (\S+)", (ROOT / "CMakeLists.txt").read_text())[0]
METADATA = f"""\
Metadata-Version: 2.4
Name: varvelake
Version: {VERSION}
Summary: A catalog server for DuckLake, with branches, undo and maintenance
Requires-Python: >=3.10
Requires-Dist: duckdb>=1.5.2
"""
ENTRY_POINTS = """\
[console_scripts]
varve = varvelake._program:main

[pytest11]
varvelake = varvelake.pytest_plugin
"""
BUNDLED = ("bin/varve", "lib/varve/*", "share/doc/varve/**/*")


class UnsupportedOperation(Exception):
    """As PEP 517 names it."""


def run_script(name: str, *arguments: str | Path) -> str:
    return subprocess.check_output([ROOT / "scripts" / name, *arguments], text=True)


def write_wheel(path: Path, files: dict[str, Path | bytes], record_name: str) -> None:
    record = ""
    with zipfile.ZipFile(path, "w") as wheel:
        def add(name: str, content: bytes) -> None:
            entry = zipfile.ZipInfo(name)
            entry.external_attr = (0o100755 if "/bin/" in name else 0o100644) << 16
            wheel.writestr(entry, content, zipfile.ZIP_DEFLATED)

        for name, source in files.items():
            assert "," not in name and '"' not in name, name
            content = source if isinstance(source, bytes) else source.read_bytes()
            digest = base64.urlsafe_b64encode(hashlib.sha256(content).digest()).decode().rstrip("=")
            record += f"{name},sha256={digest},{len(content)}\n"
            add(name, content)
        add(record_name, f"{record}{record_name},,\n".encode())


def pack(build: Path, output: Path) -> Path:
    """Requires: `build` has the program and its C library."""
    with tempfile.TemporaryDirectory(dir=output) as work:
        bundle = Path(work, "bundle")
        glibc = run_script("make_bundle.sh", build, bundle, "--program-only").strip()
        tag = f"py3-none-manylinux_{glibc.replace('.', '_')}_{platform.machine()}"
        files: dict[str, Path | bytes] = {
            f"varvelake/{file.relative_to(folder)}": file
            for folder, patterns in ((ROOT / "python" / "varvelake", ("*.py", "py.typed")), (bundle, BUNDLED))
            for pattern in patterns for file in sorted(folder.glob(pattern)) if file.is_file()}
        info = f"varvelake-{VERSION}.dist-info"
        notices = bundle / "share/doc/varve/licenses"
        licenses = {str(file.relative_to(notices)): file for file in sorted(notices.rglob("*")) if file.is_file()}
        files.update({f"{info}/licenses/{name}": file for name, file in licenses.items()})
        [expression] = re.findall(r"(?m)^License-Expression: .*\n", licenses["README"].read_text())
        license_files = "".join(f"License-File: {name}\n" for name in licenses)
        files[f"{info}/METADATA"] = (METADATA + expression + license_files).encode()
        files[f"{info}/WHEEL"] = f"Wheel-Version: 1.0\nGenerator: varve\nRoot-Is-Purelib: false\nTag: {tag}\n".encode()
        files[f"{info}/entry_points.txt"] = ENTRY_POINTS.encode()
        unfinished = Path(work, "wheel")
        write_wheel(unfinished, files, f"{info}/RECORD")
        return unfinished.replace(output / f"varvelake-{VERSION}-{tag}.whl")


def build_wheel(wheel_directory: str, config_settings: object = None, metadata_directory: str | None = None) -> str:
    """Unlike make, installs no system package."""
    if config_settings:
        sys.exit("varvelake takes no --config-settings")
    if shutil.which("apt-get") is None:
        sys.exit("varvelake is built on Debian: run 'make wheel' on Debian 12, and install that wheel here")
    missing = run_script("install_packages.sh", "--list", ROOT / "scripts" / "packages.txt",
                         "build", "client", "package").split()
    if shutil.which("npm") is None:
        missing += run_script("install_packages.sh", "--list", ROOT / "scripts" / "packages-npm.txt").split()
    if missing:
        sys.exit(f"to build varvelake, first run: sudo apt-get install --no-install-recommends {' '.join(missing)}")
    subprocess.run(["make", "-C", ROOT, "programs"], check=True)
    return pack(ROOT / "build" / "release", Path(wheel_directory)).name


def build_sdist(sdist_directory: str, config_settings: object = None) -> str:
    raise UnsupportedOperation("varvelake has no source distribution; install it from a clone or a git URL")


if __name__ == "__main__":
    print(pack(Path(sys.argv[1]), Path(sys.argv[2])))
