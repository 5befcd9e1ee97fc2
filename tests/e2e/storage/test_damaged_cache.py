"""Damaged files in cache/ and envs/ are rebuilt, and cost nobody a mark."""

from __future__ import annotations

import shutil
from collections.abc import Callable, Iterator
from pathlib import Path

import damage
import pytest
import zips
from node import Node

ENV = "envs/" + "?" * 64
PYTEST = ENV + "/lib/*/site-packages/_pytest/"


def mark_class(node: Node, tests: str = damage.TESTS) -> None:
    projects = node.evaluation(damage.grade(node, tests))["projects"]
    assert {name: project["nota"] for name, project in projects.items()} == damage.MARKS


def mark_compiled(node: Node) -> None:
    """A small project is not compiled ahead."""
    mark_class(node, damage.TESTS + "# " + "x" * 30_000 + "\n")


def run_project(node: Node) -> None:
    """This project has settings, needs pytest to list its modules, and shares the environment of the class."""
    files = {
        "p/testmesh.ini": "[env]\nCOLOR = red\n",
        "p/requirements.txt": "pytest>=1\n",
        "p/conftest.py": "collect_ignore = ['test_b.py']\n",
        "p/test_a.py": "import os\ndef test():\n    assert os.environ['COLOR'] == 'red'\n",
        "p/test_b.py": "def test():\n    assert False\n",
    }
    assert node.wait_done(node.submit(zips.of_files(files)))["projects"]["p"]["nota"] == 20


def mark_clashing(node: Node) -> None:
    files = {"ida/steps.py": damage.CLASS["ida/steps.py"], "ida/tests/test_own.py": "def test():\n    pass\n"}
    field = ("tests", "tests.zip", "application/zip", zips.of_files({"tests/test_a.py": damage.TESTS}))
    project = node.wait_done(node.submit(zips.of_files(files), fields=[field]))["projects"]["ida"]
    assert project["nota"] == 20 and "was replaced" in str(project["notes"])


# The files of each kind, an evaluation that uses them, and the way of damage that runs outside of --full.
KINDS: dict[str, tuple[str, Callable[[Node], None], str]] = {
    "source": ("cache/*/src/steps.py", mark_class, "changed"),
    "byte-code": ("cache/*/pyc-*/__pycache__/*.pyc", mark_compiled, "truncated"),
    "description": ("cache/*/describe-*.json", mark_class, "changed"),
    "tree-manifest": ("cache/*/src.manifest", mark_class, "removed"),
    "settings": ("cache/*/settings/*", run_project, "removed"),
    "modules": ("cache/*/collected-" + "?" * 32, run_project, "changed"),
    "clashes": ("cache/*/clashes.json", mark_clashing, "zeroed"),
    "package": (PYTEST + "python.py", mark_class, "removed"),
    "package-code": (PYTEST + "__pycache__/python.*.pyc", mark_class, "zeroed"),
    "marker": (ENV + "/.testmesh.json", mark_class, "truncated"),
    "env-manifest": (ENV + ".manifest", mark_class, "removed"),
    "same": ("envs/*.same", run_project, "changed"),
}
IN_CI = {("source", "changed"), ("source", "removed"), ("byte-code", "truncated"), ("package", "removed")}
UNLOGGED = {("tree-manifest", "removed"), ("same", "removed")}  # a kill can leave the same state


def size_of(kind: str, way: str) -> pytest.MarkDecorator:
    return pytest.mark.ci if way == KINDS[kind][2] or (kind, way) in IN_CI else pytest.mark.soak


def warnings(node: Node) -> int:
    log = Path(node.log).read_text()
    return log.count("tree_damaged") + log.count("env_damaged")


@pytest.fixture(scope="module")
def cold(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    """It installs its own environment: a warm node shares the files with other tests."""
    with Node(tmp_path_factory.mktemp("cold")) as node:
        mark_class(node)
        yield node


@pytest.mark.harmless
def test_sound_files_are_kept(cold: Node) -> None:
    def manifests() -> dict[Path, int]:
        return {path: path.stat().st_mtime_ns for path in Path(cold.data).rglob("*.manifest")}

    mark_class(cold)
    cold.stop()
    before = manifests()
    mark_class(cold.start())
    cold.stop()
    assert before and manifests() == before
    cold.start()


@pytest.mark.soak
@pytest.mark.harmless
@pytest.mark.parametrize(
    ("kind", "way"), [pytest.param(kind, way, marks=size_of(kind, way)) for kind in KINDS for way in damage.WAYS]
)
def test_a_damaged_file_is_rebuilt(cold: Node, kind: str, way: str) -> None:
    if kind == "same" and not shutil.which("uv"):
        pytest.skip("only with uv do two lists share an environment")
    pattern, evaluate, _ = KINDS[kind]
    evaluate(cold)
    cold.stop()
    before, paths = warnings(cold), list(Path(cold.data).glob(pattern))
    for path in paths:
        path.chmod(0o644)  # a marker is read-only
        damage.WAYS[way](path)
    evaluate(cold.start())
    assert paths
    assert warnings(cold) > before or (kind, way) in UNLOGGED
    cold.wait_until(lambda: any(path.exists() for path in paths), "the file to be back")


@pytest.mark.ci
def test_a_copied_environment_is_sound(tmp_path: Path) -> None:
    with Node(tmp_path, is_warm=True) as node:
        mark_class(node)
        assert "env_built" not in node.tail()


@pytest.mark.soak
def test_an_environment_without_checksums_is_adopted(tmp_path: Path) -> None:
    """The first 0.2.0 wrote no manifest, and a writable marker. An environment works only at the path and with the
    Python of its installation, so no archive can have one."""
    with Node(tmp_path) as node:
        mark_class(node)
    (manifest,), (marker,) = (Path(node.data).glob(KINDS[kind][0]) for kind in ("env-manifest", "marker"))
    manifest.unlink()
    marker.chmod(0o644)
    with Node(tmp_path) as node:
        mark_class(node)
        log = Path(node.log).read_text()
        assert (log.count("env_built"), log.count("env_adopted"), warnings(node)) == (1, 1, 0)
        node.stop()
        for kind in "package", "env-manifest":  # it is not adopted twice
            (path,) = Path(node.data).glob(KINDS[kind][0])
            path.unlink()
        mark_class(node.start())
