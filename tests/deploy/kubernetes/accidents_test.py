#!/usr/bin/env -S python3 -B
"""Does the printed command undo exactly the accident, on a busy cluster with Helm and GitOps?

The API server judges. WARDEN_SEEDS is a number of accidents (default: 50), or FIRST-LAST.
WARDEN_QUIET_MINUTES is the time of churn that must raise no alert (default: 10).
"""

import json
import os
import re
import shlex
import subprocess
import sys
import time
import unittest
from contextlib import suppress
from pathlib import Path
from random import Random

ROOT = Path(__file__).resolve().parents[3]
sys.path[:0] = [str(ROOT / "tests" / "integration"), str(ROOT / "tests")]

from harness.support import LabTest, cluster_section, etcd_release, write_config

from lab.busy_cluster import (
    APPS,
    CORE,
    DEFINITIONS,
    GROUP,
    BusyCluster,
    make,
    make_claim,
    make_definition,
    make_deployment,
    owned_by,
)
from lab.control_plane import PROGRAMS, ControlPlane
from lab.waiting import LabError, wait_until

FIRST, _, LAST = os.environ.get("WARDEN_SEEDS", "50").rpartition("-")
SEEDS = range(int(FIRST or 1), int(LAST) + 1)
# The largest deletion of the churn, a scale-down by 118 pods, first happens after 6.5 minutes.
QUIET_MINUTES = float(os.environ.get("WARDEN_QUIET_MINUTES", "10"))
HELM = ROOT / "build" / "deploy-tools" / "helm"
# An application must be older than the objects that come and go.
AGE_SECONDS = 65
PREPARED = 4
# The folder in etcd of each resource that the applications have.
FOLDERS = {
    f"{CORE}/services": "services/specs",
    f"{CORE}/endpoints": "services/endpoints",
    DEFINITIONS: "apiextensions.k8s.io/customresourcedefinitions",
    "/apis/discovery.k8s.io/v1/endpointslices": "endpointslices",
    "/apis/networking.k8s.io/v1/ipaddresses": "ipaddresses",
    "/apis/rbac.authorization.k8s.io/v1/clusterroles": "clusterroles",
    **{f"{APPS}/{name}": name for name in ("deployments", "replicasets")},
    **{
        f"{CORE}/{name}": name
        for name in (
            *("namespaces", "secrets", "configmaps", "serviceaccounts", "pods"),
            *("persistentvolumeclaims", "persistentvolumes"),
        )
    },
}
ACCIDENTS = {
    "namespace": "delete namespace {app}",
    "stuck namespace": "delete namespace {app} --wait=false",
    "definition": "delete crd {app}s.example.com",
    "release": "",
    "secrets": "delete secrets --all -n {app}",
    "claims": "delete pvc --all -n {app}",
    "deployments": "delete deployments --all -n {app}",
}


def make_release() -> list[dict]:
    return [
        make_deployment("shop", 3),
        make("Service", "shop", spec={"selector": {"app": "shop"}, "ports": [{"port": 80}]}),
        make("ConfigMap", "prices", data={"apple": "3"}),
        make("Secret", "password", stringData={"password": "old"}),
        make("ClusterRole", "{{ .Release.Namespace }}", "rbac.authorization.k8s.io/v1"),
        make_claim("orders", "retain"),
        make_claim("cache", "delete"),
    ]


class Busy(LabTest):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        if not (PROGRAMS / "kube-apiserver").exists():
            subprocess.run([ROOT / "tests/lab/servers/kubernetes/build", PROGRAMS], check=True)
        cls.etcd = cls.start_cluster("etcd", 1, release=etcd_release("3.6"))
        cls.kube = cls.enterClassContext(
            ControlPlane(cls.state / "kube", PROGRAMS, cls.etcd.endpoints[0], [])
        )
        cls.kube.start()
        cls.busy = BusyCluster(cls.kube)
        cls.busy.start()
        cls.addClassCleanup(cls.busy.stop)
        backup = {"directory": str(cls.state / "backups"), "archive": {}}
        section = cluster_section(cls.etcd, backup=backup)
        cls.config = write_config(cls.state / "warden.yaml", [section])
        cls.warden = cls.start_warden(cls.config)
        wait_until(cls.warden.backups, 60, "the archive has a backup")


class Quiet(Busy):
    def test_churn_raises_no_alert(self) -> None:
        time.sleep(60 * QUIET_MINUTES)
        self.assertIsNone(self.busy.failure)
        self.assertGreater(len(self.busy.churned), 30 * QUIET_MINUTES)
        self.assertEqual(0, self.warden.page().value("archive_mass_deletion_timestamp_seconds"))
        listed = self.command.output("keys", "history", "--deleted", f"--config.file={self.config}")
        print(f"{len(self.busy.churned)} deletions by the stand-ins\n{listed}")


class Accidents(Busy):
    def helm(self, *arguments: str | Path) -> None:
        command = [HELM, f"--kubeconfig={self.kube.config}", *arguments]
        subprocess.run(command, check=True, capture_output=True, timeout=300)

    def install(self, app: str) -> float:
        """Returns when the application will be old enough."""
        self.kube.call("POST", DEFINITIONS, make_definition(app.capitalize()))
        self.helm("install", "shop", self.state / "chart", "--create-namespace", "-n", app)
        for space in (app, "default"):
            for number in range(3):
                item = make(app.capitalize(), f"{app}-{number}", "example.com/v1", size=number)
                path = f"{GROUP}/namespaces/{space}/{app}s"
                made = wait_until(lambda p=path, i=item: self.kube.call("POST", p, i), 60, path)
                owners = owned_by(made, app.capitalize(), "example.com/v1")
                secret = make("Secret", f"{app}-{number}", metadata=owners, stringData={"a": "b"})
                self.kube.call("POST", f"{CORE}/namespaces/{space}/secrets", secret)
        return time.time() + AGE_SECONDS

    def read_objects(self, app: str) -> dict[str, dict]:
        """The objects by their keys, without those of the stand-ins."""
        found = {}
        for path, folder in (FOLDERS | {f"{GROUP}/{app}s": f"example.com/{app}s"}).items():
            with suppress(LabError):  # a deleted definition has no path
                for each in self.busy.items(path):
                    space, name = each["metadata"].get("namespace"), each["metadata"]["name"]
                    if not re.match(r"ops$|build-", space or name):
                        found["/".join(filter(None, ("/registry", folder, space, name)))] = each
        return found

    def find_bindings(self) -> set[tuple[str, str]]:
        volumes = self.busy.items(f"{CORE}/persistentvolumes")
        return {
            (each["metadata"]["name"], each["spec"]["claimRef"]["uid"])
            for each in volumes
            if each["status"].get("phase") == "Bound"
        }

    def cause(self, accident: str, app: str, has_gitops: bool) -> None:
        inside = f"{CORE}/namespaces/{app}"
        if has_gitops:
            self.busy.wanted = [
                (f"{CORE}/namespaces", make("Namespace", app)),
                (f"{APPS}/namespaces/{app}/deployments", make_deployment("shop", 3)),
                (f"{inside}/secrets", make("Secret", "password")),
                (f"{inside}/persistentvolumeclaims", make_claim("orders", "retain")),
            ]
        if accident == "stuck namespace":
            patch = '--patch={"metadata": {"finalizers": ["example.com/hold"]}}'
            self.kube.kubectl("patch", "configmap/prices", "-n", app, patch)
        if accident == "release":
            self.helm("uninstall", "shop", "-n", app)
        else:
            self.kube.kubectl(*ACCIDENTS[accident].format(app=app).split())

    def type_printed_command(self, app: str, since: int, *more: str) -> tuple[str, set[str]]:
        """Returns the output and the written keys."""
        period = f"--since-revision={since}"
        listed = self.command.output(
            "keys", "history", "--deleted", period, f"--config.file={self.config}", timeout=300
        )
        [command] = re.findall(r"^  etcd-warden (.*)$", listed, re.MULTILINE)
        receipt = self.state / f"{app}.receipt"
        words = [*shlex.split(command), *more, "--apply", f"--receipt={receipt}"]
        done = self.command.run(*words, timeout=300)
        lines = receipt.read_text().splitlines() if receipt.exists() else []
        written = {line["key"] for line in map(json.loads, lines) if "key" in line}
        return f"{listed}{done.stdout}{done.stderr}exit code {done.returncode}", written

    def play(self, seed: int) -> str:
        random, app = Random(seed), f"app{seed}"
        accident = list(ACCIDENTS)[seed % len(ACCIDENTS)]
        has_gitops = random.random() < 0.5
        more = ["--changed"] if has_gitops and random.random() < 0.5 else []
        before = self.read_objects(app)
        since = json.loads(self.etcd.etcdctl("get", "x", "-w=json"))["header"]["revision"]
        self.cause(accident, app, has_gitops)
        # The judge cannot tell what Kubernetes deletes between its look and the command.
        earlier, after, deadline = None, before, time.monotonic() + 600
        while earlier is None or earlier.keys() != after.keys():
            self.assertLess(time.monotonic(), deadline, "the objects keep changing")
            time.sleep(random.uniform(7, 10))
            earlier, after = after, self.read_objects(app)
        bindings = self.find_bindings()

        def is_kept(key: str, now: dict[str, dict]) -> bool:
            own = now.get(key, {}).get("metadata", {})
            return (
                own.get("uid") == before[key]["metadata"]["uid"] and "deletionTimestamp" not in own
            )

        deleted = {key for key in before if not is_kept(key, after)}
        output, written = self.type_printed_command(app, since, *more)
        self.busy.wanted = []
        (self.state / f"{app}.txt").write_text(output)
        with suppress(LabError):  # a restored definition is served after some seconds
            wait_until(lambda: self.busy.items(f"{GROUP}/{app}s") is not None, 20, "it is served")
        now = self.read_objects(app)
        lost = {key for key in deleted if not is_kept(key, now)}
        named = set(re.findall(r"^    (/\S+)$", output, re.MULTILINE))
        self.assertTrue(deleted, output)
        self.assertEqual(set(), lost - named, f"neither back nor named:\n{output}")
        self.assertEqual(set(), written - deleted, f"written, but not deleted:\n{output}")
        self.assertEqual(set(), bindings - self.find_bindings(), f"released:\n{output}")
        if not has_gitops:
            self.assertTrue(output.endswith("exit code 0"), output)
        if accident == "release" and not has_gitops:
            self.helm("upgrade", "shop", self.state / "chart", "-n", app)
        title = " ".join([accident, *["with GitOps"] * has_gitops, *more])
        return f"{title}: {len(deleted)} deleted, {len(lost)} named; {output.splitlines()[-1]}"

    def test_the_printed_command_undoes_exactly_the_accident(self) -> None:
        templates = self.state / "chart" / "templates"
        templates.mkdir(parents=True)
        (templates.parent / "Chart.yaml").write_text("{apiVersion: v2, name: shop, version: 1.0.0}")
        (templates / "all.yaml").write_text("\n---\n".join(map(json.dumps, make_release())))
        # A real cluster has had its habits for a long time.
        wait_until(lambda: self.busy.builds > 5, 600, "the build system has run some times")
        ready: dict[int, float] = {}
        for seed in SEEDS:
            for later in set(SEEDS).intersection(range(seed, seed + PREPARED)) - ready.keys():
                ready[later] = self.install(f"app{later}")
            time.sleep(max(3.0, ready[seed] - time.time()))
            with self.subTest(seed=seed):
                print(f"seed {seed}: {self.play(seed)}", flush=True)
        self.assertIsNone(self.busy.failure)
        churned = self.busy.churned.copy()  # the stand-ins keep deleting during the listing
        living = {each["metadata"]["uid"] for each in self.kube.get("pods,reports", "-nops")}
        self.assertEqual(set(), living & churned)


if __name__ == "__main__":
    unittest.main()
