#!/usr/bin/env -S python3 -B
"""The order, the table and the resumption of a release run, with parts that write to a file."""

import io
import runpy
import tempfile
import unittest
from contextlib import redirect_stdout
from pathlib import Path

RELEASE = runpy.run_path(str(Path(__file__).resolve().with_name("release")))


class ReleaseTest(unittest.TestCase):
    def setUp(self) -> None:
        self.store = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.table = ""

    def play(self, commit: str = "aaa", build: str = "true", only: str = "") -> tuple[int, str]:
        """Returns the exit code, and the names of the parts that were started."""
        started = self.store / "started"
        started.write_text("")
        parts = tuple(
            RELEASE["Part"](name, "subject", f"echo {name} >>{started}\n{script}\ntrue", needs)
            for name, script, needs in (
                ("first", "true", ()),
                ("build", build, ()),
                ("use", "true", ("build",)),
                ("last", "true", ()),
            )
        )
        chosen = only.split() or [part.name for part in parts]
        with redirect_stdout(io.StringIO()) as output:
            code = RELEASE["run_parts"](parts, chosen, commit, self.store)
        self.table = output.getvalue()
        return code, " ".join(started.read_text().split())

    def test_a_failure_stops_only_the_parts_that_need_the_failed_part(self) -> None:
        self.assertEqual(self.play(build="false"), (1, "first build last"))
        self.assertIn("| build | subject | FAILED | aaa |", self.table)
        self.assertIn("| use | subject | not run: needs the part build | aaa |", self.table)
        self.assertEqual(self.play(), (0, "build use"))
        self.assertEqual(self.play(), (0, ""))

    def test_an_interrupted_run_continues_with_the_interrupted_part(self) -> None:
        with self.assertRaises(KeyboardInterrupt):
            self.play(build="kill -INT $PPID; exec sleep 0.1")
        self.assertEqual(self.play(), (0, "build use last"))

    def test_results_of_another_commit_do_not_count(self) -> None:
        self.play()
        self.assertEqual(self.play("bbb", only="first use"), (3, "first"))
        self.assertIn("| last | subject | passed | aaa |", self.table)
        self.assertEqual(self.play("bbb"), (0, "build use last"))

    def test_damaged_results_do_not_count(self) -> None:
        (self.store / "results.json").write_text('{"first": {"outcome": "passed"')
        self.assertEqual(self.play(), (0, "first build use last"))


if __name__ == "__main__":
    unittest.main()
