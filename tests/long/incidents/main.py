"""Plays real incidents against etcd-warden, and prints its verdicts: see README.md."""

import argparse
import shutil
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from lab import ROOT, known, programs, runner, sandbox
from lab.installation import VERSIONS
from lab.installers import INSTALLERS
from long.incidents import recorder, seeded, untidy
from long.incidents.healthy import Healthy
from long.incidents.judge import Row
from long.incidents.notifications import TimedRow
from long.incidents.table import BY_NAME
from long.incidents.table_test import JOBS

HEALTHY = [*untidy.BY_NAME, *INSTALLERS]
RECORDINGS = ROOT / "tests" / "unit" / "diagnosis" / "recordings"


def _parse_seeds(text: str) -> range:
    first, _, last = text.partition("-")
    return range(int(first), int(last or first) + 1)


def _list_scenarios(options: argparse.Namespace) -> list[runner.Scenario]:
    if options.seeds:
        versions = options.version or ["3.7"]
        return [seeded.Seed(number, each) for each in versions for number in options.seeds]
    if options.healthy:
        return [Healthy(name, options.healthy) for name in options.names or HEALTHY]
    rows = [
        (name, each) for each in options.version or ["3.7"] for name in options.names or BY_NAME
    ]
    if not options.real_time:
        return [Row(*row, records=options.record) for row in rows]
    stock_rules = options.stock_rules and options.stock_rules.resolve()
    return [TimedRow(*row, options.real_time, stock_rules) for row in rows]


def _play(scenario: runner.Scenario, options: argparse.Namespace) -> runner.Outcome:
    outcome = runner.play(scenario, options.binary, known.load(), keep=options.record)
    if options.record and outcome.report.results and not outcome.failures():
        shutil.copy(outcome.logs / recorder.FILE_NAME, RECORDINGS / f"{scenario.name}.json.zst")
        shutil.rmtree(outcome.logs)
    return outcome


def main() -> int:
    parser = argparse.ArgumentParser(prog="tests/run --incidents", description=__doc__)
    add = parser.add_argument
    names = f"{', '.join(BY_NAME)}; with --healthy, of {', '.join(HEALTHY)}"
    add("names", nargs="*", metavar="NAME", help=f"default: all of {names}")
    add("--version", action="append", choices=VERSIONS, help="of etcd (default: 3.7)")
    add("--healthy", type=float, metavar="MINUTES", help="play healthy clusters instead")
    add("--real-time", type=float, metavar="MINUTES", help="count notifications of so long faults")
    add("--stock-rules", type=Path, metavar="FILE", help="etcd's own rules, for --real-time")
    add("--record", action="store_true", help="update the recordings that the unit tests replay")
    add("--seeds", type=_parse_seeds, metavar="FIRST[-LAST]", help="play random faults instead")
    add("--rejudge", type=Path, nargs="+", metavar="LOGS", help="judge the logs of seeds again")
    add("--jobs", type=int, help=f"concurrent clusters (default: {JOBS}, or {seeded.JOBS} seeds)")
    add("--binary", type=Path, help="default: $WARDEN_BINARY, or build/dev/etcd-warden")
    options = parser.parse_args()
    if unknown := set(options.names) - set(HEALTHY if options.healthy else BY_NAME):
        parser.error(f"no such name: {', '.join(sorted(unknown))}; --help lists them")
    if options.stock_rules and not (options.real_time and options.stock_rules.is_file()):
        parser.error("--stock-rules needs a file that exists, and --real-time")
    if options.record and (options.healthy or options.real_time):
        parser.error("--record cannot be combined with --healthy or --real-time")
    if options.seeds and (options.names or options.healthy or options.real_time or options.record):
        parser.error("--seeds cannot be combined with names, --healthy, --real-time or --record")
    if options.rejudge:
        return seeded.judge_logs(options.rejudge)
    if not sandbox.is_possible():
        parser.error(f"{sandbox.NEEDS_ROOT}; run the command with sudo")
    scenarios = _list_scenarios(options)
    for scenario in scenarios:
        if missing := programs.missing_server(scenario.installation):
            parser.error(missing)
    if options.seeds:
        return seeded.judge_logs(seeded.play_all(scenarios, options.binary, options.jobs))
    has_failed = False
    with ThreadPoolExecutor(options.jobs or JOBS) as pool:
        for outcome in pool.map(lambda each: _play(each, options), scenarios):
            print(outcome, flush=True)
            has_failed |= bool(outcome.failures()) or not outcome.report.results
    return int(has_failed)


if __name__ == "__main__":
    sys.exit(main())
