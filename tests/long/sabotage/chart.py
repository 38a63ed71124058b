"""An installation from `prepare-chart` and the rendered chart, on one kubeadm node."""

import base64
import itertools
import os
import shlex
import shutil
import signal
from pathlib import Path
from typing import Any

import yaml

from lab import ROOT
from lab.machine import START_LIMIT, Machine, child_of, send
from lab.process import Process
from lab.sandbox import BIN, LOGS, TOP, run
from lab.waiting import wait_until
from long.sabotage.sites import BUCKET, SAVED_KEY, Site, ignore_member_clocks

HELM = ROOT / "build" / "deploy-tools" / "helm"
CHART = Path(os.environ.get("WARDEN_CHART") or ROOT / "deploy" / "helm" / "etcd-warden")
IMAGE = "registry.example.com/etcd-warden:test"
# The image has etcd-warden, etcd, rclone and age. Of the node, a container sees only its volumes.
IMAGE_FILES = f"""
mkdir -p usr etc proc dev tmp .{TOP}
cp -a /bin /sbin /lib /lib64 . 2>/dev/null || true
cp /etc/ld.so.cache /etc/ld.so.preload /etc/passwd /etc/group /etc/hosts etc
touch etc/clock-shift
mount --bind /etc/clock-shift etc/clock-shift
mount --bind /usr usr
mount -t tmpfs image usr/local/bin
ln -s {BIN}/etcd {BIN}/etcd-warden usr/local/bin
mount --rbind /dev dev
mount --rbind {TOP} .{TOP}
mount -t proc proc proc
"""
_numbers = itertools.count(1)


def _list_objects(text: str, kind: str) -> dict[str, Any]:
    objects = (each for each in yaml.safe_load_all(text) if each and each["kind"] == kind)
    return {each["metadata"]["name"]: each for each in objects}


class Chart(Site):
    def prepare(self) -> Path:
        """Runs `prepare-chart` in a new directory."""
        directory = TOP / f"prepared-{next(_numbers)}"
        self.host.must(
            *("env", *self.storage_variables(), "etcd-warden", "prepare-chart", directory),
            *(f"--destination={BUCKET}", "--control-plane-files", f"--image={IMAGE}"),
            *("--nodes=1", "--prometheus-release=none"),
        )
        return directory

    def apply_secrets(self, prepared: Path) -> None:
        objects = _list_objects((prepared / "secrets.yaml").read_text(), "Secret")
        self._secrets = {name: each["stringData"] for name, each in objects.items()}
        scraper = self._secrets["etcd-warden-scraper"]
        login = base64.b64encode(f"{scraper['username']}:{scraper['password']}".encode())
        self.login = {"Authorization": f"Basic {login.decode()}"}
        self.token = self._secrets["etcd-warden-token"]["token"]

    def apply_values(self, prepared: Path) -> None:
        values = f"--values={prepared / 'values.yaml'}"
        # A helm that is built from source assumes a Kubernetes that is too old for the chart.
        flags = (values, "--kube-version=1.34.0")
        text = run("env", f"HOME={TOP}", HELM, "template", "etcd-warden", CHART, *flags)
        self._config_maps = _list_objects(text, "ConfigMap")
        files = self._config_maps["etcd-warden"]["data"]
        config = yaml.safe_load(files["etcd-warden.yaml"])
        ignore_member_clocks(config["clusters"][0])
        files["etcd-warden.yaml"] = yaml.safe_dump(config)
        [deployment] = _list_objects(text, "Deployment").values()
        self._pod = deployment["spec"]["template"]["spec"]

    def install(self) -> None:
        self.containers: dict[str, Machine] = {}
        os.chown(self.warden.disk.path, 0, 0)  # as the kubelet creates it
        prepared = self.prepare()
        shutil.move(prepared / "recovery.key", SAVED_KEY)
        self.apply_secrets(prepared)
        self.apply_values(prepared)

    def stop(self) -> None:
        for container in self.containers.values():
            gone = Path(f"/proc/{container.pid}")
            send(container.pid, signal.SIGKILL)
            wait_until(lambda gone=gone: not gone.exists(), START_LIMIT, f"{container} ends")
        self.containers = {}

    def restart(self) -> None:
        self.stop()
        directory = Path(f"/run/pod-{next(_numbers)}")
        volumes = {each["name"]: self._provide(each, directory) for each in self._pod["volumes"]}
        for spec in self._pod["containers"]:
            if spec["image"] == IMAGE:
                self.containers[spec["name"]] = self._start(spec, directory / spec["name"], volumes)
        self.shell = self.containers["etcd-warden"]
        wait_until(self.pid, START_LIMIT, "the daemon's process exists")
        self.await_start()

    def _provide(self, volume: Any, directory: Path) -> str:
        """Returns the volume's path on the node."""
        if source := volume.get("hostPath"):
            if not self.host.path(source["path"]).exists():
                is_file = source.get("type", "").startswith("File")
                self.host.must(*(["touch"] if is_file else ["mkdir", "-p"]), source["path"])
            return source["path"]
        files = {}
        if source := volume.get("configMap"):
            files = self._config_maps[source["name"]]["data"]
        elif source := volume.get("secret"):
            data = self._secrets[source["secretName"]]
            files = {each["path"]: data[each["key"]] for each in source.get("items", [])} or data
        path = directory / "volumes" / volume["name"]
        self.host.path(path).mkdir(parents=True)
        for name, text in files.items():
            self.host.write(path / name, text, 0o440)
        return str(path)

    def _start(self, spec: Any, root: Path, volumes: dict[str, str]) -> Machine:
        script = f"mkdir -p {root}; mount -t tmpfs -o mode=755 image {root}; cd {root}{IMAGE_FILES}"
        for mount in sorted(spec["volumeMounts"], key=lambda each: each["mountPath"]):
            source, target = volumes[mount["name"]], f".{mount['mountPath']}"
            if self.host.path(source).is_file():
                script += f"test -e {target} || install -D /dev/null {target}\n"
            script += f"mount --mkdir --bind -o r{'o' if mount.get('readOnly') else 'w'} "
            script += f"{source} {target}\n"
        script += "exec chroot . env --ignore-signal=CHLD sleep infinity"
        command = self.host.command("unshare", "--mount", "--pid", "--fork", "sh", "-ec", script)
        holder = Process(spec["name"], command, LOGS / "containers.log")
        holder.start()

        def find_first_process() -> int | None:
            parent = child_of(holder.pid, "unshare")
            return parent and child_of(parent, "sleep")

        pid = wait_until(find_first_process, START_LIMIT, "a container starts", [holder])
        variables = {each["name"]: each["value"] for each in spec.get("env", [])}
        for source in spec.get("envFrom", []):
            variables |= self._secrets[source["secretRef"]["name"]]
        container = Machine(spec["name"], self.host.address, pid, LOGS, variables)
        words = shlex.join(spec["command"] + spec.get("args", []))
        container.spawn(LOGS / f"{spec['name']}.log", "sh", "-c", f"exec {words}")
        return container
