"""A job that counts the test modules that pytest can import, and runs no test.

For an old commit or a project with a syntax error, the node decides from the counts whether to retry the preparation
(node/prepare/stage_imports.c).
"""
import json
from typing import Any, Dict, Generator, List

import pytest

from . import cause, interpreter, plugin
from . import records as r


class Importer(plugin.Discoverer):
    """A pytest plugin. Its report counts all `modules`, the `imported` and the `failed` ones, and has the most frequent
    `error`, whether that `is_syntax_error`, whether any module `has_syntax_error`, and the `parsing_python`."""

    def __init__(self, stream: Any, root: str, job: Dict[str, Any]) -> None:
        super().__init__(stream, root, job)
        self.outcomes: Dict[str, str] = {}  # by path
        self.errors: List[BaseException] = []

    @pytest.hookimpl(hookwrapper=True)
    def pytest_make_collect_report(self, collector: Any) -> Generator[None, Any, None]:
        collector.config.option.maxfail = 0
        report = (yield).get_result()
        if plugin.is_folder(collector) and not report.passed:
            paths = list(plugin._test_files(plugin.folder_of(collector), collector.config))
        elif isinstance(collector, pytest.File) and not plugin.is_folder(collector):
            paths = [plugin.path_of(collector)]
        else:
            return
        if report.result or not report.passed:  # With --doctest-modules, every empty __init__.py is collected.
            self.outcomes.update(dict.fromkeys(paths, report.outcome))
        raised = getattr(getattr(report, "call", None), "excinfo", None)
        if report.failed and raised:
            self.errors.append(raised.value)

    def finish(self, status: int, watcher: Any) -> None:
        """Sends the report to the node. If pytest could not start, `watcher` has sent that error (`told`), and the
        suite counts as one failed module."""
        outcomes = list(self.outcomes.values()) or (["failed"] if watcher.told else [])
        report: Dict[str, object] = {"modules": len(outcomes), "imported": outcomes.count("passed"),
                                     "failed": outcomes.count("failed")}
        errors = self.errors or list(filter(None, [watcher.error]))
        is_syntax = [type(cause.unwrap(each)) is SyntaxError for each in errors]
        report["has_syntax_error"] = report["is_syntax_error"] = any(is_syntax)
        report["parsing_python"] = max(map(interpreter.find_parsing_python, map(cause.unwrap, errors)), default=0)
        if self.errors:
            messages = [self.causes.of(each)[0] for each in errors]
            error = max(messages, key=messages.count)
            cause.send_code(self.stream, error)
            report["is_syntax_error"] = is_syntax[messages.index(error)]
            report["error"] = r.cut(error, r.MESSAGE_MAX)
        self.stream.send_blob(json.dumps(report).encode())
        self.stream.send(r.END, int(status), 0, 0, 0)
