"""describe.py asks the build backend only for computed metadata, and distrusts its answer."""
from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest
from questions import describe_with_answers

SETUP = "from setuptools import setup\n%s\nsetup(name='shop', %s)\n"
DYNAMIC = "[project]\nname = 'shop'\ndynamic = %s\n"
HEAD = "Metadata-Version: 2.1\nName: shop\nVersion: 2.4\n"
EVERYTHING = "version, requirements and entry points"
COMPUTING = {"setup.py": SETUP % ("", "version=find(), install_requires=find(), entry_points=find()")}
OWN_BACKEND = "[build-system]\nrequires = ['packaging']\nbuild-backend = 'hooks'\nbackend-path = ['.']\n"
HOOKS = """
import os, zipfile
print("a backend may print anything")
%s
def build_wheel(folder, settings, metadata):
    with zipfile.ZipFile(folder + "/shop.whl", "w") as wheel:
        wheel.writestr("shop-1.dist-info/METADATA", "Name: shop\\nVersion: " + VERSION)
    return "shop.whl"
"""


def read(root: Path, files: dict[str, str], answer: Any = None, args: str = "") -> dict[str, Any]:
    for name, text in files.items():
        (root / name).parent.mkdir(exist_ok=True)
        (root / name).write_text(text)
    return describe_with_answers(str(root), args.split(), {"backend": answer})


@pytest.mark.parametrize("files, purpose", [
    ({"setup.py": SETUP % ("needs = ['six']", "version='1', install_requires=needs")}, None),
    ({"setup.py": "print('creates the database')\n"}, None),
    ({"setup.py": "import setuptools\nsetuptools.setup()", "setup.cfg": "[metadata]\nname = a\nversion = 1"}, None),
    ({"pyproject.toml": DYNAMIC % ["readme"]}, None),
    ({"pyproject.toml": DYNAMIC % ["version"] + "[tool.poetry]\nversion = '1'\n"}, None),
    ({"pyproject.toml": DYNAMIC % ["version"], "PKG-INFO": HEAD}, None),
    ({"pyproject.toml": DYNAMIC % ["dependencies"], "PKG-INFO": HEAD.replace("2.1", "2.4")}, None),
    ({"pyproject.toml": DYNAMIC % ["dependencies"], "PKG-INFO": HEAD}, "requirements"),
    ({"pyproject.toml": DYNAMIC % ["version", "scripts"]}, "version and entry points"),
    ({"api/pyproject.toml": DYNAMIC % ["version"], "api/test_a.py": ""}, "version"),
    ({"pyproject.toml": "[build-system]\nbuild-backend = 'flit_core.buildapi'\n"}, EVERYTHING),
    ({"setup.py": SETUP % ("a = []\nif old: a.append('six')", "version='1', install_requires=a")}, "requirements"),
    ({"setup.py": SETUP % ("a = {}\na['test'] = ['six']", "version='1', extras_require=a")}, "requirements"),
    ({"setup.py": SETUP % ("", "version='1', extras_require={':os_name==\"posix\"': ['six']}")}, "requirements"),
    ({"setup.py": SETUP % ("", "version='1', entry_points='[console_scripts]'")}, "entry points"),
    ({"setup.py": SETUP % ("", "use_scm_version=True")}, "version"),
    ({"setup.py": SETUP % ("", ""), "setup.cfg": "[metadata]\nversion = attr: shop.VERSION\n"}, "version"),
    ({"setup.py": SETUP % ("", "**about")}, EVERYTHING),
])
def test_only_computed_parts_are_asked_for(tmp_path: Path, files: dict[str, str], purpose: str | None) -> None:
    asked = read(tmp_path, files, {"error": "no"})["asked"]
    assert [question["purpose"] for question in asked] == (["the project's " + purpose] if purpose else [])


def test_given_tests_ask_nothing(tmp_path: Path) -> None:
    found = read(tmp_path, COMPUTING, args="--given")
    assert not found["asked"] and "computes install_requires" in found["notes"][0]


def test_the_answer_passes_through_the_rules_for_lists(tmp_path: Path) -> None:
    lines = ["six (>=1)", "fork @ https://example.org/fork.whl", "-r /etc/passwd", "sphinx; extra == 'docs'",
             'mock; (python_version < "3.9" or os_name == "nt") and extra == "test"', "shop[yaml]; extra == 'test'",
             "pyyaml; extra == 'all' or extra == 'yaml'", "ujson; extra == 'Very_Fast'"]
    files = {"METADATA": HEAD + "".join(f"Requires-Dist: {line}\n" for line in lines),
             "entry_points.txt": "[console_scripts]\nShop = shop:main\n"}
    found = read(tmp_path, COMPUTING, {"files": files}, "--extra=very-fast")
    assert found["requirements"]["text"].splitlines() == [
        'mock ; python_version < "3.9" or os_name == "nt"', "pyyaml", "six>=1", "ujson"]
    assert [row["kind"] for row in found["requirements"]["rows"]] == ["url", "wrong"]
    assert found["run"]["own"] == {"name": "shop", "version": "2.4",
                                   "entry_points": {"console_scripts": {"Shop": "shop:main"}}}
    assert not found["notes"] and not found["refusal"]


def test_an_old_sdist_states_its_requirements(tmp_path: Path) -> None:
    found = read(tmp_path, {**COMPUTING, "PKG-INFO": HEAD, "shop.egg-info/requires.txt": "six\n\n[test]\nmock\n"})
    assert (found["requirements"]["text"], found["asked"], found["notes"]) == ("mock\nsix\n", [], [])


@pytest.mark.parametrize("answer", [
    {"error": ["no"]}, {}, {"files": 1}, {"files": {"METADATA": 1}}, {"requires": ["more"]},
    {"files": {"METADATA": "Name: shop\nVersion: 1/../2\n"}},
    {"files": {"METADATA": HEAD, "entry_points.txt": "[a]\nb"}},
], ids=json.dumps)
def test_without_an_answer_the_settings_count(tmp_path: Path, answer: Any) -> None:
    found = read(tmp_path, COMPUTING, answer)
    assert found["run"]["own"]["version"] == "0" and "computes install_requires" in found["notes"][0]
    assert f"did not give the project's {EVERYTHING}, so the version is 0: " in found["notes"][1]


@pytest.mark.ci
@pytest.mark.parametrize("code, version, note", [
    ("VERSION = os.environ.get('SETUPTOOLS_SCM_PRETEND_VERSION', '3.1')", "3.1", ""),
    ("VERSION = os.environ['SETUPTOOLS_SCM_PRETEND_VERSION']", "0.1.dev0", "0.1.dev0 is used"),
    ("open(os.path.abspath('VERSION'))", "0", ": FileNotFoundError: [Errno 2] No such file or directory: 'VERSION'"),
    ("os.kill(os.getpid(), 9)", "0", ": it was ended by signal 9"),
])
def test_a_backend_runs(tmp_path: Path, code: str, version: str, note: str) -> None:
    found = read(tmp_path, {"pyproject.toml": DYNAMIC % ["version"] + OWN_BACKEND, "hooks.py": HOOKS % code})
    assert found["run"]["own"]["version"] == version
    assert [text[-len(note):] for text in found["notes"]] == [note] * bool(note)
