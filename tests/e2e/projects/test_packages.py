"""Packages on a real node: further indexes, frozen lists of old projects, and pkg_resources."""

import glob
import itertools
import json
import os
import pathlib
import shutil
import subprocess
import sys
from typing import Any, Dict, Tuple

import pytest
import zips
from node import FULL, PROGRAM, Node
from packages import Index

pytestmark = pytest.mark.ci

UV = os.environ.get("TESTMESH_UV") or shutil.which("uv")
OLDEST = glob.glob(os.path.expanduser("~/.pyenv/versions/3.8.*/bin/python3"))
needs_uv = pytest.mark.skipif(not UV, reason="--allow-index needs uv")

Projects = Dict[str, Tuple[Dict[str, str], str]]  # name: files, and the body of its test


def run(node: Node, projects: Projects) -> Dict[str, Any]:
    files = {}
    for name, (more, body) in projects.items():
        files.update(zips.project(name, test_it=f"from importlib.metadata import *\n\ndef test_it():\n    {body}\n"))
        files.update({f"{name}/{path}": text for path, text in more.items()})
    evaluation = node.submit(zips.of_files(files))
    return {name: dict(row, evaluation=evaluation) for name, row in node.wait_done(evaluation)["projects"].items()}


def listed(*lines: str) -> Dict[str, str]:
    return {"requirements.txt": "\n".join(lines)}


def bound(url: str) -> Dict[str, str]:
    return {"pyproject.toml": '[project]\nname = "a"\ndependencies = ["xfire"]\n'
                              '[tool.uv.sources]\nxfire = {index = "x"}\n'
                              f'[[tool.uv.index]]\nname = "x"\nurl = "{url}"\nexplicit = true\n'}


@pytest.mark.soak
@needs_uv
def test_a_further_index_serves_only_the_projects_that_name_it(tmp_path: pathlib.Path) -> None:
    with Index() as main, Index() as further, Index() as other:
        further.absent = 403
        further.add_wheel("xfire", "1.0")
        further.add_wheel("xcommon", "1.0")
        further.add_wheel("xtwin", "1.0")
        main.add_wheel("xfire", "9.0")  # a stranger's package of the same name
        main.add_wheel("xcommon", "2.0")
        main.add_wheel("xtwin", "1.0", requires=["xabsent; os_name == 'nt'"])
        wheels = tmp_path / "wheels"
        subprocess.run([sys.executable, "-m", "pip", "download", "-q", "-d", str(wheels), "pytest"], check=True)
        named = "--extra-index-url " + further.url
        projects = {
            "named": (listed(named, "xfire", "xcommon==2.0"),
                      "assert (version('xfire'), version('xcommon')) == ('1.0', '2.0')"),
            "bound": (bound(further.url), "assert version('xfire') == '1.0'"),
            "twin_there": (listed(named, "xtwin"), "assert not requires('xtwin')"),
            "twin_here": (listed("xtwin"), "assert requires('xtwin')"),
            "bound_elsewhere": (bound(other.url), "assert not list(distributions(name='xfire'))"),
            "refused": (listed("--extra-index-url " + other.url, "xfire"), "pass")}
        env = {"PIP_INDEX_URL": main.url, "PIP_EXTRA_INDEX_URL": None, "PIP_FIND_LINKS": str(wheels),
               "PIP_RETRIES": "0"}
        with Node(tmp_path / "node", "--allow-index", "http://" + further.host, env=env) as node:
            rows = run(node, projects)
            refused = rows.pop("refused")
            assert {name: row["passed"] for name, row in rows.items()} == dict.fromkeys(rows, 1), rows
            assert refused["blame"] == "project" and "--allow-index" in refused["message"]
            assert "left out: xfire comes from the index" in str(rows["bound_elsewhere"]["notes"])
            assert other.asked == []
            if FULL:
                main.add_wheel("xbroken")
                further.faults["/simple/xbroken/"] = itertools.repeat(503)
                row = run(node, {"broken": (listed(named, "xbroken"), "pass")})["broken"]
                assert row["blame"] == "cluster" and "the package index failed in 3 tries" in str(row)


@pytest.mark.soak
def test_lists_of_old_projects(tmp_path: pathlib.Path) -> None:
    resources = ("import sys, importlib.util as u; assert __import__('pkg_resources').require('pluggy', 'setuptools') "
                 "if sys.version_info < (3, 12) else not u.find_spec('pkg_resources')")
    with Index() as index:
        index.add_wheel("xspoil", more={"py/__init__.py": "1 / 0\n"})
        with Node(tmp_path, env={"PIP_EXTRA_INDEX_URL": index.url}) as node:
            rows = run(node, {"freeze": (listed("pytest==5.4.1", "py==1.8.1"), "pass"),
                              "resources": ({}, resources),
                              "spoiled": (listed("xspoil"), "pass")})
            spoiled = rows["spoiled"]
            module = node.evaluation(spoiled["evaluation"])["module_results"]["spoiled"]["tests/test_it.py"]
            log = node.get(f"/evaluation/{spoiled['evaluation']}/logs/spoiled/tests/test_it.py").body
    assert (rows["freeze"]["passed"], rows["resources"]["passed"]) == (1, 1), rows
    assert spoiled["blame"] == "project" and "ZeroDivisionError" in module["message"], module
    assert b"ZeroDivisionError" in log


@pytest.mark.parametrize("python", ["/usr/bin/python3", *OLDEST])
def test_the_bundled_libraries_need_nothing_else(tmp_path: pathlib.Path, python: str) -> None:
    (tmp_path / "pyproject.toml").write_text('[tool.poetry.dependencies]\nsix = "^1.10 || 2.x"\n')
    (tmp_path / "environment.yml").write_text("dependencies: [pytorch]\n")
    archive = os.path.join(os.path.dirname(PROGRAM), "runner", "env", "describe.zip")
    found = json.loads(subprocess.check_output([python, "-I", "-S", archive, str(tmp_path)]))
    assert found["full"]["text"].split() == ["six<3,>=1.10", "torch"]
