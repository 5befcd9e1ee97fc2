"""A failure is repeated without a node: the files, the packages and one command."""

import os
import subprocess
from pathlib import Path

import zips
from node import PROGRAM, Node, environment

PUPILS = {"ana/calc.py": "def mul(a, b):\n    return a * b\n",
          "max/calc.py": "def mul(a, b):\n    return a + b\n",
          "max/tests/test_mul.py": "def test_mul():\n    pass\n", "max/requirements.txt": "packaging==24.0\n"}
TESTS = {"tests/test_mul.py": "import calc\nimport packaging\n\n\ndef test_mul():\n"
                              "    assert packaging.__version__ == '24.0'\n    assert calc.mul(2, 3) == 6\n"}


def repro(node: Node, folder: str, *words: str) -> tuple[int, str]:
    ran = subprocess.run([PROGRAM, "repro", *words, "--to", folder, "--node", f"http://{node.address}"],
                         capture_output=True, text=True)
    return ran.returncode, ran.stdout + ran.stderr


def test_it_fails_the_same_way(node: Node, tmp_path) -> None:
    fields = [("options", None, "application/json", b'{"layout": "class"}'),
              ("tests", "tests.zip", "application/zip", zips.of_files(TESTS))]
    id = node.submit(zips.of_files(PUPILS), fields=fields)
    assert node.wait_done(id)["projects"]["max"]["failed"] == 1
    [said] = [test["message"] for test in node.tests(id, project="max")]
    folder = str(tmp_path / "it's here")
    code, text = repro(node, folder, id, "max", "tests/test_mul.py")
    assert code == 0 and "run.sh" in text and "random inputs" in text, text
    with open(os.path.join(folder, "packages.txt")) as file:
        assert "packaging==24.0" in file.read().splitlines()
    again = subprocess.run([os.path.join(folder, "run.sh"), "-q"], capture_output=True, text=True, env=environment())
    assert again.returncode == 1, again.stdout + again.stderr
    assert said.splitlines()[0] in again.stdout and "1 failed" in again.stdout


def test_it_has_the_variables_and_the_placement_and_names_what_it_lacks(node: Node, tmp_path: Path) -> None:
    tests = {"testmesh.ini": "[testmesh]\naccept = calc.py\nsubmission = shop/\nsetup = touch made\n"
                             "[env]\nGREETING = it's $HOME\n",
             "test_shop.py": "import os\nfrom shop import calc\n"
                             "def test_shop(): assert os.environ['GREETING'] == calc.GREETING\n"}
    fields = [("options", None, "application/json", b'{"layout": "class"}'),
              ("env", None, "application/json", b'{"API_KEY": "not-for-scripts"}'),
              ("tests", "tests.zip", "application/zip", zips.of_files(tests))]
    id = node.submit(zips.of_files({"ana/Calc.py": "GREETING = \"it's $HOME\"\n"}), fields=fields)
    (module,) = node.wait_done(id)["module_results"]["ana"]
    assert "placement" not in node.get_json(f"/evaluation/{id}?for=students")
    code, text = repro(node, str(tmp_path / "r"), id, "ana", module)
    assert code == 0 and "says more): API_KEY" in text and "set-up step: touch made" in text, text
    again = subprocess.run([tmp_path / "r/run.sh", "-q"], capture_output=True, text=True, env=environment())
    assert again.returncode == 0 and "1 passed" in again.stdout, again


def test_its_own_import_path_adds_to_the_projects_folders(node: Node, tmp_path: Path) -> None:
    id = node.submit(zips.of_files({"p/testmesh.ini": "[env]\nPYTHONPATH = lib\n", "p/src/own.py": "",
                                    "p/lib/other.py": "", "p/test_a.py": "import own, other\ndef test_a(): pass\n"}))
    assert node.wait_done(id)["projects"]["p"]["passed"] == 1
    assert repro(node, str(tmp_path / "r"), id, "p", "test_a.py")[0] == 0
    again = subprocess.run([tmp_path / "r/run.sh", "-q"], capture_output=True, text=True, env=environment())
    assert again.returncode == 0 and "1 passed" in again.stdout, again


def test_what_is_not_there_is_said(node: Node, examples: dict, tmp_path) -> None:
    folder = str(tmp_path / "x")
    for words in (("nobody", "tests/test_account.py"), ("bank-failing", "tests/test_nothing.py")):
        code, text = repro(node, folder, examples["id"], *words)
        assert code == 4 and words[-1 if words[0] != "nobody" else 0] in text, text
        assert not os.path.exists(folder)
    assert node.get(f"/evaluation/{examples['id']}/sources/nobody").json()["code"] == "project-not-found"
    assert node.get(f"/evaluation/{examples['id']}/sources/bank-failing?part=tests").status == 404
    assert node.get(f"/evaluation/{examples['id']}/sources/bank-failing?part=x").json()["code"] == "bad-query"
