"""Formats that testmesh recognises and does not run. They are refused by name, so that nobody gets 0 for them."""
from __future__ import annotations

import posixpath
import re

from . import Found, Refusal, Tree

REWRITE = "write the tests for pytest or unittest"
# The tool, the names of its files, a text that they contain, and the next step.
TOOLS = (("check50", r"\.cs50\.ya?ml", r"(?m)^check50\s*:", REWRITE),
         ("check50", r".*\.py", r"(?m)^@check50\.check\b", REWRITE),
         ("ok (okpy)", r".*\.ok", r'"(src|tests|endpoint)"\s*:',
          "to run the examples in its docstrings, name their files in testmesh.ini, as in doctests = hw01.py; or "
          + REWRITE))


def survey(tree: Tree) -> Found | None:
    """With other tests beside them, their files only get a warning."""
    for tool, name, mark, step in TOOLS:
        for path in tree.paths:
            if re.fullmatch(name, posixpath.basename(path), re.IGNORECASE) and re.search(mark, tree.text(path)):
                text = "%s belongs to %s, whose tests testmesh does not run" % (path, tool)
                if "doctests" in tree.options or set(tree.modules) - {path}:
                    return Found("", warnings=[text])
                raise Refusal(text + "; " + step)
    return None
