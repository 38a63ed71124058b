"""`helm upgrade` from the last release keeps every backup, also while both versions run."""

import json

from guide import BACKUPS, KUBECTL, LIMIT, REPOSITORY, Guide, expect, page

from lab import ROOT
from lab.sandbox import run
from lab.waiting import wait_until

OLD_COMMIT = "42de9871"
RELEASE = "etcd-warden deploy/helm/etcd-warden -n etcd-warden -f deploy/kubernetes/values.yaml"
ROLLOUT = f"{KUBECTL} rollout status deployment/etcd-warden"


def list_snapshots(guide: Guide) -> set[str]:
    directories = [guide.bucket / "old", *(node.path(BACKUPS) for node in guide.nodes)]
    found = (file for each in directories for file in each.glob("*.db*"))
    return {str(file) for file in found if file.suffix in (".db", ".zst")}


def take_backups(guide: Guide, backup_class: str, count: int) -> None:
    for pod in guide.pods():
        backup = f"{KUBECTL} exec {pod} -- etcd-warden backup"
        for _ in range(count):
            guide.shell(f"{backup} take --class {backup_class}")
        # The old version fails instead of waiting for the daemon's upload.
        guide.retry(f"{backup} copy")


def install_old_chart(guide: Guide) -> None:
    run("git", "-C", ROOT, "archive", "-o", guide.home / "old.tar", OLD_COMMIT, "deploy")
    # The replicas keep up to 12 copies of a class; cluster-wide retention would keep only 4.
    guide.shell(
        f"""mkdir old; cd old; tar -xf ../old.tar
{page("Use your own Secrets")[0]}
openssl rand -hex 32 >recovery.key
{KUBECTL} create secret generic key --from-file=recovery.key
{KUBECTL} create secret generic s3 --from-env-file=<(env | grep ^AWS_)
helm install {RELEASE} --set image.tag=old --set 'backups.retention[0].keep_last=4' \
  --set backups.destination=s3://bucket/old,backups.credentialsSecret=s3,backups.keySecret.name=key
{ROLLOUT}"""
    )


def count_ready_pods(guide: Guide) -> tuple[int, int]:
    """Returns how many run the old image, and how many the new one."""
    is_old = [
        pod["spec"]["containers"][0]["image"] == f"{REPOSITORY}:old"
        for pod in json.loads(guide.shell(f"{KUBECTL} get pods -o json"))["items"]
        if any(each["ready"] for each in pod["status"].get("containerStatuses", []))
    ]
    return is_old.count(True), is_old.count(False)


def check_upgrade(guide: Guide) -> None:
    install_old_chart(guide)
    take_backups(guide, "old", 4)
    kept = list_snapshots(guide)
    expect(len(kept) >= 24, f"too few backups before the upgrade: {kept}")

    # The first replacement cannot be scheduled, which leaves time to pause the rollout.
    names = " ".join(node.name for node in guide.nodes)
    guide.shell(f"kubectl cordon {names}; helm upgrade {RELEASE} --reuse-values --set image.tag=")
    guide.retry(f"{KUBECTL} get pods | grep Pending")
    guide.shell(f"{KUBECTL} rollout pause deployment/etcd-warden; kubectl uncordon {names}")
    wait_until(lambda: count_ready_pods(guide) == (2, 1), LIMIT, "one pod is upgraded", [], 5)
    take_backups(guide, "mixed", 1)
    kept |= list_snapshots(guide)

    guide.shell(f"{KUBECTL} rollout resume deployment/etcd-warden; {ROLLOUT}")
    take_backups(guide, "new", 1)
    for pod in guide.pods():
        guide.retry(f"{KUBECTL} exec {pod} -- etcd-warden backup verify --destination offsite")
    # This key file has no storage settings, so the endpoint must come from the node's copy.
    guide.nodes[2].shell(
        f"{guide.credentials} /opt/etcd-warden/etcd-warden backup list"
        f" --destination s3://bucket/old --key-file '{guide.home}/old/recovery.key'"
    )

    guide.shell("helm uninstall etcd-warden -n etcd-warden --wait")
    lost = kept - list_snapshots(guide)
    expect(not lost, f"the upgrade has deleted {lost}")
    guide.uninstall()
