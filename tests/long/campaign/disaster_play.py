"""Damages a cluster, and types only `recover`, as an operator with sudo would."""

import json
import re
import shlex
import time
from typing import TYPE_CHECKING, Any

from lab import credentials, sandbox
from lab.cluster import Member
from lab.disk import make_private
from lab.faults.damage import DAMAGES
from lab.faults.tools import await_revisions, take_image
from lab.history import Delete, Put
from lab.installation import PEER_PORT
from lab.machine import START_LIMIT, Result
from lab.report import Report
from lab.service import format_time
from lab.terminal import Terminal
from lab.waiting import wait_until
from lab.world import World
from long.campaign import disaster_claims
from long.campaign.command_claims import Preview, fields_of
from long.campaign.trial import RestorePlan

if TYPE_CHECKING:
    from long.campaign.disaster import Disaster

# A refusal must point to each cause with a flag, the kernel's error, or a directory and a size.
CAUSES = {
    "offline": "--host {}=",
    "disk-full": r"--ignore space|(?i:no space left on device)|/\S+: [\d.]+ [kMG]?B",
    "cut": "--ignore address",
}
JOURNALS = "/var/lib/etcd-warden-recover"
SWAPPED_STAGES = {"swapping", "starting", "checking", "resuming"}
STARTED_AGAIN = {"restarted-empty", "set-back"}
DESTROYING = {*DAMAGES, *STARTED_AGAIN}
WAL_DAMAGES = {"log-damaged", "log-lost"}


class Play:
    def __init__(self, disaster: Disaster, report: Report) -> None:
        self.disaster = disaster
        self.world = world = World(disaster.installation, report, disaster.seed)
        self.cluster, self.witness, self.warden = world.cluster, world.witness, world.wardens[0]
        self.damages = dict(zip(self.cluster.members, disaster.damages, strict=True))
        self.cuts: dict[Member, str] = {}
        self.gone: list[Member] = []
        self.flags = ["--yes", "-w=json", "--timeout=60s"]
        self.state_flags: list[str] = []  # the state that the operator has named
        self.floor = 0  # the lowest revision that a recovery may keep
        self.deleted = 0  # the revision of the wrong deletion
        self.kept = 0  # the revision that the last plan has promised
        for member in self.cluster.members if disaster.is_installed else ():
            Terminal(member.machine)
        world.start(is_monitored=False)

    def judge(self, claim: str, evidence: str | None) -> bool:
        return self.world.report.judge(claim, evidence, self.world.tags())

    def write(self, member: Member, *changes: Put | Delete) -> int:
        self.witness.write(member.connect(), changes, START_LIMIT)
        return self.witness.history.newest

    def await_archive(self) -> int:
        """Returns a revision that the backups have."""
        revision, now = self.write(self.cluster.members[0], Put(b"/archived", b"1")), time.time()
        kind = "archive_copy" if self.disaster.loses_backups else "archive"
        wait_until(
            lambda: (self.warden.metrics().value(f"{kind}_covered_timestamp_seconds") or 0) > now,
            *(START_LIMIT, "the archive has the write"),
            interval=0.5,
        )
        return revision

    def delete_by_mistake(self) -> None:
        time.sleep(1.5)
        self.state_flags = [f"--at-time={format_time(time.time())}"]
        time.sleep(1.5)
        self.deleted = self.write(self.cluster.members[0], Delete(b"/", is_prefix=True))
        self.await_archive()

    def check_dry_run(self) -> None:
        """On a healthy cluster, `sudo etcd-warden recover` must find every way ready."""
        preview = self.warden.run("recover", "--dry-run", "-w=json")
        is_ready = preview.code == 0 and len(fields_of(preview)["rehearsal"]) == len(self.damages)
        self.judge("rehearsal", None if is_ready else f"{preview}: {preview.out}")

    def inject_disaster(self) -> None:
        """Stops what the disaster stops, and finds the lowest revision that a recovery may keep."""
        disaster, damages = self.disaster, self.damages
        self.images = {each: take_image(each) for each in damages if damages[each] == "set-back"}
        if self.images:
            await_revisions(self.world, 40)
        self.floor = self.await_archive()
        if disaster.is_deletion:
            self.delete_by_mistake()
        if disaster.loses_backups or disaster.is_archive_behind:
            self.warden.kill()
        if disaster.loses_backups:
            make_private(self.warden.directory, sandbox.SERVICE_USER)
        if not disaster.is_deletion and WAL_DAMAGES & set(damages.values()):
            self.floor = self.write(self.cluster.members[0], Put(b"/committed", b"1"))
            time.sleep(1.5)  # etcd commits its database ten times a second
        for member, damage in damages.items():
            # This member has acknowledged the write, so it is in its log.
            if damage not in {*DESTROYING, "offline"} and not disaster.is_deletion:
                self.write(member, Put(b"/last", member.name.encode()))
                self.floor = self.witness.history.acknowledgements[-1].revision
                break
        for member, damage in damages.items():
            if damage not in ("none", "cut"):
                member.kill()

    def damage(self, member: Member, damage: str) -> None:
        self.world.record(damage)
        if damage in DAMAGES:
            DAMAGES[damage](member, self.cluster)
        elif damage == "restarted-empty":
            member.erase()
        elif damage == "set-back":
            member.put_data(self.images[member])
        elif damage == "offline":
            member.machine.set_online(False)
        elif damage == "disk-full":
            member.disk.fill()
        elif damage == "cut":
            rules = f"tcp dport {PEER_PORT} drop; tcp sport {PEER_PORT}"
            self.cuts[member] = member.machine.drop(rules)

    def words(self, *more: str) -> list[str]:
        gone = [f"--gone={each.name}" for each in self.gone]
        identity = f"--identity={credentials.AGE_IDENTITY}"
        return ["recover", identity, *self.flags, *self.state_flags, *gone, *more]

    def type(self, *more: str) -> Result:
        """Types the preview, and then the command."""
        words = self.words(*more)
        # Members that start by themselves can change the situation between the two.
        kinds = set(self.damages.values())
        is_steady = not STARTED_AGAIN & kinds or len(kinds) == 1
        preview = Preview(self.world, self.warden.terminal, words, is_steady)
        result = self.note_plan(self.warden.run(*words))
        preview.compare(result)
        return result

    def recover_with_kills(self) -> Result:
        for seconds in self.disaster.kills_after:
            job = self.warden.terminal.begin(*self.words())
            if not job.ends_within(seconds):
                job.kill()
            result = self.note_plan(job.finish())
            if result.code >= 0 and not fields_of(result).get("locked"):
                return result
        # Without the configuration, a member can only continue.
        stages = {each["stage"] for each in self.read_journals()}
        has_started = bool(stages) and stages <= SWAPPED_STAGES
        terminal, flags = self.warden.terminal, []
        if self.disaster.resumes_on_other_host and has_started:
            own = [each for each, damage in self.damages.items() if damage != "offline"][-1]
            terminal = Terminal(own.machine)
            flags = [*self.cluster.client_flags(self.cluster.members), "--report=/tmp/report"]
        result = self.note_plan(terminal.run(*self.words(*flags)))
        deadline = time.monotonic() + 600
        while fields_of(result).get("locked") and time.monotonic() < deadline:
            result = self.note_plan(self.warden.run(*self.words()))
        return result

    def read_journals(self) -> list[dict[str, Any]]:
        directories = [member.machine.path(JOURNALS) for member in self.cluster.members]
        files = [file for each in directories for file in each.glob("*/journal.json")]
        return [json.loads(file.read_text()) for file in files]

    def note_plan(self, result: Result) -> Result:
        self.world.report.note(f"recover ends with {result}")
        if result.code == 0 and (promised := fields_of(result).get("kept_revision")):
            self.kept = promised
        elif started := [each for each in self.read_journals() if each["stage"] != "prepared"]:
            # A killed run prints no JSON, but the hosts have its plan.
            self.kept = RestorePlan(max(started, key=lambda each: each["updated"])["plan"]).revision
        return result

    def resolve_refusal(self, result: Result) -> bool:
        """Judges a refusal, and ends the causes that it names as an operator would."""
        response = fields_of(result)
        output = " ".join([response.get("error") or result.err, *response.get("obstacles", [])])
        named = [
            member
            for member, damage in self.damages.items()
            if damage in CAUSES and re.search(CAUSES[damage].format(member.name), output)
        ]
        if not named and self.choose_state(output):
            return True
        # A cut or a lost machine also keeps a replacement from being safe.
        if not self.judge("true-cause", None if named else f"{result}: {output}"):
            return False
        for member in named:
            damage, self.damages[member] = self.damages[member], "stopped"
            if damage == "disk-full":
                member.disk.free()
            elif damage == "cut":
                member.machine.admit(self.cuts[member])
                member.kill()  # its connections would stay silent for minutes
            elif f"--gone {member.name}" in output and len(self.gone) + 1 < len(self.damages):
                self.gone.append(member)
                self.damages[member] = "gone"
            else:
                member.machine.set_online(True)
        return True

    def choose_state(self, output: str) -> bool:
        """Answers a refusal that offers states, if the damage gives a reason to ask."""
        wrong = {f"--from-member {k.name}" for k, v in self.damages.items() if v in STARTED_AGAIN}
        offered = re.findall(r"`(--(?:from|at-)[^`]*)`", output)
        right = [flags for flags in offered if flags not in wrong]
        # A log without its database can have writes that no other copy has.
        has_reason = wrong or "database-damaged" in self.damages.values()
        if not right or not has_reason or self.state_flags:
            return False
        self.state_flags = shlex.split(right[0])
        return True

    def recover(self) -> Result | None:
        """Returns the result of the run that has succeeded."""
        result = self.recover_with_kills() if self.disaster.kills_after else self.type()
        for _ in range(len(self.cluster.members) + 2):
            if result.code == 0:
                break
            if not self.resolve_refusal(result):
                return None
            refusal, result = result, self.type()
            is_loop = result.code != 0 and str(result) == str(refusal)
            evidence = f"the remedy leads back to the same refusal: {result}"
            if not self.judge("advice", evidence if is_loop else None):
                return None
        return result if self.judge("recovered", str(result) if result.code else None) else None

    def run(self) -> None:
        self.check_dry_run()
        self.inject_disaster()
        with self.witness.paused():
            self.newest = max(each.revision for each in self.witness.history.acknowledgements)
            for member, damage in self.damages.items():
                self.damage(member, damage)
            self.inodes = {
                each: each.database.stat().st_ino for each in self.damages if each.database.exists()
            }
            for member in (k for k, damage in self.damages.items() if damage in STARTED_AGAIN):
                member.start()
                time.sleep(3)
            if result := self.recover():
                disaster_claims.check_all(self, json.loads(result.out)["way"])
