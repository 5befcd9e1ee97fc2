"""Odd files in repositories, the tokens and limits of git hosts, and what build servers are told."""
from __future__ import annotations

import csv
import http.server
import json
import subprocess
import time
from collections.abc import Iterator
from typing import Any
from xml.etree import ElementTree

import gitserver
import pytest
import zips
from gate import Gate
from gitserver import GitServer
from node import PROGRAM, Node, environment, form
from statusapi import StatusApi

pytestmark = pytest.mark.ci

if gitserver.missing():
    pytest.skip(gitserver.missing(), allow_module_level=True)

PASSING = {"test_a.py": zips.passing(1)}
AT_ONCE = 2
Request = http.server.BaseHTTPRequestHandler


class Host(gitserver.OddServer):
    """Refuses requests as GitHub does."""

    status = 429
    opens_at = 0.0
    refused = 0

    def get_rationed(self, request: Request) -> None:
        self.opens_at = self.opens_at or time.monotonic() + 3
        if time.monotonic() < self.opens_at:
            self.refused += 1
            self.answer(request, self.status, Retry_After="3")
            return
        self.serve(request)

    def get_anonymous(self, request: Request) -> None:
        """The repository's name says which request needs the token, and how it is refused."""
        method, _, how = request.path.split("/")[2].removesuffix(".git").partition("-")
        sent = request.headers.get("Authorization")
        kind = "application/x-git-upload-pack-" + ("advertisement" if method == "GET" else "result")
        text = f"ERR {'Repository NOT Found' if how == 'absent' else 'Come back later'}, {sent}".encode()
        if method != request.command or sent == self.server.authorization():
            self.serve(request)
        elif how == "401":
            self.answer(request, 401, body=text[4:])
        else:
            self.answer(request, 200, kind, b"%04x%s" % (len(text) + 4, text))

    def serve(self, request: Request) -> None:
        path = self.server.path("o/plain")
        if not self.say_refs(request, gitserver.run("git", "rev-parse", "main", cwd=path).decode().strip()):
            pack = gitserver.run("git", "pack-objects", "--revs", "--stdout", cwd=path, data=b"main\n")
            self.send_pack(request, 3, pack[12:-20])

    def get_spent(self, request: Request) -> None:
        self.answer(request, 429 if request.headers.get("Authorization") else 401)

    def get_sso(self, request: Request) -> None:
        sent = request.headers.get("Authorization")
        self.answer(request, 403 if sent else 401, body=f"Authorize {self.server.token} for SSO.\n{sent}\n".encode())


class Api(StatusApi):
    def is_known(self, headers: object) -> bool:
        return True


@pytest.fixture(scope="module")
def server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[GitServer]:
    with GitServer(tmp_path_factory.mktemp("git")) as running:
        running.repository("o/plain", PASSING)
        yield running


@pytest.fixture(scope="module")
def host(server: GitServer) -> Iterator[Host]:
    with Host(server) as running:
        yield running


@pytest.fixture(scope="module")
def api(server: GitServer) -> Iterator[Api]:
    with Api(server) as running:
        yield running


@pytest.fixture(scope="module")
def node(server: GitServer, host: Host, api: Api, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    with Node(tmp_path_factory.mktemp("node"), *server.node_options(), *host.node_options(), *api.node_options(),
              "--git-at-once", str(AT_ONCE), env=server.node_env(), is_warm=True) as running:
        yield running
        assert running.stop() == 0, running.tail()


def post(node: Node, path: str, **body: object) -> str:
    response = node.request("POST", path, json.dumps(body), {"Content-Type": "application/json"})
    assert response.status == 202, response
    return str(response.json()["id"])


def run(node: Node, *urls: str, **more: object) -> Any:
    return node.wait_done(post(node, "/evaluation", projects=urls, **more))


def rerun(node: Node, document: Any) -> Any:
    return node.wait_done(post(node, f"/evaluation/{document['id']}/rerun"))


def remarks(document: Any) -> dict[str, str]:
    return {row["path"]: row["why"] for row in document["remarks"]}


def junit_errors(node: Node, id: str) -> list[str]:
    suites = ElementTree.fromstring(node.get(f"/evaluation/{id}/junit.xml").body)
    assert all(int(suite.attrib["errors"]) == len(suite.findall("testcase/error")) for suite in suites)
    return sorted(case.attrib["name"] for case in suites.findall("testsuite/testcase[error]"))


def test_odd_files_are_left_out_and_named(node: Node, server: GitServer) -> None:
    path = server.bare("-o/-odd")
    test = "import os\ndef test_it(): assert [name for name in os.listdir() if name[0] not in '._'] == ['test_a.py']"
    entries = [("100644", "test_a.py", test), ("100644", ".gitattributes", "*.eml eol=crlf"), ("100644", "Icon\r", ""),
               ("100644", "caf\xe9", ""), ("100644", "a\\b", ""), ("100644", "n" * 300, ""), ("10644", "pipe", ""),
               ("120000", "rooted.py", "/etc/passwd"), ("120000", "long", "x" * 5000)]
    data = b"".join(f"{mode} {name}\0".encode("latin-1") + bytes.fromhex(server.blob(path, text))
                    for mode, name, text in sorted(entries, key=lambda entry: entry[1]))
    tree = gitserver.run("git", "hash-object", "-t", "tree", "--literally", "-w", "--stdin", cwd=path, data=data)
    server.commit_tree("-o/-odd", tree.decode().strip())
    server.repository("o/-", {"README.md": "", "a/.gitattributes": "* ident", "a/pkg/test_a.py": zips.passing(1)},
                      {"a/pkg/README.md": "../../../README.md", "a/pkg/inside": "test_a.py"})
    document = run(node, server.url("-o/-odd"), server.url("o/-", "/tree/main/a/pkg"))
    assert [project["nota"] for project in document["projects"].values()] == [20, 20], document
    assert set(remarks(document)) == {
        "odd", "project",  # were renamed
        "odd/.gitattributes", "odd/Icon%0D", "odd/caf%E9", "odd/a%5Cb", f"odd/{'n' * 200}…", "odd/pipe",
        "odd/rooted.py", "odd/long", "project/README.md", "project/.gitattributes"}
    assert junit_errors(node, document["id"]) == []


def test_strict_mode_gives_no_mark_for_skips_beside_a_submodule(node: Node, server: GitServer) -> None:
    tests = {"none": zips.passing(1), "module": "import pytest\npytest.importorskip('vectors.data')",
             "test": "import pytest\n@pytest.mark.parametrize('x', [])\ndef test_x(x): pass\ndef test_y(): pass"}
    for name, text in tests.items():
        blob = server.blob(server.bare(f"o/{name}"), text)
        server.commit_tree(f"o/{name}", server.raw_tree(f"o/{name}", [("100644", "test_a.py", blob),
                                                                      ("160000", "vectors", "1" * 40)]))
    assert run(node, server.url("o/test"))["projects"]["test"]["nota"] == 20
    strict = run(node, *(server.url(f"o/{name}") for name in tests), options={"strict": True})
    for document in (strict, rerun(node, strict)):
        assert [document["projects"][name]["nota"] for name in tests] == [20, None, None]
        assert "submodule" in remarks(document)["none/vectors"] and not document.get("incomplete")
        assert junit_errors(node, document["id"]) == ["project", "project"]


@pytest.mark.parametrize("status", [429, 403])
def test_all_clones_wait_for_a_limit(node: Node, host: Host, status: int) -> None:
    host.status, host.opens_at, host.refused = status, 0, 0
    document = run(node, *(host.url(f"rationed/r{i}") for i in range(AT_ONCE + 2)))
    assert {project["passed"] for project in document["projects"].values()} == {1}
    assert 1 <= host.refused <= AT_ONCE


def test_a_limit_beyond_the_timeout_fails_only_its_token(node: Node, host: Host) -> None:
    for token, is_asked in (("first-token", True), ("first-token", False), ("second-token", True)):
        host.seen.clear()
        project = run(node, host.url("busy/x"), auth_token=token)["projects"]["x"]
        assert (project["nota"], project["blame"], bool(host.seen)) == (None, "cluster", is_asked)
        assert "(repo-rate-limit)" in project["message"]


def test_a_refused_token_gives_no_mark(node: Node, server: GitServer, host: Host) -> None:
    expired = run(node, server.url("private/x"), auth_token="expired")
    denied = run(node, host.url("sso/x"), auth_token=server.token)
    for document in (expired, denied, rerun(node, denied)):
        assert document["projects"]["x"]["nota"] is None and not document.get("incomplete")
        assert junit_errors(node, document["id"]) == ["project"]
    assert "Authorize *** for SSO. Basic ***" in denied["projects"]["x"]["message"]
    assert server.token not in node.tail(1 << 20)


@pytest.mark.parametrize("name", ["POST-401", "POST-err", "GET-err"])
def test_a_limit_on_anonymous_clones_gives_no_mark(node: Node, server: GitServer, host: Host, name: str) -> None:
    url = host.url(f"anonymous/{name}")
    assert run(node, url, auth_token=server.token)["projects"][name]["nota"] == 20
    without, wrong = (run(node, url, **more)["projects"][name] for more in ({}, {"auth_token": "another-token"}))
    for project in without, wrong:
        assert project["nota"] is None and "Come back later" in project["message"] and "exist" not in project["message"]
    assert "give a token" in without["message"] and "give a token" not in wrong["message"]
    assert "Basic ***" in wrong["message"]


def test_a_repository_that_the_token_cannot_see_gets_no_mark_in_a_class(node: Node, host: Host) -> None:
    request = {"projects": [host.url("anonymous/GET-absent")], "auth_token": "narrow-token"}
    kind, data = form([("projects", None, "application/json", json.dumps(request).encode()),
                       ("tests", "tests.zip", "application/zip", zips.of_files(PASSING))])
    in_class = node.request("POST", "/evaluation", data, {"Content-Type": kind}).json()["id"]
    for id, mark in (in_class, None), (post(node, "/evaluation", **request), 0):
        project = node.wait_done(id)["projects"]["GET-absent"]
        assert project["nota"] == mark and "(repo-not-found)" in project["message"]


def test_a_rerun_without_the_token_gives_a_private_repository_no_mark(node: Node, host: Host) -> None:
    limited = run(node, host.url("spent/x"), auth_token="spent-token")
    assert limited["projects"]["x"]["blame"] == "cluster"
    project = rerun(node, limited)["projects"]["x"]
    assert project["nota"] is None and "needs a token" in project["message"]


def test_a_class_without_a_token_gives_an_invisible_repository_no_mark(node: Node, server: GitServer) -> None:
    def marks(document: Any) -> list[float | None]:
        return [document["projects"][name]["nota"] for name in ("open", "hidden", "later")]

    code, tests = {"calc.py": ""}, {"test_b.py": "def test_it(): import calc\n"}
    for name in "o/open", "private/hidden":
        server.repository(name, code)
    body = json.dumps({"projects": [server.url(name) for name in ("o/open", "private/hidden", "o/later")]})
    kind, data = form([("projects", None, "application/json", body.encode()),
                       ("tests", "tests.zip", "application/zip", zips.of_files(tests))])
    first = node.wait_done(node.request("POST", "/evaluation", data, {"Content-Type": kind}).json()["id"])
    assert marks(first) == [20, None, None] and first["attention"] == "2 without a mark"
    server.repository("o/later", code)
    assert marks(rerun(node, first)) == [20, None, 20]


def test_the_table_of_marks_says_whose_fork_a_project_is(node: Node, server: GitServer) -> None:
    def messages(*urls: str) -> list[str]:
        table = node.get(f"/evaluation/{run(node, *urls)['id']}/results.csv").body.decode()
        return [row["message"].partition("/tree/")[0] for row in csv.DictReader(table.splitlines())]

    server.repository("ana/plain", PASSING)
    urls = [server.url("o/plain"), server.url("ana/plain")]
    assert messages(*urls) == urls and messages(urls[0]) == [""]


def test_a_refused_port_is_named(node: Node, server: GitServer) -> None:
    document = run(node, server.url("o/plain"), f"https://{gitserver.HOST}:1/o/x")
    assert f"does not clone from {gitserver.HOST}:1 " in document["projects"]["project-2"]["message"]


def test_the_variable_goes_only_to_github(node: Node, server: GitServer, host: Host) -> None:
    def errors_of(*words: str) -> str:
        variables = {**environment(), "GITHUB_TOKEN": "made-up-value", "GH_HOST": f"{gitserver.HOST}:{server.port}"}
        return subprocess.run([PROGRAM, "run", "--node", f"http://{node.address}", *words, host.url("sso/x")],
                              env=variables, input="", text=True, capture_output=True, check=False).stderr

    host.seen.clear()
    for said in (errors_of(), errors_of("--statuses"), errors_of(server.url("o/absent"))):
        assert "$GITHUB_TOKEN" in said and "--git-token-file" in said
    assert "the token is for the first host" in errors_of(server.url("only-an-owner"))
    assert {authorization for _, authorization in host.seen} == {None}


def test_each_folder_has_a_status_and_each_token_a_limit(node: Node, server: GitServer, api: Api) -> None:
    api.ways["o/plain"] = [(403, {"X-RateLimit-Reset": str(int(time.time()) + 3000), "X-RateLimit-Remaining": "0"})]
    run(node, server.url("o/plain"), statuses=True, auth_token="used-up")
    node.wait_until(lambda: api.seen, "the limit")
    server.repository("o/term", {"hw1/test_a.py": zips.passing(1), "hw2/test_a.py": zips.passing(1),
                                 "hw1/conftest.py": "def pytest_sessionfinish(): raise RuntimeError('\U0001f4a5')"})
    run(node, *(server.url("o/term", f"/tree/main/hw{i}") for i in (1, 2)), statuses=True, auth_token="fresh")
    node.wait_until(lambda: {"success", "failure"} <= set(api.states("o/term")), "both results")
    last = {body["context"]: body for _, _, body in api.told("o/term")}
    assert {name: body["state"] for name, body in last.items()} == {"testmesh/term/hw1": "failure",
                                                                    "testmesh/term/hw2": "success"}
    assert "U+1F4A5" in last["testmesh/term/hw1"]["description"]
    assert not api.told("o/plain")


def test_junit_is_red_while_running_and_after_a_cancel(node: Node, server: GitServer) -> None:
    server.repository("o/held", {"test_a.py": Gate().module})
    with server.held("o/plain"):
        id = post(node, "/evaluation", projects=[server.url("o/held"), server.url("o/plain")])
        node.wait_until(lambda: junit_errors(node, id) == ["evaluation", "project", "test_a.py"], "a plan")
        node.request("DELETE", f"/evaluation/{id}")
        assert node.wait_done(id)["status"] == "cancelled"
    assert junit_errors(node, id) == ["evaluation", "project", "test_a.py"]
