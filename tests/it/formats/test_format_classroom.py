"""autograding.json, classroom.yml and Classroom 50, under plain pytest."""

import json
import random
import re

import pytest

import classrooms
import formats
from classrooms import SUBMISSIONS, autograding, python_grader, workflow

pytestmark = pytest.mark.ci

YML = ".github/workflows/classroom.yml"

# The points that the original actions give; no package index has them. Those of Classroom 50 follow its runner's rules.
POINTS = [
    ("AUTOGRADING", "good", [1, 2, 3, 0, 5, 0]), ("AUTOGRADING", "crlf", [1, 2, 3, 0, 0, 0]),
    ("AUTOGRADING", "exits", [0, 0, 0, 0, 0, 0]),
    ("WORKFLOW", "good", [1, 2, 3, 8]), ("WORKFLOW", "crlf", [0, 2, 3, 6]), ("WORKFLOW", "exits", [0, 0, 0, 0]),
    ("FIFTY", "crlf", [1, 2, 0, 2]), ("FIFTY", "exits", [1, 2, 3, 0]),
]


@pytest.mark.parametrize("assignment, student, points", POINTS)
def test_each_test_has_the_points_of_the_original(tmp_path, assignment, student, points):
    surveyed = formats.survey(tmp_path, getattr(classrooms, assignment))
    assert len(surveyed.report["modules"]) == 1 and surveyed.report["warnings"] == []
    assert [result.earned for result in surveyed.run(SUBMISSIONS[student]).values()] == pytest.approx(points)


@pytest.mark.parametrize("case", classrooms.PYTHON_GRADER)
def test_the_python_grader_has_the_points_of_the_action(tmp_path, case):
    """Unlike the action, it uses neither a student's pytest.py nor a student's tests."""
    setup, tests, points = classrooms.PYTHON_GRADER[case]
    surveyed = formats.survey(tmp_path, {**tests, **python_grader(setup)})
    result, = surveyed.run({**SUBMISSIONS["crlf"], "pytest.py": "", "a/mine_test.py": "1 / 0"}).values()
    assert result.earned == points, result.text
    assert ("these were not run: a/mine_test.py" in str(surveyed.notes)) == bool(points)


def test_the_python_grader_gets_the_variables_of_the_workflow(tmp_path):
    grader = python_grader(env={"PYTHONPATH": "${{ github.workspace }}/lib", "KEY": "${{ secrets.KEY }}"})
    surveyed = formats.survey(tmp_path, {"tests/calc_test.py": classrooms.CALC_TEST, **grader})
    assert surveyed.run({"lib/calc.py": SUBMISSIONS["good"]["calc.py"]})["classroom.yml::calc"].earned == 60
    assert "these variables are not set: KEY" in str(surveyed.report["warnings"])


LISTS = {"a.txt": "-r b.txt", "b.txt": "-r a.txt\r\n-e .[x]  # mine\r\n", "c.txt": "-e lib", "go.sh": "pip install ."}


@pytest.mark.parametrize("setup, lines", [
    ("python3 -m pip install --editable=./", ["-e ."]), ("cd a; cd ..; pip3 install -q '.[a,b]'", ["-e .[a,b]"]),
    ("pip install -r a.txt", ["-e .[x]"]), ("sh go.sh", ["-e ."]), ("pip install git+https://a.invalid/b.git", []),
    ("pip install pytest==8.1", ["pytest==8.1"])])
def test_the_setup_and_the_image_give_the_packages(tmp_path, setup, lines):
    root = formats.survey(tmp_path, {**LISTS, **python_grader(setup)}).lay_out({})
    image = ['pytest~=7.2.2; python_version < "3.12"', 'pytest<9; python_version >= "3.12"'] * ("pytest" not in setup)
    assert formats.load("_survey").survey_project(str(root))[1] == [
        *lines, *image, "pytest-subtests~=0.11.0", "timeout-decorator~=0.5.0", "black<=22.3.0"]


@pytest.mark.parametrize("setup", [
    "pip install -e git+https://a.invalid/b.git", "pip install ./sub", "pip install sub/", "pip install -e sub",
    "pip install dist/*.whl", "pip install -r c.txt", "pip install -t lib .", "cd sub && pip install -e .",
    "python setup.py -q install", "python3 setup.py develop", "poetry install", "python -m pipenv install --dev",
    "uv sync", "uv pip install -e .", "pipx install .", "tox -e py"])
def test_other_installations_are_refused_by_name(tmp_path, setup):
    for tests in (python_grader(setup), autograding({"name": "a", "run": setup})):
        assert "`%s`" % setup.rpartition("&& ")[2] in formats.survey(tmp_path, {**LISTS, **tests}).report["refusal"]


@pytest.mark.parametrize("setup, project, words, is_withheld", [
    ("sh -c 'pip install -e .'", {"setup.py": ""}, "`pip install -e .` did not install", True),
    ("pip install -e .", {"setup.py": ""}, "a build needs a node with a sandbox", True),
    ("pip install -e .", {}, "neither pyproject.toml nor setup.py", False)])
def test_an_installation_that_was_not_made_costs_no_points(tmp_path, setup, project, words, is_withheld):
    result, = formats.survey(tmp_path, autograding({"name": "a", "setup": setup, "run": "false"})).run(project).values()
    assert words in result.text and result.is_withheld == is_withheld


# As `new RegExp(pattern).test(text)` of Node.js.
JAVASCRIPT = [(r"a$", "a\nb", False), (r"a.b", "a\rb", False), (r"a[^]b", "a\nb", True), (r"^\w+$", "é", False),
              (r"a\sb", "a\xa0b", True), (r"a[\s]b", "a\xa0b", True), (r"\Z\e", "Ze", True), (r"x{,2}", "x", False),
              (r"(?<a>.)\k<a>", "xx", True), (r"(?<!a)b", "ab", False), (r"^[\w-.]+$", "a-b.c", True),
              (r"[[$]", "$", True),
              (r"\$\x41\u0042\cJ", "$AB\n", True), (r"a[]", "a", False), (r"[a-c]\.", "b.", True)]


@pytest.mark.parametrize("pattern, text, matches", JAVASCRIPT)
def test_regular_expressions_are_those_of_javascript(pattern, text, matches):
    assert bool(re.search(formats.load("_classroom_files").from_javascript(pattern), text)) == matches


def test_installers_become_requirements_and_do_nothing(tmp_path):
    surveyed = formats.survey(tmp_path, {
        "setup.sh": "#!/bin/sh\npip3 install -r lists/more.txt -e . 'rich>=13' > /dev/null 2>&1\n",
        "lists/more.txt": "six  # old\n-e git+x\n",
        **autograding({"name": "a", "run": ". .venv/bin/activate && .venv/bin/python -c 'import pytest'",
                       "setup": "sudo apt-get install -y python3-pip cowsay && sudo -H python3 -m pip install -U pip "
                                "numpy==2.1 && ./setup.sh && python3 -m venv .venv && .venv/bin/pip install attrs"})})
    assert surveyed.run({"setup.py": ""})["autograding.json::a"].outcome == "passed"
    assert sorted(surveyed.packages) == ["-e .", "attrs", "numpy==2.1", "rich>=13", "six"]
    assert "the commands would install these, which testmesh does not: cowsay, -e git+x" in surveyed.report["warnings"]


@pytest.mark.parametrize("base", ["", "tests/"])
def test_a_template_repository_has_tests_and_starter_files(tmp_path, base):
    template = {"lab/grades.py": "", "lab/grades_test.py": "", "data/a.csv": "", "data/b.csv": "", "run-tests.sh": "",
                **autograding({"name": "a", "run": "pytest"})}
    surveyed = formats.survey(tmp_path, {base + path: text for path, text in template.items()})
    assert surveyed.report["starters"] == ["data", "lab/grades.py"] and surveyed.report["submission"] == "lab"
    assert {path for path in surveyed.tests if path[0] != "."} == {path for path in template if path[0] != "."}


def test_names_are_unique_and_hidden_tests_run_last(tmp_path):
    tests = [{"name": name, "run": "echo %d >> log; cat log; false" % at}
             for at, name in enumerate(["x", "a[1]", "a[1]"])]
    results = formats.survey(tmp_path, autograding(*tests), hidden={"autograding.json::x": "count"}).run({})
    assert [name.partition("::")[2] for name in results] == ["a(1)", "a(1) (2)", "x"]
    assert results["autograding.json::x"].text.endswith("output:\n    1\n    2\n    0")
    assert {result.points for result in results.values()} == {None}


def test_a_preparation_that_fails_fails_all_later_tests(tmp_path):
    text = classrooms.WORKFLOW[YML].replace("echo 7 > seven.txt", "ls missing.c\n        true")
    results = formats.survey(tmp_path, {YML: text}).run(SUBMISSIONS["good"])
    assert len(results) == 4
    assert all(each.text.startswith('the step "Prepare" exits with 2') for each in results.values())


def test_one_assignment_of_a_classroom_is_chosen_and_the_rest_left_out(tmp_path):
    entry = {"slug": "add", "tests": classrooms.FIFTY_TESTS[:1], "test_defaults": {"failure-details": "actual-only"}}
    listing = {"schema": "classroom50/assignments/v1", "assignments": [entry, {"slug": "b"}]}
    tests = {"cs/assignments.json": json.dumps(listing), "cs/roster.csv": "", "cs/autograders/b/check.py": "",
             **{"cs/autograders/add/" + path: text for path, text in classrooms.FIFTY_BUNDLE.items()}}
    assert "with assignment = NAME in testmesh.ini: add, b" in formats.survey(tmp_path, tests).report["refusal"]
    surveyed = formats.survey(tmp_path, tests, {"assignment": "add"})
    assert [path for path in surveyed.tests if not path.startswith(".testmesh")] == [".classroom50-bundle/calc_test.py"]
    assert surveyed.run({"add.py": "print(1)"})["assignments.json::exact"].text == "wrong output\noutput:\n    1"


def changed(old, new):
    assert old in classrooms.WORKFLOW[YML]
    return {**classrooms.WORKFLOW, YML: classrooms.WORKFLOW[YML].replace(old, new)}


@pytest.mark.parametrize("tests, words", [
    ({"autograding.json": '{"tests": [}'}, "is not valid JSON: Expecting value: line 1"),
    (autograding({"name": "a"}), 'test "a": run is missing'),
    (autograding({"name": "a", "run": "x", "points": "many"}), "points must be a number"),
    (autograding({"name": "a", "run": "x", "output": "(", "comparison": "regex"}),
     "output is a regular expression that"),
    (changed("max-score: 1}", "max-score: 1"), "is not valid YAML: line"),
    (changed("input: 1 2", "input: '${{ secrets.X }}'"), "input has an expression of GitHub Actions"),
    (changed("classroom-resources/autograding-python-grader", "other/grader"), 'the step "python" gives points'),
    ({YML: "jobs: {a: {steps: [{uses: education/autograding@v1}]}}"}, "autograding.json, which is missing"),
    (workflow({"uses": "school/autograding@v2"}), "with school/autograding@v2, which testmesh cannot run"),
    (python_grader(before=({"uses": "a/b@v1", "with": {"max-score": 1}},)), "gives points with a/b@v1"),
    ({YML: "jobs: {a: {uses: a/b/.github/workflows/grade.yml@v1}}"}, "workflows/grade.yml@v1, which"),
    (python_grader(before=({"run": "pip install .", "working-directory": "sub"},)), "`pip install .` in sub is not"),
    (python_grader(before=({"run": "pip install .", "if": "x"},)), 'step "step 1": it installs the project'),
    ({**classrooms.FIFTY, "autograder.py": ""}, "autograder.py is a grader of its own"),
    ({"tests.json": classrooms.FIFTY["tests.json"]}, "input-file names in.txt, which is missing"),
])
def test_what_cannot_be_graded_is_refused_with_its_place(tmp_path, tests, words):
    assert words in formats.survey(tmp_path, tests).report["refusal"]


def test_a_missing_compiler_gives_no_marks(tmp_path, monkeypatch):
    monkeypatch.setenv("PATH", str(tmp_path))
    tests = autograding({"name": "a", "setup": "cd src && javac A.java", "run": "true"})
    assert "need javac, which this node does not have" in formats.survey(tmp_path, tests).report["refusal"]


@pytest.mark.parametrize("tests, words", [
    (changed("exact,contains", "contains"), 'test "exact": it has no points'),
    (changed("actions/checkout@v4", "some/action@v1"), "these steps are not run: some/action@v1"),
    (changed("timeout: 1, max-score: 8", "max-score: 8"), "allows a test up to 600 s; here the default is 120 s"),
    ({**classrooms.AUTOGRADING, **classrooms.WORKFLOW}, "autograding.json is ignored"),
    (autograding({"name": "a", "run": "pytest"}), "each student's own copy counts"),
    ({"test_a.py": "", **autograding({"name": "a", "run": "true"})}, "none names test_a.py"),
    (python_grader(before=({"uses": "gradle/upgrade@v1"},)), "these steps are not run: gradle/upgrade@v1"),
    (python_grader("pip install ."), "installs the project in editable form"),
    (python_grader("pip install -c pins.txt six"), "which testmesh does not: -c pins.txt"),
    (autograding({"name": "a", "run": "curl x", "hint": ""}), "may fail for everybody: curl"),
    (autograding({"name": "a", "run": "true", "hint": ""}), "unknown fields are ignored: hint"),
])
def test_what_is_ignored_is_named(tmp_path, tests, words):
    assert words in "\n".join(formats.survey(tmp_path, tests).report["warnings"])


def test_other_workflows_and_the_key_leave_ordinary_tests_alone(tmp_path):
    assert "formats" not in formats.survey(tmp_path, {YML: "jobs: {a: {steps: [{run: pytest}]}}"}).report
    assert formats.survey(tmp_path, classrooms.AUTOGRADING, {"classroom": "no"}).report["modules"] == ["calc_test.py"]


@pytest.mark.parametrize("assignment", ["AUTOGRADING", "WORKFLOW", "FIFTY"])
def test_a_damaged_file_is_read_or_refused(tmp_path, assignment):
    rng = random.Random(39)
    tests = getattr(classrooms, assignment)
    [path] = [path for path in tests if path.endswith((".json", ".yml"))]
    formats.write(tmp_path, tests)
    outcomes = set()
    for _ in range(100):
        parts = re.split(r'("[^"]*"|[\w-]+)', tests[path])
        parts[rng.randrange(1, len(parts), 2)] = rng.choice(["[]", "{}", "null", "-1", "1e999", '""', '"\\u0000"',
                                                             '"\'"',
                                                             "true", "[{}]", '"\\ud800"', '"["'])
        (tmp_path / path).write_text("".join(parts))
        try:
            found = formats.load("classroom").survey(formats.load().Tree(str(tmp_path)))
            assert found is None or found.modules[0].tests
            outcomes.add("read")
        except formats.load().Refusal:
            outcomes.add("refused")
    assert outcomes == {"read", "refused"}
