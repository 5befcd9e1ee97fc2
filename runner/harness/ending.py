"""Finishes a run of pytest in the sandbox: checks the coverage, returns files to the client, and exits Python.

plugin.py registers an Ending beside the recorder, the plugin that sends the results to the node. payload.py calls
leave() last. The files are sent as one zip:

    files/PATH      the files that the tests wrote and that match the request's `fetch` patterns
    deleted         the matching files that they deleted, a path on each line
    coverage        the data file of coverage.py, if the client combines it
    coverage.txt    the report that pytest-cov printed, if this process made it
    journal.json    further facts about the process, for `pytest --mesh` (journal.py)
"""
from __future__ import annotations

import atexit
import os
import sys
from typing import Any, Iterator, NoReturn

import pytest

from . import records

FILES_MAX = 16 << 20  # bytes of the zip: BLOB_MAX in runner/job/verdict.c
SECRET_MIN = 8
ALLURE = ".testmesh-allure"  # a request that fetches this folder gets the results of allure-pytest in it
LOG = ".testmesh-log"  # likewise, the lines of pytest's log_file
COVERAGE_VARIABLE = "TESTMESH_COVERAGE"  # the arguments of a Coverage, if the client runs under `coverage run`
RUNTIME = os.path.dirname(__file__)
STDLIB = os.path.dirname(os.__file__) + os.sep
PARTIAL_RUN_HINT = ("; its process ran only a part of the suite, so a check of the whole suite needs dist = no "
                    "(--mesh-dist=no)")

left_by_imports: list[Any] = []  # the threads and child processes that were running at the end of the collection


def list_threads() -> list[Any]:
    """The threads for which Python waits at its exit."""
    threading = sys.modules.get("threading")
    return [thread for thread in threading.enumerate()
            if not thread.daemon and thread is not threading.main_thread()] if threading else []


def list_children() -> list[Any]:
    return getattr(sys.modules.get("multiprocessing"), "active_children", list)()


def coverage_of(config: Any) -> Any:
    """The plugin of pytest-cov, if it measures."""
    plugin = config.pluginmanager.getplugin("_cov")
    return plugin if getattr(plugin, "cov_controller", None) else None


def threshold_of(config: Any) -> float:
    plugin = coverage_of(config)
    return (plugin.options.cov_fail_under or 0) if plugin else 0


def skip_report(config: Any) -> None:
    """Turns off pytest-cov's report, threshold and warnings, which mean nothing for a part of the suite."""
    plugin = coverage_of(config)
    if plugin:
        plugin.options.cov_fail_under = 0
        plugin.cov_controller.summary = lambda stream: 0
        for cov in list_coverage_objects(plugin):
            cov._warn = lambda *args, **kwargs: None
        inorout = getattr(plugin.cov_controller.cov, "_inorout", None)
        if inorout:
            inorout.warn = lambda *args, **kwargs: None


def list_coverage_objects(plugin: Any) -> list[Any]:
    controller = plugin.cov_controller
    return [cov for cov in (controller.cov, getattr(controller, "combining_cov", None)) if cov]


def list_secret_forms(secret: str) -> list[str]:
    """The forms of a secret in a file: plain or from repr(), and either of them in JSON, as Allure writes it."""
    import json

    forms = [secret, repr(secret)[1:-1], secret.encode("unicode_escape").decode()]
    return forms + [json.dumps(form, ensure_ascii=is_ascii)[1:-1] for form in forms for is_ascii in (False, True)]


class Ending:
    """A plugin. The recorder sets `is_part` if tests of the suite run in another process, and may set `journal`."""

    def __init__(self, stream: Any, root: str, job: dict[str, Any]) -> None:
        self.stream, self.root = stream, root
        self.is_part = job["is_part"]
        self.is_own = not job["given"]
        self.coverage_form = job["asked"]["coverage"]
        self.patterns = job["asked"]["fetch"]
        self.secrets = {os.fsencode(form) for value in job["secrets"].values() if len(value) >= SECRET_MIN
                        for form in list_secret_forms(value)}
        self.has_threshold = not job["given"] or job["given"]["has_settings"]
        self.coverage: Any = None
        self.measuring: Any = None  # a Coverage of our own
        self.journal: Any = None
        self.before = self._stat_fetchable()

    def _stat_fetchable(self) -> dict[str, tuple[int, int]]:
        """Returns the size and modification time of each file that matches the `fetch` patterns."""
        if not self.patterns:
            return {}
        import pathlib

        root = pathlib.Path(self.root)
        matches = (path for pattern in self.patterns for path in root.glob(pattern.rstrip("/") or "*"))
        files = (file for path in matches for file in ([path, *path.rglob("*")] if path.is_dir() else [path]))
        return {file.relative_to(root).as_posix(): (file.stat().st_size, file.stat().st_mtime_ns) for file in files
                if file.is_file() and not {"__pycache__", ".pytest_cache", ".testmesh"}.intersection(file.parts)}

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_load_initial_conftests(self, early_config: Any) -> Iterator[None]:
        options = early_config.known_args_namespace
        if self.coverage_form == "report" and getattr(options, "cov_source", None) == []:
            options.cov_source = ["."]
        if self.coverage_form == "data" and COVERAGE_VARIABLE in os.environ:
            self._start_measuring(os.environ.pop(COVERAGE_VARIABLE))
        yield

    def _start_measuring(self, arguments: str) -> None:
        import json
        import tempfile

        import coverage  # type: ignore[import-not-found]

        data_file = os.path.join(tempfile.mkdtemp(prefix="coverage-"), "data")
        self.measuring = coverage.Coverage(data_file=data_file, data_suffix=True, **json.loads(arguments))
        self.measuring._warn = lambda *args, **kwargs: None  # they would be about a part of the suite
        self.measuring.start()

    def _end_measuring(self) -> bytes:
        """Returns the data of this process and its children."""
        self.measuring.stop()
        self.measuring.save()
        folder = os.path.dirname(self.measuring.config.data_file)
        whole = type(self.measuring.get_data())(folder + ".all")
        for name in os.listdir(folder):
            part = type(whole)(os.path.join(folder, name))
            part.read()
            whole.update(part)
        with open(whole.data_filename(), "rb") as file:
            return file.read()

    @pytest.hookimpl(tryfirst=True)
    def pytest_cmdline_main(self, config: Any) -> None:
        if ALLURE in self.patterns:
            config.option.allure_report_dir = os.path.join(self.root, ALLURE)
        if LOG in self.patterns:
            config.option.log_file = os.path.join(self.root, LOG)

    def pytest_collection_finish(self) -> None:
        if self.is_own:
            left_by_imports.extend(list_threads() + list_children())

    @pytest.hookimpl(hookwrapper=True, trylast=True)
    def pytest_runtestloop(self, session: pytest.Session) -> Iterator[None]:
        """Adjusts pytest-cov after the last test, just before it makes its report."""
        yield
        self.stream.flush()
        self.coverage = coverage_of(session.config)
        if self.is_part or self.coverage_form == "data":
            skip_report(session.config)
        elif self.coverage:
            if not self.has_threshold:
                self.coverage.options.cov_fail_under = 0
            for cov in list_coverage_objects(self.coverage):  # `--cov` without a source measures the harness, too
                cov.set_option("report:omit", [*(cov.get_option("report:omit") or ()), RUNTIME + "/*"])

    def finish(self, status: int, watcher: Any) -> None:
        """Sends the coverage and the files, after pytest.main(). `watcher` reports errors outside of the tests to the
        node: tell() takes an exception, and say() a text."""
        files: dict[str, bytes] = {}
        try:
            if self.measuring:
                files["coverage"] = self._end_measuring()
            elif self.coverage:
                self._add_coverage(files, watcher)
            watcher.check_status(int(status), PARTIAL_RUN_HINT if self.is_part else "")
            after = self._stat_fetchable()
            self._add_files(files, after, watcher)
            if self.journal:
                files.update(self.journal.close(after))
            self._send_zip(files, watcher)
        except Exception as error:
            watcher.tell(error)

    def _add_coverage(self, files: dict[str, bytes], watcher: Any) -> None:
        if self.coverage_form == "data":
            path = self.coverage.cov_controller.cov.config.data_file
            if os.path.isfile(path):
                with open(path, "rb") as file:
                    files["coverage"] = file.read()
            return
        total, threshold = self.coverage.cov_total, self.coverage.options.cov_fail_under
        if self.is_part or total is None:
            return
        self.stream.send(records.COVERED, round(total * 100))
        if self.coverage_form:
            files["coverage.txt"] = self.coverage.cov_report.getvalue().encode()
        from coverage.results import should_fail_under  # type: ignore[import-not-found]

        digits = getattr(self.coverage.options, "cov_precision", None) or 0
        if threshold and should_fail_under(total, threshold, digits):
            watcher.say("the coverage of %.2f %% is below the required %g %%\n" % (total, threshold))

    def _add_files(self, files: dict[str, bytes], after: dict[str, tuple[int, int]], watcher: Any) -> None:
        for path in sorted(path for path in after if after[path] != self.before.get(path)):
            with open(os.path.join(self.root, path), "rb") as file:
                files["files/" + path] = file.read()
        deleted = sorted(self.before.keys() - after.keys())
        if deleted:
            files["deleted"] = os.fsencode("\n".join(deleted))
        for secret in self.secrets if "files/" + LOG in files else ():
            files["files/" + LOG] = files["files/" + LOG].replace(secret, b"***")
        for name in list(files):
            if any(secret in files[name] or secret in os.fsencode(name) for secret in self.secrets):
                del files[name]
                watcher.say("%s is not returned: it contains the value of a secret variable\n" % name.split("/", 1)[-1])

    def _send_zip(self, files: dict[str, bytes], watcher: Any) -> None:
        if not files:
            return
        import io
        import zipfile

        data = io.BytesIO()
        with zipfile.ZipFile(data, "w") as archive:
            for name, content in files.items():
                archive.writestr(zipfile.ZipInfo(name), content, zipfile.ZIP_DEFLATED)
        if data.tell() > FILES_MAX:
            watcher.say("the files to return and the coverage data have %d MiB compressed; the limit for one process "
                        "is %d MiB\n" % (data.tell() >> 20, FILES_MAX >> 20))
        else:
            self.stream.send_blob(data.getvalue())


def has_compiled_package(before: frozenset[str]) -> bool:
    paths = (getattr(module, "__dict__", {}).get("__file__") for name, module in list(sys.modules.items())
             if name not in before and type(module) is type(sys))
    return any(isinstance(path, str) and path.endswith(".so") and ("-packages" in path or not path.startswith(STDLIB))
               for path in paths)


def leave(status: int, is_strict: bool, before: frozenset[str], is_worker: bool) -> NoReturn:
    """Ends the process as Python would, so that a crash at exit is noticed. `before` names the modules that were loaded
    before the job began.

    Finalising the interpreter costs as much as the run of a small project, and it waits for threads that a test left
    behind. So outside of strict mode (the rules for CI) it is done only if compiled code could crash in it.

    It waits for no thread or child that an import has left, because the tests that would stop it may run elsewhere.
    With `is_worker`, the process has posed as a worker of pytest-xdist. It then waits for none at all, because the
    project's hook that would stop them may do nothing in a worker."""
    threads = list_threads()
    may_wait = is_strict and not any(is_worker or thread in left_by_imports for thread in threads)
    try:
        for child in list_children():
            if is_worker or child in left_by_imports:
                child.kill()
        if may_wait or (not threads and has_compiled_package(before)):
            import ctypes

            ctypes.pythonapi.Py_Exit(status)
    except Exception:  # a Python without ctypes, or a project with a ctypes.py
        pass
    atexit._run_exitfuncs()
    os._exit(status)
