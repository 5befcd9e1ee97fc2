"""Builds the options and secret variables of a request to the mesh from pytest's options, for remote.py."""

from __future__ import annotations

import os
import sys
from typing import Any

import pytest

from testmesh.plugin.command import Command
from testmesh.plugin.layout import Layout
from testmesh.plugin.mirror import roles
from testmesh.plugin.paths import join
from testmesh.plugin.returned import ALLURE

# These variables are always forwarded, because they change what pytest does.
PUBLIC_VARIABLES = ("CI", "PYTEST_DISABLE_PLUGIN_AUTOLOAD", "PYTHONHASHSEED")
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
    """Returns what the mesh must send back: "data" if pytest-cov is installed here and makes the report, "report" if
    only the mesh has it, or None without coverage."""
    if config.pluginmanager.hasplugin("_cov"):
        return "data" if getattr(config.pluginmanager.getplugin("_cov"), "cov_controller", None) else None
    is_unknown = not hasattr(config.option, "cov_source")
    return "report" if is_unknown and command.values("--cov") and not command.values("--no-cov") else None


def warn_of_coverage_run(options: dict[str, Any]) -> list[str]:
    """Returns a warning for `coverage run -m pytest --mesh`, which does not measure the tests."""
    coverage = sys.modules.get("coverage")
    if "coverage" in options or not coverage or not hasattr(coverage, "Coverage") or not coverage.Coverage.current():
        return []
    return ["warning: `coverage run` measures only this process, in which no test ran; use --cov"]


def fetch_patterns(config: pytest.Config, command: Command, layout: Layout) -> list[str]:
    """Returns the patterns of the files that the mesh must send back, relative to the project's folder."""
    args = list(config.option.mesh_fetch)
    if coverage_form(config, command) == "report":
        reports = (value.partition(":") for value in command.values("--cov-report"))
        args += [path or REPORTS[kind] for kind, _, path in reports if kind in REPORTS]
    patterns = [ALLURE] if config.getoption("allure_report_dir", None) else []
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
        "pytest_args": layout.arguments(command.forwarded(stops_itself)),
        "directory": layout.start != layout.top and layout.name(layout.start),
        "python": option.mesh_python, "prefer_python": not option.mesh_python and "%d.%d" % sys.version_info[:2],
        "extras": option.mesh_extra, "groups": option.mesh_group, "services": option.mesh_service,
        "with": option.mesh_with, "variables": public_variables(),
        "coverage": coverage_form(config, command), "fetch": fetch_patterns(config, command, layout)}
    return {key: value for key, value in options.items() if value}
