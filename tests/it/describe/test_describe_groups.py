"""The groups, the build and the advice of a project that is installed as its author installs it."""
from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
from questions import describe_with_answers

NAME = '[project]\nname = "shop"\nversion = "1"\n'
EXTRAS, GROUPS = "[project.optional-dependencies]\n", "[dependency-groups]\n"
THREE = GROUPS + 'test = ["a"]\ndev = ["b"]\nDocs = ["c"]\n'
BUILD = '[build-system]\nrequires = ["setuptools"]\n'


def read(root: Path, tables: str, *args: str, files: dict[str, str] | None = None) -> Any:
    for name, text in {"pyproject.toml": NAME + tables, **(files or {})}.items():
        (root / name).write_text(text)
    return describe_with_answers(str(root), ["3.11", *args], {"tox": {"error": "no"}})


@pytest.mark.parametrize("tables, packages", [
    (THREE, None),
    (THREE + "[tool.uv]\n", "a b"),
    (THREE + '[tool.uv]\ndev-dependencies = ["d"]\n', "a b d"),
    (THREE + '[tool.uv]\ndefault-groups = ["docs"]\n', "a c"),
    (THREE + '[tool.uv]\ndefault-groups = "all"\n', "a b c"),
    (THREE + 'testing = ["d"]\n' + EXTRAS + 'tests = ["shop[more]"]\nmore = ["e"]\n', "a d e"),
    (GROUPS + 'test = ["a==2"]\ntests = ["a>1"]\n', None),
    (GROUPS + 'test = ["a==2"]\ntests = ["a[fast]"]\n', "a==2 a[fast]"),
    (GROUPS + 'dev = ["a"]\n' + EXTRAS + 'dev = ["used", "sphinx"]\n', "a sphinx used"),
    (EXTRAS + 'test = ["a"]\ndev = ["used", "sphinx"]\n', "a used"),
])
def test_groups(tmp_path: Path, tables: str, packages: str | None) -> None:
    grouped = read(tmp_path, tables, "--as-author", files={"test_it.py": "import used\n"})["grouped"]
    assert (grouped and " ".join(grouped["text"].split())) == packages


def test_no_note_calls_an_installed_package_unneeded(tmp_path: Path) -> None:
    tables, files = GROUPS + 'dev = ["sphinx"]\n', {"requirements.txt": "pytest\n"}
    assert "sphinx" in str(read(tmp_path, tables, "--as-author", files=files)["facts"])
    assert read(tmp_path, tables + "[tool.uv]\n", "--as-author")["notes"] == []


@pytest.mark.parametrize("args, files", [
    ([], {}), (["--as-author", "--given"], {}), (["--as-author"], {"testmesh.ini": "dependencies = a\n"})])
def test_exempt_projects(tmp_path: Path, args: list[str], files: dict[str, str]) -> None:
    found = read(tmp_path, THREE + "[tool.uv]\n" + BUILD, "--tags=v2", *args, files=files)
    assert not found["grouped"] and not found["build"]["is_declared"] and not {"advice", "build"} & set(found["run"])


@pytest.mark.parametrize("tables, tags, build", [
    ("", "v2", None), (BUILD + "[tool.poetry]\npackage-mode = false\n", "", None), (BUILD, "2nd-try", {"version": "1"}),
    (BUILD, "v2.10rc1 v2.10 v2.9 3x", {"tag": "v2.10", "version": "2.10"})])
def test_the_version_of_the_build(tmp_path: Path, tables: str, tags: str, build: Any) -> None:
    assert read(tmp_path, tables, "--as-author", "--tags=" + tags)["run"].get("build") == build


def test_the_smallest_list_that_would_install_a_module_is_named(tmp_path: Path) -> None:
    tables = THREE + EXTRAS + """all = ["a", "c", "PyYAML", "old; python_version < '3.9'"]\n"""
    assert read(tmp_path, tables, "--as-author")["run"]["advice"]["options"] == {
        "b": "--group dev", "c": "--group docs", "pyyaml": "--extra all", "yaml": "--extra all"}


@pytest.mark.parametrize("files, advice", [
    ({"tox.ini": "[testenv]\n"}, "testmesh.ini"),
    ({"pixi.lock": ""}, "requirements-test.txt"),
    ({"setup.py": "setup(install_requires=compute())\n"}, "requirements-test.txt"),
    ({"requirements.txt": "%PDF-"}, "save it"),
    ({".env.example": "KEY=1\n", "test_a.py": "@pytest.mark.skipif(os.getenv('KEY'))\ndef test_a(): pass\n"},
     "testmesh.ini"),
])
def test_notes_for_a_url_ask_for_no_file(tmp_path: Path, files: dict[str, str], advice: str) -> None:
    for flags in [], ["--url"]:
        found = read(tmp_path, "", "--as-author", *flags, files=files)
        assert (advice in str([found["notes"], found["requirements"]["rows"]])) == (not flags)


@pytest.mark.parametrize("has_own_file", [True, False])
def test_the_environment_of_hatch(tmp_path: Path, has_own_file: bool) -> None:
    environment = 'envs.hatch-test]\nextra-dependencies = ["a"]\nfeatures = ["Fast"]\n'
    tables = EXTRAS + 'fast = ["b"]\n' + ("" if has_own_file else "[tool.hatch." + environment)
    found = read(tmp_path, tables, "--as-author", files={"hatch.toml": "[" + environment} if has_own_file else {})
    assert found["grouped"]["text"].split() == ["a", "b"]


def test_the_script_of_tox_names_the_settings_of_django(tmp_path: Path) -> None:
    files = {"tox.ini": "[testenv]\ncommands = python {toxinidir}/runtests.py\n", "for_tests.py": "",
             "runtests.py": "os.environ['DJANGO_SETTINGS_MODULE'] = 'for_tests'\n"}
    found = read(tmp_path, "", "--as-author", files=files)
    assert found["run"]["env"] == {"DJANGO_SETTINGS_MODULE": "for_tests"} and "pytest-django" in found["full"]["text"]
    assert read(tmp_path, "")["run"]["env"] == {}
