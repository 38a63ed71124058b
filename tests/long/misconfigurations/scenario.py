"""Makes one change on some hosts of an aged cluster, and judges the first command's output."""

import re
import time
from contextlib import suppress
from dataclasses import dataclass
from random import Random

from lab import credentials, sandbox, ssh
from lab.cluster import Cluster, Member
from lab.installation import Installation
from lab.installers import INSTALLERS
from lab.report import Report
from lab.runner import Scenario
from lab.terminal import Terminal
from lab.waiting import LabError, wait_until
from long.misconfigurations.changes import CHANGES, Change, Host

NAMED, DATA_KEPT, NO_GUESS = "names the change", "keeps the data", "makes no guess"
REPLACES_DATA = re.compile(r"\b(Rebuild|Replace|Restore) \w|--from\b|member replace")
RECOVER = ("recover", "--dry-run")


def normalize(text: str) -> str:
    """Undoes the line wrapping, and spells ETCD_DATA_DIR like data-dir."""
    variables = re.sub(r"ETCD_\w+", lambda name: name[0].lower().replace("_", "-"), text)
    return " ".join(variables.split())


@dataclass(frozen=True)
class Misconfiguration(Scenario):
    name: str  # in CHANGES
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
    def choose(cls, name: str, seed: int) -> "Misconfiguration":
        change, random = CHANGES[name], Random(f"{seed}/{name}")
        installations = [
            Installation(version=version, installer=installer, tls=tls, destination="none")
            for installer in change.installers
            for version in change.versions
            for tls in change.tls
            if version in INSTALLERS[installer].versions and tls in INSTALLERS[installer].tls
        ]
        # Three consecutive seeds make each change on one, two and all hosts.
        count = 1 + (seed + list(CHANGES).index(name)) % 3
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
        words = self.change(cluster, CHANGES[self.name])

        result = Terminal(cluster.members[self.operator].machine).run(*self.command)
        output = normalize(result.out + result.err)
        # The hosts differ in their addresses, and one of them is enough to find the change.
        missing = min(([w for w in each if normalize(w) not in output] for each in words), key=len)
        report.judge(NAMED, f"{missing} are missing from: {output}" if missing else None)
        report.judge(DATA_KEPT, output if REPLACES_DATA.search(output) else None)
        report.judge(NO_GUESS, output if "hung" in output else None)

    def change(self, cluster: Cluster, change: Change) -> list[list[str]]:
        """Returns the expected words for each changed host."""
        members = [cluster.members[n] for n in self.changed]
        words = []
        for member in members:
            member.kill()
            words.append(change.apply(Host(member, cluster.installer)))
            member.configure(*self.installation.old_cluster().initial_settings(member.name))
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
        return words


def link_pod_log(member: Member) -> None:
    """The lab's kubelet keeps no log files of its own."""
    directory = member.machine.path(f"/var/log/pods/kube-system_etcd-{member.name}_0/etcd")
    directory.mkdir(parents=True)
    (directory / "0.log").symlink_to(sandbox.LOGS / f"{member.name}.log")


def log_as_systemd(member: Member, lines: tuple[str, ...]) -> None:
    with (sandbox.LOGS / f"{member.name}.log").open("a") as journal:
        journal.writelines(f"{line}\n" for line in lines)
