"""The stored recipe: its line, its testmesh.ini, and reruns that repeat it."""
from __future__ import annotations

import json
import os
import shutil
import subprocess
from pathlib import Path
from typing import Any

import pytest
import zips
from node import PROGRAM, Answer, Node, environment
from packages import Index

UV = os.environ.get("TESTMESH_UV") or shutil.which("uv")
SECRET = "a-secret-value"
VARIABLES = {"PLAIN": "a=b", "HASH": "Shop #1", "QUOTED": '"a" ; b', "LINES": "a\nb", "EMPTY": ""}
SHOP = {
    "testmesh.ini": f"services = none\nsetup = false\n[env]\nOWN = yes\nPLAIN = replaced\nTOKEN = {SECRET}\n",
    "test_shop.py": "import os\n\ndef test_it():\n    assert open('made.txt').read() == 'a #1\\nb\\n'\n"
                    f"    assert dict({VARIABLES!r}, OWN='yes').items() <= os.environ.items()\n",
}
WANTS_FIRST = {
    "requirements.txt": "madeup\n",
    "test_it.py": "from importlib.metadata import version\n\ndef test_it():\n    assert version('madeup') == '1.0'\n",
}
WITH_TOX = {
    "tox.ini": "[tox]\nenvlist = one, two\n[testenv]\ndeps = pytest\nsetenv = NAME = {envname}\n"
               "commands_pre = touch made.txt\ncommands = pytest -k test_it\n",
    "test_a.py": "import os\ndef test_it():\n    assert os.environ['NAME'] == 'two' and os.path.exists('made.txt')\n"
                 "def test_not():\n    assert 0\n",
}
LOCKED = '[project]\nname = "shop"\nversion = "1"\nrequires-python = ">=3.9"\ndependencies = ["pytest"]\n'


def post(node: Node, files: dict[str, str], **fields: Any) -> Answer:
    parts = [(name, "tests.zip", None, zips.of_files(value)) if name == "tests" else
             (name, None, None, json.dumps(value).encode()) for name, value in fields.items()]
    answer: Answer = node.post_zip(zips.of_files({f"shop/{path}": text for path, text in files.items()}), fields=parts)
    return answer


def finish(node: Node, answer: Answer) -> tuple[str, dict[str, Any]]:
    assert answer.status < 300, answer
    id = answer.json()["id"]
    return id, node.wait_done(id)["projects"]["shop"]


def rerun(node: Node, id: str, **body: Any) -> tuple[str, dict[str, Any]]:
    return finish(node, node.request("POST", f"/evaluation/{id}/rerun", json.dumps(body).encode(),
                                     {"Content-Type": "application/json"}))


def show(node: Node, *words: str, code: int = 0) -> str:
    done = subprocess.run([PROGRAM, "show", f"--node={node.address}", *words], env=environment(), capture_output=True,
                          text=True)
    assert done.returncode == code, done
    return done.stdout + done.stderr


def forget_environments(node: Node) -> None:
    node.stop()
    shutil.rmtree(Path(node.data, "envs"))
    node.start()


def without_comments(ini: str) -> list[str]:
    return sorted(line for line in ini.splitlines() if not line.startswith("#"))


def test_the_printed_recipe_replaces_the_options(node: Node) -> None:
    options = {"setup": "echo 'a #1' >made.txt ; true\necho b >>made.txt", "variables": VARIABLES, "strict": True}
    id, project = finish(node, post(node, SHOP, options=options, env={"TOKEN": SECRET}))
    assert project["passed"] == 1, project
    assert f"recipe: Python {project['python']}; a set-up step; run as python -m pytest\n" in show(node, id)
    ini = show(node, id, "--recipe")
    assert SECRET not in ini and "secret: TOKEN\n" in ini and '{"strict":true}' in ini
    assert "services = none\n" in ini and "\n    pytest==" in ini
    assert node.get(f"/evaluation/{id}/recipes/shop?for=students").status == 403
    again, project = finish(node, post(node, {**SHOP, "testmesh.ini": ini}))
    assert project["passed"] == 1, project
    assert without_comments(show(node, again, "--recipe")) == without_comments(ini)


def test_a_class_shows_its_most_common_recipe(node: Node) -> None:
    files = {f"{name}/test_it.py": zips.passing(1) for name in ("ana", "eva", "max")}
    id = node.submit(zips.of_files({**files, "ana/testmesh.ini": "setup = true\n"}))
    python = node.wait_done(id)["projects"]["eva"]["python"]
    assert f"recipe of 2 of 3 projects: Python {python}; run as python -m pytest\n" in show(node, id)
    assert "name one with --project" in show(node, id, "--recipe", code=4)
    assert "setup = true\n" in show(node, id, "--recipe", "--project", "ana")


@pytest.mark.soak
def test_versions_outlast_a_new_release_of_a_package(tmp_path: Path) -> None:
    with Index() as index:
        index.add_wheel("madeup")
        with Node(tmp_path, env={"PIP_EXTRA_INDEX_URL": index.url}) as node:
            id, project = finish(node, post(node, WANTS_FIRST))
            assert project["passed"] == 1, project
            index.add_wheel("madeup", "2.0")
            index.asked.clear()
            id, project = rerun(node, id)
            assert project["passed"] == 1 and not index.asked, "the cached environment serves"
            forget_environments(node)
            assert finish(node, post(node, WANTS_FIRST))[1]["failed"] == 1
            assert rerun(node, id, options={"timeout_s": 600})[1]["passed"] == 1
            project = rerun(node, id)[1]
            assert project["passed"] == 1 and "versions of the earlier evaluation" in project["recipe"], project
            project = finish(node, post(node, {**WANTS_FIRST, "testmesh.ini": show(node, id, "--recipe")}))[1]
            assert project["passed"] == 1 and not project["notes"], project


@pytest.mark.soak
def test_recipes_of_tox_a_date_and_a_lock_file_are_repeated(tmp_path: Path) -> None:
    if not UV:
        pytest.skip("needs uv")
    (tmp_path / "pyproject.toml").write_text(LOCKED)
    subprocess.run([UV, "lock", "-q", "--no-cache"], cwd=tmp_path, check=True)
    locked = {"pyproject.toml": LOCKED, "uv.lock": (tmp_path / "uv.lock").read_text(), "test_a.py": zips.passing(1)}
    cases = [(WITH_TOX, {"tox": "two"}), (WANTS_FIRST, {"as_of": "2020-06-01"}), (locked, {})]
    with Index() as index, Node(tmp_path / "node", "--uv", UV, env={"PIP_EXTRA_INDEX_URL": index.url}) as node:
        index.add_wheel("madeup", day="2019-01-01")
        index.add_wheel("madeup", "2.0", day="2023-01-01")
        firsts = [finish(node, post(node, files, options=options)) for files, options in cases]
        forget_environments(node)
        for (files, _), (id, first) in zip(cases, firsts):
            ini = show(node, id, "--recipe")
            for again, project in rerun(node, id), finish(node, post(node, {**files, "testmesh.ini": ini})):
                assert (project["passed"], project["failed"], project["notes"]) == (1, 0, first["notes"]), project
                assert show(node, again, "--recipe") == ini
