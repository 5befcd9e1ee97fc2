"""Code that the two Gradescope formats share: the choice between them, their packages, and the folder /autograder.
gradescope.py runs decorated tests directly, and autograder.py runs the whole script run_autograder.

Decorated tests run directly if run_autograder and run_tests.py do no more than Gradescope's template. Then each test
has its own time limit and messages, and hidden tests are concealed. Any other script runs as it is.
"""
from __future__ import annotations

import ast
import fnmatch
import json
import os
import posixpath
import re
import shlex
from typing import Any, Collection, NamedTuple

from . import AFTER_PUBLISHED, HIDDEN, VISIBLE, Refusal, Tree, _shell
from ._python import name_parts, parse

KEY = "gradescope"
SCRIPT, TESTS = "run_autograder", "tests"  # the values of KEY
HOME, REAL_HOME = "/autograder", "/work/.autograder"  # In a sandbox, HOME is a link to REAL_HOME.
NO_SANDBOX = "these tests need the folder /autograder, which a node without a sandbox does not have"
VISIBILITIES = {"visible": VISIBLE, "hidden": HIDDEN, "after_due_date": AFTER_PUBLISHED,
                "after_published": AFTER_PUBLISHED}
IMPORTS_UTILS = re.compile(r"^[ \t]*(from|import)[ \t]+gradescope_utils\b", re.MULTILINE)
COMPILES = re.compile(r"""["'](make|cmake|gcc|g\+\+|cc|clang|clang\+\+|javac)\b""")
# The calls, imports and shell commands that count as part of Gradescope's template.
PLAIN_CALLS = {"discover", "JSONTestRunner", "run", "TestLoader", "open", "close", "print", "makedirs"}
PLAIN_IMPORTS = {"unittest", "gradescope_utils", "os", "sys", "json", "__future__"}
PLAIN_COMMAND = re.compile(r"""(set\s+[-+][\w\s-]+ | (echo|ls|pwd)\b[^>|;&`(]*
                                | mkdir\s+(-p\s+)?/autograder/results/? | cd\s+/autograder/source/?)""", re.VERBOSE)
STARTS = r"(\S*/)?python[\d.]*\s+(-[uB]\s+)*(/autograder/source/|\./)?%s(\s*>\s*\S*/results\.json)?"  # run_tests.py
# Commands of setup.sh that read_setup() accounts for, or that have no lasting effect.
HANDLED_COMMAND = re.compile(r"(echo|cd|set|apt(-get)?( -\S+)* (update|install|clean))\b|" + _shell.PIP.pattern)
SYSTEM_PACKAGE = re.compile(r"(?!python)[a-z\d][\w.+=-]*(?<!\.txt)(?<!\.whl)(?<!\.gz)(?<!\.zip)")  # not for Python
MAY_INSTALL = re.compile(r"(?i)pip|conda|mamba|poetry|\buv\b|setup\.py|\.sh\b|\$")  # in a line of setup.sh
SHOWN_MAX = 80


def to_visibility(value: object, default: str = VISIBLE) -> str:
    """Converts a Gradescope visibility into ours. An unknown value hides the test."""
    return VISIBILITIES.get(str(value).strip().lower(), HIDDEN) if value else default


def explain_visibility(value: object) -> str:
    """Returns a note if `value` is not a visibility that Gradescope knows; else ""."""
    if not value or str(value).strip().lower() in VISIBILITIES:
        return ""
    if isinstance(value, ast.AST):
        return "the visibility is computed, so its tests are hidden"
    return "the visibility %.40r is none of %s, so its tests are hidden" % (value, ", ".join(VISIBILITIES))


def list_python(tree: Tree) -> dict[str, str]:
    return {path: tree.text(path) for path in tree.paths if path.endswith(".py")}


def shorten(line: str) -> str:
    return "`%s`" % (line if len(line) <= SHOWN_MAX else line[:SHOWN_MAX] + "...")


class Runner(NamedTuple):
    """The script that starts JSONTestRunner, usually run_tests.py."""
    path: str = ""
    folder: str = ""   # the folder in which it discovers tests, with a trailing "/"; "" for the top
    modules: list[str] | None = None  # the files that it discovers; None if they are not known
    visibility: str = VISIBLE
    is_buffered: bool = True
    deviation: str = ""  # describes the first thing that it does beyond the template; "" for nothing
    note: str = ""  # a warning about a visibility that was not understood
    pattern: str = "test*.py"
    top: str = ""  # the folder from which it imports the modules, in the form of `folder`
    packages: tuple[str, ...] = ()  # the files __init__.py from which it loads tests, too


def read_runner(tree: Tree) -> Runner:
    """Finds and analyses the script that starts JSONTestRunner. The result has no `path` if there is none."""
    paths = [path for path, text in list_python(tree).items() if "JSONTestRunner(" in text
             and "class JSONTestRunner" not in text and not re.search(r"^\s*def test", text, re.MULTILINE)]
    path = min(paths, key=lambda path: (posixpath.basename(path) != "run_tests.py", path.count("/")), default="")
    module = parse(tree.read(path)) if path else None
    if not module:
        return Runner(path, deviation="%s cannot be read" % path if path else "")
    lines = tree.text(path).split("\n")
    unusual = [node for node in ast.walk(module) if not is_template_code(node)]
    calls = [node for node in ast.walk(module) if isinstance(node, ast.Call)]
    settings = read_arguments(calls, "JSONTestRunner", ("stream", "descriptions", "verbosity", "failfast", "buffer"))
    search = read_arguments(calls, "discover", ("start_dir", "pattern", "top_level_dir"))
    start, pattern = search.get("start_dir"), search.get("pattern", "test*.py")
    runner = Runner(path, visibility=to_visibility(settings.get("visibility")),
                    is_buffered=bool(settings.get("buffer", True)), note=explain_visibility(settings.get("visibility")))
    if isinstance(start, str) and isinstance(pattern, str):
        start = re.sub(r"^/autograder/source/?", "", start)
        for base in (posixpath.dirname(path), ""):
            folder = re.sub(r"^\./", "", posixpath.normpath(posixpath.join(base, start)) + "/")
            modules = runner.modules or discover(tree, folder, pattern, path)
            runner = runner._replace(folder=folder, modules=modules) if modules and not runner.modules else runner
        top = runner.folder
        if search.get("top_level_dir") is not None:
            top = posixpath.normpath(re.sub(r"^/autograder/source/?", "", str(search["top_level_dir"]))) + "/"
            top = top if runner.folder.startswith(top) else ""
        packages = discover(tree, runner.folder, "__init__.py", top + "__init__.py") if runner.modules else []
        runner = runner._replace(pattern=pattern, top=top, packages=tuple(packages))
    if unusual:
        line = min(getattr(node, "lineno", 1) for node in unusual)
        return runner._replace(deviation="%s, line %d, has %s" % (path, line, shorten(lines[line - 1].strip())))
    return runner._replace(deviation="" if runner.modules else "%s does not name one folder of tests" % path)


def is_template_code(node: ast.AST) -> bool:
    """Whether a syntax node of run_tests.py does no more than Gradescope's template."""
    if isinstance(node, ast.Call):
        name = name_parts(node)[-1]
        values = [word for word in node.keywords if name == "JSONTestRunner" and word.arg != "stream"]
        return name in PLAIN_CALLS and all(isinstance(word.value, ast.Constant) and not (
            word.arg == "failfast" and word.value.value) for word in values)
    if isinstance(node, (ast.Import, ast.ImportFrom)):
        names = [node.module or ""] if isinstance(node, ast.ImportFrom) else [alias.name for alias in node.names]
        return all(name.split(".")[0] in PLAIN_IMPORTS for name in names)
    if isinstance(node, (ast.Attribute, ast.Subscript)):
        return isinstance(node.ctx, ast.Load)
    return not isinstance(node, (ast.For, ast.While, ast.ClassDef))


def read_arguments(calls: list[ast.Call], function: str, names: tuple[str, ...]) -> dict[str, Any]:
    """Returns the arguments of the call of `function` by name; {} unless there is exactly one call. `names` are its
    positional parameters. An argument that is not a constant is returned as its syntax tree."""
    found = [call for call in calls if name_parts(call)[-1] == function]
    if len(found) != 1:
        return {}
    nodes = {**dict(zip(names, found[0].args)), **{word.arg or "": word.value for word in found[0].keywords}}
    return {name: node.value if isinstance(node, ast.Constant) else node for name, node in nodes.items()}


def discover(tree: Tree, folder: str, pattern: str, runner: str) -> list[str]:
    """Returns the files that unittest's discovery imports from `folder`, except `runner`. It enters only packages."""
    def is_reached(path: str) -> bool:
        above = posixpath.dirname(path)
        return len(above) < len(folder) or not above or (above + "/__init__.py" in tree.paths and is_reached(above))

    return [path for path in tree.paths if path.startswith(folder) and path != runner and is_reached(path)
            and (pattern == "__init__.py" or re.fullmatch(r"(?!__init__)[^\W\d]\w*\.py", posixpath.basename(path)))
            and fnmatch.fnmatchcase(posixpath.basename(path), pattern)]


class Route(NamedTuple):
    """The decision whether run_autograder must run, and otherwise the effects of it that a job has to imitate."""
    script: str = ""  # the path of run_autograder
    why: str = ""     # the reason why the script must run; "" if the tests can run directly
    replaced: tuple[str, ...] = ()  # the instructor's files that the script overwrites with the student's
    # (pattern, is_recursive) for each `cp` from the submission; None if the script is not understood.
    copies: list[tuple[str, bool]] | None = None
    command: str = ""  # the path of run_tests.py as the script spells it, for sys.argv[0]
    starts_at_home: bool = False  # The tests start in /autograder, because the script has no `cd`.


def choose_route(tree: Tree) -> Route:
    """Finds run_autograder, and decides whether it must run. The key `gradescope` overrides the analysis."""
    setting = tree.options.get(KEY, "").lower()
    if setting not in ("", SCRIPT, TESTS):
        tree.refuse(KEY, "must be %s or %s" % (TESTS, SCRIPT))
    scripts = [path for path in tree.paths if posixpath.basename(path) == SCRIPT
               and not {path[:-len(SCRIPT)] + name for name in ("otter_config.json", "run_otter.py")} & set(tree.paths)]
    # A script is ignored by default if there are test modules outside of its folder.
    enclosing = [path for path in scripts if all(module.startswith(path[:-len(SCRIPT)]) for module in tree.modules)]
    if len(scripts) > 1 and SCRIPT not in scripts and not setting and enclosing:
        raise Refusal("the tests have several autograders, such as %s and %s; send one of them" % (*scripts[:2],))
    script = min(enclosing or (scripts if setting == SCRIPT else []), key=len, default="")
    if setting == SCRIPT and not script:
        tree.refuse(KEY, "is %s, but the tests have no such file" % SCRIPT)
    if not script:
        return Route()
    route = read_script(tree, script)
    return route._replace(why={SCRIPT: "testmesh.ini says so", TESTS: ""}.get(setting, route.why))


def list_lines(tree: Tree, script: str) -> list[str]:
    return list(map(str.strip, re.sub(r"(^|\s)#.*", "", tree.text(script), flags=re.MULTILINE).split("\n")))


def is_template_line(line: str, starts: str) -> bool:
    """`starts` is the pattern for the line that starts the tests."""
    return bool(not line or list_copied(line) or PLAIN_COMMAND.fullmatch(line) or re.fullmatch(starts, line))


def read_script(tree: Tree, script: str) -> Route:
    """Analyses run_autograder, and returns the route that applies unless testmesh.ini chooses one."""
    runner = read_runner(tree)
    if not runner.path:
        return Route(script, "it has no tests for gradescope-utils")
    if script != SCRIPT:
        return Route(script, "it is not at the top of the tests")
    reasons = [runner.deviation]
    replaced: list[str] = []
    starts = STARTS % re.escape(runner.path)
    helpers = [path for path in tree.paths if path.endswith(".py") and path != runner.path
               and path not in (runner.modules or ()) and
               not path.startswith((runner.folder or "/", "gradescope_utils/"))]
    lines = list_lines(tree, script)
    route = follow_script(Route(script), lines, starts)
    for line in lines:
        copied = list_copied(line)
        if not is_template_line(line, starts):
            reasons.insert(0, "it has the line %s" % shorten(line))
            route = Route(script)
            break
        replaced += [name for name in copied if name in helpers or (name in tree.paths and not name.endswith(".py"))]
        reasons += ["%s may replace %s" % (shorten(line), path) for name in copied if name not in helpers
                    for path in helpers
                    if fnmatch.fnmatchcase(path.split("/")[0], name) and ("/" not in path or name != "*")]
    if not re.search(starts, tree.text(script)):
        reasons.append("it does not start %s" % runner.path)
    texts = [tree.text(path) for path in runner.modules or ()]
    if any("load_tests" in text for text in texts):
        reasons.append("the tests use load_tests")
    if len(texts) > 1 and any(map(COMPILES.search, texts)):
        reasons.append("one module may compile a program for the others")
    reasons.append(explain_folders(tree, runner, replaced))
    return route._replace(why=next(filter(None, reasons), ""), replaced=tuple(replaced))


def explain_folders(tree: Tree, runner: Runner, replaced: Collection[str]) -> str:
    """Returns why the tests need the real folders of /autograder, or "". When tests run directly, `source` is only a
    link, and `submission` lacks files that have the same name as one of the instructor's."""
    for path, text in list_python(tree).items():
        if path == runner.path or "gradescope_utils/" in path:
            continue
        if re.search(r"""\.\.(/|["'], *["'])(submission|source/)""", text):
            return "%s has a relative path that leaves /autograder/source" % path
        names = re.findall(r"/submission/([\w./-]+)", text)
        for listed in re.findall(r"\bcheck_submitted_files\(\s*(\[\s*[\"'][^]]*)?", text):
            names += re.findall(r"""["']([\w./ -]+)["']""", listed or text)
        for name in names:
            if name in tree.paths and name not in replaced:
                return "%s looks for a submitted %s, and you have a file of that name" % (path, name)
    return ""


def follow_script(route: Route, lines: list[str], starts: str) -> Route:
    """Returns `route` with the copies and the working directory that are in effect when the script starts the tests.
    `starts` is the pattern for that line."""
    copies: list[tuple[str, bool]] = []
    is_home = True
    for line in lines:
        if re.fullmatch(starts, line):
            command = next(word for word in line.partition(">")[0].split()[1:] if word[0] != "-")
            return route._replace(copies=copies, command=command, starts_at_home=is_home and command[0] == "/")
        is_home = is_home and not line.startswith("cd")
        names = list_copied(line)
        if re.search(r"^cp .*/submission/\.[\s\"']", line):
            names.append(".*")
        copies += [(name, bool(re.search(r"\s-\w*[rRa]", line))) for name in names]
    return route


def is_copied(path: str, pattern: str, is_recursive: bool) -> bool:
    """Whether `cp` with this pattern of the shell copies a submitted file."""
    name, is_inside, _ = path.partition("/")
    return fnmatch.fnmatchcase(name, pattern) and (is_recursive or not is_inside) and (
        name[0] != "." or pattern[0] == ".")


def list_copied(line: str) -> list[str]:
    """Returns the names or patterns that a `cp` command copies from the submission to the same place among the tests;
    [] for any other line."""
    try:
        command, *words, target = shlex.split(line)
    except ValueError:
        return []
    names = [word[len(HOME + "/submission/"):] if word.startswith(HOME + "/submission/") else ""
             for word in words if not re.fullmatch(r"-[rRafpv]+", word)]
    if command != "cp" or not all(re.fullmatch(r"[\w.*?-]+", name) for name in names):
        return []
    places = [HOME + "/source", "."] + [place + name for place in (HOME + "/source/", "") for name in names[:1]]
    return ["*" if name == "." else name for name in names] if posixpath.normpath(target) in places else []


def read_maximum(tree: Tree) -> float | None:
    text = tree.options.get("maximum")
    if text is not None and not re.fullmatch(r"(?=.*[1-9])\d+([.,]\d+)?", text):
        tree.refuse("maximum", "must be a positive number of points")
    return float(text.replace(",", ".")) if text else None


def read_beside(tree: Tree, script: str, name: str) -> str:
    """Returns the text of the file `name` in the folder of `script`; "" if there is none."""
    path = posixpath.join(posixpath.dirname(script), name)
    return tree.text(path) if path in tree.paths else ""


def find_enclosing(tree: Tree, name: str) -> str:
    """Returns the outermost file `name` whose folder has all test modules; or ""."""
    return min((path for path in tree.paths if posixpath.basename(path) == name and
                all(module.startswith(path[:-len(name)]) for module in tree.modules)), key=len, default="")


def list_compilers(tree: Tree) -> set[str]:
    return {name for text in list_python(tree).values() for name in COMPILES.findall(text)}


class Setup(NamedTuple):
    packages: list[str]  # requirement lines
    warnings: list[str]
    is_complete: bool    # Gradescope has no further package for Python, not even from a student's list.


def read_setup(tree: Tree, script: str) -> Setup:
    """Returns the packages that setup.sh and run_autograder would install. setup.sh is never run, so the warnings name
    its other effects."""
    anchor = script or find_enclosing(tree, "setup.sh")
    setup = read_beside(tree, anchor, "setup.sh")
    installs = _shell.list_installs(list(_shell.split_commands(setup + "\n" + read_beside(tree, anchor, SCRIPT))))
    names = [re.sub(r"^/autograder/(source/)?|^source/", "", name) for name in installs.files]
    for name in dict.fromkeys(["requirements.txt", *names]):
        text = read_beside(tree, anchor, name)
        # The usual detection already reads a requirements.txt at the top.
        if name != "requirements.txt" or "/" in anchor:
            if not text and name == "requirements.txt":
                continue
            for line in text.split("\n") if text else [name]:
                installs.add(re.sub(r"(^|\s)#.*", "", line).strip())
    packages, warnings = installs.packages, []
    skipped = [name for name in installs.skipped if not re.fullmatch(r"python[\d.]*(-pip|-dev|-venv)?", name)]
    if skipped:
        warnings.append("setup.sh is not run, so these are missing unless the nodes have them: " + ", ".join(skipped))
    rest = [line.strip() for line in setup.replace("\\\n", " ").split("\n") if not re.match(r"\s*(#|$)", line)
            and not (">" not in re.sub(r"[12&]?> */dev/null|2>&1|>=|'[^']*'", "", line)
                     and all(HANDLED_COMMAND.match(" ".join(words)) for words in _shell.split_commands(line)))]
    if rest:
        warnings.append("these lines of setup.sh are not run: " + ", ".join(map(shorten, rest)))
    if any(b"submission_metadata" in tree.read(path) for path in tree.paths
           if path == script or path.endswith((".py", ".sh", ".rb", ".js", ".java"))):
        warnings.append("submission_metadata.json has placeholders: every submission is the first, and on time")
    if any(map(IMPORTS_UTILS.search, list_python(tree).values())) and not any(
            "/gradescope_utils/" in "/" + path for path in tree.paths):
        packages.append("gradescope-utils")
    starts = STARTS % re.escape(posixpath.basename(read_runner(tree).path))
    is_template = not script or all(is_template_line(line, starts) for line in list_lines(tree, script))
    may_lack = any(map(MAY_INSTALL.search, rest)) or not all(map(SYSTEM_PACKAGE.fullmatch, skipped))
    return Setup(packages, warnings, bool(setup) and is_template and not may_lack)


def has_home() -> bool:
    """Whether this process is in a sandbox that provides /autograder."""
    return os.path.islink(HOME) and os.readlink(HOME) == REAL_HOME


def make_home(project: str, maximum: float | None = None) -> None:
    """Creates /autograder without `source` and `submission`. The metadata is the same in every run."""
    os.makedirs(REAL_HOME + "/results")
    assignment = {"id": 1, "course_id": 1, "title": "Assignment", "total_points": str(maximum or 100.0),
                  "release_date": "2000-01-01T00:00:00.000000+00:00", "due_date": "2000-01-02T00:01:00.000000+00:00",
                  "late_due_date": None, "group_size": None, "group_submission": False}
    user = {"id": 1, "name": project, "email": "student@example.invalid", "sid": "1", "assignment": assignment}
    metadata = {"id": 1, "created_at": "2000-01-02T00:00:00.000000+00:00", "assignment_id": 1, "users": [user],
                "assignment": assignment, "submission_method": "upload", "previous_submissions": []}
    with open(REAL_HOME + "/submission_metadata.json", "w") as file:
        json.dump(metadata, file)
