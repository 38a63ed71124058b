"""A kubeadm cluster on this host, with real binaries and a set of namespaces for each node.

Each node has its own mounts, network, PIDs and hostname, and runs containerd and a kubelet. kubeadm
starts the rest as static pods. When a node's PID 1 exits, the kernel kills its other processes.
Needs root and cgroup v1 (alone or in hybrid mode), where `mkdir` is enough to set up a kubelet.
"""

import json
import re
import secrets
import shutil
from collections.abc import Callable, Sequence
from contextlib import ExitStack
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path
from typing import Self

from lab.machine import Machine, child_of, remove_control_group
from lab.process import Process
from lab.sandbox import UNSHARE, run
from lab.waiting import LabError, wait_until

CGROUPS = Path("/sys/fs/cgroup")
NETWORK = "172.30.98"
NODES_BYTES = 4e9  # images and data of three nodes
ENVIRONMENT = {
    "KUBECONFIG": "/etc/kubernetes/admin.conf",
    "CONTAINER_RUNTIME_ENDPOINT": "unix:///run/containerd/containerd.sock",
}
# Every kubelet changes these settings of the shared kernel, so a node gets plain files instead.
TUNABLES = [
    Path("/proc/sys", name)
    for name in ("vm/overcommit_memory", "vm/panic_on_oom", "kernel/panic", "kernel/panic_on_oops",
                 "kernel/keys/root_maxkeys", "kernel/keys/root_maxbytes")
]  # fmt: skip
# Each node has its own copy of these. It shares the rest, including binaries, with the host.
OWN = ("/opt/etcd-warden", "/run", "/usr/lib/systemd/system", "/var/lib", "/var/log")
# A recovery can write anywhere in /etc, so each node has an overlay, without this host's services.
OWN_ETC = """\
mkdir {files}/etc {files}/overlay
mount -t overlay -o 'lowerdir=/etc,upperdir={files}/etc,workdir={files}/overlay' own /etc
rm -rf /etc/cni /etc/etcd-warden /etc/haproxy /etc/keepalived /etc/kubernetes \
  /etc/systemd/system/kubelet.* /etc/systemd/system/etcd*
mkdir -p /etc/kubernetes/manifests
"""
SYSTEMCTL = Path(__file__).with_name("stand_ins") / "systemctl"

CONTAINERD = """\
version = 3
[plugins.'io.containerd.cri.v1.runtime']
  restrict_oom_score_adj = true
[plugins.'io.containerd.cri.v1.runtime'.cni]
  bin_dirs = ['/usr/lib/cni']
[plugins.'io.containerd.cri.v1.images'.pinned_images]
  sandbox = '{pause}'
"""
CONTAINERD_1 = """\
version = 2
[plugins.'io.containerd.grpc.v1.cri']
  restrict_oom_score_adj = true
  sandbox_image = '{pause}'
  cni.bin_dir = '/usr/lib/cni'
"""
# Pods on the host network need no CNI, but the kubelet is not ready without one.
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
controlPlaneEndpoint: {endpoint}
etcd: {{local: {{imageTag: {etcd}}}}}
{settings}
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
# The stand-in for systemctl restarts nothing, so this loop does.
KUBELET = """\
while sleep 1; do
  [ -f /var/lib/kubelet/kubeadm-flags.env ] || continue
  . /var/lib/kubelet/kubeadm-flags.env
  kubelet --config=/var/lib/kubelet/config.yaml --kubeconfig=/etc/kubernetes/kubelet.conf \
    --bootstrap-kubeconfig=/etc/kubernetes/bootstrap-kubelet.conf --cgroup-root=/{name} \
    --node-ip={address} $KUBELET_KUBEADM_ARGS $KUBELET_EXTRA_ARGS
done
"""
KUBELET_UNIT = """\
[Service]
Environment="PATH={path}"
EnvironmentFile=-/etc/default/kubelet
ExecStart=/bin/sh "{script}"
"""
CTR = ("ctr", "--namespace=k8s.io")


@dataclass(frozen=True)
class Customization:
    """What an administrator sets up before `kubeadm init`."""

    endpoint: str = ""  # of a load balancer
    settings: str = ""  # more lines of the ClusterConfiguration
    prepare: Callable[[Machine], None] | None = None  # runs for each control plane node


def boot(site: str, number: int, state: Path, path: str, pause: str, address: str = "") -> Machine:
    """A node with a running containerd. Its `logs` also has the directories of OWN."""
    name, usual_address = _name_and_address(site, number)
    address = address or usual_address
    files = state / name
    for place in OWN:
        (files / place[1:]).mkdir(parents=True)
    is_version_1 = re.search(r" v?1\.", run("env", f"PATH={path}", "containerd", "--version"))
    settings = CONTAINERD_1 if is_version_1 else CONTAINERD
    (files / "containerd.toml").write_text(settings.format(pause=pause))
    (files / "bin").mkdir()
    shutil.copy(SYSTEMCTL, files / "bin")
    path = f"{files}/bin:{path}"
    places = OWN_ETC.format(files=files)
    places += "".join(f"mkdir -p {each}; mount --bind {files}{each} {each}\n" for each in OWN)
    for tunable in TUNABLES:
        (files / tunable.name).write_text(tunable.read_text())
        places += f"mount --bind {files / tunable.name} {tunable}\n"
    script = f"""set -e
mount --make-rprivate /
{places}mount --bind {state}/hosts /etc/hosts
mount --make-rshared /
hostname {name}
ip link set lo up
exec env --ignore-signal=CHLD sleep infinity"""
    with ExitStack() as cleanup:
        for group in [each / name for each in CGROUPS.iterdir() if each.is_dir()]:
            group.mkdir(exist_ok=True)
            cleanup.callback(remove_control_group, group)
            for setting in ("cpuset.cpus", "cpuset.mems"):
                if (group / setting).exists():
                    (group / setting).write_text((group.parent / setting).read_text())
        holder = Process(name, [*UNSHARE, "sh", "-c", script], files / "log")
        holder.start()
        cleanup.callback(holder.kill)
        pid = wait_until(lambda: child_of(holder.pid, "sleep"), 20, f"{name} is up", [holder])
        machine = Machine(name, address, pid, files, ENVIRONMENT | {"PATH": path})
        cleanup.callback(remove_link, connect(machine, site))
        machine.write("/etc/cni/net.d/none.conflist", json.dumps(CNI))
        machine.spawn(files / "containerd.log", "containerd", f"--config={files}/containerd.toml")
        wait_until(lambda: machine.must("ctr", "version"), 30, "containerd answers")
        machine.cleanup.push(cleanup.pop_all())
    return machine


def connect(machine: Machine, site: str) -> str:
    """Puts it on the bridge of the nodes. Returns the name of the link."""
    link = f"warden-{site}{machine.address.rpartition('.')[2]}"
    remove_link(link)
    run("ip", "link", "add", link, "up", "master", _bridge(site),
        "type", "veth", "peer", "eth0", "netns", str(machine.pid))  # fmt: skip
    machine.must("ip", "address", "add", f"{machine.address}/24", "dev", "eth0")
    machine.set_online(True)
    return link


def _require_free_space(state: Path) -> None:
    """The chart takes no backup unless 15% of the node's disk is free, and the nodes share ours."""
    disk = shutil.disk_usage(state)
    missing = 0.15 * disk.total + NODES_BYTES - disk.free
    if missing > 0:
        raise LabError(
            f"{state} needs {NODES_BYTES / 1e9:.0f} GB, and 15% of its file system must stay free: "
            f"free another {missing / 1e9:.1f} GB"
        )


def _bridge(site: str) -> str:
    return f"warden-{site}"


def _name_and_address(site: str, number: int) -> tuple[str, str]:
    return f"warden-{site}-{number}", f"{NETWORK}.{10 + number}"


def name_flags_as_etcd_3_5(machine: Machine, has_joined: bool) -> None:
    """Uses a kubeadm patch. Joining members have an extra flag between the two."""
    places = (5, 20 if has_joined else 19)
    patch = []
    for place, (new, old) in zip(places, FLAGS_OF_3_5.items(), strict=True):
        path = f"/spec/containers/0/command/{place}"
        patch += [{"op": "test", "path": path, "value": new},
                  {"op": "replace", "path": path, "value": old}]  # fmt: skip
    machine.write(f"{PATCHES}/etcd+json.json", json.dumps(patch))


def install_kubelet(machine: Machine) -> None:
    """Like the package, this starts the service, which waits for its configuration."""
    script = machine.logs / "kubelet.sh"
    script.write_text(KUBELET.format(name=machine.name, address=machine.address))
    unit = KUBELET_UNIT.format(path=machine.environment["PATH"], script=script)
    machine.write("/usr/lib/systemd/system/kubelet.service", unit)
    machine.write("/etc/default/kubelet", "KUBELET_EXTRA_ARGS=\n")
    (machine.logs / "kubelet.log").symlink_to(f"run/lab/logs/{machine.name}.log")
    machine.must("systemctl", "enable", "--now", "kubelet")


def find_running(machine: Machine, container: str) -> set[str]:
    """Returns the IDs of the running containers with this name."""
    label = f'labels."io.kubernetes.container.name"=={container}'
    containers = machine.must(*CTR, "containers", "list", "--quiet", label).split()
    return set(containers) & set(machine.must(*CTR, "tasks", "list", "--quiet").split())


def remove_link(name: str) -> None:
    """Also removes a link that a killed run left behind."""
    if Path("/sys/class/net", name).exists():
        run("ip", "link", "delete", name)


class Cluster:
    """A context manager that runs the cluster. It leaves only its files and empty mount points.

    `size` nodes have a control plane, and the `workers` follow them. Clusters with different
    `site`s, of at most five letters, can run at the same time.
    """

    def __init__(
        self, size: int, state: Path, programs: Path, images: Sequence[Path], path: str, etcd: str,
        *, workers: int = 0, site: str = "cp", customization: Customization | None = None,
    ) -> None:  # fmt: skip
        self.machines: list[Machine] = []
        self._size = size
        self._site = site
        self._numbers = range(1, size + workers + 1)
        self._state = state
        self._path = path
        self._programs = programs
        self._images = images
        self._etcd = etcd or etcd_of(programs)
        self._customization = customization or Customization()
        [self.pause] = [name for name in image_names(programs) if "/pause:" in name]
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
        _require_free_space(self._state)
        bridge = _bridge(self._site)
        remove_link(bridge)
        run("ip", "link", "add", bridge, "type", "bridge")
        self._cleanup.callback(remove_link, bridge)
        run("ip", "link", "set", bridge, "up")
        version = run(self._programs / "kubeadm", "version", "-o", "short").strip()
        (self._state / "hosts").touch()
        for number in self._numbers:
            machine = self._create_node(number)
            self.machines.append(machine)
            machine.must("mkdir", PATCHES)
            if self._etcd.startswith("3.5."):
                name_flags_as_etcd_3_5(machine, has_joined=number > 1)
            if self._customization.prepare and number <= self._size:
                self._customization.prepare(machine)
        self._write_hosts()
        first, *others = self.machines[: self._size]
        config = first.logs / "kubeadm.yaml"
        key = secrets.token_hex(32)
        config.write_text(
            CLUSTER.format(
                name=first.name, address=first.address, version=version, key=key,
                etcd=image_tag(self._etcd), patches=PATCHES, settings=self._customization.settings,
                endpoint=self._customization.endpoint or f"{first.address}:6443",
            )
        )  # fmt: skip
        # The systemd and swap checks would fail here. Real problems surface later.
        ignore_preflight = "--ignore-preflight-errors=all"
        first.must("kubeadm", "init", f"--config={config}", "--skip-phases=addon", "--upload-certs",
                   ignore_preflight, limit=300)  # fmt: skip
        join = first.must("kubeadm", "token", "create", "--print-join-command").split()
        for machine in others:
            machine.must(*join, "--control-plane", f"--certificate-key={key}", ignore_preflight,
                         f"--apiserver-advertise-address={machine.address}",
                         f"--patches={PATCHES}", limit=300)  # fmt: skip
        for machine in self.machines[self._size :]:
            machine.must(*join, ignore_preflight, limit=300)
        wait_until(self.is_ready, 120, "every node is ready")

    def _create_node(self, number: int, address: str = "") -> Machine:
        machine = boot(self._site, number, self._state, self._path, self.pause, address)
        self._cleanup.callback(machine.close)
        for image in self._images:
            machine.must(*CTR, "images", "import", image, limit=300)
        install_kubelet(machine)
        return machine

    def _write_hosts(self) -> None:
        lines = [f"{each.address} {each.name}\n" for each in self.machines]
        (self._state / "hosts").write_text("".join(["127.0.0.1 localhost\n", *lines]))

    def replace_control_plane(self, addresses: Sequence[str] = ()) -> None:
        """Destroys its nodes with their disks, and creates empty ones with the same names."""
        lost = self.machines[: self._size]
        for machine in lost:
            machine.close()
        for index, machine in enumerate(lost):
            shutil.rmtree(machine.logs)
            address = addresses[index] if addresses else machine.address
            self.machines[index] = self._create_node(index + 1, address)
        self._write_hosts()

    def is_alive(self, since: float) -> bool:
        """Whether every kubelet has renewed its lease after that moment."""
        times = self.machines[0].must(
            "kubectl", "get", "leases", "--namespace=kube-node-lease",
            "--output=jsonpath={.items[*].spec.renewTime}",
        ).split()  # fmt: skip
        renewed = [each for each in times if datetime.fromisoformat(each).timestamp() > since]
        return len(renewed) == len(self.machines)

    def is_ready(self) -> bool:
        lines = self.machines[0].must("kubectl", "get", "nodes", "--no-headers").splitlines()
        return len([line for line in lines if re.search(r"\bReady\b", line)]) == len(self.machines)


def image_tag(etcd: str) -> str:
    """The image tag for that version."""
    return f"{etcd}-0"


def etcd_of(programs: Path) -> str:
    """The etcd version that kubeadm uses by default."""
    [name] = [name for name in image_names(programs) if "/etcd:" in name]
    return name.rpartition(":")[2].partition("-")[0]


def image_names(programs: Path) -> list[str]:
    """The images that kubeadm starts by default; the version is that of kubeadm."""
    version = run(programs / "kubeadm", "version", "-o", "short").strip()
    return run(programs / "kubeadm", "config", "images", "list", "--kubernetes-version",
               version).split()  # fmt: skip
