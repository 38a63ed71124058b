#!/usr/bin/env -S python3 -B
"""The configurations that the chart renders, and those in docs/platforms/kubernetes.md, before the real binary."""

import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from typing import Any

from support import (
    BINARY,
    CHART,
    KUBERNETES,
    ROOT,
    VALUES,
    Object,
    load,
    load_all,
    of_kind,
    pod_specs,
    rendered,
    run,
    template,
    tool,
    values,
)

sys.path.insert(0, str(ROOT / "tests"))

from lab.certificates import Certificates  # noqa: E402

# The directories that are mounted, and how they are called in a test's own directory.
MOUNTED = {
    "/etc/kubernetes/pki/etcd": "pki",
    "/run/secrets": "secrets",
    "/var/lib/etcd-warden": "backups",
}
CA, CERT, KEY = ("ca_file", "cert_file", "key_file")
RECIPIENT = "age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p\n"
KEY_FILE = "# manifest key: 0123456789abcdef\nAGE-SECRET-KEY-1ONLYITSBEGINNINGISCHECKED\n"


def setUpModule() -> None:
    tool("helm")


def files_in(config: Any) -> dict[str, str]:
    """The files that a configuration names, by path, with the key that names them."""
    found: dict[str, str] = {}
    if isinstance(config, dict):
        for key, value in config.items():
            if isinstance(value, str) and key.endswith("_file"):
                found[value] = key
            else:
                found |= files_in(value)
    elif isinstance(config, list):
        for each in config:
            found |= files_in(each)
    return found


class MountedFiles:
    """A directory in which the mounted directories are; the binary's word on a configuration."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.certificates = Certificates.create(directory / "certificates")

    def here(self, text: str) -> str:
        for path, name in MOUNTED.items():
            text = text.replace(path, str(self.directory / name))
        return text

    def provide(self, config: Any) -> None:
        """Every file that it names, with what belongs there."""
        contents = {
            CA: self.certificates.ca,
            CERT: self.certificates.client_cert,
            KEY: self.certificates.client_key,
        }
        for path, key in files_in(config).items():
            file = self.directory / self.here(path)
            file.parent.mkdir(parents=True, exist_ok=True)
            text = contents[key].read_text() if key in contents else "secret\n"
            if key in ("manifest_key_file", "age_identity_file"):
                text = KEY_FILE
            file.write_text(RECIPIENT if key == "age_recipients_file" else text)

    def check(self, text: str, container: Object | None = None) -> subprocess.CompletedProcess[str]:
        """In the environment of the container, if there is one."""
        self.provide(load(text))
        file = self.directory / "etcd-warden.yaml"
        file.write_text(self.here(text))
        variables = [
            f"{each['name']}={self.here(each['value'])}"
            for each in (container or {}).get("env", [])
        ]
        for variable in variables:
            if variable.startswith("RCLONE_CONFIG="):
                rclone = Path(variable.partition("=")[2])
                rclone.parent.mkdir(parents=True, exist_ok=True)
                rclone.write_text("[s3]\ntype = s3\nprovider = Other\n")
        return run("env", *variables, BINARY, "check-config", file)


def config_text(objects: list[Object]) -> str | None:
    for each in of_kind(objects, "ConfigMap"):
        if "etcd-warden.yaml" in each["data"]:
            text: str = each["data"]["etcd-warden.yaml"]
            return text
    return None


class DiskBudget(unittest.TestCase):
    def setUp(self) -> None:
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.machine = MountedFiles(self.directory)

    def backup(self, name: str, *settings: str) -> Object:
        text = config_text(rendered(values(name), "storage.diskBudget=true", *settings))
        done = self.machine.check(text)
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)
        return load(text)["clusters"][0]["backup"]

    def test_the_floor_depends_on_who_shares_the_disk(self) -> None:
        for floor, *arguments in (
            (["etcd", "15%"], "default"),
            (["etcd", "15%"], "application-password", "storage.pvc.storageClassName=local-path"),
            (["etcd", "15%"], "application-password"),
            ("1%", "application-password", "storage.pvc.storageClassName=gp3"),
            ("etcd", "application-password", "mode=sidecar"),
        ):
            backup = self.backup(*arguments)
            disk = {"min_free": floor, "compress": True, "when_full": "thin"}
            self.assertEqual(disk, backup["disk"], arguments)
            self.assertEqual(5, backup["retention"]["keep_incidents"])
            self.assertEqual(3, backup["retention"]["rules"][0]["keep_last"])

    def test_the_floor_is_lower_where_pods_are_evicted_later(self) -> None:
        # A cluster reports these versions, but Helm 3 drops the suffix from --kube-version.
        chart = shutil.copytree(CHART, self.directory / CHART.name)
        source = (CHART / "templates/_disk.tpl").read_text()
        for version in ("v1.33.4+k3s1", "v1.33.4+rke2r1"):
            text = source.replace(".Capabilities.KubeVersion.Version", f'"{version}"')
            (chart / "templates/_disk.tpl").write_text(text)
            done = template(values("default"), ["storage.diskBudget=true"], chart=chart)
            backup = load(config_text(load_all(done.stdout)))["clusters"][0]["backup"]
            self.assertEqual(["etcd", "7%"], backup["disk"]["min_free"], version)

    def test_own_settings_win(self) -> None:
        own = ("disk.compress=false", "disk.min_free=2GB", "retention.rules[0].class=alert",
               "retention.rules[0].keep_last=24")  # fmt: skip
        backup = self.backup("application-password", *(f"etcd.config.backup.{s}" for s in own))
        disk = {"min_free": "2GB", "compress": False, "when_full": "thin"}
        self.assertEqual(disk, backup["disk"])
        self.assertEqual({"rules": [{"class": "alert", "keep_last": 24}]}, backup["retention"])

    def test_an_upgrade_keeps_the_same_backups(self) -> None:
        record = ROOT / "tests/released/42de987/stored/chart"
        reused = shutil.copytree(CHART, self.directory / CHART.name)  # as with --reuse-values
        shutil.copy(record / "defaults.yaml", reused / "values.yaml")
        names = ("default", "kubeadm", "application-password")
        files = [KUBERNETES / "values.yaml", *(record / f"values/{name}.yaml" for name in names)]
        for chart in (CHART, reused):
            for file in files:
                text = config_text(load_all(template(file, chart=chart).stdout))
                backup = load(text)["clusters"][0]["backup"]
                self.assertNotIn("disk", backup, file)
                rules = [{"keep_last": 24, "daily": 7, "weekly": 4}]
                self.assertEqual({"rules": rules}, backup["retention"], file)


class Configurations(unittest.TestCase):
    def setUp(self) -> None:
        self.machine = MountedFiles(Path(self.enterContext(tempfile.TemporaryDirectory())))

    def assert_good(self, text: str, container: Object | None = None) -> None:
        done = self.machine.check(text, container)
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)

    def test_each_is_accepted(self) -> None:
        checked = 0
        for file in VALUES:
            objects = rendered(file)
            text = config_text(objects)
            if text is not None:
                with self.subTest(file.stem):
                    (spec,) = pod_specs(objects)
                    self.assert_good(text, spec["containers"][0])
                    checked += 1
        self.assertLessEqual(8, checked)

    def test_the_binary_would_say_what_is_wrong(self) -> None:
        text = config_text(rendered(values("default"), "config.scrape.timout=5s"))
        assert text is not None
        self.assertIn('"timeout"', self.machine.check(text).stderr)

    def test_every_file_that_one_names_is_mounted(self) -> None:
        for file in VALUES:
            objects = rendered(file)
            text = config_text(objects)
            if text is None:
                continue
            (spec,) = pod_specs(objects)
            mounts = [each["mountPath"] for each in spec["containers"][0]["volumeMounts"]]
            named = [*files_in(load(text))]
            for cluster in load(text)["clusters"]:
                if "backup" in cluster:
                    named.append(cluster["backup"]["directory"])
            for path in named:
                self.assertTrue(any(path.startswith(f"{mount}/") for mount in mounts), path)

    def test_a_token_of_a_value_is_in_the_file_that_the_configuration_names(self) -> None:
        objects = rendered(values("monitored"))
        config = load(config_text(objects) or "")
        (spec,) = pod_specs(objects)
        volumes = {each["name"]: each for each in spec["volumes"]}
        secrets = {
            each["mountPath"]: volumes[each["name"]]["secret"]["secretName"]
            for each in spec["containers"][0]["volumeMounts"]
            if "secret" in volumes[each["name"]]
        }
        for section, secret in (("webhook", "alerts"), ("api", "requests")):
            file = Path(config[section]["bearer_token_file"])
            self.assertEqual((secret, "bearer"), (secrets[str(file.parent)], file.name))

    def test_what_is_given_goes_before_what_the_chart_fills_in(self) -> None:
        objects = rendered(values("monitored"), "config.webhook.bearer_token_file=/mine",
                           "config.webhook.dry_run=true")  # fmt: skip
        config = load(config_text(objects) or "")
        self.assertEqual({"bearer_token_file": "/mine", "dry_run": True}, config["webhook"])

    def test_the_binary_takes_every_argument(self) -> None:
        """It then misses the configuration, and says nothing about flags."""
        for file in VALUES:
            for spec in pod_specs(rendered(file)):
                with self.subTest(file.stem):
                    arguments = " ".join(spec["containers"][0]["args"])
                    arguments = arguments.replace("/etc/etcd-warden/", "/nowhere/")
                    done = run(BINARY, *arguments.split(" "))
                    self.assertEqual(
                        "etcd-warden: open /nowhere/etcd-warden.yaml: No such file or directory\n",
                        done.stderr,
                    )

    def test_those_of_the_walk_through_are_accepted(self) -> None:
        page = (ROOT / "docs" / "platforms/kubernetes.md").read_text()
        blocks = re.findall(r"^ *```yaml\n(.*?)^ *```", page, re.MULTILINE | re.DOTALL)
        configs = [block for block in blocks if "clusters:" in block and "config:" not in block]
        self.assertEqual(1, len(configs))
        for text in configs:
            self.assert_good(text)


if __name__ == "__main__":
    unittest.main()
