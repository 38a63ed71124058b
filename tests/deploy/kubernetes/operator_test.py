#!/usr/bin/env -S python3 -B
"""Installs the chart under a real Prometheus Operator, and follows an alert to its receivers.

There is a real API server, but no kubelet or controller manager. The test starts the pods'
processes itself, with the configuration that the operator and the chart generated, and publishes
their Endpoints. It runs in its own network namespace, because Endpoints cannot be on loopback.
"""

import base64
import gzip
import json
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from urllib.parse import urlencode

import yaml

ROOT = Path(__file__).resolve().parents[3]
sys.path[:0] = [str(ROOT / "tests" / "integration"), str(ROOT / "tests")]

from harness.support import BINARY

from lab.process import Process, environment
from lab.sandbox import UNSHARE, run
from lab.waiting import LabError, wait_until
from lab.web import get_json

SERVERS = ROOT / "build/operator-servers/bin"
OPERATOR = ROOT / "build/operator"
PATIENCE = 600
ADDRESS = "10.77.0.1"
ETCD = "http://127.0.0.1:2379"
PROMETHEUS = f"http://{ADDRESS}:9090"
ALERTMANAGER = f"http://{ADDRESS}:9093"
NAMESPACE = "etcd-warden"
# kube-prometheus-stack selects its objects by this label.
RELEASE = {"release": "kube-prometheus-stack"}
VALUES = {
    "image": {"repository": "registry.example.com/etcd-warden"},
    "web": {"open": True},
    "webhook": {"tokenSecret": {"name": "token", "key": "token"}},
    "monitoring": {"labels": RELEASE},
    "serviceMonitor": {"enabled": True},
    "prometheusRule": {"enabled": True},
    "alertmanagerConfig": {"enabled": True},
    "config": {
        "clusters": [
            {
                "name": "prod",
                "endpoints": [ETCD],
                "backup": {"directory": "/var/lib/etcd-warden/prod"},
            }
        ]
    },
}
STACK = {
    "Prometheus": {
        "version": "v2.34.0",  # conda-forge's
        "evaluationInterval": "10s",
        "serviceMonitorSelector": {"matchLabels": RELEASE},
        "serviceMonitorNamespaceSelector": {},
        "ruleSelector": {"matchLabels": RELEASE},
        "ruleNamespaceSelector": {},
        "alerting": {
            "alertmanagers": [
                {"namespace": "default", "name": "alertmanager-operated", "port": "web"}
            ]
        },
    },
    "Alertmanager": {
        "version": "v0.25.0",  # Debian's
        "alertmanagerConfigSelector": {},
        "alertmanagerConfigNamespaceSelector": {},
    },
}


class Operator(unittest.TestCase):
    def setUp(self) -> None:
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.kubeconfig = self.directory / "kubeconfig"
        self.processes: list[Process] = []
        run("ip", "link", "set", "lo", "up")
        run("ip", "address", "add", f"{ADDRESS}/32", "dev", "lo")
        hosts = f"127.0.0.1 localhost\n{ADDRESS} etcd-warden.{NAMESPACE}.svc\n"
        run("mount", "--bind", self.write("hosts", hosts), "/etc/hosts")

    def write(self, name: str, text: str) -> Path:
        file = self.directory / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
        return file

    def start(self, name: str, *argv: str | Path, **variables: str) -> None:
        process = Process(name, argv, self.directory / f"{name}.log", variables)
        self.processes.append(self.enterContext(process))

    def wait(self, probe, what: str):
        return wait_until(probe, PATIENCE, what, self.processes, interval=2)

    def client(self, binary: str, *arguments: str | Path, text: str = "") -> str:
        variables = environment() | {
            "KUBECONFIG": str(self.kubeconfig),
            "HOME": str(self.directory),
        }
        done = subprocess.run(
            [SERVERS / binary, *arguments], input=text, env=variables, capture_output=True,
            text=True, check=False,
        )  # fmt: skip
        if done.returncode != 0:
            raise LabError(f"{binary} {arguments}: {done.stderr}")
        return done.stdout

    def create(self, version: str, kind: str, metadata: dict, **fields: object) -> None:
        document = {"apiVersion": version, "kind": kind, "metadata": metadata} | fields
        self.client("kubectl", "create", "-f-", text=json.dumps(document))

    def get(self, name: str, namespace: str = "default") -> dict:
        command = ("kubectl", "get", name, "-n", namespace, "-ojson")
        return json.loads(self.wait(lambda: self.client(*command), f"{name} exists"))

    def read_generated(self, secret: str, key: str, *wanted: str) -> dict:
        def read() -> str:
            packed = self.get(f"secret/{secret}")["data"][key]
            text = gzip.decompress(base64.b64decode(packed or "")).decode()
            return text if all(each in text for each in wanted) else ""

        text = self.wait(read, f"the operator accepts {wanted}")
        # The config-reloader container fills these in.
        return yaml.safe_load(text.replace("$(SHARD)", "0").replace("$(POD_NAME)", "prometheus-0"))

    def publish_endpoints(self, service: str, namespace: str, port_name: str, port: int) -> None:
        labels = self.get(f"service/{service}", namespace)["metadata"]["labels"]
        subset = {"addresses": [{"ip": ADDRESS}], "ports": [{"name": port_name, "port": port}]}
        metadata = {"name": service, "namespace": namespace, "labels": labels}
        self.create("v1", "Endpoints", metadata, subsets=[subset])

    def start_etcd(self, name: str, port: int, *flags: str) -> None:
        url = f"http://127.0.0.1:{port}"
        self.start(
            name, "etcd", f"--name={name}", f"--data-dir={self.directory / name}", *flags,
            f"--listen-client-urls={url}", f"--advertise-client-urls={url}",
            f"--listen-peer-urls=http://127.0.0.1:{port + 1}", "--unsafe-no-fsync",
        )  # fmt: skip

    def start_api_server(self) -> None:
        self.start_etcd("storage", 3379)
        key = self.write("accounts.key", run("openssl", "genrsa", "2048"))
        self.start(
            "kube-apiserver", SERVERS / "kube-apiserver", "--etcd-servers=http://127.0.0.1:3379",
            f"--cert-dir={self.directory}", f"--advertise-address={ADDRESS}",
            f"--token-auth-file={self.write('tokens', 'lab,admin,1,system:masters')}",
            f"--service-account-key-file={key}", f"--service-account-signing-key-file={key}",
            "--service-account-issuer=lab", "--service-cluster-ip-range=10.96.0.0/24",
        )  # fmt: skip
        server = {"server": "https://127.0.0.1:6443", "insecure-skip-tls-verify": True}
        config = {
            "clusters": [{"name": "lab", "cluster": server}],
            "users": [{"name": "lab", "user": {"token": "lab"}}],
            "contexts": [{"name": "lab", "context": {"cluster": "lab", "user": "lab"}}],
            "current-context": "lab",
        }
        self.kubeconfig.write_text(json.dumps(config))
        self.wait(lambda: self.client("kubectl", "get", "--raw=/readyz"), "the API server is ready")

    def start_operator(self) -> None:
        self.client("kubectl", "create", "--validate=false", "-f", OPERATOR / "crds")
        self.client(
            "kubectl", "wait", "--for=condition=Established", "crd", "--all", "--timeout=5m"
        )
        for kind, spec in STACK.items():
            self.create("monitoring.coreos.com/v1", kind, {"name": "stack"}, spec=spec)
        self.start("operator", OPERATOR / "operator", KUBECONFIG=str(self.kubeconfig))

    def install_chart(self) -> None:
        self.create("v1", "Namespace", {"name": NAMESPACE})
        secret = {"name": "token", "namespace": NAMESPACE}
        self.create("v1", "Secret", secret, stringData={"token": "a-token-for-the-webhook"})
        self.client(
            "helm", "install", "etcd-warden", ROOT / "deploy/helm/etcd-warden", "-n", NAMESPACE,
            f"--values={self.write('values.json', json.dumps(VALUES))}",
        )  # fmt: skip

    def start_daemon(self) -> None:
        text = self.get("configmap/etcd-warden", NAMESPACE)["data"]["etcd-warden.yaml"]
        config = yaml.safe_load(text.replace("/var/lib/etcd-warden", str(self.directory)))
        config["webhook"]["bearer_token_file"] = str(self.write("token", "a-token-for-the-webhook"))
        pod = self.get("deployment/etcd-warden", NAMESPACE)["spec"]["template"]["spec"]
        variables = {each["name"]: each["value"] for each in pod["containers"][0]["env"]}
        file = self.write("etcd-warden.yaml", json.dumps(config))
        flags = (f"--config.file={file}", f"--web.listen-address={ADDRESS}:12379")
        self.start("etcd-warden", BINARY, "serve", *flags, **variables)
        self.publish_endpoints("etcd-warden", NAMESPACE, "http", 12379)

    def start_alertmanager(self) -> None:
        config = self.read_generated(
            "alertmanager-stack-generated", "alertmanager.yaml.gz", "-backups", "-heartbeat"
        )
        self.start(
            "alertmanager", "prometheus-alertmanager", "--cluster.listen-address=",
            f"--config.file={self.write('alertmanager.json', json.dumps(config))}",
            f"--storage.path={self.directory / 'alerts'}", f"--web.listen-address={ADDRESS}:9093",
        )  # fmt: skip
        self.publish_endpoints("alertmanager-operated", "default", "web", 9093)

    def start_prometheus(self) -> None:
        def read_rules() -> dict[str, str] | None:
            files = self.get("configmap/prometheus-stack-rulefiles-0").get("data", {})
            return files if len(files) == 2 else None

        # The operator silently leaves out a PrometheusRule that it finds invalid.
        for name, text in self.wait(read_rules, "the operator accepts both rule objects").items():
            self.write(f"rules/{name}", text)
        config = self.read_generated("prometheus-stack", "prometheus.yaml.gz", "serviceMonitor/")
        config["rule_files"] = [f"{self.directory}/rules/*.yaml"]
        for each in config["scrape_configs"] + config["alerting"]["alertmanagers"]:
            each["kubernetes_sd_configs"][0]["kubeconfig_file"] = str(self.kubeconfig)
        self.start(
            "prometheus", SERVERS / "prometheus", f"--web.listen-address={ADDRESS}:9090",
            f"--config.file={self.write('prometheus.json', json.dumps(config))}",
            f"--storage.tsdb.path={self.directory / 'tsdb'}",
        )  # fmt: skip

    def await_query(self, expression: str) -> None:
        url = f"{PROMETHEUS}/api/v1/query?{urlencode({'query': expression})}"
        self.wait(lambda: get_json(url)["data"]["result"], expression)

    def test_an_alert_has_its_facts_and_takes_a_backup(self) -> None:
        self.start_api_server()
        self.start_operator()
        self.install_chart()
        self.start_etcd("m1", 2379, "--quota-backend-bytes=1000000")
        self.start_daemon()
        self.start_alertmanager()
        self.start_prometheus()
        self.await_query('etcdwarden_up{job="warden", etcd_cluster="prod"} == 1')
        self.await_query("etcdwarden_webhook_last_heartbeat_timestamp_seconds > 0")

        with self.assertRaisesRegex(LabError, "database space exceeded"):
            for number in range(100):
                run("etcdctl", f"--endpoints={ETCD}", "put", f"/{number}", "x" * 100_000)
        url = f"{ALERTMANAGER}/api/v2/alerts?filter=alertname%3DEtcdAlarmNoSpace"
        [alert] = self.wait(lambda: get_json(url), "the alert arrives")
        description = alert["annotations"]["description"]
        print(description)
        self.assertIn("NOSPACE alarm on m1", description)
        in_pod = f"`kubectl -n {NAMESPACE} exec deployment/etcd-warden -- etcd-warden "
        self.assertIn(in_pod, description)
        # The chart's routes must not keep the alert from the default receiver.
        self.assertEqual([{"name": "null"}], alert["receivers"])

        def is_backed_up() -> bool:
            manifests = (self.directory / "prod").glob("*.json")
            return any('"EtcdAlarmNoSpace"' in each.read_text() for each in manifests
                       if each.with_suffix(".db").exists())  # fmt: skip

        self.wait(is_backed_up, "the alert takes a backup")
        groups = get_json(f"{PROMETHEUS}/api/v1/rules")["data"]["groups"]
        failed = [rule for group in groups for rule in group["rules"] if rule["health"] == "err"]
        self.assertEqual([], failed)


if __name__ == "__main__":
    if os.geteuid() != 0:
        sys.exit("only root can create the network namespace of this test")
    if os.getpid() != 1:
        os.execvp(UNSHARE[0], [*UNSHARE, sys.executable, "-B", *sys.argv])
    unittest.main()
