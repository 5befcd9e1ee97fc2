"""Parses a command line that runs pytest or Django's test runner, and translates it into arguments for pytest.

The modules for tox and for workflows use it. It opens no file: callers pass a function `exists`.
"""
import os
import re
import shlex
from itertools import groupby, takewhile
from typing import Callable, Dict, Iterator, List, NamedTuple, Tuple

PYTHON = re.compile(r"python[\d.]*")
COVERAGE = re.compile(r"coverage[\d.-]*")
DJANGO = re.compile(r"django|django-admin(\.py)?|manage(\.py)?")
INSTALLER = re.compile(r"(?<![\w.-])(?:(?:pip[\d.]*|uv|poetry|pdm|pipenv|flit|conda|mamba|maturin|setup\.py) "
                       r"(?:[^ ;&|]+ ){0,4}(?:install|uninstall|sync|add|develop)|pip-sync|easy_install)(?![\w.-])")
# Starts a command in the environment that a tool has installed.
LAUNCHER = re.compile(r"\b(?:uv|poetry|pipenv|pdm|hatch) +run +"
                      r"(?:(?:-p|--(?:with|group|extra|env-file|python|package|project)) +\S+ +|-\S+ +){0,9}")
SEPARATOR = re.compile(r"[();|&]+")
BRANCHES = re.compile(r"\|\|(?! *(true|:|exit|echo))|^ *(\[|test )")

# Each of the patterns VALUED_* matches the options that take the next word as their value.
VALUED_LAUNCHER = re.compile(r"-[WX]|--(source|omit|include|rcfile|data-file|concurrency|context|debug)")
VALUED_DJANGO = re.compile(r"-[kptv]|--(settings|pythonpath|pattern|(exclude-)?tag|verbosity|parallel|shuffle|durations"
                           r"|testrunner|top-level-directory|configuration)")
VALUED_REPORTING = (r"-[rn]|--(cov|cov-(report|context)|junit-?(xml|prefix)|html|result-?log|report-log|alluredir|tb"
                    r"|color|durations(-min)?|verbosity|show-capture|basetemp|maxfail|(num|max)processes|dist)")
VALUED_PYTEST = re.compile(VALUED_REPORTING + r"|-[kmpocW]|--(ignore(-glob)?|deselect|rootdir|confcutdir|config-file"
                           r"|override-ini|doctest-glob|import-mode|d[sc]|cov-(config|fail-under))")
# These options change no outcome: they shape a report, end the run early, or divide the work.
REPORTING = re.compile(VALUED_REPORTING + r"|-[vqlx]|--(verbose|quiet|showlocals|exitfirst|no-header|no-summary"
                       r"|cov-(append|branch)|no-cov-on-fail|self-contained-html|disable-(pytest-)?warnings)")
DJANGO_REPORTING = re.compile(r"-[vbt]|--(verbosity|no-?input|failfast|parallel|keepdb|buffer|timing|durations"
                              r"|traceback|(no|force)-color|top-level-directory)")
DJANGO_SELECTING = ("-p", "--pattern", "--tag", "--exclude-tag")


class Invocation(NamedTuple):
    """A command after launchers such as `python`, `python -m` and `coverage run` have been stripped."""
    program: str  # a path or a module
    words: List[str]
    flags: List[str]  # the interpreter's flags, each joined with its value

    @property
    def name(self) -> str:
        return os.path.basename(self.program)

    @property
    def is_django(self) -> bool:
        return bool(DJANGO.fullmatch(self.name)) and self.words[:1] == ["test"]

    @property
    def is_test(self) -> bool:
        return self.is_django or self.name in ("pytest", "py.test") and \
            {"--version", "-V", "--collect-only", "--co"}.isdisjoint(self.words)


class Argument(NamedTuple):
    """An option with its value, or a positional argument."""
    name: str  # the option, such as "-k"; "" for a positional argument
    value: str
    words: List[str]  # the words to pass to pytest


class TestCommand(NamedTuple):
    """A test command, translated for pytest. `left_out` names the options that have no translation."""
    arguments: List[Argument]
    env: Dict[str, str]
    import_paths: List[str]
    left_out: List[str]


def split_lines(script: str) -> List[str]:
    return re.sub(r"(?s)\$\{\{.{0,500}?\}\}", "$VALUE", script).replace("\\\n", " ").splitlines()


def split_script(script: str) -> Iterator[Tuple[List[str], bool]]:
    """Yields the words of each command, and whether the shell may pass over it: in a branch, or in a here-document."""
    depth, end = 0, ""
    for line in split_lines(script):
        for words in filter(None, split_commands(line)):
            depth += 0 if end else (words[0] in ("if", "case")) - (words[0] in ("fi", "esac"))
            yield words, bool(depth or end or BRANCHES.search(line))
        document = re.search(r"(?<!<)<<-? *['\"]?([A-Za-z_]+)", line)
        end = "" if line.strip() == end else end or (document[1] if document else "")


def split_commands(script: str) -> Iterator[List[str]]:
    """Yields the words of each command, without redirections. A line with a broken quotation is left out."""
    for line in split_lines(script):
        lexer = shlex.shlex(line, posix=True, punctuation_chars="();|&")
        lexer.whitespace_split = True
        try:
            runs = [list(words) for separator, words in groupby(lexer, SEPARATOR.fullmatch) if not separator]
        except ValueError:
            continue
        for words in (list(takewhile(lambda word: not re.match(r"\d?[<>]", word), run)) for run in runs):
            yield from split_commands(words[2]) if words[2:] and words[0] in ("sh", "bash") and words[1] == "-c" \
                else [words]


def is_installer(command: List[str]) -> bool:
    return bool(INSTALLER.search(" ".join(command)))


def parse_invocation(command: List[str]) -> Invocation:
    """Strips the launchers from a command, and the leading "-" by which tox ignores its exit code."""
    words = command[1:] if command[:1] == ["-"] else list(command)
    flags: List[str] = []
    while words:
        is_python = PYTHON.fullmatch(os.path.basename(words[0]))
        if not is_python and not (COVERAGE.fullmatch(os.path.basename(words[0])) and words[1:2] == ["run"]):
            return Invocation(words[0], words[1:], flags)
        del words[:1 if is_python else 2]
        while words and words[0].startswith("-") and words[0] != "-c":
            word = words.pop(0)
            module = re.fullmatch(r"-([bBEIOsu]*)m(.*)", word)
            if module:
                word = module[1] and "-" + module[1]
                words[:0] = filter(None, [module[2]])
            elif words and VALUED_LAUNCHER.fullmatch(word):
                word += words.pop(0)
            if word and is_python:
                flags.append(word)
    return Invocation("", [], flags)


def split_arguments(words: List[str], takes_value: Callable[[str, str], object]) -> Iterator[Argument]:
    """Groups words into arguments. `takes_value(option, word)` says whether the next word is the option's value."""
    pending = [word for word in words if word != "--"]
    while pending:
        word = pending.pop(0)
        if re.match(r"-[vqlxs][A-Za-z]", word):
            word, pending = word[:2], ["-" + word[2:], *pending]
        name = word.partition("=")[0] if word.startswith("--") else word[:2]
        if not word.startswith("-"):
            yield Argument("", word, [word])
        elif word == name and pending and not pending[0].startswith("-") and takes_value(name, pending[0]):
            yield Argument(name, pending[0], [word, pending.pop(0)])
        else:
            yield Argument(name, word[len(name):].lstrip("="), [word])


def read_flags(flags: List[str]) -> Tuple[Dict[str, str], List[str]]:
    """Returns the environment variables that replace the interpreter's flags, and the flags that cannot be replaced."""
    env = {"PYTHONWARNINGS": ",".join(flag[2:] for flag in flags if flag.startswith("-W")),
           "PYTHONDEVMODE": "1" if "-Xdev" in flags else ""}
    return ({name: value for name, value in env.items() if value},
            ["Python's flag " + flag for flag in flags if not re.fullmatch(r"-W.*|-Xdev|-[BEIsu]+", flag)])


def read_pytest(invocation: Invocation, exists: Callable[[str], bool]) -> TestCommand:
    """Parses a pytest command, and drops its reporting options. The word after an unknown option counts as its value
    unless it is a path that `exists`."""
    def takes_value(name: str, word: str) -> object:
        return VALUED_PYTEST.fullmatch(name) or not (
            REPORTING.fullmatch(name) or name in ("-s", "--pyargs") or exists(word.partition("::")[0]))

    env, left_out = read_flags(invocation.flags)
    arguments = [one for one in split_arguments(invocation.words, takes_value) if not REPORTING.fullmatch(one.name)]
    env.update(("DJANGO_SETTINGS_MODULE", one.value) for one in arguments if one.name == "--ds")
    return TestCommand(arguments, env, [], left_out)


def read_django(invocation: Invocation, exists: Callable[[str], bool], roots: List[str]) -> TestCommand:
    """Returns the arguments with which pytest-django runs the same tests. `roots` are the folders on the import path.
    Raises ValueError for an unknown label."""
    def pop_values(*names: str) -> List[str]:
        values = [one.value for one in rest if one.name in names]
        rest[:] = [one for one in rest if one.name not in names]
        return values

    rest = list(split_arguments(invocation.words[1:], lambda name, _: VALUED_DJANGO.fullmatch(name)))
    env, left_out = read_flags(invocation.flags)
    env.update(("DJANGO_SETTINGS_MODULE", value) for value in pop_values("--settings"))
    env.update(("DJANGO_CONFIGURATION", value) for value in pop_values("--configuration"))
    folders = pop_values("--pythonpath")
    if invocation.name == "manage.py":
        folders.append(os.path.dirname(invocation.program) or ".")
    tags = " or ".join(pop_values("--tag"))
    # Django runs only the classes of unittest, which pytest collects whatever their names are.
    options = [("-o", "python_files=" + ["test*.py", *pop_values("-p", "--pattern")][-1]),
               ("-o", "python_classes="), ("-o", "python_functions="),
               ("-m", " and ".join((["(%s)" % tags] if tags else []) +
                                   ["not " + tag for tag in pop_values("--exclude-tag")]))]
    paths = [find_label(label, folders + roots, exists) for label in pop_values("")] or ["."]
    return TestCommand([Argument(name, value, [name, value]) for name, value in options if value] +
                       [Argument("", path, [path]) for path in paths], env, folders,
                       left_out + [shlex.join(one.words) for one in rest if not DJANGO_REPORTING.fullmatch(one.name)])


def find_label(label: str, folders: List[str], exists: Callable[[str], bool]) -> str:
    """Turns a label of Django, such as shop.tests.Cart.test_sum, into a path or a node id."""
    if exists(label):
        return label
    parts = label.split(".")
    for folder in (".", *folders):
        if exists(os.path.join(folder, *parts)):
            return os.path.normpath(os.path.join(folder, *parts))
        for count in range(len(parts), max(len(parts) - 3, 0), -1):
            file = os.path.normpath(os.path.join(folder, *parts[:count]) + ".py")
            if exists(file):
                return "::".join([file, *parts[count:]])
    raise ValueError("names the tests %s, which are not among the project's files" % label)
