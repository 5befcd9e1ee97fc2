"""The frame of runner/formats joins what formats find. The formats here are made up; real ones have their own tests."""
from __future__ import annotations

import os
import pathlib
import tarfile
from types import SimpleNamespace
from typing import Any, Callable

import formats
import pytest

api = formats.load()
Found, Module, Test = api.Found, api.Module, api.Test
Test.__test__ = False
Survey = Callable[..., formats.Surveyed]


@pytest.fixture
def survey(tmp_path: pathlib.Path, monkeypatch: pytest.MonkeyPatch) -> Survey:
    """Surveys `files` with a format for each of `results`, which it returns or raises."""
    def give(result: Any) -> Any:
        if isinstance(result, Exception):
            raise result
        return result

    def run(*results: Any, files: Any = None, **more: Any) -> formats.Surveyed:
        monkeypatch.setattr(formats.load("_survey"), "FORMATS", {
            "f%d" % at: SimpleNamespace(survey=lambda tree, result=result: give(result))
            for at, result in enumerate(results)})
        return formats.survey(tmp_path, files or {"test_a.py": "", "key.txt": "SECRET"}, **more)
    return run


def test_without_a_format_nothing_is_rewritten(survey: Survey) -> None:
    surveyed = survey(None, Found("", warnings=["a word"]))
    assert "formats" not in surveyed.report and surveyed.report["warnings"] == ["a word"]
    assert not (surveyed.folder / "tests.tar").exists()


def test_answers_are_only_in_the_file_of_their_module(survey: Survey) -> None:
    modules = [Module("q", [Test("a", 1.5)], data="OPEN"),
               Module("q", [Test("b", 2, is_extra=True)], data="SECRET", visibility=api.AFTER_PUBLISHED)]
    surveyed = survey(Found("quiz", modules, removed=["key.txt"]))
    assert surveyed.report["modules"] == [".hidden/q", "q", "test_a.py"]
    assert surveyed.report["points"] == [{"what": "q::a", "milli": 1500, "extra": False},
                                         {"what": ".hidden/q::b", "milli": 2000, "extra": True}]
    assert surveyed.report["hidden"] == [{"what": ".hidden/q", "named": False, "until_published": True}]
    root, jobs = str(surveyed.lay_out({})), formats.load("_job")
    assert "SECRET" in str(jobs.read_vault(root, [".hidden/q"], True, ()))
    assert "SECRET" not in str(jobs.read_vault(root, ["q", "test_a.py"], True, ()))
    jobs.delete_vault(root)
    assert os.listdir(root) == ["test_a.py"]


def test_files_keep_their_modes(survey: Survey, tmp_path: pathlib.Path) -> None:
    tests = formats.write(tmp_path / "given", {"run": "", "test_a.py": "", "test_b.py": "", "src/calc.py": ""})
    (tests / "run").chmod(0o755)
    (tests / "empty").mkdir()
    surveyed = survey(Found("a", moved={"run": "bin/run"}, not_modules=["test_b.py"], starters=["src"]), files=tests)
    with tarfile.open(surveyed.folder / "tests.tar") as tar:
        assert tar.getmember("bin/run").mode & 0o100 and tar.getmember("empty").isdir()
        assert "run" not in tar.getnames()
    assert surveyed.report["modules"] == ["test_a.py"]
    assert surveyed.report["files"] == ["test_b.py"]  # a starter file may be the student's


QUIZ = Found("quiz", [Module("q")])


@pytest.mark.parametrize("results, titles", [
    ((QUIZ, Found("plugin")), ["quiz", "plugin"]),
    ((api.Refusal("no"), QUIZ, Found("all", is_exclusive=True)), ["all"]),
    ((Found("last", [Module("r")], is_fallback=True), QUIZ), ["quiz"]),
    ((Found("last", [Module("r")], is_fallback=True), Found("plugin")), ["last", "plugin"]),
])
def test_which_formats_count(survey: Survey, results: Any, titles: list[str]) -> None:
    assert survey(*results).report["formats"] == titles


@pytest.mark.parametrize("results, refusal", [
    ((QUIZ, api.Refusal("not supported")), "not supported"),
    ((QUIZ, Found("other", [Module("q")])), "q is read both as quiz and as other"),
    ((Found("a", [Module("q", [Test("x", 1001)])]),), "q::x has 1001 points; they must be from 0 to 1000"),
    ((Found("a", [Module("q", points=float("nan"))]),), "q has nan points; they must be from 0 to 1000"),
])
def test_refusals(survey: Survey, results: Any, refusal: str) -> None:
    assert survey(*results).report["refusal"] == refusal


def test_a_bug_of_a_format_is_a_fault_with_its_place(survey: Survey) -> None:
    report = survey(KeyError("x")).report
    assert "refusal" not in report and report["fault"].startswith("KeyError: 'x' (in _survey.py, line ")


def test_a_file_that_is_nested_too_deeply_is_refused_by_name(tmp_path: pathlib.Path) -> None:
    deep = "import gradescope_utils\n@a" + ".b" * 1500 + "\ndef test_a(): pass\n"
    report = formats.survey(tmp_path, {"test_a.py": deep, "test_b.py": ""}).report
    assert report["refusal"] == "test_a.py is too large or nested too deeply to be read"


def test_a_key_of_an_unused_format_is_named(survey: Survey, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(formats.load("_survey"), "KEYS", ["program"])
    warnings = survey(options={"Program": "a.py"}).report["warnings"]
    assert warnings == ["testmesh.ini, line 1: program has no effect on these tests"]
