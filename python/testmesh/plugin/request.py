"""The options and the secrets of a submission."""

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

PUBLIC_VARIABLES = ("CI", "PYTEST_DISABLE_PLUGIN_AUTOLOAD", "PYTHONHASHSEED")  # variables that change what pytest does
REPORTS = {"xml": "coverage.xml", "html": "htmlcov", "json": "coverage.json", "lcov": "coverage.lcov",
           "markdown": "coverage.md"}  # of --cov-report, with their usual names


def read_secrets(args: list[str]) -> dict[str, str]:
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
    """pytest-cov makes its report here if it is installed here, otherwise on the mesh."""
    if config.pluginmanager.hasplugin("_cov"):
        return "data" if getattr(config.pluginmanager.getplugin("_cov"), "cov_controller", None) else None
    is_unknown = not hasattr(config.option, "cov_source")
    return "report" if is_unknown and command.values("--cov") and not command.values("--no-cov") else None


def warn_of_coverage_run(options: dict[str, Any]) -> list[str]:
    """A note for `coverage run -m pytest --mesh`."""
    coverage = sys.modules.get("coverage")
    if "coverage" in options or not coverage or not hasattr(coverage, "Coverage") or not coverage.Coverage.current():
        return []
    return ["warning: `coverage run` measures only this process, in which no test ran; use --cov"]


def fetch_patterns(config: pytest.Config, command: Command, layout: Layout) -> list[str]:
    """Relative to the top."""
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
    return bool(config.option.mesh_dist == "no" and not config.option.mesh_lenient)


def make_options(config: pytest.Config, command: Command, layout: Layout, stops_itself: bool) -> dict[str, Any]:
    option = config.option
    options = {
        "layout": "whole", "strict": not option.mesh_lenient, "dist": option.mesh_dist,
        "pytest_args": layout.arguments(command.forwarded(stops_itself)),
        "directory": layout.start != layout.top and layout.name(layout.start),
        "python": option.mesh_python, "prefer_python": not option.mesh_python and "%d.%d" % sys.version_info[:2],
        "extras": option.mesh_extra, "groups": option.mesh_group, "services": option.mesh_service,
        "variables": public_variables(),
        "coverage": coverage_form(config, command), "fetch": fetch_patterns(config, command, layout)}
    return {key: value for key, value in options.items() if value}
