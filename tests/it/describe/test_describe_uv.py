"""describe.py lets uv export uv.lock, and says why if it cannot use the export."""
from __future__ import annotations

import shutil
from pathlib import Path
from typing import Any

import pytest
from questions import describe_with_answers

PROJECT = """[project]
name = "shop"
version = "1"
dependencies = ["Web_Kit >= 1.0"]
optional-dependencies = {fast = ["ujson"]}

[dependency-groups]
test = ["pytest"]
docs = ["sphinx"]
"""
PACKAGE = '[[package]]\nname = "%s"\nversion = "8.0"\nsource = {registry = "https://example.org/simple"}\n'
LOCK = """version = 1
requires-python = ">=3.10"

[[package]]
name = "shop"
version = "1"
source = {virtual = "."}
dependencies = [{name = "web-kit"}]
optional-dependencies = {fast = [{name = "ujson"}]}
dev-dependencies = {test = [{name = "pytest"}], docs = [{name = "sphinx"}]}
metadata.requires-dist = [{name = "web-kit", specifier = ">=1"}, {name = "ujson", marker = "extra == 'fast'"}]
metadata.requires-dev = {test = [{name = "pytest"}], docs = [{name = "sphinx"}]}
""" + "".join(PACKAGE % name for name in ("idna", "pytest", "sphinx", "ujson", "web-kit")) + \
    'dependencies = [{name = "idna"}]\n'


def read(root: Path, args: str = "", answer: Any = None, project: str = PROJECT, lock: str = LOCK) -> dict[str, Any]:
    (root / "pyproject.toml").write_text(project)
    (root / "uv.lock").write_text(lock)
    found = describe_with_answers(str(root), args.split(), {"uv": answer})
    return dict(found["requirements"], notes=found["notes"])


@pytest.mark.skipif(not shutil.which("uv"), reason="needs uv")
@pytest.mark.parametrize("args, more, is_resolved", [
    ("3.11", [], True), ("--extra=fast --group=docs", ["sphinx==8.0", "ujson==8.0"], True),
    ("--coverage", ["pytest-cov"], False)])
def test_the_export_has_the_chosen_groups(tmp_path: Path, args: str, more: list[str], is_resolved: bool) -> None:
    found = read(tmp_path, args)
    assert found["text"].split() == sorted(["idna==8.0", "pytest==8.0", "web-kit==8.0", *more])
    assert (found["is_resolved"], found["notes"]) == (is_resolved, [])


@pytest.mark.parametrize("args, answer, project, why", [
    ("", {"error": "too new"}, PROJECT, "uv did not export it: too new"),
    ("", {"text": 1}, PROJECT, "its answer is invalid"),
    ("3.9", None, PROJECT, "it is for another Python or platform"),
    ("", None, PROJECT.replace('"pytest"', '"pytest[dev]"'), "the requirement pytest[dev]; run `uv lock`"),
], ids=["failure", "invalid", "python", "outdated"])
def test_otherwise_the_lock_constrains(tmp_path: Path, args: str, answer: Any, project: str, why: str) -> None:
    found = read(tmp_path, args, answer, project)
    assert "web-kit>=1.0\n" in found["text"] and "web-kit==8.0\n" in found["constraints"]
    assert not found.get("is_resolved") and found["notes"][0].endswith(why)


def test_pytest_gets_its_dependency_if_that_is_the_project(tmp_path: Path) -> None:
    lock = LOCK.replace(PACKAGE % "pytest", PACKAGE % "pytest" + 'dependencies = [{name = "shop"}]\n')
    assert not read(tmp_path, "", {"text": "pytest==8.0\n"}, lock=lock)["is_resolved"]


def test_the_rules_for_sources_apply(tmp_path: Path) -> None:
    sources = '[tool.uv]\nsources.web-kit.index = "own"\n' \
              'index = [{name = "own", url = "https://example.org/simple", explicit = true}]\n'
    text = "-i https://example.org/other\n-e /etc\nidna @ git+https://example.org/idna\npytest==8.0\nweb-kit==8.0\n"
    found = read(tmp_path, "", {"text": text}, PROJECT + sources)
    assert found["text"] == "pytest==8.0\n" and not found["is_resolved"]
    assert [row["value"] for row in found["rows"]] == ["https://example.org/simple web-kit==8.0",
                                                       "https://example.org/simple"]
