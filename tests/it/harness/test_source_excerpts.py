"""The end of a statement is where pytest finds it in the whole file."""
from __future__ import annotations

import importlib.util
import inspect
import os
import pathlib
import random
import types

import pytest
from _pytest._code import source
from node import FULL

pytestmark = pytest.mark.ci

ROOT = os.path.abspath(os.path.join(os.path.dirname(__file__), "../../.."))
LINES = 40 if FULL else 20  # of each file


@pytest.fixture(scope="module", name="excerpt")
def fixture_excerpt() -> types.ModuleType:
    spec = importlib.util.spec_from_file_location("excerpt", os.path.join(ROOT, "runner", "harness", "excerpt.py"))
    assert spec and spec.loader
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module


def long_files() -> list[pathlib.Path]:
    """Of pytest and of Python: what tracebacks go through."""
    places = pathlib.Path(inspect.getfile(source)).parents[1], pathlib.Path(inspect.getfile(inspect)).parent
    return [path for place in places for path in sorted(place.glob("*.py"))
            if (text := path.read_text("utf-8")).count("\n") > 300 and text.count("def ") >= 20]


def test_statements_end_where_they_do_in_the_whole_file(excerpt: types.ModuleType) -> None:
    seed = int(os.environ.get("SEED", "0")) or random.SystemRandom().randrange(1, 2**31)
    print(f"SEED={seed}")
    chance = random.Random(seed)
    parsed = []

    def find(lineno: int, text: source.Source, astnode: object = None) -> tuple[object, int, int]:
        parsed.append(len(text.lines))
        return source.getstatementrange_ast(lineno, text, astnode=astnode)

    shorter = excerpt.Statements(find)
    whole_lines = asked = 0
    for path in chance.sample(long_files(), 12):
        text = source.Source(path.read_text("utf-8"))
        tree, _, _ = source.getstatementrange_ast(0, text)
        inside = [at for at, line in enumerate(text.lines) if line.startswith("    ") and line.strip()[0] not in "#\"'"]
        for at in chance.sample(inside, min(LINES, len(inside))):
            _, _, end = source.getstatementrange_ast(at, text, astnode=tree)
            assert shorter(at, text)[2] == end, (path, at + 1)
            whole_lines += len(text.lines)
            asked += 1
    assert asked > 200 and sum(parsed) < whole_lines * 2 / 3


def test_a_text_that_looks_like_statements(excerpt: types.ModuleType) -> None:
    code = "def one():\n    text = '''\nx = 1\n'''\n    return (text,\n            1)\n"
    text = source.Source(code + "\n# the rest\n" * 200)
    assert excerpt.Statements(source.getstatementrange_ast)(4, text)[1:] == (4, 6)


def test_code_between_two_texts(excerpt: types.ModuleType) -> None:
    code = "def one():\n    text = '''\n'''\n    print(text)\n    return '''\nwords\n'''\n"
    text = source.Source(code + "\n# the rest\n" * 200)
    assert excerpt.Statements(source.getstatementrange_ast)(3, text)[1:] == (3, 4)


@pytest.mark.parametrize("heading", ["def two():", "if two:"])
def test_a_line_inside_of_a_text(excerpt: types.ModuleType, heading: str) -> None:
    code = f"# no ''' here\nmarks = \"'''\"\ntext = f'''\n{heading}\n    {{1 / 0}}\nwords\n'''\n"
    text = source.Source(code + "\n# the rest\n" * 200)
    assert excerpt.Statements(source.getstatementrange_ast)(4, text)[1:] == (2, 7)


def test_a_line_inside_of_brackets(excerpt: types.ModuleType) -> None:
    text = source.Source("values = [\n1 / 0,\n2,\n]\n" + "\n# the rest\n" * 200)
    assert excerpt.Statements(source.getstatementrange_ast)(1, text)[1:] == (0, 4)
