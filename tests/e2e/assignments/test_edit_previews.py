"""Each edit of an assignment names the marks that it changes, and its dry run does the same without storing."""
from __future__ import annotations

import subprocess
from pathlib import Path
from typing import Any, Iterator

import calculators
import pytest
import zips
from course import STAFF, Course, token_options
from described import check, described
from node import PROGRAM, Node, environment

pytestmark = pytest.mark.ci

TESTS = {calculators.MODULE: calculators.TESTS,
         "testmesh.ini": "[testmesh]\nscale = 100\n\n[points]\ntest_add = 3\ntest_mul = 2\ntest_div = 5\n"}


@pytest.fixture(name="staffed", scope="module")
def fixture_staffed(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    folder = tmp_path_factory.mktemp("changes")
    with Node(folder, *token_options(folder), is_warm=True) as node:
        yield node


@pytest.fixture(name="course")
def fixture_course(staffed: Node) -> Course:
    course = Course.create(staffed, STAFF, TESTS, "Name,Group\nAna,\nRui,Owls\nEva,Owls\n", groups=True,
                           deadline="2001-03-01T12:00Z", late=0)
    course.hand_in("Ana", {"calc.py": calculators.LOOKS_UP})
    course.hand_in("Rui", {"calc.py": calculators.SUM})
    assert course.wait_marked() == {"Ana": 50, "Owls": 80}
    return course


def stored(course: Course) -> Any:
    """A worker deletes an upload's temporary files after the response, so this waits for it."""
    folder = Path(course.node.data, "blobs")
    course.node.wait_until(lambda: not list(folder.glob("tmp/*")), "the temporary files to be deleted")
    blobs = sorted(folder.rglob("*"))
    assert blobs
    return course.read(), course.ask("GET", course.path + "/links.csv").body, blobs


def edit(course: Course, method: str, rest: str, body: Any = None, **headers: str) -> dict[str, tuple[Any, Any]]:
    """Makes the dry run and then the edit. Returns the old and the new mark by name."""
    before = stored(course)
    preview = course.ask(method, course.path + "/preview" + rest, body, **headers)
    assert preview.status == 200 and b"tml_" not in preview.body and stored(course) == before, preview
    base = f"/evaluation/{course.id}" if rest.startswith("/marks/") else course.path
    done = course.ask(method, base + rest, body, **headers).json()
    told = {key: preview.json()[key] for key in ("changes", "notes")}
    assert told == {key: done[key] for key in told}
    check(described(), {"$ref": "#/DryRun"}, told)
    course.wait_marked()
    return {change["name"]: (change["old_mark"], "pending" if change["pending"] else change["new_mark"])
            for change in done["changes"]}


def test_a_dry_run_says_what_the_edit_does(course: Course) -> None:
    ana = "/students/" + course.students()["Ana"]["id"]
    assert edit(course, "PUT", "?force=1", {"published": True}) == {}
    assert edit(course, "PUT", ana, {"deadline": "2090-01-01T12:00Z", "revoke": True}) == {}
    assert edit(course, "PUT", "", {"late": 1}) == {"Owls": (80, 0)}
    assert edit(course, "PUT", "/marks/Owls", {"mark": 70, "comment": "ill"}) == {"Owls": (0, 70)}
    assert edit(course, "PUT", "", {"late": 0}) == {}
    assert edit(course, "DELETE", "/marks/Owls") == {"Owls": (70, 80)}
    assert edit(course, "PUT", ana, {"discard": 1}) == {"Ana": (50, None)}
    assert edit(course, "POST", "/retry") == {}
    assert edit(course, "POST", "/roster?force=1", [("roster", "r.csv", "Name,Group\nRui,Owls\nEva,Bats\n")]) == {
        "Eva": (80, None)}
    tests = [("tests", "t.zip", zips.of_files({**TESTS, "testmesh.ini": "[testmesh]\nscale = 30\n"}))]
    assert edit(course, "POST", "/tests", tests, Idempotency_Key="once") == {"Owls": (80, "pending")}
    assert edit(course, "PUT", ana, {"restore": 1}) == {"Ana": (None, "pending")}
    download = [("file", "d.zip", zips.of_files({"Ana/calc.py": "x = 1\n", "Zoe/calc.py": calculators.SUM}))]
    old = course.students()["Ana"]["mark"]
    assert edit(course, "POST", "/download", download) == {"Ana": (old, "pending"), "Zoe": (None, "pending")}
    assert edit(course, "POST", "/download", download) == {}
    assert course.ask("PUT", course.path + "/preview", {"late": "much"}).status == 422


def client(course: Course, *words: str) -> subprocess.CompletedProcess[str]:
    env = {**environment(), "TESTMESH_TOKEN": STAFF, "TESTMESH_NODE": f"http://{course.node.address}"}
    return subprocess.run([PROGRAM, *words], env=env, stdin=subprocess.DEVNULL, capture_output=True, text=True,
                          check=False)


def commands(course: Course, folder: Path) -> list[tuple[list[str], str]]:
    """Each edit of the client, with a part of its output."""
    (folder / "r.csv").write_text("Name,Group\nRui,Owls\n")
    (folder / "t.zip").write_bytes(zips.of_files({calculators.MODULE: calculators.TESTS}))
    (folder / "d.zip").write_bytes(zips.of_files({"Ana/calc.py": "x = 1\n", "Zoe/calc.py": "x = 2\n"}))
    subcommands = [
        (["set", "--late", "refuse"], "Ana 50.00 - Attempt 1 is refused as late."),
        (["publish", "--close"], "no mark changes"),
        (["unpublish"], "no mark changes"),
        (["extend", "Ana", "2090-01-01 12:00"], "no mark changes"),
        (["discard", "Ana", "1"], "Ana 50.00 - Attempt 1 is discarded."),
        (["restore", "Ana", "1"], "was not discarded"),
        (["retry"], "nothing runs again"),
        (["roster", str(folder / "r.csv"), "--force"], "Eva 80.00 - Leaves Owls"),
        (["tests", str(folder / "t.zip")], "Owls 80.00 pending The tests change. note: tests: there is no"),
        (["add", str(folder / "d.zip")], "Zoe - pending Attempt 1 is added.")]
    return [*((["assignment", name, course.id, *rest], text) for (name, *rest), text in subcommands),
            (["adjust", course.id, "Ana", "60", "-m", "oral exam"], "Ana 50.00 60.00 The mark is adjusted."),
            (["adjust", course.id, "Ana", "--undo"], "no mark changes")]


def test_the_client_prints_the_changes(course: Course, tmp_path: Path) -> None:
    before = stored(course)
    for words, text in commands(course, tmp_path):
        done = client(course, *words, "--dry-run")
        assert done.returncode == 0 and text in " ".join(done.stdout.split()), done
        assert done.stdout.endswith("dry run: nothing was changed\n") and stored(course) == before, done
    assert "takes no --dry-run" in client(course, "assignment", "rm", course.id, "--dry-run").stderr
    assert "Attempt 1 is discarded" in client(course, "assignment", "discard", course.id, "Ana", "1").stdout
    said = client(course, "assignment", "set", course.id, "--late", "refuse").stdout
    assert "Owls 80.00 - " in " ".join(said.split()) and '"closes"' in said
