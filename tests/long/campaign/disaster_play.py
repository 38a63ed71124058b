"""Damages a cluster, calls only `recover --yes`, and compares the result with the witness."""

import json
import os
import pickle
import re
import sys
import time
import traceback
from pathlib import Path
from typing import Any

from lab import credentials, sandbox, ssh
from lab.cluster import PEER_PORT, Cluster, Member
from lab.destination import Destination
from lab.disk import make_private
from lab.history import Delete, Put, UnknownStateError, describe_difference
from lab.machine import START_LIMIT, Job, Result
from lab.report import Report
from lab.service import Warden, format_time
from lab.waiting import wait_until
from lab.witness import LEDGER, Witness
from long.campaign.disaster import DESTROYING, Disaster

# The words with which a refusal must name each cause.
CAUSES = {
    "offline": "state of {} is unknown",
    "disk-full": "space",
    "cut": "no connection|firewall|{} .* does not work",
}


class Play:
    def __init__(self, disaster: Disaster, report: Report) -> None:
        self.disaster, self.report = disaster, report
        credentials.create()
        ssh.prepare(disaster.is_installed, disaster.uses_sudo)
        destination = Destination(disaster.installation)
        self.cluster = Cluster(disaster.installation, {})
        self.warden = Warden(1, self.cluster, destination)
        self.damages = dict(zip(self.cluster.members, disaster.damages, strict=True))
        self.cuts: dict[Member, str] = {}
        self.gone: list[Member] = []
        self.flags = [f"--ssh-config={ssh.CONFIG}", "--yes", "-w=json", "--timeout=60s"]
        self.cluster.create()
        for member in self.cluster.members:
            ssh.serve(member.machine)
        self.witness = Witness(self.cluster, disaster.seed)
        self.witness.start()
        self.warden.start()

    def write(self, member: Member, *changes: Put | Delete) -> int:
        self.witness.write(member.connect(), changes, START_LIMIT)
        return self.witness.history.newest

    def await_archive(self) -> int:
        """Returns a revision that the backups have."""
        revision, now = self.write(self.cluster.members[0], Put(b"/archived", b"1")), time.time()
        kind = "archive_copy" if self.disaster.loses_backups else "archive"
        wait_until(
            lambda: self.warden.metrics().value(f"{kind}_covered_timestamp_seconds") > now,
            *(START_LIMIT, "the archive has the write"),
            interval=0.5,
        )
        return revision

    def delete_by_mistake(self) -> None:
        time.sleep(1.5)
        self.flags.append(f"--at-time={format_time(time.time())}")
        time.sleep(1.5)
        self.deleted = self.write(self.cluster.members[0], Delete(b"/", is_prefix=True))
        self.await_archive()

    def strike(self) -> None:
        """Makes the damage, and finds the lowest revision that a recovery may keep."""
        wait_until(lambda: self.warden.page()["backups"]["archive"]["restorable"], 90, "a backup")
        self.floor = self.await_archive()
        if self.disaster.is_deletion:
            self.delete_by_mistake()
        if self.disaster.loses_backups:
            self.warden.kill()
            make_private(self.warden.directory, sandbox.SERVICE_USER)
        for member, damage in self.damages.items():
            # This member has acknowledged the write, so it is in its log.
            if damage not in {*DESTROYING, "offline"} and not self.disaster.is_deletion:
                self.floor = self.write(member, Put(b"/last", member.name.encode()))
                self.floor = self.witness.history.acknowledgements[-1].revision
                break
        for member, damage in self.damages.items():
            if damage not in ("none", "cut"):
                member.kill()

    def damage(self, member: Member, damage: str) -> None:
        if damage in ("erased", "restarted-empty"):
            member.erase()
        elif damage == "log-damaged":
            [log] = (member.data / "member" / "wal").glob("*.wal")
            with log.open("r+b") as file:
                file.seek(file.read(1 << 20).index(LEDGER.value) + 1000)
                file.write(b"damage")
        elif damage == "database-damaged":
            with member.database.open("r+b") as file:
                file.write(bytes(8192))
        elif damage == "offline":
            member.machine.set_online(False)
        elif damage == "disk-full":
            member.disk.fill()
        elif damage == "cut":
            rules = f"tcp dport {PEER_PORT} drop; tcp sport {PEER_PORT}"
            self.cuts[member] = member.machine.drop(rules)

    def begin(self, *more: str, on_member: bool = False) -> Job:
        flags = [*self.flags, *more, *(f"--gone={each.name}" for each in self.gone)]
        if on_member:
            own = next(each for each, damage in self.damages.items() if damage != "offline")
            flags += [*self.cluster.client_flags(self.cluster.members), "--report=/tmp/report"]
            return own.machine.begin("etcd-warden", "recover", *flags)
        return self.warden.begin("recover", f"--identity={credentials.AGE_IDENTITY}", *flags)

    def recover(self, kills_after: tuple[float, ...] = ()) -> Result:
        """Also notes the revision that the last plan has promised."""
        for seconds in kills_after:
            job = self.begin()
            if not job.ends_within(seconds):
                job.kill()
            result = self.note_plan(job.finish())
            if result.code >= 0:
                return result
        # Without the configuration, a member can only continue.
        is_begun = kills_after and "Put the new data in place" in result.err
        on_member = self.disaster.changes_machine and is_begun and "Take a" not in result.err
        result = self.note_plan(self.begin(on_member=bool(on_member)).finish())
        while "another recovery uses this machine; run" in result.err:
            result = self.note_plan(self.begin().finish())
        return result

    def note_plan(self, result: Result) -> Result:
        self.report.note(f"recover ends with {result}")
        promised = re.findall(r"(?:keeps|goes back to|it has) revision (\d+)", result.err)
        if promised and "Stop the old cluster" in result.err:
            self.kept = int(promised[-1])
        self.said += result.err
        return result

    def cure(self, result: Result) -> bool:
        """Judges a refusal, and ends the causes that it names as an operator would."""
        answer: Any = json.loads(result.out or "{}")
        said = " ".join([answer.get("error") or result.err, *answer.get("obstacles", [])])
        named = [
            member
            for member, damage in self.damages.items()
            if damage in CAUSES and re.search(CAUSES[damage].format(member.name), said)
        ]
        # A cut or a lost machine also keeps a replacement from being safe.
        if not self.report.judge("true-cause", None if named else f"{result}: {said}"):
            return False
        for member in named:
            damage, self.damages[member] = self.damages[member], "stopped"
            if damage == "disk-full":
                member.disk.free()
            elif damage == "cut":
                member.machine.admit(self.cuts[member])
                member.kill()  # its connections would stay silent for minutes
            elif f"--gone {member.name}" in said and len(self.gone) + 1 < len(self.damages):
                self.gone.append(member)
                self.damages[member] = "gone"
            else:
                member.machine.set_online(True)
        return True

    def check_result(self, newest: int) -> None:
        judge = self.report.judge
        kept = self.kept or newest
        if self.disaster.is_deletion:
            judge("restored-time", None if kept < self.deleted else f"{kept} has the deletion")
        judge("least-loss", None if kept >= self.floor else f"{kept} is before {self.floor}")
        left = [each for each in self.cluster.members if each not in self.gone]
        for member in self.gone:
            member.is_damaged = True
        listed = left[0].connect().call("cluster/member/list")["members"]
        voters = sorted(each["name"] for each in listed if not each.get("isLearner"))
        judge("members", None if voters == [each.name for each in left] else f"voters: {voters}")
        try:
            expected = self.witness.state(self.witness.history, kept)
        except UnknownStateError as reason:
            self.report.skip("restored-keys", reason)
            expected = None
        for member in left:
            member.connect().call("kv/put", START_LIMIT, key="YQ==", value="YQ==")
            if expected is not None:
                judge("restored-keys", describe_difference(expected, member.connect().state(kept)))
            self.check_machine(member)

    def check_machine(self, member: Member) -> None:
        def find_left_over() -> str:
            names = ("-name", "work", "-o", "-name", "etcd-warden.*")
            return member.machine.must("find", "/var/lib", *names)

        try:
            wait_until(lambda: not find_left_over(), 10, "the copies are removed")
        finally:
            self.report.judge("nothing-left", find_left_over() or None)
        if self.disaster.damages[self.cluster.members.index(member)] not in (
            "erased",
            "restarted-empty",
        ):
            is_kept = any(
                each.stat().st_ino == self.inodes[member] for each in member.disk.path.rglob("db")
            )
            self.report.judge("nothing-deleted", None if is_kept else f"{member} lost its old data")

    def check_undo(self, newest: int) -> None:
        result = self.begin("--undo").finish() if not self.disaster.is_deletion else None
        if result is None:
            self.flags.pop()
            result = self.begin("--undo").finish()
        self.report.judge("undo", None if result.code == 0 else str(result))
        expected = self.witness.state(self.witness.history, newest)
        for member in self.cluster.members:
            wait_until(member.connect().revision, START_LIMIT, f"{member} answers again")
            self.report.judge("undo", describe_difference(expected, member.connect().state(newest)))

    def check_return(self) -> None:
        """The machines that were gone come back with their old data, and join."""
        returned, self.gone = self.gone, []
        self.flags = [each for each in self.flags if not each.startswith("--at-time")]
        for member in returned:
            member.machine.set_online(True)
        hosts = [f"--host={each.name}={each.machine.address}" for each in returned]
        if hosts:
            result = self.begin(*hosts).finish()
            self.report.judge("return", None if result.code == 0 else str(result))
        for member in returned:
            found = member.connect().call("kv/range", key="YQ==")
            self.report.judge("return", None if "kvs" in found else f"{member} has old data")

    def check_other_commands(self) -> None:
        """The other commands that use ssh, an unknown host key, and two operators at once."""
        judge, (first, second, _) = self.report.judge, self.cluster.members
        program = ("env", "--chdir=/tmp", f"ETCD_WARDEN_CONFIG={self.warden.config}", "etcd-warden")

        def begin(*words: str) -> Job:
            return self.warden.machine.begin(
                *program, *words, "--yes", f"--ssh-config={ssh.CONFIG}"
            )

        def expect(has_key: bool, *words: str) -> None:
            result = begin(*words).finish()
            wait_until(second.connect().revision, START_LIMIT, f"{second} answers")
            found = "kvs" in second.connect().call("kv/range", key="Yg==")
            judge(
                " ".join(words[:2]), None if (result.code, found) == (0, has_key) else str(result)
            )

        self.warden.run("restore", "plan", "latest", "--output=/tmp/plan.json")
        first.connect().call("kv/put", key="Yg==")
        expect(False, "restore", "run", "--plan=/tmp/plan.json", "--all-members")
        expect(True, "restore", "undo", "--all-members")
        second.erase()
        expect(True, "member", "replace", second.name, "--remote")
        known, inode = ssh.KNOWN_HOSTS.read_text(), first.database.stat().st_ino
        ssh.KNOWN_HOSTS.write_text("")
        result = begin("recover", "--from=latest").finish()
        is_refused = "Host key" in result.err and first.database.stat().st_ino == inode
        judge("host-key", None if is_refused and not ssh.KNOWN_HOSTS.read_text() else str(result))
        ssh.KNOWN_HOSTS.write_text(known)
        for member in (first, second):
            member.erase()
        results = [job.finish() for job in [begin("recover"), begin("recover")]]
        rebuilds = sum("Stop the old cluster" in each.out for each in results)
        is_right = rebuilds <= 1 and all(
            r.code == 0 or "another recovery" in r.err for r in results
        )
        judge("one-operator", None if is_right else ", ".join(map(str, results)))

    def run(self) -> None:
        self.kept, self.said = 0, ""
        self.inodes = {each: each.database.stat().st_ino for each in self.cluster.members}
        self.strike()
        with self.witness.paused():
            newest = max(each.revision for each in self.witness.history.acknowledgements)
            for member, damage in self.damages.items():
                self.damage(member, damage)
            for member in (k for k, damage in self.damages.items() if damage == "restarted-empty"):
                member.start()
                time.sleep(3)
            result = self.recover(self.disaster.kills_after)
            for _ in self.cluster.members:
                if result.code == 0 or not self.cure(result):
                    break
                result = self.recover()
            if not self.report.judge("recovered", None if result.code == 0 else str(result)):
                return
            self.report.passed[f"way-{json.loads(result.out)['way']}"] += 1
            self.check_result(newest)
            if self.disaster.has_return:
                self.check_return()
            if self.disaster.tries_other_commands:
                self.check_other_commands()
            if self.disaster.undoes:
                self.check_undo(newest)


def main(binary: Path, directory: Path) -> None:
    disaster: Disaster = pickle.loads((directory / "plan.pickle").read_bytes())
    report, logs = Report(), directory
    try:
        sandbox.prepare(binary, disaster.installation.version, directory)
        logs = sandbox.LOGS
        Play(disaster, report).run()
    except Exception as error:
        traceback.print_exc()
        report.error = f"the disaster could not be played: {type(error).__name__}: {error}"
    report.save(logs / "report.json")
    os._exit(0)  # the kernel ends the threads and the servers


if __name__ == "__main__":
    main(*map(Path, sys.argv[1:]))
