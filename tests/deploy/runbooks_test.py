#!/usr/bin/env -S python3 -B
"""What the runbooks have people type on a machine with systemd, typed on one: the rest of what
tests/integration/runbooks_test.py types."""

import re
import resource
import sys
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "tests" / "integration"), str(ROOT / "tests")]

from harness.runbook_pages import OF_A_MACHINE, OF_KUBERNETES, PAGES, blocks, calls  # noqa: E402

from lab.debian import apt, boot, build_package, install, show

PACKAGES = (
    "etcd-server etcd-client prometheus prometheus-alertmanager"
    " iputils-ping mtr-tiny netcat-openbsd procps sysstat"
).split()
# The shell's own process: not every root may change the limits of another user's, nor go beyond his own.
VARIABLES = {"PEER_HOST": "127.0.0.1", "PID": "$$", "DATA_DIR": "/var/lib/etcd/default"}
WANTED_FILES = "65536:65536"
# They watch for seconds, and may do so at once.
WATCHING = calls("iostat mtr pidstat ping vmstat".split())
CHANGING = re.compile("systemctl (edit|reload|restart|stop)")
# Nothing found is an answer, too.
SEARCHING = re.compile("grep")


def lines() -> list[str]:
    """Each once, in the order of the pages."""
    here, elsewhere = calls(OF_A_MACHINE), calls(OF_KUBERNETES)
    typed = (line for page in PAGES for block in blocks(page) for line in block)
    return [
        line for line in dict.fromkeys(typed) if here.search(line) and not elsewhere.search(line)
    ]


class Runbooks(unittest.TestCase):
    def test_what_needs_a_machine_of_its_own(self) -> None:
        scratch = self.enterContext(tempfile.TemporaryDirectory(prefix="warden-runbooks-"))
        machine = boot("runbooks")
        self.addCleanup(machine.close)
        install(machine, build_package(Path(scratch), "1.0.0"))
        apt(machine, "install", "--no-install-recommends", *PACKAGES)
        # Alone on a machine without a network in which it could look for others.
        machine.write("/etc/default/prometheus-alertmanager", "ARGS=--cluster.listen-address=\n")
        machine.must("systemctl", "restart", "prometheus-alertmanager")
        # For `systemctl edit`: what the page says to write, by an editor that nobody has to sit at.
        machine.write("/usr/local/bin/editor", '#!/bin/sh\nprintf "[Service]\\nLimitNOFILE=65536\\n" >"$1"\n',
                      0o755)  # fmt: skip
        prelude = "".join(f'{name}="{value}"\n' for name, value in VARIABLES.items())

        def type_line(line: str) -> str:
            script = prelude + line.replace(WANTED_FILES, f"{files}:{files}")
            command = ["bash", "-uo", "pipefail", "-c", script]
            if " edit " in line:
                command = ["script", "--quiet", "--return", "--command", line, "/dev/null"]
            done = machine.run(*command)
            found_nothing = done.code == 1 and not done.err and SEARCHING.search(line)
            if done.code == 0 or found_nothing:
                return ""
            return f"{line}\nexit code {done.code}\n{done.out[-500:]}{done.err}"

        files = min(65_536, resource.getrlimit(resource.RLIMIT_NOFILE)[1])
        every = lines()
        self.assertIn(WANTED_FILES, "".join(every))
        self.assertLess(40, len(every))
        watching = [line for line in every if WATCHING.search(line)]
        changing = [line for line in every if CHANGING.search(line)]
        looking = [line for line in every if line not in {*watching, *changing}]
        with ThreadPoolExecutor(len(watching)) as pool:
            wrong = [*pool.map(type_line, watching)]
        wrong += map(type_line, [*looking, *changing])
        self.assertEqual("", "\n".join(filter(None, wrong)))
        limit = show(machine, "etcd", "LimitNOFILE")
        self.assertEqual("65536", limit, "what was written in the editor")


if __name__ == "__main__":
    unittest.main()
