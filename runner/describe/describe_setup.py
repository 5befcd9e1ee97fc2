"""Reads the keys `setup` and `migrate` of a project's testmesh.ini: commands that run before the tests.

If the request or an instructor has setup commands, the node uses those instead (node/prepare/recipe.c).
"""
import os
import re
from typing import Any, Dict, List, Optional

from describe_project import Project
from describe_settings import Settings, nearest_files


def find_setup(project: Project, settings: Settings, has_given_tests: bool) -> Optional[Dict[str, Any]]:
    """Returns the commands and their working folder, which is that of the testmesh.ini. Returns None without the key,
    or if the project runs an instructor's tests."""
    files = nearest_files(project)
    if has_given_tests or settings.setup is None:
        return None
    return {"commands": [settings.setup] if settings.setup else [],
            "folder": os.path.dirname(files[-1]["path"]), "is_of_tox": False}


def read_patterns(text: str) -> List[str]:
    """Commas and whitespace separate the patterns, except within quotes."""
    return ["".join(forms).replace("\\", "/") for forms in re.findall(r""""([^"]+)"|'([^']+)'|([^\s,]+)""", text)]


def find_migration(project: Project, settings: Settings, has_given_tests: bool) -> Optional[Dict[str, Any]]:
    """Returns the task for runner/harness/migration.py, or None."""
    command = settings.texts.get("migrate")
    patterns = {key: read_patterns(settings.texts.get("migrate_" + key, "")) for key in ("inputs", "outputs")}
    if has_given_tests:
        return None
    if command:
        return {"commands": [command], "folder": os.path.dirname(nearest_files(project)[-1]["path"]), **patterns}
    if any(patterns.values()):
        project.note("testmesh.ini: migrate_inputs and migrate_outputs have no effect without migrate")
    return None
