#!/usr/bin/env -S python3 -B
"""Does a time that is copied from a table select the state that its row describes?"""

import itertools
import json
import os
import re
import subprocess
import time
import unittest

from harness.archived import ArchiveTest
from harness.stages import put
from harness.support import BINARY

from lab.keys import Gateway

ZONES = ("Asia/Kolkata", "America/St_Johns", "Europe/Berlin")
TIME = re.compile(r"\d{4}-\d\d-\d\d[ T][\d:.]+(?:Z| UTC)?")


class PastedTimes(ArchiveTest):
    minor = "3.4"

    def type(self, *arguments: str) -> str:
        done = subprocess.run(
            [BINARY, *arguments, f"--config.file={self.config}"], capture_output=True, text=True,
            check=False, timeout=120, env=os.environ | {"TZ": next(self.zones)},
        )  # fmt: skip
        self.assertEqual(0, done.returncode, f"{arguments}: {done.stderr}")
        return done.stdout

    def times_in(self, *command: str) -> list[str]:
        return TIME.findall(self.type(*command))

    def value_at(self, printed: str) -> str:
        return self.type("snapshot", "get", "latest", "/price", "--at-time", printed).strip()

    def test_each_row_selects_its_own_state(self) -> None:
        self.zones = itertools.cycle(ZONES)
        cluster = self.start_cluster(size=1)
        cluster.etcdctl("put", "/price", "first")
        self.config = self.configure(cluster)
        warden = self.serve(self.config)
        self.wait_for_base(warden)
        self.wait_until_covered(warden, time.time())
        gateway = Gateway(cluster, cluster.members[0])
        self.addCleanup(gateway.close)
        values = ["a", "b", "c"]
        for value in values:  # usually within one second
            self.newest_is_archived(warden, gateway.txn([put(b"/price", value.encode())]))
        cluster.etcdctl("del", "/price")
        self.wait_until_covered(warden, time.time())

        history = ("keys", "history", "/price")
        times = self.times_in(*history, "-w=summary")[-4:]
        self.assertEqual(values, [self.value_at(each) for each in times[:3]])
        rows = json.loads(self.type(*history, "-w=json", "--since", times[1], "--until", times[2]))
        self.assertEqual(times[1:3], [row["time"] for row in rows])
        window_start = self.times_in("backup", "ranges", "-w=summary")[0]
        oldest_backup = self.times_in("backup", "list", "-w=summary")[-1]
        self.assertEqual("first", self.value_at(window_start))
        self.assertEqual("first", self.value_at(oldest_backup))


if __name__ == "__main__":
    unittest.main()
