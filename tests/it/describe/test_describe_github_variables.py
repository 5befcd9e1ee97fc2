"""The variables that GitHub sets for every job."""
from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest
from describing import describe
from plugin_runs import write

pytestmark = pytest.mark.harmless

FLAGS = "3.11 --as-author"
BRANCH = "if os.environ.get('GITHUB_WORKFLOW'): pass\n"


def with_code(root: Path, code: str, flags: str = FLAGS, name: str = "", **keys: Any) -> Any:
    workflow = {"name": name, "jobs": {"test": {"steps": [{"run": "pytest"}], **keys}}}
    write(root, {"test_a.py": code + "def test_it(): pass\n",
                 ".github/workflows/ci.yml": json.dumps(workflow, indent=1)})
    return describe(str(root), flags.split())


def variables(found: Any) -> dict[str, str]:
    return dict((found["run"] or {}).get("env", {}))


@pytest.mark.parametrize("code, keys, wanted", [
    (BRANCH, {"name": "MySQL and more"}, {"GITHUB_WORKFLOW": "MySQL and more"}),
    (BRANCH, {}, {"GITHUB_WORKFLOW": ".github/workflows/ci.yml"}),
    ("a = os.getenv('CI', ''), 'GITHUB_ACTIONS' in os.environ\n", {}, {"CI": "true", "GITHUB_ACTIONS": "true"}),
    ("a = os.getenv('CI')\n", {"env": {"CI": "1"}}, {"CI": "1"}), ("country = 'CI'\n", {}, {}),
    ("ON_CI = os.getenv('CI')\n@pytest.mark.skipif(ON_CI, reason='')\n", {}, {}),
    (BRANCH, {"flags": FLAGS + " --given"}, {}), (BRANCH, {"flags": "3.11"}, {}),
    (BRANCH, {"flags": FLAGS + " --variables=GITHUB_WORKFLOW"}, {})])
def test_the_tests_get_those_that_the_code_reads(tmp_path: Path, code: str, keys: Any, wanted: dict[str, str]) -> None:
    assert variables(with_code(tmp_path, code, **keys)) == wanted


def test_they_are_withheld_with_the_other_variables_of_the_job(tmp_path: Path) -> None:
    services = {"db": {"image": "postgres:15"}}
    assert "GITHUB_WORKFLOW" in variables(with_code(tmp_path, BRANCH, services=services))
    found = with_code(tmp_path, BRANCH, FLAGS + " --absent-service=postgresql", services=services)
    assert "GITHUB_WORKFLOW" not in variables(found) and "other-variables" in found["note_codes"]


SECRET = {"env": {"KEY": "${{ secrets.KEY }}"}}
ON_POSTGRES = {**SECRET, "services": {"db": {"image": "postgres"}}}
ON_CI = "if os.getenv('CI'): a = %s\n"
READS_KEY = "key = os.getenv('KEY')\n"


def after(step: dict[str, str]) -> dict[str, Any]:
    return {"steps": [step, {"run": "pytest"}]}


@pytest.mark.parametrize("code, keys, lacking", [
    (ON_CI % "os.environ['GITHUB_WORKSPACE']", {}, "GITHUB_WORKSPACE"), (ON_CI % "'GITHUB_WORKSPACE'", {}, ""),
    (ON_CI % "os.environ['KEY']", SECRET, "KEY"), (ON_CI % 1 + READS_KEY, SECRET, "KEY"), (ON_CI % 1, SECRET, ""),
    (ON_CI % 1 + READS_KEY, {**SECRET, "flags": FLAGS + " --variables=KEY"}, ""),
    (ON_CI % 1, after({"run": "sudo systemctl start mysql.service"}), "mysql"),
    (ON_CI % 1, after({"uses": "ana/setup-postgres@v1"}), "postgres"),
    (ON_CI % 1, after({"run": "docker compose up -d"}), "docker"),
    (ON_CI % 1, after({"run": "apt-get install libmysqlclient-dev"}), ""),
    (ON_CI % 1, {"services": {"s3": {"image": "minio"}}}, "minio"),
    (ON_CI % 1, {"steps": [{"run": "bash scripts/test.sh"}]}, "script"),  # which may undo their effect
    (ON_CI % "'postgresql://'", {**ON_POSTGRES, "steps": [{"run": "make test"}]}, ""),
    # A secret that other code reads is no reason to leave the job's database.
    (ON_CI % "'postgresql://'" + READS_KEY, ON_POSTGRES, ""), (ON_CI % 1 + READS_KEY, ON_POSTGRES, "KEY"),
    ("on = os.getenv('CI') == 'true'\na = b if on else 'db.sqlite3'\n" + READS_KEY, ON_POSTGRES, ""),
    (ON_CI % "'postgresql://' + os.environ['KEY']", ON_POSTGRES, "KEY")])
def test_they_turn_on_no_code_that_lacks_the_rest_of_the_job(tmp_path: Path, code: str, keys: Any,
                                                             lacking: str) -> None:
    found = with_code(tmp_path, code, **keys)
    assert ("CI" in variables(found)) == (not lacking)
    assert [note.split()[-1] for note, kind in zip(found["notes"], found["note_codes"], strict=True)
            if kind == "other-variables"] == [lacking] * bool(lacking)
