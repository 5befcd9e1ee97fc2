"""What an upload would become, and which of its tests run: nothing is a surprise."""
from __future__ import annotations

import json

import calculators
import pytest
import zips
from described import check, described
from node import Node, form

TEST = "def test_a():\n    pass\n"
RINGS, PARSER = "tests/test_rings.py", "tests/test_parser.py"
GROUPS = zips.of_files({"a/ring.py": "", f"a/{RINGS}": TEST, f"a/{PARSER}": TEST,
                        "b/ring.py": "", f"b/{PARSER}": TEST, f"b/{RINGS}c": "no module"})


def preview(node: Node, upload: bytes, *more: tuple[str, str | None, str | None, bytes]) -> tuple[int, dict]:
    kind, body = form([("file", "class.zip", "application/zip", upload), *more])
    answer = node.request("POST", "/preview", body, {"Content-Type": kind})
    return answer.status, answer.json()


def options(**members: object) -> tuple[str, None, None, bytes]:
    return "options", None, None, json.dumps(members).encode()


def test_a_class_is_shown_and_nothing_starts(node: Node) -> None:
    before = node.get_json("/evaluation")
    status, found = preview(node, calculators.download(), calculators.tests())
    assert status == 200
    check(described(), {"$ref": "#/Preview"}, found)
    assert list(found["projects"]) == sorted(calculators.PUPILS)
    assert [name for name, project in found["projects"].items() if not project["python_files"]] == ["Max Lopes"]
    assert found["tests"] == [calculators.MODULE]
    assert {"path": "Max Lopes", "why": "contains no Python files", "code": "no-python"} in found["remarks"]
    assert "Moodle" in found["remarks"][0]["why"]
    assert node.get_json("/evaluation") == before


def test_what_cannot_be_opened_is_named(node: Node) -> None:
    status, found = preview(node, zips.of_files({"ana/calc.py": "", "rui/work.zip": b"PK\3\4 no zip"}),
                            ("layout", None, None, b"class"))
    assert status == 200
    assert found["projects"]["ana"]["message"] is None
    assert "work.zip" in found["projects"]["rui"]["message"]


@pytest.mark.parametrize(("upload", "code"), [(b"%PDF-1.4 a report", "archive-not-zip"), (b"", "archive-empty")])
def test_what_a_submission_refuses_is_refused(node: Node, upload: bytes, code: str) -> None:
    status, found = preview(node, upload)
    assert (status, found["code"]) == (422, code)


def test_only_chosen_modules_run(node: Node) -> None:
    id = node.submit(GROUPS, fields=[options(paths=[RINGS])])
    document = node.wait_done(id)
    assert {name: list(modules) for name, modules in document["module_results"].items()} == {"a": [RINGS], "b": []}
    assert document["projects"]["b"]["outcome"] == "no_tests"
    assert "chosen" in document["projects"]["b"]["notes"][-1]


def test_only_chosen_modules_of_the_instructor_run_and_count(node: Node) -> None:
    more = {calculators.MODULE: calculators.TESTS, "tests/test_more.py": "def test_b():\n    assert False\n"}
    tests = ("tests", "tests.zip", "application/zip", zips.of_files(more))
    id = node.submit(calculators.download(), fields=[tests, options(paths=[calculators.MODULE])])
    document = node.wait_done(id)
    assert all(list(modules) == [calculators.MODULE] for modules in document["module_results"].values())
    assert {name: f"{project['nota']:.2f}" for name, project in document["projects"].items()} == calculators.MARKS


def test_a_path_that_no_project_has_is_an_error_of_its_field(node: Node) -> None:
    message = "no project has tests/test_ring.py"
    chosen = options(paths=[PARSER, "tests/test_ring.py"])
    status, problem = preview(node, GROUPS, chosen)
    assert (status, problem["errors"]) == (422, [{"field": "options.paths", "message": message}])
    kind, body = form([("file", "class.zip", "application/zip", GROUPS), chosen])
    answer = node.request("POST", "/evaluation", body, {"Content-Type": kind})
    assert (answer.status, answer.json()["code"], answer.json()["detail"]) == (422, "path-missing", message)
