#!/usr/bin/env -S python3 -B
"""The plain manifests and the walk-through: rendered from the chart, valid, and commands that their
programs understand."""

import re
import shlex
import subprocess
import tempfile
import unittest
from pathlib import Path

from support import (
    BINARY,
    IMAGE_FLAG,
    KUBERNETES,
    ROOT,
    VERSIONS,
    Object,
    conform,
    load,
    load_all,
    one,
    run,
    template,
    tool,
)

MANIFESTS = ("etcd-warden.yaml", "monitoring.yaml", "static-pod.yaml", "etcd0+strategic.yaml")
PAGE = ROOT / "docs" / "platforms/kubernetes.md"

# As kubeadm writes it, shortened.
KUBEADM_ETCD = """\
apiVersion: v1
kind: Pod
metadata:
  annotations:
    kubeadm.kubernetes.io/etcd.advertise-client-urls: https://10.0.0.11:2379
  labels:
    component: etcd
    tier: control-plane
  name: etcd
  namespace: kube-system
spec:
  containers:
  - command:
    - etcd
    - --data-dir=/var/lib/etcd
    image: registry.k8s.io/etcd:3.6.4-0
    name: etcd
    volumeMounts:
    - mountPath: /var/lib/etcd
      name: etcd-data
    - mountPath: /etc/kubernetes/pki/etcd
      name: etcd-certs
  hostNetwork: true
  priorityClassName: system-node-critical
  volumes:
  - hostPath:
      path: /etc/kubernetes/pki/etcd
      type: DirectoryOrCreate
    name: etcd-certs
  - hostPath:
      path: /var/lib/etcd
      type: DirectoryOrCreate
    name: etcd-data
"""


def setUpModule() -> None:
    tool("helm")


def objects(name: str) -> list[Object]:
    return load_all((KUBERNETES / name).read_text())


class Manifests(unittest.TestCase):
    def test_they_are_current(self) -> None:
        done = run(KUBERNETES / "generate", "--check", "--helm", tool("helm"))
        self.assertEqual((0, ""), (done.returncode, done.stderr))

    def test_they_are_valid(self) -> None:
        for name in MANIFESTS:
            for version in VERSIONS:
                with self.subTest(name, version=version):
                    done = conform((KUBERNETES / name).read_text(), version)
                    self.assertEqual(0, done.returncode, done.stdout)

    def test_they_say_nothing_of_helm(self) -> None:
        for name in MANIFESTS:
            self.assertNotIn("helm", (KUBERNETES / name).read_text().lower())

    def test_they_are_what_helm_would_install(self) -> None:
        done = template(KUBERNETES / "values.yaml")
        # The manifests have their own release name and namespace, which hints quote.
        text = done.stdout.replace(
            "-n warden-system exec deployment/warden-", "-n etcd-warden exec deployment/"
        )
        rendered = one(load_all(text), "Deployment")["spec"]["template"]["spec"]
        plain = one(objects("etcd-warden.yaml"), "Deployment")["spec"]["template"]["spec"]
        self.assertEqual(rendered["containers"], plain["containers"])

    def test_a_pod_of_a_node_is_the_deployment_s_container(self) -> None:
        deployed = one(objects("etcd-warden.yaml"), "Deployment")["spec"]["template"]["spec"]
        (wanted,) = deployed["containers"]
        del wanted["env"]  # makes hints refer to chart values
        secrets = [each for each in wanted["volumeMounts"] if each["name"].startswith("secret-")]
        self.assertEqual(
            ["secret-web", "secret-webhook"], [each["name"] for each in secrets]
        )
        for secret in secrets:
            wanted["volumeMounts"].remove(secret)
        # The users, of whom a node has a file.
        wanted["args"] = [
            each.replace("/run/secrets/etcd-warden/web/", "/etc/etcd-warden/")
            for each in wanted["args"]
        ]
        for name in ("static-pod.yaml", "etcd0+strategic.yaml"):
            (pod,) = objects(name)
            self.assertEqual([wanted], pod["spec"]["containers"])


class Patch(unittest.TestCase):
    def merged(self) -> Object:
        directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (directory / "etcd.yaml").write_text(KUBEADM_ETCD)
        done = run(
            tool("kubectl"), "patch", "--local", "-f", directory / "etcd.yaml", "-o", "yaml",
            "--type", "strategic", "--patch-file", KUBERNETES / "etcd0+strategic.yaml",
        )  # fmt: skip
        self.assertEqual(0, done.returncode, done.stderr)
        made: Object = load(done.stdout)
        return made

    def test_it_adds_the_container_and_leaves_etcd_as_it_was(self) -> None:
        before, after = load(KUBEADM_ETCD), self.merged()
        (patch,) = objects("etcd0+strategic.yaml")
        containers = {each["name"]: each for each in after["spec"]["containers"]}
        self.assertEqual({"etcd", "etcd-warden"}, containers.keys())
        self.assertEqual(before["spec"]["containers"][0], containers["etcd"])
        added = {each["name"]: each for each in patch["spec"]["volumes"]}
        kept = {each["name"]: each for each in before["spec"]["volumes"]}
        self.assertFalse(added.keys() & kept.keys())
        volumes = {each["name"]: each for each in after["spec"]["volumes"]}
        self.assertEqual(added | kept, volumes)
        self.assertLessEqual(
            before["metadata"]["labels"].items(), after["metadata"]["labels"].items()
        )

    def test_only_the_containers_and_volumes_differ(self) -> None:
        before, after = load(KUBEADM_ETCD)["spec"], self.merged()["spec"]
        for spec in (before, after):
            del spec["containers"], spec["volumes"]
        self.assertEqual(before, after)


def commands() -> list[list[str]]:
    """Of the page, one list of words each; substitutions of the shell are made a word."""
    page = PAGE.read_text()
    found = []
    for block in re.findall(r"^ *```sh\n(.*?)^ *```", page, re.MULTILINE | re.DOTALL):
        text = re.sub(r"\$\([^)]*\)", "substituted", block.replace("\\\n", " "))
        found += [shlex.split(line.partition(" >")[0]) for line in text.splitlines() if line]
    # prepare_chart_test.py runs the commands that use generated files.
    return [words for words in found if not any(each.startswith("~/") for each in words)]


class WalkThrough(unittest.TestCase):
    def test_every_command_is_of_a_known_kind(self) -> None:
        programs = {words[0] for words in commands()}
        self.assertEqual(
            {"amtool", "etcd-warden", "helm", "install", "kubeadm", "kubectl", "mv",
             "cp", "printf", "/opt/etcd-warden/etcd-warden", "/opt/etcd-warden/recover"},
            programs,
        )  # fmt: skip

    def test_helm_renders_what_it_would_install(self) -> None:
        found = [words for words in commands() if words[0] == "helm"]
        self.assertEqual(5, len(found))
        for words in found:
            flags = [word for word in words[2:] if word != "--reuse-values"]
            command = [tool("helm"), "template", *flags, IMAGE_FLAG, f"--kube-version={VERSIONS[-1]}"]
            command = [f"{ROOT}/{each}" if each.startswith("deploy/") else each for each in command]
            with self.subTest(" ".join(words)):
                done = run(*command)
                self.assertEqual(0, done.returncode, done.stderr)
                self.assertEqual(0, conform(done.stdout).returncode)

    def test_static_pod_is_what_the_page_s_command_renders(self) -> None:
        (words,) = [words for words in commands() if "mode=static-pod" in words]
        command = [f"{ROOT}/{each}" if each.startswith("deploy/") else each for each in words]
        done = run(tool("helm"), *command[1:], f"--kube-version={VERSIONS[-1]}")
        self.assertEqual(objects("static-pod.yaml"), load_all(done.stdout))

    def test_kubectl_understands_what_creates(self) -> None:
        found = [words for words in commands() if words[0] == "kubectl" and "create" in words]
        self.assertEqual(6, len(found))
        directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in ("web.yaml", "scraper-password", "recovery.key"):
            (directory / name).write_text("{}\n")
        for words in found:
            words = [
                re.sub(r"=(web.yaml|scraper-password|recovery.key)$", rf"={directory}/\1", each)
                for each in words
            ]
            done = run(tool("kubectl"), *words[1:], "--dry-run=client", "-o", "yaml")
            self.assertEqual(0, done.returncode, done.stderr)
            self.assertEqual(0, conform(done.stdout).returncode, done.stdout)

    def test_the_secrets_have_the_names_and_keys_of_the_values(self) -> None:
        values = load((KUBERNETES / "values.yaml").read_text())
        secret = values["webhook"]["tokenSecret"]
        page = PAGE.read_text()
        self.assertIn(f"generic {secret['name']} --from-literal={secret['key']}=", page)
        users = values["web"]["configSecret"]
        self.assertIn(f"generic {users['name']} --from-file={users['key']}\n", page)
        for key, part in values["monitoring"]["basicAuth"].items():
            self.assertEqual(key, part["key"])
            self.assertRegex(page, f"generic {part['name']} .*--from-(literal|file)={key}=")

    def test_etcd_warden_has_every_flag(self) -> None:
        found = [words for words in commands() if words[0] == "etcd-warden"]
        for words in commands():
            if "exec" in words:
                found.append(words[words.index("--") + 1 :])
        self.assertLessEqual(4, len(found))
        for words in found:
            flags = [each for each in words if each.startswith("--")]
            subcommand = []
            for word in words[1:]:
                if word.startswith("-") or "/" in word or "." in word:
                    break
                subcommand.append(word)
            help_text = subprocess.run(
                [BINARY, *subcommand, "--help"], capture_output=True, text=True, check=True
            ).stdout
            for flag in flags:
                self.assertRegex(help_text, rf"{re.escape(flag)}\b", " ".join(words))

    def test_its_links_lead_somewhere(self) -> None:
        for target in re.findall(r"\]\(([^)#]+)(?:#[^)]*)?\)", PAGE.read_text()):
            self.assertTrue((PAGE.parent / target).exists(), target)

    def test_its_paths_are_those_of_the_manifests(self) -> None:
        manifests = "".join((KUBERNETES / name).read_text() for name in MANIFESTS)
        for path in (
            "/etc/kubernetes/pki/etcd/ca.crt",
            "/etc/kubernetes/pki/etcd/healthcheck-client.crt",
            "/etc/kubernetes/pki/etcd/healthcheck-client.key",
            "/var/lib/etcd-warden/prod",
            "https://127.0.0.1:2379",
        ):
            self.assertIn(path, PAGE.read_text())
            self.assertIn(path, manifests)


if __name__ == "__main__":
    unittest.main()
