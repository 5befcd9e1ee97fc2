"""If `manage.py test` is a project's test command, the description has the files that Django would search."""
from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest
from describing import describe
from plugin_runs import write

pytestmark = pytest.mark.harmless

FLAGS = "3.11 --as-author"
CASE = "class A(TestCase):\n    def test_a(self): assert 1\n"
FILES = {"requirements.txt": "Django\n", "manage.py": 'os.environ.setdefault("DJANGO_SETTINGS_MODULE", "settings")\n',
         "settings.py": "", "a/__init__.py": "", "a/tests.py": CASE, "a/check_b.py": CASE, "a/b_test.py": CASE,
         "a/test_stub.py": "from django.test import TestCase\n\n# Create your tests here.\n", "loose/tests.py": CASE}
AS_PYTEST = ["a/b_test.py", "a/test_stub.py", "a/tests.py", "loose/tests.py"]
TEST = "python manage.py test"


def with_jobs(root: Path, scripts: list[str], more: dict[str, str], flags: str = FLAGS, folder: str = "") -> Any:
    jobs = {f"job{at}": {"steps": [{"run": script}]} for at, script in enumerate(scripts)}
    write(root, {**{folder + path: text for path, text in {**FILES, **more}.items()},
                 ".github/workflows/ci.yml": json.dumps({"jobs": jobs}, indent=1)})
    return describe(str(root), flags.split())


@pytest.mark.parametrize("scripts, more, modules", [
    ([TEST], {}, ["a/tests.py"]), (["coverage run manage.py test -v 2 --tag x"], {}, ["a/tests.py"]),
    ([TEST], {"pytest.ini": "[pytest]\npython_files = *_test.py\n"}, ["a/tests.py"]),
    ([TEST], {"testmesh.ini": "dependencies = Django\n"}, ["a/tests.py"]),
    ([TEST + " -p 'check_*.py'"], {}, ["a/check_b.py"]), ([TEST + " loose"], {}, ["loose/tests.py"]),
    ([TEST + " a.b_test.A", TEST + " loose.tests"], {}, ["a/b_test.py", "loose/tests.py"]),
    ([], {"README.md": "Run `python manage.py test`."}, ["a/tests.py"]),
    (["make test"], {"Makefile": "test:\n\t./manage.py test\n"}, ["a/tests.py"]),
    ([TEST + "\nmake lint", "sh ci.sh"], {"ci.sh": "python manage.py check"}, ["a/tests.py"]),
    # Django's choice is unknown, or is not the whole suite.
    ([TEST + " ${{ matrix.app }}"], {}, AS_PYTEST), ([TEST, "pytest loose"], {}, AS_PYTEST), ([], {}, AS_PYTEST),
    ([], {"README.md": "python manage.py test a.tests.A"}, AS_PYTEST), ([TEST + " -p 'none*.py'"], {}, AS_PYTEST),
    ([TEST + " a\nmake test-loose"], {}, AS_PYTEST),
    ([TEST + " a", "sh ci.sh"], {"ci.sh": TEST + " loose"}, AS_PYTEST),
    ([TEST, "make test"], {}, AS_PYTEST), ([TEST], {"settings.py": "TEST_RUNNER = 'a.PytestRunner'"}, AS_PYTEST)])
def test_the_files_of_the_command(tmp_path: Path, scripts: list[str], more: dict[str, str], modules: list[str]) -> None:
    found = with_jobs(tmp_path, scripts, more)
    assert "django" in found["run"] and found["candidates"] == modules
    assert modules == AS_PYTEST or "other-options" not in found["note_codes"]


@pytest.mark.parametrize("scripts, more, flags", [
    (["pytest"], {}, FLAGS), ([TEST + " && pytest"], {}, FLAGS), ([], {"a/b_test.py": "import pytest\n"}, FLAGS),
    ([], {"README.md": TEST + "\npytest"}, FLAGS), ([TEST], {}, FLAGS + " --given"), ([TEST], {}, "3.11")])
def test_other_projects_and_modes_keep_pytest(tmp_path: Path, scripts: list[str], more: dict[str, str],
                                              flags: str) -> None:
    found = with_jobs(tmp_path, scripts, more, flags)
    assert "django" not in found["run"] and found["candidates"] == AS_PYTEST


@pytest.mark.parametrize("script", ["cd web && " + TEST + " loose.tests", "python web/manage.py test loose.tests"])
def test_paths_are_relative_to_the_top(tmp_path: Path, script: str) -> None:
    found = with_jobs(tmp_path, [script], {"settings.py": "TEST_RUNNER = 'a.Runner'"}, folder="web/")
    assert found["candidates"] == found["run"]["django"]["selections"][0]["modules"] == ["web/loose/tests.py"]
    assert found["run"]["django"]["packages"] == ["web/loose"] and found["note_codes"][0] == "test-runner"


def test_the_request_may_choose_other_files(tmp_path: Path) -> None:
    assert "loose/tests.py" in with_jobs(tmp_path, [TEST], {}, FLAGS + " --path=loose")["candidates"]
