"""The format for pairs of files: the student's program reads NAME.in, and must print NAME.out or NAME.ans.

At the upload, survey() makes each pair a module with one test, and takes the files out of the tree so that the program
cannot read the answers. In a job, cases() runs the program in a child process and compares its output.
"""
from __future__ import annotations

import itertools
import math
import os
import re
import sys
from typing import Any, Iterator, NamedTuple

from . import Case, Failure, Found, Job, Module, Test, Tree, _shell

KEYS = ("pairs", "program", "compare", "ignore_case", "tolerance")
TITLE = "pairs of input and output files"
TEST = "output"
ANSWERS = (".ans", ".out")  # If both files exist, the first extension wins.
NUMBER = re.compile(r"(?a)[-+]?(?:\d+(?:\.\d+)?|\.\d+)(?:[eE][-+]?\d+)?")
NO_PROGRAM = re.compile(r"(?i)(__init__|setup|conftest|tests?|test_.*|.*_test)\.py")


class Rules(NamedTuple):
    """The options of testmesh.ini that select the program and control the comparison."""
    program: str = ""
    by_words: bool = False
    ignores_case: bool = False
    tolerance: float | None = None  # the allowed error of numbers: absolute up to 1, and relative above


# The survey

def read_rules(tree: Tree) -> Rules:
    program = tree.options.get("program", "").replace("\\", "/")
    compare = tree.options.get("compare", "lines").lower()
    tolerance = tree.options.get("tolerance", "0").replace(",", ".")
    if "program" in tree.options and not program.endswith(".py"):
        tree.refuse("program", "must be a Python file, such as main.py")
    if compare not in ("lines", "words"):
        tree.refuse("compare", "must be lines or words")
    if not NUMBER.fullmatch(tolerance) or not 0 <= float(tolerance) < math.inf:
        tree.refuse("tolerance", "must be a number such as 0.001 or 1e-6")
    return Rules(program and os.path.normpath(program), compare == "words", bool(_shell.read_flag(tree, "ignore_case")),
                 float(tolerance) if "tolerance" in tree.options else None)


def survey(tree: Tree) -> Found | None:
    files: dict[str, dict[str, str]] = {}  # by name and extension
    for path in tree.paths:
        name, extension = os.path.splitext(path)
        if extension.lower() in (".in", *ANSWERS) and "/." not in "/" + path:
            files.setdefault(name, {})[extension.lower()] = path
    pairs = {each[".in"]: [each[end] for end in ANSWERS if end in each]
             for each in files.values() if ".in" in each and len(each) > 1}
    is_wanted = _shell.read_flag(tree, "pairs")
    if not pairs or is_wanted is False:
        return None
    is_wanted = is_wanted or "program" in tree.options
    if tree.modules and not is_wanted:
        return warn_of_unused_pairs(tree, next(iter(pairs)))
    unpaired = [path for name, each in files.items() if each.get(".in") not in pairs for path in each.values()
                if not re.search(r"(?i)(manifest|requirements.*)$", name)]
    warnings = ["%s has two different answers; %s counts" % (path, answers[0])
                for path, answers in pairs.items() if len(set(map(tree.text, answers))) > 1]
    if unpaired:
        warnings.append("no test is made of %s: a test needs NAME.in, and NAME.out or NAME.ans" %
                        _shell.abbreviate_list(unpaired))
    return Found(TITLE, [Module(path, [Test(TEST)], data=[tree.exact_text(path), tree.exact_text(answers[0])])
                         for path, answers in pairs.items()],
                 removed=[*pairs, *(each[end] for each in files.values() for end in ANSWERS if end in each)],
                 data=read_rules(tree), warnings=warnings, is_isolated=True, is_fallback=not is_wanted)


def warn_of_unused_pairs(tree: Tree, example: str) -> Found | None:
    """Handles pairs beside Python test modules, where they count as data. Returns a warning only if no test seems to
    read them."""
    sources = [path for path in tree.paths if path.endswith(".py")]
    if any(re.search(r"""(?i)[."'](in|out|ans)["']""", tree.text(path)) for path in sources):
        return None
    return Found("", warnings=[
        "pairs of files such as %s are taken for data of the other tests; pairs = yes in testmesh.ini runs them, and "
        "pairs = no removes this note" % example])


# Comparing

def is_same_word(expected: str, actual: str, rules: Rules) -> bool:
    if expected == actual or (rules.ignores_case and expected.casefold() == actual.casefold()):
        return True
    if rules.tolerance is None or not (NUMBER.fullmatch(expected) and NUMBER.fullmatch(actual)):
        return False
    want, got = float(expected), float(actual)
    # The last factor allows for rounding errors, so that 0.3 is within 0.1 of 0.4.
    limit = rules.tolerance * max(1, abs(want)) * (1 + 1e-9)
    return abs(want - got) <= limit < math.inf


def is_same(expected: str, actual: str, rules: Rules) -> bool:
    """Compares two lines or two words. With a tolerance, numbers are also recognised beside punctuation: "(1.0,
    2.0)"."""
    if rules.tolerance is None or expected == actual:
        return is_same_word(expected, actual, rules)
    want, got = (re.findall(NUMBER.pattern + "|.", text) for text in (expected, actual))
    return len(want) == len(got) and all(is_same_word(a, b, rules) for a, b in zip(want, got))


def find_difference(expected: str, actual: str, rules: Rules) -> str | None:
    """Describes the first line of the output that differs, or returns None. Trailing whitespace does not count."""
    want, got = ([line.rstrip() for line in re.split(r"\r\n?|\n", text.rstrip())] if text.strip() else []
                 for text in (expected, actual))

    def list_parts(lines: list[str]) -> Iterator[tuple[int, str]]:
        return ((at, part) for at, line in enumerate(lines) for part in (line.split() if rules.by_words else [line]))

    for a, b in itertools.zip_longest(list_parts(want), list_parts(got)):
        if not (a and b and is_same(a[1], b[1], rules)):
            return _shell.describe_difference((b[0] if b else len(got)) + 1, a and a[1], b and b[1])
    return None


# Running

def find_program(job: Job, name: str) -> str:
    """Returns the program to run: the file `name` in any folder or, without a name, the student's only Python file or
    main.py. Raises Failure if it is missing or ambiguous."""
    paths = [path for path in Tree(job.root).paths if path.lower().endswith(".py") and "/." not in "/" + path]
    own = [path for path in paths if path not in job.given]
    programs = [path for path in own if not NO_PROGRAM.fullmatch(os.path.basename(path))] or own
    if not name and len(programs) == 1:
        return programs[0]
    wanted = name or "main.py"
    named = [path for path in (paths if name else own) if ("/" + path).endswith("/" + wanted)]
    if wanted in named or len(named) == 1:
        return wanted if wanted in named else named[0]
    if named:
        raise Failure("several files are named %s: %s" % (wanted, _shell.abbreviate_list(named)))
    if name or not programs:
        raise Failure("the submission has no " + (name or "Python file"))
    raise Failure("the submission has several Python files, and none is named main.py: " +
                  _shell.abbreviate_list(programs))


def cases(job: Job, module: Module) -> list[Case]:
    rules = Rules(*job.data)
    given, expected = module.data
    program: str | Failure
    try:
        # Search before any test runs, because the program may write Python files.
        program = find_program(job, rules.program)
    except Failure as failure:
        program = failure

    def run(item: Any) -> None:
        if isinstance(program, Failure):
            raise program
        result = _shell.run([sys.executable, os.path.join(".", program)], job.root, given)
        summary = _shell.describe_crash(program, result) if result.code else \
            find_difference(expected, result.out, rules)
        if summary:
            raise Failure(_shell.describe_input(given) + summary + _shell.format_section("input", given) +
                          _shell.format_section("output", result.out) +
                          _shell.format_section("error output", result.err, is_end=True))

    return [(TEST, run)]
