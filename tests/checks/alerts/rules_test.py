#!/usr/bin/env -S python3 -B
"""The alert rules as they are shipped: valid, complete, and held to what they say by sharp tests.

`mixin_test.py` is about the mixin they are made from, `mutants` the whole of the campaign here.
"""

import os
import random
import re
import statistics
import subprocess
import tempfile
import unittest
from pathlib import Path
from typing import Any

from equivalent import REASONS, reason_why_nothing_changes
from mutations import RULE_FILES, SITE_LABELS, Suite, failures, is_selector, load

ROOT = Path(__file__).resolve().parents[3]
ALERTS = ROOT / "alerts"
TESTS = sorted((ALERTS / "tests").glob("*.test.yml"))
GOLDEN = ROOT / "tests/unit/golden"
SEVERITIES = {"critical", "warning", "info", "none"}
THOROUGH = "WARDEN_THOROUGH" in os.environ
MUTANTS = 12 if THOROUGH else 4

# What a selector or a function is applied to, once strings and grouping labels are gone.
NO_METRIC = re.compile(
    r"#.*|\{[^}]*\}|\"[^\"]*\"|\[[^\]]*\]|\b(?:by|without|on|ignoring|group_left|group_right)\s*\([^)]*\)"
)
METRIC = re.compile(r"\b[a-zA-Z_:][\w:]*(?![\w:])(?!\s*\()")
KEYWORDS = {"and", "or", "unless", "bool", "offset", "Inf"}
AFTER_OFFSET = re.compile(r"\boffset \d+[smhd]")
AGGREGATION = re.compile(r"(?<![\w:])(?:max|min|sum|count|group)(?![\w:])")


def promtool(*arguments: str | Path) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        ["promtool", *map(str, arguments)], capture_output=True, text=True, check=False, timeout=600
    )


def rules() -> list[dict[str, Any]]:
    return [
        rule
        for name in RULE_FILES
        for group in load(ALERTS / name)["groups"]
        for rule in group["rules"]
    ]


def alerts() -> list[dict[str, Any]]:
    return [rule for rule in rules() if "alert" in rule]


def tests_of_alerts() -> list[dict[str, Any]]:
    return [
        test
        for file in TESTS
        for case in load(file)["tests"]
        for test in case.get("alert_rule_test", [])
    ]


def metrics_in(expression: str) -> set[str]:
    bare = AGGREGATION.sub(" ", NO_METRIC.sub(" ", AFTER_OFFSET.sub(" ", expression)))
    return {name for name in METRIC.findall(bare) if name not in KEYWORDS}


def known_metrics() -> set[str]:
    """Those of sample pages, of what etcd itself serves, and of the rules; histograms by parts."""
    known = {"up", "ALERTS"} | {rule["record"] for rule in rules() if "record" in rule}
    lines = [
        line.removeprefix("# TYPE ")
        for file in GOLDEN.glob("*.txt")
        for line in file.read_text().splitlines()
        if line.startswith("# TYPE ")
    ]
    for file in (GOLDEN / "native").glob("*.txt"):
        lines += file.read_text().splitlines()
    for line in lines:
        if re.fullmatch(r"\w+ \w+", line):
            name, kind = line.split()
            known.add(name)
            if kind == "histogram":
                known |= {f"{name}_{part}" for part in ("bucket", "sum", "count")}
    return known


class Rules(unittest.TestCase):
    def test_promtool_accepts_them(self) -> None:
        done = promtool("check", "rules", *(ALERTS / name for name in RULE_FILES))
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)

    def test_names_are_unique_and_written_alike(self) -> None:
        names = [(alert["alert"], alert["labels"]["severity"]) for alert in alerts()]
        self.assertEqual(sorted(set(names)), sorted(names))
        for name, _ in names:
            self.assertRegex(name, r"\A(?:[A-Z][a-z]+)+\Z")

    def test_each_says_how_bad_it_is_and_what_to_do(self) -> None:
        for alert in alerts():
            with self.subTest(alert["alert"]):
                self.assertIn(alert["labels"]["severity"], SEVERITIES)
                annotations = alert["annotations"]
                self.assertEqual({"summary", "description", "runbook_url"}, set(annotations))
                for text in annotations.values():
                    self.assertTrue(text.strip())
                self.assertIn(f"/{alert['alert']}.md", annotations["runbook_url"])

    def test_every_metric_exists(self) -> None:
        known = known_metrics()
        self.assertIn("etcdwarden_up", known)
        for rule in rules():
            metrics = metrics_in(rule["expr"])
            with self.subTest(rule.get("alert") or rule["record"]):
                self.assertEqual(set(), metrics - known)
                self.assertTrue(metrics or rule["expr"] == "vector(1)")

    def test_every_join_keeps_sites_apart(self) -> None:
        # These also look for series that have no site labels.
        exceptions = {"EtcdWardenAbsent", "EtcdMetricsMissing"}
        for rule in rules():
            if rule.get("alert") not in exceptions:
                for labels in re.findall(r"\bon \((.*?)\)", rule["expr"]):
                    self.assertTrue(labels.startswith(SITE_LABELS), rule["expr"])

    def test_every_threshold_marker_follows_a_number_and_ends_its_line(self) -> None:
        for rule in rules():
            for line in re.findall(r".*# threshold.*", rule["expr"]):
                self.assertRegex(line, r"^[^#]* [\d.]+ # threshold: \w+$")

    def test_every_alert_that_the_code_names_has_a_rule(self) -> None:
        header = (ALERTS.parent / "exporter/base/alert_names.h").read_text()
        constants = dict(re.findall(r'k(\w+) = "(\w+)"', header))
        self.assertEqual([f"Etcd{name}" for name in constants], list(constants.values()))
        self.assertLessEqual(set(constants.values()), {alert["alert"] for alert in alerts()})
        self.assertGreater(len(constants), 50)

    def test_stay_small_enough_to_review(self) -> None:
        self.assertLessEqual(sum((ALERTS / name).stat().st_size for name in RULE_FILES), 120_000)
        lengths = [len(alert["expr"]) for alert in alerts()]
        self.assertLessEqual(statistics.median(lengths), 160)
        self.assertLessEqual(max(lengths), 625)

    def test_groups_fit_the_default_limit_of_mimir(self) -> None:
        for name in RULE_FILES:
            for group in load(ALERTS / name)["groups"]:
                self.assertLessEqual(len(group["rules"]), 20, group["name"])

    def test_an_annotation_runs_at_most_the_query_for_the_daemons_text(self) -> None:
        for alert in alerts():
            for text in alert["annotations"].values():
                queries = re.findall(r"\{\{- range printf (.*?) \$m \| query \}\}", text)
                self.assertIn(queries, ([], ['"topk(1, etcdwarden_problem_info{%s})"']))
                self.assertEqual(len(queries), len(re.findall(r"\bquery\b", text)), text)
            self.assertNotIn("{{", alert["annotations"]["runbook_url"])

    def test_every_page_has_a_first_step_and_no_text_cites_a_limit(self) -> None:
        for alert in alerts():
            description = alert["annotations"]["description"]
            self.assertNotIn("`limits", description)
            self.assertNotRegex(description, r"`etcd-warden [^`]* ID\b", "a placeholder is left")
            if alert["labels"]["severity"] == "critical" and "# Deprecated" not in alert["expr"]:
                self.assertIn("First step: ", description, alert["alert"])

    def test_nothing_current_uses_what_is_deprecated(self) -> None:
        old = [rule for rule in rules() if rule["expr"].startswith("# Deprecated")]
        names = {"etcdwarden_incident_alert"} | {rule.get("record") for rule in old}
        for rule in rules():
            if rule not in old:
                self.assertEqual(set(), metrics_in(rule["expr"]) & names)

    def test_the_names_in_an_expression_are_found(self) -> None:
        expression = (
            'max by (a, b) (rate(x_total{c="d"}[5m])) > 0.5 * on (a) group_left () y offset 1h'
            '\nunless on () label_replace(p:q:max == bool 0, "To", "$1", "z", "(.+)")'
        )
        self.assertEqual({"x_total", "y", "p:q:max"}, metrics_in(expression))


class PromtoolTests(unittest.TestCase):
    def test_pass(self) -> None:
        self.assertTrue(TESTS)
        if failed := failures(ALERTS):
            self.fail(failed)

    def test_every_alert_fires_in_one_and_not_in_another(self) -> None:
        tests = tests_of_alerts()
        firing = {test["alertname"] for test in tests if test["exp_alerts"]}
        silent = {test["alertname"] for test in tests if not test["exp_alerts"]}
        # problems_test.py tries each selector.
        names = {alert["alert"] for alert in alerts() if not is_selector(alert)}
        self.assertEqual(set(), names - firing)
        # Its purpose is never to be silent.
        self.assertEqual({"Watchdog"}, names - silent)

    def test_name_the_rule_files_of_the_directory_above(self) -> None:
        for file in TESTS:
            for rule_file in load(file)["rule_files"]:
                self.assertIn(rule_file, [f"../{name}" for name in RULE_FILES], file.name)

    def test_a_group_order_lists_more_than_one_group(self) -> None:
        # promtool ranks unlisted groups equal to the first, so a single name orders nothing.
        for file in TESTS:
            self.assertNotEqual(1, len(load(file).get("group_eval_order", [])), file.name)

    def test_excuse_only_changes_that_exist(self) -> None:
        mutants = Suite(ALERTS).mutants()
        for name, change in REASONS:
            with self.subTest(f"{name}: {change}"):
                self.assertTrue(
                    any(m.name == name and m.change.startswith(change) for m in mutants)
                )

    def test_notice_small_changes(self) -> None:
        suite = Suite(ALERTS)
        mutants = [m for m in suite.mutants() if reason_why_nothing_changes(m) is None]
        for mutant in random.Random(MUTANTS).sample(mutants, MUTANTS):
            with self.subTest(str(mutant)), tempfile.TemporaryDirectory() as scratch:
                self.assertTrue(suite.notices(mutant, Path(scratch)))


if __name__ == "__main__":
    unittest.main()
