"""A repository gets the Python, the packages and the variables that its test job states, and its own packages."""
from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
from describing import describe
from plugin_runs import write

pytestmark = pytest.mark.harmless

FLAGS = "3.11 3.13 3.12 3.9 --as-author"
READS = "import os\ndef test_it(): os.environ['MODE']\n"
PROJECT = '[project]\nname = "shop"\nversion = "1"\n'


def with_job(root: Path, *steps: str, job: str = "", files: dict[str, str] | None = None, flags: str = FLAGS) -> Any:
    """A step without a key is a script."""
    rows = [step if step.startswith(("{", "with:")) else "run: |\n          " + step.replace("\n", "\n          ")
            for step in steps]
    text = f"jobs:\n  test:\n    {job}\n    steps:\n" + "".join(f"      - {row}\n" for row in rows)
    write(root, {"test_a.py": READS, "lib/calc.py": "", ".github/workflows/ci.yml": text, **(files or {})})
    return describe(str(root), flags.split())


def list_packages(found: Any) -> list[str]:
    longest = next(filter(None, map(found.get, ("named", "of_job", "grouped", "full", "requirements"))))
    return str(longest["text"]).split()


@pytest.mark.parametrize("version, command, wanted", [
    ("3.9", "make test", "3.9"), ("3.9", "./scripts/test", "3.9"), ("3.x", "make test", "3.11"),
    ("|\n            3.11\n            3.13", "pytest", "3.13"), ("${{\tenv.PY }}", "pytest", "3.12"),
    ("|\n            ${{\n              env.PY\n            }}", "pytest", "3.12")])
def test_the_python(tmp_path: Path, version: str, command: str, wanted: str) -> None:
    found = with_job(tmp_path, "with:\n          python-version: " + version, command, job="env: {PY: '3.12'}")
    assert found["python"] == wanted
    assert "not valid YAML" not in str(found["notes"])


@pytest.mark.parametrize("listed, steps, wanted", [
    ("six", ["pip install -r requirements.txt jinja2 pytest"], "jinja2 six"),
    ("six", ["pip install -r requirements.txt 'six<2' 'pytest<8'"], "pytest<8 six six<2"),
    ("six[a]==3 \\\n  --hash=sha256:" + "0" * 64, ["pip install -r requirements.txt", "pip install 'six<2'"],
     "six<2 six[a]"),
    ("six==1", ["pip install -r requirements.txt", "pip install 'six<2'"], "six==1"),
    ("six==3", ["pip install 'six<2'", "pip install -r requirements.txt"], "six==3"),
    ("six>=1", ["pip install six==2", "pip install -r requirements.txt"], "six==2 six>=1"),
    ("six==3", ["pip install -r requirements.txt", "pip install six==2", "pip install -r other.txt"], "six six==2"),
    ("", ["pip install six==1", "pip install six==2", "pip install six 'six>1'"], "six==2"),
    ("", ["{run: pip install six==1, if: matrix.old}", "pip install -i https://example.org/simple jinja2"], ""),
    ("six>=5", ["pip install six==3", "pip install -r requirements.txt"], "six>=5"),
    ("", ["pip install six==1 idna", "python -m pip install -U six", "pip uninstall -y idna"], "six"),
    ("six", ["if [ $OLD ]; then\n  pip install six==1\nfi\npip install idna"], "idna six"),
    ("six", ["pip install six || pip install six==1\n[ $OLD ] && pip install six==2"], "six"),
    ("", ["cat <<END\npip install it to use it\nEND\n.venv/bin/pip install idna || true"], "idna"),
    ("", ["pip install --root-user-action ignore .", "pip install --no-deps idna", "docker run a pip install six"], ""),
    ("six", ["pytest", "pip install six==1"], "six"), ("", ["uv run --with idna pytest -v"], "idna")])
def test_the_packages(tmp_path: Path, listed: str, steps: list[str], wanted: str) -> None:
    files = {"requirements.txt": listed + "\n", "other.txt": ""}
    assert list_packages(with_job(tmp_path, *steps, "pytest", files=files)) == wanted.split()


def test_a_failure_of_the_packages_drops_nothing_else(tmp_path: Path) -> None:
    files = {"test_a.py": "import six, idna\n", "ci.txt": "idna\n"}
    found = with_job(tmp_path, "pip install -r ci.txt flake8 'six<2'", "pytest", files=files)
    assert (found["of_job"]["text"], found["named"]["text"]) == ("idna\nsix<2\n", "flake8\nidna\nsix<2\n")


@pytest.mark.parametrize("files, flags, wanted", [
    ({}, FLAGS + " --with=six==3", ["six==3"]), ({}, FLAGS.replace("--as-author", "--given"), []),
    ({}, FLAGS.replace("--as-author", ""), []),
    ({"testmesh.ini": "[testmesh]\ndependencies = idna\n"}, FLAGS, ["idna"])])
def test_other_sources_come_first(tmp_path: Path, files: dict[str, str], flags: str, wanted: list[str]) -> None:
    found = with_job(tmp_path, "pip install six==2", "PYTHONPATH=lib pytest", files=files, flags=flags)
    assert list_packages(found) == wanted and ("PYTHONPATH" in str(found["run"])) == ("--with" in flags)


@pytest.mark.parametrize("job, steps, value", [
    ("", ["export MODE=a OTHER=b\npytest"], "a"), ("", ["MODE='a b' python -m pytest"], "a b"),
    ("env: {MODE: a}", ["env MODE=b make test"], "b"), ("env: {A: a}", ['export MODE="${A}-$A" && pytest'], "a-a"),
    ("env: {A: a}", ["{run: pytest, env: {MODE: '${{ env.A }}/b'}}"], "a/b"), ("env: {MODE: pa$$}", ["pytest"], "pa$$"),
    ("", ["export MODE=a", "pytest"], None), ("", ["MODE=a ./build\npytest\nexport MODE=b"], None),
    ("", ["export MODE=${OTHER:-a}\nif [ $B ]; then\n export MODE=b\nfi\npytest"], "a"),
    ("env: {MODE: a}", ["export MODE=$(date)\npytest"], "a"), ("", ["MODE=${{ secrets.KEY }} pytest"], None)])
def test_the_variables(tmp_path: Path, job: str, steps: list[str], value: str | None) -> None:
    assert (with_job(tmp_path, *steps, job=job)["run"] or {"env": {}})["env"].get("MODE") == value


@pytest.mark.parametrize("job, step, folders", [
    ("env: {PYTHONPATH: lib}", "pytest", "lib"), ("env: {PYTHONPATH: '${{ github.workspace }}/lib'}", "pytest", "lib"),
    ("", "export PYTHONPATH=$PYTHONPATH:$PWD\ncd lib\npytest", "."), ("", "cd lib\nPYTHONPATH=..:. pytest", ". lib"),
    ("", 'export PYTHONPATH="${PYTHONPATH}:$(pwd)/lib:/opt:../up:absent"\npytest', "lib"),
    ("", "PYTHONPATH=$GITHUB_WORKSPACE pytest", "."),
    ("", "{run: pytest, working-directory: lib, env: {PYTHONPATH: .}}", "lib")])
def test_the_import_path(tmp_path: Path, job: str, step: str, folders: str) -> None:
    found = with_job(tmp_path, step, job=job)
    assert found["run"]["env"] == {"PYTHONPATH": ":".join("{testmesh:root}/" + each for each in folders.split())}
    [note] = [note for note in found["notes"] if note.startswith("PYTHONPATH is from the job test of")]
    assert ("lacks" in note) == ("absent" in step)


@pytest.mark.parametrize("command, applies", [("pytest -q", True), ("make test", False)])
def test_options_in_a_variable_apply_to_a_known_command(tmp_path: Path, command: str, applies: bool) -> None:
    found = with_job(tmp_path, command, job="env: {PYTEST_ADDOPTS: -W error --color=yes}")
    assert (found["run"] or {}).get("command", {}).get("args") == (["-W", "error"] if applies else None)
    assert ("without `-W error` of the job" in str(found["notes"])) == (not applies)
    assert "PYTEST_ADDOPTS" not in str(found["run"])


def test_a_script_is_quoted(tmp_path: Path) -> None:
    found = with_job(tmp_path, "KEY=a-secret make test")
    assert "runs `make test`, which is not read" in found["notes"][-1] and not any(found["note_codes"])
    assert "a-secret" not in str(found["notes"])
    assert with_job(tmp_path, "pytest")["notes"] == []


def test_a_service_gets_the_variables_of_its_job(tmp_path: Path) -> None:
    job = "env: {USER: clerk}\n    services: {db: {image: postgres, env: {POSTGRES_USER: '${{ env.USER }}'}}}"
    assert with_job(tmp_path, "pytest", job=job)["services"][0]["accounts"] == ["clerk", "clerk"]


@pytest.mark.parametrize("name", ["env.example", "example.env", ".env.example", ".env_sample"])
def test_services_read_the_examples_of_variables(tmp_path: Path, name: str) -> None:
    compose = "services: {db: {image: postgres, environment: ['POSTGRES_USER=${USER}']}}\n"
    write(tmp_path, {"compose.yml": compose, name: "USER=clerk\n"})
    assert describe(str(tmp_path), FLAGS.split())["services"][0]["accounts"] == ["clerk", "clerk"]


def test_a_class_of_settings_has_the_fields_of_all_bases(tmp_path: Path) -> None:
    code = ("class Db(BaseSettings):\n    host: str\nclass Mail:\n    sender: str\n"
            "class Keys(BaseSettings):\n    key: str\n"
            "class All(Db, Mail, Keys):\n    model_config = dict(env_prefix='SHOP_')\n")
    write(tmp_path, {"config.py": code, ".env.example": "SHOP_HOST=a\nSHOP_SENDER=b\nSHOP_KEY=c\nSHOP_OTHER=d\n"})
    assert describe(str(tmp_path), FLAGS.split())["run"]["env"] == {
        "SHOP_HOST": "a", "SHOP_SENDER": "b", "SHOP_KEY": "c"}


@pytest.mark.parametrize("files", [
    {"pyproject.toml": '[tool.hatch.envs.test]\ndependencies = ["idna @ {root:uri}/core", "pytest"]\n'},
    {"hatch.toml": '[envs.hatch-test]\nextra-dependencies = ["idna@{root:uri}/core"]\n'},
    {"pyproject.toml": '[dependency-groups]\ndev = ["-e file:///${PROJECT_ROOT}/core#egg=idna", "pytest"]\n'},
    {"pyproject.toml": '[tool.pdm.dev-dependencies]\ndev = ["-e idna @ file:///${PROJECT_ROOT}/core"]\n'},
    {"requirements.txt": "idna @ file:///${PROJECT_ROOT}/core\n"}])
def test_an_own_package_never_comes_from_the_index(tmp_path: Path, files: dict[str, str]) -> None:
    settings = PROJECT + 'dependencies = ["idna"]\n' + files.get("pyproject.toml", "")
    write(tmp_path, {**files, "pyproject.toml": settings, "core/pyproject.toml": PROJECT.replace("shop", "idna")})
    found = describe(str(tmp_path), FLAGS.split())
    assert found["run"]["paths"] == ["core"] and found["notes"] == []
    for kind in "requirements", "full", "grouped":
        assert not found[kind] or ("idna" not in found[kind]["text"] and not found[kind]["rows"])
