"""A link to a folder gives the result of `cd FOLDER; pytest` in a clone."""
from __future__ import annotations

import itertools
import json
import subprocess
from pathlib import Path
from typing import Any, Callable, Iterator

import gitserver
import pytest
import zips
from node import PROGRAM, Node, environment

pytestmark = pytest.mark.ci

if gitserver.missing():
    pytest.skip(gitserver.missing(), allow_module_level=True)

Run = Callable[..., Any]
NUMBERS = itertools.count()
READS = "def test_it(): assert open('../cases/1.txt').read() == 'one'\n"
FAILS = "def test_it(): assert False\n"
PASSES = "def test_it(): pass\n"
USES_SIX = "import six\n" + PASSES
FIXTURE = "import pytest\n@pytest.fixture\ndef shop(): return 1\n"


def package(name: str, *needs: str) -> str:
    return f'[project]\nname = "{name}"\nversion = "1"\ndependencies = {list(needs)}\n'


@pytest.fixture(scope="module")
def server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[gitserver.GitServer]:
    with gitserver.GitServer(tmp_path_factory.mktemp("git")) as running:
        yield running


@pytest.fixture(scope="module")
def node(server: gitserver.GitServer, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    with Node(tmp_path_factory.mktemp("node"), *server.node_options(), env=server.node_env(True), is_warm=True) as node:
        yield node


@pytest.fixture
def run(server: gitserver.GitServer, node: Node) -> Run:
    def send(files: dict[str, Any], folder: str = "api", links: Any = (), **options: Any) -> Any:
        name = f"ana/shop{next(NUMBERS)}"
        server.repository(name, files, links)
        body = {"projects": [server.url(name, "/tree/main/" + folder)], "options": options}
        answer = node.request("POST", "/evaluation", json.dumps(body), {"Content-Type": "application/json"})
        document = node.wait_done(answer.json()["id"])
        project, = document["projects"].values()
        return {**project, "text": json.dumps(document), "tests": [*node.tests(document["id"])]}

    return send


PASSING = {
    "data": {"cases/1.txt": "one", "api/test_it.py": READS, "test_beside.py": FAILS},
    "settings": {"pytest.ini": "[pytest]\npython_functions = check\ntestpaths = other\n", "conftest.py": FIXTURE,
                 "api/test_it.py": "def check(shop): pass\n" + FAILS, "other/test_beside.py": "def check(): 1 / 0\n"},
    "the nearest list": {"requirements.txt": "six\n", "api/test_it.py": USES_SIX},
    "a list for code above": {"requirements.txt": "six\n", "calc.py": "import six\n",
                              "api/test_it.py": "import calc\n" + PASSES},
    "a needless list": {"requirements.txt": "--no-index\n", "calc.py": "", "api/test_it.py": "import calc\n" + PASSES},
    "an included list": {"base.txt": "six\n", "api/requirements.txt": "-r ../base.txt\n", "api/test_it.py": USES_SIX},
    "a library in src": {"pyproject.toml": package("calc"), "src/calc.py": "",
                         "api/test_it.py": "import calc\n" + PASSES},
    "the top is last": {"six.py": "1 / 0\n", "api/requirements.txt": "six\n", "api/test_it.py": USES_SIX},
    "other settings": {"testmesh.ini": "setup = false\n", ".python-version": "3.3\n",
                       "tox.ini": "[testenv]\ncommands = pytest absent\n", "api/test_it.py": PASSES},
    "a set-up": {"cases/0.txt": "one", "api/testmesh.ini": "setup = cp ../cases/0.txt ../cases/1.txt\n",
                 "api/test_it.py": READS},
    "a command": {"api/pyproject.toml": package("api") + '[project.scripts]\ntill = "till:main"\n',
                  "api/till.py": "def main(): pass\n",
                  "api/test_it.py": "import os, sys\ndef test_it(): assert not os.system(sys.prefix + '/bin/till')\n"},
}
FROM_ABOVE = ["the code imports ../calc.py from outside of the linked folder"]
NOTES = {"a list for code above": FROM_ABOVE, "a needless list": FROM_ABOVE,
         "other settings": ["../testmesh.ini is above the linked folder, so these keys are ignored: setup"]}


@pytest.mark.parametrize("case", PASSING)
def test_one_test_passes(run: Run, case: str) -> None:
    project = run(PASSING[case], strict=True)
    assert (project["passed"], project["nota"], project["notes"]) == (1, 20, NOTES.get(case, [])), project["text"]
    assert project["tests"][0]["test"].startswith("test_it.py::")


def test_a_sibling_in_the_workspace_wins_over_its_published_version(run: Run) -> None:
    project = run({
        "pyproject.toml": '[tool.uv.workspace]\nmembers = ["libs/*"]\n[tool.uv.sources]\nsix = {workspace = true}\n',
        "libs/six/pyproject.toml": package("six", "idna"), "libs/six/six.py": "import idna\nOURS = 1\n",
        "libs/other/pyproject.toml": package("other", "six==99", "idna==99"),
        "libs/app/pyproject.toml": package("app", "six"), "libs/app/test_it.py": "from six import OURS\n" + PASSES,
    }, "libs/app", strict=True)
    assert (project["nota"], project["notes"]) == (20, []), project["text"]


def test_links_lead_into_the_repository_and_no_further(run: Run) -> None:
    test = "import os\ndef test_it(): assert open('a/same/1.txt').read() == 'one' and not os.path.lexists('out')\n"
    project = run({"cases/1.txt": "one", "api/test_it.py": test},
                  links={"api/a/cases": "../../cases", "api/a/same": "cases", "api/out": "../..", "up": ".."})
    assert project["nota"] == 20 and project["text"].count("may lead out") == 1, project["text"]


def test_paths_are_relative_to_the_folder(run: Run) -> None:
    files = {"pytest.ini": "", "api/api/test_a.py": PASSES, "api/api/test_b.py": PASSES, "api/test_c.py": FAILS}
    project = run(files, paths=["api"])
    assert sorted(test["test"] for test in project["tests"]) == ["api/test_a.py::test_it", "api/test_b.py::test_it"]


@pytest.mark.soak
@pytest.mark.parametrize("above", [{"pytest.ini": "", "conftest.py": "import absent\n"},
                                   {"pytest.ini": "[pytest]\naddopts = --absent\n"}])
def test_settings_above_that_stop_pytest_are_left_out_unless_it_is_strict(run: Run, above: dict[str, str]) -> None:
    files = {**above, **{f"api/test_{name}.py": PASSES for name in "abc"}}
    project = run(files)
    note, = project["notes"]
    assert project["passed"] == 3 and "above this folder" in note and "absent" in note
    assert run(files, strict=True)["nota"] == 0


def test_a_large_repository_gives_the_folder_alone(run: Run) -> None:
    project = run({"api/test_it.py": PASSES, **{f"{number}.bin": bytes(17 << 20) for number in range(8)}})
    assert project["nota"] == 20 and "is tested without the rest of its repository" in project["text"]


def test_a_student_cannot_bring_a_repository_along(node: Node) -> None:
    upload = zips.of_files({"ana/calc.py": "", "ana/.testmesh/repository/api/cases/1.txt": "one"})
    tests = ("tests", "tests.zip", "application/zip", zips.of_files({"test_it.py": READS}))
    assert node.wait_done(node.submit(upload, fields=[tests]))["projects"]["ana"]["failed"] == 1


def test_the_client_names_the_command_that_includes_the_settings(node: Node, tmp_path: Path) -> None:
    def send(*words: str) -> Any:
        return subprocess.run([PROGRAM, "run", "--node", node.address, *words], capture_output=True, text=True,
                              env=environment(), check=False)

    (tmp_path / "api").mkdir()
    (tmp_path / "api/test_it.py").write_text("import warnings\ndef test_it(): warnings.warn('old')\n")
    (tmp_path / "pytest.toml").write_text('[pytest]\nfilterwarnings = ["error"]\n')
    assert "above this folder" not in send(str(tmp_path / "api")).stderr
    (tmp_path / ".git").mkdir()
    alone = send(str(tmp_path / "api"))
    assert alone.returncode == 0 and f"testmesh run {tmp_path} --path api\n" in alone.stderr
    assert send(str(tmp_path), "--path", "api").returncode == 1
