"""Equal code gets equal marks, whatever else the students have handed in."""
from __future__ import annotations

from pathlib import Path

import pytest
from desk import FIXED, GOOD, Desk
from node import Node

pytestmark = pytest.mark.ci


@pytest.fixture
def desk(node: Node, tmp_path: Path) -> Desk:
    return Desk(node, tmp_path)


@pytest.mark.parametrize("copies, marks", [
    ("old old old", [10, 10, 10]), ("old old mine", [10, 10, None]), ("old old new", [None, None, 10]),
    ("old mine other", [None] * 3), ("old old - -", [None, None, 10, 10])])
def test_a_corrected_hand_out_is_no_starter_file(desk: Desk, copies: str, marks: list[int | None]) -> None:
    desk.write({"first/rims.txt": "new", "first/test_plot.py": "import plot\ndef test_a(): open('rims.txt').close()\n"
                                                               "def test_hard(): assert False\n"})
    for name, copy in zip(("nora", "piet", "sven", "ulla"), copies.split()):
        desk.write({f"class/{name}/plot.py": GOOD, **({f"class/{name}/rims.txt": copy} if copy != "-" else {})})
    desk.type("run class --tests first")
    assert desk.marks == marks


OLD = "more-itertools==8.14.0"
PROJECT = '[project]\nname = "work"\nversion = "1"\ndependencies = [%s]\n'
LOCK = 'version = 1\n[[package]]\nname = "more-itertools"\nversion = "8.14.0"\nsource = {registry = "https://x.test"}\n'
LISTS = {
    "pin": {"requirements-dev.txt": "More_Itertools == \\\n  8.14.0\n"},
    "constraint": {"requirements-dev.txt": "-c old.txt\n", "old.txt": OLD},
    "ini": {"testmesh.ini": f"[testmesh]\nrequirements = {OLD}\n"},
    "ini-constraint": {"testmesh.ini": f"[testmesh]\nconstraints = {OLD}\n"},
    "lock": {"pyproject.toml": PROJECT % '"more-itertools"', "uv.lock": LOCK},
    "override": {"pyproject.toml": PROJECT % "" + f'[tool.uv]\noverride-dependencies = ["{OLD}"]\n'},
    "adds": {"requirements-dev.txt": f"six\n{OLD}\n", "plot.py": "import six\n" + GOOD},
    "broken": {"requirements-dev.txt": f"six==0.0.77\n{OLD}\n"},
}


@pytest.mark.soak
@pytest.mark.parametrize("tests, folder", [("tests", ""), ("fixed", ""), ("fixed", "week2/")])
def test_the_instructors_list_is_always_installed(desk: Desk, tests: str, folder: str) -> None:
    desk.write({f"{tests}/requirements.txt": "more-itertools\n",
                f"{tests}/test_plot.py": "from more_itertools import batched\n" + FIXED})
    if folder:
        desk.write({f"{tests}/testmesh.ini": f"folder = {folder}\n"})
    lists = {name: files for name, files in LISTS.items() if not (folder and "testmesh.ini" in files)}
    desk.write({f"all/{name}/{folder}{path}": text for name, files in lists.items()
                for path, text in {"plot.py": GOOD, **files}.items()})
    desk.type(f"run all --tests {tests}")
    ignored = "ignored: more-itertools==8.14.0"
    found = {name: (project["nota"], any(note.endswith(ignored) for note in project.get("notes", ())))
             for name, project in desk.document["projects"].items()}
    assert found == dict.fromkeys(lists, (20, True))


@pytest.mark.parametrize("tests", ["tests", "fixed"])
def test_the_instructors_list_includes_its_own_neighbours(desk: Desk, tests: str) -> None:
    desk.write({f"{tests}/requirements.txt": "-r base.txt\n", f"{tests}/base.txt": "-r requirements-more.txt\n",
                f"{tests}/requirements-more.txt": "six\n", f"{tests}/test_plot.py": "import six\n" + FIXED,
                "class/piet/base.txt": "my own notes\n"})
    desk.type(f"run class --tests {tests}")
    assert desk.marks == [20, 10]


def test_the_instructors_list_may_include_the_students(desk: Desk) -> None:
    desk.write({"fixed/requirements-dev.txt": "-r requirements.txt\n", "fixed/tests/requirements.txt": "idna\n",
                "class/nora/requirements.txt": "six\n", "class/nora/plot.py": "import six\n" + GOOD,
                "class/piet/requirements.txt": ""})
    desk.type("run class --tests fixed")
    assert desk.marks == [20, 10]
    desk.write({"tests/requirements.txt": "-r ../requirements.txt\n", "tests/test_plot.py": FIXED})
    assert "cannot include a file above" in desk.type("run class --tests tests") and desk.marks == [None, None]


@pytest.mark.soak
def test_a_dropped_line_leaves_its_extras_and_frees_the_plugins(desk: Desk) -> None:
    desk.write({"fixed/requirements.txt": "pytest\nurllib3\n", "class/piet/plot.py": "import socks\n" + GOOD,
                "class/nora/requirements-dev.txt": "pytest==7.4.4\npytest-asyncio==0.23.2 ; os_name == 'posix'\n",
                "class/piet/requirements-dev.txt": "urllib3[socks]\n"})
    desk.type("run class --tests fixed")
    assert desk.marks == [20, 20]


FAKED = """import random, faker, plot, pytest
EARLY = faker.Faker(["de_DE", "en_US"]).name()
def test_drawn():
    fake = faker.Faker()
    first = fake.name(), fake.binary(8)
    faker.Faker.seed()
    pytest.fail(repr((EARLY, first, fake.name())))
def test_apart(): assert faker.Faker().random.random() != random.random()
@pytest.fixture(params=[faker.Faker.seed, lambda n: faker.Faker().random.setstate(random.Random(n).getstate())])
def seeded(request): request.param(4)
def test_seeded(seeded): assert faker.Faker().random.random() == random.Random(4).random()
"""


@pytest.mark.soak
def test_faker_draws_the_same_values_unless_the_tests_seed_it(desk: Desk) -> None:
    desk.write({"fixed/requirements.txt": "faker\n", "fixed/test_plot.py": FAKED,
                "class/piet/plot.py": "import faker\nfaker.Faker.seed(1)\nfaker.Faker().name()\n"})
    messages = []
    for command in "run class --tests fixed", "rerun ID --tests fixed", "run class --tests fixed":
        desk.type(command)
        messages += [test["message"] for test in desk.node.tests(desk.id, outcome="failed")]
    assert messages == [messages[0]] * 4 + [messages[4]] * 2 and messages[0] != messages[4]
