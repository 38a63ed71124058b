#!/usr/bin/env -S python3 -B
"""The routes of the example, `init` and `doctor`, merged into an existing Alertmanager.

tests/deploy/monitoring_test.py checks the same for the chart.
"""

import functools
import json
import subprocess
import unittest

import yaml
from harness.stack import OWN_RECEIVERS, OWN_ROUTES, PLACEHOLDER
from harness.support import ROOT, LabTest, cluster_section, write_config

from lab import ports

WEBHOOK = "etcd-warden"
FOR_WEBHOOK = (
    "alertname=Watchdog severity=none",
    "alertname=EtcdQuorumLost severity=critical backup=true etcd_cluster=prod",
    "alertname=EtcdQuorumLost severity=page backup=true etcd_cluster=prod team=dba",
    "alertname=EtcdQuotaProjected severity=info etcd_cluster=prod",
    "alertname=etcdNoLeader severity=critical etcd_cluster=prod",
    "alertname=PatroniFailover backup=true etcd_cluster=prod",
    "alertname=PatroniFailover backup=true etcd_cluster=prod team=dba",
)
UNRELATED = (
    "alertname=DiskFull severity=critical etcd_cluster=prod",
    "alertname=TapeMissing backup=true",
)
WITHOUT_CLUSTER = ("alertname=etcdNoLeader", "alertname=EtcdWardenDown severity=critical")
OF_OTHER_CLUSTER = (
    "alertname=EtcdQuorumLost backup=true etcd_cluster=other",
    "alertname=PatroniFailover backup=true etcd_cluster=other",
)


@functools.cache
def receivers(config: str, alert: str) -> list[str]:
    command = ["amtool", "config", "routes", "test", "--config.file=/dev/stdin", *alert.split()]
    done = subprocess.run(command, input=config, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    return sorted(done.stdout.strip().split(","))


def existing_config(routes: list) -> str:
    route = {"receiver": "on-call", "routes": routes}
    names = (*OWN_RECEIVERS, WEBHOOK)
    return json.dumps({"route": route, "receivers": [{"name": name} for name in names]})


class Routes(LabTest):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        # The routes do not depend on the data.
        cls.cluster = cls.start_cluster(size=1, is_old=False)
        cls.listen_flag = f"--web.listen-address=127.0.0.1:{ports.claim(1)[0]}"

    def assert_only_adds_the_webhook(self, text: str, forwarded: tuple[str, ...]) -> None:
        own = "".join(f"    - {json.dumps(route)}\n" for route in OWN_ROUTES)
        merged = yaml.safe_load(text.replace(PLACEHOLDER, own + PLACEHOLDER))
        before, after = existing_config(OWN_ROUTES), existing_config(merged["route"]["routes"])
        for alert in FOR_WEBHOOK + UNRELATED + WITHOUT_CLUSTER + OF_OTHER_CLUSTER:
            expected = receivers(before, alert) + [WEBHOOK] * (alert in forwarded)
            self.assertEqual(sorted(expected), receivers(after, alert), alert)

    def test_example(self) -> None:
        text = (ROOT / "alerts" / "alertmanager.yml").read_text()
        self.assert_only_adds_the_webhook(text, FOR_WEBHOOK + OF_OTHER_CLUSTER)

    def test_init(self) -> None:
        directory = self.state / "init"
        flags = ("--cluster=prod", f"--directory={directory}", "--destination=none")
        self.command.output("init", *flags, self.listen_flag, *self.cluster.client_flags())
        text = (directory / "alertmanager.yml").read_text()
        self.assert_only_adds_the_webhook(text, FOR_WEBHOOK + WITHOUT_CLUSTER)

    def test_doctor_with_two_clusters(self) -> None:
        (self.state / "token").write_text("secret")
        other = self.start_cluster("test", size=1, is_old=False)
        config = write_config(
            self.state / "two.yaml",
            [
                cluster_section(self.cluster, "prod", backup={"directory": "backups"}),
                cluster_section(other, "test"),
            ],
            webhook={"bearer_token_file": "token"},
        )
        done = self.command.run("doctor", "--verbose", f"--config.file={config}", self.listen_flag)
        text = done.stdout.partition("For alertmanager.yml:")[2]
        self.assertTrue(text, done.stdout + done.stderr)
        self.assert_only_adds_the_webhook(text, FOR_WEBHOOK)


if __name__ == "__main__":
    unittest.main()
