"""Lets the describe_* modules put questions to a project's own tools, such as tox or its build backend.

A tool may run the project's code, so describe.py only lists its questions. The node answers the first one in a sandbox
(node/prepare/stage_ask.c, ask.py) and runs describe.py again, until no question is open. Answers hold for one Python,
so the choice of the Python must not depend on them.

    {"key": str,                    equal for equal questions
     "tool": str,                   ask_<tool>.py answers it,
     "folder": str,                 in this folder of the upload,
     "arguments": {…},              with these arguments,
     "requires": {"text", "rows"},  in an environment of these packages
     "purpose": str}                the subject of the question, for `testmesh inspect`
"""
import json
import os
import zlib
from typing import Any, Dict, Optional, Sequence

from describe_project import INPUT_ERRORS, Project
from describe_reader import check_items

Answer = Dict[str, Any]

ANSWERS_MAX = 12  # as in node/prepare/answers.h
ARGUMENTS_MAX = 16 << 10  # bytes; a question is an argument of a job


def load_answers(root: str, path: str) -> Dict[str, Answer]:
    """Returns the answers so far, by key, from a file with lines "KEY JSON" that the node writes. `path` is absolute or
    relative to `root`; "" if there is no file."""
    if not path:
        return {}
    with open(os.path.join(root, path), encoding="utf-8") as file:
        return {key: parse_answer(text) for key, _, text in (line.partition(" ") for line in file)}


def parse_answer(text: str) -> Answer:
    try:
        answer = dict(json.loads(text))
        return {"error": str(answer["error"])} if "error" in answer else answer
    except INPUT_ERRORS:
        return {"error": "its answer cannot be read"}


def ask_tool(project: Project, tool: str, purpose: str, packages: Sequence[str],
             arguments: Dict[str, Any]) -> Optional[Answer]:
    """Returns the tool's answer, which is untrusted, or {"error": str} if the tool has failed. Returns None if the
    question is still open; the description then lists it."""
    identity = json.dumps([project.folder, list(packages), arguments], sort_keys=True)
    key = "%s-%08x" % (tool, zlib.crc32(identity.encode()))
    if key in project.answers:
        return project.answers[key]
    if len(project.answers) >= ANSWERS_MAX or len(identity) > ARGUMENTS_MAX:
        return {"error": "the project exceeds the limit of %d questions of %d KiB" % (ANSWERS_MAX, ARGUMENTS_MAX >> 10)}
    if key not in project.questions:
        project.questions[key] = {"key": key, "tool": tool, "folder": project.folder, "arguments": arguments,
                                  "requires": check_items(packages), "purpose": purpose}
    return None
