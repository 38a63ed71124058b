"""Makes the plugins by which the server of Perses checks boards, from Go modules that have schemas.

usage: plugins.py PERSES PROMETHEUS OUTPUT, the directories of the two modules and of the plugins
"""

import json
import shutil
import sys
from pathlib import Path

# A plugin as it is released, among the data of a test.
CHART = "internal/api/plugin/migrate/testdata/non-reg/cue-marshal/plugins/TimeSeriesChart"
LIBRARIES = "cue.mod/pkg/github.com/perses"
# No Go module has the schemas of these panels, so the server is told to allow any fields in them.
WITHOUT_SCHEMA = ("StatChart", "StatusHistoryChart", "Table")


def describe(plugin: Path, module: str) -> None:
    """Writes the two files that the server wants beside a plugin's schemas."""
    build = {"buildName": plugin.name, "buildVersion": "0.0.0"}
    manifest = {"id": plugin.name, "name": plugin.name, "metaData": {"buildInfo": build}}
    (plugin / "mf-manifest.json").write_text(json.dumps(manifest))
    (plugin / "cue.mod").mkdir(exist_ok=True)
    (plugin / "cue.mod" / "module.cue").write_text(
        f'module: "{module}"\nlanguage: version: "v0.14.0"\n'
    )


def prometheus(source: Path, perses: Path, plugin: Path) -> None:
    """A released plugin has the library of its schemas in it. The module only names it, by a former
    name, and the library itself uses the present one."""
    shutil.copytree(source / "schemas", plugin / "schemas")
    shutil.copy(source / "package.json", plugin)
    for name in ("shared", "perses"):
        shutil.copytree(perses / CHART / LIBRARIES / "shared", plugin / LIBRARIES / name)
    describe(plugin, "github.com/perses/plugins/prometheus@v0")


def without_schema(plugin: Path) -> None:
    kind = plugin.name
    (plugin / "schemas").mkdir(parents=True)
    schema = f'package model\n\nkind: "{kind}"\nspec: {{...}}\n'
    (plugin / "schemas" / "panel.cue").write_text(schema)
    panel = {"kind": "Panel", "spec": {"name": kind}}
    package = {"perses": {"schemasPath": "schemas", "plugins": [panel]}}
    (plugin / "package.json").write_text(json.dumps(package))
    describe(plugin, f"etcd-warden.invalid/{kind.lower()}@v0")


def main(perses: Path, source: Path, output: Path) -> None:
    shutil.copytree(perses / CHART, output / "TimeSeriesChart")
    prometheus(source, perses, output / "Prometheus")
    for kind in WITHOUT_SCHEMA:
        without_schema(output / kind)


if __name__ == "__main__":
    main(*map(Path, sys.argv[1:]))
