"""What the tests of the chart share: the tools, the sets of values, and what helm makes of them."""

import functools
import os
import re
import subprocess
import sys
import tempfile
import unittest
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

import yaml

ROOT = Path(__file__).resolve().parents[2]
CHART = ROOT / "deploy" / "helm" / "etcd-warden"
KUBERNETES = ROOT / "deploy" / "kubernetes"
VALUES = sorted((Path(__file__).parent / "values").glob("*.yaml")) + [KUBERNETES / "values.yaml"]
TOOLS = ROOT / "build" / "deploy-tools"
BINARY = Path(os.environ.get("WARDEN_BINARY", ROOT / "build" / "dev" / "etcd-warden")).resolve()

# The first and the last version of Kubernetes that the chart is for.
VERSIONS = ("1.25.16", "1.37.2")
NAMESPACE = "warden-system"
IMAGE_FLAG = "--set=image.repository=registry.example.com/etcd-warden"

Object = dict[str, Any]


class Loader(yaml.CSafeLoader):
    """YAML as Kubernetes reads it: a key that comes twice is an error, a bare `=` is a text."""

    def construct_mapping(self, node: yaml.MappingNode, deep: bool = False) -> dict[Any, Any]:
        keys = [self.construct_object(key, deep=True) for key, _ in node.value]
        if len(keys) != len(set(keys)):
            raise ValueError(f"a key comes twice: {node.start_mark}")
        return super().construct_mapping(node, deep=deep)


yaml.add_constructor("tag:yaml.org,2002:value", lambda loader, node: str(node.value), Loader=Loader)


def load(text: str) -> Any:
    return yaml.load(text, Loader=Loader)


def load_all(text: str) -> list[Object]:
    return [document for document in yaml.load_all(text, Loader=Loader) if document]


def tool(name: str) -> str:
    """A program of tests/deploy/tools; skips what needs it where it was not made."""
    if not (TOOLS / name).exists():
        raise unittest.SkipTest("deploy tools are not here: tests/deploy/tools/build made none")
    return str(TOOLS / name)


def run(*command: str | Path, text: str = "") -> subprocess.CompletedProcess[str]:
    """Nothing of the user's own settings counts, and no cluster is known."""
    with tempfile.TemporaryDirectory() as home:
        environment = {"PATH": os.environ["PATH"], "HOME": home, "TZ": "UTC"}
        return subprocess.run(
            [*map(str, command)], input=text, capture_output=True, text=True, check=False,
            env=environment, cwd=home, timeout=120,
        )  # fmt: skip


def values_flags(values: Path) -> list[str]:
    """The kubeadm values leave the image to a released chart."""
    return [f"--values={values}", *([IMAGE_FLAG] if values.parent == KUBERNETES else [])]


def template(
    values: Path, settings: Sequence[str] = (), version: str = VERSIONS[-1], chart: Path = CHART
) -> subprocess.CompletedProcess[str]:
    return run(
        tool("helm"), "template", "warden", chart, f"--namespace={NAMESPACE}",
        f"--kube-version={version}", *values_flags(values),
        *(f"--set={setting}" for setting in settings),
    )  # fmt: skip


@functools.cache
def rendered_text(values: Path, settings: tuple[str, ...] = ()) -> str:
    done = template(values, settings)
    if done.returncode != 0:
        raise AssertionError(f"{values.name}: {done.stderr}")
    return done.stdout


def rendered(values: Path, *settings: str) -> list[Object]:
    """The objects; a fresh copy."""
    return load_all(rendered_text(values, settings))


def values(name: str) -> Path:
    return Path(__file__).parent / "values" / f"{name}.yaml"


def of_kind(objects: Sequence[Object], kind: str) -> list[Object]:
    return [each for each in objects if each["kind"] == kind]


def one(objects: Sequence[Object], kind: str) -> Object:
    found = of_kind(objects, kind)
    if len(found) != 1:
        raise AssertionError(f"{len(found)} objects of the kind {kind}")
    return found[0]


def without_kubectl(groups: list[Object]) -> list[Object]:
    """Undoes the chart's edit of the commands in the alerts' descriptions."""
    for rule in (rule for group in groups for rule in group["rules"] if "alert" in rule):
        text = rule["annotations"]["description"]
        rule["annotations"]["description"] = re.sub(r"`kubectl -n \S+ exec \S+ -- ", "`", text)
    return groups


def pod_specs(objects: Sequence[Object]) -> Iterator[Object]:
    for each in objects:
        if each["kind"] == "Pod":
            yield each["spec"]
        elif each["kind"] in ("Deployment", "StatefulSet"):
            yield each["spec"]["template"]["spec"]


def conform(text: str, version: str = VERSIONS[-1]) -> subprocess.CompletedProcess[str]:
    """kubeconform against the schemas of that version; what has no schema is an error."""
    names = "{{.ResourceKind}}{{.KindSuffix}}.json"
    return run(
        tool("kubeconform"), "-strict", "-summary", "-output=json",
        f"-schema-location={TOOLS}/schemas/v{version}/{names}",
        f"-schema-location={TOOLS}/schemas/operator/{names}", "-",
        text=text,
    )  # fmt: skip


if not BINARY.exists():
    sys.exit(f"{BINARY} is not built; name another binary in WARDEN_BINARY")
