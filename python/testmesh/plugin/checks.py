"""Keeps local plugins from judging tests that ran on the mesh (mirror/roles.py), and names the skipped checks."""

from __future__ import annotations

from typing import Iterable

import pytest

from testmesh.plugin.mirror import roles
from testmesh.plugin.remote import Remote
from testmesh.plugin.verdict import Fault


def find_used_fixtures(config: pytest.Config, top: str, items: Iterable[pytest.Item]) -> set[str]:
    """The fixtures of final checks that the items declare."""
    offered = {name for check in roles.find_final_checks(config, top) for name in check.fixtures}
    return offered and offered.intersection(name for item in items for name in getattr(item, "fixturenames", ()))


def skip(remote: Remote, items: list[pytest.Item] | None) -> set[str]:
    """Returns the names of the plugins. With None for `items`, the tests may have used any fixture."""
    config, top = remote.config, str(remote.layout.top)
    used = find_used_fixtures(config, top, items or ())
    checks = [check for check in roles.find_final_checks(config, top)
              if items is None or check.fixtures & used or check.name in remote.journals.checks]
    for check in checks:
        roles.skip_final_check(config, check)
    return {check.name for check in checks}


def report_skipped(remote: Remote, skipped: set[str], has_local_tests: bool) -> None:
    """Names the checks that ran in no process. `skipped` are further names beside those in the journals."""
    checks, update = remote.journals.checks, remote.command.find_update_option()
    for name in sorted(name for name in {*skipped, *checks} if checks.get(name) is None):
        text = f"the final checks of {name} were skipped"
        if update and name in checks:
            remote.summary.faults.append(Fault(f"{text}, so {update} may have had no effect: no process ran all tests"))
        elif remote.config.option.mesh_dist != "no" and not has_local_tests:
            remote.summary.notes.append(text + "; --mesh-dist=no runs them on the mesh")
        elif name in checks:
            remote.summary.notes.append(text + ", because no process ran all tests")
