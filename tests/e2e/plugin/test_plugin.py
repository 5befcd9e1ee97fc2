"""`pytest --mesh` says what `pytest` says: the same lines but for their times, the same report, the same exit code."""

from __future__ import annotations

import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys

import pytest
from callers import Caller
from node import ROOT, Node
from plugin_runs import command, compare, counts, run, said, write

pytestmark = pytest.mark.ci

MIXED = {
    "tests/test_many.py": '''
import logging, sys, unittest, warnings
import pytest

@pytest.fixture
def broken():
    raise ValueError("the set-up broke")

@pytest.fixture
def late():
    yield
    raise ValueError("the end broke")

def test_passes():
    print("not shown")

def test_fails():
    print("out")
    print("err", file=sys.stderr)
    logging.warning("logged")
    assert {"a": 1} == {"a": 2}

def test_set_up(broken): pass
def test_end(late): pass
def test_both(late): assert not "both"

@pytest.mark.skip(reason="marked")
def test_skipped(): pass

def test_skips_itself():
    pytest.skip("inside")

@pytest.mark.xfail(reason="known")
def test_known(): assert 0

@pytest.mark.xfail
def test_surprise(): pass

@pytest.mark.xfail(strict=True)
def test_strict(): pass

@pytest.mark.parametrize("value", [1, "a::b/c", "[x]"])
def test_values(value):
    warnings.warn("careful", DeprecationWarning)

class TestRing:
    @pytest.mark.parametrize("value", [1, 2])
    def test_turn(self, value): assert value == 1

class Old(unittest.TestCase):
    def test_old(self): self.assertEqual(1, 2)
    @unittest.skip("old")
    def test_older(self): pass
''',
    "tests/test_absent.py": 'import pytest\n\npytest.importorskip("not_there")\n',
    "tests/test_fine.py": "def test_fine():\n    pass\n\n\ndef test_well():\n    pass\n",
}
DOCUMENTED = {
    "pytest.ini": "[pytest]\naddopts = --doctest-modules\ntestpaths = tests pack\n",
    "pack/__init__.py": '"""\n>>> 1 + 1\n3\n"""\n\n\n'
                        'def one():\n    """\n    >>> one()\n    1\n    """\n    return 1\n',
    "tests/test_pack.py": "import pack\n\n\ndef test_one():\n    assert pack.one() == 1\n",
}
WARNING = {
    "conftest.py": "import warnings\n\nwarnings.warn('of all')\n",
    "old.py": "import warnings\n\n\ndef old():\n    warnings.warn('old', DeprecationWarning, stacklevel=2)\n",
    **{f"test_{name}.py": "import old\nimport pytest\n\nold.old()\n\n\n@pytest.mark.unknown\ndef test_old():\n"
                          f"    old.old()\n    assert {name!r} != 'b'\n" for name in "abc"},
}
BROKEN = {"test_broken.py": "import not_there\n", "test_fine.py": "def test_fine():\n    pass\n"}


@pytest.fixture(scope="module")
def caller(tmp_path_factory: pytest.TempPathFactory) -> Caller:
    return Caller(tmp_path_factory.mktemp("caller"))


@pytest.mark.parametrize("words, code", [
    (["-rA"], 1),
    (["-v", "-k", "values or old"], 1),
    (["-q", "--tb=short", "tests/test_fine.py", "tests/test_many.py::TestRing"], 1),
    (["-x"], 1),
    (["-k", "nothing"], 5),
    (["tests/test_fine.py"], 0),
    (["tests/test_fine.py", "--mesh-or-local"], 0),
    (["not_there.py"], 4),
])
def test_a_run_looks_as_without_a_mesh(node, tmp_path, words, code):
    folder = write(tmp_path, MIXED)
    if code == 4:
        assert run(folder, *words, "--mesh", node.address).returncode == run(folder, *words).returncode == code
    else:
        compare(node, folder, words, code)


@pytest.mark.soak
@pytest.mark.parametrize("files, words, code", [
    (DOCUMENTED, ["-rA"], 1),
    (WARNING, [], 1),
    (BROKEN, [], 2),
    (BROKEN, ["--continue-on-collection-errors"], 1),
], ids=["doctests", "warnings", "not collected", "not collected, go on"])
def test_files_that_are_collected_otherwise(node, tmp_path, files, words, code):
    compare(node, write(tmp_path, files), words, code)


@pytest.mark.parametrize("files, words", [
    (MIXED, ["-rA", "-k", "not skips_itself"]), (DOCUMENTED, ["-v"]), (WARNING, []),
    (BROKEN, ["--continue-on-collection-errors"])])
def test_a_mirrored_run_looks_the_same(node, caller, tmp_path, files, words):
    """A test that skips itself is reported last, from its run here."""
    compare(node, write(tmp_path / "project", files), words, 1, caller.run)


@pytest.mark.parametrize("words", [["-v"], ["-v", "code/test_code.py::test_one"]], ids=["all", "one"])
def test_a_project_that_begins_below_the_rootdir(node, tmp_path, words):
    compare(node, write(tmp_path, {"README.md": "x", "notes/plan.txt": "x", "code/one.py": "ONE = 1\n",
                                   "code/test_code.py": "import one\n\n\ndef test_one():\n    assert one.ONE == 1\n"}),
            words, 0)


@pytest.mark.quick
def test_the_last_failures_run_again(node, tmp_path):
    folder = write(tmp_path, MIXED)
    assert run(folder, "--mesh", node.address).returncode == 1
    again = [said(run(folder, "--lf", *words)) for words in ([], ["--mesh", node.address])]
    assert "test_passes" not in again[0] and again[0] == again[1]


def test_the_address_comes_from_the_environment(node, tmp_path):
    folder = write(tmp_path, BROKEN)
    done = run(folder, "--mesh", "test_fine.py", TESTMESH_NODE=f"http://{node.address}")
    assert done.returncode == 0 and f"mesh: http://{node.address}" in done.stdout, done


@pytest.mark.quick
def test_no_node_answers(tmp_path):
    folder = write(tmp_path, {"test_fine.py": BROKEN["test_fine.py"]})
    done = run(folder, "--mesh", "http://127.0.0.1:1")
    assert done.returncode == 4 and not done.stdout
    assert done.stderr.startswith("ERROR: --mesh: no node answers at http://127.0.0.1:1 (")
    assert "`testmesh node`" in done.stderr and "--mesh-or-local" in done.stderr
    assert "'0' is not the URL of a node" in run(folder, "--mesh=0").stderr  # a port; as a host, it is this machine
    done = run(folder, "--mesh=http://127.0.0.1:1", "--mesh-or-local")
    assert done.returncode == 0 and "the tests run here" in done.stdout and "1 passed" in done.stdout


def test_a_node_with_tokens(tmp_path):
    token = tmp_path / "tokens"
    token.write_text("correct-horse-battery-staple\n")
    token.chmod(0o600)
    folder = write(tmp_path / "project", {"test_fine.py": BROKEN["test_fine.py"]})
    with Node(tmp_path / "node", "--token-file", str(token), is_warm=True) as guarded:
        wrong = run(folder, "--mesh", guarded.address, TESTMESH_TOKEN="no-such-token-anywhere")
        assert wrong.returncode == 4 and "ERROR: --mesh: " in wrong.stderr and "anywhere" not in said(wrong)
        assert "does not accept the token in TESTMESH_TOKEN" in wrong.stderr
        assert run(folder, "--mesh", guarded.address, TESTMESH_TOKEN=token.read_text()).returncode == 0


def test_what_git_ignores_stays_here(node, tmp_path):
    folder = write(tmp_path, {
        ".gitignore": "secret.txt\n", "secret.txt": "x", "new.txt": "x",
        "test_files.py": "import os\n\n\ndef test_files():\n    found = set(os.listdir(os.path.dirname(__file__)))\n"
                         "    assert 'new.txt' in found and 'secret.txt' not in found\n"})
    subprocess.run(["git", "init", "-q", folder], check=True)
    done = run(folder, "--mesh", node.address)
    assert done.returncode == 0, done.stdout


def test_without_the_option_nothing_more_is_imported(tmp_path):
    folder = write(tmp_path, {"test_imports.py": "import sys\n\n\ndef test_imports():\n"
                                                 "    assert 'testmesh.plugin.run' not in sys.modules\n"})
    assert run(folder).returncode == 0


def mesh_line(done: subprocess.CompletedProcess[str]) -> tuple[str, float]:
    """The id of the evaluation, and how many kB went over the wire."""
    found = re.search(r"^mesh: evaluation (\d+) took [0-9.]+ s and ([0-9.]+) kB$", done.stdout, re.M)
    assert found, done.stdout + done.stderr
    return found[1], float(found[2])


@pytest.mark.soak
def test_only_changes_are_sent(node, tmp_path, tmp_path_factory):
    """The mesh makes of them what it would have been sent otherwise, byte for byte."""
    folder = write(tmp_path, {**MIXED, "old/gone.py": "", "old/deep/gone.py": "", "link/to.py": "", "run.sh": "true\n",
                              "file": "", "folder/a.py": ""})
    (folder / "data.bin").write_bytes(os.urandom(2_000_000))
    assert mesh_line(run(folder, "--mesh", node.address))[1] > 2000
    (folder / "old/deep/gone.py").unlink()
    (folder / "old/gone.py").unlink()
    (folder / "link/to.py").unlink()
    (folder / "link/to.py").symlink_to("../run.sh")
    (folder / "run.sh").chmod(0o755)
    (folder / "file").unlink()
    shutil.rmtree(folder / "folder")
    write(folder, {"tests/test_fine.py": "def test_other():\n    pass\n", "new/deep/é.py": "x = 1\n",
                   "file/b.py": "", "folder": ""})
    changed = run(folder, "--mesh", node.address)
    assert "test_other" in run(folder, "--mesh", node.address, "-v", "tests/test_fine.py").stdout
    shutil.rmtree(folder / ".pytest_cache")
    with Node(tmp_path_factory.mktemp("empty"), is_warm=True) as empty:  # the first node has a base of this name
        whole = run(folder, "--mesh", empty.address)
        paths = [(at, f"/evaluation/{mesh_line(done)[0]}") for at, done in ((node, changed), (empty, whole))]
        assert {at.get_json(path)["name"] for at, path in paths} == {folder.name}
        assert not any("earlier" in row["why"] for at, path in paths for row in at.get_json(path).get("remarks", ()))
        sources = [at.get(path + "/sources/project").body for at, path in paths]
    assert mesh_line(changed)[1] < 100 and mesh_line(whole)[1] > 2000
    assert said(changed) == said(whole)
    assert len(sources[0]) > 2_000_000 and sources[0] == sources[1]


def test_a_mesh_that_has_not_the_other_files_gets_all(node, tmp_path):
    folder = write(tmp_path, BROKEN)
    words = ["--mesh", node.address, "test_fine.py"]
    assert run(folder, *words).returncode == 0
    note = folder / ".pytest_cache/v/testmesh/sent"
    known = json.loads(note.read_text())
    note.write_text(json.dumps({**known, "evaluation": "4711"}))
    write(folder, {"test_fine.py": "def test_new():\n    pass\n"})
    assert "test_new PASSED" in run(folder, *words, "-v").stdout
    assert json.loads(note.read_text())["evaluation"] != "4711"


def steps_of_the_recipes() -> list[list[str]]:
    """The arguments of pip and of pytest, which are the same in both recipes for continuous integration."""
    with open(os.path.join(ROOT, "docs", "teams", "pytest.md"), encoding="utf-8") as file:
        github, gitlab = (re.findall(r"^ +- (?:run: )?((?:pip|pytest) .*)$", recipe, re.M)
                          for recipe in re.findall(r"```yaml\n(.*?)```", file.read(), re.S))
    assert github == gitlab and [step.split()[0] for step in github] == ["pip", "pytest"]
    return [shlex.split(step)[1:] for step in github]


def test_the_recipes_without_the_projects_packages(node: Node, tmp_path: pathlib.Path) -> None:
    only_there = f"import os\n\nassert os.getcwd() != {str(tmp_path)!r}\n"  # as if its imports were not installed here
    folder = write(tmp_path, {"conftest.py": only_there, "test_fine.py": BROKEN["test_fine.py"]})
    done = run(folder, *steps_of_the_recipes()[1], "--noconftest", TESTMESH_NODE=str(node.address))
    assert done.returncode == 0, done.stdout + done.stderr
    assert counts(folder / "report.xml")[0]["tests"] == "1"


@pytest.mark.soak
def test_the_recipes_with_a_packages_warning_filter(node: Node, tmp_path: pathlib.Path) -> None:
    """pytest imports the warning class before any plugin. With `-S` it has only the packages of the recipe."""
    folder = write(tmp_path / "project", {
        "pytest.ini": "[pytest]\nfilterwarnings =\n  error\n  ignore::coverage.exceptions.CoverageWarning\n",
        "requirements.txt": "coverage\n", "test_fine.py": BROKEN["test_fine.py"]})
    install, test = steps_of_the_recipes()
    install.remove("$TESTMESH_WHEEL")
    subprocess.run([sys.executable, "-m", "pip", *install, "--no-compile", "--target", tmp_path / "site"], cwd=folder,
                   check=True)
    (python, *words), env = command(*test, TESTMESH_NODE=str(node.address), PYTHONPATH=f"{tmp_path}/site:{ROOT}/python")
    subprocess.run([python, "-S", *words], cwd=folder, env=env, timeout=300, check=True)
    assert counts(folder / "report.xml")[0]["tests"] == "1"
