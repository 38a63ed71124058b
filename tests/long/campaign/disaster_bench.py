"""Times `recover` and a script after the loss of all data: see tests/long/bench/recover.py."""

import json
import os
import pickle
import sys
import time
import traceback
from dataclasses import dataclass
from pathlib import Path

from lab import credentials, sandbox, ssh
from lab.cluster import Cluster
from lab.destination import Destination
from lab.gateway import LONG_TIMEOUT, encode
from lab.installation import Installation
from lab.machine import COMMAND_LIMIT, Job
from lab.report import Report
from lab.service import Warden
from lab.waiting import LabError, wait_until

SCRIPT = """
scp -F {config} {file} {host}:/var/tmp/snapshot.db
ssh -F {config} {host} etcdutl snapshot restore /var/tmp/snapshot.db --name {name} \
  --data-dir {data} --initial-cluster {members} --initial-advertise-peer-urls {peer}
ssh -F {config} {host} 'rm /var/tmp/snapshot.db; systemctl start etcd'
"""


@dataclass(frozen=True)
class Measurement:
    megabytes: int
    rounds: int

    seed = 0
    installation = Installation(members=3, version="3.6")
    player = "long.campaign.disaster_bench"
    flag = ""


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


def measure(plan: Measurement) -> dict[str, list[float]]:
    credentials.create()
    ssh.prepare(is_installed=True, uses_sudo=False)
    destination = Destination(plan.installation)
    cluster = Cluster(plan.installation, {})
    warden = Warden(1, cluster, destination)
    for disk in (warden.disk, *(member.disk for member in cluster.members)):
        disk.resize(6 << 30)
    cluster.create()
    gateway = cluster.members[0].connect()
    for number in range(plan.megabytes):
        puts = [
            {
                "request_put": {
                    "key": encode(b"/%d/%d" % (number, part)),
                    "value": encode(os.urandom(3900)),
                }
            }
            for part in range(250)
        ]
        gateway.call("kv/txn", LONG_TIMEOUT, success=puts)
    warden.run("backup", "take")
    [file] = warden.directory.glob("*.db")
    for member in cluster.members:
        ssh.serve(member.machine)
    script = "".join(
        SCRIPT.format(config=ssh.CONFIG, file=file, host=each.machine.address, name=each.name,
                      data=each.data, members=cluster.initial_cluster, peer=each.peer_url)
        for each in cluster.members
    )  # fmt: skip
    ways = {
        "script": lambda: warden.machine.begin("sh", "-ec", script),
        "recover": lambda: warden.begin("recover", "--yes", f"--ssh-config={ssh.CONFIG}"),
    }
    times: dict[str, list[float]] = {name: [] for name in (*ways, "copies")}
    for _ in range(plan.rounds):
        times["copies"].append(_time_copies(cluster, warden, file))
        for name, begin in ways.items():
            for member in cluster.members:
                member.erase()
            began = time.monotonic()
            times[name].append(_await_write(cluster, begin(), began))
    return times


def main(binary: Path, directory: Path) -> None:
    plan: Measurement = pickle.loads((directory / "plan.pickle").read_bytes())
    report, logs = Report(), directory
    try:
        sandbox.prepare(binary, plan.installation.version, directory)
        logs = sandbox.LOGS
        (logs / "times.json").write_text(json.dumps(measure(plan)))
        report.judge("recovered", None)
    except Exception as error:
        traceback.print_exc()
        report.error = f"{type(error).__name__}: {error}"
    report.save(logs / "report.json")
    os._exit(0)  # the kernel ends the servers


if __name__ == "__main__":
    main(*map(Path, sys.argv[1:]))
