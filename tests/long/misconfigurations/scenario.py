"""Makes one change on some hosts of an aged cluster, and judges the output around the restart."""

import re
import time
from collections.abc import Iterable
from contextlib import suppress
from dataclasses import dataclass
from random import Random

from lab import credentials, sandbox, ssh
from lab.cluster import Cluster, Member
from lab.gateway import EtcdError
from lab.installation import Installation
from lab.installers import INSTALLERS
from lab.machine import Result
from lab.report import Report
from lab.runner import Scenario
from lab.terminal import Terminal
from lab.waiting import LabError, wait_until
from long.misconfigurations import hints
from long.misconfigurations.changes import CHANGES, Change, Host
from long.misconfigurations.harmless import HARMLESS

NAMED, DATA_KEPT, NO_GUESS = "names the change", "keeps the data", "makes no guess"
WARNED, QUIET, HINT_WORKS = "warns before the restart", "raises no false alarm", "the hint works"
NO_CRASH = "does not crash"
ALL_CHANGES = CHANGES | HARMLESS
WARNING = "would not survive a restart"
REJOIN_LIMIT = 20  # seconds; several election timeouts
REPLACES_DATA = re.compile(r"\b(Rebuild|Replace|Restore) \w|--from\b|member replace")
RECOVER = ("recover", "--dry-run")


def normalize(text: str) -> str:
    """Undoes the line wrapping, and spells ETCD_DATA_DIR like data-dir."""
    variables = re.sub(r"ETCD_\w+", lambda name: name[0].lower().replace("_", "-"), text)
    return " ".join(variables.split())


@dataclass(frozen=True)
class Misconfiguration(Scenario):
    name: str  # in ALL_CHANGES
    installation: Installation
    changed: tuple[int, ...]  # the positions of the members
    operator: int  # the member on whose host the command runs
    command: tuple[str, ...] = RECOVER
    limit = 600.0

    @property
    def title(self) -> str:
        return self.name

    def __str__(self) -> str:
        place = self.installation
        where = ", ".join(f"m{n + 1}" for n in self.changed)
        return (
            f"{place.installer}, etcd {place.version}, tls={place.tls}: changed on {where}, "
            f"`{' '.join(self.command)}` on m{self.operator + 1}"
        )

    @classmethod
    def choose(cls, name: str, seed: int) -> Misconfiguration:
        change, random = ALL_CHANGES[name], Random(f"{seed}/{name}")
        installations = [
            Installation(version=version, installer=installer, tls=tls, destination="none")
            for installer in change.installers
            for version in change.versions
            for tls in change.tls
            if version in INSTALLERS[installer].versions and tls in INSTALLERS[installer].tls
        ]
        # Three consecutive seeds make each change on one, two and all hosts.
        count = 1 + (seed + list(ALL_CHANGES).index(name)) % 3
        changed = tuple(sorted(random.sample(range(3), count)))
        return cls(name, random.choice(installations), changed, random.randrange(3))

    def play(self, report: Report) -> None:
        credentials.DIRECTORY.mkdir()
        credentials.create_certificates("lab")
        for file in credentials.DIRECTORY.iterdir():
            file.chmod(0o644)
        cluster = Cluster(self.installation, {"unsafe-no-fsync": "true"})
        cluster.create()
        if self.command == RECOVER and len(cluster.members) > 1:
            for member in cluster.members:
                ssh.serve(member.machine)
        if self.installation.installer == "kubeadm":
            for member in cluster.members:
                link_pod_log(member)
        change = ALL_CHANGES[self.name]
        members = [cluster.members[n] for n in self.changed]

        if change.happens_at_start:
            for member in members:
                member.kill()
        words = [self.apply(change, member, cluster) for member in members]
        # The kubelet restarts etcd as soon as its manifest changes, so there is no time before.
        restarts_at_once = self.installation.installer == "kubeadm" and members[0].flags
        if not restarts_at_once and not change.happens_at_start:
            self.judge_warning(report, cluster, words[0])
        restart(members, change)
        if self.name in HARMLESS:
            is_back = all(map(serves_reads, members))
            report.judge("is harmless", None if is_back else "the member does not come back")
        elif change.may_rejoin and all(map(serves_reads, members)):
            report.results.append("the members have rejoined, so there is no outage to explain")
        else:
            self.judge_outage(report, cluster, words)

    def apply(self, change: Change, member: Member, cluster: Cluster) -> list[str]:
        words = change.apply(Host(member, cluster.installer))
        member.configure(*self.installation.old_cluster().initial_settings(member.name))
        return words

    def judge_warning(self, report: Report, cluster: Cluster, words: list[str]) -> None:
        member = cluster.members[self.changed[0]]
        terminal = Terminal(member.machine)
        doctor = terminal.run("doctor")
        start = terminal.run("maintenance", "start", member.name, "--ignore=backup", "--dry-run")
        output = normalize(text_of(doctor))
        evidence = f"`doctor`: {output} `maintenance start`: {text_of(start)}"
        if self.name in HARMLESS:
            is_quiet = doctor.code != 1 and WARNING not in output and start.code == 0
            report.judge(QUIET, None if is_quiet else evidence)
            return
        # etcd reloads a certificate at once, so its clients can fail before any restart.
        explains = WARNING in output or all(normalize(each) in output for each in words)
        # If the broken file is also the client's, no command can connect, and the exit code is 2.
        refuses = (doctor.code, start.code) in ((1, 1), (2, 2))
        report.judge(WARNED, None if explains and refuses else evidence)
        found = hints.find_hints(text_of(doctor) + text_of(start), cluster, member)
        # The other commands would repair the member, and are printed again after the restart.
        judge_hints(report, [each for each in found if "etcd-warden " in each[1]])

    def judge_outage(self, report: Report, cluster: Cluster, words: list[list[str]]) -> None:
        operator, changed = cluster.members[self.operator], cluster.members[self.changed[0]]
        result = Terminal(operator.machine).run(*self.command)
        output = normalize(text_of(result))
        # The hosts differ in their addresses, and one of them is enough to find the change.
        missing = min(([w for w in each if normalize(w) not in output] for each in words), key=len)
        report.judge(NAMED, f"{missing} are missing from: {output}" if missing else None)
        report.judge(DATA_KEPT, output if REPLACES_DATA.search(output) else None)
        report.judge(NO_GUESS, output if "hung" in output else None)

        status = Terminal(changed.machine).run("status")
        for each in (result, status):
            report.judge(NO_CRASH, str(each) if each.code < 0 else None)

        found = hints.find_hints(text_of(result), cluster, operator)
        found |= hints.find_hints(text_of(status), cluster, changed)
        judge_hints(report, found)


def text_of(result: Result) -> str:
    return result.out + result.err


def judge_hints(report: Report, found: Iterable[tuple[Member, str]]) -> None:
    for member, command in found:
        report.results.append(f"on {member}: {command}")
        report.judge(HINT_WORKS, hints.describe_failure(member, command))


def restart(members: list[Member], change: Change) -> None:
    for member in members:
        member.kill()
    for member in members:
        if change.journal:
            log_as_systemd(member, change.journal)
        else:
            member.start()
    # Whether etcd exits can depend on its version and its peers, so this wait may time out.
    with suppress(LabError):
        limit = 30 if change.exits else 4
        wait_until(lambda: not any(each.pid() for each in members), limit, "etcd exits")
    time.sleep(1)


def serves_reads(member: Member) -> bool:
    """Whether a client gets the old keys through the member, with a linearizable read."""
    deadline = time.monotonic() + REJOIN_LIMIT
    while member.pid() and time.monotonic() < deadline:
        with suppress(EtcdError):
            return member.connect().revision() > 1
        time.sleep(0.3)
    return False


def link_pod_log(member: Member) -> None:
    """The lab's kubelet keeps no log files of its own."""
    directory = member.machine.path(f"/var/log/pods/kube-system_etcd-{member.name}_0/etcd")
    directory.mkdir(parents=True)
    (directory / "0.log").symlink_to(sandbox.LOGS / f"{member.name}.log")


def log_as_systemd(member: Member, lines: tuple[str, ...]) -> None:
    with (sandbox.LOGS / f"{member.name}.log").open("a") as journal:
        journal.writelines(f"{line}\n" for line in lines)
