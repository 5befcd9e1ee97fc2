"""Reads and writes Jupyter notebooks without nbformat, and infers the packages that they need from their imports.

The formats nbgrader, otter and notebooks use it, both at the upload and at run time.
"""
from __future__ import annotations

import json
import os
import posixpath
import re
import sys
from typing import Any, Iterable, NamedTuple

from . import Failure, Job, Tree, decode

IPYTHON = "ipython"
RUNNERS = (IPYTHON, "ipykernel", "nbclient")  # the packages that run cells in a Jupyter kernel
# Packages by module name. Courses that use notebooks rarely list their packages, so these are installed when a cell
# imports them. Any other name on an index may be an unrelated package.
KNOWN_PACKAGES = {
    **{name: name for name in "datascience ipywidgets matplotlib networkx numpy openpyxl pandas plotchecker "
                     "plotly requests scipy seaborn statsmodels sympy tqdm".split()},
    "bs4": "beautifulsoup4", "mpl_toolkits": "matplotlib", "nose": "pynose", "PIL": "pillow",
    "pylab": "matplotlib", "skimage": "scikit-image", "sklearn": "scikit-learn", "yaml": "pyyaml"}
IMPORT = re.compile(r"(?m)(?:^|;|>>>)[ \t]*(?:from[ \t]+(\w+)[\w.]*[ \t]+import\b|import[ \t]+(\w[\w., \t]*)"
                    r"|%(matplotlib|pylab)\b)")
SETTINGS = ("testmesh.ini", "requirements.txt", "conftest.py", "pytest.ini", "pytest.toml")


class Cell(NamedTuple):
    number: int  # from 1; cells of all kinds count, as in Jupyter
    kind: str    # "code", "markdown" or "raw"
    source: str
    metadata: dict[str, Any]

    @property
    def is_skipped(self) -> bool:
        """Whether the cell has the tag that makes nbclient skip it."""
        return "skip-execution" in as_list(self.metadata.get("tags"))


class Notebook(NamedTuple):
    cells: list[Cell]
    metadata: dict[str, Any]

    @property
    def code(self) -> list[str]:
        return [cell.source for cell in self.cells if cell.kind == "code"]

    @property
    def language(self) -> str:
        named = table(self.metadata, "kernelspec").get("language") or table(self.metadata, "language_info").get("name")
        return "python" if "python" in str(named or "python").lower() else str(named)


def table(value: object, *keys: str) -> dict[str, Any]:
    """Returns the nested JSON object at `keys`, or {} if there is none."""
    for key in keys:
        value = value.get(key) if isinstance(value, dict) else None
    return value if isinstance(value, dict) else {}


def as_list(value: object) -> list[Any]:
    return value if isinstance(value, list) else []


def parse(data: bytes, name: str) -> Notebook:
    """Reads versions 3 and 4 of the format. Raises Failure with the cause."""
    try:
        top = table(json.loads(decode(data), strict=False))
    except (ValueError, RecursionError) as error:
        why = "it has the markers of a merge conflict" if b"\n<<<<<<< " in data else \
            "it is not valid JSON: %s" % error if data.strip() else "the file is empty"
        raise Failure("%s is not a notebook: %s" % (name, why)) from None
    sheets = top.get("worksheets")
    rows = table(sheets[0] if isinstance(sheets, list) and sheets else top).get("cells")
    if not isinstance(rows, list):
        raise Failure("%s is not a notebook: it has no list of cells" % name)
    cells = []
    for number, row in enumerate(map(table, rows), 1):
        text = row.get("source", row.get("input"))
        lines: list[Any] = text if isinstance(text, list) else [text]
        if not isinstance(row.get("cell_type"), str) or not all(isinstance(line, str) for line in lines):
            raise Failure("%s is not a notebook: cell %d has no type or no text" % (name, number))
        cells.append(Cell(number, row["cell_type"], re.sub(r"\r\n?", "\n", "".join(lines)), table(row, "metadata")))
    return Notebook(cells, table(top, "metadata"))


def read(root: str, path: str) -> Notebook:
    """Reads the notebook at `path` below `root`. Raises Failure if it is missing or invalid."""
    try:
        with open(os.path.join(root, path), "rb") as file:
            return parse(file.read(), path)
    except OSError as error:
        raise Failure("%s cannot be read: %s" % (path, error.strerror)) from None


def dump(notebook: Notebook) -> str:
    """Returns the notebook as JSON, without outputs and attachments. Of its metadata, only kernel and language stay."""
    cells = [{"cell_type": cell.kind, "source": cell.source.splitlines(True), "metadata": cell.metadata,
              **({"outputs": [], "execution_count": None} if cell.kind == "code" else {})} for cell in notebook.cells]
    metadata = {key: value for key, value in notebook.metadata.items() if key in ("kernelspec", "language_info")}
    return json.dumps({"cells": cells, "metadata": metadata, "nbformat": 4, "nbformat_minor": 4})


def is_notebook(path: str) -> bool:
    return path.lower().endswith(".ipynb")


def list_notebooks(tree: Tree) -> list[str]:
    """Returns the paths of the notebooks, except those in hidden folders such as Jupyter's checkpoints."""
    return [path for path in tree.paths if is_notebook(path) and "/." not in "/" + path]


def read_all(tree: Tree) -> dict[str, Notebook]:
    """Returns the valid notebooks by path, and skips the others."""
    found = {}
    for path in list_notebooks(tree):
        try:
            found[path] = read(tree.root, path)
        except Failure:
            continue
    return found


def list_imports(sources: Iterable[str]) -> set[str]:
    """Returns the top-level modules that `sources` import. It searches the text, because cells need not be valid
    Python."""
    return {part.split()[0].split(".")[0] for source in sources for found in IMPORT.findall(source)
            for part in "".join(found).split(",") if part.strip()}


def has_requirements(tree: Tree) -> bool:
    return any(posixpath.basename(path).lower() == "requirements.txt" for path in tree.paths)


def make_starter(job: Job) -> object | None:
    """Returns the pytest plugin that starts Jupyter kernels, or None if the job needs no kernel."""
    if not job.modules:
        return None
    from ._kernel import Starter

    return Starter()


def find_packages(sources: Iterable[str]) -> list[str]:
    """Returns the KNOWN_PACKAGES that `sources` import."""
    packages = {KNOWN_PACKAGES[name] for name in list_imports(sources) if name in KNOWN_PACKAGES}
    return sorted(packages | ({"matplotlib"} if "pandas" in packages else set()))  # for DataFrame.plot()


def warn_of_unknown(tree: Tree, sources: Iterable[str]) -> list[str]:
    """Returns a warning about imports that no known package provides, for tests without a requirements.txt. There is
    none before Python 3.10, which cannot list its standard modules."""
    own = {posixpath.splitext(part)[0] for path in tree.paths for part in path.split("/")}
    unknown = list_imports(sources) - own - {*KNOWN_PACKAGES, *RUNNERS, "IPython", "otter", "pytest"}
    names = sorted(unknown.difference(getattr(sys, "stdlib_module_names", unknown)))
    return ["the tests import %s; unless the students send these, name their packages in a requirements.txt, with "
            "all others" % ", ".join(names)] if names else []


def find_project_packages(tree: Tree) -> list[str]:
    return find_packages(source for notebook in read_all(tree).values() for source in notebook.code)


def move_to_top(paths: Iterable[str], folder: str) -> dict[str, str]:
    """Maps each file below `folder` to its new path at the top, where the student's notebook expects it. The SETTINGS
    files stay in place."""
    inner = {path: path[len(folder) + 1:] for path in paths if folder and path.startswith(folder + "/")}
    return {path: new for path, new in inner.items() if new.lower() not in SETTINGS}
