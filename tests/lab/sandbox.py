"""The namespaces of one run, and the machines in them.

A run has a read-only root, a private network, and its files in memory. Each machine has further
namespaces, an address on the bridge, and its own /etc, /usr, /var and /run.
"""

import os
import subprocess
from pathlib import Path

from lab.machine import START_LIMIT, Machine, child_of
from lab.process import Process
from lab.waiting import LabError, wait_until

# The kernel ends every process of the run when the first one ends.
UNSHARE = (
    *("unshare", "--net", "--mount", "--uts", "--ipc", "--pid"),
    *("--fork", "--mount-proc", "--kill-child"),
)
NEEDS_ROOT = "only root can make namespaces"

TOP = Path("/run/lab")  # every machine sees this directory
BIN = TOP / "bin"  # etcd, etcdctl, etcdutl and etcd-warden; not in the PATH of a machine
LOGS = TOP / "logs"
BRIDGE = "hub"
NETWORK = "10.77.0"
HUB = f"{NETWORK}.1"  # the address of the witness and of the S3 server
SERVICE_USER = 65532
ACCOUNTS = {"root": 0, "sshd": 105, "etcd": 901, "admin": 1234, "etcd-warden": SERVICE_USER}
OPERATOR = "admin"
HOME = Path("/home", OPERATOR)

# Hides the real host's etcd, etcd-warden and accounts.
OWN_FILES = """
for each in /etc /usr; do
  mkdir -p $own/upper$each $own/work$each
  mount -t overlay -o lowerdir=$each,upperdir=$own/upper$each,workdir=$own/work$each own $each
done
for each in /etc/systemd/system /usr/lib/systemd/system /usr/local /home /root /mnt /opt /var; do
  mount -t tmpfs -o mode=755 own $each
done
rm -rf /usr/bin/etcd* /etc/etcd* /etc/default/etcd* /etc/kubernetes /etc/rancher /etc/sudoers.d
mount -t tmpfs own /tmp
mkdir /tmp/lab
mount --rbind $top /tmp/lab
mount -t tmpfs -o mode=755 own /run
mkdir -p $top /run/systemd/system /run/sshd /usr/local/bin /var/lib /var/log
mount --no-mtab --move /tmp/lab $top
mount --bind $disk /var/lib
rmdir /tmp/lab
install -d -m 1777 /var/tmp
ln -s /run /var/run
"""


def is_possible() -> bool:
    if os.geteuid() != 0:
        return False
    return subprocess.run([*UNSHARE, "true"], capture_output=True, check=False).returncode == 0


def run(*argv: str | Path) -> str:
    """Runs a tool of the lab itself, and raises LabError if it fails."""
    done = subprocess.run(argv, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise LabError(f"{' '.join(map(str, argv))} failed: {done.stderr.strip()}")
    return done.stdout


def bind(source: Path, target: Path, options: str) -> None:
    target.mkdir(parents=True)
    run("mount", "--bind", "-o", options, source, target)


def prepare(programs: dict[str, Path], logs: Path) -> None:
    """Sets the namespaces up. Only `logs` outlives them."""
    if os.getpid() != 1:
        raise LabError("a run needs namespaces of its own; start it with lab.runner.play")
    os.umask(0o022)
    run("mount", "-t", "tmpfs", "-o", "mode=755", "run", "/run")
    run("mount", "--make-shared", "/run")  # the machines see later mounts, too
    bind(logs, LOGS, "rw")
    BIN.mkdir()
    stand_ins = {each.name: each for each in Path(__file__).with_name("stand_ins").iterdir()}
    for name, path in (programs | stand_ins).items():
        # The users of the machines may have no access to the directories above the program.
        bind(path.resolve().parent, TOP / "programs" / name, "ro")
        (BIN / name).symlink_to(TOP / "programs" / name / path.resolve().name)
    run("mount", "-o", "remount,bind,ro", "/")
    run("ip", "link", "set", "lo", "up")
    run("ip", "link", "add", "name", BRIDGE, "address", "02:00:00:00:00:01", "type", "bridge")
    run("ip", "address", "add", f"{HUB}/24", "dev", BRIDGE)
    run("ip", "link", "set", BRIDGE, "up")


def install_program(machine: Machine, name: str, path: str = "") -> None:
    """Puts a program of BIN on the machine, by default into /usr/local/bin. It needs no memory."""
    path = path or f"/usr/local/bin/{name}"
    machine.write(path, "")
    machine.must("mount", "--bind", BIN / name, path)


def write_accounts(machine: Machine) -> None:
    def lines(pattern: str) -> str:
        return "".join(pattern.format(name=k, id=v) + "\n" for k, v in ACCOUNTS.items())

    passwd = lines("{name}:x:{id}:{id}::/home/{name}:/bin/bash").replace("/home/root", "/root")
    machine.write("/etc/passwd", passwd)
    machine.write("/etc/group", lines("{name}:x:{id}:"))
    machine.write("/etc/shadow", lines("{name}:*:1::::::"), 0o600)
    machine.write(
        "/etc/sudoers",
        f'Defaults secure_path="{machine.environment["PATH"]}"\n'
        "root ALL=(ALL) ALL\n"
        f"{OPERATOR} ALL=(ALL) NOPASSWD: ALL\n",
        0o440,
    )
    machine.must("install", "-d", "-m", "700", "-o", OPERATOR, "-g", OPERATOR, HOME)


def boot(name: str, host_number: int, disk: Path | None = None) -> Machine:
    """A machine without an etcd. `disk` becomes /var/lib."""
    own = TOP / "machines" / name
    (own / "lib").mkdir(parents=True)
    # A first process that ignores SIGCHLD leaves no zombies.
    init = ["env", "--chdir=/", "--ignore-signal=CHLD", "sleep", "infinity"]
    holder = Process(name, [*UNSHARE, "--propagation=slave", *init], LOGS / "machines.log")
    holder.start()
    pid = wait_until(lambda: child_of(holder.pid, "sleep"), START_LIMIT, f"{name} starts", [holder])
    machine = Machine(name, f"{NETWORK}.{host_number}", pid, LOGS)
    peer = ["peer", "name", "eth0", "netns", str(pid)]
    run("ip", "link", "add", "name", name, "up", "master", BRIDGE, "type", "veth", *peer)
    machine.shell(f"""
        own={own} top={TOP} disk={disk or own / "lib"}
        echo {name} >/proc/sys/kernel/hostname
        ip link set lo up
        ip address add {machine.address}/24 dev eth0
        ip link set eth0 up
        {OWN_FILES}""")
    machine.write("/etc/hosts", f"127.0.0.1 localhost\n{machine.address} {machine.name}\n")
    write_accounts(machine)
    for name in ("systemctl", "journalctl"):
        install_program(machine, name)
    return machine
