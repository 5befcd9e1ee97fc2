"""Marks and hidden tests depend neither on the ids that hooks give, nor on the run of the empty project."""
from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
from data_folders import WITH_ITS_PYTHON, unpack
from node import Node
from small_class import CLASS, GOOD, STARTER, STARTER_CLASS, TESTS, grade, marks

pytestmark = pytest.mark.ci

DOCUMENTED = """import calc
def test_add():
    "adds two numbers"
    assert calc.add(2, 3) == 5
def test_mul():
    "multiplies two numbers"
    assert calc.mul(2, 3) == 6, "SECRET"
"""
RENAME = """import pytest
def rename(node, title):
    if hasattr(node, "_id"):
        from _pytest.nodeid import coerce_node_id
        node._id = coerce_node_id(title)
    else:
        node._nodeid = title
"""
HOOKS = {
    "item": "def pytest_itemcollected(item): rename(item, item.obj.__doc__)\n",
    "items": "def pytest_collection_modifyitems(items):\n for item in items: rename(item, item.obj.__doc__)\n",
    "report": "@pytest.hookimpl(hookwrapper=True, tryfirst=True)\n"
              "def pytest_runtest_makereport(item): (yield).get_result().nodeid = item.obj.__doc__\n"}
HIDDEN = "[hidden]\ntest_calc.py::test_mul = count\n"
RENAMED = {"test_calc.py": DOCUMENTED, "conftest.py": RENAME + HOOKS["item"], "testmesh.ini": HIDDEN}


def read_as_student(node: Node, document: Any) -> str:
    routes = "feedback.txt?project=rui", "tests?for=students"
    return "".join(node.get(f"/evaluation/{document['id']}/{route}").body.decode() for route in routes)


@pytest.mark.parametrize("pin", ["", *(pytest.param(f"pytest<{major}", marks=pytest.mark.soak) for major in (8, 9))])
@pytest.mark.parametrize("hook", HOOKS)
def test_a_changed_id_is_only_a_title(node: Node, hook: str, pin: str) -> None:
    tests = {**RENAMED, "conftest.py": RENAME + HOOKS[hook], "testmesh.ini": HIDDEN + "[points]\ntest_add = 3\n",
             **({"requirements.txt": pin} if pin else {})}
    document = grade(node, CLASS, tests=tests, **({"solution": {"calc.py": GOOD}} if hook == "item" else {}))
    assert (marks(document), document["warnings"]) == ([20, 15], [])
    assert "multiplies two numbers" in node.get(f"/evaluation/{document['id']}/tests").body.decode()
    seen = read_as_student(node, document)
    assert "adds two numbers" in seen and not any(word in seen for word in ("multiplies", "test_mul", "SECRET"))


@pytest.mark.parametrize("more", ["conceal = yes\n", "conceal = no\n"])
def test_a_hidden_line_matches_although_the_empty_project_cannot_be_set_up(node: Node, more: str) -> None:
    settings = "setup = test -f calc.py\n" + more + "[hidden]\ntest_calc.py::test_add = count\n"
    document = grade(node, CLASS, tests={"test_calc.py": DOCUMENTED, "testmesh.ini": settings})
    assert (marks(document), [row["kind"] for row in document["warnings"]]) == ([20, 10], ["control-failed"])
    seen = read_as_student(node, document)
    assert "SECRET" in seen and "test_add" not in seen


@pytest.mark.soak
def test_stored_marks_of_0_2_stay_and_new_runs_are_corrected(tmp_path: Path) -> None:
    """The archive has the four classes below, whose marks were wrong, and the first one showed its hidden test. A
    fifth is the first with a solution and with decorated tests, so its weights have only the changed ids."""
    stored = unpack("cases/format-4-renamed-ids", tmp_path)["classes"]
    with Node(tmp_path, env=WITH_ITS_PYTHON) as node:
        assert [marks(node.wait_done(each["id"])) for each in stored] == [each["marks"] for each in stored]
        assert "SECRET" not in read_as_student(node, stored[0])
        for document in stored[0], stored[-1]:
            again = node.request("POST", f"/evaluation/{document['id']}/rerun", "{}",
                                 {"Content-Type": "application/json"})
            assert marks(node.wait_done(again.json()["id"])) == [20, 10]
        fresh = [grade(node, CLASS, tests=RENAMED), grade(node, STARTER_CLASS, tests=STARTER),
                 grade(node, CLASS, tests=STARTER, solution={"calc.py": GOOD, "shapes.py": "area = max\n"}),
                 grade(node, CLASS, tests={"test_calc.py": TESTS}, solution={"calc.py": "import yaml\n"})]
        assert [marks(document) for document in fresh] == [[20, 10], *[[None, None]] * 3]
