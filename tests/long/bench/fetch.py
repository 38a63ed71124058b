"""How long a machine without a configuration needs for a verified state from an S3 bucket."""

import shutil

from harness.destinations import BUCKET, S3, S3_SERVER, write_sections
from harness.support import BINARY, cluster_section, write_config
from laboratory import Laboratory
from measure import Row, Times, interleave, ratio
from proof import MEGABYTE, Subject, Timed

from lab.loopback import Command
from lab.waiting import LabError

MEMORY_MB = 100
RATIO_MAX = 1.1


def run(lab: Laboratory) -> list[Row]:
    if not S3_SERVER.exists():
        raise LabError("fetch needs the S3 server; run tests/lab/servers/s3/build")
    with S3(lab.state / "s3") as server:
        return _measure(lab, server)


def _measure(lab: Laboratory, server: S3) -> list[Row]:
    subject = Subject(lab, 16 if lab.short else 800)
    backups, target = subject.directory / "backups", subject.directory / "target"
    bucket = server.section()
    rclone = write_sections(subject.directory / "rclone.conf", {"far": bucket})
    far = f"far:{BUCKET}/prod"
    destination = {
        "name": "far",
        "remote": far,
        "rclone_config": str(rclone),
        "compression": "zstd",
    }
    backup = {"directory": str(backups), "destinations": [destination]}
    sections = [cluster_section(subject.cluster, backup=backup)]
    config = write_config(subject.directory / "warden.yaml", sections)
    for step in ("take", "copy"):
        Command(BINARY).output("backup", step, f"--config.file={config}", timeout=300)
    subject.cluster.stop()
    [file] = backups.glob("*.db")
    size = f"{file.stat().st_size / MEGABYTE:.0f} MB"
    shutil.rmtree(backups)
    copy = f"{far}/{file.name}.zst"
    # etcd-warden keeps the fetched snapshot in TMPDIR, for the restore.
    env = [
        "env",
        "--unset=AWS_CA_BUNDLE",
        f"TMPDIR={target}",
        f"AWS_ENDPOINT_URL={bucket['endpoint']}",
        f"AWS_REGION={bucket['region']}",
        f"AWS_ACCESS_KEY_ID={bucket['access_key_id']}",
        f"AWS_SECRET_ACCESS_KEY={bucket['secret_access_key']}",
    ]

    def clear() -> None:
        shutil.rmtree(target, ignore_errors=True)
        target.mkdir()

    def pipeline(name: str, rest: str) -> Timed:
        script = f'rclone --config="$3" cat "$1" | zstd -dq {rest} && sync "$2"'
        shell = [*env, "bash", "-o", "pipefail", "-c", script, "-"]
        return Timed(name, [*shell, copy, f"{target}/db", str(rclone)], clear)

    flags = [f"--destination=s3://{BUCKET}/prod", f"--output={target}/plan.json"]
    ours = Timed("etcd-warden", [*env, str(BINARY), "restore", "plan", "latest", *flags], clear)
    bare = pipeline("rclone and zstd", '>"$2"')
    hashed = pipeline("rclone, zstd and openssl", '| tee "$2" | openssl dgst -sha256')
    our_times, bare_times, hashed_times = interleave(2 if lab.short else 5, ours, bare, hashed)
    share, peak = ratio(our_times, hashed_times), ours.peak_bytes / MEGABYTE
    return [
        Row("fetch", f"{size}, verified, against rclone cat, zstd -d and a write",
            _seconds(our_times), _seconds(bare_times), f"{ratio(our_times, bare_times):.2f}"),
        Row("fetch", "against the same with a SHA-256 of the file", _seconds(our_times),
            _seconds(hashed_times), f"{share:.2f}", f"<= {RATIO_MAX:g}", share <= RATIO_MAX),
        Row("fetch", "peak memory, without rclone", f"{peak:.0f} MB", "", "", f"<= {MEMORY_MB} MB",
            peak <= MEMORY_MB),
    ]  # fmt: skip


def _seconds(times: Times) -> str:
    return f"{times.p50:.2f} s"
