"""The lab: machines, clusters, an installed etcd-warden, faults and a witness. See README.md."""

import os
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
SERVERS = ROOT / "build" / "servers"  # unpacked by deploy/dependencies
# ctest does this too, but a test file can also be run directly.
if str(SERVERS / "bin") not in os.get_exec_path():
    os.environ["PATH"] = os.pathsep.join([str(SERVERS / "bin"), *os.get_exec_path()])
# The quickstart must run without tests/, so the modules that it needs are in its folder.
__path__.append(str(ROOT / "deploy" / "quickstart" / "lab"))
