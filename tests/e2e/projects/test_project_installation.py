"""A repository is installed as its author installs it: with its build, its groups and the version of its tag."""
import json
import os
from typing import Any, Dict, Iterator

import gitserver
import pytest
import zips
from node import Node
from packages import Index

pytestmark = pytest.mark.ci

if gitserver.missing():
    pytest.skip(gitserver.missing(), allow_module_level=True)

NAME = '[project]\nname = "shop"\nversion = "1"\n'
SETUP = "from setuptools import Extension, setup\nsetup(name='shop', version='1', %s)\n"
SCM = '[build-system]\nrequires = ["setuptools>=64", "setuptools-scm>=8"]\nbuild-backend = "setuptools.build_meta"\n' \
      '[project]\nname = "shop"\ndynamic = ["version"]\ndescription = "Sells jars"\n' \
      '[tool.setuptools_scm]\nversion_file = "shop/_version.py"\nfallback_version = "0.7"\n'
EXTENSION = '#include <Python.h>\nstatic struct PyModuleDef def = {PyModuleDef_HEAD_INIT, "fast", "compiled"};\n' \
            "PyMODINIT_FUNC PyInit_fast(void) { return PyModule_Create(&def); }\n"
PLAIN_BACKEND = """import subprocess, sys, zipfile
sys.stdout.reconfigure(errors="replace")
def build_wheel(folder, settings, metadata):
    with zipfile.ZipFile(folder + "/shop-1-py3-none-any.whl", "w") as wheel:
        wheel.writestr("shop-1.dist-info/METADATA", "Name: shop\\nVersion: 1\\n")
        wheel.writestr("shop/made.py", "TAG = %r" % subprocess.getoutput("git describe --dirty"))
    return "shop-1-py3-none-any.whl"
"""
OPTIONAL = NAME + '[project.optional-dependencies]\nlids = ["lidlib"]\n[dependency-groups]\njars = ["jarlib"]\n'
SLEEPS = "import time\ndef test_work(): time.sleep(5)\n"


def check(*lines: str) -> Dict[str, str]:
    body = "".join(f"    {line}\n" for line in lines)
    return {"tests/test_it.py": "import importlib.metadata, os, subprocess, pytest\ndef test_it():\n" + body}


VERSIONED = {"pyproject.toml": SCM, "shop/__init__.py": "", "shop/_version.py": "version = 'stale'\n", **check(
    "from shop._version import version", "about = importlib.metadata.metadata('shop')",
    "pytest.skip(' '.join([version, about['Version'], about['Summary']]))")}
REPOSITORIES = {
    "optional": {"setup.py": SETUP % "packages=['shop'], ext_modules=[Extension('shop.fast', ['fast.c'])]",
                 "fast.c": EXTENSION, "shop/__init__.py": "", **check("importlib.import_module('shop.fast')")},
    "namesake": {"setup.py": SETUP % "packages=[], ext_modules=[Extension('fast', ['src/fast/fast.c'])]",
                 "src/fast/fast.c": EXTENSION, **check("import fast", "assert fast.__doc__ == 'compiled'")},
    "plain": {"pyproject.toml": NAME + '[build-system]\nbuild-backend = "backend"\nbackend-path = ["."]\n',
              "backend.py": PLAIN_BACKEND, "shop/__init__.py": "",
              **check("from shop.made import TAG", "assert TAG == 'v2.3.0' and not os.path.exists('.git')")},
    "versioned": VERSIONED,
    "broken": {"setup.py": "raise SystemExit('no moon')\n", **check("pass")},
    "defaults": {"pyproject.toml": OPTIONAL + '[tool.uv]\ndefault-groups = ["jars"]\n', **check("import jarlib")},
    "conflict": {"pyproject.toml": NAME + '[dependency-groups]\ntest = ["jarlib"]\ntests = ["jarlib>1"]\n',
                 **check("import jarlib")},
    "skips": {"pyproject.toml": OPTIONAL, **check("pytest.importorskip('jarlib')"),
              "tests/test_other.py": "import pytest\ntry:\n    import lidlib\nexcept ImportError:\n"
                                     "    pytest.skip('not today', allow_module_level=True)\n"},
    "conftest": {"pyproject.toml": OPTIONAL, "conftest.py": "import lidlib\n", "test_b.py": zips.passing(1),
                 **check("pass")},
    "checkout": check("subprocess.run(['git', 'ls-files'], capture_output=True, check=True)"),
    "unlisted": {"test_a.py": "import jarlib\n", "test_b.py": "import os\nos.environ['KEY']\n",
                 "test_c.py": "import shop_pb2\n", "shop.proto": ""},
}


@pytest.fixture(scope="module")
def server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[gitserver.GitServer]:
    with gitserver.GitServer(tmp_path_factory.mktemp("git")) as server:
        yield server


@pytest.fixture(scope="module")
def node(server: gitserver.GitServer, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    with Index() as index:
        index.add_wheel("jarlib")
        env = {**server.node_env(installs=True), "PIP_EXTRA_INDEX_URL": index.url}
        with Node(tmp_path_factory.mktemp("node"), *server.node_options(), env=env, is_warm=True) as node:
            yield node


def post(node: Node, path: str, **request: Any) -> Any:
    """Returns the only project, with the id of its evaluation."""
    response = node.request("POST", path, json.dumps(request), {"Content-Type": "application/json"})
    assert response.status == 202, response
    document = node.wait_done(response.json()["id"])
    [row] = document["projects"].values()
    return dict(row, id=document["id"])


@pytest.fixture
def run(node: Node, server: gitserver.GitServer) -> Any:
    def run_repository(name: str, tag: str = "", **options: Any) -> Any:
        commit = server.repository("o/" + name, REPOSITORIES[name])
        if tag:
            gitserver.run("git", "tag", tag, commit, cwd=server.path("o/" + name))
        return post(node, "/evaluation", projects=[server.url("o/" + name)], options=options)

    return run_repository


@pytest.mark.soak
@pytest.mark.parametrize("name", ["optional", "namesake", "plain", "defaults"])
def test_builds_and_groups_need_no_option(run: Any, name: str) -> None:
    if "setup.py" in REPOSITORIES[name] and not os.path.exists("/usr/bin/cc"):
        pytest.skip("no C compiler")
    row = run(name, tag="v2.3.0")
    assert (row["passed"], row["notes"]) == (1, []), row


@pytest.mark.soak
def test_one_tree_gets_its_fallback_version_and_then_that_of_its_tag(run: Any, node: Node) -> None:
    assert run("versioned")["skip_reasons"][0]["reason"] == "0.7 0.7 Sells jars"
    tagged = run("versioned", tag="v2.3.0")
    for row in tagged, post(node, f"/evaluation/{tagged['id']}/rerun"):
        assert (row["skip_reasons"][0]["reason"], row["notes"]) == ("2.3.0 2.3.0 Sells jars", []), row


@pytest.mark.parametrize("name, is_strict, note", [
    ("broken", True, "no moon"), ("conflict", False, "so the tests get [dependency-groups] test: ")])
def test_a_failed_addition_costs_a_note(run: Any, name: str, is_strict: bool, note: str) -> None:
    row = run(name, strict=is_strict)
    assert row["passed"] == 1 and [note in text for text in row["notes"]] == [True], row


def test_skips_name_their_options(run: Any) -> None:
    notes = ["tests were skipped, and jarlib is missing: --group jars installs it",
             "tests were skipped, and lidlib is missing: --extra lids installs it"]
    assert run("skips")["notes"] == notes
    row = run("skips", groups=["jars"])
    assert (row["passed"], row["notes"]) == (1, notes[1:]), row


@pytest.mark.parametrize("is_strict", [False, True])
@pytest.mark.parametrize("name, note", [("conftest", "--extra lids installs it"), ("checkout", "no .git folder")])
def test_a_failure_gives_the_project_a_note(run: Any, name: str, note: str, is_strict: bool) -> None:
    row = run(name, strict=is_strict)
    assert row["passed"] == 0 and [note in text for text in row["notes"]] == [True], row


def test_advice_for_a_url_names_no_file(run: Any, node: Node) -> None:
    row = run("unlisted")
    said = str([row, *node.tests(row["id"])])
    assert all(words in said for words in ("with --env", "with --setup", "a package for jarlib")), said
    assert "testmesh.ini" not in said and "requirements.txt" not in said, said
