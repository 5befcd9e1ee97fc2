"""The format for tests that are shell commands: those of GitHub Classroom and of Classroom 50.

At the upload, survey() turns autograding.json, classroom.yml or tests.json into a list of steps, and finds the packages
that they would install. In a job, Runner runs the steps and compares their output by the rules of the original grader.
All tests form one module, because a command may need the files that an earlier one made.
"""
from __future__ import annotations

import fnmatch
import functools
import itertools
import json
import os
import pkgutil
import posixpath
import re
import shlex
import shutil
import sys
import tempfile
from typing import Any, Sequence

from . import PACKAGE, Case, Failure, Found, Job, Module, Refusal, Test, Tree, _installation, _shell
from . import _classroom_files as files
from ._classroom_files import CLASSROOM50, IO, JSON, PREPARE, PYTEST, RUN, Step

KEYS = ("classroom", "assignment")
BUNDLE = ".classroom50-bundle"  # the folder for a Classroom 50 assignment's files; a job moves it out of the tree
SECONDS_MAX = 120  # GitHub's usual 10 minutes exceed a node's limit for the whole module

# In a template repository, a file with one of these words in its path belongs to the tests.
TEST_WORDS = frozenset("test tests testing tester teste testes prueba pruebas conftest pytest unittest unittests "
                       "testmesh testcases grader grading autograde autograder autograding expected".split())
# Programs that the node must have if a command uses them.
TOOLS = frozenset("cargo cc clang clang++ cmake docker dotnet g++ gcc go gradle java javac make mvn node npm npx php "
                  "Rscript ruby rustc valgrind".split())
# Commands that probably need the network or a git history.
ONLINE = re.compile(r"(curl|wget|git|gh|check50|mvn|gradle|\./gradlew|\./mvnw|conda|npm (ci|i|install)|"
                    r"(poetry|pipenv) install|uv sync)( |$)")
# Commands that only build something, and are repeated for later tests in a new process.
BUILDS = re.compile(r"(gcc|g\+\+|cc|clang\+*|javac|rustc|cmake|chmod) [^;&|\n]*|make( all| build)?")
# The packages in the image of the action python-grader. Its pytest does not support Python 3.12.
IMAGE = {"pytest": ['~=7.2.2; python_version < "3.12"', '<9; python_version >= "3.12"'],
         "pytest-subtests": ["~=0.11.0"], "timeout-decorator": ["~=0.5.0"], "black": ["<=22.3.0"]}


# The survey

def survey(tree: Tree) -> Found | None:
    classic = [path for path in tree.paths if posixpath.basename(path).lower() == "autograding.json"]
    workflows = [path for path in tree.paths if re.search(r"(?i)(^|/)(workflows/[^/]+|classroom)\.ya?ml$", path)]
    classroom50 = [path for path in tree.paths if is_classroom50(tree, path)]
    if not (classic or workflows or classroom50):
        return None
    if _shell.read_flag(tree, "classroom") is False:
        return Found("")
    if not classroom50:
        for path in workflows:
            files.refuse_other_graders(tree, path)
    workflows = [path for path in workflows if files.GRADER.search(tree.text(path))]
    if not (classic or workflows or classroom50):
        return None
    classroom50 = [path for path in classroom50 if path.endswith("assignments.json")] or classroom50
    for paths in (classic, workflows, classroom50):
        if len(paths) > 1:
            raise Refusal("the tests are described in several files; send only one of " + _shell.abbreviate_list(paths))
    return survey_classroom50(tree, classroom50[0]) if classroom50 else survey_github(tree, classic, workflows)


def is_classroom50(tree: Tree, path: str) -> bool:
    if not path.lower().endswith(("tests.json", "assignments.json")):
        return False
    text = tree.text(path)
    return bool(re.search(r'"classroom50/(tests|assignments)/', text) or (
        re.search(r'"type"\s*:\s*"(io|run|python)"', text) and re.search(r'"run"\s*:', text)))


def survey_github(tree: Tree, classic: list[str], workflows: list[str]) -> Found:
    """Reads GitHub Classroom's tests. `classic` has the path of autograding.json, and `workflows` that of the workflow;
    one of them may be empty."""
    warnings: list[str] = []
    path = (classic + workflows)[0]
    steps = files.read_autograding(tree, path, warnings) if classic else []
    in_workflow = files.read_workflow(tree, workflows[0], steps, warnings) if workflows else []
    if classic and in_workflow and not any(step.grader == JSON for step in in_workflow):
        warnings.append("%s is ignored, because %s does not run it" % (path, workflows[0]))
        path = workflows[0]
    steps = in_workflow or steps
    if not steps:
        raise Refusal(path + " has no tests")
    base, github, _ = ("/" + path).partition("/.github/")
    base = (base + "/")[1:] if github else ""
    found = describe_steps(tree, path, steps, base, warnings)._replace(removed=classic + workflows)
    return add_template(tree, found, base, steps) if github else found


def add_template(tree: Tree, found: Found, base: str, steps: Sequence[Step]) -> Found:
    """Adapts `found` to an upload that is a whole template repository at `base`. Its tests replace those of a student,
    and its other files are used only where the student has none."""
    def is_test(path: str) -> bool:
        words = re.findall(r"[A-Z]?[a-z]+|[A-Z]+", path)
        return base + path in tree.modules or not TEST_WORDS.isdisjoint(map(str.lower, words))

    paths = [path[len(base):] for path in tree.paths if path.startswith(base) and path not in found.removed]
    tests = {path for path in paths if is_test(path)}
    mixed = {path.split("/")[0] for path in tests}
    starters = sorted({path if path.split("/")[0] in mixed else path.split("/")[0] for path in paths
                       if path not in tests})
    # If all of a student's Python files are in one folder, the node takes that folder for the project. `submission`
    # puts it back in its place.
    named = [posixpath.normpath(word) for words in list_commands(tree, steps, base) for word in words]
    code = [path for path in paths + named if re.fullmatch(r"\w[\w ./-]*\.py", path) and not is_test(path)]
    folder = posixpath.commonpath([posixpath.dirname(path) for path in code]) if code else ""
    shown = [path for path in starters if not path.startswith(".")]
    notes = ["these are taken for starter files, and used only where a student has none: " +
             _shell.abbreviate_list(shown)]
    return found._replace(moved={base + path: path for path in paths if base}, starters=starters, submission=folder,
                          warnings=[*found.warnings, *(notes if shown else [])])


def survey_classroom50(tree: Tree, path: str) -> Found:
    """Reads the tests of Classroom 50. Only the files of one assignment are kept, because the rest of a classroom's
    folder has the roster and the scores."""
    bundle = posixpath.join(posixpath.dirname(path), "")
    entry = files.load_json(tree, path)
    if "assignments" in files.table(entry):
        entry = files.choose_assignment(tree, path)
        bundle += "autograders/%s/" % entry.get("slug")
    if bundle + "autograder.py" in tree.paths:
        raise Refusal("%sautograder.py is a grader of its own for Classroom 50, which testmesh does not run" % bundle)
    warnings: list[str] = []
    fixtures: set[str] = set()
    entry = entry if isinstance(entry, dict) else {"tests": entry}
    steps = files.read_classroom50(tree, path, entry, bundle, fixtures, warnings)
    commands = "\n".join(step.setup + "\n" + step.command for step in steps)
    answers = {path, bundle + "tests.json", *(file for file in fixtures if posixpath.basename(file) not in commands)}
    others = [each for each in tree.paths
              if each not in (tree.settings_path, posixpath.join(posixpath.dirname(path), "requirements.txt"))]
    moved = {each: BUNDLE + "/" + each[len(bundle):] for each in others
             if each.startswith(bundle) and each not in answers}
    found = describe_steps(tree, path, steps, bundle, warnings)
    return found._replace(moved=moved, removed=[each for each in others if each not in moved])


def list_commands(tree: Tree, steps: Sequence[Step], base: str) -> list[list[str]]:
    scripts = [script for step in steps for script in (step.setup, step.command if step.kind != PREPARE else "")]
    return _shell.list_commands(tree, [re.sub(r"\$\{?CLASSROOM50_BUNDLE_DIR\}?", ".", each) for each in scripts], base)


def list_packages(tree: Tree, commands: list[list[str]], base: str, warnings: list[str]) -> list[str]:
    """Returns the requirement lines that the commands would install, and warns of other installations. A student's own
    requirements.txt needs no warning, because it is always installed."""
    installs = _shell.list_installs(commands)
    for name in dict.fromkeys(installs.files):
        if base + name in tree.paths:
            for line in tree.text(base + name).split("\n"):
                installs.add(line.split(" #")[0].strip())
        elif name != "requirements.txt":
            installs.skipped.append(name)
    skipped = [each for each in installs.skipped if not _installation.PROJECT.fullmatch(each)]
    if skipped:
        warnings.append("the commands would install these, which testmesh does not: " +
                        _shell.abbreviate_list(list(dict.fromkeys(skipped))))
    reports = ["pytest-json-report" for words in commands if "--json-report" in words]
    return list(dict.fromkeys(installs.packages + reports))


def list_image(packages: list[str], commands: list[list[str]]) -> list[str]:
    """Returns the requirement lines of IMAGE, except for packages that a command pins or upgrades."""
    pinned = [line for line in packages if re.match(r"[^;]*[<>=]", line)]
    upgraded = [word for words in commands if {"-U", "--upgrade"} & set(words) for word in words]
    chosen = {re.split(r"[^\w-]", line)[0].lower().replace("_", "-") for line in pinned + upgraded}
    return [name + version for name in IMAGE if name not in chosen for version in IMAGE[name]]


def list_builds(tree: Tree, path: str, steps: Sequence[Step], base: str, warnings: list[str]) -> list[str]:
    """Returns the requirement lines, such as "-e .", for the commands that install the student's project."""
    targets = [target for step in steps for script in (step.setup, step.command if step.kind != PREPARE else "")
               for target in _installation.read_script(tree, '%s, "%s"' % (path, step.name), script, base, step.folder)]
    if not all(map(_installation.EDITABLE.match, targets)):
        warnings.append("`pip install .` installs the project in editable form, so the tests also find files that its "
                        "package would leave out")
    return sorted(set(map(_installation.to_requirement, targets)))


def check_commands(tree: Tree, path: str, steps: Sequence[Step], commands: list[list[str]],
                   warnings: list[str]) -> None:
    """Raises Refusal if the node lacks a needed program, and warns of commands that may not work as intended."""
    missing = sorted({words[0] for words in commands if words[0] in TOOLS and not shutil.which(words[0])})
    if missing:
        raise Refusal("the commands of %s need %s, which this node does not have" % (path, ", ".join(missing)))
    online = dict.fromkeys(found.group(1) for found in (ONLINE.match(" ".join(words)) for words in commands) if found)
    if online:
        warnings.append("tests have no network and no git history, so these commands may fail for everybody: " +
                        ", ".join(online))
    text = " ".join(word for words in commands if "install" not in words for word in words)
    runs_pytest = any(step.kind == PYTEST for step in steps) or re.search(r"\b(py\.?test|unittest)\b", text)
    unused = [module for module in tree.modules if posixpath.basename(module)[:-3] not in text]
    if runs_pytest and not tree.modules:
        warnings.append("the commands run Python tests, but the upload has no test module, so each student's own copy "
                        "counts; send the whole template repository")
    elif unused and not runs_pytest:
        warnings.append("only the commands of %s give points, and none names %s; classroom = no in testmesh.ini runs "
                        "the test modules instead" % (path, _shell.abbreviate_list(unused)))


def name_tests(steps: Sequence[Step]) -> list[Step]:
    """Returns the steps with unique test names, without the "::" and "[]" that have a meaning in pytest's ids."""
    taken: set[str] = set()
    named = []
    for step in steps:
        name = re.sub(":+", ":", " ".join(step.name.split())[:200]).replace("[", "(").replace("]", ")")
        name = name.encode("utf-8", "replace").decode()
        if step.kind != PREPARE:
            names = itertools.chain([name], ("%s (%d)" % (name, number) for number in itertools.count(2)))
            name = next(each for each in names if each not in taken)
            taken.add(name)
        named.append(step._replace(name=name))
    return named


def describe_steps(tree: Tree, path: str, steps: Sequence[Step], base: str, warnings: list[str]) -> Found:
    """Returns the survey's result for the steps of the file `path`. `base` is the folder in which the commands find the
    instructor's files."""
    commands = list_commands(tree, steps, base)
    check_commands(tree, path, steps, commands, warnings)
    packages = list_packages(tree, commands, base, warnings)
    builds = list_builds(tree, path, steps, base, warnings)
    if any(step.is_python_grader for step in steps):
        packages += list_image(packages, commands)
    packages[:0] = builds
    steps = name_tests(steps)
    if not any(step.points for step in steps):
        steps = [step._replace(points=None) for step in steps]
    seconds = max(step.seconds for step in steps)
    if seconds > SECONDS_MAX and tree.test_timeout is None:
        warnings.append("%s allows a test up to %g s; here the default is %d s, which test_timeout overrides" % (
            path, seconds, SECONDS_MAX))
    # Hidden tests run last, because a program could keep their input in a file and print it in a later test.
    hidden = [key.rpartition("::")[2] for key in tree.hidden]
    last = [step.name for step in steps
            if any(step.name == key or fnmatch.fnmatchcase(step.name, key) for key in hidden)]
    tests = [Test(step.name, step.points, seconds=step.seconds) for step in steps if step.kind != PREPARE]
    title = CLASSROOM50 if steps[0].grader == CLASSROOM50 else "GitHub Classroom, " + posixpath.basename(path)
    modules = [module[len(base):] for module in tree.paths if module.startswith(base) and (
        module in tree.modules or module.endswith("_test.py"))]
    module = Module(posixpath.basename(path), tests,
                    data={"steps": steps, "last": last, "modules": modules, "builds": builds})
    return Found(title, [module], not_modules=tree.modules, packages=packages, seconds=min(seconds, SECONDS_MAX),
                 warnings=warnings, is_exclusive=True, is_isolated=True)


# Judging

def trim_output(step: Step, output: str) -> str:
    """Normalises line ends and surrounding whitespace as the step's grader does before it compares."""
    if step.grader == CLASSROOM50:
        output = re.sub(r"\r\n?", "\n", output)
        return output.strip() if step.comparison == "exact" else output
    return (output.replace("\r\n", "\n") if step.grader == JSON else output).strip(files.JS_SPACE)


def find_difference(step: Step, output: str) -> str | None:
    """Returns a message if `output` does not meet the step's expectation; else None."""
    actual = trim_output(step, output)
    prefix = "the output %s does not " % _shell.quote(_shell.strip_colours(actual))
    if step.comparison == "regex":
        return None if re.search(step.pattern, actual) else prefix + "match " + _shell.quote(step.expected)
    if step.comparison == "included":
        return None if step.expected in actual else prefix + "contain " + _shell.quote(step.expected)
    pairs = itertools.zip_longest(trim_output(step, step.expected).split("\n"), actual.split("\n"))
    return next((_shell.describe_difference(number, a, b) for number, (a, b) in enumerate(pairs, 1) if a != b), None)


def make_failure(step: Step, kind: str, summary: str, result: _shell.Result) -> Failure:
    """Builds a Failure with as much detail as the step allows. `kind` replaces `summary` if the step must not reveal
    the expected output."""
    if step.details == "none":
        return Failure(kind)
    output = _shell.format_section("output", result.out, step.kind != IO) + \
        _shell.format_section("error output", result.err, is_end=True)
    if step.details == "actual-only":
        return Failure(kind + output)
    return Failure(_shell.describe_input(step.input) + summary + _shell.format_section("command", step.command) +
                   _shell.format_section("input", step.input) + _shell.format_section("expected", step.expected) +
                   output)


def count_cases(report: str) -> tuple[int, int]:
    """Returns the numbers of passed and of all cases in a JUnit report."""
    from xml.etree import ElementTree
    try:
        cases = [{part.tag for part in case} for case in ElementTree.parse(report).iter("testcase")]
    except (OSError, ElementTree.ParseError):
        return 0, 0
    return sum(not tags & {"failure", "error", "skipped"} for tags in cases), len(cases)


# Running

class Runner:
    """Runs the steps of a module. After a timeout, a new process with a new Runner continues in a fresh copy of the
    tree."""

    def __init__(self, job: Job, steps: list[Step], modules: list[str], builds: list[str]) -> None:
        self.job, self.steps, self.modules = job, steps, modules
        self.begun: set[int] = set()
        self.broken: Failure | None = None  # a failed preparation; as on GitHub, nothing runs after it
        self.env = _shell.make_environment(job.root)
        self.own_path = self.env["PYTHONPATH"]
        self.installation = _installation.Installation(job.root, self.env, builds)
        self.folder = tempfile.mkdtemp(prefix="classroom-")
        bundle = os.path.join(self.folder, "bundle")
        if steps[0].grader != CLASSROOM50:
            self.env.update(FORCE_COLOR="true", DOTNET_CLI_HOME=self.folder, DOTNET_NOLOGO="true")
            return
        os.makedirs(os.path.join(job.root, BUNDLE), exist_ok=True)
        shutil.move(os.path.join(job.root, BUNDLE), bundle)
        self.env["CLASSROOM50_BUNDLE_DIR"] = bundle

    def run_command(self, command: str, text: str = "") -> _shell.Result:
        return _shell.run(["/bin/sh", "-c", command], self.job.root, text, self.env)

    def catch_up(self, at: int, item: Any) -> None:
        """Runs the preparations before step `at`. For earlier tests that this process has not run, it runs the setup
        and build commands, whose files may be needed."""
        replayed = {""}
        for number, step in enumerate(self.steps[:at]):
            if number in self.begun or self.broken:
                continue
            self.begun.add(number)
            if step.kind == PREPARE:
                result = self.run_command(step.command)
                if result.code:
                    self.broken = make_failure(step._replace(command=step.setup), "", _shell.describe_crash(
                        'the step "%s"' % step.name, result), result)
            else:
                builds = step.kind == RUN and (step.name == "setup" or BUILDS.fullmatch(step.command))
                for command in (step.setup, step.command if builds else ""):
                    if command not in replayed:
                        replayed.add(command)
                        self.run_command(command)
            self.job.restart_clock(item)
        if self.broken:
            raise self.broken

    def run(self, at: int, item: Any) -> None:
        """Runs step `at` as the test `item`. If it fails after an installation that testmesh did not make, the student
        may not be at fault, so the mark is withheld."""
        try:
            self.run_step(at, item)
        except Failure as failure:
            dropped = self.installation.explain_dropped()
            if not dropped:
                raise
            self.job.withhold(item)
            raise Failure("%s\n%s" % (dropped, failure)) from None

    def run_step(self, at: int, item: Any) -> None:
        step = self.steps[at]
        self.catch_up(at, item)
        self.begun.add(at)
        if step.is_python_grader:
            self.run_python_grader(step, item)
            return
        if step.setup:
            result = self.run_command(step.setup)
            if result.code:
                raise make_failure(step._replace(command=step.setup, input="", expected=""), "the setup failed",
                                   _shell.describe_crash("the setup", result), result)
            if step.grader != JSON:  # In autograding.json, the setup and the command share one time limit.
                self.job.restart_clock(item)
        if step.kind == PYTEST and "--json-report" not in step.command:
            self.run_pytest(step, item)
            return
        result = self.run_command(step.command, step.input)
        if result.code != step.exit_code and (step.grader, step.kind) != (CLASSROOM50, IO):
            wanted = " (expected: %d)" % step.exit_code if step.exit_code else ""
            raise make_failure(step, "wrong exit code", _shell.describe_crash("the command", result) + wanted, result)
        difference = find_difference(step, result.out) if step.kind == IO else None
        if difference:
            raise make_failure(step, "wrong output", difference, result)

    def run_python_grader(self, step: Step, item: Any) -> None:
        """Runs a step like bin/run.sh of the action python-grader: one shell runs the setup, ignores its exit code, and
        starts the tests with the whole time limit. PYTHONPATH ends in a colon unless the workflow sets it, which adds
        the current folder."""
        root, folder = self.job.root, tempfile.mkdtemp(dir=self.folder)
        script, report = os.path.join(folder, "run.py"), os.path.join(folder, "report.json")
        with open(script, "wb") as copy:
            copy.write(pkgutil.get_data(PACKAGE, "_python_grader.py") or b"")
        variables = {key: value.replace(files.WORKSPACE, root) for key, value in step.variables.items()}
        env = {key: value for key, value in self.env.items() if key != "FORCE_COLOR"}
        env.update({"CI": "true", "GITHUB_ACTIONS": "true", "GITHUB_WORKSPACE": root, **variables},
                   PYTHONPATH=env["PYTHONPATH"] + os.pathsep + variables.get("PYTHONPATH", ""))
        command = 'eval %s\nPYTHONPATH=%s %s "$PYTHONPATH" %s' % (
            shlex.quote(step.setup.replace(files.WORKSPACE, root)), shlex.quote(self.own_path),
            shlex.join([sys.executable, script, report]), shlex.join(os.path.join(root, path) for path in self.modules))
        has_begun = False

        def poll() -> None:
            nonlocal has_begun
            if not has_begun and os.path.exists(report):
                has_begun = True
                self.job.restart_clock(item)

        result = _shell.run(["/bin/sh", "-c", command], root, env=env, poll=poll)
        try:
            with open(report, "rb") as file:
                counts = json.load(file)
        except (OSError, ValueError):
            raise make_failure(step, "",
                               _shell.describe_crash("no result: " + ("pytest" if has_begun else "the setup"), result),
                               result) from None
        if counts["ignored"]:
            self.job.note("only the instructor's test files give points, so these were not run: " +
                          _shell.abbreviate_list([os.path.relpath(path, root) for path in counts["ignored"]]))
        self.share_points(step, item, counts["passed"], counts["total"], result)

    def run_pytest(self, step: Step, item: Any) -> None:
        """Runs the pytest command of Classroom 50, and shares the step's points among its cases."""
        step = step._replace(command=step.command.strip())
        report = os.path.join(tempfile.mkdtemp(dir=self.folder), "report.xml")
        result = self.run_command("%s --junitxml=%s" % (step.command, shlex.quote(report)))
        passed, total = count_cases(report)
        if passed < total or result.code:
            self.share_points(step, item, passed, total, result)

    def share_points(self, step: Step, item: Any, passed: int, total: int, result: _shell.Result) -> None:
        fraction = min(passed / total, 1) if total else 0
        # Classroom 50 rounds to whole points, but never up to the maximum.
        if step.grader == CLASSROOM50 and step.points and fraction < 1:
            fraction = max(min(round(step.points * fraction), step.points - 1), 0) / step.points
        self.job.tell(item, fraction=fraction)
        if fraction < 1:
            summary = "%d of %d tests pass" % (passed, total) if result.code in (0, 1) and total else ""
            raise make_failure(step, summary or "pytest failed", summary or _shell.describe_crash("pytest", result),
                               result)


def cases(job: Job, module: Module) -> list[Case]:
    steps = [Step(*step) for step in module.data["steps"]]
    runner = Runner(job, steps, module.data["modules"], module.data.get("builds", []))
    found = [(step.name, functools.partial(runner.run, at)) for at, step in enumerate(steps) if step.kind != PREPARE]
    return sorted(found, key=lambda case: case[0] in module.data["last"])
