"""The project's own set-up commands: a part of describe.py. Those of the request and of an instructor replace them in
node/prepare/recipe.c."""
import os
from typing import Any, Dict, Optional

from describe_project import Project
from describe_settings import Settings, nearest_files, read_own_key


def find_setup(project: Project, own: Settings, is_given: bool) -> Optional[Dict[str, Any]]:
    """The key `setup`, which runs in the folder of its testmesh.ini. `is_given`: an instructor's tests decide."""
    files = nearest_files(project)
    if is_given and project.has_recipes and read_own_key(project, "setup") is not None:
        project.note("testmesh.ini: with an instructor's tests only their key setup applies")
    if is_given or own.setup is None:
        return None
    return {"commands": [own.setup] if own.setup else [],
            "folder": os.path.dirname(files[-1]["path"]), "is_of_tox": False}
