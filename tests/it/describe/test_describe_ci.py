"""A GitHub workflow adds packages, a Python and options; paths are only quoted. tests_require may be out of date."""
from __future__ import annotations

import shlex
from pathlib import Path
from typing import Any

import pytest
from describing import describe
from plugin_runs import write

pytestmark = pytest.mark.harmless

FLAGS = "3.11 3.13 3.12 3.9 --as-author"
TEST = "import six\ndef test_it(mocker): pass\n"
FILES = {"tests/test_a.py": TEST, "lab/test_b.py": TEST,
         "pyproject.toml": '[project]\nname = "shop"\nversion = "1"\ndependencies = ["six"]\n'
                           '[project.optional-dependencies]\nfast = ["ujson"]\ntest = ["pytest"]\n'}
CONFTEST = "def pytest_addoption(parser): parser.addoption('--runslow', action='store_true')\n"
BOTH = "-m 'not slow' --runslow"


def list_arguments(found: dict[str, Any]) -> str:
    command = (found["run"] or {}).get("command", {})
    return shlex.join(sum(command.get("plugins", {}).values(), []) + command.get("args", []))


def with_job(root: Path, *steps: str, job: str = "", flags: str = FLAGS) -> dict[str, Any]:
    text = "jobs:\n  test:\n" + job + "    steps:\n" + "".join(f"      - {step}\n" for step in steps)
    write(root, {**FILES, ".github/workflows/ci.yml": text})
    return describe(str(root), flags.split())


def longest(found: dict[str, Any]) -> list[str]:
    return str((found["grouped"] or found["full"] or found["requirements"])["text"]).split()


@pytest.mark.parametrize("flags, added", [(FLAGS, ["pytest-mock>=3"]), (FLAGS.replace("--as-author", ""), []),
                                          (FLAGS.replace("--as-author", "--given"), [])])
def test_needed_packages_are_added(tmp_path: Path, flags: str, added: list[str]) -> None:
    install = "run: python -m pip install -U pip flake8 'pytest-mock>=3' six==1.0 -r other.txt . ${{ matrix.django }}"
    found = with_job(tmp_path, install, "run: pytest", flags=flags)
    assert (found["of_job"]["text"].split() if found["of_job"] else longest(found)) == ["pytest", *added, "six"]


@pytest.mark.parametrize("versions, wanted", [
    ("'3.12'", "3.12"), ("'3.10'", "3.11"), ("'3.13', '3.12'", "3.12"), ("'3.13', '3.9'", "3.11")])
def test_the_oldest_python_is_preferred_if_all_are_newer(tmp_path: Path, versions: str, wanted: str) -> None:
    """With "3.x" among them, the job does not declare its versions."""
    found = with_job(tmp_path, "with: {python-version: '${{ matrix.py }}'}", "run: pytest",
                     job="    strategy: {matrix: {py: [%s], include: [{py: 3.x}]}}\n" % versions)
    assert found["python"] == wanted and not found["is_python_declared"]
    assert ("--python" in str(found["notes"])) == (wanted != "3.11")


@pytest.mark.parametrize("steps, options", [
    (["run: pytest tests --cov shop -q"], "--path tests"),
    (["run: pip install -e '.[test,fast]'", "run: coverage run -m pytest"], None),
    (["run: uv sync --all-extras", "run: uv run pytest"], None),
    (["run: cd lab && python -m pytest"], "--path lab"),
    (["{run: pytest test_a.py, working-directory: tests}"], "--path tests/test_a.py"),
    (["run: pip install .[test]", "run: pytest -v tests lab/ --junitxml out.xml"], None), (["run: pytest ."], None)])
def test_the_command_is_quoted_and_not_followed(tmp_path: Path, steps: list[str], options: str | None) -> None:
    found = with_job(tmp_path, *steps)
    assert found["candidates"] == ["lab/test_b.py", "tests/test_a.py"]
    assert ("ujson" in str(found["extended"])) == any("fast" in step or "--all-extras" in step for step in steps)
    assert [note.partition("the closest options are ")[2] for note in found["notes"]] == ([options] if options else [])


@pytest.mark.parametrize("listed, wanted", [("pytest\n", ["pytest", "pytest-mock", "six"]),
                                            ("", ["pytest-mock", "pytest-pep8", "six", "sphinx"])])
def test_tests_require_is_for_developers_if_another_list_has_pytest(tmp_path: Path, listed: str,
                                                                    wanted: list[str]) -> None:
    setup = \
        "from setuptools import setup\nsetup(name='a', tests_require=['pytest-pep8', 'pytest-mock', 'six', 'sphinx'])\n"
    write(tmp_path, {"setup.py": setup, "requirements.txt": listed, "test_a.py": TEST})
    assert sorted(longest(describe(str(tmp_path), FLAGS.split()))) == wanted


@pytest.mark.parametrize("command, applied, quoted", [
    ("pytest -m 'not slow' --cov shop -qs", "-m 'not slow'", None), ("uv run pytest --runslow", "--runslow", None),
    ("pytest -W error -W ignore::UserWarning", "-W error -W ignore::UserWarning", None),
    ("pytest --ignore lab -p no:randomly -p absent", "--ignore lab -p no:randomly", "-p absent"),
    ("pytest --doctest-modules tests lab -v", "--doctest-modules tests lab", None),
    ("pytest tests --runslow && pytest lab --runslow", "tests --runslow lab", None),
    ("pytest --doctest-modules --runslow -W error tests", "", "--doctest-modules --runslow -W error"),
    ("pytest --strict-config tests/test_a.py::test_it lab", "", "--strict-config"),
    ("pytest -W error -m a; pytest -W error -m b", "", "-W error"),
    ("pytest -W error -m a; pytest -W error", "-W error", None),
    ("pytest -W error --ignore lab; pytest -W error lab", "", "-W error"),
    ("pytest -k a --strict-config ${{ matrix.more }}", "", "-k a --strict-config …"),
    ("cd tests && pytest --ignore test_a.py -k a ..", "", "--ignore test_a.py -k a"),
    ("cd tests && pytest --doctest-modules -k a ..", "-k a", "--doctest-modules"),
    ("pytest --cov --cov-fail-under=90 -n 2 -x --junitxml /a/b.xml -W error", "-W error", "--cov-fail-under=90"),
    ("pip install pytest-rerunfailures; pytest --reruns 2", "--reruns 2", None),
    ("pytest --reruns 2", "", "--reruns 2"), ("pytest -k a -c absent.ini", "", "-k a -c absent.ini"),
    ("pip install pytest-split; pytest --splits 2 --group 1", "", "--splits 2 --group 1"),
    ("pytest -m ${{ matrix.kind }}", "", "-m …"), ("make test; pytest -m smoke", "", "-m smoke"),
    ("pytest -W error lab; pytest -W error -W ignore tests", "", "-W error"),
    ("pytest --pyargs shop", "", "--pyargs shop"), ("python manage.py test -k a --pdb -v 2", "", "-k a --pdb"),
    ("pytest --other > log; coverage xml -i", "", "--other"), ("uv run --group pytest --locked pytest", "", None),
    ("pytest -m a --asyncio-mode=auto -c pytest.ini && pytest -m b --asyncio-mode=auto -c pytest.ini", "", None),
    ("pytest -s --cov-config .coveragerc --strict-markers --timeout 9 -n auto > log 2>&1", "", None)])
def test_options_apply_or_are_a_caveat(tmp_path: Path, command: str, applied: str, quoted: str | None) -> None:
    write(tmp_path, {"pytest.ini": "[pytest]\naddopts = --strict-markers\n  --timeout=9\nasyncio_mode = auto\n"
                                   "filterwarnings = ignore::UserWarning\n", "conftest.py": CONFTEST})
    found = with_job(tmp_path, "run: " + command)
    assert list_arguments(found) == applied and not (applied and found["simple"])
    assert [(code, note.split("`")[1]) for code, note in zip(found["note_codes"], found["notes"]) if code] == (
        [("other-options", quoted)] if quoted else [])
    found = with_job(tmp_path, "run: " + command, flags=FLAGS + " --has-arguments")
    assert list_arguments(found) == applied and not any(found["note_codes"])


@pytest.mark.parametrize("job, other, flags, applied", [
    ("", "{run: pytest -m slow}", FLAGS, ""), ("", "{run: pytest -m 'not slow'}", FLAGS, "-m 'not slow'"),
    ("", "{run: pytest %s lab}" % BOTH, FLAGS, "-m 'not slow'"), ("", "{run: pytest %s}" % BOTH, FLAGS, BOTH),
    ("env: {KEY: '${{ secrets.KEY }}'}", "", FLAGS, "-m 'not slow'"),
    ("env: {KEY: '${{ secrets.KEY }}'}", "", FLAGS + " --variables=KEY", BOTH),
    ("env: {MODE: 'mongodb://db'}", "", FLAGS, "-m 'not slow'"),
    ("services: {s3: {image: minio}}", "", FLAGS, "-m 'not slow'"),
    ("", "", FLAGS + " --given", ""), ("", "", FLAGS + " --own-command", ""), ("", "", "3.11", "")])
def test_where_options_do_not_apply(tmp_path: Path, job: str, other: str, flags: str, applied: str) -> None:
    write(tmp_path, {"conftest.py": CONFTEST + "import os\nos.getenv('MODE', 'a')\n",
                     ".github/workflows/other.yml": "jobs: {other: {steps: [%s]}}" % other})
    assert list_arguments(with_job(tmp_path, "run: pytest " + BOTH, job=f"    {job}\n", flags=flags)) == applied


SCRIPTS = {"ci/all.sh": "pytest -m slow\n", "ci/outer": "sh ci/all.sh\n", "ci/tidy.sh": "# before pytest\nruff .\n",
           "ci/all.py": "subprocess.run(['pytest'])\n", "ci/action.yml": "runs: {steps: [{run: pytest}]}"}


@pytest.mark.parametrize("step, may_test", [
    *(("run: " + script, True) for script in (
        "make test-slow", "make lint ci", "make", "pdm run all", "bash ci/all.sh", "A=1 ./ci/outer", "nox",
        "uv run ci/all.py", "python -m unittest", "${{ matrix.command }}", "docker compose run tests")),
    ("uses: ./ci", True), ("uses: codecov/codecov-action@v5", False),
    *(("run: " + script, False) for script in (
        "make -s lint docs", "ci/tidy.sh", "ruff check ci/all.py", "coverage xml", "docker run a:latest"))])
@pytest.mark.parametrize("is_other_job", [False, True])
def test_no_option_applies_if_another_step_may_run_tests(tmp_path: Path, step: str, may_test: bool,
                                                         is_other_job: bool) -> None:
    write(tmp_path, {**SCRIPTS, ".github/workflows/z.yml": f"jobs:\n a:\n  steps:\n  - {step}\n" * is_other_job})
    found = with_job(tmp_path, "run: pytest -m 'not slow'", *[step] * (not is_other_job))
    assert list_arguments(found) == ("" if may_test else "-m 'not slow'")
    assert ("other-options" in found["note_codes"]) == may_test


@pytest.mark.parametrize("command, other, flags, applied", [
    ("pytest -W error tests", "steps: [{run: pytest lab}]", "", ""),
    ("pytest -W error tests", "steps: [{run: pytest -W error lab}]", "", "-W error"),
    ("pytest -W error tests", "", " --path=tests", "-W error"),
    ("pytest -W error", "continue-on-error: true, steps: [{run: pytest}]", "", "-W error"),
    ("pytest -W error", "if: false, steps: [{run: make test}]", "", "-W error")])
def test_options_reach_only_modules_that_run_with_them(tmp_path: Path, command: str, other: str, flags: str,
                                                       applied: str) -> None:
    write(tmp_path, {".github/workflows/z.yml": "jobs: {z: {%s}}" % other})
    assert list_arguments(with_job(tmp_path, "run: " + command, flags=FLAGS + flags)) == applied


def test_a_variable_in_a_recipe_counts_like_that_of_the_request(tmp_path: Path) -> None:
    write(tmp_path, {"conftest.py": CONFTEST, "testmesh.ini": "[env]\nKEY = a\n"})
    found = with_job(tmp_path, "run: pytest " + BOTH, job="    env: {KEY: '${{ secrets.KEY }}'}\n")
    assert list_arguments(found) == BOTH


def test_one_cell_of_a_matrix_selects_no_tests(tmp_path: Path) -> None:
    job = "    strategy: {matrix: {m: [fast, slow]}}\n    env: {PYTEST_ADDOPTS: '-m ${{ matrix.m }}'}\n"
    assert list_arguments(with_job(tmp_path, "run: pytest -W error", job=job)) == ""


@pytest.mark.parametrize("command, name, value", [
    ("python -W error -W ignore::UserWarning -m pytest", "PYTHONWARNINGS", "error,ignore::UserWarning"),
    ("pip install pytest-django; pytest --ds=shop.ci", "DJANGO_SETTINGS_MODULE", "shop.ci")])
def test_some_options_become_variables(tmp_path: Path, command: str, name: str, value: str) -> None:
    found = with_job(tmp_path, "run: " + command)
    assert found["run"]["env"] == {name: value} and not any(found["note_codes"])
    write(tmp_path, {"testmesh.ini": f"[env]\n{name} = own\n"})
    assert with_job(tmp_path, "run: " + command)["run"]["env"] == {name: "own"}


@pytest.mark.parametrize("versions, more, wanted, has_caveat", [
    ("3.9", "", "3.9", False), ("3.9, 3.11, 3.12", "", "3.11 3.12 3.9", False), ("3.9, 3.13", "", "3.13 3.9", False),
    ("3.9, 3.x", "", "3.11 3.9", False),
    ("3.7", "", "3.11 3.13 3.12 3.9", True), ("3.9", "--python=3.12", "3.12", False),
    ("3.x", "--as-of=2024-06-01", "3.11 3.12 3.9", False), ("3.x", "--as-of=2021-09-01", "3.9", False),
    ("3.9, 3.13", "--as-of=2024-06-01", "3.9", False), ("3.13, 3.12", "--as-of=2021-09-01", "3.12", False)])
def test_the_job_names_the_candidates_and_a_date_caps_them(tmp_path: Path, versions: str, more: str, wanted: str,
                                                           has_caveat: bool) -> None:
    found = with_job(tmp_path, "with: {python-version: '${{ matrix.py }}'}", "run: python -m unittest",
                     job="    strategy: {matrix: {py: [%s]}}\n" % versions, flags=FLAGS + " " + more)
    assert [found["python"], *found["other_pythons"]] == wanted.split()
    assert ("other-python" in found["note_codes"]) == has_caveat


@pytest.mark.parametrize("script, added", [
    ("pip install -r ci/all.txt && pytest", "pytest-mock"),
    ("cd ci && uv pip sync all.txt && pytest ..", "pytest-mock"),
    ("if [ -f ci/all.txt ]; then pip install -Ur ci/all.txt; fi; pytest", "pytest-mock"),
    ("pytest && pip install .[fast] -r ci/all.txt", ""), ("pytest lab && pip install .[fast] && pytest", "ujson"),
    ("uv sync --all-extras --no-extra fast --no-extra test && uv run pytest", ""),
    ("uv run --extra fast --with pytest-cov,faker pytest", "faker pytest-cov ujson"),
    ("uv run pytest -r a --extra fast", ""), ("poetry install -E 'fast test' --with ci && pytest", "faker ujson"),
    *((command + " && make test", "ujson") for command in (
        "pytest --version && pip show pytest && uv -q sync --all-extras", "python -mpip -q install .[fast]",
        "poetry -C . export --all-extras", "uv pip compile pyproject.toml --extra fast", "$PIP install -e .[fast];",
        "uv run ${{ a && b }} --with-editable . --extra fast pytest", "uvx --with .[fast] pytest",
        "bash -c 'poetry run pip install .[fast] && pytest'")),
    ("pip install ./lab[fast] && pytest", ""),
    ("pdm install -G :all --without ci && pytest", "ujson"), ("uv sync --all-groups && pytest", "faker")])
def test_the_job_only_adds_packages(tmp_path: Path, script: str, added: str) -> None:
    with_job(tmp_path, "run: " + script)
    write(tmp_path, {"ci/all.txt": "six==1.0\nsphinx\npytest-mock \\\n  --hash=sha256:" + "0" * 64,
                     "pyproject.toml": FILES["pyproject.toml"] + '[dependency-groups]\nci = ["faker", "ruff"]\n'})
    found = describe(str(tmp_path), FLAGS.split())
    added_by_job = found["of_job"] or found["extended"]
    lines = added_by_job["text"].split() if added_by_job else longest(found)
    assert sorted(lines) == sorted(["pytest", "six", *added.split()])


@pytest.mark.parametrize("key", ['registry = "%s"', "registry = '%s'", '"registry"="%s"'])
def test_the_index_of_a_lock_is_found_in_any_quotes(tmp_path: Path, key: str) -> None:
    url = "https://packages.invalid/simple"
    write(tmp_path, {**FILES, "uv.lock": 'version = 1\n[[package]]\nname = "six"\nversion = "1.0"\n'
                                         "source = { %s }\n" % (key % url)})
    assert [row["value"] for row in describe(str(tmp_path), FLAGS.split())["requirements"]["rows"]] == [url]


def test_no_note_denies_an_installed_list(tmp_path: Path) -> None:
    write(tmp_path, {f"{part}/{path}": text for part in ("client", "server")
                     for path, text in {"requirements.txt": "six\n", "test_a.py": TEST}.items()})
    found = describe(str(tmp_path), FLAGS.split())
    assert longest(found) == ["six"] and "not installed" not in str(found["notes"])


@pytest.mark.parametrize("main, side, wanted", [
    ("3.12", "steps: [{with: {python-version: 3.11}}, {run: cd tests && pytest}]", "3.12"),
    ("3.9", "continue-on-error: true, steps: [{with: {python-version: 3.12}}, {run: pytest}]", "3.9"),
    ("3.9", "steps: [{with: {python-version: 3.11}}, {run: make test}]", "3.9")])
def test_a_side_job_does_not_choose_the_python(tmp_path: Path, main: str, side: str, wanted: str) -> None:
    write(tmp_path, {".github/workflows/a.yml": "jobs: {side: {%s}}" % side})
    assert with_job(tmp_path, "with: {python-version: %s}" % main, "run: pytest")["python"] == wanted


def test_the_extras_do_not_depend_on_the_lists_of_the_job(tmp_path: Path) -> None:
    write(tmp_path, {"a.txt": "faker\n", "b.txt": "mock\n"})
    found = with_job(tmp_path, "run: pip install .[fast] -r a.txt",
                     "{if: runner.os == 'Windows', run: pip install -r b.txt}", "run: pytest")
    assert found["extended"]["text"] == "pytest\nsix\nujson\n" == found["of_job"]["text"][len("faker\n"):]
