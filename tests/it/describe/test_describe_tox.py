"""describe.py follows an answer of tox. The answers are prepared; tests/e2e/projects/test_tox.py asks the real tox."""
from __future__ import annotations

import json
import random
import shlex
from pathlib import Path
from typing import Any

import pytest
from plugin_runs import write
from questions import describe_with_answers

pytestmark = pytest.mark.harmless

FILES = {"tox.ini": "[testenv]\n", "tests/test_a.py": "def test(): pass\n", "src/shop/__init__.py": "",
         "pyproject.toml": '[project]\nname = "shop"\nversion = "1"\ndependencies = ["six"]\n'
                           '[project.optional-dependencies]\nyaml = ["pyyaml"]\ntest = ["mock"]\n'
                           '[dependency-groups]\nunit = ["attrs"]\ndev = ["idna"]\n'}
MANAGE = 'os.environ.setdefault("DJANGO_SETTINGS_MODULE", "site.settings")\n'
AS_DJANGO = "-o 'python_files=test*.py' -o python_classes= -o python_functions= "


def environment(commands: str = "pytest", before: str = "", **values: Any) -> dict[str, Any]:
    return {"name": "py", "fits": True, "installs_project": True, "change_dir": "{tox:root}", "python": "3.11.7",
            "commands": list(map(shlex.split, commands.splitlines())),
            "commands_pre": list(map(shlex.split, before.splitlines())), **values}


def describe(root: Path, *environments: Any, files: Any = (), flags: str = "") -> dict[str, Any]:
    write(root, {**FILES, **dict(files)})
    return describe_with_answers(str(root), ["3.11", *flags.split()],
                                 {"tox": {"environments": environments}, "uv": {"error": "none"}})


@pytest.mark.parametrize("command, args", [
    ("- {tox:bin}/python -Im pytest -vvs -ra --tb short -x", "-s"),
    ("coverage run --source shop -p -m pytest --basetemp={tox:work}/tmp tests", "tests"),
    ("python3 -m coverage run {tox:bin}/py.test --cov tests --cov-report=xml -n auto -m 'not slow'", "-m 'not slow'"),
    ("pytest --cov -q tests --junitxml {tox:work}/j.xml", "tests"),
    ("pytest --doctest-modules {tox:site}/shop {tox:root}/tests", "--doctest-modules ./src/shop ./tests"),
    ("django-admin test --settings s -v 2 --noinput", AS_DJANGO + "."),
    ("python -m django test -v2 --settings=s shop tests.test_a.A.test",
     AS_DJANGO + "src/shop tests/test_a.py::A::test"),
    ("./manage.py test --tag a --exclude-tag=b tests", AS_DJANGO + "-m '(a) and not b' tests"),
])
def test_arguments(tmp_path: Path, command: str, args: str) -> None:
    found = describe(tmp_path, environment(command), files={"manage.py": MANAGE})
    assert (shlex.join(found["run"]["command"]["args"]), found["notes"], found["simple"]) == (args, [], False)


def test_paths_of_the_request_replace_those_of_tox(tmp_path: Path) -> None:
    one = environment("pytest --ignore test_a.py --level 3 --slow . --pyargs shop", change_dir="{tox:root}/tests")
    options = ["--ignore", "test_a.py", "--level", "3", "--slow", "--pyargs"]
    assert describe(tmp_path, one, flags="--path=src --path=missing")["run"]["command"] == {
        "args": [*options, "./../src"], "options": options, "directory": "tests"}


@pytest.mark.parametrize("refused, why", [
    (environment("poetry run pytest"), "starts pytest through `poetry run`"),
    (environment("python -m unittest"), "no pytest or Django test command. These commands did not run: python -m unit"),
    (environment("pytest a\npytest b"), "more than one"),
    (environment(before="{tox:bin}/python -m pip -q install x"), "calls an installer"),
    (environment("poetry install\npytest"), "calls an installer"),
    (environment(keys=["deps", "locked_deps"]), "with the key locked_deps"),
    (environment(fits=False), "another Python"),
    (environment("pytest {tox:work}/copy"), "in a folder of tox"),
    (environment("django-admin test --settings=s gone"), "the tests gone"),
    ({"name": "py", "error": "bad value"}, "cannot be read: bad value"),
])
def test_the_first_environment_that_qualifies(tmp_path: Path, refused: Any, why: str) -> None:
    found = describe(tmp_path, refused, environment(name="second"), environment(name="third"))
    assert (found["tox"], found["notes"]) == ("second", [])
    found = describe(tmp_path, environment("flake8 tests/", name="lint"), refused)
    note = found["notes"].pop(0)
    assert why in note and "testmesh.ini can name packages (dependencies)" in note
    assert found["note_codes"].pop(0) is None
    assert dict(found, asked=[]) == describe(tmp_path, flags="--tox=none")


@pytest.mark.parametrize("values, packages", [
    ({"deps": ["-r {tox:root}/more.txt"], "extras": ["YAML"], "groups": ["unit"]}, "attrs pyyaml six toolz"),
    ({"installs_project": False, "extras": ["yaml"], "deps": ["toolz"]}, "toolz"),
    ({"installs_project": False, "deps": ["-e {tox:root}[yaml]"]}, "pyyaml six"),
    ({"is_synced": True, "deps": ["toolz"]}, "idna six"),
])
def test_only_the_packages_of_tox_are_installed(tmp_path: Path, values: Any, packages: str) -> None:
    found = describe(tmp_path, environment(**values), files={"more.txt": "toolz\n", "requirements.txt": "numpy\n"})
    assert (found["requirements"]["text"].split(), found["full"]) == (packages.split(), None)


def test_packages_pass_the_rules_for_indexes_and_urls(tmp_path: Path) -> None:
    deps = ["-i https://example.org/simple", "a @ https://example.org/a.whl", "-r ../outside.txt"]
    found = describe(tmp_path, environment(deps=deps))["requirements"]
    assert (found["text"], [row["kind"] for row in found["rows"]]) == ("six\n", ["index", "url", "wrong"])


LOCK = "".join('[[package]]\nname = "%s"\nversion = "%s"\nsource = {registry = "x"}\n' % pin
               for pin in (("six", "1.15"), ("django", "5.2")))


@pytest.mark.parametrize("name, text", [
    ("uv.lock", LOCK), ("poetry.lock", LOCK), ("pylock.toml", LOCK.replace("package", "packages")),
    ("requirements.txt", 'six==1.15\nDjango[a]==5.2\ndjango==3 ; python_version < "3.9"\nidna>1\n-e .\n')])
def test_pins_hold_unless_tox_excludes_them(tmp_path: Path, name: str, text: str) -> None:
    found = describe(tmp_path, environment(deps=["Django<5"]), files={name: text})
    [note] = found["notes"]
    assert found["requirements"]["constraints"] == "six==1.15\n" and note.endswith(": django==5.2")


def test_variables_steps_and_the_note(tmp_path: Path) -> None:
    set_env = {"A": "tox", "B": "tox", "DB": "sqlite:///{tox:root}/db", "PYTHONPATH": "lib:{tox:root}:{tox:site}:",
               "HOME": "{tox:work}/tmp", "VIRTUAL_ENV": "{tox:work}", "PIP_USER": "0", "PYTEST_ADDOPTS": "-v -k a"}
    one = environment("coverage erase\npython -bb -W error -m pytest\nmypy {tox:root}/src",
                      "{tox:bin}/python 'a b.py'\n- false\nls {tox:work}", set_env=set_env)
    found = describe(tmp_path, one, files={"testmesh.ini": "[env]\nB = own\n"})
    assert found["run"]["env"] == {"A": "tox", "B": "own", "DB": "sqlite:///{testmesh:root}/db",
                                   "PYTHONPATH": "{testmesh:root}/lib:{testmesh:root}", "PYTHONWARNINGS": "error"}
    assert found["run"]["command"]["args"] == ["-k", "a"]
    assert found["setup"]["commands"] == ["python 'a b.py'", "false || true"]
    assert found["notes"] == [
        "left out of the tox environment py: Python's flag -bb; the variable HOME; ls .tox; mypy src"]
    assert describe(tmp_path, one, files={"testmesh.ini": "setup = make\n"})["setup"]["commands"] == ["make"]


def test_a_named_service_replaces_a_variable_with_a_note(tmp_path: Path) -> None:
    found = describe(tmp_path, environment(set_env={"REDIS_URL": "a"}), flags="--service=redis")
    assert found["run"]["env"]["REDIS_URL"].startswith("redis://")
    assert found["notes"] == ["REDIS_URL is from the named service, not from tox.ini"]


def test_a_threshold_that_is_not_checked_is_named(tmp_path: Path) -> None:
    [note] = describe(tmp_path, environment("pytest --cov"), files={".coveragerc": "fail_under = 90\n"})["notes"]
    assert "threshold" in note


def test_other_files_add_only_needed_variables_that_tox_passes(tmp_path: Path) -> None:
    files = {"example/manage.py": MANAGE, "example/settings.py": "ManifestStaticFilesStorage", "tests.py": "def a(): 1",
             "app.py": 'import os\nos.environ["APP_KEY"], os.environ["OTHER"]\n',
             ".github/workflows/a.yml": "jobs:\n  a:\n    env: {APP_KEY: a, OTHER: b}\n    steps:\n      - run: tox\n"}
    found = describe(tmp_path, environment(pass_env=["app_*"]), files=files)
    assert (found["run"]["env"], found["run"]["tests"], found["manage"]) == ({"APP_KEY": "a"}, [], None)


@pytest.mark.parametrize("files, flags, names", [
    ({"testmesh.ini": "tox = a\n"}, "", ["a"]), ({"testmesh.ini": "tox = none\n"}, "--tox=b", ["b"]),
    ({"testmesh.ini": "tox = None\n"}, "", []), ({"testmesh.ini": "dependencies = six\n"}, "--tox=b", []),
    ({"tox.ini": "[flake8]\n"}, "", []), ({}, "--given", [])])
def test_when_tox_is_asked(tmp_path: Path, files: Any, flags: str, names: list[str]) -> None:
    found = describe(tmp_path, environment(), files=files, flags=flags)
    assert ([one["arguments"]["name"] for one in found["asked"]], found["refusal"]) == (names, None)


def test_the_plugin_gets_the_settings_and_files_of_django(tmp_path: Path) -> None:
    files = {"manage.py": MANAGE, "app/tests.py": "class A: pass\n"}
    run = describe(tmp_path, environment("python manage.py test tests"), files=files, flags="--own-command")["run"]
    assert (run["command"], run["tests"]) == ({}, ["app/tests.py", "tests/test_a.py"])
    assert run["env"] == {"DJANGO_SETTINGS_MODULE": "site.settings"}


def test_an_environment_of_the_request_must_qualify(tmp_path: Path) -> None:
    assert "has no pytest" in describe(tmp_path, environment("flake8"), flags="--tox=py")["refusal"]


WORDS = [*"pytest python -m coverage run test - ! -- -W -k -vx --cov --settings --pythonpath= .. / . tests a.b "
          "{tox:root}/../.. {tox:site}/.. {tox:work} -r six==1 six===x PYTHONPATH PYTEST_ADDOPTS ' é \0 \ud800".split(),
         "{tox:root}", "", "a\nb", "x" * 5000]


@pytest.mark.ci
def test_any_answer_gives_a_description_inside_of_the_project(tmp_path: Path) -> None:
    rng = random.Random(1)

    def words() -> list[str]:
        return rng.choices(WORDS, k=rng.randrange(5))

    def junk() -> Any:
        return rng.choice([None, 1, rng.choice(WORDS), words(), [words(), words(), None], dict(zip(words(), words()))])

    keys = [*environment(), "deps", "constraints", "extras", "groups", "keys", "pass_env", "set_env", "commands_post"]
    used = 0
    for _ in range(300):
        start = rng.choice([["pytest"], ["manage.py", "test", "--settings=s"], ["python"]])
        one = {**environment(), "commands": [start + words()], **{key: junk() for key in rng.sample(keys, 4)}}
        found = describe(tmp_path, junk(), one, files={"requirements.txt": "six==2\n"})
        json.dumps(found, ensure_ascii=False).encode()
        folders = [found["run"].get("command", {}).get("directory", ""), (found["setup"] or {}).get("folder", "")]
        for path in folders + found["run"]["paths"] + found["candidates"]:
            assert not path.startswith("/") and ".." not in path.split("/"), one
        assert found["tox"] or found["notes"], one
        used += bool(found["tox"])
    assert used > 50


@pytest.mark.parametrize("flags, name", [("--as-author", "py311-fast"), ("", "spelling")])
def test_an_environment_named_for_the_python_is_preferred(tmp_path: Path, flags: str, name: str) -> None:
    found = describe(tmp_path, environment(name="spelling"), environment("flake8", name="lint"),
                     environment(name="py311-fast", installs_wheel=True), flags=flags)
    assert (found["tox"], found["other_pythons"]) == (name, [])
    told = ["one of the others with tests: spelling" in note or "its source was tested" in note
            for note in found["notes"]]
    assert told == [True, True] * bool(flags)
