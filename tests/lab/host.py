"""A single machine outside of a scenario. It has the programs of the real one, except etcd."""

from contextlib import ExitStack
from pathlib import Path

from lab.machine import START_LIMIT, Machine, child_of
from lab.process import Process
from lab.sandbox import UNSHARE
from lab.waiting import LabError, wait_until

SCRIPT = """set -e
mount --make-rprivate /
cd "$0"
for each in etc usr; do
  mkdir -p upper/$each work/$each
  mount -n -t overlay -o lowerdir=/$each,upperdir=upper/$each,workdir=work/$each own /$each
done
rm -rf /usr/bin/etcd* /etc/etcd* /etc/containers/*.conf /etc/cni /etc/resolv.conf
echo nameserver 127.0.0.1 >/etc/resolv.conf
for each in /var/lib /var/tmp; do
  mkdir -p .$each
  mount -n --bind .$each $each
done
for each in /run /dev/shm; do mount -n -t tmpfs own $each; done
mount --make-rshared /
ip link set lo up
mkdir home
cd home
exec env --ignore-signal=CHLD sleep infinity"""


def boot(name: str, address: str, files: Path, path: str) -> Machine:
    """Its network has only the loopback. Commands start in `files`/home, which is also HOME."""
    for hidden in ("/var/lib", "/var/tmp"):
        if files.is_relative_to(hidden):
            raise LabError(
                f"the test host has its own {hidden}, which hides {files}; move the clone"
            )
    files.mkdir()
    with ExitStack() as cleanup:
        holder = Process(name, [*UNSHARE, "sh", "-c", SCRIPT, files], files / "log")
        holder.start()
        cleanup.callback(holder.kill)
        pid = wait_until(
            lambda: child_of(holder.pid, "sleep"), START_LIMIT, f"{name} is up", [holder]
        )
        environment = {"PATH": path, "HOME": str(files / "home")}
        return Machine(name, address, pid, files, environment, cleanup.pop_all())
