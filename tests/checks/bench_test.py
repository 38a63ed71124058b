#!/usr/bin/env -S python3 -B
"""Tests what `tests/run --bench` writes to the performance page, and when."""

import contextlib
import io
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock
from xml.etree import ElementTree

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "long/bench"))

import bench
from measure import Row
from performance_page import CHART, NOT_MEASURED, WIDTH, Result, render_chart, write_draft

from lab.state import StateDirectory
from lab.waiting import LabError

INTRODUCTION = "# Title\n\nIntroduction.\n\n"
REST = "\n## Other\n\nText.\n\n### Nested\n\n## Last\n"
ORIGINAL = INTRODUCTION + REST.lstrip()
FAST = Result("fast", "small", "11 s", "<a> & b", "22 s", 0.5)
SLOW = Result("slow", "large", "99 s", "peer", "33 s", 3.0)
MISSING = Result("missing", "small", "44 s", "absent peer")
ALONE = Result("alone", "idle", "5%")


class Publishing(unittest.TestCase):
    def setUp(self) -> None:
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.page = self.directory / "page.md"
        self.page.write_text(ORIGINAL)
        self.results = [FAST]
        self.enterContext(mock.patch("bench.PAGE", self.page))
        self.enterContext(mock.patch("provision.check_helpers"))
        self.is_static = self.enterContext(mock.patch("provision.is_static", return_value=True))
        self.benchmarks = self.enterContext(mock.patch("bench.run", side_effect=self.measure))
        self.enterContext(contextlib.redirect_stdout(io.StringIO()))
        self.enterContext(contextlib.redirect_stderr(io.StringIO()))

    def measure(self, _names: list[str], _short: bool, state: StateDirectory) -> list[Row]:
        (state / "headline").mkdir()
        write_draft(state / "headline", self.results, {"Hardware": "abacus"})
        return [Row("headline", "figure", "value", holds=False)]

    def run_command(self, *arguments: str) -> int:
        programs = [f"--binary={sys.executable}", f"--build-dir={self.directory}"]
        return bench.main([*programs, *arguments])

    def assert_unpublished(self) -> None:
        self.assertEqual(ORIGINAL, self.page.read_text())
        self.assertFalse((self.directory / CHART).exists())

    def test_a_run_replaces_only_the_previous_results(self) -> None:
        self.assertEqual(0, self.run_command())
        self.results = [SLOW]
        self.assertEqual(0, self.run_command())
        text = self.page.read_text()
        self.assertTrue(text.startswith(INTRODUCTION) and text.endswith(REST), text)
        self.assertNotIn(FAST.value, text)
        for expected in (SLOW.value, SLOW.baseline_value, "3.00", "abacus", CHART):
            self.assertEqual(1, text.count(expected), expected)
        self.assertEqual(render_chart([SLOW]), (self.directory / CHART).read_text())
        self.run_command()
        self.assertEqual(text, self.page.read_text())

    def test_short_and_partial_runs_publish_nothing(self) -> None:
        for argument in ("--short", "scrape"):
            self.assertEqual(0, self.run_command(argument))
            self.assert_unpublished()

    def test_failed_runs_publish_nothing(self) -> None:
        self.assertEqual(1, self.run_command("--check"))
        self.benchmarks.side_effect = LabError("failed")
        self.assertEqual(1, self.run_command())
        self.assert_unpublished()

    def test_a_development_build_publishes_nothing(self) -> None:
        self.is_static.return_value = False
        self.assertEqual(0, self.run_command())
        self.assert_unpublished()


class Rendering(unittest.TestCase):
    def test_bars_are_proportional_and_fit(self) -> None:
        chart = ElementTree.fromstring(render_chart([FAST, SLOW, MISSING, ALONE]))
        fast, slow = chart.findall("*[@class='bar']")
        self.assertAlmostEqual(6, float(slow.get("width")) / float(fast.get("width")), places=1)
        self.assertLess(float(slow.get("x")) + float(slow.get("width")), WIDTH)

    def test_a_missing_peer_has_no_ratio(self) -> None:
        *_, baseline, ratio = MISSING.cells()
        self.assertIn(NOT_MEASURED, baseline)
        self.assertEqual("", ratio)
        self.assertEqual(1, render_chart([MISSING, ALONE]).count(NOT_MEASURED))


if __name__ == "__main__":
    unittest.main()
