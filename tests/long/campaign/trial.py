"""Restores a plan on the spare machine, and compares a restored etcd with the log."""

import json
import re
import shutil
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from lab.gateway import PORT, EtcdClient
from lab.history import History, State
from lab.installation import PEER_PORT
from lab.machine import START_LIMIT, Machine
from lab.sandbox import LOGS, TOP
from lab.waiting import LabError, wait_until
from lab.witness import LONG_TTL, describe_restored
from lab.world import World

DATA = TOP / "trial"
PLAN = TOP / "trial.json"
SNAPSHOT = TOP / "trial.db"


class RestorePlan:
    """The output of `restore plan -w json`."""

    def __init__(self, text: str, machine: Machine | None = None) -> None:
        """`machine` has made the plan, and has its snapshot."""
        self.text = text
        fields: Any = json.loads(text)
        self.file = machine and machine.path(fields["snapshot"]["file"])
        self.revision: int = (fields.get("moment") or fields["snapshot"])["revision"]
        self.cluster_id = int(fields["cluster"]["id"], 16)
        self._remarks = fields["remarks"]

    def has_risk(self, pattern: str) -> bool:
        """Whether a RISK of the plan has these words."""
        risks = [each for each in self._remarks if each["risk"]]
        return any(re.search(pattern, f"{each['about']}: {each['text']}") for each in risks)


def plan_flags(world: World) -> list[str]:
    """The flags of `restore plan` for a cluster of one member on the spare machine."""
    member = f"trial=http://{world.spare.machine.address}:{PEER_PORT}"
    return [f"--initial-cluster={member}", f"--data-dir={DATA}", "-w", "json"]


@contextmanager
def _serve(world: World) -> Iterator[EtcdClient]:
    url = f"http://{world.spare.machine.address}"
    world.spare.machine.spawn(
        *(LOGS / "trial.log", "etcd", "--name=trial", f"--data-dir={DATA}"),
        *(f"--listen-client-urls={url}:{PORT}", f"--advertise-client-urls={url}:{PORT}"),
        *(f"--listen-peer-urls={url}:{PEER_PORT}", "--heartbeat-interval=50"),
        "--election-timeout=250",
    )
    gateway = EtcdClient(world.spare.machine.address, None, world.cluster.password)
    try:
        yield gateway
    finally:
        world.spare.machine.kill("etcd")
        shutil.rmtree(DATA, ignore_errors=True)


def try_plan(world: World, plan: RestorePlan, history: History, title: str, tags: set[str]) -> None:
    PLAN.write_text(plan.text)
    result = world.spare.run(
        *("restore", "run", f"--plan={PLAN}", "--member=trial"),
        f"--snapshot={shutil.copy(plan.file, SNAPSHOT)}",
    )
    if result.code != 0:
        world.report.judge("restorable", f"{title}: `restore run` ends with {result}", tags)
        shutil.rmtree(DATA, ignore_errors=True)
        return
    with _serve(world) as gateway:
        compare(world, gateway, plan, history, title, tags)


def describe_leases(
    state: State, granted: dict[int, int], found: dict[int, int], plan: RestorePlan
) -> str | None:
    """A lease must not live shorter than it was granted, and a long lease must be as it was."""
    wrong = [
        lease
        for lease in sorted({record.lease for record in state.values()} & granted.keys())
        # A short lease may have expired since the restored etcd started.
        if (granted[lease] == LONG_TTL and found[lease] != LONG_TTL)
        or 0 < found[lease] < granted[lease]
    ]
    if not wrong or plan.has_risk("lease"):
        return None
    return f"{len(wrong)} leases of {granted[wrong[0]]} s have a life of {found[wrong[0]]} s"


def compare(
    world: World,
    gateway: EtcdClient,
    plan: RestorePlan,
    history: History,
    title: str,
    tags: set[str],
) -> bool:
    """Returns whether the etcd has the keys that the cluster had at the revision of the plan."""
    expected = world.witness.state(history, plan.revision)
    try:
        wait_until(gateway.revision, START_LIMIT, "the restored etcd answers")
        difference = describe_restored(gateway, expected, plan.revision)
    except (LabError, OSError) as error:
        return world.report.judge("restored-keys", f"{title}: {error}", tags)
    if not world.report.judge("restored-keys", difference and f"{title}: {difference}", tags):
        return False
    granted = dict(world.witness.leases)
    used = {record.lease for record in expected.values()} & granted.keys()
    ttls = {lease: gateway.lease_ttl(lease) for lease in used}
    difference = describe_leases(expected, granted, ttls, plan)
    world.report.judge("restored-leases", difference and f"{title}: {difference}", tags)
    return True
