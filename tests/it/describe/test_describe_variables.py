"""Which variables describe.py takes from .env.example and from the CI workflow, and which files it runs as tests."""
from __future__ import annotations

import random
from pathlib import Path
from typing import Any, Callable

import describing
import pytest

Describe = Callable[..., "dict[str, Any]"]
CI = ".github/workflows/ci.yml"
WORKFLOW = "jobs:\n  test:\n    env: {%s}\n    steps: [{run: pytest}]\n"
SETTINGS = "class Settings(BaseSettings):\n    "
TEST = "def test_a():\n    assert 1\n"
CASE = "import unittest\nclass Sums(unittest.TestCase):\n    def test_a(self): pass\n"
MANAGE = "import os\nos.environ.setdefault('DJANGO_SETTINGS_MODULE', 'shop.settings')\n"


@pytest.fixture
def project(tmp_path_factory: pytest.TempPathFactory) -> Describe:
    def make(files: dict[str, str | bytes], *args: str) -> dict[str, Any]:
        root: Path = tmp_path_factory.mktemp("project")
        for name, text in files.items():
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_bytes(text if isinstance(text, bytes) else text.encode())
        found = describing.describe(str(root), args)
        return {"env": {}, "tests": [], **found, **(found["run"] or {})}
    return make


@pytest.mark.parametrize("code", [
    "os.getenv('SHOP_KEY')", "getenv('SHOP_KEY', None)", "int(os.environ.get(\n'SHOP_KEY'))", "require_env('SHOP_KEY')",
    "os.getenv('OTHER') or os.getenv('SHOP_KEY')", "os.environ['SHOP_KEY']; os.getenv('SHOP_KEY', 'x')",
    "URL = os.getenv('SHOP_KEY')\n@pytest.mark.skipif(URL.startswith('sqlite'))\ndef test(): pass",
    "if not os.getenv('SHOP_KEY') or not os.getenv('OTHER'): raise ValueError",
    "KEY = os.environ['SHOP_KEY']\n@pytest.mark.skipif(not os.getenv('SHOP_KEY'))\ndef test(): pass",
    SETTINGS + "SHOP_KEY: str", SETTINGS + "shop_key: str = Field(..., min_length=1)",
    SETTINGS + "key: str = Field(validation_alias=AliasChoices('X', 'shop_key'))",
    SETTINGS + "model_config = SettingsConfigDict(env_prefix='shop_')\nclass Mine(Settings):\n    key: str",
    SETTINGS + "key: str\n    class Config:\n        env_prefix = 'SHOP_'"])
def test_a_read_without_a_default_gets_the_example(project: Describe, code: str) -> None:
    got = project({"app.py": code, ".env.example": "SHOP_KEY=abc\nUNUSED=1\n"})
    assert got["env"] == {"SHOP_KEY": "abc"}
    assert got["notes"] == ["the project has no .env; SHOP_KEY is from .env.example"]


@pytest.mark.parametrize("code", [
    "os.getenv('KEY', 'x')", "os.environ.get('KEY', default='')", "os.getenv('KEY') or 'x'", "# os.getenv('KEY')",
    "if os.getenv('KEY') == 'postgres': connect(os.getenv('KEY'))",
    "os.getenv('KEY'); os.getenv('KEY', 'x')", "monkeypatch.delenv('KEY')", "row.get('KEY')",
    "os.environ.setdefault('KEY', 'x'); os.environ['KEY']", SETTINGS + "key: str = 'x'",
    SETTINGS + "key: str = Field(default_factory=str)", "class Row(BaseModel):\n    key: str",
    "load_dotenv('tests/test.env'); os.environ['KEY']"])
def test_other_reads_get_nothing(project: Describe, code: str) -> None:
    got = project({"tests/app.py": code, ".env.example": "KEY=abc\n",
                   "tests/test.env": "KEY=own\n" if "dotenv" in code else ""})
    assert (got["env"], got["notes"]) == ({}, [])


@pytest.mark.parametrize("test", [
    "@pytest.mark.skipif(not os.getenv('TOKEN'), reason='')\ndef test(): os.environ['TOKEN']",
    "@unittest.skipUnless('TOKEN' in os.environ, '')\ndef test(): pass",
    "pytestmark = pytest.mark.skipif(app.API is None, reason='')",
    "def test():\n    if not has_api():\n        pytest.skip()",
    "def test(self):\n    token = os.environ.get('TOKEN')\n    if not token:\n        raise SkipTest"])
def test_a_skip_condition_keeps_its_variable_unset(project: Describe, test: str) -> None:
    got = project({"app.py": "API = os.getenv('TOKEN')\ndef has_api():\n    return bool(API)\nos.getenv('KEY')",
                   "test_app.py": test, ".env.example": "TOKEN=your-token\nKEY=abc\n"})
    assert got["env"] == {"KEY": "abc"}
    assert got["notes"][1].startswith("TOKEN is read by a skip condition and not guessed")


def test_an_empty_example_names_its_cure(project: Describe) -> None:
    (note,) = project({"app.py": "import os\nos.environ['URL']\n", ".env.example": "URL=\n"})["notes"]
    assert "URL is empty, as in .env.example; to set a value, use " in note


def test_a_default_outweighs_the_workflow_with_a_note(project: Describe) -> None:
    got = project({"app.py": "if os.environ['TESTING']: os.getenv('KEY', 'x')",
                   CI: WORKFLOW % "KEY: ci, UNUSED: 1, TESTING: 1"})
    assert got["env"] == {"TESTING": "1"}
    assert got["notes"][1:] == ["KEY is read with a default and not taken from the CI workflow; "
                                "to set a value, use [env] in testmesh.ini"]


def test_an_optional_field_is_needed_if_a_conftest_uses_it(project: Describe) -> None:
    got = project({"app.py": SETTINGS + "test_url: str | None = None\n    token: str | None = None",
                   "tests/conftest.py": "connect(settings.test_url)", ".env.example": "TEST_URL=u\nTOKEN=t"})
    assert got["env"] == {"TEST_URL": "u"}


def test_the_order_of_the_sources(project: Describe) -> None:
    files = {"app.py": "".join("os.getenv('%s')\n" % name for name in "ABCDE"), "testmesh.ini": "[env]\nA = ini\n",
             CI: WORKFLOW % "A: ci, B: ci, D: '${{ secrets.D }}'", ".env.test": "A=test\nB=test\nC=test\n",
             ".env.example": "A=1\nB=2\nC=3\nD=4\n"}
    got = project(files)
    assert got["env"] == {"A": "ini", "B": "ci", "C": "test", "D": "4"}
    assert got["notes"] == ["B is from the job test of " + CI, "the project has no .env; C is from .env.test",
                            "the project has no .env; D is from .env.example"]
    assert project({**files, ".env": "B=own", "main.py": "import dotenv"})["env"] == {"A": "ini"}


@pytest.mark.parametrize("args", [(), ("--given",)])
def test_reserved_names_are_never_guessed(project: Describe, args: tuple[str, ...]) -> None:
    names = ["PYTEST_ADDOPTS", "PYTHONPATH", "LD_PRELOAD", "PATH", "HOME", "PATH_TO_DATA"]
    got = project({"app.py": "".join("os.environ['%s']\n" % name for name in names),
                   ".env.example": "".join(name + "=x\n" for name in names)}, *args)
    assert got["env"] == {"PATH_TO_DATA": "x"}
    assert any("HOME, LD_PRELOAD, PATH, PYTEST_ADDOPTS and PYTHONPATH are " in note for note in got["notes"])


def test_a_student_gets_only_the_example_of_reads_that_raise(project: Describe) -> None:
    files = {"app.py": "os.environ['A']; os.getenv('B'); os.environ['C']\n" + SETTINGS + "d: str",
             ".env.example": "A=1\nB=2\nD=4\n", CI: WORKFLOW % "A: ci, C: ci, DJANGO_SETTINGS_MODULE: app",
             "testmesh.ini": "[env]\nE = 5\n", "manage.py": MANAGE}
    got = project(files, "--given")
    assert got["env"] == {"A": "1", "DJANGO_SETTINGS_MODULE": "shop.settings"}
    assert "B, C and D are not guessed; only the [env] of the instructor's tests applies" in got["notes"]
    assert project(files)["env"] == {"A": "ci", "B": "2", "C": "ci", "D": "4", "E": "5",
                                     "DJANGO_SETTINGS_MODULE": "app"}


def test_sources_above_the_folder_of_the_project(project: Describe) -> None:
    files = {"backend/requirements.txt": "six", "backend/test_a.py": TEST + "os.environ['A'], os.environ['B']",
             "deploy.py": "", ".env.example": "A=1", CI: WORKFLOW % "B: 2"}
    assert project(files)["env"] == {"A": "1", "B": "2"}


@pytest.mark.parametrize("folder,env", [("app", {"KEY": "abc"}), ("docker", {})])
def test_an_example_counts_only_in_a_folder_of_the_code(project: Describe, folder: str, env: dict[str, str]) -> None:
    assert project({folder + "/main.py": "os.getenv('KEY')", folder + "/.env.example": "KEY=abc"})["env"] == env


def test_every_guess_is_named(project: Describe) -> None:
    names = ["A_LONG_NAME_OF_A_VARIABLE_%03d" % number for number in range(60)]
    got = project({"app.py": "".join("env('%s')\n" % name for name in names), ".env.sample": "=\n".join(names) + "="})
    assert all(name in "".join(got["notes"]) for name in names)


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "cp1252"])
def test_the_forms_of_an_example(project: Describe, encoding: str) -> None:
    text = "A=José # who\r\nexport B = \"x # \\\"y\\\"\\n\" # z\r\nC='1\r\n2'\r\n#D=1\r\nE=${A}/${NO:-d}#f\r\nF= # none"
    got = project({"app.py": "".join("env('%s')\n" % name for name in "ABCDEF"), ".env.example": text.encode(encoding)})
    name = "Jos\ufffd" if encoding == "cp1252" else "José"
    assert got["env"] == {"A": name, "B": 'x # "y"\n', "C": "1\n2", "E": name + "/d#f", "F": ""}


def test_any_example_gives_values_that_fit_an_environment(project: Describe) -> None:
    chance = random.Random(2)
    pieces = ["A=", "\nA=", "\nB=", "${A}${B}" * 9, "x" * 900, '"', "'", "\\", "#", " ", "\0", "é", "${", "}"]
    for _ in range(40):
        env = project({"app.py": "env('A'), env('B')", ".env.example": "".join(chance.choices(pieces, k=60))})["env"]
        assert all(len(value) <= 8192 and "\0" not in value for value in env.values())


# ---- which files run

SECTION = {"pyproject.toml": "[tool.pytest.ini_options]\naddopts = '-q'\n"}


@pytest.mark.parametrize("files,runs", [
    ({}, True), ({"test_calc.py": "import sys\n", "tests.py": TEST}, True), ({"manage.py": MANAGE, **SECTION}, True),
    ({"tests.py": TEST}, False), (SECTION, False), ({"conftest.py": ""}, False),
    ({"manage.py": MANAGE, "pytest.ini": "[pytest]\npython_files = test_*.py\n"}, False)],
    ids=["unittest", "empty file", "django", "functions", "settings", "conftest", "django with patterns"])
def test_tests_py_beside_a_file_of_pytest(project: Describe, files: dict[str, str], runs: bool) -> None:
    got = project({"test_calc.py": CASE, "tests.py": CASE, **files})
    assert got["candidates"] == ["test_calc.py"] + ["tests.py"] * runs
    assert "tests.py" in got["test_files"]


def test_files_with_tests_are_found_wherever_they_are(project: Describe) -> None:
    got = project({"test_a.py": "from testbase import Sums\nfrom more import *\nfrom kit import *\n"
                                "import calc\n" + TEST,
                   "kit/__init__.py": "from .dry import test_a", "kit/dry.py": TEST,
                   "lib/tests.py": "def test_odd(value): return value % 2",
                   "testbase.py": CASE, "more.py": TEST, "calc.py": TEST.replace("_a", "_b"), "old/tests.py": CASE,
                   "old/__init__.py": "",
                   "build/test_b.py": TEST, "test_empty.py": "", "views.py": "def test_connection(): pass\nassert 1",
                   "testing.py": "@pytest.fixture\ndef test_client(): pass"})
    assert got["tests"] == []
    assert got["test_files"] == ["test_a.py", "build/test_b.py", "calc.py", "old/tests.py"]
