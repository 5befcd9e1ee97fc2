"""A testmesh.ini means the same in a project and beside an instructor's tests, and no setting is dropped in silence."""

import importlib.metadata
import json
import pathlib
import re
import subprocess
from typing import Any

import plugin_runs
import pytest
import zips
from course import STAFF, token_options
from node import PROGRAM, Node, environment, form

# Nothing is downloaded, unless the first line is lost (then requirements.txt applies) or its marker is.
SETTINGS = """dependencies = six ; python_version < "3"
[env]
FLAGS: level=2
MODE = fast ; the other mode is slow
export NAME="Shop #1"
[points]
test_shop.py::test_env = 5
"""
TEST = """import importlib.util
import os
import shop


def test_env():
    assert [os.environ[name] for name in ("FLAGS", "MODE", "NAME")] == ["level=2", "fast", "Shop #1"]
    assert not importlib.util.find_spec("six")
    assert not os.path.exists(".testmesh-settings.json")
"""
PROJECT = {"shop.py": "", "requirements.txt": "--no-index\n"}
PASSES = "import shop\ndef test_import(): pass\n"
TESTS = {"test_shop.py": TEST, "testmesh.ini": SETTINGS}


TABLE = pathlib.Path(__file__).resolve().parents[3] / "proto/base/settings.tbl"
MODES = ("project", "class", "mirror")
# For each key, the letters of the sources that have an effect in each mode.
ROWS = {key: dict(zip(MODES, sources)) for key, *sources in re.findall(
    r'^SETTING\(\w+, +"(.+?)",.*? "([RIPEF]*)", +"([RIPEF]*)", +"([RIPEF]*)",', TABLE.read_text(), re.M)}
# Where a value can spoil the run of PROBES, it does, so a setting that has an effect after all fails the test.
VALUES = {"requirements": "missing.txt", "dependencies": "pytest<1", "constraints": "pytest<1", "install": "editable",
          "dist": "no", "independent": "yes", "migrate": "exit 1", "migrate_inputs": "a", "migrate_outputs": "b",
          "preload": "no", "python": "==2.7", "services": "redis", "tox": "missing", "setup": "exit 1",
          "as_of": "1990-01-01", "own_tests": "count", "own_plugins": "yes", "solution": "model.py",
          "test_timeout": "1ms", "scale": "7", "submission": "a", "folder": "b", "accept": "c.py",
          "[env]": "SPOILED = 1", "[points]": "test_probe = 0", "[hidden]": "test_probe = count"}
OPTIONS = {"independent": True, "tox": "missing", "as_of": "1990-01-01", "own_tests": "count"}
REFUSED = {("independent", "R", "class"): "independent is not allowed", ("tox", "R", "class"): "tox is not allowed",
           ("solution", "I", "project"): "there is nothing to check"}
PROBE = "import os, time, shop\ndef test_probe():\n    time.sleep(0.05)\n    assert shop.NAME not in os.environ\n"
PROBES = {"test_a.py": PROBE, "test_b.py": PROBE}


def send(node: Node, options: Any = None, **fields: dict[str, str]) -> Any:
    archives = [(name, name + ".zip", "application/zip", zips.of_files(files)) for name, files in fields.items()]
    kind, body = form([*archives, ("options", None, None, json.dumps(options or {}).encode())])
    return json.loads(node.request("POST", "/evaluation?wait=60", body, {"Content-Type": kind}).body)


def show(node: Node, document: Any) -> tuple[int, str]:
    done = subprocess.run([PROGRAM, "show", document["id"], f"--node={node.address}"], env=environment(),
                          capture_output=True, text=True, check=False)
    return done.returncode, done.stdout


def test_in_a_project(node: Node) -> None:
    [project] = send(node, file={**PROJECT, **TESTS})["projects"].values()
    assert project["nota"] == 20, project
    assert [note.split(":")[0] for note in project["notes"]] == [
        "testmesh.ini line 4", "testmesh.ini line 5",
        "testmesh.ini has settings that apply only in an instructor's tests"]


def test_beside_the_tests(node: Node) -> None:
    settings = f"Conceal: no\n{SETTINGS}[env]\ndist = no\n"
    document = send(node, file=PROJECT, tests={**TESTS, "testmesh.ini": settings})
    [project] = document["projects"].values()
    assert project["nota"] == 20 and not project.get("notes"), project
    assert "line 10: dist is in [env]" in json.dumps(document)


@pytest.mark.parametrize("line", ["python = newest", "install = wheel", "dist = each", "dependencies = six, toolz",
                                  "dependencies = -r more.txt", "requirements = six=1.17"])
def test_an_instructors_invalid_value_is_refused_with_its_line(node: Node, line: str) -> None:
    problem = send(node, file=PROJECT, tests={**TESTS, "testmesh.ini": "[testmesh]\n" + line})
    assert (problem["status"], problem["code"]) == (422, "bad-settings")
    assert "testmesh.ini, line 2: " + line.split()[0] in problem["detail"]


SLIPS = {"[hiden]\ntest_shop.py = count": "line 1: unknown section [hiden]; did you mean [hidden]?",
         "scale = 10\n[Enw]": "line 2: unknown section [Enw]; did you mean [env]?",
         "\nDOCTEST = shop.py": 'line 2: unknown key "DOCTEST"; did you mean "doctests"?',
         "dist = each": "line 1: dist = each is not valid; write no, loadfile or load"}


@pytest.mark.parametrize("text", SLIPS)
def test_a_slip_refuses_an_instructors_tests(node: Node, text: str) -> None:
    problem = send(node, file=PROJECT, tests={**TESTS, "testmesh.ini": text})
    assert (problem["status"], problem["code"]) == (422, "bad-settings")
    assert "testmesh.ini, " + SLIPS[text] in problem["detail"]


def test_each_command_refuses_tests_with_a_slip(tmp_path: pathlib.Path) -> None:
    def client(*words: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([PROGRAM, *words], cwd=tmp_path, capture_output=True, text=True, check=False,
                              env={**environment(), "TESTMESH_NODE": str(node.address), "TESTMESH_TOKEN": STAFF})

    plugin_runs.write(tmp_path, {"shop/shop.py": "", "good/test_a.py": PASSES, "bad/test_a.py": PASSES,
                                 "bad/testmesh.ini": "[hiden]\ntest_a.py = count\n", "roster.txt": "Ana\n"})
    with Node(tmp_path / "node", *token_options(tmp_path), is_warm=True) as node:
        assert client("run", "shop", "--tests", "good", "--name", "slip").returncode == 0
        assert client("assignment", "new", "open", "--tests", "good", "--roster", "roster.txt").returncode == 0
        for words in ("run shop --tests bad", "check bad", "rerun slip --tests bad", "inspect shop --tests bad",
                      "assignment new other --tests bad --roster roster.txt", "assignment tests open bad"):
            done = client(*words.split())
            assert done.returncode == 4 and "line 1: unknown section [hiden]; did you mean" in done.stderr, done
        (tmp_path / "bad/testmesh.ini").write_text("[env]\nA = olá\n", "cp1252")
        done = client("inspect", "shop", "--tests", "bad")
        assert done.returncode == 4 and "line 2: the setting is not UTF-8" in done.stderr, done


@pytest.mark.parametrize("text", SLIPS)
def test_a_slip_fails_a_projects_own_tests(node: Node, text: str) -> None:
    document = send(node, file={"shop.py": "", "test_a.py": PASSES, "testmesh.ini": text})
    [project] = document["projects"].values()
    code, report = show(node, document)
    assert (code, project["nota"]) == (7, 20) and "testmesh.ini " + SLIPS[text] in report.splitlines()[0]


def test_a_students_slip_is_a_note(node: Node) -> None:
    document = send(node, file={"shop.py": "", "testmesh.ini": "[enw]\nA = 1\n"}, tests={"test_a.py": PASSES})
    [project] = document["projects"].values()
    assert (show(node, document)[0], project["nota"]) == (0, 20)
    assert project["notes"] == ["testmesh.ini line 1: unknown section [enw]; did you mean [env]?"]


def list_cases() -> list[tuple[str, str, str]]:
    """Each setting, source and mode in which it can be given and has no effect. Mirror mode has no instructor."""
    return [(key, source, mode) for key, sources in ROWS.items() for mode in MODES for source in "RIP"
            if source not in sources[mode] and (source, mode) != ("I", "mirror") and
            (source != "R" or key in OPTIONS)]


def list_uploads() -> list[Any]:
    """The settings of one source and mode share an upload, unless they are refused. --full also sends each alone."""
    together: dict[tuple[str, str], list[str]] = {}
    uploads = []
    for key, source, mode in list_cases():
        is_refused = (key, source, mode) in REFUSED
        uploads.append(pytest.param([key], source, mode, id=f"{key}-{source}-{mode}",
                                    marks=() if is_refused else pytest.mark.soak))
        if not is_refused:
            together.setdefault((source, mode), []).append(key)
    return uploads + [pytest.param(keys, source, mode, id=f"all-{source}-{mode}")
                      for (source, mode), keys in together.items()]


def test_the_cases_cover_the_table() -> None:
    assert len(ROWS) == TABLE.read_text().count("\nSETTING(") and set(VALUES) == set(ROWS)
    assert set(REFUSED) < set(list_cases())


@pytest.mark.parametrize("keys, source, mode", list_uploads())
def test_a_setting_without_an_effect_is_named(node: Node, keys: list[str], source: str, mode: str) -> None:
    ini = {"testmesh.ini": "".join(f"{key}\n{VALUES[key]}\n" if key.startswith("[") else f"{key} = {VALUES[key]}\n"
                                   for key in keys)}
    options = {"mirror": mode == "mirror", **{key: OPTIONS[key] for key in keys if source == "R"}}
    fields = {"file": {"shop.py": "NAME = 'SPOILED'\n", **PROBES, **(ini if source == "P" else {})}}
    if mode == "mirror":
        wheels = [{"name": name, "version": importlib.metadata.version(name)}
                  for name in ("pytest", "pluggy", "iniconfig", "packaging", "pygments")]
        fields["file"][".testmesh-mirror/environment.json"] = json.dumps({"wheels": wheels})
        options["layout"] = "whole"
    if mode == "class" or source == "I":
        fields["tests"] = {"model.py": "x = 1\n", **(PROBES if mode == "class" else {}),
                           **(ini if source == "I" else {})}
    document = send(node, options, **fields)
    if document["status"] == 422:
        assert len(keys) == 1 and REFUSED[keys[0], source, mode] in document["detail"], document
        return
    [(name, project)] = document["projects"].items()
    notes = project.get("notes", []) + [remark["why"] for remark in document.get("remarks", ())]
    named = [set(re.findall(r"\[?\w+]?", note)) for note in notes if re.search("no effect|apply only", note)]
    assert {key: sum(key in words for words in named) for key in keys} == dict.fromkeys(keys, 1), notes
    assert (project["passed"], project["nota"]) == (2, 20), project
    [stored] = node.wait_until(lambda: list(pathlib.Path(node.data).glob(f"evals/*/{document['id']}.*.json")), name)
    assert '"undivided"' not in stored.read_text()


@pytest.mark.harmless
def test_inspect_shows_the_settings_and_their_file(tmp_path: pathlib.Path) -> None:
    def inspect(*words: Any) -> list[str]:
        out = subprocess.check_output([PROGRAM, "inspect", tmp_path / "shop", *words], env=environment(), text=True)
        return [" ".join(line.split()) for line in out.splitlines() if re.match(r" +(setting|note) |\{", line)]

    files = {"shop/test_a.py": TEST, "shop/testmesh.ini": 'Dist =\n "Load"\npreload = off\n[env]\nA = 1\nB = 2\n',
             "tests/test_a.py": TEST, "tests/testmesh.ini": "scale = 100\ntox = py\n"}
    for path, text in files.items():
        (tmp_path / path).parent.mkdir(exist_ok=True)
        (tmp_path / path).write_text(text)
    assert inspect() == ['setting dist = "Load" (testmesh.ini)', "setting preload = off (testmesh.ini)",
                         "setting [env]: 2 lines (testmesh.ini)"]
    assert inspect("--tests", tmp_path / "tests") == [
        "note the project's testmesh.ini is replaced by the instructor's", "setting scale = 100 (testmesh.ini)",
        "note the instructor's testmesh.ini: tox has no effect when an instructor's tests run"]
    (tmp_path / "tests/test_a.py").rename(tmp_path / "tests/data.txt")
    assert inspect("--tests", tmp_path / "tests")[-2:] == ["setting tox = py (testmesh.ini)",
                                                           "setting scale = 100 (testmesh.ini)"]
    described = json.loads(inspect("--json")[0])
    assert (described["divides"], described["undivided"], described["run"]["preload"]) == (True, False, "no")


@pytest.mark.harmless
@pytest.mark.parametrize("name, text", [("pyproject.toml", '[project]\nname = "a"\nrequires-python = ">=3.8"\n'),
                                        ("testmesh.ini", "python = 3.11\n"), (".python-version", "3.11\n")])
def test_inspect_needs_no_python_of_a_node(tmp_path: pathlib.Path, name: str, text: str) -> None:
    (tmp_path / "test_a.py").write_text(TEST)
    (tmp_path / name).write_text(text)
    out = subprocess.check_output([PROGRAM, "inspect", tmp_path], env=environment(), text=True)
    assert re.search(r"\n  python +[>=]=3\.", out), out


@pytest.mark.harmless
def test_inspect_reads_each_projects_own_file(tmp_path: pathlib.Path) -> None:
    upload = tmp_path / "class.zip"
    upload.write_bytes(zips.of_files({"a/test_a.py": TEST, "a/testmesh.ini": SETTINGS, "b/test_a.py": TEST}))
    out = subprocess.check_output([PROGRAM, "inspect", "--json", "--layout", "class", upload], env=environment())
    lists = [json.loads(line)["requirements"]["text"] for line in out.splitlines()]
    assert lists == ['six ; python_version < "3"\n', ""]
