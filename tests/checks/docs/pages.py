"""The pages of the repository: their code blocks, headings and links."""

import re
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]


@dataclass(frozen=True)
class Code:
    line: int  # of its first line
    language: str
    text: str


@dataclass(frozen=True)
class Page:
    path: Path
    text: str

    @classmethod
    def read(cls, path: Path) -> "Page":
        return cls(path, path.read_text())

    @property
    def name(self) -> str:
        return str(self.path.relative_to(ROOT))

    def blocks(self, *languages: str) -> Iterator[Code]:
        """The fenced code in these languages, or all fenced code."""
        language, begin, lines = None, 0, list[str]()
        for number, line in enumerate(self.text.splitlines(), 1):
            fence = line.strip()
            if not fence.startswith("```"):
                lines.append(line)
            elif language is None:
                language, begin, lines = fence[3:], number + 1, []
            else:
                if not languages or language in languages:
                    yield Code(begin, language, "\n".join(lines))
                language = None

    @property
    def prose(self) -> str:
        """The page without its code blocks."""
        return re.sub(r"^ *```.*?^ *```", "", self.text, flags=re.DOTALL | re.MULTILINE)

    def links(self) -> list[str]:
        without_code = re.sub(r"`[^`\n]*`", "", self.prose)
        return re.findall(r"\[[^\]]*\]\(([^)\s]+)\)", without_code)

    def anchors(self) -> set[str]:
        """The fragments of the headings, as GitHub makes them."""
        seen: dict[str, int] = {}
        anchors = set()
        for heading in re.findall(r"^#+ (.+)$", self.prose, re.MULTILINE):
            text = re.sub(r"\[([^\]]*)\]\([^)]*\)", r"\1", heading)
            anchor = re.sub(r"[^\w -]", "", text.lower()).replace(" ", "-")
            count = seen.get(anchor, 0)
            anchors.add(f"{anchor}-{count}" if count else anchor)
            seen[anchor] = count + 1
        return anchors


def every_page() -> list[Page]:
    """All pages that belong to the repository."""
    listed = subprocess.run(
        ["git", "ls-files", "--cached", "--others", "--exclude-standard", "*.md"],
        cwd=ROOT, capture_output=True, text=True, check=True,
    )  # fmt: skip
    return [Page.read(ROOT / name) for name in listed.stdout.splitlines() if (ROOT / name).exists()]


def wrong_links(page: Page) -> Iterator[str]:
    for target in page.links():
        if "://" in target:
            continue
        name, _, fragment = target.partition("#")
        path = (page.path.parent / name).resolve() if name else page.path
        path = path / "README.md" if path.is_dir() and fragment else path
        if not path.exists():
            yield f"{target}: no such file"
        elif fragment and fragment not in Page.read(path).anchors():
            yield f"{target}: no such heading"
