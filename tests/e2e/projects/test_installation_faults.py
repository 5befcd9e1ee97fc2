"""A fault of a node or of the package index never lowers a mark."""
from __future__ import annotations

import glob
import re
import shutil
from pathlib import Path
from typing import Any, Iterator

import pytest
from desk import Desk
from installs.index import node_variables, start_index
from mesh import Mesh
from node import HANG_S, SANITIZED, Node
from packages import Index

pytestmark = pytest.mark.ci

NEEDS_UV = pytest.mark.skipif(not shutil.which("uv"), reason="uv is not installed")
INSTALLERS = [pytest.param("uv", marks=NEEDS_UV), pytest.param("pip", marks=pytest.mark.soak)]
ROCK = "import plot\ndef test_plain(): pass\ndef test_dense():\n    import basalt\n    assert basalt.RESULTS == {}\n"
BROKEN = "import a_file_that_was_not_packed\n"


@pytest.fixture
def index(tool_wheels: dict[str, bytes]) -> Iterator[Index]:
    with start_index(tool_wheels) as index:
        yield index


def notes(desk: Desk) -> list[str]:
    return [" ".join(project.get("notes", ())) for project in desk.document["projects"].values()]


# ---- a build that fails on one node ----

def publish_unbuildable(index: Index, has_older_wheel: bool) -> None:
    index.add("basalt", code="raise SystemExit('basalt-config is not installed')")
    source = index.page("/simple/basalt/")
    if has_older_wheel:
        index.add_wheel("basalt", "0.9")
        index.files["/simple/basalt/"] += source


@pytest.mark.soak
@pytest.mark.parametrize("installer", INSTALLERS)
@pytest.mark.parametrize("has_older_wheel", [False, True], ids=["alone", "older-wheel"])
def test_another_node_tries_after_a_failed_build(tmp_path: Path, index: Index, installer: str,
                                                 has_older_wheel: bool, tool_wheels: dict[str, bytes]) -> None:
    index.add("basalt")
    with start_index(tool_wheels) as unfit, Mesh(tmp_path, 2, ["--slots", "2"], start=False) as mesh:
        publish_unbuildable(unfit, has_older_wheel)
        mesh[0].env, mesh[1].env = node_variables(index, installer), node_variables(unfit, installer)
        desk = Desk(mesh.start()[1], tmp_path)
        desk.write({"rock/requirements.txt": "basalt\n", "rock/test_rock.py": ROCK})
        desk.write({f"all/s{n}/plot.py": f"# {n}" for n in range(6)})
        desk.type("run all --tests rock")
        assert desk.marks == [20] * 6
        # Each project has a list of its own, and one more package that both nodes lack.
        desk.write({f"lone/p{n}/{path}": text for n in range(6) for path, text in
                    {"requirements.txt": f"basalt\nbasalt-typo{n}\n", "plot.py": "", "test_rock.py": ROCK}.items()})
        desk.type("run lone")
        assert desk.marks == [20] * 6
        # One node replaces the version that does not exist, and the other one leaves the package out.
        desk.write({f"lone/p{n}/requirements.txt": f"basalt=={n + 2}.0\n" for n in range(6)})
        desk.type("run lone")
        assert desk.marks == [20] * 6
        desk.write({f"lone/p{n}/requirements.txt": f"basalt>=1.0,<{n + 2}\n" for n in range(6)})
        desk.type("run lone --strict-requirements")
        assert desk.marks == [20] * 6


@pytest.mark.soak
@pytest.mark.parametrize("installer", INSTALLERS)
def test_every_project_of_a_class_is_told_of_an_older_wheel(tmp_path: Path, index: Index, installer: str) -> None:
    publish_unbuildable(index, True)
    with Node(tmp_path / "node", env=node_variables(index, installer)) as node:
        desk = Desk(node, tmp_path)
        desk.write({"rock/requirements.txt": "basalt\n", "rock/test_rock.py": ROCK})
        for command in "run class --tests rock", "rerun ID":
            desk.type(command)
            assert desk.marks == [10, 10]
            assert all(re.search("basalt 0.9 is used.*basalt-config is not installed", each) for each in notes(desk))
            node.stop()
            shutil.rmtree(Path(node.data, "envs"))
            node.start()


# ---- releases ----

@pytest.mark.soak
@NEEDS_UV
@pytest.mark.parametrize("line", ["tally", "tally==1.1"])
def test_a_release_of_a_moment_ago_is_installed(tmp_path: Path, index: Index, line: str) -> None:
    index.add_wheel("tally")
    index.add_wheel("ruler")
    with Node(tmp_path / "node", env=node_variables(index)) as node:
        desk = Desk(node, tmp_path)
        desk.write({"one/requirements.txt": "tally\n", "one/test_it.py": "def test_it(): import tally\n",
                    "two/requirements.txt": line + "\nruler\n",
                    "two/test_it.py": "def test_it(): from tally import NEW\n"})
        desk.type("run one")
        index.add_wheel("tally", "1.1", more={"tally.py": "NEW = 1\n"})
        desk.type("run two")
        assert (desk.marks, notes(desk)) == ([20], [""])


@NEEDS_UV
def test_a_release_that_is_deleted_during_the_installation_is_replaced(tmp_path: Path, index: Index) -> None:
    def delete_after_first_request() -> Iterator[None]:
        yield None
        index.files["/simple/tally/"] = before

    index.add_wheel("tally")
    before = index.files["/simple/tally/"]
    index.add_wheel("tally", "1.1")
    index.faults["/simple/tally/"] = delete_after_first_request()
    with Node(tmp_path / "node", env=node_variables(index), is_warm=True) as node:
        desk = Desk(node, tmp_path)
        desk.write({"one/requirements.txt": "tally\n", "one/test_it.py": "def test_it(): import tally\n"})
        desk.type("run one")
        assert (desk.marks, notes(desk)) == ([20], [""]) and "prepare_retry" not in node.tail(1 << 20)


class Timeline:
    """A node whose clock can be put ahead."""

    def __init__(self, node: Node, folder: Path) -> None:
        self.node, self.desk, self.hours = node, Desk(node, folder), 0
        self.desk.write({"roof/requirements.txt": "slate\n", "roof/test_roof.py": "def test_roof(): import slate\n",
                         "plain/test_plain.py": "def test_plain(): pass\n"})

    def wait(self, hours: int) -> None:
        [library] = glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1") or pytest.skip("faketime is not installed")
        self.hours += hours
        self.node.stop()
        self.node.env |= {"LD_PRELOAD": library, "FAKETIME": f"+{self.hours}h", "FAKETIME_DONT_FAKE_MONOTONIC": "1",
                          "NO_FAKE_STAT": "1"}
        self.node.start()

    def renewals(self) -> list[str]:
        return re.findall(r"env_renewal.*result=([\w-]+)", Path(self.node.log).read_text())

    def run(self, project: str, renews: str = "") -> Any:
        """Returns the mark, after the end of the renewal with that result."""
        before = self.renewals()
        self.desk.type("run " + project)
        self.node.wait_until(lambda: not renews or self.renewals() != before, "the renewal", HANG_S)
        assert self.renewals() == before + [renews] * bool(renews)
        return self.desk.marks[0]


WITHOUT_ASAN = pytest.mark.skipif(SANITIZED, reason="libfaketime cannot be loaded before ASan")


@pytest.mark.soak
@NEEDS_UV
@WITHOUT_ASAN
@pytest.mark.parametrize("options", [(), ("--env-max-age", "24h")], ids=["default", "set"])
def test_a_withdrawn_release_is_replaced_after_an_hour(tmp_path: Path, index: Index, options: tuple[str, ...]) -> None:
    index.add_wheel("slate")
    good = index.files["/simple/slate/"]
    with Node(tmp_path / "node", *options, env=node_variables(index)) as node:
        time = Timeline(node, tmp_path)
        assert time.run("roof") == 20
        index.add_wheel("slate", "1.1", more={"slate.py": BROKEN})
        time.wait(25)
        time.run("roof", renews="changed")
        assert time.run("roof") == 0
        index.files["/simple/slate/"] = good
        time.wait(3)
        assert time.run("roof", renews="" if options else "changed") == 0 and notes(time.desk) == [""]
        assert time.run("roof") == (0 if options else 20)


@pytest.mark.soak
@NEEDS_UV
def test_another_version_makes_no_test_flaky(tmp_path: Path, index: Index) -> None:
    before = dict(index.files)
    index.add_wheel("slate")
    with Node(tmp_path / "node", env=node_variables(index)) as node:
        time = Timeline(node, tmp_path)
        assert time.run("roof") == 20
        node.stop()
        shutil.rmtree(Path(node.data, "envs"))
        index.files = before
        index.add_wheel("slate", "1.1", more={"slate.py": BROKEN})
        node.start()
        assert "Flaky" not in time.desk.type("rerun ID") and time.desk.marks == [0]


@pytest.mark.soak
@NEEDS_UV
def test_every_project_of_a_class_is_told_of_a_failed_renewal(tmp_path: Path, index: Index) -> None:
    index.add_wheel("slate")
    with Node(tmp_path / "node", "--env-max-age", "1ms", env=node_variables(index)) as node:
        desk = Desk(node, tmp_path)
        desk.write({"fixed/requirements.txt": "slate\n", **{f"class/s{n}/plot.py": f"# {n}" for n in range(20)}})
        desk.type("run class --tests fixed")
        del index.files["/simple/slate/"]
        desk.type("run class --tests fixed")
        assert all("may have newer versions" in each for each in notes(desk))


@pytest.mark.parametrize("installer", INSTALLERS)
def test_a_node_that_cannot_get_pytest_gives_no_mark(tmp_path: Path, index: Index, installer: str) -> None:
    index.add_wheel("slate")
    del index.files["/simple/iniconfig/"]
    with Node(tmp_path / "node", env=node_variables(index, installer)) as node:
        assert Timeline(node, tmp_path).run("roof") is None


def break_pytest(index: Index) -> dict[str, bytes]:
    """Returns the earlier files of the index."""
    before = dict(index.files)
    index.add_wheel("iniconfig", "99.0", more={"iniconfig.py": BROKEN})
    return before


@WITHOUT_ASAN
@pytest.mark.parametrize("installer", INSTALLERS)
def test_a_renewal_counts_only_if_pytest_starts(tmp_path: Path, index: Index, installer: str) -> None:
    with Node(tmp_path / "node", env=node_variables(index, installer), is_warm=True) as node:
        time = Timeline(node, tmp_path)
        assert time.run("plain") == 20
        break_pytest(index)
        time.wait(25)
        assert [time.run("plain", renews="no-start"), time.run("plain")] == [20, 20]


@pytest.mark.soak
@pytest.mark.parametrize("installer", INSTALLERS)
def test_a_broken_release_of_pytest_gives_no_mark_until_it_is_withdrawn(tmp_path: Path, index: Index,
                                                                        installer: str) -> None:
    index.add_wheel("slate")
    with Node(tmp_path / "node", env=node_variables(index, installer)) as node:
        desk = Desk(node, tmp_path)
        desk.write({"fixed/requirements.txt": "slate\n", "own/requirements.txt": "iniconfig==99.0\n",
                    "own/test_a.py": "def test_a(): pass\n", "plain/test_a.py": "def test_a(): pass\n"})
        desk.type("run plain")
        before = break_pytest(index)
        desk.type("run own")
        assert desk.marks == [0]
        for command in "run plain --strict-requirements -k test", "run class --tests fixed":
            assert "pytest cannot start" in desk.type(command) and set(desk.marks) == {None}
        index.files = before
        desk.type("rerun ID")
        assert desk.marks == [20, 10]


@pytest.mark.soak
@NEEDS_UV
def test_a_new_node_recovers_when_a_broken_release_is_withdrawn(tmp_path: Path, index: Index) -> None:
    before = break_pytest(index)
    with Node(tmp_path / "node", env=node_variables(index)) as node:
        desk = Desk(node, tmp_path)
        desk.write({"plain/test_a.py": "def test_a(): pass\n"})
        desk.output("run plain --no-wait")
        node.wait_until(lambda: "self_check_failed" in node.tail(1 << 20), "the self-check", HANG_S)
        index.files = before
        node.wait_until(lambda: "rebuild_passed" in node.tail(1 << 20), "the recovery", HANG_S)
        desk.type("run plain")
        assert desk.marks == [20]
