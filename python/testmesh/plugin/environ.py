"""Sets the variables of --mesh-env and of the section [env] of testmesh.ini in the local process.

The tests have these variables on the mesh, so the local collection and a replay need them too.
"""

from __future__ import annotations

import os
import re
import sys
import time
from typing import Mapping

import pytest

from testmesh.plugin.declared import find_settings_folder, read_settings
from testmesh.plugin.layout import PROJECT, find_top

# These variables are not set here: their values describe the sandbox, and could break git or change what it ignores.
ONLY_ON_MESH = re.compile(r"PATH|HOME|TMPDIR|XDG_CONFIG_HOME|LD_.*|GIT_(?!AUTHOR_|COMMITTER_).*")


def update_environ(values: Mapping[str, str | None]) -> None:
    for name, value in values.items():
        if value is None:
            os.environ.pop(name, None)
        else:
            os.environ[name] = value
    if "TZ" in values and hasattr(time, "tzset"):
        time.tzset()


def apply(config: pytest.Config) -> None:
    """Called before pytest loads a conftest.py. The variables stay until pytest ends."""
    top = find_top(config.rootpath, config.invocation_params.dir)
    stated = read_settings(find_settings_folder(config), "env")
    values = {name: value.replace(PROJECT, str(top)) for name, value in stated.items()}
    for assignment in config.known_args_namespace.mesh_env:
        name, has_value, value = assignment.partition("=")
        values[name] = value
        if not name or not has_value:
            del values[name]
    values = {name: value for name, value in values.items() if not ONLY_ON_MESH.fullmatch(name)}
    before = {name: os.environ.get(name) for name in values}
    config.add_cleanup(lambda: update_environ(before))
    update_environ(values)
    sys.path[:0] = [os.path.normpath(top / path) for path in values.get("PYTHONPATH", "").split(":") if path]
