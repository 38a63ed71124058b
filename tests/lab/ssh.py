"""A real sshd on each machine, with keys and known hosts of its own."""

from pathlib import Path

from lab.machine import PATH, START_LIMIT, Machine
from lab.sandbox import BIN, HOME, LOGS, OPERATOR, TOP, run
from lab.waiting import wait_until

DIRECTORY = TOP / "ssh"
# The operator's own files on each machine.
CONFIG = HOME / ".ssh" / "config"
KNOWN_HOSTS = HOME / ".ssh" / "known_hosts"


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


def give_keys(machine: Machine, directory: Path) -> None:
    """Gives the operator on this machine the keys that `write_files` has made."""
    key = CONFIG.with_name("id_ed25519")
    machine.write(key, (directory / "user_key").read_text(), 0o600)
    machine.write(KNOWN_HOSTS, (directory / "known_hosts").read_text())
    machine.write(
        CONFIG, f"User {OPERATOR}\nIdentityFile {key}\nUserKnownHostsFile {KNOWN_HOSTS}\n"
    )
    machine.must("chown", "-R", f"{OPERATOR}:", CONFIG.parent)


def serve(machine: Machine) -> None:
    """Starts sshd, and lets the operator log in from here to the other machines. Root cannot."""
    if not DIRECTORY.exists():
        write_files(DIRECTORY, PATH)
        with (DIRECTORY / "sshd_config").open("a") as config:
            config.write("PermitRootLogin no\n")
    give_keys(machine, DIRECTORY)
    log = LOGS / f"{machine.name}-sshd.log"
    machine.spawn(log, BIN / "sshd", "-D", "-e", "-f", DIRECTORY / "sshd_config")
    wait_until(lambda: "listening" in log.read_text(), START_LIMIT, "sshd listens")
