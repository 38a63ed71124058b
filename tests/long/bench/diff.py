"""Two snapshots compared, against tools that only read each record and compute the digests."""

from harness.support import BINARY
from laboratory import Laboratory
from measure import Row, interleave, ratio
from proof import MEGABYTE, Subject, Timed

RATIO_MAX = 1


def run(lab: Laboratory) -> list[Row]:
    subject = Subject(lab, 16 if lab.short else 800)
    save, before, after = subject.etcd_warden(), subject.directory / "before.db", subject.ours
    save()
    after.rename(before)
    subject.load.ask(f"write {max(1, before.stat().st_size // MEGABYTE // 20)}")
    save()
    subject.cluster.stop()
    ours = Timed("diff", [str(BINARY), "snapshot", "diff", str(before), str(after)])
    stock = [subject.stock_status(file) for file in (before, after)]
    stock.append(Timed("openssl", ["openssl", "dgst", "-sha256", str(before), str(after)]))
    ours()  # The files are in memory from now on.
    our_times, theirs = interleave(
        2 if lab.short else 9, ours, lambda: sum(each() for each in stock)
    )
    share = ratio(our_times, theirs)
    return [
        Row("diff", f"two snapshots of {subject.size}, against snapshot status and SHA-256",
            f"{our_times.p50:.2f} s", f"{theirs.p50:.2f} s", f"{share:.2f}", f"<= {RATIO_MAX:g}",
            share <= RATIO_MAX),
        Row("diff", "peak memory", f"{ours.peak_bytes / MEGABYTE:.0f} MB"),
    ]  # fmt: skip
