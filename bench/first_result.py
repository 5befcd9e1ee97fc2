"""One new project at a time on a node that has seen only pytest, against uv and pytest by hand.

Each run has a new node or a new cache of uv, which a project with only pytest has warmed. Both sides have the same uv,
Python and index. By hand means `uv venv; uv pip install -e . pytest; pytest`, with `uv sync` for a lock file and tox
with tox-uv for a tox.ini. Four projects are releases from the corpus, without the testmesh.ini that pins their
packages.

The tests of the projects "few-*" import few of their packages. They have a median of their own, because the node
compiles the byte code of all packages, and Python by hand only that of the imported files.
"""
from __future__ import annotations

import argparse
import functools
import pathlib
import statistics
import subprocess
import sys
import time
from typing import NamedTuple

import made
import plain_venv
import rivals
import zips
from node import Node, environment
from rivals import corpus

ABOUT = "one new project on a node that has seen only pytest / uv and pytest by hand, also with unused packages"
GOAL = 1.1
WORST_GOAL = 1.35  # for a project that is also slower by more than NOTICEABLE_S
NOTICEABLE_S = 1.0
FEW = "few-"  # begins the names of projects whose tests import few of their packages
ONLY_PYTEST = {"warm/test_it.py": "def test_it(): pass\n"}
BACKENDS = {"hatchling": "hatchling.build", "setuptools": "setuptools.build_meta", "flit_core": "flit_core.buildapi",
            "poetry-core": "poetry.core.masonry.api", "pdm-backend": "pdm.backend"}
TOX = "[tox]\nenv_list = py\n[testenv]\ndeps = pytest\ncommands = pytest -q\n"
DJANGO = """
import django, django.conf
django.conf.settings.configure(TEMPLATES=[{"BACKEND": "django.template.backends.django.DjangoTemplates"}])
django.setup()
from django.template import Context, Template
def answer(): return int(Template("{{ n|add:2 }}").render(Context({"n": 40})))
"""
WEB = """
from {module} import {kind}
app = {kind}({name})
@app.get("/")
def index(): return "42"
def answer(): return int(index())
"""
SKLEARN = """
from sklearn.linear_model import LinearRegression
def answer(): return round(LinearRegression().fit([[0], [1]], [0, 1]).predict([[42]])[0])
"""
PANDAS = "import pandas\ndef answer(): return pandas.Series([40, 2]).sum()\n"
SCIPY = """
import pandas, scipy.optimize
def answer(): return round(scipy.optimize.brentq(lambda x: x - pandas.Series([40, 2]).sum(), 0, 100))
"""
PLAIN = "def answer(): return 42\n"
NUMPY = "import numpy\ndef answer(): return numpy.sum([40, 2])\n"


class Project(NamedTuple):
    files: dict[str, bytes]
    install: tuple[str, ...] = ("-e", ".", "pytest")  # the arguments of `uv pip install`


def make_project(backend: str, packages: list[str], code: str, **more: str) -> Project:
    settings = (f'[build-system]\nrequires = ["{backend}"]\nbuild-backend = "{BACKENDS[backend]}"\n'
                f'[project]\nname = "app"\nversion = "1.0"\ndescription = ""\nrequires-python = ">=3.10"\n'
                f'dependencies = {packages!r}\n[dependency-groups]\ndev = ["pytest"]\n')
    files = {"pyproject.toml": settings, "src/app/__init__.py": code,
             "tests/test_app.py": "import app\ndef test_answer(): assert app.answer() == 42\n", **more}
    return Project({path: text.encode() for path, text in files.items()})


def read_project(name: str, *install: str) -> Project:
    """A release from the corpus. It loses its tox.ini, since the other side runs plain pytest."""
    tree = pathlib.Path(rivals.corpus_projects([name])[0].tree)
    return Project({str(path.relative_to(tree)): path.read_bytes() for path in tree.rglob("*")
                    if path.is_file() and path.name not in ("testmesh.ini", "tox.ini")}, install)


def write(folder: str, files: dict[str, bytes]) -> None:
    for name, data in files.items():
        path = pathlib.Path(folder, name)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(data)


def uv_environment(python: str, cache: str) -> dict[str, str]:
    env = {**environment(), "UV_CACHE_DIR": cache, "UV_PYTHON": python}
    env.pop("PYTHONDONTWRITEBYTECODE", None)
    if "PIP_INDEX_URL" in env:  # which the node follows, too
        env.setdefault("UV_DEFAULT_INDEX", env["PIP_INDEX_URL"])
    return env


def lock(project: Project, uv: str, python: str) -> Project:
    with rivals.Scratch() as folder:
        write(folder, project.files)
        subprocess.run([uv, "lock", "-q"], cwd=folder, env=uv_environment(python, f"{folder}/cache"), check=True)
        return Project({**project.files, "uv.lock": pathlib.Path(folder, "uv.lock").read_bytes()})


def list_projects(uv: str, python: str) -> dict[str, Project]:
    flask = WEB.format(module="flask", kind="Flask", name="__name__")
    fastapi = WEB.format(module="fastapi", kind="FastAPI", name="")
    itsdangerous = read_project("itsdangerous", "-e", ".", "-r", "requirements/tests.txt")
    # Without its pins, because that freezegun cannot be imported on Python 3.15.
    itsdangerous.files["requirements/tests.txt"] = itsdangerous.files["requirements/tests.in"]
    return {
        "django": make_project("hatchling", ["django"], DJANGO),
        "flask": make_project("setuptools", ["flask"], flask),
        "fastapi-lock": lock(make_project("hatchling", ["fastapi"], fastapi), uv, python),
        "scikit-learn": make_project("pdm-backend", ["scikit-learn"], SKLEARN),
        "pandas": make_project("poetry-core", ["pandas"], PANDAS),
        "pandas-scipy": make_project("hatchling", ["pandas", "scipy"], SCIPY),
        "tox": make_project("flit_core", [], PLAIN, **{"tox.ini": TOX}),
        "itsdangerous": itsdangerous,
        "toolz": read_project("toolz", "-e", ".", "pytest"),
        "cachetools": read_project("cachetools", "-e", ".", "pytest"),
        "sqlparse": read_project("sqlparse", "-e", ".", "pytest"),
        FEW + "flask": make_project("setuptools", ["flask", "sqlalchemy", "alembic", "gunicorn", "requests"], flask),
        FEW + "django": make_project("hatchling", ["django", "djangorestframework", "celery", "pillow", "boto3"],
                                     DJANGO),
        FEW + "fastapi": make_project("hatchling", ["fastapi", "uvicorn", "sqlalchemy", "httpx", "redis"], fastapi),
        FEW + "tools": make_project("flit_core", ["black", "flake8", "mypy", "pylint"], PLAIN),
        FEW + "science": make_project("hatchling", ["numpy", "pandas", "scipy", "matplotlib", "scikit-learn"], NUMPY),
    }


def by_hand(project: Project, uv: str, python: str) -> tuple[float, made.Counts]:
    pytest = [".venv/bin/python", "-m", "pytest", "-q"]
    commands = [[uv, "venv", "-q"], [uv, "pip", "install", "-q", "-p", ".venv", *project.install], pytest]
    if "uv.lock" in project.files:
        commands = [[uv, "sync", "-q"], pytest]
    elif "tox.ini" in project.files:
        commands = [[uv, "tool", "run", "-q", "--with", "tox-uv", "tox"]]
    with rivals.Scratch() as folder:
        run_here = functools.partial(subprocess.run, env=uv_environment(python, f"{folder}/cache"), check=True,
                                     stdout=subprocess.PIPE, text=True)
        run_here([uv, "pip", "install", "-q", "--target", f"{folder}/warm", "pytest"], cwd=folder)
        write(f"{folder}/project", project.files)
        started = time.perf_counter()
        outputs = [run_here(command, cwd=f"{folder}/project").stdout for command in commands]
        seconds = time.perf_counter() - started
    return seconds, {"project": {outcome: int(count) for count, outcome in made.SUMMARY.findall(outputs[-1])}}


def with_node(project: Project, uv: str, python: str) -> tuple[float, made.Counts]:
    data = zips.of_files({f"project/{path}": data for path, data in project.files.items()})
    with rivals.Scratch() as folder, Node(folder, "--python", python, "--uv", uv, env=plain_venv.UNSET) as node:
        made.evaluate(node, zips.of_files(ONLY_PYTEST))
        seconds, counts = made.evaluate(node, data)
    return seconds, {"project": {outcome: count for outcome, count in counts["project"].items()
                                 if outcome in ("passed", "failed", "error")}}


def run(arguments: list[str]) -> dict[str, tuple[float, float]]:
    parser = argparse.ArgumentParser(prog="bench/run first-result", description=__doc__)
    parser.add_argument("--python", default=sys.executable)
    parser.add_argument("--rounds", type=int, default=3, help="measured rounds after one that warms the index")
    parser.add_argument("names", nargs="*", help="some of the projects; all by default")
    options = parser.parse_args(arguments)
    uv = corpus.find_uv()
    if not uv:
        raise SystemExit("uv is missing: ./boot.sh installs it")
    python = corpus.python_identity(options.python)[0]
    projects = list_projects(uv, python)
    if unknown := set(options.names) - set(projects):
        parser.error(f"no project {', '.join(sorted(unknown))}; choose from {', '.join(projects)}")
    ratios: dict[str, list[float]] = {}
    worst: dict[str, float] = {}
    for name in options.names or projects:
        best = made.measure({"by hand": functools.partial(by_hand, projects[name], uv, python),
                             "node": functools.partial(with_node, projects[name], uv, python)}, options.rounds)
        ratio = best["node"] / best["by hand"]
        print(f"{name}: {best['node']:.2f} / {best['by hand']:.2f} s = {ratio:.2f}", flush=True)
        group = "few imports, " if name.startswith(FEW) else ""
        ratios.setdefault(group, []).append(ratio)
        if best["node"] - best["by hand"] > NOTICEABLE_S:
            worst[group] = max(worst.get(group, 0.0), ratio)
    goals = {}
    for group, values in ratios.items():
        goals[group + "median"] = (statistics.median(values), GOAL)
        goals[group + "worst that is 1 s slower"] = (worst.get(group, 0.0), WORST_GOAL)
    return goals
