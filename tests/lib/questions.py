"""Runs describe.py and answers its questions as a node does, but without a sandbox or an installation of packages."""
from __future__ import annotations

import json
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any, Mapping, Sequence

import describing

MODULES = Path(__file__).resolve().parents[2] / "runner" / "describe"
ASK = "import ask, json, sys; sys.path[0] = ask.os.getcwd(); print(json.dumps(ask.answer_question(*sys.argv[1:])))"


def run_tool(root: str, question: Mapping[str, Any], python: str = sys.executable) -> Any:
    """`python` must have the tool's packages. The tool gets a copy of the tree."""
    with tempfile.TemporaryDirectory() as scratch:
        copy = shutil.copytree(root, scratch + "/project", symlinks=True)
        return json.loads(subprocess.check_output([python, "-c", ASK, copy, json.dumps(question)], cwd=MODULES))


def describe_with_answers(root: str, args: Sequence[str] = (), answers: Mapping[str, Any] | None = None,
                          python: str = sys.executable) -> dict[str, Any]:
    """`answers` has prepared answers by tool; the other tools really run. The result's "asked" lists the questions."""
    asked: list[Any] = []
    with tempfile.NamedTemporaryFile("w") as file:
        while True:
            found = describing.describe(root, [*args, "--answers=" + file.name])
            if not found["questions"]:
                return dict(found, asked=asked)
            question = found["questions"][0]
            asked.append(question)
            answer = (answers or {}).get(question["tool"])
            answer = run_tool(root, question, python) if answer is None else answer
            print(question["key"], json.dumps(answer), file=file, flush=True)
