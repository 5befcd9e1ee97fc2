"""The steps of a workflow's test job: which of them the description chooses, and what the harness makes of them."""
from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import harness
import pytest
from describing import describe
from plugin_runs import write

pytestmark = pytest.mark.harmless

runner = harness.load("steps")

FLAGS = "3.11 --as-author --lacks-setup"
TOP = "{testmesh:root}"
FILES = {"test_a.py": "import os, pytest\n@pytest.mark.skipif(not os.getenv('SLOW'))\ndef test(): os.environ['KEY']\n",
         ".env.example": "KEY=example\n", "ci.env": "# a comment\nA=1\n", "web/a.txt": "",
         "ci/env.sh": "export B=$(date)\nrm ci.env\nexport A=1\n",
         "manage.py": "import sys\nopen('managed', 'a').write(' '.join(sys.argv[1:]) + ';')\n"}


def describe_job(root: Path, *steps: Any, flags: str = FLAGS, files: Any = None, **keys: Any) -> Any:
    job = {**keys, "steps": [{"run": step} if isinstance(step, str) else step for step in steps]}
    workflow = json.dumps({"name": "pytest", "jobs": {"a": job}}, indent=1)  # JSON hides the words after a newline
    write(root, {**FILES, **(files or {}), ".github/workflows/ci.yml": workflow})
    return describe(str(root), flags.split())


def run_job(root: Path, *steps: Any, **keys: Any) -> Any:
    return runner.run(str(root), describe_job(root, *steps, **keys)["run"])


@pytest.mark.parametrize("step, content", [
    ('echo "a&b;c" \\\n > made', "a&b;c\n"),
    ("cp ci.env made", "# a comment\nA=1\n"), ("cat > made <<'E'\npip $A\nE", "pip $A\n"),
    ("pip install a > b\nrm ci.env\ngrep A ci.env | sed s/A/B/ | tee -a made", "B=1\n"),
    ("python -m venv v && . v/bin/activate\nsource $VENV\nif [ -f ci.env ]; then echo a > made; fi", "a\n"),
    ("set -eux\nA='b c'; B=$(dirname \"x/$A\")\nfor x in 1; do printf \"$A$B$x\" >> made; done", "b cx1"),
    ("until pg_isready; do sleep 9; done\nwhile read a; do echo $a > made; done < ci.env", "A=1\n"),
    ("echo a > made\necho $(date) >> made\ncurl x | tee -a made\necho b | base64 >> made\necho b >> made", "a\nb\n"),
    ("A=$(date)\nB=$A\necho $B >> made\necho `date` >> made\necho '$A' >> made", "$A\n"),
    ("echo ${{ matrix.a }} >> made && echo a >> made\n[[ '${{ matrix.a }}' == a ]] && echo b >> made", "a\n"),
    ("cat >> made <<E\n$(date)\nE\ncat >> made <<-E\n\t$CI\n\tE", "true\n"),
    ("if which a; then echo a > made; else exit 1; fi\ncase $CI in\n a|b) ;;\n *) make; echo b > made;;\nesac", "b\n"),
    ("f() { touch a; }\nf\nA=(a b) # it's\n(cd web; sudo touch made)\npushd web; popd; echo $((1 + 1)) > made", "2\n"),
    ("echo a > made\ngit clone a b/c\ncd b/c\necho b > made\ncd ../..\ncd $(mktemp -d)\necho c > made", "a\n"),
    ("echo a > made\n[ -f b ] && echo b > made", "a\n"),
    ("source ci/env.sh\necho $A > made", "1\n"),
    ({"run": "echo '${{ env.A }}' $B $CI > ${{ github.workspace }}/made; test -f a.txt", "working-directory": "web",
      "env": {"A": "a", "B": "b"}}, "a b true\n")])
def test_only_commands_that_write_run(tmp_path: Path, step: Any, content: str) -> None:
    assert run_job(tmp_path, step, "pytest\necho late > made", "echo later > made") == {"env": {}, "note": ""}
    assert (tmp_path / "made").read_text() == content
    assert (tmp_path / "ci.env").exists() and not (tmp_path / "b").exists()


@pytest.mark.parametrize("steps, absent", [
    (["cp ci.env old\nsed -i s/A/B/ ci.env\npython -m build\nmv old ci.env"], ""),
    (["sed -i s/A/B/ ci.env", "git checkout ."], ""), (["{ echo a; date; } > ci.env"], ""),
    (["touch a\nmake\nrm a"], "a"), (["date > a\ncp a b"], "b"), (["mkdir data", "python fetch.py"], "data"),
    (['echo "V=$(date)" >> $GITHUB_ENV', 'sed -i "s/A/$V/" ci.env'], ""),
    (["pytest a", "cp .env.example ci.env; touch a"], "a")])
def test_no_half_of_a_change_is_made(tmp_path: Path, steps: list[str], absent: str) -> None:
    files = {"test_b.py": "@pytest.mark.skipif(not os.path.isdir('data'))\ndef test(): ...\n"}
    assert not run_job(tmp_path, "mkdir logs", *steps, "pytest", files=files)["note"] and (tmp_path / "logs").exists()
    assert (tmp_path / "ci.env").read_text() == FILES["ci.env"] and not (absent and (tmp_path / absent).exists())


@pytest.mark.parametrize("line", [
    "python manage.py a; false", "git init a; cd a", "mkdir /proc/a", 'echo "B=$(python -V)" >> $GITHUB_ENV', "set -eu",
    "pip install a==${{ matrix.a }}", "curl a | python -", "pytest --version", "pip list | grep -i pytest",
    "if ! command -v pytest; then exit 1; fi", "echo B=$GITHUB_RUN_NUMBER >> $GITHUB_ENV",
    "echo B=$(cat absent) >> $GITHUB_ENV; cp absent a"])
def test_a_command_that_cannot_run_costs_no_other(tmp_path: Path, line: str) -> None:
    step = line + "\ncat $GITHUB_WORKSPACE/ci.env >> $GITHUB_ENV"
    assert run_job(tmp_path, step, "pytest")["env"] == {"A": "1"}


@pytest.mark.parametrize("steps, files, is_loaded", [
    (["pipenv run pytest"], {}, True), (["uv run --env-file .env pytest"], {}, True),
    (["export $(grep -v '^#' .env | xargs)\npytest"], {}, True), (["env $(grep A= .env | xargs) pytest"], {}, True),
    (["make test"], {"Makefile": "include .env\n"}, True), (["make test"], {"Makefile": ""}, False),
    (["uv run pytest"], {}, False)])
def test_a_dotenv_is_loaded_if_the_job_loads_it(tmp_path: Path, steps: list[str], files: Any, is_loaded: bool) -> None:
    assert run_job(tmp_path, "cp ci.env .env", *steps, files=files)["env"] == ({"A": "1"} if is_loaded else {})


def test_a_new_dotenv_between_test_commands_is_written(tmp_path: Path) -> None:
    run_job(tmp_path, "pytest a", "cp ci.env .env", "pytest b\ncp ci.env .env.late")
    assert (tmp_path / ".env").exists() and not (tmp_path / ".env.late").exists()


def test_copied_tests_are_found() -> None:
    before = {"tests/test_a.py", "tests/conftest.py", "web/a.txt"}
    created = {"tmp/tests/test_a.py", "tmp/tests/conftest.py", "web/test_a.py", "new/test_b.py"}
    assert harness.load("commands").find_copied_tests(before, created) == ["tmp", "web/test_a.py"]


@pytest.mark.parametrize("steps, is_noted", [
    (["cp ci/local_settings.py ."], True), (["cat a.env >> $GITHUB_ENV"], True), (["make", "source a.env"], False),
    (["source .env"], False), (["cp web/.env.ci web/.env"], False),
    (["if [ -f a.env ]; then cp a.env .env; fi"], False), (["cp ci.env a.env", "cp a.env .env"], False)])
def test_settings_that_the_upload_lacks_are_not_green(tmp_path: Path, steps: list[str], is_noted: bool) -> None:
    assert bool(describe_job(tmp_path, *steps, "pytest").get("repair")) == is_noted
    found = describe_job(tmp_path, *steps, "pytest", flags=FLAGS + " --url")
    assert not found.get("repair") and ("other-variables" in found["note_codes"]) == is_noted


def test_no_note_denies_a_variable_that_a_step_sets(tmp_path: Path) -> None:
    files = {"app.py": "import os\nif os.getenv('A'): os.environ['A']\n", ".env.example": "A=0\nKEY=a\n"}
    found = describe_job(tmp_path, "cat ci.env >> $GITHUB_ENV", 'echo "KEY=$(openssl rand -hex 3)" >> $GITHUB_ENV',
                         "pytest", files=files)
    assert not [note for note in found["notes"] if "KEY" in note or "A is" in note]


def test_literal_values_count_beside_a_set_up_command(tmp_path: Path) -> None:
    found = describe_job(tmp_path, "echo A=1 >> $GITHUB_ENV", "pytest", flags="3.11 --as-author")
    assert found["run"]["env"]["A"] == "1" and not found["setup"]


def test_manage_py_runs_with_the_python_of_the_tests(tmp_path: Path) -> None:
    run_job(tmp_path, "./manage.py a\nuv run --frozen python3 manage.py b 'c'\npython manage.py migrate",
            "A=1 .venv/bin/python manage.py d\npython manage.py check\ndocker exec w python manage.py e\n"
            "python -c 'open(\"managed\", \"w\")'\npython manage.py test\npython manage.py f")
    assert (tmp_path / "managed").read_text() == "a;b c;d;"


@pytest.mark.parametrize("steps, env", [
    (['cat ci.env >> "$GITHUB_ENV"', "echo B=${{ env.A }}$JOB > $GITHUB_ENV", "pytest"], {"A": "1", "B": "1job"}),
    (["{\necho 'A<<E'\necho 1\necho 2\necho E\n} >> $GITHUB_ENV", "pytest"], {"A": "1\n2"}),
    (["echo JOB=step | tee -a $GITHUB_ENV; export B=1", "pytest"], {"JOB": "step"}),
    (["cat ci.env >> $GITHUB_ENV", {"run": "pytest", "env": {"A": "own"}}], {}),
    (["cat ci.env >> $GITHUB_ENV", "export A=2\nB=$A pytest | tee log\nexport C=1"], {"A": "2", "B": "2"}),
    (["set -a; source ci.env; set +a; cd web\npip install pytest\nuv run pytest"], {"A": "1"}),
    (["echo A=$PWD/a >> $GITHUB_ENV; echo PYTHONPATH=web:/usr >> $GITHUB_ENV", "pytest"],
     {"A": TOP + "/a", "PYTHONPATH": TOP + "/web"}),
    (["touch a", "cd web\nexport PYTHONPATH=.\npytest"], {"PYTHONPATH": TOP + "/web"}),
    (["for a in SLOW ASKED PYTHONWARNINGS FORCE_COLOR; do echo $a=1 >> $GITHUB_ENV; done\n"
      "echo A=$RUNNER_TEMP >> $GITHUB_ENV", "pytest"], {}),
    (['echo "B=${{ secrets.B }}" >> $GITHUB_ENV\necho A=1 >> $GITHUB_ENV', "C=$B; echo C=$C >> $GITHUB_ENV",
      "pytest"], {"A": "1"})])
def test_the_variables_for_the_tests(tmp_path: Path, steps: list[Any], env: dict[str, str]) -> None:
    found = run_job(tmp_path, *steps, env={"JOB": "job"}, flags=FLAGS + " --variables=ASKED")
    assert found == {"env": env, "note": ""}


@pytest.mark.parametrize("own, value", [({}, "postgres"), ({"DB": "mysql"}, "mysql")])
def test_github_env_overrides_the_job_but_not_the_step(tmp_path: Path, own: dict[str, str], value: str) -> None:
    run_job(tmp_path, "echo DB=postgres >>$GITHUB_ENV", {"run": "echo DB=$DB >.env", "env": own}, "pytest",
            env={"DB": "sqlite"})
    assert (tmp_path / ".env").read_text() == f"DB={value}\n"


def test_a_failed_command_stops_no_other(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    found = run_job(tmp_path, "set -e\ncp absent a\ntouch b", "touch c", "pytest")
    assert found["note"].startswith("a step of the job a of .github/workflows/ci.yml failed: `cp absent a` ended with "
                                    "status 1: cp: ")
    assert (tmp_path / "b").exists() and (tmp_path / "c").exists()
    monkeypatch.setattr(runner, "STEP_SECONDS", 0.2)
    assert "took more than" in run_job(tmp_path, "while true; do :; done; touch a", "pytest")["note"]


@pytest.mark.parametrize("step", [
    "pip freeze > a.txt", "echo a", "echo a >> $GITHUB_PATH", "echo a >&2", "source .venv/bin/activate",
    "python manage.py migrate", "python manage.py makemigrations --check", "docker cp a b",
    "# manage.py is here",
    {"if": "x", "run": "touch a"}, "touch ${{ matrix.a }}", "echo ${{ secrets.A }} > a", 'echo "${SECRET}" > a',
    "echo ${{ env.SECRET }} > a"])
def test_no_set_up_without_a_step_that_can_write(tmp_path: Path, step: Any) -> None:
    found = describe_job(tmp_path, step, "export A=1\npytest", "touch a", env={"SECRET": "${{ secrets.A }}"})
    assert not found["setup"] and found["run"]["env"]["A"] == "1"


@pytest.mark.parametrize("flags, ini, runs", [
    (FLAGS, "", True), (FLAGS + " --given", "", False), ("3.11 --lacks-setup", "", False),
    ("3.11 --as-author", "", False), (FLAGS, "setup = make", False), (FLAGS, "setup =", False)])
def test_a_set_up_command_replaces_the_steps(tmp_path: Path, flags: str, ini: str, runs: bool) -> None:
    found = describe_job(tmp_path, "touch a", "pytest", flags=flags, files={"testmesh.ini": ini} if ini else {})
    assert ("steps" in (found["run"] or {}), found["setup"] == {"is_of_job": True}) == (runs, runs)


@pytest.mark.parametrize("steps, is_guessed, runs", [
    (["cp .env.example .env"], False, True), (["mv .env.example ./.env"], False, True),
    (['echo "A=$(openssl rand -hex 3)" >> .env'], False, True), (["cp ci.env .env.test"], True, True),
    (["echo KEY=$(python key.py) > .env"], True, False), (["mkdir a; envsubst < .env.example > .env"], True, True),
    (["cp .env.example web/.env"], True, True), (["cp ci.env .env"], False, True), (["touch .env"], True, True),
    (["cp absent.env .env"], True, False), (["cp ci.env .env; echo KEY=${{ secrets.A }} >> .env"], True, True),
    (["cp ci.env .env; echo DB_HOST=${{ secrets.A }} >> .env"], True, False),
    (["cp .env.example .env", "sed -i s/example/${{ secrets.KEY }}/ .env"], True, False)])
def test_a_written_dotenv_replaces_the_guesses(tmp_path: Path, steps: list[str], is_guessed: bool, runs: bool) -> None:
    found = describe_job(tmp_path, *steps, "pytest")
    assert ("KEY" in found["run"]["env"], bool(found["setup"])) == (is_guessed, runs)


POSTGRES = {"db": {"image": "postgres:16", "env": {"POSTGRES_PASSWORD": "a"}, "ports": ["5432:5432"]}}


def list_advice(root: Path, *steps: Any, **keys: Any) -> list[str]:
    found = describe_job(root, *steps, "pytest", "python after.py", **keys)
    return [note for note, code in zip(found["notes"], found["note_codes"]) if code == "job-steps"]


@pytest.mark.parametrize("step, line", [
    ("python scripts/init_test_db.py", "python scripts/init_test_db.py"),
    ("uv sync\nuv run --frozen piccolo migrations forwards a\nruff check .\npoetry run alembic \\\n  upgrade head",
     "piccolo migrations forwards a && alembic upgrade head"),
    ("uv run --with a --env-file .env.ci tools/tables.py 'a  b'", "python tools/tables.py 'a  b'"),
    ("make tables && make lint", "make tables"), ("cat a.sql | sqlite3 a.db", "cat a.sql | sqlite3 a.db"),
    ({"run": "bash ../ci/data.sh", "working-directory": "web"}, "(cd web && bash ../ci/data.sh)"),
    ("KEY='a b' pipenv run flask db upgrade ${{ secrets.A }} pg://a:b@c", "KEY=… flask db upgrade … pg://***@c"),
    ("python - <<E\ncreate()\nE\npython -m shop.seed", "python -m shop.seed"),
    ("python seed.py --password a --token=b --api-key 'c d' --keys 3",
     "python seed.py --password … --token=… --api-key … --keys 3"),
    ("python seed.py --db-passwd a --SECRET b --no-password --host c",
     "python seed.py --db-passwd … --SECRET … --no-password --host c"),
    ("python server.py &\npython seed.py", "python seed.py")])
def test_preparing_commands_that_do_not_run_are_named(tmp_path: Path, step: Any, line: str) -> None:
    [note] = list_advice(tmp_path, step)
    assert note.endswith(" testmesh.ini: setup = " + line)


def test_other_commands_that_do_not_run_are_not_named(tmp_path: Path) -> None:
    assert not list_advice(
        tmp_path, "python -m pip install --upgrade pip\nsudo apt-get upgrade\nnpm run generate\nuv venv --seed",
        "flake8 migrations seed.py\nblack --check .\nmypy db\npython -m pylint db\nmake lint\nmake install-dev",
        "./scripts/check_style.sh\nalembic check\npython -m compileall .\npython setup.py sdist\npython --version",
        "pg_isready -d db\n./wait-for-it.sh db:5432\ndocker compose up -d db\ngit submodule update --init\nls db",
        "python manage.py migrate\npoetry config virtualenvs.create false\ncurl -s x/get.py | python -\nrm -r db",
        "python -m ensurepip --upgrade\npyenv init -\nhatch env create\nmamba env create -f e.yml",
        "hatch run db:migrate", "echo ${{ secrets.A }} > db/init.sql", {"if": "failure()", "run": "python seed.py"})


@pytest.mark.parametrize("steps, keys, end", [
    (["touch a"], {}, "testmesh.ini, where it replaces all steps of the job: setup = python seed.py"),
    ([], {"flags": FLAGS + " --url"}, "add --setup 'python seed.py'"),
    (["touch a"], {"services": POSTGRES, "flags": FLAGS + " --url"}, ": migrate = python seed.py"),
    (["psql -f a.sql"], {"services": POSTGRES}, ": migrate = psql -f a.sql && python seed.py"),
    ([], {"services": POSTGRES, "files": {"testmesh.ini": "migrate = a"}}, ""),
    ([], {"files": {"testmesh.ini": "setup ="}}, ""), ([], {"flags": "3.11 --as-author"}, "")])
def test_how_to_state_preparing_commands(tmp_path: Path, steps: list[str], keys: dict[str, Any], end: str) -> None:
    notes = list_advice(tmp_path, *steps, "python seed.py", **keys)
    assert [note[-len(end):] for note in notes] == [end] * bool(end)
