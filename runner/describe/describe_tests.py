"""Finds a project's test files without running pytest, for describe.py.

It reads pytest's configuration and imitates its search. The matching files are only candidates, because plugins and
conftest.py can change the collection. It also finds files with tests that pytest would miss, so that the user can be
told about them.
"""
import ast
import fnmatch
import functools
import glob
import os
import re
import shlex
from typing import Any, Dict, Iterator, List, Optional, Sequence, Set, Tuple

from describe_places import PYTEST_SETTINGS
from describe_project import INPUT_ERRORS, Project, strings, table
from describe_skip import NOT_COLLECTED, is_searched

WALK_ENTRIES = 200000
WALK_DEPTH = 64
CANDIDATES_MAX = 20000
PYTHON_FILES = ["test_*.py", "*_test.py"]
CONFIG_FILES = (*PYTEST_SETTINGS, "conftest.py")
ASSERTS = r"\bassert|\braises\("
ASSERTS_OR_IS_PLAIN = ASSERTS + r"|def test\w*\((self)?\)"
TEST_FUNCTION = re.compile(r"def[ \t]+test")


# ---------------------------------------------------------------- pytest's configuration

def split_setting(value: object) -> List[str]:
    """Splits a pytest setting of the type "args", which is shell words in an INI file and a list in TOML."""
    if isinstance(value, str):
        try:
            return shlex.split(value, comments=False)
        except ValueError:
            return value.split()
    return strings(value)


def find_pytest_settings(project: Project) -> Tuple[Optional[str], Optional[str], Dict[str, Any]]:
    """Returns (file, section, settings) of the configuration that pytest would use, or (None, None, {})."""
    for name in ("pytest.toml", ".pytest.toml"):
        settings = table(project.toml(name), "pytest") if project.exists(name) else None
        if settings is not None:
            return name, "pytest", settings
    for name in ("pytest.ini", ".pytest.ini"):
        if project.exists(name):
            return name, "pytest", (project.ini(name) or {}).get("pytest", {})
    tool = table(project.pyproject, "tool", "pytest")
    if "ini_options" in tool:
        return "pyproject.toml", "tool.pytest.ini_options", table(tool, "ini_options")
    if tool:
        return "pyproject.toml", "tool.pytest", tool
    settings = (project.ini("tox.ini") or {}).get("pytest")
    if settings is not None:
        return "tox.ini", "pytest", settings
    settings = (project.setup_cfg or {}).get("tool:pytest")
    if settings is not None:
        return "setup.cfg", "tool:pytest", settings
    for up in project.above:
        file, section, above = find_pytest_settings(project.enter(up))
        if file:  # pytest uses `testpaths` only if it starts beside the file.
            return up + file, section, {key: value for key, value in above.items() if key != "testpaths"}
    return None, None, {}


def pytest_settings(project: Project) -> Dict[str, Any]:
    """Returns the settings that control collection, with pytest's defaults filled in."""
    name, section, settings = find_pytest_settings(project)
    addopts = settings.get("addopts")
    if not isinstance(addopts, str):
        addopts = " ".join(shlex.quote(word) for word in strings(addopts))
    return {
        "config_file": name,
        "section": section,
        "testpaths": split_setting(settings.get("testpaths")),
        "python_files": split_setting(settings.get("python_files")) or list(PYTHON_FILES),
        "norecursedirs": split_setting(settings.get("norecursedirs")) or list(NOT_COLLECTED),
        "addopts": addopts[:4096],
    }


# ---------------------------------------------------------------- test candidates

def matches(pattern: str, path: str) -> bool:
    """Matches like pytest's fnmatch_ex(): a pattern without a slash applies only to the last part of the path."""
    if "/" not in pattern:
        return fnmatch.fnmatchcase(path.rsplit("/", 1)[-1], pattern)
    return fnmatch.fnmatchcase("/" + path, pattern if pattern.startswith("/") else "*/" + pattern)


def start_points(project: Project, settings: Dict[str, Any]) -> List[str]:
    """Returns the folders and files at which pytest begins its search: the expanded `testpaths`, or the root."""
    found = []
    for pattern in settings["testpaths"][:100]:
        if os.path.isabs(pattern) or ".." in pattern.split("/") or pattern.count("**") > 2:
            project.note("testpaths: %s was left out" % pattern)
            continue
        try:
            hits = sorted(glob.glob(os.path.join(glob.escape(project.root), pattern), recursive=True))
        except INPUT_ERRORS:
            hits = []
        found += [os.path.relpath(hit, project.root) for hit in hits[:1000]]
    return found or ["."]


def ignored_paths(settings: Dict[str, Any]) -> Set[str]:
    """Returns the paths of --ignore in addopts. A conftest.py may ignore more, which only pytest can find out."""
    words = split_setting(settings["addopts"])
    found = [word.split("=", 1)[1] for word in words if word.startswith("--ignore=")]
    found += [after for word, after in zip(words, words[1:]) if word == "--ignore"]
    return {os.path.normpath(path) for path in found}


def is_virtualenv(path: str) -> bool:
    return os.path.lexists(os.path.join(path, "pyvenv.cfg")) or \
        os.path.lexists(os.path.join(path, "conda-meta", "history"))


def walk_candidates(project: Project, start: str, settings: Dict[str, Any], ignored: Set[str],
                    budget: List[int]) -> Iterator[str]:
    """Yields the files below `start` that match `python_files`. `budget[0]` is the number of directory entries that may
    still be visited, and is decreased."""
    top = project.resolve(start) if start != "." else project.root
    if top is None:
        return
    if os.path.isfile(top):
        if start.endswith(".py"):
            yield os.path.normpath(start)
        return
    top = os.path.join(project.root, os.path.normpath(start))
    for folder, folders, files in os.walk(top):
        budget[0] -= 1 + len(folders) + len(files)
        if budget[0] < 0:
            return
        here = os.path.normpath(os.path.relpath(folder, project.root))
        here = "" if here == "." else here + "/"
        folders[:] = [] if here.count("/") >= WALK_DEPTH else sorted(
            name for name in folders
            if name != "__pycache__" and here + name not in ignored
            and not any(matches(pattern, here + name) for pattern in settings["norecursedirs"])
            and not is_virtualenv(os.path.join(folder, name)))
        for name in files:
            path = here + name
            if name.endswith(".py") and path not in ignored and \
                    any(matches(pattern, path) for pattern in settings["python_files"]):
                yield path


def find_candidates(project: Project, settings: Dict[str, Any]) -> Tuple[List[str], bool]:
    """Returns the test modules by pytest's patterns, in byte order, and whether a limit has truncated the list."""
    found: Set[str] = set()
    cut, budget = False, [WALK_ENTRIES]
    ignored = ignored_paths(settings)
    for start in start_points(project, settings):
        for path in walk_candidates(project, start, settings, ignored, budget):
            if not is_utf8(path):
                project.note("a file whose name is not UTF-8 was left out: %r" % path)
            elif len(found) >= CANDIDATES_MAX:
                cut = True
            else:
                found.add(path)
    return sorted(found, key=os.fsencode), cut or budget[0] < 0


def is_utf8(text: str) -> bool:
    try:
        text.encode("utf-8")
    except UnicodeError:
        return False
    return True


# ---------------------------------------------------------------- near misses

SOURCES_MAX = 2000
NEAR_MISSES_SHOWN = 3


def count_tests(text: str, only_unittest: bool = False) -> int:
    return len(list_tests(text, only_unittest))


def list_tests(text: str, only_unittest: bool = False) -> List[ast.stmt]:
    """Returns the test functions in a source text, by the naming rules of pytest and unittest; [] if it is invalid."""
    try:
        body = ast.parse(text).body
    except INPUT_ERRORS:
        return []
    functions = [] if only_unittest else [node for node in body if not isinstance(node, ast.ClassDef)]
    for node in body:
        if isinstance(node, ast.ClassDef):
            bases = [getattr(base, "attr", getattr(base, "id", "")) for base in node.bases]
            if any(base.endswith("TestCase") for base in bases) or \
                    not only_unittest and node.name.startswith("Test"):
                functions += node.body
    return [node for node in functions if isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef)) and
            node.name.startswith("test") and not any("'fixture'" in ast.dump(mark) for mark in node.decorator_list)]


@functools.lru_cache(maxsize=2)
def list_sources(project: Project) -> Sequence[str]:
    """Returns up to SOURCES_MAX Python files and notebooks, including those in folders that pytest does not search."""
    found: List[str] = []
    for folder, folders, files in os.walk(project.root):
        folders[:] = sorted(name for name in folders if is_searched(name)
                            and not is_virtualenv(os.path.join(folder, name)))
        for name in sorted(files):
            if name.lower().endswith((".py", ".ipynb")) and len(found) < SOURCES_MAX:
                found.append(os.path.normpath(os.path.join(os.path.relpath(folder, project.root), name)))
    return found


def describe_near_miss(project: Project, settings: Dict[str, Any], path: str) -> Optional[Tuple[int, str]]:
    """Returns a rank and an explanation for a file that may be meant as a test, or None. Likelier files rank higher."""
    name = os.path.basename(path)
    if name.lower().endswith(".ipynb"):
        return 0, "%s is a notebook, which pytest does not run" % path
    count = count_tests(project.read(path) or "")
    if count == 0:
        return None
    has = "%s has %d test function%s" % (path, count, "" if count == 1 else "s")
    if any(matches(pattern, path) for pattern in settings["python_files"]):
        return 3, has + " but is in a folder that pytest does not search"
    if any(matches(pattern, path.lower()) for pattern in settings["python_files"]):
        return 3, "%s but must be named %s" % (has, name.lower())
    return 2 if "test" in name.lower() else 1, has


def explain_no_tests(project: Project, settings: Dict[str, Any], candidates: List[str]) -> Optional[str]:
    """Returns a message with pytest's patterns and the files that nearly match, or None if there are `candidates`."""
    if candidates:
        return None
    paths = list_sources(project)
    near = [near for near in (describe_near_miss(project, settings, path) for path in paths) if near]
    found = [words for _, words in sorted(near, key=lambda one: -one[0])]
    if len(found) > NEAR_MISSES_SHOWN:
        found[NEAR_MISSES_SHOWN:] = ["and %d more files" % (len(found) - NEAR_MISSES_SHOWN)]
    if not found:
        found = ["no file has a test function" if paths else "the project has no Python file"]
    return "no tests found: %s; pytest collects %s" % (", ".join(found),
                                                    " and ".join(settings["python_files"][:4]))


# ---------------------------------------------------------------- files that have tests

def without_imported(project: Project, paths: List[str], modules: List[str]) -> List[str]:
    """Returns `paths` without the files whose tests already run because one of the test `modules` imports them."""
    importers: Dict[str, List[str]] = {}  # a word of an import statement -> the texts that have it
    for text in (project.read(module) or "" for module in modules if paths):
        for word in set(re.findall(r"\w+", " ".join(re.findall(r"(?m)^[ \t]*(?:from|import) .*", text)))):
            importers.setdefault(word, []).append(text)

    def is_imported(path: str) -> bool:
        folder, stem = os.path.split(re.sub(r"(/__init__)?\.py$", "", path))
        is_exported = folder and stem + " import " in (project.read(folder + "/__init__.py") or "")
        names = re.findall(r"(?m)^(?:class (?=.*Test)|def (?=test))(\w+)", project.read(path) or "")[:20]
        import_names = [stem, os.path.basename(folder)] if is_exported else [stem]
        return any(name in text for word in import_names
                   for text in importers.get(word, [])[:20] for name in names + [word + " import *"])

    return [path for path in paths if not is_imported(path)]


def find_test_files(project: Project, candidates: List[str]) -> List[str]:
    """Returns the files that define tests, candidates or not. The node reports those that pytest does not collect."""
    def has_tests(path: str) -> bool:
        text = project.read(path) or ""
        tests = list_tests(text) if TEST_FUNCTION.search(text) else []
        lines = text.split("\n") if tests else []
        # Names alone are not enough: application code may have a test_connection(), or a module tests.py.
        sign = ASSERTS_OR_IS_PLAIN if "test" in os.path.basename(path).lower() else ASSERTS
        return any(re.search(sign, "\n".join(lines[test.lineno - 1:test.end_lineno])) for test in tests)

    others = [path for path in sorted(set(list_sources(project)) - set(candidates))
              if path.lower().endswith(".py") and os.path.basename(path) != "conftest.py" and has_tests(path)]
    return [path for path in candidates if TEST_FUNCTION.search(project.read(path) or "")] + \
        without_imported(project, others, candidates)
