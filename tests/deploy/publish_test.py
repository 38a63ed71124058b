#!/usr/bin/env -S python3 -B
"""Stamps and publishes a copy of the source, with mocks for gh, helm and skopeo."""

import os
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
[VERSION] = re.findall(
    r"project\(etcd-warden VERSION ([\d.]+)", (ROOT / "CMakeLists.txt").read_text()
)
[PLACEHOLDER] = re.findall(
    r"publicRunbooks: 'https://(.+)/blob/", (ROOT / "alerts/config.libsonnet").read_text()
)
TAG = f"v{VERSION}"
REPOSITORY = "Example-Org/Warden"
HOMEPAGE = f"https://github.com/{REPOSITORY}"
REGISTRY = "registry.invalid"
IMAGE = f"{REGISTRY}/example-org/warden"
CHART = "deploy/helm/etcd-warden"
NAME = f"etcd-warden-{VERSION}"
TOKEN = "secret-token"
STEPS = ["gh api", "skopeo login", "skopeo copy", "helm push", "gh release"]
MOCK = """#!/bin/sh
echo "${0##*/} $*" >>"$HOME/calls"
[ "$1" != api ] || echo "$PUBLISHED"
[ "${0##*/} $1" != "$FAILING" ]
"""


class PublishTest(unittest.TestCase):
    def setUp(self) -> None:
        self.tree = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in ("alerts", "dashboards", "deploy", "docs"):
            shutil.copytree(ROOT / name, self.tree / name)
        for name in ("CMakeLists.txt", "README.md", "CHANGELOG.md"):
            shutil.copy(ROOT / name, self.tree)
        (self.tree / "bin").mkdir()
        for name in ("gh", "helm", "skopeo"):
            (self.tree / "bin" / name).write_text(MOCK)
            (self.tree / "bin" / name).chmod(0o755)
        # A broken guard must not start a real build.
        (self.tree / "deploy/release/root").unlink()

    def shell(self, script: str, error: str = "") -> dict[str, str]:
        """Expects success, or failure with `error`. Returns the mocks' command lines by step."""
        (self.tree / "calls").write_text("")
        done = subprocess.run(
            ["sh", "-ec", script],
            cwd=self.tree,
            env={
                "PATH": f"{self.tree / 'bin'}:{os.environ['PATH']}",
                "HOME": str(self.tree),
                "GH_TOKEN": TOKEN,
                "WARDEN_REGISTRY": REGISTRY,
            },
            capture_output=True,
            text=True,
            check=False,
        )
        self.assertEqual(done.returncode, 1 if error else 0, done.stderr)
        self.assertIn(error, done.stderr)
        calls = (self.tree / "calls").read_text()
        self.assertNotIn(TOKEN, done.stdout + done.stderr + calls)
        return {" ".join(line.split()[:2]): line for line in calls.splitlines()}

    def stamp(self, error: str = "") -> None:
        self.shell(f"deploy/release/stamp {REPOSITORY} {TAG} .", error)

    def make_artefacts(self) -> None:
        self.stamp()
        self.shell(f"""
            mkdir out && cd out
            ../deploy/release/chart {NAME}.tgz
            touch {NAME}.oci.tar {NAME}.linux-amd64.tar.gz {NAME}.linux-arm64.tar.gz
            sha256sum * >sha256sums.txt
        """)

    def publish(self, prefix: str = "", error: str = "") -> dict[str, str]:
        return self.shell(f"{prefix} deploy/release/publish {REPOSITORY} {TAG} out", error)

    def test_stamp_fills_in_every_address(self) -> None:
        self.stamp()
        files = [path for path in self.tree.rglob("*") if path.is_file()]
        self.assertEqual([path for path in files if PLACEHOLDER.encode() in path.read_bytes()], [])
        runbooks = f"{HOMEPAGE}/blob/{TAG}/alerts/runbooks/"
        for name, text in {
            "alerts/etcd-warden.rules.yml": runbooks,
            "dashboards/perses/etcd-warden-fleet.json": runbooks,
            f"{CHART}/files/prometheusrule.yaml": runbooks,
            f"{CHART}/values.yaml": f"\n  repository: {IMAGE}\n",
            f"{CHART}/Chart.yaml": f"\nhome: {HOMEPAGE}\n",
            "deploy/debian/control": f"\nHomepage: {HOMEPAGE}\n",
            "deploy/release/etcd-warden.spec": f"\nURL: {HOMEPAGE}\n",
        }.items():
            self.assertIn(text, (self.tree / name).read_text(), name)

    def test_stamp_refuses_an_unexpected_chart(self) -> None:
        self.shell(f"sed -i /repository:/d {CHART}/values.yaml")
        self.stamp("values.yaml: ")
        self.shell(f"sed -i 's/^appVersion: .*/appVersion: 0.0.1/' {CHART}/Chart.yaml")
        self.stamp("0.0.1")

    def test_build_refuses_a_wrong_tag_or_repository(self) -> None:
        commit = "git -c user.name=test -c user.email=test@example.com commit --allow-empty -m x"
        self.shell(f"git init; {commit}; git tag {TAG}; {commit}")
        for flags, error in {
            f"--repository {REPOSITORY}": "--tag",
            f"--repository {HOMEPAGE} --tag {TAG}": "OWNER/NAME",
            f"--repository {REPOSITORY} --tag {TAG}-rc.1": "CMakeLists.txt",
            f"--repository {REPOSITORY} --tag {TAG}": "HEAD",
            "--commit no-such-commit": "git log",
            "--skip-updates mips": "amd64 or arm64",
            f"--repository {REPOSITORY} --tag {TAG} --skip-updates amd64": "security updates",
        }.items():
            self.shell(f"deploy/release/build {flags}", error)

    def test_build_skips_updates_only_of_a_named_debian_that_exists(self) -> None:
        if os.geteuid() != 0:
            self.skipTest("only root can build the artefacts")
        # The mocks end the build when it looks for updates, or else when it begins to compile.
        for name, script in {
            "release/root": "echo looking for updates >&2; exit 1",
            "release/inside": "echo compiling in the existing Debian; exit 1",
            "container/rclone": "echo .",
        }.items():
            (self.tree / "deploy" / name).write_text(f"#!/bin/sh\n{script}\n")
            (self.tree / "deploy" / name).chmod(0o755)
        commit = "git -c user.name=test -c user.email=test@example.com commit -m x"
        self.shell(f"git init; git add CMakeLists.txt; {commit}")
        frozen = "deploy/release/build --skip-updates $(dpkg --print-architecture)"
        self.shell(frozen, "looking for updates")
        self.shell("mkdir build/release/root-$(dpkg --print-architecture)")
        self.shell("deploy/release/build", "looking for updates")
        self.shell(frozen, "compiling in the existing Debian")

    def test_publishes_the_image_the_chart_and_every_file(self) -> None:
        self.make_artefacts()
        calls = self.publish(f"PUBLISHED={TAG}1")
        self.assertEqual(list(calls), STEPS)
        self.assertRegex(calls["skopeo copy"], f" --all .* docker://{IMAGE}:{VERSION}$")
        self.assertEqual(calls["helm push"], f"helm push {NAME}.tgz oci://{IMAGE}/charts")
        for word in (REPOSITORY, TAG, *os.listdir(self.tree / "out")):
            self.assertIn(word, calls["gh release"].split())

    def test_stops_at_the_first_failure(self) -> None:
        self.make_artefacts()
        for count, step in enumerate(STEPS, 1):
            self.assertEqual(list(self.publish(f"FAILING='{step}'", "cannot")), STEPS[:count])

    def test_never_overwrites_a_published_release(self) -> None:
        self.make_artefacts()
        self.assertEqual(list(self.publish(f"PUBLISHED={TAG}", TAG)), ["gh api"])

    def test_bad_input_publishes_nothing(self) -> None:
        self.make_artefacts()
        for prefix, error in {
            "GH_TOKEN=": "GH_TOKEN",
            "WARDEN_REGISTRY=other.invalid": "other.invalid/",
            f"echo damage >out/{NAME}.oci.tar;": "did NOT match",
            "rm out/*arm64*;": "arm64.tar.gz",
        }.items():
            self.assertEqual(self.publish(prefix, error), {})


if __name__ == "__main__":
    unittest.main()
