"""Finds out what a linked folder takes from the repository above it: modules, and perhaps a list of packages."""
import os
import re
from typing import Dict, List, NamedTuple, Optional, Set

from describe_caveats import ModuleAbove
from describe_developers import EXTRA_MODULES, list_imports, modules_of, standard_modules
from describe_project import Project, abbreviate_list, normalise, read_once, table
from describe_requirements import own_dependencies
from describe_tests import find_pytest_settings, list_sources

# Plugins are used without an import: by their options, their fixtures, or a kind of test.
PLUGIN_IN_SETTINGS = re.compile(r"--(cov|ds|timeout|benchmark)|(?<![\w-])-n|asyncio|DJANGO|required_plugins")
PLUGIN_IN_TESTS = re.compile(r"async def test|def test\w*\([^)]{0,500}\b(mocker|benchmark|freezer|\w+_mock|snapshot)\b")


class Imported(NamedTuple):
    texts: Dict[str, str]  # the files above the folder that its tests may load, by path
    direct: List[str]      # the paths of the modules and packages that the folder imports itself
    has_unknown: bool      # An import needs more than the repository, Python and pytest.


def read_sources(project: Project, prefix: str = "") -> Dict[str, str]:
    return {prefix + path: project.read(path) or "" for path in list_sources(project) if path.endswith(".py")}


def read_conftests(project: Project) -> Dict[str, str]:
    return {up + "conftest.py": project.read(up + "conftest.py") or "" for up in project.above}


def find_module_above(project: Project, name: str) -> Optional[str]:
    paths = (up + name + end for up in project.above for end in (".py", ""))
    return next((path for path in paths if os.path.exists(project.resolve(path) or "")), None)


@read_once
def read_imported(project: Project) -> Imported:
    own, above = read_sources(project), read_conftests(project)
    known = standard_modules() | {"pytest", *EXTRA_MODULES["pytest"].split()}
    known.update(part for path in list_sources(project) for part in os.path.splitext(path)[0].split("/"))
    texts, direct, has_unknown = [*own.values(), *above.values()], [], False
    for at, text in enumerate(texts):  # The loop appends the modules that it finds above.
        for name in sorted(list_imports(text) - known):
            known.add(name)
            path = find_module_above(project, name)
            if path is None:
                has_unknown = True
                continue
            found = {path: project.read(path) or ""} if path.endswith(".py") else \
                read_sources(project.enter(path), path + "/")
            direct += [path] if found and at < len(own) else []
            above.update(found)
            texts += found.values()
    return Imported(above, direct, has_unknown)


def lacks_package(project: Project) -> bool:
    """Whether the folder, or code above it that it imports, needs more than Python and pytest."""
    texts = [*read_sources(project).values(), *read_conftests(project).values()]
    return bool(PLUGIN_IN_SETTINGS.search(str(find_pytest_settings(project)[2])) or
                any(map(PLUGIN_IN_TESTS.search, texts)) or read_imported(project).has_unknown)


def note_modules_above(project: Project, packages: Set[str]) -> None:
    """`packages` are those that the project lists, including the members of its workspace."""
    if os.path.basename(project.root).lower() in ("test", "tests"):  # Such a folder has no code of its own.
        return
    owners = [Project(os.path.join(project.root, up)) for up in project.above]
    names = {own_dependencies(each).name or str(table(each.pyproject, "tool", "poetry").get("name")) for each in owners}
    expected = {"conftest"}.union(*(modules_of(normalise(name)) for name in packages | names))
    found = [path for path in read_imported(project).direct if project.resolve(path) != project.root and
             os.path.splitext(os.path.basename(path))[0].lower() not in expected]
    if found:
        project.note(ModuleAbove("the code imports %s from outside of the linked folder" % abbreviate_list(found)))
