#!/usr/bin/env -S python3 -B
"""Does etcd-warden read the settings of etcd as systemd and etcd do?

A real systemd starts each form of a unit. The running etcd tells its name and its peer URL, and
/proc its open files. `doctor` must say the same, or "unknown": while etcd runs, after it has
stopped, and without systemd, as in a rescue system.
"""

import json
import re
import sys
import tempfile
import unittest
from pathlib import Path
from typing import NamedTuple

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from lab.debian import boot, build_package, install
from lab.waiting import wait_until

UNITS = "/etc/systemd/system"
ETCD = "ExecStart=/usr/bin/etcd"
VARIABLES = "ETCD_NAME=one\nETCD_DATA_DIR=/srv/data\n"
YAML = "name: one\ndata-dir: /srv/data\n"
# Settings that were not understood would leave this directory.
WRONG = "Environment=ETCD_DATA_DIR=/srv/wrong"


class Form(NamedTuple):
    unit: str
    files: dict[str, str]
    is_understood: bool = True
    name: str = "etcd.service"


FORMS = {
    "flags": Form(f"{ETCD} --name one \\\n  -data-dir='/srv/two words' --wal-dir /srv/log", {}),
    "defaults": Form(f"WorkingDirectory=/srv\n{ETCD}", {}),
    "variables": Form(f'Environment="ETCD_DATA_DIR=/srv/a b" ETCD_NAME=%H\n{ETCD}', {}),
    "environment file": Form(
        f"{WRONG}\nEnvironmentFile=/srv/env\n{ETCD}",
        {
            "/srv/env": "# x\nETCD_NAME = 'one'\nETCD_DATA_DIR=\"/srv/\\\ndata\"\n"
            "export ETCD_WAL_DIR=/a"
        },
    ),
    "wildcard": Form(
        f"{WRONG}\nEnvironmentFile=-/srv/conf.d/*.conf\n{ETCD}",
        {"/srv/conf.d/1.conf": "ETCD_NAME=early\n", "/srv/conf.d/2.conf": VARIABLES},
    ),
    "variables in the command": Form(
        f'Environment=A=/srv/data "OPTS=--wal-dir /srv/log"\n'
        f"{ETCD} --data-dir=${{A}} $OPTS --name=x$A",
        {},
    ),
    "drop-ins": Form(
        f"{ETCD} --data-dir=/srv/wrong",
        {
            f"{UNITS}/etcd.service.d/2.conf": f"[Service]\nExecStart=\n{ETCD}\n",
            f"{UNITS}/service.d/1.conf": "[Service]\nEnvironment=ETCD_WAL_DIR=/srv/log\n",
            "/run/systemd/system/etcd.service.d/3.conf": "[Service]\nWorkingDirectory=/srv\n",
        },
    ),
    "state directory": Form(
        f"StateDirectory=form\n{ETCD} --name=%m --data-dir=${{STATE_DIRECTORY}}/data", {}
    ),
    "unset variable": Form(
        f"{WRONG}\nUnsetEnvironment=ETCD_DATA_DIR\nWorkingDirectory=/srv\n{ETCD}", {}
    ),
    "configuration file": Form(
        f"{WRONG}\n{ETCD} --config-file /srv/etcd.yml", {"/srv/etcd.yml": YAML}
    ),
    "relative configuration file": Form(
        f"WorkingDirectory=/srv\nEnvironment=ETCD_CONFIG_FILE=etcd.yml\n{ETCD}",
        {"/srv/etcd.yml": "name: one\ndata-dir: relative\n"},
    ),
    "env and nice": Form(
        "ExecStart=/usr/bin/env ETCD_DATA_DIR=/srv/data nice -n 5 /usr/bin/etcd", {}
    ),
    "shell": Form(
        "Environment=A=data\nExecStart=/bin/sh -c "
        "'cd /srv && GOMAXPROCS=$(nproc) exec etcd --data-dir=\"$A\" >>/srv/out 2>&1'",
        {},
    ),
    "template": Form(
        f"EnvironmentFile=/srv/%i.env\n{ETCD}", {"/srv/a.env": VARIABLES}, name="etcd@a.service"
    ),
    "another name": Form(f"{ETCD} --data-dir=/srv/%p", {}, name="store.service"),
    "doubled key": Form(
        f"{ETCD} --config-file /srv/etcd.yml",
        {"/srv/etcd.yml": f"data-dir: /srv/wrong\n{YAML}"},
        is_understood=False,
    ),
    "sourced file": Form(
        f"{WRONG}\nExecStart=/bin/bash -c 'set -a; . /srv/env; exec /usr/bin/etcd'",
        {"/srv/env": VARIABLES},
        is_understood=False,
    ),
    "wrapper": Form(
        f"{WRONG}\nExecStart=/srv/bin/etcd",
        {"/srv/bin/etcd": "#!/bin/sh\nETCD_DATA_DIR=/srv/data /usr/bin/etcd\n"},
        is_understood=False,
    ),
    "computed value": Form(
        "ExecStart=/bin/sh -c 'exec /usr/bin/etcd --data-dir=/srv/$(echo data)'",
        {},
        is_understood=False,
    ),
    "bound directory": Form(
        f"BindPaths=/srv/real:/mnt\n{ETCD} --data-dir=/mnt",
        {"/srv/real/x": ""},
        is_understood=False,
    ),
}


class Settings(unittest.TestCase):
    def setUp(self) -> None:
        scratch = self.enterContext(tempfile.TemporaryDirectory(prefix="warden-settings-"))
        self.machine = boot("settings")
        self.addCleanup(self.machine.close)
        install(self.machine, build_package(Path(scratch), "1.0.0"), "etcd-server", "etcd-client")
        self.machine.must("systemctl", "disable", "--now", "etcd", "etcd-warden")
        self.machine.must("rm", "/lib/systemd/system/etcd.service")

    def test_each_form_is_read_as_etcd_has_it_or_is_unknown(self) -> None:
        for title, form in FORMS.items():
            unit = f"{UNITS}/{re.sub('@[^.]*', '@', form.name)}"
            text = f"[Service]\n{form.unit}\n[Install]\nWantedBy=multi-user.target\n"
            files = form.files | {unit: text}
            for path, content in files.items():
                self.machine.write(path, content, 0o755 if content.startswith("#!") else 0o644)
            with self.subTest(title):
                self.compare(form)
            self.machine.must("systemctl", "disable", "--now", form.name)
            self.machine.must("sh", "-c", 'rm -rf /srv/* /var/lib/form "$@"', "sh", *files)

    def test_a_file_that_systemd_has_not_read_yet_is_unknown(self) -> None:
        self.machine.write(f"{UNITS}/etcd.service", f"[Service]\n{ETCD} --data-dir=/srv/data\n")
        self.machine.must("systemctl", "daemon-reload")
        self.machine.must("systemctl", "add-wants", "multi-user.target", "etcd.service")
        self.machine.write(f"{UNITS}/etcd.service", f"[Service]\n{ETCD} --data-dir=/srv/new\n")
        self.assertIsNone(self.read("etcd.service"))

    def compare(self, form: Form) -> None:
        self.machine.must("systemctl", "enable", "--now", form.name)
        wait_until(
            lambda: self.machine.run("etcdctl", "put", "a", "b").code == 0,
            30,
            f"etcd starts: {form.unit}",
        )
        truth = self.ask_etcd()
        answers = {"running": self.read(form.name)}
        self.machine.must("systemctl", "stop", form.name)
        answers["stopped"] = self.read(form.name)
        hide = (
            "mount -t tmpfs none /run/systemd/private 2>&-; "
            'mount --bind /bin/false /bin/systemctl; "$@"'
        )
        answers["without systemd"] = self.read(form.name, "unshare", "-m", "sh", "-c", hide, "sh")
        for when, answer in answers.items():
            if form.is_understood or answer is not None:
                self.assertEqual(truth, answer, when)

    def ask_etcd(self) -> list[str]:
        """The name, the data directory and any separate WAL directory."""
        [member] = json.loads(self.machine.out("etcdctl", "member", "list", "-w", "json"))[
            "members"
        ]
        opened = self.machine.out("sh", "-c", "readlink /proc/$(pidof etcd)/fd/*").splitlines()
        data = next(Path(each).parents[2] for each in opened if each.endswith("/snap/db"))
        log = next(Path(each).parent for each in opened if each.endswith(".wal"))
        apart = [] if log == data / "member" / "wal" else [str(log)]
        return [member["name"], str(data), *apart]

    def read(self, unit: str, *prefix: str) -> list[str] | None:
        """The same values according to `doctor`, or None if it reports them as unknown."""
        # With an endpoint that does not answer, `doctor` describes every etcd of the machine.
        doctor = ("etcd-warden", "doctor", "--endpoints=127.0.0.1:1", "--command-timeout=1s")
        done = self.machine.run(*prefix, *doctor, "-w", "json")
        [check] = [each for each in json.loads(done.out) if each["subject"] == f"etcd of {unit}"]
        values = re.split("[;:]", check["found"])[0]  # an explanation can follow
        paths = re.findall("/[^,]*", values)
        if not paths:
            self.assertEqual("not checked", check["severity"], check)
            return None
        name = values.partition(",")[0].split()[-1]
        return [name, *paths]


if __name__ == "__main__":
    unittest.main()
