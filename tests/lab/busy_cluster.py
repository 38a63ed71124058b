"""Stand-ins for what keeps a real cluster busy: operators, a build system, GitOps, and storage."""

import threading
import time
from collections.abc import Callable
from contextlib import suppress
from itertools import count
from typing import Any

from lab.control_plane import ControlPlane
from lab.waiting import LabError

Object = dict[str, Any]
CORE, APPS, GROUP = "/api/v1", "/apis/apps/v1", "/apis/example.com/v1"
DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
STORAGE = {"accessModes": ["ReadWriteOnce"]}
REPORT_LIFETIME = 4
BUILD_LIFETIME = 20


def make(kind: str, name: str, version: str = "v1", **fields: Any) -> Object:
    metadata = {"name": name} | fields.pop("metadata", {})
    return {"apiVersion": version, "kind": kind, "metadata": metadata, **fields}


def owned_by(owner: Object, kind: str, version: str) -> Object:
    own = {field: owner["metadata"][field] for field in ("name", "uid")}
    return {"ownerReferences": [{"apiVersion": version, "kind": kind, **own}]}


def make_definition(kind: str) -> Object:
    plural = f"{kind.lower()}s"
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    spec = {
        "group": "example.com",
        "scope": "Namespaced",
        "names": {"kind": kind, "plural": plural},
        "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}],
    }
    name = f"{plural}.example.com"
    return make("CustomResourceDefinition", name, "apiextensions.k8s.io/v1", spec=spec)


def make_deployment(name: str, replicas: int) -> Object:
    labels = {"app": name}
    pod = {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "a", "image": "a"}]}}
    spec = {"replicas": replicas, "selector": {"matchLabels": labels}, "template": pod}
    return make("Deployment", name, "apps/v1", spec=spec)


def make_claim(name: str, policy: str) -> Object:
    """The storage class has the name of the reclaim policy of its volumes."""
    spec = STORAGE | {"storageClassName": policy, "resources": {"requests": {"storage": "1Gi"}}}
    return make("PersistentVolumeClaim", name, spec=spec)


class BusyCluster:
    def __init__(self, kube: ControlPlane) -> None:
        self.kube = kube
        # GitOps creates these objects whenever they are missing, each at its path.
        self.wanted: list[tuple[str, Object]] = []
        self.churned: set[str] = set()  # the uids of all that the stand-ins have deleted
        self.builds = 0
        self.failure: Exception | None = None
        self._numbers = count()
        self._stopped = threading.Event()

    def start(self) -> None:
        for kind in ("Report", "Link"):
            self.kube.call("POST", DEFINITIONS, make_definition(kind))
        self.kube.kubectl("wait", "--for=condition=Established", "crd", "--all")
        self.kube.call("POST", f"{CORE}/namespaces", make("Namespace", "ops"))
        self.kube.call("POST", f"{APPS}/namespaces/ops/deployments", make_deployment("web", 4))
        self.kube.call("POST", f"{APPS}/namespaces/ops/deployments", make_deployment("peak", 2))
        for step, pause in (
            (self._write_report, 0.7),
            (self._replace_pod, 3),
            (self._scale, 300),
            (self._build, BUILD_LIFETIME),
            (self._provision, 2),
            (self._reconcile, 2),
        ):
            threading.Thread(target=self._repeat, args=(step, pause), daemon=True).start()

    def stop(self) -> None:
        self._stopped.set()

    def items(self, path: str) -> list[Object]:
        return self.kube.call("GET", path)["items"]

    def _repeat(self, step: Callable[[], None], pause: float) -> None:
        while not self._stopped.wait(pause):
            try:
                with suppress(LabError):  # the stand-ins race with Kubernetes, as controllers do
                    step()
            except Exception as error:  # the test reports it
                self.failure = error

    def _delete(self, path: str, item: Object) -> None:
        self.kube.call("DELETE", f"{path}/{item['metadata']['name']}")
        self.churned.add(item["metadata"]["uid"])

    def _write_report(self) -> None:
        """As Kyverno does: objects without an owner that live for seconds."""
        path = f"{GROUP}/namespaces/ops/reports"
        name = f"report-{next(self._numbers)}"
        self.kube.call("POST", path, make("Report", name, "example.com/v1", due=time.time()))
        for each in self.items(path):
            if each["due"] < time.time() - REPORT_LIFETIME:
                self._delete(path, each)

    def _replace_pod(self) -> None:
        """As with Cilium, each pod has a custom resource."""
        pods, links = f"{CORE}/namespaces/ops/pods", f"{GROUP}/namespaces/ops/links"
        known = {each["metadata"]["name"] for each in self.items(links)}
        found = self.items(f"{pods}?labelSelector=app%3Dweb")
        for pod in found:
            if (name := pod["metadata"]["name"]) not in known:
                owners = owned_by(pod, "Pod", "v1")
                self.kube.call("POST", links, make("Link", name, "example.com/v1", metadata=owners))
        if found:
            self._delete(pods, min(found, key=lambda each: each["metadata"]["creationTimestamp"]))

    def _scale(self) -> None:
        for replicas in (120, 2):
            self.kube.kubectl("scale", "-nops", "deployment/peak", f"--replicas={replicas}")
            self._stopped.wait(90)

    def _build(self) -> None:
        """A build system deletes the namespace of its last run, and makes a new one."""
        for each in self.items(f"{CORE}/namespaces?labelSelector=build"):
            self._delete(f"{CORE}/namespaces", each)
        self.builds += 1
        name = f"build-{next(self._numbers)}"
        labels = {"labels": {"build": "yes"}}
        self.kube.call("POST", f"{CORE}/namespaces", make("Namespace", name, metadata=labels))
        for number in range(30):
            path = f"{CORE}/namespaces/{name}/configmaps"
            self.kube.call("POST", path, make("ConfigMap", f"step-{number}"))

    def _provision(self) -> None:
        path = f"{CORE}/persistentvolumes"
        volumes = self.items(path)
        for volume in volumes:
            is_released = volume["status"].get("phase") in ("Released", "Failed")
            if is_released and volume["spec"]["persistentVolumeReclaimPolicy"] == "Delete":
                self.kube.call("DELETE", f"{path}/{volume['metadata']['name']}")
        served = {each["spec"]["claimRef"]["uid"] for each in volumes}
        for claim in self.items(f"{CORE}/persistentvolumeclaims"):
            own = {field: claim["metadata"][field] for field in ("namespace", "name", "uid")}
            if own["uid"] in served or "volumeName" in claim["spec"]:
                continue
            policy = claim["spec"]["storageClassName"]
            spec = STORAGE | {
                "capacity": {"storage": "1Gi"},
                "storageClassName": policy,
                "persistentVolumeReclaimPolicy": policy.capitalize(),
                "claimRef": own,
                "csi": {"driver": "example.com", "volumeHandle": own["uid"]},
            }
            self.kube.call("POST", path, make("PersistentVolume", f"pvc-{own['uid']}", spec=spec))

    def _reconcile(self) -> None:
        for path, item in list(self.wanted):
            with suppress(LabError):
                self.kube.call("POST", path, item)
