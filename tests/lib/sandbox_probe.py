"""Whether this machine allows sandboxes. The program under test is not asked: its bugs must fail tests, not skip
them."""
from __future__ import annotations

import os
import subprocess

VARIABLE = "TESTMESH_TEST_NO_SANDBOX"  # passes the result on to child processes
# Namespaces within namespaces, as for a session.
PROBE = ["bwrap", "--unshare-all", "--unshare-user", "--uid", "0", "--cap-add", "CAP_SYS_ADMIN", "--ro-bind", "/", "/",
         "--proc", "/proc", "unshare", "--pid", "--net", "--fork", "true"]


def probe() -> str:
    try:
        done = subprocess.run(PROBE, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    except OSError as error:
        return str(error)
    return "" if done.returncode == 0 else done.stderr.strip().split(", ")[0] or f"bwrap ended with {done.returncode}"


def why_not() -> str:
    """The reason to skip a test that needs a sandbox, or "". Probes once."""
    if VARIABLE not in os.environ:
        cause = probe()
        os.environ[VARIABLE] = cause and f"this machine has no sandbox ({cause})"
    return os.environ[VARIABLE]
