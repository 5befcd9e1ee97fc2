"""`pytest --mesh` mirrors the caller where it can, and says why it does not."""

from __future__ import annotations

import re
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import exposition
import pytest
from callers import Caller
from gate import Gate
from mesh import Mesh
from node import Node
from plugin_runs import counts, said, write

pytestmark = pytest.mark.ci

FINE = "def test_fine():\n    pass\n"
SKIPPED = {"test_0.py": "import pytest\n\npytest.importorskip('not_there')\n"}
SHELF = {"requirements.txt": "-e ./lib\n", "lib/pyproject.toml": "[project]\nname = 'shelf'\nversion = '1'\n",
         "lib/shelf/__init__.py": ""}
READS_KEY = "import os\n\nos.environ['KEY']\n"


@pytest.fixture(scope="module")
def caller(tmp_path_factory: pytest.TempPathFactory) -> Caller:
    return Caller(tmp_path_factory.mktemp("caller"))


def mode_of(done: subprocess.CompletedProcess[str]) -> str:
    lines = re.findall(r"^mesh: (\w+ mode, .*)", done.stdout, re.M)
    assert len(lines) == 1, done.stdout + done.stderr
    return lines[0]


def check_fallback(caller: Caller, node: Node, folder: Path, reason: str, **variables: str) -> None:
    """The project has FINE and SKIPPED, and each is reported once."""
    words = ["-q", f"--mesh={node.address}", "--junitxml=report.xml"]
    done = caller.run(folder, *words, **variables)
    assert mode_of(done).startswith(f"detect mode, because {reason}")
    assert done.returncode == 0 and "\n1 passed, 1 skipped in " in done.stdout, done.stdout + done.stderr
    totals, cases = counts(folder / "report.xml")
    assert (totals["tests"], totals["errors"], len(cases)) == ("2", "0", 2)
    forced = caller.run(folder, *words, "--mesh-mode=mirror", **variables)
    assert forced.returncode == 4 and reason in forced.stderr, forced


@pytest.mark.quick
def test_settings_and_variables_apply_on_both_sides_and_the_proof_is_last(caller, node, tmp_path):
    folder = write(tmp_path, {
        "pytest.ini": "[pytest]\naddopts = --strict-config\nmesh_env = B=set C=set\nmesh_mode = detect\n",
        "testmesh.ini": "[env]\nA = farther\n", "api/testmesh.ini": "[env]\nA = 'a #1'\nB = replaced\n",
        "requirements.txt": "pytest\nsix\n", "api/test_a.py": FINE,
        "conftest.py": "import os\n\nassert [os.environ[name] for name in 'ABC'] == ['a #1', 'set', 'typed']\n\n\n"
                       "def pytest_unconfigure():\n    print('goodbye')\n"})
    done = caller.run(folder / "api", f"--mesh={node.address}", "--mesh-env=C=typed", "-v", "--mesh-mode=mirror")
    assert done.returncode == 0 and mode_of(done).startswith("mirror mode"), done.stdout + done.stderr
    assert "installed neither here nor on the mesh: six\n" in done.stdout
    packages = len(list(caller.site.glob("*.dist-info")))
    assert done.stdout.endswith(f"mesh: 1 collected, 1 ran on 1 node, 0 here; {packages} packages equal\n")


def test_a_hook_that_fails_only_the_local_session(caller, node, tmp_path):
    hook = f"def pytest_sessionfinish(session):\n    session.exitstatus = 7 * __file__.startswith({str(tmp_path)!r})\n"
    done = caller.run(write(tmp_path, {"conftest.py": hook, "test_a.py": FINE}), f"--mesh={node.address}")
    assert done.returncode == 7 and "1 passed" in done.stdout, done
    write(tmp_path, {"test_b.py": "import pytest\n\n\n@pytest.mark.mesh_local\n" + FINE})
    done = caller.run(tmp_path, f"--mesh={node.address}")
    assert done.returncode == 7 and "mesh: 2 collected, 1 ran on 1 node, 1 here;" in done.stdout, done


@pytest.mark.soak
def test_the_proof_counts_the_nodes_of_parts(caller, tmp_path):
    gate = Gate()
    folder = write(tmp_path / "project", {"test_a.py": gate.module + gate.module.replace("test_", "test_b")})
    with ThreadPoolExecutor() as pool, Mesh(tmp_path, 2, ["--slots", "1"]) as mesh:
        running = pool.submit(caller.run, folder, f"--mesh={mesh[0].address}", "--mesh-dist=load")
        mesh.wait(lambda: all(exposition.read(node.get("/metrics").body).value("testmesh_slots", state="busy")
                              for node in mesh), "each node runs a part", 100)
        gate.open(*mesh)
        done = running.result()
    assert "mesh: 2 collected, 2 ran on 2 nodes, 0 here;" in done.stdout, done


def test_settings_need_no_mesh(caller, tmp_path):
    folder = write(tmp_path, {"pytest.ini": "[pytest]\nmesh_dist = no\n", "test_a.py": FINE})
    done = caller.run(folder, "-q", "--strict-config")
    assert done.returncode == 0 and "mesh" not in done.stdout
    done = caller.run(folder, "-o", "mesh_or_local=true", TESTMESH_NODE="127.0.0.1:1")
    assert done.returncode == 0 and "the tests run here" in done.stdout
    done = caller.run(folder, "-o", "mesh_dist=all", "--mesh=127.0.0.1:1")
    assert done.returncode == 4 and "invalid choice" in done.stderr


@pytest.mark.soak
@pytest.mark.parametrize("files, reason", [
    ({**SHELF, "unit/test_a.py": "import shelf\n" + FINE}, "shelf cannot be imported here, so plain pytest fails"),
    ({**SHELF, "conftest.py": "pytest_plugins = ['shelf']\n"}, "shelf cannot be imported here"),
    ({".env.example": "KEY=1\n", "unit/conftest.py": READS_KEY}, "KEY is not set here"),
], ids=["module", "first conftest", "later conftest"])
def test_a_lack_that_detection_fills(caller, node, tmp_path, files, reason):
    check_fallback(caller, node, write(tmp_path, {**SKIPPED, "unit/test_a.py": FINE, **files}), reason)


@pytest.mark.parametrize("files, code", [
    ({"test_b.py": "import not_there\n"}, 2),
    ({"test_b.py": "from os import nothing\n", "requirements.txt": "six\n"}, 2),
    ({"conftest.py": READS_KEY, ".env.example": "OTHER=1\n"}, 4)])
def test_a_real_collection_error_ends_as_without_a_mesh(caller, node, tmp_path, files, code):
    folder = write(tmp_path, {"test_a.py": FINE, **files})
    plain, meshed = caller.run(folder), caller.run(folder, f"--mesh={node.address}")
    assert (meshed.returncode, said(meshed)) == (code, said(plain))
    assert "mesh: evaluation" not in meshed.stdout


def test_a_bare_runner_whose_tests_import_late(caller, node, tmp_path):
    folder = write(tmp_path, {**SKIPPED, "requirements.txt": "six\n", "test_a.py": FINE + "    import six\n"})
    check_fallback(caller, node, folder, "this CI runner has only pytest, and lacks six", CI="true")


def test_a_needed_package_that_cannot_be_reproduced(node, tmp_path):
    caller = Caller(tmp_path / "venv")
    caller.add_editable("speedup", tmp_path / "speedup", {"speedup.py": "", "_speedup_editable_loader.py": ""})
    optional = "try:\n    import speedup\nexcept ImportError:\n    pass\n"
    folder = write(tmp_path / "project", {**SKIPPED, "test_a.py": optional + FINE})
    check_fallback(caller, node, folder, "the tests need speedup, which cannot be reproduced")


POSES = {"Python 3.30": "import sys\n\nif 'testmesh.plugin.run' in sys.modules:\n"
                        "    sys.modules['testmesh.plugin.run'].PYTHON = '3.30'\n",
         "a free-threaded Python": "import sysconfig\n\nsysconfig.get_config_vars()['Py_GIL_DISABLED'] = 1\n"}


@pytest.mark.soak
@pytest.mark.parametrize("python", POSES)
def test_the_run_is_local_if_no_node_has_the_python(caller: Caller, node: Node, tmp_path: Path, python: str) -> None:
    red_here = f"def test_red():\n    assert not __file__.startswith({str(tmp_path)!r})\n"
    folder = write(tmp_path, {**SKIPPED, "test_a.py": FINE + red_here, "conftest.py": POSES[python]})
    done = caller.run(folder, "-q", f"--mesh={node.address}")
    assert done.returncode == 1 and "\n1 failed, 1 passed, 1 skipped in " in done.stdout, done
    assert re.findall("^mesh: (.*)", done.stdout, re.M) == [f"the tests run here, because no node has {python}"]
    done = caller.run(folder, f"--mesh={node.address}", "--mesh-no-local")
    assert done.returncode == 4 and f"no node has {python}, and the tests cannot run here" in done.stderr, done
    write(folder, {"requirements.txt": "six\n", "test_a.py": "import six\n" + FINE})
    check_fallback(caller, node, folder, "six cannot be imported here")


def test_a_package_that_cannot_be_reproduced_does_not_change_the_python(node: Node, tmp_path: Path) -> None:
    caller = Caller(tmp_path / "venv")
    caller.add_editable("speedup", tmp_path / "speedup", {"speedup.py": "", "_speedup_editable_loader.py": ""})
    folder = write(tmp_path / "project", {"test_a.py": "import speedup\n" + FINE, "conftest.py": POSES["Python 3.30"]})
    done = caller.run(folder, f"--mesh={node.address}")
    assert done.returncode == 0 and "the tests run here, because no node has Python 3.30" in done.stdout, done


@pytest.mark.parametrize("words", [["--mesh-mode=mirror"], ["--mesh-mode=detect"], ["--mesh-lenient"]], ids=str)
def test_every_module_skips_itself(caller: Caller, node: Node, tmp_path: Path, words: list[str]) -> None:
    folder = write(tmp_path, {**SKIPPED, "test_1.py": SKIPPED["test_0.py"] + FINE})
    done = caller.run(folder, f"--mesh={node.address}", *words)
    assert done.returncode == caller.run(folder).returncode == 5 and " 2 skipped in " in done.stdout, done


@pytest.mark.parametrize("test, code", [(FINE, 4), (FINE + "    assert False\n", 1)], ids=["passed", "failed"])
def test_a_repaired_set_up_is_never_green(caller: Caller, node: Node, tmp_path: Path, test: str, code: int) -> None:
    folder = write(tmp_path, {"requirements.txt": "six==99.0\n", "test_a.py": "import six\n" + test})
    done = caller.run(folder, f"--mesh={node.address}", "--mesh-lenient")
    assert done.returncode == code and f" 1 {'failed' if code == 1 else 'passed'} in " in done.stdout, done
    evaluation = re.findall(r"mesh: evaluation (\w+) took", done.stdout)[0]
    project, = node.get(f"/evaluation/{evaluation}").json()["projects"].values()
    assert f"mesh: {'ERROR: ' * (code == 4)}{project['repair']}\n" in done.stdout, done


def test_a_mistake_in_the_settings_is_never_green(caller: Caller, node: Node, tmp_path: Path) -> None:
    done = caller.run(write(tmp_path, {"testmesh.ini": "dsit = no\n", "test_a.py": FINE}), f"--mesh={node.address}")
    assert done.returncode == 4 and "1 ran on" in done.stdout and "ERROR: testmesh.ini line 1" in done.stdout, done


def test_another_implementation_is_not_replaced_in_silence(caller: Caller, node: Node, tmp_path: Path) -> None:
    write(tmp_path, {"pose.py": "import platform\n\nplatform.python_implementation = lambda: 'PyPy'\n",
                     "test_a.py": f"def test_is_here():\n    assert __file__.startswith({str(tmp_path)!r})\n"})
    words = ("-q", f"--mesh={node.address}", "-p", "pose")
    done = caller.run(tmp_path, *words)
    assert done.returncode == 0, done
    assert re.findall("^mesh: (.*)", done.stdout, re.M) == ["the tests run here, because no node has PyPy"]
    for option in ("--mesh-python=%d.%d" % sys.version_info[:2], "--mesh-mode=detect"):
        done = caller.run(tmp_path, *words, option)
        assert mode_of(done) == f"detect mode, because {option} is given"
        assert "\n1 failed in " in done.stdout, done
        assert done.stdout.count("mesh: the mesh uses CPython, not PyPy\n") == 1, done
    refused = [caller.run(tmp_path, *words, more) for more in ("--mesh-no-local", "--mesh-service=redis")]
    refused.append(caller.run(write(tmp_path, {"test_b.py": "import six\n", "requirements.txt": "six\n"}), *words))
    assert all(done.returncode == 4 and "no node has PyPy, and the tests cannot run here" in done.stderr
               for done in refused), refused
