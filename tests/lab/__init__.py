"""The lab: machines, clusters, an installed etcd-warden, faults and a witness. See README.md."""

from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
# The quickstart must run without tests/, so the modules that it needs are in its folder.
__path__.append(str(ROOT / "deploy" / "quickstart" / "lab"))
