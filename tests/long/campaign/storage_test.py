"""If `init` passes, the service makes copies, and an empty host recovers from them."""

import json
import re
import unittest
from dataclasses import dataclass
from pathlib import Path

from lab import ROOT, runner, sandbox, ssh, stores
from lab.installation import Installation
from lab.report import Report
from lab.runner import Scenario
from lab.sandbox import HUB, TOP
from lab.service import Warden
from lab.world import World
from long.campaign.evidence_test import expect
from long.campaign.repository_test import KEY_FILE, LostHost, write_until_copied

INSTALLATION = Installation(members=1, is_old=False, runs_as="apart", destination="none")
# The lab has no route to a metadata service, and no client should look for one.
NO_METADATA = ("AWS_EC2_METADATA_DISABLED=true", f"GCE_METADATA_HOST={HUB}:1")
NEW_RCLONE = TOP / "new-rclone"


def find_new_rclone() -> Path:
    """The directory of the images' rclone if that was built, or else of conda-forge's."""
    architecture = sandbox.run("dpkg", "--print-architecture").strip()
    built = ROOT.glob(f"build/image-rclone/*-{architecture}/usr/bin")
    return max(built, default=stores.CONDA)


def prepare_host(warden: Warden, has_new_rclone: bool) -> None:
    warden.terminal.prefix += NO_METADATA
    drop_in = f"[Service]\nEnvironment={' '.join(NO_METADATA)}\n"
    warden.machine.write("/etc/systemd/system/etcd-warden.service.d/lab.conf", drop_in)
    if has_new_rclone:
        warden.machine.must("ln", "-s", NEW_RCLONE / "rclone", "/usr/local/bin/rclone")


@dataclass(frozen=True)
class StoreRecovery(Scenario):
    kind: str
    has_new_rclone: bool
    installation = INSTALLATION

    @property
    def title(self) -> str:
        return f"{self.kind} with {'a new' if self.has_new_rclone else 'the system'} rclone"

    def play(self, report: Report) -> None:
        sandbox.bind(find_new_rclone(), NEW_RCLONE, "ro")
        store = stores.STORES[self.kind]()
        world = World(self.installation, report)
        [warden], [member] = world.wardens, world.cluster.members
        prepare_host(warden, self.has_new_rclone)
        plain_shell = warden.terminal.prefix
        warden.terminal.prefix += store.credentials + store.settings
        world.destination.init_flags = [f"--destination={store.url}", "--encrypt", *store.flags]
        world.start(is_monitored=False)
        floor = write_until_copied(world, warden)

        warden.terminal.prefix = plain_shell
        checks = json.loads(warden.run("doctor", "-w=json", "--command-timeout=60s").out)
        check = find_destination_check(checks)
        report.judge("init", None if check["severity"] == "ok" else str(check))

        key_file = warden.machine.path(warden.files / "recovery.key").read_text()
        warden.kill()
        warden.machine.set_online(False)
        with world.witness.paused():
            member.kill()
            member.erase()
            self.recover(world, store, key_file, floor)

    def recover(self, world: World, store: stores.Store, key_file: str, floor: int) -> None:
        host = Warden("w2", 1, world.cluster, world.destination)
        ssh.serve(host.machine)
        prepare_host(host, self.has_new_rclone)
        host.terminal.prefix += store.credentials
        host.machine.write(KEY_FILE, key_file, 0o600)

        # As from a password manager: wrapped, and through a pipe.
        pasted = f"<(fold -w 72 {KEY_FILE})"
        command = f"etcd-warden recover --yes -w json --destination {store.url} --key-file {pasted}"
        recovered = host.machine.run(*host.terminal.prefix, "bash", "-c", command)
        expect(world.report, recovered, 0)
        response = json.loads(recovered.out)
        LostHost.check_data(world, response["kept_revision"], floor)

        [advice] = re.findall(r"sudo etcd-warden (init .*)", "\n".join(response["next_steps"]))
        advice = re.sub(r"--key-file \S+", f"--key-file {KEY_FILE}", advice)
        expect(world.report, host.run(*advice.split()), 0)
        is_rewritten = host.machine.path(host.files / "recovery.key").exists()
        world.report.judge("init", "a current key file was rewritten" if is_rewritten else None)


def find_destination_check(checks: list[dict]) -> dict:
    return next(each for each in checks if each["subject"] == "destination offsite")


@dataclass(frozen=True)
class BadAccess(Scenario):
    title = "init with access that the service lacks"
    installation = INSTALLATION

    def play(self, report: Report) -> None:
        store = stores.start_minio()
        world = World(self.installation, report)
        [warden] = world.wardens
        prepare_host(warden, has_new_rclone=False)
        shell = warden.terminal.prefix + store.credentials + store.settings
        remote = f"type=s3\nenv_auth=true\nregion={stores.REGION}\n"
        endpoint = f"endpoint=https://store.test:{stores.PORT}\n"
        warden.machine.write("/root/.config/rclone/rclone.conf", f"[own]\n{remote}{endpoint}")
        url = f"--destination={store.url}"
        for variables, flags, remedy in (
            (["AWS_REGION=us-west-2"], [url], "AWS_REGION"),
            (["AWS_CA_BUNDLE="], [url], "ca_file"),
            ([f"HTTPS_PROXY=http://{HUB}:1"], [url], "proxy_url"),
            (["AWS_SECRET_ACCESS_KEY=wrong"], [url, "--put-only"], "secret"),
            (store.write_only, [url], "put_only"),
            ([], ["--destination=own:bucket/prod"], "/etc/default/etcd-warden"),
        ):
            warden.terminal.prefix = (*shell, *variables)
            world.destination.init_flags = flags
            expect(report, warden.set_up(), 1, remedy)

        warden.terminal.prefix = shell + store.write_only
        world.destination.init_flags = [url, "--put-only", "-w=json"]
        result = warden.set_up()
        expect(report, result, 0)
        check = find_destination_check(json.loads(result.out)["checks"])
        report.judge("init", None if check["severity"] == "not checked" else str(check))


@unittest.skipUnless(
    stores.INSTALLED.exists(), "no object stores are here: run tests/lab/servers/stores/install"
)
class StorageTest(unittest.TestCase):
    def test_minio(self) -> None:
        runner.check_all(self, [StoreRecovery("MinIO", new) for new in (False, True)], 1)

    def test_azure(self) -> None:
        runner.check_all(self, [StoreRecovery("Azurite", has_new_rclone=True)], 1)

    def test_gcs(self) -> None:
        runner.check_all(self, [StoreRecovery("GCS", new) for new in (False, True)], 1)

    def test_init_fails_unless_the_service_can_copy(self) -> None:
        runner.check_all(self, [BadAccess()], 1)
