"""Keeps the ids that pytest gives to the instructor's tests. An id that a hook assigns becomes the test's title.

Points, hidden tests and seeds go by the id, so it must be the one that follows from the source: the `nodeid` that a
test has when its collector reports it.
"""
from __future__ import annotations

from typing import Any, Generator

import pytest
from _pytest.nodes import Node

from . import grades

read_current_id = vars(Node)["nodeid"].fget


def read_kept_id(node: Node) -> str:
    kept: str | None = vars(node).get("testmesh_id")
    return read_current_id(node) if kept is None else kept


def keep_id(node: Node) -> None:
    vars(node).setdefault("testmesh_id", node.nodeid)


def set_title(node: Node, title: object) -> None:
    if isinstance(node, pytest.Item) and title:
        grades.tell(node, name=" ".join(str(title).split()))


def note_change(item: pytest.Item) -> None:
    if read_current_id(item) != item.nodeid:
        set_title(item, read_current_id(item))


class Titles:
    """A pytest plugin, which given.py registers."""

    def __init__(self) -> None:
        self.items: dict[str, pytest.Item] = {}  # by id
        Node.nodeid = vars(Node)["nodeid"].getter(read_kept_id)  # type: ignore[method-assign]

    @pytest.hookimpl(hookwrapper=True, trylast=True)
    def pytest_make_collect_report(self, collector: Node) -> Generator[None, Any, None]:
        result = yield
        for node in () if result.excinfo else result.get_result().result:
            keep_id(node)

    @pytest.hookimpl(tryfirst=True)
    def pytest_collectstart(self, collector: Node) -> None:
        keep_id(collector)

    @pytest.hookimpl(tryfirst=True)
    def pytest_collection_finish(self, session: pytest.Session) -> None:
        for item in session.items:
            note_change(item)

    @pytest.hookimpl(hookwrapper=True)
    def pytest_runtest_makereport(self, item: pytest.Item) -> Generator[None, Any, None]:
        """Saves the true id in a field of the report, which the copies that are made for subtests then have too."""
        result = yield
        if not result.excinfo:
            note_change(item)
            self.items[item.nodeid] = item
            result.get_result().testmesh_id = item.nodeid

    def restore(self, report: Any) -> None:
        """Restores the id of a report if a hook has changed it. Call it before reading that id."""
        nodeid = getattr(report, "testmesh_id", report.nodeid)
        if report.nodeid != nodeid:
            set_title(self.items[nodeid], report.nodeid)
            report.nodeid = nodeid
