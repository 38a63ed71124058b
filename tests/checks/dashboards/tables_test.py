#!/usr/bin/env -S python3 -B
"""The rows and colors of the tables, computed by Prometheus, @grafana/data and Perses' core."""

import json
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path
from urllib.parse import urlencode

from lint_test import BOARDS, ROOT, expressions, filled
from linter import panels
from perses_test import PERSES, items
from sites_test import evaluate

sys.path.insert(0, str(ROOT / "tests"))

from lab import ports
from lab.monitoring import Prometheus
from lab.web import get_json

RENDERER = ROOT / "build" / "board-tools" / "tables.cjs"
NOW = int(time.time())
# Three clusters with the same name and member IDs. The dashboards do not know the label `hall`.
HEALTHY, DEGRADED, BARE = 'site="eu",hall="a"', 'site="eu",hall="b"', 'site="us",hall="c"'


def cluster_samples(site):
    """Yields the metric, its own labels, the value and the age in seconds."""
    yield "up", "", 1, 0
    yield "cluster_failure_tolerance", "", int(site != DEGRADED), 0
    yield "cluster_client_urls_uncovered", "", 0, 0
    yield "cluster_members", 'role="voter"', 3, 0
    yield "cluster_voters_working", "", 2 if site == DEGRADED else 3, 0
    yield "backup_last_success_timestamp_seconds", "", NOW - 60, 0
    if site != BARE:
        yield "drill_last_result", "", int(site == HEALTHY), 0
        expiry = NOW + 86400 * (100 if site == HEALTHY else 1)
        yield "certificate_not_after_timestamp_seconds", 'etcd_endpoint="e",use="ca"', expiry, 0
    # Ten minutes ago, m4 was removed and the others were upgraded.
    for n in (1, 2, 3, 4):
        member = f'member_id="{n}"'
        info = f'{member},member="m{n}",etcd_endpoint="e{n}",cluster_id="c"'
        is_up = (site, n) != (DEGRADED, 3)
        yield "member_info", f'{info},version="3.5.0"', 1, 600
        for metric in ("member_up", "member_working"):
            yield metric, member, int(is_up), 600 if n == 4 else 0
        if n == 4 or not is_up:
            continue
        yield "member_info", f'{info},version="3.6.0"', 1, 0
        yield "member_is_leader", member, int(n == 1), 0
        yield "member_raft_index", member, 100, 0
        yield "member_raft_applied_index", member, 100 - n, 0
        yield "member_db_bytes", member, 10 * n, 0
        yield "member_quota_bytes", member, 100, 0
        for alarm in ("NOSPACE", "CORRUPT"):
            yield "member_alarm", f'{member},alarm="{alarm}"', 0, 0


def open_metrics():
    lines = []
    for site in (HEALTHY, DEGRADED, BARE):
        for replica in "12":
            target = f'etcd_cluster="prod",{site},job="warden",instance="{replica}",pod="{replica}"'
            for metric, own, value, age in cluster_samples(site):
                labels = f"{target},{own}".rstrip(",")
                lines.append(f"etcdwarden_{metric}{{{labels}}} {value} {NOW - age}")
    alert = f'alertname="EtcdBackupStale",alertstate="firing",etcd_cluster="prod",team="dba",{BARE}'
    lines += [f'ALERTS{{{alert},severity="{each}"}} 1 {NOW}' for each in ("page", "ticket", "info")]
    return "\n".join([*lines, "# EOF\n"])


def find_panel(dashboard, title):
    every = panels(BOARDS[f"etcd-warden-{dashboard}.json"])
    return next(panel for panel in every if panel["title"] == title)


def select(rows, *columns):
    return sorted(tuple(row.get(column, "") for column in columns) for row in rows)


class Case(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        directory = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        (directory / "samples").write_text(open_metrics())
        (directory / "config").write_text("{}")
        command = ["promtool", "tsdb", "create-blocks-from", "openmetrics", "samples", "data"]
        subprocess.run(command, cwd=directory, stdout=subprocess.DEVNULL, check=True)
        cls.prometheus = Prometheus(directory, directory / "config", ports.claim(1)[0])
        cls.enterClassContext(cls.prometheus).wait_ready()

    def query(self, expression, at=NOW):
        parameters = urlencode({"query": filled(expression), "time": at})
        return get_json(f"{self.prometheus.url}/api/v1/query?{parameters}")["data"]["result"]


class Queries(Case):
    def samples(self, dashboard, title, at=NOW):
        found = self.query(find_panel(dashboard, title)["targets"][0]["expr"], at)
        return [each["metric"] | {"value": each["value"][1]} for each in found]

    def test_no_query_fails_or_shows_a_replica(self):
        for name, dashboard in BOARDS.items():
            for title, expression in expressions(dashboard):
                with self.subTest(title, dashboard=name):
                    found = [each for each in self.query(expression) if "pod" in each["metric"]]
                    self.assertTrue(title.startswith("variable") or not found, found)

    def test_a_healthy_site_does_not_hide_a_degraded_one(self):
        self.assertEqual([{"value": "1"}], self.samples("fleet", "No fault tolerance"))
        self.assertEqual(
            [("a", "eu    3 of 3"), ("b", "eu    2 of 3"), ("c", "us    3 of 3")],
            select(self.samples("cluster", "Healthy members"), "hall", "text"),
        )

    def test_custom_severities_are_counted_and_no_data_is_not_zero(self):
        for dashboard in ("fleet", "cluster", "backups"):
            self.assertEqual([{"value": "2"}], self.samples(dashboard, "Alerts firing"))
            self.assertEqual([], self.samples(dashboard, "Alerts firing", at=NOW + 3600))
        self.assertEqual(2, len(self.samples("cluster", "Incidents")))

    def test_a_former_member_is_not_listed(self):
        names = {each["member"] for each in self.samples("cluster", "Members")}
        self.assertEqual({"m1", "m2", "m3"}, names)

    def check_tile(self, title, series, expected, labels="{}"):
        """`series` have one sample every minute, and the tile is evaluated after six hours."""
        target = 'etcd_cluster="prod",job="warden",instance="a"'
        inputs = [
            {"series": f"etcdwarden_{name}{{{target}}}", "values": values}
            for name, values in series.items()
        ]
        # Rounds away the error of the regression.
        query = f"round({filled(find_panel('cluster', title)['targets'][0]['expr'])})"
        samples = [] if expected is None else [{"labels": labels, "value": expected}]
        with self.subTest(title, series=series):
            evaluate(inputs, {"expr": query, "eval_time": "6h", "exp_samples": samples})

    def mapped(self, title, text):
        mapping = find_panel("cluster", title)["fieldConfig"]["defaults"]["mappings"][0]["options"]
        return next(int(value) for value, shown in mapping.items() if shown["text"] == text)

    def test_the_forecast_has_the_guards_of_its_alert(self):
        title = "Time until full"
        for used, expected in (
            ("600+1x360", 40 * 60),
            ("0x350 6+6x9", self.mapped(title, "ample space")),
            ("_x350 600+10x10", self.mapped(title, "too early to tell")),
            ("600+1x200 800x159", self.mapped(title, "no growth")),
        ):
            series = {"member_db_bytes": used, "member_db_in_use_bytes": used}
            self.check_tile(title, series | {"member_quota_bytes": "1000x360"}, expected)

    def test_a_backup_is_overdue_when_its_alert_says_so(self):
        title, hour = "Backup status", 3600
        due = {"backup_due_timestamp_seconds": f"{5 * hour}x360"}
        for taken, limits, text in (
            (5 * hour + 5, due, "on time"),
            (4 * hour + 5, due, "overdue"),
            (4 * hour + 5, due | {"backup_objective_seconds": f"{3 * hour}x360"}, "on time"),
            (5 * hour + 5, due | {"backup_objective_seconds": "60x360"}, "overdue"),
            (1, {}, "on time"),
            (0, due, "missing"),
        ):
            series = limits | {"backup_last_success_timestamp_seconds": f"{taken}x360"}
            self.check_tile(title, series, self.mapped(title, text), '{etcd_cluster="prod"}')

    def test_consistency_needs_evidence(self):
        title = "Data consistency"
        backup = {"backup_last_success_timestamp_seconds": 1, "backup_verification_level": 3}
        checked = backup | {"hashkv_last_success_timestamp_seconds": 1}
        for values, expected in (
            (backup, self.mapped(title, "quorum matches")),
            (backup | {"backup_verification_level": 2}, None),
            (backup | {"backup_quarantined": 1}, None),
            (checked | {"hashkv_mismatched_members": 0}, self.mapped(title, "members match")),
            (checked | {"hashkv_mismatched_members": 1}, self.mapped(title, "members differ")),
        ):
            self.check_tile(title, {name: f"{values[name]}x360" for name in values}, expected)


@unittest.skipUnless(RENDERER.exists(), "@grafana/data is not here: run tools/build")
class Tables(Case):
    def render(self, panel, results):
        text = json.dumps({"panel": panel, "results": results})
        return json.loads(subprocess.check_output(["node", RENDERER], input=text, text=True))

    def rows(self, dashboard, title):
        panel = find_panel(dashboard, title)
        return self.render(panel, [self.query(target["expr"]) for target in panel["targets"]])

    def test_fleet(self):
        rows = self.rows("fleet", "Clusters")
        self.assertEqual(
            [
                ("a", "eu", "0", "1", "ok", "100"),
                ("b", "eu", "0", "0 (orange)", "failed (orange)", "1 (red)"),
                ("c", "us", "2 (orange)", "1", "", ""),
            ],
            select(rows, "hall", "Site", "Firing", "Tolerance", "Last drill", "Cert. days"),
        )
        self.assertEqual(
            ("prod", "m1", "3.6.0", "30%", "3", "0"),
            select(rows, "Cluster", "Leader", "Version", "Quota used", "Lag", "Alarms")[-1],
        )
        self.assertEqual(["Leader", "Version", "hall"], list(rows[0])[-3:])

    def test_members(self):
        rows = [row for row in self.rows("cluster", "Members") if row["hall"] == "b"]
        self.assertEqual(
            [
                ("m1", "yes", "3.6.0", "1"),
                ("m2", "yes", "3.6.0", "2"),
                ("m3", "no (red)", "3.5.0", ""),
            ],
            select(rows, "Name", "Healthy", "Version", "Lag"),
        )

    def test_no_table_colors_a_missing_value(self):
        every = [panel for dashboard in BOARDS.values() for panel in panels(dashboard)]
        for panel in (panel for panel in every if panel["type"] == "table"):
            # Each query has a row of its own, in which the other columns are missing.
            results = [[{"metric": {"row": t["refId"]}, "value": [0, 1]}] for t in panel["targets"]]
            cells = [cell for row in self.render(panel, results) for cell in row.values()]
            self.assertIn("", cells, panel["title"])
            self.assertEqual([], [cell for cell in cells if cell.startswith(" (")], panel["title"])

    def test_perses_shows_the_worst_value_of_sites_that_share_a_row(self):
        every = items(PERSES["etcd-warden-fleet.json"])
        [panel] = (panel for _, panel in every if panel["display"]["name"] == "Clusters")
        results = [self.query(each["spec"]["plugin"]["spec"]["query"]) for each in panel["queries"]]
        self.assertEqual(
            [("eu", "prod", "m1", 0, 3), ("us", "prod", "m1", 1, 3)],
            select(self.render(panel, results), "Site", "Cluster", "Leader", "Tolerance", "Lag"),
        )


if __name__ == "__main__":
    unittest.main()
