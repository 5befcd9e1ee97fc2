"""A private package is never replaced in silence, and what the mesh cannot install costs no mark."""
from __future__ import annotations

import hashlib
import json
import os
import shutil
import subprocess
from pathlib import Path
from typing import Any, Iterator

import pytest
import zips
from node import PROGRAM, Node, NodeFailed, environment
from packages import Index

pytestmark = pytest.mark.ci

if not (os.environ.get("TESTMESH_UV") or shutil.which("uv")):
    pytest.skip("needs uv", allow_module_level=True)

Files = dict[str, str]
FORBIDDEN = "https://packages.example/simple"
TORCH = "https://download.pytorch.org/whl/cpu"
SIX = "8abb2f1d86890a2dfb989f9a77cfcfd3e47c2a354b01111771326f8aa26e0254"  # the public wheel of 1.16.0
PROJECT = '[project]\nname = "shop"\nversion = "1"\ndependencies = ["six"]\n'
IMPORTS = {"test_it.py": "import six\ndef test_it(): pass\n"}
NEEDS_FORK = {"test_it.py": "import six\ndef test_it(): assert six.main\n"}
NEEDS_PUBLIC = {"test_it.py": "import six\ndef test_it(): assert six.__version__ == '1.16.0'\n"}


@pytest.fixture(scope="module")
def company() -> Iterator[Index]:
    with Index() as index:
        index.add_wheel("six", "1.16.0")
        yield index


@pytest.fixture(scope="module")
def locked() -> Iterator[Index]:
    with Index() as index:
        index.absent = 401
        yield index


@pytest.fixture(scope="module")
def node(company: Index, locked: Index, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    with Node(tmp_path_factory.mktemp("node"), "--allow-index", company.url, "--allow-index", locked.url,
              is_warm=True) as node:
        yield node


def run(node: Node, files: Files, **options: Any) -> Any:
    upload = zips.of_files({f"shop/{path}": text for path, text in files.items()})
    document = node.wait_done(node.submit(upload, fields=[("options", None, None, json.dumps(options).encode())]))
    text = str([document, *node.tests(document["id"])])
    return {**document["projects"]["shop"], "id": document["id"], "text": text}


def lock(name: str, url: str, digest: str) -> Files:
    package = 'name = "six"\nversion = "1.16.0"\n'
    wheel = f'url = "{url}/six-1.16.0-py3-none-any.whl"'
    source = f'[[tool.pdm.source]]\nname = "ours"\nurl = "{url}"\n' if name == "pdm.lock" else ""
    return {"pyproject.toml": PROJECT + source, name: {
        "pdm.lock": f'[[package]]\n{package}files = [{{ hash = "sha256:{digest}" }}]\n',
        "uv.lock": f'version = 1\n[[package]]\n{package}source = {{ registry = "{url}" }}\n'
                   f'wheels = [{{ {wheel}, hash = "sha256:{digest}" }}]\n',
        "pylock.toml": f'[[packages]]\n{package}index = "{url}"\n'
                       f'wheels = [{{ {wheel}, hashes = {{ sha256 = "{digest}" }} }}]\n',
        "poetry.lock": f'[[package]]\n{package}files = [{{ hash = "sha256:{digest}" }}]\n'
                       f'[package.source]\ntype = "legacy"\nurl = "{url}"\n',
        "Pipfile.lock": json.dumps({"_meta": {"sources": [{"name": "ours", "url": url}]}, "default": {
            "six": {"version": "==1.16.0", "index": "ours", "hashes": ["sha256:" + digest]}}}),
    }[name]}


def test_an_index_that_wants_a_password_gives_no_mark(node: Node, locked: Index) -> None:
    project = run(node, {**NEEDS_FORK, "requirements.txt": f"--extra-index-url {locked.url}\nsix\n"})
    assert project["nota"] is None and "PIP_EXTRA_INDEX_URL" in project["message"], project["text"]


def test_an_index_in_uv_toml_counts(node: Node, company: Index) -> None:
    files = {**NEEDS_FORK, "pyproject.toml": PROJECT}
    assert run(node, {**files, "uv.toml": f'[[index]]\nurl = "{company.url}"\n'})["nota"] == 20


@pytest.mark.parametrize("files", [
    {"pyproject.toml": PROJECT, "uv.toml": f'[[index]]\nurl = "{FORBIDDEN}"\n'},
    {"pyproject.toml": PROJECT + f'[[tool.pdm.source]]\nname = "ours"\nurl = "{FORBIDDEN}"\n'},
    {"Pipfile": f'[[source]]\nname = "ours"\nurl = "{FORBIDDEN}"\n[packages]\nsix = "*"\n'},
    {"requirement.txt": f"--extra-index-url {FORBIDDEN}\nsix\n"},
    {"pyproject.toml": PROJECT.replace('"six"', '"six", "python-dateutil==2.8.2"') +
     '[tool.uv.sources]\nsix = {index = "ours"}\n',
     "uv.toml": f'[[index]]\nname = "ours"\nurl = "{FORBIDDEN}"\nexplicit = true\n'},
], ids=["uv", "pdm", "pipenv", "misnamed", "indirect"])
def test_no_public_package_stands_in_for_a_private_one(node: Node, files: Files) -> None:
    project = run(node, {**IMPORTS, **files})
    assert (project["nota"], project["passed"]) == (None, 0) and FORBIDDEN in project["message"], project["text"]


@pytest.mark.parametrize("settings, files", [
    ('[[tool.uv.index]]\nname = "test"\nurl = "https://test.pypi.org/simple/"\n'
     'publish-url = "https://test.pypi.org/legacy/"\n', {}),
    (f'[[tool.uv.index]]\nname = "ours"\nurl = "{FORBIDDEN}"\npublish-url = "{FORBIDDEN}"\nexplicit = true\n', {}),
    (f'[[tool.uv.index]]\nurl = "{TORCH}"\n', {}),
    ('[[tool.uv.index]]\nurl = "https://mirrors.aliyun.com/pypi/simple/"\n', {}),
    (f'[[tool.poetry.source]]\nname = "ours"\nurl = "{FORBIDDEN}"\npriority = "supplemental"\n', {}),
    (f'[[tool.poetry.source]]\nname = "ours"\nurl = "{FORBIDDEN}"\n',
     {"poetry.lock": '[[package]]\nname = "six"\nversion = "1.16.0"\n'}),
], ids=["testpypi", "publishing", "pytorch", "mirror", "supplemental", "unused"])
def test_an_index_that_gives_no_private_package_costs_nothing(node: Node, settings: str, files: Files) -> None:
    project = run(node, {**IMPORTS, "pyproject.toml": PROJECT + settings, **files})
    assert project["verdict"] == "passed", project["text"]


@pytest.mark.soak
def test_every_url_of_the_operator_counts(company: Index, tmp_path: Path) -> None:
    with Index() as empty, Node(tmp_path, env={"PIP_EXTRA_INDEX_URL": f"{empty.url} {company.url}"}) as node:
        assert run(node, {**NEEDS_FORK, "requirements.txt": f"--extra-index-url {company.url}\nsix\n"})["nota"] == 20


@pytest.mark.parametrize("name", ["uv.lock", "pylock.toml", "poetry.lock", "pdm.lock", "Pipfile.lock"])
def test_a_lock_binds_its_packages_to_their_index(node: Node, company: Index, name: str) -> None:
    fork = hashlib.sha256(company.files["/files/six-1.16.0-py3-none-any.whl"]).hexdigest()
    assert run(node, {**NEEDS_FORK, **lock(name, company.url, fork)}, strict=True)["nota"] == 20
    for is_strict in False, True:
        assert run(node, {**NEEDS_PUBLIC, **lock(name, FORBIDDEN, SIX)}, strict=is_strict)["verdict"] == "passed"
        refused = run(node, {**NEEDS_PUBLIC, **lock(name, FORBIDDEN, fork)}, strict=is_strict)
        assert refused["nota"] is None and "Hash mismatch" in refused["message"]


@pytest.mark.parametrize("lines", [
    "six==1.16.0+cpu", f"--index-url {TORCH}\nsix==1.16.0", f"-f {TORCH}/six/\nsix==1.16.0+cu121",
    f"six @ {TORCH}/six-1.16.0%2Bcpu-py3-none-any.whl"])
def test_the_index_of_pytorch_gives_way(node: Node, lines: str) -> None:
    project = run(node, {**NEEDS_PUBLIC, "requirements.txt": lines}, strict=True)
    assert project["nota"] == 20 and "pytorch" in str(project["notes"]).lower(), project["text"]


@pytest.mark.parametrize("files, words, code", [
    ({"requirements.txt": f"-i {FORBIDDEN}\nsix\n"}, "--allow-index", 7),
    ({"requirements.txt": "git+https://git.example/six.git\n"}, "cannot install the requirement in", 1),
    ({"requirements.txt": "./six-1-py3-none-any.whl\n", "test_it.py": "def test_it(): import six\n"}, "line 1", 1),
    ({"pixi.toml": ""}, "the packages of pixi", 1),
    ({"pyproject.toml": PROJECT + '[tool.uv.sources]\nsix = {index = "ours"}\n',
      "uv.toml": f'[[index]]\nname = "ours"\nurl = "{FORBIDDEN}"\nexplicit = true\n'}, "six from " + FORBIDDEN, 1),
    ({"pyproject.toml": '[build-system]\nrequires = []\nbuild-backend = "maturin"\n'}, "cannot build Rust", 1)])
def test_what_cannot_be_installed_gives_no_mark(node: Node, files: Files, words: str, code: int) -> None:
    project = run(node, {**NEEDS_PUBLIC, **files})
    assert project["nota"] is None and words in project["text"] and "--with" not in project["text"], project["text"]
    assert subprocess.run([PROGRAM, "show", "--node", node.address, project["id"]], env=environment(),
                          check=False).returncode == code


def test_a_passed_test_or_an_instructor_keeps_the_mark(node: Node) -> None:
    assert run(node, {**NEEDS_PUBLIC, "pixi.toml": "", "test_b.py": zips.passing(1)})["nota"] == 10
    upload = zips.of_files({"ana/calc.py": "", "ana/requirements.txt": f"-i {FORBIDDEN}\n"})
    tests = ("tests", "tests.zip", "application/zip", zips.of_files({"test_it.py": zips.passing(1)}))
    assert node.wait_done(node.submit(upload, fields=[tests]))["projects"]["ana"]["nota"] == 0


@pytest.mark.soak
@pytest.mark.parametrize("has_uv, has_index", [(False, True), (False, False), (True, True)])
def test_with_pip_a_node_refuses_an_extra_index(company: Index, tmp_path: Path, has_uv: bool,
                                                has_index: bool) -> None:
    options = [] if has_uv else ["--uv", "/nonexistent/uv"]
    variables = {"PIP_INDEX_URL": company.url, "PIP_EXTRA_INDEX_URL": company.url if has_index else " "}
    is_refused = has_index and not has_uv
    node = Node(tmp_path, *options, env=variables, start=False)
    with pytest.raises(NodeFailed, match="pip install uv") if is_refused else node:
        node.start()
    doctor = subprocess.run([PROGRAM, "doctor", "--node", company.host, *options], capture_output=True, text=True,
                            env={**environment(), **variables}, check=False).stdout
    assert ("can replace a private one" in " ".join(doctor.split())) == is_refused, doctor


def test_doctor_tries_the_indexes_and_lists_ignored_settings(company: Index, locked: Index, tmp_path: Path) -> None:
    (tmp_path / ".pip").mkdir()
    (tmp_path / ".pip/pip.conf").write_text(f"[global]\nindex-url = {company.url}\n")
    env = {**environment(), "HOME": str(tmp_path), "PIP_EXTRA_INDEX_URL": company.url, "UV_INDEX": company.url,
           "PIP_INDEX_URL": locked.url.replace("://", "://me:secret77@")}
    text = " ".join(subprocess.run([PROGRAM, "doctor", "--node", company.host], env=env, capture_output=True, text=True,
                                   check=False).stdout.split())
    assert f"{locked.host}/simple/ fails: status 401" in text and f"{company.url} responds" in text
    assert "pip.conf: a node does not read it" in text and "ignored: UV_INDEX" in text and "secret77" not in text
