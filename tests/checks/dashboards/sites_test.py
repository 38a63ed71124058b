#!/usr/bin/env -S python3 -B
"""The dashboards keep sites apart and merge replicas."""

import json
import re
import subprocess
import tempfile
import unittest

from lint_test import BOARDS, filled
from linter import targets
from promql import selectors


def evaluate(series, check):
    case = {"interval": "1m", "input_series": series, "promql_expr_test": [check]}
    with tempfile.NamedTemporaryFile("w") as file:
        json.dump({"tests": [case]}, file)
        file.flush()
        subprocess.run(["promtool", "test", "rules", file.name], check=True)


class Sites(unittest.TestCase):
    def test_every_query_filters_and_groups_by_site(self):
        for board in BOARDS.values():
            for panel, expression in targets(board):
                for selector in selectors(expression):
                    self.assertIn(("env", "=~", "$site_env"), selector.matchers, panel["title"])
                for labels in re.findall(r"\b(?:by|on) ?\((.*?)\)", expression):
                    self.assertTrue({"env", "row"} & set(labels.split(", ")), panel["title"])

    def test_a_recent_heartbeat_does_not_hide_a_silent_site(self):
        metric = "etcdwarden_webhook_last_heartbeat_timestamp_seconds"
        [query] = (
            text for _, text in targets(BOARDS["etcd-warden-backups.json"]) if metric in text
        )
        series = [
            {
                "series": f'{metric}{{job="warden", site="{site}", instance="{host}"}}',
                "values": time,
            }
            for site, host, time in (("eu", "a", "10"), ("eu", "b", "20"), ("us", "a", "50"))
        ]
        age = {"labels": "{}", "value": 40}
        evaluate(series, {"expr": filled(query), "eval_time": "60s", "exp_samples": [age]})


if __name__ == "__main__":
    unittest.main()
