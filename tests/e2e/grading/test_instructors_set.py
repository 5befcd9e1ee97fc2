"""The instructor's list of packages is resolved alone, and students' lists add packages and the pins that they need."""
from __future__ import annotations

import hashlib
import json
import re
import shutil
from pathlib import Path
from typing import Any, Iterator

import pytest
from course import STAFF, Course, token_options
from desk import Desk
from gate import Gate
from installs.index import node_variables, start_index
from mesh import Mesh
from node import Node
from packages import Index

pytestmark = pytest.mark.ci

INSTALLERS: list[Any] = ["uv"] * bool(shutil.which("uv")) + [pytest.param("pip", marks=pytest.mark.soak)]
# `loom` needs `yarn`. The other packages are those of students.
RELEASES = {"loom": {1: ["yarn"], 2: ["yarn>=2"]}, "yarn": {1: [], 2: [], 3: []},
            "dye": {1: ["mordant"], 2: ["mordant"]}, "mordant": {1: [], 2: []}, "scarf": {1: ["yarn"]},
            "darn": {1: ["yarn"], 2: ["yarn<3"]}, "relic": {1: ["loom<2"]}, "fancy-name": {1: []}}
TELLS = """import glob, os, work, sys
def test_it():
    found = [os.path.basename(path).split(".")[0] for folder in sys.path
             for path in glob.glob(folder + "/*-?.0.dist-info")]
    print(*sorted(name for name in set(found) if name.split("-")[0] in %r))
""" % [name.split("-")[0] for name in RELEASES]
TESTS = {"requirements.txt": "loom\nscarf ; os_name == 'nt'\n", "test_it.py": TELLS}
SET = "loom-2 yarn-3"
FROZEN = "loom==1.0\nyarn==1.0\ndye==1.0\nmordant==1.0\nscarf==1.0\nno-such-package==1.0\n"
# The files of each student, the versions that the tests see, and words of the project's notes.
CASES = {
    "plain": ({}, SET, ""),
    "same": ({"requirements.txt": "loom\n"}, SET, ""),
    "indirect": ({"requirements-dev.txt": "loom==1.0\nyarn==1.0\n"}, SET, "are ignored: loom==1.0, yarn==1.0"),
    "constraint": ({"requirements-dev.txt": "-c old.txt\n", "old.txt": "yarn<2\n"}, SET, "are ignored: yarn<2"),
    "metadata": ({"pyproject.toml": '[project]\nname = "a"\ndependencies = ["loom==1.0", "scarf"]\n'},
                 "loom-2 scarf-1 yarn-3", "adds these packages to the instructor's: scarf"),
    "moves": ({"requirements-dev.txt": "darn\n"}, "darn-2 loom-2 yarn-2", "yarn==2.0"),
    "conflict": ({"requirements-dev.txt": "relic\n"}, SET, "relic is left out"),
    "frozen": ({"requirements.txt": FROZEN}, SET, "only the packages that the code imports"),
    "scraps": ({"requirements.txt": FROZEN, "old.py": 'print "hi"\n', "scarf.py": "", "work.py": "import scarf\n",
                "try.ipynb": json.dumps({"cells": [{"source": ["%time 1\n", "import dye"]}]})},
               "dye-1 loom-2 mordant-1 yarn-3", "only the packages that the code imports"),
    "twin": ({"requirements.txt": "pyyarn\n", "work.py": "import yarn\n"}, SET, "not added: pyyarn"),
    "imports": ({"requirements.txt": FROZEN, "work.py": "import dye, yarn\n"}, "dye-1 loom-2 mordant-1 yarn-3",
                "are ignored: yarn==1.0, loom==1.0"),
    "doubt": ({"requirements.txt": "fancy-name\ndye\npytest-old\n", "work.py": "import another\n"},
              "dye-2 loom-2 mordant-2 yarn-3", "unclear which package supplies another"),
    "word": ({"requirements.txt": "pyyarn\n", "work.py": "import yarn\nKIND = 'Yarn'\n"}, SET, "not added: pyyarn"),
    "stale": ({"requirements.txt": "dye==1.0\nmordant==1.0\n", "work.py": "import dye\n",
               "pyproject.toml": '[project]\nname = "a"\ndependencies = ["dye"]\n'},
              "dye-2 loom-2 mordant-2 yarn-3", "only the packages that the code imports"),
    "plugin": ({"requirements.txt": "moth\n", "work.py": "def never(): import google.colab\n"}, SET,
               "plugin of moth is not loaded"),
    "no-doubt": ({"requirements.txt": "dye\n", "work.py": "import yarn\n"}, SET, "not added: dye"),
}
# Beside these, the instructor names only `rack`, which needs `beam`, `bolt`, `peg`, `rod` and `tack`.
FRAMES = {"rack": {1: ["beam", "bolt", "peg", "rod", "tack"]},
          "beam": {1: ["nail<3"], 2: ["nail"], 3: ["nail", "hook"]},
          "nail": {1: [], 2: [], 3: []}, "bolt": {1: [], 2: []}, "peg": {1: [], 2: []}, "shelf": {1: ["bolt"]},
          "crate": {1: ["rack"]}, "hook": {1: []}}
RACK = {"requirements-dev.txt": "rack\n", "conftest.py": "import peg\n",
        "test_it.py": TELLS.replace(repr([name.split("-")[0] for name in RELEASES]),
                                    "['beam', 'bolt', 'nail', 'peg', 'rod']")}
NEWEST = {"beam": 3, "bolt": 2, "nail": 3, "peg": 2, "rod": 2}
# A student's list and code, the versions that differ from NEWEST, and the pins that the feedback quotes.
PINS = {
    "imported": ("beam==2.0 bolt==1.0 nail==2.0", "import beam", {"beam": 2, "nail": 2}, "bolt==1.0"),
    "no-longer-needed": ("beam==2.0 pytest>=7", "import beam, hook", {"beam": 2}, ""),
    "range": ("beam<2", "from beam import main", {"beam": 1, "nail": 2}, ""),
    "post-release": ("tack>=2.8", "", {}, ""),
    "needed-by-added": ("shelf bolt==1.0 nail==1.0", "import shelf", {"bolt": 1}, "nail==1.0"),
    "needed-by-named": ("crate bolt==1.0", "import crate, rack", {}, "bolt==1.0"),
    "dynamic": ("bolt==1.0", "__import__('bolt')", {}, "bolt==1.0"),
    "of-the-tests": ("bolt==1.0 peg==1.0", "import peg", {}, "peg==1.0, bolt==1.0"),
    "of-pytest": ("pluggy==1.0.0 pytest==6.0.0", "import pluggy, pytest", {}, "pluggy==1.0.0, pytest==6.0.0"),
    "conflict": ("beam==1.0 nail>2", "import nail", {}, "beam==1.0"),
    "conflict-of-needed": ("beam==1.0 nail>2", "import beam", {"beam": 1, "nail": 2}, "nail>2"),
    "absent": ("beam==2.0 bolt==9.0", "import beam, bolt", {"beam": 2}, "bolt==9.0"),
    "too-old": ("rod==1.0", "from other_name import part", {}, "rod==1.0"),
    "broken-anyway": ("beam==2.0", "import beam\ndef never(): import no_display", {"beam": 2}, ""),
}


def publish(index: Index, name: str, version: int, requires: list[str]) -> None:
    file = name.replace("-", "_")
    index.add_wheel(file, f"{version}.0", requires, more={"another.py": ""} if file != name else {})
    index.files[f"/simple/{name}/"] = index.files[f"/simple/{file}/"]


@pytest.fixture
def index(tool_wheels: dict[str, bytes]) -> Iterator[Index]:
    with start_index(tool_wheels) as index:
        for name, versions in {**RELEASES, **FRAMES}.items():
            for version, requires in versions.items():
                publish(index, name, version, requires)
        index.add_wheel("tack", "2.9.0.post0")
        index.add_wheel("moth", more={"moth.py": "raise SystemExit('an old plugin')\n",
                                      "moth-1.0.dist-info/entry_points.txt": "[pytest11]\nmoth = moth\n"})
        for version, text in ("1.0", "from collections import Mapping"), ("2.0", ""):
            index.add_wheel("rod", version, more={"other_name/__init__.py": "", "other_name/part.py": text,
                                                  "no_display.py": "raise OSError"})
        yield index


def start(folder: Path, index: Index, installer: str, *options: str) -> Node:
    return Node(folder / "node", *options, env=node_variables(index, installer))


def seen(desk: Desk) -> dict[str, str]:
    return {test["project"]: test["stdout"].strip() for test in desk.node.tests(desk.id, detail=1)}


@pytest.mark.parametrize("installer", INSTALLERS)
def test_students_lists_only_add_to_the_instructors_set(tmp_path: Path, index: Index, installer: str) -> None:
    with start(tmp_path, index, installer) as node:
        desk = Desk(node, tmp_path)
        desk.write({f"given/{path}": text for path, text in TESTS.items()})
        desk.write({f"all/{name}/{path}": text for name, (files, *_) in CASES.items()
                    for path, text in {"work.py": f"# {name}", **files}.items()})
        for command in "run all --tests given", "rerun ID":
            desk.type(command)
            assert desk.marks == [20] * len(CASES) and not desk.document.get("warnings")
            assert seen(desk) == {name: versions for name, (_, versions, _) in CASES.items()}
            for name, (*_, words) in CASES.items():
                notes = " ".join(desk.document["projects"][name].get("notes", ()))
                assert words in notes and bool(words) == bool(notes), name
            publish(index, "yarn", 4, [])


def list_versions(changed: dict[str, int]) -> str:
    return " ".join(f"{name}-{version}" for name, version in {**NEWEST, **changed}.items())


@pytest.mark.parametrize("installer, options", [("uv", ""), pytest.param("uv", "--strict", marks=pytest.mark.soak),
                                                pytest.param("pip", "", marks=pytest.mark.soak)])
def test_a_pin_counts_if_the_students_code_needs_it(tmp_path: Path, index: Index, installer: str, options: str) -> None:
    with start(tmp_path, index, installer) as node:
        desk = Desk(node, tmp_path)
        desk.write({f"given/{path}": text for path, text in RACK.items()})
        for name, (pins, code, *_) in PINS.items():
            desk.write({f"all/{name}/requirements.txt": pins.replace(" ", "\n"), f"all/{name}/work.py": code})
        for command in f"run all --tests given {options}", "rerun ID":
            desk.type(command)
            assert desk.marks == [20] * len(PINS)
            assert seen(desk) == {name: list_versions(changed) for name, (_, _, changed, _) in PINS.items()}
            for name, (*_, ignored) in PINS.items():
                text = node.get(f"/evaluation/{desk.id}/feedback.txt?project={name}&for=students").body.decode()
                assert re.findall("are ignored: (.*)", text) == [ignored] * bool(ignored), name
                assert ("cannot import name 'Mapping'" in text) == (name == "too-old")
            publish(index, "nail", 4, [])


@pytest.mark.soak
@pytest.mark.parametrize("name", ["needed-by-added", "absent", "too-old"])
def test_a_second_node_follows_the_plan_on_pins(tmp_path: Path, index: Index, name: str) -> None:
    pins, code, changed, _ = PINS[name]
    gate = Gate()
    with Mesh(tmp_path, 2, ["--slots", "1"], start=False) as mesh:
        for node in mesh.nodes:
            node.env, node.is_warm = node_variables(index), False
        mesh.start(mesh[0])
        desk = Desk(mesh[0], tmp_path)
        desk.write({f"given/{path}": text for path, text in RACK.items()})
        held = "import pytest\n@pytest.fixture(autouse=True)\n" + gate.module.replace("def test_", "def held_")
        desk.write({f"given/test_{end}.py": held + RACK["test_it.py"] for end in ("it", "a", "b")})
        desk.write({"one/requirements.txt": pins.replace(" ", "\n"), "one/work.py": code})
        id = re.findall(r"\d{10,}", desk.output("run one --tests given --dist loadfile --test-timeout 5m --no-wait"))[0]
        mesh.wait(lambda: mesh[0].evaluation(id)["module_results"].get("one"), "the plan", 300)
        publish(index, "nail", 4, [])
        mesh.start()
        gate.open(mesh[1])
        mesh.wait(lambda: list(mesh[0].tests(id)), "a result of the second node", 300)
        gate.open(mesh[0])
        assert mesh[0].wait_done(id)["projects"]["one"]["nota"] == 20
        assert [test["stdout"].strip() for test in mesh[0].tests(id, detail=1)] == [list_versions(changed)] * 3


@pytest.mark.soak
def test_a_student_may_lack_the_included_list(tmp_path: Path, index: Index) -> None:
    with start(tmp_path, index, "uv") as node:
        desk = Desk(node, tmp_path)
        desk.write({"given/test_it.py": TELLS, "given/requirements-dev.txt": "-r requirements.txt\nloom\n",
                    "all/ana/work.py": "", "all/rui/work.py": "#", "all/rui/requirements.txt": "scarf\n"})
        assert "`-r requirements.txt` is left out" in desk.type("run all --tests given --strict")
        assert seen(desk) == {"ana": SET, "rui": "loom-2 scarf-1 yarn-3"}
        desk.write({"given/requirements-dev.txt": "-r base.txt\nloom\n"})
        assert "-r base.txt is refused" in desk.type("run all --tests given") and desk.marks == [None, None]


@pytest.mark.soak
def test_no_student_adds_to_the_packages_of_gradescope(tmp_path: Path, index: Index) -> None:
    index.add_wheel("gradescope_utils")
    index.files["/simple/gradescope-utils/"] = index.files["/simple/gradescope_utils/"]
    lists = {"txt": {"requirements.txt": "scarf\n"}, "none": {},
             "toml": {"pyproject.toml": '[project]\nname = "a"\ndependencies = ["scarf"]\n'}}
    with start(tmp_path, index, "uv") as node:
        desk = Desk(node, tmp_path)
        desk.write({"given/setup.sh": "pip3 install -r /autograder/source/requirements.txt\n",
                    "given/requirements.txt": "loom\n", "all/own/work.py": "import loom\n", "right/work.py": "",
                    "given/test_it.py": "import gradescope_utils, pytest, work\ndef test_it(): pass\n"})
        desk.write({f"all/{name}/{path}": text for name, files in lists.items()
                    for path, text in {"work.py": "import scarf\n", **files}.items()})
        desk.type("run all --tests given --solution right")
        assert dict(zip(desk.document["projects"], desk.marks, strict=True)) == {**dict.fromkeys(lists, 0), "own": 20}
        for name, files in lists.items():
            notes = " ".join(desk.document["projects"][name].get("notes", ()))
            text = node.get(f"/evaluation/{desk.id}/feedback.txt?project={name}").body.decode()
            assert notes.endswith("have no effect: scarf") == bool(files)
            assert "a project's list cannot add any" in text and not re.search("requirements|pyproject", notes + text)
        desk.write({"given/requirements.txt": "loom\nscarf @ git+https://example.invalid/scarf.git\n"})
        desk.type("run all --tests given")
        assert desk.document["projects"]["toml"]["nota"] == 20


@pytest.mark.soak
def test_a_students_replaced_list_cannot_fail_a_strict_class(tmp_path: Path, index: Index) -> None:
    students = {"prose": ("pip install loom\n", ""), "typo": ("yarn==latest\n", "import yarn"),
                "windows": (FROZEN, "def never(): import win32api"), "standard": ("time\n", "KEY = 'time'")}
    with start(tmp_path, index, "uv") as node:
        desk = Desk(node, tmp_path)
        desk.write({f"given/{path}": text for path, text in TESTS.items()})
        desk.write({f"all/{name}/{path}": text for name, texts in students.items()
                    for path, text in zip(("requirements.txt", "work.py"), texts, strict=True)})
        desk.type("run all --tests given --strict")
        assert desk.marks == [20] * len(students)


@pytest.mark.parametrize("installer", INSTALLERS)
def test_a_students_package_keeps_the_versions_of_the_assignment(tmp_path: Path, index: Index, installer: str) -> None:
    tests = {**TESTS, "test_it.py": TELLS + "    assert {'loom-2', 'yarn-3'} <= set(found)\n"}
    with start(tmp_path, index, installer, *token_options(tmp_path)) as node:
        course = Course.create(node, STAFF, tests, "name\nana\nrui\n")
        course.hand_in("ana", {"work.py": ""})
        course.wait_marked()
        publish(index, "loom", 3, ["yarn"])
        publish(index, "yarn", 4, [])
        course.hand_in("rui", {"work.py": "import scarf\n", "requirements.txt": "scarf\n"})
        assert course.wait_marked() == {"ana": 20, "rui": 20}


@pytest.mark.soak
@pytest.mark.parametrize("installer", INSTALLERS)
def test_a_deleted_version_of_the_instructors_costs_no_student_a_package(tmp_path: Path, index: Index,
                                                                         installer: str) -> None:
    with start(tmp_path, index, installer, *token_options(tmp_path)) as node:
        course = Course.create(node, STAFF, TESTS, "name\nana\nrui\n")
        course.hand_in("ana", {"work.py": ""})
        course.wait_marked()
        del index.files["/simple/loom/"]
        publish(index, "loom", 3, ["yarn"])
        course.hand_in("rui", {"work.py": "import scarf\n", "requirements.txt": "scarf\n"})
        assert course.wait_marked() == {"ana": 20, "rui": 20}


@pytest.mark.soak
@pytest.mark.parametrize("installer", INSTALLERS)
def test_the_instructors_hashes_block_no_students_package(tmp_path: Path, index: Index, installer: str) -> None:
    wheels = [(path.split("/")[2].split("-"), data) for path, data in index.files.items() if path.endswith(".whl")]
    hashed = "".join(f"{name}=={version} --hash=sha256:{hashlib.sha256(data).hexdigest()}\n"
                     for (name, version, *_), data in wheels if f"{name}-{version[0]}" in SET or version[1:] != ".0")
    with start(tmp_path, index, installer) as node:
        desk = Desk(node, tmp_path)
        desk.write({"given/test_it.py": TELLS, "given/requirements.txt": hashed, "all/ana/work.py": "",
                    "all/rui/work.py": "import scarf\n", "all/rui/requirements.txt": "scarf\n"})
        assert "no hashes are checked" in desk.type("run all --tests given")
        assert seen(desk) == {"ana": SET, "rui": "loom-2 scarf-1 yarn-3"}


@pytest.mark.soak
@pytest.mark.parametrize("tests, folder", [("tests", ""), ("given", ""), ("given", "week2/")])
def test_frozen_lists_share_one_environment(tmp_path: Path, index: Index, tests: str, folder: str) -> None:
    with start(tmp_path, index, "uv") as node:
        desk = Desk(node, tmp_path)
        desk.write({f"{tests}/{path}": text for path, text in TESTS.items()})
        desk.write({f"{tests}/testmesh.ini": f"folder = {folder}\n"} if folder else {})
        desk.write({f"all/s{n}/{folder}{path}": text for n in range(4) for path, text in
                    {"work.py": "import os, loom\n" + "import scarf\n" * (n == 3),
                     "requirements.txt": f"{FROZEN}pillow=={n}.0\n"}.items()})
        desk.type(f"run all --tests {tests}")
        assert desk.marks == [20] * 4 and not desk.document.get("warnings")
        assert node.tail(1 << 20).count("env_built") == 3  # pytest alone, the instructor's, and that with scarf


@pytest.mark.parametrize("count", [9, pytest.param(300, marks=pytest.mark.soak)])
def test_frozen_lists_share_an_environment_for_each_pin(tmp_path: Path, index: Index, count: int) -> None:
    with start(tmp_path, index, "uv", "--log-level", "debug") as node:
        desk = Desk(node, tmp_path)
        desk.write({f"given/{path}": text for path, text in {**RACK, "requirements.txt": "rack\n"}.items()})
        desk.write({f"all/s{n:03}/{path}": text for n in range(count) for path, text in {
            "work.py": f"import rack, nail # {n}",
            "requirements.txt": f"rack=={n}\nnail=={1 + n % 3}.0\nbolt==1.{n}\nunused-{n}==1.0\n"}.items()})
        desk.type("run all --tests given")
        assert seen(desk) == {f"s{n:03}": list_versions({"nail": 1 + n % 3}) for n in range(count)}
        log = node.tail(1 << 28)
        assert (log.count("step=resolve"), log.count("env_built")) == (1 + 3, 1 + 3)  # The first is pytest alone.


@pytest.mark.soak
def test_a_class_of_300_on_three_nodes(tmp_path: Path, index: Index) -> None:
    def count_built() -> list[int]:
        return [node.tail(1 << 26).count("env_built") for node in mesh.nodes]

    cases = list(CASES.values())
    with Mesh(tmp_path, 3, ["--slots", "1"], start=False) as mesh:
        for node in mesh.nodes:
            node.env, node.is_warm = node_variables(index), False
        desk = Desk(mesh.start()[0], tmp_path)
        desk.write({f"given/{path}": text for path, text in TESTS.items()})
        desk.write({f"frozen/s{n:03}/{path}": text for n in range(300) for path, text in
                    {"work.py": f"import loom # {n}", "requirements.txt": f"{FROZEN}unused-{n}==1.0\n"}.items()})
        desk.type("run frozen --tests given")
        assert desk.marks == [20] * 300 and set(seen(desk).values()) == {SET}
        assert count_built() == [2] * 3  # pytest alone, and the instructor's set
        for n in range(300):
            files = {"work.py": "", **cases[n % len(cases)][0]}
            desk.write({f"varied/s{n:03}/{path}": text + (f"# {n}\n" if path == "work.py" else f"mordant<{n + 3}\n"
                                                          if text == FROZEN else "") for path, text in files.items()})
        desk.type("run varied --tests given")
        assert desk.marks == [20] * 300
        assert seen(desk) == {f"s{n:03}": cases[n % len(cases)][1] for n in range(300)}
