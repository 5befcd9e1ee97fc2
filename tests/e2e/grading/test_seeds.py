"""The random inputs of a class, through a node. tests/it/job/test_job_seeds.py has the details."""

import zips
from node import Node

DRAWS = ("import random\nimport calc\n\n\n"
         "def test_it():\n    raise ValueError(random.random(), hash('text'))\n")
TESTS = {"tests/test_open.py": DRAWS, "tests/test_secret.py": DRAWS,
         "tests/testmesh.ini": "[hidden]\ntest_secret.py = name\n"}
CLASS = {"ana/calc.py": "", "max/calc.py": "import random\nrandom.seed(1)\n"}


def read_inputs(node: Node, id: str) -> set[tuple[str, str]]:
    node.wait_done(id)
    tests = list(node.tests(id))
    assert len(tests) == 4
    return {(test["module"], test["message"]) for test in tests}


def test_a_class_and_its_reruns_get_the_same_inputs(node: Node) -> None:
    fields = [("options", None, "application/json", b'{"layout": "class"}'),
              ("tests", "tests.zip", "application/zip", zips.of_files(TESTS))]
    first, second = (node.submit(zips.of_files(CLASS), fields=fields) for _ in range(2))
    inputs = read_inputs(node, first)
    assert len(inputs) == len({message for _, message in inputs}) == 2
    assert read_inputs(node, node.request("POST", f"/evaluation/{first}/rerun").json()["id"]) == inputs
    assert not read_inputs(node, second) & inputs
