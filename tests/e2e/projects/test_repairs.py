"""A project whose set-up had to be repaired keeps its nota, but has not passed.

tests/it/env/test_conflicting_requirements.py has more cases of which lists count as declared.
"""
from __future__ import annotations

import json
import pathlib
import sys
from typing import Any, Iterator

import pytest
import zips
from gitserver import GitServer
from node import Node
from packages import Index
from plugin_runs import write
from red_runs import in_a_pipe

Files = dict[str, str]
PASSES = {"test_a.py": "def test_a(): pass\n"}
SKIPS = {"test_b.py": "import pytest\ndef test_b(): pytest.importorskip('absent')\n"}
PROJECT = "[project]\nname = 'shop'\nversion = '1'\n"
BROKEN_BUILD = {"pyproject.toml": PROJECT + "[build-system]\nrequires = []\nbuild-backend = 'absent'\n"}
FROM_GIT = {"requirements.txt": "git+https://git.example/absent.git\n"}


def may_import(name: str) -> Files:
    return {"shop/__init__.py": f"try:\n    from .{name} import x\nexcept ImportError:\n    pass\n"}


def job_with(image: str) -> Files:
    return {".github/workflows/ci.yml": "on: push\njobs:\n  test:\n    runs-on: ubuntu-latest\n    services:\n"
                                        f"      db: {{image: '{image}'}}\n    steps: [run: pytest]\n"}


@pytest.fixture(scope="module", params=["uv", pytest.param("pip", marks=pytest.mark.soak)])
def node(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    """The packages of the test are found beside those of the usual index."""
    links = tmp_path_factory.mktemp("links")
    links.chmod(0o755)  # installers run as another user
    with Index() as index:
        for version in "1.0", "2.0":
            index.add_wheel("tm_base", version)
        index.add("tm_unbuildable", "raise OSError('no header')")
        index.add("tm_was_a_wheel", "raise OSError('no header')")
        index.add_wheel("tm_was_a_wheel", "0.9")
        for path, data in index.files.items():
            if path.endswith((".whl", ".tar.gz")):
                (links / path.rpartition("/")[2]).write_bytes(data)
    options = ["--uv", "/nonexistent/uv"] * (request.param == "pip")
    with Node(tmp_path_factory.mktemp("node"), *options, env={"PIP_FIND_LINKS": str(links)}, is_warm=True) as made:
        yield made


def run(node: Node, folder: pathlib.Path, files: Files, *words: str) -> tuple[int, dict[str, Any]]:
    sent = in_a_pipe(node, "run", str(write(folder / "shop", PASSES | files)), "--json", *words)
    document = json.loads(sent.stdout)
    project = document["projects"]["shop"]
    assert project["verdict"] == document["verdict"] == node.get_json("/evaluation")["items"][0]["verdict"]
    return sent.returncode, project | {"id": document["id"]}


@pytest.mark.parametrize("files, verdict, words", [
    ({"requirements.txt": "tm_base==99\n"}, "failed", "tm-base==99 is taken in another version"),
    ({"pyproject.toml": PROJECT + "dependencies = ['tm_base']\n",
      "poetry.lock": "[[package]]\nname = 'tm_base'\nversion = '99'\n"}, "failed", "tm-base==99"),
    ({"requirements.txt": "no requirement\n"}, "failed", "requirements.txt line 1"),
    ({"requirements.txt": "tm_base 1.0\n"}, "failed", "pip would refuse"),
    ({"testmesh.ini": "constraints = absent.txt\n"}, "failed", "absent.txt"),
    (BROKEN_BUILD | {"testmesh.ini": "[testmesh]\ninstall = editable\n"}, "failed", "could not be built"),
    (BROKEN_BUILD | may_import("_speedups"), "failed", "._speedups"),
    ({"pyproject.toml": PROJECT + "requires-python = '>=3.99'\n"}, "incomplete", "--python 3."),
    ({"requirements.txt": "tm_was_a_wheel==1.0\n"}, "incomplete", "cannot be built here"),
    (job_with("mysql:8"), "incomplete", "services = none"),
    ({"requirements.txt": "tm_unbuildable\n"} | SKIPS, "incomplete", "tm-unbuildable is left out"),
    (FROM_GIT | SKIPS, "incomplete", "requirements.txt line 1"),
], ids=["pin", "lock", "syntax", "form", "file", "build", "extension", "python", "wheel", "database", "unbuilt", "git"])
def test_a_repair_is_never_green(node: Node, tmp_path: pathlib.Path, files: Files, verdict: str, words: str) -> None:
    code, project = run(node, tmp_path, files)
    assert (code, project["verdict"], project["nota"]) == (7, verdict, 20), project
    shown = in_a_pipe(node, "show", project["id"])
    first, = (line for line in shown.stdout.splitlines() if line.startswith("The tests passed, but shop"))
    assert shown.returncode == 7 and words in first
    assert shown.stdout.index(first) < shown.stdout.index("mark/20")


@pytest.mark.parametrize("files, words", [
    ({"requirements.txt": "tm_base==1.0\n", "requirements-dev.txt": "tm_base==2.0\n"}, []),
    ({"requirements.txt": "pytest==5.4.3\n"}, []),
    ({"requirements.txt": "tm_was_a_wheel\n"} | SKIPS, []),
    ({"requirements.txt": "tm_unbuildable\n"}, []),
    (FROM_GIT, []),
    (BROKEN_BUILD | SKIPS, []),
    (BROKEN_BUILD | may_import("_version"), []),
    ({"pyproject.toml": PROJECT + "requires-python = '>=3.99'\n"}, ["--python", f"3.{sys.version_info[1]}"]),
    (job_with("mysql:8") | {"testmesh.ini": "[testmesh]\nservices = none\n"}, []),
    (job_with("rabbitmq:3"), []),
], ids=["two-lists", "raised-pytest", "older-wheel", "unbuilt", "git", "build", "version", "python", "services",
        "broker"])
def test_other_differences_stay_green(node: Node, tmp_path: pathlib.Path, files: Files, words: list[str]) -> None:
    code, project = run(node, tmp_path, files, *words)
    assert (code, project["verdict"], project.get("repair")) == (0, "passed", None), project


def test_a_requested_package_must_exist(node: Node, tmp_path: pathlib.Path) -> None:
    assert run(node, tmp_path, {"requirements.txt": "tm_base==98\n"}, "--with", "tm_base==99")[0] == 7


def test_a_failed_test_and_a_threshold_come_first(node: Node, tmp_path: pathlib.Path) -> None:
    files = {"requirements.txt": "tm_base==99\n", "test_b.py": "def test_b(): assert 0\n"}
    assert [run(node, tmp_path, files, *words)[0] for words in ([], ["--fail-under", "50"])] == [1, 0]


def test_a_rerun_and_equal_lists_get_the_same_verdict(node: Node) -> None:
    files = {f"{name}/{path}": text for name in ("ana", "eva", "rui")
             for path, text in (PASSES | {"requirements.txt": "tm_base==98\n"}).items()}
    first = node.wait_done(node.submit(zips.of_files(files)))
    again = json.loads(in_a_pipe(node, "rerun", first["id"], "--json").stdout)
    assert [row["verdict"] for each in (first, again) for row in each["projects"].values()] == ["failed"] * 6


def test_an_instructors_tests_know_no_repair(node: Node, tmp_path: pathlib.Path) -> None:
    project = write(tmp_path / "ana", {"calc.py": "one = 1\n", "requirements.txt": "tm_base==99\n"})
    tests = write(tmp_path / "given", {"test_calc.py": "import calc\ndef test(): assert calc.one\n"})
    sent = in_a_pipe(node, "run", str(project), "--tests", str(tests), "--json")
    assert sent.returncode == 0 and "repair" not in json.loads(sent.stdout)["projects"]["ana"]


@pytest.mark.parametrize("other, code, verdict", [("", 5, "no_tests"), (SKIPS["test_b.py"], 0, "passed")])
def test_modules_that_skip_themselves_are_no_tests(node: Node, tmp_path: pathlib.Path, other: str, code: int,
                                                   verdict: str) -> None:
    files = {"test_a.py": "import pytest\npytest.importorskip('absent')\n", "test_b.py": other}
    found, project = run(node, tmp_path, files)
    assert (found, project["verdict"]) == (code, verdict)


def test_a_missing_submodule_counts_if_a_test_is_skipped(tmp_path: pathlib.Path) -> None:
    with GitServer(tmp_path / "git") as server, \
            Node(tmp_path, *server.node_options(), env=server.node_env(), is_warm=True) as node:
        for shop, files, verdict in ("o/shop", PASSES, "passed"), ("o/skips", PASSES | SKIPS, "incomplete"):
            path = server.bare(shop)
            entries = [("100644", name, server.blob(path, text)) for name, text in files.items()]
            server.commit_tree(shop, server.raw_tree(shop, [*entries, ("160000", "vendor", "1" * 40)]), "main")
            assert json.loads(in_a_pipe(node, "run", server.url(shop), "--json").stdout)["verdict"] == verdict
