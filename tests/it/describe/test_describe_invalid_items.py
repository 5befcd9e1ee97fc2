"""An invalid requirement may be a secret, so messages give its file and line, and none of its words."""
from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest
from describing import describe
from plugin_runs import write

pytestmark = pytest.mark.harmless

PROJECT = '[project]\nname = "a"\nversion = "1"\n'
# In each case, ITEM is in the first file.
SOURCES = {
    "requirements": {"requirements.txt": "six\n\nITEM\n"},
    "dependencies": {"pyproject.toml": PROJECT + 'dependencies = [\n  "six",\n  # "ITEM",\n  "ITEM",\n]\n'},
    "extra": {"pyproject.toml": PROJECT + '[project.optional-dependencies]\ntest = ["six", "ITEM"]\n'},
    "group": {"pyproject.toml": PROJECT + "[dependency-groups]\ntest = ['ITEM']\n"},
    "build": {"pyproject.toml": '[build-system]\nrequires = ["setuptools", "ITEM"]\n'},
    "override": {"pyproject.toml": PROJECT + 'dependencies = ["six"]\n[tool.uv]\noverride-dependencies = ["ITEM"]\n'},
    "constraint": {"pyproject.toml": PROJECT + 'dependencies = ["six"]\n[tool.uv]\nconstraint-dependencies = ["ITEM"]'},
    "setup.cfg": {"setup.cfg": "[options]\ninstall_requires =\n    six\n    ITEM\n"},
    "dynamic": {"needs.txt": "six\nITEM\n", "setup.cfg": "[options]\ninstall_requires = file: needs.txt\n"},
    "setup.py": {"setup.py": "from setuptools import setup\nsetup(name='a',\n      install_requires=['ITEM'])\n"},
    "conda": {"environment.yml": "dependencies:\n  - pip:\n    - ITEM\n"},
    "testmesh.ini": {"testmesh.ini": "[testmesh]\ndependencies =\n    six\n    ITEM\n"},
    "local": {"lib/pyproject.toml": '[project]\nname = "b"\ndependencies = ["ITEM"]\n', "requirements.txt": "./lib\n"},
}


def describe_files(root: Path, files: dict[str, str], *flags: str) -> dict[str, Any]:
    write(root, {"test_a.py": "def test_it(): pass\n", **files})
    return describe(str(root), ["3.11", "--as-author", *flags])


@pytest.mark.parametrize("item", ["hunter2 my token", "hunter2=="])
@pytest.mark.parametrize("source", SOURCES)
def test_only_the_place_is_named(tmp_path: Path, source: str, item: str) -> None:
    name, text = next(iter(SOURCES[source].items()))
    described = describe_files(tmp_path, {**SOURCES[source], name: text.replace("ITEM", item)})
    found = json.dumps({**described, "settings": None})  # The recipe has a copy of testmesh.ini.
    line = text[:text.rindex("ITEM")].count("\n") + 1
    assert "hunter2" not in found
    assert f'"{name} line {line}"' in found or f'"{name} line {line}: ' in found


@pytest.mark.parametrize("name, text, place", [
    ("pyproject.toml", '[tool.poetry.dependencies]\nsix = "*"\nhunter2 = "my token"\n', "pyproject.toml line 3"),
    ("Pipfile", '[packages]\nhunter2 = {version = "my token"}\n', "Pipfile line 2"),
    ("pyproject.toml", PROJECT + 'dependencies = ["hunter2; os_name = \\"x\\""]\n', "pyproject.toml line 4"),
    ("pyproject.toml", PROJECT + 'dependencies = ["hunter2==",\n"hunter2==1",\n"hunter2=="]\n',
     "pyproject.toml line 4 or pyproject.toml line 6"),
    ("pyproject.toml", PROJECT + 'dependencies = ["hunter2\\u0021"]\n', "pyproject.toml")])
def test_an_item_that_is_written_in_another_form(tmp_path: Path, name: str, text: str, place: str) -> None:
    found = describe_files(tmp_path, {name: text})
    (row,) = (found["full"] or found["requirements"])["rows"]
    assert row["place"] == place and "hunter2" not in row["words"]


def test_an_option_is_not_blamed_on_a_file(tmp_path: Path) -> None:
    (row,) = describe_files(tmp_path, {"Pipfile": '[packages]\nsix = "*"\n'}, "--with=six==")["requirements"]["rows"]
    assert row["place"] == "--with"


def test_an_unneeded_item_is_not_named(tmp_path: Path) -> None:
    extras = '[project.optional-dependencies]\ntest = ["pytest"]\ndev = ["ruff", "hunter2 my token"]\n'
    found = describe_files(tmp_path, {"pyproject.toml": PROJECT + extras})
    assert "ruff" in found["facts"] and "hunter2" not in json.dumps(found)
