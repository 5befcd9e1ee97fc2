"""The part of describe.py that supports recipes. A recipe is a testmesh.ini that records how a project was set up.

The node writes it from the project's own settings (quote_settings), and adds the installed versions as the key
`constraints`. When the recipe is used again, add_constraints() applies those versions.
"""
from typing import Any, Dict, List

from describe_project import Project
from describe_requirements import ListBuilder, PackageList
from describe_rows import parse_lines
from describe_settings import NAME, Settings, nearest_files, read_requirements, read_section


def quote_settings(project: Project, settings: Settings, has_given_tests: bool) -> Dict[str, Any]:
    """Returns the path and the literal values of the testmesh.ini that applies. With an instructor's tests
    (`has_given_tests`), "env" is left out. "stated" is for setting_offer_file() in C: the values, and the length of
    each other section."""
    file = (nearest_files(project) or [{"path": NAME, "is_given": False, "rows": []}])[-1]
    counts = {name: len(read_section(file["rows"], name)) for name in ("points", "hidden")}
    counts["env"] = len(settings.env)
    sections = {"[%s]" % name: "%d line%s" % (count, "s" * (count > 1)) for name, count in counts.items() if count}
    return {"path": file["path"], "is_given": file["is_given"], "testmesh": settings.texts,
            "env": {} if has_given_tests else settings.env, "stated": {**settings.texts, **sections}}


def add_constraints(project: Project, settings: Settings, lists: List[PackageList]) -> None:
    """Appends the files and lines of the key `constraints` to the constraints of each requirement list."""
    files, items = read_requirements(project, settings.texts.get("constraints", ""))
    lines = ListBuilder(project)
    for name in files:
        lines.put_file(name, into_constraints=True)
    if items:
        lines.put(list(parse_lines(items)), NAME + " constraints", NAME, has_numbers=True, into_constraints=True)
    for each in lists:
        each.constraints += tuple(lines.constraints)
        each.flaw = each.flaw or next(iter(lines.flaws), None)
