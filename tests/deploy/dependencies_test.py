#!/usr/bin/env -S python3 -B
"""deploy/dependencies takes updates of what is built into the program. The archive is a fake."""

import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from support import ROOT

APT_GET = """#!/bin/sh
echo "$*" >>"$ASKED"
case "$*" in *" source "*) exit 1 ;; esac
"""
APT_CACHE = """#!/bin/sh
echo "Version: 1.15-1"
echo "Version: $NEWEST"
"""


class Updates(unittest.TestCase):
    def setUp(self) -> None:
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.root / "deploy").mkdir()
        shutil.copy(ROOT / "deploy" / "dependencies", self.root / "deploy")
        self.store = self.root / "build" / "dependencies"
        source = self.store / "civetweb" / "src" / "civetweb.c"
        source.parent.mkdir(parents=True)
        source.touch()
        (self.store / "civetweb" / ".debian-version").write_text("1.15-4\n")
        for name, script in {"apt-get": APT_GET, "apt-cache": APT_CACHE}.items():
            (self.root / name).write_text(script)
            (self.root / name).chmod(0o755)

    def run_it(self, newest: str, *flags: str) -> tuple[int, bool]:
        """The exit code, and whether another source was asked for."""
        asked = self.root / "asked"
        asked.write_text("")
        variables = {"PATH": f"{self.root}:{os.environ['PATH']}", "ASKED": str(asked),
                     "NEWEST": newest}  # fmt: skip
        done = subprocess.run([self.root / "deploy" / "dependencies", "--build", *flags],
                              env=os.environ | variables, capture_output=True,
                              check=False)  # fmt: skip
        return done.returncode, " source " in asked.read_text()

    def test_a_newer_source_is_fetched_and_an_older_one_is_not(self) -> None:
        self.assertEqual((0, False), self.run_it("1.15-4"))
        # Somebody has looked today.
        self.assertEqual((0, False), self.run_it("1.15-4+deb12u1"))
        self.assertEqual((1, True), self.run_it("1.15-4+deb12u1", "--upgrade"))
        yesterday = (self.store / ".looked-for-updates").stat().st_mtime - 90_000
        os.utime(self.store / ".looked-for-updates", (yesterday, yesterday))
        self.assertEqual((1, True), self.run_it("1.15-4+deb12u1"))


if __name__ == "__main__":
    unittest.main()
