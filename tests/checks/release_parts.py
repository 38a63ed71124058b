"""The parts of `tests/run release`: what each one runs, needs and depends on."""

from dataclasses import dataclass, replace

ARTEFACTS = "build/release/artefacts"
# The artefacts for this host's architecture come first, so that the tests need not wait for the
# cross compiler.
NATIVE = "build/release/native"
STATIC = "build/release/static/etcd-warden"
# A copy, because another lane may relink build/dev while a lab runs the binary.
DYNAMIC = "build/release/dynamic/etcd-warden"
IDLE = "idle"  # the lane whose parts get only the CPU that the others leave


@dataclass(frozen=True)
class Part:
    name: str
    subject: str
    commands: tuple[str, ...]  # run by bash in the repository's root
    # Regular expressions for the beginnings of paths. A change to one of these files repeats only
    # the parts that list it. A change to a file that no part lists repeats all of them.
    files: tuple[str, ...] = ()
    needs: tuple[str, ...] = ()  # keys of REQUIREMENTS in tests/checks/release
    uses_artefacts: bool = True
    incomplete: str = ""  # what exit code 3 means; if empty, it is a failure
    lane: str = ""  # the parts of a lane run in order; without one, a part runs alone
    after: str = ""  # an earlier part of another lane that must end first
    output: str = ""  # the result counts only while this file is as the part left it

    def may_overlap(self, other: Part) -> bool:
        if self.lane == other.lane or self.after == other.name:
            return False
        if IDLE in (self.lane, other.lane):
            return self.uses_artefacts and other.uses_artefacts
        return bool(self.lane and other.lane)


def _extract_binary(directory: str) -> str:
    archive = f"{directory}/*.linux-$(dpkg --print-architecture).tar.gz"
    return f"tar -xzOf {archive} --wildcards --no-wildcards-match-slash '*/etcd-warden'"


def _renice(niceness: int) -> tuple[str, ...]:
    """Where Linux groups processes by session, a nice value counts only within the part."""
    autogroup = "/proc/$$/autogroup"
    return f"renice {niceness} $$", f"[[ ! -w {autogroup} ]] || echo {niceness} >{autogroup}"


# This must yield the tested binary. Since that was built, a test may have been fixed, which changes
# the commit in the binary, and Debian may have published an update.
BUILD_ALL = (
    f'deploy/release/build --commit "$(cat {STATIC}.commit)"'
    " --skip-updates $(dpkg --print-architecture)"
)
BUILD = Part(
    "artefacts",
    "the static binary, packages and image for this host's architecture",
    (
        "deploy/dependencies",
        f"deploy/release/build --architecture $(dpkg --print-architecture) --output {NATIVE}",
        f"mkdir -p $(dirname {STATIC})",
        f"{_extract_binary(NATIVE)} >{STATIC}",
        f"chmod 755 {STATIC}",
        f"git -c safe.directory='*' rev-parse HEAD >{STATIC}.commit",
    ),
    # The part `systems` compiles these tests for arm64, from this part's copy of the source.
    ("tests/unit/(bbolt|mvcc|snapshot)/",),
    ("root", "go"),
    uses_artefacts=False,
)
# These are not in the gate, but `--only` still accepts them.
FORMER_PARTS = (
    Part("versions", "the other etcd versions", (f"tests/run other-versions --binary {STATIC}",)),
    *(
        Part(name, "as in the weekly workflow", (f"tests/run {name}",), uses_artefacts=False)
        for name in ("asan", "tsan", "grpc")
    ),
)

# It configures build/dev, so the parts that run it must never overlap.
FULL = f"tests/run full --binary {STATIC}"
CTEST_FILES = (
    "tests/checks/(allowed-skips|rotate|skips)",
    r"tests/(.*CMakeLists\.txt|tiers\.cmake|unit/support/)",
)
# The tests that the part `tiers` leaves to other parts. The smoke tests are samples of two labs.
OWN_PARTS = (
    r"^((campaign|deploy|incidents|integration|simulation)\.|misconfigurations_|upgrades$"
    r"|(sabotage|timelines)_smoke$)"
)
# These tests assert latency.
TIMED_TESTS = r"^campaign\.(disasters|installers|seeds)$"
# Everything but integration.alerts. `--rotate` already uses ctest's only -E.
UNTIMED_INTEGRATION = r"^integration\.([^a]|a[^l]|alertmanager)"
TOOLS = ("root", "go", "npm", "micromamba")


def _long(*labs: str) -> tuple[str, ...]:
    return tuple(f"tests/long/{lab}/" for lab in labs)


def _ctest(name: str, subject: str, *commands: str, files: tuple[str, ...]) -> Part:
    return Part(name, subject, commands, files + CTEST_FILES, TOOLS)


def _lab(name: str, subject: str, *commands: str, uses: tuple[str, ...]) -> Part:
    return Part(name, subject, commands, _long(*uses), ("root", "go"))


def _in_lane(lane: str, *parts: Part) -> list[Part]:
    return [replace(part, lane=lane) for part in parts]


def _install() -> Part:
    """Installs everything in advance, because the lanes would compete for apt's lock."""
    return _ctest(
        "servers",
        "the system packages, and the servers of the labs",
        "deploy/dependencies --lint --full --packaging --containers",
        "command -v htpasswd || apt-get install --yes --no-install-recommends apache2-utils",
        f"WARDEN_BINARY={STATIC} tests/run maintenance --build-only",
        files=(),
    )


def _build_tests() -> Part:
    labs = ("kubernetes", "operator", "statefulset", "containers")
    return _ctest(
        "test-build",
        "the unit tests, the development binary, Kubernetes and the other test servers",
        *_renice(10),  # below the lab that runs beside it, and above the idle lane
        f"{FULL} --packaging --build-only",
        f"install -D build/dev/etcd-warden {DYNAMIC}",
        *(f"WARDEN_BINARY={STATIC} tests/run {lab} --build-only" for lab in labs),
        files=(),
    )


def _list_untimed_parts(seed: int) -> list[Part]:
    return [
        _ctest(
            "tiers",
            "unit tests, rules, dashboards, the manual, released records and all remaining tests",
            f"{FULL} -- -E '{OWN_PARTS}'",
            files=(
                r"\.ci/|\.github/|CONTRIBUTING\.md|tests/.*README\.md",
                "tests/(checks|unit|deploy/install|deploy/systems)/",
                *_long("corruption", "fuzz", "power_cuts", "retention", "simulation"),
                *_long("unconfigured"),
            ),
        ),
        _ctest(
            "campaign",
            "the campaign's fixed scenarios",
            rf"{FULL} -- -R '^campaign\.' -E '{TIMED_TESTS}'",
            files=_long("campaign"),
        ),
        _ctest(
            "misconfigurations",
            "every misconfiguration with a fresh seed",
            f"WARDEN_SEED={seed} {FULL} -- -R '^misconfigurations_'",
            files=_long("misconfigurations"),
        ),
        _ctest(
            "upgrades",
            "every rolling upgrade of etcd",
            f"{FULL} -- -R '^upgrades$'",
            files=_long("upgrades", "misconfigurations"),
        ),
    ]


def _platform(name: str, subject: str, *runs: str) -> Part:
    commands = [f"WARDEN_BINARY={STATIC} {run}" for run in runs]
    # The nodes' disks take up to 6 GB, and are only of interest after a failure.
    commands.append(
        "rm -rf --one-file-system build/{containers,docker,statefulset}"
        " build/kubernetes/{single-node,state,total-loss}"
    )
    files = ("tests/deploy/(kubernetes|workloads)/",)  # they import each other
    return Part(name, subject, tuple(commands), files, (*TOOLS, "cgroups"))


def _list_platform_parts(seed: int) -> list[Part]:
    sample = f"--sample 2 --seed {seed}"
    disasters = (
        ("`recover` on three kubeadm nodes", "tests/run kubernetes --only-recover"),
        (
            "a kubeadm node with a destroyed database, and a deleted namespace",
            "tests/run single-node",
            "WARDEN_ROUNDS=3 tests/run objects",
        ),
        (
            "ten fresh accidents, and churn that must raise no alert",
            f"WARDEN_SEEDS={seed}-{seed + 9} tests/run accidents",
        ),
    )
    workloads = (
        ("two disasters of each StatefulSet", f"tests/run statefulset {sample}"),
        (
            "two disasters of each layout under Docker, and a single container",
            f"tests/run containers --engine docker {sample}",
            "tests/run docker",
        ),
        (
            "two disasters of each layout under Podman",
            f"tests/run containers --engine podman {sample}",
        ),
    )
    return [
        _platform(
            "kubernetes",
            "installation, restore and replacement on three kubeadm nodes",
            "tests/run kubernetes",
        ),
        _platform(
            "total-loss", "kubeadm control planes rebuilt from a bucket", "tests/run total-loss"
        ),
        _platform("kubernetes-disasters", *disasters[seed % len(disasters)]),
        _platform("workloads", *workloads[seed % len(workloads)]),
    ]


def _list_latency_sensitive_parts(seed: int) -> list[Part]:
    seeds = " ".join(f"--seed {each}" for each in range(seed, seed + 3))
    return [
        _ctest(
            "incidents",
            "the table of incidents with one etcd version",
            rf"{FULL} --rotate {seed} -- -R '^incidents\.'",
            files=_long("incidents", "campaign"),
        ),
        _ctest(
            "timed-tests",
            "the campaign's fixed seeds, disasters and installers",
            f"{FULL} -- -R '{TIMED_TESTS}'",
            files=_long("campaign"),
        ),
        _lab(
            "campaign-seeds",
            "fresh seeds of the campaign and of its disasters",
            f"tests/run campaign --binary {STATIC} --jobs 3 {seeds}",
            f"tests/run campaign --binary {STATIC} --jobs 3 --recover {seeds}",
            uses=("campaign",),
        ),
        _ctest(
            "alerts",
            "real alerts, which must not report a slow etcd",
            rf"{FULL} --rotate {seed} -- -R '^integration\.alerts$'",
            files=(r"tests/integration/alerts_test\.py",),
        ),
    ]


def list_parts(seed: int) -> list[Part]:
    integration = _ctest(
        "integration",
        "real etcd, Prometheus and Alertmanager; one etcd version for most subjects",
        f"{FULL} --rotate {seed} -- -R '{UNTIMED_INTEGRATION}'",
        files=(r"tests/integration/(\w+_test\.py|golden/)", *_long("sabotage")),
    )
    packages = _ctest(
        "packages",
        "the Debian package under systemd, the images and the chart",
        rf"{FULL} --packaging -- -R '^deploy\.'",
        files=(r"tests/deploy/\w+_test\.py",),
    )
    cross_build = Part(
        "cross-build",
        "compiles for the other architecture in advance",
        (*_renice(19), BUILD_ALL),
        needs=("root", "go"),
    )
    systems = Part(
        "systems",
        "the artefacts for both architectures, installed and run on several systems",
        (
            f"{BUILD_ALL} --skip-updates amd64 --skip-updates arm64",  # only packs
            f"{_extract_binary(ARTEFACTS)} | cmp - {STATIC}",
            f"WARDEN_BINARY={STATIC} tests/deploy/artefacts_test.py",
            "deploy/release/check",
        ),
        ("deploy/release/(check|emulation)", r"tests/deploy/\w+_test\.py"),
        ("root",),
        incomplete="the packages of a system could not be fetched; the other systems have passed",
        after=cross_build.name,  # which takes Debian's updates, and replaces the same files
        output=f"{ARTEFACTS}/sha256sums.txt",
    )
    maintenance = _lab(
        "maintenance",
        "every routine operation in real time",
        f"tests/run maintenance --binary {STATIC}",
        uses=("maintenance",),
    )
    # These two labs skip days with a preloaded library, which a static binary cannot load.
    sabotage = _lab(
        "sabotage",
        "every sabotage, with the development binary",
        f"tests/run sabotage --binary {DYNAMIC}",
        uses=("sabotage",),
    )
    timelines = _lab(
        "timelines",
        "fresh stories, with the development binary",
        f"tests/run timelines --binary {DYNAMIC} --seed {seed} --count 12",
        uses=("timelines", "sabotage"),
    )
    simulation = _ctest(
        "simulation",
        "fresh simulated years of the disk policy",
        *_renice(19),  # it has no timeouts
        f"WARDEN_SEED={seed} WARDEN_YEARS=40 WARDEN_REPLICA_YEARS=4"
        " build/dev/tests/simulation_test",
        files=_long("simulation", "retention"),
    )
    incident_seeds = _lab(
        "incident-seeds",
        "one fresh fault of each of the 16 kinds, judged by its notifications",
        f"tests/run incidents --binary {STATIC} --seeds {seed}-{seed + 15}",
        uses=("incidents", "campaign"),
    )
    # Two lanes fill two cores. Beside a third, healthy members miss their heartbeats.
    return [
        BUILD,
        *_in_lane(IDLE, cross_build),
        _install(),
        # The labs that mostly wait come early, so that the compilers can use the CPU they leave.
        *_in_lane("platforms", maintenance),
        *_in_lane("tests", _build_tests(), integration, incident_seeds),
        *_in_lane("tests", *_list_latency_sensitive_parts(seed)),
        *_in_lane(IDLE, replace(simulation, after="test-build")),
        # The integration tests, the incident seeds and the sabotages each need both cores at times.
        *_in_lane("platforms", replace(sabotage, after=incident_seeds.name)),
        # This short part runs alone, which keeps the kubeadm nodes apart from the parts above.
        # Side by side, one or the other times out.
        _platform("operator", "the chart under a real Prometheus Operator", "tests/run operator"),
        # Each kubeadm node gets its own share of the CPU, so their labs overlap parts that
        # tolerate a slow host.
        *_in_lane("tests", packages, *_list_untimed_parts(seed), systems),
        *_in_lane("platforms", *_list_platform_parts(seed), timelines),
    ]
