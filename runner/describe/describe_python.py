"""Chooses the Python version for a project, on behalf of describe.py.

A version from the request, from the name of a selected tox environment or from the instructor comes first. Otherwise
the project's version ranges filter the available versions. Among these, a pin such as .python-version decides, or else
the versions that the workflow tests, or else the default. Without a pin, the cutoff date of the packages caps the
version, and the node may still take another candidate for its wheels (runner/env/fit.py). A range or a workflow that
is above all available versions gets the newest.
"""
import os
import re
import symtable
import warnings
from typing import List, NamedTuple, Optional, Sequence, Tuple

from describe_request import Request, requested_python
from describe_caveats import OtherPython
from describe_ci import Ci
from describe_conda import read_conda_environment
from describe_date import Date, cap_pythons, minor_of
from describe_poetry import to_specifier
from describe_project import INCOMPLETE, INPUT_ERRORS, Project, table
from describe_reader import choose_python
from describe_settings import Settings, read_python
from describe_skip import is_searched
from describe_sources import read_pipfile

SOURCE_MAX = 256 << 10  # bytes of a file whose syntax is checked; a larger one is generated data
SOURCES_MAX = 4 << 20   # bytes of all such files


class PythonChoice(NamedTuple):
    version: str             # "" if no node has a suitable version
    requires: Optional[str]  # the specifier that selected it; None if there is none, or if the request chose
    is_wish: bool            # The version is only a preference, so the node's default may replace it.
    is_unnamed: bool         # Neither the request, the instructor nor the project says anything about the version.
    others: Sequence[str] = ()  # allowed versions that may replace it, if more of the packages have wheels for them
    is_declared: bool = False   # A pin or the workflow names it, so a replacement is a caveat.
    is_unmet: bool = False      # `requires` allows only newer versions than the nodes have; this is their newest.


def find_python(project: Project, request: Request, settings: Settings, declared: Optional[str],
                date: Date, ci: Optional[Ci]) -> PythonChoice:
    """Chooses among `date.pythons`. `declared` is the project's requires-python."""
    project_range = settings.python or declared
    is_class = request.class_python is not None
    if not is_class and not request.python:  # Pass over a version whose release here is too old or too new.
        unfit = {release.rpartition(".")[0] for release in request.here if not choose_python(project_range, [release])}
        fit = [version for version in date.pythons if version not in unfit]
        if choose_python(project_range, fit) and choose_python(project_range, sorted(unfit)):
            date = date._replace(pythons=fit)
    required = read_python(request.class_python or "") or None if is_class else project_range
    version = requested_python(request, required) or python_of_tox(request, settings, required)
    if version or request.python:
        found = PythonChoice(version, None, False, False)
    elif is_class or settings.python:
        found = PythonChoice(choose_python(required, date.pythons), required, False, False)
    else:
        found = choose_by_project(project, request, required, date, ci)
    if not found.version and found.requires and date.pythons:
        newest = max(date.pythons, key=minor_of)
        if choose_python(found.requires, ["3.%d" % minor for minor in range(minor_of(newest) + 1, 100)]):
            return found._replace(version=newest, is_wish=False, is_unmet=True)

    releases = [release for release in request.here if release.startswith(found.version + ".")]
    if releases and not choose_python(required, releases):
        note = "the project asks for Python %s; %s is used" % (required, releases[0])
        project.note(note if request.python else OtherPython(note))
        if not request.python:
            project.repair(INCOMPLETE, note + "; to accept that, use --python " + found.version)
    version = choose_python(required, releases) or found.version
    if is_class and version and not choose_python(project_range, [version]):
        project.note("the project asks for Python %s, but the whole class runs on %s" % (project_range, version))
    return found._replace(version=version)


def python_of_tox(request: Request, settings: Settings, required: Optional[str]) -> str:
    """Returns the version in the name of the selected tox environment, such as py312-django, if it is usable; else
    ""."""
    factor = re.search(r"(?:^|-)(?:py3\.?|3\.)(\d+)(?:$|-)", request.tox or settings.tox or "")
    if not factor or request.python or request.given or settings.names_requirements:
        return ""
    return requested_python(request._replace(prefer_python="3." + factor[1]), required)


def choose_by_project(project: Project, request: Request, required: Optional[str], date: Date,
                      ci: Optional[Ci]) -> PythonChoice:
    """Chooses a version that `required` and Poetry's range allow: the nearest to the project's pin, or else by its
    workflow."""
    poetry = table(project.pyproject, "tool", "poetry", "dependencies").get("python")
    ranges = ",".join(filter(None, (required, to_specifier(poetry)[0].strip() if isinstance(poetry, str) else "")))
    allowed = [version for version in date.pythons if choose_python(ranges, [version])]
    if ranges and not allowed:
        return PythonChoice("", ranges, not required, False)
    pin = read_pin(project)
    is_wish = not ranges or request.versions[0] in allowed
    if pin is not None and not choose_python(ranges, ["3.%d" % pin]):
        project.note("the pinned Python 3.%d is ignored, because the project requires %s" % (pin, ranges))
        pin = None
    if pin is None:
        (first, *others), is_named = choose_by_workflow(project, request, date, allowed, ci)
        return PythonChoice(first, ranges or None, is_wish, not ranges and not is_named, others, is_named)
    wanted = pin
    nearest = min(map(minor_of, allowed), key=lambda minor: (abs(minor - wanted), -minor), default=pin)
    if nearest != pin:
        project.note("the project asks for Python 3.%d; the nearest available version is 3.%d" % (pin, nearest))
    exact = "==3.%d.*" % nearest
    return PythonChoice(choose_python(exact, allowed), exact, is_wish, False, is_declared=True)


def choose_by_workflow(project: Project, request: Request, date: Date, allowed: List[str],
                       ci: Optional[Ci]) -> Tuple[List[str], bool]:
    """Returns the candidates among the `allowed` versions, the best first, and whether the workflow names them."""
    minors = ci.declared_pythons if ci else []
    shown = ", ".join("3.%d" % minor for minor in minors)
    named = cap_pythons(request, date, [each for each in allowed if minor_of(each) in minors])
    if named:
        default = minor_of(request.versions[0])
        named.sort(key=lambda each: (abs(minor_of(each) - default), -minor_of(each)))
        if default not in minors:
            project.note("Python 3.%d is preferred, because the project's workflow tests only %s; --python chooses "
                         "another" % (minor_of(named[0]), shown))
        return named, True
    oldest = min(minors or (ci.job.pythons if ci else ()), default=0)
    if allowed and oldest > max(map(minor_of, date.pythons)):
        project.note(OtherPython("the project's workflow tests no Python before 3.%d, which no node has; the newest "
                                 "suitable version is preferred" % oldest))
        return sorted(cap_pythons(request, date, allowed), key=minor_of, reverse=True), False
    if minors and allowed:
        project.note(OtherPython("the project's workflow tests only Python %s, which %s" % (
            shown, "the project does not allow" if set(minors) & set(map(minor_of, date.pythons)) else "no node has")))
    allowed, oldest = cap_pythons(request, date, allowed), min(ci.job.pythons if ci else (), default=0)
    newer = [each for each in allowed if minor_of(each) >= oldest > minor_of(date.pythons[0])]
    first = min(newer, key=minor_of, default="".join(allowed[:1]))
    if [first] != allowed[:1] and allowed:
        project.note("Python 3.%d is preferred, because the project's workflow tests none before 3.%d; --python "
                     "chooses another" % (minor_of(first), oldest))
    return [first] + [each for each in allowed if each != first], False


def read_pin(project: Project) -> Optional[int]:
    """Returns the minor version that a file of Pipenv, pyenv, uv, Heroku or Conda pins; else None."""
    requires = table(read_pipfile(project), "requires")
    texts = [str(requires.get("python_version") or requires.get("python_full_version") or "")] + [
        project.read(name) or "" for name in map(project.nearest, (".python-version", "runtime.txt")) if name]
    texts += re.findall(r"(?m)^python[ =]+(3.*)", "\n".join(read_conda_environment(project)[1]))
    found = next(filter(None, (re.search(r"(?m)^[^\S\n]*(?:c?python-)?3\.(\d{1,3})", text) for text in texts)), None)
    return int(found[1]) if found else None


def may_need_newer(project: Project, request: Request, python: PythonChoice) -> bool:
    """Whether the project names no Python, and has a syntax error that a newer installed version might accept. The node
    then imports the test modules to find out, which is too slow to do for every project."""
    return python.is_unnamed and \
        any(minor_of(release) > minor_of(python.version) for release in request.here) and has_syntax_error(project)


def has_syntax_error(project: Project) -> bool:
    """Whether a source file is invalid for the running interpreter, which is the node's default."""
    budget = SOURCES_MAX
    for folder, folders, files in os.walk(project.root):
        folders[:] = sorted(filter(is_searched, folders))
        for path in (os.path.join(folder, name) for name in sorted(files) if name.endswith(".py")):
            if os.path.islink(path) or not os.path.isfile(path) or os.path.getsize(path) > min(SOURCE_MAX, budget):
                continue
            budget -= os.path.getsize(path)
            try:
                with open(path, encoding="utf-8-sig") as file, warnings.catch_warnings():
                    warnings.simplefilter("ignore")
                    symtable.symtable(file.read(), path, "exec")  # It parses without building objects for the tree.
            except SyntaxError:
                return True
            except INPUT_ERRORS:
                pass
    return False
