"""Reads `tests_require` of setuptools. pip ignores it, so where another list names pytest, it may be long out of
date."""
import re
from typing import Dict, List

from describe_project import Project
from describe_sources import name_of, valid_names
from describe_tests import find_pytest_settings, list_sources


def add_tests_require(project: Project, lines: List[str], extras: Dict[str, List[str]], others: List[str]) -> None:
    """Adds the lines to `extras`. If one of the requirement lines `others` names pytest, they count as packages for
    developers, and a plugin needs a sign of its use: an abandoned one keeps pytest from starting."""
    if not lines:
        return
    if not project.demotes_tests_require or "pytest" not in map(name_of, others + sum(extras.values(), [])):
        extras.setdefault("test", lines)
        return
    texts = [project.read(path) or "" for path in list_sources(project) if "test" in path]
    words = "\n".join([str(find_pytest_settings(project)[2]), *texts]).lower()
    plugins = {line: re.fullmatch(r"pytest-(\w+).*", name_of(line)) for line in lines}
    unused = [line for line, plugin in plugins.items() if plugin and plugin[1] not in words]
    project.unneeded.update(valid_names(unused))
    extras["dev"] = extras.get("dev", []) + [line for line in lines if line not in unused]
