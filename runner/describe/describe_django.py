"""Uses the manage.py of a Django project that is installed as its author would do it: imports from its folder."""
import os
import re
from typing import Any, Dict, List

from describe_project import Project, strings
from describe_run import is_module
from describe_tests import find_pytest_settings, list_sources


def find_django_path(project: Project, run: Dict[str, Any], addopts: str) -> List[str]:
    """Returns the folder of a manage.py, if Django's settings can be imported only from there. pytest-django looks for
    it above pytest's arguments, but some of our runs have none."""
    if not project.is_as_author:
        return []
    keys = find_pytest_settings(project)[2]
    module = "".join(re.findall(r"--ds[= ]([\w.]+)", addopts)[-1:]) or run["env"].get("DJANGO_SETTINGS_MODULE") or \
        next((str(value) for key, value in keys.items() if key.upper() == "DJANGO_SETTINGS_MODULE"), "")
    known = ["", "src", *run["paths"], *" ".join(strings(keys.get("pythonpath"))).split()]
    if not module or str(keys.get("django_find_project")).lower() in ("false", "no", "off", "0") or \
            any(is_module(project, module, folder) for folder in known):
        return []
    folders = [folder for folder, name in map(os.path.split, list_sources(project)) if name == "manage.py"]
    return [folder for folder in folders if is_module(project, module, folder)][:1]
