"""The runbooks as what they have people type."""

import re
import textwrap
from pathlib import Path

RUNBOOKS = Path(__file__).resolve().parents[3] / "alerts" / "runbooks"
PAGES = sorted(file.stem for file in RUNBOOKS.glob("*.md"))

Block = list[str]  # a command each

# Programs that need systemd or rights over the machine, that watch its hardware for seconds, or that
# find the processes of others. tests/deploy/runbooks_test.py types their lines on a machine of its own.
OF_A_MACHINE = (
    "dmesg findmnt iostat journalctl mtr nc pgrep pidstat ping prlimit systemctl timedatectl vmstat"
).split()
# These need a control plane.
OF_KUBERNETES = "crictl kubeadm kubectl".split()


def blocks(page: str, heading: str = "") -> list[Block]:
    """The commands of each block on a page, or below one of its headings."""
    return blocks_in(RUNBOOKS / f"{page}.md", heading)


def blocks_in(page: Path, heading: str = "") -> list[Block]:
    text = page.read_text()
    if heading:
        text = text.partition(f"\n## {heading}\n")[2].partition("\n## ")[0]
    found = re.findall(r"^ *```sh\n(.*?)^ *```", text, flags=re.DOTALL | re.MULTILINE)
    return [re.sub(r" *\\\n *", " ", textwrap.dedent(block)).splitlines() for block in found]


def calls(programs: list[str]) -> re.Pattern[str]:
    """Matches a line that starts one of them, somewhere in it."""
    return re.compile(rf"(^|[|(] *)({'|'.join(programs)})\b")
