"""Formats that testmesh recognises and does not run. They are refused by name, so that nobody gets 0 for them."""
from __future__ import annotations

import posixpath
import re

from . import Found, Refusal, Tree

# The tool, the names of its files, and a text that they contain.
TOOLS = (("check50", r"\.cs50\.ya?ml", r"(?m)^check50\s*:"),
         ("check50", r".*\.py", r"(?m)^@check50\.check\b"),
         ("ok (okpy)", r".*\.ok", r'"(src|tests|endpoint)"\s*:'))


def survey(tree: Tree) -> Found | None:
    """With other tests beside them, their files only get a warning."""
    for tool, name, mark in TOOLS:
        for path in tree.paths:
            if re.fullmatch(name, posixpath.basename(path), re.IGNORECASE) and re.search(mark, tree.text(path)):
                text = "%s belongs to %s, whose tests testmesh does not run" % (path, tool)
                if "doctests" in tree.options or set(tree.modules) - {path}:
                    return Found("", warnings=[text])
                raise Refusal(text + "; write the tests for pytest or unittest")
    return None
