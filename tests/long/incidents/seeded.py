"""Injects one random fault per seed, and records what people are notified of."""

import json
import os
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path
from random import Random
from typing import Any

from lab import runner
from lab.attempts import Attempt
from lab.installation import Installation
from lab.report import Report
from lab.sandbox import LOGS
from lab.world import World
from long.incidents import verdicts
from long.incidents.judge import waiting_time
from long.incidents.kinds import KINDS, Kind

FILE_NAME = "seed.json"
JOBS = 11  # the long kinds, which come first, run concurrently
START_PAUSE = 8  # starting a cluster takes much more CPU time than running it
HEALTHY_SECONDS = 60  # the daemon compares each member with its own past
# A shorter `for` would notify people of blips, and before the daemon has its usual evidence.
SHORTEST_FOR = 30
SPEEDUP = 20
PROMETHEUS_INTERVAL = 15
REQUIRED_PERCENT = 90


def _summarize(attempts: list[Attempt]) -> dict[str, float]:
    seconds = sorted(each.ended - each.sent for each in attempts) or [0.0]
    failed = sum(bool(each.error) for each in attempts)
    return {"writes": len(attempts), "failed": failed, "p90": seconds[len(seconds) * 9 // 10]}


def _list_firing(delivered: list[Any]) -> list[Any]:
    """Marks the alerts that ended so soon that their real `for` would have kept them pending."""
    brief = set()
    for each in delivered:
        if each["status"] == "resolved":
            real = waiting_time((each["labels"]["alertname"], each["labels"]["severity"]))
            start, end = (datetime.fromisoformat(each[key]) for key in ("startsAt", "endsAt"))
            if (end - start).total_seconds() < real - max(real // SPEEDUP, SHORTEST_FOR):
                brief.add((each["fingerprint"], each["startsAt"]))
    return [
        each | {"is_brief": (each["fingerprint"], each["startsAt"]) in brief}
        for each in delivered
        if each["status"] == "firing"
    ]


@dataclass(frozen=True)
class Seed(runner.Scenario):
    number: int
    version: str
    limit = 900

    @property
    def kind(self) -> Kind:
        return KINDS[(self.number - 1) % len(KINDS)]

    @property
    def installation(self) -> Installation:
        return Installation(
            version=self.version, auth=self.kind.auth, runs_as="apart", destination="none"
        )

    @property
    def title(self) -> str:
        return f"seed {self.number}"

    @property
    def arguments(self) -> str:
        return f"--incidents --version {self.version} --seeds {self.number}"

    def play(self, report: Report) -> None:
        kind, random = self.kind, Random(self.number)
        rank, strength = random.randrange(3), random.uniform(*kind.strengths)
        world = World(self.installation, report, self.number, kind.flags, SPEEDUP)
        world.monitoring.interval = PROMETHEUS_INTERVAL
        world.monitoring.shortest_for = SHORTEST_FOR
        world.start()
        started = time.time()
        time.sleep(HEALTHY_SECONDS)
        world.ranks = world.cluster.leader_first()
        member, began = world.ranks[rank], time.time()
        report.note(f"{kind.name} begins on {member.name}")
        with contextmanager(kind.inject)(world, member, strength):
            time.sleep(kind.seconds)
            # Without a live Prometheus, silence would count against the daemon.
            is_scraped = world.monitoring.query("etcdwarden_up")
            report.judge("scraped", None if is_scraped else "Prometheus has no etcdwarden_up")
            members = {
                each.name: {
                    "aliases": [f"{each.id:x}", each.machine.address],
                    "before": _summarize([a for a in log if started < a.sent and a.ended < began]),
                    "during": _summarize([a for a in log if a.ended >= began]),
                }
                for each, log in world.witness.attempts.items()
            }
            record = {
                "seed": self.number,
                "kind": kind.name,
                "strength": strength,
                "member": member.name,
                "role": "follower" if rank else "leader",
                "began": began,
                "members": members,
                "alerts": _list_firing(world.monitoring.delivered),
            }
            (LOGS / FILE_NAME).write_text(json.dumps(record, indent=1))


def play_all(seeds: Sequence[runner.Scenario], binary: Path | None, jobs: int | None) -> list[Path]:
    """Returns the log directories, which are always kept."""
    os.environ.setdefault("GOMAXPROCS", "1")  # the idle threads of dozens of servers add up
    with ThreadPoolExecutor(jobs or JOBS) as pool:
        runs = []
        for seed in seeds:
            runs.append(pool.submit(runner.play, seed, binary, keep=True))
            time.sleep(START_PAUSE)
    return [run.result().logs for run in runs]


def judge_logs(directories: Sequence[Path]) -> int:
    """Prints each verdict and the counts, and returns the exit code."""
    judged = []
    for logs in directories:
        file = logs / "report.json"
        report = Report.load(file) if file.exists() else Report(error="it did not finish")
        if failures := runner.Outcome(runner.Scenario(), report).failures():
            print(f"NOT PLAYED: {failures[0]}")
        else:
            judged.append(verdicts.judge(json.loads((logs / FILE_NAME).read_text())))
            print(judged[-1])
        print(f"  logs: {logs}\n")
    counted = [each for each in judged if each.is_counted]
    right = sum(bool(each.fact) for each in counted)
    blaming = sum(bool(each.blames) for each in judged)
    false = sum(bool(each.false_causes) for each in judged)
    print(
        f"{len(judged)} of {len(directories)} seeds played; {blaming} blame a healthy member; "
        f"{false} state a false cause; {right} of {len(counted)} name the member and the fact; "
        f"{len(judged) - len(counted)} neither felt nor notified"
    )
    is_useful = counted and 100 * right >= REQUIRED_PERCENT * len(counted)
    return int(len(judged) < len(directories) or blaming + false > 0 or not is_useful)
