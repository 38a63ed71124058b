"""Times `recover` and a script from an encrypted bucket to empty hosts: see bench/recover.py."""

import functools
import json
import random
import shutil
import time
from collections.abc import Callable, Iterable
from dataclasses import dataclass

from lab import sandbox, ssh
from lab.destination import RCLONE_CONFIG
from lab.gateway import ALL_KEYS, LONG_TIMEOUT
from lab.history import Put
from lab.installation import Installation
from lab.machine import COMMAND_LIMIT, Job
from lab.report import Report
from lab.runner import Scenario
from lab.service import Warden
from lab.terminal import Terminal
from lab.waiting import LabError, wait_until
from lab.world import World

PLACE = "--destination=s3://copies/prod"
KEY_FILE = "/home/admin/recovery.key"
ETCD_FLAGS = {"heartbeat-interval": "100", "election-timeout": "1000"}  # etcd's defaults
KEYS_PER_MEGABYTE, CHANGED_MEGABYTES = 250, 4

# It checks the download, and serves all hosts concurrently. It cannot replay the archive.
SCRIPT = """
cd /var/tmp
grep ^AGE-SECRET-KEY- {key_file} >identity
rclone --config={rclone} cat s3:copies/prod/{copy} | age -d -i identity | zstd -dq |
  tee snapshot.db | openssl dgst -sha256 -r | grep -q ^{sha256}
restore() {{
  scp -F {config} snapshot.db $1:/var/tmp/restored.db
  ssh -F {config} $1 "sudo {etcdutl} snapshot restore /var/tmp/restored.db --name $2 \\
    --data-dir {data} --initial-cluster {members} --initial-advertise-peer-urls $3 &&
    sudo chown -R etcd: {data} && sudo systemctl start etcd"
}}
{calls}
for job in $(jobs -p); do wait $job; done
"""


@dataclass(frozen=True)
class Measurement(Scenario):
    megabytes: int
    rounds: int
    slow_link: int  # bytes per second, for one more run of `recover`

    title = "recover benchmark"
    installation = Installation(version="3.7", is_old=False, runs_as="apart", destination="s3")

    def play(self, report: Report) -> None:
        world = World(self.installation, report, flags=ETCD_FLAGS)
        report.results.append(json.dumps(measure(self, LostCluster(world, self.megabytes))))
        report.judge("recovered", None)


class LostCluster:
    """Only the bucket and the recovery key are left, and the operator is on a new host."""

    def __init__(self, world: World, megabytes: int) -> None:
        self._cluster, self._destination = world.cluster, world.destination
        self._random = random.Random(1)
        [warden] = world.wardens
        for each in (warden, self._destination, *self._cluster.members):
            each.disk.resize((2000 + 4 * megabytes) << 20)
        self._write(range(megabytes))
        self._keys = self._count_keys()
        key = self._back_up(warden)
        [self._copy] = self._destination.files("**/*.db.zst.age")
        self.copy_bytes = self._copy.stat().st_size

        operator = Warden("w2", 1, self._cluster, self._destination)
        self._machine, self._terminal = operator.machine, operator.terminal
        self._terminal.prefix += self._destination.variables
        ssh.serve(self._machine)
        self._machine.write(KEY_FILE, key, 0o600)
        for member in self._cluster.members:
            Terminal(member.machine)  # installs the binary

    def _write(self, megabytes: Iterable[int]) -> None:
        gateway = self._cluster.members[0].connect()
        for number in megabytes:
            keys = (b"/%d/%d" % (number, part) for part in range(KEYS_PER_MEGABYTE))
            gateway.txn((Put(key, self._random.randbytes(700) * 5) for key in keys), LONG_TIMEOUT)

    def _count_keys(self) -> int:
        gateway = self._cluster.members[0].connect()
        return int(gateway.call("kv/range", LONG_TIMEOUT, count_only=True, **ALL_KEYS)["count"])

    def _back_up(self, warden: Warden) -> str:
        """Fills the bucket with a backup and later changes, and returns the recovery key."""

        def keep_only_archive(section: dict) -> None:
            del section["backup"]["drill"], section["backup"]["schedules"]

        def await_copy() -> None:
            now, metric = time.time(), "destination_restorable_timestamp_seconds"
            wait_until(lambda: (warden.metrics().value(metric) or 0) > now, 900, "a copy", [], 1)

        self._destination.init_flags = [PLACE, "--encrypt"]
        warden.terminal.prefix += self._destination.variables
        warden.set_up(keep_only_archive)
        warden.start()
        await_copy()
        self._write(range(CHANGED_MEGABYTES))
        await_copy()
        warden.kill()
        [backup] = warden.directory.glob("*.db")
        self._manifest = json.loads(backup.with_suffix(".json").read_text())
        self.database_bytes = backup.stat().st_size
        shutil.rmtree(warden.directory)
        return warden.machine.path(warden.files / "recovery.key").read_text()

    def _time(self, begin: Callable[[], Job]) -> float:
        """Empties all hosts, and returns the seconds until the first acknowledged write."""
        data = self._cluster.installer.data_dir
        for member in self._cluster.members:
            member.erase()
            member.machine.shell(f"rm -rf {data}* /var/lib/etcd-warden* /var/tmp/*")
        self._machine.shell("rm -rf /var/tmp/*")
        gateway = self._cluster.members[0].connect()
        write = functools.partial(gateway.call, "kv/put", 0.5, key="YQ==")
        began, job = time.monotonic(), begin()
        try:
            wait_until(write, COMMAND_LIMIT, "a write succeeds", interval=0.02)
            seconds = time.monotonic() - began
        finally:
            result = job.finish()  # logs its output
        if result.code != 0:
            raise LabError(str(result))
        if self._count_keys() != self._keys + 1:
            raise LabError("the restored cluster has other keys than the lost one")
        return seconds

    def recover(self) -> float:
        arguments = ("recover", PLACE, f"--key-file={KEY_FILE}", "--yes")
        return self._time(lambda: self._terminal.begin(*arguments))

    def run_script(self) -> float:
        cluster = self._cluster
        calls = (f"restore {x.machine.address} {x.name} {x.peer_url} &" for x in cluster.members)
        script = SCRIPT.format(
            key_file=KEY_FILE,
            rclone=RCLONE_CONFIG,
            copy=self._copy.relative_to(self._destination.directory),
            sha256=self._manifest["sha256"],
            config=ssh.CONFIG,
            etcdutl=sandbox.BIN / "etcdutl",
            data=cluster.installer.data_dir,
            members=cluster.initial_cluster,
            calls="\n".join(calls),
        )
        return self._time(lambda: self._machine.begin("bash", "-eo", "pipefail", "-c", script))

    def limit_bandwidth(self, bytes_per_second: int) -> None:
        """Limits both directions of the operator's link."""
        limit = ("root", "tbf", "rate", f"{bytes_per_second}bps", "burst", "1mb", "latency", "50ms")
        sandbox.run("tc", "qdisc", "add", "dev", self._machine.name, *limit)
        self._machine.must("tc", "qdisc", "add", "dev", "eth0", *limit)


def measure(plan: Measurement, lost: LostCluster) -> dict[str, object]:
    rounds = [(lost.run_script(), lost.recover()) for _ in range(plan.rounds)]
    lost.limit_bandwidth(plan.slow_link)
    return {
        "script": [script for script, _ in rounds],
        "recover": [recover for _, recover in rounds],
        "slow_link": lost.recover(),
        "database_bytes": lost.database_bytes,
        "copy_bytes": lost.copy_bytes,
    }
