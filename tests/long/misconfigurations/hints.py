"""Runs the first command of each hint, as an operator would paste it."""

import re

from lab.cluster import Cluster, Member
from lab.terminal import AS_OPERATOR, Terminal

PROGRAMS = "sudo|etcd-warden|journalctl|systemctl|openssl|chown|chmod|ls|ip"
COMMAND = re.compile(f"`((?:{PROGRAMS}) [^`]*)`")
# A command with a blank to fill in, or one that opens an editor.
NEEDS_INPUT = re.compile(r"(?<![\w/=-])[A-Z]{3,}(?![\w=])|\.\.\.|sudo systemctl edit")
# These exit with 1 or 3 to report a problem, which is then the answer and no failure.
REPORT = re.compile(r"etcd-warden (status|doctor|recover)\b|systemctl status")
# `recover` would ask for confirmation, and `member update` would repair what is being tested.
PREVIEWED = re.compile(r"etcd-warden (recover|member \w+)\b(?!.*--dry-run)")
LIMIT = 90


def find_hints(text: str, cluster: Cluster, default: Member) -> dict[tuple[Member, str], None]:
    """Each command once, with the host on which it is meant to run."""
    hints: dict[tuple[Member, str], None] = {}
    subject = default
    for line in text.splitlines():
        first = COMMAND.search(line)
        before = line[: first.start()] if first else line
        # A remedy can be on the line below its problem.
        if named := re.search(r"\bm(\d)\b", before):
            subject = cluster.members[int(named[1]) - 1]
        if first and not NEEDS_INPUT.search(first[1]):
            is_ours = "etcd-warden " in first[1] and not re.search(r"\bon\b", before[-40:])
            hints[default if is_ours else subject, first[1]] = None
    return hints


def describe_failure(member: Member, command: str) -> str | None:
    Terminal(member.machine)  # installs etcd-warden
    if PREVIEWED.search(command):
        command += " --dry-run"
    result = member.machine.begin(*AS_OPERATOR, "sh", "-c", command).finish(LIMIT)
    has_reported = REPORT.search(command) and result.code in (1, 3) and result.out
    return None if result.code == 0 or has_reported else f"`{command}` on {member}: {result}"
