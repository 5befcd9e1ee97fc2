"""A project that leaves its Python open gets one for which its packages have wheels, before anything is built."""
from __future__ import annotations

import itertools
import json
import os
import shutil
from typing import Any, Iterator

import pytest
import zips
from node import Node
from packages import Index
from pythons import find_python

pytestmark = pytest.mark.ci

Files = dict[str, str]
FIRST, NEWER, OLDER = MINORS = 11, 12, 9
PYTHONS = list(map(find_python, MINORS))
if None in PYTHONS or not (os.environ.get("TESTMESH_UV") or shutil.which("uv")):
    pytest.skip("needs uv, and Python 3.9, 3.11 and 3.12", allow_module_level=True)

PASSES = {"test_it.py": "def test_it(): pass\n"}
BUILT = "raise SystemExit('it was built')"


@pytest.fixture(scope="module")
def index() -> Iterator[Index]:
    with Index() as index:
        for name, minor in ("newlib", NEWER), ("newtoo", NEWER), ("oldlib", OLDER), ("downlib", NEWER):
            index.add_wheel(name, tag=f"cp3{minor}-none-any")
            index.add(name, BUILT)
            file = f"{name}-1.0.tar.gz"
            index.files[f"/simple/{name}/"] += f'<a href="/files/{file}">{file}</a>\n'.encode()
        index.add_wheel("toplib", requires=["newlib"])
        index.add("sourcelib")
        index.add("slowlib", "import time; time.sleep(600)")
        yield index


def start(folder: Any, index: Index, *options: str) -> Node:
    pythons = [word for path in PYTHONS for word in ("--python", str(path))]
    return Node(folder, *pythons, *options, env={"PIP_EXTRA_INDEX_URL": index.url, "PIP_RETRIES": "0"})


@pytest.fixture(scope="module")
def node(index: Index, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    with start(tmp_path_factory.mktemp("node"), index) as node:
        yield node


def run(node: Node, packages: str, files: Files = PASSES, **options: Any) -> Any:
    upload = zips.of_files({f"shop/{path}": text for path, text in {"requirements.txt": packages, **files}.items()})
    document = node.wait_done(node.submit(upload, fields=[("options", None, None, json.dumps(options).encode())]))
    return {**document["projects"]["shop"], "id": document["id"]}


def minor(project: Any) -> int:
    return int(project["python"].split(".")[1])


@pytest.mark.soak
@pytest.mark.parametrize("packages, wanted", [
    ("newlib==1.0\n", NEWER), ("toplib\nsourcelib\n", NEWER), ("oldlib==1.0\n", OLDER), ("sourcelib\n", FIRST),
    ("oldlib\nnewlib\nnewtoo\nabsentlib\n", NEWER)])
def test_the_first_python_with_the_fewest_misfits_is_used(node: Node, packages: str, wanted: int) -> None:
    project = run(node, packages)
    assert (minor(project), project["nota"]) == (wanted, 20)
    assert (f"Python 3.{wanted} is used, because" in str(project["notes"])) == (wanted != FIRST)
    assert ("it was built" in str(project["notes"])) == ("absentlib" in packages)


@pytest.mark.soak
@pytest.mark.parametrize("files, options", [
    ({}, {"python": "3.11"}), ({"testmesh.ini": "python = ==3.11.*"}, {}), ({".python-version": "3.11"}, {}),
    ({"pyproject.toml": '[project]\nname = "shop"\nversion = "1"\nrequires-python = ">=3.10,<3.12"\n'}, {})])
def test_a_stated_python_stays_and_the_failed_build_names_the_option(node: Node, files: Files, options: Any) -> None:
    assert minor(run(node, "newtoo\n")) == NEWER  # neither of the two requests may get the other's result
    project = run(node, "newtoo\n", {**PASSES, **files}, **options)
    note, = project["notes"]
    assert minor(project) == FIRST and "newtoo cannot be built here" in note and "--python" in note
    assert minor(run(node, "newtoo\n")) == NEWER


@pytest.mark.soak
def test_an_older_python_stays_only_if_as_many_modules_import(node: Node) -> None:
    project = run(node, "oldlib\n", {**PASSES, "test_modern.py": "import tomllib\ndef test_it(): pass\n"})
    assert (minor(project), project["nota"]) == (FIRST, 20)
    assert "more test modules can be imported" in str(project["notes"])
    project = run(node, "oldlib\n", {**PASSES, "test_broken.py": "import absent\n"})
    assert minor(project) == OLDER and "--python 3.11 did not help" in str(project["notes"])


@pytest.mark.skipif(not find_python(15), reason="needs Python 3.15")
def test_an_older_python_keeps_the_pytest_that_the_default_cannot_run(index: Index, tmp_path: Any) -> None:
    files = {"test_it.py": "import pytest\ndef test_it(): assert pytest.__version__ == '7.1.2'\n"}
    with Node(tmp_path, "--python", str(find_python(15)), "--python", str(find_python(OLDER)),
              env={"PIP_EXTRA_INDEX_URL": index.url}) as node:
        project = run(node, "oldlib\npytest==7.1.2\n", files)
    assert (minor(project), project["nota"]) == (OLDER, 20) and "too old" not in str(project["notes"])


def workflow(versions: str, install: str = "pytest") -> Files:
    return {".github/workflows/ci.yml": f"""on: push
jobs:
  test:
    runs-on: ubuntu-latest
    strategy:
      matrix:
        python-version: [{versions}]
    steps:
      - uses: actions/setup-python@v5
        with:
          python-version: ${{{{ matrix.python-version }}}}
      - run: pip install {install}
      - run: pytest
"""}


@pytest.mark.parametrize("versions, wanted", [('"3.11"', FIRST), ('"3.9", "3.11"', OLDER), ('"3.7"', OLDER)])
def test_wheels_choose_among_the_versions_of_a_workflow(node: Node, versions: str, wanted: int) -> None:
    assert minor(run(node, "oldlib==1.0\n", {**PASSES, **workflow(versions)})) == wanted


def test_one_syntax_error_is_enough_for_a_newer_python(node: Node) -> None:
    files = {**PASSES, "test_b.py": zips.passing(1), "test_new.py": "type Price = int\n" + zips.passing(1)}
    project = run(node, "", files)
    assert (minor(project), project["passed"]) == (NEWER, 3)
    assert minor(run(node, "", {**files, "test_new.py": "print 'old'\n"})) == FIRST


@pytest.mark.soak
@pytest.mark.parametrize("package", ["sourcelib", "absentlib"])
def test_the_extras_of_a_workflow_are_tried_beside_the_groups(node: Node, package: str) -> None:
    files = {**workflow('"3.11"', ".[fast]"),
             "pyproject.toml": '[project]\nname = "shop"\nversion = "1"\n[project.optional-dependencies]\n'
                               f'fast = ["{package}"]\ntest = ["six"]\ntests = ["idna"]\n',
             "test_it.py": f"def test_groups(): import six, idna\ndef test_extra(): import {package}\n"}
    project = run(node, "", files, strict=True)
    assert project["passed"] == 1 + (package == "sourcelib")
    assert ('dependencies "fast" could not be installed' in str(project["notes"])) == (package == "absentlib")


def test_a_rerun_keeps_the_python(node: Node) -> None:
    answer = node.request("POST", f"/evaluation/{run(node, 'oldlib==1.0')['id']}/rerun")
    assert minor(node.wait_done(answer.json()["id"])["projects"]["shop"]) == OLDER


def test_an_instructors_tests_keep_the_default(node: Node) -> None:
    upload = zips.of_files({"ana/calc.py": "", "ana/requirements.txt": "newlib==1.0\n"})
    document = node.wait_done(node.submit(upload,
                                          fields=[("tests", "tests.zip", "application/zip", zips.of_files(PASSES))]))
    assert [minor(project) for project in document["projects"].values()] == [FIRST]


def test_an_error_of_the_index_is_no_answer(node: Node, index: Index) -> None:
    index.faults["/simple/downlib/"] = itertools.repeat(500)
    project = run(node, "downlib\n")
    assert project["nota"] is None and "is used, because" not in str(project["notes"])


@pytest.mark.soak
def test_a_build_that_runs_out_of_time_names_the_package_and_the_limit(index: Index, tmp_path: Any) -> None:
    with start(tmp_path, index, "--env-timeout", "10s") as node:
        message = run(node, "slowlib\n")["message"]
    assert all(words in message for words in ("slowlib", "--python", "10 s", "--env-timeout")), message
