"""A stand-in for kube-prometheus-stack: its selectors, and a real Prometheus and Alertmanager.

No operator runs. The servers get the chart's rules, and the credentials that its objects refer to.
"""

import base64
import json
from pathlib import Path

from lab.kubeadm import Cluster

GROUP = "monitoring.coreos.com"
KINDS = {
    "Prometheus": "v1",
    "Alertmanager": "v1",
    "ServiceMonitor": "v1",
    "PrometheusRule": "v1",
    "AlertmanagerConfig": "v1alpha1",
    "ScrapeConfig": "v1alpha1",
}
# The defaults of kube-prometheus-stack 88.
RELEASE = {"matchLabels": {"release": "kube-prometheus-stack"}}
SELECTORS = {
    "Prometheus": {
        "serviceMonitorSelector": RELEASE,
        "serviceMonitorNamespaceSelector": {},
        "ruleSelector": RELEASE,
        "ruleNamespaceSelector": {},
    },
    "Alertmanager": {"alertmanagerConfigSelector": {}, "alertmanagerConfigNamespaceSelector": {}},
}


def define(kind: str, version: str) -> dict:
    plural = kind.lower() + ("es" if kind.endswith("s") else "s")
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": f"{plural}.{GROUP}"},
        "spec": {
            "group": GROUP,
            "scope": "Namespaced",
            "names": {"kind": kind, "plural": plural},
            "versions": [{"name": version, "served": True, "storage": True, "schema": schema}],
        },
    }


class Stack:
    def __init__(self, cluster: Cluster, directory: Path) -> None:
        self.node = cluster.machines[0]
        self.targets = [f"{each.address}:12379" for each in cluster.machines]
        self.directory = directory

    def create_resources(self) -> None:
        self._create([define(kind, version) for kind, version in KINDS.items()])
        self.node.shell("kubectl wait --for=condition=Established crd --all")
        common = {"apiVersion": f"{GROUP}/v1", "metadata": {"name": "stack"}}
        self._create([common | {"kind": kind, "spec": spec} for kind, spec in SELECTORS.items()])

    def start_servers(self) -> None:
        route = self._get("alertmanagerconfig/etcd-warden-heartbeat")["spec"]
        token = route["receivers"][0]["webhookConfigs"][0]["httpConfig"]["authorization"]
        webhook = {
            "url": f"http://{self.targets[0]}/api/v1/alerts/webhook",
            "http_config": {"authorization": {"credentials": self._secret(token["credentials"])}},
        }
        heartbeat = {"matchers": ['alertname="Watchdog"'], "receiver": "warden", "group_wait": "0s"}
        alertmanager = {
            "route": {"receiver": "people", "routes": [heartbeat]},
            "receivers": [{"name": "people"}, {"name": "warden", "webhook_configs": [webhook]}],
        }
        self._start(
            "prometheus-alertmanager",
            alertmanager,
            "--web.listen-address=127.0.0.1:9093",
            "--cluster.listen-address=",
            f"--storage.path={self.directory}/alerts",
        )

        rules = self.directory / "rules.json"
        rules.write_text(json.dumps(self._get("prometheusrule/etcd-warden")["spec"]))
        login = self._get("servicemonitor/etcd-warden")["spec"]["endpoints"][0]["basicAuth"]
        job = {
            "job_name": "warden",
            "basic_auth": {key: self._secret(value) for key, value in login.items()},
            "static_configs": [{"targets": self.targets}],
        }
        prometheus = {
            "global": {"scrape_interval": "10s", "evaluation_interval": "10s"},
            "rule_files": [str(rules)],
            "scrape_configs": [job],
            "alerting": {"alertmanagers": [{"static_configs": [{"targets": ["127.0.0.1:9093"]}]}]},
        }
        self._start(
            "prometheus",
            prometheus,
            "--web.listen-address=127.0.0.1:9090",
            f"--storage.tsdb.path={self.directory}/tsdb",
        )

    def query(self, expression: str) -> list[dict[str, str]]:
        """Returns the labels of each series."""
        url = "http://127.0.0.1:9090/api/v1/query"
        response = self.node.must("curl", "-fsS", url, "--data-urlencode", f"query={expression}")
        return [each["metric"] for each in json.loads(response)["data"]["result"]]

    def _create(self, objects: list[dict]) -> None:
        self.node.must("kubectl", "create", "-f", "-", text="\n".join(map(json.dumps, objects)))

    def _get(self, name: str) -> dict:
        return json.loads(self.node.shell(f"kubectl -n etcd-warden get {name} -o json"))

    def _secret(self, reference: dict[str, str]) -> str:
        data = self._get(f"secret/{reference['name']}")["data"]
        return base64.b64decode(data[reference["key"]]).decode()

    def _start(self, binary: str, config: dict, *flags: str) -> None:
        file = self.directory / f"{binary}.json"
        file.write_text(json.dumps(config))
        self.node.spawn(file.with_suffix(".log"), binary, f"--config.file={file}", *flags)
