"""The actions of operators and clients, and the promise of each command that exits with 0.

To add an action, derive a dataclass from Action and add it to ACTIONS.
"""

import itertools
import json
import re
import shutil
import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass
from random import Random
from typing import ClassVar, Self

from lab.cluster import TOKEN, Member
from lab.faults.base import Choice, Fault, MemberFault
from lab.faults.clusters import QuotaExceeded
from lab.gateway import LONG_TIMEOUT, EtcdError
from lab.history import Delete, History, Put
from lab.installation import Installation
from lab.installers import INSTALLERS
from lab.machine import Result
from lab.report import NotCheckedError
from lab.sandbox import TOP
from lab.service import Warden, format_time
from lab.terminal import Terminal
from lab.waiting import LabError, wait_until
from lab.witness import LIMIT, LONG_TTL
from lab.world import World
from long.campaign.command_claims import difference_from_log
from long.campaign.restore_claims import (
    TOLERANCE,
    choose_time,
    describe_revision,
    offered_spans,
    offered_times,
)
from long.campaign.trial import RestorePlan, compare, plan_flags, try_plan

# Types the words of a command into a terminal, the preview first. It makes the step's interruption,
# and then repeats a command that has failed, as the manual tells the operator to do.
Execute = Callable[..., Result]


@dataclass(frozen=True)
class Action(Choice):
    is_command: ClassVar[bool] = True  # it passes a command to `execute`
    interrupt_after: ClassVar[tuple[float, ...]] = (0.02, 0.1, 0.3)  # seconds

    @classmethod
    def choose(
        cls, random: Random, installation: Installation, faults: Sequence[Fault]
    ) -> Self | None:
        """Returns None if the action does not fit the installation or the faults of its step."""
        return cls()

    @classmethod
    def weight_with(cls, faults: Sequence[Fault]) -> float:
        return cls.weight

    def perform(self, world: World, execute: Execute) -> None:
        raise NotImplementedError

    def judge(self, world: World, broken_promise: str | None) -> None:
        evidence = broken_promise and f"{self} exits with 0, but {broken_promise}"
        world.report.judge("exit-0", evidence, world.tags())


def _warden(world: World) -> Warden:
    return world.random.choice(world.present_wardens() or world.wardens)


def _may_edit_members(installation: Installation) -> bool:
    return not INSTALLERS[installation.installer].is_distribution


def _offers(world: World, warden: Warden, since: float) -> bool:
    """Waits for a while until the archive offers a time after `since`."""

    def newest() -> float:
        return max(offered_times(world, offered_spans(warden.page()), time.time()), default=0)

    with suppress(LabError):
        return warden not in world.absent and wait_until(lambda: newest() > since, 20, "", (), 1)
    return False


def _try_snapshot(
    world: World, action: Action, planner: Terminal, source: str, began: float
) -> None:
    """A new snapshot can be restored, and has what was written before the command began."""
    planned = planner.run("restore", "plan", source, *plan_flags(world))
    if planned.code != 0:
        action.judge(world, f"`restore plan` for the result ends with {planned}")
        return
    plan, history = RestorePlan(planned.out, planner.machine), world.witness.history
    lowest, _ = history.revisions_at(began, TOLERANCE)
    stale = f"the result has revision {plan.revision}, and the cluster had {lowest}"
    action.judge(world, stale if plan.revision < lowest else None)
    try_plan(world, plan, history, f"the result of {action}", world.tags())


@dataclass(frozen=True)
class TakeBackup(Action):
    weight = 1.5

    def perform(self, world: World, execute: Execute) -> None:
        warden, began = _warden(world), time.time()
        result = execute(warden.terminal, "backup", "take", "--command-timeout=20s", "-w", "json")
        if result.code == 0:
            if world.tags(began) & {"during:backup-file-damaged", "during:warden-lost"}:
                raise NotCheckedError("a fault may have hit the new backup")
            backup = json.loads(result.out)[0]["backup_id"]
            _try_snapshot(world, self, warden.terminal, backup, began)


@dataclass(frozen=True)
class SaveSnapshot(Action):
    def perform(self, world: World, execute: Execute) -> None:
        began = time.time()
        file = f"/var/tmp/saved-{world.report.step}.db"
        flags = [*world.cluster.client_flags(world.ranks), "--command-timeout=20s"]
        if execute(world.spare, "snapshot", "save", file, *flags).code == 0:
            _try_snapshot(world, self, world.spare, file, began)


@dataclass(frozen=True)
class Defragment(Action):
    interrupt_after = (1.0, 5.2, 6.0)

    @classmethod
    def weight_with(cls, faults: Sequence[Fault]) -> float:
        return 8 if QuotaExceeded() in faults else 1

    def perform(self, world: World, execute: Execute) -> None:
        warden = _warden(world)
        flags = ["--compact-after=5s"] + ["--ignore=quorum"] * (len(world.ranks) == 1)
        began = time.time()
        if execute(warden.terminal, "defragment", *flags).code != 0:
            return
        try:
            alarms = [each["alarm"] for each in world.cluster.alarms()]
        except EtcdError as error:
            raise NotCheckedError(error) from error
        late = [each for each in world.events if each.begins > began]
        if any("quota-exceeded" in each.tags for each in late):
            raise NotCheckedError("the database was filled while the command ran")
        self.judge(world, "the alarm NOSPACE is raised" if "NOSPACE" in alarms else None)


@dataclass(frozen=True)
class ReplaceMember(Action):
    member: int
    force: bool
    interrupt_after = (0.3, 1.0, 3.0, 6.0)

    @classmethod
    def choose(
        cls, random: Random, installation: Installation, faults: Sequence[Fault]
    ) -> Self | None:
        if installation.members == 1 or not _may_edit_members(installation):
            return None
        if damaged := [f.member for f in faults if isinstance(f, MemberFault) and f.damages_member]:
            return cls(damaged[0], force=False)
        return cls(random.randrange(installation.members), force=random.random() < 0.8)

    @classmethod
    def weight_with(cls, faults: Sequence[Fault]) -> float:
        return 12 if any(fault.damages_member for fault in faults) else 2

    def _target(self, world: World) -> Member:
        """An operator replaces the member that an alarm names."""
        with suppress(EtcdError):
            corrupt = [each for each in world.cluster.alarms() if each["alarm"] == "CORRUPT"]
            for member in world.ranks:
                if any(int(each.get("memberID", 0)) == member.id for each in corrupt):
                    return member
        return world.ranks[self.member]

    def perform(self, world: World, execute: Execute) -> None:
        member = self._target(world)
        member.machine.set_online(True)  # a new machine has taken the address of a lost one
        old_id, was_damaged = member.id, member.is_damaged
        others = [each for each in world.ranks if each is not member]
        argv = ["member", "replace", member.name, "--yes", "--timeout=30s"]
        argv += ["--force"] * self.force + world.cluster.client_flags(others)
        if execute(Terminal(member.machine), *argv).code != 0:
            return
        try:
            entry = wait_until(world.cluster.listed, LIMIT, "etcd lists its members").get(member)
            found = wait_until(
                lambda: difference_from_log(world, member), LIMIT, "the member answers"
            )
        except LabError as error:
            raise NotCheckedError(error) from error
        if not entry or "isLearner" in entry or member.id == old_id:
            self.judge(world, f"{member.name} is not a new voter: {entry}")
        elif not was_damaged and not self.force:
            self.judge(world, f"it has replaced {member.name}, whose data was good")
        else:
            self.judge(world, found[0])
            member.is_damaged = found[0] is not None


@dataclass(frozen=True)
class AbandonReplacement(Action):
    """A replacement is killed. The operator finishes it by hand, and later runs it again."""

    member: int
    after_seconds: float
    is_command = False

    @classmethod
    def choose(
        cls, random: Random, installation: Installation, faults: Sequence[Fault]
    ) -> Self | None:
        if installation.members == 1 or any(each.affects_members for each in faults):
            return None
        if not _may_edit_members(installation):
            return None
        return cls(random.randrange(installation.members), random.choice((1.0, 2.0, 3.5, 6.0)))

    def perform(self, world: World, execute: Execute) -> None:
        member = world.ranks[self.member]
        others = [each for each in world.ranks if each is not member]
        argv = ["member", "replace", member.name, "--yes", "--timeout=30s"]
        argv += world.cluster.client_flags(others)
        job = Terminal(member.machine).begin(*argv, "--force")
        job.ends_within(self.after_seconds)
        job.kill()
        job.finish()
        world.repair()
        wait_until(world.cluster.listed, LIMIT, "etcd lists its members")
        before = (member.id, member.pid())
        result = execute(Terminal(member.machine), *argv)
        wait_until(world.cluster.listed, LIMIT, "etcd lists its members")
        is_kept = before == (member.id, member.pid())
        evidence = f"{self} has stopped or removed the good {member.name}, and ends with {result}"
        world.report.judge("no-harm", None if is_kept else evidence, world.tags())


@dataclass(frozen=True)
class RestoreKeys(Action):
    """Keys are changed and then deleted by mistake, and `keys restore` brings them back."""

    at_time: bool

    @classmethod
    def choose(cls, random: Random, installation: Installation, faults: Sequence[Fault]) -> Self:
        return cls(at_time=random.random() < 0.6)

    def perform(self, world: World, execute: Execute) -> None:
        warden, witness = _warden(world), world.witness
        prefix = b"/precious/%d/" % world.report.step
        keys = [prefix + b"%d" % number for number in range(20)]

        def write(changes: Sequence[Put | Delete]) -> None:
            try:
                witness.write(witness.connect(), changes)
            except EtcdError as error:
                raise NotCheckedError(error) from error

        write([Put(key, b"old") for key in keys])
        warden.run("backup", "take", "--command-timeout=20s")
        write([Put(key, b"new") for key in keys])
        moment = time.time() + TOLERANCE
        if warden.clock.shift or not _offers(world, warden, moment + TOLERANCE):
            raise NotCheckedError("the archive does not offer the time before the deletion")
        write([Delete(prefix, is_prefix=True)])
        flags = ["--from=latest", f"--prefix={prefix.decode()}", "--apply"]
        flags += [f"--at-time={format_time(moment)}"] * self.at_time
        result = execute(warden.terminal, "keys", "restore", *flags)
        if result.code != 0:
            return
        try:
            state = wait_until(lambda: witness.connect().state(0), LIMIT, "etcd answers")
        except LabError as error:
            raise NotCheckedError(error) from error
        values = {state[key].value.decode() if key in state else "missing" for key in keys}
        is_disclosed = not self.at_time and re.search(r"\barchive\b", result.out + result.err)
        is_correct = values == {"new"} or (values == {"old"} and is_disclosed)
        self.judge(world, None if is_correct else f"the values are {sorted(values)} instead of new")


@dataclass(frozen=True)
class ClusterRestore(Action):
    """Replaces the data of all members, so its step has no faults of members."""

    is_command = False

    @classmethod
    def choose(
        cls, random: Random, installation: Installation, faults: Sequence[Fault]
    ) -> Self | None:
        if any(each.affects_members for each in faults):
            return None
        return cls(random.random() < 0.5)

    @classmethod
    def weight_with(cls, faults: Sequence[Fault]) -> float:
        return 4


@dataclass(frozen=True)
class RestoreWithEtcdutl(ClusterRestore):
    keeps_id: bool

    def perform(self, world: World, execute: Execute) -> None:
        file, witness = TOP / "etcdctl.db", world.witness
        revision = world.cluster.save_with_etcdctl(file)
        wait_until(lambda: witness.history.newest > revision + 20, LIMIT, "the witness writes")
        with witness.paused():
            event = world.record("cluster-restored")
            token = TOKEN if self.keeps_id else f"step-{world.report.step}"
            world.cluster.restore_with_etcdutl(file, token)
            witness.fork(witness.history, revision)
            world.cluster.start()
            event.ends = time.time()
        world.adopt()


@dataclass(frozen=True)
class RestoreCluster(ClusterRestore):
    """The runbook for a whole cluster, with a time that the archive offers."""

    data_is_lost: bool

    @classmethod
    def choose(
        cls, random: Random, installation: Installation, faults: Sequence[Fault]
    ) -> Self | None:
        fits = _may_edit_members(installation)
        return super().choose(random, installation, faults) if fits else None

    def perform(self, world: World, execute: Execute) -> None:
        warden, witness, cluster = _warden(world), world.witness, world.cluster
        if warden.clock.shift or not _offers(world, warden, 0):
            raise NotCheckedError("no daemon with the right time offers a restore")
        moment = choose_time(world, offered_times(world, offered_spans(warden.page()), time.time()))
        planned = warden.run(
            "restore", "plan", "latest", f"--at-time={format_time(moment)}", "-wjson"
        )
        if planned.code != 0:
            raise NotCheckedError(f"`restore plan` ends with {planned}")
        plan, history = RestorePlan(planned.out, warden.machine), witness.history_at(moment)
        if wrong := describe_revision(plan, history, moment):
            raise NotCheckedError(wrong)
        file, fallback = TOP / "plan.json", TOP / "etcdctl.db"
        file.write_text(plan.text)
        snapshot = shutil.copy(plan.file, TOP / "planned.db")
        with witness.paused():
            event = world.record("cluster-restored")
            before = witness.history, cluster.save_with_etcdctl(fallback)
            cluster.kill()
            for member in cluster.members if self.data_is_lost else ():
                member.erase()
            argv = ["restore", "run", f"--plan={file}", f"--snapshot={snapshot}"]
            results = [
                Terminal(each.machine).run(*argv, f"--member={each.name}")
                for each in cluster.members
            ]
            is_restored = False
            if failed := [result for result in results if result.code != 0]:
                world.report.skip(str(self), f"`restore run` ends with {failed[0]}")
            else:
                with world.checking(str(self)):
                    is_restored = self._start(world, plan, history)
            if is_restored:
                witness.fork(history, plan.revision)
            else:
                cluster.restore_with_etcdutl(fallback, f"step-{world.report.step}")
                witness.fork(*before)
                cluster.start()
            event.ends = time.time()
        world.adopt()

    def _start(self, world: World, plan: RestorePlan, history: History) -> bool:
        cluster = world.cluster
        if stale := [each for each in cluster.members if not each.database.exists()]:
            self.judge(world, f"the data directory of {stale[0].name} is empty")
            return False
        cluster.start()
        served = int(cluster.insist("maintenance/status")["header"]["cluster_id"])
        if served != plan.cluster_id:
            self.judge(world, "etcd serves the old cluster")
            return False
        self.judge(world, None)
        gateway = world.random.choice(cluster.members).connect()
        return compare(world, gateway, plan, history, str(self), world.tags())


@dataclass(frozen=True)
class Load(Action):
    """Work of the witness, which ends early if a fault stops it."""

    is_command = False

    def perform(self, world: World, execute: Execute) -> None:
        try:
            self.write(world)
        except EtcdError as error:
            raise NotCheckedError(error) from error

    def write(self, world: World) -> None:
        raise NotImplementedError


@dataclass(frozen=True)
class MassDeletion(Load):
    keys: int

    @classmethod
    def choose(cls, random: Random, installation: Installation, faults: Sequence[Fault]) -> Self:
        return cls(random.choice((2_000, 20_000)))

    def write(self, world: World) -> None:
        gateway = world.witness.connect()
        for first in range(0, self.keys, 500):
            puts = [Put(b"/mass/%d" % each, b"x") for each in range(first, first + 500)]
            world.witness.write(gateway, puts)
        world.witness.write(gateway, [Delete(b"/mass/", is_prefix=True)], LONG_TIMEOUT)


@dataclass(frozen=True)
class ManyLeases(Load):
    def write(self, world: World) -> None:
        gateway = world.witness.connect()
        end = time.monotonic() + 20  # a slow disk would make the step last for minutes
        for number in itertools.takewhile(lambda _: time.monotonic() < end, range(400)):
            world.witness.write_with_lease(gateway, b"/many/%d" % number, LONG_TTL)


@dataclass(frozen=True)
class Compaction(Load):
    def write(self, world: World) -> None:
        world.witness.compact()


ACTIONS: tuple[type[Action], ...] = (
    *(TakeBackup, SaveSnapshot, Defragment, ReplaceMember, AbandonReplacement, RestoreKeys),
    *(RestoreWithEtcdutl, RestoreCluster, MassDeletion, ManyLeases, Compaction),
)
