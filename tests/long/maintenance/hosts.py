"""What an operator does to the hosts: maintenance windows, reboots and the manual's playbook."""

import json
import re
import time
import uuid
from collections.abc import Iterator
from contextlib import contextmanager

from lab import ROOT, sandbox, ssh
from lab.cluster import Member
from lab.terminal import AS_OPERATOR, Terminal
from lab.waiting import LabError
from lab.world import World

ANSIBLE = ROOT / "build" / "ansible"
PAGE = ROOT / "docs" / "maintenance" / "planned-maintenance.md"
REBOOT_REQUEST = "/run/reboot-requested"
BOOT_ID = "/run/boot-id"


def run_on(member: Member, *arguments: str) -> str:
    """Runs etcd-warden without connection flags, so it must find the cluster and the member."""
    result = Terminal(member.machine).run(*arguments, limit=300)
    if result.code:
        raise LabError(f"{' '.join(arguments)} on {member}: {result}")
    return result.out


@contextmanager
def maintenance(member: Member) -> Iterator[None]:
    run_on(member, "maintenance", "start", "--wait")
    yield
    run_on(member, "maintenance", "end", "--wait")


def power_off(world: World, member: Member) -> None:
    if member is world.wardens[0].member:
        # The link stays up, because the lab's Prometheus shares this host's network.
        member.machine.must("systemctl", "stop", "etcd-warden")
        member.stop()
    else:
        member.stop()
        member.machine.set_online(False)


def reboot(world: World, member: Member, seconds: float) -> None:
    power_off(world, member)
    time.sleep(seconds)
    member.machine.set_online(True)
    world.wardens[0].start()
    member.start()


def _prepare_for_ansible(member: Member) -> None:
    """Ansible calls `shutdown`, and then waits for a new boot ID. The lab provides both."""
    machine = Terminal(member.machine).machine
    machine.must("rm", "-f", "/usr/sbin/shutdown")
    machine.write("/usr/sbin/shutdown", f"#!/bin/sh\ntouch {REBOOT_REQUEST}\n", 0o755)
    machine.write(BOOT_ID, f"{uuid.uuid4()}\n")
    machine.must("mount", "--bind", BOOT_ID, "/proc/sys/kernel/random/boot_id")


def run_playbook(world: World, downtime: dict[Member, float]) -> None:
    """Runs the playbook from the manual, unchanged, with real Ansible over SSH."""
    for member in downtime:
        _prepare_for_ansible(member)
    sandbox.bind(ANSIBLE, sandbox.TOP / "ansible", "ro")
    control_node = sandbox.boot("desk", 32)
    ssh.give_keys(control_node, ssh.DIRECTORY)
    [playbook] = re.findall(r"```yaml\n(.*?)```", PAGE.read_text(), re.DOTALL)
    control_node.write("/tmp/reboot.yml", playbook)
    group = {
        "hosts": {each.machine.address: None for each in downtime},
        "vars": {"ansible_python_interpreter": "/usr/bin/python3", "ansible_pipelining": True},
    }
    control_node.write("/tmp/hosts.json", json.dumps({"etcd": group}))

    ansible = [sandbox.TOP / "ansible/bin/python", "-m", "ansible", "playbook", "-v"]
    job = control_node.begin(*AS_OPERATOR, *ansible, "-i", "/tmp/hosts.json", "/tmp/reboot.yml")
    deadline = time.monotonic() + 2400
    while not job.ends_within(1) and time.monotonic() < deadline:
        for member, seconds in downtime.items():
            request = member.machine.path(REBOOT_REQUEST)
            if request.exists():
                request.unlink()
                reboot(world, member, seconds)
                member.machine.write(BOOT_ID, f"{uuid.uuid4()}\n")
    result = job.finish()
    if result.code:
        raise LabError(f"the playbook failed: {result}")
