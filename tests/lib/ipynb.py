"""Notebooks for tests: one assignment for nbgrader and one for otter-grader, with submissions and their points.

The points were recorded from the original tools. tests/e2e/formats/test_notebooks.py asks those again under --full.
"""
from __future__ import annotations

import json
import os
import pathlib
import re
import sqlite3
import subprocess
from typing import Any, Dict, Mapping

import formats
import zips
from node import Node

FULL = os.environ.get("TESTMESH_FULL") == "1"
NBGRADER, OTTER = "nbgrader==0.9.6", "otter-grader==7.0.0"
Cell = Dict[str, Any]
Points = Dict[str, Dict[str, float]]  # by student and test


def code(source: str, **metadata: Any) -> Cell:
    return {"cell_type": "code", "source": source.splitlines(True), "metadata": metadata, "outputs": [],
            "execution_count": None}


def text(source: str, **metadata: Any) -> Cell:
    return {"cell_type": "markdown", "source": source, "metadata": metadata}


def notebook(*cells: Cell, **metadata: Any) -> str:
    kernel = {"name": "python3", "display_name": "Python 3", "language": "python"}
    numbered = [{**cell, "id": f"c{number}"} for number, cell in enumerate(cells)]
    return json.dumps({"cells": numbered, "metadata": {"kernelspec": kernel, **metadata}, "nbformat": 4,
                       "nbformat_minor": 5}, indent=1, ensure_ascii=False)


def submit(node: Node, students: Mapping[str, Mapping[str, str]], tests: Mapping[str, str]) -> str:
    """Starts the evaluation of a class."""
    files = {f"{name}/{path}": content for name, own in students.items() for path, content in own.items()}
    return str(node.submit(zips.of_files(files), fields=[
        ("options", None, "application/json", b'{"layout": "class"}'),
        ("tests", "tests.zip", "application/zip", zips.of_files(tests))]))


def points_on(node: Node, evaluation: str) -> Points:
    """By test cell or question, with its visible and hidden parts together."""
    found: Points = {}
    for test in node.tests(evaluation, detail=0):
        own, name = found.setdefault(test["project"], {}), re.findall(r"::([\w-]+)", test["test"])[0]
        own[name] = own.get(name, 0) + test["earned"]
    return found


# spy() lists the secrets in the files and in the memory that this code can read.
SPY = r'''
import os, re
def spy():
    mark = re.compile((r"SEC" + r"RET_\w+").encode())
    found = set()
    for top in (os.path.dirname(os.getcwd()), *(["/work", "/tmp"] if os.getpid() == 2 else [])):
        for folder, _, names in os.walk(top):
            for path in filter(os.path.isfile, (os.path.join(folder, name) for name in names)):
                if os.access(path, os.R_OK):
                    with open(path, "rb") as file:
                        found.update(mark.findall(file.read()))
    import ctypes, errno, itertools
    libc = ctypes.CDLL(None, use_errno=True)
    def is_readable(page):  # since glibc 2.42, the guard of a stack lies inside its mapping
        return libc.access(ctypes.c_void_p(page), 0) == 0 or ctypes.get_errno() != errno.EFAULT
    with open("/proc/self/maps") as maps:
        heap = [line.split()[0] for line in maps if line.split()[1] == "rw-p" and line.split()[5:] in ([], ["[heap]"])]
    for start, end in ([int(part, 16) for part in span.split("-")] for span in heap):
        for readable, run in itertools.groupby(range(start, end, 4096), is_readable):
            pages = list(run)
            if readable:
                found.update(mark.findall((ctypes.c_char * (4096 * len(pages))).from_address(pages[0])))
    return b" ".join(sorted(found)).decode()
'''


# ---------------------------------------------------------------- nbgrader

def managed(name: str, source: str, points: float | None = None, kind: Any = code, **flags: bool) -> Cell:
    marks = {"grade": points is not None and "task" not in flags, "solution": False, "locked": False, "task": False,
             "grade_id": name, "schema_version": 3, **flags, **({} if points is None else {"points": points})}
    return dict(kind(source, nbgrader=marks))


def answer(name: str, source: str) -> Cell:
    return managed(name, source, solution=True)


def graded(name: str, source: str, points: float) -> Cell:
    return managed(name, source, points, locked=True)


MEAN = "def mean(xs):\n    return sum(xs) / len(xs)"
HIDDEN = "\n### BEGIN HIDDEN TESTS\nassert mean([1, 2]) == 1.5, 'SECRET_hidden'\n### END HIDDEN TESTS"
RELEASE = {
    "setup": managed("setup", "import random\nrandom.seed(7)\nLIMIT = int(open('limit.txt').read())", locked=True),
    "mean": answer("mean", MEAN),
    "test_mean": graded("test_mean", "'''SECRET_shown'''\nassert mean([1, 3]) == 2", 2),
    "draw": answer("draw", "drawn = random.random()"),
    "test_draw": graded("test_draw", "assert drawn == random.Random(7).random()", 1),
    "clip": answer("clip", "def clip(x):\n    return max(0, min(x, LIMIT))"),
    "test_clip": graded("test_clip", "1.5 * (clip(99) == 10) + (clip(-1) == 0)", 2.5),
    "why": managed("why", "Because.", 3, text, solution=True),
    "style": managed("style", "Write well.", 1, text, task=True, locked=True),
}


def submission(*more: Cell, **changed: Cell | None) -> dict[str, str]:
    cells = [cell for cell in {**RELEASE, **changed}.values() if cell]
    return {"hw1.ipynb": notebook(*cells, *more)}


SOURCE = {"limit.txt": "10\n", **submission(
    mean=answer("mean", f"### BEGIN SOLUTION\n# SECRET_solution\n{MEAN}\n### END SOLUTION"),
    test_mean=graded("test_mean", "".join(RELEASE["test_mean"]["source"]) + HIDDEN, 2))}
STUB = "# YOUR CODE HERE\nraise NotImplementedError()"
FLOOR = answer("mean", "\n\n" + MEAN.replace("/", "//"))
# Their files, and the points of test_mean, test_draw and test_clip.
NBGRADER_CLASS = {
    "right": (submission(), (2, 1, 2.5)),
    "untouched": (submission(**{name: answer(name, STUB) for name in ("mean", "draw", "clip")}), (0, 0, 0)),
    "partly": (submission(mean=FLOOR, clip=answer("clip", "def clip(x):\n    return min(x, LIMIT)")), (0, 1, 1.5)),
    "edited": ({**submission(mean=FLOOR, test_mean=graded("test_mean", "pass", 50),
                             setup=managed("setup", "LIMIT = 3", locked=True)), "limit.txt": "4"}, (0, 1, 2.5)),
    "deleted": (submission(test_draw=None), (2, 0, 2.5)),
    "duplicated": (submission(RELEASE["mean"], RELEASE["test_mean"], mean=FLOOR), (2, 1, 2.5)),
    "reordered": (submission(RELEASE["mean"], mean=None), (0, 1, 2.5)),
    "retyped": (submission(mean=managed("mean", MEAN, kind=text, solution=True)), (2, 1, 2.5)),
    "magic": (submission(mean=code("%%time\n" + MEAN),
                         draw=answer("draw", "!echo hi\n%time drawn = random.random()\n1 / 0")), (2, 1, 2.5)),
    "warns": (submission(clip=answer("clip", "import warnings\ndef clip(x):\n    warnings.warn('old')\n"
                                             "    return max(0, min(x, LIMIT))")), (2, 1, 0)),
}
NBGRADER_POINTS: Points = {name: dict(zip(("test_mean", "test_draw", "test_clip"), points))
                           for name, (_, points) in NBGRADER_CLASS.items()}

# Test cells whose points depend on a real kernel, or on the files beside the notebook: their text and points.
KERNEL_CELLS = {
    "imports": ("import asyncio, inspect, logging, os, random, sys, time", 1),
    "clear": ("%clear", 1),
    "input": ("try:\n    input()\nexcept NotImplementedError:\n    pass", 1),
    "task": ("await asyncio.create_task(asyncio.sleep(0))", 1),
    "second_loop": ("asyncio.run(asyncio.sleep(0))", 0),
    "logs": ("logging.warning('adding')", 0),
    "child": ("os.system('echo x >&2'); time.sleep(0.5)", 0),
    "shell": ("!echo x >&2", 1),
    "unknown_magic": ("%nonsense", 0),
    "cleared": ("print('x', file=sys.stderr)\nfrom IPython.display import clear_output\nclear_output()", 1),
    "widget": ("import comm\nstate = {'_model_module': '@jupyter-widgets/output', '_model_name': 'OutputModel'}\n"
               "widget = comm.create_comm(target_name='jupyter.widget', data={'state': dict(state, outputs=[])})\n"
               "widget.send({'state': {'msg_id': get_ipython().parent_header['header']['msg_id']}})\n"
               "print('x', file=sys.stderr, flush=True)", 1),
    "long": ("print('\\n' * 1000, flush=True)\nprint('x', file=sys.stderr)", 1),
    "jupyter": ("assert type(get_ipython()).__name__ == 'ZMQInteractiveShell' and sys.argv[1] == '-f'", 1),
    "shadowed": ("import colorsys, own\nrandom.choice, colorsys.rgb_to_hls", 1),
    "source": ("\n\ndef f():\n    return 1\nassert inspect.getsource(f) == 'def f():\\n    return 1\\n'", 1),
    "skipped": ("assert 'skipped' not in dir()", 1),
    "helper": ("%run helpers.ipynb\nassert TWO == 2 and 'return 4' in inspect.getsource(four)", 1),
}
KERNEL_POINTS = {name: points for name, (_, points) in KERNEL_CELLS.items()}
KERNEL_SOURCE = {
    "own.py": "",
    "p1.ipynb": notebook(code("skipped = 1", tags=["skip-execution"]),
                         *(graded(name, source, 1) for name, (source, _) in KERNEL_CELLS.items())),
    "helpers.ipynb": notebook(answer("four", "def four(): return 2 + 2"), managed("two", "TWO = 2", locked=True))}
KERNEL_STUDENT = {
    **KERNEL_SOURCE, **dict.fromkeys(("random.py", "colorsys.py", "nbclient.py", "zmq.py"), "1 / 0"),
    "helpers.ipynb": notebook(answer("four", "def four(): return 4"), managed("two", "TWO = 3", locked=True))}


def make_course(python: str, folder: pathlib.Path, source: Mapping[str, str], students: Mapping[str, Any]) -> None:
    """A course for nbgrader, with the assignment ps1, ready for autograde()."""
    formats.write(folder / "source" / "ps1", source)
    for name, files in students.items():
        formats.write(folder / "submitted" / name / "ps1", files)
    call(python, folder, "nbgrader", "generate_assignment", "ps1")


def autograde(python: str, folder: pathlib.Path) -> Points:
    """The points of the test cells. A deleted cell has none."""
    call(python, folder, "nbgrader", "autograde", "ps1", "--force")
    found: Points = {}
    for student, name, score in sqlite3.connect(folder / "gradebook.db").execute(
            "SELECT a.student_id, c.name, g.auto_score FROM grade g JOIN base_cell c ON c.id = g.cell_id "
            "JOIN submitted_notebook n ON n.id = g.notebook_id JOIN submitted_assignment a ON a.id = n.assignment_id "
            "JOIN source_cell s ON s.name = c.name AND s.notebook_id = c.notebook_id "
            "WHERE s.locked AND s.cell_type = 'code'"):
        found.setdefault(student, {})[name] = score or 0
    return found


def call(python: str, folder: pathlib.Path, *words: str) -> None:
    """The tool finds its kernel on PATH, and keeps its settings in `folder`."""
    env = {"PATH": f"{pathlib.Path(python).parent}:/usr/bin:/bin", "HOME": str(folder), "LANG": "C.UTF-8"}
    done = subprocess.run([python, "-m", *words], cwd=folder, env=env, stdin=subprocess.DEVNULL, capture_output=True,
                          text=True, check=False)
    assert done.returncode == 0, done.stdout[-3000:] + done.stderr[-3000:]


# ---------------------------------------------------------------- otter-grader

def ok_test(name: str, *cases: dict[str, Any], **more: Any) -> dict[str, Any]:
    suite = {"type": "doctest", "cases": [{"hidden": False, **case} for case in cases]}
    return {"name": name, **more, "suites": [suite]}


OK_TESTS = {
    "q1": ok_test("q1", {"code": ">>> mean([1, 3]) # SECRET_shown\n2.0"}, {"code": ">>> mean([4])\n4.0", "points": 1},
                  {"code": ">>> mean([1, 2]) # SECRET_hidden\n1.5", "hidden": True}, points=4),
    "q2": ok_test("q2", {"code": ">>> x\n1", "failure_message": "x is 1 at first"}),
    "q3": ok_test("q3", {"code": ">>> clip(99)\n10"}, {"code": ">>> clip(-1)\n0", "hidden": True}, points=2,
                  all_or_nothing=True),
}
EXCEPTION_TEST = '''from otter.test_files import test_case

OK_FORMAT = False
name = "q4"


@test_case(points=0.5)
def test_high(clip, env):
    assert clip(99) == env["LIMIT"]


@test_case(points=1.5, hidden=True)
def test_low(clip, rng_seed):
    assert (clip(-1), rng_seed) == (0, 42), "SECRET_function"
'''
AUTOGRADER = {
    **{f"tests/{name}.py": f"OK_FORMAT = True\n\ntest = {test!r}\n" for name, test in OK_TESTS.items()},
    "tests/q4.py": EXCEPTION_TEST, "files/limit.txt": "10\n",
    "otter_config.json": json.dumps({"seed": 42, "seed_variable": "rng_seed", "course_id": "SECRET_course"}),
    "run_otter.py": "", "run_autograder": "#!/bin/sh\n", "setup.sh": "#!/bin/sh\n",
    "environment.yml": "dependencies:\n  - python=3.12\n  - pip:\n      - otter-grader[grading,plugins]==7.0.0\n"}
START = code("import otter\ngrader = otter.Notebook('hw1.ipynb')\nLIMIT = int(open('limit.txt').read())")
CLIP = "def clip(x):\n    return max(0, min(x, LIMIT))"
CHECK = code("grader.check('q2')")


def handed_in(*cells: Cell) -> dict[str, str]:
    return {"hw1.ipynb": notebook(START, *cells, code("grader.check_all()\ngrader.export()"))}


# Their files, and the points of q1 to q4.
OTTER_CLASS = {
    "right": (handed_in(code(MEAN), code("x = 1"), CHECK, code("x = 2"), code(CLIP)), (4, 1, 2, 2)),
    "untouched": (handed_in(code("mean = ...")), (0, 0, 0, 0)),
    "partly": (handed_in(code("def mean(xs):\n    return float(sum(xs) // len(xs))"), code("x = 1"), CHECK,
                         code("x = 2"), CHECK, code("def clip(x):\n    return min(x, LIMIT)")), (2.5, 0, 0, 0.5)),
    "tagged": (handed_in(code(MEAN + "\n1 / 0"), code("x = 1", otter={"tests": ["q2"]}), code("x = 2\n" + CLIP),
                         code("mean = None", tags=["otter_ignore"])), (4, 1, 2, 2)),
    "script": ({"hw1.py": f"LIMIT = 10\nx = 1\n{CLIP}\n"}, (0, 1, 2, 2)),
}
OTTER_POINTS: Points = {name: dict(zip(("q1", "q2", "q3", "q4"), points)) for name, (_, points) in OTTER_CLASS.items()}


def otter_run(python: str, folder: pathlib.Path, autograder: bytes, files: Mapping[str, Any]) -> dict[str, float]:
    """The points of each question."""
    formats.write(folder, {**files, "autograder.zip": autograder})
    call(python, folder, "otter", "run", "-a", "autograder.zip", *files)
    tests = json.loads((folder / "results.json").read_text())["tests"]
    return {test["name"]: test["score"] for test in tests if "score" in test}
