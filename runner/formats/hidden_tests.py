"""Conceals the source of hidden tests in ordinary Python modules, unless testmesh.ini has `conceal = no`.

It applies at the upload if [hidden] names only some functions of a module, or a module that a visible file imports. A
submission could read such tests while the visible ones run.

These are still plain pytest tests, so they are stored unchanged, and have no title of a format. Whatever reads stored
tests, such as the viewer or the search for needed packages, sees all of them. Each job replaces the modules by their
masks before any code of the project runs.
"""
from __future__ import annotations

import itertools
from typing import Sequence

from . import VISIBLE, Found, Refusal, Test, Tree, _blank, gradescope
from ._python import Entry, Suite
from ._shell import read_flag

KEYS = ("conceal",)
TITLE = "Python tests with hidden functions"  # only beside another format; VAULT_CONCEALED_TITLE in C


def survey(tree: Tree) -> Found | None:
    """Only checks the key. If it returns a result, conceal() replaces that when the other formats are known."""
    read_flag(tree, "conceal")
    return Found("") if tree.hidden and not gradescope.is_used(tree) else None  # that format splits its modules itself


def conceal(tree: Tree, others: Sequence[Found]) -> Found:
    """Splits the affected modules into a visible and a hidden part. `others` are the formats in use; files that they
    change or run themselves are left alone. A result without modules changes nothing."""
    conceals = read_flag(tree, "conceal")
    if conceals is False:
        return Found("")
    taken = {path for each in others for path in (*each.not_modules, *each.removed, *each.moved, *each.written,
                                                  *(part.path for part in each.modules if not part.is_ordinary))}
    suite, paths = Suite(tree), [path for path in tree.modules if path not in taken]
    if conceals is None and not (tree.has_solution or any(each.solution for each in others)):
        for path in paths:
            check_order(suite, path)
    found = _blank.split_modules(suite, paths, lambda entry: Test(entry.name))
    hidden = [module for module in found.modules if module.visibility != VISIBLE
              and (module.files or not _blank.find_visibility(tree.hidden, module.path))]
    split_paths = {module.path for module in hidden if module.replays}
    shown = [module._replace(tests=()) for module in found.modules
             if module.path in split_paths and module.visibility == VISIBLE]
    return found._replace(title=TITLE if hidden and others else "", modules=shown + hidden,
                          masks={path: text for path, text in found.written.items() if path in paths},
                          written={path: text for path, text in found.written.items() if path not in paths})


def check_order(suite: Suite, path: str) -> None:
    """Raises Refusal if a visible test of the module runs after a hidden one. It may depend on that test, and without
    a solution nothing would show that it then fails for every student."""
    first = None
    for entry in list_in_order(suite.list_tests(path)):
        if _blank.find_visibility(suite.tree.hidden, path, entry.name):
            first = first or entry
        elif first:
            raise Refusal("in %s, the visible %s runs after the hidden %s, which is removed while the visible tests "
                          "run. Name a solution, which shows whether that does harm. Or set `conceal = yes` in "
                          "testmesh.ini if no visible test depends on a hidden one, and otherwise `conceal = no`, "
                          "which lets a submission read the hidden tests" % (path, entry.name, first.name))


def list_in_order(entries: Sequence[Entry]) -> list[Entry]:
    """pytest runs the methods of a TestCase by name, and other tests as they are defined."""
    return [entry for _, group in itertools.groupby(entries, lambda entry: entry.name.rpartition("::")[0])
            for entry in sorted(group, key=lambda entry: entry.name if entry.is_unittest else "")]
