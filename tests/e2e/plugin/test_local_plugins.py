"""Popular plugins give the same results with local workers as under pytest-xdist."""

from __future__ import annotations

import html
import json
import re
from pathlib import Path
from typing import NamedTuple

import pytest
from callers import Caller
from node import Node
from plugin_runs import counts, write

pytestmark = pytest.mark.soak

LOCAL = "import pytest\npytestmark = pytest.mark.mesh_local\n"
FLAKY = "SEEN = []\ndef test_flaky(): SEEN.append(1); assert SEEN[1:]\ndef test_red(): assert 0\n"
CRASH = "import os\ndef test_crash(tmp_path_factory):\n    mark = tmp_path_factory.getbasetemp().parent / 'crashed'\n" \
        "    mark.exists() or mark.touch() or os._exit(1)\n"
USERS = """import pytest
from django.contrib.auth.models import User
@pytest.mark.django_db(transaction=True)
@pytest.mark.parametrize("number", range(3))
def test_user(number, settings, request):
    User.objects.create(username="ada")
    worker = getattr(request.config, "workerinput", {}).get("workerid", "")
    assert User.objects.count() == 1 and settings.DATABASES["default"]["NAME"].endswith(worker)
"""
SETTINGS = """SECRET_KEY = "x"
INSTALLED_APPS = ["django.contrib.auth", "django.contrib.contenttypes"]
DATABASES = {"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": "db", "TEST": {"NAME": "test-db"}}}
"""


class Case(NamedTuple):
    packages: str
    words: str
    tests: str  # runs on the mesh, on the first workers, and on those that start after the mesh
    totals: str
    files: dict[str, str] = {}


CASES = {
    "retry": Case("pytest-retry==1.7.0", "--retries=1", FLAKY, "3 failed, 4 passed, 6 retried"),
    "rerunfailures": Case("pytest-rerunfailures==16.7", "--reruns=1", FLAKY, "3 failed, 5 passed, 7 rerun",
                          {"test_crash.py": LOCAL + CRASH}),
    "cov": Case("pytest-cov==7.1.0", "--cov=shop --cov-branch --cov-report=term-missing --cov-fail-under=90",
                "import shop\ndef test_it(): getattr(shop, __name__[5:])()\n", "4 passed",
                {"shop.py": "".join(f"def {name}():\n    return 1\n" for name in ("mesh", "early", "late", "never"))}),
    "django": Case("pytest-django==4.14.0 django==5.2.20", "--ds=settings", USERS, "10 passed",
                   {"settings.py": SETTINGS}),
    "html": Case("pytest-html==4.2.0 pytest-metadata==3.1.1", "--html=out/report.html --self-contained-html",
                 "import pytest_html\ndef test_it(extras): extras.append(pytest_html.extras.url('link'))\n"
                 "def test_red(): assert 0\n", "3 failed, 4 passed")}


def read_html(report: Path) -> dict[str, list[tuple[str, int]]]:
    data = json.loads(html.unescape(re.findall('data-jsonblob="(.*?)"', report.read_text())[0]))
    return {test: [(row["result"], len(row["extras"])) for row in rows] for test, rows in data["tests"].items()}


@pytest.mark.parametrize("name", CASES)
def test_a_plugin_works_as_under_xdist(node: Node, tmp_path: Path, name: str) -> None:
    case = CASES[name]
    caller = Caller(tmp_path / "venv", "pytest", "pytest-xdist==3.9.0", *case.packages.split())
    folder = write(tmp_path / "project", {
        **case.files, "test_mesh.py": case.tests, "test_early.py": LOCAL + case.tests,
        "test_late.py": "import pytest\ndef test_unmarked(): pass\n" +
                        case.tests.replace("def test_", "@pytest.mark.mesh_local\ndef test_")})
    found = []
    for words in ([], [f"--mesh={node.address}", "--mesh-mode=mirror", "--mesh-local-parallel"]):
        done = caller.run(folder, "-n2", "--junitxml=out/junit.xml", *case.words.split(), *words)
        assert f"= {case.totals} in " in done.stdout and "has no effect" not in done.stdout, done.stdout + done.stderr
        totals, cases = counts(folder / "out/junit.xml")
        named = [each for each in cases if each[1]]  # after a crash, xdist writes a case without a name
        found.append((done.returncode, totals, named, re.findall("^shop.py .*", done.stdout, re.M),
                      name == "html" and read_html(folder / "out/report.html")))
    assert found[0] == found[1] and " ran on 1 node" in done.stdout, done.stdout
