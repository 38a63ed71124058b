#!/usr/bin/env -S python3 -B
"""`etcd-warden rules` and the chart apply the same overrides, and the edited rules still work."""

import json
import stat
import tempfile
import unittest
from pathlib import Path

from support import BINARY, ROOT, load, load_all, one, run, template, values, without_kubectl

ALERTS = {
    "EtcdCertificateExpiring": {
        "thresholds": {"days": 30, "lifetime_share": 0.5},
        "for": "0s",
        "labels": {"team": "security"},
        "annotations": {"summary": 'Renew "{{ $labels.use }}":\n\\ today'},
    },
    "EtcdMemberUnreachable": {"severity": "critical", "escalated": {"severity": "page"}},
    "EtcdMemberUnstarted": {"severity": "critical", "for": "1m"},
    "EtcdQuorumLost": {"severity": "page"},
    "EtcdQuotaHigh": {"thresholds": {"fallback": 0.7}},
    "Watchdog": {"enabled": False},
}


def problem(tenant, alert, severity=""):
    labels = f'tenant="{tenant}", alert="{alert}", severity="{severity}"'
    return f'etcdwarden_problem{{etcd_cluster="prod", {labels}}}'


class RuleOverrides(unittest.TestCase):
    def setUp(self):
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def write(self, name, document):
        path = self.directory / name
        path.write_text(json.dumps(document))
        return path

    def generate(self, overrides, *flags):
        return run(BINARY, "rules", "--overrides", self.write("overrides.yaml", overrides), *flags)

    def render_chart(self, **settings):
        document = load(values("default").read_text())
        document["prometheusRule"] = {"enabled": True} | settings
        return template(self.write("values.yaml", document))

    def output(self, done):
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)
        return done.stdout

    def assert_same_rules(self, one_file, other_file):
        for group, other in zip(one_file["groups"], other_file["groups"], strict=True):
            for rule in group["rules"] + other["rules"]:
                rule["expr"] = rule["expr"].rstrip()
            self.assertEqual(group, other)

    def assert_firing(self, sites, series, firing, **more):
        rules = self.directory / "rules.yml"
        overrides = {"site_labels": sites, "alerts": ALERTS} | more
        rules.write_text(self.output(self.generate(overrides)))
        check = {
            "expr": 'count by (tenant, alertname, severity) (ALERTS{alertstate="firing"})',
            "eval_time": "7m",
            "exp_samples": [{"labels": labels, "value": 1} for labels in firing],
        }
        case = {
            "interval": "1m",
            "input_series": [{"series": name, "values": text} for name, text in series.items()],
            "promql_expr_test": [check],
        }
        test = self.write("test.yml", {"rule_files": [str(rules)], "tests": [case]})
        self.output(run("promtool", "test", "rules", test))

    def test_without_overrides_the_files_have_the_shipped_rules(self):
        self.output(run(BINARY, "rules", "--directory", self.directory))
        for shipped in (ROOT / "alerts").glob("*.rules.yml"):
            written = self.directory / shipped.name
            self.assert_same_rules(load(shipped.read_text()), load(written.read_text()))
            self.assertTrue(written.stat().st_mode & stat.S_IROTH)

    def test_replacing_the_files_keeps_the_links_to_the_daemon(self):
        def links_after(overrides):
            self.output(self.generate(overrides, "--directory", self.directory))
            return {
                rule["alert"]: rule["annotations"]["runbook_url"]
                for file in self.directory.glob("*.rules.yml")
                for group in load(file.read_text())["groups"]
                for rule in group["rules"]
                if "alert" in rule
            }

        wiki = {"annotations": {"runbook_url": "https://wiki/docs/EtcdQuorumLost"}}
        links_after({"alerts": {"EtcdQuorumLost": wiki}})
        public = links_after({})
        self.assertTrue(all(link.endswith(".md") for link in public.values()), public)

        name = "etcd-warden.rules.yml"
        from_init = ROOT / "tests/released/41ef69e/stored/machines/installed/etc/etcd-warden" / name
        (self.directory / name).write_text(from_init.read_text())
        for _ in range(2):
            links = links_after({})
            for alert in ("EtcdQuorumLost", "EtcdGrpcSlow"):
                self.assertRegex(links[alert], rf"^http://127[\d.:]+/docs/{alert}$")
            self.assertEqual(public["EtcdWardenDown"], links["EtcdWardenDown"])
        links = links_after({"runbook_url": "https://wiki/%s"})
        self.assertEqual("https://wiki/EtcdQuorumLost", links["EtcdQuorumLost"])

    def test_the_chart_and_the_command_agree(self):
        labels, url = {"team": "platform"}, "https://wiki.example.com/%s"
        for sites in (["tenant", "zone"], []):
            with self.subTest(sites):
                shared = {"labels": labels, "replica_labels": ["rack"], "runbook_url": url}
                command = self.generate({"site_labels": sites, "alerts": ALERTS} | shared)
                chart = self.render_chart(
                    siteLabels=sites,
                    replicaLabels=["rack"],
                    alertLabels=labels,
                    runbookURL=url,
                    alerts=ALERTS,
                )
                spec = one(load_all(self.output(chart)), "PrometheusRule")["spec"]
                groups = without_kubectl(spec["groups"])
                self.assert_same_rules(load(self.output(command)), {"groups": groups})
                self.output(run("promtool", "check", "rules", self.write("rules.yml", spec)))

    def test_a_fixed_label_in_the_chart_is_not_a_site_label(self):
        chart = self.output(self.render_chart(alertLabels={"datacenter": "x"}))
        for group in one(load_all(chart), "PrometheusRule")["spec"]["groups"]:
            for rule in group["rules"]:
                self.assertNotRegex(rule["expr"], r"(on|by) \([^)]*datacenter")

    def test_both_reject_mistakes(self):
        for alerts in (
            {"EtcdQuorumLots": {"for": "1m"}},
            {"EtcdQuorumLost": {"for": "soon"}},
            {"EtcdQuorumLost": {"labels": {"region": "eu"}}},
            {"EtcdQuorumLost": {"labels": {"severity": "page"}}},
            {"EtcdQuorumLost": {"escalated": {"for": "1m"}}},
            {"EtcdQuotaHigh": {"thresholds": {"percent": 70}}},
        ):
            with self.subTest(alerts):
                done = self.generate({"alerts": alerts}, "--directory", self.directory)
                self.assertEqual(2, done.returncode)
                self.assertEqual([], list(self.directory.glob("*.rules.yml")))
                chart = self.render_chart(alerts=alerts)
                self.assertNotEqual(0, chart.returncode)
                self.assertRegex(chart.stderr, "prometheusRule.alerts|propertyName")

    def test_edited_rules_still_escalate(self):
        day = 86400
        series = {
            problem("a", "EtcdMemberUnreachable", "warning"): "2x9",
            problem("a", "EtcdMemberUnreachable", "critical"): "_x4 2x5",
            problem("b", "EtcdQuorumLost"): "2x9",
            # Both stages have the same severity now, so they are one alert.
            problem("c", "EtcdMemberUnstarted", "warning"): "1x9",
            problem("c", "EtcdMemberUnstarted", "critical"): "1x9",
            'etcdwarden_certificate_not_after_timestamp_seconds{tenant="d"}': f"{29 * day}x9",
            'etcdwarden_certificate_lifetime_seconds{tenant="d"}': f"{60 * day}x9",
        }
        firing = [
            '{tenant="a", alertname="EtcdMemberUnreachable", severity="critical"}',
            '{tenant="a", alertname="EtcdMemberUnreachable", severity="page"}',
            '{tenant="b", alertname="EtcdQuorumLost", severity="page"}',
            '{tenant="c", alertname="EtcdMemberUnstarted", severity="critical"}',
            '{tenant="d", alertname="EtcdCertificateExpiring", severity="warning"}',
        ]
        self.assert_firing(["tenant"], series, firing)

    def test_a_replica_label_can_identify_sites(self):
        outage = problem("a", "EtcdClusterUnreachable")
        series = {
            outage.replace("{", '{zone="1", '): "6x9",
            'etcdwarden_available{etcd_cluster="prod", tenant="a", zone="2"}': "1x9",
        }
        firing = ['{tenant="a", alertname="EtcdClusterUnreachable", severity="critical"}']
        self.assert_firing(["tenant", "zone"], series, firing)

    def test_replicas_can_differ_in_more_labels_and_in_fixed_ones(self):
        outage = problem("a", "EtcdQuorumLost")
        series = {outage.replace("{", f'{{rack="{n}", team="{n}", '): "2x9" for n in range(3)}
        firing = ['{tenant="a", alertname="EtcdQuorumLost", severity="page"}']
        self.assert_firing([], series, firing, replica_labels=["rack"], labels={"team": "sre"})


if __name__ == "__main__":
    unittest.main()
