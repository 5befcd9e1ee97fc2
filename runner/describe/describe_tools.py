"""Converts the dependency tables of Poetry, Pipenv, PDM and Hatch into standard requirements.

Each function in TOOL_READERS yields the groups of its tools, from which describe_full.py selects.
"""
from typing import Any, Dict, Iterator, List, NamedTuple

from describe_poetry import platform_marker, python_marker, to_specifier
from describe_project import Project, normalise, read_once, strings, table
from describe_rows import Row, join_marker, parse_items
from describe_sources import apply_source, read_pipfile, tables

TEST_NAMES = ("test", "tests", "testing")
# Pipenv has a key for each variable of a marker: sys_platform = "== 'win32'".
MARKER_KEYS = ("os_name", "sys_platform", "platform_machine", "platform_python_implementation", "platform_release",
               "platform_system", "platform_version", "python_version", "python_full_version", "implementation_name",
               "implementation_version")


class Group(NamedTuple):
    """A named set of requirements. `source` names its table, for messages."""
    source: str
    rows: List[Row]
    name: str = ""  # "" for the dependencies of the project itself


def convert_entry(project: Project, name: str, entry: Dict[str, Any]) -> List[Row]:
    """Returns the requirements for one entry of Poetry or Pipenv, such as {version = "^1.2", python = "<3.11"}."""
    texts = {key: value for key, value in entry.items() if isinstance(value, str)}
    extras = ",".join(strings(entry.get("extras")))
    versions, is_exact = to_specifier(texts.get("version", "*"))
    if not is_exact:
        project.note('%s "%s" is installed as %s%s: an installer takes only one range' % (
            name, texts["version"], name, versions))
    markers = [texts.get("markers", ""), platform_marker(texts.get("platform", ""))]
    markers += ["%s %s" % (key, texts[key]) for key in MARKER_KEYS if key in texts]
    try:
        markers += [python_marker(texts["python"])] if "python" in texts else []
    except ValueError:
        project.note('%s: python = "%s" is not a valid constraint, so it was ignored' % (name, texts["python"]))
    marker = " and ".join("(%s)" % marker for marker in markers if marker)
    row, = parse_items([join_marker(name + (extras and "[%s]" % extras) + versions, marker)])
    return apply_source(project, row, entry)


def convert_table(project: Project, found: Dict[str, Any], optional: bool = False) -> List[Row]:
    """Returns the requirements for a table of packages. Optional packages are included only with `optional`. A
    package may have a list of entries, for different systems or Pythons."""
    return [row for name, value in found.items() if name.lower() != "python"
            for entry in tables({"version": value} if isinstance(value, str) else value)
            if optional or entry.get("optional") is not True for row in convert_entry(project, name, entry)]


def label_extra(project: Project, name: str) -> str:
    """Names an extra as a source of packages."""
    return ('optional dependencies "%s"' if project.is_primary else "extra %s") % name


@read_once
def poetry_extras(project: Project) -> Dict[str, List[Row]]:
    poetry = table(project.pyproject, "tool", "poetry")
    packages = {normalise(name): value for name, value in table(poetry, "dependencies").items()}
    return {normalise(extra):
            convert_table(project, {name: packages.get(normalise(name)) for name in strings(names)}, True)
            for extra, names in table(poetry, "extras").items()}


def from_poetry(project: Project) -> Iterator[Group]:
    poetry = table(project.pyproject, "tool", "poetry")
    yield Group("[tool.poetry.dependencies]", convert_table(project, table(poetry, "dependencies")))
    for name in TEST_NAMES:
        if name in table(poetry, "extras"):
            yield Group("[tool.poetry.extras] %s" % name, poetry_extras(project)[name], name)
    yield Group("[tool.poetry.dev-dependencies]", convert_table(project, table(poetry, "dev-dependencies")), "dev")
    for name, group in table(poetry, "group").items():
        if table(group).get("optional") is not True or name in TEST_NAMES + ("dev",):
            yield Group("[tool.poetry.group.%s.dependencies]" % name,
                        convert_table(project, table(group, "dependencies")), name)


def from_pipfile(project: Project) -> Iterator[Group]:
    found = read_pipfile(project)
    for key, name in (("packages", ""), ("dev-packages", "dev"), ("test-packages", "test"),
                      *zip(TEST_NAMES, TEST_NAMES)):
        yield Group("Pipfile [%s]" % key, convert_table(project, table(found, key)), name)


def read_hatch_environment(found: Dict[str, Any]) -> List[Row]:
    return parse_items(strings(found.get("dependencies")) + strings(found.get("extra-dependencies")))


def from_pdm_and_hatch(project: Project) -> Iterator[Group]:
    """Yields PDM's development groups, and the dependencies of Hatch's default and test environments."""
    for name, group in table(project.pyproject, "tool", "pdm", "dev-dependencies").items():
        yield Group("[tool.pdm.dev-dependencies] %s" % name,
                    parse_items([line for line in strings(group) if line[0] != "-"]), name)
    for name in ("default", "test", "tests", "hatch-test"):
        found = table(project.pyproject, "tool", "hatch", "envs", name)
        yield Group("[tool.hatch.envs.%s]" % name, read_hatch_environment(found), name)


TOOL_READERS = (from_poetry, from_pipfile, from_pdm_and_hatch)
