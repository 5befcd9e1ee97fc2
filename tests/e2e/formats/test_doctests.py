"""Doctests and refused formats on a real node. tests/it/formats/test_format_doctests.py has the details."""

import pytest
import zips
from node import OLDEST_PYTEST, Node

pytestmark = pytest.mark.ci

GOOD = "def add(a, b):\n    return a + b\ndef mul(a, b):\n    return a * b\n"
CLASS = {"good/calc.py": GOOD, "half/calc.py": GOOD.replace("a * b", "0"), "broken/calc.py": "def (",
         "absent/other.py": ""}
ADD = "import calc\ndef test_add():\n    assert calc.add(2, 3) == 5\n"
MUL = ">>> import calc\n>>> calc.mul(2, 3)\n6\n"
LOADS = """import doctest, unittest
class LeftOut(unittest.TestCase):
    def test_never(self):
        self.fail()
def load_tests(loader, tests, pattern):
    return doctest.DocFileSuite("mul.txt")
"""
DOCSTRINGS = 'def add(a, b):\n    ">>> add(2, 3)\\n5"\ndef mul(a, b):\n    ">>> mul(2, 3)\\n6"\n'


def fields_of(tests: dict[str, str]) -> list[tuple[str, str | None, str, bytes]]:
    return [("options", None, "application/json", b'{"layout": "class"}'),
            ("tests", "tests.zip", "application/zip", zips.of_files(tests))]


@pytest.mark.parametrize("tests", [
    {"tests/test_add.py": ADD, "tests/test_mul.txt": MUL},
    {"tests/test_add.py": ADD, "tests/test_examples.py": LOADS, "tests/mul.txt": MUL},
    {"tests/calc.py": DOCSTRINGS},
    {"calc.py": DOCSTRINGS, "testmesh.ini": "[hidden]\ncalc.py::calc.mul = name\n"},
    {"test_add.py": ADD, "examples.py": repr(MUL), "pytest.ini": "[pytest]\naddopts = --doctest-modules"},
    {"test_add.py": f"{MUL!r}\n{ADD}if __name__ == '__main__':\n    import doctest\n    doctest.testmod()"},
], ids=["text", "load_tests", "docstrings", "hidden", "settings", "testmod"])
def test_marks(node: Node, tests: dict[str, str]) -> None:
    document = node.wait_done(node.submit(zips.of_files(CLASS), fields=fields_of(tests)))
    assert {name: project["nota"] for name, project in document["projects"].items()} == {
        "good": 20, "half": 10, "broken": 0, "absent": 0}


@pytest.mark.parametrize("version", ["", *(pytest.param(pin, marks=pytest.mark.soak)
                                           for pin in ("==" + OLDEST_PYTEST, "==7.4.4", "==8.3.5"))])
def test_a_hidden_file_of_examples_is_absent_from_visible_tests(node: Node, version: str) -> None:
    tests = {"test_add.py": f"import os\n{ADD}    assert not os.path.exists('examples.py')", "examples.py": repr(MUL),
             "pytest.ini": "[pytest]\naddopts = --doctest-modules", "testmesh.ini": "[hidden]\nexamples.py = name"}
    test_marks(node, {**tests, "requirements.txt": "pytest" + version})


def test_check50_is_refused_by_name(node: Node) -> None:
    response = node.post_zip(zips.of_files(CLASS), fields=fields_of({".cs50.yml": "check50: true\n"}))
    assert (response.status, response.json()["code"]) == (422, "tests-refused")
    assert "check50" in response.json()["detail"]
