#!/usr/bin/env -S python3 -B
"""Does Kubernetes keep what `keys restore` brings back, and is `keys show` what kubectl prints?

kubectl judges. The first run builds Kubernetes from its Go modules, in a quarter of an hour.
WARDEN_ROUNDS is the number of deletions and restores of the namespace (default: 20).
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
from typing import Any

ROOT = Path(__file__).resolve().parents[3]
sys.path[:0] = [str(ROOT / "tests" / "integration"), str(ROOT / "tests")]

import shop
from harness.support import LabTest, cluster_section, etcd_release, write_config

from lab.control_plane import PROGRAMS, ControlPlane
from lab.waiting import LabError, wait_until

ROUNDS = int(os.environ.get("WARDEN_ROUNDS", "20"))
KEY = {"keys": [{"name": "key1", "secret": "MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY="}]}


def name_of(item: dict[str, Any]) -> tuple[str, ...]:
    return item["kind"], item["metadata"].get("namespace", ""), item["metadata"].get("name", "")


def without_additions(served: dict[str, Any], stored: dict[str, Any]) -> dict[str, Any]:
    """Leaves out the differences that the manual lists."""
    if served["kind"] == "CustomResourceDefinition":
        return stored | {"metadata": served["metadata"]}
    for template in served.get("spec", {}).get("volumeClaimTemplates", []):
        del template["apiVersion"], template["kind"]
    return served | {"apiVersion": stored["apiVersion"]}


class Clear(LabTest):
    encrypted: tuple[dict[str, Any], ...] = ()

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        if not (PROGRAMS / "kube-apiserver").exists():
            subprocess.run([ROOT / "tests/lab/servers/kubernetes/build", PROGRAMS], check=True)
        etcd = cls.start_cluster("etcd", 1, release=etcd_release("3.6"))
        file = cls.state / "encryption.yaml"
        file.write_text(json.dumps({
            "apiVersion": "apiserver.config.k8s.io/v1", "kind": "EncryptionConfiguration",
            "resources": cls.encrypted,
        }))  # fmt: skip
        cls.opening = [f"--encryption-config={file}"] if cls.encrypted else []
        flags = [f"--encryption-provider-config={file}"] if cls.encrypted else []
        cls.kube = cls.enterClassContext(
            ControlPlane(cls.state / "kube", PROGRAMS, etcd.endpoints[0], flags)
        )
        cls.kube.start()
        backup = {"directory": str(cls.state / "backups"), "archive": {}}
        cls.config = write_config(cls.state / "warden.yaml", [cluster_section(etcd, backup=backup)])
        cls.warden = cls.start_warden(cls.config)
        wait_until(cls.warden.backups, 60, "the archive has a backup")
        cls.kube.create(
            *shop.of_cluster(),
            shop.make("v1", "Secret", "stays", metadata={"namespace": "default"}),
        )
        cls.kube.kubectl("wait", "--for=condition=Established", "crd/widgets.example.com")
        cls.kube.create(*shop.of_namespace())
        cls.resources = ",".join(cls.kube.resources("--namespaced"))
        wait_until(lambda: len(cls.bindings()) == shop.VOLUMES, 120, "the claims are bound")
        wait_until(lambda: len(cls.kube.get("pods", "-nshop")) == 7, 120, "the pods exist")

    @classmethod
    def bindings(cls) -> dict[str, str]:
        """The uid of the claim of each bound volume."""
        volumes = [each for each in cls.kube.get("pv") if each["status"]["phase"] == "Bound"]
        return {each["metadata"]["name"]: each["spec"]["claimRef"]["uid"] for each in volumes}

    def uids(self) -> dict[tuple[str, ...], str]:
        items = self.kube.get(self.resources, "-nshop") + self.kube.get("namespace/shop")
        return {name_of(each): each["metadata"]["uid"] for each in items}

    def keys(self, *arguments: str) -> str:
        return self.command.output("keys", *arguments, f"--config.file={self.config}", timeout=300)

    def restore(self, *arguments: str) -> None:
        receipt = f"--receipt={self.state / str(time.time())}.receipt"
        self.keys("restore", "--before-deletion", "--apply", receipt, *arguments)

    def wait_for_archive(self) -> None:
        now = time.time()
        covered = "archive_covered_timestamp_seconds"
        wait_until(lambda: self.warden.page().value(covered) > now, 60, "the archive has all")

    def wait_for_phase(self, name: str, phase: str) -> None:
        self.kube.kubectl("wait", name, f"--for=jsonpath={{.status.phase}}={phase}", "--timeout=2m")

    def test_a_deleted_namespace_comes_back_with_every_uid_and_volume(self) -> None:
        uids, bindings = self.uids(), self.bindings()
        self.assertGreater(len(uids), 500)
        time.sleep(3)  # or the deletion joins the incident of the previous test's cleanup
        for number in range(ROUNDS):
            self.kube.kubectl("delete", "namespace", "shop")
            time.sleep(0.5)  # the archive syncs four times a second
            listed = json.loads(self.keys("history", "--deleted", "--since=2h", "-w=json"))
            # The addresses of the Services belong to the incident, too.
            count = len(uids) + sum(kind == "Service" for kind, *_ in uids)
            sizes = [
                each["keys"]
                for each in listed
                if "shop" in each["namespaces"] and "/registry/namespaces/" in each["prefixes"]
            ]
            self.assertEqual(number + 1, len(sizes), listed)
            self.assertTrue(all(len(uids) <= each <= count for each in sizes), listed)
            self.restore("--namespace=shop", *self.opening[: number % 2])
            wait_until(lambda: self.bindings() == bindings, 120, "the old volumes are bound")
            # A controller that has not seen its pods yet creates more, and deletes them again.
            with suppress(LabError):
                wait_until(lambda: self.uids() == uids, 30, "the objects are the old ones")
            self.assertEqual(uids, self.uids(), f"round {number + 1}")

    def test_claims_win_against_their_controller_in_a_living_namespace(self) -> None:
        bindings = self.bindings()
        self.kube.kubectl("delete", "statefulsets,persistentvolumeclaims", "--all", "-nshop")
        self.wait_for_archive()
        self.restore("statefulsets,pvc", "-nshop")
        wait_until(lambda: self.bindings() == bindings, 120, "the old volumes are bound")

    def test_every_object_is_shown_as_kubectl_prints_it(self) -> None:
        resources = ",".join(self.kube.resources())

        def compare() -> bool:
            served = self.kube.get(resources, "--all-namespaces")
            self.wait_for_archive()
            shown = self.keys("show", "--prefix=/registry/", "-w=json", "--show-secrets",
                              "--show-managed-fields", *self.opening)  # fmt: skip
            stored = {name_of(each): each for each in json.loads(shown)["items"]}
            self.assertNotIn("unknownField", shown)
            for each in served:
                own = stored[name_of(each)]
                if own["metadata"]["resourceVersion"] != each["metadata"]["resourceVersion"]:
                    return False
                with self.subTest(name_of(each)):
                    self.assertEqual(without_additions(each, own), own)
            print(f"{len(served)} objects of {len({each['kind'] for each in served})} kinds")
            return True

        self.maxDiff = None
        wait_until(compare, 120, "no controller changes an object during the comparison")

    def test_kubectl_takes_the_cleaned_yaml_and_secrets_are_hidden(self) -> None:
        for name in ("configmap/texts", "deployment/idle", "widget/w1", "secret/s1", "job/job"):
            [before] = self.kube.get(name, "-nshop")
            self.kube.kubectl("delete", name, "-nshop")
            self.wait_for_archive()
            show = ("show", name, "-nshop", "--before-deletion", *self.opening)
            self.assertNotRegex(self.keys(*show), "PRIVATE|UFJJVkFURS")
            self.kube.kubectl("apply", "-f-", text=self.keys(*show, "--clean", "--show-secrets"))
            [after] = self.kube.get(name, "-nshop")
            for part in ("spec", "data", "binaryData", "immutable") * (name != "job/job"):
                self.assertEqual(before.get(part), after.get(part), name)

    def test_the_export_of_a_deleted_namespace_applies_cleanly(self) -> None:
        fixed = {
            "type": "NodePort",
            "clusterIP": "10.96.0.20",
            "ports": [{"port": 80, "nodePort": 30020}],
        }
        self.kube.create(shop.make("v1", "Service", "fixed", spec=fixed))
        volumes = set(self.bindings())
        before = {name_of(each): each for each in self.kube.get(self.resources, "-nshop")}
        self.kube.kubectl("delete", "namespace", "shop")
        self.wait_for_archive()
        incident = json.loads(self.keys("history", "--deleted", "ns/shop", "-w=json"))[-1]
        file = self.state / "shop.yaml"
        self.keys(
            "export",
            f"--incident={incident['id']}",
            "--with-secrets",
            f"--file={file}",
            *self.opening,
        )
        self.assertNotRegex(file.read_text(), r"\b(uid|resourceVersion|managedFields|status):")
        self.assertEqual(1, file.read_text().count("nodePort:"))

        applied = self.kube.kubectl("apply", "--validate=strict", f"--filename={file}")
        print(f"{len(applied.splitlines())} of {len(before)} objects applied")
        # The Job fails if its pod is deleted first, and is then skipped as finished.
        job = self.keys(
            "export", "job/job", "-nshop", f"--at-revision={incident['revision_before']}"
        )
        self.kube.kubectl("apply", "-f-", text=job)
        release = '--patch={"spec":{"claimRef":{"uid":null,"resourceVersion":null}}}'
        self.kube.kubectl("patch", "pv", *volumes, release)
        wait_until(lambda: set(self.bindings()) == volumes, 120, "the old volumes are bound")
        wait_until(lambda: len(self.kube.get("pods", "-nshop")) == 7, 120, "the pods exist")
        after = {name_of(each): each for each in self.kube.get(self.resources, "-nshop")}
        reassigned = {
            ("Service", "shop", "web"),
            ("Job", "shop", "job"),
            ("Secret", "shop", "token"),
        }
        self.assertLessEqual(reassigned, after.keys())
        for name, old in before.items():
            if name in reassigned or "ownerReferences" in old["metadata"]:
                continue
            for part in ("spec", "data", "binaryData", "rules"):
                self.assertEqual(old.get(part), after[name].get(part), name)

    def test_an_exported_definition_equals_the_original(self) -> None:
        version = {
            "name": "v1",
            "served": True,
            "storage": True,
            "schema": {"openAPIV3Schema": {"type": "object"}},
            "subresources": {"status": {}},
            "additionalPrinterColumns": [{"name": "A", "type": "string", "jsonPath": ".a"}],
        }
        webhook = {
            "clientConfig": {"service": {"namespace": "default", "name": "none"}},
            "conversionReviewVersions": ["v1"],
        }
        spec = {
            "group": "example.com",
            "scope": "Cluster",
            "names": {"plural": "gadgets", "kind": "Gadget"},
            "versions": [version],
            "conversion": {"strategy": "Webhook", "webhook": webhook},
        }
        name = "gadgets.example.com"
        self.kube.create(
            shop.make("apiextensions.k8s.io/v1", "CustomResourceDefinition", name, spec=spec)
        )
        [before] = self.kube.get(f"crd/{name}")
        self.kube.kubectl("delete", f"crd/{name}")
        self.wait_for_archive()
        self.kube.kubectl(
            "apply", "-f-", text=self.keys("export", f"crd/{name}", "--before-deletion")
        )
        self.assertEqual(before["spec"], self.kube.get(f"crd/{name}")[0]["spec"])

    def test_a_reassigned_resource_is_refused_until_the_remedy_is_followed(self) -> None:
        volume = {
            "capacity": {"storage": "1Mi"},
            "accessModes": ["ReadWriteOnce"],
            "csi": {"driver": "csi.example.com", "volumeHandle": "disk"},
        }
        for kind, spec in (
            ("Service", {"type": "NodePort", "ports": [{"port": 80, "nodePort": 30030}]}),
            ("Node", {"podCIDR": "10.244.7.0/24"}),
            ("PersistentVolume", volume),
        ):
            fields = {"spec": spec, "metadata": {"namespace": "default"}}
            self.kube.create(shop.make("v1", kind, "first", **fields))
            self.kube.kubectl("delete", f"{kind}/first")
            self.kube.create(shop.make("v1", kind, "second", **fields))
            plan = json.loads(self.keys("restore", f"{kind}/first", "--before-deletion", "-w=json"))
            self.assertEqual([], plan["keys"])
            for command in re.findall(r"`kubectl ([^`]*)`", plan["lost"][0]["remedy"]):
                self.kube.kubectl(*shlex.split(command))
            self.restore(f"{kind}/first")
            self.assertTrue(self.kube.get(f"{kind}/first"))

    def test_a_claim_is_bound_again_after_the_printed_export_of_its_shared_volume(self) -> None:
        storage = {"storage": "1Mi"}
        common = {"accessModes": ["ReadWriteMany"], "storageClassName": "shared"}
        csi = {"driver": "csi.example.com", "volumeHandle": "share"}
        volume = common | {"capacity": storage, "csi": csi}
        claim = common | {"resources": {"requests": storage}, "volumeName": "one"}
        metadata = {"namespace": "default"}
        self.kube.create(
            *(shop.make("v1", "PersistentVolume", name, spec=volume) for name in ("one", "two")),
            shop.make("v1", "PersistentVolumeClaim", "one", spec=claim, metadata=metadata),
        )
        self.addCleanup(self.kube.kubectl, "delete", "pvc/one", "pv/one", "pv/two")
        self.wait_for_phase("pvc/one", "Bound")
        self.kube.kubectl("delete", "pvc/one", "pv/one")
        self.wait_for_archive()
        self.restore("pvc/one", *self.opening)
        self.wait_for_phase("pvc/one", "Lost")

        plan = json.loads(self.keys("restore", "pv/one", "--before-deletion", "-w=json"))
        remedy = plan["lost"][0]["remedy"]
        [command] = re.findall(r"`etcd-warden (keys export [^`]*)`", remedy)
        [manifest] = json.loads(self.command.output(*shlex.split(command), "-w=json"))["items"]
        self.assertIn("claimRef", remedy)
        del manifest["spec"]["claimRef"]
        self.kube.create(manifest)
        self.wait_for_phase("pvc/one", "Bound")

    def test_related_objects_come_back_with_their_definition(self) -> None:
        widgets = {each["metadata"]["uid"] for each in self.kube.get("widgets", "-nshop")}
        for selection in (["crd/widgets.example.com"], ["widgets", "-nshop"]):
            self.kube.kubectl("delete", "crd/widgets.example.com")
            self.restore(*selection, "--with-related", *self.opening)
            found = wait_until(lambda: self.kube.get("widgets", "-nshop"), 60, "widgets are served")
            self.assertEqual(widgets, {each["metadata"]["uid"] for each in found})

    def test_an_object_that_waits_for_its_finalizer_is_rescued(self) -> None:
        metadata = {"namespace": "default", "finalizers": ["example.com/hold"]}
        self.kube.create(shop.make("v1", "ConfigMap", "held", metadata=metadata))
        self.kube.kubectl("delete", "configmap/held", "--wait=false")
        self.restore("cm/held", *self.opening)
        self.assertNotIn("deletionTimestamp", self.kube.get("configmap/held")[0]["metadata"])

    def test_the_history_names_the_field_and_its_manager(self) -> None:
        patch = '--patch={"data": {"number": "0"}}'
        self.kube.kubectl("patch", "configmap/c1", "-nshop", patch, "--field-manager=tester")
        self.wait_for_archive()
        [row] = json.loads(
            self.keys("history", "cm/c1", "-nshop", "--limit=1", "-w=json", *self.opening)
        )
        self.assertEqual((["data.number"], "tester"), (row["fields"], row["manager"]))


class Encrypted(Clear):
    encrypted = (
        {"resources": ["secrets", "persistentvolumeclaims"], "providers": [{"aescbc": KEY}]},
        {"resources": ["configmaps", "serviceaccounts", "namespaces", "widgets.example.com"],
         "providers": [{"aesgcm": KEY}]},
    )  # fmt: skip


if __name__ == "__main__":
    unittest.main()
