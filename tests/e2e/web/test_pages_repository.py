"""A result says which repository it has tested: in the JSON, in the client and on the pages, through nginx."""
from __future__ import annotations

import json
import re
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import gitserver
import pytest
import zips
from browser import Browser, check_accessible, press
from course import ask
from described import check, described
from front import Front, find_nginx
from gitserver import GitServer
from node import PROGRAM, Node, form
from red_runs import on_a_terminal

pytestmark = [pytest.mark.ci, pytest.mark.skipif(bool(gitserver.missing()) or not find_nginx(), reason="needs nginx")]

GOOD, BAD = "def test_sum():\n    pass\n", "def test_sum():\n    assert 1 + 1 == 3\n"


@pytest.fixture(scope="module")
def git(tmp_path_factory: pytest.TempPathFactory) -> Iterator[GitServer]:
    with GitServer(tmp_path_factory.mktemp("git") / "git") as server:
        yield server


@pytest.fixture(scope="module")
def front(git: GitServer, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    folder = tmp_path_factory.mktemp("node")
    with Node(folder, *git.node_options(), env=git.node_env(installs=True), is_warm=True) as node, \
            Front(folder / "front", [node.address]) as proxy:
        yield proxy


def evaluate(front: Node, url: str, **more: Any) -> Any:
    body = json.dumps({"projects": [url], **more}).encode()
    accepted = front.request("POST", "/evaluation", body, {"Content-Type": "application/json"}).json()
    document = front.wait_done(accepted["id"])
    assert document["links"] == accepted["links"]
    check(described(), {"$ref": "Evaluation"}, document)
    return document


def client(front: Node, *words: str) -> str:
    return subprocess.run([PROGRAM, *words, "--node", front.address], text=True, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT).stdout


@pytest.mark.parametrize("page, expected", [
    ("", {}), ("/tree/fix/hw1", {"branch": "fix/hw1"}), ("/tree/fix/hw1/hw1", {"branch": "fix/hw1", "folder": "hw1"}),
    ("/blob/main/hw1/test_sum.py", {"branch": "main"}), ("/pull/3", {"pull_request": 3}),
    ("/releases/tag/v1", {"branch": "v1"}), ("/tree/COMMIT/hw1", {"folder": "hw1"})])
def test_each_kind_of_link(git: GitServer, front: Node, page: str, expected: dict[str, Any]) -> None:
    commit, url = git.repository("ana/links", {"hw1/test_sum.py": GOOD}), git.url("ana/links")
    for ref in "heads/fix/hw1", "pull/3/head", "tags/v1":
        gitserver.run("git", "update-ref", "refs/" + ref, commit, cwd=git.path("ana/links"))
    found = evaluate(front, url + page.replace("COMMIT", commit))["projects"]["links"]["git"]
    assert evaluate(front, found["requested"])["projects"]["links"]["git"] == found == {
        "url": url, "owner": "ana", "name": "links", "commit": commit, "commit_url": f"{url}/commit/{commit}",
        "requested": found["requested"], **expected}


@pytest.mark.soak
def test_forks_and_folders_stay_apart(chromium: Browser, git: GitServer, front: Node) -> None:
    git.repository("ines/lab", {"test_sum.py": GOOD})
    git.repository("tomas/lab", {"test_sum.py": BAD, "more/test_more.py": GOOD})
    commit = git.repository("tomas/lab", {"test_sum.py": BAD}, branch="fix-sum")
    for path in "tomas/lab", "ines/lab", "tomas/lab/tree/main/more", "tomas/lab/tree/fix-sum":
        document = evaluate(front, git.url(path))
    assert document["name"] == "repositories"
    assert [item["outcome"] for item in front.get_json(document["links"]["failed_tests"])["items"]] == ["failed"]
    assert [line.split()[-1] for line in client(front, "ls").splitlines()[2:4]] == ["tomas/lab", "ines/lab"]
    assert re.search("which one, .*/tomas/lab or .*/ines/lab", client(front, "show", "lab"))
    assert f"tomas/lab, branch fix-sum: {git.url('tomas/lab')}/commit/{commit}\nstarted: 2" in client(
        front, "show", "Tomas/Lab")
    assert "no evaluation has" in client(front, "show", "mas/lab")

    page = chromium.open(f"http://{front.address}{document['links']['page']}")
    page.get_by_text("Earlier evaluations of this repository").click()
    assert page.locator(".history td:first-child").all_inner_texts() == ["failed"]
    assert page.inner_text("h1") == "tomas/lab"
    assert f"branch fix-sum · commit {commit[:7]} · started" in page.inner_text(".tested")
    check_accessible(page, ("light", "dark"))

    page = chromium.open(f"http://{front.address}/", width=375)
    first = page.locator("tbody tr").first
    assert re.search(r"\d s\b", first.inner_text()) and first.bounding_box()["y"] < 600
    check_accessible(page, ("light", "dark"))
    page.get_by_label("Show").select_option("look")
    assert page.locator("tbody a", has_text="/lab").all_inner_texts() == ["tomas/lab"] * 2

    evaluate(front, git.url("ines/lab"), name="lab-week")  # A name wins, even by its beginning.
    assert "ines/lab: " in client(front, "show", "lab")
    chromium.check_quiet()


@pytest.mark.soak
def test_the_list_names_several_urls_and_explains_missing_tests(chromium: Browser, git: GitServer,
                                                               tmp_path: Path) -> None:
    names = ["blog", "chat", "shop", "wiki"]
    for name in names:
        git.repository(f"list/{name}", {"test_sum.py": GOOD})
    unfit = {"test_sum.py": GOOD, "testmesh.ini": "[testmesh]\nsetup = false '<b>'\n"}
    with Node(tmp_path, *git.node_options(), env=git.node_env(installs=True), is_warm=True) as node:
        for paths in names, ["absent", "lost"]:
            body = json.dumps({"projects": [git.url("list/" + path) for path in paths]}).encode()
            node.wait_done(node.request("POST", "/evaluation", body, {"Content-Type": "application/json"}).json()["id"])
        for tests in {}, {"test_given.py": GOOD}:
            fields = [("tests", "tests.zip", None, zips.of_files(tests))] * bool(tests)
            node.wait_done(node.submit(zips.of_files(unfit), fields=fields))
        node.stop()  # The list then comes from the index.
        listed = node.start().get_json("/evaluation")
        check(described(), {"$ref": "Evaluations"}, listed)
        given, own, absent, several = listed["items"]
        assert (several["name"], several["first_names"]) == ("repositories", "blog, chat, shop and 1 more")
        assert absent["message"].startswith("absent: ") and "<b>" in own["message"]
        assert not any("message" in item for item in (given, several))
        assert client(node, "ls").endswith("  blog, chat, shop and 1 more\n")
        assert own["message"] in " ".join(on_a_terminal(node, "ls").split())

        page = chromium.open(f"http://{node.address}/", width=375)
        page.get_by_role("link", name=several["first_names"]).wait_for()
        assert page.locator(".counts").all_inner_texts()[1:] == [own["message"], absent["message"], "4 passed"]
        lefts = {cell.bounding_box()["x"] for cell in page.locator("tbody :is(th, .counts:not(:empty))").all()}
        assert len(lefts) == 1 and page.evaluate("[...document.querySelectorAll('.wide')].every("
                                                 "box => box.scrollWidth <= box.clientWidth)")
        check_accessible(page)
        chromium.check_quiet()


@pytest.mark.soak
def test_a_failure_is_compared_with_the_last_pass(chromium: Browser, git: GitServer, front: Node) -> None:
    def push(branch: str, test: str, six: str, **more: Any) -> tuple[str, Any]:
        commit = git.repository("eva/shop", {"test_sum.py": test, "requirements.txt": f"six=={six}\n"}, branch=branch)
        return commit, evaluate(front, git.url(f"eva/shop/tree/{branch}"), **more)

    def history(document: Any) -> Any:
        found = front.get_json(f"/evaluation/{document['id']}/history/shop")
        check(described(), {"$ref": "History"}, found)
        return found

    before, passed = push("main", GOOD, "1.15.0", name="another name")
    _, elsewhere = push("fix", GOOD, "1.16.0")
    for _ in range(5):
        push("main", GOOD, "1.16.0", options={"pytest_args": ["-ksum"]})
    now, failed = push("main", BAD, "1.16.0")
    assert history(push("new", BAD, "1.16.0")[1])["last_pass"]["id"] == elsewhere["id"]
    assert "last_pass" not in history(push("main", GOOD, "1.16.0")[1]) and history(passed) == {"runs": []}
    assert (history(failed)["last_pass"]["id"], len(history(failed)["runs"])) == (passed["id"], 5)
    assert f"  commit: {before[:7]} → {now[:7]}\n  six: 1.15.0 → 1.16.0\n" in client(front, "show", failed["id"])
    page = chromium.open(f"http://{front.address}{failed['links']['page']}")
    page.get_by_text(f"commit {before[:7]} → {now[:7]} · six 1.15.0 → 1.16.0").wait_for()
    chromium.check_quiet()


def test_the_history_has_only_runs_that_the_viewer_may_read(git: GitServer, tmp_path: Path) -> None:
    tokens = {name: name * 10 for name in ("ana", "rui")}
    (tmp_path / "tokens").touch(0o600)
    (tmp_path / "tokens").write_text("".join(f"{token} scope=submit name={name}\n" for name, token in tokens.items()))
    git.repository("team/shop", {"test_sum.py": GOOD})
    with Node(tmp_path, *git.node_options(), "--token-file", str(tmp_path / "tokens"),
              env=git.node_env(installs=True), is_warm=True) as node:
        body = {"projects": [git.url("team/shop")]}
        ids = [ask(node, tokens[name], "POST", "/evaluation?wait=120", body).json()["id"]
               for name in ("ana", "rui", "ana")]
        node.stop()  # The documents are then read from their files.
        path = f"/evaluation/{ids[2]}/history/shop"
        assert [run["id"] for run in ask(node.start(), tokens["ana"], "GET", path).json()["runs"]] == ids[:1]
        assert ask(node, tokens["rui"], "GET", path).status == 404


@pytest.mark.soak
def test_advice_names_the_field_that_helps(chromium: Browser, git: GitServer, front: Node) -> None:
    def run_again(fields: dict[str, str]) -> None:
        press(page, "Test again …")
        for label, text in fields.items():
            page.get_by_label(label).fill(text)
        check_accessible(page)
        press(page, "Run")

    git.repository("private/shop", {"test_a.py": "def test_a(mocker):\n    pass\n", "test_b.py": "import six\n" + GOOD,
                                    "test_c.py": "import six\n" + GOOD, "requirements.txt": "pytest\n"})
    options = {"dist": "no", "scale": 100, "timeout_s": 77, "variables": {"A": "b=c"}, "pytest_args": ["-ktest"]}
    document = evaluate(front, git.url("private/shop"), options=options)
    page = chromium.open(f"http://{front.address}{document['links']['page']}")
    page.get_by_text("needs an “Access token”").wait_for()
    run_again({"Access token": git.token})
    page.get_by_text("3 modules · took").wait_for()
    page.locator(".failures li").nth(1).wait_for()
    check_accessible(page)
    text = page.inner_text("main")
    assert "--with" not in text and text.count("“Further packages”") == 2, text
    run_again({"Access token": git.token, "Further packages": "pytest-mock, six >= 1, < 2"})
    page.get_by_text("3 passed").wait_for()
    assert front.evaluation(page.url.split("/")[4])["options"] == {**options, "with": ["pytest-mock", "six >= 1, < 2"]}
    kind, body = form([("projects", None, None, json.dumps({"projects": [git.url("private/shop")]}).encode()),
                       ("env", None, None, b'{"KEY": "a secret value"}')])
    with_secret = front.request("POST", "/evaluation?wait=60", body, {"Content-Type": kind}).json()
    assert "projects" in with_secret and "options" not in with_secret
    chromium.check_quiet()


@pytest.mark.soak
def test_a_button_offers_the_packages_of_an_old_commit(chromium: Browser, git: GitServer, front: Node,
                                                       monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(git, "date", "2024-06-24T12:00:00Z")
    git.repository("ana/aged", {"test_sum.py": BAD})
    page = chromium.open(f"http://{front.address}{evaluate(front, git.url('ana/aged'))['links']['page']}")
    press(page, "Test with the packages of 2024-06-24 …")
    page.get_by_label("Further packages").wait_for()
    press(page, "Run")
    page.get_by_text("versions as of 2024-06-24").wait_for(state="attached")
    chromium.check_quiet()
