#!/usr/bin/env -S python3 -B
"""The container images: built from the program of the build, looked into, and run as the chart
would, in front of a real etcd. By podman and runc, with their own seccomp profile."""

import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from datetime import UTC, datetime
from functools import cache
from pathlib import Path
from typing import Any, ClassVar

from support import BINARY, KUBERNETES, ROOT, load

sys.path.insert(0, str(ROOT / "tests"))

from lab import ports  # noqa: E402
from lab.exposition import Page  # noqa: E402
from lab.loopback import EtcdCluster, Ports  # noqa: E402
from lab.process import Process, environment  # noqa: E402
from lab.waiting import wait_until  # noqa: E402
from lab.web import request  # noqa: E402

STORE = ROOT / "build" / "container"
TAG = "localhost/etcd-warden:tested"
CREATED = 1_700_000_000
USER = 65532
PATIENCE = 90.0
MEGABYTE = 1_000_000
TOOLS = ("rclone", "age", "age-keygen", "etcd", "etcdctl", "env", "nice", "ionice", "sync")
RIGHTS = ("--read-only", "--cap-drop=all", "--security-opt=no-new-privileges")
# Left alone they are raised, which not every sandbox lets root do.
LIMITS = ("--ulimit=nofile=1024:1024", "--ulimit=nproc=1024:1024")

Done = subprocess.CompletedProcess[str]


@cache
def settings() -> dict[str, str]:
    """A store of our own, so that nobody's images are touched."""
    file = STORE / "storage.conf"
    file.write_text(
        f'[storage]\ndriver = "overlay"\n'
        f'graphroot = "{STORE}/storage"\nrunroot = "{STORE}/run"\n'
    )
    return environment() | {"CONTAINERS_STORAGE_CONF": str(file)}


def podman(*arguments: str | Path) -> list[str]:
    options = ("--runtime=runc", "--cgroup-manager=cgroupfs", "--events-backend=none")
    return ["podman", *options, *map(str, arguments)]


def run(*arguments: str | Path, check: bool = True) -> Done:
    done = subprocess.run(podman(*arguments), capture_output=True, text=True, check=False,
                          timeout=120, env=settings())  # fmt: skip
    if check and done.returncode != 0:
        raise AssertionError(f"podman {' '.join(map(str, arguments))}: {done.stderr}")
    return done


def once(image: str, *arguments: str, options: tuple[str, ...] = ()) -> Done:
    return run("run", "--rm", "--network=none", "--no-healthcheck", *RIGHTS, *LIMITS, *options,
               image, *arguments, check=False)  # fmt: skip


@cache
def is_static() -> bool:
    """True for a release's binary. The development binary is unoptimized and includes gRPC."""
    done = subprocess.run(["ldd", BINARY], capture_output=True, text=True, check=False, timeout=30)
    return "libc.so" not in done.stdout


def setUpModule() -> None:
    missing = [name for name in ("buildah", "podman", "runc") if not shutil.which(name)]
    if os.geteuid() != 0 or missing or not (STORE / "bookworm.tar").exists():
        raise unittest.SkipTest(
            "no container builder is here: deploy/container/build --prepare made none"
        )
    build = ROOT / "deploy" / "container" / "build"
    done = subprocess.run(
        [build, "--cache", "--base", "mmdebstrap", "--binary", BINARY, "--tag", TAG,
         "--source", "https://example.com/etcd-warden"],
        capture_output=True, text=True, check=False,
        env=settings() | {"SOURCE_DATE_EPOCH": str(CREATED)},
    )  # fmt: skip
    if done.returncode != 0:
        raise AssertionError(done.stdout + done.stderr)


class Image(unittest.TestCase):
    """What both have in common; and the full one, unless a subclass names another."""

    image: ClassVar[str] = TAG
    tools: ClassVar[tuple[str, ...]] = TOOLS
    megabytes_max: ClassVar[int] = 90  # without rclone, whose size depends on the version
    made: ClassVar[dict[str, Any]]
    root: ClassVar[Path]

    @classmethod
    def setUpClass(cls) -> None:
        (cls.made,) = json.loads(run("image", "inspect", cls.image).stdout)
        cls.root = Path(run("image", "mount", cls.image).stdout.strip())
        cls.addClassCleanup(run, "image", "unmount", cls.image)

    def files(self) -> list[Path]:
        return [each for each in self.root.rglob("*") if each.is_file() and not each.is_symlink()]

    def test_it_is_started_as_the_chart_starts_it(self) -> None:
        config = self.made["Config"]
        pod = load((KUBERNETES / "static-pod.yaml").read_text())
        (container,) = pod["spec"]["containers"]
        self.assertEqual(container["command"], config["Entrypoint"])
        self.assertEqual(container["args"][:3], config["Cmd"])
        self.assertEqual(f"{USER}:{USER}", config["User"])
        self.assertEqual("SIGTERM", config["StopSignal"])
        self.assertEqual(["12379/tcp"], list(config["ExposedPorts"]))
        self.assertEqual(["CMD", "etcd-warden", "ping"], self.made["Healthcheck"]["Test"])
        # One that nobody named would take the backups with it when the container is removed.
        self.assertNotIn("Volumes", config)

    def test_labels_say_what_it_is(self) -> None:
        project = (ROOT / "CMakeLists.txt").read_text()
        version = re.search(r"^project\(etcd-warden VERSION (\S+)", project, re.MULTILINE)
        program = once(self.image, "version").stdout
        revision = re.search(r"revision: (\w+)", program)
        assert version is not None and revision is not None
        self.assertIn(f"etcd-warden, version {version[1]} ", program)
        created = datetime.fromtimestamp(CREATED, UTC)
        labels = {key.removeprefix("org.opencontainers.image."): value
                  for key, value in self.made["Labels"].items()}  # fmt: skip
        self.assertEqual({
            "title": "etcd-warden",
            "description": "Monitoring, backup and disaster recovery for etcd",
            "licenses": "Apache-2.0",
            "version": version[1],
            "revision": revision[1],
            "created": f"{created:%Y-%m-%dT%H:%M:%SZ}",
            "source": "https://example.com/etcd-warden",
        }, {key: value for key, value in labels.items() if "." not in key})  # fmt: skip
        self.assertIn(f"{created:%Y-%m-%dT%H:%M:%S}", self.made["Created"])

    def test_scanners_find_the_server_that_is_built_in(self) -> None:
        status = (self.root / "var/lib/dpkg/status.d/civetweb").read_text()
        version = re.search(r"civetweb: (\S+)", once(self.image, "version").stdout)
        assert version is not None
        self.assertIn(f"\nVersion: {version[1]}\n", status)

    def test_it_has_its_programs_and_no_others(self) -> None:
        places = [each for each in self.files() if each.parent.name in ("bin", "sbin")]
        programs = {each.name for each in places if os.access(each, os.X_OK)}
        self.assertEqual({"etcd-warden", *self.tools}, programs)
        for name in self.tools:
            word = "version" if name in ("rclone", "etcdctl") else "--version"
            done = once(self.image, word, options=(f"--entrypoint={name}",))
            self.assertEqual((0, ""), (done.returncode, done.stderr), name)
        for name in {*TOOLS, "sh"} - {*self.tools}:
            done = once(self.image, options=(f"--entrypoint={name}",))
            self.assertNotEqual(0, done.returncode, name)

    def test_scanners_see_debians_rclone_only_without_the_pinned_one(self) -> None:
        pinned = subprocess.run(
            [ROOT / "deploy/container/rclone", self.made["Architecture"], "--cached"],
            capture_output=True, text=True, check=False,
        ).stdout.strip()  # fmt: skip
        is_listed = (self.root / "var/lib/dpkg/status.d/rclone").exists()
        self.assertEqual("rclone" in self.tools and not pinned, is_listed)
        if pinned and "rclone" in self.tools:
            version = Path(pinned).name.partition("-")[0]
            done = once(self.image, "version", options=("--entrypoint=rclone",))
            self.assertIn(f"rclone {version}\n", done.stdout)

    def test_nothing_in_it_is_superfluous_or_gives_rights_away(self) -> None:
        for each in [*self.root.rglob("*")]:
            if not each.is_symlink():
                self.assertFalse(each.stat().st_mode & 0o6000, each)
                if each.is_file():
                    self.assertFalse(each.stat().st_mode & 0o022, each)
        names = {str(each.relative_to(self.root)) for each in self.files()}
        for name in names:
            self.assertNotRegex(name, r"^(var/(cache|log|lib/apt)|usr/share/(man|info|locale))/")
            if name.startswith("usr/share/doc/") and "/rclone/licenses/" not in name:
                self.assertIn(Path(name).name, ("copyright", "etcd-warden.cdx.json"))
        excluded = {"rclone"} if is_static() else {"rclone", "etcd-warden"}
        size = sum(each.stat().st_size for each in self.files() if each.name not in excluded)
        self.assertLess(size, self.megabytes_max * MEGABYTE)
        backups = (self.root / "var/lib/etcd-warden").stat()
        self.assertEqual((USER, 0o40700), (backups.st_uid, backups.st_mode))

    def test_scanners_and_lawyers_find_every_package(self) -> None:
        status = self.root / "var/lib/dpkg/status.d"
        packages = {each.name for each in status.iterdir()}
        wanted = {"ca-certificates", "base-files"}
        if not is_static():
            wanted |= {"libc6", "libssl3"}
            if any(self.root.rglob("libgrpc++.so*")):
                wanted.add("libgrpc++1.51")
        else:  # The libraries are part of a static program, and its bill of materials names them.
            bill = (self.root / "usr/share/doc/etcd-warden/etcd-warden.cdx.json").read_text()
            for library in ("glibc", "openssl", "grpc"):
                self.assertIn(library, bill)
        if "etcd" in self.tools:
            wanted |= {"etcd-server", "etcd-client", "age"}
            self.assertTrue((self.root / "usr/share/doc/rclone/copyright").is_file())
        self.assertLessEqual(wanted, packages)
        for name in packages:
            text = (status / name).read_text()
            self.assertIn(f"Package: {name}\n", text)
            self.assertIn("\nStatus: install ok installed\n", text)
            self.assertRegex(text, r"\nVersion: \d")
            self.assertTrue((self.root / "usr/share/doc" / name / "copyright").is_file(), name)
        self.assertIn("VERSION_CODENAME=bookworm", (self.root / "etc/os-release").read_text())
        ours = (self.root / "usr/share/doc/etcd-warden/copyright").read_text()
        self.assertIn("License: Apache-2.0", ours)

    def test_what_is_wrong_is_said_in_a_line(self) -> None:
        done = once(self.image)
        self.assertEqual(2, done.returncode)
        self.assertEqual("etcd-warden: open /etc/etcd-warden/etcd-warden.yaml: "
                         "No such file or directory", done.stderr.strip())  # fmt: skip
        with tempfile.TemporaryDirectory() as directory:
            file = Path(directory) / "etcd-warden.yaml"
            file.write_text("clusters: []\n")
            file.chmod(0o600)
            mount = f"--volume={directory}:/etc/etcd-warden:ro"
            # As user 0, which the chart takes for files of root, and with no capability.
            done = once(self.image, options=(mount, "--user=0:0"))
        self.assertEqual(2, done.returncode)
        self.assertRegex(done.stderr, r"/etc/etcd-warden/etcd-warden\.yaml:1:11: clusters: ")


class SlimImage(Image):
    image = f"{TAG}-slim"
    tools = ()
    megabytes_max = 40


class Serving(unittest.TestCase):
    """Beside a real etcd, with the backups on a mounted volume and nothing else to write to."""

    image: ClassVar[str] = TAG
    backup: ClassVar[dict[str, Any]] = {
        "drill": {"every": "24h"},
        "destinations": [{"name": "disk", "remote": "/var/lib/etcd-warden/copies",
                          "compression": "zstd"}],
    }  # fmt: skip

    @classmethod
    def setUpClass(cls) -> None:
        directory = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.cluster = cls.enterClassContext(
            EtcdCluster(directory / "etcd", Ports.pairs(ports.claim(2)))
        )
        cls.cluster.etcdctl("put", "/a", "b")
        cls.backups = directory / "backups"
        cls.backups.mkdir(mode=0o700)
        os.chown(cls.backups, USER, USER)
        (directory / "config").mkdir()
        backup = {"directory": "/var/lib/etcd-warden/prod", "attest": "all",
                  "schedules": [{"every": "1h"}]}  # fmt: skip
        cluster: dict[str, Any] = {"name": "prod", "endpoints": cls.cluster.endpoints}
        cluster["backup"] = backup | cls.backup
        config = directory / "config" / "etcd-warden.yaml"
        config.write_text(json.dumps({"clusters": [cluster]}))
        (port,) = ports.claim(1)
        cls.address = f"127.0.0.1:{port}"
        cls.name = f"etcd-warden-{port}"
        # Its health is asked here: podman's timers are systemd's.
        argv = podman(
            "run", "--rm", f"--name={cls.name}", "--network=host", "--no-healthcheck",
            *RIGHTS, *LIMITS, f"--volume={directory}/config:/etc/etcd-warden:ro",
            f"--volume={cls.backups}:/var/lib/etcd-warden", cls.image,
            "serve", "--config.file=/etc/etcd-warden/etcd-warden.yaml",
            f"--web.listen-address={cls.address}",
        )  # fmt: skip
        cls.container = Process(
            "podman", argv, directory / "log",
            {"CONTAINERS_STORAGE_CONF": settings()["CONTAINERS_STORAGE_CONF"]},
        )  # fmt: skip
        cls.addClassCleanup(cls.container.stop)
        cls.start()

    @classmethod
    def start(cls) -> None:
        cls.container.start()
        cls.await_true(lambda: request(f"http://{cls.address}/-/healthy").status == 200, "health")

    @classmethod
    def await_true(cls, ask: Any, what: str) -> None:
        wait_until(ask, PATIENCE, what, watch=[cls.container, *cls.cluster.members])

    def page(self) -> Page:
        return Page(request(f"http://{self.address}/metrics").text)

    def execute(self, *words: str) -> Done:
        return run("exec", self.name, *words, check=False)

    def test_it_scrapes_and_takes_a_proven_backup(self) -> None:
        self.await_true(lambda: self.page().value("up", etcd_cluster="prod") == 1, "etcd is up")
        self.await_true(
            lambda: self.page().value("backup_verification_level", etcd_cluster="prod") == 3,
            "a backup that the voters attest",
        )
        (snapshot,) = (self.backups / "prod").glob("*.db")
        self.assertEqual((USER, USER), (snapshot.stat().st_uid, snapshot.stat().st_gid))
        config = "--config.file=/etc/etcd-warden/etcd-warden.yaml"
        self.assertIn(snapshot.stem, self.execute("etcd-warden", "backup", "list", config).stdout)
        self.assertEqual(0, self.execute("etcd-warden", "status", config).returncode)

    def test_it_has_no_rights_and_nothing_to_write_to(self) -> None:
        pid = run("inspect", "--format={{.State.Pid}}", self.name).stdout.strip()
        status = dict(line.split(":", 1) for line in Path(f"/proc/{pid}/status").read_text()
                      .splitlines())  # fmt: skip
        self.assertEqual({str(USER)}, {*status["Uid"].split(), *status["Gid"].split()})
        for name in ("CapInh", "CapPrm", "CapEff", "CapBnd", "CapAmb"):
            self.assertEqual(0, int(status[name], 16), name)
        self.assertEqual(("1", "2"), (status["NoNewPrivs"].strip(), status["Seccomp"].strip()))
        mounts = [line.split() for line in Path(f"/proc/{pid}/mounts").read_text().splitlines()]
        # The kernel's own are masked, read-only or root's.
        writable = {place for _, place, _, options, *_ in mounts
                    if "rw" in options.split(",")
                    and not re.match("/(proc|sys)(/|$)", place)}  # fmt: skip
        self.assertNotIn("/", writable)
        self.assertLessEqual(writable, {"/var/lib/etcd-warden", "/tmp", "/var/tmp", "/run", "/dev",
                                        "/dev/shm", "/dev/pts", "/dev/mqueue"})  # fmt: skip
        done = self.execute("etcd-warden", "snapshot", "save", "/usr/x.db",
                            "--endpoints", self.cluster.endpoints[0])  # fmt: skip
        self.assertEqual(1, done.returncode)
        self.assertIn("Read-only file system", done.stderr)

    def test_its_health_is_asked_without_a_shell(self) -> None:
        health = ("etcd-warden", "ping", "--web.listen-address")
        done = self.execute(*health, self.address)
        self.assertEqual((0, ""), (done.returncode, done.stderr))
        (port,) = ports.claim(1)
        done = self.execute(*health, f"127.0.0.1:{port}")
        self.assertEqual(1, done.returncode)
        self.assertIn(f"127.0.0.1:{port}: connect", done.stderr)

    def test_it_stops_in_order(self) -> None:
        self.addCleanup(self.start)
        self.assertEqual(0, self.container.stop())
        self.assertIn("signal=SIGTERM", self.container.log_text())

    def test_backups_are_copied_and_drilled(self) -> None:
        labels = {"etcd_cluster": "prod"}
        self.await_true(
            lambda: self.page().value("backup_copy_stored", destination="disk", **labels),
            "a copy by rclone",
        )
        self.assertTrue(list((self.backups / "copies").glob("*.db.zst")))
        self.await_true(
            lambda: self.page().value("drill_last_result", **labels),
            "a drill with the etcd of the image",
        )


class ServingSlim(Serving):
    image = f"{TAG}-slim"
    backup: ClassVar[dict[str, Any]] = {}

    def test_backups_are_copied_and_drilled(self) -> None:
        """Not here: what they need is missing, and that is said."""
        config = "--config.file=/etc/etcd-warden/etcd-warden.yaml"
        self.await_true(lambda: any((self.backups / "prod").glob("2*.json")), "a backup")
        done = self.execute("etcd-warden", "drill", config, "-w=json")
        self.assertEqual(0, done.returncode, done.stderr)
        [receipt] = json.loads(done.stdout)
        self.assertEqual((True, None), (receipt["offline"], receipt["failed_step"]))


if __name__ == "__main__":
    unittest.main()
