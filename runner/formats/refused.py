"""Recognises the tests of graders that testmesh does not support. The upload is refused with the grader's name, so that
students do not get 0 for tests that cannot run."""
from __future__ import annotations

import posixpath
import re

from . import Found, Refusal, Tree

REWRITE = "write the tests for pytest or unittest"
# Each row has the grader, a pattern for its file names, a pattern for their content, and advice for the instructor.
TOOLS = (("check50", r"\.cs50\.ya?ml", r"(?m)^check50\s*:", REWRITE),
         ("check50", r".*\.py", r"(?m)^@check50\.check\b", REWRITE),
         ("ok (okpy)", r".*\.ok", r'"(src|tests|endpoint)"\s*:',
          "to run the examples in its docstrings, name their files in testmesh.ini, as in doctests = hw01.py; or "
          + REWRITE))


def survey(tree: Tree) -> Found | None:
    """Raises Refusal for the files of such a grader. If the upload also has usable tests, it only returns a warning."""
    for tool, name, mark, step in TOOLS:
        for path in tree.paths:
            if re.fullmatch(name, posixpath.basename(path), re.IGNORECASE) and re.search(mark, tree.text(path)):
                text = "%s belongs to %s, whose tests testmesh does not run" % (path, tool)
                if "doctests" in tree.options or set(tree.modules) - {path}:
                    return Found("", warnings=[text])
                raise Refusal(text + "; " + step)
    return None
