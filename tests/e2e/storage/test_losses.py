"""A node that has lost data says so to its operator, and beside the marks that the loss may affect."""

from __future__ import annotations

import csv
import io
import shutil
import subprocess
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import damage
import pytest
import worksheets
from browser import Browser, check_accessible
from course import STAFF, Course, ask, peer_options
from described import check, described
from node import PROGRAM, Node, environment

pytestmark = pytest.mark.harmless


@pytest.fixture
def course(tmp_path: Path) -> Iterator[Course]:
    """Ana has 4 and then 16. The last record of the log adjusts Cy's 8 to 13."""
    with Node(tmp_path, *peer_options(tmp_path), is_warm=True) as node:
        course = Course.create(node, STAFF, {"test_a.py": damage.TESTS}, "Ana\nCy\n")
        for student, steps in ("Ana", 1), ("Ana", 4), ("Cy", 2):
            course.hand_in(student, {"steps.py": f"def done(k):\n    return k < {steps}\n"})
        assert course.wait_marked() == {"Ana": 16, "Cy": 8}
        node.wait_until(lambda: len(list(Path(node.data).glob("evals/2*/*.json"))) == 4, "the files of the results")
        adjustment = {"mark": 13, "comment": "close"}
        assert course.ask("PUT", f"/evaluation/{course.id}/marks/Cy", adjustment).status == 200
        yield course


def client(node: Node, *words: str, code: int = 0) -> str:
    env = {**environment(), "TESTMESH_NODE": node.address, "TESTMESH_TOKEN": STAFF, "TESTMESH_DATA": node.data}
    done = subprocess.run([PROGRAM, *words], env=env, capture_output=True, text=True, timeout=120, check=False)
    assert done.returncode == code, done
    return done.stdout + done.stderr


def start(node: Node) -> None:
    node.start()
    node.wait_until(lambda: node.get("/readyz").status == 200, "the repair to end")


def losses(node: Node) -> Any:
    nodes = ask(node, STAFF, "GET", "/nodes").json()
    check(described(), {"$ref": "#/Nodes"}, nodes)
    items = nodes["nodes"][0].get("losses", {}).get("items", [])
    assert f"\ntestmesh_store_losses {len(items)}\n" in ask(node, STAFF, "GET", "/metrics").body.decode()
    return items


def gaps(response: Any) -> list[str]:
    return [warning["kind"] for warning in response["warnings"] if warning["kind"].startswith("lost-")]


def warned(course: Course) -> list[str]:
    """Returns the kinds of the warnings, on which all views of the marks must agree."""
    page = course.get("/attempts", "Ana")
    check(described(), {"$ref": "#/StudentPage"}, page)
    texts = {warning["why"] for warning in page["warnings"]}
    sheet = [("worksheet", "sheet.csv", worksheets.moodle(["Ana", "Cy"]))]
    report = course.ask("POST", f"/evaluation/{course.id}/worksheet?report=1", sheet).json()
    assert texts <= set(course.read()["warnings"]) and texts <= set(report["warnings"])
    assert gaps(course.get(f"/evaluation/{course.id}")) == gaps(page)
    return gaps(page)


def gradebook(course: Course) -> dict[str, float | None]:
    answer = course.ask("GET", f"/evaluation/{course.id}/results.csv")
    assert answer.status == 200, answer
    rows = csv.DictReader(io.StringIO(answer.body.decode("utf-8-sig")))
    return {row["project"]: float(row["mark"]) if row["mark"] else None for row in rows}


def is_quarantined(node: Node, content: bytes) -> bool:
    return any(content in path.read_bytes() for path in Path(node.data, "quarantine").iterdir())


def remove_result(node: Node, id: str) -> Callable[[], object]:
    """Returns a function that puts the file back."""
    damage.settle(node)
    (path,) = Path(node.data).glob(f"evals/2*/{id}.*")
    saved = shutil.move(path, Path(node.data).parent / path.name)
    start(node)
    return lambda: shutil.move(saved, path)


def test_an_earlier_attempt_counts_only_after_the_acknowledgement(course: Course) -> None:
    node, lost = course.node, course.students()["Ana"]["counted"]["evaluation"]
    remove_result(node, lost)
    (loss,) = losses(node)
    assert (loss["kind"], loss["evaluation"], loss["assignment"]) == ("evaluation", lost, course.id)
    node.stop()
    start(node)
    assert losses(node) == [loss] and f"loss {loss['id']}: evaluation in {loss['file']}" in client(node, "mesh")
    assert warned(course) == ["lost-evaluation"] and "Ana (attempt 2)" in course.read()["warnings"][1]
    assert course.wait_marked() == {"Ana": 16, "Cy": 13} and course.get("/attempts", "Ana")["mark"] == 16
    assert gradebook(course) == {"Ana": None, "Cy": 13}
    assert "has lost a stored result" in client(node, "export", course.id)
    assert not gaps(course.get(f"/evaluation/{course.students()['Cy']['counted']['evaluation']}"))

    assert "expected the id of a loss" in client(node, "acknowledge", "0", code=4)
    client(node, "acknowledge", loss["id"])
    assert "no such loss" in client(node, "acknowledge", loss["id"], code=4)
    assert gradebook(course) == course.wait_marked() == {"Ana": 4, "Cy": 13}
    node.stop()
    start(node)
    assert not losses(node) and not warned(course)


@pytest.mark.soak
def test_a_lost_attempt_is_marked_again_when_its_file_is_back(course: Course) -> None:
    node = course.node
    put_back = remove_result(node, course.students()["Ana"]["counted"]["evaluation"])
    tests = [("tests", "test_a.py", damage.TESTS.replace("done(4)", "done(0)"))]
    assert course.ask("POST", course.path + "/tests", tests).status == 200
    node.wait_until(lambda: course.read()["pending"] == 1, "the other attempts to be marked")
    assert gradebook(course) == {"Ana": None, "Cy": 13}
    node.stop()
    put_back()
    start(node)
    assert course.wait_marked() == {"Ana": 20, "Cy": 13}
    assert not losses(node) and not warned(course)


@pytest.mark.ci
def test_lost_tests_can_be_uploaded_again(course: Course) -> None:
    remove_result(course.node, course.read()["tests"]["evaluation"])
    assert "has lost the tests" in course.read()["warnings"][1]
    assert course.ask("GET", f"/evaluation/{course.id}/results.csv").json()["code"] == "tests-lost"
    tests = [("tests", "test_a.py", damage.TESTS)]
    assert "[hidden]" in course.ask("POST", course.path + "/tests", tests).json()["detail"]
    assert course.ask("POST", course.path + "/tests", [*tests, ("tests", "testmesh.ini", "[hidden]\n")]).status == 200
    assert course.wait_marked() == gradebook(course) == {"Ana": 16, "Cy": 13}


@pytest.mark.ci
@pytest.mark.parametrize(("end", "folder"), [(damage.settle, "snap"), (Node.kill, "log")])
def test_a_changed_record_warns_until_it_is_acknowledged(
    course: Course, end: Callable[[Node], None], folder: str
) -> None:
    node, document = course.node, f"/evaluation/{course.id}"
    end(node)
    (path,) = [path for path in Path(node.data, folder).iterdir() if b"1300000" in path.read_bytes()]
    path.write_bytes(path.read_bytes().replace(b"1300000", b"1900000"))
    start(node)
    node.stop()
    start(node)
    assert [loss["kind"] for loss in losses(node)] == ["records"] and is_quarantined(node, b"1900000")
    assert warned(course) == ["lost-records"] and gradebook(course) == {"Ana": 16, "Cy": 8}
    etag = course.ask("GET", document).headers["etag"]
    assert course.ask("GET", document, If_None_Match=etag).status == 304

    client(node, "acknowledge", "all")
    assert course.ask("GET", document, If_None_Match=etag).status == 200
    assert not losses(node) and not warned(course)


@pytest.mark.ci
def test_an_assignment_does_not_vanish_in_silence(course: Course) -> None:
    node = course.node
    node.kill()
    for path in Path(node.data, "log").iterdir():
        damage.zero(path)
    start(node)
    node.stop()
    start(node)
    assert [loss["kind"] for loss in losses(node)] == ["records"] and is_quarantined(node, bytes(1000))
    for text in (
        course.ask("GET", course.path).json()["detail"],
        course.ask("GET", "/attempts", student="Ana").json()["detail"],
        client(node, "assignment", "ls"),
    ):
        assert "has lost stored records" in text
    later = Course.create(node, STAFF, {"test_a.py": damage.TESTS}, "Ana\nCy\n")
    assert not later.read()["warnings"]

    client(node, "acknowledge", "all")
    assert not losses(node) and not gaps(course.get("/assignments"))


@pytest.mark.ci
def test_a_first_peer_does_not_end_a_loss_of_records(course: Course, tmp_path: Path) -> None:
    node = course.node
    node.kill()
    for path in Path(node.data, "log").iterdir():
        damage.zero(path)
    with Node(tmp_path / "peer", *peer_options(tmp_path)) as peer:
        node.options += ["--join", peer.address]
        start(node)
        node.wait_until(lambda: "caught_up" in Path(node.log).read_text(), "a round with the peer")
        assert "\ntestmesh_store_losses 1\n" in ask(node, STAFF, "GET", "/metrics").body.decode()


@pytest.mark.ci
def test_a_log_that_cannot_be_checked_is_named(course: Course) -> None:
    node = course.node
    damage.settle(node)
    assert "store_unchecked" not in Path(node.log).read_text()
    damage.change_byte(Path(node.data, "log.end"))
    start(node)
    assert "store_unchecked" in Path(node.log).read_text() and gradebook(course) == {"Ana": 16, "Cy": 13}


@pytest.mark.ci
def test_a_peer_counts_the_losses(course: Course, tmp_path: Path) -> None:
    remove_result(course.node, course.students()["Ana"]["counted"]["evaluation"])
    with Node(tmp_path / "peer", "--join", course.node.address, *peer_options(tmp_path)) as peer:

        def seen() -> list[Any]:
            return [row["losses"] for row in ask(peer, STAFF, "GET", "/nodes").json()["nodes"] if "losses" in row]

        peer.wait_until(lambda: seen() == [{"count": 1, "items": []}], "the loss to be announced")
        assert "has 1 loss of stored data: ask that node" in client(peer, "mesh")
        assert gaps(ask(peer, STAFF, "GET", f"/evaluation/{course.id}").json()) == ["lost-elsewhere"]
        assert course.ask("GET", f"/evaluation/{course.id}/results.csv").status == 503
        client(course.node, "acknowledge", "all")
        peer.wait_until(lambda: not seen(), "the loss to end")


@pytest.mark.soak
def test_the_mesh_page_lists_a_loss(chromium: Browser, tmp_path: Path) -> None:
    with Node(tmp_path, is_warm=True) as node:
        id = damage.grade(node)
        remove_result(node, id)
        page = chromium.open(f"http://{node.address}/mesh")
        page.get_by_text("1 of 1 node is missing data").wait_for()
        page.get_by_role("cell", name=f"/{id}.").wait_for()
        check_accessible(page)
        client(node, "acknowledge", "all")
        page.get_by_text("The node is healthy").wait_for()
        chromium.check_quiet()
