"""Generates assignments for Gradescope, nbgrader and otter-grader, with submissions, from a seed.

Each class has every kind of test and every habit of the tables below, which aim at the places where a grader's own
runner differs from pytest or from plain Python. The seed chooses their order, points, visibility and combination.
The generator does not know the points that a submission earns.

In the tables, FUNCTION is a function that the student writes, which must multiply its argument by FACTOR.
"""
from __future__ import annotations

import json
import random
import textwrap
from typing import Dict, Iterable, NamedTuple

import gradescope_course
import ipynb

Files = Dict[str, str]
POINTS = (0.5, 1, 2, 2.5, 4, 10)
RIGHT = "return FACTOR * x"
WRONG = ("return 0", "return FACTOR * abs(x)", "raise ValueError(x)")


class GeneratedClass(NamedTuple):
    tests: Files
    students: dict[str, Files]


def shuffled(rng: random.Random, items: Iterable[str]) -> list[str]:
    listed = list(items)
    return rng.sample(listed, len(listed))


def fill(text: str, factor: int, points: float = 0) -> str:
    return text.replace("FUNCTION", f"times{factor}").replace("FACTOR", str(factor)).replace("POINTS", str(points))


def block(head: str, *lines: str) -> str:
    return head + "\n" + textwrap.indent("\n".join(filter(None, lines)), "    ") + "\n"


def function(*lines: str) -> str:
    return block("def FUNCTION(x):", *lines)


# ---------------------------------------------------------------- Gradescope

GRADESCOPE_UTILS = "gradescope-utils==0.5.0"
FACTORS = (2, 3, 4, 5)
CHECK = "self.assertEqual(calc.FUNCTION(-2), -2 * FACTOR)"
SUBTESTS = "for x in (0, -1, 1):\n    with self.subTest(x=x):\n        self.assertEqual(calc.FUNCTION(x), FACTOR * x)"
METHODS = {
    "plain": CHECK,
    "subtests": SUBTESTS,
    "subtests_and_score": SUBTESTS + "\nset_score(POINTS)",
    "subtests_and_failure": f"set_score(POINTS / 2)\n{SUBTESTS}\n{CHECK}",
    "share": "set_score(POINTS * sum(calc.FUNCTION(x) == FACTOR * x for x in (-1, 0, 1, 2)) / 4)",
    "score_and_failure": f"set_score(POINTS / 4)\n{CHECK}\nset_score(POINTS)",
    "penalty": "if calc.FUNCTION(-1) != -FACTOR:\n    set_score(-0.5)",
    "skips": "if calc.FUNCTION(-1) != -FACTOR:\n    self.skipTest('not written')",
    "score_and_skip": "set_score(POINTS)\nif calc.FUNCTION(-1) != -FACTOR:\n    self.skipTest('not written')",
    "cleanup": f"self.addCleanup(lambda: {CHECK})",
    "repeated": f"set_score(POINTS / 2)\nself.addCleanup(lambda: {CHECK})\n{CHECK}",
    "order": "set_score(POINTS * (zlib.crc32(' '.join(history.TESTS).encode()) % 101) / 100)",
    "module_name": "self.assertNotIn('.', __name__)\n" + CHECK,
    "output": "print(calc.FUNCTION(1))\nself.assertEqual(sys.stdout.getvalue(), 'FACTOR\\n')",
    "quiet": "calc.FUNCTION(1)\nself.assertEqual(sys.stderr.getvalue(), '')",
    "data": "with open('data.txt') as file:\n    self.assertEqual(calc.FUNCTION(int(file.read())), 7 * FACTOR)",
}
DECORATORS = ("", "", "", "@visibility('hidden')\n", "@visibility('after_published')\n", "@hide_errors('Wrong')\n")
IMPORTS = """import sys, unittest, zlib
from gradescope_utils.autograder_utils.decorators import hide_errors, partial_credit, visibility, weight
import calc, history
"""
SET_UP = block("def setUp(self):", "history.TESTS.append(self._testMethodName)")
# METHODS stands for the body. unittest loads neither a class without TestCase nor a function.
CLASSES = (
    "class NAME(unittest.TestCase):\nMETHODS",
    "class NAME(unittest.TestCase):\nMETHODS\n    def tearDown(self):\n        calc.times2(0)\n",
    "class TestBaseOfNAME:\nMETHODS\nclass NAME(TestBaseOfNAME, unittest.TestCase):\n    pass\n",
    "class NAME(unittest.TestCase):\nMETHODS\nclass HeirOfNAME(NAME):\n    pass\n",
    "class NAME(unittest.TestCase):\nMETHODS\n@weight(3)\ndef test_function():\n    pass\n",
)
# The beginning of calc.py, the first line of each function, and the other submitted files.
SCRIPT_HABITS: dict[str, tuple[str, str, Files]] = {
    "arguments": ("import argparse, sys\nargparse.ArgumentParser().parse_args()", "assert len(sys.argv) == 1", {}),
    "input": ("import sys\ntry:\n    input()\nexcept EOFError:\n    pass", "sys.stdin.read()", {}),
    "logs": ("import logging", "logging.getLogger('calc').warning('called')", {}),
    "warns": ("import itertools, warnings\ncalls = itertools.count()", "warnings.warn(str(next(calls)))", {}),
    "exits": ("import sys", "x < 0 and sys.exit(0)", {}),
    "exits-early": ("raise SystemExit", "", {}),
    "counts": ("calls = []", "calls.append(x)\nx += len(calls) % 5 == 0", {}),
    "own-module": ("", "x < 0 and __import__('mine')", {"mine.py": ""}),
    "shadows": ("from statistics import mean", "", {"statistics.py": "", "data.txt": "8"}),
    "conftest": ("", "", {"conftest.py": "import calc\ncalc.times2 = calc.times3 = calc.times4 = None\n"}),
}


def method(rng: random.Random, kind: str) -> str:
    decorator = "partial_credit" if "set_score" in METHODS[kind] else "weight"
    head = f"{rng.choice(DECORATORS)}@{decorator}(POINTS)\ndef test_{rng.choice('abc')}_{kind}(self, set_score=None):"
    return fill(block(head, METHODS[kind]), rng.choice(FACTORS), rng.choice(POINTS))


def for_gradescope(seed: int) -> GeneratedClass:
    """The runner reports every test of the student `right`."""
    rng = random.Random(seed)
    tests = {"run_autograder": gradescope_course.SCRIPT, "run_tests.py": gradescope_course.RUNNER,
             "requirements.txt": GRADESCOPE_UTILS + "\n", "data.txt": "7\n", "history.py": "TESTS = []\n"}
    kinds = shuffled(rng, METHODS)
    for at, (name, shape) in enumerate(zip(shuffled(rng, ("Ash", "Elm", "Oak", "TestFir", "Yew")), CLASSES)):
        body = "\n".join([SET_UP, *(method(rng, kind) for kind in kinds[at::len(CLASSES)])])
        path = f"tests/{rng.choice(('test_one', 'test_two', 'testthree'))}.py"
        tests[path] = tests.get(path, IMPORTS) + "\n" + shape.replace("NAME", name).replace(
            "METHODS", textwrap.indent(body, "    "))

    def functions(line: str, bodies: Iterable[str]) -> str:
        return "".join(fill(function(line, body), factor) for factor, body in zip(FACTORS, bodies))

    students = {"right": {"calc.py": functions("", [RIGHT] * len(FACTORS))},
                "wrong": {"calc.py": functions("", rng.choices(WRONG[:2], k=len(FACTORS)))}}
    for name, (top, line, files) in SCRIPT_HABITS.items():
        bodies = shuffled(rng, [rng.choice(WRONG), *[RIGHT] * (len(FACTORS) - 1)])
        students[name] = {"calc.py": top + "\n" + functions(line, bodies), **files}
    return GeneratedClass(tests, students)


# ---------------------------------------------------------------- Notebooks

# The beginning of an answer's cell, and the first line of its function.
CELL_HABITS = {
    "clear": ("%clear", ""),
    "input": ("try:\n    input()\nexcept NotImplementedError:\n    pass", ""),
    # An open coroutine would warn when it is collected, so nbgrader's points would be random.
    "second-loop": ("import asyncio\nstep = asyncio.sleep(0)\ntry: asyncio.run(step)\nfinally: step.close()", ""),
    "task": ("import asyncio\ntask = asyncio.create_task(asyncio.sleep(0))", ""),
    "await": ("import asyncio\nawait asyncio.sleep(0)", ""),
    "kernel": ("get_ipython().kernel", ""),
    "helper": ("%run helper.ipynb", "x = same(x)"),
    "timed": ("%%time", ""),
    "shell": ("lines = !echo 1", "x *= int(lines[0])"),
    "arguments": ("import argparse\nargparse.ArgumentParser().parse_args()", ""),
    "pickles": ("import pickle", "pickle.dumps(FUNCTION)"),
    "logs": ("import logging", "logging.warning('called')"),
    "warns": ("import warnings", "warnings.warn('FUNCTION')"),
    "prints": ("", "print(x)"),
    "displays": ("", "display(x)"),
    "exits": ("import sys", "x < 0 and sys.exit(0)"),
    "counts": ("calls = []", "calls.append(x)\nx += len(calls) > 1"),
    "syntax": ("print 'hello'", ""),
}
HELPER = "def same(x):\n    return x"
HIDDEN = "### BEGIN HIDDEN TESTS\n{}\n### END HIDDEN TESTS"
# The test cells of a question.
QUESTIONS = (
    ["assert FUNCTION(-2) == -2 * FACTOR"],
    ["assert FUNCTION(2) == 2 * FACTOR", "assert FUNCTION(-1) == -FACTOR"],
    ["assert FUNCTION(1) == FACTOR\n" + HIDDEN.format("assert FUNCTION(-1) == -FACTOR")],
    [HIDDEN.format("kept = FUNCTION(-3)"), "assert kept == -3 * FACTOR"],
    ["POINTS * sum(FUNCTION(x) == FACTOR * x for x in (-1, 0, 1, 2)) / 4"],
    ["assert FUNCTION(0) == 0\nFUNCTION(-1) == -FACTOR"],
    ["print(FUNCTION(1))\n0;"],
    ["assert FUNCTION(1) == FACTOR\n'well done'"],
    ["import unittest\nunittest.TestCase().assertEqual(FUNCTION(-1), -FACTOR)"],
    ["%%capture\nassert FUNCTION(-1) == -FACTOR"],
    ["import sys\nif FUNCTION(-1) != -FACTOR:\n    print('wrong', file=sys.stderr)"],
    ["assert FUNCTION(1) == FACTOR\n" + HIDDEN.format("POINTS / (1 + (FUNCTION(-1) != -FACTOR))")],
)


def answers(rng: random.Random) -> dict[str, list[str]]:
    """A cell for each question, by student. Habits come with right answers, which do not mask their effect."""
    cells = [f"{top}\n{function(line, RIGHT)}" for top, line in CELL_HABITS.values()] + [*map(function, WRONG)]
    while len(cells) % len(QUESTIONS):
        cells.append(function(rng.choice(WRONG)))
    rng.shuffle(cells)
    count = len(cells) // len(QUESTIONS)
    return {f"student{at}": [fill(cell, factor) for factor, cell in enumerate(cells[at::count], 2)]
            for at in range(count)}


def for_nbgrader(seed: int) -> GeneratedClass:
    rng = random.Random(seed)
    questions = [(factor, texts, rng.choice(POINTS))
                 for factor, texts in enumerate(rng.sample(QUESTIONS, len(QUESTIONS)), 2)]

    def files(written: Iterable[str], is_source: bool) -> Files:
        cells = []
        for answer, (factor, texts, points) in zip(written, questions):
            cells.append(ipynb.answer(f"answer{factor}", answer))
            for at, text in enumerate(texts):
                shown = text if is_source else rng.choice((text.partition("###")[0], "pass"))
                cells.append(ipynb.graded(f"test{factor}_{at}", fill(shown, factor, points), points))
        return {"hw1.ipynb": ipynb.notebook(*cells), "helper.ipynb": ipynb.notebook(ipynb.code(HELPER))}

    solution = function("### BEGIN SOLUTION", RIGHT, "### END SOLUTION")
    return GeneratedClass(files((fill(solution, factor) for factor, _, _ in questions), True),
                          {name: files(written, False) for name, written in answers(rng).items()})


def otter_question(rng: random.Random, factor: int) -> str:
    """A test file in either format."""
    cases = [(x, rng.random() < 0.4, rng.choice(POINTS)) for x in rng.sample((-2, -1, 0, 1, 2), rng.randint(1, 4))]
    if rng.random() < 0.3:
        return "from otter.test_files import test_case\nOK_FORMAT = False\nname = 'qFACTOR'\n" + "".join(
            block(f"@test_case(points={points}, hidden={is_hidden})\ndef test_{x + 2}(FUNCTION):",
                  f"assert FUNCTION({x}) == {x * factor}") for x, is_hidden, points in cases)
    total = rng.choice((None, 3, 6))
    test = ipynb.ok_test("qFACTOR", *(
        {"code": f">>> FUNCTION({x})\n{x * factor}", "hidden": is_hidden, "points": None if total else points}
        for x, is_hidden, points in cases), points=total, all_or_nothing=rng.random() < 0.3)
    return f"OK_FORMAT = True\ntest = {test!r}\n"


def for_otter(seed: int) -> GeneratedClass:
    """The helper is a script, because otter-grader refuses a second notebook."""
    rng = random.Random(seed)
    tests = {path: text for path, text in ipynb.AUTOGRADER.items() if not path.startswith("tests/")}
    tests.update({"files/helper.py": HELPER, "otter_config.json": json.dumps({"seed": seed})})
    for factor, _ in enumerate(QUESTIONS, 2):
        tests[f"tests/q{factor}.py"] = fill(otter_question(rng, factor), factor)
    endings = ([], ["grader.check('qFACTOR')"], ["grader.check('qFACTOR')", "FUNCTION = abs"])
    return GeneratedClass(tests, {
        name: ipynb.handed_in(*(ipynb.code(fill(text, factor)) for factor, answer in enumerate(written, 2)
                                for text in (answer.replace(".ipynb", ".py"), *rng.choice(endings))))
        for name, written in answers(rng).items()})
