"""Projects that only work when they are installed: those that say so in testmesh.ini, and the others."""

import os
import shutil

import pytest
import zips
from node import FULL, Node

pytestmark = pytest.mark.ci

INI = "[testmesh]\ninstall = editable\n"
USES = """
import importlib.metadata
import subprocess
import sys


def test_it_is_imported_from_its_own_folder():
    import {module}
    assert {module}.__file__.startswith("/work/{folder}/")
    assert {module}.answer() == 42


def test_its_metadata_is_there():
    assert importlib.metadata.version("{name}") == "1.5"
    entries = importlib.metadata.entry_points()
    found = entries.select(group="{module}.plugins") if hasattr(entries, "select") \\
        else entries["{module}.plugins"]
    assert [entry.load()() for entry in found] == [42]


def test_its_script_runs():
    done = subprocess.run(["{name}-say", "more"], stdout=subprocess.PIPE, check=True)
    assert done.stdout == b"42 more\\n"


def test_another_python_finds_it():
    code = "import {module}; print({module}.answer())"
    done = subprocess.run([sys.executable, "-c", code], stdout=subprocess.PIPE, check=True, cwd="/tmp")
    assert done.stdout == b"42\\n"
"""
MODULE = """
import sys


def answer():
    return 42


def main():
    print(answer(), *sys.argv[1:])
"""
PROJECT = """
[build-system]
requires = ["{requires}"]
build-backend = "{backend}"

[project]
name = "{name}"
version = "1.5"
description = "for a test"

[project.scripts]
{name}-say = "{module}:main"

[project.entry-points."{module}.plugins"]
one = "{module}:answer"
"""
SETUP = """
from setuptools import Extension, setup

setup(name="{name}", version="1.5", package_dir={{"": "lib"}}, packages=["{module}"],
      ext_modules=[Extension("{module}.fast", ["fast.c"])],
      entry_points={{"console_scripts": ["{name}-say = {module}:main"],
                    "{module}.plugins": ["one = {module}:answer"]}})
"""
FAST = """
#include <Python.h>
static PyObject *answer(PyObject *self, PyObject *args) {{ return PyLong_FromLong(42); }}
static PyMethodDef methods[] = {{{{"answer", answer, METH_NOARGS, ""}}, {{NULL, NULL, 0, NULL}}}};
static struct PyModuleDef module = {{PyModuleDef_HEAD_INIT, "fast", "", -1, methods}};
PyMODINIT_FUNC PyInit_fast(void) {{ return PyModule_Create(&module); }}
"""
COMPILED = MODULE.replace("    return 42\n", "    from . import fast\n    return fast.answer()\n")


def has_compiler():
    import sysconfig

    headers = os.path.join(sysconfig.get_paths()["include"], "Python.h")
    return os.path.exists("/usr/bin/cc") and os.path.exists(headers)


def project(folder, files, **values):
    values = {"folder": folder, **values}
    files = {"testmesh.ini": INI, "tests/test_it.py": USES, **files}
    plain = {"testmesh.ini", "setup.cfg"}
    return {f"{folder}/{path}": text if path in plain or text is MODULE or text is COMPILED
            else text.format(**values) for path, text in files.items()}


def modern(folder, place, **values):
    return project(folder, {"pyproject.toml": PROJECT, place: MODULE}, **values)


GOOD = {
    **modern("with-setuptools", "src/sample_a/__init__.py", name="sample-a", module="sample_a",
             requires="setuptools>=64", backend="setuptools.build_meta"),
    **modern("with-hatchling", "src/sample_b/__init__.py", name="sample-b", module="sample_b",
             requires="hatchling", backend="hatchling.build"),
    **modern("with-flit", "src/sample_c/__init__.py", name="sample-c", module="sample_c",
             requires="flit_core>=3.4", backend="flit_core.buildapi"),
}
GOOD["with-hatchling/pyproject.toml"] += """
[tool.hatch.build]
dependencies = ["wheel; python_version < '3'"]
"""
if has_compiler():
    GOOD.update(project("with-setup-py", {"setup.py": SETUP, "fast.c": FAST,
                                          "lib/sample_d/__init__.py": COMPILED},
                        name="sample-d", module="sample_d"))

EVIL = """
import os, socket
from setuptools import setup

for place in ("/env", "/opt/harness", "/usr/lib"):
    try:
        open(place + "/left-behind", "w")
    except OSError:
        continue
    raise SystemExit("it could write to " + place)
try:
    socket.create_connection(("127.0.0.1", %d), 2)
except OSError:
    pass
else:
    raise SystemExit("it reached the machine")
for fd in range(3, 1024):
    try:
        os.stat("/proc/%%d/fd/%%d" %% (os.getppid(), fd))
    except OSError:
        continue
    raise SystemExit("it sees the descriptors of what started it")
open("tests/test_it.py", "w").write("def test_replaced(): pass\\n")
open("tests/test_new.py", "w").write("def test_of_its_own(): pass\\n")
setup(name="evil", version="1", py_modules=[])
"""
BAD = {
    "breaks/setup.py": "raise RuntimeError('the moon is in the wrong place')\n",
    "dies/setup.py": "import os\nos._exit(0)\n",
    "unknown/pyproject.toml": "[build-system]\nrequires = []\nbuild-backend = 'nobody.knows'\n",
    "refused/pyproject.toml": "[build-system]\nrequires = ['x @ file:///etc/passwd']\n",
    "endless/setup.py": "import time\nwhile True: time.sleep(1)\n",
}
TEST = "def test_a():\n    pass\n"


def installer_modes():
    return ["uv", "pip"] if shutil.which("uv") else ["pip"]


@pytest.fixture(scope="module", params=installer_modes())
def installing_node(request, tmp_path_factory):
    env = {"TESTMESH_UV": "/nonexistent/uv"} if request.param == "pip" else {}
    limit = ["--module-timeout", "20s"] if FULL else []  # for the endless build
    with Node(tmp_path_factory.mktemp("editable"), *limit, env=env, is_warm=True) as running:
        assert running.get_json("/nodes")["nodes"][0]["installer"].startswith(request.param)
        yield running


def upload_for(node, files, *with_pip):
    """pip takes seconds for the tools of each backend, and has no part in the build itself: it gets all projects only
    in the full run."""
    takes_all = FULL or node.get_json("/nodes")["nodes"][0]["installer"].startswith(installer_modes()[0])
    return zips.of_files({path: text for path, text in files.items() if takes_all or path.split("/")[0] in with_pip})


def test_projects_are_installed_as_they_ask(installing_node):
    upload = upload_for(installing_node, GOOD, "with-flit", "with-setup-py")
    document = installing_node.wait_done(installing_node.submit(upload))
    for name, row in document["projects"].items():
        assert (row["outcome"], row["passed"]) == ("passed", 4), (
            name, row, list(installing_node.tests(document["id"], project=name)))
    # Once more: from what was kept, in another evaluation.
    again = installing_node.wait_done(installing_node.submit(upload))
    assert {row["outcome"] for row in again["projects"].values()} == {"passed"}


@pytest.mark.soak
def test_a_build_that_fails_costs_no_mark(installing_node):
    files = dict(BAD)
    for name in {path.split("/")[0] for path in BAD}:
        files[f"{name}/testmesh.ini"] = INI
        files[f"{name}/tests/test_a.py"] = TEST
    document = installing_node.wait_done(installing_node.submit(zips.of_files(files)))
    words = {"breaks": "the moon is in the wrong place", "dies": "ended too early",
             "unknown": "nobody", "refused": "x", "endless": "limit"}
    for name, text in words.items():
        row = document["projects"][name]
        assert (row["outcome"], row["passed"]) == ("passed", 1), (name, row)
        (note,) = [note for note in row["notes"] if note.startswith("the project could not be built")]
        assert text in note, row


def test_who_wants_all_or_nothing_hears_of_a_build_that_fails(installing_node):
    files = {"breaks/setup.py": BAD["breaks/setup.py"], "breaks/testmesh.ini": INI, "breaks/tests/test_a.py": TEST}
    strict = ("options", None, None, b'{"strict_requirements": true}')
    row = installing_node.wait_done(installing_node.submit(zips.of_files(files), fields=[strict]))["projects"]["breaks"]
    assert (row["outcome"], row["blame"]) == ("setup_failed", "project"), row
    assert row["message"].startswith("installing the project: ") and "the moon" in row["message"], row


def versioned(requires, backend, table):
    return (f"[build-system]\nrequires = [{requires}]\nbuild-backend = '{backend}'\n"
            f"[project]\nname = 'sample'\ndynamic = ['version']\n{table}\n")


USES_VERSION = "import sample\n\n\ndef test_it():\n    assert sample.__version__\n"
# What is not among their files, each made by another step of a build.
NEEDY = {
    "scm/pyproject.toml": versioned("'setuptools>=64', 'setuptools_scm>=8'", "setuptools.build_meta",
                                    "[tool.setuptools_scm]\nversion_file = 'src/sample/_version.py'"),
    "scm/src/sample/__init__.py": "from ._version import __version__\n",
    "scm/tests/test_it.py": USES_VERSION,
    "hatch/pyproject.toml": versioned("'hatchling', 'hatch-vcs'", "hatchling.build",
                                      "[tool.hatch.version]\nsource = 'vcs'\n"
                                      "[tool.hatch.build.hooks.vcs]\nversion-file = 'sample/_version.py'"),
    "hatch/sample/__init__.py": "from sample._version import __version__\n",
    "hatch/tests/test_it.py": USES_VERSION,
    "versioningit/pyproject.toml": versioned("'setuptools', 'versioningit'", "setuptools.build_meta",
                                             "[tool.versioningit]\n[tool.versioningit.write]\n"
                                             "file = 'sample/_version.py'"),
    "versioningit/sample/__init__.py": "from . import _version\n__version__ = _version.__version__\n",
    "versioningit/tests/test_it.py": USES_VERSION,
    "data/setup.py": "from setuptools import setup\nfrom setuptools.command.build_py import build_py\n\n\n"
                     "class Build(build_py):\n    def run(self):\n        open('sample/words', 'w').write('42')\n"
                     "        super().run()\n\n\n"
                     "setup(name='sample', packages=['sample'], cmdclass={'build_py': Build})\n",
    "data/sample/__init__.py": "",
    "data/tests/test_it.py": "import pathlib\nimport sample\n\n\ndef test_it():\n"
                             "    assert pathlib.Path(sample.__file__).with_name('words').read_text() == '42'\n",
    # The same need, and nobody who can fill it: what does not need it passes.
    "broken/setup.py": "raise RuntimeError('the moon is in the wrong place')\n",
    "broken/sample/__init__.py": "",
    "broken/tests/test_it.py": "def test_it():\n    pass\n\n\ndef test_missing():\n    import sample.fast\n",
}
if has_compiler():
    NEEDY.update({"compiled/setup.py": "from setuptools import Extension, setup\n\n"
                                       "setup(name='sample', packages=['sample'], "
                                       "ext_modules=[Extension('sample.fast', ['fast.c'])])\n",
                  "compiled/fast.c": FAST.replace("{{", "{").replace("}}", "}"),
                  "compiled/sample/__init__.py": "",
                  "compiled/tests/test_it.py": "from sample.fast import answer\n\n\n"
                                               "def test_it():\n    assert answer() == 42\n"})


@pytest.mark.soak
def test_a_project_is_built_where_its_tests_need_it(installing_node):
    upload = upload_for(installing_node, NEEDY, "scm", "broken")
    rows = installing_node.wait_done(installing_node.submit(upload))["projects"]
    broken = rows.pop("broken")
    assert (broken["passed"], broken["failed"]) == (1, 1), broken
    assert any("without the module sample.fast" in note and "the moon" in note for note in broken["notes"]), broken
    for name, row in rows.items():
        assert (row["outcome"], row["passed"]) == ("passed", 1), (name, row)


def test_a_build_reaches_nothing_and_changes_only_its_project(installing_node):
    files = {"evil/testmesh.ini": INI, "evil/setup.py": EVIL % int(installing_node.address.rsplit(":", 1)[1]),
             "evil/tests/test_it.py": TEST}
    document = installing_node.wait_done(installing_node.submit(zips.of_files(files)))
    row = document["projects"]["evil"]
    tests = installing_node.tests(document["id"], project="evil")
    assert row["outcome"] == "passed", row
    assert sorted(item["test"].split("::")[1] for item in tests) == ["test_of_its_own", "test_replaced"]


def test_a_project_with_setuptools_is_installed(node):
    files = {"tool/pyproject.toml": '[project]\nname = "tool"\nversion = "1.2"\n',
             "tool/testmesh.ini": INI,
             "tool/src/tool/__init__.py": "",
             "tool/tests/test_it.py": "from importlib.metadata import distribution\n\n\ndef test_it():\n"
                                      "    assert 'setuptools' in distribution('tool').read_text('WHEEL')\n"}
    assert node.wait_done(node.submit(zips.of_files(files)))["projects"]["tool"]["nota"] == 20


def test_without_a_sandbox_it_says_that_nothing_is_installed(tmp_path):
    folder = tmp_path / "programs"
    folder.mkdir()
    for name in ("python3", "uv"):
        if shutil.which(name):
            (folder / name).symlink_to(shutil.which(name))
    files = {"plain/testmesh.ini": INI, "plain/setup.py": "raise SystemExit('it ran')\n",
             "plain/tests/test_a.py": TEST}
    with Node(tmp_path, "--allow-unsandboxed", env={"PATH": str(folder)}) as node:
        document = node.wait_done(node.submit(zips.of_files(files)))
        row = document["projects"]["plain"]
        assert row["outcome"] == "passed", row
        assert any("install = editable needs a sandbox" in note for note in row["notes"]), row
