"""Watches the local collection for errors that would not occur if the mesh installed the project's packages.

A run normally collects the tests locally (mirror mode). If that fails for lack of a package, a build step or a
variable, run.py falls back to detect mode, in which the mesh installs and collects. This module gathers the facts about
each error, and mode.py decides.
"""

from __future__ import annotations

import functools
import importlib.util
import os
import traceback
from pathlib import Path
from typing import Any, Callable, Generator, Iterator

import pytest
from _pytest.junitxml import LogXML

from testmesh.plugin import declared, mode
from testmesh.plugin.layout import find_top
from testmesh.plugin.mode import Additions, Failure, Fallback


def walk_causes(error: BaseException | None) -> Iterator[BaseException]:
    seen = set()
    while error is not None and id(error) not in seen:
        seen.add(id(error))
        yield error
        error = error.__cause__ or error.__context__


def is_found(module: str) -> bool:
    """Whether the module's top-level package exists here. A namespace package does not count: it may lack any part."""
    try:
        spec = importlib.util.find_spec(module.partition(".")[0])
    except (ImportError, ValueError):
        return False
    return bool(spec and spec.origin)


def describe_failure(error: BaseException, top: Path) -> Failure:
    """Extracts the facts that mode.by_failure() needs. `top` is the project's folder."""
    module = error.name or "" if isinstance(error, ImportError) else ""
    paths = {Path(frame.f_code.co_filename) for frame, _ in traceback.walk_tb(error.__traceback__)}
    project_files = sorted(path for path in paths if path.is_relative_to(top) and "site-packages" not in path.parts)
    text = "" if isinstance(error, (SyntaxError, NameError, ImportError, pytest.Collector.CollectError)) else str(error)
    is_absent = isinstance(error, ModuleNotFoundError) and ("." not in module or not is_found(module))
    return Failure(text, module, not is_absent, "\n".join(map(declared.read_text, project_files)))


def withdraw_collection(session: pytest.Session) -> None:
    """Clears the results of the local collection after a fallback, because the mesh will report the skipped modules,
    errors, warnings and deselected tests again."""
    session.testsfailed = session.testscollected = 0
    plugins = session.config.pluginmanager
    getattr(plugins.getplugin("terminalreporter"), "stats", {}).clear()
    for xml in plugins.get_plugins():
        if isinstance(xml, LogXML):
            xml.stats = dict.fromkeys(xml.stats, 0)
            xml.node_reporters.clear()
            xml.node_reporters_ordered.clear()


class CollectionWatch:
    """A pytest plugin for the local collection. It calls `fall_back` with the reason to switch to detect mode."""

    def __init__(self, config: pytest.Config, fall_back: Callable[[str | None], None]) -> None:
        self.config, self.fall_back = config, fall_back
        self.top = find_top(config.rootpath, config.invocation_params.dir)
        self.absent = declared.absent_packages(self.top)
        config._validate_config_options = self._check_settings  # type: ignore[method-assign]

    def _check_settings(self) -> None:
        """Replaces pytest's check for unknown settings, whose errors pytest 7 raises where no hook wrapper sees
        them."""
        try:
            pytest.Config._validate_config_options(self.config)
        except (pytest.UsageError, pytest.PytestConfigWarning) as error:
            reason = self.explain(error)
            if not reason:
                raise
            self.fall_back(reason)

    @functools.cached_property
    def additions(self) -> Additions:
        """The packages, modules and variables that detect mode would probably add to this machine's."""
        return declared.estimate_additions(self.top, bool(self.config.known_args_namespace.mesh_service))

    def explain_runner(self) -> str | None:
        """Returns a reason for detect mode if this is a CI runner on which only pytest is installed."""
        is_ci = os.environ.get("CI", "").lower() not in ("", "0", "false")
        return mode.by_runner(declared.installed_names(), self.absent) if is_ci and self.absent else None

    def explain(self, error: BaseException) -> str | None:
        """Returns the reason to switch to detect mode, or None if the error would occur on the mesh too."""
        if isinstance(error, Fallback):
            return str(error)
        if isinstance(error, (KeyboardInterrupt, pytest.Session.Failed)):
            return None
        reasons = (mode.by_failure(describe_failure(cause, self.top), self.additions) for cause in walk_causes(error))
        return next(filter(None, reasons), None)

    @pytest.hookimpl(tryfirst=True)
    def pytest_exception_interact(self, call: pytest.CallInfo[Any]) -> None:
        """Ends the collection before any plugin gets the report of the error."""
        reason = self.explain(call.excinfo.value) if call.when == "collect" and call.excinfo else None
        if reason:
            raise Fallback(reason)

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_collection(self) -> Generator[None, Any, None]:
        self.fall_back_on_error((yield))

    def fall_back_on_error(self, outcome: Any) -> bool:
        """Replaces the exception of a hook with a fallback, if that helps. Returns whether it did."""
        reason = self.explain(outcome.excinfo[1]) if outcome.excinfo else None
        if reason:
            outcome.force_result([])
            self.fall_back(reason)
        return bool(reason)
