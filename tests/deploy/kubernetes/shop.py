"""The objects of a namespace for objects_test.py, with many zeros and empty values."""

from typing import Any

PASSWORD = "PRIVATE-PASSWORD"
VOLUMES = 3
TEXTS = {
    "on": "010",
    "n": "1e3",
    "lines": "a\n  b\n\nc",
    "ends": "a\n\n",
    "empty": "",
    "date": "2026-12-24",
    "mark": "a: b #c",
    "tab": "\ta\n",
    "other": "ü\u2028\x7f",
}


def make(version: str, kind: str, name: str, **fields: Any) -> dict[str, Any]:
    metadata = {"name": name, "namespace": "shop"} | fields.pop("metadata", {})
    return {"apiVersion": version, "kind": kind, "metadata": metadata, **fields}


def pods(name: str, **spec: Any) -> dict[str, Any]:
    container = {
        "name": "main",
        "image": "none",
        "securityContext": {"runAsUser": 0, "privileged": False},
        "resources": {"limits": {"memory": "1Gi"}},
        "readinessProbe": {"tcpSocket": {"port": 80}},
        "envFrom": [{"configMapRef": {"name": "texts"}}],
    }
    spec |= {
        "containers": [container],
        "automountServiceAccountToken": False,
        "volumes": [{"name": "scratch", "emptyDir": {}}],
    }
    return {"metadata": {"labels": {"app": name}}, "spec": spec}


def workload(kind: str, name: str, **spec: Any) -> dict[str, Any]:
    spec |= {"selector": {"matchLabels": {"app": name}}, "template": pods(name)}
    return make("apps/v1", kind, name, spec=spec)


def of_cluster() -> list[dict[str, Any]]:
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    storage = {"capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"]}
    return [
        make("v1", "Namespace", "shop"),
        make("v1", "Node", "node-1", spec={"unschedulable": True}),
        make(
            "storage.k8s.io/v1",
            "StorageClass",
            "slow",
            provisioner="a/b",
            allowVolumeExpansion=False,
        ),
        make("storage.k8s.io/v1", "CSIDriver", "csi.example.com", spec={"attachRequired": False}),
        make("node.k8s.io/v1", "RuntimeClass", "runtime", handler="runc"),
        make("networking.k8s.io/v1", "IngressClass", "edge", spec={"controller": "a.b/c"}),
        make(
            "admissionregistration.k8s.io/v1",
            "ValidatingAdmissionPolicy",
            "policy",
            spec={
                "validations": [{"expression": "true"}],
                "matchConstraints": {
                    "resourceRules": [
                        {
                            "apiGroups": ["none"],
                            "apiVersions": ["*"],
                            "operations": ["*"],
                            "resources": ["*"],
                        }
                    ]
                },
            },
        ),
        make(
            "apiextensions.k8s.io/v1",
            "CustomResourceDefinition",
            "widgets.example.com",
            spec={
                "group": "example.com",
                "scope": "Namespaced",
                "names": {"plural": "widgets", "kind": "Widget"},
                "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}],
            },
        ),
        *(
            make(
                "v1",
                "PersistentVolume",
                f"volume-{number}",
                spec=storage | {"hostPath": {"path": "/none"}},
            )
            for number in range(2 * VOLUMES)
        ),  # a new claim would find a free volume
    ]


def of_namespace() -> list[dict[str, Any]]:
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    job = {"backoffLimit": 0, "template": pods("job", restartPolicy="Never")}
    target = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "idle"}
    backend = {"service": {"name": "web", "port": {"number": 80}}}
    rbac = "rbac.authorization.k8s.io"
    token = {"annotations": {"kubernetes.io/service-account.name": "app"}}
    return [
        workload(
            "StatefulSet",
            "db",
            replicas=VOLUMES,
            podManagementPolicy="Parallel",
            volumeClaimTemplates=[{"metadata": {"name": "data"}, "spec": claim}],
        ),
        workload(
            "Deployment", "web", replicas=3, strategy={"rollingUpdate": {"maxUnavailable": 0}}
        ),
        workload("Deployment", "idle", replicas=0),
        workload("DaemonSet", "agent")
        | {
            "spec": {
                "selector": {"matchLabels": {"app": "agent"}},
                "template": pods("agent", nodeSelector={"none": "none"}),
            }
        },
        make("v1", "ReplicationController", "old", spec={"replicas": 0, "template": pods("old")}),
        make("batch/v1", "Job", "job", spec=job),
        make(
            "batch/v1",
            "CronJob",
            "cron",
            spec={"schedule": "0 0 1 1 *", "suspend": True, "jobTemplate": {"spec": job}},
        ),
        make(
            "autoscaling/v2",
            "HorizontalPodAutoscaler",
            "idle",
            spec={"maxReplicas": 1, "scaleTargetRef": target},
        ),
        make(
            "v1",
            "Service",
            "web",
            spec={
                "type": "NodePort",
                "selector": {"app": "web"},
                "ports": [{"port": 80, "targetPort": "http"}],
            },
        ),
        make("networking.k8s.io/v1", "Ingress", "web", spec={"defaultBackend": backend}),
        make(
            "networking.k8s.io/v1",
            "NetworkPolicy",
            "all",
            spec={"podSelector": {}, "ingress": [{}]},
        ),
        make("policy/v1", "PodDisruptionBudget", "web", spec={"maxUnavailable": 0, "selector": {}}),
        make(
            "v1", "LimitRange", "limits", spec={"limits": [{"type": "Pod", "min": {"memory": "0"}}]}
        ),
        make("v1", "ResourceQuota", "quota", spec={"hard": {"services.loadbalancers": "0"}}),
        make("v1", "ServiceAccount", "app", automountServiceAccountToken=False),
        make("v1", "Secret", "token", type="kubernetes.io/service-account-token", metadata=token),
        make(
            f"{rbac}/v1",
            "Role",
            "read",
            rules=[{"apiGroups": [""], "resources": ["pods"], "verbs": ["get"]}],
        ),
        make(
            f"{rbac}/v1",
            "RoleBinding",
            "read",
            roleRef={"apiGroup": rbac, "kind": "Role", "name": "read"},
        ),
        make("v1", "ConfigMap", "texts", data=TEXTS, binaryData={"bytes": "AP8="}, immutable=False),
        *(
            make("v1", "ConfigMap", f"c{number}", data={"number": str(number)})
            for number in range(300)
        ),
        *(
            make("v1", "Secret", f"s{number}", stringData={"password": PASSWORD})
            for number in range(100)
        ),
        *(
            make("example.com/v1", "Widget", f"w{number}", spec={"size": 0.5})
            for number in range(70)
        ),
    ]
