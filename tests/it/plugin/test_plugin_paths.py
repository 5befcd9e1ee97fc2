"""The pytest plugin's translation of paths, with the rules of Windows and of POSIX."""

import ntpath
import pathlib
import posixpath
import random
import runpy
from pathlib import PurePosixPath as Posix
from pathlib import PureWindowsPath as Windows

import pytest

PATHS = runpy.run_path(str(pathlib.Path(__file__).resolve().parents[3] / "python/testmesh/plugin/paths.py"))
join, relative, leaves, objection = (PATHS[name] for name in ("join", "relative", "leaves", "objection"))
TOP = Windows(r"C:\Work\My Shop")


@pytest.mark.parametrize(("word", "name"), [
    (r"tests\unit\test_a.py", "tests/unit/test_a.py"), (r".\tests\\", "tests"), ("tests/unit", "tests/unit"), ("", "."),
    (r"c:\work\my shop\tests\Test_A.py", "tests/Test_A.py"), (r"\Work\My Shop\tests", "tests"), (r"..\lib", "../lib"),
    (r"tests\..\..\..\lib", "../../lib"), (r"C:\Work\My Shop 2", "../My Shop 2"), ("C:tests", "tests"),
    (r"D:\Work\My Shop\tests", "D:/Work/My Shop/tests"), (r"\\server\share\tests", "//server/share/tests"),
    ("x:y", "x:y")])
def test_a_word_of_windows_gets_its_name_on_the_mesh(word: str, name: str) -> None:
    assert relative(join(TOP, word), TOP) == name


def test_a_project_on_a_network_share() -> None:
    top = Windows(r"\\server\share\shop")
    assert relative(join(top, r"..\lib\a.py"), top) == "../lib/a.py"


def test_a_backslash_is_a_letter_on_posix() -> None:
    assert relative(join(Posix("/shop"), r"a\b"), Posix("/shop")) == r"a\b"


@pytest.mark.parametrize(("top", "rules"), [(TOP, ntpath), (Posix("/srv/shop"), posixpath)])
def test_names_agree_with_the_standard_library_and_lead_back(top: pathlib.PurePath, rules: object) -> None:
    chance = random.Random(43)
    for _ in range(500):
        path, start = (join(top, "/".join(chance.choices(["..", ".", "a", "A", "b c", "é"], k=chance.randrange(6))))
                       for _ in range(2))
        assert relative(path, start) == rules.relpath(path, start).replace(rules.sep, "/")
        assert join(start, relative(path, start)) == path


@pytest.mark.parametrize(("target", "is_broken"), [
    (r"..\data\a.txt", False), ("b.txt", False), ("..", False), (r"..\..\a.txt", True), (r"\\?\C:\data\a.txt", True),
    (r"\data\a.txt", True), ("D:a.txt", True)])
def test_links_of_windows(target: str, is_broken: bool) -> None:
    assert leaves(Windows(r"tests\link"), target) == is_broken


@pytest.mark.parametrize("name", ["D:/x", "C:x", "a.txt:stream", ".git::$INDEX_ALLOCATION/config", "out/NUL", "con.txt",
                                  "COM1 .log", "a./b", "b ", "what?.png", 'a"b', "a\nb"])
def test_fetched_names_that_only_windows_refuses(name: str) -> None:
    assert objection(name, TOP, TOP) == "Windows does not allow this name"
    assert objection(name, Posix("/shop"), Posix("/shop")) is None


@pytest.mark.parametrize("top", [TOP, Posix("/shop")])
def test_fetched_names_on_every_system(top: pathlib.PurePath) -> None:
    root = top / "tests"
    for name in ("../x", "/x", r"tests/..\..\x", "tests//x", "tests/.GIT/config", "src/x"):
        assert objection(name, top, root), name
    for name in ("tests/console.txt", "tests/.snapshots/a b[1].ambr", "tests/null"):
        assert objection(name, top, root) is None, name
