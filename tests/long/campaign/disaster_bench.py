"""Times `recover` and a script after the loss of all data: see bench/recover.py."""

import json
import os
import shutil
import time
from dataclasses import dataclass
from pathlib import Path

from lab import sandbox, ssh
from lab.cluster import Cluster
from lab.gateway import LONG_TIMEOUT
from lab.history import Put
from lab.installation import Installation
from lab.machine import COMMAND_LIMIT, Job
from lab.report import Report
from lab.runner import Scenario
from lab.service import Warden
from lab.terminal import Terminal
from lab.waiting import LabError, wait_until
from lab.world import World

SCRIPT = """
scp -F {config} {file} {host}:/var/tmp/snapshot.db
ssh -F {config} {host} sudo {etcdutl} snapshot restore /var/tmp/snapshot.db --name {name} \
  --data-dir {data} --initial-cluster {members} --initial-advertise-peer-urls {peer}
ssh -F {config} {host} 'rm /var/tmp/snapshot.db; sudo chown -R etcd: {data};
  sudo systemctl start etcd'
"""


@dataclass(frozen=True)
class Measurement(Scenario):
    megabytes: int
    rounds: int

    title = "recover benchmark"
    installation = Installation(version="3.6", runs_as="apart", destination="none")

    def play(self, report: Report) -> None:
        report.results.append(json.dumps(measure(self, World(self.installation, report))))
        report.judge("recovered", None)


def _await_write(cluster: Cluster, job: Job, began: float) -> float:
    gateway = cluster.members[0].connect()
    wait_until(lambda: gateway.call("kv/put", 0.5, key="YQ=="), COMMAND_LIMIT, "a write succeeds")
    seconds = time.monotonic() - began
    if (result := job.finish()).code != 0:
        raise LabError(str(result))
    return seconds


def _time_copies(cluster: Cluster, warden: Warden, file: Path) -> float:
    """No way through ssh is faster than bare copies to all machines at once."""
    began = time.monotonic()
    jobs = [
        warden.machine.begin("scp", "-F", ssh.CONFIG, file, f"{each.machine.address}:/var/tmp/bare")
        for each in cluster.members
    ]
    for result in [job.finish() for job in jobs]:
        if result.code != 0:
            raise LabError(str(result))
    seconds = time.monotonic() - began
    for member in cluster.members:
        member.machine.must("rm", "/var/tmp/bare")
    return seconds


def measure(plan: Measurement, world: World) -> dict[str, list[float]]:
    cluster, [warden] = world.cluster, world.wardens
    for disk in (warden.disk, *(member.disk for member in cluster.members)):
        disk.resize(6 << 30)
    warden.set_up()
    gateway = cluster.members[0].connect()
    for number in range(plan.megabytes):
        puts = (Put(b"/%d/%d" % (number, part), os.urandom(3900)) for part in range(250))
        gateway.txn(puts, LONG_TIMEOUT)
    warden.run("backup", "take")
    [file] = warden.directory.glob("*.db")
    for member in cluster.members:
        Terminal(member.machine)  # installs the program
    script = "".join(
        SCRIPT.format(config=ssh.CONFIG, file=file, host=each.machine.address, name=each.name,
                      data=cluster.installer.data_dir, etcdutl=sandbox.BIN / "etcdutl",
                      members=cluster.initial_cluster, peer=each.peer_url)
        for each in cluster.members
    )  # fmt: skip
    methods = {
        "script": lambda: warden.machine.begin("sh", "-ec", script),
        "recover": lambda: warden.terminal.begin("recover", "--yes"),
    }
    times: dict[str, list[float]] = {name: [] for name in (*methods, "copies")}
    for _ in range(plan.rounds):
        times["copies"].append(_time_copies(cluster, warden, file))
        for name, begin in methods.items():
            for member in cluster.members:
                member.erase()
                shutil.rmtree(member.data)  # etcdutl needs an empty directory
            began = time.monotonic()
            times[name].append(_await_write(cluster, begin(), began))
    return times
