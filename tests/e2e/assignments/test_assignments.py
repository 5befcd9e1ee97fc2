"""Assignments, from the roster to the filled worksheet. test_access.py has what a link may not do."""
from __future__ import annotations

import csv
import datetime
import io
import json
import subprocess
import tarfile
import time
from pathlib import Path
from typing import Any, Iterator

import downloads
import gitserver
import pytest
import worksheets
import zips
from course import STAFF, Course, ask, mesh_with_tokens, token_options
from described import check, described
from node import PROGRAM, Node, environment


TESTS = {
    "test_open.py": "import pytest\nfrom calc import add\n"
                    "@pytest.mark.parametrize('n', range(4))\ndef test_add(n): assert add(n, 0) == n\n",
    "test_closed.py": "import calc\ndef test_sub(): assert calc.sub(3, 1) == 2\n",
    "testmesh.ini": "[hidden]\ntest_closed.py = count\n",
}
RIGHT = {"calc.py": "def add(a, b): return a + b\ndef sub(a, b): return a - b\n"}
HALF = {"calc.py": "def add(a, b): return a + b\ndef sub(a, b): return 0\n", "notes/README": "to do\n"}
SKIPS = {"calc.py": "import pytest\ndef add(a, b): return a or pytest.skip()\ndef sub(a, b): pytest.skip()\n"}
NAMES = ["Ana Silva", "Inês Lima", "Rui Costa", "Eva Dias"]


def in_hours(hours: float) -> str:
    return (datetime.datetime.now(datetime.timezone(datetime.timedelta(hours=-5)))
            + datetime.timedelta(hours=hours)).isoformat(timespec="seconds")


def conforms(name: str, value: Any) -> None:
    check(described(), {"$ref": f"#/{name}"}, value)


def bundles(node: Node) -> int:
    return len(list(Path(node.data, "blobs").glob("??/*.zst")))


@pytest.fixture(scope="module")
def school(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    folder = tmp_path_factory.mktemp("school")
    with Node(folder, *token_options(folder), is_warm=True) as running:
        yield running


@pytest.fixture(scope="module")
def course(school: Node) -> Course:
    """Ana hands in twice; Inês is two days late, and so is Rui, who has an extension. Eva does nothing."""
    course = Course.create(school, STAFF, TESTS, worksheets.moodle(NAMES), attempts=2, late=10, deadline=in_hours(-30))
    for name in ("Ana Silva", "Rui Costa"):
        path = f"{course.path}/students/{course.students()[name]['id']}"
        assert course.ask("PUT", path, {"deadline": in_hours(5)}).json()["link"] == course.links[name]
    for name, files in (("Ana Silva", RIGHT), ("Ana Silva", HALF), ("Inês Lima", RIGHT), ("Rui Costa", SKIPS)):
        course.hand_in(name, files)
    course.wait_marked()
    return course


def test_marks_follow_the_rules_and_no_classmate(course: Course) -> None:
    """Each function weighs 1, and a skipped case has failed."""
    marks = {"Ana Silva": 10, "Inês Lima": 16, "Rui Costa": 7.5}
    assert course.wait_marked() == {**marks, "Eva Dias": None}
    whole = course.get(f"/evaluation/{course.id}")
    assert (whole["status"], whole["assignment"]) == ("done", course.id)
    assert {project["display_name"]: project["nota"] for project in whole["projects"].values()} == marks
    titles, *rows = csv.reader(io.StringIO(course.ask("GET", f"/evaluation/{course.id}/results.csv").body.decode()))
    assert (titles[-1], [row[-1] for row in sorted(rows)]) == ("late_days", ["0", "2", "0"])
    conforms("Evaluation", whole)
    conforms("Assignment", course.get(f"{course.path}?student={course.students()['Ana Silva']['id']}"))
    assert course.get("/evaluation?all=1")["items"] == []
    assert course.id in [item["id"] for item in course.get("/assignments")["items"]]


def test_hidden_results_appear_when_the_marks_are_published(course: Course) -> None:
    def seen(name: str) -> tuple[Any, Any, list[Any], str]:
        page = course.get("/attempts", name)
        conforms("StudentPage", page)
        path = f"/evaluation/{page['history'][-1]['evaluation']}"
        return (page, course.get(path, name), course.get(path + "/tests", name)["items"],
                course.ask("GET", path + "/feedback.txt", student=name).body.decode())

    def results(document: Any) -> Any:
        (project,), (modules,) = document["projects"].values(), document["module_results"].values()
        keys = ("nota", "passed", "failed", "%passed", "outcome", "exit_code")
        return [[part.get(key) for key in keys] for part in (project, document["_run_info"], *modules.values())]

    def hidden_rows(document: Any) -> list[Any]:
        (modules,) = document["module_results"].values()
        return [row for row in modules.values() if row.get("hidden")]

    page, failing, tests, feedback = seen("Ana Silva")
    assert [row["attempts"] for row in hidden_rows(failing)] == [0]
    assert hidden_rows(failing) == hidden_rows(seen("Inês Lima")[1])
    assert results(failing) == results(seen("Inês Lima")[1]), "only their hidden tests differ"
    assert [item["outcome"] for item in tests] == ["passed"] * 4 and "failed" not in feedback
    assert (page["marks_hidden"], page["mark"], page["attempts_left"]) == (True, None, 0)
    assert [(attempt["mark"], attempt["counts"]) for attempt in page["history"]] == [(None, False), (None, True)]
    conforms("Evaluation", failing)
    assert course.get("/attempts", "Eva Dias")["marks_hidden"], "also before the first attempt"
    assert "cost" not in str(seen("Rui Costa")[2]) and "(-" not in seen("Rui Costa")[3]

    adjustment = f"/evaluation/{course.id}/marks/{page['project'].replace(' ', '%20')}"
    assert course.ask("PUT", adjustment, {"mark": 12, "comment": "close"}).status == 200
    assert course.get("/attempts", "Ana Silva")["comment"] is None
    course.publish()
    page, failing, tests, feedback = seen("Ana Silva")
    assert (page["mark"], page["comment"], [attempt["mark"] for attempt in page["history"]]) == (12, "close", [20, 10])
    assert len(tests) == 5 and "1 hidden test failed" in feedback
    assert "cost" in str(seen("Rui Costa")[2]) and "(-" in seen("Rui Costa")[3]
    sheet = [("worksheet", "w.csv", worksheets.moodle(NAMES))]
    filled = course.ask("POST", f"/evaluation/{course.id}/worksheet", sheet)
    assert [row["Grade"] for row in csv.DictReader(io.StringIO(filled.body.decode()))] == ["12.00", "16.00", "7.50", ""]
    assert course.ask("DELETE", adjustment).status == 200
    course.change(published=False)


def test_a_student_without_an_attempt_can_be_given_a_mark(course: Course) -> None:
    whole, mean = f"/evaluation/{course.id}", course.get(f"/evaluation/{course.id}")["_run_info"]["mean_nota"]
    given = course.ask("PUT", whole + "/marks/eva%20dias", {"mark": 14, "comment": "oral exam"}).json()
    assert (given["project"], given["nota"], given["mark"]) == ("Eva Dias", None, 14)
    eva, document = course.students()["Eva Dias"], course.get(whole)
    assert (eva["mark"], eva["counted"], eva["adjustment"]["outdated"]) == (14, None, False)
    assert [document["projects"]["Eva Dias"][key] for key in ("nota", "mark")] == [None, 14]
    assert (document["status"], document["_run_info"]["mean_nota"]) == ("done", mean) and "incomplete" not in document
    filled = course.ask("POST", whole + "/worksheet", [("worksheet", "w.csv", worksheets.moodle(NAMES))])
    assert list(csv.DictReader(io.StringIO(filled.body.decode())))[-1]["Grade"] == "14.00"
    for route in ("matrix", "tests", "results.csv", "moodle.csv", "junit.xml", "feedback.zip", "code/Eva%20Dias"):
        assert course.ask("GET", f"{whole}/{route}").status == 200, route
    assert course.get("/attempts", "Eva Dias")["mark"] is None
    course.publish()
    assert [course.get("/attempts", "Eva Dias")[key] for key in ("mark", "comment")] == [14, "oral exam"]
    course.change(published=False)
    assert course.ask("DELETE", whole + "/marks/Eva%20Dias").status == 200
    assert "Eva Dias" not in course.get(whole)["projects"]
    assert course.ask("DELETE", whole + "/marks/Nobody").json()["code"] == "project-not-found"


def test_an_attempt_cannot_be_changed_and_repeats_no_control(course: Course) -> None:
    id = course.students()["Rui Costa"]["counted"]["evaluation"]
    for method, path in (("DELETE", f"{id}?purge=1"), ("POST", f"{id}/rerun"), ("DELETE", f"{course.id}?purge=1"),
                         ("DELETE", f"{id}/marks/Rui%20Costa"), ("GET", f"{course.id}/events")):
        assert course.ask(method, "/evaluation/" + path).json()["code"] == "part-of-assignment"
    course.node.wait_until(lambda: list(Path(course.node.data, "evals").glob(f"*/{id}.*.json")), "its file")
    stored = json.loads(next(Path(course.node.data, "evals").glob(f"*/{id}.*.json")).read_text())
    assert {(result["p"], result.get("cached", False)) for result in stored["seal"]["vec"]} == {(0, False), (1, True)}


def test_what_is_refused(course: Course, node: Node) -> None:
    def code(method: str, path: str, body: Any, student: str = "") -> str:
        return course.ask(method, path, body, student).json()["code"]

    tests = ("tests", "test_a.py", "def test(): pass\n")
    assert course.send("Ana Silva", RIGHT).json()["code"] == "no-attempts-left"
    assert code("POST", "/attempts", [("file", "calc.py", ""), ("options", "{}")], "Eva Dias") == "field-unknown"
    assert code("POST", "/attempts", [("file", "calc.py", ""), ("url", "x")], "Eva Dias") == "field-mixed"
    assert course.ask("POST", "/attempts", [("file", "a.zip", "no archive")], "Eva Dias").status == 422
    course.change(late="refuse", max_bytes=30)
    assert course.send("Rui Costa", RIGHT).json()["code"] == "hand-in-too-large"
    assert course.send("Eva Dias", {"calc.py": ""}).json()["code"] == "deadline-passed"
    course.change(late=10, max_bytes=10000)
    assert course.get("/attempts", "Eva Dias")["history"] == []
    assert code("PUT", course.path, {"scale": 100}) == code("POST", "/assignments", [tests]) == "bad-assignment"
    assert code("POST", course.path + "/roster", [("roster", "a;b\n1;2\n")]) == "bad-roster"
    assert ask(node, STAFF, "POST", "/assignments", [tests]).json()["code"] == "tokens-needed"


def test_links_survive_a_restart_are_stored_nowhere_and_can_be_revoked(course: Course) -> None:
    path = f"{course.path}/students/{course.students()['Rui Costa']['id']}"
    fresh = course.ask("PUT", path, {"revoke": True}).json()["link"]
    before = course.read()
    assert course.node.stop() == 0
    files = [file for name in ("log", "snap", "evals") for file in Path(course.node.data, name).rglob("*.json*")]
    kept = course.node.tail(1 << 24).encode() + b"".join(file.read_bytes() for file in files)
    course.node.start()
    assert b"handed_in" in kept and not any(link[-32:].encode() in kept for link in (fresh, *course.links.values()))
    assert course.read() == before
    assert course.ask("GET", "/attempts", student="Rui Costa").json()["code"] == "link-invalid"
    course.links["Rui Costa"] = fresh
    assert len(course.get("/attempts", "Rui Costa")["history"]) == 1


@pytest.mark.soak
def test_a_download_new_tests_and_the_end(school: Node) -> None:
    draws = "import random\ndef test_draw(): assert random.random() == 2\n"
    course = Course.create(school, STAFF, {"test_draw.py": draws}, "Ana Silva\nRui Costa\n", attempts=1, scale=100)
    receipt = course.hand_in("Ana Silva", HALF, Idempotency_Key="once")
    again = course.hand_in("Ana Silva", HALF, Idempotency_Key="once")
    assert [again[key] for key in ("evaluation", "received_at", "hash")] == [
        receipt[key] for key in ("evaluation", "received_at", "hash")]
    conforms("Attempt", receipt)
    right = {"calc.py": RIGHT["calc.py"].encode()}
    download = [("file", "all.zip", downloads.zipped(downloads.canvas({"Rui Costa": right, "Eva Dias": right})))]
    added = course.ask("POST", course.path + "/download", download).json()
    assert added["handed_in"] == 3 and "diaseva is new in the roster." in added["notes"]
    repeated = course.ask("POST", course.path + "/download", download).json()
    assert str(repeated["notes"]).count("has an attempt with these files") == 2
    assert course.wait_marked() == {"Ana Silva": 0, "Rui Costa": 0, "diaseva": 0}

    tests = [("tests", "test_draw.py", draws), ("tests", "test_closed.py", TESTS["test_closed.py"])]
    assert course.ask("POST", course.path + "/tests", tests).json()["scale"] == 100
    assert course.wait_marked() == {"Ana Silva": 0, "Rui Costa": 50, "diaseva": 50}
    rui = course.students()["Rui Costa"]
    assert (rui["previous_mark"], rui["attempts"]) == (0, 1)
    assert course.get("/attempts", "Ana Silva")["history"][0]["received_at"] == receipt["received_at"]
    runs = (receipt["evaluation"], rui["counted"]["evaluation"])
    assert len({course.get(f"/evaluation/{id}/tests?module=test_draw.py")["items"][0]["message"] for id in runs}) == 1

    assert course.ask("DELETE", course.path).json()["status"] == "deleted"
    assert course.ask("GET", course.path).status == course.ask("GET", f"/evaluation/{course.id}").status == 404
    assert course.ask("GET", "/attempts", student="Ana Silva").status == 401
    school.wait_until(lambda: all(course.ask("GET", f"/evaluation/{id}").status == 404 for id in runs), "the purge")


def test_a_download_says_what_it_replaces_and_a_file_name_gives_no_identity(school: Node) -> None:
    course = Course.create(school, STAFF, TESTS, "Ana Silva\n", late=10, deadline=in_hours(-30))
    named_like_canvas = [("file", "hw_1_2027_final.zip", zips.of_files(RIGHT))]
    assert course.ask("POST", "/attempts", named_like_canvas, "Ana Silva").status == 202
    assert course.wait_marked() == {"Ana Silva": 16}
    rows = csv.DictReader(io.StringIO(course.ask("GET", f"/evaluation/{course.id}/canvas.csv").body.decode()))
    assert "1" not in [row.get("ID") for row in rows]
    same = downloads.zipped(downloads.canvas({"Ana Silva": {"calc.py": RIGHT["calc.py"].encode()}}))
    notes = course.ask("POST", course.path + "/download", [("file", "all.zip", same)]).json()["notes"]
    assert "files of attempt 1 of Ana Silva, which is late" in str(notes)
    assert "now counts instead of attempt 1" in str(notes) and course.wait_marked() == {"Ana Silva": 20}


def test_links_and_other_encodings_are_named_to_the_reader(school: Node) -> None:
    course = Course.create(school, STAFF, TESTS, "Ana\n")
    code, link, data = tarfile.TarInfo("calc.py"), tarfile.TarInfo("main.py"), io.BytesIO()
    code.size, link.type, link.linkname = 5, tarfile.SYMTYPE, "calc.py"
    with tarfile.open(fileobj=data, mode="w") as archive:
        archive.addfile(code, io.BytesIO("# Olá".encode("cp1252")))
        archive.addfile(tarfile.TarInfo("empty.py"))
        archive.addfile(link)
    id = course.ask("POST", "/attempts", [("file", "work.tar", data.getvalue())], "Ana").json()["evaluation"]
    listed = course.get(f"/evaluation/{id}/code/Ana", "Ana")
    conforms("Files", listed)
    assert [file.get("link") for file in listed["files"]] == [None, None, "calc.py"]
    other, plain, linked = (course.get(f"/evaluation/{id}/code/Ana/{file['path']}") for file in listed["files"])
    conforms("File", linked)
    assert other["text"] == "# Ol\ufffd" and "not UTF-8" in other["note"] and plain["note"] is None
    assert (linked["text"], linked["note"]) == (None, "This is a symbolic link to calc.py.")


def test_a_moodle_group_is_not_the_student_with_its_number(school: Node) -> None:
    sheet = "Identifier,Full name,Grade\nParticipant 12,Ana Silva,\n"
    course = Course.create(school, STAFF, TESTS, sheet)
    download = zips.of_files({"Team Red_12_assignsubmission_file/calc.py": RIGHT["calc.py"]})
    added = course.ask("POST", course.path + "/download", [("file", "all.zip", download)]).json()
    assert added["handed_in"] == 0 and "has its id under another name" in str(added["notes"])


def test_a_roster_names_the_members_that_a_group_loses(school: Node) -> None:
    course = Course.create(school, STAFF, TESTS, "Name,Group\nAna Silva,Red\nRui Costa,Red\n", groups=True)
    roster = [("roster", "more.csv", "Name,Group\nRui Costa,Red\nEva Dias,Red\n")]
    *_, note, _ = course.ask("POST", course.path + "/roster?force=1", roster).json()["notes"]
    assert note.startswith("Ana Silva is no longer in Red")


def test_a_starter_file_beside_the_tests_gives_no_mark(school: Node) -> None:
    course = Course.create(school, STAFF, {**TESTS, "calc.py": HALF["calc.py"]}, "Ana Silva\n")
    course.hand_in("Ana Silva", RIGHT)
    assert course.wait_marked() == {"Ana Silva": None}
    assert course.students()["Ana Silva"]["counted"]["status"] == "unmarked"
    whole = course.get(f"/evaluation/{course.id}")
    assert [project["nota"] for project in whole["projects"].values()] == [None]
    assert "calc.py replaces" in str(whole["warnings"])


@pytest.mark.soak
def test_a_solution_sets_the_weights_and_groups_share_a_link(school: Node) -> None:
    sheet = "Name,Group,Mark\nAna Silva,Red,\nRui Costa,Red,\nEva Dias,,\n"
    course = Course.create(school, STAFF, TESTS, sheet, ("solution", "calc.py", RIGHT["calc.py"]), groups=True)
    assert course.links["Ana Silva"] == course.links["Rui Costa"] != course.links["Eva Dias"]
    course.hand_in("Rui Costa", HALF)
    assert course.wait_marked() == {"Red": 16, "Eva Dias": None}
    filled = course.ask("POST", f"/evaluation/{course.id}/worksheet?column=Mark", [("worksheet", "w.csv", sheet)])
    assert filled.body.count(b"Red,16.00") == 2, filled


@pytest.mark.soak
def test_a_repository_is_cloned_once(tmp_path: Path) -> None:
    if gitserver.missing():
        pytest.skip(gitserver.missing())
    with gitserver.GitServer(tmp_path / "git") as server, Node(
            tmp_path, *token_options(tmp_path), *server.node_options(), env=server.node_env(), is_warm=True) as node:
        server.repository("private/calc", RIGHT)
        course = Course.create(node, STAFF, TESTS, "Ana\n", attempts=1)
        assert course.ask("POST", "/attempts", [("url", "file:///calc")], "Ana").status == 422
        assert course.ask("POST", "/attempts", [("url", server.url("o/typo"))], "Ana").status == 202
        assert course.wait_marked() == {"Ana": None}
        private = [("url", server.url("private/calc")), ("token", server.token)]
        assert course.ask("POST", "/attempts", [private[0], ("token", "expired")], "Ana").status == 202
        assert course.wait_marked() == {"Ana": None}
        course.change(max_bytes=30)
        large = course.ask("POST", "/attempts", private, "Ana").json()["evaluation"]
        assert course.wait_marked() == {"Ana": None}
        assert "a hand-in may have 30" in course.get(f"/evaluation/{large}", "Ana")["projects"]["Ana"]["message"]
        course.change(max_bytes=1000)
        assert course.ask("POST", "/attempts", private, "Ana").status == 202 and course.wait_marked() == {"Ana": 20}
        server.stop()
        assert course.ask("POST", course.path + "/tests", [("tests", "t.zip", zips.of_files(TESTS))]).status == 200
        assert course.wait_marked() == {"Ana": 20}
        history = course.get("/attempts", "Ana")["history"]
        assert [(item["status"], bool(item["hash"])) for item in history] == [
            ("no-files", False), ("no-files", False), ("no-files", False), ("marked", True)]
        assert course.get(f"/evaluation/{course.id}")["projects"]["Ana"]["source"].startswith(private[0][1])


@pytest.mark.soak
def test_a_clone_that_fails_or_comes_late_is_not_the_students_fault(tmp_path: Path) -> None:
    if gitserver.missing():
        pytest.skip(gitserver.missing())
    with gitserver.GitServer(tmp_path / "git") as server, Node(
            tmp_path, *token_options(tmp_path), *server.node_options(), env=server.node_env(), is_warm=True) as node:
        server.repository("private/calc", RIGHT)
        private = [("url", server.url("private/calc")), ("token", server.token)]
        course = Course.create(node, STAFF, TESTS, "Ana\n", attempts=1)

        def expect_fault(reason: str) -> None:
            assert course.wait_marked() == {"Ana": None}
            page = course.get("/attempts", "Ana")
            conforms("StudentPage", page)
            attempt = page["history"][-1]
            assert (attempt["status"], attempt["permitted"], page["attempts_left"]) == ("not-cloned", False, 1)
            assert "not your fault" in attempt["message"] and "extension: Ana (" in course.read()["warnings"][0]
            project = course.get(f"/evaluation/{attempt['evaluation']}")["projects"]["Ana"]
            assert (project["nota"], project["blame"]) == (None, "cluster") and reason in project["message"]

        with server.paused():
            assert course.ask("POST", "/attempts", private, "Ana").status == 202
            node.kill()
        time.sleep(5.1)  # the rule is about time: five times --git-timeout
        node.start("--git-timeout", "1s")
        expect_fault("may have changed since")
        node.stop()
        node.start()
        server.stop()
        assert course.ask("POST", "/attempts", private, "Ana").status == 202
        expect_fault("repo-unreachable")
        server.start()
        assert course.ask("POST", "/attempts", private, "Ana").status == 202
        assert course.wait_marked() == {"Ana": 20} and course.read()["warnings"] == []


@pytest.mark.soak
def test_retention_leaves_hand_ins_and_a_backup_has_them(tmp_path: Path) -> None:
    options = token_options(tmp_path)
    with Node(tmp_path / "old", *options, "--keep", "3s", is_warm=True) as node:
        course = Course.create(node, STAFF, TESTS, "Ana\n")
        id = course.hand_in("Ana", HALF)["evaluation"]
        course.wait_marked()
        later = course.ask("POST", "/evaluation?wait=180", [("file", "test_a.py", "def test(): pass\n")]).json()["id"]
        node.wait_until(lambda: course.ask("GET", f"/evaluation/{later}").status == 404, "a later evaluation to expire")
        before = course.read()
        for words in (["backup", "--data", node.data], ["restore", "--data", str(tmp_path / "new" / "data")]):
            subprocess.run([PROGRAM, *words, str(tmp_path / "backup")], check=True, env=environment())
    with Node(tmp_path / "new", *options) as course.node:
        assert course.read() == before
        assert len(course.get(f"/evaluation/{id}/tests")["items"]) == 5
        assert course.get(f"/evaluation/{id}/code/Ana/calc.py")["text"] == HALF["calc.py"]


@pytest.mark.soak
def test_a_node_that_has_evicted_newer_files_takes_copies_of_hand_ins(tmp_path: Path) -> None:
    with mesh_with_tokens(tmp_path, 3) as mesh:
        first, second, late = mesh.nodes
        mesh.start(first, second)
        course = Course.create(first, STAFF, TESTS, "Ana\n")
        course.hand_in("Ana", HALF)
        course.wait_marked()
        Path(late.data).mkdir(mode=0o700, parents=True, exist_ok=True)
        Path(late.data, "EVICTED").touch()
        mesh.start()
        mesh.wait(lambda: bundles(late) == bundles(first) > 0, "the files to be copied", 120)


@pytest.mark.ci
def test_every_node_serves_it_and_another_goes_on_marking(tmp_path: Path) -> None:
    with mesh_with_tokens(tmp_path, 3) as mesh:
        mesh.start()
        course = Course.create(mesh[0], STAFF, TESTS, "\n".join(NAMES))
        for number, name in enumerate(NAMES):
            course.node = mesh[number % 3]
            course.node.wait_until(lambda: course.ask("GET", course.path).status == 200, "the roster")
            course.hand_in(name, HALF if number % 2 else RIGHT, Idempotency_Key=name)
        only_open = [("tests", "test_open.py", TESTS["test_open.py"]), ("tests", "testmesh.ini", "[hidden]\n")]
        changed = course.ask("POST", course.path + "/tests?force=1", only_open).json()["tests"]["evaluation"]
        course.node = mesh[1]
        course.node.wait_until(lambda: course.read()["tests"]["evaluation"] == changed, "the new tests")
        mesh[0].kill()
        for course.node in mesh.nodes[1:]:
            course.node.wait_until(lambda: course.wait_marked() == dict.fromkeys(NAMES, 20), "the new marks")
            assert course.get(f"/evaluation/{course.id}?wait=5")["_run_info"]["mean_nota"] == 20
        assert course.ask("DELETE", course.path).status == 200
        mesh.start()
        mesh.wait(lambda: not any(map(bundles, mesh.nodes)), "the files to be deleted", 120)
