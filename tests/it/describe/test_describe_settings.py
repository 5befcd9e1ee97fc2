"""What describe.py makes of a project's own testmesh.ini, as people write it."""
from __future__ import annotations

from pathlib import Path
from typing import Any, Callable

import describing
import pytest

Settings = Callable[..., "dict[str, Any]"]
NEEDS = "six==1.17.0\n"


@pytest.fixture
def settings(tmp_path: Path) -> Settings:
    def read(text: str, encoding: str = "utf-8", **files: str) -> dict[str, Any]:
        names = {"needs.txt": NEEDS, "mis requisitos.txt": NEEDS, "deps/needs.txt": NEEDS, **files}
        for name, content in names.items():
            (tmp_path / name).parent.mkdir(exist_ok=True)
            (tmp_path / name).write_text(content)
        (tmp_path / "testmesh.ini").write_bytes(text.encode(encoding))
        return describing.describe(str(tmp_path), ["3.11.7", "3.12.4"])
    return read


@pytest.mark.parametrize("value", [
    "needs.txt", '"needs.txt"', "“needs.txt”", "Needs.TXT", "mis requisitos.txt", "deps\\needs.txt", "six==1.17.0",
    "six == 1.17.0  # of the course", "needs.txt # of the course", "needs.txt, deps/needs.txt",
    "needs.txt deps/needs.txt", "\n    needs.txt\n    deps/needs.txt", "\u00a0needs.txt",
    '"needs.txt", "deps/needs.txt"'])
@pytest.mark.parametrize("line", ["[testmesh]\nrequirements = %s", "[Testmesh]\nRequirements: %s",
                                  "\nREQUIREMENTS=%s\n"], ids=["plain", "capitals", "no section"])
def test_requirements(settings: Settings, line: str, value: str) -> None:
    got = settings(line % value)
    assert set(got["requirements"]["text"].split()) == {"six==1.17.0"}
    assert got["notes"] == [] and "repair" not in got


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16", "utf-16-be"])
def test_encodings(settings: Settings, encoding: str) -> None:
    text = "[testmesh]\r\nrequirements = needs.txt\r\n"
    got = settings(("\ufeff" if encoding == "utf-16-be" else "") + text, encoding)
    assert got["requirements"]["text"].strip() == "six==1.17.0"


def test_a_value_in_a_code_page_is_named(settings: Settings) -> None:
    got = settings("# José\n[env]\nA = 1 # José\nB = José\n", "cp1252")
    assert got["notes"] == ["testmesh.ini line 4: the setting is not UTF-8; save the file as UTF-8"]


def test_stored_settings_in_a_code_page_find_their_list(tmp_path: Path) -> None:
    (tmp_path / "testmesh.ini").write_text("requirements = exercício.txt\n", "cp1252")
    (tmp_path / "exercício.txt").write_text(NEEDS)
    got = describing.describe(str(tmp_path), ["3.12.4"], is_given=True)
    assert (got["requirements"]["text"].strip(), got["notes"]) == ("six==1.17.0", [])


def test_old_line_ends(settings: Settings) -> None:
    got = settings("[testmesh]\rpython = 3.12\r", **{
        "pyproject.toml": '[project]\rname = "a"\rdependencies = ["six"]\r'})
    assert (got["python"], got["requirements"]["text"]) == ("3.12.4", "six\n")


def test_a_dependency_may_have_a_marker(settings: Settings) -> None:
    got = settings('[testmesh]\ndependencies =\n    six; python_version > "3"  # all\n    toolz>=1,<2\n')
    assert got["requirements"]["text"].splitlines() == ['six ; python_version > "3"', "toolz<2,>=1"]


@pytest.mark.parametrize("value, chosen", [
    (">=3.12", "3.12.4"), ('">=3.12"', "3.12.4"), ("Python >=3.12", "3.12.4"), ("≥3.12", "3.12.4"), ("3.12", "3.12.4"),
    ("3.12+", "3.12.4"), ("3.12.x", "3.12.4"), ("=3.12", "3.12.4"), ("==3.12.4", "3.12.4"), ("3.12.4", "3.12.4"),
    (">=3.8, <3.12", "3.11.7"), (">=3.12 ; or so", "3.12.4"), ("3.10", None)])
def test_python(settings: Settings, value: str, chosen: str | None) -> None:
    got = settings("[testmesh]\npython = %s" % value)
    assert (got["python"], got["notes"]) == (chosen, [])


@pytest.mark.parametrize("value, is_editable", [("Editable", True), ('"editable"', True), ("", False)])
def test_install(settings: Settings, value: str, is_editable: bool) -> None:
    got = settings("[testmesh]\ninstall = %s" % value)
    assert (got["editable"], got["notes"]) == (is_editable, [])


@pytest.mark.parametrize("text, note", [
    ("\n[env", "line 2: a section's name ends with ]"),
    ("{\\rtf1 dist = load}", "is a word processor's document; save it as plain text"),
    ("[testmesh]\ndist = each", "line 2: dist = each is not valid; write no, loadfile or load"),
    ("[testmesh]\n\nrequirments = needs.txt", 'line 3: unknown key "requirments"; did you mean "requirements"?'),
    ("[test-mesh]\ndist = no\ntox = none", "line 1: unknown section [test-mesh]; did you mean [testmesh]?"),
    ("[testmesh]\npython = newest", "line 2: python = newest is not valid; write for example >=3.10"),
    ("[testmesh]\ninstall = wheel", "line 2: install = wheel is not valid; write editable"),
    ("dist = no\nDist = load", "line 2: dist is set again, and only the last value counts")])
def test_what_is_not_understood_is_named(settings: Settings, text: str, note: str) -> None:
    got = settings(text)
    assert got["notes"] == ["testmesh.ini " + note]
    assert got.get("repair", {}).get("text") == (None if "set again" in note else "testmesh.ini " + note)


def test_an_invalid_constraint_fails_the_project(settings: Settings) -> None:
    assert "line 1: constraints has an invalid requirement" in settings("constraints = six=1.17")["repair"]["text"]


def test_a_value_whose_meaning_has_changed_gets_a_note_without_it(settings: Settings) -> None:
    got = settings('dependencies = six ; os_name != "nt"\nrequirements = needs.txt ; old\n'
                   '[env]\nA = secret ; b\nB = "secret #1"\nC=#fff # white\nD = "a ; b"\nE =\n "a": "b"\n\n c\n')
    assert got["run"]["env"] == {"A": "secret", "B": "secret #1", "C": "#fff", "D": "a ; b", "E": '"a": "b"\n\nc'}
    assert got["requirements"]["text"] == 'six ; os_name != "nt"\n' + NEEDS
    assert [note.split(": ")[1] for note in got["notes"]] == ["requirements", "A", "B"]
    assert "secret" not in str(got["notes"])


def test_a_large_file_elsewhere_and_a_long_value_do_no_harm(settings: Settings) -> None:
    got = settings("[env]\nA = " + "a" * 20000, **{"a/testmesh.ini": "#" * (1 << 20)})
    assert (len(got["run"]["env"]["A"]), got["notes"]) == (20000, [])
    assert settings("#" * (2 << 20))["notes"] == ["testmesh.ini was not read: the settings exceed 1 MiB"]


def test_the_file_may_be_a_link(tmp_path: Path) -> None:
    (tmp_path / "ci.ini").write_text("dist = load\n")
    (tmp_path / "testmesh.ini").symlink_to("ci.ini")
    assert describing.describe(str(tmp_path))["settings"]["stated"] == {"dist": "load"}


def test_stored_tests_with_an_invalid_value_still_run(tmp_path: Path) -> None:
    (tmp_path / "testmesh.ini").write_text("install = wheel\ncolour = red\ndependencies = six\n")
    got = describing.describe(str(tmp_path), is_given=True)
    assert (got["refusal"], got["requirements"]["text"]) == (None, "six\n") and "repair" not in got
    assert got["notes"] == ["the instructor's testmesh.ini line 1: install = wheel is not valid; write editable"]


@pytest.mark.parametrize("text, ending", [
    ("Test_Timeout = 2s", "instructor's tests: test_timeout; for your own, use --test-timeout or pytest-timeout"),
    ("scale = 100\nfolder = src\n[points]\ntest_a = 2\ntest_b = 3", "instructor's tests: scale, folder, [points]"),
    ("conceal = no\nscale = all", "instructor's tests: conceal, scale"),
    ("[env]\nDIST = el9\ndist = no", "3: dist is in [env], so it is a variable; the setting belongs in [testmesh]")])
def test_lines_without_the_expected_effect_have_one_note(settings: Settings, text: str, ending: str) -> None:
    got = settings(text)
    (note,) = got["notes"]
    assert note.endswith(ending) and "repair" not in got


@pytest.mark.parametrize("item", ["six=>1", "six==latest", "six 1.17", "six>=", "six (^1)", "six, idna", "six,",
                                  "'six>=1'", "six; python_version<3.11", "six[a", "six=="])
def test_a_mistyped_requirement_has_its_line_and_the_reason(settings: Settings, item: str) -> None:
    found = settings("", **{"pyproject.toml": f'[project]\nname = "a"\ndependencies = ["{item}"]\n'})
    (row,) = found["requirements"]["rows"]
    assert row["place"] == "pyproject.toml line 3" and row["words"].startswith("a requirement is not valid: Exp")


def test_an_item_of_a_yaml_list_is_recognised(settings: Settings) -> None:
    (row,) = settings("", **{"requirements.txt": "- six=1.16.0"})["requirements"]["rows"]
    assert row["words"] == "a line that begins with a dash and a space is refused: this file is not YAML"


@pytest.mark.parametrize("line", ["TOKEN=hunter2", "TOKEN = 1hunter2", "TOKEN=1hunter2", "TOKEN 1hunter2",
                                  "password: hunter2", "export KEY='hunter2'", "hunter2==", "hunter2!x",
                                  "--password hunter2", "--password=hunter2", "-phunter2"])
def test_a_secret_that_strayed_into_a_list_is_in_no_message(settings: Settings, line: str) -> None:
    found = settings("", **{"requirements.txt": line})
    messages = str([found["notes"], found["requirements"]["rows"]])
    assert messages.count("requirements.txt line 1") == 1 and "hunter2" not in messages
