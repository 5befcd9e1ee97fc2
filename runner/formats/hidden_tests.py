"""The format that conceals the source of hidden tests in ordinary Python modules.

It applies at the upload if [hidden] in testmesh.ini names only some functions of a module, or a module that a visible
file imports. A submission could read such tests while the visible ones run. Concealing them changes their ids, so it
needs `conceal = yes`; without the key, the instructor gets a warning.
"""
from __future__ import annotations

from . import VISIBLE, Found, Test, Tree, _blank, gradescope
from ._python import Suite
from ._shell import read_flag

KEYS = ("conceal",)


def survey(tree: Tree) -> Found | None:
    """Splits the affected modules into a visible and a hidden part. A result without a title changes no files."""
    conceals = read_flag(tree, "conceal")
    if not tree.hidden or gradescope.is_used(tree):  # that format splits its modules itself
        return None
    if conceals is False:
        return Found("")
    found = _blank.split_modules(Suite(tree), tree.modules, lambda entry: Test(entry.name))
    hidden = [module for module in found.modules if module.visibility != VISIBLE
              and (module.files or not _blank.find_visibility(tree.hidden, module.path))]
    if not hidden and not found.warnings:
        return Found("")
    if not conceals:
        return Found("", warnings=["a submission can read the source of hidden tests that share a file with visible "
                                   "ones, or that these import; conceal = yes in testmesh.ini removes them"])
    split_paths = {module.path for module in hidden if module.replays}
    shown = [module._replace(tests=()) for module in found.modules
             if module.path in split_paths and module.visibility == VISIBLE]
    return found._replace(title="Python tests with hidden functions", modules=shown + hidden)
