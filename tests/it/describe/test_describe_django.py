"""The description of a Django project: the folder of its manage.py, and its job's steps."""
from __future__ import annotations

import json
import shlex
from pathlib import Path
from typing import Any

import pytest
from describing import describe
from plugin_runs import write

pytestmark = pytest.mark.harmless

FLAGS = "3.11 --as-author"
INI = "[pytest]\nDJANGO_SETTINGS_MODULE = kiosk.settings\n"
FILES = {"pytest.ini": INI, "requirements.txt": "Django\n", "web/kiosk/settings.py": "",
         "web/test_a.py": "def test_it(): pass\n",
         "web/manage.py": 'os.environ.setdefault("DJANGO_SETTINGS_MODULE", "kiosk.settings")\n'}
OTHER_MODES = [FLAGS + " --given", FLAGS.replace("--as-author", "")]


@pytest.mark.parametrize("more, flags, paths", [
    ({}, FLAGS, ["web"]), ({"pytest.ini": "[pytest]\n"}, FLAGS, ["web"]), ({"demo/manage.py": ""}, FLAGS, ["web"]),
    ({"pytest.ini": INI + "addopts = --ds=ci\n", "a/b/manage.py": "", "a/b/ci.py": ""}, FLAGS, ["a/b"]),
    ({"kiosk/settings.py": ""}, FLAGS, []), ({"pytest.ini": INI + "django_find_project = false\n"}, FLAGS, []),
    ({"pytest.ini": INI + "pythonpath = lib\n", "lib/kiosk/settings.py": ""}, FLAGS, []),
    *(({}, flags, []) for flags in OTHER_MODES)])
def test_the_folder_of_manage_py_is_imported_if_the_settings_need_it(tmp_path: Path, more: dict[str, str], flags: str,
                                                                     paths: list[str]) -> None:
    write(tmp_path, {**FILES, **more})
    assert (describe(str(tmp_path), flags.split())["run"] or {}).get("paths", []) == paths


def quote_steps(root: Path, *steps: Any, flags: str = FLAGS) -> str:
    """Returns the note on the steps, or ""."""
    job = {"steps": [{"run": step} if isinstance(step, str) else step for step in (*steps, "pytest")]}
    write(root, {**FILES, "manage.py": "", ".github/workflows/ci.yml": json.dumps({"jobs": {"test": job}}, indent=1)})
    found = describe(str(root), [*flags.split(), "--lacks-setup"])
    return "".join(note for note, code in zip(found["notes"], found["note_codes"]) if code == "job-steps")


@pytest.mark.parametrize("steps, setup", [
    (["./manage.py a", "uv run --frozen python3 manage.py b -v 0"], "python manage.py a && python manage.py b -v 0"),
    ([{"run": "python manage.py a", "working-directory": "web"}, "python web/manage.py b"],
     "(cd web && python manage.py a) && python web/manage.py b"),
    (["cd web && poetry run python manage.py a"], "(cd web && python manage.py a)"),
    (["./manage.py loaddata 'b c' a/*.json -i '*.css'"], "python manage.py loaddata 'b c' a/*.json -i '*.css'"),
    (["./manage.py migrate", "./manage.py a", "./manage.py migrate"], "python manage.py migrate && python manage.py a"),
    (["DJANGO_SETTINGS_MODULE=ci python manage.py a"], "DJANGO_SETTINGS_MODULE=ci python manage.py a")])
def test_steps_become_one_setup(tmp_path: Path, steps: list[Any], setup: str) -> None:
    assert shlex.split(quote_steps(tmp_path, *steps).partition("--setup")[2]) == [setup]


@pytest.mark.parametrize("step", [
    "python manage.py migrate", "python manage.py check --deploy", "python manage.py makemigrations --check",
    "python manage.py test", "python manage.py runserver &", "flake8 manage.py web", "echo python manage.py a",
    "python absent/manage.py a", {"run": "python manage.py a", "if": "matrix.a"},
    "if true; then\npython manage.py a\nfi"])
def test_other_steps_get_no_note(tmp_path: Path, step: Any) -> None:
    assert not quote_steps(tmp_path, step)


@pytest.mark.parametrize("step", [
    "KEY=hunter2 python manage.py b", "python manage.py b --password hunter2", "python manage.py b --api-key=hunter2",
    "python manage.py b https://ana:hunter2@host/", "python manage.py b ${{ secrets.hunter2 }}",
    "python manage.py b $hunter2", "python manage.py b < hunter2", "echo hunter2 | python manage.py b",
    "python manage.py b admin hunter2", "python manage.py b -p hunter2", "python manage.py b " + "hunter2" * 70])
def test_a_step_that_cannot_be_quoted_is_only_named(tmp_path: Path, step: str) -> None:
    note = quote_steps(tmp_path, step, "python manage.py a")
    assert "hunter2" not in note and "`b`" in note and note.endswith("--setup 'python manage.py a'")
    assert quote_steps(tmp_path, step).endswith("--setup")


def test_steps_are_not_quoted_in_other_modes_or_beside_a_setup(tmp_path: Path) -> None:
    assert not any(quote_steps(tmp_path, "python manage.py a", flags=flags) for flags in OTHER_MODES)
    assert quote_steps(tmp_path, "python manage.py a")
    assert "manage.py a" not in str(describe(str(tmp_path), FLAGS.split()))
    write(tmp_path, {"testmesh.ini": "setup = make\n"})
    assert not quote_steps(tmp_path, "python manage.py a")
