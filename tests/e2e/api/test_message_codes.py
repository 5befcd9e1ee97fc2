"""Decisions follow the codes of messages, so they survive a new wording, and work with the texts that 0.3.0 stored."""
from __future__ import annotations

import json
import shutil
import subprocess
from pathlib import Path
from typing import Any

import pytest
import zips
from data_folders import WITH_ITS_PYTHON, unpack
from gradescope_course import RUNNER, SCRIPT, grade
from node import PROGRAM, ROOT, SANITIZED, Node, environment
from released import compile_tree

# Each text that a program once matched, and another wording. The tables of released sentences stay as they are.
REWORDINGS = {
    "runner/describe/describe_tests.py": {"no tests found: ": "nothing to run: "},
    "runner/describe/describe_reader.py": {"is too old for": "is older than required by"},
    "runner/env/omitted.c": {'"left out"': '"omitted"'},
    "runner/env/sift.py": {'"left out"': '"omitted"'},
    "runner/harness/advice.py": {"%s installs it": "%s brings it"},
    "runner/harness/cause.py": {"; the environment %s": "; note that %s", "; it is in ": "; see ",
                                "seems to be generated": "may come from a generator", "lists its package": "names it",
                                "waits for input": "reads the keyboard", "was reached (": "is exhausted ("},
    "runner/harness/interpreter.py": {"lacks the standard module": "comes without"},
    "runner/harness/services.py": {"no server runs on port": "nothing listens at"},
    "runner/harness/standard_names.py": {"%s: not imported, because %s": "skipped %s, since %s"},
    "runner/intake/layout/layout.c": {"contains no Python files": "has no code"},
    "runner/job/verdict_function.c": {"%s cannot be imported: ": "%s fails to load: "},
    "proto/base/credit.h": {"did not earn all its points": "got fewer points"},
    "node/http/problems.tbl": {"With curl, ": "For curl, ", "Retry after the time in Retry-After": "Wait as told"},
    "node/prepare/recipe_text.c": {"The request must add the secret": "Secret", "From the project": "Detected"},
    "node/prepare/stage_services.c": {"the service %s runs beside": "%s is started for"},
    "node/report/logs.c": {"the module printed nothing": "there is no output"},
    "node/report/project_notes.c": {"tests left to the caller's machine": "local tests"},
    "node/score/as_of.c": {'"packages as of %s"': '"the date is %s"'},
    "node/submit/rerun_delta.c": {"has no effect: a rerun": "is ignored, as a rerun", "the earlier versions of": "old"},
}
REMOVED = "AttributeError(\"module 'lib' has no attribute 'old'%s\")"
PROJECTS = {
    "empty/code.py": "", "empty/requirements.txt": "",
    "dated/test_a.py": "raise " + REMOVED % "",
    "env-file/test_a.py": "raise " + REMOVED % "; see --env-file",
    "unset/test_a.py": "import os\ntry:\n    os.environ['KEY']\nfinally:\n    raise " + REMOVED % "",
}
CLASS = {"ana/time.py": "", "ana/calc.py": "", "rui/other.py": "", "eva/notes.txt": ""}
PARTIAL = """import unittest, calc
from gradescope_utils.autograder_utils.decorators import partial_credit
class T(unittest.TestCase):
    @partial_credit(10)
    def test_part(self, set_score=None):
        print("only zero is right")
        set_score(4)
"""


def client(node: Node, program: str, *words: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([program, *words, "--node", node.address], env=environment(), stdin=subprocess.DEVNULL,
                          capture_output=True, text=True, timeout=120, check=False)


def rerun(node: Node, id: str, scale: int) -> str:
    body = json.dumps({"options": {"scale": scale}})
    answer = node.request("POST", f"/evaluation/{id}/rerun", body, {"Content-Type": "application/json"})
    return str(node.wait_done(answer.json()["id"])["id"])


def submit_all(node: Node) -> dict[str, str]:
    own = node.wait_done(node.submit(zips.of_files(PROJECTS)))
    empty = node.wait_done(node.submit(zips.of_files({"empty/code.py": ""})))
    plain = grade(node, CLASS, {"test_a.py": "import time, calc\ndef test_a(): pass\n"})
    scored = grade(node, {"ana/calc.py": ""},
                   {"tests/test_a.py": PARTIAL, "run_tests.py": RUNNER, "run_autograder": SCRIPT})
    return {"own": own["id"], "empty": empty["id"], "plain": plain["id"], "scored": scored["id"],
            "rerun": rerun(node, plain["id"], 50)}


def check_decisions(node: Node, program: str, ids: dict[str, str]) -> None:
    projects: dict[str, Any] = node.evaluation(ids["own"])["projects"]
    assert {name for name, project in projects.items() if "--as-of" in str(project["notes"])} == {"dated", "env-file"}
    assert "no-tests" in projects["empty"]["note_codes"]
    shown = client(node, program, "show", str(ids["empty"]))
    assert "add --tests FOLDER" in shown.stdout, shown
    assert "not-imported" in [row["kind"] for row in node.evaluation(ids["plain"])["warnings"]]
    first, second = (node.evaluation(id)["remarks"] for id in (ids["rerun"], rerun(node, ids["rerun"], 20)))
    assert "scale" in str(first) and "scale" not in str(second)
    feedback = node.get(f"/evaluation/{ids['scored']}/gradescope.json?project=ana").body.decode()
    assert "only zero is right" in feedback


def check_codes(node: Node, program: str, ids: dict[str, str], folder: Path) -> None:
    assert [test.get("code") for test in node.tests(ids["plain"], project="rui")] == ["import-failed"]
    assert [test.get("code") for test in node.tests(ids["scored"])] == ["partial-credit"]
    assert [row["path"]
            for row in node.evaluation(ids["plain"])["remarks"] if row.get("code") == "no-python"] == ["eva"]
    (folder / "broken.zip").write_bytes(zips.of_files(PROJECTS)[:-30])
    refused = client(node, program, "run", str(folder / "broken.zip"))
    assert refused.returncode == 4 and "hint: " in refused.stderr and "curl" not in refused.stderr, refused


def check_program(program: str, folder: Path) -> None:
    with Node(folder, program=program, is_warm=True) as node:
        ids = submit_all(node)
        check_decisions(node, program, ids)
        check_codes(node, program, ids, folder)


def check_stored(program: str, folder: Path) -> None:
    """0.3.0 has stored the evaluations of submit_all()."""
    folder.mkdir(exist_ok=True)
    ids = unpack("cases/format-5-messages", folder)
    with Node(folder, program=program, env=WITH_ITS_PYTHON) as node:
        check_decisions(node, program, ids)


@pytest.mark.parametrize("check", [check_program, pytest.param(check_stored, marks=pytest.mark.soak)])
def test_the_decisions(check: Any, tmp_path: Path) -> None:
    check(PROGRAM, tmp_path)


def test_each_rewording_finds_its_text() -> None:
    assert not [(path, old) for path, pairs in REWORDINGS.items() for old in pairs
                if old not in Path(ROOT, path).read_text(encoding="utf-8")]


@pytest.mark.soak
@pytest.mark.skipif(SANITIZED, reason="builds its own program")
def test_another_wording_changes_no_decision(tmp_path: Path) -> None:
    tree = tmp_path / "tree"
    shutil.copytree(ROOT, tree, symlinks=True, ignore=shutil.ignore_patterns("build", ".testmesh", ".git"))
    for path, pairs in REWORDINGS.items():
        text = (tree / path).read_text(encoding="utf-8")
        for old, new in pairs.items():
            text = text.replace(old, new)
        (tree / path).write_text(text, encoding="utf-8")
    compile_tree(str(tree))
    for check in (check_program, check_stored):
        check(str(tree / "build" / "testmesh"), tmp_path / check.__name__)
