#!/usr/bin/env -S python3 -B
"""tests/checks/skips with the results of a real ctest that runs real unittest and GoogleTest."""

import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

SKIPS = Path(__file__).with_name("skips")
SUITE = """import sys, unittest
class Suite(unittest.TestCase):
    def test_passes(self): print("noise " * 1000)
    def test_skips(self): self.skipTest(sys.argv[1])
unittest.main(argv=sys.argv[1:])
"""


class SkipsTest(unittest.TestCase):
    def setUp(self) -> None:
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.directory / "suite.py").write_text(SUITE)

    def check(self, tests: str, *flags: str) -> tuple[int, str]:
        (self.directory / "CTestTestfile.cmake").write_text(tests)
        results = self.directory / "results.xml"
        subprocess.run(
            ["ctest", "--output-junit", results, "--test-output-size-passed", "10000000"],
            cwd=self.directory,
            capture_output=True,
            check=False,
        )
        done = subprocess.run([SKIPS, results, *flags], capture_output=True, text=True, check=False)
        return done.returncode, done.stdout

    def suite(self, name: str, reason: str, flags: str = "--verbose") -> str:
        return f'add_test({name} {sys.executable} suite.py "{reason}" {flags})\n'

    def test_a_skip_inside_a_test_that_passes_is_found(self) -> None:
        self.assertEqual(
            self.check(self.suite("integration.page", "no Chromium is here")),
            (1, "tests/checks/skips: integration.page was skipped: no Chromium is here\n"),
        )

    def test_a_skip_needs_both_its_test_and_its_message_in_the_list(self) -> None:
        self.assertEqual(self.check(self.suite("bbolt_test", "a sanitizer runs")), (0, ""))
        self.assertEqual(self.check(self.suite("bbolt_test", "no etcd is here"))[0], 1)
        self.assertEqual(self.check(self.suite("docs.pages", "a sanitizer runs"))[0], 1)

    def test_packaging_must_not_be_skipped_when_it_was_asked_for(self) -> None:
        tests = self.suite("deploy.debian", "no Debian root is here")
        self.assertEqual(self.check(tests)[0], 0)
        self.assertEqual(self.check(tests, "--packaging")[0], 1)

    def test_only_the_lower_tiers_may_lack_an_etcd_version(self) -> None:
        tests = self.suite("integration.restore_3_4", "etcd 3.5 is not here")
        self.assertEqual(self.check(tests, "--some-versions")[0], 0)
        self.assertEqual(self.check(tests)[0], 1)

    def test_only_an_ordinary_user_may_skip_tests_that_need_root(self) -> None:
        tests = self.suite("integration.recover", "only root can make namespaces")
        self.assertEqual(self.check(tests, "--not-root")[0], 0)
        self.assertEqual(self.check(tests)[0], 1)
        self.assertEqual(self.check(self.suite("install", "no etcd is here"), "--not-root")[0], 1)

    def test_the_summary_counts_a_missing_program_as_a_failure(self) -> None:
        tests = self.suite("install", "no etcd is here") + (
            "add_test(fails false)\nadd_test(missing ./missing)\nadd_test(skips false)\n"
            "set_tests_properties(skips PROPERTIES SKIP_RETURN_CODE 1)"
        )
        lines = self.check(tests, "--summary")[1].splitlines()
        self.assertIn("Skipped in install: no etcd is here", lines)
        self.assertEqual(["FAILED: fails, missing", "1 passed, 2 failed, 1 skipped"], lines[-2:])

    def test_a_skip_without_a_reason_is_not_allowed(self) -> None:
        self.assertEqual(self.check(self.suite("bbolt_test", "a sanitizer runs", ""))[0], 1)
        for setting in ("SKIP_RETURN_CODE 1", "DISABLED ON"):
            tests = f"add_test(install false)\nset_tests_properties(install PROPERTIES {setting})"
            self.assertEqual(self.check(tests)[0], 1, setting)

    def test_a_skip_of_googletest_is_found(self) -> None:
        code, output = self.check(f"add_test(other_test {os.environ['WARDEN_SKIPPING_TEST']})")
        self.assertEqual(code, 1)
        self.assertIn("other_test was skipped: the subject is missing", output)

    def test_missing_results_are_an_error(self) -> None:
        done = subprocess.run([SKIPS, self.directory / "none"], capture_output=True, check=False)
        self.assertEqual(done.returncode, 2)


if __name__ == "__main__":
    unittest.main()
