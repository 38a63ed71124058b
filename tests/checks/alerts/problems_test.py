#!/usr/bin/env -S python3 -B
"""The rules against the daemon's tables and its recorded pages, evaluated by promtool."""

import json
import re
import subprocess
import tempfile
import unittest
from pathlib import Path

from mutations import RULE_FILES, load, seconds

ROOT = Path(__file__).resolve().parents[3]
GROUPS = [group for name in RULE_FILES for group in load(ROOT / "alerts" / name)["groups"]]
RULES = [rule for group in GROUPS for rule in group["rules"]]
TABLE = json.loads((ROOT / "alerts/diagnosis.json").read_text())
FIRING = 'count by (alertname, team) (ALERTS{alertstate="firing", alertname!="Watchdog"})'


def read_source(name: str) -> str:
    """The file in exporter/, with each constant of an alert replaced by the alert's name."""
    header = (ROOT / "exporter/base/alert_names.h").read_text()
    names = dict(re.findall(r'(k\w+) =\s+("\w+")', header))
    return re.sub(r"alerts::(k\w+)", lambda m: names[m[1]], (ROOT / "exporter" / name).read_text())


def select_problems() -> list[dict]:
    return [rule for rule in RULES if "alert" in rule and "etcdwarden_problem:" in rule["expr"]]


def firing(time: int, *names: str) -> dict:
    samples = [{"labels": f'{{alertname="{name}", team="dba"}}', "value": 1} for name in names]
    return {"expr": FIRING, "eval_time": f"{time}s", "exp_samples": samples}


class Problems(unittest.TestCase):
    def evaluate(self, rules: list[dict], step: int, series: dict, checks: list[dict]) -> None:
        directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (directory / "rules").write_text(json.dumps({"groups": [{"name": "all", "rules": rules}]}))
        case = {
            "interval": f"{step}s",
            "input_series": [{"series": name, "values": text} for name, text in series.items()],
            "promql_expr_test": checks,
        }
        test = {"rule_files": ["rules"], "evaluation_interval": f"{step}s", "tests": [case]}
        (directory / "test").write_text(json.dumps(test))
        command = ["promtool", "test", "rules", directory / "test"]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)

    def test_the_rules_select_what_the_daemon_exports(self) -> None:
        exported = {*TABLE["alerts"], "EtcdRecoveryCheckFailed"}
        for source in ("collector/problems.cc", "health/backup_problems.cc"):
            listed = re.search(r"Alerts = (.*?);", read_source(source), re.S)
            exported |= set(re.findall(r'"(\w+)"', listed[1]))
        current = [rule for rule in select_problems() if "# Deprecated" not in rule["expr"]]
        self.assertEqual(exported, {rule["alert"] for rule in current})

    def test_every_suppression_has_a_rule_that_follows_it(self) -> None:
        source = read_source("diagnosis/reporting.cc")
        inserts = "".join(re.findall(r"explained\.insert\((.*?)\);", source, re.S))
        expressions = "".join(rule["expr"] for rule in RULES)
        followed = set(re.findall(r'alert_suppressed\{alert="(\w+)"', expressions))
        selected = {rule["alert"] for rule in select_problems()}
        self.assertEqual(set(re.findall(r'"(\w+)"', inserts)) - selected, followed)

    def test_each_problem_of_three_replicas_raises_one_alert_after_its_delay(self) -> None:
        records = [rule for rule in GROUPS[0]["rules"] if "record" in rule]
        for rule in select_problems():
            name, wait = rule["alert"], seconds(rule.get("for", ""))
            labels = f'alert="{name}", etcd_cluster="prod", team="dba"'
            if "escalated_delay" in TABLE["alerts"].get(name, {}):
                labels += f', severity="{rule["labels"]["severity"]}"'
            series = {f'etcdwarden_problem{{{labels}, pod="{n}"}}': "1 1 1 stale" for n in range(3)}
            series['etcdwarden_diagnosis_ready{etcd_cluster="prod", team="dba", pod="0"}'] = "1x3"
            step = wait // 2 or 1
            checks = [firing(wait, name), firing(3 * step)] + [firing(step)] * bool(wait)
            with self.subTest(name):
                self.evaluate([*records, rule], step, series, checks)

    def test_every_quoted_text_is_one_that_the_daemon_exports(self) -> None:
        sources = ("collector/problems.cc", "health/backup_problems.cc")
        code = "".join(map(read_source, sources))
        exported = set(TABLE["alerts"]) | set(re.findall(r'"(Etcd\w+)"', code))
        for rule in RULES:
            for text in rule.get("annotations", {}).values():
                self.assertLessEqual(set(re.findall(r"alert='(\w+)'", text)), exported)
                for label in re.findall(r"\{\{ (?:with )?\.([a-z_]+) \}\}", text):
                    self.assertIn(f'{{"{label}", ', code)

    def test_a_recorded_page_raises_only_the_alert_of_its_incident(self) -> None:
        for page, alerts in {"healthy-3.6": [], "hung-disk": ["EtcdMemberNotWorking"]}.items():
            text = (ROOT / f"tests/unit/golden/{page}.txt").read_text()
            series = {
                f'{name}{{team="dba",pod="{pod}",{labels}}}': f"{float(value):f}+0x9"
                for name, labels, value in re.findall(r"^(\w+)\{(.*)\} (\S+)$", text, re.M)
                for pod in range(3)
            }
            with self.subTest(page):
                self.evaluate(RULES, 60, series, [firing(9 * 60, *alerts)])


if __name__ == "__main__":
    unittest.main()
