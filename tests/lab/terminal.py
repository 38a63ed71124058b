"""The operator's terminal on a machine. The operator is not root, and types `sudo etcd-warden`."""

import functools
from pathlib import Path

from lab import sandbox
from lab.machine import COMMAND_LIMIT, Job, Machine, Result
from lab.sandbox import ACCOUNTS, BIN, HOME, OPERATOR, SERVICE_USER

PROGRAM = "/usr/local/bin/etcd-warden"


def as_user(number: int) -> tuple[str, ...]:
    return ("setpriv", f"--reuid={number}", f"--regid={number}", "--clear-groups")


AS_OPERATOR = (*as_user(ACCOUNTS[OPERATOR]), "env", f"--chdir={HOME}", f"HOME={HOME}")


@functools.cache
def has_flag(flag: str, *command: str) -> bool:
    """Asks the program, so that commands which do not exist yet are covered, too."""
    return f"  {flag} " in sandbox.run(BIN / "etcd-warden", *command, "--help")


class Terminal:
    def __init__(self, machine: Machine, image_config: Path | None = None) -> None:
        """The image has no sudo: its only user runs the commands, with this configuration."""
        self.machine = machine
        self.prefix = (*AS_OPERATOR, "sudo")
        if image_config:
            variable = f"ETCD_WARDEN_CONFIG={image_config}"
            self.prefix = (*as_user(SERVICE_USER), "env", "--chdir=/tmp", variable)
        if not machine.path(PROGRAM).exists():
            sandbox.install_program(machine, "etcd-warden")

    def begin(self, *arguments: str | Path) -> Job:
        return self.machine.begin(*self.prefix, "etcd-warden", *arguments)

    def run(self, *arguments: str | Path, limit: float = COMMAND_LIMIT) -> Result:
        return self.begin(*arguments).finish(limit)
