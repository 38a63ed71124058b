"""Judges the notifications of one seed by their subjects and keywords. README.md has the rules."""

import re
from dataclasses import dataclass, field
from typing import Any

from long.incidents.kinds import BY_NAME, Kind

# Words that state a cause, as opposed to a measurement. The first match in a phrase counts.
CAUSES = {
    "observer": r"etcd-warden is overloaded|cannot resolve",
    "mtu": r"\bMTU\b|large packets",
    "partition": r"partition|firewall",
    "network": r"network|bandwidth|packet loss|\blinks? to\b",
    "space": r"disk space|disk is full",
    "disk": r"\bdisks?\b|I/O|(commit|WAL write) is",
    "cpu": r"\bCPU\b(?! (time|seconds|use|core))",
    "memory": r"\bOOM\b|memory is low|out of memory",
    "defragmentation": r"defragmentation is|defragmenting",
    "watches": r"leaks watch|watchers are",
    "logins": r"\blog(s|ging)? in\b|\blogins\b",
    "reads": r"expensive",
    "load": r"overloaded|\bbusy\b",
    "process": r"not running|\b(is|be) (down|stopped|frozen|paused)|crash|keeps restarting",
    "credentials": r"credentials|password|certificate",
    "other": r"leaks leases|descriptors are|clock differs",
}
# Advice says where to look. It can blame a member, but is neither a cause nor a fact.
IMPERATIVE = re.compile(
    r"((and|then|or|otherwise|if [^,]*,) )*"
    r"(check|run|look|search|find|raise|set|wait|compare|count|start|stop|move|enable|list)\b",
    re.IGNORECASE,
)
# A condition, or a remark on what is unknown, asserts nothing.
NEUTRAL = re.compile(r"^(if|unless) |not (been |yet )*(judged|checked)|cannot fire", re.IGNORECASE)
SLOW_WRITE_SECONDS = 0.1
STALLED_WRITE_SECONDS = 1


@dataclass
class Verdict:
    title: str
    is_felt: bool
    texts: list[str] = field(default_factory=list)
    ignored: set[str] = field(default_factory=set)
    blames: set[str] = field(default_factory=set)
    false_causes: set[str] = field(default_factory=set)
    fact: str | None = None

    @property
    def is_counted(self) -> bool:
        return self.is_felt or bool(self.texts)

    def __str__(self) -> str:
        lines = [f"BLAMES A HEALTHY MEMBER: {each}" for each in sorted(self.blames)]
        lines += [f"FALSE CAUSE: {each}" for each in sorted(self.false_causes)]
        if self.fact:
            lines.append(f"names the member and the fact: {self.fact}")
        elif self.texts:
            lines.append("MISS: no notification has both the member and the fact")
        else:
            lines.append("MISS: no notification" if self.is_felt else "neither felt nor notified")
        return "\n  ".join([self.title, *lines, *self.texts, *sorted(self.ignored)])


def _find_members(text: str) -> set[str]:
    return set(re.findall(r"\bm\d\b", text))


def _split(text: str) -> tuple[list[str], list[str]]:
    """Returns the facts of the "Unusual:" sentence, and the clauses of the other sentences."""
    facts, clauses = [], []
    for sentence in re.split(r"\.\s+|\n|(?=Unusual:)", text):
        if sentence.startswith("Unusual:"):
            facts += sentence.removeprefix("Unusual:").split(";")
        else:
            clauses += re.split(r";|: ", sentence)
    return [each.strip() for each in facts], [each.strip() for each in clauses]


def _is_false(clause: str, kind: Kind) -> bool:
    """Whether the clause offers causes, and the true one is not among them."""
    offered = {
        next((name for name, words in CAUSES.items() if re.search(words, phrase)), None)
        for phrase in re.split(r",| or | and ", clause)
    } - {None}
    return bool(offered) and offered.isdisjoint(kind.causes.split())


def _find_blame(labels: dict[str, str], summary: str, text: str, advice: list[str]) -> list[str]:
    """Returns the places that accuse members. A place with several members lists candidates."""
    places = [f"label member={labels['member']}"] if labels.get("member") else []
    places += re.findall(r"^.*?\bm\d\b", summary)
    for clause in advice:
        if re.search(r"member that .*leadership", clause):
            losers = re.findall(r"\b(m\d) (?:has )?lost", text)
            places.append(f"{clause} ({', '.join(losers)})")
        elif "this member" not in clause:
            places.append(clause)
    return places


def _find_victim(labels: dict[str, str], text: str, record: Any) -> str | None:
    """The alert's member, if its client suffered and the text traces that to the faulty leader."""
    name = labels.get("member", "")
    if name not in record["members"]:
        return None
    during = record["members"][name]["during"]
    has_suffered = during["failed"] > 0 or during["p90"] > STALLED_WRITE_SECONDS
    return name if has_suffered and f"because its leader {record['member']} " in text else None


def _judge_alert(verdict: Verdict, alert: Any, record: Any) -> None:
    kind, member, labels = BY_NAME[record["kind"]], record["member"], alert["labels"]
    text = "{summary}\n{description}".format_map(alert["annotations"])
    line = f"{labels['alertname']} ({labels['severity']}): {' | '.join(text.splitlines())}"
    if any(each.endswith(line) for each in verdict.texts):
        return
    seconds = alert["time"] - record["began"]
    if alert["is_brief"]:
        verdict.ignored.add(f"ignored, as it ended within its real `for`: {line}")
        return
    verdict.texts.append(f"> {seconds:.0f} s, {line}")
    for name, each in record["members"].items():
        text = re.sub(rf"\b({'|'.join(map(re.escape, each['aliases']))})\b", name, text)
    facts, clauses = _split(text)
    advice = [each for each in clauses if IMPERATIVE.match(each)]
    statements = [each for each in clauses if each not in advice and not NEUTRAL.search(each)]
    faulty = {member} if seconds >= 0 else set()
    places = _find_blame(labels, text.splitlines()[0], text, advice)
    if victim := _find_victim(labels, text, record):
        places = [each for each in places if _find_members(each) != {victim} or each in advice]
    blames = {each for each in places if (named := _find_members(each)) and not named & faulty}
    verdict.blames |= blames
    verdict.false_causes |= {each for each in statements if _is_false(each, kind)}
    evidence = [each for each in facts if faulty & _find_members(each)]
    if not blames and faulty & _find_members(" ".join(statements)):
        # A clause without a name is about the subject of the notification.
        evidence += [each for each in statements if member in (_find_members(each) or faulty)]
    found = (each for each in evidence if re.search(kind.fact, each, re.IGNORECASE))
    verdict.fact = verdict.fact or next(found, None)


def judge(record: Any) -> Verdict:
    """`record` is the content of a seed's seed.json."""
    clients = record["members"].values()
    failed = sum(each["during"]["failed"] for each in clients)
    before, during = (max(each[part]["p90"] for each in clients) for part in ("before", "during"))
    title = "seed {seed}: {kind} of strength {strength:.3g} on the {role} {member}".format(**record)
    title += f"; {failed} writes failed, p90 went from {before:.3f} s to {during:.3f} s"
    verdict = Verdict(title, failed > 0 or during > max(SLOW_WRITE_SECONDS, 2 * before))
    for alert in record["alerts"]:
        _judge_alert(verdict, alert, record)
    return verdict
