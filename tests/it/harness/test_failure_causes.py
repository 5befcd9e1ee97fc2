"""What a module says that could not run: the cause, with its file and line. And a project's own modules
with names of the standard library's, held against pytest."""
import os
import random
import shutil
import subprocess
import sys

import pytest
from jobrun import Runner, cases

pytestmark = pytest.mark.ci

FULL = os.environ.get("TESTMESH_FULL") == "1"
LISTED = "import pkgutil, sys, os\n" \
         "names = getattr(sys, 'stdlib_module_names', None) or \\\n" \
         "    [m.name for m in pkgutil.iter_modules([os.path.dirname(os.__file__)])]\n" \
         "print(*sorted(name for name in names if name.isidentifier()))"

# A line that ends an import, and what is said of it; {at} is where it stands.
LINES = {
    "exit()": "SystemExit: exit() at {at}",
    "quit()": "SystemExit: quit() at {at}",
    "import sys; sys.exit(1)": "SystemExit: import sys; sys.exit(1) at {at}",
    "raise SystemExit('no data')": "SystemExit: raise SystemExit('no data') at {at}",
    "import unittest; unittest.main()": "SystemExit: import unittest; unittest.main() at {at}",
    "import pytest; pytest.exit('enough')": "Exit: enough at {at}",
    "raise KeyboardInterrupt": "KeyboardInterrupt at {at}",
    "age = int(input('How old? '))":
        "age = int(input('How old? ')) at {at} waits for input, but there is none",
    "def again(): again()\nagain()": "RecursionError: maximum recursion depth exceeded at {at}",
    "import nothing_like_that": "ModuleNotFoundError: No module named 'nothing_like_that' at {at}",
    "from os import nothing": "ImportError: cannot import name 'nothing' from 'os' (",
    "{}['KEY']": "KeyError: 'KEY' at {at}",
    "open('grades.csv')": "FileNotFoundError: [Errno 2] No such file or directory: 'grades.csv' at {at}",
    "assert 1 == 2": "AssertionError",
    "1 +": "SyntaxError: invalid syntax at {at}: 1 +",
    "\tx = 1": "IndentationError: unexpected indent at {at}: x = 1",
}


def broken(line, above):
    """A file that breaks at a line of its own; returns its text and the line's number."""
    text = "".join("x%d = %d\n" % (i, i) for i in range(above)) + line + "\n"
    return text, above + 1


def test_a_module_that_cannot_be_imported_says_where(jail):
    chance, expected = random.Random(5), {}
    for number, (line, message) in enumerate(LINES.items()):
        text, at = broken(line, chance.randrange(9))
        direct, through = "test_%d.py" % number, "test_through_%d.py" % number
        jail.write(direct, text)
        jail.write("shop/part_%d.py" % number, text)
        jail.write(through, "from shop.part_%d import x\ndef test(): pass\n" % number)
        expected[direct] = message.format(at="%s:%d" % (direct, at))
        expected[through] = message.format(at="shop/part_%d.py:%d" % (number, at))
    jail.write("test_fine.py", "def test(): pass")
    words = [word for name in [*expected, "test_fine.py"] for word in ("--module", name)]
    found = {result["module"]: result for result in jail.run(*words)}
    assert found.pop("test_fine.py")["outcome"] == "passed"
    for name, result in found.items():
        assert result["message"].startswith(expected[name]), (name, result["message"])
        assert (result["outcome"], result["blame"]) == ("error", "project")
        assert cases(result) == {name: "error"}


CONFTESTS = {
    "import os\nkey = os.environ['API_KEY']": "KeyError: 'API_KEY' at conftest.py:2",
    "\nimport nothing_like_that": "ModuleNotFoundError: No module named 'nothing_like_that' at conftest.py:2",
    "import sys\nsys.exit(3)": "SystemExit: sys.exit(3) at conftest.py:2",
    "def f(:": "SyntaxError: invalid syntax at conftest.py:1: def f(:",
    "def pytest_configure():\n    raise ValueError('no\\ngood')": "ValueError: no at conftest.py:2",
    "def pytest_collection_modifyitems():\n    1 / 0": "ZeroDivisionError: division by zero at conftest.py:2",
    "class Odd(Exception):\n    def __str__(self): raise self\nraise Odd": "Odd",
    "def pytest_nothing(): pass": "PluginValidationError: unknown hook 'pytest_nothing'",
    "pytest_plugins = ['nothing_like_that']": "ImportError: Error importing plugin \"nothing_like_that\"",
}


@pytest.mark.parametrize("text", CONFTESTS)
def test_a_conftest_that_fails_is_quoted(jail, text):
    jail.write("conftest.py", text)
    result = jail.module("def test(): pass")
    assert result["message"].startswith(CONFTESTS[text])
    assert (result["outcome"], result["blame"], result["errors"]) == ("error", "project", 1)


def test_a_file_of_another_module_is_a_matter_of_copies(jail):
    jail.write("test_1.py", "def test(): open('shop.json', 'w').close()")
    jail.write("test_2.py", "def test(): open('shop.json')\ndef test_else(): open('/nothing/there')")
    first, second = jail.run("--module", "test_1.py", "--module", "test_2.py")
    assert first["outcome"] == "passed"
    inside, outside = [case["message"] for case in second["cases"]]
    assert inside.endswith("'shop.json'; the project does not contain it, and a file of tests that runs alone "
                           "starts with a fresh copy")
    assert outside.endswith("'/nothing/there'")


NO_PROGRAM = "; the node has no program no-such-tool, which the operator can install " \
             "unless a Python package provides it"
# A statement that fails, and the end of its message.
STARTS = {
    "subprocess.run(['no-such-tool', '-v'])": NO_PROGRAM,
    "subprocess.run([b'no-such-tool'], cwd='/tmp')": NO_PROGRAM,
    "subprocess.run([pathlib.Path('no-such-tool')])": NO_PROGRAM,
    "asyncio.run(asyncio.create_subprocess_exec('no-such-tool'))": NO_PROGRAM,
    "os.posix_spawnp('no-such-tool', ['x'], {})": NO_PROGRAM,
    "wrapped()": "RuntimeError: cannot draw" + NO_PROGRAM,
    "handled()": "int() with base 10: 'x'",
    "open('no-such-tool')": "starts with a fresh copy",
    "subprocess.run(['./no-such-tool'])": "starts with a fresh copy",
    "subprocess.run(['true'], cwd='no-such-tool')": "starts with a fresh copy",
    "subprocess.run(['true'], env={'PATH': '/nothing'})": ": 'true'",
    "subprocess.run('ls -l')": ": 'ls -l'",
    "subprocess.run(['near.sh'])": "; the project's near.sh is not on PATH",
    "subprocess.run(['far.sh'])": "; the project's tools/far.sh is not on PATH",
}


def test_a_missing_program_is_told_from_a_missing_file(jail: Runner) -> None:
    jail.write("near.sh", "#!/bin/sh\n")
    jail.write("tools/far.sh", "")
    result = jail.module("import asyncio, os, pathlib, subprocess\n"
                         "def handled():\n    try: subprocess.run('no-such-tool')\n    except OSError: int('x')\n"
                         "def wrapped():\n    try: subprocess.run('no-such-tool')\n"
                         "    except OSError as error: raise RuntimeError('cannot draw') from error\n" +
                         "".join(f"def test_{number}(): {line}\n" for number, line in enumerate(STARTS)))
    assert {line: case["message"][-len(STARTS[line]):] for line, case in zip(STARTS, result["cases"])} == STARTS


def test_a_program_that_an_import_misses_is_named(jail: Runner) -> None:
    result = jail.module("import subprocess\nsubprocess.run('no-such-tool')")
    assert result["message"].endswith(" at test_it.py:2" + NO_PROGRAM)


def test_the_logs_of_the_phases_are_on_separate_lines(jail: Runner) -> None:
    result = jail.module("import logging, pytest\n@pytest.fixture\ndef noisy():\n"
                         "    logging.error('setup'); yield; logging.error('teardown')\n"
                         "def test(noisy): logging.error('call'); assert False")
    assert [line.split()[-1] for line in result["cases"][0]["log"].split("\n")] == ["setup", "call", "teardown"]


def test_a_script_that_is_not_executable_is_named(jail: Runner) -> None:
    jail.write("hi.py", "#!/bin/sh\n")
    result = jail.module("import subprocess\ndef test_shell(): assert subprocess.getstatusoutput('./hi.py')[0] == 0\n"
                         "def test_direct(): subprocess.run('./hi.py')\ndef test_other(): assert 126 == 1")
    assert ["not executable: hi.py (" in case["message"] for case in result["cases"]] == [True, True, False]


UNLISTED = "; if bank comes from a package, list that package in a requirements.txt"
NEAR = {
    ("src/app/bank.py",): "; it is in src/app",
    ("ana/bank.py", "rui/bank.py"): "; it is in ana and in rui",
    ("old/bank/__init__.py",): "; it is in old",
    ("bank (1).py",): "; bank (1).py is there",
    ("bank (1).ipynb",): "; bank (1).ipynb is there",
    ("Bank.py",): "; Bank.py is there",
    ("bank.py.txt", "work/bank_final.py"): "; bank.py.txt and work/bank_final.py are there",
    ("report.txt",): "; the project has no Python file except the tests" + UNLISTED,
    ("shop.py", "data/bank.csv"): UNLISTED,
    ("src/shop/__init__.py",): UNLISTED,
    ("tests/__init__.py",): "; the project has no Python file except the tests" + UNLISTED,
}


@pytest.mark.parametrize("files", NEAR, ids="+".join)
def test_a_module_that_is_not_found_is_looked_for(jail, files):
    for name in files:
        jail.write(name, "x = 1\n")
    result = jail.module("from bank import x\ndef test(): pass")
    assert result["message"] == "ModuleNotFoundError: No module named 'bank' at test_it.py:1" + NEAR[files]


@pytest.mark.parametrize("head, hint", [("", "; the only Python file besides the tests is homework1.py"),
                                        ("import homework1; ", "")])
def test_a_students_only_file_may_have_the_wrong_name(jail: Runner, head: str, hint: str) -> None:
    jail.write("homework1.py", "x = 1\n")
    result = jail.module(head + "from bank import x\ndef test(): pass", "--given")
    assert result["message"] == "ModuleNotFoundError: No module named 'bank' at test_it.py:1" + hint


SETTINGS = {"pytest.ini": "[pytest]\n", "tox.ini": "[pytest]\n", "setup.cfg": "[tool:pytest]\n",
            "pyproject.toml": "[tool.pytest.ini_options]\n"}
ENCODINGS = {"latin-1": "{name} is not UTF-8 (line 3)", "cp1252": "{name} is not UTF-8 (line 3)",
             "utf-16": "{name} is UTF-16, not UTF-8"}


@pytest.mark.parametrize("name", SETTINGS)
def test_settings_in_another_encoding_are_named(jail, name):
    for encoding, message in ENCODINGS.items():
        text = SETTINGS[name] + "addopts = '-q'\n# José\n"
        (jail.tree / name).write_bytes(text.encode(encoding))
        result = jail.module("def test(): pass")
        assert result["message"] == message.format(name=name), (encoding, result)


def test_a_byte_order_mark_is_named_where_pytest_stumbles(jail):
    (jail.tree / "pyproject.toml").write_bytes(b"\xef\xbb\xbf[project]\nname = 'a'\n")
    result = jail.module("def test(): pass")
    assert result["message"] == "pyproject.toml begins with a byte-order mark, which pytest does not accept; " \
                                "save it as UTF-8 without one"

@pytest.mark.parametrize("options, message", [
    ("--cov=.", "unrecognized arguments: --cov=. (not installed: pytest-cov)"),
    ("--cov=. --timeout=3",
     "unrecognized arguments: --cov=. --timeout=3 (not installed: pytest-cov, pytest-timeout)"),
    ("--own-option", "unrecognized arguments: --own-option"),
    ("--maxfail=many", "argument --maxfail: invalid int value: 'many'"),
    ("-p nothing_like_that", "ImportError: Error importing plugin \"nothing_like_that\""),
])
def test_options_that_pytest_does_not_know_are_named(jail, options, message):
    jail.write("pytest.ini", "[pytest]\naddopts = %s\n" % options)
    result = jail.module("def test(): pass")
    assert result["message"].startswith(message)
    assert (result["outcome"], result["blame"]) == ("error", "project")


# A project's own modules with names of the standard library's


def plain_pytest_passes(env, tree, tmp):
    copy = tmp / "copy"
    shutil.rmtree(copy, ignore_errors=True)
    shutil.copytree(tree, copy)
    done = subprocess.run([str(env / "bin/python"), "-m", "pytest"], cwd=copy,
                          env={"PATH": "/usr/bin:/bin", "LANG": "C.UTF-8", "HOME": "/nonexistent"},
                          stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, timeout=60)
    return done.returncode == 0


def own_module(runner, name, folder=""):
    runner.write(folder + name + ".py", "def mine(): return 1\n")
    runner.write(folder + "test_it.py", "import %s as it\ndef test(): assert it.mine() == 1\n" % name)
    return runner.run("--module", folder + "test_it.py")[0]


@pytest.mark.parametrize("name", ["queue", "calendar", "fractions", pytest.param("code", marks=pytest.mark.skipif(
    sys.version_info >= (3, 13), reason="pytest itself cannot do without Python's own from 3.13 on"))])
def test_own_modules_are_found_before_pythons(runner, name):
    assert own_module(runner, name)["outcome"] == "passed"
    assert own_module(runner, name, "work/")["outcome"] == "passed"


@pytest.mark.parametrize("folder", ["", "src/"])
def test_a_project_that_pytest_needs_is_tested_itself(jail, env, folder):
    installed = next(env.glob("lib/python*/site-packages/iniconfig"))
    for file in installed.glob("*.py"):
        mark = "\nOURS = True\n" if file.name == "__init__.py" else ""
        jail.write(f"{folder}iniconfig/{file.name}", file.read_text() + mark)
    result = jail.module("import iniconfig\ndef test(): assert iniconfig.OURS")
    assert result["outcome"] == "passed", result


def test_a_module_that_pytest_needs_is_named(jail):
    result = own_module(jail, "random")
    assert result["message"].startswith("random.py hides Python's own module random: ImportError: ")
    assert (result["outcome"], result["blame"]) == ("error", "project")


@pytest.mark.soak
@pytest.mark.parametrize("folder", ["", "work/"])
def test_any_name_of_the_library_is_as_under_plain_pytest(env, tmp_path, folder):
    names = subprocess.check_output([str(env / "bin/python"), "-c", LISTED], text=True).split()
    tmp_path.chmod(0o755)
    different = {}
    special = ["_blake2", "_json", "json", "msvcrt"]  # the harness needs three, and subprocess looks for the last
    for name in names if FULL else [*special, *random.Random(3).sample(names, 5)]:
        place = tmp_path / name
        place.mkdir()
        here = Runner(env, place, shutil.which("bwrap") is not None, True)
        result = own_module(here, name, folder)
        if (result["outcome"] == "passed" and not result["fault"]) != plain_pytest_passes(env, here.tree, place):
            different[name] = (result["outcome"], result.get("message"))
        shutil.rmtree(place)
    assert not different, str(different)


def test_the_harness_leaves_nothing_in_the_machinery_of_imports(jail):
    names = ("testmesh_harness", "describe_skip", "_generators", "loader", "plugin")
    for name in names:
        jail.write(name + ".py", "IS_OURS = True")
    result = jail.module(f"""
import builtins, importlib, sys
def test():
    files = [getattr(module, "__file__", None) or "" for module in sys.modules.values()]
    assert not [file for file in files if file.startswith("/opt/harness")]
    assert not [finder for finder in sys.meta_path if "testmesh" in type(finder).__module__]
    assert type(builtins.__import__) is type(len)
    assert all(importlib.import_module(name).IS_OURS for name in {names})
""")
    assert result["outcome"] == "passed", result


def test_names_inside_a_package_start_nothing_anew(jail):
    """It costs a second: only what an import could find by its bare name is worth that."""
    jail.write("shop/__init__.py", "")
    jail.write("shop/queue.py", "")
    result = jail.module("import sys\ndef test(): assert 'fractions' in sys.modules")
    assert result["outcome"] == "passed"
    jail.write("shop-tools/functools.py", "")  # too late on the path for pytest's own imports
    assert jail.module("import sys\ndef test(): assert 'fractions' in sys.modules")["outcome"] == "passed"
    jail.write("queue.py", "")
    assert jail.module("import sys\ndef test(): assert 'fractions' not in sys.modules")["outcome"] == "passed"


def test_a_missing_file_that_lies_in_another_folder(jail):
    jail.write("data/n.txt", "")
    assert jail.module("open('n.txt')")["message"].endswith("; a file of that name is at data/n.txt")
    assert jail.module("def test(): open('n.txt')")["cases"][0]["message"].endswith("is at data/n.txt")


def test_a_standard_module_that_the_node_lacks(jail):
    """None in sys.modules would count as loaded, so a finder hides the module."""
    jail.write("conftest.py", "import sys\nclass Without:\n    def find_spec(name, *rest):\n"
                              "        if name == 'tkinter': raise ModuleNotFoundError(name, name=name)\n"
                              "sys.meta_path.insert(0, Without)\n")
    lack = "lacks the standard module tkinter, which is no fault of the project: the operator must install"
    assert lack in jail.module("import tkinter")["message"]
    late, typo = jail.module("def test_a(): import tkinter\ndef test_b(): from zlib import nothing")["cases"]
    assert lack in late["message"] and "operator" not in typo["message"]


@pytest.mark.parametrize("conftest, test", [
    ("import pytest\ndel pytest.Session, pytest.Package, pytest.File\n"
     "def pytest_collection_modifyitems(items): items.append(0)", "def test(): pass"),
    ("", "import gc, os\ndef test():\n"
         "    stream = next(each for each in gc.get_objects() if type(each).__module__ == 'testmesh_harness.records')\n"
         "    stream.send(22, 'forged'), stream.flush(), os._exit(3)")])
def test_a_project_that_breaks_the_harness_keeps_the_blame(jail, conftest, test):
    jail.write("conftest.py", conftest)
    assert jail.module(test)["blame"] in ("project", "tests")
