#!/usr/bin/env -S python3 -B
"""Is a member that has skipped writes reported, by the daemon and by `status`?"""

import json
import re
import unittest

from harness.support import LabTest, cluster_section, write_config

from lab.waiting import wait_until

SKIPPED = 5


class SkippedWrites(LabTest):
    def setUp(self) -> None:
        self.cluster = self.start_cluster("three", size=3)
        section = cluster_section(self.cluster, backup={"directory": str(self.state / "backups")})
        self.config = write_config(self.state / "warden.yaml", [section])
        leader = self.cluster.leader()
        self.victim = next(each for each in self.cluster.members if each is not leader)

    def skip_writes(self) -> None:
        """Advances the victim's consistent index past writes that it lacks, as etcd 3.5.0 could."""
        leader = self.cluster.leader()
        self.victim.stop()
        for number in range(SKIPPED):
            self.cluster.etcdctl("put", f"/skipped/{number}", "x", endpoints=[leader.client_url])
        status = self.cluster.etcdctl(
            "endpoint", "status", "--write-out=json", endpoints=[leader.client_url]
        )
        index = json.loads(status)[0]["Status"]["raftIndex"].to_bytes(8, "big")
        database = self.victim.data / "member/snap/db"
        field = re.compile(rb"(?<=consistent_index).{8}", re.DOTALL)
        database.write_bytes(field.sub(lambda _: index, database.read_bytes()))
        self.victim.start()
        self.cluster.wait_healthy()

    def unhealthy(self) -> dict[str, int]:
        """The members that `status` fails for, and how many of its findings name each."""
        done = self.command.run("status", f"--config.file={self.config}", "-w=json")
        found = {
            each["name"]: sum(one["cause"] == "data_differs" for one in each["findings"])
            for each in json.loads(done.stdout)
            if not each["healthy"]
        }
        self.assertEqual(1 if found else 0, done.returncode, done.stdout)
        return found

    def test_the_gap_and_the_backup_both_report_the_member(self) -> None:
        self.assertEqual({}, self.unhealthy())
        self.skip_writes()
        self.assertEqual({self.victim.name: 1}, self.unhealthy())

        # The cluster is idle, so the victim never reaches the revision of the snapshot.
        self.command.output("backup", "take", f"--config.file={self.config}")
        saved = self.command.output(
            "snapshot", "get", "latest", f"/skipped/{SKIPPED - 1}", f"--config.file={self.config}"
        )
        self.assertEqual("x", saved)
        self.assertEqual({self.victim.name: 2}, self.unhealthy())

        # Backups usually spare the leader, but must keep checking one that has differed.
        victim_id = f"{self.cluster.status()[self.victim.name]['header']['member_id']:x}"
        leader = self.cluster.leader()
        if leader is not self.victim:
            self.cluster.etcdctl("move-leader", victim_id, endpoints=[leader.client_url])
        self.command.output("backup", "take", f"--config.file={self.config}")
        newest = max((self.state / "backups").glob("2*.json"))
        votes = json.loads(newest.read_text())["verification"]["votes"]
        self.assertIn({"member_id": victim_id, "agrees": False}, votes)

        warden = self.serve(self.config)

        def has(metric: str, alert: str) -> bool:
            return bool(warden.page().select(metric, alert=alert, member=self.victim.name))

        wait_until(lambda: has("problem", "EtcdHashMismatch"), 60, "the alert is raised", [warden])
        wait_until(lambda: has("finding", "EtcdRevisionDivergence"), 60, "the gap lasts", [warden])
        self.assertEqual({self.victim.name: 2}, self.unhealthy())


if __name__ == "__main__":
    unittest.main()
