"""A class of two students, one of them half right, and the calls that mark it."""
from __future__ import annotations

from typing import Any

import gradescope_course
import zips
from node import Node

Files = dict[str, str]

GOOD = gradescope_course.GOOD
HALF = GOOD.replace("a * b", "0")
CLASS = {"ana/calc.py": GOOD, "rui/calc.py": HALF}
TESTS = "import calc\ndef test_add(): assert calc.add(2, 3) == 5\ndef test_mul(): assert calc.mul(2, 3) == 6\n"
STARTER = {"shapes.py": "def area(w, h): pass\n",
           "test_calc.py": "import calc, shapes\ndef test_add(): assert calc.add(2, 3) == 5\n"
                           "def test_area(): assert shapes.area(2, 3) == 6\n"}
STARTER_CLASS = {**CLASS, "ana/shapes.py": "def area(w, h): return w * h\n", "rui/shapes.py": STARTER["shapes.py"]}


def grade(node: Node, students: Files, **archives: Files) -> Any:
    fields = [(name, name + ".zip", "application/zip", zips.of_files(files)) for name, files in archives.items()]
    return node.wait_done(node.submit(zips.of_files(students), fields=[*fields, ("layout", None, None, b"class")]))


def marks(document: Any) -> list[float | None]:
    return [row["nota"] for _, row in sorted(document["projects"].items())]
