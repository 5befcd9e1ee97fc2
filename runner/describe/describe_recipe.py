"""The two ends of a stored recipe (node/prepare/recipe_text.h): a part of describe.py. The recipe repeats the project's
own settings, and adds the installed versions as the key `constraints`."""
from typing import Any, Dict, List

from describe_project import Project
from describe_requirements import ListBuilder
from describe_settings import NAME, Settings, nearest_files, read_requirements


def quote_settings(project: Project, settings: Settings, has_given_tests: bool) -> Dict[str, Any]:
    """The settings that apply, as they are written. `is_given`: an instructor's tests decide."""
    files = nearest_files(project)
    return {"path": files[-1]["path"] if files else NAME, "testmesh": settings.texts,
            "env": {} if has_given_tests else settings.env}


def add_constraints(project: Project, settings: Settings, lists: List[Dict[str, Any]]) -> None:
    files, items = read_requirements(project, settings.texts.get("constraints", ""))
    lines = ListBuilder(project)
    for name in files:
        lines.put_file(name, into_constraints=True)
    lines.flush(items, NAME + " constraints", 1, into_constraints=True)
    for each in lists:
        each["constraints"] += "".join(line + "\n" for line in lines.constraints)
