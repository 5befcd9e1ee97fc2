"""The format for nbgrader, whose source notebooks are both the tests and the model solution. survey() reads them at the
upload, and _nbgrader_run.py runs the tests.

Each notebook is a module, and each of its test cells a test. The student's notebook of that name runs cell by cell,
with the instructor's text in the locked cells. The rules for cells and points are those of `nbgrader autograde` 0.9.

A cell with hidden tests belongs to the hidden part of the module. Its other lines are a test without points in the
visible part. Students get the messages of that test from a second run, which has no hidden code.
"""
from __future__ import annotations

import posixpath
import re
from typing import Any, Iterator

from . import NO_MESSAGES, VISIBLE, Case, Failure, Found, Job, Module, Refusal, Test, Tree, _notebook
from ._notebook import Cell, Notebook

VISIBLE_PART = " (visible part)"
HIDDEN_TESTS = "HIDDEN TESTS"
STUB = re.compile(r"# YOUR CODE HERE\s+raise NotImplementedError")
AUTOTEST = re.compile(r"(?m)^[ \t]*#+[ \t]*(HASHED[ \t]+)?AUTOTEST\b")


def metadata_of(cell: Cell) -> dict[str, Any]:
    return _notebook.table(cell.metadata, "nbgrader")


def id_of(cell: Cell) -> str:
    """Returns the cell's grade_id, or "" for a cell that nbgrader does not manage."""
    metadata = metadata_of(cell)
    is_managed = any(metadata.get(key) for key in ("grade", "solution", "locked", "task"))
    return str(metadata.get("grade_id") or "") if is_managed else ""


def is_locked(cell: Cell) -> bool:
    metadata = metadata_of(cell)
    return bool(metadata.get("grade") or metadata.get("locked")) and not metadata.get("solution")


def is_test(cell: Cell) -> bool:
    return cell.kind == "code" and is_locked(cell) and bool(metadata_of(cell).get("grade"))


def is_manual(cell: Cell) -> bool:
    return bool(metadata_of(cell).get("grade") or metadata_of(cell).get("task")) and not is_test(cell)


# ---------------------------------------------------------------- the survey

def make_refusal(path: str, cell: Cell, why: str) -> Refusal:
    return Refusal("%s, cell %d: %s" % (path, cell.number, why))


def points_of(path: str, cell: Cell) -> float:
    value = metadata_of(cell).get("points") or 0
    try:
        return float(value)
    except (TypeError, ValueError, OverflowError):
        raise make_refusal(path, cell, "its points are not a number: %r" % (value,)) from None


def list_outside(path: str, cell: Cell, region: str, stub: str = "") -> list[tuple[int, str]]:
    """Returns the numbered lines outside of the markers "BEGIN region" and "END region". `stub` replaces each
    region."""
    lines, is_inside = [], False
    for number, line in enumerate(cell.source.split("\n"), 1):
        if "BEGIN " + region in line:
            if is_inside:
                break
            is_inside = True
            lines += [(number, line[:-len(line.lstrip())] + text) for text in stub.splitlines()]
        elif "END " + region in line:
            is_inside = False
        elif not is_inside:
            lines.append((number, line))
    if is_inside:
        raise make_refusal(path, cell, "BEGIN %s has no END %s" % (region, region))
    return lines


def remove_region(path: str, cell: Cell, region: str, stub: str = "") -> Cell:
    return cell._replace(source="\n".join(line for _, line in list_outside(path, cell, region, stub)))


def student_version(path: str, cell: Cell) -> Cell:
    """Returns the cell without solutions, hidden tests and mark schemes, like `nbgrader generate_assignment`."""
    stub = "# YOUR CODE HERE\nraise NotImplementedError()" if cell.kind == "code" else "YOUR ANSWER HERE"
    if metadata_of(cell).get("solution") and "BEGIN SOLUTION" not in cell.source:
        return cell._replace(source=stub)
    return remove_region(path, remove_region(path, remove_region(path, cell, "SOLUTION", stub), HIDDEN_TESTS),
                         "MARK SCHEME")


def check_cells(path: str, notebook: Notebook) -> None:
    """Raises Refusal if the instructor's notebook cannot be used for grading."""
    if notebook.language != "python":
        raise Refusal("%s is an nbgrader notebook in %s; only Python can be run" % (path, notebook.language))
    seen = set()
    for cell in notebook.cells:
        name = id_of(cell)
        if is_test(cell) and not re.fullmatch(r"[^\[\]:*\n]+", name):
            raise make_refusal(path, cell, "a test cell needs an id of letters, digits, - and _")
        if name and name in seen:
            raise make_refusal(path, cell, 'another cell has the id "%s", too' % name)
        seen.add(name)
        if is_test(cell) and AUTOTEST.search(cell.source):
            raise make_refusal(path, cell, "nbgrader's AUTOTEST lines are not supported; use the notebook that "
                                     "`nbgrader generate_assignment --source_with_tests` writes")
        if cell.kind == "code" and is_locked(cell) and "BEGIN SOLUTION" in cell.source:
            raise make_refusal(path, cell,
                               "BEGIN SOLUTION is in a locked cell, which would run in every student's notebook")


def list_modules(path: str, notebook: Notebook) -> Iterator[Module]:
    """Yields the visible and the hidden part of a notebook, if they have tests.

    In their `data`, "cells" maps each cell id to (is code, text if locked), and "ids" maps each test to its cell id.
    Both parts run in one process. The hidden part also has "shown": the numbers of the visible lines of each cell with
    hidden tests.
    """
    managed = [cell for cell in notebook.cells if id_of(cell)]
    whole = {id_of(cell): cell.source for cell in managed if cell.kind == "code" and is_locked(cell)}
    shown = {id_of(cell): remove_region(path, cell, HIDDEN_TESTS).source for cell in managed if id_of(cell) in whole}
    visible: list[tuple[Test, str]] = []
    hidden: list[tuple[Test, str]] = []
    for cell in filter(is_test, managed):
        name, points = id_of(cell), points_of(path, cell)
        if shown[name] == whole[name]:
            visible.append((Test(name, points), name))
            continue
        hidden.append((Test(name, points), name))
        if re.search(r"""(?m)^[ \t]*[^\s#"']""", re.sub(r'(?s)^\s*""".*?"""', "", shown[name])):
            visible.append((Test(name + VISIBLE_PART, 0), name))
    for tests, sources, visibility in ((visible, shown, VISIBLE), (hidden, whole, NO_MESSAGES)):
        cells = {id_of(cell): (cell.kind == "code", sources.get(id_of(cell))) for cell in managed}
        data: dict[str, Any] = {"cells": cells, "ids": {test.name: name for test, name in tests}}
        if tests is hidden:
            data["shown"] = {id_of(cell): [number for number, _ in list_outside(path, cell, HIDDEN_TESTS)]
                             for cell in managed if id_of(cell) in data["ids"]}
            data["ids"].update((test.name, name) for test, name in visible)
        if tests:
            yield Module(posixpath.basename(path), [test for test, _ in tests], data, visibility=visibility, run=path)


def find_helpers(notebooks: dict[str, Notebook], folder: str, code: list[str]) -> dict[str, str]:
    """Returns the paths of the notebooks that a cell may `%run`, keyed by their path from `folder`. nbgrader gives
    students all notebooks of the folder itself. A notebook further down must be named in `code`."""
    names = {posixpath.relpath(path, folder or "."): path for path in notebooks}
    return {name: path for name, path in names.items()
            if "/" not in name or not name.startswith("../") and any(name in source for source in code)}


def describe_helper(tree: Tree, path: str, notebook: Notebook) -> dict[str, Any]:
    """Returns the data from which a job restores a helper notebook: "locked", the visible text of its locked cells by
    id, and "text", its version for students unless it has tests. If testmesh.ini has [hidden], any test cell may be
    hidden, so their text stays out."""
    locked = {id_of(cell): student_version(path, cell).source for cell in notebook.cells
              if id_of(cell) and cell.kind == "code" and is_locked(cell) and not (tree.hidden and is_test(cell))}
    return {"locked": locked, "text": None if any(map(is_test, notebook.cells)) else
            _notebook.dump(notebook._replace(cells=[student_version(path, cell) for cell in notebook.cells]))}


def is_release(notebook: Notebook) -> bool:
    """Whether this is the students' version, which `nbgrader generate_assignment` writes."""
    answers = [cell for cell in notebook.cells if cell.kind == "code" and metadata_of(cell).get("solution")]
    return bool(answers) and all("checksum" in metadata_of(cell) and STUB.search(cell.source) for cell in answers)


def list_warnings(path: str, notebook: Notebook) -> Iterator[str]:
    manual = [cell for cell in notebook.cells if is_manual(cell)]
    if manual:
        yield "%s: %g points are graded manually, and are not part of the marks: %s; %s" % (
            path, sum(points_of(path, cell) for cell in manual),
            ", ".join(id_of(cell) or "cell %d" % cell.number for cell in manual),
            "to give them by hand, use `testmesh criteria`")
    if is_release(notebook):
        yield "%s is the version for students: it has no hidden tests and no solution; use the source notebook" % path


def survey(tree: Tree) -> Found | None:
    readable = _notebook.read_all(tree)
    graded = {path: notebook for path, notebook in readable.items()
              if any(is_test(cell) or is_manual(cell) for cell in notebook.cells)}
    tested = {path: notebook for path, notebook in graded.items() if any(map(is_test, notebook.cells))}
    for path in _notebook.list_notebooks(tree):
        if path not in readable and (tested or '"nbgrader"' in tree.text(path)):
            try:
                _notebook.read(tree.root, path)
            except Failure as failure:
                raise Refusal(str(failure)) from None
    if graded and not tested and not tree.modules:
        raise Refusal("%s has only manually graded cells, so there is no test to run" % next(iter(graded)))
    if not tested:
        return None
    folder, *others = sorted({posixpath.dirname(path) for path in tested})
    if others:
        raise Refusal("there are nbgrader notebooks in both %s/ and %s/; send the source folder of one assignment"
                      % (folder or ".", others[0]))
    for path, notebook in tested.items():
        tree.exact_text(path)
        check_cells(path, notebook)
    code = [source for notebook in tested.values() for source in notebook.code]
    usable = find_helpers(readable, folder, code)
    code += [source for path in usable.values() if path not in tested for source in readable[path].code]
    imported = _notebook.list_imports(code)
    helpers = [path for path in tree.modules if posixpath.basename(path)[:-len(".py")] in imported]
    removed = [path for path in tree.paths if _notebook.is_notebook(path) or path.endswith("gradebook.db")]
    support = [path for path in tree.paths if path not in removed and (path in helpers or path not in tree.modules)]
    moved = _notebook.move_to_top(support, folder)
    has_list = _notebook.has_requirements(tree)
    code += [tree.text(path) for path in support if path.endswith(".py")]
    warnings = [text for path, notebook in graded.items() for text in list_warnings(path, notebook)]
    warnings += [] if has_list else _notebook.warn_of_unknown(tree, code)
    warnings += ["%s is not read: nbgrader's default settings apply" % path
                 for path in tree.paths if posixpath.basename(path) == "nbgrader_config.py"]
    modules = [module for path in tested for module in list_modules(path, tested[path])]
    solved = {**usable, **{posixpath.basename(path): path for path in tested}}
    return Found("nbgrader", modules, not_modules=helpers, removed=removed, moved=moved, warnings=warnings,
                 data={"has_list": has_list, "support": [*moved.values()] if folder else support,
                       "usable": {name: describe_helper(tree, path, readable[path]) for name, path in usable.items()}},
                 packages=[*_notebook.RUNNERS, *([] if has_list else _notebook.find_packages(code))],
                 solution={} if any(map(is_release, tested.values())) else
                 {name: tree.read(path) for name, path in solved.items()}, is_isolated=True)


def survey_project(tree: Tree, data: Any) -> Found | None:
    """Adds the packages that a student's notebooks import, unless the instructor has a requirements.txt."""
    return Found("nbgrader", packages=_notebook.find_project_packages(tree)) if data and not data["has_list"] else None


# ---------------------------------------------------------------- rules for _nbgrader_run.py

def find_notebook(root: str, name: str) -> str:
    """Returns the path of the student's notebook `name`: at the top, or else the only one below. Raises Failure."""
    paths = _notebook.list_notebooks(Tree(root))
    named = [path for path in paths if posixpath.basename(path) == name]
    if name in named or len(named) == 1:
        return name if name in named else named[0]
    if named:
        raise Failure("%s was submitted more than once: %s" % (name, ", ".join(named[:5])))
    raise Failure("%s was not submitted%s" % (name, "; the notebooks are: " + ", ".join(paths[:5]) if paths else ""))


def merge_cells(student: Notebook, cells: dict[str, Any]) -> list[tuple[int, str, str]]:
    """Returns (number, id, text) of the code cells to run, in the student's order. Locked cells get their text from the
    instructor's `cells`. If several cells have one id, only the last keeps it."""
    last = {id_of(cell): cell.number for cell in student.cells}
    merged = []
    for cell in student.cells:
        name = id_of(cell) if id_of(cell) in cells and last[id_of(cell)] == cell.number else ""
        is_code, source = cells[name] if name else (cell.kind == "code", None)
        if is_code:
            merged.append((cell.number, name, cell.source if source is None else source))
    return merged


def read_score(value: str | None) -> float | None:
    """Returns the partial credit of a test cell whose last expression, `value`, is a non-negative number; else None."""
    try:
        score = float(value or "")
    except ValueError:
        return None
    return score if score >= 0 else None


plugin = _notebook.make_starter


def cases(job: Job, module: Module) -> Iterator[Case]:
    from . import _nbgrader_run

    return _nbgrader_run.cases(job, module)
