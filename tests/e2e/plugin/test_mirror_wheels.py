"""A node installs exactly the wheels of a caller and compares them, with uv and with pip.

These environments have no pytest, so they are built quickly. The tests look only at the preparation.
"""
from __future__ import annotations

import itertools
import json
import os
import runpy
import shutil
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import zips
from callers import with_metadata
from mesh import Mesh
from node import ROOT, Node
from packages import Index

UV = os.environ.get("TESTMESH_UV") or shutil.which("uv")
INSTALLERS = {name: {"PATH": "/usr/bin:/bin", "TESTMESH_UV": uv} for name, uv in (("pip", "/nonexistent"), ("uv", UV))}
NEEDS_UV = pytest.mark.skipif(not UV, reason="uv is not installed")
RECORD = runpy.run_path(os.path.join(ROOT, "python", "testmesh", "plugin", "mirror", "record.py"))
NOTHING = {"equal": [], "uncompared": [], "different": [], "missing": []}
OTHER = "0" * 64

Json = dict[str, Any]


def publish(index: Index, name: str, files: dict[str, str] | None = None, version: str = "1.0") -> Json:
    """Returns the row of a caller who has installed the wheel."""
    files = with_metadata(name, {f"{name}.py": "", **(files or {})}, version)
    file = f"{name}-{version}-py3-none-any.whl"
    index.files["/files/" + file] = zips.of_files(files)
    index.files[f"/simple/{name}/"] = f'<a href="/files/{file}">{file}</a>'.encode()
    rows = RECORD["read_rows"](files[f"{name}-{version}.dist-info/RECORD"])
    return {"name": name, "version": version, "tags": ["py3-none-any"], "digest": RECORD["digest"](rows)}


def options(**more: str) -> list[tuple[Any, ...]]:
    return [("options", None, None, json.dumps({"layout": "whole", "mirror": True, **more}).encode())]


def upload(wheels: list[Json], files: dict[str, str] | None = None, **more: Any) -> dict[str, str]:
    return {".testmesh-mirror/environment.json": json.dumps({"wheels": wheels, **more}),
            "test_it.py": "def test(): pass\n", **(files or {})}


def prepare(node: Node, files: dict[str, str]) -> Json:
    (project,) = node.wait_done(node.submit(zips.of_files(files), fields=options()), 300)["projects"].values()
    return project


def modules_beside(node: Node, name: str) -> list[set[str]]:
    """The modules of each finished environment that has this one."""
    return [{path.stem for path in found.parent.glob("*.py")}
            for marker in Path(node.data).glob("envs/*/.testmesh.json")
            for found in marker.parent.glob(f"lib/*/site-packages/{name}.py")]


@pytest.fixture(scope="module")
def index() -> Iterator[Index]:
    with Index() as running:
        yield running


@pytest.fixture(scope="module", params=[pytest.param("uv", marks=NEEDS_UV), pytest.param("pip", marks=pytest.mark.ci)])
def node(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory, index: Index) -> Iterator[Node]:
    env = {**INSTALLERS[request.param], "PIP_INDEX_URL": index.url, "PIP_RETRIES": "0"}
    with Node(tmp_path_factory.mktemp("node"), "--log-level", "debug", env=env) as running:
        assert f"installer  {request.param}" in Path(running.log).read_text()
        yield running


@pytest.mark.soak
def test_equal_sets_share_an_environment_that_has_nothing_else(node: Node, index: Index) -> None:
    index.add_wheel("needy", requires=["unasked"])
    wheels = [publish(index, "plain", {"INFO/entry_points.txt": "[console_scripts]\nplain = plain:main\n"}),
              {"name": "needy", "version": "1.0", "tags": [], "digest": None}]
    project = prepare(node, upload(wheels, {"requirements.txt": "unasked\n", ".testmesh-mirror/site/sent.py": ""}))
    assert project["mirror"] == dict(NOTHING, equal=["plain"], uncompared=["needy"])
    assert project["recipe"].endswith("; packages from the caller's environment")
    assert "unasked" not in str(index.asked)
    node.stop()
    node.start()
    index.asked.clear()
    assert prepare(node, upload(wheels[::-1]))["mirror"] == project["mirror"]
    # These environments have no pytest, so its start fails, and the node's self-check asks for it.
    asked = [line for line in index.asked if "/simple/pytest/" not in line]
    assert (asked, modules_beside(node, "plain")) == ([], [{"plain", "needy"}])
    assert prepare(node, upload([dict(wheels[0], digest=OTHER), wheels[1]]))["mirror"]["different"] == ["plain"]


@pytest.mark.soak
def test_all_unequal_wheels_are_named_before_their_code_runs(node: Node, index: Index) -> None:
    call = f"import urllib.request; urllib.request.urlopen('{index.url}has-run/')\n"
    namesake = publish(index, "namesake", {"namesake.pth": call, "INFO/entry_points.txt": "[pytest11]\nx = namesake\n"})
    index.add("source", call)
    before = len(Path(node.log).read_text())
    wheels = [dict(namesake, name=name, digest=OTHER) for name in ("gone", "namesake", "source")]
    project = prepare(node, upload(wheels))
    assert (project["outcome"], project["blame"]) == ("setup_failed", "project")
    assert project["mirror"] == dict(NOTHING, reason="packages-differ", different=["namesake"],
                                     missing=["gone", "source"])
    assert "has-run" not in str(index.asked) and ".tar.gz" not in str(index.asked)
    assert Path(node.log).read_text()[before:].count("env_step") == 1


@pytest.mark.soak
def test_only_the_packages_for_linux_get_their_dependencies(node: Node, index: Index) -> None:
    index.add_wheel("linux", requires=["helper", "pinned", "sent"])
    for name, version in (("helper", "1.0"), ("sent", "1.0"), ("pinned", "1.0"), ("pinned", "2.0")):
        index.add_wheel(name, version, more={f"{name}{version[0]}.py": ""})
    pinned = {"name": "pinned", "version": "1.0", "tags": ["cp311-abi3-win_amd64"], "digest": OTHER}
    sent = {".testmesh-mirror/site/sent-1.dist-info/METADATA": ""}
    project = prepare(node, upload([pinned], sent, added=["Linux>0"]))
    assert project["mirror"] == dict(NOTHING, uncompared=["pinned"])
    assert modules_beside(node, "linux") == [{"linux", "helper", "helper1", "pinned", "pinned1"}]


@pytest.mark.soak
def test_a_failing_index_is_no_missing_package(node: Node, index: Index) -> None:
    index.faults["/simple/denied/"] = itertools.repeat(403)
    project = prepare(node, upload([publish(index, "denied")]))
    assert project["blame"] == "cluster" and "mirror" not in project
    assert "the package index failed" in project["message"]


def test_the_recipe_and_repro_say_what_they_lack(node: Node, tmp_path: Path) -> None:
    id = node.submit(zips.of_files(upload([])), fields=options())
    (name,) = node.wait_done(id)["projects"]
    for words in (["show", "--recipe", id], ["repro", id, name, "test_it.py"]):
        done = subprocess.run([node.program, *words, "--node", node.address], cwd=tmp_path, text=True,
                              capture_output=True, check=False)
        assert "lacks the caller's sent packages" in done.stdout + done.stderr


def test_a_node_that_does_not_suit_says_so(node: Node) -> None:
    project = prepare(node, upload([], native={"machine": "vax", "glibc": "2.17"}))
    assert project["mirror"] == {"reason": "native-code"} and "is for vax" in project["message"]
    refusal = node.post_zip(zips.of_files(upload([])), fields=options(python="3.60"))
    assert (refusal.status, refusal.json()["code"]) == (422, "python-missing")


@NEEDS_UV
@pytest.mark.ci
def test_a_peer_gives_only_an_environment_with_the_same_digests(tmp_path: Path, index: Index) -> None:
    with Index() as other, Mesh(tmp_path, 2, ["--slots", "1", "--allow-index", other.url], start=False) as mesh:
        wheel = publish(other, "given", version="1.0+cpu")
        files = {"requirements.txt": f"--extra-index-url {other.url}\n"}
        for member in mesh.nodes:
            member.env = {**INSTALLERS["uv"], "PIP_INDEX_URL": index.url}
        mesh.start()
        assert prepare(mesh[0], upload([wheel], files))["mirror"]["equal"] == ["given"]
        other.faults["/simple/given/"] = itertools.repeat(403)
        many = {f"p{number}/{path}": text for number in range(30) for path, text in upload([wheel], files).items()}
        held = mesh[0].submit(zips.of_files(many), fields=options(layout="class", setup="sleep 600"))
        mesh.wait(lambda: all("env_built" in Path(member.log).read_text() for member in mesh.nodes),
                  "both have it", 200)
        other.faults.clear()
        mesh[0].request("DELETE", f"/evaluation/{held}")
        assert all(list(Path(member.data).glob("envs/*/.compared")) for member in mesh.nodes)
        assert prepare(mesh[1], upload([dict(wheel, digest=OTHER)], files))["mirror"]["different"] == ["given"]


@pytest.mark.harmless
@pytest.mark.parametrize(("callers", "own", "verdict"), [
    ("any", "manylinux_2_17_x86_64", "different"),
    ("linux_x86_64", "manylinux_2_17_x86_64", "different"),
    ("manylinux2014_x86_64", "any", "different"),
    ("manylinux_2_17_x86_64", "manylinux_2_17_x86_64", "different"),
    ("manylinux_2_28_x86_64", "manylinux_2_17_x86_64", "uncompared"),
    ("musllinux_1_2_x86_64", "manylinux_2_17_x86_64", "uncompared"),
    ("manylinux_2_17_aarch64", "any", "uncompared"),
    ("macosx_11_0_x86_64", "manylinux_2_17_x86_64", "uncompared"),
])
def test_only_another_platform_excuses_another_digest(monkeypatch: pytest.MonkeyPatch, callers: str, own: str,
                                                      verdict: str) -> None:
    monkeypatch.setitem(sys.modules, "record", RECORD)
    compare = runpy.run_path(os.path.join(ROOT, "runner", "env", "compare.py"))
    wheels = [compare["Wheel"](["py3-none-" + tag], digest) for tag, digest in ((callers, "a"), (own, "b"))]
    assert compare["judge"](*wheels, "x86_64") == verdict
