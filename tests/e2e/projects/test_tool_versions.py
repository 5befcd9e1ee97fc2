"""Projects that need another Python, and tools in versions that testmesh is not tested with."""
from __future__ import annotations

import glob
import importlib.metadata
import json
import os
import shutil
import subprocess
from pathlib import Path
from typing import Any

import pytest
import zips
from node import PROGRAM, Node, environment
from packages import Index

pytestmark = pytest.mark.ci

NEWER_SYNTAX = {"labels.py": "type Label = str\n", "test_it.py": "import labels\ndef test_it(): pass\n"}
PINNED = {".python-version": "3.12\n", "test_it.py": "from itertools import batched\ndef test_it(): pass\n",
          "pyproject.toml": '[project]\nname = "crates"\nversion = "1"\nrequires-python = ">=3.9"\n'}
CALC = {"calc.py": "def add(a, b): return a + b\n"}
TEST_CALC = "from calc import add\ndef test_add(): assert add(1, 2) == 3\n"


def evaluate(node: Node, projects: dict[str, dict[str, str]], tests: dict[str, str] | None = None,
             **options: Any) -> Any:
    fields: Any = [("options", None, None, json.dumps(options).encode())]
    fields += [("tests", "tests.zip", None, zips.of_files(tests))] if tests else []
    data = zips.of_files({f"{name}/{path}": text for name, files in projects.items() for path, text in files.items()})
    return node.wait_done(node.submit(data, fields=fields))


def of_pyenv(version: str) -> str:
    found = glob.glob(os.path.expanduser(f"~/.pyenv/versions/{version}.*/bin/python3"))
    return found[0] if found else pytest.skip(f"pyenv has no Python {version} here")


@pytest.mark.soak
def test_a_pin_and_newer_syntax_get_the_newer_python(tmp_path: Path) -> None:
    with Node(tmp_path, "--python", of_pyenv("3.11"), "--python", of_pyenv("3.12")) as node:
        found = evaluate(node, {"pinned": PINNED, "newer": NEWER_SYNTAX, "typo": {**NEWER_SYNTAX, "labels.py": "1 +"},
                                "named": {**NEWER_SYNTAX, ".python-version": "3.11"}})
        rows = found["projects"]
        assert {name: row["passed"] for name, row in rows.items()} == {"pinned": 1, "newer": 1, "typo": 0, "named": 0}
        assert "Python 3.12 is used, because" in rows["newer"]["notes"][0]
        assert not rows["typo"]["notes"]
        assert "newer Python than 3.11, such as 3." in str(found["module_results"]["named"])
        assert evaluate(node, {"newer": NEWER_SYNTAX}, strict=True)["projects"]["newer"]["passed"] == 0


def offer_pytest(index: Index, version: str, renamed: str = "_importconftest") -> None:
    """A copy of this pytest, with another name for a private method that the harness wraps."""
    own = importlib.metadata.distribution("pytest")
    files = {str(path): path.read_text().replace("_importconftest", renamed)
             for path in own.files or () if path.suffix == ".py"}
    index.add_wheel("pytest", version, [line for line in own.requires or () if "extra" not in line], files)


def add_index(index: Index, is_pip: bool) -> dict[str, str]:
    """A node with pip refuses a further index, so it gets the pages of the packages as links."""
    links = " ".join(f"{index.url}{name}/" for name in ("pytest", "laterplugin"))
    return {"PIP_FIND_LINKS": links} if is_pip else {"PIP_EXTRA_INDEX_URL": index.url}


@pytest.mark.parametrize("options", [(), pytest.param(("--uv", "/none"), marks=pytest.mark.soak)], ids=["uv", "pip"])
def test_a_later_pytest_costs_no_mark(tmp_path: Path, options: tuple[str, ...]) -> None:
    with Index() as index, Node(tmp_path, *options, env=add_index(index, is_pip=bool(options))) as node:
        offer_pytest(index, "9.99")
        offer_pytest(index, "99.0", "_load_conftest")
        index.add_wheel("laterplugin", requires=["pytest>=99,<100"])
        found = evaluate(node, {"plain": CALC, "asks": {**CALC, "requirements.txt": "pytest>=99"},
                                "indirect": {**CALC, "requirements.txt": "laterplugin"}},
                         {"test_a.py": TEST_CALC, "test_b.py": TEST_CALC})
        assert found["projects"]["plain"]["nota"] == 20, found["projects"]["plain"]
        for name in ("asks", "indirect"):
            row = found["projects"][name]
            assert (row["nota"], row["blame"]) == (None, "cluster"), row
            assert "before any code of the project ran: AttributeError" in str(found["module_results"][name])


def test_an_old_uv_and_a_free_threaded_python_are_named(tmp_path: Path) -> None:
    """Scripts give the responses of both programs."""
    uv, python = tmp_path / "uv", tmp_path / "python3.14t"
    uv.write_text("#!/bin/sh\necho uv 0.9.30\n")
    python.write_text(f"#!{shutil.which('python3', path=os.defpath)}\nimport sys, sysconfig\n"
                      "sysconfig.get_config_vars()\nsys.executable, sys.abiflags = __file__, 't'\n"
                      "del sys.argv[:sys.argv.index('-c') + 1]\nexec(sys.argv[0])\n")
    for program in (uv, python):
        program.chmod(0o755)
    options = ["--uv", str(uv), "--python", str(python)]
    with Node(tmp_path / "node", *options) as node:
        doctor = subprocess.run([PROGRAM, "doctor", *options, "--node", f"http://{node.address}"], env=environment(),
                                capture_output=True, text=True, check=False)
        for text in (node.tail(), doctor.stdout):
            assert "uv is older than the tested" in text and "free-threaded" in text, text
