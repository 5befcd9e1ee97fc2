"""The tables and lock files of Poetry, Pipenv, PDM, uv and Conda, and the groups for developers."""
import itertools
import json
import os
import pathlib
import random
import sys
from typing import Any, Callable, Dict, List

import pytest
from packaging.markers import Marker
from packaging.specifiers import SpecifierSet
from poetry.core.constraints.version import Version, parse_constraint

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../runner/describe"))
import describe  # noqa: E402
from describe_conda import conda_line  # noqa: E402
from describe_locks import reduce_marker  # noqa: E402
from describe_poetry import python_marker, to_specifier  # noqa: E402

Read = Callable[..., Dict[str, Any]]
PROJECT = '[project]\nname = "demo-x"\n'


@pytest.fixture
def read(tmp_path: pathlib.Path) -> Read:
    """The fullest list of a project, its lines sorted, with the notes."""
    numbers = itertools.count()

    def make(files: Dict[str, str], *args: str) -> Dict[str, Any]:
        root = tmp_path / str(next(numbers))
        for name, text in files.items():
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_text(text)
        got = describe.describe(str(root), args)
        found = got["full"] or got["requirements"]
        return dict(got, lines=sorted(found["text"].splitlines()), pins=found["constraints"].splitlines(),
                    rows=found["rows"])
    return make


@pytest.mark.parametrize("poetry, plain", [
    ("^1.2.3", ">=1.2.3,<2"), ("^0.2.3", ">=0.2.3,<0.3"), ("^0.0.3", ">=0.0.3,<0.0.4"), ("^0", ">=0,<1"),
    ("~1.2.3", ">=1.2.3,<1.3"), ("~1", ">=1,<2"), ("~=1.2", "~=1.2"), ("1.2", "==1.2"), ("*", ""),
    (">=1.2, <3", ">=1.2,<3"), ("1.*", "==1.*"), ("^1.2b1", ">=1.2b1,<2"), ("=23.1.0", "==23.1.0"),
    ("0.10.x", "==0.10.*"), (">=2.0 <4.0", ">=2.0,<4"), ("^1.10 || ^2.0", ">=1.10,<3"), ("1.x || 2.x", ">=1.0,<3"),
    ("^1.1 || ^3.2", ">=1.1,<4,!=2.*,!=3.0.*,!=3.1.*"), ("^1.0,!=1.2.*", ">=1.0,<2,!=1.2.*"),
    ("^1.0, != 1.5", ">=1.0,<2,!=1.5"), (">=3.6.*", ">=3.6")])
def test_constraints_of_poetry(poetry: str, plain: str) -> None:
    assert to_specifier(poetry) == (plain, True)


def test_random_constraints_allow_what_poetry_allows() -> None:
    rng = random.Random(1)
    versions = ["%d.%d.%d" % numbers for numbers in itertools.product(range(4), repeat=3)]

    def clause() -> str:
        numbers = [str(rng.randrange(4)) for _ in range(rng.randint(2, 3))]
        return rng.choice(["^", "~", ">=", "<", "<=", ">", "!=", "~=", ""]) + ".".join(numbers)

    for _ in range(200):
        text = " || ".join(rng.choice(", ").join(clause() for _ in range(rng.randint(1, 2)))
                           for _ in range(rng.randint(1, 3)))
        wanted = parse_constraint(text)
        if wanted.is_empty():
            continue
        plain, is_exact = to_specifier(text)
        ours, marker = SpecifierSet(plain), python_marker(text)
        is_python = Marker(marker or "os_name != ''").evaluate
        for version in versions:
            allows = wanted.allows(Version.parse(version))
            assert ours.contains(version) == allows or not is_exact and not allows, (text, plain, version)
            assert "python_version ==" in marker or allows == is_python(
                {"python_full_version": version, "python_version": version[:3]}), (text, marker, version)


def test_tables_of_poetry(read: Read) -> None:
    files = {"pyproject.toml": """
[tool.poetry.dependencies]
python = "~2.7 || ^3.10"
pywin32 = {version = "*", platform = "win32"}
tomli = {version = "^2", python = "<3.9 || >=3.13"}
certifi = {version = "*", python = "3.11", platform = "linux || darwin"}
two = "1.0 || 1.1"
odd = "^one"
mock = {version = "*", optional = true}
fast = {version = "*", optional = true}
lib = {path = "lib"}
gone = {path = "../gone"}
[tool.poetry.extras]
test = ["mock"]
speed = ["fast"]
""", "lib/lib.py": ""}
    got = read(files, "3.9.1", "3.11.7")
    assert got["lines"] == [
        'certifi ; (sys_platform == "linux" or sys_platform == "darwin") and python_version == "3.11"', "mock",
        'pywin32 ; sys_platform == "win32"', 'tomli<3,>=2 ; python_version < "3.9" or python_version >= "3.13"',
        "two<=1.1,>=1.0"]
    assert [row["reason"] for row in got["rows"]] == ["requirement-syntax", "requirement-source"]
    assert got["python"] == "3.11.7"
    assert got["notes"] == ['two "1.0 || 1.1" is installed as two>=1.0,<=1.1: an installer takes only one range']
    assert "fast" in read(files, "--extra=speed")["lines"]


def test_markers_and_lock_of_pipenv(read: Read) -> None:
    got = read({"Pipfile": '[packages]\nsix = "*"\npywin32 = {version = "*", sys_platform = "== \'win32\'"}\n',
                "Pipfile.lock": json.dumps({"default": {"six": {"version": "==1.16.0"}, "pywin32": {"version": "*"}},
                                            "develop": {"six": {"version": "==1.15.0"}}})})
    assert (got["lines"], got["pins"]) == (['pywin32 ; sys_platform == "win32"', "six"], ["six==1.16.0"])
    assert got["rows"] == []


@pytest.mark.parametrize("name, key", [("poetry.lock", "markers"), ("pdm.lock", "marker")])
def test_a_lock_pins_the_standard_tables(read: Read, name: str, key: str) -> None:
    rows = [("six", "1.0", ""), ("six", "1.0", 'extras = ["a"]'), ("numpy", "1", f"{key} = \"os_name == 'nt'\""),
            ("numpy", "2", f"{key} = \"os_name != 'nt'\""), ("either", "1", ""), ("either", "2", "")]
    got = read({"pyproject.toml": PROJECT + 'dependencies = ["six"]\n',
                name: "".join('[[package]]\nname = "%s"\nversion = "%s"\n%s\n' % row for row in rows)})
    assert got["pins"] == ['numpy==1 ; os_name == "nt"', 'numpy==2 ; os_name != "nt"', "six==1.0"]


def test_a_group_names_an_extra_of_the_project(read: Read) -> None:
    files = {"pyproject.toml": PROJECT + """
[project.optional-dependencies]
fast = ["six", "Demo_X[more]"]
more = ["idna", "demo-x[fast]"]
old = ["tomli; os_name == 'posix'"]
[dependency-groups]
test = ["pytest", "demo-x[fast]", "demo-x[old]; python_version < '3.9'"]
other = ["demo-x[old]"]
"""}
    assert read(files)["lines"] == ["idna", "pytest", "six", 'tomli ; os_name == "posix" and python_version < "3.9"']
    assert 'tomli ; os_name == "posix"' in read(files, "--group=other")["lines"]


def test_groups_in_a_pylock(read: Read) -> None:
    rows = [("six", "'default' in dependency_groups"), ("sphinx", "'docs' in dependency_groups"),
            ("pywin32", "sys_platform == 'win32' and 'test' in dependency_groups"), ("fast", "'speed' in extras")]
    got = read({"pylock.toml": 'default-groups = ["default"]\n' + "".join(
        '[[packages]]\nname = "%s"\nversion = "1"\nmarker = "%s"\n' % row for row in rows)})
    assert got["lines"] == ['pywin32==1 ; sys_platform == "win32"', "six==1"]


def test_random_markers_keep_their_meaning() -> None:
    rng = random.Random(2)
    atoms = ["'a' in extras", '"b" in extras', "'a' not in extras", "os_name == 'x'", "sys_platform != 'y'"]

    def marker(depth: int) -> str:
        return rng.choice(atoms) if depth == 0 else rng.choice(["(%s)", "%s"]) % rng.choice([" and ", " or "]).join(
            marker(rng.randrange(depth)) for _ in range(2))

    for text in (marker(3) for _ in range(200)):
        left = reduce_marker(text, {"extras": {"a"}})
        for name, platform in itertools.product("xy", repeat=2):
            values = {"os_name": name, "sys_platform": platform}
            assert (left if isinstance(left, bool) else Marker(left).evaluate(values)) == eval(
                text, dict(values, extras={"a"})), text


@pytest.mark.parametrize("settings", [
    '[tool.uv.sources]\nSix = {git = "https://me:secret@git.example/six", tag = "v1"}\n',
    '[tool.uv.sources]\nsix = {url = "http://me:secret@git.example/six.whl"}\n',
    '[tool.uv.sources]\nsix = {path = "wheels/six.whl"}\n',
    '[tool.uv.sources]\nsix = [{index = "a", marker = "os_name == \'nt\'"}, {git = "https://git.example/six"}]\n',
    '[tool.poetry.dependencies]\nsix = {git = "https://git.example/six"}\n'])
def test_the_index_does_not_replace_another_source(read: Read, settings: str) -> None:
    for tables in ('dependencies = ["six>1", "idna"]\n', '[dependency-groups]\ntest = ["six", "idna"]\n'):
        got = read({"pyproject.toml": PROJECT + tables + settings})
        assert got["lines"] == ["idna"]
        assert {row["reason"] for row in got["rows"]} == {"requirement-source"}
        assert "six @ " in got["rows"][0]["words"] and "secret" not in str(got)


def test_a_git_package_that_another_package_needs(read: Read) -> None:
    got = read({"pyproject.toml": PROJECT + 'dependencies = ["dates"]\n', "uv.lock": """
package = [{name = "six", version = "9", source = {git = "https://git.example/six"}},
           {name = "dates", version = "1", source = {registry = "x"}, dependencies = [{name = "six"}]}]"""})
    assert "uv.lock takes six from git or a URL; packages that depend on it get the one of the index" in got["notes"]


@pytest.mark.parametrize("name, text", [
    ("pyproject.toml", PROJECT + 'dependencies = ["six", "own>1"]\n[tool.uv.sources]\nown = {index = "x"}\n'
                                 '[[tool.uv.index]]\nname = "x"\nurl = "URL"\nexplicit = true\n'),
    ("pyproject.toml", '[tool.poetry.dependencies]\nsix = "*"\nown = {version = ">1", source = "x"}\n'
                       '[[tool.poetry.source]]\nname = "x"\nurl = "URL"\npriority = "explicit"\n'),
    ("Pipfile", 'source = [{name = "main", url = "https://m.example"}, {name = "x", url = "URL"}]\n'
                '[packages]\nsix = {version = "*", index = "main"}\nown = {version = ">1", index = "x"}\n')])
def test_a_package_of_another_index(read: Read, name: str, text: str) -> None:
    def offers(url: str) -> List[str]:
        got = read({name: text.replace("URL", url)})
        return got["lines"] + [row["value"] for row in got["rows"] if row["kind"] == "offer"]

    assert offers("https://x.example/s")[:2] == ["six", "https://x.example/s own>1"]
    assert offers("https://download.pytorch.org/whl/cpu")[:3] == ["own>1", "six", "https://download.pytorch.org/whl/cpu"]


@pytest.mark.parametrize("conda, plain", [
    ("pytorch::pytorch=2.1", "torch==2.1.*"), ("matplotlib-base >=3.5, <4", "matplotlib>=3.5,<4"),
    ("numpy>=1.2,<=2", "numpy>=1.2,<=2"), ("numpy 1.21.* py39_0", "numpy==1.21.*"), ("numpy==1.2=py39_0", "numpy==1.2"),
    ("numpy=1.2|1.3", "numpy==1.3.*"), ("numpy=*", "numpy"), ("PyYAML", "pyyaml"), ("graphviz", "#"),
    ("graphviz=0.20=pypi_0", "graphviz==0.20.*"), ("libpng=1.6=h5eee18b_0", "#"), ("r-dplyr", "#"),
    ("six      1.16.0      pyhd3eb1b0_1    conda-forge", "six==1.16.0.*")])
def test_names_and_versions_of_conda(conda: str, plain: str) -> None:
    assert conda_line(conda)[0] == plain


def test_changes_in_an_environment_of_conda_are_noted(read: Read) -> None:
    got = read({"environment.yml": "dependencies: [python=3.9, opencv, cudatoolkit=11]\n"}, "3.11.7", "3.9.1")
    assert (got["lines"], got["python"]) == (["opencv-python-headless"], "3.9.1")
    assert ["opencv" in got["notes"][0], "cudatoolkit" in got["notes"][1]] == [True, True]
    assert read({"environment.yml": "dependencies: [opencv, pip: [opencv-python]]\n"})["lines"] == ["opencv-python"]
    assert "has no list" in read({"environment.yml": "dependencies:\u00a0[six]\n"})["notes"][0]
    assert "not valid YAML" in read({"environment.yml": "dependencies: [\n"})["notes"][0]


DEV = '["mkdocs", "PyYAML", "ruff", "odd-name"]'


@pytest.mark.parametrize("files", [
    {"requirements-test.txt": "pytest\n", "pyproject.toml": PROJECT + "[dependency-groups]\ndev = " + DEV},
    {"requirements.txt": "pytest\n", "pyproject.toml": PROJECT + "[project.optional-dependencies]\ndev = " + DEV},
    {"pyproject.toml": PROJECT + '[project.optional-dependencies]\ntest = ["pytest"]\n'
                                 "[dependency-groups]\ndev = " + DEV},
    {"pyproject.toml": '[tool.pdm.dev-dependencies]\ndocs = %s\ntest = ["pytest"]\n' % DEV}])
@pytest.mark.parametrize("test, more", [
    ("import os, app\nfrom pytest import raises", []), ("import yaml", ["pyyaml"]),
    ("run(['ruff', 'check'])", ["ruff"]),
    ("def test_a():\n    from unknown.part import x", ["mkdocs", "odd-name", "pyyaml", "ruff"])])
def test_packages_for_developers_only_if_tests_need_them(read: Read, files: Dict[str, str], test: str,
                                                         more: List[str]) -> None:
    got = read({**files, "app.py": "", "tests/test_a.py": test, "docs/make.py": "import mkdocs"})
    assert got["lines"] == sorted(["pytest"] + more)
    assert ("mkdocs" in got["facts"]) == ("mkdocs" not in more)


def test_packages_that_no_test_names(read: Read) -> None:
    poetry = '[tool.poetry.group.dev.dependencies]\nmkdocs = "*"\npytest-cov = "*"\nhttpx = "*"\n'
    assert read({"pyproject.toml": poetry})["lines"] == ["httpx", "mkdocs", "pytest-cov"]
    assert read({"pyproject.toml": poetry, "requirements-test.txt": "six\n"})["lines"] == ["httpx", "pytest-cov", "six"]


@pytest.mark.parametrize("pytest_line, lines", [
    ("pytest==5.4.1", ["attrs>=19.2", "pluggy>=0.12", "py>=1.11", "pytest<7,>=6.2.5"]),
    ("pytest==6.2.5", ["attrs==19.1.0", "pluggy>=0.12", "py>=1.11", "pytest==6.2.5"])])
def test_dependencies_of_pytest_are_raised_with_it(read: Read, pytest_line: str, lines: List[str]) -> None:
    assert read({"requirements.txt": "attrs==19.1.0\npluggy==0.9.0\npy==1.8.1\n" + pytest_line})["lines"] == lines


@pytest.mark.parametrize("pythons, line", [
    (("3.15", "3.11"), "pytest<8,>=7.3.2"), (("3.15", "3.11", "--fixed-python=3.11"), "pytest==7.1.2"),
    (("3.13", "3.15"), "pytest==7.1.2"), (("3.13", "3.15", "--fixed-python=3.15"), "pytest<8,>=7.3.2")])
def test_pytest_is_raised_for_a_python_that_cannot_run_it(read: Read, pythons: Any, line: str) -> None:
    assert read({"requirements.txt": "pytest==7.1.2\n"}, *pythons)["lines"] == [line]
    assert read({"requirements.txt": "pytest==7.4.0\n"}, *pythons)["lines"] == ["pytest==7.4.0"]


def test_an_old_pluggy_does_not_choose_pytest(read: Read) -> None:
    found = read({"requirements.txt": "attrs==17.2.0\npluggy==0.4.0\n"})
    assert found["lines"] == ["attrs==17.2.0", "pluggy>=0.12"] and "too old for pytest" in found["notes"][0]


def test_values_of_any_type_raise_nothing(read: Read) -> None:
    rng = random.Random(3)
    keys = "name version git path url index source marker markers python platform extras extra six explicit".split()
    texts = ["", " ", "six", "six[a];", "^", "||", "1.x", "^1,^2", ">=1 <", "a\nb", "@", "../..", "(", "#index x", "-r"]

    def value(depth: int) -> str:
        kind = rng.randrange(5 if depth else 3)
        if kind < 3:
            return json.dumps(rng.choice(texts + [1, True]))  # type: ignore[list-item]
        if kind == 3:
            return "[%s]" % ", ".join(value(depth - 1) for _ in range(3))
        return "{%s}" % ", ".join("%s = %s" % (key, value(depth - 1)) for key in rng.sample(keys, 6))

    def document(*names: str) -> str:
        return "".join("%s = %s\n" % (name, value(3)) for name in names)

    for _ in range(40):
        read({"pyproject.toml": 'project.dependencies = ["six"]\n' + document(
                  "tool.uv.sources", "tool.uv.index", "tool.poetry.dependencies", "tool.poetry.source",
                  "tool.poetry.extras.test", "tool.poetry.group", "tool.pdm.dev-dependencies", "dependency-groups.dev"),
              "Pipfile": document("packages", "source"),
              "environment.yml": "dependencies: " + value(2).replace("=", ":"),
              rng.choice(["uv.lock", "poetry.lock", "pylock.toml"]): document("package", "packages")})
