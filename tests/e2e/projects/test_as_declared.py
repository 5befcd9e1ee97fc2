"""A repository runs with its declared set-up, or else the result has a caveat. Two nodes behind nginx."""
from __future__ import annotations

import itertools
import json
import os
import re
import shutil
from typing import Any, Callable, Iterator

import gitserver
import pytest
from front import Front
from mesh import Mesh
from pythons import find_python

pytestmark = pytest.mark.ci

PYTHONS = list(map(find_python, (11, 9, 12, 13)))
if None in PYTHONS or gitserver.missing() or not (os.environ.get("TESTMESH_UV") or shutil.which("uv")):
    pytest.skip(gitserver.missing() or "needs uv, and Python 3.9 and 3.11 to 3.13", allow_module_level=True)

Run = Callable[..., Any]
PASSES = "def test_it(): pass\n"
NEEDS_3_12 = {"label.py": "type Label = str\n", "test_a.py": "import label\n" + PASSES, "test_b.py": PASSES}
WARNS = "import warnings\ndef test_it(): warnings.warn('old')\n"
SLOW = {"app/tests/conftest.py": "def pytest_addoption(parser): parser.addoption('--slow', action='store_true')\n",
        "app/tests/test_a.py": "def test_it(request): assert request.config.getoption('--slow')\n"}
FORBIDDEN = {"requirements.txt": "--extra-index-url https://packages.invalid/simple\nsix\n"}


def job(python: str, script: str = "pytest") -> dict[str, str]:
    steps = [{"with": {"python-version": python}}, {"run": script}]
    return {".github/workflows/ci.yml": json.dumps({"jobs": {"test": {"env": {"KEY": "a"}, "steps": steps}}}, indent=1)}


@pytest.fixture(scope="module")
def run(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Run]:
    def send(files: dict[str, str], folder: str = "", **options: Any) -> Any:
        name = f"ana/kiln{next(numbers)}"
        server.repository(name, files)
        body = {"projects": [server.url(name, folder and "/tree/main/" + folder)], "options": options}
        answer = proxy.request("POST", "/evaluation", json.dumps(body), {"Content-Type": "application/json"})
        document = proxy.wait_done(answer.json()["id"])
        (key, project), = document["projects"].items()
        return {**project, "text": json.dumps([document, *proxy.tests(document["id"])]),
                "ini": lambda: proxy.request("GET", f"/evaluation/{document['id']}/recipes/{key}").body.decode(),
                "result": (project["python"], project["nota"], *(each["code"] for each in project["caveats"]))}

    numbers, top = itertools.count(), tmp_path_factory.mktemp("mesh")
    pythons = [word for path in PYTHONS for word in ("--python", str(path))]
    with gitserver.GitServer(top / "git") as server, \
            Mesh(top, 2, [*server.node_options(), *pythons], start=False) as mesh:
        server.date = "2024-06-24T12:00:00Z"
        for node in mesh.nodes:
            node.env = server.node_env(True)
        mesh.start()
        with Front(top / "nginx", [node.home for node in mesh.nodes]) as proxy:
            yield send


CASES = {
    "an older Python": ({**job("3.9"), "test_a.py": "def test_it(): int | None\n"}, ("3.9", 0)),
    "no retry against the job": ({**job("3.11"), **NEEDS_3_12}, ("3.11", 10)),
    "the oldest that parses": (NEEDS_3_12, ("3.12", 20)),
    "beyond the commit's time": ({"conftest.py": "type A[T = int] = T\n", "test_a.py": PASSES}, ("3.13", 20)),
    "an absent Python": ({**job("3.7"), **NEEDS_3_12}, ("3.12", 20, "other-python")),
    "uninstallable pins": ({**job("3.9"), "requirements.txt": "iniconfig==2.3.0\n", "test_a.py": PASSES},
                           ("3.11", 20, "other-python")),
    "a list": ({**job("3.11", "pip install -r ci/a.txt && pytest"), "ci/a.txt": "six\n", "test_b.py": PASSES,
                "test_a.py": "import pytest\ndef test_it(): assert not pytest.importorskip('six')\n"}, ("3.11", 10)),
    "a list that fails": ({**job("3.11", "pip install -r ci/a.txt && pytest"), "ci/a.txt": "pytest-mock==0.0.0\n",
                           "test_a.py": PASSES}, ("3.11", 20, "changed-requirement")),
    "options": ({**job("3.11", "pytest -W error -k 'not live' -n 2 --junitxml /a/b.xml"), "test_a.py": WARNS,
                 "test_b.py": PASSES, "test_live.py": PASSES}, ("3.11", 10)),
    "options with paths": ({**job("3.11", "pytest --doctest-modules --slow app"), **SLOW, "release.py": "1 / 0",
                            "app/tax.py": '"""\n>>> 1\n2\n"""'}, ("3.11", 10)),
    "load_tests": ({"test_a.py": "def load_tests(*_): 1 / 0\n" + PASSES}, ("3.11", 20, "uncalled-hook")),
}
LINKED = {
    "the job above": ({**job("3.12", "pip install pytest-mock && cd hw && pytest"),
                       "hw/test_a.py": "import os\ndef test_it(mocker): os.environ['KEY']\n"}, ("3.12", 20)),
    "another folder's job": ({**job("3.12", "pytest web -k a"), "web/a.py": "", "hw/test_a.py": PASSES}, ("3.11", 20)),
    "settings above": ({"testmesh.ini": "[env]\nA = 1\n", ".env.example": "B=2\n",
                        "conftest.py": "import os\nos.environ['A'], os.environ['B']\n", "hw/test_a.py": PASSES},
                       ("3.11", 20)),
    "a module above": ({"bank.py": "", "hw/test_a.py": "import bank\n" + PASSES}, ("3.11", 20, "module-above")),
    "its package above": ({"bank.py": "", "pyproject.toml": '[project]\nname = "bank"\nversion = "1"\n',
                           "hw/test_a.py": "import bank\n" + PASSES}, ("3.11", 20)),
    "a needless list": ({**FORBIDDEN, "hw/test_a.py": "def fast():\n    import ujson\n" + PASSES},
                        ("3.11", 20, "dropped-list")),
    "a needed list": ({**FORBIDDEN, "hw/test_a.py": "import six\n" + PASSES, "hw/test_b.py": PASSES},
                      ("3.11", None, "dropped-list")),
}


@pytest.mark.parametrize("name", [*CASES, *LINKED])
def test_python_mark_and_caveats(run: Run, name: str) -> None:
    files, expected = {**CASES, **LINKED}[name]
    project = run(files, "hw" if name in LINKED else "")
    assert project["result"] == expected, project["notes"]


API = {"api/requirements.txt": "", "api/test_a.py": WARNS, "api/test_b.py": PASSES, "api/test_live.py": PASSES}
FLAKY = {"test_a.py": "ran = []\ndef test_it():\n    ran.append(1)\n    assert ran[1:]\n"}


@pytest.mark.soak
@pytest.mark.parametrize("script, files, expected", [
    ("pip install pytest-rerunfailures && pytest --reruns 1", FLAKY, (20,)),
    ("pip install pytest-timeout==0.0.0 && pytest --timeout 9", {"test_a.py": PASSES}, (20, "changed-requirement")),
    ("cd api && pytest -W error --ignore test_live.py", API, (10,)),
    ("python -W error -m pytest api -k 'not live'", API, (10,))])
def test_options_of_plugins_and_in_subfolders(run: Run, script: str, files: Any, expected: Any) -> None:
    assert run({**job("3.11", script), **files})["result"] == ("3.11", *expected)


@pytest.mark.soak
def test_a_recipe_names_and_repeats_the_options(run: Run) -> None:
    files = {**job("3.11", "pip install pytest-rerunfailures && pytest --reruns 1 -k 'not live'"), **FLAKY,
             "test_b.py": "def test_live(): assert 0\n"}
    recipe = run(files)["ini"]()
    assert '["-k", "not live"]' in recipe and '["--reruns", "1"]' in recipe
    assert run({**files, "testmesh.ini": recipe})["result"] == ("3.11", 20)


def test_a_linked_folder_gets_the_services_above(run: Run) -> None:
    project = run({"compose.yml": "services: {cache: {image: redis}}", "hw/test_a.py": PASSES}, "hw")
    assert "../compose.yml" in str(project["notes"])


def test_a_plain_syntax_error_gets_no_retry_and_no_advice(run: Run) -> None:
    project = run({"tax.py": "def vat(n)\n", "test_a.py": "import tax\n" + PASSES})
    assert "tax.py:1" in project["text"] and "--python" not in project["text"] and not project["notes"]


def test_the_advice_on_options_ends_their_caveat(run: Run) -> None:
    files = {**job("3.11", "pytest --keep-duplicates"), "test_a.py": "def test_it(): assert 0\n"}
    project = run(files)
    assert project["result"] == ("3.11", 0, "other-options")
    assert "PYTEST_ADDOPTS=--keep-duplicates" in str(project["notes"])
    assert not run(files, variables={"PYTEST_ADDOPTS": "--keep-duplicates"})["caveats"]


def test_the_advice_on_a_failed_rename_cures_it(run: Run) -> None:
    files = {"data": "", "test_a.py": "import os\ndef test_it(tmp_path): os.rename('data', tmp_path / 'a')\n"}
    project = run(files)
    assert project["nota"] == 0 and "suggested_as_of" not in project
    assert run(files, variables={"TMPDIR": re.findall(r"--env TMPDIR=(\S+)", project["text"])[0]})["nota"] == 20


def test_a_requirement_from_git_does_not_hide_the_advice_on_another(run: Run) -> None:
    files = {"requirements.txt": "linter @ git+https://packages.invalid/l.git\n", "test_a.py": "import six\n" + PASSES}
    assert "--with PACKAGE" in run(files)["text"]


@pytest.mark.parametrize("test, more, is_suggested", [
    ("def test_it(): assert 0", {}, True), (PASSES, {}, False), ("def test_it(mocker): pass", {}, False),
    ("def test_it(): assert 0", {"testmesh.ini": "as_of = none"}, False),
    ("def test_it(): assert 0", {"pylock.toml": 'lock-version = "1.0"'}, False)])
def test_an_unexplained_failure_suggests_the_date(run: Run, test: str, more: Any, is_suggested: bool) -> None:
    project = run({"test_a.py": test, **more})
    assert project.get("suggested_as_of") == ("2024-06-24" if is_suggested else None)
    assert str(project["notes"]).count("--as-of 2024-06-24") == is_suggested


def test_a_date_leaves_the_retry_for_syntax(run: Run) -> None:
    assert run(NEEDS_3_12, as_of="2024-06-24")["result"] == ("3.12", 20)
