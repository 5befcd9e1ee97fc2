"""Who may do what: every route of the table with every scope, and the student's view."""
from __future__ import annotations

import io
import json
import os
import re
import subprocess
import zipfile
from typing import Any, Iterator

import pytest
import wrong
import zips
from course import Course
from node import PROGRAM, Answer, Node, environment, form
from routes import Route, routes

SCOPES = ("run", "evaluate", "submit", "read", "metrics")
STAFF = "a-token-without-scopes"

# The scopes that grant an action for any evaluation, and for one's own. An action without a row fails the tests.
GRANTS: dict[str, tuple[set[str], set[str]]] = {
    "SUBMIT": ({"evaluate", "submit"}, set()),
    "READ": ({"evaluate", "read"}, {"submit"}),
    "INSPECT": ({"evaluate", "read"}, {"submit"}),
    "CHANGE": ({"evaluate"}, {"submit"}),
    "ADJUST": ({"evaluate"}, set()),
    "READ_ASSIGNMENTS": ({"evaluate", "read"}, set()),
    "TEACH": ({"evaluate"}, set()),
    "HAND_IN": ({"link"}, set()),
    "RUN": ({"run"}, set()),
    "READ_SEARCH": ({"run", "read"}, set()),
    "SIGN_UP": ({"evaluate"}, set()),
    "MESH": ({"evaluate", "read"}, set()),
    "METRICS": ({"evaluate", "read", "metrics"}, set()),
    "OPERATE": (set(), set()),
}

# Everything that students must not learn has "xyzzy" in it.
TESTS = {
    "test_open.py": "from calc import add\ndef test_open(): assert add(1, 1) == 3\n",
    "test_xyzzy_file.py": "import warnings\ndef test_xyzzy_a():\n    warnings.warn('xyzzy')\n    print('xyzzy')\n"
                          "    open('out.txt', 'w').write('xyzzy')\n    assert 'xyzzy' == ''\n"
                          "def test_xyzzy_always(): pass\n",
    "test_xyzzy_broken.py": "import calc\nraise RuntimeError('xyzzy')\ndef test_xyzzy_c(): pass\n",
    "test_mixed.py": "def test_shown(): pass\ndef test_xyzzy_b():\n    print('xyzzy')\n    assert 'xyzzy' == ''\n",
    "test_named.py": "import os\ndef test_named():\n    print('xyzzy')\n    assert 'xyzzy' == ''\n",
    "testmesh.ini": "[points]\ntest_xyzzy_file.py::test_shown = 1\n"
                    "[hidden]\ntest_xyzzy_file.py = count\ntest_xyzzy_broken.py = count\n"
                    "test_mixed.py::test_xyzzy_b = count\ntest_named.py = name\n",
}


def client(node: Node | None, *words: str, token: str = "") -> subprocess.CompletedProcess[str]:
    env = {**environment(), "TESTMESH_TOKEN": token, "TESTMESH_NODE": f"http://{node.address}" if node else ""}
    return subprocess.run([PROGRAM, *words], env=env, capture_output=True, text=True, check=False)


class Guarded:
    """A node with a token for each scope."""

    def __init__(self, node: Node, tokens: dict[str, str]) -> None:
        self.node = node
        self.tokens = tokens
        with open(os.path.join(node.data, "operator.token"), encoding="ascii") as file:
            self.operator = file.read().strip()

    def ask(self, token: str | None, method: str, path: str, body: Any = None) -> Answer:
        headers = {"Authorization": f"Bearer {token}"} if token else {}
        if isinstance(body, list):
            headers["Content-Type"], body = form(body)
        elif body is not None:
            headers["Content-Type"], body = "application/json", json.dumps(body)
        return self.node.request(method, path, body, headers, timeout=200)

    def evaluate(self, token: str, name: str, *fields: Any) -> str:
        files = zips.of_files({"calc/calc.py": "def add(a, b): return a + b\n", "calc/test_a.py": "def test(): pass\n"})
        parts = [("file", "calc.zip", None, files), ("name", None, None, name.encode()), *fields]
        answer = self.ask(token, "POST", "/evaluation?wait=180", parts)
        assert answer.status == 200 and answer.json()["status"] == "done", answer
        return answer.json()["id"]

    def log_in(self, name: str, password: str) -> Answer:
        return self.ask(None, "POST", "/token", [("username", None, None, name.encode()),
                                                 ("password", None, None, password.encode())])

    def account(self, name: str, *scopes: str) -> str:
        person = {"username": name, "email": f"{name}@example.org", "password": "first"}
        assert self.ask(STAFF, "POST", "/users/create", person).status == 200
        assert self.ask(self.operator, "PUT", f"/users/{name}", {"scopes": scopes}).json()["scopes"] == list(scopes)
        return self.log_in(name, "first").json()["access_token"]


@pytest.fixture(scope="module")
def guarded(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Guarded]:
    folder = tmp_path_factory.mktemp("access")
    path = folder / "tokens"
    tokens = {}
    for scope in SCOPES:
        made = client(None, "token", "new", "--scope", scope, "--name", f"{scope} user", "--token-file", str(path))
        assert made.returncode == 0, made.stderr
        tokens[scope] = made.stdout.strip()
    assert path.stat().st_mode & 0o777 == 0o600
    with path.open("a") as file:
        file.write(STAFF + "\n")
    with Node(folder, "--token-file", str(path), is_warm=True) as node:
        yield Guarded(node, tokens)


@pytest.fixture(scope="module")
def exam(guarded: Guarded) -> str:
    return guarded.evaluate(STAFF, "exam", ("tests", "tests.zip", None, zips.of_files(TESTS)),
                            ("options", None, None, b'{"fetch": ["*.txt"]}'))


@pytest.fixture(scope="module")
def own(guarded: Guarded, exam: str) -> str:
    """Of the token with the scope submit, under the exam's name, and newer."""
    return guarded.evaluate(guarded.tokens["submit"], "exam", ("by", None, None, b"teacher"))


@pytest.fixture(scope="module")
def search_id(guarded: Guarded) -> str:
    return guarded.ask(STAFF, "POST", "/stress?wait=180", wrong.WRONG[0].request("py", rounds=2)).json()["id"]


def path_of(route: Route, **values: str) -> str:
    values = {"project": "calc", "module": "test_a.py", **values}
    values.setdefault("path", values["module"])
    return re.sub(r"[:*](\w+)", lambda found: values.get(found[1], "x"), route.pattern)


def verdict(answer: Answer) -> str:
    """A request that is allowed may still be refused for what it says."""
    if answer.status in (401, 403):
        return str(answer.status)
    is_unknown = answer.status == 404 and re.search(rb"(evaluation|search)-not-found", answer.body)
    assert answer.status < 500 or b"account-on-its-way" in answer.body, answer
    return "404" if is_unknown else "allowed"


def expected(route: Route, scopes: set[str], is_account: bool, is_own: bool) -> str:
    if route.action == "ACCOUNT":
        return "allowed" if is_account else "401"
    for_any, for_own = GRANTS[route.action]
    if scopes & for_any or scopes & for_own and (is_own or ":id" not in route.pattern):
        return "allowed"
    return "404" if scopes & for_own else "403"


@pytest.mark.parametrize("holder", [*SCOPES, "staff", "cookie", "account"])
def test_every_route_with_every_scope(guarded: Guarded, exam: str, own: str, search_id: str, holder: str) -> None:
    scopes = {"staff": {"run", "evaluate"}, "cookie": {"submit"}, "account": {"submit"}}.get(holder, {holder})
    token = {"staff": STAFF, "cookie": None}.get(holder, guarded.tokens.get(holder))
    headers = {}
    if holder == "account":
        token = guarded.account("student", "submit")
        own = guarded.evaluate(token, "mine")
    if holder == "cookie":
        signed_in = guarded.ask(None, "POST", "/session", {"token": guarded.tokens["submit"]})
        headers["Cookie"] = signed_in.headers["set-cookie"].split(";")[0]
    else:
        headers["Authorization"] = f"Bearer {token}"
    got, wanted = {}, {}
    for route in routes():
        if route.action == "PUBLIC" or (holder == "account" and route.pattern == "/users/me/revoke"):
            continue
        # This rerun is refused after the access was checked, and so starts nothing.
        body = b'{"projects": ["nobody"]}' if route.pattern.endswith("/rerun") else b"{}"
        for id in (exam, own) if ":id" in route.pattern else (exam,):
            path = path_of(route, id=id, search=search_id)
            answer = guarded.node.request(route.method, path, None if route.method in ("GET", "DELETE") else body,
                                          {**headers, "Content-Type": "application/json"})
            key = route.method, route.pattern, "own" if id == own else "foreign"
            got[key] = verdict(answer)
            wanted[key] = expected(route, scopes, holder == "account", id == own)
            if (holder, route.action) == ("cookie", "OPERATE"):
                wanted[key] = "401"
    assert got == wanted


def test_nothing_but_the_public_routes_without_a_token(guarded: Guarded, exam: str) -> None:
    public = {(route.method, route.pattern) for route in routes() if route.action == "PUBLIC"}
    assert {pattern for _, pattern in public} == {
        "/token", "/session", "/ping", "/healthz", "/readyz", "/openapi.json", "/problems/:code", "/", "/run/*rest",
        "/assignment", "/assignment/*rest", "/hand-in",
        "/mesh", "/scripts", "/stress-test", "/assets/:version/*name"}
    for route in routes():
        if route.action != "PUBLIC":
            status = guarded.ask(None, route.method, path_of(route, id=exam)).status
            assert status == (403 if route.pattern == "/eval" else 401), route  # /eval answers as an older service


def test_a_foreign_evaluation_looks_like_none(guarded: Guarded, exam: str) -> None:
    token = guarded.tokens["submit"]
    for method, path in (("GET", "/evaluation/%s"), ("DELETE", "/evaluation/%s?purge=1"),
                         ("POST", "/evaluation/%s/rerun")):
        foreign, absent = (guarded.ask(token, method, path % id) for id in (exam, "12345"))
        assert (foreign.status, foreign.body.replace(exam.encode(), b"12345")) == (404, absent.body)
    assert guarded.ask(STAFF, "GET", f"/evaluation/{exam}").status == 200


def test_a_name_selects_only_among_the_staffs_and_ones_own(guarded: Guarded, exam: str, own: str) -> None:
    def listed(token: str, query: str = "") -> list[str]:
        return guarded.ask(token, "GET", "/evaluation?name=exam" + query).json()["evaluations"]

    def shown(token: str, name: str) -> tuple[str, str, bool]:
        document = json.loads(client(guarded.node, "show", "--json", name, token=token).stdout)
        return document["id"], document["owner"], document["by_staff"]

    student = guarded.tokens["submit"]
    assert listed(STAFF) == listed(guarded.tokens["read"]) == [exam]
    assert listed(STAFF, "&all=1") == [own, exam]
    assert listed(student) == listed(student, "&all=1") == [own]
    assert shown(STAFF, "exam") == (exam, "token 6", True)
    assert shown(student, "exam") == shown(STAFF, own[:10]) == (own, "token submit user", False)
    assert "[token submit user] exam" in client(guarded.node, "ls", token=STAFF).stdout


def test_only_staff_raise_the_priority(guarded: Guarded, own: str) -> None:
    answer = guarded.ask(guarded.tokens["submit"], "POST", f"/evaluation/{own}/rerun", {"options": {"priority": 1}})
    assert answer.status == 403 and "priority" in answer.json()["detail"]


def test_owners_survive_a_restart_and_the_log_names_who_purged(guarded: Guarded, exam: str) -> None:
    path = f"/evaluation/{exam}/marks/calc"
    assert guarded.ask(guarded.tokens["evaluate"], "PUT", path, {"mark": 1, "comment": "why"}).status == 200
    student = guarded.tokens["submit"]
    id = guarded.evaluate(student, "to be purged")
    assert guarded.node.stop() == 0
    guarded.node.start()
    listed = guarded.ask(student, "GET", "/evaluation").json()["evaluations"]
    assert id in listed and exam not in listed
    adjusted = guarded.ask(STAFF, "GET", f"/evaluation/{exam}").json()["projects"]["calc"]
    assert (adjusted["mark"], adjusted["adjustment"]["by"]) == (1, "token evaluate user")
    assert id not in guarded.ask(STAFF, "GET", "/evaluation").json()["evaluations"]
    assert guarded.ask(student, "DELETE", f"/evaluation/{id}?purge=1").status == 200
    log = guarded.node.tail(1 << 20)
    assert re.search(rf"eval_purged.*id={id} .*user=token submit user", log) and student not in log


# ---- the student's view ----

def text_of(answer: Answer) -> bytes:
    if answer.headers.get("content-type") != "application/zip":
        return answer.body
    with zipfile.ZipFile(io.BytesIO(answer.body)) as archive:
        return b"".join(name.encode() + archive.read(name) for name in archive.namelist())


def test_hidden_tests_reach_a_student_through_no_route(guarded: Guarded, exam: str) -> None:
    modules = [name for name in TESTS if name.endswith(".py")] + ["hidden%20tests%201", "test_xyzy_file.py"]
    leaks_to_staff = set()
    for route in routes():
        if ":id" not in route.pattern or route.action in ("CHANGE", "ADJUST"):
            continue
        for module in modules if "*" in route.pattern else [""]:
            for query in ("", "&from=0", "&part=tests", "&tests=1&failures=1", "&project=calc", "&outcome=error",
                          "&module=test_xyzy_file.py", "&limit=1&cursor=3-0"):
                path = f"{path_of(route, id=exam, module=module)}?{query}"
                answer = guarded.ask(STAFF, route.method, path + "&for=students")
                shown = text_of(answer).replace(path.partition("?")[0].encode(), b"")
                if answer.status == 404 and module:  # it quotes the request
                    shown = shown.replace(f'no module \\"{module}'.encode(), b"").replace(
                        f"no file {module}".encode(), b"")
                assert b"xyzzy" not in shown, (path, answer.body)
                if route.action in ("INSPECT", "MESH") or ("sources" in route.pattern and query == "&part=tests"):
                    assert answer.status == 403, (path, answer)
                if b"xyzzy" in text_of(guarded.ask(STAFF, route.method, path)):
                    leaks_to_staff.add(route.pattern.replace("/evaluation/:id", ""))
    assert leaks_to_staff >= {"", "/events", "/tests", "/logs/:project/*module", "/junit.xml", "/matrix", "/check"}


def test_a_student_sees_the_mark_and_the_visible_tests(guarded: Guarded, exam: str) -> None:
    def get(path: str) -> Answer:
        return guarded.ask(STAFF, "GET", f"/evaluation/{exam}{path}")

    whole, part = get(""), get("?for=students")
    assert part.json()["projects"]["calc"]["nota"] == whole.json()["projects"]["calc"]["nota"] is not None
    assert list(part.json()["module_results"]["calc"]) == [
        "hidden tests 1", "test_mixed.py", "test_named.py", "test_open.py", "hidden tests 2", "hidden tests 3"]
    assert part.headers["etag"] != whole.headers["etag"]
    assert b"assert 2 == 3" in get("/logs/calc/test_open.py?for=students").body
    assert get("/logs/calc/test_named.py?for=students").status == 403
    assert len(get("/tests?for=students").json()["items"]) == len(get("/tests").json()["items"])
    assert get("?for=teachers").status == 400


# ---- a student's link ----

@pytest.fixture(scope="module")
def course(guarded: Guarded) -> Course:
    """Everything about the classmate has "plugh" in it."""
    course = Course.create(guarded.node, STAFF, TESTS, "calc\nplugh\n", counts="best")
    course.hand_in("calc", {"calc.py": "def add(a, b): return a + b\n"})
    course.hand_in("plugh", {"calc.py": "print('plugh')\n", "plugh.py": ""})
    course.wait_marked()
    assert course.ask("PUT", f"/evaluation/{course.id}/marks/plugh", {"mark": 1, "comment": "plugh"}).status == 200
    return course


def test_a_link_reads_its_own_attempts_and_nothing_else(guarded: Guarded, course: Course, exam: str,
                                                        search_id: str) -> None:
    students = course.students()
    mine, theirs = (students[name]["counted"]["evaluation"] for name in ("calc", "plugh"))
    ids = [mine, theirs, course.id, course.read()["tests"]["evaluation"], exam]
    got, wanted = {}, {}
    for route in (route for route in routes() if route.action != "PUBLIC"):
        for id in ids if ":id" in route.pattern else [mine]:
            path = path_of(route, id=id, search=search_id, assignment=course.id, student=students["calc"]["id"])
            answer = guarded.ask(course.links["calc"], route.method, path, None if route.method == "GET" else {})
            key = route.method, route.pattern, id
            got[key] = verdict(answer)
            wanted[key] = {"HAND_IN": "allowed", "READ": "allowed" if id == mine else "404", "ACCOUNT": "401"}.get(
                route.action, "403")
            assert b"plugh" not in text_of(answer), (path, answer)
    assert got == wanted
    assert guarded.ask(course.links["calc"], "GET", "/evaluation?all=1").json()["items"] == []


@pytest.mark.parametrize("published", [False, True])
def test_hidden_tests_reach_a_link_through_no_route(guarded: Guarded, course: Course, published: bool) -> None:
    course.publish(published)
    mine = course.students()["calc"]["counted"]["evaluation"]
    shown = guarded.ask(course.links["calc"], "GET", "/attempts").body
    for route in (route for route in routes() if route.action == "READ"):
        for module in [name for name in TESTS if name.endswith(".py")] if "*" in route.pattern else [""]:
            for query in ("", "from=0", "part=tests", "outcome=error", "early=1", "module=test_xyzy_file.py"):
                answer = guarded.ask(course.links["calc"], "GET", f"{path_of(route, id=mine, module=module)}?{query}")
                shown += text_of(answer).replace(module.encode(), b"") if answer.status >= 400 else text_of(answer)
    assert b"xyzzy" not in shown and b"plugh" not in shown and b"assert 2 == 3" in shown
    assert (b"test_named.py::test_named" in shown) == (b"hidden tests failed" in shown) == published


# ---- accounts and tokens ----

def test_a_person_changes_their_password(guarded: Guarded) -> None:
    token = guarded.account("ana", "run")

    def change(current: str, wanted: str) -> Answer:
        return guarded.ask(token, "POST", "/users/me/password", {"password": current, "new_password": wanted})

    assert change("first", "ééééééé").status == 422
    assert change("wrong", "long enough").status == 401
    fresh = change("first", "long enough").json()["access_token"]
    assert guarded.ask(token, "GET", "/users/me").status == 401
    assert guarded.ask(fresh, "GET", "/users/me").json()["scopes"] == ["run"]
    assert (guarded.log_in("ana", "first").status, guarded.log_in("ana", "long enough").status) == (401, 200)


def test_accounts_are_listed_and_deleted(guarded: Guarded) -> None:
    def names() -> list[str]:
        answer = guarded.ask(guarded.operator, "GET", "/users")
        assert b"argon" not in answer.body
        return [user["username"] for user in answer.json()["users"]]

    token = guarded.account("rui", "run", "submit")
    id = guarded.evaluate(token, "of the first rui")
    assert guarded.ask(token, "PUT", "/rooms/update", {"tested_src": "print(1)"}).status == 200
    before = names()
    assert guarded.ask(guarded.operator, "DELETE", "/users/rui").json() == {"status": "deleted"}
    assert names() == [name for name in before if name != "rui"] != before
    assert guarded.ask(token, "GET", "/users/me").status == guarded.log_in("rui", "first").status == 401
    assert guarded.ask(guarded.operator, "DELETE", "/users/rui").status == 404
    namesake = guarded.account("rui", "submit")
    assert guarded.ask(namesake, "GET", f"/evaluation/{id}").status == 404
    assert guarded.ask(namesake, "GET", "/rooms/get").json()["tested_src"] == ""


@pytest.mark.parametrize("words, content, mode, message", [
    (["--scope", "admin"], b"", 0o600, "the scopes are"),
    ([], b"", 0o600, "--scope is missing"),
    (["--scope", "read", "--name", "x scope=evaluate"], b"", 0o600, "--name must be"),
    (["--scope", "read", "--name", "x\nanother-token-0123456789"], b"", 0o600, "--name must be"),
    (["--scope", "read"], b"", 0o644, "chmod 600"),
    (["--scope", "read"], STAFF.encode("utf-16"), 0o600, "not UTF-8"),
    (["--scope", "read"], f"{STAFF} name=José".encode("cp1252"), 0o600, "line 1 is not UTF-8"),
    (["--scope", "read"], STAFF.encode() + b" scope=raed", 0o600, "line 1: unknown scope"),
])
def test_token_new_leaves_the_file_alone_when_it_refuses(tmp_path: Any, words: list[str], content: bytes, mode: int,
                                                         message: str) -> None:
    path = tmp_path / "tokens"
    path.write_bytes(content)
    path.chmod(mode)
    done = client(None, "token", "new", "--token-file", str(path), *words)
    assert (done.returncode, done.stdout, path.read_bytes()) == (4, "", content) and message in done.stderr


@pytest.mark.parametrize("encoding, name", [("utf-8-sig", "José"), ("cp1252", "Jose")])
def test_token_new_adds_to_a_file_as_windows_saves_it(tmp_path: Any, encoding: str, name: str) -> None:
    path = tmp_path / "tokens"
    path.write_bytes(f"# José\r\n{STAFF} Scope = Metrics name={name}".encode(encoding))
    path.chmod(0o600)
    token = client(None, "token", "new", "--token-file", str(path), "--scope", "read").stdout.strip()
    with Node(tmp_path, "--token-file", str(path)) as node:
        guarded = Guarded(node, {})
        assert [guarded.ask(each, "GET", route).status for each in (STAFF, token)
                for route in ("/metrics", "/evaluation")] == [200, 403, 200, 200]
