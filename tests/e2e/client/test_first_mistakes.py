"""Common first mistakes with curl and the client get advice that leads to the right command."""

import json
import re
import subprocess
from pathlib import Path

import pytest
import zips
from node import PROGRAM, Node, environment

ADDER = "def add(a, b): return a + b\n"
TEST = "from adder import add\ndef test(): assert add(1, 2) == 3\n"
PROJECT = {"adder/adder.py": ADDER, "adder/tests/test_add.py": TEST}
FILES = {**PROJECT, "class/ana/adder.py": ADDER, "class/rui/adder.py": ADDER,
         "deep/src/adder/__init__.py": ADDER, "deep/tests/unit/test_add.py": TEST,
         "deep/tests/whole/adder.py": ADDER, "deep/tests/whole/test_add.py": TEST}


@pytest.fixture(autouse=True)
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    for name, text in FILES.items():
        Path(name).parent.mkdir(parents=True, exist_ok=True)
        Path(name).write_text(text)
    Path("adder.zip").write_bytes(zips.of_files(PROJECT))


def client(*words: str, node: Node | None = None) -> subprocess.CompletedProcess[str]:
    env = {**environment(), "TESTMESH_NODE": node.address if node else "127.0.0.1:1"}
    return subprocess.run([PROGRAM, *words], env=env, capture_output=True, text=True, timeout=180, check=False)


@pytest.mark.parametrize(("words", "status", "code", "advice"), [
    (["-d", '{"projects": ["http://127.0.0.1:1/a/b"]}'], 415, "form-type", "Content-Type: application/json"),
    (["-F", "file=adder.zip"], 422, "archive-not-zip", "write @"),
    (["-F", "file=@adder.zip", "-F", "tests=adder.zip"], 422, "archive-not-zip", "write @"),
    (["-d", "@adder.zip", "-H", "Content-Type: application/zip"], 422, "archive-truncated", "--data-binary")])
def test_mistakes_with_curl(node: Node, words: list[str], status: int, code: str, advice: str) -> None:
    problem = json.loads(subprocess.check_output(["curl", "-sS", "--noproxy", "*", *words,
                                                  f"http://{node.address}/evaluation"]))
    assert (problem["status"], problem["code"]) == (status, code) and advice in problem["hint"], problem


def test_the_client_leaves_out_advice_for_curl(node: Node) -> None:
    Path("cut.zip").write_bytes(Path("adder.zip").read_bytes()[:-30])
    assert client("run", "cut.zip", node=node).stderr.endswith("Create the zip again.\n")


def test_unknown_parameters_are_named_and_not_refused(node: Node) -> None:
    accepted = node.post_zip(zips.of_files(PROJECT), query="?wiat=5")
    assert accepted.headers["unknown-parameters"] == "wiat; known: wait, force"
    path = f"/evaluation/{accepted.json()['id']}/tests"
    listed = node.get(path + "?status=failed")
    assert listed.status == 200 and re.match(r"status; known: .*outcome", listed.headers["unknown-parameters"])
    assert "unknown-parameters" not in node.get(path + "?outcome=failed").headers
    assert node.get(path + "?outcome=failed&outcome=error").headers["unknown-parameters"].startswith("outcome (rep")


def test_several_outcomes_in_one_request(node: Node) -> None:
    id = node.submit(zips.of_files({"test_a.py": "def test_a(): pass\ndef test_b(): assert 0\n",
                                    "test_b.py": "def test_c(absent): pass\n"}))
    node.wait_done(id)
    assert [test["outcome"] for test in node.tests(id, outcome="failed,error")] == ["failed", "error"]
    for wrong in ("failed,", "failed,err", ""):
        assert node.get(f"/evaluation/{id}/tests?outcome={wrong}").json()["code"] == "bad-query"


def test_the_home_page_has_the_address_that_the_client_used(node: Node) -> None:
    text = node.get("/", {"Host": "localhost:8443", "X-Forwarded-Proto": "https"}).body.decode()
    assert set(re.findall(r"https?://[\w.:]+", text)) == {"https://localhost:8443"}


@pytest.mark.parametrize(("given", "advice"), [
    ("adder/tests", "adder --path tests"), ("./deep/tests/", "deep --path tests"),
    ("deep/tests/unit", "deep --path tests/unit"), ("adder/tests/test_add.py", "adder --path tests/test_add.py")])
def test_tests_without_their_project(given: str, advice: str) -> None:
    done = client("run", given)
    assert done.returncode == 4 and done.stderr.endswith(f"  testmesh run {advice}\n"), done


@pytest.mark.parametrize("given", ["deep/tests/whole", "deep/tests deep/src", "adder/tests --layout one"])
def test_complete_or_deliberate_folders_of_tests_are_sent(given: str) -> None:
    assert client("run", *given.split()).returncode == 8  # no node answers


def test_inspect_with_a_url() -> None:
    done = client("inspect", "https://127.0.0.1:1/a/b")
    assert done.returncode == 4 and "clone the repository" in done.stderr, done


def test_inspect_reads_the_steps_of_a_job_as_a_node_does() -> None:
    Path("adder/.github/workflows").mkdir(parents=True)
    Path("adder/.github/workflows/ci.yml").write_text(
        "jobs:\n  a:\n    steps:\n    - run: python seed.py\n    - run: pytest\n")
    assert "setup = python seed.py" in client("inspect", "adder").stdout


def test_a_class_without_tests(node: Node) -> None:
    done = client("run", "class", node=node)
    assert done.returncode == 5 and done.stdout.count("--tests") == 1, done
    done = client("run", "adder", "--path", "tests", node=node)
    assert done.returncode == 0 and "--tests" not in done.stdout, done


def test_a_subcommand_has_its_own_help() -> None:
    text = client("assignment", "new", "--help").stdout
    assert text.startswith("Usage: testmesh assignment new ") and "--roster" in text and "--output" not in text
    assert client("help", "assignment", "new").stdout == text
    assert client("assignment", "--tests", "tests", "-h", "new").stdout == text
    assert client("assignment", "odd", "--help").stdout == client("assignment", "--help").stdout


def test_the_help_of_short_options_and_the_place_of_the_manual() -> None:
    for command in ("run", "rerun"):
        assert re.search(r"-w, --wait +Wait ", client(command, "--help").stdout)
    for shell in ("zsh", "fish"):
        script = client("completion", shell).stdout
        assert "no-wait" in script and not re.search(r"-\w,--no-|-l no-\S+ -s", script)
    assert "docs/README.md" in client("--help").stdout
