"""Ends the backups' protection in ordinary ways, destroys the hosts, and recovers. Either the
recovery keeps the RPO that was shown, or status, doctor, the page and an alert have all warned."""

import argparse
import os
import sys
from collections import Counter
from concurrent.futures import ThreadPoolExecutor, as_completed
from contextlib import ExitStack
from pathlib import Path

from lab import programs, runner, sandbox
from long.sabotage.chart import HELM, Chart
from long.sabotage.scenario import Case, Kind
from long.sabotage.table import CASES

ROW = "{:<30} {:<12} {:<9} {:<26} {}"


def find_missing_tool(case: Case) -> str | None:
    if case.site is Chart and not HELM.exists():
        return "deploy tools are not here: run tests/deploy/tools/build --helm"
    return programs.missing_server(case.installation)


def describe(outcome: runner.Outcome) -> list[str]:
    """The verdict, what was lost, and who warned."""
    return outcome.report.results or ["ERROR", "-", "-"]


def main() -> int:
    parser = argparse.ArgumentParser(prog="tests/run --sabotage", description=__doc__)
    add = parser.add_argument
    add("names", nargs="*", metavar="NAME", help=f"default: all of {', '.join(CASES)}")
    add("--binary", type=Path, help="default: $WARDEN_BINARY, or build/dev/etcd-warden")
    add("--rules", type=Path, metavar="DIR", help="the binary's alert rules; default: alerts")
    add("--jobs", type=int, default=2 * os.cpu_count(), help="default: twice the number of CPUs")
    add("--keep", action="store_true", help="keep the logs of cases that pass")
    options = parser.parse_args()
    if unknown := set(options.names) - set(CASES):
        parser.error(f"no such name: {', '.join(sorted(unknown))}; --help lists them")
    if not sandbox.is_possible():
        parser.error(f"{sandbox.NEEDS_ROOT}; run the command with sudo")
    cases = [CASES[name] for name in options.names or CASES]
    for missing in filter(None, map(find_missing_tool, cases)):
        parser.error(missing)
    if options.rules:
        os.environ["WARDEN_RULES"] = str(options.rules.resolve())

    outcomes = []
    print(ROW.format("CASE", "RESULT", "LOST", "WARNED", "SECONDS"))
    with ThreadPoolExecutor(options.jobs) as pool, ExitStack() as cleanup:
        cleanup.callback(pool.shutdown, cancel_futures=True)  # Ctrl-C starts no further case
        runs = [pool.submit(runner.play, it, options.binary, keep=options.keep) for it in cases]
        for each in (run.result() for run in as_completed(runs)):
            outcomes.append(each)
            print(ROW.format(each.scenario.title, *describe(each), f"{each.seconds:.0f}"))
            for line in each.failures() + each.report.not_checked:
                print(f"    {line}")
            if each.logs.exists():
                print(f"    logs: {each.logs}")
            sys.stdout.flush()
    for title, is_control in (("Sabotages", False), ("Controls", True)):
        chosen = [each for each in outcomes if (each.scenario.kind is Kind.CONTROL) == is_control]
        counts = Counter(describe(each)[0] for each in chosen)
        print(f"{title}: {', '.join(f'{v} {k}' for k, v in counts.most_common()) or 'none'}")
    return int(any(each.failures() for each in outcomes))


if __name__ == "__main__":
    sys.exit(main())
