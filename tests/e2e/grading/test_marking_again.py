"""Marking a class or an assignment again loses no tests and no submissions in silence."""
from __future__ import annotations

import csv
import random
from pathlib import Path
from typing import Iterator

import pytest
import zips
from course import STAFF, Course, token_options
from data_folders import WITH_ITS_PYTHON, unpack
from desk import FIXED, GOOD, HALF, Desk
from node import FULL, Node

pytestmark = pytest.mark.ci

READS = "import plot\ndef test_b(): assert plot.B == int(open('%s').read())\n"


@pytest.fixture
def desk(node: Node, tmp_path: Path) -> Desk:
    return Desk(node, tmp_path)


@pytest.mark.soak
def test_files_that_are_gone_and_tests_that_show(desk: Desk) -> None:
    desk.write({"tests/test_plot.py": FIXED, "tests/test_more.py": FIXED, "tests/data/rims.txt": "",
                "tests/testmesh.ini": "[hidden]\ntest_plot.py::test_b = count\n", "sven/plot.py": GOOD})
    desk.type("run class --tests tests")
    desk.type("rerun ID --tests tests")
    assert desk.warnings("tests-changed") == []
    assert "nowhere else: tests/test_more.py;" in desk.type("rerun ID --tests fixed/test_plot.py") and desk.exit_code
    for command in "rerun ID --tests fixed/test_plot.py --force", "rerun ID --changed sven", "show ID", "export ID":
        assert "warning: the new tests replace" in desk.type(command)
    assert [why.partition(": ")[2] for why in desk.warnings("tests-changed")] == ["tests/data/rims.txt"]
    desk.write({"fixed/testmesh.ini": "[hidden]\n"})
    assert "visible to students: tests/test_plot.py::test_b;" in desk.type("rerun ID --tests fixed") and desk.exit_code
    desk.type("rerun ID --tests fixed --force")
    assert desk.exit_code in (0, 1) and desk.warnings("tests-changed") == []


def test_a_pair_of_files_that_is_gone(desk: Desk) -> None:
    desk.write({"mains/nora/main.py": "print(input())", "mains/piet/main.py": "print(1)",
                **{f"{folder}/{number}.{end}": f"{number}\n" for end in ("in", "out")
                   for folder, numbers in (("tests", "12"), ("copy", "12"), ("less", "1")) for number in numbers}})
    desk.type("run mains --tests tests")
    desk.type("rerun ID --tests copy")
    assert desk.marks == [20, 10] and desk.warnings("tests-changed") == []
    assert "nowhere else: 2.in;" in desk.type("rerun ID --tests less")


@pytest.mark.soak
@pytest.mark.parametrize("first, second, place", [("tests", "fixed", "tests/"), ("fixed", "tests", ""),
                                                  ("tests", "unit_tests", "tests/")])
def test_new_tests_take_the_earlier_place(desk: Desk, first: str, second: str, place: str) -> None:
    desk.write({f"class/piet/{place}b.txt": "0", f"class/nora/{place}b.txt": "0"})
    for folder in first, second:
        desk.write({f"{folder}/test_plot.py": READS % (place + "b.txt"), f"{folder}/b.txt": "2",
                    f"{folder}/testmesh.ini": "scale = 20\n", f"{folder}/requirements-dev.txt": "six\n",
                    f"{folder}/conftest.py": "import six\n", f"{folder}/zoo/requirements.txt": ""})
    desk.type(f"run class --tests {first} --solution solution")
    assert "like the previous tests" in desk.type(f"rerun ID --tests {second}")
    assert desk.marks == [20, 0] and desk.warnings("tests-changed") == []


def test_they_move_if_a_warning_advised_it(desk: Desk) -> None:
    for folder in "tests", "fixed":
        desk.write({f"{folder}/test_plot.py": READS % "data/b.txt", f"{folder}/data/b.txt": "2"})
    assert "in a folder with another name" in desk.type("run class --tests tests --solution solution")
    desk.type("rerun ID --tests fixed")
    assert desk.marks == [20, 0] and desk.warnings("tests-changed") == []


def test_tests_that_name_their_folder_stay_in_it(desk: Desk) -> None:
    for folder in "first", "tests":
        desk.write({f"{folder}/test_plot.py": "from tests import helper\n" + FIXED, f"{folder}/helper.py": ""})
    desk.type("run class --tests first")
    desk.type("rerun ID --tests tests")
    assert desk.marks == [20, 10]


def test_a_layout_of_their_own_stays_with_a_warning(desk: Desk) -> None:
    desk.write({"whole/tests/test_plot.py": READS % "b.txt", "whole/b.txt": "2"})
    desk.type("run class --tests first")
    assert "are gone: test_plot.py" in desk.type("rerun ID --tests whole")
    assert desk.marks == [20, 0]


@pytest.mark.parametrize("newer, forked, lacks", [("--tests fixed", "--changed ulla", "the corrected tests"),
                                                  ("--changed ulla", "--tests fixed", "the submission of ulla")])
def test_a_rerun_that_would_drop_later_work_is_refused(desk: Desk, newer: str, forked: str, lacks: str) -> None:
    desk.write({"ulla/plot.py": GOOD})
    desk.type("run class --tests first")
    first = desk.id
    desk.type("rerun ID " + newer)
    second = desk.id
    assert f"would drop {lacks}; rerun the latest evaluation, {second}," in desk.refusal(f"rerun {first} {forked}")
    desk.type(f"rerun {first} {forked} --force")
    forced = desk.id
    for command in "rerun ID --failed", f"rerun {forced} --failed":  # the dropped work stays dropped
        assert "warning" not in desk.type(command).replace("warning: no sandbox", "") and desk.exit_code < 2
    for cure in f"rerun ID {newer}", f"rerun {second} {forked}", f"rerun {first} {newer} {forked}":
        desk.type(cure)
        assert desk.marks == [20, 10, 20] and desk.exit_code < 2


def test_a_second_late_student_in_the_same_folder(desk: Desk) -> None:
    desk.write({"monday/extensions/ulla/plot.py": HALF, "tuesday/extensions/Ulla/plot.py": GOOD,
                "friday/extensions/veit/plot.py": HALF})
    desk.type("run class --tests fixed")
    for day in "monday", "monday", "tuesday":
        desk.type(f"rerun ID --changed {day}/extensions")
    assert desk.marks == [20, 20, 10]
    assert "extensions/veit would replace extensions/Ulla" in desk.refusal("rerun ID --changed friday/extensions")
    desk.type("rerun ID --changed friday/extensions/veit")
    assert desk.marks == [20, 20, 10, 10]
    desk.type("rerun ID --changed friday/extensions --force")
    assert desk.marks == [10, 20, 10, 10]


def test_a_second_late_student_in_a_deeper_folder(desk: Desk) -> None:
    desk.write({"monday/extensions/week3/ulla/plot.py": GOOD, "friday/extensions/week3/veit/plot.py": HALF})
    desk.type("run class --tests fixed")
    desk.type("rerun ID --changed monday/extensions")
    assert "week3/veit would replace extensions/week3/ulla" in desk.refusal("rerun ID --changed friday/extensions")


@pytest.mark.parametrize("student, first, second", [("piet", "draft", "final"), ("ulla", "hw3", "hw3-fixed"),
                                                    ("ulla", "hw_v1", "hw_v2")])
def test_a_student_corrects_late_work_in_another_folder(desk: Desk, student: str, first: str, second: str) -> None:
    desk.write({f"monday/{student}/{first}/plot.py": "A = B = 0\n", f"friday/{student}/{second}/plot.py": GOOD})
    desk.type("run class --tests fixed")
    for day, mark in ("monday", 0), ("friday", 20):
        desk.type(f"rerun ID --changed {day}/{student}")
        assert desk.marks[-1] == mark


def write_steps(desk: Desk, folder: str, command: str, minutes: float) -> None:
    desk.write({f"{folder}/.github/classroom/autograding.json":
                '{"tests": [{"name": "%s", "run": "%s", "timeout": %g}]}' % (folder, command, minutes)})


@pytest.mark.soak
@pytest.mark.parametrize("setting, option", [("1s", ""), ("", "--test-timeout 1s")])
def test_a_short_time_limit_outlasts_that_of_a_format(desk: Desk, setting: str, option: str) -> None:
    for folder, command in ("old", "true"), ("new", "true"), ("newer", "sleep 600"):
        write_steps(desk, folder, command, 10)
    if setting:
        desk.write({"old/testmesh.ini": f"test_timeout = {setting}\n"})
    desk.type(f"run class --tests old {option}")
    for command in "rerun ID --tests new", "rerun ID --project nora", "rerun ID --tests newer":
        shown = desk.type(command)
        assert "test_timeout differs" not in shown and "the default is" not in shown
    assert setting or "test_timeout stays 1 s, as you set it for the earlier tests" in shown
    assert "within 1 s (test_timeout)" in desk.output(f"tests {desk.id} --failed")


@pytest.mark.soak
@pytest.mark.parametrize("setting, option", [("600s", ""), ("20s", ""), ("", "--test-timeout 600s")])
def test_the_time_limit_outlasts_that_of_a_format(desk: Desk, setting: str, option: str) -> None:
    for folder in "old", "new":
        write_steps(desk, folder, "python3 plot.py", 1)
    if setting:
        desk.write({"old/testmesh.ini": f"test_timeout = {setting}\n"})
    desk.type(f"run class --tests old {option}")
    assert "test_timeout differs" not in desk.type("rerun ID --tests new") and desk.marks == [20, 20]


def test_a_note_says_that_a_removed_time_limit_stays(desk: Desk) -> None:
    desk.write({"first/testmesh.ini": "test_timeout = 20s\n", "fixed/testmesh.ini": "scale = 20\n"})
    desk.type("run class --tests first")
    assert "test_timeout stays 20 s" in desk.type("rerun ID --tests fixed")
    desk.write({"fixed/testmesh.ini": "test_timeout = 20s\n"})
    assert "test_timeout" not in desk.type("rerun ID --tests fixed")


def test_the_limit_of_a_format_ends_with_the_format(desk: Desk) -> None:
    write_steps(desk, "old", "python3 plot.py", 0.01)
    desk.write({"fixed/test_slow.py": "import plot, time\ndef test_slow(): time.sleep(1)\n"})
    desk.type("run class --tests old")
    assert "test_timeout differs" in desk.type("rerun ID --tests fixed --force") and desk.marks == [20, 13.33]


def test_a_changed_limit_of_a_format_applies(desk: Desk) -> None:
    write_steps(desk, "old", "true", 1)
    write_steps(desk, "lower", "sleep 600", 0.01)
    write_steps(desk, "higher", "sleep 1; python3 plot.py", 1)
    desk.type("run class --tests old")
    shown = desk.type("rerun ID --tests lower")
    assert "test_timeout differs" in shown and "no project finishes it within 0.6 s" in shown
    assert "test_timeout differs" in desk.type("rerun ID --tests higher") and desk.marks == [20, 20]


def test_a_step_with_a_shorter_limit_is_not_blamed_on_a_marker(desk: Desk) -> None:
    write_steps(desk, "old", "sleep 600", 0.01)
    desk.type("run class --tests old --test-timeout 60s")
    assert "within 0.6 s (the test's own limit)" in desk.output(f"tests {desk.id} --failed")


def test_a_student_is_not_blamed_for_a_typo_in_the_instructors_list(desk: Desk) -> None:
    desk.write({"fixed/requirements.txt": "idna=>1\nsix=1.17\n", "class/piet/requirements-test.txt": "six=>1\n"})
    shown = desk.type("run class --tests fixed")
    assert "nora, piet: the instructor's requirements.txt line 1: left out" in shown
    assert "the instructor's requirements.txt line 2: pip would refuse" in shown
    assert "instructor's requirements-test.txt" not in shown


def test_show_and_logs_lead_to_an_instructors_test_that_hangs(desk: Desk) -> None:
    desk.write({"fixed/test_slow.py": "import plot, time\ndef test_slow(): time.sleep(0 if plot.B else 600)\n"})
    desk.type("run class/nora --tests fixed")
    assert "--failed" not in desk.output("show ID")
    desk.type("run class/piet --tests fixed/test_slow.py --test-timeout 1s")
    assert f"`testmesh tests {desk.id} --failed --detail`" in desk.output("show ID")
    assert desk.output("logs ID").rstrip().endswith("Stopped at a time limit.")


@pytest.fixture(scope="module")
def school(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    folder = tmp_path_factory.mktemp("school")
    with Node(folder, *token_options(folder), is_warm=True) as running:
        yield running


def test_an_assignment_says_what_its_new_tests_lose(school: Node, tmp_path: Path) -> None:
    desk = Desk(school, tmp_path, STAFF)
    desk.write({"tests/test_plot.py": FIXED, "tests/more.txt": "", "roster.csv": "name\nnora\npiet\n"})
    desk.output("assignment new lost --tests tests --roster roster.csv")
    desk.output("assignment add lost class")
    for command in ("assignment tests lost fixed --dry-run", "assignment tests lost fixed", "assignment show lost",
                    "export lost"):
        lines = {line for line in desk.output(command).splitlines() if line.endswith("gone: tests/more.txt")}
        assert [line.split()[0] for line in lines] == ["warning:"], command


def test_students_do_not_see_the_warning(school: Node) -> None:
    course = Course.create(school, STAFF, {"test_plot.py": FIXED, "answers.txt": "", "test_answers.py": FIXED},
                           "Ana\n")
    tests = [("tests", "tests.zip", zips.of_files({"test_plot.py": FIXED}))]
    response = course.ask("POST", course.path + "/tests?force=1", tests).json()
    assert "answers.txt" in response["warnings"][0] and "test_answers.py" in str(response["notes"])
    course.hand_in("Ana", {"plot.py": GOOD})
    course.wait_marked()
    page = course.get("/attempts", "Ana")
    assert "answers." not in str([page, course.get(f"/evaluation/{page['history'][-1]['evaluation']}", "Ana")])


def test_a_mark_that_is_not_published_is_no_fault_of_the_mesh(school: Node, tmp_path: Path) -> None:
    tests = {"test_plot.py": FIXED, "testmesh.ini": "[hidden]\ntest_plot.py::test_b = count\n"}
    course = Course.create(school, STAFF, tests, "Ana\n")
    course.hand_in("Ana", {"plot.py": GOOD})
    course.wait_marked()
    desk = Desk(school, tmp_path, course.links["Ana"])
    shown = desk.output("show " + course.get("/attempts", "Ana")["history"][-1]["evaluation"])
    assert "no mark shown: some tests are hidden" in shown and "fault" not in shown and desk.exit_code == 0


def test_the_attempts_may_advise_a_move(school: Node, tmp_path: Path) -> None:
    desk = Desk(school, tmp_path, STAFF)
    reader = "def read(): return open('data/b.txt').read()\n"
    desk.write({"roster.csv": "name\nnora\npiet\n", "class/nora/plot.py": reader, "class/piet/plot.py": reader})
    for folder in "tests", "fixed":
        desk.write({f"{folder}/test_plot.py": "import plot\ndef test_it(): plot.read()\n", f"{folder}/data/b.txt": ""})
    desk.output("assignment new moved --tests tests --roster roster.csv")
    desk.output("assignment add moved class")
    assert export(desk, "moved") == {"nora": 0, "piet": 0}
    desk.output("assignment tests moved fixed")
    assert export(desk, "moved") == {"nora": 20, "piet": 20}


def export(desk: Desk, name: str) -> dict[str, float]:
    desk.output(f"watch {name}")
    said = desk.output(f"export {name} -o marks.csv")
    assert (desk.folder / "marks.csv").exists(), said
    rows = csv.DictReader((desk.folder / "marks.csv").read_text("utf-8-sig").splitlines())
    (desk.folder / "marks.csv").unlink()
    return {row["project"]: float(row["mark"]) for row in rows}


def draw_tests(dice: random.Random) -> dict[str, str]:
    """They read a file of which each student has an outdated copy."""
    test = "import plot\ndef test_it(): assert plot.N >= int(open('tests/bounds.txt').read()[%d])\n"
    return {"bounds.txt": "0" + "".join(dice.choices("123456789", k=3)),
            "testmesh.ini": f"[points]\ntest_0.py = {dice.randint(1, 3)}\n",
            **{f"test_{number}.py": test % number for number in range(dice.randint(2, 4))}}


@pytest.mark.parametrize("seed", range(12 if FULL else 1))
@pytest.mark.parametrize("kind", ["class", "assignment"])
def test_any_sequence_ends_as_one_fresh_run(school: Node, tmp_path: Path, kind: str, seed: int) -> None:
    dice, desk, name = random.Random(seed), Desk(school, tmp_path, STAFF), f"{kind}-{seed}"
    students, tests, adjusted = ["nora", "piet", "sven", "ulla", "veit"], draw_tests(dice), {}

    def hand_in(folder: str, chosen: list[str]) -> None:
        for student in chosen:
            files = {"plot.py": f"N = {dice.randrange(10)}\n", "tests/bounds.txt": "0000"}
            desk.write({f"{top}/{student}/{path}": text for path, text in files.items() for top in (folder, "all")})

    def write_tests(folder: str) -> None:
        desk.write({f"{folder}/{path}": text for path, text in tests.items()})

    hand_in("class", students[:3])
    write_tests("tests")
    desk.write({"roster.csv": "\n".join(["name", *students])})
    if kind == "class":
        late, correct = f"rerun {name} --changed", f"rerun {name} --tests"
        desk.output(f"run class --tests tests --name {name}")
    else:
        late, correct = f"assignment add {name}", f"assignment tests {name}"
        desk.output(f"assignment new {name} --tests tests --roster roster.csv")
        desk.output(f"{late} class")
    for step, action in enumerate(dice.sample(["late", "adjust", "correct"] * 3, 7)):
        if action == "late":
            hand_in(f"{step}/late", dice.sample(students, dice.randint(1, 2)))
            desk.output(f"{late} {step}/late")
        elif action == "adjust":
            student = dice.choice(sorted(export(desk, name)))
            adjusted[student] = dice.randrange(21)
            desk.output(f"adjust {name} {student} {adjusted[student]} --comment Agreed")
        else:
            tests, folder = draw_tests(dice), f"{step}/{dice.choice(('tests', 'fixed', 'v2'))}"
            write_tests(folder)
            desk.output(f"{correct} {folder} --force")  # they may have fewer modules
    write_tests("last/tests")
    desk.output(f"run all --tests last/tests --name fresh-{name}")
    assert export(desk, name) == {**export(desk, f"fresh-{name}"), **adjusted}


@pytest.mark.soak
def test_a_time_limit_of_0_3_outlasts_several_reruns(tmp_path: Path) -> None:
    """0.3.0 has stored `run class --tests first --test-timeout 200s`."""
    stored = unpack("cases/format-5-time-limit", tmp_path)
    with Node(tmp_path, env=WITH_ITS_PYTHON) as node:
        desk = Desk(node, tmp_path / "desk")
        desk.id = stored["id"]
        for folder in "fixed", "first":
            assert "test_timeout differs" not in desk.type(f"rerun ID --tests {folder}")
        assert desk.marks == [10, 10] and "test_timeout stays 200 s" in desk.type("rerun ID --tests fixed")
