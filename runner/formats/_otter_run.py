"""The run-time half of otter.py: runs a submission and its checks as otter-grader 7 does. The first test runs the whole
notebook, and every test then looks up the results of its cases.

A question is checked where the notebook calls `grader.check()`, and the last call counts; the others are checked at
the end. _otter_checks.py runs the cases, in the kernel.
"""
from __future__ import annotations

import contextlib
import functools
import os
import random
import re
import sys
from typing import Any, Iterator

from . import PACKAGE, Case, Failure, Job, Module, Tree, _cells, _notebook
from ._kernel import Kernel
from ._notebook import Cell, as_list
from ._otter_tests import load_questions

# The prefix of an expression that reaches _otter_checks.py in the kernel, where this package has the name of its
# folder.
CHECKS = "__import__('%s._otter_checks')._otter_checks." % os.path.basename(sys.modules[PACKAGE].__path__[0])


def find_submission(job: Job) -> str:
    """Returns the submitted file: the notebook that is named like the instructor's, or else the only notebook at the
    top, or else the only Python file there. Raises Failure if there is none, or more than one."""
    tree = Tree(job.root)
    notebooks = [path for path in _notebook.list_notebooks(tree) if path not in job.given]
    scripts = [path for path in tree.paths if path.endswith(".py") and "/" not in path and path not in job.given and
               path != "__init__.py"]
    found = [path for path in notebooks if path in job.data["notebooks"]] or \
        [path for path in notebooks if "/" not in path] or scripts
    if not found:
        raise Failure("no notebook and no Python file was submitted in the top folder")
    if found[1:]:
        raise Failure("otter-grader takes one file, but there are several: " + ", ".join(found[:5]))
    return found[0]


def read_cells(job: Job, path: str) -> list[Cell]:
    """Returns the cells of the submission that otter does not ignore. A Python file is one cell."""
    if not _notebook.is_notebook(path):
        return [Cell(1, "code", Tree(job.root).text(path), {})]
    notebook = _notebook.read(job.root, path)
    name, wanted = _notebook.table(notebook.metadata, "otter").get("assignment_name"), job.data["assignment_name"]
    if wanted and name != wanted:
        raise Failure("%s belongs to the assignment %r, not to %r" % (path, name, wanted))
    return [cell for cell in notebook.cells if not _notebook.table(cell.metadata, "otter").get("ignore") and
            "otter_ignore" not in as_list(cell.metadata.get("tags"))]


def given_code_pattern(job: Job, path: str, cells: list[Cell]) -> str:
    """Returns a pattern for the places in tracebacks where a failed import counts as the instructor's: the tests, and
    the cells that import only modules which the instructor's notebook imports too."""
    known = set(job.data.get("imports", ()))
    given = [re.escape("%s, cell %d" % (path, cell.number)) for cell in cells
             if set() < _notebook.list_imports([cell.source]) <= known]
    return "|".join([r"<doctest .*>|tests/[^/]+\.py", *given])


class Run:
    """One execution of the submission, with the results of its checks. Raises Failure if it cannot be read."""

    def __init__(self, job: Job, stored: dict[str, Any]) -> None:
        self.job, self.stored, self.questions = job, stored, load_questions(stored)
        self.item: Any = None
        self.results: dict[str, dict[int, tuple[str | None, str]]] = {}  # by question and case: message and output
        self.errors: list[str] = []
        path = find_submission(job)
        self.cells = read_cells(job, path)
        self.given_code = given_code_pattern(job, path, self.cells)
        self.kernel = Kernel(job, path, random.getrandbits(64), self.on_report)

    def run_all(self, item: Any) -> None:
        """Runs all cells and checks as a part of the test `item`, whose time limit applies to each."""
        source = "%sstart_in_kernel(%a, %d)" % (CHECKS, self.stored, random.getrandbits(64))
        error = self.kernel.run(item, 0, source).error
        if error:
            self.job.withhold(item)
            raise Failure("the tests could not be loaded into the Jupyter kernel, so there is no mark: " + error)
        self.item = item
        for cell in self.cells:
            if cell.kind == "code" and not cell.is_skipped:
                self.seed(cell)
                self.execute(cell.number, cell.source)
            for key in as_list(_notebook.table(cell.metadata, "otter").get("tests")):
                if str(key) in self.questions:
                    self.seed(cell)
                    self.call_checker("check", str(key))
        for key in self.questions:
            if key not in self.results:
                self.call_checker("check", key)

    def execute(self, number: int, source: str) -> None:
        error = self.kernel.run(self.item, number, source).error
        if error and not self.kernel.death:
            self.errors.append(error)

    def call_checker(self, method: str, *arguments: object) -> None:
        """Calls a method of the Checker in the kernel."""
        self.execute(0, "%schecker.%s%a" % (CHECKS, method, arguments))

    def seed(self, cell: Cell) -> None:
        if self.job.data["seed"] is not None and not cell.source.startswith("%%"):
            self.call_checker("seed", self.job.data["seed"], self.job.data["seed_variable"])

    def on_report(self, report: dict[str, Any], printed: str) -> None:
        """Stores a report on a case. Its message is "" at the start, None after a pass, and otherwise the failure. A
        new check of a question replaces the previous results."""
        key, number, message = report["key"], report["number"], report["message"]
        if number == self.questions[key].checks[0].number:
            self.results[key] = {}
        self.results[key][number] = message, "" if message == "" else printed

    def grade_cases(self, key: str, numbers: list[int]) -> None:
        """Raises Failure for the first of the cases `numbers` of the question `key` that has not passed."""
        for check in (check for check in self.questions[key].checks if check.number in numbers):
            message, printed = self.results.get(key, {}).get(check.number, ("", ""))
            print(printed, end="")
            if message is not None:
                message = message.rstrip() or self.kernel.death or "the check was interrupted"
                text = "\n".join(filter(None, (check.message, message))) + _cells.list_earlier_errors(self.errors)
                raise Failure(text.replace(self.job.root + os.sep, ""), self.given_code, self.errors)


def cases(job: Job, module: Module) -> Iterator[Case]:
    """Yields the module's tests. Hidden tests come first, so that the secret for the hidden cases is drawn from the
    seed of a hidden test."""
    questions = load_questions(module.data["questions"])
    start = functools.lru_cache(maxsize=None)(lambda: Run(job, module.data["questions"]))
    with contextlib.suppress(Failure):  # Each test raises the failure again when it runs.
        start()

    def run(key: str, numbers: list[int], item: Any) -> None:
        if not questions[key].is_all_or_nothing:  # the case's share of its function's points
            job.tell(item, points=sum(check.points for check in questions[key].checks if check.number in numbers))
        if start().item is None:
            start().run_all(item)
        start().grade_cases(key, numbers)

    for name, (key, numbers) in module.data["tests"].items():
        yield name, functools.partial(run, key, numbers)
