#!/usr/bin/env -S python3 -B
"""The chart for the etcd of an application (`etcd`), and its values for copies (`backups`)."""

import json
import re
import shlex
import shutil
import tempfile
import threading
import unittest
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

from config_test import config_text
from support import (
    CHART,
    KUBERNETES,
    NAMESPACE,
    ROOT,
    VERSIONS,
    Object,
    conform,
    load,
    load_all,
    one,
    pod_specs,
    rendered,
    rendered_text,
    run,
    template,
    tool,
    values,
)

PASSWORD, TLS = values("application-password"), values("application-tls")
IMAGE = "etcd.image=registry.example.com/etcd:v3.6.4"
RESTRICTED_VOLUMES = {"configMap", "emptyDir", "persistentVolumeClaim", "projected", "secret"}


def setUpModule() -> None:
    tool("helm")


def cluster_of(objects: list[Object]) -> Object:
    cluster: Object
    (cluster,) = load(config_text(objects) or "")["clusters"]
    return cluster


def urls(scheme: str, name: str, service: str, count: int) -> list[str]:
    domain = f"{service}.{NAMESPACE}.svc.cluster.local"
    return [f"{scheme}://{name}-{index}.{domain}:2379" for index in range(count)]


class Pod(unittest.TestCase):
    def test_a_latest_tag_does_not_need_the_registry_at_each_start(self) -> None:
        (spec,) = pod_specs(rendered(TLS, "etcd.image=etcd:latest"))
        self.assertEqual({"IfNotPresent"}, {each["imagePullPolicy"] for each in spec["containers"]})

    def test_it_meets_the_restricted_standard(self) -> None:
        for file, settings in ((PASSWORD, ()), (TLS, (IMAGE,))):
            (spec,) = pod_specs(rendered(file, *settings))
            for key in ("hostNetwork", "hostPID", "hostIPC"):
                self.assertFalse(spec.get(key), key)
            for volume in spec["volumes"]:
                self.assertLessEqual(volume.keys() - {"name"}, RESTRICTED_VOLUMES)
            self.assertNotIn("sysctls", spec["securityContext"])
            for container in spec["initContainers"] + spec["containers"]:
                self.assertFalse(
                    [port for port in container.get("ports", []) if "hostPort" in port]
                )
                self.assertEqual(
                    {
                        "runAsUser": 65532,
                        "runAsNonRoot": True,
                        "allowPrivilegeEscalation": False,
                        "readOnlyRootFilesystem": True,
                        "capabilities": {"drop": ["ALL"]},
                        "seccompProfile": {"type": "RuntimeDefault"},
                    },
                    container["securityContext"],
                )

    def test_no_default_for_kubeadm_is_left(self) -> None:
        for word in ("control-plane", "hostPath", "system-cluster-critical", "/etc/kubernetes"):
            self.assertNotIn(word, rendered_text(PASSWORD))
        (spec,) = pod_specs(rendered(PASSWORD))
        self.assertEqual("ClusterFirst", spec["dnsPolicy"])

    def test_the_placement_of_the_user_stays(self) -> None:
        settings = ("nodeSelector.pool=a", "tolerations[0].key=b", "priorityClassName=high")
        (spec,) = pod_specs(rendered(PASSWORD, *settings))
        self.assertEqual({"pool": "a"}, spec["nodeSelector"])
        self.assertEqual([{"key": "b"}], spec["tolerations"])
        self.assertEqual("high", spec["priorityClassName"])

    def test_it_has_no_access_to_the_api_server(self) -> None:
        objects = rendered(PASSWORD)
        self.assertFalse([each for each in objects if "Role" in each["kind"]])
        self.assertNotIn("serviceAccountToken", rendered_text(PASSWORD))
        (spec,) = pod_specs(objects)
        self.assertFalse(spec["automountServiceAccountToken"])

    def test_recover_can_find_it(self) -> None:
        pod = one(rendered(TLS, IMAGE), "Deployment")["spec"]["template"]
        self.assertEqual("etcd-warden", pod["metadata"]["labels"]["app.kubernetes.io/name"])
        container = pod["spec"]["containers"][0]
        self.assertEqual("etcd-warden", container["name"])
        self.assertIn("--config.file=/etc/etcd-warden/etcd-warden.yaml", container["args"])

    def test_it_gets_only_the_named_keys_of_the_secrets(self) -> None:
        (spec,) = pod_specs(rendered(TLS, "etcd.tls.clientSecret.keyKey=key.pem"))
        (sources,) = [
            each["projected"]["sources"] for each in spec["volumes"] if "projected" in each
        ]
        self.assertEqual(
            {
                "kamaji-etcd-certs": ["ca.crt"],
                "kamaji-etcd-root-client-certs": ["tls.crt", "key.pem"],
            },
            {
                each["secret"]["name"]: [item["key"] for item in each["secret"]["items"]]
                for each in sources
            },
        )

    def test_an_image_of_etcd_becomes_a_process_that_drills_can_see(self) -> None:
        for file in (TLS, KUBERNETES / "values.yaml", values("static-pod")):
            with self.subTest(file.stem):
                (spec,) = pod_specs(rendered(file, IMAGE))
                self.assertTrue(spec["shareProcessNamespace"])
                warden, etcd = spec["containers"]
                self.assertEqual(warden["securityContext"], etcd["securityContext"])
                self.assertNotIn("volumeMounts", etcd)
                self.assertEqual(0, conform(rendered_text(file, (IMAGE,))).returncode)
        self.assertNotIn("shareProcessNamespace", rendered_text(TLS))

    def test_the_network_policy_has_the_ports_of_etcd_and_of_the_store(self) -> None:
        for settings, wanted in (
            ((), {53, 2379, 443, 9000}),
            (("etcd.port=4001", "backups.endpoint=http://store"), {53, 2379, 4001, 443, 80}),
            (("backups.storage.proxy_url=http://proxy:3128",), {53, 2379, 443, 9000, 3128}),
            (("networkPolicy.cloudIdentity=true",), {53, 2379, 443, 9000, 80, 988}),
        ):
            egress = one(rendered(PASSWORD, *settings), "NetworkPolicy")["spec"]["egress"]
            self.assertEqual(wanted, {port["port"] for rule in egress for port in rule["ports"]})

    def test_metrics_and_alerts_come_with_the_prometheus_operator(self) -> None:
        wanted = {"ServiceMonitor", "PrometheusRule"}
        known = [f"--api-versions=monitoring.coreos.com/v1/{kind}" for kind in wanted]
        for file, flags, made in (
            (PASSWORD, known, wanted),
            (PASSWORD, [*known, "--set=prometheusRule.enabled=false"], {"ServiceMonitor"}),
            (PASSWORD, [], set()),
            (values("default"), known, set()),
        ):
            done = run(tool("helm"), "template", CHART, f"--kube-version={VERSIONS[-1]}",
                       f"--values={file}", *flags)  # fmt: skip
            self.assertEqual(0, done.returncode, done.stderr)
            self.assertEqual(made, wanted & {each["kind"] for each in load_all(done.stdout)})


class Configuration(unittest.TestCase):
    def test_each_member_has_an_endpoint(self) -> None:
        cluster = cluster_of(rendered(PASSWORD))
        self.assertEqual(
            urls("http", "apisix-etcd", "apisix-etcd-headless", 3), cluster["endpoints"]
        )
        self.assertNotIn("discover", cluster)
        cluster = cluster_of(rendered(TLS, "etcd.statefulSet=db", "etcd.members=5"))
        self.assertEqual(urls("https", "db", "kamaji-etcd", 5), cluster["endpoints"])
        self.assertEqual(5, cluster["expected_members"])

    def test_keys_of_the_user_replace_those_of_the_chart(self) -> None:
        backup = cluster_of(rendered(PASSWORD, "etcd.config.backup.objective=2h"))["backup"]
        self.assertEqual("2h", backup["objective"])
        self.assertLessEqual({"archive", "drill", "schedules", "destinations"}, backup.keys())

    def test_kubeadm_gets_the_archive_drills_and_a_destination(self) -> None:
        settings = ("backups.destination=s3://bucket/prod", "backups.keySecret.name=key")
        for file in (values("default"), KUBERNETES / "values.yaml"):
            backup = cluster_of(rendered(file, *settings))["backup"]
            self.assertLessEqual({"archive", "drill", "manifest_key_file"}, backup.keys())
            self.assertEqual("s3://bucket/prod", backup["destinations"][0]["remote"])

    def test_a_store_that_only_takes_objects_has_no_retention(self) -> None:
        backup = cluster_of(rendered(TLS, "backups.putOnly=true", "backups.drillsDecrypt=false"))[
            "backup"
        ]
        self.assertTrue(backup["destinations"][0]["put_only"])
        self.assertNotIn("retention", backup["destinations"][0])
        self.assertNotIn("age_identity_file", backup["drill"])

    def test_an_upgrade_can_reuse_values_without_the_new_sections(self) -> None:
        chart = Path(self.enterContext(tempfile.TemporaryDirectory())) / "chart"
        shutil.copytree(CHART, chart)
        earlier = load((chart / "values.yaml").read_text())
        del earlier["etcd"], earlier["backups"]
        (chart / "values.yaml").write_text(json.dumps(earlier))
        done = template(values("pod-network"), chart=chart)
        self.assertEqual(rendered_text(values("pod-network")), done.stdout, done.stderr)

    def test_what_cannot_work_is_refused(self) -> None:
        for message, name, settings in (
            ("etcd.service", "default", ["etcd.auth.passwordSecret.name=a"]),
            ("etcd.config", "plain-etcd", ["etcd.service=a"]),
            ("not static-pod", "static-pod", ["etcd.service=a"]),
            ("tls.source", "claimed", ["etcd.service=a"]),
            ("etcd.tls.caSecret.name", "application-password", ["etcd.tls.serverName=a"]),
            ("storage.type hostPath", "application-tls", ["replicas=2"]),
            ("backups.keySecret.name", "default", ["backups.destination=s3://a/b"]),
            ("backups.putOnly", "application-tls", ["backups.destination="]),
            ("found 0", "application-tls", ["storage.type=none"]),
            ("envFrom", "static-pod", ["backups.keySecret.name=a"]),
            ("mode=static-pod", "sidecar", [IMAGE]),
            ("at '/backups/destination'", "application-tls", ["backups.destination=bucket/path"]),
        ):
            with self.subTest(message):
                self.assertIn(message, template(values(name), settings).stderr)

    def test_the_command_of_the_manual_renders(self) -> None:
        page = (ROOT / "docs" / "platforms/statefulset.md").read_text().replace("\\\n", " ")
        (line,) = re.findall(r"^ *helm install (.*)$", page, re.MULTILINE)
        words = shlex.split(line.replace(" deploy/", f" {ROOT}/deploy/"))
        done = run(tool("helm"), "template", *words, f"--kube-version={VERSIONS[-1]}")
        self.assertEqual(0, done.returncode, done.stderr)
        for secret in re.findall(r"create secret generic (\S+)", page):
            self.assertIn(secret, done.stdout)


class Sidecar(unittest.TestCase):
    def setUp(self) -> None:
        self.objects = rendered(PASSWORD, "mode=sidecar")
        maps = [each["data"] for each in self.objects if each["kind"] == "ConfigMap"]
        self.files = {name: load(text) for data in maps for name, text in data.items()}
        self.snippet = self.files["values"]

    def test_a_failure_does_not_make_the_pod_unready(self) -> None:
        (container,) = self.snippet["sidecars"]
        self.assertIn("--supervise", container["args"])
        self.assertEqual([], [key for key in container if key.endswith("Probe")])
        references = [each["secretRef"] for each in container["envFrom"]]
        for volume in self.snippet["extraVolumes"]:
            for source in volume.get("projected", {}).get("sources", [volume]):
                references += [source[key] for key in ("secret", "configMap") if key in source]
        self.assertEqual({True}, {each.get("optional") for each in references})

    def test_the_sidecars_share_a_lock_and_a_service(self) -> None:
        self.assertEqual({"ConfigMap", "Service"}, {each["kind"] for each in self.objects})
        self.assertIn("lock", self.files["etcd-warden.yaml"]["clusters"][0]["backup"])
        service = one(self.objects, "Service")["spec"]
        self.assertEqual(self.snippet["podLabels"], service["selector"])
        self.assertTrue(service["publishNotReadyAddresses"])

    def test_suggested_commands_run_in_a_sidecar(self) -> None:
        (container,) = self.snippet["sidecars"]
        service = one(self.objects, "Service")["metadata"]
        command = (
            f"kubectl -n {service['namespace']} exec service/{service['name']} "
            f"-c {container['name']} -- etcd-warden"
        )
        self.assertIn({"name": "ETCD_WARDEN_POD_COMMAND", "value": command}, container["env"])

    def test_the_patch_adds_the_pull_secrets(self) -> None:
        objects = rendered(PASSWORD, "mode=sidecar", "image.pullSecrets={registry}")
        (patch,) = [each["data"]["patch"] for each in objects if "patch" in each.get("data", {})]
        spec = load(patch)["spec"]["template"]["spec"]
        self.assertEqual([{"name": "registry"}], spec["imagePullSecrets"])

    def test_all_forms_of_the_snippet_agree(self) -> None:
        self.assertEqual({"etcd": self.snippet}, self.files["subchart"])
        spec = {"containers": self.snippet["sidecars"], "volumes": self.snippet["extraVolumes"]}
        self.assertEqual(spec, self.files["patch"]["spec"]["template"]["spec"])


class ApiServer(BaseHTTPRequestHandler):
    """Answers what helm asks for `lookup`, from a mapping of paths."""

    pages: dict[str, Any]

    def do_GET(self) -> None:
        page = self.pages.get(self.path.partition("?")[0])
        body = json.dumps(page or {"kind": "Status", "reason": "NotFound", "code": 404}).encode()
        self.send_response(200 if page else 404)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: Any) -> None:
        pass


def stateful_set(name: str, replicas: int, app: str) -> Object:
    return {
        "metadata": {"name": name},
        "spec": {
            "serviceName": f"{name}-peers",
            "replicas": replicas,
            "template": {"metadata": {"labels": {"app": app, "part": name}}},
        },
    }


class Lookup(unittest.TestCase):
    """With a cluster, the chart reads the StatefulSet. The Service `client` selects app=etcd."""

    def install(self, sets: list[Object], *settings: str) -> tuple[list[str], str]:
        def resources(version: str, kind: str) -> Object:
            resource = {"name": f"{kind.lower()}s", "kind": kind, "namespaced": True}
            return {"kind": "APIResourceList", "groupVersion": version, "resources": [resource]}

        pages = {
            "/api/v1": resources("v1", "Service"),
            "/apis/apps/v1": resources("apps/v1", "StatefulSet"),
            f"/api/v1/namespaces/{NAMESPACE}/services/client": {
                "apiVersion": "v1",
                "kind": "Service",
                "spec": {"selector": {"app": "etcd"}},
            },
            f"/apis/apps/v1/namespaces/{NAMESPACE}/statefulsets": {
                "apiVersion": "apps/v1",
                "kind": "StatefulSetList",
                "items": sets,
            },
        }
        handler = type("Handler", (ApiServer,), {"pages": pages})
        with ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
            threading.Thread(target=server.serve_forever, daemon=True).start()
            done = run(
                tool("helm"), "template", "warden", CHART, f"--namespace={NAMESPACE}",
                f"--kube-version={VERSIONS[-1]}", f"--values={PASSWORD}", "--dry-run=server",
                f"--kube-apiserver=http://127.0.0.1:{server.server_port}",
                *(f"--set={setting}" for setting in settings),
            )  # fmt: skip
            server.shutdown()
        if done.returncode != 0:
            return [], done.stderr
        return cluster_of(load_all(done.stdout))["endpoints"], ""

    def test_either_service_leads_to_the_members(self) -> None:
        sets = [stateful_set("cache", 2, "redis"), stateful_set("db", 5, "etcd")]
        for service in ("client", "db-peers"):
            found = self.install(sets, f"etcd.service={service}")
            self.assertEqual((urls("http", "db", "db-peers", 5), ""), found)

    def test_without_a_stateful_set_the_names_follow_from_the_service(self) -> None:
        found = self.install([], "etcd.service=db-headless")
        self.assertEqual((urls("http", "db", "db-headless", 3), ""), found)

    def test_the_user_chooses_among_several(self) -> None:
        sets = [stateful_set("a", 1, "etcd"), stateful_set("b", 1, "etcd")]
        error = self.install(sets, "etcd.service=client")[1]
        self.assertRegex(error, r"\ba\b.*\bb\b.*etcd\.statefulSet")
        found = self.install(sets, "etcd.service=client", "etcd.statefulSet=b")
        self.assertEqual((urls("http", "b", "b-peers", 1), ""), found)

    def test_a_stopped_stateful_set_does_not_tell_its_size(self) -> None:
        sets = [stateful_set("db", 0, "etcd")]
        self.assertIn("etcd.members", self.install(sets, "etcd.service=client")[1])
        found = self.install(sets, "etcd.service=client", "etcd.members=3")
        self.assertEqual((urls("http", "db", "db-peers", 3), ""), found)


if __name__ == "__main__":
    unittest.main()
