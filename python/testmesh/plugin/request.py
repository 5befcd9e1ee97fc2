"""Builds the options and secret variables of a request to the mesh from pytest's options, for remote.py."""

from __future__ import annotations

import json
import os
import sys
from typing import Any

import pytest

from testmesh.plugin.command import Command
from testmesh.plugin.layout import PROJECT, Layout
from testmesh.plugin.mirror import roles
from testmesh.plugin.paths import join, translate
from testmesh.plugin.returned import ALLURE, LOG

# These variables are always forwarded, because they change what pytest does.
PUBLIC_VARIABLES = ("CI", "PYTEST_DISABLE_PLUGIN_AUTOLOAD", "PYTHONHASHSEED")
COVERAGE_VARIABLE = "TESTMESH_COVERAGE"
VARIABLE_MAX = 2000  # bytes of a value
REPORTS = {"xml": "coverage.xml", "html": "htmlcov", "json": "coverage.json", "lcov": "coverage.lcov",
           "markdown": "coverage.md"}  # the default path of each kind of --cov-report


def read_secrets(args: list[str]) -> dict[str, str]:
    """Returns the variables of --mesh-env. A name without a value takes it from the environment."""
    secrets = {}
    for arg in args:
        name, has_value, value = arg.partition("=")
        if not has_value and name not in os.environ:
            raise pytest.UsageError(f"--mesh-env: {name} is not set")
        secrets[name] = value if has_value else os.environ[name]
    return secrets


def public_variables() -> dict[str, str]:
    variables = {name: os.environ[name] for name in PUBLIC_VARIABLES if name in os.environ}
    variables[roles.VARIABLE] = "1"
    if sys.warnoptions:  # PYTHONWARNINGS and python -W
        variables["PYTHONWARNINGS"] = ",".join(sys.warnoptions)
    if sys.flags.dev_mode:
        variables["PYTHONDEVMODE"] = "1"
    if sys.flags.optimize:
        variables["PYTHONOPTIMIZE"] = str(sys.flags.optimize)
    return variables


def coverage_form(config: pytest.Config, command: Command) -> str | None:
    """Returns what the mesh must send back: "data" if pytest-cov or `coverage run` measures here, "report" if
    only the mesh has pytest-cov, or None without coverage."""
    if config.pluginmanager.hasplugin("_cov"):
        return "data" if getattr(config.pluginmanager.getplugin("_cov"), "cov_controller", None) else None
    if find_coverage_run(config):
        return "data"
    is_unknown = not hasattr(config.option, "cov_source")
    return "report" if is_unknown and command.values("--cov") and not command.values("--no-cov") else None


def find_coverage_run(config: pytest.Config) -> Any:
    """Returns the Coverage object of `coverage run -m pytest`, or None."""
    coverage = getattr(sys.modules.get("coverage"), "Coverage", None)
    return coverage.current() if coverage and not config.pluginmanager.hasplugin("_cov") else None


def describe_coverage_run(config: pytest.Config, layout: Layout) -> dict[str, str]:
    """Returns the variable that makes the mesh measure as this process does (runner/harness/ending.py), if any."""
    measuring = find_coverage_run(config)
    if not measuring:
        return {}
    settings = measuring.config
    file = settings.config_file and layout.name(settings.config_file)
    source, include, omit = (texts and [translate(text, layout.top, PROJECT) for text in texts]
                             for texts in (settings.source, settings.run_include, settings.run_omit))
    arguments = {"config_file": file in layout.files and f"{PROJECT}/{file}", "branch": settings.branch,
                 "source": source, "concurrency": settings.concurrency, "context": settings.context}
    patterns = {"include": include, "omit": omit}
    if len(json.dumps(arguments | patterns)) < VARIABLE_MAX:  # So many come from the file, which the mesh reads too.
        arguments |= patterns
    return {COVERAGE_VARIABLE: json.dumps(arguments)}


def has_log_file(config: pytest.Config) -> bool:
    path = config.pluginmanager.hasplugin("logging") and (config.getoption("log_file") or config.getini("log_file"))
    return bool(path) and path != os.devnull


def fetch_patterns(config: pytest.Config, command: Command, layout: Layout) -> list[str]:
    """Returns the patterns of the files that the mesh must send back, relative to the project's folder."""
    args = list(config.option.mesh_fetch)
    if coverage_form(config, command) == "report":
        reports = (value.partition(":") for value in command.values("--cov-report"))
        args += [path or REPORTS[kind] for kind, _, path in reports if kind in REPORTS]
    patterns = [ALLURE] if config.getoption("allure_report_dir", None) else []
    patterns += [LOG] * has_log_file(config)
    for arg in args:
        absolute = join(layout.here, arg)
        if not absolute.is_relative_to(layout.root):
            raise pytest.UsageError(f"--mesh: {arg} cannot be fetched: it is not below {layout.root}")
        patterns.append("*" if absolute == layout.top else layout.name(absolute))
    return patterns


def is_plain_run(config: pytest.Config) -> bool:
    """Whether the mesh runs the whole suite in one process, exactly as plain pytest would."""
    return bool(config.option.mesh_dist == "no" and not config.option.mesh_lenient)


def make_options(config: pytest.Config, command: Command, layout: Layout, stops_itself: bool) -> dict[str, Any]:
    """Returns the request's options. With `stops_itself`, the pytest on the mesh applies --maxfail."""
    option = config.option
    options = {
        "layout": "whole", "strict": not option.mesh_lenient, "dist": option.mesh_dist,
        "independent": option.mesh_independent,
        "pytest_args": layout.arguments(command.forwarded(stops_itself)),
        "directory": layout.start != layout.top and layout.name(layout.start),
        "python": option.mesh_python, "prefer_python": not option.mesh_python and "%d.%d" % sys.version_info[:2],
        "extras": option.mesh_extra, "groups": option.mesh_group, "services": option.mesh_service,
        "with": option.mesh_with, "variables": public_variables(),
        "coverage": coverage_form(config, command), "fetch": fetch_patterns(config, command, layout)}
    return {key: value for key, value in options.items() if value}
