"""The steps of the full-size benchmark. Each one raises LabError if its result is wrong."""

import json
import os
import shutil
import time
from collections.abc import Callable
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import yaml
from full_size_host import Cgroup, disk_bytes_read, mount_volume, run_on_terminal
from full_size_site import ETCD, LEASES, MB, NAMESPACE, SAMPLE, Buckets, Client, Database
from harness.support import BINARY
from laboratory import Laboratory

from lab import ROOT, ports
from lab.loopback import Warden
from lab.monitoring import Prometheus
from lab.waiting import LabError, wait_until
from lab.warden import JOB_ENDED

RESOURCES = yaml.safe_load((ROOT / "deploy/helm/etcd-warden/values.yaml").read_text())["resources"]
MEMORY_LIMIT = int(RESOURCES["limits"]["memory"].removesuffix("Mi")) << 20
CPU_REQUEST = int(RESOURCES["requests"]["cpu"].removesuffix("m")) / 1000
# Enough to verify a backup, but not to start etcd as well.
TINY_MEMORY_LIMIT = 36 << 20
HOST_FREE_MIN = 8 << 30


class HostFullError(LabError):
    """Ends the whole run, unlike the failure of a step."""


def expect(condition: object, failure: str) -> None:
    if not condition:
        raise LabError(failure)


def _timestamp(seconds: float) -> str:
    return datetime.fromtimestamp(int(seconds), UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


class Job:
    """The daemon runs in `pod`, and commands in `shell`. Both have the chart's memory limit."""

    def __init__(self, lab: Laboratory, size: int) -> None:
        self.lab = lab
        self.pod = Cgroup(lab, "pod", MEMORY_LIMIT)
        self.shell = Cgroup(lab, "shell", MEMORY_LIMIT)
        self.volume = mount_volume(lab, lab.state / "volume", 12 * size + 4000 * MB)
        self.home = self.volume / "warden"
        self.backups = self.home / "backups/local"
        self.config = self.home / "etcd-warden.yaml"
        self.buckets = Buckets(lab)
        self.database = Database(lab, size)
        self.daemon = Warden(BINARY, self.config, lab.state / "daemon.log", ports.claim(1)[0])
        self.daemon.argv[:0] = [*self.pod.launcher, *self._environment("lab")]
        self.prometheus = Prometheus(
            lab.state / "prometheus", self.home / "prometheus.yml", ports.claim(1)[0]
        )
        self.client = Client(lab, self.database)
        self.silences: list[tuple[float, str]] = []
        self.true_alerts = {"Watchdog", "EtcdQuotaHigh", "EtcdQuotaCritical", "EtcdQuotaProjected"}
        self.deadline = 0.0
        self._recovery_point = 0.0
        self._expected: tuple[Any, ...] = ()

    def _environment(self, user: str) -> list[str]:
        path = f"PATH={ETCD.directory}:{os.environ['PATH']}"
        return [*self.buckets.launcher(user), path, f"TMPDIR={self.volume}", f"HOME={self.volume}"]

    def _check_limits(self) -> None:
        if shutil.disk_usage(self.lab.state.path).free < HOST_FREE_MIN:
            raise HostFullError(f"{self.lab.state.path} is nearly full; pass smaller --sizes")
        expect(time.monotonic() < self.deadline, "the step timed out")

    def _wait(self, is_done: Callable[[], object]) -> None:
        while not is_done():
            self.daemon.check_running()
            self._check_limits()
            time.sleep(0.5)

    def _run(self, command: str, *flags: str | Path, user: str = "lab", code: int = 0) -> None:
        argv = [*self.shell.launcher, *self._environment(user), BINARY, *command.split(), *flags]
        done = run_on_terminal(argv, self._check_limits)
        with (self.lab.state / "terminal.log").open("a") as log:
            log.write(f"$ etcd-warden {command}\n{done.text}\n")
        self.silences.append((done.longest_silence, command))
        expect(done.code == code, f"{command} exited with {done.code}; see {log.name}")

    def _metric(self, name: str) -> float:
        time.sleep(1.5)  # frequent scrapes would distort the daemon's CPU time
        lines = self.daemon.scrape().text.splitlines()
        return sum(float(x.split()[-1]) for x in lines if x.startswith(f"etcdwarden_{name}{{"))

    def _manifests(self) -> list[Any]:
        return [json.loads(path.read_text()) for path in sorted(self.backups.glob("2*.json"))]

    def _last_drill(self) -> Any:
        reports = sorted(self.backups.glob("drills/2*.json"))
        return json.loads(reports[-1].read_text()) if reports else None

    def _wait_for_uploads(self) -> None:
        count = len(self._manifests())
        self._wait(lambda: self._metric("backup_copy_stored") >= count)
        sizes = self.buckets.encrypted_backups("backups")
        expect(len(sizes) >= count, f"the bucket has {len(sizes)} of {count} backups")

    def _wait_for_housekeeping(self) -> None:
        """Waits for all jobs, the compression and the uploads."""
        self._wait(lambda: all(job["state"] in JOB_ENDED for job in self.daemon.jobs()))
        self._wait(lambda: len(list(self.backups.glob("*.db"))) == 1)
        self._wait_for_uploads()

    def notify(self, name: str, **labels: str) -> None:
        alert = {"status": "firing", "fingerprint": name, "startsAt": _timestamp(time.time())}
        alerts = [alert | {"labels": {"alertname": name, **labels}}]
        token = (self.home / "etcd-warden.token").read_text().strip()
        body = {"version": "4", "status": "firing", "alerts": alerts}
        response = self.daemon.post_webhook(body, token)
        expect(response.status < 300, f"the webhook failed: {response.text}")

    def install(self) -> str:
        self.database.create_namespace()
        self._run(
            "init --encrypt --destination=s3://backups/prod",
            f"--endpoints={self.database.member.client_url}",
            f"--directory={self.home}",
            f"--web.listen-address={self.daemon.address}",
        )
        self.silences.clear()
        shutil.copy(self.home / "recovery.key", self.lab.state.path)
        # Otherwise, the full hour would add a backup to whichever step is running.
        self.config.write_text(self.config.read_text().replace("every: 1h", "every: 24h"))
        while not self.database.grow():
            self._check_limits()
        self.database.update_and_compact(0.01)
        return f"{self.database.file_bytes() // MB} MB, {self.database.count_keys()} keys"

    def take_scheduled_backup(self) -> None:
        self.lab.enter_context(self.daemon).wait_ready()
        self.lab.enter_context(self.prometheus)
        self._wait(self._manifests)

    def upload_and_drill(self) -> str:
        self._wait_for_housekeeping()
        self._wait(self._last_drill)
        report = self._last_drill()
        if report["succeeded"]:
            return "passed"
        # A database within etcd's default quota must fit the chart's limit.
        is_refused = report["failed_step"] == "memory" and self.database.size > 2 << 30
        expect(is_refused, f"the drill failed: {report['failed_step']}: {report['error']}")
        self.true_alerts.add("EtcdRestoreDrillFailed")
        return "refused for lack of memory"

    def upload_write_only(self) -> str:
        config = yaml.safe_load(self.config.read_text())
        [destination] = config["clusters"][0]["backup"]["destinations"]
        del destination["retention"]
        remote = destination["remote"].replace("backups", "vault")
        destination.update(name="vault", remote=remote, put_only=True)
        path = self.home / "write-only.yaml"
        path.write_text(json.dumps(config))
        self._run("backup copy", f"--config.file={path}", user="writer")
        sizes = self.buckets.encrypted_backups("vault")
        expect(sizes, "the bucket has no backup")
        return f"{sizes[0] // MB} MB"

    def _drill(self, memory: int, *flags: str, failed_step: str = "") -> None:
        self.shell.limit_memory(memory)
        try:
            self._run("drill", f"--config.file={self.config}", *flags, code=int(bool(failed_step)))
        finally:
            self.shell.limit_memory(MEMORY_LIMIT)
        report = self._last_drill()
        is_correct = report["failed_step"] == failed_step if failed_step else report["succeeded"]
        expect(is_correct, f"the drill ended with: {report['failed_step']}: {report['error']}")

    def refuse_drills(self) -> None:
        if self._last_drill()["failed_step"] != "memory":
            self._drill(TINY_MEMORY_LIMIT, failed_step="memory")
        self.true_alerts.add("EtcdRestoreDrillFailed")
        small = mount_volume(self.lab, self.lab.state / "small", self.database.size)
        self._drill(MEMORY_LIMIT, f"--scratch={small}", failed_step="space")

    def drill(self) -> None:
        """The database fits in the page cache at every size, so the times are comparable."""
        self._drill(self.database.size * 5 // 4 + MEMORY_LIMIT)

    def reload_page_cache(self) -> None:
        """The drill can evict a large database, and all sizes should start with a warm cache."""
        os.sync()
        with (self.database.member.data / "member/snap/db").open("rb") as file:
            while file.read(MB):
                self._check_limits()

    def save_with_etcdctl(self) -> str:
        """The baseline of the alert backup, with the same etcd, volume and memory limit."""
        member, file = self.database.member, self.volume / "etcdctl.db"
        launcher = Cgroup(self.lab, "etcdctl", MEMORY_LIMIT).launcher
        save = [ETCD.directory / "etcdctl", "snapshot", "save", f"--endpoints={member.client_url}"]
        read, began = disk_bytes_read(member.pid), time.monotonic()
        done = run_on_terminal([*launcher, *save, file], self._check_limits)
        seconds = time.monotonic() - began
        expect(done.code == 0, f"etcdctl exited with {done.code}: {done.text[-200:]}")
        note = self._describe_transfer(file.stat().st_size, seconds, read)
        file.unlink()
        return note

    def _describe_transfer(self, size: int, seconds: float, read_before: int) -> str:
        read = disk_bytes_read(self.database.member.pid) - read_before
        speed = f"received in {seconds:.0f} s at {size / seconds / MB:.0f} MB/s"
        return f"{speed}, while etcd read {read // MB} MB from its disk"

    def take_alert_backup(self) -> str:
        before, read = len(self._manifests()), disk_bytes_read(self.database.member.pid)
        self.notify("EtcdWritesStalled", severity="critical", backup="true", etcd_cluster="local")
        self._wait(lambda: len(self._manifests()) > before)
        manifest = self._manifests()[-1]
        return self._describe_transfer(manifest["size_bytes"], manifest["duration_seconds"], read)

    def compress_and_upload(self) -> str:
        self._wait_for_housekeeping()
        revision = self._manifests()[-1]["revision"]
        self._wait(lambda: self._metric("archive_proven_revision") >= revision)
        return f"compressed to {next(self.backups.glob('*.db.zst')).stat().st_size // MB} MB"

    def restore_namespace(self) -> None:
        before, backups = self.database.read(NAMESPACE), len(self._manifests())
        self.true_alerts.add("EtcdMassDeletion")
        self.database.delete(NAMESPACE)
        self.database.delete("/registry/namespaces/shop")
        deleted = time.time()
        self._wait(lambda: self._metric("archive_covered_timestamp_seconds") > deleted)
        self._run(
            "keys restore --before-deletion --namespace=shop --apply",
            f"--config.file={self.config}",
            f"--receipt={self.volume / 'undo'}",
        )
        expect(self.database.read(NAMESPACE) == before, "the restored objects differ")
        # Meanwhile, the daemon saves the state before the deletion as a backup.
        self._wait(lambda: len(self._manifests()) > backups)
        self._wait_for_uploads()

    def _read_state(self) -> tuple[Any, ...]:
        return self.database.count_keys(), self.database.read(SAMPLE), self.database.read(NAMESPACE)

    def write_busy_day(self) -> None:
        """With all of these revisions, the database would exceed its quota."""
        self.true_alerts.add("EtcdDatabaseFilling")
        for _ in range(5):
            self._check_limits()
            self.database.update_and_compact(0.03)
        self._wait_until_covered("archive")
        with self.client.lock:
            self._expected = (dict(self.client.acknowledged), *self._read_state())
            self._wait_until_covered("archive")
            self._recovery_point = time.time() + 3
            time.sleep(6)
        time.sleep(2)  # for writes that the recovery must leave out
        self._wait_until_covered("archive_copy")

    def _wait_until_covered(self, archive: str) -> None:
        now = time.time()
        self._wait(lambda: self._metric(f"{archive}_covered_timestamp_seconds") > now)

    def check_scrapes(self) -> str:
        self.daemon.check_running()
        scrapes, good = (
            int(self.prometheus.query(f"sum({function}_over_time(up[1d]))")[0].value)
            for function in ("count", "sum")
        )
        expect(good == scrapes, f"{scrapes - good} of {scrapes} scrapes failed")
        [member] = self.prometheus.query("min(min_over_time(etcdwarden_endpoint_up[1d]))")
        expect(member.value == 1, "a scrape reported the member as down")
        return f"{scrapes} scrapes"

    def check_alerts(self) -> None:
        fired = self.prometheus.query('count_over_time(ALERTS{alertstate="firing"}[1d])')
        names = {each.labels["alertname"] for each in fired}
        expect("Watchdog" in names, "Prometheus did not evaluate the rules")
        expect(names <= self.true_alerts, f"fired: {', '.join(sorted(names - self.true_alerts))}")

    def check_failures(self) -> None:
        """A retry can hide a timeout from the steps."""
        expect(not self.client.failures, f"{self.client.failures} writes failed")
        query = "max_over_time(etcdwarden_backup_failures_total[1d]) > 0"
        expect(not self.prometheus.query(query), f"a backup failed; see {self.daemon.log}")
        for name in ("backup_copy_up", "archive_copy_up"):
            query = f"resets(etcdwarden_{name}[1d]) > 0"
            expect(not self.prometheus.query(query), f"an upload failed; see {self.daemon.log}")

    def lose_host(self) -> None:
        member = self.database.member
        self.client.stop()
        for process in (self.prometheus, self.daemon, member):
            process.kill()
        for directory in (self.home, member.data):
            shutil.rmtree(directory)

    def recover_on_empty_host(self) -> None:
        member = self.database.member
        plan, data = self.volume / "plan.json", f"--data-dir={self.volume / 'etcd'}"
        member.argv.append(data)
        self._run(
            "restore plan latest --destination=s3://backups/prod",
            f"--key-file={self.lab.state / 'recovery.key'}",
            f"--at-time={_timestamp(self._recovery_point)}",
            f"--output={plan}",
            data,
        )
        self._run("restore run", f"--plan={plan}", f"--member={member.name}")

    def check_recovered(self) -> str:
        database = self.database
        # A drill that is short of memory starts etcd like this, so the result checks its estimate.
        etcd = Cgroup(self.lab, "etcd", 2 * database.quota + MEMORY_LIMIT)
        database.member.argv[:0] = [*etcd.launcher, "env", "GOMAXPROCS=1", "GOGC=25"]
        database.member.start()
        self.lab.callback(database.member.kill)
        size = wait_until(database.file_bytes, 900, "etcd starts", [database.member], 1)
        memory = etcd.anonymous_bytes()
        state = (database.read(LEASES), *self._read_state())
        expect(state == self._expected, "the keys differ from what the clients wrote")
        expect(size < database.quota, f"{size // MB} MB exceed the quota")
        database.put("/written", b"after the recovery")
        return f"{size // MB} MB, quota {database.quota // MB} MB, etcd's heap {memory // MB} MB"
