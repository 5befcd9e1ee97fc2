"""Gives the simulator tests the shared helpers of tests/lib, and the plugin that selects tests by size."""

import pathlib
import sys

import pytest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "lib"))


def pytest_configure(config: pytest.Config) -> None:
    config.pluginmanager.import_plugin("sizes")
