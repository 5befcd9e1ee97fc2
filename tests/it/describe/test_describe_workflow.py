"""What describe_workflow.py reads from YAML files and from the CI workflows of a project."""
from __future__ import annotations

import os
import random
import sys
from pathlib import Path

import pytest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../runner/describe"))
from describe_project import Project  # noqa: E402
from describe_workflow import Job, Service, find_test_jobs, load_yaml  # noqa: E402

CI = ".github/workflows/ci.yml"
GITHUB = """\
on: [push]
env: {LEVEL: workflow, DEBUG: true, TOKEN: public}
jobs:
  lint:
    env: {OF_LINT: x}
    steps:
      - run: pip install ruff pytest && ruff check
  release:
    steps: [{run: make test}]
  check:
    env:
      LEVEL: job
      VERSION: 3.10
      TOKEN: ${{ secrets.TOKEN }}
    services:
      db:
        image: postgres:16
        env: {POSTGRES_PASSWORD: 0123}
        ports: [5432:5432]
    steps:
      - uses: actions/checkout@v4
      - {run: ./deploy.sh, env: {OF_DEPLOY: x}}
      - run: |
          pip install -e .
          python -m pytest -q
        env: {LEVEL: step}
"""
GITLAB = """\
variables: {POSTGRES_DB: shop, URL: "$CI_SERVER_URL"}
.base: &base
  services: [postgres:16, {name: bitnami/redis, alias: cache}]
.python:
  <<: *base
  variables: {MODE: {value: test, description: of the app}}
unit:
  extends: [.python, unit]
  script: [!reference [.setup, script], python manage.py test]
pages:
  script: mkdocs build
"""


def project_with(root: Path, name: str, text: str, encoding: str = "utf-8") -> Project:
    (root / name).parent.mkdir(parents=True, exist_ok=True)
    (root / name).write_bytes(text.encode(encoding))
    return Project(str(root))


@pytest.mark.parametrize("encoding,end", [("utf-8", "\n"), ("utf-8-sig", "\r\n"), ("utf-16", "\r\n")])
def test_github(tmp_path: Path, encoding: str, end: str) -> None:
    project = project_with(tmp_path, CI, GITHUB.replace("\n", end), encoding)
    first, second = find_test_jobs(project)
    assert Job(*first[:4]) == Job(CI, "check", {"LEVEL": "step", "DEBUG": "true", "VERSION": "3.10"},
                        [Service("db", "postgres:16", {"POSTGRES_PASSWORD": "0123"}, ["5432:5432"])])
    assert (second.name, project.notes) == ("release", [])


def test_gitlab(tmp_path: Path) -> None:
    env = {"POSTGRES_DB": "shop", "MODE": "test"}
    assert find_test_jobs(project_with(tmp_path, ".gitlab-ci.yml", GITLAB)) == [Job(".gitlab-ci.yml", "unit", env, [
        Service("postgres", "postgres:16", env, []), Service("cache", "bitnami/redis", env, [])])]


@pytest.mark.parametrize("command,is_test", [
    ("uv run pytest", True), (".venv/bin/py.test", True), ("coverage run manage.py test", True), ("tox -e py", True),
    ("bash scripts/tests-start.sh", True), ("pip install tox; tox", True), ("pip install pytest", False),
    ("uv add --dev pytest", False), ("poetry run ./scripts/test", True),
    ("echo pytest", False), ("npm test", False), ("cat pytest.ini", False)])
def test_commands(tmp_path: Path, command: str, is_test: bool) -> None:
    project = project_with(tmp_path, CI, "env: {A: b}\njobs:\n  a:\n    steps:\n      - run: %s\n" % command)
    assert bool(find_test_jobs(project)) == is_test


BOMB = "a0: &a0 {k: x}\n" + "".join("a%d: &a%d {<<: [%s]}\n" % (i + 1, i + 1, "*a%d," % i * 9) for i in range(12))


@pytest.mark.parametrize("text,words", [
    (BOMB, "more than 50000 values"), ("a: " + "[" * 50 + "]" * 50, "nested too deeply"),
    ("- " * 5000 + "x", "nested too deeply"), ("a: &a [*a]", "nested too deeply"),
    ("a: b\n\tc: d\n", "not valid YAML: line 2"), ("a: \x01", "could not be read"),
    ('a: "\\UFFFFFFFF"', "could not be read"), ("#" * 200000, "larger than 128 KiB")], ids=range(8))
def test_a_bad_file_costs_a_note(tmp_path: Path, text: str, words: str) -> None:
    project = project_with(tmp_path, "a.yml", text)
    assert load_yaml(project, "a.yml") == {}
    assert words in project.notes[0]


@pytest.mark.parametrize("name,text", [(CI, GITHUB), (".gitlab-ci.yml", GITLAB)], ids=["github", "gitlab"])
def test_damaged_workflows_give_only_text(tmp_path: Path, name: str, text: str) -> None:
    chance = random.Random(1)
    for _ in range(100):
        words = text.split(" ")
        for _ in range(2):
            words[chance.randrange(len(words))] = chance.choice(["[]", "{}\n", "x\n", "~\n", "-", "[[a]]\n", *words])
        for job in find_test_jobs(project_with(tmp_path, name, " ".join(words))):
            texts = [*job.env.values(), *(part for one in job.services
                                          for part in (one.host, one.image, *one.env.values(), *one.ports))]
            assert all(isinstance(one, str) for one in texts)
