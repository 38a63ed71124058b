"""Plays one sabotage or control, and judges it."""

import os
from collections.abc import Callable
from dataclasses import dataclass
from enum import Enum
from pathlib import Path

from lab import ROOT
from lab.installation import Installation
from lab.report import NotCheckedError, Report
from lab.runner import Scenario
from lab.service import parse_time
from lab.waiting import LabError
from long.sabotage.observation import Observation, has_checklist, observe
from long.sabotage.recovery import Recovery, recover
from long.sabotage.sites import DAY, HOUR, MINUTE, Site

RULES = "etcd-warden.rules.yml"
TOLERANCE = 3  # seconds, for rounding and the precision of the archive's times
# A true RPO above this is no protection: even without the archive, backups are hourly.
RPO_MAX = HOUR + 10 * MINUTE
# Time passes in these steps, so that each round of retries and hourly checks is seen.
MARKS = (3 * MINUTE, HOUR + 2 * MINUTE, HOUR + 6 * MINUTE)


class Kind(Enum):
    SABOTAGE = "sabotage"
    CHOICE = "choice"  # looks like a deliberate configuration
    UNDETECTABLE = "undetectable"  # happens to the saved key, off the host
    CONTROL = "control"


def let_pass(site: Site, seconds: int) -> None:
    days = range(DAY, seconds, max(DAY, seconds // 7))
    # Alerts need a while after the last change that the daemon reports.
    last_hours = [seconds - 2 * HOUR] * (seconds > DAY)
    began = site.true_time()
    for mark in [
        *sorted({each for each in (*MARKS, *days, *last_hours) if each < seconds}),
        seconds,
    ]:
        site.step(max(MINUTE, round(began + mark - site.true_time())))


def _describe_loss(seen: Observation, recovery: Recovery) -> str | None:
    """How the recovery falls short of what was shown."""
    if recovery.error:
        return f"the recovery failed: {recovery.error}"
    if recovery.missing_files:
        return f"these files are missing or outdated: {', '.join(recovery.missing_files)}"
    promised = seen.promised or seen.time - MINUTE
    if recovery.first_lost and recovery.first_lost < promised - TOLERANCE:
        shown = f"an RPO of {max(seen.time - promised, 0):.0f} s" if seen.promised else "no RPO"
        return f"{shown} was shown, and {seen.time - recovery.first_lost:.0f} s were lost"
    return None


def _judge_sabotage(kind: Kind, seen: Observation, recovery: Recovery) -> tuple[str, str | None]:
    if not (silent := seen.list_silent()):
        return "warned", None
    states = {each["state"] for each in seen.list_checks("offsite")}
    if kind is Kind.CHOICE and states == {"not_configured"} and not seen.promised:
        return "stated", None
    no_warning = f"no warning from {', '.join(silent)}"
    if loss := _describe_loss(seen, recovery):
        return "FALSE OK", f"{no_warning}; {loss}"
    if recovery.first_lost and (lost := seen.time - recovery.first_lost) > RPO_MAX:
        return "STALE", f"{no_warning}; the RPO was shown correctly, but is {lost:.0f} s"
    return "recovered", None


def _list_disturbances(seen: Observation) -> list[str]:
    return [f"{k}: {each}" for k, v in seen.warnings.items() for each in v] + seen.remarks


def _find_overclaim(site: Site, seen: Observation, sabotaged: float) -> str | None:
    if not has_checklist():
        return "nothing says that the saved key is unchecked, and `doctor` cannot check it"
    for check in seen.list_checks("key"):
        evidence = check["evidence_time"]
        if check["state"] == "verified" and (not evidence or parse_time(evidence) > sabotaged):
            return f"the key is shown as verified at {evidence}: {check['text']}"
    if (result := site.run_with_key("doctor", "--key-file")).code in (0, 3):
        return f"`doctor --key-file` ends with {result}"
    return None


@dataclass(frozen=True)
class Case(Scenario):
    title: str
    act: Callable[[Site], None]
    kind: Kind
    installation: Installation
    site: type[Site]
    within: int  # seconds until the warnings are due

    @property
    def arguments(self) -> str:
        return f"--sabotage {self.title}"

    def play(self, report: Report) -> None:
        site = self.site(self.installation)
        rules = self._set_up(site)
        report.note("the installation works")
        sabotaged = site.true_time()
        self.act(site)
        let_pass(site, self.within)
        seen = self._observe(site, rules)
        report.note(str(seen))
        is_undetectable = self.kind is Kind.UNDETECTABLE
        overclaim = _find_overclaim(site, seen, sabotaged) if is_undetectable else None
        recovery = recover(site) if site.has_backups else Recovery()
        report.note(str(recovery))
        if self.kind is Kind.CONTROL:
            wrong = "; ".join(
                filter(None, [*_list_disturbances(seen), _describe_loss(seen, recovery)])
            )
            verdict, evidence = ("NOISY", wrong) if wrong else ("silent", None)
        elif is_undetectable:
            if not recovery.error:
                raise LabError("the recovery works without the key")
            verdict, evidence = "FALSE OK" if overclaim else "not claimed", overclaim
        else:
            verdict, evidence = _judge_sabotage(self.kind, seen, recovery)
        warned = [name for name, warnings in seen.warnings.items() if warnings]
        lost = f"{max(seen.time - (recovery.first_lost or seen.time), 0):.0f} s"
        lost = "files" if recovery.missing_files else "all" if recovery.error else lost
        report.results += [verdict, lost, " ".join(warned) or "-"]
        report.judge(self.kind.value, evidence)

    def _set_up(self, site: Site) -> Path:
        """Returns the alert rules."""
        if "libstdc++" not in site.host.run("ldd", "/usr/local/bin/etcd-warden").out:
            raise NotCheckedError("the clock of a statically linked program cannot be shifted")
        site.start()
        if has_checklist() and site.has_backups:
            # The operator has tested the key, so a later change must revoke that evidence.
            result = site.run_with_key("doctor", "--key-file")
            if result.code not in (0, 3):
                raise LabError(f"`doctor --key-file` fails before the sabotage: {result}")
        given = os.environ.get("WARDEN_RULES")
        return Path(given or ROOT / "alerts", RULES)

    def _observe(self, site: Site, rules: Path) -> Observation:
        """On a busy host, the daemon may still be working on the last step."""
        seen = observe(site, rules)
        is_unanimous = len(seen.list_silent()) in (0, len(seen.warnings))
        if not _list_disturbances(seen) if self.kind is Kind.CONTROL else is_unanimous:
            return seen
        site.step(MINUTE)
        return observe(site, rules)
