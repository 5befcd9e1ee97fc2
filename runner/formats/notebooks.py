"""The format that lets the instructor's tests import a submitted notebook: `import hw1` runs the cells of hw1.ipynb.

A Python module of that name takes precedence. If a cell raises an exception, the project gets a note, and the later
cells still run.
"""
from __future__ import annotations

import importlib.machinery
import os
import re
import sys
from types import ModuleType
from typing import Any, Sequence

from . import Failure, Found, Job, Tree, _notebook

# A name in an import statement, or a string that import_module() may get.
NAMED = r"""(?m)^[ \t]*(?:from|import)[ \t][^#\n]*\b%(name)s\b|["'.]%(name)s["']"""


def stem_of(path: str) -> str:
    return os.path.splitext(os.path.basename(path))[0]


def survey_project(tree: Tree, data: Any) -> Found | None:
    """Activates the format, and adds IPython, only for a project in which a Python file seems to import a notebook."""
    stems = set(map(stem_of, _notebook.list_notebooks(tree)))
    stems -= {stem_of(path) for path in tree.paths if path.endswith(".py")}
    pattern = re.compile(NAMED % {"name": "(?:%s)" % "|".join(map(re.escape, stems))})
    if not stems or not any(pattern.search(tree.text(path)) for path in tree.paths if path.endswith(".py")):
        return None
    usual = [] if _notebook.has_requirements(tree) else _notebook.find_project_packages(tree)
    return Found("notebook", packages=[_notebook.IPYTHON, *usual])


class Importer:
    """The last finder of sys.meta_path, and the loader of the notebooks that it finds."""

    def __init__(self, job: Job) -> None:
        self.job = job
        self.files = [os.path.join(job.root, path) for path in _notebook.list_notebooks(Tree(job.root))]

    def find_spec(self, name: str, path: Sequence[str] | None = None,
                  target: ModuleType | None = None) -> importlib.machinery.ModuleSpec | None:
        """Finds the notebook on the import path, or else takes the project's only notebook of this name."""
        named = [file for file in self.files if stem_of(file) == name.rpartition(".")[2]]
        found = [file for folder in (sys.path if path is None else path) for file in named
                 if os.path.dirname(file) == os.path.abspath(folder)]
        if path is None and len(named) == 1:
            found = named
        if not found:
            return None
        spec = importlib.machinery.ModuleSpec(name, self, origin=found[0])  # type: ignore[arg-type]
        spec.has_location = True
        return spec

    def create_module(self, spec: importlib.machinery.ModuleSpec) -> None:
        return None

    def exec_module(self, module: ModuleType) -> None:
        from . import _cells, _ipython

        root, file = self.job.root, str(module.__file__)
        path = os.path.relpath(file, root)
        try:
            cells = _notebook.read(root, path).cells
        except Failure as failure:
            raise ImportError(str(failure)) from None
        session = _ipython.Session(module, file)
        for cell in cells:
            error = session.run(cell.number, cell.source) if cell.kind == "code" else None
            if isinstance(error, (Exception, SystemExit)):
                self.job.note(_cells.summarise_error(error, root, "%s, cell %d" % (path, cell.number)) +
                              "; the rest of this cell did not run")
            elif error is not None:  # for example the interruption at the import's time limit
                raise error


def plugin(job: Job) -> None:
    sys.meta_path.append(Importer(job))
