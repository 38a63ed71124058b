"""The machines of the StatefulSet lab: nodes, a bucket, and an operator who reaches no pod."""

import argparse
import hashlib
import shutil
from collections.abc import Iterator, Sequence
from contextlib import closing, contextmanager
from pathlib import Path

from deploy.kubernetes.images import write_image, write_kubeadm_images

from .layouts import Bitnami, Kamaji
from lab import ROOT, host, kubeadm, pods
from lab.machine import PATH, Machine
from lab.programs import S3_SERVER, etcd_programs
from lab.sandbox import SERVICE_USER, run

SITE = "sts"
PROGRAMS = ROOT / "build" / "kubernetes" / "programs"
TOOLS = ROOT / "build" / "deploy-tools"
REPOSITORY = "registry.example/etcd-warden"
S3_KEYS = {"AWS_ACCESS_KEY_ID": "lab", "AWS_SECRET_ACCESS_KEY": "secret-of-the-lab"}


@contextmanager
def boot(arguments: argparse.Namespace) -> Iterator[list[Machine]]:
    state = arguments.state
    pods.check_plugins()
    images = write_kubeadm_images(state, PROGRAMS)
    for layout in (Bitnami, Kamaji):
        images.append(state / f"{layout.__name__}.tar")
        layout(state).write_image(images[-1])
    with (
        kubeadm.Cluster(1, state, PROGRAMS, images, f"{PROGRAMS}:{PATH}", "",
                        workers=arguments.nodes - 1, site=SITE) as cluster,
        closing(host.boot("operator", f"{kubeadm.NETWORK}.2", state / "operator",
                          f"{state}/bin:{PROGRAMS}:{TOOLS}:{PATH}")) as operator,
    ):  # fmt: skip
        first, kubeconfig = cluster.machines[0], state / "kubeconfig"
        shutil.copy(first.path("/etc/kubernetes/admin.conf"), kubeconfig)
        pods.admit_pods(cluster.machines, kubeconfig)
        operator.cleanup.callback(kubeadm.remove_link, kubeadm.connect(operator, SITE))
        operator.environment |= S3_KEYS | {
            "KUBECONFIG": str(kubeconfig),
            "AWS_ENDPOINT_URL": _serve_buckets(first, state),
        }
        yield [operator, *cluster.machines]


def _serve_buckets(node: Machine, state: Path) -> str:
    """Each directory in `state`/buckets is a bucket. Returns the URL."""
    (state / "buckets").mkdir()
    (state / "metadata").mkdir()
    access, secret = S3_KEYS.values()
    node.spawn(state / "s3.log", S3_SERVER, f"--access={access}", f"--secret={secret}",
               f"--port={node.address}:9000", "--quiet", "posix", f"--sidecar={state}/metadata",
               state / "buckets")  # fmt: skip
    return f"http://{node.address}:9000"


def provide_image(state: Path, nodes: Sequence[Machine]) -> str:
    """Gives the nodes an image of the program, with the tools of the real one. Returns its tag."""
    program, stripped, file = state / "bin/etcd-warden", state / "stripped", state / "ours.tar"
    with program.open("rb") as content:
        tag = hashlib.file_digest(content, "sha256").hexdigest()[:12]
    name, images = f"{REPOSITORY}:{tag}", ("ctr", "--namespace=k8s.io", "images")
    if lacking := [node for node in nodes if name not in node.must(*images, "list", "--quiet")]:
        run("strip", "-o", stripped, program)
        files = {"etcd-warden": stripped}
        for each in ("rclone", "age", "age-keygen", "env", "nice", "ionice", "sync"):
            files[each] = Path("/usr/bin", each)
        files = {f"/usr/bin/{each}": source for each, source in files.items()}
        settings = {
            "Entrypoint": ["etcd-warden"], "Cmd": [], "Env": ["PATH=/usr/local/bin:/usr/bin"],
            "User": f"{SERVICE_USER}:{SERVICE_USER}",
        }  # fmt: skip
        passwd = state / "passwd"
        passwd.write_text(f"etcd-warden:x:{SERVICE_USER}:{SERVICE_USER}::/nonexistent:\n")
        files |= {"etcd": etcd_programs("3.6")["etcd"], "/etc/passwd": passwd}
        write_image(file, name, files, settings)
        for node in lacking:
            node.must(*images, "import", file)
    return tag
