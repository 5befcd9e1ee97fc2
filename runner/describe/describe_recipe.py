"""The two ends of a stored recipe (node/prepare/recipe_text.h): a part of describe.py. The recipe repeats the project's
own settings, and adds the installed versions as the key `constraints`."""
from typing import Any, Dict, List

from describe_project import Project
from describe_requirements import Lines
from describe_settings import NAME, Settings, nearest_files, read_requirements


def quote_settings(project: Project, own: Settings, is_given: bool) -> Dict[str, Any]:
    """The settings that apply, as they are written. `is_given`: an instructor's tests decide."""
    files = nearest_files(project)
    return {"path": files[-1]["path"] if files else NAME, "testmesh": own.texts, "env": {} if is_given else own.env}


def add_constraints(project: Project, own: Settings, lists: List[Dict[str, Any]]) -> None:
    files, items = read_requirements(project, own.texts.get("constraints", ""))
    lines = Lines(project)
    for name in files:
        lines.put_file(name, into_constraints=True)
    lines.flush(items, NAME + " constraints", 1, into_constraints=True)
    for each in lists:
        each["constraints"] += "".join(line + "\n" for line in lines.constraints)
