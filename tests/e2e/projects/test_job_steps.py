"""The steps of a workflow's test job run as the project's set-up."""
from __future__ import annotations

import json
from typing import Any

import zips
from node import Node

SECRET = "correct-horse-battery"
TEST = """import os, config, helper
def test_it():
    assert open(".env").read() == "LIMIT=3\\n" and "LIMIT" not in os.environ and os.getenv("LIMIT") is None
    assert os.listdir(os.environ["LOGS"]) == [] and os.environ["MODE"] == "ci" and open("seen").read() == "none\\n"
"""
FILES = {"test_a.py": TEST, "config.example.py": "", ".env.example": "LIMIT=3\n", "lib/helper.py": "",
         "ci.env": "MODE=ci\n"}
STEPS = ["pip install absent\ncp config.example.py config.py\ncp .env.example .env", "cp absent b",
         "mkdir copy; cp test_a.py copy",
         'mkdir logs\necho "LOGS=$PWD/logs" >> $GITHUB_ENV\ncat ci.env >> $GITHUB_ENV',
         "echo PYTHONPATH=lib >> $GITHUB_ENV\nprintf '%s\\n' ${TOKEN:-none} > seen"]


def run(node: Node, steps: list[str], files: dict[str, str], **options: Any) -> dict[str, Any]:
    """Returns the project's row, with its recipe's file and its log."""
    workflow = json.dumps({"jobs": {"test": {"steps": [{"run": step} for step in [*steps, "pytest"]]}}}, indent=1)
    files = {**files, ".github/workflows/ci.yml": workflow}
    number = node.submit(zips.of_files({"p/" + name: text for name, text in files.items()}), fields=[
        (name, None, None, json.dumps(value).encode())
        for name, value in (("options", options), ("env", {"TOKEN": SECRET}))])
    row = node.wait_done(number)["projects"]["p"]
    return dict(row, **{kind: node.get(f"/evaluation/{number}/{kind}/p").body.decode() for kind in ("recipes", "logs")})


def test_the_tests_get_files_and_variables_and_the_recipe_repeats_that(node: Node) -> None:
    row = run(node, STEPS, FILES)
    assert (row["nota"], row["passed"]) == (20, 1) and "job-steps" not in row.get("note_codes", ()), row
    assert run(node, STEPS, {**FILES, "testmesh.ini": row["recipes"]})["nota"] == 20


def test_a_recipe_keeps_the_steps_turned_off(node: Node) -> None:
    files = {"test_a.py": "import os\ndef test_it(): assert not os.path.exists('a')\n"}
    row = run(node, ["touch a"], files, setup="")
    assert row["nota"] == 20 and "setup =\n" in row["recipes"], row


def test_the_first_note_of_a_red_run_quotes_the_failed_step(node: Node) -> None:
    files = {"test_a.py": "def test_it(): assert 0\n", "name": SECRET, ".env.example": "A=1\n"}
    for _ in range(2):  # the second run reuses the tree
        row = run(node, ["cp $(cat name) b"], files)
        assert row["failed"] == 1 and row["note_codes"][0] == "job-steps", row
        assert "`cp $(cat name) b` ended with status 1" in row["notes"][0]
        assert SECRET not in str(row)


def test_a_red_run_says_how_to_state_the_commands_that_did_not_run(node: Node) -> None:
    steps = ["uv sync\nuv run ruff check .", "uv run python init_test_db.py"]
    files = {"test_a.py": "def test_it(): open('a.db')\n", "init_test_db.py": "open('a.db', 'w')\n"}
    row = run(node, steps, files)
    assert row["failed"] == 1 and row["note_codes"][0] == "job-steps", row
    assert run(node, steps, {**files, "testmesh.ini": row["notes"][0].rpartition(": ")[2]})["nota"] == 20
    row = run(node, steps, {**files, "a.db": ""})
    assert row["nota"] == 20 and "job-steps" not in row.get("note_codes", ()), row


def test_a_set_up_command_with_a_launcher_gets_advice(node: Node) -> None:
    row = run(node, [], {"test_a.py": "def test_it(): pass\n"}, setup="pipenv run python -V")
    assert "leave out `pipenv run`" in str(row), row
