"""Projects end as they do under tox, which the node really asks."""
from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import plugin_runs
import pytest
import zips
from node import Node

pytestmark = pytest.mark.ci

PASSES, FAILS = "def test(): pass\n", "def test(): assert 0\n"
HALVES = {"halves.py": 'def half(n):\n    """\n    >>> half(3)\n    1.5\n    """\n    return n // 2\n',
          "test_halves.py": PASSES}
DOCTESTS = "[testenv]\nskip_install = true\ndeps = pytest\ncommands = python -m pytest --doctest-modules {posargs}\n"
IN_TOML = ('deps = ["pytest"]\nskip_install = true\nrunner = "uv-venv-runner"\n'
           'commands = [["pytest", "--doctest-modules"]]\n')
STEPS = {"tox.ini": """
[tox]
requires = tox-uv
envlist = py27, lint, windows, unit
[testenv]
deps = pytest
platform = windows: win32
changedir = tests
setenv =
    SECRET_KEY = {envname}
    PYTHONPATH = {toxinidir}/lib
commands_pre =
    - false
    {envpython} -c 'open("made.txt", "w")'
commands =
    lint: flake8
    !lint: {envpython} -W error -m pytest --junitxml={envtmpdir}/a.xml -k "not slow" {posargs:unit}
""", "lib/helper.py": "", "tests/other/test_b.py": FAILS + "def test_slow(): pass\n", "tests/unit/test_a.py": """
import os, warnings, helper, pytest

def test_set_up():
    assert os.path.exists("made.txt") and os.environ["SECRET_KEY"] == "unit" and "TOX_ENV_NAME" not in os.environ
    with pytest.raises(UserWarning):
        warnings.warn("a")

def test_slow():
    assert 0
"""}


def evaluate(node: Node, files: dict[str, str], **options: Any) -> dict[str, Any]:
    data = zips.of_files({"shop/" + path: text for path, text in files.items()})
    field = ("options", None, None, json.dumps({"layout": "one", **options}).encode())
    [row] = node.wait_done(node.submit(data, fields=[field]))["projects"].values()
    return dict(row, counts=(row["passed"], row["failed"]))


@pytest.mark.parametrize("name, text, is_strict", [
    ("tox.ini", DOCTESTS, False), ("tox.ini", DOCTESTS, True), ("setup.cfg", "[tox:tox]\n" + DOCTESTS, False),
    ("pyproject.toml", '[tool.tox]\nlegacy_tox_ini = """\n%s"""\n' % DOCTESTS, False),
    ("pyproject.toml", "[tool.tox.env_run_base]\n" + IN_TOML, False), ("tox.toml", "[env.unit]\n" + IN_TOML, False),
], ids=["ini", "strict", "cfg", "legacy", "pyproject", "toml"])
def test_the_arguments_of_pytest(node: Node, name: str, text: str, is_strict: bool) -> None:
    row = evaluate(node, {**HALVES, name: text}, strict=is_strict)
    assert (row["counts"], row["notes"]) == ((1, 1), []), row


def test_the_plugin_keeps_its_command_line(node: Node, tmp_path: Path) -> None:
    plugin_runs.write(tmp_path, {**HALVES, "tox.ini": DOCTESTS + "setenv = A = 1\n"})
    for change in ("", "# The second run sends only this change.\n"):
        (tmp_path / "test_a.py").write_text("import os\ndef test(): assert os.getenv('A', '') == '1'\n" + change)
        done = plugin_runs.run(tmp_path, "--mesh", str(node.address))
        assert done.returncode == 0 and " 2 passed" in done.stdout, done.stdout + done.stderr


def test_an_extra_is_installed(node: Node) -> None:
    row = evaluate(node, {
        "tox.ini": "[testenv]\nextras = old\ndeps = pytest\ncommands = pytest\n", "src/ledger/__init__.py": "",
        "pyproject.toml": '[project]\nname = "ledger"\nversion = "1"\noptional-dependencies = {old = ["six"]}\n',
        "tests/test_a.py": "import ledger, pytest\ndef test_old(): assert pytest.importorskip('six').PY2\n" + PASSES})
    assert row["counts"] == (1, 1) and [note[:35] for note in row["notes"]] == ["tox would test the project's wheel,"]


@pytest.mark.soak
def test_a_django_app_keeps_its_settings_beside_an_example_site(node: Node) -> None:
    row = evaluate(node, {
        "tox.ini": "[tox]\nenvlist = py-dj42\n[testenv]\nskip_install = true\ndeps =\n    dj42: Django==4.2.*\n"
                   "commands = python -m django test --settings=tests.test_settings\n",
        "example/manage.py": 'import os\nos.environ.setdefault("DJANGO_SETTINGS_MODULE", "example.settings")\n',
        "pins/__init__.py": "", "pins/models.py": "from django.db import models\nclass Pin(models.Model): pass\n",
        "tests/__init__.py": "",
        "tests/test_settings.py": 'INSTALLED_APPS = ["pins"]\n'
                                  'DATABASES = {"default": {"ENGINE": "django.db.backends.sqlite3"}}\n',
        "tests/tests.py": "from django.test import TestCase\nfrom pins.models import Pin\ndef test_view(a): pass\n"
                          "class Pins(TestCase):\n    def test(self): Pin.objects.create()\n"})
    assert (row["counts"], row["notes"]) == ((1, 0), []), row


@pytest.mark.soak
@pytest.mark.parametrize("options, counts", [
    ({}, (1, 0)), ({"paths": ["tests/other"]}, (0, 1)), ({"pytest_args": ["tests/other"]}, (0, 1)),
    ({"pytest_args": ["-ktest"]}, (1, 1)), ({"variables": {"SECRET_KEY": "own"}}, (0, 1)), ({"tox": "py27"}, (0, 1))])
def test_the_request_wins_key_by_key(node: Node, options: Any, counts: tuple[int, int]) -> None:
    row = evaluate(node, STEPS, **options)
    assert (row["counts"], row["errors"]) == (counts, 0), row


def test_a_project_in_a_subfolder(node: Node) -> None:
    row = evaluate(node, {"tests/test_top.py": "def test_slow(): pass\n",
                          **{"backend/" + path: text for path, text in STEPS.items()}})
    assert row["counts"] == (2, 0), row


def test_settings_that_tox_cannot_read(node: Node) -> None:
    row = evaluate(node, {**HALVES, "tox.toml": "[env\n"})
    [note] = row["notes"]
    assert row["counts"] == (1, 0) and note.startswith("tox.toml is not followed: tox failed"), row
