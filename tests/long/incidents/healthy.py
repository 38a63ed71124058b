"""A healthy cluster under load and maintenance, which must give no critical finding."""

import threading
import time
from collections import Counter
from contextlib import suppress

from lab.cluster import Member
from lab.gateway import EtcdError, encode
from lab.installation import Installation
from lab.waiting import LabError
from long.incidents.scene import Scene

# Besides the writes of the witness, each member gets a transaction of 20 KB five times a second.
LOAD_PAUSE = 0.2
COMPACTION_SECONDS = 30
SCRAPE_PAUSE = 2
RESTARTS_SECONDS = 600


def _keep_loading(member: Member) -> None:
    gateway, value = member.connect(), encode(bytes(2000))
    keys = [encode(b"/load/%s/%d" % (member.name.encode(), number)) for number in range(10)]
    while True:
        with suppress(EtcdError):
            gateway.call(
                "kv/txn", success=[{"request_put": {"key": k, "value": value}} for k in keys]
            )
        time.sleep(LOAD_PAUSE)


def _keep_compacting(scene: Scene) -> None:
    while True:
        time.sleep(COMPACTION_SECONDS)
        with suppress(EtcdError):
            scene.witness.compact()


def _keep_restarting(scene: Scene, pause: float, restarts: list[str]) -> None:
    while True:
        time.sleep(pause / 2)
        for member in scene.cluster.members:
            member.machine.must("systemctl", "stop", "etcd")
            member.start()
            scene.witness.await_writes({member})
            restarts.append(member.name)
            time.sleep(5)
        time.sleep(pause / 2)


def play(minutes: float, version: str) -> str:
    scene = Scene(Installation(3, version, tls=True), {}, speedup=1)
    backup = {
        "directory": str(scene.warden.directory),
        "schedules": [{"every": "1m"}],
        "retention": {"rules": [{"keep_last": 3}]},
    }
    scene.start({"backup": backup, "member_metrics": {"proxy": True}})
    restarts: list[str] = []
    work = [(_keep_loading, [member]) for member in scene.cluster.members]
    work += [(_keep_compacting, [scene])]
    work += [(_keep_restarting, [scene, min(RESTARTS_SECONDS, 30 * minutes), restarts])]
    for target, arguments in work:
        threading.Thread(target=target, args=arguments, daemon=True).start()
    seen: Counter[str] = Counter()
    scrapes, end = 0, time.monotonic() + 60 * minutes
    while time.monotonic() < end:
        found = {f"{each['level']} {each['cause']}" for each in scene.findings()}
        if scrapes % 5 == 0:
            alerts = [each for each in scene.monitoring.firing() if each["severity"] == "critical"]
            found |= {f"critical {each['alertname']}" for each in alerts}
        if found:
            print(f"{time.time():.1f}", sorted(found), flush=True)
        seen.update(found)
        scrapes += 1
        time.sleep(SCRAPE_PAUSE)
    backups = scene.warden.metrics().value("backup_successes_total")
    summary = (
        f"{scrapes} scrapes, {len(restarts)} restarts, {backups:g} backups, "
        f"revision {scene.witness.history.newest}; scrapes with findings: {dict(seen)}"
    )
    if any(each.startswith("critical") for each in seen) or len(restarts) < 3 or not backups:
        raise LabError(summary)
    return summary
