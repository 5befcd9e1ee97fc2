"""The plugin's choice of the mode, and its reading of a project's files."""

from __future__ import annotations

import json
import random
import sys
from pathlib import Path
from types import SimpleNamespace

import pytest
from describing import parse_settings
from node import ROOT
from plugin_runs import write

sys.path.insert(0, str(Path(ROOT, "python")))

import describe_settings
from testmesh.plugin import declared, ini, mode
from testmesh.plugin.mode import Additions, Failure

KEY = Additions(variables=frozenset({"KEY"}))
SHOP = Additions(modules=frozenset({"shop"}))


@pytest.mark.parametrize("given, named", [
    ({}, None), ({"mesh_python": "3.12"}, None), ({"mesh_mode": "mirror"}, None),
    ({"mesh_python": "3.9"}, "--mesh-python=3.9"), ({"mesh_mode": "detect"}, "--mesh-mode=detect"),
    ({"noconftest": True}, "--noconftest"), ({"mesh_extra": ["a"]}, "--mesh-extra"),
    ({"mesh_group": ["a"]}, "--mesh-group"), ({"mesh_lenient": True}, "--mesh-lenient")])
def test_options_that_ask_for_detection(given: dict[str, object], named: str | None) -> None:
    unset = dict.fromkeys(("mesh_mode", "noconftest", "mesh_extra", "mesh_group", "mesh_with", "mesh_lenient",
                           "mesh_python"))
    assert mode.by_options(SimpleNamespace(**{**unset, **given}), "3.12") == (named and f"{named} is given")


@pytest.mark.parametrize("failure, offer, falls_back", [
    (Failure("", "bs4"), Additions(["beautifulsoup4"]), True),
    (Failure("", "yaml"), Additions(lists="deps = pyyaml"), True),
    (Failure("", "typo"), Additions(lists="deps = pyyaml"), False),
    (Failure("", "six", is_found=True), Additions(["other"], "six"), False),
    (Failure("", "shop"), SHOP, True),
    (Failure("", "shop._version", is_found=True), SHOP, False),
    (Failure("", "shop._version", is_found=True), SHOP._replace(builds=True), True),
    (Failure("division by zero"), Additions(["six"]), False),
    (Failure("Unknown config option: asyncio_mode"), Additions(["pytest-asyncio"]), True),
    (Failure("Unknown config option: asyncio_mode"), Additions(), False),
    (Failure("'KEY'"), KEY, True),
    (Failure("'OTHER_KEY'"), KEY, False),
    (Failure("1 validation error\nkey\n  Field required"), KEY, True),
    (Failure("no such key", source="os.getenv('KEY')"), KEY, False),
    (Failure("expected a URL, got None", source="os.getenv('KEY')"), KEY, True)])
def test_only_a_lack_that_detection_fills_is_a_reason(failure: Failure, offer: Additions, falls_back: bool) -> None:
    assert bool(mode.by_failure(failure, offer)) == falls_back


def test_a_runner_with_packages_of_its_own_is_mirrored() -> None:
    assert mode.by_runner(frozenset({"pytest", "pip"}), ["six"])
    assert not mode.by_runner(frozenset({"pytest", "flask"}), ["six"])


@pytest.mark.parametrize("files", [
    {"requirements.txt": "PyTest\n-r sub/a.txt\n-e .\nold; python_version < '3'\n",
     "sub/a.txt": "Not_Here[x]==1 \\\n  --hash=sha256:0\n-r ../requirements.txt\n"},
    {"pyproject.toml": "[project]\ndependencies = ['pytest']\n"
                       "[dependency-groups]\ntest = ['not.here', {include-group = 'x'}]\ndev = ['other']\n"},
    {"pyproject.toml": "[tool.poetry.dependencies]\npython = '^3'\nnot-here = '^1'\nother = {optional = true}\n"},
    {"setup.cfg": "[options]\ninstall_requires =\n  not-here>1\n"},
    {"setup.py": "setup(install_requires=['pytest[x]',  # 'other'\n \"not-here\"], name='shop')"},
    {"testmesh.ini": "requirements = needs.txt\n", "needs.txt": "not-here # why\n", "requirements.txt": "other\n"}])
def test_declared_packages_that_are_absent(tmp_path: Path, files: dict[str, str]) -> None:
    assert declared.absent_packages(write(tmp_path, files)) == ["not-here"]


def test_the_offer_has_path_dependencies_and_django_settings(tmp_path: Path) -> None:
    write(tmp_path, {"app/requirements.txt": "-e ../lib\n", "lib/src/shelf/__init__.py": "",
                     "app/manage.py": "os.environ.setdefault('DJANGO_SETTINGS_MODULE', 'site.settings')\n"})
    offer = declared.estimate_additions(tmp_path / "app", names_service=False)
    assert "shelf" in offer.modules and offer.variables == {"DJANGO_SETTINGS_MODULE"}


def test_variables_are_read_as_the_node_reads_them(tmp_path: Path) -> None:
    dice = random.Random(1)
    starts = ("A", "b = ", "C: ", "export D=", '"E" =', "  ", "\t", "", "#", "[ ENV ] ", "[other]", "[env")
    pieces = ("x", "é", " ", "\xa0", " #", " ;", "#", "=", ":", '"', "'", "`", "“", "”")
    for number in range(200):
        lines = [dice.choice(starts) + "".join(dice.choices(pieces, k=dice.randrange(6))) for _ in range(8)]
        text = dice.choice(("\n", "\r\n", "\r")).join(["[env]", *lines])
        folder = write(tmp_path / "project" / str(number), {"test_a.py": ""})
        (folder / "testmesh.ini").write_bytes(dice.choice(
            (text.encode(), *(("\ufeff" + text).encode(each) for each in ("utf-8", "utf-16-le", "utf-16-be")))))
    parsed = json.loads(parse_settings(str(tmp_path / "project"), tmp_path, False).read_text())
    assert len(parsed) == 200
    for file in parsed:
        expected = {key: describe_settings.unquote(row.text)
                    for key, row in describe_settings.read_section(file["rows"], "env").items()
                    if not describe_settings.check_value(row)}
        text = declared.read_text(tmp_path / "project" / file["path"])
        assert ini.read_section(text, "env") == expected, text
