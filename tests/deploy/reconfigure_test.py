#!/usr/bin/env -S python3 -B
"""Follows the manual's procedures for destinations, disks and optional features under systemd."""

import re
import sys
import tempfile
import unittest
from contextlib import ExitStack
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from steps import Procedure, follow, read_section, shell

from lab import debian
from lab.debian_cluster import boot_cluster
from lab.waiting import wait_until

CONFIG = "/etc/etcd-warden/etcd-warden.yaml"
HEARTBEAT = "/etc/systemd/system/etcd-warden-heartbeat"


def blocks(page: str, heading: str, language: str) -> list[str]:
    return re.findall(rf"(?ms)^ *```{language}\n(.*?)^ *```", read_section(page, heading))


class Reconfigure(unittest.TestCase):
    def setUp(self) -> None:
        scratch = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="warden-")))
        [self.host] = boot_cluster(1, scratch, self.enterContext(ExitStack()))
        debian.install(self.host, debian.build_package(scratch, "1.0.0"), "rclone", "age")
        self.host.must("mkdir", "-p", "/mnt/new-backups", "/mnt/second", "/srv/backups")
        self.host.must("etcdctl", f"--endpoints={self.host.address}:2379", "put", "/shop/cart", "1")
        self.directory = "/var/lib/etcd-warden/prod"

    def edit(self, pattern: str, replacement: str) -> None:
        file = self.host.path(CONFIG)
        text, count = re.subn(pattern, replacement, file.read_text(), count=1, flags=re.MULTILINE)
        self.assertEqual(1, count, pattern)
        file.write_text(text)

    def delete_key(self, name: str) -> None:
        self.edit(rf"^( *){name}:.*\n(\1 .*\n)*", "")

    def await_upload(self, destination: str, suffix: str) -> None:
        """The daemon must upload a backup from within its sandbox."""
        self.host.must("etcd-warden", "backup", "take")
        newest = max(file.stem for file in self.host.path(self.directory).glob("2*.json"))
        copy = self.host.path(f"{destination}/prod/{newest}{suffix}")
        wait_until(copy.exists, debian.PATIENCE, f"{copy} exists")

    def test_each_procedure_works_on_the_result_of_the_last(self) -> None:
        with follow("monitoring", "Run only the exporter") as steps:
            steps.run(self.host, 1)
            self.delete_key("backup")
            self.delete_key("webhook")
            self.assertRegex(steps.run(self.host, 3), r"member_up\{.*\} 1")
        self.assertEqual([], list(self.host.path(self.directory).glob("*.db")))

        self.change_destination("/mnt/backups")
        self.await_upload("/mnt/backups", ".db.zst")
        self.encrypt()
        self.change_destination("/mnt/new-backups --key-file /root/stored.key")
        self.await_upload("/mnt/new-backups", ".db.zst.age")
        self.add_second_destination()
        self.move_backups()
        self.add_probe_and_defragmentation()
        self.send_heartbeats()
        self.switch_to_cron()

    def change_destination(self, flags: str) -> None:
        heading = "Add the first destination, or move to another"
        stop, init, _diff, start = blocks("destinations", heading, "sh")
        init = init.replace("/mnt/new-backups --encrypt", flags)
        self.host.must("bash", "-ec", stop + init + start)
        self.host.must("mv", "/etc/etcd-warden/recovery.key", "/root/stored.key")

    def encrypt(self) -> None:
        shell(self.host, "sudo cat /root/stored.key >recovery.key")
        with follow("encryption", "Encrypt an existing destination") as steps:
            [recipient] = re.findall(r"age1\w+", steps.run(self.host, 2))
            shell(self.host, "sudo cp recovery.key /root/stored.key")
            self.edit(r"^( *)remote:.*", rf"\g<0>\n\1age_recipients: [{recipient}]")
            steps.remaining.remove(4)
            steps.run(self.host, 5, 6)
        self.await_upload("/mnt/backups", ".db.zst.age")

    def add_second_destination(self) -> None:
        section = ("destinations", "Add a second destination")
        steps = Procedure(*section)
        steps.run(self.host, 1)
        [entry] = blocks(*section, "text")
        self.edit(r"^(?=scrape:)", re.sub(r"(?m)^   ", " " * 8, entry))
        steps.run(self.host, 3)
        self.await_upload("/mnt/second", ".json")
        steps.run(self.host, 4)

    def move_backups(self) -> None:
        with follow("disk-space", "Move the backups to another disk") as steps:
            steps.run(self.host, 1, 2)
            self.edit(r"directory: .*", "directory: /srv/backups/prod")
            steps.run(self.host, 4)
        self.host.must("rm", "-r", self.directory)
        self.directory = "/srv/backups/prod"
        self.await_upload("/mnt/new-backups", ".json")

    def add_probe_and_defragmentation(self) -> None:
        with follow("restore-tests", "Add your own check") as steps:
            steps.run(self.host, 1)
            self.edit(r"drill: \{", r"\g<0>probe: [/usr/local/bin/check-shop], ")
            self.assertRegex(steps.run(self.host, 3), r"ok +probe")
        self.edit(r"^(?=    backup:)", '    space: {cron: "0 3 * * 0", allow_interruption: true}\n')
        single = {"--dry-run": "--dry-run --ignore quorum"}
        steps = Procedure("defragmentation", "Scheduled defragmentation")
        steps.run(self.host, 2, 3, values=single)

    def send_heartbeats(self) -> None:
        section = ("without-prometheus", "Set up a heartbeat")
        self.delete_key("webhook")
        service, timer = blocks(*section, "ini")
        # curl leaves a file instead of calling a heartbeat service.
        service = re.sub(r"https://\S+", "file:///etc/passwd --output /run/beat", service)
        self.host.write(f"{HEARTBEAT}.service", service)
        self.host.write(f"{HEARTBEAT}.timer", timer)
        steps = Procedure(*section)
        steps.run(self.host, 2, 5)
        self.host.must("systemctl", "stop", "etcd-warden-heartbeat.timer")
        self.host.must("rm", "/run/beat")
        steps.run(self.host, 6, codes=(1,))
        self.host.must("test", "!", "-e", "/run/beat")

    def switch_to_cron(self) -> None:
        section = ("from-cron", "Run without the daemon")
        steps = Procedure(*section)
        steps.run(self.host, 1)
        for name in ("schedules", "archive", "drill"):
            self.delete_key(name)
        [crontab] = blocks(*section, "text")
        done = self.host.run("env", "-i", "sh", "-ac", crontab.replace("0 * * * * root", ""))
        self.assertEqual((0, ""), (done.code, done.out + done.err), "cron would send mail")
        newest = max(file.stem for file in self.host.path(self.directory).glob("2*.json"))
        self.assertIn(newest, steps.run(self.host, 4))


if __name__ == "__main__":
    unittest.main()
