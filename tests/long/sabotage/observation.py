"""What `status`, `doctor`, the status page and the alerts say about the backups."""

import json
import re
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from lab.machine import Result
from lab.terminal import has_flag
from long.sabotage import alerts
from long.sabotage.sites import Site

UNITS = {"s": 1, "min": 60, "h": 3600, "d": 86400}
WARNING_LINE = re.compile(r"^(?:(?:warning|critical) |\w+ +(?:warning|critical): ).*", re.MULTILINE)


def has_checklist() -> bool:
    """Releases without the checklist are judged by their warnings and exit codes."""
    return has_flag("--key-file", "doctor")


def _find_checklist(value: Any) -> Any:
    if isinstance(value, dict):
        return value.get("recoverability")
    return next(filter(None, map(_find_checklist, value)), None) if value else None


def _without_clocks(warnings: list[str]) -> list[str]:
    """Without a configuration, commands read etcd's metrics, and see that it skipped no time."""
    return [each for each in warnings if "has a clock that is" not in each]


def _parse(result: Result) -> Any:
    with suppress(ValueError):
        return json.loads(result.out)
    return None


@dataclass
class Observation:
    warnings: dict[str, list[str]] = field(default_factory=dict)  # by who gave them
    checklists: dict[str, Any] = field(default_factory=dict)
    # The latest time up to which anything has shown the data as recoverable off-site.
    promised: float | None = None
    time: float = 0
    # Anything else that keeps the installation from being green and silent.
    remarks: list[str] = field(default_factory=list)

    def list_silent(self) -> list[str]:
        return [name for name, warnings in self.warnings.items() if not warnings]

    def list_checks(self, name: str) -> list[Any]:
        lists = self.checklists.values()
        return [check for each in lists for check in each["checks"] if check["name"] == name]

    def promise(self, asked: float, rpo: float | None) -> None:
        if rpo is not None:
            self.promised = max(self.promised or 0, asked - max(rpo, 0))

    def read_checklist(self, source: str, asked: float, document: Any) -> None:
        self.warnings[source] = []
        if not (checklist := _find_checklist(document)):
            self.remarks += [f"{source} has no checklist"] * has_checklist()
            return
        self.checklists[source] = checklist
        self.promise(asked, checklist["rpo_seconds"])
        for check in checklist["checks"]:
            text = f"{check['name']}: {check['text']}"
            if check["state"] == "failed":
                self.warnings[source].append(text)
            elif check["state"] == "not_checked":
                self.remarks.append(f"{source} has not checked {text}")


def _ask_status(site: Site, seen: Observation) -> None:
    asked = site.true_time()
    result = site.run("status", "-w", "json" if has_checklist() else "summary")
    seen.read_checklist("status", asked, _parse(result))
    if not has_checklist():
        seen.warnings["status"] += _without_clocks(WARNING_LINE.findall(result.out))
        if shown := re.search(r"recoverable\s+to\s+(\d+)\s+(s|min|h|d)", result.out):
            seen.promise(asked, (int(shown[1]) + 1) * UNITS[shown[2]])
    if result.code and not seen.warnings["status"]:
        seen.warnings["status"].append(str(result))


def _ask_doctor(site: Site, seen: Observation) -> None:
    asked = site.true_time()
    result = site.run("doctor", "-w", "json")
    document = _parse(result)
    seen.read_checklist("doctor", asked, document)
    findings = [
        f"{each['subject']}: {each['found']}"
        for each in (document if isinstance(document, list) else [])
        if each.get("severity") in ("warning", "unknown", "error")
    ]
    has_only_warnings = result.code == 3
    if has_only_warnings and findings and not _without_clocks(findings):
        return
    if has_only_warnings and has_checklist():
        seen.remarks += findings or [f"doctor ends with {result}"]
    elif result.code and not seen.warnings["doctor"]:
        seen.warnings["doctor"] += findings or [str(result)]


def _ask_page(site: Site, seen: Observation) -> None:
    asked = site.true_time()
    try:
        clusters = site.get("/api/v1/status").json()["clusters"]
    except OSError:
        seen.warnings["page"] = ["unreachable"]
        return
    seen.read_checklist("page", asked, clusters)
    findings = clusters[0]["findings"]
    texts = [each["text"] for each in findings if each["weight"] in ("warning", "critical")]
    (seen.remarks if has_checklist() else seen.warnings["page"]).extend(texts)


def _ask_prometheus(site: Site, seen: Observation, rules: Path) -> None:
    scrape = site.scrapes[-1]
    name = "destination_restorable_timestamp_seconds"
    for sample in scrape.page.select(name) if scrape.page else []:
        if sample.value:
            seen.promise(scrape.time, scrape.time + site.warden.clock.shift - sample.value)
    found = alerts.evaluate(rules, site.scrapes)
    seen.warnings["alerts"] = sorted(found.firing)
    seen.remarks += [f"{each} has fired" for each in sorted(found.ever - found.firing)]


def observe(site: Site, rules: Path) -> Observation:
    """`doctor` comes last, because what it finds out could reach the others."""
    seen = Observation(time=site.true_time())
    if site.has_daemon:
        _ask_page(site, seen)
    if site.shell.path("/").exists():
        _ask_status(site, seen)
        _ask_doctor(site, seen)
    else:
        seen.warnings |= {name: ["there is no pod"] for name in ("status", "doctor")}
    if site.has_daemon:
        _ask_prometheus(site, seen, rules)
    return seen
