#!/usr/bin/env -S python3 -B
"""Every page of the repository: links lead somewhere, and programs accept the examples."""

import functools
import re
import unittest
from collections.abc import Iterator

from commands import (
    ETCD_VERSIONS,
    STORED,
    STORED_GLOBALS,
    WARDEN,
    Help,
    complaint,
    complaint_about,
    helps,
    simple_commands,
)
from examples import config_errors, promql_error
from pages import ROOT, Page, every_page, wrong_links

# Prose may use capitals and "..." for parts of a command, and may name a group of commands.
PLACEHOLDER = re.compile(r"^([A-Z][A-Z_-]*|\.\.\.|…)$")
GROUP = "needs a subcommand"


def wrong_commands(page: Page) -> Iterator[str]:
    for code in page.blocks("sh", "bash"):
        for words in simple_commands(code.text):
            if found := complaint(words):
                yield f"{code.line}: {found}"
    for text in re.findall(r"`(etcd-warden [^`\n]+)`", page.prose):
        for words in simple_commands(text.replace("\\|", "|")):
            found = "" if any(map(PLACEHOLDER.match, words[:2])) else complaint(words)
            if found and not found.endswith(GROUP):
                yield f"`{text}`: {found}"


@functools.cache
def texts_of_the_program() -> str:
    """All source files, with strings that go over several lines as one string."""
    sources = "\n".join(file.read_text() for file in (ROOT / "exporter").rglob("*.cc"))
    return re.sub(r'"\s*\n\s*"', "", sources)


def wrong_log_messages(page: Page) -> Iterator[str]:
    """Commands that search the log of etcd-warden for messages that it never writes."""
    for code in page.blocks("sh"):
        for words in simple_commands(code.text):
            if words[0] == "journalctl" and "etcd-warden" in words and "--grep" in words:
                for message in words[words.index("--grep") + 1].split("|"):
                    if " " in message and message not in texts_of_the_program():
                        yield f"{code.line}: etcd-warden never logs {message!r}"


class Pages(unittest.TestCase):
    pages: list[Page]

    @classmethod
    def setUpClass(cls) -> None:
        cls.pages = every_page()

    def assert_none(self, found: list[str]) -> None:
        self.assertEqual([], found, "\n" + "\n".join(found))

    def test_links_lead_to_files_and_headings(self) -> None:
        self.assertGreater(len(self.pages), 80)
        self.assert_none([f"{page.name}: {x}" for page in self.pages for x in wrong_links(page)])

    def test_commands_exist(self) -> None:
        self.assertTrue(WARDEN.exists(), f"{WARDEN}: build it, or set WARDEN_BINARY")
        self.assert_none([f"{page.name}:{x}" for page in self.pages for x in wrong_commands(page)])

    def test_log_messages_exist(self) -> None:
        self.assert_none(
            [f"{page.name}:{x}" for page in self.pages for x in wrong_log_messages(page)]
        )

    def test_queries_parse(self) -> None:
        self.assertEqual("", promql_error(self.pages))

    def test_configurations_are_valid(self) -> None:
        self.assert_none(list(config_errors(self.pages)))


class Checker(unittest.TestCase):
    """Each slip is found."""

    def page(self, text: str) -> Page:
        return Page(ROOT / "README.md", text)

    def test_finds_wrong_links(self) -> None:
        path = "docs/reference/commands.md"
        page = self.page(f"[a](nothing.md) [b]({path}#nowhere) [c]({path}#times)")
        expected = ["nothing.md: no such file", f"{path}#nowhere: no such heading"]
        self.assertEqual(expected, list(wrong_links(page)))

    def test_finds_wrong_commands(self) -> None:
        for line, expected in (
            ("etcd-warden backup restore x", "no subcommand 'backup restore'"),
            ("etcd-warden backup", "'backup' needs a subcommand"),
            ("etcd-warden status --colour", "'status' has no flag --colour"),
            ("etcd-warden backup take \\\n  --holds=3d", "has no flag --holds"),
            ("sudo -u etcd-warden etcd-warden status --colour", "has no flag --colour"),
            ("podman exec etcd-warden etcd-warden stat", "no subcommand 'stat'"),
            ("kubectl -n etcd-warden exec x -- etcd-warden stat", "no subcommand 'stat'"),
            ("while read -r KEY; do\n  etcdctl member expel 1\ndone", "'member expel'"),
            ("sleep 1 & ETCDCTL_ENDPOINTS=$E etcdctl get k --prefixes", "no flag --prefixes"),
            ("etcdutl snapshot restore f --outdir d", "has no flag --outdir"),
            ('REVISION="$(etcdctl revision | jq .x)"', "no subcommand 'revision'"),
            ("kubectl exec etcd-0 -- etcdctl nonsense", "no subcommand 'nonsense'"),
        ):
            with self.subTest(line):
                self.assertIn(expected, "\n".join(wrong_commands(self.page(f"```sh\n{line}\n```"))))
        self.assertIn("no flag --x", "".join(wrong_commands(self.page("`etcd-warden status --x`"))))

    def test_finds_wrong_log_messages(self) -> None:
        page = self.page('```sh\njournalctl -u etcd-warden --grep "backup copied|copied well"\n```')
        self.assertEqual(
            ["2: etcd-warden never logs 'copied well'"], list(wrong_log_messages(page))
        )

    def test_finds_wrong_examples(self) -> None:
        self.assertIn("README.md:2", promql_error([self.page("```promql\nsum by (up\n```")]))
        for text, expected in (
            ("clusters:\n  - name: x\n    endpoint: [a]", "clusters[0].endpoint: "),
            ("scrape_configs:\n  - job: x", "field job not found"),
            ("basic_auth_users: [x]", "cannot unmarshal"),
            ("colour: red", "no program is known"),
        ):
            with self.subTest(text):
                self.assertIn(
                    expected, "".join(config_errors([self.page(f"```yaml\n{text}\n```")]))
                )

    @unittest.skipUnless(list(ETCD_VERSIONS.glob("*/etcdutl")), "no etcd versions are here")
    def test_the_stored_commands_are_those_of_the_programs(self) -> None:
        for program, commands in STORED.items():
            for command, flags in commands.items():
                sources = [source for source in helps(program) if isinstance(source, Help)]
                words = [*command.split(), *flags.split(), *STORED_GLOBALS[program].split()]
                self.assertIn(
                    "", [complaint_about(words, each) for each in sources], f"{program} {command}"
                )


if __name__ == "__main__":
    unittest.main()
