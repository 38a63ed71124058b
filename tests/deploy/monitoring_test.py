#!/usr/bin/env -S python3 -B
"""What the chart gives to the Prometheus operator and to Grafana: jobs that no stock alert takes
for members of etcd, the rules and boards of this repository, and routes that Alertmanager takes."""

import json
import re
import tempfile
import unittest
from pathlib import Path
from typing import Any

from support import (
    NAMESPACE,
    ROOT,
    VALUES,
    Object,
    load,
    of_kind,
    one,
    rendered,
    run,
    tool,
    values,
    without_kubectl,
)

# The selector of etcd's own mixin, which etcd's manifests and kube-prometheus ship.
STOCK_SELECTOR = r".*etcd.*"
# `wardenSelector` in alerts/config.libsonnet.
WARDEN_SELECTOR = r"warden|warden-clusters|.*etcd[-_]?warden.*"


def setUpModule() -> None:
    tool("helm")


def job_of(endpoint: Object, service: str) -> str:
    """The label `job`: the Service's name, unless a relabeling says otherwise."""
    job = service
    for rule in endpoint.get("relabelings", []):
        if rule.get("targetLabel") == "job":
            job = rule["replacement"]
    return job


def jobs(objects: list[Object]) -> list[str]:
    """Of the scrapes of etcd-warden itself."""
    found = []
    for monitor in of_kind(objects, "ServiceMonitor"):
        service = one(objects, "Service")["metadata"]["name"]
        found += [job_of(endpoint, service) for endpoint in monitor["spec"]["endpoints"]]
    for scrape in of_kind(objects, "ScrapeConfig"):
        if not scrape["metadata"]["name"].endswith(("-native", "-members")):
            found.append(scrape["spec"]["jobName"])
    return found


def rule_object(objects: list[Object], is_trigger: bool = False) -> Object:
    named = [o for o in objects if o["metadata"]["name"].endswith("-trigger") == is_trigger]
    return one(named, "PrometheusRule")


class Jobs(unittest.TestCase):
    def test_no_job_is_taken_for_a_member_of_etcd(self) -> None:
        found = [job for file in VALUES for job in jobs(rendered(file))]
        self.assertLessEqual(3, len(found))
        for job in found:
            self.assertIsNone(re.fullmatch(STOCK_SELECTOR, job), job)

    def test_the_rules_select_the_jobs_of_the_chart(self) -> None:
        for name, job in (("default", "warden"), ("monitored", "warden-prod")):
            objects = rendered(values(name), "prometheusRule.enabled=true")
            groups = rule_object(objects)["spec"]["groups"]
            [rule] = [r for g in groups for r in g["rules"] if 'up{job=~"warden' in r["expr"]]
            selector = re.search(r'up\{job=~"(.*?)"', rule["expr"])[1]
            for each in {job, f"{job}-clusters", *jobs(objects)}:
                self.assertIsNotNone(re.fullmatch(selector, each), each)

    def test_without_the_relabeling_they_would_be(self) -> None:
        service = one(rendered(values("external")), "Service")["metadata"]["name"]
        self.assertIsNotNone(re.fullmatch(STOCK_SELECTOR, job_of({}, service)))

    def test_the_selector_is_that_of_the_rules(self) -> None:
        config = (ROOT / "alerts" / "config.libsonnet").read_text()
        self.assertIn(f"wardenSelector: 'job=~\"{WARDEN_SELECTOR}\"'", config)

    def test_the_monitor_finds_the_service_and_its_port(self) -> None:
        for name in ("monitored", "web", "external"):
            objects = rendered(values(name))
            service, monitor = one(objects, "Service"), one(objects, "ServiceMonitor")
            selector = monitor["spec"]["selector"]["matchLabels"]
            self.assertLessEqual(selector.items(), service["metadata"]["labels"].items())
            names = [port["name"] for port in service["spec"]["ports"]]
            self.assertEqual(names, [each["port"] for each in monitor["spec"]["endpoints"]])

    def test_clusters_with_scrapes_of_their_own_are_not_scraped_twice(self) -> None:
        for enabled, params in (("true", {"collect[]": ["self"]}), ("false", None)):
            setting = f"scrapeConfig.clusters.enabled={enabled}"
            monitor = one(rendered(values("monitored"), setting), "ServiceMonitor")
            self.assertEqual(params, monitor["spec"]["endpoints"][0].get("params"))

    def test_the_members_have_the_labels_of_the_page_about_prometheus(self) -> None:
        page = (ROOT / "docs" / "monitoring/monitoring.md").read_text()
        native = [
            each
            for each in of_kind(rendered(values("monitored")), "ScrapeConfig")
            if each["metadata"]["name"].endswith("-native")
        ]
        for rule in native[0]["spec"]["relabelings"]:
            line = (
                f"source_labels: [{rule['sourceLabels'][0]}], target_label: {rule['targetLabel']}"
            )
            self.assertIn(line, page)

    def test_member_metrics_feed_our_rules_but_not_the_stock_ones(self) -> None:
        rules = (ROOT / "alerts" / "etcd-native.rules.yml").read_text()
        ours = re.search(r'etcd_server_has_leader\{job=~"(.*?)"', rules)[1]
        for method, path in (("proxy", "/sd/members"), ("direct", "/sd/native")):
            objects = rendered(values("default"), f"scrapeConfig.memberMetrics={method}")
            scrape = one(objects, "ScrapeConfig")["spec"]
            self.assertIn(path, scrape["httpSDConfigs"][0]["url"])
            job = job_of(scrape, "etcd" if method == "proxy" else scrape["jobName"])
            selectors = (ours, STOCK_SELECTOR, WARDEN_SELECTOR)
            self.assertEqual([ours], [each for each in selectors if re.fullmatch(each, job)])
            config = one(objects, "ConfigMap")["data"]["etcd-warden.yaml"]
            self.assertEqual(method == "proxy", "proxy: true" in config)

    def test_the_members_can_be_scraped_through_etcd_warden(self) -> None:
        objects = rendered(values("default"), "scrapeConfig.members.enabled=true")
        scrape = one(objects, "ScrapeConfig")["spec"]
        self.assertEqual("etcd", scrape["jobName"])
        self.assertTrue(scrape["httpSDConfigs"][0]["url"].endswith("/sd/members"))
        config = load(one(objects, "ConfigMap")["data"]["etcd-warden.yaml"])
        self.assertEqual([{"proxy": True}], [each["member_metrics"] for each in config["clusters"]])


class Rules(unittest.TestCase):
    def setUp(self) -> None:
        published = load((ROOT / "alerts" / "prometheusrule.yaml").read_text())
        self.groups: list[Any] = published["spec"]["groups"]

    def test_they_are_those_of_this_repository(self) -> None:
        rule = one(rendered(values("default"), "prometheusRule.enabled=true"), "PrometheusRule")
        self.assertEqual(self.groups, without_kubectl(rule["spec"]["groups"]))

    def test_their_commands_run_in_the_pod_unless_it_may_be_gone(self) -> None:
        objects = rendered(ROOT / "deploy/kubernetes/values.yaml", "prometheusRule.enabled=true")
        texts = {
            rule["alert"]: rule["annotations"]["description"]
            for group in rule_object(objects)["spec"]["groups"]
            for rule in group["rules"]
            if "alert" in rule
        }
        metadata = one(objects, "Deployment")["metadata"]
        in_pod = f"kubectl -n {metadata['namespace']} exec deployment/{metadata['name']} --"
        self.assertIn(f"`{in_pod} etcd-warden backup take --cluster ", texts["EtcdBackupTooOld"])
        self.assertIn("`sudo /opt/etcd-warden/etcd-warden status`", texts["EtcdWardenDown"])

    def test_prometheus_takes_them(self) -> None:
        rule = rule_object(rendered(values("monitored")))
        with tempfile.NamedTemporaryFile("w", suffix=".yml") as file:
            json.dump(rule["spec"], file)
            file.flush()
            done = run("promtool", "check", "rules", file.name)
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)

    def test_alerts_can_get_labels_and_be_left_out(self) -> None:
        made = without_kubectl(rule_object(rendered(values("monitored")))["spec"]["groups"])
        rules = [rule for group in made for rule in group["rules"]]
        expected = [rule for group in self.groups for rule in group["rules"]]
        expected = [rule for rule in expected if rule.get("alert") != "Watchdog"]
        for rule in expected:
            rule["expr"] = rule["expr"].replace(
                "warden|warden-clusters", "warden-prod|warden-prod-clusters"
            ).replace("prometheus_replica", "prometheus_replica, namespace, team")
            if "alert" in rule:
                rule["labels"] |= {"namespace": NAMESPACE, "team": "platform"}
        self.assertEqual(expected, rules)
        self.assertEqual([], [group["name"] for group in made if not group["rules"]])


def as_the_operator_does(configs: list[Object]) -> dict[str, Any]:
    """What Alertmanager reads, made from AlertmanagerConfig objects with the operator's default
    strategy, OnNamespace, before routes of the administrator's own."""

    def written(matcher: dict[str, str]) -> str:
        return f"{matcher['name']}{matcher['matchType']}\"{matcher['value']}\""

    routes, receivers, inhibit = [], [], []
    for config in configs:
        spec, namespace = config["spec"], config["metadata"]["namespace"]
        prefix = f"{namespace}/{config['metadata']['name']}/"
        own = f'namespace="{namespace}"'
        routes.append({
            "receiver": prefix + spec["route"]["receiver"],
            "matchers": [own, *map(written, spec["route"]["matchers"])],
            "continue": True,
            "group_wait": spec["route"]["groupWait"],
            "group_interval": spec["route"]["groupInterval"],
            "repeat_interval": spec["route"]["repeatInterval"],
        })  # fmt: skip
        for receiver in spec["receivers"]:
            hooks = [{"url": hook["url"]} for hook in receiver["webhookConfigs"]]
            receivers.append({"name": prefix + receiver["name"], "webhook_configs": hooks})
        for rule in spec.get("inhibitRules", []):
            inhibit.append({
                "source_matchers": [own, *map(written, rule["sourceMatch"])],
                "target_matchers": [own, *map(written, rule["targetMatch"])],
                "equal": [*rule["equal"], "namespace"],
            })  # fmt: skip
    routes.append({"receiver": "dba", "matchers": ['team="dba"']})
    receivers += [{"name": "people"}, {"name": "dba"}]
    return {
        "route": {"receiver": "people", "routes": routes},
        "receivers": receivers,
        "inhibit_rules": inhibit,
    }


class Routes(unittest.TestCase):
    WEBHOOK = f"{NAMESPACE}/warden-etcd-warden-backups/etcd-warden"

    def setUp(self) -> None:
        self.render()

    def render(self, *settings: str) -> None:
        self.objects = rendered(values("external"), *settings)
        config = as_the_operator_does(of_kind(self.objects, "AlertmanagerConfig"))
        directory = self.enterContext(tempfile.TemporaryDirectory())
        self.file = Path(directory) / "alertmanager.yml"
        self.file.write_text(json.dumps(config))

    def receivers(self, labels: dict[str, str]) -> list[str]:
        pairs = [f"{name}={value}" for name, value in labels.items()]
        done = run("amtool", "config", "routes", "test", f"--config.file={self.file}", *pairs)
        self.assertEqual(0, done.returncode, done.stderr)
        return sorted(done.stdout.strip().split(","))

    def alerts(self) -> list[Object]:
        groups = rule_object(self.objects)["spec"]["groups"]
        return [rule for group in groups for rule in group["rules"] if "alert" in rule]

    def test_alertmanager_takes_them(self) -> None:
        done = run("amtool", "check-config", self.file)
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)

    def assert_triggers(self, alert: dict[str, str], triggers: list[dict[str, str]]) -> None:
        """Checks what the trigger rule fires during the alert, and that it resolves afterwards."""

        def series(labels: dict[str, str]) -> str:
            pairs = ({"alertstate": "firing"} | labels).items()
            return "ALERTS{" + ",".join(f'{name}="{value}"' for name, value in pairs) + "}"

        rules, test = self.file.with_name("rules.yml"), self.file.with_name("test.yml")
        rules.write_text(json.dumps(rule_object(self.objects, is_trigger=True)["spec"]))
        query = 'ALERTS{alertname="WardenBackupTrigger"}'
        samples = [{"labels": series(each), "value": 1} for each in triggers]
        case = {
            "interval": "1m",
            "input_series": [{"series": series(alert), "values": "1 1 1 stale"}],
            "promql_expr_test": [
                {"expr": query, "eval_time": "2m", "exp_samples": samples},
                {"expr": query, "eval_time": "4m", "exp_samples": []},
            ],
        }
        test.write_text(json.dumps({"rule_files": [str(rules)], "tests": [case]}))
        done = run("promtool", "test", "rules", test)
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)

    def test_a_backup_alert_keeps_its_receiver_and_its_trigger_reaches_the_webhook(self) -> None:
        self.render("prometheusRule.alertLabels.tier=gold")
        request = {"backup": "true", "etcd_cluster": "prod"}
        fixed = {"alertname": "WardenBackupTrigger", "severity": "none", "namespace": NAMESPACE}
        for receiver, labels in (
            ("people", {"alertname": "EtcdQuorumLost", "namespace": NAMESPACE, "tier": "gold"}),
            ("people", {"alertname": "PatroniFailover", "namespace": "databases"}),
            ("dba", {"alertname": "PatroniFailover", "severity": "critical", "team": "dba"}),
        ):
            trigger = request | fixed | {f"source_{name}": text for name, text in labels.items()}
            self.assert_triggers(labels | request, [trigger])
            self.assertEqual([receiver], self.receivers(labels | request))
            self.assertEqual([self.WEBHOOK], self.receivers(trigger))
        self.assert_triggers(request | {"alertname": "Soon", "alertstate": "pending"}, [])
        self.assert_triggers({"alertname": "TapeMissing", "backup": "true"}, [])

    def test_the_test_alert_and_the_direct_route_need_no_trigger(self) -> None:
        request = {"backup": "true", "etcd_cluster": "prod", "namespace": NAMESPACE}
        self.assertEqual([self.WEBHOOK], self.receivers(request | {"alertname": "EtcdWardenTest"}))
        self.render("alertmanagerConfig.directRoute=true")
        self.assertEqual([self.WEBHOOK], self.receivers(request | {"alertname": "FromLoki"}))
        self.assertEqual(1, len(of_kind(self.objects, "PrometheusRule")))

    def test_the_heartbeat_gets_to_the_webhook(self) -> None:
        (watchdog,) = [each for each in self.alerts() if each["alert"] == "Watchdog"]
        receivers = self.receivers(watchdog["labels"] | {"alertname": "Watchdog"})
        self.assertIn(f"{NAMESPACE}/warden-etcd-warden-heartbeat/etcd-warden", receivers)

    def test_every_alert_reaches_the_default_receiver(self) -> None:
        for each in self.alerts():
            if each["alert"] != "Watchdog":
                labels = each["labels"] | {"alertname": each["alert"], "etcd_cluster": "prod"}
                self.assertEqual(["people"], self.receivers(labels), each["alert"])

    def test_what_silences_what_is_as_in_the_example(self) -> None:
        example = load((ROOT / "alerts" / "inhibit-rules.yml").read_text())
        wanted = [
            {key: sorted(rule[key]) for key in ("source_matchers", "target_matchers", "equal")}
            for rule in example["inhibit_rules"]
        ]
        own = f'namespace="{NAMESPACE}"'
        made = [
            {
                "source_matchers": sorted(set(rule["source_matchers"]) - {own}),
                "target_matchers": sorted(set(rule["target_matchers"]) - {own}),
                "equal": sorted(set(rule["equal"]) - {"namespace"}),
            }
            for rule in json.loads(self.file.read_text())["inhibit_rules"]
        ]
        self.assertEqual(wanted, made)

    def test_the_webhook_is_asked_with_its_token_at_its_address(self) -> None:
        service = one(self.objects, "Service")
        port = service["spec"]["ports"][0]["port"]
        for config in of_kind(self.objects, "AlertmanagerConfig"):
            (receiver,) = config["spec"]["receivers"]
            (hook,) = receiver["webhookConfigs"]
            host = f"{service['metadata']['name']}.{NAMESPACE}.svc"
            self.assertEqual(f"http://{host}:{port}/api/v1/alerts/webhook", hook["url"])
            credentials = hook["httpConfig"]["authorization"]["credentials"]
            self.assertEqual({"name": "alerts", "key": "token"}, credentials)


class Dashboards(unittest.TestCase):
    def test_they_are_those_of_this_repository(self) -> None:
        boards = {
            file.name: json.loads(file.read_text()) for file in (ROOT / "dashboards").glob("*.json")
        }
        made = {}
        for each in rendered(values("monitored")):
            if each["kind"] == "ConfigMap" and "grafana_dashboard" in each["metadata"]["labels"]:
                self.assertEqual("monitoring", each["metadata"]["namespace"])
                ((name, text),) = each["data"].items()
                made[name] = json.loads(text)
        self.assertEqual(boards, made)


if __name__ == "__main__":
    unittest.main()
