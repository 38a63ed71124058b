"""Three members under Docker or Podman, and a daemon on their host or in a container."""

import argparse
import json
import shutil
from collections.abc import Iterator, Sequence
from contextlib import closing, contextmanager
from functools import partial
from pathlib import Path

import yaml
from deploy.kubernetes.images import write_image

from . import command, disasters
from .buckets import BUCKET, empty_bucket, serve_buckets
from .page import WITHOUT_STATUS, commands_of
from .place import PATIENCE, Place
from .trial import Trial
from .warden_image import REPOSITORY, tag_of, write_warden_image
from lab import ROOT, docker, podman
from lab.machine import PATH, Machine
from lab.programs import etcd_programs
from lab.sandbox import run
from lab.waiting import wait_until

# compose: crashed containers restart, and etcd-warden must find them without flags.
# by-hand: they stay down, `init` gets the endpoints, and each command gets a container.
# project: Compose creates them, and the daemon runs in the container of compose.md. As in
# Bitnami's image, etcd is unprivileged and can write only to a subdirectory of its volume.
LAYOUTS = ("compose", "by-hand", "project")
IMAGE = "registry.example/etcd:3.6"
PROGRAMS = etcd_programs("3.6")
PROJECT = "shop"
NETWORK = f"{PROJECT}_default"
PORTS = {"etcd-1": 23791, "etcd-2": 23792, "etcd-3": 23793}
PEERS = ",".join(f"{each}=http://{each}:2380" for each in PORTS)
DAEMON = "127.0.0.1:12379"
STORE = "10.99.0.1"  # an address of the host that containers reach
COMPOSE = ROOT / "build" / "compose" / "bin" / "docker-compose"
ENGINES = {"docker": docker, "podman": podman}
SOCKETS = {"docker": "unix:///run/docker.sock", "podman": "unix:///run/podman-lab.sock"}
VOLUMES = {"docker": "var/lib/docker/volumes", "podman": "var/lib/containers/storage/volumes"}


@contextmanager
def boot(arguments: argparse.Namespace) -> Iterator[list[Machine]]:
    state, engine = arguments.state, arguments.engine
    write_image(state / "etcd.tar", IMAGE, PROGRAMS)
    with closing(ENGINES[engine].boot(state / "host", f"{state}/bin:{PATH}")) as host:
        host.must(engine, "load", f"--input={state}/etcd.tar")
        host.must("ip", "address", "add", STORE, "dev", "lo")
        host.environment |= serve_buckets(host, STORE, state)
        if engine == "podman":
            host.spawn(
                state / "engine.log", engine, "system", "service", "--time=0", SOCKETS[engine]
            )
        yield [host]


class Containers(Place):
    members = tuple(PORTS)
    mount = "/etcd-data"

    def __init__(self, state: Path, machines: list[Machine], layout: str) -> None:
        [self.operator] = machines
        self._is_by_hand, self.has_warden_inside = layout == "by-hand", layout == "project"
        self._own, self._far, self._key = state / "own", state / "far", state / "recovery.key"
        self._config = self._own / "etcd-warden.yaml"
        self._engine = partial(self.operator.must, self.operator.name)

    def erase(self) -> None:
        self.operator.kill("etcd-warden", "serve")
        docker.remove_containers(self.operator, self.operator.name)
        for volume in self._engine("volume", "ls", "--quiet").split():
            self._engine("volume", "rm", volume)
        self._engine("network", "prune", "--force")
        if self.operator.name == "podman":
            podman.reset_dns(self.operator)
        shutil.rmtree(self._own, ignore_errors=True)
        self.clean_operator()

    def create_destination(self) -> None:
        self._key.unlink(missing_ok=True)
        shutil.rmtree(self._far, ignore_errors=True)
        self._far.mkdir()

    def install_etcd(self) -> None:
        project = f"--label=com.docker.compose.project={PROJECT}"
        self._engine("network", "create", project, NETWORK)
        for name, port in PORTS.items():
            self._engine("volume", "create", project, f"{PROJECT}_{name}")
            self._engine(
                "create", f"--name={name}", project, f"--label=com.docker.compose.service={name}",
                f"--network={NETWORK}", f"--network-alias={name}", "--pull=never",
                f"--publish=127.0.0.1:{port}:2379", f"--volume={PROJECT}_{name}:{self.mount}",
                f"--restart={'no' if self._is_by_hand else 'unless-stopped'}",
                f"--env=ETCD_INITIAL_CLUSTER={PEERS}", "--env=ETCD_INITIAL_CLUSTER_STATE=new",
                IMAGE, *self._command(name),
            )  # fmt: skip
        self._engine("start", *self.members)
        self._await_members()

    def _command(self, name: str) -> list[str]:
        return [
            "etcd", f"--name={name}", "--data-dir", str(Path(self.mount, self.data)),
            "--listen-client-urls=http://0.0.0.0:2379", "--listen-peer-urls=http://0.0.0.0:2380",
            f"--advertise-client-urls=http://{name}:2379",
            f"--initial-advertise-peer-urls=http://{name}:2380",
        ]  # fmt: skip

    def _await_members(self) -> None:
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
        self._engine("stop", member)
        self._engine("start", member)

    def start_again(self, members: Sequence[str]) -> None:
        if self._is_by_hand:
            self._engine("wait", *members)
            self._engine("start", *members)

    def volume(self, member: str) -> Path:
        return self.operator.logs / VOLUMES[self.operator.name] / f"{PROJECT}_{member}/_data"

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
            found[f"{kind}s"] = sorted(self._engine(kind, "ls", "--quiet").split())
        names = self._engine("ps", "--all", "--quiet").split()
        for each in json.loads(self._engine("container", "inspect", *names)):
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
        if has_warden:
            return self.recover_arguments()
        # `init` has added the name of the cluster to the directory.
        [copies] = self._far.iterdir()
        return [*self._target(), "--destination", str(copies), "--key-file", str(self._key)]


class Project(Containers):
    data = "data"
    disasters = (*disasters.COMMON_DISASTERS, "all-lost-after-restores")

    def __init__(self, state: Path, machines: list[Machine], layout: str) -> None:
        super().__init__(state, machines, layout)
        self._state, self._own = state, state / PROJECT
        self._image = f"{REPOSITORY}:{tag_of(state)}"
        if self.operator.run(self.operator.name, "image", "inspect", self._image).code != 0:
            self._engine("load", f"--input={write_warden_image(state)}")

    def _type(self, script: str) -> None:
        setup = f"""cd "$0"
            export DOCKER_HOST={SOCKETS[self.operator.name]} ETCD_WARDEN_IMAGE={self._image}
            docker() {{ shift; {COMPOSE} "$@"; }}"""
        self.operator.must("sh", "-ec", f"{setup}\n{script}", self._own)

    def create_destination(self) -> None:
        empty_bucket(self._state)
        self._key.unlink(missing_ok=True)

    def install_etcd(self) -> None:
        services = {
            name: {
                "image": IMAGE, "container_name": name, "command": self._command(name),
                "environment": {"ETCD_INITIAL_CLUSTER": PEERS}, "restart": "unless-stopped",
                "ports": [f"127.0.0.1:{port}:2379"], "volumes": [f"{name}:{self.mount}"],
                "user": "1001",
            }
            for name, port in PORTS.items()
        }  # fmt: skip
        self._own.mkdir()
        project = {"services": services, "volumes": {name: {} for name in PORTS}}
        (self._own / "docker-compose.yml").write_text(yaml.safe_dump(project))
        self._type("docker compose up --no-start")
        for member in self.members:
            run("install", "--directory", "--mode=775", self.volume(member) / self.data)
        self._type("docker compose up -d")
        self._await_members()

    def install_warden(self) -> None:
        self._type(commands_of("compose", 0, {"CHECKOUT": str(ROOT)}))
        files = self._own / "etcd-warden"
        replacements = {"compose exec": "compose exec --no-TTY"}
        if self._key.exists():
            replacements |= WITHOUT_STATUS
        else:
            shutil.copy(files / "recovery.key", self._key)
        (files / "recovery.key").write_text(self._key.read_text())
        config = yaml.safe_load((files / "etcd-warden.yaml").read_text())
        [cluster] = config["clusters"]
        cluster["endpoints"] = [f"http://{name}:2379" for name in PORTS]
        cluster["backup"]["destinations"][0]["remote"] = f"s3://{BUCKET}/{PROJECT}"
        (files / "etcd-warden.yaml").write_text(yaml.safe_dump(config))
        variables = self.operator.environment.items()
        lines = [f"{name}={value}\n" for name, value in variables if name.startswith("AWS_")]
        (files / "s3.env").write_text("".join(lines))
        self._type(commands_of("compose", 1, replacements))

    def recover_arguments(self) -> list[str]:
        return commands_of("compose", 2, {"sudo etcd-warden recover": ""}).split()

    def destination_arguments(self, *, has_warden: bool) -> list[str]:
        place = ["--destination", f"s3://{BUCKET}/{PROJECT}", "--key-file", str(self._key)]
        return [] if has_warden else place


def all_lost_after_restores(trial: Trial) -> None:
    """The recreated cluster has its original ID, and the latest backups have another one."""
    disasters.wrong_deletion(trial)
    trial.recover("restore", "--from=latest")
    trial.ledger.write("after-restores")
    disasters.all_lost_with_daemon(trial)


def make_place(state: Path, machines: list[Machine], layout: str) -> Place:
    return (Project if layout == "project" else Containers)(state, machines, layout)


if __name__ == "__main__":
    disasters.DISASTERS["all-lost-after-restores"] = all_lost_after_restores
    parser = command.parser_for("containers", __doc__, LAYOUTS)
    parser.add_argument("--engine", choices=ENGINES, default="docker", help="default: docker")
    command.main(parser, boot, make_place)
