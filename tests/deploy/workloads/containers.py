"""Three members under Podman, as compose would create them, and a daemon on their host."""

import argparse
import json
import shutil
from collections.abc import Iterator, Sequence
from contextlib import closing, contextmanager
from functools import partial
from pathlib import Path

import yaml
from deploy.kubernetes.images import write_image

from . import command
from .place import PATIENCE, Place
from lab import podman
from lab.machine import PATH, Machine
from lab.programs import etcd_programs
from lab.sandbox import run
from lab.waiting import wait_until

# compose: crashed containers restart, and etcd-warden must find them without flags.
# by-hand: they stay down, `init` gets the endpoints, and each command gets a container.
LAYOUTS = ("compose", "by-hand")
IMAGE = "registry.example/etcd:3.6"
PROGRAMS = etcd_programs("3.6")
PROJECT = "shop"
NETWORK = f"{PROJECT}_default"
PORTS = {"etcd-1": 23791, "etcd-2": 23792, "etcd-3": 23793}
DAEMON = "127.0.0.1:12379"


@contextmanager
def boot(arguments: argparse.Namespace) -> Iterator[list[Machine]]:
    state = arguments.state
    write_image(state / "etcd.tar", IMAGE, PROGRAMS)
    with closing(podman.boot(state / "host", f"{state}/bin:{PATH}")) as host:
        host.must("podman", "load", f"--input={state}/etcd.tar")
        yield [host]


class Containers(Place):
    members = tuple(PORTS)
    mount = "/etcd-data"

    def __init__(self, state: Path, machines: list[Machine], layout: str) -> None:
        [self.operator] = machines
        self._is_by_hand = layout == "by-hand"
        self._own, self._far, self._key = state / "own", state / "far", state / "recovery.key"
        self._config = self._own / "etcd-warden.yaml"
        self._podman = partial(self.operator.must, "podman")

    def erase(self) -> None:
        self.operator.kill("etcd-warden", "serve")
        self._podman("rm", "--all", "--force", "--time=0")
        self._podman("volume", "rm", "--all")
        self._podman("network", "prune", "--force")
        shutil.rmtree(self._own, ignore_errors=True)
        self.clean_operator()

    def create_destination(self) -> None:
        self._key.unlink(missing_ok=True)
        shutil.rmtree(self._far, ignore_errors=True)
        self._far.mkdir()

    def install_etcd(self) -> None:
        project = f"--label=com.docker.compose.project={PROJECT}"
        self._podman("network", "create", project, NETWORK)
        peers = ",".join(f"{each}=http://{each}:2380" for each in self.members)
        for name, port in PORTS.items():
            self._podman("volume", "create", project, f"{PROJECT}_{name}")
            self._podman(
                "create", f"--name={name}", project, f"--label=com.docker.compose.service={name}",
                f"--network={NETWORK}", f"--network-alias={name}", "--pull=never",
                f"--publish=127.0.0.1:{port}:2379", f"--volume={PROJECT}_{name}:{self.mount}",
                f"--restart={'no' if self._is_by_hand else 'unless-stopped'}",
                f"--env=ETCD_INITIAL_CLUSTER={peers}", "--env=ETCD_INITIAL_CLUSTER_STATE=new",
                IMAGE, "etcd", f"--name={name}", "--data-dir", self.mount,
                "--listen-client-urls=http://0.0.0.0:2379", "--listen-peer-urls=http://0.0.0.0:2380",
                f"--advertise-client-urls=http://{name}:2379",
                f"--initial-advertise-peer-urls=http://{name}:2380",
            )  # fmt: skip
        self._podman("start", *self.members)
        for member in self.members:
            is_well = partial(self.etcdctl, member, "endpoint", "health")
            wait_until(is_well, PATIENCE, f"{member} works", interval=0.5)

    def install_warden(self) -> None:
        flags = [f"--directory={self._own}", f"--destination={self._far}"]
        if self._key.exists():
            flags += [f"--key-file={self._key}"]
        if self._is_by_hand:
            flags += ["--endpoints=" + ",".join(map(self._endpoint, self.members))]
        self.operator.must("etcd-warden", "init", *flags)
        if self._is_by_hand:
            config = yaml.safe_load(self._config.read_text())
            config["clusters"][0]["discover"] = False
            self._config.write_text(yaml.safe_dump(config))
        if not self._key.exists():
            shutil.copy(self._own / "recovery.key", self._key)
        serve = ("serve", f"--config.file={self._config}", f"--web.listen-address={DAEMON}")
        self.operator.spawn(self.operator.logs / "serve.log", "etcd-warden", *serve)

    def restart(self, member: str) -> None:
        self._podman("stop", member)
        self._podman("start", member)

    def start_again(self, members: Sequence[str]) -> None:
        if self._is_by_hand:
            self._podman("wait", *members)
            self._podman("start", *members)

    def volume(self, member: str) -> Path:
        return self.operator.logs / f"var/lib/containers/storage/volumes/{PROJECT}_{member}/_data"

    @staticmethod
    def _endpoint(member: str) -> str:
        return f"http://127.0.0.1:{PORTS[member]}"

    def etcdctl(self, member: str, *words: str) -> str:
        endpoint = f"--endpoints={self._endpoint(member)}"
        return self.operator.must(PROGRAMS["etcdctl"].resolve(), endpoint, *words)

    def metrics(self) -> str:
        return run(*self.operator.in_network("curl", "-sS", "--noproxy", "*", f"{DAEMON}/metrics"))

    def objects(self) -> dict[str, object]:
        found: dict[str, object] = {}
        for kind in ("volume", "network", "image"):
            found[f"{kind}s"] = sorted(self._podman(kind, "ls", "--quiet").split())
        names = self._podman("ps", "--all", "--quiet").split()
        for each in json.loads(self._podman("container", "inspect", *names)):
            config, host = each["Config"], each["HostConfig"]
            found[each["Name"]] = [
                each["Id"], each["Image"], config["Cmd"], config["Labels"], host["RestartPolicy"],
            ]  # fmt: skip
        return found

    def _target(self) -> list[str]:
        return [f"container/{self.members[0]}"] if self._is_by_hand else []

    def status_arguments(self) -> list[str]:
        return self._target()

    def replace_arguments(self, member: str) -> list[str]:
        return [member, f"container/{member}"]

    def recover_arguments(self) -> list[str]:
        return [*self._target(), "--config.file", str(self._config)]

    def destination_arguments(self, *, has_warden: bool) -> list[str]:
        # `init` has added the name of the cluster to the directory.
        [copies] = self._far.iterdir()
        return [*self._target(), "--destination", str(copies), "--key-file", str(self._key)]


if __name__ == "__main__":
    command.main(command.parser_for("containers", __doc__, LAYOUTS), boot, Containers)
