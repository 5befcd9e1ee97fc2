"""The run-time half of nbgrader.py: runs a student's notebook, and grades its test cells as nbgrader does.

All tests of a notebook share one kernel. Each test runs the remaining cells up to its own. Cells are identified by
their nbgrader id, and a locked cell runs with the instructor's text.
"""
from __future__ import annotations

import contextlib
import functools
import os
import random
import re
import shutil
import sys
from typing import Any, Iterator

from . import Case, Failure, Job, Module, Test, _cells, _job, _notebook
from ._cells import Outcome
from ._kernel import Kernel
from .nbgrader import find_notebook, id_of, merge_cells, read_score


def write_helper_notebook(folder: str, name: str, locked: dict[str, str], text: str | None) -> None:
    """Prepares the notebook `name` for `%run`. The student's own copy is used, with the instructor's `locked` cells
    restored by id. If the student has none, the file gets `text`, unless that is None."""
    if os.path.lexists(os.path.join(folder, name)):
        try:
            own = _notebook.read(folder, name)
        except Failure:
            return  # the cell that uses it gets the error
        last = {id_of(cell): cell for cell in own.cells if id_of(cell) in locked}
        cells = [cell._replace(kind="code", source=locked[id_of(cell)]) if last.get(id_of(cell)) is cell else cell
                 for cell in own.cells]
        text = None if cells == own.cells else _notebook.dump(own._replace(cells=cells))
    if text:
        _job.write_file(os.path.join(folder, name), text.encode())


class Run:
    """The student's notebook, which is executed as far as the tests need it. Raises Failure if it cannot be read."""

    def __init__(self, job: Job, module: Module) -> None:
        self.job, self.data = job, module.data
        self.path = find_notebook(job.root, module.path)
        self.tested = set(module.data["ids"].values())
        student = _notebook.read(job.root, self.path)
        skipped = {cell.number for cell in student.cells if cell.is_skipped}
        self.pending = [(number, name, source) for number, name, source in merge_cells(student, module.data["cells"])
                        if number not in skipped or name in self.tested]
        self.numbers = {name: number for number, name, _ in self.pending}
        self.outcomes: dict[str, Outcome] = {}
        self.errors: list[str] = []  # the errors of cells that are not tests
        self.kernel = self.make_kernel()

    def make_kernel(self) -> Kernel:
        """Puts the instructor's support files beside the notebook, and returns a kernel for it."""
        job, (folder, own) = self.job, os.path.split(self.path)
        if folder:
            for path in job.data["support"]:
                os.makedirs(os.path.dirname(os.path.join(job.root, folder, path)), exist_ok=True)
                shutil.copy(os.path.join(job.root, path), os.path.join(job.root, folder, path))
        os.environ["NBGRADER_EXECUTION"] = "autograde"
        for name in job.data.get("usable", {}).keys() - {own}:  # the first vaults lack this key
            write_helper_notebook(os.path.join(job.root, folder), name, **job.data["usable"][name])
        return Kernel(job, self.path, random.getrandbits(64))

    def place(self, number: int) -> str:
        return "%s, cell %d" % (self.path, number)

    def run_until(self, name: str, item: Any) -> Outcome:
        """Runs the cells up to the one with the id `name`, and returns its outcome. That cell gets the seed of the test
        `item`. Other locked cells are seeded by their id, so the student's cells do not shift their random numbers."""
        while name not in self.outcomes:
            number, other, source = self.pending[0]
            scope = other if other and self.data["cells"][other][1] else ""
            if other == name:
                scope += str(random.getrandbits(64))
            outcome = self.outcomes[other] = self.kernel.run(item, number, source, scope)
            del self.pending[0]
            if outcome.error and other not in self.tested and not self.kernel.death:
                self.errors.append(outcome.error)
        return self.outcomes[name]

    def is_hidden_error(self, name: str, error: str) -> bool:
        """Whether the cell with the id `name` raised `error` in a line of its hidden tests."""
        lines = re.findall(r'(?m)^  File "%s", line (\d+), in <module>$' % re.escape(self.place(self.numbers[name])),
                           error)
        return bool(lines) and "shown" in self.data and int(lines[-1]) not in self.data["shown"][name]

    def grade_cell(self, name: str, test: Test, item: Any) -> None:
        """Runs the test cell `name`, and raises Failure or records any partial credit. If `test` has another name, it
        stands for the visible lines of the cell, and ignores errors in the hidden ones."""
        if name not in self.numbers:
            text = '%s has no test cell "%s": it was deleted, or has lost its metadata' % (self.path, name)
            self.job.note(text)
            raise Failure(text)
        outcome, place = self.run_until(name, item), self.place(self.numbers[name])
        print(outcome.stdout, end="")
        if outcome.error:
            print(outcome.stderr, end="", file=sys.stderr)
            if test.name == name or not self.is_hidden_error(name, outcome.error):
                locked = [re.escape(self.place(number)) for other, number in self.numbers.items()
                          if other and self.data["cells"][other][1]]
                raise Failure(outcome.error + _cells.list_earlier_errors(self.errors), "|".join(locked), self.errors)
        if outcome.stderr:
            raise Failure("%s: nbgrader gives no points to a test cell that writes to standard error\n\n%s"
                          % (place, outcome.stderr.replace(self.job.root + os.sep, "")))
        score = read_score(outcome.value)
        if score is None or test.name != name:
            return
        if score > (test.points or 0):
            raise Failure("%s: its value, %g, is partial credit, but it has only %g points"
                          % (place, score, test.points or 0))
        self.job.tell(item, points=test.points, score=score)


def cases(job: Job, module: Module) -> Iterator[Case]:
    """Yields the tests in the order of the student's cells. A hidden test precedes its visible part, so that their cell
    runs with the hidden test's seed."""
    ids, tests = module.data["ids"], list(module.tests)
    start = functools.lru_cache(maxsize=None)(lambda: Run(job, module))
    with contextlib.suppress(Failure):  # Each test raises the failure again when it runs.
        numbers = start().numbers
        tests.sort(key=lambda test: (numbers.get(ids[test.name], 0), test.name))

    def run(test: Test, item: Any) -> None:
        start().grade_cell(ids[test.name], test, item)

    for test in tests:
        yield test.name, functools.partial(run, test)
