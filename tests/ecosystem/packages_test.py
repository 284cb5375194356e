"""What the make targets install resolves on bare Debian 12 and 13, and CMake refuses an unsafe RocksDB.

The Debian package, made of the build that has $VARVE, has its licence notices.
"""

import os
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from bare_system import ROOT, BareSystem

from tests.python.notices import check_notices


class PackagesTest(unittest.TestCase):
    def resolve(self, release, lists, *groups):
        """What the script says about the lists, taken as one."""
        system = BareSystem(release)
        with tempfile.TemporaryDirectory(dir=system.outside("/tmp")) as folder:
            shutil.copy(ROOT / "scripts/install_packages.sh", folder)
            Path(folder, "list").write_text("".join(file.read_text() for file in lists))
            done = subprocess.run(system.command("./install_packages.sh", "--simulate", "list", *groups, user=0,
                                                 folder=system.inside(folder)), capture_output=True, text=True)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("would install", done.stderr)
        return re.search("missing: (.*)", done.stderr)[1].split()

    def test_debian_12_gets_pinned_versions(self):
        self.assertIn("librocksdb-dev=7.8.3-2", self.resolve("bookworm", ROOT.glob("scripts/*packages*.txt")))

    def test_debian_13_gets_its_own_versions_and_names(self):
        self.assertLessEqual({"librocksdb-dev", "postgresql", "libclang-rt-dev", "default-jdk-headless"},
                             set(self.resolve("trixie", ROOT.glob("scripts/*packages*.txt"))))

    def test_a_build_needs_no_tools_of_tests_or_lint(self):
        names = set(self.resolve("trixie", [ROOT / "scripts/packages.txt"], "build"))
        self.assertLessEqual({"clang", "librocksdb-dev"}, names)
        self.assertFalse(names & {"postgresql", "clang-tidy", "mypy", "spin", "dpkg-dev"})

    def test_precompiled_headers_go_only_if_system_headers_were_upgraded(self):
        for after, are_kept in {"installed libc6-dev 2": False,
                                "installed libc6-dev 1\ninstalled new-dev 1": True}.items():
            with self.subTest(after), tempfile.TemporaryDirectory() as folder:
                precompiled = "build/release/CMakeFiles/varve_headers.dir/cmake_pch.hxx.pch"
                files = {"scripts/install": (ROOT / "scripts/install_packages.sh").read_text(),
                         "scripts/packages.txt": "new-dev\n", "state": "installed libc6-dev 1\n", precompiled: "",
                         "bin/dpkg-query": "[ $# = 2 ] && cat state", "bin/apt-cache": "echo Candidate: 1",
                         "bin/apt-get": f'case "$*" in *install*) echo "{after}" >state; esac', "bin/id": "echo 0"}
                for name, text in files.items():
                    Path(folder, name).parent.mkdir(parents=True, exist_ok=True)
                    Path(folder, name).write_text(text)
                    Path(folder, name).chmod(0o755)
                subprocess.run(["scripts/install"], cwd=folder, check=True, capture_output=True,
                               env={"PATH": f"{folder}/bin:{os.environ['PATH']}"})
                self.assertEqual(Path(folder, precompiled).exists(), are_kept)

    def test_the_debian_package_has_every_notice_in_its_copyright_file(self):
        build = Path(os.environ["VARVE"]).resolve().parents[1]
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        package = subprocess.check_output(
            [ROOT / "scripts/make_deb.sh", build, ROOT / "build/third_party/duckdb/libduckdb.so", folder], text=True)
        subprocess.run(["dpkg-deb", "--extract", package.strip(), folder / "root"], check=True)
        text = (folder / "root/usr/share/doc/varve/copyright").read_text()
        check_notices(self, folder / "root/usr", build, text)
        self.assertTrue((ROOT / "LICENSE").read_text() in text)

    def test_cmake_refuses_rocksdb_11_1_to_11_5(self):
        for version, is_refused in {"11.0.4": False, "11.1.0": True, "11.5.9": True, "11.6.0": False}.items():
            with self.subTest(version), tempfile.TemporaryDirectory() as folder:
                # Only the rule runs: every search succeeds, and finds this version.
                script = Path(folder, "rule.cmake")
                script.write_text(f"""
                    macro(find_package name)
                      set(${{name}}_VERSION {version})
                    endmacro()
                    foreach(command pkg_check_modules add_library target_link_libraries)
                      macro(${{command}})
                      endmacro()
                    endforeach()
                    include("{ROOT}/cmake/VarveDependencies.cmake")""")
                done = subprocess.run(["cmake", "-P", script], capture_output=True, text=True)
                self.assertEqual((done.returncode != 0, f"RocksDB {version} is unsafe" in done.stderr),
                                 (is_refused, is_refused), done.stderr)
