"""A cluster with a witness, one daemon and Prometheus."""

import json
from pathlib import Path
from typing import Any

from lab import credentials
from lab.alerting import SPEEDUP, Monitoring
from lab.cluster import Cluster
from lab.destination import Destination
from lab.installation import Installation
from lab.machine import START_LIMIT
from lab.service import Warden
from lab.waiting import wait_until
from lab.witness import Witness


class ConfiguredWarden(Warden):
    """Has the given sections instead of the campaign's backups."""

    def configure(self, sections: dict[str, Any]) -> None:
        config = json.loads(self.config.read_text())
        del config["clusters"][0]["backup"]
        config["clusters"][0] |= sections
        Path(self.config).write_text(json.dumps(config))


class Scene:
    """Has the attributes of the campaign's World that its faults use."""

    def __init__(
        self, installation: Installation, settings: dict[str, str], speedup: int = SPEEDUP
    ) -> None:
        credentials.create()
        destination = Destination(installation)
        self.cluster = Cluster(installation, settings)
        self.warden = ConfiguredWarden(1, self.cluster, destination)
        self.wardens = [self.warden]
        self.monitoring = Monitoring(self.wardens, installation.tls, speedup, through_warden=True)
        self.cluster.create()
        self.witness = Witness(self.cluster, seed=0)
        self.ranks = self.cluster.leader_first()

    def start(self, sections: dict[str, Any]) -> None:
        self.witness.start()
        self.warden.configure(sections)
        self.warden.start()
        self.monitoring.server.start()
        self.monitoring.server.wait_ready()
        wait_until(
            lambda: self.monitoring.server.query("etcdwarden_up"),
            START_LIMIT,
            "Prometheus scrapes the daemon",
            interval=1,
        )
        wait_until(
            lambda: self.warden.page()["state"] == "ok",
            START_LIMIT,
            "the status page calls the new cluster ok",
            interval=1,
        )

    def findings(self) -> list[dict[str, str]]:
        """Scrapes the daemon, and returns the labels of each finding."""
        return [each.labels for each in self.warden.metrics().select("finding")]
