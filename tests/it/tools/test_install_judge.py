"""The model of test_random_installs.py agrees with uv, and its judge finds the faults that it is there for."""
from __future__ import annotations

import re
import shutil
import subprocess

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


def marked(versions: dict[str, int], notes: str = "") -> Result:
    return Result(mark_for(versions, ()), versions, notes)


def faults(*steps: Event | list[tuple[Project, Result]], nodes: int = 1, **settings: object) -> list[str]:
    scenario = Scenario(0)
    vars(scenario).update({"kind": "class", "first": INDEX, "installers": ["uv"] * nodes, "given": (), "unfit": None,
                           **settings})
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
    assert not faults([(pins, marked(NEW)), (extra, marked({**NEW, "daphne": 1}))], given=ALDER)
