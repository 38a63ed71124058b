"""Plays seeded stories with restores, clones and other second timelines. Every command must then
restore the state that was meant, or refuse like the others."""

import argparse
import os
import random
import sys
from collections import Counter
from concurrent.futures import ThreadPoolExecutor, as_completed
from pathlib import Path

from lab import runner, sandbox
from long.timelines.judge import Claim
from long.timelines.plot import Plot
from long.timelines.scenario import TimelineScenario


def print_outcome(outcome: runner.Outcome) -> None:
    failures, report = outcome.failures(), outcome.report
    verdict = ", ".join(["FAILED" if failures else "passed", *report.results])
    print(f"{outcome.scenario.title} ({outcome.scenario}): {verdict}, {outcome.seconds:.0f} s")
    for line in failures + report.not_checked:
        print(f"    {line}")
    if outcome.logs.exists():
        print(f"    logs: {outcome.logs}")
    sys.stdout.flush()


def print_totals(outcomes: list[runner.Outcome]) -> None:
    checked, violated = Counter(), Counter()
    for report in (each.report for each in outcomes):
        claims = {each.claim for each in report.violations}
        violated.update(claims)
        checked.update(claims | set(report.passed))
    print(f"\n{'CLAIM':<28} STORIES THAT VIOLATE IT")
    for claim in Claim:
        print(f"{claim:<28} {violated[claim]} of {checked[claim]}")
    failed = sum(bool(each.failures()) for each in outcomes)
    unfinished = sum(bool(each.report.error) for each in outcomes)
    print(f"{failed} of {len(outcomes)} stories failed, of which {unfinished} did not finish")


def main() -> int:
    parser = argparse.ArgumentParser(prog="tests/run --timelines", description=__doc__)
    add = parser.add_argument
    add("--seed", type=int, nargs="+", help="the first seed, or a list of seeds; default: random")
    add("--count", type=int, help="the number of stories; default: 30, or one for each --seed")
    add("--binary", type=Path, help="default: $WARDEN_BINARY, or build/dev/etcd-warden")
    add("--jobs", type=int, default=2 * os.cpu_count(), help="default: twice the number of CPUs")
    add("--real-rclone", action="store_true", help="do not use the faster stand-in for rclone")
    add("--keep", action="store_true", help="keep the logs of stories that pass")
    options = parser.parse_args()
    if options.count is not None and (options.count < 1 or len(options.seed or ()) > 1):
        parser.error("--count needs a positive number, and at most one seed")
    if not sandbox.is_possible():
        parser.error(f"{sandbox.NEEDS_ROOT}; run the command with sudo")
    seeds = options.seed
    if options.count or not seeds:
        first = seeds[0] if seeds else random.randrange(1_000_000)
        seeds = range(first, first + (options.count or 30))
        print(f"To repeat this run, add: --seed {first} --count {len(seeds)}", flush=True)

    scenarios = [TimelineScenario(Plot.choose(seed), options.real_rclone) for seed in seeds]
    outcomes = []
    with ThreadPoolExecutor(options.jobs) as pool:
        runs = [pool.submit(runner.play, it, options.binary, keep=options.keep) for it in scenarios]
        for run in as_completed(runs):
            outcomes.append(run.result())
            print_outcome(outcomes[-1])
    print_totals(outcomes)
    return int(any(each.failures() for each in outcomes))


if __name__ == "__main__":
    sys.exit(main())
