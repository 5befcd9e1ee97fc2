"""Which lists of packages describe.py reads, under the names and in the forms that people keep them."""
import os
import pathlib
import shutil
import sys
from typing import Callable, Dict, List, Union

import pytest

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "../../../runner/describe"))
import describe  # noqa: E402
import describe_project  # noqa: E402

needs_toml = pytest.mark.skipif(describe_project.tomllib is None, reason="this Python has no TOML reader")
Files = Dict[str, Union[str, bytes]]
Describe = Callable[[Files], dict]


@pytest.fixture
def project(tmp_path: pathlib.Path) -> Describe:
    def make(files: Files) -> dict:
        shutil.rmtree(tmp_path / "p", ignore_errors=True)
        for name, text in files.items():
            path = tmp_path / "p" / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(text if isinstance(text, bytes) else text.encode())
        return describe.describe(str(tmp_path / "p"))
    return make


def lines(found: dict, what: str = "text") -> List[str]:
    return found[what].splitlines()


def full(got: dict) -> dict:
    """The list with all that the project says."""
    return got["full"] or got["requirements"]


@pytest.mark.parametrize("name", [
    "requirements.txt", "Requirements.txt", "REQUIREMENTS.TXT", "Requirements/Base.txt", "requirement.txt",
    "requirements", "requirements (1).txt", "requirements.txt.txt", "reqs.txt", "src/requirements.txt"])
def test_files_under_the_names_that_people_give_them(project: Describe, name: str) -> None:
    assert lines(full(project({name: "six\n", "calc.py": ""}))) == ["six"]


@pytest.mark.parametrize("data", [
    "six\u00a0\ntabulate", "six\n\u00a0\ntabulate", "\u200bsix\ntabulate", "\ufeffsix\r\n\ufefftabulate\r\n",
    b"six\r\n" + "tabulate\r\n".encode("utf-16-le"), "six\ntabulate\n".encode("utf-16-le"),
    "six\r\n".encode("utf-16") + b"tabulate", "six # błąd\ntabulate".encode("cp1250"),
    "six # błąd\r\n".encode() + "tabulate\r\n".encode("utf-16-le"), "\ufeffsix\ntabulate".encode("utf-16-be"),
    b"six\xa0# x\r\n\xa0\xa0tabulate", b"six\n" + "tabulate\r\n".encode("utf-16"),
    "six".encode("utf-16") + b"\ntabulate\n",
    "six\r\n".encode("utf-16") + b"# x\r\n" + "tabulate\r\n".encode("utf-16-le")])
def test_characters_that_nobody_sees(project: Describe, data: Union[str, bytes]) -> None:
    assert lines(full(project({"requirements.txt": data}))) == ["six", "tabulate"]


@pytest.mark.parametrize("line", [
    '-r "my list.txt"', "-r my\\ list.txt", "--requirement='my list.txt'", "-r more\\base.txt"])
def test_includes_as_they_are_typed(project: Describe, line: str) -> None:
    got = project({"requirements.txt": line + "\ntabulate\n", "my list.txt": "six\n", "more/base.txt": "six\n"})
    assert lines(full(got)) == ["six", "tabulate"]


def test_source_that_declares_its_encoding(project: Describe) -> None:
    source = "# coding: latin-1\nversão = '1'\nsetup(name='calc', version=versão, install_requires=['six'])\n"
    assert lines(full(project({"setup.py": source.encode("latin-1")}))) == ["six"]


def test_a_comment_says_nothing_about_the_next_line(project: Describe) -> None:
    got = project({"requirements.txt": '#line 7 "other.txt"\n=\nsix #index https://example.org/\n'})
    assert lines(full(got)) == ["six"] and [row["place"] for row in full(got)["rows"]] == ["requirements.txt line 2"]


def test_a_local_package_loses_its_hashes_too(project: Describe) -> None:
    got = project({"setup.py": "setup(name='calc')", "calc.py": "",
                   "requirements.txt": "calc==1 \\\n  --hash=sha256:%s\nsix\n" % ("0" * 64)})
    assert (lines(full(got)), full(got)["rows"]) == (["six"], [])


def test_a_frozen_list_of_another_machine(project: Describe) -> None:
    got = project({"requirements.txt": "pkg-resources==0.0.0\npywin32==306\nnumpy @ file:///croot/numpy/work\nsix==1.17.0\n"
                                       "tool @ https://example.org/tool.zip\n"})
    assert lines(full(got)) == ["numpy", "pywin32==306", "six==1.17.0"]
    assert [(row["kind"], row["value"]) for row in full(got)["rows"]] == [("url", "tool @ https://example.org/tool.zip")]
    assert len(got["notes"]) == 2
    assert got["notes"][0].startswith("requirements.txt line 1: pkg-resources==0.0.0 is not a package")


@pytest.mark.parametrize("text", [
    "Package    Version\n---------- -------\nsix        1.17.0\ntabulate   0.9\n",
    "Package    Version  Editable project location\r\n---------- ------- ------\r\n"
    "six  1.17.0\r\ntabulate 0.9\r\nmine 1  C:\\x\r\n"])
def test_what_pip_list_prints(project: Describe, text: str) -> None:
    assert lines(full(project({"requirements.txt": text}))) == ["six==1.17.0", "tabulate==0.9"]


def test_what_conda_list_exports(project: Describe) -> None:
    got = project({"requirements.txt": "# platform: win-64\n_libgcc_mutex=0.1=main\n"
                                       "python=3.9.7=h1_1\nsix=1.17.0=py39_0\ntabulate=0.9\n"})
    assert lines(full(got)) == ["six==1.17.0.*", "tabulate==0.9.*"]
    assert [note for note in got["notes"] if "pip" in note] == [
        "requirements.txt line 4: pip would refuse lines of this form; this one is read as six==1.17.0.*"]


@pytest.mark.parametrize("data", [rb"{\rtf1\ansi six\par}", b"PK\x03\x04\x00\xff", b"%PDF-1.7\nsix\n",
                                  b"\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1\0\0\nsix\n"])
def test_a_document_is_no_list(project: Describe, data: bytes) -> None:
    got = project({"requirements.txt": data})
    assert lines(full(got)) == []
    assert got["notes"] == [
        "requirements.txt is a Word, RTF, PDF or zip file, not a list of packages; save it as plain text"]


@pytest.mark.parametrize("asked, taken", [
    ("==6.2.4", "<7,>=6.2.5"), ("<6", "<7,>=6.2.5"), ("~=5.4", "<7,>=6.2.5"), ("==4.*", "<7,>=6.2.5"),
    ("<=6.2,>=5", "<7,>=6.2.5"), ("==6.2.5", "==6.2.5"), ("~=6.0", "~=6.0"),
    ("==6.*", "==6.*"), ("<7", "<7"), ("==7.1.2", "==7.1.2"), (">=5", ">=5")])
def test_the_nearest_pytest(project: Describe, asked: str, taken: str) -> None:
    got = project({"requirements.txt": "pytest%s\n" % asked})
    assert lines(full(got)) == ["pytest" + taken]
    assert len(got["notes"]) == (asked != taken)
    got = project({"requirements.txt": "pytest%s; python_version<'3'\n" % asked})
    assert lines(full(got)) == ['pytest%s ; python_version < "3"' % taken] and got["notes"] == []


@needs_toml
def test_poetry(project: Describe) -> None:
    got = project({"poetry.lock": '[[package]]\nname = "click"\nversion = "8.1.7"\n', "pyproject.toml": """
[tool.poetry.dependencies]
python = "^3.8"
click = "^8.0"
extra = {version = "1.0", optional = true}
near = {path = "../near"}
flask = {version = ">=2", extras = ["async"], markers = "sys_platform == 'linux'"}
[tool.poetry.group.dev.dependencies]
pytest-mock = "*"
[tool.poetry.group.docs]
optional = true
[tool.poetry.group.docs.dependencies]
sphinx = "*"
"""})
    assert lines(full(got)) == ["click<9,>=8.0", 'flask[async]>=2 ; sys_platform == "linux"', "pytest-mock"]
    assert lines(full(got), "constraints") == ["click==8.1.7"]
    assert lines(got["requirements"]) == [] and got["notes"] == []


@needs_toml
def test_pipenv(project: Describe) -> None:
    got = project({"Pipfile": '[packages]\nclick = "*"\nown = {path = ".", editable = true}\n'
                              '[dev-packages]\nsix = "==1.17.0"\n'})
    assert lines(full(got)) == ["click", "six==1.17.0"]


def test_conda(project: Describe) -> None:
    got = project({"environment.yml": "name: x\nchannels:\n  - defaults\ndependencies:\n  - python=3.10\n"
                                      "  - conda-forge::numpy=1.26=py310_0\n  - six  # why\n  - pip\n  - pip:\n"
                                      "      - click==8.1.7\n      - -r other.txt\n  - pandas >=2\n",
                   "other.txt": "attrs\n"})
    assert lines(full(got)) == ["attrs", "click==8.1.7", "numpy==1.26.*", "pandas>=2", "six"]


def test_own_dependencies_beside_a_requirements_file(project: Describe) -> None:
    got = project({"requirements.txt": "six==1.0\n",
                   "setup.py": "from setuptools import setup\nsetup(name='a', install_requires=['click', 'six'])\n"})
    assert lines(full(got)) == ["six==1.0", "click"]  # what counts in any case has more weight
    assert lines(got["requirements"]) == ["six==1.0"]


@pytest.mark.parametrize("value, wanted", [
    ("six; tabulate", ["six", "tabulate"]), ("file: needs.txt", ["attrs"]),
    ("\n  six\n  tabulate", ["six", "tabulate"]), ("six; python_version > '3'", ['six ; python_version > "3"'])])
def test_lists_of_setup_cfg(project: Describe, value: str, wanted: List[str]) -> None:
    got = project({"setup.cfg": f"[options]\ninstall_requires = {value}\n", "needs.txt": "attrs\n"})
    assert lines(got["requirements"]) == wanted


# ---- what the upload holds itself

@needs_toml
def test_a_member_of_a_workspace_is_no_strangers_package(project: Describe) -> None:
    got = project({"pyproject.toml": '[project]\nname = "farm"\n[tool.uv.workspace]\nmembers = ["packages/*"]\n'
                                     '[dependency-groups]\ndev = ["pytest", "cows>=1", "pluggy"]\n',
                   "packages/cows/pyproject.toml": '[project]\nname = "Cows"\ndependencies = ["six"]\n',
                   "packages/cows/src/cows/__init__.py": ""})
    assert lines(got["requirements"]) == ["pluggy", "pytest", "six"]
    assert got["run"]["paths"] == ["packages/cows/src"]


def test_folders_in_a_list_are_on_the_path(project: Describe) -> None:
    got = project({"requirements.txt": "-e ./lib\nhelpers\nsix\n-e ../out\n",
                   "lib/setup.py": "from setuptools import setup\nsetup(name='helpers')\n", "lib/helpers.py": ""})
    assert lines(got["requirements"]) == ["six"]
    assert [row["place"] for row in got["requirements"]["rows"]] == ["requirements.txt line 4"]
    assert got["run"]["paths"] == ["lib"]


@needs_toml
@pytest.mark.parametrize("module, wanted", [("shop/__init__.py", []), ("src/shop.py", []), ("other.py", ["shop"])])
def test_its_own_name_counts_where_it_has_such_a_module(project: Describe, module: str, wanted: List[str]) -> None:
    got = project({"pyproject.toml": '[project]\nname = "shop"\n', "requirements.txt": "shop\n", module: ""})
    assert lines(got["requirements"]) == wanted


@needs_toml
def test_what_the_project_says_of_itself(project: Describe) -> None:
    text = ('[project]\nname = "Kettle"\nversion = "2.1"\n[project.scripts]\nkettle = "kettle:main"\n'
            '[project.entry-points.pytest11]\nkettle = "kettle.plugin"\n')
    assert project({"pyproject.toml": text})["run"]["own"] == {
        "name": "Kettle", "version": "2.1",
        "entry_points": {"console_scripts": {"kettle": "kettle:main"}, "pytest11": {"kettle": "kettle.plugin"}}}
    assert project({"Kettle.egg-info/PKG-INFO": ""})["run"] is None


# ---- how its tests are run

TEST = "def test_a():\n    pass\n"


@pytest.mark.parametrize("name", ["tests.py", "test.py", "TestCalc.py", "a/CalcTest.py", "calc_tests.py", "Test_x.py",
                                  "testcalc.py", "lab-tests.py"])
def test_files_that_say_what_they_are_run_where_pytest_finds_none(project: Describe, name: str) -> None:
    assert project({name: TEST, "calc.py": TEST, "latest.py": TEST})["run"]["tests"] == [name]
    assert project({"test_b.py": TEST})["run"] is None
    assert project({"pytest.ini": "[pytest]\n"})["run"] is None


def test_unittests_classes_count_by_any_name(project: Describe) -> None:
    classes = "import unittest\nclass Sums(unittest.TestCase):\n    " + TEST.replace("\n", "\n    ")
    assert project({"checks.py": classes, "build/b.py": classes, "calc.py": TEST})["run"]["tests"] == ["checks.py"]
    assert project({"checks.py": classes, "test_b.py": TEST})["run"] is None


def test_django(project: Describe) -> None:
    manage = "import os\nos.environ.setdefault('DJANGO_SETTINGS_MODULE', 'shop.settings')\n"
    files: Files = {"manage.py": manage, "requirements.txt": "Django>=4\n", "stock/tests.py": TEST,
                    "stock/tests_data.py": "X = 1\n", "stock/test_more.py": "class More(Base): pass\n",
                    "sales/tests/test_models.py": TEST}
    got = project(files)
    assert got["run"] == {"env": {"DJANGO_SETTINGS_MODULE": "shop.settings"}, "paths": [], "own": {},
                          "tests": ["sales/tests/test_models.py", "stock/test_more.py", "stock/tests.py"]}
    assert lines(full(got)) == ["django>=4", "pytest-django"]
    got = project({**files, "pytest.ini": "[pytest]\nDJANGO_SETTINGS_MODULE = shop.settings\n"})
    assert got["run"] is None


@pytest.mark.parametrize("line", ["config('KEY')", "config('KEY', cast=Csv())", "env.str('KEY')", "os.environ['KEY']"])
def test_an_example_of_an_env_file_stands_for_it(project: Describe, line: str) -> None:
    files: Files = {"app.py": "A = %s\nB = config('B', default='b')\n" % line, "test_a.py": TEST,
                    ".env.example": "# KEY=no\nexport KEY = 'a=b c'\r\nB=other\nC=1\n"}
    got = project(files)
    assert got["run"]["env"] == {"KEY": "a=b c"}
    assert got["notes"] == ["the project has no .env; KEY is from .env.example"]
    for more in ({".env": ""}, {"pytest.ini": "[pytest]\nenv = KEY=x\n"}, {"app.py": "A = config('KEY', default=1)"},
                 {"app.py": "A = config('KEY', cast=int, default=1)"}, {"app.py": "os.environ['KEY'] = 'x'"},
                 {"tests/conftest.py": "os.environ.setdefault('KEY', 'x')"}):
        assert project({**files, **more})["run"] is None


# ---- what goes beyond the lists

@needs_toml
def test_a_group_for_tests_counts_beside_requirements(project: Describe) -> None:
    group = '[project]\nname = "a"\n[project.optional-dependencies]\ndev = ["pytest-cov", "Click>=9", "black"]\n'
    got = project({"requirements.txt": "click==8.1\n", "pyproject.toml": group})
    assert lines(full(got)) == ["click==8.1", "black", "pytest-cov"]


@needs_toml
def test_members_of_a_workspace_say_what_their_tests_need(project: Describe) -> None:
    got = project({"pyproject.toml": '[project]\nname = "all"\n[tool.uv.workspace]\nmembers = ["parts/*"]\n',
                   "parts/api/pyproject.toml": '[project]\nname = "api"\ndependencies = ["core", "flask"]\n'
                                               '[dependency-groups]\ndev = ["httpx"]\n',
                   "parts/core/pyproject.toml": '[tool.poetry]\nname = "core"\n'
                                                '[tool.poetry.dependencies]\nattrs = "*"\n'})
    assert sorted(set(lines(full(got)))) == ["attrs", "flask", "httpx"]


def test_a_list_for_the_own_machine_counts_where_there_is_none_for_tests(project: Describe) -> None:
    got = project({"requirements.txt": "-r requirements/production.txt\n", "requirements/base.txt": "flask\n",
                   "requirements/production.txt": "-r base.txt\ngunicorn\n",
                   "requirements/local.txt": "-r base.txt\nfactory-boy\n"})
    assert sorted(set(lines(full(got)))) == ["factory-boy", "flask", "gunicorn"]


def test_django_settings_for_pytest_need_its_plugin(project: Describe) -> None:
    files: Files = {"pytest.ini": "[pytest]\nDJANGO_SETTINGS_MODULE = shop\n", "requirements.txt": "django\n"}
    assert lines(full(project(files))) == ["django", "pytest-django"]


def test_django_without_a_list_is_that_of_its_settings(project: Describe) -> None:
    manage = "os.environ.setdefault('DJANGO_SETTINGS_MODULE', 'shop.settings')\n"
    files: Files = {"manage.py": manage, "shop/quick.py": "",
                    "shop/settings.py": "# Generated by 'django-admin startproject' using Django 5.0.6."}
    assert lines(full(project(files))) == ["django==5.0.*", "pytest-django"]
    assert lines(full(project({**files, "requirements.txt": "wagtail\n"}))) == ["wagtail", "django", "pytest-django"]
    assert lines(full(project({**files, "requirements.txt": "Django==1.11.29\n"})))[1:] == ["pytest-django<4.5"]
    for name in ("tox.ini", ".github/workflows/test.yml"):
        got = project({**files, name: "  run: python manage.py test --settings=shop.quick -v 2"})
        assert got["run"]["env"] == {"DJANGO_SETTINGS_MODULE": "shop.quick"}
        assert project({**files, name: "manage.py test --settings=no.such"})["run"]["env"] == \
            {"DJANGO_SETTINGS_MODULE": "shop.settings"}


@needs_toml
@pytest.mark.parametrize("name, text", [
    ("pyproject.toml", '[tool.poetry]\npackages = [{include = "a", from = "parts"}, {include = "b", from = "src"}]\n'),
    ("pyproject.toml", '[tool.hatch.build]\ndev-mode-dirs = ["parts", "../up", "."]\n'),
    ("pyproject.toml", '[tool.setuptools.packages.find]\nwhere = ["parts"]\n'),
    ("pyproject.toml", '[tool.setuptools.package-dir]\n"" = "parts"\n'),
    ("setup.cfg", "[options]\npackage_dir =\n    = parts\n"), ("setup.py", "setup(package_dir={'': 'parts'})")])
def test_folders_that_an_installation_puts_on_the_path(project: Describe, name: str, text: str) -> None:
    got = project({name: text, "parts/a/__init__.py": "", "src/b/__init__.py": "", "test_a.py": TEST})
    assert [path for path in got["run"]["paths"] if path != "."] == ["parts"]


@needs_toml
@pytest.mark.parametrize("name, text, wanted", [
    (".python-version", "3.13.1\n", "==3.13.*"), ("runtime.txt", "python-3.8.2", "==3.8.*"),
    (".python-version", "# ours\ncpython-3.13.0-linux\n", "==3.13.*"), (".python-version", "pypy3\n", None),
    ("Pipfile", '[requires]\npython_version = "3.11"\n', "==3.11.*"),
    ("pyproject.toml", '[tool.poetry.dependencies]\npython = "^3.9"\n', ">=3.9,<4"),
    (".python-version", "3.14", "==3.13.*"), ("runtime.txt", "python-3.6.4", "==3.8.*")])
def test_the_python_that_tools_are_told(project: Describe, tmp_path: pathlib.Path, name: str, text: str,
                                        wanted: str) -> None:
    project({name: text, "test_a.py": TEST})
    got = describe.describe(str(tmp_path / "p"), ["3.11.7", "3.8.18", "3.13.0"])
    assert got["requires_python"] == wanted
    note = "the project asks for Python %s; the nearest available version is %s"
    assert got["notes"] == ([note % ("3.14", "3.13")] if text == "3.14" else
                            [note % ("3.6", "3.8")] if "3.6" in text else [])


RANGE = '[project]\nname = "a"\nversion = "1"\nrequires-python = "%s"\n'
POETRY_RANGE = '[tool.poetry.dependencies]\npython = "%s"\n'


@needs_toml
@pytest.mark.parametrize("settings, pin, flag, python, is_wish, note", [
    (RANGE % ">=3.9", "3.12", "", "3.12", True, ""),
    (POETRY_RANGE % "^3.9", "3.12", "", "3.12", True, ""),
    (POETRY_RANGE % "^3.12", "3.12", "", "3.12", False, ""),
    (RANGE % "<3.14", "3.13", "", "3.12", True, "nearest available version is 3.12"),
    (RANGE % ">=3.11", "3.9", "", "3.11", True, "the pinned Python 3.9 is ignored"),
    (RANGE % ">=3.9", "3.12", "--as-of=2022-01-01", "3.12", True, ""),
    (RANGE % ">=3.9", "", "--as-of=2022-01-01", "3.9", True, ""),
    (RANGE % ">=3.9", "3.12", "--python=3.14", "3.14", False, ""),
    (RANGE % ">=3.9", "3.12", "--prefer-python=3.9", "3.9", False, ""),
    (RANGE % ">=3.9", "3.12", "--tox=py314-web", "3.14", False, ""),
    (RANGE % ">=3.12", "3.12", "--class-python=", "3.11", False, "the whole class runs on 3.11")])
def test_the_order_of_pythons(project: Describe, tmp_path: pathlib.Path, settings: str, pin: str, flag: str,
                              python: str, is_wish: bool, note: str) -> None:
    project({"pyproject.toml": settings, ".python-version": pin, "test_a.py": TEST})
    args = ["3.11", "3.14", "3.12", "3.9", *flag.split()]
    got = describe.describe(str(tmp_path / "p"), args)
    assert (got["python"], got["is_python_wish"]) == (python, is_wish)
    assert [note in text for text in got["notes"] if "Python" in text] == [True] * bool(note)
