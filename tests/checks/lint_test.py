#!/usr/bin/env -S python3 -B
"""Each linter must reject a bad new file, and must not look at an older file.

Shell scripts of any age must at least parse.
"""

import contextlib
import re
import runpy
import subprocess
import tempfile
import unittest
from pathlib import Path

LINT = Path(__file__).resolve().with_name("lint")
MARKER = "tests/checks/linted-commit"
ROOT = LINT.parents[2]
GUARDED = """class __attribute__((capability("mutex"))) Mutex {};

class Counter {
 public:
  void Add() { ++count_; }

 private:
  Mutex mutex_;
  int count_ __attribute__((guarded_by(mutex_))) = 0;
};
"""
NULL_POINTER = """int Read() {
  const int* number = nullptr;
  return *number;
}
"""
WORKFLOW = """on: push
jobs:
  test:
    runs-on: ubuntu-24.04
    steps:
      - run: echo ${{ github.sha }}
"""
# For each file: its text, and the only tool that rejects it.
FAULTY = {
    "exporter/layout.cc": ("int   Answer( ) ;\n", "clang-format"),
    "exporter/naming/a.cc": ("int wrong_name();\n", "clang-tidy"),
    "exporter/header/a.h": ("#pragma once\n\nint other_wrong_name();\n", "clang-tidy"),
    "exporter/analyzer/a.cc": (NULL_POINTER, "clang-tidy"),
    "tests/race/a_test.cc": (GUARDED, "clang-tidy"),
    "tests/unused.py": ("import os\n", "ruff"),
    "tests/layout": ("#!/usr/bin/env python3\nprint( 1 )\n", "ruff"),
    "deploy/untyped.py": ("def double(number):\n    return 2 * number\n", "mypy"),
    "deploy/unquoted": ("#!/usr/bin/env bash\nls $1\n", "shellcheck"),
}


class ShellSyntaxTest(unittest.TestCase):
    def test_every_tracked_script_parses(self) -> None:
        if not (ROOT / ".git").exists():
            self.skipTest("this is not a git clone")
        language_of = runpy.run_path(str(LINT))["language_of"]
        command = ["git", "-c", "safe.directory=*", "ls-files", "-z"]
        names = subprocess.check_output(command, cwd=ROOT, text=True).split("\0")
        paths = (ROOT / name for name in names)
        scripts = [path for path in paths if path.is_file() and language_of(path) == "shell"]
        self.assertIn(ROOT / "tests/run", scripts)
        for script in scripts:
            with self.subTest(str(script)):
                done = subprocess.run(
                    ["bash", "-n", script], capture_output=True, text=True, check=False
                )
                self.assertEqual((done.returncode, done.stderr), (0, ""))


class LintTest(unittest.TestCase):
    def setUp(self) -> None:
        self.tree = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.git("init")
        self.write("exporter/old.h", "#pragma once\nint   old_name( ) ;\n")
        self.write("deploy/old.py", "import sys\ndef old(x): pass\n")
        self.commit()
        self.git("tag", "base")

    def git(self, *arguments: str) -> None:
        author = ("-c", "user.name=test", "-c", "user.email=test@example.com")
        subprocess.run(["git", *author, *arguments], cwd=self.tree, check=True, capture_output=True)

    def commit(self) -> None:
        self.git("add", "--all")
        self.git("commit", "--message=change")

    def write(self, name: str, text: str) -> None:
        (self.tree / name).parent.mkdir(parents=True, exist_ok=True)
        (self.tree / name).write_text(text)

    def mark_as_linted(self) -> None:
        """Commits the tree, and a marker of that commit."""
        self.commit()
        head = subprocess.check_output(["git", "rev-parse", "HEAD"], cwd=self.tree, text=True)
        self.write(MARKER, head)
        self.commit()

    def lint(self, *flags: str, since: str = "base") -> tuple[int, set[tuple[str, str]]]:
        """Returns the exit code, and each rejected file with its tool."""
        done = subprocess.run(
            [LINT, f"--tree={self.tree}", f"--since={since}", *flags],
            capture_output=True,
            text=True,
            check=False,
        )
        if "run deploy/dependencies --lint" in done.stderr:
            self.skipTest("the linters of Debian 12 are not here")
        if "needs Go" in done.stderr:
            self.assertEqual(done.returncode, 3)
            self.skipTest("actionlint needs Go")
        rejected = re.findall(
            r"^tests/checks/lint: (\S+) rejects (\S+):$", done.stdout, re.MULTILINE
        )
        # clang-tidy rejects a group of files, and its findings name the faulty ones.
        named = re.findall(
            r"^\S*?((?:exporter|tests)/\S+):\d+:\d+: error: .*-warnings-as-errors\]$",
            done.stdout,
            re.MULTILINE,
        )
        others = {(name, tool) for tool, name in rejected if tool != "clang-tidy"}
        return done.returncode, others | {(name, "clang-tidy") for name in named}

    def test_each_tool_rejects_a_new_file_before_and_after_the_commit(self) -> None:
        for name, (text, _) in FAULTY.items():
            self.write(name, text)
        expected = (1, {(name, tool) for name, (_, tool) in FAULTY.items()})
        self.assertEqual(self.lint(), expected)
        self.commit()
        self.assertEqual(self.lint(), expected)

    def test_actionlint_rejects_only_the_invalid_workflow(self) -> None:
        self.write(".github/workflows/good.yml", WORKFLOW)
        self.write(".github/workflows/bad.yml", WORKFLOW.replace("github.sha", "github.typo"))
        self.assertEqual(self.lint(), (1, {(".github/workflows/bad.yml", "actionlint")}))

    def test_older_files_are_not_checked_when_moved_or_included(self) -> None:
        self.git("mv", "deploy/old.py", "deploy/moved.py")
        self.write("exporter/new.cc", '#include "exporter/old.h"\n\nint NewName();\n')
        self.write("tests/untyped.py", FAULTY["deploy/untyped.py"][0])
        self.assertEqual(self.lint(), (0, set()))

    def test_an_older_file_is_followed_through_moves_and_changes(self) -> None:
        self.git("mv", "deploy/old.py", "deploy/moved.py")
        self.commit()
        self.write("deploy/moved.py", "import json\nprint( 'nothing of the first text' )\n")
        self.commit()
        self.git("mv", "deploy/moved.py", "deploy/last.py")
        self.assertEqual(self.lint(), (0, set()))
        self.commit()
        self.write("deploy/moved.py", "import os\n")
        self.assertEqual(self.lint(), (1, {("deploy/moved.py", "ruff")}))

    def test_a_source_that_has_passed_is_checked_again_if_its_header_changes(self) -> None:
        self.write("exporter/new.cc", '#include "exporter/new.h"\n')
        self.write("exporter/new.h", "#pragma once\n\nint wrong_name();  // NOLINT\n")
        self.assertEqual(self.lint(), (0, set()))
        self.write("exporter/new.h", "#pragma once\n\nint wrong_name();\n")
        self.assertEqual(self.lint(), (1, {("exporter/new.h", "clang-tidy")}))

    def test_a_finding_in_one_file_neither_hides_itself_nor_repeats_its_neighbours(self) -> None:
        self.write("exporter/good.cc", "int GoodName();\n")
        self.write("exporter/bad.cc", "int wrong_name();\n")
        for _ in range(2):
            self.assertEqual(self.lint(), (1, {("exporter/bad.cc", "clang-tidy")}))
        lint = runpy.run_path(str(LINT))
        with contextlib.chdir(self.tree):
            entry = lint["cache_entry"](Path("exporter/good.cc"), ROOT / "build" / "dev")
        self.assertTrue(entry.exists())

    def test_a_source_is_checked_again_if_an_indirect_header_changes(self) -> None:
        self.write("exporter/new.cc", '#include "exporter/old.h"\n\nvoid Use(Value value) {}\n')
        self.write("exporter/old.h", '#include "exporter/value.h"\n')
        self.write("exporter/value.h", "#pragma once\n\nstruct Value {};\n")
        self.assertEqual(self.lint(), (0, set()))
        expensive = "struct Value {\n  Value(const Value& other);\n};\n"
        self.write("exporter/value.h", f"#pragma once\n\n{expensive}")
        self.assertEqual(self.lint(), (1, {("exporter/new.cc", "clang-tidy")}))

    def test_a_linted_file_is_checked_if_it_or_the_settings_change_and_with_all(self) -> None:
        self.write("tests/a.py", "import os\n")
        self.mark_as_linted()
        self.write("tests/b.py", "import os\n")
        self.write("deploy/unquoted", FAULTY["deploy/unquoted"][0])
        self.mark_as_linted()
        self.assertEqual(self.lint(), (0, set()))
        python = {("tests/a.py", "ruff"), ("tests/b.py", "ruff")}
        self.assertEqual(self.lint("--all"), (1, {*python, ("deploy/unquoted", "shellcheck")}))
        self.write("tests/a.py", "import sys\n")
        self.assertEqual(self.lint(), (1, {("tests/a.py", "ruff")}))
        self.commit()
        self.write("tests/c.py", "import os\n")
        self.assertEqual(self.lint(), (1, {("tests/a.py", "ruff"), ("tests/c.py", "ruff")}))
        (self.tree / "tests/c.py").rename(self.tree / ".ruff.toml")
        self.assertEqual(self.lint(), (1, python))

    def test_a_marker_of_an_unknown_commit_exempts_nothing(self) -> None:
        self.write("tests/a.py", "import os\n")
        self.write(MARKER, "0123abc\n")
        self.commit()
        self.assertEqual(self.lint(), (1, {("tests/a.py", "ruff")}))

    def test_the_marker_advances_only_when_all_committed_files_pass(self) -> None:
        marker = self.tree / MARKER
        self.write("tests/a.py", "import os\n")
        self.commit()
        self.assertEqual(self.lint("--all")[0], 1)
        self.write("tests/a.py", "")
        self.assertEqual(self.lint("--all")[0], 0)
        self.commit()
        self.assertEqual((self.lint()[0], self.lint("--all", "--keep-marker")[0]), (0, 0))
        self.assertFalse(marker.exists())

        self.assertEqual(self.lint("--all")[0], 0)
        head = subprocess.check_output(["git", "rev-parse", "HEAD"], cwd=self.tree, text=True)
        self.assertEqual(marker.read_text(), head)

    def test_a_changed_header_selects_its_source(self) -> None:
        self.write("exporter/a.h", "#pragma once\n")
        for name in "ab":
            self.write(f"exporter/{name}.cc", f"int wrong_name_{name}();\n")
        self.mark_as_linted()
        self.write("exporter/a.h", "#pragma once\n\nint NewName();\n")
        self.assertEqual(self.lint(), (1, {("exporter/a.cc", "clang-tidy")}))

    def test_a_name_clash_between_folders_is_no_finding_and_hides_none(self) -> None:
        for folder in "ab":
            self.write(f"exporter/{folder}/a.cc", "struct Private {};\n")
        self.assertEqual(self.lint(), (0, set()))
        self.write("exporter/b/b.cc", NULL_POINTER)
        self.assertEqual(self.lint(), (1, {("exporter/b/b.cc", "clang-tidy")}))

    def test_a_missing_history_is_not_a_pass(self) -> None:
        self.assertEqual(self.lint(since="0123abc"), (3, set()))


if __name__ == "__main__":
    unittest.main()
