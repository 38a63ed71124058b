"""The parts of `tests/run release`: what each one runs, needs and depends on."""

from dataclasses import dataclass

ARTEFACTS = "build/release/artefacts"
STATIC = "build/release/static/etcd-warden"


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


BUILD = Part(
    "artefacts",
    "the static binary, packages and image for amd64 and arm64",
    (
        "deploy/dependencies",
        "deploy/release/build",
        f"mkdir -p $(dirname {STATIC})",
        f"tar -xzOf {ARTEFACTS}/*.linux-$(dpkg --print-architecture).tar.gz"
        f" --wildcards --no-wildcards-match-slash '*/etcd-warden' >{STATIC}",
        f"chmod 755 {STATIC}",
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


def _long(*labs: str) -> tuple[str, ...]:
    return tuple(f"tests/long/{lab}/" for lab in labs)


def _ctest(name: str, subject: str, *commands: str, files: tuple[str, ...]) -> Part:
    return Part(name, subject, commands, files + CTEST_FILES, ("root", "go", "npm", "micromamba"))


def _list_tier_parts(seed: int) -> list[Part]:
    """Together, these run every test that ctest knows."""
    return [
        _ctest(
            "test-build",
            "the unit tests, the development binary and the test servers",
            f"{FULL} --packaging --build-only",
            files=(),
        ),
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
            "integration",
            "real etcd, Prometheus and Alertmanager; one etcd version for most subjects",
            rf"{FULL} --rotate {seed} -- -R '^integration\.'",
            files=(r"tests/integration/(\w+_test\.py|golden/)", *_long("sabotage")),
        ),
        _ctest(
            "packages",
            "the Debian package under systemd, the images and the chart",
            rf"{FULL} --packaging -- -R '^deploy\.'",
            f"WARDEN_BINARY={STATIC} tests/deploy/artefacts_test.py",
            files=(r"tests/deploy/\w+_test\.py",),
        ),
        _ctest(
            "campaign",
            "the campaign's fixed scenarios",
            rf"{FULL} -- -R '^campaign\.'",
            files=_long("campaign"),
        ),
        _ctest(
            "incidents",
            "the table of incidents with one etcd version",
            rf"{FULL} --rotate {seed} -- -R '^incidents\.'",
            files=_long("incidents", "campaign"),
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
        _ctest(
            "simulation",
            "fresh simulated years of the disk policy",
            rf"WARDEN_SEED={seed} {FULL} -- -R '^simulation\.'",
            files=_long("simulation", "retention"),
        ),
    ]


def _list_fault_parts(seed: int) -> list[Part]:
    def lab(name: str, subject: str, *commands: str, uses: tuple[str, ...]) -> Part:
        return Part(name, subject, commands, _long(*uses), ("root", "go"))

    def repeat_seed(count: int) -> str:
        return " ".join(f"--seed {each}" for each in range(seed, seed + count))

    return [
        lab(
            "campaign-seeds",
            "fresh seeds of the campaign and of its disasters",
            f"tests/run campaign --binary {STATIC} --jobs 3 {repeat_seed(6)}",
            f"tests/run campaign --binary {STATIC} --jobs 3 --recover {repeat_seed(3)}",
            uses=("campaign",),
        ),
        lab(
            "incident-seeds",
            "one fresh fault of each of the 16 kinds, judged by its notifications",
            f"tests/run incidents --binary {STATIC} --seeds {seed}-{seed + 15}",
            uses=("incidents", "campaign"),
        ),
        lab(
            "maintenance",
            "every routine operation in real time",
            f"tests/run maintenance --binary {STATIC}",
            uses=("maintenance",),
        ),
        # These two labs skip days with a preloaded library, which a static binary cannot load.
        lab(
            "sabotage",
            "every sabotage, with the development binary",
            "tests/run sabotage",
            uses=("sabotage",),
        ),
        lab(
            "timelines",
            "fresh stories, with the development binary",
            f"tests/run timelines --seed {seed} --count 12",
            uses=("timelines", "sabotage"),
        ),
    ]


def _list_platform_parts(seed: int) -> list[Part]:
    def lab(name: str, subject: str, run: str, settings: str = "", setup: str = "") -> Part:
        command = f"{settings} WARDEN_BINARY={STATIC} tests/run {run}".strip()
        files = ("tests/deploy/(kubernetes|workloads)/",)  # they import each other
        needs = ("root", "go", "npm", "micromamba", "cgroups")
        return Part(name, subject, (setup, command) if setup else (command,), files, needs)

    engine = ("docker", "podman")[seed % 2]
    sample = f"--sample 2 --seed {seed}"
    return [
        lab(
            "kubernetes",
            "installation, restore and replacement on three kubeadm nodes",
            "kubernetes",
            setup="command -v htpasswd || apt-get install --yes --no-install-recommends"
            " apache2-utils",
        ),
        lab("kubernetes-recover", "`recover` on three kubeadm nodes", "kubernetes --only-recover"),
        lab("single-node", "a kubeadm node with a destroyed database", "single-node"),
        lab("total-loss", "kubeadm control planes rebuilt from a bucket", "total-loss"),
        lab("operator", "the chart under a real Prometheus Operator", "operator"),
        lab("statefulset", "two disasters of each StatefulSet", f"statefulset {sample}"),
        lab(
            "containers",
            f"two disasters of each layout under {engine}",
            f"containers --engine {engine} {sample}",
        ),
        lab("docker", "users and volumes of a single container", "docker"),
        lab("objects", "a namespace deleted and restored", "objects", "WARDEN_ROUNDS=3"),
        lab(
            "accidents",
            "ten fresh accidents, and churn that must raise no alert",
            "accidents",
            f"WARDEN_SEEDS={seed}-{seed + 9}",
        ),
    ]


def list_parts(seed: int) -> list[Part]:
    systems = Part(
        "systems",
        "the artefacts, installed and run on several systems",
        ("deploy/release/check",),
        ("deploy/release/(check|emulation)",),
        ("root",),
        incomplete="the packages of a system could not be fetched; the other systems have passed",
    )
    labs = _list_tier_parts(seed) + _list_fault_parts(seed) + _list_platform_parts(seed)
    return [BUILD, systems, *labs]
