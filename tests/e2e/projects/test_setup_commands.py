"""Commands that run before the tests: the key and the option `setup`, and `commands_pre` of tox."""
from __future__ import annotations

import json
import shutil
import subprocess
from pathlib import Path
from typing import Any

import pytest
import zips
from formats import write
from gate import Gate
from mesh import Mesh
from node import PROGRAM, Node

PASSES = "def test_a():\n    pass\n"
SECRET = "correct-horse-battery"


def run(node: Node, files: dict[str, str], tests: dict[str, str] | None = None, env: dict[str, str] | None = None,
        **options: Any) -> dict[str, Any]:
    """The project's row, with its log and the messages of its tests."""
    fields: list[Any] = [("options", None, None, json.dumps(options).encode())]
    fields += [("tests", "tests.zip", None, zips.of_files(tests))] if tests else []
    fields += [("env", None, None, json.dumps(env).encode())] if env else []
    number = node.submit(zips.of_files({"p/" + name: text for name, text in files.items()}), fields=fields)
    row = node.wait_done(number)["projects"]["p"]
    return dict(row, log=node.get(f"/evaluation/{number}/logs/p").body.decode(),
                said=[test.get("message") for test in node.tests(number, project="p")])


def counts(row: dict[str, Any]) -> tuple[int, float]:
    return row["passed"], row["nota"]


@pytest.mark.harmless
@pytest.mark.skipif(not shutil.which("make", path="/usr/bin"), reason="make is not installed")
def test_a_module_is_made_before_the_tests(node: Node) -> None:
    row = run(node, {"testmesh.ini": "[testmesh]\nsetup = make units.py\n",
                     "Makefile": "units.py:\n\tpython tools/make_units.py\n",
                     "tools/make_units.py": "open('units.py', 'w').write('MILE = 1609')",
                     "tests/test_units.py": "import units\ndef test_mile():\n    assert units.MILE == 1609\n"})
    assert (counts(row), row["notes"]) == ((1, 20), []), row


def test_the_tests_see_the_tree_as_the_command_leaves_it(node: Node) -> None:
    padding = "#" * 30000  # so that the project is compiled
    row = run(node, {
        "testmesh.ini": "setup = python -c 'import value'\n  mv other.py value.py ; rm -r old test_gone.py\n"
                        "  echo 'a #1' > old\n  ln -s old link\n  mkdir -p build/empty\n  chmod +x tool\n"
                        "  mv template test_made.py\n  mkfifo pipe\n  sleep 1000 &\n",
        "value.py": "X = 1" + padding, "other.py": "X = 2" + padding, "old/a.py": "", "tool": "",
        "test_gone.py": "def test_a():\n    assert 0\n", "template": """
import os, value
def test_tree():
    assert value.X == 2 and not os.path.exists("other.py")
    assert os.path.islink("link") and open("link").read() == "a #1\\n"
    assert os.path.isdir("build/empty") and os.access("tool", os.X_OK)
"""})
    assert counts(row) == (1, 20) and row["notes"][0].endswith("removed them: test_gone.py"), row


def test_a_failure_is_an_error_with_the_output_and_without_secrets(node: Node) -> None:
    files = {"test_a.py": PASSES, "key": SECRET}
    row = run(node, files, env={"KEY": SECRET}, setup="seq 1000; cat key; echo \" ${KEY-unset}\" >&2\n(exit 3)\ntrue")
    assert counts(row) == (0, 0), row
    assert "ended with status 3" in row["message"] and row["message"].endswith("1000\n*** unset")
    assert row["log"].startswith("1\n2\n") and SECRET not in str(row)


@pytest.mark.ci
@pytest.mark.parametrize("depth", [0, 30])
def test_the_message_of_a_traceback_begins_with_its_exception(node: Node, depth: int) -> None:
    calls = "".join(f"def f{number}():\n    f{number + 1}()\n" for number in range(depth))
    script = calls + f"def f{depth}():\n    raise ValueError('bad models')\nf0()\n"
    files = {"test_a.py": PASSES, "build.py": script}
    message = run(node, files, setup="python build.py")["message"]
    assert message.startswith("the set-up command `python build.py` ended with status 1: ValueError: bad models\n")
    assert f'build.py", line {2 * depth + 2}' in message
    message = run(node, files, setup="python build.py || echo fatal; false")["message"]
    assert message.endswith("ValueError: bad models\nfatal")


@pytest.mark.ci
def test_a_solution_checks_a_command_that_needs_the_students_files(node: Node, tmp_path: Path) -> None:
    write(tmp_path, {"tests/testmesh.ini": "setup = python build.py", "tests/test_a.py": "import made\n" + PASSES,
                     "good/build.py": "open('made.py', 'w')", "broken/build.py": "exit(1)"})

    def check(*words: str) -> tuple[int, str]:
        done = subprocess.run([PROGRAM, "check", "--node", node.address, "tests", *words], cwd=tmp_path, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=300, check=False)
        return done.returncode, " ".join(done.stdout.split())

    code, said = check("--solution", "good")
    assert code == 0 and "could not be checked on an empty project" in said, said
    code, said = check("--solution", "broken")
    assert code != 0 and "name a solution" not in said, said
    code, said = check()
    assert code != 0 and "If the set-up needs a student's files, name a solution." in said, said

    write(tmp_path, {"tests/testmesh.ini": "setup = python -m build"})  # an error that names no file
    code, said = check("--solution", "good")
    assert code == 0 and "could not be checked on an empty project" in said, said
    code, said = check()
    assert code != 0 and "name a solution" in said, said


@pytest.mark.ci
def test_a_command_runs_again_only_if_it_would_see_something_else(node: Node) -> None:
    command = "echo $MODE $(cat /proc/sys/kernel/random/uuid) > made"
    files = {"testmesh.ini": f"setup = {command}\n[env]\nMODE = own\n", "made": "nothing",
             "test_a.py": "def test_a():\n    raise ValueError(open('made').read())\n"}
    (first,) = run(node, files)["said"]
    assert "own " in first and run(node, files, env={"MODE": SECRET})["said"] == [first]
    assert "asked " in run(node, files, variables={"MODE": "asked"})["said"][0]
    assert "other" in run(node, files, setup="echo other > made")["said"][0]
    assert "nothing" in run(node, files, setup="")["said"][0]


@pytest.mark.ci
def test_listed_test_files_in_a_subfolder_follow_the_command(node: Node) -> None:
    row = run(node, {"backend/testmesh.ini": "setup = mv old_tests.py test_new.py", "backend/tests.py": PASSES,
                     "backend/old_tests.py": PASSES, "backend/requirements.txt": "", "tool.py": ""})
    assert counts(row) == (2, 20), row


@pytest.mark.ci
def test_the_command_sees_the_installed_project(node: Node) -> None:
    row = run(node, {"testmesh.ini": "install = editable\nsetup = shop > test_a.py",
                     "pyproject.toml": "[project]\nname = 'shop'\nversion = '1'\nscripts = {shop = 'shop:main'}\n",
                     "shop.py": "def main():\n    print('import shutil\\ndef test(): assert shutil.which(\"shop\")')"})
    assert (counts(row), row["notes"]) == ((1, 20), []), row


@pytest.mark.ci
@pytest.mark.parametrize("command, why", [("mkdir -p $(seq -s / 150)", "nested too deeply"),
                                          ("chmod 0 test_a.py", "Permission denied"),
                                          ("truncate -s 60M $(seq 99)", "too large")])
def test_files_that_cannot_be_kept_are_the_fault_of_the_project(node: Node, command: str, why: str) -> None:
    row = run(node, {"test_a.py": PASSES}, setup=command)
    assert counts(row) == (0, 0) and why in row["message"], row


@pytest.mark.ci
def test_only_the_instructors_command_runs_and_it_cannot_touch_the_tests(node: Node) -> None:
    tests = {"testmesh.ini": "setup = sh build.sh", "tests/helper.py": "X = 2\n", "tests/data": "2",
             "tests/test_given.py": """
import helper, value
def test_built():
    assert value.X == helper.X == 2 and open("seen").read().split() == ["data", "helper.py"]
def test_data():
    assert open("tests/data").read() == "2" and open("tests/new").read() == "(\\n"
"""}
    files = {"testmesh.ini": "setup = false", "value.py": "X = 1\n",
             "build.sh": "echo X = 2 > value.py; ls tests > seen; cd tests; mkdir helper\n"
                         "echo '(' | tee new data helper.py helper/__init__.py test_given.py conftest.py pytest.ini"}
    row = run(node, files, tests)
    assert counts(row) == (2, 20) and any("setup has no effect" in note for note in row["notes"]), row
    assert counts(run(node, files, {"tests/test_given.py": "import value\n" + PASSES})) == (1, 20)


@pytest.mark.ci
def test_the_expected_output_of_a_format_is_absent_for_the_command_only(node: Node) -> None:
    tests = {"testmesh.ini": "setup = sh build.sh", "tests/1.in": "2\n", "tests/1.out": "4\n"}
    files = {"main.py": "", "build.sh": "mkdir .testmesh-formats && echo 'print(2 * int(input()))' > main.py"}
    row = run(node, files, tests)
    assert counts(row) == (1, 20), row


@pytest.mark.ci
def test_own_tests_do_not_fail_for_lack_of_the_instructors_script(node: Node) -> None:
    tests = {"testmesh.ini": "setup = sh given.sh\nown_tests = count", "given.sh": "",
             "tests/test_given.py": "import value\n" + PASSES}
    row = run(node, {"test_own.py": PASSES, "value.py": ""}, tests)
    assert counts(row) == (2, 20), row


@pytest.mark.soak
@pytest.mark.parametrize("more, why", [("  python -c 'exit(4)'\n", "ended with status 4"),
                                       ("deps =\n  six==1.15.0\n  six==1.16.0\n", "six")])
def test_nothing_of_tox_remains_after_a_failed_step(node: Node, more: str, why: str) -> None:
    row = run(node, {"tox.ini": "[testenv]\nskip_install = true\nallowlist_externals = touch\nsetenv = OF_TOX = 1\n"
                                "commands = pytest -k other\ncommands_pre =\n  touch made\n" + more,
                     "requirements-test.txt": "pytest\n",
                     "test_a.py": "import os\ndef test_a():\n"
                                  "    assert not {'made', 'OF_TOX'} & {*os.listdir(), *os.environ}"},
              strict=True)
    assert counts(row) == (1, 20), row
    assert any("run without `touch made`" in note and why in note for note in row["notes"]), row


@pytest.mark.soak
@pytest.mark.parametrize("last", ["true", "false"])
def test_a_second_node_follows_the_recipe_of_the_first(tmp_path: Path, last: str) -> None:
    gate = Gate()
    files = {"p/tox.ini": "[testenv]\nskip_install = true\nallowlist_externals = *\ncommands = pytest\n"
                          f"commands_pre =\n  touch made\n  {last}\n",
             "p/test_a.py": gate.module + f"    assert os.path.exists('made') == {last.title()}\n"}
    with Mesh(tmp_path, 3, options=["--slots", "1"], start=False) as mesh:
        for node in mesh.nodes:
            node.is_warm = True
        mesh.start()
        number = mesh[0].submit(zips.of_files(files))

        def find_executor() -> Any:
            return mesh[0].evaluation(number)["module_results"].get("p", {}).get("test_a.py", {}).get("node")

        address = mesh[0].wait_until(find_executor, "the module runs")
        first, *others = sorted(mesh.nodes, key=lambda node: node.home != address)
        assert first.home == address
        first.kill()
        gate.open(*others)
        row = others[0].wait_done(number)["projects"]["p"]
    assert counts(row) == (1, 20), row
