"""A repository gets the whole configuration of its main test job, or else guesses and a caveat."""
from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest
from describing import describe
from plugin_runs import write

pytestmark = pytest.mark.harmless

FLAGS = "3.11 3.12 3.9 --as-author"
CODE = "import os\ndef test_it(): os.environ['KEY'], os.getenv('DB_HOST', 'db'), os.getenv('MODE', 'live')\n"
POSTGRES = {"services": {"db": {"image": "postgres:16"}}}


def job(*steps: Any, **keys: Any) -> dict[str, Any]:
    return {**keys, "steps": [step if isinstance(step, dict) else {"run": step} for step in steps]}


def with_jobs(root: Path, *jobs: Any, files: dict[str, str] | None = None, flags: str = FLAGS) -> Any:
    workflow = json.dumps({"jobs": {f"job{number}": each for number, each in enumerate(jobs)}}, indent=1)
    write(root, {"tests/test_a.py": CODE, "tests/old/test_b.py": "", ".github/workflows/ci.yml": workflow,
                 **(files or {})})
    return describe(str(root), flags.split())


def list_packages(found: Any) -> str:
    longest = next(filter(None, map(found.get, ("whole", "named", "of_job", "grouped", "full", "requirements"))))
    return " ".join(longest["text"].split())


def variables(found: Any) -> dict[str, str]:
    return dict((found["run"] or {}).get("env", {}))


@pytest.mark.parametrize("first, is_main", [
    (job("pip install six==1", "pytest"), True), (job("pip install six==1", "pytest", **POSTGRES), True),
    (job("pip install six==1", "pytest", **{"continue-on-error": True}), False),
    (job("pip install six==1", "pytest tests/old"), False), (job("pip install six==1", "pytest -m e2e"), False),
    (job("pip install six==1", "pytest -m 'not e2e'"), True),
    (job("pip install six==1", "pytest", **{"runs-on": "windows-latest"}), False),
    (job("pip install six==1", "pytest", **{"runs-on": ["self-hosted", "Windows"]}), False),
    (job("pip install six==1", "pytest", services={"db": {"image": "mysql:8"}}), False)])
def test_the_main_job_gives_the_packages(tmp_path: Path, first: Any, is_main: bool) -> None:
    second = job("pip install six==2", "pytest")
    assert list_packages(with_jobs(tmp_path, first, second)) == ("six==1" if is_main else "six==2")


@pytest.mark.parametrize("events, is_main", [({"schedule": []}, False), (["schedule", "push"], True), ("push", True)])
def test_a_nightly_job_is_not_the_main_one(tmp_path: Path, events: Any, is_main: bool) -> None:
    nightly = json.dumps({"on": events, "jobs": {"a": job("pip install six==1", "pytest")}}, indent=1)
    found = with_jobs(tmp_path, job("pip install six==2", "pytest"), files={".github/workflows/test.yml": nightly})
    assert list_packages(found) == ("six==1" if is_main else "six==2")


@pytest.mark.parametrize("condition, is_main", [
    (False, False), ("${{ false }}", False), ("false && github.ref == 'a'", False),
    ("github.event_name == 'workflow_dispatch'", False), ("${{ 'release' == github.event_name }}", False),
    ("always() && (github.event_name == 'schedule' ||\n github.event_name == 'workflow_dispatch')", False),
    ("""contains(fromJSON('["schedule", "release"]'), github.event_name)""", False),
    ("github.event.schedule == '0 3 * * *'", False), ("github.event.inputs.live == 'true'", False),
    (True, True), ("github.event_name != 'schedule'", True), ("!(github.event_name == 'schedule')", True),
    ("github.event_name == 'schedule' || github.ref == 'refs/heads/main'", True),
    ("github.event_name == 'schedule' && github.repository == 'a/b' || github.event_name != 'schedule'", True),
    ("""contains(fromJSON('["schedule", "push"]'), github.event_name)""", True),
    ("github.event.pull_request.draft == false", True), ("github.event.inputs.skip == ''", True),
    ("!contains(github.event.head_commit.message, 'a && false && (b')", True), ("((", True)])
def test_a_job_that_no_change_starts_is_not_the_main_one(tmp_path: Path, condition: Any, is_main: bool) -> None:
    found = with_jobs(tmp_path, job("pytest", env={"MODE": "a"}, **{"if": condition}), job("pytest"))
    assert ("MODE" in variables(found)) == is_main


@pytest.mark.parametrize("jobs, wanted", [
    ([job("pip install six==1", "make test-web"), job("pip install six==2", "pytest tests/old")], "six==2"),
    ([job("pip install six==1", "./test.sh", "pytest tests/old"), job("pip install six==2", "pytest tests")], "six==2"),
    ([job("pip install six==1", "cd tests/old && make test"), job("pip install six==2", "make test")], "six==2")])
def test_a_script_runs_no_modules(tmp_path: Path, jobs: Any, wanted: str) -> None:
    assert list_packages(with_jobs(tmp_path, *jobs, files={"tools/test_c.py": ""})) == wanted


@pytest.mark.parametrize("command, flags, files, is_main", [
    ("pytest", "", {}, True), ("pytest tests/old", "", {}, False), ("make test", "", {}, False),
    ("pytest", "--absent-service=postgresql", {}, False),
    ("pytest", "", {"testmesh.ini": "[testmesh]\nservices = none\n"}, False)])
def test_services_that_start_break_a_tie(tmp_path: Path, command: str, flags: str, files: Any, is_main: bool) -> None:
    found = with_jobs(tmp_path, job("pytest", env={"MODE": "a"}), job(command, env={"MODE": "b"}, **POSTGRES),
                      files=files, flags=f"{FLAGS} {flags}")
    assert variables(found)["MODE"] == "ab"[is_main] and bool(found.get("repair")) == ("absent" in flags)


@pytest.mark.parametrize("image, is_incomplete", [("postgres", True), ("redis", False), ("mysql", False)])
def test_the_database_of_the_best_job_is_required(tmp_path: Path, image: str, is_incomplete: bool) -> None:
    found = with_jobs(tmp_path, job("pytest"), job("pytest", services={"db": {"image": image}}),
                      flags=FLAGS + " --absent-service=postgresql --absent-service=redis")
    assert ("the job job1 of" in str(found.get("repair"))) == is_incomplete


@pytest.mark.parametrize("other, is_named", [
    (job("pytest tests/test_a.py"), True), (job("pytest tests/old"), False), (job("make test"), False),
    (job("pytest tests/test_a.py", **{"if": False}), False)])
def test_a_note_names_the_job_of_other_modules(tmp_path: Path, other: Any, is_named: bool) -> None:
    found = with_jobs(tmp_path, job("pytest tests/old"), other)
    assert ("tests/test_a.py of the job job1 of" in str(found["notes"])) == is_named


@pytest.mark.parametrize("command", ["nosetests -v", "python -m nose2"])
def test_nose_makes_a_test_job(tmp_path: Path, command: str) -> None:
    assert with_jobs(tmp_path, job("pip install nose2", command, **POSTGRES))["services"]
    assert not with_jobs(tmp_path, job("pip install nose2", command, **POSTGRES), flags="3.11")["services"]


MATRIX = {"strategy": {"matrix": {"py": ["3.9", "3.12"]}}}


@pytest.mark.parametrize("stated, python, tested", [
    (job("pytest", container="python:3.9-slim"), "3.9", [9]),
    (job("pytest", container={"image": "python:${{ matrix.py }}"}, **MATRIX), "3.12", [9, 12]),
    (job("pytest", container="python:latest"), "3.11", None), (job("pytest", container="node:3.9"), "3.11", None),
    (job("uv sync --python 3.9", "uv run pytest -p no:a"), "3.9", [9]),
    (job({"with": {"python-version": "3.11"}}, "uv run -p ${{ matrix.py }} pytest", **MATRIX), "3.12", [9, 12]),
    (job("uv tool run --python 3.9 ruff", "pytest"), "3.11", None),
    (job("uv tool install --python 3.9 ruff", "pytest"), "3.11", None)])
def test_the_python(tmp_path: Path, stated: Any, python: str, tested: list[int] | None) -> None:
    found = with_jobs(tmp_path, stated)
    assert (found["python"], found.get("workflow_pythons")) == (python, tested)
    assert "workflow_pythons" not in with_jobs(tmp_path, stated, flags=FLAGS + " --python=3.11")


def test_all_literal_variables_count(tmp_path: Path) -> None:
    env = {"KEY": "k", "DB_HOST": "localhost", "UNREAD": "u", "OWN": "job", "ASKED": "job", "TOKEN": "${{ secrets.T }}",
           "FORCE_COLOR": "1", "PY_COLORS": "1", "PYTHONWARNINGS": "error", "SLOW": "1"}
    writes = ('echo "MODE=$KEY-test" >> $GITHUB_ENV\necho STEP=early >> "${GITHUB_ENV}"\n'
              'echo "NOW=$(date)" >> $GITHUB_ENV\nif true; then echo A=1 >> $GITHUB_ENV; fi\necho B=1\n'
              '{\n  echo E=1\n  echo "F=2"\n} >> "$GITHUB_ENV"')
    found = with_jobs(tmp_path, job(writes, {"if": "x", "run": "echo C=1 >> $GITHUB_ENV"},
                                    {"run": "pytest", "env": {"STEP": "own"}}, "echo D=1 >> $GITHUB_ENV",
                                    env=env, **POSTGRES), flags=FLAGS + " --variables=ASKED", files={
        "testmesh.ini": "[env]\nOWN = ini\n",
        "tests/test_c.py": "import os, pytest\n@pytest.mark.skipif(not os.getenv('SLOW'))\ndef test(): ...\n"})
    assert variables(found) == {"KEY": "k", "DB_HOST": "localhost", "UNREAD": "u", "OWN": "ini", "MODE": "k-test",
                                "STEP": "own", "E": "1", "F": "2"}
    assert "other-variables" not in found["note_codes"]
    assert any(note.startswith("FORCE_COLOR, PYTHONWARNINGS and PY_COLORS are not taken") for note in found["notes"])


def test_unquoted_booleans_are_lower_case(tmp_path: Path) -> None:
    workflow = "env: {A: True, B: FALSE, C: 'True', D: Yes, E: tRUE}\njobs:\n  a:\n    steps:\n    - run: pytest\n"
    found = with_jobs(tmp_path, files={".github/workflows/ci.yml": workflow})
    assert variables(found) == {"A": "true", "B": "false", "C": "True", "D": "Yes", "E": "tRUE"}


@pytest.mark.parametrize("expression, matrix, value", [
    ("job.services.db.ports[5432]", {}, "5432"), ("job.services.cache.ports['6379']", {}, "6380"),
    ("job.services.db.ports[1]", {}, None), ("matrix.a", {"a": ["x", "y"]}, "x"),
    ("matrix.a.url", {"a": [{"url": "x"}]}, "x"), ("matrix.a", {"include": [{"a": "x"}, {"a": "y"}]}, "x"),
    ("matrix.a", {"a": ["x", "y"], "b": ["1"], "exclude": [{"a": "x", "b": "1"}]}, "y"),
    ("matrix.b", {"a": ["x", "y"], "include": [{"a": "x", "b": "1"}, {"a": "y", "b": "2"}]}, "1"),
    ("matrix.a", {"a": "${{ fromJSON(needs.a.outputs.b) }}"}, None), ("matrix.a || 'z'", {"a": ["x"]}, None)])
def test_ports_and_the_first_cell_are_expanded_in_variables(tmp_path: Path, expression: str, matrix: Any,
                                                            value: str | None) -> None:
    services = {"db": {"image": "postgres", "ports": [5432]}, "cache": {"image": "redis", "ports": ["6380:6379/tcp"]}}
    stated = job("pytest", env={"MODE": "${{ %s }}" % expression}, services=services, strategy={"matrix": matrix})
    assert variables(with_jobs(tmp_path, stated)).get("MODE") == value


def test_a_cell_chooses_the_account_of_a_service_but_no_python_or_package(tmp_path: Path) -> None:
    found = with_jobs(tmp_path, job(
        {"with": {"python-version": "${{ env.PY }}"}}, "pip install six==${{ env.PY }}", "pytest", **MATRIX,
        env={"PY": "${{ matrix.py }}"},
        services={"db": {"image": "postgres", "env": {"POSTGRES_DB": "${{ env.PY }}"}}}))
    assert found["workflow_pythons"] == [9, 12] and "3.9" not in list_packages(found)
    assert found["services"][0]["accounts"] == ["postgres", "3.9"]


@pytest.mark.parametrize("keys, more, flags, server", [
    (POSTGRES, {}, "--absent-service=postgresql", "postgresql"), (POSTGRES, {}, "--absent-service=redis", ""),
    ({}, {}, "", "postgresql"), ({}, {"DB_ENGINE": "django.db.backends.sqlite3"}, "", ""),
    (POSTGRES, {"CACHE": "redis://localhost"}, "", "redis"), (POSTGRES, {"URL": "mysql://a"}, "", "mysql"),
    ({"services": {"db": {"image": "mongo:7"}}}, {}, "", "mongo"),
    ({"services": {"s3": {"image": "bitnami/minio", "ports": ["9000:9000"]}}}, {"S3": "localhost:9000"}, "", "minio"),
    ({"services": {**POSTGRES["services"], "mail": {"image": "mailhog/mailhog"}}}, {}, "", "")])
def test_without_its_servers_the_job_gives_only_guesses(tmp_path: Path, keys: Any, more: Any, flags: str,
                                                        server: str) -> None:
    env = {"KEY": "k", "DB_HOST": "localhost", "UNREAD": "u", **more}
    found = with_jobs(tmp_path, job("pytest", env=env, **keys), flags=f"{FLAGS} {flags}")
    caveats = [note for note, code in zip(found["notes"], found["note_codes"], strict=True) if code]
    assert variables(found) == ({"KEY": "k"} if server else env)
    assert caveats == ["the tests run without DB_HOST of the job job0 of .github/workflows/ci.yml, because these "
                       "servers are not started: " + server] * bool(server)
    assert str(found["notes"]).count("DB_HOST") == 1


@pytest.mark.parametrize("step, more, cause", [
    ("psql -c 'CREATE DATABASE a'", {}, "psql"), ("psql -f schema.sql", {}, "psql"), ("psql -c 'select 1'", {}, ""),
    ("python -m http.server &", {}, "background"), ("true &&\ntrue 2>&1", {}, ""),
    ("mkdir -p /absent/data", {"FILE": "/absent/data/a.db"}, "folder"), ("mkdir -p data", {"FILE": "data/a.db"}, ""),
    ("echo CACHE=redis://localhost >> $GITHUB_ENV", {}, "redis"),
    ("true", {"DB_HOST": "${{ secrets.A }}"}, "secrets DB_HOST")])
def test_variables_that_may_depend_on_a_step_are_withheld(tmp_path: Path, step: str, more: Any, cause: str) -> None:
    stated = job(step, "pytest", env={"MODE": "test", **more}, **POSTGRES)
    found = with_jobs(tmp_path, stated, flags=FLAGS + " --lacks-setup")
    assert ("MODE" in variables(found)) == (not cause)
    assert not cause or cause in found["notes"][found["note_codes"].index("other-variables")]
    assert not cause or not found["setup"]
    given = "CACHE" if "CACHE" in step else "DB_HOST"
    assert "MODE" in variables(with_jobs(tmp_path, stated, flags=f"{FLAGS} --variables={given}"))


def test_a_variable_of_one_test_step_is_not_for_all_tests(tmp_path: Path) -> None:
    first = {"run": "pytest tests/old", "env": {"MODE": "smoke", "BOTH": "1"}}
    found = with_jobs(tmp_path, job(first, "BOTH=1 pytest"))
    assert variables(found) == {"BOTH": "1"} and "MODE is not taken" in str(found["notes"])


@pytest.mark.parametrize("flags, files, command", [
    (FLAGS + " --given", {}, "pytest"), ("3.11", {}, "pytest"),
    (FLAGS + " --tox=none", {"tox.ini": "[testenv]\n"}, "tox")])
def test_where_the_job_gives_only_guesses(tmp_path: Path, flags: str, files: Any, command: str) -> None:
    assert "MODE" not in variables(with_jobs(tmp_path, job(command, env={"MODE": "a"}), files=files, flags=flags))


@pytest.mark.parametrize("flags, is_noted", [("", True), ("--variables=KEY", False)])
def test_one_note_names_the_needed_secrets(tmp_path: Path, flags: str, is_noted: bool) -> None:
    env = dict.fromkeys(("KEY", "MODE", "UNREAD"), "${{ secrets.X }}")
    notes = with_jobs(tmp_path, job("pytest", env=env), flags=f"{FLAGS} {flags}")["notes"]
    assert [note.rpartition(", and add ")[2] for note in notes if "secrets" in note] == ["--env KEY"] * is_noted


def test_a_step_may_hand_a_secret_on(tmp_path: Path) -> None:
    notes = with_jobs(tmp_path, job('echo "KEY=${{ secrets.X }}" >> $GITHUB_ENV', "pytest"))["notes"]
    assert any(note.endswith("add --env KEY") for note in notes)


@pytest.mark.parametrize("steps, whole, shorter", [
    (["pip install -r ci.txt"], "dnspython six six==2", "six==1"),
    ([{"if": "x", "run": "pip install -r ci.txt"}], None, "six==1"),
    (["pip install -r ci.txt", "pip install six==3"], "dnspython six six==3", "six six==3"),
    (["pip install -r ci.txt", "pip install -r requirements.txt"], "dnspython six==1", "six==1"),
    ([".lint/bin/pip install -r ci.txt"], None, "six==1"),
    (["pip install -r requirements.txt"], None, "six==1"),
    (["pip install -U pip setuptools wheel"], None, "setuptools six==1")])
def test_the_lists_of_the_job_are_installed_whole(tmp_path: Path, steps: Any, whole: str | None, shorter: str) -> None:
    files = {"requirements.txt": "six==1\n", "ci.txt": "six==2\ndnspython\n"}
    found = with_jobs(tmp_path, job(*steps, "pytest"), files=files)
    assert ("whole" in found and list_packages(found)) == (whole or False)
    assert list_packages({**found, "whole": None}) == shorter


@pytest.mark.parametrize("steps, wanted", [
    (["-r old.txt", "-U -r any.txt"], "idna==1 six"), (["-r old.txt", "--upgrade six"], "idna==1 six"),
    (["-r outer.txt", "-qUr any.txt"], "idna==1 six"), (["six==1", "-U -r any.txt"], "idna==1 six"),
    (["-r requirements.txt", "-U 'idna<9'"], "idna idna<9"),
    (["-r old.txt", "-U 'six>2'", "six==2"], "idna==1 six==2"),
    (["-r old.txt", "-r any.txt"], "idna==1 six==1"), (["-U six", "-r old.txt"], "idna==1 six==1"),
    (["-U -r old.txt six"], "idna==1 six==1"), (["-r old.txt", "-U six", "-r outer.txt"], "idna==1 six==1"),
    (["-r old.txt", "-U -c old.txt six"], "idna==1 six==1"), (["-r old.txt", "-U pip"], "idna==1 six==1"),
    (["-r old.txt", "-U six || pip list"], "idna==1 six==1"), (["-U idna"], "idna==1")])
def test_a_list_never_narrows_a_package_that_is_upgraded_later(tmp_path: Path, steps: Any, wanted: str) -> None:
    files = {"requirements.txt": "idna==1\n", "old.txt": "six==1\n", "outer.txt": "-r old.txt\n", "any.txt": "six\n",
             "tests/test_a.py": "import six, idna\n"}
    found = with_jobs(tmp_path, job(*("pip install " + step for step in steps), "pytest"), files=files)
    assert set(list_packages(found).split()) - {"six"} == set(wanted.split()) - {"six"}
    assert ("six" in list_packages(found)) == ("six" in wanted)


@pytest.mark.parametrize("first, second, wanted", [
    ({"if": False}, {}, "base"), ({}, {**POSTGRES, "env": {"DJANGO_SETTINGS_MODULE": "second"}}, "second"),
    ({}, {}, "first")])
def test_the_main_job_names_the_settings_of_django(tmp_path: Path, first: Any, second: Any, wanted: str) -> None:
    files = {"manage.py": "setdefault('DJANGO_SETTINGS_MODULE', 'base')", "base.py": "", "first.py": "",
             "second.py": ""}
    found = with_jobs(tmp_path, job("python manage.py test", env={"DJANGO_SETTINGS_MODULE": "first"}, **first),
                      job("python manage.py test", **second), files=files)
    assert variables(found)["DJANGO_SETTINGS_MODULE"] == wanted
