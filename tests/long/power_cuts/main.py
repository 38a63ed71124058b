"""Damages data directories as a power cut does, and counts how often the data is recovered."""

import argparse
import shutil
import sys
import tempfile
from collections import Counter
from collections.abc import Callable
from pathlib import Path

from lab.waiting import LabError
from long.power_cuts.case import Case
from long.power_cuts.disk import write_disk
from long.power_cuts.methods import BBOLT, BINARY, OTHERS, OURS, Outcome, Result

METHODS = OTHERS | OURS
REQUIRED_RATE = 0.8
CASES_FOR_A_RATE = 100  # smaller samples vary too much


def attempt(case: Case, method: str) -> Result | None:
    """Gives the method its own copy of the damaged files, which is kept after a violation."""
    directory = Path(tempfile.mkdtemp(prefix="power-cut-"))
    write_disk(case.disk, directory / "data")
    result = METHODS[method](case, directory / "data")
    if result and result.violation:
        result.violation += f" ({result.detail.strip()}); see {directory}"
    else:
        shutil.rmtree(directory)
    return result


def print_table(counts: dict[str, Counter[Outcome]]) -> None:
    print("| method |", " | ".join(Outcome), "|")
    print("|---" * (1 + len(Outcome)) + "|")
    for method, count in counts.items():
        print(f"| {method} |", " | ".join(str(count[outcome]) for outcome in Outcome), "|")


def check_rates(salvaged: dict[int, Outcome]) -> bool:
    """Takes the outcomes without a snapshot, by seed."""

    def select(title: str, survives: Callable[[Case], bool]) -> list[bool]:
        complete = [each == Outcome.ALL for seed, each in salvaged.items() if survives(Case(seed))]
        if complete:
            print(f"No snapshot, {title}: all writes in {sum(complete)} of {len(complete)} cases")
        return complete

    select("every value on the disk", Case.has_all_values)
    required = select("older records and WAL intact", Case.survives_in_older_records)
    if len(required) < CASES_FOR_A_RATE or sum(required) >= REQUIRED_RATE * len(required):
        return True
    print(f"FAILED: that is less than {REQUIRED_RATE:.0%}")
    return False


def main() -> int:
    parser = argparse.ArgumentParser(prog="tests/run --power-cuts", description=__doc__)
    parser.add_argument("--seed", type=int, default=0, help="the first seed (default: 0)")
    parser.add_argument("--runs", type=int, default=500, help="the number of seeds (default: 500)")
    parser.add_argument("--methods", nargs="+", choices=METHODS, default=list(METHODS))
    options = parser.parse_args()
    if "revert-meta-page" in options.methods and not BBOLT.exists():
        parser.error(f"{BBOLT} is missing; run tests/lab/servers/bbolt/build")
    if OURS.keys() & options.methods and not BINARY.exists():
        parser.error(f"{BINARY} is missing; build it, or set WARDEN_BINARY")

    counts: dict[str, Counter[Outcome]] = {method: Counter() for method in options.methods}
    salvaged: dict[int, Outcome] = {}
    violations = 0
    for seed in range(options.seed, options.seed + options.runs):
        case = Case(seed)
        for method, count in counts.items():
            if not (result := attempt(case, method)):
                continue
            count[result.outcome] += 1
            if method == "salvage":
                salvaged[seed] = result.outcome
            violations += bool(result.violation)
            failure = f": FAILED: {result.violation}" if result.violation else ""
            print(f"{case.title}: {method}: {result.outcome}{failure}", flush=True)
    print_table(counts)
    print(f"{violations} violations")
    return int(not check_rates(salvaged) or violations > 0)


if __name__ == "__main__":
    try:
        sys.exit(main())
    except LabError as error:
        sys.exit(f"tests/run --power-cuts: {error}")
