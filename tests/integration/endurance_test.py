#!/usr/bin/env -S python3 -B
"""Scrapes etcd-warden for a long time while the members of its cluster freeze, die and come back.

Fails if an answer was no clean page, if descriptors stay open, and if memory or threads grew between
the second minute and the last two.
"""

import http.client
import os
import random
import subprocess
import threading
import time
import unittest
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from statistics import mean
from unittest import mock

from harness.seed import SEED
from harness.support import THOROUGH, LabTest, cluster_section, write_config

from lab.exposition import Page
from lab.loopback import EtcdCluster
from lab.process import environment
from lab.waiting import LabError, wait_until
from lab.web import request

MINUTES = 20 if THOROUGH else 0.5
RATE = 20  # requests a second
# What Prometheus may say; None: nothing, and the configured timeout is the budget.
TIMEOUTS = (None, 0.5, 1.0, 2.0)
OFFSET = 0.1
CONFIGURED = 1.5
# One scrape blocks its thread for a budget at most; so many that the rate is kept all the same.
# Fewer than scrape.max_concurrent, so that a busy machine leads to no refusal.
CLIENTS = 36
PATHS = ("/metrics",) * 14 + ("/probe?cluster=lab",) * 3 + ("/-/healthy",) * 3
PROMTOOL_EVERY = 200
HEADER = "X-Prometheus-Scrape-Timeout-Seconds"


@dataclass(frozen=True)
class Usage:
    """What the daemon holds at one moment."""

    resident: int  # bytes
    threads: int
    descriptors: int

    @classmethod
    def of(cls, pid: int) -> "Usage":
        fields = dict(
            line.split(":", 1) for line in Path(f"/proc/{pid}/status").read_text().splitlines()
        )
        return cls(
            resident=int(fields["VmRSS"].split()[0]) * 1024,
            threads=int(fields["Threads"]),
            descriptors=len(os.listdir(f"/proc/{pid}/fd")),
        )


class Scraper:
    """Sends requests and judges the answers. Thread-safe."""

    def __init__(self, url: str, seed: int) -> None:
        self._url = url
        self._random = random.Random(seed)
        self._lock = threading.Lock()
        self.answers: Counter[str] = Counter()
        self.faults: list[str] = []

    def send(self) -> None:
        with self._lock:
            path, timeout = self._random.choice(PATHS), self._random.choice(TIMEOUTS)
        headers = {} if timeout is None else {HEADER: f"{timeout:g}"}
        try:
            answer = request(self._url + path, headers=headers, timeout=30)
            fault = self._judge(path, answer.status, answer.text)
        except (OSError, http.client.HTTPException, ValueError) as error:
            fault = str(error)
        with self._lock:
            self.answers[path] += 1
            checked = self.answers["/metrics"]
            if fault:
                self.faults.append(f"{path}: {fault}")
        if path == "/metrics" and not fault and checked % PROMTOOL_EVERY == 1:
            self._check_with_promtool(answer.text)

    def _judge(self, path: str, status: int, text: str) -> str:
        """What is wrong with the answer; empty: nothing."""
        if status != 200:
            return f"status {status}: {text[:200]}"
        if path == "/-/healthy":
            return ""
        page = Page(text)
        if not text.endswith("\n"):
            return f"cut off: ...{text[-80:]!r}"
        if page.value("up", etcd_cluster="lab") is None:
            return "no etcdwarden_up"
        names = Counter((each.name, *sorted(each.labels.items())) for each in page.samples)
        twice = [key for key, count in names.items() if count > 1]
        return f"given twice: {twice[0]}" if twice else ""

    def _check_with_promtool(self, text: str) -> None:
        done = subprocess.run(
            ["promtool", "check", "metrics"],
            input=text, capture_output=True, text=True, env=environment(), check=False,
        )  # fmt: skip
        if complaint := done.stdout + done.stderr:
            with self._lock:
                self.faults.append(f"promtool: {complaint[:200]}")


class Flapping(threading.Thread):
    """Freezes members and kills them, one or two at a time, until it is stopped."""

    def __init__(self, cluster: EtcdCluster, seed: int) -> None:
        super().__init__(name="flapping")
        self._cluster = cluster
        self._random = random.Random(seed)
        self._stop_requested = threading.Event()
        self.failure = ""

    def run(self) -> None:
        try:
            while not self._stop_requested.wait(self._random.uniform(1, 4)):
                self._flap()
        except (LabError, OSError) as error:
            self.failure = f"the cluster: {error}"

    def finish(self) -> None:
        self._stop_requested.set()
        self.join()

    def _flap(self) -> None:
        victims = self._random.sample(self._cluster.members, self._random.choice((1, 1, 2)))
        killed = self._random.random() < 0.5
        for member in victims:
            member.kill() if killed else member.pause()
        self._stop_requested.wait(self._random.uniform(0.5, 6))
        for member in victims:
            member.start() if killed else member.resume()


def sample(pid: int, minutes: float, rate: float, scraper: Scraper) -> list[Usage]:
    """Requests at the rate, and the daemon's usage once a second."""
    usages: list[Usage] = []
    start = time.monotonic()
    with ThreadPoolExecutor(CLIENTS) as pool:
        for tick in range(int(minutes * 60 * rate)):
            time.sleep(max(0.0, start + tick / rate - time.monotonic()))
            pool.submit(scraper.send)
            if time.monotonic() - start >= len(usages):
                usages.append(Usage.of(pid))
    return usages


def windows(usages: list[Usage]) -> tuple[list[Usage], list[Usage]]:
    """The second minute and the last two; of a run below six minutes the second and last sixth."""
    if len(usages) >= 360:
        return usages[60:120], usages[-120:]
    sixth = max(1, len(usages) // 6)
    return usages[sixth : 2 * sixth], usages[-sixth:]


def quiet(values: list[int]) -> float:
    """What a tenth of the values do not exceed: a leak lifts it, a busy second does not."""
    return sorted(values)[len(values) // 10]


def judge_growth(usages: list[Usage], short: bool) -> list[str]:
    """Prints the table; what grew too much."""
    first, last = windows(usages)
    faults = []
    print(f"{'':24}{'early':>12}{'late':>12}{'growth':>10}  allowed")

    def row(name: str, before: float, after: float, allowed: float, rule: str) -> None:
        print(f"{name:24}{before:12.1f}{after:12.1f}{after - before:+10.1f}  {rule}")
        if after - before > allowed:
            faults.append(f"{name} grew from {before:.1f} to {after:.1f}")

    before, after = (mean(each.resident for each in part) / 1e6 for part in (first, last))
    spare = 16 if short else 4
    row("resident memory, MB", before, after, before * 0.05 + spare, f"5 % + {spare} MB")
    # In quiet moments: libgrpc has some threads more when it is busy.
    # Of its executor's it keeps as many as it ever needed, up to two for each processor.
    executor = 2 * (os.cpu_count() or 1)
    before, after = (quiet([each.threads for each in part]) for part in (first, last))
    row("threads when quiet", before, after, executor + 2, "none beyond libgrpc's executor")
    tenth = max(1, len(usages) // 10)
    course = (usages[start : start + tenth] for start in range(0, len(usages), tenth))
    print("resident memory in tenths of the run, MB: "
          + " ".join(f"{mean(each.resident for each in part) / 1e6:.1f}" for part in course))
    return faults


class Endurance(LabTest):
    def test_every_page_is_clean_and_nothing_grows(self) -> None:
        cluster = self.start_tls_cluster()
        config = write_config(
            self.state / "warden.yaml",
            [cluster_section(cluster)],
            scrape={
                "timeout": f"{CONFIGURED * 1e3:.0f}ms",
                "timeout_offset": f"{OFFSET * 1e3:.0f}ms",
            },
        )
        # glibc keeps a few freed pieces of each size for every thread. With 64 threads they take hours to
        # fill, which looks like a leak and hides one.
        with mock.patch.dict(os.environ, GLIBC_TUNABLES="glibc.malloc.tcache_count=0"):
            warden = self.serve(config)
        warden.page()
        descriptors = Usage.of(warden.pid).descriptors
        scraper = Scraper(warden.url, SEED)
        flapping = Flapping(cluster, SEED)
        flapping.start()
        try:
            usages = sample(warden.pid, MINUTES, RATE, scraper)
        finally:
            flapping.finish()
        self.assertEqual("", flapping.failure)
        self.assertEqual([], scraper.faults[:20])
        self.assertEqual(MINUTES * 60 * RATE, scraper.answers.total())
        # An open request holds a descriptor, so they are counted at rest. Two may be a reconnect's.
        wait_until(
            lambda: Usage.of(warden.pid).descriptors <= descriptors + 2,
            60,
            f"the daemon is back at about {descriptors} descriptors",
            watch=[warden],
        )
        # Sanitizers keep memory for themselves.
        if "WARDEN_SANITIZED" not in os.environ:
            self.assertEqual([], judge_growth(usages, short=not THOROUGH))


if __name__ == "__main__":
    unittest.main()
