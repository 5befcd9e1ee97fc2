"""Evaluates the skip and xfail marks of a test, which excuse it from passing, and words the reasons for a hand-back.

Both the plugin and the harness (the Python code in a node's sandbox) run this file. If a condition holds on only one
side, the mesh hands the test back to the user's machine.
"""

from __future__ import annotations

import pytest
from _pytest.skipping import evaluate_skip_marks, evaluate_xfail_marks

SKIP, XFAIL, BROKEN = "s", "x", "b"
TIED = "is tied by an xdist_group to a test that runs here"
CURES = "to keep it there, use --mesh-service for a server, a fixture for a file, or ask the operator"


def excuse_of(item: pytest.Item) -> str:
    """Returns SKIP or XFAIL, "" for an ordinary test, or BROKEN if a condition raises."""
    try:
        owners = (item.cls, item.obj) if isinstance(item, pytest.Function) else ()
        if evaluate_skip_marks(item) or any(getattr(owner, "__unittest_skip__", False) for owner in owners):
            return SKIP
        return XFAIL if evaluate_xfail_marks(item) else ""
    except (Exception, pytest.fail.Exception, pytest.skip.Exception):
        return BROKEN


def explain(local: str, on_mesh: str) -> str:
    """Completes "it ..." for a test whose excuses differ."""
    phrases = {BROKEN: "has a mark that cannot be evaluated", SKIP: "is skipped by a mark",
               XFAIL: "is expected to fail"}
    first = next(excuse for excuse in phrases if excuse in (local, on_mesh))
    return f"{phrases[first]} only {'here' if first == local else 'on the mesh'}"


def describe_missed(name: str) -> str:
    return ("%s is missing" if "/" in name else "the program %s is missing") % name


def explain_sign(has_failed: bool, sign: str) -> str:
    """Completes "it ..." for a test that ended in this way after a sign from outside of the sandbox."""
    return f"{'failed' if has_failed else 'skipped itself'} on the mesh, where {sign}; {CURES}"
