"""Disables the final checks of local plugins after a run on the mesh, and tells the user. run.py calls it.

A final check is the pytest_sessionfinish() of an installed plugin that also has fixtures. Such a plugin has not seen
the tests that ran elsewhere, so it would judge wrongly: syrupy would take their snapshots for unused.
"""

from __future__ import annotations

from typing import Iterable

import pytest

from testmesh.plugin.mirror import roles
from testmesh.plugin.remote import Remote
from testmesh.plugin.verdict import Fault


def find_used_fixtures(config: pytest.Config, top: str, items: Iterable[pytest.Item]) -> set[str]:
    """Returns the fixtures that the items declare and that belong to a plugin with a final check."""
    offered = {name for check in roles.find_final_checks(config, top) for name in check.fixtures}
    return offered and offered.intersection(name for item in items for name in getattr(item, "fixturenames", ()))


def skip(remote: Remote, items: list[pytest.Item] | None) -> set[str]:
    """Disables the final checks of the plugins that the tests used, and returns the names of those plugins. If `items`
    is None, the tests may have used any fixture."""
    config, top = remote.config, str(remote.layout.top)
    used = find_used_fixtures(config, top, items or ())
    checks = [check for check in roles.find_final_checks(config, top)
              if items is None or check.fixtures & used or check.name in remote.journals.checks]
    for check in checks:
        roles.skip_final_check(config, check)
    return {check.name for check in checks}


def report_skipped(remote: Remote, skipped: set[str], has_local_tests: bool, has_workers: bool) -> None:
    """Adds a note or an error to the summary for the final checks that ran in no process. `skipped` names plugins in
    addition to those that the mesh's processes have reported."""
    checks, update = remote.journals.checks, remote.command.find_update_option()
    for name in sorted(name for name in {*skipped, *checks} if checks.get(name) is None):
        text = f"the final checks of {name} were skipped"
        if update and name in checks:
            remote.summary.faults.append(Fault(f"{text}, so {update} may have had no effect: no process ran all tests"))
        elif remote.config.option.mesh_dist != "no" and not has_local_tests:
            remote.summary.notes.append(text + "; --mesh-dist=no runs them on the mesh")
        elif name in checks or has_workers:
            remote.summary.notes.append(text + ", because no process ran all tests")
