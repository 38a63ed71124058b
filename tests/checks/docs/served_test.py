#!/usr/bin/env -S python3 -B
"""The manual as the daemon serves it: every link and fragment exists, and no page needs the internet."""

import re
import sys
import tempfile
import unittest
from html.parser import HTMLParser
from pathlib import Path
from urllib.parse import urldefrag, urljoin, urlsplit

from commands import WARDEN, run
from pages import ROOT, Page, every_page

sys.path.insert(0, str(ROOT / "tests"))

from lab import ports
from lab.loopback import Warden
from lab.web import request

CONFIG = """
clusters:
  - name: staging
    endpoints: ["http://127.0.0.1:{port}"]
    backup: {{directory: staging}}
"""
# The manual has these pages itself.
[OWN_REPOSITORY] = re.findall(
    r"publicRunbooks: 'https://(.+)/blob/", (ROOT / "alerts/config.libsonnet").read_text()
)
PAGES = (".md", ".yaml", ".yml")
# Files for users who have a checkout of the repository.
ONLY_IN_THE_REPOSITORY = {
    "etcd0+strategic.yaml",
    "monitoring.yaml",
    "prometheus.yml",
    "prometheusrule.yaml",
    "warden.yaml",
}
# Pages that were merged into others, with the heading at which their text now starts.
MERGED = {
    "manage-destinations": "Manage destinations",
    "object-lock": "Object lock",
    "key-rotation": "Key rotation",
    "backup-files": "Backup files",
    "sharing-a-node": "Sharing a node with etcd",
    "k3s-and-rke2": "K3s and RKE2",
    "k0s": "k0s",
    "openshift": "OpenShift and OKD",
    "talos": "Talos",
    "questions": "etcd-warden manual",
}


class Document(HTMLParser):
    """The links and the anchors of a page."""

    def __init__(self, html: str) -> None:
        super().__init__()
        self.links: list[str] = []
        self.anchors: set[str] = set()
        self.feed(html)

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        found = dict(attrs)
        if identifier := found.get("id"):
            self.anchors.add(identifier)
        target = found.get("href") or found.get("src")
        if target and tag != "use":
            self.links.append(target)


class ServedManual(unittest.TestCase):
    warden: Warden
    documents: dict[str, Document]
    failures: list[str]

    @classmethod
    def setUpClass(cls) -> None:
        directory = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        listening, silent = ports.claim(2)
        config = directory / "etcd-warden.yaml"
        config.write_text(CONFIG.format(port=silent))
        warden = Warden(WARDEN, config, directory / "log", listening)
        cls.warden = cls.enterClassContext(warden)
        cls.warden.wait_ready()
        cls.documents = {}
        cls.failures = cls.crawl()

    @classmethod
    def crawl(cls) -> list[str]:
        """Follows all links from the status page to the manual; the links that do not work."""
        failures = []
        waiting = [(f"{cls.warden.url}/{view}", "") for view in ("", "keys")]
        while waiting:
            url, source = waiting.pop()
            if url in cls.documents:
                continue
            answer = request(url)
            if answer.status != 200:
                failures.append(f"{source}: {url} answers {answer.status}")
            is_page = answer.text.startswith("<!doctype html>")
            cls.documents[url] = Document(answer.text if is_page else "")
            for link in cls.documents[url].links:
                target = urldefrag(urljoin(url, link)).url
                path = urlsplit(target).path
                if target.startswith(cls.warden.url) and path.startswith(("/docs/", "/static/")):
                    waiting.append((target, url))
        return failures

    def test_every_link_works(self) -> None:
        self.assertEqual([], self.failures, "\n" + "\n".join(self.failures))
        self.assertGreater(len(self.documents), 90)

    def test_every_fragment_exists(self) -> None:
        missing = []
        for url, document in self.documents.items():
            for link in document.links:
                target, fragment = urldefrag(urljoin(url, link))
                document_there = self.documents.get(target)
                if fragment and document_there and fragment not in document_there.anchors:
                    missing.append(f"{url}: {link}")
        self.assertEqual([], missing, "\n" + "\n".join(missing))

    def test_the_manual_never_sends_readers_to_its_own_repository(self) -> None:
        outside = [
            f"{url}: {link}"
            for url, document in self.documents.items()
            for link in document.links
            if OWN_REPOSITORY in link
        ]
        self.assertEqual([], outside)

    def test_pages_for_users_are_part_of_the_manual(self) -> None:
        """A link of a page loses its target if the program does not contain the target."""
        served = {urlsplit(url).path.removeprefix("/docs/") for url in self.documents}
        for page in every_page():
            if self.topic(page.path) in served:
                for target in self.linked_pages(page):
                    with self.subTest(page=page.name):
                        self.assertIn(self.topic(target), served)

    def linked_pages(self, page: Page) -> list[Path]:
        names = [link.partition("#")[0] for link in page.links() if "://" not in link]
        paths = [(page.path.parent / name).resolve() for name in names if name]
        return [
            path
            for path in paths
            if path.suffix in PAGES and path.name not in ONLY_IN_THE_REPOSITORY
        ]

    def topic(self, path: Path) -> str:
        """The name of a page below /docs/."""
        if path == ROOT / "docs" / "README.md":
            return ""
        if path.suffix != ".md":
            return path.name
        return path.parent.name if path.stem == "README" else path.stem

    def test_merged_pages_keep_their_names(self) -> None:
        for topic, heading in MERGED.items():
            with self.subTest(topic):
                response = request(f"{self.warden.url}/docs/{topic}")
                self.assertEqual(200, response.status)
                self.assertIn(heading.lower().replace(" ", "-"), Document(response.text).anchors)
                self.assertEqual(heading, run(WARDEN, "help", topic).stdout.splitlines()[0])

    def test_a_page_for_a_cluster_has_its_addresses(self) -> None:
        url = f"{self.warden.url}/docs/runbooks?cluster=staging"
        text = request(url).text
        self.assertNotIn("export CLUSTER=prod", text)
        self.assertNotIn("export ETCDCTL_ENDPOINTS=https://10.0.0.11", text)
        self.assertEqual(2, text.count("export CLUSTER=staging"))


if __name__ == "__main__":
    unittest.main()
