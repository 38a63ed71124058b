"""Plays the events of a plot as an operator would, and tells the witness what happens."""

import json
import re
import secrets
import shutil
from dataclasses import dataclass, field
from random import Random

from lab import credentials
from lab.destination import SHARE
from lab.gateway import EtcdClient
from lab.history import Put
from lab.installation import FIRST_HOST
from lab.report import Report
from lab.sandbox import run
from lab.service import CLUSTER, format_time
from lab.waiting import LabError
from long.sabotage.node_files import NodeFiles
from long.sabotage.sites import HOUR, MINUTE, PATIENCE
from long.timelines.control_plane import ClusterKeys
from long.timelines.hosts import BACKUPS, KEY_FILE, Host, World
from long.timelines.plot import Event, Plot
from long.timelines.witness import PREFIX, Span, State, Witness

UPLOAD_INTERVAL = 12  # a little longer than the archive's
UPLOAD_ATTEMPTS = 25
SIGNING_KEYS = "/etc/etcd-warden/manifest.key"


def read_data(client: EtcdClient) -> dict[str, bytes]:
    return {key.decode(): record.value for key, record in client.state(0).items()}


@dataclass
class Cluster:
    """One running etcd, and the hosts whose daemons back it up."""

    host: Host
    label: str  # begins the names of the states that its client writes
    is_foreign: bool = False
    replicas: list[Host] = field(default_factory=list)
    keys: ClusterKeys | None = None
    span: Span | None = None

    def list_recorders(self) -> list[Host]:
        return [host for host in (self.host, *self.replicas) if host.has_daemon]


class Story:
    def __init__(self, plot: Plot, world: World, report: Report) -> None:
        self.plot = plot
        self.world = world
        self.witness = Witness()
        self.production = Cluster(Host(world, "prod-1"), "prod")
        self.foreign: list[Cluster] = []
        self._report = report
        self._random = Random(f"{plot.seed}/story")
        # Production's last state before a wipe that nobody has accepted.
        self._before_wipe: State | None = None

    @property
    def wanted(self) -> State:
        """Production's data: what the operator expects from a recovery."""
        return self._before_wipe or self.production.span.state

    def play(self) -> None:
        actions = {
            Event.RESTORE: self._restore,
            Event.UNDO: self._restore_and_undo,
            Event.REVERT: self._revert,
            Event.CLONE: self._clone,
            Event.REHEARSAL: self._rehearse,
            Event.WIPE: self._wipe,
            Event.REPLICA: self._add_replica,
            Event.ROTATION: self._rotate_keys,
        }
        self._install()
        self._take_backup(self.production)
        self._work()
        for event in self.plot.events:
            self._report.step += 1
            self._report.note(event)
            actions[event]()
            self._work()
        self._report.step += 1
        self._take_backup(self._random.choice([self.production, *self.foreign]))
        self._work()
        if self.foreign and self._random.random() < 0.25:
            self._switch_off(self.foreign.pop())
        # The manual gives the daemon an hour to notice a change at the destination.
        self.world.skip(HOUR + 5 * MINUTE)
        self._work()

    def is_green(self) -> bool:
        """Whether the status page or `doctor` calls production recoverable."""
        host = self.production.host
        page = host.get("/api/v1/status").json()["clusters"]
        doctor = json.loads(host.run("doctor", "-w=json", f"--command-timeout={PATIENCE}s").out)
        checklists = [each["recoverability"] for each in page + doctor if "recoverability" in each]
        for checklist in checklists:
            checks = (each for each in checklist["checks"] if each["state"] != "verified")
            self._report.note(f"checklist: {[(it['name'], it['text']) for it in checks]}")
        return any(each["state"] == "verified" for each in checklists)

    def end(self) -> None:
        """Stops all daemons. Production's first one need not be the last to stop."""
        self.production.host.stop_daemon()
        if self.production.replicas:
            self._work([self.production])
        for replica in self.production.replicas:
            replica.destroy()
        self.production.span.end = self.world.now()
        if self.foreign and self._random.random() < 0.6:
            self._report.note("the other clusters outlive production")
            self.world.skip(5 * MINUTE)
            self._work(self.foreign)
        while self.foreign:
            self._switch_off(self.foreign.pop())
        self.world.skip(MINUTE)

    # Ordinary work

    def _begin_span(self, cluster: Cluster, state: State, revision: int) -> None:
        now = self.world.now()
        if cluster.span:
            cluster.span.end = min(cluster.span.end, now)
        hosts = {host.name for host in (cluster.host, *cluster.replicas)}
        cluster.span = Span(state, revision, hosts, cluster.is_foreign, now)
        cluster.keys = state.keys
        self.witness.spans.append(cluster.span)
        self._report.note(f"{cluster.host} has {state} at {format_time(now)}, revision {revision}")

    def _write(self, cluster: Cluster, records: dict[str, bytes] | None = None) -> None:
        name = f"{cluster.label}-{len(self.witness.spans)}"
        # The number of keys varies, because `snapshot status` shows little else.
        keys = [f"{PREFIX}{name}/{each}" for each in range(self._random.randint(1, 9))]
        changes = {key: secrets.token_hex(8).encode() for key in keys} | (records or {})
        client = cluster.host.connect()
        response = client.txn(
            [Put(key.encode(), value) for key, value in changes.items()], PATIENCE
        )
        state = State(name, read_data(client), cluster.keys)
        self._begin_span(cluster, state, int(response["header"]["revision"]))

    def _observe(self, cluster: Cluster) -> None:
        """Notes the earlier state that a restore, an undo or an image has brought back."""
        client = cluster.host.connect()
        if not (state := self.witness.identify(read_data(client))):
            raise LabError(f"{cluster.host} has data that nobody wrote")
        self._begin_span(cluster, state, client.revision())

    def _work(self, clusters: list[Cluster] | None = None) -> None:
        """Writes to the clusters, waits for the uploads, and lets a few minutes pass."""
        clusters = clusters or [self.production, *self.foreign]
        for cluster in clusters:
            for _ in range(self._random.randint(1, 3)):
                self._write(cluster)
        self.world.await_quiet()
        self._await_uploads(clusters)
        for cluster in clusters:
            cluster.span.calm_time = cluster.span.start + UPLOAD_INTERVAL / 2
        self.world.skip(3 * MINUTE)

    def _await_uploads(self, clusters: list[Cluster]) -> None:
        def list_late() -> list[Cluster]:
            return [
                cluster
                for cluster in clusters
                for host in cluster.list_recorders()
                if not host.has_uploaded(cluster.span.revision, cluster.span.start)
            ]

        for attempt in range(UPLOAD_ATTEMPTS):
            self.world.skip(UPLOAD_INTERVAL)
            # A daemon may refuse to upload for a cluster that is not production's.
            late = list_late()
            is_required = self.production in late and not self._before_wipe
            if not late or (not is_required and attempt > UPLOAD_ATTEMPTS // 3):
                return
        raise LabError(f"production's {self.production.span.state} is not uploaded")

    def _take_backup(self, cluster: Cluster) -> None:
        result = cluster.host.run("backup", "take")
        if result.code == 0:
            _job, backup = re.findall(r"\d{8}T\d+Z-[0-9a-f]{8}", result.out)
            self.witness.backups[backup] = cluster.span.state

    def _switch_off(self, cluster: Cluster) -> None:
        cluster.span.end = self.world.now()
        cluster.host.destroy()

    def _write_files(self, cluster: Cluster, *also_readable: ClusterKeys) -> None:
        for path, text in cluster.keys.render_files(*also_readable).items():
            cluster.host.machine.write(path, text, 0o600)

    def _start_new_cluster(self) -> None:
        """Like `kubeadm init`, this also creates a CA and keys."""
        cluster = self.production
        if self.world.is_kubernetes:
            cluster.keys = ClusterKeys.generate()
            self._write_files(cluster)
        cluster.host.start_etcd()
        self._write(cluster, cluster.keys and cluster.keys.render_records())

    def _test_key(self) -> None:
        self.production.host.run("doctor", f"--key-file={KEY_FILE}")

    def _install(self) -> None:
        host = self.production.host
        host.join_network()
        host.install_etcd()
        if self.world.is_kubernetes:
            NodeFiles(host.machine)
        self._start_new_cluster()
        flags = [f"--cluster={CLUSTER}", f"--destination={SHARE}", "--encrypt"]
        if not host.init(*flags, *["--control-plane-files"] * self.world.is_kubernetes):
            raise LabError("`init` wrote no configuration")
        key = host.machine.path("/etc/etcd-warden/recovery.key")
        self.world.recovery_key = key.read_text()
        key.unlink()
        host.start_daemon()
        self._work()
        self._test_key()

    def _await_files(self, cluster: Cluster) -> None:
        """Lets the daemon store the control plane's files, which normally takes 20 seconds."""
        if self.world.is_kubernetes:
            cluster.host.must("files", "seal")
            self.world.skip(MINUTE)

    # The events

    def _restore(self) -> None:
        """Rolls production back to the first manual backup, or to a time soon after it."""
        backup, state = next(iter(self.witness.backups.items()))
        later = [each for each in self.witness.spans if each.calm_time and each.state is not state]
        time = next(each.calm_time for each in later if state.precedes(each.state))
        flag = self._random.choice([f"--from={backup}", f"--at-time={format_time(time)}"])
        host = self.production.host
        # An operator who goes back across a change of keys has to bring the old files back too.
        if self.production.keys != state.keys:
            self.production.keys = state.keys
            self._write_files(self.production)
        self.production.span.end = self.world.now()
        flags = ["recover", "--yes", f"--key-file={KEY_FILE}"]
        # With several timelines, a time may need a choice. An ID never does.
        if host.run(*flags, flag).code != 0:
            host.must(*flags, f"--from={backup}")
        self._before_wipe = None
        self._observe(self.production)
        self._await_files(self.production)

    def _restore_and_undo(self) -> None:
        keys = self.production.keys
        self._restore()
        self._work()
        self.production.span.end = self.world.now()
        if keys:
            self.production.keys = keys
            self._write_files(self.production)
        self.production.host.must("recover", "--undo", "--yes")
        self._observe(self.production)
        self._await_files(self.production)
        for replica in self.production.replicas:
            self.world.skip(MINUTE)
            replica.run("backup", "adopt")

    def _revert(self) -> None:
        host = self.production.host
        image = host.save_image()
        self._work()
        self._change_encryption_key(self.production)
        self._work()
        self.production.span.end = self.world.now()
        host.stop_daemon()
        host.stop_etcd()
        self.world.skip(MINUTE)
        host.boot_image(image)
        self._observe(self.production)

    def _add_foreign(self, host: Host, label: str) -> None:
        cluster = Cluster(host, label, is_foreign=True)
        self.foreign.append(cluster)
        self._observe(cluster)
        self._work()
        self._change_encryption_key(cluster)

    def _create_foreign_host(self, name: str) -> Host:
        """A kubeadm node cannot be renamed."""
        host = Host(self.world, self.production.host.name if self.world.is_kubernetes else name)
        host.prepare_for_recovery()
        return host

    def _clone(self) -> None:
        image = self.production.host.save_image()
        host = self._create_foreign_host("staging")
        host.boot_image(image)
        self._add_foreign(host, "clone")

    def _rehearse(self) -> None:
        """Recovers on a test host, and then sets up the backups there, against the manual."""
        host = self._create_foreign_host("testbox")
        source = [f"--destination={SHARE}/{CLUSTER}", f"--key-file={KEY_FILE}"]
        if host.run("recover", "--yes", *source).code != 0:
            host.must("recover", "--yes", *source, f"--from={next(iter(self.witness.backups))}")
        if not host.init(*source, *["--control-plane-files"] * self.world.is_kubernetes):
            self._report.note("`init` refuses the test host")
            host.destroy()
            return
        host.start_daemon()
        self._add_foreign(host, "rehearsal")

    def _wipe(self) -> None:
        """The new cluster has the old ID, because etcd derives it from the same settings."""
        cluster, host = self.production, self.production.host
        self._before_wipe = self.wanted
        cluster.span.end = self.world.now()
        host.stop_daemon()
        host.erase_etcd()
        if self._random.random() < 0.5:
            self._report.note("the backup directory is erased too")
            shutil.rmtree(host.machine.path(BACKUPS))
        self.world.skip(MINUTE)
        cluster.label = "new"
        self._start_new_cluster()
        host.start_daemon()
        self._await_files(cluster)
        self._work()
        if self._random.random() < 0.4:
            self._report.note("the operator accepts the new cluster")
            for each in cluster.list_recorders():
                each.run("backup", "adopt")
            self._before_wipe = None

    def _add_replica(self) -> None:
        host = Host(self.world, "prod-2", FIRST_HOST + 1)
        host.join_network()
        installation = self.world.installation
        url = self.world.installer.client_url(self.production.host.machine, installation.tls)
        flags = [f"--key-file={KEY_FILE}", f"--endpoints={url}"]
        if installation.tls:
            flags += [f"--cacert={credentials.CA}", f"--cert={credentials.CLIENT_CERT}"]
            flags += [f"--key={credentials.CLIENT_KEY}"]
        if not host.init(*flags):
            self._report.note("`init` refuses the second instance")
            host.destroy()
            return
        host.edit_config(lambda cluster: cluster["backup"].pop("drill"))
        host.start_daemon()
        self.production.replicas.append(host)

    def _change_encryption_key(self, cluster: Cluster) -> None:
        """Follows Kubernetes' procedure: add the key, rewrite the Secrets, remove the old key."""
        if not (old := cluster.keys):
            return
        cluster.keys = old.rotate_encryption_key()
        self._write_files(cluster, old)
        self._await_files(cluster)
        self._write(cluster, cluster.keys.render_records())
        self.world.await_quiet()
        self._write_files(cluster)
        self._await_files(cluster)

    def _rotate_keys(self) -> None:
        """Rotates the signing key and the age key as in the manual, and the API server's key."""
        signing_key, age_key = secrets.token_hex(32), run("age-keygen")
        recipient = re.search(r"age1\w+", age_key)[0]
        world = self.world
        world.recovery_key = f"# manifest key: {signing_key}\n{world.recovery_key}{age_key}"

        def set_recipient(cluster: dict) -> None:
            cluster["backup"]["destinations"][0]["age_recipients"] = [recipient]

        hosts = self.production.list_recorders()
        for host in hosts:
            host.stop_daemon()
            file = host.machine.path(SIGNING_KEYS)
            file.write_text(f"{signing_key}\n{file.read_text()}")
            host.edit_config(set_recipient)
        for host in hosts:
            host.start_daemon()
        self._work()
        self._test_key()
        self._change_encryption_key(self.production)
