"""An acknowledged edit is on two disks, or its response says that it is not."""
from __future__ import annotations

import json
import shutil
import subprocess
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from itertools import pairwise
from pathlib import Path
from typing import Any

import calculators
import pytest
import zips
from browser import Browser, log_in, manage, press
from course import STAFF, Course, ask, mesh_with_tokens
from mesh import Mesh
from node import Answer, Node, environment, form

pytestmark = pytest.mark.ci

ACCOUNT = {"username": "ana", "email": "ana@example.org", "password": "a long enough password 7"}
CODE = {"calc.py": calculators.GOOD}
EXTENSION = {"deadline": "2099-01-01T00:00:00Z"}
MARK = {"mark": 7, "comment": "by hand"}
ONE_COPY = "Only one copy"


@pytest.fixture
def pair(tmp_path: Path) -> Iterator[Mesh]:
    """Not started yet."""
    with mesh_with_tokens(tmp_path, 2, "--slots", "1", "--register") as mesh:
        yield mesh


def teach(node: Node) -> Course:
    return Course.create(node, STAFF, {calculators.MODULE: calculators.TESTS}, "Ana\nRui",
                         deadline="2020-01-01T00:00:00Z")


def path_of_rui(course: Course) -> str:
    return f"{course.path}/students/{course.students()['Rui']['id']}"


def upload(node: Node) -> Answer:
    return ask(node, STAFF, "POST", "/evaluation?wait=120", [("file", "p.zip", zips.of_files({"p/a.py": ""}))])


def sign_up(node: Node) -> str:
    """Returns a token."""
    assert node.request("POST", "/users/create", json.dumps(ACCOUNT)).status == 200
    kind, body = form([(key, None, None, ACCOUNT[key].encode()) for key in ("username", "password")])
    return str(node.request("POST", "/token", body, {"Content-Type": kind}).json()["access_token"])


def problem(answer: Answer) -> tuple[int, str | None]:
    return answer.status, answer.json().get("code")


def client(node: Node, *words: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([node.program, *words, "--node", f"http://{node.address}"], text=True, input="",
                          env={**environment(), "TESTMESH_TOKEN": STAFF}, capture_output=True, timeout=120)


def test_edits_outlive_the_disk_that_took_them(pair: Mesh) -> None:
    first = pair[0]
    course = teach(pair.start()[0])
    run = f"/evaluation/{upload(first).json()['id']}"
    assert course.ask("PUT", path_of_rui(course), EXTENSION).status == 200
    assert course.ask("DELETE", run + "?purge=1").json().keys() == {"id", "status"}
    assert course.ask("PUT", f"/evaluation/{course.id}/marks/Rui", MARK).status == 200
    pair.kill_all()
    shutil.rmtree(first.data)
    pair.start()
    assert course.ask("GET", run).status == 404
    course.hand_in("Rui", CODE)
    assert course.wait_marked()["Rui"] == 7


@pytest.mark.soak
def test_a_save_in_a_large_class_sends_few_bytes(tmp_path: Path) -> None:
    names, criteria = [f"student{i:04}" for i in range(3000)], ["style", "report", "design", "docs", "talk"]
    with mesh_with_tokens(tmp_path, 3, "--slots", "1") as mesh:
        course = Course.create(mesh.start()[0], STAFF, {calculators.MODULE: calculators.TESTS}, "\n".join(names))
        run = f"/evaluation/{course.id}"
        body = {"criteria": [{"name": name, "max": 4} for name in ("tests", *criteria)]}
        assert course.ask("PUT", run + "/criteria", body).status == 200
        for first in range(0, len(names), 750):
            rows = ["student" + "".join(f",{name},{name} comment" for name in criteria),
                    *(name + f",2,{'Well done. ' * 18}" * len(criteria) for name in names[first:first + 750])]
            assert mesh[0].request("POST", run + "/points", "\n".join(rows), {"Authorization": f"Bearer {STAFF}"},
                                   timeout=200).status == 200

        def count_sent() -> float:
            ask(mesh[1], STAFF, "GET", "/evaluation")  # a list makes all nodes send their waiting changes
            lines = (line for node in mesh.nodes for line in ask(node, STAFF, "GET", "/metrics").body.splitlines())
            return sum(float(line.split()[-1]) for line in lines
                       if line.startswith(b"testmesh_mesh_frame_bytes_total") and b'"out"' in line)

        def save(name: str) -> int:
            return course.ask("PUT", f"{run}/points/{name}", {"points": {"style": 3}}).status

        # The smallest of three, because a slow peer may still be copying the tables at first.
        sent = [count_sent()]
        for name in names[:3]:
            assert save(name) == 200
            sent.append(count_sent())
        assert 0 < min(after - before for before, after in pairwise(sent)) < 20_000
        with ThreadPoolExecutor(8) as pool:
            assert list(pool.map(save, names[3:27])) == [200] * 24
        assert count_sent() - sent[-1] < 24 * 20_000


def test_a_node_without_its_peer_only_revokes_and_deletes(pair: Mesh) -> None:
    node = pair.start()[0]
    course, token, id = teach(node), sign_up(node), upload(node).json()["id"]
    operator = Path(node.data, "operator.token").read_text().strip()
    rui, mark = path_of_rui(course), f"/evaluation/{course.id}/marks/Rui"
    pair[1].kill()
    pair.wait_agree()

    def read() -> list[Any]:
        return [course.students(), course.read()["name"], course.get(f"/evaluation/{id}")["name"],
                ask(node, token, "GET", "/users/me").json(), ask(node, operator, "GET", "/users").json()]

    before = read()
    for answer in (upload(node), course.ask("PUT", mark, MARK), course.ask("DELETE", mark),
                   course.ask("PUT", f"/evaluation/{id}/name", {"name": "other"}),
                   course.ask("PUT", course.path, {"name": "other"}), course.ask("POST", course.path + "/retry"),
                   course.ask("POST", course.path + "/roster", [("roster", "Eva")]),
                   course.ask("PUT", rui, EXTENSION), course.ask("PUT", rui, {**EXTENSION, "revoke": True}),
                   node.request("POST", "/users/create", json.dumps({**ACCOUNT, "username": "eva", "email": "e@x.pt"})),
                   ask(node, token, "PUT", "/rooms/update", {"checker_src": "pass"}),
                   ask(node, token, "POST", "/users/me/password", {**ACCOUNT, "new_password": "another password 8"}),
                   ask(node, operator, "PUT", "/users/ana", {"calls": 1})):
        assert problem(answer) == (503, "too-few-replicas"), answer
    assert read() == before
    assert course.ask("PUT", rui, {}).json()["link"] == course.links["Rui"]
    refused = client(node, "assignment", "extend", course.id, "Rui", EXTENSION["deadline"])
    assert refused.returncode != 0 and "must be stored on two" in refused.stderr

    assert ONE_COPY in ask(node, token, "POST", "/users/me/revoke").json()["notes"][0]
    assert ask(node, token, "GET", "/users/me").status == 401
    assert ONE_COPY in ask(node, operator, "PUT", "/users/ana", {"disabled": True}).json()["notes"][0]
    assert ONE_COPY in ask(node, operator, "DELETE", "/users/ana").json()["notes"][0]
    for words, path, student, status in ((("assignment", "revoke", course.id, "Rui"), "/attempts", "Rui", 401),
                                         (("assignment", "rm", course.id), course.path, "", 404),
                                         (("rm", id), f"/evaluation/{id}", "", 404)):
        done = client(node, *words)
        assert done.returncode == 0 and f"note: {ONE_COPY}" in done.stderr, done
        assert course.ask("GET", path, student=student).status == status


def test_an_unconfirmed_edit_may_take_effect(pair: Mesh) -> None:
    run = f"/evaluation/{upload(pair.start()[0]).json()['id']}"
    pair[1].pause()
    answer = ask(pair[0], STAFF, "PUT", run + "/name", {"name": "other"})
    if problem(answer) == (503, "too-few-replicas"):
        pytest.skip("this test stalled until the peer counted as dead")
    assert problem(answer) == (504, "edit-unconfirmed") and "may yet take effect" in answer.json()["detail"]
    pair[1].resume()
    pair.wait(lambda: ask(pair[1], STAFF, "GET", run).json()["name"] == "other", "the new name", 120)


def test_allow_single_acknowledges_one_copy(pair: Mesh) -> None:
    pair[0].options.append("--allow-single")
    run = f"/evaluation/{upload(pair.start()[0]).json()['id']}"
    pair[1].pause()
    for name in ("while the peer is silent", "when it is dead"):
        assert ask(pair[0], STAFF, "PUT", run + "/name", {"name": name}).status == 200
        pair.wait_agree()


@pytest.mark.soak
def test_the_pages_show_refusals_and_notes(chromium: Browser, pair: Mesh) -> None:
    node = pair.start()[0]
    course, id = teach(node), upload(node).json()["id"]
    pair[1].kill()
    pair.wait_agree()
    home = f"http://{node.address}"
    page = chromium.open(f"{home}/assignment/{course.id}")
    log_in(page, STAFF)
    press(page, "Details of Rui")
    press(page, "Save the deadline")
    page.get_by_text("must be stored on two").wait_for()
    press(page, "Revoke it and make a new one …")
    press(page, "Revoke")
    page.get_by_role("dialog").get_by_text(ONE_COPY).wait_for()
    for path, after in ((f"/assignment/{course.id}", "/assignment"), (f"/run/{id}", "/")):
        page.goto(home + path)
        manage(page, "Delete …")
        press(page, "Delete")
        deleted = page.get_by_role("dialog", name="Deleted")
        deleted.get_by_text(ONE_COPY).wait_for()
        press(deleted, "Close")
        page.wait_for_url(home + after)
    chromium.check_quiet(401, 404, 503)
