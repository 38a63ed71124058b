"""Plays real incidents against etcd-warden, and prints its verdicts: see README.md."""

import argparse
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from lab import programs, runner, sandbox
from lab.installation import VERSIONS, Installation
from long.incidents.healthy import Healthy
from long.incidents.judge import Row
from long.incidents.table import BY_NAME
from long.incidents.table_test import JOBS


def main() -> int:
    parser = argparse.ArgumentParser(prog="tests/run --incidents", description=__doc__)
    add = parser.add_argument
    add("names", nargs="*", metavar="NAME", help=f"default: all of {', '.join(BY_NAME)}")
    add("--version", action="append", choices=VERSIONS, help="of etcd (default: 3.7)")
    add("--healthy", type=float, metavar="MINUTES", help="play a healthy cluster instead")
    add("--binary", type=Path, help="default: $WARDEN_BINARY, or build/dev/etcd-warden")
    options = parser.parse_args()
    if unknown := set(options.names) - set(BY_NAME):
        parser.error(f"no such incident: {', '.join(sorted(unknown))}; --help lists them")
    if not sandbox.is_possible():
        parser.error(f"{sandbox.NEEDS_ROOT}; run the command with sudo")
    scenarios: list[runner.Scenario] = []
    for version in options.version or ["3.7"]:
        installation = Installation(version=version, tls=True, is_tuned=True)
        if missing := programs.missing_server(installation):
            parser.error(missing)
        if options.healthy:
            scenarios.append(Healthy(options.healthy, installation))
        else:
            scenarios += [Row(name, version) for name in options.names or BY_NAME]
    has_failed = False
    with ThreadPoolExecutor(JOBS) as pool:
        for outcome in pool.map(lambda each: runner.play(each, options.binary), scenarios):
            print(outcome, flush=True)
            has_failed |= bool(outcome.failures()) or not outcome.report.results
    return int(has_failed)


if __name__ == "__main__":
    sys.exit(main())
