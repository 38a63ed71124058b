"""What each panel of the Grafana and Perses dashboards shows, computed from a real Prometheus."""

import json
import math
import re
import time
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any

from harness.expressions import api, panels_of
from harness.support import ROOT

from lab.monitoring import Prometheus

NO_DATA = "No data"
RANGE_SECONDS, STEP_SECONDS = 60, 15
# The shortest window in which etcd always has a sample of the round trip between peers.
VARIABLES = {"__rate_interval": "1m", "cluster": "prod", "job": ".+", "instance": ".+"}
VARIABLE = re.compile(r"\$([a-z_]+)")
PERSES_COLORS = {"#56a64b": "green", "#ff780a": "orange", "#e02f44": "red", "#3274d9": "blue"}
PERSES_UNITS = {"seconds": "s", "percent-decimal": "percentunit"}

Json = dict[str, Any]


@dataclass
class Scale:
    """How a value is displayed."""

    unit: str = ""
    steps: list[tuple[float, str]] = field(default_factory=list)  # ascending
    mappings: dict[float, tuple[str, str]] = field(default_factory=dict)  # text and color

    def display(self, value: float) -> tuple[str, str]:
        colors = ["", *(color for start, color in self.steps if value >= start)]
        unit = self.unit if self.unit in PERSES_UNITS.values() else ""
        return self.mappings.get(value, (f"{value:g} {unit}".strip(), colors[-1]))


@dataclass
class Query:
    expression: str
    legend: str
    scale: Scale
    column: str = ""


@dataclass
class Panel:
    """The parts of a panel that Grafana and Perses have in common."""

    title: str
    kind: str  # Grafana's name
    queries: list[Query]
    line_colors: list[str]  # of thresholds, and of series with a fixed color
    has_name_as_text: bool = False


@dataclass
class View:
    """What a panel shows now. `texts` are a tile's values, a table's cells or a chart's legends."""

    texts: set[str] = field(default_factory=set)
    colors: set[str] = field(default_factory=set)


def view_dashboards(prometheus: Prometheus, product: str) -> dict[str, View]:
    """All panels of "grafana" or "perses", by names such as "cluster/Backup age"."""
    directory, read = {
        "grafana": (ROOT / "dashboards", _grafana_panels),
        "perses": (ROOT / "dashboards" / "perses", _perses_panels),
    }[product]
    views = {}
    for file in sorted(directory.glob("*.json")):
        for panel in read(json.loads(file.read_text())):
            name = f"{file.stem.removeprefix('etcd-warden-')}/{panel.title}"
            if name in views:
                name += " (2)"
            views[name] = _view(prometheus, panel)
    return views


def _view(prometheus: Prometheus, panel: Panel) -> View:
    view = View(colors=set(panel.line_colors))
    end = int(time.time())
    start = end if panel.kind in ("stat", "table") else end - RANGE_SECONDS
    for query in panel.queries:
        text = VARIABLE.sub(lambda name: VARIABLES.get(name[1], ".*"), query.expression)
        found = api(prometheus, "query_range", query=text, start=start, end=end, step=STEP_SECONDS)
        for series in found["result"]:
            at, value = series["values"][-1]
            if at < end or value == "NaN":
                continue
            view.texts.add(_text(panel, query, series["metric"], float(value)))
            if panel.kind != "timeseries":
                view.colors.add(query.scale.display(float(value))[1])
    view.texts = view.texts or {NO_DATA}
    return view


def _text(panel: Panel, query: Query, labels: dict[str, str], value: float) -> str:
    legend = re.sub(r"{{(\w+)}}", lambda name: labels.get(name[1], ""), query.legend)
    legend = " ".join(legend.split())
    shown = query.scale.display(value)[0]
    match panel.kind:
        case "table":
            return f"{query.column}: {shown}"
        case "state-timeline":
            return f"{legend}: {shown}"
        case "stat" if not panel.has_name_as_text:
            return shown
    return legend


def _grafana_scale(config: Json) -> Scale:
    steps = config.get("thresholds", {}).get("steps", [])
    return Scale(
        config.get("unit", ""),
        [(-math.inf if each["value"] is None else each["value"], each["color"]) for each in steps],
        {
            float(value): (result["text"], result["color"])
            for mapping in config.get("mappings", [])
            if mapping["type"] == "value"
            for value, result in mapping["options"].items()
        },
    )


def _grafana_panels(dashboard: Json) -> Iterator[Panel]:
    for panel in panels_of(dashboard["panels"]):
        if "targets" not in panel:  # rows and the alert list
            continue
        defaults = panel["fieldConfig"]["defaults"]
        overrides = {
            each["matcher"]["options"]: {one["id"]: one["value"] for one in each["properties"]}
            for each in panel["fieldConfig"]["overrides"]
        }
        columns = {}
        if panel["type"] == "table":
            columns = panel["transformations"][-1]["options"]["renameByName"]
        queries = []
        for target in panel["targets"]:
            column = columns.get(f"Value #{target['refId']}", "")
            scale = _grafana_scale(overrides.get(column, defaults))
            queries.append(Query(target["expr"], target["legendFormat"], scale, column))
        lines = []
        if panel["type"] == "timeseries":
            lines = [color for _, color in _grafana_scale(defaults).steps[1:]]
            if defaults["custom"]["drawStyle"] == "line":
                lines += [each["color"]["fixedColor"] for each in overrides.values()]
        has_name = panel["options"].get("textMode") == "name"
        yield Panel(panel["title"], panel["type"], queries, lines, has_name)


def _perses_color(code: str | None) -> str:
    return PERSES_COLORS.get(code or "", "")


def _perses_scale(spec: Json) -> Scale:
    """Of a panel, or of a table's column."""
    unit = spec.get("format", {}).get("unit", "")
    scale = Scale(PERSES_UNITS.get(unit, unit))
    if thresholds := spec.get("thresholds"):
        steps = [{"value": -math.inf, "color": thresholds["defaultColor"]}, *thresholds["steps"]]
        scale.steps = [(each["value"], _perses_color(each["color"])) for each in steps]
    for mapping in spec.get("mappings", []):
        value, result = mapping["spec"]["value"], mapping["spec"]["result"]
        scale.mappings[float(value)] = (result["value"], _perses_color(result["color"]))
    for cell in reversed(spec.get("cellSettings", [])):
        condition, color = cell["condition"]["spec"], _perses_color(cell.get("backgroundColor"))
        if "min" in condition:
            scale.steps.append((condition["min"], color))
        elif "text" in cell:
            scale.mappings[float(condition["value"])] = (cell["text"], color)
    return scale


def _perses_panels(dashboard: Json) -> Iterator[Panel]:
    kinds = {
        "StatChart": "stat",
        "StatusHistoryChart": "state-timeline",
        "Table": "table",
        "TimeSeriesChart": "timeseries",
    }
    for panel in (each["spec"] for each in dashboard["spec"]["panels"].values()):
        kind, spec = kinds[panel["plugin"]["kind"]], panel["plugin"]["spec"]
        columns = {each["name"]: each for each in spec.get("columnSettings", [])}
        name_label = spec.get("metricLabel")
        queries = []
        for number, each in enumerate(panel["queries"], start=1):
            query, column = each["spec"]["plugin"]["spec"], columns.get(f"value #{number}", {})
            legend = f"{{{{{name_label}}}}}" if name_label else query.get("seriesNameFormat", "")
            scale = _perses_scale(column or spec)
            queries.append(Query(query["query"], legend, scale, column.get("header", "")))
        lines = []
        if kind == "timeseries":
            lines = [color for _, color in _perses_scale(spec).steps[1:]]
            if spec["visual"]["display"] == "line":
                lines += [_perses_color(one["colorValue"]) for one in spec.get("querySettings", [])]
        yield Panel(panel["display"]["name"], kind, queries, lines, bool(name_label))
