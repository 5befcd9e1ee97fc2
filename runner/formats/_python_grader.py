"""A script that runs pytest and counts its tests as GitHub's action autograding-python-grader does. classroom.py starts
it in a child process for each step that uses that action.

    python _python_grader.py REPORT PYTHONPATH TEST_FILE...

REPORT is created at once, and gets the JSON object {"passed": int, "total": int, "ignored": [path]} at the end.
PYTHONPATH takes effect after pytest has been imported, so a module of the project cannot replace pytest. The test files
are the instructor's, as absolute paths; without any, the student's count.

As in the action, files named *_test.py run if there are any, tests run in the order of their line numbers, and cases of
the same name in different files are one case. Parametrised tests and plain test classes, on which the action crashes,
run as usual.
"""
from __future__ import annotations

import json
import os
import sys
from typing import Any

import pytest


class Counter:
    """A pytest plugin that counts outcomes. `given` has the paths of the instructor's test files.

    The action identifies a test by its headline. So tests of the same name in different files count as one, and each
    subtest that pytest reports counts as another.
    """

    def __init__(self, given: set[str]) -> None:
        self.given = given
        self.ignored: set[str] = set()
        self.has_passed: dict[str, bool] = {}

    def admit(self, path: str) -> bool:
        """Returns whether the test file may run, and otherwise records it as ignored."""
        if self.given and path not in self.given:
            self.ignored.add(path)
        return path not in self.ignored

    def pytest_configure(self, config: Any) -> None:
        config.addinivalue_line("markers", "task(taskno): the number of a task")

    @pytest.hookimpl(tryfirst=True)
    def pytest_make_collect_report(self, collector: Any) -> Any:
        from _pytest.reports import CollectReport

        if type(collector) is pytest.Module and not self.admit(str(getattr(collector, "path", 0) or collector.fspath)):
            return CollectReport(collector.nodeid, "passed", None, [])
        return None

    def pytest_collection_modifyitems(self, items: list[Any]) -> None:
        """Sorts the tests by line number, even across files, as the action does."""
        items.sort(key=lambda item: item.location[1] or 0)

    def pytest_runtest_logreport(self, report: Any) -> None:
        name = report.head_line
        self.has_passed[name] = self.has_passed.get(name, True) and not report.failed
        parent = name.split(" ")[0]
        if "variation" in name and parent != name and parent in self.has_passed:  # such a subtest fails its test
            self.has_passed[parent] = False


def main(report: str, path: str, *given: str) -> int:
    with open(report, "w", encoding="utf-8") as out:
        counter = Counter(set(given))
        found = [os.path.join(folder, name) for folder, _, names in os.walk(os.getcwd()) for name in sorted(names)]
        chosen = [file for file in found if file.endswith("_test.py") and counter.admit(file)]
        del sys.argv[1:]
        os.environ["PYTHONPATH"] = path
        sys.path[:1] = map(os.path.abspath, path.split(os.pathsep))
        status = pytest.main(["-s", "--tb=short", *chosen], plugins=[counter])
        json.dump({"passed": sum(counter.has_passed.values()), "total": len(counter.has_passed),
                   "ignored": sorted(counter.ignored)}, out)
    return int(status)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
