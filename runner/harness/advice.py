"""Advises the user when tests fail or are skipped for lack of an optional package or of the folder .git.

plugin.py passes pytest's reports to an Adviser, which searches their texts. The option that installs a module, such as
`--group NAME`, was found when the project was prepared (runner/describe/describe_advice.py). Each note is sent to the
node as a warning of CATEGORY.
"""
from __future__ import annotations

import re
import sys
from importlib.machinery import PathFinder
from typing import Any, Iterable

from . import records

CATEGORY = "testmesh.advice"  # as in runner/job/record.h
KNOWN_CAUSE = "known-cause"  # as in proto/base/messages.tbl
INSTALLS = "%s installs it"
NO_GIT = "git failed in a test: the tests get the project's files, but no .git folder"
SOURCE_MAX = 1 << 18  # bytes

GIT_ERROR = r"(?i)not a git repository|InvalidGitRepositoryError" \
            r"|Command '?[\[(]?'?(\S*/)?git[' ].* exit status 12[89]" \
            r"|args=[\[(]?'git[' ].*returncode=12[89]|No such file or directory: 'git'"
MISSING = r"(?:No module named '|could not import ')([\w-]+)"
MENTIONS_ABSENCE = r"(?i)import|install|requir|need|missing|availab|found|\bno\b|without"
NO_FIXTURE = r"fixture '(\w+)' not found"
# The plugin that provides a fixture.
PLUGINS = {"mocker": "pytest-mock", "benchmark": "pytest-benchmark", "httpx_mock": "pytest-httpx", "fs": "pyfakefs",
           "requests_mock": "requests-mock", "httpserver": "pytest-httpserver", "freezer": "pytest-freezer",
           "qtbot": "pytest-qt", "aiohttp_client": "pytest-aiohttp", "faker": "faker", "snapshot": "syrupy"}
# The beginnings of well-known options, each with the package that declares it.
OPTION_PLUGINS = (
    ("--cov", "pytest-cov"), ("--no-cov", "pytest-cov"),
    ("--numprocesses", "pytest-xdist"), ("-n", "pytest-xdist"), ("--dist", "pytest-xdist"),
    ("--timeout", "pytest-timeout"), ("--reruns", "pytest-rerunfailures"),
    ("--html", "pytest-html"), ("--self-contained-html", "pytest-html"),
    ("--json-report", "pytest-json-report"), ("--asyncio", "pytest-asyncio"),
    ("--ds", "pytest-django"), ("--reuse-db", "pytest-django"), ("--create-db", "pytest-django"),
    ("--no-migrations", "pytest-django"), ("--nomigrations", "pytest-django"),
    ("--benchmark", "pytest-benchmark"), ("--mypy", "pytest-mypy"), ("--flake8", "pytest-flake8"),
    ("--black", "pytest-black"), ("--ruff", "pytest-ruff"), ("--pylint", "pytest-pylint"),
    ("--random-order", "pytest-random-order"), ("--nbval", "nbval"), ("--nbmake", "nbmake"),
    ("--snapshot-update", "syrupy"), ("--hypothesis", "hypothesis"), ("--alluredir", "allure-pytest"),
)
NO_ASYNC = r"async def function(s are not natively supported| and no async plugin)|requested an async fixture"
IMPORTED = r"""(?m)(?:^[ \t]*(?:try: *)?(?:import|from) +|(?:importorskip|find_spec|import_module)\(\s*["'])(\w+)"""


class Adviser:
    """Advises for one job. `settings` has the `options` that install each module, and says whether the project was
    given by URL. `stream` leads to the node."""

    def __init__(self, settings: dict[str, Any], stream: Any) -> None:
        self.options: dict[str, str] = settings["options"]
        self.is_url: bool = settings["is_url"]
        self.stream = stream
        self.note_count = 0
        self.skips: set[tuple[str, str]] = set()  # the files and reasons that have been read

    def remedy(self, module: str) -> str:
        """The sentence with the option that installs a module; "" if there is none."""
        option = self.options.get(module.partition(".")[0].lower().replace("-", "_"))
        return INSTALLS % option if option else ""

    def read_report(self, report: Any, message: str, text: str) -> None:
        """Sends the notes for a report, given its short and long explanation. The node attributes them to the current
        module, so call it while that is the report's module."""
        if report.outcome == "failed":
            self.read_failure(message + "\n" + text)
        elif isinstance(report.longrepr, tuple):
            self._read_skip(str(report.longrepr[0]), message)
        if any("not a git repository" in output for _, output in report.sections):
            self._send_note(NO_GIT)

    def read_failure(self, text: str) -> None:
        notes_before = self.note_count
        self._suggest_options(re.findall(MISSING, text), "failed")
        for plugin in filter(is_missing, find_plugins_of_options(text)):
            self._send_note("tests failed, and %s is missing: %s" % (plugin, self._plugin_remedy(plugin)))
        self._suggest_async_plugin(text)
        for fixture in filter(PLUGINS.__contains__, re.findall(NO_FIXTURE, text)[:1]):
            if is_missing(PLUGINS[fixture]):
                self._send_note("the fixture %s is missing: %s" % (fixture, self._plugin_remedy(PLUGINS[fixture])))
        if re.search(GIT_ERROR, text):
            self._send_note(NO_GIT)
        if self.note_count > notes_before:
            self.stream.send(records.CODED, KNOWN_CAUSE + " ")

    def _read_skip(self, path: str, reason: str) -> None:
        """Sends the notes for a skip. If the reason names no module, an optional import of the file may be the
        cause."""
        if (path, reason) in self.skips:
            return
        self.skips.add((path, reason))
        if re.search(GIT_ERROR + r"|\bgit (repo|checkout|clone|work)", reason):
            self._send_note(NO_GIT)
        self._suggest_async_plugin(reason)  # before 8.4, pytest skips such tests
        exact = re.findall(MISSING, reason)
        words = re.findall(r"\w[\w-]*", reason) if re.search(MENTIONS_ABSENCE, reason) else []
        if self.options and not self._suggest_options(exact or words, "were skipped") and not exact:
            self._suggest_options(read_imports(path), "were skipped")

    def _plugin_remedy(self, plugin: str) -> str:
        return self.remedy(plugin) or INSTALLS % ("--with " + plugin)

    def _suggest_async_plugin(self, text: str) -> None:
        if re.search(NO_ASYNC, text) and is_missing("pytest-asyncio"):
            self._send_note("async tests need a plugin like pytest-asyncio: " + self._plugin_remedy("pytest-asyncio"))

    def _suggest_options(self, modules: Iterable[str], outcome: str) -> bool:
        missing = [name for name in dict.fromkeys(modules) if self.remedy(name) and is_missing(name)]
        for name in missing:
            self._send_note("tests %s, and %s is missing: %s" % (outcome, name, self.remedy(name)))
        return bool(missing)

    def _send_note(self, text: str) -> None:
        self.note_count += 1
        send_note(self.stream, text)


def send_note(stream: Any, text: str) -> None:
    stream.send(records.WARNED, "", CATEGORY, records.cut(text, records.MESSAGE_MAX), "", 0)


def find_plugins_of_options(text: str) -> list[str]:
    """If `text` begins with argparse's error about unknown options, returns the plugins that declare them."""
    found = re.match(r"unrecognized arguments: (.*)", text)
    words = found[1].split() if found else []
    return list({plugin: None for word in words for start, plugin in OPTION_PLUGINS if word.startswith(start)})


def is_missing(name: str) -> bool:
    """Whether neither a module nor a package of this name is installed. Imports neither."""
    try:
        from importlib.metadata import distributions

        return not any(distributions(name=name)) and \
            not any(sys.modules.get(module) or PathFinder.find_spec(module) for module in (name, name.lower()))
    except Exception:  # a test may have replaced the functions for files
        return False


def read_imports(path: str) -> list[str]:
    try:
        with open(path, "rb") as file:
            return re.findall(IMPORTED, file.read(SOURCE_MAX).decode("utf-8", "replace"))
    except Exception:  # a test may have replaced open()
        return []
