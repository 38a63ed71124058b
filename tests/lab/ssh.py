"""A real sshd on each machine, with keys and known hosts of its own."""

import shutil
from pathlib import Path

from lab.machine import ENVIRONMENT, START_LIMIT, Machine
from lab.sandbox import BIN, LOGS, TOP, run
from lab.waiting import wait_until

DIRECTORY = TOP / "ssh"
CONFIG = DIRECTORY / "config"
KNOWN_HOSTS = DIRECTORY / "known_hosts"


def write_files(directory: Path, path: str, user: str = "root") -> None:
    """Writes `sshd_config` for the servers, and `config` for the clients."""
    directory.mkdir()
    for name in ("host_key", "user_key"):
        run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", directory / name)
    (directory / "known_hosts").write_text("* " + (directory / "host_key.pub").read_text())
    (directory / "sshd_config").write_text(
        f"HostKey {directory}/host_key\nAuthorizedKeysFile {directory}/user_key.pub\n"
        f"StrictModes no\nUsePAM no\nPidFile none\nSetEnv PATH={path}\n"
        "Subsystem sftp internal-sftp\n"
    )
    (directory / "config").write_text(
        f"User {user}\nIdentityFile {directory}/user_key\nIdentityAgent none\n"
        f"UserKnownHostsFile {directory}/known_hosts\nGlobalKnownHostsFile none\n"
    )


def prepare(is_installed: bool, uses_sudo: bool) -> None:
    """Call it before the machines are made. Unless it `is_installed`, ssh finds no etcd-warden."""
    others = TOP / "others"
    others.mkdir()
    shutil.copy(BIN / "systemctl", others)
    path = ENVIRONMENT["PATH"].replace(str(BIN), str(BIN if is_installed else others))
    write_files(DIRECTORY, path, "operator" if uses_sudo else "root")
    Path("/run/sshd").mkdir()
    # The accounts of the real machine do not count.
    accounts = {
        "passwd": "root:x:0:0::/:/bin/sh\nsshd:x:105:65534::/run/sshd:/bin/false\n"
        "operator:x:1234:1234::/:/bin/sh\n",
        "shadow": "root:*:1::::::\noperator:*:1::::::\n",
        "sudoers": "Defaults !fqdn\noperator ALL=(root) NOPASSWD: ALL\n",
    }
    for name, text in accounts.items():
        (DIRECTORY / name).write_text(text)
        run("mount", "--bind", DIRECTORY / name, f"/etc/{name}")


def serve(machine: Machine) -> None:
    log = LOGS / f"{machine.name}-sshd.log"
    machine.spawn(log, "/usr/sbin/sshd", "-D", "-e", "-f", DIRECTORY / "sshd_config")
    wait_until(lambda: "listening" in log.read_text(), START_LIMIT, "sshd listens")
