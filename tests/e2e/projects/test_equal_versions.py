"""One list of packages means one set of versions, on every node, while the index publishes and removes releases."""
from __future__ import annotations

import itertools
import json
import re
import shutil
import subprocess
import time
from pathlib import Path
from typing import Any, Iterator

import pytest
import zips
from course import STAFF, Course, token_options
from mesh import Mesh
from node import PROGRAM, Node, environment
from packages import Index
from plugin_runs import write

pytestmark = pytest.mark.ci

INSTALLERS: list[Any] = ["uv"] * bool(shutil.which("uv"))
INSTALLERS += [pytest.param("pip", marks=pytest.mark.soak)]
TELLS = "import time, tidelib\ndef test_it():\n    print(tidelib.VERSION)\n    time.sleep(%s)\n"
GIVEN = {"requirements.txt": "tidelib\n", "test_it.py": "import port\n" + TELLS % 0.5}
SUITE = {"requirements.txt": "tidelib\n", "test_it.py": TELLS % 0}


def publish(index: Index, version: int) -> None:
    index.add_wheel("tidelib", f"{version}.0", more={"tidelib.py": f"VERSION = {version}\n"})


@pytest.fixture
def index() -> Iterator[Index]:
    with Index() as index:
        publish(index, 1)
        yield index


def settings(index: Index, installer: str = "uv") -> dict[str, str | None]:
    """With pip, a node refuses an extra index."""
    source = {"TESTMESH_UV": "/no/uv", "PIP_FIND_LINKS": index.url + "tidelib/"} if installer == "pip" else {
        "PIP_EXTRA_INDEX_URL": index.url}
    return {"PIP_RETRIES": "0", "TESTMESH_SHARED_ENVS": None, **source}


def client(node: Node, *words: object) -> str:
    """Runs a command that starts an evaluation, and returns its id."""
    said = subprocess.run([PROGRAM, *map(str, words), "--node", node.address], env=environment(), text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False, timeout=600).stdout
    return str(re.findall(r"evaluation (\d+)", said)[0])


def versions(node: Node, id: str) -> list[int]:
    document = node.wait_done(id)
    assert all(row["nota"] == 20 for row in document["projects"].values()), json.dumps(document)
    return [int(test["stdout"]) for test in node.tests(id, detail=1)]


def forget_environments(node: Node) -> None:
    """Keeps only the shared byte code, which has no bearing on versions."""
    envs = Path(node.data, "envs")
    node.stop()
    old = envs.rename(envs.with_name("old-envs"))
    envs.mkdir(0o700)
    if (old / "pyc").exists():  # pip's installations leave none
        (old / "pyc").rename(envs / "pyc")
    shutil.rmtree(old)
    node.start()


@pytest.mark.soak
@pytest.mark.parametrize("installer", INSTALLERS)
def test_nodes_with_different_choices_agree(tmp_path: Path, index: Index, installer: str) -> None:
    students = write(tmp_path / "class", {f"s{n}/port.py": f"# {n}" for n in range(8)})
    given = write(tmp_path / "given", GIVEN)
    long_suite = {f"suite/test_{n}.py": TELLS % 1 for n in range(60)} | {"suite/requirements.txt": "tidelib\n"}
    with Mesh(tmp_path, 2, ["--slots", "1"], start=False) as mesh:
        for node in mesh.nodes:
            node.env = settings(index, installer)
        mesh.start(mesh[0])
        id = mesh[0].submit(zips.of_files(long_suite))
        mesh.wait(lambda: mesh[0].evaluation(id)["module_results"].get("suite"), "the plan", 300)
        publish(index, 2)
        mesh.start()
        assert versions(mesh[0], id) == [1] * 60
        mesh.wait(lambda: any("tidelib-2.0" in line for line in index.asked), "the new node's own choice", 60)
        marked = versions(mesh[1], client(mesh[1], "run", students, "--tests", given))
        assert marked in ([1] * 8, [2] * 8)


@pytest.mark.soak
@pytest.mark.parametrize("installer", INSTALLERS)
def test_reruns_inherit_and_lose_only_what_the_index_has_lost(tmp_path: Path, index: Index, installer: str) -> None:
    students = write(tmp_path / "class", {"ana/port.py": "", "rui/port.py": "#"})
    with Node(tmp_path, env=settings(index, installer)) as node:
        first = client(node, "run", students, "--tests", write(tmp_path / "given", GIVEN))
        publish(index, 2)
        forget_environments(node)
        late = client(node, "rerun", first, "--changed", write(tmp_path / "eva", {"port.py": "##"}))
        assert versions(node, late) == [1] * 3
        fixed = write(tmp_path / "fixed", {**GIVEN, "test_it.py": GIVEN["test_it.py"] + "#"})
        assert versions(node, client(node, "rerun", late, "--tests", fixed)) == [1] * 3
        del index.files["/simple/tidelib/"]
        publish(index, 3)
        forget_environments(node)
        again = client(node, "rerun", first, "--force")
        assert versions(node, again) == [3] * 2
        warning, = (each["why"] for each in node.evaluation(again)["warnings"] if each["kind"] == "versions-lost")
        assert re.findall(r"[\w-]+==[\d.]+", warning) == ["tidelib==1.0"]


@pytest.mark.soak
def test_a_missing_package_gets_another_chance_beside_the_inherited_versions(tmp_path: Path, index: Index) -> None:
    def rerun() -> str:
        forget_environments(node)
        return client(node, "rerun", first)

    students = tmp_path / "class"
    for name in "ana", "rui":
        write(students / name, {"port.py": f"# {name}", "requirements.txt": "tidelib\ntidelibcharts\n"})
    with Node(tmp_path, env=settings(index)) as node:
        first = client(node, "run", students, "--tests", write(tmp_path / "given", {"test_it.py": TELLS % 0}))
        publish(index, 2)
        index.add_wheel("tidelibcharts", "1.0")
        assert versions(node, rerun()) == [1, 1]
        assert "charts-1.0" in str(index.asked) and "tidelib-2.0" not in str(index.asked)
        del index.files["/simple/tidelib/"]
        publish(index, 3)
        assert versions(node, rerun()) == [3, 3]


@pytest.mark.soak
def test_a_renewal_does_not_reach_a_students_own_list(tmp_path: Path, index: Index) -> None:
    files = {"requirements.txt": "tidelib\n", "port.py": "from tidelib import VERSION\n"}
    tests = {"test_it.py": "import port\ndef test_it(): assert port.VERSION == 1\n"}
    with Node(tmp_path, *token_options(tmp_path), "--env-max-age", "1ms", env=settings(index)) as node:
        course = Course.create(node, STAFF, tests, "name\nana\nrui\n")
        course.hand_in("ana", files)
        course.wait_marked()
        publish(index, 2)
        Course.create(node, STAFF, GIVEN, "name\neva\n", name="other")
        node.wait_until(lambda: "result=changed" in Path(node.log).read_text(), "the renewal", 300)
        course.hand_in("rui", {**files, "notes.py": ""})
        assert course.wait_marked() == {"ana": 20, "rui": 20}


@pytest.mark.soak
def test_an_outage_drops_no_pin(tmp_path: Path, index: Index) -> None:
    with Node(tmp_path, env=settings(index)) as node:
        first = client(node, "run", write(tmp_path / "suite", SUITE))
        publish(index, 2)
        forget_environments(node)
        assert versions(node, client(node, "run", tmp_path / "suite")) == [2]
        index.faults["/simple/tidelib/"] = itertools.repeat(503)
        document = node.evaluation(client(node, "rerun", first))
        assert document["projects"]["suite"]["nota"] is None and not document.get("warnings")


def test_attempts_get_the_versions_of_the_check(tmp_path: Path, index: Index) -> None:
    def mark(code: str) -> Any:
        course.hand_in("ana", {"port.py": code})
        return course.wait_marked()["ana"]

    tests = {**GIVEN, "test_it.py": "import port, tidelib\ndef test_it(): assert port.WANTS == tidelib.VERSION\n"}
    with Node(tmp_path, *token_options(tmp_path), env=settings(index), is_warm=True) as node:
        course = Course.create(node, STAFF, tests, "name\nana\n")
        assert mark("WANTS = 1") == 20
        publish(index, 2)
        forget_environments(node)
        assert mark("WANTS = 1 # again") == 20
        del index.files["/simple/tidelib/"]
        publish(index, 3)
        forget_environments(node)
        assert mark("WANTS = 3") == 20


@pytest.mark.soak
@pytest.mark.parametrize("installer", INSTALLERS)
def test_an_aged_choice_is_renewed(tmp_path: Path, index: Index, installer: str) -> None:
    def renewals() -> list[str]:
        return re.findall(r"env_renewal.*result=([\w-]+)", Path(node.log).read_text())

    def renew() -> str:
        """Lets the choice age, and starts a run. That may end before the renewal does."""
        count = len(renewals())
        node.stop()
        time.sleep(1.1)
        node.start("--env-max-age", "1s")
        assert versions(node, client(node, "run", suite))
        node.wait_until(lambda: len(renewals()) > count, "the renewal", 300)
        return renewals()[count]

    suite = write(tmp_path / "suite", SUITE)
    with Node(tmp_path, env=settings(index, installer)) as node:
        first = client(node, "run", suite)
        publish(index, 2)
        assert versions(node, client(node, "run", suite)) == [1] and not renewals()
        assert renew() == "changed"
        asked = len(index.asked)
        assert versions(node, client(node, "rerun", first)) == [1] and len(index.asked) == asked
        built = Path(node.log).read_text().count("env_built")
        assert renew() == "unchanged"
        assert Path(node.log).read_text().count("env_built") == built + (installer == "pip")
        del index.files["/simple/tidelib/"]
        assert renew() == "incomplete"
        publish(index, 3)
        paused = client(node, "run", suite)
        assert versions(node, paused) == [2] and len(renewals()) == 3
        assert "may have newer versions" in str(node.evaluation(paused)["projects"]["suite"]["notes"])


def test_no_run_waits_for_a_silent_index(tmp_path: Path, index: Index) -> None:
    suite = write(tmp_path / "suite", SUITE)
    with Node(tmp_path, "--env-max-age", "1ms", env=settings(index), is_warm=True) as node:
        client(node, "run", suite)
        index.faults["/simple/tidelib/"] = itertools.repeat(0)
        assert versions(node, client(node, "run", suite)) == [1]
        assert "env_renewal" not in Path(node.log).read_text()
