#!/usr/bin/env -S python3 -B
"""tests/checks/resume with a real ctest."""

import subprocess
import tempfile
import unittest
from pathlib import Path

RESUME = Path(__file__).with_name("resume")


class ResumeTest(unittest.TestCase):
    def setUp(self) -> None:
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def resume(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        command = [RESUME, self.directory / "progress.json", *arguments]
        return subprocess.run(
            command, cwd=self.directory, capture_output=True, text=True, check=False
        )

    def attempt(self, key: str = "commit", more: str = "", **scripts: str) -> tuple[bool, str]:
        """Returns whether the run passed, and which tests it started."""
        tests = "".join(
            f"add_test({name} sh -c [[echo {name} >>started && {script}]])\n"
            for name, script in scripts.items()
        )
        (self.directory / "CTestTestfile.cmake").write_text(tests + more)
        started = self.directory / "started"
        started.write_text("")
        done = self.resume(key, "ctest", "-j1")
        return done.returncode == 0, " ".join(sorted(started.read_text().split()))

    def test_only_failed_tests_run_again_and_are_reported(self) -> None:
        self.assertEqual((False, "a ab"), self.attempt(a="true", ab="false"))
        self.assertEqual((False, "ab"), self.attempt(a="true", ab="false"))
        self.assertIn("retry: none\n", self.resume("commit").stdout)
        self.assertEqual((True, "ab"), self.attempt(a="true", ab="true"))
        self.assertIn("retry: ab (attempt 3)\n", self.resume("commit").stdout)
        self.assertEqual((True, ""), self.attempt(a="true", ab="true"))

    def test_another_commit_or_a_damaged_file_starts_over(self) -> None:
        self.attempt(a="true", b="false")
        self.assertEqual((True, "a b"), self.attempt("next", a="true", b="true"))
        self.assertIn("retry: none\n", self.resume("next").stdout)
        (self.directory / "progress.json").write_text("[")
        self.assertEqual((True, "a b"), self.attempt("next", a="true", b="true"))

    def test_progress_survives_a_killed_ctest(self) -> None:
        self.assertEqual((False, "a b"), self.attempt(a="true", b="kill -9 $PPID", c="true"))
        self.assertEqual((True, "b c"), self.attempt(a="true", b="true", c="true"))

    def test_skips_and_missing_binaries_do_not_count_as_done(self) -> None:
        more = "add_test(missing ./missing)\nset_tests_properties(a PROPERTIES SKIP_RETURN_CODE 1)"
        scripts = {"a": "false", "b": "echo 'OK (skipped=1)'", "c": "echo 'x.cc:1: Skipped'"}
        for _ in range(2):
            self.assertEqual((False, "a b c"), self.attempt(more=more, **scripts))


if __name__ == "__main__":
    unittest.main()
