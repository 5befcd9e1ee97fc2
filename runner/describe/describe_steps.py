"""Chooses the commands of the workflow's main test job that run as the project's set-up.

Only commands that write files and variables run. One that needs anything unknown is passed over: another program, an
expression, or a variable or file that such a command would have set. That keeps a step from doing harm by accident, and
is no protection: the sandbox is. runner/harness/steps.py reads the description's run["steps"]:

    {"title": str, "checkout": str,     the repository's top, relative to the upload
     "steps": [{"script": str, "folder": str, "env": {str: str}}],
     "env": {str: str},                 of the job
     "loaded": [str],                   .env files in the checkout that the job loads for the tests
     "fixed": [str],                    variables that have a value of higher precedence
     "ignored": str}                    a pattern of further variables that the tests do not get from steps
"""
import os
import re
import shlex
from itertools import dropwhile, takewhile
from typing import AbstractSet, Any, Dict, Iterable, List, NamedTuple, Optional, Sequence, Set, Tuple

from describe_ci import Ci
from describe_command import is_installer
from describe_environ import SWITCH, find_uses
from describe_job import find_checkout
from describe_places import is_within
from describe_preparing import quote_command, seems_to_prepare
from describe_project import Project
from describe_services import OF_DATABASE
from describe_shell import Node, parse
from describe_variables import LOADED, NOT_FROM_JOB, Written, env_folders, keep_valid, read_code, read_dotenv
from describe_workflow import IN_ENV, Step, rank_script

SIZE_MAX = 3000  # commands and words that may run in one job
SOURCES_MAX = 4  # scripts that are read for `source`
UNKNOWN = "${{}}"
RUNS = re.compile(r"(\[|test|true|false|:|break|continue|read|declare|unset|cd|pushd|popd|pwd|export|set|echo|printf"
                  r"|cat|tee|cp|ln|mkdir|touch|chmod|sed|grep|dirname|openssl)( |$)|$|exit( 0)?$|xargs( -\w)*$"
                  r"|mv .*\.env[^ /]{0,99}$|(source|\.) (?!.*((?i:activate|venv)|HOME|~/))")
MANAGES = re.compile(r"((poetry|pipenv|pdm|uv|hatch) run (-\S+ ){0,9})?([\w./-]*python[\d.]* (-\S+ ){0,9})?"
                     r"\S*manage\.py (?!(check|migrate|runserver\w*|test)\b|.* --(check|dry-run)\b)[a-z]")
RUNS_SCRIPT = re.compile(r"^make\b|(?<!manage)\.(py|sh)\b")
SECRET_MODULES = ("local_settings.py", "settings_local.py", "secrets.py")  # as the client knows them
QUESTION = re.compile(r"(!|\[\[?|test|grep|command|which|type) ")
IN_BACKGROUND = re.compile(r" *&(?!&)")
ASSIGNMENT = re.compile(r"([A-Za-z_]\w*)\+?=")
# A last `| tee FILE` writes the same file as a redirection.
LAST_TEE = re.compile(r"""(?m)(?<!\|)\| *tee +(-a +)?([^\s;&|<>-][^\s;&|<>]*)(?: *> */dev/null)? *$""")
# Launchers, actions and scripts that put a .env file into the environment.
LOADS = re.compile(r"\b(pipenv|dotenv|honcho|foreman) .{0,99}\brun\b|direnv exec|(?i:env[-_]?file)\b"
                   r"|uses: .{0,99}dotenv|dotenv(-load|-plugin|:)"
                   r"|(\binclude|\bsource|\.|\bcat|\bgrep .{0,40}) +\S{0,99}\.env\b")
OF_RUNNER = ("CI", "GITHUB_ACTIONS", "GITHUB_WORKSPACE", "GITHUB_ENV", "GITHUB_OUTPUT", "GITHUB_PATH",
             "GITHUB_STEP_SUMMARY", "RUNNER_OS", "HOME", "PATH", "PWD", "OLDPWD", "PYTHONPATH", "RANDOM")
NOT_FOR_STEPS = re.compile(r"PATH|HOME|PYTHON(PATH|HOME)|LD_\w+")
GITHUB_ENV = "/GITHUB_ENV"  # stands for that file's path

Edit = Tuple[int, int, str]  # a part of a script, and its replacement
Place = Tuple[int, int]  # of a command: its step, and its offset in the script
Redirections = Sequence[Tuple[str, Node]]


class Steps(NamedTuple):
    task: Dict[str, Any] = {}  # run["steps"]; {} if there is nothing to run
    written: Written = Written()
    missing: List[str] = []  # files of settings that the job reads, and that the upload lacks
    preparing: List[str] = []  # commands that are passed over, although they seem to prepare the tests


def mark_expressions(text: str) -> str:
    def mark(expression: "re.Match[str]") -> str:
        name = IN_ENV.fullmatch(expression[0].replace("github.workspace", "env.GITHUB_WORKSPACE"))
        return "${{env.%s}}" % name[1] if name else UNKNOWN

    return re.sub(r"(?s)\$\{\{.{0,500}?\}\}", mark, text)


def list_words(node: Node) -> List[str]:
    """Returns a simple command without its leading assignments."""
    return list(dropwhile(lambda word: word == "env" or ASSIGNMENT.match(word), (word.text for word in node.words)))


def needs_adapting(node: Node) -> bool:
    """Whether it would run a whole script, or a launcher of manage.py."""
    text = "" if node.kind else " ".join(list_words(node))
    return text.startswith(("source ", ". ")) or bool(MANAGES.match(text)) and not text.startswith("python ")


def is_dotenv(path: str) -> bool:
    return bool(LOADED.fullmatch(os.path.basename(path)))


class Chooser:
    """Rewrites the scripts of a job's steps, one after the other, and follows their variables, files and folders. Paths
    are absolute. The `trial` is an earlier reading, which knows the commands that are still to come."""

    def __init__(self, project: Project, ci: Ci, given: AbstractSet[str], trial: Optional["Chooser"]) -> None:
        self.project, self.job, self.given, self.trial = project, ci.job, given, trial
        self.checkout = self.folder = self.previous = find_checkout(project, ci.job)
        self.rank = rank_script(ci.job.test_script)
        self.count, self.sources, self.place = 0, 0, (0, 0)
        self.script, self.has_effect = "", False  # of the current step
        self.is_in_step = True             # and not in a script that it sources
        self.known: Dict[str, bool] = {}   # its variables, and whether each has a known value
        self.exported: Dict[str, bool] = {}  # the same for the first test step
        self.certain: List[Node] = []      # its commands that depend on no condition
        self.may_have_more = False         # variables came from a file
        self.tests: List[str] = []         # the test commands so far
        self.programs: Dict[Place, str] = {}  # that are passed over, except installers
        self.undone: Dict[str, Place] = {}    # paths that a passed-over command changes
        self.made: Dict[str, bool] = {}    # files, and whether their content is known
        self.folders: Dict[str, Place] = {}  # that `mkdir` makes
        self.names: Dict[str, Dict[str, bool]] = {}  # the variables that were written to each file
        self.copied: Dict[str, str] = {}   # the origin of each .env file
        self.missing: List[str] = []
        self.preparing: List[str] = []

    def locate(self, word: str) -> str:
        word = re.sub(r"^\$\{?GITHUB_ENV\}?$", GITHUB_ENV, word)
        word = re.sub(r"^\$(\{\{env\.|\{)?GITHUB_WORKSPACE\}*", lambda _: self.checkout, word)
        return os.path.normpath(os.path.join(self.folder, re.sub(r"^\$(\{?PWD\}?|\(pwd\))", ".", word)))

    def relative(self, path: str) -> str:
        return os.path.relpath(path, self.project.root)

    def is_for_project(self, dotenv: str) -> bool:
        return any(os.path.normpath(os.path.join(self.project.root, folder)) == os.path.dirname(dotenv)
                   for folder in env_folders(self.project))

    def list_files(self, node: Node, around: Redirections) -> Tuple[List[str], List[str], List[str]]:
        """Returns the paths that a command reads, replaces and edits."""
        program, *words = list(dropwhile("sudo".__eq__, [] if node.kind else list_words(node))) or [""]
        paths = [self.locate(word) for word in words if not word.startswith("-")]
        read, replaced, edited = ([self.locate(word.text) for operator, word in node.redirections or around
                                   if operator == kind and word.text != "/dev/null"] for kind in ("<", ">", ">>"))
        if program in ("cp", "mv", "ln") and paths[1:]:
            is_folder = os.path.isdir(paths[-1]) or paths[-1] in self.folders
            read += paths[:-1]
            replaced += [os.path.join(paths[-1], os.path.basename(path)) for path in paths[:-1]] if is_folder else \
                paths[-1:]
        elif program == "sed" and any(re.match(r"-[a-zE]*i|--in-place", word) for word in words):
            read, edited = read + paths[-1:], edited + paths[1:]
        elif program in ("tee", "touch", "chmod", "mkdir", "rm") or program == "git" and \
                words[:1] in (["checkout"], ["restore"]):
            edited += paths[program in ("chmod", "git"):]
        elif program in ("cat", "source", ".", "grep", "sed"):
            read += paths[program in ("grep", "sed"):]
        elif program == "openssl" and "-out" in words[:-1]:
            replaced.append(self.locate(words[words.index("-out") + 1]))
        return read, replaced, edited

    def is_known(self, name: str, has_default: bool = False) -> bool:
        return self.known.get(name, has_default or self.may_have_more and not name.startswith(("GITHUB_", "RUNNER_")))

    def can_run(self, node: Node, around: Redirections = ()) -> bool:
        """Whether all that the node needs is known. That does not include its `body`."""
        inner = [each for part in node.list_inputs() for each in part.walk()]
        # adapt() reaches only the commands of a pipe.
        return self.is_allowed(node, around) and all(self.is_allowed(each, ()) for each in inner) and not any(
            needs_adapting(each) for each in set(inner).difference(node.needs if node.kind == "|" else ()))

    def is_allowed(self, node: Node, around: Redirections) -> bool:
        """Like can_run(), without the nodes in it."""
        if node.kind == "function" or UNKNOWN in node.text or not all(self.is_known(*use) for use in node.uses) or \
                not all(map(self.is_known, IN_ENV.findall(node.text))):
            return False
        text, (read, replaced, edited) = "" if node.kind else " ".join(list_words(node)), self.list_files(node, around)
        return bool(RUNS.match(text) or MANAGES.match(text)) and not any(map(self.is_missing, read)) and \
            all(self.made.get(path, True) for path in read + edited) and \
            not (self.trial and any(self.place < self.trial.undone.get(path, (0, 0)) for path in replaced + edited))

    def is_missing(self, path: str) -> bool:
        """Whether it is a file of settings that neither the upload nor a step has. Clients keep such files back."""
        return (is_dotenv(path) or os.path.basename(path) in SECRET_MODULES) and is_within(path, self.checkout) and \
            not re.search(r"[$*?{]", path) and path not in self.made and not os.path.lexists(path) and \
            not any(is_within(path, top) for top in self.made)

    def follow(self, node: Node, around: Redirections, runs: bool) -> None:
        """Records what a simple command does, or would have done."""
        words, (read, replaced, edited) = list_words(node), self.list_files(node, around)
        program = "".join(words[:1])
        assigned = [word.text for word in node.words if program in ("", "export", "declare")]
        self.known.update((name[1], runs) for name in map(ASSIGNMENT.match, assigned) if name)
        if program in ("cd", "pushd", "popd"):
            self.previous, self.folder = self.folder, self.previous if words[-1] in ("-", "popd") else \
                self.locate(words[-1])
        text = "\n".join([*words[1:], *(word.text for operator, word in node.redirections if "<<" in operator)])
        names = re.findall(r"(?m)(?:^|\\n)(?:export )?([A-Za-z_]\w*)(?:=|<<)", text) if program != "sed" else []
        sources = [path for path in read if program in ("cp", "mv", "ln", "cat", "grep", "sed") and path not in edited]
        for path in filter(lambda path: path == GITHUB_ENV or is_dotenv(path), replaced + edited):
            for source in sources:
                names += [*read_dotenv(self.project, self.relative(source)), *self.names.get(source, ())]
                self.copied[path] = source
            self.names.setdefault(path, {}).update(dict.fromkeys(names, runs))
            self.may_have_more |= runs and path == GITHUB_ENV and not names
        if runs:
            self.made.update(dict.fromkeys(set(replaced + edited) - {GITHUB_ENV}, True))
            self.folders.update((path, self.place) for path in edited if program == "mkdir" and not os.path.isdir(path))
            self.known.update((word, True) for word in words[1:] if program == "read")
            loads = program in ("source", ".") or program == "export" and any(word.needs for word in node.words)
            self.may_have_more |= loads and all(is_dotenv(path) or path in self.made for path in read)
            self.has_effect |= loads or bool(MANAGES.match(" ".join(words))) or any(
                not re.search(r"GITHUB_(PATH|OUTPUT|STEP)|^/dev/\w+$", path) for path in replaced + edited)
            return
        if node in self.certain and not any(map(RUNS_SCRIPT.search, self.programs.values())) and \
                all(self.is_for_project(path) for path in replaced if is_dotenv(path)):
            self.missing += [path for path in read if self.is_missing(path) and os.path.basename(path) != ".env"]
        if not RUNS.match(" ".join(words)) and not is_installer(words):
            self.programs[self.place] = " ".join(words)
        self.made.update(dict.fromkeys(set(replaced) - {GITHUB_ENV}, False))
        # Half of a .env is worse than the guesses that it would replace, but it may lack a single secret.
        is_small = names and not any(map(OF_DATABASE.search, names))
        for path in set(replaced + edited) - {GITHUB_ENV}:
            if path in replaced or program in ("rm", "git") or is_dotenv(path) and not is_small:
                self.undone.update((each, self.place) for each in [path, *self.made]
                                   if is_within(each, path) and (program != "git" or os.path.exists(each)))
                self.made.update({path: False} if program not in ("rm", "git") else {})

    def choose(self, node: Node, around: Redirections) -> List[Edit]:
        """Returns the edits that leave only the commands that can run. `around` are the redirections of a group."""
        self.count += 1 + sum(1 for part in node.list_inputs() for _ in part.walk())
        self.place = (self.place[0], node.start) if self.is_in_step else self.place
        source = self.script[node.start:node.end]
        # The text stays, because a here-document may follow it.
        instead = "_tm_leave" if not node.kind and list_words(node)[:1] in (["cd"], ["pushd"]) else ":"
        passed_over = [(node.start, node.end, "{ %s || { %s; }; }" % (instead, source))]
        simple = [each for each in (node.needs if node.kind == "|" else [node]) if not each.kind]
        test = next((each for each in simple if rank_script(" ".join(list_words(each))) == self.rank and
                     not RUNS.match(" ".join(list_words(each)))), None)
        if test:
            return [(node.start, node.end, "{ %s || { %s; }; }" % (self.mark_tests(test), source))]
        is_decided = node.kind != "&&" or all(
            self.can_run(each) for each in node.body[:-1] if QUESTION.match(self.script, each.start))
        if self.count > SIZE_MAX or self.tests and not all(map(self.is_for_later_tests, [node, *simple])):
            return passed_over
        runs = is_decided and self.can_run(node, around)
        if node.body and not runs:  # Its branches count as not taken.
            return passed_over
        for each in [*simple, *(each for each in node.needs if node.kind != "|" and not each.kind and runs)]:
            self.follow(each, around, runs)
        if not runs:
            if not self.tests and not IN_BACKGROUND.match(self.script, node.end) and any(
                    seems_to_prepare(words) for words in map(list_words, simple) if not RUNS.match(" ".join(words))):
                self.preparing.append(quote_command(source, self.relative(self.folder)))
            return passed_over
        self.known.update((word.text, True) for word in node.words[:1] if node.kind == "for")
        folder, around = self.folder, node.redirections or around
        edits = [edit for each in node.body for edit in self.choose(each, around)]
        self.folder = folder if node.kind == "(" else self.folder
        return edits + [edit for each in simple for edit in self.adapt(each)]

    def mark_tests(self, node: Node) -> str:
        """Returns a command that reports the variables of the first test command."""
        self.tests.append(" ".join(list_words(node)))
        first = takewhile(lambda word: word.text == "env" or word.text.startswith("$(") or ASSIGNMENT.match(word.text),
                          node.words)
        words = [word for word in first if word.text != "env" and self.can_run(word)]
        self.has_effect |= any(word.needs for word in words)
        return "_tm_tests " + " ".join(self.script[word.start:word.end] for word in words)

    def is_for_later_tests(self, node: Node) -> bool:
        """After the first test command, only a new .env file is written, since all tests get the same files."""
        _, replaced, edited = self.list_files(node, ())
        return (not self.trial or len(self.tests) < len(self.trial.tests)) and not edited and \
            not MANAGES.match(" ".join(list_words(node))) and \
            all(is_dotenv(path) and not os.path.lexists(path) and path not in self.made for path in replaced)

    def adapt(self, node: Node) -> List[Edit]:
        """manage.py gets the Python of the tests, and the text of a script replaces `source`."""
        words = list_words(node)
        if MANAGES.match(" ".join(words)):
            manage = next(word for word in node.words if word.text.endswith("manage.py"))
            return [(node.words[-len(words)].start, manage.start, "python ")]
        path = self.locate(words[1]) if words[1:] and words[0] in ("source", ".") else ""
        if not path or is_dotenv(path) or path in self.made:
            return []
        self.sources += 1
        path = self.relative(path)
        text = self.project.read(path) if self.sources <= SOURCES_MAX and self.project.exists(path) else ""
        outer, self.is_in_step = (self.script, self.certain, self.is_in_step), False
        text = self.rewrite(text or "")
        self.script, self.certain, self.is_in_step = outer
        return [(node.start, node.words[-1].end, "eval " + shlex.quote(text))]

    def rewrite(self, script: str) -> str:
        script = LAST_TEE.sub(lambda tee: (">> " if tee[1] else "> ") + tee[2], mark_expressions(script))
        try:
            nodes = parse(script)
        except ValueError:
            return ""
        self.script = script
        self.certain = nodes + [each for node in nodes if node.kind == "&&" for each in node.body[:1]]
        edits = [edit for node in nodes for edit in self.choose(node, ())]
        edits.sort()
        ends = [0, *(end for _, end, _ in edits)]
        return "".join(script[at:start] + text for at, (start, _, text) in zip(ends, edits)) + script[ends[-1]:]

    def read_step(self, at: int, step: Step) -> Dict[str, Any]:
        """Returns a step of the task."""
        def classify(env: Dict[str, str]) -> Dict[str, bool]:
            return {name: UNKNOWN not in mark_expressions(value) for name, value in env.items()}

        self.known = {**dict.fromkeys(self.given, True), **classify(self.job.shared),
                      **self.names.get(GITHUB_ENV, {}), **classify(step.env), **dict.fromkeys(OF_RUNNER, True)}
        folder, self.folder, self.has_effect = mark_expressions(step.folder), self.checkout, False
        self.folder, self.place, is_first_test = self.locate(folder), (at, 0), at == self.job.test_at
        script = "" if step.condition and rank_script(step.script) < self.rank else self.rewrite(step.written)
        if is_first_test:  # The test command may be in a branch that is passed over.
            script += "\n_tm_tests"
            self.tests += [step.script] * (not self.tests)
            self.exported = dict(self.known)
        return {"script": script, "folder": folder, "env": keep_known(self.project, step.env)}


def keep_known(project: Project, env: Dict[str, str]) -> Dict[str, str]:
    marked = {name: mark_expressions(value) for name, value in keep_valid(project, env).items()}
    return {name: value for name, value in marked.items() if UNKNOWN not in value and not NOT_FOR_STEPS.fullmatch(name)}


def decides_skip(project: Project, folder: str) -> bool:
    """Whether tests seem to be skipped if the folder is absent."""
    return any("skip" in text and re.search(r"""["'/]%s/?["']""" % re.escape(folder), text) and
               re.search(r"(exists|is_?dir)\(", text) for text in read_code(project).texts)


def list_switches(project: Project) -> List[str]:
    """Returns the variables that decide whether a test is skipped."""
    code = read_code(project)
    names = {name for text in code.texts for name in re.findall(r"""(?i)env\w*(?:\.\w+)?[(\[]\s*["'](\w+)""", text)}
    return sorted(name for name, use in find_uses(code, names).items() if use == SWITCH)


def list_loaded(chooser: Chooser, dotenvs: Iterable[str]) -> List[str]:
    """Returns those of the .env files that a launcher, an action or a script loads for the tests."""
    project, texts = chooser.project, list(chooser.tests)
    texts += re.findall(r"uses: .*|dotenv-plugin|UV_ENV_FILE.*", project.read(chooser.job.file) or "")
    if chooser.rank < 2:
        words = ["Makefile", "justfile", "Justfile", "Taskfile.yml", "pyproject.toml", *chooser.tests[0].split()[:9]]
        paths = (chooser.relative(os.path.join(chooser.checkout, word)) for word in words)
        texts += [project.read(path) or "" for path in paths if project.exists(path)]
    lines = [line for text in texts for line in text.splitlines() if LOADS.search(line)]
    named = [path for path in dotenvs
             if any(re.search(r"%s(?![\w.-])" % re.escape(os.path.basename(path)), line) for line in lines)]
    return named or [path for path in dotenvs if lines and os.path.basename(path) == ".env"]


def find_steps(project: Project, ci: Ci, title: str, given: Set[str], fixed: Set[str]) -> Steps:
    """`given` are the variables that have a value from another source, and no step can change those in `fixed`."""
    ranks = [rank_script(step.script) for step in ci.job.steps]
    last = max(at for at, rank in enumerate(ranks) if rank == ranks[ci.job.test_at])
    steps, trial = list(enumerate(ci.job.steps[:last + 1])), Chooser(project, ci, given, None)
    for at, step in steps:
        trial.read_step(at, step)
    # A program that is passed over may fill a new folder, and tests may be skipped only if that is absent.
    filled = max(trial.programs, default=(0, 0))
    trial.undone.update((path, filled) for path, place in trial.folders.items()
                        if place < filled and decides_skip(project, os.path.basename(path)))
    chooser = Chooser(project, ci, given, trial)
    found = [(chooser.read_step(at, step), chooser.has_effect) for at, step in steps]
    missing = sorted({os.path.relpath(path, chooser.checkout) for path in chooser.missing})
    if not any(has_effect for _, has_effect in found):
        return Steps(missing=missing, preparing=chooser.preparing)
    dotenvs = [path for path, names in chooser.names.items()
               if names and chooser.made.get(path) and chooser.is_for_project(path)]
    variables = [*(chooser.names.get(path, {}) for path in [*dotenvs, GITHUB_ENV]), chooser.exported]
    unknown = {name for each in variables for name in each if not each[name]}
    ignored = "|".join([NOT_FROM_JOB.pattern,
                        *map(re.escape, [*list_switches(project), *ci.job.differing, *ci.job.secrets])])
    names = {name for each in variables for name in each if not re.fullmatch(ignored, name)} - unknown
    return Steps({
        "title": title, "checkout": os.path.relpath(chooser.checkout, project.top), "fixed": sorted(fixed),
        "env": keep_known(project, ci.job.shared),
        "steps": [step for at, (step, has_effect) in enumerate(found) if has_effect or at == ci.job.test_at],
        "loaded": [os.path.relpath(path, chooser.checkout) for path in list_loaded(chooser, dotenvs)],
        "ignored": ignored,
    }, Written(names, unknown,
               {chooser.relative(path): chooser.relative(chooser.copied.get(path, path)) for path in dotenvs}),
        missing, chooser.preparing)
