#!/usr/bin/env -S python3 -B
"""An upgrade of the Debian package from the first build that users have, on a Debian 12 that is booted with its
own systemd: configuration, catalogue and the state of the service stay."""

import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from lab import ROOT
from lab.debian import PATIENCE, apt, boot, build_old_package, build_package, install, show
from lab.waiting import wait_until

FIRST = "90ec834"
UNIT = "etcd-warden.service"
CONFIG = "/etc/etcd-warden/etcd-warden.yaml"
CATALOGUE = "/var/lib/etcd-warden/prod"
STORED = ROOT / "tests" / "released" / "90ec834" / "stored" / "catalogue"
MINE = f"""clusters:
  - {{name: prod, endpoints: ["http://127.0.0.1:2379"], backup: {{directory: {CATALOGUE}}}}}
"""


class Upgrade(unittest.TestCase):
    maxDiff = None

    def setUp(self) -> None:
        self.scratch = Path(
            self.enterContext(tempfile.TemporaryDirectory(prefix="warden-upgrade-"))
        )
        self.machine = boot("upgrade")
        self.addCleanup(self.machine.close)
        install(self.machine, build_old_package(self.scratch, FIRST))

    def state(self) -> dict[str, str]:
        """Everything that belongs to the administrator."""
        machine = self.machine
        files = f"find /etc/etcd-warden /etc/default/etcd-warden {CATALOGUE} -type f -exec sha256sum {{}} +"
        owners = f"find /etc/etcd-warden {CATALOGUE} -printf '%p %u %g %m\\n'"
        listed = machine.out(
            "etcd-warden", "backup", "list", f"--config.file={CONFIG}", "-w", "json"
        )
        return {
            "files": machine.out("sh", "-c", f"{files} | grep -v /requests/ | sort"),
            "owners": machine.out("sh", "-c", f"{owners} | sort"),
            "backups": listed,
            "enabled": machine.run("systemctl", "is-enabled", UNIT).out,
            "active": machine.run("systemctl", "is-active", UNIT).out,
        }

    def fill_catalogue(self) -> None:
        self.machine.must("systemctl", "stop", UNIT)
        self.machine.write(CONFIG, MINE)
        self.machine.must("mkdir", "-p", CATALOGUE)
        for file in STORED.rglob("*"):
            if file.is_file():
                place = f"{CATALOGUE}/{file.relative_to(STORED)}"
                self.machine.path(place).parent.mkdir(parents=True, exist_ok=True)
                self.machine.path(place).write_bytes(file.read_bytes())
        self.machine.must("chown", "-R", "etcd-warden:", CATALOGUE)

    def upgrade(self) -> None:
        install(self.machine, build_package(self.scratch / "new", "1.0.0"))
        wait_until(
            lambda: "1.0.0" in self.machine.out("dpkg-query", "-W", "etcd-warden"),
            PATIENCE,
            "the upgrade",
        )

    def test_keeps_what_is_the_administrators(self) -> None:
        self.fill_catalogue()
        self.machine.must("systemctl", "disable", UNIT)
        before = self.state()
        self.assertNotIn(before["backups"], ("", "[]"))
        self.assertEqual(("disabled\n", "inactive\n"), (before["enabled"], before["active"]))
        self.upgrade()
        for subject, text in self.state().items():
            self.assertEqual(before[subject].splitlines(), text.splitlines(), subject)

        self.machine.must("systemctl", "enable", "--now", UNIT)
        install(self.machine, build_package(self.scratch / "newer", "1.1.0"))
        self.assertEqual("active", show(self.machine, UNIT, "ActiveState"))

        # In the first package, these were conffiles.
        apt(self.machine, "purge", "etcd-warden")
        self.assertEqual("", self.machine.run("ls", CONFIG, "/etc/default/etcd-warden").out)


if __name__ == "__main__":
    sys.exit(unittest.main())
