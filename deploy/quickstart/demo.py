"""Deletes keys and restores them, showing each command as a user would type it."""

import json
import shlex
import shutil
import subprocess
from collections.abc import Container
from pathlib import Path

from lab.etcd import EtcdCluster
from lab.process import environment
from lab.waiting import LabError, wait_until
from lab.warden import Warden

PREFIX = "/shop/"
# Fewer than the 100 keys that would raise EtcdMassDeletion.
DELETED_PREFIX = f"{PREFIX}00"
TIMEOUT = 120.0
# The user's shell may have variables that select a real cluster.
WRAPPER_HEADER = '#!/usr/bin/env bash\nunset "${!ETCDCTL_@}"\n'


class Shell:
    """Runs commands with `env_file`, which points etcd-warden and etcdctl at the demo cluster."""

    def __init__(self, state: Path, warden: Warden, etcd: EtcdCluster) -> None:
        self._state = state
        self.env_file = state / "env"
        commands = {
            "etcd-warden": [
                "env",
                f"ETCD_WARDEN_CONFIG={warden.config}",
                str(warden.command.binary.resolve()),
            ],
            "etcdctl": [shutil.which("etcdctl") or "etcdctl", *etcd.client_flags()],
        }
        directory = state / "bin"
        directory.mkdir()
        for name, words in commands.items():
            (directory / name).write_text(f'{WRAPPER_HEADER}exec {shlex.join(words)} "$@"\n')
            (directory / name).chmod(0o755)
        self.env_file.write_text(f'export PATH={shlex.quote(str(directory))}:"$PATH"\n')

    def run(self, command: str, allowed_codes: Container[int] = (0,)) -> str:
        """Returns the command's standard output."""
        try:
            done = subprocess.run(
                ["bash", "-c", f". ./env && exec {command}"],
                cwd=self._state,
                env=environment(),
                capture_output=True,
                text=True,
                timeout=TIMEOUT,
                check=False,
            )
        except subprocess.TimeoutExpired as error:
            raise LabError(f"`{command}` did not finish within {TIMEOUT:g} s") from error
        if done.returncode not in allowed_codes:
            raise LabError(f"`{command}` failed:\n{done.stdout}{done.stderr}")
        return done.stdout

    def show(self, command: str, allowed_codes: Container[int] = (0,)) -> None:
        print(f"\n$ {command}", flush=True)
        print(self.run(command, allowed_codes).rstrip(), flush=True)


def read_keys(shell: Shell) -> dict[str, str]:
    response = json.loads(shell.run(f"etcdctl get --prefix {PREFIX} -w json"))
    return {pair["key"]: pair["value"] for pair in response.get("kvs", [])}


def find_incident(shell: Shell) -> str | None:
    history = json.loads(shell.run("etcd-warden keys history --deleted -w json"))
    return next((str(incident["id"]) for incident in history), None)


def delete_and_restore(shell: Shell) -> None:
    before = read_keys(shell)
    print("\nNext, the demo deletes some keys and restores them from the archive.")
    shell.show(f"etcdctl del --prefix {DELETED_PREFIX}")
    deleted = len(before) - len(read_keys(shell))

    incident = wait_until(
        lambda: find_incident(shell), TIMEOUT, "the deletion is in the archive", interval=0.5
    )
    shell.show("etcd-warden keys history --deleted -w summary")
    shell.show(
        f"etcd-warden keys restore --incident {incident} --apply --output undo.json -w summary"
    )

    if read_keys(shell) != before:
        raise LabError(f"etcdctl shows that the keys under {PREFIX} differ after the restore")
    print(f"\netcdctl confirms that all {deleted} keys are back, with their original values.")
