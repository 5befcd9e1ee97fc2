"""Parses the test definitions of GitHub Classroom and Classroom 50 into a common list of steps. classroom.py calls it
at the upload, and later runs the steps.

The graders differ in details, such as the trimming of the output, and each detail can change a mark. So a step
remembers which grader it was written for.

autograding.json and the io grader strip whitespace from both ends of the output, and use JavaScript's regular
expressions. Only autograding.json treats CRLF as LF. In Classroom 50, an `io` test ignores the exit code, regular
expressions are Python's, and a `python` test earns whole points.
"""
from __future__ import annotations

import json
import posixpath
import re
import shlex
from typing import Any, Dict, NamedTuple

from . import Refusal, Tree, _installation

# Graders: the action education/autograding, the actions classroom-resources/autograding-*-grader, and Classroom 50.
JSON, ACTION, CLASSROOM50 = "autograding.json", "classroom.yml", "Classroom 50"
# Kinds of steps. PREPARE is a workflow step that is not a test. RUN checks a command's exit code, IO compares its
# output, and PYTEST shares the points among pytest's tests.
PREPARE, RUN, IO, PYTEST = "prepare", "run", "io", "python"

GRADER = re.compile(r"(?i)(?:classroom-resources|education)/autograding"
                    r"(?:-(command|io|python)-grader|-(grading-reporter))?@")
OTHER_GRADER = re.compile(r"(?i)(?!.*(gradescope|reporter))[^@]*(autograd|(?<![a-z])grad(e|er|ing)(?![a-z]))")
IGNORED_ACTION = re.compile(r"actions/(checkout|cache|upload-artifact|setup-\w+)@")
WORKSPACE = "/github/workspace"
# The characters that JavaScript, in which GitHub's graders are written, treats as whitespace.
JS_SPACE = " \t\n\v\f\r\xa0\u1680\u2028\u2029\u202f\u205f\u3000\ufeff" + "".join(map(chr, range(0x2000, 0x200b)))

Table = Dict[str, Any]


class Step(NamedTuple):
    """One test or preparation. It is stored with the evaluation as a list, so the order of the fields must stay."""
    grader: str
    kind: str
    name: str
    command: str  # "" for the action python-grader, which has a fixed command
    setup: str = ""  # runs before `command`; for PREPARE, the original script that `command` wraps
    seconds: float = 0
    points: float | None = None
    input: str = ""
    expected: str = ""
    comparison: str = ""  # exact, included or regex
    pattern: str = ""  # for regex: `expected` in Python's syntax
    exit_code: int = 0
    details: str = "full"  # what a failure shows: full, actual-only or none
    folder: str = "."  # the working directory of a PREPARE step
    variables: Table = {}  # environment variables, only for the action python-grader

    @property
    def is_python_grader(self) -> bool:
        return (self.grader, self.kind) == (ACTION, PYTEST)


class Fields:
    """Typed access to the fields of one test. An invalid value raises Refusal with the file and the test's name."""

    def __init__(self, path: str, number: int, table: object, name_key: str = "name") -> None:
        self.place = "%s, test %d" % (path, number)
        if not isinstance(table, dict):
            raise Refusal(self.place + ": a test must have fields, such as name and run")
        self.table: Table = table
        self.read: set[str] = set()
        self.name = self.text(name_key).strip() or "test %d" % number
        self.place = '%s, test "%s"' % (path, self.name)

    def refuse(self, key: str, why: str) -> Refusal:
        return Refusal("%s: %s %s" % (self.place, key, why))

    def text(self, key: str, is_needed: bool = False) -> str:
        self.read.add(key)
        value = self.table.get(key)
        if isinstance(value, (dict, list, bool)) or "\0" in str(value):
            raise self.refuse(key, "must be a text")
        if is_needed and not str(value or "").strip():
            raise self.refuse(key, "is missing")
        return "" if value is None else str(value)

    def number(self, key: str) -> float:
        """Returns a non-negative number; 0 if the field is missing."""
        text = self.text(key).strip() or "0"
        if not re.fullmatch(r"\d{1,9}(\.\d*)?|\.\d+", text, re.ASCII):
            raise self.refuse(key, "must be a number such as 2 or 0.5, not %.40r" % text)
        return float(text)

    def choice(self, key: str, words: tuple[str, ...], default: str = "") -> str:
        word = self.text(key).strip().lower() or default
        if word not in words:
            raise self.refuse(key, "must be one of " + ", ".join(words))
        return word

    def pattern(self, key: str, text: str) -> str:
        try:
            re.compile(text)
        except (re.error, OverflowError, RecursionError) as error:
            raise self.refuse(key, "is a regular expression that cannot be used: %s" % error) from None
        return text


def from_javascript(pattern: str) -> str:
    """Translates a JavaScript regular expression without flags into Python's syntax."""
    space = re.escape(JS_SPACE)
    outside = {".": r"[^\n\r\u2028\u2029]", "$": r"\Z", "[^]": r"[\s\S]", "[]": "(?!)", "{,": r"\{,", "(?<": "(?P<",
               r"\s": "[%s]" % space, r"\S": "[^%s]" % space}

    def escape(token: str) -> str:
        """Translates an escape sequence. In JavaScript, an unknown escaped letter stands for itself."""
        if re.fullmatch(r"\\c[A-Za-z]", token):
            return r"\x%02x" % (ord(token[2]) % 32)
        return token[1] if re.fullmatch(r"\\(?![bBdDsSwWfnrtv])[A-Za-z]", token) else token

    def in_class(found: re.Match[str]) -> str:
        token = found.group()
        return space if token == r"\s" else "\\" + token if token in "[&~|-" else escape(token)

    def translate(found: re.Match[str]) -> str:
        token = found.group()
        if token in outside:
            return outside[token]
        if token[0] == "[":  # a dash beside a class such as \w is no range
            return "[" + re.sub(escapes + r"|[\[&~|]|(?<=\\[dswDSW])-|-(?=\\[dswDSW])", in_class, token[1:], flags=re.S)
        return "(?P=%s)" % token[3:-1] if token.startswith(r"\k<") else escape(token)

    escapes = r"\\x[0-9a-fA-F]{2}|\\u[0-9a-fA-F]{4}|\\c[A-Za-z]|\\."
    return "(?a)" + re.sub(r"\\k<\w+>|%s|\[(?:\\.|[^\]\\])*\]|[.$]|\{,|\(\?<(?![=!])" % escapes, translate, pattern,
                           flags=re.S)


def table(value: object) -> Table:
    return value if isinstance(value, dict) else {}


def load_json(tree: Tree, path: str) -> Any:
    try:
        return json.loads(tree.exact_text(path))
    except (ValueError, RecursionError) as error:
        raise Refusal("%s is not valid JSON: %s" % (path, error)) from None


def list_fields(path: str, tests: object) -> list[Fields]:
    if not isinstance(tests, list) or not tests:
        raise Refusal('%s has no list of tests in "tests"' % path)
    return [Fields(path, number, test) for number, test in enumerate(tests, 1)]


def warn_of_unread(path: str, tests: list[Fields]) -> list[str]:
    keys = {key for test in tests for key in test.table if key not in test.read}
    keys -= {"description", "show-output", "show-command"}  # they change no mark
    return ["%s: unknown fields are ignored: %s" % (path, ", ".join(sorted(keys)))] if keys else []


# autograding.json

def read_autograding(tree: Tree, path: str, warnings: list[str]) -> list[Step]:
    tests = list_fields(path, table(load_json(tree, path)).get("tests"))
    steps = []
    for test in tests:
        stdin, expected, comparison = test.text("input"), test.text("output"), test.text("comparison")
        kind = IO if stdin or expected else RUN
        if comparison not in ("exact", "included", "regex", "") and kind == IO:
            warnings.append('%s: the comparison "%s" is unknown, and counts as "included"' % (test.place, comparison))
        pattern = test.pattern("output", from_javascript(expected)) if comparison == "regex" else ""
        if not pattern:
            expected = expected.replace("\r\n", "\n").strip(JS_SPACE)
        steps.append(Step(JSON, kind, test.name, test.text("run", is_needed=True), test.text("setup"),
                          60 * (test.number("timeout") or 1), test.number("points"), stdin, expected,
                          comparison if comparison in ("exact", "regex") else "included", pattern))
    warnings += warn_of_unread(path, tests)
    return steps


# classroom.yml

def load_workflow(tree: Tree, path: str) -> Table:
    """Parses a workflow file, and leaves every scalar a string. Raises Refusal for invalid YAML."""
    import yaml
    try:
        return table(yaml.load(tree.exact_text(path), yaml.BaseLoader))
    except (yaml.YAMLError, ValueError, RecursionError) as error:
        mark = getattr(error, "problem_mark", None)
        raise Refusal("%s is not valid YAML: %s" % (
            path, "line %d: %s" % (mark.line + 1, getattr(error, "problem", "")) if mark else error)) from None


def refuse_other_graders(tree: Tree, path: str) -> None:
    """Raises Refusal if a workflow uses an unknown action or workflow that grades, to judge by its name or inputs."""
    try:
        jobs = [table(job) for job in table(load_workflow(tree, path).get("jobs")).values()]
    except Refusal:  # GitHub does not run it either
        return
    for row in jobs + [table(row) for job in jobs for row in job.get("steps", ())]:
        uses = str(row.get("uses", ""))
        if not GRADER.match(uses) and (OTHER_GRADER.match(uses) or "max-score" in table(row.get("with"))):
            raise Refusal('%s: the step "%s" gives points with %s, which testmesh cannot run; use the command grader '
                          "for it, remove it, or set classroom = no in testmesh.ini to run your test modules" % (
                              path, row.get("name") or row.get("id") or uses, uses))


def read_variables(place: str, variables: Table, warnings: list[str]) -> Table:
    """Returns the variables that can be set without GitHub, and warns of the others. In the values, WORKSPACE stands
    for the project's folder."""
    values = {key: re.sub(r"\$\{\{\s*github\.workspace\s*\}\}", WORKSPACE, str(value))
              for key, value in variables.items()}
    unknown = [key for key, value in values.items() if re.search(r"\$\{\{|\0", value) or not re.fullmatch(r"\w+", key)]
    if unknown:
        warnings.append("%s: these variables are not set: %s" % (place, ", ".join(unknown)))
    return {key: value for key, value in values.items() if key not in unknown}


def read_action(test: Fields, grader: str, warnings: list[str]) -> Step:
    """Returns the step for the inputs of a grader action. `grader` is "command", "io" or "python"."""
    for key, value in test.table.items():
        if "${{" in test.text(key):
            raise test.refuse(key, "has an expression of GitHub Actions, which cannot be evaluated here")
        test.table[key] = "" if value in ("~", "null") else value.strip(JS_SPACE)
    step = Step(ACTION, {"command": RUN, "io": IO, "python": PYTEST}[grader], test.name,
                "" if grader == "python" else test.text("command", is_needed=True), test.text("setup-command"),
                60 * (test.number("timeout") or 10), int(test.number("max-score")))
    if step.points != test.number("max-score"):
        warnings.append("%s: max-score counts as %s, as the action takes whole numbers" % (test.place, step.points))
    if grader != "io":
        return step
    comparison = test.choice("comparison-method", ("exact", "contains", "included", "regex"))
    expected = test.text("expected-output", is_needed=True)
    pattern = test.pattern("expected-output", from_javascript(expected)) if comparison == "regex" else ""
    return step._replace(input=test.text("input"), expected=expected, pattern=pattern,
                         comparison=comparison.replace("contains", "included"))


def list_reported(steps: list[Table]) -> set[str] | None:
    """Returns the ids of the steps whose points the action autograding-grading-reporter adds up; None without it."""
    reporters = [step for step in steps if "autograding-grading-reporter@" in str(step.get("uses"))]
    values = [str(table(step.get("env")).get(runner.strip().upper() + "_RESULTS")) for step in reporters
              for runner in str(table(step.get("with")).get("runners")).split(",")]
    return {name.lower() for value in values for name in re.findall(r"steps\.([^.\s]+)\.outputs", value)} or None


def read_preparation(step: Table, name: str, variables: Table) -> Step | None:
    """Converts a `run` step of a workflow into a PREPARE step. Returns None if it needs features of GitHub Actions."""
    variables = {key: str(value) for key, value in {**variables, **table(step.get("env"))}.items()
                 if "${{" not in str(value) and re.fullmatch(r"\w+", key)}
    script = "".join("export %s=%s\n" % (key, shlex.quote(value)) for key, value in variables.items())
    script += "cd %s\n%s" % (shlex.quote(str(step.get("working-directory", "."))), step["run"])
    if re.search(r"\$\{\{|\bGITHUB_|\0", script) or step.get("if", "always()") != "always()" or \
            step.get("shell", "bash") not in ("bash", "sh"):
        return None
    return Step(ACTION, PREPARE, name, "bash -ec %s%s" % (
        shlex.quote(script), " || true" if step.get("continue-on-error") == "true" else ""), setup=str(step["run"]),
        folder=str(step.get("working-directory", ".")))


def read_job(tree: Tree, path: str, job: Table, variables: Table, classic: list[Step],
             warnings: list[str]) -> list[Step]:
    """Returns the steps of a workflow job; [] if it uses no grader. `classic` are the tests of autograding.json, which
    replace the action that runs them."""
    rows = [table(row) for row in job["steps"]] if isinstance(job.get("steps"), list) else []
    if not any(GRADER.match(str(row.get("uses"))) for row in rows):
        return []
    reported = list_reported(rows)
    steps: list[Step] = []
    skipped = []
    for number, row in enumerate(rows, 1):
        uses, inputs = str(row.get("uses", "")), table(row.get("with"))
        name = str(row.get("name") or row.get("id") or uses or "step %d" % number)
        grader = GRADER.match(uses)
        is_reported = str(row.get("id")).lower() in (reported or ())
        if grader and grader.group(1):
            test = Fields(path, number, {"test-name": name, **inputs}, "test-name")
            steps.append(read_action(test, grader.group(1).lower(), warnings))
            if steps[-1].kind == PYTEST:
                steps[-1] = steps[-1]._replace(variables=read_variables(
                    test.place, {**variables, **table(job.get("env")), **table(row.get("env"))}, warnings))
            if reported and not is_reported:
                steps[-1] = steps[-1]._replace(points=0)
                warnings.append("%s: it has no points, because the reporter does not list it" % test.place)
            if "if" in row and row["if"] != "always()":
                warnings.append("%s: its condition is ignored" % test.place)
        elif grader and not grader.group(2):
            if not classic:
                raise Refusal("%s runs the tests of .github/classroom/autograding.json, which is missing" % path)
            steps += classic
        elif is_reported:
            raise Refusal('%s: the step "%s" gives points, but is no grader of GitHub Classroom' % (path, name))
        elif "run" in row:
            step = read_preparation(row, name, {**variables, **table(job.get("env"))})
            place = '%s, step "%s"' % (path, name)
            is_missed = not step and any(GRADER.match(str(each.get("uses"))) for each in rows[number:])
            if is_missed and _installation.read_script(tree, place, str(row["run"])):
                raise Refusal(place + ": it installs the project, but depends on GitHub Actions; move the installation "
                              "to a step without `if`, `shell`, expressions and GitHub's variables")
            steps += [step] if step else []
            skipped += [] if step else [name]
        elif not grader and not IGNORED_ACTION.match(uses):
            skipped.append(name)
        elif re.fullmatch(r"3\.\d+", str(inputs.get("python-version"))) and "python" not in tree.options:
            warnings.append("%s: python-version is ignored; set python = %s in testmesh.ini if the tests need it" % (
                path, inputs["python-version"]))
    while steps and steps[-1].kind == PREPARE:
        skipped.append(steps.pop().name)
    if skipped:
        warnings.append("%s: these steps are not run: %s" % (path, ", ".join(skipped)))
    return steps


def read_workflow(tree: Tree, path: str, classic: list[Step], warnings: list[str]) -> list[Step]:
    workflow = load_workflow(tree, path)
    return [step for job in table(workflow.get("jobs")).values()
            for step in read_job(tree, path, table(job), table(workflow.get("env")), classic, warnings)]


# Classroom 50

def choose_assignment(tree: Tree, path: str) -> Table:
    entries = table(load_json(tree, path)).get("assignments")
    named = {str(table(entry).get("slug")): table(entry) for entry in (entries if isinstance(entries, list) else ())}
    if "assignment" in tree.options:
        if tree.options["assignment"] not in named:
            tree.refuse("assignment", "must be one of %s: %s" % (path, ", ".join(named)))
        return named[tree.options["assignment"]]
    if len(named) != 1:
        raise Refusal("%s has %d assignments; choose one with assignment = NAME in testmesh.ini: %s" % (
            path, len(named), ", ".join(named)))
    return next(iter(named.values()))


def read_classroom50(tree: Tree, path: str, entry: Table, bundle: str, fixtures: set[str],
                     warnings: list[str]) -> list[Step]:
    """Returns the steps of the assignment `entry`. `bundle` is the folder of its files, with a trailing slash. The
    paths of the files with inputs and expected outputs are added to `fixtures`."""
    def read_text(test: Fields, key: str) -> str:
        name, text = test.text(key + "-file"), test.text(key)
        if not name:
            return text
        file = posixpath.normpath(bundle + name)
        if file not in tree.paths:
            raise test.refuse(key + "-file", "names %s, which is missing" % file)
        fixtures.add(file)
        return tree.exact_text(file)

    tests = list_fields(path, entry.get("tests"))
    details = str(table(entry.get("test_defaults") or entry.get("defaults")).get("failure-details") or "full")
    steps = []
    for test in tests:
        step = Step(CLASSROOM50, test.choice("type", (RUN, IO, PYTEST)), test.name, test.text("run", is_needed=True),
                    test.text("setup"), test.number("timeout") or 10, test.number("points"),
                    read_text(test, "input"), read_text(test, "expected"), exit_code=int(test.number("exit-code")),
                    details=test.choice("failure-details", ("full", "actual-only", "none"), details))
        if step.kind == IO:
            step = step._replace(comparison=test.choice("comparison", ("exact", "included", "regex")))
        if step.comparison == "regex":
            step = step._replace(pattern=test.pattern("expected", "(?m)" + step.expected))
        steps.append(step)
    warnings += warn_of_unread(path, tests)
    warnings += ["%s: %s is ignored" % (path, key) for key in ("runtime", "allowed_files") if entry.get(key)]
    return steps
