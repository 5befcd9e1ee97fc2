"""Runs the test cases of otter-grader in the Jupyter kernel, which has the submission's variables.

_otter_run.py drives it from the test process. The otter library itself is not used, because it reads hidden cases from
files that the submission could read, too. A stub takes its name.
"""
from __future__ import annotations

import contextlib
import doctest
import inspect
import io
import os
import random
import re
import sys
from types import ModuleType
from typing import Any, Callable

from . import _cells
from ._kernel_main import hooks
from ._otter_tests import Check, Question, load_questions

VERSION = "7.0.0"  # the version of otter-grader that is imitated

checker: Checker  # start_in_kernel() sets it


def install_otter_stub(check: Callable[[str, dict[str, Any]], None]) -> None:
    """Registers a fake package `otter` with the parts that notebooks and tests use. Only Notebook.check() has an
    effect: it calls `check` with the question's name and the caller's variables."""
    class Notebook:
        def __init__(self, *args: Any, **kwargs: Any) -> None:
            pass

        def check(self, question: str, global_env: dict[str, Any] | None = None) -> None:
            check(question, sys._getframe(1).f_globals if global_env is None else global_env)

        check_all = export = to_pdf = run_plugin = add_plugin_files = __init__

    package, files = ModuleType("otter"), ModuleType("otter.test_files")
    vars(files).update(test_case=lambda *args, **kwargs: lambda function: function)
    vars(package).update(Notebook=Notebook, test_files=files, __path__=[], __version__=VERSION)
    sys.modules.update({"otter": package, "otter.test_files": files})


def run_doctest(name: str, code: str, variables: dict[str, Any]) -> str | None:
    """Runs the doctest `code` with `variables`. Returns the failure message, or None if it passes."""
    test = doctest.DocTest(doctest.DocTestParser().get_examples(code, name), variables, name, None, None, code)
    report = io.StringIO()
    with contextlib.redirect_stderr(io.StringIO()):
        if not doctest.DocTestRunner(verbose=False).run(test, out=report.write, clear_globs=False).failed:
            return None
    text = re.sub(r"(?m)^\*{70}\n.*\n", "", report.getvalue())
    text = re.sub(r'(?m)^ +File "[^"]*/doctest\.py", .*\n(?: {8}.*\n)*', "", text)
    first = text.split("\nFailed example:")[0].strip().split("\n")
    return "%s: %s\n\n%s" % (first[1].strip()[:100], " ".join(
        first[-1].split() if "Exception raised:" in first else ["wrong output"])[:200], text)


class Checker:
    """Runs the cases of questions against the submission's variables. `secret` is mixed into the random seeds of the
    hidden cases.

    It sends a report before and after each case, with the question's `key`, the case's `number` and a `message`. The
    message is "" before, and None after a pass.
    """

    def __init__(self, questions: dict[str, Question], secret: int) -> None:
        self.questions, self.secret = questions, secret
        self.variables: dict[str, Any] = hooks.kernel.shell.user_ns
        install_otter_stub(self.check)

    def seed(self, seed: int, name: str | None) -> None:
        """Applies otter's seed: assigns it to the variable `name`, or without a name seeds `random` and NumPy."""
        if name:
            self.variables[name] = seed
            return
        random.seed(seed)
        with contextlib.suppress(ImportError):  # then the submission cannot use it either
            import numpy  # type: ignore[import-not-found]

            numpy.random.seed(seed)

    def check(self, key: str, variables: dict[str, Any] | None = None) -> None:
        """Runs and reports all cases of the question `key`."""
        if key not in self.questions:
            raise FileNotFoundError("Test %s does not exist" % key)
        functions: dict[str, Any] = {}
        for check in self.questions[key].checks:
            hooks.send_report(key=key, number=check.number, message="")
            try:
                with hooks.limit(ascii((key, check.number, check.is_hidden and self.secret))):
                    message = self._run(key, check, functions, self.variables if variables is None else variables)
            except BaseException as error:  # the submission may exit, or be interrupted
                message = _cells.format_error(error, hooks.root, self.questions[key].name)
            hooks.send_report(key=key, number=check.number, message=message)

    def _run(self, key: str, check: Check, functions: dict[str, Any], variables: dict[str, Any]) -> str | None:
        question, path = self.questions[key], os.path.join(hooks.root, "tests", key + ".py")
        if question.source is None:
            return run_doctest(question.name, check.code, variables)
        if check.code not in functions:
            _cells.register_source(path, question.source)
            exec(compile(question.source, path, "exec", dont_inherit=True), functions)
        function = functions[check.code]
        function(**{name: variables if name == "env" else variables.get(name)
                    for name in inspect.signature(function).parameters})
        return None


def start_in_kernel(questions: Any, secret: int) -> None:
    """Creates the kernel's `checker` from the stored `questions`, before the first cell."""
    global checker
    checker = Checker(load_questions(questions), secret)
    checker.variables["sys"] = sys  # otter's own first cells import sys and extend its path.
    sys.path.append(os.getcwd())
