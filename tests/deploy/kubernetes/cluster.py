"""Kubernetes as kubeadm makes it, on this machine: real programs, and namespaces for machines.

Each machine has files, a network, processes and a name of its own, and in it a containerd and a
kubelet; kubeadm starts the rest as static pods. When its first process ends, the kernel ends all
others. Needs root, and control groups of version 1, beside those of version 2 or alone: there `mkdir`
is all that a kubelet needs.
"""

import json
import re
import secrets
import subprocess
from collections.abc import Sequence
from contextlib import ExitStack
from datetime import datetime
from functools import partial
from pathlib import Path
from typing import Self

from lab.process import Process, environment
from lab.waiting import LabError, wait_until

CGROUPS = Path("/sys/fs/cgroup")
BRIDGE = "warden-kube"
NETWORK = "172.30.98"
ADMIN = "/etc/kubernetes/admin.conf"
# Of the one kernel that they share, and changed by every kubelet.
TUNABLES = [
    Path("/proc/sys", name)
    for name in ("vm/overcommit_memory", "vm/panic_on_oom", "kernel/panic", "kernel/panic_on_oops",
                 "kernel/keys/root_maxkeys", "kernel/keys/root_maxbytes")
]  # fmt: skip
# What a machine has for itself. The rest, programs above all, is that of the machine around.
OWN = ("/etc/cni/net.d", "/etc/etcd-warden", "/etc/kubernetes", "/run", "/var/lib", "/var/log")

CONTAINERD = """\
version = 3
[plugins.'io.containerd.cri.v1.runtime']
  restrict_oom_score_adj = true
[plugins.'io.containerd.cri.v1.images'.pinned_images]
  sandbox = '{pause}'
"""
# Pods of the host's network need none, but a kubelet is not ready without.
CNI = {"cniVersion": "1.0.0", "name": "none", "plugins": [{"type": "loopback"}]}
CLUSTER = """\
apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
localAPIEndpoint: {{advertiseAddress: {address}}}
nodeRegistration: {{name: {name}}}
certificateKey: {key}
patches: {{directory: {patches}}}
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: {version}
controlPlaneEndpoint: {address}:6443
etcd: {{local: {{imageTag: {etcd}}}}}
---
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
cgroupDriver: cgroupfs
failCgroupV1: false
imageGCHighThresholdPercent: 100
evictionHard: {{nodefs.available: 0%, imagefs.available: 0%}}
"""
# kubeadm names these flags as etcd 3.6 does, wherever they are among the others.
PATCHES = "/etc/kubernetes/patches"
FLAGS_OF_3_5 = {
    "--feature-gates=InitialCorruptCheck=true": "--experimental-initial-corrupt-check=true",
    "--watch-progress-notify-interval=5s": "--experimental-watch-progress-notify-interval=5s",
}
# kubeadm leaves starting and restarting it to systemd, which is not here.
KUBELET = """\
while sleep 1; do
  [ -f /var/lib/kubelet/kubeadm-flags.env ] || continue
  . /var/lib/kubelet/kubeadm-flags.env
  kubelet --config=/var/lib/kubelet/config.yaml --kubeconfig=/etc/kubernetes/kubelet.conf \
    --bootstrap-kubeconfig=/etc/kubernetes/bootstrap-kubelet.conf --cgroup-root=/{name} \
    --node-ip={address} $KUBELET_KUBEADM_ARGS
done
"""


def run(*command: str | Path, timeout: float = 60) -> str:
    """Nothing of the user's own settings for etcd or for proxies counts."""
    try:
        done = subprocess.run([*map(str, command)], capture_output=True, text=True, check=False,
                              timeout=timeout, env=environment())  # fmt: skip
    except subprocess.TimeoutExpired as error:
        raise LabError(str(error)) from error
    if done.returncode != 0:
        raise LabError(
            f"{' '.join(map(str, command))}:\n{done.stdout[-2000:]}{done.stderr[-2000:]}"
        )
    return done.stdout


class Machine:
    """One of a cluster; it runs from `start` until `close`."""

    def __init__(self, number: int, state: Path, path: str) -> None:
        self.name = f"warden-cp-{number}"
        self.address = f"{NETWORK}.{10 + number}"
        self.files = state / self.name
        self._link = f"warden-cp{number}"
        self._path = path
        self._processes = ExitStack()
        self._pid = ""

    def start(self, pause: str, hosts: str) -> None:
        for place in OWN:
            (self.files / place[1:]).mkdir(parents=True)
        (self.files / "hosts").write_text(hosts)
        (self.files / "containerd.toml").write_text(CONTAINERD.format(pause=pause))
        (self.files / "etc/cni/net.d/none.conflist").write_text(json.dumps(CNI))
        (self.files / PATCHES[1:]).mkdir()
        places = "".join(
            f"mkdir -p {each}; mount --bind {self.files}{each} {each}\n" for each in OWN
        )
        script = f"""set -e
mount --make-rprivate /
{places}mount --bind {self.files}/hosts /etc/hosts
mount --make-rshared /
hostname {self.name}
ip link set lo up
touch /run/is-up
exec sleep infinity"""
        spaces = ("--mount", "--net", "--uts", "--ipc", "--pid", "--mount-proc")
        machine = Process(
            self.name, ["unshare", *spaces, "--fork", "--kill-child", "sh", "-c", script],
            self.files / "log",
        )  # fmt: skip
        machine.start()
        self._processes.callback(machine.kill)
        wait_until((self.files / "run/is-up").exists, 20, f"{self.name} is up", [machine])
        children = Path(f"/proc/{machine.pid}/task/{machine.pid}/children")
        [self._pid] = children.read_text().split()
        for hierarchy in self._groups():
            hierarchy.mkdir(exist_ok=True)
            for name in ("cpuset.cpus", "cpuset.mems"):
                if (hierarchy / name).exists():
                    (hierarchy / name).write_text((hierarchy.parent / name).read_text())
        remove_link(self._link)
        run("ip", "link", "add", self._link, "type", "veth", "peer", "eth0", "netns", self._pid)
        run("ip", "link", "set", self._link, "master", BRIDGE, "up")
        self.run("ip", "address", "add", f"{self.address}/24", "dev", "eth0")
        self.run("ip", "link", "set", "eth0", "up")
        self.serve("containerd", ["containerd", f"--config={self.files}/containerd.toml"])
        wait_until(lambda: self.run("ctr", "version"), 30, "containerd answers")

    def name_flags_as_etcd_3_5(self, has_joined: bool) -> None:
        """By a patch for kubeadm; those that join have one flag more, between the two."""
        places = (5, 20 if has_joined else 19)
        patch = []
        for place, (new, old) in zip(places, FLAGS_OF_3_5.items(), strict=True):
            path = f"/spec/containers/0/command/{place}"
            patch += [{"op": "test", "path": path, "value": new},
                      {"op": "replace", "path": path, "value": old}]  # fmt: skip
        (self.files / PATCHES[1:] / "etcd+json.json").write_text(json.dumps(patch))

    def start_kubelet(self) -> None:
        script = KUBELET.format(name=self.name, address=self.address)
        self.serve("kubelet", ["sh", "-c", script])

    def _groups(self) -> list[Path]:
        return [each / self.name for each in CGROUPS.iterdir() if each.is_dir()]

    def serve(self, name: str, command: list[str]) -> None:
        server = Process(name, self.command(*command), self.files / f"{name}.log")
        server.start()
        self._processes.callback(server.kill)

    def command(self, *words: str | Path) -> list[str]:
        """Runs the words there, from the directory in which they are typed here."""
        return ["nsenter", f"--target={self._pid}", "--mount", "--net", "--uts", "--ipc", "--pid",
                f"--wdns={Path.cwd()}", "--", "env", f"PATH={self._path}", f"KUBECONFIG={ADMIN}",
                "CONTAINER_RUNTIME_ENDPOINT=unix:///run/containerd/containerd.sock",
                *map(str, words)]  # fmt: skip

    def run(self, *words: str | Path, timeout: float = 60) -> str:
        return run(*self.command(*words), timeout=timeout)

    def type(self, script: str, timeout: float = 120) -> str:
        return self.run("bash", "-euo", "pipefail", "-c", script, timeout=timeout)

    def close(self) -> None:
        self._processes.close()
        remove_link(self._link)
        for hierarchy in self._groups():
            for group in sorted(hierarchy.rglob("*"), reverse=True):
                if group.is_dir():
                    wait_until(partial(remove_group, group), 20, f"{group} is empty")
            if hierarchy.exists():
                hierarchy.rmdir()


def remove_link(name: str) -> None:
    """Also one of a run that was killed."""
    if Path("/sys/class/net", name).exists():
        run("ip", "link", "delete", name)


def remove_group(group: Path) -> bool:
    group.rmdir()  # OSError while something ends in there
    return True


class Cluster:
    """As a context manager it is there; only its files stay, and empty directories in /etc."""

    def __init__(
        self, size: int, state: Path, programs: Path, images: Sequence[Path], path: str, etcd: str
    ) -> None:
        self.machines = [Machine(number, state, path) for number in range(1, size + 1)]
        self._programs = programs
        self._images = images
        self._etcd = etcd or etcd_of(programs)
        self._cleanup = ExitStack()

    def __enter__(self) -> Self:
        try:
            self._start()
        except BaseException:
            self._cleanup.close()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self._cleanup.close()

    def _start(self) -> None:
        if not (CGROUPS / "cpuset").is_dir():
            raise LabError("control groups of version 1 are needed: no /sys/fs/cgroup/cpuset")
        for tunable in TUNABLES:
            self._cleanup.callback(tunable.write_text, tunable.read_text())
        remove_link(BRIDGE)
        run("ip", "link", "add", BRIDGE, "type", "bridge")
        self._cleanup.callback(remove_link, BRIDGE)
        run("ip", "link", "set", BRIDGE, "up")
        version = run(self._programs / "kubeadm", "version", "-o", "short").strip()
        [pause] = [name for name in image_names(self._programs) if "/pause:" in name]
        hosts = "127.0.0.1 localhost\n" + "".join(
            f"{machine.address} {machine.name}\n" for machine in self.machines
        )
        for machine in self.machines:
            self._cleanup.callback(machine.close)
            machine.start(pause, hosts)
            if self._etcd.startswith("3.5."):
                machine.name_flags_as_etcd_3_5(has_joined=machine is not self.machines[0])
            for image in self._images:
                machine.run("ctr", "-n", "k8s.io", "images", "import", image, timeout=300)
            machine.start_kubelet()
        first, *others = self.machines
        config = first.files / "kubeadm.yaml"
        key = secrets.token_hex(32)
        config.write_text(
            CLUSTER.format(
                name=first.name, address=first.address, version=version, key=key,
                etcd=image_tag(self._etcd), patches=PATCHES,
            )
        )  # fmt: skip
        # Of systemd and of swap, among others; what matters shows itself.
        careless = "--ignore-preflight-errors=all"
        first.run("kubeadm", "init", f"--config={config}", "--skip-phases=addon", "--upload-certs",
                  careless, timeout=300)  # fmt: skip
        join = first.run("kubeadm", "token", "create", "--print-join-command").split()
        for machine in others:
            machine.run(*join, "--control-plane", f"--certificate-key={key}", careless,
                        f"--apiserver-advertise-address={machine.address}",
                        f"--patches={PATCHES}", timeout=300)  # fmt: skip
        wait_until(self.is_ready, 120, "every node is ready")

    def is_alive(self, since: float) -> bool:
        """Whether every kubelet has renewed its lease after that moment."""
        times = self.machines[0].run(
            "kubectl", "get", "leases", "--namespace=kube-node-lease",
            "--output=jsonpath={.items[*].spec.renewTime}",
        ).split()  # fmt: skip
        renewed = [each for each in times if datetime.fromisoformat(each).timestamp() > since]
        return len(renewed) == len(self.machines)

    def is_ready(self) -> bool:
        lines = self.machines[0].run("kubectl", "get", "nodes", "--no-headers").splitlines()
        return len([line for line in lines if re.search(r"\bReady\b", line)]) == len(self.machines)


def image_tag(etcd: str) -> str:
    """As the images of that version are tagged."""
    return f"{etcd}-0"


def etcd_of(programs: Path) -> str:
    """The version that kubeadm starts by itself."""
    [name] = [name for name in image_names(programs) if "/etcd:" in name]
    return name.rpartition(":")[2].partition("-")[0]


def image_names(programs: Path) -> list[str]:
    """The images that kubeadm starts by default; the version is that of kubeadm."""
    version = run(programs / "kubeadm", "version", "-o", "short").strip()
    return run(programs / "kubeadm", "config", "images", "list", "--kubernetes-version",
               version).split()  # fmt: skip
