#!/usr/bin/env -S python3 -B
"""Kills `restore run` and `restore undo` (SIGKILL) at random and at chosen moments, many times.

Three members by one plan: one with its data in one directory, one with the WAL apart, and one that
lost its disk. After every kill the old data is whole, and so is the new as soon as the journal says
so. What was interrupted is then brought to an end, by the same command or by `restore undo`, and is
killed on the way now and then: the new data is in place and the old beside it, both byte for byte,
or all is as it was. In the end the members start as one cluster that has the snapshot's keys.

Where strace may be used, most kills come exactly before one of the system calls that change a
directory or make a change durable, each of them once.
"""

import random
import shutil
import time
import unittest
from collections.abc import Callable
from pathlib import Path

from harness import killing
from harness.killing import Ended, Point
from harness.replaced import STATES, Replaced
from harness.seed import SEED
from harness.support import BINARY, THOROUGH, LabTest

from lab import keys, ports
from lab.loopback import Command, EtcdCluster, Ports
from lab.waiting import LabError

RESTORES = 200 if THOROUGH else 12
KEYS, VALUE_BYTES = 128, 64 * 1024
# Of the first kills, if strace may be used; others come at random, or as soon as a state is seen.
EXACT_SHARE = 5 / 6
KILLED_AGAIN = 0.6  # what follows a kill is killed, too, at most so often in a row:
KILLS_IN_A_ROW = 3
ASKED_ANYWAY = 0.5  # a run while an undo is not over
ENDINGS = (("run",), ("run",), ("undo",), ("undo",), ("undo", "run"), ("run", "undo"))

Blow = Callable[[list[str]], Ended]


def make_plan(state: Path, cluster: EtcdCluster, values: dict[str, str]) -> Path:
    """Of a snapshot of the running cluster, which then goes on, is stopped and loses a disk."""
    snapshot, plan = state / "snapshot.db", state / "plan.json"
    cluster.etcdctl("snapshot", "save", str(snapshot), endpoints=cluster.endpoints[:1])
    keys.fill(cluster, len(values) // 4, VALUE_BYTES, prefix="later")
    cluster.stop()
    shutil.rmtree(cluster.members[2].data)
    places = [f"--data-dir={member.name}={member.data}" for member in cluster.members]
    places.append(f"--wal-dir={cluster.members[1].name}={cluster.members[1].data}-wal")
    Command(BINARY).output("restore", "plan", snapshot, f"--output={plan}", *places)
    return plan


class Restores:
    """Members that are restored, over and over."""

    def __init__(self, members: list[Replaced], seed: int, exact: bool) -> None:
        self._random = random.Random(seed)
        self._members = members
        self._exact = exact
        self._points: list[tuple[Replaced, Point]] = []
        self._undo_points: list[Point] = []
        self._took = {"run": 0.0, "undo": 0.0}  # seconds
        self._nothing_to_undo: dict[str, str] = {}  # the error of a second undo, by member
        self.kills = 0

    def measure(self) -> None:
        """Undisturbed restores and undos, which say what is to come of every other."""
        for member in self._members:
            self._time("run", member)
            self._must("verify", member, killing.run(["snapshot", "verify", str(member.data)]))
            member.learn()
            self._time("undo", member)
            again = killing.run(member.command("undo"))
            self._must_refuse(again, str(member.data), member)
            self._nothing_to_undo[member.name] = again.words.splitlines()[-1]
            member.check_undone()
            member.reset()
            if not self._exact:
                continue
            points = killing.points_of(member.command("run"))
            self._points += [(member, point) for point in points]
            member.check_done()
            for point in killing.points_of(member.command("undo")):
                if point not in self._undo_points:
                    self._undo_points.append(point)
            member.reset()

    def _time(self, step: str, member: Replaced) -> None:
        started = time.monotonic()
        self._must(step, member, killing.run(member.command(step)))
        self._took[step] = max(self._took[step], time.monotonic() - started)

    def strikes(self, count: int) -> list[tuple[Replaced, Blow]]:
        """Whom the first blow of each restore hits, and when."""
        chosen = self._random.sample(
            self._points, min(len(self._points), round(count * EXACT_SHARE))
        )
        blows = [(member, self._exactly(point)) for member, point in chosen]
        for number in range(count - len(blows)):
            member = self._members[number % len(self._members)]
            if number % 2 == 0:
                blows.append((member, self._at_random("run")))
            else:
                # Each state in turn, and the later ones with each number of moves.
                state = STATES[number // 2 % STATES.index("undoing")]
                moved = self._random.randrange(3) if state == "swapping" else 0
                blows.append((member, self._at_state(member, state, moved)))
        self._random.shuffle(blows)
        return blows

    def strike(self, member: Replaced, blow: Blow) -> None:
        """One restore that is killed, and brought to an end in one of several ways."""
        self._hit("run", member, blow)
        for step in self._random.choice(ENDINGS):
            self._bring_to_end(step, member)
        member.reset()

    def _bring_to_end(self, step: str, member: Replaced) -> None:
        for _ in range(KILLS_IN_A_ROW):
            if self._random.random() >= KILLED_AGAIN:
                break
            self._hit(step, member, self._any_blow(step, member))
        if member.state() == "undoing" and self._random.random() < ASKED_ANYWAY:
            # What an undo has begun only an undo ends.
            ended = killing.run(member.command("run"))
            self._must_refuse(ended, "restore undo --data-dir", member)
            member.check_nothing_lost()
        self._finish(step, member)

    def _finish(self, step: str, member: Replaced) -> None:
        state = member.state()
        ended = killing.run(member.command(step))
        if step == "run":
            if state == "done":
                self._must_refuse(ended, "--again", member)
            else:
                self._must(step, member, ended)
            member.check_done()
            return
        if state == "nothing to undo":
            self._must_refuse(ended, self._nothing_to_undo[member.name], member)
        else:
            self._must(step, member, ended)
        member.check_undone()

    def _hit(self, step: str, member: Replaced, blow: Blow) -> None:
        refused = ("done",) if step == "run" else ("nothing to undo",)
        may_fail = member.state() in refused
        ended = blow(member.command(step))
        if ended.killed:
            self.kills += 1
        elif not may_fail:
            self._must(step, member, ended)
        member.check_nothing_lost()

    def _any_blow(self, step: str, member: Replaced) -> Blow:
        if self._exact and self._random.random() < EXACT_SHARE:
            if step == "undo":
                return self._before(self._random.choice(self._undo_points))
            return self._before(self._random.choice(self._points)[1])
        if self._random.random() < 0.5:
            return self._at_random(step)
        states = ("undoing", "undone") if step == "undo" else STATES[: STATES.index("undoing")]
        return self._at_state(member, self._random.choice(states), self._random.randrange(3))

    @staticmethod
    def _exactly(point: Point) -> Blow:
        """For a first blow, when the command makes the same calls as when they were counted."""

        def blow(command: list[str]) -> Ended:
            ended = killing.kill_before(command, point)
            if not ended.killed:
                raise LabError(f"{' '.join(command)} has not come to {point}: {ended}")
            return ended

        return blow

    @staticmethod
    def _before(point: Point) -> Blow:
        return lambda command: killing.kill_before(command, point)

    def _at_random(self, step: str) -> Blow:
        seconds = self._random.uniform(0, 1.1 * self._took[step])
        return lambda command: killing.kill_after(command, seconds)

    def _at_state(self, member: Replaced, state: str, moved: int) -> Blow:
        """As soon as the journal shows it, or has gone past it."""

        def seen(known: frozenset[str]) -> bool:
            return any(
                journal["id"] not in known
                and STATES.index(journal["state"]) >= STATES.index(state)
                and (state != "swapping" or journal["moved"] >= moved)
                for journal in member.journals()
            )

        def blow(command: list[str]) -> Ended:
            # Those that are over already show nothing of this command.
            over = frozenset(
                journal["id"]
                for journal in member.journals()
                if journal["state"] == "undone" or (journal["state"] == "done" and "run" in command)
            )
            return killing.kill_once(command, lambda: seen(over))

        return blow

    @staticmethod
    def _must(step: str, member: Replaced, ended: Ended) -> None:
        if ended.code != 0:
            raise LabError(f"{step} of {member.name} does not come to its end: {ended}")

    @staticmethod
    def _must_refuse(ended: Ended, words: str, member: Replaced) -> None:
        if ended.code != 1 or words not in ended.words:
            raise LabError(f"{member.name}: not refused in these words, {words!r}: {ended}")


def check_cluster(cluster: EtcdCluster, members: list[Replaced], values: dict[str, str]) -> None:
    """The restored members start, and have the keys of the snapshot and no other."""
    for member in members:
        if (ended := killing.run(member.command("run"))).code != 0:
            raise LabError(f"{member.name} cannot be restored in the end: {ended}")
        member.check_done()
    with cluster:
        if (count := keys.count_keys(cluster)) != len(values):
            raise LabError(f"the restored cluster has {count} keys, not {len(values)}")
        if keys.read_hashes(cluster, list(values)) != values:
            raise LabError("a key of the restored cluster has another value than in the snapshot")


class KilledRestores(LabTest):
    def test_nothing_is_lost_and_the_members_start(self) -> None:
        cluster = self.make_cluster("etcd", Ports.pairs(ports.claim(6)))
        apart = cluster.members[1]
        apart.argv.append(f"--wal-dir={apart.data}-wal")
        with cluster:
            values = keys.fill(cluster, KEYS, VALUE_BYTES)
            plan = make_plan(self.state.path, cluster, values)
        members = []
        for etcd in cluster.members:
            wal = Path(f"{etcd.data}-wal")
            directories = [etcd.data, wal] if wal.exists() else [etcd.data]
            members.append(Replaced(etcd.name, plan, directories))
        restores = Restores(members, SEED, killing.can_kill_before_calls())
        restores.measure()
        for member, blow in restores.strikes(RESTORES):
            restores.strike(member, blow)
        self.assertGreater(restores.kills, 0)
        check_cluster(cluster, members, values)


if __name__ == "__main__":
    unittest.main()
