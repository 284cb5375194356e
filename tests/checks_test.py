"""The checks that CI relies on fail when they should. $BUILD names a configured build folder."""

import os
import subprocess
import tempfile
import unittest
from pathlib import Path

SCRIPTS = Path(__file__).resolve().parent.parent / "scripts"


class ChecksTest(unittest.TestCase):
    def setUp(self):
        # lint.py takes only files inside the repository.
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(dir=SCRIPTS.parent / "build")))

    def run_with(self, files, *command):
        for name, text in files.items():
            (self.folder / name).write_text(text)
        return subprocess.run(command, cwd=self.folder, capture_output=True, text=True)

    def test_each_linter_reports_its_planted_fault(self):
        for finding, files in {
            "clang-format-violations": {"a.cc": "int  x;\n"},
            "readability-identifier-naming": {"a.h": "struct lower_case {};\n"},
            "core.NullDereference": {"a.cc": "", "b.cc": "int F() {\n  int* p = nullptr;\n  return *p;\n}\n"},
            "F401": {"a.py": "import os\n"},
            "no-untyped-def": {"a.py": "def f(x):\n    return x\n"},
            "SC2086": {"script": "#!/bin/sh\nls $1\n"},
        }.items():
            with self.subTest(finding):
                done = self.run_with(files, SCRIPTS / "lint.py", f"--build={os.environ['BUILD']}", *files)
                self.assertIn(finding, done.stdout)
                self.assertEqual(done.returncode, 1)

    def test_each_kind_of_skip_must_be_expected(self):
        self.run_with({"CTestTestfile.cmake": """
            add_test(passes true)
            add_test(code false)
            set_tests_properties(code PROPERTIES SKIP_RETURN_CODE 1)
            add_test(off true)
            set_tests_properties(off PROPERTIES DISABLED ON)
            add_test(part echo "SKIPPED Suite.Case: no driver")
            add_test(python python3 -m unittest skips)
            """, "skips.py": "import unittest\nclass T(unittest.TestCase):\n def test(self): self.skipTest('')\n"},
                      "ctest", "--output-junit", "report.xml")
        skips = {"code", "off", "part:Suite.Case", "python:unittest"}
        check = SCRIPTS / "check_skips.py", "--strict", "report.xml", "expected"
        self.assertEqual(self.run_with({"expected": "\n".join(skips)}, *check).returncode, 0)
        for skip in skips:
            done = self.run_with({"expected": "\n".join(skips - {skip})}, *check)
            self.assertIn(f"UNEXPECTED  {skip}:", done.stdout)
            self.assertEqual(done.returncode, 1)


if __name__ == "__main__":
    unittest.main()
