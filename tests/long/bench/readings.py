"""What the readings of its metrics page cost a member, against one Prometheus."""

import http.client
import re
import ssl
import time
from collections.abc import Callable
from functools import partial
from urllib.parse import urlencode

from harness.support import cluster_section
from laboratory import Laboratory
from measure import Row, get_page, interleave, milliseconds, processor_seconds, ratio

PROMETHEUS_INTERVAL = 15
COUNTER = re.compile(rb'promhttp_metric_handler_requests_total{code="200"} (\d+)')


def run(lab: Laboratory) -> list[Row]:
    cluster = lab.tls_cluster("etcd")
    member, pki = cluster.members[0], cluster.certificates
    warden = lab.warden([cluster_section(cluster, member_metrics={"proxy": True})])
    context = ssl.create_default_context(cafile=pki.ca)
    context.load_cert_chain(pki.client_cert, pki.client_key)
    address = cluster.endpoints[0].removeprefix("https://")
    connection = http.client.HTTPSConnection(address, context=context)

    def as_prometheus(encoding: str = "gzip") -> bytes:
        """Prometheus keeps its connection, and asks for a compressed page."""
        connection.request("GET", "/metrics", headers={"Accept-Encoding": encoding})
        return connection.getresponse().read()

    def pages_sent() -> int:
        return int(COUNTER.search(as_prometheus("identity"))[1])

    def cost(read: Callable[[], object]) -> float:
        count, before = 5 if lab.short else 40, processor_seconds(member.pid)
        for _ in range(count):
            read()
        return max(processor_seconds(member.pid) - before, 1e-3) / count

    seconds = 2 if lab.short else 5 * PROMETHEUS_INTERVAL
    time.sleep(0 if lab.short else 3)  # the daemon reads twice after its start
    before = pages_sent() + 1
    for _ in range(seconds):
        warden.time_scrape()
        time.sleep(1)
    pages, allowed = pages_sent() - before, seconds // PROMETHEUS_INTERVAL
    # A page that is passed on is read in the same way as any other.
    target = "/metrics/member?" + urlencode({"cluster": "lab", "endpoint": cluster.endpoints[0]})
    own, peer = interleave(
        5, partial(cost, lambda: get_page(warden.port, target)), partial(cost, as_prometheus)
    )
    share = ratio(own, peer)
    return [
        Row("readings", f"pages in {seconds} s, with a scrape each second", str(pages),
            str(allowed), "", "<= peer", None if lab.short else pages <= allowed),
        Row("readings", "processor time of the member for a page", milliseconds(own.p50),
            milliseconds(peer.p50), f"{share:.2f} of its time", "<= 1", share <= 1),
    ]  # fmt: skip
