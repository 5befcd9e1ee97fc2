"""Keeps the ids that pytest gives to the instructor's tests. An id that a hook assigns becomes the test's title.

Points, hidden tests and seeds go by the id, so it must be the one that follows from the source.
"""
from __future__ import annotations

from typing import Any, Generator

import pytest
from _pytest.nodes import Node

from . import grades

ID_FIELD = "_id" if hasattr(Node, "_id") else "_nodeid"  # renamed in pytest 9.2


class FirstId:
    """A descriptor that keeps the first id of a pytest node, and makes a later one its title. It has no __get__(), so
    reads go straight to the node's dictionary."""

    def __set__(self, node: Node, value: object) -> None:
        if vars(node).setdefault(ID_FIELD, value) != value:
            set_title(node, value)


def set_title(node: Node, title: object) -> None:
    if isinstance(node, pytest.Item) and title:
        grades.tell(node, name=" ".join(str(title).split()))


class Titles:
    """A pytest plugin, which given.py registers. Create it before pytest creates its first node."""

    def __init__(self) -> None:
        self.items: dict[str, pytest.Item] = {}  # by id
        setattr(Node, ID_FIELD, FirstId())

    @pytest.hookimpl(hookwrapper=True)
    def pytest_runtest_makereport(self, item: pytest.Item) -> Generator[None, Any, None]:
        """Saves the true id in a field of the report, which the copies that are made for subtests then have too."""
        result = yield
        if not result.excinfo:
            self.items[item.nodeid] = item
            result.get_result().testmesh_id = item.nodeid

    def restore(self, report: Any) -> None:
        """Restores the id of a report if a hook has changed it. Call it before reading that id."""
        nodeid = getattr(report, "testmesh_id", report.nodeid)
        if report.nodeid != nodeid:
            set_title(self.items[nodeid], report.nodeid)
            report.nodeid = nodeid
