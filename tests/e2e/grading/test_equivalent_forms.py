"""A mark depends on the work, not on names and packaging. TESTMESH_FORMS=100-120 chooses other seeds."""
from __future__ import annotations

import json
import os
import random
import subprocess
import uuid
from pathlib import Path
from typing import Any, NamedTuple

import downloads
import pytest
import zips
from node import OLDEST_PYTEST, PROGRAM, Node

pytestmark = pytest.mark.ci

Files = dict[str, str]
Document = dict[str, Any]

STEPS = 6
QUEUE = "class Queue(list):\n    def take(self):\n        return self.pop(%d)\n"
TEST_QUEUE = "from queue import Queue\ndef test_first():\n    assert Queue([1, 2]).take() == 1\n"
# Each step passes only in its place, and only the first time.
TEST_CALC = "import calc\nLOG = []\n" + "".join(
    f"def test_step_{step}():\n    LOG.append({step})\n"
    f"    assert LOG == list(range({step + 1})) and calc.knows({step})\n" for step in range(STEPS))
RENAMING = """def pytest_itemcollected(item):
    item._nodeid = "The %s works" % item.name[5:].replace("_", " ")
"""
# A student's package, and the options that turn it on.
PLUGINS = {"pytest-randomly": "", "pytest-reverse": "--reverse", "pytest-repeat": "--count 2",
           "pytest-random-order": "--random-order", "pytest-split": "--splits=2 --group=2"}
PLATFORMS = ("canvas", "folders", "moodle", "moodle_flat", "blackboard", "brightspace")
OLDEST = int(OLDEST_PYTEST[0])


class Work(NamedTuple):
    steps: list[int]  # that pass
    has_queue: bool


class Form(NamedTuple):
    platform: str
    zips_class: bool
    zips_tests: bool
    tests_folder: str
    pytest_version: int
    plugin: str  # of some students; "": the instructor's `dependencies` replace the students' lists
    renames_ids: bool


def pack(folder: Path, files: dict[str, Any], is_zipped: bool) -> Path:
    """Writes the folder, or a zip that contains it."""
    if is_zipped:
        folder.parent.mkdir(parents=True, exist_ok=True)
        folder.with_suffix(".zip").write_bytes(zips.of_files({f"{folder.name}/{path}": files[path] for path in files}))
        return folder.with_suffix(".zip")
    for path, content in files.items():
        (folder / path).parent.mkdir(parents=True, exist_ok=True)
        (folder / path).write_bytes(content.encode() if isinstance(content, str) else content)
    return folder


def run(node: Node, students: Path, tests: Path) -> Document:
    done = subprocess.run([PROGRAM, "run", students, "--tests", tests, "--layout", "class", "--json", "--node",
                           str(node.address)], capture_output=True, text=True, check=False)
    assert done.stdout, done.stderr
    document: Document = json.loads(done.stdout)
    return document


def grade(node: Node, folder: Path, students: Files, tests: Files) -> Document:
    return run(node, pack(folder / "class", students, True), pack(folder / "tests", tests, True))


def column(document: Document, key: str) -> dict[str, Any]:
    return {name.lower(): project[key] for name, project in document["projects"].items()}


def submission(work: Work, form: Form, number: int, chance: random.Random) -> dict[str, bytes]:
    code = {"calc.py": f"import six\ndef knows(step):\n    return step in {work.steps}\n",
            "queue.py": QUEUE % (0 if work.has_queue else -1)}
    if number == 1:
        files = {"part1/calc.py": code["calc.py"], "part2/queue.py": code["queue.py"]}
    else:
        suffix = f"-{uuid.UUID(int=chance.getrandbits(128))}" if number == 0 else f"-{chance.randint(1, 7)}"
        files = {name.replace(".", suffix + "."): text for name, text in code.items()}
    if form.plugin:
        files["requirements.txt"] = f"six\npytest=={form.pytest_version}.*\n{form.plugin}\n"
        files["pytest.ini"] = f"[pytest]\naddopts = {PLUGINS[form.plugin] * (number > 0)}\n"
    return {path: text.encode() for path, text in files.items()}


def mark_in_form(node: Node, folder: Path, works: dict[str, Work], points: list[int], form: Form,
                 chance: random.Random) -> Document:
    pupils = {name: submission(work, form, number, chance) for number, (name, work) in enumerate(works.items())}
    students = {f"{name}/{path}": data for name, files in pupils.items() for path, data in files.items()} \
        if form.platform == "folders" else getattr(downloads, form.platform)(pupils)
    settings = ["[testmesh]", "accept = calc.py, queue.py" * (form.platform != "canvas"),
                f"dependencies =\n  six\n  pytest=={form.pytest_version}.*" * (not form.plugin), "[points]",
                *(f"test_calc.py::test_step_{step} = {worth}" for step, worth in enumerate(points))]
    tests = {"part1/test_calc.py": TEST_CALC, "part2/test_queue.py": TEST_QUEUE, "testmesh.ini": "\n".join(settings),
             "conftest.py": RENAMING * form.renames_ids}
    return run(node, pack(folder / "class", students, form.zips_class),
               pack(folder / form.tests_folder, tests, form.zips_tests))


def draw_forms(seed: int, chance: random.Random) -> list[Form]:
    """Seed 0 has few forms. In the others, each value of each field occurs."""
    if seed == 0:
        return [Form("canvas", False, True, "tests", 7, "", False), Form("moodle", True, False, "hw", 8, "", True),
                Form("folders", True, False, "tests", 9, "pytest-randomly", False),
                Form("blackboard", True, True, "tests", OLDEST, "", True)]
    both = (False, True)
    fields: list[Any] = [PLATFORMS, both, both, ("tests", "hw"), (OLDEST, 7, 8, 9), ("", *PLUGINS), both]
    count = len(PLATFORMS)
    return list(map(Form, *(chance.sample((values * count)[:count], count) for values in fields)))


def list_seeds() -> range:
    first, _, last = os.environ.get("TESTMESH_FORMS", "0-4" if os.environ.get("TESTMESH_FULL") else "0").partition("-")
    return range(int(first), int(last or first) + 1)


@pytest.mark.soak
@pytest.mark.parametrize("seed", list_seeds())
def test_all_forms_of_a_class_get_the_same_marks(node: Node, tmp_path: Path, seed: int) -> None:
    chance = random.Random(seed)
    points = [chance.randint(1, 9) for _ in range(STEPS)]
    works = {name: Work(sorted(chance.sample(range(STEPS), chance.randint(2, STEPS))), name != "eva")
             for name in ("ana", "rui", "eva")}
    wanted = {name: 20 * (sum(points[step] for step in work.steps) + work.has_queue) / (sum(points) + 1)
              for name, work in works.items()}
    for number, form in enumerate(draw_forms(seed, chance)):
        document = mark_in_form(node, tmp_path / str(number), works, points, form, chance)
        assert column(document, "nota") == pytest.approx(wanted, abs=0.006), form
        assert (f"{form.plugin} is not loaded" in str(column(document, "notes")["rui"])) == bool(form.plugin), form
        assert f"\npytest=={form.pytest_version}." in node.get(f"/evaluation/{document['id']}/logs/rui").body.decode()


PACKAGES = "six\npytest==9.*\npytest-randomly\n"  # the environment of seed 0


@pytest.mark.parametrize("naming, is_loaded", [
    ({"testmesh.ini": "requirements = packages.txt", "packages.txt": PACKAGES}, True),
    ({"pytest.ini": "[pytest]\naddopts = --randomly-seed=1"}, True),
    ({"testmesh.ini": "own_plugins = yes\n# but no pytest-randomly"}, False)])
def test_an_instructor_may_name_a_plugin(node: Node, tmp_path: Path, naming: Files, is_loaded: bool) -> None:
    test = f"import calc\ndef test_it(pytestconfig): assert ('randomly_seed' in pytestconfig.option) is {is_loaded}"
    document = grade(node, tmp_path, {"ana/calc.py": "", "ana/requirements.txt": PACKAGES},
                     {"test_a.py": test, **naming})
    assert column(document, "nota") == {"ana": 20}


@pytest.mark.parametrize("is_zipped", [False, True])
def test_the_instructors_requirements_replace_the_students(node: Node, tmp_path: Path, is_zipped: bool) -> None:
    test = "import calc, importlib.util\ndef test_it(): assert not importlib.util.find_spec('pytest_randomly')"
    document = run(node, pack(tmp_path / "class", {"ana/calc.py": "", "ana/requirements.txt": PACKAGES}, True),
                   pack(tmp_path / "tests", {"test_a.py": test, "requirements.txt": ""}, is_zipped))
    assert column(document, "nota") == {"ana": 20}


def test_a_standard_name_is_imported_or_named(node: Node, tmp_path: Path) -> None:
    own = "def shout(text): return text.upper()\n"  # pytest itself imports `string`
    students = {"deep/a/string.py": own, "stray/a/string.py": own, "stray/b/random.py": "from random import seed",
                "twice/a/string.py": own, "twice/b/string.py": own, "fixed/a/string.py": own, "fixed/time.py": "",
                **{f"{name}/main.py": "" for name in ("deep", "stray", "twice")}}
    test = "import random, string, time\ndef test_it():\n    random.seed(1)\n    assert string.shout('a') == 'A'\n"
    document = grade(node, tmp_path, students, {"test_a.py": test})
    assert column(document, "nota") == {"deep": 20, "stray": 20, "twice": 0, "fixed": 20}
    warning, = (row["why"] for row in document["warnings"] if row["kind"] == "not-imported")
    assert "of time.py of fixed, b/random.py of stray, a/string.py or b/string.py of twice." in warning


def test_a_rerun_and_a_reproduction_keep_the_settings(node: Node, tmp_path: Path) -> None:
    document = grade(node, tmp_path, {"ana/queue.py": QUEUE % 0, "ana/tests/test_mine.py": ""},
                     {"test_queue.py": TEST_QUEUE, "testmesh.ini": "own_tests = keep"})
    subprocess.run([PROGRAM, "repro", document["id"], "ana", "tests/test_queue.py", "--to", tmp_path / "repro",
                    "--node", str(node.address)], capture_output=True, check=True)
    assert (tmp_path / "repro/project/tests/test_mine.py").exists()
    other = {"scale": 100, "own_tests": "skip", "test_timeout_s": 5}
    for options, ignored in (other, list(other)), ({"scale": 20, "own_tests": "keep", "test_timeout_s": 30}, []):
        response = node.request("POST", f"/evaluation/{document['id']}/rerun", json.dumps({"options": options}),
                                {"Content-Type": "application/json"})
        document = node.wait_done(response.json()["id"])
        assert [name for name in other if f"{name} has no effect" in str(document.get("remarks"))] == ignored
        assert column(document, "nota") == {"ana": 20}
