"""A pytest plugin that scores tests with Gradescope's decorators by the rules of its JSONTestRunner.

gradescope.py uses it in place of _unittest.py for tests that unittest cannot load. `job.data` holds the settings that
gradescope.py found at the upload.
"""
from __future__ import annotations

import os
import sys
from typing import Any, Generator

from . import Job, _gradescope, buffered
from ._decorators import choose_visibility


def plugin(job: Job) -> object:
    import pytest

    class Scores:
        def pytest_configure(self, config: Any) -> None:
            if job.data["is_buffered"]:
                config.pluginmanager.register(buffered.plugin(job))

        def pytest_sessionstart(self) -> None:
            """Sets sys.path as unittest's discovery would: with the folder of the tests, and without the instructor's
            other folders, such as solution/."""
            if job.data["folder"] is not None:
                others = {os.path.join(job.root, os.path.dirname(path)) for path in job.given if "/" in path}
                sys.path[:] = [os.path.normpath(os.path.join(job.root, job.data["folder"])),
                               *(path for path in sys.path if path not in others)]

        def pytest_itemcollected(self, item: Any) -> None:
            record_grade(job, item, None)

        def pytest_runtest_setup(self, item: Any) -> None:
            if job.data["needs_home"] and not _gradescope.has_home():
                job.withhold(item)
                pytest.fail(_gradescope.NO_SANDBOX, pytrace=False)

        @pytest.hookimpl(hookwrapper=True)
        def pytest_runtest_makereport(self, item: Any) -> Generator[None, Any, None]:
            report = (yield).get_result()
            if report.when == "call" and not report.skipped:
                problem = record_grade(job, item, report.passed)
                if problem:
                    report.outcome, report.longrepr = "failed", problem

    return Scores()


def record_grade(job: Job, item: Any, has_passed: bool | None) -> str:
    """Records a test's title, visibility, points and score from the attributes that the decorators have set.

    It is called at collection, with `has_passed` None, and again after the test. Returns an error message if the weight
    or the score is not a number, and otherwise "".
    """
    if not any(os.path.join(job.root, module.path) == str(getattr(item, "path", None) or item.fspath)
               for module in job.modules):
        return ""
    owner = getattr(item, "cls", None) or getattr(item, "module", None)
    function = getattr(owner, getattr(item, "originalname", ""), None)
    weight, score, number, visibility, hint, column = (getattr(function, "__%s__" % name, None) for name in (
        "weight", "score", "number", "visibility", "hide_errors", "leaderboard_column"))
    title = (getattr(function, "__doc__", None) or "").strip().split("\n")[0].strip() if function else ""
    if title and "[" in item.name:
        title += " " + item.name[item.name.index("["):]
    job.tell(item, visibility=choose_visibility(visibility, hint, job.data["visibility"]), name=title or None,
             number=number, hint=hint or None)
    if not job.data["has_weights"]:
        return ""
    if column:
        weight = score = None
    try:
        job.tell(item, points=max(weight or 0, 0))
        if has_passed is not None and (score is not None or (weight or 0) < 0):
            job.tell(item, score=(weight if has_passed else 0) if score is None else score)
    except (TypeError, ValueError):
        job.tell(item, points=0)
        job.withhold(item)
        return "the weight %r and the score %r must be numbers" % (weight, score)
    return ""
