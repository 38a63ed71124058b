#!/usr/bin/env -S python3 -B
"""Does a restore bring back the members that the cluster really had? Two of the three joined as
learners, as kubeadm has it, one moved to another peer URL, and a fourth was removed: what the
database says of that differs from version to version."""

import json
import shutil
import unittest
from pathlib import Path
from typing import Any

from harness.support import BINARY, cluster_section, write_config

# isort: split
from lab import ports
from lab.loopback import Command, EtcdMember, Ports
from lab.release import SnapshotStatus
from lab.waiting import wait_until
from harness.restores import RestoreTest, place_flags
from harness.versions import PATCHES, for_every_minor

Places = dict[str, list[str]]  # peer URLs by name
DOUBT = "`etcdctl member list`"  # the advice for a member list that may be wrong


class Members(RestoreTest):
    peers: Places
    saved: Path

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.cluster = cls.start_cluster(size=1, release=cls.release)
        for pair in Ports.pairs(ports.claim(6)):
            cls.join(f"joined-{pair.peer}", pair)
        removed = cls.cluster.added.pop()
        cls.cluster.etcdctl("member", "remove", cls.id_of(removed))
        removed.kill()
        moved = cls.cluster.added[-1]
        url = moved.peer_url.replace("127.0.0.1", "localhost")
        cls.cluster.etcdctl("member", "update", cls.id_of(moved), f"--peer-urls={url}")
        cls.cluster.members += cls.cluster.added
        cls.cluster.added.clear()
        cls.peers = {each["name"]: each["peerURLs"] for each in cls.listed().values()}
        assert len(cls.peers) == 3, cls.peers
        (cls.state / "saved").mkdir()
        cls.saved = cls.state / "saved" / "s.db"
        cls.save(cls.saved)

    @classmethod
    def id_of(cls, member: EtcdMember) -> str:
        [found] = [key for key, each in cls.listed().items() if member.peer_url in each["peerURLs"]]
        return found

    @classmethod
    def join(cls, name: str, pair: Ports) -> None:
        member = cls.cluster.add_member(name, pair, learner=True)
        member.start()
        promote = ("member", "promote", cls.id_of(member))
        wait_until(lambda: cls.cluster.etcdctl(*promote), 30, f"{name} votes", [member], 0.2)
        wait_until(lambda: name in cls.cluster.status(), 30, f"{name} answers", [member])

    @classmethod
    def save(cls, file: Path) -> None:
        Command(BINARY).output("snapshot", "save", file, *cls.cluster.client_flags())

    def plan_of(self, *snapshot: str | Path) -> tuple[Places, list[str]]:
        """The members that would be restored, and what is said of them."""
        flags = ["--etcd-version", self.release.version, "-w", "json"]
        done = self.restore("plan", *snapshot, *flags)
        self.assertEqual(0, done.returncode, done.stderr)
        plan = json.loads(done.stdout)
        members = {each["name"]: each["peer_urls"] for each in plan["cluster"]["members"]}
        remarks = [each for each in plan["remarks"] if each["about"] in ("members", "learners")]
        return members, [each["text"] for each in remarks if each["risk"]]

    def members_in(self, members: list[dict[str, Any]]) -> Places:
        """Checks a list as etcd-warden writes it; every member of the cluster is a voter."""
        self.assertEqual({False}, {each["is_learner"] for each in members})
        self.assertEqual(set(self.listed()), {each["id"] for each in members})
        for each in members:
            self.assertEqual(self.listed()[each["id"]]["clientURLs"], each["client_urls"])
        return {each["name"]: each["peer_urls"] for each in members}

    def test_a_saved_file_knows_them(self) -> None:
        self.assertEqual((self.peers, []), self.plan_of(self.saved))
        status = json.loads(self.command.output("snapshot", "status", self.saved, "-w", "json"))
        self.assertEqual(self.peers, self.members_in(status["contents"]["members"]))
        self.assertEqual(status["hash"], SnapshotStatus.of(self.saved, self.release).hash)

    def test_nobody_who_counts_files_meets_another_one(self) -> None:
        seen = [each.name for each in self.saved.parent.iterdir() if each.name[0] != "."]
        self.assertEqual([self.saved.name], seen)

    def test_a_list_is_that_of_its_file_and_no_other(self) -> None:
        """Renamed, the file is still known; other content under its name is not."""
        directory = self.state / "moved"
        shutil.copytree(self.saved.parent, directory)
        renamed = (directory / "s.db").rename(directory / "renamed.db")
        self.assertEqual((self.peers, []), self.plan_of(renamed))
        other = self.start_cluster("other", 1, release=self.release, is_old=False)  # not a clone
        other.etcdctl("snapshot", "save", str(directory / "s.db"))
        members, _ = self.plan_of(directory / "s.db")
        self.assertEqual({"etcd-1": [other.members[0].peer_url]}, members)

    def test_a_bare_file_is_doubted_where_etcd_does_not_maintain_its_list(self) -> None:
        directory = self.state / "bare"
        directory.mkdir()
        bare = Path(shutil.copy(self.saved, directory))
        members, risks = self.plan_of(bare)
        doubts = [risk for risk in risks if DOUBT in risk]
        self.assertEqual(0 if self.since("3.6") else 1, len(doubts), risks)
        if self.version in PATCHES:
            first = self.cluster.members[0]
            self.assertEqual({first.name: [first.peer_url]}, members)
            [doubt] = doubts
            for member in self.cluster.members[1:]:
                self.assertIn(f"NAME={member.peer_url}", doubt)
        else:
            self.assertEqual((self.peers, doubts), (members, risks))
        # A member without a name may have been running, so the plan must offer to add it.
        self.assertEqual([], [risk for risk in risks if "--initial-cluster" not in risk])

    def test_a_backup_knows_them_wherever_it_is(self) -> None:
        far = {"name": "far", "remote": str(self.state / "far"), "compression": "none"}
        backup = {"directory": "backups", "destinations": [far]}
        section = cluster_section(self.cluster, backup=backup)
        config = f"--config.file={write_config(self.state / 'warden.yaml', [section])}"
        self.command.output("backup", "take", config)
        directory = self.state / "backups"
        [file] = directory.glob("*.json")
        manifest = json.loads(file.read_text())
        self.assertEqual(self.peers, self.members_in(manifest["cluster"]["members"]))
        self.assertEqual((self.peers, []), self.plan_of("latest", config))
        self.assert_older_backup_is_restored(config, file)
        self.command.output("backup", "copy", config)
        shutil.rmtree(directory)
        self.command.output("backup", "rebuild", config)
        self.command.output("backup", "fetch", "latest", config)
        self.assertEqual((self.peers, []), self.plan_of("latest", config))
        [fetched] = directory.glob("*.db")
        self.assertEqual((self.peers, []), self.plan_of(fetched))

    def assert_older_backup_is_restored(self, config: str, file: Path) -> None:
        """Its manifest has no list of members yet; a newer one has their names."""
        manifest = json.loads(file.read_text())
        listed = manifest["cluster"].pop("members")
        file.write_text(json.dumps(manifest))
        self.command.output("backup", "take", config)
        members, _ = self.plan_of(manifest["id"], config)
        self.assertEqual({each["name"] for each in listed}, set(members))

    def test_they_live_again(self) -> None:
        """Each with the name and the URLs that it had; the check finds all of them."""
        file = self.state / "plan.json"
        self.cluster.stop()
        self.addCleanup(self.go_back)
        version = f"--etcd-version={self.release.version}"
        self.make_plan(self.saved, file, version, *place_flags(self.cluster.members))
        for member in self.cluster.members:
            self.run_plan(file, member.name)
        self.cluster.start()
        self.cluster.wait_healthy()
        self.assertEqual(
            self.peers, {each["name"]: each["peerURLs"] for each in self.listed().values()}
        )
        self.assert_check_passes(self.cluster, file)

    def go_back(self) -> None:
        self.cluster.stop()
        for member in self.cluster.members:
            self.undo(member.data)
        self.cluster.start()
        self.cluster.wait_healthy()


def load_tests(
    loader: unittest.TestLoader, _tests: unittest.TestSuite, _pattern: str | None
) -> unittest.TestSuite:
    return for_every_minor(loader, [Members])


if __name__ == "__main__":
    unittest.main()
