"""The model of test_random_installs.py agrees with uv, and its judge finds the faults that it is there for."""
from __future__ import annotations

import re
import shutil
import subprocess
from typing import Any

import pytest
from installs.files import mark_for
from installs.index import ModelIndex
from installs.judge import AGED, Judge, Result
from installs.model import Line, Release, resolve, versions_of
from installs.scenario import BAD_FOR_PYTEST, Event, Project, Run, Scenario, Unfit

pytestmark = pytest.mark.harmless

INDEX = frozenset({Release("alder", 1, (Line("birch"),)), Release("alder", 2, (Line("birch", ">=", 2),)),
                   Release("birch", 1), Release("birch", 2), Release("cedar", 1, (Line("birch", "<", 2),)),
                   Release("daphne", 1)})
ALDER, NEW, OLD = (Line("alder"),), {"alder": 2, "birch": 2}, {"alder": 1, "birch": 1}
PLAIN, BARE = Project(("alder",), "requirements.txt", ALDER), Project((), "requirements.txt", ())
RELEASE, DAY = Event("release", Release("birch", 3)), Event("hours", count=25)
UNFIT = Unfit(0, "birch", 2, "fails-in-build")


def marked(versions: dict[str, int], notes: str = "", ignored: tuple[str, ...] = ()) -> Result:
    return Result(mark_for(versions, ()), versions, notes, ignored)


def faults(*steps: Event | list[tuple[Project, Result]], nodes: int = 1, **settings: object) -> list[str]:
    scenario = Scenario(0)
    vars(scenario).update({"kind": "class", "first": INDEX, "installers": ["uv"] * nodes, "given": (), "unfit": None,
                           "tests": BARE, **settings})
    judge, found = Judge(scenario), []
    for step in steps:
        if isinstance(step, Event):
            judge.note(step)
        else:
            projects, results = ({str(at): row[column] for at, row in enumerate(step)} for column in (0, 1))
            found += judge.check(Run(0, projects), results)
    return [fault.partition(":")[0] for fault in found]


@pytest.mark.skipif(not shutil.which("uv"), reason="uv is not installed")
def test_uv_chooses_one_of_the_models_solutions() -> None:
    with ModelIndex({}) as index:
        for scenario in map(Scenario, range(20)):
            releases = frozenset(each._replace(form="wheel") for each in scenario.index)
            lines = scenario.projects[0].lines
            index.publish(releases)
            said = subprocess.run(["uv", "pip", "compile", "--no-config", "--no-cache", "--index-url", index.url, "-"],
                                  input="\n".join(map(str, lines)), env={"PATH": "/usr/bin:/bin"}, text=True,
                                  executable=shutil.which("uv"), capture_output=True, check=False)
            chosen = {name: int(version) for name, version in re.findall(r"(?m)^(\w+)==(\d+)", said.stdout)}
            right = list(map(versions_of, resolve(releases, lines)))
            assert chosen in right if right else "No solution" in said.stderr, (scenario, said)


def test_a_failed_build_counts_only_on_a_single_node_and_with_a_note() -> None:
    assert faults([(PLAIN, marked(OLD, "birch"))], unfit=UNFIT, nodes=2) == ["wrong versions"]
    assert faults([(PLAIN, marked(OLD))], unfit=UNFIT) == ["no note"]
    assert not faults([(PLAIN, marked(OLD, "birch"))], unfit=UNFIT)
    assert not faults(Event("release", BAD_FOR_PYTEST), [(PLAIN, marked(OLD, "birch"))], unfit=UNFIT, nodes=2)


def test_a_choice_holds_for_its_list_and_for_a_day() -> None:
    first = [(PLAIN, marked(NEW))]
    assert not faults(first, RELEASE, first)
    assert faults(RELEASE, first) == faults(first, RELEASE, DAY, first) == ["wrong versions"]
    assert not faults(first, RELEASE, DAY, [(PLAIN, marked(NEW, AGED))])
    assert faults(first, RELEASE, [*first, (PLAIN, marked({**NEW, "birch": 3}))]) == ["unequal marks"]


def test_a_missing_mark_needs_a_fault_and_a_zero_needs_an_added_package() -> None:
    bad = Event("release", BAD_FOR_PYTEST)
    assert faults([(PLAIN, Result(None, {}))]) == ["no mark without a fault"]
    assert not faults(bad, [(BARE, Result(None, {})), (PLAIN, Result(0, {}))])
    assert faults(bad, [(BARE, Result(0, {}))]) == ["zero"]
    assert faults([(PLAIN, marked(NEW))], bad, DAY, [(PLAIN, Result(0, {}))]) == ["zero"]


def test_the_instructors_list_decides() -> None:
    pins = Project(("alder",), "setup.cfg", (Line("birch", "==", 1),))
    assert faults([(pins, marked(OLD))], given=ALDER) == ["wrong versions"]
    extra = Project(("alder", "daphne"), "requirements.txt", (Line("cedar"), Line("daphne")))
    assert faults([(extra, marked(NEW))], given=ALDER) == ["wrong versions"]
    noted = marked(NEW, ignored=("birch==1.0",))
    assert not faults([(pins, noted), (extra, marked({**NEW, "daphne": 1}))], given=ALDER)
    assert faults([(pins, marked(NEW))], given=ALDER) == ["wrong note on pins"]


def test_only_marked_projects_must_share_the_instructors_set() -> None:
    settings = {"given": ALDER, "unfit": Unfit(0, "birch", 1, "missing"), "nodes": 2}
    bad = Event("release", BAD_FOR_PYTEST)  # the other node may be sick, so a set without alder is right too
    other = (PLAIN._replace(form="setup.cfg"), marked(NEW))
    assert not faults(bad, [(PLAIN, Result(None, {})), other], **settings)
    assert faults(bad, [(PLAIN, Result(4, {})), other], **settings) == ["unequal instructor's packages"]


def test_an_attempt_replaces_a_deleted_version() -> None:
    first, second = (Event("deletion", each) for each in sorted(INDEX)[:2])
    unmarked = [(PLAIN, Result(None, {}))]
    assert faults([], second, unmarked, kind="assignment", given=ALDER) == ["no mark without a fault"]
    assert not faults([], first, second, unmarked, kind="assignment", given=ALDER)


@pytest.mark.parametrize("imports, changes, cedar, daphne", [
    ("alder", {}, 3, 3),  # the instructor names alder
    ("birch", {}, 1, 1),  # the student's own package needs both
    ("birch", {"dynamic": ("birch",)}, 3, 3),
    ("birch", {"tests": Project(("daphne",), "", ())}, 3, 3),  # cedar 1 needs an older daphne than the tests keep
    ("birch", {"tests": Project(("daphne",), "", (), ("daphne",))}, 1, 1),
    ("birch", {"pin": 2}, 1, 1),  # the pins conflict, and the earlier one stays
    ("birch daphne", {"pin": 2}, 3, 2),  # the imported one stays
    ("birch", {"pin": 3}, 1, 1),  # the set's own version is only preferred
    ("birch daphne", {"pin": 4}, 1, 1),  # the index lacks it
    ("birch", {"is_broken": True}, 3, 3),
])
def test_which_pins_count(imports: str, changes: dict[str, Any], cedar: int, daphne: int) -> None:
    index = frozenset({Release("alder", 1, (Line("cedar"),)), Release("birch", 1, (Line("cedar"),)),
                       Release("cedar", 1, (Line("daphne", "<", 2),), is_broken="is_broken" in changes),
                       Release("cedar", 3, (Line("daphne"),)), *(Release("daphne", version) for version in (1, 2, 3))})
    pins = (Line("cedar", "==", 1), Line("daphne", "==", changes.get("pin", 1)))
    project = Project(tuple(imports.split()), "setup.cfg", (Line("birch"), *pins), changes.get("dynamic", ()))
    for seen in ({"cedar": 1, "daphne": 1}, {"cedar": 3, "daphne": 2}, {"cedar": 3, "daphne": 3}):
        ignored = tuple(str(pin) for pin in pins if not pin.allows(seen[pin.name]))
        result = marked({project.imports[0]: 1, **seen}, ignored=ignored)
        found = faults([(project, result)], first=index, given=ALDER, tests=changes.get("tests", BARE))
        assert found == ([] if seen == {"cedar": cedar, "daphne": daphne} else ["wrong versions"])
