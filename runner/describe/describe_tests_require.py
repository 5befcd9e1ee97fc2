"""Reads `tests_require` of setuptools. pip ignores it, so where another list names pytest, it may be long out of
date."""
import re
from typing import Dict, Iterable, List

from describe_project import Project
from describe_rows import Row, package_names, valid_names
from describe_tests import find_pytest_settings, list_sources


def add_tests_require(project: Project, rows: List[Row], extras: Dict[str, List[Row]],
                      others: Iterable[Row]) -> Dict[str, List[Row]]:
    """Returns `extras` with the rows. If one of the requirements `others` names pytest, they count as packages for
    developers, and a plugin needs a sign of its use: an abandoned one keeps pytest from starting."""
    if not rows:
        return extras
    if not project.demotes_tests_require or "pytest" not in package_names(sum(extras.values(), [*others])):
        return {**extras, "test": extras.get("test", rows)}
    texts = [project.read(path) or "" for path in list_sources(project) if "test" in path]
    words = "\n".join([str(find_pytest_settings(project)[2]), *texts]).lower()
    plugins = {row: re.fullmatch(r"pytest-(\w+).*", row.name) for row in rows}
    unused = [row for row, plugin in plugins.items() if plugin and plugin[1] not in words]
    project.unneeded.update(valid_names(unused))
    return {**extras, "dev": extras.get("dev", []) + [row for row in rows if row not in unused]}
