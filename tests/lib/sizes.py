"""The pytest plugin that chooses tests by their markers (docs/internals/testing.md). tests/run.py controls it:

    TESTMESH_TEST_KINDS     run only these kinds of tests, such as "quick ci ci-alone"
    TESTMESH_TEST_LISTING   append a line of JSON for each test to this file: [path, kind, whether it is harmless]
"""
from __future__ import annotations

import json
import os
from typing import Iterator

import cpu_time
import pytest
import sandbox_probe

SIZES = {"quick": "runs in ./boot.sh test", "ci": "runs with --ci; the default", "soak": "runs only with --full"}
MARKERS = {**SIZES, "alone": "no other test runs beside it", "harmless": "may run on a machine without a sandbox"}
COUNTER = cpu_time.Counter()


def pytest_configure(config: pytest.Config) -> None:
    for name, meaning in MARKERS.items():
        config.addinivalue_line("markers", f"{name}: {meaning}")


def kind_of(item: pytest.Item) -> str:
    """The size of a function or of its parameter wins over that of its file."""
    size = next((mark.name for mark in item.iter_markers() if mark.name in SIZES), "ci")
    return size + "-alone" if item.get_closest_marker("alone") else size


def list_test(nodeid: str, kind: str, is_harmless: bool) -> None:
    if path := os.environ.get("TESTMESH_TEST_LISTING"):
        with open(path, "a", encoding="utf-8") as file:
            print(json.dumps([nodeid.partition("::")[0], kind, is_harmless]), file=file)


def pytest_collectreport(report: pytest.CollectReport) -> None:
    """A file that is skipped as a whole still gets a job in each size, which reports the reason."""
    if report.skipped:
        for size in SIZES:
            list_test(report.nodeid, size, True)


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    kinds = os.environ.get("TESTMESH_TEST_KINDS", "").split()
    if kinds:
        config.hook.pytest_deselected(items=[item for item in items if kind_of(item) not in kinds])
        items[:] = [item for item in items if kind_of(item) in kinds]
    for item in items:
        is_harmless = bool(item.get_closest_marker("harmless"))
        list_test(item.nodeid, kind_of(item), is_harmless)
        if not is_harmless and sandbox_probe.why_not():
            item.add_marker(pytest.mark.skip(reason=sandbox_probe.why_not()))
        elif not kinds and kind_of(item).startswith("soak") and "soak" not in config.option.markexpr:
            item.add_marker(pytest.mark.skip(reason="only with -m soak, or ./boot.sh test --full"))


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_setup(item: pytest.Item) -> Iterator[None]:
    yield from measure(item, "setup_cpu_s")


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_call(item: pytest.Item) -> Iterator[None]:
    yield from measure(item, "cpu_s")


def measure(item: pytest.Item, name: str) -> Iterator[None]:
    """Puts the CPU time of a phase into the JUnit report."""
    begin = COUNTER.seconds()
    yield
    item.user_properties.append((name, round(COUNTER.seconds() - begin, 2)))
