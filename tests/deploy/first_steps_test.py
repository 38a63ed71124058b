#!/usr/bin/env -S python3 -B
"""README.md as a new user follows it: from the package to a backup that an alert asked for, on a Debian 12
that has a TLS cluster of etcd, Prometheus and Alertmanager already. Prints how long each step took."""

import json
import re
import sys
import tempfile
import time
import unittest
from pathlib import Path
from typing import Any

import yaml
from debian_machine import ROOT, Machine, await_true, build_package

sys.path.insert(0, str(ROOT / "deploy" / "quickstart"))

from lab.certificates import Certificates  # noqa: E402

CONFIG = "/etc/etcd-warden/etcd-warden.yaml"
PKI = "/etc/etcd/pki"
MEMBERS = {f"etcd-{number}": 2379 + 10 * number for number in range(3)}
PATIENCE = 600.0  # seconds; the alert waits for two minutes, and for Prometheus to evaluate it


def blocks_of_readme(heading: str) -> list[str]:
    """What stands between fences after the words, up to the next heading."""
    text = (ROOT / "README.md").read_text().split(heading, 1)[1].split("\n## ", 1)[0]
    return re.findall(r"```\w+\n(.*?)```", text, re.DOTALL)


class FirstSteps(unittest.TestCase):
    def setUp(self) -> None:
        self.scratch = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="warden-steps-")))
        self.machine = Machine("first-steps")
        self.addCleanup(self.machine.close)
        self.machine.install(build_package(self.scratch, "1.0.0"))  # fetches what it depends on
        self.machine.apt("purge", "etcd-warden")
        self.machine.apt("install", "--no-install-recommends", "etcd-server", "etcd-client",
                         "prometheus", "prometheus-alertmanager", "ca-certificates")  # fmt: skip
        self.machine.run("sh", "-c", "mkdir -p /root/build/release/artefacts && "
                         "mv /var/cache/etcd-warden_*.deb /root/build/release/artefacts/")  # fmt: skip
        self.start_cluster()
        for name in ("ca.crt", "client.crt", "client.key"):
            self.machine.run("cp", f"{PKI}/{name}", "/root/")

    def start_cluster(self) -> None:
        machine = self.machine
        machine.run("systemctl", "disable", "--now", "etcd")  # the one that Debian's package starts
        certificates = Certificates.create(self.scratch / "pki")
        for file in certificates.directory.iterdir():
            machine.copy(file, f"{PKI}/{file.name}")
        peers = ",".join(f"{name}=https://127.0.0.1:{port + 1}" for name, port in MEMBERS.items())
        files = [f"--{side}{flag}={PKI}/{file}" for side in ("", "peer-")
                 for flag, file in (("trusted-ca-file", "ca.crt"), ("cert-file", "server.crt"),
                                    ("key-file", "server.key"))]  # fmt: skip
        for name, port in MEMBERS.items():
            client, peer = f"https://127.0.0.1:{port}", f"https://127.0.0.1:{port + 1}"
            machine.run("systemd-run", "--quiet", f"--unit={name}", f"--property=StateDirectory={name}",
                        "etcd", f"--name={name}", f"--data-dir=/var/lib/{name}", "--client-cert-auth",
                        "--peer-client-cert-auth", f"--listen-client-urls={client}",
                        f"--advertise-client-urls={client}", f"--listen-peer-urls={peer}",
                        f"--initial-advertise-peer-urls={peer}", f"--initial-cluster={peers}",
                        *files)  # fmt: skip

    def type(self, commands: str, codes: tuple[int, ...] = (0,)) -> str:
        """As root, who needs no sudo; the package was made and is where its build leaves it."""
        script = f"""set -e
sudo() {{ if [ "$1" = -u ]; then user=$2; shift 2; setpriv --reuid="$user" --regid="$user" \\
  --init-groups "$@"; else "$@"; fi; }}
sudoedit() {{ cat /root/edited.yaml >"$1"; }}
apt() {{ apt-get -q --yes --no-install-recommends "$@"; }}
cd /root
{commands.replace("./deploy/release/build", ":")}"""
        done = self.machine.run("bash", "-c", script, check=False)
        if done.returncode not in codes:
            self.fail(done.stdout + done.stderr + self.machine.journal("etcd-warden"))
        return done.stdout

    def merge(self, path: str, snippet: str, more: dict[str, Any]) -> None:
        """What `doctor` prints, in a configuration that has little else."""
        config = yaml.safe_load(snippet)
        for key, value in more.items():
            config.setdefault(key, {}).update(value)
        self.machine.write(path, yaml.safe_dump(config))

    def backups(self) -> list[dict[str, Any]]:
        listed = self.machine.run("etcd-warden", "backup", "list", f"--config.file={CONFIG}", "-w",
                                  "json", check=False)  # fmt: skip
        return json.loads(listed.stdout) if listed.returncode == 0 else []

    def test_lead_to_a_backup_by_an_alert(self) -> None:
        machine, started = self.machine, time.monotonic()

        def tell(what: str) -> None:
            print(f"{time.monotonic() - started:6.1f} s  {what}", file=sys.stderr)

        [config, *_] = blocks_of_readme("## Point it at your cluster")
        for number, port in enumerate(MEMBERS.values(), 1):
            config = config.replace(f"10.0.0.1{number}:2379", f"127.0.0.1:{port}")
        machine.write("/root/edited.yaml", config)
        self.type(blocks_of_readme("**With systemd**")[0])
        tell("the package is installed, and watches the cluster")

        [doctor, *_] = blocks_of_readme("Then check the installation.")
        answer = self.type(doctor.splitlines()[0], (0, 3))
        _, prometheus, alertmanager = re.split(r"\nFor \S+.*:\n\n", answer)
        tell("doctor finds nothing that does not work")

        machine.run("sh", "-c", "cp /usr/share/etcd-warden/rules/*.yml /etc/prometheus/")
        machine.run("cp", "/etc/etcd-warden/token", "/etc/prometheus/etcd-warden.token")
        machine.run("chmod", "644", "/etc/prometheus/etcd-warden.token")
        alerting = {"alertmanagers": [{"static_configs": [{"targets": ["127.0.0.1:9093"]}]}]}
        self.merge("/etc/prometheus/prometheus.yml", prometheus,
                   {"alerting": alerting, "global": {"scrape_interval": "15s"}})  # fmt: skip
        machine.write("/etc/prometheus/alertmanager.yml", alertmanager)
        machine.run("amtool", "check-config", "/etc/prometheus/alertmanager.yml")
        # One of a kind, on a machine without a network in which it could look for others.
        machine.write("/etc/default/prometheus-alertmanager", "ARGS=--cluster.listen-address=\n")
        machine.run("systemctl", "restart", "prometheus", "prometheus-alertmanager")
        tell("Prometheus and Alertmanager have what doctor prints")

        machine.run("systemctl", "stop", "etcd-2")
        tell("a member was stopped")
        of_alert: list[dict[str, Any]] = []

        def has_come() -> bool:
            of_alert[:] = [each for each in self.backups() if each["trigger"]["kind"] == "webhook"]
            return bool(of_alert)

        await_true(has_come, "a backup that an alert asked for", PATIENCE)
        tell(f"{of_alert[0]['trigger']['alertname']} fired, and there is a backup")
        self.assertGreaterEqual(of_alert[0]["verification"]["level"], 2)


if __name__ == "__main__":
    unittest.main()
