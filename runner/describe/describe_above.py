"""Finds out whether a linked folder without a list of packages needs one from the repository above it."""
import os
import re
from typing import Iterator, Optional

from describe_developers import EXTRA_MODULES, list_imports, standard_modules
from describe_project import Project
from describe_tests import find_pytest_settings, list_sources

# Plugins are used without an import: by their options, their fixtures, or a kind of test.
PLUGIN_IN_SETTINGS = re.compile(r"--(cov|ds|timeout|benchmark)|(?<![\w-])-n|asyncio|DJANGO|required_plugins")
PLUGIN_IN_TESTS = re.compile(r"async def test|def test\w*\([^)]{0,500}\b(mocker|benchmark|freezer|\w+_mock|snapshot)\b")


def read_sources(project: Project) -> Iterator[str]:
    return (project.read(path) or "" for path in list_sources(project) if path.endswith(".py"))


def find_module_above(project: Project, name: str) -> Optional[str]:
    paths = (up + name + end for up in project.above for end in (".py", ""))
    return next((path for path in paths if os.path.exists(project.resolve(path) or "")), None)


def lacks_package(project: Project) -> bool:
    """Whether the folder, or code above it that it imports, needs more than Python and pytest."""
    texts = [*read_sources(project), *(project.read(up + "conftest.py") or "" for up in project.above)]
    if PLUGIN_IN_SETTINGS.search(str(find_pytest_settings(project)[2])) or any(map(PLUGIN_IN_TESTS.search, texts)):
        return True
    known = standard_modules() | {"pytest", *EXTRA_MODULES["pytest"].split()}
    known.update(part for path in list_sources(project) for part in os.path.splitext(path)[0].split("/"))
    for text in texts:  # The loop appends the modules that it finds above.
        for name in list_imports(text) - known:
            known.add(name)
            path = find_module_above(project, name)
            if path is None:
                return True
            texts += [project.read(path) or ""] if path.endswith(".py") else read_sources(project.enter(path))
    return False
