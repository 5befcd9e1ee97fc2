"""The project's own set-up commands: a part of describe.py. Those of the request and of an instructor replace them in
node/prepare/recipe.c."""
import os
from typing import Any, Dict, Optional

from describe_project import Project
from describe_settings import Settings, nearest_files, read_own_key


def find_setup(project: Project, settings: Settings, has_given_tests: bool) -> Optional[Dict[str, Any]]:
    """The key `setup`, which runs in the folder of its testmesh.ini. `is_given`: an instructor's tests decide."""
    files = nearest_files(project)
    if has_given_tests and project.has_recipes and read_own_key(project, "setup") is not None:
        project.note("testmesh.ini: with an instructor's tests only their key setup applies")
    if has_given_tests or settings.setup is None:
        return None
    return {"commands": [settings.setup] if settings.setup else [],
            "folder": os.path.dirname(files[-1]["path"]), "is_of_tox": False}
