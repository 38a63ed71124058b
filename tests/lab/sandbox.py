"""The namespaces of one seed: a read-only root, a private network, and files in memory."""

import os
import shutil
import subprocess
from pathlib import Path

from lab.programs import etcd_programs
from lab.waiting import LabError

# The kernel ends every process of the seed when the first one ends.
UNSHARE = (
    "unshare",
    "--net",
    "--mount",
    "--uts",
    "--pid",
    "--fork",
    "--mount-proc",
    "--kill-child",
)
NEEDS_ROOT = "only root can make namespaces"

TOP = Path("/run/campaign")
BIN = TOP / "bin"
LOGS = TOP / "logs"
BRIDGE = "hub"
NETWORK = "10.77.0"
HUB = f"{NETWORK}.1"  # the address of the witness, of Prometheus and of the S3 server
SERVICE_USER = 65532


def is_possible() -> bool:
    if os.geteuid() != 0:
        return False
    return subprocess.run([*UNSHARE, "true"], capture_output=True, check=False).returncode == 0


def run(*argv: str | Path) -> str:
    """Runs a tool of the campaign itself, and raises LabError if it fails."""
    done = subprocess.run(argv, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise LabError(f"{' '.join(map(str, argv))} failed: {done.stderr.strip()}")
    return done.stdout


def bind(source: Path, target: Path, options: str) -> None:
    target.mkdir(parents=True)
    run("mount", "--bind", "-o", options, source, target)


def prepare(binary: Path, version: str, logs: Path) -> None:
    """Sets the namespaces up. Only `logs` outlives them."""
    if os.getpid() != 1:
        raise LabError("a seed needs namespaces of its own; start it with tests/campaign --seed")
    os.umask(0o022)
    run("mount", "-t", "tmpfs", "-o", "mode=755", "run", "/run")
    bind(logs, LOGS, "rw")
    BIN.mkdir()
    for name, path in (etcd_programs(version) | {"etcd-warden": binary}).items():
        # The user of the service may have no access to the directories above the program.
        bind(path.resolve().parent, TOP / "programs" / name, "ro")
        (BIN / name).symlink_to(TOP / "programs" / name / path.resolve().name)
    shutil.copy(Path(__file__).with_name("systemctl"), BIN)
    Path("/run/systemd/system").mkdir(parents=True)
    for units in ("/etc/systemd", "/lib/systemd/system", "/etc/kubernetes"):
        if Path(units).exists():
            run("mount", "-t", "tmpfs", "-o", "ro", "hidden", units)
    run("mount", "-o", "remount,bind,ro", "/")
    run("ip", "link", "set", "lo", "up")
    run("ip", "link", "add", "name", BRIDGE, "address", "02:00:00:00:00:01", "type", "bridge")
    run("ip", "address", "add", f"{HUB}/24", "dev", BRIDGE)
    run("ip", "link", "set", BRIDGE, "up")
