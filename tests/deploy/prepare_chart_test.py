#!/usr/bin/env -S python3 -B
"""A new installation: the files from `prepare-chart`, and what the chart renders with them."""

import json
import re
import shutil
import subprocess
import tempfile
import threading
import unittest
from http.server import ThreadingHTTPServer
from pathlib import Path

from application_test import ApiServer
from config_test import config_text
from support import (
    BINARY,
    CHART,
    KUBERNETES,
    NAMESPACE,
    VERSIONS,
    Object,
    conform,
    load,
    load_all,
    of_kind,
    one,
    pod_specs,
    rendered,
    run,
    template,
    tool,
)

SECRET = "bucket-password"
IMAGE = "registry.example.com:5000/etcd-warden:1.10"


def setUpModule() -> None:
    tool("helm")


def prepare(directory: Path, *flags: str) -> subprocess.CompletedProcess[str]:
    variables = ("AWS_ACCESS_KEY_ID=lab", f"AWS_SECRET_ACCESS_KEY={SECRET}")
    variables += ("AWS_ENDPOINT_URL=http://127.0.0.1:1", f"HTTP_PROXY=http://a:{SECRET}@127.0.0.1")
    return run("env", *variables, BINARY, "prepare-chart", directory, f"--image={IMAGE}", *flags)


def backup_of(objects: list[Object]) -> Object:
    return load(config_text(objects))["clusters"][0]["backup"]


def read_files(directory: Path) -> dict[str, str]:
    return {each.name: each.read_text() for each in directory.iterdir() if each.is_file()}


def install(values: Path, etcd_image: str, *flags: str) -> subprocess.CompletedProcess[str]:
    """Renders the chart for a kubeadm cluster that has no CRDs."""
    resources = [
        {"name": "namespaces", "kind": "Namespace", "namespaced": False},
        {"name": "pods", "kind": "Pod", "namespaced": True},
    ]
    pod = {
        "metadata": {"labels": {"component": "etcd"}},
        "spec": {"containers": [{"name": "etcd", "image": etcd_image}]},
    }
    pages = {
        "/api/v1": {"kind": "APIResourceList", "groupVersion": "v1", "resources": resources},
        "/api/v1/namespaces/kube-system": {"apiVersion": "v1", "kind": "Namespace"},
        "/api/v1/namespaces/kube-system/pods": {
            "apiVersion": "v1",
            "kind": "PodList",
            "items": [{"metadata": {"name": "other"}}, pod],
        },
    }
    handler = type("Handler", (ApiServer,), {"pages": pages})
    with ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        done = run(
            *(tool("helm"), "template", "warden", CHART, f"--values={values}", *flags),
            *(f"--kube-version={VERSIONS[-1]}", "--api-versions=v1/Namespace", "--dry-run=server"),
            f"--kube-apiserver=http://127.0.0.1:{server.server_port}",
        )
        server.shutdown()
    return done


class NewInstallation(unittest.TestCase):
    def setUp(self) -> None:
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.files = self.directory / "prod"
        self.values = self.files / "values.yaml"
        done = prepare(self.files, "--destination=s3://bucket/prod", "--control-plane-files")
        self.assertEqual(0, done.returncode, done.stderr)
        objects = load_all((self.files / "secrets.yaml").read_text())
        self.secrets = {
            each["metadata"]["name"]: each["stringData"] for each in of_kind(objects, "Secret")
        }

    def test_the_manifests_are_valid_stable_and_use_every_secret(self) -> None:
        text = template(self.values).stdout
        self.assertEqual(text, template(self.values).stdout)
        done = conform(text + "\n---\n" + (self.files / "secrets.yaml").read_text())
        self.assertEqual(0, done.returncode, done.stdout)
        for name in self.secrets:
            self.assertTrue(name in text, name)
        [spec] = pod_specs(load_all(text))
        own = [each for each in spec["containers"] if each["name"] != "etcd-for-drills"]
        self.assertEqual({IMAGE}, {each["image"] for each in own})

    def test_the_values_match_the_files_in_the_repository(self) -> None:
        generated = load(self.values.read_text())
        shipped = load((KUBERNETES / "values.yaml").read_text())
        stack = load((KUBERNETES / "kube-prometheus-stack.yaml").read_text())
        stack["monitoring"] |= shipped["monitoring"]
        own = ("defaultsVersion", "image", "etcd", "backups", "rclone", "controlPlaneFiles")
        merged = self.directory / "merged.yaml"
        merged.write_text(json.dumps(shipped | stack | {key: generated[key] for key in own}))
        self.assertEqual(rendered(merged), rendered(self.values))

    def test_git_picks_up_no_secret(self) -> None:
        run("git", "init", self.directory)
        run("git", "-C", self.directory, "add", ".")
        added = run("git", "-C", self.directory, "ls-files").stdout.split()
        self.assertEqual(["prod/.gitignore", "prod/values.yaml"], added)
        self.assertNotRegex(self.values.read_text(), f"{SECRET}|AGE-SECRET-KEY")
        self.assertEqual({0o600}, {each.stat().st_mode & 0o777 for each in self.files.iterdir()})

    def test_only_the_key_file_decrypts_the_control_plane_files(self) -> None:
        backup = backup_of(rendered(self.values))
        in_cluster = run("age-keygen", "-y", text=self.secrets["etcd-warden-key"]["recovery.key"])
        kept = run("age-keygen", "-y", self.files / "recovery.key")
        [recipient] = backup["destinations"][0]["age_recipients"]
        self.assertEqual([recipient], in_cluster.stdout.split())
        self.assertEqual([recipient, *backup["files"]["age_recipients"]], kept.stdout.split())
        for unsafe in ("null", f"{{{recipient}}}"):
            done = template(self.values, [f"controlPlaneFiles.ageRecipients={unsafe}"])
            self.assertIn("controlPlaneFiles.ageRecipients", done.stderr)

    def test_the_daemon_can_neither_change_the_tools_nor_read_the_cluster_ca(self) -> None:
        [spec] = pod_specs(rendered(self.values))
        paths = {each["name"]: each.get("hostPath", {}).get("path") for each in spec["volumes"]}
        mounts = spec["containers"][0]["volumeMounts"]
        self.assertEqual(
            {None, "/etc/kubernetes/pki/etcd", "/var/lib/etcd-warden", "/run/etcd-warden-files"},
            {paths[each["name"]] for each in mounts},
        )
        writable = {each["name"] for each in mounts if not each.get("readOnly")}
        [installer] = spec["initContainers"]
        forbidden = writable | {"secret-web", "secret-webhook", "warden-key", "warden-pki"}
        self.assertFalse(forbidden & {each["name"] for each in installer["volumeMounts"]})
        for overlap in ("nodeTools.hostPath=/var/lib/etcd-warden/bin", "storage.hostPath=/opt/"):
            self.assertIn("nodeTools.hostPath", template(self.values, [overlap]).stderr)

    def test_an_upgrade_needs_an_explicit_value_to_keep_fewer_backups(self) -> None:
        def choices(*settings: str) -> tuple[bool, str | None]:
            backup = backup_of(rendered(self.values, *settings))
            return "disk" in backup, backup["destinations"][0]["retention"].get("scope")

        self.assertEqual((True, "cluster"), choices())
        self.assertEqual((True, None), choices("backups.retentionScope=host"))
        self.assertEqual((False, None), choices("defaultsVersion=null"))
        self.assertEqual(
            (False, "cluster"), choices("defaultsVersion=1", "backups.retentionScope=cluster")
        )

    def test_bad_input_and_previews_write_nothing(self) -> None:
        bucket = "--destination=s3://bucket/prod"
        other = self.directory / "other"
        for code, *flags in (
            (0, bucket, "--dry-run"),
            (2, "--destination=/mnt/backups"),
            (2, f"--destination=s3://lab:{SECRET}@bucket"),
            (2, bucket, "--cluster=../x"),
            (2, bucket, "--nodes=0"),
            (2, bucket, "--etcd-image="),
            (2, bucket, "--files-path=/etc/haproxy"),
            (2, bucket, "--control-plane-files", "--files-path=haproxy"),
            (2, bucket, f"--storage=proxy_url=http://a:{SECRET}@127.0.0.1:1"),
        ):
            done = prepare(other, *flags)
            self.assertEqual((code, False), (done.returncode, other.exists()), flags)
            self.assertNotIn(SECRET, done.stdout + done.stderr)

    def test_another_run_keeps_the_keys_the_passwords_and_any_edits(self) -> None:
        flags = ("--destination=s3://bucket/prod", "--control-plane-files")
        first = read_files(self.files)
        self.assertEqual(0, prepare(self.files, *flags).returncode)
        self.assertEqual(sorted(first), sorted(each.name for each in self.files.iterdir()))
        self.assertEqual(first, read_files(self.files))

        prepare(self.files, *flags, "--nodes=1", "--files-path=/etc/haproxy")
        self.assertEqual(first, read_files(self.files) | read_files(self.files / "previous-1"))
        self.assertEqual(["values.yaml"], list(read_files(self.files / "previous-1")))
        self.assertEqual(["/etc/haproxy"], backup_of(rendered(self.values))["files"]["paths"])

        # The key file says where to recover from, so it must follow the destination.
        prepare(self.files, "--destination=s3://other/prod", "--control-plane-files")
        now = read_files(self.files)
        self.assertNotIn("s3://bucket", "".join(now.values()))
        for name, text in first.items():
            kept = r"AGE-SECRET-KEY-\w+|age1\w+|[0-9a-f]{64}|\$2y\S+"
            self.assertEqual(re.findall(kept, text), re.findall(kept, now[name]), name)
        run("git", "init", self.directory)
        run("git", "-C", self.directory, "add", ".")
        added = run("git", "-C", self.directory, "ls-files").stdout
        self.assertNotRegex(added, "recovery.key|secrets.yaml")

    def test_another_run_refuses_to_lose_a_key_or_the_credentials(self) -> None:
        bucket = "--destination=s3://bucket/prod"
        first = read_files(self.files)
        self.assertEqual(2, run(BINARY, "prepare-chart", self.files, bucket).returncode)
        prepare(self.directory / "other", bucket)
        foreign = (self.directory / "other/recovery.key").read_text()
        key = self.files / "recovery.key"
        for text in (foreign, first["recovery.key"] + foreign, ""):
            key.write_text(text)
            self.assertEqual(2, prepare(self.files, bucket).returncode)
            self.assertEqual(first | {key.name: text}, read_files(self.files))
        key.unlink()
        self.assertEqual(2, prepare(self.files, bucket).returncode)
        self.assertFalse(key.exists())

    def test_without_the_crds_the_error_has_a_flag_that_works(self) -> None:
        image = "mirror.example.com/etcd:3.5.21-0"
        [switches] = re.findall(r"--set (\S+)\. ", install(self.values, image).stderr)
        done = install(self.values, image, f"--set={switches}")
        self.assertEqual(0, done.returncode, done.stderr)
        objects = load_all(done.stdout)
        self.assertEqual({"v1", "apps/v1", "policy/v1"}, {each["apiVersion"] for each in objects})
        # Drills get the cluster's own etcd.
        [spec] = pod_specs(objects)
        self.assertTrue(spec["shareProcessNamespace"])
        self.assertEqual({IMAGE, image}, {each["image"] for each in spec["containers"]})

    def test_one_node_without_the_operator_in_an_umbrella_chart(self) -> None:
        other = self.directory / "other"
        prepare(other, "--destination=s3://bucket/a", "--nodes=1", "--prometheus-release=none")
        objects = rendered(other / "values.yaml", "enabled=true")
        self.assertEqual({"v1", "apps/v1"}, {each["apiVersion"] for each in objects})
        self.assertFalse({"lock", "files"} & backup_of(objects).keys())

    def test_the_notes_warn_unless_a_prometheus_selects_the_release(self) -> None:
        chart = shutil.copytree(CHART, self.directory / "chart")
        (chart / "templates/notes.yaml").write_text(
            'kind: Notes\ntext: {{ include "etcd-warden.monitoringNotes" . | toJson }}\n'
        )
        # `helm template` has no cluster, so the copy reads the servers from a file.
        file = chart / "templates/_selectors.tpl"
        text = re.sub(r"if \$root.Capabilities[^}]*", "if true ", file.read_text())
        file.write_text(re.sub(r'lookup "monitoring[^)]*', '$root.Files.Get "x" | fromJson', text))

        def release(operator: str, *values: str) -> Object:
            return {
                "matchExpressions": [{"key": "release", "operator": operator, "values": values}]
            }

        for warns, selector, namespaces in (
            (False, {}, {}),
            (False, {"matchLabels": {"release": "kube-prometheus-stack"}}, {}),
            (False, release("NotIn", "a"), {}),
            (False, release("Exists"), {"matchLabels": {"kubernetes.io/metadata.name": NAMESPACE}}),
            (True, {"matchLabels": {"release": "a"}}, {}),
            (True, release("In", "a"), {}),
            (True, release("DoesNotExist"), {}),
            (True, None, {}),
            (True, {}, None),
        ):
            spec = {
                "serviceMonitorSelector": selector,
                "serviceMonitorNamespaceSelector": namespaces,
            }
            spec = {key: value for key, value in spec.items() if value is not None}
            server = {"metadata": {"name": "stack", "namespace": "monitoring"}, "spec": spec}
            (chart / "x").write_text(json.dumps({"items": [server]}))
            done = template(self.values, ["dashboards.enabled=false"], chart=chart)
            notes = one(load_all(done.stdout), "Notes")["text"]
            self.assertEqual(warns, "will scrape" in notes, spec)


if __name__ == "__main__":
    unittest.main()
