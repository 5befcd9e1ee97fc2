"""The client against a fake node: what it sends, what it shows, how it ends."""

import csv
import io
import json
import os
import pathlib
import pty
import re
import shlex
import shutil
import signal
import stat
import subprocess
import sys
import time
import zipfile

import pytest

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))

from fake_node import FakeNode, document, module  # noqa: E402

pytestmark = pytest.mark.harmless

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
PROGRAM = os.environ.get("TESTMESH_BIN") or os.path.join(ROOT, "build", "release", "testmesh")
GOOD = {"calc": {"tests/test_a.py": module(passed=3)}}
MIXED = {"calc": {"tests/test_a.py": module(passed=3), "tests/test_b.py": module(passed=1, failed=1)},
         "bank": {"tests/test_c.py": module(passed=2, skipped=1)}}
FAILURE = {"project": "calc", "module": "tests/test_b.py", "test": "tests/test_b.py::test_sum",
           "outcome": "failed", "time": 0.01, "message": "assert 1 == 2", "longrepr": "E assert"}


def environment(**more):
    kept = {name: value for name, value in os.environ.items()
            if not name.startswith("TESTMESH_") and name != "NO_COLOR"}
    return dict(kept, **more)


def client(*words, node=None, timeout=120, **env):
    if node is not None:
        env["TESTMESH_NODE"] = node.url
    return subprocess.run([PROGRAM, *words], stdin=subprocess.DEVNULL, text=True, timeout=timeout,
                          stdout=subprocess.PIPE, stderr=subprocess.PIPE, env=environment(**env))


@pytest.fixture
def project(tmp_path):
    """A folder with a project and with what must not travel."""
    top = tmp_path / "calc"
    for path, text in {"calc.py": "x = 1\n", "tests/test_a.py": "def test(): pass\n",
                       "tests/cache.py": "", ".git/config": "secret", "__pycache__/a.pyc": "",
                       "tests/__pycache__/b.pyc": "", "env/pyvenv.cfg": "", "env/bin/python": "",
                       ".pytest_cache/x": "", "node_modules/y": "", "stray.pyc": "",
                       "empty/keep.txt": ""}.items():
        (top / path).parent.mkdir(parents=True, exist_ok=True)
        (top / path).write_text(text)
    (top / "run.sh").write_text("#!/bin/sh\n")
    (top / "run.sh").chmod(0o755)
    (top / "link.py").symlink_to("calc.py")
    os.mkfifo(top / "fifo")
    return top


def sent_zip(node, part="file"):
    return zipfile.ZipFile(io.BytesIO(node.parts[part][1]))


def test_a_folder_is_zipped_without_what_is_no_part_of_it(project):
    with FakeNode([document(GOOD)]) as node:
        done = client("run", str(project), node=node)
    assert done.returncode == 0, done.stderr
    archive = sent_zip(node)
    names = {name for name in archive.namelist() if not name.endswith("/")}
    assert names == {"calc/calc.py", "calc/tests/test_a.py", "calc/tests/cache.py", "calc/run.sh",
                     "calc/link.py", "calc/empty/keep.txt"}
    modes = {info.filename: info.external_attr >> 16 for info in archive.infolist()}
    assert stat.S_ISLNK(modes["calc/link.py"]) and archive.read("calc/link.py") == b"calc.py"
    assert modes["calc/run.sh"] & 0o111 and not modes["calc/calc.py"] & 0o111
    assert node.parts["file"][0] == "projects.zip" and node.parts["name"][1] == b"calc"
    assert "left out" in done.stdout


def test_folders_of_one_name_stay_apart(tmp_path):
    for parent in "ab":
        (tmp_path / parent / "p").mkdir(parents=True)
        (tmp_path / parent / "p" / "test_x.py").write_text(parent)
    with FakeNode([document(GOOD)]) as node:
        client("run", str(tmp_path / "a/p"), str(tmp_path / "b/p/"), node=node)
    archive = sent_zip(node)
    assert archive.read("p/test_x.py") == b"a" and archive.read("p-2/test_x.py") == b"b"


def test_a_zip_travels_as_it_is_with_name_tests_and_options(tmp_path, project):
    archive = tmp_path / "class.zip"
    archive.write_bytes(b"any bytes at all")
    with FakeNode([document(GOOD)]) as node:
        done = client("run", str(archive), "--name", "week 3", "--tests", str(project / "tests"),
                      "--module-timeout", "1500ms", node=node)
    assert done.returncode == 0, done.stderr
    assert node.parts["file"] == ("class.zip", b"any bytes at all")
    assert node.parts["name"][1] == b"week 3"
    assert json.loads(node.parts["options"][1]) == {"timeout_s": 2}
    assert "tests/test_a.py" in sent_zip(node, "tests").namelist()


@pytest.mark.parametrize("given, sent", [
    ("tests", {"tests/test_a.py", "tests/data/x.txt", "testmesh.ini", "requirements-test.txt"}),
    ("tests/.", {"tests/test_a.py", "tests/data/x.txt", "testmesh.ini", "requirements-test.txt"}),
    ("tests/test_a.py", {"tests/test_a.py"}),
    ("week3", {"test_b.py", "testmesh.ini", "sub/testmesh.ini"}),
    ("week3/test_b.py", {"test_b.py"}),
])
def test_tests_go_where_they_belong(tmp_path: pathlib.Path, given: str, sent: set) -> None:
    """A folder called tests takes the place of the projects' own, whether it is named or what is in
    it; of any other the content lies at the top. Settings of the tests lie there in any case."""
    for path in ("tests/test_a.py", "tests/data/x.txt", "tests/testmesh.ini",
                 "tests/requirements-test.txt", "week3/test_b.py", "week3/testmesh.ini",
                 "week3/sub/testmesh.ini", "calc/calc.py"):
        (tmp_path / path).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / path).write_text("")
    with FakeNode([document(GOOD)]) as node:
        done = client("run", str(tmp_path / "calc"), "--tests", str(tmp_path) + "/" + given, node=node)
    assert done.returncode == 0, done.stderr
    assert {name for name in sent_zip(node, "tests").namelist() if not name.endswith("/")} == sent


def test_how_marks_are_made_travels_as_options(project: pathlib.Path) -> None:
    with FakeNode([document(GOOD)]) as node:
        done = client("run", str(project), "--layout", "class", "--own-tests", "count", "--scale", "100",
                      "--test-timeout", "2m", node=node)
    assert done.returncode == 0, done.stderr
    assert json.loads(node.parts["options"][1]) == {
        "layout": "class", "own_tests": "count", "scale": 100, "test_timeout_s": 120}


def test_tests_are_chosen_as_with_pytest(project: pathlib.Path) -> None:
    with FakeNode([document(GOOD)]) as node:
        done = client("run", str(project), "-k", "sum or mul", "-m", "not slow", node=node)
    assert done.returncode == 0, done.stderr
    assert json.loads(node.parts["options"][1]) == {"pytest_args": ["-ksum or mul", "-mnot slow"]}


def test_modules_are_chosen_by_path(project: pathlib.Path) -> None:
    with FakeNode([document(GOOD)]) as node:
        done = client("run", str(project), "--path", "tests/test_a.py", "--path", "more", node=node)
    assert done.returncode == 0, done.stderr
    assert json.loads(node.parts["options"][1]) == {"paths": ["tests/test_a.py", "more"]}


def test_lines_failures_and_the_table_where_no_terminal_is(project):
    running = {"calc": {"tests/test_a.py": MIXED["calc"]["tests/test_a.py"],
                        "tests/test_b.py": module(status="running")},
               "bank": {"tests/test_c.py": module(status="pending")}}
    documents = [document({}, status="preparing"), document(running, status="running"),
                 document(MIXED)]
    with FakeNode(documents, tests=[FAILURE]) as node:
        done = client("run", str(project), node=node)
    assert done.returncode == 1
    out = done.stdout
    assert "\x1b" not in out
    lines = [line for line in out.splitlines() if re.match("(passed|failed) ", line)]
    assert [line.split()[2] for line in lines if line.split()[1] == "calc"] == [
        "tests/test_a.py", "tests/test_b.py"]
    assert len(lines) == 3
    assert out.count("test_sum") == out.count("assert 1 == 2") == 1  # at the end, for all projects at once
    table = out[out.index("project "):].splitlines()
    assert table[0].split() == ["project", "passed", "failed", "errors", "skipped", "mark/20",
                                "time", "note"]
    assert table[1].split()[:6] == ["bank", "2", "0", "0", "1", "20.00"]
    assert table[2].split()[:6] == ["calc", "4", "1", "0", "0", "16.00"]
    assert "mean mark 18.00" in table[3]


def test_json_is_the_last_document_and_nothing_else(project):
    last = document(MIXED)
    with FakeNode([document({}, status="running"), last]) as node:
        done = client("run", "--json", str(project), node=node)
    assert done.returncode == 1
    assert json.loads(done.stdout) == last
    assert done.stderr == ""


def test_questions_carry_the_etag_and_a_wait(project):
    documents = [document({}, status="running")] * 2 + [document(GOOD)]
    with FakeNode(documents) as node:
        assert client("run", str(project), node=node).returncode == 0
    asked = [row for row in node.requests if row[1] == "/evaluation/42"]
    assert "wait" not in asked[0][2] and asked[1][2]["wait"] == "1"
    assert asked[1][3]["If-None-Match"] == '"1"'


def test_the_end_of_a_short_evaluation_is_asked_for_at_once(project):
    def gap():
        with FakeNode([document({}, status="running"), document(GOOD)]) as node:
            assert client("run", str(project), node=node).returncode == 0
        return node.times[-1] - node.times[-2]

    assert min(gap() for _ in range(5)) < 0.25  # a node that does not hold its answer is asked after 0.3 s


@pytest.mark.parametrize("answer, code", [
    (document(GOOD), 0),
    (document(MIXED), 1),
    (document(GOOD, status="cancelled"), 2),
    (document(GOOD, status="failed"), 3),
    (document(GOOD, incomplete=True), 3),
    (document({"calc": {}}), 5),
    (document({}), 5),
    (document({"calc": {"tests/test_a.py": module(skipped=2, outcome="skipped")}}), 0),
    (document({"calc": {"t.py": module(errors=1, outcome="setup_failed")}}), 7),
    (document({"calc": {"t.py": module(errors=1, outcome="setup_failed")}, "b": MIXED["calc"]}), 1),
    (document({"calc": {"t.py": module(errors=1, outcome="timeout")}}), 1),
])
def test_exit_codes(answer, code):
    with FakeNode([answer]) as node:
        assert client("show", "42", node=node).returncode == code
        assert client("watch", "42", node=node).returncode == code


@pytest.mark.parametrize("words", [[], ["--json"], ["--csv"], ["--recipe"]], ids=str)
@pytest.mark.parametrize("more, code", [({}, 9), ({"assignment": "7"}, 9), ({"assignment": "42"}, 0)],
                         ids=["evaluation", "attempt", "assignment"])
def test_show_before_the_end(words: list[str], more: dict[str, str], code: int) -> None:
    files = {"/evaluation/42/results.csv": (200, b"project,mark\n"), "/evaluation/42/recipes/calc": (200, b"[env]\n")}
    with FakeNode([{**document(GOOD, status="running"), **more}], answers=files) as node:
        done = client("show", "42", *words, node=node)
    assert done.returncode == code and done.stdout, done
    assert ("testmesh watch 42" in done.stderr) == (code == 9)


def test_fail_under_asks_for_a_share(project):
    with FakeNode([document(MIXED)]) as node:  # 6 of 7: 85.7 %
        assert client("run", "--fail-under", "85", str(project), node=node).returncode == 0
        assert client("run", "--fail-under", "86", str(project), node=node).returncode == 1


def test_a_project_without_a_mark_is_the_clusters_fault():
    answer = document(MIXED)
    answer["projects"]["bank"]["nota"] = None
    with FakeNode([answer]) as node:
        done = client("show", "42", node=node)
    assert done.returncode == 3
    assert "no mark" in done.stdout


def test_no_wait_prints_the_id(project):
    with FakeNode() as node:
        done = client("run", "--no-wait", str(project), node=node)
    assert (done.returncode, done.stdout) == (0, "42\n")


def test_no_node_ends_with_8_and_says_what_to_do(project):
    with FakeNode() as node:
        url = node.url
    for words in (["run", str(project)], ["ls"], ["show", "42"]):
        done = client(*words, TESTMESH_NODE=url)
        assert done.returncode == 8
        assert url in done.stderr and "testmesh node" in done.stderr


def test_a_node_without_room_is_asked_again_when_it_says(project: pathlib.Path) -> None:
    full = {"detail": "no connection is free", "hint": "Retry."}
    with FakeNode([document(GOOD)]) as node:
        node.refusals = [(429, full, {"Retry-After": "1"}), (503, {"detail": "draining"}, {"Retry-After": "2"})]
        done = client("run", str(project), node=node)
        sent = [when for when, row in zip(node.times, node.requests) if row[0] == "POST"]
    assert done.returncode == 0
    assert done.stderr.splitlines() == ["testmesh: no connection is free; trying again in 1 s",
                                        "testmesh: draining; trying again in 2 s"]
    assert len(sent) == 3 and sent[1] - sent[0] >= 1 and sent[2] - sent[1] >= 2
    assert "file" in node.parts


def test_a_node_that_never_has_room_is_not_called_a_failed_one(project: pathlib.Path) -> None:
    with FakeNode([document(GOOD)]) as node:
        node.refusals = [(429, {"detail": "full"}, {"Retry-After": "4"})] * 9
        done = client("run", "--timeout", "7s", str(project), node=node)
        assert (done.returncode, len(node.refusals)) == (9, 7)
        assert done.stderr.splitlines()[-1] == "testmesh: full"
        node.refusals = [(422, {"detail": "no"}, {"Retry-After": "1"})]
        assert client("run", str(project), node=node).returncode == 4


def test_the_time_limit_shows_what_there_is(project):
    with FakeNode([document(MIXED, status="running")]) as node:
        done = client("run", "--timeout", "4s", str(project), node=node)
    assert done.returncode == 9
    assert "calc" in done.stdout and "testmesh watch 42" in done.stderr


def test_ctrl_c_leaves_the_evaluation_and_says_so(project):
    with FakeNode([document(MIXED, status="running")]) as node:
        process = subprocess.Popen([PROGRAM, "watch", "42", "--node", node.url],
                                   stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True,
                                   env=environment())
        while not any(row[1] == "/evaluation/42" for row in node.requests):
            assert process.poll() is None
            time.sleep(0.01)
        process.send_signal(signal.SIGINT)
        _, errors = process.communicate(timeout=60)
    assert process.returncode == 130
    assert "interrupted" in errors and "testmesh cancel 42" in errors


@pytest.mark.parametrize("words", [
    ["rnu"], [], ["run"], ["cancel"], ["show", "1", "2"], ["cancel", "1", "2"],
    ["ls", "--limit", "0"], ["run", "--slots", "1", "x"], ["run", "/nonexistent/folder"],
    ["ls", "--node", "ftp://127.0.0.1"], ["ls", "--node", "http://"],
])
def test_wrong_use_ends_with_4(words):
    done = client(*words, TESTMESH_NODE="http://127.0.0.1:1")
    assert done.returncode == 4, done
    assert done.stderr or not words


@pytest.mark.parametrize("words, said", [
    (["wathc"], "did you mean watch?"), (["rnu"], "did you mean run?"), (["grade"], "--tests FOLDER"),
    (["login"], "TESTMESH_TOKEN"), (["/usr"], "testmesh run /usr"), (["--json"], "the command is missing"),
    (["--slots", "1", "node"], "behind `testmesh node`"), (["run"], "FOLDER… | ZIP | URL… | @FILE is missing"),
    (["stress", "a.py", "b.py"], ": TESTED is missing"),
    (["stress"], ": GENERATOR, REFERENCE and TESTED are missing"),
    (["drain", "--data", "/nonexistent"], "with --data"),
])
def test_a_mistake_gets_advice(words: "list[str]", said: str) -> None:
    done = client(*words, TESTMESH_NODE="http://127.0.0.1:1")
    assert done.returncode == 4 and said in done.stderr, done


def test_options_may_stand_before_the_command() -> None:
    with FakeNode(answers=listed(("42", "week"))) as node:
        assert json.loads(client("--node", node.url, "--json", "ls").stdout)["items"][0]["id"] == "42"
    assert client("-v").stdout == client("version").stdout


def test_a_module_is_not_sent_without_its_project(project: pathlib.Path, tmp_path: pathlib.Path) -> None:
    alone = tmp_path / "test_alone.py"
    alone.write_text("def test(): pass\n")
    with FakeNode([document(GOOD)]) as node:
        done = client("run", f"{project}/tests/test_a.py::test", node=node)
        assert done.returncode == 4 and not node.requests
        advised = shlex.split(done.stderr.splitlines()[-1])
        assert client(*advised[1:], node=node).returncode == 0
        assert json.loads(node.parts["options"][1]) == {"pytest_args": ["-ktest"], "paths": ["tests/test_a.py"]}
        assert "calc/calc.py" in sent_zip(node).namelist()
        assert client("run", str(alone), node=node).returncode == 0
        (tmp_path / "calc.py").touch()
        assert "--path test_alone.py" in client("run", str(alone), node=node).stderr
        assert client("run", str(alone), node=node, HOME=str(tmp_path)).returncode == 0  # never all of it


def test_a_refused_token_is_told_from_a_missing_one() -> None:
    refusal = {"code": "unauthorized", "detail": "send a token: Authorization: Bearer …", "hint": "Send a Bearer"}
    with FakeNode(answers={"/evaluation": (401, refusal)}) as node:
        missing, wrong = client("ls", node=node), client("ls", node=node, TESTMESH_TOKEN="a-secret-token")
    assert missing.returncode == wrong.returncode == 4 and "Bearer" not in missing.stderr + wrong.stderr
    assert "TESTMESH_TOKEN is not set" in missing.stderr
    assert "does not accept the token in TESTMESH_TOKEN" in wrong.stderr and "a-secret" not in wrong.stderr


@pytest.mark.parametrize("code, detail, said", [
    ("bad-query", "out_of: must be a number", "--out-of: must be a number"),
    ("bad-option", "out_of: is unknown", "testmesh: out_of: is unknown"),
    ("not-found", "/mesh/evaluation does not exist", "--node or TESTMESH_NODE has a wrong path"),
    ("repo-url", "put a token into auth_token", "put a token into --git-token-file or GITHUB_TOKEN"),
])
def test_a_refusal_names_the_flag(code: str, detail: str, said: str) -> None:
    with FakeNode(answers={"/evaluation": (400, {"code": code, "detail": detail})}) as node:
        assert said in client("ls", node=node).stderr


@pytest.mark.parametrize("hint, is_shown", [("Shorten the path.", True), ("GET /openapi.json lists them.", False)])
def test_a_hint_of_nginx_is_shown_unless_it_is_about_http(hint: str, is_shown: bool) -> None:
    with FakeNode(answers={"/evaluation": (400, {"detail": "refused", "hint": hint})}) as node:
        assert (hint in client("ls", node=node).stderr) == is_shown


def test_no_problem_is_explained_in_terms_of_http() -> None:
    rows = re.findall(r'^PROBLEM\("(.*?)", (\d+), ".*?", (?:NULL|"(.*?)"(, ".*")?)\)$',
                      pathlib.Path(ROOT, "node/http/problems.tbl").read_text(encoding="utf-8"), re.M)
    answers = {f"/{kind}/{number}": (int(status), {"code": code, "detail": "refused", "hint": hint or None,
                                                   "advice": advice[3:-1] if advice else hint})
               for number, (code, status, hint, advice) in enumerate(rows, 1) for kind in ("evaluation", "stress")}
    with FakeNode(answers=answers) as node:
        node.server.RequestHandlerClass.disable_nagle_algorithm = True
        said = client("rm", *(str(number + 1) for number in range(len(rows))), node=node).stderr
    assert said.count("testmesh: ") == len(rows) > 100 and "`testmesh ls` lists the evaluations" in said
    assert not re.findall(r".*(?:GET|POST|PUT|curl|\?\w+=|[{]|Bearer|Retry-After|auth_token|[Hh]eader|form field).*", said)
    advised = re.findall(r'^    \{"([a-z-]+)",', pathlib.Path(ROOT, "cli/advice.c").read_text(encoding="utf-8"), re.M)
    assert advised and set(advised) <= {row[0] for row in rows}


def test_each_command_has_a_group_and_examples_that_parse(tmp_path: pathlib.Path) -> None:
    listing = client("help").stdout
    groups = re.findall(r"^\w.* \(for example: (.*)\)\n((?:  .*\n)+)", listing, re.M)
    commands = [line.split()[0] for _, lines in groups for line in lines.splitlines()]
    texts = {command: client("help", command).stdout for command in commands}
    assert sorted(re.findall(r"^\.SS testmesh (\w+)", client("manual").stdout, re.M)) == sorted(commands)
    assert client("node", "--help").stdout == texts["node"]
    for text in [listing, *texts.values()]:
        assert max(map(len, text.splitlines())) <= 80, text
        assert not re.findall(r"(?i)\b(?:verbs?|search(?:es)?|(?<!-)cluster)\b|be repeated \(|\d{11}.*default", text)
    examples = [example for example, _ in groups if " help " not in example]
    for command, text in texts.items():
        own = text.partition("\nExamples:\n")[2].splitlines()
        assert own and all(line.split()[:2] == ["testmesh", command] for line in own), command
        examples += own
    for example in examples:
        words = [word.replace("https://grader.example.edu", "127.0.0.1:1") for word in shlex.split(example)[1:]]
        if words[0] in ("node", "dev", "doctor", "backup", "restore", "verify"):  # these would act; --zzzz stops them
            assert "--zzzz: unknown option" in client(*words, "--zzzz").stderr, example
            continue
        said = subprocess.run([PROGRAM, *words], stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=120,
                              cwd=tmp_path, env=environment(TESTMESH_NODE="http://127.0.0.1:1")).stderr
        assert not re.search(rf"^testmesh {words[0]}:|usage:|takes no|needs --", said), (example, said)


PROBLEM = {"type": "/problems/archive-escape", "status": 422, "detail": "entry ../x leaves it",
           "hint": "zip the folder itself", "error": "entry ../x leaves it"}


def test_a_refusal_is_told_in_the_nodes_words(project):
    with FakeNode(answers={"/evaluation": (422, PROBLEM)}) as node:
        done = client("run", str(project), node=node)
    assert done.returncode == 4
    assert "entry ../x leaves it" in done.stderr and "zip the folder itself" in done.stderr


@pytest.mark.parametrize("body", [
    b"", b"no json", b"[]", b"{}", b'{"id": "42"}', b'{"id": "42", "status": 7}',
    json.dumps(document(GOOD, executed=-1)).encode(),
    json.dumps(document(GOOD, module_results={"calc": {"t.py": {"status": "odd"}}})).encode(),
    json.dumps(document(GOOD, module_results={"calc": {"t.py": dict(module(), passed="3")}})).encode(),
    json.dumps(document(GOOD, projects=[])).encode(),
    b'{"id": "42", "id": "43"}', b"[" * 100000,
])
def test_an_answer_that_makes_no_sense_is_refused(body):
    with FakeNode(answers={"/evaluation/42": (200, body)}) as node:
        done = client("show", "42", node=node)
    assert done.returncode == 3
    assert "unexpected response" in done.stderr or "not JSON" in done.stderr


def test_strangers_words_cannot_drive_a_terminal(project):
    evil = "\x1b[2J\x1b]0;owned\x07\u009b31m\rpassed"
    results = {f"calc{evil}": {f"tests/{evil}.py": module(failed=1)}}
    failure = dict(FAILURE, project=f"calc{evil}", module=f"tests/{evil}.py", test=evil, message=evil)
    with FakeNode([document(results)], tests=[failure]) as node:
        out = client("run", str(project), node=node).stdout
        out += client("tests", "42", "--detail", node=node).stdout
        out += client("show", "42", "--modules", node=node).stdout
    assert not re.search("[\x00-\x08\x0b-\x1f\x7f\u0080-\u009f]", out)


def listed(*rows):
    """What GET /evaluation says, the newest first."""
    items = [{"id": identity, "name": name, "status": "done", "projects": 2, "modules": 3, "nota": 17.14, "scale": 20,
              "submitted_at": "2026-11-21T14:07:00.123Z"} for identity, name in rows]
    return {"/evaluation": (200, {"evaluations": [row[0] for row in rows], "items": items})}


@pytest.mark.parametrize("words, path", [
    ([], "1003000000000000"), (["week-1"], "1002000000000000"), (["WEEK-2"], "1003000000000000"),
    (["week"], "week-2 or week-1"), (["Übung"], "987600000000000"), (["9876"], "987600000000000"),
    (["1001"], "1001000000000000"), (["100"], "1003000000000000 or 1002000000000000"), (["77"], "77"),
    (["nothing"], "no evaluation has such an id or name"), (["1234567890123456"], "1234567890123456"),
])
def test_an_evaluation_has_a_name(words, path):
    found = listed(("1003000000000000", "week-2"), ("1002000000000000", "week-1"), ("1001000000000000", "week-1"),
                   ("987600000000000", "Übung 4"))
    for verb in ("show", "tests"):
        with FakeNode([document(MIXED)], found) as node:
            done = client(verb, *words, node=node)
        asked = node.requests[-1][1]
        if path.isdigit():
            assert asked.startswith(f"/evaluation/{path}"), done
        else:
            assert done.returncode == 4 and path in done.stderr and asked == "/evaluation"


def test_no_evaluation_yet():
    with FakeNode(answers=listed()) as node:
        assert "testmesh run FOLDER" in client("ls", node=node).stdout
        done = client("show", node=node)
    assert done.returncode == 4 and "testmesh run FOLDER" in done.stderr


def test_a_list_for_people_and_one_for_programs():
    long = "a name that is longer than any terminal of eighty columns has room for, by far"
    with FakeNode(answers=listed(("42", long), ("43", '=1+1, "x"'))) as node:
        rows = list(csv.DictReader(client("ls", "--csv", node=node).stdout.splitlines()))
        local = client("ls", node=node, TZ="Asia/Tokyo").stdout.splitlines()
        _, screen = read_terminal([PROGRAM, "ls", "--node", node.url], environment(TERM="xterm"))
    assert [row["name"] for row in rows] == [long, """'=1+1, "x\""""]
    assert rows[0]["id"] == "42" and rows[0]["nota"] == "17.14"
    assert local[1].endswith(long) and "2026-11-21 23:07:00" in local[1]
    assert all(len(line) <= 80 for line in screen.splitlines()) and "a name that is l" in screen


def test_marks_and_tests_as_tables_for_programs():
    marks = {"/evaluation/42/results.csv": (200, b"project,mark\n")}
    with FakeNode([document(MIXED)], tests=[FAILURE], answers=marks) as node:
        assert client("show", "42", "--csv", node=node).stdout == "project,mark\n"
        rows = list(csv.DictReader(client("tests", "42", "--csv", node=node).stdout.splitlines()))
    assert rows == [{"project": "calc", "module": "tests/test_b.py", "test": "tests/test_b.py::test_sum",
                     "outcome": "failed", "time": "0.01", "message": "assert 1 == 2"}]


def test_colours_can_be_wanted_where_no_terminal_is():
    with FakeNode([document(MIXED)], tests=[FAILURE]) as node:
        assert "\x1b[31m" in client("tests", "42", node=node, FORCE_COLOR="1").stdout
        assert "\x1b" not in client("tests", "42", node=node).stdout


def test_help_of_a_verb():
    assert client("help", "ls").stdout == client("ls", "--help").stdout != ""
    assert client("help", "node").stdout.startswith("Usage: testmesh node")
    assert client("help", "lss").returncode == 4
    assert "did you mean node?" in client("server").stderr and "did you mean cancel?" in client("stop").stderr


def test_ls_tests_logs_and_cancel():
    item = {"id": "42", "name": "week 3", "status": "done", "projects": 2, "modules": 3,
            "submitted_at": "2026-11-21T14:07:00.123Z", "%passed": 85.7, "nota": 17.14}
    answers = {"/evaluation": (200, {"evaluations": ["42"], "items": [item]}),
               "/evaluation/42/logs/calc/tests/test%20b.py": (200, b"hello\n"),
               "/evaluation/43": (404, {"detail": "no such evaluation"}),
               "/stress/43": (404, {"detail": "no such search"}),
               "/evaluation/44": (404, {"detail": "no such evaluation"})}
    with FakeNode([document(MIXED)], answers, [FAILURE]) as node:
        listed = client("ls", node=node).stdout.splitlines()[1].split()
        failed = client("tests", "42", "--failed", node=node)
        log = client("logs", "42", "calc", "tests/test b.py", node=node)
        gone = client("cancel", "43", node=node)
        search = client("cancel", "44", node=node)
        cancelled = client("cancel", "42", node=node)
    assert search.stdout == "stress test 44 is being stopped\n"
    assert listed == ["42", "done", "2026-11-21", "14:07:00", "2", "3", "17.14", "week", "3"]
    assert failed.stdout.count("test_sum") == 1 and "assert 1 == 2" in failed.stdout
    assert log.stdout == "hello\n"
    assert gone.returncode == 4 and "no such evaluation" in gone.stderr
    assert cancelled.returncode == 0 and node.requests[-1][0] == "DELETE"


def test_rm_takes_whole_ids():
    answers = {"/evaluation/42": (200, {"id": "42", "status": "deleted"}),
               "/evaluation/43": (404, {"detail": "no such evaluation"}), "/stress/43": (404, {"detail": "no such search"}),
               "/evaluation/44": (404, {"detail": "no such evaluation"}), "/stress/44": (200, {"id": "44", "status": "deleted"})}
    with FakeNode([document(MIXED)], answers, [FAILURE]) as node:
        named = client("rm", "42", "calc", node=node)
        assert named.returncode == 4 and "is not an id" in named.stderr and not node.requests
        some = client("rm", "42", "43", "44", node=node)
    assert some.stdout == "deleted 42\ndeleted 44\n"
    assert some.returncode == 4 and "no such evaluation" in some.stderr
    assert {request[0] for request in node.requests[1:]} == {"DELETE"}  # after /ping
    assert all(request[2] == {"purge": "1"} for request in node.requests[1:])


def noticed(notes, **more):
    """A class whose projects have these notes; those without modules have no tests."""
    answer = document({name: {} if any("no tests" in note for note in about) else GOOD["calc"]
                       for name, about in notes.items()}, **more)
    for name, about in notes.items():
        answer["projects"][name]["notes"] = about
    return answer


def test_what_was_noticed_is_told_once_and_short():
    lock = "poetry.lock belongs to another tool, so its packages are not installed"
    notes = {"s%03d" % i: [lock] if i % 3 == 0 else ["line %d is odd" % i] if i % 3 == 1 else []
             for i in range(120)}
    notes["ana"], notes["rui"] = ["needs Python 3.12"], ["needs Python 3.12"]
    notes["eva"] = ["no tests found: tests.py has 3 test functions; pytest collects test_*.py and *_test.py"]
    answer = noticed(notes, remarks=[{"path": "ana/Notas.txt", "why": "the project was renamed"}],
                     ignored=[{"path": "s%03d/.DS_Store" % i, "why": "macOS metadata"} for i in range(120)]
                     + [{"path": "stray.txt", "why": "beside the projects"}, {"path": "", "why": "and 7 more"}])
    with FakeNode([answer]) as node:
        shown = client("show", "42", node=node).stdout
        followed = client("watch", "42", node=node).stdout
        whole = client("show", "42", "--notes", node=node).stdout
        raw = json.loads(client("show", "42", "--json", node=node).stdout)
    table, below = shown.split("\nNotes:\n")
    row = next(line for line in table.splitlines() if line.startswith("eva "))
    assert row.endswith("  " + notes["eva"][0])
    lines = below.splitlines()
    assert lines[:2] == ["  s000, s003, s006 and 37 more: " + lock, "  ana, rui: needs Python 3.12"]
    assert lines[7] == "  … and 35 more: testmesh show 42 --notes"
    assert lines[8:] == ["  ana/Notas.txt: the project was renamed",
                         "  left out: 120 files (macOS metadata), stray.txt (beside the projects), and 7 more"]
    assert followed.endswith(below)
    assert whole.count("is odd") == 40 and "s117/.DS_Store" in whole and "eva: no tests found" in whole
    assert raw == answer


def test_a_note_on_many_names_some_and_says_where_all_are():
    answer = noticed({name: ["needs Python 3.12"] for name in ("ana", "bea", "eva", "gil", "rui")})
    with FakeNode([answer]) as node:
        shown = client("show", "42", node=node).stdout
        whole = client("show", "42", "--notes", node=node).stdout
    assert shown.split("\nNotes:\n")[1].splitlines() == ["  ana, bea, eva and 2 more: needs Python 3.12",
                                                         "  all names: testmesh show 42 --notes"]
    assert whole.endswith("\n  ana, bea, eva, gil, rui: needs Python 3.12\n")


def test_a_class_without_notes_has_no_such_section():
    with FakeNode([document(GOOD)]) as node:
        assert "Notes" not in client("show", "42", node=node).stdout


def test_the_table_says_why_nothing_of_a_project_ran():
    broken = dict(module(errors=1), message="SystemExit: exit() at calc.py:5")
    partly = {"test_a.py": module(passed=1), "test_b.py": dict(module(errors=1), message="no such thing")}
    with FakeNode([document({"ana": {"test_a.py": broken}, "rui": partly})]) as node:
        rows = client("show", "42", node=node).stdout.splitlines()
    assert rows[1].startswith("ana ") and rows[1].endswith("  SystemExit: exit() at calc.py:5")
    assert rows[2].startswith("rui ") and "no such thing" not in rows[2]


def read_terminal(argv, env):
    """Runs a program on a terminal of its own; returns what it wrote there."""
    pid, fd = pty.fork()
    if pid == 0:
        os.execve(argv[0], argv, env)
    out = b""
    while True:
        try:
            piece = os.read(fd, 4096)
        except OSError:
            break
        if not piece:
            break
        out += piece
    os.close(fd)
    return os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]), out.decode()


def test_tables_fit_80_columns() -> None:
    name = "Maria da Conceição Pereira Gonçalves"
    broken = dict(module(errors=1), message="SystemExit: " + "a long reason " * 8 + "at calc.py:5")
    failure = dict(FAILURE, project=name, message="many words " * 12)
    with FakeNode([document({name: MIXED["calc"], name * 2: {"test_a.py": broken}})], tests=[failure]) as node:
        screens = [read_terminal([PROGRAM, *words, "42", "--node", node.url], environment(TERM="dumb"))[1]
                   for words in (["show"], ["watch"], ["tests"], ["matrix"])]
        piped = client("show", "42", node=node).stdout
    assert all(len(line) <= 80 for screen in screens for line in screen.splitlines()), screens
    assert re.search(rf"^{name} +4 +1 +0 +16.00", screens[0], re.M) and "calc.py:5" in screens[0]
    assert screens[0].count("8.00") == 1 and "mean mark" in screens[0]
    assert name * 2 in piped and "skipped" in piped


@pytest.mark.parametrize("words", [["-n", "4"], ["-n4"], ["--node=4"], ["-n", "auto"]])
def test_a_number_is_no_node(project: pathlib.Path, words: "list[str]") -> None:
    with FakeNode([document(GOOD)]) as proxy:
        done = client("run", str(project), *words, http_proxy=proxy.url, no_proxy="", NO_PROXY="")
    assert (done.returncode, done.stdout, proxy.requests) == (4, "", []) and "pytest-xdist" in done.stderr


def test_a_pasted_link_names_the_node_and_the_evaluation() -> None:
    shown = document(GOOD, name="week 3", submitted_at="2026-11-21T14:07:00.123Z")
    with FakeNode([shown], listed(("43", "newer"))) as node:
        done = client("show", "--node", node.url + "/run/42/calc", TZ="UTC")
        assert {row[1] for row in node.requests} == {"/ping", "/evaluation/42"}
        assert "newer" in client("ls", "--node", node.url + "/run/42").stdout
    assert (done.returncode, done.stderr) == (0, 'using the linked evaluation "week 3" of 2026-11-21 14:07\n')


def test_a_terminal_gets_a_status_line_and_colours(project):
    running = {"calc": {"tests/test_a.py": module(status="running")}}
    with FakeNode([document(running, status="running")] * 2 + [document(MIXED)], tests=[FAILURE]) as node:
        argv = [PROGRAM, "watch", "42", "--node", node.url]
        code, shown = read_terminal(argv, environment(TERM="xterm"))
        _, plain = read_terminal(argv, environment(TERM="xterm", NO_COLOR="1"))
        _, dumb = read_terminal(argv, environment(TERM="dumb"))
    assert code == 1
    assert "modules, " in shown and "\r\x1b[2K" in shown and "\x1b[31m" in shown
    assert "test_sum" in shown
    assert "\x1b[31m" not in plain and "\x1b" not in dumb


def test_inspect_needs_no_node(project, tmp_path):
    (project / "requirements.txt").write_text("attrs>=21\n")
    done = client("inspect", str(project), TESTMESH_NODE="http://127.0.0.1:1")
    assert done.returncode == 0, done.stderr
    assert "tests/test_a.py" in done.stdout and "attrs>=21" in done.stdout
    assert "requirements.txt" in done.stdout
    described = json.loads(client("inspect", "--json", str(project)).stdout)
    assert described["folder"] == "calc" and described["candidates"] == ["tests/test_a.py"]
    below = client("inspect", str(tmp_path))
    assert "1 project, 1 module" in below.stdout
    (tmp_path / "void").mkdir()
    assert client("inspect", str(tmp_path / "void")).returncode == 5


def test_inspect_says_what_is_done_before_the_tests(tmp_path: pathlib.Path) -> None:
    storage = "STATICFILES_STORAGE = 'django.contrib.staticfiles.storage.ManifestStaticFilesStorage'\n"
    for name, text in {"setup.py": "", "a/__init__.py": "from . import fast\n", "manage.py": "",
                       "a/settings.py": storage, "testmesh.ini": "setup = make all"}.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(text)
    said = client("inspect", str(tmp_path)).stdout
    assert "built for     the module .fast, which a/__init__.py imports\n" in said
    assert "runs first    make all\n" in said
    assert "runs first    manage.py collectstatic\n" in said


@pytest.mark.soak
def test_inspect_says_what_is_understood_of_a_zip(tmp_path: pathlib.Path) -> None:
    path = tmp_path / "class.zip"
    with zipfile.ZipFile(path, "w") as archive:
        for name in ("ana/codigo/calc.py", "ana/r.pdf", "rui/calc.py", "tests/test_calc.py"):
            archive.writestr(name, "def test(): pass\n")
    auto = client("inspect", str(path))
    assert auto.returncode == 0, auto.stderr
    assert "one project; if each of its folders is a project, set layout to class" in auto.stdout
    several = client("inspect", "--all", "--layout", "class", str(path)).stdout
    assert "2 projects: one per folder" in several and "r.pdf" not in several  # it is stored
    assert "tests: the instructor's tests; they run in every project" in several
    assert several.count("  tests         the instructor's\n") == 2 and "no tests found" not in several
    rows = [json.loads(line) for line in
            client("inspect", "--json", "--layout", "class", str(path)).stdout.splitlines()]
    assert [(row["folder"], row["root"]) for row in rows] == [("ana", "ana/codigo"), ("rui", "rui")]
    with zipfile.ZipFile(path, "w") as archive:
        for name in ("ana/calc.py", "rui/calc.py"):
            archive.writestr(name, "")
    without = client("inspect", str(path))
    assert without.returncode == 5 and "testmesh run --tests FOLDER" in without.stdout.splitlines()[-1]
    path.write_bytes(b"no zip")
    refused = client("inspect", str(path))
    assert refused.returncode == 4 and "zip" in refused.stderr


@pytest.mark.soak
def test_inspect_previews_a_class(tmp_path: pathlib.Path) -> None:
    files = {**{f"class/s{n}/calc.py": "" for n in range(3)}, "class/s3/report.pdf": "",
             "tests/test.py": "def test(): pass\n", "tests/testmesh.ini": "", "empty/helper.py": ""}
    for name, text in files.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    words = ["inspect", "--layout", "class", str(tmp_path / "class"), "--tests"]
    done = client(*words, str(tmp_path / "tests"))
    lines = done.stdout.splitlines()
    assert done.returncode == 0 and len(lines) < 14 and "no tests found" not in done.stdout, done
    assert [line.split() for line in lines[3:5]] == [["s2", "1", "1", "0"], ["s3", "1", "0", "0"]]
    assert lines[-2].startswith("4 projects, 1 without Python files")
    assert lines[-1] == "your tests run in each project: tests/test.py"
    assert "no file of your tests looks like" in client(*words, str(tmp_path / "empty")).stdout
    assert client(*words, str(tmp_path / "nowhere")).returncode == 4


def test_doctor_names_each_thing_and_how_to_get_it():
    with FakeNode(answers={"/healthz": (200, b"ok")}) as node:
        done = client("doctor", node=node)
    assert done.returncode in (0, 7)
    for name in ("python", "installer", "bubblewrap", "sandbox", "namespaces", "cgroups", "disk", "node"):
        assert re.search(rf"^(ok|note|missing) +{name} ", done.stdout, re.M), name
    missing = client("doctor", "--python", "/nonexistent/python")
    assert missing.returncode == 7 and "apt install python3" in missing.stdout


def test_a_missing_token_file_comes_with_the_command_that_makes_it(tmp_path: pathlib.Path) -> None:
    tokens = tmp_path / "tokens"
    done = client("node", "--listen", "127.0.0.1:0", "--data", str(tmp_path / "data"), "--token-file", str(tokens))
    assert done.returncode == 1 and not (tmp_path / "data").exists()
    assert client(*done.stderr.splitlines()[-1].split()[1:]).returncode == 0 and tokens.exists()


def test_help_version_and_completion():
    assert "Usage: testmesh run" in client("run", "--help").stdout
    assert client("version").stdout.startswith("testmesh ")
    assert client("--version").returncode == 0 and client("help").returncode == 0
    script = client("completion").stdout
    subprocess.run(["bash", "-n"], input=script, text=True, check=True)
    asked = script + "\nCOMP_WORDS=(testmesh run --na) COMP_CWORD=2; _testmesh; echo ${COMPREPLY[*]}"
    assert subprocess.run(["bash"], input=asked, text=True, stdout=subprocess.PIPE,
                          check=True).stdout == "--name\n"


@pytest.mark.parametrize("shell, asked", [
    ("zsh", "autoload -Uz compinit; compinit -u -D\n{}\n(( $+functions[_testmesh] )) && echo --name"),
    ("fish", "{}\ncomplete -C 'testmesh run --nam' | string split -f1 \\t"),
])
def test_completion_in_other_shells(tmp_path: pathlib.Path, shell: str, asked: str) -> None:
    if not shutil.which(shell):
        pytest.skip(f"{shell} is not installed")
    (tmp_path / "script").write_text(client("completion", shell).stdout)
    done = subprocess.run([shell, "-c", asked.format(f"source {tmp_path}/script")], stdin=subprocess.DEVNULL,
                          stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, env=environment(HOME=str(tmp_path)))
    assert (done.stdout, done.stderr) == ("--name\n", "")
    assert "known are bash, zsh and fish" in client("completion", "ksh").stderr


@pytest.mark.skipif(not shutil.which("mandoc"), reason="mandoc is not installed")
def test_the_manual_page_is_one(tmp_path: pathlib.Path) -> None:
    page = tmp_path / "testmesh.1"
    page.write_text(client("manual").stdout)
    subprocess.run(["mandoc", "-T", "lint", "-W", "error", str(page)], check=True)
    shown = subprocess.run(["mandoc", "-T", "ascii", str(page)], stdout=subprocess.PIPE, text=True, check=True).stdout
    assert "--fail-under PERCENT" in re.sub(".\x08", "", shown)


def test_an_option_of_several_verbs_is_the_same_in_all():
    """Its letter and what it takes; only what it does is said by each."""
    shapes = {}
    for verb in ("run", "show", "watch", "tests", "logs", "ls", "cancel", "rm", "mesh", "join", "drain", "leave",
                 "inspect", "doctor"):
        for line in client(verb, "--help").stdout.splitlines():
            found = re.match(r"\s+(?:-\w, )?\s*--(node|json|timeout)\b", line)
            if found:
                shapes.setdefault(found[1], {}).setdefault(found[0].strip(), []).append(verb)
    assert {name: len(shape) for name, shape in shapes.items()} == {"node": 1, "json": 1, "timeout": 1}
    assert shapes["node"] == {"-n, --node": ["run", "show", "watch", "tests", "logs", "ls", "cancel", "rm", "mesh",
                                             "join", "drain", "leave", "doctor"]}


@pytest.mark.parametrize("words", [["run"], ["check"], ["assignment", "new", "week", "--tests"]], ids=" ".join)
def test_a_repeated_python_is_refused(project: pathlib.Path, words: list[str]) -> None:
    with FakeNode([document(GOOD)]) as node:
        done = client(*words, str(project), "--python", "3.10", "--python=3.13", node=node)
    assert done.returncode == 4 and "--python: may be given only once" in done.stderr and not node.requests


def test_one_python_is_sent(project: pathlib.Path) -> None:
    with FakeNode([document(GOOD)]) as node:
        assert client("run", str(project), "--python", "3.13", node=node).returncode == 0
    assert json.loads(node.parts["options"][1])["python"] == "3.13"
