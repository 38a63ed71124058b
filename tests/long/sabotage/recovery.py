"""Destroys the hosts, recovers on new ones, and compares the result with the client's log."""

import signal
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path

from lab import credentials, sandbox, ssh
from lab.clock import Clock
from lab.cluster import Cluster
from lab.gateway import EtcdError
from lab.history import State, UnknownStateError
from lab.machine import START_LIMIT, send
from lab.sandbox import BRIDGE, TOP, run
from lab.terminal import Terminal
from lab.waiting import LabError, wait_until
from long.sabotage.sites import LIMIT, SAVED_KEY, Site

KEY = "/run/recovery.key"


@dataclass
class Recovery:
    error: str | None = None
    first_lost: float | None = None  # when the earliest write that is missing was acknowledged
    missing_files: list[str] = field(default_factory=list)


def destroy_hosts(site: Site) -> None:
    for member in site.cluster.members:
        run("ip", "link", "delete", member.name)
        send(member.machine.pid, signal.SIGKILL)
        gone = Path(f"/proc/{member.machine.pid}")
        wait_until(lambda gone=gone: not gone.exists(), START_LIMIT, f"{member} is gone")
        (TOP / "machines" / member.name).rename(TOP / "machines" / f"lost-{member.name}")
    for disk in (site.warden.disk, *(each.disk for each in site.cluster.members)):
        run("umount", "--lazy", disk.path)
        disk.path.rmdir()
    run("ip", "neighbour", "flush", "dev", BRIDGE)


def _restore(site: Site, cluster: Cluster) -> list[str]:
    """Follows lost-backup-host.md or lost-control-plane.md. Returns the missing files."""
    host = cluster.members[0].machine
    Clock(host).skip(site.warden.clock.skipped)
    site.destination.mount(host)
    if site.destination.server and not site.destination.server.running:
        site.destination.serve()
    if SAVED_KEY.exists():
        host.write(KEY, SAVED_KEY.read_text(), 0o600)
    terminal = Terminal(host)
    prefix = terminal.prefix if len(cluster.members) > 1 else ()
    command = (*prefix, "env", *site.storage_variables(), "etcd-warden")

    def type_command(*arguments: str) -> None:
        result = host.run(*command, *arguments, *source, limit=LIMIT)
        if result.code < 0:
            raise TimeoutError(f"`{arguments[0]}` did not finish")
        if result.code:
            raise LabError(result.err)

    source = (f"--destination={site.saved_destination()}", f"--key-file={KEY}")
    if not site.node:
        for member in cluster.members:
            member.install(cluster.initial_cluster, "new")
            if len(cluster.members) > 1:
                ssh.serve(member.machine)
        type_command("recover", "--yes")
        return []
    for name, path in cluster.installer.programs.items():
        sandbox.install_program(host, name, path)
    cluster.installer.write_kubelet(host)
    # These are the steps that `recover` combines. It would also need an API server that responds.
    type_command("files", "extract", "latest", "--output=/")
    missing = site.node.list_missing(host)
    type_command("restore", "plan", "latest", "--output=/root/plan.json")
    host.must(*command, "restore", "run", "--plan=/root/plan.json", f"--member={host.name}")
    cluster.start()
    return missing


def _without_leases(state: State) -> State:
    """These keys expire in real time, whatever the recovery does."""
    return {key: record for key, record in state.items() if not key.startswith(b"/short/")}


def _find_first_lost(site: Site, recovered: State) -> float | None:
    revision = max((each.mod_revision for each in recovered.values()), default=1)
    later: list[float] = []
    for witness in reversed(site.witnesses):
        history = witness.history
        with suppress(UnknownStateError):
            if _without_leases(history.state(revision)) == _without_leases(recovered):
                lost = (each for each in history.acknowledgements if each.revision > revision)
                later += [each.answered for each in lost]
                return site.true_time(min(later)) if later else None
        later += [each.answered for each in history.acknowledgements]
    raise LabError(f"the recovered data at revision {revision} is not in the client's log")


def recover(site: Site) -> Recovery:
    site.stop_client()
    destroy_hosts(site)
    cluster = Cluster(site.installation, site.cluster.flags)
    try:
        missing = _restore(site, cluster)
        try:
            state = cluster.members[0].connect().state(0)
        except EtcdError:
            cluster.password = credentials.PASSWORD_FILE.read_text()
            state = cluster.members[0].connect().state(0)
        return Recovery(None, _find_first_lost(site, state), missing)
    except (LabError, EtcdError) as error:
        return Recovery(" ".join(str(error).split())[-400:])
