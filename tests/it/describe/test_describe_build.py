"""What only a project's build makes, told from its files."""
from pathlib import Path
from typing import Dict

import describing
import pytest

BUILT = {"setup.py": "from setuptools import setup\nsetup(name='my-name')\n"}
TYPES = "from typing import TYPE_CHECKING\nif TYPE_CHECKING:\n    from ._types import T\n"


@pytest.fixture
def makes(tmp_path: Path):  # type: ignore[no-untyped-def]
    def run(files: Dict[str, str]) -> str:
        for name, text in files.items():
            (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
            (tmp_path / name).write_text(text)
        return str(describing.describe(str(tmp_path))["build"]["makes"])
    return run


@pytest.mark.parametrize("files, what", [
    ({"a/__init__.py": "from ._version import v\n"}, "the module ._version, which a/__init__.py imports"),
    ({"a/__init__.py": "", "a/b/__init__.py": "", "a/b/c.py": "from ..fast import f\n"},
     "the module ..fast, which a/b/c.py imports"),
    ({"src/a/__init__.py": "try:\n    from . import fast\nexcept ImportError:\n    fast = None\n"},
     "the module .fast"),
    ({"a/__init__.py": "", "tests/test_a.py": "def test():\n    import a.fast\n"},
     "the module a.fast, which tests/test_a.py imports"),
    ({"a/__init__.py": "", "tests/test_a.py": "from a import fast\n"}, "the module a.fast"),
    ({"tests/test_a.py": "import my_name\n"}, "the module my_name"),
    ({"setup.py": "setup(ext_modules=[Extension('quick', ['q.c'])])", "test_a.py": "import quick\n"},
     "the module quick"),
    ({"setup.py": "setup(cmdclass={'test': T, 'build_py': B})"}, "what its build step build_py makes"),
    ({"pyproject.toml": "[build-system]\n[tool.hatch.build.hooks.custom]\n"}, "what its build hook makes"),
])
def test_what_is_not_among_the_files(makes, files: Dict[str, str], what: str) -> None:  # type: ignore[no-untyped-def]
    if "pyproject.toml" in files:
        pytest.importorskip("tomllib")
    assert makes({**BUILT, **files}).startswith(what)


@pytest.mark.parametrize("files", [
    {"a/__init__.py": "from ._version import v\n", "a/_version.py": ""},
    {"a/__init__.py": "from . import fast\n", "a/fast.cpython-311-x86_64-linux-gnu.so": ""},
    {"a/__init__.py": "b = 1\ndef c(): pass\nimport os as d\n", "test_a.py": "from a import b, c, d\n"},
    {"a/__init__.py": "def __getattr__(name): pass\n", "test_a.py": "from a import b\n"},
    {"a/__init__.py": TYPES},
    {"a/__init__.py": "", "test_a.py": "import b.c, os.path\nfrom requests import x\n"},
    {"names/a.py": "", "test_a.py": "from names.of_another import x\n"},  # a folder that distributions may share
    {"a/__init__.py": "", "tests/a.py": "", "tests/test_a.py": "from tests.local import x\n"},
    {"a/__init__.py": "from ._version import (\n"},
    {"a/__init__.py": "from .... import a\n"},
    {"a/__init__.py": "if %s:\n    pass\n" % "+".join("a" * 5000)},
    {"a/__init__.py": "x = " + "(" * 5000},
    {"setup.py": "setup(cmdclass={'test': T, 'docs': D})"},
    {"a/__init__.py": "from ._version import v\n", "testmesh.ini": "[testmesh]\ndependencies = six\n"},
])
def test_nothing_is_missing(makes, files: Dict[str, str]) -> None:  # type: ignore[no-untyped-def]
    assert makes({**BUILT, **files}) == "None"


def test_without_a_build_there_is_nobody_to_make_it(makes) -> None:  # type: ignore[no-untyped-def]
    assert makes({"a/__init__.py": "from ._version import v\n"}) == "None"
