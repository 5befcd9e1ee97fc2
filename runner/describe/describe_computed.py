"""Finds the parts of a project's metadata that are computed at build time, and so cannot be read from its settings.

describe_backend.py consults the build backend only if there are such parts.
"""
import ast
import re
from collections import Counter
from typing import Any, Dict, Set

from describe_project import INPUT_ERRORS, Project, evaluate_literal, strings, table
from describe_run import stated_version

PARTS = VERSION, REQUIREMENTS, ENTRY_POINTS = "version", "requirements", "entry points"
PART_BY_KEYWORD = {"name": VERSION, "version": VERSION, "install_requires": REQUIREMENTS,
                   "extras_require": REQUIREMENTS, "entry_points": ENTRY_POINTS}
PART_BY_DYNAMIC_KEY = {"version": VERSION, "dependencies": REQUIREMENTS, "optional-dependencies": REQUIREMENTS,
                       "scripts": ENTRY_POINTS, "gui-scripts": ENTRY_POINTS, "entry-points": ENTRY_POINTS}


def find_computed(project: Project) -> Set[str]:
    """Returns the computed parts, a subset of PARTS. It is empty for a project that is not a package."""
    meta, poetry = table(project.pyproject, "project"), table(project.pyproject, "tool", "poetry")
    if meta:
        return {PART_BY_DYNAMIC_KEY[key] for key in strings(meta.get("dynamic"))
                if key in PART_BY_DYNAMIC_KEY and key not in poetry}
    if poetry:
        return set()
    if re.search(r"setuptools|distutils", project.read("setup.py") or "") or \
            "name" in table(project.setup_cfg, "metadata") and "build-system" in project.pyproject:
        return computed_in_setup_py(project) | computed_in_setup_cfg(project) | \
            (set() if stated_version(project) else {VERSION})
    backend = str(table(project.pyproject, "build-system").get("build-backend", "setuptools"))
    return set() if backend.startswith("setuptools") else set(PARTS)


def computed_in_setup_cfg(project: Project) -> Set[str]:
    """Returns the parts that setup.cfg loads with `file:`."""
    values = [*table(project.setup_cfg, "options").items(),
              *(("extras_require", value) for value in table(project.setup_cfg, "options.extras_require").values())]
    return {PART_BY_KEYWORD[key] for key, value in values
            if key in PART_BY_KEYWORD and str(value).strip().startswith("file:")}


def computed_in_setup_py(project: Project) -> Set[str]:
    """Returns the parts whose arguments to setup() are not constants; all parts if the call cannot be analysed."""
    found: Set[str] = set()
    try:
        tree = ast.parse(project.read("setup.py") or "")
        names = find_constants(tree)
        for node in ast.walk(tree):
            if isinstance(node, ast.Call) and getattr(node.func, "attr", getattr(node.func, "id", "")) == "setup":
                for keyword in node.keywords:
                    if keyword.arg in (None, "pbr"):
                        return set(PARTS)
                    if keyword.arg in PART_BY_KEYWORD and not is_static(keyword, names):
                        found.add(PART_BY_KEYWORD[keyword.arg])
    except INPUT_ERRORS:
        return set(PARTS)
    return found or (set(PARTS) if project.setup_py == {} and not project.setup_cfg else set())


def find_constants(tree: ast.Module) -> Dict[str, ast.expr]:
    """Returns the expressions of the names that are assigned once, at the top level. A name whose items or methods are
    used may be modified, and is left out."""
    changes: "Counter[Any]" = Counter()
    for node in ast.walk(tree):
        if isinstance(node, ast.Name) and not isinstance(node.ctx, ast.Load):
            changes[node.id] += 1
        elif isinstance(node, (ast.Attribute, ast.Subscript)):
            changes[getattr(node.value, "id", None)] += 1
    return {target.id: line.value for line in tree.body if isinstance(line, ast.Assign) for target in line.targets
            if isinstance(target, ast.Name) and changes[target.id] == len(line.targets) == 1}


def is_static(keyword: ast.keyword, names: Dict[str, ast.expr]) -> bool:
    """Whether an argument of setup() can be read without setuptools. That excludes entry points given as one string,
    and extras with markers in their names."""
    try:
        value = evaluate_literal(keyword.value, names)
        if keyword.arg in ("entry_points", "extras_require"):
            return not any(":" in key for key in value.keys()) and None not in getattr(keyword.value, "keys", ())
    except INPUT_ERRORS:
        return False
    return True
