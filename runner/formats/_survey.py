"""The survey: lets every format examine an instructor's uploaded tests, and combines the results.

The node calls survey() once for each upload, in a sandbox, and gets a report with the modules, points and hidden tests.
The survey also rewrites the files that projects will get. Expected answers move into the vault, the folder VAULT, which
a job deletes before any student code runs. It contains:

    formats.json   {"formats": {NAME: {"data", "is_isolated"}}, "modules": {PATH: number}, "given": [PATH],
                    "packages": [str], "has_all_packages": bool, or missing for false,
                    "masks": {PATH: the base64 of `Found.masks`}, or missing,
                    "runs": [[the PATHs of a complete run, in its order]], or missing}
    NUMBER.json    one module: {"parts": {NAME: Module}, "hidden": [names of the tests in its hidden part]}

These files are stored with an evaluation, so later releases must be able to read them.
"""
from __future__ import annotations

import base64
import contextlib
import errno
import importlib
import io
import json
import os
import pkgutil
import tarfile
import traceback
from typing import Any, Iterable, Mapping, Sequence

from . import AFTER_PUBLISHED, HIDDEN, NO_MESSAGES, PACKAGE, TWIN, VAULT, VISIBLE, Found, Module, Refusal, Tree, _job
from . import hidden_tests
from ._python import Suite
from ._signs import list_used_files, warn_of_decorators
from ._slips import list_slips

POINTS_MAX = 1000  # the most points of one test or module; DOC_POINTS_MAX in C
FUNCTIONS_MAX = 4096  # of one module; DOC_FUNCTIONS_MAX in C
LISTED_MAX, LISTED_BYTES = 4096, 512  # the most test ids in a report (DOC_LISTED_MAX), and the longest id
ALL = "the assignment"  # the name of the row with the total points; WEIGHTS_ALL in C
SECOND = ".second/"  # the reserved prefix for the second run of visible modules; DOC_SECOND in C
RUN_MODULES_MAX, RUN_BYTES_MAX = 1000, 90000  # limits on the modules of one process; see SESSION_PATHS_BYTES in C
VISIBILITIES = VISIBLE, NO_MESSAGES, AFTER_PUBLISHED, HIDDEN

FORMATS = {name: importlib.import_module("." + name, PACKAGE)
           for _, name, _ in pkgutil.iter_modules(importlib.import_module(PACKAGE).__path__) if name[0] != "_"}
KEYS = sorted({key for each in FORMATS.values() for key in getattr(each, "KEYS", ())})


def run_surveys(tree: Tree) -> dict[str, Found]:
    """Returns the result of each format that recognises the tests, by name. Raises the first Refusal, unless an
    exclusive format takes the tests for itself."""
    found: dict[str, Found] = {}
    refusals = []
    for name, each in FORMATS.items():
        try:
            result = each.survey(tree) if hasattr(each, "survey") else None
        except Refusal as refusal:
            refusals.append(refusal)
            continue
        if result and result.is_exclusive:
            return {name: result}
        if result:
            found[name] = result
    if refusals:
        raise refusals[0]
    has_modules = any(each.modules and not each.is_fallback for each in found.values())
    return {name: warn_of_unused(each) if each.is_fallback and has_modules else each for name, each in found.items()}


def warn_of_unused(fallback: Found) -> Found:
    """Replaces the result of a fallback format by a warning that its files are not run."""
    paths = sorted({module.path for module in fallback.modules})
    return Found("", warnings=["there are other tests, so these files are not run as %s: %s%s" % (
        fallback.title, ", ".join(paths[:10]), " and others" if len(paths) > 10 else "")])


def list_titles(found: Mapping[str, Found]) -> list[str]:
    return list(dict.fromkeys(each.title for each in found.values() if each.title))


def name_modules(found: Mapping[str, Found]) -> dict[str, dict[str, Module]]:
    """Returns the modules by their name in the results, and then by format. The hidden part of a file is named TWIN +
    path. Raises Refusal if several formats claim a module that is not an ordinary Python file."""
    entries = [module for each in found.values() for module in each.modules]
    shown = {module.path: module.visibility
             for module in sorted(entries, key=lambda module: -VISIBILITIES.index(module.visibility))}
    named: dict[str, dict[str, Module]] = {}
    for name, each in found.items():
        for module in each.modules:
            parts = named.setdefault((TWIN if module.visibility != shown[module.path] else "") + module.path, {})
            for other, part in parts.items():
                if other == name or not (part.is_ordinary and module.is_ordinary):
                    raise Refusal("%s is read both as %s and as %s" % (module.path, found[other].title, each.title))
            parts[name] = module
    return named


def list_runs(found: Mapping[str, Found], named: Iterable[str]) -> list[list[str]]:
    """Returns the module names of each complete run, a group that must share one process. It includes both parts of
    each of its files, whichever format made them."""
    run_keys = {module.path: (name, module.run) for name, each in found.items()
                for module in each.modules if module.run}
    runs: dict[tuple[str, str], list[str]] = {}
    for path, run_key in run_keys.items():
        runs.setdefault(run_key, []).extend(part for part in (path, TWIN + path) if part in named)
    for run in runs.values():
        if len(run) > RUN_MODULES_MAX or len(os.fsencode("".join(run))) > RUN_BYTES_MAX:
            raise Refusal("the tests must run in one process, which takes at most %d modules whose paths have %d bytes"
                          % (RUN_MODULES_MAX, RUN_BYTES_MAX))
    return list(runs.values())


def store_module(module: Module) -> dict[str, Any]:
    """Returns a module as a dictionary for the vault. An empty "run" is omitted."""
    return {key: value for key, value in module._asdict().items() if key != "run" or value}


def list_points(path: str, module: Module) -> Iterable[dict[str, Any]]:
    """Yields the report's rows for the points of a module and its tests, in thousandths."""
    rows = [(path, module.points, False)] + [(path + "::" + test.name, test.points, test.is_extra)
                                             for test in module.tests]
    for what, points, is_extra in rows:
        if points is None:
            continue
        if not 0 <= points <= POINTS_MAX:
            raise Refusal("%s has %g points; they must be from 0 to %d" % (_job.untwin(what), points, POINTS_MAX))
        yield {"what": what, "milli": round(points * 1000), "extra": is_extra}


def list_hidden(path: str, module: Module) -> Iterable[dict[str, Any]]:
    """Returns the report's rows for a hidden module and for hidden tests."""
    rows = [(path, module.visibility)] + [(path + "::" + test.name, test.visibility) for test in module.tests
                                          if test.visibility != module.visibility]
    return ({"what": what, "named": visibility == NO_MESSAGES, "until_published": visibility == AFTER_PUBLISHED}
            for what, visibility in rows if visibility != VISIBLE)


def list_functions(suite: Suite, modules: Sequence[str], named: Mapping[str, Mapping[str, Module]]) -> list[str]:
    """Returns the ids of the test functions as they will appear in the results, as far as the source shows them."""
    known = {path: [test.name for part in parts.values() for test in part.tests] for path, parts in named.items()}
    ids = []
    for path in modules:
        is_python = all(part.is_ordinary for part in named.get(path, {}).values())
        seen = [entry.name for entry in suite.list_tests(path) if entry.name not in known.get(TWIN + path, ())]
        names = dict.fromkeys(known.get(path, []) + (seen if is_python else []))
        if len(names) > FUNCTIONS_MAX:
            raise Refusal("%.200s has %d test functions; the limit of a module is %d" % (
                _job.untwin(path), len(names), FUNCTIONS_MAX))
        ids += [path + "::" + name for name in names]
    return [each for each in ids if len(ascii(each)) <= LISTED_BYTES][:LISTED_MAX]


class Files:
    """The instructor's files after the formats' changes. `sources` maps each path to its new content (bytes), or to the
    path of the original file (str)."""

    def __init__(self, tree: Tree, found: Sequence[Found]) -> None:
        self.root = tree.root
        self.sources: dict[str, str | bytes] = {path: path for path in tree.paths}
        self.others = [os.path.relpath(os.path.join(folder, name), tree.root)  # empty folders, and links to folders
                       for folder, inner, _ in os.walk(tree.root) for name in inner if name != VAULT and (
                           os.path.islink(os.path.join(folder, name)) or not os.listdir(os.path.join(folder, name)))]
        self.starters = tuple(path.rstrip("/") + "/" for each in found for path in each.starters)
        for each in found:
            for path in [*each.removed, *each.moved]:
                self.sources.pop(path, None)
            self.sources.update({new: old for old, new in each.moved.items()})
            self.sources.update(each.written)

    def list_given(self) -> list[str]:
        """Returns the files that are the instructor's in every project: all but the starter files, which students
        replace."""
        return sorted(path for path in self.sources if not (path + "/").startswith(self.starters))

    def write(self, out: int) -> None:
        write_tar(out, "tests.tar", {**{other: other for other in self.others}, **self.sources}, self.root)


def write_tar(out: int, archive: str, sources: Mapping[str, str | bytes], root: str) -> None:
    with open(os.open(archive, os.O_WRONLY | os.O_CREAT, 0o644, dir_fd=out), "wb") as file, \
            tarfile.open(fileobj=file, mode="w") as tar:
        for name, source in sources.items():
            if isinstance(source, str):
                tar.add(os.path.join(root, source), name, recursive=False)
                continue
            info = tarfile.TarInfo(name)
            info.size = len(source)
            info.mode = 0o755 if source.startswith(b"#!") else 0o644
            tar.addfile(info, io.BytesIO(source))


def fill_vault(files: Files, found: Mapping[str, Found], named: Mapping[str, Mapping[str, Module]]) -> None:
    def put(name: object, value: object) -> None:
        files.sources["%s/%s.json" % (VAULT, name)] = json.dumps(
            value, default=lambda data: base64.b64encode(data).decode()).encode()

    put("formats", {"formats": {name: {"data": each.data, "is_isolated": each.is_isolated}
                                for name, each in found.items()},
                    "modules": {path: number for number, path in enumerate(named)},
                    "given": files.list_given(),
                    "runs": list_runs(found, named),
                    "masks": {path: text for each in found.values() for path, text in each.masks.items()},
                    "has_all_packages": any(each.has_all_packages for each in found.values()),
                    "packages": [line for each in found.values() for line in each.packages]})
    for number, (path, parts) in enumerate(named.items()):
        hidden_part = named.get(path if path.startswith(TWIN) else TWIN + path, {})
        put(number, {"parts": {name: store_module(module) for name, module in parts.items()},
                     "hidden": [test.name for module in hidden_part.values() for test in module.tests]})


def write_results(tree: Tree, found: Mapping[str, Found], out: int) -> dict[str, Any]:
    """Writes tests.tar and any solution.tar into the open folder `out`, and returns the report for the node."""
    entries = list(found.values())
    named = name_modules(found)
    files = Files(tree, entries)
    dropped = {path for each in entries for path in each.not_modules}
    modules = {path for path in tree.modules if path in files.sources and path not in dropped}.union(named)
    runs = {path: number for number, run in enumerate(list_runs(found, named), 1) for path in run}
    if any(SECOND + path in modules for path in runs):
        raise Refusal("the name %s is reserved: rename that folder of the tests" % SECOND)
    python = [path for path in files.list_given() if path.lower().endswith(".py") and path not in modules]
    parts = [(path, module) for path in named for module in named[path].values()]
    totals = [(ALL, Module(ALL, points=each.maximum)) for each in entries]
    solution = {path: content for each in entries for path, content in each.solution.items()}
    report = {"formats": list_titles(found),
              "modules": sorted(modules, key=os.fsencode),
              "runs": runs,
              "gone": [path for path in tree.gone if path not in files.sources],
              "files": sorted(python, key=os.fsencode),
              "points": [row for path, module in parts + totals for row in list_points(path, module)],
              "hidden": [row for path, module in parts for row in list_hidden(path, module)],
              "test_timeout_ms": round(max(each.seconds or 0 for each in entries) * 1000),
              "submission": next((each.submission for each in entries if each.submission), None),
              "starters": [path for each in entries for path in each.starters],
              "has_solution": bool(solution)}
    fill_vault(files, found, named)
    files.write(out)
    if solution:
        write_tar(out, "solution.tar", solution, tree.root)
    return report


def find_unusual_modules(tree: Tree) -> dict[str, Any]:
    """If no file is named like a test module, returns the report's lists with each file that defines a test as one."""
    suite = Suite(tree)
    python = sorted((path for path in tree.paths if path.lower().endswith(".py")), key=os.fsencode)
    modules = [] if tree.modules else [
        path for path in python if path.endswith(".py") and os.path.basename(path) != "conftest.py" and
        suite.list_tests(path)]
    return {"modules": modules, "files": [path for path in python if path not in modules]} if modules else {}


def shorten(text: str) -> str:
    """Cuts the middle of a long message, because its reason follows the user's text."""
    data = text.encode("utf-8", "replace")
    return text if len(data) <= 490 else "…".join(part.decode("utf-8", "ignore") for part in (data[:150], data[-330:]))


def report_error(tree: Tree, error: Exception) -> dict[str, str]:
    """Returns the report for an exception: a "refusal" if the tests are the cause, and otherwise a "fault" of
    testmesh."""
    if isinstance(error, Refusal):
        return {"refusal": shorten(str(error))}
    frames = [(frame, line) for frame, line in traceback.walk_tb(error.__traceback__)
              if frame.f_globals.get("__name__", "").startswith(PACKAGE)]
    # By convention, formats keep the file that they are reading in a variable `path`.
    paths = [frame.f_locals.get("path") for frame, _ in frames]
    path = next((path for path in reversed(paths) if path in tree.paths), "a file of the tests")
    if isinstance(error, (RecursionError, MemoryError)):
        return {"refusal": "%s is too large or nested too deeply to be read" % path}
    if isinstance(error, OSError) and error.errno in (errno.ENOSPC, errno.EFBIG):
        return {"refusal": "the tests are too large"}
    frame, line = frames[-1]
    return {"fault": "%s: %.200s (in %s, line %d, while reading %s)" % (
        type(error).__name__, error, os.path.basename(frame.f_code.co_filename), line, path)}


def survey(root: str, question: Mapping[str, Any], out: int) -> dict[str, Any]:
    """Surveys the tests in `root`, and returns the report. `question` has the arguments of Tree. If the tests need a
    vault, writes tests.tar and perhaps solution.tar into the folder with the descriptor `out`."""
    tree = Tree(root, **question)
    try:
        found = run_surveys(tree)
        warnings = [text for each in found.values() for text in each.warnings]
        used = {key for name in found for key in getattr(FORMATS[name], "KEYS", ())}
        may_conceal = "hidden_tests" in found
        found = {name: each for name, each in found.items() if each.title}
        is_plain = not found
        report = find_unusual_modules(tree) if is_plain else {}
        if report:
            tree.modules = report["modules"]
            warnings.append("pytest would not find the tests by their names, so these files run: " +
                            ", ".join(tree.modules[:10]))
        concealed = hidden_tests.conceal(tree, list(found.values())) if may_conceal else Found("")
        warnings += concealed.warnings
        if concealed.modules:
            found["hidden_tests"] = concealed
        if found:
            report = write_results(tree, found, out)
        with contextlib.suppress(RecursionError):  # pytest may still run such a file
            suite, modules = Suite(tree), report.get("modules", tree.modules)
            report["functions"] = list_functions(suite, modules, name_modules(found))
            not_starters = {path for each in found.values() for path in each.not_starters}
            report["uses"] = [each for each in list_used_files(suite, modules, not_starters)
                              if len(ascii(each)) <= LISTED_BYTES][:LISTED_MAX]
            special = {path for path, parts in name_modules(found).items()
                       if not all(part.is_ordinary for part in parts.values())}
            report["slips"] = list_slips(suite, modules, special)
            if is_plain and not tree.points:
                warnings += warn_of_decorators(suite, modules)
    except Exception as error:
        return report_error(tree, error)
    warnings += ["%s, line %d: %s has no effect on these tests" % (tree.settings_path, tree.lines[key], key)
                 for key in KEYS if key in tree.options and key not in used]
    return dict(report, warnings=warnings)


def name_formats(root: str, question: Mapping[str, Any]) -> dict[str, Any]:
    """Returns only the titles of the formats, or a refusal, for `testmesh inspect`. Writes no files."""
    tree = Tree(root, **question)
    try:
        return {"formats": list_titles(run_surveys(tree))}
    except (Refusal, RecursionError, MemoryError) as error:
        return report_error(tree, error)


def survey_project(root: str) -> tuple[list[str], list[str], list[str], bool]:
    """Returns the names of the formats that this project adds, the packages of all formats, notes, and whether the
    student may add no package."""
    index: dict[str, Any] = {"formats": {}, "packages": []}
    tree = Tree(root)
    if os.path.isfile(os.path.join(root, VAULT, "formats.json")):
        index = json.loads(tree.read(VAULT + "/formats.json"))
    results = {name: each.survey_project(tree, index["formats"].get(name, {}).get("data"))
               for name, each in FORMATS.items() if hasattr(each, "survey_project")}
    found = {name: result for name, result in results.items() if result}
    return (list(found), index["packages"] + [line for each in found.values() for line in each.packages],
            [text for each in found.values() for text in each.warnings], index.get("has_all_packages", False))
