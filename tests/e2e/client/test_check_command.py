"""`testmesh check` and `--solution` on a real node, with a solution that lies beside the tests."""
from __future__ import annotations

import pathlib
import re
import subprocess

import calculators
from node import PROGRAM, Node


def test_a_solution_beside_the_tests(node: Node, tmp_path: pathlib.Path) -> None:
    def client(*words: str) -> tuple[int, str]:
        done = subprocess.run([PROGRAM, *words, "--node", f"http://{node.address}"], stdin=subprocess.DEVNULL,
                              cwd=tmp_path, capture_output=True, text=True, check=False)
        return done.returncode, done.stdout

    for path, text in {"hw/test_calc.py": calculators.TESTS, "hw/calc.py": calculators.GOOD,
                       "class/rui/calc.py": calculators.SUM, "class/zoe/calc.py": calculators.LOOKS_UP}.items():
        (tmp_path / path).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / path).write_text(text)
    code, said = client("run", "class", "--tests", "hw")
    assert code == 4 and re.search(r"^error: .*calc\.py(.*\n)+^project ", said, re.M), said
    assert "20.00" not in said + client("ls", "--limit", "1")[1] and "fault of the mesh" not in said

    before = client("ls")
    code, said = client("check", "hw")
    assert code == 1 and "empty project: 20.00 of 20" in said, said
    code, said = client("check", "hw", "--solution", "hw/calc.py")
    assert code == 0 and re.search(r"^test_calc.py::test_add +3 +3 +visible +failed +passed$", said, re.M), said
    assert client("ls") == before
