"""Fetches the output that pytest did not capture, as with -s, so that it can be printed with the final report.

The mesh keeps that output in a log for each module, mixed with pytest's own lines, which are removed here.
"""

from __future__ import annotations

import http.client
import re
import urllib.parse
from typing import Any

import pytest

from testmesh.plugin.client import READ_TIMEOUT_S, Node, NoNode, Refused

REQUESTS_AT_ONCE = 8
# The header and the totals of a pytest on the mesh, and lines that only show its progress.
PYTEST_LINES = re.compile(
    r"^(=+ (test session starts|.* in [0-9.]+s.*) =+|platform \w+ -- Python .*|collected \d+ item.*"
    r"|(rootdir|configfile|testpaths|plugins|cachedir): .*|\S+\.py [.sxXFE]+|\.+)(\n|\Z)", re.M)


def is_requested(config: pytest.Config) -> bool:
    return config.getoption("capture", None) in ("no", "tee-sys") or bool(config.getoption("log_cli_level", None))


def fetch(node: Node, evaluation: str, document: dict[str, Any]) -> dict[str, str]:
    """Returns the text of each module that printed some, by its path on the mesh."""

    def fetch_log(log_path: str) -> str:
        try:
            with node.open("GET", f"/evaluation/{evaluation}/logs/{urllib.parse.quote(log_path)}", None, READ_TIMEOUT_S,
                           {}) as response:
                return PYTEST_LINES.sub("", response.read().decode(errors="replace")).strip("\n")
        except (OSError, http.client.HTTPException, NoNode, Refused) as error:
            return f"mesh: the output is not available: {error}"

    log_paths = {path: f"{project}/{path}" for project, modules in document.get("module_results", {}).items()
                 for path, module in modules.items()
                 if module.get("outcome") != "cancelled" and not module.get("silent")}
    from concurrent.futures import ThreadPoolExecutor  # an earlier import would hide a test's forgotten one

    with ThreadPoolExecutor(REQUESTS_AT_ONCE) as pool:
        return {path: text for path, text in zip(log_paths, pool.map(fetch_log, log_paths.values())) if text}
