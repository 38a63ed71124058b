"""A real Prometheus with the shipped rules, whose `for` times are divided by one factor."""

import json
import re
from typing import Any

from lab import ROOT, credentials
from lab.monitoring import Prometheus
from lab.sandbox import LOGS, TOP
from lab.service import Warden
from lab.web import get_json

SPEEDUP = 30
RULE_FILES = ("etcd-warden.rules.yml", "etcd-native.rules.yml")
SECONDS = {"s": 1, "m": 60, "h": 3600, "d": 86400}


def shorten(rules: str, speedup: int = SPEEDUP) -> str:
    def divide(found: re.Match[str]) -> str:
        parts = re.findall(r"(\d+)([smhd])", found[2])
        return f"{found[1]}{sum(int(count) * SECONDS[unit] for count, unit in parts) // speedup}s"

    return re.sub(r"""^([ -]*"?for"?: )["']?(\w+)["']?$""", divide, rules, flags=re.MULTILINE)


class Monitoring:
    def __init__(
        self, wardens: list[Warden], tls: bool, speedup: int = SPEEDUP, through_warden: bool = False
    ) -> None:
        directory = TOP / "prometheus"
        directory.mkdir()
        for name in RULE_FILES:
            (directory / name).write_text(shorten((ROOT / "alerts" / name).read_text(), speedup))
        labels = {"cluster": "etcd_cluster", "member_id": "member_id", "member_name": "member"}
        members = {
            "job_name": "etcd",
            "scrape_interval": "10s",
            "tls_config": {
                "ca_file": str(credentials.CA),
                "cert_file": str(credentials.CLIENT_CERT),
                "key_file": str(credentials.CLIENT_KEY),
            },
            "scheme": "https" if tls else "http",
            "http_sd_configs": [
                {"url": f"http://{wardens[0].target}/sd/native", "refresh_interval": "10s"}
            ],
            "relabel_configs": [
                {"source_labels": [f"__meta_etcd_{source}"], "target_label": target}
                for source, target in labels.items()
            ],
        }
        if through_warden:
            found = {"url": f"http://{wardens[0].target}/sd/members", "refresh_interval": "10s"}
            members = {"job_name": "members", "scrape_interval": "10s", "http_sd_configs": [found]}
        targets = [warden.target for warden in wardens]
        config = {
            "global": {
                "scrape_interval": "5s",
                "scrape_timeout": "4s",
                "evaluation_interval": "8s",
            },
            "rule_files": RULE_FILES,
            "scrape_configs": [
                {"job_name": "warden", "static_configs": [{"targets": targets}]},
                members,
            ],
        }
        (directory / "config.yml").write_text(json.dumps(config))
        self.server = Prometheus(directory, directory / "config.yml", 9090)
        self.server.log = LOGS / "prometheus.log"

    def firing(self) -> list[dict[str, Any]]:
        """The labels of each firing alert, with the group of its rule as `group`."""
        groups = get_json(f"{self.server.url}/api/v1/rules?type=alert")["data"]["groups"]
        return [
            alert["labels"] | {"group": group["name"]}
            for group in groups
            for rule in group["rules"]
            for alert in rule["alerts"]
            if alert["state"] == "firing"
        ]
