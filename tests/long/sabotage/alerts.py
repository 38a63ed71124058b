"""Evaluates the real alert rules on recorded scrapes, with `promtool test rules`."""

import itertools
import json
import math
import re
import subprocess
from collections import defaultdict
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

from lab.exposition import Page
from lab.sandbox import LOGS, TOP
from lab.waiting import LabError

EVALUATIONS = 36
TARGET = {"job": "warden", "instance": "warden"}
NOTIFYING = 'ALERTS{alertstate="firing",severity=~"warning|critical"}'


class Scrape(NamedTuple):
    time: float
    page: Page | None  # None if the scrape failed


class Alerts(NamedTuple):
    firing: set[str]
    ever: set[str]


def _read_series(scrape: Scrape, names: set[str]) -> dict[str, float]:
    def identify(name: str, labels: dict[str, str]) -> str:
        pairs = (f"{k}={json.dumps(v, ensure_ascii=False)}" for k, v in (labels | TARGET).items())
        return f"{name}{{{','.join(pairs)}}}"

    samples = scrape.page.samples if scrape.page else []
    used = (each for each in samples if each.name in names and math.isfinite(each.value))
    series = {identify(each.name, each.labels): each.value for each in used}
    return series | {identify("up", {}): float(bool(scrape.page))}


def _fill(series: str, value: float | None, following: float | None, count: int) -> str:
    """The samples until the next scrape. Timestamps and counters advance evenly."""
    if value is None:
        return "stale" + f" _x{count - 1}" * (count > 1)
    name = series.partition("{")[0]
    advances = name.endswith("_total") or (name.endswith("timestamp_seconds") and value > 0)
    slope = max((following or 0) - value, 0) / count if advances else 0
    return f"{value:f}" + f"+{slope:f}x{count - 1}" * (count > 1)


def evaluate(rules: Path, scrapes: Sequence[Scrape]) -> Alerts:
    """The alerts that fire at the last scrape, and those that have fired at all."""
    end = scrapes[-1].time
    # The rules look back three minutes, and promtool refuses a week of samples at one a minute.
    interval = 60 if end - scrapes[0].time < 86400 else 170
    every = interval * math.ceil((end - scrapes[0].time + 1) / interval / EVALUATIONS)
    length = every * math.ceil((end - scrapes[0].time) / every)
    start = end - length
    # promtool's clock starts at 0, and the metrics contain Unix times.
    text = rules.read_text().replace("time()", f"(time() + {start:f})")
    (TOP / "rules.yml").write_text(text)
    names = set(re.findall(r"\w+", text))
    by_index = {round((each.time - start) / interval): each for each in scrapes}
    recorded = {index: _read_series(each, names) for index, each in by_index.items()}
    values = defaultdict(list)
    for series in set().union(*recorded.values()):
        values[series] += [f"_x{min(recorded)}"] * bool(min(recorded))
        for index, following in itertools.pairwise([*recorded, max(recorded) + 1]):
            pair = (recorded.get(each, {}).get(series) for each in (index, following))
            values[series].append(_fill(series, *pair, following - index))

    queries = {"firing": NOTIFYING, "ever": f"max_over_time({NOTIFYING}[{length + every}s])"}
    query = " or ".join(
        f'label_replace(group by (alertname) ({each}), "when", "{name}", "", "")'
        for name, each in queries.items()
    )
    test = {
        "interval": f"{interval}s",
        "input_series": [{"series": k, "values": " ".join(v)} for k, v in sorted(values.items())],
        # promtool prints the result only if it differs from the expected one.
        "promql_expr_test": [{"expr": query, "eval_time": f"{length}s", "exp_samples": []}],
    }
    file = LOGS / "alerts.test.json"
    settings = {"rule_files": [str(TOP / "rules.yml")], "evaluation_interval": f"{every}s"}
    file.write_text(json.dumps(settings | {"tests": [test]}, indent=1))
    command = ["env", f"TMPDIR={TOP}", "promtool", "test", "rules", file]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    found = re.findall(r'alertname="(\w+)", when="(\w+)"', done.stdout + done.stderr)
    if done.returncode and not found:
        raise LabError(f"promtool failed: {done.stdout}{done.stderr}")
    return Alerts(*({name for name, when in found if when == each} for each in queries))
