"""New tests of an assignment inherit testmesh.ini, so that no hidden test is shown by mistake."""
from __future__ import annotations

import json
import re
from pathlib import Path
from typing import Iterator

import pytest
import zips
from course import STAFF, Course, ask, mesh_with_tokens, token_options
from node import Answer, Node

CALC = {"calc.py": "def add(a, b): return 2\n"}
OPEN = {"test_open.py": "import calc\ndef test_one(): assert calc.add(1, 1) == 2\n"
                        "def test_quiz(): assert calc.add(1, 1) == 'quiz-answer'\n"}
EXAM = "import calc\ndef test_a(): assert calc.add(1, 1) == 'exam-answer'\ndef test_b(): assert calc.add(0, 2) == 2\n"
TESTS = {**OPEN, "test_exam.py": EXAM}
INI = "conceal = yes\n[points]\ntest_one = 5\n[hidden]\ntest_exam.py = count\ntest_open.py::test_quiz = name\n"
WHOLE = "tests: there is no testmesh.ini, so the previous one is inherited"


@pytest.fixture(scope="module")
def school(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    folder = tmp_path_factory.mktemp("school")
    with Node(folder, *token_options(folder), is_warm=True) as running:
        yield running


def send(course: Course, files: dict[str, str], route: str = "/tests") -> Answer:
    return course.ask("POST", course.path + route, [("tests", "tests.zip", zips.of_files(files))])


def replace(course: Course, files: dict[str, str], is_slip: bool = False) -> list[str]:
    """Returns the notes, which the preview must have too. A slip must be refused first, and is then forced."""
    query = "?force=1" * is_slip
    if is_slip:
        before = course.read()["tests"]["evaluation"]
        for refused in send(course, files, "/preview/tests"), send(course, files):
            assert (refused.status, refused.json()["code"]) == (409, "slip")
        assert course.read()["tests"]["evaluation"] == before
    preview, response = send(course, files, "/preview/tests" + query), send(course, files, "/tests" + query)
    assert response.status == 200, response
    assert preview.json()["notes"] == response.json()["notes"]
    course.get(f"/evaluation/{response.json()['tests']['evaluation']}?wait=180")
    return [re.sub("; (list|hide|send) .*", "", note) for note in response.json()["notes"] if "format:" not in note]


def results(course: Course) -> tuple[float | None, list[str]]:
    """Ana's mark, and the answers that she can read."""
    mark = course.wait_marked()["Ana"]
    tests = course.get(f"/evaluation/{course.get('/attempts', 'Ana')['history'][-1]['evaluation']}/tests", "Ana")
    return mark, [name for name in ("quiz", "exam") if name + "-answer" in str(tests)]


@pytest.mark.soak
def test_settings_last_until_an_explicit_section_decides(school: Node) -> None:
    course = Course.create(school, STAFF, {**TESTS, "testmesh.ini": INI}, "Ana\n")
    course.hand_in("Ana", CALC)
    assert replace(course, TESTS) == [WHOLE]
    assert results(course) == (15, [])

    (note,) = replace(course, {**TESTS, "testmesh.ini": "[points]\ntest_one = 2"})
    assert "has no [hidden]" in note
    assert results(course) == (12, [])
    assert ".hidden/test_open.py" in course.get(f"/evaluation/{course.id}")["module_results"]["Ana"]

    refused = send(course, {**OPEN, "test_final.py": EXAM}).json()
    assert refused["status"] == 422 and "previous testmesh.ini: test_exam.py names no test" in refused["detail"]

    assert replace(course, {**TESTS, "testmesh.ini": "conceal = no\n[Hidden]\ntest_a = name\n"}, True) == [
        "tests: these hidden tests become visible to students: test_open.py::test_quiz, test_exam.py::test_b",
        "tests: students get the names of these hidden tests: test_exam.py::test_a"]
    assert results(course) == (10, ["quiz"])


@pytest.mark.ci
def test_a_hidden_test_that_moves_or_is_renamed_is_named_even_without_a_control_run(school: Node) -> None:
    one, moved, old, new = (f"def test_{name}(): pass\n" for name in ("one", "moved", "old", "new"))
    course = Course.create(school, STAFF, {"test_open.py": one, "test_exam.py": one + moved + old,
                                           "testmesh.ini": "setup = false\n[hidden]\ntest_exam.py = count\n"}, "Ana\n")
    _, gone, shown = replace(course, {"test_open.py": one + moved + new, "test_exam.py": one}, True)
    assert shown == "tests: these hidden tests become visible to students: test_open.py::test_moved"
    assert gone.endswith("still hidden: test_exam.py::test_old")


@pytest.mark.ci
def test_a_test_that_loses_its_visibility_is_named(school: Node) -> None:
    def decorated(**levels: str) -> dict[str, str]:
        return {"test_a.py": "import unittest\nfrom gradescope_utils.autograder_utils.decorators import *\n"
                             "class T(unittest.TestCase):\n" + "".join(
                                 f" @visibility({level!r})\n" * bool(level) + f" @weight(1)\n def test_{name}(_): 0\n"
                                 for name, level in levels.items())}

    course = Course.create(school, STAFF, decorated(a="", b="hidden", c="hidden", d="hidden"), "Ana\n")
    assert replace(course, decorated(a="", b="", c="after_published", d="hidden"), True) == [
        "tests: these hidden tests become visible to students: test_a.py::T::test_b",
        "tests: these hidden tests become visible when you publish: test_a.py::T::test_c"]


@pytest.mark.soak
def test_an_empty_section_shows_all_tests(school: Node) -> None:
    course = Course.create(school, STAFF, {**TESTS, "testmesh.ini": INI + "test_one[1] = name\n"}, "Ana\n")
    course.hand_in("Ana", CALC)
    moved = {"tests/test_open.py": OPEN["test_open.py"], "tests/test_final.py": EXAM}
    placed, shown = replace(course, {**moved, "testmesh.ini": "[hidden]"}, True)
    assert "placed at the top" in placed
    assert sorted(shown.split(": ")[-1].split(", ")) == [
        "test_final.py::test_a", "test_final.py::test_b", "test_open.py::test_one[1]", "test_open.py::test_quiz"]
    assert replace(course, {**moved, "testmesh.ini": ""}) == [placed]
    assert replace(course, moved) == [placed, WHOLE]
    assert results(course) == (10, ["quiz", "exam"])


@pytest.mark.soak
@pytest.mark.parametrize("line, files", [
    ("requirements = tests/extra.txt", {"extra.txt": "\n"}),
    ("[points]\ntest_exam.py = 3", {"test_exam.py": EXAM}),
    ("doctests = *.txt\n[hidden]\nexam.txt = name", {"exam.txt": ">>> 1\n1\n"})])
def test_an_inherited_line_needs_its_file(school: Node, line: str, files: dict[str, str]) -> None:
    def in_folder(more: dict[str, str]) -> dict[str, str]:
        return {"tests/" + name: text for name, text in {**OPEN, "open.txt": ">>> 2\n2\n", **more}.items()}

    course = Course.create(school, STAFF, in_folder({**files, "testmesh.ini": line}), "Ana\n")
    before = course.read()["tests"]
    refused = send(course, in_folder({})).json()
    assert refused["status"] == 422 and "inherited" in refused["detail"] and min(files) in refused["detail"]
    assert course.read()["tests"] == before
    assert WHOLE in replace(course, in_folder(files))


@pytest.mark.soak
def test_a_solution_among_the_tests_is_inherited(school: Node) -> None:
    course = Course.create(school, STAFF, {**OPEN, **CALC, "testmesh.ini": "solution = calc.py"}, "Ana\n")
    assert replace(course, OPEN) == [WHOLE, "tests: they are checked on the earlier solution"]
    assert replace(course, {**OPEN, **CALC}) == [WHOLE]
    assert course.read()["tests"]["solution"]
    assert send(course, {**OPEN, **CALC, "testmesh.ini": "solution = calk.py"}).json()["code"] == "bad-settings"


@pytest.mark.soak
def test_any_node_inherits_and_lost_settings_are_not_guessed(tmp_path: Path) -> None:
    with mesh_with_tokens(tmp_path, 4, "--slots", "1") as mesh:
        mesh.start()
        ini = "solution = calc.py\n" + INI
        solution = {"calc.py": "from unittest.mock import ANY\ndef add(a, b): return ANY\n"}
        course = Course.create(mesh.nodes[0], STAFF, {**TESTS, **solution, "testmesh.ini": ini}, "Ana\n")
        mesh.wait(lambda: all(ask(node, STAFF, "GET", course.path).status == 200 for node in mesh.nodes),
                  "the assignment on all nodes", 180)
        for number, node in enumerate(reversed(mesh.nodes)):
            assert replace(Course(node, STAFF, course.id), {**TESTS, "version": str(number)}) == [
                WHOLE, "tests: they are checked on the earlier solution"]
        course.hand_in("Ana", CALC)
        assert results(course) == (15, [])

        for bundle in [path for node in mesh.nodes for path in Path(node.data, "blobs").glob("??/*.zst")]:
            bundle.unlink()
        refused = send(course, TESTS)
        assert refused.status == 503 and "[hidden]" in refused.json()["detail"]
        refused = send(course, {**TESTS, "testmesh.ini": INI})
        assert refused.status == 409 and "cannot get the previous solution" in refused.json()["detail"]
        assert send(course, {**TESTS, "testmesh.ini": INI}, "/tests?force=1").json()["tests"]["solution"] is False


@pytest.mark.ci
def test_options_that_are_not_sent_again_are_named(school: Node) -> None:
    course = Course.create(school, STAFF, TESTS, "Ana\n")
    options = json.dumps({"test_timeout_s": 6, "trust_tests": True, "timeout_s": 100}).encode()
    form = [("tests", "tests.zip", zips.of_files(TESTS)), ("options", None, options)]
    for _ in range(2):
        response = course.ask("POST", course.path + "/tests", form).json()
        assert "no longer" not in str(response["notes"])
    assert course.get(f"/evaluation/{response['tests']['evaluation']}?wait=180")["test_timeout_s"] == 6
    kept, *lost = replace(course, TESTS)
    assert "test_timeout stays 6 s" in kept
    assert [note.partition(" no longer applies; ")[::2] for note in lost] == [
        ("tests: your trust in the tests", "to keep it, send it again with --trust-tests"),
        ("tests: the option timeout_s", "to keep it, send it again with the field `options`")]
