"""Plays one incident as the first process of new namespaces, and writes the file `result`."""

import os
import sys
import traceback
from pathlib import Path

from lab import sandbox
from lab.report import NotCheckedError
from long.incidents import healthy, judge
from long.incidents.table import BY_NAME


def main(name: str, version: str, binary: str, logs: str) -> None:
    sandbox.prepare(Path(binary), version, Path(logs))
    try:
        if name.startswith("healthy:"):
            result = f"passed: {healthy.play(float(name.partition(':')[2]), version)}"
        else:
            result = f"passed: {judge.play(BY_NAME[name], version)}"
    except NotCheckedError as reason:
        result = f"not played: {reason}"
    except Exception as error:
        traceback.print_exc()
        result = f"FAILED: {error}"
    (sandbox.LOGS / "result").write_text(result)
    sys.stdout.flush()
    os._exit(0)  # the kernel ends the threads and the servers


if __name__ == "__main__":
    main(*sys.argv[1:])
