"""A booted Debian 12: a copy of build/debian-root/bookworm under systemd-nspawn.

It has its own systemd, and an isolated network namespace.
"""

import atexit
import functools
import os
import shutil
import signal
import subprocess
import tempfile
import unittest
from contextlib import ExitStack
from pathlib import Path

from lab import ROOT
from lab.aging import TOKEN, OldCluster
from lab.machine import Machine, child_of, remove_control_group
from lab.process import Process
from lab.sandbox import OPERATOR, run
from lab.waiting import LabError, wait_until

BINARY = Path(os.environ.get("WARDEN_BINARY", ROOT / "build" / "dev" / "etcd-warden")).resolve()
BASE = ROOT / "build" / "debian-root" / "bookworm"
CGROUPS = [Path("/sys/fs/cgroup") / each for each in ("systemd", "unified")]
PATIENCE = 180.0
APT_LIMIT = 300
ETCD_VERSION = "3.4"  # of the package etcd-server
ETCD_DATA = "/var/lib/etcd/default"

_containers: dict[Machine, Process] = {}


@functools.cache
def stripped_binary() -> Path:
    """A debug binary is forty times as large, and the package has no symbols anyway."""
    directory = tempfile.TemporaryDirectory(prefix="warden-stripped-")
    atexit.register(directory.cleanup)
    binary = Path(directory.name) / "etcd-warden"
    subprocess.run(["strip", "-o", binary, BINARY], check=True)
    return binary


def build_package(
    directory: Path, version: str, source: Path = ROOT, binary: Path | None = None
) -> Path:
    """Like deploy/debian/build, but with the fastest compression."""
    variables = {"DPKG_DEB_COMPRESSOR_TYPE": "gzip", "DPKG_DEB_COMPRESSOR_LEVEL": "1"}
    if source != ROOT:  # older scripts fail if a newer compiler's libstdc++ is found first
        variables["LD_LIBRARY_PATH"] = f"/usr/lib/{os.uname().machine}-linux-gnu"
    done = subprocess.run(
        [source / "deploy" / "debian" / "build", "--binary", binary or stripped_binary(),
         "--version", version, "--output", directory],
        capture_output=True, text=True, check=False,
        env=os.environ | variables,
    )  # fmt: skip
    if done.returncode != 0:
        raise LabError(done.stderr)
    return Path(done.stdout.strip())


def build_old_package(directory: Path, commit: str, binary: Path | None = None) -> Path:
    """Uses the unit, configuration and scripts of that commit, and by default today's binary."""
    archive = subprocess.run(
        ["git", "-C", ROOT, "archive", commit], check=False, capture_output=True
    )
    if archive.returncode != 0:
        raise unittest.SkipTest(f"no Debian root is here with the commit {commit}")
    source = directory / "source"
    source.mkdir()
    subprocess.run(["tar", "-x", "-C", source], input=archive.stdout, check=True)
    return build_package(directory, f"0.1.0~git20261221.{commit}", source, binary)


def skip_without_debian() -> None:
    if os.geteuid() != 0:
        raise unittest.SkipTest("only root can boot a Debian")
    if os.environ.get("WARDEN_PACKAGING") == "no":
        raise unittest.SkipTest("no Debian root is here for this test: use tests/run --packaging")
    if not (BASE / ".made-by").exists():
        raise unittest.SkipTest("no Debian root is here: tests/deploy/debian-root made none")


def boot(name: str, network: Path | None = None, binds: tuple[str, ...] = ()) -> Machine:
    """Skips the test if there is no Debian. `close` shuts the machine down and deletes it.

    `network` is a network namespace to join, and each of `binds` is "SOURCE:MOUNT_POINT".
    """
    skip_without_debian()
    with ExitStack() as cleanup:
        directory = Path(tempfile.mkdtemp(prefix="warden-debian-"))
        cleanup.callback(shutil.rmtree, directory, ignore_errors=True)
        root = directory / "root"
        run("cp", "-a", "--reflink=auto", BASE, root)
        (root / "etc/hostname").write_text(f"{name}\n")
        with (root / "etc/hosts").open("a") as hosts:
            hosts.write(f"127.0.1.1 {name}\n")
        argv = _nspawn(f"warden-{name}-{os.getpid()}", root, cleanup)
        argv.append(f"--network-namespace-path={network}" if network else "--private-network")
        argv += [f"--bind={each}" for each in binds]
        nspawn = Process(name, argv, directory / "console")
        nspawn.start()
        cleanup.callback(nspawn.wait, 60)
        cleanup.callback(nspawn.signal, signal.SIGTERM)  # asks for an orderly shutdown
        environment = {"DEBIAN_FRONTEND": "noninteractive"}
        machine = Machine(name, "127.0.0.1", _find_systemd(nspawn), directory, environment)
        _containers[machine] = nspawn
        _wait_for_boot(machine)
        machine.cleanup.push(cleanup.pop_all())
    return machine


def reboot(machine: Machine) -> None:
    """Shuts the machine down and boots it from the same disk."""
    _containers[machine].signal(signal.SIGTERM)
    power_on(machine)


def power_on(*machines: Machine) -> None:
    """Waits until all of them are off, and boots them together, because etcd waits for a quorum."""
    for machine in machines:
        _containers[machine].wait(PATIENCE)
    for machine in machines:
        _containers[machine].start()
        machine.attach(_find_systemd(_containers[machine]))
    for machine in machines:
        _wait_for_boot(machine)


def _find_systemd(nspawn: Process) -> int:
    return wait_until(lambda: child_of(nspawn.pid, "systemd"), PATIENCE, "systemd runs", [nspawn])


def _wait_for_boot(machine: Machine) -> None:
    def has_started() -> bool:
        return machine.run("systemctl", "is-system-running").out in ("running\n", "degraded\n")

    wait_until(has_started, PATIENCE, f"{machine} has booted", [_containers[machine]])


def _nspawn(name: str, root: Path, cleanup: ExitStack) -> list[str]:
    # If the test dies, the SIGKILL that Process asks for would leave the machine running.
    command = ["setpriv", "--pdeathsig=TERM",
               "systemd-nspawn", f"--directory={root}", f"--machine={name}", "--boot",
               "--link-journal=no", "--console=read-only"]  # fmt: skip
    if Path("/run/systemd/system").exists():
        return command
    # No systemd creates a scope for it here, so it goes into a cgroup that we remove.
    groups = [each / name for each in CGROUPS if each.exists()]
    for group in groups:
        group.mkdir()
        cleanup.callback(remove_control_group, group)
    joins = "".join(f"echo $$ >{group}/cgroup.procs; " for group in groups)
    return ["sh", "-c", f'{joins} exec "$@"', "sh", *command, "--register=no", "--keep-unit"]


def apt(machine: Machine, *words: str) -> str:
    """Returns all that apt-get and the scripts of the packages have printed."""
    options = ("-o", "Dpkg::Options::=--force-confold", "-o", "APT::Keep-Downloaded-Packages=true")
    script = 'exec apt-get -q --yes "$@" 2>&1'
    return machine.must("sh", "-c", script, "sh", *options, *words, limit=APT_LIMIT)


def install(machine: Machine, package: Path, *more: str) -> None:
    """Installs the package and its dependencies with apt, and caches the downloads."""
    place = f"/var/cache/{package.name}"
    shutil.copy(package, machine.path(place))
    run("chroot", machine.path("/"), "apt-get", "-q", "--yes", "install", "--download-only",
        "--no-install-recommends", place)  # fmt: skip
    ours, theirs = machine.path("/var/cache/apt/archives"), BASE / "var/cache/apt/archives"
    for each in ours.glob("*.deb"):
        if not (theirs / each.name).exists():
            shutil.copy(each, theirs / f".{each.name}.{os.getpid()}")
            (theirs / f".{each.name}.{os.getpid()}").rename(theirs / each.name)
    apt(machine, "install", "--no-install-recommends", place, *more)


def show(machine: Machine, unit: str, name: str) -> str:
    return machine.out("systemctl", "show", "--value", "-p", name, unit)


def journal(machine: Machine, unit: str) -> str:
    return machine.out("journalctl", "--no-pager", "-o", "cat", "-u", unit)


def add_operator(machine: Machine) -> None:
    """Adds the account OPERATOR, which may use sudo without a password."""
    apt(machine, "install", "--no-install-recommends", "sudo")
    machine.must("useradd", "--create-home", "--shell=/bin/bash", OPERATOR)
    machine.write(f"/etc/sudoers.d/{OPERATOR}", f"{OPERATOR} ALL=(ALL) NOPASSWD: ALL\n", 0o440)


def configure_etcd(machine: Machine, old: OldCluster, name: str, flags: dict[str, str]) -> None:
    """Makes the stopped etcd of the package this member of `old`. `flags` have no dashes."""
    shutil.rmtree(machine.path(ETCD_DATA))
    old.copy(name, machine.path(ETCD_DATA))
    machine.must("chown", "-R", "etcd:", ETCD_DATA)
    settings = initial_flags(old, name) | flags
    lines = [f'ETCD_{key.upper().replace("-", "_")}="{value}"\n' for key, value in settings.items()]
    machine.write("/etc/default/etcd", "".join(lines))


def initial_flags(old: OldCluster, name: str) -> dict[str, str]:
    """The settings that this member has kept since its first start."""
    members, state = old.initial_settings(name)
    return {
        "name": name,
        "initial-advertise-peer-urls": dict(old.members)[name],
        "initial-cluster": members,
        "initial-cluster-state": state,
        "initial-cluster-token": TOKEN,
    }
