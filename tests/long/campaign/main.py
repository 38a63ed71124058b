"""The command line of `tests/run --campaign`."""

import argparse
import os
import secrets
import sys
import time
import unittest
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from lab import known, programs, runner, sandbox
from long.campaign.disaster import Disaster
from long.campaign.plan import Plan


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(
        prog="tests/run --campaign",
        description="Injects random faults into real clusters and checks what etcd-warden reports. "
        "Without --seed and --minutes, runs the default test's fixed seeds.",
    )
    add = parser.add_argument
    add("--seed", type=int, action="append", default=[], help="run this seed; can be repeated")
    add("--minutes", type=float, default=0, help="keep starting random seeds for this long")
    add("--recover", action="store_true", help="damage the cluster, and call only `recover --yes`")
    add("--jobs", type=int, default=1, help="number of concurrent seeds (default: 1)")
    add("--binary", type=Path, help="default: $WARDEN_BINARY, or build/dev/etcd-warden")
    add("--strict", action="store_true", help="count known bugs as failures and print them")
    add("--keep", action="store_true", help="also keep the logs of seeds that pass")
    add("--show", action="store_true", help="print the plan of each --seed without running it")
    return parser


def _choose(options: argparse.Namespace, seed: int) -> Plan | Disaster:
    return Disaster.choose(seed) if options.recover else Plan.choose(seed)


def main() -> int:
    parser = _parser()
    options = parser.parse_args()
    if options.jobs < 1 or options.minutes < 0:
        parser.error("--jobs must be 1 or more, and --minutes must not be negative")
    binary = options.binary or runner.default_binary()
    if not options.seed and (options.show or not options.minutes):
        if options.show or options.strict or options.keep or options.recover or options.jobs != 1:
            parser.error("add --seed N, or --minutes N to play new seeds")
        os.environ["WARDEN_BINARY"] = str(binary)
        tests = unittest.main(
            "long.campaign.seeds_test", argv=[parser.prog, "--verbose"], exit=False
        )
        return 0 if tests.result.wasSuccessful() else 1
    if options.show:
        print("\n".join(f"seed {seed}\n{_choose(options, seed)}" for seed in options.seed))
        return 0
    if not sandbox.is_possible():
        parser.error(f"{sandbox.NEEDS_ROOT}; run the campaign with sudo")
    if not binary.is_file() or not os.access(binary, os.X_OK):
        parser.error(f"{binary} is not a program; build etcd-warden, or name it with --binary")
    if missing := programs.missing_tools():
        parser.error(f"{', '.join(missing)} must be installed; run deploy/dependencies --full")
    return _play_all(options, binary)


def _play_all(options: argparse.Namespace, binary: Path) -> int:
    given: Iterator[int] = iter(options.seed)
    end = time.monotonic() + 60 * options.minutes
    known_faults = known.load()
    known_hits: Counter[str] = Counter()
    passed: list[int] = []
    failed: list[int] = []

    def next_seed() -> int | None:
        return next(given, secrets.randbelow(10**6) if time.monotonic() < end else None)

    def work(_: int) -> None:
        while (seed := next_seed()) is not None:
            plan = _choose(options, seed)
            if missing := programs.missing_server(plan.installation):
                print(f"seed {seed} not played: {missing}", flush=True)
                failed.extend([seed] * (seed in options.seed))
                continue
            outcome = runner.play(plan, binary, known_faults, options.strict, options.keep)
            print(f"{outcome}\n", flush=True)
            known_hits.update(outcome.known_names())
            (failed if outcome.failures() else passed).append(seed)

    pool = ThreadPoolExecutor(options.jobs)
    try:
        list(pool.map(work, range(options.jobs)))
    except KeyboardInterrupt:
        print("interrupted", file=sys.stderr, flush=True)
        os._exit(130)  # the seeds end together with this process
    for name, count in sorted(known_hits.items()):
        print(f"known fault {name}: {count} seeds")
    print(f"{len(passed)} seeds passed, {len(failed)} failed", *failed)
    return 0 if passed and not failed else 1


if __name__ == "__main__":
    sys.exit(main())
