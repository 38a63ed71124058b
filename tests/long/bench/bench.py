"""Runs benchmarks on loopback and prints a table. Without names, runs the headline comparisons
on the release binary and writes them to docs/reference/performance.md."""

import argparse
import os
import resource
import subprocess
import sys
import time
from pathlib import Path
from pkgutil import resolve_name

ROOT = Path(__file__).resolve().parents[3]
sys.path[:0] = [str(ROOT / "tests" / "integration"), str(ROOT / "tests")]

import performance_page  # noqa: E402
import provision  # noqa: E402
from measure import Row  # noqa: E402

from lab.state import StateDirectory  # noqa: E402
from lab.waiting import LabError  # noqa: E402

# Each benchmark's function, followed by the helper programs it needs. The modules are imported
# late, because the harness needs the binary at import time.
BENCHMARKS = {
    "headline": ("headline:run", "fleet", "fleet_calls", "load"),
    "scrape": ("scrape:run", "fleet_calls", "status_calls"),
    "fleet": ("fleet:run", "fleet"),
    "fleet-calls": ("fleet:run_calls", "fleet", "fleet_calls"),
    "fleet-tls": ("fleet:run_tls", "fleet"),
    "proof": ("proof:run", "load"),
    "puts": ("puts:run", "load"),
    "restore": ("restore:run", "load"),
    "cost": ("cost:run", "age_history"),
    "footprint-space": ("footprint:measure_space",),
    "footprint-writes": ("footprint:measure_writes",),
    "footprint-puts": ("footprint:measure_puts",),
    "archive": ("archive:run",),
    "archive-deletion": ("archive_deletion:run",),
    "age": ("age:run", "age_history"),
    "age-clusters": ("age_scale:measure_clusters",),
    "history": ("history:run", "age_history"),
    "recover": ("recover:run",),
    "time-to-recover": ("time_to_recover:run",),
    "full-size": ("full_size:run", "load"),
}
GROUPS = {
    # full-size needs MinIO and 60 GB of disk.
    "all": [name for name in BENCHMARKS if name != "full-size"],
    "footprint": [name for name in BENCHMARKS if name.startswith("footprint-")],
}
PAGE = ROOT / "docs/reference/performance.md"
HEADINGS = ["benchmark", "figure (p50, p99)", "measured", "peer", "ratio", "bound", ""]


def print_table(rows: list[Row]) -> None:
    lines = [HEADINGS, *(row.cells() for row in rows)]
    widths = [max(map(len, column)) for column in zip(*lines, strict=True)]
    for cells in lines:
        padded = (cell.ljust(width) for cell, width in zip(cells, widths, strict=True))
        print("  ".join(padded).rstrip())


def run(names: list[str], short: bool, state: StateDirectory) -> list[Row]:
    from laboratory import Laboratory

    rows: list[Row] = []
    for name in names:
        started = time.monotonic()
        benchmark = resolve_name(BENCHMARKS[name][0])
        with StateDirectory(state / name) as own, Laboratory(own, short) as lab:
            rows += benchmark(lab)
        print(f"{name}: {time.monotonic() - started:.0f} s", file=sys.stderr, flush=True)
    return rows


def parse_options(arguments: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="tests/run --bench", description=__doc__)
    add = parser.add_argument
    add("names", nargs="*", metavar="NAME", help=f"any of: {', '.join([*GROUPS, *BENCHMARKS])}")
    add("--short", action="store_true", help="smoke test with few samples and small sizes")
    add("--check", action="store_true", help="exit with 1 if a threshold is exceeded")
    add("--binary", type=Path, metavar="FILE", help="measure FILE instead of building the release")
    add("--build-dir", type=Path, metavar="DIR", help="build nothing; use the programs in DIR")
    sizes = "for full-size (default: 800,8000), recover (500) and time-to-recover (471)"
    add("--sizes", default="", metavar="MB,...", help=sizes)
    options = parser.parse_intermixed_args(arguments)
    if options.sizes and not all(x.isdecimal() and int(x) >= 50 for x in options.sizes.split(",")):
        parser.error("--sizes takes megabytes from 50 up, such as 800,8000")
    if unknown := set(options.names) - {*GROUPS, *BENCHMARKS}:
        parser.error(f"no such benchmark: {', '.join(sorted(unknown))}; --help lists them")
    if options.build_dir and not options.binary:
        options.binary = options.build_dir / "etcd-warden"
    if options.binary and not (options.binary.is_file() and os.access(options.binary, os.X_OK)):
        parser.error(f"{options.binary} is not an executable; pass etcd-warden with --binary")
    return options


def configure_environment(binary: Path, build: Path) -> None:
    os.environ.update(WARDEN_BINARY=str(binary), WARDEN_BENCH_BUILD=str(build))
    # The tests set these to save CPU time. Here, they would distort etcd and the peers.
    for name in ("LAB_ETCD_FLAGS", "GOMAXPROCS", "GOGC"):
        os.environ.pop(name, None)
    # A thousand connections need as many descriptors, here and in what is started.
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))


def run_and_report(options: argparse.Namespace) -> int:
    expanded = (each for name in options.names for each in GROUPS.get(name, [name]))
    names = list(dict.fromkeys(expanded)) or ["headline"]
    helpers = sorted({helper for name in names for helper in BENCHMARKS[name][1:]})
    needs_s3 = bool({"headline", "recover"} & set(names))
    binary = (options.binary or provision.release_binary()).resolve()
    build = (options.build_dir or provision.build_helpers(helpers, needs_s3)).resolve()
    provision.check_helpers(build, helpers)
    configure_environment(binary, build)
    os.environ["WARDEN_BENCH_SIZES"] = options.sizes

    should_publish = not options.names and not options.short
    if should_publish and not provision.is_static(binary):
        print(f"{binary} is not a release binary, so the page will not change", file=sys.stderr)
        should_publish = False

    load = os.getloadavg()[0]
    with StateDirectory(build / "bench") as state:
        rows = run(names, options.short, state)
        print_table(rows)
        print(f"{os.cpu_count()} CPUs; load {load:.1f} before, {os.getloadavg()[0]:.1f} after")
        missed = [row for row in rows if row.holds is False]
        if any(options.check or row.name == "full-size" for row in missed):
            return 1
        if should_publish:
            performance_page.publish(state / "headline", PAGE)
            print(f"Updated {PAGE} and its chart")
    return 0


def main(arguments: list[str]) -> int:
    try:
        return run_and_report(parse_options(arguments))
    except (LabError, OSError, subprocess.CalledProcessError) as error:
        print(f"tests/run --bench: {error}", file=sys.stderr)
        return 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
