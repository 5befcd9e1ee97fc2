"""Reads the key `setup` of a project's testmesh.ini, for describe.py: commands that run before the tests.

If the request or an instructor has setup commands, the node uses those instead (node/prepare/recipe.c).
"""
import os
from typing import Any, Dict, Optional

from describe_project import Project
from describe_settings import Settings, nearest_files, read_own_key


def find_setup(project: Project, settings: Settings, has_given_tests: bool) -> Optional[Dict[str, Any]]:
    """Returns the commands and their working folder, which is that of the testmesh.ini. Returns None without the key,
    or if the project runs an instructor's tests."""
    files = nearest_files(project)
    if has_given_tests and "RECIPES" in project.rules and read_own_key(project, "setup") is not None:
        project.note("testmesh.ini: with an instructor's tests only their key setup applies")
    if has_given_tests or settings.setup is None:
        return None
    return {"commands": [settings.setup] if settings.setup else [],
            "folder": os.path.dirname(files[-1]["path"]), "is_of_tox": False}
