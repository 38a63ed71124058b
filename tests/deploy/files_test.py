#!/usr/bin/env -S python3 -B
"""The chart's files, as far as no helm is needed: copies are current, values and schema agree."""

import json
import re
import unittest
from collections.abc import Iterator
from typing import Any

from support import CHART, ROOT, load, run

# Mappings whose keys are the user's, or another program's.
FREE = {
    "config", "nodeSelector", "affinity", "podLabels", "podAnnotations", "annotations", "labels",
    "requests", "limits", "basicAuth", "tlsConfig", "alertLabels",
}  # fmt: skip


def keys(value: Any, path: str = "") -> Iterator[str]:
    for name, child in value.items():
        yield f"{path}{name}"
        if isinstance(child, dict) and name not in FREE:
            yield from keys(child, f"{path}{name}.")


def schema_keys(schema: Any, definitions: Any, path: str = "") -> Iterator[str]:
    if "$ref" in schema:
        schema = definitions[schema["$ref"].rpartition("/")[2]]
    for name, child in schema.get("properties", {}).items():
        yield f"{path}{name}"
        if name not in FREE:
            yield from schema_keys(child, definitions, f"{path}{name}.")


class Files(unittest.TestCase):
    def setUp(self) -> None:
        self.text = (CHART / "values.yaml").read_text()
        self.schema = json.loads((CHART / "values.schema.json").read_text())

    def test_copies_are_current(self) -> None:
        done = run(ROOT / "deploy" / "helm" / "generate", "--check")
        self.assertEqual((0, ""), (done.returncode, done.stderr))

    def test_the_version_is_that_of_the_program(self) -> None:
        chart = load((CHART / "Chart.yaml").read_text())
        project = (ROOT / "CMakeLists.txt").read_text()
        self.assertIn(f"project(etcd-warden VERSION {chart['appVersion']} ", project)

    def test_the_schema_knows_exactly_the_values(self) -> None:
        known = set(schema_keys(self.schema, self.schema["definitions"]))
        # `global` is Helm's own; the rest may be given and has no default.
        optional = {"global", "enabled", "resources.claims"}
        optional |= {
            f"{kind}Probe.initialDelaySeconds" for kind in ("liveness", "readiness", "startup")
        }
        self.assertEqual(set(keys(load(self.text))), known - optional)

    def test_the_schema_is_closed(self) -> None:
        """Whatever names its properties takes no others; a cluster is for the binary to judge."""

        def open_ones(schema: Any) -> Iterator[Any]:
            if isinstance(schema, dict):
                closed = schema.get("additionalProperties") is False
                if "properties" in schema and "type" in schema and not closed:
                    yield sorted(schema["properties"])
                for child in schema.values():
                    yield from open_ones(child)

        self.assertEqual([["backup", "endpoints", "name"], ["directory"]],
                         list(open_ones(self.schema)))  # fmt: skip

    def test_every_value_is_used(self) -> None:
        templates = "".join(file.read_text() for file in (CHART / "templates").iterdir())
        for key in keys(load(self.text)):
            last = key.rpartition(".")[2]
            # These are handed over whole, with all that is in them.
            if key.startswith(("resources.", "livenessProbe.", "readinessProbe.", "startupProbe.")):
                continue
            pattern = rf"\.{last}\b|\"{last}\"|\b{last}Probe\b"
            self.assertRegex(templates, pattern, key)

    def test_a_template_has_one_object_and_its_name(self) -> None:
        for file in (CHART / "templates").glob("*.yaml"):
            with self.subTest(file.name):
                kinds = re.findall(r"^kind: (\w+)$", file.read_text(), re.MULTILINE)
                self.assertEqual(1, len(kinds))


if __name__ == "__main__":
    unittest.main()
